//! Invariant 3: an acknowledged configuration write is never lost.
//!
//! This also holds without fencing, because the simulator never lets the survivor of such a
//! two-node cluster continue alone.

use std::collections::BTreeSet;

use cib::Element;
use model::NodeId;

/// Checks that a node's CIB contains every acknowledged write.
pub(crate) fn check(
    acknowledged: &BTreeSet<u64>,
    node: NodeId,
    document: &Element,
) -> Result<(), String> {
    let missing: Vec<&u64> =
        acknowledged.iter().filter(|write| document.find_id(&id(**write)).is_none()).collect();
    if missing.is_empty() {
        return Ok(());
    }
    Err(format!("invariant 3: n{node} lacks acknowledged writes: {missing:?}"))
}

/// Returns the ID of the CIB element that the simulated administrator's numbered change `write`
/// creates.
pub(crate) fn id(write: u64) -> String {
    format!("write-{write}")
}
