//! Handles requests from tools, either locally or by forwarding them to the DC. Every request gets
//! a response, even if a link breaks, the DC changes or the replicated log stops.
//!
//! A forwarded request keeps its ID while the DC stays the same, so it can be resent after a link
//! failure and the DC can detect the duplicate. IDs start at a random value so that responses to an
//! earlier run of this daemon do not match new requests.

use crmd::core::attributes;
use crmd::core::interface::{Cleanup, Duty};
use crmd::core::{self as controller, Now};
use membership::raft::Offer;
use model::{ExitCode, NodeId, NodeName, OperationName, ResourceId};
use status::live::Wait;
use status::procedure::ledger;

use super::interface::{LogProgress, Output};
use super::message::{
    Action, Ask, Change, Outcome, PeerMessage, Requester, Target, ToolId, ToolRequest,
};
use super::node_core::NodeCore;
use super::work::{StoreOperation, Task};
use super::{size, take_over};

impl NodeCore {
    pub(super) fn handle_tool_request(
        &mut self,
        now: Now,
        id: ToolId,
        request: ToolRequest,
        out: &mut Vec<Output>,
    ) {
        match request {
            ToolRequest::Change(change) if change.action == ledger::READ_ACTION => {
                out.push(Output::Reply { id, outcome: self.read_procedures(&change) });
            }
            ToolRequest::Change(change) if change.action == ledger::CHANGE_ACTION => {
                self.route_procedure(now, id, change, out);
            }
            ToolRequest::Change(change) => self.route_change(now, id, change, out),
            ToolRequest::Act { caller: _, action: Action::Leave { all } } => {
                self.leaving.shutdown_for_tool(now.monotonic, id, all);
            }
            ToolRequest::Act { caller, action: Action::ExpectVotes { votes } } => {
                if let Some(outcome) = self.expect_votes(now, (id, caller), votes, out) {
                    out.push(Output::Reply { id, outcome });
                }
            }
            ToolRequest::Act { caller, action: Action::Unblock } => {
                if let Some(outcome) = self.unblock(now, id, caller, out) {
                    out.push(Output::Reply { id, outcome });
                }
            }
            ToolRequest::Act { caller, action: Action::Recover { lost } } => {
                if let Some(outcome) = self.recover(now, id, caller, &lost, out) {
                    out.push(Output::Reply { id, outcome });
                }
            }
            ToolRequest::Act { caller, action: Action::Fence(wish) } => {
                self.record_fencing_request(now, &caller, &wish.target, wish.action.as_str(), out);
                self.route_fencing(now, id, caller, wish, out);
            }
            ToolRequest::Act { caller, action: Action::ConfirmOff { target } } => {
                let outcome = self.confirm_off(now, caller.clone(), &target);
                match self.target(&target).node.filter(|_| outcome.code == ExitCode::Ok) {
                    Some(node) => {
                        self.record_fencing_request(now, &caller, &target, "confirm", out);
                        self.fencings.confirmations.add(now.monotonic, id, node);
                    }
                    None => out.push(Output::Reply { id, outcome }),
                }
            }
            ToolRequest::Act { caller: _, action: Action::ForgetFencings { target } } => {
                self.notify_fencer(now, stonithd::core::Event::Forget { target });
                out.push(Output::Reply { id, outcome: Outcome::done() });
            }
            ToolRequest::Act { caller: _, action } => {
                self.route_request(now, id, Ask::Act(action), out)
            }
            ToolRequest::Dampening(mut change) => {
                change.value = self.attributes().get(change.node, &change.name).map(str::to_owned);
                self.notify_attributes(now, attributes::Event::Set(change));
                out.push(Output::Reply { id, outcome: Outcome::done() });
            }
            ToolRequest::Attributes { caller: _, changes } => {
                for change in changes {
                    self.notify_attributes(now, attributes::Event::Set(change));
                }
                out.push(Output::Reply { id, outcome: Outcome::done() });
            }
        }
    }

