//! Implements `bench mass-failover`: the loss of a node that runs its share of many resources.

use std::time::{Duration, Instant};

use super::options::Options;
use super::steps::{TIMEOUT, dummies, failed, start_members, until_idle, wait_all_started};
use super::table::Table;
use crate::cluster::Cluster;
use crate::error::LabError;

/// The default number of resources.
const RESOURCES: u32 = 1000;

/// Starts and monitors the resource named `$1`, as a failover does.
const AGENT_CALLS: &str = r#"export OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE="alone$1"
"$OCF_ROOT/resource.d/heartbeat/Dummy" start && "$OCF_ROOT/resource.d/heartbeat/Dummy" monitor
"#;

/// Measures the time from a power loss until each resource of that node has been started and
/// monitored elsewhere, and the time of the same agent calls without a cluster.
pub(super) fn run(
    cluster: &mut Cluster,
    options: &Options,
    table: &mut Table,
) -> Result<(), LabError> {
    let (count, nodes) = (options.resources.unwrap_or(RESOURCES), usize::from(options.nodes));
    start_members(cluster, options)?;
    let resources = dummies(count, options.monitors_s);
    cluster.lab.hosts()[0].write_file("/run/resources.xml", &resources)?;
    cluster.must(0, "cibadmin --replace --scope resources --xml-file /run/resources.xml")?;
    for _ in 0..options.runs {
        wait_all_started(cluster, count, Instant::now(), &mut Table::default())?;
        until_idle(cluster, 0)?;
        let dc = cluster.dc(0)?.ok_or_else(|| failed("there is no DC"))?;
        let lost = (dc + 1) % nodes;
        let name = cluster.lab.hosts()[lost].name().to_owned();
        let status = cluster.must(dc, &format!("pcs status resources node={name}"))?;
        let moved = status.stdout.lines().filter(|line| line.contains("Started")).count();

        let began = Instant::now();
        cluster.lab.host(&name)?.crash()?;
        cluster.wait_online(dc, nodes - 1, TIMEOUT)?;
        until_idle(cluster, dc)?;
        table.row("failover_ms").add_ms(began.elapsed());
        wait_all_started(cluster, count, Instant::now(), &mut Table::default())?;
        if !options.own_agents {
            table.row("agents_alone_ms").add_ms(run_agents(cluster, dc, moved)?);
        }

        cluster.reboot(lost)?;
        cluster.wait_online(dc, nodes, TIMEOUT)?;
        cluster.must(dc, "pcs status wait")?;
    }
    Ok(())
}

/// Returns the time for the agent calls of `count` resources on all processors.
fn run_agents(cluster: &Cluster, host: usize, count: usize) -> Result<Duration, LabError> {
    cluster.lab.hosts()[host].write_file("/run/agent-calls", AGENT_CALLS)?;
    let calls = format!("seq {count} | xargs -n 1 -P $((2 * $(nproc))) sh /run/agent-calls");
    let took = cluster.must(host, &calls)?.took;
    cluster.must(host, "rm -f /run/resource-agents/Dummy-alone*")?;
    Ok(took)
}
