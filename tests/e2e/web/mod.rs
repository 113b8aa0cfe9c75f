//! Tests of the web page in a headless Chromium. Each scenario is a series of tasks that a user
//! does on a real cluster.

mod audit;
mod balancing;
mod browser;
mod changes;
mod diagnosis;
mod draft;
mod drills;
mod driver;
mod failures;
mod forms;
mod screenshots;
mod security;
mod setup;
mod shop;
mod undo;
mod usability;

use std::sync::{Mutex, MutexGuard, PoisonError};

use browser::Browser;

use crate::needs::{NFTABLES, Need, PYTHON, QNETD, RESOURCE_AGENTS};
use crate::scenario::{Scenario, scenario};
use crate::sites::fixture;
use crate::world::{TestError, TestResult, World, ensure};

/// Something that a user does in the browser, with its name.
type Task = (&'static str, fn(&mut World, &mut Browser) -> TestResult);

macro_rules! tasks {
    ($($task:path),+ $(,)?) => { &[$((stringify!($task), $task)),+] };
}

/// The agent `Filesystem` refuses to work without this program.
const MODPROBE: Need = Need::File("/usr/sbin/modprobe", "kmod");

pub(crate) const TESTS: &[Scenario] = &[
    scenario("in_a_browser_a_balanced_pair_is_set_up_and_operated", || {
        let tasks: &[Task] =
            tasks![balancing::set_up_a_balanced_pair, balancing::drain_and_lose_a_server];
        World::with_hosts(4, 1, |world| perform(world, tasks))
    })
    .needs(BROWSING),
    scenario("in_a_browser_a_setup_is_repeated_a_node_is_added_and_a_file_is_imported", || {
        let tasks: &[Task] =
            tasks![setup::repeat_a_failed_setup, setup::add_a_node, setup::import_an_old_file];
        World::with_hosts(3, 1, |world| perform(world, tasks))
    })
    .needs(BROWSING),
    scenario("in_a_browser_a_service_is_built_and_its_cluster_extended", || {
        let tasks: &[Task] = tasks![
            forms::set_up_a_cluster,
            forms::set_up_a_service,
            forms::arrange_a_group,
            forms::change_a_weight,
            forms::edit_an_alert_and_a_role,
            forms::add_a_link,
            forms::add_and_remove_remote_nodes,
            forms::add_and_remove_a_quorum_device,
            forms::stop_all_nodes,
        ];
        World::with_hosts(3, 2, |world| perform(world, tasks))
    })
    .needs(&[CHROMIUM, CHROMEDRIVER, NFTABLES, AXE, QNETD, RESOURCE_AGENTS, MODPROBE]),
    scenario("in_a_browser_a_ticket_is_granted_and_revoked", || {
        World::with_hosts(fixture::HOSTS, 1, |world| {
            fixture::set_up(world)?;
            perform(world, tasks![forms::use_a_ticket])
        })
    })
    .needs(&[CHROMIUM, CHROMEDRIVER, NFTABLES, PYTHON, AXE, fixture::BOOTH, RESOURCE_AGENTS]),
    scenario("in_a_browser_a_cluster_is_understood_and_changed", || {
        in_a_shop(
            3,
            tasks![
                diagnosis::see_what_runs_where,
                diagnosis::repair_the_first_cause,
                changes::put_a_node_in_standby,
                changes::create_an_address_and_a_service,
                diagnosis::find_out_why_a_resource_moved,
                undo::undo_a_finished_change,
                undo::undo_in_the_history,
            ],
        )
    })
    .needs(BROWSING),
    scenario("in_a_browser_edits_are_drafted_and_the_output_of_a_failure_is_read", || {
        in_a_shop(2, tasks![draft::apply_a_draft, failures::read_the_output_of_a_failure])
    })
    .needs(BROWSING),
    scenario("in_a_browser_a_drill_is_read_and_a_rolling_restart_is_aborted", || {
        in_a_shop(
            2,
            tasks![drills::read_the_proofs_of_a_drill, drills::watch_and_abort_a_rolling_restart],
        )
    })
    .needs(BROWSING),
    scenario("in_a_browser_keyboards_and_phones_work_and_lost_nodes_are_shown", || {
        in_a_shop(
            3,
            tasks![
                usability::work_by_keyboard_and_on_a_phone,
                failures::watch_nodes_lose_power,
                failures::confirm_a_node_off,
            ],
        )
    })
    .needs(BROWSING),
    scenario("in_a_browser_a_pair_keeps_secrets_and_its_survivor_is_usable", || {
        in_a_shop(
            2,
            tasks![
                security::add_a_fence_device_with_a_password,
                security::work_as_a_restricted_user,
                failures::confirm_a_node_off,
                usability::load_a_thousand_resources,
            ],
        )
    })
    .needs(BROWSING),
];

/// Returns the scenarios that make screenshots, or none if no screenshots were requested.
pub(crate) fn screenshot_tests() -> &'static [Scenario] {
    if screenshots::directory().is_some() { screenshots::TESTS } else { &[] }
}

fn uses_browser(test: &str) -> bool {
    TESTS.iter().chain(screenshots::TESTS).any(|scenario| scenario.name == test)
}

/// If a test uses a browser, waits until no other such test runs. Several browsers at once would
/// starve the nodes of a small machine.
pub(crate) fn take_turn(test: &str) -> Option<MutexGuard<'static, ()>> {
    static BROWSER: Mutex<()> = Mutex::new(());
    uses_browser(test).then(|| BROWSER.lock().unwrap_or_else(PoisonError::into_inner))
}

const CHROMIUM: Need = Need::Program("chromium", "chromium");
const CHROMEDRIVER: Need = Need::Program("chromedriver", "chromium-driver");

const BROWSING: &[Need] = &[CHROMIUM, CHROMEDRIVER, NFTABLES, PYTHON, AXE];

const AXE: Need = Need::Check(|| {
    audit::axe_path().is_none().then(|| {
        "SYSTOLE_AXE does not name the file axe.min.js; to get it: npm install axe-core".to_owned()
    })
});

fn in_a_shop(nodes: u8, tasks: &[Task]) -> TestResult {
    World::with_fencing(nodes, |world| {
        shop::create(world)?;
        perform(world, tasks)
    })
}

/// Performs tasks in one browser. A task that cannot be finished ends the scenario. Faults that
/// the checks of the screens find are collected, and reported at the end.
fn perform(world: &mut World, tasks: &[Task]) -> TestResult {
    let mut browser = Browser::start()?;
    let mut failures = Vec::new();
    let selection = std::env::var("SYSTOLE_TASKS").unwrap_or_default();
    let is_selected = |name: &str| selection.split(',').any(|part| name.contains(part));
    for (name, task) in tasks.iter().filter(|(name, _)| is_selected(name)) {
        let result = browser.visit(world, 0).and_then(|()| task(world, &mut browser));
        if let Err(TestError(faults)) = browser.audit.verdict() {
            failures.push(format!("the screens of {name} have faults:\n{faults}"));
        }
        if let Err(TestError(error)) = result {
            failures.push(format!("{}\n{name} failed: {error}", describe_screen(&browser)));
            break;
        }
    }
    ensure(failures.is_empty(), || failures.join("\n\n"))
}

/// Saves a screenshot for the report of a failure, and returns the text of the page.
fn describe_screen(browser: &Browser) -> String {
    let path = lab::enter::directory().join("failure.png");
    match browser.save_screenshot(&path).and_then(|()| browser.text()) {
        Ok(text) => format!("--- the page, also in {}\n{text:.4000}", path.display()),
        Err(TestError(error)) => format!("--- the page cannot be read: {error}"),
    }
}
