//! Keeps the watchdogs of remote nodes fed while half of the cluster fences the other half.
//!
//! That half has no DC meanwhile, so it cannot replace a lost router. In a pair, it may not even
//! grant leases on its own connections. Its coordinator therefore *bridges* the time: it visits each
//! remote node that has a watchdog, and grants a lease that counts from the previous visit.
//!
//! # The safety argument
//!
//! A remote node may count as off by its watchdog only after every node that could have granted it a
//! lease is confirmed off, lacks quorum, or refuses. The fencer waits for a whole lease and the
//! watchdog's timeout. The wait begins at the latest of three times: when its partition gained
//! quorum, when that lost a member, and when the remote node last counted as connected.
//!
//! - A coordinator without quorum grants nothing, just like a router. The first two times cover it.
//! - Both nodes of a split pair have quorum, and each bridges until the other one has fenced it. So
//!   every remote node counts as connected on every member of a half, until that half has continued
//!   without the other one. That needs the confirmation that the other half is off.
//! - The same rule covers the coordinator of the fencer's own half, which stops at that
//!   confirmation. It also refuses a remote node that is being fenced.
//!
//! A node does not bridge if the other half might not wait in this way:
//!
//! - A voter or a member runs an earlier version.
//! - This node has not been a voter under a leader since it started, or since it last met the other
//!   half. That half may have continued without it long ago.
//! - A device cuts nodes off from their storage. This node would keep running after its fencing.

use crmd::core::Now;
use crmd::core::interface::Duty;
use model::NodeId;

use super::Remotes;
use super::interface::{Effect, Facts};
use crate::core::remote_io::{Errand, RemoteOutput};

/// The time limit of a visit. A later stamp would be worth little.
const VISIT_MS: u64 = 3_000;

impl Remotes {
    /// Returns `true` if this node extends leases by visits.
    pub(in crate::core) fn bridges_leases(&self, facts: &Facts<'_>) -> bool {
        self.bridge.is_open()
            && facts.duty == Duty::Coordinator
            && facts.awaits_lost_voter
            && !facts.policy.unfencing
            && facts
                .store
                .records()
                .values()
                .any(|one| one.name.is_some() && one.watchdog.is_some())
            && facts.lost_voters.as_ref().is_some_and(|missing| {
                let mut all = missing.iter().chain(facts.view.members.keys());
                all.all(|node| facts.knows_visits(*node))
            })
    }

    /// Updates this node's right to bridge.
    pub(super) fn update_bridge(&mut self, facts: &Facts<'_>) {
        self.bridge.note_view(facts.view);
        let is_followed = |leader: NodeId| {
            facts.view.members.contains_key(&leader) && facts.roster().shares_log(leader)
        };
        if let Some(missing) = facts.lost_voters.clone() {
            self.bridge.note_loss(missing);
        } else if !self.bridge.is_ready()
            && facts.leadership.leader.is_some_and(is_followed)
            && facts.consensus.has_voter_majority()
            && facts.consensus.voters().contains(&facts.settings.me)
        {
            self.bridge.note_leader();
        }
    }

    /// Visits each remote node that has a watchdog and is not being fenced, if that is due.
    pub(super) fn bridge_leases(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        if !self.bridges_leases(facts) {
            return;
        }
        let Some(mut stamps) = self.bridge.take_due(now.monotonic) else { return };
        for record in facts.store.records().values() {
            let Some(name) = record.watchdog.and(record.name.as_ref()) else { continue };
            if !record.may_run() || facts.fencer.targets().any(|one| one.name == name.as_str()) {
                continue;
            }
            let Some(endpoint) = facts.endpoint_of(now, name) else { continue };
            let grant = stamps.remove(name).filter(|stamp| stamp.boot == record.boot);
            let errand = Errand::Lease(name.clone());
            let visit = RemoteOutput::Visit { errand, endpoint, grant, limit_ms: VISIT_MS };
            out.push(Effect::Remote(visit));
        }
    }
}

impl Facts<'_> {
    /// Returns `true` if the coordinator of this half, or of the other one, may extend leases.
    pub(super) fn may_be_bridged(&self) -> bool {
        let is_half = 2 * self.view.members.len() <= self.settings.nodelist.len();
        self.lost_voters.is_some()
            || (is_half && self.view.quorate && !self.consensus.has_voter_majority())
    }
}
