//! Tests conflicts, queries, waiting and interruption of POSIX locks between hosts.

use std::time::{Duration, Instant};

use super::setup::MOUNT_POINT;
use super::testbed::{Testbed, WORKLOAD};
use crate::kernels::Job;
use crate::kernels::failure;
use lab::LabError;
use lab::console::pause;

/// The time for which a conflicting request must keep waiting.
const OBSERVATION_TIME: Duration = Duration::from_secs(2);

/// A process that holds a lock or waits for it.
#[derive(Debug)]
struct Holder {
    host: usize,
    job: Job,
}

impl Holder {
    /// Starts a process that requests `lock`, which is a kind, an offset and a length.
    fn start(testbed: &mut Testbed, host: usize, lock: &str) -> Result<Self, LabError> {
        let line = format!("{WORKLOAD} hold {MOUNT_POINT}/locks {lock} wait");
        let holder = Self { host, job: testbed.hosts[host].start(&line)? };
        holder.wait_for(testbed, "\n")?;
        Ok(holder)
    }

    fn output(&self, testbed: &Testbed) -> String {
        testbed.hosts[self.host].job_output(&self.job)
    }

    fn wait_for(&self, testbed: &Testbed, text: &str) -> Result<(), LabError> {
        let began = Instant::now();
        while !self.output(testbed).contains(text) {
            testbed.keep_waiting(began, &format!("{text:?} from `{}`", self.job.line))?;
        }
        Ok(())
    }

    /// Checks that the process has printed nothing but its ID.
    fn check_waits(&self, testbed: &Testbed) -> Result<(), LabError> {
        let output = self.output(testbed);
        if output.lines().count() == 1 {
            return Ok(());
        }
        Err(failure(format!("`{}` did not wait:\n{output}", self.job.line)))
    }

    /// Kills the process and waits until it is gone.
    fn kill(self, testbed: &mut Testbed) -> Result<(), LabError> {
        let output = self.output(testbed);
        let process = output.lines().next().unwrap_or_default();
        testbed.run(self.host, &format!("kill {process}"))?;
        testbed.until(self.host, &format!("! test -e /proc/{process}"))
    }
}

pub(super) fn check(testbed: &mut Testbed) -> Result<(), LabError> {
    let query = format!("{WORKLOAD} query {MOUNT_POINT}/locks 9 10 29 30");
    let attempt = |lock: &str| format!("{WORKLOAD} hold {MOUNT_POINT}/locks {lock} try");
    let writer = Holder::start(testbed, 0, "write 10 20")?;
    writer.wait_for(testbed, "granted")?;
    testbed.expect(1, &query, "free\nwrite 10+20\nwrite 10+20\nfree\n")?;
    testbed.expect(2, &attempt("read 29 5"), "refused\n")?;
    testbed.expect(2, &attempt("write 0 10"), "granted\n")?;
    // If this request outlives its process, it is granted first and blocks the readers.
    let interrupted = Holder::start(testbed, 1, "write 10 20")?;
    let readers = [Holder::start(testbed, 2, "read 9 2")?, Holder::start(testbed, 1, "read 29 2")?];
    pause(OBSERVATION_TIME);
    for holder in readers.iter().chain([&interrupted]) {
        holder.check_waits(testbed)?;
    }
    interrupted.kill(testbed)?;
    writer.kill(testbed)?;
    for reader in &readers {
        reader.wait_for(testbed, "granted")?;
    }
    testbed.expect(0, &query, "read 9+2\nread 9+2\nread 29+2\nread 29+2\n")?;
    testbed.expect(0, &attempt("read 0 0"), "granted\n")?;
    for reader in readers {
        reader.kill(testbed)?;
    }
    // The kernel does not wait for the release of a closed file's locks.
    testbed.until(0, &format!("{} | grep -q granted", attempt("write 0 0")))?;
    testbed.say("POSIX locks conflict, wait, are found and are interrupted across hosts");
    Ok(())
}
