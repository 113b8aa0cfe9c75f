//! Restores contact with peers as soon as a network cable is reconnected.
//!
//! If an ARP or NDP request is lost while the cable is out, the kernel retries only after a second,
//! which can be a whole token timeout. An outage of 200 ms could then cost the node its membership.
//! So when the carrier returns, this module deletes unresolved neighbor entries, and the next
//! heartbeat triggers a new request.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, BorrowedFd};

use exec::netlink::{self, DATAGRAM_BYTES, Protocol, Socket};
use netlink_packet_core::{NLM_F_DUMP, NetlinkPayload};
use netlink_packet_route::RouteNetlinkMessage;
use netlink_packet_route::link::LinkFlags;
use netlink_packet_route::neighbour::{
    NeighbourAddress, NeighbourAttribute, NeighbourMessage, NeighbourState,
};

/// The netlink multicast group for interface changes (`RTMGRP_LINK`).
const LINK_GROUP: u32 = 1;

/// A netlink listener for carrier changes of network interfaces.
#[derive(Debug)]
pub(super) struct Neighbors {
    socket: Socket,
    /// The last reported carrier state of each interface, by interface index.
    carriers: BTreeMap<u32, bool>,
    buffer: Vec<u8>,
}

impl Neighbors {
    pub(super) fn watch() -> io::Result<Self> {
        let socket = Socket::subscribe(Protocol::NetlinkRoute, LINK_GROUP)?;
        Ok(Self { socket, carriers: BTreeMap::new(), buffer: vec![0; DATAGRAM_BYTES] })
    }

    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    /// Processes pending netlink messages. If a carrier has returned, deletes the unresolved
    /// neighbor entries of `peers`.
    pub(super) fn refresh(&mut self, peers: impl Iterator<Item = IpAddr> + Clone) {
        let mut buffer = std::mem::take(&mut self.buffer);
        while let Ok(datagram @ [_, ..]) = self.socket.receive(&mut buffer) {
            for answer in self.requests(datagram, peers.clone()) {
                let lists = matches!(answer, RouteNetlinkMessage::GetNeighbour(_));
                // A failed request is harmless, because the neighbor table stays unchanged.
                let _sent = self
                    .socket
                    .send::<RouteNetlinkMessage>(answer, if lists { NLM_F_DUMP } else { 0 });
            }
        }
        self.buffer = buffer;
    }

    /// Returns the netlink requests to send in response to a datagram.
    ///
    /// A returning carrier triggers a dump of the neighbor table. Each incomplete or failed entry
    /// for a peer triggers a deletion. Static entries are left alone.
    fn requests(
        &mut self,
        datagram: &[u8],
        peers: impl Iterator<Item = IpAddr> + Clone,
    ) -> Vec<RouteNetlinkMessage> {
        let mut requests = Vec::new();
        for payload in netlink::decode(datagram) {
            match payload {
                Ok(NetlinkPayload::InnerMessage(RouteNetlinkMessage::NewLink(link))) => {
                    let has_carrier = link.header.flags.contains(LinkFlags::Running);
                    let before = self.carriers.insert(link.header.index, has_carrier);
                    if has_carrier && before != Some(true) {
                        requests
                            .push(RouteNetlinkMessage::GetNeighbour(NeighbourMessage::default()));
                    }
                }
                Ok(NetlinkPayload::InnerMessage(RouteNetlinkMessage::NewNeighbour(neighbor))) => {
                    let state = neighbor.header.state;
                    let is_open =
                        matches!(state, NeighbourState::Incomplete | NeighbourState::Failed);
                    let address = address(&neighbor).filter(|_| is_open);
                    if address.is_some_and(|address| peers.clone().any(|peer| peer == address)) {
                        requests.push(RouteNetlinkMessage::DelNeighbour(neighbor));
                    }
                }
                Ok(_) | Err(_) => {}
            }
        }
        requests
    }
}

fn address(neighbor: &NeighbourMessage) -> Option<IpAddr> {
    neighbor.attributes.iter().find_map(|attribute| match attribute {
        NeighbourAttribute::Destination(NeighbourAddress::Inet(address)) => Some((*address).into()),
        NeighbourAttribute::Destination(NeighbourAddress::Inet6(address)) => {
            Some((*address).into())
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;
    use netlink_packet_route::AddressFamily;
    use netlink_packet_route::link::LinkMessage;

    fn encoded(message: RouteNetlinkMessage) -> Vec<u8> {
        netlink::encode::<RouteNetlinkMessage>(message, 0)
    }

    fn told(index: u32, flags: LinkFlags) -> Vec<u8> {
        let mut link = LinkMessage::default();
        (link.header.index, link.header.flags) = (index, flags);
        encoded(RouteNetlinkMessage::NewLink(link))
    }

    #[test]
    fn a_carrier_that_is_back_is_noticed_once() {
        let mut neighbors = Neighbors::watch().unwrap();
        let mut asks = |messages: &[u8]| neighbors.requests(messages, std::iter::empty()).len();
        let up = LinkFlags::Up | LinkFlags::Running;
        assert_eq!(asks(&[told(2, LinkFlags::Up), told(3, up)].concat()), 1);
        assert_eq!(asks(&told(3, up)), 0);
        assert_eq!(asks(&told(2, up)), 1);
        assert_eq!(asks(&told(3, LinkFlags::Up)), 0);
        assert_eq!(asks(&told(3, up)), 1);
        assert_eq!(asks(b"noise that is no message"), 0);
    }

    #[test]
    fn only_unresolved_neighbor_entries_of_peers_are_withdrawn() {
        let mut neighbors = Neighbors::watch().unwrap();
        let peer = Ipv4Addr::new(192, 0, 2, 1);
        let mut is_withdrawn = |address: Ipv4Addr, state: NeighbourState| {
            let mut neighbor = NeighbourMessage::default();
            (neighbor.header.ifindex, neighbor.header.state) = (2, state);
            neighbor.header.family = AddressFamily::Inet;
            let destination = NeighbourAddress::Inet(address);
            neighbor.attributes.push(NeighbourAttribute::Destination(destination));
            let message = encoded(RouteNetlinkMessage::NewNeighbour(neighbor));
            match neighbors.requests(&message, std::iter::once(peer.into())).as_slice() {
                [] => false,
                [RouteNetlinkMessage::DelNeighbour(told)] => told.header.ifindex == 2,
                other => panic!("{other:?}"),
            }
        };
        assert!(is_withdrawn(peer, NeighbourState::Incomplete));
        assert!(is_withdrawn(peer, NeighbourState::Failed));
        assert!(!is_withdrawn(peer, NeighbourState::Permanent));
        assert!(!is_withdrawn(peer, NeighbourState::Reachable));
        assert!(!is_withdrawn(Ipv4Addr::new(192, 0, 2, 9), NeighbourState::Incomplete));
    }
}
