//! Screenshots of every screen at two widths and in both themes, for judging the look of the page.
//!
//! The files are named `SITUATION-SCREEN-WIDTH-THEME.png`. Each screen also gets the usual checks.

use std::path::PathBuf;

use super::browser::{Browser, Display, origin};
use super::{perform, shop};
use crate::balancer::{serve, stop_server};
use crate::scenario::{Scenario, scenario};
use crate::sites::fixture;
use crate::world::{TestResult, World};

pub(super) const TESTS: &[Scenario] = &[
    scenario("screenshots_healthy", || {
        World::with_fencing(3, |world| perform(world, &[("healthy", healthy)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_failure", || {
        World::with_fencing(3, |world| perform(world, &[("failure", failure)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_empty", || {
        World::with_hosts(2, 1, |world| perform(world, &[("empty", empty)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_sites", || {
        World::with_hosts(fixture::HOSTS, 1, |world| perform(world, &[("sites", sites)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_device", || {
        World::with_fencing(2, |world| perform(world, &[("device", quorum_device)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_storage", || {
        World::with_fencing(3, |world| perform(world, &[("storage", shared_storage)]))
    })
    .needs(super::BROWSING),
    scenario("screenshots_arbitrator", || {
        World::with_hosts(3, 1, |world| {
            world.cluster.set_up_with("mycluster", 2, "")?;
            world.run_ok(0, "pcs cluster start --all --wait=60")?;
            perform(world, &[("arbitrator", arbitrator)])
        })
    })
    .needs(super::BROWSING),
    scenario("screenshots_remote", || {
        World::with_hosts(4, 1, |world| {
            crate::remote_status::set_up(world)?;
            perform(world, &[("remote", remote_nodes)])
        })
    })
    .needs(super::BROWSING),
    scenario("screenshots_large", || {
        World::with_fencing(16, |world| perform(world, &[("large", large)]))
    })
    .needs(super::BROWSING),
];

/// The screens that every cluster has, each with its path.
const SCREENS: &[(&str, &str)] = &[
    ("overview", "/"),
    ("resources", "/resources"),
    ("node", "/nodes/ser2"),
    ("node-loss", "/nodes/ser1/loss"),
    ("balancers", "/balancers"),
    ("fencing", "/fencing"),
    ("history", "/history"),
    ("history-changes", "/history/changes"),
    ("cluster", "/cluster"),
    ("drills", "/cluster/drills"),
    ("properties", "/cluster/properties"),
    ("constraints", "/cluster/constraints"),
    ("alerts", "/cluster/alerts"),
    ("access", "/cluster/access"),
    ("configuration", "/cluster/configuration"),
];

/// The screens of the resources of [`create_shop`].
const RESOURCE_SCREENS: &[(&str, &str)] = &[
    ("resource", "/resources/web"),
    ("resource-chain", "/resources/queue"),
    ("resource-group", "/resources/shop"),
    ("resource-clone", "/resources/cache-clone"),
];

/// The screens that look the same in every situation.
const FORMS: &[(&str, &str)] = &[
    ("agents", "/agents"),
    ("fence-agents", "/agents?fencing=true"),
    ("form-create", "/forms/create?agent=ocf:heartbeat:IPaddr2"),
    ("form-settings", "/forms/settings?resource=address"),
    ("form-operations", "/forms/operations?resource=web"),
    ("form-meta", "/forms/meta?resource=web"),
    ("form-move", "/forms/move?resource=db"),
    ("form-ban", "/forms/ban?resource=db"),
    ("form-clone", "/forms/clone?resource=report"),
    ("form-group", "/forms/group?resource=report"),
    ("form-group-order", "/forms/group-order?resource=shop"),
    ("form-service", "/forms/service?agent=stonith:fence_lab"),
    ("form-ticket", "/forms/ticket?resource=db"),
    ("form-weight", "/forms/weight?director=front&server=172.25.0.1:8080"),
    ("form-add-remote", "/forms/add-remote"),
    ("form-add-guest", "/forms/add-guest"),
    ("form-add-link", "/forms/add-link"),
    ("form-quorum-device", "/forms/quorum-device"),
    ("form-edit-alert", "/forms/edit-alert?alert=log"),
    ("form-edit-recipient", "/forms/edit-recipient?recipient=log-recipient"),
    ("form-location", "/forms/location?resource=db"),
    ("form-colocation", "/forms/colocation?resource=db"),
    ("form-order", "/forms/order?resource=db"),
    ("form-set", "/forms/set"),
    ("form-balancer", "/forms/balancer"),
    ("form-server", "/forms/server?director=front"),
    ("form-fence-level", "/forms/fence-level"),
    ("form-sbd", "/forms/sbd"),
    ("form-add-node", "/forms/add-node"),
    ("form-alert", "/forms/alert"),
    ("form-tag", "/forms/tag"),
    ("form-role", "/forms/role"),
    ("form-apply", "/forms/apply"),
];

/// Returns the directory for the screenshots, if `SYSTOLE_SCREENSHOTS` asks for them.
pub(super) fn directory() -> Option<PathBuf> {
    std::env::var_os("SYSTOLE_SCREENSHOTS").map(PathBuf::from)
}

/// Saves the current screen on all displays.
fn capture(browser: &mut Browser, situation: &str, screen: &str) -> TestResult {
    let directory = directory().unwrap_or_default();
    std::fs::create_dir_all(&directory)?;
    for display in Display::ALL {
        browser.set_display(display)?;
        browser.check()?;
        let name = format!("{situation}-{screen}-{}-{}.png", display.width, display.theme);
        browser.save_screenshot(&directory.join(name))?;
    }
    Ok(())
}

/// Saves the current screen of a task, if screenshots were requested.
pub(super) fn capture_task(browser: &mut Browser, screen: &str) -> TestResult {
    let display = browser.display;
    directory().map_or(Ok(()), |_| capture(browser, "task", screen))?;
    browser.set_display(display)
}

fn capture_all(browser: &mut Browser, situation: &str, screens: &[(&str, &str)]) -> TestResult {
    screens.iter().try_for_each(|(screen, path)| {
        browser.open(path)?;
        capture(browser, situation, screen)
    })
}

/// Saves the screens of a running cluster, a past moment, and the plan of a standby.
fn capture_cluster(browser: &mut Browser, situation: &str, node: &str) -> TestResult {
    capture_all(browser, situation, SCREENS)?;
    browser.open("/history/changes")?;
    let links = "['/history/moment', '/history/changes/'].map(path => visible(`main a[href^='${path}']`)[0]?.getAttribute('href'))";
    let links = super::audit::strings(&browser.evaluate(links, &[])?);
    for (screen, path) in ["history-moment", "history-difference"].into_iter().zip(&links) {
        capture_all(browser, situation, &[(screen, path)])?;
    }
    browser.open(&format!("/nodes/{node}"))?;
    browser.click("Standby")?;
    capture(browser, situation, "plan")
}

fn quorum_device(world: &mut World, browser: &mut Browser) -> TestResult {
    let device = lab::qnetd::Qnetd::boot(&mut world.cluster)?;
    device.add_to(&world.cluster, "algorithm=ffsplit heuristics mode=on exec_disk=/bin/true")?;
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy --wait=60")?;
    capture_all(browser, "device", &[("overview", "/")])?;
    device.must(&world.cluster, "pcs qdevice kill net")?;
    world.until_output(0, "pcs status", &["gives no vote"])?;
    capture_all(browser, "device-away", &[("overview", "/"), ("node-loss", "/nodes/ser1/loss")])
}

/// Saves the screens of a lockspace that waits for a fencing.
fn shared_storage(world: &mut World, browser: &mut Browser) -> TestResult {
    crate::lockspaces::mount(world)?;
    world.power.set_broken(true)?;
    world.crash(2)?;
    world.until_output(0, "pcs status", &["its fencing has failed"])?;
    capture_all(browser, "storage", &[("overview", "/"), ("resource", "/resources/fs")])
}

/// Adds an arbitrator with the form, and saves the screens that show it.
fn arbitrator(world: &mut World, browser: &mut Browser) -> TestResult {
    world.run_ok(0, "pcs stonith create power fence_lab pcmk_host_list=ser1,ser2")?;
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy --wait=60")?;
    browser.open("/forms/add-node")?;
    browser.fill("The new machine", "ser3")?;
    browser.fill("Password of hacluster", lab::cluster::PASSWORD)?;
    browser.choose("Add it as an arbitrator")?;
    capture(browser, "arbitrator", "form")?;
    browser.click("Show the plan")?;
    browser.see(&["Add the arbitrator ser3"])?;
    browser.apply()?;
    world.until_output(0, "pcs status", &["Arbitrator ser3: online"])?;
    let screens = [("overview", "/"), ("node", "/nodes/ser3"), ("cluster", "/cluster")];
    capture_all(browser, "arbitrator", &screens)
}

/// Saves the screens of a remote node and a guest, then of more nodes than fit into cards.
fn remote_nodes(world: &mut World, browser: &mut Browser) -> TestResult {
    let screens = [("overview", "/"), ("node", "/nodes/ser4"), ("guest", "/nodes/inner")];
    capture_all(browser, "remote", &screens)?;
    let create = "pcs resource create far$n ocf:pacemaker:remote --disabled --force";
    world.run_ok(0, &format!("for n in $(seq 10); do {create}; done"))?;
    world.crash(3)?;
    world.until_output(0, "pcs status", &["ser4 was fenced"])?;
    capture_all(browser, "remote-many", &screens[..2])
}

/// Saves the screens of the site that holds a ticket, and of the passive one.
fn sites(world: &mut World, browser: &mut Browser) -> TestResult {
    fixture::set_up(world)?;
    for (situation, host) in [("sites-active", 0), ("sites-passive", 2)] {
        browser.visit(world, host)?;
        capture_all(browser, situation, &[("overview", "/"), ("resource", "/resources/web")])?;
    }
    Ok(())
}

/// Configures the shop with a promotable clone and a load balancer.
fn create_shop(world: &World) -> TestResult {
    shop::create(world)?;
    for host in [0, 2] {
        serve(world, host, 8080, world.name(host))?;
    }
    for line in [
        "pcs resource create cache ocf:pacemaker:Stateful promotable",
        "pcs director create front 172.25.0.100:80 server=172.25.0.1:8080 server=172.25.0.3:8080 check=http:/",
        "pcs constraint location db prefers ser2",
        // One change, because an alert without a recipient fails.
        "pcs cluster cib /run/alert.xml && pcs -f /run/alert.xml alert create id=log path=systole:file",
        "pcs -f /run/alert.xml alert recipient add log value=/tmp/cluster-events",
        "pcs cluster cib-push /run/alert.xml --config",
    ] {
        world.run_ok(0, line)?;
    }
    world.wait_started_on(0, "db", 1)?;
    shop::wait_until_all_run(world)
}

fn healthy(world: &mut World, browser: &mut Browser) -> TestResult {
    create_shop(world)?;
    capture_cluster(browser, "healthy", "ser2")?;
    capture_all(browser, "healthy", RESOURCE_SCREENS)?;
    capture_all(browser, "healthy", FORMS)?;
    browser.open("/resources/report")?;
    browser.click("Restart")?;
    browser.apply()?;
    capture(browser, "healthy", "done")
}

fn failure(world: &mut World, browser: &mut Browser) -> TestResult {
    create_shop(world)?;
    world.run_ok(0, "pcs resource meta web migration-threshold=1")?;
    world.run_ok(0, "pcs constraint location front avoids ser2")?;
    world.run_ok(0, "pcs resource disable queue --wait")?;
    let home = world.wait_started(0, "web")?;
    world.run_ok(home, "rm /run/test-web")?;
    world.wait_moved(0, "web", home)?;
    stop_server(world, 2, 8080)?;
    world.until_output(0, "pcs director status", &["refuses connections"])?;
    world.power.set_broken(true)?;
    world.crash(1)?;
    browser.see(&["the power switch does not answer"])?;

    capture_cluster(browser, "failure", "ser3")?;
    capture_all(browser, "failure", RESOURCE_SCREENS)?;
    capture_all(browser, "failure", &[("resource-waiting", "/resources/db")])?;
    browser.open("/forms/create?agent=ocf:heartbeat:IPaddr2")?;
    browser.fill("Name", "mail-ip")?;
    browser.fill("ip", "172.25.0.91")?;
    browser.fill("Monitor interval", "often")?;
    browser.click("Show the plan")?;
    capture(browser, "failure", "form-error")?;
    browser.open("/")?;
    browser.click("I made sure it is off")?;
    capture(browser, "failure", "plan-confirm")?;
    browser.click("Cancel")?;
    browser.audit.expect_failure(&origin(world, 0), "net::ERR_");
    world.crash(0)?;
    browser.see(&["ser1 does not respond"])?;
    capture(browser, "failure", "stale")
}

fn empty(world: &mut World, browser: &mut Browser) -> TestResult {
    let screens = [
        ("login", "/login"),
        ("start", "/"),
        ("form-cluster", "/forms/cluster"),
        ("form-import", "/forms/import"),
        ("setup-machines", "/setup/balancer"),
    ];
    capture_all(browser, "no-cluster", &screens)?;
    browser.fill("The other machine", "ser2")?;
    browser.fill("Password of hacluster", lab::cluster::PASSWORD)?;
    browser.click("Next")?;
    capture(browser, "no-cluster", "setup-service")?;
    browser.fill("Address for the clients", "172.25.0.100")?;
    browser.fill("Servers", "172.25.0.254")?;
    browser.choose("No fencing for now: both machines may then take the address")?;
    browser.click("Check")?;
    capture(browser, "no-cluster", "setup-check")?;

    world.cluster.set_up("mycluster")?;
    capture_all(browser, "empty", &[("stopped", "/")])?;
    world.cluster.start_all()?;
    world.wait_online(0, 2)?;
    capture_cluster(browser, "empty", "ser2")
}

fn large(world: &mut World, browser: &mut Browser) -> TestResult {
    // Sixteen nodes on one machine would miss a token of one second while they start resources.
    world.run_ok(0, "pcs cluster config update totem token=20000")?;
    shop::add_many(world, 1000, 990)?;
    world.run_ok(0, "crm_resource --wait --timeout 600s")?;
    for number in 1..6 {
        let (first, then) = (shop::long_name(number / 2), shop::long_name(number));
        world.run_ok(0, &format!("pcs constraint order {first} then {then}"))?;
    }
    world.run_ok(0, "crm_resource --wait --timeout 600s")?;
    capture_cluster(browser, "large", "ser2")?;
    let name = shop::long_name(1);
    let (resource, form) =
        (format!("/resources/{name}"), format!("/forms/colocation?resource={name}"));
    capture_all(browser, "large", &[("resource", &resource), ("form-colocation", &form)])
}
