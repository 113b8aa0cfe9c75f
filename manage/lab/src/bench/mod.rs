//! The benchmarks. They run on hosts made of namespaces, use ordinary commands and packets, and
//! report the minimum, median and maximum of several runs.

mod balancer;
mod commands;
mod failover;
mod journal;
mod keepalived;
mod mass_failover;
mod memory;
mod monitors;
mod options;
mod remote_scale;
mod steps;
mod tab;
mod table;
mod web;

use std::process::ExitCode;
use std::time::{Duration, Instant};

pub use options::Arguments;
use options::{Benchmark, Options};
pub use steps::until_idle;
use steps::{TIMEOUT, dummies, processor_time, wait_all_started};
pub use table::{Samples, Table};

use crate::cluster::{Cluster, ClusterPlan};
use crate::console::{note, own_arguments, report_error, run_in_lab};
use crate::enter;
use crate::error::LabError;
use crate::journal::Journal;
use crate::power::PowerSwitch;

/// The simulated run time of the fence agent.
const AGENT_TIME: Duration = Duration::from_millis(50);

/// Runs a benchmark: `systole bench WHAT`.
pub fn main(arguments: &Arguments) -> ExitCode {
    let options = Options::from(arguments);
    let compares = options.what == Benchmark::Balancer || options.keepalived_interval.is_some();
    if compares && !enter::is_inside() && !keepalived::is_installed() {
        note(
            "keepalived is not installed, so it is not measured; on Debian: apt-get install keepalived",
        );
    }
    if let Some(missing) = options.device.and_then(|_| crate::qnetd::missing()) {
        return report_error(&missing);
    }
    run_in_lab(&own_arguments(), true, || inside(&options).map(|()| true))
}

fn inside(options: &Options) -> Result<(), LabError> {
    let io = |what: &str| {
        let what = what.to_owned();
        move |source| LabError::Io { what, source }
    };
    let program = std::env::current_exe().map_err(io("find this program"))?;
    let directory = enter::directory();
    let plan = ClusterPlan {
        nodes: options.nodes + options.remotes,
        links: 1,
        token_ms: options.token_ms,
        own_agents: options.own_agents,
    };
    if let (Some(ms), false) = (options.token_ms, options.json) {
        note(&format!("corosync.conf is written with `token: {ms}`"));
    }
    let _power = if options.fencing {
        let power = PowerSwitch::install(&directory, |_| ())?;
        power.slow_down(AGENT_TIME).map_err(io("slow the power switch down"))?;
        Some(power)
    } else {
        None
    };
    let needs_journal = options.what == Benchmark::RemoteScale;
    let journal = needs_journal.then(|| Journal::install(&directory)).transpose()?;
    let booted = Cluster::boot(plan, &program, &directory);
    let measured = booted.and_then(|cluster| measure(cluster, options, journal.as_ref()));
    if measured.is_err() {
        note(&format!("the hosts' disks and logs are kept in {}", directory.display()));
    }
    measured
}

fn measure(
    mut cluster: Cluster,
    options: &Options,
    journal: Option<&Journal>,
) -> Result<(), LabError> {
    let mut table = Table::default();
    if options.what != Benchmark::Balancer {
        cluster.set_up_with("bench", options.nodes.into(), "")?;
    }
    match options.what {
        Benchmark::Failover => failover::failover(&mut cluster, options, &mut table)?,
        Benchmark::Formation => formation(&cluster, options, &mut table)?,
        Benchmark::Commands => commands::run(&cluster, options, &mut table)?,
        Benchmark::Memory => memory::run(&cluster, options, &mut table)?,
        Benchmark::Monitors => monitors::run(&cluster, options, &mut table)?,
        Benchmark::Journal => journal::run(&cluster, options, &mut table)?,
        Benchmark::Balancer => balancer::run(&mut cluster, options, &mut table)?,
        Benchmark::Web => web::run(&cluster, options, &mut table)?,
        Benchmark::Scale => scale(&cluster, options, &mut table)?,
        Benchmark::MassFailover => mass_failover::run(&mut cluster, options, &mut table)?,
        Benchmark::RemoteFailover => failover::remote_failover(&mut cluster, options, &mut table)?,
        Benchmark::RemoteScale => {
            let journal = journal.ok_or_else(|| steps::failed("the test agent is missing"))?;
            remote_scale::run(&mut cluster, options, journal, &mut table)?;
        }
    }
    table.print(options);
    Ok(())
}

fn formation(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let spent = || -> Result<Duration, LabError> {
        cluster.lab.hosts().iter().map(|host| processor_time(host, "")).sum()
    };
    for run in 0..options.runs {
        let before = spent()?;
        let took = cluster.start_all()?;
        cluster.wait(0, TIMEOUT, "a DC", |output| output.code == 0, "crmadmin -D")?;
        table.row("processor_ms").add_ms(spent()?.saturating_sub(before));
        table.row("start_all_ms").add_ms(took);
        if !options.json {
            note(&format!("run {}: {} ms", run + 1, took.as_millis()));
        }
        let began = Instant::now();
        cluster.must(0, "pcs cluster stop --all")?;
        table.row("stop_all_ms").add_ms(began.elapsed());
    }
    Ok(())
}

/// The default number of resources in the `scale` benchmark.
const SCALE_RESOURCES: u32 = 1000;

fn scale(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    cluster.start_all()?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    let count = options.resources.unwrap_or(SCALE_RESOURCES);
    let host = &cluster.lab.hosts()[0];
    host.write_file("/run/resources.xml", &dummies(count, options.monitors_s))?;
    host.write_file("/run/no-resources.xml", "<resources/>")?;
    let push = "cibadmin --replace --scope resources --xml-file /run";
    for run in 0..options.runs {
        let began = Instant::now();
        cluster.must(0, &format!("{push}/resources.xml"))?;
        table.row("push_ms").add_ms(began.elapsed());
        wait_all_started(cluster, count, began, table)?;
        let took = (began.elapsed().as_secs_f64() * 100.0).round() / 100.0;
        table.row("all_started_s").add(took);
        if !options.json {
            note(&format!("run {}: {took} s", run + 1));
        }
        cluster.must(0, &format!("{push}/no-resources.xml"))?;
        until_idle(cluster, 0)?;
    }
    Ok(())
}
