//! Passes events to [`super::remotes`], carries out its requests, and answers the node daemon's
//! questions about remote nodes.

use model::journal::{ClearTrigger, Reason};
use model::remote::WatchdogCommand;
use model::{BootId, NodeId, NodeName};

use super::attributes::Changed;
use super::cluster::Cluster;
use super::controller::Controller;
use super::interface::{Duty, Effect, Now};
use super::link::RemoteNode;
use super::remotes::{Event, Facts, Remotes, Request};
use super::state::Urgency;
use super::status::{self, StatusChange};

impl Controller {
    /// Returns the ID of the remote node with this name.
    pub fn remote_id(&self, name: &str) -> Option<NodeId> {
        self.remotes.id(name)
    }

    /// Returns the name of `node` if it is a remote node.
    pub fn remote_name(&self, node: NodeId) -> Option<&NodeName> {
        self.remotes.get(node).map(|remote| remote.name())
    }

    /// Returns the connected remote nodes with their boots.
    pub fn remote_boots(&self) -> impl Iterator<Item = (NodeId, BootId)> {
        let remotes =
            self.nodes.view().members.values().filter(|one| self.remotes.contains(one.id));
        remotes.map(|one| (one.id, one.boot))
    }

    /// Returns all remote nodes, including guest nodes and bundle nodes.
    pub fn remote_nodes(&self) -> impl Iterator<Item = RemoteNode> {
        self.facts().remote_nodes().into_iter()
    }

    /// Returns the member that holds the connection to a remote node.
    pub fn router(&self, node: NodeId) -> Option<NodeId> {
        self.facts().router(node)
    }

    /// Returns `true` if a member may have a connection to this boot of a remote node.
    ///
    /// Another member that does not respond may hold a connection that it cannot report. See
    /// [`Self::has_responded_itself`] for this node.
    pub fn may_be_connected(&self, node: NodeId, boot: BootId) -> bool {
        self.facts().may_be_connected(node, boot)
    }

    /// Returns `false` if this node decides, but its own executor does not respond.
    ///
    /// The caller must then look at this node's connections. To presume one would block the fencing
    /// of the remote node, and with it that of this node, which comes last.
    pub fn has_responded_itself(&self) -> bool {
        !self.decides() || self.members.is_responsive(self.identity.me)
    }

    /// Returns the remote nodes whose connection a node outside this partition has displaced.
    pub fn displaced_remotes(&self) -> impl Iterator<Item = NodeId> {
        self.facts().displaced_remotes().into_iter()
    }

    /// Returns the remote nodes that are connected, but do not respond to this DC.
    pub fn silent_remotes(&self) -> impl Iterator<Item = NodeId> {
        let silent = self.members.all().filter(|(_, member)| member.is_silent());
        silent.map(|(node, _)| node).filter(|node| self.remotes.contains(*node))
    }

    /// Returns `true` if the DC has found that `member` cannot reach the remote node `name`.
    pub fn is_unreachable_from(&self, name: &str, member: NodeId) -> bool {
        self.facts().is_unreachable_from(name, member)
    }

    /// Returns the node on which the container of the guest or replica `name` is active.
    pub fn host_of_guest(&self, name: &str) -> Option<NodeName> {
        self.facts().host_of_guest(name)
    }

    pub(super) fn notify_remotes(&mut self, now: Now, event: Event<'_>, out: &mut Vec<Effect>) {
        self.ask_remotes(now, out, |remotes, cluster, requests| {
            remotes.handle(now, cluster, event, requests)
        });
    }

