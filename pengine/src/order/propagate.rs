//! Propagates action flags, such as optional and runnable, along ordering edges.

use crate::actions::planned::Planned;
use crate::basics::action_cause::{ActionCause, OtherAction};
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task;
use crate::state::action::{Edge, relation::*};
use crate::state::cluster::Variant;
use crate::state::flags_memo::Flags;

/// Records which of an ordering's two actions had their flags changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Changed {
    pub(crate) first: bool,
    pub(crate) then: bool,
}

impl Changed {
    pub(crate) fn merge(&mut self, other: Self) {
        self.first |= other.first;
        self.then |= other.then;
    }
}

/// The action flags that an ordering is allowed to change.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Filter {
    optional: bool,
    runnable: bool,
}

impl Filter {
    const OPTIONAL: Self = Self { optional: true, runnable: false };
    const RUNNABLE: Self = Self { optional: false, runnable: true };
    const BOTH: Self = Self { optional: true, runnable: true };
}

/// The maximum recursion depth of propagation. Each level uses a few kilobytes of a stack that may
/// be only 2 MB. Deeper updates are queued until the recursion has unwound.
const DEPTH_MAX: usize = 100;

/// The maximum number of flag updates that a change to one action may trigger, as a multiple of the
/// number of actions.
///
/// Each time this limit is reached, it is divided by four for later changes, so that ordering
/// cycles cannot make scheduling take minutes.
const UPDATES_MAX: usize = 200;

/// The number of flag updates that a change to one action may always trigger, however often the
/// limit has been reduced.
const UPDATES_MIN: usize = 100;

/// Propagates flags for all actions, starting with the most recently created.
pub(crate) fn all(planned: &mut Planned) {
    for action in crate::state::action::newest_first(&planned.placed.book) {
        update(planned, action);
    }
}

/// Updates an action's flags from its orderings and propagates any change to related actions,
/// depth-first. The traversal order matters, because it determines the reason that is recorded for
/// an action.
pub(crate) fn update(planned: &mut Planned, action: ActionIx) {
    let is_first = planned.propagation.depth == 0;
    if is_first {
        let most = UPDATES_MAX * planned.placed.book.actions.len().max(100);
        let shift = (2 * planned.propagation.times_exhausted).min(usize::BITS - 1);
        planned.propagation.updates_left = (most >> shift).max(UPDATES_MIN);
    } else if planned.propagation.depth == DEPTH_MAX {
        planned.propagation.deferred.push_back(action);
        return;
    }
    let mut next = Some(action);
    while let Some(action) = next {
        if planned.propagation.updates_left == 0 {
            planned.propagation.deferred.clear();
            break;
        }
        planned.propagation.updates_left -= 1;
        planned.propagation.depth += 1;
        update_one(planned, action);
        planned.propagation.depth -= 1;
        next = match planned.propagation.depth {
            0 => planned.propagation.deferred.pop_front(),
            _ => None,
        };
    }
    if is_first && planned.propagation.updates_left == 0 {
        planned.propagation.times_exhausted += 1;
    }
}

/// Updates all actions ordered after `action`, starting with the most recently added edge.
fn update_after(planned: &mut Planned, action: ActionIx) {
    for at in (0..planned.placed.book[action].after.len()).rev() {
        update(planned, planned.placed.book[action].after[at].other);
    }
}

fn effective_node(planned: &Planned, action: ActionIx) -> Option<NodeIx> {
    let known = &planned.placed.book[action];
    match known.resource {
        Some(rsc) if planned.placed.cluster[rsc].is_group() && known.task == task::START => {
            planned.assigned_node(rsc)
        }
        _ => known.node,
    }
}

/// Applies all orderings that lead to `then`, starting with the most recently added edge.
fn update_one(planned: &mut Planned, then: ActionIx) {
    let mut changed = false;
    let was_runnable = planned.placed.book[then].runnable;
    let was = flags(planned, then);
    if planned.placed.book[then].min_runnable {
        let action = &mut planned.placed.book[then];
        action.runnable_before = 0;
        action.required_before = action.required_before.max(1);
        action.runnable = false;
    }
    // Visit only the existing predecessors of `then`. Any that this loop adds are handled when the
    // action is next updated.
    for at in (0..planned.placed.book[then].before.len()).rev() {
        let edge = planned.placed.book[then].before[at];
        let one = update_edge(planned, then, at, edge);
        changed |= one.then;
        if one.first {
            update_after(planned, edge.other);
            update(planned, edge.other);
        }
    }
    if planned.placed.book[then].min_runnable {
        changed = flags(planned, then) != was;
    }
    if changed {
        if was_runnable && !planned.placed.book[then].runnable {
            crate::order::blocking::block_dependents(planned, then);
        }
        update(planned, then);
        update_after(planned, then);
    }
}

