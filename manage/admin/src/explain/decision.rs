//! The origin of a saved scheduler input.

use schemars::JsonSchema;
use serde::Serialize;
use status::time::Time;

use crate::history::Side;

/// A saved run of the scheduler.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Decision {
    /// The node that ran the scheduler.
    pub node: String,
    /// The time of the run.
    pub time: Time,
    /// The name of the input file on that node.
    pub file: String,
}

/// The last decision of one side of a split cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SideDecision {
    pub side: Side,
    /// The last run of the scheduler on this side.
    pub decision: Decision,
}
