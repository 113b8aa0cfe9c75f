//! Tests of the state and the events of lockspaces. The tests play `dlm_controld`.

use std::net::Ipv4Addr;

use dlm::core::link::ToNode;
use dlm::core::report::{LocalLockspace, StaleCause, StaleVolume};
use model::lockspace::{Action, Instance, Request};
use status::problem::{ProblemKind, Subject};

use super::*;
use crate::core::Input;
use crate::core::message::DlmInput;
use crate::core::testing::{Cluster, FENCED, UNFENCED};

const ALL: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

const NAMES: [&str; 2] = ["lvm_global", "web"];

impl Cluster {
    /// Creates a cluster whose nodes all run the lockspaces [`NAMES`].
    fn mounted(nodes: &[NodeId]) -> Self {
        let mut cluster = Self::with(nodes.len().try_into().unwrap(), FENCED, &[]);
        for node in nodes {
            NAMES.into_iter().for_each(|name| cluster.ask_to_join(*node, name, 1));
        }
        cluster.report(nodes, None);
        cluster
    }

    fn ask_to_join(&mut self, node: NodeId, name: &str, instance: u64) {
        let address = Ipv4Addr::from(node.0).into();
        let (instance, action) = (Instance(instance), Action::Join { address });
        let request = Request { lockspace: name.to_owned(), instance, action, is_orderly: false };
        self.input(node, Input::Dlm(DlmInput::Up { address }));
        self.input(node, Input::Dlm(DlmInput::Message(ToNode::Request(request))));
        self.run(100);
    }

    /// Lets `nodes` report that they have confirmed the last change of all lockspaces.
    fn report(&mut self, nodes: &[NodeId], pause: Option<&Pause>) {
        for node in nodes {
            let table = self.core(*node).store().lockspaces().lockspaces();
            let local = |(name, logged): (&String, &lockspace::Lockspace)| {
                let (change, pause) = (logged.change, pause.cloned());
                let local = LocalLockspace { phase: Phase::Joined, change, members: vec![], pause };
                (name.clone(), local)
            };
            let report =
                Report { lockspaces: table.iter().map(local).collect(), ..Report::default() };
            self.input(*node, Input::Dlm(DlmInput::Message(ToNode::Report(report))));
        }
        self.run(600);
    }

    /// Lets `node` repeat its last report with a change.
    fn amend_report(&mut self, node: NodeId, change: impl FnOnce(&mut Report)) {
        let mut report = self.core(node).dlm_report().unwrap().clone();
        change(&mut report);
        self.input(node, Input::Dlm(DlmInput::Message(ToNode::Report(report))));
        self.run(600);
    }

    /// Returns the lockspace `web`, after checking that all `nodes` describe it alike.
    fn web(&self, nodes: &[NodeId]) -> Lockspace {
        let mut all = nodes.iter().map(|node| {
            let web = self.core(*node).lockspaces(self.clocks()).pop().unwrap();
            Lockspace { pause_time: None, ..web }
        });
        let first = all.next().unwrap();
        all.for_each(|other| assert_eq!(other, first));
        first
    }

    fn times_recorded(&self, node: NodeId, part: &str) -> usize {
        self.core(node).times_noted(part)
    }
}

#[test]
fn a_pause_for_a_lost_dc_is_shown_everywhere_and_recorded_once() {
    let mut cluster = Cluster::mounted(&ALL);
    assert_eq!(cluster.web(&ALL).line(), "web: running; members: n1, n2, n3");
    let lost = cluster.dc();
    let rest: Vec<NodeId> = ALL.into_iter().filter(|node| *node != lost).collect();
    cluster.devices_work = false;
    cluster.power_off(lost);
    cluster.view(&rest, true);
    assert_eq!(cluster.web(&rest).awaited[0].fencing, FencingState::Running);
    cluster.run(8_000);
    let web = cluster.web(&rest);
    assert_eq!(web.summary(), format!("paused until n{lost} is confirmed off"));
    assert_eq!(web.awaited[0].fencing, FencingState::Failed);

    cluster.devices_work = true;
    while cluster.web(&rest).state == LockspaceState::AwaitsFencing {
        assert!(cluster.now < 200_000, "{:?}", cluster.web(&rest));
        cluster.run(100);
    }
    assert_eq!(cluster.web(&rest).state, LockspaceState::Changing);
    cluster.report(&rest, None);
    assert_eq!(cluster.web(&rest).state, LockspaceState::Running);
    for (part, count) in [
        ("joined lockspace web", 3),
        ("lockspaces lvm_global, web is paused until", 1),
        ("is removed from lockspaces lvm_global, web", 1),
        ("lockspaces lvm_global, web has resumed after a pause of", 1),
        ("locking in", 2),
    ] {
        rest.iter()
            .for_each(|node| assert_eq!(cluster.times_recorded(*node, part), count, "{part}"));
    }
}

