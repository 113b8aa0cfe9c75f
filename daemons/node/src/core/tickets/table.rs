//! The tickets according to the replicated log.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crmd::core::ticket_entry::{LeaseEnd, LeaseId, TicketEntry};
use model::WallTime;
use model::journal::TicketEvent;
use model::ticket::{EXPIRED, EXPIRES, GRANTED, LAST_GRANTED, STANDBY, TicketAttributes};

/// The attributes that have events of their own, or that booth rewrites with each renewal.
const NOT_LISTED: [&str; 6] = [GRANTED, STANDBY, LAST_GRANTED, EXPIRED, EXPIRES, "term"];

/// The logged state of one ticket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::core) struct TicketRecord {
    pub(super) attributes: TicketAttributes,
    pub(super) lease: LeaseId,
}

impl TicketRecord {
    /// Returns the state of the ticket after its lease has ended, or `None` if it has none then.
    pub(super) fn after(&self, end: &LeaseEnd) -> Option<TicketAttributes> {
        let mut attributes = self.attributes.clone();
        match end {
            LeaseEnd::Forgotten => return None,
            LeaseEnd::Expired | LeaseEnd::Revoked(_) if !attributes.is_granted() => {}
            LeaseEnd::Expired => {
                attributes.set(GRANTED, "false");
                attributes.set(EXPIRED, "true");
            }
            // Only a grant uses the time.
            LeaseEnd::Revoked(edit) => return edit.apply(Some(&attributes), WallTime(0)),
        }
        Some(attributes)
    }
}

/// The logged states of all tickets, by ID.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::core) struct TicketTable(BTreeMap<String, TicketRecord>);

/// The effect of a log entry on a ticket, for the journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TicketTransition {
    pub(super) entry: TicketEntry,
    pub(super) events: Vec<TicketEvent>,
}

impl TicketTable {
    pub(in crate::core) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn get(&self, ticket: &str) -> Option<&TicketRecord> {
        self.0.get(ticket)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &TicketRecord)> {
        self.0.iter().map(|(ticket, record)| (ticket.as_str(), record))
    }

    /// Applies a committed entry. The result depends only on the log.
    pub(in crate::core) fn apply(&mut self, entry: TicketEntry) -> TicketTransition {
        let edit = &entry.edit;
        let mut record = self.0.remove(&edit.ticket);
        let mut events = Vec::new();
        if let Some((lease, end)) = &entry.ended
            && let Some(ended) = record.take_if(|record| record.lease == *lease)
        {
            // An expiry or a revocation is recorded when the lease ends, which may be long before.
            if *end == LeaseEnd::Forgotten && ended.attributes.is_granted() {
                events.push(TicketEvent::Forgotten);
            }
            record = ended.after(end).map(|attributes| TicketRecord { attributes, lease: *lease });
        }
        let before = record.as_ref().map(|record| &record.attributes);
        let after = edit.apply(before, entry.time);
        events.extend(differences(before, after.as_ref()));
        let renews = !edit.only_if_new && (edit.grants() || edit.touches(EXPIRES));
        let lease = record.filter(|_| !renews).map_or(entry.lease, |record| record.lease);
        if let Some(attributes) = after {
            self.0.insert(edit.ticket.clone(), TicketRecord { attributes, lease });
        }
        TicketTransition { entry, events }
    }
}

/// Returns the journal events for a change of a ticket's state.
pub(super) fn differences(
    before: Option<&TicketAttributes>,
    after: Option<&TicketAttributes>,
) -> Vec<TicketEvent> {
    let none = TicketAttributes::default();
    let Some(new) = after else { return Vec::from_iter(before.map(|_| TicketEvent::CleanedUp)) };
    let old = before.unwrap_or(&none);
    let mut events = Vec::new();
    if old.is_granted() != new.is_granted() {
        events.push(if new.is_granted() { TicketEvent::Granted } else { TicketEvent::Revoked });
    }
    if old.is_standby() != new.is_standby() {
        events.push(if new.is_standby() { TicketEvent::Standby } else { TicketEvent::Activated });
    }
    let names = old.iter().chain(new.iter()).map(|(name, _)| name);
    let changed: BTreeSet<&str> =
        names.filter(|name| !NOT_LISTED.contains(name) && old.get(name) != new.get(name)).collect();
    if events.is_empty() && !changed.is_empty() {
        events.push(TicketEvent::Attributes(changed.into_iter().map(str::to_owned).collect()));
    }
    events
}
