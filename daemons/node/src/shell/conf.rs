//! Reads the nodes and their addresses from corosync.conf, and identifies the local node.

use std::fs;
use std::io;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::path::Path;

use corosync_conf::{self as conf, Conf, NodeEntry};
use membership::heartbeat::Addresses;
use model::NodeId;

use crate::core::Nodelist;

use super::peers::PeerAddress;

/// An error that prevents the node daemon from starting. The message includes the remedy.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Fatal(String);

pub(super) fn fatal(text: impl Into<String>) -> Fatal {
    Fatal(text.into())
}

/// Reads corosync.conf.
pub(super) fn read_conf(path: &Path) -> Result<Conf, Fatal> {
    let bytes = fs::read(path).map_err(|error| {
        if error.kind() == io::ErrorKind::NotFound {
            fatal(format!(
                "{} does not exist, so this host is in no cluster; create one with `pcs cluster \
                 setup`",
                path.display()
            ))
        } else {
            fatal(format!("cannot read {}: {error}", path.display()))
        }
    })?;
    conf::load(&bytes, &path.display().to_string()).map_err(|e| fatal(e.to_string()))
}

/// Logs the warnings from parsing corosync.conf.
pub(super) fn log_warnings(conf: &Conf) {
    for warning in &conf.warnings {
        tracing::warn!("{}", warning.in_file(&conf.file));
    }
}

/// Returns the node list from corosync.conf, noting which nodes have no name.
pub(super) fn nodelist(conf: &Conf) -> Nodelist {
    let unnamed = conf.nodes.values().filter(|node| !node.named);
    Nodelist {
        names: conf.nodes.values().map(|node| (node.id, node.name.clone())).collect(),
        unnamed: unnamed.map(|node| (node.id, None)).collect(),
        arbitrators: conf.arbitrators(),
    }
}

pub(super) fn host_name() -> String {
    let name = nix::unistd::gethostname();
    name.map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// Finds this host's node entry by host name, or else by address.
pub(super) fn local_node<'a>(conf: &'a Conf, path: &Path) -> Result<&'a NodeEntry, Fatal> {
    let host_name = host_name();
    let resolve = |name: &str| -> Vec<IpAddr> {
        let found = (name, 0).to_socket_addrs();
        found.map(|all| all.map(|address| address.ip()).collect()).unwrap_or_default()
    };
    let local: Vec<IpAddr> = nix::ifaddrs::getifaddrs()
        .map(|all| {
            all.filter_map(|interface| {
                let address = interface.address?;
                address
                    .as_sockaddr_in()
                    .map(|v4| IpAddr::V4(v4.ip()))
                    .or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))
            })
            .collect()
        })
        .unwrap_or_default();
    conf.local_node(&host_name, &local, resolve).ok_or_else(|| {
        let names: Vec<&str> = conf.nodes.values().map(|node| node.name.as_str()).collect();
        fatal(format!(
            "{} names {}, and this host is not one of them (its name is {host_name}, its \
             addresses {}); use one of these for a node in that file, or set up the cluster \
             again",
            path.display(),
            names.join(", "),
            local.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        ))
    })
}

pub(super) fn cluster_name(conf: &Conf) -> String {
    conf.totem.cluster_name.clone().unwrap_or_default()
}

/// Returns the addresses of each peer. A peer with an unresolved name gets none until its
/// heartbeats arrive.
pub(super) fn peer_addresses(conf: &Conf, me: NodeId, known: &Addresses) -> Vec<PeerAddress> {
    let peers = conf.nodes.keys().filter(|id| **id != me);
    let address = |id: &NodeId| PeerAddress {
        id: *id,
        name: conf.nodes[id].name.to_string(),
        addresses: known.get(id).into_iter().flat_map(|links| links.values().copied()).collect(),
    };
    peers.map(address).collect()
}
