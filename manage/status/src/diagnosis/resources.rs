//! Problems of resources that follow from their failures.

use std::collections::BTreeMap;

use model::{Interval, Score, base_id};
use pengine::status::{FailCountStatus, FailedOperation, ResourceKind, ResourceStatus, Status};

use crate::exit_codes::exit_status;
use crate::failures::failure_time;
use crate::names::node_list;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;
use crate::time::Time;

/// The fail count at which a resource is considered to be in a restart loop.
const LOOP_FAILURES: i64 = 3;

/// A restart loop counts as over once the resource has not failed for this many seconds plus two
/// monitor intervals.
const LOOP_END_SECS: i64 = 120;

/// The execution status of an operation that timed out.
const TIMED_OUT: i32 = 2;

/// The recorded failures of one resource.
#[derive(Default)]
struct Failures<'a> {
    /// The instances of the resource. A resource outside a clone has one.
    instances: Vec<&'a ResourceStatus>,
    operations: Vec<&'a FailedOperation>,
    counts: Vec<&'a FailCountStatus>,
    /// The bundle that the resource is part of.
    bundle: Option<&'a str>,
}

/// Returns the most serious problem of each resource that has failed.
pub(super) fn problems(status: &Status, now: Time) -> Vec<Problem> {
    let mut failed: BTreeMap<&str, Failures<'_>> = BTreeMap::new();
    for operation in &status.failed_operations {
        failed.entry(base_id(&operation.resource)).or_default().operations.push(operation);
    }
    if failed.is_empty() {
        return Vec::new();
    }
    for count in &status.fail_counts {
        let Some(Failures { counts, .. }) = failed.get_mut(base_id(&count.resource)) else {
            continue;
        };
        // Each instance of a clone lists the count of each node. Keep the highest of a node.
        match counts.iter_mut().find(|known| known.node == count.node) {
            Some(known) if known.count < count.count => *known = count,
            Some(_) => {}
            None => counts.push(count),
        }
    }
    let mut open: Vec<_> = status.resources.iter().map(|top| (top, top)).collect();
    while let Some((resource, top)) = open.pop() {
        open.extend(resource.children.iter().map(|child| (child, top)));
        failed.entry(resource.configured_id()).and_modify(|failures| {
            failures.instances.push(resource);
            failures.bundle = matches!(top.kind, ResourceKind::Bundle { .. }).then_some(&top.id);
        });
    }
    failed.iter().filter_map(|(id, failures)| failures.problem(id, status, now)).collect()
}

fn is_at_threshold(count: &FailCountStatus) -> bool {
    count.threshold > 0 && count.count >= count.threshold
}

