//! Invariant 1: a resource is never active on two nodes at once, according to the agents' actual
//! effects.
//!
//! Without fencing, nothing can guarantee this during a split. The check then resumes when the
//! cluster has settled, and by that time each second copy must have stopped. Invariants 2, 19 and 20
//! are suspended for the same time. If no member may connect to a remote node, the same applies, but
//! only to the resources that are active on that node.
//!
//! Exemption: a node without storage access does not count, because storage fencing leaves the node
//! running by design. [`unfencing`](super::unfencing) checks that access is not restored too early.
//!
//! The simulated operator also prevents three second copies, as `docs/recovery.md` and
//! `docs/safety.md` tell a real one to:
//! - If a missing node serves alone during a recovery command, the operator switches it off even
//!   after a successful storage fencing. Each side could otherwise unfence itself.
//! - The operator reboots a remote node that only the given-up changes have added. The recovered
//!   side does not know that node, and so cannot fence it.
//! - With only watchdogs, given-up hosts stay off until the faults end. They could otherwise boot
//!   behind a cut and serve, because a watchdog does not end a node that has quorum. With
//!   `no-quorum-policy=ignore`, so does a host that was confirmed off, because it needs no quorum.

use model::{NodeId, ResourceId};

use crate::host::Host;
use crate::world::World;

/// The time for which a reunited cluster may seem idle before it stops the second copies.
pub(crate) const REUNION_MS: u64 = 5_000;

/// Checks that `resource`, which has just become active on `here`, is not active on another node.
pub(crate) fn check(world: &World, resource: &ResourceId, here: NodeId) -> Result<(), String> {
    let counts = |host: &Host| host.has_storage && host.active.contains(resource);
    match world.all_hosts().find(|(id, host)| **id != here && counts(host)) {
        Some((there, _)) if world.find_host(here).is_some_and(counts) => Err(format!(
            "invariant 1: {resource} became active on n{here} while it is active on n{there}"
        )),
        Some(_) | None => Ok(()),
    }
}

/// Checks that no resource of a settled cluster is active twice.
pub(crate) fn check_all(world: &World) -> Result<(), String> {
    world.setting.resources().into_iter().try_for_each(|id| {
        match world.all_hosts().filter(|(_, host)| host.active.contains(id)).count() {
            0 | 1 => Ok(()),
            copies => Err(format!("invariant 1: {id} is active on {copies} nodes after a reunion")),
        }
    })
}

#[cfg(test)]
mod tests {
    use crate::host::Host;
    use crate::setting::Fencing;
    use crate::state::remotes::REMOTE;
    use crate::world::World;

    #[test]
    fn an_unreachable_remote_node_excuses_only_its_own_resources() {
        let mut world = World::settled(Fencing::Disabled, false);
        let mut host = Host::new(None, true);
        host.active.insert("a".into());
        world.remote_hosts.insert(REMOTE, host);
        world.causes.note_stranded(&[REMOTE]);
        for id in ["a", "b"] {
            world.record_exclusion_of(&id.into(), Err(id.to_owned()));
        }
        assert_eq!(world.failure.as_deref(), Some("b"));
    }
}
