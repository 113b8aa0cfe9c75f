//! Load balancing tests with two directors (load balancers), two real servers behind them, and a
//! client.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Instant;

use lab::web_client::{WebClient, fetch_page};
use serde_json::{Value, json};

use crate::json::select;
use crate::needs::{NFTABLES, PROCPS, PYTHON};
use crate::problems::{DOCTOR, Kind};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("requests_are_balanced_and_go_on_without_a_server_and_without_a_director", || {
        World::with_hosts(4, 1, balance)
    })
    .needs(&[NFTABLES, PYTHON]),
    scenario("the_next_director_knows_the_servers_and_waits_for_no_check", || {
        World::with_hosts(4, 1, hand_over)
    })
    .needs(&[NFTABLES, PROCPS, PYTHON]),
    scenario("a_director_keeps_advertised_routes_and_notices_a_udp_server_without_power", || {
        World::with_hosts(3, 1, datagrams)
    })
    .needs(&[NFTABLES, PYTHON]),
];

const ADDRESS: &str = "172.25.0.100:80";
const DIRECTORS: &str = "pcs director status";

/// The command that makes a real server accept packets for the virtual address. The caller appends
/// the agent action.
pub(crate) const REAL_SERVER: &str =
    "OCF_RESOURCE_INSTANCE=vip OCF_RESKEY_ip=172.25.0.100 systole agent ocf:systole:realserver";

/// Starts a web server on `host` that serves `text`.
pub(crate) fn serve(world: &World, host: usize, port: u16, text: &str) -> TestResult {
    let line = format!(
        "mkdir -p /tmp/{port} && echo {text} > /tmp/{port}/index.html && cd /tmp/{port} && \
         (setsid python3 -m http.server {port} >/dev/null 2>&1 </dev/null & echo $! > /run/{port}.pid)"
    );
    world.run_ok(host, &line)?;
    world.until(host, &format!("ss -Hltn sport = :{port}"), "the web server to listen", |output| {
        output.stdout.contains("LISTEN")
    })
}

pub(crate) fn stop_server(world: &World, host: usize, port: u16) -> TestResult {
    world.run_ok(host, &format!("kill $(cat /run/{port}.pid)")).map(drop)
}

/// Sends 12 requests and returns the servers that responded, or `None` if any request failed.
fn responding_servers() -> TestResult<Option<BTreeSet<String>>> {
    let address: SocketAddr = ADDRESS.parse().map_err(|error| format!("{error}"))?;
    Ok((0..12).map(|_| fetch_page(address).ok()).collect())
}

/// Waits until exactly the given servers respond.
pub(crate) fn wait_for_servers(world: &World, servers: &[&str]) -> TestResult {
    let wanted: BTreeSet<String> = servers.iter().map(|name| (*name).to_owned()).collect();
    let what = format!("answers by {}", servers.join(" and "));
    world.wait(&what, || Ok(responding_servers()?.as_ref() == Some(&wanted)))
}

/// Waits until `host` reports a real server in this state, with a reason that contains `why`.
fn until_server(world: &World, host: usize, server: &str, state: &str, why: &str) -> TestResult {
    let wanted = json!({"server": server, "state": state});
    let has_reason = |one: &&Value| one["why"].as_str().unwrap_or_default().contains(why);
    let is_reported =
        |all: &Value| select(&all["directors"][0]["servers"], &wanted).iter().any(has_reason);
    world.poll_json(host, DIRECTORS, &format!("{wanted} with `{why}`"), is_reported).map(drop)
}

/// Forms a cluster from the first two hosts and starts web servers on the other two.
fn set_up(world: &World) -> TestResult {
    for line in [
        "pcs host auth ser1 ser2 -u hacluster -p laboratory",
        "pcs cluster setup balancer ser1 ser2 totem token=1000",
        "pcs cluster start --all --wait",
        "pcs cluster enable --all",
    ] {
        world.run_ok(0, line)?;
    }
    world.wait_online(0, 2)?;
    world.run_ok(0, "pcs property set stonith-enabled=false")?;
    for (host, name) in [(2, "ser3"), (3, "ser4")] {
        serve(world, host, 80, name)?;
    }
    Ok(())
}

