//! Orders probes before the starts, restarts and stops that depend on their results.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::task;
use crate::basics::task::Key;
use crate::state::action::{Action, relation::*};
use crate::state::cluster::Variant;

/// Adds all probe orderings.
pub(crate) fn all(planned: &mut Planned) {
    before_instances(planned);
    let ends =
        |action: &Action| matches!(action.key.task, task::STOP | task::DEMOTE) && !action.pseudo;
    // If there is no stop or demote action, there are no restarts to order.
    if planned.placed.book.actions.iter().any(ends) {
        all_before_restarts(planned);
    }
    before_stops(planned);
}

/// Orders the starts of a clone's inactive instances after its unrunnable probes, which blocks
/// those starts. An instance may already be active on a node that cannot be probed.
fn before_instances(planned: &mut Planned) {
    let Planned { placed, .. } = planned;
    let (cluster, book) = (&placed.cluster, &mut placed.book);
    for clone in cluster.top.iter().copied().filter(|top| cluster[*top].is_clone()) {
        let parts = cluster.family(clone);
        let probes =
            parts.iter().flat_map(|part| book.matching(*part, Key::once(task::MONITOR), None));
        // Skip probes that already block the start of the whole clone.
        let lets_start = |probe: &ActionIx| {
            book[*probe].after.iter().any(|edge| {
                let then = &book[edge.other];
                edge.flags & UNRUNNABLE_FIRST_BLOCKS == 0
                    && then.resource == Some(clone)
                    && then.task == task::START
            })
        };
        let unrunnable: Vec<ActionIx> =
            probes.filter(|probe| !book[*probe].runnable && lets_start(probe)).collect();
        if unrunnable.is_empty() {
            continue;
        }
        // Instances that are already active may keep running and be recovered.
        let inactive = |instance: &&ResourceIx| cluster[**instance].running_on.is_empty();
        for instance in cluster[clone].children.iter().filter(inactive) {
            for start in book.matching(*instance, Key::once(task::START), None) {
                for probe in &unrunnable {
                    book.order_actions(*probe, start, ORDERED | UNRUNNABLE_FIRST_BLOCKS);
                }
            }
        }
    }
}

fn all_before_restarts(planned: &mut Planned) {
    let mut seen = vec![0_u32; planned.placed.book.actions.len()];
    let mut round = 0;
    for rsc in planned.placed.cluster.top.clone() {
        for part in planned.placed.cluster.family(rsc) {
            if !planned.placed.cluster[part].is_primitive() {
                continue;
            }
            // Cache the results, because a resource's probes on different nodes mostly have the
            // same successors.
            let mut known: BTreeMap<ActionIx, Vec<ActionIx>> = BTreeMap::new();
            for probe in planned.placed.book.matching(part, Key::once(task::MONITOR), None) {
                // Visit only the probe's existing successors, and deliberately not those that this
                // loop adds.
                for at in 0..planned.placed.book[probe].after.len() {
                    let then = planned.placed.book[probe].after[at].other;
                    let ends = known.entry(then).or_insert_with(|| {
                        round += 1;
                        restart_stops(planned, part, then, &mut seen, round)
                    });
                    for end in ends {
                        planned.placed.book.order_actions(probe, *end, ORDERED);
                    }
                }
            }
        }
    }
}

/// Returns the stop and demote actions of all other resources whose start or promote is
/// transitively ordered after `then`, a successor of a probe of `probed`.
///
/// The caller orders the probe before these actions. That does not change what this function
/// returns, so the result can be cached.
fn restart_stops(
    planned: &Planned,
    probed: ResourceIx,
    then: ActionIx,
    seen: &mut [u32],
    round: u32,
) -> Vec<ActionIx> {
    let (book, cluster) = (&planned.placed.book, &planned.placed.cluster);
    let mut ends = Vec::new();
    let mut stack = vec![then];
    while let Some(after) = stack.pop() {
        if seen[after.position()] == round {
            continue;
        }
        seen[after.position()] = round;
        let rsc = book[after].resource;
        if let Some(rsc) = rsc
            && cluster[rsc].is_primitive()
            && rsc != probed
        {
            let before = match book[after].task {
                task::START => Some(task::STOP),
                task::PROMOTE => Some(task::DEMOTE),
                _ => None,
            };
            if let Some(before) = before {
                let found = book.matching(rsc, Key::once(before), None).into_iter();
                ends.extend(found.filter(|action| !book[*action].pseudo));
            }
        }
        let collective = rsc.filter(|r| cluster[*r].is_collective());
        let interleave = collective.filter(|r| {
            crate::basics::values::truth(cluster[*r].meta.get("interleave").map(String::as_str))
        });
        let compatible = LazyCell::new(|| {
            interleave.and_then(|r| {
                planned.placed.placement_view().find_compatible_instance(probed, r, None, false)
            })
        });
        let from = stack.len();
        for edge in &book[after].after {
            if edge.flags & FIRST_IMPLIES_THEN == 0 {
                let Some(rsc) = rsc else { continue };
                let Some(other) = book[edge.other].resource else { continue };
                if matches!(cluster[rsc].variant, Variant::Primitive)
                    || cluster[probed].parent == Some(rsc)
                    || cluster[other].is_collective()
                    || cluster[other].parent != Some(rsc)
                {
                    continue;
                }
                if interleave.is_some() && *compatible != Some(other) {
                    continue;
                }
            }
            stack.push(edge.other);
        }
        stack[from..].reverse();
    }
    ends
}

/// Orders a resource's probes before every action that is ordered after the resource's stop.
fn before_stops(planned: &mut Planned) {
    let book = &mut planned.placed.book;
    let cluster = &planned.placed.cluster;
    for at in 0..book.orderings.len() {
        let ordering = book.orderings[at];
        let Some(first) = book.resource_at(ordering.first) else { continue };
        let then = book.resource_at(ordering.then);
        let is_shutdown = book.task_at(ordering.then) == task::SHUTDOWN;
        // Skip orderings whose `then` action has no resource, except for a node shutdown and for
        // the pseudo-action that waits for a minimum number of clone instances.
        if then.is_none() && !is_shutdown && ordering.flags & MIN_RUNNABLE == 0 {
            continue;
        }
        if ordering.flags == 0 || then == Some(first) {
            continue;
        }
        if book.task_at(ordering.first) != task::STOP {
            continue;
        }
        if then.is_some()
            && cluster[first].container == then
            && book.task_at(ordering.then) == task::STOP
        {
            continue;
        }
        let mut flags = ORDERED | (ordering.flags & (IF_ON_SAME_NODE | IF_FIRST_UNMIGRATABLE));
        if matches!(ordering.flags, IF_REQUIRED_ON_SAME_NODE | IF_ON_SAME_NODE_OR_TARGET) {
            flags = ordering.flags;
        }
        let probes = book.matching(first, Key::once(task::MONITOR), None);
        if probes.is_empty() {
            continue;
        }
        let thens = book.at(ordering.then);
        for probe in probes {
            for then in &thens {
                // A node shutdown waits only for the probes on that node.
                if !is_shutdown || book[*then].node == book[probe].node {
                    book.order_actions(probe, *then, flags);
                }
            }
        }
    }
}
