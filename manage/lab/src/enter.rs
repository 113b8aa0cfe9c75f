//! Enters a lab by re-executing the program in new namespaces.

use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitStatus};

/// The environment variable that is set inside a lab (the namespaces that hold the simulated
/// hosts), so that the program does not enter another one.
pub const INSIDE: &str = "SYSTOLE_LAB";

/// Returns `true` if this process runs inside a lab, the namespaces that hold the simulated hosts.
pub fn is_inside() -> bool {
    std::env::var_os(INSIDE).is_some()
}

/// Returns `true` if this process runs inside a lab that was created by the machine's root user.
pub fn is_inside_as_root() -> bool {
    std::env::var(INSIDE).is_ok_and(|kind| kind == "root")
}

/// Returns `true` if the effective user is root.
pub fn is_root() -> bool {
    nix::unistd::geteuid().is_root()
}

/// The reason why the namespaces for simulated hosts cannot be created on this machine. The message
/// includes the remedy.
#[derive(Debug, thiserror::Error)]
pub enum CannotEnter {
    /// A program of util-linux or iproute2 is missing.
    #[error("`{program}` is not installed; on Debian: apt-get install {package}")]
    NoProgram { program: &'static str, package: &'static str },
    /// The kernel does not allow this user to create namespaces.
    #[error(
        "this machine does not allow ordinary users to create namespaces ({reason}); run as \
         root, or allow them: sysctl kernel.unprivileged_userns_clone=1"
    )]
    NoNamespaces { reason: String },
}

/// Checks that the required programs are installed and that namespaces can be created.
pub fn check() -> Result<(), CannotEnter> {
    for (program, package) in [
        ("unshare", "util-linux"),
        ("nsenter", "util-linux"),
        ("mount", "mount"),
        ("ip", "iproute2"),
    ] {
        if find_program(program).is_none() {
            return Err(CannotEnter::NoProgram { program, package });
        }
    }
    let tried = unshare(Path::new("/bin/true"), &[]).output();
    match tried {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(CannotEnter::NoNamespaces {
            reason: String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        }),
        Err(error) => Err(CannotEnter::NoNamespaces { reason: error.to_string() }),
    }
}

/// Finds a program in `PATH` or in the system directories that an ordinary user's `PATH` may lack.
pub fn find_program(name: &str) -> Option<std::path::PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .chain(["/usr/sbin", "/sbin", "/usr/bin", "/bin"].map(Into::into))
        .map(|dir| dir.join(name))
        .find(|file| file.is_file())
}

fn unshare(program: &Path, arguments: &[OsString]) -> Command {
    let mut command = Command::new("unshare");
    if !is_root() {
        command.args(["--user", "--map-root-user"]);
    }
    command
        .args(["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"])
        .arg("--mount-proc")
        // The shell runs as process 1 and reaps orphans. Without it, a host whose processes were
        // orphaned could never terminate.
        .args(["sh", "-c", "\"$@\"; exit $?", "lab"])
        .arg(program)
        .args(arguments);
    command
}

/// The environment variable that passes the directory for the hosts' disks into the lab.
pub const DIRECTORY: &str = "SYSTOLE_LAB_DIRECTORY";

/// Returns the directory for the hosts' disks. It is removed when the lab exits.
pub fn directory() -> std::path::PathBuf {
    std::env::var_os(DIRECTORY).map_or_else(std::env::temp_dir, Into::into)
}

/// Runs a program, usually this one, in new namespaces for simulated hosts and waits for it.
/// Killing this process terminates everything in them. The hosts' disks are kept only if the
/// program fails and `keep_failed` is set.
///
/// # Errors
/// Returns an error if `unshare` cannot be started, or the disk directory cannot be created or
/// removed.
pub fn run_inside(
    program: &Path,
    arguments: &[OsString],
    keep_failed: bool,
) -> std::io::Result<ExitStatus> {
    run_inside_with(program, arguments, keep_failed, |_| ())
}

