//! Tests watchdog fencing under systemd.
//!
//! Killing or upgrading a daemon, or cleanly stopping one node of two, must not reset any host. A
//! host whose node daemon hangs or does not restart must be reset, and the other nodes must take
//! over its resources.

use std::path::Path;
use std::time::{Duration, SystemTime};

use super::{KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::LabError;
use lab::console::{out, pause};

/// A script that loads `softdog`, the software watchdog.
///
/// The watchdog halts the kernel and the test boots it again, because User-Mode Linux cannot
/// reliably reboot itself.
pub(super) const WATCHDOG: &str = "\
echo options softdog soft_panic=1 > /etc/modprobe.d/softdog.conf
echo softdog > /etc/modules-load.d/softdog.conf
modprobe softdog";

/// The token timeout of the two-node cluster. It is long because a daemon needs seconds to start in
/// User-Mode Linux.
pub(super) const PAIR_TOKEN_MS: u64 = 10_000;
pub(super) const PAIR_WATCHDOG_SECONDS: u64 = 25;

const HANG: &str = "kill -STOP $(systemctl show -P MainPID pacemaker)";

/// The kernel messages for a reset by the watchdog and for a reset by the sbd daemon.
const RESET_MESSAGES: [&str; 2] = ["softdog: Initiating panic", "sysrq: Resetting"];

/// Boots three hosts, installs the package, and tests a two-node and then a three-node cluster.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting three hosts");
    let mut hosts = boot_all(3, system, &lab::enter::directory())?;
    for host in &mut hosts {
        run_ok(host, WATCHDOG)?;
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
        home = break_node_daemon(&mut hosts, home, what, line)?;
    }
    out("both hosts were reset, and nothing ran twice");
    Ok(())
}

/// Starts a cluster with the test resource on `hosts`, and returns the index of the host that runs
/// it.
fn form(hosts: &mut [KernelHost], setup: &str, sbd: &str) -> Result<usize, LabError> {
    let (began, names) = (SystemTime::now(), names(hosts));
    for line in [
        &format!("pcs cluster setup guarded {names} {setup}"),
        // Use `/dev/watchdog1`, because `/dev/watchdog0` is the kernel's built-in watchdog, which
        // resets nothing here.
        &format!("pcs stonith sbd enable watchdog=/dev/watchdog1 {sbd}"),
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
        "pcs resource create one systemd:tick meta resource-stickiness=100",
    ] {
        run_ok(&mut hosts[0], line)?;
    }
    traced::wait_for_start(hosts, began)
}

fn names(hosts: &[KernelHost]) -> String {
    hosts.iter().map(KernelHost::name).collect::<Vec<_>>().join(" ")
}

/// Waits until all hosts are online and protected by sbd.
pub(super) fn wait_for_all(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    let online = format!("pcs status nodes | grep -q ' Online: {}'", names(hosts));
    let line = format!("{online} && test -e /run/systole/sbd-guard && pcs status wait");
    hosts.iter_mut().try_for_each(|host| until(host, &line))
}

fn try_pair(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("making a pair that is guarded by watchdogs");
    let token = format!("totem token={PAIR_TOKEN_MS}");
    let home = form(hosts, &token, &format!("SBD_WATCHDOG_TIMEOUT={PAIR_WATCHDOG_SECONDS}"))?;
    restart_daemons(hosts, home)?;
    // Stop and restart ser2, then ser1, which is the tie breaker. This order leaves the resource on
    // ser2.
    leave(hosts, 1)?;
    leave(hosts, 0)?;
    break_node_daemon(hosts, 1, "hangs", HANG)?;
    run_ok(&mut hosts[0], "pcs cluster destroy --all")?;
    authenticate(&mut hosts[0], "ser1 ser2 ser3")
}

/// Kills each daemon and reinstalls the package, and checks that the resource's process is not
/// restarted.
fn restart_daemons(hosts: &mut [KernelHost], home: usize) -> Result<(), LabError> {
    let process = "systemctl show -P MainPID tick";
    let before = run_ok(&mut hosts[home], process)?;
    let kills = ["pacemaker", "systole-lrmd", "pcsd", "sbd", "sbd pacemaker"]
        .map(|units| format!("kill -KILL $(systemctl show -P MainPID {units})"));
    let reinstall = "dpkg --force-depends -i /lab/systole.deb".to_owned();
    for number in 0..hosts.len() {
        for line in kills.iter().chain([&reinstall]) {
            wait_for_all(hosts)?;
            out(&format!("  {}: {line}", hosts[number].name()));
            run_ok(&mut hosts[number], line)?;
        }
    }
    wait_for_all(hosts)?;
    outlast_watchdogs(hosts)?;
    if run_ok(&mut hosts[home], process)? != before {
        return Err(LabError::Journal("the resource was restarted with a daemon".to_owned()));
    }
    Ok(())
}

/// Stops the cluster on one of two hosts, then shuts that host down. The other host must run the
/// resource.
fn leave(hosts: &mut [KernelHost], leaver: usize) -> Result<(), LabError> {
    let stayer = 1 - leaver;
    out(&format!("  {} stops pacemaker, and then shuts down", hosts[leaver].name()));
    run_ok(&mut hosts[leaver], "systemctl stop pacemaker")?;
    until(&mut hosts[stayer], "systemctl is-active tick")?;
    outlast_watchdogs(hosts)?;
    run_ok(&mut hosts[leaver], "systemctl start pacemaker")?;
    wait_for_all(hosts)?;
    let former = hosts[leaver].boot_id();
    // Power off instead of rebooting, because User-Mode Linux cannot reboot itself.
    run_ok(&mut hosts[leaver], "systemctl poweroff")?;
    hosts[leaver].wait_for_end()?;
    outlast_watchdogs(&hosts[stayer..=stayer])?;
    run_ok(&mut hosts[stayer], "systemctl is-active tick")?;
    hosts[leaver].switch_on()?;
    hosts[leaver].wait_for_boot(former.as_deref())?;
    wait_for_all(hosts)
}

/// Waits longer than the watchdog timeout and checks that no host was reset.
pub(super) fn outlast_watchdogs(hosts: &[KernelHost]) -> Result<(), LabError> {
    pause(Duration::from_secs(PAIR_WATCHDOG_SECONDS) + Duration::from_millis(PAIR_TOKEN_MS));
    match hosts.iter().find(|host| was_reset(host)) {
        Some(host) => Err(LabError::Journal(format!("{} was reset without cause", host.name()))),
        None => Ok(()),
    }
}

pub(super) fn was_reset(host: &KernelHost) -> bool {
    let output = host.output();
    RESET_MESSAGES.iter().any(|ending| output.contains(ending))
}

/// Breaks the node daemon on the resource's host, and returns the index of the host that takes
/// over.
fn break_node_daemon(
    hosts: &mut [KernelHost],
    home: usize,
    what: &str,
    line: &str,
) -> Result<usize, LabError> {
    let name = hosts[home].name().to_owned();
    let former = hosts[home].boot_id();
    out(&format!("the node daemon of {name}, which runs the resource, {what}"));
    let broken = SystemTime::now();
    run_ok(&mut hosts[home], line)?;
    let next = traced::wait_for_start(hosts, broken)?;
    let seconds = |at: SystemTime| at.duration_since(broken).unwrap_or_default().as_secs_f64();
    let (ended, began) = traced::failover_times(&hosts[home], &hosts[next])?;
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
