//! Tests of unfencings that an operator requests, or that a failure of the device causes.

use crmd::core::attributes::SetAttribute;
use crmd::core::marks_unfencing;
use model::{ExitCode, NodeId};
use stonithd::core::device::AgentTraits;

use super::returning::{actions_on, end_agents, unfence_at, with_shared_disks};
use crate::core::interface::Input;
use crate::core::message::{Action, Caller, FenceParams, ToolRequest};
use crate::core::testing::Cluster;

#[test]
fn an_operator_can_unfence_a_member_only_while_it_runs_nothing() {
    let (mut cluster, home) = with_shared_disks(2);
    let other = cluster.dc();
    for at in [home, other] {
        assert_eq!(unfence_at(&mut cluster, at, home), Some(ExitCode::Error), "asked on n{at}");
        assert_eq!(unfence_at(&mut cluster, at, other), Some(ExitCode::Ok), "asked on n{at}");
    }
    assert_eq!(actions_on(&cluster, home), [""; 0]);
}

#[test]
fn nothing_starts_on_a_member_while_an_operator_unfences_it() {
    let (mut cluster, home) = with_shared_disks(2);
    let other = cluster.dc();
    cluster.slow_agents = Some(Vec::new());
    assert_eq!(unfence_at(&mut cluster, home, other), None);
    let wish = format!("<rsc_location id='wish' rsc='a' node='n{other}' score='500'/>");
    cluster.change(
        other,
        &format!("<configuration><constraints>{wish}</constraints></configuration>"),
    );
    cluster.run(3_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [other]);
}

#[test]
fn an_operator_cannot_unfence_a_member_whose_start_only_the_dc_knows() {
    let (mut cluster, home) = with_shared_disks(3);
    let dc = cluster.dc();
    let idle = NodeId(6 - dc.0 - home.0);
    let resource = "<primitive id='b' class='ocf' provider='sim' type='Thing'/>";
    let wish = format!("<rsc_location id='wish' rsc='b' node='n{idle}' score='500'/>");
    cluster.change(
        dc,
        &format!(
            "<configuration><resources>{resource}</resources><constraints>{wish}</constraints>\
             </configuration>"
        ),
    );
    for _ in 0..10_000 {
        if !cluster.core(dc).controller().is_in_use(idle) && !cluster.deliver_one() {
            cluster.tick(10);
        }
    }
    assert!(!cluster.core(home).controller().is_in_use(idle));
    assert_eq!(unfence_at(&mut cluster, home, idle), Some(ExitCode::Error));
    assert_eq!((cluster.active_nodes("b"), actions_on(&cluster, idle)), (vec![idle], vec![]));
}

/// Loses a node of a pair while the device fails, and confirms that it is off. `status` is
/// the device's word on the survivor's second disk. Returns the cluster and the survivor.
fn confirm_after_failed_fencing(is_busy: bool, status: Result<&str, &str>) -> (Cluster, NodeId) {
    let (mut cluster, home) = with_shared_disks(2);
    let (survivor, lost) = if is_busy { (home, cluster.dc()) } else { (cluster.dc(), home) };
    let check = "<nvpair id='i-c' name='pcmk_host_check' value='none'/>\
                 <nvpair id='i-d' name='devices' value='/dev/a,/dev/b'/>";
    let device = format!(
        "<primitive id='device' class='stonith' type='fence_story'>\
         <instance_attributes id='i'>{check}</instance_attributes></primitive>"
    );
    cluster.change(
        survivor,
        &format!("<configuration><resources>{device}</resources></configuration>"),
    );
    cluster.run(5_000);
    let actions = ["on", "off", "status"].map(str::to_owned).into();
    let traits = Ok(AgentTraits { on_target: true, actions, ..AgentTraits::default() });
    cluster.input(survivor, Input::FenceAgentDescribed { agent: "fence_story".to_owned(), traits });
    cluster.slow_agents = Some(Vec::new());
    cluster.power_off(lost);
    cluster.view(&[survivor], true);
    let fail = |cluster: &mut Cluster| {
        cluster.run(1_000);
        end_agents(cluster, "reboot", Err("no such key"));
        end_agents(cluster, "status", Ok("Status: ON"));
        let second_disk = ("devices".to_owned(), "/dev/b".to_owned());
        let mut running = cluster.slow_agents.iter().flatten().map(|(.., call)| call);
        assert!(running.all(|one| one.action != "status" || one.parameters.contains(&second_disk)));
        end_agents(cluster, "status", status)
    };
    assert!((0..20).map(|_| fail(&mut cluster)).sum::<usize>() > 0, "the device was not asked");
    cluster.act(survivor, Action::ConfirmOff { target: format!("n{lost}") });
    fail(&mut cluster);
    cluster.run(1_000);
    (cluster, survivor)
}

