//! Tests commands on a running three-node cluster: `--plan` predictions, commands while a node is
//! down, and concurrent changes.

use serde_json::{Value, json};

use crate::json::{action, plan_with, string};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, elements, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("what_a_plan_foretells_is_what_happens", || World::with_cluster(3, 1, plans)),
    scenario("resources_are_disabled_only_if_nothing_else_suffers_and_relocated", || {
        World::with_cluster(3, 1, safe_and_relocate)
    }),
    scenario("an_exported_configuration_is_applied_once_and_then_is_there", || {
        World::with_cluster(3, 1, desired)
    }),
    scenario("two_shells_at_once_lose_nothing", || World::with_cluster(3, 1, concurrent_changes)),
    scenario("every_command_about_resources_works_while_a_node_is_down", || {
        World::with_cluster(3, 1, with_a_node_down)
    }),
];

/// Creates a resource with the test agent `ocf:test:journal`, waits until it runs, and returns the
/// index of its host.
fn create(world: &World, id: &str) -> TestResult<usize> {
    let home = world.start_resource(id)?;
    world.until_idle(0)?;
    Ok(home)
}

/// Checks the entry of `pcs resource explain one`.
fn explains(world: &World, host: usize, one: &Value) -> TestResult {
    world.expect_json(host, "pcs resource explain one", &json!({"resources": [one]})).map(drop)
}

fn plans(world: &mut World) -> TestResult {
    let home = create(world, "one")?;
    let name = world.name(home).to_owned();
    let client_host = (home + 1) % 3;
    let version = |world: &World| -> TestResult<String> {
        Ok(world.run_ok(0, "cibadmin -Q --xpath /cib/configuration")?.stdout)
    };
    let before = version(world)?;

    // `--plan` prints the actions but does not execute them.
    world.wait_started_on(client_host, "one", home)?;
    world.until_idle(client_host)?;
    let plan = |command: &str, pattern: &Value| {
        world.expect_json(client_host, &format!("pcs {command} --plan"), pattern)
    };
    let stops = json!({"actions": [action("Stop", "one", None)]});
    let standby =
        plan(&format!("node standby {name}"), &plan_with(&[action("Move", "one", None)]))?;
    let route = string(&standby["steps"][0]["actions"][0]["details"])?;
    let target = (0..3)
        .find(|n| route == format!("{name} -> {}", world.name(*n)))
        .ok_or_else(|| format!("no node of the cluster in the plan: {standby}"))?;
    let moves = plan_with(&[action("Move", "one", Some(route))]);
    let primitive = |fate, id| json!({"configuration": [{"fate": fate, "id": id}]});
    let sets = |value: &str| json!({"configuration": [{"values": [value]}]});
    let starts = |id| json!({"actions": [action("Start", id, None)]});
    for (command, steps) in [
        ("resource create two ocf:test:journal", [primitive("created", "two"), starts("two")]),
        ("resource restart one", [stops.clone(), starts("one")]),
        ("resource disable one", [stops.clone(), sets("target-role=Stopped")]),
        ("resource delete one", [stops.clone(), primitive("removed", "one")]),
    ] {
        plan(command, &json!({"steps": steps}))?;
    }
    plan("property set maintenance-mode=true", &json!({"steps": [sets("maintenance-mode=true")]}))?;
    plan("cluster destroy --all", &json!({"steps": [stops]}))?;
    plan(&format!("resource move one {}", world.name(target)), &moves)?;
    plan(&format!("cluster stop {name}"), &moves)?;
    plan(&format!("cluster node remove {name}"), &moves)?;
    for (command, is_empty) in [("refresh one", false), ("cleanup", true), ("enable one", true)] {
        plan(&format!("resource {command}"), &json!({"nothing_to_do": is_empty}))?;
    }
    plan("resource refresh one", &json!({"steps": [{"actions": []}]}))?;
    world.expect_output(client_host, "pcs resource restart one --plan", &["Step 1 of 2"])?;
    world.expect_failure(client_host, "pcs status --plan", &["changes nothing"])?;
    world.expect_failure(
        client_host,
        "pcs cluster setup other ser1 --plan",
        &["in a cluster already"],
    )?;

    world.until_idle(0)?;
    ensure(version(world)? == before, || "a plan changed the configuration".to_owned())?;
    ensure(world.wait_started(0, "one")? == home, || "a plan moved a resource".to_owned())?;

    // `explain` describes the current state and the planned action.
    let one = json!({"active_on": [name], "winner": {"node": name}, "still": {"why": "in-place"}});
    explains(world, client_host, &one)?;

    // An interactive `--wait` shows the pending action. Later plans use the measured duration as an
    // estimate.
    world.expect_output(
        client_host,
        "pcs --hints=always resource create slow ocf:test:journal start_time=4 stop_time=2 --wait=60",
        &["Waiting for: ", " slow"],
    )?;
    let slow = world.wait_started(0, "slow")?;
    let (from, to) = (world.name(slow).to_owned(), world.name((slow + 1) % 3).to_owned());
    world.run_ok(client_host, "pcs resource defaults update resource-stickiness=1")?;
    world.run_ok(client_host, &format!("pcs resource move slow {to}"))?;
    let back = plan_with(&[action("Move", "slow", Some(&format!("{to} -> {from}")))]);
    let estimate = plan(&format!("resource move slow {from}"), &back)?;
    let mut actions = elements(&estimate["steps"][0]["actions"]);
    let down_ms =
        actions.find(|one| one["subject"] == "slow").and_then(|one| one["down_ms"].as_u64());
    // Accept an estimate between the 6 s that the agent sleeps in total and the operation timeout
    // of 60 s, because a busy machine adds time.
    ensure(down_ms.is_some_and(|ms| (6_000..60_000).contains(&ms)), || estimate.to_string())?;
    world.until_idle(0)?;
    ensure(world.wait_started(0, "one")? == home, || "one has moved by itself".to_owned())?;

    // The real command must do what `--plan` predicted.
    world.run_ok(client_host, &format!("pcs node standby {name}"))?;
    world.wait_started_on(0, "one", target)?;
    explains(world, client_host, &json!({"nodes": [{"node": name, "unavailable": ["standby"]}]}))?;
    world.check_never_active_twice()
}

