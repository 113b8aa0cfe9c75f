//! The node daemon's top-level state machine, which connects consensus, the CIB store, the
//! controller, the attributes and the fencer.
//!
//! Like its components, it performs no I/O, so the daemon and the simulator drive the same type. It
//! only routes events: the controller decides about resources, and consensus decides about
//! leadership.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use cib::Element;
use crmd::core::attributes::{self, Attributes};

use crmd::core::interface::{Duty, Identity};
use crmd::core::{Controller, Now};
use membership::raft::record::Base;
use membership::raft::{self, Consensus, Leadership};
use model::{NodeId, NodeName, View};
use stonithd::core::Fencer;

use super::alerts::AlertEvent;
use super::interface::{DocumentParts, Input, Output, Settings};
use super::journal::Journal;
use super::lockspaces::{self, Lockspaces};
use super::message::PeerMessage;
use super::names::Nodelist;
use super::remotes::{self, Remotes};
use super::roster::Roster;
use super::state::{
    Fencings, GoingAlone, KeptAttributes, Leaving, Listening, LogState, Mandate, Offers,
    OwnExecutor, Peers, PendingDecisions, PendingRequests, Policy, Postponed, Problems, Sightings,
    SmallQuorum,
};
use super::store::Store;
use super::tickets::{self, Tickets};
use super::work::Jobs;

/// The state machine of one node daemon.
#[derive(Debug)]
pub struct NodeCore {
    pub(super) settings: Settings,
    /// The value of the last [`Input::LongestToken`].
    longest_token_ms: u64,
    /// The node list from corosync.conf.
    pub(super) nodelist: Nodelist,
    pub(super) consensus: Consensus,
    pub(super) log: LogState,
    pub(super) store: Store,
    /// The background job that is using the store, if any, and the work waiting for it.
    pub(super) jobs: Jobs,
    pub(super) controller: Controller,
    pub(super) attributes: Attributes,
    kept_attributes: KeptAttributes,
    pub(super) fencer: Fencer,
    pub(super) journal: Journal,
    pub(super) fencings: Fencings,
    pub(super) executor: OwnExecutor,
    pub(super) problems: Problems,
    pub(super) view: View,
    pub(super) peers: Peers,
    pub(super) mandate: Mandate,
    pub(super) policy: Policy,
    pub(super) pending_requests: PendingRequests,
    /// The events and requests that wait until a quorum confirms this node's leadership.
    pub(super) postponed: Postponed,
    pub(super) leaving: Leaving,
    pub(super) going_alone: GoingAlone,
    pub(super) sightings: Sightings,
    pub(super) small_quorum: SmallQuorum,
    pub(super) listening: Listening,
    /// The standby and maintenance changes that were made without quorum and are not in the CIB
    /// yet.
    pub(super) unwritten: PendingDecisions,
    pub(super) tickets: Tickets,
    pub(super) lockspaces: Lockspaces,
    pub(super) remotes: Remotes,
    pub(super) offers: Offers,
    /// The components' effects that have not been processed yet.
    pub(super) queue: VecDeque<QueuedEffect>,
}

/// A queued effect of one of the components.
#[allow(clippy::large_enum_variant, reason = "a queue that is drained at once")]
#[derive(Debug)]
pub(super) enum QueuedEffect {
    Consensus(raft::Effect),
    Controller(crmd::core::Effect),
    Attributes(attributes::Effect),
    Fencer(stonithd::core::Effect),
    /// An operator's unfencing has ended, and the effects of its result have been handled.
    UnfencingEnded,
}

