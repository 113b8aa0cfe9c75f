//! Derives the outages, the slow operations and the differences from the plan of one step from the
//! events that the cluster has recorded.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::{JournalEntry, JournalEvent};
use model::{ExecStatus, OcfCode, WallTime};
use serde::Deserialize;
use status::durations::is_close_to_timeout;
use status::effective::operation_timeout;
use status::events::Event;
use status::procedure::{Baseline, Finding, Operation, Outage, StepResult, Task, TimedOperation};

use status::time::Time;

use crate::Cluster;
use crate::forecast::CHANGING;
use crate::services::{self, Service};

/// The maximum number of findings of one kind that a step keeps, because the log stores them.
const FINDINGS_MAX: usize = 20;

/// Returns the number of the last event of each recording node.
pub(crate) fn last_numbers(events: &[Event]) -> Vec<(u32, u64)> {
    let mut last = BTreeMap::new();
    for event in events {
        let number = last.entry(event.by.0).or_default();
        *number = event.number.max(*number);
    }
    last.into_iter().collect()
}

/// The events of one step, in the order of their times.
#[derive(Debug, Default)]
pub(crate) struct StepEvents(Vec<JournalEntry>);

/// An operation that has ended.
struct Ended<'a> {
    operation: Operation,
    end: i64,
    duration_ms: u64,
    is_recurring: bool,
    /// The result and the agent's reason, if the operation has failed.
    failure: Option<(&'static str, &'a str)>,
}

impl StepEvents {
    /// Selects the events after `baseline`. Their numbers decide, because clocks can differ. The
    /// time decides only for a node that had recorded no recent event.
    pub(crate) fn since(baseline: &Baseline, events: &[Event]) -> Self {
        #[derive(Deserialize)]
        struct Stamp {
            time: i64,
        }
        let entry = |event: &Event| {
            let last = baseline.last_events.iter().find(|(by, _)| *by == event.by.0);
            if last.is_some_and(|(_, number)| event.number <= *number) {
                return None;
            }
            let Stamp { time } = serde_json::from_str(&event.line).ok()?;
            let what = JournalEvent::from_line(&event.line)?;
            (last.is_some() || time >= baseline.time.unix_ms())
                .then_some(JournalEntry { time: WallTime(time), what })
        };
        let mut entries: Vec<JournalEntry> = events.iter().filter_map(entry).collect();
        entries.sort_by_key(|entry| entry.time);
        Self(entries)
    }

