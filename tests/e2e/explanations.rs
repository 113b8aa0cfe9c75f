//! Tests that `pcs resource explain` names the root cause of a problem, and that the commands it
//! suggests fix it.

use serde_json::Value;

use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, elements, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("explain_names_changes_rules_capacity_and_promotions_with_remedies_that_work", || {
        World::with_cluster(3, 1, placement)
    }),
    scenario("explain_names_timeouts_waits_and_restart_loops_and_respects_access_lists", || {
        World::with_cluster(2, 1, operations)
    }),
];

/// A test agent. If the parameter `hang` is set, its start prints some output and then hangs. Its
/// monitor fails while the file `/run/sick-RESOURCE` exists.
const AGENT: &str = r#"#!/bin/sh
state=/run/noisy-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="noisy"><parameters><parameter name="pin" private="1"/>
<parameter name="hang"/></parameters><actions/></resource-agent>' ;;
start) [ -z "$OCF_RESKEY_hang" ] || { echo first; echo "mounting with $OCF_RESKEY_pin"; echo "no route" >&2; sleep 300; }
    touch $state ;;
stop) rm -f $state ;;
monitor) [ -e $state ] || exit 7; [ ! -e /run/sick-$OCF_RESOURCE_INSTANCE ] || exit 1 ;;
esac"#;

/// Waits until the output of `pcs resource explain` for `id` contains all `needles`.
fn explains(world: &World, id: &str, needles: &[&str]) -> TestResult {
    world.until_output(0, &format!("pcs resource explain {id}"), needles)
}

/// Returns the JSON output of `pcs resource explain`.
fn json(world: &World, arguments: &str) -> TestResult<Value> {
    world.json(0, &format!("pcs resource explain {arguments}"))
}

/// Returns the contents of a JSON string, or an error for any other value.
fn string(value: &Value) -> TestResult<String> {
    Ok(value.as_str().ok_or_else(|| format!("expected a string, but found {value}"))?.to_owned())
}

/// Runs the first command that `pcs resource explain` suggests for `id`.
fn apply_remedy(world: &World, id: &str) -> TestResult {
    let text = world.run_ok(0, &format!("pcs resource explain {id}"))?.stdout;
    let mut remedies = text.lines().filter_map(|line| {
        let line = line.trim_start();
        line.strip_prefix("To change that: ").or_else(|| line.strip_prefix("Or: "))
    });
    match remedies.find(|remedy| remedy.starts_with("pcs ")) {
        Some(command) => world.run_ok(0, command).map(drop),
        None => fail_test(format!("no command in:\n{text}")),
    }
}

fn placement(world: &mut World) -> TestResult {
    moves(world)?;
    rules(world)?;
    promotion(world)?;
    capacity(world)?;
    past_decisions(world)?;
    world.run_ok(0, "pcs cluster stop ser3 && pcs cluster stop ser2 --force")?;
    let stopped = ["web is stopped: there is no quorum, because ser2 and ser3 were stopped"];
    explains(world, "web", &stopped)?;
    world.expect_output(0, "crm_resource --why -r web", &stopped)?;
    apply_remedy(world, "web")?;
    world.wait_started(0, "web").map(drop)
}

fn moves(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:test:journal op monitor interval=1s")?;
    world.run_ok(0, "pcs constraint location add home web ser3 100")?;
    world.wait_started_on(0, "web", 2)?;
    let preferred = [
        "web runs on ser3, where it should be: ser3 gets +100 from location constraint home",
        "To change that: pcs constraint delete home",
        "Constraint home was set by root at 20",
        "Last result: ok. Usually ",
    ];
    explains(world, "web", &preferred)?;
    world.expect_output(0, "pcs node standby ser3 --plan", &["+ ser3: standby=on"])?;
    world.run_ok(0, "pcs node standby ser3")?;
    world.wait_moved(0, "web", 2)?;
    explains(world, "web", &["  It was started on ser", ", because root put ser3 in standby"])?;
    let report = json(world, "web")?;
    let user = &report["resources"][0]["last_change"]["cause"]["user"];
    ensure(user == "root" && elements(&report["history"]).count() > 1, || report.to_string())?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=5min && pcs node unstandby ser3")?;
    let action = &json(world, "web")?["resources"][0]["actions"][0];
    ensure(action["verb"] == "Move" && action["reason"].to_string().contains("ser3"), || {
        action.to_string()
    })?;
    world.run_ok(0, "pcs property set transition-delay=0")?;
    world.wait_started_on(0, "web", 2)
}

