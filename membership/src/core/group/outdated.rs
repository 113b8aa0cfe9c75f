//! Keeps a node from claiming quorum by settings that a peer's newer corosync.conf has replaced.
//!
//! Two partitions that ask different quorum devices, or break a tie by different rules, could both
//! have quorum and fence each other. So a node remembers newer settings after it has lost the peer
//! that announced them.

use std::collections::BTreeMap;

use model::NodeId;

use super::super::beat::Heartbeat;
use super::super::event::GroupConf;
use super::super::log_claim::Share;
use super::Group;

/// The peers with newer quorum settings, each with its `config_version` and quorum digest.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct NewerSettings(BTreeMap<NodeId, (u64, u64)>);

fn supersedes((version, digest): (u64, u64), conf: &GroupConf) -> bool {
    version > conf.version && digest != conf.quorum_digest
}

impl NewerSettings {
    /// Records the settings of a peer. A peer that leaves in order does not compete for quorum.
    pub(super) fn note(&mut self, heartbeat: &Heartbeat, conf: &GroupConf) {
        let theirs = heartbeat.quorum_digest.map(|digest| (heartbeat.conf_version, digest));
        match theirs.filter(|theirs| supersedes(*theirs, conf) && !heartbeat.leaving) {
            Some(theirs) => self.0.insert(heartbeat.from, theirs),
            None => self.0.remove(&heartbeat.from),
        };
    }
}

impl Group {
    /// Compares the settings of all peers, present or lost, with the local ones.
    pub(super) fn compare_quorum_settings(&mut self) {
        let conf = &self.conf;
        self.newer
            .0
            .retain(|node, theirs| conf.nodes.contains_key(node) && supersedes(*theirs, conf));
        for contact in self.peers.values().filter_map(|peer| peer.contact.as_ref()) {
            self.newer.note(&contact.last, conf);
        }
    }

    /// Returns a peer that has newer quorum settings.
    pub(in crate::core) fn outdated_by(&self) -> Option<NodeId> {
        self.newer.0.keys().next().copied()
    }

    /// Returns `true` if only outdated settings could give quorum to the current view.
    pub(in crate::core) fn depends_on_outdated_settings(&self) -> bool {
        let (Some(installed), Some(_)) = (&self.installed, self.outdated_by()) else {
            return false;
        };
        let (members, votes) = (&installed.stamp.members, self.conf.votes());
        let present: u32 = members.iter().filter_map(|node| votes.get(node)).sum();
        let is_vouched_for = |node: &NodeId| {
            let contact = self.peers.get(node).and_then(|peer| peer.contact.as_ref());
            self.newer.0.contains_key(node) && contact.is_none_or(|contact| contact.last.quorate)
        };
        present <= votes.values().sum::<u32>() / 2
            && installed.ballot.share() != Some(Share::Everything)
            && !members.iter().any(is_vouched_for)
    }
}
