//! Detects resources that use a node's own IP address.
//!
//! Stopping such a resource removes the address and cuts the node off from the cluster.

use std::net::{IpAddr, ToSocketAddrs as _};

use cib::Element;
use client::hosts;
use pcs::agent::AgentName;

use crate::context::{Cli, Context};
use crate::words::Pairs;

/// The agents that manage an IP address.
const AGENTS: [&str; 2] = ["IPaddr2", "IPaddr"];

/// Returns the node that has the address `ip`.
pub(crate) fn owner(cib: &Element, ip: IpAddr) -> Option<String> {
    let is_it = |address: &String| match address.parse::<IpAddr>() {
        Ok(known) => known == ip,
        Err(_) => (address.as_str(), 0)
            .to_socket_addrs()
            .is_ok_and(|mut found| found.any(|known| known.ip() == ip)),
    };
    let conf = std::fs::read(hosts::paths().corosync_conf()).ok();
    let conf = conf.and_then(|bytes| corosync_conf::load(&bytes, "corosync.conf").ok());
    let member = conf.as_ref().and_then(|conf| {
        let node = conf.nodes.values().find(|node| node.addresses.values().any(is_it))?;
        Some(node.name.to_string())
    });
    member.or_else(|| pcs::remote::addresses(cib).into_iter().find(is_it))
}

/// Warns if `parameters` give an IP address resource the address of a node.
pub(crate) fn warn_if_node_address(context: &mut Context, id: &str, parameters: &Pairs) -> Cli {
    let ip = parameters.iter().find(|(name, _)| name == "ip");
    let Some(ip) = ip.and_then(|(_, ip)| ip.parse().ok()) else { return Ok(()) };
    let cib = context.configuration()?;
    let Some(resource) = pcs::resource::find(&cib, id) else { return Ok(()) };
    if AGENTS.contains(&AgentName::of(resource).kind.as_str())
        && let Some(node) = owner(&cib, ip)
    {
        context.warn(&format!(
            "{ip} is the address of node '{node}', which is lost when the resource stops or moves: \
             choose an address that no host has"
        ));
    }
    Ok(())
}
