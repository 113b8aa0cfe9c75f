//! Diagnoses a lack of quorum, and other conditions that prevent changes to the configuration.

use cib::Element;
use model::group::{ByLog, Quorum};
use model::quorum_device::DeviceVote;
use pengine::status::{ResourceStatus, Status};

use super::nodes::{explains_absence, open_own_port};
use crate::live::{LiveInfo, LiveNode, ObstacleKind, WayBack};
use crate::names::{joined, node_list, some_resources};
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::remote_nodes::UNKNOWN_ROLE;
use crate::summary::property;
use crate::text;
use crate::time::Time;
use crate::way_back::SignOfLife;

/// Returns the cause of a missing quorum, followed by its effect on the resources.
pub(super) fn problems(cib: &Element, status: &Status, info: &LiveInfo, now: Time) -> Vec<Problem> {
    let Some(mut cause) = no_quorum(info, now) else { return Vec::new() };
    let policy = property(cib, "no-quorum-policy").unwrap_or("stop");
    let effect = match policy {
        // Add no consequence for `ignore`. The controller already warns that this policy is unsafe.
        "ignore" => return vec![cause],
        "freeze" => "running resources stay and no others are started",
        "demote" => "promoted resources are demoted and others are stopped",
        "fence" | "suicide" => "this partition is to be fenced",
        _ => "resources are stopped",
    };
    cause.message = text!(
        "{cause}; {effect} (no-quorum-policy={policy})",
        cause = cause.message,
        effect,
        policy = Text::quote(policy)
    );
    let stopped: Vec<&str> =
        status.resources.iter().filter(|one| is_held_back(one)).map(|one| &*one.id).collect();
    if stopped.is_empty() {
        return vec![cause];
    }
    let message =
        text!("Stopped because there is no quorum: {ids}", ids = some_resources(&stopped));
    let kind = ProblemKind::StoppedWithoutQuorum;
    let effect = Problem::new(kind, Severity::Critical, Subject::Cluster, message);
    let effect = Problem { time: cause.time, ..effect };
    vec![cause, effect]
}

/// Returns `true` if a resource should be running but is not active on any node. Fence devices do
/// not count.
fn is_held_back(resource: &ResourceStatus) -> bool {
    let is_wanted = resource.managed && resource.target_role.as_deref() != Some("Stopped");
    let is_stopped = !resource.active && resource.role != UNKNOWN_ROLE;
    is_wanted && is_stopped && !resource.orphaned && !resource.agent.starts_with("stonith:")
}

fn no_quorum(info: &LiveInfo, now: Time) -> Option<Problem> {
    let quorum = &info.membership.quorum;
    if info.quorate || quorum.removed {
        return None;
    }
    let absent: Vec<&LiveNode> = info.nodes.iter().filter(|node| !node.member).collect();
    let names = |matches: &dyn Fn(&LiveNode) -> bool| -> Vec<&str> {
        absent.iter().filter(|node| matches(node)).map(|node| &*node.name).collect()
    };
    let living = info.living_nodes(now);
    let is_running = |node: &LiveNode| match living.iter().any(|(name, _)| *name == node.name) {
        true => Some(true),
        false => node.runs_cluster,
    };
    let is_stopped = |node: &LiveNode| {
        node.away.is_some_and(|away| away.orderly) && is_running(node) != Some(true)
    };
    let stopped = names(&is_stopped);
    let not_started = names(&|node| !is_stopped(node) && is_running(node) == Some(false));
    let silent = names(&|node| !is_stopped(node) && is_running(node).is_none());
    let running = names(&|node| is_running(node) == Some(true));
    let is_alone = absent.len() + 1 >= info.nodes.len();
    let mut parts = Vec::new();
    if !running.is_empty() {
        parts.push(text!(
            "the cluster runs on {nodes} without this node",
            nodes = node_list(&running)
        ));
    }
    if !stopped.is_empty() {
        let verb = if stopped.len() == 1 { "was" } else { "were" };
        parts.push(text!("{nodes} {verb} stopped", nodes = node_list(&stopped), verb));
    }
    if !not_started.is_empty() {
        parts.push(text!("the cluster does not run on {nodes}", nodes = node_list(&not_started)));
    }
    if !silent.is_empty() {
        let verb = if silent.len() == 1 { "is" } else { "are" };
        // Suggest that this node is cut off if it hears no other node, because it is then more
        // likely the faulty one.
        let guess = if is_alone && parts.is_empty() { ", or this node is cut off" } else { "" };
        parts.push(text!("{nodes} {verb} missing{guess}", nodes = node_list(&silent), verb, guess));
    }
    let votes = shortfall(quorum);
    let message = match parts.is_empty() {
        true => text!("no quorum: {votes}", votes),
        false => text!("no quorum: {cause} ({votes})", cause = Text::join(parts, ", and "), votes),
    };
    let all = names(&|node| !node.is_half_removed);
    let message = with_advice(message, info, now);
    let startable = names(&|node| {
        !node.is_half_removed
            && is_running(node) != Some(true)
            && node.pcsd.unwrap_or_else(|| is_stopped(node))
    });
    let remedy = match startable.as_slice() {
        [] if all.is_empty() => Remedy::run("Check the votes", ["pcs", "quorum", "status"]),
        [] if !living.is_empty() => reconnection(info, &living),
        [] => Remedy::manual(format!("Check the network and the power of {}", joined(&all))),
        [_, _, ..] if startable == all => {
            Remedy::run("Start the cluster there", ["pcs", "cluster", "start", "--all"])
        }
        _ => Remedy::run(
            "Start the cluster there",
            [&["pcs", "cluster", "start"], &*startable].concat(),
        ),
    };
    let since = absent.iter().filter_map(|node| node.away).map(|away| away.since).max();
    let problem =
        Problem::new(ProblemKind::NoQuorum, Severity::Critical, Subject::Cluster, message);
    Some(Problem { time: since.map(Time::from_unix_secs), ..problem.with_remedy(remedy) })
}

