//! The headings of actions and changes.

use super::kinds::{Action, Options};

/// The number of names that a title lists before it only counts them.
const NAMED_MAX: usize = 3;

/// Joins names as in "a, b and c". A longer list becomes "5 `plural`".
pub(super) fn names<S: AsRef<str>>(all: impl IntoIterator<Item = S>, plural: &str) -> String {
    let all: Vec<String> = all.into_iter().map(|name| name.as_ref().to_owned()).collect();
    match all.as_slice() {
        [] => format!("all {plural}"),
        [one] => one.clone(),
        [first @ .., last] if all.len() <= NAMED_MAX => format!("{} and {last}", first.join(", ")),
        _ => format!("{} {plural}", all.len()),
    }
}

/// Returns the title of a list of actions.
pub(super) fn of_all(actions: &[Action]) -> String {
    // A setup and a new resource are the purpose of the actions around them.
    let main = actions
        .iter()
        .find(|action| matches!(action, Action::ClusterSetup { .. } | Action::NodeAdd { .. }))
        .or_else(|| actions.first().filter(|first| matches!(first, Action::ResourceCreate { .. })));
    let mut titles: Vec<String> = actions.iter().map(Action::title).collect();
    titles.dedup();
    match (main, titles.as_slice()) {
        (Some(main), _) => main.title(),
        (None, []) => "Change nothing".to_owned(),
        (None, [one]) => one.clone(),
        (None, [first, _]) => format!("{first}, and 1 more change"),
        (None, [first, rest @ ..]) => format!("{first}, and {} more changes", rest.len()),
    }
}

fn on(node: Option<&String>) -> String {
    node.map(|node| format!(" on {node}")).unwrap_or_default()
}

/// Describes a change of options. A single option is named, but never its value.
fn change(options: &Options, plural: &str, owner: &str) -> String {
    match options.keys().collect::<Vec<_>>().as_slice() {
        [name] => format!("Change {name} of {owner}"),
        _ => format!("Change the {plural} of {owner}"),
    }
}

fn properties(properties: &Options) -> String {
    let pairs = properties.iter().map(|(name, value)| (name.as_str(), model::is_true(value)));
    let is_reset = properties.values().any(String::is_empty);
    match pairs.collect::<Vec<_>>().as_slice() {
        [(name, _)] if is_reset => format!("Reset {name}"),
        [("maintenance-mode", true)] => "Put the cluster in maintenance".to_owned(),
        [("maintenance-mode", false)] => "End the maintenance of the cluster".to_owned(),
        [("stonith-enabled", true)] => "Switch fencing on".to_owned(),
        [("stonith-enabled", false)] => "Switch fencing off".to_owned(),
        [("enable-acl", true)] => "Switch access lists on".to_owned(),
        [("enable-acl", false)] => "Switch access lists off".to_owned(),
        [("stop-all-resources", true)] => "Stop all resources".to_owned(),
        [("stop-all-resources", false)] => "Let all resources start".to_owned(),
        [(name, _)] => format!("Change {name}"),
        _ => "Change the cluster properties".to_owned(),
    }
}

/// Returns a real server's address without its options.
fn address(server: &str) -> &str {
    server.split(',').next().unwrap_or(server)
}