fn safe_and_relocate(world: &mut World) -> TestResult {
    let home = create(world, "db")?;
    create(world, "web")?;
    world.run_ok(0, "pcs constraint colocation add web with db INFINITY")?;
    world.until_idle(1)?;
    let refused = &["would have an effect on this resource: 'web'"];
    world.expect_failure(1, "pcs resource disable db --safe", refused)?;
    world.expect_failure(1, "pcs resource safe-disable db --brief", refused)?;
    world.expect_output(1, "pcs resource disable db --simulate", &["Stop db", "Stop web"])?;
    let output = world.run_ok(1, "pcs resource disable db --simulate --brief")?;
    ensure(output.stdout == "web\n", || {
        format!("affected should be web only:\n{}", output.stdout)
    })?;
    ensure(world.cluster.host_of(0, "db")?.is_some(), || "db was disabled".to_owned())?;
    world.run_ok(1, "pcs resource disable web --safe --wait=60")?;
    ensure(world.cluster.host_of(1, "web")?.is_none(), || "web still runs".to_owned())?;
    world.run_ok(1, "pcs resource safe-disable db --wait=60")?;
    world.run_ok(1, "pcs resource enable db web --wait=60")?;
    world.until_idle(0)?;
    world.wait_started(0, "web")?;

    // Stickiness keeps the resource on its node, but `relocate` ignores stickiness.
    world.run_ok(0, "pcs resource defaults update resource-stickiness=1000")?;
    let from = world.wait_started(0, "db")?;
    let target = (from + 1) % 3;
    let name = world.name(target).to_owned();
    world.run_ok(0, &format!("pcs constraint location db prefers {name}=50"))?;
    world.until_idle(0)?;
    ensure(world.wait_started(0, "db")? == from, || "db did not stick".to_owned())?;
    world.until_idle(2)?;
    world.expect_output(
        2,
        "pcs resource relocate show",
        &[&format!("db: {}, optimal node: {name}", world.name(from))],
    )?;
    world.expect_output(
        2,
        "pcs resource relocate dry-run",
        &["Move db", "- rsc_location pcs-relocate-db"],
    )?;
    ensure(world.wait_started(0, "db")? == from, || "a dry run moved db".to_owned())?;
    world.expect_output(2, "pcs resource relocate run", &[&format!("Relocating db to {name}")])?;
    ensure(world.wait_started(2, "db")? == target, || "db was not relocated".to_owned())?;
    let left = world.run_ok(0, "pcs constraint --full")?;
    ensure(!left.stdout.contains("pcs-relocate"), || format!("left behind:\n{}", left.stdout))?;
    world.expect_output(2, "pcs resource relocate run", &["Nothing to relocate"])?;
    world.run_ok(2, "pcs resource relocate clear")?;
    let _first_home = home;
    world.check_never_active_twice()
}

