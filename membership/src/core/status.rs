//! Builds the membership status shown by the tools.

use std::collections::BTreeMap;

use model::group::{ContactState, GroupStatus, LinkStatus, NodeStatus};
use model::{Monotonic, NodeId};

use super::event::Warning;
use super::group::Group;

impl Group {
    /// Returns the membership status as seen by this node.
    pub fn status(&self, now: Monotonic) -> GroupStatus {
        let conf = &self.conf;
        let name = |node| conf.name_of(node);
        let view = self.installed.as_ref();
        GroupStatus {
            cluster_name: conf.cluster_name.clone(),
            transport: conf.transport.as_str().to_owned(),
            local: self.me.node.0,
            view: view.map(|installed| installed.stamp.number),
            quorum: self.quorum.clone(),
            explanation: match view {
                Some(_) if self.depends_on_outdated_settings() => {
                    "not quorate: the quorum settings in this node's corosync.conf are outdated"
                        .into()
                }
                Some(_) => self.quorum.explain(name),
                None => {
                    "not quorate: this node has just started and is looking for the other nodes"
                        .into()
                }
            },
            nodes: conf.nodes.keys().filter_map(|id| self.node_status(now, *id)).collect(),
            token_ms: conf.token_ms,
            longest_pause_ms: self.pauses.longest_ms(),
            real_time: false,
            warnings: Vec::new(),
            device: None,
        }
    }

    /// Returns by how many milliseconds a peer's token is longer than this node's, for the peers
    /// where it is. They are lost that much later.
    pub fn longer_tokens(&self) -> BTreeMap<NodeId, u64> {
        let excess = |token_ms: u32| u64::from(token_ms).saturating_sub(self.conf.token_ms);
        let all = self.contacts().map(|(node, contact)| (node, excess(contact.last.token_ms)));
        all.filter(|(_, excess_ms)| *excess_ms > 0).collect()
    }

    /// Updates only the times since the last heartbeats in an earlier result of [`Self::status`].
    pub fn update_silences(&self, now: Monotonic, status: &mut GroupStatus) {
        for node in &mut status.nodes {
            let contact = self.peers.get(&node.id).and_then(|peer| peer.contact.as_ref());
            node.silent_ms = contact.map(|contact| now.since(contact.heard_at));
        }
    }

    /// Returns the warnings that currently apply.
    pub fn warnings(&self, now: Monotonic) -> Vec<Warning> {
        let outdated =
            self.outdated_by().map(|node| Warning::QuorumOutdated { by: self.conf.name_of(node) });
        self.warned.current(now).cloned().chain(outdated).collect()
    }

    fn node_status(&self, now: Monotonic, id: NodeId) -> Option<NodeStatus> {
        let conf = self.conf.nodes.get(&id)?;
        let peer = self.peers.get(&id);
        let local = id == self.me.node;
        let contact = peer.and_then(|peer| peer.contact.as_ref());
        let up =
            |link| local || peer.and_then(|peer| peer.links.get(link)).is_some_and(|link| link.up);
        let links = conf.addresses.iter().map(|(link, address)| LinkStatus {
            link: *link,
            address: address.clone(),
            up: up(link),
        });
        Some(NodeStatus {
            id,
            name: conf.name.to_string(),
            votes: contact.map_or(conf.votes, |contact| contact.last.votes),
            member: self.view().is_some_and(|view| view.members.contains_key(&id)),
            contact: match contact {
                _ if local => ContactState::Local,
                Some(contact) if contact.last.leaving => ContactState::Leaving,
                Some(contact) if contact.hears_us => ContactState::Mutual,
                Some(_) => ContactState::OneWay,
                // A peer that has never heard this daemon cannot complete the handshake.
                None if peer.is_some_and(|peer| peer.is_deaf(now)) => ContactState::OneWay,
                None => ContactState::Silent,
            },
            unreadable: self.warned.current(now).any(
                |known| matches!(known, Warning::Unreadable { node, .. } if *node == conf.name.as_str()),
            ),
            silent_ms: contact.map(|contact| now.since(contact.heard_at)),
            boot: if local { Some(self.me.boot) } else { contact.map(|contact| contact.boot) },
            incarnation: if local {
                Some(self.me.incarnation)
            } else {
                contact.map(|contact| contact.incarnation)
            },
            conf_version: if local {
                Some(self.conf.version)
            } else {
                contact.map(|contact| contact.last.conf_version)
            },
            joins: self.joins.get(&id).copied().unwrap_or(0),
            links: links.collect(),
        })
    }
}
