//! Implements `bench balancer`, which measures the cost of checking many real servers, and the
//! outage after losing a server or a director. keepalived is measured in the same lab with the same
//! intervals.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::keepalived::{self, ADDRESS as THEIRS};
use super::monitors::percent_of_a_core;
use super::options::Options;
use super::steps::{TIMEOUT, failed, lose_power, until_idle};
use super::table::Table;
use crate::cluster::{Cluster, PASSWORD};
use crate::console::pause;
use crate::error::{LabError, io_error};
use crate::hosts::{Host, ip, run as run_program};
use crate::web_client::{WebClient, fetch_page};
use crate::web_server::WebServer;

/// The default number of servers to check.
const SERVERS: u32 = 2000;

/// The virtual address of Systole's load balancer.
const DIRECTOR_ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 100);

/// The real servers, shared by Systole and keepalived.
const REAL: [Ipv4Addr; 2] = [Ipv4Addr::new(172, 25, 0, 201), Ipv4Addr::new(172, 25, 0, 202)];

/// The interval between checks of a server, and the delay before the retry of a failed check.
const INTERVAL: Duration = Duration::from_secs(1);

/// The indices of the hosts that run keepalived, preferred host first.
const KEEPALIVED: [usize; 2] = [2, 3];

/// Runs the whole benchmark.
pub(crate) fn run(
    cluster: &mut Cluster,
    options: &Options,
    table: &mut Table,
) -> Result<(), LabError> {
    let token = options.token_ms.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
    for line in [
        format!("pcs host auth ser1 ser2 -u hacluster -p {PASSWORD}"),
        format!("pcs cluster setup bench ser1 ser2{token}"),
        "pcs cluster start --all --wait".to_owned(),
        "pcs cluster enable --all".to_owned(),
    ] {
        cluster.must(0, &line)?;
    }
    cluster.wait(0, TIMEOUT, "a DC", |output| output.stdout.contains(": ser"), "crmadmin -D")?;
    cluster.must(0, "pcs property set stonith-enabled=false")?;
    checks(cluster, options, table)?;
    let has_keepalived = keepalived::is_installed();
    if has_keepalived {
        for (host, priority) in KEEPALIVED.into_iter().zip(keepalived::PRIORITIES) {
            keepalived::set_up(cluster, host, &configuration(priority, options.token_ms))?;
        }
    }
    lost_servers(cluster, options, table, has_keepalived)?;
    let _servers = [start_server(0)?, start_server(1)?];
    for run in 0..options.runs {
        lost_directors(cluster, options, table, has_keepalived, run)?;
    }
    Ok(())
}

/// Measures the CPU time of the load balancer's health checks. A single socket acts as all real
/// servers, by listening on a whole network.
fn checks(cluster: &Cluster, options: &Options, table: &mut Table) -> Result<(), LabError> {
    ip("route add local 10.99.0.0/16 dev lo")?;
    for host in 0..2 {
        cluster.must(host, "ip route add 10.99.0.0/16 via 172.25.0.254")?;
    }
    let count = options.resources.unwrap_or(SERVERS);
    let servers = (1..=count).map(|number| {
        let [_, _, high, low] = number.to_be_bytes();
        format!(" server=10.99.{high}.{low}")
    });
    let servers: String = servers.collect();
    let every = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 80);
    let _server = WebServer::start(every, "").map_err(io_error("serve all addresses"))?;
    cluster.must(
        0,
        &format!("pcs director create many {DIRECTOR_ADDRESS}:80{servers} interval=1s --wait"),
    )?;
    until_idle(cluster, 0)?;
    let home = cluster.host_of(0, "many")?.ok_or_else(|| failed("the director runs nowhere"))?;
    steer_to_second_cpu(&cluster.lab.hosts()[home])?;
    for _ in 0..options.runs {
        let percent = percent_of_a_core(&cluster.lab.hosts()[home], "agent balance")?;
        table.row("checks_percent_of_a_core").add(percent);
    }
    let status = cluster.must(home, "pcs director status")?.stdout;
    let up = status.lines().filter(|line| line.contains("  up")).count();
    if u32::try_from(up) != Ok(count) {
        return Err(failed(&format!("only {up} of {count} servers are up:\n{status}")));
    }
    cluster.must(0, "pcs director delete many")?;
    until_idle(cluster, 0)
}