fn desired(world: &mut World) -> TestResult {
    create(world, "one")?;
    for line in [
        "pcs resource group add both one",
        "pcs property set no-quorum-policy=freeze",
        "pcs node attribute ser2 colour=red",
        "pcs tag create marked one",
    ] {
        world.run_ok(0, line)?;
    }
    world.until_idle(0)?;
    let query = "cibadmin -Q --xpath /cib/configuration";
    for file in ["/run/desired.xml", "/run/desired.json"] {
        world.run_ok(0, &format!("pcs export {file}"))?;
        world.expect_output(0, &format!("pcs apply -f {file}"), &["Nothing to do"])?;
        world.expect_json(
            0,
            &format!("pcs apply -f {file} --plan"),
            &json!({"nothing_to_do": true}),
        )?;
        let wanted = world.run_ok(0, query)?.stdout;
        world.start_resource("stray")?;
        world.run_ok(0, "pcs tag delete marked")?;
        world.run_ok(0, "pcs property set no-quorum-policy=stop")?;
        world.expect_output(
            0,
            &format!("pcs apply -f {file} --plan"),
            &["- primitive stray", "+ tag marked", "no-quorum-policy=freeze"],
        )?;
        world.expect_output(0, &format!("pcs apply -f {file} --wait=60"), &["Applied:"])?;
        ensure(world.run_ok(0, query)?.stdout == wanted, || "not the same again".to_owned())?;
        world.expect_output(0, &format!("pcs apply -f {file}"), &["Nothing to do"])?;
        world.until_absent(0, "pcs resource", "stray")?;
    }
    world.check_never_active_twice()
}

/// Sends three changes at once, each with the same `--if-version`. Exactly one must be committed,
/// although they touch different elements.
fn changes_with_one_version(world: &World, round: usize) -> TestResult {
    let plan = world.run_ok(0, "pcs node attribute ser1 x=1 --plan --output-format=json")?.stdout;
    let plan: serde_json::Value = serde_json::from_str(&plan).map_err(|error| error.to_string())?;
    let version = plan["version"].as_str().unwrap_or_default();
    (1..3).try_for_each(|host| world.catch_up(host, 0))?;
    let change = |host: usize| {
        let node = world.name(host);
        world.run(host, &format!("pcs node attribute {node} round{round}=1 --if-version={version}"))
    };
    let outputs = std::thread::scope(|scope| {
        let threads = [0, 1, 2].map(|host| scope.spawn(move || change(host)));
        threads
            .into_iter()
            .flat_map(std::thread::ScopedJoinHandle::join)
            .collect::<TestResult<Vec<_>>>()
    })?;
    let refusal = format!("not {version}, so nothing was changed");
    let refused = outputs.iter().filter(|output| output.stderr.contains(&refusal)).count();
    let cib = world.run_ok(0, "cibadmin -Q -o nodes")?.stdout;
    let committed = cib.matches(&format!("name=\"round{round}\"")).count();
    ensure((committed, refused) == (1, 2), || format!("{committed} committed: {outputs:?}"))
}

