//! The sentences about a ticket.

use super::{Holder, Ticket, TicketState};
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::summary_text::interval;
use crate::text;

impl std::fmt::Display for Holder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.local, &self.address) {
            (true, Some(address)) => write!(f, "this site ({address})"),
            (true, None) => f.write_str("this site"),
            (false, Some(address)) => write!(f, "site {address}"),
            (false, None) => f.write_str("another site"),
        }
    }
}

impl Ticket {
    /// Describes the remaining time, as `expires in 4m10s` or `expired 5s ago`.
    pub fn expiry_text(&self) -> Option<String> {
        let seconds = self.remaining_seconds?;
        let time = interval(seconds.unsigned_abs().max(1).saturating_mul(1_000));
        Some(if seconds > 0 { format!("expires in {time}") } else { format!("expired {time} ago") })
    }

    /// Returns the word for the state of the ticket in the status of a running cluster.
    pub fn word(&self) -> &'static str {
        match self.state {
            TicketState::Granted => "granted",
            TicketState::Saved => "saved",
            TicketState::Elsewhere | TicketState::Expired | TicketState::Revoked => "revoked",
        }
    }

    /// Describes the holder and the remaining time.
    pub fn summary(&self) -> String {
        match (self.state, &self.holder, self.expiry_text()) {
            (TicketState::Saved, ..) => {
                "granted to this site before the move, and not restored yet".to_owned()
            }
            (TicketState::Expired, Some(holder), Some(time)) => {
                format!("{time}, last held by {holder}")
            }
            (_, Some(holder), Some(time)) => format!("held by {holder}, {time}"),
            (_, Some(holder), None) => format!("held by {holder}, does not expire"),
            (_, None, _) if self.is_manual => {
                let status = self.booth_command(&["status"]).join(" ");
                format!("a manual ticket; '{status}' shows whether another site holds it")
            }
            (_, None, _) => "no site is known to hold it".to_owned(),
        }
    }

    /// Returns the line below the ticket that names the resources which it keeps stopped.
    pub fn stopped_line(&self) -> Option<String> {
        let ids: Vec<&str> = self.stops.iter().map(String::as_str).collect();
        let names = crate::names::abridged(&ids);
        (!self.is_usable() && !ids.is_empty()).then(|| format!("Not allowed to run here: {names}"))
    }

    /// Returns the reason why this site may not use the ticket.
    pub(crate) fn obstacle(&self) -> String {
        let id = &self.id;
        let standby = if self.standby { ", and it is in standby here" } else { "" };
        match (self.state, &self.holder) {
            (TicketState::Granted, _) => format!("its ticket {id} is in standby"),
            (TicketState::Elsewhere, Some(holder)) => {
                format!("{holder} holds its ticket {id}{standby}")
            }
            (TicketState::Expired, _) => format!("its ticket {id} {}{standby}", self.summary()),
            (TicketState::Saved, _) => format!("its ticket {id} was {}", self.summary()),
            _ => format!("its ticket {id} is not granted to this site{standby}"),
        }
    }

    /// Returns a command of `pcs booth` for this ticket's instance of booth.
    fn booth_command(&self, words: &[&str]) -> Vec<String> {
        let name = self.booth.iter().filter(|name| *name != "booth");
        let words = ["pcs", "booth"].iter().chain(words).map(|word| (*word).to_owned());
        words.chain(name.map(|name| format!("--name={name}"))).collect()
    }

    /// Returns the ways in which this site gets the use of the ticket.
    pub fn remedies(&self) -> Vec<Remedy> {
        let id = self.id.as_str();
        let unstandby = ["pcs", "booth", "ticket", "unstandby", id];
        let standby = self.standby.then(|| Remedy::run("End the standby of the ticket", unstandby));
        let grant = self.booth_command(&["ticket", "grant", id]);
        let state = match (self.state, &self.booth) {
            (TicketState::Granted, _) => None,
            (TicketState::Saved, _) => Some(Remedy::manual(
                "Start the cluster on all nodes, which restores the ticket. If all nodes have \
                 rebooted since the move was prepared, grant or revoke it yourself",
            )),
            (TicketState::Expired, _) => Some(Remedy::run(
                "See why booth does not renew it",
                self.booth_command(&["status"]),
            )),
            (TicketState::Elsewhere, _) => Some(Remedy::manual(format!(
                "This is normal on a passive site. To move the service here, stop it on the other \
                 site with 'pcs booth ticket standby {id}', then run '{}' and '{}'",
                self.booth_command(&["ticket", "revoke", id]).join(" "),
                grant.join(" ")
            ))),
            (TicketState::Revoked, Some(_)) if self.is_manual => Some(Remedy::manual(format!(
                "This is normal on a passive site. If '{}' shows that no site holds the ticket, \
                 grant it with '{}'",
                self.booth_command(&["status"]).join(" "),
                grant.join(" ")
            ))),
            (TicketState::Revoked, Some(_)) => {
                Some(Remedy::run("Ask booth to grant the ticket to this site", grant))
            }
            (TicketState::Revoked, None) => Some(Remedy::manual(format!(
                "Grant the ticket with '{}'. Without booth, make sure that no other site has it, \
                 and run 'crm_ticket --ticket {id} --grant --force'",
                grant.join(" ")
            ))),
        };
        standby.into_iter().chain(state).collect()
    }

    /// Returns the problem of a ticket whose resources run without it, that has expired, or that is
    /// in standby on its holder.
    ///
    /// A ticket that another site holds is no problem, because all sites but one lack it.
    pub fn problem(&self) -> Option<Problem> {
        let id = &self.id;
        if self.state == TicketState::Saved && !self.active.is_empty() {
            let message = text!(
                "ticket {id} is not restored yet, and these resources need it before maintenance \
                 mode ends: {ids}",
                id = Text::ticket(id),
                ids = crate::names::some_resources(&self.active)
            );
            let (kind, subject) = (ProblemKind::ActiveWithoutTicket, Subject::Ticket(id.clone()));
            let problem = Problem::new(kind, Severity::Warning, subject, message);
            return Some(Problem { remedy: self.remedies().pop(), ..problem });
        }
        if let Some(first) = self.active.first().filter(|_| !self.is_usable()) {
            let message = text!(
                "still active without ticket {id}, and may also run on another site: {ids}",
                id = Text::ticket(id),
                ids = crate::names::some_resources(&self.active)
            );
            let (kind, subject) = (ProblemKind::ActiveWithoutTicket, Subject::Ticket(id.clone()));
            let explain = ["pcs", "resource", "explain", first];
            let remedy = Some(Remedy::run("See why it has not stopped", explain));
            return Some(Problem {
                remedy,
                ..Problem::new(kind, Severity::Warning, subject, message)
            });
        }
        let (kind, severity, message) = match self.state {
            TicketState::Expired => (
                ProblemKind::TicketExpired,
                Severity::Warning,
                text!(
                    "ticket {id} {state}, and booth has reported no new holder",
                    id = Text::ticket(id),
                    state = Text::quote(self.summary())
                ),
            ),
            TicketState::Granted if self.standby => (
                ProblemKind::TicketInStandby,
                Severity::Notice,
                text!(
                    "this site holds ticket {id} in standby, so no site runs its resources",
                    id = Text::ticket(id)
                ),
            ),
            _ => return None,
        };
        let problem = Problem::new(kind, severity, Subject::Ticket(id.clone()), message);
        let time = self.expiry_time.filter(|_| self.state == TicketState::Expired);
        Some(Problem { time, remedy: self.remedies().pop(), ..problem })
    }
}
