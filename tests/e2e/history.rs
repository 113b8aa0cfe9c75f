//! Tests of `pcs status history`, `systole events` and the log lines of the same events.

use serde_json::{Value, json};

use crate::json::{ensure_fits, select};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, elements, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("what_happened_is_told_later_also_by_a_node_that_was_away", || {
        World::with_cluster(3, 1, away)
    })
    .smoke(),
    scenario("the_history_is_short_and_names_causes_users_and_sides", || {
        World::with_cluster(3, 2, account)
    }),
];

const HISTORY: &str = "pcs status history";

fn lacks(text: &str, unwanted: &[&str]) -> TestResult {
    let found: Vec<&&str> = unwanted.iter().filter(|part| text.contains(**part)).collect();
    ensure(found.is_empty(), || format!("{found:?} should not be in:\n{text}"))
}

fn account(world: &mut World) -> TestResult {
    causes(world)?;
    failures(world)?;
    split(world)?;
    let short = world.run_ok(0, HISTORY)?.stdout;
    let full = world.run_ok(0, &format!("{HISTORY} --full"))?.stdout;
    lacks(&full, &["attribute fail-count"])?;
    let logs: String = (0..3).map(|host| world.log(host)).collect();
    let longest = [&short, &full, &logs]
        .into_iter()
        .flat_map(|text| text.lines())
        .max_by_key(|line| line.len());
    ensure(longest.is_some_and(|line| line.len() < 500), || format!("too long: {longest:?}"))?;
    ensure(logs.contains("WARN node: ser3 is lost"), || logs.clone())?;
    lacks(&logs, &["node::", "NodeId", "Some(", "=[", " node=", "_start_0"])?;
    json(world)?;
    // Only the text is limited to the newest entries, and `--from` lifts that limit.
    world.run_ok(0, "for n in $(seq 52); do pcs node attribute ser1 note$n=x || exit; done")?;
    world.until_output(0, HISTORY, &["note52=x", " older entries (--from=TIME)"])?;
    lacks(&world.run_ok(0, HISTORY)?.stdout, &["note2=x"])?;
    let all = world.expect_output(0, &format!("{HISTORY} --from=2020-01-01"), &["note2=x"])?;
    lacks(&all.stdout, &["older entr"])
}

fn causes(world: &World) -> TestResult {
    for line in [
        "pcs resource defaults update priority=2",
        "pcs resource create db ocf:heartbeat:Dummy --wait",
        "pcs resource create web ocf:heartbeat:Dummy op monitor interval=1s --disabled",
        "pcs constraint location add here web ser2 100",
        "pcs constraint order db then web",
        "pcs resource enable web --wait",
        "pcs node standby ser2 --wait",
        "pcs node unstandby ser2 --wait",
        "pcs resource disable db --wait",
        "pcs resource enable db --wait",
    ] {
        world.run_ok(0, line)?;
    }
    let constraint =
        json!({"kind": "changed", "user": "root", "client": "ser1/pcs", "subjects": ["here"]});
    world.until_events(2, "web", &json!([constraint]))?;
    for (action, cause) in [
        ("stop", json!({"standby": {"ser2": true}})),
        ("start", json!({"standby": {"ser2": false}})),
        ("stop", json!({"changes": ["db: target-role=Stopped"]})),
    ] {
        let effect =
            json!({"resource": "web", "action": action, "node": "ser2", "cause": {"user": "root"}});
        world.until_caused(2, "web", &effect, &cause)?;
    }
    world.expect_json(2, HISTORY, &json!([{"changes": ["rsc_defaults: priority=2"]}]))?;
    world.expect_failure(2, &format!("{HISTORY} wbe"), &["no resource", "did you mean 'web'?"])?;
    Ok(())
}

fn failures(world: &World) -> TestResult {
    world.run_ok(0, "pcs alert create id=pager path=/bin/false")?;
    for count in 1..=3 {
        world.until_idle(0)?;
        let state = "/run/resource-agents/Dummy-web.state";
        world.until(1, &format!("rm {state}"), "web to run", |output| output.code == 0)?;
        let event = json!({"resource": "web", "node": "ser2", "count": count.to_string()});
        world.until_events(0, "", &json!([event]))?;
    }
    let restart = json!({"resource": "web", "action": "start"});
    let failure =
        json!({"resource": "web", "action": "monitor", "node": "ser2", "expected": false});
    world.until_caused(0, "web", &restart, &failure)?;
    // Only the text folds repetitions.
    world.until_output(0, &format!("{HISTORY} web"), &["failed (3 times since"])?;
    let alert = json!([{"subjects": ["pager"]}, {"alert": "pager", "node": "ser2"}]);
    world.until_events(0, "pager", &alert)?;
    world.run_ok(0, "pcs alert delete pager && pcs resource cleanup web")?;
    let event = json!({"kind": "cleared", "resource": "web", "node": "ser2", "trigger": "cleanup"});
    world.until_events(0, "", &json!([event]))?;
    world.until_idle(0)?;
    let lines = world.log(1).matches("WARN lrmd: monitor of web: not running").count();
    ensure(lines == 3, || format!("each failure should have one line:\n{}", world.log(1)))?;
    let until_link = |up: bool| {
        let link = json!({"kind": "link", "link": 1, "node": "ser1", "peer": "ser2"});
        let is_last =
            |events: &Value| select(events, &link).last().is_some_and(|one| one["up"] == up);
        world.poll_json(0, HISTORY, &format!("link 1 with up={up}"), is_last).map(drop)
    };
    world.host(1).cut(1)?;
    until_link(false)?;
    world.host(1).reconnect(1)?;
    until_link(true)
}

