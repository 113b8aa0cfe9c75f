//! Runs a hook under a helper process, the *runner*, that outlives pcsd.
//!
//! Each run has a file `KEY.call` in a runtime directory. That file is the runner's standard input,
//! so the runner holds its lock until it exits. The runner records the hook's process in `KEY.pid`
//! and the result in `KEY.result`. A pcsd of a later version may read all three.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::net::{IpAddr, ToSocketAddrs as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, ExitStatus, Stdio};

use exec::files::{self, FileOptions, Owner};
use model::Paths;
use nix::sys::stat::{Mode, umask};
use pcs::cluster::upkeep::HookState;
use serde::{Deserialize, Serialize};

use crate::store::{self, SECRET, StoreError};

/// The subcommand that starts the helper process that runs a hook.
pub const ROLE: &str = "hook-runner";

/// The search path of a hook.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The limits of the output in a failure, which the cluster stores and shows.
const TAIL_LINES_MAX: usize = 10;
const TAIL_BYTES_MAX: u64 = 2048;

/// The size at which the next run begins a new log. One former log is kept.
const LOG_BYTES_MAX: u64 = 16 << 20;

/// A function that starts a runner, given the path of its call file and that file with its lock.
pub(super) type Launcher = fn(&Paths, &Path, File) -> io::Result<()>;

/// The contents of `KEY.call`.
#[derive(Debug, Serialize, Deserialize)]
struct Call {
    name: String,
    program: PathBuf,
    log: PathBuf,
    /// The position in the log at which the output of this run begins.
    log_offset: u64,
}

impl Call {
    fn failure(&self, reason: String) -> HookState {
        let output = self.tail().unwrap_or_else(|error| format!("(cannot read the log: {error})"));
        HookState::Failed { reason, output, log: self.log.display().to_string() }
    }

    /// Returns the last lines of this run's output, without secrets and control characters.
    fn tail(&self) -> io::Result<String> {
        let mut log = File::open(&self.log)?;
        let start = log.metadata()?.len().saturating_sub(TAIL_BYTES_MAX).max(self.log_offset);
        log.seek(SeekFrom::Start(start))?;
        let mut bytes = Vec::new();
        log.take(TAIL_BYTES_MAX).read_to_end(&mut bytes)?;
        let text = String::from_utf8_lossy(&bytes);
        let lines: Vec<String> = text
            .split(['\n', '\r'])
            .filter(|line| !line.trim().is_empty())
            .map(|line| line.replace(char::is_control, " "))
            .collect();
        // The first line may have lost its beginning, and with it the sign of a secret.
        let is_cut = start > self.log_offset && lines.len() > 1;
        let skipped = lines.len().saturating_sub(TAIL_LINES_MAX).max(is_cut.into());
        Ok(model::secret::mask_text(&lines[skipped..].join("\n")))
    }
}

/// The files of one run of a hook.
#[derive(Clone, Debug)]
pub(super) struct Run {
    call_file: PathBuf,
}

impl Run {
    /// Returns the run with this key, which must be a valid file name without a dot.
    pub(super) fn new(paths: &Paths, key: &str) -> Self {
        Self { call_file: paths.hook_runs_dir().join(format!("{key}.call")) }
    }

    /// Returns all runs of this boot.
    pub(super) fn all(paths: &Paths) -> impl Iterator<Item = Self> {
        let entries = fs::read_dir(paths.hook_runs_dir()).into_iter().flatten().flatten();
        entries
            .map(|entry| Self { call_file: entry.path() })
            .filter(|run| run.call_file.extension().is_some_and(|extension| extension == "call"))
    }

    fn pid_file(&self) -> PathBuf {
        self.call_file.with_extension("pid")
    }

    fn result_file(&self) -> PathBuf {
        self.call_file.with_extension("result")
    }

    /// Starts the hook `name`. If that fails, the key stays unused.
    pub(super) fn start(
        &self,
        paths: &Paths,
        name: &str,
        program: PathBuf,
        launch: Launcher,
    ) -> Result<(), StoreError> {
        let log = paths.pcsd_log().with_file_name(format!("hook-{name}.log"));
        let log_offset = begin_log(&log, name)
            .map_err(|source| StoreError::Write { path: log.clone(), source })?;
        let call = Call { name: name.to_owned(), program, log, log_offset };
        let started = (|| {
            write_json(&self.call_file, &call)?;
            let input = File::open(&self.call_file)?;
            input.lock()?;
            launch(paths, &self.call_file, input)
        })();
        started.or_else(|source| {
            self.remove()?;
            Err(StoreError::Write { path: self.call_file.clone(), source })
        })
    }

    /// Returns the name of the hook and the state of the run, or `None` if the key is unused.
    pub(super) fn state(&self) -> Result<Option<(String, HookState)>, StoreError> {
        let Some(call) = read_json::<Call>(&self.call_file)? else { return Ok(None) };
        // The runner writes the result before it exits, so the result must be read second.
        let is_active = self.is_active()?;
        let state = match read_json(&self.result_file())? {
            Some(result) => result,
            None if is_active => HookState::Running,
            None => {
                // Store the result, because later runs append to the log.
                let lost = call.failure("its process was lost".to_owned());
                write_json(&self.result_file(), &lost)
                    .map_err(|source| StoreError::Write { path: self.result_file(), source })?;
                lost
            }
        };
        Ok(Some((call.name, state)))
    }

