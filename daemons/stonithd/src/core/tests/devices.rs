//! Tests that the fencer obeys each setting of a fence device wherever it uses the device.

use model::NodeId;

use crate::core::device::AgentTraits;
use crate::core::testing::{TestCluster, config, request, works};
use crate::core::{Action, Event, Request};

const ANY: &str = "pcmk_host_check=none";

fn levels(levels: &[&str]) -> String {
    let level = |(index, devices): (usize, &&str)| {
        format!(
            "<fencing-level id='l{index}' target='n3' index='{}' devices='{devices}'/>",
            index + 1
        )
    };
    let levels: String = levels.iter().enumerate().map(level).collect();
    format!("<fencing-topology>{levels}</fencing-topology>")
}

/// Returns a cluster of three that has lost `n3`.
fn without_third(devices: &[(&str, &str)], topology: &[&str]) -> TestCluster {
    let mut world = TestCluster::new(3, &config(devices, &levels(topology)));
    world.view(&[1, 2].map(NodeId));
    world
}

#[test]
fn each_device_waits_its_own_delay_and_the_delay_of_the_request_counts_once() {
    let devices = [
        ("a", "pcmk_host_check=none|pcmk_off_retries=1"),
        ("b", "pcmk_host_check=none|pcmk_delay_base=5s"),
    ];
    for (topology, calls_of_a) in [(&["a", "b"][..], 2), (&["a,b"], 1), (&[], 2)] {
        let mut world = without_third(&devices, topology);
        if calls_of_a > 1 {
            world.answer =
                |device| if device.id == "a" { Err("down".to_owned()) } else { works(device) };
        }
        world.fence(1, Request { delay_ms: Some(3_000), ..request(3, Action::Off, true) });
        assert_eq!(world.run_until_used(1), 3_000, "{topology:?}");
        world.run_until_used(calls_of_a);
        assert_eq!(world.run_until_used(calls_of_a + 1), 5_050, "{topology:?}");
        assert_eq!(world.used[calls_of_a], "b off n3 on n1");
    }
}

#[test]
fn a_device_pauses_a_second_between_its_attempts() {
    let mut world = without_third(&[("a", ANY)], &[]);
    world.answer = |_| Err("busy".to_owned());
    world.fence(1, request(3, Action::Off, true));
    assert_eq!(world.run_until_used(2), 1_050);
}

#[test]
fn the_target_counts_as_off_before_its_devices_are_switched_on_again() {
    let mut world = without_third(&[("a", ANY), ("b", ANY)], &["a,b"]);
    world.takes_ms = 15_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.run(30_000);
    assert!(world.outcomes(2)[0].starts_with("n3 off"), "{:?}", world.outcomes(2));
    assert!(!world.is_target(2, 3));
    world.run(60_000);
    assert_eq!(world.used, ["a off n3 on n1", "b off n3 on n1", "a on n3 on n1", "b on n3 on n1"]);
    assert_eq!((world.outcomes(2).len(), world.fencers[&NodeId(2)].records().len()), (1, 1));
}

#[test]
fn a_new_fencing_stops_the_power_on_of_an_earlier_reboot_first() {
    let mut world = without_third(&[("a", ANY), ("b", ANY)], &["a,b"]);
    world.takes_ms = 5_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.run_until_used(3);
    world.fence(2, request(3, Action::Off, false));
    world.run_until_used(4);
    assert_eq!(world.running.len(), 1, "the 'on' has ended: {:?}", world.running);
    world.run(60_000);
    assert_eq!(world.used[2..], ["a on n3 on n1", "a off n3 on n2", "b off n3 on n2"]);
}

#[test]
fn a_device_that_is_to_stay_off_is_not_switched_on() {
    let off = "pcmk_host_check=none|pcmk_reboot_action=off";
    for (b, wanted) in [(off, &[][..]), (ANY, &["b on n3 on n1"])] {
        let mut world = without_third(&[("a", off), ("b", b)], &["a,b"]);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(5_000);
        assert_eq!(world.used[..2], ["a off n3 on n1", "b off n3 on n1"]);
        assert_eq!(world.used[2..], *wanted);
    }
}

#[test]
fn a_device_whose_list_fails_is_asked_for_the_status_of_the_target() {
    let mut world = without_third(&[("a", "ip=x")], &[]);
    world.answer =
        |device| if device.action == "list" { Err("denied".to_owned()) } else { works(device) };
    world.fence(1, request(3, Action::Off, true));
    world.run(5_000);
    assert_eq!(world.used, ["a off n3 on n1"]);
}

