//! Tests of the lanes, on events in their stored format.

use serde_json::{Value, json};

use super::*;

/// Derives the lanes from events that are one second apart, beginning at 0.
fn derive(events: Vec<Value>, present: &Present) -> Lanes {
    let entry = |(mut event, second): (Value, i64)| {
        (event["time"], event["text"]) = (json!(second * 1_000), json!(""));
        let entry = Entry::parse(event.to_string()).unwrap();
        assert!(entry.event.is_some(), "{event}");
        entry
    };
    Lanes::derive(&events.into_iter().zip(0..).map(entry).collect::<Vec<_>>(), present)
}

fn periods<S: Clone + PartialEq + std::fmt::Debug>(lane: &Lane<S>) -> Vec<String> {
    let all = lane.periods(Time::from_unix_secs(0), Time::from_unix_secs(99));
    all.map(|(start, _, state)| format!("{} {state:?}", start.unix_secs()).replace('"', ""))
        .collect()
}

fn operation(action: &str, resource: &str, node: &str, rc: i32) -> Value {
    json!({"kind": "operation", "resource": resource, "node": node, "action": action, "rc": rc,
        "interval_ms": if action == "monitor" { 1_000 } else { 0 }, "target_rc": 0,
        "status": ExecStatus::Done, "exit_reason": "", "expected": rc == 0, "exec_time_ms": 5})
}

fn start() -> Value {
    json!({"kind": "took-over", "dc": "a", "quorate": true})
}

fn lost(node: &str) -> Value {
    json!({"kind": "lost", "node": node, "orderly": false})
}

fn standby(node: &str, is_on: bool) -> Value {
    let document = |has_standby: bool| {
        let pair = if has_standby { r#"<nvpair id="p" name="standby" value="on"/>"# } else { "" };
        let set = format!(r#"<instance_attributes id="s">{pair}</instance_attributes>"#);
        let nodes = format!(r#"<nodes><node id="1" uname="{node}">{set}</node></nodes>"#);
        cib::parse(&format!("<cib><configuration>{nodes}</configuration></cib>")).unwrap()
    };
    let (before, after) = (document(!is_on), document(is_on));
    let standby = cib::patch_words::standby(&before, &cib::patch::diff(&before, &after));
    json!({"kind": "changed", "user": "anna", "client": "a/pcs", "changes": [], "more": 0,
        "standby": standby})
}

fn running(id: &str, node: &str) -> Present {
    let placement = Placement::from([(node.to_owned(), Activity::Running)]);
    Present { resources: BTreeMap::from([(id.to_owned(), placement)]), ..Present::default() }
}

#[test]
fn a_recovery_leaves_a_failure_and_a_gap() {
    let events = vec![
        start(),
        operation("monitor", "web", "a", 7),
        operation("stop", "web", "a", 0),
        operation("start", "web", "b", 0),
        operation("monitor", "web", "b", 0),
    ];
    let lanes = derive(events, &running("web", "b"));
    let expected = ["0 {a: Running}", "1 {a: Failed}", "2 {}", "3 {b: Running}"];
    assert_eq!(periods(&lanes.resources["web"]), expected);
}

#[test]
fn a_resource_without_events_has_always_had_its_present_state() {
    let lanes = derive(vec![start(), lost("b")], &running("db", "a"));
    assert_eq!(periods(&lanes.resources["db"]), ["0 {a: Running}"]);
    let (from, to) = (Time::from_unix_secs(0), Time::from_unix_secs(9));
    assert_eq!(lanes.resources["db"].last_change(from, to), None);
}

#[test]
fn a_lost_node_holds_its_resources_until_it_is_fenced() {
    let fenced = json!({"kind": "fenced", "node": "b", "proof": ""});
    let events = vec![start(), operation("start", "db:1", "b", 0), lost("b"), fenced, lost("b")];
    let lanes = derive(events, &Present::default());
    assert_eq!(periods(&lanes.resources["db"]), ["0 {}", "1 {b: Running}", "2 {b: Lost}", "3 {}"]);
    assert_eq!(periods(&lanes.nodes["b"]), ["0 Online", "2 Lost", "3 Fenced"]);
}

#[test]
fn without_fencing_a_start_elsewhere_ends_the_loss() {
    let events =
        vec![operation("monitor", "db", "b", 0), lost("b"), operation("start", "db", "a", 0)];
    let lanes = derive(events, &running("db", "a"));
    assert_eq!(
        periods(&lanes.resources["db"]),
        ["0 {b: Running}", "1 {b: Lost}", "2 {a: Running}"]
    );
}

#[test]
fn an_ignored_failure_does_not_last() {
    let lanes = derive(vec![start(), operation("monitor", "web", "a", 1)], &running("web", "a"));
    let expected = ["0 {a: Running}", "1 {a: Failed}", "1 {a: Running}"];
    assert_eq!(periods(&lanes.resources["web"]), expected);
}

#[test]
fn standby_follows_the_changes_of_the_configuration() {
    let nodes = [("a", Presence::Standby), ("b", Presence::Online)];
    let nodes = nodes.map(|(name, presence)| (name.to_owned(), presence)).into();
    let events = vec![start(), standby("a", true), standby("b", false)];
    let lanes = derive(events, &Present { nodes, ..Present::default() });
    assert_eq!(periods(&lanes.nodes["a"]), ["0 Online", "1 Standby"]);
    assert_eq!(periods(&lanes.nodes["b"]), ["0 Standby", "2 Online"]);
}
