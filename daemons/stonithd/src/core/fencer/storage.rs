//! Tells from the history whether a node has access to its storage.
//!
//! The clocks of the coordinating nodes decide which of two operations was the later one.

use model::NodeId;

use super::Fencer;
use crate::core::context::cuts_storage;
use crate::core::device;
use crate::core::history::{Record, State};
use crate::core::request::{FencingId, Request, Target};

impl Fencer {
    /// Returns the successful operations on `node`, including those that are only on disk.
    fn done_to(&self, node: Option<NodeId>) -> impl Iterator<Item = &Record> {
        let history = &self.context.history;
        let all = history.all().chain(history.archive().records());
        all.filter(move |one| one.state == State::Done && one.request.target.node == node)
    }

    /// Returns the last of these operations that satisfies `counts`.
    fn last_done(&self, node: Option<NodeId>, counts: impl Fn(&Record) -> bool) -> Option<&Record> {
        self.done_to(node).filter(|one| counts(one)).max_by_key(|one| one.ended)
    }

    fn unfencings_of(&self, target: &Target) -> impl Iterator<Item = &Record> {
        let done = self.done_to(target.node);
        done.filter(|one| one.is_unfencing() && one.request.target.is_same(target))
    }

    /// Returns `true` if `record` is a fencing whose devices all leave its target running.
    pub fn only_cuts_off(&self, record: &Record) -> bool {
        record.request.action.ends_boot()
            && !record.devices.is_empty()
            && record.devices.iter().all(|device| self.context.catalog.unfences(device))
    }

    /// Returns `true` while an unfencing of this node is under way.
    pub fn is_being_unfenced(&self) -> bool {
        let mut open = self.context.history.open();
        open.any(|one| one.is_unfencing() && one.request.target.node == Some(self.me()))
    }

    /// Returns `true` while a member is unfencing `node` in the given boot.
    pub fn awaits_unfencing(&self, node: NodeId, boot: model::BootId) -> bool {
        self.context.in_progress().any(|record| {
            let target = &record.request.target;
            record.is_unfencing() && (target.node, target.boot) == (Some(node), Some(boot))
        })
    }

    /// Returns `true` if `target` was cut off from its storage during its given boot and no known
    /// unfencing has followed, even if that fencing no longer counts as a proof.
    pub fn may_be_cut_off(&self, target: &Target) -> bool {
        let (history, catalog) = (&self.context.history, &self.context.catalog);
        let own = history
            .all()
            .filter(|one| one.state == State::Done && one.request.target.is_same(target));
        let last = own.filter(|one| cuts_storage(catalog, one)).max_by_key(|one| one.ended);
        last.is_some_and(|one| one.request.action.ends_boot())
    }

    /// Returns `true` if `target` was unfenced in its given boot, by devices that have not changed since,
    /// and no fencing is known to have followed.
    pub fn was_unfenced(&self, target: &Target) -> bool {
        let is_unchanged = |(id, then): (&String, &String)| {
            self.context.catalog.device(id).is_some_and(|one| device::digest(one) == *then)
        };
        self.unfencings_of(target).any(|one| one.parameters.iter().all(is_unchanged))
            && self.late_cut(target).is_none()
    }

    /// Returns `true` if the last successful fencing of `node` has left it running, and neither an
    /// unfencing nor a confirmation has followed.
    pub fn was_only_cut_off(&self, node: NodeId) -> bool {
        self.last_done(Some(node), |_| true).is_some_and(|last| self.only_cuts_off(last))
    }

    /// Returns the fencing that has cut `target` off after the unfencing of its given boot. It may be
    /// meant for an earlier boot, because a device does not tell boots apart.
    pub fn late_cut(&self, target: &Target) -> Option<FencingId> {
        let is_storage = |one: &Record| cuts_storage(&self.context.catalog, one);
        let last = self.last_done(target.node, is_storage)?;
        let is_late = last.request.action.ends_boot() && self.unfencings_of(target).any(is_storage);
        is_late.then_some(last.id)
    }

    /// Returns the fencing that has cut `target` off from its storage or network during its given
    /// boot, unless that was undone.
    pub fn storage_fencing(&self, target: &Target) -> Option<&Record> {
        let (history, catalog) = (&self.context.history, &self.context.catalog);
        let is_match = |record: &&Record| {
            (record.request.target.node, record.request.target.boot) == (target.node, target.boot)
        };
        let returned = history.returned().filter(is_match);
        history
            .proof_of(target)
            .into_iter()
            .chain(returned)
            .find(|record| cuts_storage(catalog, record))
    }

    /// Returns `true` if a cluster has unfenced `target` after `since` and after its last fencing.
    pub fn was_unfenced_since(&self, target: &Target, since: model::WallTime) -> bool {
        let counts = |record: &Record| {
            let Request { target: theirs, action, by_cluster, .. } = &record.request;
            theirs.boot == target.boot
                && (action.ends_boot() || (*by_cluster && record.is_unfencing()))
        };
        self.last_done(target.node, counts)
            .is_some_and(|last| last.is_unfencing() && last.ended > Some(since))
    }
}
