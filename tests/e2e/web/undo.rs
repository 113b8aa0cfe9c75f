//! Tasks that reverse a change.

use super::browser::Browser;
use crate::world::{TestResult, World, ensure};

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
