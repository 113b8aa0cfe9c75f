//! Tests that `--plan` agrees with what the real command then does.

use serde_json::{Value, json};

use crate::json::{action, ensure_fits, plan_with, select};
use crate::problems::{DOCTOR, Kind, check_message, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("plans_name_missing_agents_unknown_plugs_and_stops_that_hang", || {
        World::with_fencing(3, obstacles)
    }),
    scenario("a_plan_shows_a_requested_fencing_that_the_scheduler_would_not_make", || {
        World::with_fencing(3, requested_fencing)
    }),
];

const FENCE: &str = "pcs stonith fence ser3 --plan";

/// A wrapper around `fence_lab` that fails for the plug named `nope`. Its metadata omits the
/// actions that match the pattern in `/run/hidden-actions`.
const STRICT_AGENT: &str = r#"#!/bin/sh
input=$(cat)
case "$* $input" in
*metadata*) /usr/sbin/fence_lab -o metadata | sed -E "s,<action name=.($(cat /run/hidden-actions))./>,,g";;
*port=nope*) echo "Failed: no such outlet" >&2; exit 1;;
*) echo "$input" | /usr/sbin/fence_lab;;
esac
"#;

fn start_on_ser3(world: &World, id: &str, definition: &str) -> TestResult {
    world.run_ok(0, &format!("pcs resource create {id} {definition} --disabled"))?;
    world.run_ok(0, &format!("pcs constraint location {id} prefers ser3=100 ser2=50"))?;
    world.run_ok(0, &format!("pcs resource enable {id}"))?;
    world.wait_started_on(0, id, 2)?;
    world.until_idle(0)
}

fn obstacles(world: &mut World) -> TestResult {
    missing_agent(world)?;
    unknown_plug(world)?;
    failed_stop(world)
}

fn missing_agent(world: &World) -> TestResult {
    let directory = "/usr/lib/ocf/resource.d/test";
    for n in 0..3 {
        let copy =
            format!("cp -a {directory} /run/agents && cp /run/agents/journal /run/agents/own");
        world.run_ok(n, &format!("{copy} && mount --bind /run/agents {directory}"))?;
    }
    start_on_ser3(world, "nx", "ocf:test:own")?;
    let plan = "pcs node standby ser3 --plan";
    world.run_ok(0, &format!("mv {directory}/own /run/own"))?;
    world.expect_json(0, plan, &plan_with(&[action("Move", "nx", Some("ser3 -> ser2"))]))?;
    world.expect_unreported(0, plan, Kind::AgentMissing, &[])?;
    world.run_ok(1, &format!("rm {directory}/own"))?;
    check_message(
        &world.until_reported(0, plan, Kind::AgentMissing, &["ser2", "ocf:test:own", "nx"])?,
        "cannot start there",
    )?;
    world.run_ok(0, "pcs resource delete nx").map(drop)
}

fn unknown_plug(world: &World) -> TestResult {
    world.install(0, "/usr/sbin/fence_strict", STRICT_AGENT)?;
    let hide = |actions: &str| world.run_ok(0, &format!("echo '{actions}' >/run/hidden-actions"));
    hide("none")?;
    world.run_ok(
        0,
        "pcs stonith create pdu fence_strict pcmk_host_map='ser1:ser1;ser2:ser2;ser3:nope'",
    )?;
    world.run_ok(0, "pcs stonith delete power")?;
    world.wait_started(0, "pdu")?;
    let kind = Kind::FencingUnverified;
    let only_ser3 = |quote| {
        world.expect_reported(0, DOCTOR, kind, &["ser3", "pdu", quote])?;
        world.expect_unreported(0, DOCTOR, kind, &["ser2"])
    };
    only_ser3("nope")?;
    world.expect_reported(0, FENCE, kind, &["ser3", "pdu", "nope"])?;
    let unchecked =
        world.expect_reported(0, &format!("CIB_user=nobody {DOCTOR}"), kind, &["ser3"])?;
    ensure_fits(&unchecked, &json!({"severity": "notice"}))?;
    hide("status")?;
    only_ser3("nope")?;
    hide("list")?;
    only_ser3("no such outlet")?;
    hide("list|status")?;
    world.expect_unreported(0, DOCTOR, kind, &[])?;
    world.power.set_broken(true)?;
    let failed = world.expect_reported(0, DOCTOR, kind, &["ser2", "switch does not answer"])?;
    ensure_fits(&failed, &json!({"severity": "warning", "subject": {"name": "ser2"}}))?;
    Ok(world.power.set_broken(false)?)
}

