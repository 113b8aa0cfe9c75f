//! The configuration file and cluster resources of booth, the ticket manager for multi-site
//! clusters.

mod syntax;
mod timing;
mod values;

use cib::Element;
use serde::Serialize;

pub use self::timing::Timing;
use crate::environment::Environment;
use crate::message::{BoothMessage, TICKET_OPTIONS};
use crate::nvset::Pairs;
use crate::removal::Removal;
use crate::report::{Failed, Outcome, Report, Severity};
use crate::resource::create::{self, Target};
use crate::resource::group::InsertPosition;

/// The global options of a booth configuration, which are not allowed in a ticket section.
const GLOBAL_OPTIONS: [&str; 14] = [
    "arbitrator",
    "arbitrator-group",
    "arbitrator-user",
    "authfile",
    "debug",
    ENABLE_AUTHFILE,
    "maxtimeskew",
    "name",
    "port",
    "site",
    "site-group",
    "site-user",
    "ticket",
    "transport",
];

/// The option that some builds of booth require in order to use the key file. Other builds do not
/// recognize it.
const ENABLE_AUTHFILE: &str = "enable-authfile";

/// The name of the section whose options apply to all tickets.
const DEFAULTS: &str = "__defaults__";

/// The maximum length of a value in booth's configuration.
const VALUE_MAX: usize = 64;

/// The maximum length of a ticket name in booth's protocol.
const TICKET_NAME_MAX: usize = 63;

/// Returns `true` if `name` is valid for a booth instance. The name must be safe to use in a file
/// name.
pub fn is_instance_name(name: &str) -> bool {
    let good = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    !name.is_empty() && !name.starts_with('.') && name.chars().all(good)
}

/// A ticket and its options.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Ticket {
    pub name: String,
    /// The options, in file order.
    pub options: Pairs,
}

/// A parsed booth configuration file. Comments are not preserved.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Config {
    /// The global options, such as the peer addresses and the key file.
    pub global: Pairs,
    /// The tickets, in file order.
    pub tickets: Vec<Ticket>,
}

impl Config {
    /// Returns the values of a global option, such as the address of each `site`.
    pub fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.global.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Returns the path of the key.
    pub fn authfile(&self) -> Option<&str> {
        self.values("authfile").last()
    }

    /// Returns the names of the tickets.
    pub fn ticket_names(&self) -> impl Iterator<Item = &str> {
        self.tickets.iter().map(|ticket| ticket.name.as_str()).filter(|name| *name != DEFAULTS)
    }

    pub fn has_ticket(&self, name: &str) -> bool {
        self.ticket_names().any(|known| known == name)
    }

    /// Returns the name that boothd writes into its tickets, given the name of the file without
    /// `.conf`. boothd passes it through a shell without quotes, so only the first word arrives.
    pub fn daemon_name<'a>(&'a self, file: &'a str) -> &'a str {
        let name = self.values("name").last().unwrap_or(file);
        name.split_whitespace().next().unwrap_or_default()
    }

    /// Returns an option of a ticket, or else that of the sections `__defaults__` before it.
    pub fn ticket_option(&self, ticket: &str, name: &str) -> Option<&str> {
        self.option_at(self.position_of(ticket)?, name)
    }

    fn position_of(&self, ticket: &str) -> Option<usize> {
        self.tickets.iter().position(|one| one.name == ticket)
    }

