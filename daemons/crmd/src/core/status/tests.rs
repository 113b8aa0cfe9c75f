//! Tests of applying each kind of change to the status section.

use model::{BootId, ExecutorId, NodeId, WallTime};

use super::*;
use crate::core::testing::record;

fn attribute(name: &str, value: Option<&str>) -> StatusChange {
    StatusChange::Attribute {
        node: NodeId(1),
        set: None,
        name: name.into(),
        value: value.map(str::to_owned),
    }
}

fn member(node: u32, name: &str) -> StatusChange {
    StatusChange::Node {
        node: NodeId(node),
        name: name.into(),
        presence: Presence::Member(WallTime::from_secs(1_700_000_000)),
    }
}

fn after(changes: &[StatusChange]) -> Element {
    let mut status = Element::new("status");
    for change in changes {
        apply(&mut status, change);
    }
    status
}

#[test]
fn a_member_with_a_resource_and_a_fail_count_looks_as_pacemaker_writes_it() {
    let status = after(&[
        member(2, "ser2"),
        member(1, "ser1"),
        StatusChange::Operation {
            node: NodeId(1),
            record: record("web", "stop", 0, 0, 3),
            migration: None,
        },
        attribute("fail-count-web#monitor_10000", Some("1")),
    ]);
    let text = status.to_xml();
    let (first, rest) = text.split_once("<lrm_rsc_op").unwrap();
    assert_eq!(
        first,
        "<status>\n  <node_state id=\"1\" uname=\"ser1\" in_ccm=\"1700000000\" \
         crmd=\"1700000000\" crm-debug-origin=\"do_state_transition\" join=\"member\" \
         expected=\"member\">\n    <lrm id=\"1\">\n      <lrm_resources>\n        \
         <lrm_resource id=\"web\" class=\"ocf\" provider=\"test\" type=\"Dummy\">\n          "
    );
    let (_, rest) = rest.split_once("</lrm>\n").unwrap();
    assert_eq!(
        rest,
        "    <transient_attributes id=\"1\">\n      <instance_attributes id=\"status-1\">\n        \
         <nvpair id=\"status-1-fail-count-web.monitor_10000\" \
         name=\"fail-count-web#monitor_10000\" value=\"1\"/>\n      </instance_attributes>\n    \
         </transient_attributes>\n  </node_state>\n  <node_state id=\"2\" uname=\"ser2\" \
         in_ccm=\"1700000000\" crmd=\"1700000000\" crm-debug-origin=\"do_state_transition\" \
         join=\"member\" expected=\"member\"/>\n</status>\n"
    );
}

#[test]
fn a_lost_node_was_expected_to_stay_and_one_that_left_was_not() {
    let lost = |presence| StatusChange::Node { node: NodeId(1), name: "ser1".into(), presence };
    for (presence, expected) in [(Presence::Lost, "member"), (Presence::Down, "down")] {
        let status = after(&[member(1, "ser1"), lost(presence)]);
        let state = status.find_id("1").unwrap();
        assert_eq!((state.get("expected"), state.get("in_ccm")), (Some(expected), Some("0")));
    }
}

#[test]
fn the_executor_history_replaces_the_stored_one_but_keeps_the_last_failure() {
    let history = |records| StatusChange::History {
        node: NodeId(1),
        boot: BootId(7),
        executor: ExecutorId(8),
        records,
    };
    let mut changes = vec![
        member(1, "ser1"),
        history(vec![record("web", "monitor", 10_000, 7, 2), record("web", "start", 0, 0, 1)]),
        history(vec![record("web", "start", 0, 0, 4), record("db", "start", 0, 0, 5)]),
    ];
    let status = after(&changes);
    assert!(status.find_id("web_last_failure_0").is_some());
    assert_eq!(status.find_id("web_last_0").unwrap().get("call-id"), Some("4"));
    assert!(status.find_id("db_last_0").is_some());
    changes.push(StatusChange::History {
        node: NodeId(1),
        boot: BootId(9),
        executor: ExecutorId(10),
        records: vec![record("web", "start", 0, 0, 1)],
    });
    assert!(after(&changes).find_id("web_last_failure_0").is_none());
}

