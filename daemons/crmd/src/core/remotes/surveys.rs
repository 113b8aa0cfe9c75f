//! Gives the connection to a remote node to a member that reaches it, before the node counts as lost.
//!
//! If a link has failed, or a member takes long to connect, the DC has all members visit the remote
//! node. That is a *survey*. If one of them reaches the node, those that do not are listed in its
//! [`pengine::UNREACHABLE_FROM_ATTRIBUTE`], and the scheduler avoids them. Further surveys take each
//! member off the list once it reaches the node again.
//!
//! - The DC stops a connection whose link has failed, and records no failure. The remote node is
//!   then in the same state as after the loss of its router.
//! - A listed member gives up a start at its first failed attempt. [`super::unreached`] forgets that
//!   failure, and ends the failures that are recorded.
//! - `dc-deadtime` does not run while another member waits for its attempt.
//!
//! The search ends. Each member has one attempt until the remote node responds to the DC again, and
//! each attempt has the timeout of its operation. A member that keeps losing links although its
//! visits succeed stays listed for a while. `state/reach.rs` has the rules.
//!
//! Once a plan fences the node, only [`super::returns`] can spare it.
//!
//! The connection to a guest belongs on its host, so guests have no surveys. A replica of a bundle has
//! them if its link has failed. A stop of its connection would restart it, so the scheduler migrates
//! the connection. The replica is lost if that has not begun by the end of the next survey.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::journal::Reason;
use model::{AgentAction, NodeId, NodeName, ResourceId, Safeguard};
use pengine::UNREACHABLE_FROM_ATTRIBUTE;

use super::facts::Facts;
use super::interface::{Request, Step, Survey};
use super::state::{ReachFacts, Remote, Remotes, Trouble, Verdict};
use crate::core::cluster::Cluster;
use crate::core::histories::{history, is_active, newest, show_success};
use crate::core::interface::{Duty, Now};
use crate::core::link::LinkState;
use crate::core::state::Urgency;
use crate::core::status::node_of;

impl Remotes {
    /// Takes the connection from a router whose link has failed although the node is reachable.
    pub(super) fn replace_router(
        &mut self,
        cluster: Cluster<'_>,
        node: NodeId,
        router: NodeId,
        out: &mut Vec<Request>,
    ) {
        let Some(remote) = self.get(node) else { return };
        let connection = ResourceId::from(remote.name().as_str());
        if remote.container().is_none() {
            out.push(Request::Stop { router, connection });
        } else if self.note_attempt(node, router) {
            let reason = Reason::CannotReach(cluster.cluster_node_name(router), connection);
            out.push(Request::Plan(Urgency::Now, reason));
        }
    }

    /// Begins the surveys that are due, and lets `dc-deadtime` begin again for the next router.
    pub(super) fn follow_search(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        let facts = Facts::new(cluster, self);
        if !facts.may_survey() {
            return;
        }
        let is_over = facts.is_search_over(node);
        let has_list = cluster.attributes.get(node, UNREACHABLE_FROM_ATTRIBUTE).is_some();
        if is_over && has_list {
            facts.list_cut_off(node, &BTreeSet::new(), out);
        }
        let fencing_fails = facts.may_return(node);
        let reach = ReachFacts {
            trouble: facts.trouble(node),
            responds: cluster.members.is_responsive(node),
            is_watched: (!is_over && (has_list || fencing_fails))
                || !facts.unreached_members(node).is_empty(),
            fencing_fails,
        };
        let name = facts.name(node);
        if is_over {
            self.end_search(node);
        }
        let step = self.follow_reach(node, now.monotonic, reach);
        if step.begins_survey {
            out.push(Request::Survey(node));
        }
        if let Some(router) = step.replaced {
            let reason = Reason::CouldNotReach(cluster.cluster_node_name(router), name);
            out.push(Request::Plan(Urgency::Soon, reason));
        }
    }

    /// Handles the result of a survey. The failures that it ends are withdrawn before it is judged.
    pub(super) fn surveyed(
        &mut self,
        cluster: Cluster<'_>,
        mut survey: Survey,
        out: &mut Vec<Request>,
    ) {
        survey.reached.retain(|member| cluster.members.is_responsive(*member));
        self.note_misses(survey.node, &survey.missed);
        Facts::new(cluster, self).end_unreached_failures(survey.node, &survey.reached, out);
        out.push(Step::JudgeSurvey(survey).into());
    }

    /// Updates the list of the members that are cut off from a node, and acts on the verdict.
    pub(super) fn judge_survey(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        survey: Survey,
        out: &mut Vec<Request>,
    ) {
        let Survey { node, mut reached, missed } = survey;
        let facts = Facts::new(cluster, self);
        let (before, trouble) = (facts.cut_off_members(node), facts.trouble(node));
        if !self.conclude_survey(node, now.monotonic, trouble, &reached) {
            return;
        }
        let facts = Facts::new(cluster, self);
        let Some(remote) = self.get(node).filter(|_| !facts.is_search_over(node)) else { return };
        let reach = remote.reach();
        let mut listed = before.clone();
        listed.retain(|member| missed.contains(member) || !reach.trusts(*member));
        reached.retain(|member| reach.trusts(*member));
        match reach.case() {
            Some((Trouble::LinkFailed(router), Verdict::Reachable)) => {
                listed.extend(missed);
                listed.extend(reached.iter().any(|member| *member != router).then_some(router));
            }
            Some((Trouble::Connecting(_), Verdict::Reachable)) => listed.extend(missed),
            Some((Trouble::LinkFailed(_), Verdict::Lost))
                if remote.connection().awaits_departure() =>
            {
                let reason = facts.link_failure(node, remote);
                self.journal_departure(node, false, reason, out);
            }
            None if !reached.is_empty()
                && facts.may_return(node)
                && !cluster.is_being_fenced(node) =>
            {
                listed.extend(missed);
                self.search_anew(cluster, node, out);
            }
            Some((_, Verdict::Lost | Verdict::Pending)) | None => {}
        }
        let facts = Facts::new(cluster, self);
        facts.list_cut_off(node, &listed, out);
        for member in before.difference(&listed) {
            let reason = Reason::MayConnect(facts.name(*member), facts.name(node));
            out.push(Request::Plan(Urgency::Soon, reason));
        }
    }
}