fn flags(planned: &Planned, action: ActionIx) -> [bool; 5] {
    let known = &planned.placed.book[action];
    [known.optional, known.runnable, known.pseudo, known.migratable, known.always_in_graph]
}

fn update_edge(planned: &mut Planned, then: ActionIx, at: usize, edge: Edge) -> Changed {
    let mut first = edge.other;
    let mut changed = Changed::default();
    let then_node = effective_node(planned, then);
    let first_node = effective_node(planned, first);
    let book = &mut planned.placed.book;
    let cluster = &mut planned.placed.cluster;
    if edge.flags == 0 {
        return changed;
    }
    if edge.flags & IF_ON_SAME_NODE != 0
        && first_node.is_some()
        && then_node.is_some()
        && first_node != then_node
    {
        book[then].before[at].flags = 0;
        return changed;
    }
    if edge.flags & THEN_CANCELS_FIRST != 0
        && book[first].resource.is_some()
        && !book[then].optional
    {
        book[first].optional = true;
        if let (task::RELOAD, Some(rsc)) = (book[first].task, book[first].resource) {
            cluster[rsc].reload = false;
        }
    }
    if let (Some(a), Some(b)) = (book[first].resource, book[then].resource)
        && a != b
        && !cluster.is_inside(b, a)
    {
        first = planned.completion_of(first);
    }
    if first != edge.other {
        if planned.placed.book.order_actions(first, then, edge.flags) {
            planned.placed.book[then].before[at].flags = 0;
            changed.then = true;
        }
        return changed;
    }
    let first_flags = flags_for_ordering(planned, first, then_node);
    let then_flags = flags_for_ordering(planned, then, first_node);
    changed.merge(apply(planned, first, then, first_flags, then_flags, at));
    changed
}

fn flags_for_ordering(planned: &mut Planned, action: ActionIx, node: Option<NodeIx>) -> Flags {
    let Some(rsc) = planned.placed.book[action].resource else {
        return planned.flags_of(action, None);
    };
    let mut flags = planned.flags_of(action, None);
    if node.is_none() || !planned.placed.cluster[rsc].is_clone() {
        return flags;
    }
    let runnable = flags.runnable;
    flags = planned.flags_of(action, node);
    flags.runnable |= runnable;
    flags
}

/// Applies each kind of ordering on the edge at position `at` among the predecessors of `then`.
fn apply(
    planned: &mut Planned,
    first: ActionIx,
    then: ActionIx,
    first_flags: Flags,
    then_flags: Flags,
    at: usize,
) -> Changed {
    let mut changed = Changed::default();
    let mut node = planned.placed.book[then].node;
    let mut kind = planned.placed.book[then].before[at].flags;
    if kind & FIRST_IMPLIES_SAME_NODE_THEN != 0 {
        kind = kind & !FIRST_IMPLIES_SAME_NODE_THEN | FIRST_IMPLIES_THEN;
        planned.placed.book[then].before[at].flags = kind;
        node = planned.placed.book[first].node;
    }
    let then_rsc = planned.placed.book[then].resource;
    let first_rsc = planned.placed.book[first].resource;
    let pair = OrderedPair { first, then, first_rsc, then_rsc, node, first_flags };
    let has = |flag: u32| kind & flag != 0;
    if has(FIRST_IMPLIES_THEN) {
        changed.merge(pair.first_implies_then(planned));
    }
    if has(INTERMEDIATE_STOP) {
        changed.merge(pair.dispatch_to_then(planned, Filter::BOTH, INTERMEDIATE_STOP));
    }
    if has(THEN_IMPLIES_FIRST) {
        changed.merge(pair.then_implies_first(planned));
    }
    if has(PROMOTED_IMPLIES_FIRST) {
        let pair = pair.only_optional();
        changed.merge(pair.dispatch_to_then(planned, Filter::OPTIONAL, PROMOTED_IMPLIES_FIRST));
    }
    if has(MIN_RUNNABLE) {
        changed.merge(pair.min_runnable(planned));
    }
    if has(NESTED_PROBE) && then_rsc.is_some() {
        let about_to_stop = !first_flags.runnable
            && first_rsc.is_some_and(|f| !planned.placed.cluster[f].running_on.is_empty());
        if about_to_stop {
            planned.placed.book[then].before[at].flags = 0;
        } else {
            changed.merge(pair.unrunnable_first_blocks(planned));
        }
    }
    if has(UNRUNNABLE_FIRST_BLOCKS) {
        changed.merge(pair.unrunnable_first_blocks(planned));
    }
    for (flag, filter) in [
        (UNMIGRATABLE_THEN_BLOCKS, Filter::OPTIONAL),
        (FIRST_ELSE_THEN, Filter::OPTIONAL),
        (ORDERED, Filter::RUNNABLE),
        (ASYMMETRIC, Filter::RUNNABLE),
    ] {
        if has(flag) {
            changed.merge(pair.dispatch_to_then(planned, filter, flag));
        }
    }
    keep_in_graph(planned, kind, (first, first_flags), (then, then_flags));
    if has(FIRST_IMPLIES_THEN | THEN_IMPLIES_FIRST | INTERMEDIATE_STOP)
        && is_blocked_stop(planned, first)
        && planned.placed.book[then].runnable
    {
        planned.placed.book[then].runnable = false;
        changed.then = true;
    }
    changed
}

