//! The leases that this node knows, and their merging with those of other nodes.
//!
//! Nodes exchange the remaining time of a lease, so their clocks need not agree. The receiver takes
//! the delay of the message off. A merge can only shorten or end a lease.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crmd::core::ticket_entry::{LeaseEnd, LeaseId};
use model::Monotonic;
use model::grant::GrantEnd;
use model::ticket::TicketEdit;

use super::clocks::Stamp;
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
    /// `true` if the change for which the lease was made neither grants nor renews the ticket. An
    /// earlier version does not say so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) grants_nothing: bool,
    /// A number that is higher for each later lease. An earlier version neither sets nor passes it on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) serial: Option<u64>,
    /// The time from which `remaining_ms` counts, if another node has sent the report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) sent: Option<Stamp>,
}

impl LeaseReport {
    /// Creates the report of a lease that has not ended.
    pub(super) fn new(id: LeaseId, ticket: &str, remaining_ms: Option<u64>) -> Self {
        let ticket = ticket.to_owned();
        Self {
            id,
            ticket,
            remaining_ms,
            end: None,
            grants_nothing: false,
            serial: None,
            sent: None,
        }
    }
}

#[derive(Clone, Debug)]
struct Lease {
    ticket: String,
    deadline: Option<Monotonic>,
    end: Option<LeaseEnd>,
    /// The last time at which the lease was, or may have been, in use.
    used_at: Monotonic,
    grants_nothing: bool,
    serial: Option<u64>,
    /// The position of the lease in the order in which this node has learned of them.
    rank: u64,
}

impl Lease {
    fn report(&self, id: LeaseId, now: Monotonic) -> LeaseReport {
        let remaining_ms = self.deadline.map(|deadline| deadline.since(now));
        let (end, grants_nothing, serial) = (self.end.clone(), self.grants_nothing, self.serial);
        let report = LeaseReport::new(id, &self.ticket, remaining_ms);
        LeaseReport { end, grants_nothing, serial, ..report }
    }

    /// Returns `true` if this lease was made after `other`. Without both serial numbers, the order
    /// of their arrival decides.
    fn is_newer_than(&self, other: &Self) -> bool {
        self.serial.zip(other.serial).map_or(self.rank > other.rank, |(own, other)| own > other)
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

    /// Returns the serial number for a new lease. The index of the last applied entry of the log
    /// keeps it above those of the leases that this node has dropped.
    pub(super) fn next_serial(&self, applied_index: u64) -> u64 {
        let known = self.0.values().filter_map(|lease| lease.serial);
        known.fold(applied_index, u64::max).saturating_add(1)
    }

    /// Returns the time until which the resources of a ticket may run. `record` is its logged state,
    /// and `may_lag` is `true` if that may be outdated for long.
    ///
    /// A lease arrives before its entry of the log, and also reaches a node whose log lags. So each
    /// grant or renewal that is newer than the lease of `record` counts until its deadline. Only the
    /// log can lift the end altogether, because the entry for a lease may never be committed.
    pub(super) fn grant_end(
        &self,
        ticket: &str,
        record: Option<&TicketRecord>,
        may_lag: bool,
    ) -> GrantEnd {
        let logged = record.and_then(|record| self.0.get(&record.lease));
        let is_granted = record.is_some_and(|record| record.attributes.is_granted());
        let newer = self.0.values().filter(|lease| {
            lease.ticket == ticket
                && !lease.grants_nothing
                && lease.end.is_none()
                && logged.is_none_or(|logged| lease.is_newer_than(logged))
        });
        let (timed, endless): (Vec<&Lease>, Vec<&Lease>) =
            newer.partition(|lease| lease.deadline.is_some());
        // An earlier version also makes a lease without a deadline for a revocation.
        let may_lack_grant = may_lag && endless.iter().any(|lease| lease.serial.is_some());
        let running = logged.filter(|lease| is_granted && lease.end.is_none());
        let deadlines = timed.into_iter().chain(running).map(|lease| lease.deadline);
        match deadlines.max_by_key(|deadline| (deadline.is_none(), *deadline)) {
            Some(Some(deadline)) => GrantEnd::At(deadline),
            Some(None) => GrantEnd::Never,
            None if may_lack_grant || (is_granted && logged.is_none()) => GrantEnd::Unknown,
            None => GrantEnd::At(Monotonic(0)),
        }
    }

    /// Merges reports that are `age_ms` old. Returns the leases that are new or have newly ended.
    pub(super) fn merge(
        &mut self,
        now: Monotonic,
        reports: Vec<LeaseReport>,
        age_ms: u64,
    ) -> Vec<LeaseReport> {
        let mut news = Vec::new();
        let last = self.0.values().map(|lease| lease.rank).max().unwrap_or(0);
        for (rank, report) in (last + 1..).zip(reports) {
            let LeaseReport { id, ticket, remaining_ms, end, grants_nothing, serial, sent: _ } =
                report;
            let deadline = remaining_ms.map(|remaining| now + remaining.saturating_sub(age_ms));
            let is_new = !self.knows(id);
            let new =
                Lease { ticket, deadline, end: None, used_at: now, grants_nothing, serial, rank };
            let lease = self.0.entry(id).or_insert(new);
            lease.grants_nothing |= grants_nothing;
            lease.serial = lease.serial.or(serial);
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
        let unknown = logged.filter(|id| !self.knows(*id));
        let unknown = unknown.map(|id| LeaseReport::new(id, &edit.ticket, None));
        let end = Some(LeaseEnd::Revoked(edit.clone()));
        known.chain(unknown).map(|report| LeaseReport { end: end.clone(), ..report }).collect()
    }

    /// Drops the leases that have not ended. Returns `true` if there were any.
    pub(super) fn drop_unended(&mut self) -> bool {
        let before = self.0.len();
        self.0.retain(|_, lease| lease.end.is_some());
        self.0.len() != before
    }

    /// Returns all leases, oldest first.
    pub(super) fn reports(&self, now: Monotonic) -> Vec<LeaseReport> {
        let mut all: Vec<(&LeaseId, &Lease)> = self.0.iter().collect();
        all.sort_by_key(|(_, lease)| lease.rank);
        all.into_iter().map(|(id, lease)| lease.report(*id, now)).collect()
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
