//! Tests of the stored format, with lines that released versions wrote.

use serde_json::Value;

use super::*;

/// Lines of version c0a78f7, and then of 4c7d839.
const RELEASED: [&str; 9] = [
    r#"{"actions":["fence ser2","stop db:1 on ser1","probe web on ser3"],"by":1,"kind":"plan","number":7,"plan":3,"reasons":["ser2 is lost","ser2 is condemned"],"text":"","time":7}"#,
    r#"{"by":1,"kind":"aborted","number":8,"plan":3,"reason":"the configuration changed","text":"","time":8}"#,
    r#"{"action":"start","by":1,"exec_time_ms":5,"exit_reason":"","expected":true,"interval_ms":0,"kind":"operation","node":"ser1","number":9,"rc":0,"resource":"web","status":"Done","target_rc":0,"text":"","time":9}"#,
    r#"{"by":1,"changes":["web: a=1"],"client":"ser1/pcs","kind":"changed","more":0,"number":10,"text":"","time":10,"user":"root"}"#,
    r#"{"by":1,"kind":"cleared","node":"ser1","number":11,"resource":"web","text":"","time":11}"#,
    r#"{"by":1,"kind":"warned","node":"ser1","number":12,"text":"ser1: the disk is full","time":12}"#,
    r#"{"actions":["shut down ser3","clear fail count web on ser1","and 12 more"],"by":1,"kind":"plan","number":13,"observer":null,"plan":4,"reasons":["a probe of web on ser1 says: promoted (failed)","cleanup of web, db"],"text":"","time":13}"#,
    r#"{"by":1,"kind":"cleared","node":"ser1","number":14,"observer":null,"resource":"web","text":"","time":14,"trigger":"refresh"}"#,
    r#"{"by":1,"kind":"aborted","number":15,"observer":null,"plan":4,"reason":"stop of web on ser1 came to nothing","text":"","time":15}"#,
];

fn event(index: usize) -> JournalEvent {
    JournalEvent::from_line(RELEASED[index]).unwrap()
}

#[test]
fn released_events_are_written_back_with_the_same_fields() {
    for (index, line) in RELEASED.iter().enumerate() {
        let mut stored: Value = serde_json::from_str(line).unwrap();
        let mut written = serde_json::to_value(event(index)).unwrap();
        for fields in [&mut stored, &mut written].map(|one| one.as_object_mut().unwrap()) {
            let is_common = |key: &str| ["by", "number", "time", "text", "observer"].contains(&key);
            fields.retain(|key, value| !is_common(key) && value != "");
        }
        assert_eq!(written, stored);
    }
}

#[test]
fn released_plans_get_typed_fields() {
    let listed = vec![
        PlannedAction::Fence("ser2".into()),
        PlannedAction::Run(crate::AgentAction::Stop, "db:1".into(), "ser1".into()),
        PlannedAction::Probe("web".into(), "ser3".into()),
    ];
    let reasons = vec![Reason::Lost("ser2".into()), Reason::Unknown("ser2 is condemned".into())];
    assert_eq!(event(0), JournalEvent::Plan { plan: 3, reasons, actions: ActionList::new(listed) });
    let concerned = ["db", "db:1", "ser3", "stop", "on"].map(|name| event(0).concerns(name));
    assert_eq!(concerned, [true, true, true, false, false]);
}

#[test]
fn released_events_get_the_current_wording() {
    assert_eq!(
        [5, 6, 8].map(|index| event(index).to_string()),
        [
            "ser1: the disk is full",
            "plan 4 because a probe of web on ser1 returned 'promoted (failed)', cleanup of web, db: \
             shut down ser3, clear fail count web on ser1, and 12 more",
            "plan 4 is interrupted: stop of web on ser1 was not executed",
        ]
    );
}

#[test]
fn a_plan_is_linked_to_its_triggers_and_an_operation_to_its_plan() {
    let mut start = event(2);
    if let JournalEvent::Operation { plan, .. } = &mut start {
        *plan = Some(3);
    }
    let mut linker = Linker::default();
    let events = (1..).zip([event(3), event(5), event(0), event(6), start, event(2)]);
    let links: Vec<_> = events.map(|(number, event)| linker.link(number, &event)).collect();
    assert_eq!(links, [None, None, Some(vec![1]), Some(vec![]), Some(vec![3]), None]);
}

#[test]
fn a_plan_is_not_linked_to_an_event_that_its_reasons_do_not_name() {
    let reasons = vec![Reason::ConfigurationChanged];
    let plan = JournalEvent::Plan { plan: 1, reasons, actions: ActionList::default() };
    let mut linker = Linker::default();
    let links =
        (1..).zip([event(4), event(3), plan]).map(|(number, one)| linker.link(number, &one));
    assert_eq!(links.collect::<Vec<_>>(), [None, None, Some(vec![2])]);
}