/// The two actions of an ordering, with a method for each rule that also applies to actions without
/// a resource.
#[derive(Clone, Copy)]
struct OrderedPair {
    first: ActionIx,
    then: ActionIx,
    first_rsc: Option<ResourceIx>,
    then_rsc: Option<ResourceIx>,
    /// The node whose instances the ordering concerns.
    node: Option<NodeIx>,
    first_flags: Flags,
}

impl OrderedPair {
    /// Returns the pair with only the `optional` flag of the first action.
    fn only_optional(&self) -> Self {
        let optional = self.first_flags.optional;
        Self { first_flags: Flags { optional, runnable: false, migratable: false }, ..*self }
    }

    /// Applies an ordering through the resource of `then`, if it has one.
    fn dispatch_to_then(&self, planned: &mut Planned, filter: Filter, kind: u32) -> Changed {
        let Some(rsc) = self.then_rsc else { return Changed::default() };
        dispatch(planned, rsc, self.first, self.then, self.node, self.first_flags, filter, kind)
    }

    fn first_implies_then(&self, planned: &mut Planned) -> Changed {
        if self.then_rsc.is_some() {
            let pair = self.only_optional();
            return pair.dispatch_to_then(planned, Filter::OPTIONAL, FIRST_IMPLIES_THEN);
        }
        let mut changed = Changed::default();
        if !self.first_flags.optional && planned.placed.book[self.then].optional {
            planned.placed.book[self.then].optional = false;
            changed.then = true;
        }
        changed
    }

    fn then_implies_first(&self, planned: &mut Planned) -> Changed {
        let Self { first, then, node, first_flags, .. } = *self;
        if let Some(rsc) = self.first_rsc {
            // Make `first` required if `then` is required. For a clone, only the instances on the
            // first action's node are considered.
            let (filter, kind) = (Filter::OPTIONAL, THEN_IMPLIES_FIRST);
            return dispatch(planned, rsc, first, then, node, first_flags, filter, kind);
        }
        let mut changed = Changed::default();
        if !first_flags.optional && planned.placed.book[first].runnable {
            planned.placed.book[first].runnable = false;
            changed.first = true;
        }
        changed
    }

    fn min_runnable(&self, planned: &mut Planned) -> Changed {
        if self.then_rsc.is_some() {
            return self.dispatch_to_then(planned, Filter::RUNNABLE, MIN_RUNNABLE);
        }
        let mut changed = Changed::default();
        if self.first_flags.runnable {
            let action = &mut planned.placed.book[self.then];
            action.runnable_before += 1;
            if action.runnable_before >= action.required_before && !action.runnable {
                action.runnable = true;
                changed.then = true;
            }
        }
        changed
    }

    fn unrunnable_first_blocks(&self, planned: &mut Planned) -> Changed {
        if self.then_rsc.is_some() {
            return self.dispatch_to_then(planned, Filter::RUNNABLE, UNRUNNABLE_FIRST_BLOCKS);
        }
        let mut changed = Changed::default();
        if !self.first_flags.runnable && planned.placed.book[self.then].runnable {
            planned.placed.book[self.then].runnable = false;
            changed.then = true;
        }
        changed
    }
}

/// Keeps an action in the graph if an ordering of this `kind` ties it to a required one.
fn keep_in_graph(
    planned: &mut Planned,
    kind: u32,
    (first, first_flags): (ActionIx, Flags),
    (then, then_flags): (ActionIx, Flags),
) {
    let book = &mut planned.placed.book;
    let has = |flag: u32| kind & flag != 0;
    let graphs_then =
        has(FIRST_IMPLIES_THEN_GRAPHED) && book[first].runnable && !first_flags.optional;
    let graphs_first = has(THEN_IMPLIES_FIRST_GRAPHED) && !then_flags.optional;
    for (graphed, action) in [(graphs_then, then), (graphs_first, first)] {
        if graphed && !book[action].always_in_graph {
            book[action].always_in_graph = true;
        }
    }
}

