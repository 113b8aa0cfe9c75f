//! The lock manager's files in configfs and sysfs.
//!
//! Each operation can be repeated after the daemon was killed in its middle.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;

use exec::dlm::SYSFS;
use model::{NodeId, Paths};

use super::error::file_error;
use super::module::CONFIGFS;
use super::settings::{Protocol, Settings};

/// The length in bytes of the longest cluster name that the kernel stores.
pub(crate) const MAX_CLUSTER_NAME: usize = 63;

/// The size of `struct sockaddr_storage`.
const ADDRESS_SIZE: usize = 128;

/// The attribute of a member that has its journal replayed when it is removed.
const RELEASE_RECOVER: &str = "release_recover";

/// A name that no lockspace can have. See [`usable_name`].
const PROBE: &str = "systole!probe";

/// The operations that change configfs and sysfs. They have effects that those of an ordinary
/// directory lack, so tests replace them.
pub(crate) trait Files {
    fn make(&self, directory: &Path) -> io::Result<()>;
    fn remove(&self, directory: &Path) -> io::Result<()>;
    fn write(&self, file: &Path, bytes: &[u8]) -> io::Result<()>;
}

/// The files of the running kernel.
#[derive(Debug)]
pub(crate) struct Running;

impl Files for Running {
    fn make(&self, directory: &Path) -> io::Result<()> {
        fs::create_dir(directory)
    }

    fn remove(&self, directory: &Path) -> io::Result<()> {
        fs::remove_dir(directory)
    }

    fn write(&self, file: &Path, bytes: &[u8]) -> io::Result<()> {
        OpenOptions::new().write(true).open(file)?.write_all(bytes)
    }
}

/// The kernel's lock manager.
#[derive(Debug)]
pub(crate) struct Kernel<F = Running> {
    files: F,
    cluster: PathBuf,
    lockspaces: PathBuf,
}

impl Kernel {
    pub(crate) fn new(paths: &Paths) -> Self {
        Self::with_files(paths, Running)
    }
}

impl<F: Files> Kernel<F> {
    fn with_files(paths: &Paths, files: F) -> Self {
        Self { files, cluster: paths.at(CONFIGFS).join("cluster"), lockspaces: paths.at(SYSFS) }
    }

    /// Returns the directory name of each lockspace, with `true` if its number has been set.
    pub(crate) fn lockspaces(&self) -> io::Result<BTreeMap<OsString, bool>> {
        let names = subdirectories(&self.lockspaces)?.into_iter();
        Ok(names.filter_map(|name| self.has_id(&name).map(|has_id| (name, has_id))).collect())
    }

    /// Returns `true` if the number of a lockspace has been set, or `None` if it does not exist.
    pub(super) fn has_id(&self, lockspace: &OsStr) -> Option<bool> {
        read(&self.lockspaces.join(lockspace).join("id")).map(|id| id != "0")
    }

    pub(crate) fn cluster_name(&self) -> Option<String> {
        read(&self.cluster.join("cluster_name")).filter(|name| !name.is_empty())
    }

    pub(super) fn set_cluster_name(&self, name: &str) -> io::Result<()> {
        self.write(&self.cluster.join("cluster_name"), name.as_bytes())
    }

    /// Returns the node that the kernel takes itself for.
    pub(super) fn local_node(&self) -> io::Result<Option<NodeId>> {
        let hosts = self.cluster.join("comms");
        let is_local = |name: &OsString| read(&hosts.join(name).join("local")) == Some("1".into());
        let local = subdirectories(&hosts)?.into_iter().find(is_local);
        Ok(local.and_then(|name| name.to_str()?.parse().ok()).map(NodeId))
    }

    /// Makes the cluster's directory, and enables the recovery of file systems.
    pub(super) fn prepare(&self) -> io::Result<()> {
        self.make(&self.cluster)?;
        self.write(&self.cluster.join("recover_callbacks"), b"1")
    }

