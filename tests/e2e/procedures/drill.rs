//! Drills that only move services.

use std::time::Instant;

use lab::Prober;
use serde_json::{Value, json};

use super::fixture::{
    DRILL, begin, configuration, create_database, expect_configuration, expect_report, until_end,
    until_report,
};
use crate::json::{ensure_fits, select};
use crate::world::{TestResult, World, elements, ensure, show};

const ADDRESS: &str = "172.25.0.100";
const CHECK: &str = "--check 'ping -c 1 -W 1 172.25.0.100'";

/// An agent that needs a configuration file. It reports a missing one as fatal for all nodes.
const AGENT: &str = r#"#!/bin/sh
case "$1" in
meta-data) echo '<resource-agent name="needy"><version>1.1</version><parameters/><actions/></resource-agent>';;
start) [ -e /etc/needy.conf ] || { echo "ocf-exit-reason:/etc/needy.conf is missing" >&2; exit 6; }; : > /run/needy;;
stop) rm -f /run/needy;;
monitor) [ -e /run/needy ] || exit 7;;
esac
"#;

pub(super) fn moves(world: &mut World) -> TestResult {
    world.expect_failure(0, &format!("{DRILL} --plan"), &["no service"])?;
    create_database(world)?;
    for line in [
        "pcs resource create web ocf:test:journal start_time=0.5 --group shop --disabled"
            .to_owned(),
        format!("pcs resource create vip ocf:heartbeat:IPaddr2 ip={ADDRESS} --group shop"),
        "pcs constraint location shop prefers ser1=50 && pcs resource enable web".to_owned(),
    ] {
        world.run_ok(0, &line)?;
    }
    world.run_ok(0, "pcs status wait; pcs resource move shop ser1; pcs status wait")?;
    world.wait_started_on(0, "vip", 0)?;
    sound(world)?;
    firewall(world)?;
    slow_start(world)?;
    missing_file(world)?;
    world.check_never_active_twice()
}

fn sound(world: &World) -> TestResult {
    let before = configuration(world, 0)?;
    world.expect_failure(0, DRILL, &["Move shop to ser2", "--yes"])?;
    world.expect_failure(0, &format!("{DRILL} shpo --yes"), &["did you mean 'shop'"])?;
    world.expect_failure(0, &format!("{DRILL} --check false --yes"), &["already fails"])?;
    world.expect_failure(0, &format!("{DRILL} --report"), &["has had no drill"])?;
    // `app` follows the database, so it needs no steps of its own.
    let plan = world.json(1, &format!("{DRILL} --plan"))?;
    let count = |service| select(&plan["steps"], &json!({"service": service})).len();
    ensure([count("shop"), count("db-clone"), count("app")] == [3, 3, 0], || plan.to_string())?;

    let (client, begin) =
        (Prober::start(ADDRESS.parse().map_err(|_| ADDRESS.to_owned())?)?, Instant::now());
    let done = json!({"state": "done", "findings": [], "outages": [{"service": "shop"}, {"service": "app"}, {"service": "db-clone"}]});
    let report = world.expect_json(0, &format!("{DRILL} {CHECK} --yes"), &done)?;
    let longest = |of: fn(&Value) -> Option<u64>| {
        let steps = select(&report["steps"], &json!({"service": "shop"}));
        steps.iter().filter_map(|step| of(&step["result"])).max().unwrap_or(0)
    };
    let by_check = longest(|result| result["client_outage_ms"].as_u64());
    let by_events = longest(|result| {
        select(&result["outages"], &json!({"service": "shop"})).first()?["outage_ms"].as_u64()
    });
    let by_client = client.outage(begin).map_or(0, |outage| outage.length.as_millis());
    if std::env::var_os("SYSTOLE_E2E_SHOW").is_some() {
        show(&format!(
            "longest outage: check {by_check} ms, operations {by_events} ms, other client {by_client} ms"
        ));
    }
    ensure(by_check >= 400 && by_events >= 500, || {
        format!("an outage lacks the start of web: {report}")
    })?;
    world.wait_started_on(0, "vip", 0)?;
    world.catch_up(2, 0)?;
    world.expect_output(
        2,
        &format!("{DRILL} --report"),
        &["slowest: start of web", "No findings"],
    )?;
    expect_configuration(world, 0, &before)
}

fn firewall(world: &World) -> TestResult {
    let before = configuration(world, 0)?;
    let rule = format!(
        "add table ip t; add chain ip t c {{ type filter hook input priority 0; }}; add rule ip t c ip daddr {ADDRESS} drop"
    );
    world.run_ok(2, &format!("nft '{rule}'"))?;
    let found = json!({"state": "stopped", "step": 2, "surprise": {"kind": "check_failed", "node": "ser3"},
        "left": {"services": {"shop": ["ser1"]}}});
    expect_report(world, 0, &format!("{DRILL} shop {CHECK}"), &found)?;
    expect_configuration(world, 0, &before)?;
    world.until_json(1, "pcs status", &json!({"problems": [{"kind": "procedure_stopped"}]}))?;
    world.run_ok(2, "nft delete table ip t")?;
    world.expect_json(
        1,
        &format!("{DRILL} --resume {CHECK} --yes"),
        &json!({"state": "done", "findings": []}),
    )?;
    expect_configuration(world, 1, &before)
}

