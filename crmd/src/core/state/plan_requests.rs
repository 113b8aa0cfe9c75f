//! Which plan is wanted or asked for, and how the last one came out.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;
use model::{Monotonic, WallTime};

use crate::core::graph::TransitionGraph;
use crate::core::in_flight::{OperationKey, planned_operations};
use crate::core::interface::Now;

/// Answers that changes have overtaken are thrown away for at most this long; then one is carried
/// out all the same, as if it had come before the change, so that steady changes cannot keep
/// anything from ever being done.
const OVERTAKEN_MS: u64 = 1_000;

/// The scheduler's time limit lies with its shell; this catches an answer that never comes.
const ANSWER_MS: u64 = 120_000;

/// The scheduler may have failed for want of memory or time, not for its input: it is asked again
/// after this long, then after twice as long, and so on up to the recheck interval.
const ASK_AGAIN_MS: u64 = 15_000;

/// Reasons kept for the journal; the rest is counted by the last of them.
const REASONS_MAX: usize = 8;

/// How soon a plan is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum Urgency {
    /// At once: a recovery must not wait, and the older plan must not be carried out any more.
    Now,
    /// When what comes with it has been gathered.
    Soon,
    /// After a pause, unless something else makes one necessary; the current plan goes on until then.
    Later,
}

/// The making of plans.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Planning {
    request: Request,
    /// How many plans were asked for.
    plans: u64,
    /// How many were begun to be carried out.
    transitions: u64,
    /// Why the scheduler gave no plan when it was last asked.
    failure: Option<String>,
    /// How often it has failed in a row.
    failures: u32,
    /// What the last plan could not do, because it waits for itself.
    circle: Vec<String>,
    /// When to plan although nothing happens.
    recheck_at: Option<Monotonic>,
    /// The cluster has been planned for: since this node took over, or before that, as members had
    /// resources then.
    has_begun: bool,
}

/// Where the next plan stands.
#[derive(Clone, Debug, Default)]
enum Request {
    /// Nothing is wanted.
    #[default]
    Idle,
    /// A plan is wanted.
    Wanted(Wanted),
    /// The scheduler was asked.
    Asked(Asked),
}

#[derive(Clone, Debug)]
struct Wanted {
    /// When the scheduler is asked.
    due: Monotonic,
    /// When the first of these changes came.
    first: Monotonic,
    reasons: Vec<String>,
}

/// A question to the scheduler.
#[derive(Clone, Debug)]
pub(in crate::core) struct Asked {
    plan: u64,
    pub(in crate::core) document: Arc<Element>,
    pub(in crate::core) wall: WallTime,
    at: Monotonic,
    first: Monotonic,
    pub(in crate::core) reasons: Vec<String>,
    /// What came meanwhile.
    pub(in crate::core) overtaken: Vec<String>,
    /// Some of that is such that the answer must not be carried out.
    void: bool,
    /// Results that came meanwhile: whether they were as wanted.
    pub(in crate::core) early_results: BTreeMap<OperationKey, bool>,
}

impl Asked {
    /// Notes the results that no action of the answer waits for: it was made before they were known.
    pub(in crate::core) fn note_unforeseen(&mut self, graph: &TransitionGraph) {
        if self.early_results.is_empty() {
            return;
        }
        let planned = planned_operations(graph);
        let unforeseen = self.early_results.keys().filter(|key| !planned.contains(*key)).count();
        if unforeseen > 0 {
            let what = match unforeseen {
                1 => "an operation".to_owned(),
                count => format!("{count} operations"),
            };
            self.overtaken.push(format!("{what} ended while it was made"));
        }
    }

    /// Tells whether the answer is not to be carried out.
    pub(in crate::core) fn is_void(&self, now: Monotonic) -> bool {
        let patient = now.since(self.first) < OVERTAKEN_MS;
        self.void || (!self.overtaken.is_empty() && patient)
    }
}

impl Planning {
    /// Forgets what was wanted; the numbers go on.
    pub(in crate::core) fn stop(&mut self) {
        *self = Self { plans: self.plans, transitions: self.transitions, ..Self::default() };
    }

    /// Voids the answer that the scheduler is working on, however long changes have been delaying plans.
    pub(in crate::core) fn discard_answer(&mut self) {
        if let Request::Asked(asked) = &mut self.request {
            asked.void = true;
        }
    }

    /// Notes that a plan is needed for a reason, at the latest when it is due.
    pub(in crate::core) fn want(
        &mut self,
        now: Now,
        due: Monotonic,
        urgency: Urgency,
        reason: String,
    ) {
        match &mut self.request {
            Request::Idle => {
                let (first, reasons) = (now.monotonic, vec![reason]);
                self.request = Request::Wanted(Wanted { due, first, reasons });
            }
            Request::Wanted(wanted) => {
                wanted.due = wanted.due.min(due);
                add(&mut wanted.reasons, reason);
            }
            Request::Asked(asked) => {
                asked.void |= urgency == Urgency::Now;
                add(&mut asked.overtaken, reason);
            }
        }
    }

    /// Wants again what a void answer was for, with what came meanwhile.
    pub(in crate::core) fn want_again(&mut self, due: Monotonic, asked: Asked) {
        let (first, mut reasons) = (asked.first, asked.reasons);
        asked.overtaken.into_iter().for_each(|reason| add(&mut reasons, reason));
        self.request = Request::Wanted(Wanted { due, first, reasons });
    }

