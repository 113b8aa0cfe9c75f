//! A read-only borrow of the controller's state, and the queries that combine its parts.

use std::sync::Arc;

use cib::Element;
use model::{
    AgentAction, AgentSpec, BootId, ExecStatus, NodeId, NodeName, OcfCode, OpRecord, ResourceId,
    Safeguard,
};

use super::entry::{NodeRecord, RecordState};
use super::histories::{last_failure_in, may_be_active};
use super::in_flight::Operations;
use super::interface::{Duty, Identity, Now};
use super::state::{
    Configuration, Doubts, Fencings, LockHolders, Mandate, MemberState, Members, NodeAttributes,
    Nodes, Planning, Records, StatusSection, Tickets, Watchdogs,
};
use super::status;
use super::ticket_constraints::needs_stop;
use super::transitions::Transitions;

/// The way in which an unresponsive member is presented to the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    /// The member's resources are left alone, and no new ones are placed on it.
    Wait,
    /// The member must be fenced.
    Fence,
    /// The member is treated as stopped. It therefore delays no actions, and the cluster does not
    /// fence it again every time it boots.
    Ignore,
}

/// The controller's state. That of the remote nodes is left out, so that it can be borrowed mutably.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cluster<'a> {
    pub(super) identity: &'a Identity,
    pub(super) mandate: &'a Mandate,
    pub(super) nodes: &'a Nodes,
    pub(super) watchdogs: &'a Watchdogs,
    pub(super) lock_holders: &'a LockHolders,
    pub(super) doubts: &'a Doubts,
    pub(super) config: &'a Configuration,
    pub(super) records: &'a Records,
    pub(super) tickets: &'a Tickets,
    pub(super) attributes: &'a NodeAttributes,
    pub(super) section: &'a StatusSection,
    pub(super) members: &'a Members,
    pub(super) planning: &'a Planning,
    pub(super) transitions: &'a Transitions,
    pub(super) in_flight: &'a Operations,
    pub(super) fencings: &'a Fencings,
}

impl<'a> Cluster<'a> {
    /// Returns the name of a cluster node from the membership view, `corosync.conf`, the configuration
    /// or the status section, in that order. Falls back to the node ID.
    pub(super) fn cluster_node_name(&self, node: NodeId) -> NodeName {
        let member = self.nodes.view().members.get(&node).map(|member| &member.name);
        member
            .or_else(|| self.nodes.nodelist().get(&node))
            .or_else(|| self.config.options().nodes.get(&node))
            .cloned()
            .or_else(|| self.status_nodes().find(|one| one.0 == node).map(|one| one.1.into()))
            .unwrap_or_else(|| node.to_string().into())
    }

    /// See `Controller::duty`.
    pub(super) fn duty(&self) -> Duty {
        self.mandate.duty()
    }

    /// Returns `true` if this node controls its partition, as DC or in place of one, and the quorum
    /// state allows it to act.
    pub(super) fn decides(&self) -> bool {
        self.mandate.allows(self.nodes.view().quorate)
    }

    /// Returns `true` if this node controls a partition without quorum under
    /// `no-quorum-policy=ignore`. Such a partition starts resources without first recording that in
    /// the replicated log.
    pub(super) fn ignores_missing_quorum(&self) -> bool {
        let ignores = self.config.options().ignores_quorum();
        self.duty() == Duty::Coordinator && !self.nodes.view().quorate && ignores
    }

    /// See `Controller::is_idle`.
    pub(super) fn is_idle(&self) -> bool {
        self.transitions.is_idle()
            && (!self.watchdogs.expects_own() || self.has_watchdog_property())
            && self.in_flight.is_empty()
            && self.fencings.is_idle()
            && self.planning.is_idle()
    }

    pub(super) fn has_watchdog_property(&self) -> bool {
        let property = self.config.options().properties.get("have-watchdog");
        property.is_some_and(|value| model::is_true(value))
    }

