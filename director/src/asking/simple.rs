//! Checks that need a few packets: a connection, a name, a datagram, an echo.

use std::net::{IpAddr, SocketAddr, UdpSocket as StdSocket};
use std::time::Duration;

use socket2::{Domain, Protocol, Socket, Type};
use tokio::net::{TcpSocket, TcpStream, UdpSocket};

use super::replies::{self, DNS_ID};
use super::{Plain, failed};

/// A server that has no program on a port says so at once; silence after this is a good sign.
const REFUSAL_PATIENCE: Duration = Duration::from_millis(300);

pub(super) async fn connect(address: SocketAddr) -> Result<TcpStream, String> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() };
    socket.map_err(|error| failed(&error))?.connect(address).await.map_err(|error| failed(&error))
}

async fn socket(address: SocketAddr) -> Result<UdpSocket, String> {
    let any: IpAddr = if address.is_ipv4() { [0; 4].into() } else { [0_u16; 8].into() };
    let socket = UdpSocket::bind((any, 0)).await.map_err(|error| failed(&error))?;
    socket.connect(address).await.map_err(|error| failed(&error))?;
    Ok(socket)
}

/// Asks for the address of a name.
pub(super) async fn name_server(address: SocketAddr, name: &str) -> Plain {
    // a new port for each question, which tells answers apart
    let mut question = vec![DNS_ID[0], DNS_ID[1], 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.').filter(|label| !label.is_empty()) {
        question.push(u8::try_from(label.len()).unwrap_or(0));
        question.extend(label.as_bytes());
    }
    question.extend([0, 0, 1, 0, 1]);
    let socket = socket(address).await?;
    socket.send(&question).await.map_err(|error| failed(&error))?;
    let mut answer = [0; 512];
    loop {
        let length = socket.recv(&mut answer).await.map_err(|error| failed(&error))?;
        if let Some(result) = replies::dns(&answer[..length], name) {
            return result;
        }
    }
}

/// Sends an empty datagram and looks whether it is refused.
pub(super) async fn datagram(address: SocketAddr, timeout: Duration) -> Plain {
    let socket = socket(address).await?;
    socket.send(&[]).await.map_err(|error| failed(&error))?;
    let patience = REFUSAL_PATIENCE.min(timeout / 2);
    match tokio::time::timeout(patience, socket.recv(&mut [0; 1])).await {
        Ok(Err(error)) => Err(failed(&error)),
        Ok(Ok(_)) | Err(_) => Ok(()),
    }
}

/// Sends an echo request and waits for its answer.
pub(super) async fn echo(ip: IpAddr) -> Plain {
    let (domain, protocol, question) = match ip {
        IpAddr::V4(_) => (Domain::IPV4, Protocol::ICMPV4, 8),
        IpAddr::V6(_) => (Domain::IPV6, Protocol::ICMPV6, 128),
    };
    let socket = Socket::new(domain, Type::RAW, Some(protocol)).map_err(|error| failed(&error))?;
    socket.connect(&SocketAddr::new(ip, 0).into()).map_err(|error| failed(&error))?;
    socket.set_nonblocking(true).map_err(|error| failed(&error))?;
    // connected, it sends and receives like one for datagrams
    let socket = UdpSocket::from_std(StdSocket::from(socket)).map_err(|error| failed(&error))?;
    // answers to other programs on this host come to this socket, too
    let mark = std::process::id().to_be_bytes();
    let mut packet = [question, 0, 0, 0, mark[2], mark[3], 0, 1];
    if ip.is_ipv4() {
        let sum = checksum(&packet).to_be_bytes();
        packet[2..4].copy_from_slice(&sum);
    }
    socket.send(&packet).await.map_err(|error| failed(&error))?;
    let mut answer = [0; 256];
    loop {
        let length = socket.recv(&mut answer).await.map_err(|error| failed(&error))?;
        if replies::is_echo(&answer[..length], ip, [mark[2], mark[3]]) {
            return Ok(());
        }
    }
}

/// Returns the checksum of the internet protocols over an even number of bytes.
fn checksum(bytes: &[u8]) -> u16 {
    let sum: u32 = bytes.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(pair[1])).sum();
    let folded = (sum & 0xffff) + (sum >> 16);
    !u16::try_from(folded & 0xffff).unwrap_or(0)
}
