//! The requests of a recovery, and the reasons to refuse one.

use std::collections::BTreeMap;
use std::fmt::Display;

use model::ExitCode;
use status::diagnosis::HostReport;
use status::fencings::Fencing;
use status::live::{LiveInfo, ObstacleKind, WayBack};
use status::way_back::SignOfLife;

use crate::Error;

/// An operator's request to continue without the missing nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoveryRequest {
    /// Stop waiting for nodes that cannot be a majority.
    Unblock,
    /// Give up any number of nodes. `lost` must name all missing nodes.
    Recover {
        lost: Vec<String>,
    },
    ExpectedVotes(u32),
}

impl RecoveryRequest {
    pub(super) fn error(&self, why: &dyn Display, code: ExitCode) -> Error {
        let attempt = match self {
            Self::Unblock => "cancel waiting for nodes",
            Self::Recover { .. } => "recover the cluster",
            Self::ExpectedVotes(_) => "set expected votes",
        };
        Error::Refused { message: format!("Unable to {attempt}: {why}"), code }
    }

    /// Builds the error for a refusal. `result` says what is unchanged.
    pub(super) fn refused(&self, why: &Refusal, result: &str) -> Error {
        match why {
            // Scripts for the original pcs expect exactly this message.
            Refusal::NotWaiting => Error::Refused { message: why.to_string(), code: why.code() },
            _ => self.error(&format!("{why}. {result}"), why.code()),
        }
    }
}

/// The reason why a partition may not or cannot continue as requested.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error("this node has no membership yet, try again in a moment")]
    NoMembership,
    #[error("cluster is not waiting for nodes to establish quorum")]
    NotWaiting,
    #[error("{0} is not a node of this cluster")]
    UnknownNode(String),
    #[error("{0} is not lost: its heartbeats arrive. If it has just failed, try again in a moment")]
    Member(String),
    #[error("{0} is missing, too: name every node that is permanently lost, and start the others")]
    Unnamed(String),
    #[error(
        "{node} is not off: {sign}. Repair the connection to {node}, stop it with 'pcs cluster stop \
         --force' on {node}, or fence it with 'pcs stonith fence {node} --off'"
    )]
    Alive { node: String, sign: SignOfLife },
    #[error(
        "{node} is not off: {sign}. It has continued without this node. Repair the connection to \
         {node}, or stop the cluster on this node. To stop its resources and continue here \
         instead, type 'pcs cluster stop --force' on {node}"
    )]
    Serving { node: String, sign: SignOfLife },
    #[error(
        "{} of the {voters} nodes that hold the configuration are missing ({}), and may continue \
         without this node. Start them, or repair the network. If they are permanently lost, type \
         'pcs quorum recover {}'",
        absent.len(), absent.join(", "), missing.join(" ")
    )]
    NeedsRecover { voters: usize, absent: Vec<String>, missing: Vec<String> },
    /// This node cannot do it. The text is the advice or the obstacle that `pcs status` shows.
    #[error("this command cannot help here; {0}")]
    Obstacle(String),
    #[error(
        "the cluster still waits for {}, which corosync.conf no longer lists, and this command \
         cannot ask you to confirm that it is off; type 'pcs quorum {command}' instead",
        removed.join(", ")
    )]
    RemovedVoters { removed: Vec<String>, command: String },
    #[error("a node has joined or left meanwhile; check 'pcs status' again")]
    MembersChanged,
    #[error(
        "{node} may still run resources. Make sure that it is off, type 'pcs stonith confirm \
         {node}', and repeat this command"
    )]
    Unconfirmed { node: String },
    #[error(
        "another missing node may have restarted {node}, and its second fencing has failed \
         ({reason}). No node was excluded. Switch {node} off by hand, leave the other missing \
         nodes off, and type 'pcs quorum {command} --force'"
    )]
    NotFencedAgain { node: String, reason: String, command: String },
    #[error(
        "{node} is up, and has left {} running. {}Switch {node} off, or stop those resources \
         manually and then stop pcsd there, because pcsd does not notice a manual stop. Then \
         repeat this command",
        resources.join(", "),
        start_advice(node, *is_removed)
    )]
    LeftRunning { node: String, resources: Vec<String>, is_removed: bool },
    #[error(
        "{node} is up, but its pcsd cannot be queried for running resources; that needs root and \
         'pcs host auth {node}'. Alternatively, make sure that nothing runs there, type 'pcs \
         stonith confirm {node}', and repeat this command"
    )]
    Unasked { node: String },
    #[error(
        "{node} is up, and may still run resources that are unknown to this cluster. Start the \
         cluster there, or switch it off and repeat this command"
    )]
    Unprobed { node: String },
    #[error(
        "the members of this partition have {present} votes, so the expected votes cannot be \
         lower; nothing was done"
    )]
    TooFewVotes { present: u32 },
    #[error(
        "with {votes} expected votes, quorum needs {}, but the members of this partition have \
         {present}; nothing was done",
        votes / 2 + 1
    )]
    TooManyVotes { votes: u32, present: u32 },
}

