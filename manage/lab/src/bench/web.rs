//! Implements `bench web`, which measures the overview page and its live updates.

use std::time::{Duration, Instant};

use super::commands::serve_many;
use super::options::Options;
use super::steps::{serve_address, until_idle};
use super::tab::{Tab, overview, page_error};
use super::table::Table;
use crate::cluster::{Cluster, PASSWORD};
use crate::console::pause;
use crate::error::LabError;
use crate::pcsd_client::PcsdClient;

/// The pause before a change. It exceeds the shortest time between two live updates.
const QUIET_TIME: Duration = Duration::from_millis(600);

pub(super) fn run(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    match options.resources {
        None | Some(0) => serve_address(cluster, options)?,
        Some(count) => serve_many(cluster, count, options.monitors_s)?,
    }
    until_idle(cluster, 0)?;
    load_times(cluster, options, table)?;
    update_delays(cluster, options, table)
}

/// Measures `pcs status` and the overview in turns, on the first host.
fn load_times(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let client = PcsdClient::new(cluster, 0)?;
    let cookie = client.log_in("hacluster", PASSWORD).map_err(page_error)?;
    let mut connection = client.connect().map_err(page_error)?;
    let mut load = || overview(&mut connection, &[("Cookie", &cookie)]).map_err(page_error);
    // The first request includes the TLS handshake, which a browser makes only once.
    load()?;
    for _ in 0..options.runs {
        let entry = cluster.must(0, "true")?.took;
        let took = cluster.must(0, "pcs status >/dev/null")?.took;
        table.row("pcs_status_ms").add_ms(took.saturating_sub(entry));
        let start = Instant::now();
        let page = load()?;
        table.row("overview_ms").add_ms(start.elapsed());
        table.row("overview_kib").add(u32::try_from(page.len() >> 10).unwrap_or(u32::MAX).into());
    }
    Ok(())
}

/// Measures the time from the start of a command on the last host until the first host's page
/// shows its effect.
fn update_delays(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let last = cluster.lab.hosts().len() - 1;
    let tab = Tab::open(cluster, 0)?;
    // The list of events at the end of the page also tells of earlier runs.
    let mentions = |page: &str| {
        let state = page.split("id=\"events\"").next().unwrap_or(page);
        state.to_lowercase().matches("maintenance").count()
    };
    let before = mentions(&tab.wait_for(|_| true)?.1);
    for _ in 0..options.runs {
        for (command, is_shown) in [("maintenance", true), ("unmaintenance", false)] {
            pause(QUIET_TIME);
            tab.take_reloads()?;
            let start = Instant::now();
            cluster.must(last, &format!("pcs node {command}"))?;
            let (time, _) = tab.wait_for(|page| (mentions(page) > before) == is_shown)?;
            table.row("change_to_page_ms").add_ms(time.saturating_duration_since(start));
            until_idle(cluster, 0)?;
        }
    }
    Ok(())
}
