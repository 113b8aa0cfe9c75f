//! The known-hosts file, which stores tokens for other hosts in the JSON format of the original
//! pcsd.
//!
//! Systole adds one key per host, `fingerprint`, which pins the certificate that the host presented
//! during authentication. Other readers ignore this key.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The default TCP port of pcsd.
pub const DEFAULT_PORT: u16 = 2224;

/// The version of the file format.
const FORMAT_VERSION: u32 = 1;

/// The contents of the known-hosts file. If two hosts have different files, the higher
/// `data_version` wins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownHosts {
    format_version: u32,
    /// A counter that is incremented on every change.
    pub data_version: u64,
    /// The hosts by name.
    pub known_hosts: BTreeMap<String, KnownHost>,
}

/// The addresses and credentials for one host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownHost {
    /// The addresses of the host's pcsd, in the order in which they are tried.
    pub dest_list: Vec<Destination>,
    /// The token that the host issued during `pcs host auth`.
    pub token: String,
    /// The hex SHA-256 of the host's certificate. `None` in files written by the original pcs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
}

/// The address and port of a pcsd.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Destination {
    /// A host name or IP address.
    pub addr: String,
    /// The TCP port.
    #[serde(default = "default_port")]
    pub port: u16,
}

fn default_port() -> u16 {
    DEFAULT_PORT
}

/// An error from parsing a known-hosts file.
#[derive(Debug, thiserror::Error)]
pub enum KnownHostsError {
    /// The text is not JSON or has the wrong structure.
    #[error("not a known-hosts file")]
    Form(#[from] serde_json::Error),
    /// The file has a newer format version.
    #[error(
        "known-hosts has format {0}, but this version of Systole supports format {FORMAT_VERSION}"
    )]
    Newer(u32),
}

impl Default for KnownHosts {
    fn default() -> Self {
        Self { format_version: FORMAT_VERSION, data_version: 0, known_hosts: BTreeMap::new() }
    }
}

impl KnownHosts {
    /// Returns the first address of a host, or `None` if the host is unknown.
    pub fn address(&self, host: &str) -> Option<&str> {
        self.known_hosts.get(host)?.dest_list.first().map(|first| &*first.addr)
    }

    /// Parses a known-hosts file. Blank text yields an empty list.
    ///
    /// # Errors
    /// Returns an error if the text is malformed or has a newer format version.
    pub fn parse(text: &str) -> Result<Self, KnownHostsError> {
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        let hosts: Self = serde_json::from_str(text)?;
        if hosts.format_version > FORMAT_VERSION {
            return Err(KnownHostsError::Newer(hosts.format_version));
        }
        Ok(hosts)
    }

    /// Serializes the list as JSON.
    pub fn to_text(&self) -> String {
        let mut text = serde_json::to_string_pretty(self).unwrap_or_default();
        text.push('\n');
        text
    }

    /// Removes the hosts in `remove`, then adds or replaces those in `add`. Increments
    /// `data_version` if anything changed.
    pub fn change(&mut self, add: BTreeMap<String, KnownHost>, remove: &[String]) {
        let before = self.known_hosts.clone();
        self.known_hosts.retain(|name, _| !remove.contains(name));
        self.known_hosts.extend(add);
        if self.known_hosts != before {
            self.data_version += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(token: &str) -> KnownHost {
        KnownHost {
            dest_list: vec![Destination { addr: "10.0.0.1".into(), port: 2224 }],
            token: token.into(),
            fingerprint: None,
        }
    }

    #[test]
    fn a_file_written_by_others_is_read_and_written_alike() {
        let text = r#"{"format_version":1,"data_version":3,"known_hosts":
            {"n1":{"dest_list":[{"addr":"10.0.0.1","port":2224}],"token":"abc"}}}"#;
        let hosts = KnownHosts::parse(text).unwrap();
        assert_eq!(hosts.known_hosts["n1"], host("abc"));
        assert_eq!(KnownHosts::parse(&hosts.to_text()).unwrap(), hosts);
    }

    #[test]
    fn only_a_real_change_counts_as_a_version() {
        let mut hosts = KnownHosts::default();
        hosts.change([("n1".into(), host("a"))].into(), &[]);
        assert_eq!(hosts.data_version, 1);
        hosts.change([("n1".into(), host("a"))].into(), &["n9".into()]);
        assert_eq!(hosts.data_version, 1);
        hosts.change(BTreeMap::new(), &["n1".into()]);
        assert_eq!((hosts.data_version, hosts.known_hosts.len()), (2, 0));
    }

    #[test]
    fn a_newer_format_and_invalid_json_are_refused() {
        let newer = r#"{"format_version":2,"data_version":1,"known_hosts":{}}"#;
        assert!(matches!(KnownHosts::parse(newer), Err(KnownHostsError::Newer(2))));
        assert!(matches!(KnownHosts::parse("hosts!"), Err(KnownHostsError::Form(_))));
        assert_eq!(KnownHosts::parse("\n").unwrap(), KnownHosts::default());
    }
}
