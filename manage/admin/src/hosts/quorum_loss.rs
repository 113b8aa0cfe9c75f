//! Checks that stopping or removing nodes does not cost the remaining nodes their quorum.

use client::peers::send_request;
use corosync_conf::TieBreaker;
use pcs::cluster::protocol::{QuorumState, Request};
use status::live::LiveInfo;

use super::{Fields, HostsError, LOCAL_TIMEOUT, node_names, peers, run};
use crate::Session;
use crate::votes::Votes;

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
        self.require_votes_without(&state, &[local])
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
            return self.require_votes_without(&state, leaving);
        }
        Ok(())
    }

    /// Fails if the other nodes have too few votes and do not win a tie. pcsd does not report the
    /// tie breaker, so it counts only if the local node daemon responds.
    fn require_votes_without(
        &self,
        state: &QuorumState,
        leaving: &[String],
    ) -> Result<(), HostsError> {
        let wins_tie = || {
            let breaker = self.host().corosync_conf().ok()?.quorum.auto_tie_breaker?;
            let info = self.host().endpoint.connect().ok()?.info().ok()?;
            Some(rest_wins_tie(&info, &breaker, leaving))
        };
        match refuse(state, leaving) {
            Err(_) if wins_tie() == Some(true) => Ok(()),
            result => result,
        }
    }
}

/// Returns `true` if the members that stay are a half that keeps quorum by `auto_tie_breaker`.
fn rest_wins_tie(info: &LiveInfo, breaker: &TieBreaker, leaving: &[String]) -> bool {
    let stays = |name: &str, is_member: bool| is_member && leaving.iter().all(|one| one != name);
    let votes = Votes::of_cluster(info, breaker, stays);
    // A half has no quorum while a voter is missing that its daemons have not seen. The status
    // shows that only for members.
    let is_seen = |name: &String| info.nodes.iter().any(|node| node.name == *name && node.member);
    info.quorate
        && votes.wins_tie_breaker
        && votes.can_recover()
        && info.log.voters.iter().all(is_seen)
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
    use status::live::LiveNode;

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
    fn the_half_with_the_tie_breaker_keeps_quorum() {
        let mut info = LiveInfo { quorate: true, ..LiveInfo::default() };
        for id in 1..=4_u32 {
            let name = format!("n{id}");
            let node = serde_json::json!({"id": id, "name": name, "votes": 1,
                "member": true, "contact": "Local", "joins": 1, "links": []});
            info.membership.nodes.push(serde_json::from_value(node).unwrap());
            info.log.voters.push(name.clone());
            info.nodes.push(LiveNode { id, name, member: true, ..LiveNode::default() });
        }
        let quorum = &mut info.membership.quorum;
        (quorum.expected, quorum.needed, quorum.auto_tie_breaker) = (4, 3, true);
        let wins = |info: &LiveInfo, leaving: &[&str]| {
            let leaving: Vec<String> = leaving.iter().map(|&name| name.to_owned()).collect();
            rest_wins_tie(info, &TieBreaker::Lowest, &leaving)
        };
        assert!(wins(&info, &["n3", "n4"]));
        assert!(!wins(&info, &["n1", "n2"]) && !wins(&info, &["n2", "n3", "n4"]));
        (info.membership.nodes[3].member, info.nodes[3].member) = (false, false);
        assert!(!wins(&info, &["n3"]), "n4 may not have been seen");
        info.log.voters.pop();
        assert!(wins(&info, &["n3"]));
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
