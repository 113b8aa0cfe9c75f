//! The keeper, which holds the socket for uevents and restarts the worker.
//!
//! The kernel does not repeat a uevent, so the socket must outlive a worker. The keeper never opens
//! `/dev/dlm-monitor`, so the kernel stops all lockspaces when a worker dies.

use std::io;
use std::os::fd::{AsFd as _, OwnedFd};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout};
use rustix::process::{
    Pid, PidfdFlags, PidfdGetfdFlags, Signal, pidfd_getfd, pidfd_open, pidfd_send_signal,
};

use model::Paths;

use super::error::{ControlError, cannot};
use super::kernel::Kernel;
use super::process::{self, Claim, Renewal, Role};
use super::runtime_files::FileCheck;
use super::signals::{Order, Signals, timeout_until, wait};
use super::status::Detail;
use super::uevent::Uevents;

/// The number of consecutive short-lived workers that are replaced without a delay.
const IMMEDIATE_RESTARTS: u32 = 3;
const FIRST_DELAY: Duration = Duration::from_millis(100);
const LONGEST_DELAY: Duration = Duration::from_secs(5);
/// The lifetime from which a worker does not count as short-lived.
const STABLE_TIME: Duration = Duration::from_secs(2);

/// A running worker.
#[derive(Debug)]
struct Worker {
    pidfd: OwnedFd,
    /// `None` if an earlier keeper has started the worker.
    child: Option<Child>,
}

/// The keeper of a worker that has been ready once.
#[derive(Debug)]
pub(super) struct Keeper {
    paths: Paths,
    program: PathBuf,
    arguments: Vec<String>,
    is_foreground: bool,
    signals: Signals,
    /// `None` while an adopted worker has the only socket. A second one would repeat its uevents.
    uevents: Option<Uevents>,
    worker: Option<Worker>,
}

impl Keeper {
    /// Adopts the running worker, or starts one. The caller must have the keeper's role.
    pub(super) fn start(
        paths: &Paths,
        arguments: &[String],
        is_foreground: bool,
        signals: Signals,
    ) -> Result<Self, ControlError> {
        let program = exec::own_program().map_err(cannot("find this program"))?;
        let (paths, arguments) = (paths.clone(), arguments.to_vec());
        let mut keeper =
            Self { paths, program, arguments, is_foreground, signals, uevents: None, worker: None };
        keeper.provide_worker()?;
        Ok(keeper)
    }

    /// Keeps a worker running until one ends in order, or another keeper has taken over.
    pub(super) fn run(mut self, claim: &mut Claim) -> io::Result<()> {
        let mut failures = 0;
        loop {
            let began = Instant::now();
            if let Some(worker) = self.worker.take()
                && self.watch(worker, claim)?
            {
                return Ok(());
            }
            failures = if began.elapsed() < STABLE_TIME { failures + 1 } else { 0 };
            if self.is_stopped_within(delay(failures))? {
                return Ok(());
            }
            if let Err(error) = self.provide_worker() {
                tracing::error!("dlm_controld cannot start, and locking stays paused: {error}");
            }
        }
    }

    fn provide_worker(&mut self) -> Result<(), ControlError> {
        let open = |pid| pidfd_open(pid, PidfdFlags::empty()).map_err(cannot("watch dlm_controld"));
        if let Some(pidfd) = Role::Worker.holder(&self.paths).and_then(|pid| open(pid).ok()) {
            self.uevents = pidfd_getfd(&pidfd, 0, PidfdGetfdFlags::empty()).ok().map(Uevents);
            self.worker = Some(Worker { pidfd, child: None });
            tracing::info!("a new keeper watches the running dlm_controld");
            return Ok(());
        }
        let uevents = self.uevents.take().map_or_else(Uevents::open, Ok)?;
        let mut command = Role::Worker.command(&self.program, &self.arguments);
        command.stdin(self.uevents.insert(uevents).0.try_clone()?);
        if self.is_foreground {
            command.stderr(Stdio::inherit());
        }
        let child = process::spawn(&mut command)?;
        self.worker = Some(Worker { pidfd: open(Pid::from_child(&child))?, child: Some(child) });
        Ok(())
    }

    /// Waits for the end of a worker, and passes signals on to it. Returns `true` if it has
    /// stopped for good, or has another keeper.
    fn watch(&self, worker: Worker, claim: &mut Claim) -> io::Result<bool> {
        let mut check = FileCheck::begin(self.paths.dlm_dir());
        loop {
            let mut renewal = Renewal::Needless;
            if check.is_due() {
                check.run(|| {
                    renewal = claim.renew(&self.paths)?;
                    Ok(renewal == Renewal::Restored)
                });
            }
            if renewal == Renewal::Taken {
                tracing::warn!("dlm-keeper exits, because another one has replaced its lock file");
                return Ok(true);
            }
            let fds = [worker.pidfd.as_fd(), self.signals.as_fd()].into_iter().chain(check.fd());
            let mut polled: Vec<_> = fds.map(|fd| PollFd::new(fd, PollFlags::POLLIN)).collect();
            wait(&mut polled, timeout_until(check.due_at()))?;
            if polled[0].any() == Some(true) {
                break;
            }
            let has_deletion = polled.get(2).is_some_and(|fd| fd.any() == Some(true));
            drop(polled);
            if has_deletion {
                check.note_deletion();
            }
            let signal = match self.signals.take()? {
                Some(Order::Stop) => Signal::TERM,
                Some(Order::Restart) => Signal::USR1,
                None => continue,
            };
            let _already_gone = pidfd_send_signal(&worker.pidfd, signal);
        }
        let status = worker.child.map(|mut child| child.wait()).transpose()?;
        if let Some(status) = status.filter(|status| !status.success()) {
            tracing::warn!("dlm_controld has died ({status}); starting it again");
            return Ok(false);
        }
        // A worker removes its socket when it stops for good.
        Ok(!Detail::Lockspaces.socket(&self.paths).exists())
    }

    /// Waits for `time`. Returns `true` if the keeper may and should stop.
    fn is_stopped_within(&self, time: Duration) -> io::Result<bool> {
        let mut polled = [PollFd::new(self.signals.as_fd(), PollFlags::POLLIN)];
        wait(&mut polled, PollTimeout::try_from(time).unwrap_or(PollTimeout::MAX))?;
        Ok(self.signals.take()? == Some(Order::Stop)
            && Kernel::new(&self.paths).lockspaces()?.is_empty())
    }
}

/// Returns the time before the next start after this number of short-lived workers.
fn delay(failures: u32) -> Duration {
    failures.checked_sub(IMMEDIATE_RESTARTS + 1).map_or(Duration::ZERO, |doublings| {
        FIRST_DELAY.saturating_mul(2_u32.saturating_pow(doublings)).min(LONGEST_DELAY)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_repeated_failures_delay_a_restart() {
        let delays = [0, 3, 4, 5, u32::MAX].map(|failures| delay(failures).as_millis());
        assert_eq!(delays, [0, 0, 100, 200, 5000]);
    }
}
