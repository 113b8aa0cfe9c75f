//! The recovery steps that can trigger a second fault.

/// A step of a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    LossSeen,
    Election,
    FencingRequested,
    AgentRunning,
    Confirmed,
    StartSent,
    Rejoin,
    Unfencing,
}

/// All recovery steps. Only a cluster with storage fencing reaches `Unfencing`, which must stay
/// last.
pub(crate) const STEPS: [Step; 8] = [
    Step::LossSeen,
    Step::Election,
    Step::FencingRequested,
    Step::AgentRunning,
    Step::Confirmed,
    Step::StartSent,
    Step::Rejoin,
    Step::Unfencing,
];