impl Refusal {
    pub(super) fn code(&self) -> ExitCode {
        match self {
            Self::Member(_)
            | Self::Alive { .. }
            | Self::Serving { .. }
            | Self::LeftRunning { .. }
            | Self::Unprobed { .. }
            | Self::Unasked { .. } => ExitCode::Unsafe,
            _ => ExitCode::Error,
        }
    }
}

/// Returns the advice to start the cluster on `node`, unless corosync.conf no longer lists it.
fn start_advice(node: &str, is_removed: bool) -> String {
    match is_removed {
        true => String::new(),
        false => {
            format!("To bring it back, type 'pcs cluster start {node}'. To continue without it: ")
        }
    }
}

/// Checks that the partition waits for nodes, and that the request names exactly those. It may
/// also name missing voters that corosync.conf no longer lists.
pub(super) fn names(request: &RecoveryRequest, info: &LiveInfo) -> Result<(), Refusal> {
    let missing = info.missing_nodes();
    if missing.contains(&info.local_node) {
        return Err(Refusal::NoMembership);
    }
    if let RecoveryRequest::Recover { lost } = request {
        let absent = [info.missing_nodes(), info.missing_voters()].concat();
        if let Some(name) = lost.iter().find(|name| !absent.contains(name)).cloned() {
            let is_known = info.nodes.iter().any(|node| node.name == name);
            return Err(if is_known { Refusal::Member(name) } else { Refusal::UnknownNode(name) });
        }
        if let Some(name) = missing.iter().find(|name| !lost.contains(name)) {
            return Err(Refusal::Unnamed(name.clone()));
        }
    }
    if info.can_act() || (missing.is_empty() && info.way_back().is_none()) {
        Err(Refusal::NotWaiting)
    } else {
        Ok(())
    }
}

/// Returns `true` if an operator has confirmed that an absent node is off.
pub(super) fn is_confirmed(info: &LiveInfo, node: &String) -> bool {
    info.fenced_nodes().contains(node)
        && info.last_fencing_until(node, super::now()).is_some_and(Fencing::is_confirmation)
}

/// Returns the missing voters that corosync.conf no longer lists, unless most voters are here. They
/// may have continued without this partition, so its records do not show what they run.
pub(super) fn removed_voters(info: &LiveInfo) -> Vec<String> {
    let mut voters = info.missing_voters();
    voters.retain(|name| !info.has_most_voters() && info.nodes.iter().all(|one| one.name != *name));
    voters
}

/// Checks the operator's word for the `unfenced` nodes against the `reports` of their pcsd. A node
/// that is up and has sent no report must be confirmed by itself.
pub(super) fn word(
    info: &LiveInfo,
    unfenced: &[String],
    reports: &BTreeMap<String, HostReport>,
) -> Result<(), Refusal> {
    nothing_left_running(info, reports)?;
    let is_up =
        |node: &str| info.nodes.iter().any(|one| one.name == node && one.pcsd == Some(true));
    for node in unfenced {
        if info.awaits_configuration() && is_up(node) {
            return Err(Refusal::Unprobed { node: node.clone() });
        }
        if is_up(node) && !reports.contains_key(node) && !is_confirmed(info, node) {
            return Err(Refusal::Unasked { node: node.clone() });
        }
    }
    Ok(())
}

/// Checks that no host reports resources that the cluster has left running there.
///
/// The report can be outdated, because pcsd does not notice a stop by hand. The operator can always
/// end the refusal by stopping that pcsd.
pub(super) fn nothing_left_running(
    info: &LiveInfo,
    reports: &BTreeMap<String, HostReport>,
) -> Result<(), Refusal> {
    // pcsd does not know what Pacemaker has left running.
    let is_moving = info.awaits_configuration() && info.way_back().is_some();
    if let Some(node) = reports.keys().next().filter(|_| is_moving) {
        return Err(Refusal::Unprobed { node: node.clone() });
    }
    match reports.iter().find(|(_, report)| !report.left_running.is_empty()) {
        Some((node, report)) => Err(Refusal::LeftRunning {
            node: node.clone(),
            resources: report.left_running.clone(),
            is_removed: info.nodes.iter().all(|one| one.name != *node),
        }),
        None => Ok(()),
    }
}

