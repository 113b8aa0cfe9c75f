//! Grants and revokes tickets through booth, and adds booth's knowledge to their states.

use std::time::Duration;

use client::cib_source::Cluster as _;
use model::Paths;
use model::ticket::{STANDBY, TicketEdit};
use pcs::message::BoothMessage;
use status::tickets::dependents::constraints;
use status::tickets::{Ticket, site_id};

use super::members::members;
use super::program::{program, run};
use super::{BoothError, Instance};
use crate::{DEFAULT_WAIT_TIMEOUT, Error, Result, Session};

/// The timeout of a grant or a revocation. booth's client waits some seconds for the result, and
/// then leaves the request to its daemon.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// A request to booth about one ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TicketRequest {
    Grant,
    Revoke,
}

impl Session {
    /// Sends a request to the daemon of `site`, or else of this cluster. Returns booth's messages if
    /// the request is accepted but not yet carried out.
    pub fn request_ticket(
        &mut self,
        instance: &Instance,
        request: TicketRequest,
        ticket: &str,
        site: Option<&str>,
    ) -> Result<Vec<String>> {
        instance.read()?;
        check_name(ticket)?;
        let site = match site {
            Some(site) => site.to_owned(),
            None if !self.is_running()? => return Err(BoothError::NoLocalSite.into()),
            None => pcs::booth::address(&self.configuration()?, &instance.resource_parameter())
                .ok_or(BoothError::NoLocalSite)?,
        };
        let verb = match request {
            TicketRequest::Grant => "grant",
            TicketRequest::Revoke => "revoke",
        };
        let config = instance.config_path().display().to_string();
        let call = run(program(&[verb, "-s", &site, "-c", &config, ticket]), REQUEST_TIMEOUT);
        let output = crate::hosts::run(call)?.map_err(|error| BoothError::Ticket {
            verb,
            ticket: ticket.to_owned(),
            site: site.clone(),
            error,
        })?;
        let is_done = output.messages.iter().any(|text| text.contains("succeeded"));
        Ok(if is_done { Vec::new() } else { output.messages })
    }

    /// Begins or ends the standby of a ticket on this site. In standby, the resources of the ticket
    /// stop in order, whatever their `loss-policy`.
    pub fn set_ticket_standby(&mut self, ticket: &str, standby: bool) -> Result {
        let cib = self.cib()?;
        let is_known = cib::tickets::find(&cib, ticket).is_some()
            || constraints(&cib, "rsc_ticket").any(|one| one.get("ticket") == Some(ticket))
            || self.booth_has_ticket(ticket);
        if !is_known {
            return Err(unknown(ticket));
        }
        self.edit_ticket(&TicketEdit::setting(ticket, &[(STANDBY, &standby.to_string())]))
    }

    /// Deletes the state of a ticket on this site. If the ticket is granted, first stops its
    /// resources in order. Unless `force` is set, refuses a granted ticket that booth manages.
    pub fn clean_up_ticket(&mut self, ticket: &str, force: bool) -> Result {
        let state = cib::tickets::find(&self.cib()?, ticket).ok_or_else(|| unknown(ticket))?;
        if state.is_granted() {
            if !force && self.booth_has_ticket(ticket) {
                return Err(BoothError::TicketHeld { ticket: ticket.to_owned() }.into());
            }
            self.set_ticket_standby(ticket, true)?;
            self.wait(DEFAULT_WAIT_TIMEOUT)?;
        }
        self.edit_ticket(&TicketEdit { cleanup: true, ..TicketEdit::setting(ticket, &[]) })
    }

    fn booth_has_ticket(&self, ticket: &str) -> bool {
        let all = Instance::all(&self.host().paths);
        all.iter().any(|instance| instance.read().is_ok_and(|config| config.has_ticket(ticket)))
    }

    fn edit_ticket(&mut self, edit: &TicketEdit) -> Result {
        if self.is_dry_run() {
            return Err(crate::hosts::HostsError::DryRun.into());
        }
        self.invalidate_cache();
        match self.cluster()?.change_ticket(edit).map_err(Error::Commit)? {
            Some(warning) => Err(BoothError::PartialChange(warning).into()),
            None => Ok(()),
        }
    }
}

/// Refuses a ticket name that booth would take for an option.
fn check_name(ticket: &str) -> Result {
    if ticket.starts_with('-') {
        let message = BoothMessage::TicketNameInvalid { name: ticket.to_owned() };
        return Err(BoothError::from(message).into());
    }
    Ok(())
}

fn unknown(ticket: &str) -> Error {
    BoothError::from(BoothMessage::TicketDoesNotExist { name: ticket.to_owned() }).into()
}

/// Adds the address of each ticket's holder from booth's configuration, and removes the expiry time
/// of manual tickets. Does not run booth.
pub(crate) fn add_details(paths: &Paths, tickets: &mut [Ticket]) {
    if tickets.is_empty() {
        return;
    }
    for instance in Instance::all(paths) {
        let Ok(config) = instance.read() else { continue };
        let sites = std::cell::LazyCell::new(|| members(&config));
        for ticket in tickets.iter_mut().filter(|ticket| config.has_ticket(&ticket.id)) {
            if ticket.booth.get_or_insert_with(|| instance.name().to_owned()) != instance.name() {
                continue;
            }
            if config.is_manual(&ticket.id) {
                ticket.set_manual();
            }
            let Some(holder) = ticket.holder.as_mut().filter(|one| one.address.is_none()) else {
                continue;
            };
            let site = sites
                .iter()
                .find(|one| one.ip.is_some_and(|ip| Some(site_id(ip)) == holder.site_id));
            holder.address = site.map(|site| site.name.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::check_name;

    #[test]
    fn a_ticket_name_cannot_become_an_option_of_booth() {
        assert!(check_name("-F").is_err());
        assert!(check_name("shop-2").is_ok());
    }
}
