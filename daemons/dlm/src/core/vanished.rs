//! Remembers the lockspaces that the kernel has released without waiting for this daemon.
//!
//! The daemon must not end while the log lists one of them. A table that is older than the release
//! is outdated, or stems from another log and may never catch up. The DC tells the two apart.

use serde::{Deserialize, Serialize};

use model::lockspace::{Action, Instance, Request};

use super::link::Cluster;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Membership {
    lockspace: String,
    instance: Instance,
    /// The last change that this node has confirmed.
    confirmed: u64,
}

/// The memberships of this node that the log may still list, although the kernel has none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Vanished(Vec<Membership>);

impl Vanished {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn insert(&mut self, name: &str, instance: Instance, confirmed: u64) {
        self.0.push(Membership { lockspace: name.to_owned(), instance, confirmed });
    }

    /// Forgets the memberships for which the table is current. Call it only if no leave is under
    /// way. Returns `true` if there were any.
    pub(super) fn update(&mut self, cluster: &Cluster) -> bool {
        self.forget(|one| {
            let logged = cluster.table.instance(&one.lockspace, cluster.me, cluster.boot);
            cluster.table.change() >= one.confirmed || logged > Some(one.instance)
        })
    }

    /// Records that the log does not have `instance`. Returns `false` if that changes nothing.
    pub(super) fn note_absence(&mut self, name: &str, instance: Instance) -> bool {
        self.forget(|one| one.lockspace == name && one.instance == instance)
    }

    /// Returns a request for each membership that is newer than the table. It changes nothing, but
    /// the DC refuses it if the log lacks the membership.
    pub(super) fn inquiries(&self, cluster: &Cluster) -> Vec<Request> {
        let inquiry = |one: &Membership| Request {
            lockspace: one.lockspace.clone(),
            instance: one.instance,
            action: Action::Restart { after: 0 },
            is_orderly: false,
        };
        self.0.iter().filter(|one| cluster.table.change() < one.confirmed).map(inquiry).collect()
    }

    fn forget(&mut self, is_settled: impl Fn(&Membership) -> bool) -> bool {
        let before = self.0.len();
        self.0.retain(|one| !is_settled(one));
        self.0.len() != before
    }
}
