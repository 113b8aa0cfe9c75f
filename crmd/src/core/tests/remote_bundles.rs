//! Tests of bundles whose hosts have forgotten their containers and connections.

use model::NodeId;

use super::remote_cluster::{Cluster, WEB};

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
