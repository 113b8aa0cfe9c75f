//! Executor state in `/run/systole` that survives a restart: operations in progress, the parameters
//! that resources were started with, the grants of tickets, and the newest DC election term seen.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use exec::files::{self, FileOptions};
use exec::{Finished, Program};
use model::AgentAction::{MigrateFrom, Start};
use model::{Authority, Monotonic, Operation, ResourceId};
use nix::time::ClockId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::core::{Holder, SavedGrants, Started};
use crate::paths::Paths;

/// An operation handed to a runner, the separate process that supervises one agent run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) call_id: i64,
    pub(crate) operation: Operation,
    pub(crate) program: Program,
    /// The time at which the request was created, in milliseconds of the monotonic clock.
    pub(crate) began_ms: u64,
}

/// The identity of an agent process, or of the runner process that supervises it: its PID and start
/// time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Runner {
    pub(crate) pid: u32,
    pub(crate) start_ticks: u64,
}

impl Runner {
    /// Returns the identity of the current process.
    pub(crate) fn own() -> Self {
        let pid = std::process::id();
        Self { pid, start_ticks: exec::supervise::start_ticks(pid).unwrap_or(0) }
    }

    pub(crate) fn is_alive(self) -> bool {
        exec::supervise::is_alive(self.pid, self.start_ticks)
    }
}

/// The directory of one operation.
///
/// These files are created atomically, in order: `request.json`, `runner.json`, `agent.json` (the
/// agent's PID) and `result.json`.
#[derive(Clone, Debug)]
pub(crate) struct OperationDir {
    directory: PathBuf,
}

impl OperationDir {
    pub(crate) fn at(directory: PathBuf) -> Self {
        Self { directory }
    }

