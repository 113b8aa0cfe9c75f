//! Invariant 3: an acknowledged configuration write is never lost.
//!
//! A node that has a write must also have all writes that were acknowledged before that one was
//! sent. After the recovery, every node must have all acknowledged writes.
//!
//! Exemptions:
//! - A promotion of a log, by the operator or by `wait_for_all=0`, gives up the writes that only the
//!   missing nodes have. Later writes must survive the return of those nodes.
//! - Nodes that were given up may acknowledge writes until they learn of it, and so may both halves
//!   of a split without fencing. Each such write must survive, or be saved for the operator.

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
    let missing: Vec<&u64> = acknowledged.iter().filter(|write| !has(document, **write)).collect();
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
        if let Some(document) = document.filter(|document| has(document, write)) {
            check(earlier, *node, document)?;
        }
    }
    Ok(())
}

pub(crate) fn has(document: &Element, write: u64) -> bool {
    document.find_id(&id(write)).is_some()
}

/// Returns the ID of the CIB element that the simulated administrator's numbered change `write`
/// creates.
pub(crate) fn id(write: u64) -> String {
    format!("write-{write}")
}
