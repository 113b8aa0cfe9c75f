//! The metrics `ha_cluster_corosync_*`, about membership and quorum.

use std::collections::BTreeSet;

use status::live::LiveInfo;

use crate::family::{Family, flag};

pub(crate) fn families(info: &LiveInfo) -> [Family; 5] {
    let (group, quorum) = (&info.membership, &info.membership.quorum);
    let quorate = Family::gauge("ha_cluster_corosync_quorate", "1 if this partition has quorum.")
        .with(&[], info.quorate);
    let votes = Family::gauge("ha_cluster_corosync_quorum_votes", "The votes of the cluster.")
        .with(&[("type", "expected_votes")], quorum.expected)
        .with(&[("type", "highest_expected")], quorum.highest_expected)
        .with(&[("type", "total_votes")], quorum.total)
        .with(&[("type", "quorum")], quorum.needed);

    let mut members = Family::gauge(
        "ha_cluster_corosync_member_votes",
        "The votes of each member of this partition.",
    );
    for node in group.members() {
        let (id, local) = (node.id.to_string(), flag(node.id.0 == group.local));
        members.add(&[("node_id", &id), ("node", &node.name), ("local", local)], node.votes);
    }

    let mut rings = Family::gauge("ha_cluster_corosync_rings", "The links of this node.");
    let (ring_id, node_id) = (status::corosync_text::ring_id(group), group.local.to_string());
    for link in group.node(group.local).into_iter().flat_map(|node| &node.links) {
        let number = link.link.to_string();
        let labels = [
            ("ring_id", ring_id.as_str()),
            ("node_id", &node_id),
            ("number", &number),
            ("address", &link.address),
        ];
        rings.add(&labels, true);
    }

    let links = group.members().flat_map(|node| &node.links);
    let faulty: BTreeSet<_> = links.filter(|link| !link.up).map(|link| link.link).collect();
    let errors = Family::gauge(
        "ha_cluster_corosync_ring_errors",
        "The number of links on which the heartbeats of a member do not arrive.",
    )
    .with(&[], faulty.len() as f64);
    [quorate, votes, members, rings, errors]
}
