//! Simulates `ocf:pacemaker:remote`, the agent that has the node daemon connect to a remote node.

use std::sync::Arc;

use model::remote::{Connection, Endpoint, LinkError, PORT, Request, Response};
use model::{AgentAction, NodeId, NodeName, Operation};
use node::core::{Input, RemoteInput};

use crate::state::remotes::RemoteEvent;
use crate::world::{SimEvent, World};

/// The shortest and the longest pause between two attempts to connect.
const PAUSE_MS: (u64, u64) = (50, 1_000);

/// The part of the timeout that the agent leaves for reporting a failure.
const REPORT_MS: u64 = 3_000;

/// Returns `true` if an operation needs a response of the node daemon.
pub(crate) fn asks_daemon(operation: &Operation) -> bool {
    use AgentAction::{MigrateFrom, Start, Stop};
    model::remote::is_connection(&operation.agent)
        && matches!(operation.action, Start | MigrateFrom | Stop)
}

fn endpoint(operation: &Operation) -> Endpoint {
    let host = operation.parameters.get("addr").cloned();
    let port = operation.parameters.get("port").and_then(|port| port.parse().ok());
    Endpoint {
        host: host.unwrap_or_else(|| operation.resource.to_string()),
        port: port.unwrap_or(PORT),
    }
}

impl World {
    /// Runs an agent that asks the node daemon, which it does for the first time after `after_ms`.
    pub(crate) fn run_connection_agent(&mut self, node: NodeId, process: u64, after_ms: u64) {
        let Some(operation) = self.operation_of(node, process) else { return };
        let limit_ms = operation.timeout_ms - REPORT_MS.min(operation.timeout_ms / 2);
        self.after(after_ms, SimEvent::Remote(RemoteEvent::AgentAsks { node, process }));
        self.after(limit_ms, SimEvent::Remote(RemoteEvent::AgentGivesUp { node, process }));
    }

    fn operation_of(&mut self, node: NodeId, process: u64) -> Option<Arc<Operation>> {
        self.host(node).processes.get(&process).map(|one| Arc::clone(&one.operation))
    }

    pub(crate) fn connection_agent_asks(&mut self, node: NodeId, process: u64) {
        let Some(operation) = self.operation_of(node, process) else { return };
        let name = NodeName::from(operation.resource.as_str());
        let request = if operation.action == AgentAction::Stop {
            self.host(node).connections.remove(&name);
            Request::Disconnect { name }
        } else {
            Request::Connect { endpoint: endpoint(&operation), name }
        };
        self.remotes.asking.insert(process, node);
        let Some(life) = self.host(node).core.as_ref().map(|daemon| daemon.life) else {
            return self.fail_requests_to(node);
        };
        let input = Box::new(Input::Remote(RemoteInput::Request { id: process, request }));
        self.after(1, SimEvent::Input { node, life, input });
    }

    /// Tells the agents that wait for the node daemon on `node` that it does not run.
    pub(crate) fn fail_requests_to(&mut self, node: NodeId) {
        let waiting = self.remotes.asking.iter().filter(|(_, host)| **host == node);
        for process in waiting.map(|(process, _)| *process).collect::<Vec<_>>() {
            let error = LinkError::Unreachable("the node daemon does not respond".to_owned());
            self.connection_agent_hears(process, Response::Failed(error));
        }
    }

    pub(crate) fn connection_agent_hears(&mut self, process: u64, response: Response) {
        let Some(node) = self.remotes.asking.remove(&process) else { return };
        let Some(operation) = self.operation_of(node, process) else { return };
        let name = NodeName::from(operation.resource.as_str());
        self.note(|| format!("n{node} agent of {name} hears {response:?}"));
        match response {
            _ if operation.action == AgentAction::Stop => {
                self.end_connection_agent(node, process, 0)
            }
            Response::Connected(session) => {
                let connection = Connection { endpoint: endpoint(&operation), session };
                self.host(node).connections.insert(name, connection);
                self.end_connection_agent(node, process, 0);
            }
            Response::Failed(LinkError::Rejected(_)) => self.end_connection_agent(node, process, 2),
            Response::GaveUp(_) => self.end_connection_agent(node, process, 1),
            Response::Failed(_) | Response::Disconnected => {
                let now = self.now;
                let began = self.host(node).processes.get(&process).map_or(now, |one| one.began);
                let pause = (now - began).clamp(PAUSE_MS.0, PAUSE_MS.1);
                self.after(pause, SimEvent::Remote(RemoteEvent::AgentAsks { node, process }));
            }
        }
    }

    pub(crate) fn connection_agent_gives_up(&mut self, node: NodeId, process: u64) {
        self.remotes.asking.remove(&process);
        if let Some(operation) = self.operation_of(node, process) {
            let fails = operation.action != AgentAction::Stop;
            self.end_connection_agent(node, process, fails.into());
        }
    }

    fn end_connection_agent(&mut self, node: NodeId, number: u64, rc: i32) {
        if let Some(process) = self.host(node).processes.get_mut(&number) {
            process.outcome.rc = rc;
        }
        self.agent_ends(node, number);
    }

    /// Returns the inputs that tell a new node daemon which connection resources are started.
    pub(crate) fn restored_connections(&mut self, node: NodeId) -> Vec<Input> {
        let started = self.host(node).connections.clone().into_iter();
        started
            .map(|(name, connection)| Input::Remote(RemoteInput::Restore { name, connection }))
            .collect()
    }
}
