//! Handles a tool's change of a ticket: first on the tool's node, then on the DC.

use serde::{Deserialize, Serialize};

use cib::Element;
use cib::acl::{self, Permissions};
use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use crmd::core::ticket_entry::{LeaseId, TicketEntry};
use model::ticket::{CHANGE_ACTION, EXPIRES, GRANTED, TicketEdit};
use model::{ExitCode, NodeId, WallTime};

use super::leases::LeaseReport;
use super::table::differences;
use crate::core::interface::Output;
use crate::core::message::{Caller, Change, Outcome, Requester, ToolId};
use crate::core::node_core::NodeCore;
use crate::core::state::Pending;
use crate::core::store;

/// The maximum size of one change of a ticket, as JSON.
const EDIT_BYTES_MAX: usize = 64 << 10;

/// The content of a ticket change that a node passes to the DC.
#[derive(Serialize, Deserialize)]
struct Prepared {
    edit: TicketEdit,
    lease: LeaseId,
}

/// Returns the request with which a tool changes a ticket.
pub fn ticket_change(caller: Caller, edit: &TicketEdit) -> Change {
    let xml = serde_json::to_string(edit).unwrap_or_default();
    Change { caller, action: CHANGE_ACTION.to_owned(), xml, ..Change::default() }
}

fn parse<T: serde::de::DeserializeOwned>(change: &Change) -> Result<T, Outcome> {
    serde_json::from_str(&change.xml).map_err(|error| {
        Outcome::refused(ExitCode::DataErr, format!("this is no change of a ticket: {error}"))
    })
}

/// Returns `true` if a change of the CIB is aimed at the states of tickets.
fn edits_ticket_states(change: &Change) -> bool {
    let is_named = |name: &str| matches!(name, "tickets" | "ticket_state");
    let has_states = |xml: Element| {
        is_named(xml.name()) || (xml.name() == "status" && xml.child("tickets").is_some())
    };
    let mut steps = change.xpath.split('/').filter_map(|step| step.split('[').next());
    is_named(&change.section)
        || steps.any(is_named)
        || (change.xml.len() <= EDIT_BYTES_MAX
            && (change.xml.contains("<tickets") || change.xml.contains("<ticket_state"))
            && cib::parse(&change.xml).is_ok_and(has_states))
}

/// Returns the milliseconds from `now` until the time in an `expires` attribute.
fn remaining_ms(expires: &str, now: WallTime) -> u64 {
    let end = WallTime::from_secs(expires.parse().unwrap_or(0));
    u64::try_from(end.0.saturating_sub(now.0)).unwrap_or(0)
}

impl NodeCore {
    /// Handles a local tool's change request, which may be one for a ticket.
    pub(in crate::core) fn route_change(
        &mut self,
        now: Now,
        id: ToolId,
        change: Change,
        out: &mut Vec<Output>,
    ) {
        let change = if change.action == CHANGE_ACTION {
            self.prepare_ticket_change(now, change, out)
        } else if edits_ticket_states(&change) {
            let text = "the states of tickets in a running cluster can only be changed with \
                        crm_ticket; nothing was done";
            Err(Outcome::refused(ExitCode::UnimplementFeature, text))
        } else {
            Ok(change)
        };
        match change {
            Ok(change) => self.route_checked(now, id, change, out),
            Err(outcome) => out.push(Output::Reply { id, outcome }),
        }
    }

