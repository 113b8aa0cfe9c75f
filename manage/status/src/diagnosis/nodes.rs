//! Diagnoses absent nodes: how each one left, what state it is in now, and which resources are
//! waiting for it to be fenced.

use std::collections::BTreeMap;

use cib::Element;
use model::group::ContactState;
use pengine::NameConflict;
use pengine::status::{NodeKind, NodeStatus, Status};

use crate::fencings::{Fencing, NOTICE_DELAY_SECS, Outcome};
use crate::live::{LiveInfo, LiveNode, WayBack};
use crate::names::some_resources;
use crate::problem::{ObjectKind, Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::start_failure::StartFailure;
use crate::text;
use crate::time::Time;

/// The time for which the node daemon can still report an open port of pcsd after the host went off.
const PROBE_LAG_SECS: i64 = 10;

/// The state of the cluster's daemons on an absent node, as its pcsd reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostReport {
    /// `true` if the node daemon is running.
    pub is_running: bool,
    pub start_failure: Option<StartFailure>,
    /// The resources that the last stop of the cluster has left running.
    pub left_running: Vec<String>,
}

/// Returns a problem for each remote or guest node that has the name of a cluster node.
pub(super) fn name_conflicts(cib: &Element) -> Vec<Problem> {
    let hidden: Vec<&str> = pengine::hidden_remote_nodes(cib).collect();
    let unused = NameConflict::all(cib).filter(|one| !hidden.contains(&one.name.as_str()));
    let members = hidden.iter().filter_map(|name| pengine::cluster_node_named(cib, name));
    members.map(hidden_node).chain(unused.map(unused_node)).collect()
}

fn hidden_node(name: &str) -> Problem {
    let message = text!(
        "cluster node {name} has taken the name of a remote node that is in use, so no resource \
         that may run there is managed",
        name = Text::node(name)
    );
    let advice = "Remove the cluster node, and add it again only after removing the remote node";
    Problem::new(ProblemKind::NodeNameConflict, Severity::Critical, Subject::Cluster, message)
        .with_remedy(Remedy::run(advice, ["pcs", "cluster", "node", "remove", name]))
}

fn unused_node(NameConflict { name, container }: NameConflict) -> Problem {
    let (kind, command) = match container {
        Some(_) => ("guest", "remove-guest"),
        None => ("remote", "remove-remote"),
    };
    let name = name.as_str();
    let message = text!(
        "{kind} node {name} is not used, because a cluster node has the same name",
        kind,
        name = Text::node(name)
    );
    let advice = format!("Remove the {kind} node, and add it under another name");
    Problem::new(ProblemKind::NodeNameConflict, Severity::Warning, Subject::Cluster, message)
        .with_remedy(Remedy::run(advice, ["pcs", "cluster", "node", command, name]))
}

