//! A member's response to a query for the devices that can fence a target.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A fence device that a member reports it can use on the target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// The device ID.
    pub device: String,
    /// `true` if the device's monitor succeeds on the reporting member.
    pub verified: bool,
    /// `true` if a node must be unfenced with this device before it can run resources.
    pub unfences: bool,
    /// `true` if the `on` action must run on the target itself.
    pub on_target: bool,
    /// The maximum duration of the action, including delays and retries.
    pub patience_ms: u64,
    /// `true` if the reporting member sends `Message::Began` when the agent starts. Older versions
    /// do not.
    #[serde(default)]
    pub tells_begin: bool,
    /// `true` if a reboot with this device leaves the target off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_off: bool,
    /// `true` if the agent runs `off` when it is asked for `reboot`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reboots_as_off: bool,
    /// `true` if the device can only reboot its target.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_off: bool,
}

/// The fence devices that one member can use to fence a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offers {
    /// The devices that can fence the target.
    pub devices: Vec<Offer>,
    /// The number of devices that are still being checked. If it is not zero, another response
    /// follows.
    pub unknown: usize,
    /// The agent's error for each device that could not be checked.
    #[serde(default)]
    pub failures: BTreeMap<String, String>,
}
