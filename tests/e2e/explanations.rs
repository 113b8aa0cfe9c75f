//! Tests that `pcs resource explain` names the root cause of a problem, and that the commands it
//! suggests fix it.

use serde_json::{Value, json};

use crate::json::{ensure_fits, select, string};
use crate::problems::{DOCTOR, Kind, STATUS, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, elements, ensure};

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

/// Waits until `pcs resource explain` has an entry like `resource`, and returns its whole output.
fn explains(world: &World, arguments: &str, resource: &Value) -> TestResult<Value> {
    world.until_json(0, &explain(arguments), &json!({"resources": [resource]}))
}

fn explain(arguments: &str) -> String {
    format!("pcs resource explain {arguments}")
}

/// Runs the first of the `remedies` that has a command.
fn apply_first(world: &World, remedies: &Value) -> TestResult {
    let found = elements(remedies).find(|remedy| remedy["command"][0] == "pcs");
    world.run_remedy(0, found.ok_or_else(|| format!("no command in {remedies}"))?)
}

fn placement(world: &mut World) -> TestResult {
    moves(world)?;
    rules(world)?;
    promotion(world)?;
    capacity(world)?;
    past_decisions(world)?;
    world.run_ok(0, "pcs cluster stop ser3 && pcs cluster stop ser2 --force")?;
    let stopped = json!({"cause": {"kind": "nodes_stopped", "nodes": ["ser2", "ser3"]}});
    let web = &explains(world, "web", &stopped)?["resources"][0];
    world.expect_output(0, "crm_resource --why -r web", &[string(&web["verdict"])?])?;
    apply_first(world, &web["remedies"])?;
    world.wait_started(0, "web").map(drop)
}

fn moves(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:test:journal op monitor interval=1s")?;
    world.run_ok(0, "pcs constraint location add home web ser3 100")?;
    world.wait_started_on(0, "web", 2)?;
    let preferred = json!({
        "cause": {"kind": "location", "constraints": ["home"]},
        "still": {"why": "in-place"},
        "nodes": [{"node": "ser3", "contributions": [{"constraint": "home", "score": 100}]}],
        "remedies": [{"command": "pcs constraint delete home"}],
        "constraints": [{"id": "home", "user": "root"}],
        "recurring": [{"last_result": "ok"}],
    });
    explains(world, "web", &preferred)?;
    let change = json!({"fate": "created", "owner": "ser3", "values": ["standby=on"]});
    world.expect_json(
        0,
        "pcs node standby ser3 --plan",
        &json!({"steps": [{"configuration": [change]}]}),
    )?;
    world.run_ok(0, "pcs node standby ser3")?;
    world.wait_moved(0, "web", 2)?;
    let standby = json!({"kind": "changed", "standby": {"ser3": true}});
    let events = world.until_events(0, "ser3", &json!([standby]))?;
    let cause = json!({"user": "root", "time": select(&events, &standby)[0]["event_time"]});
    let report =
        explains(world, "web", &json!({"last_change": {"operation": "start", "cause": cause}}))?;
    ensure(elements(&report["history"]).count() > 1, || report.to_string())?;
    // Only a running cluster gives these lines.
    world.expect_output(0, &explain("web"), &["It was started on", "home was set by root"])?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=5min && pcs node unstandby ser3")?;
    let action = &world.json(0, &explain("web"))?["resources"][0]["actions"][0];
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
    // The rules are in local time, and JSON has UTC.
    let utc = |local: String| {
        let line = format!("date -u -d @$(date -d '{local}' +%s) +%FT%T.000Z");
        world.run_ok(0, &line).map(|output| output.stdout.trim().to_owned())
    };
    let (end, start) = (utc(format!("{later}-01-01"))?, utc(format!("{later}-06-01 00:00:01"))?);
    let stopped = json!({
        "role": "Stopped",
        "cause": {"kind": "location", "constraints": ["night"]},
        "constraints": [
            {"id": "night", "is_in_effect": true, "next_change_time": end, "user": "root"},
            {"id": "future", "is_in_effect": false, "next_change_time": start},
        ],
    });
    let remedies = &explains(world, "job", &stopped)?["resources"][0]["remedies"];
    ensure(string(&remedies[0]["advice"])?.contains(&format!("{later}-01-01")), || {
        remedies.to_string()
    })?;
    apply_first(world, remedies)?;
    world.wait_started(0, "job")?;
    world.run_ok(0, &format!("{rule} constraint-id=link not_defined uplink"))?;
    let unset =
        json!({"condition": {"text": "not_defined uplink", "attributes": {"uplink": null}}});
    explains(world, "job", &json!({"nodes": [{"contributions": [unset]}]}))?;
    world.run_ok(0, "pcs resource delete job").map(drop)
}

