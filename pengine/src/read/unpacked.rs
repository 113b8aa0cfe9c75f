//! The result of unpacking the CIB, and helpers for reading individual values.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::rules::Pairs;
use crate::basics::values;
use crate::state::action::ActionBook;
use crate::state::cluster::{Cluster, Ticket};
use crate::state::ledger::{Cause, Cell, Scores};
use crate::state::node::Node;

/// The scheduler state after the CIB has been unpacked: the configured nodes and resources and
/// their current state.
#[derive(Debug)]
pub(crate) struct Unpacked {
    pub(crate) cluster: Cluster,
    pub(crate) book: ActionBook,
    pub(crate) scores: Scores,
}

/// Adds `score` to the score that a resource and each of its descendants have on `node`. If `node`
/// was not yet one of a resource's allowed nodes, the node's own score is added first.
pub(crate) fn add_score(
    cluster: &Cluster,
    scores: &mut Scores,
    rsc: ResourceIx,
    node: NodeIx,
    score: Score,
    cause: Cause,
) {
    for part in cluster.family(rsc) {
        add_own_score(cluster, scores, part, node, score, cause);
    }
}

/// Like `add_score`, but does not affect the resource's descendants.
pub(crate) fn add_own_score(
    cluster: &Cluster,
    scores: &mut Scores,
    rsc: ResourceIx,
    node: NodeIx,
    score: Score,
    cause: Cause,
) {
    if !scores.allowed(rsc, node) {
        let own = cluster[node].score;
        scores.set(rsc, node, Cell::EMPTY);
        if own != Score::ZERO {
            scores.add(rsc, node, own, Cause::NodeScore);
        }
    }
    scores.add(rsc, node, score, cause);
}

/// Returns a resource's `target-role`, or `None` if it imposes no restriction.
pub(crate) fn target_role(cluster: &Cluster, index: ResourceIx) -> Option<Role> {
    let text = cluster[index].meta.get("target-role")?;
    if text.eq_ignore_ascii_case("started") || text.eq_ignore_ascii_case("default") {
        return None;
    }
    let role = Role::parse(text)?;
    if role > Role::Started {
        let top = cluster.uppermost(index, false);
        if cluster[top].promotable() {
            // `Promoted` imposes no restriction on a promotable resource.
            return (role < Role::Promoted).then_some(role);
        }
        return None;
    }
    Some(role)
}

/// Parses utilization values. Invalid values count as 0.
pub(crate) fn amounts(pairs: &Pairs) -> BTreeMap<String, i64> {
    pairs.iter().map(|(name, value)| (name.clone(), values::number(value).unwrap_or(0))).collect()
}

/// Returns a node's built-in attributes, such as `#uname`. A remote node receives them only once
/// its configuration entry or its state has been read.
pub(crate) fn special_attributes(cluster: &Cluster, node: &Node) -> Pairs {
    let dc = cluster.document.get("dc-uuid") == Some(node.id.as_str());
    let cluster_name = cluster.properties.all.get("cluster-name");
    let all = [
        ("#uname", Some(node.name.clone())),
        ("#id", Some(node.id.clone())),
        ("#is_dc", Some(dc.to_string())),
        ("#cluster-name", cluster_name.cloned()),
        ("#site-name", node.attributes.get("site-name").or(cluster_name).cloned()),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
}

/// Unpacks the ticket states from the status section.
pub(crate) fn tickets(cluster: &mut Cluster) {
    let document = Arc::clone(&cluster.document);
    let Some(tickets) = document.at(&["status", "tickets"]) else { return };
    for element in tickets.children_named("ticket_state") {
        let Some(id) = element.id() else { continue };
        let mut ticket = Ticket::default();
        for (name, value) in element.attributes().filter(|(name, _)| *name != "id") {
            match name {
                "granted" => ticket.granted = values::truth(Some(value)),
                "standby" => ticket.standby = values::truth(Some(value)),
                "last-granted" => ticket.last_granted = value.parse().ok(),
                _ => {}
            }
            ticket.state.insert(name.to_owned(), value.to_owned());
        }
        cluster.tickets.insert(id.to_owned(), ticket);
    }
}
