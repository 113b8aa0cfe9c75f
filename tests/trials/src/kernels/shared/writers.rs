//! The writers on a shared file system, and the checks that must hold after each fault.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant, SystemTime};

use super::ledger::{self, Acknowledgement};
use super::setup::{FileSystem, MOUNT_POINT};
use super::testbed::{ALL, Testbed, WORKLOAD, others};
use crate::kernels::failure;
use lab::{LabError, io_error};

/// A host that has failed, and the evidence that is needed to follow its recovery.
#[derive(Debug)]
pub(super) struct Loss {
    host: usize,
    /// The time of the failure in milliseconds since 1970.
    time: u64,
    /// The text with which a kernel reports the replay of this host's journal.
    replay: String,
    /// The length of each host's kernel log before the failure.
    log_lengths: [usize; 3],
}

/// One writer on each host of a testbed.
#[derive(Debug)]
pub(super) struct Writers<'a> {
    pub(super) testbed: &'a mut Testbed,
    kind: FileSystem,
    /// The number of writers that each host has started.
    runs: [u32; 3],
    /// `true` if [`FileSystem::write_summary`] is called around each loss.
    writes_summaries: bool,
}

impl<'a> Writers<'a> {
    /// Starts the writers as soon as the file system is mounted.
    pub(super) fn start(testbed: &'a mut Testbed, kind: FileSystem) -> Result<Self, LabError> {
        testbed.run_on_all("rm -f /lab/acknowledged-* /lab/errors-*")?;
        let mut writers = Self { testbed, kind, runs: [0; 3], writes_summaries: true };
        writers.resume(&ALL)?;
        Ok(writers)
    }

    /// Leaves the summary of free space to the kernel, for a scenario that does not run `fsck`.
    pub(super) fn without_summaries(self) -> Self {
        Self { writes_summaries: false, ..self }
    }

    /// Starts a new writer on each of `hosts`, and checks that all three work.
    pub(super) fn resume(&mut self, hosts: &[usize]) -> Result<(), LabError> {
        for &host in hosts {
            self.runs[host] += 1;
            let name = self.name(host, self.runs[host]);
            let line = format!(
                "until grep -q ' {MOUNT_POINT} ' /proc/mounts; do sleep 0.5; done\n\
                 {WORKLOAD} append {MOUNT_POINT} {name} {host} 2>/lab/errors-{name}"
            );
            self.testbed.hosts[host].start(&line)?;
        }
        self.check()
    }

    /// Checks that all writers make progress, that each holds the lock that it took at its start,
    /// and that no host was fenced unexpectedly.
    pub(super) fn check(&mut self) -> Result<(), LabError> {
        self.wait_for_progress(&ALL)?;
        self.check_presence(&ALL)?;
        self.testbed.check_no_fencing()
    }

    /// Checks that exactly the writers of `hosts` hold their byte of the file `presence`.
    fn check_presence(&mut self, hosts: &[usize]) -> Result<(), LabError> {
        let held = |host| format!("write {host}+1\n");
        let expected =
            ALL.map(|host| if hosts.contains(&host) { held(host) } else { "free\n".into() });
        let line = format!("{WORKLOAD} query {MOUNT_POINT}/presence 0 1 2");
        self.testbed.expect(hosts[0], &line, &expected.concat())
    }

    /// Waits until the writers of `hosts` have each begun and acknowledged another record.
    pub(super) fn wait_for_progress(&mut self, hosts: &[usize]) -> Result<(), LabError> {
        let (before, began) = (ALL.map(|host| self.current(host).len()), Instant::now());
        for &host in hosts {
            let name = self.name(host, self.runs[host]);
            while self.current(host).len() < before[host] + 2 {
                let errors = self.read(host, &format!("errors-{name}"));
                if errors.ends_with('\n') {
                    return Err(failure(format!("the writer {name} has failed:\n{errors}")));
                }
                self.testbed.check_no_fencing()?;
                self.testbed.keep_waiting(began, &format!("a record of {name}"))?;
            }
        }
        Ok(())
    }

    /// Notes the state before a host fails.
    pub(super) fn prepare_loss(&mut self, host: usize) -> Result<Loss, LabError> {
        if self.writes_summaries {
            self.kind.write_summary(self.testbed, host)?;
        }
        let replay = self.kind.replay_message(&self.testbed.kernel_log(host));
        let replay = replay.ok_or_else(|| failure("the kernel log names no journal"))?;
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
        let log_lengths = ALL.map(|host| self.testbed.kernel_log(host).len());
        Ok(Loss { host, time: now.try_into().unwrap_or(u64::MAX), replay, log_lengths })
    }

    /// Returns a host whose kernel has logged `text` since a loss.
    pub(super) fn witness(&self, loss: &Loss, text: &str) -> Option<usize> {
        others(loss.host).into_iter().find(|&host| {
            let log = self.testbed.kernel_log(host);
            log.get(loss.log_lengths[host]..).is_some_and(|new| new.contains(text))
        })
    }

    /// Waits until a lost host is fenced, and checks that its journal is not replayed earlier.
    /// Until then, the writer of the host `paused` must acknowledge nothing.
    pub(super) fn wait_for_fencing(
        &mut self,
        loss: &Loss,
        paused: Option<usize>,
    ) -> Result<(), LabError> {
        let (name, began) = (self.testbed.name(loss.host), Instant::now());
        let before = paused.map(|host| self.current(host));
        loop {
            let is_replayed = self.is_replayed(loss);
            let has_written = paused.map(|host| self.current(host)) != before;
            if self.testbed.take_fencing(loss.host) {
                return Ok(());
            }
            if is_replayed {
                return Err(failure(format!("the journal of {name} was replayed before fencing")));
            }
            if has_written {
                return Err(failure(format!("a host has written before {name} was fenced")));
            }
            self.testbed.keep_waiting(began, &format!("the fencing of {name}"))?;
        }
    }

