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
use membership::core::rules::Fate;
use model::NodeId;

use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::remote_io::{Errand, RemoteOutput};

/// The time limit of a visit. A later stamp would be worth little.
const VISIT_MS: u64 = 3_000;

impl NodeCore {
    /// Returns `true` if this node extends leases by visits. See [`RemoteInput::Sound`].
    ///
    /// [`RemoteInput::Sound`]: crate::core::RemoteInput::Sound
    pub fn bridges_leases(&self) -> bool {
        self.remote_links.bridge.is_open()
            && self.duty() == Duty::Coordinator
            && self.is_survivor()
            && !self.policy.unfencing
            && self.store.records().values().any(|one| one.name.is_some() && one.watchdog.is_some())
            && self.lost_voters().is_some_and(|missing| {
                let mut all = missing.iter().chain(self.view.members.keys());
                all.all(|node| self.knows_visits(*node))
                    && missing.iter().any(|node| self.fate(*node) != Fate::Ended)
            })
    }

    /// Returns `true` if the coordinator of this half, or of the other one, may extend leases.
    pub(super) fn may_be_bridged(&self) -> bool {
        let is_half = 2 * self.view.members.len() <= self.settings.nodelist.len();
        self.lost_voters().is_some()
            || (is_half && self.view.quorate && !self.consensus.has_voter_majority())
    }

    /// Updates this node's right to bridge.
    pub(super) fn update_bridge(&mut self) {
        self.remote_links.bridge.note_view(&self.view);
        let is_followed =
            |leader: NodeId| self.view.members.contains_key(&leader) && self.shares_log(leader);
        if let Some(missing) = self.lost_voters() {
            self.remote_links.bridge.note_loss(missing);
        } else if !self.remote_links.bridge.is_ready()
            && self.leadership.leader.is_some_and(is_followed)
            && self.consensus.has_voter_majority()
            && self.consensus.voters().contains(&self.settings.me)
        {
            self.remote_links.bridge.note_leader();
        }
    }

    /// Visits each remote node that has a watchdog and is not being fenced, if that is due.
    pub(super) fn bridge_leases(&mut self, now: Now, out: &mut Vec<Output>) {
        if !self.bridges_leases() {
            return;
        }
        let Some(mut stamps) = self.remote_links.bridge.take_due(now.monotonic) else { return };
        for record in self.store.records().values() {
            let Some(name) = record.watchdog.and(record.name.as_ref()) else { continue };
            if !record.may_run() || self.fencer.targets().any(|one| one.name == name.as_str()) {
                continue;
            }
            let Some(endpoint) = self.endpoint_of(now, name) else { continue };
            let grant = stamps.remove(name).filter(|stamp| stamp.boot == record.boot);
            let errand = Errand::Lease(name.clone());
            let visit = RemoteOutput::Visit { errand, endpoint, grant, limit_ms: VISIT_MS };
            out.push(Output::Remote(visit));
        }
    }
}
