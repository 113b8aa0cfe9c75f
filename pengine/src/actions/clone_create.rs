//! Creates the actions of clone instances, and the pseudo-actions of the clone as a whole.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::task;
use crate::place::placing::Placed;

/// The priority of the pseudo-actions that mark a start or stop as complete for all instances of a
/// clone or bundle.
const COMPLETION_PRIORITY: i32 = 1_000_000;

/// A summary of the state and scheduled actions of one or more clone instances.
#[derive(Clone, Copy, Debug, Default)]
struct Activity {
    active: bool,
    starting: bool,
    stopping: bool,
    /// `true` if a single instance both stops and starts.
    restarting: bool,
}

impl Activity {
    fn merge(&mut self, other: Self) {
        self.active |= other.active;
        self.starting |= other.starting;
        self.stopping |= other.stopping;
        self.restarting |= other.restarting || (other.starting && other.stopping);
    }
}

/// Creates a clone's actions and those of its instances.
pub(crate) fn create(planned: &mut Planned, rsc: ResourceIx) {
    let instances = planned.cluster()[rsc].children.clone();
    create_instance_actions(planned, rsc, &instances);
    if planned.cluster()[rsc].promotable() {
        crate::actions::promotable_actions::create(planned, rsc);
    }
}

/// Creates the actions of the instances of a clone or bundle, and the pseudo-actions of the
/// collective resource.
pub(crate) fn create_instance_actions(
    planned: &mut Planned,
    collective: ResourceIx,
    parts: &[ResourceIx],
) {
    let mut all = Activity::default();
    for &instance in parts {
        planned.create(instance);
        let mut one = Activity::default();
        collect_activity(&planned.placed, instance, &mut one);
        all.merge(one);
    }
    let Placed { cluster, book, .. } = &mut planned.placed;
    book.pseudo(cluster, collective, task::START, !all.starting, true);
    let started = book.pseudo(cluster, collective, task::RUNNING, !all.starting, false);
    book[started].runnable = all.active || all.starting;
    let stop = book.pseudo(cluster, collective, task::STOP, !all.stopping, true);
    let stopped = book.pseudo(cluster, collective, task::STOPPED, !all.stopping, true);
    for done in [started, stopped] {
        book[done].priority = COMPLETION_PRIORITY;
    }
    // Mark the collective's stop as migratable unless an instance restarts, because all instances
    // may then be moved by live migration.
    book[stop].migratable = !all.restarting;
    if cluster[collective].notify && cluster[collective].is_clone() {
        crate::actions::notify::announce_activity(planned, collective);
    }
}

/// Adds the state and required actions of an instance and its descendants to `found`.
fn collect_activity(placed: &Placed, rsc: ResourceIx, found: &mut Activity) {
    let rsc_data = &placed.cluster[rsc];
    found.active |= !rsc_data.running_on.is_empty();
    if !rsc_data.children.is_empty() {
        for &child in &rsc_data.children {
            collect_activity(placed, child, found);
        }
        return;
    }
    let required = |action: &&ActionIx| !placed.book[**action].optional;
    for &action in placed.book.of_resource(rsc).iter().filter(required) {
        let action = &placed.book[action];
        match action.task {
            task::START => found.starting |= action.runnable,
            // Count a stop that is runnable or is a pseudo-action. The latter is a stop implied by
            // fencing.
            task::STOP => found.stopping |= action.pseudo || action.runnable,
            _ => {}
        }
    }
}