    /// Executes a local tool's request if this node is the DC or stands in for it, and otherwise
    /// forwards the request to the DC.
    pub(super) fn route_request(&mut self, now: Now, id: ToolId, what: Ask, out: &mut Vec<Output>) {
        if let Ask::Change(change) = &what
            && let Err(outcome) = size::admit_text(&change.xml)
        {
            out.push(Output::Reply { id, outcome });
            return;
        }
        let me = self.settings.me;
        match self.duty() {
            Duty::Dc | Duty::Coordinator => {
                self.execute_request(now, Requester::Tool(id), what, me, out);
            }
            Duty::Member => match self.dc() {
                Some(dc) if dc != me => {
                    let until = match &what {
                        Ask::Act(Action::WaitIdle { timeout_ms }) => {
                            Some(now.monotonic + *timeout_ms)
                        }
                        Ask::Change(_) | Ask::Act(_) | Ask::Unfence(..) => None,
                    };
                    let id = self.pending_requests.forward(id, what.clone(), until);
                    self.send(dc, PeerMessage::Ask { id, what }, out);
                }
                Some(_) | None => {
                    let outcome = match &what {
                        Ask::Change(change) => self.change_without_dc(now, change, out),
                        Ask::Act(_) | Ask::Unfence(..) => self.no_dc_outcome(),
                    };
                    out.push(Output::Reply { id, outcome });
                }
            },
        }
    }

    /// Returns the error for a request that cannot be handled because there is no DC. The message
    /// names the reason and any missing nodes.
    pub(super) fn no_dc_outcome(&self) -> Outcome {
        if let Some(reason) = self.log_stopped() {
            return Outcome::refused(
                ExitCode::IoErr,
                format!("the replicated log has stopped on this node: {reason}"),
            );
        }
        let missing: Vec<&str> = self
            .settings
            .nodelist
            .iter()
            .filter(|(id, _)| !self.view.members.contains_key(id))
            .map(|(_, name)| name.as_str())
            .collect();
        if let Some(node) = self.replaced_by() {
            let text = format!(
                "{} has continued without this node; nothing was done, see 'pcs status'",
                self.name_of(node)
            );
            return Outcome::refused(ExitCode::NoDc, text);
        }
        if self.is_survivor() {
            let lost: Vec<String> =
                self.lost_voters().into_iter().flatten().map(|node| self.name_of(node)).collect();
            let text = format!(
                "{} must be confirmed off before the configuration can change; nothing was done, \
                 see 'pcs status' for the state of the fencing",
                lost.join(", ")
            );
            return Outcome::refused(ExitCode::NoDc, text);
        }
        if self.view.quorate {
            return Outcome::refused(
                ExitCode::NoDc,
                "no DC is elected yet; nothing was done, try again in a moment",
            );
        }
        Outcome::refused(
            ExitCode::Quorum,
            format!(
                "this partition has no quorum ({} missing); nothing was done",
                if missing.is_empty() { "votes are".to_owned() } else { missing.join(", ") }
            ),
        )
    }

