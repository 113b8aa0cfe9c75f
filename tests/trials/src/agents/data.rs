//! A service that replicates its data must keep all that it has acknowledged, whichever host is lost.

use std::collections::BTreeSet;
use std::process::{Child, Stdio};

use super::PATIENCE;
use lab::cluster::Cluster;
use lab::hosts::{LabError, io_error};

/// How the data of a service are written and read. Each line can be typed on any host.
#[derive(Clone, Copy, Debug)]
pub(super) struct Data {
    /// Keeps the number `$n`.
    pub(super) write: &'static str,
    /// Prints the numbers that are kept.
    pub(super) read: &'static str,
    /// Succeeds on a host that copies what the promoted one writes.
    pub(super) follows: &'static str,
}

/// A client that goes on writing numbers, and notes those that were acknowledged.
pub(super) struct Writer {
    data: Data,
    host: usize,
    child: Child,
}

/// Where a client notes them.
const KEPT: &str = "/run/trial-kept";

/// Ends a client.
const ENOUGH: &str = "/run/trial-enough";

/// So many numbers must be kept before a fault, and again after it.
const SOME: usize = 10;

impl Writer {
    /// Begins to write on a host, with the number behind `last`.
    pub(super) fn start(
        cluster: &Cluster,
        data: Data,
        host: usize,
        last: u32,
    ) -> Result<Self, LabError> {
        let line = format!(
            "rm -f {KEPT} {ENOUGH}; n={last}; while [ ! -e {ENOUGH} ]; do n=$((n+1)); timeout 5 {} && \
             echo $n >> {KEPT}; done",
            data.write
        );
        let mut command = cluster.command(host, &line)?;
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let child = command.spawn().map_err(io_error("start a client"))?;
        let writer = Self { data, host, child };
        writer.wait_for(cluster, SOME)?;
        Ok(writer)
    }

    fn wait_for(&self, cluster: &Cluster, count: usize) -> Result<(), LabError> {
        let is_enough = |said: &lab::Said| said.stdout.lines().count() >= count;
        let line = format!("cat {KEPT}");
        cluster.wait(self.host, PATIENCE, "numbers to be kept", is_enough, &line)
    }

    /// Lets it write some more, ends it, and looks for all numbers that were acknowledged.
    pub(super) fn finish(mut self, cluster: &Cluster) -> Result<(), LabError> {
        let count = cluster.must(self.host, &format!("cat {KEPT}"))?.stdout.lines().count();
        self.wait_for(cluster, count + SOME)?;
        cluster.must(self.host, &format!("touch {ENOUGH}"))?;
        self.child.wait().map_err(io_error("wait for a client"))?;
        let promised = cluster.must(self.host, &format!("cat {KEPT}"))?.stdout;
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
        // it has ended, unless the trial has failed
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}