    pub(crate) fn of(paths: &Paths, call_id: i64) -> Self {
        Self::at(paths.operations().join(call_id.to_string()))
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    /// Creates the directory and writes the request. Only root can read the directory, because
    /// parameters may contain passwords.
    ///
    /// # Errors
    /// Fails if the directory already exists, because it may hold the result of a different
    /// request.
    pub(crate) fn create(&self, request: &Request) -> io::Result<()> {
        let mut directory = fs::DirBuilder::new();
        directory.mode(0o700);
        match directory.create(&self.directory) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                directory.recursive(true).create(&self.directory)?;
            }
            created => created?,
        }
        write_json(&self.directory.join("request.json"), request)
    }

    pub(crate) fn request(&self) -> io::Result<Option<Request>> {
        read_json(&self.directory.join("request.json"))
    }

    /// Records that the process `runner` executes this directory's operation. Returns `false` if a
    /// process has already claimed the operation, so that it runs only once.
    pub(crate) fn claim(&self, runner: Runner) -> io::Result<bool> {
        let draft = self.directory.join(format!("runner.{}", runner.pid));
        write_json(&draft, &runner)?;
        let claimed = fs::hard_link(&draft, self.directory.join("runner.json"));
        fs::remove_file(&draft)?;
        match claimed {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn runner(&self) -> io::Result<Option<Runner>> {
        read_json(&self.directory.join("runner.json"))
    }

    pub(crate) fn record_agent_pid(&self, pid: u32) -> io::Result<()> {
        let start_ticks = exec::supervise::start_ticks(pid).unwrap_or(0);
        write_json(&self.directory.join("agent.json"), &Runner { pid, start_ticks })
    }

    pub(crate) fn agent(&self) -> io::Result<Option<Runner>> {
        read_json(&self.directory.join("agent.json"))
    }

    pub(crate) fn finish(&self, finished: &Finished) -> io::Result<()> {
        write_json(&self.directory.join("result.json"), finished)
    }

    pub(crate) fn result(&self) -> io::Result<Option<Finished>> {
        read_json(&self.directory.join("result.json"))
    }

    /// Renames the directory of an unreadable operation so that its call ID can be reused.
    pub(crate) fn set_aside(&self) -> io::Result<()> {
        let mut name = self.directory.file_name().unwrap_or_default().to_owned();
        name.push(".unreadable");
        let aside = Self::at(self.directory.with_file_name(name));
        aside.discard()?;
        fs::rename(&self.directory, aside.directory)
    }

    /// Removes the directory. Succeeds if it does not exist.
    pub(crate) fn discard(&self) -> io::Result<()> {
        match fs::remove_dir_all(&self.directory) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}

/// Returns the operations left by a previous executor, sorted by call ID.
pub(crate) fn leftover_operations(paths: &Paths) -> io::Result<Vec<(i64, OperationDir)>> {
    let entries = match fs::read_dir(paths.operations()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut calls = Vec::new();
    for entry in entries {
        let entry = entry?;
        if let Some(call_id) = entry.file_name().to_str().and_then(|name| name.parse().ok()) {
            calls.push((call_id, OperationDir::at(entry.path())));
        }
    }
    calls.sort_by_key(|(call_id, _)| *call_id);
    Ok(calls)
}

/// Stores a resource's start parameters, or deletes them if `started` is `None`.
pub(crate) fn store_start_parameters(
    paths: &Paths,
    resource: &ResourceId,
    started: Option<&Started>,
) -> io::Result<()> {
    let state = started.map(|started| (resource, &started.agent, &started.parameters));
    store_for_resource(&paths.started(), resource, state)
}

/// Writes the file of a resource in `directory`, or deletes it if `state` is `None`.
fn store_for_resource(
    directory: &Path,
    resource: &ResourceId,
    state: Option<impl Serialize>,
) -> io::Result<()> {
    let file = directory.join(file_name(resource));
    match state {
        Some(state) => {
            fs::DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
            write_json(&file, &state)
        }
        None => match fs::remove_file(file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        },
    }
}

/// Returns the contents of the files in `directory`. Unreadable files are logged and skipped.
fn read_all<T: DeserializeOwned>(directory: &Path) -> Vec<T> {
    let Ok(entries) = fs::read_dir(directory) else { return Vec::new() };
    let mut all = Vec::new();
    for entry in entries.flatten() {
        match read_json::<T>(&entry.path()) {
            Ok(state) => all.extend(state),
            Err(error) => tracing::warn!("cannot read {}: {error}", entry.path().display()),
        }
    }
    all
}

/// Returns the start parameters stored by previous executors.
pub(crate) fn stored_start_parameters(paths: &Paths) -> Vec<(ResourceId, Started)> {
    let stored = read_all(&paths.started()).into_iter();
    let mut all: Vec<(ResourceId, Started)> = stored
        .map(|(resource, agent, parameters)| (resource, Started { agent, parameters }))
        .collect();
    all.sort_by(|a, b| a.0.cmp(&b.0));
    all
}

/// Stores the role of a resource that needs a ticket, or deletes it if `holder` is `None`.
pub(crate) fn store_holder(
    paths: &Paths,
    resource: &ResourceId,
    holder: Option<&Holder>,
) -> io::Result<()> {
    store_for_resource(&paths.holders(), resource, holder)
}

/// Returns the roles that previous executors have stored.
pub(crate) fn stored_holders(paths: &Paths) -> Vec<Holder> {
    read_all(&paths.holders())
}

/// Returns the resources that an executor has started or found in this boot and has not stopped.
/// Fence devices are left out, because they have no running service.
pub fn unstopped_resources(paths: &Paths) -> BTreeSet<ResourceId> {
    let calls = leftover_operations(paths).unwrap_or_default().into_iter();
    let operations = calls.filter_map(|(_, call)| Some(call.request().ok()??.operation));
    let starting = operations.filter(|one| matches!(one.action, Start | MigrateFrom));
    let started = stored_start_parameters(paths).into_iter().map(|(id, one)| (id, one.agent));
    started
        .chain(starting.map(|one| (one.resource, one.agent)))
        .filter(|(_, agent)| agent.class != "stonith")
        .map(|(id, _)| id)
        .collect()
}

/// Stores the newest DC election term seen, so that a restarted executor still rejects commands
/// from an older DC.
pub(crate) fn store_authority(paths: &Paths, authority: Authority) -> io::Result<()> {
    write_json(&paths.authority(), &authority)
}

/// Returns the DC election term that an earlier executor has stored, if any.
pub(crate) fn stored_authority(paths: &Paths) -> io::Result<Option<Authority>> {
    read_json(&paths.authority())
}

/// Stores the grants of the tickets. After an error there are none, because outdated grants could
/// end before their renewal does.
pub(crate) fn store_grants(paths: &Paths, grants: &SavedGrants) -> io::Result<()> {
    write_json(&paths.grants(), grants).inspect_err(|_| drop(fs::remove_file(paths.grants())))
}

/// Returns the grants that an earlier executor has stored, if any.
pub(crate) fn stored_grants(paths: &Paths) -> io::Result<Option<SavedGrants>> {
    read_json(&paths.grants())
}

/// Returns a safe file name for a resource. IDs come from the CIB, so unusual characters are
/// percent-encoded.
fn file_name(resource: &ResourceId) -> String {
    let mut name = String::new();
    for byte in resource.as_str().bytes() {
        if byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b':') {
            name.push(char::from(byte));
        } else {
            name.push_str(&format!("%{byte:02x}"));
        }
    }
    name.push_str(".json");
    name
}

fn write_json(path: &Path, value: &impl Serialize) -> io::Result<()> {
    files::replace(path, &serde_json::to_vec(value)?, FileOptions::RUNTIME)
}

fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
    }
}

/// Returns the system-wide monotonic clock in milliseconds.
pub(crate) fn monotonic_ms() -> u64 {
    clock_ms(ClockId::CLOCK_MONOTONIC)
}

/// Returns the time for the state machine. It includes suspensions, in which a grant runs out too.
pub(crate) fn uptime() -> Monotonic {
    Monotonic(clock_ms(ClockId::CLOCK_BOOTTIME))
}

fn clock_ms(clock: ClockId) -> u64 {
    let now = nix::time::clock_gettime(clock).map(std::time::Duration::from).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paths::Paths;

    #[test]
    fn an_unreadable_operation_is_set_aside_with_its_result() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths { run: root.path().into(), ..Paths::default() };
        let call = OperationDir::of(&paths, 1);
        fs::create_dir_all(call.directory()).unwrap();
        fs::write(call.directory().join("request.json"), "of another version").unwrap();
        fs::write(call.directory().join("result.json"), "{}").unwrap();
        let left = leftover_operations(&paths).unwrap();
        let [(1, unreadable)] = left.as_slice() else { panic!("{left:?}") };
        assert!(unreadable.request().is_err());
        unreadable.set_aside().unwrap();
        assert!(leftover_operations(&paths).unwrap().is_empty());
        assert_eq!(call.result().unwrap(), None);
    }
}
