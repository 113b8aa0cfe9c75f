//! Starts, asks and stops the `dlm_controld` of this host. All functions block.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind, Read as _};
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::{Signal, kill_process};
use socket2::{Domain, SockAddr, Socket, Type};

pub use exec::dlm::kernel_lockspaces;
use exec::dlm::{Control, Daemon};
use model::Paths;

use crate::core::link::Cluster;
use crate::core::refresh::{Outcome, Refresh, TIMEOUT_MS, Volume};
use crate::core::report::Pause;
pub use crate::shell::error::ControlError;
use crate::shell::narration::log_error;
use crate::shell::process::{self, Role};
use crate::shell::refresh as refresher;
pub use crate::shell::settings::SettingsError;
use crate::shell::settings::{Options, Settings};
use crate::shell::status::Detail;
pub use crate::shell::status::Status;

const RETRY_INTERVAL: Duration = Duration::from_millis(10);

/// The time for one attempt at a refresh, and for beginning new ones. udev allows for both.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(TIMEOUT_MS + 10_000);

/// The interval at which a stop repeats its signal. The daemon logs each one that it ignores.
const SIGNAL_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the daemon's state, or `None` if it does not run. Waits for a worker that is restarting.
pub fn status(paths: &Paths, timeout: Duration) -> Result<Option<Status>, ControlError> {
    ask(paths, Detail::Lockspaces, timeout)
}

/// Returns the same as [`status`], and the POSIX locks.
pub fn status_with_plocks(
    paths: &Paths,
    timeout: Duration,
) -> Result<Option<Status>, ControlError> {
    ask(paths, Detail::Plocks, timeout)
}

fn ask(paths: &Paths, detail: Detail, timeout: Duration) -> Result<Option<Status>, ControlError> {
    let deadline = Instant::now() + timeout;
    loop {
        let left = deadline.saturating_duration_since(Instant::now()).max(RETRY_INTERVAL);
        match read(&detail.socket(paths), left).map(|bytes| serde_json::from_slice(&bytes)) {
            Ok(Ok(status)) => return Ok(Some(status)),
            // A response ends early if the worker dies.
            Ok(Err(error)) if !error.is_eof() => {
                return Err(ControlError::Failed(format!(
                    "cannot understand dlm_controld, which may run another version: {error}"
                )));
            }
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                return Err(ControlError::Denied);
            }
            _ if !is_running(paths) => return Ok(None),
            _ if Instant::now() >= deadline => return Err(ControlError::Unresponsive),
            _ => process::sleep(RETRY_INTERVAL),
        }
    }
}

fn read(path: &Path, timeout: Duration) -> io::Result<Vec<u8>> {
    let mut socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    // The timeout for writing also limits the connection.
    socket.set_write_timeout(Some(timeout))?;
    socket.set_read_timeout(Some(timeout))?;
    socket.connect(&SockAddr::unix(path)?)?;
    let mut bytes = Vec::new();
    socket.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Refreshes a volume on all nodes that share its group, and returns the outcome on each by name.
pub fn refresh(paths: &Paths, volume: &Volume) -> Result<BTreeMap<String, Outcome>, ControlError> {
    request_refresh(paths, &Refresh { volume: volume.clone(), sectors: None })
}

/// Gives the other nodes the size that a volume has on this node, and returns the outcome on each.
///
/// udev discards the output of its programs, so an error also goes to the kernel's log.
pub fn report_resize(
    paths: &Paths,
    volume: &Volume,
) -> Result<BTreeMap<String, Outcome>, ControlError> {
    let result = match refresher::sectors(paths, volume) {
        Ok(None) => Ok(BTreeMap::new()),
        Ok(sectors) => request_refresh(paths, &Refresh { volume: volume.clone(), sectors }),
        Err(error) => Err(error.into()),
    };
    result.inspect_err(|error| {
        let text = format!(
            "volume {volume} may have its old size on other nodes ({error}). Run 'dlm_tool refresh \
             {volume}' before you grow the file system"
        );
        log_error(paths, &text);
    })
}

/// Repeats the request if the worker restarts.
fn request_refresh(
    paths: &Paths,
    request: &Refresh,
) -> Result<BTreeMap<String, Outcome>, ControlError> {
    let deadline = Instant::now() + REFRESH_TIMEOUT;
    let failed = |reason: String| {
        ControlError::Failed(format!("cannot refresh volume {}: {reason}", request.volume))
    };
    loop {
        match refresher::ask(paths, request, REFRESH_TIMEOUT) {
            Ok(response) => return response.map_err(|rejection| failed(rejection.to_string())),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                return Err(ControlError::Denied);
            }
            _ if !is_running(paths) => return Err(failed("dlm_controld is not running".into())),
            _ if Instant::now() >= deadline => return Err(ControlError::Unresponsive),
            _ => process::sleep(RETRY_INTERVAL),
        }
    }
}

