//! Tasks in which the user finds out what the cluster does, and why.

use super::browser::Browser;
use super::shop;
use crate::world::{TestResult, World, ensure};

/// The kinds of warnings that a busy machine causes in a healthy cluster.
const OVERLOAD_KINDS: [&str; 2] = ["node_stalled", "log_incident"];

/// Waits until the page says that all is well, or shows only the warnings of a busy machine.
fn see_that_all_is_well(world: &World, browser: &Browser) -> TestResult {
    world.wait("the page to say that all is well", || {
        let status = world.run_ok(0, "pcs status --output-format=json")?.stdout;
        let status: serde_json::Value = serde_json::from_str(&status).unwrap_or_default();
        let problems = status["problems"].as_array().into_iter().flatten();
        let urgent: Vec<_> = problems.filter(|one| one["severity"] != "notice").collect();
        let is_overload =
            urgent.iter().all(|one| OVERLOAD_KINDS.iter().any(|kind| one["kind"] == *kind));
        let verdict = if urgent.is_empty() { "All is well" } else { "attention" };
        Ok(is_overload && browser.text().is_ok_and(|text| text.contains(verdict)))
    })
}

/// Reads from the first screen that all is well, and where each resource runs.
pub(super) fn see_what_runs_where(world: &mut World, browser: &mut Browser) -> TestResult {
    see_that_all_is_well(world, browser)?;
    browser.see(&["3 of 3 nodes online", "fencing on"])?;
    let is_in_view = "visible('#headline')[0].getBoundingClientRect().bottom <= innerHeight";
    browser.wait("the verdict without scrolling", is_in_view, &[])?;
    for resource in shop::RESOURCES {
        browser.see_on_node(world.name(world.wait_started(0, resource)?), resource)?;
    }
    Ok(())
}

/// Starts `report`, which needs `queue`, which needs the disabled `db`.
pub(super) fn repair_the_first_cause(world: &mut World, browser: &mut Browser) -> TestResult {
    world.run_ok(0, "pcs resource disable db --wait")?;
    browser.see_together(&["report", "stopped", "db", "it is disabled"])?;
    let clicks = browser.clicks;
    browser.click_near("report", "Enable db")?;
    browser.see(&["Start report", "pcs resource enable db"])?;
    browser.apply_and_close()?;
    see_that_all_is_well(world, browser)?;
    ensure(browser.clicks - clicks <= 3, || "the repair takes more than three clicks".to_owned())?;
    shop::wait_until_all_run(world)
}

/// Finds the failure that moved `web`, and the user who changed its configuration before.
pub(super) fn find_out_why_a_resource_moved(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    shop::add_user(world, "anna")?;
    let change = "pcs resource meta web migration-threshold=1";
    world.run_ok(0, &format!("systole as-user anna /proc/self/exe {change}"))?;
    world.until_idle(0)?;
    let old = world.wait_started(0, "web")?;
    world.run_ok(old, "rm /run/test-web")?;
    world.wait_moved(0, "web", old)?;
    let new = world.wait_started(0, "web")?;
    let (old, new) = (world.name(old), world.name(new));

    browser.see_on_node(new, "web")?;
    browser.click_near("running", "web")?;
    browser.see_together(&["It was", new, "because", "monitor", old])?;
    browser.see(&["migration-threshold is 1"])?;

    // By the next morning the failure has been cleaned up, and only the history knows it.
    world.run_ok(0, "pcs resource cleanup web")?;
    browser.click("All events")?;
    browser.see_together(&["anna", "migration-threshold=1"])?;
    browser.see_together(&["Failure", "monitor", old])?;
    let time = browser.evaluate("row(['Failure', 'monitor']).querySelector('a').innerText", &[])?;
    browser.click_near("Failure", time.as_str().unwrap_or_default())?;
    browser.see(&["This page shows the past"])?;
    browser.see_together(&["web", &format!("{old} → {new}")])?;

    browser.open("/history/changes")?;
    browser.click_near("anna", "Before and after")?;
    let added = browser.texts("ins")?.concat();
    ensure(added.contains(r#"name="migration-threshold" value="1""#), || {
        format!("anna's change is shown as {added:?}")
    })
}
