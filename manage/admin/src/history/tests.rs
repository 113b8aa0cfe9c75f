//! Tests of the event history, on stored events in the formats of released versions and of the
//! current one.

use serde_json::{Value, json};

use super::*;

const DOCUMENT: &str = r#"<cib><configuration><nodes><node id="1" uname="ser1"/></nodes><resources>
    <group id="g"><primitive id="ip"/><primitive id="web"/><primitive id="after"/></group>
    <primitive id="db"/><primitive id="other"/></resources><constraints>
    <rsc_order id="db-first" first="db" then="g"/><rsc_location id="here" rsc="web" node="ser1"/>
    </constraints></configuration></cib>"#;

/// Numbers the events, one second apart, and analyzes them.
pub(super) fn analyzed(events: Vec<Value>) -> Vec<Entry> {
    analyzed_for(events, None)
}

fn analyzed_for(events: Vec<Value>, scope: Option<&Scope>) -> Vec<Entry> {
    let stored = events.into_iter().zip(1_u64..).map(|(mut event, number)| {
        (event["number"], event["time"]) = (json!(number), json!(number * 1_000));
        event["by"] = event.get("by").cloned().unwrap_or(json!(1));
        event["text"] = event.get("text").cloned().unwrap_or(json!(""));
        Event::read(&event.to_string()).unwrap()
    });
    analyze(stored.collect(), true, scope)
}

pub(super) fn sentences(entries: Vec<Entry>) -> Vec<String> {
    account(entries, &HistoryRequest::default()).entries.iter().map(Entry::sentence).collect()
}

pub(super) fn operation(action: &str, resource: &str, node: &str, rc: i32) -> Value {
    json!({"kind": "operation", "resource": resource, "node": node, "action": action, "rc": rc,
        "interval_ms": if action == "monitor" { 1_000 } else { 0 }, "target_rc": 0,
        "status": model::ExecStatus::Done, "exit_reason": "", "expected": rc == 0, "exec_time_ms": 5})
}

pub(super) fn plan(reason: &str, actions: &[&str]) -> Value {
    json!({"kind": "plan", "plan": 1, "reasons": [reason], "actions": actions})
}

pub(super) fn change(text: &str) -> Value {
    json!({"kind": "changed", "user": "anna", "client": "ser1/pcs", "changes": [text], "more": 0})
}

pub(super) fn seen(mut event: Value, by: u32, members: &[&str], quorate: bool) -> Value {
    event["by"] = json!(by);
    event["observer"] = json!({"node": format!("ser{by}"), "members": members, "quorate": quorate,
        "is_whole": members.len() == 3});
    event
}

#[test]
fn an_action_keeps_its_cause_when_the_next_plan_repeats_it() {
    let mut standby = change("ser1: standby=on");
    standby["summary"] = json!("put ser1 in standby");
    let entries = analyzed(vec![
        standby,
        plan("the configuration changed", &["stop web:0 on ser1", "start web:0 on ser2"]),
        operation("stop", "web", "ser1", 0),
        change("other: note=1"),
        plan("the configuration changed", &["start web:0 on ser2"]),
        operation("start", "web", "ser2", 0),
        operation("monitor", "web", "ser2", 0),
    ]);
    let history = account(entries, &HistoryRequest { limit: Some(3), ..HistoryRequest::default() });
    assert_eq!(history.omitted, Omitted { details: 3, older: 1 });
    assert_eq!(
        history.entries[2].sentence(),
        "start of web on ser2: ok after 5 ms, because anna put ser1 in standby"
    );
}

#[test]
fn an_operation_gets_its_cause_from_the_plan_that_it_refers_to() {
    let linked = |mut event: Value, causes: &[u64]| {
        event["caused_by"] = json!(causes);
        event
    };
    let lost = |node: &str| json!({"kind": "lost", "node": node, "orderly": false});
    let entries = analyzed(vec![
        plan("there is a new DC", &[]),
        lost("ser2"),
        lost("ser3"),
        linked(plan("ser3 is lost", &["start db on ser1", "and 9 more"]), &[3]),
        change("other: a=1"),
        linked(plan("the configuration changed", &["stop other on ser1", "and 9 more"]), &[5]),
        linked(operation("start", "web", "ser1", 0), &[4]),
    ]);
    assert_eq!(entries[6].cause.as_ref().unwrap().text, "ser3 was lost");
}

#[test]
fn each_side_of_a_split_is_named_and_only_the_absent_node_joins() {
    let lost = |node: &str| json!({"kind": "lost", "node": node, "orderly": false});
    let joined = |node: &str| json!({"kind": "joined", "node": node, "boot": "1", "adopted": 0});
    let all = ["ser1", "ser2", "ser3"];
    let texts = sentences(analyzed(vec![
        seen(joined("ser1"), 1, &all, true),
        seen(joined("ser3"), 1, &all, true),
        seen(lost("ser3"), 1, &all[..2], true),
        seen(lost("ser1"), 3, &all[2..], false),
        seen(joined("ser3"), 3, &all[2..], false),
        seen(joined("ser1"), 2, &all, true),
        seen(joined("ser3"), 2, &all, true),
        seen(lost("ser2"), 1, &["ser1", "ser3"], true),
    ]));
    let expected = [
        "ser3 is lost [seen by ser1, ser2]",
        "ser3 lost contact with ser1 [seen by ser3, without quorum]",
        "ser3 joined",
        "ser2 is lost",
    ];
    assert_eq!(texts[2..], expected);
}

