//! Gives the fencer priority over monitors at a fence device, which often allows only one login.
//!
//! The fencer runs in the node daemon and monitors run in the executor, so they coordinate through
//! two file locks per device. The kernel releases the locks when a process exits. An unusable lock
//! is skipped, because it must never prevent fencing.

use std::fs::{self, File, TryLockError};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use model::base_id;
use tokio::time::{sleep, timeout};

/// The pause between two attempts to take a lock.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The maximum time that the fencer waits for a monitor to end, in case the executor hangs.
const PREEMPT_TIMEOUT: Duration = Duration::from_secs(1);

/// The locks of one fence device on this host.
#[derive(Debug)]
pub struct DeviceLogin {
    /// Locked while the fencer uses the device or waits for it.
    fencer: PathBuf,
    /// Locked while a monitor uses the device.
    monitor: PathBuf,
}

impl DeviceLogin {
    /// Returns the locks of a device. `run` is the directory of the executor's socket.
    pub fn new(run: &Path, device: &str) -> Self {
        let name = base_id(device).replace('/', "_");
        let file = |user: &str| run.join("fence-devices").join(format!("{name}.{user}"));
        Self { fencer: file("fencer"), monitor: file("monitor") }
    }

    /// Aborts a running monitor and blocks new monitors until the returned file is dropped.
    pub async fn preempt(&self) -> Option<File> {
        let mut held = None;
        let both = async {
            held = lock(&self.fencer, File::try_lock_shared).await;
            lock(&self.monitor, File::try_lock_shared).await
        };
        if timeout(PREEMPT_TIMEOUT, both).await.is_err() {
            tracing::warn!(
                "the monitor of a fence device still holds {}; fencing does not wait for it any longer",
                self.monitor.display()
            );
        }
        held
    }

    /// Waits until the fencer is not using the device, then locks the device for a monitor.
    pub(crate) async fn begin_monitor(&self) -> Option<File> {
        let _free = lock(&self.fencer, File::try_lock).await;
        lock(&self.monitor, File::try_lock).await
    }

    /// Completes when the fencer requests the device.
    pub(crate) async fn preempted(&self) {
        let is_locked = |file: File| matches!(file.try_lock(), Err(TryLockError::WouldBlock));
        while !open(&self.fencer).is_some_and(is_locked) {
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn open(path: &Path) -> Option<File> {
    fs::create_dir_all(path.parent()?).ok()?;
    File::options().write(true).create(true).truncate(false).mode(0o600).open(path).ok()
}

async fn lock(path: &Path, try_lock: fn(&File) -> Result<(), TryLockError>) -> Option<File> {
    let file = open(path)?;
    loop {
        match try_lock(&file) {
            Ok(()) => return Some(file),
            Err(TryLockError::WouldBlock) => sleep(POLL_INTERVAL).await,
            Err(TryLockError::Error(_)) => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_fencer_ends_a_monitor_and_the_next_monitor_waits_for_it() {
        let run = tempfile::tempdir().unwrap();
        let login = DeviceLogin::new(run.path(), "ipmi");
        let monitor = login.begin_monitor().await.unwrap();
        assert!(timeout(POLL_INTERVAL * 3, login.preempted()).await.is_err());
        let end_monitor = async {
            login.preempted().await;
            drop(monitor);
        };
        let (fencer, ()) = tokio::join!(login.preempt(), end_monitor);
        assert!(timeout(POLL_INTERVAL * 3, login.begin_monitor()).await.is_err());
        drop(fencer);
        assert!(login.begin_monitor().await.is_some());
    }
}
