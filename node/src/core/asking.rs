//! Questions of tools: what is decided here, what is sent to the DC, and that each gets an answer
//! even when a link breaks, the DC changes, or the log ends.
//!
//! A question keeps its number for as long as its DC decides, so that it can be sent again after a
//! link broke: a DC that has heard it does nothing twice. Numbers begin at a random one, so that
//! an answer to a former incarnation of this node daemon is not taken for one to this.

use crmd::core::attributes;
use crmd::core::interface::{Cleanup, Duty};
use crmd::core::{self as controller, Now};
use membership::raft::Offer;
use model::{ExitCode, NodeId, OperationName, ResourceId};

use super::interface::{LogProgress, Output};
use super::message::{
    Action, Ask, Asker, Change, Outcome, PeerMessage, Target, ToolId, ToolRequest,
};
use super::node_core::NodeCore;
use super::work::{Task, Waiting};
use super::{size, take_over};

impl NodeCore {
    pub(super) fn take_tool(
        &mut self,
        now: Now,
        id: ToolId,
        request: ToolRequest,
        out: &mut Vec<Output>,
    ) {
        match request {
            ToolRequest::Change(change) => self.ask(now, id, Ask::Change(change), out),
            ToolRequest::Act { caller: _, action: Action::Leave { all } } => {
                self.leaving.wish_for_tool(now.monotonic, id, all);
            }
            ToolRequest::Act { caller: _, action: Action::ExpectVotes { votes } } => {
                let outcome = self.expect_votes(votes, out);
                out.push(Output::Reply { id, outcome });
            }
            ToolRequest::Act { caller, action: Action::Unblock } => {
                if let Some(outcome) = self.unblock(now, id, caller.client, out) {
                    out.push(Output::Reply { id, outcome });
                }
            }
            ToolRequest::Act { caller, action: Action::Recover { lost } } => {
                if let Some(outcome) = self.recover(now, id, caller.client, &lost) {
                    out.push(Output::Reply { id, outcome });
                }
            }
            ToolRequest::Act { caller, action: Action::Fence(wish) } => {
                self.fence_for_tool(now, id, caller.client, wish);
            }
            ToolRequest::Act { caller, action: Action::ConfirmOff { target } } => {
                let outcome = self.confirm_off(now, caller.client, &target);
                out.push(Output::Reply { id, outcome });
            }
            ToolRequest::Act { caller: _, action: Action::ForgetFencings { target } } => {
                self.tell_fencer(now, stonithd::core::Event::Forget { target });
                out.push(Output::Reply { id, outcome: Outcome::done() });
            }
            ToolRequest::Act { caller: _, action } => self.ask(now, id, Ask::Act(action), out),
            ToolRequest::Attributes { caller: _, changes } => {
                for change in changes {
                    self.tell_attributes(now, attributes::Event::Set(change));
                }
                out.push(Output::Reply { id, outcome: Outcome::done() });
            }
        }
    }

    /// Decides what a tool here asks, or sends it to the DC.
    fn ask(&mut self, now: Now, id: ToolId, what: Ask, out: &mut Vec<Output>) {
        if let Ask::Change(change) = &what
            && let Err(outcome) = size::admit_text(&change.xml)
        {
            out.push(Output::Reply { id, outcome });
            return;
        }
        let me = self.settings.me;
        match self.duty() {
            Duty::Dc | Duty::Coordinator => {
                self.decide(now, Asker::Tool(id), what, me, out);
            }
            Duty::Member => match self.dc() {
                Some(dc) if dc != me => {
                    let until = match &what {
                        Ask::Act(Action::WaitIdle { timeout_ms }) => {
                            Some(now.monotonic + *timeout_ms)
                        }
                        Ask::Change(_) | Ask::Act(_) => None,
                    };
                    let id = self.questions.forward(id, what.clone(), until);
                    self.send(dc, PeerMessage::Ask { id, what }, out);
                }
                Some(_) | None => {
                    let outcome = self.nobody_decides();
                    out.push(Output::Reply { id, outcome });
                }
            },
        }
    }

