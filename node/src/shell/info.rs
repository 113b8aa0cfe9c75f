//! Builds the live status that the daemon serves in addition to the CIB.

use std::collections::BTreeSet;

use crmd::core::interface::Severity;
use membership::raft::CommitBlocker;
use model::group::GroupStatus;
use model::{ExitCode, NodeId};
use status::fencings::{Fencing, Outcome};
use status::live::{LiveInfo, LiveLog, LiveNode};
use stonithd::core::State;

use crate::core::NodeCore;
use crate::core::message;

use super::run::Daemon;
use super::warnings;

/// Collects the daemon's live status.
pub(super) fn live(daemon: &mut Daemon) -> LiveInfo {
    let mut active_warnings = warnings::of_partition(daemon);
    active_warnings.extend(warnings::all(daemon));
    let core = &daemon.core;
    let settings = core.settings();
    let name = |id: NodeId| daemon.name(id);
    let now = daemon.now();
    let consensus = core.consensus();
    let leadership = core.leadership();
    let warnings = active_warnings.iter().map(|warning| warning.text.clone()).collect();
    let times = |is_event: bool| {
        let active_warnings = active_warnings.iter().filter(|warning| warning.is_event == is_event);
        active_warnings.map(|warning| (warning.text.clone(), warning.at)).collect()
    };
    let membership = daemon.heartbeats.snapshot();
    LiveInfo {
        cluster_name: settings.cluster_name.clone(),
        local_node: name(settings.me),
        local_id: settings.me.0,
        version: settings.version.clone(),
        view: core.view().number,
        quorate: core.view().quorate,
        dc: core.dc().map(name),
        dc_has_log: core.view().quorate
            && leadership.leader.is_some()
            && leadership.leader == core.dc(),
        nodes: settings
            .nodelist
            .iter()
            .map(|(id, name)| LiveNode {
                id: id.0,
                name: name.to_string(),
                member: core.view().members.contains_key(id),
                away: core.away(name).filter(|_| !core.view().members.contains_key(id)),
                pcsd: daemon.pcsd_probes.reachable(*id),
                addresses: daemon
                    .heartbeats
                    .addresses(*id)
                    .iter()
                    .map(ToString::to_string)
                    .collect(),
            })
            .collect(),
        log: LiveLog {
            leader: leadership.leader.map(name),
            term: leadership.term.0,
            generation: leadership.generation.0,
            voters: consensus.voters().into_iter().map(name).collect(),
            obstacle: consensus.obstacle().map(|obstacle| match core.fencer().targets().next() {
                // The survivor of a two-node cluster ignores the raft messages of its fencing
                // target.
                Some(target)
                    if obstacle == CommitBlocker::NoLeader && consensus.voters().len() == 2 =>
                {
                    format!("there is no DC until the fencing of {} has ended", target.name)
                }
                _ => describe_obstacle(&obstacle, &name, &membership),
            }),
            obstacle_kind: None,
        },
        busy: !core.controller().is_idle(),
        // On a removed node all other nodes appear lost, but it is not really waiting for them.
        waiting: if membership.quorum.removed { Vec::new() } else { core.waiting(now) },
        warnings,
        noted: times(true),
        since: times(false),
        problems: Vec::new(),
        waits: Vec::new(),
        fencings: core.fencer().records_with_archive().into_iter().map(fencing).collect(),
        executor_connected: daemon.executor_connected,
        leaving: core.is_leaving(),
        membership,
    }
}

/// Converts a fencing record for status output.
fn fencing(record: &stonithd::core::Record) -> Fencing {
    let (outcome, reason) = match &record.state {
        State::Pending => (Outcome::Pending, String::new()),
        State::Held(why) => (Outcome::Pending, why.clone()),
        State::Done => (Outcome::Done, record.proof.clone()),
        State::Failed(why) => (Outcome::Failed, why.clone()),
    };
    Fencing {
        target: record.request.target.name.clone(),
        action: record.request.action.to_string(),
        client: record.request.client.clone(),
        origin: record.origin.clone(),
        delegate: record.delegate.clone(),
        devices: record.devices.clone(),
        outcome,
        reason,
        began: record.began.secs(),
        ended: record.ended.map(model::WallTime::secs),
        refuted: record.refuted,
    }
}

