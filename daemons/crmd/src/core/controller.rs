//! The controller's state machine. It runs on every node: on the DC, on the node that controls a
//! partition without a DC (the coordinator), and on ordinary members.
//!
//! This module performs no I/O and defines all controller state. The logic is in
//! [`super::members`], [`super::planning`], [`super::carrying`] and [`super::results`]. Follow-up
//! work, such as requesting a scheduler run or sending commands, runs once after each event.

use std::sync::Arc;

use cib::Element;
use model::journal::{JournalEntry, JournalEvent, Reason};
use model::{Authority, ExecutorCommand, ExecutorReport, Member, Monotonic, NodeId, NodeName};

use super::attributes::{Changed, SetAttribute};
use super::cluster::Cluster;
use super::cluster::Treatment;
use super::entry::{NodeRecord, RecordState};
use super::in_flight::Operations;
use super::interface::{Duty, Effect, Event, Identity, Now, RequiredEntry};
use super::remotes::{self, Facts, Remotes};
use super::state::{
    CleanupRequests, Configuration, Doubts, Fencings, LockHolders, Mandate, Members, Migrations,
    NodeAttributes, Nodes, Planning, PostponedCleanups, Quarantines, Records, Reunion, SHUTDOWN,
    StatusSection, Tickets, Urgency, Watchdogs,
};
use super::status::{StatusChange, StatusUpdate};
use super::transitions::Transitions;
use super::waiting::{self, Waiting};

/// The state machine that joins nodes, requests scheduler runs and executes the resulting
/// transitions.
#[derive(Clone, Debug)]
pub struct Controller {
    pub(super) identity: Identity,
    pub(super) mandate: Mandate,
    pub(super) nodes: Nodes,
    pub(super) remotes: Remotes,
    pub(super) watchdogs: Watchdogs,
    pub(super) lock_holders: LockHolders,
    pub(super) doubts: Doubts,
    pub(super) config: Configuration,
    pub(super) records: Records,
    pub(super) tickets: Tickets,
    pub(super) attributes: NodeAttributes,
    pub(super) section: StatusSection,
    pub(super) members: Members,
    pub(super) planning: Planning,
    pub(super) transitions: Transitions,
    pub(super) migrations: Migrations,
    pub(super) postponed_cleanups: PostponedCleanups,
    pub(super) cleanup_requests: CleanupRequests,
    pub(super) in_flight: Operations,
    pub(super) fencings: Fencings,
    pub(super) quarantines: Quarantines,
    pub(super) reunion: Reunion,
}

/// Builds a [`Cluster`]. Unlike a method, a macro leaves the remote nodes free to be borrowed mutably.
macro_rules! cluster {
    ($controller:ident) => {
        Cluster {
            identity: &$controller.identity,
            mandate: &$controller.mandate,
            nodes: &$controller.nodes,
            watchdogs: &$controller.watchdogs,
            lock_holders: &$controller.lock_holders,
            doubts: &$controller.doubts,
            config: &$controller.config,
            records: &$controller.records,
            tickets: &$controller.tickets,
            attributes: &$controller.attributes,
            section: &$controller.section,
            members: &$controller.members,
            planning: &$controller.planning,
            transitions: &$controller.transitions,
            in_flight: &$controller.in_flight,
            fencings: &$controller.fencings,
        }
    };
}

impl Controller {
    /// Creates a controller that starts as an ordinary member with no cluster state.
    pub fn new(identity: Identity) -> Self {
        Self {
            identity,
            mandate: Mandate::default(),
            nodes: Nodes::default(),
            remotes: Remotes::default(),
            watchdogs: Watchdogs::default(),
            lock_holders: LockHolders::default(),
            doubts: Doubts::default(),
            config: Configuration::default(),
            records: Records::default(),
            tickets: Tickets::default(),
            attributes: NodeAttributes::default(),
            section: StatusSection::default(),
            members: Members::default(),
            planning: Planning::default(),
            transitions: Transitions::default(),
            migrations: Migrations::in_doubt(),
            postponed_cleanups: PostponedCleanups::default(),
            cleanup_requests: CleanupRequests::default(),
            in_flight: Operations::default(),
            fencings: Fencings::default(),
            quarantines: Quarantines::default(),
            reunion: Reunion::default(),
        }
    }