/// Returns the arguments of `pcs quorum` with which an operator can give the word for missing nodes.
pub(super) fn command(info: &LiveInfo) -> String {
    let missing = info.missing_nodes();
    if info.way_back() == Some(WayBack::Recover) && !missing.is_empty() {
        format!("recover {}", missing.join(" "))
    } else {
        "unblock".to_owned()
    }
}

fn needs_recover(info: &LiveInfo) -> Refusal {
    let missing = info.missing_nodes();
    // Without a log, each node holds the configuration in its cib.xml.
    let (voters, absent) = match info.awaits_configuration() {
        true => (info.nodes.len(), missing.clone()),
        false => (info.log.voters.len(), info.missing_voters()),
    };
    Refusal::NeedsRecover { voters, absent, missing }
}

/// Checks that the node daemon will accept the request once the missing nodes are off.
pub(super) fn way(request: &RecoveryRequest, info: &LiveInfo) -> Result<(), Refusal> {
    let is_accepted = match (request, info.way_back()) {
        // An older daemon sets the votes, but does not promote its log for that.
        (RecoveryRequest::ExpectedVotes(_), _) if info.log.way_back.is_none() => {
            info.has_most_voters() && !info.membership.quorum.removed
        }
        (RecoveryRequest::Unblock, Some(WayBack::Recover)) if info.has_most_voters() => {
            info.log.obstacle_kind != Some(ObstacleKind::ConfigurationMissing)
        }
        (RecoveryRequest::Unblock, Some(WayBack::Recover))
            if info.log.voters.len() > 2 || info.awaits_configuration() =>
        {
            return Err(needs_recover(info));
        }
        // This command asks nothing, so it must not switch off what may be a healthy majority.
        (RecoveryRequest::ExpectedVotes(_), Some(WayBack::Recover))
            if 2 * info.missing_nodes().len() > info.nodes.len()
                && !info.has_most_voters()
                && !info.missing_nodes().iter().all(|node| info.fenced_nodes().contains(node)) =>
        {
            return Err(needs_recover(info));
        }
        // This command cannot ask for the operator's word on a removed voter.
        (
            RecoveryRequest::ExpectedVotes(_),
            Some(WayBack::Fencing | WayBack::Unblock | WayBack::Recover),
        ) if !removed_voters(info).is_empty() => {
            let (removed, command) = (removed_voters(info), command(info));
            return Err(Refusal::RemovedVoters { removed, command });
        }
        (_, way) => matches!(way, Some(WayBack::Fencing | WayBack::Unblock | WayBack::Recover)),
    };
    if is_accepted {
        return Ok(());
    }
    let text = info.way_back_advice().or_else(|| info.log.obstacle.clone());
    Err(Refusal::Obstacle(text.unwrap_or_else(|| info.membership.explanation.clone())))
}