    /// Does the part of a ticket change that needs no DC, and returns the request for the DC.
    ///
    /// # Errors
    /// Returns the response if the request ends on this node. It is a success for a revocation that
    /// cannot be written to the log now.
    fn prepare_ticket_change(
        &mut self,
        now: Now,
        change: Change,
        out: &mut Vec<Output>,
    ) -> Result<Change, Outcome> {
        if change.xml.len() > EDIT_BYTES_MAX {
            let text = format!("a change of a ticket is limited to {EDIT_BYTES_MAX} bytes");
            return Err(Outcome::refused(ExitCode::DataErr, text));
        }
        let mut edit: TicketEdit = parse(&change)?;
        edit.validate().map_err(|error| Outcome::refused(ExitCode::Usage, error.to_string()))?;
        self.check_ticket_access(now, &change.caller, &edit)?;
        if self.store.tickets().is_empty() {
            self.roster().require_feature(model::feature::Feature::Tickets)?;
        }
        if edit.revokes() && !edit.only_if_new {
            let is_known = self.revoke(now, &change.caller, &edit, out);
            if !self.is_log_writable() {
                // The file is written even if it is unchanged, because an earlier write may have
                // failed.
                let text = self.tickets.take_revocations();
                out.push(Output::KeepTickets { file: super::TicketFile::Revocations, text });
                return Err(self.unlogged_revocation(&edit, is_known));
            }
        }
        if self.duty() == Duty::Coordinator || self.dc().is_none() {
            return Err(self.no_dc_outcome());
        }
        let remaining_ms = self.lease_time(now, &mut edit);
        let lease = self.tickets.new_lease_id(self.settings.salt);
        let state = self.tickets.state_of(self.store.tickets(), &edit.ticket, now.monotonic);
        let renews = edit.touches(EXPIRES) && state.is_some_and(|state| state.is_granted());
        let grants_nothing = edit.revokes() || !(edit.grants() || renews);
        let report = LeaseReport::new(lease, &edit.ticket, remaining_ms);
        self.merge_leases(now, vec![LeaseReport { grants_nothing, ..report }], out);
        let xml = serde_json::to_string(&Prepared { edit, lease }).unwrap_or_default();
        Ok(Change { xml, ..change })
    }

    /// Checks that the access lists let the caller write the state of the ticket.
    fn check_ticket_access(
        &self,
        now: Now,
        caller: &Caller,
        edit: &TicketEdit,
    ) -> Result<(), Outcome> {
        if acl::is_exempt(&caller.user) || !acl::enabled(self.store.committed()) {
            return Ok(());
        }
        // Check a change that is sure to alter the element. The real one may only alter the lease.
        let marker = TicketEdit::setting(&edit.ticket, &[(model::ticket::EXPIRED, "checked")]);
        let mut before = self.document();
        before.child_or_insert("status").child_or_insert("tickets");
        let mut after = before.clone();
        cib::tickets::apply(&mut after, &marker, now.wall);
        Permissions::of(&before, &caller.user, &caller.groups).check(&before, &after).map_err(|_| {
            let (user, ticket) = (&caller.user, &edit.ticket);
            let text = format!(
                "the access lists do not let user `{user}` change ticket {ticket}; ask for a role \
                 that may write /cib/status/tickets (pcs acl)"
            );
            Outcome::refused(ExitCode::InsufficientPriv, text)
        })
    }

    /// Ends the leases of a ticket on all members, without waiting for the log. Returns `false` if
    /// this node knows nothing of the ticket.
    fn revoke(
        &mut self,
        now: Now,
        caller: &Caller,
        edit: &TicketEdit,
        out: &mut Vec<Output>,
    ) -> bool {
        let before = self.tickets.state_of(self.store.tickets(), &edit.ticket, now.monotonic);
        if let Some(before) = before.filter(|before| before.is_granted()) {
            let client = self.roster().recorded_client(self.settings.me, caller);
            for event in differences(Some(&before), edit.apply(Some(&before), now.wall).as_ref()) {
                self.record_ticket_event(now, &edit.ticket, event, (&caller.user, &client), out);
            }
        }
        let record = self.store.tickets().get(&edit.ticket);
        let applied = record.filter(|one| one.attributes.is_granted()).map(|one| one.lease);
        // After a boot, this node does not know which of its last entries are committed.
        let unapplied = self.consensus.unapplied().filter_map(|data| match store::decode(data) {
            Ok(Entry::Ticket(entry)) if entry.edit.ticket == edit.ticket => Some(entry.lease),
            Ok(_) | Err(_) => None,
        });
        let logged = applied.into_iter().chain(unapplied);
        let revocations = self.tickets.leases().revocations(now.monotonic, edit, logged);
        let is_known = record.is_some() || !revocations.is_empty();
        self.merge_leases(now, revocations, out);
        is_known
    }

