//! Tests what status, explain, history, doctor, metrics and the page say about a remote node and a
//! guest node.

use serde_json::json;

use crate::https::ApiClient;
use crate::json::{action, plan_with};
use crate::needs::CURL;
use crate::problems::{DOCTOR, Kind, check_message};
use crate::remote_nodes::BOX_AGENT;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("remote_and_guest_nodes_are_shown_explained_and_checked", || {
        World::with_hosts(4, 1, |world| {
            set_up(world)?;
            healthy(world)?;
            risks(world)?;
            disabled(world)?;
            loss(world)
        })
    })
    .needs(&[CURL])];

const REMOTE: usize = 3;
const EXPLAIN: &str = "pcs resource explain one";

/// Forms a cluster of three with the remote node `ser4`, on which `one` runs, and the guest `inner`.
pub(crate) fn set_up(world: &mut World) -> TestResult {
    world.cluster.set_up_with("mycluster", 3, "--start --enable --wait")?;
    let agent = "/usr/lib/ocf/resource.d/test/box";
    for host in 0..3 {
        world.install(host, agent, BOX_AGENT)?;
    }
    for line in [
        "pcs stonith create power fence_lab",
        "pcs resource create box ocf:test:box meta resource-stickiness=1",
        "pcs cluster node add-guest inner box remote-addr=127.0.0.1 remote-port=3122 --skip-offline",
        "pcs cluster node add-remote ser4 meta resource-stickiness=1",
        "pcs constraint location box avoids ser4 inner",
        "pcs resource create one ocf:test:journal",
        "pcs constraint location one prefers ser4=100",
    ] {
        world.run_ok(0, line)?;
    }
    world.wait_started_on(0, "one", REMOTE)?;
    world.until_output(0, "pcs status", &["GuestOnline: [ inner ]"])?;
    world.until_idle(0)
}

fn healthy(world: &World) -> TestResult {
    let first = world.wait_started(0, "ser4")?;
    let router = (first + 1) % 3;
    let (from, to) = (world.name(first), world.name(router));
    world.run_ok(0, &format!("pcs resource move ser4 {to}"))?;
    world.until_idle(0)?;
    let joined = json!({"kind": "joined", "node": "ser4", "router": from});
    let moved = json!({"kind": "connection-moved", "node": "ser4", "from": from, "to": to});
    world.until_events(0, "ser4", &json!([joined, moved]))?;
    let node =
        json!({"address": "ser4", "port": 3121, "kind": "remote", "state": "online", "router": to});
    world.until_json(0, EXPLAIN, &json!({"remote_nodes": [node]}))?;
    let guest = json!({"name": "inner", "kind": "guest", "resource": "box"});
    world.expect_json(0, "pcs resource explain box", &json!({"remote_nodes": [guest]}))?;
    let fencing = plan_with(&[action("Fence (reboot)", "ser4", None), action("Move", "one", None)]);
    world.expect_json(0, "pcs stonith fence ser4 --plan", &fencing)?;
    let start = json!({"resources": [{"actions": [action("Start", "one", None)]}]});
    world.expect_json(0, &format!("{EXPLAIN} --node-down ser4"), &start)?;
    world.expect_output(0, "pcs stonith fence inner --plan 2>&1", &["pcs resource restart box"])?;
    world.expect_failure(0, "pcs stonith fence inner", &["pcs resource restart box"])?;
    world.run_ok(0, "pcs stonith history cleanup")?;
    world.expect_failure(0, "pcs cluster stop ser4", &["pcs node standby ser4"])?;
    world.expect_output(REMOTE, "pcs status", &["Connected through", "inner (in box)"])?;
    for line in ["pcs cluster doctor", "pcs status history"] {
        world.expect_failure(REMOTE, line, &["run the command on a cluster node"])?;
    }

    world.run_ok(REMOTE, "pcs node attribute ser4 rack=7")?;
    world.until_events(0, "ser4", &json!([{"client": "ser4/pcs", "changes": ["ser4: rack=7"]}]))?;

    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let nodes = client.get("nodes")?.json;
    let remote = &nodes["remote_nodes"];
    ensure(remote[0]["kind"] == "guest" && remote[1]["router"] == to, || nodes.to_string())?;
    let metrics = client.get("/metrics")?.text;
    let series = r#"systole_remote_node_state{node="ser4",kind="remote",state="online"} 1"#;
    ensure(metrics.contains(series), || metrics.clone())?;
    ensure(metrics.contains("quorum_votes{type=\"expected_votes\"} 3"), || metrics.clone())
}

fn risks(world: &World) -> TestResult {
    let findings = world.run(0, "pcs cluster doctor")?.stdout;
    let is_named = |line: &&str| line.contains("ser4") || line.contains("inner");
    let alarms: Vec<&str> = findings.lines().filter(is_named).collect();
    ensure(alarms.is_empty(), || findings.clone())?;

    world.run_ok(0, "pcs stonith update power pcmk_host_list=ser1,ser2,ser3")?;
    world.run_ok(REMOTE, "cd /etc/pacemaker && mv authkey right && echo other > authkey")?;
    let other = (world.wait_started(0, "ser4")? + 1) % 3;
    let address = world.host(REMOTE).address(0).map(|one| one.to_string()).unwrap_or_default();
    world.run_ok(other, &format!("ip rule add to {address} dport 3121 prohibit"))?;
    world.until_problem(0, Kind::NodeUnfenceable, &["ser4"])?;
    world.expect_reported(0, DOCTOR, Kind::NodeUnfenceable, &["ser4"])?;
    world.expect_reported(0, DOCTOR, Kind::KeyFileDiffers, &["ser4"])?;
    world.expect_reported(0, DOCTOR, Kind::RemotePortUnreachable, &["ser4", world.name(other)])?;
    world.run_ok(other, &format!("ip rule del to {address} dport 3121 prohibit"))?;
    world.run_ok(REMOTE, "cd /etc/pacemaker && mv right authkey")?;
    world.run_ok(0, "pcs stonith update power pcmk_host_list=")?;
    world.until_idle(0)
}

fn disabled(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource disable ser4 --wait")?;
    for line in ["pcs status", "crm_mon -1"] {
        world.expect_failure(REMOTE, line, &["this remote node has no connection"])?;
    }
    world.run_ok(0, "pcs resource enable ser4")?;
    world.wait_started_on(0, "one", REMOTE)?;
    world.until_idle(0)
}

fn loss(world: &mut World) -> TestResult {
    world.crash(REMOTE)?;
    check_message(&world.until_problem(0, Kind::NodeFenced, &["ser4"])?, "was fenced at")?;
    world.until_output(0, "pcs status", &["RemoteOFFLINE: [ ser4 ]"])?;
    world.until_events(0, "one", &json!([{"kind": "fenced", "node": "ser4"}]))?;
    let loss = json!({"kind": "lost", "node": "ser4", "orderly": false});
    world.until_caused(0, "one", &json!({"resource": "one", "action": "start"}), &loss)?;
    world.until_reported(0, EXPLAIN, Kind::NodeFenced, &["ser4"]).map(drop)
}
