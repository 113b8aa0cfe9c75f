//! The state of the local executor: its unacknowledged reports and the DC that controls it.

use std::collections::BTreeMap;

use model::{Authority, ExecutorCommand, ExecutorReport, Generation, Monotonic, NodeId, Term};

/// The maximum number of cached results that the DC has not acknowledged. Dropping older ones is
/// safe: the executor keeps the latest result of every operation, and sends them all when a DC next
/// joins it.
const UNACKNOWLEDGED_MAX: usize = 16_384;

/// The time after which a DC that the executor refuses cannot be a deposed one. It would have
/// stepped down for lack of a majority.
const REFUSED_MS: u64 = 10_000;

/// The node daemon's view of its local executor.
#[derive(Debug, Default)]
pub(in crate::core) struct OwnExecutor {
    is_connected: bool,
    /// Results that the DC has not acknowledged.
    unacknowledged: BTreeMap<u64, ExecutorReport>,
    /// The sequence number of the last report that was checked for alerts. It keeps a resent report
    /// from triggering an alert again.
    alerted: u64,
    /// `true` if the DC still has to be notified that the executor has connected.
    needs_announcement: bool,
    /// The DC or coordinator that was last given a report.
    reported_to: Option<NodeId>,
    /// The `GiveWay` command for the executor. It is kept from the time another node's replicated
    /// log replaces this node's until a DC of that log takes control of the executor.
    pending_give_way: Option<ExecutorCommand>,
    /// `true` if this node ran resources on its own before another node's replicated log replaced
    /// its log.
    has_served_alone: bool,
    /// `true` while the executor stops what this node ran under a log that was given up.
    is_giving_way: bool,
    /// The node whose `Join` command had the highest `Authority` (the rank of a DC's commands). If
    /// the local replicated log has stopped, that node is taken as the DC.
    dc: Option<(Authority, NodeId)>,
    /// The highest raft generation and term seen in any `Join` command from a DC. A node whose
    /// replicated log has stopped has no other way to learn of new terms.
    highest_term: (Generation, Term),
    /// The term of a DC that the executor has refused, and the first time at which it did.
    refused: Option<((Generation, Term), Monotonic)>,
    /// The digest of the lineage that the executor followed under the previous daemon of this boot.
    /// It differs from that of the stored log if that daemon could not write. A generation number
    /// would not suffice, because two partitions that continue apart can reach the same number.
    followed: Option<u64>,
}

impl OwnExecutor {
    /// Forgets the executor's reports after it has reconnected. A restarted executor reuses report
    /// numbers, and every executor resends its unacknowledged reports when it reconnects.
    pub(in crate::core) fn restarted(&mut self) {
        self.unacknowledged.clear();
        self.alerted = 0;
    }

    pub(in crate::core) fn is_connected(&self) -> bool {
        self.is_connected
    }

    pub(in crate::core) fn set_connected(&mut self, is_connected: bool) {
        self.is_connected = is_connected;
    }

    /// Records that the DC must be asked to take control of the executor.
    pub(in crate::core) fn announce(&mut self) {
        self.needs_announcement = true;
    }

    /// Records that `node` is given a report, and may acknowledge it.
    pub(in crate::core) fn report_to(&mut self, node: NodeId) {
        self.reported_to = Some(node);
    }

    /// Records that the reports go to `dc` from now on, while the log is in `term`.
    ///
    /// A DC of a new term asks for the history by itself. An earlier one must be told to ask again if
    /// a coordinator has had the reports meanwhile, because it may not have lost quorum itself.
    pub(in crate::core) fn turn_to(&mut self, dc: NodeId, term: (Generation, Term)) {
        let has_missed_reports = self.reported_to.is_some_and(|last| last != dc);
        self.needs_announcement |= has_missed_reports && term <= self.highest_term;
    }

    /// Returns `true` if the DC must be asked to take control of the executor, and clears that
    /// flag.
    pub(in crate::core) fn take_announcement(&mut self) -> bool {
        std::mem::take(&mut self.needs_announcement)
    }

    /// Records a `Join` command, with which node `from` takes control of the executor as the DC.
    pub(in crate::core) fn join(&mut self, authority: Authority, from: NodeId) {
        self.note_term((authority.generation, authority.term));
        if self.dc.is_none_or(|(highest, _)| highest <= authority) {
            self.dc = Some((authority, from));
        }
    }

    /// Records the executor's response to a DC's `Join` command. A response to the latest `Join`
    /// completes a pending `GiveWay`.
    pub(in crate::core) fn joined(&mut self, authority: Authority) {
        let is_latest = self.dc.is_some_and(|(heard, _)| heard <= authority);
        if is_latest {
            self.pending_give_way = None;
            (self.has_served_alone, self.is_giving_way) = (false, false);
        }
    }

    /// Returns the most recent DC that has sent the executor a `Join` command, judged by the
    /// command's `Authority`.
    pub(in crate::core) fn dc(&self) -> Option<NodeId> {
        self.dc.map(|(_, dc)| dc)
    }

    /// Clears the recorded DC after it has stepped down or left the view.
    pub(in crate::core) fn forget_dc(&mut self) {
        self.dc = None;
    }

    /// Records the term of a DC, which may be this node.
    pub(in crate::core) fn note_term(&mut self, term: (Generation, Term)) {
        self.highest_term = self.highest_term.max(term);
    }