/// Steers the processing of received packets to the second CPU, as a network card would. The
/// simulated web servers share this kernel, so their work would otherwise be charged to the load
/// balancer process.
fn steer_to_second_cpu(host: &Host) -> Result<(), LabError> {
    if std::thread::available_parallelism().map_or(1, usize::from) < 2 {
        return Ok(());
    }
    // Mount a new sysfs first, because only there do the devices of this network namespace appear.
    let steer = "mount -t sysfs lab /sys && for queue in /sys/class/net/p*/queues/rx-0/rps_cpus; do \
                 echo 2 > $queue || exit; done";
    run_program("sh", &["-c", steer])?;
    for pid in host.processes_like("agent balance")? {
        run_program("taskset", &["--pid", "1", &pid.to_string()])?;
    }
    Ok(())
}

fn start_server(server: usize) -> Result<WebServer, LabError> {
    WebServer::start(SocketAddrV4::new(REAL[server], 80), &server.to_string())
        .map_err(io_error("start a web server"))
}

/// Measures how quickly Systole and keepalived react when one of two servers stops.
fn lost_servers(
    cluster: &Cluster,
    options: &Options,
    table: &mut Table,
    has_keepalived: bool,
) -> Result<(), LabError> {
    for address in REAL {
        ip(&format!("address add {address}/32 dev br0"))?;
    }
    let _other = start_server(1)?;
    let mut server = Some(start_server(0)?);
    let every = INTERVAL.as_millis();
    cluster.must(
        0,
        &format!(
            "pcs director create web {DIRECTOR_ADDRESS}:80 server={} server={} scheduler=rr interval={every}ms timeout={every}ms \
             retries=1 delay={every}ms --wait",
            REAL[0], REAL[1]
        ),
    )?;
    until_idle(cluster, 0)?;
    let client = WebClient::start(SocketAddrV4::new(DIRECTOR_ADDRESS, 80).into());
    for run in 0..options.runs {
        both_answer(&client)?;
        if has_keepalived {
            wait_for_notify(cluster, "up")?;
        }
        pause(phase(INTERVAL, run, options.runs));
        let (died, died_at) = (Instant::now(), SystemTime::now());
        drop(server.take());
        if has_keepalived {
            let noticed = wait_for_notify(cluster, "down")?;
            let took = noticed.duration_since(died_at).unwrap_or_default();
            table.row("keepalived_notices_server_ms").add_ms(took);
        }
        // Wait until three check intervals after the server stopped. The check that marks it as
        // down starts within two.
        pause((INTERVAL * 3).saturating_sub(died.elapsed()));
        let last = client.last_failure(died).ok_or_else(|| failed("no request has failed"))?;
        table.row("requests_fail_for_ms").add_ms(last - died);
        server = Some(start_server(0)?);
    }
    Ok(())
}

/// Returns a different fraction of `interval` for each run, so that faults are spread evenly
/// between two checks.
fn phase(interval: Duration, run: u8, runs: u8) -> Duration {
    interval * u32::from(run) / u32::from(runs)
}

fn both_answer(client: &WebClient) -> Result<(), LabError> {
    let began = Instant::now();
    while client.stats(began).answers.len() < 2 {
        if began.elapsed() > TIMEOUT {
            return Err(failed(&format!("clients see {:?}", client.stats(began))));
        }
        pause(Duration::from_millis(20));
    }
    Ok(())
}

