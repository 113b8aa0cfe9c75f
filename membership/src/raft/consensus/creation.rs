//! Creates the replicated log.
//!
//! A node without a log cannot tell whether an absent node has one. So it creates one only after
//! `pcs cluster setup`, together with all other nodes, or on an operator's word.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

use super::Consensus;
use super::peers::Replica;
use super::phase::{Phase, Replacement};
use crate::raft::event::{Effect, Licence, RequestId};
use crate::raft::lineage;
use crate::raft::record::{Ancestor, Base, Hard, InternalState, Record, Snapshot, Voters};

/// The index of a new log's initial snapshot. Raft reserves index 0 for "no entry".
const INITIAL_INDEX: u64 = 1;

impl Consensus {
    /// Returns `true` if this node's log has not changed since it was created.
    pub(super) fn is_untouched(&self) -> bool {
        let Some(raw) = self.phase.raw() else { return false };
        !self.blank
            && self.own.lineage.len() == 1
            && raw.raft.raft_log.last_index() == INITIAL_INDEX
            && raw.raft.term == INITIAL_INDEX
            && raw.raft.vote == 0
    }

    /// Creates the log, with all nodes of corosync.conf as voters.
    ///
    /// `witnesses` holds each founding node's daemon run ID. Nodes with the same nodelist and
    /// `witnesses` create identical logs.
    pub(super) fn create_log(&mut self, witnesses: BTreeMap<u32, u64>, out: &mut Vec<Effect>) {
        let base = self.new_log(witnesses);
        self.replace(base.clone(), vec![Record::base(base)], Replacement::Born, out);
    }

    /// Returns the member that may create the log if an operator gives up the absent nodes. No member
    /// may have a log, and one must have a CIB to import. Only one member may do it, because the
    /// members have no session in which they could agree.
    pub fn creator_without_absent(&self) -> Option<NodeId> {
        let (blocking, members) = (self.nodes_blocking_creation(), &self.view.members);
        let has_offer = |node: &NodeId| self.offer_of(*node).flatten().is_some();
        let is_possible = matches!(self.phase, Phase::Empty)
            && self.is_listed()
            && !blocking.is_empty()
            && !blocking.iter().any(|node| self.is_present(*node))
            && (self.config.offer.is_some() || members.keys().any(has_offer));
        members.keys().copied().min().filter(|_| is_possible)
    }

    pub(super) fn may_create_without_absent(&self) -> bool {
        self.creator_without_absent() == Some(self.config.node)
    }

    /// Creates the log, and then promotes it, so that it outranks any log of the absent nodes. The
    /// other members are no witnesses, and copy the promoted log.
    pub(super) fn create_without_absent(
        &mut self,
        request: RequestId,
        licence: Licence,
        out: &mut Vec<Effect>,
    ) {
        let base = self.new_log(BTreeMap::from([(self.config.node.0, self.config.incarnation.0)]));
        let kind = Replacement::BornAlone { licence, request };
        self.replace(base.clone(), vec![Record::base(base)], kind, out);
    }

    fn new_log(&mut self, witnesses: BTreeMap<u32, u64>) -> Base {
        self.config.marked = false;
        let mut salt: Vec<Ancestor> = Vec::new();
        for node in &self.config.nodelist {
            let life = witnesses.get(&node.0).copied().unwrap_or(0);
            salt.push(Ancestor { by: node.0, salt: life, ..Ancestor::default() });
        }
        let ancestor = Ancestor {
            generation: 1,
            salt: lineage::digest(&salt),
            witnesses,
            ..Ancestor::default()
        };
        // Set `marker`, which states that every voter holds all earlier entries. That is trivially
        // true for an empty log.
        let own = InternalState { lineage: vec![ancestor], marker: 1, ..InternalState::default() };
        let voters = self.config.nodelist.iter().map(|node| u64::from(node.0)).collect();
        Base {
            hard: Some(Hard { term: INITIAL_INDEX, commit: INITIAL_INDEX, ..Hard::default() }),
            snapshot: Some(Snapshot {
                index: INITIAL_INDEX,
                term: INITIAL_INDEX,
                voters: Some(Voters { voters, ..Voters::default() }),
                own: Some(own),
                data: Vec::new(),
            }),
            start_index: INITIAL_INDEX,
            start_term: INITIAL_INDEX,
            entries: Vec::new(),
            store: self.make_store(),
            blank: false,
        }
    }

    /// Discards a newly created log because its creation did not complete on all nodes.
    pub(super) fn discard_new_log(&mut self, out: &mut Vec<Effect>) {
        tracing::info!(
            "the first start of the cluster did not include all nodes; this node waits for them again"
        );
        let records = vec![Record::base(Base::default())];
        self.replace(Base::default(), records, Replacement::Emptied, out);
    }

    /// Returns the nodes in corosync.conf that are not yet known to be present and without a log.
    /// Creating the log waits for them, unless `pcs cluster setup` left its one-time marker.
    pub(super) fn nodes_blocking_creation(&self) -> BTreeSet<NodeId> {
        let me = self.config.node;
        let ready = |node: &NodeId| {
            let greeting = self.peers.get(node).and_then(Replica::greeting);
            self.view.members.contains_key(node) && greeting.is_some_and(|g| g.lineage.is_empty())
        };
        let others = self.config.nodelist.iter().filter(|node| **node != me);
        others.filter(|node| !ready(node)).copied().collect()
    }

    /// Returns the daemon run ID of every node in corosync.conf, if they are all present and none
    /// has a log yet.
    pub(super) fn creation_witnesses(&self) -> Option<BTreeMap<u32, u64>> {
        if !self.is_listed() || !self.nodes_blocking_creation().is_empty() {
            return None;
        }
        let me = self.config.node;
        let life = |node: &NodeId| {
            if *node == me {
                return Some((node.0, self.config.incarnation.0));
            }
            Some((node.0, self.peers.get(node)?.incarnation()?))
        };
        self.config.nodelist.iter().map(life).collect()
    }

    /// Returns `true` if the log that this node created can never be created on all other nodes.
    ///
    /// This is the case if all nodes are present, none has used the log, and a node without a log
    /// is not in the daemon run that was recorded at creation. It is also the case if a crash has
    /// prevented the promotion of a log that was created without the absent nodes.
    pub(super) fn is_creation_incomplete(&self) -> bool {
        let me = self.config.node;
        if !self.is_untouched() || self.config.nodelist.is_empty() {
            return false;
        }
        let witnesses = self.own.lineage.first().map(|a| &a.witnesses);
        if witnesses.is_some_and(|all| all.keys().eq([&me.0])) && !self.is_sole_voter() {
            return true;
        }
        let mut lost = false;
        for node in self.config.nodelist.iter().filter(|node| **node != me) {
            let Some(peer) = self.peers.get(node).filter(|_| self.is_present(*node)) else {
                return false;
            };
            let Some(greeting) = peer.greeting() else { return false };
            if !greeting.lineage.is_empty() && !greeting.untouched {
                return false;
            }
            let counted = witnesses.and_then(|w| w.get(&node.0)).copied();
            lost |= greeting.lineage.is_empty() && counted != peer.incarnation();
        }
        lost
    }
}
