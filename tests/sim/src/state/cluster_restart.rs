//! The progress of a restart of the whole cluster in maintenance mode.

/// The step for whose end the operator waits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RestartPhase {
    #[default]
    NotBegun,
    EnteringMaintenance,
    Stopping,
    Starting,
    Done,
}

/// The restart of the cluster, which happens at most once in a run.
#[derive(Debug, Default)]
pub(crate) struct ClusterRestart {
    pub(crate) phase: RestartPhase,
    /// The time after which the operator waits for no step any longer.
    pub(crate) deadline: u64,
}

impl ClusterRestart {
    pub(crate) fn is_in_progress(&self) -> bool {
        !matches!(self.phase, RestartPhase::NotBegun | RestartPhase::Done)
    }
}
