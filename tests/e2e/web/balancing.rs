//! Tasks with a load balancer. The first two hosts become its nodes, and the others its servers.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use super::browser::Browser;
use crate::balancer::{serve, stop_server, wait_for_servers};
use crate::world::{TestResult, WAIT_TIMEOUT, World, ensure};

/// Makes a balanced pair of two machines that have no cluster.
pub(super) fn set_up_a_balanced_pair(world: &mut World, browser: &mut Browser) -> TestResult {
    for host in [2, 3] {
        serve(world, host, 80, world.name(host))?;
    }
    let inputs = browser.inputs;
    browser.click("Set up a load balancer")?;
    let mut shown = browser.count_fields()?;
    browser.fill("The other machine", "ser2")?;
    browser.fill("Password of hacluster", lab::cluster::PASSWORD)?;
    browser.click("Next")?;
    browser.fill("Address for the clients", "172.25.0.100")?;
    shown += browser.count_fields()?;
    browser.fill("Servers", "172.25.0.3\n172.25.0.4")?;
    browser.fill("Page to check", "/")?;
    browser.choose("No fencing for now: both machines may then take the address")?;
    browser.click("Check")?;
    browser.see(&["pcs director create"])?;
    let filled = browser.inputs - inputs;
    ensure(shown.max(filled) <= 8, || format!("{shown} fields are shown, {filled} are filled in"))?;
    browser.apply_and_close()?;

    browser.see(&["The load balancer is running", "2 of 2 nodes online"])?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    let spare = 1 - world.wait_started(0, "web")?;
    browser.click(&format!("Move to {}", world.name(spare)))?;
    browser.apply_and_close()?;
    world.wait_started_on(0, "web", spare)?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    browser.click("Finish")?;
    browser.see_on_node(world.name(spare), "web")
}

/// Drains a server until its connections have ended, and reads why another server is down.
pub(super) fn drain_and_lose_a_server(world: &mut World, browser: &mut Browser) -> TestResult {
    // In turn, each server gets two of four connections.
    world.run_ok(0, "pcs resource update web scheduler=rr --wait")?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    browser.click("Balancers")?;
    browser.see(&["2 of 2 servers in use"])?;
    let clients = (0..4).map(|_| TcpStream::connect("172.25.0.100:80"));
    let clients = clients.collect::<Result<Vec<_>, _>>()?;

    browser.click_near("172.25.0.4", "Drain")?;
    browser.apply_and_close()?;
    browser.see_together(&["172.25.0.4", "drained, still has clients"])?;
    wait_for_servers(world, &["ser3"])?;
    let responses = clients.into_iter().map(finish_request).collect::<TestResult<Vec<_>>>()?;
    let was_served = responses.iter().any(|response| response.ends_with("ser4\n"));
    ensure(was_served, || format!("the drained server has not served its clients: {responses:?}"))?;
    let is_idle = "row(['172.25.0.4', 'drained']) && !row(['172.25.0.4', 'still has clients']) &&
        normal(row(['172.25.0.4', 'drained']).querySelector('[data-label=connections]').innerText) === '0'";
    browser.wait("the connections of the drained server to end", is_idle, &[])?;

    browser.click_near("172.25.0.4", "Enable")?;
    browser.apply_and_close()?;
    browser.see(&["2 of 2 servers in use"])?;
    wait_for_servers(world, &["ser3", "ser4"])?;

    stop_server(world, 2, 80)?;
    browser.see_together(&["172.25.0.3", "down", "refuses connections"])?;
    browser.see(&["1 of 2 servers in use"])?;
    wait_for_servers(world, &["ser4"])
}

/// Sends a request on a connection that was opened earlier, and returns the response.
fn finish_request(mut client: TcpStream) -> TestResult<String> {
    let mut response = String::new();
    client.set_read_timeout(Some(WAIT_TIMEOUT))?;
    client.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    client.read_to_string(&mut response)?;
    Ok(response)
}