/// Cuts the power of the active director twice: once with both servers up, and once with one server
/// unreachable. keepalived only moves its address here, because it cannot balance without IPVS.
fn lost_directors(
    cluster: &mut Cluster,
    options: &Options,
    table: &mut Table,
    has_keepalived: bool,
    run: u8,
) -> Result<(), LabError> {
    let after = Duration::from_millis(300) + phase(advertisements(options), run, options.runs);
    for (change, servers_up, suffix) in [("replace", 2, ""), ("delete", 1, "_one_server_off")] {
        ip(&format!("address {change} {}/32 dev br0", REAL[1]))?;
        cluster.wait_online(0, 2, TIMEOUT)?;
        until_idle(cluster, 0)?;
        let home = cluster.host_of(0, "web")?.ok_or_else(|| failed("the director runs nowhere"))?;
        let is_known =
            |output: &crate::CommandOutput| output.stdout.matches("  up").count() == servers_up;
        cluster.wait(
            home,
            TIMEOUT,
            "the states of the servers",
            is_known,
            "pcs director status",
        )?;
        let outage = lose_power(cluster, DIRECTOR_ADDRESS, home, after)?;
        table.row(&format!("address_outage{suffix}_ms")).add_ms(outage);
        // Count the failed requests right after the failover, while the new load balancer's first
        // check of an unreachable server may still be running.
        let failures =
            (0..10).filter(|_| fetch_page(SocketAddrV4::new(DIRECTOR_ADDRESS, 80).into()).is_err());
        table
            .row(&format!("failed_requests_of_10{suffix}"))
            .add(failures.fold(0.0, |count, _| count + 1.0));
        cluster.reboot(home)?;
    }
    if has_keepalived {
        let outage = keepalived::outage(cluster, KEEPALIVED[0], after)?;
        table.row("keepalived_address_outage_ms").add_ms(outage);
    }
    Ok(())
}

/// Returns keepalived's advertisement interval: a third of the corosync token timeout, because
/// keepalived fails over after three missed advertisements.
fn advertisements(options: &Options) -> Duration {
    Duration::from_millis(options.token_ms.unwrap_or(3000) / 3)
}

/// Waits until keepalived has run its notify script for the first server, and returns the time at
/// which it ran.
fn wait_for_notify(cluster: &Cluster, word: &str) -> Result<SystemTime, LabError> {
    let mut at = None;
    let is_told = |output: &crate::CommandOutput| {
        at = output.stdout.trim().parse().ok();
        at.is_some()
    };
    let file = format!("/run/server-{word}");
    let line = format!("[ -s {file} ] && cat {file} && rm /run/server-*");
    cluster.wait(KEEPALIVED[0], TIMEOUT, "keepalived to notice a server", is_told, &line)?;
    Ok(UNIX_EPOCH + Duration::from_nanos(at.unwrap_or_default()))
}

/// Returns a keepalived configuration that works without IPVS.
///
/// keepalived's real server checks need IPVS, so a script that connects to the first server
/// replaces them. A second instance reports the script's results.
fn configuration(priority: u32, token_ms: Option<u64>) -> String {
    let seconds = (token_ms.unwrap_or(3000) / 3000).max(1);
    let instance = |name: &str, number: u32, more: &str| {
        format!(
            "vrrp_instance {name} {{\n interface eth0\n virtual_router_id {number}\n priority {priority}\n \
             advert_int {seconds}\n{more}}}\n"
        )
    };
    let notify = |state: &str, word: &str| {
        format!(" notify_{state} \"/bin/sh -c 'date +%s%N > /run/server-{word}'\"\n")
    };
    [
        "global_defs {\n script_user root\n}\n".to_owned(),
        format!(
            "vrrp_script answers {{\n script \"/bin/bash -c '</dev/tcp/{}/80'\"\n interval 1\n timeout 1\n \
             fall 2\n rise 1\n}}\n",
            REAL[0]
        ),
        instance("address", 51, &format!(" virtual_ipaddress {{\n  {THEIRS}/24\n }}\n")),
        instance(
            "server",
            52,
            &[
                " track_script {\n  answers\n }\n",
                &notify("backup", "up"),
                &notify("fault", "down"),
            ]
            .concat(),
        ),
    ]
    .concat()
}
