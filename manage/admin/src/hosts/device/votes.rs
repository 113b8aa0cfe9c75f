//! The votes of the running nodes before and after a change of the quorum device.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use corosync_conf::{Conf, DeviceSettings};
use model::quorum_device::{DeviceFailure, DeviceStatus, DeviceVote};
use pcs::cluster::protocol::{QuorumState, Request};

use super::{DeviceError, DeviceProgress};
use crate::Session;
use crate::hosts::{Fields, HostFailure, HostsError, RemoteHost, node_names, run};

/// The time that a change waits for the device's vote.
const VOTE_TIMEOUT: Duration = Duration::from_secs(20);

/// The shorter time that it waits if all nodes report a failure. The device rejects a node with new
/// settings until the other nodes have them too.
const FAILURE_TIMEOUT: Duration = Duration::from_secs(8);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Session {
    /// Returns the quorum state of each of `peers` on which the cluster runs.
    fn quorum_states(
        &self,
        peers: &[RemoteHost],
    ) -> Result<BTreeMap<String, QuorumState>, HostsError> {
        let (host, request) = (self.host(), Request::GetQuorumInfo);
        let responses = host.request_all(peers, request, &Fields::new(), host.timeout())?;
        let parse = |(name, response): (String, _)| {
            HostFailure::parse(&name, response).ok().map(|state| (name, state))
        };
        Ok(responses.into_iter().filter_map(parse).collect())
    }

    /// Fails if members that have quorum could lose it under `conf`.
    pub(super) fn require_quorum_under(
        &self,
        conf: &Conf,
        peers: &[RemoteHost],
    ) -> Result<(), HostsError> {
        let states = self.quorum_states(peers)?;
        let Some(state) = states.values().find(|state| state.quorate) else { return Ok(()) };
        let mut missing = node_names(conf);
        missing.retain(|name| !state.members.contains_key(name));
        if missing.is_empty() || suffice(state.members.values().sum(), conf) {
            return Ok(());
        }
        Err(DeviceError::QuorumLoss { missing }.into())
    }

    /// Waits briefly for the device's vote on each running node, and reports the result.
    pub(super) fn report_device_votes(
        &self,
        device: &DeviceSettings,
        peers: &[RemoteHost],
    ) -> Result<(), HostsError> {
        let is_current = |status: &DeviceStatus| {
            (&status.host, status.port, status.algorithm, status.tls, status.tie_breaker)
                == (&device.host, device.port, device.algorithm, device.tls, device.tie_breaker)
        };
        let begin = Instant::now();
        loop {
            let states = self.quorum_states(peers)?.into_iter();
            let (granted, others): (Vec<_>, Vec<_>) = states
                .map(|(node, state)| (node, state.device.filter(is_current)))
                .partition(|(_, status)| {
                    status.as_ref().is_some_and(|one| one.vote == Some(DeviceVote::Granted))
                });
            if others.is_empty() {
                if granted.iter().flat_map(|(_, status)| status).any(|status| status.outdated) {
                    self.report_device(DeviceProgress::Outdated);
                }
                self.report_device(match granted.into_iter().find_map(|(_, status)| status) {
                    Some(status) => DeviceProgress::Votes { address: status.address() },
                    None => DeviceProgress::ClusterStopped,
                });
                return Ok(());
            }
            let mut statuses = others.iter().map(|(_, status)| status.as_ref());
            // A busy device can miss the first attempt, so silence gets the long timeout.
            let all_failed = statuses.all(|status| {
                let failure = status.and_then(|one| one.failure.as_ref());
                failure.is_some_and(|failure| *failure != DeviceFailure::Silent)
            });
            if begin.elapsed() > if all_failed { FAILURE_TIMEOUT } else { VOTE_TIMEOUT } {
                for (node, status) in others {
                    self.report_device(DeviceProgress::NoVote {
                        node,
                        status: status.map(Box::new),
                    });
                }
                return Ok(());
            }
            run(async { tokio::time::sleep(POLL_INTERVAL).await })?;
        }
    }
}

/// Returns `true` if nodes with these votes have quorum under `conf` by themselves. The device gives
/// no vote while they connect to it, and a tie breaker may belong to a missing node.
fn suffice(votes: u32, conf: &Conf) -> bool {
    let of_nodes: u32 = conf.nodes.values().map(|node| node.votes).sum();
    2 * votes > of_nodes || (conf.quorum.two_node && conf.quorum.device.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conf(nodes: u32, quorum: &str) -> Conf {
        let node = |id| format!("node {{\nring0_addr: 10.0.0.{id}\nnodeid: {id}\n}}\n");
        let nodes: String = (1..=nodes).map(node).collect();
        let text = format!(
            "totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\n{nodes}}}\nquorum {{\n{quorum}\n}}\n"
        );
        corosync_conf::load(text, "").unwrap()
    }

    #[test]
    fn the_members_must_have_quorum_without_the_device() {
        let device = |algorithm| {
            format!("device {{\nmodel: net\nnet {{\nhost: q\nalgorithm: {algorithm}\n}}\n}}")
        };
        assert!(!suffice(1, &conf(2, &device("ffsplit"))));
        assert!(suffice(3, &conf(4, &device("ffsplit"))));
        assert!(!suffice(2, &conf(4, &device("lms"))));
        assert!(suffice(1, &conf(2, "two_node: 1")));
        assert!(!suffice(1, &conf(2, "auto_tie_breaker: 1")));
        assert!(!suffice(2, &conf(4, "")));
    }
}
