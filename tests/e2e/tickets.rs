//! Tests of tickets in one running cluster, without booth.

use serde_json::json;

use crate::json::{FENCINGS, select};
use crate::problems::{Kind, STATUS};
use crate::remote_nodes::with_remote_node;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("each_loss_policy_of_a_ticket_takes_effect", || World::with_fencing(3, loss_policies)),
    scenario("a_revoked_ticket_has_only_the_node_of_its_resource_fenced_and_only_once", || {
        World::with_fencing(3, fenced_once)
    }),
    scenario("a_revoked_ticket_stays_revoked_when_the_dc_loses_power", || {
        World::with_cluster(3, 1, revoked_before_power_loss)
    }),
    scenario("a_ticket_expires_with_and_without_quorum", || World::with_cluster(3, 1, expiry)),
    scenario("a_ticket_survives_restarts_but_not_a_stop_of_all_nodes", || {
        World::with_cluster(2, 1, restarts)
    }),
    scenario("a_ticket_expires_on_a_remote_node_that_has_lost_the_cluster", || {
        with_remote_node(expiry_on_remote_node)
    }),
];

/// Returns the command with which booth grants `T` for `seconds`, run as booth's user.
fn booth_grants(seconds: u32) -> String {
    format!(
        "setpriv --reuid hacluster --regid haclient --clear-groups crm_ticket -t T -g --force \
         -S owner -v-7 -S expires -v$(($(date +%s) + {seconds})) -S term -v1"
    )
}

/// Creates a resource that needs `ticket`, without starting it before the constraint exists.
fn create(world: &World, id: &str, ticket: &str, policy: &str) -> TestResult {
    let line = format!(
        "pcs resource create {id} ocf:test:journal --disabled && \
         pcs constraint ticket add {ticket} {id} loss-policy={policy} && pcs resource enable {id}"
    );
    world.run_ok(0, &line).map(drop)
}

fn wait_stops(world: &World, id: &str, count: usize) -> TestResult {
    world.wait(&format!("stop {count} of {id}"), || {
        Ok(world.journal.count(id, "stop end")? >= count)
    })
}

fn expect_starts(world: &World, id: &str, count: usize) -> TestResult {
    let starts = world.journal.count(id, "start begin")?;
    ensure(starts == count, || format!("{id} was started {starts} times, not {count}"))
}

fn loss_policies(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource defaults update resource-stickiness=100")?;
    create(world, "stopped", "T", "stop")?;
    create(world, "frozen", "T", "freeze")?;
    create(world, "fenced", "F", "fence")?;
    world.run_ok(
        0,
        "pcs resource create db ocf:pacemaker:Stateful promotable --disabled && \
         pcs constraint ticket add T Promoted db-clone loss-policy=demote && \
         pcs resource enable db-clone",
    )?;
    world.until_idle(0)?;
    expect_starts(world, "stopped", 0)?;
    world.expect_failure(1, "crm_ticket -t T -g", &["--force"])?;
    world.run_ok(1, "crm_ticket -t T -g -f -S room -v 7 && crm_ticket -t F -g -f")?;
    world.expect_output(1, "crm_ticket -t T -G room", &["7"])?;
    world.until_output(0, "pcs status", &["Promoted: ["])?;
    world.wait_started(0, "stopped")?;
    world.wait_started(0, "frozen")?;
    world.wait_started(0, "fenced")?;

    world.run_ok(2, "crm_ticket -t T -r -f")?;
    wait_stops(world, "stopped", 1)?;
    world.until_absent(0, "pcs status", "Promoted: [")?;
    world.until_output(0, "pcs status", &["Unpromoted: [ ser1 ser2 ser3 ]"])?;
    world.until_idle(0)?;
    ensure(world.journal.count("frozen", "stop begin")? == 0, || "frozen was stopped".into())?;
    let frozen =
        json!({"role": "Started", "cause": {"kind": "ticket", "state": "revoked"}, "actions": []});
    world.expect_json(0, "pcs resource explain frozen", &json!({"resources": [frozen]}))?;

    // Standby stops a resource in order, whatever its loss policy.
    world.run_ok(0, "crm_ticket -t F --standby")?;
    wait_stops(world, "fenced", 1)?;
    world.run_ok(0, "crm_ticket -t F --activate")?;
    world.wait("the second start", || Ok(world.journal.count("fenced", "start end")? == 2))?;
    let home = world.wait_started(0, "fenced")?;
    let (other, name) = ((home + 1) % 3, world.name(home).to_owned());
    world.run_ok(other, "crm_ticket -t F -r -f")?;
    let events = json!([
        {"ticket": "T", "change": "granted", "user": "root", "client": "ser2/crm_ticket"},
        {"ticket": "T", "change": "revoked", "user": "root", "client": "ser3/crm_ticket"},
        {"ticket": "F", "change": "standby", "user": "root"},
        {"kind": "fenced", "node": name},
    ]);
    world.until_events(other, "", &events)?;
    let as_xml =
        "cibadmin -M -c -o status -X '<tickets><ticket_state id=\"F\" granted=\"1\"/></tickets>'";
    world.expect_failure(other, as_xml, &["crm_ticket"])?;
    expect_starts(world, "fenced", 2)
}