    /// Returns `true` if the runner exists, or the hook has outlived it.
    fn is_active(&self) -> Result<bool, StoreError> {
        let call = File::open(&self.call_file)
            .map_err(|source| StoreError::Read { path: self.call_file.clone(), source })?;
        if call.try_lock_shared().is_err() {
            return Ok(true);
        }
        let process: Option<(u32, u64)> = read_json(&self.pid_file())?;
        Ok(process.is_some_and(|(pid, start_ticks)| exec::supervise::is_alive(pid, start_ticks)))
    }

    /// Removes the files of the run, which frees its key.
    pub(super) fn remove(&self) -> Result<(), StoreError> {
        [self.result_file(), self.pid_file(), self.call_file.clone()]
            .iter()
            .try_for_each(|file| store::remove(file).map(drop))
    }
}

fn read_json<T: serde::de::DeserializeOwned>(path: &Path) -> Result<Option<T>, StoreError> {
    let parsed = store::read(path)?.map(|bytes| serde_json::from_slice(&bytes)).transpose();
    parsed.map_err(|error| StoreError::Read { path: path.to_owned(), source: error.into() })
}

fn write_json(path: &Path, value: &impl Serialize) -> io::Result<()> {
    files::replace(path, &serde_json::to_vec(value)?, FileOptions::RUNTIME)
}

fn open_log(path: &Path) -> io::Result<File> {
    OpenOptions::new().create(true).append(true).mode(SECRET).open(path)
}

fn write_heading(log: &mut File, text: &str) -> io::Result<()> {
    writeln!(log, "--- {:.0} {text}", jiff::Timestamp::now())
}

/// Writes the heading of a run, and returns the position after it.
fn begin_log(path: &Path, name: &str) -> io::Result<u64> {
    if let Some(directory) = path.parent() {
        files::make_directory(directory, 0o700, Owner::Writer)?;
    }
    if fs::metadata(path).is_ok_and(|log| log.len() >= LOG_BYTES_MAX) {
        fs::rename(path, path.with_added_extension("1"))?;
    }
    let mut log = open_log(path)?;
    write_heading(&mut log, &format!("the hook '{name}' starts"))?;
    Ok(log.metadata()?.len())
}

/// Starts a runner from the program of this process, even if an upgrade has replaced its file.
pub(super) fn launch(_paths: &Paths, call_file: &Path, input: File) -> io::Result<()> {
    // tokio reaps a child whose handle is dropped.
    tokio::process::Command::new("/proc/self/exe")
        .arg0("systole")
        .arg(ROLE)
        .arg(call_file)
        .stdin(input)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .map(drop)
}

/// The entry point of the helper process that runs a hook. `call_file` holds the request, and must
/// also be the standard input.
pub fn main(call_file: &Path) -> ExitCode {
    exec::daemon::begin(c"hook-runner");
    // Leave the session of pcsd, so that neither its terminal nor a signal to its group reaches the
    // hook. The call fails only in the leader of a group, which pcsd does not make this process.
    let _detached = nix::unistd::setsid();
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    if serve(&paths, call_file).is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs the hook to its end, and records the result.
pub(super) fn serve(paths: &Paths, call_file: &Path) -> io::Result<()> {
    let call: Call = serde_json::from_slice(&fs::read(call_file)?)?;
    let run = Run { call_file: call_file.to_owned() };
    let failure = match execute(paths, &run, &call) {
        Ok(status) if status.success() => None,
        Ok(status) => Some(match (status.code(), status.signal()) {
            (Some(code), _) => format!("exit status {code}"),
            (None, Some(signal)) => format!("signal {signal}"),
            (None, None) => status.to_string(),
        }),
        // The file was there a moment ago, so the missing one is its interpreter.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Some(format!("it cannot be started: {error}; check the interpreter in its first line"))
        }
        Err(error) => Some(format!("it cannot be started: {error}")),
    };
    let ending = failure.as_ref().map_or("succeeded".to_owned(), |why| format!("failed: {why}"));
    let result = failure.map_or(HookState::Succeeded, |reason| call.failure(reason));
    // The result counts even if the hook has filled the disk of the log.
    let _logged = open_log(&call.log).and_then(|mut log| {
        write_heading(&mut log, &format!("the hook '{}' {ending}", call.name))?;
        log.sync_all()
    });
    write_json(&run.result_file(), &result)
}

fn execute(paths: &Paths, run: &Run, call: &Call) -> io::Result<ExitStatus> {
    let log = open_log(&call.log)?;
    let mut hook = Command::new(&call.program)
        .env_clear()
        .env("PATH", PATH)
        .env("SYSTOLE_NODE", node_name(paths))
        .current_dir("/")
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .spawn()?;
    if let Some(start_ticks) = exec::supervise::start_ticks(hook.id()) {
        // The file matters only if this process is killed, so the hook goes on without it.
        let _recorded = write_json(&run.pid_file(), &(hook.id(), start_ticks));
    }
    hook.wait()
}

/// Returns the name of this host in corosync.conf, or else its host name. The node daemon cannot
/// tell, because it may be stopped.
fn node_name(paths: &Paths) -> String {
    let host_name = nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned();
    let bytes = fs::read(paths.corosync_conf()).unwrap_or_default();
    let Ok(conf) = corosync_conf::load(&bytes, "corosync.conf") else { return host_name };
    let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
    let local: Vec<IpAddr> = interfaces
        .filter_map(|interface| {
            let address = interface.address?;
            let v4 = address.as_sockaddr_in().map(|v4| v4.ip().into());
            v4.or_else(|| address.as_sockaddr_in6().map(|v6| v6.ip().into()))
        })
        .collect();
    let resolve = |name: &str| {
        (name, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
    };
    conf.local_node(&host_name, &local, resolve)
        .map(|node| node.name.to_string())
        .unwrap_or(host_name)
}
