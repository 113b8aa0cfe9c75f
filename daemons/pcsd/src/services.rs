//! Controls the cluster services on this host, through systemd if it is PID 1 and through pcsd's
//! own supervisor otherwise.

use std::time::Duration;

use model::Paths;
use pcs::cluster::protocol::ServiceState;
use pcs::cluster::sbd_settings::SbdService;
use pcs::cluster::service::{Service, ServiceAction};

use crate::error::RequestError;
use crate::external::ExternalServices;
use crate::sbd_daemon::SbdDaemon;
use crate::store::{self, PUBLIC, StoreError};
use crate::supervisor::Supervisor;
use crate::supervisor::core::Daemon;
use crate::systemd::{EXECUTOR_UNIT, PCSD_UNIT, SBD_UNIT, Systemd, UNIT};

/// The number of attempts to start the cluster at boot. Together they last about a minute, which is
/// enough for the network to come up.
const AUTOSTART_ATTEMPTS: u32 = 12;
const AUTOSTART_PAUSE: Duration = Duration::from_secs(5);

/// The number of requests to leave. Together they outlast the restart of a node daemon.
const LEAVE_ATTEMPTS: u32 = 25;
const LEAVE_PAUSE: Duration = Duration::from_millis(200);

/// Asks the node daemon to leave the cluster. If it dies meanwhile, its successor is asked, because
/// the stop of the unit would cancel the restart and abandon the resources.
async fn ask_to_leave(systemd: &Systemd, paths: &Paths, all: bool) {
    for attempt in 1..=LEAVE_ATTEMPTS {
        let states = systemd.states(&[UNIT]).await.unwrap_or_default();
        if !states.values().any(|state| state.running || state.starting) {
            return;
        }
        match crate::node_daemon::leave(&paths.node_socket(), all).await {
            Ok(()) => return,
            Err(error) if attempt == LEAVE_ATTEMPTS => {
                tracing::warn!("cannot ask the node daemon to leave the cluster: {error}");
            }
            Err(_) => tokio::time::sleep(LEAVE_PAUSE).await,
        }
    }
}

/// Clears the runtime state of an earlier boot, which a restarted container keeps.
fn forget_former_boot(paths: &Paths) -> Result<(), StoreError> {
    let kernel = std::fs::read_to_string("/proc/sys/kernel/random/boot_id");
    let (Ok(kernel), Some(ticks)) = (kernel, exec::supervise::start_ticks(1)) else {
        return Ok(());
    };
    let (file, init) = (paths.run_dir().join("init"), format!("{} {ticks}", kernel.trim()));
    let is_stale = store::read_text(&file)?.is_some_and(|former| former != init);
    if is_stale && !crate::stored_log::is_in_use(paths) {
        store::remove(&paths.run_dir())?;
    }
    std::fs::create_dir_all(paths.run_dir())
        .map_err(|source| StoreError::Write { path: paths.run_dir(), source })?;
    store::write(&file, init.as_bytes(), PUBLIC)
}

/// The service manager of this host.
#[derive(Clone, Debug)]
pub(crate) enum Services {
    /// systemd is PID 1.
    Systemd(Systemd),
    /// pcsd supervises the daemons itself.
    Supervised(Supervisor, SbdDaemon, ExternalServices),
}

impl Services {
    /// Detects this host's service manager and adopts daemons that are already running.
    ///
    /// # Errors
    /// Fails if the runtime directory cannot be used.
    pub(crate) fn find(paths: &Paths) -> Result<Self, StoreError> {
        // This is the same check as in sd_booted(3).
        if paths.at("/run/systemd/system").is_dir() {
            return Ok(Self::Systemd(Systemd::default()));
        }
        forget_former_boot(paths)?;
        let program = exec::own_program()
            .map_err(|source| StoreError::Read { path: "/proc/self/exe".into(), source })?;
        let sbd = SbdDaemon::new(paths.clone(), program.clone());
        sbd.take_over();
        let external = ExternalServices::new(paths.clone(), program.clone());
        let resumed = external.clone();
        tokio::spawn(async move { resumed.resume().await });
        let supervisor = Supervisor::launch(paths.clone(), program)?;
        Ok(Self::Supervised(supervisor, sbd, external))
    }

    /// Starts the cluster on this host and waits until its daemons are ready.
    pub(crate) async fn start(&self) -> Result<(), String> {
        match self {
            Self::Systemd(systemd) => match systemd.run(&["start", UNIT]).await {
                Ok(_) => Ok(()),
                Err(error) => {
                    let states = systemd.states(&[UNIT]).await.unwrap_or_default();
                    let note = states.into_values().next().and_then(|state| state.note);
                    Err(note.unwrap_or(error))
                }
            },
            Self::Supervised(supervisor, sbd, _) => {
                let stops = supervisor.stops();
                sbd.start().await?;
                if supervisor.stops() != stops {
                    sbd.stop().await;
                    return Err("the cluster was stopped meanwhile".to_owned());
                }
                supervisor.start().await
            }
        }
    }

