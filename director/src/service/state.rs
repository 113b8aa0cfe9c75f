//! What is told of real servers: by the director itself, and by the node attributes that all nodes can read.

use serde::{Deserialize, Serialize};

use crate::core::Rates;

/// Node attributes with the states of servers begin like this, then come the director's id and the server's name.
pub const ATTRIBUTE: &str = "director-";

/// The advice for a firewall that drops the clients' connections.
pub const FIREWALL_REMEDY: &str = "on each director, add the rule 'ct status dnat accept' to that chain, or with ufw: \
                                   ufw route allow to SERVER";

/// Returns the name of the node attribute that describes a firewall which drops a director's connections.
pub fn firewall_attribute(director: &str) -> String {
    format!("{ATTRIBUTE}{director}-firewall")
}

/// How a server is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// It is well.
    Up,
    /// It is not.
    Down,
    /// It was added, and its first check has not ended.
    Unknown,
}

/// A real server, as its director sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    /// Its address, with a port where it has its own.
    pub name: String,
    /// How it is.
    pub state: State,
    /// Since when, as RFC 3339 has it.
    pub since: String,
    /// Why.
    pub why: String,
    /// How many connections it has; none where they cannot be counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connections: Option<u64>,
    /// What it gets in a second; none where the kernel does not estimate that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rates: Option<Rates>,
}

impl Server {
    /// Returns the name of the node attribute with this server's state.
    pub fn attribute(director: &str, server: &str) -> String {
        format!("{ATTRIBUTE}{director}-{server}")
    }

    /// Returns the value of that attribute.
    pub fn value(&self) -> String {
        let state = match self.state {
            State::Up => "up",
            State::Down => "down",
            State::Unknown => "unknown",
        };
        format!("{state} since {}: {}", self.since, self.why)
    }

    /// Reads the value of an attribute.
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
