//! This node's executor: what it has reported, and whom it obeys.

use std::collections::BTreeMap;

use model::{Authority, ExecutorCommand, ExecutorReport, Generation, NodeId, Term};

/// Results of this node's executor that may wait for a DC. Each is one per resource and operation at
/// most; the executor keeps them all, so what is dropped here comes back with the next join.
const UNACKNOWLEDGED_MAX: usize = 16_384;

/// What this node knows of its executor.
#[derive(Debug, Default)]
pub(in crate::core) struct OwnExecutor {
    /// Results that the DC has not acknowledged.
    unacknowledged: BTreeMap<u64, ExecutorReport>,
    /// The last result that alerts were told of: results are repeated.
    alerted: u64,
    /// The DC must hear that it is there (again), and could not be told yet.
    is_news: bool,
    /// The command to give way, if this node's log is void and no DC of the other log has joined the
    /// executor since.
    gives_way: Option<ExecutorCommand>,
    /// This node had gone on alone with the log that is void.
    has_served_alone: bool,
    /// Who commanded it last, under the highest authority: the DC of a node that takes no part in the
    /// log any more.
    dc: Option<(Authority, NodeId)>,
    /// The highest under which it was commanded; a node without a log hears of terms only so.
    obeyed: (Generation, Term),
}

impl OwnExecutor {
    /// It is there (again). What it told in a former incarnation has numbers that would now stand for something
    /// else, and it tells again whatever it still wants acknowledged.
    pub(in crate::core) fn restarted(&mut self) {
        self.unacknowledged.clear();
        self.alerted = 0;
    }

    /// The DC must hear that it is there.
    pub(in crate::core) fn announce(&mut self) {
        self.is_news = true;
    }

    /// Tells, once, that the DC must hear that it is there.
    pub(in crate::core) fn take_announcement(&mut self) -> bool {
        std::mem::take(&mut self.is_news)
    }

    /// A node that decides has it join.
    pub(in crate::core) fn join(&mut self, authority: Authority, from: NodeId) {
        self.obeyed = self.obeyed.max((authority.generation, authority.term));
        if self.dc.is_none_or(|(highest, _)| highest <= authority) {
            self.dc = Some((authority, from));
        }
    }

    /// It has answered the join of a node that decides.
    pub(in crate::core) fn joined(&mut self, authority: Authority) {
        let is_latest = self.dc.is_some_and(|(heard, _)| heard <= authority);
        if is_latest {
            (self.gives_way, self.has_served_alone) = (None, false);
        }
    }

    /// Returns who commanded it last.
    pub(in crate::core) fn dc(&self) -> Option<NodeId> {
        self.dc.map(|(_, dc)| dc)
    }

    /// Who commanded it last does not decide any more.
    pub(in crate::core) fn forget_dc(&mut self) {
        self.dc = None;
    }

    pub(in crate::core) fn obeyed(&self) -> (Generation, Term) {
        self.obeyed
    }

    /// Records that this node's log is void, and returns the command for the executor. With
    /// `keeps_resources` it stops nothing: the winner stops what runs twice.
    pub(in crate::core) fn give_way(
        &mut self,
        winner: NodeId,
        keeps_resources: bool,
        has_served_alone: bool,
    ) -> ExecutorCommand {
        // the winner may have joined the executor already
        let keeps_authority = self.dc() == Some(winner);
        let command =
            ExecutorCommand::GiveWay { keeps_authority, only: keeps_resources.then(Vec::new) };
        self.gives_way = Some(command.clone());
        self.has_served_alone = keeps_resources && has_served_alone;
        self.dc = None;
        self.obeyed = Default::default();
        command
    }

    /// Returns the command to give way, if an executor that connects must hear it.
    pub(in crate::core) fn gives_way(&self) -> Option<ExecutorCommand> {
        self.gives_way.clone()
    }

    pub(in crate::core) fn has_served_alone(&self) -> bool {
        self.has_served_alone
    }

    /// Notes that it refused the present DC in favour of `highest`, and returns the command that drops that authority.
    ///
    /// That applies while it gives way: the authority was stored under the void log, before this daemon started.
    pub(in crate::core) fn drop_stale_authority(
        &mut self,
        highest: Authority,
    ) -> Option<ExecutorCommand> {
        let Some(ExecutorCommand::GiveWay { keeps_authority, .. }) = &mut self.gives_way else {
            return None;
        };
        let is_stale = (highest.generation, highest.term) > self.obeyed;
        if is_stale && std::mem::take(keeps_authority) { self.gives_way() } else { None }
    }

    /// Tells, once, that alerts have not heard of a result.
    pub(in crate::core) fn is_unheard(&mut self, result: u64) -> bool {
        let is_new = result > self.alerted;
        self.alerted = self.alerted.max(result);
        is_new
    }

    /// Keeps a result until the DC has acknowledged it.
    pub(in crate::core) fn keep(&mut self, number: u64, result: ExecutorReport) {
        self.unacknowledged.insert(number, result);
        if self.unacknowledged.len() > UNACKNOWLEDGED_MAX {
            self.unacknowledged.pop_first();
        }
    }

    /// The DC has all results up to this one.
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
    fn an_authority_of_the_void_log_is_dropped_although_the_winner_has_asked_to_join() {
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