impl Failures<'_> {
    fn problem(&self, id: &str, status: &Status, now: Time) -> Option<Problem> {
        let any =
            |matches: fn(&ResourceStatus) -> bool| self.instances.iter().any(|one| matches(one));
        // A resource that runs does not need its software on the other nodes.
        if any(|one| one.active) && self.operations.iter().all(|one| one.is_masked_probe()) {
            return None;
        }
        let is_device = any(|one| one.agent.starts_with("stonith:"));
        let area = if is_device { "stonith" } else { "resource" };
        let cleanup =
            |advice| Remedy::run(advice, ["pcs", area, "cleanup", self.bundle.unwrap_or(id)]);
        let is_wanted = any(|one| {
            one.managed && !one.orphaned && one.target_role.as_deref() != Some("Stopped")
        });
        let excluded = self.counts.iter().filter(|count| is_at_threshold(count));
        let excluded: Vec<&str> = excluded.map(|count| &*count.node).collect();
        // Pick the latest failure, but prefer one on a node where the resource has reached its
        // `migration-threshold`, because it explains more.
        let last = *self
            .operations
            .iter()
            .max_by_key(|one| (excluded.contains(&&*one.node), failure_time(status, one)))?;
        let (cause, at) = (describe(last, status), failure_time(status, last));
        let (kind, severity, message, remedy) = if any(|one| one.blocked && one.failed) {
            let message = text!(
                "{id} is blocked and is not recovered: {cause}",
                id = Text::resource(id),
                cause
            );
            let remedy = cleanup("Correct the cause, then let the cluster try again");
            (ProblemKind::ResourceBlocked, Severity::Critical, message, remedy)
        } else if let Some(repetition) = self.repetition(status, now).filter(|_| is_wanted) {
            let message = text!(
                "{id} is in a restart loop: it has failed {repetition}; most recently, {cause}",
                id = Text::resource(id),
                repetition,
                cause
            );
            let remedy = Remedy::run("Find the cause", ["pcs", "resource", "explain", id]);
            (ProblemKind::RestartLoop, Severity::Critical, message, remedy)
        } else if excluded.is_empty() || !is_wanted {
            let remedy = cleanup("Clear the failure");
            (
                ProblemKind::ResourceFailed,
                Severity::Notice,
                text!("{id}: {cause}", id = Text::resource(id), cause),
                remedy,
            )
        } else if any(|one| one.active || one.pending.is_some()) {
            let message = text!(
                "{id} is kept off {nodes} by its failures: {cause}",
                id = Text::resource(id),
                nodes = node_list(&excluded),
                cause
            );
            let remedy = cleanup("Correct the cause, then allow it there again");
            (ProblemKind::ResourceExcluded, Severity::Warning, message, remedy)
        } else {
            let nodes = node_list(&excluded);
            let message = text!(
                "{id} is stopped, and is kept off {nodes} by its failures: {cause}",
                id = Text::resource(id),
                nodes,
                cause
            );
            let remedy = cleanup("Correct the cause, then let the cluster try again");
            (ProblemKind::StoppedByFailures, Severity::Critical, message, remedy)
        };
        let subject = if is_device { Subject::FenceDevice } else { Subject::Resource };
        Some(Problem {
            time: at.map(Time::from_unix_secs),
            is_event: kind == ProblemKind::ResourceFailed,
            ..Problem::new(kind, severity, subject(id.to_owned()), message).with_remedy(remedy)
        })
    }

    /// Describes how often the resource has failed on each node where it is in a restart loop.
    fn repetition(&self, status: &Status, now: Time) -> Option<Text> {
        let counts = self.counts.iter().filter(|count| is_looping(count, status, now));
        let counts: Vec<Text> = counts
            .map(|one| {
                text!("{count} times on {node}", count = one.count, node = Text::node(&one.node))
            })
            .collect();
        let is_restarted = !self.instances.iter().any(|one| one.failure_ignored);
        (is_restarted && !counts.is_empty()).then(|| Text::join(counts, " and "))
    }
}

/// Returns a resource's fail count on a node if the resource is in a restart loop there.
pub fn restart_loop(status: &Status, id: &str, node: &str, now: Time) -> Option<i64> {
    let mut own =
        status.fail_counts.iter().filter(|one| base_id(&one.resource) == id && one.node == node);
    own.find(|count| is_looping(count, status, now)).map(|count| count.count)
}

fn is_looping(count: &FailCountStatus, status: &Status, now: Time) -> bool {
    let is_recent = |operation: &FailedOperation| {
        let intervals = i64::try_from(operation.interval_ms / 500).unwrap_or(0);
        let age = failure_time(status, operation).map(|at| now.unix_secs().saturating_sub(at));
        age.is_some_and(|age| age <= LOOP_END_SECS.saturating_add(intervals))
    };
    let is_own = |one: &&FailedOperation| {
        one.node == count.node && base_id(&one.resource) == base_id(&count.resource)
    };
    (LOOP_FAILURES..i64::from(Score::INFINITY.value())).contains(&count.count)
        && !is_at_threshold(count)
        && status.failed_operations.iter().filter(is_own).any(is_recent)
}

