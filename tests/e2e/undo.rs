//! Tests of `pcs config undo` on a running cluster.

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_change_is_undone_on_any_node_and_later_ones_are_kept", || {
        World::with_cluster(2, 1, |world| {
            whole_commands(world)?;
            changes_of_others(world)?;
            repeated_changes(world)?;
            older_changes(world)?;
            secrets_and_rights(world)?;
            narrow_role(world)?;
            world.check_never_active_twice()
        })
    })];

/// Runs a command on the first node, and returns the version that it has produced.
fn change(world: &World, line: &str) -> TestResult<String> {
    world.run_ok(0, line)?;
    world.until_idle(0)?;
    world.catch_up(1, 0)?;
    let plan = world.json(0, "pcs node standby --plan")?;
    Ok(plan["version"].as_str().unwrap_or_default().to_owned())
}

fn configuration(world: &World) -> TestResult<String> {
    world.catch_up(0, 1)?;
    Ok(world.run_ok(0, "cibadmin -Q --scope configuration")?.stdout)
}

fn expect_configuration(world: &World, expected: &str) -> TestResult {
    let actual = configuration(world)?;
    ensure(actual == expected, || format!("the configuration is\n{actual}\nand not\n{expected}"))
}

/// A deletion and its undo are two commits each, and a move reverses its own constraint.
fn whole_commands(world: &World) -> TestResult {
    change(world, "pcs resource defaults update resource-stickiness=100")?;
    let empty = configuration(world)?;
    let created = change(world, "pcs resource create web ocf:test:journal")?;
    let with_web = configuration(world)?;
    let named = format!("change {created} of ");
    world.expect_output(1, "pcs config undo --plan", &[&named, "Step 1 of 2", "Stop web"])?;
    expect_configuration(world, &with_web)?;
    world.expect_output(1, "pcs config undo", &[&named, "by root with pcs on ser1"])?;
    expect_configuration(world, &empty)?;
    world.run_ok(0, "pcs config undo")?;
    world.wait_started(0, "web")?;
    change(world, "pcs resource delete web")?;
    world.run_ok(1, "pcs config undo --wait")?;
    expect_configuration(world, &with_web)?;
    world.wait_started(0, "web")?;

    change(world, "pcs resource move web")?;
    world.expect_failure(1, "pcs config undo", &["nothing to undo"])?;
    change(world, "pcs resource disable web")?;
    change(world, "pcs resource delete web")?;
    world.run_ok(1, "pcs config undo")?;
    world.expect_output(1, "pcs resource config web", &["target-role=Stopped"]).map(drop)
}

/// Neither a write of an agent nor a change during the wait for a stop is reversed by accident.
fn changes_of_others(world: &World) -> TestResult {
    let written = change(world, "crm_attribute --name position --update 7")?;
    world.expect_failure(0, "pcs config undo", &[&format!("pcs config undo {written}")])?;
    change(world, "pcs resource create other ocf:test:journal --disabled")?;
    change(world, "pcs resource create slow ocf:test:journal stop_time=5 --group pair")?;
    world.wait_started(0, "slow")?;
    let is_stopping = "pcs resource config pair | grep -q target-role=Stopped";
    let race = format!(
        "pcs config undo & until {is_stopping} || ! kill -0 $!; do sleep 0.1; done; \
         pcs resource group add pair other; wait $!"
    );
    world.expect_failure(0, &race, &["cannot be undone"])?;
    world.run_ok(0, "pcs resource config other && pcs resource delete pair").map(drop)
}

