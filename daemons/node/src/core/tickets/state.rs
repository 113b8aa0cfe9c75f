//! The ticket state of one node daemon, and its copies in files.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use cib::Element;
use crmd::core::Now;
use crmd::core::ticket_entry::LeaseId;
use model::ticket::{TicketAttributes, VALID_UNTIL};
use model::{BootId, Incarnation, Monotonic, NodeId};

use super::clocks::{PeerClocks, Stamp};
use super::feed::GrantFeed;
use super::leases::{LeaseReport, Leases};
use super::table::TicketTable;

/// The time after which a node daemon that was down no longer trusts its saved leases. A longer
/// absence of all daemons counts as a stop of the site.
pub const SAVED_LEASES_MAX_AGE_MS: u64 = 120_000;

/// The interval at which unchanged leases are saved again, so that their copy stays young.
const SAVE_INTERVAL_MS: u64 = 10_000;

/// The maximum interval between two checks of the tickets.
const CHECK_INTERVAL_MS: u64 = 200;

/// The interval at which the DC repeats the log entry for an ended lease.
const RETRY_MS: u64 = 2_000;

/// The time without a DC after which no election is expected. It is longer than the interval of
/// pings, so that the reports of all members are from this time.
const STANDSTILL_MS: u64 = 4_000;

/// The smallest step of the wall clock that changes the displayed end of a grant.
const CLOCK_STEP_MS: u64 = 500;

/// A file in which a node daemon saves ticket state for its next run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TicketFile {
    /// All leases. The file must be discarded when the node leaves the cluster.
    Leases,
    /// The revocations that are not in the log yet. The file must survive a reboot.
    Revocations,
}

/// The ticket state that an earlier run of the node daemon has saved.
#[derive(Clone, Debug, Default)]
pub struct SavedTickets {
    /// The content of [`TicketFile::Leases`], or an empty string.
    pub leases: String,
    /// The time since `leases` was saved, on a monotonic clock.
    pub age_ms: u64,
    /// The content of [`TicketFile::Revocations`], or an empty string.
    pub revocations: String,
}

/// The format of [`TicketFile::Leases`].
#[derive(Serialize, Deserialize)]
struct SavedLeases {
    boot: BootId,
    leases: Vec<LeaseReport>,
}

/// The node daemon's state machine for tickets: its leases, and the states that result from them.
#[derive(Debug, Default)]
pub(in crate::core) struct Tickets {
    leases: Leases,
    /// The number of leases that this daemon has created.
    created: u64,
    /// The `<tickets>` element that tools and the scheduler see.
    element: Option<Arc<Element>>,
    /// The table from which `element` was built.
    table: Arc<TicketTable>,
    check_at: Monotonic,
    /// The wall time at monotonic time 0.
    clock_offset_ms: i64,
    /// The time at which the leases must be saved, or `None` if there is nothing to save.
    save_at: Option<Monotonic>,
    saved_revocations: Vec<LeaseReport>,
    /// The time at which this DC last proposed the end of each lease.
    proposed: BTreeMap<LeaseId, Monotonic>,
    /// The lease that each ticket had when this node last refused to renew it.
    unrenewed: BTreeMap<String, LeaseId>,
    has_unlogged_loss: bool,
    /// The time since which the partition has had quorum but no DC.
    leaderless_since: Option<Monotonic>,
    is_at_standstill: bool,
    /// The time of the input that is being handled.
    now: Monotonic,
    clocks: PeerClocks,
    feed: GrantFeed,
}

impl Tickets {
    pub(super) fn leases(&self) -> &Leases {
        &self.leases
    }

    pub(super) fn feed(&self) -> &GrantFeed {
        &self.feed
    }

    pub(super) fn feed_mut(&mut self) -> &mut GrantFeed {
        &mut self.feed
    }

    /// Records the time of the input that is being handled.
    pub(super) fn note_time(&mut self, now: Monotonic) {
        self.now = now;
    }

