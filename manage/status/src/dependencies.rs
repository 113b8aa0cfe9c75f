//! Traces why a resource is stopped or moves back to the other resources that cause it.

use std::collections::{BTreeMap, BTreeSet};

use model::{Score, base_id};
use pengine::explain::{Explanation, InactionReason, NodeScoreBreakdown};
use pengine::{ActionCause, PlannedAction};

use crate::explain_text::partner;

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
