//! The metrics `systole_*`, which ha_cluster_exporter does not have.

use std::collections::BTreeMap;

use admin::director::{DirectorReport, ServerState};
use admin::procedure::{ProofState, ProofStatus};
use admin::status::{ClusterState, ClusterStatus};
use cib::Element;
use model::base_id;
use model::quorum_device::{DeviceConnection, DeviceStatus, DeviceVote, HeuristicsResult};
use serde_json::json;
use status::history_text::primitive_limit_ms;
use status::lockspaces::LockspaceState;
use status::remote_nodes::RemoteState;
use status::tickets::TicketState;

use crate::family::{Family, flag};

pub(crate) fn cluster(status: &ClusterStatus) -> Vec<Family> {
    let mut all = vec![problems(status), links(&status.state), fencings(&status.state)];
    let help = "1 if the cluster has quorum and no critical problem.";
    all.push(Family::gauge("systole_healthy", help).with(&[], status.is_healthy()));
    all.extend(operations(&status.state.cib));
    all.extend(status.state.quorum_device().into_iter().flat_map(quorum_device));
    all.extend(tickets(&status.state));
    all.extend(lockspaces(&status.state));
    all.extend(remote_nodes(&status.state));
    all
}

fn problems(status: &ClusterStatus) -> Family {
    let mut family = Family::gauge("systole_problems", "The number of current problems.");
    for problem in &status.problems {
        let names = [json!(problem.kind), json!(problem.severity)];
        let [kind, severity] = names.each_ref().map(|name| name.as_str().unwrap_or_default());
        family.count(&[("kind", kind), ("severity", severity)], 1);
    }
    family
}

fn links(state: &ClusterState) -> Family {
    let mut family =
        Family::gauge("systole_link_up", "1 if the heartbeats of the node arrive on the link.");
    for node in state.live.iter().flat_map(|info| &info.membership.nodes) {
        for link in &node.links {
            family.add(&[("node", &node.name), ("link", &link.link.to_string())], link.up);
        }
    }
    family
}

fn quorum_device(device: &DeviceStatus) -> Vec<Family> {
    let address = device.address();
    let labels = [("device", address.as_str())];
    let connected = Family::gauge(
        "systole_quorum_device_connected",
        "1 if this node is connected to the quorum device.",
    )
    .with(&labels, device.connection == DeviceConnection::Connected);
    let voting = Family::gauge(
        "systole_quorum_device_voting",
        "1 if the quorum device votes for this node.",
    )
    .with(&labels, device.vote == Some(DeviceVote::Granted));
    let heuristics = device.heuristics.result.map(|result| {
        Family::gauge(
            "systole_quorum_device_heuristics_pass",
            "1 if the last run of this node's heuristics has passed.",
        )
        .with(&labels, result == HeuristicsResult::Pass)
    });
    [connected, voting].into_iter().chain(heuristics).collect()
}

fn fencings(state: &ClusterState) -> Family {
    let mut family = Family::counter(
        "systole_fencings_total",
        "The number of finished fencings of the node since this node daemon started.",
    );
    // Begin each series at 0, because `increase` cannot see the step to the first sample.
    for node in &state.snapshot.status.nodes {
        for result in ["done", "failed"] {
            family.count(&[("node", &node.name), ("result", result)], 0);
        }
    }
    if let Some(info) = &state.live {
        for (result, counts) in [("done", &info.done_fencings), ("failed", &info.failed_fencings)] {
            for (node, count) in counts {
                family.count(&[("node", node.as_str()), ("result", result)], *count);
            }
        }
    }
    family
}

fn tickets(state: &ClusterState) -> [Family; 4] {
    let mut granted = Family::gauge("systole_ticket_granted", "1 if this site holds the ticket.");
    let mut standby =
        Family::gauge("systole_ticket_standby", "1 if the ticket is in standby on this site.");
    let mut holders =
        Family::gauge("systole_ticket_holder", "1 for the site that is known to hold the ticket.");
    let mut remaining = Family::gauge(
        "systole_ticket_remaining_seconds",
        "The time until the ticket expires, or 0 if it has expired.",
    );
    for ticket in &state.snapshot.tickets {
        let label = ("ticket", ticket.id.as_str());
        granted.add(&[label], ticket.granted);
        standby.add(&[label], ticket.standby);
        if let Some(holder) =
            ticket.holder.as_ref().filter(|_| ticket.state != TicketState::Expired)
        {
            let site = holder.address.as_deref().unwrap_or_default();
            holders.add(&[label, ("site", site), ("local", flag(holder.local))], true);
        }
        if let Some(seconds) = ticket.remaining_seconds {
            remaining.add(&[label], seconds.max(0) as f64);
        }
    }
    [granted, standby, holders, remaining]
}

