//! Implements `bench mass-failover`: the loss of a node that runs its share of many resources.

use std::time::{Duration, Instant};

use super::options::Options;
use super::steps::{TIMEOUT, dummies, failed, start_members, until_idle, wait_all_started};
use super::table::Table;
use crate::cluster::Cluster;
use crate::error::LabError;

/// The default number of resources.
const RESOURCES: u32 = 1000;

/// Calls the agent for resource number `$2` as a failover does. The first `$1` resources move away from a
/// healthy node, so they are also stopped.
const AGENT_CALLS: &str = r#"set -e
export OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE="alone$2"
agent=$OCF_ROOT/resource.d/heartbeat/Dummy
[ "$2" -gt "$1" ] || "$agent" stop
"$agent" start
"$agent" monitor
"#;

/// Measures the time from a power loss until each resource that moves has been started and
/// monitored on its new node, and the time of the same agent calls without a cluster.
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
        // The first host asks the questions.
        let lost = (1..nodes).find(|number| *number != dc).unwrap_or(dc);
        let name = cluster.lab.hosts()[lost].name().to_owned();
        let before = cluster.must(0, "pcs status resources")?.stdout;

        let began = Instant::now();
        cluster.lab.host(&name)?.crash()?;
        cluster.wait_online(0, nodes - 1, TIMEOUT)?;
        until_idle(cluster, 0)?;
        table.row("failover_ms").add_ms(began.elapsed());
        wait_all_started(cluster, count, Instant::now(), &mut Table::default())?;
        if !options.own_agents {
            // Without stickiness, the scheduler also moves resources between the remaining nodes.
            let after = cluster.must(0, "pcs status resources")?.stdout;
            let moved: Vec<_> =
                before.lines().zip(after.lines()).filter(|(old, new)| old != new).collect();
            let stopped = moved.iter().filter(|(old, _)| !old.ends_with(&name)).count();
            table.row("agents_alone_ms").add_ms(run_agents(cluster, moved.len(), stopped)?);
        }

        cluster.reboot(lost)?;
        cluster.wait_online(0, nodes, TIMEOUT)?;
        cluster.must(0, "pcs status wait")?;
    }
    Ok(())
}

/// Returns the time for these numbers of starts and stops on all processors.
fn run_agents(cluster: &Cluster, starts: usize, stops: usize) -> Result<Duration, LabError> {
    cluster.lab.hosts()[0].write_file("/run/agent-calls", AGENT_CALLS)?;
    let calls =
        format!("seq {starts} | xargs -n 1 -P $((2 * $(nproc))) sh /run/agent-calls {stops}");
    let took = cluster.must(0, &calls)?.took;
    cluster.must(0, "rm -f /run/resource-agents/Dummy-alone*")?;
    Ok(took)
}
