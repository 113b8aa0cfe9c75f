//! The points during a recovery at which the simulator can inject a second fault.

/// A point during the cluster's recovery from a fault, at which the simulator can inject a second
/// fault.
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

/// All points during a recovery at which a second fault can be injected. Only a cluster with
/// storage fencing reaches `Unfencing`, which must stay last.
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