    /// Tells whether nothing is wanted.
    pub(in crate::core) fn is_idle(&self) -> bool {
        matches!(self.request, Request::Idle)
    }

    /// Tells whether a plan is wanted and not asked for yet.
    pub(in crate::core) fn is_wanted(&self) -> bool {
        matches!(self.request, Request::Wanted(_))
    }

    /// Tells whether the scheduler is at work.
    pub(in crate::core) fn is_asking(&self) -> bool {
        matches!(self.request, Request::Asked(_))
    }

    /// Returns the first reason of a plan that is due.
    pub(in crate::core) fn due(&self, now: Monotonic) -> Option<String> {
        let Request::Wanted(wanted) = &self.request else { return None };
        (wanted.due <= now).then(|| wanted.reasons.first().cloned().unwrap_or_default())
    }

    /// Notes that the scheduler is asked for the plan that is wanted; returns the plan's number.
    pub(in crate::core) fn ask(&mut self, now: Now, document: Arc<Element>) -> Option<u64> {
        let Request::Wanted(wanted) = &mut self.request else { return None };
        let (first, reasons) = (wanted.first, std::mem::take(&mut wanted.reasons));
        self.plans += 1;
        self.request = Request::Asked(Asked {
            plan: self.plans,
            document,
            wall: now.wall,
            at: now.monotonic,
            first,
            reasons,
            overtaken: Vec::new(),
            void: false,
            early_results: BTreeMap::new(),
        });
        Some(self.plans)
    }

    /// Returns the number of a plan whose answer does not come any more.
    pub(in crate::core) fn unanswered(&self, now: Monotonic) -> Option<u64> {
        let Request::Asked(asked) = &self.request else { return None };
        (now >= asked.at + ANSWER_MS).then_some(asked.plan)
    }

    /// Takes the open question with this number, leaving nothing wanted.
    pub(in crate::core) fn take_asked(&mut self, plan: u64) -> Option<Asked> {
        match std::mem::take(&mut self.request) {
            Request::Asked(asked) if asked.plan == plan => Some(asked),
            other @ (Request::Idle | Request::Wanted(_) | Request::Asked(_)) => {
                self.request = other;
                None
            }
        }
    }

    /// Notes a result that came while the scheduler is at work.
    ///
    /// A result that follows a change voids the answer. The change would have aborted that plan, so the result
    /// must not release its actions. This cannot go on for ever, because no new operation begins meanwhile.
    pub(in crate::core) fn note_result(&mut self, key: &OperationKey, as_wanted: bool) {
        if let Request::Asked(asked) = &mut self.request {
            asked.void |= !asked.overtaken.is_empty();
            asked.early_results.insert(key.clone(), as_wanted);
        }
    }

    /// The scheduler gave a plan.
    pub(in crate::core) fn succeeded(&mut self) {
        (self.failure, self.failures) = (None, 0);
    }

    /// The scheduler gave no plan: it is asked again after a pause, which the recheck interval limits.
    pub(in crate::core) fn failed(
        &mut self,
        now: Monotonic,
        reason: String,
        recheck_ms: Option<u64>,
    ) {
        self.failure = Some(reason);
        let pause = ASK_AGAIN_MS << self.failures.min(8);
        self.failures += 1;
        self.recheck_at = Some(now + recheck_ms.map_or(pause, |recheck| recheck.min(pause)));
    }

    /// Returns why the scheduler gave no plan when it was last asked.
    pub(in crate::core) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Notes which actions of a plan that is over wait for each other.
    pub(in crate::core) fn note_circle(&mut self, actions: Vec<String>) {
        self.circle = actions;
    }

    /// Returns the actions of the last plan that wait for each other.
    pub(in crate::core) fn circle(&self) -> &[String] {
        &self.circle
    }

    /// Notes that a plan is carried out from now on; returns the number of its transition.
    pub(in crate::core) fn begin_transition(&mut self) -> u64 {
        self.has_begun = true;
        self.transitions += 1;
        self.transitions
    }

    /// Returns the number of the last transition.
    pub(in crate::core) fn last_transition(&self) -> u64 {
        self.transitions
    }

    /// Notes whether members had resources before this node took over.
    pub(in crate::core) fn note_resources(&mut self, had_resources: bool) {
        self.has_begun = had_resources;
    }

    /// Tells whether the cluster has been planned for, by this node or before.
    pub(in crate::core) fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Notes when to plan although nothing happens.
    pub(in crate::core) fn recheck(&mut self, at: Option<Monotonic>) {
        self.recheck_at = at;
    }

    /// Tells, once, that it is time to plan although nothing happened.
    pub(in crate::core) fn must_recheck(&mut self, now: Monotonic) -> bool {
        self.recheck_at.take_if(|at| now >= *at).is_some()
    }

    /// Returns when to look again. `not_before` says how long a plan that is wanted has to wait; none =
    /// other deadlines say when to look again.
    pub(in crate::core) fn deadline(
        &self,
        not_before: impl FnOnce() -> Option<Monotonic>,
    ) -> Option<Monotonic> {
        let next = match &self.request {
            Request::Idle => None,
            Request::Wanted(wanted) => not_before().map(|at| wanted.due.max(at)),
            Request::Asked(asked) => Some(asked.at + ANSWER_MS),
        };
        next.into_iter().chain(self.recheck_at).min()
    }
}

fn add(reasons: &mut Vec<String>, reason: String) {
    if reasons.len() < REASONS_MAX && !reasons.contains(&reason) {
        reasons.push(reason);
    }
}