/// Returns `true` if the worker or its keeper runs. Only root can see them.
pub fn is_running(paths: &Paths) -> bool {
    [Role::Keeper, Role::Worker].iter().any(|role| role.holder(paths).is_some())
}

/// The daemon of this program, as its resource agent controls it.
#[derive(Clone, Copy, Debug)]
pub struct Builtin;

impl Control for Builtin {
    fn kernel_has_module(&self, paths: &Paths) -> bool {
        kernel_has_module(paths)
    }

    fn check_settings(&self, paths: &Paths, arguments: &[String]) -> Result<(), ControlError> {
        check_settings(paths, arguments)
            .map_err(|error| ControlError::Configuration(error.to_string()))
    }

    fn is_running(&self, paths: &Paths) -> bool {
        is_running(paths)
    }

    fn status(&self, paths: &Paths, timeout: Duration) -> Result<Option<Daemon>, ControlError> {
        Ok(status(paths, timeout)?.map(summary))
    }

    fn start(&self, program: &Path, arguments: &[String]) -> Result<(), ControlError> {
        process::spawn(&mut Role::Keeper.command(program, arguments)).map(drop)
    }

    fn stop(&self, paths: &Paths, timeout: Duration) -> Result<(), ControlError> {
        if signal_until_gone(paths, Signal::TERM, SIGNAL_INTERVAL, timeout)? {
            return Ok(());
        }
        let lockspaces = kernel_lockspaces(paths)?;
        Err(if lockspaces.is_empty() {
            ControlError::Unresponsive
        } else {
            ControlError::InUse(lockspaces)
        })
    }

    fn kill(&self, paths: &Paths, timeout: Duration) -> Result<(), ControlError> {
        let is_gone = signal_until_gone(paths, Signal::KILL, RETRY_INTERVAL, timeout)?;
        is_gone.then_some(()).ok_or(ControlError::Unresponsive)
    }
}

fn summary(status: Status) -> Daemon {
    let memberships = status.cluster.map(|Cluster { table, me, boot, .. }| {
        let logged = table.lockspaces().keys();
        let joined = logged.filter(|name| table.instance(name, me, boot).is_some());
        let all: BTreeSet<_> = joined.chain(status.report.lockspaces.keys()).collect();
        all.into_iter().cloned().collect()
    });
    let lockspaces = status.report.lockspaces.into_iter();
    let expelled = lockspaces.filter(|(_, one)| one.pause == Some(Pause::Expelled));
    Daemon {
        has_keeper: status.keeper.is_some(),
        is_ready: status.is_ready,
        problem: status.problem,
        expelled: expelled.map(|(name, _)| name).collect(),
        memberships,
    }
}

/// Signals the daemon at each `interval`. Returns `false` if it still runs after `timeout`.
fn signal_until_gone(
    paths: &Paths,
    signal: Signal,
    interval: Duration,
    timeout: Duration,
) -> Result<bool, ControlError> {
    if paths.dlm_dir().read_dir().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        return Err(ControlError::Denied);
    }
    let mut signal_at = Instant::now();
    let deadline = signal_at + timeout;
    // The keeper passes SIGTERM on, and must be killed before the worker.
    while let Some(pid) = Role::Keeper.holder(paths).or_else(|| Role::Worker.holder(paths)) {
        if Instant::now() >= signal_at {
            let _already_gone = kill_process(pid, signal);
            signal_at = Instant::now() + interval;
        }
        if Instant::now() >= deadline {
            return Ok(false);
        }
        process::sleep(RETRY_INTERVAL);
    }
    Ok(true)
}

/// Returns `true` if the running kernel has the lock manager. Does not load the module.
pub fn kernel_has_module(paths: &Paths) -> bool {
    crate::shell::module::is_available(paths)
}

/// Checks the daemon's arguments together with `/etc/dlm/dlm.conf`.
pub fn check_settings(paths: &Paths, arguments: &[String]) -> Result<(), SettingsError> {
    Settings::load(paths, &Options::parse(arguments)?).map(drop)
}
