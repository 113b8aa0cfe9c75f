//! `pcs host deauth`, which removes the tokens of hosts.

use std::collections::BTreeMap;

use pcs::cluster::protocol::KnownHostsChange;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Runs `pcs host …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first() {
        Some((command, rest)) if command == "deauth" => deauth(context, rest),
        _ => Err(Failure::Usage { area: "host", command: "" }),
    }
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