fn rules(world: &World) -> TestResult {
    let year: u32 = world.run_ok(0, "date +%Y")?.stdout.trim().parse().unwrap_or_default();
    let (next, later) = (year + 1, year + 2);
    world.run_ok(0, "pcs resource create job ocf:test:journal")?;
    let rule = "pcs constraint location job rule score=-INFINITY";
    world.run_ok(0, &format!("{rule} constraint-id=future date gt {later}-06-01"))?;
    world.run_ok(0, &format!("{rule} constraint-id=night date-spec years={year}-{next}"))?;
    let night = format!("night (rule \"date-spec years={year}-{next}\", until {later}-01-01 ");
    let future = format!("Constraint future takes effect at {later}-06-01 00:00:01");
    let wait = format!("To change that: Wait until {later}-01-01");
    explains(world, "job", &["job is stopped", &night, &future, &wait, "night was set by root"])?;
    apply_remedy(world, "job")?;
    world.wait_started(0, "job")?;
    world.run_ok(0, &format!("{rule} constraint-id=link not_defined uplink"))?;
    explains(world, "job", &["rule \"not_defined uplink\", and uplink is not set on ser"])?;
    world.run_ok(0, "pcs resource delete job").map(drop)
}

fn promotion(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create db ocf:pacemaker:Stateful promotable")?;
    explains(world, "db-clone", &["Promoted: ser", "instead"])?;
    world.until_idle(0)?;
    let runner_up = string(&json(world, "db-clone")?["clone"]["promotion"]["runner_up"])?;
    apply_remedy(world, "db-clone")?;
    explains(
        world,
        "db-clone",
        &[&format!("It was promoted on {runner_up}"), "pcs resource clear db-clone"],
    )?;
    world.run_ok(0, "pcs resource clear db-clone")?;
    let ban = "pcs constraint location db-clone rule id=never role=Promoted score=-INFINITY";
    world.run_ok(0, &format!("{ban} defined '#uname'"))?;
    let problem = ["db-clone has no promoted instance: location constraint", "constraint delete"];
    world.until_output(0, "pcs status", &problem)?;
    world.until_output(0, "pcs cluster doctor", &problem)?;
    world.run_ok(0, "pcs resource meta db-clone target-role=Unpromoted")?;
    let status = world.run_ok(0, "pcs status")?.stdout;
    ensure(!status.contains("no promoted instance"), || status.clone())?;
    world.run_ok(0, "pcs resource delete db")?;
    health(world)
}

fn health(world: &World) -> TestResult {
    world.run_ok(0, "pcs property set node-health-strategy=migrate-on-red")?;
    world.run_ok(0, "attrd_updater -N ser2 -n '#health-disk' -U red")?;
    let remedy = "attrd_updater -N ser2 -n '#health-disk' -U green";
    let problem = ["ser2 is unhealthy: #health-disk is red, so it runs no resources", remedy];
    world.until_output(0, "pcs status", &problem)?;
    world.until_output(0, "pcs cluster doctor", &problem)?;
    world.run_ok(0, remedy)?;
    world.wait("good health", || Ok(!world.run_ok(0, "pcs status")?.stdout.contains("unhealthy")))
}

