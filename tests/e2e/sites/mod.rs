//! Tests of a service that moves between two clusters by a ticket of booth.

pub(crate) mod fixture;

use lab::Partition;
use serde_json::{Value, json};

use self::fixture::{
    ARBITRATOR, ARBITRATOR_ADDRESS, HOSTS, NORTH, SOUTH, set_up, wait_healthy, wait_passive,
    wait_serving,
};
use crate::https::ApiClient;
use crate::needs::{CURL, NFTABLES, PYTHON, RESOURCE_AGENTS};
use crate::problems::{DOCTOR, Kind, STATUS, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_service_moves_between_sites_and_never_runs_on_both", || {
        with_sites(&[kill_booth, cut_off_a_site, lose_a_site])
    })
    .needs(&[fixture::BOOTH, CURL, NFTABLES, PYTHON, RESOURCE_AGENTS]),
    scenario("two_sites_show_their_tickets_and_the_faults_of_booth", || {
        with_sites(&[show_tickets, move_by_commands, break_the_arbitrator, take_down])
    })
    .needs(&[fixture::BOOTH, CURL, NFTABLES, PYTHON, RESOURCE_AGENTS]),
];

fn with_sites(parts: &[fn(&mut World) -> TestResult]) -> TestResult {
    World::with_hosts(HOSTS, 1, |world| {
        set_up(world)?;
        for part in parts {
            part(world)?;
            world.check_never_active_twice()?;
        }
        Ok(())
    })
}

const BOOTH: &str = "pcs booth status";

/// Returns the pattern of a status in which the local site, at `address`, is the last holder.
fn held_here(id: &str, state: &str, address: &str) -> Value {
    json!({"tickets": [{"id": id, "state": state, "holder": {"local": true, "address": address}}]})
}

/// Nothing revokes the ticket of a site whose booth is gone. The cluster must let it expire.
fn kill_booth(world: &mut World) -> TestResult {
    let home = world.wait_started(0, "booth-booth-service")?;
    world.run_ok(0, "pcs resource unmanage booth-booth-group")?;
    world.until_idle(0)?;
    world.run_ok(home, "eval $(booth status) && kill -KILL $booth_pid")?;
    wait_serving(world, SOUTH)?;
    world.expect_json(0, STATUS, &held_here("shop", "expired", "172.25.0.101"))?;
    world.expect_reported(0, STATUS, Kind::TicketExpired, &["shop"])?;
    let db =
        json!({"cause": {"ticket": "shop", "state": "expired"}, "remedies": [{"command": BOOTH}]});
    world.expect_json(0, "pcs resource explain db", &json!({"resources": [db]}))?;
    world.expect_failure(0, "pcs booth status", &["this site (172.25.0.101) does not run"])?;
    world.run_ok(0, "pcs resource manage booth-booth-group")?;
    world.run_ok(0, "pcs resource cleanup booth-booth-service")?;
    wait_passive(world, NORTH, SOUTH)
}

fn cut_off_a_site(world: &mut World) -> TestResult {
    let others = [NORTH.address, ARBITRATOR_ADDRESS];
    let (mut north, mut south) =
        (world.cluster.lab.addresses([0, 1]), world.cluster.lab.addresses([2]));
    north.extend(others);
    south.push(SOUTH.address);
    let partition = Partition::begin("sites", &north, &south)?;
    world.expect_json(
        0,
        BOOTH,
        &json!({"members": [{"address": "172.25.0.102", "state": "unreachable"}]}),
    )?;
    wait_serving(world, NORTH)?;
    partition.end()?;
    wait_passive(world, SOUTH, NORTH)
}

fn lose_a_site(world: &mut World) -> TestResult {
    // The host without the service goes first, so that the service cannot move within the site.
    let home = world.wait_started(0, "web")?;
    world.crash(1 - home)?;
    world.crash(home)?;
    wait_serving(world, SOUTH)?;
    world.expect_json(2, STATUS, &held_here("shop", "granted", "172.25.0.102")).map(drop)
}

fn show_tickets(world: &mut World) -> TestResult {
    let status = world.expect_json(1, STATUS, &held_here("shop", "granted", "172.25.0.101"))?;
    ensure(status["tickets"][0]["remaining_seconds"].is_u64(), || status.to_string())?;
    world.expect_output(1, "crm_mon -1 --tickets", &["172.25.0.101"])?;
    wait_passive(world, SOUTH, NORTH)?;
    world.expect_output(2, STATUS, &["Not allowed to run here: db, web"])?;
    world.expect_unreported(2, STATUS, Kind::TicketExpired, &[])?;
    let cause = json!({"kind": "ticket", "ticket": "shop", "state": "elsewhere"});
    world.expect_json(2, "pcs resource explain web", &json!({"resources": [{"cause": cause}]}))?;
    // `acquire-after` covers the stops, but not the grace period before them. Nothing else is wrong.
    world.expect_reported(0, DOCTOR, Kind::TicketOverlap, &["shop", "11s", "6s"])?;
    let findings = world.problems(0, DOCTOR)?;
    let kinds = findings.iter().filter_map(|one| one["kind"].as_str());
    let count = kinds.filter(|kind| kind.contains("booth") || kind.contains("ticket")).count();
    ensure(count == 1, || json!(findings).to_string())?;

    let client = ApiClient::log_in(world, 2, "hacluster")?;
    let status = client.get("status")?.json;
    let holder = json!({ "local": false, "address": "172.25.0.101", "site_id": status["tickets"][0]["holder"]["site_id"] });
    let ticket = &status["tickets"][0];
    ensure(ticket["state"] == "elsewhere" && ticket["holder"] == holder, || ticket.to_string())?;
    let metrics = client.get("/metrics")?.text;
    let series = r#"systole_ticket_holder{ticket="shop",site="172.25.0.101",local="false"} 1"#;
    ensure(metrics.contains(series), || metrics.clone())?;

    world.run_ok(2, "pcs booth ticket grant spare")?;
    let mut spare = held_here("spare", "granted", "172.25.0.102");
    spare["tickets"][0]["expiry_time"] = Value::Null;
    world.until_json(2, STATUS, &spare).map(drop)
}

