//! Finds the action that is equivalent to the command of a remedy.

use status::problem::Remedy;

use super::kinds::{Action, Operation, Options};

impl Action {
    /// Returns the action that carries out a remedy, if there is one.
    ///
    /// There is none for a command that only reads, that must run on a certain node, that needs a
    /// password, or that changes something that no action changes, such as a transient attribute.
    pub fn of_remedy(remedy: &Remedy) -> Option<Self> {
        if remedy.node.is_some() {
            return None;
        }
        let words: Vec<&str> = remedy.command.iter().map(String::as_str).collect();
        match words.as_slice() {
            ["stonith_admin", "--query", device] => {
                Some(Self::FenceDeviceTest { device: name(device)? })
            }
            ["crm_resource", "--clear", "--resource", id] => of_resource("clear", name(id)?, &[]),
            ["pcs", "node", verb, node, rest @ ..] => of_node(verb, name(node)?, rest),
            ["pcs", "cluster", verb, rest @ ..] => of_cluster(verb, rest),
            ["pcs", "property", "set", rest @ ..] => {
                Some(Self::ClusterProperties { properties: options(rest)? })
            }
            ["pcs", "constraint", "delete", id] => Some(Self::ConstraintDelete { id: name(id)? }),
            ["pcs", "stonith", "fence", node] => {
                Some(Self::NodeFence { node: name(node)?, off: false })
            }
            ["pcs", "stonith", "confirm", node]
            | ["pcs", "stonith", "confirm", node, "--force"] => {
                Some(Self::NodeConfirmOff { node: name(node)? })
            }
            ["pcs", "stonith", "history", "cleanup", rest @ ..] => {
                Some(Self::FenceHistoryCleanup { node: optional_name(rest)? })
            }
            ["pcs", "resource" | "stonith", "cleanup", rest @ ..] => {
                Some(Self::ResourceCleanup { resource: optional_name(rest)?, node: None })
            }
            ["pcs", "resource" | "stonith", "op", "add", id, rest @ ..] => {
                Some(Self::OperationAdd { resource: name(id)?, operation: operation(rest)? })
            }
            ["pcs", "resource" | "stonith", verb, id, rest @ ..] => {
                of_resource(verb, name(id)?, rest)
            }
            _ => None,
        }
    }
}

fn of_node(verb: &str, node: String, rest: &[&str]) -> Option<Action> {
    Some(match (verb, rest) {
        ("standby", []) => Action::NodeStandby { node },
        ("unstandby", []) => Action::NodeUnstandby { node },
        ("maintenance", []) => Action::NodeMaintenance { node },
        ("unmaintenance", []) => Action::NodeUnmaintenance { node },
        ("attribute", _) => Action::NodeAttributes { node, attributes: options(rest)? },
        ("utilization", _) => Action::NodeUtilization { node, utilization: options(rest)? },
        _ => return None,
    })
}

fn of_cluster(verb: &str, rest: &[&str]) -> Option<Action> {
    // Without nodes, the command means the host on which it runs.
    let nodes = match rest {
        [] => return None,
        ["--all"] => Vec::new(),
        names => names.iter().map(|word| name(word)).collect::<Option<_>>()?,
    };
    match verb {
        "start" => Some(Action::ClusterStart { nodes }),
        "stop" => Some(Action::ClusterStop { nodes }),
        "enable" => Some(Action::ClusterEnable { nodes }),
        "disable" => Some(Action::ClusterDisable { nodes }),
        _ => None,
    }
}

fn of_resource(verb: &str, resource: String, rest: &[&str]) -> Option<Action> {
    Some(match (verb, rest) {
        ("enable", []) => Action::ResourceEnable { resource },
        ("disable", []) => Action::ResourceDisable { resource },
        ("manage", []) => Action::ResourceManage { resource },
        ("clear", _) => Action::ResourceClear { resource, node: optional_name(rest)? },
        ("refresh", []) => Action::ResourceRefresh { resource, node: None },
        ("meta", _) => Action::ResourceMeta { resource, meta: options(rest)? },
        ("update", ["op", rest @ ..]) => {
            Action::OperationUpdate { resource, operation: operation(rest)? }
        }
        ("update", _) => Action::ResourceUpdate { resource, parameters: options(rest)? },
        ("move-with-constraint", [node] | [node, "--promoted"]) => Action::ResourceMove {
            resource,
            node: Some(name(node)?),
            promoted: rest.len() == 2,
            keep: true,
        },
        _ => return None,
    })
}

fn name(word: &str) -> Option<String> {
    (!word.starts_with('-') && !word.contains('=')).then(|| word.to_owned())
}

/// Parses no word or one name. Returns `None` for anything else.
fn optional_name(words: &[&str]) -> Option<Option<String>> {
    match words {
        [] => Some(None),
        [word] => name(word).map(Some),
        _ => None,
    }
}

/// Parses one or more `name=value` words.
fn options(words: &[&str]) -> Option<Options> {
    let pair = |word: &&str| {
        let (option, value) = word.split_once('=')?;
        Some((name(option)?, value.to_owned()))
    };
    words.iter().map(pair).collect::<Option<Options>>().filter(|options| !options.is_empty())
}

fn operation(words: &[&str]) -> Option<Operation> {
    let (first, rest) = words.split_first()?;
    Some(Operation { name: name(first)?, options: options(rest)? })
}
