//! Looks whether servers take connections: most checks are that, and a director can have thousands of servers. Many are
//! asked together, because a task, a timer and a place in epoll for each cost more than the connection itself.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use socket2::{Domain, Socket, Type};

use super::Plain;
use super::failed;

/// So many connections begin before something else gets its turn.
const AT_ONCE: usize = 32;

/// Between two looks at the connections that are on their way, at first and at last.
const LOOKS: [Duration; 2] = [Duration::from_millis(1), Duration::from_millis(20)];

/// Connects to each address, and passes on how that went, with the place of the address.
pub(super) async fn accept(
    addresses: &[SocketAddr],
    patience: Duration,
    mut answer: impl FnMut(usize, Plain),
) {
    let began = Instant::now();
    let mut open = Vec::new();
    for (place, address) in addresses.iter().enumerate() {
        match begin(*address) {
            Ok(socket) => open.push((place, socket)),
            Err(error) => answer(place, Err(failed(&error))),
        }
        if place % AT_ONCE == AT_ONCE - 1 {
            tokio::task::yield_now().await;
        }
    }
    while !open.is_empty() {
        // a server far away is looked at less often
        tokio::time::sleep((began.elapsed() / 8).clamp(LOOKS[0], LOOKS[1])).await;
        let is_late = began.elapsed() >= patience;
        let has_ended = ended(&open);
        let mut at = 0;
        open.retain(|(place, socket)| {
            let has_ended = has_ended.get(at).is_some_and(|ended| *ended);
            at += 1;
            if has_ended {
                answer(*place, end(socket).map_err(|error| failed(&error)));
            } else if is_late {
                answer(*place, Err(super::late(patience)));
            }
            !has_ended && !is_late
        });
    }
}

fn begin(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM.nonblocking(), None)?;
    match socket.connect(&address.into()) {
        Err(error) if error.raw_os_error() != Some(nix::libc::EINPROGRESS) => Err(error),
        _ => Ok(socket),
    }
}

/// Tells which connections are there, or refused.
fn ended(open: &[(usize, Socket)]) -> Vec<bool> {
    let mut all: Vec<PollFd<'_>> =
        open.iter().map(|(_, socket)| PollFd::new(socket.as_fd(), PollFlags::POLLOUT)).collect();
    // one that fails is repeated with the next look
    let _count = poll(&mut all, PollTimeout::ZERO);
    all.iter().map(|one| one.any().unwrap_or(false)).collect()
}

/// Ends a connection with a reset. Closed in order, it would stay in the tables of the kernel for two minutes, and those
/// of a thousand servers would fill them.
fn end(socket: &Socket) -> io::Result<()> {
    match socket.take_error()? {
        Some(error) => Err(error),
        None => socket.set_linger(Some(Duration::ZERO)),
    }
}
