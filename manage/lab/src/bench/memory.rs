//! Implements `bench memory`, which measures the memory of idle nodes.

use std::path::Path;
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
            let [shared, alone] = match number < members {
                true => ["pss_mib", "alone_mib"],
                false => ["remote_pss_mib", "remote_alone_mib"],
            };
            table.row(shared).add(pss_mib(host)?);
            table.row(alone).add(alone_mib(host)?);
        }
        pause(Duration::from_millis(200));
    }
    table.add_ratio("remote_ratio_of_medians", "remote_pss_mib", "pss_mib");
    table.add_ratio("remote_alone_ratio_of_medians", "remote_alone_mib", "alone_mib");
    Ok(())
}

/// Returns the proportional set size of all processes of Systole on a host.
pub(super) fn pss_mib(host: &Host) -> Result<f64, LabError> {
    Ok(mib(memory_summaries(host)?.iter().map(|summary| kib(summary, "Pss:")).sum()))
}

/// Estimates the memory of Systole on a host that does not share the program file with other hosts.
/// The pages of files count once, for the process that maps most of them.
fn alone_mib(host: &Host) -> Result<f64, LabError> {
    let summaries = memory_summaries(host)?;
    let anonymous: u32 = summaries.iter().map(|summary| kib(summary, "Anonymous:")).sum();
    let of_files =
        summaries.iter().map(|one| kib(one, "Rss:").saturating_sub(kib(one, "Anonymous:")));
    Ok(mib(anonymous + of_files.max().unwrap_or(0)))
}

/// Returns the `smaps_rollup` of each process of Systole on a host.
fn memory_summaries(host: &Host) -> Result<Vec<String>, LabError> {
    let mut summaries = Vec::new();
    let own = std::env::current_exe().unwrap_or_default();
    for pid in host.processes_like("")? {
        let words = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&words).replace('\0', " ");
        let program = line.split(' ').next().unwrap_or_default();
        let names = ["systole", "pcsd", "pacemaker-controld", "pacemaker-remoted"];
        let is_ours = own == Path::new(program) || names.iter().any(|name| program.ends_with(name));
        if is_ours && !line.contains(" lab-init ") {
            summaries.extend(std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")));
        }
    }
    Ok(summaries)
}

fn kib(summary: &str, field: &str) -> u32 {
    let value = summary.lines().find_map(|line| line.strip_prefix(field));
    value.and_then(|rest| rest.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

fn mib(kib: u32) -> f64 {
    (f64::from(kib) / 10.24).round() / 100.0
}
