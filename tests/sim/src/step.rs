//! The steps of a recovery, at which a second fault can strike.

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

/// All steps. Only a cluster that fences by storage reaches the last one.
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