    /// Returns the option that is in effect at the end of the section at `position`.
    fn option_at(&self, position: usize, name: &str) -> Option<&str> {
        let ticket = self.tickets.get(position)?.name.as_str();
        let sections = self.tickets.iter().take(position + 1);
        let sections = sections.filter(|one| one.name == ticket || one.name == DEFAULTS);
        let found = sections.flat_map(|one| &one.options).rfind(|(key, _)| key == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Returns `true` if a ticket has `mode = manual`, so that it never expires or moves by itself.
    pub fn is_manual(&self, ticket: &str) -> bool {
        self.ticket_option(ticket, "mode").is_some_and(|mode| mode.eq_ignore_ascii_case("manual"))
    }

    /// Creates a booth configuration for the given sites and arbitrators.
    ///
    /// # Errors
    /// Returns an error for fewer than two sites, an even total of sites and arbitrators, or
    /// duplicate addresses.
    pub fn new(
        sites: &[String],
        arbitrators: &[String],
        key_file: &str,
        reports: &mut Vec<Report>,
    ) -> Outcome<Self> {
        if sites.len() < 2 {
            reports.push(Report::error(BoothMessage::LackOfSites { sites: sites.to_vec() }.into()));
        }
        let number = sites.len() + arbitrators.len();
        if number.is_multiple_of(2) {
            reports.push(Report::error(BoothMessage::EvenPeers { number }.into()));
        }
        let all: Vec<&String> = sites.iter().chain(arbitrators).collect();
        let twice = |address: &&&String| all.iter().filter(|other| other == address).count() > 1;
        let addresses: Vec<String> = all.iter().filter(twice).map(|a| (*a).clone()).collect();
        if !addresses.is_empty() {
            reports.push(Report::error(BoothMessage::AddressDuplication { addresses }.into()));
        }
        checked(reports)?;
        let mut global = vec![("authfile".to_owned(), key_file.to_owned())];
        for (name, addresses) in [("site", sites), ("arbitrator", arbitrators)] {
            global.extend(addresses.iter().map(|address| (name.to_owned(), address.clone())));
        }
        Ok(Self { global, tickets: Vec::new() })
    }

    /// Adds a ticket.
    pub fn add_ticket(
        &mut self,
        name: &str,
        options: &Pairs,
        force: bool,
        reports: &mut Vec<Report>,
    ) -> Outcome {
        let name = name.to_owned();
        let good = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if self.tickets.iter().any(|ticket| ticket.name == name) {
            reports
                .push(Report::error(BoothMessage::TicketDuplicate { name: name.clone() }.into()));
        } else if name.is_empty() || name.len() > TICKET_NAME_MAX || !name.chars().all(good) {
            let message = BoothMessage::TicketNameInvalid { name: name.clone() };
            reports.push(Report::error(message.into()));
        }
        check_ticket_option_names(options, force, reports);
        check_ticket_option_values(options, reports);
        checked(reports)?;
        let read = |value: &str| syntax::read_value(value).unwrap_or_default().to_owned();
        let mut options: Pairs =
            options.iter().map(|(name, value)| (name.clone(), read(value))).collect();
        options.sort();
        let is_list = |(name, _): &&(String, String)| name == "weights" || name == "attr-prereq";
        for (name, value) in options.iter().filter(is_list) {
            if let Err(message) = values::check(name, value) {
                reports.push(Report::forceable(message.into(), force));
            }
        }
        let mut changed = self.clone();
        changed.tickets.push(Ticket { name: name.clone(), options });
        if let Err(message) = changed.timing(&name) {
            reports.push(Report::forceable(message.into(), force));
        }
        checked(reports)?;
        if !changed.is_manual(&name) && changed.ticket_option(&name, "acquire-after").is_none() {
            reports.push(Report::warning(BoothMessage::NoAcquireAfter { name }.into()));
        }
        *self = changed;
        Ok(())
    }

    /// Sets or removes the `enable-authfile` option.
    pub fn enable_authfile(&mut self, enable: bool) {
        self.global.retain(|(name, _)| name != ENABLE_AUTHFILE);
        if enable {
            self.global.push((ENABLE_AUTHFILE.to_owned(), "true".to_owned()));
        }
    }

    /// Removes a ticket.
    ///
    /// # Errors
    /// Returns an error if the ticket does not exist.
    pub fn remove_ticket(&mut self, name: &str, reports: &mut Vec<Report>) -> Outcome {
        let before = self.tickets.len();
        self.tickets.retain(|ticket| ticket.name != name);
        if self.tickets.len() == before {
            let message = BoothMessage::TicketDoesNotExist { name: name.to_owned() };
            reports.push(Report::error(message.into()));
        }
        checked(reports)
    }
}

/// Reports the options of a ticket that are unknown or belong to the global section.
fn check_ticket_option_names(options: &Pairs, force: bool, reports: &mut Vec<Report>) {
    let names = |wanted: &dyn Fn(&str) -> bool| -> Vec<String> {
        let mut names: Vec<String> =
            options.iter().map(|(n, _)| n.clone()).filter(|n| wanted(n)).collect();
        names.sort();
        names
    };
    let known = |name: &str| TICKET_OPTIONS.contains(&name) || GLOBAL_OPTIONS.contains(&name);
    let unknown = names(&|name| !known(name));
    if !unknown.is_empty() {
        let message = BoothMessage::TicketOptionsInvalid { names: unknown };
        reports.push(Report::forceable(message.into(), force));
    }
    let global = names(&|name| GLOBAL_OPTIONS.contains(&name));
    if !global.is_empty() {
        let message = BoothMessage::TicketOptionsInvalid { names: global };
        reports.push(Report::error(message.into()));
    }
}

/// Reports the options of a ticket whose values are empty or invalid.
fn check_ticket_option_values(options: &Pairs, reports: &mut Vec<Report>) {
    for (option, _) in options.iter().filter(|(_, value)| value.is_empty()) {
        let message = BoothMessage::TicketOptionEmpty { name: option.clone() };
        reports.push(Report::error(message.into()));
    }
    for (option, value) in options {
        let modes = ["manual", "automatic"];
        let expected = match option.as_str() {
            _ if value.contains(char::is_control) => "one line of text",
            _ if syntax::read_value(value).is_none() => "text with matching quotes",
            _ if value.len() > VALUE_MAX => "at most 64 bytes, which is booth's limit",
            // booth takes any other word for `automatic`.
            "mode" if !modes.iter().any(|mode| mode.eq_ignore_ascii_case(value)) => {
                "'manual' or 'automatic'"
            }
            _ => continue,
        };
        let (name, value) = (option.clone(), value.escape_debug().to_string());
        reports
            .push(Report::error(BoothMessage::TicketValueInvalid { name, value, expected }.into()));
    }
}

fn checked(reports: &[Report]) -> Outcome {
    if reports.iter().any(|report| report.severity == Severity::Error) {
        return Err(Failed::Reported);
    }
    Ok(())
}

/// Returns the `booth-site` resources that use the configuration file `config`.
fn services<'a>(cib: &'a Element, config: &'a str) -> impl Iterator<Item = &'a Element> {
    cib.at(&["configuration", "resources"])
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|e| e.name() == "primitive" && e.get("type") == Some("booth-site"))
        .filter(move |e| crate::nvset::value(e, "instance_attributes", "config") == Some(config))
}

/// Returns the id of each `booth-site` resource with the name of its instance.
pub fn site_resources(cib: &Element) -> impl Iterator<Item = (&str, &str)> {
    let all = cib::resources::primitives(cib).filter(|e| e.get("type") == Some("booth-site"));
    all.filter_map(|resource| {
        let config = crate::nvset::value(resource, "instance_attributes", "config");
        let file = config.unwrap_or("booth").rsplit('/').next()?;
        Some((resource.id()?, file.strip_suffix(".conf").unwrap_or(file)))
    })
}

/// Returns the IP address that is grouped with the booth resource for `config`.
pub fn address(cib: &Element, config: &str) -> Option<String> {
    let service = services(cib, config).next()?.id()?;
    let group = cib
        .at(&["configuration", "resources"])?
        .descendants()
        .find(|e| e.name() == "group" && e.children().any(|c| c.id() == Some(service)))?;
    group
        .children_named("primitive")
        .find(|e| e.get("type") == Some("IPaddr2"))
        .and_then(|e| crate::nvset::value(e, "instance_attributes", "ip"))
        .map(str::to_owned)
}

/// Creates a group with an IP address and a booth resource.
///
/// # Errors
/// Returns an error if the booth resource already exists or an agent is missing.
pub fn create(
    env: &mut Environment<'_>,
    name: &str,
    config: &str,
    ip: &str,
    force: bool,
) -> Outcome {
    if services(&env.cib, config).next().is_some() {
        env.error(BoothMessage::AlreadyInCib { name: name.to_owned() }.into());
        return Err(Failed::Reported);
    }
    let group = format!("booth-{name}-group");
    let parts = [
        ("ip", "ocf:heartbeat:IPaddr2", ("ip", ip)),
        ("service", "ocf:pacemaker:booth-site", ("config", config)),
    ];
    for (part, agent, (option, value)) in parts {
        let request = create::Request {
            id: format!("booth-{name}-{part}"),
            agent: agent.to_owned(),
            parameters: vec![(option.to_owned(), value.to_owned())],
            target: Target::Group { group: group.clone(), place: InsertPosition::End },
            force,
            ..create::Request::default()
        };
        create::create(env, &request)?;
    }
    Ok(())
}

/// Returns the ids of the booth resource and of the IP address in its group.
///
/// # Errors
/// Returns an error if there is no booth resource, or if there are several and `force` is not set.
pub fn resources(
    env: &mut Environment<'_>,
    name: &str,
    config: &str,
    force: bool,
) -> Outcome<Vec<String>> {
    let found: Vec<String> =
        services(&env.cib, config).filter_map(|e| e.id().map(str::to_owned)).collect();
    let name = name.to_owned();
    if found.is_empty() {
        env.error(BoothMessage::NotExistsInCib { name }.into());
    } else if found.len() > 1 {
        env.forceable(BoothMessage::MultipleTimesInCib { name }.into(), force);
    }
    env.checked()?;
    let mut ids = found.clone();
    let groups = env.cib.at(&["configuration", "resources"]).into_iter();
    for group in groups.flat_map(Element::descendants).filter(|e| e.name() == "group") {
        let members: Vec<&Element> = group.children_named("primitive").collect();
        let is_service = |e: &&Element| found.iter().any(|id| e.id() == Some(id));
        let is_address = |e: &&Element| e.get("type") == Some("IPaddr2");
        let (services, addresses) = (
            members.iter().filter(|e| is_service(e)).count(),
            members.iter().filter(|e| is_address(e)),
        );
        let addresses: Vec<&&Element> = addresses.collect();
        // Include the IP address only if the group has nothing but it and the booth resource. Other
        // members might use the address.
        if services == 1 && addresses.len() == 1 && members.len() == 2 {
            ids.extend(addresses[0].id().map(str::to_owned));
        }
    }
    Ok(ids)
}

/// Removes the resources that run booth.
///
/// # Errors
/// Fails in the same cases as [`resources`].
pub fn remove(env: &mut Environment<'_>, name: &str, config: &str, force: bool) -> Outcome {
    let ids = resources(env, name, config, force)?;
    let removal = Removal::plan(&env.cib, &ids);
    removal.apply(&mut env.cib);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn texts(reports: &[Report]) -> Vec<String> {
        reports.iter().map(Report::text).collect()
    }

    #[test]
    fn a_configuration_comes_back_as_it_was_written() {
        let mut config =
            Config::new(&words("10.0.0.1 10.0.0.2"), &words("10.0.0.3"), "/k", &mut Vec::new())
                .unwrap();
        let options = vec![("timeout".to_owned(), "5".to_owned())];
        config.add_ticket("T", &options, false, &mut Vec::new()).unwrap();
        let text = config.to_text();
        assert_eq!(
            text,
            "authfile = /k\nsite = 10.0.0.1\nsite = 10.0.0.2\narbitrator = 10.0.0.3\nticket = \"T\"\n  timeout = 5\n"
        );
        assert_eq!(Config::parse(&format!("# by hand\n\n{text}")).unwrap(), config);
        assert!(Config::parse("site 10.0.0.1").is_err());
    }

    #[test]
    fn booth_peers_must_be_odd_in_number_and_unique() {
        let mut reports = Vec::new();
        assert!(Config::new(&words("a"), &words("a"), "/k", &mut reports).is_err());
        assert_eq!(
            texts(&reports),
            [
                "Error: lack of sites for booth configuration (need 2 at least): sites 'a'",
                "Error: odd number of peers is required (entered 2 peers)",
                "Error: duplicate address for booth configuration: 'a'"
            ]
        );
    }

    #[test]
    fn global_options_are_refused_in_a_ticket() {
        let mut config = Config::default();
        let (port, own) = (("port".to_owned(), "1".to_owned()), ("own".to_owned(), "1".to_owned()));
        let mut reports = Vec::new();
        assert!(config.add_ticket("T", &vec![port, own.clone()], true, &mut reports).is_err());
        assert!(!reports[1].forceable && reports[0].severity == Severity::Warning);
        assert!(config.add_ticket("T", &vec![own], true, &mut Vec::new()).is_ok());
        assert!(config.add_ticket("T", &Vec::new(), false, &mut Vec::new()).is_err());
        assert!(config.remove_ticket("T", &mut Vec::new()).is_ok());
        assert!(config.remove_ticket("T", &mut Vec::new()).is_err());
    }

    #[test]
    fn a_ticket_is_checked_before_it_is_added() {
        let add = |options: &[(&str, &str)]| {
            let options = options.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
            let (mut config, mut reports) = (Config::default(), Vec::new());
            let result = config.add_ticket("T", &options, false, &mut reports);
            assert_eq!(result.is_ok(), config.has_ticket("T"));
            texts(&reports).join("\n")
        };
        assert!(add(&[]).starts_with("Warning: ticket 'T' has no acquire-after"));
        assert_eq!(add(&[("acquire-after", "60")]) + &add(&[("mode", "MANUAL")]), "");
        assert!(add(&[("mode", "manuel")]).starts_with("Error: 'manuel' is not a valid mode"));
        assert!(add(&[("weights", "1\nsite = x")]).starts_with("Error: '1\\nsite = x' is not"));
        assert!(add(&[("before-acquire-handler", &"x".repeat(65))]).contains("at most 64 bytes"));
        assert!(add(&[("weights", "heavy")]).starts_with("Error: 'heavy' is not a valid weights"));
        assert!(add(&[("attr-prereq", "auto a eq")]).starts_with("Error: 'auto a eq' is not"));
        let valid = [("mode", "manual"), ("weights", "1,2"), ("attr-prereq", "auto a eq b")];
        assert_eq!(add(&valid), "");
        assert!(add(&[("expire", "60")]).starts_with("Error: booth does not start with"));
    }

    #[test]
    fn names_stay_in_their_directory() {
        assert!(is_instance_name("booth") && is_instance_name("geo-1"));
        assert!(!is_instance_name("../x") && !is_instance_name("") && !is_instance_name(".."));
    }
}