    /// Leaves the cluster and stops its daemons. `all` means that every node is being stopped, and
    /// `force` kills the daemons.
    pub(crate) async fn stop(&self, paths: &Paths, all: bool, force: bool) -> Result<(), String> {
        match self {
            Self::Systemd(systemd) if force => systemd.kill().await,
            Self::Systemd(systemd) => {
                // Ask the node daemon to leave before stopping its unit, because `systemctl stop`
                // cannot tell it that every node is being stopped.
                ask_to_leave(systemd, paths, all).await;
                systemd.run(&["stop", UNIT, EXECUTOR_UNIT]).await.map(drop)
            }
            Self::Supervised(supervisor, sbd, _) => {
                supervisor.stop(all, force).await?;
                sbd.stop().await;
                Ok(())
            }
        }
    }

    /// Sets whether the cluster starts at boot.
    pub(crate) async fn enable(&self, paths: &Paths, enabled: bool) -> Result<(), String> {
        match self {
            Self::Systemd(systemd) => {
                let verb = if enabled { "enable" } else { "disable" };
                systemd.run(&[verb, UNIT]).await.map(drop)
            }
            Self::Supervised(..) => {
                let marker = paths.pcsd_autostart();
                let noted = if enabled {
                    let text =
                        "pcsd starts the cluster when it starts; see 'pcs cluster disable'\n";
                    store::write(&marker, text.as_bytes(), PUBLIC)
                } else {
                    store::remove(&marker).map(drop)
                };
                noted.map_err(|error| model::with_causes(&error))
            }
        }
    }

    /// Sets whether sbd starts with the cluster.
    pub(crate) async fn enable_sbd(&self, enabled: bool) -> Result<(), String> {
        match self {
            Self::Systemd(systemd) => {
                let verb = if enabled { "enable" } else { "disable" };
                systemd.run(&[verb, SBD_UNIT]).await.map(drop)
            }
            Self::Supervised(_, sbd, _) => {
                sbd.enable(enabled).map_err(|error| model::with_causes(&error))
            }
        }
    }

    /// Carries out an action on a daemon of another package. With systemd, `pcs` runs `systemctl`
    /// itself.
    pub(crate) async fn control(&self, unit: &str, verb: &str) -> Result<(), RequestError> {
        let (Some(service), Some(action)) = (Service::named(unit), ServiceAction::named(verb))
        else {
            return Err(RequestError::Invalid(format!(
                "pcsd cannot '{verb}' the service '{unit}'"
            )));
        };
        match self {
            // Only a remote node's executor is controlled from another host.
            Self::Systemd(systemd) if service == Service::Remote => {
                systemd.run(&[verb, unit]).await.map(drop).map_err(RequestError::Host)
            }
            Self::Systemd(_) => Err(RequestError::Refused(format!(
                "systemd manages {service} on this host, use 'systemctl {action} {service}'"
            ))),
            Self::Supervised(.., external) => external.control(&service, action).await,
        }
    }

    /// Returns whether sbd is enabled and running.
    ///
    /// # Errors
    /// Fails if systemd cannot be queried.
    pub(crate) async fn sbd(&self, paths: &Paths) -> Result<SbdService, String> {
        let running = sbd::process_id(paths).is_some();
        let enabled = match self {
            Self::Systemd(systemd) => {
                systemd.states(&[SBD_UNIT]).await?.into_values().any(|state| state.enabled)
            }
            Self::Supervised(_, sbd, _) => sbd.is_enabled(),
        };
        Ok(SbdService { installed: true, enabled, running })
    }

    /// Starts the cluster if it is enabled and the host has no systemd.
    ///
    /// A freshly booted host may not have its addresses yet, so a failed start is retried for a
    /// while. A stop request ends the retries.
    pub(crate) async fn autostart(&self, paths: &Paths) {
        let Self::Supervised(supervisor, ..) = self else { return };
        for _ in 0..AUTOSTART_ATTEMPTS {
            if !paths.pcsd_autostart().exists() || supervisor.stops() > 0 {
                return;
            }
            match self.start().await {
                Ok(()) => {
                    tracing::info!("started the cluster, because it is enabled at boot");
                    return;
                }
                Err(reason) => {
                    tracing::error!("the cluster is enabled at boot but did not start: {reason}")
                }
            }
            tokio::time::sleep(AUTOSTART_PAUSE).await;
        }
    }

