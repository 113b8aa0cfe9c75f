//! The state of a load balancer's back-end servers ("real servers" in LVS terms), as reported by
//! the load balancer (the "director") and stored in node attributes.

use std::ops::AddAssign;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The prefix of the node attributes that hold the states of a load balancer's back-end servers.
/// The load balancer's ID and the server's name follow it.
pub const ATTRIBUTE: &str = "director-";

/// The advice shown when a firewall drops the connections that the load balancer forwards.
pub const FIREWALL_REMEDY: &str = "on each director, add the rule 'ct status dnat accept' to that chain, or with ufw: \
                                   ufw route allow to SERVER";

/// Returns the name of the node attribute that reports a firewall dropping the connections of the
/// load balancer `director`.
pub fn firewall_attribute(director: &str) -> String {
    format!("{ATTRIBUTE}{director}-firewall")
}

/// The reported health of a load balancer's back-end server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "CheckState")]
pub enum State {
    Up,
    Down,
    /// The server was added, and its first check has not completed yet.
    Unknown,
}

/// Traffic rates, averaged over the last few seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Rates {
    /// New connections per second.
    pub connections: u64,
    /// Bytes per second in both directions. Responses count only if they pass through the load
    /// balancer.
    pub bytes: u64,
}

impl AddAssign for Rates {
    fn add_assign(&mut self, more: Self) {
        self.connections += more.connections;
        self.bytes += more.bytes;
    }
}

/// The status of a back-end server, as reported by its load balancer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Server {
    /// The server's address, with the port if one is configured.
    pub name: String,
    pub state: State,
    /// The time of the last state change, in RFC 3339 format.
    pub since: String,
    /// The reason for the state.
    pub why: String,
    /// The number of open connections, or `None` if they cannot be counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connections: Option<u64>,
    /// The traffic rates, or `None` if the kernel does not estimate them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rates: Option<Rates>,
}

impl Server {
    /// Returns the name of the node attribute with this server's state.
    pub fn attribute(director: &str, server: &str) -> String {
        format!("{ATTRIBUTE}{director}-{server}")
    }

    /// Returns the value of the node attribute for this server's state.
    pub fn value(&self) -> String {
        let state = match self.state {
            State::Up => "up",
            State::Down => "down",
            State::Unknown => "unknown",
        };
        format!("{state} since {}: {}", self.since, self.why)
    }

    /// Parses the value of a server's node attribute.
    pub fn from_value(name: &str, value: &str) -> Option<Self> {
        let (state, rest) = value.split_once(" since ")?;
        let (since, why) = rest.split_once(": ")?;
        let state = match state {
            "up" => State::Up,
            "down" => State::Down,
            "unknown" => State::Unknown,
            _ => return None,
        };
        let (since, why) = (since.to_owned(), why.to_owned());
        Some(Self { name: name.to_owned(), state, since, why, connections: None, rates: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_survives_its_attribute() {
        let server = Server {
            name: "[fd00::1]:80".into(),
            state: State::Down,
            since: "2026-01-02T03:04:05Z".into(),
            why: "its answer is 503: busy".into(),
            connections: None,
            rates: None,
        };
        assert_eq!(Server::from_value(&server.name, &server.value()), Some(server));
        assert_eq!(Server::from_value("a", "5"), None);
    }
}
