//! The leases that this node knows, and their merging with those of other nodes.
//!
//! Nodes exchange the remaining time of a lease, never a point in time, so their clocks need not
//! agree. A merge can only shorten or end a lease.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crmd::core::ticket_entry::{LeaseEnd, LeaseId};
use model::Monotonic;
use model::ticket::TicketEdit;

use super::table::{TicketRecord, TicketTable};

/// The time for which a node with a working log keeps a lease that no record refers to. The entry
/// that refers to it may still be on its way.
const UNUSED_MS: u64 = 60_000;

/// A lease as it is sent to another node or saved in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseReport {
    pub(super) id: LeaseId,
    pub(super) ticket: String,
    /// The time until the lease expires, or `None` if it never does.
    pub(super) remaining_ms: Option<u64>,
    pub(super) end: Option<LeaseEnd>,
}

#[derive(Clone, Debug)]
struct Lease {
    ticket: String,
    deadline: Option<Monotonic>,
    end: Option<LeaseEnd>,
    /// The last time at which the lease was, or may have been, in use.
    used_at: Monotonic,
}

impl Lease {
    fn report(&self, id: LeaseId, now: Monotonic) -> LeaseReport {
        let remaining_ms = self.deadline.map(|deadline| deadline.since(now));
        LeaseReport { id, ticket: self.ticket.clone(), remaining_ms, end: self.end.clone() }
    }

    fn is_revoked(&self) -> bool {
        matches!(self.end, Some(LeaseEnd::Revoked(_)))
    }

    /// Ends the lease, and returns `true` if that is news. A revocation replaces an expiry.
    fn finish(&mut self, end: LeaseEnd) -> bool {
        let is_news =
            self.end.is_none() || (!self.is_revoked() && matches!(end, LeaseEnd::Revoked(_)));
        if is_news {
            self.end = Some(end);
        }
        is_news
    }
}

/// The leases that this node knows.
#[derive(Debug, Default)]
pub(super) struct Leases(BTreeMap<LeaseId, Lease>);

impl Leases {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn knows(&self, id: LeaseId) -> bool {
        self.0.contains_key(&id)
    }

    /// Returns `true` if a node has announced the end of a lease.
    pub(super) fn has_ended(&self, id: LeaseId) -> bool {
        self.0.get(&id).is_some_and(|lease| lease.end.is_some())
    }

    /// Returns the time at which a lease expires, or `None` if it never does.
    pub(super) fn deadline(&self, id: LeaseId) -> Option<Monotonic> {
        self.0.get(&id)?.deadline
    }

    /// Returns the end of a record's lease, if that end changes the state of the ticket.
    pub(super) fn end_of(&self, record: &TicketRecord, now: Monotonic) -> Option<LeaseEnd> {
        let Some(lease) = self.0.get(&record.lease) else { return Some(LeaseEnd::Forgotten) };
        let is_over = lease.deadline.is_some_and(|deadline| now >= deadline);
        let end = lease.end.clone().or(is_over.then_some(LeaseEnd::Expired));
        end.filter(|_| record.attributes.is_granted())
    }

    /// Merges reports that are `age_ms` old. Returns the leases that are new or have newly ended.
    pub(super) fn merge(
        &mut self,
        now: Monotonic,
        reports: Vec<LeaseReport>,
        age_ms: u64,
    ) -> Vec<LeaseReport> {
        let mut news = Vec::new();
        for LeaseReport { id, ticket, remaining_ms, end } in reports {
            let deadline = remaining_ms.map(|remaining| now + remaining.saturating_sub(age_ms));
            let is_new = !self.knows(id);
            let lease =
                self.0.entry(id).or_insert(Lease { ticket, deadline, end: None, used_at: now });
            lease.deadline = lease.deadline.into_iter().chain(deadline).min();
            if end.is_some_and(|end| lease.finish(end)) || is_new {
                news.push(lease.report(id, now));
            }
        }
        news
    }

    /// Returns the reports that end all leases of a ticket with the revocation `edit`. They include
    /// the leases of grants that this node has not found in its log yet, and those in `logged`,
    /// which only other nodes may still know.
    pub(super) fn revocations(
        &self,
        now: Monotonic,
        edit: &TicketEdit,
        logged: impl Iterator<Item = LeaseId>,
    ) -> Vec<LeaseReport> {
        let leases = self.0.iter().filter(|(_, lease)| lease.ticket == edit.ticket);
        let known = leases.map(|(id, lease)| lease.report(*id, now));
        let unknown = logged.filter(|id| !self.knows(*id)).map(|id| LeaseReport {
            id,
            ticket: edit.ticket.clone(),
            remaining_ms: None,
            end: None,
        });
        let end = Some(LeaseEnd::Revoked(edit.clone()));
        known.chain(unknown).map(|report| LeaseReport { end: end.clone(), ..report }).collect()
    }

    /// Drops the leases that have not ended. Returns `true` if there were any.
    pub(super) fn drop_unended(&mut self) -> bool {
        let before = self.0.len();
        self.0.retain(|_, lease| lease.end.is_some());
        self.0.len() != before
    }

    pub(super) fn reports(&self, now: Monotonic) -> Vec<LeaseReport> {
        self.0.iter().map(|(id, lease)| lease.report(*id, now)).collect()
    }

    /// Returns the revocations that the log may still lack.
    pub(super) fn unlogged_revocations(&self, table: &TicketTable) -> Vec<LeaseReport> {
        let is_logged = |id: LeaseId, lease: &Lease| {
            let record = table.get(&lease.ticket);
            record.is_some_and(|record| record.lease == id && !record.attributes.is_granted())
        };
        let revoked = self.0.iter().filter(|(id, one)| one.is_revoked() && !is_logged(**id, one));
        let report = |(id, lease): (&LeaseId, &Lease)| LeaseReport {
            remaining_ms: None,
            ..lease.report(*id, Monotonic(0))
        };
        revoked.map(report).collect()
    }

    /// Drops the leases that no record has referred to for a while. If `is_current` is `false`,
    /// `table` may be outdated and all leases are kept. Returns `true` if any lease was dropped.
    pub(super) fn drop_unused(
        &mut self,
        now: Monotonic,
        table: &TicketTable,
        is_current: bool,
    ) -> bool {
        let before = self.0.len();
        self.0.retain(|id, lease| {
            if !is_current || table.get(&lease.ticket).is_some_and(|record| record.lease == *id) {
                lease.used_at = now;
            }
            now.since(lease.used_at) < UNUSED_MS
        });
        self.0.len() != before
    }
}
