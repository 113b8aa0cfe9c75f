//! Resolves the device's name and opens a TCP connection.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use corosync_conf::{DeviceSettings, IpVersion};
use model::quorum_device::DeviceFailure;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The time after which the next address is tried, too.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(250);

/// The time to wait for the name server if earlier addresses are known.
const LOOKUP_TIMEOUT_KNOWN: Duration = Duration::from_millis(200);

/// Connects to one host and port. It remembers the addresses, because the name server may be in
/// the room that was lost.
#[derive(Clone, Debug)]
pub(super) struct Dialer {
    host: String,
    port: u16,
    ip_version: IpVersion,
    known: Arc<Mutex<Vec<SocketAddr>>>,
}

impl Dialer {
    pub(super) fn new(device: &DeviceSettings) -> Self {
        let (host, port, ip_version) = (device.host.clone(), device.port, device.ip_version);
        Self { host, port, ip_version, known: Arc::default() }
    }

    pub(super) fn is_for(&self, device: &DeviceSettings) -> bool {
        (&self.host, self.port, self.ip_version) == (&device.host, device.port, device.ip_version)
    }

    fn known(&self) -> Vec<SocketAddr> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Looks the name up and remembers the result. Blocks.
    fn look_up(&self) -> Result<(), String> {
        let found = (self.host.as_str(), self.port).to_socket_addrs().map_err(|error| {
            let text = error.to_string();
            text.rsplit(": ").next().unwrap_or_default().to_owned()
        })?;
        let (mut addresses, v4): (Vec<_>, Vec<_>) = found.partition(SocketAddr::is_ipv6);
        match self.ip_version {
            IpVersion::V4 => addresses = v4,
            IpVersion::V6 => {}
            IpVersion::V4ThenV6 | IpVersion::V6ThenV4 => addresses.extend(v4),
        }
        if addresses.is_empty() {
            return Err(
                "it has no address of the IP version that force_ip_version requires".to_owned()
            );
        }
        *self.known.lock().unwrap_or_else(PoisonError::into_inner) = addresses;
        Ok(())
    }

    async fn resolve(&self, timeout: Duration) -> Result<Vec<SocketAddr>, DeviceFailure> {
        let timeout =
            if self.known().is_empty() { timeout } else { timeout.min(LOOKUP_TIMEOUT_KNOWN) };
        let dialer = self.clone();
        // A lookup that outlasts the timeout still serves the next attempt.
        let lookup = tokio::task::spawn_blocking(move || dialer.look_up());
        let error = match tokio::time::timeout(timeout, lookup).await {
            Ok(Ok(Err(error))) => error,
            _ => "the name server does not respond".to_owned(),
        };
        Some(self.known())
            .filter(|known| !known.is_empty())
            .ok_or(DeviceFailure::Unresolved { error })
    }

    /// Returns the first connection that any address accepts. The caller ends the attempt after
    /// `timeout`.
    pub(super) async fn connect(&self, timeout: Duration) -> Result<TcpStream, DeviceFailure> {
        let mut waiting = self.resolve(timeout * 2 / 3).await?.into_iter();
        let mut attempts = JoinSet::new();
        let mut failure = DeviceFailure::Silent;
        loop {
            if let Some(address) = waiting.next() {
                attempts.spawn(TcpStream::connect(address));
            }
            match tokio::time::timeout(NEXT_ADDRESS_DELAY, attempts.join_next()).await {
                Ok(None) => return Err(failure),
                Ok(Some(Ok(Ok(stream)))) => {
                    stream.set_nodelay(true).map_err(|error| network_failure(&error))?;
                    return Ok(stream);
                }
                // A refusal says more than the missing route for another address family.
                Ok(Some(Ok(Err(error)))) if failure != DeviceFailure::Refused => {
                    failure = network_failure(&error);
                }
                Ok(Some(_)) | Err(_) => {}
            }
        }
    }
}

pub(super) fn network_failure(error: &io::Error) -> DeviceFailure {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => DeviceFailure::Refused,
        io::ErrorKind::TimedOut => DeviceFailure::Silent,
        io::ErrorKind::ConnectionReset
        | io::ErrorKind::ConnectionAborted
        | io::ErrorKind::BrokenPipe
        | io::ErrorKind::UnexpectedEof => DeviceFailure::Closed,
        _ => {
            let text = error.to_string();
            let error = text.split(" (os error").next().unwrap_or_default().to_owned();
            DeviceFailure::Unreachable { error }
        }
    }
}
