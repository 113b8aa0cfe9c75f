//! The state that all components of the fencer read. Only [`super::Fencer`] modifies it.

use std::borrow::Cow;
use std::collections::BTreeSet;

use model::{Monotonic, NodeId};
use pengine::FenceDevice;

use super::catalog::Catalog;
use super::cluster::Cluster;
use super::history::{History, Record};
use super::interface::{Call, Now};
use super::request::{Action, FencingId, Request, Target};
use super::self_fencing::{SelfFencing, Verdict};

/// The time of the current event and the fencer's shared state.
#[derive(Clone, Debug)]
pub(super) struct Context {
    pub(super) now: Now,
    /// The time until which the membership view may be stale. See [`super::Event::Listen`].
    pub(super) view_stale_until: Monotonic,
    /// `true` if this node is an arbitrator. It has no agents, and may not reach the devices.
    pub(super) is_arbitrator: bool,
    /// See [`super::Event::KeepOff`].
    pub(super) kept_off: BTreeSet<NodeId>,
    pub(super) cluster: Cluster,
    pub(super) catalog: Catalog,
    pub(super) history: History,
    pub(super) self_fencing: SelfFencing,
}

impl Context {
    pub(super) fn new(me: NodeId) -> Self {
        Self {
            now: Now::default(),
            view_stale_until: Monotonic(0),
            is_arbitrator: false,
            kept_off: BTreeSet::new(),
            cluster: Cluster::new(me),
            catalog: Catalog::default(),
            history: History::default(),
            self_fencing: SelfFencing::default(),
        }
    }

    /// Checks whether the target's watchdog must have reset it by now.
    pub(super) fn watchdog_verdict(&self, target: &Target) -> Verdict {
        let name = &target.name;
        if self.catalog.trusts_watchdog(name) {
            self.self_fencing.verdict(self.now.monotonic, self.cluster.view(), target)
        } else {
            Verdict::Unknown(format!(
                "{name} is not in the pcmk_host_list of an enabled fence_watchdog"
            ))
        }
    }

    /// Returns a device with its parameter rules evaluated for this node.
    pub(super) fn local_device(&self, id: &str) -> Option<Cow<'_, FenceDevice>> {
        Some(self.catalog.device(id)?.on(&self.cluster.name_of(self.cluster.me())))
    }

    /// Returns the devices that this node may use, with their parameter rules evaluated for this
    /// node.
    pub(super) fn usable_devices(&self) -> impl Iterator<Item = Cow<'_, FenceDevice>> {
        let me = self.cluster.name_of(self.cluster.me());
        let devices = self.catalog.devices().iter();
        let allowed: Vec<&FenceDevice> =
            devices.filter(|one| !self.is_arbitrator && !one.forbidden_on.contains(&me)).collect();
        allowed.into_iter().map(move |one| one.on(&me))
    }

    /// Returns the unfinished fencings that are run by this node or another current member.
    pub(super) fn in_progress(&self) -> impl Iterator<Item = &Record> {
        self.history.open().filter(|record| self.cluster.is_present(record.id.by))
    }

    /// Returns `true` if an agent is fencing another boot of `target`, and may hit this one.
    pub(super) fn is_fencing_other_boot(&self, target: &Target) -> bool {
        self.in_progress().filter(|one| one.is_fencing() && !one.devices.is_empty()).any(|one| {
            one.request.target.is_named(&target.name) && !one.request.target.is_same(target)
        })
    }

    /// Returns `true` if the target of `request` counts as a member. The cluster admits no node
    /// while another boot of it is being fenced, and may ask only because it misses that node.
    pub(super) fn is_admitted(&self, request: &Request) -> bool {
        self.cluster.is_member(&request.target)
            && !(request.by_cluster && self.is_fencing_other_boot(&request.target))
    }

    /// Returns `true` if another fencing of the same node takes precedence over the fencing `id`. A
    /// fencing that is already using a device wins. Otherwise the one with the lower ID wins.
    ///
    /// Two fencings can exist if members that could not reach each other each started one.
    pub(super) fn has_rival(&self, id: FencingId) -> bool {
        let rank = |record: &Record| (record.devices.is_empty(), record.id);
        let Some(own) = self.history.get(id).filter(|own| own.is_fencing()) else {
            return false;
        };
        let target = &own.request.target;
        (own.devices.is_empty() && self.is_fencing_other_boot(target))
            || self.in_progress().any(|other| {
                other.is_fencing()
                    && other.request.target.is_same(target)
                    && rank(other) < rank(own)
            })
    }

    /// Returns `true` while the membership view may be stale because this node was stalled.
    pub(super) fn is_view_stale(&self) -> bool {
        self.now.monotonic < self.view_stale_until
    }

    /// Returns `true` if the target of a reboot must not get its power back yet.
    pub(super) fn must_stay_off(&self, request: &Request) -> bool {
        request.action == Action::Reboot
            && request.target.node.is_some_and(|node| self.kept_off.contains(&node))
    }

    /// Returns `true` if any member is fencing the node called `name`.
    pub(super) fn is_being_fenced(&self, name: &str) -> bool {
        self.in_progress().any(|record| record.is_fencing() && record.request.target.is_named(name))
    }

    /// Returns `true` if `call` switches a node on and is not a step of an `off` or `reboot`
    /// fencing.
    pub(super) fn is_unfencing(&self, call: &Call) -> bool {
        let record = self.history.get(call.fencing);
        call.action == Action::On && record.is_none_or(|record| !record.request.action.ends_boot())
    }
}

/// Returns `true` if this fencing used a device that only cuts off storage or network access and
/// leaves the target running.
pub(super) fn cuts_storage(catalog: &Catalog, record: &Record) -> bool {
    record.devices.iter().any(|device| catalog.unfences(device))
}
