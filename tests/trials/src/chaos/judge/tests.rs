//! Tests that each violation is detected and that similar legitimate cases are accepted.

use super::super::layout::Kind;
use super::*;

const SER1: HostId = HostId(0);
const SER2: HostId = HostId(1);
const SER3: HostId = HostId(2);
const SER4: HostId = HostId(3);
const B: Resource = Resource("b");

fn replay(judge: &mut Judge, journal: &str) -> Result<(), Violation> {
    journal.split("; ").try_for_each(|line| {
        let event = match line.strip_suffix(" boots") {
            Some(host) => Event::Booted { host: HostId::parse(host).unwrap() },
            None => Event::from_journal(line).unwrap(),
        };
        judge.observe(event)
    })
}

/// Returns the checker for a healthy cluster after `faults` have begun. `a` runs on the last host
/// and the other primitives on ser1.
fn cluster(nodes: usize, faults: &[(HostId, Fault)]) -> Judge {
    cluster_of(Layout { kind: Kind::Plain, nodes }, faults)
}

fn cluster_of(layout: Layout, faults: &[(HostId, Fault)]) -> Judge {
    let (mut judge, nodes) = (Judge::new(layout), layout.workers());
    let mut actions: Vec<String> =
        HostId::all(nodes).map(|host| format!("{host} p start")).collect();
    actions
        .extend(["b start", "c start", "d start", "p promote"].map(|text| format!("ser1 {text}")));
    actions.push(format!("ser{nodes} a start"));
    for action in actions {
        replay(&mut judge, &format!("{action} begin; {action} end")).unwrap();
    }
    for (host, fault) in faults.iter().copied() {
        judge.observe(Event::FaultBegan { host, fault }).unwrap();
    }
    judge
}

fn verdict(nodes: usize, faults: &[(HostId, Fault)], journal: &str) -> Result<(), Violation> {
    replay(&mut cluster(nodes, faults), journal)
}

fn fencing(by: HostId, target: HostId) -> String {
    format!(
        "{by} {target} fence begin; {target} * lost end; {by} {target} fence end; {target} boots"
    )
}

#[test]
fn a_start_needs_the_end_of_the_stop_or_the_loss_of_the_host() {
    let judged = |journal| verdict(3, &[(SER1, Fault::CutCable)], journal);
    let twice = Err(Violation::ActiveTwice { resource: B, hosts: [SER1, SER2] });
    assert_eq!(judged("ser2 b start begin"), twice);
    assert_eq!(judged("ser1 b stop begin; ser2 b start begin"), twice);
    assert_eq!(judged("ser1 b stop begin; ser1 b stop end; ser2 b start begin"), Ok(()));
    assert_eq!(judged("ser1 * lost end; ser2 b start begin"), Ok(()));
}

#[test]
fn a_promotion_needs_the_end_of_the_demotion_or_the_loss_of_the_host() {
    let judged = |journal| verdict(3, &[(SER1, Fault::CutCable)], journal);
    let twice =
        Err(Violation::PromotedTwice { resource: Resource::PROMOTABLE, hosts: [SER1, SER2] });
    assert_eq!(judged("ser2 p promote begin"), twice);
    assert_eq!(judged("ser1 p demote begin; ser2 p promote begin"), twice);
    assert_eq!(judged("ser1 p demote begin; ser1 p demote end; ser2 p promote begin"), Ok(()));
    assert_eq!(judged("ser1 * lost end; ser2 p promote begin"), Ok(()));
    assert!(judged("ser1 * lost end; ser2 p promote begin; ser3 p promote begin").is_err());
}

#[test]
fn agents_of_a_host_count_again_after_its_boot() {
    let judged = |journal| verdict(3, &[(SER1, Fault::PowerLoss)], journal);
    assert_eq!(judged("ser1 * lost end; ser1 b start begin; ser2 b start begin"), Ok(()));
    assert!(judged("ser1 * lost end; ser1 boots; ser1 b start begin; ser2 b start begin").is_err());
}

