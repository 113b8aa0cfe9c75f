//! Tasks in which a node loses power.

use super::browser::{Browser, origin};
use super::shop;
use crate::world::{TestResult, World, ensure};

/// Cuts the power of another node, and then of the node that serves the page.
pub(super) fn watch_nodes_lose_power(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.see(&["3 of 3 nodes online"])?;
    browser.evaluate("window.isFirstLoad = true", &[])?;
    world.crash(2)?;
    browser.see(&["2 of 3 nodes online"])?;
    browser.see_together(&["ser3", "lost", "No resource runs here"])?;
    world.expect_output(0, "pcs status", &["OFFLINE: [ ser3 ]"])?;
    let is_first_load = browser.evaluate("window.isFirstLoad", &[])?;
    ensure(is_first_load == true, || "the page was reloaded instead of updated".to_owned())?;
    world.cluster.reboot(2)?;
    browser.see(&["3 of 3 nodes online"])?;
    shop::wait_until_all_run(world)?;

    browser.audit.expect_failure(&origin(world, 0), "net::ERR_");
    world.crash(0)?;
    browser.see(&["ser1 does not respond", "Open it on another node"])?;
    browser.click("ser2")?;
    browser.see(&["Log in to ser2"])?;
    browser.log_in("hacluster", lab::cluster::PASSWORD)?;
    browser.see_together(&["ser1", "lost", "No resource runs here"])?;
    world.cluster.reboot(0)?;
    browser.see(&["3 of 3 nodes online"])?;
    world.wait_online(0, 3)?;
    shop::wait_until_all_run(world)?;
    world.check_never_active_twice()
}

/// Finds out why `db` waits while the fence device is broken, and confirms that its node is off.
pub(super) fn confirm_a_node_off(world: &mut World, browser: &mut Browser) -> TestResult {
    world.run_ok(0, "pcs constraint location db prefers ser2")?;
    world.wait_started_on(0, "db", 1)?;
    shop::wait_until_all_run(world)?;
    world.power.set_broken(true)?;
    let starts = world.journal.count("db", "start end")?;
    world.crash(1)?;

    browser.see_together(&["db", "last seen running"])?;
    browser.see(&["the power switch does not answer"])?;
    browser.click_near("last seen running", "db")?;
    browser.see_together(&["db", "ser2", "fenc"])?;
    browser.click("Overview")?;
    browser.click("I made sure it is off")?;
    browser.see(&["pcs stonith confirm ser2"])?;
    browser.fill("Type ser2 to confirm", "ser1")?;
    browser.click("Apply")?;
    browser.see(&["The name does not match"])?;
    let has_waited = world.journal.count("db", "start end")? == starts;
    ensure(has_waited, || "db has started before its node was confirmed off".to_owned())?;

    browser.fill("Type ser2 to confirm", "ser2")?;
    // The broken device fails if the cluster starts or monitors it meanwhile.
    let outcome = browser.try_apply()?;
    let blames_device = outcome.contains("is applied") && outcome.contains("of power failed");
    ensure(outcome == "Done" || blames_device, || format!("the change ends with: {outcome}"))?;
    browser.click("Close")?;
    world.wait_moved(0, "db", 1)?;
    browser.see_on_node(world.name(world.wait_started(0, "db")?), "db")?;
    world.power.set_broken(false)?;
    world.check_never_active_twice()
}

/// An agent whose start prints its password and fails.
const LOUD_AGENT: &str = r#"#!/bin/sh
case "$1" in
meta-data) echo '<resource-agent name="loud" version="1.0"><version>1.1</version><parameters>
    <parameter name="password"><content type="string"/></parameter></parameters><actions/></resource-agent>';;
start) echo "<b>login</b> with $OCF_RESKEY_password is denied" >&2; exit 1;;
monitor) exit 7;;
esac
exit 0
"#;

/// Reads what an agent has printed on another node.
pub(super) fn read_the_output_of_a_failure(world: &mut World, browser: &mut Browser) -> TestResult {
    const LINE: &str = "<b>login</b> with ****** is denied";
    for host in 0..2 {
        world.install(host, "/usr/lib/ocf/resource.d/test/loud", LOUD_AGENT)?;
    }
    world.run_ok(0, "pcs resource create loud ocf:test:loud password=swordfish --disabled")?;
    world.run_ok(0, "pcs constraint location loud avoids ser1 && pcs resource enable loud")?;
    world.until_output(0, "pcs resource explain loud", &[LINE])?;
    browser.open("/resources/loud")?;
    browser.click("Output of the failed start on ser2")?;
    browser.see(&[LINE])?;
    super::screenshots::capture_task(browser, "failure-output")
}
