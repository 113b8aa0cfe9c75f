//! Configures IP addresses and interfaces through rtnetlink.

use std::io;
use std::net::IpAddr;

use exec::netlink::{Protocol, Socket};
use netlink_packet_core::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL};
pub(crate) use netlink_packet_route::address::AddressFlags;
use netlink_packet_route::address::{AddressAttribute, AddressMessage, AddressScope, CacheInfo};
pub(crate) use netlink_packet_route::link::InfoKind;
use netlink_packet_route::link::{LinkAttribute, LinkFlags, LinkInfo, LinkMessage};
use netlink_packet_route::{AddressFamily, RouteNetlinkMessage};
use nix::errno::Errno;

/// An IP address and the settings with which it is added to an interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) index: u32,
    pub(crate) ip: IpAddr,
    pub(crate) prefix: u8,
    /// `true` if the address has host scope.
    pub(crate) is_local: bool,
    pub(crate) broadcast: Option<IpAddr>,
    pub(crate) label: Option<String>,
    pub(crate) flags: AddressFlags,
    /// The preferred lifetime in seconds, or `None` for unlimited.
    pub(crate) preferred: Option<u32>,
}

impl Address {
    /// Creates an address with default settings.
    pub(crate) fn plain(index: u32, ip: IpAddr, prefix: u8) -> Self {
        Self {
            index,
            ip,
            prefix,
            is_local: false,
            broadcast: None,
            label: None,
            flags: AddressFlags::empty(),
            preferred: None,
        }
    }

    fn message(&self) -> AddressMessage {
        let mut message = AddressMessage::default();
        message.header.family =
            if self.ip.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 };
        message.header.prefix_len = self.prefix;
        message.header.index = self.index;
        if self.is_local {
            message.header.scope = AddressScope::Host;
        }
        message.attributes =
            vec![AddressAttribute::Local(self.ip), AddressAttribute::Address(self.ip)];
        if let Some(IpAddr::V4(broadcast)) = self.broadcast {
            message.attributes.push(AddressAttribute::Broadcast(broadcast));
        }
        message.attributes.extend(self.label.clone().map(AddressAttribute::Label));
        if let Some(preferred) = self.preferred {
            let mut info = CacheInfo::default();
            (info.ifa_preferred, info.ifa_valid) = (preferred, u32::MAX);
            message.attributes.push(AddressAttribute::CacheInfo(info));
        }
        if !self.flags.is_empty() {
            message.attributes.push(AddressAttribute::Flags(self.flags));
        }
        message
    }
}

/// Adds an address. Succeeds if the address already exists.
pub(crate) fn add(address: &Address) -> io::Result<()> {
    let message = RouteNetlinkMessage::NewAddress(address.message());
    ignore_errno(Errno::EEXIST, send_request(message, NLM_F_CREATE | NLM_F_EXCL))
}

/// Removes an address. Succeeds if the address does not exist.
pub(crate) fn remove(index: u32, ip: IpAddr, prefix: u8) -> io::Result<()> {
    let message = RouteNetlinkMessage::DelAddress(Address::plain(index, ip, prefix).message());
    ignore_errno(Errno::EADDRNOTAVAIL, send_request(message, 0))
}

fn ignore_errno(fine: Errno, result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.raw_os_error() == Some(fine as i32) => Ok(()),
        result => result,
    }
}

/// Sets an interface up or down.
pub(crate) fn set_up(index: u32, is_up: bool) -> io::Result<()> {
    let mut link = LinkMessage::default();
    link.header.index = index;
    link.header.flags = if is_up { LinkFlags::Up } else { LinkFlags::empty() };
    link.header.change_mask = LinkFlags::Up;
    send_request(RouteNetlinkMessage::NewLink(link), 0)
}

/// Makes the kernel load a tunnel driver. This also creates the driver's fallback interface, which
/// accepts packets from any sender.
pub(crate) fn load_tunnel(name: &str, kind: InfoKind) -> io::Result<()> {
    let mut link = LinkMessage::default();
    let info = LinkAttribute::LinkInfo(vec![LinkInfo::Kind(kind)]);
    link.attributes = vec![LinkAttribute::IfName(name.to_owned()), info];
    ignore_errno(
        Errno::EEXIST,
        send_request(RouteNetlinkMessage::NewLink(link), NLM_F_CREATE | NLM_F_EXCL),
    )
}

fn send_request(message: RouteNetlinkMessage, flags: u16) -> io::Result<()> {
    Socket::open(Protocol::NetlinkRoute)?.request(
        message,
        flags | NLM_F_ACK,
        drop::<RouteNetlinkMessage>,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_the_kernel_is_returned() {
        let mut link = LinkMessage::default();
        link.header.index = i32::MAX.unsigned_abs();
        let error = send_request(RouteNetlinkMessage::GetLink(link), 0).unwrap_err();
        assert_eq!(error.raw_os_error(), Some(Errno::ENODEV as i32));
    }

    #[test]
    fn an_address_message_contains_only_the_attributes_that_are_set() {
        let plain = Address::plain(3, "10.0.0.1".parse().unwrap(), 24);
        assert_eq!(plain.message().attributes.len(), 2);
        let special = Address {
            label: Some("eth0:web".to_owned()),
            preferred: Some(0),
            flags: AddressFlags::Noprefixroute,
            ..plain
        };
        assert_eq!(special.message().attributes.len(), 5);
    }
}
