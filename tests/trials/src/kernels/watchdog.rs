//! Watchdogs under systemd. A daemon that is killed or upgraded, and a node of a pair that leaves in order, reset no
//! host. A host whose node daemon hangs, or does not come back, is reset, and the others start what it ran.

use std::path::Path;
use std::time::{Duration, SystemTime};

use super::{KernelHost, authenticate, boot_all, must, traced, until};
use lab::face::{out, pause};
use lab::hosts::LabError;

/// `sbd` needs a watchdog, and a machine without hardware has this one. It stops the kernel, and the lab boots it
/// again: a kernel in a process cannot always restart itself.
const WATCHDOG: &str = "\
echo options softdog soft_panic=1 > /etc/modprobe.d/softdog.conf
echo softdog > /etc/modules-load.d/softdog.conf
modprobe softdog";

/// The token and the watchdog timeout of the pair. A daemon needs seconds to start on such a host.
const PAIR_TOKEN_MS: u64 = 10_000;
const PAIR_WATCHDOG_SECONDS: u64 = 25;

const HANG: &str = "kill -STOP $(systemctl show -P MainPID pacemaker)";

/// What the kernel says when the watchdog stops it, or when the sbd daemon does so a moment earlier.
const ENDINGS: [&str; 2] = ["softdog: Initiating panic", "sysrq: Resetting"];

/// Boots three hosts, installs the package on them, and runs a pair and then a cluster of three.
///
/// # Errors
/// What went otherwise.
pub fn tell(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting three hosts");
    let mut hosts = boot_all(3, system, &lab::enter::directory())?;
    for host in &mut hosts {
        must(host, WATCHDOG)?;
        traced::install(host, package)?;
    }
    authenticate(&mut hosts[0], "ser1 ser2 ser3")?;
    try_pair(&mut hosts[..2])?;
    out("making a cluster of three that is guarded by watchdogs");
    let mut home = form(&mut hosts, "", "")?;
    for (what, line) in [
        ("hangs", HANG),
        (
            "is killed and not started again",
            "mkdir -p /run/systemd/system/pacemaker.service.d\n\
             printf '[Service]\\nRestart=no\\n' > /run/systemd/system/pacemaker.service.d/never.conf\n\
             systemctl daemon-reload\n\
             kill -KILL $(systemctl show -P MainPID pacemaker)",
        ),
    ] {
        home = lose(&mut hosts, home, what, line)?;
    }
    out("both hosts were reset, and nothing ran twice");
    Ok(())
}

/// Starts a cluster of these hosts with the resource, and returns the host that runs it.
fn form(hosts: &mut [KernelHost], setup: &str, sbd: &str) -> Result<usize, LabError> {
    let (began, names) = (SystemTime::now(), names(hosts));
    for line in [
        &format!("pcs cluster setup guarded {names} {setup}"),
        // the first one is the kernel's own and ends nothing
        &format!("pcs stonith sbd enable watchdog=/dev/watchdog1 {sbd}"),
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
        "pcs resource create one systemd:tick meta resource-stickiness=100",
    ] {
        must(&mut hosts[0], line)?;
    }
    traced::home(hosts, began)
}

fn names(hosts: &[KernelHost]) -> String {
    hosts.iter().map(KernelHost::name).collect::<Vec<_>>().join(" ")
}

/// Waits until all hosts are members that sbd guards.
fn wait_for_all(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    let online = format!("pcs status nodes | grep -q ' Online: {}'", names(hosts));
    let line = format!("{online} && test -e /run/systole/sbd-guard && pcs status wait");
    hosts.iter_mut().try_for_each(|host| until(host, &line))
}

fn try_pair(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("making a pair that is guarded by watchdogs");
    let token = format!("totem token={PAIR_TOKEN_MS}");
    let home = form(hosts, &token, &format!("SBD_WATCHDOG_TIMEOUT={PAIR_WATCHDOG_SECONDS}"))?;
    restart_daemons(hosts, home)?;
    // ser1 has the tie breaker and leaves last, so that ser2 runs the resource in the end
    leave(hosts, 1)?;
    leave(hosts, 0)?;
    lose(hosts, 1, "hangs", HANG)?;
    must(&mut hosts[0], "pcs cluster destroy --all")?;
    authenticate(&mut hosts[0], "ser1 ser2 ser3")
}