impl Facts<'_> {
    /// Returns `true` if the DC has found that `member` cannot reach the remote node `name`.
    pub(in crate::core) fn is_unreachable_from(&self, name: &str, member: NodeId) -> bool {
        self.remotes.id(name).is_some_and(|node| self.cut_off_members(node).contains(&member))
    }

    /// Returns the node on which the container of the guest or replica `name` is active.
    pub(in crate::core) fn host_of_guest(&self, name: &str) -> Option<NodeName> {
        let container = self.remotes.get(self.remotes.id(name)?)?.container()?;
        let mut nodes = self.status().children().filter_map(node_of);
        let host = nodes.find(|node| is_active(self.status(), *node, container.as_str()))?;
        Some(self.name(host))
    }

    /// Returns the members that are listed as unable to reach a remote node.
    pub(super) fn cut_off_members(&self, node: NodeId) -> BTreeSet<NodeId> {
        let names = self.attributes.get(node, UNREACHABLE_FROM_ATTRIBUTE).unwrap_or_default();
        names.split_whitespace().filter_map(|name| self.member_named(name)).collect()
    }

    fn list_cut_off(&self, node: NodeId, members: &BTreeSet<NodeId>, out: &mut Vec<Request>) {
        let names: Vec<String> = members.iter().map(|one| self.name(*one).to_string()).collect();
        let value = (!names.is_empty()).then(|| names.join(" "));
        out.push(Request::SetAttribute {
            node,
            name: UNREACHABLE_FROM_ATTRIBUTE.to_owned(),
            value,
        });
    }

    pub(super) fn may_survey(&self) -> bool {
        (self.duty() == Duty::Dc || self.ignores_missing_quorum())
            && Safeguard::RouterAsksMajority.is_enabled()
    }

    /// Returns a remote node that has no connection, if a new one can still spare it its fencing.
    pub(super) fn sought(&self, node: NodeId) -> Option<&Remote> {
        self.remotes.get(node).filter(|remote| {
            !self.nodes.view().members.contains_key(&node)
                && self.may_survey()
                && !remote.absence().is_overdue()
                && !remote.absence().is_unclean()
                && !self.is_being_fenced(node)
                && !self.is_empty(node)
        })
    }

    /// Returns `true` if a node has no connection and needs none, because it runs nothing.
    fn is_search_over(&self, node: NodeId) -> bool {
        !self.nodes.view().members.contains_key(&node) && self.is_empty(node)
    }

    fn trouble(&self, node: NodeId) -> Option<Trouble> {
        let remote = self.sought(node)?;
        let resource = ResourceId::from(remote.name().as_str());
        let connects = |member: &NodeId| {
            let mut operations = self.in_flight.of(*member, &resource);
            operations.any(|(key, one)| key.is(&AgentAction::Start) && !one.is_held())
        };
        if let Some(router) = self.nodes.cluster_view().members.keys().copied().find(connects) {
            let is_awaited = remote.container().is_none() && self.is_missing(node);
            return is_awaited.then_some(Trouble::Connecting(router));
        }
        let route =
            remote.route().filter(|one| !remote.connection().predates_fencing(&one.link))?;
        let has_failed = matches!(route.link.state, LinkState::Failed(_))
            && remote.container().is_none_or(|id| !self.hosts_any_resource(id));
        has_failed.then_some(Trouble::LinkFailed(route.router))
    }

    /// Returns whether a remote node whose link no longer counts is lost.
    pub(super) fn verdict(&self, node: NodeId) -> Verdict {
        let Some(trouble @ Trouble::LinkFailed(_)) = self.trouble(node) else {
            return Verdict::Lost;
        };
        let case = self.remotes.get(node).and_then(|remote| remote.reach().case());
        case.filter(|(known, _)| *known == trouble).map_or(Verdict::Pending, |(_, verdict)| verdict)
    }

    /// Shows a connection as stopped where its start has failed, while other members get their attempt
    /// and once one has succeeded. The scheduler would fence the remote node for that failure.
    pub(super) fn hide_failed_starts(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.listed().filter(|(_, one)| one.container().is_none()) {
            let is_spared = match self.nodes.view().members.contains_key(&node) {
                true => self.may_survey() && !remote.absence().is_unclean(),
                false => self.sought(node).is_some() && self.is_missing(node),
            };
            let (resource, router) = (remote.name().as_str(), self.router(node));
            let members = self.nodes.cluster_view().members.keys().copied();
            for member in members.filter(|member| is_spared && Some(*member) != router) {
                let last = history(section, member, resource).and_then(|all| newest(all, |_| true));
                let has_failed = last.is_some_and(|last| {
                    last.get("operation") == Some("start") && last.get("rc-code") != Some("0")
                });
                if has_failed {
                    let uuid = &self.identity.uuid;
                    show_success(Arc::make_mut(section), member, resource, "stop", uuid);
                }
            }
        }
    }
}
