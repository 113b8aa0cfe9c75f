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
    /// At most half of the nodes have become the only voters and have a DC.
    WentOn,
    /// The quorum device has voted for one half.
    VoteGranted,
    /// A node has given its log up, and waits for a copy of the winner's.
    GaveWay,
    /// A step of adding or removing a node.
    Resize,
    /// A kernel has stopped a lockspace.
    LockspaceStopped,
    /// A node daemon has begun to connect to a remote node.
    RemoteDialed,
    /// A host has written a step of a key change.
    KeyChange,
    /// The driver of a drill or a rolling restart has decided on an effect.
    Procedure,
}

/// The points that every kind of cluster reaches.
pub(crate) const COMMON_STEPS: [Step; 7] = [
    Step::LossSeen,
    Step::Election,
    Step::FencingRequested,
    Step::AgentRunning,
    Step::Confirmed,
    Step::StartSent,
    Step::Rejoin,
];
