//! Tests of operator commands after a loss of quorum, including those that the cluster must reject.

use std::time::Duration;

use serde_json::{Value, json};

use crate::needs::NFTABLES;
use crate::problems::{Kind, STATUS};
use crate::scenario::{Scenario, scenario};
use crate::web_access::User;
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("after_both_of_a_pair_were_off_unblock_fences_the_one_that_is_missing", || {
        World::with_fencing(2, both_off)
    }),
    scenario("where_nobody_can_be_fenced_unblock_wants_the_word_of_the_operator", || {
        World::with_fencing(2, nobody_to_ask)
    }),
    scenario("what_is_left_of_a_pair_fences_the_other_half_when_an_operator_says_so", || {
        World::with_fencing(2, other_half)
    }),
    scenario("a_node_that_is_cut_off_from_two_others_may_not_fence_them", || {
        World::with_fencing(3, cut_off)
    }),
    scenario("a_majority_that_is_lost_for_ever_is_given_up_by_an_operator", || {
        World::with_fencing(3, lost_for_ever)
    }),
    scenario("a_removal_that_fails_halfway_is_finished_by_the_advised_command", || {
        World::with_fencing(3, half_removed)
    }),
    scenario("what_is_left_of_three_can_be_put_into_maintenance_until_the_others_are_back", || {
        World::with_fencing(3, two_burnt)
    }),
    scenario("no_command_gives_up_a_node_that_evidently_runs_the_cluster", || {
        World::with_fencing(2, living_peer)
    })
    .needs(&[NFTABLES]),
    scenario(
        "a_node_that_boots_alone_waits_for_its_stopped_peer_only_if_that_has_continued",
        || World::with_fencing(2, stopped_peer),
    ),
    scenario("no_command_gives_up_a_node_that_is_up_and_has_left_resources_running", || {
        World::with_fencing(2, left_running)
    }),
    scenario("a_local_restore_uses_the_backup_only_if_no_node_has_a_configuration", || {
        World::with_cluster(2, 1, restored_locally)
    }),
    scenario("no_command_on_an_outdated_node_deletes_the_newer_files_of_its_peer", || {
        World::with_cluster(2, 1, outdated_node)
    }),
    scenario("a_backup_is_refused_if_it_lacks_a_node_and_works_if_a_node_is_lost", || {
        World::with_hosts(2, 1, other_nodes_than_the_backup)
    }),
    scenario("a_link_that_is_added_to_a_running_cluster_accepts_connections", || {
        World::with_cluster(2, 2, added_link)
    }),
    scenario("the_only_link_is_not_changed_while_a_node_is_off", || {
        World::with_fencing(2, missed_link)
    }),
];

const GIVEN_UP: &str = "changes that only the missing nodes have are given up";

fn both_off(world: &mut World) -> TestResult {
    world.start_resource("one")?;
    world.until_idle(0)?;
    for number in [0, 1] {
        world.crash(number)?;
    }
    world.cluster.reboot(0)?;
    world.until_output(0, "pcs status", &["WITHOUT quorum", "ser2"])?;
    let refused = world.run(0, "pcs resource create two ocf:test:journal")?;
    ensure(refused.code != 0, || "it did not wait for the other one".to_owned())?;
    world.expect_output(
        0,
        "pcs quorum unblock --yes",
        &[GIVEN_UP, "Node: ser2 fenced", "Waiting for nodes canceled"],
    )?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(0, "pcs resource create two ocf:test:journal")?;
    world.rejoin(1, 0, 2)?;
    world.check_never_active_twice()
}

fn living_peer(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(1, "pcs cluster stop")?;
    world.wait_started_on(0, "one", 0)?;
    let chain = "chain in { type filter hook input priority 0; udp dport 5405 drop; }";
    world.run_ok(1, &format!("echo 'table inet deaf {{ {chain}; }}' | nft -f -"))?;
    world.run_ok(1, "pcs cluster start")?;
    world.until_output(1, "pcs status", &["the cluster runs on ser1", "UDP and TCP on ser2"])?;
    world.until_output(1, "pcs quorum status", &["Total votes:      1"])?;
    world.until_absent(1, "pcs status", "pcs quorum")?;
    let fence = "pcs stonith fence ser1 --off";
    for line in [
        "pcs quorum unblock --force",
        "pcs quorum recover ser1 --force",
        "pcs quorum expected-votes 1",
        "corosync-quorumtool -e 1",
        "pcs stonith confirm ser1 --force",
        "stonith_admin --confirm 1",
    ] {
        let stop = "'pcs cluster stop --force' on ser1";
        let wanted = ["ser1 is not off: its pcsd", "Repair the connection", stop];
        world.expect_failure(1, line, &wanted)?;
    }
    page_and_api_refuse_to_give_up_ser1(world)?;
    world.expect_failure(0, "pcs stonith confirm ser2 --force", &["ser2 is not off"])?;
    world.run_ok(1, fence)?;
    world.run_ok(1, "pcs quorum expected-votes 1")?;
    world.run_ok(1, "pcs resource create two ocf:test:journal")?;
    world.wait_started_on(1, "one", 1)?;
    world.check_never_active_twice()
}

