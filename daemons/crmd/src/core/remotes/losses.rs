//! Tells the scheduler about lost remote nodes.
//!
//! A failed link becomes a failure of the connection resource. A node that may run resources and
//! has had no router for `dc-deadtime` is fenced without waiting for the connection's timeouts.
//! Neither happens while [`super::surveys`] finds a member that reaches the node. That time does not
//! run while the start of the connection waits for a fencing.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use cib::move_over::Mark;
use model::journal::Reason;
use model::{AgentAction, BootId, ExecStatus, Monotonic, NodeId, OcfCode, OpRecord, ResourceId};

use super::facts::Facts;
use super::interface::{Request, Step};
use super::returns::lost_link_prefix;
use super::state::{ConnectingRouter, Missing, Remote, Remotes, Search, Verdict};
use crate::core::cluster::Cluster;
use crate::core::cluster::Treatment;
use crate::core::entry::{NodeRecord, RecordState};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::histories::{history_mut, is_active, show_success};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::interface::{Duty, Now};
use crate::core::runner::ActionState;
use crate::core::state::{MemberState, Urgency};
use crate::core::status::{self, RemoteMark, StatusChange};
use crate::core::waiting::Waiting;

impl Remotes {
    /// Lets an attempt to connect count against a remote node only if its router still responds.
    pub(super) fn check_connecting_router(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        let Some(remote) = self.get(node).filter(|one| !one.absence().is_overdue()) else {
            return;
        };
        let starts = cluster.in_flight.keys().filter(|key| {
            key.is(&AgentAction::Start) && key.resource.as_str() == remote.name().as_str()
        });
        let routers = starts.filter_map(|key| Some((key.node, cluster.members.get(key.node)?)));
        let Some((router, member)) = routers.min_by_key(|(_, member)| member.is_silent()) else {
            return;
        };
        let (is_silent, owes_response) = (member.is_silent(), member.awaits_history());
        let connecting = ConnectingRouter { node: router, is_silent, owes_response };
        if self.check_router(node, now.monotonic, connecting) {
            out.push(Request::Rejoin(router));
        }
    }

    /// Lets the time of a missing node run, and requests its fencing once it is overdue.
    pub(super) fn follow_absence(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        is_missing: bool,
        out: &mut Vec<Request>,
    ) {
        let missing = is_missing.then(|| Facts::new(cluster, self).search_for(node));
        if self.time_absence(node, now.monotonic, missing)
            && let Some(remote) = self.get(node)
        {
            out.push(Request::Replan(Urgency::Now, Reason::Unreachable(remote.name().clone())));
        }
    }
}

