//! The origin of a saved scheduler input.

use schemars::JsonSchema;
use serde::Serialize;
use status::time::Time;

/// A saved run of the scheduler.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Decision {
    /// The node that ran the scheduler.
    pub node: String,
    pub time: Time,
    /// The name of the input file on that node.
    pub file: String,
}
