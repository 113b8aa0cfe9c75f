//! The limit on fencings: one broken agent whose stop fails everywhere must not have the whole
//! cluster fenced, one node after another.
//!
//! Only members count. A lost node serves nobody until it is fenced.

use model::WallTime;

use super::catalog::LIMIT_PROPERTY;
use super::context::Context;
use super::history::State;
use super::request::Request;

/// A fencing counts for this long.
const WINDOW_MS: u64 = 10 * 60_000;

/// Returns the reason why a request must wait for an operator, if the limit is reached.
pub(super) fn hold_reason(context: &Context, request: &Request) -> Option<String> {
    let Context { now, cluster, catalog, history, .. } = context;
    if !request.by_cluster || !request.action.ends_boot() || !cluster.is_member(&request.target) {
        return None;
    }
    let limit = match catalog.limit() {
        Some(0) => return None,
        Some(limit) => limit,
        // The cluster keeps its quorum without this many nodes.
        None => (cluster.size().saturating_sub(1) / 2).max(1),
    };
    // If the clock was set back, the end of a fencing lies in the future.
    let is_recent = |at: WallTime| at + WINDOW_MS > now.wall && now.wall + WINDOW_MS > at;
    let mut targets: Vec<&str> = history
        .all()
        .filter(|record| record.request.by_cluster && record.was_member)
        .filter(|record| {
            record.state == State::Done && record.request.action.ends_boot() && !record.refuted
        })
        .filter(|record| record.ended.is_some_and(is_recent))
        .map(|record| record.request.target.name.as_str())
        .filter(|name| *name != request.target.name)
        .collect();
    targets.sort_unstable();
    targets.dedup();
    (targets.len() >= limit).then(|| {
        let name = &request.target.name;
        format!(
            "members were fenced in the last ten minutes ({}), and a broken agent could have the \
             whole cluster fenced: look what is wrong, then run 'pcs stonith fence {name}', or \
             'pcs stonith history cleanup' to let the cluster go on by itself (the property \
             {LIMIT_PROPERTY} is the limit)",
            targets.join(", ")
        )
    })
}