    /// Executes a tool's request on the DC, or on the node that stands in for it.
    pub(super) fn execute_request(
        &mut self,
        now: Now,
        requester: Requester,
        what: Ask,
        from: NodeId,
        out: &mut Vec<Output>,
    ) {
        if self.is_dc_unconfirmed() {
            // A leaving daemon repeats its request. A postponed one could outlive that daemon.
            if !matches!(what, Ask::Act(Action::Leave { .. })) {
                self.postponed.push_request(requester, what, from);
            }
            return;
        }
        if self.duty() == Duty::Member {
            let outcome = self.no_dc_outcome();
            return self.respond(requester, outcome, out);
        }
        match what {
            Ask::Change(change) => {
                self.with_store(now, StoreOperation::Change { requester, change, from }, out);
            }
            Ask::Unfence(caller, params) => {
                self.fence_for_operator(now, requester, caller, params, out);
            }
            Ask::Act(Action::Leave { all }) => {
                self.handle_leave_request(now, requester, from, all, out)
            }
            Ask::Act(Action::Cleanup(target)) => {
                self.clean_up_history(now, requester, &target, true, out);
            }
            Ask::Act(Action::Refresh(target)) => {
                self.clean_up_history(now, requester, &target, false, out);
            }
            Ask::Act(Action::Fail(target)) => self.fail(now, requester, &target, out),
            Ask::Act(Action::Decide(wanted)) => {
                self.decide_without_quorum(now, requester, wanted, out)
            }
            Ask::Act(Action::WaitIdle { timeout_ms }) => {
                self.pending_requests.wait_idle(requester, now.monotonic + timeout_ms);
            }
            Ask::Act(
                Action::ExpectVotes { .. }
                | Action::Unblock
                | Action::Recover { .. }
                | Action::Fence(_)
                | Action::ConfirmOff { .. }
                | Action::ForgetFencings { .. },
            ) => {
                let text = "this request is for the local node and cannot be sent to the DC";
                self.respond(requester, Outcome::refused(ExitCode::Usage, text), out);
            }
        }
    }

    /// Starts a job that applies a change to a copy of the configuration and proposes the result to
    /// the replicated log.
    pub(super) fn change(
        &mut self,
        now: Now,
        requester: Requester,
        change: Change,
        from: NodeId,
        out: &mut Vec<Output>,
    ) {
        if self.duty() != Duty::Dc {
            let outcome = self.change_without_dc(now, &change, out);
            return self.respond(requester, outcome, out);
        }
        if change.action == ledger::CHANGE_ACTION {
            return self.propose_procedure(now, requester, &change, out);
        }
        if change.action == model::ticket::CHANGE_ACTION {
            let event = super::tickets::Event::Decide { requester, change, from };
            return self.notify_tickets(now, event, out);
        }
        let is_allowed = if change.action == take_over::ACTION {
            self.may_take_over(from)
        } else {
            self.may_configure(now)
        };
        if let Err(outcome) = is_allowed {
            return self.respond(requester, outcome, out);
        }
        let client = self.roster().recorded_client(from, &change.caller);
        let (time, levels) = (now.wall, self.levels());
        self.start_task(now, Task::Change { requester, change, from, client, time, levels }, out);
    }

    /// Responds to a change request that has no effect. If an earlier change is still uncommitted,
    /// the response waits for it, because that change may yet be rejected.
    pub(super) fn respond_unchanged(
        &mut self,
        requester: Requester,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        match self.log.requests.waiting_for_last_change() {
            Some(also) => also.push((requester, outcome)),
            None => self.respond(requester, outcome, out),
        }
    }

    fn node_named(&self, name: &str) -> Option<NodeId> {
        let by_name = self.settings.nodelist.iter().find(|(_, known)| known.as_str() == name);
        by_name.map(|(id, _)| *id).or_else(|| self.controller.remote_id(name)).or_else(|| {
            let id = NodeId(name.parse().ok()?);
            self.settings.nodelist.contains_key(&id).then_some(id)
        })
    }

    fn unknown_node(&self, name: &str) -> Outcome {
        let known: Vec<&str> = self.settings.nodelist.values().map(|n| n.as_str()).collect();
        Outcome::refused(
            ExitCode::NoHost,
            format!("node '{name}' is unknown; this cluster has {}", known.join(", ")),
        )
    }