#[test]
fn the_survivor_of_a_pair_names_the_fencing_that_it_awaits() {
    let mut cluster = Cluster::mounted(&ALL[..2]);
    cluster.devices_work = false;
    cluster.power_off(ALL[0]);
    cluster.view(&[ALL[1]], true);
    cluster.run(8_000);
    let awaited = &cluster.web(&[ALL[1]]).awaited[0];
    assert_eq!((awaited.node.as_str(), awaited.fencing), ("n1", FencingState::Failed));
    assert_eq!(cluster.times_recorded(ALL[1], "is paused until n1"), 1);
}

#[test]
fn a_member_without_quorum_says_so_and_a_rebooted_one_knows_nothing() {
    let mut cluster = Cluster::mounted(&ALL);
    cluster.power_off(ALL[1]);
    cluster.power_off(ALL[2]);
    cluster.view(&ALL[..1], false);
    cluster.run(3_000);
    let line = "web: paused for lack of quorum; members: n1, n2 (lost), n3 (lost)";
    assert_eq!(cluster.web(&ALL[..1]).line(), line);
    assert_eq!(cluster.times_recorded(ALL[0], "is paused on n1, for lack of quorum"), 1);

    cluster.power_off(ALL[0]);
    cluster.start(ALL[0], false);
    cluster.view(&ALL[..1], false);
    cluster.run(3_000);
    let all = cluster.core(ALL[0]).lockspaces(cluster.clocks());
    assert!(all.iter().all(|one| one.state == LockspaceState::Unknown && !one.has_member("n1")));
}

#[test]
fn a_missing_daemon_is_a_stall_only_after_a_while() {
    let mut cluster = Cluster::mounted(&ALL);
    cluster.input(ALL[2], Input::Dlm(DlmInput::Down));
    cluster.run(2_000);
    assert!(cluster.web(&ALL).is_running());
    assert_eq!(cluster.times_recorded(ALL[1], "locking in"), 0);
    cluster.run(5_000);
    let line = "web: waiting for dlm_controld on n3; members: n1, n2, n3 (no dlm_controld)";
    assert_eq!(cluster.web(&ALL).line(), line);

    cluster.input(ALL[2], Input::Dlm(DlmInput::Up { address: Ipv4Addr::from(3).into() }));
    cluster.report(&ALL, None);
    cluster.report(&ALL[..2], Some(&Pause::Members(vec![ALL[2]])));
    cluster.run(6_000);
    assert_eq!(cluster.web(&ALL).nodes(|state| state == MemberState::Unconfirmed), ["n3"]);
    cluster.report(&ALL, None);
    assert_eq!(cluster.web(&ALL).state, LockspaceState::Running);
    assert_eq!(cluster.times_recorded(ALL[1], "has resumed"), 2);
}

#[test]
fn an_expelled_node_does_not_count_as_a_member() {
    let mut cluster = Cluster::with(3, FENCED, &[]);
    cluster.ask_to_join(ALL[0], "web", 1);
    cluster.input(ALL[2], Input::Dlm(DlmInput::Up { address: Ipv4Addr::from(3).into() }));
    cluster.report(&ALL[..1], None);
    cluster.report(&ALL[2..], Some(&Pause::Expelled));
    let web = cluster.web(&ALL);
    assert_eq!(web.line(), "web: running; members: n1, n3 (expelled)");
    assert_eq!(web.member_count(), 1);
}

