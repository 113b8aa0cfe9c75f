//! Leaving in order: stop what runs here, be recorded clean, then go.
//!
//! A member asks the DC. The DC has the node's resources stopped by an ordinary plan; when its
//! controller says that nothing runs there any more (and the record says so), the log is told, and
//! the node may go. A DC that leaves alone first makes another voter the leader and then asks
//! that one. With `all`, every node was asked: the DC lets the others go, all at once, when the
//! last of them is drained, the voters stay as they are, and the DC goes last. If somebody who is
//! here does not ask after all, the others leave one by one.
//!
//! What cannot be stopped holds its node for `shutdown-escalation`; then it goes all the same, not
//! recorded clean, and the others treat it as lost. Its watchdog must then reset the host, because the
//! others count on that: [`Output::Leave`] says which of the two it was.
//!
//! A node whose side is quorate by votes, but without a quorum of the log's voters, has nobody to
//! ask. It may always stop what it runs itself: it counts itself out, as a partition of its own
//! without quorum, and goes when it is empty.

use crmd::core::entry::RecordState;
use crmd::core::interface::Duty;
use crmd::core::{self as controller, Now};
use membership::raft::{self, Rejection};
use model::{NodeId, View};

use super::interface::Output;
use super::message::{Action, Ask, Asker, Outcome, PeerMessage};
use super::node_core::NodeCore;
use super::state::{LEADERLESS_MS, Pending};

/// How long a node that wants to leave waits for a DC, when the log's voters are not here.
const HELPLESS_MS: u64 = 3_000;

/// How long a DC that wants to leave waits for somebody who has just come and cannot lead yet.
const NEWCOMER_MS: u64 = 10_000;

impl NodeCore {
    /// Does the next step of leaving, as long as there is one to do now.
    pub(super) fn continue_leaving(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_in_doubt() {
            return;
        }
        self.release_all_when_drained(now, out);
        let (dc, me) = (self.dc(), self.settings.me);
        let Some(waited_ms) = self.leaving.due(now.monotonic, dc) else { return };
        if waited_ms >= self.controller.shutdown_escalation_ms() {
            // one that has stopped everything may have waited for the others only
            let in_order = self.is_recorded_clean();
            if !in_order {
                out.push(Output::Warn(
                    "this node goes although not everything could be stopped here in the time that \
                     shutdown-escalation allows: the others take it for lost"
                        .to_owned(),
                ));
            }
            return self.let_go(in_order, out);
        }
        let all = self.leaving.step(now.monotonic, dc);
        match (self.duty(), dc) {
            (Duty::Dc, _) => {
                if let Some(to) = self.successor().filter(|_| !all) {
                    self.leaving.hand_over(to);
                    let id = self.requests.open(Pending::HandOver);
                    self.tell_consensus(now, raft::Event::TransferLeadership { id, to });
                } else if all || waited_ms >= NEWCOMER_MS || !self.has_newcomer() {
                    self.leaving.tell(me);
                    self.leave_asked(now, Asker::Controller, me, all, out);
                }
            }
            (Duty::Coordinator, _) => {
                self.leaving.tell(me);
                self.leave_asked(now, Asker::Controller, me, all, out);
            }
            (Duty::Member, Some(dc)) => {
                self.leaving.tell(dc);
                let what = Ask::Act(Action::Leave { all });
                let id = self.questions.number();
                self.send(dc, PeerMessage::Ask { id, what }, out);
            }
            // a cluster that has never run has no DC to ask, and nothing runs here
            (Duty::Member, None)
                if matches!(self.consensus.obstacle(), Some(raft::Obstacle::Unborn { .. })) =>
            {
                self.let_go(true, out);
            }
            (Duty::Member, None) => self.leave_without_a_log(now, out),
        }
    }

    /// Nobody can be told: if that lasts, since the log's voters are not here, this node counts
    /// itself out.
    fn leave_without_a_log(&mut self, now: Now, out: &mut Vec<Output>) {
        let missing = "too many voters of the log are missing";
        let unwell = "the log of this node has ended and nobody leads it elsewhere";
        let found = match self.consensus.obstacle() {
            Some(raft::Obstacle::VotersMissing { .. } | raft::Obstacle::NotTakenIn) => {
                Some((HELPLESS_MS, missing))
            }
            Some(raft::Obstacle::Stopped { .. }) if self.view.members.len() == 1 => {
                Some((HELPLESS_MS, missing))
            }
            Some(raft::Obstacle::Stopped { .. }) if self.stopped_log.is_over(now.monotonic) => {
                Some((0, unwell))
            }
            Some(raft::Obstacle::Stopped { .. }) => Some((LEADERLESS_MS, unwell)),
            Some(raft::Obstacle::NoLeader) => Some((LEADERLESS_MS, "no DC is elected")),
            Some(raft::Obstacle::Unborn { .. }) | None => None,
        };
        let Some((patience_ms, reason)) = found else {
            return self.leaving.is_not_helpless();
        };
        let is_over = self.leaving.helpless_ms(now.monotonic) >= patience_ms;
        if !is_over || !self.leaving.count_out(&self.view) {
            return;
        }
        out.push(Output::Warn(format!(
            "nobody can write that this node leaves, since {reason}: it stops what it runs and \
             leaves; the other nodes treat it as lost"
        )));
        let me = self.settings.me;
        let mut alone = View { quorate: false, ..self.view.clone() };
        alone.members.retain(|node, _| *node == me);
        self.see(now, alone, out);
    }

