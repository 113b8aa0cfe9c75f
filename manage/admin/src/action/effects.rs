//! Sentences for the effects and dangers of actions that a simulation does not show.

use action::Action;
use action::title::names;

/// Returns the sentences for an action, most important first.
pub(super) fn of(action: &Action, force: bool) -> Vec<String> {
    let on = |nodes: &[String]| names(nodes, "nodes");
    let mut all = vec![match action {
        Action::NodeFence(action::NodeFence { node, off: false, .. }) => {
            format!(
                "{node} is reset at once. Nothing on it is stopped cleanly, and unsaved data is lost."
            )
        }
        Action::NodeFence(action::NodeFence { node, off: true, .. }) => format!(
            "{node} is switched off at once and stays off. Nothing on it is stopped cleanly, and \
             unsaved data is lost."
        ),
        Action::NodeConfirmOff(action::NodeConfirmOff { node, .. }) => format!(
            "The cluster takes your word that {node} is off, so its resources may start elsewhere \
             while there is quorum. If {node} still runs, they run twice, and shared data can be \
             destroyed."
        ),
        Action::QuorumUnblock(action::QuorumUnblock { nodes, .. }) if nodes.is_empty() => {
            "The cluster continues with the configuration of this node.".to_owned()
        }
        Action::QuorumUnblock(action::QuorumUnblock { nodes, .. })
        | Action::QuorumRecover(action::QuorumRecover { nodes, .. }) => format!(
            "The cluster switches {} off, if a fence device can, and starts the resources here. \
             Where no fencing succeeds, it takes your word that the node is off. If such a node \
             still runs resources, they run twice, and shared data can be destroyed. Changes of \
             the configuration that exist only there are lost. Boot such a node only when it can \
             reach this one.",
            nodes.join(", ")
        ),
        Action::NodeAdd(add) if add.no_start || add.no_enable => {
            format!("{} gets the cluster's keys and corosync.conf.", add.node)
        }
        Action::NodeAdd(action::NodeAdd { node, .. }) => format!(
            "{node} gets the cluster's keys and corosync.conf, joins the cluster, and starts it at boot."
        ),
        Action::NodeRemove(remove) => format!(
            "The cluster stops on {0}. Its configuration and keys are deleted there, and the \
             other nodes forget {0}.",
            on(&remove.node)
        ),
        Action::HostAuthenticate(auth) => format!(
            "This host logs in to {} as {}, and stores a token but not the password.",
            names(auth.all_hosts().iter().map(|host| &host.name), "hosts"),
            auth.user.as_deref().unwrap_or(pcs::cluster::protocol::SUPERUSER)
        ),
        Action::ClusterSetup(setup) if setup.no_start || setup.no_enable => {
            format!("The cluster {} is created on {}.", setup.name, on(&setup.nodes))
        }
        Action::ClusterSetup(action::ClusterSetup { name, nodes, .. }) => {
            format!(
                "The cluster {name} is created on {}. It starts now and at each boot.",
                on(nodes)
            )
        }
        Action::ClusterStart(action::ClusterStart { nodes, .. }) => {
            format!("The cluster starts on {}.", on(nodes))
        }
        Action::ClusterStop(action::ClusterStop { nodes, .. }) if nodes.is_empty() => {
            "All resources stop, and the cluster stops on all nodes.".to_owned()
        }
        Action::ClusterStop(action::ClusterStop { nodes, .. }) => {
            format!("The cluster stops on {}.", on(nodes))
        }
        Action::ClusterEnable(action::ClusterEnable { nodes, .. }) => {
            format!("The cluster starts at boot on {}. Nothing starts now.", on(nodes))
        }
        Action::ClusterDisable(action::ClusterDisable { nodes, .. }) => {
            format!("The cluster no longer starts at boot on {}. Nothing stops now.", on(nodes))
        }
        Action::ClusterSync(_) => {
            "The corosync.conf of this host replaces that of all other nodes. \
             They use it after the next reload or start."
                .to_owned()
        }
        Action::ClusterDestroy(action::ClusterDestroy { name, .. }) => format!(
            "All resources stop. The configuration and the keys of {name} are deleted on all nodes. \
             This cannot be undone."
        ),
        Action::ResourceDelete(delete) if force => forced_deletion(&delete.resource.join(", ")),
        Action::DirectorDelete(delete) if force => forced_deletion(&delete.director),
        Action::ResourceDelete(delete) => format!(
            "{} is stopped, and then deleted with its settings and constraints.",
            delete.resource.join(", ")
        ),
        Action::DirectorDelete(action::DirectorDelete { director, .. }) => format!(
            "{director} is stopped and deleted, with the addresses that were created for it. Its \
             clients lose their connections."
        ),
        Action::ServerRemove(action::ServerRemove { server, .. }) => {
            let server = server.join(", ");
            format!("The open connections to {server} end. Drain it first to let them finish.")
        }
        Action::ServerDrain(action::ServerDrain { server, .. }) => {
            format!("{server} gets no new clients. Its open connections continue.")
        }
        Action::FenceDeviceTest(action::FenceDeviceTest { device, .. }) => {
            format!("This node asks {device} whether it responds. No node is fenced.")
        }
        Action::FenceHistoryCleanup(action::FenceHistoryCleanup { node, .. }) => {
            format!("The past fencings of {} leave the fencing history.", names(node, "nodes"))
        }
        Action::ResourceCleanup(action::ResourceCleanup { resource, node, operation, .. }) => {
            format!(
                "The cluster forgets the {}failures of {} on {}.",
                operation.as_ref().map(|name| format!("{name} ")).unwrap_or_default(),
                names(resource, "resources"),
                names(node, "nodes")
            )
        }
        Action::ResourceRefresh(action::ResourceRefresh { resource, node, .. }) => {
            format!(
                "The cluster probes {} again on {}.",
                names(resource, "resources"),
                names(node, "nodes")
            )
        }
        Action::SbdEnable(_) => {
            "SBD is active on all nodes after the whole cluster has been stopped and started \
             again. A node then resets itself when it is cut off from the cluster."
                .to_owned()
        }
        Action::SbdDisable(_) => "SBD ends after the whole cluster has been stopped and started \
             again. A node without another fence device can then not be fenced."
            .to_owned(),
        _ => return of_request(action, force).into_iter().collect(),
    }];
    match action {
        Action::ClusterSetup(action::ClusterSetup { nodes, .. }) if force => {
            all.push(format!("Any other cluster on {} is destroyed.", on(nodes)));
        }
        Action::NodeAdd(action::NodeAdd { node, .. }) if force => {
            all.push(format!("Any other cluster on {node} is destroyed."));
        }
        Action::NodeRemove(remove) if force => all.push(format!(
            "{} is removed even if the other nodes lose quorum or lack its latest changes. If it \
             does not respond, it is not stopped and keeps its files, so make sure that it is off.",
            on(&remove.node)
        )),
        Action::ClusterStop(action::ClusterStop { nodes, .. }) if force && !nodes.is_empty() => {
            all.push("It stops even if the other nodes lose quorum.".to_owned());
        }
        _ => {}
    }
    all
}