#[test]
fn a_refused_join_is_a_problem_until_the_node_joins() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (node, dc) = (cluster.follower(), cluster.dc());
    cluster.ask_to_join(node, "web", 1);
    cluster.ask_to_join(node, "web", 1);
    let is_shown = |cluster: &mut Cluster| {
        cluster.problem_kinds(node);
        cluster.run(100);
        cluster.problem_kinds(dc).contains(&ProblemKind::LockspaceRefused)
    };
    assert!(is_shown(&mut cluster));
    assert_eq!(cluster.times_recorded(dc, "lockspace web: fencing is switched off"), 1);

    let pair = "<nvpair id='p-stonith-enabled' name='stonith-enabled' value='true'/>";
    cluster.change(dc, pair);
    cluster.run(2_000);
    cluster.ask_to_join(node, "web", 2);
    assert!(!is_shown(&mut cluster));
}

#[test]
fn a_withdrawn_file_system_is_shown_everywhere_until_it_is_unmounted() {
    let mut cluster = Cluster::mounted(&ALL);
    let shown = |cluster: &mut Cluster| {
        cluster.problem_kinds(ALL[2]);
        cluster.run(100);
        ALL.map(|node| cluster.problem_kinds(node).contains(&ProblemKind::FileSystemWithdrawn))
    };
    for _ in 0..2 {
        cluster.amend_report(ALL[2], |report| report.withdrawn = ["web".to_owned()].into());
        assert_eq!(shown(&mut cluster), [true; 3]);
    }
    assert_eq!(cluster.times_recorded(ALL[0], "in lockspace web has withdrawn on n3"), 1);
    cluster.amend_report(ALL[2], |report| report.withdrawn.clear());
    assert_eq!(shown(&mut cluster), [false; 3]);
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_withdrawn_member_is_fenced_if_another_one_cannot_replay_its_journal() {
    let mut cluster = Cluster::mounted(&ALL);
    let (dc, node) = (cluster.dc(), cluster.follower());
    cluster.devices_work = false;
    cluster.amend_report(node, |one| one.unreplayable = [("web".to_owned(), vec![dc])].into());
    let web = cluster.web(&[dc]);
    assert_eq!(web.summary(), format!("paused until n{node} is confirmed off"));
    assert_ne!(web.awaited[0].fencing, FencingState::Confirmed);
    assert_eq!(cluster.times_recorded(dc, "is too old to replay its journal"), 1);
    cluster.run(8_000);
    assert!(!cluster.fenced.is_empty());
    assert!(cluster.fenced.iter().all(|one| one.ends_with(&format!(" n{node}"))));
}

#[test]
fn a_withdrawn_member_is_still_fenced_after_the_one_that_cannot_replay_has_left() {
    let mut cluster = Cluster::mounted(&ALL);
    let (dc, node) = (cluster.dc(), cluster.follower());
    cluster.devices_work = false;
    cluster.amend_report(node, |one| one.unreplayable = [("web".to_owned(), vec![dc])].into());
    cluster.amend_report(node, |one| one.unreplayable.clear());
    assert_eq!(cluster.core(dc).attributes.get(node, crmd::core::TERMINATE), Some("true"));
}

#[test]
fn a_volume_with_its_old_size_is_shown_everywhere_with_its_node_and_remedy() {
    let mut cluster = Cluster::mounted(&ALL);
    for (reporter, cause) in [
        (ALL[2], StaleCause::Failure("no disk".into())),
        (ALL[2], StaleCause::Delay),
        (ALL[1], StaleCause::Silence(ALL[2])),
    ] {
        let mut shown = |stale: Vec<StaleVolume>| {
            cluster.amend_report(reporter, |report| report.stale = stale);
            cluster.problem_kinds(reporter);
            cluster.run(100);
            let problems = cluster.core(ALL[0]).problems(cluster.clocks());
            problems.into_iter().find(|one| one.kind == ProblemKind::VolumeNotRefreshed)
        };
        let stale = StaleVolume { volume: "shared/data".parse().unwrap(), cause };
        let problem = shown(vec![stale]).unwrap();
        assert_eq!(problem.subject, Subject::Node("n3".into()));
        let text = problem.to_string();
        assert!(text.ends_with("(on n3): lvchange --refresh shared/data"), "{text}");
        assert_eq!(shown(Vec::new()), None);
    }
}
