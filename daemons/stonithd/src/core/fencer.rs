//! The fencer of one node, which routes each event to the responsible component.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::{Incarnation, NodeId, View};
use pengine::FenceDevice;

use super::archive::Archive;
use super::clients::Clients;
use super::context::Context;
use super::discovery::Discovery;
use super::fencing::{Cancellation, Fencing, distrust_reason};
use super::handover::Handovers;
use super::history::{Record, State};
use super::interface::{Effect, Event, Message, Now};
use super::jobs::Jobs;
use super::outbox::Outbox;
use super::recent_returns::RecentReturns;
use super::request::{FencingId, Request, Target};
use super::self_fencing::{self, GuardedRemote, WatchdogGuarantee};

mod records;
mod requests;
mod storage;

/// The fencer of one node. It coordinates the fencings requested on this node, and runs fence
/// agents on behalf of any member.
#[derive(Clone, Debug)]
pub struct Fencer {
    context: Context,
    /// The fencings that this node coordinates. Each has an unfinished record in the history.
    fencings: BTreeMap<FencingId, Fencing>,
    discovery: Discovery,
    jobs: Jobs,
    handovers: Handovers,
    clients: Clients,
    recent_returns: RecentReturns,
    /// The number of the last fencing record that this node created. It starts at a higher value
    /// after each restart of the node daemon.
    last_number: u64,
    /// The nodes that were being fenced at the last [`Effect::TargetsChanged`].
    reported_targets: BTreeSet<NodeId>,
}

impl Fencer {
    /// Creates a fencer with no configuration or history. `seed` must be random.
    pub fn new(me: NodeId, incarnation: Incarnation, seed: u64) -> Self {
        Self {
            context: Context::new(me),
            fencings: BTreeMap::new(),
            discovery: Discovery::default(),
            jobs: Jobs::new(incarnation, seed),
            handovers: Handovers::default(),
            clients: Clients::default(),
            recent_returns: RecentReturns::default(),
            last_number: incarnation.0 << 20,
            reported_targets: BTreeSet::new(),
        }
    }

    /// Sets the token timeout, after which members declare a silent node lost.
    #[must_use]
    pub fn with_token(mut self, token_ms: u64) -> Self {
        self.context.cluster.set_token(token_ms);
        self
    }

