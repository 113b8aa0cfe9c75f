//! End-to-end tests on hosts built from Linux namespaces, with real packets, agents and commands.
//! Each test runs on its own set of hosts, called a lab.
//!
//! The custom harness reports a test as ignored, with the reason, if a privilege or package is
//! missing. `SYSTOLE_NO_SKIPS=1` makes such a test fail instead.
//!
//! `cargo test --test e2e NAME` runs one test. `SYSTOLE_E2E_SHOW=1` prints all commands and their
//! output. A failed test keeps the hosts' disks and prints the end of each log.
//! `SYSTOLE_SCENARIOS` selects `all` scenarios, the few of `smoke`, or `none`.

mod absence;
mod absent_steps;
mod access;
mod actions;
mod alerts;
mod answers;
mod answers_page;
mod api;
mod arbitrator;
mod bad_devices;
mod bad_input;
mod balancer;
mod bundles;
mod clients;
mod clones;
mod commands;
mod crashes;
mod daemons;
mod database;
mod demo;
mod doctor;
mod document_steps;
mod explanations;
mod failures;
mod fence_agents;
mod fencing;
mod fields;
mod half_alive;
mod history;
mod hosts_steps;
mod https;
mod imported;
mod isolation;
mod json;
mod keepalived;
mod key_change;
mod large;
mod lockspaces;
mod maintenance;
mod metrics;
mod migration;
mod needs;
mod on_disk;
mod optimised;
mod outages;
mod own_agents;
mod partition;
mod plans;
mod problems;
mod procedures;
#[path = "../common/program.rs"]
mod program;
mod quorum;
mod quorum_device;
mod random_plans;
mod remote_nodes;
mod remote_status;
mod remote_transitions;
mod remote_watchdog;
mod reported_problems;
mod scenario;
mod shared_disk;
mod sites;
mod splits;
mod status_problems;
mod steps;
mod stopping;
mod tickets;
mod tutorial;
mod tutorial_page;
mod undo;
mod upkeep;
mod watchdog;
mod web;
mod web_access;
mod world;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use libtest_mimic::{Arguments, Completion, Failed, Trial};

use scenario::Scenario;

/// The time after which a test is considered hung. `ROUND_TIME_MAX` is added for each
/// crash-and-reboot round. The tools of NSS alone need minutes in one scenario on a slow machine.
const TEST_TIME_MAX: Duration = Duration::from_secs(900);
const ROUND_TIME_MAX: Duration = Duration::from_secs(20);

/// The replacement of `TEST_TIME_MAX` for a scenario that makes some hundred screenshots, or injects
/// all faults into a cluster of two halves.
const LONG_TIME_MAX: Duration = Duration::from_secs(1800);

/// The command-line option with which this program calls itself to run one test inside new Linux
/// namespaces.
const RUN_TEST_OPTION: &str = "--tell";

/// The number of other tests that finish during one browser test, roughly.
const TESTS_PER_BROWSER_TEST: usize = 8;

/// The largest number of scenarios that run with the unoptimised program, one at a time. For more,
/// it is faster to build an optimised one first.
const UNOPTIMISED_SCENARIOS_MAX: usize = 20;

/// The number of scenarios in the list of the slowest.
const SLOWEST_COUNT: usize = 10;

/// The path of the optimised program, if this run has built one.
static OPTIMISED: OnceLock<String> = OnceLock::new();

/// The results of the scenarios that have run before the others, by name.
static RAN_ALONE: OnceLock<BTreeMap<&str, Result<(), Failed>>> = OnceLock::new();

/// The duration and name of each scenario that has ended.
static TIMES: Mutex<Vec<(Duration, &str)>> = Mutex::new(Vec::new());

