//! Implements `bench monitors`, which measures the CPU cost of monitoring many addresses on one
//! node.

use std::fs;
use std::time::{Duration, Instant};

use super::options::Options;
use super::steps::{measured_processes, until_idle, wait_all_started};
use super::table::Table;
use crate::cluster::Cluster;
use crate::console::pause;
use crate::error::LabError;
use crate::hosts::Host;

/// The default number of addresses.
const ADDRESSES: u32 = 1000;

/// The duration of each CPU time measurement.
const WINDOW: Duration = Duration::from_secs(10);

/// Runs many IP address resources on the first host, and measures the CPU usage of its executor
/// (`systole lrmd`), agents included.
pub(crate) fn run(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let count = options.resources.unwrap_or(ADDRESSES);
    cluster.start_all()?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    for other in &cluster.lab.hosts()[1..] {
        cluster.must(0, &format!("pcs node standby {}", other.name()))?;
    }
    let host = &cluster.lab.hosts()[0];
    host.write_file("/run/resources.xml", &addresses(count, options.monitors_s))?;
    cluster.must(0, "cibadmin --replace --scope resources --xml-file /run/resources.xml")?;
    wait_all_started(cluster, count, Instant::now(), &mut Table::default())?;
    until_idle(cluster, 0)?;
    for _ in 0..options.runs {
        table.row("executor_percent_of_a_core").add(percent_of_a_core(host, " lrmd")?);
    }
    Ok(())
}

/// Measures the CPU usage of a host's processes whose command line contains `process`, as a
/// percentage of one core.
pub(crate) fn percent_of_a_core(host: &Host, process: &str) -> Result<f64, LabError> {
    let (began, before) = (Instant::now(), ticks(host, process)?);
    pause(WINDOW);
    // A tick is 1/100 s, so ticks per second equal the percentage of a core.
    let spent = f64::from(ticks(host, process)?.saturating_sub(before));
    let percent = spent / began.elapsed().as_secs_f64();
    Ok((percent * 100.0).round() / 100.0)
}

fn addresses(count: u32, monitors_s: u32) -> String {
    let mut resources = String::from("<resources>");
    for number in 1..=count {
        let [_, _, high, low] = number.to_be_bytes();
        resources.push_str(&format!(
            "<primitive id=\"d{number}\" class=\"ocf\" provider=\"heartbeat\" type=\"IPaddr2\">\
             <instance_attributes id=\"d{number}-i\">\
             <nvpair id=\"d{number}-ip\" name=\"ip\" value=\"172.26.{high}.{low}\"/>\
             <nvpair id=\"d{number}-mask\" name=\"cidr_netmask\" value=\"32\"/>\
             <nvpair id=\"d{number}-nic\" name=\"nic\" value=\"eth0\"/>\
             <nvpair id=\"d{number}-arp\" name=\"arp_count\" value=\"1\"/></instance_attributes>\
             <operations><op id=\"d{number}-monitor\" name=\"monitor\" interval=\"{monitors_s}s\" \
             timeout=\"60s\"/></operations></primitive>"
        ));
    }
    resources.push_str("</resources>");
    resources
}

/// Returns the CPU ticks of the processes whose command line contains `process`, including their
/// reaped children.
pub(super) fn ticks(host: &Host, process: &str) -> Result<u32, LabError> {
    let mut total = 0;
    for pid in measured_processes(host, process)? {
        let text = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        // The command name in parentheses may contain spaces. `utime` to `cstime` are fields 14 to 17.
        let fields = text.rsplit(')').next().unwrap_or_default().split_whitespace();
        total += fields.skip(11).take(4).filter_map(|field| field.parse::<u32>().ok()).sum::<u32>();
    }
    Ok(total)
}