fn balance(world: &mut World) -> TestResult {
    set_up(world)?;
    let refused = "pcs director create web 172.25.0.100:80 server=172.25.0.3 scheduler=sed";
    world.expect_failure(0, refused, &["scheduler=sed needs the kernel's balancer"])?;
    world.run_ok(
        0,
        "pcs director create web 172.25.0.100:80 server=172.25.0.3 server=172.25.0.4 check=http:/ \
         interval=200ms timeout=1s scheduler=rr --wait",
    )?;
    let home = world.wait_started(0, "web")?;
    let other = 1 - home;
    wait_for_servers(world, &["ser3", "ser4"])?;

    // Stop a web server. It must be taken out of rotation, and all nodes must report it as down.
    world.run_ok(0, "pcs alert create id=note path=systole:file")?;
    world.run_ok(0, "pcs alert recipient add note value=/tmp/events")?;
    stop_server(world, 2, 80)?;
    for host in [home, other] {
        until_server(world, host, "172.25.0.3", "down", "refuses connections")?;
    }
    wait_for_servers(world, &["ser4"])?;
    world.wait("a log line about the server", || {
        Ok(world.log(home).contains("server 172.25.0.3 is down"))
    })?;
    world.wait("an alert about the server", || {
        let find_event = |host| world.run(host, "grep -q '172.25.0.3.*down' /tmp/events");
        Ok(find_event(home)?.code == 0 || find_event(other)?.code == 0)
    })?;
    serve(world, 2, 80, "ser3")?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    until_server(world, other, "172.25.0.3", "up", "answers again")?;
    let down = json!({"resource": "web", "up": false, "reason": "it refuses connections"});
    world.until_events(other, "172.25.0.3", &json!([down, {"resource": "web", "up": true}]))?;
    for _ in 0..2 {
        stop_server(world, 2, 80)?;
        until_server(world, other, "172.25.0.3", "down", "")?;
        serve(world, 2, 80, "ser3")?;
        until_server(world, other, "172.25.0.3", "up", "")?;
    }
    let folded = ["server 172.25.0.3 of web is down", "of web is up", " times since "];
    world.until_output(other, "pcs status history 172.25.0.3", &folded)?;

    // Draining a server must not fail any request.
    let client = WebClient::start(ADDRESS.parse().map_err(|error| format!("{error}"))?);
    let began = Instant::now();
    world.run_ok(other, "pcs director drain web 172.25.0.4")?;
    wait_for_servers(world, &["ser3"])?;
    until_server(world, home, "172.25.0.4", "drained", "")?;
    // Another node gets the connections from the director's pcsd.
    world.poll_json(other, DIRECTORS, "the connections of both servers", |all| {
        [0, 1].iter().all(|n| all["directors"][0]["servers"][n]["connections"].is_u64())
    })?;
    world.run_ok(other, "pcs director enable web 172.25.0.4")?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    let seen = client.stats(began);
    ensure(seen.failed == 0, || format!("requests failed while a server was drained: {seen:?}"))?;
    ensure(world.wait_started(0, "web")? == home, || {
        "a change of servers moved the director".into()
    })?;

    world.run_ok(other, "pcs resource update web persistence=60s")?;
    world.wait("one server to keep its client", || {
        Ok(responding_servers()?.is_some_and(|servers| servers.len() == 1))
    })?;
    world.run_ok(other, "pcs resource update web persistence=")?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    // Switch to direct routing, in which the web servers respond directly to the clients.
    for host in [2, 3] {
        world.run_ok(host, &format!("{REAL_SERVER} start"))?;
        world.run_ok(host, &format!("{REAL_SERVER} monitor"))?;
    }
    world.run_ok(other, "pcs resource update web forward=dr backend=nftables")?;
    world.until_output(home, "nft list table netdev systole_web", &["fwd ip to 172.25.0.3"])?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    // Simulate another tool that removes all nftables rules.
    world.run_ok(home, "nft flush ruleset")?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    // Crash the node that runs the load balancer. The other node must take over.
    world.crash(home)?;
    world.wait_started_on(other, "web", other)?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    world.run_ok(other, "pcs resource update web forward=")?;
    world.wait("the rules for unchanged packets to go", || {
        Ok(world.run(other, "nft list table netdev systole_web")?.code != 0)
    })?;
    for host in [2, 3] {
        world.run_ok(host, &format!("{REAL_SERVER} stop"))?;
        world.expect_failure(host, &format!("{REAL_SERVER} monitor"), &[])?;
    }
    wait_for_servers(world, &["ser3", "ser4"])?;

    // Stop all web servers. The fallback server, set with `sorry`, must then respond.
    serve(world, 3, 81, "sorry")?;
    let scripts = "quorum_down='touch /tmp/too-few' quorum_up='rm -f /tmp/too-few'";
    world
        .run_ok(other, &format!("pcs resource update web sorry=172.25.0.4:81 {scripts} --wait"))?;
    stop_server(world, 2, 80)?;
    stop_server(world, 3, 80)?;
    wait_for_servers(world, &["sorry"])?;
    world.until_output(other, "ls /tmp", &["too-few"])?;
    serve(world, 2, 80, "ser3")?;
    wait_for_servers(world, &["ser3"])?;
    world.until_absent(other, "ls /tmp", "too-few")?;
    world.run_ok(other, "pcs director delete web")?;
    world.expect_failure(other, "nft list table ip systole_web", &[])?;
    world.expect_output(other, "pcs resource config", &[]).and_then(|output| {
        ensure(!output.stdout.contains("web"), || format!("something is left:\n{}", output.stdout))
    })
}