/// Kills each daemon and reinstalls the package. The resource must keep its process.
fn restart_daemons(hosts: &mut [KernelHost], home: usize) -> Result<(), LabError> {
    let process = "systemctl show -P MainPID tick";
    let before = must(&mut hosts[home], process)?;
    let kills = ["pacemaker", "systole-lrmd", "pcsd", "sbd", "sbd pacemaker"]
        .map(|units| format!("kill -KILL $(systemctl show -P MainPID {units})"));
    let reinstall = "dpkg --force-depends -i /lab/systole.deb".to_owned();
    for number in 0..hosts.len() {
        for line in kills.iter().chain([&reinstall]) {
            wait_for_all(hosts)?;
            out(&format!("  {}: {line}", hosts[number].name()));
            must(&mut hosts[number], line)?;
        }
    }
    wait_for_all(hosts)?;
    outlast_watchdogs(hosts)?;
    if must(&mut hosts[home], process)? != before {
        return Err(LabError::Journal("the resource was restarted with a daemon".to_owned()));
    }
    Ok(())
}

/// Stops the cluster on one host of a pair, then shuts that host down. The other one must run the resource.
fn leave(hosts: &mut [KernelHost], leaver: usize) -> Result<(), LabError> {
    let stayer = 1 - leaver;
    out(&format!("  {} stops pacemaker, and then shuts down", hosts[leaver].name()));
    must(&mut hosts[leaver], "systemctl stop pacemaker")?;
    until(&mut hosts[stayer], "systemctl is-active tick")?;
    outlast_watchdogs(hosts)?;
    must(&mut hosts[leaver], "systemctl start pacemaker")?;
    wait_for_all(hosts)?;
    let former = hosts[leaver].boot_id();
    // a kernel in a process cannot restart itself
    must(&mut hosts[leaver], "systemctl poweroff")?;
    hosts[leaver].wait_for_end()?;
    outlast_watchdogs(&hosts[stayer..=stayer])?;
    must(&mut hosts[stayer], "systemctl is-active tick")?;
    hosts[leaver].switch_on()?;
    hosts[leaver].wait_for_boot(former.as_deref())?;
    wait_for_all(hosts)
}

/// Waits until a watchdog that is not fed would have reset its host, and checks that none has.
fn outlast_watchdogs(hosts: &[KernelHost]) -> Result<(), LabError> {
    pause(Duration::from_secs(PAIR_WATCHDOG_SECONDS) + Duration::from_millis(PAIR_TOKEN_MS));
    match hosts.iter().find(|host| was_reset(host)) {
        Some(host) => Err(LabError::Journal(format!("{} was reset without cause", host.name()))),
        None => Ok(()),
    }
}

fn was_reset(host: &KernelHost) -> bool {
    let said = host.said();
    ENDINGS.iter().any(|ending| said.contains(ending))
}

/// Breaks the node daemon of the host that runs the resource, and returns who runs it then.
fn lose(hosts: &mut [KernelHost], home: usize, what: &str, line: &str) -> Result<usize, LabError> {
    let name = hosts[home].name().to_owned();
    let former = hosts[home].boot_id();
    out(&format!("the node daemon of {name}, which runs the resource, {what}"));
    let broken = SystemTime::now();
    must(&mut hosts[home], line)?;
    let next = traced::home(hosts, broken)?;
    let seconds = |at: SystemTime| at.duration_since(broken).unwrap_or_default().as_secs_f64();
    let (ended, began) = traced::change(&hosts[home], &hosts[next])?;
    if !was_reset(&hosts[home]) {
        return Err(LabError::Journal(format!(
            "neither the watchdog nor the sbd daemon of {name} has stopped its kernel"
        )));
    }
    hosts[home].power_off();
    hosts[home].switch_on()?;
    hosts[home].wait_for_boot(former.as_deref())?;
    out(&format!(
        "  it ended after {:.1} s with its host, which was reset, and runs on {} after {:.1} s",
        seconds(ended),
        hosts[next].name(),
        seconds(began)
    ));
    wait_for_all(hosts)?;
    Ok(next)
}
