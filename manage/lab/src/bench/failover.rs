//! Measures the outage of an address when its node is lost or put in standby.

use std::time::{Duration, Instant};

use super::keepalived;
use super::options::{Algorithm, Holder, Options};
use super::steps::{
    ADDRESS, TIMEOUT, add_remotes, failed, lose_power, probe, serve_address, until_idle,
};
use super::tab::open_tabs;
use super::table::Table;
use crate::cluster::{Cluster, CommandOutput};
use crate::console::{note, pause};
use crate::error::LabError;
use crate::qnetd::Qnetd;

/// Repeatedly cuts the power of the node that holds the address, then measures standby and,
/// optionally, a pair with a quorum device and keepalived.
pub(super) fn failover(
    cluster: &mut Cluster,
    options: &Options,
    table: &mut Table,
) -> Result<(), LabError> {
    serve_address(cluster, options)?;
    let count = cluster.lab.hosts().len();
    let mut observer = 0;
    for run in 0..options.runs {
        let holder = choose_holder(cluster, options.holder, observer, count)?;
        observer = (holder + 1) % count;
        let is_dc = cluster.dc(observer)? == Some(holder);
        let tabs = open_tabs(cluster, options.tabs, holder)?;
        let outage = lose_power(cluster, ADDRESS, holder, Duration::from_millis(300))?;
        for tab in tabs {
            table.row("reloads_per_tab").add(tab.take_reloads()?.into());
        }
        table.row("outage_ms").add_ms(outage);
        let kind = if is_dc { "outage_dc_ms" } else { "outage_not_dc_ms" };
        table.row(kind).add_ms(outage);
        if !options.json {
            let role = if is_dc { "DC" } else { "not DC" };
            let name = cluster.lab.hosts()[holder].name();
            note(&format!("run {}: {} ms ({name}, {role})", run + 1, outage.as_millis()));
        }
        cluster.reboot(holder)?;
        cluster.wait_online(observer, count, TIMEOUT)?;
        until_idle(cluster, observer)?;
    }
    for _ in 0..options.runs {
        standby(cluster, observer, options, table)?;
    }
    if let Some(algorithm) = options.device {
        device_failover(cluster, options, algorithm, table)?;
    }
    match options.keepalived_interval {
        Some(interval) if keepalived::is_installed() => {
            keepalived_failover(cluster, options, interval, table)
        }
        Some(_) | None => Ok(()),
    }
}

/// Cuts the power of a cluster node and of a remote node in turn, while each holds the address.
pub(super) fn remote_failover(
    cluster: &mut Cluster,
    options: &Options,
    table: &mut Table,
) -> Result<(), LabError> {
    serve_address(cluster, options)?;
    cluster.must(0, "pcs resource defaults update resource-stickiness=1")?;
    let members = usize::from(options.nodes);
    let remote = members;
    add_remotes(cluster, remote..remote + 1)?;
    let remote_name = cluster.lab.hosts()[remote].name().to_owned();
    let mut random = fastrand::Rng::with_seed(1);
    for run in 0..options.runs {
        let dc = cluster.dc(0)?.ok_or_else(|| failed("there is no DC"))?;
        // The loss of a node that is not the DC causes the shortest outage.
        let member = if options.holder == Holder::Dc { dc } else { (dc + 1) % members };
        let observer = (member + 1) % members;
        for (holder, row) in [(member, "outage_ms"), (remote, "remote_outage_ms")] {
            move_address(cluster, observer, holder)?;
            // The outage depends on the time since the last heartbeat.
            let after = Duration::from_millis(random.u64(300..1300));
            let outage = lose_power(cluster, ADDRESS, holder, after)?;
            table.row(row).add_ms(outage);
            if !options.json {
                let name = cluster.lab.hosts()[holder].name();
                note(&format!("run {}: {} ms ({name})", run + 1, outage.as_millis()));
            }
            cluster.reboot(holder)?;
            cluster.wait_online(observer, members, TIMEOUT)?;
            let online = format!("RemoteOnline: [ {remote_name} ]");
            let is_online = |output: &CommandOutput| output.stdout.contains(&online);
            cluster.wait(observer, TIMEOUT, "the remote node", is_online, "pcs status")?;
            until_idle(cluster, observer)?;
        }
    }
    table.add_ratio("remote_ratio_of_medians", "remote_outage_ms", "outage_ms");
    Ok(())
}