/// Checks that the page of ser2 offers no recovery, and that page and API refuse a forced one.
fn page_and_api_refuse_to_give_up_ser1(world: &World) -> TestResult {
    let user = User::log_in_on(world, 1, "hacluster")?;
    let mut overview = String::new();
    world.wait("the link to the page on ser1", || {
        overview = user.get("/")?.body;
        Ok(overview.contains("Open the page on ser1"))
    })?;
    let offers_recovery =
        overview.contains("quorum.unblock") || overview.contains("quorum.recover");
    ensure(!offers_recovery, || overview)?;
    let has_reason = |text: &str| text.to_lowercase().contains("ser1 is not off: its pcsd");
    for action in [
        json!({"action": "quorum.unblock", "nodes": ["ser1"]}),
        json!({"action": "quorum.recover", "nodes": ["ser1"]}),
        json!({"action": "node.confirm_off", "node": "ser1"}),
    ] {
        let dialog = user.submit("/plan", &format!("force=true&action={action}"))?.body;
        let can_apply = dialog.contains("name=\"proposal\"");
        ensure(has_reason(&dialog) && !can_apply, || format!("{action}: {dialog}"))?;

        let change = json!({"actions": [action], "force": true}).to_string();
        let plan = user.post("/systole/v1/changes?plan=true", &change)?;
        ensure(plan.status == 422 && has_reason(&plan.body), || format!("{change}: {plan:?}"))?;

        // A client of the API can apply a change without a plan.
        let accepted = user.post("/systole/v1/changes?wait=true", &change)?;
        ensure(accepted.status == 202, || format!("{change}: {accepted:?}"))?;
        let mut task = Value::Null;
        world.wait("the end of the task", || {
            let body = user.get(accepted.header("location"))?.body;
            task = serde_json::from_str(&body).unwrap_or_default();
            Ok(task["state"] != "running")
        })?;
        let is_rejected = task["state"] == "failed" && task["error"]["kind"] == "rejected";
        ensure(is_rejected && has_reason(&task.to_string()), || format!("{change}: {task}"))?;
    }
    ensure(world.host(0).is_up(), || "a refused recovery has fenced ser1".to_owned())
}

fn stopped_peer(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set dc-deadtime=8s")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(1, "pcs cluster stop")?;
    world.wait_started_on(0, "one", 0)?;
    for continues in [false, true] {
        world.until_idle(0)?;
        world.crash(0)?;
        if continues {
            world.run_ok(1, "pcs cluster start")?;
            world.until_output(1, "pcs status", &["type 'pcs quorum unblock'"])?;
            world.run_ok(1, "pcs quorum unblock")?;
            world.wait_started_on(1, "one", 1)?;
            world.run_ok(1, "pcs cluster stop --force")?;
        }
        world.cluster.reboot(0)?;
        if continues {
            world.until_output(
                0,
                "pcs status",
                &["ser2 has continued", "type 'pcs quorum unblock'"],
            )?;
            ensure(world.host(1).is_up(), || "ser2 must not be fenced unasked".to_owned())?;
            world.run_ok(0, "pcs quorum unblock")?;
        }
        world.wait_started_on(0, "one", 0)?;
        ensure(world.host(1).is_up() != continues, || {
            format!("ser2 must be fenced exactly if it has continued, which is {continues}")
        })?;
    }
    world.check_never_active_twice()
}