/// The way in which an absent node left the cluster.
#[derive(Clone, Copy)]
enum Exit<'a> {
    NeverSeen,
    Stopped(i64),
    Lost(i64),
    /// A device or the watchdog fenced the node.
    Fenced(&'a Fencing),
    /// An operator confirmed that the node is off.
    Confirmed(&'a Fencing),
    /// This fencing has failed after a successful one.
    NotFencedAgain(&'a Fencing),
}

/// The present state of an absent node.
#[derive(Clone, Copy)]
enum Presence<'a> {
    /// A daemon has reported the reason why the node cannot join.
    Explained,
    Joining,
    Leaving,
    /// The node's heartbeats arrive, but the node receives none.
    OneWay,
    /// The node daemon runs, but its heartbeats do not arrive.
    Blocked,
    StartFailed(&'a StartFailure),
    /// The host is up, and pcsd has said that the node daemon does not run.
    NotRunning,
    /// The host is up, and the state of the node daemon is unknown.
    HostUp,
    HostDown,
    Unknown,
}

/// Returns a problem for each absent node. Skips a node if a problem in `reported` already contains
/// everything that is known about it.
pub(super) fn problems(
    status: &Status,
    info: &LiveInfo,
    hosts: &BTreeMap<String, HostReport>,
    reported: &[Problem],
    now: Time,
) -> Vec<Problem> {
    if info.membership.quorum.removed {
        // Report nothing on a node that was removed from the cluster, because it sees all other
        // nodes as lost.
        return Vec::new();
    }
    let switch_on = switch_on_advice(info);
    let problem = |node: &LiveNode| {
        let name = node.name.as_str();
        let lost =
            status.nodes.iter().find(|one| one.name == name && one.unclean && status.fencing);
        // The connection to a remote node starts elsewhere without waiting for the fencing.
        let waits = |id: &&str| {
            status.nodes.iter().all(|one| one.kind != NodeKind::Remote || one.name != *id)
        };
        let waiting: Vec<&str> =
            lost.iter().flat_map(|one| &one.running).map(String::as_str).filter(waits).collect();
        // Ignore the fencing history of a node that still has to be fenced, because its entries
        // concern an earlier absence.
        let fencings = if lost.is_some() { &[] } else { info.fencings.as_slice() };
        let failed = info.failed_repetition(name).filter(|_| lost.is_none() || node.is_fenced);
        let exit = failed.map_or_else(|| exit(node, fencings), Exit::NotFencedAgain);
        let mut presence = presence(node, info, hosts.get(name), reported);
        if matches!(presence, Presence::HostUp) && may_postdate_probe(exit, now) {
            presence = Presence::Unknown;
        }
        let mut problem = describe(name, exit, presence, &waiting, &switch_on)?;
        if node.is_half_removed {
            problem = problem.with_remedy(finish_removal(name, info));
        }
        let may_be_off = matches!(presence, Presence::HostDown | Presence::Unknown);
        // A confirmation helps only if the partition needs nothing else to continue.
        let is_awaited = match info.log.way_back {
            None => lost.is_some(),
            Some(WayBack::Fencing) => lost.is_some() || !node.is_fenced,
            Some(_) => false,
        };
        // If the other members hear this node, the fault is more likely at the absent node.
        if matches!(presence, Presence::Blocked) && info.membership.members().count() <= 1 {
            return Some(problem.with_remedy(open_own_port(info)));
        }
        let needs_word = is_awaited && info.is_fencing_blocked(name, node.away);
        if needs_word && matches!(presence, Presence::NotRunning | Presence::HostUp) {
            // A start does not help a node that was stopped because it has no connections.
            problem.message = text!(
                "{message}; if it cannot rejoin, switch it off and type 'pcs stonith confirm \
                 {name}'",
                message = problem.message,
                name = Text::node(name)
            );
        }
        if !(needs_word && may_be_off) {
            return Some(problem);
        }
        Some(problem.with_remedy(Remedy::confirm_off(name)))
    };
    info.nodes.iter().filter(|node| !node.member).filter_map(problem).collect()
}

/// Returns the advice for a node that a device has switched off. After a failed second fencing, such
/// a node could join the one that may be running.
fn switch_on_advice(info: &LiveInfo) -> String {
    let may_run = |node: &&LiveNode| node.is_fenced && info.failed_repetition(&node.name).is_some();
    match info.nodes.iter().find(may_run).filter(|_| !info.can_act()) {
        Some(node) => format!(
            "Leave it off until the cluster continues, because {} may be running. Then switch it on",
            node.name
        ),
        None => "Switch it on".to_owned(),
    }
}

/// Returns a notice for each offline cluster node that only the CIB lists. An interrupted removal
/// leaves such a node, and an old CIB may contain some.
pub(super) fn left_in_cib(status: &Status, info: &LiveInfo, reported: &[Problem]) -> Vec<Problem> {
    // Advise no removal if the CIB or the list of nodes may be outdated on this node.
    if !info.quorate || reported.iter().any(|one| one.kind == ProblemKind::CorosyncConfMismatch) {
        return Vec::new();
    }
    let is_left = |node: &&NodeStatus| {
        node.kind.is_cluster_node()
            && !node.online
            && !node.unclean
            && node.running.is_empty()
            && info
                .nodes
                .iter()
                .all(|one| one.name != node.name && node.id.parse::<u32>() != Ok(one.id))
    };
    let notice = |node: &NodeStatus| {
        let (name, subject) = (node.name.as_str(), Subject::Node(node.name.clone()));
        let message = text!("{name}: still a cluster node in the CIB", name = Text::node(name));
        Problem::new(ProblemKind::NodelistMismatch, Severity::Notice, subject, message)
            .with_remedy(finish_removal(name, info))
    };
    status.nodes.iter().filter(is_left).map(notice).collect()
}

/// Returns `true` if a fencing has switched the node off so recently that the last probe of its pcsd
/// may have begun before that.
fn may_postdate_probe(exit: Exit<'_>, now: Time) -> bool {
    let Exit::Fenced(fencing) = exit else { return false };
    let is_recent = |ended: i64| now.unix_secs().saturating_sub(ended) <= PROBE_LAG_SECS;
    !fencing.cuts_off && fencing.ended.is_some_and(is_recent)
}

/// Returns the remedy for a node whose removal has failed after it changed corosync.conf.
fn finish_removal(name: &str, info: &LiveInfo) -> Remedy {
    let is_down =
        |node: &LiveNode| !node.member && !node.is_half_removed && node.pcsd != Some(true);
    let option = info.nodes.iter().any(is_down).then_some("--skip-offline");
    let command = ["pcs", "cluster", "node", "remove", name].into_iter().chain(option);
    Remedy::run("corosync.conf no longer lists it. Finish its removal", command)
        .on_node(info.local_node.as_str())
}

fn exit<'a>(node: &LiveNode, fencings: &'a [Fencing]) -> Exit<'a> {
    // Do not attribute the departure to a fencing that ended shortly before it if the node stopped
    // cleanly and has booted since that fencing.
    let has_booted = !node.is_fenced || node.pcsd == Some(true);
    let was_stopped = has_booted && node.away.is_some_and(|away| away.orderly);
    let delay = if was_stopped { 0 } else { NOTICE_DELAY_SECS };
    let is_since_departure =
        |ended: i64| node.away.is_none_or(|away| away.since <= ended.saturating_add(delay));
    let done = fencings.iter().filter(|one| {
        one.target == node.name
            && one.outcome == Outcome::Done
            && !one.refuted
            && (one.is_confirmation() || !one.devices.is_empty())
            && one.ended.is_some_and(is_since_departure)
    });
    // An `on` explains a departure only as the end of a reboot, not as an unfencing.
    let last_off = done.clone().filter(|one| one.action != "on").max_by_key(|one| one.ended);
    let was_powered_off = last_off.is_some_and(|one| !one.cuts_off && !one.is_confirmation());
    let last = done.max_by_key(|one| one.ended);
    match (last.filter(|one| one.action != "on" || was_powered_off), node.away) {
        (Some(fencing), _) if fencing.is_confirmation() => Exit::Confirmed(fencing),
        (Some(fencing), _) => Exit::Fenced(fencing),
        (None, Some(away)) if away.orderly => Exit::Stopped(away.since),
        (None, Some(away)) => Exit::Lost(away.since),
        (None, None) => Exit::NeverSeen,
    }
}