    pub(super) fn cluster(&self) -> Cluster<'_> {
        cluster!(self)
    }

    /// Returns the state that the remote nodes' queries need.
    pub(super) fn facts(&self) -> Facts<'_> {
        Facts::new(cluster!(self), &self.remotes)
    }

    /// Returns the state machine of the remote nodes, and the state that its transitions read.
    pub(super) fn remotes_and_cluster(&mut self) -> (&mut Remotes, Cluster<'_>) {
        (&mut self.remotes, cluster!(self))
    }

    /// Processes one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Now, event: Event, out: &mut Vec<Effect>) {
        let changes_remotes =
            matches!(event, Event::Config(_) | Event::NodeRecords(_) | Event::RemoteLinks { .. });
        // Results are frequent, and the next tick acts on what they mean for remote nodes.
        let is_result =
            matches!(event, Event::Executor { report: ExecutorReport::Result { .. }, .. });
        match event {
            Event::RemoteLinks { router, links } => self.remotes.note_links(router, links),
            Event::Surveyed { node, reached, missed } => {
                let survey = remotes::Survey { node, reached, missed };
                self.notify_remotes(now, remotes::Event::Surveyed(survey), out);
            }
            Event::Nodelist(nodelist) => self.nodes.set_nodelist(nodelist),
            // Wait for the node list that belongs to these arbitrators.
            Event::Arbitrators(nodes) => return self.nodes.set_arbitrators(nodes),
            Event::View(view) => {
                self.nodes.set_cluster_view(view);
                self.notify_remotes(now, remotes::Event::NewMembers, out);
            }
            Event::Config(config) => self.config_changed(now, config),
            Event::Tickets(tickets) => self.tickets_changed(now, tickets),
            Event::NodeRecords(records) => self.records_changed(now, records, out),
            Event::TakeOver { duty, generation, term } => {
                self.take_over(now, duty, generation, term, out);
            }
            Event::VacantTerms { generation, previous, term } => {
                return self.mandate.note_vacancy(generation, previous, term);
            }
            Event::StepDown => self.step_down(),
            Event::ShutdownLocks { node, update } => self.inherit_locks(now, node, &update, out),
            Event::Status(update) => self.apply_status_update(now, &update, out),
            Event::SnapshotWanted { node } => {
                if self.duty() != Duty::Member {
                    self.send_snapshot(node, out);
                }
            }
            Event::Executor { node, report } => self.handle_executor_report(now, node, report, out),
            Event::Reconnected { node } => {
                self.reconnected(now, node, out);
                self.notify_remotes(now, remotes::Event::RouterReconnected(node), out);
            }
            Event::ServedAlone { node } => self.served_alone(node),
            Event::Unresponsive { node, fault } => self.unresponsive(now, node, fault, out),
            Event::Attribute(changed) => self.attribute_changed(now, changed, out),
            Event::Planned { plan, graph, severity } => {
                self.planned(now, plan, &graph, severity, out);
            }
            Event::PlanFailed { plan, reason } => self.plan_failed(now, plan, reason, out),
            Event::WatchdogReported { node, watchdog } => {
                self.watchdog_reported(now, node, watchdog, out)
            }
            Event::WatchdogExpected { until } => self.watchdogs.expect_own(until),
            Event::LockHolders(nodes) => self.lock_holders_changed(now, nodes),
            Event::OutdatedRecords { is_promoted } => self.records_outdated(now, is_promoted, out),
            Event::Unproven(nodes) => self.unproven_changed(now, nodes, out),
            Event::LeaveAsked { node } => self.leave_asked(now, node, out),
            Event::LeaveWithdrawn { node } => self.leave_withdrawn(now, node, out),
            Event::PermissionReturned { node } => self.permission_returned(node),
            Event::Fenced { node, boot, proof } => self.fenced(now, node, boot, proof, out),
            Event::DoubtedNodeEnded(node) => self.doubted_node_ended(now, node, out),
            Event::OnceUnfenced(nodes) => self.quarantines.set_once_unfenced(nodes),
            Event::CutOff(record) => {
                // The controller gets the records without their doubts, and must recognize its own.
                self.propose(now, NodeRecord { doubted: false, ..record }, out)
            }
            Event::BootSeen { node, boot } => self.records.note_boot(node, boot),
            Event::Listen { until } => self.doubts.listen_until(until),
            Event::BeingFenced(nodes) => self.set_being_fenced(now, nodes, out),
            Event::BeingUnfenced(nodes) => self.set_being_unfenced(now, nodes, out),
            Event::Unfenced { node, boot } => self.unfenced(now, node, boot, out),
            Event::FencingFailed { node, boot, ends_boot, reason } => {
                self.fencing_failed(now, node, (boot, ends_boot), reason, out);
            }
            Event::Cleanup(cleanup) => self.cleanup(now, &cleanup, out),
            Event::Fail { node, resource } => self.inject_failure(now, node, &resource, out),
            Event::Replan { reason } => self.want_plan(now, Urgency::Soon, reason.into()),
            Event::Tick => self.ask_again_for_status(now, out),
        }
        if changes_remotes {
            self.notify_remotes(now, remotes::Event::Changed, out);
            self.notify_remotes(now, remotes::Event::UpdateInventories, out);
        }
        if !is_result && self.decides() {
            self.notify_remotes(now, remotes::Event::Watch, out);
        }
        self.proceed(now, out);
        self.advance_cleanup_requests(now, out);
    }

    /// Runs the follow-up work after an event: checks timers, updates the configuration, requests
    /// scheduler runs and starts actions.
    fn proceed(&mut self, now: Now, out: &mut Vec<Effect>) {
        self.watchdogs.expire_own(now.monotonic);
        if !self.decides() {
            return;
        }
        self.check_members(now, out);
        self.forget_removed(now, out);
        self.check_operations(now, out);
        self.retry_fencing(now);
        self.end_watchdog_waits(now, out);
        self.advance_quarantines(now, out);
        self.repeat_proposals(now, out);
        self.note_added(now, out);
        self.mark_arbitrators(now, out);
        self.release_arbitrators(now, out);
        self.recall_last_routers(now, out);
        self.request_config_updates(now, out);
        self.advance_transitions(now, out);
        self.resume_cleanups(now, out);
        self.ask_for_plan(now, out);
        self.withdraw_aborted(out);
        if self.is_idle() {
            out.extend(self.section.take_correction().map(Effect::Status));
        }
    }

    /// Returns the time at which the next `Tick` is needed.
    pub fn next_deadline(&self) -> Option<Monotonic> {
        if !self.decides() {
            return None;
        }
        let operations = self.in_flight.deadline().into_iter();
        operations
            .chain(self.records.deadline())
            .chain(self.config.deadline())
            .chain(self.watchdogs.deadline())
            .chain(self.fencings.deadline())
            .chain(self.cleanup_requests.deadline())
            .chain(self.members_deadline())
            .chain(self.remotes.deadline())
            .chain(self.planning_deadline())
            .min()
    }

    /// Returns the `<status>` element, which is replicated to all members.
    pub fn status(&self) -> &Arc<Element> {
        self.cluster().status()
    }

    /// Returns the whole status section as an update, for a member that has joined or missed an
    /// update.
    pub fn snapshot(&self) -> StatusUpdate {
        self.section.snapshot()
    }

    pub(super) fn send_snapshot(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        self.section.note_divergence();
        out.push(Effect::Snapshot { node, update: self.snapshot() });
    }

    /// Returns this node's current role.
    pub fn duty(&self) -> Duty {
        self.cluster().duty()
    }

    /// Returns `true` if no scheduler run, transition, operation or fencing is in progress or
    /// pending, and no watchdog is about to allow resources to start.
    pub fn is_idle(&self) -> bool {
        self.cluster().is_idle()
    }

    /// Returns the conditions that the cluster is waiting for, and current problems. A node that
    /// does not control its partition reports only the pending operations in the status section.
    pub fn waiting(&self, now: Now) -> Vec<Waiting> {
        if !self.decides() {
            return waiting::long_running_operations(self.section.pending(), now.wall);
        }
        let (mut list, options) = (Vec::new(), self.config.options());
        if !self.nodes.view().quorate {
            list.push(Waiting::NoQuorum { policy: options.no_quorum_policy.clone() });
        }
        if let Some(reason) = self.planning.failure() {
            list.push(Waiting::PlanFailed { reason: reason.to_owned() });
        }
        if !self.planning.cycle().is_empty() {
            list.push(Waiting::Circle { actions: self.planning.cycle().to_vec() });
        }
        if let Some(until) = self.first_plan_at()
            && until > now.monotonic
        {
            list.push(Waiting::FirstPlan {
                nodes: self.not_joined().map(|node| self.name(node)).collect(),
                remaining_ms: until.since(now.monotonic),
            });
        }
        if options.transition_delay_ms > 0
            && let Some((first, due)) = self.planning.postponed(now.monotonic)
        {
            let (elapsed_ms, remaining_ms) = (now.monotonic.since(first), due.since(now.monotonic));
            list.push(Waiting::TransitionDelay { elapsed_ms, remaining_ms });
        }
        if options.fencing && !options.can_fence {
            list.push(Waiting::NoFenceDevice);
        }
        if options.maintenance {
            list.push(Waiting::Maintenance);
        }
        self.add_member_waits(&mut list);
        let (stuck, others): (Vec<_>, Vec<_>) = self
            .members
            .leaving()
            .map(|node| (self.name(node), self.failed_stops(node)))
            .partition(|(_, stuck)| !stuck.is_empty());
        // Among the leaving nodes, list those with failed stops first, because they need the user's
        // attention and some displays show only one entry.
        let leaving = stuck.into_iter().chain(others);
        list.extend(leaving.map(|(node, stuck)| Waiting::Leaving { node, stuck }));
        list.extend(self.facts().remote_waits(now));
        list.extend(self.awaited_fencings(now));
        list.extend(self.long_operations(now));
        list
    }

    /// Adds the reason for each member on which no resource can start.
    fn add_member_waits(&self, list: &mut Vec<Waiting>) {
        for (node, member) in self.members.all() {
            if member.is_silent() {
                let name = self.name(node);
                list.push(match (self.cluster().treatment(node, member), member.fault()) {
                    (Treatment::Ignore, _) => Waiting::NotJoined { node: name },
                    (_, Some(fault)) => Waiting::Unresponsive { node: name, fault },
                    (_, None) => Waiting::Silent { node: name },
                });
            } else if self.cluster().is_quarantined(node) && self.lock_holders.contains(node) {
                list.push(Waiting::StillHere { node: self.name(node) });
            } else if self.cluster().is_quarantined(node) {
                list.push(Waiting::Quarantine {
                    node: self.name(node),
                    is_doubt: self.may_have_storage(node),
                });
            } else if self.duty() == Duty::Dc
                && !self.cluster().is_being_fenced(node)
                && !self.members.is_leaving(node)
                && !member.is_dismissed()
                && !self.is_arbitrator(node)
                && !self.cluster().may_start(node)
            {
                let record = self.records.get(node);
                let is_off = record.is_some_and(|record| {
                    record.state == RecordState::Fenced
                        && self.nodes.view().has_boot(node, record.boot)
                });
                let name = self.name(node);
                list.push(match is_off {
                    true => Waiting::StillHere { node: name },
                    false => Waiting::Record { node: name },
                });
            }
        }
    }

    /// Returns the time that a leaving node waits for its resources to stop, in milliseconds.
    pub fn shutdown_escalation_ms(&self) -> u64 {
        self.config.options().shutdown_escalation_ms
    }

    /// Returns the resources that failed to stop on a node, according to their fail counts.
    fn failed_stops(&self, node: NodeId) -> Vec<String> {
        let resource = |name: &str| {
            Some(name.strip_prefix("fail-count-")?.strip_suffix("#stop_0")?.to_owned())
        };
        self.attributes.names(node).filter_map(resource).collect()
    }

    pub(super) fn decides(&self) -> bool {
        self.cluster().decides()
    }

    /// Applies a change to the status section and broadcasts it.
    pub(super) fn emit(&mut self, change: StatusChange, out: &mut Vec<Effect>) {
        out.push(Effect::Status(self.section.change(change)));
    }

    /// Edits the status section with `change` and broadcasts the result as one update.
    pub(super) fn rewrite(&mut self, out: &mut Vec<Effect>, change: impl FnOnce(&mut Element)) {
        out.push(Effect::Status(self.section.rewrite(change)));
    }

    fn apply_status_update(&mut self, now: Now, update: &StatusUpdate, out: &mut Vec<Effect>) {
        if self.duty() != Duty::Member {
            return;
        }
        if self.section.follow(now.monotonic, update) {
            out.push(Effect::WantSnapshot);
        }
        if self.remotes.forget_fenced_links() {
            self.notify_remotes(now, remotes::Event::Changed, out);
        }
    }

    fn ask_again_for_status(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.duty() != Duty::Member {
            self.section.cancel_snapshot_request();
        } else if self.section.take_due_retry(now.monotonic) {
            out.push(Effect::WantSnapshot);
        }
    }

    /// Sends a command to a node's executor. `build` receives the next command number, which lets
    /// the executor reject outdated commands.
    pub(super) fn command(
        &mut self,
        node: NodeId,
        out: &mut Vec<Effect>,
        build: impl FnOnce(Authority) -> ExecutorCommand,
    ) {
        let command = build(self.mandate.authorize());
        out.push(Effect::Executor { node, command });
    }

    /// Appends an entry to the cluster's event history.
    pub(super) fn journal(now: Now, what: JournalEvent, out: &mut Vec<Effect>) {
        out.push(Effect::Journal(JournalEntry { time: now.wall, what }));
    }

    /// Returns the IDs and names of the cluster nodes in the status section, and of the removed
    /// nodes that only the configuration names. Removed nodes may still run resources.
    pub fn seen_nodes(&self) -> impl Iterator<Item = (NodeId, &str)> {
        let configured = self.config.options().nodes.iter();
        let removed = configured.map(|(id, name)| (*id, name.as_str())).filter(|(id, name)| {
            // A fencing under a name that another node has now would hit that node.
            !self.nodes.nodelist().contains_key(id)
                && !self
                    .nodes
                    .nodelist()
                    .values()
                    .any(|other| other.as_str().eq_ignore_ascii_case(name))
                && self.remote_id(name).is_none()
                && !self.status_nodes().any(|seen| seen.0 == *id)
        });
        self.status_nodes().chain(removed)
    }

    /// Returns the IDs and names of the cluster nodes in the status section.
    pub fn status_nodes(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.cluster().status_nodes()
    }

    pub(super) fn name(&self, node: NodeId) -> NodeName {
        self.facts().name(node)
    }

    /// Sets a transient attribute in the status section immediately, and forwards it to the
    /// attribute store.
    pub(super) fn set_attribute(
        &mut self,
        node: NodeId,
        name: &str,
        value: Option<String>,
        out: &mut Vec<Effect>,
    ) {
        let changed = Changed { node, set: None, name: name.to_owned(), value: value.clone() };
        if !self.attributes.note(changed.clone()) {
            return;
        }
        let (set, name) = (changed.set, changed.name);
        self.emit(
            StatusChange::Attribute {
                node,
                set: set.clone(),
                name: name.clone(),
                value: value.clone(),
            },
            out,
        );
        out.push(Effect::SetAttribute(SetAttribute {
            node,
            set,
            name,
            value,
            dampening_ms: None,
            private: false,
        }));
    }

    fn attribute_changed(&mut self, now: Now, changed: Changed, out: &mut Vec<Effect>) {
        if !self.attributes.note(changed.clone()) || !self.decides() {
            return;
        }
        let reason = attribute_reason(&changed, self.name(changed.node));
        let Changed { node, set, name, value } = changed;
        let stays = name == SHUTDOWN && value.is_none();
        let matters = self.config.options().attributes.affects_plan(&name);
        if value.is_none() {
            self.attribute_deleted(node, &name);
        }
        self.emit(StatusChange::Attribute { node, set, name, value }, out);
        if matters {
            self.want_plan(now, Urgency::Soon, reason);
        }
        // A member that has seen a dismissed node go may delete the attribute first.
        if stays && self.members.is_leaving(node) && !self.is_dismissed(node) {
            // Cancel the node's pending shutdown, because its `shutdown` attribute was deleted.
            // That means its daemon has restarted, and the new process does not know of the
            // request.
            self.leave_withdrawn(now, node, out);
        }
    }

    fn config_changed(&mut self, now: Now, config: Arc<Element>) {
        let was_in_maintenance = self.config.options().maintenance;
        self.cancel_outdated_cleanups(&config);
        if self.config.replace(config, now.wall) {
            if self.config.options().maintenance && !was_in_maintenance {
                self.planning.discard_pending_plan();
            }
            self.want_plan(now, Urgency::Soon, Reason::ConfigurationChanged);
        }
    }

    /// Asks for missing cluster properties and node entries to be added to the CIB. The request is
    /// made once per configuration and retried after a delay.
    fn request_config_updates(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.duty() != Duty::Dc || !self.config.may_request_changes(now.monotonic) {
            return;
        }
        let options = self.config.options();
        // An arbitrator needs no watchdog, so it judges by those of the other nodes.
        let has_watchdog = match self.is_arbitrator(self.identity.me) {
            true => self.watchdogs.has_reports() || self.cluster().has_watchdog_property(),
            false => self.watchdogs.reported_by(self.identity.me).is_some(),
        };
        let have_watchdog = match (has_watchdog, self.watchdogs.expects_own()) {
            (true, _) => "true",
            (false, true) => "",
            (false, false) => "false",
        };
        let properties = [
            ("have-watchdog", have_watchdog),
            ("dc-version", self.identity.version.as_str()),
            ("cluster-infrastructure", "corosync"),
            ("cluster-name", self.identity.cluster_name.as_str()),
        ];
        let mut wishes: Vec<RequiredEntry> = properties
            .into_iter()
            .filter(|(name, value)| {
                !value.is_empty()
                    && options.properties.get(*name).map(String::as_str) != Some(value)
            })
            .map(|(name, value)| RequiredEntry::Property {
                name: name.to_owned(),
                value: value.to_owned(),
            })
            .collect();
        // A node that has left and was removed can stay in the view for a moment.
        let stays = |member: &&Member| !self.members.is_leaving(member.id);
        let members = self.nodes.cluster_view().members.values().filter(stays);
        let members = members.map(|member| (&member.id, &member.name));
        for (id, name) in self.nodes.nodelist().iter().chain(members) {
            let request_config_updates = RequiredEntry::Node { id: *id, name: name.clone() };
            if options.nodes.get(id) != Some(name) && !wishes.contains(&request_config_updates) {
                wishes.push(request_config_updates);
            }
        }
        self.config.note_requested_changes(now.monotonic, &wishes);
        if !wishes.is_empty() {
            out.push(Effect::Configure(wishes));
        }
    }

    /// Proposes a change of a node's state (such as active or fenced) to the replicated log, unless
    /// it is already committed or pending.
    pub(super) fn propose(&mut self, now: Now, record: NodeRecord, out: &mut Vec<Effect>) {
        let record = self.with_readmissions(record);
        if self.duty() == Duty::Dc && self.records.propose(now.monotonic, &record) {
            out.push(Effect::Record(record));
        }
    }

    /// Returns `record` with `readmissions`, the number of times that the node returned from being
    /// fenced in this boot, updated from the node's previous record, and with the name and the
    /// container of a remote node.
    pub(super) fn with_readmissions(&self, record: NodeRecord) -> NodeRecord {
        let former = self.records.proposed(record.node).or_else(|| self.records.get(record.node));
        let readmissions = former.filter(|former| former.boot == record.boot).map_or(0, |former| {
            let is_readmitted =
                former.state == RecordState::Fenced && record.state != RecordState::Fenced;
            former.readmissions.saturating_add(is_readmitted.into())
        });
        let remote = self.remotes.get(record.node);
        let name = remote.map(|remote| remote.name().clone());
        let container = remote.and_then(|remote| remote.container().cloned());
        NodeRecord { readmissions, name, container, ..record }
    }

    fn repeat_proposals(&mut self, now: Now, out: &mut Vec<Effect>) {
        out.extend(self.records.take_due(now.monotonic).into_iter().map(Effect::Record));
    }
}

/// Describes the change of a node attribute, as the reason for a scheduler run.
fn attribute_reason(changed: &Changed, node: NodeName) -> Reason {
    let counted =
        ["fail-count-", "last-failure-"].iter().find_map(|p| changed.name.strip_prefix(p));
    match (counted.and_then(|name| name.split('#').next()), &changed.value) {
        (Some(resource), Some(_)) => Reason::FailureCounted(resource.into(), node),
        (Some(_), None) => Reason::NodeFailuresCleared(node),
        (None, _) => Reason::AttributeChanged(changed.name.clone(), node),
    }
}
