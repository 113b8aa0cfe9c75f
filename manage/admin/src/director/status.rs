//! Determines the status of load balancers and of their real servers.

use std::collections::BTreeSet;

use cib::Element;
use director::core::{Check, Settings};
use director::service::{self, RECENT_MINUTES, Server, ServerReport, State};
use pcs::director::{Director, directors};
use status::time::Time;

use super::error::DirectorError;
use super::report::{DirectorReport, DirectorStatus, ServerState, ServerStatus};
use super::traffic;
use crate::{Result, Session};

/// Extra time allowed for a load balancer's first health check of its servers. It covers clock skew
/// and checks that exceed `timeout=`.
const FIRST_CHECK_SLACK_MS: i128 = 10_000;

/// The number of recent changes from which a server is shown as unsteady. One outage makes two.
const UNSTEADY_CHANGES: usize = 3;

/// Returns the load balancer with this ID.
///
/// # Errors
/// Returns [`DirectorError::Unknown`] if there is none.
pub fn find(cib: &Element, id: &str) -> Result<Director, DirectorError> {
    let mut all = directors(cib);
    if let Some(position) = all.iter().position(|director| director.id == id) {
        return Ok(all.swap_remove(position));
    }
    let known = all.into_iter().map(|director| director.id).collect();
    Err(DirectorError::Unknown { id: id.to_owned(), known })
}

impl Session {
    /// Returns the status of the given load balancers, or of all if `ids` is empty.
    ///
    /// The connections and rates come from the node of each load balancer. They are missing if that
    /// node cannot be asked.
    pub fn director_status(&mut self, ids: &[String]) -> Result<DirectorReport> {
        let configuration = self.configuration()?;
        let selected = match ids {
            [] => directors(&configuration),
            ids => ids.iter().map(|id| find(&configuration, id)).collect::<Result<_, _>>()?,
        };
        if selected.is_empty() {
            return Ok(DirectorReport { directors: Vec::new() });
        }
        let cib = self.cib()?;
        let snapshot = status::facts::seen(&cib);
        let node_of =
            |one: &Director| status::facts::nodes_of(&snapshot.status, &one.id).pop_first();
        let nodes: Vec<Option<String>> = selected.iter().map(node_of).collect();
        let mut reported = Default::default();
        if self.is_live() {
            let running = selected.iter().zip(&nodes);
            let running = running.filter_map(|(one, node)| Some((&*one.id, node.as_deref()?)));
            let info = self.cluster()?.info()?;
            reported = traffic::fetch(self.host(), &info, &running.collect());
        }
        let status = |(director, node): (&Director, Option<String>)| {
            director_status(&cib, director, node, reported.remove(&director.id), self.is_live())
        };
        Ok(DirectorReport { directors: selected.iter().zip(nodes).map(status).collect() })
    }
}

