//! The init process of a lab host. It isolates the host's file system and then reaps orphaned
//! processes.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use nix::mount::{MsFlags, mount};
use nix::sys::wait::{WaitPidFlag, waitpid};

/// The directories on which each host gets its own overlay. Subdirectories have separate overlays,
/// so that an unprivileged user can create directories in them.
const OVERLAID: [&str; 4] = ["/etc", "/var", "/var/lib", "/var/log"];
const HIDDEN: [&str; 6] = [
    "/etc/corosync",
    "/etc/pacemaker",
    "/var/lib/pacemaker",
    "/var/lib/pcsd",
    "/var/log/pacemaker",
    "/var/log/pcsd",
];

/// The log directory of an installed corosync, in which an unprivileged lab cannot write.
const COROSYNC_LOGS: &str = "/var/log/corosync";

/// The home directories, which each host replaces with empty ones. A login on a host therefore runs
/// no profile of the outer machine, and a crash leaves no files or locks there.
const HOMES: [&str; 2] = ["/root", "/home"];

/// The directories that are empty after each boot.
const VOLATILE: [&str; 3] = ["/tmp", "/dev/shm", "/run"];

/// An error while booting a host.
#[derive(Debug, thiserror::Error)]
#[error("failed to {what}")]
pub struct InitError {
    what: String,
    #[source]
    source: io::Error,
}

fn step<T, E: Into<io::Error>>(what: &str, done: Result<T, E>) -> Result<T, InitError> {
    done.map_err(|e| InitError { what: what.to_owned(), source: e.into() })
}

/// Sets up the host and then reaps orphans forever. `disk` stores the host's changes to `/etc` and
/// `/var`. `ready` is written once the host can be entered.
///
/// # Errors
/// Returns the first step that failed. No cleanup is needed, because the host's namespaces end with
/// this process.
pub fn run(name: &str, disk: &Path, ready: &Path) -> Result<std::convert::Infallible, InitError> {
    step("set the hostname", nix::unistd::sethostname(name))?;
    let none: Option<&str> = None;
    step(
        "make mounts private",
        mount(none, "/", none, MsFlags::MS_REC | MsFlags::MS_PRIVATE, none),
    )?;
    let fresh = |kind: &str, at: &str| {
        step(
            &format!("mount {kind} on {at}"),
            mount(Some(kind), at, Some(kind), MsFlags::empty(), none),
        )
    };
    fresh("proc", "/proc")?;
    // Without a new sysfs, `/sys/class/net` would show the outer machine's devices.
    fresh("sysfs", "/sys")?;
    // Open the ready file and the needed directories now, because they may be under `/run` or
    // `/var`, which are mounted over below.
    let ready_file = step("open the ready file", fs::OpenOptions::new().write(true).open(ready))?;
    let needed = needed_directories(disk)?;
    let disk = hold(disk)?;
    for directory in OVERLAID {
        overlay(directory, &disk)?;
    }
    for directory in HIDDEN {
        bind_private(directory, &disk)?;
    }
    if !crate::enter::is_inside_as_root() && Path::new(COROSYNC_LOGS).exists() {
        bind_private(COROSYNC_LOGS, &disk)?;
    }
    for directory in HOMES {
        bind_private(directory, &disk)?;
    }
    for directory in VOLATILE {
        fresh("tmpfs", directory)?;
    }
    for needed in &needed {
        needed.remount()?;
    }
    for directory in ["/run/resource-agents", "/run/lock"] {
        step(&format!("make {directory}"), fs::create_dir_all(directory))?;
    }
    drop(disk);
    step("report that the host is ready", io::Write::write_all(&mut &ready_file, b"ready\n"))?;
    drop(ready_file);
    loop {
        // Block until a child exits, and reap it. The call fails while the host has no other
        // process, so sleep in that case.
        match waitpid(None, Some(WaitPidFlag::empty())) {
            Ok(_reaped) => {}
            Err(_nobody) => pause(),
        }
    }
}