impl NodeCore {
    /// Creates the state machine from the state on disk. If `durable` is `None`, the store starts
    /// empty.
    pub fn open(
        mut settings: Settings,
        durable: Option<Base>,
        now: Now,
        out: &mut Vec<Output>,
    ) -> Self {
        let mut effects = Vec::new();
        let config = raft::Config {
            node: settings.me,
            incarnation: settings.incarnation,
            salt: settings.salt,
            nodelist: settings.nodelist.keys().copied().collect(),
            token_ms: settings.token_ms,
            marked: settings.has_setup_marker,
            offer: settings.existing_cib_version.map(super::take_over::offer),
        };
        let log = LogState::new(durable.as_ref());
        let consensus = Consensus::open(config, durable, now.monotonic, &mut effects);
        let identity = Identity {
            me: settings.me,
            uuid: settings.uuid.clone(),
            version: settings.version.clone(),
            cluster_name: settings.cluster_name.clone(),
        };
        let store = Store::default();
        let nodelist = Nodelist {
            names: settings.nodelist.clone(),
            unnamed: std::mem::take(&mut settings.unnamed),
            arbitrators: settings.arbitrators.clone(),
        };
        settings.nodelist = nodelist.resolved(store.committed());
        let mut core = Self {
            longest_token_ms: 0,
            nodelist,
            consensus,
            log,
            store,
            jobs: Jobs::default(),
            controller: Controller::new(identity),
            attributes: Attributes::new(settings.me, settings.incarnation.0),
            kept_attributes: KeptAttributes::default(),
            fencer: Fencer::new(settings.me, settings.incarnation, settings.salt)
                .with_token(settings.token_ms),
            journal: Journal::default(),
            fencings: Fencings::default(),
            executor: OwnExecutor::default(),
            problems: Problems::default(),
            view: View::default(),
            peers: Peers::default(),
            mandate: Mandate::default(),
            policy: Policy::default(),
            pending_requests: PendingRequests::new(settings.salt),
            postponed: Postponed::default(),
            leaving: Leaving::default(),
            going_alone: GoingAlone::default(),
            sightings: Sightings::default(),
            small_quorum: SmallQuorum::default(),
            listening: Listening::new(),
            unwritten: PendingDecisions::default(),
            tickets: Tickets::default(),
            lockspaces: Lockspaces::default(),
            remotes: Remotes::default(),
            offers: Offers::default(),
            queue: VecDeque::new(),
            settings,
        };
        core.restore(now, effects, out);
        core
    }

    /// Loads the saved state and passes it to the other cores. `effects` come from opening the log.
    fn restore(&mut self, now: Now, effects: Vec<raft::Effect>, out: &mut Vec<Output>) {
        self.load_decisions();
        self.restore_met();
        self.queue.extend(effects.into_iter().map(QueuedEffect::Consensus));
        self.publish_arbitrators(now);
        let nodelist = self.settings.nodelist.clone();
        self.notify_fencer(now, stonithd::core::Event::Nodes(nodelist.clone()));
        self.notify_controller(now, crmd::core::Event::Nodelist(nodelist));
        let config = Arc::clone(self.store.committed());
        self.notify_controller(now, crmd::core::Event::Config(Arc::clone(&config)));
        let kept = KeptAttributes::read(
            &std::mem::take(&mut self.settings.attributes),
            self.settings.boot,
        );
        self.notify_attributes(now, attributes::Event::Received(kept));
        self.drain_queue(now, out);
        self.restore_returns(now);
        self.log.finish_opening();
        if !Arc::ptr_eq(&config, self.store.committed()) {
            self.publish_config(now, out);
            self.drain_queue(now, out);
        } else if self.has_unwritten_seed() {
            self.update_controller_config(now);
            self.drain_queue(now, out);
        }
    }