#[test]
fn only_a_failed_node_may_be_fenced() {
    let needless = Err(Violation::HealthyNodeFenced { by: SER2, target: SER3 });
    let call = "ser2 ser3 fence begin";
    assert_eq!(verdict(3, &[(SER3, Fault::BriefCut)], call), Ok(()));
    assert_eq!(verdict(3, &[(SER1, Fault::BriefCut)], call), needless);
    for fault in [Fault::KilledExecutor, Fault::FullDisk, Fault::OrderlyStop, Fault::Maintenance] {
        assert_eq!(verdict(3, &[(SER3, fault)], call), needless, "{fault}");
    }
    assert_eq!(verdict(3, &[(SER1, Fault::Maintenance), (SER3, Fault::OrderlyStop)], call), Ok(()));
}

#[test]
fn a_fault_justifies_nothing_in_the_next_round() {
    let mut judge = cluster(3, &[(SER3, Fault::CutCable)]);
    judge.begin_round();
    assert!(replay(&mut judge, "ser1 ser3 fence begin").is_err());
}

#[test]
fn a_fence_agent_needs_a_target() {
    let judged = verdict(3, &[(SER3, Fault::PowerLoss)], "ser1 - fence begin");
    assert_eq!(judged, Err(Violation::FencingWithoutTarget { by: SER1 }));
}

#[test]
fn one_failure_justifies_one_fencing() {
    let twice = [fencing(SER1, SER3), fencing(SER1, SER3)].join("; ");
    let loss = (SER3, Fault::PowerLoss);
    assert_eq!(verdict(3, &[loss], &twice), Err(Violation::FencedAgain { target: SER3 }));
    assert_eq!(verdict(3, &[loss, loss], &twice), Ok(()));
    let retried = format!("ser1 ser3 fence begin; {}", fencing(SER2, SER3));
    assert_eq!(verdict(3, &[loss], &retried), Ok(()));
}

#[test]
fn a_fencing_may_be_repeated_once_if_its_caller_failed() {
    let faults = [(SER3, Fault::PowerLoss), (SER1, Fault::KilledDaemon)];
    let (by_failed, by_healthy) = (fencing(SER1, SER3), fencing(SER2, SER3));
    assert_eq!(verdict(5, &faults, &format!("{by_failed}; {by_healthy}")), Ok(()));
    assert!(verdict(5, &faults, &format!("{by_failed}; {by_healthy}; {by_healthy}")).is_err());
    assert!(verdict(5, &faults, &format!("{by_healthy}; {by_healthy}")).is_err());
}

#[test]
fn a_split_pair_may_fence_either_node_but_not_one_after_the_other() {
    let judged = |journal: &str| verdict(2, &[(SER2, Fault::CutCable)], journal);
    let (first, second) = (fencing(SER2, SER1), fencing(SER1, SER2));
    assert_eq!(judged(&first), Ok(()));
    assert_eq!(judged(&second), Ok(()));
    assert_eq!(judged(&format!("{first}; {second}")), Err(Violation::FencedAgain { target: SER2 }));
    // Both nodes request each other's fencing, and the device accepts both requests before it acts.
    let crossed = format!("ser1 ser2 fence begin; {first}; ser2 * lost end; ser1 ser2 fence end");
    assert_eq!(judged(&crossed), Ok(()));
}

#[test]
fn a_paused_node_of_a_pair_may_not_fence_its_peer() {
    let judged = verdict(2, &[(SER2, Fault::PausedHost)], "ser2 ser1 fence begin");
    assert_eq!(judged, Err(Violation::HealthyNodeFenced { by: SER2, target: SER1 }));
}

