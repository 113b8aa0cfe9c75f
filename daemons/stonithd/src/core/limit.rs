//! The limit on fencings. It prevents a broken resource agent, whose stop fails everywhere, from
//! getting every node fenced in turn.
//!
//! The limit applies only to members. A lost node is always fenced, because its resources cannot
//! recover until then.

use model::WallTime;

use super::catalog::LIMIT_PROPERTY;
use super::context::Context;
use super::history::State;
use super::request::Request;

/// The period for which a fencing counts toward the limit.
const WINDOW_MS: u64 = 10 * 60_000;

/// If too many members were fenced recently, returns the reason why `request` must wait for an
/// operator.
pub(super) fn hold_reason(context: &Context, request: &Request) -> Option<String> {
    let Context { now, cluster, catalog, history, .. } = context;
    if !request.by_cluster || !request.action.ends_boot() || !cluster.is_member(&request.target) {
        return None;
    }
    let limit = match catalog.limit() {
        Some(0) => return None,
        Some(limit) => limit,
        // By default, allow as many fencings as the cluster can tolerate without losing quorum.
        None => (cluster.size().saturating_sub(1) / 2).max(1),
    };
    // Check both directions, because the end time lies in the future if the clock was set back.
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
            "members were fenced in the last ten minutes ({}), and a broken agent could cause \
             the whole cluster to be fenced. Find the cause, then run 'pcs stonith fence \
             {name}', or 'pcs stonith history cleanup' to resume automatic fencing (the property \
             {LIMIT_PROPERTY} sets the limit)",
            targets.join(", ")
        )
    })
}
