//! The facts from before and during a change, by which its outcome is judged.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{Score, base_id};
use pcs::undo::Footprint;
use pengine::PlannedAction;
use pengine::status::Status;
use status::diagnosis::restart_loop;
use status::services::{self, Service};
use status::time::Time;

use super::failures::{EarlierFailures, is_promoted};

/// The number of failures of a resource on one node after which a change no longer waits for it.
const LOOP_FAILURES: i64 = 3;

/// The commits of a change that is being watched.
#[derive(Debug, Default)]
pub(crate) struct OwnChanges {
    footprint: Footprint,
    /// The CIB after the last commit.
    result: Option<Element>,
}

impl OwnChanges {
    pub(crate) fn add(&mut self, before: &Element, after: &Element) {
        self.footprint.add(before, after);
        self.result = Some(after.clone());
    }

    /// Returns the names of the changed settings that another change has modified since.
    pub(super) fn overridden_in(&self, now: &Element) -> Vec<String> {
        let result = self
            .result
            .as_ref()
            .filter(|one| one.child("configuration") != now.child("configuration"));
        result.map_or_else(Vec::new, |result| self.footprint.overlap(&Footprint::of(result, now)))
    }
}

/// Returns the fail count of each primitive on each node, except the infinite ones.
fn fail_counts(status: &Status) -> BTreeMap<(String, String), i64> {
    let finite = status.fail_counts.iter().filter(|one| one.count < Score::INFINITY.value().into());
    finite.map(|one| ((base_id(&one.resource).to_owned(), one.node.clone()), one.count)).collect()
}

fn is_disabled(service: &Service<'_>) -> bool {
    service.instances.iter().all(|one| one.target_role.as_deref() == Some("Stopped"))
}

/// The facts from before a change by which its outcome is judged.
#[derive(Debug)]
pub(crate) struct Expectation {
    pub(super) failures: EarlierFailures,
    fail_counts: BTreeMap<(String, String), i64>,
    /// The primitives that kept failing already.
    looping: BTreeSet<String>,
    /// The primitives that did not stay promoted after a failed promotion.
    pub(super) unpromoted: BTreeSet<String>,
    /// The primitives that the plan starts or promotes, and does not stop again.
    started: BTreeSet<String>,
    /// The services that were enabled.
    enabled: BTreeSet<String>,
    /// The CIB before the change.
    pub(super) cib: Option<Element>,
    /// The services that were down already, and that the plan does not start. `None` if the cluster
    /// could not be read, and so is about to start.
    excused: Option<BTreeSet<String>>,
}

impl Expectation {
    /// `started` are the primitives that the plan starts.
    pub(super) fn of(status: &Status, started: &BTreeSet<&str>) -> Self {
        let down = services::all(status).into_iter().filter(|one| {
            one.is_missing() && !one.instances.iter().any(|i| started.contains(i.configured_id()))
        });
        let (counts, now) =
            (fail_counts(status), Time::from_unix_secs(status::clock::scheduler().0.secs()));
        let looping =
            counts.keys().filter(|(id, node)| restart_loop(status, id, node, now).is_some());
        let looping: BTreeSet<String> = looping.map(|(id, _)| id.clone()).collect();
        let failed_promotions = status.failed_operations.iter().filter(|one| one.task == "promote");
        let failed_promotions = failed_promotions.map(|one| base_id(&one.resource));
        Self {
            failures: EarlierFailures::Known(status.failed_operations.clone()),
            fail_counts: counts,
            unpromoted: failed_promotions
                .filter(|id| looping.contains(*id) || !is_promoted(status, id))
                .map(str::to_owned)
                .collect(),
            looping,
            started: started.iter().map(|id| (*id).to_owned()).collect(),
            enabled: (services::all(status).iter().filter(|one| !is_disabled(one)))
                .map(|one| one.id.to_owned())
                .collect(),
            cib: None,
            excused: Some(down.map(|one| one.id.to_owned()).collect()),
        }
    }

    /// Returns the expectation for a cluster that cannot be read, because it is about to start.
    pub(super) fn of_stopped_cluster(started: &BTreeSet<&str>) -> Self {
        let failures = EarlierFailures::Before(status::clock::scheduler().0.secs());
        Self { failures, excused: None, ..Self::of(&Status::default(), started) }
    }

    /// Returns the enabled services that run nowhere, although they ran before, were planned to
    /// start, or have just been created or enabled.
    pub(super) fn missing<'a>(&self, status: &'a Status) -> Vec<&'a str> {
        let Some(excused) = &self.excused else { return Vec::new() };
        let down = services::all(status).into_iter().filter(|one| one.is_missing());
        down.map(|one| one.id).filter(|id| !excused.contains(*id)).collect()
    }

    /// Returns the services that the plan starts, and that run nowhere.
    pub(super) fn not_started<'a>(&self, status: &'a Status) -> Vec<&'a str> {
        let all = services::all(status).into_iter().filter(|one| self.started.contains(one.id));
        let stopped =
            all.filter(|one| one.instances.iter().all(|instance| instance.nodes.is_empty()));
        stopped.map(|one| one.id).collect()
    }

    /// Returns the services that have been disabled, and still run. Unlike a forecast, this needs
    /// nothing that access lists may hide.
    pub(super) fn not_stopped<'a>(&self, status: &'a Status) -> Vec<&'a str> {
        let all = services::all(status).into_iter().filter(|one| self.enabled.contains(one.id));
        let runs = |one: &Service<'_>| one.instances.iter().any(|one| !one.nodes.is_empty());
        all.filter(|one| is_disabled(one) && runs(one)).map(|one| one.id).collect()
    }

    /// Returns the primitives that have failed several times on one node since the change. Each has
    /// `true` unless it kept failing before, too, and was not cleaned up.
    pub(super) fn looping(&self, status: &Status) -> BTreeMap<String, bool> {
        let all = fail_counts(status).into_iter().filter_map(|(key, count)| {
            let before = self.fail_counts.get(&key).copied().unwrap_or_default();
            let is_cleared = count < before;
            let is_new = is_cleared || !self.looping.contains(&key.0);
            let added = if is_cleared { count } else { count - before };
            (added >= LOOP_FAILURES).then_some((key.0, is_new))
        });
        all.collect()
    }

    pub(super) fn new_loops(&self, status: &Status) -> Vec<String> {
        let new = self.looping(status).into_iter().filter(|(_, is_new)| *is_new);
        new.map(|(id, _)| format!("{id} keeps failing.")).collect()
    }

    /// Returns `true` if one of the actions that the cluster still plans concerns a service that
    /// was not down or failing already.
    pub(super) fn has_work_left(&self, status: &Status, planned: &[PlannedAction]) -> bool {
        let looping = self.looping(status);
        let subjects = planned.iter().map(|one| base_id(&one.subject));
        let subjects: BTreeSet<&str> = subjects.filter(|id| !looping.contains_key(*id)).collect();
        let is_excused = |id: &str| self.excused.as_ref().is_some_and(|all| all.contains(id));
        let services = services::all(status).into_iter().filter(|one| !is_excused(one.id));
        services.flat_map(|one| one.instances).any(|one| subjects.contains(one.configured_id()))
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
        let planned = Expectation::of(&disabled, &["web"].into());
        assert_eq!(planned.not_started(&disabled), ["web"]);
        assert!(planned.not_started(&running).is_empty());
        let enabled = Expectation::of(&running, &BTreeSet::new());
        assert_eq!(enabled.not_stopped(&cluster("Stopped", "start")), ["web"]);
        assert!(enabled.not_stopped(&disabled).is_empty());
    }
}