#[allow(clippy::disallowed_methods, reason = "a process of its own, without an executor")]
fn pause() {
    std::thread::sleep(std::time::Duration::from_millis(50));
}

/// Returns a path to the directory that stays valid after one of its parents is mounted over.
fn hold(directory: &Path) -> Result<PathBuf, InitError> {
    use std::os::fd::AsRawFd as _;
    let file = step("open the host's disk", fs::File::open(directory))?;
    let path = PathBuf::from(format!("/proc/self/fd/{}", file.as_raw_fd()));
    // The descriptor stays open for the life of the process, because the host needs the directory
    // as long as it runs.
    std::mem::forget(file);
    Ok(path)
}

/// A directory of the outer machine that must stay visible on the host.
struct PreservedDirectory {
    path: PathBuf,
    held: PathBuf,
}

/// Opens the directories that the host needs but would hide with its own mounts. These are the
/// program's directory, the lab directory and the disks' directory, if they are under one of those
/// mounts. An overlay hides the file systems that are mounted below it.
fn needed_directories(disk: &Path) -> Result<Vec<PreservedDirectory>, InitError> {
    let program = step("find the program", std::env::current_exe())?;
    let program = program.parent().unwrap_or(Path::new("/")).to_owned();
    let lab = crate::enter::directory();
    let covered = |path: &Path| {
        HOMES
            .iter()
            .chain(&VOLATILE)
            .chain(&OVERLAID)
            .any(|cover| path.starts_with(cover) && path != Path::new(cover))
    };
    let disks = step("find the host's disk", fs::canonicalize(disk))?;
    let disks = disks.parent().unwrap_or(Path::new("/")).to_owned();
    BTreeSet::from([program, lab, disks])
        .into_iter()
        .filter(|path| covered(path))
        .map(|path| Ok(PreservedDirectory { held: hold(&path)?, path }))
        .collect()
}

impl PreservedDirectory {
    /// Bind-mounts the directory at its original path, on top of the mount that hides it.
    fn remount(&self) -> Result<(), InitError> {
        let shown = self.path.display();
        step(&format!("make {shown}"), fs::create_dir_all(&self.path))?;
        let none: Option<&str> = None;
        let bound =
            mount(Some(&self.held), &self.path, none, MsFlags::MS_BIND | MsFlags::MS_REC, none);
        step(&format!("show {shown} again"), bound)
    }
}

fn overlay(directory: &str, disk: &Path) -> Result<(), InitError> {
    let name = directory.trim_start_matches('/').replace('/', "-");
    let (upper, work) = (disk.join(format!("{name}-upper")), disk.join(format!("{name}-work")));
    for made in [&upper, &work] {
        step(&format!("make {}", made.display()), fs::create_dir_all(made))?;
    }
    // Some kernels do not accept `/proc/self/fd` paths for overlayfs, so the paths are resolved.
    let real = |path: &Path| step("resolve the host's disk", fs::canonicalize(path));
    let user = if crate::enter::is_inside_as_root() { "" } else { ",userxattr" };
    let options = format!(
        "lowerdir={directory},upperdir={},workdir={}{user}",
        real(&upper)?.display(),
        real(&work)?.display()
    );
    step(
        &format!("put an overlay on {directory}"),
        mount(
            Some("overlay"),
            directory,
            Some("overlay"),
            MsFlags::empty(),
            Some(options.as_str()),
        ),
    )
}

/// Bind-mounts a directory of the host's disk over the outer machine's `directory`.
fn bind_private(directory: &str, disk: &Path) -> Result<(), InitError> {
    let mine = disk.join(format!("own{}", directory.replace('/', "-")));
    step(&format!("make {}", mine.display()), fs::create_dir_all(&mine))?;
    step(&format!("make {directory}"), fs::create_dir_all(directory))?;
    let none: Option<&str> = None;
    let bound = mount(Some(&mine), directory, none, MsFlags::MS_BIND, none);
    step(&format!("put the host's own {directory} in place"), bound)
}