    /// There is a DC, or another view: this node counts itself in again.
    pub(super) fn count_in(&mut self, now: Now, out: &mut Vec<Output>) {
        if let Some(whole) = self.leaving.count_in() {
            self.see(now, whole, out);
        }
    }

    /// The voter that takes over from a DC which leaves: the lowest other one that stays.
    fn successor(&self) -> Option<NodeId> {
        let voters = self.consensus.voters();
        let mut others = self.others().into_iter();
        others.find(|node| voters.contains(node) && self.leaving.may_succeed(*node))
    }

    /// Tells whether somebody who stays has no vote yet: alone it could not go on.
    fn has_newcomer(&self) -> bool {
        let voters = self.consensus.voters();
        let mut others = self.others().into_iter();
        others.any(|node| !voters.contains(&node) && self.leaving.may_succeed(node))
    }

    /// As DC: a node wants to leave.
    pub(super) fn leave_asked(
        &mut self,
        now: Now,
        asker: Asker,
        node: NodeId,
        all: bool,
        out: &mut Vec<Output>,
    ) {
        if self.leaving.is_released(node) {
            self.release(now, node, out);
        } else if !self.leaving.ask(node, all) && self.leaving.was_put_off(node) {
            self.may_leave(now, node, out);
        } else {
            // Each time, because a side that took the node for lost may have deleted its attribute `shutdown`.
            self.tell_controller(now, controller::Event::LeaveAsked { node });
        }
        self.answer(asker, Outcome::done(), out);
    }

    /// As DC: nothing runs on a node any more, and its record says so.
    pub(super) fn may_leave(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        if self.leaving.drain(node) {
            return; // for the others
        }
        let only_me = node == self.settings.me;
        if only_me || self.duty() == Duty::Coordinator {
            self.left(now, node, out);
        } else {
            let id = self.requests.open(Pending::Leave(node));
            self.tell_consensus(now, raft::Event::Leave { id, node });
        }
    }

    /// As DC: everybody was asked; when all who are here are drained, all may go.
    fn release_all_when_drained(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.duty() == Duty::Member || self.leaving.has_released() {
            return;
        }
        if !self.leaving.all_drained(&self.view) {
            for node in self.leaving.take_drained(now.monotonic, self.settings.me) {
                self.may_leave(now, node, out);
            }
            return;
        }
        for node in self.others() {
            self.left(now, node, out);
        }
        self.left(now, self.settings.me, out);
    }

    /// As DC: the log knows that a node leaves, or need not.
    pub(super) fn left(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        self.leaving.release(node);
        self.release(now, node, out);
    }

    fn release(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        if node == self.settings.me {
            self.take_release(now, out);
        } else {
            self.send(node, PeerMessage::MayLeave, out);
        }
    }

    /// Leaves with the consent of the DC or the coordinator.
    ///
    /// A coordinator cannot record which resources stay active. The other nodes will treat this node as lost and
    /// count on its watchdog, so the watchdog must stay armed if anything is left.
    pub(super) fn take_release(&mut self, now: Now, out: &mut Vec<Output>) {
        let is_unrecorded = (!self.view.quorate || self.duty() == Duty::Coordinator)
            && !self.is_recorded_clean()
            && self.controller.may_run_resources(now, self.settings.me);
        if is_unrecorded && self.is_leaving() {
            out.push(Output::Warn(
                "this node leaves resources running, and cannot record that without quorum: the other nodes treat \
                 it as lost, and sbd, if it is enabled, keeps guarding this host"
                    .to_owned(),
            ));
        }
        self.let_go(!is_unrecorded, out);
    }

    pub(super) fn leave_refused(&mut self, now: Now, node: NodeId, reason: &Rejection) {
        tracing::debug!(%node, ?reason, "the log does not let a node go yet");
        if *reason == Rejection::Busy {
            // it stays as empty as it is until it asks again
            return self.leaving.put_off(node);
        }
        // the node asks again; the new DC, or this one, then tries anew
        self.leaving.refuse(node);
        self.tell_controller(now, controller::Event::LeaveWithdrawn { node });
    }

    /// Tells whether the log says that this boot of this node runs nothing.
    fn is_recorded_clean(&self) -> bool {
        let me = self.settings.me;
        let record = self.store.records().get(&me);
        record.is_some_and(|record| {
            record.state == RecordState::Clean && self.view.has_boot(me, record.boot)
        })
    }

    /// This node may go; `in_order`: the others need not make sure that it runs nothing.
    fn let_go(&mut self, in_order: bool, out: &mut Vec<Output>) {
        let Some(tools) = self.leaving.finish() else { return };
        for id in tools {
            out.push(Output::Reply { id, outcome: Outcome::done() });
        }
        out.push(Output::Leave { in_order });
    }

    /// A node is not here any more, or another node decides.
    pub(super) fn forget_leavers(&mut self) {
        let decides = self.duty() != Duty::Member;
        self.leaving.forget_absent(&self.view, decides, self.settings.me);
    }
}
