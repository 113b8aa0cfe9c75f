//! The status of load balancers, as values, JSON and text.

use director::core::{Forward, Rates, VirtualAddress};
use schemars::JsonSchema;
use serde::Serialize;
use status::time::Time;

/// The indices of the status table's columns for connections and bytes per second. They are omitted
/// if no server has these rates.
const RATES: std::ops::Range<usize> = 4..6;

/// The status of several load balancers.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct DirectorReport {
    pub directors: Vec<DirectorStatus>,
}

/// The current status of a director (a load balancer resource).
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct DirectorStatus {
    pub id: String,
    /// The virtual addresses, each as `IP:PORT` or `fwmark:N`.
    #[serde(rename = "virtual")]
    pub virtuals: Vec<String>,
    /// The node on which the director is active.
    pub node: Option<String>,
    /// The real servers.
    pub servers: Vec<ServerStatus>,
    /// The error message, if the director's parameters are invalid.
    #[serde(rename = "trouble", skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Problems that prevent clients from being served.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The time at which the director was started on `node`, if it has reported that.
    #[serde(skip)]
    pub start_time: Option<Time>,
    /// `true` if the director itself has reported the servers. Otherwise their states come from node
    /// attributes, and their connections are unknown.
    #[serde(skip)]
    pub has_responded: bool,
    /// The forwarding method, unless the parameters are invalid.
    #[serde(skip)]
    pub forward: Option<Forward>,
    /// The parsed form of `virtuals`. Empty if the parameters are invalid.
    #[serde(skip)]
    pub addresses: Vec<VirtualAddress>,
}

/// The status of one real server of a load balancer.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ServerStatus {
    /// The address, with the port if one is configured.
    pub server: String,
    pub state: ServerState,
    /// The effective weight, which is 0 if the server is down or drained.
    pub weight: u32,
    /// The number of open connections.
    pub connections: Option<u64>,
    /// Connections and bytes per second.
    pub rates: Option<Rates>,
    /// The time of the last change of `state`, in RFC 3339 format.
    pub since: Option<String>,
    /// The result of the last check.
    pub why: Option<String>,
    /// `true` if the server is drained, even if it is also down.
    #[serde(skip)]
    pub is_drained: bool,
}

/// The state of a real server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ServerState {
    /// The server passes its checks.
    Up,
    /// The server fails its checks.
    Down,
    /// The server keeps its clients, and gets no new ones.
    Drained,
    /// The director is not running, or has not checked the server yet.
    Unknown,
}

impl ServerState {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Up => "up",
            Self::Down => "down",
            Self::Drained => "drained",
            Self::Unknown => "unknown",
        }
    }
}

impl DirectorReport {
    /// Returns the text of `pcs director status`.
    pub fn lines(&self) -> Vec<String> {
        self.directors.iter().flat_map(text).collect()
    }
}

fn local_time(rfc_3339: &str) -> Option<String> {
    Some(status::clock::local(rfc_3339.parse::<jiff::Timestamp>().ok()?.as_millisecond()))
}

fn text(director: &DirectorStatus) -> Vec<String> {
    let place = director.node.as_ref().map_or_else(|| "does not run".into(), |n| format!("on {n}"));
    let mut lines = vec![format!("{} ({}) {place}", director.id, director.virtuals.join(", "))];
    if let Some(why) = &director.error {
        lines.push(format!("  its parameters are invalid: {why}"));
        return lines;
    }
    lines.extend(director.warnings.iter().map(|text| format!("  Warning: {text}")));
    let dash = || "-".to_owned();
    let titles = ["server", "state", "weight", "connections", "new/s", "bytes/s", "since", "why"];
    let rows = director.servers.iter().map(|row| {
        vec![
            row.server.clone(),
            row.state.as_str().to_owned(),
            row.weight.to_string(),
            row.connections.map_or_else(dash, |count| count.to_string()),
            row.rates.map_or_else(dash, |rates| rates.connections.to_string()),
            row.rates.map_or_else(dash, |rates| rates.bytes.to_string()),
            row.since.as_deref().and_then(local_time).unwrap_or_else(dash),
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