fn move_by_commands(world: &mut World) -> TestResult {
    world.expect_failure(2, "pcs booth ticket grant shop", &["granting a granted ticket"])?;
    world.expect_failure(0, "pcs booth ticket standby shpo", &["'shpo' does not exist"])?;
    world.expect_failure(0, "pcs booth ticket cleanup shop", &["booth ticket revoke"])?;
    world.run_ok(0, "pcs booth ticket standby shop")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs booth ticket revoke shop")?;
    world.expect_output(0, "pcs resource explain db", &["pcs booth ticket unstandby shop"])?;
    world.run_ok(0, "pcs booth ticket unstandby shop")?;

    // The handler `service-runnable` refuses the ticket for a site that cannot run the service.
    world.run_ok(2, "pcs constraint location db avoids ser3")?;
    world.expect_failure(2, "pcs booth ticket grant shop", &["before-acquire-handler"])?;
    world.run_ok(2, "pcs constraint delete location-db-ser3--INFINITY")?;
    world.run_ok(2, "pcs booth ticket grant shop")?;
    wait_serving(world, SOUTH)?;
    world.run_ok(0, "pcs booth restart")?;
    wait_passive(world, NORTH, SOUTH)
}

fn break_the_arbitrator(world: &mut World) -> TestResult {
    let both = |state: &str, kind| {
        let arbitrator = json!({"address": "172.25.0.4", "role": "arbitrator", "state": state});
        world.until_json(
            2,
            BOOTH,
            &json!({"members": [arbitrator], "problems": [{"kind": kind}]}),
        )?;
        world.until_reported(2, DOCTOR, kind, &["172.25.0.4"])
    };
    world.expect_failure(ARBITRATOR, "pcs booth destroy", &["pcs booth stop"])?;
    world.run_ok(ARBITRATOR, "pcs booth stop")?;
    both("not_running", Kind::BoothUnreachable)?;

    let mut server =
        world.host(ARBITRATOR).start(&["python3", "-c", GARBLING_SERVER], "garbler.out")?;
    both("failed", Kind::BoothInvalidMessages)?;
    world.run_ok(ARBITRATOR, "kill $(cat /run/garbler.pid)")?;
    server.wait()?;

    world.run_ok(ARBITRATOR, "echo another key > /etc/booth/booth.key && pcs booth start")?;
    both("wrong_key", Kind::BoothKeyMismatch)?;
    world.run_ok(ARBITRATOR, "pcs booth stop && pcs booth pull ser1 && pcs booth start")?;
    wait_healthy(world, SOUTH)?;
    // The two sites were a majority all the time.
    let starts = world.journal.entries_of("web")?;
    ensure(starts.last().is_some_and(|last| last == "ser3: start end"), || starts.join("\n"))?;

    world.run_ok(1, "chmod 644 /etc/booth/booth.key")?;
    check_remedy(&world.until_reported(0, DOCTOR, Kind::BoothFiles, &["ser2"])?, "pcs booth sync")?;
    world.run_ok(0, "pcs booth sync")?;
    world.expect_output(1, "stat -c '%U %a' /etc/booth/booth.key", &["hacluster 600"]).map(drop)
}

/// A server on booth's port that responds with bytes which are no message of booth.
const GARBLING_SERVER: &str = "
import os, socket
open('/run/garbler.pid', 'w').write(str(os.getpid()))
server = socket.create_server(('172.25.0.4', 9929))
while True:
    client, _ = server.accept()
    client.recv(4096)
    client.sendall(b'x' * 200)
    client.close()
";

fn take_down(world: &mut World) -> TestResult {
    world.expect_failure(2, "pcs booth destroy", &["is used in a cluster resource"])?;
    world.run_ok(ARBITRATOR, "pcs booth stop && pcs booth disable && pcs booth destroy")?;
    world.run_ok(0, "pcs booth delete && pcs booth destroy")?;
    world.expect_output(2, "pcs booth ticket remove shop", &["pcs booth ticket cleanup shop"])?;
    world.run_ok(2, "pcs booth delete && pcs booth ticket cleanup shop && pcs booth destroy")?;
    world.expect_failure(2, "crm_ticket --ticket shop --query-xml", &[])?;
    let history = world.journal.entries_of("db")?;
    ensure(history.last().is_some_and(|last| last == "ser3: stop end"), || history.join("\n"))?;
    let files = world.run_ok(2, "ls /etc/booth")?.stdout;
    ensure(files.is_empty(), || files.clone())
}