/// Like [`run_inside`], but calls `started` with the directory of the hosts' disks once the program
/// has started. Threads that `started` spawns do not receive SIGINT or SIGTERM.
pub(crate) fn run_inside_with(
    program: &Path,
    arguments: &[OsString],
    keep_failed: bool,
    started: impl FnOnce(&Path),
) -> std::io::Result<ExitStatus> {
    let number = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .map_or(0, |since| since.as_nanos());
    let directory = std::env::temp_dir().join(format!("systole-lab-{number:x}"));
    std::fs::create_dir_all(&directory)?;
    let status = run_in(program, arguments, &directory, started);
    if !keep_failed || status.as_ref().is_ok_and(ExitStatus::success) {
        open_directories(&directory);
        std::fs::remove_dir_all(&directory)?;
    }
    status
}

/// Makes all directories below `directory` accessible. Otherwise even their owner cannot remove
/// the `work` directories of overlayfs.
fn open_directories(directory: &Path) {
    use std::os::unix::fs::PermissionsExt as _;
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    // The type of an entry is that of a link itself, so no link is followed.
    for entry in entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())) {
        // If this fails, the subsequent removal reports the error.
        let _opened =
            std::fs::set_permissions(entry.path(), std::fs::Permissions::from_mode(0o700));
        open_directories(&entry.path());
    }
}

fn run_in(
    program: &Path,
    arguments: &[OsString],
    directory: &Path,
    started: impl FnOnce(&Path),
) -> std::io::Result<ExitStatus> {
    let mut command = unshare(program, arguments);
    command.env(DIRECTORY, directory);
    command.env(INSIDE, if is_root() { "root" } else { "user" });
    let path = std::env::var("PATH").unwrap_or_default();
    command.env("PATH", format!("{path}:/usr/sbin:/sbin:/usr/bin:/bin"));
    // Start the child in its own process group and forward signals to it. Ctrl-C signals the whole
    // foreground group, but the child must clean up while this process waits.
    let mut child = command.process_group(0).spawn()?;
    let group = nix::unistd::Pid::from_raw(i32::try_from(child.id()).unwrap_or(0));
    let forward = forward_signals(group)?;
    started(directory);
    let status = child.wait();
    drop(forward);
    status
}

/// A guard that forwards SIGINT and SIGTERM to a process group as SIGINT, so that Ctrl-C shuts a
/// lab down cleanly.
#[derive(Debug)]
struct SignalForwarder {
    /// The previous signal mask. It is restored on drop, because later child processes would
    /// otherwise inherit the blocked signals.
    former: nix::sys::signal::SigSet,
    stop: Option<std::sync::mpsc::Sender<()>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Drop for SignalForwarder {
    fn drop(&mut self) {
        self.stop.take();
        if let Some(thread) = self.thread.take() {
            let _ended = thread.join();
        }
        // Restore the signal mask. This fails only for an invalid set, and this set came from the
        // kernel.
        let _restored = self.former.thread_set_mask();
    }
}

fn forward_signals(group: nix::unistd::Pid) -> std::io::Result<SignalForwarder> {
    use nix::sys::signal::{SigSet, Signal, killpg};
    use nix::sys::signalfd::{SfdFlags, SignalFd};
    let mut set = SigSet::empty();
    set.add(Signal::SIGINT);
    set.add(Signal::SIGTERM);
    let former = SigSet::thread_get_mask()?;
    set.thread_block()?;
    let signals = SignalFd::with_flags(&set, SfdFlags::SFD_NONBLOCK)?;
    let (stop, stopped) = std::sync::mpsc::channel::<()>();
    let thread = std::thread::spawn(move || {
        loop {
            match stopped.recv_timeout(std::time::Duration::from_millis(100)) {
                Err(std::sync::mpsc::RecvTimeoutError::Timeout) => {}
                _ => return,
            }
            if let Ok(Some(_signal)) = signals.read_signal() {
                // The group may have exited already.
                let _sent = killpg(group, Signal::SIGINT);
            }
        }
    });
    Ok(SignalForwarder { former, stop: Some(stop), thread: Some(thread) })
}
