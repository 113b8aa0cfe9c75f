//! The JSON view of the status. docs/json.md lists its fields.

use model::quorum_device::DeviceStatus;
use pengine::status::{NodeStatus, ResourceStatus};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use status::exit_codes::exit_status;
use status::failures::{self, FailCount, FailedAction};
use status::fencings::{Fencing, Outcome, Resolution};
use status::incident::Incident;
use status::live::{LiveInfo, LiveNode};
use status::lockspaces::Lockspace;
use status::problem::Problem;
use status::remote_nodes::RemoteNode;
use status::summary::Summary;
use status::summary_text;
use status::tickets::Ticket;
use status::time::Time;

use super::value::{ClusterState, ClusterStatus, Service};

/// The state and the problems of a cluster.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ClusterStatus")]
pub struct StatusView<'a> {
    cluster_name: &'a str,
    time: Time,
    problems: &'a [Problem],
    incidents: Vec<Incident>,
    warnings: &'a [String],
    status: StateView<'a>,
    failed_actions: Vec<FailedActionView>,
    failcounts: Vec<FailCountView>,
    fencings: Vec<FencingView<'a>>,
    tickets: &'a [Ticket],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    lockspaces: &'a [Lockspace],
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remote_nodes: Vec<RemoteNode>,
    quorum_device: Option<&'a DeviceStatus>,
    services: &'a [Service],
    live: Option<LiveView<'a>>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct StateView<'a> {
    summary: &'a Summary,
    nodes: &'a [NodeStatus],
    resources: &'a [ResourceStatus],
}

#[derive(Debug, Serialize, JsonSchema)]
struct FailedActionView {
    #[serde(flatten)]
    action: FailedAction,
    time: Option<Time>,
    start_time: Option<Time>,
    result_text: &'static str,
    status_text: &'static str,
}

#[derive(Debug, Serialize, JsonSchema)]
struct FailCountView {
    #[serde(flatten)]
    count: FailCount,
    last_time: Option<Time>,
    threshold: Option<i64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct FencingView<'a> {
    #[serde(flatten)]
    fencing: &'a Fencing,
    start_time: Time,
    end_time: Option<Time>,
    resolution: Option<Resolution>,
}

/// The membership, and the conditions for which the controller is waiting.
#[derive(Debug, Serialize, JsonSchema)]
struct LiveView<'a> {
    #[serde(flatten)]
    info: &'a LiveInfo,
    nodes: Vec<MemberView<'a>>,
}

/// A node in corosync.conf.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MemberView<'a> {
    #[serde(flatten)]
    node: &'a LiveNode,
    votes: Option<u32>,
    /// `true` for the node that responds.
    local: bool,
    away_time: Option<Time>,
}

impl MemberView<'_> {
    pub fn name(&self) -> &str {
        &self.node.name
    }
}

impl Serialize for ClusterStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let state = &self.state;
        let status = &state.snapshot.status;
        let view = StatusView {
            cluster_name: &self.cluster_name,
            time: state.time,
            problems: &self.problems,
            incidents: self.incidents(),
            warnings: &self.warnings,
            status: StateView {
                summary: &state.snapshot.summary,
                nodes: &status.nodes,
                resources: &status.resources,
            },
            failed_actions: failed_actions(state),
            failcounts: fail_counts(state),
            fencings: state.snapshot.fencings.iter().map(|one| fencing(one, state)).collect(),
            tickets: &state.snapshot.tickets,
            lockspaces: state.lockspaces(),
            remote_nodes: state.remote_nodes(),
            quorum_device: state.quorum_device(),
            services: &self.services,
            live: state.live.as_ref().map(live),
        };
        // Go through `Value`, in which a view's field replaces a flattened field of the same name.
        json!(view).serialize(serializer)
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
    json!(members(info))
}

/// Returns the nodes in corosync.conf.
pub fn members(info: &LiveInfo) -> Vec<MemberView<'_>> {
    let nodes = info.nodes.iter().map(|node| MemberView {
        node,
        votes: info.membership.node(node.id).map(|heard| heard.votes),
        local: node.id == info.local_id,
        away_time: time(node.away.map(|away| away.since)),
    });
    nodes.collect()
}

fn time(seconds: Option<i64>) -> Option<Time> {
    seconds.map(Time::from_unix_secs)
}

fn live(info: &LiveInfo) -> LiveView<'_> {
    LiveView { info, nodes: members(info) }
}

fn failed_actions(state: &ClusterState) -> Vec<FailedActionView> {
    let status = &state.snapshot.status;
    let listed = status.failed_operations.iter().filter(|one| !one.is_masked_probe());
    let actions = listed.map(|operation| {
        let action = FailedAction::of(operation);
        FailedActionView {
            time: time(failures::failure_time(status, operation)),
            start_time: time(action.at),
            result_text: exit_status(action.result).1,
            status_text: summary_text::status_text(&action),
            action,
        }
    });
    actions.collect()
}

fn fail_counts(state: &ClusterState) -> Vec<FailCountView> {
    let counts = failures::fail_counts(&state.cib).into_iter().map(|count| {
        let mut totals = state.snapshot.status.fail_counts.iter();
        let total = totals.find(|one| one.node == count.node && one.resource == count.resource);
        let threshold = total.map(|one| one.threshold);
        FailCountView { last_time: time(count.last), threshold, count }
    });
    counts.collect()
}

fn fencing<'a>(fencing: &'a Fencing, state: &ClusterState) -> FencingView<'a> {
    let resolution = Resolution::of(fencing, &state.snapshot);
    FencingView {
        fencing,
        start_time: Time::from_unix_secs(fencing.began),
        end_time: time(fencing.ended),
        resolution: resolution.filter(|_| fencing.outcome == Outcome::Failed),
    }
}