    /// Why nothing can be decided now, and who is missing.
    pub(super) fn nobody_decides(&self) -> Outcome {
        if let Some(reason) = self.log_stopped() {
            return Outcome::refused(
                ExitCode::IoErr,
                format!("this node takes no part in the log: {reason}"),
            );
        }
        let missing: Vec<&str> = self
            .settings
            .nodelist
            .iter()
            .filter(|(id, _)| !self.view.members.contains_key(id))
            .map(|(_, name)| name.as_str())
            .collect();
        if self.is_survivor() {
            let text = format!(
                "{} must be confirmed off before the configuration can change; nothing was done, \
                 'pcs status' says how that stands",
                missing.join(", ")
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

    /// Decides what was asked of the DC.
    pub(super) fn decide(
        &mut self,
        now: Now,
        asker: Asker,
        what: Ask,
        from: NodeId,
        out: &mut Vec<Output>,
    ) {
        if self.is_in_doubt() {
            return self.postponed.ask_later(asker, what, from);
        }
        if self.duty() == Duty::Member {
            let outcome = self.nobody_decides();
            return self.answer(asker, outcome, out);
        }
        match what {
            Ask::Change(change) => {
                self.with_store(now, Waiting::Change { asker, change, from }, out);
            }
            Ask::Act(Action::Leave { all }) => self.leave_asked(now, asker, from, all, out),
            Ask::Act(Action::Cleanup(target)) => {
                self.forget(now, asker, &target, true, out);
            }
            Ask::Act(Action::Refresh(target)) => {
                self.forget(now, asker, &target, false, out);
            }
            Ask::Act(Action::Fail(target)) => self.fail(now, asker, &target, out),
            Ask::Act(Action::Decide(wanted)) => self.decide_without_quorum(now, asker, wanted, out),
            Ask::Act(Action::WaitIdle { timeout_ms }) => {
                self.questions.wait_idle(asker, now.monotonic + timeout_ms);
            }
            Ask::Act(
                Action::ExpectVotes { .. }
                | Action::Unblock
                | Action::Recover { .. }
                | Action::Fence(_)
                | Action::ConfirmOff { .. }
                | Action::ForgetFencings { .. },
            ) => {
                let text = "this is a matter of each node itself, no question for the DC";
                self.answer(asker, Outcome::refused(ExitCode::Usage, text), out);
            }
        }
    }

    /// Tries a change on a copy and proposes what it makes of the configuration.
    pub(super) fn change(
        &mut self,
        now: Now,
        asker: Asker,
        change: Change,
        from: NodeId,
        out: &mut Vec<Output>,
    ) {
        if self.duty() != Duty::Dc {
            let outcome = self.nobody_decides();
            return self.answer(asker, outcome, out);
        }
        let is_allowed = if change.action == take_over::ACTION {
            self.may_take_over(from)
        } else {
            self.may_configure(now)
        };
        if let Err(outcome) = is_allowed {
            return self.answer(asker, outcome, out);
        }
        let client = format!("{}/{}", self.name_of(from), change.caller.client);
        self.begin(now, Task::Change { asker, change, from, client, time: now.wall }, out);
    }

    /// Answers who asked for what is there already: at once if the log has it, else together with
    /// the change that brings it, since that one may yet come to nothing.
    pub(super) fn answer_unchanged(
        &mut self,
        asker: Asker,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        match self.requests.waiting_for_last_change() {
            Some(also) => also.push((asker, outcome)),
            None => self.answer(asker, outcome, out),
        }
    }

    fn node_named(&self, name: &str) -> Option<NodeId> {
        let by_name = self.settings.nodelist.iter().find(|(_, known)| known.as_str() == name);
        by_name.map(|(id, _)| *id).or_else(|| {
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

    fn forget(
        &mut self,
        now: Now,
        asker: Asker,
        target: &Target,
        only_failed: bool,
        out: &mut Vec<Output>,
    ) {
        let node = match &target.node {
            Some(name) => match self.node_named(name) {
                Some(node) => Some(node),
                None => {
                    let outcome = self.unknown_node(name);
                    return self.answer(asker, outcome, out);
                }
            },
            None => None,
        };
        if let Some(resource) = &target.resource
            && self.store.committed().find_id(resource.as_str()).is_none()
            && !self.has_history(resource)
        {
            let text = format!("resource '{resource}' is not in the configuration");
            return self.answer(asker, Outcome::refused(ExitCode::NoSuch, text), out);
        }
        let operation = target.operation.clone();
        let operation =
            operation.map(|(action, ms)| OperationName::new(action, ms.unwrap_or_default()));
        let cleanup = Cleanup { resource: target.resource.clone(), node, operation, only_failed };
        self.tell_controller(now, controller::Event::Cleanup(cleanup));
        self.answer(asker, Outcome::done(), out);
    }

    /// Tells whether some node did something with a resource: one that was deleted while it could not
    /// be stopped has nothing else left.
    fn has_history(&self, resource: &ResourceId) -> bool {
        let nodes = self.controller.status().children();
        let histories = nodes.filter_map(|node| node.at(&["lrm", "lrm_resources"]));
        histories.flat_map(cib::Element::children).any(|one| one.id() == Some(resource.as_str()))
    }

    fn fail(&mut self, now: Now, asker: Asker, target: &Target, out: &mut Vec<Output>) {
        let Some(name) = &target.node else {
            let text = "which node? name it with --node";
            return self.answer(asker, Outcome::refused(ExitCode::Usage, text), out);
        };
        let Some(node) = self.node_named(name) else {
            let outcome = self.unknown_node(name);
            return self.answer(asker, outcome, out);
        };
        let Some(resource) = target.resource.clone() else {
            let text = "which resource? name it with --resource";
            return self.answer(asker, Outcome::refused(ExitCode::Usage, text), out);
        };
        self.tell_controller(now, controller::Event::Fail { node, resource });
        self.answer(asker, Outcome::done(), out);
    }

    /// Answers those who wait for a time without a transition: only who decides knows of one.
    pub(super) fn answer_waiters(&mut self, now: Now, out: &mut Vec<Output>) {
        let decides = self.duty() != Duty::Member;
        if decides {
            self.questions.wait_here();
        } else if self.questions.has_idle_waiters() {
            let dc = self.dc().filter(|dc| *dc != self.settings.me);
            for (id, what) in self.questions.wait_elsewhere(now.monotonic) {
                if let Some(dc) = dc {
                    self.send(dc, PeerMessage::Ask { id, what }, out);
                }
            }
        }
        let idle = decides && self.controller.is_idle() && !self.is_in_doubt();
        let asked = self.questions.has_idle_waiters();
        let waited = self.questions.take_idle_waiters(idle, now.monotonic);
        let late = self.questions.take_late(now.monotonic);
        if waited.is_empty() && late.is_empty() {
            return;
        }
        // a sentence for each of what may be thousands of operations, so not for each of their results
        let obstacles = if decides && asked { self.obstacles(now) } else { String::new() };
        let busy = "the cluster is still working on it";
        let still_busy =
            || Outcome { xml: obstacles.clone(), ..Outcome::refused(ExitCode::Timeout, busy) };
        for asker in waited {
            let done = || Outcome { xml: obstacles.clone(), ..Outcome::done() };
            self.answer(asker, if idle { done() } else { still_busy() }, out);
        }
        for id in late {
            out.push(Output::Reply { id, outcome: still_busy() });
        }
    }

    /// Returns what the DC waits for as an element, so that every node can show it; empty where
    /// there is nothing.
    fn obstacles(&self, now: Now) -> String {
        let waiting = self.waiting(now);
        if waiting.is_empty() {
            return String::new();
        }
        let mut all = cib::Element::new("waiting");
        for text in waiting {
            all.push(cib::Element::new("obstacle").with("text", text));
        }
        all.to_xml()
    }

    /// Answers another node, and remembers the answer: it may get lost with the link.
    pub(super) fn answer_peer(
        &mut self,
        node: NodeId,
        id: u64,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        self.questions.remember_answer(node, id, outcome.clone());
        self.send_answer(node, id, outcome, out);
    }

    pub(super) fn send_answer(&self, to: NodeId, id: u64, outcome: Outcome, out: &mut Vec<Output>) {
        let applied = self.consensus.applied_index();
        self.send(to, PeerMessage::Answer { id, outcome, applied }, out);
    }

    /// Returns the log entry that queries must wait for, and the one that the configuration has reached.
    ///
    /// A change is committed when a majority has it on disk, and the disk of this node may be slower.
    pub fn log_progress(&self) -> LogProgress {
        // the DC acknowledges a change after applying it, and a stopped log never catches up
        let is_follower = self.duty() != Duty::Dc && self.log_stopped().is_none();
        let committed = self.consensus.committed_index().max(self.questions.dc_applied());
        LogProgress {
            committed: if is_follower { committed } else { 0 },
            applied: (!self.jobs.is_behind()).then(|| self.consensus.applied_index()),
        }
    }

    /// The link to a node is new: answers may have been lost with the old one.
    pub(super) fn repeat_answers(&self, to: NodeId, out: &mut Vec<Output>) {
        for (id, outcome) in self.questions.answers(to) {
            self.send_answer(to, id, outcome.clone(), out);
        }
    }

    /// The link to the DC is new: questions may have been lost with the old one.
    pub(super) fn repeat_questions(&self, dc: NodeId, out: &mut Vec<Output>) {
        for (id, what) in self.questions.forwarded() {
            self.send(dc, PeerMessage::Ask { id, what: what.clone() }, out);
        }
    }

    /// Another node asks, perhaps again.
    pub(super) fn take_question(
        &mut self,
        now: Now,
        from: NodeId,
        id: u64,
        what: Ask,
        out: &mut Vec<Output>,
    ) {
        let asker = Asker::Peer { node: from, id };
        let answer = self.questions.answers(from).find(|(number, _)| *number == id);
        if let Some((_, outcome)) = answer {
            return self.send_answer(from, id, outcome.clone(), out);
        }
        let is_under_way = self.postponed.is_awaited_by(&asker)
            || self.questions.is_idle_waiter(&asker)
            || self.jobs.is_awaited_by(&asker)
            || self.requests.is_awaited_by(&asker);
        if !is_under_way {
            self.decide(now, asker, what, from, out);
        }
    }

    /// The DC answers.
    pub(super) fn take_answer(&mut self, id: u64, outcome: Outcome, out: &mut Vec<Output>) {
        if let Some(id) = self.questions.take_forwarded(id) {
            let outcome = match self.log_stopped() {
                // trying again would not help: nothing newer will come here
                Some(reason) if outcome.code == ExitCode::Old => Outcome::refused(
                    ExitCode::IoErr,
                    format!(
                        "the configuration that this node has is old, since it takes no part in \
                         the log ({reason}); nothing was done, do it on another node"
                    ),
                ),
                Some(_) | None => outcome,
            };
            out.push(Output::Reply { id, outcome });
        }
    }

    /// Another node decides than before, or none: what came of what the old one was asked cannot be
    /// known; only what changes nothing is asked again.
    pub(super) fn ask_the_new_dc(&mut self, now: Now, out: &mut Vec<Output>) {
        for id in self.questions.dc_changed(now.monotonic) {
            let text =
                "the DC was lost meanwhile; look whether the change is there, then try again";
            let outcome = Outcome::refused(ExitCode::Indeterminate, text);
            out.push(Output::Reply { id, outcome });
        }
        if let Some(dc) = self.dc().filter(|dc| *dc != self.settings.me) {
            self.repeat_questions(dc, out);
        }
    }

    /// Tells whether a node's offer is the one to take.
    ///
    /// # Errors
    /// Why not: `TempFail` when it is to be asked again, since a newer one may be on its way.
    pub(super) fn may_take_over(&self, from: NodeId) -> Result<(), Outcome> {
        if !take_over::is_unconfigured(self.store.head()) {
            let text = "the cluster has a configuration already";
            return Err(Outcome::refused(ExitCode::Old, text));
        }
        self.newer_offer(from)
            .map_or(Ok(()), |text| Err(Outcome::refused(ExitCode::TempFail, text)))
    }

    /// Delays the first change of a new log while a member is about to offer its configuration, which that change
    /// would shut out.
    fn may_configure(&mut self, now: Now) -> Result<(), Outcome> {
        let head = self.store.head();
        let present = Some(take_over::offer(cib::Version::of(head)));
        let has_offer = |node: &&NodeId| {
            !self.offers_refused.contains(node) && self.offer_of(**node).flatten() > present
        };
        let awaited =
            self.view.members.keys().find(has_offer).filter(|_| take_over::is_unconfigured(head));
        let Some(name) = awaited.map(|node| self.name_of(*node)) else { return Ok(()) };
        if now.monotonic.since(*self.offer_awaited_since.get_or_insert(now.monotonic))
            >= take_over::TIMEOUT_MS
        {
            return Ok(());
        }
        let text = format!(
            "the cluster is taking over the cib.xml of {name}; nothing was done, try again in a moment"
        );
        Err(Outcome::refused(ExitCode::TempFail, text))
    }

    /// Returns the version of what a node has from before there was a log; `None` while it has not
    /// said so.
    fn offer_of(&self, node: NodeId) -> Option<Option<Offer>> {
        if node == self.settings.me {
            return Some(self.settings.found.map(take_over::offer));
        }
        self.consensus.offer_of(node)
    }

    /// Says whose offer is to be waited for, if there is a newer one, or may be.
    fn newer_offer(&self, from: NodeId) -> Option<String> {
        let own = self.offer_of(from).flatten();
        let others = self.view.members.keys().filter(|node| **node != from);
        others.filter(|node| !self.offers_refused.contains(node)).find_map(|node| {
            let name = self.name_of(*node);
            match self.offer_of(*node) {
                None => Some(format!("{name} has not said yet which configuration it has")),
                // of equal ones that of the lower node counts
                Some(theirs @ Some(_)) if (theirs, from) > (own, *node) => {
                    Some(format!("{name} has a newer configuration"))
                }
                Some(_) => None,
            }
        })
    }
}
