//! Notices that this node has lost its storage, although the cluster takes it for unfenced.
//!
//! The node then deletes the marks of its unfencing. The DC stops its resources and unfences it.

use crmd::core::attributes::{self, SetAttribute};
use crmd::core::interface::Duty;
use crmd::core::{Now, marks_unfencing};
use membership::core::rules::Fate;
use model::NodeId;

use super::node_core::NodeCore;

impl NodeCore {
    /// Deletes the marks of this node's unfencing, once for each sign that it was cut off.
    ///
    /// Unless the device names a missing disk, its refusal may have other causes, and counts only while
    /// nothing runs here. It must never help this node against an absent one that may be serving.
    pub(super) fn check_storage_access(&mut self, now: Now) {
        if !self.policy.unfencing {
            return;
        }
        let me = self.settings.me;
        let refused = self.fencer.refused_fencing();
        let is_certain = self.fencer.lacks_disk();
        if let Some(id) = refused
            .filter(|id| !is_certain && self.absent_nodes().is_empty() && self.fencer.is_done(*id))
        {
            // Another member still had its access, and no node is left that could hide a fencing.
            self.sightings.note_lost_access(id);
        }
        let refused = refused.filter(|_| {
            (is_certain || !self.controller.may_use_storage(me)) && !self.may_absent_node_serve()
        });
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

    /// Doubts the absent nodes if one of them has connected to a remote node. If it has cut this
    /// partition off, the remote node would start resources for both.
    pub(super) fn doubt_after_displacement(&mut self, now: Now) {
        let decides = self.policy.unfencing && self.duty() == Duty::Dc;
        let displaced = self.controller.displaced_remotes().take_while(|_| decides).collect();
        if self.sightings.note_displaced(displaced) {
            self.doubt_absent_nodes(now);
        }
    }

    /// Tells a new coordinator that starts resources which members are cut off without a record.
    pub(super) fn publish_cut_off_members(&mut self, now: Now) {
        let applies = self.starts_without_log() && self.policy.unfencing;
        for member in self.view.members.values().filter(|_| applies).cloned().collect::<Vec<_>>() {
            if let Some(proof) = self.fencer.proof(&self.target(member.name.as_str())) {
                let (node, boot, proof) = (member.id, Some(member.boot), proof.to_owned());
                self.notify_controller(now, crmd::core::Event::Fenced { node, boot, proof });
            }
        }
    }

    /// Returns `true` if `node` is a member or a connected remote node.
    pub(super) fn is_here(&self, node: NodeId) -> bool {
        self.view.members.contains_key(&node)
            || self.controller.remote_boots().any(|one| one.0 == node)
    }

    /// Returns the reason why an operator must not unfence a node: a second copy of a resource could
    /// get the storage.
    pub(super) fn unfencing_refusal(&self, node: NodeId) -> Option<String> {
        let name = self.name_of(node);
        let is_here = self.is_here(node);
        let was_cut_off = format!(
            "{name} was cut off from its storage or network and may still run resources that are active \
             elsewhere; reboot {name}, and the cluster unfences it"
        );
        let mut missing = self.absent_nodes();
        missing.retain(|one| !self.controller.is_arbitrator(*one));
        let applies = is_here && self.policy.unfencing;
        // Any other node may have cut this one off, so each must be off or have told what it knows.
        let is_witness = |other: NodeId| self.policy.unfencing && (is_here || other != node);
        let unfenced =
            missing.iter().find(|one| is_witness(**one) && self.fate(**one) == Fate::Unknown);
        let pings = &self.peers.pings;
        let unheard = self.others().into_iter().filter(|one| !pings.has_responded(*one));
        let silent =
            pings.silent_peers().chain(unheard).find(|one| is_witness(*one) && *one != node);
        // The log lacks the fencing by a coordinator, and this node's copy may be behind. A member
        // that was fenced is never probed, so its history proves nothing.
        let target = self.target(&name);
        let is_cut_off = self.controller.is_cut_off(node)
            || self.fencer.is_off(&target)
            || (self.fencer.may_be_cut_off(&target) && self.controller.may_write(node));
        if (applies && is_cut_off) || self.controller.must_stay_cut_off(node) {
            Some(was_cut_off)
        } else if !is_here && self.fencer.was_only_cut_off(node) {
            Some(format!(
                "{was_cut_off}. If it cannot join without that, switch it off, run 'pcs stonith confirm \
                 {name}' and repeat this command"
            ))
        } else if let Some(other) = silent.map(|one| self.name_of(one)) {
            Some(format!(
                "{other} does not respond, and may have cut {name} off; try again if a node has just \
                 started, or else run this command on a node that reaches the others"
            ))
        } else if let Some(other) = unfenced.map(|one| self.name_of(*one)) {
            Some(format!(
                "{other} is missing, and may have cut {name} off and be serving; run 'pcs stonith fence \
                 {other}', or switch it off and run 'pcs stonith confirm {other}'"
            ))
        } else {
            // Another node may lose this one at any time, and cut it off before the agent has acted.
            let has_rival = self.settings.nodelist.len() > 1 || node != self.settings.me;
            (applies && has_rival && self.controller.is_in_use(node)).then(|| {
                format!(
                    "{name} is in use, and unfencing it could undo a fencing that begins \
                     meanwhile; stop its resources with 'pcs node standby {name}' first, or reboot {name}"
                )
            })
        }
    }

    /// Returns `true` if a device has refused this node, and only its running resources keep it from
    /// being unfenced again.
    pub(super) fn may_lack_storage(&self) -> bool {
        let refused = self.fencer.refused_fencing();
        refused.is_some_and(|id| !self.sightings.lost_access().contains(&id))
            && self.policy.unfencing
            && !self.may_absent_node_serve()
    }

    fn may_absent_node_serve(&self) -> bool {
        self.absent_nodes().into_iter().any(|node| self.fate(node) == Fate::Unknown)
    }
}
