//! Filters out differences that are due to changes in Pacemaker since 2.1.5. The filters recognize
//! a difference by its pattern, never by the random seed of the test.
//!
//! Each filter names a case in Pacemaker's test suite. That case shows that 3.0.2 behaves as we do.

use cib::Element;

use crate::outcome::{Edge, Outcome};

/// Removes the allowed differences from the scheduler results of Pacemaker 2.1.5 (`theirs`) and of
/// Systole (`ours`).
pub(crate) fn remove(document: &Element, theirs: &mut Outcome, ours: &mut Outcome) {
    ordered_instances(theirs, ours);
    later_members(document, theirs, ours);
    if *ours != *theirs {
        for outcome in [ours, theirs] {
            outcome.drop_scores(|line| score_of_unusable(document, line));
        }
    }
}

/// Removes from `ours` the orderings that Pacemaker 2.1.5 lacks, in which the stop or probe of a
/// group member precedes the start of the previous member (Pacemaker's test case `group-fail`).
fn later_members(document: &Element, theirs: &Outcome, ours: &mut Outcome) {
    for edge in extra(ours, theirs) {
        let Some((first, then)) = Instance::both(&edge) else { continue };
        let follows = document.descendants().filter(|one| one.name() == "group").any(|group| {
            let members: Vec<&str> = group
                .children()
                .filter(|child| child.name() == "primitive")
                .filter_map(Element::id)
                .collect();
            members.windows(2).any(|pair| pair == [then.resource, first.resource])
        });
        if follows && matches!(first.task, "stop" | "monitor") && then.task == "start" {
            ours.drop_edge(&edge);
        }
    }
}

/// Removes the differences in the orderings of `ordered` clones.
///
/// We order each instance against all earlier ones, including probes (`order-clone`), whereas 2.1.5
/// orders only neighbors. 2.1.5 also orders neighbors that have no node
/// (`clone-order-16instances`).
fn ordered_instances(theirs: &mut Outcome, ours: &mut Outcome) {
    for edge in extra(ours, theirs) {
        if let Some((first, then)) = Instance::both(&edge)
            && then.follows(&first)
            && !first.is_neighbour(&then)
        {
            ours.drop_edge(&edge);
        }
    }
    for edge in extra(theirs, ours) {
        if let Some((first, then)) = Instance::both(&edge)
            && then.follows(&first)
            && first.is_neighbour(&then)
            && edge.then.ends_with(" <none>")
        {
            theirs.drop_edge(&edge);
        }
    }
}

/// Returns the orderings that are in `here` but not in `there`.
fn extra(here: &Outcome, there: &Outcome) -> Vec<Edge> {
    let known: Vec<Edge> = there.edges().collect();
    here.edges().filter(|edge| !known.contains(edge)).collect()
}

/// Returns `true` if `line` is a score on an unavailable node and the CIB has constraints with
/// rules.
///
/// With `boolean-op=or` or `score-attribute`, Pacemaker 2.1.5 adds the rule's score to the node's
/// own `-INFINITY`. This never changes the plan.
fn score_of_unusable(document: &Element, line: &str) -> bool {
    let Some((_, node)) = line.rsplit_once(" score on ") else { return false };
    let Some((node, _)) = node.split_once(':') else { return false };
    let ruled = document
        .at(&["configuration", "constraints"])
        .is_some_and(|constraints| constraints.descendants().any(|one| one.name() == "rule"));
    let state = document
        .child("status")
        .and_then(|status| status.children().find(|state| state.get("uname") == Some(node)));
    let usable = state.is_some_and(|state| {
        state.get("join") == Some("member")
            && state.get("crmd") == Some("online")
            && !state.descendants().any(|pair| pair.get("name") == Some("shutdown"))
    });
    ruled && !usable
}

/// A parsed action on a clone instance.
struct Instance<'a> {
    resource: &'a str,
    /// The instance number. It is `None` if the instance has an operation history, because its
    /// actions then use the resource name without a number.
    number: Option<usize>,
    task: &'a str,
}

impl<'a> Instance<'a> {
    fn both(edge: &'a Edge) -> Option<(Self, Self)> {
        Some((Self::of(&edge.first)?, Self::of(&edge.then)?))
    }

    /// Parses `RESOURCE:NUMBER_TASK_0 NODE`. The actions of a group have no node.
    fn of(action: &'a str) -> Option<Self> {
        let key = action.split(' ').next()?;
        let (name, task) = key.strip_suffix("_0")?.rsplit_once('_')?;
        let (resource, number) = match name.split_once(':') {
            Some((resource, number)) => (resource, Some(number.parse().ok()?)),
            None => (name, None),
        };
        Some(Self { resource, number, task })
    }

    /// Returns `true` if ordering this action after `first` is an ordering between two instances of
    /// the same clone.
    fn follows(&self, first: &Self) -> bool {
        let numbered = self.number.is_some() || first.number.is_some();
        let turn = match (first.task, self.task) {
            ("running", "start") | ("stopped", "stop") => numbered,
            ("monitor", "start" | "stop") => numbered && self.number != first.number,
            (first, then) => first == then,
        };
        turn && self.resource == first.resource
    }

    fn is_neighbour(&self, other: &Self) -> bool {
        self.number.zip(other.number).is_some_and(|(one, two)| one.abs_diff(two) < 2)
    }
}