fn left_running(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(1, "pcs cluster stop")?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    world.run_ok(0, "pcs cluster stop --force")?;
    world.power.set_broken(true)?;
    world.run_ok(1, "pcs cluster start")?;
    world.until_output(1, "pcs status", &["WITHOUT quorum"])?;
    let why = ["ser1 is up, and has left one running", "stop pcsd there"];
    world.expect_failure(1, "pcs stonith confirm ser1 --force", &why)?;
    world.expect_failure(1, "pcs quorum unblock --force", &why)?;
    world.run_ok(1, "mv /var/lib/pcsd/known-hosts /run/known-hosts")?;
    let why = ["ser1 is up, but its pcsd cannot be queried", "pcs stonith confirm ser1"];
    world.expect_failure(1, "pcs quorum unblock --force", &why)?;
    world.power.set_broken(false)?;
    world.run_ok(1, "pcs quorum unblock --force")?;
    world.wait_started_on(1, "one", 1)?;
    world.check_never_active_twice()
}

fn outdated_node(world: &mut World) -> TestResult {
    world.run_ok(0, "cp /etc/corosync/corosync.conf /run/old")?;
    world.run_ok(1, "pcs cluster config update totem token=4000")?;
    world.run_ok(0, "cp /run/old /etc/corosync/corosync.conf")?;
    let why = ["'ser2' has a newer corosync.conf"];
    world.expect_failure(0, "pcs cluster config update totem token=5000", &why)?;
    world.run_ok(1, "pcs cluster sync")?;

    world.run_ok(0, "pcs cluster stop")?;
    world.run_ok(1, "pcs resource create later ocf:test:journal")?;
    world.expect_failure(0, "pcs cluster node remove ser2", &["may be only on 'ser2'"])?;
    world.run_ok(0, "pcs cluster start --wait=60 && pcs cluster node remove ser2")?;
    world.wait_started_on(0, "later", 0)
}

fn other_nodes_than_the_backup(world: &mut World) -> TestResult {
    world.cluster.set_up_with("mycluster", 1, "--start --wait")?;
    world.run_ok(0, "pcs property set stonith-enabled=false && pcs config backup /run/one")?;
    world.run_ok(0, "pcs cluster node add ser2 --start --wait")?;
    world.run_ok(0, "pcs resource create saved ocf:test:journal")?;
    world.run_ok(0, "pcs config backup /run/both && pcs cluster stop --all")?;
    world.expect_failure(0, "pcs config restore /run/one.tar.bz2", &["lacks 'ser2'"])?;

    world.run_ok(0, "pcs host deauth ser2")?;
    world.crash(1)?;
    world.run_ok(0, "pcs config restore --local /run/both.tar.bz2")?;
    world.run_ok(0, "pcs cluster node remove ser2 --skip-offline --force")?;
    world.run_ok(0, "pcs cluster start --wait=60")?;
    world.wait_started_on(0, "saved", 0)
}

fn added_link(world: &mut World) -> TestResult {
    let address = |node| world.host(node).address(1).ok_or_else(|| "no second link".to_owned());
    let (first, second) = (address(0)?, address(1)?);
    let listeners = format!("ss -Hltn src {second} | wc -l");
    world.run_ok(0, "pcs cluster link remove 1")?;
    world.until_output(1, &listeners, &["0"])?;
    let update = format!("pcs cluster link update 0 ser2={second}");
    world.expect_failure(0, &update, &["No working link would stay unchanged"])?;
    world.run_ok(0, &format!("pcs cluster link add ser1={first} ser2={second}"))?;
    world.until_output(1, &listeners, &["1"])?;
    world.until_output(0, "pcs cluster link update 0 options mcastport=5500", &["Succeeded"])?;
    world.until_output(1, "ss -Hltn", &[":5500"])?;
    world.host(1).cut(0)?;
    world.run_ok(1, "pcs resource create one ocf:test:journal --wait=60")?;
    world.expect_output(1, "pcs status", &["Online: [ ser1 ser2 ]"])?;
    world.host(1).reconnect(0)?;
    world.run_ok(0, "pcs cluster link remove 0")?;
    world.run_ok(0, "pcs cluster stop ser2")?;
    world.run_ok(0, "pcs cluster start ser2 --wait=60")?;
    world.run_ok(1, "pcs resource create two ocf:test:journal --wait=60").map(drop)
}

fn missed_link(world: &mut World) -> TestResult {
    let update = "pcs cluster link update 0 options mcastport=5500 --skip-offline";
    world.run_ok(1, "pcs cluster stop")?;
    world.crash(1)?;
    world.expect_failure(0, update, &["'ser2'. A node that misses this change"])?;
    world.rejoin(1, 0, 2)?;
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(0, update)?;
    world.run_ok(0, "pcs cluster start --all --wait=60")?;
    world.wait_online(0, 2).map(drop)
}