fn scenarios() -> Vec<Scenario> {
    let modules = [
        migration::TESTS,
        tutorial::TESTS,
        arbitrator::TESTS,
        clients::TESTS,
        commands::TESTS,
        absent_steps::TESTS,
        document_steps::TESTS,
        hosts_steps::TESTS,
        daemons::TESTS,
        upkeep::TESTS,
        procedures::TESTS,
        clones::TESTS,
        database::TESTS,
        bundles::TESTS,
        demo::TESTS,
        crashes::TESTS,
        failures::TESTS,
        doctor::TESTS,
        key_change::TESTS,
        plans::TESTS,
        fence_agents::TESTS,
        fencing::TESTS,
        remote_nodes::TESTS,
        remote_transitions::TESTS,
        remote_watchdog::TESTS,
        remote_status::TESTS,
        half_alive::TESTS,
        outages::TESTS,
        quorum::TESTS,
        quorum_device::TESTS,
        own_agents::TESTS,
        balancer::TESTS,
        imported::TESTS,
        keepalived::stories(),
        shared_disk::TESTS,
        status_problems::TESTS,
        tickets::TESTS,
        lockspaces::TESTS,
        watchdog::TESTS,
        partition::TESTS,
        sites::TESTS,
        splits::TESTS,
        bad_devices::TESTS,
        reported_problems::TESTS,
        absence::TESTS,
        fields::TESTS,
        isolation::TESTS,
        maintenance::TESTS,
        undo::TESTS,
        large::TESTS,
        // The tests from here on run beside a browser. Add those that measure time further up.
        access::TESTS,
        web_access::TESTS,
        random_plans::TESTS,
        alerts::TESTS,
        api::TESTS,
        actions::TESTS,
        metrics::TESTS,
        answers::TESTS,
        explanations::TESTS,
        answers_page::TESTS,
        tutorial_page::TESTS,
        history::TESTS,
        bad_input::TESTS,
        stopping::TESTS,
        on_disk::TESTS,
    ];
    let mut all: Vec<_> = modules.into_iter().flatten().collect();
    // Only one browser runs at a time, so adjacent browser tests would leave the other threads idle.
    let end = all.len();
    for (index, test) in web::TESTS.iter().rev().enumerate() {
        all.insert(end.saturating_sub((index + 1) * TESTS_PER_BROWSER_TEST), test);
    }
    all.extend(web::screenshot_tests());
    all.into_iter().copied().collect()
}

fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().skip(1).collect();
    if let [word, name] = words.as_slice()
        && word == RUN_TEST_OPTION
    {
        return inside(&name.to_string_lossy());
    }
    run().unwrap_or_else(|error| {
        world::show(&format!("error: {error}"));
        ExitCode::FAILURE
    })
}

fn run() -> Result<ExitCode, String> {
    let mut arguments = Arguments::from_args();
    let no_hosts = needs::missing(needs::HOSTS);
    let (mut trials, mut runnable) = (Vec::new(), Vec::new());
    for scenario in selected_scenarios()? {
        let missing = no_hosts.clone().or_else(|| scenario.missing());
        let can_run = missing.is_none();
        let trial = trial(scenario.name, missing);
        if can_run && !arguments.list && !arguments.is_filtered_out(&trial) {
            runnable.push(scenario);
        }
        trials.push(trial);
    }
    trials.extend(checks_without_hosts());
    // Only the unoptimised profiles have debug assertions.
    let mut is_optimised = std::env::var_os("SYSTOLE_PROGRAM").is_some() || !cfg!(debug_assertions);
    if !is_optimised && runnable.len() > UNOPTIMISED_SCENARIOS_MAX {
        world::show(&format!("building an optimised program for {} scenarios", runnable.len()));
        is_optimised = OPTIMISED.set(optimised::build()?).is_ok();
    }
    // The scenarios mostly wait, but the unoptimised program needs all cores for a single one.
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    arguments.test_threads.get_or_insert(if is_optimised { (2 * cores).min(8) } else { 1 });
    let alone = runnable.iter().filter(|scenario| scenario.runs_alone);
    RAN_ALONE.get_or_init(|| alone.map(|scenario| (scenario.name, timed(scenario.name))).collect());
    let conclusion = libtest_mimic::run(&arguments, trials);
    show_slowest();
    Ok(conclusion.exit_code())
}

fn selected_scenarios() -> Result<Vec<Scenario>, String> {
    match std::env::var("SYSTOLE_SCENARIOS").as_deref() {
        Err(_) | Ok("all") => Ok(scenarios()),
        Ok("smoke") => Ok(scenarios().into_iter().filter(|scenario| scenario.is_smoke).collect()),
        Ok("none") => Ok(Vec::new()),
        Ok(other) => Err(format!("SYSTOLE_SCENARIOS must be all, smoke or none, not '{other}'")),
    }
}

/// Returns the test that runs a scenario, or reports its missing prerequisite.
fn trial(name: &'static str, missing: Option<String>) -> Trial {
    Trial::ignorable_test(name, move || match missing {
        Some(reason) if std::env::var_os("SYSTOLE_NO_SKIPS").is_some() => {
            Err(Failed::from(format!("skipped, and nothing may be skipped here: {reason}")))
        }
        Some(reason) => Ok(Completion::ignored_with(reason)),
        None => {
            let earlier = RAN_ALONE.get().and_then(|results| results.get(name)).cloned();
            earlier.unwrap_or_else(|| timed(name)).map(|()| Completion::Completed)
        }
    })
}

