//! Runs the usual Pacemaker setup tutorial verbatim on two and three nodes, and tests behavior
//! specific to two-node clusters.

use std::io::Write as _;
use std::process::Stdio;

use lab::cluster::PASSWORD;

use crate::needs::RESOURCE_AGENTS;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_tutorial_on_three_nodes_in_todays_spelling", || {
        World::with_hosts(3, 1, |world| tutorial(world, Spelling::Today))
    })
    .needs(&[RESOURCE_AGENTS]),
    scenario("the_tutorial_on_two_nodes_in_the_old_spelling", || {
        World::with_hosts(2, 1, |world| tutorial(world, Spelling::Old))
    })
    .needs(&[RESOURCE_AGENTS]),
    scenario("a_pair_serves_alone_after_an_orderly_leave_and_the_other_gets_the_change", || {
        World::with_cluster(2, 1, orderly_leave)
    })
    .smoke(),
    scenario("one_of_a_pair_stopped_together_waits_and_says_for_whom", || {
        World::with_cluster(2, 1, stopped_together)
    }),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Spelling {
    Old,
    Today,
}

/// An LSB init script for a dummy service.
const SERVICE: &str = r#"#!/bin/sh
# A service that is nothing but its pid file.
case "$1" in
start) sleep 86400 & echo $! > /run/webserver.pid; exit 0;;
stop) [ ! -e /run/webserver.pid ] || kill $(cat /run/webserver.pid); rm -f /run/webserver.pid; exit 0;;
status) [ -e /run/webserver.pid ] && kill -0 $(cat /run/webserver.pid) && exit 0; exit 3;;
*) exit 2;;
esac
"#;

fn tutorial(world: &mut World, spelling: Spelling) -> TestResult {
    form(world, spelling)?;
    look(world)?;
    serve(world)?;
    move_about(world, spelling)?;
    take_down(world)
}

fn form(world: &World, spelling: Spelling) -> TestResult {
    let names = world.cluster.names();
    world.expect_failure(0, "pcs cluster start --all", &["corosync.conf"])?;
    match spelling {
        Spelling::Old => {
            let line = format!("pcs cluster auth {names}");
            let output = at_a_terminal(world, 0, &line, &["hacluster", PASSWORD])?;
            ensure(output.contains("Username") && output.contains("Password"), || {
                format!("`{line}` asks for no user or no password:\n{output}")
            })?;
            ensure(!output.contains(PASSWORD), || format!("the password was shown:\n{output}"))?;
            ensure(output.contains("deprecated") && output.contains("pcs host auth"), || {
                format!("`{line}` does not name the new spelling:\n{output}")
            })?;
            ensure(output.contains("ser2: Authorized"), || format!("not authorized:\n{output}"))?;
            world.expect_output(
                0,
                &format!("pcs cluster setup --name mycluster {names} totem token=1000"),
                &["deprecated", "pcs cluster setup NAME NODE...", "successfully set up"],
            )?;
        }
        Spelling::Today => {
            world.expect_failure(
                0,
                &format!("pcs host auth {names} -u hacluster -p wrong"),
                &["ser1", "ser2", "password"],
            )?;
            world.expect_output(
                0,
                &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"),
                &["ser1: Authorized", "ser2: Authorized"],
            )?;
            world.expect_output(
                0,
                &format!("pcs cluster setup mycluster {names} totem token=1000"),
                &["successfully set up"],
            )?;
        }
    }
    world.expect_output(0, "pcs cluster start --all", &["Starting Cluster..."])?;
    world.expect_output(
        0,
        "pcs cluster enable --all",
        &["ser1: Cluster Enabled", "ser2: Cluster Enabled"],
    )?;
    for number in 0..world.count() {
        world.wait_online(number, world.count())?;
    }
    Ok(())
}

