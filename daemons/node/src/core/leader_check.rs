//! Makes a node leave a two-node cluster after its replicated log has stopped.
//!
//! Such a node no longer votes, so the other node has no majority and the cluster cannot recover
//! from any failure. The node with the stopped log therefore polls its peer. If the peer is healthy
//! but has had no DC for some time, the node stops its resources and leaves. The peer then
//! continues as it would after losing any node. With three voters, the other two form a majority,
//! so the node stays and follows the DC. If it knows no DC, it asks all members to join its
//! executor.

use crmd::core::Now;
use model::ExitCode;
use status::problem::{ProblemKind, Text};
use status::text;

use super::interface::Output;
use super::message::{Action, Ask, Outcome, PeerMessage};
use super::node_core::NodeCore;

impl NodeCore {
    /// While the local replicated log is stopped, asks a peer whether there is a DC. Starts leaving
    /// the cluster if this node's missing vote has prevented a DC election for too long.
    pub(super) fn check_leader(&mut self, now: Now, out: &mut Vec<Output>) {
        let Some(reason) = self.log_stopped().map(str::to_owned) else { return };
        let voters = self.consensus.voters();
        let of_a_pair = voters.len() == 2 && voters.contains(&self.settings.me);
        let other = match self.others().as_slice() {
            [other] if of_a_pair => Some(*other),
            _ => {
                // Reset the timer for having no DC. Outside a two-node cluster, one peer without a
                // DC does not prove that the cluster has none.
                self.log.stopped.note_leaderless(now.monotonic, false);
                self.dc()
            }
        };
        if self.log.stopped.leaderless_timed_out(now.monotonic) && !self.is_leaving() {
            let message = text!(
                "this node leaves the cluster: it cannot write its configuration database \
                 ({reason}), so the other node has no majority",
                reason = Text::quote(reason)
            );
            self.warn(now, ProblemKind::LogStopped, message, out);
            self.leaving.shutdown(now.monotonic);
            return;
        }
        if !self.log.stopped.is_check_due(now.monotonic) {
            return;
        }
        let Some(other) = other else { return self.look_for_dc(now, out) };
        let id = self.pending_requests.number();
        self.log.stopped.record_check(now.monotonic, id);
        let what = Ask::Act(Action::WaitIdle { timeout_ms: 0 });
        self.send(other, PeerMessage::Ask { id, what }, out);
    }

    /// Asks all members to join this node's executor. Only the DC or its stand-in does so.
    ///
    /// A node with a stopped log knows the DC only from a `Join` command. If a coordinator's command
    /// has replaced that of the DC, the DC may have no reason to send another one.
    fn look_for_dc(&mut self, now: Now, out: &mut Vec<Output>) {
        // A lone node keeps its DC, because in a pair it does not search after the peer returns.
        if !self.view.quorate || self.view.members.len() == 1 {
            return;
        }
        // An absent coordinator may have used a higher sequence number than the DC will.
        self.executor.forget_dc();
        // This counts as a check, which limits the rate. No response has its ID.
        let id = self.pending_requests.number();
        self.log.stopped.record_check(now.monotonic, id);
        for node in self.others().into_iter().filter(|node| self.peers.connected().contains(node)) {
            self.send(node, PeerMessage::ExecutorUp, out);
        }
    }

    /// Handles a peer's response to the question whether there is a DC. Returns `false` if `id`
    /// belongs to another request.
    pub(super) fn handle_leader_check_response(
        &mut self,
        now: Now,
        id: u64,
        outcome: &Outcome,
    ) -> bool {
        if !self.log.stopped.is_check_id(id) {
            return false;
        }
        let is_leaderless = outcome.code == ExitCode::NoDc;
        if is_leaderless || outcome.code == ExitCode::IoErr {
            // The former DC has stepped down, so stop sending requests to it.
            self.executor.forget_dc();
        }
        // Any code other than `NoDc` means that there is a DC or that the peer's log has stopped
        // too.
        self.log.stopped.note_leaderless(now.monotonic, is_leaderless);
        true
    }
}
