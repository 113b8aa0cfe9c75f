//! Checks that the cluster's port is open for TCP, which Systole needs but corosync does not.

use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::os::fd::AsRawFd as _;
use std::time::Duration;

use corosync_conf::{Conf, NodeEntry};
use nix::sys::socket::{self, MsgFlags, sockopt};
use socket2::{Domain, Socket, Type};

use super::finding::Finding;

const TIMEOUT: Duration = Duration::from_secs(3);

/// The result of connecting to a node's cluster port over TCP. While corosync runs, nothing should
/// listen there.
#[derive(Debug, PartialEq, Eq)]
enum Port {
    /// The host itself refused the connection, so the port is reachable and unused.
    Open,
    Taken,
    Closed(String),
}

/// Reports each node address whose cluster port this node cannot use over TCP.
pub(super) fn findings(conf: &Conf, me: &NodeEntry) -> Vec<Finding> {
    let links = conf.nodes.values().flat_map(|node| {
        node.addresses.iter().map(move |(link, host)| (node, host, conf.port(*link)))
    });
    let finding = |(node, host, port): (&NodeEntry, &String, u16)| match probe(host, port) {
        Port::Taken if node.id == me.id => Some(Finding::blocker(
            format!("another program listens on TCP port {port} of {host}"),
            "stop that program, or change mcastport",
        )),
        Port::Open | Port::Taken => None,
        Port::Closed(reason) => Some(Finding::blocker(
            format!("cannot reach TCP port {port} of {} at {host} ({reason})", node.name),
            format!(
                "open TCP port {port} between all nodes; corosync needs only UDP, Systole needs both"
            ),
        )),
    };
    // Probe in parallel, because each blocked port takes the whole timeout.
    std::thread::scope(|scope| {
        let probes: Vec<_> = links.map(|link| scope.spawn(move || finding(link))).collect();
        probes.into_iter().filter_map(|probe| probe.join().ok().flatten()).collect()
    })
}

fn probe(host: &str, port: u16) -> Port {
    let addresses = match (host, port).to_socket_addrs() {
        Ok(addresses) => addresses,
        Err(error) => return Port::Closed(error.to_string()),
    };
    let mut result = Port::Closed("the name cannot be resolved".to_owned());
    for address in addresses {
        result =
            connect(address).unwrap_or_else(|error| Port::Closed(client::hosts::reason(&error)));
        if !matches!(result, Port::Closed(_)) {
            break;
        }
    }
    result
}

fn connect(address: SocketAddr) -> io::Result<Port> {
    let stream = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    // Enable the socket's error queue. A firewall's reject gives the same error as a port without a
    // listener, and only the ICMP message in that queue distinguishes them.
    if address.is_ipv4() {
        socket::setsockopt(&stream, sockopt::Ipv4RecvErr, &true)?;
    } else {
        socket::setsockopt(&stream, sockopt::Ipv6RecvErr, &true)?;
    }
    let Err(error) = stream.connect_timeout(&address.into(), TIMEOUT) else {
        return Ok(Port::Taken);
    };
    let (mut buffer, flags) = ([0; 64], MsgFlags::MSG_ERRQUEUE | MsgFlags::MSG_DONTWAIT);
    if socket::recvmsg::<()>(stream.as_raw_fd(), &mut [IoSliceMut::new(&mut buffer)], None, flags)
        .is_ok()
    {
        return Ok(Port::Closed("a firewall or router rejects the connection".to_owned()));
    }
    if error.kind() == io::ErrorKind::ConnectionRefused { Ok(Port::Open) } else { Err(error) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_without_a_listener_is_open() {
        let bound = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        bound.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        let port = bound.local_addr().unwrap().as_socket().unwrap().port();
        assert_eq!(probe("127.0.0.1", port), Port::Open);
        bound.listen(1).unwrap();
        assert_eq!(probe("127.0.0.1", port), Port::Taken);
    }
}