    /// Handles one input and appends the resulting actions to `out`.
    pub fn handle(&mut self, now: Now, input: Input, out: &mut Vec<Output>) {
        let before = out.len();
        self.recover_from_stall(now, &input, out);
        self.notify_tickets(now, tickets::Event::Update, out);
        match input {
            Input::View(view) => self.handle_view(now, view, out),
            Input::SmallestQuorum(size) => self.small_quorum.set_size(size),
            Input::StartsAlone(starts_alone) => self.going_alone.set_starts_alone(starts_alone),
            Input::EvenSplit(rule) => self.small_quorum.set_even_split(rule),
            Input::NeverContinued { node, left_running } => {
                self.note_never_continued(node, &left_running)
            }
            Input::PromotedElsewhere { by, promotion } => self.note_promotion(now, by, promotion),
            Input::InService(node) => self.note_in_service(now, node),
            Input::NotServing(node) => self.note_not_serving(now, node),
            Input::Listen { ms } => self.listening.begin(now.monotonic, ms),
            Input::PeerLeft(node) => self.handle_peer_left(now, node),
            Input::HoldFencing { ms } => self.await_absent_nodes(now, ms),
            Input::Token(token_ms) => {
                self.settings.token_ms = token_ms;
                self.notify_consensus(now, raft::Event::Token(token_ms));
                self.notify_fencer(now, stonithd::core::Event::Token(token_ms));
                out.push(Output::Executor(self.executor_policy()));
            }
            Input::LongestToken(token_ms) => self.longest_token_ms = token_ms,
            Input::AwaitToken { ms } => {
                self.await_absent_nodes(now, ms);
                self.notify_fencer(now, stonithd::core::Event::HoldWatchdogs { ms });
            }
            Input::Nodelist(nodelist) => self.handle_nodelist(now, nodelist),
            Input::ReloadEverywhere => {
                for node in self.others() {
                    self.send(node, PeerMessage::Reload, out);
                }
            }
            Input::Incident(incident) => self.handle_incident(now, incident, out),
            Input::HostFacts(facts) => {
                self.sightings.set_unlisted_senders(facts.unlisted_senders());
                self.sightings.inquiry.set_other_keys(facts.other_keys.clone());
                self.report_links_to_lockspaces(now, &facts, out);
                self.update_problems(now, &facts);
            }
            Input::AlertEnded { id, path, result } => {
                self.handle_alert_result(now, &id, path, result, out)
            }
            Input::Observed(what) => {
                self.note_outage(now, &what);
                self.record_event(model::journal::JournalEntry { time: now.wall, what }, out);
            }
            Input::Peer { from, message } => self.handle_peer_message(now, from, message, out),
            Input::PeerUp(node) => self.handle_peer_up(now, node, out),
            Input::PeerDown(node) => self.handle_peer_down(now, node),
            Input::ExecutorUp => self.handle_executor_up(now, out),
            Input::ExecutorDown => self.executor.set_connected(false),
            Input::Executor(report) => self.handle_executor_report(now, report, out),
            Input::ExecutorResponded => self.peers.pings.executor_responded(),
            Input::OwnPortTested { is_open } => self.own_port_tested(now.monotonic, is_open, out),
            Input::Tool { id, request } => self.handle_tool_request(now, id, request, out),
            Input::ToolGone(id) => self.pending_requests.forget_tool(id),
            Input::SnapshotSent { to, delivered } => {
                self.notify_consensus(now, raft::Event::SnapshotSent { to, delivered });
            }
            Input::Persisted { seq, took_ms } => {
                self.notify_consensus(now, raft::Event::PersistDone { seq, took_ms });
            }
            Input::PersistFailed { seq, error } => {
                self.notify_consensus(now, raft::Event::PersistFailed { seq, error });
            }
            Input::JobFinished(job) => self.handle_finished_job(now, *job, out),
            Input::Planned { plan, graph, severity } => {
                self.notify_controller(now, crmd::core::Event::Planned { plan, graph, severity });
            }
            Input::FenceReasons(reasons) => self.fencings.set_reasons(reasons),
            Input::PlanFailed { plan, reason } => {
                self.notify_controller(now, crmd::core::Event::PlanFailed { plan, reason });
            }
            Input::FenceAgentDescribed { agent, traits } => {
                self.journal.learn_secrets(&agent, traits.as_ref().ok());
                self.notify_fencer(now, stonithd::core::Event::Described { agent, traits });
            }
            Input::FenceAgentInherited { run, origin, timeout_ms } => {
                self.notify_fencer(
                    now,
                    stonithd::core::Event::Inherited { run, origin, timeout_ms },
                );
            }
            Input::FenceAgentEnded { run, result } => {
                self.notify_fencer(now, stonithd::core::Event::AgentEnded { run, result });
            }
            Input::Guarded { watchdog_ms, ends_after_ms } => {
                self.register_watchdog(now, watchdog_ms, ends_after_ms);
            }
            Input::WatchdogExpected => self.expect_watchdog(now),
            Input::Dlm(input) => self.notify_lockspaces(now, lockspaces::Event::Daemon(input), out),
            Input::Remote(input) => self.notify_remotes(now, remotes::Event::Input(input), out),
            Input::Tick => self.handle_tick(now, out),
        }
        self.drain_queue(now, out);
        self.record_warnings(now, before, out);
    }

    /// Accounts for the time in which this process did not run before `input`, if any.
    fn recover_from_stall(&mut self, now: Now, input: &Input, out: &mut Vec<Output>) {
        if self.listening.follows_stall() && !self.awaits_grace_period() {
            self.listening.forget_stall();
        }
        let stall_ms = self.listening.note_input(now.monotonic, self.settings.token_ms);
        self.sightings.note_stall(stall_ms);
        if self.consensus.is_late(now.monotonic) && !matches!(input, Input::Tick) {
            // Give raft a tick before handling the input. This process has stalled, so another node
            // may have become the leader.
            self.notify_consensus(now, raft::Event::Tick);
            self.drain_queue(now, out);
        }
    }

