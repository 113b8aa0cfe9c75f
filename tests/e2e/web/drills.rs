//! Tasks that read the results of a drill, and watch and abort a rolling restart.

use serde_json::json;

use super::browser::{Browser, Display};
use super::screenshots::capture_task;
use crate::https::ApiClient;
use crate::json::ensure_fits;
use crate::problems::{DOCTOR, Kind};
use crate::world::{TestResult, World, ensure};

/// A hook that waits for a file, and then fails with markup in its output.
const HOOK: &str = "#!/bin/sh
while [ ! -e /run/hook-may-end ]; do sleep 0.1; done
echo 'E: <b>no mirror</b> responds'
exit 100";

/// Sees a proof appear and become outdated, on the page, in doctor, in the API and in the metrics.
pub(super) fn read_the_proofs_of_a_drill(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.click("Cluster")?;
    browser.click_near("no drill has proved the failover", "Show the drills")?;
    browser.see(&["This cluster has had no drill", "pcs cluster drill --fence"])?;
    browser.see_together(&["Failover of shop", "not proved"])?;
    capture_task(browser, "drills-none")?;

    world.run_ok(0, "pcs cluster drill shop db --yes")?;
    browser.see(&["The drill was completed", "No findings", "Longest outages"])?;
    browser.see_together(&["Move shop back to", "done", "shop was down for"])?;
    browser.see_together(&["Failover of shop", "proved at"])?;
    world.expect_reported(1, DOCTOR, Kind::Proved, &["shop", "db"])?;
    world.expect_reported(1, DOCTOR, Kind::NotProved, &["report"])?;

    world.run_ok(0, "pcs resource update web op start timeout=77s")?;
    browser.see_together(&[
        "Failover of shop",
        "outdated",
        "the configuration has changed since",
    ])?;
    capture_task(browser, "drills-done")?;
    world.expect_reported(1, DOCTOR, Kind::NotProved, &["shop"])?;
    let client = ApiClient::log_in(world, 1, "hacluster")?;
    let proofs = json!([{"name": "shop", "state": "outdated"}, {"name": "db", "state": "current"}]);
    let record = json!({"runs": [{"kind": "drill", "state": "done"}], "proofs": proofs});
    ensure_fits(&client.get("procedures")?.json, &record)?;
    let metrics = client.get("/metrics")?.text;
    let series = r#"systole_proof_current{ability="failover",name="db"} 1"#;
    ensure(metrics.contains(series), || metrics.clone())?;

    browser.open("/resources/web")?;
    browser.see_together(&["The failover of shop:", "outdated"])?;
    capture_task(browser, "drills-resource")?;
    browser.open("/nodes/ser2")?;
    browser.see_together(&["The fencing of ser2:", "not proved"])?;
    browser.open("/fencing")?;
    browser.see_together(&["ser2", "power", "not proved"])?;
    capture_task(browser, "drills-fencing")
}

/// Watches a rolling restart until its hook fails, and aborts it by keyboard on a phone.
pub(super) fn watch_and_abort_a_rolling_restart(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    for host in 0..2 {
        world.install(host, "/etc/systole/hooks/patch", HOOK)?;
    }
    world.until_idle(0)?;
    world.run_ok(
        0,
        "setsid -f pcs cluster rolling-restart ser2 --hook patch --yes >/run/restart.log 2>&1",
    )?;
    browser.click_near("a rolling restart is at step 1", "Show the run")?;
    browser.see_together(&["Empty ser2", "in progress", "running the hook on ser2"])?;
    capture_task(browser, "drills-running")?;

    world.run_ok(1, "touch /run/hook-may-end")?;
    browser.see(&[
        "The rolling restart stopped at step 1",
        "E: <b>no mirror</b> responds",
        "--resume",
    ])?;
    capture_task(browser, "drills-stopped")?;

    browser.set_display(Display::PHONE)?;
    browser.uses_keyboard = true;
    browser.click("Abort")?;
    browser.see(&["cannot be resumed", "pcs cluster rolling-restart --abort"])?;
    capture_task(browser, "drills-abort")?;
    world.expect_json(0, "pcs cluster rolling-restart --report", &json!({"state": "stopped"}))?;
    browser.click("Apply")?;
    browser
        .see(&["The rolling restart was aborted", "no constraint or standby of the run remains"])?;
    browser.uses_keyboard = false;
    browser.set_display(Display::DESKTOP)?;
    let configuration = world.run_ok(0, "cibadmin -Q --scope configuration")?.stdout;
    ensure(!configuration.contains("standby"), || configuration.clone())
}
