//! Tests of commands and faults during a live migration, with the real scheduler.

use model::{Generation, NodeId, Term};

use super::overlap::ticket;
use super::remote_cluster::{Cluster, GUEST, WEB, primitive};
use crate::core::interface::{Cleanup, Duty, Effect, Event};

const STEPS: [&str; 3] = ["migrate_to vm on ser2", "migrate_from vm on ser3", "stop vm on ser2"];

fn machine(id: &str) -> String {
    primitive(id, &[("allow-migrate", "true")])
}

fn prefer(cluster: &mut Cluster, node: &str) {
    cluster.configure(&[&machine("vm")], &[("vm", node)]);
}

/// Returns a cluster in which `vm` migrates from ser2 to ser3, until one of the [`STEPS`] hangs.
fn migrating(step: usize) -> Cluster {
    let mut cluster = Cluster::new(&[&machine("vm")], &[("vm", "ser2")]);
    cluster.slow.push(STEPS[step]);
    prefer(&mut cluster, "ser3");
    assert_eq!(cluster.next_calls(), STEPS[..=step].join(", "));
    cluster
}

#[test]
fn a_migration_ends_before_the_next_one_begins() {
    for (step, home) in (0..3).flat_map(|step| [(step, "ser1"), (step, "ser2")]) {
        let mut cluster = migrating(step);
        prefer(&mut cluster, home);
        assert_eq!(cluster.next_calls(), "");
        let next = format!("migrate_to vm on ser3, migrate_from vm on {home}, stop vm on ser3");
        assert_eq!(cluster.release(), [&STEPS[step + 1..], &[&next]].concat().join(", "));
    }
}

#[test]
fn the_target_of_a_migration_is_in_use_from_its_first_step() {
    let cluster = Cluster::new(&[&machine("vm")], &[("vm", "ser2")]);
    assert!(!cluster.world.controller.is_in_use(NodeId(3)));
    for (step, name) in STEPS.iter().enumerate() {
        assert!(migrating(step).world.controller.is_in_use(NodeId(3)), "{name}");
    }
}

#[test]
fn a_new_dc_completes_a_migration() {
    for step in 0..3 {
        let mut cluster = migrating(step);
        cluster.replace_dc();
        assert_eq!(cluster.next_calls(), "");
        assert_eq!(cluster.release(), STEPS[step + 1..].join(", "));
    }
}