    fn ended(&self) -> impl Iterator<Item = Ended<'_>> {
        self.0.iter().filter_map(|entry| {
            let JournalEvent::Operation {
                resource,
                node,
                action,
                interval_ms,
                rc,
                status,
                exit_reason,
                expected,
                exec_time_ms,
                ..
            } = &entry.what
            else {
                return None;
            };
            // A probe or a notification cannot fail in a way that the cluster acts on.
            if (action == "monitor" && *interval_ms == 0) || action == "notify" {
                return None;
            }
            let result = if *status == ExecStatus::Done {
                OcfCode::from_code(*rc).text()
            } else {
                status.text()
            };
            let resource = model::base_id(resource.as_str()).to_owned();
            Some(Ended {
                operation: Operation { action: action.clone(), resource, node: node.to_string() },
                end: entry.time.0,
                duration_ms: *exec_time_ms,
                is_recurring: *interval_ms > 0,
                failure: (!expected).then_some((result, exit_reason.as_str())),
            })
        })
    }

    pub(crate) fn operation_count(&self) -> usize {
        self.ended().filter(|one| !one.is_recurring).count()
    }

    /// Returns the first failed operations. When a node with resources is fenced, the monitors of
    /// their peers and connections may notice that, which is no surprise.
    pub(crate) fn failures(&self, task: &Task) -> impl Iterator<Item = Finding> {
        let ignores_monitors = matches!(task, Task::Fence { is_emptied: false, .. });
        let finding = |one: Ended<'_>| {
            let reason = match one.failure? {
                (result, "") => result.to_owned(),
                (result, reason) => format!("{result} ({reason})"),
            };
            Some(Finding::OperationFailed { operation: one.operation, reason })
        };
        let counted = self.ended().filter(move |one| !(ignores_monitors && one.is_recurring));
        counted.filter_map(finding).take(FINDINGS_MAX)
    }

    /// Returns the time at which the fencing of a node was confirmed.
    pub(crate) fn fenced_at(&self, name: &str) -> Option<i64> {
        self.time_of(
            |what| matches!(what, JournalEvent::Fenced { node, .. } if node.as_str() == name),
        )
    }

    pub(crate) fn lost_at(&self, name: &str) -> Option<i64> {
        self.time_of(
            |what| matches!(what, JournalEvent::Lost { node, .. } if node.as_str() == name),
        )
    }

    pub(crate) fn fencing_failure(&self, name: &str) -> Option<String> {
        self.0.iter().find_map(|entry| {
            let JournalEvent::FencingFailed { node, reason } = &entry.what else { return None };
            (node.as_str() == name).then(|| reason.clone())
        })
    }

    fn time_of(&self, is_wanted: impl Fn(&JournalEvent) -> bool) -> Option<i64> {
        self.0.iter().find(|entry| is_wanted(&entry.what)).map(|entry| entry.time.0)
    }

    /// Measures a step. Only one that `is_done` is compared with its plan.
    pub(crate) fn result(
        &self,
        cluster: &Cluster,
        (task, baseline): (&Task, &Baseline),
        is_done: bool,
    ) -> StepResult {
        let services = services::all(cluster.status());
        let power_loss = self.power_loss(cluster, (task, baseline));
        let outage = |service: &Service| {
            let was_present = service.is_in(&baseline.present);
            let all = self.outages(service, power_loss, was_present, cluster.time.0);
            let (outage_ms, is_repeated) = (*all.iter().max()?, all.len() > 1);
            let is_unfinished = !is_done && !service.is_whole;
            Some(Outage { service: service.id.clone(), outage_ms, is_repeated, is_unfinished })
        };
        let has_one_place = |one: &&Service| one.is_single || !one.is_whole;
        let slowest =
            self.ended().filter(|one| !one.is_recurring).max_by_key(|one| one.duration_ms);
        let (requested, confirmed) = self.fencing_times(cluster, task, baseline);
        let mut findings = self.slow_operations(cluster);
        if is_done {
            findings.extend(self.differences(&services, baseline));
        }
        StepResult {
            is_done,
            duration_ms: span(baseline.time.unix_ms(), cluster.time.0),
            outages: services.iter().filter(has_one_place).filter_map(outage).collect(),
            client_outage_ms: None,
            slowest: slowest.map(|one| TimedOperation {
                operation: one.operation,
                duration_ms: one.duration_ms,
            }),
            fencing_ms: requested.zip(confirmed).map(|(begin, end)| span(begin, end)),
            findings,
        }
    }

    /// Returns the times at which the fencing of a step was requested and confirmed. The fencer's
    /// history has them even if the events were lost with the DC.
    fn fencing_times(
        &self,
        cluster: &Cluster,
        task: &Task,
        baseline: &Baseline,
    ) -> (Option<i64>, Option<i64>) {
        let Task::Fence { node, .. } = task else { return (None, None) };
        let mut records = cluster.info.fencings.iter();
        let record =
            records.find(|one| one.target == *node && one.start_time >= Some(baseline.time));
        let requested = self.time_of(|what| matches!(what, JournalEvent::FencingRequested { .. }));
        (
            record.and_then(|one| one.start_time).map(Time::unix_ms).or(requested),
            record.and_then(|one| one.end_time).map(Time::unix_ms).or(self.fenced_at(node)),
        )
    }

    /// Returns the time at which a node went down with its resources. It was off when the fencing was
    /// confirmed, and had been silent for a token if it was lost before that.
    fn power_loss(&self, cluster: &Cluster, (task, baseline): (&Task, &Baseline)) -> Option<i64> {
        let token_ms = i64::try_from(cluster.info.membership.token_ms).unwrap_or_default();
        let (requested, confirmed) = self.fencing_times(cluster, task, baseline);
        let earliest = requested.unwrap_or(baseline.time.unix_ms());
        let lost = self.time_of(|what| matches!(what, JournalEvent::Lost { orderly: false, .. }));
        let silent = lost.map(|time| time - token_ms).filter(|time| *time >= earliest);
        let is_fencing = matches!(task, Task::Fence { .. });
        confirmed
            .into_iter()
            .chain(silent)
            .min()
            .or((is_fencing || lost.is_some()).then_some(earliest))
    }

    /// Returns the length of each period during which a part of a service was down.
    fn outages(
        &self,
        service: &Service,
        power_loss: Option<i64>,
        was_present: bool,
        now: i64,
    ) -> Vec<u64> {
        let [down, up] = service.outage_actions();
        let mut spans: Vec<(i64, i64)> = Vec::new();
        let mut open: BTreeMap<String, i64> = BTreeMap::new();
        for one in self.ended().filter(|one| service.parts.contains(&one.operation.resource)) {
            let Operation { action, resource, .. } = one.operation;
            if action == down {
                let begin = one.end - i64::try_from(one.duration_ms).unwrap_or_default();
                open.entry(resource).or_insert(begin);
            } else if action == "migrate_from" {
                // The stop on the source that precedes or follows it interrupts nothing.
                open.remove(&resource);
            } else if action == up && one.failure.is_none() {
                // A start without a stop follows the loss of a node.
                let lost = power_loss.filter(|time| *time <= one.end);
                spans.extend(open.remove(&resource).or(lost).map(|begin| (begin, one.end)));
            }
        }
        if !service.is_whole {
            // A service that is down without a stop was lost with its node.
            let lost = power_loss.filter(|_| was_present && open.is_empty());
            spans.extend(open.into_values().chain(lost).map(|begin| (begin, now)));
        }
        spans.sort_unstable();
        let mut merged: Vec<(i64, i64)> = Vec::new();
        for (begin, end) in spans {
            match merged.last_mut().filter(|last| begin <= last.1) {
                Some(last) => last.1 = last.1.max(end),
                None => merged.push((begin, end)),
            }
        }
        merged.into_iter().map(|(begin, end)| span(begin, end)).collect()
    }

    fn slow_operations(&self, cluster: &Cluster) -> Vec<Finding> {
        let finding = |one: Ended<'_>| {
            let Ended { operation, duration_ms, .. } = one;
            let mut primitives = cib::resources::primitives(&cluster.cib);
            let primitive = primitives.find(|one| one.id() == Some(&operation.resource))?;
            let timeout = operation_timeout(&cluster.cib, primitive, &operation.action);
            let timeout_ms = u64::try_from(timeout.as_millis()).ok()?;
            is_close_to_timeout(duration_ms, timeout_ms).then_some(Finding::NearTimeout {
                operation,
                duration_ms,
                timeout_ms,
            })
        };
        self.ended()
            .filter(|one| one.failure.is_none())
            .filter_map(finding)
            .take(FINDINGS_MAX)
            .collect()
    }

    fn differences(&self, services: &[Service], baseline: &Baseline) -> Vec<Finding> {
        let is_compared = |one: &Operation| {
            CHANGING.contains(&one.action.as_str())
                && services.iter().any(|service| service.parts.contains(&one.resource))
        };
        let done: BTreeSet<Operation> =
            self.ended().map(|one| one.operation).filter(is_compared).collect();
        let unplanned = done.difference(&baseline.operations).take(FINDINGS_MAX).cloned();
        let omitted = baseline.operations.difference(&done).take(FINDINGS_MAX).cloned();
        let unplanned = unplanned.map(|operation| Finding::Unplanned { operation });
        unplanned.chain(omitted.map(|operation| Finding::Omitted { operation })).collect()
    }
}