    /// Writes the settings. Returns the names of those that the kernel lacks, or does not change
    /// while it has lockspaces.
    pub(super) fn configure(&self, settings: &Settings) -> io::Result<Vec<&'static str>> {
        let mut refused = Vec::new();
        let defaults = attributes(&Settings::default());
        for ((name, value), (_, default)) in attributes(settings).into_iter().zip(defaults) {
            let file = self.cluster.join(name);
            if read(&file).unwrap_or_else(|| default.to_string()) == value.to_string() {
                continue;
            }
            match self.write(&file, value.to_string().as_bytes()) {
                Err(error)
                    if [ErrorKind::NotFound, ErrorKind::ResourceBusy].contains(&error.kind()) =>
                {
                    refused.push(name);
                }
                written => written?,
            }
        }
        Ok(refused)
    }

    pub(super) fn add_host(
        &self,
        node: NodeId,
        address: IpAddr,
        is_local: bool,
        mark: Option<u32>,
    ) -> io::Result<()> {
        let directory = self.host(node);
        let list = directory.join("addr_list");
        // The kernel lists each address after its family, as in "AF_INET\t10.0.0.1".
        let listed = read(&list).unwrap_or_default();
        let known = listed.split_whitespace().find_map(|word| word.parse::<IpAddr>().ok());
        // Another program can leave a host behind. Its removal would break a running lockspace.
        if known.is_some_and(|known| known != address)
            && !self.lockspaces()?.into_values().any(|has_id| has_id)
        {
            self.remove(&directory)?;
        }
        self.make(&directory)?;
        // A second write to `addr` would add a second address.
        if fs::read(&list).map_err(|error| file_error("read", &list, error))?.is_empty() {
            self.write(&directory.join("nodeid"), node.0.to_string().as_bytes())?;
            self.write(&directory.join("addr"), &socket_address(address))?;
        }
        if is_local {
            self.write(&directory.join("local"), b"1")
        } else if let Some(mark) = mark {
            self.write(&directory.join("mark"), mark.to_string().as_bytes())
        } else {
            Ok(())
        }
    }

    pub(super) fn remove_host(&self, node: NodeId) -> io::Result<()> {
        self.remove(&self.host(node))
    }

    pub(super) fn add_member(&self, lockspace: &str, node: NodeId) -> io::Result<()> {
        let member = self.member(lockspace, node);
        self.make(&self.cluster.join("spaces").join(lockspace))?;
        self.make(&member)?;
        self.write(&member.join("nodeid"), node.0.to_string().as_bytes())?;
        self.write(&member.join("weight"), b"1")
    }

    /// Returns `true` if the kernel has [`RELEASE_RECOVER`]. Only the directory of a member shows
    /// that, so this makes one for a moment.
    pub(super) fn can_replay(&self) -> io::Result<bool> {
        let member = self.member(PROBE, NodeId(1));
        self.make(&self.cluster.join("spaces").join(PROBE))?;
        self.make(&member)?;
        let exists = member.join(RELEASE_RECOVER).exists();
        self.release(PROBE.as_ref())?;
        Ok(exists)
    }

    /// Has the journal of a member replayed when it is removed, unless it is removed already.
    pub(super) fn request_replay(&self, lockspace: &str, node: NodeId) -> io::Result<()> {
        let member = self.member(lockspace, node);
        if !member.exists() {
            return Ok(());
        }
        self.write(&member.join(RELEASE_RECOVER), b"1")
    }

    pub(super) fn remove_member(&self, lockspace: &str, node: NodeId) -> io::Result<()> {
        self.remove(&self.member(lockspace, node))
    }

    /// Removes a lockspace's directory in configfs with all members.
    pub(super) fn release(&self, lockspace: &OsStr) -> io::Result<()> {
        let directory = self.cluster.join("spaces").join(lockspace);
        self.remove_all_in(&directory.join("nodes"))?;
        self.remove(&directory)
    }

    /// Removes everything from configfs. The kernel must have no lockspace.
    pub(super) fn clear(&self) -> io::Result<()> {
        for lockspace in subdirectories(&self.cluster.join("spaces"))? {
            self.release(&lockspace)?;
        }
        self.remove_all_in(&self.cluster.join("comms"))?;
        self.remove(&self.cluster)
    }

    pub(super) fn set_id(&self, lockspace: &str, id: u32) -> io::Result<()> {
        self.command(lockspace.as_ref(), "id", &id.to_string())
    }

    pub(super) fn stop(&self, lockspace: &str) -> io::Result<()> {
        self.command(lockspace.as_ref(), "control", "0")
    }

    pub(super) fn start(&self, lockspace: &str) -> io::Result<()> {
        // A program may have replaced the lockspace with one that is not set up yet.
        if self.has_id(lockspace.as_ref()) == Some(false) {
            return Ok(());
        }
        self.command(lockspace.as_ref(), "control", "1")
    }

    /// Lets the program that joins or leaves a lockspace continue with `result`.
    pub(super) fn finish(&self, lockspace: &OsStr, result: Result<(), Errno>) -> io::Result<()> {
        let code = result.map_or_else(|errno| -(errno as i32), |()| 0);
        self.command(lockspace, "event_done", &code.to_string())
    }

    /// Writes to a lockspace's file in sysfs, unless the lockspace is gone.
    fn command(&self, lockspace: &OsStr, file: &str, value: &str) -> io::Result<()> {
        let path = self.lockspaces.join(lockspace).join(file);
        let Err(error) = self.files.write(&path, value.as_bytes()) else { return Ok(()) };
        match error.raw_os_error().map(Errno::from_raw) {
            Some(Errno::ENOENT | Errno::ENODEV) => Ok(()),
            // The kernel has released the lockspace, and is about to remove the directory.
            Some(Errno::EINVAL) if file == "control" => Ok(()),
            _ => Err(file_error("write", &path, error)),
        }
    }

    fn host(&self, node: NodeId) -> PathBuf {
        self.cluster.join("comms").join(node.0.to_string())
    }

    fn member(&self, lockspace: &str, node: NodeId) -> PathBuf {
        self.cluster.join("spaces").join(lockspace).join("nodes").join(node.0.to_string())
    }

    fn make(&self, directory: &Path) -> io::Result<()> {
        match self.files.make(directory) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
            made => made.map_err(|error| file_error("make", directory, error)),
        }
    }

    fn remove(&self, directory: &Path) -> io::Result<()> {
        match self.files.remove(directory) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(|error| file_error("remove", directory, error)),
        }
    }

    fn remove_all_in(&self, parent: &Path) -> io::Result<()> {
        subdirectories(parent)?.iter().try_for_each(|name| self.remove(&parent.join(name)))
    }

    fn write(&self, file: &Path, bytes: &[u8]) -> io::Result<()> {
        self.files.write(file, bytes).map_err(|error| file_error("write", file, error))
    }
}

