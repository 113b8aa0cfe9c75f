//! Tells a remote node's sbd daemon what its [`Lease`] allows.
//!
//! The lease is also kept in a file for the next run of this program. Its times are those of the
//! boot clock, and a reboot removes the file.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use exec::files::{self, FileOptions};
use model::remote::{Armed, WatchdogCommand};
use model::remote_token::Timing;
use model::{Authority, Monotonic, Paths};
use sbd::core::ClusterState;
use sbd::report;

use crate::core::lease::{self, Lease};
use crate::core::promises::Promises;

/// The interval between reports to sbd.
pub(super) const REPORT_INTERVAL: Duration = Duration::from_millis(250);
/// The interval between requests for a lease.
const REQUEST_INTERVAL_MS: u64 = 1_000;
/// The longest wait for sbd to record that it was armed or disarmed.
const SBD_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The watchdog of this host. It does nothing if sbd does not run.
#[derive(Debug)]
pub(super) struct Watchdog {
    paths: Paths,
    lease: Lease,
    promises: Promises,
    next_request: Monotonic,
}

/// The contents of the [`lease_file`].
#[derive(Default, Serialize, Deserialize)]
struct Saved {
    lease: Lease,
    promises: Promises,
}

fn lease_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("remote-lease")
}

impl Watchdog {
    pub(super) fn new(paths: Paths) -> Self {
        let read =
            || serde_json::from_slice::<Saved>(&std::fs::read(lease_file(&paths)).ok()?).ok();
        let Saved { lease, promises } = read().unwrap_or_default();
        let lease = report::guard(&paths).map_or_else(Lease::default, |_| lease.resumed());
        Self { paths, lease, promises, next_request: Monotonic(0) }
    }

    /// Saves the lease of an armed watchdog. Otherwise, and after a failure, no older one remains.
    fn save(&self) {
        let file = lease_file(&self.paths);
        let write = || {
            let saved = Saved { lease: self.lease.clone(), promises: self.promises.clone() };
            files::replace(&file, &serde_json::to_vec(&saved)?, FileOptions::RUNTIME)
        };
        if !self.lease.is_armed() || write().is_err() {
            // The next run then waits for a grant. The file may not exist.
            drop(std::fs::remove_file(&file));
        }
    }

    pub(super) fn lease(&self) -> &Lease {
        &self.lease
    }

    /// Records that a router has connected, which is asked for a lease at once.
    pub(super) fn connected(&mut self, timing: Timing) {
        self.promises.set_timing(timing);
        self.next_request = Monotonic(0);
        self.save();
    }

    /// Returns the time for a new request for a lease, if one is due.
    pub(super) fn take_request(&mut self) -> Option<Monotonic> {
        let now = report::now();
        let is_due = self.lease.is_armed() && now >= self.next_request;
        is_due.then(|| self.next_request = now + REQUEST_INTERVAL_MS).map(|()| now)
    }

    pub(super) async fn handle(&mut self, command: WatchdogCommand) {
        match command {
            WatchdogCommand::Arm(authority) => self.arm(authority).await,
            WatchdogCommand::Disarm(authority) => {
                self.change(|lease| lease.disarm(authority)).await
            }
            WatchdogCommand::Grant(asked_at) => self.lease.grant(asked_at),
            WatchdogCommand::Refuse => self.lease.refuse(),
        }
        self.save();
        self.report();
    }

    /// Handles the grant of a visitor. The lease keeps the times of the last router, which the
    /// fencer allows for.
    pub(super) fn extend(&mut self, stamped_at: Monotonic) {
        self.lease.extend(stamped_at);
        self.save();
        self.report();
    }

    /// Disarms the watchdog of a node that leaves without any resource.
    pub(super) async fn release(&mut self) {
        self.change(Lease::release).await;
        self.save();
    }

    /// Returns what the cluster may rely on, in response to the request `by` to arm.
    pub(super) fn promise(&mut self, by: Authority) -> Option<Armed> {
        let times = self.plain_times_ms(self.promises.timing().token_ms);
        let (watchdog_ms, plain_ms) = times.filter(|_| self.lease.is_armed())?;
        let ends_after_ms = self.promises.give(plain_ms);
        self.save();
        Some(Armed { by, watchdog_ms, ends_after_ms })
    }

