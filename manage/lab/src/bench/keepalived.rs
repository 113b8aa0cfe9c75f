//! Runs keepalived on the lab's hosts for comparison.

use std::net::Ipv4Addr;
use std::time::Duration;

use super::steps::{TIMEOUT, lose_power};
use crate::cluster::Cluster;
use crate::error::LabError;

/// The address that keepalived serves.
pub(super) const ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 101);

/// The VRRP priorities of the two keepalived hosts, preferred host first.
pub(super) const PRIORITIES: [u32; 2] = [101, 100];

pub(super) fn is_installed() -> bool {
    crate::enter::find_program("keepalived").is_some()
}

/// Writes the configuration of a host and starts keepalived there.
pub(super) fn set_up(cluster: &Cluster, host: usize, configuration: &str) -> Result<(), LabError> {
    cluster.lab.hosts()[host].write_file("/etc/keepalived/keepalived.conf", configuration)?;
    start(cluster, host)
}

fn start(cluster: &Cluster, host: usize) -> Result<(), LabError> {
    cluster.must(host, "keepalived --vrrp --no-syslog >/dev/null 2>&1").map(drop)
}

/// Cuts the power of the preferred host and boots it again. Returns the duration of the address
/// outage.
pub(super) fn outage(
    cluster: &mut Cluster,
    home: usize,
    after: Duration,
) -> Result<Duration, LabError> {
    let has_address = |output: &crate::CommandOutput| output.stdout.contains(&ADDRESS.to_string());
    cluster.wait(home, TIMEOUT, "keepalived's address", has_address, "ip -4 address")?;
    let outage = lose_power(cluster, ADDRESS, home, after)?;
    cluster.reboot(home)?;
    start(cluster, home)?;
    Ok(outage)
}

/// Returns a configuration that only serves [`ADDRESS`]. Intervals below a second need VRRP 3.
pub(super) fn address_configuration(priority: u32, interval: Duration) -> String {
    format!(
        "vrrp_instance address {{\n version 3\n interface eth0\n virtual_router_id 51\n priority {priority}\n \
         advert_int {:.2}\n virtual_ipaddress {{\n  {ADDRESS}/24\n }}\n}}\n",
        interval.as_secs_f64()
    )
}
