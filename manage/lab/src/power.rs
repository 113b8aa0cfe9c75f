//! The lab's simulated power switch and its fence agent, `fence_lab`.
//!
//! A host cannot reach another host's processes, so the agent writes a request to a shared
//! directory. A thread outside the hosts then takes the target's links down and kills all its
//! processes, like [`crate::Host::crash`].

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::console::pause;
use crate::error::{LabError, io_error};
use crate::overlay;

/// The directory in which distributions install fence agents.
const AGENTS: &str = "/usr/sbin";

/// The interval between polls for new requests.
const INTERVAL: Duration = Duration::from_millis(2);

const SCRIPT: &str = r#"#!/bin/sh
# Takes the power from a host of this lab. Parameters come on the input.
switch=@SWITCH@
action= target= on_board= boots=
[ "$1 $2" != "-o metadata" ] || action=metadata
while [ -z "$action" ] && read -r line; do lines="$lines
$line"; done
for line in $lines; do
    case "$line" in
    action=*) action=${line#*=};;
    port=*) target=${line#*=};;
    on_board=*) on_board=${line#*=};;
    boots=*) boots=${line#*=};;
    esac
done
case "$action" in
metadata)
    cat <<'END'
<?xml version="1.0" ?>
<resource-agent name="fence_lab" shortdesc="The power switch of a lab">
<longdesc>Takes the power from a host of a lab.</longdesc>
<parameters>
<parameter name="action" unique="0" required="1"><content type="string" default="reboot"/><shortdesc lang="en">What is done</shortdesc></parameter>
<parameter name="port" unique="0" required="1"><content type="string"/><shortdesc lang="en">The host</shortdesc></parameter>
<parameter name="on_board" unique="0" required="0"><content type="string"/><shortdesc lang="en">Whether the host's power supply is also that of the device</shortdesc></parameter>
<parameter name="boots" unique="0" required="0"><content type="string"/><shortdesc lang="en">Anything: the action reboot also switches the host on again</shortdesc></parameter>
</parameters>
<actions><action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="list"/><action name="monitor"/><action name="metadata"/><action name="validate-all"/></actions>
</resource-agent>
END
    exit 0;;
esac
case "$action" in
off | reboot) [ ! -e "$switch/journal" ] || echo "$(hostname) ${target:--} fence begin" >> "$switch/journal";;
esac
if [ -e "$switch/broken" ]; then
    echo "Failed: the power switch does not answer" >&2
    exit 1
fi
if [ -n "$on_board" ] && [ -n "$target" ] && [ ! -s "$switch/hosts/$target" ]; then
    echo "Failed: the board of $target has no power" >&2
    exit 1
fi
case "$action" in
list) ls "$switch/hosts";;
off | reboot)
    [ ! -e "$switch/slow" ] || sleep "$(cat "$switch/slow")"
    # process numbers repeat after a reboot
    request=$(cat /proc/sys/kernel/random/uuid)
    [ "$action" = reboot ] || boots=
    printf '%s\n' "$target" "$(hostname)" "$boots" > "$switch/new-$request"
    mv "$switch/new-$request" "$switch/requests/$request"
    while [ ! -e "$switch/done/$request" ]; do sleep 0.005; done
    echo "Success: $target has no power";;
esac
exit 0
"#;

