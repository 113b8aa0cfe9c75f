//! Tests real services under the distribution's unmodified resource agents on a three-node cluster.
//!
//! Run with `cargo run --release --bin agent-trials`. Each service is created with `pcs`. It must
//! recover after a failed monitor and fail over after its host loses power.

mod data;
mod services;

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use data::Writer;
use services::{SERVICES, Service};

use crate::install::install;
use lab::LabError;
use lab::cluster::{Cluster, ClusterPlan};
use lab::console::{note, out, own_arguments, report_error, run_in_lab};
use lab::enter;
use lab::power::PowerSwitch;

/// The timeout of each test step.
const STEP_TIMEOUT: Duration = Duration::from_secs(90);

/// Tries real services under the agents of Debian's resource-agents. Needs root.
///
/// It installs the services with apt-get, and starts them only on hosts made of namespaces.
#[derive(Debug, clap::Parser)]
#[command(name = "agent-trials")]
pub struct Options {
    /// The services to try [default: all]
    #[arg(value_name = "NAME", value_parser = service_names())]
    names: Vec<String>,
}

fn service_names() -> clap::builder::PossibleValuesParser {
    SERVICES.iter().map(|service| service.name).into()
}

/// Runs the tests for the selected services.
pub fn main(options: &Options) -> ExitCode {
    let is_chosen = |service: &&Service| {
        options.names.is_empty() || options.names.iter().any(|name| name == service.name)
    };
    let services: Vec<Service> = SERVICES.iter().filter(is_chosen).copied().collect();
    let installed = if enter::is_inside() { Ok(()) } else { install_packages(&services) };
    match installed.and_then(|()| crate::program::systole()) {
        Ok(program) => run_in_lab(&own_arguments(), false, || run(&services, &program)),
        Err(error) => report_error(&model::with_causes(&error)),
    }
}

fn install_packages(services: &[Service]) -> Result<(), LabError> {
    let mut packages = vec!["resource-agents", "pacemaker-resource-agents"];
    packages.extend(services.iter().flat_map(|service| service.packages));
    packages.sort_unstable();
    packages.dedup();
    install(&packages)
}

/// The result of testing one service.
enum Outcome {
    /// The service passed. The fields are its downtimes after a failed monitor and after the loss
    /// of its host.
    Works {
        recovery: Duration,
        failover: Duration,
    },
    /// The kernel lacks a feature that the service needs.
    Skipped,
    Failed(String),
}

fn run(services: &[Service], program: &Path) -> Result<bool, LabError> {
    let plan = ClusterPlan { nodes: 3, links: 1, token_ms: Some(1000), own_agents: false };
    let _power = PowerSwitch::install(&enter::directory(), |_| ())?;
    let mut cluster = Cluster::boot(plan, program, &enter::directory())?;
    cluster.set_up("trials")?;
    cluster.start_all()?;
    cluster.must(0, "pcs cluster enable --all")?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    out("| agent | back after a failed monitor | back after the loss of its host |");
    out("|---|---|---|");
    let mut failed = 0;
    for service in services {
        let outcome = try_one(&mut cluster, service)
            .unwrap_or_else(|e| Outcome::Failed(model::with_causes(&e)));
        out(&match &outcome {
            Outcome::Works { recovery, failover } => {
                format!(
                    "| {} | {} ms | {} ms |",
                    service.name,
                    recovery.as_millis(),
                    failover.as_millis()
                )
            }
            Outcome::Skipped => format!("| {} | not tried: this kernel lacks it | |", service.name),
            Outcome::Failed(_) => format!("| {} | FAILED | |", service.name),
        });
        if let Outcome::Failed(why) = outcome {
            failed += 1;
            note(&format!("{}: {why}", service.name));
            revive(&mut cluster)?;
            let status = cluster.run(0, "pcs status --full")?;
            note(&status.combined());
        }
        clear(&mut cluster)?;
    }
    out(&format!("{} agents, {failed} failed", services.len()));
    Ok(failed == 0)
}

