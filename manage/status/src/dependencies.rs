//! Traces why a resource is stopped or moves back to the other resources that cause it.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{Score, base_id};
use pengine::explain::{Cause, Explanation, InactionReason, NodeScoreBreakdown};
use pengine::{ActionCause, PlannedAction};

use crate::explain_text::partner;
use crate::indexed_cib::IndexedCib;
use crate::no_node::is_left_on_absent_guest;
use crate::remedies::family;

/// An index of the resources that will not run and of those that move. Each name that a constraint
/// can use, such as a group's ID, maps to the first such resource that it covers.
#[derive(Debug, Default)]
pub(crate) struct Dependencies<'a> {
    stopped: BTreeMap<&'a str, &'a Explanation>,
    moving: BTreeMap<&'a str, &'a Explanation>,
    /// The primitives in each clone or bundle.
    instances: BTreeMap<&'a str, Vec<&'a Explanation>>,
}

impl<'a> Dependencies<'a> {
    pub(crate) fn of(all: &'a [Explanation]) -> Self {
        let mut found = Self::default();
        // Index resources that have no node first, so that they take precedence. They are closer to
        // the root cause than a resource that has a node but waits.
        let (placed, unplaced): (Vec<_>, Vec<_>) = all.iter().partition(|one| one.target.is_some());
        for one in unplaced.into_iter().chain(placed) {
            if one.promotion.is_some() || one.resource.contains(':') {
                for name in &one.inside {
                    found.instances.entry(name).or_default().push(one);
                }
            }
            let table = match one.will_run() {
                false => &mut found.stopped,
                true if departure(one).is_some() => &mut found.moving,
                true => continue,
            };
            for name in std::iter::once(&one.resource).chain(&one.inside) {
                table.entry(name).or_insert(one);
            }
            table.entry(base_id(&one.resource)).or_insert(one);
        }
        found
    }

    /// Returns the scheduler's explanations for the instances of a clone or bundle.
    pub(crate) fn instances(&self, clone: &str) -> &[&'a Explanation] {
        self.instances.get(clone).map_or(&[], Vec::as_slice)
    }

    /// Returns the chain of resources that keep `subject` from running. The last element is the
    /// root cause.
    pub(crate) fn blocking_chain(&self, subject: &Explanation) -> Vec<&'a Explanation> {
        chain(subject, |one| self.stopped.get(depends_on(one)?).copied())
    }

    /// Returns the resource whose move makes `subject` move, directly or through other resources.
    pub(crate) fn leader(&self, subject: &Explanation) -> Option<&'a Explanation> {
        let next = |one: &Explanation| {
            let from = departure(one).filter(|from| from.unavailable.is_empty())?;
            let ban = from.contributions.iter().find(|part| part.score.forbids())?;
            self.moving.get(partner(&ban.cause)?).copied()
        };
        chain(subject, next).pop()
    }
}

/// Names the groups and constraints that tie `subject` to the resources of its blocking `chain`.
pub(crate) fn relations(
    subject: &Explanation,
    chain: &[&Explanation],
    cib: &IndexedCib<'_>,
) -> Vec<String> {
    let dependents = std::iter::once(subject).chain(chain.iter().copied());
    let mut names: Vec<String> =
        dependents.zip(chain).filter_map(|(one, needed)| relation(one, needed, cib)).collect();
    names.dedup();
    names
}

/// Names the group or the constraint by which `dependent` needs `needed`, if there is one.
fn relation(dependent: &Explanation, needed: &Explanation, cib: &IndexedCib<'_>) -> Option<String> {
    let is_needed = |id: &str| family(needed).any(|own| own == base_id(id));
    let group = || {
        let parent = dependent.inside.first().filter(|id| needed.inside.first() == Some(id))?;
        let id = cib.element(base_id(parent)).filter(|one| one.name() == "group")?.id()?;
        Some(format!("group {id}"))
    };
    let colocation = || {
        let parts = dependent.nodes.iter().flat_map(|account| &account.contributions);
        parts.filter(|part| part.score.forbids()).find_map(|part| match &part.cause {
            Cause::Colocation { constraint, with } if is_needed(with) => {
                Some(format!("colocation constraint {constraint}"))
            }
            _ => None,
        })
    };
    let order = || {
        let names = |order: &Element, one: &Explanation| {
            let mut ids = order.descendants().filter(|one| one.name() == "resource_ref");
            ids.any(|member| family(one).any(|id| member.id() == Some(id)))
        };
        let plain = family(dependent).flat_map(|id| cib.orders_before(id));
        let plain = plain.filter(|order| order.get("first").is_some_and(is_needed));
        // An order of sets has no `then`.
        let sets = cib.orders_before("").iter();
        let sets = sets.filter(|order| names(order, dependent) && names(order, needed));
        let order = plain.chain(sets).find(|order| is_mandatory(order))?;
        Some(format!("order constraint {}", order.id()?))
    };
    group().or_else(colocation).or_else(order)
}

/// Returns `true` if an order constraint keeps its second action from running without the first.
pub(crate) fn is_mandatory(order: &Element) -> bool {
    order.get("kind").is_none_or(|kind| kind == "Mandatory") && order.get("score") != Some("0")
}

/// Follows `next` from `subject` until it ends or repeats a resource.
fn chain<'a>(
    subject: &Explanation,
    next: impl Fn(&Explanation) -> Option<&'a Explanation>,
) -> Vec<&'a Explanation> {
    let mut seen = BTreeSet::from([subject.resource.as_str()]);
    let all = std::iter::successors(next(subject), |last| next(last));
    all.take_while(|one| seen.insert(&one.resource)).collect()
}

/// Returns the resource's scores on its current node, or `None` if the resource is not leaving that
/// node.
pub(crate) fn departure(subject: &Explanation) -> Option<&NodeScoreBreakdown> {
    let from = subject.active_on.first().filter(|node| Some(*node) != subject.target.as_ref())?;
    subject.nodes.iter().find(|account| account.node == *from)
}

/// Returns the dependency that prevents this resource from running, if any.
fn depends_on(explanation: &Explanation) -> Option<&str> {
    if is_left_on_absent_guest(explanation) {
        return None;
    }
    let is_obstacle = |action: &&PlannedAction| action.blocked || !explanation.will_run();
    let blocker = match &explanation.still {
        Some(InactionReason::Waiting { cause, .. }) => cause.as_ref(),
        Some(_) => None,
        None => explanation.actions.iter().find(is_obstacle)?.cause.as_ref(),
    };
    match blocker {
        Some(ActionCause::Unrunnable(first)) => return first.resource.as_deref(),
        Some(ActionCause::Required(other)) if !explanation.will_run() => {
            return other.resource.as_deref();
        }
        Some(ActionCause::Colocation { with }) => return Some(with),
        _ => {}
    }
    if !matches!(explanation.still, Some(InactionReason::NoNode | InactionReason::InPlace)) {
        return None;
    }
    let candidates = explanation.nodes.iter().filter(|account| account.score.is_some());
    let mut needed = candidates.map(|account| {
        let bans = account.contributions.iter().filter(|part| part.score == Score::MINUS_INFINITY);
        bans.map(|part| &part.cause).find_map(partner)
    });
    let first = needed.next()??;
    needed.all(|other| other == Some(first)).then_some(first)
}