/// Returns the name of a lockspace if the daemon can serve it.
///
/// sysfs shows `/` as `!`, so a name with either cannot be told from its directory.
pub(super) fn usable_name(name: &OsStr) -> Option<&str> {
    let is_odd = |letter: char| letter.is_control() || matches!(letter, '/' | '!');
    name.to_str().filter(|name| !matches!(*name, "" | "." | "..") && !name.contains(is_odd))
}

/// Returns the files of the cluster's directory that the settings determine, with their values.
fn attributes(settings: &Settings) -> [(&'static str, u32); 4] {
    [
        ("protocol", u32::from(settings.protocol == Protocol::Sctp)),
        ("tcp_port", settings.port.into()),
        ("mark", settings.mark),
        ("log_debug", settings.log_debug.into()),
    ]
}

/// Encodes an address with port 0 as `struct sockaddr_storage`.
fn socket_address(address: IpAddr) -> Vec<u8> {
    let (family, offset, octets) = match address {
        IpAddr::V4(address) => (libc::AF_INET, 4, address.octets().to_vec()),
        IpAddr::V6(address) => (libc::AF_INET6, 8, address.octets().to_vec()),
    };
    let mut bytes = u16::try_from(family).unwrap_or_default().to_ne_bytes().to_vec();
    bytes.resize(offset, 0);
    bytes.extend(octets);
    bytes.resize(ADDRESS_SIZE, 0);
    bytes
}

fn read(file: &Path) -> Option<String> {
    let bytes = fs::read(file).ok()?;
    Some(String::from_utf8_lossy(&bytes).trim_end_matches('\n').to_owned())
}

/// Returns the names of the directories in `parent`, or none if it does not exist.
fn subdirectories(parent: &Path) -> io::Result<Vec<OsString>> {
    let listed = fs::read_dir(parent).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    match listed {
        Ok(entries) => {
            let is_directory =
                |entry: &&fs::DirEntry| entry.file_type().is_ok_and(|one| one.is_dir());
            Ok(entries.iter().filter(is_directory).map(fs::DirEntry::file_name).collect())
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(file_error("list", parent, error)),
    }
}
