//! Tests the wording of outputs on saved events and states. The scenarios in `tests/e2e` check the
//! JSON of the same outputs.

use admin::explain::{Decision, ExplainReport, Simulated};
use model::quorum_device::DeviceFailure;
use status::fencings::{Fencing, Outcome};
use status::time::Time;

use crate::home::TestDir;

const EVENTS: &str = "var/lib/pacemaker/events/events.jsonl";

fn saved() -> TestDir {
    let home = TestDir::new();
    home.set_cib(include_str!("wording/state.xml"));
    home.write(EVENTS, include_str!("wording/events.jsonl"));
    home
}

#[test]
fn saved_events_and_states_give_the_expected_text() {
    let home = saved();
    for case in include_str!("wording/expected.txt").split("$ pcs ").skip(1) {
        let (line, expected) = case.split_once('\n').expect("a command and its output");
        assert_eq!(home.host(line), expected, "pcs {line}");
    }
    let status = home.pcs("status --output-format=json");
    assert!(status.contains("ser2 is unhealthy: #health-disk is red, so it runs no"), "{status}");
}

#[test]
fn the_history_leaves_out_older_entries_unless_it_has_a_start() {
    let home = TestDir::new();
    let change = |number: u64| {
        let event = serde_json::json!({"kind": "changed", "user": "root", "client": "ser1/pcs",
            "changes": [format!("ser1: note{number}=x")], "more": 0, "by": 1, "number": number,
            "time": 1_767_225_600_000 + number * 1_000, "text": ""});
        format!("{event}\n")
    };
    home.write(EVENTS, &(1..=52).map(change).collect::<String>());
    let short = home.host("status history");
    assert!(short.ends_with("note52=x\nNot shown: 2 older entries (--from=TIME)\n"), "{short}");
    assert!(!short.contains("note2=x"), "{short}");
    assert_eq!(home.host("status history --from=2020-01-01").lines().count(), 52);
}

#[test]
fn a_simulation_is_not_shown_as_a_decision() {
    let heading = |simulated| {
        let (node, file) = ("ser1".to_owned(), "pe-input-4.bz2".to_owned());
        let decision = Some(Decision { node, time: Time::from_unix_ms(0), file });
        let report = ExplainReport { decision, simulated, ..ExplainReport::default() };
        report.lines(None)[0].replace(&status::clock::local(0), "TIME")
    };
    assert_eq!(heading(None), "As ser1 decided at TIME (pe-input-4.bz2)");
    let simulated = Simulated { nodes_up: vec!["ser2".into()], nodes_down: vec!["ser3".into()] };
    assert_eq!(
        heading(Some(simulated)),
        "A simulation, not a real decision: the state that ser1 had at TIME (pe-input-4.bz2), but \
         with ser2 up and ser3 down"
    );
}

#[test]
fn a_fencing_has_its_reason_user_duration_and_evidence() {
    let fencing = Fencing {
        outcome: Outcome::Done,
        cause: Some("requested by an operator".into()),
        user: Some("root".into()),
        client: "pcs".into(),
        duration_ms: Some(2_000),
        reason: "power on ser1 confirms 'reboot'".into(),
        ..Fencing::default()
    };
    let expected = [
        "reason: requested by an operator",
        "user: root, with pcs",
        "duration: 2s",
        "power on ser1 confirms 'reboot'",
    ];
    assert_eq!(fencing.details(), expected);
}

#[test]
fn a_failure_of_the_quorum_device_names_its_cause() {
    let error = || "why".to_owned();
    for (failure, expected) in [
        (DeviceFailure::Malformed { error: error() }, "it sent a malformed message (why)"),
        (DeviceFailure::Misconfigured { error: error() }, "its settings are invalid: why"),
        (
            DeviceFailure::ServerCertificate { error: error() },
            "its certificate is not trusted (why)",
        ),
    ] {
        assert_eq!(failure.to_string(), expected);
    }
}