/// A simulated power switch that serves requests from `fence_lab` until it is dropped.
#[derive(Debug)]
pub struct PowerSwitch {
    directory: PathBuf,
    ended: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl PowerSwitch {
    /// Installs `fence_lab` in an overlay mount for hosts that boot later, and starts serving its
    /// requests.
    ///
    /// `note` is called with the name of each host that is powered off.
    pub fn install(lab: &Path, note: impl Fn(&str) + Send + 'static) -> Result<Self, LabError> {
        let directory = directory(lab);
        for part in ["requests", "done", "hosts"] {
            let made = fs::create_dir_all(directory.join(part));
            made.map_err(io_error("make the power switch"))?;
        }
        let script = SCRIPT.replace("@SWITCH@", &directory.display().to_string());
        overlay::add_agent(&directory.join("agent"), AGENTS, "fence_lab", &script)?;
        let ended = Arc::new(AtomicBool::new(false));
        let (place, stop) = (directory.clone(), Arc::clone(&ended));
        let thread = std::thread::spawn(move || {
            while !stop.load(Ordering::Relaxed) {
                serve(&place, &note);
                pause(INTERVAL);
            }
        });
        Ok(Self { directory, ended, thread: Some(thread) })
    }

    /// Makes the switch fail all requests, or work again if `broken` is `false`.
    pub fn set_broken(&self, broken: bool) -> std::io::Result<()> {
        let file = self.directory.join("broken");
        if broken { fs::write(file, "") } else { fs::remove_file(file) }
    }

    /// Delays each later `off` or `reboot` action by `time`.
    pub fn slow_down(&self, time: Duration) -> std::io::Result<()> {
        fs::write(self.directory.join("slow"), format!("{}\n", time.as_secs_f64()))
    }

    /// Makes the simulated power switch cut the power `delay` after it has accepted a request, even
    /// if the fence agent has exited by then.
    pub fn act_late(&self, delay: Duration) -> std::io::Result<()> {
        fs::write(self.directory.join("late"), delay.as_millis().to_string())
    }

    /// Makes `fence_lab` append `HOST TARGET fence begin` to the file `journal` for each `off` or
    /// `reboot` action. The switch appends `HOST TARGET fence end` when it cuts the power.
    pub fn record_in(&self, journal: &Path) -> std::io::Result<()> {
        std::os::unix::fs::symlink(journal, self.directory.join("journal"))
    }

    /// Returns `true` if the switch has accepted a request and has not executed it yet.
    pub fn is_busy(&self) -> bool {
        fs::read_dir(self.directory.join("requests")).is_ok_and(|mut all| all.next().is_some())
    }
}

impl Drop for PowerSwitch {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread cannot be reported from `drop`.
            let _ended = thread.join();
        }
    }
}

/// Returns the directory of the lab's power switch.
pub fn directory(lab: &Path) -> PathBuf {
    lab.join("power")
}

/// Registers a booted host with the simulated power switch, given the PID of its init process and
/// its network devices.
pub fn connect(lab: &Path, host: &str, init: i32, devices: &[String]) -> std::io::Result<()> {
    let hosts = directory(lab).join("hosts");
    if !hosts.is_dir() {
        return Ok(());
    }
    fs::write(hosts.join(host), format!("{init} {}\n", devices.join(" ")))
}

/// Returns `true` if the simulated power switch has powered off the host.
pub fn is_off(lab: &Path, host: &str) -> bool {
    let known = fs::read_to_string(directory(lab).join("hosts").join(host));
    known.is_ok_and(|text| text.is_empty())
}

/// Unregisters a terminated host from the simulated power switch, because the PID of its init
/// process may be reused.
pub fn disconnect(lab: &Path, host: &str) {
    let file = directory(lab).join("hosts").join(host);
    if file.exists() {
        // If the write fails, the host is at worst powered off a second time.
        let _forgotten = fs::write(file, "");
    }
}

/// Returns `true` if a request has waited for the delay set by [`PowerSwitch::act_late`].
fn is_due(directory: &Path, request: &fs::DirEntry) -> bool {
    let delay = fs::read_to_string(directory.join("late")).ok().and_then(|ms| ms.parse().ok());
    let accepted = request.metadata().and_then(|file| file.modified());
    let age = accepted.ok().and_then(|time| time.elapsed().ok()).unwrap_or_default();
    delay.is_none_or(|ms| age >= Duration::from_millis(ms))
}

/// Executes all power-off requests that are due.
fn serve(directory: &Path, note: &impl Fn(&str)) {
    let Ok(requests) = fs::read_dir(directory.join("requests")) else { return };
    for request in requests.flatten() {
        if !is_due(directory, &request) {
            continue;
        }
        let text = fs::read_to_string(request.path()).unwrap_or_default();
        let mut lines = text.lines();
        let (host, by) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
        let known = fs::read_to_string(directory.join("hosts").join(host)).unwrap_or_default();
        let mut words = known.split_whitespace();
        if let Some(init) = words.next().and_then(|init| init.parse().ok()) {
            for device in words {
                // Ignore errors, because the device no longer exists if the host has ended.
                let _cut = Command::new("ip").args(["link", "set", device, "down"]).output();
            }
            let _gone = kill(Pid::from_raw(init), Signal::SIGKILL);
            let _forgotten = fs::write(directory.join("hosts").join(host), "");
        }
        note(host);
        if let Some(lab) =
            directory.parent().filter(|_| lines.next().is_some_and(|boots| !boots.is_empty()))
        {
            crate::reboots::switch_on(lab, host);
        }
        if let Ok(mut journal) = fs::OpenOptions::new().append(true).open(directory.join("journal"))
        {
            let _recorded = journal.write_all(format!("{by} {host} fence end\n").as_bytes());
        }
        let _taken = fs::remove_file(request.path());
        let _told = fs::write(directory.join("done").join(request.file_name()), "");
    }
}
