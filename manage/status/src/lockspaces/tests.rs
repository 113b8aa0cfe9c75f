//! Tests of the lines and the problems of lockspaces.

use super::*;
use crate::problem::{ProblemKind, Severity};

fn lockspace(name: &str, state: LockspaceState, third: MemberState) -> Lockspace {
    let usual = match state {
        LockspaceState::Running => MemberState::Running,
        _ => MemberState::Paused,
    };
    let members = [("n1", usual), ("n2", usual), ("n3", third)];
    let members = members.map(|(node, state)| LockspaceMember { node: node.to_owned(), state });
    let name = name.to_owned();
    Lockspace { name, state, members: members.into(), awaited: Vec::new(), pause_time: None }
}

fn awaiting(name: &str, fencing: FencingState) -> Lockspace {
    let reason = (fencing == FencingState::Failed).then(|| "login denied".to_owned());
    let awaited = vec![AwaitedNode { node: "n3".to_owned(), fencing, reason }];
    Lockspace { awaited, ..lockspace(name, LockspaceState::AwaitsFencing, MemberState::Lost) }
}

#[test]
fn one_lost_node_is_one_problem_for_all_its_lockspaces() {
    let all = ["lvm_global", "web"].map(|name| awaiting(name, FencingState::Failed));
    assert_eq!(all[1].line(), "web: paused until n3 is confirmed off; members: n1, n2, n3 (lost)");
    let texts: Vec<String> = problems(&all, true).iter().map(ToString::to_string).collect();
    assert_eq!(
        texts,
        ["locking in lockspaces lvm_global, web is paused until the lost node n3 is \
                 confirmed off: its fencing has failed (login denied). Confirm only after you have \
                 switched n3 off, or the shared data may be corrupted: pcs stonith confirm n3"]
    );
}

#[test]
fn a_confirmation_is_offered_only_if_the_fencing_cannot_succeed() {
    for (fencing, part, is_offered) in [
        (FencingState::Running, "in progress", false),
        (FencingState::Confirmed, "not recorded this yet", false),
        (FencingState::NoDevice, "no fence device", true),
        (FencingState::Disabled, "stonith-enabled=false", true),
    ] {
        let found = problems(&[awaiting("web", fencing)], fencing != FencingState::Disabled);
        let [problem] = found.as_slice() else { panic!("{found:?}") };
        assert!(problem.message.contains(part), "{problem}");
        assert_eq!(problem.to_string().ends_with("pcs stonith confirm n3"), is_offered);
        assert_eq!(problem.severity == Severity::Critical, is_offered);
    }
}

#[test]
fn each_other_cause_has_its_kind_and_names_the_node() {
    use LockspaceState::{NoQuorum, Running, Stalled};
    for (state, third, kind, part) in [
        (NoQuorum, MemberState::Lost, ProblemKind::LockspaceWithoutQuorum, "has lost n3"),
        (Stalled, MemberState::NoDaemon, ProblemKind::LockspaceStalled, "on n3, where"),
        (Stalled, MemberState::Unconfirmed, ProblemKind::LockspaceStalled, "n3 does not confirm"),
        (Stalled, MemberState::Paused, ProblemKind::LockspaceStalled, "replicated log"),
        (Running, MemberState::Expelled, ProblemKind::LockspaceExpelled, "n3 still has"),
    ] {
        let found = problems(&[lockspace("web", state, third)], true);
        let [problem] = found.as_slice() else { panic!("{found:?}") };
        assert_eq!(problem.kind, kind);
        assert!(problem.message.contains(part) && problem.message.contains("lockspace web"));
    }
}

#[test]
fn a_short_change_is_no_problem_but_disabled_fencing_is() {
    let all = [lockspace("web", LockspaceState::Changing, MemberState::NoDaemon)];
    assert_eq!(all[0].line(), "web: changing its members; members: n1, n2, n3");
    assert_eq!(problems(&all, true), []);
    assert_eq!(problems(&all, false)[0].kind, ProblemKind::LockspaceWithoutFencing);
    assert_eq!(problems(&[], false), []);
}