fn restored_locally(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create saved ocf:test:journal")?;
    world.wait_started(1, "saved")?;
    for node in [0, 1] {
        world.run_ok(node, "pcs config backup /run/backup")?;
    }
    world.run_ok(0, "pcs resource create later ocf:test:journal")?;
    for (restored, keeps_later) in [(&[1][..], true), (&[0, 1], false)] {
        world.run_ok(0, "pcs cluster stop ser2")?;
        world.run_ok(0, "pcs cluster stop --force")?;
        for node in restored {
            world.run_ok(*node, "pcs config restore --local /run/backup.tar.bz2")?;
        }
        world.run_ok(0, "pcs cluster start --all --wait=60")?;
        world.wait_started(1, "saved")?;
        let config = world.run_ok(1, "pcs resource config")?.stdout;
        ensure(config.contains("later") == keeps_later, || config.clone())?;
    }
    Ok(())
}

fn nobody_to_ask(world: &mut World) -> TestResult {
    world.start_resource("one")?;
    world.until_idle(0)?;
    for number in [0, 1] {
        world.crash(number)?;
    }
    world.power.set_broken(true)?;
    world.cluster.reboot(0)?;
    world.until_output(0, "pcs status", &["WITHOUT quorum", "ser2"])?;
    let why = [GIVEN_UP, "Unable to fence 'ser2'", "the power switch does not answer", "--force"];
    world.expect_failure(0, "pcs quorum unblock", &why)?;
    ensure(world.journal.count("one", "start end")? == 1, || "it was started again".to_owned())?;
    world.expect_output(
        0,
        "pcs quorum unblock --force",
        &[
            "relies on your confirmation",
            "keep 'ser2' off until it can reach",
            "Waiting for nodes canceled",
        ],
    )?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(0, "pcs resource create two ocf:test:journal")?;
    world.power.set_broken(false)?;
    world.rejoin(1, 0, 2)?;
    world.check_never_active_twice()
}

fn other_half(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set stonith-max-attempts=1")?;
    let home = world.start_resource("one")?;
    let (left, name) = (1 - home, world.name(home).to_owned());
    // Delay the fencing of the node that should survive. Otherwise the disconnected node would
    // fence it as soon as the power switch works again.
    let delays = format!("pcmk_delay_base='{name}:0s;{}:600s'", world.name(left));
    world.run_ok(0, &format!("pcs stonith update power {delays}"))?;
    world.until_idle(0)?;
    world.power.set_broken(true)?;
    world.host(home).cut(0)?;
    world.until_problem(left, Kind::FencingBlocked, &[world.name(home)])?;
    world.until_output(left, "pcs stonith history", &["the power switch does not answer"])?;
    world.power.set_broken(false)?;
    let fences = format!("Fencing {name}");
    world.expect_output(left, "pcs quorum unblock", &[&fences, "Waiting for nodes canceled"])?;
    ensure(!world.host(home).is_up(), || "the other half was not fenced".to_owned())?;
    world.wait_started_on(left, "one", left)?;
    let status = world.run_ok(left, "pcs status")?;
    ensure(!status.stdout.contains("UNSAFE"), || format!("it is off:\n{}", status.stdout))?;
    world.check_never_active_twice()
}

fn cut_off(world: &mut World) -> TestResult {
    // Delay the fencing of ser1. Otherwise the other nodes would fence it before the test could run
    // commands there.
    world.run_ok(0, "pcs stonith update power pcmk_delay_base='ser1:60s;ser2:0s;ser3:0s'")?;
    world.until_idle(0)?;
    world.host(0).cut(0)?;
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    for line in ["pcs quorum unblock", "pcs quorum unblock --force"] {
        let why = ["2 of the 3 nodes", "ser2, ser3", "repair the network", "pcs quorum recover"];
        world.expect_failure(0, line, &why)?;
    }
    pause(Duration::from_secs(1));
    ensure((1..3).all(|number| world.host(number).is_up()), || "they were fenced".to_owned())?;
    world.wait_online(1, 2)?;
    world.run_ok(1, "pcs resource create one ocf:test:journal").map(drop)
}