    /// Runs a transition that has a result, and carries out its requests.
    pub(super) fn ask_remotes<T>(
        &mut self,
        now: Now,
        out: &mut Vec<Effect>,
        transition: impl FnOnce(&mut Remotes, Cluster<'_>, &mut Vec<Request>) -> T,
    ) -> T {
        let mut requests = Vec::new();
        let (remotes, cluster) = self.remotes_and_cluster();
        let result = transition(remotes, cluster, &mut requests);
        self.serve_remotes(now, requests, out);
        result
    }

    /// Applies a rule that has a result and leaves the remote nodes' state as it is.
    pub(super) fn apply_remote_rule<T>(
        &mut self,
        now: Now,
        out: &mut Vec<Effect>,
        rule: impl FnOnce(Facts<'_>, &mut Vec<Request>) -> T,
    ) -> T {
        self.ask_remotes(now, out, |remotes, cluster, requests| {
            rule(Facts::new(cluster, remotes), requests)
        })
    }

    fn serve_remotes(&mut self, now: Now, requests: Vec<Request>, out: &mut Vec<Effect>) {
        for request in requests {
            match request {
                Request::InstallView(view) => self.view_changed(now, view, out),
                Request::Status(change) => self.emit(change, out),
                Request::AddStates(nodes) => self.add_remote_states(&nodes, out),
                Request::MarkDown(node) => self.mark_down(node, out),
                Request::SetAttribute { node, name, value } => {
                    self.set_attribute(node, &name, value, out)
                }
                Request::ClearAttributes(node) => self.clear_attributes(node, out),
                Request::Propose(record) => self.propose(now, record, out),
                Request::RecordWatchdog(node) => self.record_watchdog(now, node, out),
                Request::Journal(event) => Self::journal(now, event, out),
                Request::Plan(urgency, reason) => self.want_plan(now, urgency, reason),
                Request::Replan(urgency, reason) => {
                    self.planning.discard_pending_plan();
                    self.want_plan(now, urgency, reason);
                }
                Request::Rejoin(node) => self.reconnected(now, node, out),
                Request::ForgetMember(node) => self.forget_member(node),
                Request::LeaveAsked(node) => self.leave_asked(now, node, out),
                Request::LeaveWithdrawn(node) => self.leave_withdrawn(now, node, out),
                Request::MayLeave(node) => self.may_leave(now, node, out),
                Request::Disarm(node) => {
                    let command = WatchdogCommand::Disarm(self.mandate.authorize());
                    out.push(Effect::RemoteWatchdog { node, command });
                }
                Request::Survey(node) => out.push(Effect::Survey { node }),
                Request::Stop { router, connection } => {
                    self.stop_without_plan(now, router, &connection, out)
                }
                Request::Failure { router, record } => {
                    self.operation_ended(now, router, &record, out)
                }
                Request::ForgetFailure { member, connection } => {
                    self.forget_last_failure(member, &connection, out)
                }
                Request::ForgetHistory { member, connection, replan } => {
                    if self.forget_history(now, member, &connection, ClearTrigger::Plan, out)
                        && let Some(reason) = replan
                    {
                        self.planning.discard_pending_plan();
                        self.want_plan(now, Urgency::Soon, reason);
                    }
                }
                Request::ClearCounts { member, connection, operation } => {
                    self.clear_counts(member, &connection, Some(&operation), out);
                }
                Request::Continue(event) => self.notify_remotes(now, event, out),
            }
        }
    }

    fn add_remote_states(&mut self, nodes: &[(NodeId, NodeName)], out: &mut Vec<Effect>) {
        let is_new = |one: &Changed| nodes.iter().any(|(node, _)| *node == one.node);
        let attributes: Vec<Changed> = self.attributes.all().filter(is_new).collect();
        // Send the whole section, which members with an older version can read, too.
        self.rewrite(out, |section| {
            nodes.iter().for_each(|(node, name)| status::add_remote(section, *node, name));
            for Changed { node, set, name, value } in attributes {
                status::apply(section, &StatusChange::Attribute { node, set, name, value });
            }
        });
    }

    /// Asks a remote node to arm its watchdog, unless it must stay disarmed. Call this before each
    /// join request, so that the confirmation precedes the node's history.
    pub(super) fn arm_watchdog(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        if self.duty() != Duty::Dc || !self.facts().wants_watchdog(node) {
            // Messages may have been lost, so a request to disarm is sent again.
            self.remotes.forget_arming(node);
            return;
        }
        let authority = self.mandate.authorize();
        self.remotes.arm(node, authority);
        out.push(Effect::RemoteWatchdog { node, command: WatchdogCommand::Arm(authority) });
    }

    /// Prepares a node for the final stop of its connection. Returns `true` if the stop must wait,
    /// because the watchdog is still armed.
    pub(super) fn prepare_final_stop(
        &mut self,
        now: Now,
        node: NodeId,
        out: &mut Vec<Effect>,
    ) -> bool {
        self.ask_remotes(now, out, |remotes, cluster, requests| {
            remotes.prepare_final_stop(cluster, node, requests)
        }) && self.facts().may_be_armed(node)
    }

    /// Makes starts wait for the absent remote nodes that another partition may have used: for `all`, or
    /// only for the fenced ones. Returns `true` if there was such a node.
    pub(super) fn doubt_remotes(&mut self, now: Now, all: bool, out: &mut Vec<Effect>) -> bool {
        let has_doubted =
            self.apply_remote_rule(now, out, |facts, requests| facts.doubt_remotes(all, requests));
        let has_forgotten = all && self.forget_excused_remotes(out);
        has_doubted || has_forgotten
    }

    /// Forgets the status of absent remote nodes that are closed or in maintenance, so that starts wait
    /// for them. Returns `true` if there was such a node.
    pub(super) fn forget_excused_remotes(&mut self, out: &mut Vec<Effect>) -> bool {
        let nodes = self.facts().excused_remotes();
        if !nodes.is_empty() {
            // Send the whole section, which members with an older version can read, too.
            self.rewrite(out, |section| nodes.iter().for_each(|id| status::reopen(section, *id)));
        }
        !nodes.is_empty()
    }

    /// Handles [`Event::DoubtedNodeEnded`](crate::core::Event::DoubtedNodeEnded).
    pub(super) fn doubted_node_ended(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if self.doubt_remotes(now, true, out) {
            let reason = Reason::MayHaveUsedRemotes(self.name(node));
            self.want_plan(now, Urgency::Now, reason);
        }
    }
}