#[test]
fn the_loss_of_a_remote_node_is_the_cause_of_a_failover() {
    let joined =
        json!({"kind": "joined", "node": "far", "boot": "1", "adopted": 0, "router": "ser1"});
    let texts = sentences(analyzed(vec![
        joined.clone(),
        plan("far joined", &[]),
        json!({"kind": "connection-moved", "node": "far", "from": "ser1", "to": "ser2"}),
        joined,
        json!({"kind": "lost", "node": "far", "orderly": false, "reason": "it is silent"}),
        operation("monitor", "far", "ser2", 1),
        plan("far has no connection", &["start web on ser1"]),
        operation("start", "web", "ser1", 0),
    ]));
    let expected = [
        "far joined, connected through ser1",
        "the connection to far moved from ser1 to ser2",
        "far is lost: it is silent",
    ];
    assert_eq!(texts[..3], expected);
    assert!(texts[4].ends_with("because far was lost (it is silent)"), "{texts:?}");
}

#[test]
fn the_history_of_a_bundle_has_its_containers() {
    let bundle = "<bundle id='pod'><podman image='i' replicas='2'/></bundle></resources>";
    let document = cib::parse(&DOCUMENT.replace("</resources>", bundle)).unwrap();
    let starts = ["pod-podman-1", "other"].map(|id| operation("start", id, "ser1", 0));
    let scope = Scope::new(&document, &["pod".to_owned()]);
    let texts = sentences(scope.select(analyzed(starts.into()), false));
    assert_eq!(texts, ["start of pod-podman-1 on ser1: ok after 5 ms"]);
}

#[test]
fn an_earlier_lack_of_quorum_is_not_the_cause_of_a_failover() {
    let lost =
        |by: u32, node: &str| json!({"by": by, "kind": "lost", "node": node, "orderly": false});
    let texts = sentences(analyzed(vec![
        lost(3, "ser2"),
        json!({"kind": "took-over", "dc": "ser1", "quorate": false}),
        lost(1, "ser3"),
        json!({"kind": "took-over", "dc": "ser1", "quorate": true}),
        plan("there is a new DC", &["start web on ser1"]),
        operation("start", "web", "ser1", 0),
    ]));
    assert!(texts[4].contains("because ser3 was lost"), "{texts:?}");
}

#[test]
fn events_of_older_and_newer_versions_are_shown() {
    let texts = sentences(analyzed(vec![
        json!({"by": 3, "kind": "took-over", "dc": "ser3", "quorate": false}),
        json!({"by": 3, "kind": "lost", "node": "ser1", "orderly": false}),
        json!({"kind": "future", "text": "something new"}),
    ]));
    assert_eq!(
        texts[1..],
        ["ser3 lost contact with ser1 [seen by ser3, without quorum]", "something new"]
    );
}

#[test]
fn a_stored_event_keeps_its_kind_and_its_description() {
    let (resource, node) = (model::ResourceId::from("web"), model::NodeName::from("ser1"));
    for event in [
        JournalEvent::Cleared {
            resource,
            node: node.clone(),
            trigger: model::journal::ClearTrigger::Cleanup,
            deleted: false,
        },
        JournalEvent::Warned { node, text: "the disk is full".into() },
    ] {
        let stored = Event::new(model::NodeId(1), 1, model::WallTime(1), &event, event.to_string());
        let entry = Entry::parse(stored.line).unwrap();
        assert!(entry.event.is_some());
        assert_eq!(entry.text, event.to_string());
    }
}

#[test]
fn a_restart_loop_is_one_round_with_a_count() {
    let round = [
        operation("monitor", "web", "ser1", 7),
        plan("web failed", &["stop web on ser1", "start web on ser1"]),
        operation("stop", "web", "ser1", 0),
        operation("start", "web", "ser1", 0),
    ];
    let texts = sentences(analyzed(round.iter().cycle().take(20).cloned().collect()));
    assert_eq!(texts.len(), 3, "{texts:?}");
    assert!(texts[2].contains("because the monitor of web on ser1 failed (5 times since"));
}

#[test]
fn resource_history_includes_changes_to_its_constraints_node_and_dependencies() {
    let wanted = ["location constraint here: score=7", "ser1: standby=on", "db: a=1", "ip: a=1"];
    let unwanted = ["ser2: standby=on", "after: a=1", "other: a=1"];
    let changes = wanted.into_iter().chain(unwanted).map(change);
    let entries =
        analyzed([operation("start", "web", "ser1", 0)].into_iter().chain(changes).collect());
    let document = cib::parse(DOCUMENT).unwrap();
    let error = scope::check_name("wbe", &document, &entries).unwrap_err();
    assert!(error.to_string().ends_with("did you mean 'web'?"), "{error}");
    let texts = sentences(Scope::new(&document, &["web".to_owned()]).select(entries, false));
    let head = "anna changed the configuration on ser1 with pcs: ";
    assert_eq!(texts[1..], wanted.map(|text| format!("{head}{text}")));
}

