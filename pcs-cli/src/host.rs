//! `pcs host`: authenticates to hosts and removes their tokens.

use std::collections::BTreeMap;

use admin::hosts::AuthRequest;
use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination};
use pcs::cluster::protocol::KnownHostsChange;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Runs `pcs host …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("auth", rest)) => auth(context, rest),
        Some(("deauth", rest)) => deauth(context, rest),
        _ => Err(Failure::Usage { area: "host", command: "" }),
    }
}

fn auth(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-u", "-p", "--request-timeout"])?;
    if words.is_empty() {
        return fail("No host specified");
    }
    run_auth(context, words)
}

/// Authenticates to the hosts given as `NODE [addr=ADDRESS[:PORT]]…`.
pub(crate) fn run_auth(context: &Context, words: &[String]) -> Cli {
    let hosts = parse(words)?;
    authorize(context, hosts)
}

/// Parses `NAME [addr=ADDRESS[:PORT]]…`.
fn parse(words: &[String]) -> Cli<BTreeMap<String, Vec<Destination>>> {
    let mut hosts: BTreeMap<String, Vec<Destination>> = BTreeMap::new();
    let mut current: Option<String> = None;
    for word in words {
        match (word.split_once('='), &current) {
            (Some(("addr", address)), Some(name)) => {
                let destination =
                    admin::syntax::destination(address).or_else(|error| fail(error.to_string()))?;
                hosts.entry(name.clone()).or_default().push(destination);
            }
            (Some((option, _)), Some(name)) => {
                return fail(format!("Unknown options '{option}' for host '{name}'"));
            }
            (Some(_), None) => {
                return fail(format!("Invalid character '=' in host name '{word}'"));
            }
            (None, _) => {
                if hosts.insert(word.clone(), Vec::new()).is_some() {
                    return fail(format!("Host name '{word}' defined multiple times"));
                }
                current = Some(word.clone());
            }
        }
    }
    for (name, destinations) in &mut hosts {
        if destinations.is_empty() {
            destinations.push(Destination { addr: name.clone(), port: DEFAULT_PORT });
        }
    }
    Ok(hosts)
}

/// Authenticates to hosts with a user name and password, and stores their tokens.
fn authorize(context: &Context, hosts: BTreeMap<String, Vec<Destination>>) -> Cli {
    let user = match context.arguments.value("-u") {
        Some(user) => user.to_owned(),
        None => hosts::prompt_line("Username", false)?,
    };
    let password = match context.arguments.value("-p") {
        Some(password) => password.to_owned(),
        None => hosts::prompt_line("Password", true)?,
    };
    let request = AuthRequest { hosts, user, password };
    context.session.authenticate(&request).map_err(|error| context.failure(&error))
}

/// Removes hosts from the known hosts of this host and of all cluster members.
fn deauth(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--request-timeout"])?;
    let known = hosts::known_hosts()?;
    let names: Vec<String> =
        if words.is_empty() { known.known_hosts.keys().cloned().collect() } else { words.into() };
    let unknown: Vec<&String> =
        names.iter().filter(|name| !known.known_hosts.contains_key(*name)).collect();
    if !unknown.is_empty() {
        let host = pcs::text::plural(unknown.len(), "Host", "Hosts");
        let is = pcs::text::plural(unknown.len(), "is", "are");
        return fail(format!("{host} {} {is} not known to pcs", pcs::text::quoted(unknown)));
    }
    if names.is_empty() {
        return Ok(());
    }
    let change =
        KnownHostsChange { known_hosts_add: BTreeMap::new(), known_hosts_remove: names.clone() };
    // Update the other cluster members before this host, because the requests to them need the
    // tokens that are being removed.
    context.call(|session| session.send_known_hosts_change(&known, &change))?;
    hosts::update_known_hosts(BTreeMap::new(), names)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn a_host_uses_its_given_addresses_or_else_its_name() {
        let hosts =
            parse(&words("n1 n2 addr=10.0.0.2 addr=[fe80::2]:3000 n3 addr=fe80::3")).unwrap();
        let shown = |name: &str| -> Vec<String> {
            hosts[name].iter().map(|d| format!("{} {}", d.addr, d.port)).collect()
        };
        assert_eq!(shown("n1"), ["n1 2224"]);
        assert_eq!(shown("n2"), ["10.0.0.2 2224", "fe80::2 3000"]);
        assert_eq!(shown("n3"), ["fe80::3 2224"]);
    }

    #[test]
    fn a_bad_port_and_an_unknown_option_are_named() {
        let text = |words_: &str| match parse(&words(words_)) {
            Err(Failure::Text(text)) => text,
            other => panic!("{other:?}"),
        };
        assert_eq!(text("n1 addr=n1:0"), "Invalid port number '0', use 1..65535");
        assert_eq!(text("n1 port=3"), "Unknown options 'port' for host 'n1'");
        assert_eq!(text("n1 n1"), "Host name 'n1' defined multiple times");
    }
}