/// Returns `true` if `action` is a stop that cannot run because its resource is unmanaged and blocked.
fn is_blocked_stop(planned: &Planned, action: ActionIx) -> bool {
    let (cluster, action) = (&planned.placed.cluster, &planned.placed.book[action]);
    action.resource.is_some_and(|rsc| !cluster[rsc].managed && cluster[rsc].blocked)
        && !action.runnable
        && action.task == task::STOP
}

/// Applies an ordering to two actions. If `rsc` is a group, clone or bundle, also applies it to the
/// actions of the members or instances.
#[allow(clippy::too_many_arguments, reason = "one relation has that many sides")]
pub(crate) fn dispatch(
    planned: &mut Planned,
    rsc: ResourceIx,
    first: ActionIx,
    then: ActionIx,
    node: Option<NodeIx>,
    flags: Flags,
    filter: Filter,
    kind: u32,
) -> Changed {
    match planned.placed.cluster[rsc].variant {
        Variant::Primitive => update_pair(planned, first, then, flags, filter, kind),
        Variant::Group { .. } => {
            let mut changed = update_pair(planned, first, then, flags, filter, kind);
            let task = planned.placed.book[then].task;
            if planned.placed.book[then].resource != Some(rsc) {
                return changed;
            }
            for member in planned.placed.cluster[rsc].children.clone() {
                if let Some(action) = planned.placed.book.first_action(member, task, node) {
                    changed
                        .merge(dispatch(planned, member, first, action, node, flags, filter, kind));
                }
            }
            changed
        }
        Variant::Clone(_) | Variant::Bundle(_) => {
            instances(planned, first, then, node, flags, filter, kind)
        }
    }
}

fn instances(
    planned: &mut Planned,
    first: ActionIx,
    then: ActionIx,
    node: Option<NodeIx>,
    flags: Flags,
    filter: Filter,
    kind: u32,
) -> Changed {
    if crate::order::interleaved_order::applies(planned, first, then) {
        return crate::order::interleaved_order::update(planned, first, then, node, filter, kind);
    }
    let Some(rsc) = planned.placed.book[then].resource else { return Changed::default() };
    let mut changed = update_pair(planned, first, then, flags, filter, kind);
    // Apply the ordering to each instance's action as well.
    let task = planned.placed.book[then].task;
    for instance in crate::place::bundle_place::instances(&planned.placed.cluster, rsc) {
        let Some(action) = planned.placed.book.first_action(instance, task, node) else {
            continue;
        };
        let of_instance = planned.flags_of(action, node);
        if of_instance.runnable {
            let one = dispatch(planned, instance, first, action, node, flags, filter, kind);
            changed.merge(one);
            if one.then {
                update_after(planned, action);
            }
        }
    }
    changed
}

/// Records the action `of` as the reason why `action` changed. Does nothing if both belong to the
/// same resource.
fn record_reason(
    planned: &mut Planned,
    action: ActionIx,
    cause: fn(OtherAction) -> ActionCause,
    of: ActionIx,
) {
    let book = &planned.placed.book;
    if book[action].resource.is_some() && book[action].resource == book[of].resource {
        return;
    }
    let cause = cause(book.describe(&planned.placed.cluster, of));
    let overwrite = matches!(cause, ActionCause::Unmigratable(_));
    planned.placed.book.set_reason(action, cause, overwrite);
}

fn require(planned: &mut Planned, action: ActionIx, of: ActionIx) {
    if planned.placed.book[action].optional {
        planned.placed.book[action].optional = false;
        record_reason(planned, action, ActionCause::Required, of);
    }
}

fn make_unrunnable(planned: &mut Planned, action: ActionIx, of: ActionIx) {
    if planned.placed.book[action].runnable {
        planned.placed.book[action].runnable = false;
        record_reason(planned, action, ActionCause::Unrunnable, of);
    }
}

fn make_unmigratable(planned: &mut Planned, action: ActionIx, of: ActionIx) {
    if planned.placed.book[action].migratable {
        planned.placed.book[action].migratable = false;
        record_reason(planned, action, ActionCause::Unmigratable, of);
    }
}

