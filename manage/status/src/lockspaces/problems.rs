//! Derives problems from the lockspaces. One cause gives one problem, which names all lockspaces
//! that it affects.

use std::collections::BTreeMap;

use super::{AwaitedNode, FencingState, Lockspace, LockspaceState, MemberState};
use crate::names::NAMED_MAX;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;

/// Returns the problems of `lockspaces`. `has_fencing` is the value of `stonith-enabled`.
pub fn problems(lockspaces: &[Lockspace], has_fencing: bool) -> Vec<Problem> {
    let in_state = |state| lockspaces.iter().filter(move |one| one.state == state);
    let mut all = Vec::new();
    let awaited = by_node(in_state(LockspaceState::AwaitsFencing), |one| {
        one.awaited.iter().map(|awaited| awaited.node.as_str()).collect()
    });
    for (node, paused) in awaited {
        let mut fencings = paused.iter().flat_map(|one| &one.awaited);
        all.extend(fencings.find(|one| one.node == node).map(|one| awaits_fencing(one, &paused)));
    }
    all.extend(no_quorum(&Vec::from_iter(in_state(LockspaceState::NoQuorum))));
    let paused = || lockspaces.iter().filter(|one| !one.is_running());
    for (node, paused) in by_node(paused(), |one| one.nodes(|is| is == MemberState::NoDaemon)) {
        all.push(no_daemon(node, &paused));
    }
    let stalled = || in_state(LockspaceState::Stalled);
    for (node, paused) in by_node(stalled(), |one| one.nodes(|is| is == MemberState::Unconfirmed)) {
        all.push(unconfirmed(node, &paused));
    }
    let unlogged = stalled().filter(|one| one.unresponsive_nodes().is_empty());
    all.extend(awaits_log(&Vec::from_iter(unlogged)));
    for (node, kept) in by_node(lockspaces, |one| one.nodes(|is| is == MemberState::Expelled)) {
        all.push(expelled(node, &kept));
    }
    // A problem about an awaited fencing already says that fencing is off.
    if !has_fencing && in_state(LockspaceState::AwaitsFencing).next().is_none() {
        all.extend(unfenced(&Vec::from_iter(lockspaces)));
    }
    all
}

/// Groups lockspaces by the nodes that `nodes_of` returns for them.
fn by_node<'a>(
    lockspaces: impl IntoIterator<Item = &'a Lockspace>,
    nodes_of: impl Fn(&'a Lockspace) -> Vec<&'a str>,
) -> BTreeMap<&'a str, Vec<&'a Lockspace>> {
    let mut groups: BTreeMap<&str, Vec<&Lockspace>> = BTreeMap::new();
    for lockspace in lockspaces {
        for node in nodes_of(lockspace) {
            groups.entry(node).or_default().push(lockspace);
        }
    }
    groups
}

/// Returns "lockspace a" or "lockspaces a, b".
fn named(lockspaces: &[&Lockspace]) -> Text {
    let names = Text::abridged(lockspaces.iter().map(|one| Text::lockspace(&one.name)), NAMED_MAX);
    text!("lockspace{s} {names}", s = if lockspaces.len() == 1 { "" } else { "s" }, names)
}

/// Creates a critical problem whose message continues "locking in lockspace a is paused".
fn pause(kind: ProblemKind, subject: Subject, paused: &[&Lockspace], cause: Text) -> Problem {
    let message =
        text!("locking in {lockspaces} is paused{cause}", lockspaces = named(paused), cause);
    let time = paused.iter().filter_map(|one| one.pause_time).min();
    Problem { time, ..Problem::new(kind, Severity::Critical, subject, message) }
}