fn hand_over(world: &mut World) -> TestResult {
    set_up(world)?;
    // Install a health check script that hangs while the file `/tmp/hang` exists on its node.
    let script = "while [ -e /tmp/hang ]; do sleep 1; done; [ ! -e /tmp/dead-$1 ]";
    for host in [0, 1] {
        world.run_ok(host, &format!("echo '{script}' > /etc/check && chmod +x /etc/check"))?;
    }
    world.run_ok(
        0,
        "pcs director create web 172.25.0.100:80 server=172.25.0.3 server=172.25.0.4 \
         check='exec:/etc/check %h' interval=200ms timeout=1h return=1h scheduler=rr --wait",
    )?;
    world.run_ok(0, "pcs resource update web op monitor interval=1s --wait")?;
    let home = world.wait_started(0, "web")?;
    let other = 1 - home;
    wait_for_servers(world, &["ser3", "ser4"])?;
    world.expect_failure(home, "pgrep -f 'etc/chec[k] %h'", &[])?;

    world.run_ok(home, "nft flush table ip systole_web")?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    let chain = "'{ type filter hook forward priority 0; policy drop; }'";
    world.run_ok(home, "nft add table inet wall")?;
    world.run_ok(home, &format!("nft add chain inet wall gate {chain}"))?;
    world.run_ok(home, "nft add rule inet wall gate ct state established accept")?;
    let warning = "chain gate of table inet wall drops the connections";
    world.until_output(other, DIRECTORS, &[warning])?;
    world.expect_reported(other, DOCTOR, Kind::DirectorBlocked, &["web", warning])?;
    world.run_ok(home, "nft add rule inet wall gate ct status dnat accept")?;
    world.until_absent(other, DIRECTORS, warning)?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    world.run_ok(home, "touch /tmp/dead-172.25.0.4")?;
    until_server(world, other, "172.25.0.4", "down", "the check failed")?;
    world.until_output(other, "attrd_updater -n servers-of-web -Q -A", &[" ud\""])?;
    world.run_ok(other, "touch /tmp/hang")?;
    world.crash(home)?;
    world.wait_started_on(other, "web-ip", other)?;
    wait_for_servers(world, &["ser3"])?;
    world.expect_output(other, DIRECTORS, &["down under the previous director"])?;
    world.run_ok(other, "rm /tmp/hang")?;
    until_server(world, other, "172.25.0.4", "down", "answers, and gets clients at")?;

    // Make `nft` unusable. Commands that need it must report the missing package immediately.
    world.run_ok(other, "pcs resource disable web --wait")?;
    world.run_ok(other, "mount --bind /dev/null $(command -v nft)")?;
    let package = ["install the package nftables"];
    let create = "pcs director create more 172.25.0.101:80 server=172.25.0.3";
    world.expect_failure(other, create, &package)?;
    world.expect_failure(other, "systole demo --balancer", &package)?;
    world.run_ok(other, "pcs resource enable web")?;
    world.until_output(other, DIRECTORS, &["it did not start on", "nft"])
}

/// A command that sends a router advertisement on `eth0`.
const ADVERTISE: &str = "python3 -c \"from socket import *; s = socket(AF_INET6, SOCK_RAW, 58); \
    s.setsockopt(41, IPV6_MULTICAST_HOPS, 255); \
    s.sendto(bytes([134, 0, 0, 0, 64, 0, 7, 8] + [0] * 8), ('ff02::1', 0, 0, if_nametoindex('eth0')))\"";

/// Tests UDP load balancing by running the `ocf:systole:director` agent directly, without a
/// cluster. The server states are read from the agent's log.
fn datagrams(world: &mut World) -> TestResult {
    for host in [0, 1] {
        world.run_ok(host, "echo 0 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6")?;
    }
    world.run_ok(
        0,
        "cd /proc/sys/net/ipv6/conf && echo 0 > all/forwarding && echo 1 > eth0/accept_ra",
    )?;
    world.wait("an advertised route", || {
        world.run(1, ADVERTISE)?;
        Ok(world.run_ok(0, "ip -6 route show default")?.stdout.contains("proto ra"))
    })?;
    let listen = "python3 -c \"from socket import *; import time; s = socket(AF_INET, SOCK_DGRAM); \
                  s.bind(('', 514)); time.sleep(3600)\"";
    world.run_ok(2, &format!("(setsid {listen} >/dev/null 2>&1 </dev/null &)"))?;
    // Include a server that does not exist: no host has 172.25.0.77.
    let agent = "OCF_RESOURCE_INSTANCE=logs OCF_RESKEY_virtual='172.25.0.100:514 [fd00::100]:514' \
                 OCF_RESKEY_server='172.25.0.3 172.25.0.77 fd00::3,check=none' OCF_RESKEY_protocol=udp \
                 OCF_RESKEY_interval=200ms OCF_RESKEY_timeout=1s OCF_RESKEY_retries=0 \
                 systole agent ocf:systole:director";
    world.run_ok(0, &format!("{agent} start"))?;
    world.expect_output(0, "ip -6 route show default", &["proto ra"])?;
    let rules = "nft list table ip systole_logs";
    world.until_output(0, rules, &["dnat to 172.25.0.3:514"])?;
    world.wait("the absent server to be down", || {
        Ok(world.log(0).contains("server 172.25.0.77 is down: it cannot be reached"))
    })?;
    world.crash(2)?;
    world.until_absent(0, rules, "dnat to")?;
    world.run_ok(0, &format!("{agent} stop")).map(drop)
}
