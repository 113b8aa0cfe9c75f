//! Tasks with the forms that build and extend a cluster. All are done without a mouse.

use lab::cluster::PASSWORD;

use super::browser::{Browser, Display};
use super::screenshots;
use crate::world::{TestResult, World, ensure};

/// Shows the plan of the open form, expects these commands in it, and applies it.
fn submit(browser: &mut Browser, screen: &str, commands: &[&str]) -> TestResult {
    screenshots::capture_task(browser, screen)?;
    browser.click("Show the plan")?;
    browser.see(commands)?;
    browser.apply_and_close()
}

/// Activates the button of a dangerous action, and confirms it with a word.
fn confirm(browser: &mut Browser, button: &str, word: &str) -> TestResult {
    browser.click(button)?;
    browser.fill(&format!("Type {word} to confirm"), word)?;
    browser.apply_and_close()
}

fn add_more(browser: &mut Browser, button: &str) -> TestResult {
    browser.open("/cluster")?;
    browser.click("Add more")?;
    browser.click(button)
}

/// Makes a cluster of the first two hosts, which gets a default stickiness.
pub(super) fn set_up_a_cluster(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.uses_keyboard = true;
    browser.open("/forms/cluster")?;
    browser.fill("The other machine", "172.25.0.2")?;
    browser.fill("Password of hacluster", PASSWORD)?;
    submit(browser, "cluster", &["pcs cluster setup"])?;
    world.wait_online(0, 2)?;
    world.expect_output(0, "pcs resource defaults", &["resource-stickiness=1"]).map(drop)
}

/// Creates a fence device, a file system, an address and a program with one plan.
pub(super) fn set_up_a_service(world: &mut World, browser: &mut Browser) -> TestResult {
    world.run_ok(0, "pcs property set stonith-enabled=false")?;
    browser.click("Set up a service")?;
    screenshots::capture_task(browser, "service-agents")?;
    browser.click("fence_lab")?;
    for (label, text) in [
        ("Name", "shop"),
        ("Address for the clients", "172.25.0.90"),
        ("Program", "ocf:test:journal"),
        ("Device", "tmpfs"),
        ("Mount point", "/run/shop"),
        ("Type of the file system", "tmpfs"),
    ] {
        browser.fill(label, text)?;
    }
    submit(browser, "service", &["pcs stonith create fence", "stonith-enabled=true"])?;
    let home = world.wait_started(0, "shop-service")?;
    world.expect_output(home, "ip address; mount", &["172.25.0.90", "/run/shop"])?;
    world.wait_started(0, "fence").map(drop)
}

/// Reorders the group, adds a member at a position, and edits an operation.
pub(super) fn arrange_a_group(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.open("/resources/shop")?;
    browser.click_near("Members", "Change the order")?;
    browser.fill("Member", "shop-ip")?;
    browser.fill("Starts before", "shop-fs")?;
    submit(browser, "group-order", &["Put shop-ip before shop-fs in shop"])?;
    browser.open("/forms/create?agent=ocf:test:journal")?;
    browser.fill("Name", "cache")?;
    browser.fill("Group", "shop")?;
    browser.fill("Starts before", "shop-service")?;
    submit(browser, "member", &["pcs resource create cache"])?;
    world.expect_output(0, "pcs resource group list", &["shop-ip shop-fs cache shop-service"])?;

    browser.click_near("Operations", "Edit")?;
    browser.fill("After a failure", "block")?;
    submit(browser, "operations", &["on-fail=block"])?;
    world.expect_output(0, "pcs resource config cache", &["on-fail=block"])?;
    browser.click("Resources")?;
    browser.fill("Filter resources", "172.25.0.90")?;
    browser.wait("one row", "visible('main tbody tr').length === 1", &[])?;
    browser.see_together(&["shop-ip", "172.25.0.90"])
}

pub(super) fn change_a_weight(world: &mut World, browser: &mut Browser) -> TestResult {
    let create = "pcs director create front 172.25.0.100:80 server=172.25.0.3 check=none --wait";
    world.run_ok(0, create)?;
    browser.click("Balancers")?;
    screenshots::capture_task(browser, "balancers")?;
    browser.click_near("172.25.0.3", "Weight")?;
    browser.fill("Weight", "7")?;
    submit(browser, "weight", &["172.25.0.3,weight=7"])?;
    world.expect_output(0, "pcs director config", &["172.25.0.3,weight=7"])?;
    browser.open("/")?;
    world.run_ok(0, "pcs director delete front").map(drop)
}

pub(super) fn edit_an_alert_and_a_role(world: &mut World, browser: &mut Browser) -> TestResult {
    for line in [
        "pcs alert create id=log path=/bin/true options level=1",
        "pcs alert recipient add log value=first",
        "pcs acl role create operator read xpath /cib write id cache",
    ] {
        world.run_ok(0, line)?;
    }
    browser.open("/cluster/alerts")?;
    screenshots::capture_task(browser, "alerts")?;
    browser.click("Edit")?;
    browser.fill("level", "2")?;
    submit(browser, "edit-alert", &["pcs alert update log"])?;
    browser.click("Change")?;
    browser.fill("Recipient", "second")?;
    submit(browser, "edit-recipient", &["pcs alert recipient update"])?;
    world.expect_output(0, "pcs alert config", &["level=2", "second"])?;

    browser.click("Access")?;
    browser.click_near("operator", "Edit")?;
    browser.fill("May change", "shop-ip")?;
    submit(browser, "permissions", &["pcs acl permission add", "pcs acl permission delete"])?;
    let roles = world.run_ok(0, "pcs acl config")?.stdout;
    let is_edited = roles.contains("/cib") && roles.contains("shop-ip") && !roles.contains("cache");
    ensure(is_edited, || format!("the role is not as it was edited:\n{roles}"))
}

