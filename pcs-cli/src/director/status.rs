//! `pcs director status`: shows the backend servers of each director (a load balancer resource).

use std::collections::BTreeSet;

use cib::Element;
use director::core::{Check, Rates, Settings};
use director::service::{self, RequestOutcome, Server, State};
use pcs::director::Director;
use serde::Serialize;

use crate::context::{Cli, Context, Failure};
use crate::json;

/// The indices of the status table's columns for connections and bytes per second. They are omitted
/// if no server has these rates.
const RATES: std::ops::Range<usize> = 4..6;

/// Extra time allowed for a load balancer's first health check of its servers. It covers clock skew
/// and checks that exceed `timeout=`.
const FIRST_CHECK_SLACK_MS: i128 = 10_000;

/// The current status of a director (a load balancer resource).
#[derive(Debug, Serialize)]
struct DirectorStatus {
    id: String,
    #[serde(rename = "virtual")]
    virtuals: Vec<String>,
    node: Option<String>,
    servers: Vec<Row>,
    /// The error message, if the director's parameters are invalid.
    #[serde(skip_serializing_if = "Option::is_none")]
    trouble: Option<String>,
    /// Problems that prevent clients from being served.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

/// The status of one backend server of a load balancer.
#[derive(Debug, Serialize)]
struct Row {
    server: String,
    state: &'static str,
    weight: u32,
    connections: Option<u64>,
    /// Connections and bytes per second.
    rates: Option<Rates>,
    since: Option<String>,
    why: Option<String>,
}

/// Runs `pcs director status`. If a director has invalid parameters, still shows all directors but
/// exits with status 1.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    let directors = super::select_directors(context, words)?;
    let mut all = Vec::new();
    for director in &directors {
        all.push(director_status(context, director)?);
    }
    if format == "json" {
        context.print(&json::pretty(&serde_json::json!({ "directors": all })));
    } else if all.is_empty() {
        context.print("There is no director; create one with 'pcs director create'");
    } else {
        for director in &all {
            context.print_lines(&text(director));
        }
    }
    let is_broken = all.iter().any(|director| director.trouble.is_some());
    if is_broken { Err(Failure::Exit(1)) } else { Ok(()) }
}

fn director_status(context: &mut Context, director: &Director) -> Cli<DirectorStatus> {
    let cib = context.cib()?;
    let id = &director.id;
    let node = status::facts::active_nodes(&cib, id).into_iter().next();
    let settings = match Settings::parse(&director.parameters) {
        Ok(settings) => settings,
        Err(why) => {
            let virtuals = director.parameters.get("virtual").cloned().into_iter().collect();
            let (id, servers, trouble) = (id.clone(), Vec::new(), Some(why.to_string()));
            return Ok(DirectorStatus {
                id,
                virtuals,
                node,
                servers,
                trouble,
                warnings: Vec::new(),
            });
        }
    };
    let is_here = node.is_some() && context.is_live() && node == context.local_node().ok();
    // Query the load balancer directly if it runs on this node. Otherwise fall back to the node
    // attributes that it sets.
    let asked = if is_here { service::status(id) } else { RequestOutcome::Absent };
    let known = match (&node, asked) {
        (None, _) => ServerStates::NotRunning,
        (Some(_), RequestOutcome::Responded(servers)) => ServerStates::Reported(servers),
        (Some(node), RequestOutcome::Absent | RequestOutcome::Failed(_)) => {
            let start = start_time(&cib, node, id);
            // Look for servers that have not been checked yet only if the load balancer has just
            // started. Later, every server has a check result or a node attribute.
            let is_new = start.is_some_and(|start| {
                let age = jiff::Timestamp::now().duration_since(start).as_millis();
                age < i128::from(settings.timing.timeout_ms) + FIRST_CHECK_SLACK_MS
            });
            let states = match is_new && context.is_live() {
                true => service::published_states(id, &settings),
                false => Vec::new(),
            };
            let servers = settings.servers.iter().zip(states);
            let unchecked = servers.filter(|(_, state)| *state == State::Unknown);
            ServerStates::FromAttributes {
                servers: attributes(&cib, node, id),
                unchecked: unchecked.map(|(server, _)| server.name()).collect(),
                since: start.map(|time| time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()),
            }
        }
    };
    let warnings = match &node {
        Some(node) => Vec::from_iter(
            firewall(&cib, node, id).map(|text| format!("{text}; {}", service::FIREWALL_REMEDY)),
        ),
        None => failed_starts(&cib, id),
    };
    Ok(DirectorStatus {
        id: id.clone(),
        virtuals: settings.virtuals.iter().map(ToString::to_string).collect(),
        servers: settings.servers.iter().map(|server| row(&settings, server, &known)).collect(),
        node,
        trouble: None,
        warnings,
    })
}

