//! Requests to the kernel over netlink, and its replies.

use std::io;
use std::os::fd::{AsFd, AsRawFd as _, BorrowedFd, OwnedFd};

use netlink_packet_core::{
    DecodeError, NLM_F_REQUEST, NetlinkBuffer, NetlinkDeserializable, NetlinkMessage,
    NetlinkPayload, NetlinkSerializable,
};
pub use nix::sys::socket::SockProtocol as Protocol;
use nix::sys::socket::{self, AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockType};

/// A buffer size that fits any netlink datagram from the kernel.
pub const DATAGRAM_BYTES: usize = 32_768;

/// A netlink socket.
#[derive(Debug)]
pub struct Socket(OwnedFd);

impl Socket {
    /// Opens a blocking socket for requests.
    ///
    /// # Errors
    /// Returns an error if the kernel does not support the protocol.
    pub fn open(protocol: Protocol) -> io::Result<Self> {
        Self::with_flags(protocol, SockFlag::SOCK_CLOEXEC)
    }

    /// Opens a non-blocking socket that receives the notifications of these multicast groups.
    ///
    /// # Errors
    /// Returns an error if the kernel does not support the protocol.
    pub fn subscribe(protocol: Protocol, groups: u32) -> io::Result<Self> {
        let own = Self::with_flags(protocol, SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK)?;
        socket::bind(own.0.as_raw_fd(), &NetlinkAddr::new(0, groups))?;
        Ok(own)
    }

    fn with_flags(protocol: Protocol, flags: SockFlag) -> io::Result<Self> {
        Ok(Self(socket::socket(AddressFamily::Netlink, SockType::Raw, flags, protocol)?))
    }

    /// Sends a request without waiting for a reply.
    pub fn send<T: NetlinkSerializable>(
        &self,
        request: impl Into<NetlinkMessage<T>>,
        flags: u16,
    ) -> io::Result<()> {
        let kernel = NetlinkAddr::new(0, 0);
        socket::sendto(self.0.as_raw_fd(), &encode(request, flags), &kernel, MsgFlags::empty())?;
        Ok(())
    }

    /// Receives one datagram, to be passed to [`decode`].
    ///
    /// # Errors
    /// Returns an error if messages were lost, or if a non-blocking socket has no data.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        let length = socket::recv(self.0.as_raw_fd(), buffer, MsgFlags::empty())?;
        Ok(&buffer[..length])
    }

    /// Sends a request and passes each reply to `each`. `flags` must include `NLM_F_ACK` or
    /// `NLM_F_DUMP`.
    ///
    /// # Errors
    /// Returns an error if the kernel reports one or a reply cannot be decoded.
    pub fn request<T: NetlinkSerializable + NetlinkDeserializable>(
        &self,
        request: impl Into<NetlinkMessage<T>>,
        flags: u16,
        mut each: impl FnMut(T),
    ) -> io::Result<()> {
        self.send(request, flags)?;
        let mut buffer = vec![0; DATAGRAM_BYTES];
        loop {
            for payload in decode(self.receive(&mut buffer)?) {
                match payload? {
                    NetlinkPayload::Error(error) if error.code.is_some() => {
                        return Err(error.to_io());
                    }
                    NetlinkPayload::Error(_) | NetlinkPayload::Done(_) => return Ok(()),
                    NetlinkPayload::InnerMessage(reply) => each(reply),
                    _ => {}
                }
            }
        }
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Serializes a request.
pub fn encode<T: NetlinkSerializable>(
    request: impl Into<NetlinkMessage<T>>,
    flags: u16,
) -> Vec<u8> {
    let mut message = request.into();
    message.header.flags = NLM_F_REQUEST | flags;
    message.finalize();
    let mut bytes = vec![0; message.buffer_len()];
    message.serialize(&mut bytes);
    bytes
}

/// Returns the messages in a datagram. Iteration continues after a malformed message if its length
/// field is valid.
pub fn decode<T: NetlinkDeserializable>(
    mut datagram: &[u8],
) -> impl Iterator<Item = io::Result<NetlinkPayload<T>>> {
    std::iter::from_fn(move || {
        let rest = Some(datagram).filter(|rest| !rest.is_empty())?;
        let length =
            NetlinkBuffer::new_checked(rest).map_or(rest.len(), |header| header.length() as usize);
        // Messages are aligned to four bytes.
        datagram = rest.get(length.next_multiple_of(4)..).unwrap_or_default();
        Some(NetlinkMessage::deserialize(rest).map(|message| message.payload).map_err(decode_error))
    })
}

/// Converts a decoding error to an I/O error.
pub fn decode_error(error: DecodeError) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("cannot decode the kernel's response: {error}"),
    )
}
