//! The JSON view of the status. docs/json.md lists its fields.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use status::exit_codes::exit_status;
use status::failures::{self, FailedAction};
use status::fencings::{Fencing, Outcome, Resolution};
use status::live::LiveInfo;
use status::summary_text;
use status::time::Time;

use super::value::{ClusterState, ClusterStatus};

impl Serialize for ClusterStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let state = &self.state;
        let status = &state.snapshot.status;
        let tickets = status.tickets.iter();
        let tickets =
            tickets.map(|one| extended(one, json!({ "granted_time": time(one.last_granted) })));
        let fencings = state.snapshot.fencings.iter().map(|one| fencing(one, state));
        let all = json!({
            "cluster_name": self.cluster_name,
            "time": state.time,
            "problems": self.problems,
            "warnings": self.warnings,
            "status": {
                "summary": state.snapshot.summary,
                "nodes": status.nodes,
                "resources": status.resources,
            },
            "failed_actions": failed_actions(state),
            "failcounts": fail_counts(state),
            "fencings": fencings.collect::<Value>(),
            "tickets": tickets.collect::<Value>(),
            "services": self.services,
            "live": state.live.as_ref().map(live),
        });
        all.serialize(serializer)
    }
}

impl ClusterStatus {
    /// Returns the JSON of `pcs status cluster`, which leaves out the resources.
    pub fn overview_json(&self) -> Value {
        json!({
            "time": self.state.time,
            "summary": self.state.snapshot.summary,
            "nodes": self.state.snapshot.status.nodes,
            "problems": self.problems,
            "warnings": self.warnings,
            "live": self.state.live.as_ref().map(live),
        })
    }
}

/// Returns the JSON of the nodes in corosync.conf.
pub fn members_json(info: &LiveInfo) -> Value {
    let nodes = info.nodes.iter().map(|node| {
        let more = json!({
            "votes": info.membership.node(node.id).map(|heard| heard.votes),
            "local": node.id == info.local_id,
            "away_time": time(node.away.map(|away| away.since)),
        });
        extended(node, more)
    });
    nodes.collect()
}

fn time(seconds: Option<i64>) -> Option<Time> {
    seconds.map(Time::from_unix_secs)
}

/// Serializes `value` to a JSON object and adds the fields of `more` to it.
fn extended(value: impl Serialize, more: Value) -> Value {
    let mut value = json!(value);
    if let (Some(fields), Value::Object(more)) = (value.as_object_mut(), more) {
        fields.extend(more);
    }
    value
}

fn live(info: &LiveInfo) -> Value {
    extended(info, json!({ "nodes": members_json(info) }))
}

fn failed_actions(state: &ClusterState) -> Value {
    let status = &state.snapshot.status;
    let actions = status.failed_operations.iter().map(|operation| {
        let action = FailedAction::of(operation);
        let more = json!({
            "time": time(failures::failure_time(status, operation)),
            "start_time": time(action.at),
            "result_text": exit_status(action.result).1,
            "status_text": summary_text::status_text(&action),
        });
        extended(action, more)
    });
    actions.collect()
}

fn fail_counts(state: &ClusterState) -> Value {
    let counts = failures::fail_counts(&state.cib).into_iter().map(|count| {
        let mut totals = state.snapshot.status.fail_counts.iter();
        let total = totals.find(|one| one.node == count.node && one.resource == count.resource);
        let more =
            json!({ "last_time": time(count.last), "threshold": total.map(|one| one.threshold) });
        extended(count, more)
    });
    counts.collect()
}

fn fencing(fencing: &Fencing, state: &ClusterState) -> Value {
    let snapshot = &state.snapshot;
    let resolution = Resolution::of(fencing, &snapshot.fencings, &snapshot.status.nodes);
    let more = json!({
        "start_time": Time::from_unix_secs(fencing.began),
        "end_time": time(fencing.ended),
        "resolution": resolution.filter(|_| fencing.outcome == Outcome::Failed),
    });
    extended(fencing, more)
}