fn span(begin: i64, end: i64) -> u64 {
    u64::try_from(end.saturating_sub(begin)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use model::NodeId;
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::{TestCluster, location};

    /// The beginning of the step, ten seconds before the time of a [`TestCluster`].
    const BEGIN: i64 = 1_767_225_590_000;

    fn operation(action: &str, node: &str, ms: u64) -> Value {
        json!({"kind": "operation", "resource": "web", "node": node, "action": action,
            "interval_ms": 0, "rc": 0, "target_rc": 0, "status": ExecStatus::Done, "exit_reason": "",
            "expected": true, "exec_time_ms": ms})
    }

    /// Measures a step with events at these times after its beginning. The first event is older.
    fn measure(task: &Task, events: &[(i64, Value)]) -> StepResult {
        measure_in(TestCluster::new(2, &["web"], ""), (task, true), events)
    }

    fn measure_in(
        mut cluster: TestCluster,
        (task, is_done): (&Task, bool),
        events: &[(i64, Value)],
    ) -> StepResult {
        cluster.info.membership.token_ms = 1_000;
        let older = (9_000, operation("start", "n1", 19_000));
        let event = |(number, (ms, what)): (u64, &(i64, Value))| {
            Event::new(NodeId(1), number, WallTime(BEGIN + ms), what, String::new())
        };
        let events: Vec<Event> = (1..).zip([&older].into_iter().chain(events)).map(event).collect();
        let planned = |action: &str, node: &str| Operation {
            action: action.to_owned(),
            resource: "web".to_owned(),
            node: node.to_owned(),
        };
        let baseline = Baseline {
            time: Time::from_unix_ms(BEGIN),
            last_events: last_numbers(&events[..1]),
            boots: BTreeMap::new(),
            present: ["web", "db"].map(str::to_owned).into(),
            operations: [planned("stop", "n1"), planned("start", "n2")].into(),
        };
        StepEvents::since(&baseline, &events).result(&cluster.view(), (task, &baseline), is_done)
    }

    fn outage(result: &StepResult) -> (u64, bool) {
        (result.outages[0].outage_ms, result.outages[0].is_repeated)
    }

    #[test]
    fn an_outage_lasts_from_the_beginning_of_the_stop_to_the_end_of_the_start() {
        let task = Task::Restart { node: "n1".to_owned() };
        let mut events =
            vec![(300, operation("stop", "n1", 200)), (900, operation("start", "n2", 500))];
        let result = measure(&task, &events);
        assert_eq!((outage(&result), result.findings.as_slice()), ((800, false), &[][..]));
        assert_eq!(result.slowest.unwrap().duration_ms, 500);
        events.extend([(5_000, operation("stop", "n2", 0)), (5_100, operation("start", "n1", 0))]);
        let result = measure(&task, &events);
        assert_eq!(outage(&result), (800, true));
        assert!(matches!(
            result.findings[..],
            [Finding::Unplanned { .. }, Finding::Unplanned { .. }]
        ));
    }

    #[test]
    fn a_fenced_service_is_down_from_the_loss_of_power_even_if_the_events_lack_it() {
        let task = Task::Fence { node: "n1".to_owned(), is_emptied: false };
        let start = (4_000, operation("start", "n2", 100));
        let lost = (2_500, json!({"kind": "lost", "node": "n1", "orderly": false}));
        let fenced = (3_000, json!({"kind": "fenced", "node": "n1", "proof": ""}));
        assert_eq!(outage(&measure(&task, &[lost, fenced.clone(), start.clone()])).0, 2_500);
        assert_eq!(outage(&measure(&task, &[fenced, start.clone()])).0, 1_000);
        assert_eq!(outage(&measure(&task, &[start])).0, 4_000);
    }

    #[test]
    fn a_lost_service_is_down_while_it_awaits_the_fencing_or_its_start() {
        let mut unfenced = TestCluster::new(3, &["web"], &location("web", "n2", "500"));
        let mut starting = unfenced.clone();
        unfenced.lose("n2");
        starting.make_pending("start");
        for cluster in [unfenced, starting] {
            let task = Task::Restart { node: "n3".to_owned() };
            let lost = (2_500, json!({"kind": "lost", "node": "n2", "orderly": false}));
            let result = measure_in(cluster, (&task, false), &[lost]);
            assert_eq!((outage(&result).0, result.outages[0].is_unfinished), (8_500, true));
        }
    }

    #[test]
    fn a_fencing_causes_no_outage_of_a_clone_that_was_never_promoted() {
        let mut cluster = TestCluster::new(2, &[], "");
        cluster.add_database();
        cluster.add_constraint(
            "<rsc_location id='never' rsc='db-clone' role='Promoted' node='n1' score='-INFINITY'/>",
        );
        cluster.settle();
        assert!(!services::all(cluster.view().status())[0].is_whole);
        let task = Task::Fence { node: "n2".to_owned(), is_emptied: true };
        assert_eq!(measure_in(cluster, (&task, true), &[]).outages, []);
    }

    #[test]
    fn an_operation_near_its_timeout_is_named() {
        let task = Task::Restart { node: "n1".to_owned() };
        let findings = |ms| {
            let events = [(0, operation("stop", "n1", 0)), (1, operation("start", "n2", ms))];
            measure(&task, &events).findings
        };
        assert!(matches!(findings(18_000)[..], [Finding::NearTimeout { timeout_ms: 20_000, .. }]));
        assert_eq!(findings(12_000), []);
    }
}