/// Follows the finding of the check that the cluster has only one link.
pub(super) fn add_a_link(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.open("/cluster")?;
    browser.click_near("only one network link", "Add a link")?;
    let mut addresses = Vec::new();
    for host in 0..2 {
        let address = world.host(host).address(1).map(|one| one.to_string()).unwrap_or_default();
        browser.fill(&format!("Address of {}", world.name(host)), &address)?;
        addresses.push(address);
    }
    submit(browser, "link", &["pcs cluster link add"])?;
    world
        .expect_output(1, "cat /etc/corosync/corosync.conf", &[&addresses[0], &addresses[1]])
        .map(drop)
}

/// Makes the third host a remote node and then a guest node, and removes it each time.
pub(super) fn add_and_remove_remote_nodes(world: &mut World, browser: &mut Browser) -> TestResult {
    // The page of a removed node reloads behind the dialog.
    browser.audit.expect_failure("/nodes/ser3", "404");
    world.run_ok(0, "pcs resource create box ocf:test:journal --wait")?;
    add_more(browser, "Add a remote node")?;
    browser.fill("The new machine", "172.25.0.3")?;
    browser.fill("Password of hacluster", PASSWORD)?;
    submit(browser, "remote", &["pcs cluster node add-remote ser3"])?;
    world.until_output(0, "pcs status", &["RemoteOnline: [ ser3 ]"])?;
    browser.click("More")?;
    confirm(browser, "Remove from the cluster", "ser3")?;

    add_more(browser, "Add a guest node")?;
    browser.fill("The virtual machine", "ser3")?;
    browser.fill("The resource that runs it", "box")?;
    submit(browser, "guest", &["pcs cluster node add-guest ser3 box"])?;
    world.until_output(0, "pcs status", &["GuestOnline: [ ser3 ]"])?;
    confirm(browser, "Remove from the cluster", "ser3")?;
    let configuration = world.run_ok(0, "cibadmin -Q --scope resources")?.stdout;
    ensure(!configuration.contains("ser3"), || format!("ser3 is left:\n{configuration}"))
}

pub(super) fn add_and_remove_a_quorum_device(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    let device = lab::qnetd::Qnetd::boot(&mut world.cluster)?;
    add_more(browser, "Add a quorum device")?;
    browser.fill("The machine of the device", &lab::qnetd::ADDRESS.to_string())?;
    browser.fill("Password of hacluster", PASSWORD)?;
    submit(browser, "quorum-device", &["pcs quorum device add", "algorithm=ffsplit"])?;
    device.wait_for_votes(&world.cluster, 2)?;
    screenshots::capture_task(browser, "check")?;
    browser.click("Remove the device")?;
    browser.apply_and_close()?;
    let conf = world.run_ok(1, "cat /etc/corosync/corosync.conf")?.stdout;
    ensure(!conf.contains("ffsplit"), || format!("the device is left:\n{conf}"))
}

/// Stops all nodes on a small phone, on which the plan is longer than the screen.
pub(super) fn stop_all_nodes(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.set_display(Display::PHONE)?;
    browser.open("/cluster/properties")?;
    browser.click("More")?;
    browser.click("Stop all nodes")?;
    let is_in_view = "front().scrollHeight > front().clientHeight &&
        control('Apply').getBoundingClientRect().bottom < front().getBoundingClientRect().bottom";
    browser.wait("Apply to be in view below a long plan", is_in_view, &[])?;
    screenshots::capture_task(browser, "stop-all")?;
    browser.fill("Type stop to confirm", "yes")?;
    browser.click("Apply")?;
    browser.see(&["does not match"])?;
    world.wait_online(0, 2)?;
    browser.fill("Type stop to confirm", "stop")?;
    browser.apply()?;
    world.expect_failure(0, "pcs status", &[]).map(drop)
}

/// Makes a resource depend on a ticket of booth, and revokes and grants that ticket.
pub(super) fn use_a_ticket(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.uses_keyboard = true;
    world.run_ok(0, "pcs resource create report ocf:test:journal --wait")?;
    browser.open("/resources/report")?;
    browser.click_near("Constraints", "Add")?;
    browser.click("Run only with a ticket")?;
    browser.fill("Ticket", "spare")?;
    submit(browser, "ticket", &["pcs constraint ticket add spare report", "Stop report"])?;
    browser.open("/")?;
    screenshots::capture_task(browser, "tickets")?;
    browser.click_near("spare", "Grant to this site")?;
    browser.fill("Type spare to confirm", "spare")?;
    browser.apply_and_close()?;
    world.wait_started(0, "report")?;
    browser.click_near("spare", "Revoke")?;
    browser.fill("Type spare to confirm", "spare")?;
    browser.apply_and_close()?;
    browser.see_together(&["spare", "not granted"])
}
