//! The health check for UDP services. A missing reply proves nothing, because a working service may
//! ignore the datagram. The check uses a ping and ICMP errors to tell such a service from a host
//! that is powered off.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use nix::sys::socket::setsockopt;
use nix::sys::socket::sockopt::{Ipv4RecvErr, Ipv6RecvErr};
use tokio::time::{sleep, timeout};

use super::result::{CheckResult, error_message, timeout_message};
use super::simple;

/// The time to wait for an ICMP "port unreachable" error from a host that is known to be running.
const REFUSAL_TIMEOUT: Duration = Duration::from_millis(300);

/// The time to wait for a "host unreachable" error. Linux reports a missing neighbour after three
/// seconds.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(4);

/// A checker for UDP services. Clones share the set of hosts that respond to pings.
#[derive(Clone, Debug, Default)]
pub(super) struct UdpCheck {
    /// The hosts that have responded to a ping. If one of them stops responding, its check fails.
    echoing: Arc<Mutex<BTreeSet<IpAddr>>>,
}

impl UdpCheck {
    /// Checks a UDP service by sending an empty datagram to it and an ICMP echo request to its
    /// host.
    pub(super) async fn run(&self, address: SocketAddr, limit: Duration) -> CheckResult {
        let socket = simple::socket(address).await?;
        // Without this option, a UDP socket does not receive "host unreachable" errors.
        let set = match address {
            SocketAddr::V4(_) => setsockopt(&socket, Ipv4RecvErr, &true),
            SocketAddr::V6(_) => setsockopt(&socket, Ipv6RecvErr, &true),
        };
        set.map_err(|error| error_message(&error.into()))?;
        socket.send(&[]).await.map_err(|error| error_message(&error))?;
        let mut reply = [0; 1];
        tokio::select! {
            biased;
            reply = socket.recv(&mut reply) => reply.map(drop).map_err(|error| error_message(&error)),
            result = self.without_reply(address.ip(), limit) => result,
        }
    }

    /// Decides by ping whether a server is healthy when it neither answers nor refuses a UDP
    /// datagram.
    async fn without_reply(&self, ip: IpAddr, limit: Duration) -> CheckResult {
        if timeout(limit, simple::echo(ip)).await == Ok(Ok(())) {
            self.echoing().insert(ip);
            sleep(REFUSAL_TIMEOUT.min(limit / 2)).await;
            return Ok(());
        }
        if self.echoing().contains(&ip) {
            return Err(format!("{}, not even to a ping", timeout_message(limit)));
        }
        // The host has never answered a ping and may filter them. Wait for a "host unreachable"
        // error, and assume that the server is healthy if none arrives.
        sleep(UNREACHABLE_TIMEOUT.saturating_sub(limit).max(REFUSAL_TIMEOUT)).await;
        Ok(())
    }

    pub(super) fn echoing(&self) -> MutexGuard<'_, BTreeSet<IpAddr>> {
        self.echoing.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