    fn unlogged_revocation(&self, edit: &TicketEdit, is_known: bool) -> Outcome {
        // A member sends its leases before its first response. A revocation ends only known leases.
        if self.pings.awaits_first_response() {
            let text = "nodes are still joining, and may have a newer grant; try again in a moment";
            return Outcome::refused(ExitCode::TempFail, text);
        }
        let silent: Vec<NodeId> = self.pings.silent_peers().collect();
        let here = self.view.members.keys().copied().filter(|node| !silent.contains(node));
        let here: Vec<String> = here.map(|node| self.name_of(node)).collect();
        let cause =
            if self.view.quorate { "The log cannot be written" } else { "There is no quorum" };
        if !is_known {
            let text = format!(
                "{cause}, and this node knows no grant of ticket {}; nothing was done. Other nodes \
                 may have one, so revoke it there",
                edit.ticket
            );
            return Outcome::refused(ExitCode::Quorum, text);
        }
        let message = format!(
            "{cause}: ticket {} is revoked only on {}. Other nodes may still run its resources. \
             They follow when they are reached, unless they have a newer grant or renewal",
            edit.ticket,
            if here.is_empty() { "this node".to_owned() } else { here.join(", ") }
        );
        Outcome { message, ..Outcome::done() }
    }

    /// Returns the duration of the lease for `edit`, or `None` if the lease never expires.
    ///
    /// A new grant without `expires` is the decision of an operator. It lasts until it is revoked,
    /// so the `expires` of an earlier grant is deleted.
    fn lease_time(&self, now: Now, edit: &mut TicketEdit) -> Option<u64> {
        let table = self.store.tickets();
        let state = self.tickets.state_of(table, &edit.ticket, now.monotonic).unwrap_or_default();
        let lease = table.get(&edit.ticket).map(|record| record.lease);
        let deadline = lease.and_then(|lease| self.tickets.leases().deadline(lease));
        let current = deadline.map(|deadline| deadline.since(now.monotonic));
        match edit.set.get(EXPIRES) {
            Some(_) if edit.manual => None,
            // Repeating a time cannot extend the grant, even if the wall clock was set back.
            Some(expires) if state.get(EXPIRES) == Some(expires) && current.is_some() => current,
            Some(expires) => Some(remaining_ms(expires, now.wall)),
            None if edit.touches(EXPIRES) => None,
            None if state.is_granted() => current,
            None => {
                if edit.grants() {
                    edit.delete.push(EXPIRES.to_owned());
                }
                None
            }
        }
    }

    /// Proposes a ticket change to the log. Runs on the DC.
    pub(in crate::core) fn change_ticket(
        &mut self,
        now: Now,
        requester: Requester,
        change: &Change,
        from: NodeId,
        out: &mut Vec<Output>,
    ) {
        match self.ticket_entry(now, change, from) {
            Ok(entry) => {
                let (outcome, also, digest) = (Outcome::done(), Vec::new(), String::new());
                let pending = Pending::Change { requester, outcome, also, digest };
                self.propose_ticket_entry(now, entry, pending);
            }
            Err(outcome) => self.respond(requester, outcome, out),
        }
    }

    fn ticket_entry(
        &self,
        now: Now,
        change: &Change,
        from: NodeId,
    ) -> Result<TicketEntry, Outcome> {
        let Prepared { edit, lease } = parse(change)?;
        let (leases, record) = (self.tickets.leases(), self.store.tickets().get(&edit.ticket));
        let ended = record.and_then(|one| Some((one.lease, leases.end_of(one, now.monotonic)?)));
        let is_open = ended.as_ref().is_some_and(|(_, end)| !self.is_certain(now, end));
        let needs_state = edit.only_if_new || !edit.touches(GRANTED);
        if !leases.knows(lease) || (is_open && needs_state) {
            let text = "nodes are still joining; nothing was done, try again in a moment";
            return Err(Outcome::refused(ExitCode::TempFail, text));
        }
        Ok(TicketEntry {
            ended: ended.filter(|_| !is_open),
            edit,
            lease,
            author: change.caller.user.clone(),
            client: self.roster().recorded_client(from, &change.caller),
            time: now.wall,
        })
    }
}
