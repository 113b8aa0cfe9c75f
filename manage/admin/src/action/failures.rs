//! Finds the operations that fail while the cluster acts on a change.

use std::collections::BTreeSet;

use pengine::status::{FailedOperation, Status};

/// Returns `true` if a primitive has a promoted instance that has not failed.
pub(super) fn is_promoted(status: &Status, id: &str) -> bool {
    let services = status::services::all(status);
    let mut instances = services.iter().flat_map(|one| &one.instances);
    instances.any(|one| one.configured_id() == id && one.role == "Promoted" && !one.failed)
}

/// The failures that existed before a change.
#[derive(Debug)]
pub(super) enum EarlierFailures {
    Known(Vec<FailedOperation>),
    /// The cluster could not be read at this time, in seconds since the epoch.
    Before(i64),
}

impl EarlierFailures {
    fn contains(&self, failed: &FailedOperation) -> bool {
        match self {
            Self::Known(all) => all.contains(failed),
            Self::Before(time) => failed.last_change.is_none_or(|at| at < *time),
        }
    }

    /// Describes the new failures: first those that leave a resource down, unpromoted or
    /// unstoppable, and then the others. `unpromoted` could not be promoted before either.
    pub(super) fn new_in(
        &self,
        status: &Status,
        unpromoted: &BTreeSet<String>,
    ) -> (Vec<String>, Vec<String>) {
        let (mut lasting, mut others) = (Vec::new(), Vec::new());
        for failed in status.failed_operations.iter().filter(|one| !self.contains(one)) {
            let FailedOperation { resource, task, node, .. } = failed;
            let id = model::base_id(resource);
            let is_down = || status::facts::nodes_of(status, id).is_empty();
            let is_lasting = match task.as_str() {
                "start" => is_down(),
                "promote" => !is_promoted(status, id) && !unpromoted.contains(id),
                task => task == "stop",
            };
            let list = if is_lasting { &mut lasting } else { &mut others };
            list.push(format!("The {task} of {id} failed on {node}."));
        }
        (lasting, others)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a cluster in which the start of `web` has failed on `a`, and has this result on `b`.
    fn cluster(code_on_b: u8) -> Status {
        let state = |id: u8, name: &str, code: u8| {
            format!(
                r#"<node_state id="{id}" uname="{name}" in_ccm="true" crmd="online" join="member"
                expected="member"><lrm id="{id}"><lrm_resources>
                <lrm_resource id="web" class="ocf" provider="test" type="Web">
                <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" call-id="5"
                transition-key="1:1:0:x" rc-code="{code}" op-status="0" interval="0"
                last-rc-change="1000"/></lrm_resource></lrm_resources></lrm></node_state>"#
            )
        };
        let document = format!(
            r#"<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/>
            <nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
            <primitive id="web" class="ocf" provider="test" type="Web"/></resources>
            </configuration><status>{}{}</status></cib>"#,
            state(1, "a", 1),
            state(2, "b", code_on_b)
        );
        status::facts::seen(&cib::parse(&document).unwrap()).status
    }

    #[test]
    fn only_a_new_failure_that_leaves_a_resource_down_is_an_error() {
        let counts = |earlier: EarlierFailures, status: &Status| {
            let (lasting, others) = earlier.new_in(status, &BTreeSet::new());
            (lasting.len(), others.len())
        };
        let running = cluster(0);
        let down = Status { resources: Vec::new(), ..cluster(1) };
        assert_eq!(counts(EarlierFailures::Known(Vec::new()), &running), (0, 1));
        assert_eq!(counts(EarlierFailures::Known(Vec::new()), &down), (2, 0));
        assert_eq!(counts(EarlierFailures::Known(running.failed_operations), &down), (1, 0));
        assert_eq!(counts(EarlierFailures::Before(1000), &down), (2, 0));
        assert_eq!(counts(EarlierFailures::Before(1001), &down), (0, 0));
        let mut unpromoted = cluster(0);
        unpromoted.failed_operations[0].task = "promote".to_owned();
        assert_eq!(counts(EarlierFailures::Known(Vec::new()), &unpromoted), (1, 0));
    }
}
