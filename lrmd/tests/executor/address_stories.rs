//! Tests of the built-in IPaddr2 agent, and of the executor's check that replaces its recurring
//! monitor, with failed links and with duplicate addresses on other interfaces.

use std::process::Command;

use model::{ExecutorCommand, OpRecord};

use crate::fixtures::{Daemon, Node, op, with};
use crate::stories::{TestCase, addresses, in_own_network, root, stories, wait_for};

pub(crate) fn all() -> Vec<TestCase> {
    stories![
        root: an_address_fails_on_a_link_without_carrier_unless_that_is_accepted,
        root: the_same_address_on_another_interface_is_left_alone,
        root: a_stop_restores_the_loopback_address_only_if_the_start_removed_it,
        root: an_address_without_a_record_is_stopped_on_a_link_that_is_down,
    ]
}

/// Returns an executor if called inside a private network namespace. Otherwise, reruns the test in
/// one and returns `None`.
fn node_in_own_network(test: &str) -> Option<Node> {
    in_own_network(test);
    std::env::var_os("SYSTOLE_INSIDE").map(|_| Node::new())
}

fn ip(arguments: &str) {
    assert!(Command::new("ip").args(arguments.split(' ')).status().unwrap().success());
}

/// Runs one `IPaddr2` action. The pseudo-action `recurring` is the first run of a recurring
/// monitor, which the executor may answer without running the agent.
fn run(daemon: &mut Daemon, action: &str, parameters: &[(&str, &str)]) -> OpRecord {
    let resource = format!("vip{}", daemon.authority().sequence);
    let name = if action == "recurring" { "monitor" } else { action };
    let mut operation = with(op("ocf:heartbeat:IPaddr2", &resource, name), parameters);
    operation.interval_ms = if action == "recurring" { 600_000 } else { 0 };
    let record = daemon.run(operation);
    let (authority, resource) = (daemon.authority(), resource.as_str().into());
    daemon.send(ExecutorCommand::Forget { authority, resource, operation: None });
    record
}

fn an_address_fails_on_a_link_without_carrier_unless_that_is_accepted() {
    let name = "an_address_fails_on_a_link_without_carrier_unless_that_is_accepted";
    let Some(node) = node_in_own_network(name) else { return };
    let daemon = &mut node.daemon();
    let checked = [("ip", "10.9.9.100")];
    assert_eq!(run(daemon, "start", &checked).rc, 0);
    ip("link set lan1 down");
    wait_for(|| run(daemon, "recurring", &checked).rc == 1);
    assert_eq!(run(daemon, "stop", &checked).rc, 0);
    let start = run(daemon, "start", &checked);
    assert!(start.rc == 1 && start.exit_reason.contains("lan0 is down or has no carrier"));
    assert!(!addresses().contains("10.9.9.100"));
    for address in ["10.9.9.100", "fd00:9::100"] {
        let unchecked = [("ip", address), ("check_link_status", "false")];
        for action in ["start", "monitor", "recurring"] {
            assert_eq!(run(daemon, action, &unchecked).rc, 0, "{action} {address}");
        }
    }
    // Stop the address while its interface is down. Such an interface loses its routes but keeps
    // its IPv4 addresses.
    ip("link set lan0 down");
    assert_eq!(run(daemon, "stop", &checked).rc, 0);
    assert!(!addresses().contains("10.9.9.100"));
}

fn the_same_address_on_another_interface_is_left_alone() {
    let name = "the_same_address_on_another_interface_is_left_alone";
    let Some(node) = node_in_own_network(name) else { return };
    let daemon = &mut node.daemon();
    ip("address add 10.9.9.100/32 dev lan1");
    ip("address add fd00:9::100/128 dev lan1 nodad");
    for parameters in [
        &[("ip", "10.9.9.100"), ("cidr_netmask", "24")][..],
        &[("ip", "10.9.9.100")],
        &[("ip", "fd00:9::100"), ("nodad", "true")],
    ] {
        let codes = ["monitor", "recurring", "start", "monitor", "stop", "monitor"]
            .map(|action| run(daemon, action, parameters).rc);
        assert_eq!(codes, [7, 7, 0, 0, 0, 7], "{parameters:?}");
        wait_for(|| run(daemon, "recurring", parameters).rc == 7);
    }
    assert!(addresses().contains("10.9.9.100/32") && addresses().contains("fd00:9::100/128"));
    assert_eq!(run(daemon, "start", &[("ip", "10.9.9.101"), ("nic", "lan7")]).rc, 5);
}

fn a_stop_restores_the_loopback_address_only_if_the_start_removed_it() {
    let name = "a_stop_restores_the_loopback_address_only_if_the_start_removed_it";
    let Some(node) = node_in_own_network(name) else { return };
    let daemon = &mut node.daemon();
    let lvs = [("ip", "10.9.9.100"), ("nic", "lan0:web"), ("lvs_support", "true")];
    let mut labels_after = |action| {
        assert_eq!(run(daemon, action, &lvs).rc, 0);
        let all = addresses();
        let lines = all.lines().filter(|line| line.contains("10.9.9.100/"));
        let labels = lines.filter_map(|line| line.split('\\').next()?.split(' ').next_back());
        labels.collect::<Vec<_>>().join(" ")
    };
    ip("address add 10.9.9.100/32 dev lo label lo:0");
    assert_eq!(["start", "stop"].map(&mut labels_after), ["lan0:web", "lo:0"]);
    ip("address del 10.9.9.100/32 dev lo");
    assert_eq!(["start", "stop"].map(&mut labels_after), ["lan0:web", ""]);
    // Add the address by hand, without the state file that the agent writes on start. Older
    // versions of the agent wrote none.
    ip("address add 10.9.9.100/24 dev lan0");
    assert_eq!(["stop", "stop"].map(&mut labels_after), ["lo", "lo"]);
}

fn an_address_without_a_record_is_stopped_on_a_link_that_is_down() {
    let name = "an_address_without_a_record_is_stopped_on_a_link_that_is_down";
    let Some(node) = node_in_own_network(name) else { return };
    let daemon = &mut node.daemon();
    let (unseen, monitored) = ([("ip", "10.9.9.100")], [("ip", "10.9.9.101")]);
    ip("address add 10.9.9.100/24 dev lan0");
    ip("address add 10.9.9.100/32 dev lo");
    ip("address add 10.9.9.101/24 dev lan0");
    ip("address add 10.9.9.101/32 dev lan1");
    assert_eq!(run(daemon, "monitor", &monitored).rc, 0);
    ip("link set lan0 down");
    assert_eq!(["monitor", "stop"].map(|action| run(daemon, action, &unseen).rc), [1, 0]);
    assert_eq!(run(daemon, "stop", &monitored).rc, 0);
    let left = addresses();
    for address in ["10.9.9.100", "10.9.9.101"] {
        assert!(!left.contains(&format!("{address}/24")), "{left}");
        assert!(left.contains(&format!("{address}/32")), "{left}");
    }
}
