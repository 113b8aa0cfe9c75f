//! Implements `bench memory`, which measures the memory of idle nodes.

use std::time::Duration;

use super::options::Options;
use super::steps::{add_remotes, serve_address, until_idle};
use super::table::Table;
use crate::cluster::Cluster;
use crate::console::pause;
use crate::error::LabError;
use crate::hosts::Host;

/// Measures each member and each remote node of a cluster that serves one address.
pub(super) fn run(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let (hosts, members) = (cluster.lab.hosts(), usize::from(options.nodes));
    serve_address(cluster, options)?;
    add_remotes(cluster, members..hosts.len())?;
    until_idle(cluster, 0)?;
    pause(Duration::from_secs(3));
    for _ in 0..options.runs {
        for (number, host) in hosts.iter().enumerate() {
            let row = if number < members { "pss_mib" } else { "remote_pss_mib" };
            table.row(row).add(pss_mib(host)?);
        }
        pause(Duration::from_millis(200));
    }
    table.add_ratio("remote_ratio_of_medians", "remote_pss_mib", "pss_mib");
    Ok(())
}

/// Returns the proportional set size of all processes of Systole on a host.
pub(super) fn pss_mib(host: &Host) -> Result<f64, LabError> {
    let mut total = 0_u32;
    for pid in host.processes_like("")? {
        let words = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&words).replace('\0', " ");
        let program = line.split(' ').next().unwrap_or_default();
        if ["systole", "pcsd", "pacemaker-remoted"].iter().any(|name| program.ends_with(name)) {
            total += pss_kib(pid.as_raw());
        }
    }
    Ok((f64::from(total) / 10.24).round() / 100.0)
}

fn pss_kib(pid: i32) -> u32 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    text.lines()
        .find_map(|line| line.strip_prefix("Pss:"))
        .and_then(|rest| rest.split_whitespace().next())
        .and_then(|number| number.parse().ok())
        .unwrap_or(0)
}