/// The available information about the backend servers of a director (a load balancer resource).
enum ServerStates {
    /// The director is not running.
    NotRunning,
    /// The states reported by the director itself.
    Reported(Vec<Server>),
    /// The states derived from the director's node attributes. `servers` has those whose state has
    /// changed since the director started. All others are up, or listed in `unchecked`.
    FromAttributes { servers: Vec<Server>, unchecked: BTreeSet<String>, since: Option<String> },
}

fn row(settings: &Settings, server: &director::core::Server, known: &ServerStates) -> Row {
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
            (find(servers), Some(State::Unknown), None, Some("its first check is under way"))
        }
        ServerStates::FromAttributes { servers, unchecked, .. } if unchecked.contains(&name) => {
            (find(servers), Some(State::Unknown), None, Some("its first check is under way"))
        }
        ServerStates::FromAttributes { servers, since, .. } => {
            (find(servers), Some(State::Up), since.clone(), Some("it answers"))
        }
    };
    let state = reported.as_ref().map(|reported| reported.state).or(state);
    let is_used = state != Some(State::Down) && !server.is_drained;
    Row {
        server: name,
        state: match state {
            Some(State::Down) => "down",
            Some(_) if server.is_drained => "drained",
            Some(State::Up) => "up",
            Some(State::Unknown) | None => "unknown",
        },
        weight: if is_used { server.weight } else { 0 },
        connections: reported.as_ref().and_then(|reported| reported.connections),
        rates: reported.as_ref().and_then(|reported| reported.rates),
        since: reported.as_ref().map(|reported| reported.since.clone()).or(since),
        why: reported.map(|reported| reported.why).or(why.map(str::to_owned)),
    }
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

/// Returns the time at which the load balancer resource `id` was started on a node.
fn start_time(cib: &Element, node: &str, id: &str) -> Option<jiff::Timestamp> {
    let mut histories = node_states(cib, node).flat_map(Element::descendants);
    let history = histories.find(|e| e.name() == "lrm_resource" && e.id() == Some(id))?;
    let start = history.children().find(|operation| operation.get("operation") == Some("start"))?;
    let seconds = start.get("last-rc-change")?.parse().ok()?;
    jiff::Timestamp::from_second(seconds).ok()
}

fn text(director: &DirectorStatus) -> Vec<String> {
    let place = director.node.as_ref().map_or_else(|| "does not run".into(), |n| format!("on {n}"));
    let mut lines = vec![format!("{} ({}) {place}", director.id, director.virtuals.join(", "))];
    if let Some(why) = &director.trouble {
        lines.push(format!("  its parameters are wrong: {why}"));
        return lines;
    }
    lines.extend(director.warnings.iter().map(|text| format!("  Warning: {text}")));
    let dash = || "-".to_owned();
    let titles = ["server", "state", "weight", "connections", "new/s", "bytes/s", "since", "why"];
    let rows = director.servers.iter().map(|row| {
        vec![
            row.server.clone(),
            row.state.to_owned(),
            row.weight.to_string(),
            row.connections.map_or_else(dash, |count| count.to_string()),
            row.rates.map_or_else(dash, |rates| rates.connections.to_string()),
            row.rates.map_or_else(dash, |rates| rates.bytes.to_string()),
            row.since.clone().unwrap_or_else(dash),
            row.why.clone().unwrap_or_else(dash),
        ]
    });
    let mut rows: Vec<Vec<String>> =
        std::iter::once(titles.map(str::to_owned).to_vec()).chain(rows).collect();
    if director.servers.iter().all(|row| row.rates.is_none()) {
        rows.iter_mut().for_each(|row| drop(row.drain(RATES)));
    }
    let width =
        |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..rows[0].len()).map(width).collect();
    for row in &rows {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}"));
        lines.push(format!("  {}", cells.collect::<Vec<_>>().join("  ")).trim_end().to_owned());
    }
    lines
}
