//! Tests of the record of drills and rolling restarts: its rights, and its stored form.

use model::{ExitCode, NodeId};
use status::procedure::ledger::{CHANGE_ACTION, READ_ACTION};
use status::procedure::{Finding, Proved, State};

use crate::core::message::{Caller, Change, ToolRequest};
use crate::core::store::{Applied, Store};
use crate::core::testing::{Cluster, UNFENCED};

const ACLS: &str = "<acls><acl_role id='all'><acl_permission id='a' kind='read' xpath='/cib'/></acl_role>\
    <acl_role id='some'><acl_permission id='s' kind='read' xpath='//status'/></acl_role>\
    <acl_role id='mover'><acl_permission id='m' kind='write' xpath='//constraints'/></acl_role>\
    <acl_target id='ann'><role id='all'/><role id='mover'/></acl_target><acl_target id='bob'><role id='all'/></acl_target>\
    <acl_target id='eve'><role id='some'/></acl_target></acls>";

const MOVE: &str = r#""task":"move","service":"web","node":"n2","home":"n1""#;
const FENCE: &str = r#""task":"fence","node":"n2","is_emptied":true"#;
const ABORT: &str = r#"{"request":"abort","number":1,"is_forced":false}"#;

/// The progress of a driver, in the form in which it was first stored.
const ADVANCE: &str = r#"{"request":"advance","advance":{"revision":1,"state":"stopped",
    "position":{"step":0,"attempt":0,"phase":"undo","replicas":{"db":2},"check":{"outage_ms":7,"failure":"refused"},
        "holds":{"standby":"n2","pin":{"service":"web","is_promoted":false,"node":"n2","avoids":null}},
        "baseline":{"time":"2027-01-08T13:51:52.400Z","last_events":[[1,40]],"boots":{"n1":"a"},
            "present":["web"],
            "operations":[{"action":"start","resource":"web","node":"n2"}]}},
    "surprise":{"kind":"timed_out","awaited":{"for":"join","node":"n2"},"limit_ms":9},
    "result":{"is_done":false,"duration_ms":5,"outages":[{"service":"web","outage_ms":4}],
        "client_outage_ms":7,"fencing_ms":null,"findings":[{"kind":"hold_removed"}],
        "slowest":{"action":"start","resource":"web","node":"n2","duration_ms":3}},
    "proved":[{"ability":"fencing","name":"n1","time":"2027-01-08T13:51:52.400Z","digest":"d"}],
    "disproved":[],"ends_checks":false,"left":{"absent":["n2"],"services":{"web":["n1"]}}}}"#;

fn begin(task: &str) -> String {
    format!(
        r#"{{"request":"begin","plan":{{"kind":"drill","reboot":false,"hook":null,"checker":"n1",
        "wait_ms":9,"steps":[{{{task},"proves":[{{"ability":"failover","name":"web"}}],"result":null,
        "expected":[{{"service":"web","outage_ms":4,"is_complete":true}}]}}]}}}}"#
    )
}

impl Cluster {
    fn procedure(&mut self, at: NodeId, user: &str, action: &str, json: &str) -> Option<ExitCode> {
        let caller = Caller { user: user.to_owned(), ..Caller::default() };
        let (action, xml) = (action.to_owned(), json.to_owned());
        let id =
            self.tool(at, ToolRequest::Change(Change { caller, action, xml, ..Change::default() }));
        self.run(200);
        self.code(id)
    }
}

#[test]
fn a_restricted_user_can_only_begin_moves_and_abort_their_own_run() {
    let mut cluster = Cluster::with(2, &[UNFENCED[0], ("enable-acl", "true")], &["web"]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.change(dc, &format!("<configuration>{ACLS}</configuration>"));
    cluster.run(200);
    let (denied, done) = (Some(ExitCode::InsufficientPriv), Some(ExitCode::Ok));
    for (user, action, json, expected) in [
        ("eve", READ_ACTION, "", denied),
        ("ann", READ_ACTION, "", done),
        ("eve", CHANGE_ACTION, &begin(MOVE), denied),
        ("bob", CHANGE_ACTION, &begin(MOVE), denied),
        ("ann", CHANGE_ACTION, &begin(FENCE), denied),
        ("ann", CHANGE_ACTION, &begin(MOVE).replace("failover", "fencing"), denied),
        ("ann", CHANGE_ACTION, "{}", Some(ExitCode::Usage)),
        ("ann", CHANGE_ACTION, &begin(MOVE), done),
        ("root", CHANGE_ACTION, &begin(FENCE), Some(ExitCode::Exists)),
        ("ann", CHANGE_ACTION, ADVANCE, denied),
        ("bob", CHANGE_ACTION, ABORT, denied),
        ("ann", CHANGE_ACTION, ABORT, done),
    ] {
        assert_eq!(cluster.procedure(at, user, action, json), expected, "{user}: {json}");
    }
    let run = cluster.core(at).procedures().current().unwrap();
    assert_eq!((run.user.as_str(), run.state), ("ann", State::Aborting));
    assert!(cluster.core(dc).needs_driver() && !cluster.core(at).needs_driver());
}

#[test]
fn the_first_format_is_read_from_entries_and_survives_a_snapshot() {
    let mut store = Store::default();
    assert!(!String::from_utf8(store.snapshot()).unwrap().contains("procedures"));
    for request in [&begin(MOVE), ADVANCE] {
        let entry = format!(
            r#"{{"Procedure":{{"user":"root","time":"2027-01-08T13:51:52.400Z","request":{request}}}}}"#
        );
        assert_eq!(store.apply(entry.as_bytes()).unwrap(), Applied::Procedure(Ok(())));
    }
    let mut restored = Store::default();
    restored.restore(&store.snapshot()).unwrap();
    let ledger = restored.procedures();
    assert_eq!(ledger, store.procedures());
    assert!(matches!(ledger.runs[0].surprise, Some(Finding::TimedOut { limit_ms: 9, .. })));
    assert!(ledger.proof(&Proved::Fencing("n1".to_owned())).is_some());
}