    fn clean_up_history(
        &mut self,
        now: Now,
        requester: Requester,
        target: &Target,
        only_failed: bool,
        out: &mut Vec<Output>,
    ) {
        let node = match &target.node {
            Some(name) => match self.node_named(name) {
                Some(node) => Some(node),
                None => {
                    let outcome = self.unknown_node(name);
                    return self.respond(requester, outcome, out);
                }
            },
            None => None,
        };
        if let Some(resource) = &target.resource
            && self.store.committed().find_id(resource.as_str()).is_none()
            && !self.has_history(resource)
        {
            let text = format!("resource '{resource}' is not in the configuration");
            return self.respond(requester, Outcome::refused(ExitCode::NoSuch, text), out);
        }
        if target.resource.is_none() && node.is_none() {
            self.forget_splits(now);
        }
        let operation = target.operation.clone();
        let operation =
            operation.map(|(action, ms)| OperationName::new(action, ms.unwrap_or_default()));
        let (resource, request) =
            (target.resource.clone(), Some(self.pending_requests.begin(requester)));
        let cleanup = Cleanup { resource, node, operation, only_failed, request };
        self.notify_controller(now, controller::Event::Cleanup(cleanup));
    }

    /// Responds to the requester of a cleanup that has ended.
    pub(super) fn cleanup_ended(
        &mut self,
        request: u64,
        unconfirmed: &[NodeName],
        out: &mut Vec<Output>,
    ) {
        let Some(requester) = self.pending_requests.end(request) else { return };
        let outcome = if unconfirmed.is_empty() {
            Outcome::done()
        } else {
            let names: Vec<&str> = unconfirmed.iter().map(NodeName::as_str).collect();
            let text = format!(
                "the cleanup is not confirmed on {}; 'pcs status' shows what the cluster waits \
                 for, repeat the command when that has ended",
                names.join(", ")
            );
            Outcome::refused(ExitCode::Indeterminate, text)
        };
        self.respond(requester, outcome, out);
    }

    /// Returns `true` if any node has an operation history for `resource`. The history is the only
    /// trace of a resource that was deleted after a failed stop.
    fn has_history(&self, resource: &ResourceId) -> bool {
        let nodes = self.controller.status().children();
        let histories = nodes.filter_map(|node| node.at(&["lrm", "lrm_resources"]));
        histories.flat_map(cib::Element::children).any(|one| one.id() == Some(resource.as_str()))
    }

    fn fail(&mut self, now: Now, requester: Requester, target: &Target, out: &mut Vec<Output>) {
        let Some(name) = &target.node else {
            let text = "no node is specified; use --node";
            return self.respond(requester, Outcome::refused(ExitCode::Usage, text), out);
        };
        let Some(node) = self.node_named(name) else {
            let outcome = self.unknown_node(name);
            return self.respond(requester, outcome, out);
        };
        let Some(resource) = target.resource.clone() else {
            let text = "no resource is specified; use --resource";
            return self.respond(requester, Outcome::refused(ExitCode::Usage, text), out);
        };
        self.notify_controller(now, controller::Event::Fail { node, resource });
        self.respond(requester, Outcome::done(), out);
    }

    /// Responds to `WaitIdle` requests that have completed or timed out. A node that is neither the
    /// DC nor its stand-in forwards them instead, because it does not know about transitions.
    pub(super) fn respond_to_idle_waiters(&mut self, now: Now, out: &mut Vec<Output>) {
        let decides = self.duty() != Duty::Member;
        if decides {
            self.pending_requests.wait_here();
        } else if self.pending_requests.has_idle_waiters() {
            let dc = self.dc().filter(|dc| *dc != self.settings.me);
            for (id, what) in self.pending_requests.wait_elsewhere(now.monotonic) {
                if let Some(dc) = dc {
                    self.send(dc, PeerMessage::Ask { id, what }, out);
                }
            }
        }
        let idle = decides && self.controller.is_idle() && !self.is_dc_unconfirmed();
        let asked = self.pending_requests.has_idle_waiters();
        let waited = self.pending_requests.take_idle_waiters(idle, now.monotonic);
        let late = self.pending_requests.take_late(now.monotonic);
        if waited.is_empty() && late.is_empty() {
            return;
        }
        // Describe what the DC is waiting for only now that a response is due. That formats a
        // sentence for each of possibly thousands of operations.
        let obstacles = if decides && asked { self.obstacles(now) } else { String::new() };
        let busy = "the cluster is still working on it";
        let still_busy =
            || Outcome { xml: obstacles.clone(), ..Outcome::refused(ExitCode::Timeout, busy) };
        for requester in waited {
            let done = || Outcome { xml: obstacles.clone(), ..Outcome::done() };
            self.respond(requester, if idle { done() } else { still_busy() }, out);
        }
        for id in late {
            out.push(Output::Reply { id, outcome: still_busy() });
        }
    }