fn slow_start(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create slow ocf:test:journal start_time=9 slow_on=ser2 op start timeout=10s --disabled")?;
    world.run_ok(
        0,
        "pcs constraint location slow prefers ser1 && pcs constraint location slow avoids ser3",
    )?;
    world.run_ok(0, "pcs resource enable slow && pcs status wait")?;
    // On a very busy machine the start exceeds its timeout, which the drill names as well.
    let operation = json!({"action": "start", "resource": "slow", "node": "ser2"});
    let report = expect_report(
        world,
        0,
        &format!("{DRILL} slow"),
        &json!({"findings": [{"operation": operation}]}),
    )?;
    let is_named = |one: &Value| one["kind"] == "near_timeout" || one["kind"] == "operation_failed";
    ensure(elements(&report["findings"]).all(is_named), || report.to_string())?;
    world.run_ok(0, "pcs resource delete slow && pcs status wait").map(drop)
}

fn missing_file(world: &World) -> TestResult {
    for number in 0..3 {
        world.install(number, "/usr/lib/ocf/resource.d/test/needy", AGENT)?;
    }
    for number in [0, 2] {
        world.run_ok(number, "touch /etc/needy.conf")?;
    }
    world.run_ok(0, "pcs resource create needy ocf:test:needy --disabled && pcs constraint location needy prefers ser1")?;
    world.run_ok(0, "pcs resource enable needy && pcs status wait")?;
    let before = configuration(world, 0)?;
    let operation = json!({"action": "start", "resource": "needy", "node": "ser2"});
    let found = json!({"state": "stopped", "surprise": {"kind": "operation_failed", "operation": operation},
        "left": {"services": {"needy": ["ser1"]}}});
    expect_report(world, 0, &format!("{DRILL} needy"), &found)?;
    world.expect_output(0, &format!("{DRILL} --report"), &["/etc/needy.conf is missing"])?;
    world.wait_started_on(0, "needy", 0)?;
    world.expect_json(0, &format!("{DRILL} --abort"), &json!({"state": "aborted"}))?;
    expect_configuration(world, 0, &before)
}

pub(super) fn interruptions(world: &mut World) -> TestResult {
    // The slow start leaves time for each interruption.
    world.run_ok(
        0,
        "pcs resource create web ocf:test:journal start_time=4 slow_on=ser2 --disabled",
    )?;
    world.run_ok(
        0,
        "pcs constraint location web prefers ser1 && pcs resource enable web && pcs status wait",
    )?;
    let before = configuration(world, 0)?;
    let moving = "until pcs constraint --full | grep -q systole-drill; do sleep 0.05; done";
    // A shell ignores SIGINT for its background jobs, so the drill runs in the foreground. The
    // tests themselves may be such a job, and the drill would inherit that.
    let line = format!(
        "({moving}; pcs cluster cib /run/saved.xml; kill -INT $$) & \
         exec env --default-signal=INT {DRILL} --yes"
    );
    world.expect_failure(
        0,
        &line,
        &["was aborted", "no constraint or standby of the run remains"],
    )?;
    expect_configuration(world, 0, &before)?;
    world.expect_output(0, "pcs config undo --plan", &["by root with pcs"])?;

    // A configuration that was saved during a run brings its constraint back.
    world.run_ok(0, "pcs cluster cib-push /run/saved.xml --config")?;
    world.until_absent(0, "pcs constraint --full", "systole-drill")?;
    world.until_idle(0)?;

    begin(world, 0, DRILL, "")?;
    world.catch_up(1, 0)?;
    world.expect_failure(
        1,
        "pcs cluster rolling-restart --yes",
        &["a drill of root is running"],
    )?;
    until_report(world, 0, DRILL, &json!({"phase": "move"}))?;
    for number in 0..2 {
        world.host(number).kill("drill")?;
        world.host(number).kill("procedure-driver")?;
    }
    ensure_fits(&until_end(world, DRILL)?, &json!({"state": "done", "findings": []}))?;
    world.until_absent(0, "pcs status --output-format=json", "procedure_")?;
    expect_configuration(world, 0, &before)?;
    rights(world)
}

fn rights(world: &World) -> TestResult {
    for number in 0..2 {
        world.run_ok(number, "useradd -M -G haclient ann")?;
    }
    world.run_ok(0, "pcs acl role create reader read xpath /cib && pcs acl user create ann reader && pcs acl enable")?;
    let as_ann = |line: &str| format!("setpriv --reuid ann --regid haclient --clear-groups {line}");
    world.run_ok(0, &as_ann(&format!("{DRILL} --report")))?;
    world.expect_failure(0, &as_ann(&format!("{DRILL} --yes")), &["ann"])?;
    world.run_ok(0, "pcs acl permission add reader write xpath //constraints")?;
    world.expect_failure(0, &as_ann("pcs cluster rolling-restart --yes"), &["ann"])?;
    world.expect_json(
        0,
        &as_ann(&format!("{DRILL} --yes")),
        &json!({"state": "done", "user": "ann"}),
    )?;
    world.until_events(0, "", &json!([{"kind": "changed", "user": "ann"}])).map(drop)
}