#[test]
fn a_copy_that_has_missed_a_cleanup_does_not_revive_the_failure() {
    for (rc, has_seen_probe) in [(0, false), (0, true), (7, false), (7, true)] {
        let (node, boot, executor) = (NodeId(1), BootId(7), ExecutorId(8));
        let history = |records| StatusChange::History { node, boot, executor, records };
        let mut probe = record("web", "monitor", 0, rc, 4);
        probe.transition_key = "1:2:7:uuid".into();
        let failed = vec![record("web", "monitor", 10_000, 7, 2), record("web", "stop", 0, 0, 3)];
        let mut changes = vec![member(1, "ser1"), history(failed)];
        if has_seen_probe {
            changes.push(StatusChange::Operation { node, record: probe.clone(), migration: None });
        }
        changes.push(history(vec![probe]));
        let status = after(&changes);
        let get = |id, name| status.find_id(id).unwrap().get(name);
        let is_marked = get("web_last_0", pengine::AFTER_FAILURE_ATTRIBUTE).is_some();
        assert_eq!(is_marked, has_seen_probe, "{rc}");
        if rc == 0 {
            let key = if has_seen_probe { "web_monitor_10000" } else { "web_monitor_0" };
            assert_eq!(get("web_last_failure_0", "operation_key"), Some(key));
        }
    }
}

#[test]
fn an_attribute_taken_away_is_gone() {
    let status =
        after(&[attribute("a", Some("1")), attribute("b", Some("2")), attribute("a", None)]);
    assert!(status.find_id("status-1-a").is_none());
    assert!(status.find_id("status-1-b").is_some());
}

#[test]
fn a_status_section_survives_a_round_trip() {
    let status = after(&[
        member(1, "ser1"),
        StatusChange::Operation {
            node: NodeId(1),
            record: record("web", "start", 0, 1, 3),
            migration: None,
        },
    ]);
    let copy = after(&[StatusChange::Replace { xml: status.to_xml_compact() }]);
    assert_eq!(copy, status);
}

#[test]
fn resource_histories_stay_unique_and_sorted_by_id() {
    let operation = |name: &str, action: &str, call: i64| StatusChange::Operation {
        node: NodeId(1),
        record: record(name, action, 0, 0, call),
        migration: None,
    };
    let ids = |status: &Element| -> Vec<String> {
        let all = status.at(&["node_state", "lrm", "lrm_resources"]).unwrap().children();
        all.map(|one| format!("{} {}", one.id().unwrap(), one.children().count())).collect()
    };
    let mut status = after(&["d2", "d10", "d1"].map(|name| operation(name, "start", 1)));
    assert_eq!(ids(&status), ["d1 1", "d10 1", "d2 1"]);
    let xml = "<status><node_state id=\"1\"><lrm id=\"1\"><lrm_resources><lrm_resource id=\"d3\"/>\
               <lrm_resource id=\"d2\"/><lrm_resource id=\"d1\"/></lrm_resources></lrm></node_state></status>";
    apply(&mut status, &StatusChange::Replace { xml: xml.to_owned() });
    for name in ["d1", "d2", "d3"] {
        apply(&mut status, &operation(name, "start", 2));
    }
    assert_eq!(ids(&status), ["d1 1", "d2 1", "d3 1"]);
    let (node, resource) = (NodeId(1), "d2".into());
    apply(&mut status, &StatusChange::ForgetResource { node, resource });
    assert_eq!(ids(&status), ["d1 1", "d3 1"]);
}

#[test]
fn cancelling_an_unknown_monitor_creates_no_history_entry() {
    let mut cancelled = record("web", "monitor", 10_000, 0, -1);
    cancelled.status = model::ExecStatus::Cancelled;
    cancelled.agent.class.clear();
    cancelled.agent.kind.clear();
    let probe = record("web", "monitor", 0, 0, 1);
    let node = NodeId(1);
    let operation = |record: &OpRecord| StatusChange::Operation {
        node,
        record: record.clone(),
        migration: None,
    };
    let expected = after(&[member(1, "ser1"), operation(&probe)]);
    assert_eq!(after(&[member(1, "ser1"), operation(&cancelled), operation(&probe)]), expected);
}