    /// Handles one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Now, event: Event, out: &mut Vec<Effect>) {
        let out = &mut Outbox::new(self.me(), out);
        self.context.now = now;
        if let Some(config) = self.context.catalog.expired_config(now.wall) {
            self.configure(config, out);
        }
        match event {
            Event::Config(config) => self.configure(config, out),
            Event::Nodes(nodes) => self.context.cluster.set_nodes(nodes),
            Event::Arbitrator(is_arbitrator) => {
                self.context.is_arbitrator = is_arbitrator;
                self.configure(self.context.catalog.config(), out);
            }
            Event::View(view) => self.install_view(view, out),
            Event::LeftRunning(node) => self.context.cluster.note_exit(now.monotonic, node),
            Event::Fence { client, request } => self.fence(client, request, out),
            Event::Guarded(guard) => {
                if self.context.self_fencing.record_announcement(guard) {
                    out.send_to_all(self.context.cluster.others(), &Message::Guards(vec![guard]));
                }
            }
            Event::WatchdogGuarantees(promises) => {
                self.context.self_fencing.set_logged_guarantees(promises)
            }
            Event::UnjoinedBoots(boots) => self.context.self_fencing.unjoined = boots,
            Event::Readmissions(counts) => self.context.history.set_readmissions(counts),
            Event::Wanted(nodes) => self.cancel_unwanted(&nodes, out),
            Event::VoidProofs(nodes) => self.void_proofs_of(&nodes),
            Event::VoidRunning(nodes) => self.context.history.lift_running(&nodes),
            Event::BootSeen { node, boot } => {
                self.context.self_fencing.seen_earlier.insert((node, boot));
            }
            Event::KeepOff(nodes) => self.context.kept_off = nodes,
            Event::RemoteBoot { node, boot } => self.void_proofs_before(node, boot),
            Event::Confirm { target, client, user } => {
                self.confirm(target, (client, user), false, out)
            }
            Event::ConfirmStopped { target, client, user } => {
                self.confirm(target, (client, user), true, out)
            }
            Event::Forget { target } => {
                let message = Message::Forget { target };
                out.send_to_all(self.context.cluster.others().chain([self.me()]), &message);
            }
            Event::Message { from, message } => self.receive(from, message, out),
            Event::Connected { node } => self.synchronize(node, out),
            Event::Unreachable { node } => self.fail_orphaned_records(Some(node), out),
            Event::Unheard { node } => {
                for record in self.context.history.open().filter(|one| one.id.by == node) {
                    self.clients.give_up(record, out);
                }
            }
            Event::Active(devices) => self.context.catalog.set_active(devices),
            Event::Described { agent, traits } => {
                self.context.catalog.set_traits(agent, traits);
                self.discovery.prefetch_lists(&self.context, &mut self.jobs);
            }
            Event::Inherited { run, origin, timeout_ms } => {
                self.jobs.inherit(run, origin, now.monotonic + timeout_ms, out);
            }
            Event::AgentEnded { run, result } => {
                self.jobs.agent_ended(&self.context, run, result, out);
            }
            Event::Listen { until } => self.context.view_stale_until = until,
            Event::GuardedRemotes(nodes) => {
                self.context.self_fencing.set_remotes(now.monotonic, nodes)
            }
            Event::Token(token_ms) => self.context.cluster.set_token(token_ms),
            Event::HoldWatchdogs { ms } => self.context.self_fencing.hold(now.monotonic + ms),
            Event::Tick => {}
        }
        self.judge_recent_returns(out);
        self.advance(out);
        let targets: BTreeSet<NodeId> = self.targets().filter_map(|target| target.node).collect();
        if targets != self.reported_targets {
            self.reported_targets = targets;
            out.push(Effect::TargetsChanged);
        }
    }

    /// Advances all components until nothing changes. Fencings are advanced first, so that they can
    /// withdraw a request to run a fence agent before that agent starts.
    fn advance(&mut self, out: &mut Outbox<'_>) {
        loop {
            let mut has_changed = self.adopt_orphan(out);
            for request in self.handovers.advance(&self.context, out) {
                self.coordinate(request, out);
            }
            has_changed |= self.advance_fencings(out);
            has_changed |= self.restore_power(out);
            if let Some(message) = out.take_local() {
                self.receive(self.me(), message, out);
                continue;
            }
            for result in self.jobs.take_check_results() {
                self.discovery.take_result(&self.context, result);
            }
            self.discovery.respond(&self.context, &mut self.jobs, out);
            self.jobs.start_due(&self.context, out);
            if !has_changed && !out.has_local() && !self.jobs.has_check_results() {
                return;
            }
        }
    }

    /// Returns the unarchived fencings, oldest first. The `on` steps of a reboot appear only if
    /// they failed.
    pub fn records(&self) -> Vec<&Record> {
        sort_for_display(self.context.history.all())
    }

    /// Returns the fencings for display: [`Self::records`] and the archived ones.
    pub fn records_with_archive(&self) -> Vec<&Record> {
        let history = &self.context.history;
        let is_current =
            |old: &Record| history.get(old.id).is_some_and(|new| new.began == old.began);
        let archived = history.archive().records().iter().filter(|old| !is_current(old));
        sort_for_display(archived.chain(history.all()))
    }

    /// Returns the fencings for the caller to persist.
    pub fn archive(&self) -> Archive {
        let mut archive = self.context.history.archive().clone();
        archive.extend(self.context.history.all().filter_map(Record::for_archive));
        archive
    }

    /// Returns a counter that increases whenever the result of [`Self::archive`] may have changed.
    pub fn archive_revision(&self) -> u64 {
        self.context.history.revision()
    }

    /// Merges an archive that was loaded from disk or received from another member.
    pub fn merge_archive(&mut self, archive: Archive) {
        self.context.history.merge_archive(archive);
    }

    /// Returns the nodes that are being fenced by any member. They must not be given resources,
    /// because an agent may power them off at any moment, even after they have rebooted.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        let fencings = self.context.in_progress().filter(|record| record.is_fencing());
        fencings.map(|record| &record.request.target)
    }

    /// Returns the nodes that any member is unfencing for an operator.
    pub fn unfenced_by_hand(&self) -> impl Iterator<Item = NodeId> {
        let open = self.context.in_progress().filter(|record| record.is_unfencing());
        open.filter(|record| !record.request.by_cluster).filter_map(|one| one.request.target.node)
    }

    /// Returns `true` if any member is fencing or unfencing a node.
    pub fn has_open_fencings(&self) -> bool {
        self.context.in_progress().next().is_some()
    }

    /// Returns `true` if this node coordinates any fencing.
    pub fn is_coordinating(&self) -> bool {
        !self.fencings.is_empty()
    }

    /// Returns `true` if a node that joins in `boot` must wait for the end of a fencing.
    ///
    /// It need not wait for one that was requested for this boot while it was a member, and has not
    /// begun. Its absence may be the only reason for that request.
    pub fn delays_join(&self, node: NodeId, boot: model::BootId) -> bool {
        self.context.in_progress().filter(|record| record.is_fencing()).any(|record| {
            let target = &record.request.target;
            target.node == Some(node)
                && !(target.boot == Some(boot) && record.was_member && record.devices.is_empty())
        })
    }

    /// Returns the devices, sorted by descending priority.
    pub fn devices(&self) -> &[FenceDevice] {
        self.context.catalog.devices()
    }

    /// Returns `true` if this node runs no fence agents because it is an arbitrator.
    pub fn is_arbitrator(&self) -> bool {
        self.context.is_arbitrator
    }

    /// Returns the default timeout of a device (`stonith-timeout`).
    pub fn timeout_ms(&self) -> u64 {
        self.context.catalog.timeout_ms()
    }

    /// Returns `true` if this node has announced that its watchdog resets it when it loses the cluster.
    pub fn is_guarded(&self) -> bool {
        self.context.self_fencing.is_guarded(self.me())
    }

    /// Returns the watchdogs that members have announced since their node daemons last started.
    pub fn guards(&self) -> Vec<WatchdogGuarantee> {
        let members = self.context.cluster.view().members.keys();
        members.filter_map(|node| self.context.self_fencing.guard(*node)).collect()
    }

    /// Returns the nodes that would ignore a fencing message on a shared sbd disk. This includes
    /// lost nodes that were running without sbd.
    pub fn unguarded(&self) -> Vec<String> {
        self.context
            .self_fencing
            .unguarded()
            .map(|node| self.context.cluster.name_of(node))
            .collect()
    }

    /// Returns the nodes that fence themselves with a watchdog. Such a node counts as off some time
    /// after it is lost.
    pub fn self_fencing_nodes(&self) -> Vec<String> {
        let Context { cluster, self_fencing, .. } = &self.context;
        let remote = |node| self_fencing.remotes().get(&node).map(|one| one.name.to_string());
        let name = |node| remote(node).unwrap_or_else(|| cluster.name_of(node));
        self_fencing.guaranteed(cluster.view()).map(name).collect()
    }

    /// Returns what [`Event::UnjoinedBoots`] has last set.
    pub fn unjoined_boots(&self) -> &BTreeSet<(NodeId, model::BootId)> {
        &self.context.self_fencing.unjoined
    }

    /// Returns `true` if `record` is a reboot that will switch its target on later.
    pub fn keeps_off(&self, record: &Record) -> bool {
        self.context.history.awaits_power(record)
            && self.context.history.unrestored().any(|one| one.id == record.id)
    }

    /// Returns the nodes of the last [`Event::KeepOff`].
    pub fn kept_off(&self) -> &BTreeSet<NodeId> {
        &self.context.kept_off
    }

    /// Returns what [`Event::GuardedRemotes`] has last set.
    pub fn guarded_remotes(&self) -> &std::collections::BTreeMap<NodeId, GuardedRemote> {
        self.context.self_fencing.remotes()
    }

    /// Returns the reasons why fence devices that falsely reported success are no longer used on
    /// lost nodes. The key is the device and the node name.
    pub fn distrusted_devices(&self) -> BTreeMap<(String, String), String> {
        let mut reasons = BTreeMap::new();
        for record in self.context.history.all() {
            let refuted = record.devices.iter().filter(|_| record.refuted);
            for device in refuted.chain(&record.disproved) {
                let request = Request { by_cluster: true, ..record.request.clone() };
                let reason = distrust_reason(&self.context, &request, device);
                reasons
                    .extend(reason.map(|reason| ((device.clone(), request.target.name), reason)));
            }
        }
        reasons
    }

    /// Returns `true` if `target` is confirmed off. A confirmation applies to one boot of a node.
    pub fn is_off(&self, target: &Target) -> bool {
        self.proof(target).is_some()
    }

    /// Returns the text of the evidence that `target` is off, if a fencing has confirmed that for
    /// its boot.
    pub fn proof(&self, target: &Target) -> Option<&str> {
        self.context.history.proof_of(target).map(|record| record.proof.as_str())
    }

    /// Returns `true` if `target` counts as off although no device has confirmed that.
    pub fn is_off_by_word(&self, target: &Target) -> bool {
        self.context.history.proof_of(target).is_some_and(|record| record.devices.is_empty())
    }

    /// Returns `true` if `target` counts as off only because fence agents have reported that.
    pub fn is_off_by_agents(&self, target: &Target) -> bool {
        let is_proof = |one: &&Record| one.proves_off() && one.request.target.is_same(target);
        let is_by_agent = |one: &Record| one.devices.iter().any(|id| id != self_fencing::DEVICE);
        self.is_off(target) && self.context.history.all().filter(is_proof).all(is_by_agent)
    }

    /// Returns the fencing that this node could not carry out with a device that needs its access to
    /// the storage, unless the device has confirmed that access or has worked since.
    pub fn refused_fencing(&self) -> Option<FencingId> {
        self.jobs.access().refused()
    }

    /// Returns `true` if the device has reported after that fencing that this node lacks a disk.
    pub fn lacks_disk(&self) -> bool {
        self.jobs.access().is_certainly_lost()
    }

    pub fn is_done(&self, id: FencingId) -> bool {
        self.context.history.get(id).is_some_and(|record| record.state == State::Done)
    }

    fn me(&self) -> NodeId {
        self.context.cluster.me()
    }

    fn configure(&mut self, config: Arc<Element>, out: &mut Outbox<'_>) {
        let Context { now, catalog, self_fencing: watchdogs, is_arbitrator, .. } =
            &mut self.context;
        let unknown_agents = catalog.configure(now.wall, config);
        for agent in unknown_agents.into_iter().filter(|_| !*is_arbitrator) {
            out.push(Effect::Describe { agent });
        }
        watchdogs.configure(catalog.property(self_fencing::PROPERTY));
        self.discovery.prefetch_lists(&self.context, &mut self.jobs);
    }

    fn install_view(&mut self, view: View, out: &mut Outbox<'_>) {
        self.void_proofs_of_earlier_boots();
        let Context { now, cluster, self_fencing: watchdogs, .. } = &mut self.context;
        let former = cluster.set_view(view);
        watchdogs.view_changed(now.monotonic, &former, cluster.view());
        // A guarantee that was announced between a node's connection and its arrival has missed it.
        let guards = watchdogs.all();
        if !guards.is_empty() {
            let new = cluster.others().filter(|node| !former.members.contains_key(node));
            out.send_to_all(new, &Message::Guards(guards));
        }
        if cluster.view().members.len() > former.members.len() {
            self.jobs.forget_restoration();
        }
        self.void_proofs_of_returned(&former, out);

        let context = &self.context;
        let cluster = &context.cluster;
        self.jobs.withdraw(context, |call| !cluster.is_present(call.fencing.by), out);
        self.discovery.retain_coordinators(|node| cluster.is_present(node));
        if !cluster.view().quorate {
            // Cancel automatic operations for lack of quorum. A fencing that began without quorum
            // continues, because `no-quorum-policy` allowed it.
            let needs_quorum = |request: &Request| {
                request.by_cluster && (former.quorate || !request.action.ends_boot())
            };
            self.cancel_where(|fencing| needs_quorum(fencing.request()), Cancellation::NoQuorum);
        }
        let has_lost_member =
            former.members.keys().any(|node| !self.context.cluster.is_present(*node));
        if has_lost_member && !self.context.cluster.has_majority() {
            // Cancel the automatic unfencings. In a two-node cluster each node keeps quorum alone,
            // so the lost node may be fencing this one.
            let is_unfencing =
                |request: &Request| request.by_cluster && !request.action.ends_boot();
            self.cancel_where(|fencing| is_unfencing(fencing.request()), Cancellation::NoQuorum);
        }
        self.fail_orphaned_records(None, out);
        // The record of a fencing can arrive before its coordinator is a member.
        for name in self.targets().map(|target| target.name.clone()).collect::<Vec<_>>() {
            self.stop_unfencing(&name, |_| true, out);
        }
        self.release_held(|context, request| !context.cluster.is_member(&request.target), out);
    }

    fn receive(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        let context = &self.context;
        match message {
            Message::Ask { fencing, target, action } => {
                self.discovery.add_query(context, fencing, (target, action), out);
            }
            Message::Run(call) => self.jobs.accept(context, call, out),
            Message::Withdraw { fencing, step } => {
                self.jobs.withdraw_call(context, fencing, step, out)
            }
            Message::Offers { fencing, offers } => {
                if let Some(fencing) = self.fencings.get_mut(&fencing) {
                    fencing.take_offers(from, offers);
                }
            }
            Message::Began { fencing, step, timeout_ms } => {
                if let Some(fencing) = self.fencings.get_mut(&fencing) {
                    fencing.call_began(context.now.monotonic, from, step, timeout_ms);
                }
            }
            Message::Ready { fencing, step } => {
                if let Some(fencing) = self.fencings.get_mut(&fencing) {
                    fencing.call_is_ready(from, step, out);
                }
            }
            Message::Ran { fencing, step, result } => {
                if let Some(fencing) = self.fencings.get_mut(&fencing) {
                    fencing.call_finished(from, step, result);
                }
            }
            Message::Needless { fencing } => {
                let own = self.fencings.get_mut(&fencing).filter(|own| own.request().by_cluster);
                if let Some(fencing) = own {
                    fencing.cancel(Cancellation::Unwanted);
                }
            }
            Message::TakeOver(request) => self.take_over(from, request, out),
            Message::Records(records) => {
                for record in records {
                    self.receive_record(from, record, out);
                }
            }
            Message::Guards(guards) => {
                // Ignore announcements about this node's own watchdog, because they may predate its
                // restart.
                let me = self.me();
                for guard in guards.into_iter().filter(|guard| guard.node != me) {
                    if guard.node == from {
                        self.context.self_fencing.record_announcement(guard);
                    } else {
                        self.context.self_fencing.record_relayed(guard);
                    }
                }
            }
            Message::Forget { target } => self.forget(target.as_deref(), out),
            Message::Archive(archive) => self.merge_archive(archive),
        }
    }

    /// Resends all state to a member that has reconnected, because the old connection may have lost
    /// messages.
    fn synchronize(&mut self, node: NodeId, out: &mut Outbox<'_>) {
        self.context.cluster.connected(node);
        self.void_proofs_of_earlier_boots();
        let records: Vec<Record> = self.context.history.all().cloned().collect();
        if !records.is_empty() {
            out.send(node, Message::Records(records));
        }
        let archive = self.context.history.archive();
        if !archive.is_empty() {
            out.send(node, Message::Archive(archive.clone()));
        }
        let guards = self.context.self_fencing.all();
        if !guards.is_empty() {
            out.send(node, Message::Guards(guards));
        }
        for fencing in self.fencings.values_mut() {
            fencing.resend(node, out);
        }
        self.handovers.resend(node, out);
    }

    fn cancel_where(&mut self, is_selected: impl Fn(&Fencing) -> bool, why: Cancellation) {
        for fencing in self.fencings.values_mut().filter(|fencing| is_selected(fencing)) {
            fencing.cancel(why);
        }
    }

    #[cfg(test)]
    pub(super) fn view(&self) -> &View {
        self.context.cluster.view()
    }
}

/// Sorts records by age. The `on` step of a reboot is left out unless that step failed.
fn sort_for_display<'a>(records: impl Iterator<Item = &'a Record>) -> Vec<&'a Record> {
    let is_shown =
        |record: &&Record| record.completes.is_none() || matches!(record.state, State::Failed(_));
    let mut all: Vec<&Record> = records.filter(is_shown).collect();
    all.sort_by_key(|record| record.began);
    all
}