    /// See `Controller::status`.
    pub(super) fn status(&self) -> &'a Arc<Element> {
        self.section.element()
    }

    /// See `Controller::status_nodes`.
    pub(super) fn status_nodes(self) -> impl Iterator<Item = (NodeId, &'a str)> + use<'a> {
        let states = self.status().children().filter(|state| state.get("remote_node").is_none());
        states.filter_map(|state| Some((NodeId(state.id()?.parse().ok()?), state.get("uname")?)))
    }

    /// Returns `true` if resources may be started or promoted on a node. The replicated log must
    /// list its current boot as active, with no change of that state pending and no fencing in
    /// progress.
    pub(super) fn may_start(&self, node: NodeId) -> bool {
        let member = self.nodes.view().members.get(&node);
        member.is_some_and(|member| self.records.may_start(node, member.boot))
            && !self.is_being_fenced(node)
    }

    /// Returns `true` if this partition must stop resources because it has no quorum.
    pub(super) fn stops_for_quorum(&self) -> bool {
        let options = self.config.options();
        let stops_resources = match options.no_quorum_policy.as_str() {
            "ignore" => false,
            "freeze" => self.has_lost_ticket(),
            "fence" | "suicide" => !(options.fencing && self.nodes.had_quorum()),
            _ => true,
        };
        self.duty() == Duty::Coordinator && !self.nodes.view().quorate && stops_resources
    }

    /// Returns `true` if a member was fenced by a device that leaves it running, such as a storage
    /// fence.
    pub(super) fn is_cut_off(&self, node: NodeId) -> bool {
        let is_recorded = self.records.get(node).is_some_and(|record| {
            record.state == RecordState::Fenced
                && record.stays
                && self.nodes.view().has_boot(node, record.boot)
        });
        is_recorded
            || (self.duty() == Duty::Coordinator
                && self.members.get(node).is_some_and(MemberState::was_fenced))
    }

    /// Returns `true` if a resource in this partition must stop because its ticket is not granted.
    pub(super) fn has_lost_ticket(&self) -> bool {
        let histories: Vec<Arc<Element>> =
            self.nodes.view().members.keys().filter_map(|node| self.history_of(*node)).collect();
        let document = self.config.document();
        document.is_some_and(|document| needs_stop(document, self.tickets.states(), &histories))
    }

    /// Returns `true` if an absent cluster node is lost or doubted, so that it must join or be fenced.
    pub(super) fn has_unsettled_node(&self) -> bool {
        let is_lost = |node: NodeId| {
            self.section.state_of(node).is_some_and(|one| one.get("expected") == Some("member"))
        };
        self.nodes.nodelist().keys().copied().any(|node| {
            !self.nodes.view().members.contains_key(&node)
                && (is_lost(node)
                    || self.doubts.unproven().contains(&node)
                    || self.fencings.is_awaited(node))
        })
    }

    /// Returns `true` if this partition still has to fence an absent node that may be serving, because
    /// quorum is ignored or a storage device ends no boot.
    pub(super) fn has_unfenced_rival(&self) -> bool {
        let is_doubted = |node: &NodeId| {
            self.doubts.unproven().contains(node) && !self.nodes.view().members.contains_key(node)
        };
        let options = self.config.options();
        options.fencing
            && ((self.ignores_missing_quorum() && self.has_unsettled_node())
                || (options.unfencing && self.nodes.nodelist().keys().any(is_doubted)))
    }

    pub(super) fn member_named(&self, name: &str) -> Option<NodeId> {
        let mut members = self.nodes.view().members.values();
        members.find(|one| one.name.as_str().eq_ignore_ascii_case(name)).map(|one| one.id)
    }

    /// See `Controller::is_arbitrator`.
    pub(super) fn is_arbitrator(&self, node: NodeId) -> bool {
        let runs_nothing = |record: &NodeRecord| match record.state {
            RecordState::Clean => record.left_running.is_empty(),
            // A node that was fenced from its storage may return with its resources.
            RecordState::Fenced => !self.nodes.view().has_boot(node, record.boot),
            RecordState::Active | RecordState::Condemned => false,
        };
        self.nodes.lists_as_arbitrator(node)
            && self
                .records
                .proposed(node)
                .or_else(|| self.records.get(node))
                .is_none_or(runs_nothing)
            && !self.may_run_anything(node)
    }

    /// See `Controller::boot_to_fence`.
    pub(super) fn boot_to_fence(&self, node: NodeId) -> BootId {
        // Nothing was ever started on a node that was never seen, so any boot ID works.
        self.records.latest_boot(node).unwrap_or(BootId(0))
    }

    pub(super) fn is_being_fenced(&self, node: NodeId) -> bool {
        self.doubts.is_being_fenced(node) && Safeguard::HoldWhileFencing.is_enabled()
    }

    /// Returns `true` if a member has returned from fencing without a reboot and is waiting to be
    /// unfenced.
    pub(super) fn is_quarantined(&self, node: NodeId) -> bool {
        let is_fenced = |record: &NodeRecord| {
            let was_cut_off = match record.state {
                RecordState::Fenced => !record.stays,
                RecordState::Active | RecordState::Clean => record.may_be_cut_off(),
                RecordState::Condemned => false,
            };
            was_cut_off && self.nodes.view().has_boot(node, record.boot)
        };
        self.config.options().unfencing
            && Safeguard::UnfenceAfterStop.is_enabled()
            && self.records.get(node).into_iter().chain(self.records.proposed(node)).any(is_fenced)
    }

    /// Returns `true` if any resource may be active on a node. A resource counts as inactive only
    /// if its last operation shows that it is stopped.
    pub(super) fn may_run_anything(&self, node: NodeId) -> bool {
        let activates =
            self.in_flight.iter().any(|(key, _)| key.node == node && key.operation.may_activate());
        activates || self.has_active_history(node)
    }

    /// Returns `true` if the last operation of any resource on a node does not show it as stopped.
    pub(super) fn has_active_history(&self, node: NodeId) -> bool {
        self.history_of(node).is_some_and(|history| may_be_active(&history))
    }

    /// Returns `true` if the node of a record may run resources in `boot`.
    ///
    /// A remote host starts resources for whoever connects to it. Without an inventory, that may
    /// have been Pacemaker or a partition with another log, in a boot that the record does not name.
    pub(super) fn may_run_in(&self, record: &NodeRecord, boot: BootId) -> bool {
        let is_remote_host = record.name.is_some() && record.container.is_none();
        let may_have_served =
            is_remote_host && record.inventory.is_none() && self.config.options().fencing;
        record.may_run() && (record.boot == boot || may_have_served)
    }

    /// Returns `true` if a coordinator that ignores quorum may have given resources to a member.
    ///
    /// It probes the member first, so any history takes the place of the record that a DC writes.
    /// Only shutdown locks outlast a boot, and they contain no operations.
    fn may_have_unrecorded_starts(&self, node: NodeId) -> bool {
        self.config.options().ignores_quorum()
            && self.nodes.cluster_view().members.contains_key(&node)
            && !self.is_cut_off(node)
            && self.histories_on(node).any(|one| one.children().next().is_some())
    }

    /// See `Controller::has_started_nothing`.
    pub(super) fn has_started_nothing(&self, node: NodeId) -> bool {
        let Some(record) = self.records.get(node) else { return false };
        let member = self.nodes.view().members.get(&node);
        let has_rebooted =
            member.is_none_or(|one| one.boot != record.boot && !self.may_run_in(record, one.boot));
        let has_stopped_all = record.state == RecordState::Clean && record.left_running.is_empty();
        // The node runs nothing if it has rebooted, or if it stopped everything. The latter is not
        // trusted with `no-quorum-policy=ignore`, where resources start without an entry in the
        // replicated log. A node that does so fences the others first, and they doubt its record
        // when they boot. The node itself has no such doubt, so it never trusts its own reboot. The
        // others do, because a persistent fault would otherwise get it fenced after every boot.
        // A remote node starts resources for any such partition, so its reboot proves nothing.
        let is_empty = match self.config.options().ignores_quorum() {
            true => {
                has_rebooted
                    && node != self.identity.me
                    && record.name.is_none()
                    && !self.may_have_unrecorded_starts(node)
            }
            false => has_rebooted || has_stopped_all,
        };
        is_empty && self.records.proposed(node).is_none() && !self.doubts.unproven().contains(&node)
    }

    pub(super) fn treatment(&self, node: NodeId, member: &MemberState) -> Treatment {
        if self.is_arbitrator(node) {
            return Treatment::Ignore;
        }
        let starts_resources = self.duty() == Duty::Dc || self.ignores_missing_quorum();
        if !starts_resources || !self.config.options().fencing {
            return Treatment::Wait;
        }
        let was_fenced = self.records.get(node).is_some_and(|r| r.state == RecordState::Fenced);
        match (self.has_started_nothing(node), member.fault()) {
            (true, Some(_)) => Treatment::Ignore,
            (true, None) if was_fenced => Treatment::Ignore,
            (false, Some(_)) => Treatment::Fence,
            (_, None) => Treatment::Wait,
        }
    }

    /// Returns `true` if a node that is away has left `resource` running.
    pub(super) fn is_left_running(&self, resource: &model::ResourceId) -> bool {
        self.records.all().any(|record| {
            !self.nodes.view().members.contains_key(&record.node)
                && record.left_running.iter().any(|one| one.resource == *resource)
        })
    }

    /// See `Controller::unknown_members`.
    pub(super) fn unknown_members(self) -> impl Iterator<Item = NodeId> + use<'a> {
        let all = self.members.all();
        all.filter(move |(node, member)| self.is_unknown(*node, member)).map(|(node, _)| node)
    }

    fn is_unknown(&self, node: NodeId, member: &MemberState) -> bool {
        let is_awaited = !member.has_reported() && member.fault().is_none();
        (self.config.options().fencing || is_awaited)
            && !member.has_joined()
            && !self.is_written_off(node)
            && (self.doubts.unproven().contains(&node)
                || self.may_have_unrecorded_starts(node)
                || self.records.get(node).is_some_and(|one| self.may_run_in(one, member.boot())))
    }

    /// Returns `true` if this controller has seen a member's fencing, and it is still cut off. That
    /// settles any doubt about the member.
    pub(super) fn is_written_off(&self, node: NodeId) -> bool {
        self.members.get(node).is_some_and(MemberState::was_fenced) && self.is_cut_off(node)
    }

    /// Returns a node's `<lrm>` element from the status section.
    pub(super) fn history_of(&self, node: NodeId) -> Option<Arc<Element>> {
        let state = self.section.state_of(node)?;
        state.shared_children().find(|child| child.name() == "lrm").cloned()
    }

    /// Returns the `<lrm_resource>` elements of a node.
    pub(super) fn histories_on(self, node: NodeId) -> impl Iterator<Item = &'a Element> + use<'a> {
        let all = self.section.state_of(node).and_then(|state| state.at(&["lrm", "lrm_resources"]));
        all.into_iter().flat_map(Element::children)
    }

    /// Returns a resource's history on a node.
    pub(super) fn resource_history(
        &self,
        node: NodeId,
        resource: &ResourceId,
    ) -> Option<&'a Element> {
        status::history_of(self.section.state_of(node)?, resource.as_str())
    }

    pub(super) fn last_failure(&self, node: NodeId, resource: &ResourceId) -> Option<&'a Element> {
        last_failure_in(self.resource_history(node, resource)?)
    }

    /// Returns `true` if `node` is the source or the target of a resource's unfinished live
    /// migration.
    pub(super) fn is_migrating(&self, node: NodeId, resource: &ResourceId) -> bool {
        let history = self.resource_history(node, resource);
        history.into_iter().flat_map(Element::children).any(|entry| match entry.get("operation") {
            Some("migrate_to" | "migrate_from") if entry.get("op-status") == Some("-1") => true,
            Some("migrate_to") => entry.get("rc-code") == Some("0"),
            _ => false,
        })
    }

    /// Returns a call ID higher than any in the resource's history on the node, for a result that
    /// the controller generates.
    pub(super) fn next_call_id(&self, node: NodeId, resource: &ResourceId) -> i64 {
        let entries = self.resource_history(node, resource).into_iter().flat_map(Element::children);
        let calls = entries.filter_map(|entry| entry.get("call-id")?.parse::<i64>().ok());
        calls.fold(0, i64::max) + 1
    }

    /// Builds the record of a failure that no operation has found. Returns `None` if the resource
    /// has no history on the node.
    pub(super) fn reported_failure(
        &self,
        now: Now,
        node: NodeId,
        resource: &ResourceId,
    ) -> Option<OpRecord> {
        let history = self.resource_history(node, resource)?;
        let text = |name: &str| history.get(name).unwrap_or_default().to_owned();
        // Reuse the existing digest, or the scheduler would assume that the resource's definition
        // has changed.
        let op_digest = history.children().find_map(|entry| entry.get("op-digest"));
        let op_digest = op_digest.unwrap_or_default().to_owned();
        Some(OpRecord {
            resource: resource.clone(),
            agent: AgentSpec {
                class: text("class"),
                provider: history.get("provider").map(str::to_owned),
                kind: text("type"),
            },
            action: AgentAction::ReportedFailure,
            interval_ms: 0,
            call_id: self.next_call_id(node, resource),
            rc: OcfCode::UnknownError.code(),
            status: ExecStatus::Done,
            exit_reason: "Simulated failure".to_owned(),
            output: Vec::new(),
            transition_key: format!(
                "0:{}:0:{}",
                self.planning.last_transition(),
                self.identity.uuid
            ),
            last_rc_change: now.wall,
            exec_time_ms: 0,
            queue_time_ms: 0,
            op_digest,
            restart: None,
            secure: None,
            origin: "controld_fail_resource".to_owned(),
            request: Default::default(),
        })
    }

    /// Makes a failure that the controller generates the newest entry of its history.
    ///
    /// The next call ID may be that of the stop, which could then pass for the older entry. With
    /// equal call IDs, the scheduler compares the times.
    pub(super) fn date_after_history(&self, node: NodeId, record: &mut OpRecord) {
        let history = self.resource_history(node, &record.resource);
        let highest = |name: &str| {
            let entries = history.into_iter().flat_map(Element::children);
            entries.filter_map(|entry| entry.get(name)?.parse::<i64>().ok()).max().unwrap_or(0)
        };
        let after = model::WallTime::from_secs(highest("last-rc-change").saturating_add(1));
        record.call_id = highest("call-id");
        record.last_rc_change = record.last_rc_change.max(after);
    }
}
