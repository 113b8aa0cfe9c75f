//! The services and the assertions that the scenarios share.

use serde_json::{Value, json};

use crate::json::ensure_fits;
use crate::world::{TestResult, World, ensure};

pub(super) const DRILL: &str = "pcs cluster drill";
pub(super) const RESTART: &str = "pcs cluster rolling-restart";

/// Creates a promotable database on all nodes, and the service `app` beside its primary.
pub(super) fn create_database(world: &World) -> TestResult {
    for line in [
        "pcs resource defaults update resource-stickiness=100",
        "pcs resource create db ocf:pacemaker:Stateful promotable",
        "pcs resource create app ocf:test:journal --disabled",
        "pcs constraint colocation add app with Promoted db-clone",
        "pcs resource enable app",
    ] {
        world.run_ok(0, line)?;
    }
    world.wait_started(0, "app")?;
    world.until_idle(0)
}

pub(super) fn configuration(world: &World, number: usize) -> TestResult<String> {
    Ok(world.run_ok(number, "cibadmin -Q --scope configuration")?.stdout)
}

pub(super) fn expect_configuration(world: &World, number: usize, expected: &str) -> TestResult {
    let actual = configuration(world, number)?;
    ensure(actual == expected, || format!("the configuration is\n{actual}\nand not\n{expected}"))
}

/// Runs a procedure that must fail, and checks its report.
pub(super) fn expect_report(
    world: &World,
    number: usize,
    line: &str,
    pattern: &Value,
) -> TestResult<Value> {
    let output =
        world.expect_failure(number, &format!("{line} --yes --output-format=json"), &[])?;
    let report = serde_json::from_str(&output.stdout).map_err(|_| output.combined())?;
    ensure_fits(&report, pattern)?;
    Ok(report)
}

/// Begins a procedure in the background, and waits until the cluster has it.
pub(super) fn begin(world: &World, number: usize, command: &str, options: &str) -> TestResult {
    let line = format!("setsid {command} {options} --yes > /run/procedure.log 2>&1 < /dev/null &");
    world.run_ok(number, &line)?;
    let says = |text: &str| ["\n[", "Error"].iter().any(|word| text.contains(word));
    world
        .until(number, "cat /run/procedure.log", "the first step", |output| says(&output.stdout))?;
    world.run_ok(number, "! grep Error /run/procedure.log").map(drop)
}

/// Waits until the report fits `pattern` on any host that is up, because each may reboot.
pub(super) fn until_report(
    world: &World,
    first: usize,
    command: &str,
    pattern: &Value,
) -> TestResult<Value> {
    let (mut report, mut number) = (Value::Null, first);
    let line = format!("{command} --report --output-format=json");
    let waited = world.wait("the report", || {
        let read = world
            .run(number, &line)
            .ok()
            .and_then(|output| serde_json::from_str(&output.stdout).ok());
        match read {
            Some(value) => report = value,
            None => number = (number + 1) % world.count(),
        }
        Ok(crate::json::fits(&report, pattern))
    });
    waited.or_else(|_| ensure_fits(&report, pattern))?;
    Ok(report)
}

/// Follows a run step by step, so that each has the whole time limit. Returns its final report.
pub(super) fn until_end(world: &World, command: &str) -> TestResult<Value> {
    let line = format!("{command} --report --output-format=json");
    let (mut report, mut number) = (json!({"state": "running"}), 0);
    while ["running", "stopping", "aborting"].iter().any(|state| report["state"] == *state) {
        let progress = |one: &Value| {
            (
                one["state"] != "running",
                one["end_time"].is_string(),
                one["step"].as_u64().unwrap_or(0),
            )
        };
        let before = progress(&report);
        let waited = world.wait("the next step", || {
            number = (number + 1) % world.count();
            let output = world.run(number, &line).ok();
            let read: Option<Value> =
                output.and_then(|output| serde_json::from_str(&output.stdout).ok());
            let next = read.filter(|one| progress(one) > before);
            Ok(next.map(|next| report = next).is_some())
        });
        waited.map_err(|error| format!("{}\nafter {report}", error.0))?;
    }
    Ok(report)
}