/// Runs a scenario and records its duration.
fn timed(name: &'static str) -> Result<(), Failed> {
    let _turn = web::take_turn(name);
    let began = Instant::now();
    let result = enter(name);
    TIMES.lock().unwrap_or_else(PoisonError::into_inner).push((began.elapsed(), name));
    result
}

/// Prints the slowest scenarios, in the format that `.ci/run` reads for its summary.
fn show_slowest() {
    let mut times = TIMES.lock().unwrap_or_else(PoisonError::into_inner);
    times.sort_unstable();
    for (time, name) in times.iter().rev().take(SLOWEST_COUNT) {
        world::show(&format!("slowest: {:4} s  {name}", time.as_secs()));
    }
}

fn checks_without_hosts() -> [Trial; 4] {
    let check = Trial::test("the_journal_notices_what_is_active_twice", || {
        lab::journal::self_test().map_err(|error| Failed::from(error.to_string()))
    });
    let complete = Trial::test("every_command_of_pcs_has_a_step", || {
        let absent = absent_steps::TABLES;
        let tables =
            [document_steps::TABLES, &[document_steps::DIRECTORS], hosts_steps::TABLES, absent]
                .concat();
        let checked = steps::check_the_check();
        checked
            .and_then(|()| steps::check_complete(&tables, absent))
            .map_err(|error| Failed::from(error.0))
    });
    let documented = Trial::test("differences_from_keepalived_are_documented", || {
        keepalived::check_documentation().map_err(|error| Failed::from(error.0))
    });
    let patterns = Trial::test("a_json_pattern_rejects_missing_parts", || {
        json::check_patterns().map_err(|error| Failed::from(error.0))
    });
    [check, complete, documented, patterns]
}

/// Runs one test in a child process inside new Linux namespaces. The failure message is passed back
/// through a file.
fn enter(name: &str) -> Result<(), Failed> {
    let report =
        std::env::temp_dir().join(format!("systole-e2e-{}-{name}.report", std::process::id()));
    let tested = OPTIMISED.get().cloned().unwrap_or_else(program::path);
    let ended = std::env::current_exe().and_then(|program| {
        std::fs::write(&report, "")?;
        lab::enter::run_inside(
            Path::new("env"),
            &[
                format!("{REPORT}={}", report.display()).into(),
                format!("SYSTOLE_PROGRAM={tested}").into(),
                // Let sbd accept a regular file as a shared disk.
                "SYSTOLE_SBD_FILES=512".into(),
                program.into(),
                RUN_TEST_OPTION.into(),
                name.into(),
            ],
            true,
        )
    });
    let text = std::fs::read_to_string(&report).unwrap_or_default();
    // Ignore a failure to remove the report file, because a leftover in the temporary directory is
    // harmless.
    let _removed = std::fs::remove_file(&report);
    match ended {
        Ok(status) if status.success() => Ok(()),
        Ok(status) if text.is_empty() => Err(Failed::from(format!("the lab ended with {status}"))),
        Ok(_) => Err(Failed::from(text)),
        Err(error) => Err(Failed::from(format!("cannot make the lab: {error}"))),
    }
}

/// The environment variable with the path of the failure report file.
const REPORT: &str = "SYSTOLE_E2E_REPORT";

fn inside(name: &str) -> ExitCode {
    let Some(scenario) = scenarios().into_iter().find(|scenario| scenario.name == name) else {
        return ExitCode::FAILURE;
    };
    let rounds = u32::try_from(crashes::round_count()).unwrap_or(u32::MAX);
    let makes_screenshots = web::screenshot_tests().iter().any(|other| other.name == name);
    let is_long = makes_screenshots
        || random_plans::count() > 100
        || splits::is_complete()
        || outages::is_complete();
    let time = if is_long { LONG_TIME_MAX } else { TEST_TIME_MAX };
    world::start_test_timeout(time.saturating_add(ROUND_TIME_MAX.saturating_mul(rounds)), report);
    match (scenario.function)() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report(&error.0);
            ExitCode::FAILURE
        }
    }
}

fn report(text: &str) {
    if let Some(path) = std::env::var_os(REPORT) {
        // If the write fails, the exit status still indicates the failure.
        let _written = std::fs::write(path, text);
    }
}