    fn handle_nodelist(&mut self, now: Now, nodelist: Nodelist) {
        self.notify_consensus(
            now,
            raft::Event::DesiredNodes(nodelist.names.keys().copied().collect()),
        );
        self.settings.arbitrators.clone_from(&nodelist.arbitrators);
        self.publish_arbitrators(now);
        self.nodelist.replace(nodelist);
        let names = self.nodelist.resolved(self.store.committed());
        self.settings.nodelist.clone_from(&names);
        self.publish_nodelist(now, names);
    }

    fn handle_tick(&mut self, now: Now, out: &mut Vec<Output>) {
        self.notify_consensus(now, raft::Event::Tick);
        self.notify_controller(now, crmd::core::Event::Tick);
        self.notify_attributes(now, attributes::Event::Tick);
        self.notify_fencer(now, stonithd::core::Event::Tick);
        self.going_alone.tick(now.monotonic, self.deadtime_ms());
        self.sightings.expire_in_service(now.monotonic);
        self.record_doubts(now);
        self.check_storage_access(now);
        self.check_leader(now, out);
        self.check_liveness(now, out);
        self.raise_feature_level(now);
        self.watch_for_standstill(now, out);
        if !self.is_leaving() {
            let copy =
                self.kept_attributes.update(now.monotonic, &self.attributes, self.settings.me);
            out.extend(copy.map(Output::KeepAttributes));
        }
    }

    /// Processes queued effects until none remain, then updates this node's role and responds to
    /// waiting requests.
    pub(super) fn drain_queue(&mut self, now: Now, out: &mut Vec<Output>) {
        loop {
            while let Some(work) = self.queue.pop_front() {
                match work {
                    QueuedEffect::Consensus(effect) => {
                        self.handle_consensus_effect(now, effect, out)
                    }
                    QueuedEffect::Controller(effect) => {
                        self.handle_controller_effect(now, effect, out)
                    }
                    QueuedEffect::Attributes(effect) => {
                        self.handle_attribute_effect(now, effect, out)
                    }
                    QueuedEffect::Fencer(effect) => self.handle_fencer_effect(now, effect, out),
                    QueuedEffect::UnfencingEnded => self.publish_unfencings(now, BTreeSet::new()),
                }
            }
            if self.start_next_queued(now, out) {
                continue;
            }
            self.publish_unfencing(now);
            self.void_early_proofs(now);
            self.update_inquiry(now);
            self.go_alone_when_due(now);
            self.doubt_after_displacement(now);
            self.publish_kept_off(now);
            self.publish_unproven(now);
            self.offer_leadership(now);
            self.notify_tickets(now, tickets::Event::Update, out);
            self.publish_candidacy(out);
            self.publish_coordinator_boot(now);
            self.update_duty(now, out);
            // A new DC must write them first, because any other change would discard them.
            self.write_decisions(now, out);
            self.notify_lockspaces(now, lockspaces::Event::Update, out);
            self.notify_lockspaces(now, lockspaces::Event::Watch, out);
            self.notify_remotes(now, remotes::Event::Update, out);
            self.notify_tickets(now, tickets::Event::UpdateGrants, out);
            self.notify_remotes(now, remotes::Event::PublishBoots, out);
            self.notify_remotes(now, remotes::Event::PublishGuarded, out);
            self.watch_unjoined_boots(now);

            self.update_dispensable(now);
            self.resume_postponed(now, out);
            self.continue_leaving(now, out);
            if self.queue.is_empty() {
                break;
            }
        }
        self.respond_to_idle_waiters(now, out);
        self.respond_to_recoveries(now, out);
        self.respond_to_confirmations(now, out);
        if self.going_alone.note_sole_voter(self.consensus.is_sole_voter()) {
            out.push(Output::SoleVoter);
        }
        self.keep_shared_configuration(out);
        self.publish_log_claim(out);
    }

    pub(super) fn notify_consensus(&mut self, now: Now, event: raft::Event) {
        let mut effects = Vec::new();
        self.consensus.handle(now.monotonic, event, &mut effects);
        self.queue.extend(effects.into_iter().map(QueuedEffect::Consensus));
    }

    pub(super) fn notify_attributes(&mut self, now: Now, event: attributes::Event) {
        let mut effects = Vec::new();
        self.attributes.handle(now.monotonic, event, &mut effects);
        self.queue.extend(effects.into_iter().map(QueuedEffect::Attributes));
    }

