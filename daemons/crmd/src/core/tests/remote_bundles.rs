//! Tests of bundles and guests whose hosts have forgotten their containers and connections.

use model::NodeId;

use super::remote_cluster::{Cluster, GUEST, WEB, meta_attributes};

/// Returns a cluster with two connected replicas, in which all cluster nodes have just restarted.
fn restarted() -> Cluster {
    let bundle = format!(
        "<bundle id='db'><podman image='i' replicas='2'/><network control-port='3122'/>{WEB}</bundle>"
    );
    let mut cluster = Cluster::new(&[&bundle], &[]);
    cluster.world.histories.extend((1..=3).map(|node| (NodeId(node), Vec::new())));
    cluster.forget_status();
    cluster.replace_dc();
    cluster
}

#[test]
fn a_container_that_is_found_running_stays_although_its_connection_is_not_probed_yet() {
    for slow in [None, Some("monitor db-0"), Some("monitor db-podman-0")] {
        let mut cluster = restarted();
        cluster.slow.extend(slow);
        assert_eq!(cluster.next_calls(), "", "{slow:?}");
        assert_eq!(cluster.release(), "", "{slow:?}");
        assert!(cluster.world.controller.is_idle());
    }
}

#[test]
fn a_replica_that_fails_before_its_connection_is_probed_restarts_once() {
    let mut cluster = restarted();
    cluster.fail_link("db-0");
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("start db-podman-0").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("stop db-podman-1"), [""; 0]);
}

#[test]
fn a_guest_that_is_known_to_run_stays_although_its_connection_is_not_probed_yet() {
    for slow in [None, Some("monitor inner")] {
        let mut cluster = Cluster::new(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")]);
        for history in cluster.world.histories.values_mut() {
            history.retain(|record| record.resource.as_str() != "inner");
        }
        cluster.forget_status();
        cluster.replace_dc();
        cluster.slow.extend(slow);
        assert_eq!(cluster.next_calls(), "", "{slow:?}");
        assert_eq!(cluster.release(), "", "{slow:?}");
        assert!(cluster.world.controller.is_idle());
    }
}

#[test]
fn a_connection_stays_although_its_unprobed_container_was_planned_on_another_host() {
    let bundle = format!(
        "<bundle id='db'><podman image='i' replicas='1'/><network control-port='3122'/>{}{WEB}</bundle>",
        meta_attributes("db", &[("resource-stickiness", "200")])
    );
    for slow in [None, Some("monitor db-podman-0")] {
        let mut cluster = Cluster::new(&[&bundle], &[("db", "ser2")]);
        cluster.constraints = "<rsc_location id='l' rsc='db' node='ser3' score='50'/>".to_owned();
        cluster.configure(&[&bundle], &[]);
        assert_eq!(cluster.next_calls(), "");
        cluster.world.histories.insert(NodeId(2), Vec::new());
        cluster.forget_status();
        cluster.replace_dc();
        cluster.slow.extend(slow);
        assert_eq!(cluster.next_calls(), "", "{slow:?}");
        assert_eq!(cluster.release(), "", "{slow:?}");
        assert!(cluster.world.controller.is_idle());
    }
}
