//! Generic netlink requests to IPVS, and the encoding of their attributes.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;

use exec::netlink::{Protocol, Socket, decode_error};
use netlink_packet_core::{
    DecodeError, DefaultNla, Emitable, NLA_F_NESTED, NLM_F_ACK, NLM_F_DUMP, NlasIterator,
    ParseableParametrized,
};
use netlink_packet_generic::ctrl::nlas::GenlCtrlAttrs;
use netlink_packet_generic::ctrl::{GenlCtrl, GenlCtrlCmd};
use netlink_packet_generic::{GenlFamily, GenlHeader, GenlMessage};
use nix::errno::Errno;

/// The attributes of a response, by attribute type.
pub(super) type Attributes = BTreeMap<u16, Vec<u8>>;

/// The payload of an IPVS request or response.
#[derive(Clone, Debug)]
struct Payload {
    command: u8,
    attributes: Vec<u8>,
}

impl GenlFamily for Payload {
    fn family_name() -> &'static str {
        "IPVS"
    }

    fn command(&self) -> u8 {
        self.command
    }

    fn version(&self) -> u8 {
        1
    }
}

impl Emitable for Payload {
    fn buffer_len(&self) -> usize {
        self.attributes.len()
    }

    fn emit(&self, buffer: &mut [u8]) {
        buffer[..self.attributes.len()].copy_from_slice(&self.attributes);
    }
}

impl ParseableParametrized<[u8], GenlHeader> for Payload {
    fn parse_with_param(attributes: &[u8], header: GenlHeader) -> Result<Self, DecodeError> {
        Ok(Self { command: header.cmd, attributes: attributes.to_vec() })
    }
}

pub(super) fn attribute(kind: u16, value: &[u8]) -> DefaultNla {
    DefaultNla::new(kind, value.to_vec())
}

/// Creates an attribute that contains other attributes.
pub(super) fn nested(kind: u16, parts: &[DefaultNla]) -> DefaultNla {
    DefaultNla::new(kind | NLA_F_NESTED, bytes(parts))
}

fn bytes(attributes: &[DefaultNla]) -> Vec<u8> {
    let mut bytes = vec![0; attributes.buffer_len()];
    attributes.emit(&mut bytes);
    bytes
}

/// Parses a sequence of attributes.
pub(super) fn attributes(bytes: &[u8]) -> io::Result<Attributes> {
    let parts = NlasIterator::new(bytes);
    parts
        .map(|part| part.map(|part| (part.kind(), part.value().to_vec())).map_err(decode_error))
        .collect()
}

/// A generic netlink connection to IPVS.
#[derive(Debug)]
pub(super) struct Connection {
    socket: Socket,
    family: u16,
}

impl Connection {
    /// Connects to IPVS, which makes the kernel load the module. Returns `None` if the kernel has
    /// no IPVS.
    pub(super) fn open() -> io::Result<Option<Self>> {
        let is_missing = |error: &io::Error| {
            matches!(
                error.raw_os_error().map(Errno::from_raw),
                Some(Errno::EPROTONOSUPPORT | Errno::EAFNOSUPPORT)
            )
        };
        let socket = match Socket::open(Protocol::NetlinkGeneric) {
            Err(error) if is_missing(&error) => return Ok(None),
            socket => socket?,
        };
        let nlas = vec![GenlCtrlAttrs::FamilyName(Payload::family_name().to_owned())];
        let question = GenlCtrl { cmd: GenlCtrlCmd::GetFamily, nlas };
        let answers = match exchange(&socket, GenlMessage::from_payload(question), NLM_F_ACK) {
            Err(error) if error.raw_os_error() == Some(Errno::ENOENT as i32) => return Ok(None),
            answers => answers?,
        };
        let family = answers.iter().flat_map(|answer| &answer.nlas).find_map(|part| match part {
            GenlCtrlAttrs::FamilyId(family) => Some(*family),
            _ => None,
        });
        Ok(family.map(|family| Self { socket, family }))
    }

    /// Sends a command and waits for its acknowledgement.
    pub(super) fn command(&self, command: u8, parts: &[DefaultNla]) -> io::Result<()> {
        self.request(command, parts, NLM_F_ACK).map(drop)
    }

    /// Sends a dump request and returns all responses.
    pub(super) fn list(&self, command: u8, parts: &[DefaultNla]) -> io::Result<Vec<Attributes>> {
        self.request(command, parts, NLM_F_DUMP)
    }

    fn request(
        &self,
        command: u8,
        parts: &[DefaultNla],
        flags: u16,
    ) -> io::Result<Vec<Attributes>> {
        let mut message = GenlMessage::from_payload(Payload { command, attributes: bytes(parts) });
        message.set_resolved_family_id(self.family);
        let answers = exchange(&self.socket, message, flags)?;
        answers.iter().map(|answer| attributes(&answer.attributes)).collect()
    }
}

/// Sends a message and collects the responses up to the final acknowledgement or the end of the
/// dump.
fn exchange<P>(socket: &Socket, message: GenlMessage<P>, flags: u16) -> io::Result<Vec<P>>
where
    P: GenlFamily + Emitable + ParseableParametrized<[u8], GenlHeader> + Clone + Debug,
{
    let mut found = Vec::new();
    socket.request(message, flags, |reply: GenlMessage<P>| found.push(reply.payload))?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn netlink_attributes_survive_a_round_trip() {
        let inner = [attribute(1, &[2, 0]), attribute(6, b"wlc\0")];
        let all = bytes(&[nested(1, &inner), attribute(3, &[7])]);
        let outer = attributes(&all).unwrap();
        assert_eq!(outer[&3], [7]);
        let inner = attributes(&outer[&1]).unwrap();
        assert_eq!((&*inner[&1], &*inner[&6]), (&[2, 0][..], &b"wlc\0"[..]));
        assert!(attributes(&[9, 0, 1]).is_err());
    }
}
