//! Checks that the cluster has reached the state that a change was meant to produce.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use cib::Element;
use model::base_id;
use status::problem::{ObjectKind, Problem, ProblemKind, Severity};

use super::expectation::{Expectation, OwnChanges};
use super::unmanaged;
use crate::plan::Plan;
use crate::progress::PendingActions;
use crate::status::StatusRequest;
use crate::{Error, Progress, Result, Session};

/// Returns `true` if a problem reports an outage that nobody has asked for. That of a resource which
/// needs a disabled one is only a warning.
fn is_unintended_outage(problem: &Problem) -> bool {
    (problem.kind == ProblemKind::ResourceStopped && problem.severity == Severity::Critical)
        || matches!(
            problem.kind,
            ProblemKind::StoppedUntilNodeReturns | ProblemKind::StoppedByFailures
        )
}

impl Session {
    /// Reads the state before a change.
    pub(super) fn expectation(&mut self, plan: Option<&Plan>) -> Expectation {
        let actions = plan.into_iter().flat_map(|plan| &plan.steps).flat_map(|step| &step.actions);
        let mut started = BTreeSet::new();
        for action in actions.filter(|one| !one.blocked) {
            match action.verb.as_str() {
                "Start" | "Promote" => started.insert(action.subject.as_str()),
                verb => verb == "Stop" && started.remove(action.subject.as_str()),
            };
        }
        let started: BTreeSet<&str> = started.into_iter().map(base_id).collect();
        let Ok(state) = self.state(&StatusRequest::default()) else {
            return Expectation::of_stopped_cluster(&started);
        };
        let mut expected = Expectation::of(&state.snapshot.status, &started);
        expected.cib = self.cib().ok().map(|cib| self.without_false_changes(cib));
        expected
    }

    /// Like [`Self::wait`], but fails if a resource begins to fail again and again. `before` is the
    /// CIB before the change.
    pub(crate) fn wait_unless_looping(&mut self, before: &Element, timeout: Duration) -> Result {
        let outer = self.expected.clone();
        if outer.is_none() && !self.is_dry_run() {
            let status = status::facts::seen(before).status;
            self.expected = Some(Rc::new(Expectation::of(&status, &BTreeSet::new())));
        }
        let waited = self.wait(timeout);
        self.expected = outer;
        waited
    }

    /// While a watched change is applied, fails if it has made a resource fail again and again.
    pub(crate) fn check_no_new_loop(&mut self) -> Result {
        let Some(expected) = self.expected.clone() else { return Ok(()) };
        let failures = expected.new_loops(&self.state(&StatusRequest::default())?.snapshot.status);
        if failures.is_empty() { Ok(()) } else { Err(Error::OperationsFailed { failures }) }
    }

    /// Returns `true` if the cluster is busy with a resource that keeps failing, so that it would
    /// not become idle. A resource that failed like this before must not cut other actions short.
    pub(super) fn is_looping(&mut self, expected: &Expectation) -> Result<bool> {
        let status = self.state(&StatusRequest::default())?.snapshot.status;
        let looping = expected.looping(&status);
        if looping.is_empty() || looping.values().any(|is_new| *is_new) {
            return Ok(!looping.is_empty());
        }
        let cib = self.cib()?;
        let planned = PendingActions::of(&self.without_false_changes(cib)).planned;
        Ok(!expected.has_work_left(&status, &planned))
    }

    /// Fails if the cluster has not reached the intended state, and warns of the failures that it has
    /// recovered from. `obstacle` is the reason why the cluster cannot act, if there is one.
    pub(super) fn check_outcome(
        &mut self,
        expected: &Expectation,
        own: &OwnChanges,
        obstacle: Option<String>,
    ) -> Result {
        // The change may have stopped the cluster on this node.
        let Ok(cluster) = self.status(&StatusRequest::default()) else {
            return obstacle.map_or(Ok(()), |reason| Err(Error::Blocked { reason }));
        };
        let status = &cluster.state.snapshot.status;
        let (mut failures, others) = expected.failures.new_in(status, &expected.unpromoted);
        others.iter().for_each(|text| self.warn(Progress::Action(format!("Warning: {text}"))));
        let missing = expected.missing(status);
        failures.extend(expected.new_loops(status));
        let overridden = own.overridden_in(&self.configuration()?);
        if !overridden.is_empty() {
            let names = pcs::text::quoted(&overridden);
            failures.push(format!("Another change has modified {names} meanwhile."));
        }
        if let Some(reason) = obstacle {
            let cib = self.cib()?;
            let planned = PendingActions::of(&self.without_false_changes(cib)).planned;
            let is_unfinished = !missing.is_empty() || expected.has_work_left(status, &planned);
            if failures.is_empty() && is_unfinished {
                return Err(Error::Blocked { reason });
            }
            self.warn_of_obstacle(&reason);
        }
        let outages = cluster.problems.iter().filter(|problem| {
            is_unintended_outage(problem)
                && problem.message.names(ObjectKind::Resource).any(|id| missing.contains(&id))
        });
        failures.extend(outages.map(|problem| format!("{}.", problem.message)));
        if !failures.is_empty() {
            return Err(Error::OperationsFailed { failures });
        }
        if let Some(before) = expected.cib.as_ref().filter(|_| unmanaged::is_any(status)) {
            let now = self.cib()?;
            let ids = unmanaged::left_waiting(before, &self.without_false_changes(now));
            if !ids.is_empty() {
                let ids = pcs::text::quoted(&ids);
                let reason =
                    format!("it does not act on {ids}, because of maintenance or is-managed=false");
                return Err(Error::Blocked { reason });
            }
        }
        if let ids @ [_, ..] = expected.not_stopped(status).as_slice() {
            let reason = format!("it has not stopped {}", pcs::text::quoted(ids));
            return Err(Error::Blocked { reason });
        }
        let failures: Vec<String> = (expected.not_started(status).iter())
            .map(|id| {
                format!("{id} was to start, but is stopped; 'pcs resource explain {id}' tells why.")
            })
            .collect();
        if failures.is_empty() { Ok(()) } else { Err(Error::OperationsFailed { failures }) }
    }
}
