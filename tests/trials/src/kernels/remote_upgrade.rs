//! Tests upgrades of the package on a remote node that only its watchdog can fence.
//!
//! Three upgrades must neither reset nor fence a host, nor stop the resource. The watchdog must still
//! reset the remote node when it is cut off afterwards.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use super::watchdog::{PAIR_TOKEN_MS, WATCHDOG, outlast_watchdogs, was_reset};
use super::{KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::console::out;
use lab::power::PowerSwitch;
use lab::{LabError, io_error};

const CLUSTER: usize = 0;
const REMOTE: usize = 1;
const UPGRADES: u32 = 3;

/// The commands of `docs/remote-nodes.md`. `/dev/watchdog0` resets nothing on these hosts.
const ENABLE_SBD: &str = "\
echo SBD_WATCHDOG_DEV=/dev/watchdog1 > /etc/default/sbd &&
systemctl enable sbd_remote && systemctl restart pacemaker_remote";

/// The command of `docs/install.md`. The next package may have the version of the installed one.
const UPGRADE: &str = "apt-get install -y --reinstall --allow-downgrades /lab/next.deb";

const IS_SETTLED: &str = "pcs status | grep -q 'RemoteOnline: . ser2' && pcs status wait";
const EXECUTOR: &str = "systemctl show -P MainPID pacemaker_remote";
const RESOURCE: &str = "systemctl show -P MainPID tick";

/// Boots a cluster node and a remote node with `package`, and upgrades both to `next`.
pub fn run_test(system: &Path, package: &Path, next: &Path) -> Result<(), LabError> {
    let lab = lab::enter::directory();
    let _switch = PowerSwitch::install(&lab, |host| out(&format!("  {host} has lost its power")))?;
    out("booting two hosts");
    let mut hosts = boot_all(2, system, &lab)?;
    for host in &mut hosts {
        traced::install(host, package)?;
        fs::copy(next, host.shared().join("next.deb"))
            .map_err(io_error("give a package to a host"))?;
    }
    form(&mut hosts)?;
    let resource = run_ok(&mut hosts[REMOTE], RESOURCE)?;
    for number in 1..=UPGRADES {
        out(&format!("upgrade {number} of {UPGRADES}"));
        upgrade(&mut hosts)?;
    }
    outlast_watchdogs(&hosts)?;
    run_ok(&mut hosts[CLUSTER], "pcs stonith history | grep 'No fencing is remembered'")?;
    if run_ok(&mut hosts[REMOTE], RESOURCE)? != resource {
        return Err(LabError::Journal("an upgrade has restarted the resource".to_owned()));
    }
    cut_off(&mut hosts)
}

fn form(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("adding a remote node with a watchdog");
    run_ok(&mut hosts[REMOTE], WATCHDOG)?;
    authenticate(&mut hosts[CLUSTER], "ser1 ser2")?;
    for line in [
        // A node daemon needs seconds to restart here. The watchdog keeps its default timeout.
        &format!("pcs cluster setup far ser1 totem token={PAIR_TOKEN_MS}"),
        "pcs cluster start --all --wait",
        "pcs stonith create power fence_lab pcmk_host_list=ser1",
        "pcs cluster node add-remote ser2",
    ] {
        run_ok(&mut hosts[CLUSTER], line)?;
    }
    until(&mut hosts[CLUSTER], IS_SETTLED)?;
    run_ok(&mut hosts[REMOTE], ENABLE_SBD)?;
    until(&mut hosts[REMOTE], "test -e /run/systole/sbd-guard")?;
    for line in [
        "pcs resource create one systemd:tick --disabled",
        "pcs constraint location one prefers ser2=100",
        "pcs resource enable one",
    ] {
        run_ok(&mut hosts[CLUSTER], line)?;
    }
    until(&mut hosts[REMOTE], "systemctl is-active tick")?;
    until(&mut hosts[CLUSTER], IS_SETTLED)
}

/// Upgrades the cluster node and then the remote node.
fn upgrade(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    let former = run_ok(&mut hosts[REMOTE], EXECUTOR)?;
    for host in [CLUSTER, REMOTE] {
        run_ok(&mut hosts[host], UPGRADE)?;
        until(&mut hosts[CLUSTER], IS_SETTLED)?;
    }
    if run_ok(&mut hosts[REMOTE], EXECUTOR)? == former {
        return Err(LabError::Journal("the remote node still runs the old program".to_owned()));
    }
    Ok(())
}

fn cut_off(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("cutting the remote node off");
    let cut = SystemTime::now();
    run_ok(&mut hosts[REMOTE], "ip link set eth0 down")?;
    traced::wait_for_start(hosts, cut)?;
    traced::failover_times(&hosts[REMOTE], &hosts[CLUSTER])?;
    if !was_reset(&hosts[REMOTE]) {
        return Err(LabError::Journal("the remote node was not reset".to_owned()));
    }
    out("it was reset before its resource started on the cluster node");
    Ok(())
}