/// Shrinks the cluster to a pair with a quorum device, measures the outage after a power loss, and
/// relates it to the outage of the whole cluster.
fn device_failover(
    cluster: &mut Cluster,
    options: &Options,
    algorithm: Algorithm,
    table: &mut Table,
) -> Result<(), LabError> {
    for host in &cluster.lab.hosts()[2..] {
        cluster.must(0, &format!("pcs cluster node remove {}", host.name()))?;
    }
    let qnetd = Qnetd::boot(cluster)?;
    qnetd.add_to(cluster, &format!("algorithm={}", algorithm.name()))?;
    let mut random = fastrand::Rng::with_seed(1);
    for run in 0..options.runs {
        qnetd.wait_for_votes(cluster, 2)?;
        until_idle(cluster, 0)?;
        let holder = choose_holder(cluster, options.holder, 0, 2)?;
        let _tabs = open_tabs(cluster, options.tabs, holder)?;
        // The server drops a silent node a fixed time after its last echo request, so the outage
        // depends on the moment of the power loss. Draw that moment from a whole interval.
        let interval = echo_interval(&qnetd.clients(cluster)?)
            .ok_or_else(|| failed("corosync-qnetd-tool shows no heartbeat interval"))?;
        let after = Duration::from_millis(300) + interval.mul_f64(random.f64());
        let outage = lose_power(cluster, ADDRESS, holder, after)?;
        table.row("device_outage_ms").add_ms(outage);
        if !options.json {
            let name = cluster.lab.hosts()[holder].name();
            note(&format!("run {}: {} ms ({name}, pair with device)", run + 1, outage.as_millis()));
        }
        cluster.reboot(holder)?;
        cluster.wait_online(1 - holder, 2, TIMEOUT)?;
    }
    let with_device = table.row("device_outage_ms").averages();
    if let Some((pair, whole)) = with_device.zip(table.row("outage_ms").averages()) {
        table.row("device_ratio_of_medians").add(pair.0 / whole.0);
        table.row("device_ratio_of_means").add(pair.1 / whole.1);
    }
    Ok(())
}

/// Reads a client's heartbeat interval from the output of `corosync-qnetd-tool -l -v`.
fn echo_interval(clients: &str) -> Option<Duration> {
    let value = clients.lines().find_map(|line| line.trim().strip_prefix("HB interval:"))?;
    value.trim().strip_suffix("ms")?.parse().ok().map(Duration::from_millis)
}

/// Stops the cluster, and measures how long an address served by keepalived on the first two hosts
/// is unreachable after a power loss.
fn keepalived_failover(
    cluster: &mut Cluster,
    options: &Options,
    interval: Duration,
    table: &mut Table,
) -> Result<(), LabError> {
    cluster.must(0, "pcs cluster disable --all && pcs cluster stop --all")?;
    for (host, priority) in keepalived::PRIORITIES.into_iter().enumerate() {
        keepalived::set_up(cluster, host, &keepalived::address_configuration(priority, interval))?;
    }
    for run in 0..options.runs {
        // Wait a second before the power loss, so that the other host has become the VRRP backup.
        // Add a different fraction of the advertisement interval in each run.
        let phase = interval * u32::from(run) / u32::from(options.runs);
        let outage = keepalived::outage(cluster, 0, Duration::from_secs(1) + phase)?;
        table.row("keepalived_outage_ms").add_ms(outage);
        if !options.json {
            note(&format!("run {}: {} ms (keepalived)", run + 1, outage.as_millis()));
        }
    }
    Ok(())
}

fn home(cluster: &Cluster, observer: usize) -> Result<usize, LabError> {
    cluster.host_of(observer, "ClusterIP")?.ok_or_else(|| failed("the address runs nowhere"))
}

/// Moves the floating address to the DC or to another of the `count` nodes, as `wanted` requires.
/// Returns the index of the node that then holds it.
fn choose_holder(
    cluster: &Cluster,
    wanted: Holder,
    observer: usize,
    count: usize,
) -> Result<usize, LabError> {
    let holder = home(cluster, observer)?;
    let dc = cluster.dc(observer)?.ok_or_else(|| failed("there is no DC"))?;
    let fits = match wanted {
        Holder::Any => true,
        Holder::Dc => holder == dc,
        Holder::Other => holder != dc,
    };
    if fits {
        return Ok(holder);
    }
    let target = if wanted == Holder::Dc { dc } else { (dc + 1) % count };
    move_address(cluster, observer, target).map(|()| target)
}

/// Moves the floating address to the host `target`, unless it is there.
fn move_address(cluster: &Cluster, observer: usize, target: usize) -> Result<(), LabError> {
    if home(cluster, observer)? == target {
        return Ok(());
    }
    let name = cluster.lab.hosts()[target].name();
    cluster.must(observer, &format!("pcs resource move ClusterIP {name}"))?;
    until_idle(cluster, observer)?;
    let now = home(cluster, observer)?;
    if now == target {
        Ok(())
    } else {
        Err(failed("the address did not move to the expected node"))
    }
}

/// Measures the outage caused by `pcs node standby` on the node that holds the address.
fn standby(
    cluster: &Cluster,
    observer: usize,
    options: &Options,
    table: &mut Table,
) -> Result<(), LabError> {
    let holder = home(cluster, observer)?;
    let _tabs = open_tabs(cluster, options.tabs, holder)?;
    let name = cluster.lab.hosts()[holder].name().to_owned();
    let prober = probe(ADDRESS)?;
    prober
        .wait_for_answer(Instant::now(), TIMEOUT)
        .ok_or_else(|| failed("the address does not answer before the standby"))?;
    pause(Duration::from_millis(200));
    let asked = Instant::now();
    cluster.must(observer, &format!("pcs node standby {name}"))?;
    until_idle(cluster, observer)?;
    prober
        .wait_for_answer(Instant::now(), TIMEOUT)
        .ok_or_else(|| failed("the address does not come back after the standby"))?;
    pause(Duration::from_millis(100));
    let outage = prober.outage(asked).ok_or_else(|| failed("there was no standby"))?;
    drop(prober);
    table.row("standby_outage_ms").add_ms(outage.length);
    cluster.must(observer, &format!("pcs node unstandby {name}"))?;
    until_idle(cluster, observer)
}