/// Returns `true` if a reported problem is the reason why a node cannot join.
pub(super) fn explains_absence(problem: &Problem, node: &str) -> bool {
    use ProblemKind::{ClusterNameMismatch, KeyMismatch, TrafficBlocked, VersionMismatch};
    let is_subject = matches!(&problem.subject, Subject::Node(name) if name == node);
    // A mismatch separates all the nodes that it names, whichever side is at fault.
    let is_named = || problem.message.names(ObjectKind::Node).any(|name| name == node);
    (problem.kind == TrafficBlocked && is_subject)
        || (matches!(problem.kind, KeyMismatch | ClusterNameMismatch | VersionMismatch)
            && (is_subject || is_named()))
}

/// Returns the remedy for a node that receives no packets from nodes that run the cluster.
pub(super) fn open_own_port(info: &LiveInfo) -> Remedy {
    Remedy::manual(format!(
        "Open the cluster's port, by default 5405, for UDP and TCP on {}. If it is already open \
         there, check the firewalls of the other nodes",
        info.local_node
    ))
}

fn presence<'a>(
    node: &LiveNode,
    info: &LiveInfo,
    host: Option<&'a HostReport>,
    reported: &[Problem],
) -> Presence<'a> {
    let explains = |problem: &Problem| explains_absence(problem, &node.name);
    let heard = info.membership.node(node.id);
    // Treat the absence as explained if a reported problem gives the cause. Older daemons report
    // unreadable packets in a warning without a kind, so any warning counts in that case.
    let is_explained = reported.iter().any(explains)
        || (heard.is_some_and(|heard| heard.unreadable) && !reported.is_empty());
    match (heard.map_or(ContactState::Silent, |heard| heard.contact), host) {
        (_, Some(HostReport { is_running: false, start_failure: Some(failure), .. })) => {
            Presence::StartFailed(failure)
        }
        (_, Some(HostReport { is_running: false, .. })) => Presence::NotRunning,
        _ if is_explained => Presence::Explained,
        (ContactState::Leaving, _) => Presence::Leaving,
        (ContactState::OneWay, _) => Presence::OneWay,
        (ContactState::Mutual | ContactState::Local, _) => Presence::Joining,
        (ContactState::Silent, Some(_)) => Presence::Blocked,
        (ContactState::Silent, None) => match node.pcsd {
            Some(true) => Presence::HostUp,
            Some(false) => Presence::HostDown,
            None => Presence::Unknown,
        },
    }
}

