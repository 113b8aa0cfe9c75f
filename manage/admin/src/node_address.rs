//! Finds the node that has an IP address.

use std::net::{IpAddr, ToSocketAddrs as _};

use cib::Element;
use model::Paths;

/// Returns the cluster node or remote node that has the address `ip`.
pub(crate) fn owner(paths: &Paths, cib: &Element, ip: IpAddr) -> Option<String> {
    let matches = |address: &String| match address.parse::<IpAddr>() {
        Ok(known) => known == ip,
        Err(_) => (address.as_str(), 0)
            .to_socket_addrs()
            .is_ok_and(|mut found| found.any(|known| known.ip() == ip)),
    };
    let conf = std::fs::read(paths.corosync_conf()).ok();
    let conf = conf.and_then(|bytes| corosync_conf::load(&bytes, "corosync.conf").ok());
    let member = conf.as_ref().and_then(|conf| {
        let node = conf.nodes.values().find(|node| node.addresses.values().any(matches))?;
        Some(node.name.to_string())
    });
    member.or_else(|| pcs::remote::addresses(cib).into_iter().find(matches))
}