fn capacity(world: &World) -> TestResult {
    world.run_ok(
        0,
        "pcs property set placement-strategy=utilization && pcs node utilization ser1 cpu=4",
    )?;
    for id in ["vm1", "vm2"] {
        let create = format!("pcs resource create {id} ocf:test:journal --disabled");
        let rest = format!("pcs resource utilization {id} cpu=3 && pcs resource enable {id}");
        world.run_ok(0, &format!("{create} && {rest}"))?;
    }
    let numbers = "not enough cpu: 3 needed, 1 of 4 free, used by vm1 with 3";
    explains(
        world,
        "vm2",
        &["vm2 is stopped", numbers, "To change that: pcs node utilization ser"],
    )?;
    apply_remedy(world, "vm2")?;
    world.wait_started(0, "vm2").map(drop)
}

fn past_decisions(world: &World) -> TestResult {
    world.run_ok(0, "sleep 1.1")?;
    let before = world.run_ok(0, "date '+%F %T'")?.stdout.trim().to_owned();
    world.run_ok(0, "sleep 1.1; pcs resource create late ocf:test:journal")?;
    world.wait_started(0, "late")?;
    let minute = "late --at \"$(date '+%F %H:%M')\"";
    explains(world, minute, &["As ser", " decided at ", "Resource: late"])?;
    let too_early = format!("pcs resource explain late --at '{before}'");
    world.expect_failure(0, &too_early, &["'late' did not exist when ser", " decided at 20"])?;
    explains(
        world,
        "web --at now --node-down ser3",
        &["A simulation, not a real decision", "ser3 down"],
    )?;
    let simulated = "pcs resource explain web --at now --node-up ser3";
    let heading = ["A simulation, not a real decision", "but with ser3 up"];
    let text = world.expect_output(0, simulated, &heading)?.stdout;
    ensure(!text.contains(" decided at "), || text.clone())?;
    let decision = &json(world, "web --at now")?["decision"];
    let mut fields: Vec<_> = decision.as_object().into_iter().flat_map(|all| all.keys()).collect();
    fields.sort();
    ensure(fields == ["file", "node", "time"], || decision.to_string())
}

fn operations(world: &mut World) -> TestResult {
    for number in 0..world.count() {
        let file = "/usr/lib/ocf/resource.d/test/noisy";
        let install = format!(
            "mount -t tmpfs tmpfs /usr/lib/ocf/resource.d/test && cat >{file} <<'END'\n{AGENT}\nEND\n\
             chmod 755 {file} && useradd -M -G haclient anna"
        );
        world.run_ok(number, &install)?;
    }
    access_lists(world)?;
    timeout(world)?;
    restart_loop(world)?;
    waits(world)
}

fn access_lists(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create vault ocf:test:noisy pin=hush")?;
    world.wait_started(0, "vault")?;
    world.run_ok(
        0,
        "pcs acl role create limited write xpath /cib deny xpath //instance_attributes && \
         pcs acl user create anna limited && pcs acl enable",
    )?;
    world.until_idle(0)?;
    let anna = |command: &str| format!("systole as-user anna /proc/self/exe {command}");
    for (command, needle) in [
        ("pcs resource explain vault", "access lists hide part of the configuration"),
        (
            "pcs resource meta vault priority=1 --plan",
            "access lists hide part of the configuration",
        ),
        ("crm_resource --why -r vault", "where it should be"),
    ] {
        let text = world.expect_output(0, &anna(command), &[needle])?.stdout;
        ensure(!text.to_lowercase().contains("restart"), || text.clone())?;
    }
    world.expect_failure(0, &anna("pcs resource update vault hang=1"), &["permission denied"])?;
    world.run_ok(0, "pcs acl permission add limited deny xpath //constraints")?;
    world.run_ok(0, "pcs constraint location vault avoids ser1 ser2")?;
    let unknown = ["vault is stopped; the cluster's plan for it is unknown"];
    world.until_output(0, &anna("pcs resource explain vault"), &unknown)?;
    let text = world.run_ok(0, &anna("pcs resource explain vault"))?.stdout;
    ensure(!text.contains("To be done") && !text.contains("Chosen"), || text.clone())?;
    world.run_ok(0, "pcs acl disable && pcs resource delete vault").map(drop)
}