fn concurrent_changes(world: &mut World) -> TestResult {
    create(world, "one")?;
    (0..3).try_for_each(|round| changes_with_one_version(world, round))?;
    // Change different settings concurrently from different hosts.
    let shells = [("a", 0), ("b", 1), ("c", 2)];
    let outcomes = std::thread::scope(|scope| {
        let shared = &*world;
        let running: Vec<_> = shells
            .into_iter()
            .map(|(shell, host)| {
                scope.spawn(move || -> TestResult {
                    for number in 0..10 {
                        let line = format!("pcs node attribute ser{} {shell}{number}=1", host + 1);
                        shared.run_ok(host, &line)?;
                        let line = format!("pcs resource utilization one {shell}{number}=1");
                        shared.run_ok(host, &line)?;
                    }
                    Ok(())
                })
            })
            .collect();
        running.into_iter().map(std::thread::ScopedJoinHandle::join).collect::<Vec<_>>()
    });
    for outcome in outcomes {
        outcome.or_else(|_| fail_test("a shell panicked"))??;
    }
    let text = world.run_ok(0, "cibadmin -Q")?.stdout;
    for (shell, _) in shells {
        for number in 0..10 {
            let name = format!("name=\"{shell}{number}\"");
            ensure(text.matches(&name).count() == 2, || {
                format!("{name} is there {} times, not twice", text.matches(&name).count())
            })?;
        }
    }

    // Change the same setting concurrently. Each command must succeed or report a conflict.
    let output = std::thread::scope(|scope| {
        let shared = &*world;
        let running: Vec<_> = (0..3)
            .map(|host| {
                scope.spawn(move || {
                    let line = format!("pcs resource meta one priority={}", host + 1);
                    (0..10).map(|_| shared.run(host, &line)).collect::<TestResult<Vec<_>>>()
                })
            })
            .collect();
        running.into_iter().map(std::thread::ScopedJoinHandle::join).collect::<Vec<_>>()
    });
    for output in output {
        for output in output.or_else(|_| fail_test("a shell panicked"))?? {
            ensure(output.code == 0 || output.combined().contains("at the same time"), || {
                format!("neither done nor a clear conflict:\n{}", output.combined())
            })?;
        }
    }

    // Pushing an outdated CIB file must not revert newer changes.
    world.run_ok(0, "pcs cluster cib /run/mine.xml")?;
    world.run_ok(0, "cp /run/mine.xml /run/before.xml")?;
    world.run_ok(1, "pcs property set cluster-recheck-interval=11min")?;
    world.run_ok(0, "pcs -f /run/mine.xml property set no-quorum-policy=freeze")?;
    world.until_output(0, "pcs property", &["11min"])?;
    world.run_ok(1, "pcs property set start-failure-is-fatal=false")?;
    world.until_output(0, "pcs property", &["start-failure-is-fatal"])?;
    world.expect_failure(
        0,
        "pcs cluster cib-push /run/mine.xml",
        &["is older than existing one", "--config"],
    )?;
    world.run_ok(0, "pcs cluster cib-push /run/mine.xml diff-against=/run/before.xml")?;
    world.expect_output(0, "pcs property", &["11min", "freeze", "start-failure-is-fatal"])?;
    Ok(())
}