/// Builds the `Problem` that describes an absent node. `waiting` lists the resources that are
/// waiting for the node to be fenced. `switch_on` is the advice if a device has switched it off.
fn describe(
    name: &str,
    exit: Exit<'_>,
    presence: Presence<'_>,
    waiting: &[&str],
    switch_on: &str,
) -> Option<Problem> {
    let (kind, since, departure) = describe_exit(exit);
    let (kind, text, remedy) = match presence {
        Presence::Explained if waiting.is_empty() => return None,
        Presence::Joining => {
            (ProblemKind::NodeJoining, "responds again and is joining".into(), None)
        }
        Presence::Explained => (ProblemKind::NodeUnreachable, absence(since, ""), None),
        Presence::OneWay | Presence::Blocked => {
            let cause = match presence {
                Presence::OneWay => {
                    "; its packets arrive here, but it receives no packets from this node"
                }
                _ => {
                    "; the cluster runs there, but its packets do not arrive: a firewall or the \
                     network drops them"
                }
            };
            let advice =
                format!("Open the cluster's port, by default 5405, for UDP and TCP on {name}");
            (ProblemKind::NodeUnreachable, absence(since, cause), Some(Remedy::manual(advice)))
        }
        Presence::StartFailed(failure) => {
            let state = absence(since, "; the cluster does not run there");
            let text = text!("{state}, because {failure}", state, failure = Text::quote(failure));
            (
                ProblemKind::NodeStartFailed,
                text,
                Some(start("Correct that, then start the cluster there", name)),
            )
        }
        Presence::Leaving
        | Presence::NotRunning
        | Presence::HostUp
        | Presence::HostDown
        | Presence::Unknown => {
            let (state, remedy) = state_since_exit(name, exit, presence, switch_on);
            (kind, text!("{departure}{state}", departure, state), remedy)
        }
    };
    let waits = match waiting {
        [] => Text::default(),
        [only] => text!("; {only} waits for its fencing", only = Text::resource(only)),
        _ => text!("; {ids} wait for its fencing", ids = some_resources(waiting)),
    };
    let severity = match kind {
        _ if !waiting.is_empty() => Severity::Critical,
        ProblemKind::NodeStopped | ProblemKind::NodeJoining => Severity::Notice,
        _ => Severity::Warning,
    };
    let subject = Subject::Node(name.to_owned());
    let problem = Problem::new(
        kind,
        severity,
        subject,
        text!("{name}: {text}{waits}", name = Text::node(name), text, waits),
    );
    Some(Problem { time: since.map(Time::from_unix_secs), remedy, ..problem })
}

/// Describes a node whose daemon has started again, so that its earlier stop or fencing no longer
/// explains the absence.
fn absence(since: Option<i64>, cause: &'static str) -> Text {
    match since {
        Some(at) => text!("not a member since {time}{cause}", time = Text::time(at), cause),
        None => text!("not a member{cause}", cause),
    }
}

fn start(advice: &str, node: &str) -> Remedy {
    Remedy::run(advice, ["pcs", "cluster", "start", node])
}

