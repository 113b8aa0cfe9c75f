//! Handles a tool's change of a ticket: first on the tool's node, then on the DC.

use serde::{Deserialize, Serialize};

use cib::Element;
use cib::acl::{self, Permissions};
use cib::move_over::Mark;
use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use crmd::core::ticket_entry::{LeaseEnd, LeaseId, TicketEntry};
use model::ticket::{CHANGE_ACTION, EXPIRES, GRANTED, TicketEdit};
use model::{ExitCode, NodeId, WallTime};

use super::interface::{Effect, Event, Facts, ticket_event};
use super::leases::LeaseReport;
use super::state::{TicketFile, Tickets};
use super::table::{TicketRecord, differences};
use crate::core::interface::DocumentParts;
use crate::core::message::{Caller, Change, Outcome, Requester, ToolId};
use crate::core::state::Pending;
use crate::core::store;
use crate::core::take_over::is_unconfigured;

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
        Outcome::refused(ExitCode::DataErr, format!("invalid change of a ticket: {error}"))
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

fn reply(id: ToolId, outcome: Outcome) -> Effect {
    Effect::Respond { requester: Requester::Tool(id), outcome }
}

impl Tickets {
    /// Handles a local tool's change request, which may be one for a ticket.
    pub(super) fn route_change(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        (id, change): (ToolId, Change),
        document: &DocumentParts,
        out: &mut Vec<Effect>,
    ) {
        if change.action != CHANGE_ACTION && edits_ticket_states(&change) {
            let text = "the states of tickets in a running cluster can only be changed with \
                        crm_ticket; nothing was done";
            return out.push(reply(id, Outcome::refused(ExitCode::UnimplementFeature, text)));
        }
        if change.action != CHANGE_ACTION {
            return out.push(Effect::Route { id, change });
        }
        match facts.check_ticket_change(now, document, &change) {
            Ok(edit) if edit.revokes() && !edit.only_if_new => {
                let is_known = self.revoke(now, facts, &change.caller, &edit, out);
                out.push(Effect::Continue(Event::Revoked { id, change, edit, is_known }));
            }
            Ok(edit) => self.prepare_ticket_change(now, facts, (id, change), edit, out),
            Err(outcome) => out.push(reply(id, outcome)),
        }
    }

    /// Responds to a revocation that cannot be written to the log now.
    pub(super) fn keep_revocation(
        &mut self,
        facts: &Facts<'_>,
        id: ToolId,
        edit: &TicketEdit,
        is_known: bool,
        out: &mut Vec<Effect>,
    ) {
        // The file is written even if it is unchanged, because an earlier write may have failed.
        out.push(Effect::Keep { file: TicketFile::Revocations, text: self.take_revocations() });
        out.push(reply(id, facts.unlogged_revocation(edit, is_known)));
    }

    /// Creates the lease for a change of a ticket, and passes the change on to the DC.
    pub(super) fn prepare_ticket_change(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        (id, change): (ToolId, Change),
        mut edit: TicketEdit,
        out: &mut Vec<Effect>,
    ) {
        if facts.duty == Duty::Coordinator || facts.dc.is_none() {
            if edit.touches(EXPIRES) && !edit.revokes() {
                self.note_refused_renewal(&edit.ticket);
            }
            return out.push(Effect::RefuseWithoutDc(id));
        }
        let remaining_ms = self.lease_time(now, facts, &mut edit);
        let lease = self.new_lease_id(facts.settings.salt);
        let state = self.state_of(facts.store.tickets(), &edit.ticket, now.monotonic);
        let renews = edit.touches(EXPIRES) && state.is_some_and(|state| state.is_granted());
        let grants_nothing = edit.revokes() || !(edit.grants() || renews);
        let report = LeaseReport::new(lease, &edit.ticket, remaining_ms);
        let serial = Some(self.leases().next_serial(facts.consensus.applied_index()));
        self.merge_leases(now, facts, vec![LeaseReport { grants_nothing, serial, ..report }], out);
        let xml = serde_json::to_string(&Prepared { edit, lease }).unwrap_or_default();
        out.push(Effect::Route { id, change: Change { xml, ..change } });
    }

    /// Ends the leases of a ticket on all members, without waiting for the log. Returns `false` if
    /// this node knows nothing of the ticket.
    fn revoke(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        caller: &Caller,
        edit: &TicketEdit,
        out: &mut Vec<Effect>,
    ) -> bool {
        let before = self.state_of(facts.store.tickets(), &edit.ticket, now.monotonic);
        if let Some(before) = before.filter(|before| before.is_granted()) {
            let client = facts.roster().recorded_client(facts.settings.me, caller);
            for event in differences(Some(&before), edit.apply(Some(&before), now.wall).as_ref()) {
                out.push(ticket_event(&edit.ticket, event, (&caller.user, &client)));
            }
        }
        let record = facts.store.tickets().get(&edit.ticket);
        let applied = record.filter(|one| one.attributes.is_granted()).map(|one| one.lease);
        // After a boot, this node does not know which of its last entries are committed.
        let unapplied = facts.consensus.unapplied().filter_map(|data| match store::decode(data) {
            Ok(Entry::Ticket(entry)) if entry.edit.ticket == edit.ticket => Some(entry.lease),
            Ok(_) | Err(_) => None,
        });
        let logged = applied.into_iter().chain(unapplied);
        let revocations = self.leases().revocations(now.monotonic, edit, logged);
        let is_known = record.is_some() || !revocations.is_empty();
        self.merge_leases(now, facts, revocations, out);
        is_known
    }

