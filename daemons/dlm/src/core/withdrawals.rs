//! Keeps the locks of a withdrawn file system from the other nodes until its journal is replayed.
//!
//! GFS2 withdraws after an error, and releases its lockspace with changes that are only in its
//! journal. Another kernel replays that journal in two cases: the member's host was removed, as after
//! a fencing, or the member was removed with `release_recover`, which older kernels lack. So:
//!
//! - A member sets `release_recover` unless the table shows that the leave was in order. A version
//!   that drops this information therefore causes a needless replay, never a missing one.
//! - Each member announces in its confirmations whether it can do so. If one cannot, the withdrawn
//!   node stays in the table and asks to be fenced.
//! - The kernel ignores `release_recover` if the member is back at the next start. So the withdrawn
//!   node joins again only after each member has started without it.
//! - A table that is older than the withdrawal is outdated, or stems from another log. Only a join
//!   tells the two apart, because a table that contains it is current. If a member is still awaited
//!   then, the node leaves again before it has confirmed the join, so no kernel starts with it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use model::NodeId;
use model::lockspace::{Action, Instance, Request};

use super::link::{Cluster, Message};

/// The manner in which a program has released a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Departure {
    /// The program has nothing to replay.
    Orderly,
    /// The program may have withdrawn, on a kernel that asks the other file systems for the replay
    /// by itself. Only kernels with `release_recover` may ignore that, so no fencing is needed.
    Unspecified,
    /// The journal must be replayed (`RELEASE_RECOVER=1`).
    Withdrawal,
}

/// The next step of a node that wants to join a lockspace.
#[derive(Debug)]
pub(super) enum Admission {
    Join,
    /// Wait until these members have started without this node.
    Wait(Vec<NodeId>),
    /// Send this request. Its refusal proves that the log no longer has the former membership.
    Inquire(Request),
}

/// A membership of this node that has not ended in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Withdrawal {
    pub(super) instance: Instance,
    /// The last change that this node has confirmed. An older table proves nothing, unless it has
    /// a later join of this node.
    pub(super) confirmed: u64,
    /// The members that may still run with this node, with the change that added each.
    pub(super) members: BTreeMap<NodeId, u64>,
    /// The members that can set `release_recover`.
    pub(super) replayers: BTreeSet<NodeId>,
}

impl Withdrawal {
    /// Returns the members that would take over the locks without a replay.
    fn blockers(&self) -> impl Iterator<Item = NodeId> {
        self.members.keys().copied().filter(|node| !self.replayers.contains(node))
    }

    /// Returns `true` if the table has this membership, or `None` if the table is outdated.
    fn is_logged(&self, name: &str, cluster: &Cluster) -> Option<bool> {
        let instance = cluster.table.instance(name, cluster.me, cluster.boot);
        (cluster.table.change() >= self.confirmed).then_some(instance == Some(self.instance))
    }

    /// Forgets the members that the table has removed. Returns `false` if nothing is left to do.
    fn update(&mut self, name: &str, cluster: &Cluster) -> bool {
        self.members.remove(&cluster.me);
        if cluster.table.instance(name, cluster.me, cluster.boot) > Some(self.instance) {
            self.confirmed = self.confirmed.min(cluster.table.change());
        }
        let Some(is_logged) = self.is_logged(name, cluster) else { return true };
        let logged = cluster.table.lockspaces().get(name);
        self.members.retain(|node, since| {
            let member = logged.and_then(|lockspace| lockspace.members.get(node));
            member.is_some_and(|member| member.since == *since)
                && (is_logged || self.replayers.contains(node))
        });
        is_logged || !self.members.is_empty()
    }
}

/// The unfinished withdrawals of this node, by the name of the lockspace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Withdrawals(BTreeMap<String, Withdrawal>);

impl Withdrawals {
    /// Records the release of a lockspace.
    pub(super) fn begin(&mut self, name: &str, departure: Departure, mut withdrawal: Withdrawal) {
        // A lockspace that has never run had no locks.
        if withdrawal.members.is_empty() {
            return;
        }
        match departure {
            Departure::Orderly => return,
            Departure::Unspecified => {
                withdrawal.members.retain(|node, _| withdrawal.replayers.contains(node));
            }
            Departure::Withdrawal => {}
        }
        self.0.insert(name.to_owned(), withdrawal);
    }

