//! Fuzz targets that decode the messages between node daemons, executors and tools.

use cib::Element;
use model::NodeId;
use node::core::journal::JournalMessage;
use node::core::message::PeerMessage;
use node::wire::{attribute_request, message_from_wire, message_to_wire};
use prost::Message as _;
use wire::peer::message::{Answer, Ask, Kind, ask::What};
use wire::{hands, peer, tools};

use crate::replication::{Start, receive, recorded_packets};
use crate::{Parser, Target, log, texts};

const FIRST: Start = Start { node: 1, marked: true };
const SECOND: Start = Start { node: 2, marked: true };
const EMPTY: Start = Start { node: 2, marked: false };

/// The fuzz target for daemon messages.
///
/// Embedded JSON is also fuzzed separately, because a mutation rarely updates the length prefix to
/// match.
pub const MESSAGES: Target = Target {
    name: "messages",
    parsers: &[
        Parser { name: "peer", run: read_protobuf, seeds: protobuf_messages },
        Parser {
            name: "status",
            run: |json| read(Kind::Status(json.to_vec())),
            seeds: status_updates,
        },
        Parser {
            name: "attributes",
            run: |json| read(Kind::Attributes(json.to_vec())),
            seeds: || texts(&[ATTRIBUTES]),
        },
        Parser {
            name: "fencer",
            run: |json| read(Kind::Fencer(json.to_vec())),
            seeds: || texts(FENCER),
        },
        Parser {
            name: "journal",
            run: |json| read(Kind::Journal(json.to_vec())),
            seeds: || texts(JOURNAL),
        },
        Parser {
            name: "decisions",
            run: |json| read(Kind::Decisions(json.to_vec())),
            seeds: || texts(&[DECISIONS]),
        },
        Parser {
            name: "ticket-leases",
            run: |json| read(Kind::TicketLeases(json.to_vec())),
            seeds: || texts(&[TICKET_LEASES]),
        },
        Parser {
            name: "attribute-request",
            run: read_attribute_request,
            seeds: attribute_requests,
        },
        Parser {
            name: "raft-first",
            run: |input| receive(FIRST, input),
            seeds: || recorded_packets(FIRST),
        },
        Parser {
            name: "raft-second",
            run: |input| receive(SECOND, input),
            seeds: || recorded_packets(SECOND),
        },
        Parser {
            name: "raft-empty",
            run: |input| receive(EMPTY, input),
            seeds: || recorded_packets(EMPTY),
        },
    ],
};

const TICKET_LEASES: &str = r#"[{"id":7,"ticket":"T","remaining_ms":600000,"end":null},
    {"id":8,"ticket":"T","remaining_ms":null,"end":{"Revoked":{"ticket":"T","set":[["granted","false"]]}}}]"#;

const ATTRIBUTES: &str = r#"[{"node":1,"boot":"7","set":"s","name":"ping","value":"1",
    "dampening_ms":5,"private":false,"stamp":{"time":1,"author":1}}]"#;

const FENCER: &[&str] = &[
    r#"{"Ask":{"fencing":{"by":1,"number":2},"target":"n2","action":"reboot"}}"#,
    r#"{"Offers":{"fencing":{"by":1,"number":2},"offers":{"devices":[],"unknown":1,"failures":{"d":"x"}}}}"#,
    r#"{"Run":{"fencing":{"by":1,"number":2},"step":1,"device":"d","action":"off","target":"n2","delay_ms":5,"timeout_ms":9}}"#,
    r#"{"Ran":{"fencing":{"by":1,"number":2},"step":1,"result":{"Err":"login denied"}}}"#,
    r#"{"Records":[{"id":{"by":1,"number":2},"request":{"target":{"name":"n2","node":2,"boot":"7"},
        "action":"on","client":"c","reason":"r","by_cluster":true,"timeout_ms":9,"tolerance_ms":0},
        "origin":"n1","devices":["d"],"proof":"p","was_member":true,"began":1,"state":"failed","why":"x"}]}"#,
];

const JOURNAL: &[&str] = &[
    r#"{"Has":{"numbers":[[1,5]],"asks":true}}"#,
    r#"{"Events":[{"by":1,"number":5,"line":"{\"kind\":\"lost\",\"node\":\"n2\",\"time\":5,\"text\":\"t\"}"}]}"#,
];

const DECISIONS: &str =
    r#"[{"subject":{"node":"n1","name":"standby"},"value":"on","base":[0,3],"at":5}]"#;

/// Decodes a message between node daemons. This also covers executor commands, executor reports and
/// tool requests, which node daemons forward to each other.
fn read_protobuf(input: &[u8]) -> bool {
    peer::Message::decode(input).ok().and_then(|message| message.kind).is_some_and(read)
}