/// Checks that this partition, and no second one, has quorum with `votes` expected votes.
pub(super) fn votes(votes: u32, info: &LiveInfo) -> Result<(), Refusal> {
    let quorum = &info.membership.quorum;
    let present = match info.can_act() {
        true => quorum.total,
        false => info.membership.members().map(|node| node.votes).sum(),
    };
    if votes < present {
        return Err(Refusal::TooFewVotes { present });
    }
    let is_pair = quorum.two_node && (votes <= 2 || info.can_act());
    if votes / 2 >= quorum.total && !is_pair {
        return Err(Refusal::TooManyVotes { votes, present: quorum.total });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use status::live::LiveNode;

    use super::*;

    #[test]
    fn the_word_for_a_host_that_is_up_needs_its_report_or_a_confirmation() {
        let (n2, node) = (["n2".to_owned()], "n2".to_owned());
        let info = |pcsd| LiveInfo {
            nodes: vec![LiveNode { id: 2, name: node.clone(), pcsd, ..LiveNode::default() }],
            ..LiveInfo::default()
        };
        let (up, empty) = (info(Some(true)), [(node.clone(), HostReport::default())].into());
        assert!(word(&info(Some(false)), &n2, &BTreeMap::new()).is_ok());
        assert!(word(&up, &n2, &empty).is_ok());
        assert!(matches!(word(&up, &n2, &BTreeMap::new()), Err(Refusal::Unasked { .. })));
    }

    #[test]
    fn a_confirmation_is_refused_as_long_as_pcsd_reports_resources_left_running() {
        let nodes = vec![LiveNode { id: 2, name: "n2".into(), ..LiveNode::default() }];
        let info = LiveInfo { nodes, ..LiveInfo::default() };
        let check = |left_running| {
            let report = HostReport { left_running, ..HostReport::default() };
            nothing_left_running(&info, &[("n2".to_owned(), report)].into())
        };
        let refusal = check(vec!["web".to_owned()]).unwrap_err();
        assert_eq!(refusal.code(), ExitCode::Unsafe);
        for part in
            ["has left web running", "pcs cluster start n2", "Switch n2 off", "stop pcsd there"]
        {
            assert!(refusal.to_string().contains(part), "{refusal}");
        }
        assert_eq!(check(Vec::new()), Ok(()));
        assert_eq!(nothing_left_running(&info, &BTreeMap::new()), Ok(()));
    }

    #[test]
    fn a_request_that_the_daemon_would_refuse_is_refused_before_any_fencing() {
        let node =
            |id| LiveNode { id, name: format!("n{id}"), member: id == 1, ..Default::default() };
        let nodes = vec![node(1), node(2)];
        let mut info = LiveInfo { local_node: "n1".into(), nodes, ..LiveInfo::default() };
        info.log.voters = vec!["n1".into(), "n2".into()];
        let recover = RecoveryRequest::Recover { lost: vec!["n2".into()] };
        let requests = [RecoveryRequest::Unblock, recover, RecoveryRequest::ExpectedVotes(1)];
        for (sent, accepted) in [
            (Some(WayBack::Unblock), [true; 3]),
            (Some(WayBack::Elsewhere { node: "n3".into() }), [false; 3]),
            (Some(WayBack::NoCopy), [false; 3]),
            (Some(WayBack::OnlyArbitrators), [false; 3]),
            (None, [true, true, false]),
        ] {
            info.log.way_back = sent;
            let results = requests.each_ref().map(|request| way(request, &info).is_ok());
            assert_eq!(results, accepted, "{:?}", info.log.way_back);
        }
        info.log.voters.push("n3".into());
        info.log.way_back = Some(WayBack::Recover);
        assert_eq!(requests.map(|request| way(&request, &info).is_ok()), [false, true, false]);
    }

    #[test]
    fn the_word_for_a_removed_voter_needs_no_report_but_is_refused_by_one() {
        let (info, n2) = (LiveInfo::default(), ["n2".to_owned()]);
        assert_eq!(word(&info, &n2, &BTreeMap::new()), Ok(()));
        let report = HostReport { left_running: vec!["r".to_owned()], ..HostReport::default() };
        let refusal = word(&info, &n2, &[("n2".to_owned(), report)].into()).unwrap_err();
        assert!(matches!(refusal, Refusal::LeftRunning { .. }), "{refusal}");
        assert!(!refusal.to_string().contains("pcs cluster start"), "{refusal}");
        assert_eq!(refusal.code(), ExitCode::Unsafe);
    }

    #[test]
    fn a_recovery_may_name_a_removed_voter() {
        let nodes = vec![LiveNode { id: 1, name: "n1".into(), member: true, ..Default::default() }];
        let mut info = LiveInfo { local_node: "n1".into(), nodes, ..LiveInfo::default() };
        info.log.voters = vec!["n1".into(), "n2".into()];
        info.log.way_back = Some(WayBack::Fencing);
        let recover = |name: &str| RecoveryRequest::Recover { lost: vec![name.to_owned()] };
        assert_eq!(names(&recover("n2"), &info), Ok(()));
        assert_eq!(way(&recover("n2"), &info), Ok(()));
        assert_eq!(names(&recover("n1"), &info), Err(Refusal::Member("n1".into())));
        assert_eq!(names(&recover("n3"), &info), Err(Refusal::UnknownNode("n3".into())));
        let refusal = way(&RecoveryRequest::ExpectedVotes(1), &info).unwrap_err().to_string();
        assert!(refusal.contains("type 'pcs quorum unblock'"), "{refusal}");
    }

    #[test]
    fn a_removed_voter_needs_the_word_of_the_operator_unless_most_voters_are_here() {
        let node =
            |id| LiveNode { id, name: format!("n{id}"), member: id == 1, ..Default::default() };
        let mut info = LiveInfo { nodes: vec![node(1), node(2)], ..LiveInfo::default() };
        info.log.voters = vec!["n1".into(), "n2".into(), "n3".into()];
        assert_eq!(removed_voters(&info), ["n3"]);
        info.nodes[1].member = true;
        assert!(removed_voters(&info).is_empty());
    }
}