    /// Returns `true` if another host has replayed the journal of a lost host.
    pub(super) fn is_replayed(&self, loss: &Loss) -> bool {
        self.witness(loss, &loss.replay).is_some()
    }

    /// Waits until another host has replayed the journal of a lost host, and returns its name.
    pub(super) fn wait_for_replay(&mut self, loss: &Loss) -> Result<String, LabError> {
        let name = self.wait_for_log(loss, &loss.replay)?;
        if let Some(host) = self.witness(loss, &loss.replay).filter(|_| self.writes_summaries) {
            self.kind.write_summary(self.testbed, host)?;
        }
        Ok(name)
    }

    /// Waits until the kernel of another host has logged `text` since a loss, and returns its name.
    pub(super) fn wait_for_log(&self, loss: &Loss, text: &str) -> Result<String, LabError> {
        let began = Instant::now();
        loop {
            if let Some(host) = self.witness(loss, text) {
                return Ok(self.testbed.name(host));
            }
            self.testbed.keep_waiting(began, &format!("`{text}` in a kernel log"))?;
        }
    }

    /// Follows the recovery from the loss of one host until the other two write again, and returns
    /// the pause of their writers. The lost host stays off.
    pub(super) fn follow_recovery(&mut self, loss: &Loss) -> Result<Duration, LabError> {
        self.wait_for_fencing(loss, None)?;
        let (witness, survivors) = (self.wait_for_replay(loss)?, others(loss.host));
        self.wait_for_progress(&survivors)?;
        let times = survivors.iter().flat_map(|&host| self.current(host)).map(|record| record.time);
        let longest = ledger::longest_pause(times.collect(), loss.time);
        let longest = Duration::from_millis(longest.ok_or_else(|| failure("the clocks differ"))?);
        self.check_presence(&survivors)?;
        self.testbed.say(&format!(
            "  fenced; {witness} replayed the journal; the writers paused for {:.2} s",
            longest.as_secs_f64()
        ));
        Ok(longest)
    }

    /// Cuts the power of a host, follows the recovery, and returns the pause of the writers. The
    /// host stays off.
    pub(super) fn lose_power(&mut self, host: usize) -> Result<Duration, LabError> {
        let loss = self.prepare_loss(host)?;
        self.testbed.hosts[host].power_off();
        self.follow_recovery(&loss)
    }

    /// Boots a host that is off, and starts its next writer.
    pub(super) fn bring_back(&mut self, host: usize) -> Result<(), LabError> {
        self.testbed.switch_on(host)?;
        self.resume(&[host])
    }

    /// Cuts a host off from the others until it is fenced, and brings it back.
    ///
    /// The fencing is slow, so that the host still reaches the disk if the others recover early.
    pub(super) fn split(&mut self, host: usize) -> Result<(), LabError> {
        self.testbed.delay_fencing(true)?;
        let loss = self.prepare_loss(host)?;
        let partition = self.testbed.isolate(host)?;
        self.follow_recovery(&loss)?;
        partition.end()?;
        self.testbed.delay_fencing(false)?;
        self.bring_back(host)
    }

    /// Stops the writers of all hosts that have power.
    pub(super) fn stop(&mut self) -> Result<(), LabError> {
        let (hosts, wait) = (self.testbed.running(), format!("pgrep -f '^{WORKLOAD} append'"));
        let line = format!("touch /run/stop-writer; while {wait}; do sleep 0.1; done");
        self.testbed.run_on(&hosts, &format!("{line}; rm /run/stop-writer")).map(drop)
    }

    /// Stops the writers, and checks the file as each host that has power reads it.
    pub(super) fn finish(mut self) -> Result<(), LabError> {
        self.stop()?;
        let hosts = self.testbed.running();
        self.testbed.run_on(&hosts, &format!("cat {MOUNT_POINT}/records > /lab/records"))?;
        let mut acknowledged = BTreeMap::new();
        for host in ALL {
            for run in 1..=self.runs[host] {
                let last = self.acknowledgements(host, run).last().map_or(0, |last| last.number);
                acknowledged.insert(self.name(host, run), last);
            }
        }
        for host in hosts.into_iter().map(|host| &self.testbed.hosts[host]) {
            let file = fs::read(host.shared().join("records")).map_err(io_error("read records"))?;
            ledger::check(&String::from_utf8_lossy(&file), &acknowledged)
                .map_err(|damage| failure(format!("on {}: {damage}", host.name())))?;
        }
        self.testbed.say(&format!(
            "{} writers acknowledged {} records; none is lost or doubled",
            acknowledged.len(),
            acknowledged.values().sum::<u64>()
        ));
        self.testbed.check_no_fencing()
    }

    fn name(&self, host: usize, run: u32) -> String {
        format!("{}.{run}", self.testbed.name(host))
    }

    fn read(&self, host: usize, file: &str) -> String {
        fs::read_to_string(self.testbed.hosts[host].shared().join(file)).unwrap_or_default()
    }

    fn acknowledgements(&self, host: usize, run: u32) -> Vec<Acknowledgement> {
        let file = format!("acknowledged-{}", self.name(host, run));
        ledger::parse_acknowledgements(&self.read(host, &file))
    }

    /// Returns the acknowledgements of the newest writer of a host.
    fn current(&self, host: usize) -> Vec<Acknowledgement> {
        self.acknowledgements(host, self.runs[host])
    }
}