    pub(in crate::core) fn highest_term(&self) -> (Generation, Term) {
        self.highest_term
    }

    /// Records the lineage that the executor followed under the previous daemon of this boot.
    pub(in crate::core) fn restore_followed(&mut self, digest: Option<u64>) {
        self.followed = digest;
    }

    /// Returns and clears the lineage that the executor followed under the previous daemon.
    pub(in crate::core) fn take_followed(&mut self) -> Option<u64> {
        self.followed.take()
    }

    /// Records that the replicated log of node `winner` replaces this node's log, and returns the
    /// `GiveWay` command for the executor.
    ///
    /// With `keeps_resources`, the executor stops nothing, and `winner` stops the resources that
    /// run on both nodes.
    pub(in crate::core) fn give_way(
        &mut self,
        winner: NodeId,
        keeps_resources: bool,
        has_served_alone: bool,
    ) -> ExecutorCommand {
        // If `winner` has already taken control of the executor as the DC, the executor must not
        // forget that DC's term.
        let keeps_authority = self.dc() == Some(winner);
        let command =
            ExecutorCommand::GiveWay { keeps_authority, only: keeps_resources.then(Vec::new) };
        self.pending_give_way = Some(command.clone());
        self.has_served_alone = keeps_resources && has_served_alone;
        self.is_giving_way |= !keeps_resources && has_served_alone;
        self.dc = None;
        self.highest_term = Default::default();
        command
    }

    /// Returns a command that makes the executor forget the highest DC term and keep its resources.
    pub(in crate::core) fn forget_authority(&mut self) -> ExecutorCommand {
        (self.dc, self.highest_term, self.followed) = Default::default();
        ExecutorCommand::GiveWay { keeps_authority: false, only: Some(Vec::new()) }
    }

    /// Records that the executor has refused the DC of the log's current `term`. Returns `true` if
    /// that has lasted so long that the executor's higher term must be of another log.
    pub(in crate::core) fn note_refusal(
        &mut self,
        now: Monotonic,
        term: (Generation, Term),
    ) -> bool {
        let since = self.refused.filter(|(known, _)| *known == term).map_or(now, |(_, at)| at);
        self.refused = (now.since(since) < REFUSED_MS).then_some((term, since));
        self.refused.is_none()
    }

    /// Returns the pending `GiveWay` command, which must be resent to a reconnecting executor.
    pub(in crate::core) fn pending_give_way(&self) -> Option<ExecutorCommand> {
        self.pending_give_way.clone()
    }

    pub(in crate::core) fn is_giving_way(&self) -> bool {
        self.is_giving_way
    }

    pub(in crate::core) fn has_served_alone(&self) -> bool {
        self.has_served_alone
    }

    /// Returns a command that makes the executor forget the highest DC term that it has seen.
    /// Called after the executor has rejected the current DC because it knows the higher `highest`.
    ///
    /// This applies only while a `GiveWay` is pending, that is, after another node's replicated log
    /// has replaced this node's. In that case `highest` belongs to the replaced log and was stored
    /// before this daemon started.
    pub(in crate::core) fn drop_stale_authority(
        &mut self,
        highest: Authority,
    ) -> Option<ExecutorCommand> {
        let Some(ExecutorCommand::GiveWay { keeps_authority, .. }) = &mut self.pending_give_way
        else {
            return None;
        };
        let is_stale = (highest.generation, highest.term) > self.highest_term;
        if is_stale && std::mem::take(keeps_authority) { self.pending_give_way() } else { None }
    }

    /// Records that the executor report with this number has been checked for alerts. Returns
    /// `true` if it had not been checked before.
    pub(in crate::core) fn mark_alerted(&mut self, result: u64) -> bool {
        let is_new = result > self.alerted;
        self.alerted = self.alerted.max(result);
        is_new
    }

    /// Caches a result until the DC acknowledges it.
    pub(in crate::core) fn keep(&mut self, number: u64, result: ExecutorReport) {
        self.unacknowledged.insert(number, result);
        if self.unacknowledged.len() > UNACKNOWLEDGED_MAX {
            self.unacknowledged.pop_first();
        }
    }

    /// Discards the cached results up to and including report number `through`.
    pub(in crate::core) fn acknowledged(&mut self, through: u64) {
        self.unacknowledged.retain(|number, _| *number > through);
    }

    /// Returns the results that the DC has not acknowledged.
    pub(in crate::core) fn unacknowledged(&self) -> impl Iterator<Item = &ExecutorReport> {
        self.unacknowledged.values()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stale_authority_is_dropped_even_after_the_winner_requests_a_join() {
        let term = |term| Authority { generation: Generation(2), term: Term(term), sequence: 0 };
        let (mut executor, winner) = (OwnExecutor::default(), NodeId(1));
        executor.join(term(3), winner);
        assert_eq!(executor.drop_stale_authority(term(7)), None, "the log still counts");
        executor.give_way(winner, false, false);
        executor.join(term(3), winner);
        assert_eq!(executor.drop_stale_authority(term(3)), None);
        let command = ExecutorCommand::GiveWay { keeps_authority: false, only: None };
        assert_eq!(executor.drop_stale_authority(term(7)), Some(command));
    }
}
