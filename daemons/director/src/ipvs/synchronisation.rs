//! IPVS connection synchronisation, which copies connections to the other directors so that they
//! survive a failover.
//!
//! Every director both sends and receives, because only the cluster knows which one is active.

use std::io;

use netlink_packet_core::DefaultNla;
use nix::errno::Errno;

use super::netlink::{Connection, attribute, attributes, nested};
use super::open;

const NEW_DAEMON: u8 = 9;
const DEL_DAEMON: u8 = 10;
const GET_DAEMON: u8 = 11;

/// The outer attribute, in which all other attributes of a message are nested.
const DAEMON: u16 = 3;
const STATE: u16 = 1;
const MCAST_IFN: u16 = 2;
const SYNC_ID: u16 = 3;

/// The value of the `STATE` attribute that selects the sending sync daemon. Every director runs
/// both a sender and a receiver, because the cluster can make any director active.
const SENDS: u32 = 1;
const RECEIVES: u32 = 2;

/// The settings for connection synchronisation, which uses multicast to 224.0.0.81, UDP port 8848.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Synchronisation {
    /// The network interface that leads to the other directors.
    pub interface: String,
    /// The sync id. Only directors with the same id share connections.
    pub id: u8,
}

/// An error in controlling the kernel's sync daemons.
#[derive(Debug, thiserror::Error)]
pub enum SyncError {
    /// The kernel has no IPVS, or this process may not use it.
    #[error("{0}")]
    Unavailable(String),
    #[error("there is no interface {0}")]
    NoInterface(String),
    #[error("cannot synchronise connections on {interface}: {error}")]
    Start { interface: String, error: io::Error },
    #[error("cannot stop the synchronisation of connections: {0}")]
    Stop(io::Error),
    #[error("IPVS does not respond: {0}")]
    Query(io::Error),
}

impl Synchronisation {
    fn parts(&self, state: u32) -> [DefaultNla; 1] {
        let interface = format!("{}\0", self.interface);
        [nested(
            DAEMON,
            &[
                attribute(STATE, &state.to_ne_bytes()),
                attribute(MCAST_IFN, interface.as_bytes()),
                attribute(SYNC_ID, &u32::from(self.id).to_ne_bytes()),
            ],
        )]
    }

    /// Returns an error with the reason if IPVS is not available on this kernel.
    pub fn check_available() -> Result<(), SyncError> {
        open().map(drop).map_err(SyncError::Unavailable)
    }

    /// Starts the sending and receiving sync daemons. Daemons that run with other parameters are
    /// stopped first.
    ///
    /// # Errors
    /// Returns an error if IPVS is unavailable or rejects the request.
    pub fn start(&self) -> Result<(), SyncError> {
        if self.is_running()? {
            return Ok(());
        }
        Self::stop()?;
        let kernel = open().map_err(SyncError::Unavailable)?;
        [SENDS, RECEIVES].iter().try_for_each(|state| {
            let started = kernel.command(NEW_DAEMON, &self.parts(*state));
            started.map_err(|error| match error.raw_os_error() {
                Some(number) if number == Errno::ENODEV as i32 => {
                    SyncError::NoInterface(self.interface.clone())
                }
                _ => SyncError::Start { interface: self.interface.clone(), error },
            })
        })
    }

    /// Stops both sync daemons.
    ///
    /// # Errors
    /// Returns an error if the kernel rejects the request.
    pub fn stop() -> Result<(), SyncError> {
        let Ok(Some(kernel)) = Connection::open() else { return Ok(()) };
        [SENDS, RECEIVES].iter().try_for_each(|state| {
            let parts = [nested(DAEMON, &[attribute(STATE, &state.to_ne_bytes())])];
            match kernel.command(DEL_DAEMON, &parts) {
                // `ESRCH` means that this sync daemon is not running, which counts as stopped.
                Err(error) if error.raw_os_error() == Some(Errno::ESRCH as i32) => Ok(()),
                ended => ended.map_err(SyncError::Stop),
            }
        })
    }

    /// Returns `true` if both sync daemons run with these settings.
    ///
    /// # Errors
    /// Returns an error if the daemons cannot be listed.
    pub fn is_running(&self) -> Result<bool, SyncError> {
        let Ok(Some(kernel)) = Connection::open() else { return Ok(false) };
        let running = running(&kernel).map_err(SyncError::Query)?;
        Ok([SENDS, RECEIVES].iter().all(|state| running.contains(&(*state, self.clone()))))
    }
}

fn running(kernel: &Connection) -> io::Result<Vec<(u32, Synchronisation)>> {
    let mut found = Vec::new();
    for answer in kernel.list(GET_DAEMON, &[])? {
        let Some(parts) = answer.get(&DAEMON) else { continue };
        let parts = attributes(parts)?;
        let number = |kind| {
            let value: Option<[u8; 4]> =
                parts.get(&kind).and_then(|v: &Vec<u8>| v.get(..4)?.try_into().ok());
            value.map_or(0, u32::from_ne_bytes)
        };
        let interface = parts.get(&MCAST_IFN).map(Vec::as_slice).unwrap_or_default();
        let interface = String::from_utf8_lossy(interface).trim_end_matches('\0').to_owned();
        let id = u8::try_from(number(SYNC_ID)).unwrap_or(0);
        found.push((number(STATE), Synchronisation { interface, id }));
    }
    Ok(found)
}
