//! Ends this host.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use rustix::system::{RebootCommand, reboot};

use crate::command::pause;
use crate::disk::FILES_VARIABLE;
use crate::settings::Ending;

/// A disk that hangs must not keep a host alive.
const FLUSH_MAX: Duration = Duration::from_secs(1);

/// Others count on the end of this host, so one that takes longer to switch itself off is reset.
const POWER_OFF_SECONDS: u32 = 3;

/// Where the kernel takes the commands of the SysRq key.
const TRIGGER: &str = "/proc/sysrq-trigger";

/// Contains 1 if a crash kernel is loaded.
const CRASH_KERNEL: &str = "/sys/kernel/kexec_crash_loaded";

/// The first process namespace. The kernel never gives its number to another one.
const FIRST_NAMESPACE: &str = "pid:[4026531836]";

/// A way to end a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// The kernel resets the machine at once.
    Reset,
    /// The kernel shuts the devices down, which may hang, and switches the machine off.
    PowerOff,
    /// The kernel panics at once, and the crash kernel saves a dump.
    Crash,
    /// The system call. Drivers hear of it first, and many stop their watchdogs then. Devices are shut
    /// down next, while processes go on. In a process namespace of its own (a container, a host of the
    /// lab) it ends at once all that is in there, and nothing else.
    Call,
}

/// Returns how many seconds longer than a reset such an end may take.
pub(crate) fn delay_seconds(ending: Ending) -> u32 {
    match ending {
        Ending::Reboot | Ending::Crashdump => 0,
        Ending::Off => POWER_OFF_SECONDS,
    }
}

/// Returns `true` if a panic would save a dump. Otherwise the host would only hang.
pub(crate) fn has_crash_kernel() -> bool {
    fs::read_to_string(CRASH_KERNEL).is_ok_and(|text| text.trim() == "1")
}

/// Ends the host without stopping anything first. Returns only if the kernel does not do it.
pub(crate) fn end_host(ending: Ending, flush: bool) -> io::Error {
    let cannot_dump = ending == Ending::Crashdump && !has_crash_kernel();
    let ending = if cannot_dump { Ending::Reboot } else { ending };
    if flush {
        let (send, receive) = mpsc::channel();
        let flushing = thread::Builder::new().name("sbd-flush".to_owned()).spawn(move || {
            nix::unistd::sync();
            // who waits may have given up
            let _told = send.send(());
        });
        if flushing.is_ok() {
            let _in_time = receive.recv_timeout(FLUSH_MAX);
        }
    }
    let namespace = fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let is_test = std::env::var_os(FILES_VARIABLE).is_some();
    let mut refusal = io::Error::other("there is no way to end it");
    for way in ways(ending, has_own_machine(&namespace, is_test)) {
        refusal = go(*way, ending).err().unwrap_or_else(|| io::Error::other("the host goes on"));
        tracing::error!(?way, %refusal, "this host has not ended");
    }
    refusal
}

/// Tells whether the machine is this host, and nobody else's: a command to the kernel ends the whole machine,
/// wherever it comes from.
fn has_own_machine(namespace: &Path, is_test: bool) -> bool {
    namespace == Path::new(FIRST_NAMESPACE) && !is_test
}

/// Returns what is to be tried, in this order.
fn ways(ending: Ending, has_own_machine: bool) -> &'static [Way] {
    match ending {
        _ if !has_own_machine => &[Way::Call],
        Ending::Reboot => &[Way::Reset, Way::Call],
        Ending::Crashdump => &[Way::Crash, Way::Reset, Way::Call],
        Ending::Off => &[Way::PowerOff, Way::Reset, Way::Call],
    }
}

fn go(way: Way, ending: Ending) -> io::Result<()> {
    match way {
        Way::Reset => tell_kernel(b"b"),
        Way::Crash => tell_kernel(b"c"),
        Way::PowerOff => {
            tell_kernel(b"o")?;
            // it only begins with it
            pause(Duration::from_secs(POWER_OFF_SECONDS.into()));
            Ok(())
        }
        Way::Call => {
            let command = match ending {
                Ending::Reboot | Ending::Crashdump => RebootCommand::Restart,
                Ending::Off => RebootCommand::PowerOff,
            };
            Ok(reboot(command)?)
        }
    }
}

fn tell_kernel(command: &[u8]) -> io::Result<()> {
    OpenOptions::new().write(true).open(TRIGGER)?.write_all(command)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{Way, has_own_machine, ways};
    use crate::settings::Ending;

    // Nothing here may end a host: tests look at the choice only.

    #[test]
    fn a_host_is_reset_before_the_kernel_can_stop_its_watchdog() {
        assert_eq!(ways(Ending::Reboot, true), [Way::Reset, Way::Call]);
        assert_eq!(ways(Ending::Crashdump, true), [Way::Crash, Way::Reset, Way::Call]);
        assert_eq!(ways(Ending::Off, true), [Way::PowerOff, Way::Reset, Way::Call]);
    }

    #[test]
    fn a_container_never_ends_the_machine_around_it() {
        assert!(has_own_machine(Path::new("pid:[4026531836]"), false));
        for (namespace, is_test) in
            [("pid:[4026532210]", false), ("", false), ("pid:[4026531836]", true)]
        {
            let has_own = has_own_machine(Path::new(namespace), is_test);
            assert!(!has_own, "{namespace}");
            assert_eq!(ways(Ending::Reboot, has_own), [Way::Call]);
            assert_eq!(ways(Ending::Crashdump, has_own), [Way::Call]);
            assert_eq!(ways(Ending::Off, has_own), [Way::Call]);
        }
    }
}
