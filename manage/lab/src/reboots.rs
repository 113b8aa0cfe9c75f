//! The program `reboot` of the lab's hosts, and the thread that carries out its requests.
//!
//! A host cannot boot itself, so the program leaves a file in the host's directory. A thread outside
//! the hosts then cuts the power, boots the host and starts pcsd. The owner of the lab may meanwhile
//! wait for a command on another host.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use exec::files::{self, FileOptions};

use crate::console::{out, pause};
use crate::error::{LabError, io_error};
use crate::hosts::Host;

/// The interval between polls for new requests.
const INTERVAL: Duration = Duration::from_millis(50);

/// The script needs the host's own directory, so it does nothing outside a host.
const SCRIPT: &str = r#"#!/bin/sh
# Cuts the power of this host of a lab, which then boots again.
exec touch "@LAB@/$(uname -n)/reboot"
"#;

/// Writes the program `reboot` into the directory `tools`, which comes first in the hosts' `PATH`.
pub(crate) fn install_program(lab: &Path, tools: &Path) -> Result<(), LabError> {
    let path = tools.join("reboot");
    fs::write(&path, SCRIPT.replace("@LAB@", &lab.display().to_string()))
        .and_then(|()| fs::set_permissions(&path, fs::Permissions::from_mode(0o755)))
        .map_err(io_error(format!("write {}", path.display())))
}

/// Asks for the boot of a host that the power switch has switched off.
pub(crate) fn switch_on(lab: &Path, host: &str) {
    // The request must appear with its text, because an empty one is dropped if the host is off.
    let request = lab.join(host).join("reboot");
    // After a failure the host stays off, which the scenario notices.
    let _requested = files::replace(&request, b"switched on", FileOptions::RUNTIME);
}

/// A service that reboots hosts at their request until it is dropped.
#[derive(Debug)]
pub(crate) struct Reboots {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Shared {
    hosts: Vec<Entry>,
    has_ended: AtomicBool,
}

#[derive(Debug)]
struct Entry {
    /// The file that exists from the request until the host is back.
    request: PathBuf,
    count: AtomicU32,
}

impl Reboots {
    /// Starts the service. `after_boot` starts the programs of a host that has booted.
    pub(crate) fn serve(
        lab: &Path,
        hosts: &[Host],
        after_boot: impl Fn(&Host) -> Result<(), LabError> + Send + 'static,
    ) -> Self {
        let entry = |host: &Host| Entry {
            request: lab.join(host.name()).join("reboot"),
            count: AtomicU32::new(0),
        };
        let entries = hosts.iter().map(entry).collect();
        let shared = Arc::new(Shared { hosts: entries, has_ended: AtomicBool::new(false) });
        let mut hosts: Vec<Host> = hosts.iter().map(Host::share).collect();
        let state = Arc::clone(&shared);
        let thread = std::thread::spawn(move || {
            while !state.has_ended.load(Ordering::Relaxed) {
                for (host, entry) in hosts.iter_mut().zip(&state.hosts) {
                    if entry.request.exists() {
                        entry.carry_out(host, &after_boot);
                    }
                }
                pause(INTERVAL);
            }
        });
        Self { shared, thread: Some(thread) }
    }

    /// Returns `true` if the host has requested a reboot and is not back yet.
    pub(crate) fn is_pending(&self, number: usize) -> bool {
        self.shared.hosts[number].request.exists()
    }

    /// Returns the number of the host's completed requests.
    pub(crate) fn count(&self, number: usize) -> u32 {
        self.shared.hosts[number].count.load(Ordering::SeqCst)
    }
}

impl Entry {
    fn carry_out(&self, host: &mut Host, after_boot: impl Fn(&Host) -> Result<(), LabError>) {
        // A host that has lost its power since its own request stays off.
        let is_up = host.is_up();
        if is_up || fs::metadata(&self.request).is_ok_and(|request| request.len() > 0) {
            let ended = if is_up { host.crash() } else { Ok(()) };
            match ended.and_then(|()| host.boot()).and_then(|()| after_boot(host)) {
                Ok(()) => {
                    self.count.fetch_add(1, Ordering::SeqCst);
                }
                Err(error) => {
                    out(&format!("{} cannot reboot: {}", host.name(), model::with_causes(&error)));
                }
            }
        }
        let _gone_already = fs::remove_file(&self.request);
    }
}

impl Drop for Reboots {
    fn drop(&mut self) {
        self.shared.has_ended.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread cannot be reported from `drop`.
            let _ended = thread.join();
        }
    }
}