#[test]
fn a_resource_leaves_a_healthy_node_only_without_quorum() {
    let needless = Err(Violation::NeedlessMove { resource: B, host: SER1 });
    let stop = "ser1 b stop begin";
    assert_eq!(verdict(3, &[(SER2, Fault::PowerLoss)], stop), needless);
    assert_eq!(verdict(2, &[(SER2, Fault::PowerLoss)], stop), needless);
    assert_eq!(verdict(3, &[(SER1, Fault::KilledExecutor)], stop), needless);
    assert_eq!(verdict(3, &[(SER1, Fault::FullDisk)], stop), needless);
    assert_eq!(verdict(3, &[(SER1, Fault::OrderlyStop)], stop), Ok(()));
    let two = [(SER2, Fault::PowerLoss), (SER3, Fault::CutCable)];
    assert_eq!(verdict(3, &two, stop), Ok(()));
    assert_eq!(verdict(5, &two, stop), needless);
    assert!(verdict(5, &two, "ser1 p demote begin").is_err());
}

#[test]
fn a_resource_may_return_to_the_node_that_it_prefers() {
    let journal = "ser3 * lost end; ser2 a start begin; ser2 a start end; ser2 a stop begin";
    assert_eq!(verdict(3, &[(SER3, Fault::PowerLoss)], journal), Ok(()));
}

#[test]
fn a_cluster_is_healthy_only_with_every_resource_in_its_place() {
    let after = |journal| {
        let mut judge = cluster(3, &[(SER1, Fault::CutCable), (SER3, Fault::CutCable)]);
        replay(&mut judge, journal).unwrap();
        judge.check_placement()
    };
    assert_eq!(after("ser1 b stop end; ser2 b start end"), Ok(()));
    assert_eq!(after("ser1 b stop end"), Err(Symptom::NotRunning { resource: B }));
    assert_eq!(after("ser1 b stop begin"), Err(Symptom::ActionRunning { resource: B, host: SER1 }));
    assert_eq!(after("ser1 p demote end"), Err(Symptom::NotPromoted));
    let misplaced = Symptom::NotRunningOn { resource: Resource::RETURNING, host: SER3 };
    assert_eq!(after("ser3 a stop end; ser2 a start end"), Err(misplaced));

    let mut judge = cluster(3, &[]);
    let (resource, host) = (Resource::PROMOTABLE, SER2);
    judge.observe(Event::ResourceDied { host, resource }).unwrap();
    assert_eq!(judge.check_placement(), Err(Symptom::NotRunningOn { resource, host }));
}

fn verdict_of(
    kind: Kind,
    nodes: usize,
    faults: &[(HostId, Fault)],
    journal: &str,
) -> Result<(), Violation> {
    replay(&mut cluster_of(Layout { kind, nodes }, faults), journal)
}

#[test]
fn only_one_half_may_lose_an_even_split() {
    let judged = |journal: &str| verdict_of(Kind::Ffsplit, 4, &[(SER3, Fault::EvenSplit)], journal);
    let both = format!("{}; {}", fencing(SER1, SER3), fencing(SER1, SER4));
    assert_eq!(judged(&format!("ser3 p stop begin; {both}")), Ok(()));
    assert_eq!(judged("ser1 b stop begin; ser3 ser2 fence begin"), Ok(()));
    let lost = Err(Violation::BothSidesLost { host: SER1 });
    assert_eq!(judged("ser1 ser3 fence begin; ser4 ser1 fence begin"), lost);
    assert_eq!(judged("ser1 ser3 fence begin; ser1 b stop begin"), lost);
    let again = format!("{both}; {}", fencing(SER1, SER3));
    assert_eq!(judged(&again), Err(Violation::FencedAgain { target: SER3 }));
}

#[test]
fn a_pair_with_a_quorum_device_has_no_fence_race() {
    let race = "ser1 ser2 fence begin; ser2 ser1 fence begin";
    let cut = [(SER2, Fault::CutCable)];
    assert_eq!(verdict_of(Kind::Plain, 2, &cut, race), Ok(()));
    assert_eq!(verdict_of(Kind::Lms, 2, &cut, race), Err(Violation::BothSidesLost { host: SER1 }));
}

