//! The errors of operations on resources.

use model::ExitCode;
use pcs::resource::Kind;
use pcs::text::quoted;

use super::Location;

/// An error of an operation on resources.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResourceError {
    /// The resource to move does not exist. `similar` is an id that the user may have meant.
    #[error("bundle / clone / group / resource '{id}' does not exist")]
    MoveUnknown { id: String, similar: Option<String> },
    #[error("Resource '{id}' is already {} on node '{node}'", if *promoted { "promoted" } else { "running" })]
    AlreadyOnNode { id: String, node: String, promoted: bool },
    /// A dry run shows that the move would only stop the resource. Nothing was changed.
    #[error(
        "Unable to move resource '{id}': {} ('pcs resource explain {id}' shows the reason)",
        obstacle(node.as_deref(), *promoted)
    )]
    NoDestination { id: String, node: Option<String>, promoted: bool },
    #[error("Unable to move resource '{0}'; {location} ('pcs resource explain {0}' shows the reason)", location.resource)]
    NotMoved { location: Location },
    #[error("not on their optimal nodes: {}; 'pcs resource explain' shows the reason", quoted(ids))]
    NotRelocated { ids: Vec<String> },
    /// The resource was active on a node that is lost and not fenced yet.
    #[error(
        "resource '{id}' was running on node '{node}', which is lost. The resource may still run \
         there, so it starts elsewhere only when '{node}' is fenced"
    )]
    OnLostNode { id: String, node: String },

    #[error("Unable to find {}{}: {}", kind.noun(), plural(ids), quoted(ids))]
    DeleteUnknown { kind: Kind, ids: Vec<String>, similar: Vec<String> },
    /// The request mixes up ordinary resources and fence devices. `kind` is what `ids` really are.
    #[error(
        "This command cannot remove {}{}: {}. Use 'pcs {} remove' instead.",
        kind.noun(), plural(ids), quoted(ids), kind.command()
    )]
    DeleteOtherKind { kind: Kind, ids: Vec<String> },
    #[error("Cannot remove resources that are not stopped: {}", quoted(ids))]
    StillActive { ids: Vec<String> },
    /// The resources are active, and the cluster would not stop them. Nothing was changed.
    #[error(
        "Cannot remove resources that are not stopped: {}. The cluster does not stop them while \
         they are unmanaged or in maintenance",
        quoted(ids)
    )]
    DeleteUnmanaged { ids: Vec<String> },

    #[error("Resource '{id}' does not exist")]
    CleanupUnknown { id: String, similar: Option<String> },
    #[error("there is no fence device '{id}'")]
    UnknownDevice { id: String },

    #[error("Error performing operation: Resource '{id}' does not exist")]
    RestartUnknown { id: String, similar: Option<String> },
    #[error(
        "can only restart on a specific node if the resource is a clone or bundle, '{id}' is \
         neither"
    )]
    NotReplicated { id: String },
    #[error(
        "'{id}' is not running on {}",
        node.as_ref().map_or("any node, so it can't be restarted".to_owned(), |node| {
            format!("'{node}', so it can't be restarted there")
        })
    )]
    NotActive { id: String, node: Option<String> },
    #[error(
        "Unable to restart '{id}': '{primitive}' could not be stopped on {}; 'pcs resource \
         explain {primitive}' shows the reason",
        quoted(nodes)
    )]
    NotStopped { id: String, primitive: String, nodes: Vec<String> },
    #[error(
        "'{id}' was stopped, and '{primitive}' did not start again everywhere; 'pcs resource \
         explain {primitive}' shows the reason"
    )]
    NotRestarted { id: String, primitive: String },

    /// A temporary change is still in effect. `leftover` names it and the command that undoes it.
    #[error("the operation was not finished: {reason}\n{leftover}")]
    Unfinished { reason: String, leftover: String, code: ExitCode },
}

impl ResourceError {
    /// Returns existing ids that resemble the unknown ones in the request.
    pub fn similar_ids(&self) -> &[String] {
        match self {
            Self::MoveUnknown { similar, .. }
            | Self::CleanupUnknown { similar, .. }
            | Self::RestartUnknown { similar, .. } => similar.as_slice(),
            Self::DeleteUnknown { similar, .. } => similar,
            _ => &[],
        }
    }
}

fn plural(ids: &[String]) -> &'static str {
    if ids.len() == 1 { "" } else { "s" }
}

fn obstacle(node: Option<&str>, promoted: bool) -> String {
    let verb = if promoted { "promote" } else { "run" };
    match node {
        Some(node) => format!("node '{node}' cannot {verb} it"),
        None => format!("no other node can {verb} it"),
    }
}