fn promotion(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create db ocf:pacemaker:Stateful promotable")?;
    explains(world, "db-clone", &json!({"role": "Promoted"}))?;
    world.until_idle(0)?;
    let promotion = &world.json(0, &explain("db-clone"))?["clone"]["promotion"];
    apply_first(world, &promotion["remedies"])?;
    let node = string(&promotion["runner_up"])?;
    let promoted = json!({
        "resources": [{"last_change": {"operation": "promote", "node": node}}],
        "clone": {"promotion": {"remedies": [{"command": "pcs resource clear db-clone"}]}},
    });
    world.until_json(0, &explain("db-clone"), &promoted)?;
    world.run_ok(0, "pcs resource clear db-clone")?;
    let ban = "pcs constraint location db-clone rule id=never role=Promoted score=-INFINITY";
    world.run_ok(0, &format!("{ban} defined '#uname'"))?;
    for line in [STATUS, DOCTOR] {
        let problem =
            world.until_reported(0, line, Kind::NotPromoted, &["db-clone", "location-db-clone"])?;
        check_remedy(&problem, "pcs constraint delete location-db-clone")?;
    }
    world.run_ok(0, "pcs resource meta db-clone target-role=Unpromoted")?;
    world.expect_unreported(0, STATUS, Kind::NotPromoted, &[])?;
    world.run_ok(0, "pcs resource delete db")?;
    health(world)
}

fn health(world: &World) -> TestResult {
    world.run_ok(0, "pcs property set node-health-strategy=migrate-on-red")?;
    world.run_ok(0, "attrd_updater -N ser2 -n '#health-disk' -U red")?;
    let remedy = "attrd_updater -N ser2 -n #health-disk -U green";
    for line in [STATUS, DOCTOR] {
        let problem =
            world.until_reported(0, line, Kind::NodeUnhealthy, &["ser2", "#health-disk"])?;
        check_remedy(&problem, remedy)?;
    }
    world.run_ok(0, &remedy.replace('#', "\\#"))?;
    world.until_no_problem(0, Kind::NodeUnhealthy)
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
    let users = json!([{"resource": "vm1", "amount": 3}]);
    let shortage = json!({"attribute": "cpu", "needed": 3, "free": 1, "total": 4, "users": users});
    let stopped = json!({
        "cause": {"kind": "capacity"},
        "nodes": [{"node": "ser1", "contributions": [{"shortages": [shortage]}]}],
        "remedies": [{"command": "pcs node utilization ser1 cpu=6"}],
    });
    apply_first(world, &explains(world, "vm2", &stopped)?["resources"][0]["remedies"])?;
    world.wait_started(0, "vm2").map(drop)
}

fn past_decisions(world: &World) -> TestResult {
    world.run_ok(0, "sleep 1.1")?;
    let before = world.run_ok(0, "date '+%F %T'")?.stdout.trim().to_owned();
    world.run_ok(0, "sleep 1.1; pcs resource create late ocf:test:journal")?;
    world.wait_started(0, "late")?;
    let minute = "late --at \"$(date '+%F %H:%M')\"";
    world.until_json(
        0,
        &explain(minute),
        &json!({"decision": {}, "simulated": null, "resources": [{"resource": "late"}]}),
    )?;
    let too_early = format!("pcs resource explain late --at '{before}'");
    world.expect_failure(0, &too_early, &["'late' did not exist when ser", " decided at 20"])?;
    for (option, field) in [("--node-down", "nodes_down"), ("--node-up", "nodes_up")] {
        let simulation = json!({"decision": {}, "simulated": {field: ["ser3"]}});
        world.until_json(0, &explain(&format!("web --at now {option} ser3")), &simulation)?;
    }
    let decision = &world.json(0, &explain("web --at now"))?["decision"];
    let mut fields: Vec<_> = decision.as_object().into_iter().flat_map(|all| all.keys()).collect();
    fields.sort();
    ensure(fields == ["file", "node", "time"], || decision.to_string())
}

