//! Tests of `shutdown-lock`.

use model::{BootId, Generation, NodeId, Term};

use super::remote_cluster::{Cluster, WEB};
use crate::core::interface::{Cleanup, Duty, Event};

/// Returns a cluster with a new DC, in which `web` waits for ser2.
fn locked(limit: &'static str) -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.properties = vec![("shutdown-lock", "true"), ("shutdown-lock-limit", limit)];
    for homes in [&[("web", "ser2")][..], &[]] {
        cluster.configure(&[&WEB.replace("/>", STICKY)], homes);
        cluster.next_calls();
    }
    cluster.world.handle(Event::LeaveAsked { node: NodeId(2) });
    assert_eq!(cluster.next_calls(), "stop web on ser2");
    cluster.lose("ser2");
    cluster.replace_dc();
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    assert_eq!(cluster.next_calls(), "");
    cluster
}

const STICKY: &str = "><meta_attributes id='m'>\
    <nvpair id='s' name='resource-stickiness' value='1'/></meta_attributes></primitive>";

#[test]
fn a_locked_resource_starts_when_its_node_has_rebooted() {
    let mut cluster = locked("0");
    cluster.world.boots.insert(NodeId(2), BootId(22));
    cluster.world.histories.insert(NodeId(2), Vec::new());
    cluster.world.set_view(&[1, 2, 3], true);
    assert_eq!(cluster.next_calls(), "start web on ser2");
    assert!(!cluster.world.controller.status().to_xml().contains("shutdown-lock"));
}

#[test]
fn a_lock_ends_with_its_limit_a_refresh_on_its_node_or_a_fencing() {
    let ends: [fn(&mut Cluster); 3] = [
        |cluster| cluster.run(30_000),
        |cluster| {
            cluster
                .world
                .handle(Event::Cleanup(Cleanup { node: Some(NodeId(2)), ..Cleanup::default() }))
        },
        |cluster| cluster.confirm_off("ser2"),
    ];
    for end in ends {
        let mut cluster = locked("30s");
        end(&mut cluster);
        assert!(cluster.next_calls().starts_with("start web"));
    }
}

#[test]
fn a_dc_that_has_restarted_learns_the_locks_from_a_member() {
    for is_told in [false, true] {
        let mut cluster = locked("0");
        let update = cluster.world.controller.shutdown_locks().unwrap();
        cluster.forget_status();
        let take_over =
            Event::TakeOver { duty: Duty::Dc, generation: Generation(1), term: Term(3) };
        let locks = is_told.then_some(Event::ShutdownLocks { node: NodeId(3), update });
        for event in [take_over].into_iter().chain(locks) {
            cluster.world.controller.handle(cluster.world.clock(), event, &mut Vec::new());
        }
        cluster.world.lead(4);
        assert_eq!(cluster.next_calls().contains("start web"), !is_told);
    }
}
