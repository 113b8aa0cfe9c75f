//! Checks that stopping or removing nodes does not cost the remaining nodes their quorum.

use client::peers::{Fields, PcsdResponse, RemoteHost, send_request};
use pcs::cluster::protocol::{QuorumState, Request};

use crate::context::{Cli, Context, fail};
use crate::hosts;

/// Fails if stopping this node would cost the other nodes their quorum.
pub(super) fn refuse_for_this_node(context: &Context) -> Cli {
    // If the local node cannot report its quorum state, assume that stopping it costs no vote.
    let Ok(body) = hosts::local(Request::GetQuorumInfo, Fields::new(), hosts::LOCAL_TIMEOUT) else {
        return Ok(());
    };
    let Ok(state) = serde_json::from_str::<QuorumState>(&body) else { return Ok(()) };
    let Some(local) = state.local.clone() else { return Ok(()) };
    if state.takes_tie_breaker && state.members.len() == 2 {
        // Query the remaining node, because only it knows whether its version takes over the tie
        // breaker.
        return refuse_for_names(context, &[local]);
    }
    refuse(&state, &[local])
}

/// Fails if stopping the `leaving` nodes would cost the other nodes their quorum.
pub(super) fn refuse_for(context: &Context, leaving: &[RemoteHost]) -> Cli {
    let names: Vec<String> = leaving.iter().map(|peer| peer.name.clone()).collect();
    refuse_for_names(context, &names)
}

fn refuse_for_names(context: &Context, leaving: &[String]) -> Cli {
    let Ok(conf) = hosts::local_conf(context) else { return Ok(()) };
    let known = hosts::known_hosts()?;
    let mut peers = hosts::peers(&known, &hosts::node_names(&conf)).unwrap_or_default();
    // Any node can report the quorum state, but prefer those that stay.
    peers.sort_by_key(|peer| leaving.contains(&peer.name));
    let nothing = Fields::new();
    for peer in &peers {
        let asked = send_request(peer, Request::GetQuorumInfo, &nothing, hosts::LOCAL_TIMEOUT);
        let Ok(PcsdResponse { body, .. }) = hosts::run(asked)? else { continue };
        let Ok(state) = serde_json::from_str::<QuorumState>(&body) else { continue };
        return refuse(&state, leaving);
    }
    Ok(())
}

fn refuse(state: &QuorumState, leaving: &[String]) -> Cli {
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
    let node = if leaving.len() == 1 { "node" } else { "node(s)" };
    fail(format!("Stopping the {node} will cause a loss of the quorum, use --force to override"))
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
    fn who_is_away_already_takes_no_quorum_along() {
        // After `pcs quorum recover b c`, the node is quorate with fewer votes than normally
        // required.
        let survivor = state(&[("a", 1)], 2);
        assert!(may_stop(&survivor, &["b", "c"]));
        assert!(may_stop(&survivor, &[]), "their hosts do not answer");
    }
}
