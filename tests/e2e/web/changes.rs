//! Tasks that compare a plan with what the cluster then does.

use std::collections::BTreeMap;

use super::browser::Browser;
use super::shop;
use crate::world::{TestResult, World, ensure};

/// Puts the node of `web` in standby, while another administrator adds a resource there.
pub(super) fn put_a_node_in_standby(world: &mut World, browser: &mut Browser) -> TestResult {
    let home = world.wait_started(0, "web")?;
    let node = world.name(home);
    browser.see_on_node(node, "web")?;
    browser.click_near(node, "Standby")?;
    browser.see_together(&["Move web", &format!("{node} →"), "about"])?;
    browser.see(&[&format!("pcs node standby {node}")])?;

    world.run_ok(0, "pcs resource create late ocf:test:journal --disabled")?;
    world.run_ok(0, &format!("pcs constraint location late prefers {node}"))?;
    world.run_ok(0, "pcs resource enable late --wait")?;
    world.wait_started_on(0, "late", home)?;
    let before = placement(world)?;
    browser.click("Apply")?;
    browser.see(&["The configuration has changed in the meantime", "Move late"])?;
    let standby = world.run_ok(0, "cibadmin -Q --scope nodes")?.stdout;
    ensure(!standby.contains("\"standby\""), || {
        format!("an outdated plan was applied:\n{standby}")
    })?;

    let mut planned = before.clone();
    for row in browser.texts("tbody tr")? {
        let words: Vec<&str> = row.split_whitespace().collect();
        match words.as_slice() {
            ["Move", resource, _, "→", target, ..] => {
                planned.insert((*resource).to_owned(), (*target).to_owned());
            }
            ["Restart", ..] => {}
            _ => return crate::world::fail_test(format!("the plan has an unexpected row: {row}")),
        }
    }
    browser.apply_and_close()?;
    browser.see_together(&[node, "standby", "No resource runs here"])?;
    world.until_idle(0)?;
    let actual = placement(world)?;
    ensure(actual == planned, || {
        format!("the plan was {planned:?}, but the result is {actual:?}")
    })?;

    browser.click_near(node, "End standby")?;
    browser.apply_and_close()?;
    world.wait_started_on(0, "late", home)?;
    world.run_ok(0, "pcs resource delete late")?;
    world.until_idle(0)?;
    world.check_never_active_twice()
}

/// Returns the node of each resource.
fn placement(world: &World) -> TestResult<BTreeMap<String, String>> {
    let node = |id: &str| Ok((id.to_owned(), world.name(world.wait_started(0, id)?).to_owned()));
    shop::RESOURCES.into_iter().chain(["power", "late"]).map(node).collect()
}

/// Creates two resources that run together and in order, and repeats the commands in a shell.
pub(super) fn create_an_address_and_a_service(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    let mut commands = Vec::new();
    let mut confirm = |browser: &mut Browser| {
        browser.click("Show the plan")?;
        commands.push(browser.commands()?);
        browser.apply_and_close()
    };
    choose_agent(browser, "address", "IPaddr2")?;
    browser.fill("Name", "mail-ip")?;
    browser.fill("ip", "172.25.0.91")?;
    browser.fill("Monitor interval", "often")?;
    browser.click("Show the plan")?;
    let is_marked = "field('Monitor interval').ariaInvalid === 'true' && !field('ip').ariaInvalid";
    browser.wait("a mark at the wrong field", is_marked, &[])?;
    let kept = browser
        .evaluate("['Name', 'ip', 'Monitor interval'].map(one => field(one).value).join()", &[])?;
    ensure(kept == "mail-ip,172.25.0.91,often", || format!("the fields now contain {kept}"))?;
    browser.fill("Monitor interval", "20s")?;
    confirm(browser)?;

    choose_agent(browser, "journal", "journal")?;
    browser.fill("Name", "mail")?;
    browser.fill("Runs with and starts after", "mail-ip")?;
    confirm(browser)?;
    browser.click_near("Operations", "Edit")?;
    browser.fill("Interval", "7s")?;
    confirm(browser)?;
    browser.see_together(&["monitor", "7s"])?;

    let home = world.wait_started(0, "mail-ip")?;
    world.wait_started_on(0, "mail", home)?;
    world.expect_output(home, "ip address", &["172.25.0.91"])?;
    let constraints = [
        "start resource 'mail-ip' then start resource 'mail'",
        "resource 'mail' with resource 'mail-ip'",
    ];
    world.expect_output(0, "pcs constraint", &constraints)?;
    world.expect_output(0, "pcs resource config mail", &["interval=7s"])?;

    let configuration =
        || world.run_ok(0, "cibadmin -Q --scope configuration").map(|one| one.stdout);
    let from_page = configuration()?;
    // The page of a deleted resource would log an error when it reloads.
    browser.open("/")?;
    world.run_ok(0, "pcs resource delete mail && pcs resource delete mail-ip")?;
    let script = commands.join("\n");
    world.run_ok(0, &format!("set -e\n{script}"))?;
    let from_shell = configuration()?;
    ensure(from_page == from_shell, || {
        format!("the page configured\n{from_page}\nbut\n{script}\nconfigures\n{from_shell}")
    })?;
    world.until_idle(0)
}

pub(super) fn choose_agent(browser: &mut Browser, search: &str, agent: &str) -> TestResult {
    browser.click("Resources")?;
    browser.click("Add a resource")?;
    browser.fill("Search agents", search)?;
    browser.wait("the search to narrow the list", "!control('Filesystem')", &[])?;
    browser.click(agent)
}
