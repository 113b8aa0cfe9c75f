//! Tests of the cluster properties that the fencer reads.

use model::{BootId, Incarnation, NodeId};

use crate::core::testing::{TestCluster, config, request};
use crate::core::{Action, Event, WatchdogGuarantee};

fn cluster(devices: &[(&str, &str)], name: &str, value: &str) -> TestCluster {
    let properties = format!(
        "<crm_config><cluster_property_set id='p'><nvpair id='v' name='{name}' value='{value}'/>\
         </cluster_property_set></crm_config>"
    );
    let text = config(devices, "").to_xml_compact().replace("<crm_config/>", &properties);
    TestCluster::new(4, &cib::parse(&text).unwrap().into())
}

#[test]
fn fencing_limit_sets_how_many_members_are_fenced() {
    for limit in [1, 2] {
        let mut world =
            cluster(&[("f", "pcmk_host_check=none")], "fencing-limit", &limit.to_string());
        for target in 2..=4 {
            world.fence(1, request(target, Action::Reboot, true));
            world.run(1_000);
            world.view(&[1, 2, 3, 4].map(NodeId));
        }
        assert_eq!(world.used.len(), limit);
    }
}

#[test]
fn stonith_watchdog_timeout_sets_the_wait_for_a_lost_node() {
    let mut world = cluster(&[], "stonith-watchdog-timeout", "30s");
    let (node, boot, life) = (NodeId(3), BootId(3), Incarnation(1));
    let guard = WatchdogGuarantee { node, boot, life, watchdog_ms: 5_000, ends_after_ms: 8_000 };
    world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guard]));
    world.view(&[1, 2, 4].map(NodeId));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(29_000);
    assert!(world.ended.values().all(Vec::is_empty), "{:?}", world.ended);
    world.run(2_000);
    assert_eq!(world.ended[&NodeId(2)][0].devices, ["watchdog"]);
}

#[test]
fn stonith_timeout_is_the_default_timeout_of_a_device() {
    let world = cluster(&[], "stonith-timeout", "7s");
    assert_eq!(world.fencers[&NodeId(1)].timeout_ms(), 7_000);
}

#[test]
fn a_later_boot_voids_a_confirmation() {
    let mut world = cluster(&[("f", "pcmk_host_check=none")], "no-quorum-policy", "stop");
    world.fence(1, request(4, Action::Reboot, true));
    world.run(1_000);
    world.boots.insert(NodeId(4), BootId(44));
    world.view(&[1, 2, 3, 4].map(NodeId));
    world.view(&[1, 2, 3].map(NodeId));
    // A daemon that has missed the later boot asks for the earlier one.
    world.fence(2, request(4, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used.len(), 2, "{:?}", world.used);
}

#[test]
fn a_later_boot_of_a_remote_node_voids_a_confirmation() {
    let mut world = cluster(&[("f", "pcmk_host_check=none")], "no-quorum-policy", "stop");
    let request = request(4, Action::Reboot, true);
    world.fence(1, request.clone());
    world.run(1_000);
    assert!(world.fencers[&NodeId(2)].proof(&request.target).is_some());
    world.send_event(NodeId(2), Event::RemoteBoot { node: NodeId(4), boot: BootId(44) });
    assert_eq!(world.fencers[&NodeId(2)].proof(&request.target), None);
}
