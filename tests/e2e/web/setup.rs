//! The tasks on hosts without a cluster: a setup that fails at first, a new node, and an import.

use lab::cluster::PASSWORD;

use super::browser::Browser;
use crate::world::{TestResult, World, ensure};

/// A command that occupies the cluster's UDP port until its process is killed.
const OCCUPY_PORT: &str = "setsid python3 -c \"import socket, time; \
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(('', 5405)); time.sleep(600)\" \
    >/dev/null 2>&1 </dev/null & echo $! > /run/occupier.pid";

const PIRANHA: &str = "primary = 172.25.0.1\nbackup = 172.25.0.2\nbackup_active = 1\nservice = lvs\n\
    network = direct\nunheard_of = 1\nvirtual shop {\nactive = 1\naddress = 172.25.0.100 eth0:1\n\
    port = 80\nserver one {\naddress = 172.25.0.3\nactive = 1\n}\n}\n";

/// Sets up a load balancer whose first start fails, without typing anything twice.
pub(super) fn repeat_a_failed_setup(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.click("Set up a load balancer")?;
    browser.fill("The other machine", "172.25.0.2")?;
    browser.fill("Password of hacluster", "not the password")?;
    browser.click("Next")?;
    browser.see(&["ser1 does not accept this password"])?;
    browser.fill("Password of hacluster", PASSWORD)?;
    browser.click("Next")?;
    browser.see_together(&["ser2", "172.25.0.2"])?;
    browser.fill("Address for the clients", "172.25.0.254")?;
    browser.fill("Servers", "172.25.0.3")?;
    browser.choose("Add a fence device next: the load balancer starts after that")?;
    browser.click("Check")?;
    browser.see_together(&["Address 172.25.0.254", "in use"])?;
    browser.see_together(&["Server 172.25.0.3", "refuses connections"])?;
    browser.click("Back")?;
    browser.fill("Address for the clients", "172.25.0.100")?;
    browser.click("Check")?;
    browser.see(&["1 check failed"])?;
    let page = browser.evaluate("document.documentElement.outerHTML", &[])?.to_string();
    ensure(!page.contains(PASSWORD), || "the password is in the page".to_owned())?;

    world.run_ok(1, OCCUPY_PORT)?;
    world.until_output(1, "ss -Hlun", &[":5405"])?;
    browser.click("Apply")?;
    browser.see(&["UDP port 5405"])?;
    browser.click("Close")?;
    world.run_ok(1, "kill -9 $(cat /run/occupier.pid)")?;
    browser.apply_and_close()?;
    browser.see(&["The load balancer waits for a fence device", "2 of 2 nodes online"])
}

/// Adds a machine that is given by its address.
pub(super) fn add_a_node(world: &mut World, browser: &mut Browser) -> TestResult {
    browser.open("/forms/add-node")?;
    browser.fill("The new machine", "172.25.0.3")?;
    browser.fill("Password of hacluster", PASSWORD)?;
    browser.click("Show the plan")?;
    browser.see(&["pcs cluster node add ser3"])?;
    browser.apply_and_close()?;
    world.wait_online(0, 3)
}

/// Imports a Piranha file that lacks the names of the nodes and has an unknown line.
pub(super) fn import_an_old_file(world: &mut World, browser: &mut Browser) -> TestResult {
    world.run_ok(0, "pcs cluster destroy --all")?;
    browser.open("/")?;
    browser.click("Import files")?;
    browser.fill("Or paste the text", PIRANHA)?;
    browser.click("Check")?;
    browser.see(&["unheard_of", "Different from before", "do not name the nodes"])?;
    browser.click("Back")?;
    browser.fill("Password of hacluster", PASSWORD)?;
    browser.click("Addresses of the nodes")?;
    browser.fill("Names and addresses", "ser1=172.25.0.1\nser2=172.25.0.2")?;
    browser.click("Check")?;
    browser.click("Override and show the plan")?;
    browser.see(&["pcs cluster setup piranha", "pcs director create shop"])?;
    browser.apply_and_close()?;
    world.wait_started(0, "shop").map(drop)
}
