//! Counts a director's conntrack entries, and deletes those of removed servers.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::process::Command;

use exec::netlink::{Protocol, Socket};
use netlink_packet_core::{DefaultNla, NLM_F_ACK, NLM_F_DUMP};
use netlink_packet_netfilter::conntrack::{
    ConntrackAttribute, ConntrackMessage, IPTuple, ProtoInfo, ProtoInfoTCP, ProtoTuple, Status,
    Tuple,
};
use netlink_packet_netfilter::{
    NetfilterHeader, NetfilterMessage, NetfilterMessageInner, NetfilterProtoFamily,
};

use super::listing::chains;
use super::rules::virtual_chain;
use crate::core::{ServerAddress, Settings, VirtualAddress, protocol_number};

/// The conntrack state of an established TCP connection.
const ESTABLISHED: u8 = 3;

/// The attribute type `CTA_STATUS_MASK`, which selects the status bits to filter on.
const STATUS_MASK: u16 = 26;

/// A connection with a translated destination.
#[derive(Debug)]
struct Connection {
    family: NetfilterProtoFamily,
    /// The tuple in the original direction, which identifies the connection.
    key: Vec<Tuple>,
    /// The address to which the client connected.
    to: SocketAddr,
    /// The address of the real server.
    server: SocketAddr,
    protocol: u8,
    is_open: bool,
}

/// Counts the open connections of each server.
pub(crate) fn count(settings: &Settings) -> io::Result<BTreeMap<ServerAddress, u64>> {
    let mut counts = BTreeMap::new();
    for connection in
        director_connections(settings)?.into_iter().filter(|connection| connection.is_open)
    {
        *counts.entry(place(settings, connection.to, connection.server)).or_default() += 1;
    }
    Ok(counts)
}

/// Deletes the connections to removed servers. Otherwise their clients would wait for a response
/// that never comes.
pub(crate) fn close_connections(settings: &Settings, gone: &[ServerAddress]) -> io::Result<()> {
    let is_gone = |server: SocketAddr| {
        gone.iter()
            .any(|gone| gone.ip == server.ip() && gone.port.is_none_or(|p| p == server.port()))
    };
    let kernel = Socket::open(Protocol::NetlinkNetFilter)?;
    for connection in director_connections(settings)?.into_iter().filter(|c| is_gone(c.server)) {
        let message =
            ConntrackMessage::Delete(vec![ConntrackAttribute::CtaTupleOrig(connection.key)]);
        // Errors are ignored because the connection may have closed in the meantime.
        let _answer = kernel.request(
            request(connection.family, message),
            NLM_F_ACK,
            drop::<NetfilterMessage>,
        );
    }
    Ok(())
}

/// Returns the server of a connection to `to` as its pool names it. The pool of a firewall mark or
/// of an address for all ports has no ports.
fn place(settings: &Settings, to: SocketAddr, server: SocketAddr) -> ServerAddress {
    let has_port = settings.virtuals.contains(&VirtualAddress::Socket(to));
    ServerAddress { ip: server.ip(), port: has_port.then_some(server.port()) }
}

/// Returns the connections to the director's virtual addresses. Connections balanced by firewall
/// mark are identified by their real server.
fn director_connections(settings: &Settings) -> io::Result<Vec<Connection>> {
    let protocol = protocol_number(settings.protocol);
    // A director for a single port of the same address may use the same servers.
    let has_all_ports = settings.virtuals.iter().any(VirtualAddress::has_all_ports);
    let listed = if has_all_ports { list_chains()? } else { String::new() };
    let chains: BTreeSet<&str> = chains(&listed).iter().map(|chain| chain.name).collect();
    let has_own_director = |to: SocketAddr| {
        chains.contains(virtual_chain(settings, &VirtualAddress::Socket(to)).as_str())
    };
    let is_ours = |connection: &Connection| {
        connection.protocol == protocol
            && settings.virtuals.iter().any(|address| match address {
                VirtualAddress::Socket(own) if address.has_all_ports() => {
                    own.ip() == connection.to.ip()
                        && own.ip() != connection.server.ip()
                        && !has_own_director(connection.to)
                }
                VirtualAddress::Socket(own) => *own == connection.to,
                VirtualAddress::Mark(_) => {
                    settings.servers.iter().any(|server| server.ip == connection.server.ip())
                }
            })
    };
    let mut all = Vec::new();
    for (family, is_ipv4) in
        [(NetfilterProtoFamily::IPv4, true), (NetfilterProtoFamily::IPv6, false)]
    {
        if settings.servers.iter().any(|server| server.ip.is_ipv4() == is_ipv4) {
            all.extend(list(family)?.into_iter().filter(is_ours));
        }
    }
    Ok(all)
}

