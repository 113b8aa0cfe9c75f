//! Checks that stopping or removing nodes does not cost the remaining nodes their quorum.

use client::peers::send_request;
use pcs::cluster::protocol::{QuorumState, Request};

use super::{Fields, HostsError, LOCAL_TIMEOUT, node_names, peers, run};
use crate::Session;

impl Session {
    /// Fails if stopping this node would cost the other nodes their quorum.
    pub(super) fn require_quorum_without_local(&self) -> Result<(), HostsError> {
        let body = self.host().request_local(Request::GetQuorumInfo, &Fields::new(), LOCAL_TIMEOUT);
        // If the local node cannot report its quorum state, assume that the cluster loses no vote
        // when the node stops.
        let Ok(body) = body else { return Ok(()) };
        let Ok(state) = serde_json::from_str::<QuorumState>(&body) else { return Ok(()) };
        let Some(local) = state.local.clone() else { return Ok(()) };
        if state.takes_tie_breaker && state.members.len() == 2 {
            // In a two-node cluster with a tie breaker, ask the node that stays. Only it knows
            // whether its software version can take over the tie-breaking role.
            return self.require_quorum_without(&[local]);
        }
        refuse(&state, &[local])
    }

    /// Fails if stopping the `leaving` nodes would cost the other nodes their quorum.
    pub(crate) fn require_quorum_without(&self, leaving: &[String]) -> Result<(), HostsError> {
        let Ok(conf) = self.host().corosync_conf() else { return Ok(()) };
        let mut peers = peers(&self.host().known_hosts()?, &node_names(&conf)).unwrap_or_default();
        // Any node can report the quorum state, but prefer those that stay.
        peers.sort_by_key(|peer| leaving.contains(&peer.name));
        let fields = Fields::new();
        for peer in &peers {
            let request = send_request(peer, Request::GetQuorumInfo, &fields, LOCAL_TIMEOUT);
            let Ok(response) = run(request)? else { continue };
            let Ok(state) = serde_json::from_str::<QuorumState>(&response.body) else { continue };
            return refuse(&state, leaving);
        }
        Ok(())
    }
}

fn refuse(state: &QuorumState, leaving: &[String]) -> Result<(), HostsError> {
    let left: u32 = state
        .members
        .iter()
        .filter(|(name, _)| !leaving.contains(name))
        .map(|(_, votes)| *votes)
        .sum();
    let leaves = |name: &String| leaving.contains(name);
    let everybody_leaves = state.members.keys().all(leaves);
    // Stopping a node that is already offline costs no vote.
    let nobody_leaves = !state.members.keys().any(leaves);
    let keeps_quorum = left >= state.quorum || state.takes_tie_breaker;
    if !state.quorate || everybody_leaves || nobody_leaves || keeps_quorum {
        return Ok(());
    }
    Err(HostsError::QuorumLoss { nodes: leaving.to_vec() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(votes: &[(&str, u32)], quorum: u32) -> QuorumState {
        QuorumState {
            quorate: true,
            quorum,
            local: None,
            takes_tie_breaker: false,
            device: None,
            members: votes.iter().map(|(name, votes)| ((*name).to_owned(), *votes)).collect(),
        }
    }

    fn may_stop(state: &QuorumState, leaving: &[&str]) -> bool {
        let leaving: Vec<String> = leaving.iter().map(|&name| name.to_owned()).collect();
        refuse(state, &leaving).is_ok()
    }

    #[test]
    fn stopping_asks_for_force_only_where_the_rest_could_not_act() {
        let three = state(&[("a", 1), ("b", 1), ("c", 1)], 2);
        assert!(may_stop(&three, &["a"]));
        assert!(!may_stop(&three, &["a", "b"]));
        assert!(may_stop(&three, &["a", "b", "c"]), "nobody is left to need a quorum");
        let pair = state(&[("a", 1), ("b", 1)], 1);
        assert!(may_stop(&pair, &["b"]));
        let older_pair = state(&[("a", 1), ("b", 1)], 2);
        assert!(!may_stop(&older_pair, &["a"]));
        assert!(may_stop(&QuorumState { takes_tie_breaker: true, ..older_pair }, &["a"]));
    }

    #[test]
    fn a_partition_that_has_no_quorum_loses_none() {
        let mut rest = state(&[("a", 1)], 2);
        rest.quorate = false;
        assert!(may_stop(&rest, &["a"]));
    }

    #[test]
    fn removing_offline_nodes_costs_no_quorum() {
        // After `pcs quorum recover b c`, node `a` has quorum with fewer votes than normally
        // required.
        let survivor = state(&[("a", 1)], 2);
        assert!(may_stop(&survivor, &["b", "c"]));
        assert!(may_stop(&survivor, &[]), "their hosts do not answer");
    }
}
