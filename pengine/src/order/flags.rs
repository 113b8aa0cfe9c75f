//! Phase 5: resolves orderings into edges between actions and propagates the action flags.

use crate::actions::planned::Planned;
use crate::basics::Few;
use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task::{self};
use crate::place::placing::Placed;
use crate::state::action::{ActionBook, Ordering, OrderingSide, relation::*};
use crate::state::cluster::{Cluster, Variant};
use crate::state::flags_memo::Flags;

/// The scheduler state after ordering, in which the action flags are final.
#[derive(Debug)]
pub(crate) struct Ordered {
    pub(crate) planned: Planned,
    /// The remote nodes to which resources move although they cannot start there.
    pub(crate) false_targets: Vec<crate::basics::index::NodeIx>,
}

/// Resolves all orderings and propagates their effects on the action flags.
pub(crate) fn relate(mut planned: Planned) -> Ordered {
    crate::order::migration_order::mirror(&mut planned);
    resolve(&mut planned);
    for action in crate::state::action::newest_first(&planned.placed.book) {
        crate::order::blocking::block_dependents(&mut planned, action);
    }
    crate::order::probe_order::all(&mut planned);
    // The orderings are now stored as edges in the actions, so the list can be freed.
    planned.placed.book.orderings = Vec::new();
    crate::order::propagate::all(&mut planned);
    let false_targets = crate::order::needed_connections::false_targets(&planned);
    crate::order::needed_connections::release(&mut planned);
    crate::order::invalid_order::disable(&mut planned);
    Ordered { planned, false_targets }
}

fn resolve(planned: &mut Planned) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    for at in 0..book.orderings.len() {
        let ordering = book.orderings[at];
        let then_resource = book.resource_at(ordering.then);
        for first in first_actions(cluster, book, &ordering) {
            let known = &book[first];
            let of_same = known.resource.is_some() && known.resource == then_resource;
            let flags = match known.migration_aborted && of_same {
                true => ordering.flags & !FIRST_IMPLIES_THEN,
                false => ordering.flags,
            };
            for then in book.at(ordering.then) {
                book.order_actions(first, then, flags);
            }
        }
    }
}

/// Returns the actions on the `first` side of an ordering. If there are none, this may create an
/// optional placeholder action without a node.
fn first_actions(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    ordering: &Ordering,
) -> Few<ActionIx> {
    let found = book.at(ordering.first);
    let OrderingSide::Task(rsc, task) = ordering.first else { return found };
    if !found.is_empty() || book.resource_at(ordering.then) == Some(rsc) {
        return found;
    }
    let role = cluster.role_of(rsc, true);
    if task == task::STOP && role == Role::Stopped
        || task == task::DEMOTE && role == Role::Unpromoted
    {
        return found;
    }
    Few::from([book.simple(cluster, rsc, task, None, true)])
}

impl Planned {
    /// Returns the pseudo-action that marks the completion of a collective resource's action, or
    /// `action` itself if there is none.
    pub(crate) fn completion_of(&self, action: ActionIx) -> ActionIx {
        let book = &self.placed.book;
        let Some(rsc) = book[action].resource else { return action };
        let cluster = &self.placed.cluster;
        let key = book[action].key;
        if cluster[rsc].is_primitive() || key.interval_ms > 0 || key.task.contains("notify") {
            return action;
        }
        let done = task::completed(task::begun(key.task));
        if task::begun(done) == done {
            return action;
        }
        let wanted = if cluster[rsc].notify && cluster[rsc].is_collective() {
            task::notification("confirmed-post", done.name())
        } else {
            done
        };
        book.first_action(rsc, wanted, None).unwrap_or(action)
    }

    /// Returns an action's effective flags. For a collective resource, derives the flags from the
    /// actions of its members, and may update the action as a side effect.
    pub(crate) fn flags_of(
        &mut self,
        action: ActionIx,
        node: Option<crate::basics::index::NodeIx>,
    ) -> Flags {
        let known = &self.placed.book[action];
        let own = Flags {
            optional: known.optional,
            runnable: known.runnable,
            migratable: known.migratable,
        };
        let Some(rsc) = known.resource else { return own };
        match self.placed.cluster[rsc].variant {
            Variant::Primitive => own,
            Variant::Group { .. } => self.group_flags(action, rsc, node),
            Variant::Clone(_) | Variant::Bundle(_) => {
                let whole = crate::order::bundle_order::acting_resource(self, action, rsc);
                let edition = self.placed.book.edition_of_instances(whole);
                if let Some(flags) = self.flags_memo.get(action, node, edition) {
                    self.apply_instance_flags(action, node, flags);
                    return flags;
                }
                let instances = crate::place::bundle_place::instances(&self.placed.cluster, whole);
                let flags = self.collective_flags(action, &instances, node);
                let edition = self.placed.book.edition_of_instances(whole);
                self.flags_memo.insert(action, node, edition, flags);
                flags
            }
        }
    }

    fn group_flags(
        &mut self,
        action: ActionIx,
        rsc: ResourceIx,
        node: Option<crate::basics::index::NodeIx>,
    ) -> Flags {
        let mut flags = Flags { optional: true, runnable: true, migratable: false };
        let own_task = self.placed.book[action].task;
        let task = task::begun(own_task);
        for member in self.placed.cluster[rsc].children.clone() {
            let found = self.placed.book.first_action(member, task, node);
            if let Some(found) = found {
                let of_member = self.flags_of(found, node);
                if flags.optional && !of_member.optional {
                    flags.optional = false;
                    self.placed.book[action].optional = false;
                }
                // An unrunnable member blocks the group's completion pseudo-action (such as
                // `running`), but not its initial one (such as `start`).
                if task != own_task && flags.runnable && !of_member.runnable {
                    flags.runnable = false;
                    self.placed.book[action].runnable = false;
                }
            } else if !matches!(task, task::STOP | task::DEMOTE) {
                flags.runnable = false;
            }
        }
        flags
    }

    /// Computes the flags of a clone's or bundle's action from the actions of its instances.
    fn collective_flags(
        &mut self,
        action: ActionIx,
        instances: &[ResourceIx],
        node: Option<crate::basics::index::NodeIx>,
    ) -> Flags {
        let mut any_runnable = false;
        let mut flags = Flags { optional: true, runnable: true, migratable: false };
        let own_task = task::subject(self.placed.book[action].key.task);
        let begun = task::begun(own_task);
        for &instance in instances {
            // Look up the instance's matching action. Primitives have no completion actions, so use
            // `start` for `running` and so on. A group's pseudo-actions have no node, so ignore the
            // node.
            let primitive = self.placed.cluster[instance].is_primitive();
            let (task, instance_node) = if primitive { (begun, node) } else { (own_task, None) };
            let Some(found) = self.placed.book.first_action(instance, task, instance_node) else {
                continue;
            };
            let of_instance = self.flags_of(found, node);
            flags.optional &= of_instance.optional;
            any_runnable |= of_instance.runnable;
        }
        flags.runnable = any_runnable;
        self.apply_instance_flags(action, node, flags);
        flags
    }

    /// Updates a clone's or bundle's action with the flags computed from its instances.
    fn apply_instance_flags(
        &mut self,
        action: ActionIx,
        node: Option<crate::basics::index::NodeIx>,
        flags: Flags,
    ) {
        let book = &mut self.placed.book;
        if !flags.optional && book[action].optional {
            book[action].optional = false;
        }
        if !flags.runnable && node.is_none() && book[action].runnable {
            book[action].runnable = false;
        }
    }
}