/// Builds the status of one load balancer. `reported` holds its own response, if there is one.
fn director_status(
    cib: &Element,
    director: &Director,
    node: Option<String>,
    reported: Option<Vec<ServerReport>>,
    is_live: bool,
) -> DirectorStatus {
    let id = &director.id;
    let start = node.as_ref().and_then(|node| start_time(cib, node, id));
    let base = DirectorStatus {
        id: id.clone(),
        node,
        start_time: reported
            .iter()
            .flatten()
            .find_map(|one| one.director_start_ms)
            .map(Time::from_unix_ms),
        has_responded: reported.is_some(),
        ..DirectorStatus::default()
    };
    let settings = match Settings::parse(&director.parameters) {
        Ok(settings) => settings,
        Err(error) => {
            let virtuals = director.parameters.get("virtual").cloned().into_iter().collect();
            return DirectorStatus { virtuals, error: Some(error.to_string()), ..base };
        }
    };
    let known = match (&base.node, reported) {
        (None, _) => ServerStates::NotRunning,
        (Some(_), Some(servers)) => ServerStates::Reported(servers),
        (Some(node), None) => {
            // Look for servers that have not been checked yet only if the load balancer has just
            // started. Later, every server has a check result or a node attribute.
            let is_new = start.is_some_and(|start| {
                let age = jiff::Timestamp::now().duration_since(start).as_millis();
                age < i128::from(settings.timing.timeout_ms) + FIRST_CHECK_SLACK_MS
            });
            let states = match is_new && is_live {
                true => service::published_states(id, &settings),
                false => Vec::new(),
            };
            let servers = settings.servers.iter().zip(states);
            let unchecked = servers.filter(|(_, state)| *state == State::Unknown);
            ServerStates::FromAttributes {
                servers: attributes(cib, node, id),
                unchecked: unchecked.map(|(server, _)| server.name()).collect(),
                since: start.map(|time| time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()),
            }
        }
    };
    let warnings = match &base.node {
        Some(node) => Vec::from_iter(
            firewall(cib, node, id).map(|text| format!("{text}; {}", service::FIREWALL_REMEDY)),
        ),
        None => failed_starts(cib, id),
    };
    let servers = settings.servers.iter().map(|server| server_status(&settings, server, &known));
    DirectorStatus {
        virtuals: settings.virtuals.iter().map(ToString::to_string).collect(),
        servers: servers.collect(),
        warnings,
        forward: Some(settings.forward),
        addresses: settings.virtuals,
        ..base
    }
}

/// The available information about the backend servers of a director (a load balancer resource).
enum ServerStates {
    /// The director is not running.
    NotRunning,
    /// The states reported by the director itself.
    Reported(Vec<ServerReport>),
    /// The states derived from the director's node attributes. `servers` has those whose state has
    /// changed since the director started. All others are up, or listed in `unchecked`.
    FromAttributes { servers: Vec<Server>, unchecked: BTreeSet<String>, since: Option<String> },
}

fn server_status(
    settings: &Settings,
    server: &director::core::Server,
    known: &ServerStates,
) -> ServerStatus {
    let name = server.name();
    let is_checked =
        settings.virtuals.iter().any(|v| settings.probe(v, server).check != Check::Unchecked);
    let find = |servers: &[Server]| servers.iter().find(|reported| reported.name == name).cloned();
    let (reported, state, since, why) = match known {
        ServerStates::NotRunning => (None, None, None, None),
        ServerStates::Reported(_) | ServerStates::FromAttributes { .. } if !is_checked => {
            (None, Some(State::Up), None, Some("it is not checked"))
        }
        ServerStates::Reported(servers) => {
            let own = servers.iter().find(|one| one.server.name == name);
            (own.map(with_past), Some(State::Unknown), None, Some("its first check is in progress"))
        }
        ServerStates::FromAttributes { servers, unchecked, .. } if unchecked.contains(&name) => {
            (find(servers), Some(State::Unknown), None, Some("its first check is in progress"))
        }
        ServerStates::FromAttributes { servers, since, .. } => {
            (find(servers), Some(State::Up), since.clone(), Some("it answers"))
        }
    };
    let state = reported.as_ref().map(|reported| reported.state).or(state);
    let is_used = state != Some(State::Down) && !server.is_drained;
    ServerStatus {
        server: name,
        state: match state {
            Some(State::Down) => ServerState::Down,
            Some(_) if server.is_drained => ServerState::Drained,
            Some(State::Up) => ServerState::Up,
            Some(State::Unknown) | None => ServerState::Unknown,
        },
        weight: if is_used { server.weight } else { 0 },
        connections: reported.as_ref().and_then(|reported| reported.connections),
        rates: reported.as_ref().and_then(|reported| reported.rates),
        since: reported.as_ref().map(|reported| reported.since.clone()).or(since),
        why: reported.map(|reported| reported.why).or(why.map(str::to_owned)),
        is_drained: server.is_drained,
    }
}