/// Runs a command in a pseudo-terminal and answers its prompts.
fn at_a_terminal(world: &World, number: usize, line: &str, answers: &[&str]) -> TestResult<String> {
    let mut child = world
        .cluster
        .command(number, &format!("exec script --quiet --return --command '{line}' /dev/null"))?
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    if let Some(stdin) = &mut child.stdin {
        // Pause before each line, like a user who waits for the prompt.
        for answer in answers {
            crate::world::pause(std::time::Duration::from_millis(500));
            writeln!(stdin, "{answer}")?;
        }
    }
    let output = child.wait_with_output()?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn look(world: &World) -> TestResult {
    let names: Vec<&str> = (0..world.count()).map(|number| world.name(number)).collect();
    world.expect_output(
        0,
        "pcs cluster status",
        &["Cluster Status:", "Current DC: ser", "quorum", "Online"],
    )?;
    let links = world.expect_output(
        0,
        "corosync-cfgtool -s",
        &["LINK ID 0", "addr\t= 172.25.0.1", "localhost"],
    )?;
    ensure(links.stdout.matches(":\tconnected").count() == world.count() - 1, || {
        format!("not all others are connected:\n{}", links.stdout)
    })?;
    let output = world.expect_output(
        0,
        "pcs status corosync",
        &["Membership information", "Nodeid", "(local)"],
    )?;
    for name in names {
        ensure(output.stdout.contains(name), || {
            format!("{name} is no member:\n{}", output.stdout)
        })?;
    }
    world.run_ok(0, "pcs property set stonith-enabled=false")?;
    world.expect_output(0, "pcs property", &["stonith-enabled", "false"])?;
    Ok(())
}

fn serve(world: &World) -> TestResult {
    let last = world.count() - 1;
    world.run_ok(
        0,
        "pcs resource create ClusterIP ocf:heartbeat:IPaddr2 ip=172.25.0.100 op monitor interval=30s",
    )?;
    world.run_ok(
        0,
        "pcs resource create web ocf:heartbeat:anything binfile=/bin/sleep cmdline_options=86400",
    )?;
    for number in 0..world.count() {
        world.host(number).write_file("/etc/init.d/webserver", SERVICE)?;
        world.run_ok(number, "chmod +x /etc/init.d/webserver")?;
    }
    world.run_ok(0, "pcs resource create old lsb:webserver op monitor interval=20s")?;
    world.expect_failure(
        0,
        "pcs resource create apache systemd:httpd op monitor interval=1min",
        &["systemd"],
    )?;
    // `--hints=always` enables the hints that a terminal would get by default.
    world.expect_failure(
        0,
        "pcs --hints=always resource group add webgroup vip web",
        &["'vip' does not exist", "did you mean", "ClusterIP"],
    )?;
    world.run_ok(0, "pcs resource group add webgroup ClusterIP web")?;
    world.until_idle(0)?;
    let address = world.wait_started(0, "ClusterIP")?;
    world.wait_started_on(0, "web", address)?;
    let old = world.wait_started(0, "old")?;
    world.until_idle(0)?;
    world.expect_output(address, "ip -brief address show dev eth0", &["172.25.0.100/"])?;
    world.run_ok(old, "/etc/init.d/webserver status")?;
    world.until_idle(last)?;
    let output = world.expect_output(
        last,
        "pcs status",
        &[
            "Cluster name: mycluster",
            "Cluster Summary:",
            "Stack: corosync",
            "Current DC: ser",
            "partition with quorum",
            "Node List:",
            "Full List of Resources:",
            "Resource Group: webgroup:",
            "ClusterIP\t(ocf:heartbeat:IPaddr2):\t Started",
            "web\t(ocf:heartbeat:anything):\t Started",
            "old\t(lsb:webserver):\t Started",
            "Daemon Status:",
            "pcsd: active",
        ],
    )?;
    ensure(!output.stdout.contains("Failed Resource Actions"), || {
        format!("something failed:\n{}", output.stdout)
    })
}

fn move_about(world: &World, spelling: Spelling) -> TestResult {
    let home = world.wait_started(0, "ClusterIP")?;
    let name = world.name(home).to_owned();
    world.run_ok(0, &format!("pcs node standby {name}"))?;
    world.wait("the group to leave the node in standby", || {
        let now = world.cluster.host_of(0, "ClusterIP")?;
        Ok(now.is_some_and(|now| now != home) && world.cluster.host_of(0, "web")? == now)
    })?;
    world.expect_output(0, "pcs status", &[&format!("Node {name}: standby")])?;
    world.run_ok(0, &format!("pcs node unstandby {name}"))?;
    world.wait_online(0, world.count())?;
    world.until_idle(0)?;

    // Set stickiness so that the resource stays on its new node after the move constraint is
    // cleared.
    match spelling {
        Spelling::Old => {
            world.expect_output(
                0,
                "pcs resource defaults resource-stickiness=100",
                &["Deprecation Warning"],
            )?;
        }
        Spelling::Today => {
            world.run_ok(0, "pcs resource defaults update resource-stickiness=100")?;
        }
    }
    let now = world.wait_started(0, "ClusterIP")?;
    let target = (now + 1) % world.count();
    let target_name = world.name(target).to_owned();
    world.run_ok(0, &format!("pcs resource move ClusterIP {target_name}"))?;
    world.wait_started_on(0, "ClusterIP", target)?;
    world.wait_started_on(0, "web", target)?;
    world.run_ok(0, "pcs resource clear ClusterIP")?;

    world.expect_output(
        0,
        &format!("pcs resource ban webgroup {target_name}"),
        &["cli-ban-webgroup-on-"],
    )?;
    world.wait_moved(0, "web", target)?;
    world.expect_output(0, "pcs constraint", &[&target_name])?;
    world.run_ok(0, "pcs resource clear webgroup")?;
    let output = world.run_ok(0, "pcs constraint")?;
    ensure(!output.stdout.contains("cli-ban"), || format!("still banned:\n{}", output.stdout))?;
    world.until_idle(0)?;

    world.expect_failure(0, "pcs resource move ClusterIP ser9", &["ser9"])?;
    world.run_ok(0, "pcs resource delete web")?;
    // Deleting a resource must also remove its operation history.
    world.wait("the history of web to go", || {
        let output = world.run(0, "crm_resource -W -r web")?;
        Ok(output.stderr.contains("Resource 'web' not found"))
    })?;
    world.expect_output(0, "pcs resource", &["ClusterIP"])?;
    Ok(())
}

fn take_down(world: &World) -> TestResult {
    world.expect_output(0, "pcs cluster stop --all", &["Stopping Cluster"])?;
    for number in 0..world.count() {
        let left = world.host(number).processes_like(&World::role("node"))?;
        ensure(left.is_empty(), || format!("a node daemon still runs on {}", world.name(number)))?;
        let addresses = world.run_ok(number, "ip -brief address show dev eth0")?;
        ensure(!addresses.stdout.contains("172.25.0.100"), || {
            format!("{} still has the address:\n{}", world.name(number), addresses.stdout)
        })?;
    }
    world.expect_failure(0, "pcs status", &["not"])?;
    world.expect_output(0, "pcs cluster destroy --all", &["Successfully destroyed cluster"])?;
    for number in 0..world.count() {
        let gone =
            world.run(number, "ls /etc/corosync/corosync.conf /var/lib/pacemaker/cib/cib.xml")?;
        ensure(gone.stdout.is_empty(), || {
            format!("left on {}: {}", world.name(number), gone.stdout)
        })?;
    }
    Ok(())
}

fn orderly_leave(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.wait_started(0, "one")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs cluster stop ser2")?;
    world.until(0, "pcs status nodes", "ser2 to be offline", |said| {
        said.stdout.lines().any(|line| line.contains("Offline:") && line.contains("ser2"))
    })?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(0, "pcs resource create two ocf:test:journal")?;
    world.wait_started_on(0, "two", 0)?;
    // Crash and reboot ser1. It has stored that ser2 left cleanly, so it must run the resources
    // alone again.
    world.crash(0)?;
    world.cluster.reboot(0)?;
    world.wait_started_on(0, "one", 0)?;
    world.wait_started_on(0, "two", 0)?;
    world.run_ok(0, "pcs property set cluster-recheck-interval=7min")?;
    world.run_ok(1, "pcs cluster start")?;
    world.wait_online(1, 2)?;
    world.until_output(1, "cibadmin -Q --local", &["7min", "id=\"two\""])?;
    world.check_never_active_twice()
}

fn stopped_together(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.wait_started(0, "one")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs cluster stop --all")?;
    let before = world.journal.count("one", "start begin")?;
    world.run_ok(0, "pcs cluster start")?;
    world.until_output(0, "pcs status", &["ser2", "ait"])?;
    crate::world::pause(std::time::Duration::from_secs(3));
    let output = world.run(0, "pcs status")?;
    ensure(
        output.combined().to_lowercase().contains("wait") && output.combined().contains("ser2"),
        || format!("does not say for whom it waits:\n{}", output.combined()),
    )?;
    ensure(world.journal.count("one", "start begin")? == before, || {
        "it serves without the other".to_owned()
    })?;
    world.run_ok(1, "pcs cluster start")?;
    world.wait_online(0, 2)?;
    world.wait_started(0, "one")?;
    world.check_never_active_twice()
}