fn timeout(world: &World) -> TestResult {
    world
        .run_ok(0, "pcs resource create disk ocf:test:noisy hang=1 pin=hush op start timeout=3s")?;
    let output = "its last output: \"mounting with ******\", and on stderr \"no route\"";
    let remedy = "It will not return to ser2 until you type: pcs resource cleanup disk";
    explains(world, "disk", &["disk is stopped", "did not complete within 3s", output, remedy])?;
    world.until_output(0, "cat /var/log/pacemaker/pacemaker.log", &["mounting with ******"])?;
    let text = world.run_ok(0, "pcs resource explain disk")?.stdout;
    let time = text.split_once("It failed on ser1 at ").and_then(|(_, rest)| rest.split_once('.'));
    let Some((time, _)) = time else { return fail_test(text) };
    // The list of failed actions shows the same time, in Pacemaker's format.
    let listed = world.run_ok(0, &format!("date -d '{time}' '+%a %b %e %T %Y'"))?.stdout;
    world.expect_output(0, "pcs status | grep 'disk start on ser1 '", &[listed.trim()])?;
    let disk = &json(world, "disk")?["resources"][0];
    ensure(
        disk["failures"][0]["fail_count"] == 1_000_000 && disk["cause"]["kind"] == "failure",
        || disk.to_string(),
    )?;
    let expiry = |disk: &Value| {
        elements(&disk["failures"]).find(|one| one["node"] == "ser1")?.get("expiry_time").cloned()
    };
    ensure(expiry(disk) == Some(Value::Null), || disk.to_string())?;
    world.run_ok(0, "pcs resource meta disk failure-timeout=1h")?;
    let expiry = string(&expiry(&json(world, "disk")?["resources"][0]).unwrap_or_default())?;
    let seconds = format!("echo $(($(date -d '{expiry}' +%s) - $(date -d '{time}' +%s)))");
    let seconds = world.run_ok(0, &seconds)?.stdout;
    // Allow for some delay, because the fail count is written just after the operation result,
    // possibly in the next second.
    let is_after_timeout = seconds.trim().parse().is_ok_and(|n: u32| (3_600..3_630).contains(&n));
    ensure(is_after_timeout, || format!("it failed at {time}, which expires at {expiry}"))
}

fn restart_loop(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create cache ocf:test:noisy op monitor interval=1s clone")?;
    world.until_idle(0)?;
    world.run_ok(1, "touch /run/sick-cache")?;
    explains(world, "cache-clone", &["is in a restart loop: it has failed ", " times on ser2"])?;
    world.wait("doctor to name the looping instance", || {
        let found = crate::doctor::findings(world, Kind::RestartLoop)?;
        let mut messages = found.iter().filter_map(|one| one["message"].as_str());
        Ok(messages.any(|text| text.contains("cache") && text.contains("ser2")))
    })?;
    let report = json(world, "cache-clone")?;
    let healthy: String = elements(&report["resources"])
        .filter(|one| one["target"] == "ser1")
        .map(|one| one["verdict"].to_string())
        .collect();
    ensure(healthy.contains("runs on ser1") && !healthy.contains("failed"), || healthy.clone())?;
    apply_remedy(world, "cache-clone")?;
    explains(world, "cache-clone", &["ser2 has no instance: its monitor failed on ser2"])
}

fn waits(world: &World) -> TestResult {
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=5min")?;
    world.run_ok(0, "pcs resource create delayed ocf:test:noisy")?;
    explains(world, "delayed", &["delayed will start", "Waiting: ", "transition-delay"])?;
    world.run_ok(
        0,
        "pcs resource create slow ocf:test:noisy hang=1 op start timeout=200s --group g",
    )?;
    world.run_ok(0, "pcs resource create after ocf:test:noisy --group g")?;
    world.run_ok(0, "pcs property set transition-delay=0")?;
    explains(
        world,
        "after",
        &["after will start (ser", "after the start of slow on ser", " at most)"],
    )
}