    /// Returns a message naming a daemon that has been signalled to stop but has not exited, if
    /// there is one.
    pub(crate) async fn pending_exit(&self) -> Option<String> {
        let Self::Supervised(supervisor, ..) = self else { return None };
        let status = supervisor.status().await.ok()?;
        let mut daemons = Daemon::ALL.into_iter().zip(status.daemons);
        let (daemon, _) = daemons.find(|(_, state)| state.ending)?;
        Some(format!("'systole {}' was asked to exit, but is still running", daemon.program()))
    }

    /// Returns the daemon states under the traditional service names `corosync`, `pacemaker` and
    /// `pcsd`.
    ///
    /// # Errors
    /// Fails if systemd cannot be queried or pcsd is shutting down.
    pub(crate) async fn states(
        &self,
        paths: &Paths,
    ) -> Result<[(&'static str, ServiceState); 3], String> {
        let version = Some(env!("CARGO_PKG_VERSION").to_owned());
        let service = ServiceState { installed: true, version, ..ServiceState::default() };
        let (daemon, executor, enabled, pcsd_enabled, notes) = match self {
            Self::Systemd(systemd) => {
                let mut states = systemd.states(&[UNIT, EXECUTOR_UNIT, PCSD_UNIT]).await?;
                let [daemon, executor, pcsd] = [UNIT, EXECUTOR_UNIT, PCSD_UNIT]
                    .map(|unit| states.remove(unit).unwrap_or_default());
                (
                    daemon.running,
                    executor.running,
                    daemon.enabled,
                    pcsd.enabled,
                    [None, daemon.note],
                )
            }
            Self::Supervised(supervisor, ..) => {
                let status = supervisor.status().await?;
                let [executor, daemon] = status.daemons;
                let [executor_note, daemon_note] = status.notes;
                let notes = [executor.error.or(executor_note), daemon.error.or(daemon_note)];
                let enabled = paths.pcsd_autostart().exists();
                (daemon.running, executor.running, enabled, false, notes)
            }
        };
        let [executor_note, daemon_note] = notes;
        Ok([
            (
                "corosync",
                ServiceState {
                    enabled,
                    running: daemon,
                    note: daemon_note,
                    start_failure: status::start_failure::StartFailure::read(paths),
                    ..service.clone()
                },
            ),
            (
                "pacemaker",
                ServiceState {
                    enabled,
                    running: daemon && executor,
                    note: executor_note,
                    ..service.clone()
                },
            ),
            ("pcsd", ServiceState { enabled: pcsd_enabled, running: true, ..service }),
        ])
    }
}

/// Returns the state of `pacemaker_remote` if it runs. It has the node daemon's socket on a host
/// without a cluster.
pub(crate) async fn remote_executor(paths: &Paths) -> Option<(&'static str, ServiceState)> {
    let running = !paths.corosync_conf().exists()
        && tokio::net::UnixStream::connect(paths.node_socket()).await.is_ok();
    let state = ServiceState { installed: true, running, ..ServiceState::default() };
    running.then_some(("pacemaker_remote", state))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use model::Paths;

    use super::{ExternalServices, SbdDaemon, Services, Supervisor};

    #[test]
    fn a_restarted_container_is_a_new_boot() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let boot = || {
            super::forget_former_boot(&paths).unwrap();
            exec::boot_id(&paths.boot_id()).unwrap()
        };
        let first = boot();
        assert_eq!(boot(), first);
        std::fs::write(paths.run_dir().join("init"), "former").unwrap();
        assert_ne!(boot(), first);
    }

    #[tokio::test]
    async fn a_cluster_that_is_stopped_while_it_starts_with_the_host_stays_stopped() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let (marker, begun) = (paths.pcsd_autostart(), root.path().join("begun"));
        for directory in [marker.parent().unwrap(), &paths.run_dir()] {
            std::fs::create_dir_all(directory).unwrap();
        }
        std::fs::write(&marker, "").unwrap();
        // Replace both daemons with a script that never reports that it is ready.
        let program = root.path().join("daemon");
        let script = format!("#!/bin/sh\necho $1 >> {}\nexec sleep 600\n", begun.display());
        exec::files::write_program(&program, script).unwrap();
        let count = || std::fs::read_to_string(&begun).unwrap_or_default().lines().count();
        let sbd = SbdDaemon::new(paths.clone(), program.clone());
        let external = ExternalServices::new(paths.clone(), program.clone());
        let supervisor = Supervisor::launch(paths.clone(), program).unwrap();
        let services = Services::Supervised(supervisor, sbd, external);
        let stopped_early = async {
            while count() < 2 {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            services.stop(&paths, false, true).await
        };
        let ((), stopped) = tokio::join!(services.autostart(&paths), stopped_early);
        stopped.unwrap();
        assert_eq!(count(), 2);
    }
}