/// Applies an ordering to two actions, without descending into members or instances.
fn update_pair(
    planned: &mut Planned,
    first: ActionIx,
    then: ActionIx,
    flags: Flags,
    filter: Filter,
    kind: u32,
) -> Changed {
    let (first_was, then_was) = (self::flags(planned, first), self::flags(planned, then));
    let has = |flag: u32| kind & flag != 0;
    if has(ASYMMETRIC) {
        asymmetric(planned, first, then);
    }
    let book = &planned.placed.book;
    if has(THEN_IMPLIES_FIRST) && !book[then].optional {
        let unmigratable = flags.migratable && !book[then].migratable;
        // Make `first` required if its effective `flags` say so. This matters only for collective
        // resources, whose action can still be optional although a member's action is required.
        if filter.optional && !flags.optional {
            require(planned, first, then);
        }
        if unmigratable {
            make_unmigratable(planned, first, then);
        }
    }
    let book = &planned.placed.book;
    if has(PROMOTED_IMPLIES_FIRST)
        && filter.optional
        && !book[then].optional
        && book[then].resource.is_some_and(|r| planned.placed.cluster[r].role == Role::Promoted)
    {
        let unmigratable = book[first].migratable && !book[then].migratable;
        require(planned, first, then);
        if unmigratable {
            make_unmigratable(planned, first, then);
        }
    }
    if has(UNMIGRATABLE_THEN_BLOCKS) && filter.optional {
        let action = &planned.placed.book[then];
        let (able, optional) = (action.migratable && action.runnable, action.optional);
        if !able {
            make_unrunnable(planned, first, then);
        }
        if !optional {
            require(planned, first, then);
        }
    }
    let book = &mut planned.placed.book;
    if has(FIRST_ELSE_THEN) && filter.optional && !book[first].runnable {
        make_unmigratable(planned, then, first);
        planned.placed.book[then].pseudo = false;
    }
    let book = &planned.placed.book;
    if has(UNRUNNABLE_FIRST_BLOCKS) && filter.runnable && book[then].runnable && !flags.runnable {
        make_unrunnable(planned, then, first);
        planned.placed.book[then].migratable = false;
    }
    let book = &planned.placed.book;
    if has(FIRST_IMPLIES_THEN)
        && filter.optional
        && book[then].optional
        && !flags.optional
        && !book[first].migratable
    {
        require(planned, then, first);
    }
    if has(INTERMEDIATE_STOP) {
        intermediate_stop(planned, first, then, filter);
    }
    let changed = Changed {
        first: self::flags(planned, first) != first_was,
        then: self::flags(planned, then) != then_was,
    };
    let rsc = planned.placed.book[then].resource;
    if changed.then && rsc.is_some_and(|rsc| planned.placed.cluster[rsc].parent.is_some()) {
        // Propagate the change at once, because in a cloned group a member's stop and start must be
        // consistent before the next member is processed.
        update(planned, then);
    }
    changed
}

fn asymmetric(planned: &mut Planned, first: ActionIx, then: ActionIx) {
    let (book, cluster) = (&planned.placed.book, &planned.placed.cluster);
    let Some(rsc) = book[then].resource else { return };
    if book[first].runnable {
        return;
    }
    if book[then].optional {
        let role = cluster.role_of(rsc, true);
        // Leave the optional stop of an already stopped resource unchanged. As in Pacemaker,
        // bundles are excluded.
        if role == Role::Stopped && book[then].task == task::STOP && !cluster[rsc].is_bundle() {
            return;
        }
        if role >= Role::Started
            && book[then].task == task::START
            && matches!(*cluster[rsc].running_on.as_slice(), [node] if book[then].node == Some(node))
        {
            return;
        }
    }
    require(planned, then, first);
    make_unrunnable(planned, then, first);
}

/// Applies the ordering of a restart, in which `first` is a stop action. The stop becomes required
/// if `then` is required. It also becomes required if `then` is an unrunnable start of the same
/// resource.
fn intermediate_stop(planned: &mut Planned, first: ActionIx, then: ActionIx, filter: Filter) {
    let book = &planned.placed.book;
    let managed = book[then].resource.is_some_and(|rsc| planned.placed.cluster[rsc].managed);
    // An unrunnable action of one group member does not force other members to stop.
    let same = book[first].resource == book[then].resource;
    let shutdown = filter.runnable && !book[then].runnable && managed && same;
    let recover = filter.optional && !book[then].optional;
    if !shutdown && !recover {
        return;
    }
    if recover || book[first].runnable {
        require(planned, first, then);
    }
    let book = &planned.placed.book;
    if !book[then].migratable {
        make_unmigratable(planned, first, then);
    }
    let book = &planned.placed.book;
    if !book[first].optional && !book[first].runnable {
        make_unrunnable(planned, then, first);
    }
}

#[cfg(test)]
mod tests;
