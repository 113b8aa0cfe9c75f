//! Two servers with a power switch, and a client.

use std::fs;
use std::path::Path;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use crate::kernels::{
    COMMAND_TIMEOUT, Hardware, KernelHost, POLL_INTERVAL, boot_all_with, failure, run_on,
    select_kernel,
};
use lab::console::{note, out, pause};
use lab::power::PowerSwitch;
use lab::{LabError, io_error};

/// The numbers of the hosts `ser1` and `ser2`.
pub(super) const SERVERS: [usize; 2] = [0, 1];

/// The number of the host `ser3`.
pub(super) const CLIENT: usize = 2;

/// The hosts, which boot the system that has Pacemaker.
#[derive(Debug)]
pub(super) struct Testbed {
    pub(super) hosts: Vec<KernelHost>,
    _switch: PowerSwitch,
    /// The name of each host that the power switch has fenced.
    fencings: Receiver<String>,
    began: Instant,
}

impl Testbed {
    pub(super) fn boot(system: &Path, has_new_kernel: bool) -> Result<Self, LabError> {
        let (lab, began) = (lab::enter::directory(), Instant::now());
        let kernel = select_kernel(system, has_new_kernel)?;
        let (sender, fencings) = mpsc::channel();
        let switch = PowerSwitch::install(&lab, move |host| {
            let _testbed_is_gone = sender.send(host.to_owned());
        })?;
        out(&format!("booting two servers and a client in {}", lab.display()));
        let hardware = Hardware { kernel, memory_megabytes: 700, shared_disks: Vec::new() };
        let hosts = boot_all_with(3, &system.join("original"), &lab, &hardware)?;
        Ok(Self { hosts, _switch: switch, fencings, began })
    }

    pub(super) fn name(&self, host: usize) -> String {
        self.hosts[host].name().to_owned()
    }

    /// Prints a line with the seconds since the start of the test.
    pub(super) fn say(&self, text: &str) {
        out(&format!("{:>4} s  {text}", self.began.elapsed().as_secs()));
    }

    /// Puts a file into `/lab` of a host.
    pub(super) fn give(&self, host: usize, name: &str, text: &str) -> Result<(), LabError> {
        let written = fs::write(self.hosts[host].shared().join(name), text);
        written.map_err(io_error(format!("give {name} to a host")))
    }

    /// Returns the complete lines of a file in `/lab` of a host.
    pub(super) fn lines(&self, host: usize, name: &str) -> Vec<String> {
        let bytes = fs::read(self.hosts[host].shared().join(name)).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        lines.map(str::to_owned).collect()
    }

    /// Runs a script in `/root` of a host, and returns its output. Each command must succeed.
    pub(super) fn run(&mut self, host: usize, script: &str) -> Result<String, LabError> {
        Ok(self.run_on(&[host], script)?.concat())
    }

    /// Like [`Self::run`], on several hosts at once.
    pub(super) fn run_on(
        &mut self,
        hosts: &[usize],
        script: &str,
    ) -> Result<Vec<String>, LabError> {
        run_on(&mut self.hosts, hosts, &format!("set -e\ncd /root\n{script}"))
    }

    /// Repeats a command until it succeeds.
    pub(super) fn until(&mut self, host: usize, line: &str) -> Result<(), LabError> {
        self.run(host, &format!("until {line}; do sleep 1; done")).map(drop)
    }

    /// Runs a command that must succeed and print `expected`, apart from white space around it.
    pub(super) fn expect(
        &mut self,
        host: usize,
        line: &str,
        expected: &str,
    ) -> Result<(), LabError> {
        let output = self.run(host, line)?;
        if output.trim() == expected.trim() {
            return Ok(());
        }
        let reason = format!("{} printed\n{output}\ninstead of\n{expected}", self.name(host));
        Err(LabError::Command { command: line.to_owned(), reason })
    }

    /// Polls on this machine, which does not slow the hosts, until `find` returns a value.
    pub(super) fn wait_for<T>(
        &self,
        awaited: &str,
        find: impl Fn() -> Option<T>,
    ) -> Result<T, LabError> {
        let began = Instant::now();
        while began.elapsed() < COMMAND_TIMEOUT {
            if let Some(found) = find() {
                return Ok(found);
            }
            pause(5 * POLL_INTERVAL);
        }
        Err(failure(format!("waited {} s in vain for {awaited}", COMMAND_TIMEOUT.as_secs())))
    }

    /// Checks that exactly `expected` has been fenced since the last call.
    pub(super) fn check_fencing(&self, expected: Option<usize>) -> Result<(), LabError> {
        let mut fenced: Vec<String> = self.fencings.try_iter().collect();
        fenced.dedup();
        let expected = Vec::from_iter(expected.map(|host| self.name(host)));
        if fenced == expected {
            return Ok(());
        }
        Err(failure(format!("the fenced hosts are {fenced:?} instead of {expected:?}")))
    }

    /// Copies the journals out of the servers that still answer, and prints their state.
    pub(super) fn save_logs(&mut self) {
        let line = "journalctl --no-pager -o short-precise > /lab/journal; tail -n 40 /lab/journal; \
                    cat /proc/drbd; timeout 20 crm_mon -1 --inactive";
        for host in SERVERS {
            let host = &mut self.hosts[host];
            if !host.is_off() {
                let output = host.run(line, Duration::from_secs(60));
                let text = output.map_or_else(|error| error.to_string(), |output| output.stdout);
                let logs = host.shared();
                note(&format!("--- {}, with logs in {}\n{text}", host.name(), logs.display()));
            }
        }
    }
}

/// Returns the number of the other server.
pub(super) fn peer(server: usize) -> usize {
    1 - server
}
