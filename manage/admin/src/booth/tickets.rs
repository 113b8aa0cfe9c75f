//! Grants and revokes tickets through booth, and adds booth's knowledge to their states.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use cib::Element;
use client::cib_source::Cluster as _;
use model::Paths;
use model::ticket::{EXPIRES, STANDBY, TicketEdit, VALID_UNTIL};
use pcs::message::BoothMessage;
use status::problem::Problem;
use status::tickets::dependents::constraints;
use status::tickets::{Ticket, site_id};

use super::members::{Member, Role, members};
use super::mode::{Doubt, Mode};
use super::program::{program, run};
use super::{BoothError, DAEMON_ATTRIBUTE, Instance, TicketModes};
use crate::hosts::resolve_host;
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

/// Returns the member that `site` stands for, or `None` if that is unknown because the name of a
/// site cannot be resolved. `ip` is the address of `site`, if it has one.
fn find_site<'a>(
    members: &'a [Member],
    site: &str,
    ip: Option<IpAddr>,
) -> Result<Option<&'a Member>, BoothError> {
    let sites = || members.iter().filter(|one| one.role == Role::Site);
    let found = sites().find(|one| one.name == site || (ip.is_some() && one.ip == ip));
    if found.is_some() || (ip.is_some() && sites().any(|one| one.ip.is_none())) {
        return Ok(found);
    }
    let known = sites().map(|one| one.name.clone()).collect();
    Err(BoothError::UnknownSite { site: site.to_owned(), known })
}

/// Fails if a site other than `target` holds the ticket, because booth then refuses a grant.
fn check_holder(state: &Element, members: &[Member], target: &Member) -> Result<(), BoothError> {
    let number = |name| state.get(name).and_then(|text| text.parse::<i64>().ok());
    let is_valid = number(EXPIRES).is_some_and(|at| at > status::clock::scheduler().0.secs());
    let is_owner =
        |one: &&Member| one.ip.is_some_and(|ip| Some(i64::from(site_id(ip))) == number("owner"));
    match members.iter().find(is_owner).filter(|one| is_valid && one.name != target.name) {
        Some(holder) => Err(BoothError::GrantedElsewhere {
            ticket: state.id().unwrap_or_default().to_owned(),
            site: holder.name.clone(),
        }),
        None => Ok(()),
    }
}

impl Session {
    /// Sends a request to the daemon of `site`, or else of this cluster. Warns with booth's messages
    /// if the request is accepted but not yet carried out.
    pub(crate) fn request_ticket(
        &mut self,
        instance: &Instance,
        request: TicketRequest,
        ticket: &str,
        site: Option<&str>,
    ) -> Result {
        let config = instance.read()?;
        check_name(ticket)?;
        if self.is_dry_run() {
            return self.simulate_request(instance, &config, request, ticket, site);
        }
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
        if !output.messages.iter().any(|text| text.contains("succeeded")) {
            for message in output.messages {
                self.warn(crate::Progress::Action(format!("Warning: booth reports: {message}")));
            }
        }
        Ok(())
    }

    /// Simulates what a request to booth would do to this site.
    fn simulate_request(
        &mut self,
        instance: &Instance,
        config: &pcs::booth::Config,
        request: TicketRequest,
        ticket: &str,
        site: Option<&str>,
    ) -> Result {
        if !config.has_ticket(ticket) {
            return Err(unknown(ticket));
        }
        let own = pcs::booth::address(&self.configuration()?, &instance.resource_parameter());
        let site = site.or(own.as_deref()).ok_or(BoothError::NoLocalSite)?;
        let (members, ip) = (members(config), site.parse().ok().or_else(|| resolve_host(site)));
        let target = find_site(&members, site, ip)?;
        let is_granted = request == TicketRequest::Grant;
        let cib = self.cib()?;
        let state = cib::tickets::states(&cib).find(|state| state.id() == Some(ticket));
        if let (true, Some(state), Some(target)) = (is_granted, state, target) {
            check_holder(state, &members, target)?;
        }
        let own_ip = own.as_deref().and_then(|address| address.parse().ok());
        let is_own = own.as_deref() == Some(site) || (ip.is_some() && ip == own_ip);
        if is_granted && !is_own {
            return Ok(());
        }
        self.edit_ticket(&TicketEdit::setting(
            ticket,
            &[(model::ticket::GRANTED, &is_granted.to_string())],
        ))
    }

