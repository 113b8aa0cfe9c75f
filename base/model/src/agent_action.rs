//! The actions of resource agents.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Declares `AgentAction` with the name that each action has in the CIB and on an agent's command
/// line.
macro_rules! actions {
    ($($(#[$about:meta])* $action:ident = $name:literal,)*) => {
        /// An action of a resource agent.
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(from = "String", into = "String")]
        pub enum AgentAction {
            $($(#[$about])* $action,)*
            /// An agent-specific action. Any action can be configured as a recurring operation.
            Other(String),
        }

        impl AgentAction {
            /// Returns the action's name as used in the CIB.
            pub fn name(&self) -> &str {
                match self {
                    $(Self::$action => $name,)*
                    Self::Other(name) => name,
                }
            }
        }

        impl From<&str> for AgentAction {
            fn from(name: &str) -> Self {
                match name {
                    $($name => Self::$action,)*
                    other => Self::Other(other.to_owned()),
                }
            }
        }
    };
}

actions! {
    /// Makes the resource active.
    Start = "start",
    /// Makes the resource inactive.
    Stop = "stop",
    /// Checks whether the resource is active, and in which role.
    Monitor = "monitor",
    /// Promotes an active instance.
    Promote = "promote",
    /// Returns a promoted instance to the unpromoted role.
    Demote = "demote",
    /// Notifies a clone instance of actions on the clone's instances.
    Notify = "notify",
    /// Begins a live migration on the source node.
    MigrateTo = "migrate_to",
    /// Completes a live migration on the target node.
    MigrateFrom = "migrate_from",
    /// Applies new parameters without a restart (OCF 1.0).
    Reload = "reload",
    /// Applies new parameters without a restart (OCF 1.1).
    ReloadAgent = "reload-agent",
    /// Prints the agent's metadata.
    MetaData = "meta-data",
    /// Validates the parameters.
    ValidateAll = "validate-all",
    /// A failure reported by a user. No agent is run.
    ReportedFailure = "asyncmon",
}

impl From<String> for AgentAction {
    fn from(name: String) -> Self {
        Self::from(name.as_str())
    }
}

impl From<AgentAction> for String {
    fn from(action: AgentAction) -> Self {
        match action {
            AgentAction::Other(name) => name,
            known => known.name().to_owned(),
        }
    }
}

impl fmt::Display for AgentAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The action and interval that identify an operation of a resource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "(AgentAction, u64)", into = "(AgentAction, u64)")]
pub struct OperationName {
    pub action: AgentAction,
    /// The interval in milliseconds, or 0 for a one-time operation.
    pub interval_ms: u64,
}

impl OperationName {
    pub fn new(action: impl Into<AgentAction>, interval_ms: u64) -> Self {
        Self { action: action.into(), interval_ms }
    }

    /// Returns `true` if the operation may start or promote a resource. Recurring operations never
    /// do, even with agent-specific actions.
    pub fn may_activate(&self) -> bool {
        use AgentAction::{Demote, Monitor, Notify, Stop};
        self.interval_ms == 0 && !matches!(self.action, Stop | Demote | Notify | Monitor)
    }

    /// Returns `true` if the operation cancels the resource's recurring operations. They would
    /// otherwise keep expecting the state that the resource had before.
    pub fn cancels_recurring(&self) -> bool {
        self.interval_ms == 0 && !matches!(self.action, AgentAction::Monitor | AgentAction::Notify)
    }
}

impl From<(AgentAction, u64)> for OperationName {
    fn from((action, interval_ms): (AgentAction, u64)) -> Self {
        Self { action, interval_ms }
    }
}

impl From<OperationName> for (AgentAction, u64) {
    fn from(name: OperationName) -> Self {
        (name.action, name.interval_ms)
    }
}

impl fmt::Display for OperationName {
    /// Formats the name as in operation keys and fail counts, such as `monitor_10000`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.action, self.interval_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_operation_neither_activates_its_resource_nor_ends_others() {
        for (action, activates, ends) in [
            ("start", true, true),
            ("stop", false, true),
            ("monitor", false, false),
            ("notify", false, false),
            ("backup", true, true),
        ] {
            let effects = |name: OperationName| (name.may_activate(), name.cancels_recurring());
            assert_eq!(effects(OperationName::new(action, 0)), (activates, ends), "{action}");
            assert_eq!(effects(OperationName::new(action, 10_000)), (false, false), "{action}");
        }
    }

    #[test]
    fn an_action_is_stored_under_its_name() {
        for name in ["start", "migrate_to", "reload-agent", "asyncmon", "custom"] {
            let text = serde_json::to_string(&AgentAction::from(name)).unwrap();
            assert_eq!(text, format!("\"{name}\""));
            assert_eq!(serde_json::from_str::<AgentAction>(&text).unwrap().name(), name);
        }
        assert_eq!(AgentAction::from("custom"), AgentAction::Other("custom".to_owned()));
    }

    #[test]
    fn the_name_of_an_operation_is_stored_as_a_pair() {
        let name = OperationName::new("monitor", 10_000);
        assert_eq!(serde_json::to_string(&name).unwrap(), r#"["monitor",10000]"#);
        assert_eq!(serde_json::from_str::<OperationName>(r#"["monitor",10000]"#).unwrap(), name);
        assert_eq!(name.to_string(), "monitor_10000");
    }
}