/// Appends the command that continues without the missing nodes, unless one of them runs.
fn with_advice(message: Text, info: &LiveInfo, now: Time) -> Text {
    match info.way_back_advice().filter(|_| info.living_nodes(now).is_empty()) {
        Some(advice) => text!("{message}; {advice}", message, advice = Text::quote(advice)),
        None => message,
    }
}

/// Returns the remedy for a node that is separated from nodes that run the cluster.
fn reconnection(info: &LiveInfo, living: &[(&str, SignOfLife)]) -> Remedy {
    let names: Vec<&str> = living.iter().map(|(name, _)| *name).collect();
    let is_cause = |problem: &&Problem| {
        let mut ends = names.iter().copied().chain([info.local_node.as_str()]);
        ends.any(|name| explains_absence(problem, name))
    };
    match info.problems.iter().filter(is_cause).find_map(|problem| problem.remedy.clone()) {
        Some(remedy) => remedy,
        None if living.iter().all(|(_, sign)| *sign == SignOfLife::Pcsd) => open_own_port(info),
        None => Remedy::manual(format!("Repair the network to {}", joined(&names))),
    }
}

/// Describes why the votes of a partition give it no quorum.
fn shortfall(quorum: &Quorum) -> Text {
    let Quorum { total, expected, needed, .. } = quorum;
    if !quorum.waiting_for.is_empty() {
        return "wait_for_all waits until each node has been seen once".into();
    }
    let cause = match (quorum.by_log, quorum.device.map(|device| device.vote)) {
        (Some(ByLog::TooFewVoters), _) => "; but the missing nodes may have newer changes",
        (Some(ByLog::OthersNotSeen), _) => "; but the missing nodes were not seen since the start",
        (_, Some(Some(DeviceVote::Denied))) => "; the quorum device denies its vote",
        (_, Some(Some(DeviceVote::Unreachable))) => "; the quorum device is unreachable",
        (_, Some(None)) => "; the quorum device has not responded",
        _ => "",
    };
    if total >= needed && !cause.is_empty() {
        return text!("{total} of {expected} votes would suffice{cause}", total, expected, cause);
    }
    text!("{total} of {expected} votes, {needed} are needed{cause}", total, expected, needed, cause)
}

