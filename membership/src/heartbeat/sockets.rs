//! Opens a UDP socket for each link and resolves the addresses of all nodes.

use model::group::LinkId;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs, UdpSocket};

use model::NodeId;
use socket2::{Domain, Protocol, Socket, Type};

use corosync_conf::{Conf, IpVersion, NodeEntry};

/// An error that makes a heartbeat link unusable.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The port is in use by another program.
    #[error(
        "UDP port {port} on {address} (ring{link}_addr of {node}, {place}) is in use; stop the \
         program that has it (a running corosync? see 'ss -lunp sport = {port}') or set another \
         mcastport in every node's corosync.conf"
    )]
    PortInUse {
        port: u16,
        address: IpAddr,
        link: LinkId,
        /// The local node's name.
        node: String,
        /// The node's position in corosync.conf, as `FILE:LINE`.
        place: String,
    },
    /// No local interface has the address.
    #[error(
        "no interface of this machine has the address {address} (ring{link}_addr of {node}, \
         {place}); bring the interface up, or correct the address with 'pcs cluster link update'"
    )]
    NoSuchAddress {
        address: IpAddr,
        link: LinkId,
        /// The local node's name.
        node: String,
        /// The node's position in corosync.conf, as `FILE:LINE`.
        place: String,
    },
    /// A host name does not resolve.
    #[error(
        "ring{link}_addr of {node} ({place}) is '{name}', which cannot be resolved; add it to \
         /etc/hosts or write the address instead"
    )]
    Unresolved {
        name: String,
        link: LinkId,
        node: String,
        /// The node's position in corosync.conf, as `FILE:LINE`.
        place: String,
        /// The resolver's error, if it returned one.
        #[source]
        source: Option<io::Error>,
    },
    /// Any other error while opening the socket.
    #[error("cannot open UDP port {port} on {address} (ring{link}_addr of {node}, {place})")]
    Socket {
        port: u16,
        address: IpAddr,
        link: LinkId,
        /// The local node's name.
        node: String,
        /// The node's position in corosync.conf, as `FILE:LINE`.
        place: String,
        #[source]
        source: io::Error,
    },
}

/// The resolved address of each node on each link.
pub type Addresses = BTreeMap<NodeId, BTreeMap<LinkId, SocketAddr>>;

/// Resolves all addresses in the nodelist. Also returns an error for each name that fails to
/// resolve.
pub fn resolve(conf: &Conf) -> (Addresses, Vec<LinkError>) {
    let mut addresses = Addresses::new();
    let mut failed = Vec::new();
    for node in conf.nodes.values() {
        let known = addresses.entry(node.id).or_default();
        for (link, name) in &node.addresses {
            let looked_up = (name.as_str(), conf.port(*link)).to_socket_addrs();
            let (found, source) = match looked_up {
                Ok(found) => (pick(found, conf.totem.ip_version), None),
                Err(error) => (None, Some(error)),
            };
            match found {
                Some(address) => {
                    known.insert(LinkId(*link), address);
                }
                None => failed.push(LinkError::Unresolved {
                    name: name.clone(),
                    link: LinkId(*link),
                    node: node.name.to_string(),
                    place: place(conf, node),
                    source,
                }),
            }
        }
    }
    (addresses, failed)
}

/// Fills in previously known addresses for names that failed to resolve, so that a DNS outage does
/// not disconnect any node.
///
/// `known` holds the addresses resolved for the configuration `before`. An address is reused only
/// if its name is unchanged.
pub(super) fn keep_known(found: &mut Addresses, conf: &Conf, before: &Conf, known: &Addresses) {
    for node in conf.nodes.values() {
        let names = before.nodes.get(&node.id).map(|node| &node.addresses);
        let (Some(names), Some(known)) = (names, known.get(&node.id)) else { continue };
        let found = found.entry(node.id).or_default();
        for (link, name) in &node.addresses {
            let address = known.get(&LinkId(*link)).filter(|_| names.get(link) == Some(name));
            if let Some(address) = address {
                let port = conf.port(*link);
                found.entry(LinkId(*link)).or_insert(SocketAddr::new(address.ip(), port));
            }
        }
    }
}

/// Picks an address of the IP version that corosync.conf requests. A single result, such as a
/// literal address, is always accepted.
fn pick(found: impl Iterator<Item = SocketAddr>, wanted: IpVersion) -> Option<SocketAddr> {
    let all: Vec<SocketAddr> = found.collect();
    let first = |v4: bool| all.iter().find(|address| address.is_ipv4() == v4).copied();
    match (wanted, all.as_slice()) {
        (_, [only]) => Some(*only),
        (IpVersion::V4, _) => first(true),
        (IpVersion::V6, _) => first(false),
        (IpVersion::V4ThenV6, _) => first(true).or_else(|| first(false)),
        (IpVersion::V6ThenV4, _) => first(false).or_else(|| first(true)),
    }
}

fn place(conf: &Conf, node: &NodeEntry) -> String {
    format!("{}:{}", conf.file, node.line)
}

/// Opens the socket of one link of this node.
pub(super) fn open(
    conf: &Conf,
    node: &NodeEntry,
    link: LinkId,
    local: SocketAddr,
) -> Result<UdpSocket, LinkError> {
    bind(local).map_err(|source| {
        let (address, port) = (local.ip(), local.port());
        let (node, place) = (node.name.to_string(), place(conf, node));
        match source.kind() {
            io::ErrorKind::AddrInUse => LinkError::PortInUse { port, address, link, node, place },
            io::ErrorKind::AddrNotAvailable => {
                LinkError::NoSuchAddress { address, link, node, place }
            }
            _ => LinkError::Socket { port, address, link, node, place, source },
        }
    })
}