#[test]
fn the_loss_of_the_quorum_device_moves_nothing_while_the_nodes_have_enough_votes() {
    let (device, node) = ((SER1, Fault::QnetdPowerLoss), (SER2, Fault::PowerLoss));
    let may_stop =
        |kind, nodes, faults: &[_]| verdict_of(kind, nodes, faults, "ser1 b stop begin").is_ok();
    assert!(!may_stop(Kind::Ffsplit, 2, &[device]));
    assert!(!may_stop(Kind::Ffsplit, 2, &[node]));
    assert!(may_stop(Kind::Ffsplit, 2, &[device, node]));
    assert!(!may_stop(Kind::Ffsplit, 4, &[node, (SER3, Fault::PowerLoss)]));
    assert!(!may_stop(Kind::Ffsplit, 4, &[device, node]));
    assert!(may_stop(Kind::Lms, 4, &[device, node]));
}

#[test]
fn an_arbitrator_runs_nothing_and_is_never_fenced() {
    let judged = |journal| verdict_of(Kind::Arbitrator, 3, &[(SER3, Fault::CutCable)], journal);
    assert_eq!(
        judged("ser3 b stop begin"),
        Err(Violation::ActionOnArbitrator { resource: B, host: SER3 })
    );
    assert_eq!(
        judged("ser1 ser3 fence begin"),
        Err(Violation::HealthyNodeFenced { by: SER1, target: SER3 })
    );
}

#[test]
fn the_removal_of_a_node_justifies_only_stops_on_that_node() {
    let judged = |journal| {
        let mut judge = cluster_of(Layout { kind: Kind::Growing, nodes: 3 }, &[]);
        judge.observe(Event::Removing { host: SER3 }).unwrap();
        replay(&mut judge, journal)
    };
    assert_eq!(judged("ser3 p stop begin"), Ok(()));
    assert!(judged("ser1 b stop begin").is_err());
    assert!(judged("ser1 ser3 fence begin").is_err());
}

/// Like [`verdict`], for three nodes with the remote node ser4 and the guest ser5 on ser2.
fn remote_verdict(faults: &[(HostId, Fault)], journal: &str) -> Result<(), Violation> {
    let mut judge = cluster_of(Layout { kind: Kind::Remote, nodes: 3 }, faults);
    for action in ["ser4 far start", "ser2 vm start", "ser5 inner start"] {
        replay(&mut judge, &format!("{action} begin; {action} end")).unwrap();
    }
    judge.check_placement().unwrap();
    replay(&mut judge, journal)
}

#[test]
fn the_loss_of_a_node_justifies_nothing_on_the_remote_node() {
    let lost = [(SER1, Fault::PowerLoss)];
    let moved = Violation::NeedlessMove { resource: Resource::FAR, host: SER4 };
    assert_eq!(remote_verdict(&lost, "ser4 far stop begin"), Err(moved));
    let fenced = Violation::HealthyNodeFenced { by: SER2, target: SER4 };
    assert_eq!(remote_verdict(&lost, &fencing(SER2, SER4)), Err(fenced));
    assert_eq!(remote_verdict(&[(SER4, Fault::CutCable)], &fencing(SER2, SER4)), Ok(()));
}

#[test]
fn a_guest_runs_until_its_resource_has_stopped_or_its_host_is_off() {
    let (killed, start) = ([(SER2, Fault::KilledGuest)], "ser1 inner start begin");
    assert!(matches!(remote_verdict(&killed, start), Err(Violation::ActiveTwice { .. })));
    let stopped = format!("ser2 vm stop begin; ser2 vm stop end; {start}");
    assert_eq!(remote_verdict(&killed, &stopped), Ok(()));
    assert!(matches!(remote_verdict(&[], &stopped), Err(Violation::NeedlessMove { .. })));
    assert_eq!(remote_verdict(&[], &format!("ser2 * lost end; {start}")), Ok(()));
}