/// Returns the output of `nft list chains`.
fn list_chains() -> io::Result<String> {
    let output =
        Command::new("nft").args(["list", "chains"]).env("PATH", super::path()).output()?;
    if !output.status.success() {
        return Err(io::Error::other("`nft list chains` has failed"));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn request(family: NetfilterProtoFamily, message: ConntrackMessage) -> NetfilterMessage {
    NetfilterMessage::new(NetfilterHeader::new(family, 0, 0), message)
}

/// Returns the connections with a translated destination. The kernel filters out the others, such
/// as health checks, of which there can be a hundred thousand.
fn list(family: NetfilterProtoFamily) -> io::Result<Vec<Connection>> {
    let kernel = Socket::open(Protocol::NetlinkNetFilter)?;
    // Ask only for connections with destination NAT. Older kernels ignore this filter and return
    // all connections.
    let bits = Status::DstNat;
    let mask = DefaultNla::new(STATUS_MASK, bits.bits().to_be_bytes().to_vec());
    let filter = vec![ConntrackAttribute::CtaStatus(bits), ConntrackAttribute::Other(mask)];
    let mut found = Vec::new();
    kernel.request(
        request(family, ConntrackMessage::Get(filter)),
        NLM_F_DUMP,
        |reply: NetfilterMessage| {
            if let NetfilterMessageInner::Conntrack(ConntrackMessage::New(attributes)) = reply.inner
            {
                found.extend(connection(family, attributes));
            }
        },
    )?;
    Ok(found)
}

fn connection(
    family: NetfilterProtoFamily,
    attributes: Vec<ConntrackAttribute>,
) -> Option<Connection> {
    let (mut key, mut reply, mut is_open) = (None, None, true);
    for attribute in attributes {
        match attribute {
            ConntrackAttribute::CtaTupleOrig(tuple) => key = Some(tuple),
            ConntrackAttribute::CtaTupleReply(tuple) => reply = Some(tuple),
            ConntrackAttribute::CtaProtoInfo(info) => {
                let states = info.iter().filter_map(|info| match info {
                    ProtoInfo::TCP(of_tcp) => Some(of_tcp),
                    _ => None,
                });
                is_open = states.flatten().all(
                    |state| !matches!(state, ProtoInfoTCP::State(state) if *state != ESTABLISHED),
                );
            }
            _ => {}
        }
    }
    let key = key?;
    let (_, to, protocol) = ends(&key)?;
    let (server, _, _) = ends(&reply?)?;
    Some(Connection { family, key, to, server, protocol, is_open })
}

/// Returns the source address, destination address and protocol number of a conntrack tuple.
fn ends(tuple: &[Tuple]) -> Option<(SocketAddr, SocketAddr, u8)> {
    let (mut from, mut to): (Option<IpAddr>, Option<IpAddr>) = (None, None);
    let (mut from_port, mut to_port, mut protocol) = (None, None, None);
    for part in tuple {
        match part {
            Tuple::Ip(parts) => {
                for part in parts {
                    match part {
                        IPTuple::SourceAddress(ip) => from = Some(*ip),
                        IPTuple::DestinationAddress(ip) => to = Some(*ip),
                        _ => {}
                    }
                }
            }
            Tuple::Proto(parts) => {
                for part in parts {
                    match part {
                        ProtoTuple::SourcePort(port) => from_port = Some(*port),
                        ProtoTuple::DestinationPort(port) => to_port = Some(*port),
                        ProtoTuple::Protocol(number) => protocol = Some(u8::from(*number)),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    Some((SocketAddr::new(from?, from_port?), SocketAddr::new(to?, to_port?), protocol?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_counted_without_a_port_where_the_pool_has_none() {
        let server: SocketAddr = "10.0.0.1:443".parse().unwrap();
        let to: SocketAddr = "10.0.0.100:443".parse().unwrap();
        for (address, port) in
            [("10.0.0.100:443", Some(443)), ("10.0.0.100:0", None), ("fwmark:7", None)]
        {
            let pairs = [("virtual", address), ("server", "10.0.0.1"), ("persistence", "60")];
            let pairs = pairs.map(|(name, value)| (name.into(), value.into()));
            let settings = Settings::parse(&pairs.into()).unwrap();
            assert_eq!(place(&settings, to, server), ServerAddress { ip: server.ip(), port });
        }
    }
}
