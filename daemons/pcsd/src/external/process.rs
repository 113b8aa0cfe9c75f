//! Starts, adopts and ends the process of an external service.

use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::SocketAddr;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use exec::files::{FileOptions, Owner};
use exec::supervise::{is_alive, start_ticks};
use model::Paths;
use nix::unistd::User;
use pcs::cluster::service::Service;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use tokio::net::UnixDatagram;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;

use crate::error::RequestError;
use crate::store::{self, PUBLIC};
use crate::supervisor::watch_exit;

/// The time after which a daemon that has not reported its readiness counts as started.
const READY_TIMEOUT: Duration = Duration::from_secs(20);

/// The same for boothd, which never reports it. It exits within this time if its configuration is
/// wrong.
const BOOTH_READY_TIMEOUT: Duration = Duration::from_secs(1);

/// The information that is needed to start the daemons on this host.
#[derive(Clone, Debug)]
pub(super) struct Launcher {
    paths: Paths,
    own_program: PathBuf,
}

/// A running daemon.
#[derive(Debug)]
pub(super) struct Process {
    pidfd: OwnedFd,
    exit: Exit,
}

#[derive(Debug)]
enum Exit {
    Child(Child),
    /// The channel closes when the adopted process exits.
    Adopted(oneshot::Receiver<()>),
}

impl Launcher {
    pub(super) fn new(paths: Paths, own_program: PathBuf) -> Self {
        Self { paths, own_program }
    }

    pub(super) fn paths(&self) -> &Paths {
        &self.paths
    }

    /// Returns the directory with the process ID and start time of each service that should run.
    pub(super) fn pid_dir(&self) -> PathBuf {
        self.paths.run_dir().join("services")
    }

    fn pid_file(&self, service: &Service) -> PathBuf {
        self.pid_dir().join(service.to_string())
    }

    fn recorded(&self, service: &Service) -> Option<(u32, u64)> {
        let text = store::read_text(&self.pid_file(service)).ok()??;
        let (pid, started) = text.trim().split_once(' ')?;
        Some((pid.parse().ok()?, started.parse().ok()?))
    }

    pub(super) fn is_running(&self, service: &Service) -> bool {
        self.recorded(service).is_some_and(|(pid, started)| is_alive(pid, started))
    }

    /// Removes the pid file, so that the next pcsd does not restart the service.
    pub(super) fn forget(&self, service: &Service) {
        if let Err(error) = store::remove(&self.pid_file(service)) {
            tracing::warn!("{}", model::with_causes(&error));
        }
    }

    /// Returns the daemon that an earlier pcsd started, if it still runs.
    pub(super) fn adopt(&self, service: &Service) -> Option<Process> {
        let (pid, started) = self.recorded(service)?;
        let pidfd = open_pidfd(pid).ok()?;
        // Check the start time with the pidfd open, in case the pid was reused.
        if !is_alive(pid, started) {
            return None;
        }
        let (sender, exited) = oneshot::channel();
        watch_exit(pidfd.try_clone().ok()?, service.program(), move || drop(sender)).ok()?;
        tracing::info!("{service} is still running (process {pid}); pcsd supervises it again");
        Some(Process { pidfd, exit: Exit::Adopted(exited) })
    }

    pub(super) fn find_program(&self, service: &Service) -> Result<PathBuf, RequestError> {
        if *service == Service::Remote {
            return Ok(self.own_program.clone());
        }
        let (program, package) = (service.program(), service.package());
        let search_path = exec::agent_environment().remove("PATH").unwrap_or_default();
        let mut candidates = search_path.split(':').map(|place| self.paths.at(place).join(program));
        candidates.find(|path| path.is_file()).ok_or_else(|| {
            RequestError::Refused(format!(
                "'{program}' is not installed on this host; it comes with the package {package}"
            ))
        })
    }

    /// Starts the daemon and waits until it is ready.
    pub(super) async fn start(&self, service: &Service) -> Result<Process, RequestError> {
        let io_failed = |error: std::io::Error| RequestError::Host(error.to_string());
        let mut command = self.command(service)?;
        let log_path = self.paths.pcsd_log().with_file_name(format!("{service}.log"));
        let log = exec::log::open(&log_path, FileOptions::RUNTIME).map_err(io_failed)?;
        let log_start = log.metadata().map_err(io_failed)?.len();
        let (socket, socket_name) = notify_socket().map_err(io_failed)?;
        command.env(exec::notify::SOCKET_VARIABLE, socket_name).current_dir("/");
        command.stdin(Stdio::null()).stdout(log.try_clone().map_err(io_failed)?).stderr(log);
        // Use a separate process group, so that a Ctrl-C for pcsd does not reach the daemon.
        let mut child = command.process_group(0).spawn().map_err(io_failed)?;
        let pid = child.id().unwrap_or_default();
        let pidfd = open_pidfd(pid).map_err(io_failed)?;
        let record = format!("{pid} {}\n", start_ticks(pid).unwrap_or_default());
        if let Err(error) = store::write(&self.pid_file(service), record.as_bytes(), PUBLIC) {
            tracing::warn!("a new pcsd cannot adopt {service}: {}", model::with_causes(&error));
        }
        let timeout = match service {
            Service::Qnetd | Service::Remote => READY_TIMEOUT,
            Service::Booth(_) => BOOTH_READY_TIMEOUT,
        };
        tokio::select! {
            _ = tokio::time::timeout(timeout, ready(&socket)) => {}
            status = child.wait() => {
                let log = std::fs::read(&log_path).unwrap_or_default();
                let new = usize::try_from(log_start).ok().and_then(|start| log.get(start..));
                let new = String::from_utf8_lossy(new.unwrap_or_default());
                let last_line = new.lines().map(str::trim).rfind(|line| !line.is_empty());
                let status = status.map_err(io_failed)?.to_string();
                let cause = last_line.map_or(status, str::to_owned);
                return Err(RequestError::Host(format!("{cause} (see {})", log_path.display())));
            }
        }
        Ok(Process { pidfd, exit: Exit::Child(child) })
    }