fn describe_obstacle(
    obstacle: &CommitBlocker,
    name: &impl Fn(NodeId) -> String,
    membership: &GroupStatus,
) -> String {
    let names =
        |nodes: &BTreeSet<NodeId>| nodes.iter().map(|id| name(*id)).collect::<Vec<_>>().join(", ");
    match obstacle {
        CommitBlocker::NotCreated { waiting_for } => format!(
            "this cluster has never run: waiting for {}, or start with `pcs cluster setup`",
            names(waiting_for)
        ),
        CommitBlocker::NotAdmitted => "waiting for the DC to take this node in".to_owned(),
        CommitBlocker::VotersMissing { .. } if membership.quorum.removed => {
            "this node was removed from the cluster".to_owned()
        }
        CommitBlocker::VotersMissing { voters, missing } => {
            let is_here = |id: &NodeId| membership.node(id.0).is_some_and(|node| node.member);
            let (emptied, away): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
                missing.iter().copied().partition(is_here);
            if !emptied.is_empty() && !away.is_empty() {
                let (emptied, away) = (names(&emptied), names(&away));
                return format!(
                    "{emptied} came back without the log and cannot vote: start {away}, or, if that is lost for \
                     ever, type 'pcs quorum recover {}' here",
                    away.replace(',', "")
                );
            }
            let alone = membership.members().count() <= 1;
            let advice = if alone {
                "this node hears nobody: either they are off, or this node is cut off (look at its \
                 network and at firewalls first)"
            } else {
                "start them, unless it is this part of the cluster that is cut off"
            };
            let (names, count) = (names(missing), missing.len());
            if count == *voters {
                // This node is not a voter, because the others continued while it was offline.
                return format!(
                    "the newest configuration is missing, only {names} can have it; {advice}"
                );
            }
            let waits_alone = membership.members().count() == 1 && !membership.quorum.quorate;
            let remedy = match voters {
                2 if waits_alone => {
                    format!("; if {names} is certainly off, type 'pcs quorum unblock'")
                }
                _ => String::new(),
            };
            format!("{count} of {voters} voters missing ({names}); {advice}{remedy}")
        }
        CommitBlocker::NoLeader => "a DC is being elected".to_owned(),
        CommitBlocker::Stopped { reason } => reason.clone(),
    }
}

/// Resolves a node name or ID. An empty string means the local node.
pub(super) fn resolve(core: &NodeCore, text: &str) -> Option<NodeId> {
    let settings = core.settings();
    if text.is_empty() {
        return Some(settings.me);
    }
    let by_name = settings.nodelist.iter().find(|(_, name)| name.as_str() == text);
    by_name.map(|(id, _)| *id).or_else(|| {
        let id = NodeId(text.parse().ok()?);
        settings.nodelist.contains_key(&id).then_some(id)
    })
}

/// Returns `(node, name, value)` for each attribute that matches the filters.
pub(super) fn attributes(
    core: &NodeCore,
    node: Option<&str>,
    name: Option<&str>,
) -> Result<Vec<(String, String, String)>, message::Outcome> {
    let wanted = match node {
        None => None,
        Some(text) => match resolve(core, text) {
            Some(id) => Some(id),
            None => {
                let text = format!("node '{text}' is unknown");
                return Err(message::Outcome::refused(ExitCode::NoSuch, text));
            }
        },
    };
    let nodelist = &core.settings().nodelist;
    Ok(core
        .attributes()
        .all()
        .filter(|change| wanted.is_none_or(|id| id == change.node))
        .filter(|change| name.is_none_or(|name| name == change.name))
        .filter_map(|change| {
            let node = nodelist.get(&change.node)?.to_string();
            Some((node, change.name.clone(), change.value.clone()?))
        })
        .collect())
}

/// Extracts the highest severity and the error and warning messages from a scheduler report.
pub(super) fn scheduler_messages(report: &serde_json::Value) -> (Severity, BTreeSet<String>) {
    let messages =
        || report.get("messages").and_then(serde_json::Value::as_array).into_iter().flatten();
    let of_level = |level: &str| -> Vec<String> {
        messages()
            .filter(|message| message.get("level").and_then(|l| l.as_str()) == Some(level))
            .filter_map(|message| message.get("text")?.as_str().map(str::to_owned))
            .collect()
    };
    let (errors, warnings) = (of_level("Error"), of_level("Warning"));
    let severity = match (errors.is_empty(), warnings.is_empty()) {
        (false, _) => Severity::Error,
        (true, false) => Severity::Warning,
        (true, true) => Severity::Good,
    };
    (severity, errors.into_iter().chain(warnings).collect())
}
