//! Conversions between the node daemon's messages and their protobuf types.

use std::sync::Arc;

use crmd::core::attributes::SetAttribute;
use crmd::core::status::StatusUpdate;
use model::{ExitCode, NodeId, ResourceId};
use wire::{peer, tools};

use crate::core::decisions::Subject;
use crate::core::message::{
    Action, Ask, Caller, Change, FenceParams, Outcome, PeerMessage, Target,
};

/// The error for a peer message that cannot be decoded, because it is corrupt or from another
/// version.
#[derive(Debug, thiserror::Error)]
#[error("unknown kind of message: {0}")]
pub struct UnknownMessage(String);

pub(crate) fn change_from_wire(change: tools::Change) -> Change {
    Change {
        caller: caller_from_wire(change.caller),
        action: change.action,
        xml: change.xml,
        xpath: change.xpath,
        section: change.section,
        allow_create: change.allow_create,
        no_children: change.no_children,
        base: change.base,
        ends_migration: change.ends_move,
        continues: change.continues,
        undoes: change.undoes,
    }
}

fn change_to_wire(change: Change) -> tools::Change {
    tools::Change {
        caller: Some(caller_to_wire(change.caller)),
        action: change.action,
        xml: change.xml,
        xpath: change.xpath,
        section: change.section,
        allow_create: change.allow_create,
        no_children: change.no_children,
        base: change.base,
        ends_move: change.ends_migration,
        continues: change.continues,
        undoes: change.undoes,
    }
}

fn caller_from_wire(caller: Option<tools::Caller>) -> Caller {
    let caller = caller.unwrap_or_default();
    Caller { user: caller.user, client: caller.client, groups: caller.groups }
}

fn caller_to_wire(caller: Caller) -> tools::Caller {
    tools::Caller { user: caller.user, client: caller.client, groups: caller.groups }
}

fn target_from_wire(target: tools::action::Target) -> Target {
    let some = |text: String| (!text.is_empty()).then_some(text);
    Target {
        resource: some(target.resource).map(ResourceId::from),
        node: some(target.node),
        operation: some(target.operation).map(|action| (action, target.interval_ms)),
    }
}

fn target_to_wire(target: Target) -> tools::action::Target {
    let (operation, interval_ms) = target.operation.unwrap_or_default();
    tools::action::Target {
        resource: target.resource.map(|id| id.to_string()).unwrap_or_default(),
        node: target.node.unwrap_or_default(),
        operation,
        interval_ms,
    }
}

pub(crate) fn action_from_wire(action: tools::Action) -> Option<(Caller, Action)> {
    use tools::action::Kind;
    let kind = match action.kind? {
        Kind::Leave(leave) => Action::Leave { all: leave.all },
        Kind::Cleanup(target) => Action::Cleanup(target_from_wire(target)),
        Kind::Refresh(target) => Action::Refresh(target_from_wire(target)),
        Kind::Fail(target) => Action::Fail(target_from_wire(target)),
        Kind::WaitIdle(wait) => Action::WaitIdle { timeout_ms: wait.timeout_ms },
        Kind::ExpectedVotes(expected) => Action::ExpectVotes { votes: expected.votes },
        Kind::Unblock(_) => Action::Unblock,
        Kind::Recover(recover) => Action::Recover { lost: recover.lost },
        Kind::Decide(decide) => {
            let some = |text: String| (!text.is_empty()).then_some(text);
            let wanted = decide.decisions.into_iter();
            let of = |one: tools::action::decide::Decision| {
                (Subject { node: some(one.node), name: one.name }, one.value)
            };
            Action::Decide(wanted.map(of).collect())
        }
        Kind::Fence(params) => Action::Fence(FenceParams {
            target: params.target,
            action: stonithd::core::Action::parse(&params.action)?,
            timeout_ms: params.timeout_ms,
            delay_ms: params.delay_ms,
            tolerance_ms: params.tolerance_ms,
        }),
        Kind::ConfirmOff(confirmed) => Action::ConfirmOff { target: confirmed.target },
        Kind::ForgetFencings(forget) => {
            Action::ForgetFencings { target: Some(forget.target).filter(|name| !name.is_empty()) }
        }
        // A reload has no `Action`, because the server for local tools handles it before this
        // conversion.
        Kind::Reload(_) => return None,
    };
    Some((caller_from_wire(action.caller), kind))
}

