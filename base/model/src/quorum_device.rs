//! The messages between membership and the client of a quorum device.

mod failure;
mod status;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::failure::{DeviceFailure, ServerError};
pub use self::status::{
    DeviceAlgorithm, DeviceConnection, DeviceStatus, DeviceTieBreaker, DeviceTls, FailedHeuristic,
    HeuristicFailure, HeuristicsMode, HeuristicsResult, HeuristicsStatus,
};
use crate::NodeId;

/// A membership view on which the quorum device is asked to vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceQuestion {
    /// The number of the view. Together with the lowest member it is the ring ID of the protocol.
    pub view: u64,
    /// The members in ascending order.
    pub members: Vec<NodeId>,
}

/// The vote of the quorum device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceVote {
    /// The device votes for this partition.
    Granted,
    /// The device is connected and does not vote for this partition.
    Denied,
    /// There is no working connection to the device.
    Unreachable,
}

/// The device's vote on one view. It holds until the next answer or the next view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeviceAnswer {
    /// [`DeviceQuestion::view`] of the question that is answered.
    pub view: u64,
    pub vote: DeviceVote,
}