    /// Begins or ends the standby of a ticket on this site. In standby, the resources of the ticket
    /// stop in order, whatever their `loss-policy`.
    pub(crate) fn set_ticket_standby(&mut self, ticket: &str, standby: bool) -> Result {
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
    pub(crate) fn clean_up_ticket(&mut self, ticket: &str, force: bool) -> Result {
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
            let (now, _) = status::clock::scheduler();
            let event = |cib: &mut cib::Element| cib::tickets::apply(cib, edit, now);
            self.check_planned_event(event)?;
            return self.simulate_event(event);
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
pub(crate) fn add_details(paths: &Paths, cib: &Element, tickets: &mut [Ticket]) {
    if tickets.is_empty() {
        return;
    }
    let modes = TicketModes::read(paths);
    let instances = Instance::all(paths);
    let configs: Vec<_> =
        instances.iter().filter_map(|one| Some((one.name(), one.read().ok()?))).collect();
    let mut sites = BTreeMap::new();
    for ticket in tickets {
        let state = cib::tickets::find(cib, &ticket.id).unwrap_or_default();
        let daemon = state.get(DAEMON_ATTRIBUTE);
        // A grant that was taken for an automatic one expires, whatever the files say now.
        let is_limited = state.is_expired() || state.get(VALID_UNTIL).is_some();
        if !is_limited && modes.is_manual(daemon, &ticket.id) {
            ticket.set_manual();
        }
        let found = configs.iter().find(|(name, config)| {
            config.has_ticket(&ticket.id)
                && daemon.is_none_or(|daemon| daemon == config.daemon_name(name))
        });
        let Some((name, config)) = found else { continue };
        ticket.booth = Some((*name).to_owned());
        let Some(holder) = ticket.holder.as_mut().filter(|one| one.address.is_none()) else {
            continue;
        };
        let all = sites.entry(*name).or_insert_with(|| members(config));
        let site =
            all.iter().find(|one| one.ip.is_some_and(|ip| Some(site_id(ip)) == holder.site_id));
        holder.address = site.map(|site| site.name.clone());
    }
}

/// Returns a warning for each grant of booth that has expired here, and that may be manual.
pub(crate) fn expired_in_doubt(paths: &Paths, cib: &Element) -> Vec<Problem> {
    let modes = std::cell::LazyCell::new(|| TicketModes::read_as_daemon(paths));
    let problem = |element: &Element| {
        let (id, state) = (element.id()?, cib::tickets::attributes(element));
        if !state.is_expired() || state.get("owner").is_none() {
            return None;
        }
        match modes.mode(state.get(DAEMON_ATTRIBUTE), id) {
            Ok(Mode::Automatic) => None,
            Ok(Mode::Manual) => Some(Doubt::GrantedAsAutomatic.problem(id)),
            Err(doubt) => Some(doubt.problem(id)),
        }
    };
    cib::tickets::states(cib).filter_map(problem).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG: &str = "name = geo\nsite = \"10.9.0.1\" # north\nticket = T\nmode = manual\n";

    /// Returns the ticket and the warnings on a host with `config`, for booth's grant to 10.9.0.1.
    fn shown(config: &str, state: &str) -> (Ticket, Vec<Problem>) {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.booth_dir()).unwrap();
        std::fs::write(paths.booth_dir().join("booth.conf"), config).unwrap();
        let cib = cib::parse(&format!(
            "<cib><configuration><resources>\
             <primitive id='db' class='ocf' provider='heartbeat' type='Dummy'/></resources>\
             <constraints><rsc_ticket id='k' rsc='db' ticket='T'/></constraints></configuration>\
             <status><tickets><ticket_state id='T' granted='false' owner='909063265' expires='5' \
             booth-cfg-name='geo' {state}/></tickets></status></cib>"
        ));
        let cib = cib.unwrap();
        let mut tickets = status::tickets::of_document(&cib);
        add_details(&paths, &cib, &mut tickets);
        (tickets.remove(0), expired_in_doubt(&paths, &cib))
    }

    #[test]
    fn a_ticket_belongs_to_the_file_that_names_its_daemon() {
        let (ticket, _) = shown(CONFIG, "");
        assert_eq!(ticket.summary(), "held by site 10.9.0.1, does not expire");
        assert_eq!(ticket.booth.as_deref(), Some("booth"));
    }

    #[test]
    fn a_manual_ticket_that_has_expired_here_is_shown_with_the_cause() {
        let (ticket, problems) = shown(CONFIG, "expired='true'");
        assert!(problems[0].message.contains("expires here even in manual mode"), "{problems:?}");
        assert_eq!(ticket.state, status::tickets::TicketState::Expired);
        let (_, problems) = shown(&format!("\u{feff}{CONFIG}"), "expired='true'");
        assert!(problems[0].message.contains("byte-order mark"), "{problems:?}");
    }

    fn sites(ips: [Option<&str>; 2]) -> Vec<Member> {
        let site = |(name, ip): (&str, Option<&str>)| Member {
            role: Role::Site,
            name: name.to_owned(),
            ip: ip.map(|ip| ip.parse().unwrap()),
        };
        ["east", "west"].into_iter().zip(ips).map(site).collect()
    }

    #[test]
    fn a_plan_refuses_a_host_that_is_not_a_site() {
        let check = |all: &[Member], site, ip: Option<&str>| {
            find_site(all, site, ip.map(|ip| ip.parse().unwrap())).is_ok()
        };
        let resolved = sites([Some("10.0.0.1"), Some("fd00::1")]);
        assert!(check(&resolved, "alias", Some("fd00:0::1")) && check(&resolved, "east", None));
        assert!(!check(&resolved, "ser2", Some("10.0.0.2")) && !check(&resolved, "north", None));
        assert!(check(&sites([Some("10.0.0.1"), None]), "10.0.0.2", Some("10.0.0.2")));
    }

    #[test]
    fn a_plan_refuses_to_grant_a_ticket_that_another_site_holds() {
        let all = sites([Some("10.9.0.1"), Some("10.9.0.2")]);
        let may_grant = |expires: i64, target: usize| {
            let state = Element::new("ticket_state").with("id", "T").with("owner", "909063265");
            check_holder(&state.with(EXPIRES, expires.to_string()), &all, &all[target]).is_ok()
        };
        assert!(!may_grant(i64::MAX, 1));
        assert!(may_grant(i64::MAX, 0) && may_grant(5, 1));
    }

    #[test]
    fn a_ticket_name_cannot_become_an_option_of_booth() {
        assert!(check_name("-F").is_err());
        assert!(check_name("shop-2").is_ok());
    }
}
