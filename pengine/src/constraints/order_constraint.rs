//! Reads ordering constraints.

use cib::Element;

use crate::basics::index::ResourceIx;
use crate::basics::task::{self, Task};
use crate::basics::values;
use crate::constraints::constrained::Constrained;
use crate::constraints::resource_sets::{
    all_members_exist, as_sets, sequential, set_members, sets,
};
use crate::state::action::{OrderingSide, relation};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Optional,
    Mandatory,
    Serialize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Symmetry {
    Asymmetric,
    Symmetric,
    Inverse,
}

fn kind_of(element: &Element, parent: Option<Kind>) -> Kind {
    match element.get("kind").map(str::to_ascii_lowercase).as_deref() {
        Some("mandatory") => Kind::Mandatory,
        Some("optional") => Kind::Optional,
        Some("serialize") => Kind::Serialize,
        _ => match element.get("score").and_then(values::score) {
            Some(score) if score == model::Score::ZERO => Kind::Optional,
            Some(_) => Kind::Mandatory,
            None => parent.unwrap_or(Kind::Mandatory),
        },
    }
}

fn symmetry_of(element: &Element, kind: Kind, parent: Option<bool>) -> bool {
    if kind == Kind::Serialize {
        return false;
    }
    element.get("symmetrical").and_then(values::boolean).or(parent).unwrap_or(true)
}

fn flags(kind: Kind, first_task: Task, symmetry: Symmetry) -> u32 {
    match kind {
        Kind::Optional => relation::ORDERED,
        Kind::Serialize => relation::SERIALIZE,
        Kind::Mandatory => {
            relation::ORDERED
                | match symmetry {
                    Symmetry::Asymmetric => relation::ASYMMETRIC,
                    Symmetry::Symmetric => {
                        relation::FIRST_IMPLIES_THEN
                            | if matches!(first_task, task::START | task::PROMOTE) {
                                relation::UNRUNNABLE_FIRST_BLOCKS
                            } else {
                                0
                            }
                    }
                    Symmetry::Inverse => relation::THEN_IMPLIES_FIRST,
                }
        }
    }
}

/// Unpacks an `rsc_order` constraint.
pub(crate) fn unpack(all: &mut Constrained, element: &Element) {
    let expanded = as_sets(
        &all.cluster,
        element,
        &[("first", None, Some("first-action")), ("then", None, Some("then-action"))],
    );
    let element = expanded.as_ref().unwrap_or(element);
    let kind = kind_of(element, None);
    let symmetric = symmetry_of(element, kind, None);
    let sets = sets(&all.cluster, element);
    if sets.is_empty() {
        simple(all, element, kind, symmetric);
        return;
    }
    let mut last: Option<&Element> = None;
    for set in &sets {
        // If a set refers to a missing resource, ignore it and all later sets.
        if !all_members_exist(&all.cluster, set) {
            return;
        }
        order_within_set(all, set, kind, symmetric);
        if let Some(last) = last {
            let forward = if symmetric { Symmetry::Symmetric } else { Symmetry::Asymmetric };
            order_between_sets(all, last, set, kind, forward);
            if symmetric {
                order_between_sets(all, set, last, kind, Symmetry::Inverse);
            }
        }
        last = Some(set);
    }
}

fn task_of(element: &Element, name: &str) -> Option<Task> {
    element.get(name).and_then(task::parse)
}

fn simple(all: &mut Constrained, element: &Element, kind: Kind, symmetric: bool) {
    let find = |name: &str, all: &Constrained| {
        element
            .get(name)
            .and_then(|id| crate::constraints::resource_sets::find_resource(&all.cluster, id))
    };
    let (Some(first), Some(then)) = (find("first", all), find("then", all)) else { return };
    let first_task = task_of(element, "first-action").unwrap_or(task::START);
    let then_task = task_of(element, "then-action").unwrap_or(first_task);
    let symmetry = if symmetric { Symmetry::Symmetric } else { Symmetry::Asymmetric };
    let relation = flags(kind, first_task, symmetry);
    let needed = instances_needed(all, element, first);
    if needed > 0 {
        after_minimum(all, element, (first, first_task), (then, then_task), relation, needed);
    } else {
        all.book.order_tasks((first, first_task), (then, then_task), relation);
    }
    if !symmetric {
        return;
    }
    let (Some(first_inverse), Some(then_inverse)) =
        (task::inverse(first_task), task::inverse(then_task))
    else {
        return;
    };
    let relation = flags(kind, first_inverse, Symmetry::Inverse);
    all.book.order_tasks((then, then_inverse), (first, first_inverse), relation);
}

/// Returns the number of instances of the clone `first` that must be runnable before the `then`
/// action, or 0 if all must be.
fn instances_needed(all: &Constrained, element: &Element, first: ResourceIx) -> usize {
    let Some(info) = all.cluster[first].clone_info() else { return 0 };
    if all.cluster[first].meta.contains_key("clone-min") {
        return info.min;
    }
    match element.get("require-all").and_then(values::boolean) {
        Some(false) => 1,
        _ => 0,
    }
}

