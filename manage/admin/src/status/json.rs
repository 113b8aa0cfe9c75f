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
    /// The moment of this status.
    time: Time,
    /// All problems, most urgent first.
    problems: &'a [Problem],
    /// The problems grouped by their fault, most urgent first.
    incidents: Vec<Incident>,
    /// The lines under `WARNINGS:` in the text.
    warnings: &'a [String],
    /// The state of the cluster according to the CIB.
    status: StateView<'a>,
    /// The failed operations, except probes that report missing software or an invalid parameter.
    failed_actions: Vec<FailedActionView>,
    /// The fail count of each operation on each node.
    failcounts: Vec<FailCountView>,
    /// The fencing history, oldest first.
    fencings: Vec<FencingView<'a>>,
    /// The tickets that have a state, or that a constraint names.
    tickets: &'a [Ticket],
    /// The lockspaces of shared storage.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    lockspaces: &'a [Lockspace],
    /// The remote nodes, guest nodes and bundle nodes, with their connections.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remote_nodes: Vec<RemoteNode>,
    /// This node's connection to the quorum device, if the cluster has one.
    quorum_device: Option<&'a DeviceStatus>,
    /// The daemons of this host.
    services: &'a [Service],
    /// The view of this node's daemon, or `None` with `-f`.
    live: Option<LiveView<'a>>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct StateView<'a> {
    /// The DC, quorum and counts.
    summary: &'a Summary,
    /// The nodes of all kinds.
    nodes: &'a [NodeStatus],
    /// The top-level resources, each with its descendants.
    resources: &'a [ResourceStatus],
}

/// An operation that has failed.
#[derive(Debug, Serialize, JsonSchema)]
struct FailedActionView {
    #[serde(flatten)]
    action: FailedAction,
    /// The time of the failure.
    time: Option<Time>,
    /// The time at which the operation began.
    start_time: Option<Time>,
    /// The meaning of `result`, such as `not running`.
    result_text: &'static str,
    /// The meaning of `status`, such as `Timed Out`.
    status_text: &'static str,
}

/// The fail count of an operation on a node.
#[derive(Debug, Serialize, JsonSchema)]
struct FailCountView {
    #[serde(flatten)]
    count: FailCount,
    /// The time of the last failure.
    last_time: Option<Time>,
    /// The resource's `migration-threshold`.
    threshold: Option<i64>,
}

/// An entry in the fencing history, as the status lists it.
#[derive(Debug, Serialize, JsonSchema)]
struct FencingView<'a> {
    #[serde(flatten)]
    fencing: &'a Fencing,
    /// The time of the request, in whole seconds.
    start_time: Time,
    /// The time of the result, in whole seconds.
    end_time: Option<Time>,
    /// For a failed fencing that is over, the reason why it no longer blocks recovery.
    resolution: Option<Resolution>,
}

/// The membership, and the conditions for which the controller is waiting.
#[derive(Debug, Serialize, JsonSchema)]
struct LiveView<'a> {
    #[serde(flatten)]
    info: &'a LiveInfo,
    /// All nodes in corosync.conf, sorted by ID.
    nodes: Vec<MemberView<'a>>,
}

/// A node in corosync.conf.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MemberView<'a> {
    #[serde(flatten)]
    node: &'a LiveNode,
    /// The number of votes that the node announces, or else the number in corosync.conf.
    votes: Option<u32>,
    /// `true` for the node that responds.
    local: bool,
    /// The time of the departure in `away`.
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