fn try_one(cluster: &mut Cluster, service: &Service) -> Result<Outcome, LabError> {
    if cluster.run(0, service.needs)?.code != 0 {
        return Ok(Outcome::Skipped);
    }
    for number in 0..cluster.lab.hosts().len() {
        cluster.must(number, service.prepare)?;
    }
    for line in service.create {
        cluster.must(0, line)?;
    }
    let (home, _) = wait_for_service(cluster, service, 0, None)?;
    lab::bench::until_idle(cluster, 0)?;

    let count = cluster.lab.hosts().len();
    let client = |cluster: &Cluster, home: usize, last: u32| {
        let start = |data| Writer::start(cluster, data, (home + 1) % count, last);
        service.data.map(start).transpose()
    };
    let writer = client(cluster, home, 0)?;
    cluster.must(home, service.break_command)?;
    let harmed = Instant::now();
    cluster.wait(
        0,
        STEP_TIMEOUT,
        "the monitor to fail",
        |said| said.stdout.contains("Failcounts"),
        "pcs resource failcount show S",
    )?;
    let former = home;
    let (home, recovery) = wait_for_service(cluster, service, 0, Some((harmed, None)))?;
    check_data_kept(cluster, service, writer, (former, home))?;
    lab::bench::until_idle(cluster, 0)?;

    let observer = (home + 1) % count;
    let writer = client(cluster, home, 1_000_000)?;
    let name = cluster.lab.hosts()[home].name().to_owned();
    let lost = Instant::now();
    cluster.lab.host(&name)?.crash()?;
    let (now, failover) = wait_for_service(cluster, service, observer, Some((lost, Some(home))))?;
    cluster.reboot(home)?;
    cluster.wait_online(observer, count, STEP_TIMEOUT)?;
    check_data_kept(cluster, service, writer, (home, now))?;
    Ok(Outcome::Works { recovery, failover })
}

/// Checks that a replicated service lost no data in a failover from host `former` to host `now`,
/// and waits until `former` replicates from `now`.
fn check_data_kept(
    cluster: &Cluster,
    service: &Service,
    writer: Option<Writer>,
    (former, now): (usize, usize),
) -> Result<(), LabError> {
    let (Some(data), Some(writer)) = (service.data, writer) else { return Ok(()) };
    writer.finish(cluster)?;
    if former == now {
        return Ok(());
    }
    let what = "the former host to follow the new one";
    cluster.wait(former, STEP_TIMEOUT, what, |said| said.code == 0, data.follows)
}

/// Waits until the service passes its health check. Returns its host and the elapsed time. `since`
/// optionally gives the start time and a lost host to ignore.
fn wait_for_service(
    cluster: &Cluster,
    service: &Service,
    observer: usize,
    since: Option<(Instant, Option<usize>)>,
) -> Result<(usize, Duration), LabError> {
    let (began, lost) = since.unwrap_or((Instant::now(), None));
    let resource = if service.promoted { "S-clone" } else { "S" };
    let mut output = String::new();
    while began.elapsed() < STEP_TIMEOUT {
        output = cluster.run(observer, &format!("crm_resource -W -r {resource}"))?.stdout;
        let active = output.lines().filter(|line| !service.promoted || line.ends_with("Promoted"));
        let names = active.filter_map(|line| line.split("is running on: ").nth(1));
        let names: Vec<&str> = names.filter_map(|rest| rest.split_whitespace().next()).collect();
        let hosts = cluster.lab.hosts();
        let home = hosts.iter().position(|host| names.first() == Some(&host.name()));
        if let Some(home) = home.filter(|home| Some(*home) != lost)
            && cluster.run(home, service.health_check)?.code == 0
        {
            return Ok((home, began.elapsed()));
        }
        lab::console::pause(Duration::from_millis(20));
    }
    Err(LabError::Command {
        command: service.health_check.to_owned(),
        reason: format!("the service does not work after {} s: {output}", STEP_TIMEOUT.as_secs()),
    })
}

/// Boots all powered-off hosts and waits until they are online.
fn revive(cluster: &mut Cluster) -> Result<(), LabError> {
    for number in 0..cluster.lab.hosts().len() {
        if !cluster.lab.hosts()[number].is_up() {
            cluster.reboot(number)?;
        }
    }
    cluster.wait_online(0, cluster.lab.hosts().len(), STEP_TIMEOUT)
}

/// Removes all resources and failures before the next service is tested.
fn clear(cluster: &mut Cluster) -> Result<(), LabError> {
    revive(cluster)?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    let ids = "crm_resource -l | sed 's/:.*//' | sort -u | grep -vx power";
    cluster
        .must(0, &format!("ids=$({ids}); [ -z \"$ids\" ] || pcs resource delete $ids --force"))?;
    cluster.must(0, "! pcs stonith config power >/dev/null 2>&1 || pcs stonith delete power")?;
    cluster.must(0, "pcs resource cleanup")?;
    lab::bench::until_idle(cluster, 0)
}