fn action_to_wire(action: Action) -> tools::Action {
    use tools::action::{
        ConfirmOff, Decide, ExpectedVotes, Fence, ForgetFencings, Kind, Leave, Recover, Unblock,
        WaitIdle,
    };
    let kind = match action {
        Action::Leave { all } => Kind::Leave(Leave { all }),
        Action::Cleanup(target) => Kind::Cleanup(target_to_wire(target)),
        Action::Refresh(target) => Kind::Refresh(target_to_wire(target)),
        Action::Fail(target) => Kind::Fail(target_to_wire(target)),
        Action::WaitIdle { timeout_ms } => Kind::WaitIdle(WaitIdle { timeout_ms }),
        Action::ExpectVotes { votes } => Kind::ExpectedVotes(ExpectedVotes { votes }),
        Action::Unblock => Kind::Unblock(Unblock {}),
        Action::Recover { lost } => Kind::Recover(Recover { lost }),
        Action::Decide(wanted) => {
            let of =
                |(subject, value): (Subject, Option<String>)| tools::action::decide::Decision {
                    node: subject.node.unwrap_or_default(),
                    name: subject.name,
                    value,
                };
            Kind::Decide(Decide { decisions: wanted.into_iter().map(of).collect() })
        }
        Action::Fence(params) => Kind::Fence(Fence {
            target: params.target,
            action: params.action.to_string(),
            timeout_ms: params.timeout_ms,
            delay_ms: params.delay_ms,
            tolerance_ms: params.tolerance_ms,
        }),
        Action::ConfirmOff { target } => Kind::ConfirmOff(ConfirmOff { target }),
        Action::ForgetFencings { target } => {
            Kind::ForgetFencings(ForgetFencings { target: target.unwrap_or_default() })
        }
    };
    tools::Action { caller: None, kind: Some(kind) }
}

pub(crate) fn outcome_to_wire(outcome: Outcome) -> tools::Outcome {
    tools::Outcome { code: outcome.code.code(), message: outcome.message, xml: outcome.xml }
}

fn outcome_from_wire(outcome: tools::Outcome) -> Outcome {
    Outcome { code: ExitCode::from_code(outcome.code), message: outcome.message, xml: outcome.xml }
}

/// Converts a tool's attribute request into an update for the already resolved `node`.
pub fn attribute_request(node: NodeId, request: tools::AttributeRequest) -> (Caller, SetAttribute) {
    let update = request.verb == i32::from(tools::attribute_request::Verb::Update as u8);
    let set = SetAttribute {
        node,
        set: (!request.set.is_empty()).then_some(request.set),
        name: request.name,
        value: update.then_some(request.value),
        dampening_ms: (request.sets_dampening || request.dampen_ms > 0)
            .then_some(request.dampen_ms),
        private: request.private,
    };
    (caller_from_wire(request.caller), set)
}

/// Converts the result of an attribute query into its reply.
pub(crate) fn attribute_reply(
    found: Result<Vec<(String, String, String)>, Outcome>,
) -> tools::AttributeReply {
    match found {
        Ok(values) => tools::AttributeReply {
            code: if values.is_empty() { ExitCode::NoSuch.code() } else { ExitCode::Ok.code() },
            message: String::new(),
            values: values
                .into_iter()
                .map(|(node, name, value)| tools::attribute_reply::Value { node, name, value })
                .collect(),
        },
        Err(outcome) => tools::AttributeReply {
            code: outcome.code.code(),
            message: outcome.message,
            values: Vec::new(),
        },
    }
}