fn awaits_fencing(awaited: &AwaitedNode, paused: &[&Lockspace]) -> Problem {
    let node = awaited.node.as_str();
    let progress = match (awaited.fencing, &awaited.reason) {
        (FencingState::Running, _) => "its fencing is in progress".into(),
        (FencingState::Failed, Some(reason)) => {
            text!("its fencing has failed ({reason})", reason = Text::quote(reason))
        }
        (FencingState::Failed, None) => "its fencing has failed".into(),
        (FencingState::NoDevice, _) => "there is no fence device".into(),
        (FencingState::Disabled, _) => "fencing is switched off (stonith-enabled=false)".into(),
        (FencingState::Confirmed, _) => {
            "it was fenced or has rebooted, and the cluster has not recorded this yet".into()
        }
    };
    let cause = text!(
        " until the lost node {node} is confirmed off: {progress}",
        node = Text::node(node),
        progress
    );
    let subject = Subject::Node(node.to_owned());
    let problem = pause(ProblemKind::LockspaceAwaitsFencing, subject, paused, cause);
    match awaited.fencing {
        FencingState::Running | FencingState::Confirmed => {
            let remedy = Remedy::manual("Locking resumes by itself");
            Problem { severity: Severity::Warning, ..problem.with_remedy(remedy) }
        }
        FencingState::Failed | FencingState::NoDevice | FencingState::Disabled => {
            let advice = format!(
                "Confirm only after you have switched {node} off, or the shared data may be \
                 corrupted"
            );
            problem.with_remedy(Remedy::run(advice, ["pcs", "stonith", "confirm", node]))
        }
    }
}

fn no_quorum(paused: &[&Lockspace]) -> Option<Problem> {
    let lost = by_node(paused.iter().copied(), |one| one.nodes(|is| is == MemberState::Lost));
    let lost: Vec<&str> = lost.into_keys().collect();
    let cause = match lost.as_slice() {
        [] => ": this partition has no quorum".into(),
        lost => text!(
            ": this partition has lost {lost} and has no quorum",
            lost = Text::abridged(lost.iter().map(Text::node), NAMED_MAX)
        ),
    };
    let subject = Subject::Lockspace(paused.first()?.name.clone());
    let problem = pause(ProblemKind::LockspaceWithoutQuorum, subject, paused, cause);
    Some(problem.with_remedy(Remedy::manual("Bring the absent nodes back, or repair the network")))
}

fn no_daemon(node: &str, paused: &[&Lockspace]) -> Problem {
    let cause = text!(" on {node}, where dlm_controld is not running", node = Text::node(node));
    let advice = "dlm-keeper or the controld resource restarts it. If neither runs, start it";
    pause(ProblemKind::LockspaceStalled, Subject::Node(node.to_owned()), paused, cause)
        .with_remedy(Remedy::run(advice, ["dlm_controld"]).on_node(node))
}

fn unconfirmed(node: &str, paused: &[&Lockspace]) -> Problem {
    let cause = text!(
        ": dlm_controld on {node} does not confirm a change of the members",
        node = Text::node(node)
    );
    let advice = "If that daemon hangs, kill it, which restarts it. To check it";
    pause(ProblemKind::LockspaceStalled, Subject::Node(node.to_owned()), paused, cause)
        .with_remedy(Remedy::run(advice, ["dlm_tool", "status"]).on_node(node))
}

fn awaits_log(paused: &[&Lockspace]) -> Option<Problem> {
    let subject = Subject::Lockspace(paused.first()?.name.clone());
    let cause = ": a change of the members is not in the replicated log yet".into();
    let problem = pause(ProblemKind::LockspaceStalled, subject, paused, cause);
    Some(problem.with_remedy(Remedy::manual("Check that the cluster has a DC that can write")))
}

fn expelled(node: &str, kept: &[&Lockspace]) -> Problem {
    let message = text!(
        "{node} still has {lockspaces} but is no longer a member, so programs that use it hang",
        node = Text::node(node),
        lockspaces = named(kept)
    );
    let subject = Subject::Node(node.to_owned());
    Problem::new(ProblemKind::LockspaceExpelled, Severity::Critical, subject, message).with_remedy(
        Remedy::manual(format!("Reboot {node} by force, because an unmount would hang")),
    )
}

fn unfenced(lockspaces: &[&Lockspace]) -> Option<Problem> {
    let subject = Subject::Lockspace(lockspaces.first()?.name.clone());
    let message = text!(
        "fencing is switched off while the nodes use {lockspaces}: new mounts are refused, and the \
         loss of a member pauses locking until you confirm that it is off",
        lockspaces = named(lockspaces)
    );
    let command = ["pcs", "property", "set", "stonith-enabled=true"];
    let problem =
        Problem::new(ProblemKind::LockspaceWithoutFencing, Severity::Warning, subject, message);
    Some(problem.with_remedy(Remedy::run("Switch fencing on", command)))
}