/// Adds a server's last drain to the time of its state, and its recent changes to the reason.
fn with_past(report: &ServerReport) -> Server {
    let mut server = report.server.clone();
    if let Some(time) = report.drain_time.as_ref().filter(|_| server.state != State::Down) {
        // Both times are in UTC and have one format, so they sort as text.
        server.since = server.since.max(time.clone());
    }
    if report.recent_changes >= UNSTEADY_CHANGES {
        server.why.push_str(&format!(
            "; it has changed between up and down {} times in {RECENT_MINUTES} minutes",
            report.recent_changes
        ));
    }
    server
}

fn node_states<'a>(cib: &'a Element, node: &str) -> impl Iterator<Item = &'a Element> {
    let states =
        cib.child("status").into_iter().flat_map(|status| status.children_named("node_state"));
    states.filter(move |state| state.get("uname") == Some(node))
}

fn transient_pairs<'a>(cib: &'a Element, node: &str) -> impl Iterator<Item = &'a Element> {
    let transient = node_states(cib, node).flat_map(|s| s.children_named("transient_attributes"));
    transient.flat_map(Element::descendants).filter(|e| e.name() == "nvpair")
}

fn firewall(cib: &Element, node: &str, id: &str) -> Option<String> {
    let name = service::firewall_attribute(id);
    let pair = transient_pairs(cib, node).find(|pair| pair.get("name") == Some(name.as_str()))?;
    Some(format!("the firewall of {node} blocks director {id}: {}", pair.get("value")?))
}

/// Returns the reason why the load balancer resource `id` failed to start, for each node where it
/// did.
fn failed_starts(cib: &Element, id: &str) -> Vec<String> {
    let states = cib.child("status").into_iter().flat_map(|s| s.children_named("node_state"));
    let failure = |state: &Element| {
        let history =
            state.descendants().find(|e| e.name() == "lrm_resource" && e.id() == Some(id))?;
        let starts =
            history.children().filter(|operation| operation.get("operation") == Some("start"));
        let reason =
            starts.filter_map(|start| start.get("exit-reason")).find(|text| !text.is_empty())?;
        Some(format!("it did not start on {}: {reason}", state.get("uname")?))
    };
    states.filter_map(failure).collect()
}

/// Reads the backend server states that the load balancer `id` has published as node attributes. A
/// server has such an attribute only if its state has changed since the load balancer started.
fn attributes(cib: &Element, node: &str, id: &str) -> Vec<Server> {
    let prefix = Server::attribute(id, "");
    transient_pairs(cib, node)
        .filter_map(|pair| {
            let name = pair.get("name")?.strip_prefix(&prefix)?;
            Server::from_value(name, pair.get("value")?)
        })
        .collect()
}

/// Returns the time at which the load balancer resource `id` was started or reloaded on a node.
fn start_time(cib: &Element, node: &str, id: &str) -> Option<jiff::Timestamp> {
    let mut histories = node_states(cib, node).flat_map(Element::descendants);
    let history = histories.find(|e| e.name() == "lrm_resource" && e.id() == Some(id))?;
    let start = history.children().find(|operation| operation.get("operation") == Some("start"))?;
    let seconds = start.get("last-rc-change")?.parse().ok()?;
    jiff::Timestamp::from_second(seconds).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_shows_its_last_drain_and_that_it_keeps_changing() {
        let shown = |state: &str, recent_changes: usize| {
            let report = serde_json::json!({"name": "a", "state": state, "why": "checked",
                "since": "2026-01-01T00:00:00Z", "drain_time": "2026-01-02T00:00:00Z",
                "recent_changes": recent_changes});
            let Server { since, why, .. } = with_past(&serde_json::from_value(report).unwrap());
            format!("{since} {why}")
        };
        assert_eq!(shown("up", 2), "2026-01-02T00:00:00Z checked");
        assert_eq!(
            shown("down", 5),
            "2026-01-01T00:00:00Z checked; it has changed between up and down 5 times in 15 minutes"
        );
    }
}