    /// Returns the current time of `daemon`, which is this one, for a message to another node.
    pub(in crate::core) fn stamp(&self, daemon: Incarnation) -> Stamp {
        Stamp { daemon, at: self.now }
    }

    /// Records the stamp on a message from `node`. Returns the known delay of that message.
    pub(super) fn note_stamp(&mut self, now: Monotonic, node: NodeId, stamp: Option<Stamp>) -> u64 {
        stamp.map_or(0, |stamp| self.clocks.note(now, node, stamp))
    }

    /// Forgets the clocks of the nodes that join or leave. The clock of an absent node may have
    /// stood still, which would count as a delay of its leases and end them early.
    pub(super) fn keep_clocks(&mut self, stays: impl Fn(&NodeId) -> bool) {
        self.clocks.retain(stays);
    }

    /// Returns the `<tickets>` element, or `None` if no ticket has a state.
    pub(in crate::core) fn element(&self) -> Option<&Arc<Element>> {
        self.element.as_ref()
    }

    /// Returns an unused lease ID. `salt` is random for each run of a daemon.
    pub(super) fn new_lease_id(&mut self, salt: u64) -> LeaseId {
        self.created += 1;
        // An odd factor keeps the IDs of similar salts far apart.
        LeaseId(salt.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(self.created))
    }

    /// Merges reports that are `age_ms` old. Returns the leases that are new or have newly ended.
    pub(super) fn merge(
        &mut self,
        now: Monotonic,
        reports: Vec<LeaseReport>,
        age_ms: u64,
    ) -> Vec<LeaseReport> {
        if !reports.is_empty() {
            (self.check_at, self.save_at) = (now, Some(now));
        }
        self.leases.merge(now, reports, age_ms)
    }

    /// Drops the leases that have not ended. Returns `true` if there were any.
    pub(super) fn drop_unended(&mut self, now: Monotonic) -> bool {
        let has_dropped = self.leases.drop_unended();
        if has_dropped {
            (self.check_at, self.save_at) = (now, Some(now));
        }
        has_dropped
    }

    /// Loads the state that an earlier daemon has saved. Leases count only in the same `boot`.
    pub(super) fn restore(&mut self, now: Monotonic, saved: &SavedTickets, boot: BootId) {
        if let Ok(file) = serde_json::from_str::<SavedLeases>(&saved.leases)
            && file.boot == boot
            && saved.age_ms <= SAVED_LEASES_MAX_AGE_MS
        {
            self.merge(now, file.leases, saved.age_ms);
        }
        self.saved_revocations = serde_json::from_str(&saved.revocations).unwrap_or_default();
        self.merge(now, self.saved_revocations.clone(), 0);
    }

    /// Returns `true` if the states of the tickets may have changed since the last refresh.
    pub(super) fn is_due(&self, now: Monotonic, table: &Arc<TicketTable>) -> bool {
        let is_in_use = !table.is_empty() || !self.leases.is_empty();
        !Arc::ptr_eq(table, &self.table) || (is_in_use && now >= self.check_at)
    }

    /// Returns the current state of a ticket, with the end of its lease applied.
    pub(super) fn state_of(
        &self,
        table: &TicketTable,
        ticket: &str,
        now: Monotonic,
    ) -> Option<TicketAttributes> {
        let record = table.get(ticket)?;
        let end = self.leases.end_of(record, now);
        end.map_or_else(|| Some(record.attributes.clone()), |end| record.after(&end))
    }

