//! The kinds of action in a plan.

use model::AgentAction;

/// The kind of an action in a plan. The names are those of Pacemaker's transition graphs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// An action of a resource agent. Pseudo-actions use these names too.
    Agent(AgentAction),
    /// Cancels a recurring operation.
    Cancel,
    /// Erases the history of a resource on a node.
    Delete,
    /// Erases the history of a resource on a node, as a controller action (`lrm_delete`).
    DeleteHistory,
    /// Clears a fail count.
    ClearFailCount,
    /// Allows a node to shut down.
    Shutdown,
    /// Fences a node.
    Fence,
}

impl Task {
    /// Returns the name used in a transition graph.
    pub fn name(&self) -> &str {
        match self {
            Self::Agent(action) => action.name(),
            Self::Cancel => "cancel",
            Self::Delete => "delete",
            Self::DeleteHistory => "lrm_delete",
            Self::ClearFailCount => "clear_failcount",
            Self::Shutdown => "do_shutdown",
            Self::Fence => "stonith",
        }
    }
}

impl From<&str> for Task {
    fn from(name: &str) -> Self {
        use Task::{Cancel, ClearFailCount, Delete, DeleteHistory, Fence, Shutdown};
        let known = [Cancel, Delete, DeleteHistory, ClearFailCount, Shutdown, Fence];
        let known = known.into_iter().find(|task| task.name() == name);
        known.unwrap_or_else(|| Self::Agent(name.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn task_names_round_trip_and_controller_tasks_are_not_agent_actions() {
        for name in ["cancel", "delete", "lrm_delete", "clear_failcount", "do_shutdown", "stonith"]
        {
            assert!(!matches!(Task::from(name), Task::Agent(_)), "{name}");
            assert_eq!(Task::from(name).name(), name);
        }
        assert_eq!(Task::from("start"), Task::Agent(AgentAction::Start));
        assert_eq!(Task::from("running").name(), "running");
    }
}
