//! Socket helpers, the DNS check and the ping check.

use std::net::{IpAddr, SocketAddr, UdpSocket as StdSocket};

use socket2::{Domain, Protocol, Socket, Type};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream, UdpSocket};

use super::replies::{self, DNS_ID};
use super::result::{CheckResult, error_message};
use crate::core::DnsQuery;

pub(super) async fn connect(address: SocketAddr) -> Result<TcpStream, String> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() };
    socket
        .map_err(|error| error_message(&error))?
        .connect(address)
        .await
        .map_err(|error| error_message(&error))
}

pub(super) async fn socket(address: SocketAddr) -> Result<UdpSocket, String> {
    let any: IpAddr = if address.is_ipv4() { [0; 4].into() } else { [0_u16; 8].into() };
    let socket = UdpSocket::bind((any, 0)).await.map_err(|error| error_message(&error))?;
    socket.connect(address).await.map_err(|error| error_message(&error))?;
    Ok(socket)
}

/// Sends a query to a name server.
pub(super) async fn name_server(address: SocketAddr, query: &DnsQuery) -> CheckResult {
    let name = &query.name;
    // Each query uses a new source port, so a fixed id is enough to match the response.
    let mut request = vec![DNS_ID[0], DNS_ID[1], 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.').filter(|label| !label.is_empty()) {
        request.push(u8::try_from(label.len()).unwrap_or(0));
        request.extend(label.as_bytes());
    }
    let [high, low] = query.record_type.to_be_bytes();
    request.extend([0, high, low, 0, 1]);
    if query.is_tcp {
        let response = exchange(connect(address).await?, &request).await;
        let response = response.map_err(|error| format!("the connection failed: {error}"))?;
        return replies::dns(&response, name).unwrap_or(Err("the response is not DNS".to_owned()));
    }
    let socket = socket(address).await?;
    socket.send(&request).await.map_err(|error| error_message(&error))?;
    let mut answer = [0; 512];
    loop {
        let length = socket.recv(&mut answer).await.map_err(|error| error_message(&error))?;
        if let Some(result) = replies::dns(&answer[..length], name) {
            return result;
        }
    }
}

/// Sends a DNS message over TCP and returns the response. Both are prefixed with their length.
async fn exchange(mut stream: TcpStream, message: &[u8]) -> std::io::Result<Vec<u8>> {
    let length = u16::try_from(message.len()).unwrap_or(u16::MAX).to_be_bytes();
    stream.write_all(&[&length, message].concat()).await?;
    let mut response = vec![0; usize::from(stream.read_u16().await?)];
    stream.read_exact(&mut response).await?;
    Ok(response)
}

/// Sends an ICMP echo request and waits for the reply.
pub(super) async fn echo(ip: IpAddr) -> CheckResult {
    let (domain, protocol, request) = match ip {
        IpAddr::V4(_) => (Domain::IPV4, Protocol::ICMPV4, 8),
        IpAddr::V6(_) => (Domain::IPV6, Protocol::ICMPV6, 128),
    };
    let socket =
        Socket::new(domain, Type::RAW, Some(protocol)).map_err(|error| error_message(&error))?;
    socket.connect(&SocketAddr::new(ip, 0).into()).map_err(|error| error_message(&error))?;
    socket.set_nonblocking(true).map_err(|error| error_message(&error))?;
    // A connected raw socket sends and receives like a UDP socket.
    let socket =
        UdpSocket::from_std(StdSocket::from(socket)).map_err(|error| error_message(&error))?;
    // This socket also receives replies for other programs on this host, so the process id marks
    // our request.
    let mark = std::process::id().to_be_bytes();
    let mut packet = [request, 0, 0, 0, mark[2], mark[3], 0, 1];
    if ip.is_ipv4() {
        let sum = checksum(&packet).to_be_bytes();
        packet[2..4].copy_from_slice(&sum);
    }
    socket.send(&packet).await.map_err(|error| error_message(&error))?;
    let mut answer = [0; 256];
    loop {
        let length = socket.recv(&mut answer).await.map_err(|error| error_message(&error))?;
        if replies::is_echo(&answer[..length], ip, [mark[2], mark[3]]) {
            return Ok(());
        }
    }
}

/// Returns the Internet checksum of an even number of bytes.
fn checksum(bytes: &[u8]) -> u16 {
    let sum: u32 = bytes.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(pair[1])).sum();
    let folded = (sum & 0xffff) + (sum >> 16);
    !u16::try_from(folded & 0xffff).unwrap_or(0)
}
