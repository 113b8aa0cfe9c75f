//! Tasks that reverse a change.

use super::browser::Browser;
use crate::world::{TestResult, World, ensure};

/// Puts a node in standby, and takes that back from the dialog of the finished change.
pub(super) fn undo_a_finished_change(world: &mut World, browser: &mut Browser) -> TestResult {
    let read = || world.run_ok(0, "cibadmin -Q --scope configuration").map(|output| output.stdout);
    let (before, node) = (read()?, world.name(world.wait_started(0, "web")?));
    browser.click_near(node, "Standby")?;
    browser.apply()?;
    browser.click("Undo")?;
    browser.see(&["This undoes change", "by hacluster with the web page", "standby"])?;
    browser.apply_and_close()?;
    let after = read()?;
    ensure(after == before, || format!("the configuration was\n{before}\nand is\n{after}"))
}

/// Meets a conflict in the list of changes, and reverses the later change by keyboard.
pub(super) fn undo_in_the_history(world: &mut World, browser: &mut Browser) -> TestResult {
    for option in ["priority=41", "priority=42", "failure-timeout=43"] {
        world.run_ok(0, &format!("pcs resource meta report {option}"))?;
    }
    world.until_output(0, "pcs config checkpoint --full", &["failure-timeout=43"])?;
    browser.open("/history/changes")?;
    browser.click_near("priority=41", "Undo")?;
    browser.see(&["It conflicts with a later change", "priority=42"])?;

    browser.open("/history/changes")?;
    browser.uses_keyboard = true;
    browser.click_near("priority=42", "Before and after")?;
    browser.see(&["A minus marks a removed line"])?;
    browser.click("Undo")?;
    browser.see(&["This undoes change", "pcs config undo"])?;
    browser.apply_and_close()?;
    browser.uses_keyboard = false;
    let left = world.run_ok(0, "pcs resource config report")?.stdout;
    ensure(left.contains("priority=41") && left.contains("failure-timeout=43"), || left.clone())
}
