//! Tests that the resource of an unreachable host starts elsewhere only after a fence agent has
//! powered off that host.

use std::path::Path;
use std::time::SystemTime;

use super::{authenticate, boot_all, run_ok, traced, until};
use lab::LabError;
use lab::console::out;
use lab::power::PowerSwitch;

/// Boots two hosts with a power switch and disconnects the active one from the network.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    let lab = lab::enter::directory();
    let _switch = PowerSwitch::install(&lab, |host| out(&format!("  {host} has lost its power")))?;
    out("booting two hosts");
    let mut hosts = boot_all(2, system, &lab)?;
    for host in &mut hosts {
        traced::install(host, package)?;
    }
    authenticate(&mut hosts[0], "ser1 ser2")?;
    for line in [
        "pcs cluster setup fenced ser1 ser2",
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
        "pcs stonith create power fence_lab",
        "pcs resource create one systemd:tick",
    ] {
        run_ok(&mut hosts[0], line)?;
    }
    let home = traced::wait_for_start(&mut hosts, SystemTime::UNIX_EPOCH)?;
    let (next, name) = (1 - home, hosts[home].name().to_owned());
    until(&mut hosts[next], "pcs status | grep -q 'power.*Started'")?;
    let former = hosts[home].boot_id();
    out(&format!("{name}, which runs the resource, is no longer heard"));
    let cut = SystemTime::now();
    run_ok(&mut hosts[home], "ip link set eth0 down")?;
    traced::wait_for_start(&mut hosts, cut)?;
    let (ended, began) = traced::failover_times(&hosts[home], &hosts[next])?;
    if !hosts[home].is_off() {
        return Err(LabError::Journal(format!("the kernel of {name} still runs")));
    }
    let seconds = |at: SystemTime| at.duration_since(cut).unwrap_or_default().as_secs_f64();
    out(&format!(
        "  the resource ended after {:.1} s and runs on {} after {:.1} s",
        seconds(ended),
        hosts[next].name(),
        seconds(began)
    ));
    hosts[home].power_off();
    hosts[home].switch_on()?;
    hosts[home].wait_for_boot(former.as_deref())?;
    until(&mut hosts[next], "pcs status nodes | grep -q ' Online: ser1 ser2'")?;
    out("  it is back");
    Ok(())
}
