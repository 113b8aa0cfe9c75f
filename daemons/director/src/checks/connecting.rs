//! Checks that servers accept TCP connections.
//!
//! This is the most common check, and a load balancer can have thousands of servers. Checks are
//! batched, because a task, a timer and an epoll entry for each would cost more than the connection
//! itself.
//!
//! A check ends with a TCP reset. After an orderly close, each connection would stay in the
//! kernel's tables for two minutes, and 2,000 servers checked every second would fill them.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use socket2::{Domain, Socket, Type};

use super::result::CheckResult;
use super::result::error_message;

/// The number of connections to open before yielding to other tasks.
const BATCH_SIZE: usize = 32;

/// The minimum and maximum interval between polls of the pending connections.
const POLL_INTERVAL_RANGE: [Duration; 2] = [Duration::from_millis(1), Duration::from_millis(20)];

/// Connects to each address, and calls the callback with the index of the address and the result.
pub(super) async fn connect_all(
    addresses: &[SocketAddr],
    timeout: Duration,
    mut on_result: impl FnMut(usize, CheckResult),
) {
    let began = Instant::now();
    let mut open = Vec::new();
    for (index, address) in addresses.iter().enumerate() {
        match begin(*address) {
            Ok(socket) => open.push((index, socket)),
            Err(error) => on_result(index, Err(error_message(&error))),
        }
        if index % BATCH_SIZE == BATCH_SIZE - 1 {
            tokio::task::yield_now().await;
        }
    }
    while !open.is_empty() {
        // The poll interval grows with the elapsed time, so slow servers are polled less often.
        tokio::time::sleep(
            (began.elapsed() / 8).clamp(POLL_INTERVAL_RANGE[0], POLL_INTERVAL_RANGE[1]),
        )
        .await;
        let is_late = began.elapsed() >= timeout;
        let has_ended = ended(&open);
        let mut at = 0;
        open.retain(|(index, socket)| {
            let has_ended = has_ended.get(at).is_some_and(|ended| *ended);
            at += 1;
            if has_ended {
                on_result(*index, finish(socket).map_err(|error| error_message(&error)));
            } else if is_late {
                on_result(*index, Err(super::result::timeout_message(timeout)));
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

/// Returns for each socket whether its connection attempt has succeeded or failed.
fn ended(open: &[(usize, Socket)]) -> Vec<bool> {
    let mut all: Vec<PollFd<'_>> =
        open.iter().map(|(_, socket)| PollFd::new(socket.as_fd(), PollFlags::POLLOUT)).collect();
    // Ignore errors from `poll`, because the caller polls again.
    let _count = poll(&mut all, PollTimeout::ZERO);
    all.iter().map(|one| one.any().unwrap_or(false)).collect()
}

/// Returns the result of a connection attempt, and makes the socket close with a reset.
///
/// After an orderly close, a connection stays in the kernel's tables for two minutes, and checks of
/// a thousand servers would fill them.
fn finish(socket: &Socket) -> io::Result<()> {
    match socket.take_error()? {
        Some(error) => Err(error),
        None => socket.set_linger(Some(Duration::ZERO)),
    }
}
