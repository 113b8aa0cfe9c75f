//! Checks that a replicated service keeps all acknowledged writes when any host is lost.

use std::collections::BTreeSet;
use std::process::{Child, Stdio};

use super::STEP_TIMEOUT;
use lab::cluster::Cluster;
use lab::{LabError, io_error};

/// The shell commands that write and read a service's data. They can run on any host.
#[derive(Clone, Copy, Debug)]
pub(super) struct DataCommands {
    /// The command that stores the number `$n`.
    pub(super) write: &'static str,
    /// The command that prints all stored numbers.
    pub(super) read: &'static str,
    /// A command that succeeds on a host that replicates from the promoted instance.
    pub(super) follows: &'static str,
}

/// A client that continuously writes numbers and records the acknowledged ones.
pub(super) struct Writer {
    data: DataCommands,
    host: usize,
    child: Child,
}

/// The file in which the test client records the numbers that the service has acknowledged as
/// stored.
const ACKNOWLEDGED_FILE: &str = "/run/trial-kept";

/// The file whose existence stops the test client that writes to the service.
const STOP_FILE: &str = "/run/trial-enough";

/// The number of writes that must be acknowledged before a fault, and again after it.
const WRITES_MIN: usize = 10;

impl Writer {
    /// Starts a client on `host` that writes numbers from `last + 1`.
    pub(super) fn start(
        cluster: &Cluster,
        data: DataCommands,
        host: usize,
        last: u32,
    ) -> Result<Self, LabError> {
        let line = format!(
            "rm -f {ACKNOWLEDGED_FILE} {STOP_FILE}; n={last}; while [ ! -e {STOP_FILE} ]; do n=$((n+1)); timeout 5 {} && \
             echo $n >> {ACKNOWLEDGED_FILE}; done",
            data.write
        );
        let mut command = cluster.command(host, &line)?;
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let child = command.spawn().map_err(io_error("start a client"))?;
        let writer = Self { data, host, child };
        writer.wait_for(cluster, WRITES_MIN)?;
        Ok(writer)
    }

    fn wait_for(&self, cluster: &Cluster, count: usize) -> Result<(), LabError> {
        let is_enough = |said: &lab::CommandOutput| said.stdout.lines().count() >= count;
        let line = format!("cat {ACKNOWLEDGED_FILE}");
        cluster.wait(self.host, STEP_TIMEOUT, "numbers to be kept", is_enough, &line)
    }

    /// Waits for more writes, stops the client, and checks that every acknowledged number is
    /// stored.
    pub(super) fn finish(mut self, cluster: &Cluster) -> Result<(), LabError> {
        let count =
            cluster.must(self.host, &format!("cat {ACKNOWLEDGED_FILE}"))?.stdout.lines().count();
        self.wait_for(cluster, count + WRITES_MIN)?;
        cluster.must(self.host, &format!("touch {STOP_FILE}"))?;
        self.child.wait().map_err(io_error("wait for a client"))?;
        let promised = cluster.must(self.host, &format!("cat {ACKNOWLEDGED_FILE}"))?.stdout;
        let held = cluster.must(self.host, self.data.read)?.stdout;
        let held: BTreeSet<&str> = held.lines().collect();
        let lost: Vec<&str> = promised.lines().filter(|number| !held.contains(number)).collect();
        if lost.is_empty() {
            return Ok(());
        }
        let reason = format!("these numbers were acknowledged and are lost: {}", lost.join(" "));
        Err(LabError::Command { command: self.data.read.to_owned(), reason })
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // Kill the client in case the test failed. Otherwise it has already exited, so ignore
        // errors.
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}