fn fenced_once(world: &mut World) -> TestResult {
    create(world, "web", "T", "fence")?;
    world.run_ok(0, "crm_ticket -t T -g -f")?;
    let home = world.wait_started(0, "web")?;
    let other = (home + 1) % 3;

    world.until_idle(other)?;
    world.run_ok(other, "crm_ticket -t T -r -f")?;
    world.until_fenced(other, world.name(home))?;
    world.wait("the node to be without power", || Ok(!world.host(home).is_up()))?;
    world.wait_online(other, 2)?;

    world.rejoin(home, other, 3)?;
    world.until_idle(other)?;
    expect_starts(world, "web", 1)?;
    world.run_ok(other, "crm_ticket -t T -g -f")?;
    world.wait("the second start", || Ok(world.journal.count("web", "start end")? == 2))?;
    world.wait_started(other, "web")?;
    world.until_idle(other)?;
    let history = world.json(other, FENCINGS)?;
    let fenced = select(&history, &json!({"outcome": "done"})).len();
    let are_up = (0..3).all(|node| world.host(node).is_up());
    ensure(fenced == 1 && are_up, || format!("there was another fencing:\n{history}"))?;
    world.check_never_active_twice()
}

fn revoked_before_power_loss(world: &mut World) -> TestResult {
    create(world, "web", "T", "stop")?;
    world.run_ok(0, "crm_ticket -t T -g -f")?;
    world.wait_started(0, "web")?;
    let dc = world.dc(0)?;
    let other = (dc + 1) % 3;
    world.run_ok(dc, "crm_ticket -t T -r -f")?;
    world.crash(dc)?;
    world.wait_online(other, 2)?;
    world.until_idle(other)?;
    world.expect_output(other, "crm_ticket -t T -G granted", &["false"])?;
    world.until_output(other, "crm_resource -W -r web", &["NOT running"])?;
    expect_starts(world, "web", 1)
}

fn expiry(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=freeze")?;
    create(world, "web", "T", "stop")?;
    world.run_ok(1, &booth_grants(600))?;
    world.wait_started(0, "web")?;
    world.run_ok(1, &booth_grants(2))?;
    wait_stops(world, "web", 1)?;
    world.until_problem(2, Kind::TicketExpired, &["T"])?;
    let granted = json!({"change": "granted", "user": "hacluster"});
    world.until_events(2, "T", &json!([granted, {"change": "expired"}]))?;

    world.run_ok(1, &booth_grants(600))?;
    world.wait("the second start", || Ok(world.journal.count("web", "start end")? == 2))?;
    let home = world.wait_started(0, "web")?;
    world.until_idle(home)?;
    world.run_ok(home, &booth_grants(6))?;
    (0..3).try_for_each(|node| world.host(node).cut(0))?;
    wait_stops(world, "web", 2)?;
    let expired = json!({"kind": Kind::TicketExpired, "subject": {"name": "T"}});
    world.until_json(home, STATUS, &json!({"problems": [{"kind": Kind::NoQuorum}, expired]}))?;
    (0..3).try_for_each(|node| world.host(node).reconnect(0))?;
    world.wait_online(home, 3)?;
    world.until_idle(home)?;
    expect_starts(world, "web", 2)?;

    world.expect_output(home, "crm_ticket -t T -g -f", &["lasts until it is revoked"])?;
    world.wait("the third start", || Ok(world.journal.count("web", "start end")? == 3))?;
    let home = world.wait_started(home, "web")?;
    (0..3).try_for_each(|node| world.host(node).cut(0))?;
    world.until_output(home, "pcs status", &["WITHOUT quorum"])?;
    world.expect_output(home, "crm_ticket -t T -r -f", &["There is no quorum"])?;
    wait_stops(world, "web", 3)?;
    (0..3).try_for_each(|node| world.host(node).reconnect(0))?;
    world.wait_online(home, 3)?;
    world.until_idle(home)?;
    (0..3).try_for_each(|node| world.until_output(node, "crm_ticket -l", &["revoked"]))?;
    expect_starts(world, "web", 3)
}

fn expiry_on_remote_node(world: &mut World) -> TestResult {
    world.run_ok(0, &booth_grants(600))?;
    world.run_ok(0, "pcs constraint ticket add T one loss-policy=stop")?;
    world.until_idle(0)?;
    world.run_ok(0, &booth_grants(8))?;
    world.until_idle(0)?;
    (0..3).try_for_each(|node| world.crash(node))?;
    wait_stops(world, "one", 1)
}

fn restarts(world: &mut World) -> TestResult {
    create(world, "web", "T", "stop")?;
    world.run_ok(0, &booth_grants(3600))?;
    world.wait_started(0, "web")?;
    for node in [0, 1] {
        world.run_ok(node, "pcs cluster stop && pcs cluster start --wait")?;
        world.wait_online(node, 2)?;
        world.until_idle(node)?;
    }
    world.run_ok(1, "pcs cluster stop")?;
    world.wait_started_on(0, "web", 0)?;
    ensure(world.host(0).kill(&World::role("node"))? == 1, || "no daemon was killed".into())?;
    world.wait_online(0, 1)?;
    world.until_idle(0)?;
    world.expect_output(0, "crm_ticket -t T -L", &["granted=true", "valid-until"])?;
    world.wait_started_on(0, "web", 0)?;

    world.run_ok(0, "pcs cluster stop --all")?;
    let starts = world.journal.count("web", "start begin")?;
    world.cluster.start_all()?;
    world.until_events(1, "T", &json!([{"ticket": "T", "change": "forgotten"}]))?;
    world.until_idle(0)?;
    world.expect_failure(1, "crm_ticket -t T -q", &["Could not query"])?;
    expect_starts(world, "web", starts)
}
