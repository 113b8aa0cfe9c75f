//! The recent refusals to let this node join a lockspace.

use std::collections::BTreeMap;

use model::Monotonic;
use model::lockspace::Instance;
use status::problem::Problem;

use crate::core::state::EVENT_SHOWN_MS;

/// The maximum number of refusals that `pcs status` shows.
const REFUSALS_MAX: usize = 8;

/// The last refusal of each lockspace that this node has not joined since.
#[derive(Debug, Default)]
pub(super) struct RefusedJoins(BTreeMap<String, (Instance, Monotonic, Problem)>);

impl RefusedJoins {
    /// Records a refusal. Returns `false` if the same request was refused before.
    pub(super) fn record(
        &mut self,
        now: Monotonic,
        (lockspace, instance): (&str, Instance),
        problem: Problem,
    ) -> bool {
        let former = self.0.insert(lockspace.to_owned(), (instance, now, problem));
        if self.0.len() > REFUSALS_MAX {
            let oldest = self.0.values().map(|(instance, ..)| *instance).min();
            self.0.retain(|_, (instance, ..)| Some(*instance) != oldest);
        }
        former.is_none_or(|(former, ..)| former != instance)
    }

    pub(super) fn remove(&mut self, lockspace: &str) {
        self.0.remove(lockspace);
    }

    pub(super) fn expire(&mut self, now: Monotonic) {
        self.0.retain(|_, (_, at, _)| now.since(*at) < EVENT_SHOWN_MS);
    }

    pub(super) fn problems(&self) -> impl Iterator<Item = &Problem> {
        self.0.values().map(|(_, _, problem)| problem)
    }
}
