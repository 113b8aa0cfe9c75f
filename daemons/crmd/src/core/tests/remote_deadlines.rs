//! Tests of the deadline of an operation on a remote node.

use super::remote_cluster::{Cluster, WEB, meta_attributes};

#[test]
fn a_result_is_overdue_only_after_the_remote_token() {
    let meta = meta_attributes("far", &[("remote-token", "40s")]);
    let far = format!(
        "<primitive id='far' class='ocf' provider='pacemaker' type='remote'>{meta}</primitive>"
    );
    let mut cluster = Cluster::new(&[&far], &[("far", "ser2")]);
    cluster.properties = vec![("cluster-delay", "10s")];
    cluster.slow.push("start web");
    cluster.configure(&[&far, WEB], &[("far", "ser2"), ("web", "far")]);
    // The executor's history lacks the start, so the DC sends it again when it is overdue.
    cluster.run(65_000);
    assert_eq!(cluster.sent_like("start web"), ["start web on far"]);
    cluster.run(10_000);
    assert_eq!(cluster.sent_like("start web"), ["start web on far"; 2]);
}