fn forced_deletion(id: &str) -> String {
    format!("{id} is deleted with its settings and constraints, without waiting for its stop.")
}

/// Returns the sentence for an action on remote nodes, tickets or corosync.conf.
fn of_request(action: &Action, force: bool) -> Option<String> {
    Some(match action {
        Action::RemoteAdd(action::RemoteAdd { node, .. })
        | Action::GuestAdd(action::GuestAdd { node, .. }) => {
            format!(
                "{node} gets the cluster's key for remote nodes. Its executor starts now and at each boot."
            )
        }
        Action::RemoteRemove(action::RemoteRemove { node })
        | Action::GuestRemove(action::GuestRemove { node }) => {
            format!("The executor of {node} is stopped and disabled, and its key is deleted.")
        }
        Action::TicketGrant(grant) => format!(
            "booth grants {} to {}, which then starts the resources that depend on it.",
            grant.ticket,
            grant.site.as_deref().unwrap_or("this site")
        ),
        Action::TicketRevoke(revoke) => format!(
            "booth revokes {}. The site that holds it applies the loss-policy of its constraints, \
             which can stop resources or fence nodes.",
            revoke.ticket
        ),
        Action::TicketStandby(standby) => {
            format!(
                "This site stops or demotes the resources that depend on {}. No node is fenced.",
                standby.ticket
            )
        }
        Action::TicketUnstandby(unstandby) => {
            format!(
                "The resources that depend on {} can run on this site while it holds the ticket.",
                unstandby.ticket
            )
        }
        Action::TicketCleanup(cleanup) => {
            format!(
                "This site stops the resources that depend on {}, and deletes the ticket's state.",
                cleanup.ticket
            )
        }
        Action::ExpectedVotes(expected) => format!(
            "Quorum is computed from {} votes. Without quorum, the missing nodes are fenced first.",
            expected.votes
        ),
        Action::FenceDisksUpdate(update) if force => format!(
            "The nodes are unfenced on the new disks of {}. A node whose pcsd does not respond is \
             unfenced later, which restarts its resources.",
            update.device
        ),
        Action::FenceDisksUpdate(update) => {
            format!(
                "The nodes are unfenced on the new disks of {}. No resource restarts.",
                update.device
            )
        }
        Action::NodeClear(clear) => {
            format!("The entries of {} are deleted, with its attributes.", clear.node)
        }
        Action::ClusterReload(_) => "All nodes read their corosync.conf again.".to_owned(),
        Action::NodeRenameInCorosync(rename) => {
            format!(
                "corosync.conf of all nodes calls {} {} from now on.",
                rename.node, rename.new_name
            )
        }
        Action::FenceLevelClear(clear) if clear.all => {
            "All fencing levels are deleted. Any device that can fence a node may then be used."
                .to_owned()
        }
        // These change corosync.conf.
        _ if action.class() == action::Class::Hosts => format!("{}, on all nodes.", action.title()),
        _ => return None,
    })
}

/// Returns the sentences for the forced removal of a node that does not respond.
pub(super) fn of_unreachable_removal(node: &str) -> [String; 2] {
    [
        format!("The other nodes forget {node}, even if they lose quorum."),
        format!(
            "{node} does not respond, so it is not stopped and keeps its configuration and keys. \
             Make sure that it is off. If it comes back, run 'pcs cluster destroy' there."
        ),
    ]
}

/// Describes the removal of a node that corosync.conf no longer lists.
pub(super) fn of_repeated_removal(node: &str) -> String {
    format!(
        "The other nodes forget {node}. Nothing is deleted on {node}. If it still has this \
         cluster's corosync.conf, run 'pcs cluster destroy' there."
    )
}
