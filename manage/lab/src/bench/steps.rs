//! Steps shared by several benchmarks.

use std::fs;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::time::{Duration, Instant};

use nix::unistd::Pid;

use super::options::Options;
use super::table::Table;
use crate::cluster::Cluster;
use crate::console::pause;
use crate::error::LabError;
use crate::hosts::Host;
use crate::probe::Prober;

pub(super) const ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 100);

/// The timeout of a benchmark step.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(90);

/// Starts and enables the cluster, with a fence device or without fencing.
pub(super) fn start_members(cluster: &Cluster, options: &Options) -> Result<(), LabError> {
    cluster.must(0, "pcs cluster start --all")?;
    cluster.wait_online(0, options.nodes.into(), TIMEOUT)?;
    cluster.must(0, "pcs cluster enable --all")?;
    if options.fencing {
        cluster.must(0, "pcs stonith create power fence_lab")?;
    } else {
        cluster.must(0, "pcs property set stonith-enabled=false")?;
    }
    Ok(())
}

/// Adds the hosts with these numbers as remote nodes.
pub(super) fn add_remotes(cluster: &Cluster, hosts: Range<usize>) -> Result<(), LabError> {
    for host in &cluster.lab.hosts()[hosts] {
        cluster.must(0, &format!("pcs cluster node add-remote {}", host.name()))?;
    }
    until_idle(cluster, 0)
}

/// Starts the cluster with one floating address, and waits until the address responds.
pub(crate) fn serve_address(cluster: &Cluster, options: &Options) -> Result<(), LabError> {
    start_members(cluster, options)?;
    cluster.must(
        0,
        &format!(
            "pcs resource create ClusterIP ocf:heartbeat:IPaddr2 ip={ADDRESS} op monitor interval=30s"
        ),
    )?;
    wait_answering(ADDRESS)
}

fn wait_answering(address: Ipv4Addr) -> Result<(), LabError> {
    let prober = probe(address)?;
    match prober.wait_for_answer(Instant::now(), TIMEOUT) {
        Some(_) => Ok(()),
        None => Err(failed("the address does not come up")),
    }
}

pub(super) fn probe(address: Ipv4Addr) -> Result<Prober, LabError> {
    Prober::start(address)
        .map_err(|source| LabError::Io { what: "probe the address".to_owned(), source })
}

pub(crate) fn failed(reason: &str) -> LabError {
    LabError::Command { command: "bench".to_owned(), reason: reason.to_owned() }
}

/// Waits until `address` responds, waits for `after`, then cuts the power of the host that holds
/// it. Returns the duration of the outage.
pub(crate) fn lose_power(
    cluster: &mut Cluster,
    address: Ipv4Addr,
    holder: usize,
    after: Duration,
) -> Result<Duration, LabError> {
    let prober = probe(address)?;
    prober
        .wait_for_answer(Instant::now(), TIMEOUT)
        .ok_or_else(|| failed("the address does not answer before the fault"))?;
    pause(after);
    let name = cluster.lab.hosts()[holder].name().to_owned();
    let fault = Instant::now();
    cluster.lab.host(&name)?.crash()?;
    prober
        .wait_for_answer(fault + Duration::from_millis(100), TIMEOUT)
        .ok_or_else(|| failed("the address does not come back"))?;
    pause(Duration::from_millis(300));
    let outage = prober.outage(fault).ok_or_else(|| failed("there was no outage"))?;
    Ok(outage.length)
}

pub fn until_idle(cluster: &Cluster, observer: usize) -> Result<(), LabError> {
    cluster.must(observer, "crm_resource --wait --timeout=60s").map(drop)
}

/// Returns the processes whose command line contains `words`. There must be one, or a figure would
/// be 0. The program can have any name, so `words` must not rely on that.
pub(super) fn measured_processes(host: &Host, words: &str) -> Result<Vec<Pid>, LabError> {
    let found = host.processes_like(words)?;
    if found.is_empty() {
        return Err(failed(&format!("{} has no process like '{words}'", host.name())));
    }
    Ok(found)
}

/// Returns the processor time of the threads of all processes whose command line contains `process`.
/// It reads `schedstat`, because clock ticks are too coarse for fractions of a percent.
pub(super) fn processor_time(host: &Host, process: &str) -> Result<Duration, LabError> {
    let mut nanoseconds = 0;
    for pid in measured_processes(host, process)? {
        for thread in fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten() {
            let text = fs::read_to_string(thread.path().join("schedstat")).unwrap_or_default();
            nanoseconds +=
                text.split(' ').next().and_then(|word| word.parse().ok()).unwrap_or(0_u64);
        }
    }
    Ok(Duration::from_nanos(nanoseconds))
}

/// Returns a `<resources>` section with `count` Dummy resources named `d1`, `d2` and so on, each
/// monitored every `monitors_s` seconds.
pub(crate) fn dummies(count: u32, monitors_s: u32) -> String {
    let mut resources = String::from("<resources>");
    for number in 1..=count {
        resources.push_str(&format!(
            "<primitive id=\"d{number}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"><operations>\
             <op id=\"d{number}-monitor-{monitors_s}s\" name=\"monitor\" interval=\"{monitors_s}s\" timeout=\"20s\"/>\
             </operations></primitive>"
        ));
    }
    resources.push_str("</resources>");
    resources
}

/// Waits until the given number of resources have started, and records the duration of each status
/// query.
pub(crate) fn wait_all_started(
    cluster: &Cluster,
    resources: u32,
    began: Instant,
    table: &mut Table,
) -> Result<(), LabError> {
    let wanted = usize::try_from(resources).unwrap_or(usize::MAX);
    loop {
        let output = cluster.must(0, "pcs status resources")?;
        table.row("status_while_starting_ms").add_ms(output.took);
        let started = output.stdout.lines().filter(|line| line.contains("Started")).count();
        if started >= wanted {
            return Ok(());
        }
        if began.elapsed() > TIMEOUT * 3 {
            return Err(failed(&format!("only {started} of {wanted} are started")));
        }
        pause(Duration::from_millis(500));
    }
}