    /// Returns the command of the service's systemd unit.
    fn command(&self, service: &Service) -> Result<Command, RequestError> {
        let program = self.find_program(service)?;
        match service {
            Service::Remote => {
                let mut command = Command::new(program);
                command.arg0(service.program());
                Ok(command)
            }
            Service::Booth(name) => {
                let mut command = Command::new(program);
                command.args(["daemon", "-S", "-c", name]);
                Ok(command)
            }
            Service::Qnetd => {
                let mut command = match self.prepare_qnetd()? {
                    Some(user) => {
                        let mut command = Command::new(&self.own_program);
                        command.args(["as-user", user]).arg(program);
                        command
                    }
                    None => Command::new(program),
                };
                command.arg("-f").args(self.qnetd_options()?.split_whitespace());
                Ok(command)
            }
        }
    }

    /// Creates the runtime directory of corosync-qnetd, and returns the user who owns it. Returns
    /// `None` if the daemon has to run as pcsd's user.
    fn prepare_qnetd(&self) -> Result<Option<&'static str>, RequestError> {
        let directory = self.paths.at("/run/corosync-qnetd");
        exec::files::make_directory(&directory, 0o770, Owner::Writer).map_err(|error| {
            RequestError::Host(format!("cannot create '{}': {error}", directory.display()))
        })?;
        let name = admin::qnetd::USER;
        let Ok(Some(user)) = User::from_name(name) else { return Ok(None) };
        // This fails in a user namespace that does not map the user.
        Ok(nix::unistd::chown(&directory, Some(user.uid), Some(user.gid)).ok().map(|()| name))
    }

    fn qnetd_options(&self) -> Result<String, RequestError> {
        let mut options = String::new();
        for path in self.paths.settings("corosync-qnetd") {
            let text = store::read_text(&path)?.unwrap_or_default();
            for (_, name, value) in exec::pacemaker::assignments(&text) {
                if name == "COROSYNC_QNETD_OPTIONS" {
                    value.clone_into(&mut options);
                }
            }
        }
        Ok(options)
    }
}

impl Process {
    /// Waits for the exit. The status of an adopted process is unknown.
    pub(super) async fn wait(&mut self) -> Option<ExitStatus> {
        match &mut self.exit {
            Exit::Child(child) => child.wait().await.ok(),
            Exit::Adopted(exited) => {
                let _closed = exited.await;
                None
            }
        }
    }

    /// Sends `signal` and waits for the exit. Kills the process after `timeout`.
    pub(super) async fn end(mut self, signal: Signal, timeout: Duration) {
        for signal in [signal, Signal::KILL] {
            // The signal cannot be sent if the process has just exited.
            let _sent = pidfd_send_signal(&self.pidfd, signal);
            if tokio::time::timeout(timeout, self.wait()).await.is_ok() {
                return;
            }
        }
    }
}

fn open_pidfd(pid: u32) -> std::io::Result<OwnedFd> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    Ok(pidfd_open(pid.ok_or(std::io::ErrorKind::NotFound)?, PidfdFlags::NONBLOCK)?)
}

/// Opens a socket for `sd_notify` and returns its name. An abstract socket needs no permissions, so
/// a daemon of any user can write to it.
fn notify_socket() -> std::io::Result<(UnixDatagram, String)> {
    let random = admin::hosts::new_uuid().map_err(std::io::Error::other)?;
    let name = format!("systole-notify-{random}");
    let address = SocketAddr::from_abstract_name(&name)?;
    let socket = std::os::unix::net::UnixDatagram::bind_addr(&address)?;
    socket.set_nonblocking(true)?;
    Ok((UnixDatagram::from_std(socket)?, format!("@{name}")))
}

/// Waits for the message that the daemon is ready.
async fn ready(socket: &UnixDatagram) {
    let mut buffer = [0; 4096];
    while let Ok(length) = socket.recv(&mut buffer).await {
        if buffer[..length].split(|byte| *byte == b'\n').any(|line| line == b"READY=1") {
            return;
        }
    }
}
