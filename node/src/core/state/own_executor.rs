//! This node's executor: what it has reported, and whom it obeys.

use std::collections::BTreeMap;

use model::{Authority, ExecutorReport, Generation, NodeId, Term};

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
    /// It must stop what it runs, since this node's log is void, and no DC of the other has joined it
    /// since; whether it keeps the highest authority that it has seen.
    gives_way: Option<bool>,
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
        self.gives_way = self.gives_way.filter(|_| !is_latest);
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

    /// This node's log is void: the winner has started elsewhere what runs here. Returns whether the
    /// executor keeps the highest authority that it has seen: the winner may have joined it already.
    pub(in crate::core) fn give_way(&mut self, winner: NodeId) -> bool {
        let keeps_authority = self.dc() == Some(winner);
        self.gives_way = Some(keeps_authority);
        self.dc = None;
        self.obeyed = Default::default();
        keeps_authority
    }

    /// Returns whether it must stop what it runs, and keeps its authority.
    pub(in crate::core) fn gives_way(&self) -> Option<bool> {
        self.gives_way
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