fn after_minimum(
    all: &mut Constrained,
    element: &Element,
    first: (ResourceIx, Task),
    then: (ResourceIx, Task),
    relation: u32,
    needed: usize,
) {
    let name = format!("{}:{}", task::CLONE_ONE_OR_MORE, element.id().unwrap_or_default());
    let point = min_runnable_action(all, &name, task::CLONE_ONE_OR_MORE);
    all.book[point].required_before = u32::try_from(needed).unwrap_or(u32::MAX);
    for child in all.cluster[first.0].children.clone() {
        all.book.order(
            OrderingSide::of(child, first.1),
            OrderingSide::Action(point),
            relation::MIN_RUNNABLE | relation::FIRST_IMPLIES_THEN_GRAPHED,
        );
    }
    all.book.order(
        OrderingSide::Action(point),
        OrderingSide::of(then.0, then.1),
        relation | relation::UNRUNNABLE_FIRST_BLOCKS,
    );
}

/// Creates a pseudo-action that is runnable once a minimum number of its predecessors are runnable.
fn min_runnable_action(
    all: &mut Constrained,
    name: &str,
    task: Task,
) -> crate::basics::index::ActionIx {
    let point = all.book.named(&mut all.cluster, name, task, None, true);
    let action = &mut all.book[point];
    action.pseudo = true;
    action.runnable = true;
    action.min_runnable = true;
    point
}

fn order_within_set(all: &mut Constrained, set: &Element, kind: Kind, symmetric: bool) {
    let kind = kind_of(set, Some(kind));
    let task = task_of(set, "action").unwrap_or(task::START);
    let symmetric = symmetry_of(set, kind, Some(symmetric));
    let members = set_members(&all.cluster, set);
    let symmetry = if symmetric { Symmetry::Symmetric } else { Symmetry::Asymmetric };
    let forward = flags(kind, task, symmetry);
    if kind == Kind::Serialize {
        // Order every pair, not only neighbours, so that no two actions can run concurrently.
        for (at, first) in members.iter().enumerate() {
            for then in &members[at + 1..] {
                all.book.order_tasks((*first, task), (*then, task), forward);
            }
        }
        return;
    }
    if !sequential(set) {
        return;
    }
    for pair in members.windows(2) {
        all.book.order_tasks((pair[0], task), (pair[1], task), forward);
    }
    if !symmetric {
        return;
    }
    let Some(inverse) = task::inverse(task) else { return };
    let backward = flags(kind, inverse, Symmetry::Inverse);
    for pair in members.windows(2) {
        all.book.order_tasks((pair[1], inverse), (pair[0], inverse), backward);
    }
}

fn order_between_sets(
    all: &mut Constrained,
    one: &Element,
    two: &Element,
    kind: Kind,
    symmetry: Symmetry,
) {
    let (first, second) = (set_members(&all.cluster, one), set_members(&all.cluster, two));
    let require_all =
        one.get("require-all").is_none_or(|text| values::boolean(text).unwrap_or(true));
    let (mut task_1, mut task_2) = (
        task_of(one, "action").unwrap_or(task::START),
        task_of(two, "action").unwrap_or(task::START),
    );
    if symmetry == Symmetry::Inverse {
        let (Some(inverse_1), Some(inverse_2)) = (task::inverse(task_1), task::inverse(task_2))
        else {
            return;
        };
        (task_1, task_2) = (inverse_1, inverse_2);
    }
    let relation = flags(kind, task_1, symmetry);
    // `require-all=false` does not apply to stop and demote, which must wait for all members.
    let require_all = require_all || matches!(task_1, task::STOP | task::DEMOTE);
    if !require_all {
        let name = format!("{}:{}", task::ONE_OR_MORE, one.id().unwrap_or_default());
        let point = min_runnable_action(all, &name, task::ONE_OR_MORE);
        let here = OrderingSide::Action(point);
        for member in first {
            all.book.order(
                OrderingSide::of(member, task_1),
                here,
                relation::MIN_RUNNABLE | relation::FIRST_IMPLIES_THEN_GRAPHED,
            );
        }
        for member in second {
            all.book.order(
                here,
                OrderingSide::of(member, task_2),
                relation | relation::UNRUNNABLE_FIRST_BLOCKS,
            );
        }
        return;
    }
    let inverse = symmetry == Symmetry::Inverse;
    let end = |members: &[ResourceIx], last: bool| -> Vec<ResourceIx> {
        let found = if last { members.last() } else { members.first() };
        found.copied().into_iter().collect()
    };
    // If a set has an explicit `sequential="true"`, only its first or last member is ordered.
    // Otherwise every member is ordered, even though sets are sequential by default.
    let is_explicitly_sequential =
        |set: &Element| set.get("sequential").and_then(values::boolean) == Some(true);
    let firsts = if is_explicitly_sequential(one) { end(&first, !inverse) } else { first };
    let thens = if is_explicitly_sequential(two) { end(&second, inverse) } else { second };
    for first in &firsts {
        for then in &thens {
            all.book.order_tasks((*first, task_1), (*then, task_2), relation);
        }
    }
}
