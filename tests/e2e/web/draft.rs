//! A task in which several edits are collected and applied as one change.

use super::browser::Browser;
use super::changes::choose_agent;
use super::screenshots::capture_task;
use crate::world::{TestResult, World, ensure};

/// Drafts two resources, of which the second needs the first, and a standby that is removed again.
pub(super) fn apply_a_draft(world: &mut World, browser: &mut Browser) -> TestResult {
    let epoch = || -> TestResult<String> {
        Ok(world.run_ok(0, r#"cibadmin -Q | grep -o ' epoch="[0-9]*' | tr -dc 0-9"#)?.stdout)
    };
    let before: u64 = epoch()?.parse().unwrap_or_default();
    browser.uses_keyboard = true;
    browser.click_near("ser2", "Standby")?;
    browser.click("Add to the draft")?;
    browser.see(&["Nothing of this is applied yet", "pcs node standby ser2"])?;
    for (name, base) in [("first", None), ("second", Some("first"))] {
        choose_agent(browser, "journal", "journal")?;
        browser.see(&["Your draft"])?;
        browser.fill("Name", name)?;
        base.map_or(Ok(()), |id| browser.fill("Runs with and starts after", id))?;
        browser.click("Show the plan")?;
        browser.see(&[if base.is_some() { "includes all changes" } else { "does not include" }])?;
        capture_task(browser, "draft-plan")?;
        browser.click("Add to the draft")?;
        browser.see(&["Nothing of this is applied yet", &format!("Start {name}")])?;
    }
    capture_task(browser, "draft")?;
    browser.click_near("in standby", "Remove")?;
    browser.wait("the removal", "!document.body.innerText.includes('pcs node standby')", &[])?;
    ensure(epoch()? == before.to_string(), || "the draft has changed the cluster".to_owned())?;

    browser.apply_and_close()?;
    browser.see(&["2 of 2 nodes online", "second"])?;
    ensure(!browser.text()?.contains("Your draft"), || "the draft has remained".to_owned())?;
    ensure(epoch()? == (before + 1).to_string(), || "it was not one commit".to_owned())?;
    let home = world.wait_started(0, "first")?;
    world.wait_started_on(0, "second", home)
}