/// Returns the reason why the replicated log cannot commit configuration changes, unless another
/// problem already states it.
pub(super) fn log_obstacle(info: &LiveInfo, reported: &[Problem], now: Time) -> Option<Problem> {
    let message = Text::quote(info.log.obstacle.as_ref()?);
    // Without quorum, the problem about the quorum has the advice.
    let message = if info.quorate { with_advice(message, info, now) } else { message };
    let has_stopped = || reported.iter().any(|problem| problem.kind == ProblemKind::LogStopped);
    let is_stalemate = matches!(info.way_back(), Some(WayBack::SilentMember { .. }));
    let severity = match info.log.obstacle_kind {
        Some(ObstacleKind::VotersMissing | ObstacleKind::Election) if !info.quorate => return None,
        Some(ObstacleKind::Stopped) if has_stopped() => return None,
        Some(ObstacleKind::Election) if is_stalemate => Severity::Critical,
        Some(ObstacleKind::Election | ObstacleKind::Fencing | ObstacleKind::NotAdmitted) => {
            Severity::Notice
        }
        _ => Severity::Critical,
    };
    Some(Problem::new(ProblemKind::LogBlocked, severity, Subject::Cluster, message))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::events::Departure;

    fn alone(orderly: bool, pcsd: bool) -> Problem {
        let node = |id: u32| LiveNode {
            id,
            name: format!("n{id}"),
            member: id == 1,
            away: (id != 1).then_some(Departure { since: id.into(), orderly }),
            pcsd: Some(pcsd),
            runs_cluster: pcsd.then_some(false),
            ..LiveNode::default()
        };
        let info = LiveInfo { nodes: (1..=3).map(node).collect(), ..LiveInfo::default() };
        no_quorum(&info, Time::from_unix_secs(9)).unwrap()
    }

    #[test]
    fn a_recovery_is_not_advised_beside_a_node_that_runs_the_cluster() {
        let node =
            |id| LiveNode { id, name: format!("n{id}"), member: id == 1, ..Default::default() };
        let nodes = vec![node(1), node(2)];
        let mut info = LiveInfo { local_node: "n1".into(), nodes, ..LiveInfo::default() };
        info.log.way_back = Some(WayBack::Unblock);
        let text = |info: &LiveInfo| no_quorum(info, Time::from_unix_secs(9)).unwrap().to_string();
        assert!(text(&info).contains("type 'pcs quorum unblock'"));
        info.nodes[1].runs_cluster = Some(true);
        let text = text(&info);
        assert!(!text.contains("unblock") && text.contains("UDP and TCP on n1"), "{text}");
    }

    #[test]
    fn an_election_that_a_member_blocks_is_critical_and_names_the_command() {
        let mut info = LiveInfo { quorate: true, ..LiveInfo::default() };
        info.log.obstacle = Some("a DC is being elected".to_owned());
        info.log.obstacle_kind = Some(ObstacleKind::Election);
        let problem = |info: &LiveInfo| log_obstacle(info, &[], Time::from_unix_secs(9)).unwrap();
        assert_eq!(problem(&info).severity, Severity::Notice);
        info.log.way_back = Some(WayBack::SilentMember { node: "n3".to_owned() });
        let blocked = problem(&info);
        assert_eq!(blocked.severity, Severity::Critical);
        let end = "type 'pcs cluster stop --force' on n3, although the other nodes may then lose \
                   quorum";
        assert!(blocked.message.ends_with(end), "{blocked}");
    }

    #[test]
    fn a_missing_quorum_names_the_device_or_the_log_as_its_cause() {
        let device = Some(model::group::DeviceCount { votes: 1, vote: Some(DeviceVote::Denied) });
        let denied = Quorum { total: 1, expected: 3, needed: 2, device, ..Quorum::default() };
        assert_eq!(
            shortfall(&denied),
            "1 of 3 votes, 2 are needed; the quorum device denies its vote"
        );
        let unseen = Quorum { by_log: Some(ByLog::OthersNotSeen), ..denied };
        assert!(shortfall(&unseen).ends_with("were not seen since the start"));
        let enough = Quorum { total: 1, expected: 1, needed: 1, ..unseen };
        assert!(shortfall(&enough).starts_with("1 of 1 votes would suffice; but the missing"));
    }

    #[test]
    fn the_resources_that_wait_for_quorum_are_listed() {
        let text = "<cib><configuration><resources><primitive id='web' class='ocf' provider='test' \
                    type='Dummy'/></resources></configuration><status/></cib>";
        let (cib, now) = (cib::parse(text).unwrap(), Time::from_unix_secs(9));
        let status = pengine::status::read(&cib, model::WallTime(0), &pengine::Options::default());
        let found = problems(&cib, &status, &LiveInfo::default(), now);
        assert_eq!(found[1].to_string(), "Stopped because there is no quorum: web");
    }

    #[test]
    fn the_network_is_suspected_only_if_no_node_was_stopped() {
        let stopped = alone(true, true);
        assert!(stopped.message.starts_with("no quorum: n2 and n3 were stopped ("), "{stopped}");
        assert_eq!(stopped.time, Some(Time::from_unix_secs(3)));
        assert_eq!(stopped.remedy.unwrap().command_line(), "pcs cluster start --all");
        let rebooted = alone(false, true);
        assert!(rebooted.message.contains("the cluster does not run on n2 and n3 ("), "{rebooted}");
        let lost = alone(false, false);
        assert!(lost.message.contains("or this node is cut off"), "{lost}");
        assert!(lost.remedy.unwrap().command.is_empty());
    }
}
