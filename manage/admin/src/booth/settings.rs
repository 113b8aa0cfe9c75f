//! Finds the settings with which booth does not start, or does not protect a ticket.

use pcs::booth::Config;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::DEFAULT_NAME;

/// Returns a command of `pcs booth` for the instance `name`.
pub(crate) fn command(name: &str, words: &[&str]) -> Vec<String> {
    let words = ["pcs", "booth"].iter().chain(words).map(|word| (*word).to_owned());
    words.chain((name != DEFAULT_NAME).then(|| format!("--name={name}"))).collect()
}

/// Returns the advice for a change of the configuration, which all members need.
pub(crate) fn edit_advice(name: &str, change: &str) -> Remedy {
    Remedy::manual(format!(
        "{change} in /etc/booth/{name}.conf, copy the file to all sites and arbitrators ('pcs booth \
         pull', 'pcs booth sync'), and restart booth there"
    ))
}

/// Returns the problems of the configuration of the instance `name`.
pub(crate) fn problems(name: &str, config: &Config) -> Vec<Problem> {
    let warning = |message: Text, change: &str| {
        Problem::new(ProblemKind::BoothSetting, Severity::Warning, Subject::Cluster, message)
            .with_remedy(edit_advice(name, change))
    };
    let mut problems = Vec::new();
    let (sites, arbitrators) = (config.values("site").count(), config.values("arbitrator").count());
    if sites + arbitrators < 3 && config.ticket_names().any(|ticket| !config.is_manual(ticket)) {
        problems.push(warning(
            "booth has no arbitrator, so if either site is lost, the other site loses its \
             tickets, too"
                .into(),
            "Add 'arbitrator = ADDRESS' for a host in a third place",
        ));
    }
    if config.authfile().is_none() {
        problems.push(warning(
            "booth uses no key, so every host that reaches its port can move tickets".into(),
            "Create a key of 8 to 64 bytes with mode 0600, and name it as 'authfile'",
        ));
    }
    let invalid: Vec<_> =
        config.ticket_names().filter_map(|ticket| config.timing(ticket).err()).collect();
    let other = config.validate().err().filter(|error| !invalid.contains(error));
    problems.extend(other.map(|error| {
        warning(
            text!(
                "booth does not start with its configuration: {error}",
                error = Text::quote(error)
            ),
            "Correct that",
        )
    }));
    for ticket in config.ticket_names().filter(|ticket| !config.is_manual(ticket)) {
        let mode = config.ticket_option(ticket, "mode");
        if let Some(mode) = mode.filter(|mode| !mode.eq_ignore_ascii_case("automatic")) {
            problems.push(warning(
                text!(
                    "booth treats mode '{mode}' as 'automatic', so ticket {ticket} expires",
                    mode = Text::quote(mode),
                    ticket = Text::ticket(ticket)
                ),
                "Write only 'manual' or 'automatic' after 'mode ='",
            ));
        }
    }
    problems.extend(invalid.iter().map(|error| warning(Text::quote(error), "Correct the ticket")));
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(text: &str) -> String {
        let config = Config::parse(&format!("site = a\nsite = b\n{text}")).unwrap();
        problems("booth", &config).into_iter().map(|problem| problem.message.to_string()).collect()
    }

    #[test]
    fn two_sites_need_an_arbitrator_unless_all_tickets_are_manual() {
        assert_eq!(messages("authfile = /k\narbitrator = c\nticket = T"), "");
        assert_eq!(messages("authfile = /k\nticket = T\nmode = manual"), "");
        assert!(messages("authfile = /k\nticket = T").contains("no arbitrator"));
        assert!(messages("arbitrator = c").contains("no key"));
        assert!(messages("authfile = /k\nsite = c\nticket = T\nexpire = 9").contains("not start"));
    }

    #[test]
    fn a_comment_that_booth_takes_for_a_part_of_the_value_is_reported() {
        let found = |ticket| messages(&format!("authfile = /k\narbitrator = c\n{ticket}"));
        assert_eq!(found("ticket = 'T' # shop\nmode = 'manual' # by hand"), "");
        assert!(found("ticket = T\nmode = manual # by hand").contains("so ticket T expires"));
        assert!(found("ticket = T # shop").contains("name 'T # shop' is not valid"));
    }
}
