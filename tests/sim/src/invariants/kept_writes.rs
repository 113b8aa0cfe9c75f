//! Invariant 3: an acknowledged configuration write is never lost.
//!
//! A node that has a write must also have all writes that were acknowledged before that one was
//! sent. After the recovery, every node must have all acknowledged writes.
//!
//! This also holds without fencing, because the nodes of such a cluster fail only by losing power.
//! Two halves therefore never continue at the same time.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::NodeId;

use crate::host::Host;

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

/// Checks that every node that has `write` also has the `earlier` writes.
pub(crate) fn check_order(
    hosts: &BTreeMap<NodeId, Host>,
    write: u64,
    earlier: &BTreeSet<u64>,
) -> Result<(), String> {
    for (node, host) in hosts {
        let document = host.core.as_ref().map(|daemon| daemon.core.store().committed());
        if let Some(document) = document.filter(|document| document.find_id(&id(write)).is_some()) {
            check(earlier, *node, document)?;
        }
    }
    Ok(())
}

/// Returns the ID of the CIB element that the simulated administrator's numbered change `write`
/// creates.
pub(crate) fn id(write: u64) -> String {
    format!("write-{write}")
}
