//! Checks that the cluster has reached the state that a change was meant to produce.

use std::collections::BTreeSet;

use model::base_id;
use pengine::PlannedAction;
use pengine::status::Status;
use status::problem::{ObjectKind, Problem, ProblemKind, Severity};
use status::services;

use super::failures::EarlierFailures;
use crate::plan::Plan;
use crate::progress::PendingActions;
use crate::status::StatusRequest;
use crate::{Error, Progress, Result, Session};

/// The facts from before a change by which its outcome is judged.
#[derive(Debug)]
pub(super) struct Expectation {
    failures: EarlierFailures,
    /// The services that were down already, and that the plan does not start. `None` if the cluster
    /// could not be read, and so is about to start.
    excused: Option<BTreeSet<String>>,
}

impl Expectation {
    /// `started` are the primitives that the plan starts.
    fn of(status: &Status, started: &BTreeSet<&str>) -> Self {
        let down = services::all(status).into_iter().filter(|one| {
            one.is_missing() && !one.instances.iter().any(|i| started.contains(i.configured_id()))
        });
        Self {
            failures: EarlierFailures::Known(status.failed_operations.clone()),
            excused: Some(down.map(|one| one.id.to_owned()).collect()),
        }
    }

    /// Returns the enabled services that run nowhere, although they ran before, were planned to
    /// start, or have just been created or enabled.
    fn missing<'a>(&self, status: &'a Status) -> Vec<&'a str> {
        let Some(excused) = &self.excused else { return Vec::new() };
        let down = services::all(status).into_iter().filter(|one| one.is_missing());
        down.map(|one| one.id).filter(|id| !excused.contains(*id)).collect()
    }

    /// Returns `true` if one of the actions that the cluster still plans concerns a service that
    /// was not down already.
    fn has_work_left(&self, status: &Status, planned: &[PlannedAction]) -> bool {
        let subjects: BTreeSet<&str> = planned.iter().map(|one| base_id(&one.subject)).collect();
        let is_excused = |id: &str| self.excused.as_ref().is_some_and(|all| all.contains(id));
        let services = services::all(status).into_iter().filter(|one| !is_excused(one.id));
        services.flat_map(|one| one.instances).any(|one| subjects.contains(one.configured_id()))
    }
}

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
        let starts =
            actions.filter(|one| !one.blocked && matches!(one.verb.as_str(), "Start" | "Promote"));
        let started: BTreeSet<&str> = starts.map(|one| base_id(&one.subject)).collect();
        match self.state(&StatusRequest::default()) {
            Ok(state) => Expectation::of(&state.snapshot.status, &started),
            Err(_) => {
                let failures = EarlierFailures::Before(status::clock::scheduler().0.secs());
                Expectation { failures, excused: None }
            }
        }
    }

    /// Fails if the cluster has not reached the intended state, and warns of the failures that it has
    /// recovered from. `obstacle` is the reason why the cluster cannot act, if there is one.
    pub(super) fn check_outcome(
        &mut self,
        expected: &Expectation,
        obstacle: Option<String>,
    ) -> Result {
        // The change may have stopped the cluster on this node.
        let Ok(cluster) = self.status(&StatusRequest::default()) else {
            return obstacle.map_or(Ok(()), |reason| Err(Error::Blocked { reason }));
        };
        let status = &cluster.state.snapshot.status;
        let (mut failures, others) = expected.failures.new_in(status);
        others.iter().for_each(|text| self.warn(Progress::Action(format!("Warning: {text}"))));
        let missing = expected.missing(status);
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
        if failures.is_empty() { Ok(()) } else { Err(Error::OperationsFailed { failures }) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a cluster in which `web` has this `target-role`, and this last operation.
    fn cluster(role: &str, operation: &str) -> Status {
        let document = format!(
            r#"<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/>
            <nodes><node id="1" uname="a"/></nodes><resources>
            <primitive id="web" class="ocf" provider="test" type="Web"><meta_attributes id="m">
            <nvpair id="r" name="target-role" value="{role}"/></meta_attributes></primitive>
            </resources></configuration><status><node_state id="1" uname="a" in_ccm="true"
            crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
            <lrm_resource id="web" class="ocf" provider="test" type="Web">
            <lrm_rsc_op id="web_last_0" operation_key="web_{operation}_0" operation="{operation}"
            call-id="5" transition-key="1:1:0:x" rc-code="0" op-status="0" interval="0"/>
            </lrm_resource></lrm_resources></lrm></node_state></status></cib>"#
        );
        status::facts::seen(&cib::parse(&document).unwrap()).status
    }

    #[test]
    fn a_service_is_missing_unless_it_is_disabled_or_was_down_before() {
        let (running, down) = (cluster("Started", "start"), cluster("Started", "stop"));
        let disabled = cluster("Stopped", "stop");
        let is_missing = |before: &Status, started: &[&str], after: &Status| {
            Expectation::of(before, &started.iter().copied().collect()).missing(after) == ["web"]
        };
        assert!(is_missing(&running, &[], &down));
        assert!(is_missing(&disabled, &[], &down));
        assert!(is_missing(&down, &["web"], &down));
        assert!(!is_missing(&down, &[], &down));
        assert!(!is_missing(&running, &[], &disabled));
        assert!(!is_missing(&down, &["web"], &running));
    }
}