/// Returns the clause that follows the description of a node's departure, and the remedy.
fn state_since_exit(
    name: &str,
    exit: Exit<'_>,
    presence: Presence<'_>,
    switch_on: &str,
) -> (&'static str, Option<Remedy>) {
    let manual = |advice| Some(Remedy::manual(advice));
    let start = |advice| Some(start(advice, name));
    let is_down = matches!(presence, Presence::HostDown);
    match (presence, exit) {
        (_, Exit::Stopped(_)) if !is_down => ("", start("Start the cluster there")),
        (Presence::Leaving, _) => ("; it is leaving", None),
        (Presence::NotRunning, _) => (
            "; its host is up, but the cluster does not run there",
            start("Start the cluster there"),
        ),
        (Presence::HostUp, _) => (
            "; its pcsd port is open, but no cluster traffic arrives from it. Possible causes are \
             a stopped cluster, a hung host or a firewall",
            start("If the cluster does not run there, start it"),
        ),
        (_, Exit::Fenced(fencing)) if fencing.cuts_off => (
            "; it may still be running",
            manual("Check its power and its network. It is unfenced when it returns"),
        ),
        (_, Exit::Fenced(fencing)) if fencing.action == "off" || fencing.stays_off => {
            ("", Some(Remedy::run(switch_on, ["stonith_admin", "--unfence", name])))
        }
        (_, Exit::Fenced(fencing)) if fencing.is_kept_off => (
            "; the cluster switches it on when it can continue without the missing nodes",
            manual("Leave it off until then"),
        ),
        (_, Exit::Fenced(_)) => (
            "; it has not returned yet",
            manual("If it does not finish booting, look at its console"),
        ),
        (_, Exit::Confirmed(_)) => ("", manual("Boot it when it is repaired")),
        (_, Exit::NotFencedAgain(_)) => {
            let advice = "Switch it off by hand, then confirm that the node is off";
            let remedy = Remedy::run(advice, ["pcs", "stonith", "confirm", name]);
            ("; it may be running, although it was fenced before", Some(remedy))
        }
        _ if is_down => (
            "; no packets arrive and its pcsd does not respond, so it is off or disconnected",
            manual("Check its power and its network"),
        ),
        _ => ("; no packets arrive", None),
    }
}

