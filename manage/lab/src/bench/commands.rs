//! Implements `bench commands`, which measures the latency of commands with few or many resources.

use std::time::Instant;

use super::options::Options;
use super::steps::{dummies, serve_address, until_idle, wait_all_started};
use super::table::Table;
use crate::cluster::Cluster;
use crate::error::LabError;

/// The commands that only read, or that set a value to what it already is.
const READ_ONLY: &[(&str, &str)] = &[
    ("pcs_status", "pcs status"),
    ("pcs_status_full", "pcs status --full"),
    ("pcs_status_xml", "pcs status xml"),
    ("pcs_resource_status", "pcs resource status"),
    ("pcs_resource_config", "pcs resource config"),
    ("pcs_constraint", "pcs constraint"),
    ("pcs_config", "pcs config"),
    ("pcs_cluster_verify", "pcs cluster verify"),
    ("pcs_property_config", "pcs property config"),
    ("cibadmin_query", "cibadmin -Q"),
    ("crm_mon", "crm_mon -1"),
    ("pcs_resource_explain", "pcs resource explain RESOURCE"),
    ("pcs_plan", "pcs property set cluster-recheck-interval=11min --plan"),
    ("pcs_property_same", "pcs property set maintenance-mode=false"),
];

/// The benchmarked commands that change the configuration or depend on such a change. Run in this
/// order, they leave the configuration as it was.
const CHANGES: &[(&str, &str)] = &[
    ("pcs_property_set", "pcs property set cluster-recheck-interval=10min"),
    ("pcs_property_unset", "pcs property unset cluster-recheck-interval"),
    ("pcs_resource_create", "pcs resource create bench ocf:heartbeat:Dummy"),
    // All nodes score equally for this resource, so its placement depends on all other resources.
    ("pcs_resource_explain_tie", "pcs resource explain bench"),
    ("pcs_resource_update", "pcs resource update bench op monitor interval=31s"),
    ("pcs_constraint_location", "pcs constraint location bench prefers NODE=50"),
    ("pcs_constraint_delete", "pcs constraint delete location-bench-NODE-50"),
    ("pcs_resource_disable", "pcs resource disable bench"),
    // The resource is already stopped, so the measurement excludes the agent's stop time.
    ("pcs_resource_delete", "pcs resource delete bench"),
];

/// The commands that move resources. Only the command is timed, not the resulting transition.
const MOVES: &[(&str, &str)] = &[
    ("pcs_node_standby", "pcs node standby NODE"),
    ("pcs_node_unstandby", "pcs node unstandby NODE"),
];

/// Measures single commands on the first host.
pub(crate) fn run(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    let served = match options.resources {
        None | Some(0) => {
            serve_address(cluster, options)?;
            "ClusterIP"
        }
        Some(count) => {
            serve_many(cluster, count, options.monitors_s)?;
            "d1"
        }
    };
    until_idle(cluster, 0)?;
    let last = cluster.lab.hosts().last().map(|host| host.name().to_owned()).unwrap_or_default();
    for _ in 0..options.runs {
        // Measure the overhead of any command, which is entering the simulated host and starting a
        // shell, so that it can be subtracted.
        let entry = cluster.must(0, "true")?.took;
        table.row("nothing_ms").add_ms(entry);
        let mut measure = |name: &str, line: &str| -> Result<(), LabError> {
            let line = line.replace("NODE", &last).replace("RESOURCE", served);
            let took = cluster.must(0, &format!("{line} >/dev/null"))?.took;
            table.row(&format!("{name}_ms")).add_ms(took.saturating_sub(entry));
            Ok(())
        };
        for (name, line) in READ_ONLY {
            measure(name, line)?;
        }
        measure(
            "agent_metadata",
            "env OCF_ROOT=/usr/lib/ocf /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data || systole \
             agent ocf:heartbeat:Dummy meta-data",
        )?;
        for (name, line) in CHANGES.iter().chain(MOVES) {
            measure(name, line)?;
            // Wait until the cluster has finished reacting, so that it does not delay the next
            // command.
            until_idle(cluster, 0)?;
        }
    }
    Ok(())
}

/// Starts the cluster with `count` running resources, each with a location constraint.
pub(super) fn serve_many(cluster: &Cluster, count: u32, monitors_s: u32) -> Result<(), LabError> {
    cluster.start_all()?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    let host = &cluster.lab.hosts()[0];
    let mut constraints = String::from("<constraints>");
    let homes = cluster.lab.hosts().iter().cycle().zip(1..=count);
    for (home, number) in homes {
        constraints.push_str(&format!(
            "<rsc_location id=\"home-d{number}\" rsc=\"d{number}\" node=\"{}\" score=\"10\"/>",
            home.name()
        ));
    }
    constraints.push_str("</constraints>");
    host.write_file("/run/resources.xml", &dummies(count, monitors_s))?;
    host.write_file("/run/constraints.xml", &constraints)?;
    for section in ["resources", "constraints"] {
        let file = format!("/run/{section}.xml");
        cluster.must(0, &format!("cibadmin --replace --scope {section} --xml-file {file}"))?;
    }
    // Discard the timings of this wait, because the `scale` benchmark measures how long resources
    // take to start.
    wait_all_started(cluster, count, Instant::now(), &mut Table::default())
}
