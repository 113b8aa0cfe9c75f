//! Resets, powers off or crashes this host.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use rustix::system::{RebootCommand, reboot};

use crate::disk::FILES_VARIABLE;
use crate::pause::pause;
use crate::settings::Ending;

/// The time limit for flushing file systems, so that a hanging disk cannot keep the host running.
const FLUSH_MAX: Duration = Duration::from_secs(1);

/// The time allowed for powering off. After that the host is reset, because the other nodes assume
/// that it is down.
const POWER_OFF_SECONDS: u32 = 3;

/// The file that accepts SysRq commands.
const TRIGGER: &str = "/proc/sysrq-trigger";

/// The file that contains `1` if a crash kernel is loaded.
const CRASH_KERNEL: &str = "/sys/kernel/kexec_crash_loaded";

/// The initial PID namespace. The kernel never assigns its inode number to another namespace.
const FIRST_NAMESPACE: &str = "pid:[4026531836]";

/// A method of taking the host down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Method {
    /// The kernel resets the machine at once.
    Reset,
    /// The kernel shuts down the devices and then switches the machine off. Shutting down the
    /// devices may hang.
    PowerOff,
    /// The kernel panics at once, and the crash kernel saves a dump.
    Crash,
    /// The `reboot` system call.
    ///
    /// The kernel notifies drivers first, and many of them stop their watchdogs. It then shuts down
    /// devices while processes keep running. In a separate PID namespace, such as a container, the
    /// call only kills the processes of that namespace.
    Syscall,
}

impl Method {
    fn verb(self) -> &'static str {
        match self {
            Self::Reset => "reset",
            Self::PowerOff => "power off",
            Self::Crash => "crash",
            Self::Syscall => "reboot",
        }
    }
}

/// Returns how many seconds longer than a reset it may take to bring the host down in the way given
/// by `ending`.
pub(crate) fn delay_seconds(ending: Ending) -> u32 {
    match ending {
        Ending::Reboot | Ending::Crashdump => 0,
        Ending::Off => POWER_OFF_SECONDS,
    }
}

/// Returns `true` if a crash kernel is loaded. Without one, a kernel panic saves no dump and only
/// hangs the host.
pub(crate) fn has_crash_kernel() -> bool {
    fs::read_to_string(CRASH_KERNEL).is_ok_and(|text| text.trim() == "1")
}

/// Takes the host down without stopping any service. Returns only if every method fails.
pub(crate) fn end_host(ending: Ending, flush: bool) -> io::Error {
    let cannot_dump = ending == Ending::Crashdump && !has_crash_kernel();
    let ending = if cannot_dump { Ending::Reboot } else { ending };
    if flush {
        let (send, receive) = mpsc::channel();
        let flushing = thread::Builder::new().name("sbd-flush".to_owned()).spawn(move || {
            nix::unistd::sync();
            // Ignore a send error, which means that the caller has timed out.
            let _told = send.send(());
        });
        if flushing.is_ok() {
            let _in_time = receive.recv_timeout(FLUSH_MAX);
        }
    }
    let namespace = fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let is_test = std::env::var_os(FILES_VARIABLE).is_some();
    let mut refusal = io::Error::other("no method is available");
    for way in methods(ending, has_own_machine(&namespace, is_test)) {
        refusal = try_method(*way, ending)
            .err()
            .unwrap_or_else(|| io::Error::other("the host is still running"));
        tracing::error!("cannot {} this host: {refusal}", way.verb());
    }
    refusal
}

/// Returns `true` outside containers and tests. Only then is SysRq safe to use, because it affects
/// the whole machine.
fn has_own_machine(namespace: &Path, is_test: bool) -> bool {
    namespace == Path::new(FIRST_NAMESPACE) && !is_test
}

/// Returns the methods of taking the host down, in the order in which to try them.
fn methods(ending: Ending, has_own_machine: bool) -> &'static [Method] {
    match ending {
        _ if !has_own_machine => &[Method::Syscall],
        Ending::Reboot => &[Method::Reset, Method::Syscall],
        Ending::Crashdump => &[Method::Crash, Method::Reset, Method::Syscall],
        Ending::Off => &[Method::PowerOff, Method::Reset, Method::Syscall],
    }
}

fn try_method(way: Method, ending: Ending) -> io::Result<()> {
    match way {
        Method::Reset => send_sysrq(b"b"),
        Method::Crash => send_sysrq(b"c"),
        Method::PowerOff => {
            send_sysrq(b"o")?;
            // Wait before trying the next method, because the kernel powers off asynchronously.
            pause(Duration::from_secs(POWER_OFF_SECONDS.into()));
            Ok(())
        }
        Method::Syscall => {
            let command = match ending {
                Ending::Reboot | Ending::Crashdump => RebootCommand::Restart,
                Ending::Off => RebootCommand::PowerOff,
            };
            Ok(reboot(command)?)
        }
    }
}

fn send_sysrq(command: &[u8]) -> io::Result<()> {
    OpenOptions::new().write(true).open(TRIGGER)?.write_all(command)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{Method, has_own_machine, methods};
    use crate::settings::Ending;

    // These tests must not take the host down, so they only check which methods are chosen.

    #[test]
    fn a_host_is_reset_before_the_kernel_can_stop_its_watchdog() {
        assert_eq!(methods(Ending::Reboot, true), [Method::Reset, Method::Syscall]);
        assert_eq!(
            methods(Ending::Crashdump, true),
            [Method::Crash, Method::Reset, Method::Syscall]
        );
        assert_eq!(methods(Ending::Off, true), [Method::PowerOff, Method::Reset, Method::Syscall]);
    }

    #[test]
    fn a_container_never_resets_its_host() {
        assert!(has_own_machine(Path::new("pid:[4026531836]"), false));
        for (namespace, is_test) in
            [("pid:[4026532210]", false), ("", false), ("pid:[4026531836]", true)]
        {
            let has_own = has_own_machine(Path::new(namespace), is_test);
            assert!(!has_own, "{namespace}");
            assert_eq!(methods(Ending::Reboot, has_own), [Method::Syscall]);
            assert_eq!(methods(Ending::Crashdump, has_own), [Method::Syscall]);
            assert_eq!(methods(Ending::Off, has_own), [Method::Syscall]);
        }
    }
}
