//! The metrics `systole_*`, which ha_cluster_exporter does not have.

use std::collections::BTreeMap;

use admin::director::{DirectorReport, ServerState};
use admin::status::{ClusterState, ClusterStatus};
use cib::Element;
use serde_json::json;
use status::fencings::Outcome;
use status::history_text::primitive_limit_ms;

use crate::family::Family;

pub(crate) fn cluster(status: &ClusterStatus) -> Vec<Family> {
    let mut all = vec![problems(status), links(&status.state), fencings(&status.state)];
    all.extend(operations(&status.state.cib));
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

fn fencings(state: &ClusterState) -> Family {
    let mut family = Family::counter(
        "systole_fencings_total",
        "The number of finished fencings of the node in the fencing history.",
    );
    // Begin each series at 0, because `increase` cannot see the step to the first sample.
    for node in &state.snapshot.status.nodes {
        for result in ["done", "failed"] {
            family.count(&[("node", &node.name), ("result", result)], 0);
        }
    }
    for fencing in &state.snapshot.fencings {
        let result = match fencing.outcome {
            Outcome::Done => "done",
            Outcome::Failed => "failed",
            Outcome::Pending => continue,
        };
        family.count(&[("node", &fencing.target), ("result", result)], 1);
    }
    family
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
            resource: history.id()?.split(':').next()?,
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
