//! Tests that `--plan` agrees with what the real command then does.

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
const DOCTOR: &str = "pcs cluster doctor";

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

/// Checks that the output of a command contains all of `wanted` and none of `unwanted`.
fn expect(world: &World, command: &str, wanted: &[&str], unwanted: &[&str]) -> TestResult {
    let text = world.run(0, command)?.combined();
    let is_right = wanted.iter().all(|one| text.contains(one))
        && !unwanted.iter().any(|one| text.contains(one));
    ensure(is_right, || format!("{command} needs {wanted:?} without {unwanted:?}:\n{text}"))
}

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
    expect(world, plan, &["Move nx (ser3 -> ser2)"], &["does not have"])?;
    world.run_ok(1, &format!("rm {directory}/own"))?;
    let warning = "ser2 does not have the agent ocf:test:own, so nx cannot start there";
    world.until_output(0, plan, &[warning])?;
    world.run_ok(0, "pcs resource delete nx").map(drop)
}

fn unknown_plug(world: &World) -> TestResult {
    let file = "/usr/sbin/fence_strict";
    world.run_ok(0, &format!("cat >{file} <<'AGENT'\n{STRICT_AGENT}AGENT\nchmod 755 {file}"))?;
    let hide = |actions: &str| world.run_ok(0, &format!("echo '{actions}' >/run/hidden-actions"));
    hide("none")?;
    world.run_ok(
        0,
        "pcs stonith create pdu fence_strict pcmk_host_map='ser1:ser1;ser2:ser2;ser3:nope'",
    )?;
    world.run_ok(0, "pcs stonith delete power")?;
    world.wait_started(0, "pdu")?;
    let unlisted =
        "the fencing of ser3 may fail, because the fence device pdu has no target named 'nope'";
    expect(world, DOCTOR, &[unlisted], &["fencing of ser2"])?;
    expect(world, FENCE, &[unlisted], &[])?;
    let unprivileged = format!("CIB_user=nobody {DOCTOR}");
    expect(world, &unprivileged, &["Notice: the fencing of ser3", "was not checked"], &[])?;
    hide("status")?;
    expect(world, DOCTOR, &[unlisted], &["fencing of ser2"])?;
    hide("list")?;
    expect(world, DOCTOR, &["fencing of ser3", "no such outlet"], &["fencing of ser2"])?;
    hide("list|status")?;
    expect(world, DOCTOR, &[], &["may fail"])?;
    world.power.set_broken(true)?;
    expect(world, DOCTOR, &["* the fencing of ser2 may fail", "switch does not answer"], &[])?;
    Ok(world.power.set_broken(false)?)
}

fn failed_stop(world: &World) -> TestResult {
    start_on_ser3(world, "web", "ocf:test:journal stop_fails=1 op stop on-fail=block")?;
    let plan = "pcs cluster stop ser3 --plan";
    expect(world, plan, &["Move web"], &["cannot leave"])?;
    world.run_ok(0, "pcs resource disable web")?;
    world.until_output(0, "pcs status", &["web is blocked"])?;
    let problem = "ser3 cannot leave: web could not be stopped there";
    expect(world, plan, &[problem, "pcs resource cleanup web"], &[])?;
    expect(world, "pcs cluster stop ser2 --plan", &[], &["cannot leave"])?;
    world.run(0, "timeout 2 pcs cluster stop ser3")?;
    world.until_output(0, "pcs status", &[problem])
}

fn requested_fencing(world: &mut World) -> TestResult {
    start_on_ser3(world, "web", "ocf:test:journal")?;
    let fence = "Fence (reboot) ser3, because: requested by an operator";
    let stale = ["unclean", "peer is no longer", "is not possible now", "COMPROMISED"];
    expect(world, FENCE, &[fence, "Move web"], &stale)?;
    expect(world, &format!("{FENCE} --off"), &["Fence (off) ser3"], &["(reboot)"])?;
    world.run_ok(0, "pcs property set stonith-enabled=false --force")?;
    expect(world, FENCE, &[fence, "Start web"], &stale)?;
    world.run_ok(0, "pcs property set stonith-enabled=true maintenance-mode=true")?;
    expect(world, FENCE, &[fence, "would end with ser3 and not be recovered"], &stale)?;
    world.run_ok(0, "pcs stonith update power pcmk_host_list=ser1,ser2")?;
    expect(world, FENCE, &["fencing ser3 would fail"], &[fence, "no fencing device is"])?;
    world.run_ok(0, "pcs stonith update power pcmk_host_list=")?;
    world.run_ok(0, "pcs property set maintenance-mode=false && pcs cluster stop ser2")?;
    world.wait_online(0, 2)?;
    expect(world, FENCE, &[fence, "the remaining nodes have no quorum"], &stale[..2])?;
    world.expect_output(0, "pcs stonith fence ser3", &["fenced"]).map(drop)
}
