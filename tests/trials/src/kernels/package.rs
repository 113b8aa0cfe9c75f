//! Tests the Debian package on two fresh hosts.
//!
//! The test covers the commands of `docs/install.md`, an upgrade with a running service, a power
//! loss, a clean shutdown and package removal.

use std::fs;
use std::path::Path;

use super::{KernelHost, authenticate, boot_all, run_ok, until};
use lab::cluster::PASSWORD;
use lab::console::out;
use lab::{LabError, io_error};

/// The commands that follow `pcs host auth` in `docs/install.md`, in the same order.
const FORM: [&str; 6] = [
    "pcs cluster setup mycluster ser1 ser2",
    "pcs cluster start --all --wait",
    "pcs cluster enable --all",
    "pcs property set stonith-enabled=false",
    "pcs resource create ClusterIP ocf:heartbeat:IPaddr2 ip=172.25.0.100 op monitor interval=30s",
    "pcs status wait && pcs status",
];

/// A script that creates the unit for `systemd:web`. On stop, the unit records whether the virtual
/// address is still present.
const WEB: &str = "\
cat > /etc/systemd/system/web.service <<'END'
[Service]
ExecStart=/usr/bin/sleep infinity
ExecStop=/bin/sh -c 'ip address show eth0 | grep -c 172.25.0.100 > /lab/stopped'
END
systemctl daemon-reload";

/// A command that succeeds on the host that runs both the `web` unit and the virtual address.
const RUNS: &str = "systemctl is-active web && ip address show eth0 | grep -q 172.25.0.100";

/// A script that repacks the package to upgrade to, so that its version is higher than the
/// installed one.
const REPACK: &str = "\
set -e
rm -rf /root/next && dpkg-deb -R /lab/next.deb /root/next
sed -i 's/^Version: .*/&+next/' /root/next/DEBIAN/control
dpkg-deb -Znone --root-owner-group --build /root/next /root/next.deb";

/// A command that prints the PID and start time of the `web` unit. They must not change during a
/// package upgrade.
const PROCESS: &str = "systemctl show -P MainPID web; systemctl show -P ActiveEnterTimestamp web";

/// Boots two hosts, then installs, upgrades and removes the package. `next` is the package to
/// upgrade to.
pub fn run_test(system: &Path, package: &Path, next: &Path) -> Result<(), LabError> {
    out("booting two hosts and installing the package");
    let mut hosts = boot_all(2, system, &lab::enter::directory())?;
    for host in &mut hosts {
        for (file, name) in [(package, "systole.deb"), (next, "next.deb")] {
            fs::copy(file, host.shared().join(name))
                .map_err(io_error("give a package to a host"))?;
        }
        run_ok(host, "apt-get install -y /lab/systole.deb")?;
        run_ok(host, &format!("printf '{PASSWORD}\\n{PASSWORD}\\n' | passwd hacluster"))?;
        run_ok(host, WEB)?;
    }
    form(&mut hosts)?;
    upgrade(&mut hosts)?;
    fail_over(&mut hosts)?;
    restart(&mut hosts)?;
    // Swap the hosts, so that the one that now runs the service comes first.
    hosts.swap(0, 1);
    remove(&mut hosts)
}

fn form(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("forming a cluster by the commands of docs/install.md");
    authenticate(&mut hosts[0], "ser1 ser2")?;
    for line in FORM {
        run_ok(&mut hosts[0], line)?;
    }
    for service in ["corosync", "pacemaker", "pcsd"] {
        until(&mut hosts[0], &format!("pcs status | grep -q '  {service}: active/enabled'"))?;
        run_ok(&mut hosts[1], &format!("systemctl status {service}"))?;
    }
    run_ok(&mut hosts[0], "pcs resource create web systemd:web op monitor interval=10s")?;
    run_ok(&mut hosts[0], "pcs resource group add webgroup ClusterIP web")?;
    // Move the service to ser1. It stays there after the standby ends.
    run_ok(&mut hosts[0], "pcs node standby ser2 && pcs status wait && pcs node unstandby ser2")?;
    until(&mut hosts[0], RUNS)
}

