//! The benchmarks: each figure as minimum, median and maximum of several runs, on real hosts made of
//! namespaces, with the commands and packets that anybody else would use.

mod balancer;
mod commands;
mod failover;
mod journal;
mod keepalived;
mod monitors;
mod options;
mod steps;
mod table;

use std::ffi::OsString;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use options::Options;
pub(crate) use steps::until_idle;
use steps::{PATIENCE, all_started, dummies, serve_address};
pub(crate) use table::Table;

use crate::cluster::{Cluster, ClusterPlan};
use crate::enter;
use crate::face::{Command, note, pause};
use crate::hosts::LabError;
use crate::power::PowerSwitch;

/// How long the fence agent takes.
const AGENT_TIME: Duration = Duration::from_millis(50);

const USAGE: &str = "usage: systole bench WHAT [--nodes N] [--runs N] [--json]

  failover    outage of an address after power loss of its holder, and by `pcs node standby`
  formation   `pcs cluster start --all` until all nodes are online with a DC
  commands    time of single commands
  memory      PSS of all our processes on an idle node
  scale       1,000 resources pushed at once, until all are started
  monitors    processor time for the monitors of 1,000 addresses on one node
  journal     processor time of a node that keeps 50 events a second
  balancer    processor time for the checks of 2,000 real servers each second; loss of a server and of a
              director, beside keepalived, which is installed with apt-get

  --nodes N          hosts, 2 to 16 (default 3)
  --runs N           repetitions (default 10)
  --token MS|default what `token` corosync.conf says (default 1000; balancer: 3000)
  --agents WHICH     installed (the distribution's, where it has them) or own
  --holder WHICH     failover: whose power is lost: any, dc, other (not the DC)
  --fencing          failover: the lost node is fenced first, by an agent that takes 50 ms
  --keepalived MS    failover: also measure keepalived, which advertises every MS milliseconds; it is
                     installed with apt-get
  --resources N      scale, monitors, balancer: how many; commands: so many more run meanwhile (default 0)
  --monitors SECONDS scale, commands, monitors: from one monitor of such a resource to the next (default 30)
  --json             one JSON object instead of a table
";

const COMMAND: Command = Command { name: "bench", usage: USAGE, keep_failed: true };

/// Runs a benchmark: `systole bench WHAT`.
pub fn main(arguments: &[OsString]) -> ExitCode {
    let options = options::options(arguments);
    let compares =
        |options: &Options| options.what == "balancer" || options.keepalived_interval.is_some();
    if options.as_ref().is_ok_and(compares) && !enter::is_inside() {
        keepalived::install();
    }
    COMMAND.run(arguments, options, |options| inside(options).map(|()| true))
}

fn inside(options: &Options) -> Result<(), LabError> {
    let io = |what: &str| {
        let what = what.to_owned();
        move |source| LabError::Io { what, source }
    };
    let program = std::env::current_exe().map_err(io("find this program"))?;
    let directory = enter::directory();
    let plan = ClusterPlan {
        nodes: options.nodes,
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
    let booted = Cluster::boot(plan, &program, &directory);
    let measured = booted.and_then(|cluster| measure(cluster, options));
    if measured.is_err() {
        note(&format!("the hosts' disks and logs are kept in {}", directory.display()));
    }
    measured
}

fn measure(mut cluster: Cluster, options: &Options) -> Result<(), LabError> {
    let mut table = Table::default();
    if options.what != "balancer" {
        cluster.set_up("bench")?;
    }
    match options.what.as_str() {
        "failover" => failover::failover(&mut cluster, options, &mut table)?,
        "formation" => formation(&cluster, options, &mut table)?,
        "commands" => commands::run(&cluster, options, &mut table)?,
        "memory" => memory(&cluster, options, &mut table)?,
        "monitors" => monitors::run(&cluster, options, &mut table)?,
        "journal" => journal::run(&cluster, options, &mut table)?,
        "balancer" => balancer::run(&mut cluster, options, &mut table)?,
        _ => scale(&cluster, options, &mut table)?,
    }
    table.print(options);
    Ok(())
}

fn formation(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    for run in 0..options.runs {
        let took = cluster.start_all()?;
        cluster.wait(0, PATIENCE, "a DC", |said| said.code == 0, "crmadmin -D")?;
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

fn memory(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    serve_address(cluster, options)?;
    until_idle(cluster, 0)?;
    pause(Duration::from_secs(3));
    for _ in 0..options.runs {
        for host in cluster.lab.hosts() {
            let mut total = 0_u64;
            for pid in host.processes_like("")? {
                let words = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
                let line = String::from_utf8_lossy(&words).replace('\0', " ");
                let program = line.split(' ').next().unwrap_or_default();
                if program.ends_with("systole") || program.ends_with("pcsd") {
                    total += pss_kib(pid.as_raw());
                }
            }
            #[allow(clippy::cast_precision_loss, reason = "kibibytes of a host fit by far")]
            table.row("pss_mib").add((total as f64 / 10.24).round() / 100.0);
        }
        pause(Duration::from_millis(200));
    }
    Ok(())
}

fn pss_kib(pid: i32) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    text.lines()
        .find_map(|line| line.strip_prefix("Pss:"))
        .and_then(|rest| rest.split_whitespace().next())
        .and_then(|number| number.parse().ok())
        .unwrap_or(0)
}

/// How many resources `scale` starts unless told.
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
        all_started(cluster, count, began, table)?;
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
