//! The response to the question which devices a member can use on a target.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A device that can act on the target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// Its id.
    pub device: String,
    /// It is active on the node that offers it, so that node can reach it.
    pub verified: bool,
    /// Nodes are given their storage back with it before resources start there.
    pub unfences: bool,
    /// Switching on is something that only the target itself can do.
    pub on_target: bool,
    /// How long it may take at most, with delays and further tries.
    pub patience_ms: u64,
    /// Whoever offers it says when it begins (`Message::Began`), which not all versions do.
    #[serde(default)]
    pub tells_begin: bool,
    /// A reboot with this device leaves the target off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_off: bool,
}

/// The devices that one member can use on a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offers {
    /// Devices that can act on it.
    pub devices: Vec<Offer>,
    /// Devices of which that is not known yet: another message follows.
    pub unknown: usize,
    /// Why that can't be known of a device: what its agent said.
    #[serde(default)]
    pub failures: BTreeMap<String, String>,
}