fn upgrade(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("installing a second package on one host after the other");
    let before = run_ok(&mut hosts[0], PROCESS)?;
    for host in &mut *hosts {
        run_ok(host, REPACK)?;
        let daemons = "systemctl show -P MainPID pacemaker systole-lrmd pcsd";
        let old = run_ok(host, daemons)?;
        run_ok(host, "apt-get install -y /root/next.deb")?;
        until(host, "pcs status nodes | grep -q ' Online: ser1 ser2'")?;
        let new = run_ok(host, daemons)?;
        if old.split_whitespace().any(|old| new.split_whitespace().any(|new| old == new)) {
            let text = format!("a daemon of {} still runs the old program", host.name());
            return Err(LabError::Journal(text));
        }
    }
    run_ok(&mut hosts[0], "pcs status wait")?;
    let after = run_ok(&mut hosts[0], PROCESS)?;
    if before == after {
        return Ok(());
    }
    Err(LabError::Journal(format!("the upgrade restarted the service\n{before}{after}")))
}

fn fail_over(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("restarting D-Bus, killing the service, and taking the power from its host");
    let before = run_ok(&mut hosts[0], PROCESS)?;
    run_ok(&mut hosts[0], "systemctl restart dbus")?;
    until(&mut hosts[0], "pcs status wait")?;
    if run_ok(&mut hosts[0], PROCESS)? != before {
        return Err(LabError::Journal("the service ended with D-Bus".to_owned()));
    }
    // Kill the service. The executor detects this only if it has reconnected to the restarted
    // D-Bus.
    run_ok(&mut hosts[0], "systemctl kill --signal=KILL web")?;
    until(&mut hosts[0], "pcs resource failcount show web | grep -q 'ser1: 1'")?;
    until(&mut hosts[0], RUNS)?;
    let former = hosts[0].boot_id();
    hosts[0].power_off();
    until(&mut hosts[1], RUNS)?;
    hosts[0].switch_on()?;
    hosts[0].wait_for_boot(former.as_deref())?;
    out("the service has moved; its old host is back and joins");
    until(&mut hosts[0], "pcs status nodes | grep -q ' Online: ser1 ser2'")
}

fn restart(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("switching off the host that runs the service, in order, and on again");
    let former = hosts[1].boot_id();
    let stopped = hosts[1].shared().join("stopped");
    // Power off instead of rebooting, because User-Mode Linux cannot reopen its tap device on a
    // reboot.
    run_ok(&mut hosts[1], "rm -f /lab/stopped && systemctl poweroff")?;
    until(&mut hosts[0], RUNS)?;
    let addresses = fs::read_to_string(&stopped).unwrap_or_default();
    if addresses.trim() != "1" {
        let text = format!("the service was not stopped before its address: `{addresses}`");
        return Err(LabError::Journal(text));
    }
    hosts[1].wait_for_end()?;
    hosts[1].switch_on()?;
    hosts[1].wait_for_boot(former.as_deref())?;
    until(&mut hosts[0], "pcs status nodes | grep -q ' Online: ser1 ser2'")
}

fn remove(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    out("removing the package from the host that runs the service, then its configuration");
    run_ok(&mut hosts[1], "apt-get remove -y systole")?;
    until(&mut hosts[0], RUNS)?;
    run_ok(&mut hosts[1], "test -e /var/lib/pacemaker/cib/cib.xml && apt-get purge -y systole")?;
    let left = run_ok(
        &mut hosts[1],
        "find /etc /usr /var/lib /var/log -xdev \\( -name '*pacemaker*' -o -name '*pcsd*' -o -name '*corosync*' \\)",
    )?;
    out(&format!("what a purge leaves:\n{}", left.trim()));
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_commands_are_those_of_the_manual() {
        let manual = include_str!("../../../../docs/install.md");
        let lines = manual.lines().map(|line| line.split(" #").next().unwrap_or(line).trim());
        let after = lines.skip_while(|line| !line.starts_with("pcs host auth")).skip(1);
        assert_eq!(after.take_while(|line| !line.is_empty()).collect::<Vec<_>>(), super::FORM);
    }
}