fn lost_for_ever(world: &mut World) -> TestResult {
    world.start_resource("one")?;
    world.until_idle(0)?;
    for number in [1, 2] {
        world.crash(number)?;
    }
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    world.expect_failure(0, "pcs quorum recover ser2 --force", &["ser3 is missing, too"])?;
    world.expect_failure(0, "pcs quorum recover ser1 ser2 ser3 --force", &["ser1 is not lost"])?;
    let output = world.expect_output(
        0,
        "pcs quorum recover ser2 ser3 --force 2>&1",
        &["Node: ser2 fenced", "Node: ser3 fenced", "goes on without ser2 ser3"],
    )?;
    let counts = ["Node: ser2 fenced", "Fencing ser2 again", "Fencing ser3 again", "Unable to"]
        .map(|text| output.stdout.matches(text).count());
    ensure(counts == [1, 1, 0, 0], || output.stdout.clone())?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(0, "pcs resource create two ocf:test:journal")?;
    world.run_ok(0, "pcs cluster node remove ser3 --skip-offline")?;
    // Reboot a node that was assumed to be lost for good. It must adopt the current configuration.
    world.rejoin(1, 0, 2)?;
    world.until_output(1, "pcs resource config", &["two"])?;
    world.check_never_active_twice()
}

fn half_removed(world: &mut World) -> TestResult {
    const FILE: &str = "/etc/corosync/corosync.conf";
    world.until_idle(0)?;
    // A directory in place of the file makes the update fail on ser2, after ser3 is destroyed.
    world.run_ok(1, &format!("mv {FILE} /run/old && mkdir {FILE}"))?;
    let advice = ["run 'pcs cluster node remove ser3' on a node", "pcs cluster sync"];
    world.expect_failure(0, "pcs cluster node remove ser3", &advice)?;
    world.crash(1)?;
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    world.until_output(0, "pcs status", &["pcs cluster node remove ser3 --skip-offline"])?;
    let remove = "pcs cluster node remove ser2 ser3 --skip-offline";
    world.expect_output(0, "pcs quorum recover ser2 ser3 --force", &[remove])?;
    world.expect_failure(0, "pcs cluster node remove ser3 ser9", &["'ser9' does not appear"])?;
    let said = ["ser1: Corosync configuration reloaded", "not destroyed the cluster on 'ser3'"];
    world.expect_output(0, &format!("{remove} 2>&1"), &said)?;
    world.run_ok(0, "cibadmin --query --scope nodes > /run/nodes && ! grep ser3 /run/nodes")?;
    Ok(())
}

fn two_burnt(world: &mut World) -> TestResult {
    const DECIDED: Kind = Kind::ChangeWithoutQuorum;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(0, "pcs constraint location one prefers ser1")?;
    world.wait_started_on(0, "one", 0)?;
    world.until_idle(0)?;
    let stops = world.journal.count("one", "stop end")? + 1;
    for number in [1, 2] {
        world.crash(number)?;
    }
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    world.wait("a stop", || Ok(world.journal.count("one", "stop end")? == stops))?;
    world.expect_failure(0, "pcs resource disable one --force", &["no quorum"])?;
    world.expect_failure(0, "pcs property set maintenance-mode=true", &["no quorum", "--force"])?;
    world.expect_output(
        0,
        "pcs property set maintenance-mode=true --force",
        &["There is no quorum"],
    )?;
    world.until_problem(0, DECIDED, &["maintenance-mode=true"])?;
    world.until_output(0, STATUS, &["Resource management is DISABLED"])?;
    // Start a resource manually, as an operator would. The cluster must not stop it.
    world.run_ok(0, "pcs resource debug-start one")?;
    world.host(0).kill(&World::role("node"))?;
    let decided = json!({"kind": DECIDED, "quotes": ["maintenance-mode=true"]});
    world.until_json(0, STATUS, &json!({"problems": [{"kind": Kind::NoQuorum}, decided]}))?;
    for number in [1, 2] {
        world.cluster.reboot(number)?;
    }
    world.wait_online(0, 3)?;
    world.until_no_problem(0, DECIDED)?;
    world.until_output(1, "pcs property config", &["maintenance-mode=true"])?;
    world.until_idle(0)?;
    ensure(world.journal.count("one", "stop end")? == stops, || "it was stopped".to_owned())?;
    world.run_ok(0, "pcs resource refresh one")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set maintenance-mode=false")?;
    world.wait_started_on(0, "one", 0)?;
    ensure(world.journal.count("one", "stop end")? == stops, || "it was stopped".to_owned())?;
    world.check_never_active_twice()
}
