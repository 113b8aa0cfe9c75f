//! Sentences for the effects and dangers of actions that a simulation does not show.

use super::kinds::Action;
use super::titles::names;

/// Returns the sentences for an action, most important first.
pub(super) fn of(action: &Action, force: bool) -> Vec<String> {
    let on = |nodes: &[String]| names(nodes, "nodes");
    let mut all = vec![match action {
        Action::NodeFence { node, off: false } => {
            format!(
                "{node} is reset at once. Nothing on it is stopped cleanly, and unsaved data is lost."
            )
        }
        Action::NodeFence { node, off: true } => format!(
            "{node} is switched off at once and stays off. Nothing on it is stopped cleanly, and \
             unsaved data is lost."
        ),
        Action::NodeConfirmOff { node } => format!(
            "The cluster takes your word that {node} is off, so its resources may start elsewhere \
             while there is quorum. If {node} still runs, they run twice, and shared data can be \
             destroyed."
        ),
        Action::QuorumUnblock { nodes } if nodes.is_empty() => {
            "The cluster continues with the configuration of this node.".to_owned()
        }
        Action::QuorumUnblock { nodes } | Action::QuorumRecover { nodes } => format!(
            "The cluster switches {} off, if a fence device can, and starts the resources here. \
             Where no fencing succeeds, it takes your word that the node is off. If such a node \
             still runs resources, they run twice, and shared data can be destroyed. Changes of \
             the configuration that exist only there are lost. Boot such a node only when it can \
             reach this one.",
            nodes.join(", ")
        ),
        Action::NodeAdd { node, .. } => format!(
            "{node} gets the cluster's keys and corosync.conf, joins the cluster, and starts it at boot."
        ),
        Action::NodeRemove { node } => format!(
            "The cluster stops on {node}. Its configuration and keys are deleted there, and the \
             other nodes forget {node}."
        ),
        Action::HostAuthenticate { host, .. } => {
            format!(
                "This host logs in to {host} as hacluster, and stores a token but not the password."
            )
        }
        Action::ClusterSetup { name, nodes } => {
            format!(
                "The cluster {name} is created on {}. It starts now and at each boot.",
                on(nodes)
            )
        }
        Action::ClusterStart { nodes } => format!("The cluster starts on {}.", on(nodes)),
        Action::ClusterStop { nodes } if nodes.is_empty() => {
            "All resources stop, and the cluster stops on all nodes.".to_owned()
        }
        Action::ClusterStop { nodes } => format!("The cluster stops on {}.", on(nodes)),
        Action::ClusterEnable { nodes } => {
            format!("The cluster starts at boot on {}. Nothing starts now.", on(nodes))
        }
        Action::ClusterDisable { nodes } => {
            format!("The cluster no longer starts at boot on {}. Nothing stops now.", on(nodes))
        }
        Action::ClusterSync {} => {
            "The corosync.conf of this host replaces that of all other nodes. \
             They use it after the next reload or start."
                .to_owned()
        }
        Action::ClusterDestroy { name } => format!(
            "All resources stop. The configuration and the keys of {name} are deleted on all nodes. \
             This cannot be undone."
        ),
        Action::ResourceDelete { resource: id } | Action::DirectorDelete { director: id }
            if force =>
        {
            format!(
                "{id} is deleted with its settings and constraints, without waiting for its stop."
            )
        }
        Action::ResourceDelete { resource } => {
            format!("{resource} is stopped, and then deleted with its settings and constraints.")
        }
        Action::DirectorDelete { director } => format!(
            "{director} is stopped and deleted, with the addresses that were created for it. Its \
             clients lose their connections."
        ),
        Action::ServerRemove { server, .. } => {
            format!("The open connections to {server} end. Drain it first to let them finish.")
        }
        Action::ServerDrain { server, .. } => {
            format!("{server} gets no new clients. Its open connections continue.")
        }
        Action::FenceDeviceTest { device } => {
            format!("This node asks {device} whether it responds. No node is fenced.")
        }
        Action::FenceHistoryCleanup { node } => {
            format!("The past fencings of {} leave the fencing history.", names(node, "nodes"))
        }
        Action::ResourceCleanup { resource, node } => format!(
            "The cluster forgets the failures of {} on {}.",
            names(resource, "resources"),
            names(node, "nodes")
        ),
        Action::ResourceRefresh { resource, node } => {
            format!("The cluster checks anew whether {resource} runs on {}.", names(node, "nodes"))
        }
        Action::SbdEnable { .. } => {
            "SBD guards all nodes after the whole cluster has been stopped \
             and started again. A node then resets itself when it is cut off from the cluster."
                .to_owned()
        }
        Action::SbdDisable {} => "SBD ends after the whole cluster has been stopped and started \
             again. A node without another fence device can then not be fenced."
            .to_owned(),
        _ => return Vec::new(),
    }];
    match action {
        Action::ClusterSetup { nodes, .. } if force => {
            all.push(format!("Any other cluster on {} is destroyed.", on(nodes)));
        }
        Action::NodeAdd { node, .. } if force => {
            all.push(format!("Any other cluster on {node} is destroyed."));
        }
        Action::NodeRemove { node } if force => all.push(format!(
            "{node} is removed even if the other nodes lose quorum or lack its latest changes. If it \
             does not respond, it is not stopped and keeps its files, so make sure that it is off."
        )),
        Action::ClusterStop { nodes } if force && !nodes.is_empty() => {
            all.push("It stops even if the other nodes lose quorum.".to_owned());
        }
        _ => {}
    }
    all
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
