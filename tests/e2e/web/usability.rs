//! Tasks with a keyboard only, on a phone, and with a large configuration.

use super::browser::{Browser, Display};
use super::{audit, changes, diagnosis, shop};
use crate::world::{TestResult, World};

/// Repeats three tasks without a mouse and at 390 pixels, each in both themes.
pub(super) fn work_by_keyboard_and_on_a_phone(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    audit::check_the_checks(&browser.driver)?;
    browser.uses_keyboard = true;
    for display in [Display::PHONE, Display::PHONE.dark()] {
        browser.set_display(display)?;
        browser.open("/")?;
        diagnosis::see_what_runs_where(world, browser)?;
        diagnosis::repair_the_first_cause(world, browser)?;
        changes::put_a_node_in_standby(world, browser)?;
    }
    browser.uses_keyboard = false;
    // The remaining tasks of the scenario cover the dark theme on a wide screen.
    browser.set_display(Display::DESKTOP.dark())
}

/// Opens the overview of 1,000 resources in ten tabs, and finds one resource with the filter.
pub(super) fn load_a_thousand_resources(world: &mut World, browser: &mut Browser) -> TestResult {
    // A browser opens six connections to a host, so the last tabs load only if the hidden ones have
    // closed their event streams.
    for _ in 1..10 {
        browser.open_tab()?;
    }
    shop::add_many(world, 1000, 0)?;
    browser.open("/")?;
    browser.see(&["1000 disabled", &shop::long_name(0), &shop::long_name(999)])?;
    browser.fill("Filter resources", "0777")?;
    browser.wait("one row", "visible('#resources tbody tr').length === 1", &[])?;
    browser.set_display(Display::PHONE)?;
    browser.see_together(&[&shop::long_name(777), "disabled"])
}
