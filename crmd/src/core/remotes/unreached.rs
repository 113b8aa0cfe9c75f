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
use model::{AgentAction, NodeId, OcfCode, OpRecord, OperationName, ResourceId};

use crate::core::controller::Controller;
use crate::core::interface::{Effect, Now};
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

impl Controller {
    /// Handles a member's failure to connect to a remote node. Any other failure is ordinary.
    ///
    /// A member that is listed as cut off gives up at once. Its first start in a search is forgotten,
    /// because a fail count would keep the connection from it after the network is repaired. So is an
    /// attempt that it has ended for lack of quorum. Each failure that counts marks or unmarks the
    /// member.
    pub(in crate::core) fn classify_connection_failure(
        &mut self,
        now: Now,
        member: NodeId,
        record: &OpRecord,
        out: &mut Vec<Effect>,
    ) -> FailureWeight {
        let name = record.resource.as_str();
        let Some(node) = self.remotes.id(name) else { return FailureWeight::Ordinary };
        if !matches!(record.action, AgentAction::Start | AgentAction::MigrateFrom) {
            return FailureWeight::Ordinary;
        }
        let lacked_quorum = record.exit_reason.ends_with(NO_QUORUM_REASON);
        if !lacked_quorum && self.remotes.get(node).is_none_or(|one| one.container().is_some()) {
            return FailureWeight::Ordinary;
        }
        let has_given_up = self.cut_off_members(node).contains(&member);
        if lacked_quorum
            || (has_given_up
                && record.action == AgentAction::Start
                && self.sought(node).is_some()
                && self.remotes.note_attempt(node, member))
        {
            self.forget_history(now, member, &record.resource, "plan", out);
            return FailureWeight::Forgotten;
        }
        self.remotes.note_failure(node, member, now.monotonic);
        let is_unreached = record.rc == OcfCode::UnknownError.code();
        self.set_unreached(member, name, is_unreached, out);
        if has_given_up { FailureWeight::Fatal } else { FailureWeight::Ordinary }
    }

    /// Removes the mark of a member whose fail counts for `resource` are cleared.
    pub(in crate::core) fn unmark_unreached(
        &mut self,
        member: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let is_counted = |action: &&str| {
            let name = format!("fail-count-{resource}#{}", OperationName::new(*action, 0));
            self.attributes.get(member, &name).is_some()
        };
        if !CONNECTING.iter().any(is_counted) {
            self.set_unreached(member, resource.as_str(), false, out);
        }
    }

    fn set_unreached(&mut self, member: NodeId, name: &str, is_set: bool, out: &mut Vec<Effect>) {
        let mark = mark_name(name);
        if is_set != self.attributes.get(member, &mark).is_some() {
            self.set_attribute(member, &mark, is_set.then(|| "true".to_owned()), out);
        }
    }

    /// Returns the members with a failure that ends when they reach a remote node.
    pub(super) fn unreached_members(&self, node: NodeId) -> Vec<NodeId> {
        let mark = mark_name(self.name(node).as_str());
        let members = self.nodes.cluster_view().members.keys().copied();
        members.filter(|member| self.attributes.get(*member, &mark).is_some()).collect()
    }

    /// Ends the failures of the members that have `reached` a remote node again.
    pub(super) fn end_unreached_failures(
        &mut self,
        now: Now,
        node: NodeId,
        reached: &BTreeSet<NodeId>,
        out: &mut Vec<Effect>,
    ) {
        let may_connect = self.nodes.view().members.contains_key(&node)
            || self.is_empty(node)
            || self.sought(node).is_some()
            || self.may_return(node);
        if !may_connect || !self.may_survey() || self.is_being_fenced(node) {
            return;
        }
        let connection = ResourceId::from(self.name(node).as_str());
        for member in self.unreached_members(node) {
            if !reached.contains(&member)
                || self.in_flight.of(member, &connection).any(|(key, _)| key.runs_once())
                || !self.remotes.readmit(node, member, now.monotonic)
            {
                continue;
            }
            for action in CONNECTING {
                self.clear_counts(member, &connection, Some(&OperationName::new(action, 0)), out);
            }
            let connects =
                |one: &Element| one.get("operation").is_some_and(|name| CONNECTING.contains(&name));
            match self.last_failure(member, &connection).is_some_and(connects) {
                true if self.router(node) == Some(member) => {
                    self.forget_last_failure(member, &connection, out);
                }
                true => {
                    self.forget_history(now, member, &connection, "plan", out);
                }
                false => {}
            }
            self.planning.discard_pending_plan();
            let reason = format!("{} reaches {connection} again", self.name(member));
            self.want_plan(now, Urgency::Soon, reason);
        }
    }
}