/// A later change conflicts also if it has set the same value again.
fn repeated_changes(world: &World) -> TestResult {
    let create = "pcs resource create again ocf:test:journal --disabled";
    let (enable, disable) = ("pcs resource enable again", "pcs resource disable again");
    for lines in [[create, "pcs resource delete again", create], [enable, disable, enable]] {
        let mut versions = Vec::new();
        for line in lines {
            versions.push(change(world, line)?);
        }
        let [first, second, third] =
            [0, 1, 2].map(|at| format!("pcs config undo {}", versions[at]));
        world.expect_failure(1, &first, &[&format!("change {} of ", versions[2])])?;
        world.run_ok(1, &format!("{third} && {second} && {first} && pcs config undo"))?;
        world.catch_up(0, 1)?;
    }
    change(world, "pcs resource restart again")?;
    world.expect_failure(1, "pcs config undo", &["nothing to undo"]).map(drop)
}

fn older_changes(world: &World) -> TestResult {
    let first = change(world, "pcs resource meta web priority=1")?;
    let second = change(world, "pcs resource meta web priority=2")?;
    change(world, "pcs resource meta web migration-threshold=3")?;
    let before = configuration(world)?;
    let (undo_first, later) = (format!("pcs config undo {first}"), format!("change {second} of "));
    world.expect_failure(1, &undo_first, &[&later, "priority=2"])?;
    expect_configuration(world, &before)?;
    world.expect_output(1, "pcs config checkpoint --full", &[&undo_first])?;
    world.run_ok(1, &format!("pcs config undo {second} && {undo_first}"))?;
    let left = configuration(world)?;
    ensure(left.contains("migration-threshold") && !left.contains("priority"), || left.clone())?;
    world.expect_failure(1, &undo_first, &["reversed this already"])?;
    world.expect_failure(1, "pcs config undo 0.1", &["0.1"])?;
    world.expect_failure(1, "pcs config undo 7.1", &["there is no change 7.1"])?;

    // A file that was edited twice raises the version by two in one commit.
    let edits =
        "pcs -f /run/c.xml resource meta web a=1 && pcs -f /run/c.xml resource meta web b=1";
    change(
        world,
        &format!("pcs cluster cib /run/c.xml && {edits} && pcs cluster cib-push /run/c.xml"),
    )?;
    world.run_ok(1, "pcs config undo")?;
    expect_configuration(world, &left)?;
    world.run_ok(1, "rm /var/lib/pacemaker/cib/cib-*.raw")?;
    world.expect_failure(1, "pcs config undo", &["try another node"]).map(drop)
}

fn secrets_and_rights(world: &World) -> TestResult {
    change(world, "pcs resource update web password=first-secret --force")?;
    change(world, "pcs resource update web password=second-secret --force")?;
    world.run_ok(0, "useradd -M -G haclient ann")?;
    world.expect_failure(
        0,
        "setpriv --reuid ann --regid haclient --clear-groups pcs config undo --plan",
        &["only root and hacluster"],
    )?;
    let shown = world.run_ok(0, "pcs config undo --plan && pcs config undo")?.combined();
    ensure(shown.contains("password") && !shown.contains("-secret"), || shown.clone())?;
    world.expect_output(0, "cibadmin -Q", &["first-secret"]).map(drop)
}

/// A user who may not read the version or the properties can still change the own resource.
fn narrow_role(world: &World) -> TestResult {
    change(
        world,
        "pcs acl role create own write id again read xpath /cib/configuration/nodes \
         read xpath /cib/status && pcs acl user create ann own && pcs acl enable",
    )?;
    let as_ann = |line: &str| format!("setpriv --reuid ann --regid haclient --clear-groups {line}");
    let status = world.run_ok(0, &as_ann("pcs status"))?.stdout;
    ensure(!status.contains("No stonith") && !status.contains("ORPHANED"), || status.clone())?;
    let plan = world.run_ok(0, &as_ann("pcs resource disable again --plan"))?.stdout;
    ensure(plan.contains("cannot be predicted") && !plan.contains("Stop "), || plan.clone())?;
    world.expect_failure(
        0,
        &as_ann("pcs resource disable again --safe"),
        &["cannot be predicted"],
    )?;
    world.run_ok(0, &as_ann("timeout 30 pcs resource disable again"))?;
    world.expect_output(0, "pcs resource config again", &["target-role=Stopped"]).map(drop)
}
