//! Supervises corosync-qnetd, booth arbitrators and the executor of a remote node on a host without
//! systemd.
//!
//! The daemons outlive pcsd, and the next pcsd adopts them.

mod process;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::Paths;
use pcs::cluster::service::{Service, ServiceAction};
use rustix::process::Signal;
use tokio::net::UnixStream;
use tokio::sync::{Mutex, oneshot};
use tokio::task::JoinHandle;

use self::process::{Launcher, Process};
use crate::error::RequestError;
use crate::store::{self, PUBLIC};

/// The directory with a marker file for each service that starts with pcsd.
const ENABLED_DIR: &str = "/var/lib/pcsd/enabled-services";

/// The control socket of a running corosync-qnetd.
const QNETD_SOCKET: &str = "/run/corosync-qnetd/corosync-qnetd.sock";

/// The first and the longest delay before a restart. The delay doubles with each failed attempt.
const RESTART_DELAY_FIRST: Duration = Duration::from_millis(250);
const RESTART_DELAY_MAX: Duration = Duration::from_secs(10);

/// The time between SIGTERM and SIGKILL.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// The same for the executor of a remote node, which waits until its resources have moved.
const REMOTE_STOP_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// The supervisor of the daemons of other packages. Cloning it is cheap.
#[derive(Clone, Debug)]
pub(crate) struct ExternalServices {
    launcher: Launcher,
    supervised: Arc<Mutex<BTreeMap<Service, Supervision>>>,
}

/// The task that keeps one service running.
#[derive(Debug)]
struct Supervision {
    /// Makes the task end the daemon with this signal.
    stop: oneshot::Sender<Signal>,
    task: JoinHandle<()>,
}

impl ExternalServices {
    /// Creates the supervisor. `own_program` is `systole`, which switches to a daemon's user.
    pub(crate) fn new(paths: Paths, own_program: PathBuf) -> Self {
        Self { launcher: Launcher::new(paths, own_program), supervised: Arc::default() }
    }

    /// Adopts the daemons of an earlier pcsd, and starts those that crashed in the meantime. After
    /// a boot, starts the enabled services.
    pub(crate) async fn resume(&self) {
        let mut supervised = self.supervised.lock().await;
        let pid_dir = self.launcher.pid_dir();
        // The directory is cleared at boot. While it exists, a stopped service stays stopped.
        let directory = if pid_dir.exists() { pid_dir } else { self.enabled_dir() };
        for service in services_in(&directory) {
            let process = match self.launcher.adopt(&service) {
                Some(process) => Some(process),
                None => self.launcher.start(&service).await.inspect_err(log_failure(&service)).ok(),
            };
            supervised.insert(service.clone(), self.supervise(service, process));
        }
    }

    /// Carries out an action. A start returns when the daemon is ready, a stop when it has exited.
    pub(crate) async fn control(
        &self,
        service: &Service,
        action: ServiceAction,
    ) -> Result<(), RequestError> {
        let marker = self.enabled_dir().join(service.to_string());
        match action {
            ServiceAction::Start => self.start(service).await?,
            ServiceAction::Stop => self.stop(service, Signal::TERM).await?,
            ServiceAction::Kill => self.stop(service, Signal::KILL).await?,
            ServiceAction::Enable => {
                self.launcher.find_program(service)?;
                store::write(&marker, b"pcsd starts this service after a boot\n", PUBLIC)?;
            }
            ServiceAction::Disable => drop(store::remove(&marker)?),
        }
        tracing::info!("{} {service}", action.participle());
        Ok(())
    }

    fn enabled_dir(&self) -> PathBuf {
        self.launcher.paths().at(ENABLED_DIR)
    }

    async fn start(&self, service: &Service) -> Result<(), RequestError> {
        let mut supervised = self.supervised.lock().await;
        if supervised.contains_key(service) && self.launcher.is_running(service) {
            return Ok(());
        }
        // A task that waits for its next attempt would start a second daemon.
        if let Some(earlier) = supervised.remove(service) {
            earlier.end(Signal::TERM).await;
        }
        let process = self.launcher.start(service).await;
        let process = process.inspect_err(|_| self.launcher.forget(service))?;
        supervised.insert(service.clone(), self.supervise(service.clone(), Some(process)));
        Ok(())
    }

    async fn stop(&self, service: &Service, signal: Signal) -> Result<(), RequestError> {
        let mut supervised = self.supervised.lock().await;
        if let Some(supervision) = supervised.remove(service) {
            supervision.end(signal).await;
        }
        let socket = self.launcher.paths().at(QNETD_SOCKET);
        if *service == Service::Qnetd && UnixStream::connect(socket).await.is_ok() {
            return Err(RequestError::Refused(
                "pcsd has not started it; stop it with 'service corosync-qnetd stop'".to_owned(),
            ));
        }
        Ok(())
    }

    fn supervise(&self, service: Service, process: Option<Process>) -> Supervision {
        let (stop, stopped) = oneshot::channel();
        let launcher = self.launcher.clone();
        let task = tokio::spawn(async move {
            keep_running(&launcher, &service, process, stopped).await;
            launcher.forget(&service);
        });
        Supervision { stop, task }
    }
}

impl Supervision {
    async fn end(self, signal: Signal) {
        // The task has already ended if the daemon exited cleanly.
        let _sent = self.stop.send(signal);
        let _ended = self.task.await;
    }
}

/// Restarts the daemon after each crash, until it exits cleanly or `stopped` completes.
async fn keep_running(
    launcher: &Launcher,
    service: &Service,
    mut process: Option<Process>,
    mut stopped: oneshot::Receiver<Signal>,
) {
    let mut delay = RESTART_DELAY_FIRST;
    let timeout = if *service == Service::Remote { REMOTE_STOP_TIMEOUT } else { STOP_TIMEOUT };
    loop {
        if let Some(mut running) = process.take() {
            tokio::select! {
                signal = &mut stopped => match signal {
                    Ok(signal) => return running.end(signal, timeout).await,
                    // pcsd exits. The daemon and its pid file stay for the next pcsd.
                    Err(_) => return std::future::pending().await,
                },
                exit = running.wait() => match exit {
                    Some(status) if status.success() => return tracing::info!("{service} has exited"),
                    Some(status) => tracing::error!("{service} has ended ({status}) and is restarted"),
                    None => tracing::error!("{service} has ended and is restarted"),
                },
            }
            delay = RESTART_DELAY_FIRST;
        }
        if tokio::time::timeout(delay, &mut stopped).await.is_ok() {
            return;
        }
        delay = (delay * 2).min(RESTART_DELAY_MAX);
        process = launcher.start(service).await.inspect_err(log_failure(service)).ok();
    }
}

fn log_failure(service: &Service) -> impl Fn(&RequestError) {
    move |error| tracing::error!("{service} did not start, and pcsd tries again: {error}")
}

/// Returns the services that have a file of their name in `directory`.
fn services_in(directory: &Path) -> Vec<Service> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| Service::named(entry.file_name().to_str()?)).collect()
}

#[cfg(test)]
mod tests;
