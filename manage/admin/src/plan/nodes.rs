//! Simulates stopping, starting and fencing nodes.

use std::collections::BTreeMap;

use cib::Element;
use crmd::simulation;
use status::clock;
use status::facts::seen;
use status::fence_forecast::{FenceFacts, Forecasts, members};
use status::problem::{Problem, ProblemKind, Severity, Subject, Text};
use status::text;
use stonithd::core::Method;

use super::remote_nodes;
use super::requested_fencing::{FenceAction, RequestedFencing};
use crate::fencing::gather_facts;
use crate::votes::{Votes, tie_breaker};
use crate::{Error, Result, Session};

/// A change of the membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeEvent {
    /// The nodes stop their resources and leave.
    Stop,
    Start,
    /// The nodes are lost and must be fenced.
    Fence,
}

/// A selection of nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Nodes {
    /// The cluster node that runs on this host.
    Local,
    All,
    Named(Vec<String>),
}

impl Session {
    /// In a dry run, plans the fencing of a node at an operator's request.
    ///
    /// # Errors
    /// Returns [`Error::UnknownNode`] if the node is not in the configuration.
    pub fn simulate_fencing(&mut self, node: &str, action: FenceAction) -> Result {
        let mut cib = self.cib()?;
        let names = vec![node.to_owned()];
        if remote_nodes::partition(&cib, &names).0.is_empty() {
            self.simulate_node_event(NodeEvent::Fence, &Nodes::Named(names))?;
        } else {
            remote_nodes::simulate_lost(&mut cib, node, false)?;
            self.simulate_event(|before| *before = cib)?;
        }
        if let Some(dry_run) = self.dry_run() {
            dry_run.request_fencing(RequestedFencing { node: node.to_owned(), action });
        }
        Ok(())
    }

    /// In a dry run, adds a node to the copy of the CIB, and marks it as online.
    pub(crate) fn simulate_new_node(&mut self, name: &str, is_arbitrator: bool) -> Result {
        self.simulate_event(|cib| {
            let known = configured(cib);
            let id = known.get(name).cloned().unwrap_or_else(|| {
                let highest = known.values().filter_map(|id| id.parse::<u32>().ok()).max();
                let id = (u64::from(highest.unwrap_or_default()) + 1).to_string();
                let node = Element::new("node").with("id", id.as_str()).with("uname", name);
                cib.child_or_insert("configuration").child_or_insert("nodes").push(node);
                id
            });
            let state = simulation::node_state(cib, name, Some(&id));
            apply(NodeEvent::Start, state);
            if is_arbitrator {
                state.set(pengine::ARBITRATOR_MARK, "true");
            }
        })
    }

    /// In a dry run, applies a change of the membership to the copy of the CIB.
    ///
    /// # Errors
    /// Returns [`Error::UnknownNode`] if a node is not in the configuration.
    pub fn simulate_node_event(&mut self, event: NodeEvent, nodes: &Nodes) -> Result {
        let cib = self.cib()?;
        let names = match nodes {
            Nodes::Local => vec![self.local_node()?],
            Nodes::All => configured(&cib).into_keys().collect(),
            Nodes::Named(names) => names.clone(),
        };
        if let Some(name) = remote_nodes::partition(&cib, &names).0.pop() {
            return Err(Error::RemoteNode(name));
        }
        let ids = ids_of(&cib, &names)?;
        let stays = |name: &str, is_member: bool| match event {
            NodeEvent::Start => is_member || ids.contains_key(name),
            NodeEvent::Stop | NodeEvent::Fence => is_member && !ids.contains_key(name),
        };
        let status = seen(&cib).status;
        let info = if self.is_live() { Some(self.cluster()?.info()?) } else { None };
        let mut votes = match &info {
            Some(info) => Votes::of_cluster(info, &tie_breaker(self.host()), stays),
            None => Votes::of_status(&status, stays),
        };
        if let Some(info) = info.as_ref().filter(|_| event == NodeEvent::Stop) {
            votes = votes.after_orderly_stop(info);
        }
        let mut problems = Vec::from_iter(quorum_loss(votes).filter(|_| status.quorate));
        let all = members(&status);
        let rest: Vec<String> = all.iter().filter(|name| stays(name, true)).cloned().collect();
        let gather = |targets: &[String]| match &info {
            Some(info) => gather_facts(self.host(), info, &cib, targets),
            None => Ok(FenceFacts::default()),
        };
        match event {
            _ if self.is_filtered() => {}
            NodeEvent::Stop if status.fencing && rest.len() > 1 && has_restricted_device(&cib) => {
                let facts = gather(&rest)?;
                problems.extend(newly_unfenceable(
                    &Forecasts::new(&cib, &status, &facts),
                    &all,
                    &rest,
                ));
            }
            NodeEvent::Stop | NodeEvent::Start | NodeEvent::Fence => {}
        }
        self.simulate_event(|cib| {
            for (name, id) in &ids {
                apply(event, simulation::node_state(cib, name, Some(id)));
            }
            // Nodes that stop together keep their quorum until their resources have stopped.
            if event != NodeEvent::Stop || !rest.is_empty() {
                set_quorum(cib, votes);
            }
        })?;
        if let Some(dry_run) = self.dry_run() {
            if event == NodeEvent::Stop {
                dry_run.expect_shutdowns(names);
            }
            match votes.stall() {
                Some(stall) if event == NodeEvent::Fence => dry_run.stall(stall),
                stall => problems.extend(stall),
            }
            problems.into_iter().for_each(|problem| dry_run.report(problem));
        }
        Ok(())
    }
}

