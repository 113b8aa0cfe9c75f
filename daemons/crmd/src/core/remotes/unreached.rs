//! Ends the failure of a connection that only means that a member did not reach the remote node.
//!
//! The fail count of a `start` or `migrate_from` keeps the connection from that member. If the agent
//! has reported a generic error, the member is marked, and [`super::surveys`] go on. The failure
//! ends once a visit succeeds. It stays if the member was seen to reach the node just before or during
//! its attempt, and no visit has failed. The agent has other exit codes for a wrong key and for an
//! invalid configuration, and those failures stay too.
//!
//! The mark is a transient attribute like the fail count, so it outlasts the DC and the history.
//! A new DC does not know the earlier visits, and gives each marked member one attempt.

use std::collections::BTreeSet;

use cib::Element;
use model::journal::Reason;
use model::{AgentAction, NodeId, OcfCode, OpRecord, OperationName, ResourceId};

use super::facts::Facts;
use super::interface::{Request, Step};
use super::state::Remotes;
use crate::core::cluster::Cluster;
use crate::core::interface::Now;
use crate::core::link::NO_QUORUM_REASON;
use crate::core::state::Urgency;

/// The operations that connect to a remote node.
const CONNECTING: [&str; 2] = ["start", "migrate_from"];

/// Returns the name of the attribute that marks a member's failure to reach a remote node.
fn mark_name(connection: &str) -> String {
    format!("#unreached-{connection}")
}

/// The effect of a failure on the fail count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum FailureWeight {
    /// The failure is forgotten, and not counted.
    Forgotten,
    /// The failure counts like that of any other resource.
    Ordinary,
    /// The member must not try again before it reaches the remote node.
    Fatal,
}

impl Remotes {
    /// Handles a member's failure to connect to a remote node. Any other failure is ordinary.
    ///
    /// A member that is listed as cut off gives up at once. Its first start in a search is forgotten,
    /// because a fail count would keep the connection from it after the network is repaired. So is an
    /// attempt that it has ended for lack of quorum. Each failure that counts marks or unmarks the
    /// member.
    pub(in crate::core) fn classify_connection_failure(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        member: NodeId,
        record: &OpRecord,
        out: &mut Vec<Request>,
    ) -> FailureWeight {
        let name = record.resource.as_str();
        let Some(node) = self.id(name) else { return FailureWeight::Ordinary };
        if !matches!(record.action, AgentAction::Start | AgentAction::MigrateFrom) {
            return FailureWeight::Ordinary;
        }
        let lacked_quorum = record.exit_reason.ends_with(NO_QUORUM_REASON);
        if !lacked_quorum && self.get(node).is_none_or(|one| one.container().is_some()) {
            return FailureWeight::Ordinary;
        }
        let facts = Facts::new(cluster, self);
        let has_given_up = facts.cut_off_members(node).contains(&member);
        if lacked_quorum
            || (has_given_up
                && record.action == AgentAction::Start
                && facts.sought(node).is_some()
                && self.note_attempt(node, member))
        {
            let connection = record.resource.clone();
            out.push(Request::ForgetHistory { member, connection, replan: None });
            return FailureWeight::Forgotten;
        }
        self.note_failure(node, member, now.monotonic);
        let (mark, is_unreached) = (mark_name(name), record.rc == OcfCode::UnknownError.code());
        if is_unreached != cluster.attributes.get(member, &mark).is_some() {
            let value = is_unreached.then(|| "true".to_owned());
            out.push(Request::SetAttribute { node: member, name: mark, value });
        }
        if has_given_up { FailureWeight::Fatal } else { FailureWeight::Ordinary }
    }

    /// Ends the failure of a member that has reached a remote node, if it gets another attempt.
    pub(super) fn end_unreached(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        member: NodeId,
        out: &mut Vec<Request>,
    ) {
        let facts = Facts::new(cluster, self);
        let connection = ResourceId::from(facts.name(node).as_str());
        let is_router = facts.router(node) == Some(member);
        if cluster.in_flight.of(member, &connection).any(|(key, _)| key.runs_once())
            || !self.readmit(node, member, now.monotonic)
        {
            return;
        }
        for action in CONNECTING {
            let (connection, operation) = (connection.clone(), OperationName::new(action, 0));
            out.push(Request::ClearCounts { member, connection, operation });
        }
        let connects =
            |one: &Element| one.get("operation").is_some_and(|name| CONNECTING.contains(&name));
        let reason = Reason::Reaches(cluster.cluster_node_name(member), connection.clone());
        if cluster.last_failure(member, &connection).is_some_and(connects) {
            out.push(match is_router {
                true => Request::ForgetFailure { member, connection },
                false => Request::ForgetHistory { member, connection, replan: None },
            });
        }
        out.push(Request::Replan(Urgency::Soon, reason));
    }
}

impl Facts<'_> {
    /// Returns the name of a member's mark, if the fail counts that it belongs to are cleared.
    pub(in crate::core) fn outdated_mark(
        &self,
        member: NodeId,
        resource: &ResourceId,
    ) -> Option<String> {
        let is_counted = |action: &&str| {
            let name = format!("fail-count-{resource}#{}", OperationName::new(*action, 0));
            self.attributes.get(member, &name).is_some()
        };
        let mark = mark_name(resource.as_str());
        (!CONNECTING.iter().any(is_counted) && self.attributes.get(member, &mark).is_some())
            .then_some(mark)
    }

    /// Returns the members with a failure that ends when they reach a remote node.
    pub(super) fn unreached_members(&self, node: NodeId) -> Vec<NodeId> {
        let mark = mark_name(self.name(node).as_str());
        let members = self.nodes.cluster_view().members.keys().copied();
        members.filter(|member| self.attributes.get(*member, &mark).is_some()).collect()
    }

    /// Ends the failures of the members that have `reached` a remote node again.
    pub(super) fn end_unreached_failures(
        &self,
        node: NodeId,
        reached: &BTreeSet<NodeId>,
        out: &mut Vec<Request>,
    ) {
        let may_connect = self.nodes.view().members.contains_key(&node)
            || self.is_empty(node)
            || self.sought(node).is_some()
            || self.may_return(node);
        if !may_connect || !self.may_survey() || self.is_being_fenced(node) {
            return;
        }
        let members = self.unreached_members(node).into_iter().filter(|one| reached.contains(one));
        out.extend(members.map(|member| Request::from(Step::EndUnreached { node, member })));
    }
}