fn failed_stop(world: &World) -> TestResult {
    start_on_ser3(world, "web", "ocf:test:journal stop_fails=1 op stop on-fail=block")?;
    let plan = "pcs cluster stop ser3 --plan";
    world.expect_json(0, plan, &plan_with(&[action("Move", "web", None)]))?;
    world.expect_unreported(0, plan, Kind::LeaveBlocked, &[])?;
    world.run_ok(0, "pcs resource disable web")?;
    world.until_problem(0, Kind::ResourceBlocked, &["web"])?;
    let blocked = world.expect_reported(0, plan, Kind::LeaveBlocked, &["ser3", "web"])?;
    check_remedy(&blocked, "pcs resource cleanup web")?;
    world.expect_unreported(0, "pcs cluster stop ser2 --plan", Kind::LeaveBlocked, &[])?;
    world.run(0, "timeout 2 pcs cluster stop ser3")?;
    world.until_problem(0, Kind::LeaveBlocked, &["ser3", "web"]).map(drop)
}

/// Checks that a plan has exactly one fencing, which is possible, and does not repeat the
/// scheduler's remarks on a lost node. Returns the step.
fn expect_fencing(world: &World, line: &str, verb: &str) -> TestResult<Value> {
    let fencing = json!({"verb": verb, "subject": "ser3", "blocked": false});
    let plan = world.expect_json(0, line, &plan_with(&[fencing]))?;
    let step = &plan["steps"][0];
    let count = select(&step["actions"], &json!({"subject": "ser3"})).len();
    let text = plan.to_string();
    let is_stale =
        ["unclean", "peer is no longer", "COMPROMISED"].iter().any(|one| text.contains(one));
    ensure(count == 1 && !is_stale, || text)?;
    Ok(step.clone())
}

fn requested_fencing(world: &mut World) -> TestResult {
    start_on_ser3(world, "web", "ocf:test:journal")?;
    let reboot = || expect_fencing(world, FENCE, "Fence (reboot)");
    let recovery = |verb| json!({"actions": [{"verb": verb, "subject": "web", "blocked": false}]});
    ensure_fits(&reboot()?, &recovery("Move"))?;
    expect_fencing(world, &format!("{FENCE} --off"), "Fence (off)")?;
    world.run_ok(0, "pcs property set stonith-enabled=false --force")?;
    ensure_fits(&reboot()?, &recovery("Start"))?;
    world.run_ok(0, "pcs property set stonith-enabled=true maintenance-mode=true")?;
    // No problem corresponds to this warning.
    let warning = "web would end with ser3 and not be recovered";
    ensure_fits(&reboot()?, &json!({"warnings": [warning]}))?;
    world.run_ok(0, "pcs stonith update power pcmk_host_list=ser1,ser2")?;
    let problem = json!({"kind": Kind::NodeUnfenceable, "subject": {"name": "ser3"}});
    let failure = json!({"steps": [{"actions": []}], "problems": [problem]});
    let plan = world.expect_json(0, FENCE, &failure)?.to_string();
    ensure(!plan.contains("no fencing device is"), || plan.clone())?;
    world.run_ok(0, "pcs stonith update power pcmk_host_list=")?;
    world.run_ok(0, "pcs property set maintenance-mode=false && pcs cluster stop ser2")?;
    world.wait_online(0, 2)?;
    reboot()?;
    check_message(&world.expect_reported(0, FENCE, Kind::QuorumLoss, &[])?, "have no quorum")?;
    world.expect_output(0, "pcs stonith fence ser3", &["fenced"]).map(drop)
}