fn read(kind: Kind) -> bool {
    let Ok(message) = message_from_wire(kind) else { return false };
    assert_eq!(message_from_wire(message_to_wire(message.clone())).ok().as_ref(), Some(&message));
    match message {
        PeerMessage::Status(update) => {
            crmd::core::status::apply(&mut Element::new("status"), &update.change);
        }
        PeerMessage::Journal(JournalMessage::Events(events)) => {
            events.iter().for_each(log::show_event)
        }
        _ => {}
    }
    true
}

fn read_attribute_request(input: &[u8]) -> bool {
    tools::AttributeRequest::decode(input)
        .map(|request| attribute_request(NodeId(1), request))
        .is_ok()
}

fn attribute_requests() -> Vec<Vec<u8>> {
    let request = tools::AttributeRequest {
        verb: 1,
        name: "ping".into(),
        value: "1".into(),
        ..Default::default()
    };
    vec![request.encode_to_vec()]
}

fn agent() -> Option<hands::AgentSpec> {
    Some(hands::AgentSpec {
        class: "ocf".into(),
        provider: Some("heartbeat".into()),
        kind: "Dummy".into(),
    })
}

fn result_report() -> Kind {
    let record = hands::OpRecord {
        resource: "web".into(),
        agent: agent(),
        action: "monitor".into(),
        interval_ms: 10_000,
        call_id: 3,
        rc: 7,
        transition_key: "1:2:0:uuid".into(),
        last_rc_change_ms: 1_767_225_600_000,
        restart: Some(hands::DigestPair { names: " ip ".into(), digest: "d".into() }),
        ..Default::default()
    };
    let result = hands::report::Result { report: 1, record: Some(record) };
    Kind::Report(hands::Report { kind: Some(hands::report::Kind::Result(result)) })
}

fn protobuf_messages() -> Vec<Vec<u8>> {
    let authority = Some(hands::Authority { generation: 1, term: 2, sequence: 3 });
    let operation = Some(hands::Operation {
        resource: "web".into(),
        agent: agent(),
        action: "start".into(),
        parameters: vec![hands::Parameter { name: "ip".into(), value: "192.0.2.1".into() }],
        ..Default::default()
    });
    let execute = hands::command::Kind::Execute(hands::command::Execute { authority, operation });
    let mut history = hands::report::History { authority, ..Default::default() };
    (history.boot, history.executor) = (vec![1; 16], vec![2; 16]);
    let change =
        tools::Change { action: "modify".into(), xml: "<cib/>".into(), ..Default::default() };
    let fence =
        tools::action::Fence { target: "n2".into(), action: "off".into(), ..Default::default() };
    let cleanup = tools::action::Target { resource: "web".into(), ..Default::default() };
    let ask = |what| Kind::Ask(Ask { id: 1, what: Some(what) });
    let act = |kind| ask(What::Action(tools::Action { caller: None, kind: Some(kind) }));
    let kinds = [
        Kind::Command(hands::Command { kind: Some(execute) }),
        Kind::Report(hands::Report { kind: Some(hands::report::Kind::History(history)) }),
        result_report(),
        ask(What::Change(change)),
        act(tools::action::Kind::Fence(fence)),
        act(tools::action::Kind::Cleanup(cleanup)),
        Kind::Answer(Answer {
            id: 1,
            outcome: Some(tools::Outcome { code: 105, ..Default::default() }),
            applied: 7,
        }),
        Kind::Attributes(ATTRIBUTES.into()),
    ];
    kinds.map(|kind| peer::Message { kind: Some(kind) }.encode_to_vec()).into()
}

fn status_updates() -> Vec<Vec<u8>> {
    let Ok(PeerMessage::Report(model::ExecutorReport::Result { record, .. })) =
        message_from_wire(result_report())
    else {
        panic!("the seed is the report of a result");
    };
    let record = serde_json::to_string(&record).expect("a record can be written");
    let changes = [
        r#"{"Replace":{"xml":"<status><node_state id='1'/></status>"}}"#,
        r#"{"Node":{"node":1,"name":"n1","presence":{"Member":5}}}"#,
        r#"{"Attribute":{"node":1,"set":null,"name":"ping","value":"1"}}"#,
        r#"{"ForgetFailure":{"node":1,"resource":"web","operation":["monitor",10000]}}"#,
        &format!(r#"{{"Operation":{{"node":1,"record":{record},"migration":["n1","n2"]}}}}"#),
        &format!(r#"{{"History":{{"node":1,"boot":"7","hands":"8","records":[{record}]}}}}"#),
    ];
    changes.map(|change| format!(r#"{{"sequence":1,"change":{change}}}"#).into_bytes()).into()
}
