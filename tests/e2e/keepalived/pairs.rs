//! Two pairs of hosts with the same configuration files on separate networks. One pair runs Systole
//! and the other runs keepalived.

use std::time::{Duration, Instant};

use lab::hosts::ip;

use super::event::Event;
use super::observation::{self, Observations};
use super::table::{self, Row};
use crate::world::{TestResult, World, pause};

/// The indices of the two hosts that act as node 1 and node 2.
pub(super) type Pair = [usize; 2];

pub(super) const SYSTOLE: Pair = [0, 1];
pub(super) const KEEPALIVED: Pair = [2, 3];
pub(super) const HOSTS: u8 = 4;
pub(super) const LINKS: u8 = 2;

const SCRIPTS: [&str; 4] = ["check", "record", "notify", "control"];

/// Installs the scripts and the configuration files.
pub(super) fn prepare(world: &World, rows: &[Row]) -> TestResult {
    for link in 0..LINKS {
        ip(&format!("link add vrrp{link} up type bridge forward_delay 0"))?;
    }
    let numbers: Vec<String> = table::numbered(rows).map(|(row, _)| row.to_string()).collect();
    for node in 0..2 {
        for host in [SYSTOLE[node], KEEPALIVED[node]] {
            for name in SCRIPTS {
                let text = std::fs::read_to_string(table::path("scripts").join(name))?;
                world.host(host).write_file(&format!("/etc/keepalived/{name}"), &text)?;
            }
            control(world, host, &format!("install {}", numbers.join(" ")))?;
            after_boot(world, host)?;
        }
        let text = table::configuration(rows, node);
        world.host(KEEPALIVED[node]).write_file("/etc/keepalived/keepalived.conf", &text)?;
        world.host(SYSTOLE[0]).write_file(&format!("/etc/keepalived/{}.conf", node + 1), &text)?;
    }
    Ok(())
}

fn after_boot(world: &World, host: usize) -> TestResult {
    if KEEPALIVED.contains(&host) {
        // Move this host's ports to separate bridges, so that the keepalived hosts have their own
        // network. The ports are named `pHOST-BOOT-LINK`.
        let prefix = format!("p{}-", host + 1);
        for link in 0..LINKS {
            let ports = ip(&format!("-brief link show up master br{link}"))?;
            let names = ports.lines().filter_map(|line| line.split('@').next());
            for port in names.filter(|name| name.starts_with(&prefix)) {
                ip(&format!("link set {port} master vrrp{link}"))?;
            }
        }
    }
    control(world, host, "boot").map(drop)
}

fn control(world: &World, host: usize, arguments: &str) -> TestResult<String> {
    Ok(world.cluster.must(host, &format!("sh /etc/keepalived/control {arguments}"))?.stdout)
}

/// Applies an event to both the keepalived hosts and the Systole hosts. `transition` is the maximum
/// time that a lone keepalived needs to become master.
pub(super) fn apply(world: &mut World, event: Event, transition: Duration) -> TestResult {
    for host in [SYSTOLE, KEEPALIVED].concat() {
        if world.host(host).is_up() {
            control(world, host, "clear-calls")?;
        }
    }
    match event {
        Event::Import => {
            // Start keepalived on node 1 first. If both nodes started together, timing would decide
            // the first master.
            control(world, KEEPALIVED[0], "start-keepalived")?;
            let started = Instant::now();
            let import = "cd /etc/keepalived && echo laboratory | \
                          pcs import --apply --force ser1=1.conf ser2=2.conf >/var/log/import.log";
            world.run_ok(SYSTOLE[0], import)?;
            pause(transition.saturating_sub(started.elapsed()));
            control(world, KEEPALIVED[1], "start-keepalived")?;
        }
        Event::Stop => {
            control(world, KEEPALIVED[0], "stop-keepalived")?;
            world.run_ok(SYSTOLE[0], "pcs cluster stop")?;
        }
        Event::Start => {
            control(world, KEEPALIVED[0], "start-keepalived")?;
            world.run_ok(SYSTOLE[0], "pcs cluster start")?;
            world.wait_online(SYSTOLE[1], 2)?;
        }
        Event::PowerOn => {
            for host in [KEEPALIVED[0], SYSTOLE[0]] {
                let name = world.name(host).to_owned();
                world.cluster.lab.host(&name)?.boot()?;
                after_boot(world, host)?;
            }
            control(world, KEEPALIVED[0], "start-keepalived")?;
            world.cluster.start_daemon(SYSTOLE[0])?;
            world.wait_online(SYSTOLE[1], 2)?;
        }
        Event::Fail(node) => on_both(|pair| control(world, pair[node], "fail").map(drop))?,
        Event::Recover(node) => on_both(|pair| control(world, pair[node], "recover").map(drop))?,
        Event::LinkDown(link) => on_both(|pair| Ok(world.host(pair[0]).cut(link)?))?,
        Event::LinkUp(link) => {
            on_both(|pair| Ok(world.host(pair[0]).reconnect(link)?))?;
            world.wait_online(SYSTOLE[1], 2)?;
        }
        Event::PowerOff => on_both(|pair| world.crash(pair[0]))?,
    }
    Ok(())
}

fn on_both(action: impl FnMut(Pair) -> TestResult) -> TestResult {
    [KEEPALIVED, SYSTOLE].into_iter().try_for_each(action)
}

/// Reads the state of all test cases on a pair of hosts. A powered-off host has no addresses and no
/// calls.
pub(super) fn observe(
    world: &World,
    pair: Pair,
    rows: &[Row],
    event: Event,
) -> TestResult<Observations> {
    let mut observations: Observations =
        table::numbered(rows).map(|(number, _)| (number, Default::default())).collect();
    for (node, host) in pair.into_iter().enumerate() {
        if world.host(host).is_up() {
            let output = control(world, host, "observe")?;
            observation::add(&mut observations, node, &output, event.starts(node));
        }
    }
    Ok(observations)
}