/// A message encoder that serializes a status update only once when it is sent to all members.
#[derive(Debug, Default)]
pub(crate) struct MessageWriter {
    last: Option<(Arc<StatusUpdate>, Vec<u8>)>,
}

impl MessageWriter {
    /// Converts a message to its protobuf form.
    pub(crate) fn write(&mut self, message: PeerMessage) -> peer::message::Kind {
        let update = match message {
            PeerMessage::Status(update) => update,
            other => return message_to_wire(other),
        };
        if let Some((_, bytes)) = self.last.as_ref().filter(|(last, _)| Arc::ptr_eq(last, &update))
        {
            return peer::message::Kind::Status(bytes.clone());
        }
        let bytes = json(&*update);
        self.last = Some((update, bytes.clone()));
        peer::message::Kind::Status(bytes)
    }
}

/// Converts a message to its protobuf form. Types of `crmd`, such as status updates and attributes,
/// are embedded as the same JSON that the log and the journal use.
pub fn message_to_wire(message: PeerMessage) -> peer::message::Kind {
    use peer::message::Kind;
    match message {
        PeerMessage::Raft(bytes) => Kind::Raft(bytes),
        PeerMessage::Command(command) => Kind::Command(lrmd::wire::from_command(command)),
        PeerMessage::Report(report) => Kind::Report(lrmd::wire::from_report(report)),
        PeerMessage::ExecutorUp => Kind::ExecutorUp(peer::message::ExecutorUp {}),
        PeerMessage::Status(update) => Kind::Status(json(&*update)),
        PeerMessage::StatusWanted => Kind::StatusWanted(peer::message::StatusWanted {}),
        PeerMessage::Attributes(changes) => Kind::Attributes(json(&changes)),
        PeerMessage::Ask { id, what } => {
            let what = match what {
                Ask::Change(change) => peer::message::ask::What::Change(change_to_wire(change)),
                Ask::Act(action) => peer::message::ask::What::Action(action_to_wire(action)),
                Ask::Unfence(caller, params) => peer::message::ask::What::Action(tools::Action {
                    caller: Some(caller_to_wire(caller)),
                    ..action_to_wire(Action::Fence(params))
                }),
            };
            Kind::Ask(peer::message::Ask { id, what: Some(what) })
        }
        PeerMessage::Answer { id, outcome, applied } => {
            let outcome = Some(outcome_to_wire(outcome));
            Kind::Answer(peer::message::Answer { id, outcome, applied })
        }
        PeerMessage::MayLeave => Kind::MayLeave(peer::message::MayLeave {}),
        PeerMessage::ExpectedVotes(votes) => Kind::ExpectedVotes(votes),
        PeerMessage::Reload => Kind::Reload(peer::message::Reload {}),
        PeerMessage::Reunion(message) => Kind::Reunion(json(&message)),
        PeerMessage::Fencer(message) => Kind::Fencer(json(&message)),
        PeerMessage::Journal(message) => Kind::Journal(json(&message)),
        PeerMessage::Decisions(decisions) => Kind::Decisions(json(&decisions)),
        PeerMessage::TicketLeases(leases) => Kind::TicketLeases(json(&leases)),
        PeerMessage::Lockspaces(message) => Kind::Lockspaces(json(&message)),
        PeerMessage::Remotes(message) => Kind::Remotes(json(&message)),
    }
}

fn json<T: serde::Serialize>(value: &T) -> Vec<u8> {
    // Serializing strings, numbers and lists cannot fail.
    serde_json::to_vec(value).unwrap_or_default()
}