    /// Follows the table. Returns `true` if anything has changed.
    pub(super) fn update(&mut self, cluster: &Cluster) -> bool {
        let before = self.0.clone();
        self.0.retain(|name, withdrawal| withdrawal.update(name, cluster));
        self.0 != before
    }

    /// Records that `node` no longer runs with `instance`. Returns `false` if that was known.
    pub(super) fn note_removal(&mut self, name: &str, instance: Instance, node: NodeId) -> bool {
        let withdrawal = self.0.get_mut(name).filter(|one| one.instance == instance);
        withdrawal.is_some_and(|one| one.members.remove(&node).is_some())
    }

    /// Records that the log does not have `instance`, so that no fencing can cause its replay.
    /// Returns `false` if that changes nothing.
    pub(super) fn note_absence(&mut self, name: &str, instance: Instance) -> bool {
        let withdrawal = self.0.get_mut(name).filter(|one| one.instance == instance);
        let Some(Withdrawal { members, replayers, .. }) = withdrawal else { return false };
        let before = members.len();
        members.retain(|node, _| replayers.contains(node));
        members.len() != before
    }

    /// Returns the request that ends a membership, or `None` if only a fencing may end it.
    pub(super) fn leave(&self, name: &str, instance: Instance) -> Option<Request> {
        let withdrawal = self.0.get(name).filter(|one| one.instance == instance);
        if withdrawal.is_some_and(|one| one.blockers().next().is_some()) {
            return None;
        }
        let is_orderly = withdrawal.is_none();
        Some(Request { lockspace: name.to_owned(), instance, action: Action::Leave, is_orderly })
    }

    /// Returns `true` if a member must start a lockspace without this node before it starts with it.
    pub(super) fn awaits_member(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(|one| !one.members.is_empty())
    }

    /// Returns the next step towards a new membership in a lockspace.
    pub(super) fn admission(&self, name: &str, cluster: &Cluster) -> Admission {
        let withdrawal = self.0.get(name).filter(|one| !one.members.is_empty());
        let Some(withdrawal) = withdrawal else { return Admission::Join };
        if withdrawal.is_logged(name, cluster).is_some() {
            return Admission::Wait(withdrawal.members.keys().copied().collect());
        }
        if withdrawal.blockers().next().is_none() {
            return Admission::Join;
        }
        // A join would end the former membership, which only a fencing may do.
        let (lockspace, instance) = (name.to_owned(), withdrawal.instance);
        let action = Action::Restart { after: withdrawal.confirmed };
        Admission::Inquire(Request { lockspace, instance, action, is_orderly: false })
    }

    /// Returns the questions for the awaited members. Older versions get none.
    pub(super) fn questions(&self) -> Vec<(NodeId, Message)> {
        let mut all = Vec::new();
        for (name, withdrawal) in &self.0 {
            let message =
                Message::Withdrawn { lockspace: name.clone(), instance: withdrawal.instance };
            let asked = withdrawal.members.keys().filter(|one| withdrawal.replayers.contains(*one));
            all.extend(asked.map(|node| (*node, message.clone())));
        }
        all
    }

    /// Returns the lockspaces that this node can leave only by a fencing, each with the members that
    /// cannot replay its journal otherwise.
    pub(super) fn unreplayable(&self, cluster: &Cluster) -> BTreeMap<String, Vec<NodeId>> {
        let logged = self.0.iter().filter(|(name, one)| one.is_logged(name, cluster) == Some(true));
        let all = logged.map(|(name, one)| (name.clone(), one.blockers().collect::<Vec<_>>()));
        all.filter(|(_, blockers)| !blockers.is_empty()).collect()
    }

    /// Returns `true` if a member keeps this node from leaving a lockspace.
    pub(super) fn is_blocked(&self) -> bool {
        self.0.values().any(|one| one.blockers().next().is_some())
    }
}
