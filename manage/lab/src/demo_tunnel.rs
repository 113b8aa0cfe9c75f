//! Makes the web pages of the demo's nodes reachable on the loopback addresses of the real machine.
//!
//! The lab has its own network namespace, so a connection takes two hops. The process outside the
//! lab relays it to a Unix socket in the lab's directory, and the process inside relays that to
//! pcsd. Node N is at 127.0.0.N, because a browser shares cookies between the ports of one address.

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsRawFd as _;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use socket2::Socket;

use crate::console::pause;

const PCSD_PORT: u16 = 2224;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The time after which a connection to a node without power is closed.
const DEAD_PEER_TIMEOUT: Duration = Duration::from_secs(5);

/// The number of attempts to find a port that is free on all addresses.
const BIND_ATTEMPTS: usize = 20;

/// Returns the loopback address of a node. Nodes are numbered from 1.
pub(crate) fn loopback(node: u8) -> Ipv4Addr {
    Ipv4Addr::new(127, 0, 0, node)
}

/// The listening sockets outside the lab, one for each node and all on the same port.
#[derive(Debug)]
pub(crate) struct Entrance {
    listeners: Vec<TcpListener>,
    pub(crate) port: u16,
}

impl Entrance {
    /// Listens on a free port.
    pub(crate) fn bind(nodes: u8) -> io::Result<Self> {
        let attempt = || {
            let first = TcpListener::bind((loopback(1), 0))?;
            let port = first.local_addr()?.port();
            let others = (2..=nodes).map(|node| TcpListener::bind((loopback(node), port)));
            let listeners = [Ok(first)].into_iter().chain(others).collect::<io::Result<_>>()?;
            Ok(Self { listeners, port })
        };
        (1..BIND_ATTEMPTS).fold(attempt(), |result, _| result.or_else(|_| attempt()))
    }

    /// Relays connections into the lab in background threads. Until the lab has called [`open`],
    /// connections are closed at once.
    pub(crate) fn serve(self, lab: &Path) {
        for (node, listener) in (1..).zip(self.listeners) {
            let lab = lab.to_owned();
            let connect = move || with_socket_path(&lab, node, UnixStream::connect).map(Into::into);
            relay_all(listener.into(), connect);
        }
    }
}

/// Relays the connections for a node to its pcsd in background threads. Runs inside the lab.
pub(crate) fn open(lab: &Path, node: u8, address: Ipv4Addr) -> io::Result<()> {
    let listener = with_socket_path(lab, node, UnixListener::bind)?;
    relay_all(listener.into(), move || {
        let pcsd = SocketAddr::from((address, PCSD_PORT));
        let socket = Socket::from(TcpStream::connect_timeout(&pcsd, CONNECT_TIMEOUT)?);
        socket.set_tcp_user_timeout(Some(DEAD_PEER_TIMEOUT))?;
        let keepalive = socket2::TcpKeepalive::new().with_time(DEAD_PEER_TIMEOUT);
        socket.set_tcp_keepalive(&keepalive.with_interval(Duration::from_secs(1)))?;
        Ok(socket)
    });
    Ok(())
}

/// Calls `use_path` with a path to a node's socket that is short enough for a socket address.
fn with_socket_path<T>(
    lab: &Path,
    node: u8,
    use_path: impl FnOnce(PathBuf) -> io::Result<T>,
) -> io::Result<T> {
    let directory = File::open(lab)?;
    use_path(format!("/proc/self/fd/{}/web-{node}.socket", directory.as_raw_fd()).into())
}

fn relay_all(listener: Socket, connect: impl Fn() -> io::Result<Socket> + Clone + Send + 'static) {
    std::thread::spawn(move || {
        loop {
            let Ok((client, _)) = listener.accept() else {
                // The process has run out of descriptors, or the client has already left.
                pause(Duration::from_millis(100));
                continue;
            };
            let connect = connect.clone();
            // If no thread can be started or the node is down, the client's connection is closed.
            let _started = std::thread::Builder::new()
                .spawn(move || connect().and_then(|server| relay(&client, &server)));
        }
    });
}

/// Copies data in both directions until one side closes its connection.
fn relay(client: &Socket, server: &Socket) -> io::Result<()> {
    let copy = |mut from: &Socket, mut to: &Socket| {
        // This fails for a Unix socket, which does not delay small writes anyway.
        let _set = to.set_tcp_nodelay(true);
        let _ended = io::copy(&mut from, &mut to);
        let _closed = to.shutdown(Shutdown::Both);
    };
    std::thread::scope(|scope| {
        std::thread::Builder::new().spawn_scoped(scope, || copy(client, server))?;
        copy(server, client);
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_has_its_own_loopback_address_on_one_port() {
        let entrance = Entrance::bind(3).unwrap();
        let bound: Vec<_> =
            entrance.listeners.iter().map(|one| one.local_addr().unwrap()).collect();
        assert_eq!(
            bound,
            [1, 2, 3].map(|last| SocketAddr::from(([127, 0, 0, last], entrance.port)))
        );
    }
}