#[test]
fn a_guest_survives_a_new_plan_or_a_new_dc_in_each_step() {
    let steps = STEPS.into_iter().chain(["migrate_to inner", "migrate_from inner", "stop inner"]);
    for (step, has_new_dc) in steps.flat_map(|step| [(step, false), (step, true)]) {
        let mut cluster = Cluster::new(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")]);
        cluster.slow.push(step);
        cluster.configure(&[GUEST, WEB], &[("vm", "ser3"), ("web", "inner")]);
        assert!(cluster.next_calls().contains(step));
        match has_new_dc {
            true => cluster.replace_dc(),
            false => cluster.world.handle(Event::Replan { reason: "a test".to_owned() }),
        }
        let calls = cluster.next_calls() + &cluster.release();
        assert!(!calls.contains("start") && !calls.contains("web"), "{step} {has_new_dc}: {calls}");
        assert_eq!(cluster.world.controller.router(cluster.id("inner")), Some(NodeId(3)));
    }
}

#[test]
fn only_the_second_half_follows_in_maintenance_mode() {
    let mut cluster = migrating(0);
    for (maintenance, expected) in [("true", STEPS[1]), ("false", STEPS[2])] {
        cluster.properties = vec![("maintenance-mode", maintenance)];
        prefer(&mut cluster, "ser3");
        assert_eq!(cluster.release(), expected);
    }
}

#[test]
fn the_target_leaves_only_after_the_machine_has_left_it() {
    for has_new_dc in [false, true] {
        let mut cluster = migrating(0);
        if has_new_dc {
            cluster.replace_dc();
        }
        let has_left = |cluster: &Cluster| {
            cluster.world.effects.iter().any(|one| matches!(one, Effect::MayLeave { .. }))
        };
        cluster.world.handle(Event::LeaveAsked { node: NodeId(3) });
        assert_eq!(cluster.next_calls(), "");
        cluster.slow = vec!["stop vm on ser3"];
        assert!(cluster.next_calls().ends_with("stop vm on ser3") && !has_left(&cluster));
        cluster.release();
        assert!(has_left(&cluster));
    }
}

#[test]
fn a_refresh_probes_after_the_migration() {
    for node in [None, Some(NodeId(2)), Some(NodeId(3))] {
        let mut cluster = migrating(0);
        let cleanup = Cleanup { resource: Some("vm".into()), node, ..Cleanup::default() };
        cluster.world.handle(Event::Cleanup(cleanup));
        cluster.run(1_000);
        assert_eq!(cluster.sent, [""; 0]);
        cluster.slow.clear();
        cluster.run(1_000);
        assert_eq!(cluster.sent[..2], STEPS[1..]);
        assert!(cluster.sent_like("monitor vm").len() > 1);
        assert_eq!(cluster.next_calls(), STEPS[1..].join(", "));
    }
}

#[test]
fn the_target_is_stopped_after_the_fencing_of_a_lost_source() {
    for has_new_dc in [false, true] {
        let mut cluster = migrating(0);
        cluster.lose("ser2");
        prefer(&mut cluster, "ser1");
        assert_eq!(cluster.next_calls(), "", "the machine may still arrive");
        assert!(cluster.wants_fencing("ser2"));
        cluster.confirm_off("ser2");
        if has_new_dc {
            cluster.replace_dc();
        }
        assert_eq!(cluster.next_calls(), "stop vm on ser3, start vm on ser1");
    }
}

#[test]
fn the_target_is_stopped_if_the_source_returns_with_another_executor() {
    let mut cluster = migrating(0);
    cluster.lose("ser2");
    cluster.run(100);
    let probe = crate::core::testing::record("vm", "monitor", 0, 7, 1);
    cluster.world.histories.insert(NodeId(2), vec![probe]);
    cluster.world.executors.insert(NodeId(2), model::ExecutorId(22));
    cluster.world.set_view(&[1, 2, 3], true);
    let calls = cluster.next_calls();
    assert!(calls.contains("stop vm on ser3"), "{calls}");
}

#[test]
fn a_refresh_does_not_spare_the_target_of_a_lost_source_its_stop() {
    let mut cluster = migrating(0);
    let cleanup = Cleanup { resource: Some("vm".into()), ..Cleanup::default() };
    cluster.world.handle(Event::Cleanup(cleanup));
    cluster.lose("ser2");
    cluster.run(1_000);
    cluster.confirm_off("ser2");
    assert_eq!(cluster.next_calls(), "stop vm on ser3, start vm on ser3");
}

#[test]
fn a_withdrawn_stop_on_the_target_of_a_lost_source_is_sent_again() {
    let mut cluster = migrating(0);
    cluster.queued.push("stop vm on ser3");
    cluster.fail("migrate_to vm");
    cluster.run(1_000);
    cluster.lose("ser2");
    cluster.run(1_000);
    cluster.confirm_off("ser2");
    prefer(&mut cluster, "ser1");
    assert!(!cluster.next_calls().contains("start"));
    assert!(cluster.release().ends_with("start vm on ser1"));
}

#[test]
fn the_source_is_stopped_after_the_fencing_of_a_lost_target() {
    let mut cluster = migrating(0);
    cluster.lose("ser3");
    prefer(&mut cluster, "ser1");
    assert_eq!(cluster.release(), "");
    cluster.confirm_off("ser3");
    assert_eq!(cluster.next_calls(), "stop vm on ser2, start vm on ser1");
}

#[test]
fn a_failed_migration_is_recovered_once_whatever_the_clocks_say() {
    for (step, half) in [(0, "migrate_to vm"), (1, "migrate_from vm")] {
        let mut cluster = migrating(step);
        cluster.fail(half);
        assert!(!cluster.world.controller.status().to_xml().contains("fail-count"));
        cluster.clock_error_ms = -60_000;
        assert_eq!(cluster.release(), "stop vm on ser3, stop vm on ser2, start vm on ser3");
        cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        assert_eq!(cluster.next_calls(), "");
    }
}

#[test]
fn migration_limit_counts_both_halves_of_an_earlier_plan() {
    let both = machine("vm") + &machine("other");
    let mut cluster = Cluster::new(&[&both], &[("vm", "ser2"), ("other", "ser2")]);
    cluster.properties = vec![("migration-limit", "1")];
    cluster.slow = vec![STEPS[1], STEPS[0]];
    for (home, expected) in [("ser2", STEPS[0]), ("ser1", "")] {
        cluster.configure(&[&both], &[("vm", "ser3"), ("other", home)]);
        assert_eq!(cluster.next_calls(), expected);
    }
    cluster.slow.pop();
    assert_eq!(cluster.next_calls(), STEPS[1]);
    assert!(cluster.release().contains("migrate_from other on ser1"));
}

#[test]
fn a_target_that_returns_after_the_source_stopped_without_quorum_is_probed() {
    let mut cluster = Cluster::new(&[&machine("vm")], &[("vm", "ser1")]);
    cluster.slow.push("migrate_to vm");
    prefer(&mut cluster, "ser3");
    cluster.next_calls();
    cluster.replace_dc();
    cluster.world.set_view(&[1], false);
    let (generation, term) = (Generation(1), Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    assert_eq!(cluster.release(), "stop vm on ser1");
    prefer(&mut cluster, "ser2");
    cluster.world.set_view(&[1, 2, 3], true);
    cluster.world.lead(3);
    assert_eq!(
        cluster.next_calls(),
        "migrate_to vm on ser3, migrate_from vm on ser2, stop vm on ser3"
    );
}

#[test]
fn a_stop_on_the_source_that_waits_for_batch_limit_does_not_begin_in_maintenance_mode() {
    let resources = [&*machine("vm"), WEB];
    let homes = [("vm", "ser3"), ("web", "ser1")];
    let mut cluster = migrating(1);
    cluster.slow.push("start web");
    cluster.configure(&resources, &homes);
    assert_eq!(cluster.next_calls(), "start web on ser1");
    for property in [("batch-limit", "1"), ("maintenance-mode", "true")] {
        cluster.properties.push(property);
        cluster.configure(&resources, &homes);
        cluster.slow = vec!["start web"];
        assert_eq!(cluster.next_calls(), "");
    }
    assert_eq!(cluster.release(), "");
}

fn copies(cluster: &Cluster) -> Vec<&str> {
    cluster.active.iter().filter(|(_, id)| id == "vm").map(|(node, _)| node.as_str()).collect()
}

#[test]
fn a_machine_is_found_on_a_target_that_returns_unfenced() {
    for (fencing, is_refreshed) in [("true", true), ("false", true), ("false", false)] {
        let mut cluster = migrating(0);
        cluster.properties = vec![("stonith-enabled", fencing)];
        prefer(&mut cluster, "ser2");
        cluster.lose("ser3");
        cluster.active.remove(&("ser2".to_owned(), "vm".to_owned()));
        cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
        cluster.release();
        if is_refreshed {
            let cleanup = Cleanup { resource: Some("vm".into()), ..Cleanup::default() };
            cluster.world.handle(Event::Cleanup(cleanup));
        }
        cluster.run(30_000);
        cluster.world.set_view(&[1, 2, 3], true);
        cluster.run(30_000);
        assert_eq!(copies(&cluster), ["ser2"], "{fencing} {is_refreshed} {:?}", cluster.sent);
    }
}

#[test]
fn a_stop_for_a_lost_ticket_does_not_wait_for_the_fencing_of_the_target() {
    let mut cluster = migrating(0);
    cluster.world.handle(ticket(true));
    cluster.constraints = "<rsc_ticket id='at' rsc='vm' ticket='t' loss-policy='stop'/>".to_owned();
    prefer(&mut cluster, "ser3");
    cluster.lose("ser3");
    cluster.fail("migrate_to vm");
    assert_eq!(cluster.next_calls(), "");
    cluster.world.handle(ticket(false));
    assert_eq!(cluster.next_calls(), "stop vm on ser2");
}

#[test]
fn both_ends_are_stopped_if_they_lose_quorum_together() {
    let mut cluster = migrating(0);
    cluster.replace_dc();
    cluster.world.set_view(&[1, 2, 3], false);
    let (generation, term) = (Generation(1), Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.next_calls();
    assert_eq!(cluster.release(), "stop vm on ser3, stop vm on ser2");
}

#[test]
fn a_new_dc_withdraws_the_queued_stop_on_the_source() {
    let mut cluster = migrating(1);
    (cluster.slow, cluster.queued) = (Vec::new(), vec![STEPS[2]]);
    cluster.next_calls();
    cluster.replace_dc();
    cluster.properties = vec![("maintenance-mode", "true")];
    prefer(&mut cluster, "ser3");
    assert_eq!([cluster.next_calls(), cluster.release()], ["", ""]);
    assert_eq!(copies(&cluster), ["ser2", "ser3"], "the fixture keeps a copy until its stop");
}

#[test]
fn a_dc_that_never_saw_the_migration_finds_the_machine_after_the_fencing() {
    let mut cluster = migrating(0);
    cluster.lose("ser2");
    prefer(&mut cluster, "ser1");
    cluster.forget_status();
    cluster.replace_dc();
    assert_eq!(cluster.release(), "");
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.confirm_off("ser2");
    assert_eq!(
        cluster.next_calls(),
        "migrate_to vm on ser3, migrate_from vm on ser1, stop vm on ser3"
    );
}

#[test]
fn a_target_without_quorum_stops_a_machine_that_arrives_late() {
    let mut cluster = migrating(0);
    cluster.lose("ser2");
    cluster.world.set_view(&[1, 3], false);
    let (generation, term) = (Generation(1), Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.run(60_000);
    assert!((1..15).contains(&cluster.sent_like("stop vm on ser3").len()), "{:?}", cluster.sent);
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.run(31_000);
    assert_eq!(copies(&cluster), ["ser2"]);
}

#[test]
fn a_migration_follows_the_fencing_of_a_third_node_with_its_storage() {
    let storage = format!("<clone id='k'>{}</clone>", primitive("fs", &[]));
    let order = "<rsc_order id='o' first='k' then='vm'/><rsc_colocation id='c' rsc='vm' with-rsc='k' score='INFINITY'/>";
    let mut cluster = Cluster::empty();
    cluster.constraints =
        format!("{order}<rsc_location id='l' rsc='k' node='ser1' score='-INFINITY'/>");
    cluster.configure(&[&storage, &machine("vm")], &[("vm", "ser2")]);
    cluster.next_calls();
    cluster.lose("ser3");
    order.clone_into(&mut cluster.constraints);
    cluster.configure(&[&storage, &machine("vm")], &[("vm", "ser1")]);
    let mut calls = cluster.next_calls();
    cluster.confirm_off("ser3");
    calls += &cluster.next_calls();
    assert_eq!(copies(&cluster), ["ser1"], "{calls}");
}

#[test]
fn a_new_dc_keeps_a_machine_down_if_on_fail_says_so() {
    for policy in ["stop", "block"] {
        let resource = machine("vm").replace("interval=", &format!("on-fail='{policy}' interval="));
        let mut cluster = Cluster::new(&[&resource], &[("vm", "ser3")]);
        cluster.crash("vm", "ser3");
        cluster.next_calls();
        cluster.lose("ser2");
        cluster.replace_dc();
        cluster.run(100);
        cluster.confirm_off("ser2");
        assert_eq!(cluster.next_calls(), "", "{policy}");
    }
}

#[test]
fn a_target_without_its_ticket_stops_a_machine_that_arrives_late() {
    let mut cluster = migrating(0);
    cluster.world.handle(ticket(true));
    cluster.constraints = "<rsc_ticket id='at' rsc='vm' ticket='t' loss-policy='stop'/>".to_owned();
    prefer(&mut cluster, "ser3");
    cluster.lose("ser2");
    cluster.run(200_000);
    cluster.world.handle(ticket(false));
    assert_eq!(cluster.next_calls(), "stop vm on ser3");
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.run(31_000);
    assert_eq!(copies(&cluster), ["ser2"]);
}

#[test]
fn a_refresh_waits_for_a_second_half_that_batch_limit_delays() {
    let mut cluster = migrating(0);
    cluster.slow.push("start web");
    for limit in ["0", "1"] {
        cluster.properties = vec![("batch-limit", limit)];
        cluster.configure(&[&machine("vm"), WEB], &[("vm", "ser3")]);
        cluster.next_calls();
    }
    cluster.replace_dc();
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    cluster.slow = vec!["start web"];
    assert_eq!(cluster.next_calls(), "");
    assert_eq!(cluster.release(), STEPS[1..].join(", "));
}

#[test]
fn a_new_dc_looks_for_a_machine_that_a_stopped_source_has_left_running() {
    let mut cluster = migrating(0);
    cluster.leave_running("vm");
    cluster.sent.clear();
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("monitor vm on ser3").len(), 1, "{:?}", cluster.sent);
}

#[test]
fn a_machine_does_not_migrate_from_a_node_that_may_be_cut_off() {
    let disk = "<primitive id='disk' class='stonith' type='fence_scsi'><meta_attributes id='m'>\
        <nvpair id='n' name='provides' value='unfencing'/></meta_attributes></primitive>";
    let vm = primitive("vm", &[("allow-migrate", "true"), ("requires", "quorum")]);
    let mut cluster = Cluster::new(&[&vm], &[("vm", "ser2")]);
    cluster.world.records.get_mut(&NodeId(2)).unwrap().proof = "in doubt".to_owned();
    cluster.world.handle(Event::NodeRecords(cluster.world.records.clone()));
    cluster.configure(&[&vm, disk], &[("vm", "ser2")]);
    let calls = cluster.next_calls();
    assert!(calls.starts_with("stop vm on ser2, start vm on ser1"), "{calls}");
}

#[test]
fn a_member_that_reports_late_is_probed_for_a_migration_that_the_dc_never_saw() {
    let mut cluster = migrating(0);
    cluster.lose("ser2");
    cluster.forget_status();
    cluster.world.histories.remove(&NodeId(3));
    cluster.replace_dc();
    cluster.run(5_000);
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    cluster.sent.clear();
    let probe = crate::core::testing::record("vm", "monitor", 0, 7, 1);
    cluster.world.histories.insert(NodeId(3), vec![probe]);
    cluster.run(10_000);
    assert_eq!(cluster.sent[0], "monitor vm on ser3", "{:?}", cluster.sent);
}

#[test]
fn a_lost_node_that_returns_is_probed_for_a_migration_that_the_dc_never_saw() {
    let mut cluster = migrating(0);
    cluster.world.set_view(&[1], true);
    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(1_000);
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    cluster.sent.clear();
    let probe = crate::core::testing::record("vm", "monitor", 0, 7, 1);
    cluster.world.histories.insert(NodeId(3), vec![probe]);
    cluster.world.set_view(&[1, 3], true);
    cluster.run(10_000);
    assert_eq!(cluster.sent[0], "monitor vm on ser3", "{:?}", cluster.sent);
}

#[test]
fn a_partition_without_quorum_stops_a_machine_that_arrives_unannounced() {
    let mut cluster = Cluster::new(&[&machine("vm")], &[("vm", "ser2")]);
    cluster.lose("ser2");
    cluster.world.set_view(&[1, 3], false);
    let (generation, term) = (Generation(1), Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.run(60_000);
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.run(31_000);
    assert_eq!(copies(&cluster), ["ser2"]);
    cluster.run(600_000);
    let sent = cluster.sent.len();
    cluster.run(120_000);
    assert_eq!(cluster.sent.len(), sent, "the search ends");
}

#[test]
fn a_new_dc_finds_a_machine_of_whose_migration_only_the_former_dc_knew() {
    let disabled = primitive("vm", &[("allow-migrate", "true"), ("target-role", "Stopped")]);
    let mut cluster = Cluster::new(&[&disabled], &[]);
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.replace_dc();
    assert_eq!(cluster.next_calls(), "stop vm on ser3");
}

#[test]
fn a_new_dc_keeps_the_failure_of_a_stopped_machine() {
    let mut cluster = Cluster::new(&[&machine("vm")], &[("vm", "ser2")]);
    cluster.crash("vm", "ser2");
    cluster.run(1_000);
    let disabled = primitive("vm", &[("allow-migrate", "true"), ("target-role", "Stopped")]);
    cluster.configure(&[&disabled], &[]);
    cluster.run(1_000);
    cluster.replace_dc();
    cluster.run(1_000);
    assert!(cluster.world.controller.cluster().last_failure(NodeId(2), &"vm".into()).is_some());
}

#[test]
fn a_new_dc_finds_a_machine_on_a_node_whose_failure_did_not_keep_it_away() {
    let stop = "<operations><op id='vm-stop' name='stop' interval='0' on-fail='block'/>";
    let resource = machine("vm").replace("<operations>", stop);
    let mut cluster = Cluster::new(&[&resource], &[("vm", "ser3")]);
    cluster.crash("vm", "ser3");
    cluster.next_calls();
    cluster.configure(&[&resource], &[("vm", "ser2")]);
    cluster.next_calls();
    assert_eq!(copies(&cluster), ["ser2"]);
    cluster.lose("ser2");
    cluster.replace_dc();
    cluster.run(100);
    assert!(cluster.world.controller.cluster().last_failure(NodeId(3), &"vm".into()).is_some());
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.confirm_off("ser2");
    let calls = cluster.next_calls();
    assert!(!calls.contains("start"), "{calls}");
}

/// Replaces the DC after the loss of ser2, and lets `vm` arrive on ser3 if `arrives` is set.
fn lose_unheard_source(cluster: &mut Cluster, arrives: bool) {
    cluster.lose("ser2");
    cluster.replace_dc();
    cluster.next_calls();
    cluster.active.remove(&("ser2".to_owned(), "vm".to_owned()));
    if arrives {
        cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    }
    cluster.confirm_off("ser2");
}

fn failed_action(cluster: &Cluster) -> Option<&str> {
    cluster.world.controller.cluster().last_failure(NodeId(3), &"vm".into())?.get("operation_key")
}

#[test]
fn a_start_waits_for_the_probe_on_a_node_with_a_failed_start_even_under_a_further_dc() {
    let vm = primitive("vm", &[("allow-migrate", "true"), ("migration-threshold", "0")]);
    let mut cluster = Cluster::empty();
    cluster.slow.push("start vm on ser3");
    cluster.configure(&[&vm], &[("vm", "ser3")]);
    cluster.next_calls();
    cluster.fail("start vm");
    cluster.configure(&[&vm], &[("vm", "ser2")]);
    cluster.release();
    assert_eq!(copies(&cluster), ["ser2"]);
    cluster.slow.push("monitor vm on ser3");
    lose_unheard_source(&mut cluster, true);
    assert_eq!(cluster.next_calls(), "");
    cluster.replace_dc();
    assert_eq!(cluster.next_calls(), "");
    let calls = cluster.release();
    assert!(!calls.contains("start"), "{calls}");
    assert_eq!(copies(&cluster).len(), 1, "{calls}");
    assert_eq!(failed_action(&cluster), Some("vm_start_0"));
}

#[test]
fn a_probe_for_an_unseen_migration_keeps_the_effect_of_on_fail() {
    for (policy, arrives) in
        [("stop", false), ("stop", true), ("standby", false), ("standby", true)]
    {
        let vm = machine("vm").replace("interval=", &format!("on-fail='{policy}' interval="));
        let mut cluster = Cluster::empty();
        cluster.constraints =
            "<rsc_location id='l' rsc='vm' node='ser1' score='-INFINITY'/>".to_owned();
        cluster.configure(&[&vm], &[("vm", "ser3")]);
        cluster.next_calls();
        cluster.crash("vm", "ser3");
        cluster.next_calls();
        lose_unheard_source(&mut cluster, arrives);
        cluster.run(1_000);
        assert!(!cluster.sent_like("monitor vm on ser3").is_empty(), "{policy} {arrives}");
        assert_eq!(cluster.next_calls(), if arrives { "stop vm on ser3" } else { "" }, "{policy}");
        cluster.replace_dc();
        assert_eq!(cluster.next_calls(), "", "{policy} {arrives}");
        assert_eq!(failed_action(&cluster), Some("vm_monitor_10000"), "{policy} {arrives}");
    }
}

#[test]
fn a_failed_probe_on_one_member_does_not_end_the_search_on_the_others() {
    let mut cluster = migrating(0);
    cluster.slow = vec!["monitor vm on ser1", "stop vm on ser1"];
    cluster.lose("ser2");
    cluster.forget_status();
    cluster.replace_dc();
    assert_eq!(cluster.next_calls(), "");
    cluster.fail("monitor vm");
    cluster.run(1_000);
    cluster.active.remove(&("ser2".to_owned(), "vm".to_owned()));
    cluster.active.insert(("ser3".to_owned(), "vm".to_owned()));
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    let calls = cluster.release();
    assert!(!calls.contains("start"), "{calls}");
    assert_eq!(copies(&cluster), ["ser3"], "{calls}");
}
