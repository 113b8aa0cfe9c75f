//! Starts a blocked connection whose remote node would otherwise be fenced.
//!
//! A connection is blocked if it is ordered after a resource that cannot start, or colocated with
//! one. Only the connection and the probes on its node are released, so nothing else breaks those
//! constraints. Once the node is probed, the ordinary plan stops its resources and the connection.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx};
use crate::basics::task;
use crate::place::placing::Placed;
use crate::state::action::{ActionBook, newest_first};
use crate::state::cluster::Cluster;

/// Returns the connected remote nodes whose connection is blocked, and to which the plan moves a
/// resource. That resource would stop and could not start.
pub(crate) fn false_targets(planned: &Planned) -> Vec<NodeIx> {
    let Placed { cluster, book, .. } = &planned.placed;
    let is_blocked = |node: &NodeIx| {
        let connection = cluster[*node].connection.filter(|_| cluster.is_remote_node(*node));
        let connection = connection.filter(|one| !cluster[*one].running_on.is_empty());
        let start = connection.and_then(|one| book.first_action(one, task::START, None));
        start.is_some_and(|start| !book[start].runnable)
    };
    let attracts = |node: &NodeIx| {
        let starts =
            book.actions.iter().filter(|one| one.task == task::START && one.node == Some(*node));
        starts.filter_map(|one| cluster.current_node(one.resource?)).any(|from| from != *node)
    };
    (0..cluster.nodes.len()).map(NodeIx::at).filter(is_blocked).filter(attracts).collect()
}

/// Releases the connections that are needed. Call this once the flags of all actions are final.
pub(crate) fn release(planned: &mut Planned) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    for node in (0..cluster.nodes.len()).map(NodeIx::at) {
        if cluster[node].can_be_spared() && cluster.quorate {
            release_connection(cluster, book, node);
        }
    }
}

fn release_connection(cluster: &mut Cluster, book: &mut ActionBook, node: NodeIx) {
    let Some(connection) = cluster[node].connection else { return };
    let Some(start) = book.first_action(connection, task::START, None) else { return };
    let Some(router) = book[start].node else { return };
    // A former router must still be stopped or fenced first.
    let is_stuck = |first: ActionIx| {
        let is_own_stop =
            book[first].resource == Some(connection) && book[first].task == task::STOP;
        !book[first].runnable && (is_own_stop || book[first].task == task::STONITH)
    };
    if book[start].runnable || book[start].before.iter().any(|edge| is_stuck(edge.other)) {
        return;
    }
    if cluster[connection].running_on == [router] {
        let Some(stop) = book.first_action(connection, task::STOP, Some(router)) else { return };
        // The connection may need a resource that is about to stop, so it cannot stay. It is
        // released again by a later plan.
        let is_awaited = book[stop].after.iter().any(|edge| {
            let then = &book[edge.other];
            let ends = then.task == task::STOP || then.task == task::DEMOTE;
            edge.flags != 0 && ends && !then.optional && then.runnable
        });
        if is_awaited || cluster[connection].failed {
            return;
        }
        book[stop].optional = true;
        book[start].optional = true;
        // The end of the probes causes no new plan, but the connection must then stop.
        cluster.recheck(cluster.now + 1);
    }
    unblock(book, start);
    for action in newest_first(book) {
        let one = &book[action];
        if one.node == Some(node) && one.task == task::MONITOR && one.key.interval_ms == 0 {
            unblock(book, action);
        }
    }
}

/// Makes an action runnable, and drops its orderings after those that are not.
fn unblock(book: &mut ActionBook, action: ActionIx) {
    book[action].runnable = true;
    for at in 0..book[action].before.len() {
        if !book[book[action].before[at].other].runnable {
            book[action].before[at].flags = 0;
        }
    }
}