fn split(world: &World) -> TestResult {
    let lost = |node: &str, nodes: &[&str]| {
        let side = json!({"nodes": nodes, "has_quorum": nodes.len() > 1});
        json!({"kind": "lost", "node": node, "side": side})
    };
    let joins = |events: &Value| {
        let before = elements(events).take_while(|one| one["kind"] != "fencing-requested");
        // A node that only reports to a new DC also has an event of the kind `joined`.
        before
            .filter(|one| one["text"].as_str().is_some_and(|text| text.contains("ser3 joined")))
            .count()
    };
    let joins_before = joins(&world.json(0, HISTORY)?);
    (0..2).try_for_each(|link| world.host(2).cut(link))?;
    world.until_events(2, "", &json!([lost("ser1", &["ser3"])]))?;
    world.until_events(0, "", &json!([{"kind": "lost", "node": "ser3"}]))?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs stonith confirm ser3 --force")?;
    (0..2).try_for_each(|link| world.host(2).reconnect(link))?;
    let confirmed =
        json!({"node": "ser3", "action": "confirm", "user": "root", "client": "ser1/pcs"});
    let both = json!([lost("ser3", &["ser1", "ser2"]), lost("ser1", &["ser3"]), confirmed]);
    let events = world.until_events(0, "", &both)?;
    ensure(joins_before > 0 && joins(&events) == joins_before, || {
        format!("ser3 should not join when it is lost: {events}")
    })?;
    let losses = select(&events, &json!({"kind": "lost", "node": "ser1"}));
    losses.into_iter().try_for_each(|loss| ensure_fits(loss, &lost("ser1", &["ser3"])))
}

fn json(world: &World) -> TestResult {
    let is_utc = |time: &Value| time.as_str().is_some_and(|time| time.ends_with('Z'));
    let events = world.json(0, &format!("{HISTORY} web"))?;
    let has = |test: &dyn Fn(&Value) -> bool| elements(&events).any(test);
    let has_cause = has(&|event| event["cause"]["user"] == "root" && is_utc(&event["event_time"]));
    ensure(has_cause, || format!("no event was caused by root: {events}"))?;
    // Unlike the text, JSON has plans and probes without `--full`.
    let is_complete = has(&|event| event["kind"] == "plan")
        && has(&|event| event["kind"] == "operation" && event["target_rc"] == 7)
        && !has(&|event| event["kind"] == "omitted");
    ensure(is_complete, || format!("events are left out: {events}"))?;
    world.wait("the checkpoint of the removed alert", || {
        let all = world.json(0, "pcs config checkpoint --full")?;
        Ok(elements(&all["checkpoints"]).chain([&all["live"]]).any(|one| {
            one["user"] == "root"
                && one["changes"] == json!(["alert pager removed"])
                && is_utc(&one["time"])
        }))
    })?;
    let past = "timeout 1 systole events --json | grep -c event_time";
    world.until(0, past, "ten past events", |output| {
        output.stdout.trim().parse().is_ok_and(|n: u32| n >= 10)
    })
}

fn away(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    let home = world.wait_started(0, "web")?;
    let operation = |action| json!({"kind": "operation", "resource": "web", "action": action});
    let added = json!({"kind": "changed", "subjects": ["web"]});
    world.until_events(home, "", &json!([added, operation("start")]))?;
    let other = (home + 1) % world.count();
    let gone = (home + 2) % world.count();
    let name = world.name(gone).to_owned();
    world.crash(gone)?;
    let loss = json!([{"kind": "lost", "node": name, "orderly": false}]);
    world.until_events(home, "", &loss)?;
    // Wait for a DC before changing the configuration. The crashed node may have been the DC, and a
    // change made before a new one is elected would have an unknown outcome.
    world.wait_online(other, 2)?;
    world.run_ok(other, "pcs resource disable web")?;
    world.until_idle(other)?;
    world.cluster.reboot(gone)?;
    world.wait_online(home, world.count())?;
    let client = format!("{}/pcs", world.name(other));
    let changed = json!({"changes": ["web: target-role=Stopped"], "client": client});
    world.until_events(gone, "web", &json!([changed, operation("stop")]))?;
    world.until_events(gone, &name, &loss)?;
    world.expect_json(gone, "pcs status history web --to=2020-01-01", &json!([]))?;
    let enable = json!({"command": "pcs resource enable web"});
    let web = json!({"cause": {"kind": "disabled"}, "remedies": [enable]});
    let explanation = json!({"resources": [web], "history": [changed]});
    world.until_json(gone, "pcs resource explain web", &explanation)?;
    world.expect_failure(gone, "pcs status history --from=soon", &["soon"])?;
    // The history must remain available while the cluster is stopped.
    world.run_ok(0, "pcs cluster stop --all")?;
    let events = world.json(gone, "pcs status history --full")?;
    let changes = elements(&events).filter(|event| event["kind"] == "changed").count();
    ensure(changes > 2, || events.to_string())
}
