//! Tests two sites of one node each, and a booth arbitrator that systemd runs.
//!
//! The second site gets the ticket only with the arbitrator's vote, so the failover also shows that
//! the arbitrator works again after its reboot.

use std::path::Path;
use std::time::SystemTime;

use super::{KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::LabError;
use lab::console::out;

/// The address of the arbitrator in `docs/sites.md`.
const ARBITRATOR_IN_MANUAL: &str = "172.25.0.4";

/// The commands of `docs/sites.md` for each host, without `pcs host auth`.
const FIRST_SITE: &[&str] = &[
    "pcs booth setup sites 172.25.0.101 172.25.0.102 arbitrators 172.25.0.4",
    "pcs booth ticket add shop expire=120 acquire-after=60",
    "pcs booth sync",
    "pcs booth create ip 172.25.0.101",
    "pcs constraint ticket add shop service loss-policy=stop",
];
const SECOND_SITE: &[&str] = &[
    "pcs booth pull ser1",
    "pcs booth sync",
    "pcs booth create ip 172.25.0.102",
    "pcs constraint ticket add shop service loss-policy=stop",
];
const ARBITRATOR: &[&str] = &["pcs booth pull ser1", "pcs booth enable", "pcs booth start"];

/// A command that succeeds if this host reaches all members of booth.
const IS_HEALTHY: &str = "pcs booth status > /run/booth-status && ! grep WARN /run/booth-status";

/// Boots three hosts, grants the ticket, reboots the arbitrator and cuts the holder's power.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting three hosts");
    let mut hosts = boot_all(3, system, &lab::enter::directory())?;
    set_up(&mut hosts, package)?;
    let (sites, others) = hosts.split_at_mut(2);

    out("granting the ticket to the first site");
    run_ok(&mut sites[0], "pcs booth ticket grant shop")?;
    traced::wait_for_start(sites, SystemTime::UNIX_EPOCH)?;
    let started = SystemTime::now();

    out("rebooting the arbitrator");
    reboot(&mut others[0])?;
    until(&mut others[0], "systemctl is-active booth@booth")?;
    until(&mut sites[1], IS_HEALTHY)?;
    run_ok(&mut sites[0], "systemctl is-active tick")?;
    if traced::has_started(&sites[0], started)
        || traced::has_started(&sites[1], SystemTime::UNIX_EPOCH)
    {
        return Err(LabError::Journal("the service was started without cause".to_owned()));
    }

    out("the first site loses its power");
    let fault = SystemTime::now();
    sites[0].power_off();
    traced::wait_for_start(sites, fault)?;
    let (_, began) = traced::failover_times(&sites[0], &sites[1])?;
    let seconds = began.duration_since(fault).unwrap_or_default().as_secs();
    out(&format!("  the service runs on the second site after {seconds} s"));

    out("the first site returns");
    switch_on(&mut sites[0])?;
    until(&mut sites[0], "pcs status | grep -q 'held by site 172.25.0.102'")?;
    run_ok(&mut sites[1], "systemctl is-active tick")?;
    traced::failover_times(&sites[0], &sites[1])?;
    out("the service has moved, and never ran twice");
    Ok(())
}

fn set_up(hosts: &mut [KernelHost], package: &Path) -> Result<(), LabError> {
    out("setting up booth by the commands of docs/sites.md");
    let arbitrator = hosts[2].address().to_string();
    for (host, lines) in hosts.iter_mut().zip([FIRST_SITE, SECOND_SITE, ARBITRATOR]) {
        let (name, is_site) = (host.name().to_owned(), lines != ARBITRATOR);
        traced::install(host, package)?;
        let packages = if is_site { "booth*.deb" } else { "booth_*.deb" };
        run_ok(host, &format!("apt-get install -y /var/local/booth/{packages}"))?;
        authenticate(host, "ser1")?;
        if is_site {
            authenticate(host, &name)?;
            for line in [
                &format!(
                    "pcs cluster setup {name} {name} totem token=10000 --start --enable --wait"
                ),
                "pcs property set stonith-enabled=false",
                "pcs resource create service systemd:tick --disabled",
            ] {
                run_ok(host, line)?;
            }
        }
        for line in lines {
            run_ok(host, &line.replace(ARBITRATOR_IN_MANUAL, &arbitrator))?;
        }
        if is_site {
            // The files must reach the disk before the power loss.
            run_ok(host, "pcs resource enable service && sync")?;
        }
    }
    until(&mut hosts[0], IS_HEALTHY)
}

/// Shuts a host down and switches it on, because User-Mode Linux loses its network in a reboot.
fn reboot(host: &mut KernelHost) -> Result<(), LabError> {
    host.start("systemctl poweroff")?;
    host.wait_for_end()?;
    switch_on(host)
}

fn switch_on(host: &mut KernelHost) -> Result<(), LabError> {
    let former = host.boot_id();
    host.switch_on()?;
    host.wait_for_boot(former.as_deref()).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_are_those_of_the_manual() {
        let manual = include_str!("../../../../docs/sites.md");
        for lines in [FIRST_SITE, SECOND_SITE, ARBITRATOR] {
            let block: String = lines.iter().map(|line| format!("    {line}\n")).collect();
            assert!(manual.contains(&format!("{block}\n")), "{block}");
        }
    }
}