/// Describes a failure, such as `its start failed on ser1 at … (the disk is full)`.
fn describe(operation: &FailedOperation, status: &Status) -> Text {
    let FailedOperation { task, node, exit_reason, .. } = operation;
    let task = if task == "monitor" && operation.interval_ms == 0 { "probe" } else { task };
    let reason = match operation.status {
        _ if !exit_reason.is_empty() => Text::quote(exit_reason),
        TIMED_OUT => text!("timed out after {time}", time = Interval(operation.exec_ms)),
        _ => Text::quote(exit_status(operation.rc).1.to_lowercase()),
    };
    let at = failure_time(status, operation).map(|at| text!(" at {time}", time = Text::time(at)));
    text!(
        "its {task} failed on {node}{at} ({reason})",
        task = Text::quote(task),
        node = Text::node(node),
        at = at.unwrap_or_default(),
        reason
    )
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::*;

    const WEB: &str = "<primitive id='web' class='ocf' provider='pacemaker' type='Dummy'/>";

    /// Returns the kinds of problems at second `now`, after `web` last failed at second 1,000.
    fn kinds(operation: &str, interval: u32, count: &str, now: i64) -> Vec<ProblemKind> {
        let found = problems_of(WEB, (operation, interval), count, now);
        found.iter().map(|problem| problem.kind).collect()
    }

    fn problems_of(resources: &str, failed: (&str, u32), count: &str, now: i64) -> Vec<Problem> {
        let (operation, interval) = failed;
        let id = if resources.starts_with("<bundle") { "pod-podman-0" } else { "web" };
        let text = format!(
            "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='s'>\
             <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='n1'/></nodes><resources>{resources}</resources></configuration>\
             <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>\
             <transient_attributes id='1'><instance_attributes id='a'>\
             <nvpair id='c' name='fail-count-web#{operation}_{interval}' value='{count}'/>\
             <nvpair id='l' name='last-failure-web#{operation}_{interval}' value='1000'/>\
             </instance_attributes></transient_attributes><lrm id='1'><lrm_resources>\
             <lrm_resource id='web' class='ocf' provider='pacemaker' type='Dummy'>\
             <lrm_rsc_op id='web_last_failure_0' operation='{operation}' operation_key='web_{operation}_{interval}' \
             call-id='3' rc-code='1' op-status='0' interval='{interval}' transition-key='3:1:0:u' \
             transition-magic='0:1;3:1:0:u' last-rc-change='1000'/>\
             </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
        );
        let cib = cib::parse(&text.replace("web", id)).unwrap();
        let status =
            pengine::status::read(&cib, WallTime::from_secs(now), &pengine::Options::default());
        problems(&status, Time::from_unix_secs(now))
    }

    #[test]
    fn a_restart_loop_begins_with_the_third_failure_and_ends_without_new_ones() {
        assert_eq!(kinds("monitor", 1_000, "2", 1_001), [ProblemKind::ResourceFailed]);
        assert_eq!(kinds("monitor", 1_000, "3", 1_001), [ProblemKind::RestartLoop]);
        assert_eq!(kinds("monitor", 1_000, "3", 2_000), [ProblemKind::ResourceFailed]);
        assert_eq!(kinds("monitor", 600_000, "3", 2_000), [ProblemKind::RestartLoop]);
    }

    #[test]
    fn a_failing_resource_is_described_with_its_node_and_a_remedy() {
        let text = |failed, count| problems_of(WEB, failed, count, 1_001)[0].to_string();
        let looping = text(("monitor", 1_000), "3");
        assert!(looping.starts_with("web is in a restart loop: it has failed 3 times on n1"));
        let excluded = text(("start", 0), "INFINITY");
        assert!(
            excluded.contains("is kept off n1 by its failures: its start failed"),
            "{excluded}"
        );
        assert!(excluded.ends_with("pcs resource cleanup web"), "{excluded}");
    }

    #[test]
    fn missing_software_is_a_problem_only_for_a_stopped_resource() {
        let text = include_str!("../../../../tests/compare/tools/cibs/mon-failed.xml");
        let cib = cib::parse(text).unwrap();
        let mut status =
            pengine::status::read(&cib, WallTime::from_secs(0), &pengine::Options::default());
        status.failed_operations.retain(|one| one.resource == "absent");
        assert_eq!(problems(&status, Time::from_unix_secs(0)).len(), 1);
        status.failed_operations[0].resource = "double".to_owned();
        assert!(problems(&status, Time::from_unix_secs(0)).is_empty());
    }

    #[test]
    fn a_node_is_named_once_for_all_instances_of_a_clone() {
        let clone = format!(
            "<clone id='c'><meta_attributes id='m'><nvpair id='n' name='clone-max' value='3'/>\
             </meta_attributes><group id='g'>{WEB}</group></clone>"
        );
        let found = problems_of(&clone, ("start", 0), "INFINITY", 1_001);
        assert!(found[0].message.contains("is kept off n1 by its failures"), "{found:?}");
    }

    #[test]
    fn the_failure_of_a_container_is_cleaned_up_through_its_bundle() {
        let bundle = "<bundle id='pod'><podman image='i'/></bundle>";
        let text = problems_of(bundle, ("start", 0), "INFINITY", 1_001)[0].to_string();
        assert!(text.starts_with("pod-podman-0") && text.ends_with("cleanup pod"), "{text}");
    }

    #[test]
    fn a_failed_stop_without_fencing_blocks() {
        assert_eq!(kinds("stop", 0, "INFINITY", 1_001), [ProblemKind::ResourceBlocked]);
    }
}