fn lockspaces(state: &ClusterState) -> [Family; 2] {
    let mut running = Family::gauge(
        "systole_lockspace_running",
        "1 if the lockspace runs or briefly changes its members, and 0 if locking is paused.",
    );
    let mut members = Family::gauge(
        "systole_lockspace_members",
        "The number of members of the lockspace, including lost ones.",
    );
    for lockspace in state.lockspaces().iter().filter(|one| one.state != LockspaceState::Unknown) {
        let labels = [("lockspace", lockspace.name.as_str())];
        running.add(&labels, lockspace.is_running());
        members.add(&labels, lockspace.member_count() as f64);
    }
    [running, members]
}

fn remote_nodes(state: &ClusterState) -> [Family; 2] {
    let mut states = Family::gauge(
        "systole_remote_node_state",
        "1 if the remote node, guest node or bundle node has the state, otherwise 0.",
    );
    let mut routers = Family::gauge(
        "systole_remote_node_router",
        "1 for the cluster node that holds the connection to the node.",
    );
    for node in state.remote_nodes() {
        let name = ("node", node.name.as_str());
        for state in RemoteState::ALL {
            let labels = [name, ("kind", node.kind.name()), ("state", state.name())];
            states.add(&labels, state == node.state);
        }
        if let Some(router) = &node.router {
            routers.add(&[name, ("router", router)], true);
        }
    }
    [states, routers]
}

/// A finished operation in the status section.
struct Run<'a> {
    resource: &'a str,
    action: &'a str,
    interval_ms: u64,
    /// The time of the result, and the call's number on its node.
    order: (i64, i64),
    duration_ms: u64,
}

impl<'a> Run<'a> {
    /// Reads an `lrm_rsc_op`. Returns `None` for a probe or a pending operation.
    fn read(history: &'a Element, entry: &'a Element) -> Option<Self> {
        let number = |name| entry.get(name)?.parse::<i64>().ok();
        let run = Self {
            resource: base_id(history.id()?),
            action: entry.get("operation")?,
            interval_ms: entry.get("interval")?.parse().ok()?,
            order: (number("last-rc-change")?, number("call-id").filter(|id| *id >= 0)?),
            duration_ms: entry.get("exec-time")?.parse().ok()?,
        };
        (run.action != "monitor" || run.interval_ms > 0).then_some(run)
    }
}

fn operations(cib: &Element) -> [Family; 2] {
    let mut newest: BTreeMap<(&str, &str), Run<'_>> = BTreeMap::new();
    let states = cib.child("status").into_iter().flat_map(Element::children);
    let histories = states.filter_map(|state| state.at(&["lrm", "lrm_resources"]));
    for history in histories.flat_map(Element::children) {
        for run in history.children().filter_map(|entry| Run::read(history, entry)) {
            let key = (run.resource, run.action);
            if newest.get(&key).is_none_or(|known| known.order < run.order) {
                newest.insert(key, run);
            }
        }
    }
    let mut durations = Family::gauge(
        "systole_operation_duration_seconds",
        "The duration of the last recorded run of the action.",
    );
    let mut timeouts =
        Family::gauge("systole_operation_timeout_seconds", "The timeout of the action.");
    let primitives: BTreeMap<&str, &Element> =
        cib::resources::primitives(cib).filter_map(|one| Some((one.id()?, one))).collect();
    for run in newest.values() {
        let Some(primitive) = primitives.get(run.resource) else { continue };
        let labels = [("resource", run.resource), ("action", run.action)];
        let timeout_ms = primitive_limit_ms(cib, primitive, run.action, run.interval_ms);
        durations.add(&labels, run.duration_ms as f64 / 1e3);
        timeouts.add(&labels, timeout_ms as f64 / 1e3);
    }
    [durations, timeouts]
}

pub(crate) fn proofs(all: &[ProofStatus]) -> [Family; 2] {
    let mut times = Family::gauge(
        "systole_proof_timestamp_seconds",
        "The time at which a drill last proved the fencing or the failover.",
    );
    let mut current = Family::gauge(
        "systole_proof_current",
        "1 if a drill has proved the fencing or the failover with the present configuration.",
    );
    for proof in all {
        let labels = [("ability", proof.ability.name()), ("name", &proof.name)];
        current.add(&labels, proof.state == ProofState::Current);
        if let Some(time) = proof.time {
            times.add(&labels, time.unix_secs() as f64);
        }
    }
    [times, current]
}

pub(crate) fn directors(report: &DirectorReport) -> [Family; 3] {
    let mut up = Family::gauge(
        "systole_director_server_up",
        "1 if the real server is up or drained, and 0 if it is down.",
    );
    let mut weights = Family::gauge(
        "systole_director_server_weight",
        "The weight of the real server, or 0 if it is drained.",
    );
    let mut connections = Family::gauge(
        "systole_director_server_connections",
        "The number of open connections to the real server.",
    );
    for director in &report.directors {
        for server in &director.servers {
            let labels = [("director", director.id.as_str()), ("server", &server.server)];
            if server.state != ServerState::Unknown {
                up.add(&labels, server.state != ServerState::Down);
            }
            weights.add(&labels, if server.is_drained { 0 } else { server.weight });
            if let Some(count) = server.connections {
                connections.add(&labels, count as f64);
            }
        }
    }
    [up, weights, connections]
}