    /// Calls the alert agents that are configured for an event.
    pub(super) fn alert(&self, now: Now, event: &AlertEvent, out: &mut Vec<Output>) {
        let is_first = self.view.lowest() == Some(self.settings.me);
        let calls = super::alerts::calls(self.store.committed(), event, is_first, now.wall);
        if !calls.is_empty() {
            out.push(Output::Alert(calls));
        }
    }

    /// Sends the node list to the fencer and the controller.
    pub(super) fn publish_nodelist(&mut self, now: Now, nodes: BTreeMap<NodeId, NodeName>) {
        self.notify_fencer(now, stonithd::core::Event::Nodes(nodes.clone()));
        self.notify_controller(now, crmd::core::Event::Nodelist(nodes));
    }

    /// Returns the current DC, or the node that stands in for it when the replicated log cannot be
    /// written, if known.
    pub fn dc(&self) -> Option<NodeId> {
        match self.duty() {
            Duty::Dc | Duty::Coordinator => Some(self.settings.me),
            Duty::Member if self.view.quorate && self.log_stopped().is_some() => {
                self.executor.dc().filter(|dc| self.view.members.contains_key(dc))
            }
            Duty::Member if self.view.quorate => {
                let stand_in = || self.ticket_stand_in().filter(|node| *node != self.settings.me);
                let leader = self.log.leadership().leader.or_else(stand_in);
                let survivor = self.first_survivor().filter(|node| *node != self.settings.me);
                survivor.or(leader.filter(|leader| self.view.members.contains_key(leader)))
            }
            Duty::Member => self.coordinator(),
        }
    }

    /// Returns this node's role: DC, coordinator (a stand-in for the DC when the replicated log
    /// cannot be written) or ordinary member.
    pub(super) fn duty(&self) -> Duty {
        self.mandate.duty()
    }

    pub(super) fn roster(&self) -> Roster<'_> {
        Roster {
            settings: &self.settings,
            view: &self.view,
            store: &self.store,
            consensus: &self.consensus,
            controller: &self.controller,
            peer_reports: &self.peers.reports,
        }
    }

    /// Returns this node's copy of the complete CIB.
    pub fn document(&self) -> Element {
        self.document_parts().to_document()
    }

    /// Returns the components of the CIB without copying them.
    pub fn document_parts(&self) -> DocumentParts {
        DocumentParts {
            committed: self.configuration(),
            status: Arc::clone(self.controller.status()),
            tickets: self.tickets.element().cloned(),
            dc: self.dc(),
            quorate: self.view.quorate,
        }
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Returns the longest token timeout of any member, which applies to remote nodes.
    pub fn longest_token_ms(&self) -> u64 {
        self.longest_token_ms.max(self.settings.token_ms)
    }

    /// Returns the current membership view.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Returns the store that holds the committed configuration.
    pub fn store(&self) -> &Store {
        &self.store
    }

    pub fn controller(&self) -> &Controller {
        &self.controller
    }

    pub fn attributes(&self) -> &Attributes {
        &self.attributes
    }

    pub fn fencer(&self) -> &Fencer {
        &self.fencer
    }

    /// Returns the number of successful or of failed fencings of each node since the start.
    pub fn fencing_counts(&self, is_done: bool) -> BTreeMap<String, u32> {
        self.fencings.counts(is_done)
    }

    /// Returns the raft leadership state.
    pub fn leadership(&self) -> Leadership {
        self.log.leadership()
    }

    /// Returns the reason why this node has stopped participating in the replicated log, if it has.
    pub fn log_stopped(&self) -> Option<&str> {
        self.log.stopped.reason()
    }

    /// Returns `true` if this node is continuing alone in a two-node cluster without confirmation
    /// that the other node is off.
    pub fn is_unsafe(&self) -> bool {
        let mut absent =
            self.settings.nodelist.keys().filter(|node| !self.view.members.contains_key(node));
        self.consensus.is_unlicensed()
            && absent.any(|node| self.fate(*node) == membership::core::rules::Fate::Unknown)
    }

    /// Returns the reason why the survivor of a two-node cluster cannot continue alone, if there is
    /// one.
    pub fn why_not_alone(&self) -> Option<&str> {
        self.going_alone.why_not()
    }

    pub fn consensus(&self) -> &Consensus {
        &self.consensus
    }

    pub fn is_executor_connected(&self) -> bool {
        self.executor.is_connected()
    }

    /// Returns `true` if this node is shutting down gracefully.
    pub fn is_leaving(&self) -> bool {
        self.leaving.is_requested()
    }
}