#[test]
fn a_list_is_void_when_the_parameters_of_its_device_change() {
    let mut world = without_third(&[("a", "ip=old")], &[]);
    world.answer = |_| Ok("n3".to_owned());
    world.run(1_000);
    world.answer = |_| Ok("others".to_owned());
    for node in [1, 2] {
        world.send_event(NodeId(node), Event::Config(config(&[("a", "ip=new")], "")));
    }
    world.fence(1, request(3, Action::Off, true));
    world.run(5_000);
    assert!(world.outcomes(1)[0].contains("no device can fence n3"), "{:?}", world.outcomes(1));
}

#[test]
fn a_check_obeys_the_action_limit_and_gives_way_to_a_fencing() {
    let mut world = TestCluster::new(4, &config(&[("a", "ip=x")], ""));
    world.answer = |_| Ok("n3".to_owned());
    world.run(61_000);
    world.view(&[NodeId(1)]);
    world.takes_ms = 50_000;
    // n4 is not in the cached list, so `list` runs again and hangs.
    world.fence(1, request(4, Action::Off, true));
    world.fence(1, request(3, Action::Off, true));
    assert!(world.run_until_used(1) <= 50);
    world.run(10_000);
    let running: Vec<&str> = world.running.iter().map(|(.., one)| one.action.as_str()).collect();
    assert_eq!(running, ["off"]);
}

#[test]
fn no_agent_runs_before_its_metadata_is_known() {
    let devices = config(&[("a", ANY)], "");
    let mut world = TestCluster::new(3, &devices);
    world.send_event(NodeId(2), Event::Active(vec!["a".to_owned()]));
    world.takes_ms = 5_000;
    world.fence(1, request(3, Action::Off, true));
    world.running.clear();
    world.withholds_metadata = true;
    world.restart(2, &devices);
    world.connect(1, 2);
    world.run(1_000);
    assert_eq!(world.used.len(), 1);
    let traits = AgentTraits { host_argument: Some("plug".to_owned()), ..AgentTraits::default() };
    world.send_event(
        NodeId(2),
        Event::Described { agent: "fence_x".to_owned(), traits: Ok(traits) },
    );
    let (.., call) = world.calls.last().unwrap();
    assert_eq!((world.used.len(), &call.parameters[0]), (2, &("plug".to_owned(), "n3".to_owned())));
}

#[test]
fn each_member_uses_a_device_with_the_parameters_that_its_rules_give_there() {
    let set = |node: &str| {
        format!(
            "<instance_attributes id='i{node}'><rule id='r{node}' score='1'><expression id='e{node}' \
             attribute='#uname' operation='eq' value='{node}'/></rule>\
             <nvpair id='n{node}' name='login' value='of-{node}'/></instance_attributes>"
        )
    };
    let text = config(&[("a", "pcmk_host_check=none|pcmk_off_retries=1")], "").to_xml_compact();
    let text = text.replace("</primitive>", &format!("{}{}</primitive>", set("n1"), set("n2")));
    let mut world = TestCluster::new(3, &cib::parse(&text).unwrap().into());
    world.view(&[1, 2].map(NodeId));
    world.answer = |_| Err("down".to_owned());
    world.fence(1, request(3, Action::Off, true));
    world.run(1_000);
    let logins: Vec<&str> = world.calls.iter().map(|(.., call)| &*call.parameters[0].1).collect();
    assert_eq!(logins, ["of-n1", "of-n2"]);
}

#[test]
fn a_member_that_never_starts_its_call_is_given_up() {
    let mut world = without_third(&[("a", "pcmk_host_check=none|pcmk_delay_base=1s")], &[]);
    world.send_event(NodeId(2), Event::Active(vec!["a".to_owned()]));
    world.fence(1, request(3, Action::Off, true));
    // n2 hangs but stays a member.
    world.cut_off.insert(NodeId(2));
    world.fencers.remove(&NodeId(2));
    assert_eq!(world.run_until_used(1), 61_000 + 5_000 + 1_000);
    assert_eq!(world.used, ["a off n3 on n1"]);
}

#[test]
fn a_node_that_must_be_fenced_asks_the_next_member_if_the_first_does_not_answer() {
    let mut world = TestCluster::new(3, &config(&[("a", ANY)], ""));
    world.cut_off.insert(NodeId(2));
    world.fence(1, request(1, Action::Off, false));
    world.run(6_000);
    assert_eq!(world.used, ["a off n1 on n3"]);
}