    /// Rebuilds the `<tickets>` element, and returns `true` if it has changed. `is_current` is
    /// `false` if `table` may lag behind the log of other nodes.
    pub(super) fn refresh(&mut self, now: Now, table: &Arc<TicketTable>, is_current: bool) -> bool {
        let (wall, now) = (now.wall, now.monotonic);
        if self.leases.drop_unused(now, table, is_current) {
            self.save_at = Some(now);
        }
        let offset = wall.0.saturating_sub_unsigned(now.0);
        if offset.abs_diff(self.clock_offset_ms) >= CLOCK_STEP_MS {
            self.clock_offset_ms = offset;
        }
        (self.table, self.check_at) = (Arc::clone(table), now + CHECK_INTERVAL_MS);
        self.has_unlogged_loss = table.iter().any(|(_, record)| {
            record.attributes.is_granted() && self.leases.end_of(record, now).is_some()
        });
        let mut all = Element::new("tickets");
        for (ticket, record) in table.iter() {
            let Some(mut state) = self.state_of(table, ticket, now) else { continue };
            if let Some(end) = self.leases.deadline(record.lease).filter(|_| state.is_granted()) {
                let wall_ms = self.clock_offset_ms.saturating_add_unsigned(end.0);
                state.set(VALID_UNTIL, (wall_ms.saturating_add(500) / 1_000).to_string());
                self.check_at = self.check_at.min(end);
            }
            all.push(cib::tickets::element(ticket, &state));
        }
        let element = Some(all).filter(|all| !all.content().is_empty());
        let has_changed = element.as_ref() != self.element.as_deref();
        if has_changed {
            self.element = element.map(Arc::new);
        }
        has_changed
    }

    /// Records that this node has refused to renew the present lease of `ticket`.
    pub(super) fn note_refused_renewal(&mut self, ticket: &str) {
        if let Some(record) = self.table.get(ticket) {
            self.unrenewed.insert(ticket.to_owned(), record.lease);
        }
    }

    /// Returns `true` if this node has refused to renew the present lease of `ticket`.
    pub(super) fn has_refused_renewal(&self, ticket: &str) -> bool {
        self.table.get(ticket).is_some_and(|one| self.unrenewed.get(ticket) == Some(&one.lease))
    }

    /// Returns `true` if a grant has ended and the log does not say so yet.
    pub(in crate::core) fn has_unlogged_loss(&self) -> bool {
        self.has_unlogged_loss
    }

    /// Records whether the partition has quorum but no DC.
    pub(super) fn note_leaderless(&mut self, now: Monotonic, is_leaderless: bool) {
        self.leaderless_since = is_leaderless.then(|| self.leaderless_since.unwrap_or(now));
        self.is_at_standstill =
            self.leaderless_since.is_some_and(|since| now.since(since) >= STANDSTILL_MS);
    }

    /// Returns `true` if the partition has had quorum but no DC for longer than an election takes.
    pub(super) fn is_at_standstill(&self) -> bool {
        self.is_at_standstill
    }

    /// Returns the files that must be written now, with their contents.
    pub(super) fn take_files(&mut self, now: Monotonic, boot: BootId) -> Vec<(TicketFile, String)> {
        let mut files = Vec::new();
        if self.save_at.is_some_and(|due| now >= due) {
            self.save_at = (!self.leases.is_empty()).then_some(now + SAVE_INTERVAL_MS);
            let file = SavedLeases { boot, leases: self.leases.reports(now) };
            files.push((TicketFile::Leases, serde_json::to_string(&file).unwrap_or_default()));
        }
        if self.leases.unlogged_revocations(&self.table) != self.saved_revocations {
            files.push((TicketFile::Revocations, self.take_revocations()));
        }
        files
    }

    /// Returns the content of [`TicketFile::Revocations`], which the caller must write.
    pub(super) fn take_revocations(&mut self) -> String {
        self.saved_revocations = self.leases.unlogged_revocations(&self.table);
        serde_json::to_string(&self.saved_revocations).unwrap_or_default()
    }

    /// Returns `true` if the end of `lease` is to be proposed now, and starts the retry timer.
    pub(super) fn take_proposal_due(&mut self, now: Monotonic, lease: LeaseId) -> bool {
        self.proposed.retain(|_, at| now.since(*at) < RETRY_MS);
        let is_due = !self.proposed.contains_key(&lease);
        self.proposed.entry(lease).or_insert(now);
        is_due
    }
}