#[test]
fn a_long_entry_is_shortened_and_its_json_is_complete() {
    let mut event = change("");
    event["changes"] = json!(vec!["x".repeat(60); 10]);
    let history = account(analyzed(vec![event]), &HistoryRequest::default());
    assert!(history.entries[0].text.ends_with("; and 7 more"), "{}", history.entries[0]);
    let json = json!(history.entries[0]);
    assert_eq!(json["changes"].as_array().unwrap().len(), 10);
    assert_eq!(json["time"], 1_000);
    assert_eq!(json["event_time"], "1970-01-01T00:00:01.000Z");
}

#[test]
fn the_stop_of_a_dependent_is_not_blamed_on_an_unrelated_change() {
    let mut unrelated = change("location constraint l: other on ser1");
    (unrelated["user"], unrelated["subjects"]) = (json!("bert"), json!(["other", "l"]));
    let events = vec![
        unrelated,
        change("db: target-role=Stopped"),
        plan("the configuration changed", &["stop web on ser1"]),
        operation("stop", "web", "ser1", 0),
    ];
    let cause = |scope| analyzed_for(events.clone(), scope).remove(3).cause.unwrap();
    let scope = Scope::new(&cib::parse(DOCUMENT).unwrap(), &["web".to_owned()]);
    assert_eq!(cause(Some(&scope)).user.as_deref(), Some("anna"));
    assert_eq!((cause(None).user, &*cause(None).text), (None, "the configuration changed"));
}

#[test]
fn a_second_proof_that_a_node_is_off_is_shown_and_a_repeated_one_is_not() {
    let fenced = |proof: &str| json!({"kind": "fenced", "node": "ser2", "proof": proof});
    let texts = sentences(analyzed(["word", "word", "power"].map(fenced).into()));
    assert_eq!(texts, ["ser2 is confirmed off: word", "ser2 is confirmed off: power"]);
}

#[test]
fn a_side_without_quorum_is_a_minority_only_beside_one_with_quorum() {
    let lost = |node: &str| json!({"kind": "lost", "node": node, "orderly": false});
    let alone = seen(lost("ser1"), 3, &["ser3"], false);
    let all = ["ser1", "ser2", "ser3"];
    let is_minority = |next: Value| analyzed(vec![alone.clone(), next])[0].is_of_minority;
    assert!(is_minority(seen(lost("ser3"), 1, &all[..2], true)));
    assert!(is_minority(seen(plan("ser3 joined", &[]), 1, &all, true)));
    let took_over = json!({"kind": "took-over", "dc": "ser1", "quorate": true});
    assert!(!is_minority(seen(took_over, 1, &all, true)));
}

#[test]
fn a_plan_that_ends_early_names_the_failed_action() {
    let entries = analyzed(vec![
        plan("ser2 is lost", &["fence ser2"]),
        json!({"kind": "fencing-failed", "node": "ser2", "reason": "no device"}),
        json!({"kind": "finished", "plan": 1, "done": 0, "skipped": 1}),
    ]);
    assert_eq!(entries[2].text, "plan 1 ended early; failed: fencing of ser2");
}

#[test]
fn the_json_identifies_causes_and_arrivals_and_names_no_option_of_pcs() {
    let joined = json!({"kind": "joined", "node": "ser1", "boot": "1", "adopted": 0});
    let entries = analyzed(vec![
        joined.clone(),
        plan("ser1 joined", &["start web on ser1"]),
        operation("start", "web", "ser1", 0),
        joined,
    ]);
    let all = json!(entries);
    assert_eq!([&all[2]["cause"]["by"], &all[2]["cause"]["number"]], [1, 1]);
    assert_eq!([&all[0]["is_arrival"], &all[3]["is_arrival"]], [true, false]);
    let short = account(entries, &HistoryRequest::default()).to_json();
    assert_eq!(short[0]["text"], "Not shown: 2 plans, probes and repetitions (parameter 'full')");
}

#[test]
fn a_dc_that_has_stopped_cleanly_is_not_lost_unless_it_is_fenced() {
    let mut events = vec![
        json!({"kind": "may-leave", "node": "ser1"}),
        json!({"by": 2, "kind": "lost", "node": "ser1", "orderly": false}),
    ];
    let left = json!(analyzed(events.clone())[1]);
    assert_eq!((&left["text"], &left["orderly"]), (&json!("ser1 left"), &json!(true)));
    events.push(json!({"by": 2, "kind": "fenced", "node": "ser1", "proof": "power"}));
    assert_eq!(analyzed(events)[1].text, "ser1 is lost");
}
