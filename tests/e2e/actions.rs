//! Tests of the actions that need hosts or a running cluster. They are sent through the API.

use serde_json::{Value, json};

use crate::https::{ApiClient, Response};
use crate::needs::CURL;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_api_sets_up_grows_and_destroys_a_cluster", || {
        World::with_hosts(3, 1, life_cycle)
    })
    .needs(&[CURL]),
    scenario("the_api_fences_and_confirms_nodes_without_quorum", || {
        World::with_fencing(3, fencing)
    })
    .needs(&[CURL]),
];

fn plan(client: &ApiClient, change: &Value) -> TestResult<Response> {
    client.send("changes?plan=true", &["--json", &change.to_string()])
}

/// Plans and applies a change, and waits until the cluster has acted. Returns the ended task.
fn run(world: &World, client: &ApiClient, change: &Value) -> TestResult<Value> {
    plan(client, change)?.expect(200)?;
    let accepted =
        client.send("changes?wait=true", &["--json", &change.to_string()])?.expect(202)?;
    let task = || client.get(accepted.header("location")).map(|response| response.json);
    world.wait("the task", || Ok(task()?["state"] != "running"))?;
    let task = task()?;
    ensure(task["state"] == "done", || format!("{change}: {task}"))?;
    Ok(task)
}

fn life_cycle(world: &mut World) -> TestResult {
    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let all = |actions: &[Value]| run(world, &client, &json!({ "actions": actions })).map(drop);
    let one = |action: Value| all(&[action]);
    let log_in = |host| json!({"action": "host.authenticate", "host": host, "password": lab::cluster::PASSWORD});
    let setup = [
        log_in("ser1"),
        log_in("ser2"),
        json!({"action": "cluster.setup", "name": "shop", "nodes": ["ser1", "ser2"]}),
        json!({"action": "cluster.properties", "properties": {"stonith-enabled": "false"}}),
    ];
    all(&setup)?;
    one(json!({"action": "resource.create", "resource": "db", "agent": "ocf:pacemaker:Dummy"}))?;
    // A repeated setup keeps the cluster, whether it runs or not.
    all(&setup)?;
    one(json!({"action": "cluster.stop", "nodes": []}))?;
    all(&setup)?;
    world.wait_started(0, "db")?;

    all(&[log_in("ser3"), json!({"action": "node.add", "node": "ser3"})])?;
    world.wait_online(0, 3)?;
    one(json!({"action": "cluster.resource_defaults", "meta": {"resource-stickiness": "9"}}))?;
    one(json!({"action": "resource.move", "resource": "db", "node": "ser3"}))?;
    world.wait_started_on(0, "db", 2)?;
    for action in ["resource.restart", "resource.refresh", "resource.cleanup", "resource.ban"] {
        one(json!({"action": action, "resource": "db"}))?;
    }
    world.wait_moved(0, "db", 2)?;
    for action in ["cluster.disable", "cluster.enable", "cluster.stop", "cluster.start"] {
        one(json!({"action": action, "nodes": ["ser3"]}))?;
    }
    one(json!({"action": "cluster.sync"}))?;
    one(json!({"action": "node.remove", "node": "ser3"}))?;
    one(json!({"action": "resource.delete", "resource": "db"}))?;
    one(json!({"action": "cluster.destroy", "name": "shop"}))?;
    ensure(world.run(1, "pcs cluster corosync")?.combined().contains("No such file"), || {
        "ser2 still has its corosync.conf".to_owned()
    })
}

fn fencing(world: &mut World) -> TestResult {
    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let one = |world: &World, action: Value| run(world, &client, &json!({ "actions": [action] }));
    let test = one(world, json!({"action": "fencing.test_device", "device": "power"}))?;
    ensure(test.to_string().contains("power responds"), || test.to_string())?;
    one(world, json!({"action": "node.fence", "node": "ser3", "off": true}))?;
    one(world, json!({"action": "fencing.cleanup_history"}))?;

    world.power.set_broken(true)?;
    world.crash(1)?;
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    let mut standby = json!({"actions": [{"action": "node.standby", "node": "ser1"}]});
    let refusal = plan(&client, &standby)?.expect(503)?;
    ensure(refusal.json["is_forceable"] == true, || refusal.text.clone())?;
    standby["force"] = true.into();
    run(world, &client, &standby)?;
    let plan_one = |action: &Value| plan(&client, &json!({ "actions": [action] }));
    let confirm = json!({"action": "node.confirm_off", "node": "ser2"});
    world.wait("the advice to recover", || {
        Ok(plan_one(&confirm)?.text.contains("Recover quorum without ser2 and ser3"))
    })?;
    one(world, confirm)?;

    for (action, nodes, reason) in [
        ("quorum.unblock", json!(["ser2", "ser3"]), "2 of the 3 nodes"),
        ("quorum.recover", json!(["ser2"]), "ser3 is missing too"),
        ("quorum.recover", json!(["ser1", "ser2", "ser3"]), "ser1 is not a missing node"),
    ] {
        let refusal = plan_one(&json!({"action": action, "nodes": nodes}))?;
        ensure(refusal.status >= 400 && refusal.text.contains(reason), || refusal.text.clone())?;
    }
    one(world, json!({"action": "quorum.recover", "nodes": ["ser2", "ser3"]}))?;
    world.until_output(0, "pcs status", &["partition with quorum"])?;
    world.power.set_broken(false)?;
    one(world, json!({"action": "node.unstandby", "node": "ser1"}))?;
    one(
        world,
        json!({"action": "resource.create", "resource": "db", "agent": "ocf:pacemaker:Dummy"}),
    )?;
    world.wait_started_on(0, "db", 0).map(drop)
}