fn bind(local: SocketAddr) -> io::Result<UdpSocket> {
    /// The TOS byte for DSCP CS6 (network control), which switches with QoS prioritize.
    const NETWORK_CONTROL: u32 = 0xc0;
    let socket = Socket::new(Domain::for_address(local), Type::DGRAM, Some(Protocol::UDP))?;
    let marked = if local.is_ipv4() {
        socket.set_tos_v4(NETWORK_CONTROL)
    } else {
        socket.set_only_v6(true)?;
        socket.set_tclass_v6(NETWORK_CONTROL)
    };
    // The DSCP mark is optional, so heartbeats are sent even if setting it fails.
    drop(marked);
    socket.set_nonblocking(true)?;
    socket.bind(&local.into())?;
    Ok(socket.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a port derived from the PID, below the ephemeral port range.
    fn port() -> u16 {
        19_000 + u16::try_from(std::process::id() % 900).unwrap()
    }

    fn conf(address: &str) -> Conf {
        let text = format!(
            "totem {{\nversion: 2\ncluster_name: my\ninterface {{\nlinknumber: 0\nmcastport: \
             {}\n}}\n}}\nnodelist {{\nnode {{\nring0_addr: {address}\nname: n1\nnodeid: \
             1\n}}\n}}\n",
            port()
        );
        corosync_conf::load(&text, "/etc/corosync/corosync.conf").unwrap()
    }

    fn open_first(conf: &Conf) -> Result<UdpSocket, LinkError> {
        let (addresses, failed) = resolve(conf);
        assert!(failed.is_empty(), "{failed:?}");
        let local = addresses[&NodeId(1)][&LinkId(0)];
        open(conf, &conf.nodes[&NodeId(1)], LinkId(0), local)
    }

    #[test]
    fn a_port_in_use_is_reported_with_its_config_line_and_a_remedy() {
        let conf = conf("127.0.0.1");
        let _first = open_first(&conf).unwrap();
        let text = open_first(&conf).unwrap_err().to_string();
        assert!(
            text.starts_with(&format!(
                "UDP port {} on 127.0.0.1 (ring0_addr of n1, /etc/corosync/corosync.conf:10) is in \
                 use; stop the program that has it",
                port()
            )),
            "{text}"
        );
    }

    #[test]
    fn a_non_local_address_is_reported_with_its_config_line_and_a_remedy() {
        let text = open_first(&conf("192.0.2.77")).unwrap_err().to_string();
        assert_eq!(
            text,
            "no interface of this machine has the address 192.0.2.77 (ring0_addr of n1, \
             /etc/corosync/corosync.conf:10); bring the interface up, or correct the address with \
             'pcs cluster link update'"
        );
    }

    #[test]
    fn a_name_that_is_not_found_now_keeps_its_address() {
        let known = resolve(&conf("127.0.0.5")).0;
        let (before, other) = (conf("ser1.invalid"), conf("ser9.invalid"));
        let mut found = Addresses::new();
        keep_known(&mut found, &before, &before, &known);
        assert_eq!(found, known);
        let mut found = Addresses::new();
        keep_known(&mut found, &other, &before, &known);
        assert_eq!(found.get(&NodeId(1)).map(BTreeMap::len), Some(0), "it may be another host");
        let mut found = resolve(&conf("127.0.0.6")).0;
        keep_known(&mut found, &before, &before, &known);
        assert_eq!(found, resolve(&conf("127.0.0.6")).0, "what is found now counts");
    }

    #[test]
    fn ipv6_addresses_are_bound_as_such() {
        let conf = conf("::1");
        let (addresses, _) = resolve(&conf);
        assert_eq!(addresses[&NodeId(1)][&LinkId(0)], format!("[::1]:{}", port()).parse().unwrap());
        match open_first(&conf) {
            Ok(socket) => assert!(socket.local_addr().unwrap().is_ipv6()),
            Err(error) => assert!(
                matches!(error, LinkError::NoSuchAddress { .. } | LinkError::Socket { .. }),
                "{error}"
            ),
        }
    }

    #[test]
    fn an_unresolvable_name_is_reported() {
        let (_, failed) = resolve(&conf("no-such-host.invalid"));
        let [error] = &failed[..] else { panic!("{failed:?}") };
        assert!(error.to_string().contains("is 'no-such-host.invalid', which cannot be resolved"));
    }

    #[test]
    fn name_resolution_follows_the_configured_ip_version() {
        let v4: SocketAddr = "10.0.0.1:5405".parse().unwrap();
        let v6: SocketAddr = "[fd00::1]:5405".parse().unwrap();
        for (wanted, found, expect) in [
            (IpVersion::V4, vec![v6, v4], Some(v4)),
            (IpVersion::V6ThenV4, vec![v4, v6], Some(v6)),
            (IpVersion::V4ThenV6, vec![v6, v4], Some(v4)),
            (IpVersion::V6, vec![v4], Some(v4)),
        ] {
            assert_eq!(pick(found.into_iter(), wanted), expect);
        }
    }
}