    /// Returns an XML list of the conditions that the DC is waiting for, so that any node can
    /// display them. Returns an empty string if there are none.
    fn obstacles(&self, now: Now) -> String {
        let waits = self.waits(now);
        if waits.is_empty() { String::new() } else { Wait::list_to_xml(&waits) }
    }

    /// Sends a response to another node and caches it for resending after a link failure.
    pub(super) fn respond_to_peer(
        &mut self,
        node: NodeId,
        id: u64,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        self.pending_requests.cache_response(node, id, outcome.clone());
        self.send_response(node, id, outcome, out);
    }

    pub(super) fn send_response(
        &self,
        to: NodeId,
        id: u64,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        let applied = self.consensus.applied_index();
        self.send(to, PeerMessage::Answer { id, outcome, applied }, out);
    }

    /// Returns the index of the log entry that queries must wait for, and that of the last entry
    /// applied to this node's configuration.
    ///
    /// The two can differ because a change is committed when a majority has it on disk, and the
    /// disk of this node may be slower.
    pub fn log_progress(&self) -> LogProgress {
        // Make queries wait only on a follower whose log is running. The DC acknowledges a change
        // only after applying it, and a stopped log never catches up.
        let is_follower = self.duty() != Duty::Dc && self.log_stopped().is_none();
        let committed = self.consensus.committed_index().max(self.pending_requests.dc_applied());
        LogProgress {
            committed: if is_follower { committed } else { 0 },
            applied: (!self.jobs.is_behind()).then(|| self.consensus.applied_index()),
        }
    }

    /// Resends cached responses to a node after a reconnection.
    pub(super) fn resend_responses(&self, to: NodeId, out: &mut Vec<Output>) {
        for (id, outcome) in self.pending_requests.responses(to) {
            self.send_response(to, id, outcome.clone(), out);
        }
    }

    /// Resends pending requests to the DC after a reconnection or a change of DC.
    pub(super) fn resend_requests(&self, dc: NodeId, out: &mut Vec<Output>) {
        for (id, what) in self.pending_requests.forwarded() {
            self.send(dc, PeerMessage::Ask { id, what: what.clone() }, out);
        }
    }

    /// Handles a request from another node. A duplicate is not executed again.
    pub(super) fn handle_peer_request(
        &mut self,
        now: Now,
        from: NodeId,
        id: u64,
        what: Ask,
        out: &mut Vec<Output>,
    ) {
        let requester = Requester::Peer { node: from, id };
        let answer = self.pending_requests.responses(from).find(|(number, _)| *number == id);
        if let Some((_, outcome)) = answer {
            return self.send_response(from, id, outcome.clone(), out);
        }
        let is_under_way = self.postponed.is_awaited_by(&requester)
            || self.pending_requests.is_awaited_by(&requester)
            || self.jobs.is_awaited_by(&requester)
            || self.log.requests.is_awaited_by(&requester);
        if !is_under_way {
            self.execute_request(now, requester, what, from, out);
        }
    }

    /// Passes the DC's response to the tool that sent the request.
    pub(super) fn handle_dc_response(&mut self, id: u64, outcome: Outcome, out: &mut Vec<Output>) {
        if let Some((id, what)) = self.pending_requests.take_forwarded(id) {
            let outcome = match self.log_stopped() {
                // Replace "configuration is outdated" with an error that does not suggest a retry.
                // This node's log has stopped, so its configuration will never be updated.
                Some(reason) if outcome.code == ExitCode::Old => Outcome::refused(
                    ExitCode::IoErr,
                    format!(
                        "this node's configuration is outdated, because its replicated log has \
                         stopped ({reason}); nothing was done, run the command on another node"
                    ),
                ),
                Some(_) | None => outcome,
            };
            if outcome.code == ExitCode::Ok && is_change(&what) {
                self.save_decisions_again(out);
            }
            out.push(Output::Reply { id, outcome });
        }
    }

