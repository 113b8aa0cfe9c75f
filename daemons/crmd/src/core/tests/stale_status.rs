//! Tests of a DC whose copy of the status section is older than what another partition has done.

use model::{Generation, NodeId, Term};

use super::remote_cluster::{Cluster, FAR, WEB, meta_attributes, primitive};
use crate::core::attributes::Changed;
use crate::core::entry::RecordState;
use crate::core::interface::{Duty, Event};

/// The default of `dc-deadtime`.
const DEADTIME_MS: u64 = 20_000;

/// Returns a cluster in which ser1 has stopped `web` on `far`, and then the connection, without quorum.
fn closed_without_quorum() -> Cluster {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser1"), ("web", "far")]);
    cluster.world.set_view(&[1], false);
    let (generation, term) = (Generation(1), Term(1));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    assert_eq!(cluster.next_calls(), "");
    cluster.run(5_000);
    assert_eq!(cluster.next_calls(), "stop web on far, stop far on ser1");
    cluster
}

fn regain_quorum(cluster: &mut Cluster) {
    cluster.world.set_view(&[1, 2, 3], true);
    cluster.world.lead(2);
    cluster.run(5_000);
}

/// Returns the remote node `far` with a meta attribute.
fn far_with(name: &str, value: &str) -> String {
    FAR.replace("/>", &format!(">{}</primitive>", meta_attributes("far", &[(name, value)])))
}

#[test]
fn nothing_starts_before_a_node_that_was_closed_without_quorum_connects() {
    let mut cluster = closed_without_quorum();
    cluster.configure(&[FAR, WEB], &[("far", "ser1"), ("web", "ser1")]);
    cluster.slow = vec!["start far"];
    regain_quorum(&mut cluster);
    assert_eq!(cluster.next_calls(), "start far on ser1");
    assert_eq!(cluster.release(), "start web on ser1");
}

#[test]
fn that_also_holds_if_its_connection_is_disabled_or_unmanaged() {
    let disabled = (far_with("target-role", "Stopped"), "start far on ser1");
    for (far, calls) in [disabled, (far_with("is-managed", "false"), "")] {
        let mut cluster = closed_without_quorum();
        cluster.configure(&[&far, WEB], &[("web", "ser1")]);
        cluster.slow = vec!["start far"];
        regain_quorum(&mut cluster);
        assert_eq!(cluster.next_calls(), calls, "{far}");
    }
}

#[test]
fn a_node_that_has_left_an_unmanaged_resource_is_not_awaited_before_a_promotion() {
    for is_promoted in [false, true] {
        let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
        let web = primitive("web", &[("is-managed", "false")]);
        cluster.configure(&[FAR, &web], &[("far", "ser2"), ("web", "far")]);
        cluster.run(1_000);
        cluster.slow = vec!["start far"];
        cluster.ask_to_leave("far");
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("stop far"), ["stop far on ser2"]);
        cluster.world.handle(Event::OutdatedRecords { is_promoted });
        cluster.run(2 * DEADTIME_MS);
        assert_eq!(cluster.wants_fencing("far"), is_promoted);
    }
}

#[test]
fn a_doubted_remote_node_keeps_its_attributes() {
    let mut cluster = Cluster::new(&[&far_with("target-role", "Stopped")], &[]);
    let (node, name, value) = (cluster.id("far"), "rack".to_owned(), Some("7".to_owned()));
    cluster.world.handle(Event::Attribute(Changed { node, set: None, name, value }));
    cluster.world.handle(Event::OutdatedRecords { is_promoted: true });
    assert_eq!(cluster.world.records[&node].state, RecordState::Active);
    assert!(cluster.world.entry("status-far-rack").is_some());
}

#[test]
fn what_a_lost_node_had_left_running_earlier_starts_after_its_fencing() {
    let mut cluster = Cluster::new(&[&WEB.replace("web", "vm")], &[("vm", "ser2")]);
    cluster.leave_running("vm");
    cluster.world.handle(Event::StepDown);
    let record = cluster.world.records.get_mut(&NodeId(2)).unwrap();
    (record.state, record.left_running) = (RecordState::Active, Vec::new());
    cluster.world.handle(Event::NodeRecords(cluster.world.records.clone()));
    cluster.world.lead(3);
    cluster.run(2 * DEADTIME_MS);
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start vm").len(), 1);
}
