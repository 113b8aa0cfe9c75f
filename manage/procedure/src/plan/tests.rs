//! Tests of plans.

use super::*;
use crate::testing::{TestCluster, location};

fn plan(
    cluster: &TestCluster,
    work: impl FnOnce(Planner<'_>) -> Result<Planned, Refusal>,
) -> Result<Planned, Refusal> {
    work(Planner::new(&cluster.view(), &[], drop)?)
}

fn tasks(planned: &Planned) -> Vec<String> {
    let text = |step: &Step| match &step.task {
        Task::Move { service, node, .. } => format!("{service} to {node}"),
        Task::Fence { node, is_emptied: true } => format!("fence empty {node}"),
        Task::Fence { node, is_emptied: false } => format!("fence {node}"),
        Task::Restart { node } => format!("restart {node}"),
    };
    planned.steps.iter().map(text).collect()
}

#[test]
fn a_rolling_restart_moves_a_service_only_once() {
    let cluster = TestCluster::new(3, &["web"], &location("web", "n2", "10"));
    let planned = plan(&cluster, |planner| planner.rolling_restart(&[])).unwrap();
    assert_eq!(tasks(&planned), ["restart n3", "restart n1", "restart n2"]);
    let outages: Vec<usize> = planned.steps.iter().map(|step| step.expected.len()).collect();
    assert_eq!(outages, [0, 0, 1]);
}

#[test]
fn a_service_that_follows_another_needs_no_moves_of_its_own() {
    let together = "<rsc_colocation id='c' rsc='address' with-rsc='db' score='INFINITY'/>";
    let constraints = location("db", "n1", "10") + together;
    let cluster = TestCluster::new(3, &["address", "db"], &constraints);
    let planned = plan(&cluster, |planner| planner.drill(&[], false)).unwrap();
    assert_eq!(tasks(&planned), ["db to n2", "db to n3", "db to n1"]);
    let proved = ["db", "address"].map(|id| Proved::Failover(id.to_owned()));
    assert_eq!(planned.steps[2].proves, proved);
}

#[test]
fn a_node_is_fenced_under_load_only_after_it_was_fenced_empty() {
    let cluster = TestCluster::new(2, &["web"], &location("web", "n2", "500"));
    let planned = plan(&cluster, |planner| planner.drill(&[], true)).unwrap();
    assert_eq!(tasks(&planned)[2..], ["fence empty n2", "fence n2", "fence empty n1"]);
}

#[test]
fn the_last_copy_of_a_service_prevents_a_restart_of_its_node() {
    let cluster = TestCluster::new(2, &["web"], &location("web", "n1", "-INFINITY"));
    let (node, resources) = ("n2".to_owned(), vec!["web".to_owned()]);
    let refusal = Refusal::Obstacle(Finding::LastCopy { node, resources });
    assert_eq!(plan(&cluster, |planner| planner.rolling_restart(&[])), Err(refusal));
    assert!(plan(&cluster, |planner| planner.rolling_restart(&["n1".to_owned()])).is_ok());
    assert_eq!(plan(&cluster, |planner| planner.drill(&[], false)), Err(Refusal::NothingToDo));
}

#[test]
fn a_node_that_the_quorum_needs_is_not_fenced() {
    let mut cluster = TestCluster::new(2, &["web"], "");
    cluster.indispensable.to_fence.insert("n1".to_owned());
    let refusal = Refusal::Obstacle(Finding::QuorumLoss { node: "n1".to_owned() });
    assert_eq!(plan(&cluster, |planner| planner.drill(&[], true)), Err(refusal));
    assert!(plan(&cluster, |planner| planner.rolling_restart(&[])).is_ok());
}

#[test]
fn an_absent_node_prevents_any_plan() {
    let mut cluster = TestCluster::new(3, &["web"], "");
    cluster.set_member("n3", false);
    let refusal = Refusal::Obstacle(Finding::NodeAbsent { node: "n3".to_owned() });
    assert_eq!(plan(&cluster, |planner| planner.drill(&[], false)), Err(refusal));
}
