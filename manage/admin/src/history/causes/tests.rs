//! Tests of the causes of operations.

use serde_json::{Value, json};

use crate::history::tests::{analyzed, change, operation, plan, seen};

const CHANGED: &str = "the configuration changed";
const NEW_DC: &str = "there is a new DC";
const ALL: [&str; 3] = ["ser1", "ser2", "ser3"];

/// Returns the cause of a successful operation such as `start web on ser1`, which follows `events`.
/// The node of the last event records it.
fn cause_after(mut events: Vec<Value>, action: &str) -> Option<String> {
    let words: Vec<&str> = action.split(' ').collect();
    let mut last = operation(words[0], words[1], words[3], 0);
    last["by"] = events.last()?.get("by").cloned().unwrap_or(json!(1));
    events.push(last);
    analyzed(events).pop()?.cause.map(|cause| cause.text)
}

fn plan_for(reasons: &[&str], actions: &[&str]) -> Value {
    json!({"kind": "plan", "plan": 1, "reasons": reasons, "actions": actions})
}

fn finished(skipped: u32) -> Value {
    json!({"kind": "finished", "plan": 1, "done": 1, "skipped": skipped})
}

fn lost(node: &str) -> Value {
    json!({"kind": "lost", "node": node, "orderly": false})
}

fn fenced(node: &str) -> Value {
    json!({"kind": "fenced", "node": node, "proof": "an operator says so"})
}

fn joined(node: &str, boot: &str) -> Value {
    json!({"kind": "joined", "node": node, "boot": boot, "adopted": 0})
}

fn took_over(dc: &str, quorate: bool) -> Value {
    json!({"kind": "took-over", "dc": dc, "quorate": quorate})
}

fn by_anna(summary: &str) -> Value {
    let mut event = change("x: y=1");
    event["summary"] = json!(summary);
    event
}

#[test]
fn the_work_of_a_complete_plan_does_not_cause_the_next_one() {
    let cleared = json!({"kind": "cleared", "resource": "web", "node": "ser1", "trigger": "plan"});
    for work in [cleared, fenced("ser1")] {
        let events = vec![
            lost("ser1"),
            plan("ser1 is lost", &["fence ser1", "start web on ser1"]),
            work,
            finished(0),
            by_anna("moved g"),
            plan(CHANGED, &["start web on ser1"]),
        ];
        assert_eq!(cause_after(events, "start web on ser1").unwrap(), "anna moved g");
    }
}

#[test]
fn a_split_causes_only_the_stop_of_the_instance_that_ran_during_it() {
    let healed =
        json!({"kind": "split-healed", "node": "ser2", "peer": "ser1", "resources": ["web"]});
    let stop = "stop web on ser2";
    assert_eq!(cause_after(vec![healed.clone()], stop).unwrap(), "it ran on both nodes");
    let started = operation("start", "web", "ser2", 0);
    let events = vec![healed, started, by_anna("moved web"), plan(CHANGED, &[stop])];
    assert_eq!(cause_after(events, stop).unwrap(), "anna moved web");
}

#[test]
fn a_fencing_is_no_cause_once_its_node_has_returned() {
    let events = vec![
        operation("start", "web", "ser1", 0),
        fenced("ser1"),
        joined("ser1", &"2".repeat(32)),
        plan_for(&["ser1 joined", "ser1 is confirmed off"], &["start web on ser1"]),
    ];
    assert_eq!(cause_after(events, "start web on ser1").unwrap(), "ser1 joined");
}

#[test]
fn a_start_on_a_node_that_was_lost_follows_its_return() {
    let events = vec![
        operation("start", "web", "ser1", 0),
        lost("ser1"),
        plan("ser1 is lost", &["fence ser1"]),
        fenced("ser1"),
        joined("ser1", &"2".repeat(32)),
        plan("ser1 joined", &["start web on ser1"]),
    ];
    assert_eq!(cause_after(events, "start web on ser1").unwrap(), "ser1 joined");
}

#[test]
fn a_loss_stays_the_cause_while_its_fencing_fails() {
    let events = vec![
        lost("ser1"),
        plan("ser1 is lost", &["fence ser1", "start web on ser2"]),
        finished(2),
        fenced("ser1"),
        plan("ser1 is confirmed off", &["start web on ser2"]),
    ];
    assert_eq!(cause_after(events, "start web on ser2").unwrap(), "ser1 was lost");
}

#[test]
fn an_operators_word_is_not_called_a_fencing() {
    let events = vec![fenced("ser1"), plan("ser1 is confirmed off", &["start web on ser2"])];
    assert_eq!(cause_after(events, "start web on ser2").unwrap(), "ser1 was confirmed off");
}

#[test]
fn the_return_of_quorum_is_not_blamed_on_the_node_that_stayed() {
    let cause = |own_boot| {
        let events = vec![
            seen(joined("ser1", "1"), 1, &ALL, true),
            seen(joined("ser2", "1"), 1, &ALL, true),
            seen(plan(NEW_DC, &[]), 1, &ALL, true),
            seen(joined("ser1", own_boot), 1, &ALL[..1], false),
            seen(took_over("ser2", true), 2, &ALL[..2], true),
            seen(joined("ser2", "2"), 2, &ALL[..2], true),
            seen(joined("ser1", own_boot), 2, &ALL[..2], true),
            seen(
                plan_for(
                    &[NEW_DC, "ser2 reported its resources", "ser1 joined"],
                    &["start web on ser1"],
                ),
                2,
                &ALL[..2],
                true,
            ),
        ];
        cause_after(events, "start web on ser1")
    };
    assert_eq!(cause("1").unwrap(), "ser2 joined");
    assert_eq!(cause("2"), None);
}

