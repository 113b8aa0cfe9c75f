//! Invariant 27: no step of a key change makes a node refuse another, even if either restarts.
//!
//! A node that was off and was left out is exempt until it has got the key. The other invariants
//! judge what it does meanwhile.

use membership::key_change::Keys;
use model::NodeId;

use crate::world::World;

/// The age from which a heartbeat may be refused. Only a paused receiver sees such an old one.
const STALE_MS: u64 = 1_000;

/// Checks that the files and the daemon of each host accept the keys with which the others send.
pub(crate) fn check(world: &World) -> Result<(), String> {
    let state = &world.keys;
    let mut all: Vec<(NodeId, &Keys)> = Vec::new();
    for node in &state.included {
        let is_running = world.hosts.get(node).is_some_and(|host| host.core.is_some());
        let daemon = state.daemons.get(node).filter(|_| is_running).map(|daemon| &daemon.keys);
        all.extend(state.files.get(node).into_iter().chain(daemon).map(|keys| (*node, keys)));
    }
    for (sender, sent) in &all {
        let refuses = |keys: &Keys| keys.accepted().all(|key| *key != sent.current);
        if let Some((receiver, _)) = all.iter().find(|(_, keys)| refuses(keys)) {
            return Err(format!("invariant 27: n{receiver} does not accept the key of n{sender}"));
        }
    }
    Ok(())
}

/// Judges a heartbeat that `receiver` has refused. It may have been under way during a step.
pub(crate) fn check_refusal(
    world: &World,
    sender: NodeId,
    receiver: NodeId,
    sent_at: u64,
) -> Result<(), String> {
    if world.now < sent_at + STALE_MS
        && [sender, receiver].iter().all(|node| world.keys.included.contains(node))
    {
        return Err(format!("invariant 27: n{receiver} refuses a heartbeat of n{sender}"));
    }
    Ok(())
}
