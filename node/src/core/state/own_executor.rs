//! The state of the local executor: its unacknowledged reports and the DC that controls it.

use std::collections::BTreeMap;

use model::{Authority, ExecutorCommand, ExecutorReport, Generation, NodeId, Term};

/// The maximum number of cached results that the DC has not acknowledged. The executor keeps the
/// latest result of every operation, so the next join recovers any that are dropped.
const UNACKNOWLEDGED_MAX: usize = 16_384;

/// The node daemon's view of its local executor.
#[derive(Debug, Default)]
pub(in crate::core) struct OwnExecutor {
    /// Results that the DC has not acknowledged.
    unacknowledged: BTreeMap<u64, ExecutorReport>,
    /// The number of the last report checked for alerts, so that resent reports trigger none.
    alerted: u64,
    /// `true` if the DC still has to be notified that the executor has connected.
    needs_announcement: bool,
    /// The `GiveWay` command, kept from the time this node's log is superseded until a DC of the
    /// winning log joins the executor.
    pending_give_way: Option<ExecutorCommand>,
    /// `true` if this node ran resources alone under the superseded log.
    has_served_alone: bool,
    /// The node that joined the executor with the highest authority. If the local log has stopped,
    /// this node is taken as the DC.
    dc: Option<(Authority, NodeId)>,
    /// The highest generation and term of any join. A node whose log has stopped learns of new
    /// terms only from this.
    highest_term: (Generation, Term),
}

impl OwnExecutor {
    /// Resets the report state after the executor has reconnected. A new executor reuses report
    /// numbers, and any executor resends its unacknowledged reports.
    pub(in crate::core) fn restarted(&mut self) {
        self.unacknowledged.clear();
        self.alerted = 0;
    }

    /// Marks that the DC must be notified of the executor.
    pub(in crate::core) fn announce(&mut self) {
        self.needs_announcement = true;
    }

    /// Clears the pending announcement and returns `true` if there was one.
    pub(in crate::core) fn take_announcement(&mut self) -> bool {
        std::mem::take(&mut self.needs_announcement)
    }

    /// Records a join command from node `from`.
    pub(in crate::core) fn join(&mut self, authority: Authority, from: NodeId) {
        self.highest_term = self.highest_term.max((authority.generation, authority.term));
        if self.dc.is_none_or(|(highest, _)| highest <= authority) {
            self.dc = Some((authority, from));
        }
    }

    /// Records the executor's response to a join. A response to the latest join completes a pending
    /// `GiveWay`.
    pub(in crate::core) fn joined(&mut self, authority: Authority) {
        let is_latest = self.dc.is_some_and(|(heard, _)| heard <= authority);
        if is_latest {
            (self.pending_give_way, self.has_served_alone) = (None, false);
        }
    }

    /// Returns the node that joined the executor with the highest authority.
    pub(in crate::core) fn dc(&self) -> Option<NodeId> {
        self.dc.map(|(_, dc)| dc)
    }

    /// Clears the recorded DC after it has stepped down.
    pub(in crate::core) fn forget_dc(&mut self) {
        self.dc = None;
    }

    pub(in crate::core) fn highest_term(&self) -> (Generation, Term) {
        self.highest_term
    }

    /// Records that this node's log is superseded and returns the command for the executor.
    ///
    /// With `keeps_resources`, the executor stops nothing, and the winner stops the resources that
    /// run on both nodes.
    pub(in crate::core) fn give_way(
        &mut self,
        winner: NodeId,
        keeps_resources: bool,
        has_served_alone: bool,
    ) -> ExecutorCommand {
        // The winner may already have joined the executor.
        let keeps_authority = self.dc() == Some(winner);
        let command =
            ExecutorCommand::GiveWay { keeps_authority, only: keeps_resources.then(Vec::new) };
        self.pending_give_way = Some(command.clone());
        self.has_served_alone = keeps_resources && has_served_alone;
        self.dc = None;
        self.highest_term = Default::default();
        command
    }

    /// Returns the pending `GiveWay` command, which must be resent to a reconnecting executor.
    pub(in crate::core) fn pending_give_way(&self) -> Option<ExecutorCommand> {
        self.pending_give_way.clone()
    }

    pub(in crate::core) fn has_served_alone(&self) -> bool {
        self.has_served_alone
    }

    /// Returns a command that resets the executor's authority after it rejected the current DC in
    /// favour of `highest`.
    ///
    /// This applies only while a `GiveWay` is pending. In that case `highest` was stored under the
    /// superseded log, before this daemon started.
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

    /// Marks a report number as checked for alerts. Returns `true` if it is new.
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