/// Converts a protobuf message to a `PeerMessage`.
pub fn message_from_wire(kind: peer::message::Kind) -> Result<PeerMessage, UnknownMessage> {
    use peer::message::Kind;
    let unknown = |e: &dyn std::fmt::Display| UnknownMessage(e.to_string());
    Ok(match kind {
        Kind::Hello(_) => {
            return Err(UnknownMessage("unexpected hello on an established connection".to_owned()));
        }
        Kind::Raft(bytes) => PeerMessage::Raft(bytes),
        Kind::Command(command) => {
            PeerMessage::Command(lrmd::wire::to_command(command).map_err(|e| unknown(&e))?)
        }
        Kind::Report(report) => {
            PeerMessage::Report(lrmd::wire::to_report(report).map_err(|e| unknown(&e))?)
        }
        Kind::ExecutorUp(_) => PeerMessage::ExecutorUp,
        Kind::Status(bytes) => {
            let update = serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?;
            PeerMessage::Status(Arc::new(update))
        }
        Kind::StatusWanted(_) => PeerMessage::StatusWanted,
        Kind::Attributes(bytes) => {
            PeerMessage::Attributes(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Ask(ask) => {
            let what = match ask.what {
                Some(peer::message::ask::What::Change(change)) => {
                    Ask::Change(change_from_wire(change))
                }
                Some(peer::message::ask::What::Action(action)) => match action_from_wire(action) {
                    Some((caller, Action::Fence(params))) if !params.action.ends_boot() => {
                        Ask::Unfence(caller, params)
                    }
                    Some((_, action)) => Ask::Act(action),
                    None => return Err(UnknownMessage("an action".to_owned())),
                },
                None => return Err(UnknownMessage("the request is empty".to_owned())),
            };
            PeerMessage::Ask { id: ask.id, what }
        }
        Kind::Answer(answer) => PeerMessage::Answer {
            id: answer.id,
            outcome: outcome_from_wire(answer.outcome.unwrap_or_default()),
            applied: answer.applied,
        },
        Kind::MayLeave(_) => PeerMessage::MayLeave,
        Kind::ExpectedVotes(votes) => PeerMessage::ExpectedVotes(votes),
        Kind::Reload(_) => PeerMessage::Reload,
        Kind::Reunion(bytes) => {
            PeerMessage::Reunion(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Fencer(bytes) => {
            PeerMessage::Fencer(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Journal(bytes) => {
            PeerMessage::Journal(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Lockspaces(bytes) => {
            PeerMessage::Lockspaces(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Remotes(bytes) => {
            PeerMessage::Remotes(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::TicketLeases(bytes) => {
            PeerMessage::TicketLeases(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
        Kind::Decisions(bytes) => {
            PeerMessage::Decisions(serde_json::from_slice(&bytes).map_err(|e| unknown(&e))?)
        }
    })
}

#[cfg(test)]
mod tests {
    use crmd::core::status::StatusChange;

    use super::*;

    #[test]
    fn peer_status_messages_survive_a_round_trip() {
        let update = |sequence| {
            let change = StatusChange::ForgetNode { node: NodeId(7) };
            PeerMessage::Status(Arc::new(StatusUpdate { sequence, change }))
        };
        let (first, second) = (update(1), update(2));
        let mut writer = MessageWriter::default();
        for message in [&first, &first, &second, &PeerMessage::StatusWanted, &second, &first] {
            let read = message_from_wire(writer.write(message.clone())).unwrap();
            assert_eq!(read, *message);
        }
    }

    #[test]
    fn an_unfencing_reaches_the_dc_with_its_caller() {
        let caller = Caller { user: "root".into(), client: "stonith_admin".into(), groups: vec![] };
        let (target, action) = ("n2".to_owned(), stonithd::core::Action::On);
        let params = FenceParams { target, action, timeout_ms: 9, delay_ms: None, tolerance_ms: 0 };
        let message = PeerMessage::Ask { id: 7, what: Ask::Unfence(caller, params) };
        let read = message_from_wire(MessageWriter::default().write(message.clone())).unwrap();
        assert_eq!(read, message);
    }
}