    /// Handles a change or loss of the DC. Read-only requests are resent. Other pending requests
    /// fail, because their outcome is unknown.
    pub(super) fn redirect_pending_requests(&mut self, now: Now, out: &mut Vec<Output>) {
        for id in self.pending_requests.dc_changed(now.monotonic) {
            let text = "the DC has changed or is out of reach; check whether the change was \
                        made, then try again";
            let outcome = Outcome::refused(ExitCode::Indeterminate, text);
            out.push(Output::Reply { id, outcome });
        }
        if let Some(dc) = self.dc().filter(|dc| *dc != self.settings.me) {
            self.resend_requests(dc, out);
        }
    }

    /// Checks that the existing `cib.xml` offered by node `from` should become the cluster's
    /// configuration.
    ///
    /// # Errors
    /// Returns `Old` if the cluster is already configured. Returns `TempFail`, which the caller
    /// should retry, if another member has or may have a newer file.
    pub(super) fn may_take_over(&self, from: NodeId) -> Result<(), Outcome> {
        if !take_over::awaits_import(self.store.head()) {
            let text = "the cluster has a configuration already";
            return Err(Outcome::refused(ExitCode::Old, text));
        }
        self.newer_offer(from)
            .map_or(Ok(()), |text| Err(Outcome::refused(ExitCode::TempFail, text)))
    }

    /// Refuses the first change to a new cluster, for a limited time, while a member is about to
    /// offer its existing `cib.xml` for import. After that change, the offer would be rejected.
    fn may_configure(&mut self, now: Now) -> Result<(), Outcome> {
        let head = self.store.head();
        let present = Some(take_over::offer(cib::Version::of(head)));
        let has_offer = |node: &&NodeId| {
            !self.offers.is_refused(**node) && self.offer_of(**node).flatten() > present
        };
        let awaited =
            self.view.members.keys().find(has_offer).filter(|_| take_over::awaits_import(head));
        let Some(name) = awaited.map(|node| self.name_of(*node)) else { return Ok(()) };
        if self.offers.note_wait(now.monotonic) >= take_over::TIMEOUT_MS {
            return Ok(());
        }
        let text = format!(
            "the cluster is taking over the cib.xml of {name}; nothing was done, try again in a moment"
        );
        Err(Outcome::refused(ExitCode::TempFail, text))
    }

    /// Returns the version of the `cib.xml` that a node had before the replicated log was created.
    /// Returns `None` if the node has not reported this yet, and `Some(None)` if it has no file to
    /// offer.
    pub(super) fn offer_of(&self, node: NodeId) -> Option<Option<Offer>> {
        if node == self.settings.me {
            return Some(self.settings.existing_cib_version.map(take_over::offer));
        }
        self.consensus.offer_of(node)
    }

    /// Returns a reason to postpone importing the `cib.xml` of node `from` if another member has a
    /// newer one or has not reported its version yet.
    fn newer_offer(&self, from: NodeId) -> Option<String> {
        let own = self.offer_of(from).flatten();
        let others = self.view.members.keys().filter(|node| **node != from);
        others.filter(|node| !self.offers.is_refused(**node)).find_map(|node| {
            let name = self.name_of(*node);
            match self.offer_of(*node) {
                None => Some(format!("{name} has not yet reported its configuration")),
                // If the versions are equal, the lower node ID wins.
                Some(theirs @ Some(_)) if (theirs, from) > (own, *node) => {
                    Some(format!("{name} has a newer configuration"))
                }
                Some(_) => None,
            }
        })
    }
}

fn is_change(what: &Ask) -> bool {
    matches!(what, Ask::Change(_) | Ask::Act(Action::Decide(_)))
}