fn with_a_node_down(world: &mut World) -> TestResult {
    create(world, "one")?;
    create(world, "two")?;
    let dc = world.dc(0)?;
    let lost = if dc == 2 { 1 } else { 2 };
    let here = if dc == 0 { 0 } else { 3 - lost };
    let gone = world.name(lost).to_owned();
    // Put a resource on the node that will crash, so that the commands also cover such a resource.
    if world.wait_started(here, "two")? != lost {
        world.run_ok(here, &format!("pcs resource move two {gone}"))?;
        world.wait_started_on(here, "two", lost)?;
    }
    world.crash(lost)?;
    world.wait_online(here, 2)?;
    for id in ["one", "two"] {
        world.wait(&format!("{id} to run on a node that is there"), || {
            Ok(world.cluster.host_of(here, id)?.is_some_and(|home| home != lost))
        })?;
    }
    world.until_idle(here)?;
    let home = world.wait_started(here, "one")?;
    let name = world.name(home).to_owned();
    let other = (0..3).find(|n| *n != home && *n != lost).unwrap_or(here);
    let other_name = world.name(other).to_owned();

    explains(world, here, &json!({"nodes": [{"node": gone, "unavailable": ["offline"]}]}))?;
    world.expect_failure(
        here,
        &format!("pcs resource move one {gone} --wait=60"),
        &["Unable to move"],
    )?;
    world.wait_started_on(here, "one", home)?;
    let moves = plan_with(&[action("Move", "one", Some(&format!("{name} -> {other_name}")))]);
    world.expect_json(here, &format!("pcs node standby {name} --plan"), &moves)?;
    world.run_ok(here, "pcs resource defaults update resource-stickiness=100")?;
    world.run_ok(here, &format!("pcs resource move one {other_name}"))?;
    world.wait_started_on(here, "one", other)?;
    world.run_ok(here, &format!("pcs resource ban one {other_name} --wait=60"))?;
    world.wait_started_on(here, "one", home)?;
    world.run_ok(here, "pcs resource clear one")?;
    world.run_ok(here, "pcs resource restart one --wait=60")?;
    world.wait_started_on(here, "one", home)?;
    world.run_ok(here, "pcs resource disable one --wait=60")?;
    ensure(world.cluster.host_of(here, "one")?.is_none(), || "one still runs".to_owned())?;
    let enable = json!({"command": "pcs resource enable one"});
    explains(world, here, &json!({"cause": {"kind": "disabled"}, "remedies": [enable]}))?;
    world.run_ok(here, "pcs resource enable one --wait=60")?;
    world.wait_started(here, "one")?;
    world.run_ok(here, "pcs resource disable two --safe --wait=60")?;
    world.run_ok(here, "pcs resource enable two --wait=60")?;
    world.run_ok(here, "pcs resource unmanage one")?;
    explains(world, here, &json!({"cause": {"kind": "unmanaged"}}))?;
    world.run_ok(here, "pcs resource manage one")?;
    world.run_ok(here, "pcs resource cleanup")?;
    world.run_ok(here, "pcs resource refresh one")?;
    world.until_idle(here)?;
    world.expect_output(here, "pcs resource failcount", &["No failcounts"])?;
    let home = world.wait_started(here, "one")?;
    let output = "Operation force-check for one (ocf:test:journal) returned";
    world.expect_output(home, "pcs resource debug-monitor one", &[&format!("{output} 0 (ok)")])?;
    world.expect_output(
        home,
        "crm_resource -r one --force-check",
        &[&format!("{output} 0 (ok)")],
    )?;
    let elsewhere = (0..3).find(|n| *n != home && *n != lost).unwrap_or(here);
    for line in ["pcs resource debug-monitor one", "crm_resource -r one --force-check"] {
        let answer =
            world.expect_failure(elsewhere, line, &[&format!("{output} 7 (not running)")])?;
        ensure(answer.code == 7, || format!("{line} ended with {}", answer.code))?;
    }
    world.run_ok(here, &format!("pcs node standby {gone}"))?;
    world.run_ok(here, &format!("pcs node unstandby {gone}"))?;
    world.run_ok(here, &format!("pcs node maintenance {name} --wait=60"))?;
    explains(world, here, &json!({"nodes": [{"node": name, "unavailable": ["maintenance"]}]}))?;
    world.run_ok(here, &format!("pcs node unmaintenance {name} --wait=60"))?;
    world.run_ok(here, &format!("pcs node attribute {gone} rack=7"))?;
    world.expect_output(here, "pcs node attribute", &["rack=7"])?;
    world.run_ok(here, "pcs export /run/desired.json")?;
    world.expect_output(here, "pcs apply -f /run/desired.json", &["Nothing to do"])?;
    world.run_ok(here, "pcs resource relocate run")?;
    world.expect_output(here, "pcs status", &["OFFLINE", &gone])?;
    world.expect_output(here, "pcs status nodes", &[&gone])?;
    world.run_ok(here, "pcs status resources")?;
    world.run_ok(here, "pcs cluster verify")?;
    world.run_ok(here, "pcs resource delete two")?;
    world.until_absent(here, "pcs resource", "two")?;

    // The returning node must receive all changes made in its absence.
    world.cluster.reboot(lost)?;
    world.run_ok(lost, "pcs cluster start --wait=60")?;
    world.wait_online(here, 3)?;
    world.until_output(lost, "cibadmin -Q --local", &["rack"])?;
    world.until_absent(
        lost,
        "cibadmin -Q --local --xpath /cib/configuration/resources",
        "id=\"two\"",
    )?;
    world.check_never_active_twice()
}
