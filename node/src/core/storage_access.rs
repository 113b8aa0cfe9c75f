//! Notices that this node has lost its storage, although the cluster takes it for unfenced.
//!
//! The node then deletes the marks of its unfencing. The DC stops its resources and unfences it.

use crmd::core::attributes::{self, SetAttribute};
use crmd::core::{Now, marks_unfencing};
use membership::core::rules::Fate;
use model::NodeId;

use super::node_core::NodeCore;

impl NodeCore {
    /// Deletes the marks of this node's unfencing, once for each sign that it was cut off.
    ///
    /// A refusal by the device may have other causes, so it restarts no resource. Neither does it
    /// count while an absent node may be serving, which the device should keep ahead.
    pub(super) fn check_storage_access(&mut self, now: Now) {
        if !self.policy.unfencing {
            return;
        }
        let me = self.settings.me;
        let refused = self
            .fencer
            .refused_fencing()
            .filter(|_| !self.controller.may_use_storage(me) && !self.may_absent_node_serve());
        let signs = [refused, self.fencer.late_cut(&self.target(&self.name_of(me)))];
        if !signs.into_iter().flatten().any(|id| self.sightings.note_lost_access(id)) {
            return;
        }
        let marks =
            self.attributes.all().filter(|one| one.node == me && marks_unfencing(&one.name));
        for name in marks.map(|one| one.name.clone()).collect::<Vec<_>>() {
            let (set, value, dampening_ms) = (None, None, None);
            let request = SetAttribute { node: me, set, name, value, dampening_ms, private: false };
            self.notify_attributes(now, attributes::Event::Set(request));
        }
    }

    /// Returns `true` if an operator's unfencing could give the storage to a second copy of a
    /// resource.
    pub(super) fn is_unfencing_unsafe(&self, node: NodeId) -> bool {
        let is_cut_off = || {
            let cut = self.fencer.storage_fencing(&self.target(&self.name_of(node)));
            cut.is_some_and(|record| self.fencer.only_cuts_off(record))
        };
        self.controller.must_stay_cut_off(node)
            || match self.absent_nodes().contains(&node) {
                true => is_cut_off(),
                false => {
                    self.policy.unfencing
                        && self.controller.may_use_storage(node)
                        && self.may_absent_node_serve()
                }
            }
    }

    fn may_absent_node_serve(&self) -> bool {
        self.absent_nodes().into_iter().any(|node| self.fate(node) == Fate::Unknown)
    }
}