    /// Tells sbd until when this node was allowed to run. Without reports it resets the host.
    pub(super) fn report(&self) {
        if !self.lease.is_armed() {
            return;
        }
        let now = report::now();
        let valid = self.lease.last_valid(now, self.length_ms());
        let lost = || {
            ClusterState::Lost(
                "no cluster node with quorum has contacted this remote node in time".to_owned(),
            )
        };
        let (at, state) = match valid {
            Some(at) if at == now || self.length_ms() == 0 => (at, ClusterState::Healthy),
            Some(_) | None => (now, lost()),
        };
        // An sbd daemon that restarts misses a report.
        let _missed = report::send_state_at(&self.paths, at, &state);
    }

    /// Returns the length of a lease. With shared disks it is zero, because a fencing through a
    /// disk does not wait for it.
    fn length_ms(&self) -> u64 {
        self.promises.lease_ms(|token_ms| self.plain_times_ms(token_ms))
    }

    /// Returns the watchdog's timeout, and the longest time from the loss of the last connection
    /// until this host is down, if `remote-token` does not extend the lease.
    fn plain_times_ms(&self, token_ms: u64) -> Option<(u64, u64)> {
        let (watchdog_ms, ends_after_ms) = report::guard(&self.paths)?.times_ms(token_ms)?;
        Some((watchdog_ms, lease::length_ms(token_ms, watchdog_ms) + ends_after_ms))
    }

    async fn arm(&mut self, authority: Authority) {
        if !self.lease.is_armed() && sbd::process_id(&self.paths).is_none() {
            return;
        }
        self.lease.arm(report::now(), authority);
        let armed = async {
            while report::guard(&self.paths).is_none() {
                self.report();
                sleep(POLL_INTERVAL).await;
            }
        };
        if timeout(SBD_TIMEOUT, armed).await.is_err() {
            tracing::warn!("sbd does not respond, so the cluster cannot rely on this watchdog");
        }
    }

    /// Changes the lease, and tells sbd if that has disarmed the watchdog.
    async fn change(&mut self, change: impl FnOnce(&mut Lease)) {
        let was_armed = self.lease.is_armed();
        change(&mut self.lease);
        let disarmed = async {
            while !report::send_left(&self.paths) {
                sleep(POLL_INTERVAL).await;
            }
        };
        if was_armed && !self.lease.is_armed() && timeout(SBD_TIMEOUT, disarmed).await.is_err() {
            tracing::warn!("sbd does not respond, so it may reset this host unnecessarily");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The length of a lease with a token of 1 s and a watchdog of 5 s.
    const PLAIN_LENGTH_MS: u64 = 7_000;

    /// Returns the watchdog of a host whose sbd is relied on.
    fn guarded(root: &tempfile::TempDir) -> Watchdog {
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        std::fs::write(paths.run_dir().join("sbd-guard"), "5").unwrap();
        Watchdog::new(paths)
    }

    fn end_of_lease(watchdog: &Watchdog) -> Option<Monotonic> {
        watchdog.lease.last_valid(Monotonic(u64::MAX), watchdog.length_ms())
    }

    #[tokio::test]
    async fn the_next_run_continues_the_lease_to_the_same_end() {
        let root = tempfile::tempdir().unwrap();
        let mut watchdog = guarded(&root);
        assert_eq!(end_of_lease(&watchdog), None);
        watchdog.connected(Timing::of_token(1_000));
        watchdog.handle(WatchdogCommand::Grant(Monotonic(100))).await;
        assert_eq!(end_of_lease(&guarded(&root)), Some(Monotonic(100 + PLAIN_LENGTH_MS)));
        guarded(&root).extend(Monotonic(900));
        assert_eq!(end_of_lease(&guarded(&root)), Some(Monotonic(900 + PLAIN_LENGTH_MS)));
        watchdog.handle(WatchdogCommand::Refuse).await;
        assert_eq!(end_of_lease(&guarded(&root)), None);
    }

    #[test]
    fn a_longer_remote_token_is_promised_before_it_extends_the_lease() {
        let root = tempfile::tempdir().unwrap();
        let mut watchdog = guarded(&root);
        let timing = Timing { token_ms: 1_000, silence_ms: 31_000, recorded_ms: Some(16_500) };
        watchdog.connected(timing);
        assert_eq!(watchdog.promise(Authority::default()).unwrap().ends_after_ms, 46_500);
        assert_eq!(watchdog.length_ms(), PLAIN_LENGTH_MS);
        watchdog.connected(Timing { recorded_ms: Some(46_500), ..timing });
        assert_eq!(watchdog.length_ms(), PLAIN_LENGTH_MS + 30_000);
        assert_eq!(guarded(&root).length_ms(), PLAIN_LENGTH_MS + 30_000, "the next run has it");
    }
}
