//! Tests of `pcs status history`, `systole events` and the log lines of the same events.

use serde_json::{Value, json};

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
    let short = world.expect_output(0, HISTORY, &["Not shown: ", "(--full)"])?.stdout;
    lacks(&short, &["  plan ", "probe of", "with node"])?;
    ensure(short.contains("link 1 from ser1 to ser2 is down"), || short.clone())?;
    let full =
        world.expect_output(0, &format!("{HISTORY} --full"), &["  plan ", "probe of"])?.stdout;
    lacks(&full, &["Not shown", "after its plan", "attribute fail-count"])?;
    let logs: String = (0..3).map(|host| world.log(host)).collect();
    let longest = [&short, &full, &logs]
        .into_iter()
        .flat_map(|text| text.lines())
        .max_by_key(|line| line.len());
    ensure(longest.is_some_and(|line| line.len() < 500), || format!("too long: {longest:?}"))?;
    ensure(logs.contains("WARN node: ser3 is lost"), || logs.clone())?;
    lacks(&logs, &["node::", "NodeId", "Some(", "=[", " node=", "_start_0"])?;
    json(world)?;
    limit(world)
}

fn limit(world: &World) -> TestResult {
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
    let about_web = [
        "location constraint here added (web on ser2, score 100)",
        "root changed the configuration on ser1 with pcs: ser2: standby=on",
        "because root put ser2 in standby",
        "because root took ser2 out of standby",
        "db: target-role=Stopped",
        "because root disabled db",
    ];
    world.until_output(2, &format!("{HISTORY} web"), &about_web)?;
    world.expect_output(2, HISTORY, &["rsc_defaults: priority=2"])?;
    world.expect_failure(2, &format!("{HISTORY} wbe"), &["no resource", "did you mean 'web'?"])?;
    Ok(())
}

fn failures(world: &World) -> TestResult {
    world.run_ok(0, "pcs alert create id=pager path=/bin/false")?;
    for count in 1..=3 {
        world.until_idle(0)?;
        let state = "/run/resource-agents/Dummy-web.state";
        world.until(1, &format!("rm {state}"), "web to run", |output| output.code == 0)?;
        world.until_output(
            0,
            &format!("{HISTORY} --full"),
            &[&format!("web on ser2 is {count}")],
        )?;
    }
    let loop_text = "because the monitor of web on ser2 failed (3 times since";
    world.until_output(0, &format!("{HISTORY} web"), &[loop_text])?;
    world.until_output(
        0,
        &format!("{HISTORY} pager"),
        &["alert pager added", "pager failed on ser2"],
    )?;
    world.run_ok(0, "pcs alert delete pager && pcs resource cleanup web")?;
    world.until_output(
        0,
        HISTORY,
        &["a cleanup removed the failures and records of web on ser2"],
    )?;
    world.until_idle(0)?;
    let lines = world.log(1).matches("WARN lrmd: monitor of web: not running").count();
    ensure(lines == 3, || format!("each failure should have one line:\n{}", world.log(1)))?;
    world.host(1).cut(1)?;
    world.until_output(0, HISTORY, &["link 1 from ser1 to ser2 is down"])?;
    world.host(1).reconnect(1)?;
    world.until_output(0, HISTORY, &["link 1 from ser1 to ser2 is up again"])
}

fn split(world: &World) -> TestResult {
    let of_ser3 = format!("{HISTORY} ser3 --from=2020-01-01");
    let joins = world.run_ok(0, &of_ser3)?.stdout.matches("ser3 joined").count();
    (0..2).try_for_each(|link| world.host(2).cut(link))?;
    world.until_output(2, HISTORY, &["ser3 lost contact with ser1"])?;
    world.until_output(0, HISTORY, &["ser3 is lost"])?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs stonith confirm ser3 --force")?;
    (0..2).try_for_each(|link| world.host(2).reconnect(link))?;
    let both = [
        "ser3 is lost [seen by ser1, ser2]",
        "ser3 lost contact with ser1 [seen by ser3",
        "root confirmed that ser3 is off, on ser1 with pcs",
    ];
    world.until_output(0, HISTORY, &both)?;
    let text = world.expect_output(0, &of_ser3, &["root confirmed"])?.stdout;
    let until_return = text.split("root confirmed").next().unwrap_or_default();
    let is_right = until_return.matches("ser3 joined").count() == joins;
    ensure(is_right, || format!("ser3 should not join when it is lost:\n{text}"))?;
    lacks(&world.run_ok(0, &format!("{HISTORY} ser1"))?.stdout, &["ser1 is lost"])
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
    world.until_output(home, "pcs status history", &["resource web added", "start of web on"])?;
    let other = (home + 1) % world.count();
    let gone = (home + 2) % world.count();
    let name = world.name(gone).to_owned();
    world.crash(gone)?;
    world.until_output(home, "pcs status history", &[&format!("{name} is lost")])?;
    // Wait for a DC before changing the configuration. The crashed node may have been the DC, and a
    // change made before a new one is elected would have an unknown outcome.
    world.wait_online(other, 2)?;
    world.run_ok(other, "pcs resource disable web")?;
    world.until_idle(other)?;
    world.cluster.reboot(gone)?;
    world.wait_online(home, world.count())?;
    let changed = "web: target-role=Stopped";
    world.until_output(gone, "pcs status history web", &[changed, "stop of web", " with pcs: "])?;
    world.until_output(gone, &format!("pcs status history {name}"), &["is lost"])?;
    let output = world.run_ok(gone, "pcs status history web --to=2020-01-01")?;
    ensure(output.stdout.starts_with("No events are recorded"), || output.stdout.clone())?;
    let why =
        ["web is stopped: it is disabled", "pcs resource enable web", "Recent events", changed];
    world.until_output(gone, "pcs resource explain web", &why)?;
    world.expect_failure(gone, "pcs status history --from=soon", &["soon"])?;
    // The history must remain available while the cluster is stopped.
    world.run_ok(0, "pcs cluster stop --all")?;
    let events = world.json(gone, "pcs status history --full")?;
    let changes = elements(&events).filter(|event| event["kind"] == "changed").count();
    ensure(changes > 2, || events.to_string())
}
