//! The causes of planned actions.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The reason why an action is scheduled or blocked.
///
/// It displays as the text used in the transition summary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum ActionCause {
    /// The resource is not assigned to any node. The scores give the reason.
    NodeAvailability,
    /// The resource is active on several nodes.
    MultiplyActive,
    /// The resource's agent or parameters have changed.
    DefinitionChanged,
    /// The partition has no quorum.
    NoQuorum,
    /// There is no quorum, and `no-quorum-policy` is `freeze`.
    QuorumFreeze,
    /// This action is required because it is ordered with another required action.
    Required(OtherAction),
    /// An action that must come first cannot run.
    Unrunnable(OtherAction),
    /// Another action prevents a live migration.
    Unmigratable(OtherAction),
    /// The resource is colocated with a resource that cannot start or be promoted.
    Colocation { with: String },
    /// A free-text reason, used for fencing and for clearing a fail count.
    Other { text: String },
}

/// An action that affects another one through an ordering.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OtherAction {
    /// The action's resource, or `None` for an action on a node or the cluster.
    pub resource: Option<String>,
    /// The task, such as `start`, or the key of an action without a resource.
    pub task: String,
}

impl fmt::Display for ActionCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeAvailability => f.write_str("node availability"),
            Self::MultiplyActive => f.write_str("being multiply active"),
            Self::DefinitionChanged => f.write_str("resource definition change"),
            Self::NoQuorum => f.write_str("no quorum"),
            Self::QuorumFreeze => f.write_str("quorum freeze"),
            Self::Required(other) => write!(f, "required {other}"),
            Self::Unrunnable(other) => write!(f, "unrunnable {other}"),
            Self::Unmigratable(other) => write!(f, "unmigrateable {other}"),
            Self::Colocation { with } => write!(f, "colocation with {with}"),
            Self::Other { text } => f.write_str(text),
        }
    }
}

impl fmt::Display for OtherAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.resource.iter().try_for_each(|resource| write!(f, "{resource} "))?;
        f.write_str(&self.task)
    }
}
