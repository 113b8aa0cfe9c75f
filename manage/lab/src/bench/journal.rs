//! Implements `bench journal`, which measures the CPU cost of recording cluster events on a node.

use std::time::{Duration, Instant};

use super::options::Options;
use super::steps::{failed, processor_time, until_idle};
use super::table::Table;
use crate::cluster::Cluster;
use crate::console::pause;
use crate::error::LabError;
use crate::hosts::Host;

/// The event rate, per second, for which the benchmark reports the CPU cost.
const RATE: f64 = 50.0;

/// The duration of each CPU time measurement.
const WINDOW: Duration = Duration::from_secs(10);

/// The interval between resource refreshes. Each refresh causes about five events.
const REFRESH_EVERY: Duration = Duration::from_millis(100);

const EVENTS: &str = "cat /var/lib/pacemaker/events/* | wc -l";

/// Reprobes a resource repeatedly, and measures the CPU time that the resulting events cost on a
/// node that is not the DC and does not run the resource. The result is an upper bound, because
/// that node also applies status updates.
pub(crate) fn run(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    cluster.start_all()?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    let dc = cluster.must(0, "crmadmin -D -q")?.combined();
    let hosts = cluster.lab.hosts();
    let busy =
        hosts.iter().position(|host| host.name() == dc.trim()).ok_or_else(|| failed("no DC"))?;
    let (name, other) = (hosts[busy].name(), (busy + 1) % hosts.len());
    cluster.must(0, "pcs resource create web ocf:heartbeat:Dummy op monitor interval=1h")?;
    cluster.must(0, &format!("pcs constraint location web prefers {name}"))?;
    until_idle(cluster, 0)?;
    let events = || -> Result<f64, LabError> {
        let count = cluster.must(other, EVENTS)?.stdout.trim().parse();
        count.map_err(|_| failed("the events cannot be counted"))
    };
    let refresh = format!("crm_resource --refresh --resource web --node {name}");
    for _ in 0..options.runs {
        let idle = share_of_a_core(&hosts[other], || Ok(()))?;
        let (before, began) = (events()?, Instant::now());
        let used = share_of_a_core(&hosts[other], || cluster.must(busy, &refresh).map(drop))?;
        let rate = (events()? - before) / began.elapsed().as_secs_f64();
        let hundredths = |number: f64| (number * 100.0).round() / 100.0;
        table.row("events_a_second").add(rate.round());
        table.row("idle_percent_of_a_core").add(hundredths(idle * 100.0));
        table
            .row("more_percent_for_50_events")
            .add(hundredths((used - idle) * 100.0 * RATE / rate));
    }
    Ok(())
}

/// Calls `step` at a steady rate for one measurement window. Returns the fraction of a core that
/// the host's node daemon used in that time.
fn share_of_a_core(
    host: &Host,
    mut step: impl FnMut() -> Result<(), LabError>,
) -> Result<f64, LabError> {
    let (began, before) = (Instant::now(), processor_time(host, " node")?);
    while began.elapsed() < WINDOW {
        let stepped = Instant::now();
        step()?;
        pause(REFRESH_EVERY.saturating_sub(stepped.elapsed()));
    }
    Ok(processor_time(host, " node")?.saturating_sub(before).div_duration_f64(began.elapsed()))
}