fn operations(world: &mut World) -> TestResult {
    for number in 0..world.count() {
        world.run_ok(
            number,
            "mount -t tmpfs tmpfs /usr/lib/ocf/resource.d/test && useradd -M -G haclient anna",
        )?;
        world.install(number, "/usr/lib/ocf/resource.d/test/noisy", AGENT)?;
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
    let in_place =
        json!({"is_filtered": true, "resources": [{"cause": {"kind": "in_place"}, "actions": []}]});
    let report = world.expect_json(0, &anna(&explain("vault")), &in_place)?;
    let verdict = string(&report["resources"][0]["verdict"])?;
    let why = world.expect_output(0, &anna("crm_resource --why -r vault"), &[verdict])?.stdout;
    ensure(!why.to_lowercase().contains("restart"), || why.clone())?;
    let note = ["access lists hide part of the configuration"];
    let plan = anna("pcs resource meta vault priority=1 --plan");
    world.expect_output(0, &plan, &note)?;
    world.expect_json(0, &plan, &json!({"steps": [{"actions": [], "anyway": []}]}))?;
    world.expect_failure(0, &anna("pcs resource update vault hang=1"), &["permission denied"])?;
    let forbidden = anna("pcs resource update vault hang=1 --plan");
    world.expect_failure(0, &forbidden, &["access lists do not let"])?;
    world.run_ok(0, "pcs acl permission add limited deny xpath //constraints")?;
    world.run_ok(0, "pcs constraint location vault avoids ser1 ser2")?;
    let hidden =
        json!({"role": "Stopped", "cause": {"kind": "hidden"}, "actions": [], "winner": null});
    world.until_json(0, &anna(&explain("vault")), &json!({"resources": [hidden]}))?;
    world.expect_output(0, &anna(&explain("vault")), &["plan for it is unknown"])?;
    world.run_ok(0, "pcs acl disable && pcs resource delete vault").map(drop)
}

fn timeout(world: &World) -> TestResult {
    world
        .run_ok(0, "pcs resource create disk ocf:test:noisy hang=1 pin=hush op start timeout=3s")?;
    let failure = |node| json!({"node": node, "fail_count": 1_000_000, "expiry_time": null});
    let stopped = json!({
        "role": "Stopped",
        "cause": {"kind": "failure"},
        "failures": [failure("ser1"), failure("ser2")],
        "remedies": [{"command": "pcs resource cleanup disk"}],
    });
    let disk = &explains(world, "disk", &stopped)?["resources"][0];
    let verdict = string(&disk["verdict"])?;
    let has_output = ["within 3s", r#"output: "mounting with ******""#, r#"stderr "no route""#]
        .iter()
        .all(|one| verdict.contains(one));
    ensure(has_output, || verdict.to_owned())?;
    world.until_output(0, "cat /var/log/pacemaker/pacemaker.log", &["mounting with ******"])?;
    let on_ser1 = |disk: &Value, field: &str| -> TestResult<String> {
        let failure = elements(&disk["failures"]).find(|one| one["node"] == "ser1");
        string(&failure.unwrap_or(&Value::Null)[field]).map(str::to_owned)
    };
    let time = on_ser1(disk, "time")?;
    // The list of failed actions shows the same time, in Pacemaker's format.
    let listed = world.run_ok(0, &format!("date -d '{time}' '+%a %b %e %T %Y'"))?.stdout;
    world.expect_output(0, "pcs status | grep 'disk start on ser1 '", &[listed.trim()])?;

    world.run_ok(0, "pcs resource meta disk failure-timeout=1h")?;
    let expiry = on_ser1(&world.json(0, &explain("disk"))?["resources"][0], "expiry_time")?;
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
    let looping = json!({"cause": {"kind": "restart_loop", "node": "ser2"}});
    explains(world, "cache-clone", &looping)?;
    world.until_reported(0, DOCTOR, Kind::RestartLoop, &["cache", "ser2"])?;
    let report = explains(world, "cache-clone", &looping)?;
    ensure_fits(
        &report["resources"],
        &json!([{"target": "ser1", "cause": {"kind": "in_place"}, "failures": []}]),
    )?;
    apply_first(world, &select(&report["resources"], &looping)[0]["remedies"])?;
    let missing = json!({"node": "ser2", "remedies": [{"command": "pcs resource cleanup cache"}]});
    world
        .until_json(0, &explain("cache-clone"), &json!({"clone": {"without_instance": [missing]}}))
        .map(drop)
}

fn waits(world: &World) -> TestResult {
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=5min")?;
    world.run_ok(0, "pcs resource create delayed ocf:test:noisy")?;
    let (start, wait) =
        (json!({"actions": [{"verb": "Start"}]}), json!({"kind": Kind::TransitionDelay}));
    world.until_json(0, &explain("delayed"), &json!({"resources": [start], "waiting": [wait]}))?;
    world.expect_output(0, &explain("delayed"), &["Waiting: "])?;
    world.run_ok(
        0,
        "pcs resource create slow ocf:test:noisy hang=1 op start timeout=200s --group g",
    )?;
    world.run_ok(0, "pcs resource create after ocf:test:noisy --group g")?;
    world.run_ok(0, "pcs property set transition-delay=0")?;
    let start = json!({"resource": "slow", "task": "start", "is_running": true});
    explains(
        world,
        "after",
        &json!({"cause": {"kind": "awaits_operations", "operations": [start]}}),
    )?;
    // The deadline of the awaited operation is only in the text.
    world.until_output(0, &explain("after"), &[" at most)"])
}