impl Facts<'_> {
    /// Records whether a remote node may run resources which Pacemaker has started.
    pub(super) fn record_moved_over(&self, node: NodeId, out: &mut Vec<Request>) {
        let is_unknown = self.records.get(node).or_else(|| self.records.proposed(node)).is_none();
        let is_moving = |document: &&Arc<Element>| is_unknown && Mark::of(document).is_some();
        if let Some(document) = self.config.document().filter(is_moving) {
            let may_run = cib::move_over::may_run_on(document, self.name(node).as_str());
            let state = if may_run { RecordState::Active } else { RecordState::Clean };
            out.push(Request::Propose(NodeRecord::new(node, BootId(0), state)));
        }
    }

    /// Records a failed link as a failure of its connection resource, unless that is done.
    pub(super) fn fail_connection(&self, now: Now, node: NodeId, out: &mut Vec<Request>) {
        let Some(remote) = self.remotes.get(node) else { return };
        let (Some(route), Some(reason)) = (remote.route(), self.link_failure(node, remote)) else {
            return;
        };
        let (router, resource) = (route.router, ResourceId::from(remote.name().as_str()));
        // Another member may have a newer connection, and reports that when it joins.
        let mut members = self.nodes.cluster_view().members.keys();
        let all_answered =
            members.all(|one| self.members.get(*one).is_some_and(|m| !m.is_joining()));
        if !all_answered
            || !self.members.is_responsive(router)
            || self.is_in_maintenance(node)
            || !is_active(self.status(), router, resource.as_str())
            || self.is_moving(remote)
            || self.is_orphaned(remote)
        {
            return;
        }
        let Some(mut record) = self.reported_failure(now, router, &resource) else { return };
        record.exit_reason = lost_link_prefix(&resource) + &reason;
        let entries =
            || self.resource_history(router, &resource).into_iter().flat_map(Element::children);
        let number = |entry: &Element, name: &str| entry.get(name)?.parse::<i64>().ok();
        let newest = entries().filter_map(|entry| number(entry, "call-id")).max();
        let is_recorded = self.last_failure(router, &resource).is_some_and(|entry| {
            number(entry, "call-id") >= newest && number(entry, "rc-code") != Some(0)
        });
        if is_recorded {
            return;
        }
        match self.verdict(node) {
            Verdict::Pending => return,
            Verdict::Reachable => return out.push(Step::ReplaceRouter { node, router }.into()),
            Verdict::Lost => {}
        }
        // Report it as a result of the recurring monitor, if there is one, so that its `on-fail`
        // applies.
        let is_monitor = |entry: &&Element| {
            number(entry, "interval") > Some(0) && number(entry, "call-id") == newest
        };
        if let Some(monitor) = entries().find(is_monitor) {
            let text = |name: &str| monitor.get(name).unwrap_or_default().to_owned();
            record = OpRecord {
                action: AgentAction::Monitor,
                interval_ms: text("interval").parse().unwrap_or_default(),
                call_id: newest.unwrap_or_default(),
                transition_key: text("transition-key"),
                op_digest: text("op-digest"),
                rc: OcfCode::UnknownError.code(),
                status: ExecStatus::Done,
                ..record
            };
        } else {
            self.date_after_history(router, &mut record);
        }
        out.push(Request::Failure { router, record });
    }

    /// Hides the successful monitors of each connection whose link has failed.
    ///
    /// The agent does not watch the link. Its monitor has the call ID of the recorded failure, so
    /// the scheduler could take it for a recovery, and would never restart the connection.
    pub(super) fn hide_monitors_of_failed_links(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.listed() {
            let route = remote.route().filter(|_| self.link_failure(node, remote).is_some());
            let Some(router) = route.map(|route| route.router) else { continue };
            let resource = ResourceId::from(remote.name().as_str());
            let Some(failure) = self.last_failure(router, &resource) else { continue };
            if let Some(all) = history_mut(Arc::make_mut(section), router, resource.as_str()) {
                all.retain_children(|entry| {
                    entry.id() == failure.id()
                        || entry.get("interval") == Some("0")
                        || entry.get("call-id") != failure.get("call-id")
                });
            }
        }
    }

    /// Returns `true` if a remote node may run resources, and only a connection or a fencing can
    /// tell.
    pub(super) fn is_missing(&self, node: NodeId) -> bool {
        let Some(remote) = self.remotes.get(node) else { return false };
        let exists = |container: &ResourceId| {
            self.nodes
                .view()
                .members
                .keys()
                .any(|host| is_active(self.status(), *host, container.as_str()))
        };
        !self.nodes.view().members.contains_key(&node)
            && !self.is_empty(node)
            && self.config.options().fencing
            && self.config.options().remotes.contains_key(remote.name())
            && !self.is_in_maintenance(node)
            && !self.has_mark(node, RemoteMark::Closed)
            && remote.container().is_none_or(exists)
    }

    /// Describes the search for a router to a missing node.
    fn search_for(&self, node: NodeId) -> Missing {
        let is_queued = self.is_start_queued(node);
        let has_plan = self.planning.is_idle() && self.planning.failure().is_none();
        // The start of the connection may have to wait for a probe on a member that is silent.
        let is_awaited = |(node, member): (NodeId, &MemberState)| {
            !self.remotes.contains(node)
                && member.is_silent()
                && self.treatment(node, member) == Treatment::Wait
        };
        let may_be_blocked =
            !has_plan || (self.duty() == Duty::Dc && self.members.all().any(is_awaited));
        let search = match self.remotes.get(node) {
            Some(_) if is_queued => Search::Planned,
            Some(remote) if self.is_moving(remote) => Search::Connecting,
            _ if has_plan => Search::Planned,
            _ => Search::Unplanned,
        };
        let deadtime_ms = self.config.options().dc_deadtime_ms;
        Missing { search, is_queued, may_be_blocked, deadtime_ms }
    }

    /// Returns `true` if the start of a remote node's connection is planned, but waits for another
    /// action or for its router's record.
    fn is_start_queued(&self, node: NodeId) -> bool {
        let Some(remote) = self.remotes.get(node) else { return false };
        let connects = |key: &OperationKey| {
            key.is(&AgentAction::Start) && key.resource.as_str() == remote.name().as_str()
        };
        if let Some((_, start)) = self.in_flight.iter().find(|(key, _)| connects(key)) {
            return start.is_held();
        }
        self.transitions.deferred().any(connects)
            || self.transitions.runners().any(|runner| {
                let has_failed = |id: &ActionId| runner.state(*id) == Some(ActionState::Failed);
                let can_start = |start: &GraphAction| {
                    OperationKey::of_action(start).is_some_and(|key| connects(&key))
                        && !runner.graph().with_inputs(vec![start.id]).iter().any(has_failed)
                };
                runner.aborted().is_none() && runner.actions_in(ActionState::Waiting).any(can_start)
            })
    }

    /// Shows all members whether this DC waits for a router to connect to a remote node.
    pub(super) fn mark_awaited(&self, node: NodeId, out: &mut Vec<Request>) {
        let is_awaited = self.remotes.get(node).is_some_and(|remote| {
            remote.route().is_none() && self.connection_deadline(remote).is_some()
        });
        if is_awaited != self.has_mark(node, RemoteMark::Awaited(true)) {
            out.push(Request::Status(StatusChange::Remote {
                node,
                mark: RemoteMark::Awaited(is_awaited),
            }));
        }
    }

    /// Returns the remote nodes that will be fenced unless a connection is made, with the time.
    fn awaited_remotes(&self) -> impl Iterator<Item = (&Remote, Monotonic)> {
        let all = self.remotes.listed();
        all.filter_map(move |(_, remote)| Some((remote, self.connection_deadline(remote)?)))
    }

    /// Returns the time until which a connection can spare a remote node its fencing. A guest whose
    /// resource is stopping has none, because that stop is its fencing.
    fn connection_deadline(&self, remote: &Remote) -> Option<Monotonic> {
        let is_stopping = |container: &ResourceId| {
            let stops = self
                .in_flight
                .keys()
                .filter(|key| key.resource == *container && key.is(&AgentAction::Stop));
            let hosts: BTreeSet<NodeId> = stops.map(|key| key.node).collect();
            // A migration also ends with a stop, on the former host.
            let stays_on = |host: &NodeId| {
                !hosts.contains(host) && is_active(self.status(), *host, container.as_str())
            };
            !hosts.is_empty() && !self.nodes.view().members.keys().any(stays_on)
        };
        remote.absence().due().filter(|_| !remote.container().is_some_and(is_stopping))
    }

    /// Returns `true` if the guest in `container` may run any resource. The container of a bundle
    /// is not in the configuration, and runs only that bundle's resource.
    pub(super) fn hosts_any_resource(&self, container: &ResourceId) -> bool {
        self.config.document().is_some_and(|all| all.find_id(container.as_str()).is_some())
    }

    pub(in crate::core) fn remote_waits(&self, now: Now) -> Vec<Waiting> {
        let held = LazyCell::new(|| self.held_resources());
        let held_for = |remote: &Remote| {
            let node = self.remotes.id(remote.name().as_str());
            node.and_then(|node| held.get(&node)).cloned().unwrap_or_default()
        };
        let without_router = self.awaited_remotes().filter(|(remote, _)| remote.route().is_none());
        let unaccounted = self.unaccounted_remotes().map(|(_, remote)| {
            Waiting::UnknownRemoteNode { node: remote.name().clone(), waiting: held_for(remote) }
        });
        without_router
            .map(|(remote, due)| Waiting::RemoteNode {
                node: remote.name().clone(),
                remaining_ms: due.since(now.monotonic),
                waiting: held_for(remote),
            })
            .chain(unaccounted)
            .collect()
    }

    /// Returns the fencings of remote nodes that wait because no node can be a router, but one soon
    /// will: its executor is restarting, or it is in quarantine. Nothing could be recovered before.
    pub(in crate::core) fn held_for_routers(&self, graph: &TransitionGraph) -> BTreeSet<ActionId> {
        let routers = || {
            let all = self.members.all();
            all.filter(|(node, _)| !self.remotes.contains(*node) && !self.is_arbitrator(*node))
        };
        let returns = |(node, member): (NodeId, &MemberState)| match member.is_silent() {
            true => self.treatment(node, member) == Treatment::Wait,
            false => !self.lock_holders.contains(node),
        };
        if self.duty() != Duty::Dc
            || routers().any(|(node, member)| !member.is_silent() && !self.is_quarantined(node))
            || !routers().any(returns)
        {
            return BTreeSet::new();
        }
        let may_connect = |node: NodeId| {
            let remote =
                self.remotes.get(node).filter(|_| !self.nodes.view().members.contains_key(&node));
            remote.is_some_and(|one| one.container().is_none() && !one.absence().is_overdue())
        };
        let fencings = graph.actions.values().filter(|one| one.is_fencing());
        fencings
            .filter(|one| executing_node(one).is_some_and(may_connect))
            .map(|one| one.id)
            .collect()
    }

    /// Returns the cluster nodes that must connect to a remote node before they leave, because no
    /// other one stays. The scheduler would fence the remote node instead of stopping its resources.
    pub(in crate::core) fn last_routers(&self) -> Vec<NodeId> {
        let members = self.nodes.cluster_view().members.keys().copied();
        let routers = members.filter(|node| !self.is_arbitrator(*node) && !self.is_doomed(*node));
        let is_due = self.duty() == Duty::Dc
            && routers.clone().all(|node| self.members.is_leaving(node))
            && !self.has_unfenced_rival()
            && self.remotes.listed().any(|(node, _)| self.needs_connection(node));
        routers.filter(|node| is_due && self.may_still_connect(*node)).collect()
    }

    /// Returns `true` if a leaving node may start resources, or may do so again once its clean
    /// shutdown is revoked. If it is gone before that, the next plan chooses another node.
    fn may_still_connect(&self, node: NodeId) -> bool {
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        let is_revocable = record.is_some_and(|one| {
            matches!(one.state, RecordState::Active | RecordState::Clean)
                && self.nodes.view().has_boot(node, one.boot)
        });
        self.may_start(node)
            || (is_revocable
                && self.members.get(node).is_some_and(|one| !one.is_silent())
                && !self.is_being_fenced(node)
                && !self.is_quarantined(node))
    }

    /// Returns `true` if a remote node must get or keep a connection, because it has not reported
    /// what it runs and still has time to do so, or because its router must be fenced.
    fn needs_connection(&self, node: NodeId) -> bool {
        let is_awaited = |one: &MemberState| !one.has_joined() && one.fault().is_none();
        let is_joining = self.members.get(node).is_some_and(is_awaited)
            && !self.is_guest(node)
            && self.config.options().fencing
            && !self.is_empty(node)
            && !self.is_in_maintenance(node);
        is_joining || self.needs_router(node) || self.loses_router(node)
    }

    /// Returns `true` if a remote node may run resources, and there is still time to connect to it.
    pub(super) fn needs_router(&self, node: NodeId) -> bool {
        self.remotes.get(node).is_some_and(|remote| {
            remote.container().is_none()
                && remote.route().is_none()
                && !remote.absence().is_overdue()
        }) && self.is_missing(node)
    }

    /// Returns `true` if a member does not respond, and must be fenced.
    fn is_doomed(&self, node: NodeId) -> bool {
        let member = self.members.get(node).filter(|one| one.is_silent());
        member.is_some_and(|one| self.treatment(node, one) == Treatment::Fence)
    }

    /// Returns `true` if a remote node may run resources, and its router must be fenced.
    fn loses_router(&self, node: NodeId) -> bool {
        self.router(node).is_some_and(|router| self.is_doomed(router))
            && !self.is_guest(node)
            && !self.is_empty(node)
            && !self.is_in_maintenance(node)
    }

    /// Lets any cluster node connect to the remote nodes that would otherwise be fenced. Such a
    /// connection stays until the node is probed, because only then does its stop prove anything.
    ///
    /// The scheduler sees a joining or quarantined member in standby too, but that member will
    /// soon be an ordinary router.
    pub(super) fn show_needed_connections(&self, section: &mut Arc<Element>) {
        let is_settled = |node: &NodeId| {
            let is_given_up = |one| self.treatment(*node, one) != Treatment::Wait;
            match self.members.is_responsive(*node) {
                true => !self.is_quarantined(*node),
                false => self.members.get(*node).is_some_and(is_given_up),
            }
        };
        if self.duty() != Duty::Dc || !self.nodes.cluster_view().members.keys().all(is_settled) {
            return;
        }
        let mut mark = |node: NodeId, name: &str, value: &str| {
            let (name, value) = (name.to_owned(), Some(value.to_owned()));
            let change = StatusChange::Attribute { node, set: None, name, value };
            status::apply(Arc::make_mut(section), &change);
        };
        let mut is_needed = false;
        for (node, remote) in self.remotes.listed() {
            let is_unknown = remote.container().is_none()
                && self.members.is_responsive(node)
                && remote.contents().is_unprobed()
                && !self.is_empty(node);
            let is_closed = remote.container().is_none()
                && self.config.options().fencing
                && self.hides_resources(node)
                && self.has_mark(node, RemoteMark::Closed);
            let value = if is_unknown || self.needs_connection(node) {
                "true"
            } else if is_closed {
                pengine::IF_ACTIVE
            } else {
                continue;
            };
            mark(node, pengine::NEEDS_ROUTER_ATTRIBUTE, value);
            is_needed = true;
        }
        for node in self.nodes.cluster_view().members.keys().copied().filter(|_| is_needed) {
            if self.members.is_leaving(node) && self.may_start(node) {
                mark(node, pengine::MAY_CONNECT_ATTRIBUTE, "true");
            }
        }
    }

    /// Adjusts the scheduler's input for the remote nodes without a connection. With
    /// `lacks_quorum`, resources here must stop, and must not wait for actions on those nodes.
    pub(super) fn show_absent_remotes(&self, section: &mut Arc<Element>, lacks_quorum: bool) {
        for (node, remote) in self.remotes.listed() {
            const NO_PROBES: (&str, &str) = ("resource-discovery-enabled", "false");
            let is_absent = !self.nodes.view().members.contains_key(&node);
            if let Some(change) = self.absence_change(node) {
                status::apply(Arc::make_mut(section), &change);
            }
            if lacks_quorum && remote.container().is_none() && self.members.is_responsive(node) {
                self.hide_connection_failures(section, remote);
            }
            let attributes: &[(&str, &str)] = if remote.absence().is_overdue() {
                &[(pengine::UNREACHABLE_ATTRIBUTE, "true")]
            } else if lacks_quorum && is_absent {
                status::apply(Arc::make_mut(section), &StatusChange::ForgetHistory { node });
                &[NO_PROBES]
            } else if self.members.get(node).is_some_and(|one| one.is_silent())
                && self.has_started_nothing(node)
            {
                &[NO_PROBES]
            } else {
                continue;
            };
            for (name, value) in attributes {
                let (name, value) = ((*name).to_owned(), Some((*value).to_owned()));
                let mark = StatusChange::Attribute { node, set: None, name, value };
                status::apply(Arc::make_mut(section), &mark);
            }
        }
    }

    /// Shows a working connection as active only on its router. After a failure, the scheduler would
    /// leave the node's resources to a fencing, which needs quorum.
    fn hide_connection_failures(&self, section: &mut Arc<Element>, remote: &Remote) {
        let resource = ResourceId::from(remote.name().as_str());
        let router = remote.route().map(|route| route.router);
        let has_failed = |node: &NodeId| self.last_failure(*node, &resource).is_some();
        for node in self.nodes.cluster_view().members.keys().copied().filter(has_failed) {
            let operation = if router == Some(node) { "start" } else { "stop" };
            let uuid = &self.identity.uuid;
            show_success(Arc::make_mut(section), node, resource.as_str(), operation, uuid);
        }
    }

    /// Returns the change that corrects a node's [`RemoteMark::Absent`], if it is wrong.
    ///
    /// The scheduler expects each start of a connection to succeed. Without the mark, resources
    /// would wait for a host that may never return.
    pub(super) fn absence_change(&self, node: NodeId) -> Option<StatusChange> {
        let remote = self.remotes.get(node)?;
        let is_absent = !self.nodes.view().members.contains_key(&node)
            && remote.container().is_none()
            && !remote.absence().is_overdue()
            && self.is_set_aside(node);
        (is_absent != self.has_mark(node, RemoteMark::Absent(true)))
            .then_some(StatusChange::Remote { node, mark: RemoteMark::Absent(is_absent) })
    }

    /// Returns `true` if an absent remote node runs nothing and is not expected back at once,
    /// because it was confirmed off, has left, or does not respond.
    pub(super) fn is_set_aside(&self, node: NodeId) -> bool {
        let has_mark = [RemoteMark::Closed, RemoteMark::Slow].map(|mark| self.has_mark(node, mark));
        // The marks end with the last daemon that has the status section, and the record does not.
        let was_fenced = self.records.get(node).is_some_and(|one| one.state == RecordState::Fenced);
        self.is_shown_fenced(node)
            || ((was_fenced || has_mark.contains(&true)) && self.is_empty(node))
    }

    pub(super) fn is_shown_fenced(&self, node: NodeId) -> bool {
        let time = self.section.state_of(node).and_then(|state| state.get("node_fenced"));
        time.is_some_and(|time| time != "0")
    }

    /// Returns `true` if a node is known to run nothing.
    pub(in crate::core) fn is_empty(&self, node: NodeId) -> bool {
        // Another partition that ignores quorum may have started resources without a record.
        let is_doubted = self.ignores_missing_quorum()
            && self.config.options().fencing
            && self
                .remotes
                .get(node)
                .is_some_and(|one| one.is_listed() && one.container().is_none())
            && !self.is_shown_fenced(node)
            && !self.has_mark(node, RemoteMark::Closed);
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        !is_doubted && !record.is_some_and(NodeRecord::may_run)
    }
}
