//! Converts executor commands and reports to and from their protobuf messages.

use std::collections::BTreeMap;

use model::operation::RequestDetails;
use model::{
    AgentSpec, Authority, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorPolicy,
    ExecutorReport, Generation, Monotonic, OpRecord, Operation, OperationName, Term, WallTime,
};
use wire::hands as proto;

use crate::core::Repetition;

/// An error for a message that lacks a required field. The sender runs a different version or has a
/// bug.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a message without `{0}`")]
pub struct MissingField(pub &'static str);

/// Converts a command to its protobuf message.
pub fn from_command(command: ExecutorCommand) -> proto::Command {
    use proto::command::Kind;
    let kind = match command {
        ExecutorCommand::Join { authority } => {
            Kind::Join(proto::command::Join { authority: Some(from_authority(authority)) })
        }
        ExecutorCommand::Execute { authority, operation } => {
            Kind::Execute(proto::command::Execute {
                authority: Some(from_authority(authority)),
                operation: Some(from_operation(operation)),
            })
        }
        ExecutorCommand::Cancel { authority, resource, operation, transition_key } => {
            Kind::Cancel(proto::command::Cancel {
                authority: Some(from_authority(authority)),
                resource: resource.to_string(),
                action: operation.action.into(),
                interval_ms: operation.interval_ms,
                transition_key,
            })
        }
        ExecutorCommand::Forget { authority, resource, operation } => {
            let (action, interval_ms) =
                operation.map(|name| (name.action.into(), name.interval_ms)).unzip();
            Kind::Forget(proto::command::Forget {
                authority: Some(from_authority(authority)),
                resource: resource.to_string(),
                action,
                interval_ms: interval_ms.unwrap_or(0),
            })
        }
        ExecutorCommand::Acknowledge { through } => {
            Kind::Acknowledge(proto::command::Acknowledge { through })
        }
        ExecutorCommand::Quorate { quorate } => Kind::Quorate(proto::command::Quorate { quorate }),
        ExecutorCommand::GiveWay { keeps_authority, only } => {
            let selective = only.is_some();
            let resources = only.iter().flatten().map(ToString::to_string).collect();
            Kind::GiveWay(proto::command::GiveWay { keeps_authority, selective, resources })
        }
        ExecutorCommand::Policy(policy) => Kind::Policy(proto::command::Policy {
            stop_without_daemon_ms: policy.stop_without_daemon_ms.unwrap_or(0),
            jobs_max: policy.jobs_max.map_or(0, |jobs| u32::try_from(jobs).unwrap_or(u32::MAX)),
            load_threshold: policy.load_threshold.unwrap_or(0),
            has_grants: policy.has_grants,
        }),
        // Serializing strings, numbers and lists cannot fail.
        ExecutorCommand::Grants(grants) => {
            Kind::Grants(serde_json::to_vec(&grants).unwrap_or_default())
        }
    };
    proto::Command { kind: Some(kind) }
}

/// Converts the statistics of a recurring operation to their protobuf message.
pub(crate) fn from_repetition(one: Repetition) -> proto::repetitions_reply::Repetition {
    proto::repetitions_reply::Repetition {
        resource: one.resource.to_string(),
        action: one.operation.action.into(),
        interval_ms: one.operation.interval_ms,
        timeout_ms: one.timeout_ms,
        last_ms: one.last.map(|at| at.0),
        next_ms: one.next.map(|at| at.0),
        usual_ms: one.usual_ms,
        longest_ms: one.longest_ms,
    }
}

/// Converts a protobuf message to a command.
pub fn to_command(command: proto::Command) -> Result<ExecutorCommand, MissingField> {
    use proto::command::Kind;
    Ok(match command.kind.ok_or(MissingField("command.kind"))? {
        Kind::Join(join) => ExecutorCommand::Join { authority: to_authority(join.authority)? },
        Kind::Execute(execute) => ExecutorCommand::Execute {
            authority: to_authority(execute.authority)?,
            operation: to_operation(execute.operation.ok_or(MissingField("execute.operation"))?)?,
        },
        Kind::Cancel(cancel) => ExecutorCommand::Cancel {
            authority: to_authority(cancel.authority)?,
            resource: cancel.resource.into(),
            operation: OperationName::new(cancel.action, cancel.interval_ms),
            transition_key: cancel.transition_key,
        },
        Kind::Forget(forget) => ExecutorCommand::Forget {
            authority: to_authority(forget.authority)?,
            resource: forget.resource.into(),
            operation: forget.action.map(|action| OperationName::new(action, forget.interval_ms)),
        },
        Kind::Acknowledge(acknowledge) => {
            ExecutorCommand::Acknowledge { through: acknowledge.through }
        }
        Kind::Quorate(quorate) => ExecutorCommand::Quorate { quorate: quorate.quorate },
        Kind::GiveWay(proto::command::GiveWay { keeps_authority, selective, resources }) => {
            let only = selective.then(|| resources.iter().map(|id| id.as_str().into()).collect());
            ExecutorCommand::GiveWay { keeps_authority, only }
        }
        Kind::Policy(policy) => ExecutorCommand::Policy(ExecutorPolicy {
            stop_without_daemon_ms: Some(policy.stop_without_daemon_ms).filter(|ms| *ms > 0),
            jobs_max: Some(policy.jobs_max as usize).filter(|jobs| *jobs > 0),
            load_threshold: Some(policy.load_threshold).filter(|percent| *percent > 0),
            has_grants: policy.has_grants,
        }),
        Kind::Grants(json) => ExecutorCommand::Grants(
            serde_json::from_slice(&json).map_err(|_| MissingField("grants"))?,
        ),
    })
}

/// Converts a report to its protobuf message.
pub fn from_report(report: ExecutorReport) -> proto::Report {
    use proto::report::Kind;
    let kind = match report {
        ExecutorReport::History { authority, boot, executor, records } => {
            Kind::History(proto::report::History {
                authority: Some(from_authority(authority)),
                boot: boot.0.to_be_bytes().to_vec(),
                executor: executor.0.to_be_bytes().to_vec(),
                records: records.into_iter().map(from_record).collect(),
            })
        }
        ExecutorReport::Result { report, record } => {
            Kind::Result(proto::report::Result { report, record: Some(from_record(record)) })
        }
        ExecutorReport::Refused { authority, highest, transition_key } => {
            Kind::Refused(proto::report::Refused {
                authority: Some(from_authority(authority)),
                highest: Some(from_authority(highest)),
                transition_key,
            })
        }
        ExecutorReport::Clock(now) => Kind::ClockMs(now.0),
    };
    proto::Report { kind: Some(kind) }
}

/// Converts a protobuf message to a report.
pub fn to_report(report: proto::Report) -> Result<ExecutorReport, MissingField> {
    use proto::report::Kind;
    Ok(match report.kind.ok_or(MissingField("report.kind"))? {
        Kind::History(history) => ExecutorReport::History {
            authority: to_authority(history.authority)?,
            boot: BootId(to_id(&history.boot).ok_or(MissingField("history.boot"))?),
            executor: ExecutorId(to_id(&history.executor).ok_or(MissingField("history.executor"))?),
            records: history.records.into_iter().map(to_record).collect::<Result<_, _>>()?,
        },
        Kind::Result(result) => ExecutorReport::Result {
            report: result.report,
            record: to_record(result.record.ok_or(MissingField("result.record"))?)?,
        },
        Kind::Refused(refused) => ExecutorReport::Refused {
            authority: to_authority(refused.authority)?,
            highest: to_authority(refused.highest)?,
            transition_key: refused.transition_key,
        },
        Kind::ClockMs(ms) => ExecutorReport::Clock(Monotonic(ms)),
    })
}

fn from_authority(authority: Authority) -> proto::Authority {
    proto::Authority {
        generation: authority.generation.0,
        term: authority.term.0,
        sequence: authority.sequence,
    }
}

fn to_authority(authority: Option<proto::Authority>) -> Result<Authority, MissingField> {
    let authority = authority.ok_or(MissingField("authority"))?;
    Ok(Authority {
        generation: Generation(authority.generation),
        term: Term(authority.term),
        sequence: authority.sequence,
    })
}

fn to_id(bytes: &[u8]) -> Option<u128> {
    bytes.try_into().ok().map(u128::from_be_bytes)
}

fn from_agent(agent: AgentSpec) -> proto::AgentSpec {
    proto::AgentSpec { class: agent.class, provider: agent.provider, kind: agent.kind }
}

fn to_agent(agent: Option<proto::AgentSpec>) -> Result<AgentSpec, MissingField> {
    let agent = agent.ok_or(MissingField("agent"))?;
    Ok(AgentSpec { class: agent.class, provider: agent.provider, kind: agent.kind })
}

fn from_operation(operation: Operation) -> proto::Operation {
    proto::Operation {
        resource: operation.resource.to_string(),
        agent: Some(from_agent(operation.agent)),
        action: operation.action.into(),
        interval_ms: operation.interval_ms,
        timeout_ms: operation.timeout_ms,
        start_delay_ms: operation.start_delay_ms,
        parameters: operation
            .parameters
            .into_iter()
            .map(|(name, value)| proto::Parameter { name, value })
            .collect(),
        transition_key: operation.transition_key,
        node: operation.node,
    }
}

fn to_operation(operation: proto::Operation) -> Result<Operation, MissingField> {
    let parameters: BTreeMap<String, String> = operation
        .parameters
        .into_iter()
        .map(|parameter| (parameter.name, parameter.value))
        .collect();
    Ok(Operation {
        resource: operation.resource.into(),
        agent: to_agent(operation.agent)?,
        action: operation.action.into(),
        interval_ms: operation.interval_ms,
        timeout_ms: operation.timeout_ms,
        start_delay_ms: operation.start_delay_ms,
        parameters,
        transition_key: operation.transition_key,
        node: operation.node,
    })
}

fn from_record(record: OpRecord) -> proto::OpRecord {
    let pair = |(names, digest): (String, String)| proto::DigestPair { names, digest };
    let (migrate_source, migrate_target) = record.request.migration.unzip();
    proto::OpRecord {
        resource: record.resource.to_string(),
        agent: Some(from_agent(record.agent)),
        action: record.action.into(),
        interval_ms: record.interval_ms,
        call_id: record.call_id,
        rc: record.rc,
        status: record.status.code(),
        exit_reason: record.exit_reason,
        output: record.output,
        transition_key: record.transition_key,
        last_rc_change_ms: record.last_rc_change.0,
        exec_time_ms: record.exec_time_ms,
        queue_time_ms: record.queue_time_ms,
        op_digest: record.op_digest,
        restart: record.restart.map(pair),
        secure: record.secure.map(pair),
        origin: record.origin,
        timeout_ms: record.request.timeout_ms,
        shutdown_lock: record.request.shutdown_lock,
        ignores_failure: record.request.ignores_failure,
        migrate_source,
        migrate_target,
    }
}

fn to_record(record: proto::OpRecord) -> Result<OpRecord, MissingField> {
    let pair = |pair: proto::DigestPair| (pair.names, pair.digest);
    Ok(OpRecord {
        resource: record.resource.into(),
        agent: to_agent(record.agent)?,
        action: record.action.into(),
        interval_ms: record.interval_ms,
        call_id: record.call_id,
        rc: record.rc,
        status: ExecStatus::from_code(record.status),
        exit_reason: record.exit_reason,
        output: record.output,
        transition_key: record.transition_key,
        last_rc_change: WallTime(record.last_rc_change_ms),
        exec_time_ms: record.exec_time_ms,
        queue_time_ms: record.queue_time_ms,
        op_digest: record.op_digest,
        restart: record.restart.map(pair),
        secure: record.secure.map(pair),
        origin: record.origin,
        request: RequestDetails {
            timeout_ms: record.timeout_ms,
            shutdown_lock: record.shutdown_lock,
            ignores_failure: record.ignores_failure,
            migration: record.migrate_source.zip(record.migrate_target),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn authority() -> Authority {
        Authority { generation: Generation(3), term: Term(2), sequence: 1 }
    }

    fn agent() -> AgentSpec {
        AgentSpec { class: "lsb".to_owned(), provider: None, kind: "web".to_owned() }
    }

    #[test]
    fn every_command_survives_a_round_trip() {
        let operation = Operation {
            resource: "web:1".into(),
            agent: agent(),
            action: "monitor".into(),
            interval_ms: 10_000,
            timeout_ms: 20_000,
            start_delay_ms: 5,
            parameters: BTreeMap::from([("a".to_owned(), "b\n".to_owned())]),
            transition_key: "1:2:0:x".to_owned(),
            node: "ser1".to_owned(),
        };
        let cancel = ExecutorCommand::Cancel {
            authority: authority(),
            resource: "web".into(),
            operation: OperationName::new("monitor", 10_000),
            transition_key: "1:2:0:x".to_owned(),
        };
        let forget = |operation| ExecutorCommand::Forget {
            authority: authority(),
            resource: "web".into(),
            operation,
        };
        for command in [
            ExecutorCommand::Join { authority: authority() },
            ExecutorCommand::Execute { authority: authority(), operation },
            cancel,
            forget(None),
            forget(Some(OperationName::new("start", 0))),
            ExecutorCommand::Acknowledge { through: 7 },
            ExecutorCommand::Quorate { quorate: true },
            ExecutorCommand::GiveWay { keeps_authority: true, only: None },
            ExecutorCommand::GiveWay { keeps_authority: false, only: Some(Vec::new()) },
            ExecutorCommand::GiveWay { keeps_authority: true, only: Some(vec!["web".into()]) },
            ExecutorCommand::Policy(ExecutorPolicy::default()),
            ExecutorCommand::Policy(ExecutorPolicy {
                stop_without_daemon_ms: Some(3_000),
                jobs_max: Some(7),
                load_threshold: Some(80),
                has_grants: true,
            }),
            ExecutorCommand::Grants(model::grant::Grants {
                ends: BTreeMap::from([("T".to_owned(), model::grant::GrantEnd::At(Monotonic(7)))]),
                steps: Vec::new(),
            }),
        ] {
            assert_eq!(to_command(from_command(command.clone())), Ok(command));
        }
    }

    #[test]
    fn every_report_survives_a_round_trip() {
        let record = OpRecord {
            resource: "web".into(),
            agent: agent(),
            action: "start".into(),
            interval_ms: 0,
            call_id: -1,
            rc: 193,
            status: ExecStatus::Pending,
            exit_reason: "why".to_owned(),
            output: vec!["no disk".to_owned()],
            transition_key: "1:2:0:x".to_owned(),
            last_rc_change: WallTime(-5),
            exec_time_ms: 1,
            queue_time_ms: 2,
            op_digest: "d".to_owned(),
            restart: Some((" a ".to_owned(), "e".to_owned())),
            secure: None,
            origin: "executor".to_owned(),
            request: RequestDetails {
                timeout_ms: Some(9),
                shutdown_lock: Some(5),
                ignores_failure: true,
                migration: Some(("a".into(), "b".into())),
            },
        };
        for report in [
            ExecutorReport::History {
                authority: authority(),
                boot: BootId(u128::MAX - 5),
                executor: ExecutorId(9),
                records: vec![record.clone()],
            },
            ExecutorReport::Result { report: 4, record },
            ExecutorReport::Clock(Monotonic(7)),
            ExecutorReport::Refused {
                authority: authority(),
                highest: authority(),
                transition_key: "k".to_owned(),
            },
        ] {
            assert_eq!(to_report(from_report(report.clone())), Ok(report));
        }
    }

    #[test]
    fn a_message_with_a_missing_field_is_refused() {
        assert_eq!(to_command(proto::Command { kind: None }), Err(MissingField("command.kind")));
        let execute = proto::command::Execute { authority: None, operation: None };
        let kind = Some(proto::command::Kind::Execute(execute));
        assert_eq!(to_command(proto::Command { kind }), Err(MissingField("authority")));
    }
}
