//! Tests the requests with which a run starts a hook, and takes a host down.

use serde_json::{Value, json};

use crate::json::{fits, string};
use crate::needs::CURL;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_host_that_a_run_takes_down_starts_the_cluster_by_itself", || {
        World::with_cluster(2, 1, comeback)
    })
    .needs(&[CURL]),
    scenario("a_hook_outlives_pcsd_and_a_stopped_host_reboots_once", || {
        World::with_cluster(2, 1, hook_and_reboot)
    })
    .needs(&[CURL]),
];

/// A hook that waits for a file, and then fails.
const HOOK: &str = "#!/bin/sh
echo >> /var/lib/began
until [ -e /run/go ]; do sleep 0.05; done
echo \"no mirror for $SYSTOLE_NODE\"
exit 100";

const LOG: &str = "/var/log/pcsd/hook-patch.log";

/// Returns a command that sends a request to the local pcsd.
fn ask(request: &str) -> String {
    format!("curl -sS --unix-socket /run/pcsd.socket 'http://localhost/remote/{request}'")
}

/// Repeats a command on the second host until its JSON output fits `pattern`, and returns that.
fn until_response(world: &World, line: &str, pattern: &Value) -> TestResult<Value> {
    let mut response = Value::Null;
    world.until(1, line, &pattern.to_string(), |output| {
        response = serde_json::from_str(&output.stdout).unwrap_or_default();
        fits(&response, pattern)
    })?;
    Ok(response)
}

fn hook_and_reboot(world: &mut World) -> TestResult {
    world.install(1, "/etc/systole/hooks/patch", HOOK)?;
    let facts = ask("upkeep_facts");
    let ready = json!({"hooks": ["patch"], "is_cluster_running": true, "can_reboot": true});
    let boot_id = string(&until_response(world, &facts, &ready)?["boot_id"])?.to_owned();
    world.expect_output(1, "cat /run/systole/boot-id", &[&boot_id])?;
    let reboot = ask(&format!("reboot?boot_id={boot_id}"));
    world.expect_output(1, &reboot, &["the cluster is running"])?;
    world.run_ok(1, "pcs cluster stop --force")?;
    until_response(world, &facts, &json!({"boot_id": boot_id, "is_cluster_running": false}))?;

    let start = ask("run_hook?name=patch&key=7-1&start=1");
    until_response(world, &start, &json!({"state": "running"}))?;
    // An enabled cluster would start with the next pcsd.
    world.run_ok(1, "pcs cluster disable")?;
    world.host(1).kill("pcsd")?;
    world.until_absent(1, "ss -Hltn sport = :2224", "LISTEN")?;
    world.cluster.start_daemon(1)?;
    world.until_output(1, &start, &["running"])?;
    world.expect_output(1, &reboot, &["'patch' is still running"])?;
    world.run_ok(1, "touch /run/go && pcs cluster enable")?;
    let failure = json!({"state": "failed", "reason": "exit status 100", "output": "no mirror for ser2", "log": LOG});
    until_response(world, &start, &failure)?;

    world.expect_output(1, &reboot, &["The host reboots"])?;
    world.wait("the host to reboot", || Ok(world.cluster.reboot_count(1) == 1))?;
    world.wait_online(0, 2)?;
    ensure(until_response(world, &facts, &ready)?["boot_id"] != boot_id, || {
        "the boot ID has stayed".to_owned()
    })?;
    world.expect_output(1, &reboot, &["has rebooted already"])?;
    until_response(world, &ask("run_hook?name=patch&key=7-1"), &json!({"state": "unknown"}))?;
    world.expect_output(1, &format!("cat {LOG}"), &["no mirror for ser2"])?;
    world.run_ok(1, "[ $(wc -l < /var/lib/began) = 1 ]").map(drop)
}

fn comeback(world: &mut World) -> TestResult {
    const PROMISE: &str = "/var/lib/pcsd/comeback.json";
    let until_no_promise = |world: &World| {
        world.until(1, &format!("test ! -e {PROMISE}"), "no promise", |output| output.code == 0)
    };
    let until_running = |world: &World| {
        until_response(world, &ask("upkeep_facts"), &json!({"is_cluster_running": true}))?;
        until_no_promise(world).map(drop)
    };
    let expect_fencing = |world: &World| {
        let boot_id = world.run_ok(1, "cat /run/systole/boot-id")?;
        let request = format!("expect_fencing?boot_ids=other,{}", boot_id.stdout.trim());
        world.run_ok(1, &format!("{} && test -e {PROMISE}", ask(&request))).map(drop)
    };
    let stop = format!("{} && test -e {PROMISE}", ask("cluster_stop?comes_back=1"));
    world.run_ok(1, "pcs cluster disable")?;
    world.run_ok(1, &stop)?;
    world.crash(0)?;
    until_running(world)?;

    world.run_ok(1, &stop)?;
    world.crash(1)?;
    world.cluster.reboot(1)?;
    until_running(world)?;
    expect_fencing(world)?;
    world.crash(1)?;
    world.cluster.reboot(1)?;
    until_running(world)?;

    for call_off in [&ask("expect_fencing?boot_ids="), "pcs cluster stop --force"] {
        expect_fencing(world)?;
        world.run_ok(1, &format!("{call_off} && test ! -e {PROMISE}"))?;
    }
    until_response(world, &ask("upkeep_facts"), &json!({"is_stopped_by_user": true}))?;
    ensure(expect_fencing(world).is_err(), || "a stopped host has made a promise".to_owned())?;
    Ok(())
}
