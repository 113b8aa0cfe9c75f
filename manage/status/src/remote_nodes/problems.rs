//! Describes why a remote node is not online, and how to bring it back.

use super::{ConnectionFailure, Obstacle, RemoteKind, RemoteNode, RemoteState};
use crate::names::some_resources;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;

impl RemoteNode {
    /// Returns the problem of a node that is not online, or that some cluster nodes cannot reach.
    ///
    /// An awaited node has none, because the controller reports its wait. If the resource that
    /// contains a node does not run, that resource has the problem.
    pub fn problem(&self) -> Option<Problem> {
        use ProblemKind::{NodeFenced, NodeJoining, NodeLost, NodeStopped, NodeUnreachable};
        let name = self.name.as_str();
        let at = |word: &'static str| {
            self.since
                .map(|at| text!(" {word} {time}", word, time = Text::time(at.unix_secs())))
                .unwrap_or_default()
        };
        let (kind, severity, state) = match self.state {
            RemoteState::Online => return self.partial_reach(),
            RemoteState::Leaving | RemoteState::Awaited => return None,
            RemoteState::Disabled | RemoteState::Offline if self.kind != RemoteKind::Remote => {
                return None;
            }
            RemoteState::Unclean
            | RemoteState::Unreachable
            | RemoteState::Stopped
            | RemoteState::Offline
                if self.obstacle == Some(Obstacle::NoQuorum) =>
            {
                let state = "has no connection to this partition, which has no quorum".into();
                (NodeUnreachable, Severity::Warning, state)
            }
            RemoteState::Unclean => {
                let is_idle = self.running.is_empty();
                let state = match self.obstacle {
                    Some(Obstacle::Operator) => {
                        "may run resources, and the cluster does not fence it"
                    }
                    _ => "must be fenced",
                };
                (
                    NodeLost,
                    if is_idle { Severity::Warning } else { Severity::Critical },
                    state.into(),
                )
            }
            RemoteState::Fenced => {
                (NodeFenced, Severity::Warning, text!("was fenced{time}", time = at("at")))
            }
            RemoteState::Unreachable => (
                NodeUnreachable,
                Severity::Warning,
                text!("has no connection{time}", time = at("since")),
            ),
            RemoteState::Stopped => {
                (NodeStopped, Severity::Notice, text!("was stopped{time}", time = at("at")))
            }
            RemoteState::Disabled => {
                (NodeStopped, Severity::Notice, "is offline: its connection is disabled".into())
            }
            RemoteState::Offline if self.connecting_node.is_some() => {
                (NodeJoining, Severity::Notice, "is not connected yet".into())
            }
            RemoteState::Offline => {
                let state = "is offline: its connection does not run".into();
                (NodeUnreachable, Severity::Warning, state)
            }
        };
        let mut parts = vec![text!(
            "{kind} node {name} {state}",
            kind = self.kind.name(),
            name = Text::node(name),
            state
        )];
        parts.extend(self.failure.as_ref().map(ConnectionFailure::describe));
        parts.extend(
            self.connecting_node
                .as_ref()
                .map(|node| text!("{node} tries to connect", node = Text::node(node))),
        );
        if kind == NodeLost && !self.running.is_empty() {
            let verb = if self.running.len() == 1 { "waits" } else { "wait" };
            let is_manual = self.obstacle == Some(Obstacle::Operator);
            parts.push(text!(
                "{ids} {verb} for {event}",
                ids = some_resources(&self.running),
                verb,
                event = if is_manual { "it" } else { "its fencing" }
            ));
        }
        let problem =
            Problem::new(kind, severity, Subject::Node(name.into()), Text::join(parts, "; "));
        let time = self.since.or_else(|| self.failure.as_ref()?.time);
        Some(Problem { time, remedy: self.remedy(), ..problem })
    }

    /// Returns the problem of an online node that some cluster nodes cannot reach.
    fn partial_reach(&self) -> Option<Problem> {
        if self.unreachable_from.is_empty() {
            return None;
        }
        let (name, nodes) = (self.name.as_str(), Text::nodes(&self.unreachable_from));
        let message = text!(
            "remote node {name} cannot be reached from {nodes}, so its connection avoids {nodes}",
            name = Text::node(name),
            nodes
        );
        let (kind, subject) = (ProblemKind::PartialConnectivity, Subject::Node(name.into()));
        let port = self.port.unwrap_or(model::remote::PORT);
        let remedy = Remedy::manual(format!("Check the network to TCP port {port} of {name}"));
        let problem = Problem::new(kind, Severity::Warning, subject, message);
        Some(Problem { remedy: Some(remedy), ..problem })
    }

    /// Returns the action that brings the node online, if it needs one.
    pub fn remedy(&self) -> Option<Remedy> {
        let name = self.name.as_str();
        let resource = self.resource.as_deref().unwrap_or(name);
        let explain = || {
            let advice = format!("See why {resource} does not run");
            Remedy::run(advice, ["pcs", "resource", "explain", resource])
        };
        let advice = match self.state {
            RemoteState::Unclean
                if matches!(self.obstacle, Some(Obstacle::FencingBlocked | Obstacle::Operator)) =>
            {
                return Some(Remedy::confirm_off(name));
            }
            RemoteState::Online
            | RemoteState::Leaving
            | RemoteState::Awaited
            | RemoteState::Unclean => return None,
            RemoteState::Disabled => {
                return Some(Remedy::run("Enable it", ["pcs", "resource", "enable", resource]));
            }
            // The problem of the quorum has the remedy.
            _ if self.obstacle == Some(Obstacle::NoQuorum) => return None,
            RemoteState::Offline if self.connecting_node.is_none() => return Some(explain()),
            // No node has tried to connect, so the connection was stopped, and not the service.
            RemoteState::Stopped if self.connecting_node.is_none() && self.failure.is_none() => {
                return Some(explain());
            }
            _ if self.failure.as_ref().is_some_and(|one| one.is_rejected) => "Correct that",
            RemoteState::Fenced => "Check that it boots and starts pacemaker_remote.service",
            RemoteState::Stopped => "Start pacemaker_remote.service there",
            _ if self.kind == RemoteKind::Remote => {
                "Check its power, its network and pacemaker_remote.service"
            }
            _ => "Check its network, and that pacemaker-remoted runs in it",
        };
        Some(match self.connecting_node {
            Some(_) => Remedy::manual(advice),
            None => Remedy::run(
                format!("{advice}, then connect again"),
                ["pcs", "resource", "cleanup", resource],
            ),
        })
    }
}

impl ConnectionFailure {
    /// Describes the failure, such as `ser1 cannot connect: port 3121 of ser4 is closed`.
    pub fn describe(&self) -> Text {
        let event = if self.was_connected { "has lost the connection" } else { "cannot connect" };
        text!(
            "{node} {event}: {reason}",
            node = Text::node(&self.node),
            event,
            reason = Text::quote(&self.reason)
        )
    }
}