    /// Returns the duration of the lease for `edit`, or `None` if the lease never expires.
    ///
    /// A new grant without `expires` is the decision of an operator. It lasts until it is revoked,
    /// so the `expires` of an earlier grant is deleted.
    fn lease_time(&self, now: Now, facts: &Facts<'_>, edit: &mut TicketEdit) -> Option<u64> {
        let table = facts.store.tickets();
        let state = self.state_of(table, &edit.ticket, now.monotonic).unwrap_or_default();
        let lease = table.get(&edit.ticket).map(|record| record.lease);
        let deadline = lease.and_then(|lease| self.leases().deadline(lease));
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
    pub(super) fn change_ticket(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        requester: Requester,
        change: &Change,
        from: NodeId,
        out: &mut Vec<Effect>,
    ) {
        match self.ticket_entry(now, facts, change, from) {
            Ok(entry) => {
                let (outcome, also, digest) = (Outcome::done(), Vec::new(), String::new());
                let pending = Pending::Change { requester, outcome, also, digest };
                out.push(Effect::Propose { entry, pending });
            }
            Err(outcome) => out.push(Effect::Respond { requester, outcome }),
        }
    }

    fn ticket_entry(
        &self,
        now: Now,
        facts: &Facts<'_>,
        change: &Change,
        from: NodeId,
    ) -> Result<TicketEntry, Outcome> {
        let Prepared { edit, lease } = parse(change)?;
        let (leases, record) = (self.leases(), facts.store.tickets().get(&edit.ticket));
        let ended = record.and_then(|one| Some((one.lease, leases.end_of(one, now.monotonic)?)));
        let is_forgotten = matches!(ended, Some((_, LeaseEnd::Forgotten)));
        facts.check_move(&edit, edit.cleanup || (is_forgotten && edit.set.is_empty()))?;
        let is_open = ended.as_ref().is_some_and(|(_, end)| !facts.is_certain(now, end));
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
            client: facts.roster().recorded_client(from, &change.caller),
            time: now.wall,
        })
    }
}

impl Facts<'_> {
    /// Returns `true` if `record` must stay in the log although its lease is forgotten.
    ///
    /// During a move, each start of a daemon restores the saved tickets. Only the record of a
    /// ticket that has been revoked since keeps it from being granted again.
    pub(super) fn outlasts_lease(&self, record: &TicketRecord) -> bool {
        !record.attributes.is_granted() && Mark::of(self.store.head()).is_some()
    }

    /// Refuses an outdated restore, and an edit that `removes` a state that may prevent one.
    fn check_move(&self, edit: &TicketEdit, removes: bool) -> Result<(), Outcome> {
        let head = self.store.head();
        let is_moving = Mark::of(head).is_some();
        let record = self.store.tickets().get(&edit.ticket);
        let is_revoked = edit.grants() && record.is_some_and(|record| self.outlasts_lease(record));
        if edit.only_if_new && (is_revoked || !(is_moving || is_unconfigured(head))) {
            return Err(Outcome::refused(ExitCode::Old, "its saved state is outdated"));
        }
        if is_moving && removes {
            let text = "the state of a ticket cannot be removed while the cluster is moving \
                        between Pacemaker and Systole; leave maintenance mode first";
            return Err(Outcome::refused(ExitCode::Error, text));
        }
        Ok(())
    }

    /// Parses a tool's change of a ticket, and checks that the caller and the cluster may make it.
    fn check_ticket_change(
        &self,
        now: Now,
        document: &DocumentParts,
        change: &Change,
    ) -> Result<TicketEdit, Outcome> {
        if change.xml.len() > EDIT_BYTES_MAX {
            let text = format!("a change of a ticket is limited to {EDIT_BYTES_MAX} bytes");
            return Err(Outcome::refused(ExitCode::DataErr, text));
        }
        let edit: TicketEdit = parse(change)?;
        edit.validate().map_err(|error| Outcome::refused(ExitCode::Usage, error.to_string()))?;
        self.check_ticket_access(now, document, &change.caller, &edit)?;
        // Leases change here, before the DC can refuse the edit.
        self.check_move(&edit, edit.cleanup)?;
        if self.store.tickets().is_empty() {
            self.roster().require_feature(model::feature::Feature::Tickets)?;
        }
        Ok(edit)
    }

    /// Checks that the access lists let the caller write the state of the ticket.
    fn check_ticket_access(
        &self,
        now: Now,
        document: &DocumentParts,
        caller: &Caller,
        edit: &TicketEdit,
    ) -> Result<(), Outcome> {
        if acl::is_exempt(&caller.user) || !acl::enabled(self.store.committed()) {
            return Ok(());
        }
        // Check a change that is sure to alter the element. The real one may only alter the lease.
        let marker = TicketEdit::setting(&edit.ticket, &[(model::ticket::EXPIRED, "checked")]);
        let mut before = document.to_document();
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

    fn unlogged_revocation(&self, edit: &TicketEdit, is_known: bool) -> Outcome {
        // A member sends its leases before its first response. A revocation ends only known leases.
        if self.pings.awaits_first_response() {
            let text = "nodes are still joining, and may have a newer grant; try again in a moment";
            return Outcome::refused(ExitCode::TempFail, text);
        }
        let silent: Vec<NodeId> = self.pings.silent_peers().collect();
        let here = self.view.members.keys().copied().filter(|node| !silent.contains(node));
        let here: Vec<String> = here.map(|node| self.name_of(node)).collect();
        let cause = if self.view.quorate {
            "The replicated configuration cannot be written"
        } else {
            "There is no quorum"
        };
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
}