/// Returns the kind of problem, the time and the description of a node's departure.
fn describe_exit(exit: Exit<'_>) -> (ProblemKind, Option<i64>, Text) {
    let ended = |fencing: &Fencing| fencing.ended.unwrap_or(fencing.began);
    let (kind, at, text) = match exit {
        Exit::NeverSeen => return (ProblemKind::NodeLost, None, "not seen yet".into()),
        Exit::Stopped(at) => (ProblemKind::NodeStopped, at, "stopped since".into()),
        Exit::Lost(at) => (ProblemKind::NodeLost, at, "lost since".into()),
        Exit::Confirmed(fencing) => {
            (ProblemKind::NodeFenced, ended(fencing), "confirmed off by an operator at".into())
        }
        Exit::NotFencedAgain(fencing) => {
            (ProblemKind::NodeLost, ended(fencing), "its last fencing failed at".into())
        }
        Exit::Fenced(fencing) => {
            let verb = match fencing.action.as_str() {
                _ if fencing.cuts_off => "cut off",
                "off" => "switched off",
                _ if fencing.is_kept_off => "switched off",
                "on" => "switched on",
                _ if fencing.stays_off => "switched off and left off",
                _ => "rebooted",
            };
            let devices = Text::join(fencing.devices.iter().map(Text::device), ", ");
            let text = text!("{verb} by its fencing ({devices}) at", verb, devices);
            (ProblemKind::NodeFenced, ended(fencing), text)
        }
    };
    (kind, Some(at), text!("{text} {time}", text, time = Text::time(at)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::events::Departure;

    /// Returns a cluster state in which the node `n2` has been absent since second 1,000.
    fn absent(orderly: bool, pcsd: bool, fencings: Vec<Fencing>) -> LiveInfo {
        let away = Some(Departure { since: 1_000, orderly });
        let node = LiveNode {
            id: 2,
            name: "n2".to_owned(),
            away,
            pcsd: Some(pcsd),
            ..LiveNode::default()
        };
        LiveInfo { nodes: vec![node], fencings, ..LiveInfo::default() }
    }

    fn fencing(action: &str, devices: &[&str], ended: i64) -> Fencing {
        Fencing {
            target: "n2".to_owned(),
            action: action.to_owned(),
            devices: devices.iter().map(|device| (*device).to_owned()).collect(),
            outcome: Outcome::Done,
            ended: Some(ended),
            ..Fencing::default()
        }
    }

    fn problem(info: &LiveInfo, host: Option<HostReport>) -> Problem {
        let hosts = host.into_iter().map(|host| ("n2".to_owned(), host)).collect();
        problems(&Status::default(), info, &hosts, &[], Time::from_unix_secs(2_000)).remove(0)
    }

    #[test]
    fn an_open_port_is_not_reported_right_after_a_fencing() {
        let text =
            |ended| problem(&absent(true, true, vec![fencing("off", &["power"], ended)]), None);
        assert!(text(1_998).to_string().ends_with("stonith_admin --unfence n2"));
        assert!(text(1_980).message.contains("port is open"));
    }

    #[test]
    fn a_node_whose_second_fencing_has_failed_may_run_until_it_is_confirmed_off() {
        let failed =
            Fencing { outcome: Outcome::Failed, began: 1_010, ..fencing("off", &["power"], 1_011) };
        let mut info = absent(false, false, vec![fencing("off", &["power"], 1_002), failed]);
        let text = problem(&info, None).to_string();
        assert!(text.starts_with("n2: its last fencing failed at"), "{text}");
        assert!(text.contains("may be running") && !text.contains("switched off"), "{text}");
        assert!(text.contains("by hand") && text.ends_with("pcs stonith confirm n2"), "{text}");
        info.fencings.push(fencing("off", &[], 1_020));
        assert!(problem(&info, None).message.contains("confirmed off by an operator"));
    }

    #[test]
    fn after_a_failed_second_fencing_the_other_nodes_stay_off_until_the_cluster_continues() {
        let done = |ended| Fencing { target: "n3".to_owned(), ..fencing("off", &["power"], ended) };
        let failed = Fencing { outcome: Outcome::Failed, began: 1_010, ..done(1_011) };
        let fencings = vec![done(1_002), fencing("off", &["power"], 1_004), failed];
        let mut info = absent(false, false, fencings);
        let n3 = LiveNode { id: 3, name: "n3".to_owned(), is_fenced: true, ..LiveNode::default() };
        info.nodes.push(n3);
        let text = problem(&info, None).to_string();
        assert!(text.contains("Leave it off until the cluster continues, because n3"), "{text}");
        assert!(text.ends_with("Then switch it on: stonith_admin --unfence n2"), "{text}");
        (info.quorate, info.dc, info.dc_has_log) = (true, Some("n1".to_owned()), true);
        let text = problem(&info, None).to_string();
        assert!(text.ends_with(". Switch it on: stonith_admin --unfence n2"), "{text}");
    }

    #[test]
    fn a_stopped_node_that_cannot_be_fenced_need_not_be_started() {
        let failed =
            Fencing { outcome: Outcome::Failed, began: 1_001, ..fencing("off", &[], 1_002) };
        let mut info = absent(true, true, vec![failed]);
        let message = |info: &LiveInfo| problem(info, Some(HostReport::default())).message;
        assert!(!message(&info).contains("confirm"));
        info.log.way_back = Some(WayBack::Fencing);
        assert!(message(&info).ends_with("switch it off and type 'pcs stonith confirm n2'"));
    }

    #[test]
    fn an_unfinished_removal_is_repeated() {
        let mut info = absent(true, true, Vec::new());
        info.nodes[0].is_half_removed = true;
        let command = |info: &LiveInfo| problem(info, None).remedy.unwrap().command.join(" ");
        assert_eq!(command(&info), "pcs cluster node remove n2");
        info.nodes.push(LiveNode { id: 3, name: "n3".to_owned(), ..LiveNode::default() });
        assert_eq!(command(&info), "pcs cluster node remove n2 --skip-offline");
    }

    #[test]
    fn a_node_that_only_the_cib_lists_gets_a_notice() {
        let node = |id: u32| NodeStatus {
            id: id.to_string(),
            name: format!("n{id}"),
            ..NodeStatus::default()
        };
        let nodes = vec![
            node(2),
            node(3),
            NodeStatus { unclean: true, ..node(4) },
            NodeStatus { online: true, ..node(5) },
            NodeStatus { kind: NodeKind::Remote, ..node(6) },
            NodeStatus { name: "renamed".to_owned(), ..node(2) },
        ];
        let status = Status { nodes, ..Status::default() };
        let mut info = absent(true, true, Vec::new());
        assert_eq!(left_in_cib(&status, &info, &[]), []);
        info.quorate = true;
        let found = left_in_cib(&status, &info, &[]);
        assert_eq!(found.len(), 1, "{found:?}");
        assert_eq!(found[0].severity, Severity::Notice);
        assert!(found[0].to_string().ends_with("pcs cluster node remove n3"), "{found:?}");
        let kind = ProblemKind::CorosyncConfMismatch;
        let reported = [Problem::new(kind, Severity::Warning, Subject::Cluster, "")];
        assert_eq!(left_in_cib(&status, &info, &reported), []);
    }

    #[test]
    fn only_a_device_that_switched_a_node_off_can_switch_it_on() {
        let text = |fencing| problem(&absent(false, false, vec![fencing]), None).to_string();
        assert!(text(fencing("off", &["power"], 1_002)).ends_with("stonith_admin --unfence n2"));
        let left_off = text(Fencing { stays_off: true, ..fencing("reboot", &["power"], 1_002) });
        assert!(left_off.contains("left off") && left_off.ends_with("--unfence n2"), "{left_off}");
        let kept_off = text(Fencing { is_kept_off: true, ..fencing("reboot", &["power"], 1_002) });
        assert!(kept_off.contains("Leave it off") && !kept_off.contains("rebooted"), "{kept_off}");
        let cut_off = text(Fencing { cuts_off: true, ..fencing("off", &["disk"], 1_002) });
        assert!(cut_off.contains("cut off by") && !cut_off.contains("--unfence"), "{cut_off}");
        let confirmed = text(fencing("off", &[], 1_002));
        assert!(
            confirmed.contains("confirmed off by an operator") && !confirmed.contains("unfence")
        );
        assert!(
            text(fencing("reboot", &["power"], 998)).contains("rebooted by its fencing (power)")
        );
        assert!(text(fencing("reboot", &["power"], 500)).starts_with("n2: lost since"));
        assert!(text(fencing("on", &["disk"], 999)).starts_with("n2: lost since"));
    }

    #[test]
    fn a_node_that_stopped_soon_after_its_return_is_not_shown_as_fenced() {
        let mut info = absent(true, false, vec![fencing("reboot", &["power"], 992)]);
        assert_eq!(problem(&info, None).kind, ProblemKind::NodeStopped);
        info.nodes[0].is_fenced = true;
        assert!(problem(&info, None).message.ends_with("it has not returned yet"));
    }

    #[test]
    fn the_report_of_pcsd_overrides_an_earlier_stop() {
        let info = absent(true, true, Vec::new());
        let kind = |host| problem(&info, host).kind;
        assert_eq!(kind(None), ProblemKind::NodeStopped);
        let stopped = problem(&info, None).to_string();
        assert!(stopped.starts_with("n2: stopped since") && stopped.ends_with("cluster start n2"));
        assert_eq!(kind(Some(HostReport::default())), ProblemKind::NodeStopped);
        let running = HostReport { is_running: true, ..HostReport::default() };
        let blocked = problem(&info, Some(running));
        assert_eq!(blocked.kind, ProblemKind::NodeUnreachable);
        assert!(blocked.message.contains("firewall"), "{blocked}");
        let failure =
            StartFailure { time: Time::from_unix_secs(2_000), reason: "no address".into() };
        let failed = HostReport { start_failure: Some(failure), ..HostReport::default() };
        assert!(problem(&info, Some(failed)).message.ends_with("no address"));
    }

    #[test]
    fn a_cause_that_a_daemon_reports_is_the_only_warning() {
        let subject = Subject::Node("n2".to_owned());
        let reported = [Problem::new(ProblemKind::KeyMismatch, Severity::Warning, subject, "")];
        let info = absent(true, true, Vec::new());
        let now = Time::from_unix_secs(2_000);
        assert_eq!(problems(&Status::default(), &info, &BTreeMap::new(), &reported, now), []);
    }
}
