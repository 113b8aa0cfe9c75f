//! The errors of authenticating to the pcsd of other hosts.

use std::collections::BTreeMap;
use std::fmt;

use client::peers::PcsdError;
use pcs::cluster::known_hosts::DEFAULT_PORT;

/// The reason why a host returned no token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AuthFailure {
    WrongPassword,
    Request(PcsdError),
}

impl AuthFailure {
    /// Returns the message for a host, with advice on what to check.
    pub fn text(&self, host: &str) -> String {
        match self {
            Self::WrongPassword => format!("{host}: Username and/or password is incorrect"),
            Self::Request(PcsdError::Unreachable(reason)) => format!(
                "Unable to communicate with {host} ({reason}), check that the host is up, that pcsd \
                 runs there and that its TCP port {DEFAULT_PORT} can be reached"
            ),
            Self::Request(error) => {
                format!("Unable to communicate with {host}: {}", error.text(host))
            }
        }
    }
}

/// The error returned when authentication fails on some hosts. The tokens from the hosts on which
/// it succeeded are still stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuthError {
    pub user: String,
    /// The failures by host name.
    pub failures: BTreeMap<String, AuthFailure>,
}

impl fmt::Display for AuthError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = self.failures.iter().map(|(host, failure)| failure.text(host));
        f.write_str(&lines.collect::<Vec<_>>().join("\n"))
    }
}

impl std::error::Error for AuthError {}