/// Marks nodes as online.
pub(crate) fn simulate_online(cib: &mut Element, nodes: &[String]) -> Result {
    let (remote, nodes) = remote_nodes::partition(cib, nodes);
    remote.iter().for_each(|name| remote_nodes::simulate_online(cib, name));
    for (name, id) in ids_of(cib, &nodes)? {
        simulation::set_up(simulation::node_state(cib, &name, Some(&id)));
    }
    Ok(())
}

/// Marks nodes as lost, and as fenced if `is_fenced` accepts their name.
pub(crate) fn simulate_lost(
    cib: &mut Element,
    nodes: &[String],
    is_fenced: impl Fn(&str) -> bool,
) -> Result {
    crate::replicas::mark_reconnecting(cib, nodes);
    for host in nodes.iter().filter(|name| is_fenced(name)) {
        remote_nodes::end_guests_of(cib, host);
    }
    let (remote, nodes) = remote_nodes::partition(cib, nodes);
    for name in remote {
        remote_nodes::simulate_lost(cib, &name, is_fenced(&name))?;
    }
    for (name, id) in ids_of(cib, &nodes)? {
        let state = simulation::node_state(cib, &name, Some(&id));
        if is_fenced(&name) {
            simulation::set_down(state);
            state.retain_children(|_| false);
        } else {
            apply(NodeEvent::Fence, state);
        }
    }
    Ok(())
}

fn apply(event: NodeEvent, state: &mut Element) {
    match event {
        NodeEvent::Stop => {
            let attributes = state.child_or_insert("transient_attributes");
            let set = attributes.child_or_insert("instance_attributes");
            set.retain_children(|pair| pair.get("name") != Some("shutdown"));
            let pair =
                Element::new("nvpair").with("id", "pcs-plan-shutdown").with("name", "shutdown");
            set.push(pair.with("value", clock::scheduler().0.secs().to_string()));
        }
        NodeEvent::Start => {
            if state.get("join") != Some("member") {
                // A freshly started node has no operation history or attributes.
                state.retain_children(|_| false);
            }
            simulation::set_up(state);
        }
        NodeEvent::Fence => {
            simulation::set_down(state);
            state.set("expected", "member");
        }
    }
}

pub(crate) fn set_quorum(cib: &mut Element, votes: Votes) {
    cib.set("have-quorum", if votes.is_quorate() { "1" } else { "0" });
}

fn quorum_loss(votes: Votes) -> Option<Problem> {
    let Votes { total, expected, needed, .. } = votes;
    (!votes.is_quorate() && total > 0).then(|| {
        let message = text!(
            "the remaining nodes have no quorum: {total} of {expected} votes, {needed} are needed",
            total,
            expected,
            needed
        );
        Problem::new(ProblemKind::QuorumLoss, Severity::Critical, Subject::Cluster, message)
    })
}

/// Returns `true` if any fence device is banned from a node or has node-specific parameters.
fn has_restricted_device(cib: &Element) -> bool {
    let devices = pengine::fence_devices(cib, clock::scheduler().0);
    devices.iter().any(|one| !one.forbidden_on.is_empty() || !one.parameters_by_node.is_empty())
}

/// Returns a problem for each remaining node that the current members (`all`) can fence but the
/// remaining members (`rest`) cannot.
fn newly_unfenceable(forecasts: &Forecasts<'_>, all: &[String], rest: &[String]) -> Vec<Problem> {
    let problem = |node: &String| {
        let reason_among = |members| match forecasts.method(node, members, true) {
            Method::Impossible(reason) => Some(reason),
            Method::Devices(_) | Method::Watchdog => None,
        };
        let reason = reason_among(rest).filter(|_| reason_among(all).is_none())?;
        let message = text!(
            "afterwards {node} cannot be fenced: {reason}",
            node = Text::node(node),
            reason = Text::quote(reason)
        );
        let subject = Subject::Node(node.clone());
        Some(Problem::new(ProblemKind::NodeUnfenceable, Severity::Warning, subject, message))
    };
    rest.iter().filter_map(problem).collect()
}

/// Returns the IDs of all configured nodes, by name.
fn configured(cib: &Element) -> BTreeMap<String, String> {
    let nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    nodes.filter_map(|node| Some((node.get("uname")?.to_owned(), node.id()?.to_owned()))).collect()
}

fn ids_of(cib: &Element, names: &[String]) -> Result<BTreeMap<String, String>> {
    let known = configured(cib);
    let entry = |name: &String| match known.get(name) {
        Some(id) => Ok((name.clone(), id.clone())),
        None => Err(Error::UnknownNode(name.clone())),
    };
    names.iter().map(entry).collect()
}
