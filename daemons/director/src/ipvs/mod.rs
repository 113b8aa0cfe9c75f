//! Controls the kernel's IP Virtual Server (IPVS) over generic netlink.
//!
//! IPVS does not record who owns a virtual server, so each director lists its own in
//! `/run/systole`. A director compares the kernel's tables with the desired ones and changes only
//! the differences.
//!
//! The messages are built on `netlink-packet-generic`. One of the published IPVS crates lacks
//! marks, SCTP and connection synchronisation, and the other needs an older `netlink-packet-core`.

mod netlink;
mod synchronisation;
mod tables;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::PathBuf;

use exec::files::{FileOptions, replace};

use crate::core::{ServerAddress, ServiceKey, Services, Settings, Table, steps};
use netlink::Connection;
pub use synchronisation::{SyncError, Synchronisation};

/// The sysctl that ends connections to a removed server at their next packet, so that clients can
/// reconnect.
const EXPIRE_NODEST_CONN: &str = "/proc/sys/net/ipv4/vs/expire_nodest_conn";

/// The virtual servers of one director in the kernel.
#[derive(Debug)]
pub(crate) struct Ipvs {
    id: String,
    applied: Services,
}

/// Returns `true` if this kernel supports IPVS.
pub(crate) fn is_available() -> bool {
    matches!(Connection::open(), Ok(Some(_)))
}

fn open() -> Result<Connection, String> {
    match Connection::open() {
        Ok(Some(kernel)) => Ok(kernel),
        Ok(None) => {
            Err("this kernel has no load balancer IPVS; install the kernel module ip_vs".to_owned())
        }
        Err(error) => Err(format!("the kernel's balancer IPVS does not respond: {error}")),
    }
}

impl Ipvs {
    /// Creates the handle for the load balancer resource `id` without changing the kernel.
    pub(crate) fn new(id: &str) -> Self {
        Self { id: id.to_owned(), applied: Services::new() }
    }

    /// Updates the kernel's virtual servers to match `table`.
    pub(crate) fn apply(&mut self, settings: &Settings, table: &Table) -> Result<(), String> {
        let kernel = open()?;
        fs::write(EXPIRE_NODEST_CONN, "1")
            .map_err(|error| format!("cannot write 1 to {EXPIRE_NODEST_CONN}: {error}"))?;
        let wanted = settings.services(table);
        // Save the keys of both the old and the new virtual servers to a file before changing the
        // kernel, so that all of them can be cleaned up if this process dies midway.
        let mut keys = load_keys(&self.id);
        keys.extend(self.applied.keys().chain(wanted.keys()));
        save_keys(&self.id, &keys)?;
        change(&kernel, &keys, &wanted)?;
        save_keys(&self.id, &wanted.keys().copied().collect())?;
        self.applied = wanted;
        Ok(())
    }

    /// Returns `true` if the kernel's virtual servers still match the last applied ones.
    pub(crate) fn is_intact(&self) -> bool {
        let Ok(Some(kernel)) = Connection::open() else { return self.applied.is_empty() };
        let now = tables::read(&kernel, |key| self.applied.contains_key(key));
        now.is_ok_and(|(now, _)| now == self.applied)
    }
}

fn change(
    kernel: &Connection,
    keys: &BTreeSet<ServiceKey>,
    wanted: &Services,
) -> Result<(), String> {
    let now = tables::read(kernel, |key| keys.contains(key));
    let (now, _) = now.map_err(|error| format!("the tables of IPVS cannot be read: {error}"))?;
    steps(&now, wanted).iter().try_for_each(|step| tables::apply_step(kernel, step))
}

/// Returns the current load of each real server.
pub(crate) fn loads(settings: &Settings) -> io::Result<BTreeMap<ServerAddress, tables::Load>> {
    let ours =
        settings.services(&settings.virtuals.iter().map(|a| (*a, Default::default())).collect());
    match Connection::open()? {
        Some(kernel) => Ok(tables::read(&kernel, |key| ours.contains_key(key))?.1),
        None => Ok(BTreeMap::new()),
    }
}

/// Removes the virtual servers of a director, if there are any.
pub(crate) fn remove(id: &str) -> Result<(), String> {
    let keys = load_keys(id);
    if !keys.is_empty() {
        change(&open()?, &keys, &Services::new())?;
    }
    match fs::remove_file(path(id)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(format!("cannot remove {}: {error}", path(id).display()))
        }
        _ => Ok(()),
    }
}

/// Returns the path of the file that lists a director's service keys. The kernel does not record
/// the owner of a virtual server.
fn path(id: &str) -> PathBuf {
    crate::service::file(id, "services")
}

fn load_keys(id: &str) -> BTreeSet<ServiceKey> {
    let text = fs::read(path(id)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

fn save_keys(id: &str, keys: &BTreeSet<ServiceKey>) -> Result<(), String> {
    let text = serde_json::to_vec(keys).unwrap_or_default();
    let written = replace(&path(id), &text, FileOptions::RUNTIME);
    written.map_err(|error| format!("cannot write {}: {error}", path(id).display()))
}
