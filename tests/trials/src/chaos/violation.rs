//! The rule violations and unhealthy states that a chaos run can detect.

use std::time::Duration;

use super::event::{HostId, Resource};
use super::fault::Fault;

/// Incorrect cluster behavior that ends the chaos test.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Violation {
    #[error("{resource} is active on {} and {}", hosts[0], hosts[1])]
    ActiveTwice { resource: Resource, hosts: [HostId; 2] },
    #[error("{resource} is promoted on {} and {}", hosts[0], hosts[1])]
    PromotedTwice { resource: Resource, hosts: [HostId; 2] },
    #[error("needless fencing: {by} called the fence agent for {target}, which had not failed")]
    HealthyNodeFenced { by: HostId, target: HostId },
    #[error("needless fencing: {target} was fenced again without another failure")]
    FencedAgain { target: HostId },
    #[error("needless fencing: {by} called the fence agent without a target")]
    FencingWithoutTarget { by: HostId },
    #[error("{resource} was stopped or demoted on {host} without a cause")]
    NeedlessMove { resource: Resource, host: HostId },
    #[error("both sides of a split have lost: {host} and a node of the other side")]
    BothSidesLost { host: HostId },
    #[error("an agent of {resource} ran on the arbitrator {host}")]
    ActionOnArbitrator { resource: Resource, host: HostId },
    #[error("the change {value} of {property} was acknowledged, and {host} has {found:?}")]
    LostChange { property: String, value: u64, host: HostId, found: Option<u64> },
    #[error("the cluster is not healthy after {} s: {symptom}", waited.as_secs())]
    Unhealthy { waited: Duration, symptom: Symptom },
}

/// A reason why the cluster is not healthy yet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Symptom {
    #[error("{host} is off")]
    HostOff { host: HostId },
    #[error("this fault has not ended: {host} {fault}")]
    FaultRemains { host: HostId, fault: Fault },
    #[error("the fence device fails")]
    DeviceFails,
    #[error("a fence agent is running")]
    FencingRunning,
    #[error("an action of {resource} is running on {host}")]
    ActionRunning { resource: Resource, host: HostId },
    #[error("{resource} does not run")]
    NotRunning { resource: Resource },
    #[error("{resource} does not run on {host}")]
    NotRunningOn { resource: Resource, host: HostId },
    #[error("no instance is promoted")]
    NotPromoted,
    #[error("{host} sees only these members: {members}")]
    MembersMissing { host: HostId, members: String },
    #[error("{host} has no DC, or another one than its peers")]
    NoCommonDc { host: HostId },
    #[error("a node is not connected to the quorum device, or lacks its votes")]
    VotesMissing,
    #[error("not all nodes are online")]
    NodesOffline,
    #[error("{resource} runs on {actual:?}, but the status says {shown:?}")]
    WrongStatus { resource: Resource, actual: Vec<String>, shown: Vec<String> },
    #[error("maintenance mode cannot be ended")]
    InMaintenance,
    #[error("the cluster keeps changing")]
    Unsteady,
}
