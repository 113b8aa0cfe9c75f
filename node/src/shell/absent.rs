//! Checks whether pcsd is reachable on offline nodes.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use model::known_hosts::{DEFAULT_PORT, Destination, KnownHosts};
use model::{NodeId, Paths};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The interval between checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Periodically connects to pcsd on each offline node.
#[derive(Debug)]
pub(super) struct PcsdProbes {
    known_hosts: PathBuf,
    tries: JoinSet<(NodeId, bool)>,
    /// The time of the last check, relative to the daemon's start.
    tried: Option<Duration>,
    reachable: BTreeMap<NodeId, bool>,
}

impl PcsdProbes {
    pub(super) fn new(paths: &Paths) -> Self {
        Self {
            known_hosts: paths.pcsd_known_hosts(),
            tries: JoinSet::new(),
            tried: None,
            reachable: BTreeMap::new(),
        }
    }

    /// Returns whether a node's pcsd was reachable, or `None` if it has not been checked yet.
    pub(super) fn reachable(&self, node: NodeId) -> Option<bool> {
        self.reachable.get(&node).copied()
    }

    /// Collects finished checks and starts new ones if due. `away` has the name and cluster
    /// addresses of each offline node.
    pub(super) fn poll(&mut self, now: Duration, away: &BTreeMap<NodeId, (String, Vec<String>)>) {
        while let Some(tried) = self.tries.try_join_next() {
            if let Ok((node, reachable)) = tried {
                self.reachable.insert(node, reachable);
            }
        }
        self.reachable.retain(|node, _| away.contains_key(node));
        let is_due = self.tried.is_none_or(|tried| now.saturating_sub(tried) >= CHECK_INTERVAL);
        if away.is_empty() || !is_due || !self.tries.is_empty() {
            return;
        }
        self.tried = Some(now);
        let text = std::fs::read_to_string(&self.known_hosts).unwrap_or_default();
        let known = KnownHosts::parse(&text).unwrap_or_default().known_hosts;
        for (node, (name, addresses)) in away {
            let of_cluster = || -> Vec<Destination> {
                let port = DEFAULT_PORT;
                addresses.iter().map(|addr| Destination { addr: addr.clone(), port }).collect()
            };
            let destinations =
                known.get(name).map_or_else(of_cluster, |host| host.dest_list.clone());
            let node = *node;
            self.tries.spawn(async move { (node, reachable(destinations).await) });
        }
    }
}

/// Returns `true` if a TCP connection to any of the destinations succeeds.
async fn reachable(destinations: Vec<Destination>) -> bool {
    for place in destinations {
        let connect = TcpStream::connect((place.addr.as_str(), place.port));
        if matches!(tokio::time::timeout(CONNECT_TIMEOUT, connect).await, Ok(Ok(_))) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_an_open_port_is_reachable() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let place = || vec![Destination { addr: "127.0.0.1".to_owned(), port }];
        assert!(reachable(place()).await);
        drop(listener);
        assert!(!reachable(place()).await);
    }
}
