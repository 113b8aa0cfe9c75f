//! Detects conflicts between a director's virtual addresses and those of nodes, real servers and
//! other directors.

use cib::Element;
use director::core::{Settings, VirtualAddress};
use pcs::director as library;

use crate::context::{Cli, Context, fail};
use crate::node_address;
use crate::words::Pairs;

/// Returns an error if a virtual address is already in use. With `--force`, only warns.
pub(super) fn check(context: &mut Context, id: &str, settings: &Settings) -> Cli {
    let cib = context.configuration()?;
    let Some(why) = settings.virtuals.iter().find_map(|v| find_conflict(&cib, id, settings, v))
    else {
        return Ok(());
    };
    if context.force() {
        context.warn(&why);
        return Ok(());
    }
    fail(format!("{why}; use --force to override"))
}

fn find_conflict(
    cib: &Element,
    id: &str,
    settings: &Settings,
    address: &VirtualAddress,
) -> Option<String> {
    if let VirtualAddress::Socket(socket) = address {
        let ip = socket.ip();
        if let Some(node) = node_address::owner(cib, ip) {
            return Some(format!(
                "{ip} is the address of node '{node}', which is lost when the director moves: choose an \
                 address that no host has"
            ));
        }
        if settings.servers.iter().any(|server| server.ip == ip) {
            return Some(format!(
                "{ip} is the address of a real server, too: choose one for the clients that no host has"
            ));
        }
    }
    let others = library::directors(cib).into_iter().filter(|other| other.id != id);
    let has_it = |other: &library::Director| {
        Settings::parse(&other.parameters).is_ok_and(|other| {
            other.virtuals.contains(address)
                && match address {
                    VirtualAddress::Mark(_) => share_ip_version(&other, settings),
                    VirtualAddress::Socket(_) => other.protocol == settings.protocol,
                }
        })
    };
    let other = others.into_iter().find(has_it)?;
    Some(format!("director '{}' has {address} already: add the servers to it", other.id))
}

/// Returns `true` if two directors have real servers of the same IP version. The kernel keeps
/// separate firewall marks for IPv4 and IPv6.
fn share_ip_version(one: &Settings, other: &Settings) -> bool {
    let has = |settings: &Settings, is_ipv4: bool| {
        settings.servers.iter().any(|server| server.ip.is_ipv4() == is_ipv4)
    };
    [true, false].into_iter().any(|is_ipv4| has(one, is_ipv4) && has(other, is_ipv4))
}

/// Checks for address conflicts if the resource is a director and the update changes its addresses.
pub(crate) fn check_update(context: &mut Context, id: &str, parameters: &Pairs) -> Cli {
    let is_address =
        |(name, _): &(String, String)| ["virtual", "server", "protocol"].contains(&name.as_str());
    if !parameters.iter().any(is_address) {
        return Ok(());
    }
    let cib = context.configuration()?;
    let mut all = library::directors(&cib).into_iter();
    let Some(mut director) = all.find(|director| director.id == id) else { return Ok(()) };
    director.parameters.extend(parameters.iter().cloned());
    // The agent's own validation reports invalid parameters.
    match Settings::parse(&director.parameters) {
        Ok(settings) => check(context, id, &settings),
        Err(_) => Ok(()),
    }
}