#[test]
fn a_new_dc_continues_the_work_of_a_lost_one() {
    let cause = |planned: &str| {
        let events = vec![
            seen(by_anna("put ser1 in standby"), 1, &ALL, true),
            seen(plan(CHANGED, &["stop web on ser1", planned]), 1, &ALL, true),
            seen(operation("stop", "web", "ser1", 0), 1, &ALL, true),
            seen(lost("ser1"), 2, &ALL[1..], true),
            seen(took_over("ser2", true), 2, &ALL[1..], true),
            seen(plan(NEW_DC, &["start web on ser2"]), 2, &ALL[1..], true),
        ];
        cause_after(events, "start web on ser2")
    };
    assert_eq!(cause("start web on ser2").unwrap(), "anna put ser1 in standby");
    assert_eq!(cause("start web on ser3"), None);
}

#[test]
fn one_side_of_a_split_does_not_continue_the_work_of_the_other() {
    let side = |by: u32, other: &str| {
        let own = ALL[usize::try_from(by).unwrap() - 1];
        let (fence, start) = (format!("fence {other}"), format!("start web on {own}"));
        let actions = [fence.as_str(), &start, "notify db on far"];
        [lost(other), took_over(own, true), plan(NEW_DC, &actions)]
            .map(|event| seen(event, by, &[own], true))
    };
    let mut events = vec![seen(operation("start", "web", "ser2", 0), 1, &ALL[..2], true)];
    events.extend(side(2, "ser1").into_iter().chain(side(1, "ser2")));
    assert_eq!(cause_after(events.clone(), "start web on ser1").unwrap(), "ser2 was lost");
    assert_eq!(cause_after(events, "notify db on far"), None);
}

#[test]
fn a_new_dc_that_continues_its_own_plan_does_not_revive_the_work_of_a_lost_one() {
    let reasons = [NEW_DC, "the previous plan was interrupted"];
    let events = vec![
        seen(change("web: priority=1"), 1, &ALL, true),
        seen(plan(CHANGED, &[]), 1, &ALL, true),
        seen(lost("ser1"), 2, &ALL[1..], true),
        seen(took_over("ser2", true), 2, &ALL[1..], true),
        seen(plan_for(&reasons, &["start web on ser2"]), 2, &ALL[1..], true),
    ];
    assert_eq!(cause_after(events, "start web on ser2").unwrap(), "ser1 was lost");
}

#[test]
fn of_two_lost_nodes_the_one_that_ran_the_resource_is_the_cause() {
    let events = vec![
        operation("start", "web", "ser2", 0),
        lost("ser2"),
        lost("ser3"),
        plan_for(&["ser2 is lost", "ser3 is lost"], &["start web on ser1", "start db on ser1"]),
    ];
    assert_eq!(cause_after(events.clone(), "start web on ser1").unwrap(), "ser2 was lost");
    assert_eq!(cause_after(events, "start db on ser1"), None);
}

#[test]
fn a_change_is_not_blamed_if_something_else_may_be_the_cause() {
    for other in ["ser1 may be unfenced", "ticket T was granted"] {
        let events =
            vec![by_anna("set a note"), plan_for(&[CHANGED, other], &["start web on ser1"])];
        assert_eq!(cause_after(events, "start web on ser1"), None, "{other}");
    }
}

#[test]
fn a_shutdown_explains_a_stop_better_than_the_loss_of_quorum() {
    let events = vec![
        took_over("ser1", false),
        json!({"kind": "leave-asked", "node": "ser1"}),
        plan_for(
            &["there is no quorum", "ser1 asks to leave"],
            &["stop a on ser1", "stop b on ser2"],
        ),
    ];
    let cause = |action| cause_after(events.clone(), action).unwrap();
    assert_eq!(cause("stop a on ser1"), "the cluster was being stopped on ser1");
    assert_eq!(cause("stop b on ser2"), "there was no quorum");
}

#[test]
fn a_postponed_action_has_the_cause_of_the_plan_that_left_it_out() {
    let events = vec![
        change("resource web added"),
        plan(CHANGED, &["start web on ser1"]),
        by_anna("disabled web"),
        plan(CHANGED, &[]),
        operation("start", "web", "ser1", 0),
        plan("the previous plan was interrupted", &["stop web on ser1"]),
    ];
    let mut related = events.clone();
    related[2]["subjects"] = json!(["web"]);
    assert_eq!(cause_after(related, "stop web on ser1").unwrap(), "anna disabled web");
    assert_eq!(cause_after(events, "stop web on ser1").unwrap(), CHANGED);
}

#[test]
fn a_plan_whose_operations_have_ended_is_complete_without_an_event() {
    let events = vec![
        change("web: note=1"),
        plan(CHANGED, &["start db on ser1"]),
        operation("start", "db", "ser1", 0),
        by_anna("moved g"),
        plan(CHANGED, &["stop web on ser1"]),
    ];
    assert_eq!(cause_after(events, "stop web on ser1").unwrap(), "anna moved g");
}
