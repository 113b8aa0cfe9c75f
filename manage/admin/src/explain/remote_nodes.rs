//! Adds the remote nodes on which a resource depends to its explanation.

use cib::Element;
use model::base_id;
use pengine::explain::{Explanation, InactionReason};
use status::live::LiveInfo;
use status::problem::{Remedy, Subject};
use status::remote_nodes::{self, RemoteNode};
use status::root_cause::RootCause;

use super::report::{ExplainReport, ResourceReport};

/// The maximum number of nodes that are described, unless they are the subject of the request.
const NODES_MAX: usize = 5;

/// Removes the fencing of a remote node from the actions of its connection, which has the same name.
pub(super) fn remove_fencing(connection: &mut Explanation) {
    let count = connection.actions.len();
    connection.actions.retain(|action| !action.is_fencing());
    if count > 0 && connection.actions.is_empty() {
        connection.still.get_or_insert(InactionReason::InPlace);
    }
}

impl ExplainReport {
    /// Adds the remote nodes that the resources connect to, contain, run on or would prefer, and
    /// the problems of those nodes.
    pub(super) fn add_remote_nodes(&mut self, document: &Element, live: Option<&LiveInfo>) {
        if pengine::remote_nodes(document).is_empty() {
            return;
        }
        let all = remote_nodes::read(document, &status::facts::seen(document).status, live);
        let (own, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|node| {
            let mut ids = self.involved().chain(self.id.as_deref());
            ids.any(|id| id == node.name || node.resource.as_deref() == Some(id))
        });
        let is_relevant = |node: &RemoteNode| self.resources.iter().any(|one| one.depends_on(node));
        let others: Vec<_> = others.into_iter().filter(is_relevant).take(NODES_MAX).collect();
        self.remote_nodes = own.into_iter().chain(others).collect();
        self.problems.extend(self.remote_nodes.iter().filter_map(RemoteNode::problem));
        for resource in &mut self.resources {
            // A connection has the name of its node, so say which of them is meant.
            let id = &resource.explanation.resource;
            if self.remote_nodes.iter().any(|node| node.name == *id) {
                resource.verdict.insert_str(0, "The connection ");
            }
            let RootCause::NodesUnavailable { nodes } = &resource.cause else { continue };
            let first = self.remote_nodes.iter().find(|node| nodes.first() == Some(&node.name));
            if let Some(remedy) = first.and_then(RemoteNode::remedy) {
                resource.replace_first_remedy(remedy);
            }
        }
    }

    /// Corrects the forecast for the resources that wait for a remote node which the cluster does
    /// not fence. The scheduler would fence that node, or knows nothing of it.
    pub(super) fn note_unfenced_remotes(&mut self, info: &LiveInfo) {
        for wait in info.all_waits() {
            let Subject::Node(node) = &wait.problem.subject else { continue };
            if !info.awaits_operator(node) || info.awaits_fencing(node) {
                continue;
            }
            self.fencing.retain(|action| action.subject != *node);
            for resource in &mut self.resources {
                let id = base_id(&resource.explanation.resource).to_owned();
                let explanation = &mut resource.explanation;
                let runs_elsewhere = explanation.active_on.iter().any(|host| host != node);
                if runs_elsewhere || !wait.waiting_resources.contains(&id) {
                    continue;
                }
                explanation.actions.iter_mut().for_each(|action| action.blocked = true);
                explanation.prerequisites.clear();
                resource.verdict = format!(
                    "{id} does not start, because it may run on {node}, which has no \
                     connection and which the cluster does not fence"
                );
                resource.cause = RootCause::NodesUnavailable { nodes: vec![node.clone()] };
                resource.remedies = Vec::from_iter(wait.problem.remedy.clone());
                resource.remedy = resource.remedies.first().map(Remedy::action);
            }
        }
    }
}

impl ResourceReport {
    /// Returns `true` if the resource runs on `node`, will run there, or would do so if the node
    /// were available.
    fn depends_on(&self, node: &RemoteNode) -> bool {
        let explanation = &self.explanation;
        let score = |name: &String| explanation.nodes.iter().find(|one| one.node == *name)?.score;
        let is_preferred = match (&self.cause, &explanation.target) {
            (RootCause::NodesUnavailable { nodes }, _) => nodes.contains(&node.name),
            (_, Some(target)) => score(&node.name) > score(target),
            (_, None) => false,
        };
        is_preferred
            || explanation.active_on.contains(&node.name)
            || explanation.target.as_ref() == Some(&node.name)
    }
}
