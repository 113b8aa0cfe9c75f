//! Gives [`lockspaces`] its facts, and carries out its effects.

use std::collections::BTreeSet;
use std::net::IpAddr;

use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use crmd::core::{self as controller, Now};
use dlm::core::report::Report;
use membership::core::quorum::EvenSplit;
use membership::raft;
use model::NodeId;
use model::journal::{JournalEntry, JournalEvent};
use model::quorum_device::DeviceVote;
use status::lockspaces::Lockspace;

use super::host_facts::HostFacts;
use super::interface::Output;
use super::lockspaces::{self, Effect, Event, Facts};
use super::message::PeerMessage;
use super::node_core::NodeCore;
use super::state::Pending;
use super::store;

/// Builds the facts. Unlike a method, a macro leaves the state machine free to be borrowed mutably.
macro_rules! facts {
    ($core:ident) => {
        Facts {
            settings: &$core.settings,
            view: &$core.view,
            store: &$core.store,
            consensus: &$core.consensus,
            controller: &$core.controller,
            peer_reports: &$core.peers.reports,
            policy: &$core.policy,
            attributes: &$core.attributes,
            fencer: &$core.fencer,
            journal: &$core.journal,
            requests: &$core.log.requests,
            duty: $core.duty(),
            dc: $core.dc(),
            decides_lockspaces: $core.decides_lockspaces(),
            fenced_holders: $core.fenced_holders(),
        }
    };
}

impl NodeCore {
    pub(super) fn notify_lockspaces(&mut self, now: Now, event: Event, out: &mut Vec<Output>) {
        let mut effects = Vec::new();
        self.lockspaces.handle(now, &facts!(self), event, &mut effects);
        for effect in effects {
            self.handle_lockspace_effect(now, effect, out);
        }
    }

    pub(super) fn report_links_to_lockspaces(
        &mut self,
        now: Now,
        host: &HostFacts,
        out: &mut Vec<Output>,
    ) {
        let holders = self.store.lockspaces().holders().map(|(node, _)| node);
        let holders = holders.filter(|node| !host.needed_voters.contains(*node));
        let spare_nodes: BTreeSet<NodeId> =
            holders.filter(|node| self.has_quorum_without(&BTreeSet::from([*node]))).collect();
        let vote = host.device.as_ref().and_then(|device| device.vote);
        let lacks_device_vote = *self.small_quorum.even_split() == EvenSplit::ByDevice
            && vote != Some(DeviceVote::Granted);
        let event = Event::Links { links: host.links.clone(), spare_nodes, lacks_device_vote };
        self.notify_lockspaces(now, event, out);
    }

    fn handle_lockspace_effect(&mut self, now: Now, effect: Effect, out: &mut Vec<Output>) {
        match effect {
            Effect::Dlm(message) => out.push(Output::Dlm(message)),
            Effect::Send { to, message } => self.send(to, PeerMessage::Lockspaces(message), out),
            Effect::CheckDoubts { from, request } => {
                let has_doubt = self.has_doubted_record();
                self.notify_lockspaces(now, Event::DoubtsChecked { from, request, has_doubt }, out);
            }
            Effect::Propose(entry) => {
                let data = store::encode(&Entry::Lockspace(entry.clone()));
                let id = self.log.requests.open(Pending::Lockspace(entry));
                self.notify_lockspaces(now, Event::PublishHolders, out);
                self.notify_consensus(now, raft::Event::Propose { id, data });
            }
            Effect::LockHolders(nodes) => {
                self.notify_controller(now, controller::Event::LockHolders(nodes));
            }
            Effect::Share { name, value } => {
                self.set_private_attribute(now, self.settings.me, name, value)
            }
            Effect::Record(event) => {
                let what = JournalEvent::Lockspace(event);
                self.record_event(JournalEntry { time: now.wall, what }, out);
            }
            Effect::Warn(text) => out.push(Output::Warn(text)),
            Effect::RequestFencing { warning } => {
                self.record_local_warning(now, warning, out);
                self.request_termination(now, self.settings.me);
            }
            Effect::LeaveAsLost => self.leave_as_lost(now, out),
            Effect::Continue(event) => self.notify_lockspaces(now, event, out),
        }
    }

    fn decides_lockspaces(&self) -> bool {
        self.duty() == Duty::Dc && !self.jobs.is_behind() && !self.is_dc_unconfirmed()
    }

    fn fenced_holders(&self) -> Vec<NodeId> {
        let holders = self.store.lockspaces().holders().map(|(node, _)| node);
        holders.filter(|node| self.fencing_proof(*node).is_some()).collect()
    }

    fn has_doubted_record(&self) -> bool {
        let mut records =
            self.settings.nodelist.keys().filter_map(|node| self.store.records().get(node));
        records.any(|record| self.is_doubted(record))
    }

    /// Returns the lockspaces, sorted by name.
    pub fn lockspaces(&self, now: Now) -> Vec<Lockspace> {
        self.lockspaces.overview(now, &facts!(self))
    }

    /// Returns the last report of the local `dlm_controld`, or `None` if it is not connected.
    pub fn dlm_report(&self) -> Option<&Report> {
        self.lockspaces.dlm_report()
    }

    /// Returns the address with which this node is a member of lockspaces in this boot. They keep
    /// running with it if the name of the first link does not resolve after a restart of the daemon.
    pub fn dlm_address(&self) -> Option<IpAddr> {
        let host = self.store.lockspaces().hosts().get(&self.settings.me)?;
        self.has_lockspace().then_some(host.address)
    }

    /// Returns `true` if this node is a member of a lockspace in this boot.
    pub(super) fn has_lockspace(&self) -> bool {
        lockspaces::has_lockspace(&self.store, &self.settings)
    }
}