impl Action {
    /// Returns a short imperative, such as "Enable web".
    pub fn title(&self) -> String {
        let nodes = |nodes: &[String]| names(nodes, "nodes");
        match self {
            Self::NodeStandby { node } => format!("Put {node} in standby"),
            Self::NodeUnstandby { node } => format!("End the standby of {node}"),
            Self::NodeMaintenance { node } => format!("Put {node} in maintenance"),
            Self::NodeUnmaintenance { node } => format!("End the maintenance of {node}"),
            Self::NodeAttributes { node, attributes } => change(attributes, "attributes", node),
            Self::NodeUtilization { node, .. } => format!("Change the capacity of {node}"),
            Self::NodeFence { node, off: false } => format!("Fence {node}"),
            Self::NodeFence { node, off: true } => format!("Switch {node} off"),
            Self::NodeConfirmOff { node } => format!("Confirm that {node} is off"),
            Self::QuorumUnblock { nodes } if nodes.is_empty() => "Stop waiting".to_owned(),
            Self::QuorumUnblock { nodes: all } => format!("Stop waiting for {}", nodes(all)),
            Self::QuorumRecover { nodes: all } => format!("Recover quorum without {}", nodes(all)),
            Self::NodeAdd { node, arbitrator: true, .. } => format!("Add the arbitrator {node}"),
            Self::NodeAdd { node, .. } => format!("Add the node {node}"),
            Self::NodeRemove { node } => format!("Remove the node {node}"),
            Self::HostAuthenticate { host, .. } => format!("Log in to {host}"),
            Self::ClusterSetup { name, .. } => format!("Set up the cluster {name}"),
            Self::ClusterStart { nodes: all } => format!("Start the cluster on {}", nodes(all)),
            Self::ClusterStop { nodes: all } => format!("Stop the cluster on {}", nodes(all)),
            Self::ClusterEnable { nodes: all } => format!("Start at boot on {}", nodes(all)),
            Self::ClusterDisable { nodes: all } => {
                format!("Do not start at boot on {}", nodes(all))
            }
            Self::ClusterSync {} => "Copy corosync.conf to all nodes".to_owned(),
            Self::ClusterDestroy { name } => format!("Destroy the cluster {name}"),
            Self::ClusterProperties { properties: all } => properties(all),
            Self::ResourceDefaults { .. } => "Change the resource defaults".to_owned(),
            Self::ClusterApply { .. } => "Replace the configuration".to_owned(),
            Self::ClusterImport { files, .. } => {
                format!("Import {}", names(files.iter().map(|file| &file.name), "files"))
            }
            Self::ResourceCreate { resource, .. } => format!("Create {resource}"),
            Self::ResourceUpdate { resource, parameters } => {
                change(parameters, "settings", resource)
            }
            Self::ResourceMeta { resource, meta } => change(meta, "meta attributes", resource),
            Self::ResourceDescribe { resource, .. } => {
                format!("Change the description of {resource}")
            }
            Self::ResourceUtilization { resource, .. } => {
                format!("Change the utilization of {resource}")
            }
            Self::OperationAdd { resource, operation } => {
                format!("Add a {} operation to {resource}", operation.name)
            }
            Self::OperationUpdate { resource, operation } => {
                format!("Change the {} operation of {resource}", operation.name)
            }
            Self::OperationDelete { id } => format!("Delete the operation {id}"),
            Self::ResourceDelete { resource } => format!("Delete {resource}"),
            Self::ResourceEnable { resource } => format!("Enable {resource}"),
            Self::ResourceDisable { resource } => format!("Disable {resource}"),
            Self::ResourceManage { resource } => format!("Manage {resource} again"),
            Self::ResourceUnmanage { resource } => format!("Stop managing {resource}"),
            Self::ResourceRestart { resource, node } => {
                format!("Restart {resource}{}", on(node.as_ref()))
            }
            Self::ResourceMove { resource, node, promoted, .. } => match (node, promoted) {
                (Some(node), false) => format!("Move {resource} to {node}"),
                (Some(node), true) => format!("Promote {resource} on {node}"),
                (None, false) => format!("Move {resource}"),
                (None, true) => format!("Promote {resource} on another node"),
            },
            Self::ResourceBan { resource, node, promoted } => {
                let node = node.as_deref().unwrap_or("its node");
                let role = if *promoted { "the promoted role of " } else { "" };
                format!("Keep {role}{resource} off {node}")
            }
            Self::ResourceClear { resource, node } => {
                format!("Undo the moves and bans of {resource}{}", on(node.as_ref()))
            }
            Self::ResourceCleanup { resource, node } => match resource {
                Some(resource) => format!("Forget the failures of {resource}{}", on(node.as_ref())),
                None => format!("Forget all failures{}", on(node.as_ref())),
            },
            Self::ResourceRefresh { resource, node } => {
                format!("Probe {resource} again{}", on(node.as_ref()))
            }
            Self::ResourceClone { resource, promotable: false, .. } => format!("Clone {resource}"),
            Self::ResourceClone { resource, .. } => format!("Make {resource} promotable"),
            Self::ResourceUnclone { resource } => format!("Unclone {resource}"),
            Self::GroupAdd { group, resources } => {
                format!("Add {} to {group}", names(resources, "resources"))
            }
            Self::GroupRemove { group, resources } if resources.is_empty() => {
                format!("Ungroup {group}")
            }
            Self::GroupRemove { group, resources } => {
                format!("Take {} out of {group}", names(resources, "resources"))
            }
            Self::Location { resource, node, score } => {
                let verb = if score.starts_with('-') { "avoid" } else { "prefer" };
                format!("Make {resource} {verb} {node}")
            }
            Self::LocationRule { resource, .. } => format!("Place {resource} by a rule"),
            Self::Colocation { resource, with, score, .. } => match score {
                Some(score) if score.starts_with('-') => {
                    format!("Keep {resource} apart from {with}")
                }
                _ => format!("Keep {resource} with {with}"),
            },
            Self::Order { first, then, first_action, then_action, .. } => {
                let is_start = |action: &Option<String>| action.iter().all(|one| one == "start");
                let verb =
                    if is_start(first_action) && is_start(then_action) { "Start" } else { "Order" };
                format!("{verb} {first} before {then}")
            }
            Self::ColocationSet { .. } => "Colocate sets of resources".to_owned(),
            Self::OrderSet { .. } => "Order sets of resources".to_owned(),
            Self::ConstraintDelete { id } => format!("Delete the constraint {id}"),
            Self::FenceDeviceTest { device } => format!("Test {device}"),
            Self::FenceLevelAdd { level, target, .. } => {
                format!("Add fencing level {level} for {target}")
            }
            Self::FenceLevelDelete { level, target } => {
                format!("Delete fencing level {level} of {target}")
            }
            Self::FenceHistoryCleanup { node: Some(node) } => {
                format!("Forget the fencings of {node}")
            }
            Self::FenceHistoryCleanup { node: None } => "Forget all fencings".to_owned(),
            Self::SbdEnable { .. } => "Enable SBD".to_owned(),
            Self::SbdDisable {} => "Disable SBD".to_owned(),
            Self::DirectorCreate { director, .. } => format!("Create the balancer {director}"),
            Self::DirectorDelete { director } => format!("Delete the balancer {director}"),
            Self::ServerAdd { director, server } => {
                format!("Add {} to {director}", address(server))
            }
            Self::ServerRemove { director, server } => format!("Remove {server} from {director}"),
            Self::ServerDrain { server, .. } => format!("Drain {server}"),
            Self::ServerEnable { server, .. } => format!("Enable {server}"),
            Self::AlertCreate { alert, .. } => format!("Create the alert {alert}"),
            Self::AlertDelete { alert } => format!("Delete the alert {alert}"),
            Self::RecipientAdd { alert, .. } => format!("Add a recipient to {alert}"),
            Self::RecipientDelete { id } => format!("Delete the recipient {id}"),
            Self::TagCreate { tag, .. } => format!("Create the tag {tag}"),
            Self::TagDelete { tag } => format!("Delete the tag {tag}"),
            Self::AclRoleCreate { role, .. } => format!("Create the role {role}"),
            Self::AclRoleDelete { role } => format!("Delete the role {role}"),
            Self::AclAssign { name, roles, .. } if roles.is_empty() => {
                format!("Add {name} to the access lists")
            }
            Self::AclAssign { name, roles, .. } => {
                format!("Give {} to {name}", names(roles, "roles"))
            }
            Self::AclRemove { name, .. } => format!("Remove {name} from the access lists"),
        }
    }
}