#[test]
fn one_confirmation_suffices_if_the_failing_device_reports_that_the_survivor_has_access() {
    let (mut cluster, survivor) = confirm_after_failed_fencing(false, Ok("Status: ON"));
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 0);
    assert_eq!(cluster.active_nodes("a"), [survivor]);
}

#[test]
fn a_survivor_is_unfenced_first_unless_the_failing_device_reports_that_it_has_access() {
    for status in [Ok("off"), Err("no route to the device")] {
        let (mut cluster, _) = confirm_after_failed_fencing(false, status);
        assert_eq!(cluster.active_nodes("a"), []);
        assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    }
}

#[test]
fn a_busy_survivor_stops_for_an_unfencing_only_if_the_device_reports_a_missing_disk() {
    for (status, unfencings) in [(Ok("off"), 1), (Err("no route to the device"), 0)] {
        let (mut cluster, _) = confirm_after_failed_fencing(true, status);
        cluster.run(5_000);
        assert_eq!(cluster.active_nodes("a").len(), 1 - unfencings);
        assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), unfencings);
    }
}

#[test]
fn a_start_that_waits_for_an_operators_unfencing_waits_for_the_repeated_fencing_too() {
    let (mut cluster, home) = with_shared_disks(3);
    let dc = cluster.dc();
    let idle = NodeId(6 - dc.0 - home.0);
    let ban = format!("<rsc_location id='ban' rsc='a' node='n{dc}' score='-INFINITY'/>");
    cluster.change(dc, &format!("<configuration><constraints>{ban}</constraints></configuration>"));
    cluster.slow_agents = Some(Vec::new());
    assert_eq!(unfence_at(&mut cluster, dc, idle), None);
    cluster.power_off(home);
    cluster.view(&[dc.min(idle), dc.max(idle)], true);
    cluster.run(1_000);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.run(10_000);
    assert_eq!(cluster.active_nodes("a"), []);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [idle]);
}

#[test]
fn a_member_that_was_cut_off_stops_its_resources_when_it_loses_quorum() {
    let (mut cluster, home) = with_shared_disks(3);
    let (target, action) = (format!("n{home}"), stonithd::core::Action::Off);
    let params = FenceParams { target, action, timeout_ms: 0, delay_ms: None, tolerance_ms: 0 };
    cluster.act(cluster.dc(), Action::Fence(params));
    cluster.run(5_000);
    assert!(cluster.active_nodes("a").contains(&home), "the cluster takes it for off");
    (1..=3).map(NodeId).filter(|node| *node != home).for_each(|node| cluster.power_off(node));
    cluster.view(&[home], false);
    cluster.run(5_000);
    assert_eq!(cluster.active_nodes("a"), []);
}

#[test]
fn a_resource_does_not_stop_for_a_move_to_a_member_whose_unfencing_voids_a_fencing() {
    let (mut cluster, home) = with_shared_disks(5);
    let dc = cluster.dc();
    let absent = (1..=5).map(NodeId).find(|node| ![home, dc].contains(node)).unwrap();
    cluster.power_off(absent);
    cluster.view(&Vec::from_iter((1..=5).map(NodeId).filter(|node| *node != absent)), true);
    cluster.run(5_000);
    cluster.slow_agents = Some(Vec::new());
    let marks = cluster.core(home).attributes().all().filter(|one| one.node == home);
    let delete = |name: String| {
        let (set, value, dampening_ms) = (None, None, None);
        SetAttribute { node: home, set, name, value, dampening_ms, private: false }
    };
    let names = marks.map(|one| one.name.clone()).filter(|name| marks_unfencing(name));
    let changes = names.map(delete).collect();
    cluster.tool(home, ToolRequest::Attributes { caller: Caller::default(), changes });
    cluster.run(5_000);
    let refuge = cluster.active_nodes("a");
    assert!(matches!(refuge[..], [node] if node != home), "{refuge:?}");
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.run(10_000);
    assert_eq!(cluster.active_nodes("a"), refuge);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
}
