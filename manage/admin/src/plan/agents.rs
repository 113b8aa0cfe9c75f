//! Checks that nodes have the agents of the resources that a dry run would start on them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crmd::core::graph::{ActionKind, TransitionGraph};
use crmd::core::task::Task;
use model::AgentAction;
use pcs::cluster::protocol::{HostFacts, Request};
use pcs::plan::Stage;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use crate::Host;
use crate::hosts::RemoteHost;

/// The time that a dry run waits for a host to report its agents.
const HOST_TIMEOUT: Duration = Duration::from_secs(2);

/// The IDs of the resources to start, by node and agent.
type Starts = BTreeMap<(String, String), BTreeSet<String>>;

/// Returns a problem for each agent that `step` needs on a node where the agent is known to be
/// missing.
pub(super) fn review(step: &Stage, host: &Host) -> Vec<Problem> {
    if step.actions.is_empty() || !host.endpoint.is_root() {
        return Vec::new();
    }
    let Ok(graph) = TransitionGraph::from_xml(&step.graph) else { return Vec::new() };
    let starts = starts(&graph);
    let missing = missing_agents(host, &starts).unwrap_or_default();
    let problem = |((node, agent), ids): ((String, String), BTreeSet<String>)| {
        let message = text!(
            "{node} does not have the agent {agent}, so {ids} cannot start there",
            node = Text::node(&node),
            agent = Text::quote(agent),
            ids = Text::resources(ids)
        );
        let remedy = Remedy::manual(format!("Install its package on {node}"));
        Problem::new(ProblemKind::AgentMissing, Severity::Warning, Subject::Node(node), message)
            .with_remedy(remedy)
    };
    starts.into_iter().filter(|(key, _)| missing.contains(key)).map(problem).collect()
}

fn starts(graph: &TransitionGraph) -> Starts {
    let mut starts = Starts::new();
    for action in graph.actions.values().filter(|action| action.kind != ActionKind::Pseudo) {
        if let Task::Agent(AgentAction::Start | AgentAction::MigrateFrom) = action.task
            && let (Some(node), Some(resource)) = (&action.node, &action.resource)
        {
            let parts =
                [Some(&*resource.class), resource.provider.as_deref(), Some(&resource.kind)];
            let agent = parts.into_iter().flatten().collect::<Vec<_>>().join(":");
            starts.entry((node.clone(), agent)).or_default().insert(resource.id.clone());
        }
    }
    starts
}

/// Asks each node in `starts`, through its pcsd, which of the needed agents it lacks. Returns pairs
/// of node and agent.
fn missing_agents(host: &Host, starts: &Starts) -> Option<BTreeSet<(String, String)>> {
    if starts.is_empty() {
        return None;
    }
    let (nodes, agents): (BTreeSet<&str>, BTreeSet<&str>) =
        starts.keys().map(|(node, agent)| (node.as_str(), agent.as_str())).unzip();
    let known = host.known_hosts().ok()?.known_hosts.into_iter();
    let known = known.filter(|(name, _)| nodes.contains(name.as_str()));
    let peers: Vec<RemoteHost> = known.map(|(name, host)| RemoteHost { name, host }).collect();
    let fields = vec![("agents", Vec::from_iter(agents).join(" "))];
    let mut missing = BTreeSet::new();
    for (node, body) in host.request_all(&peers, Request::HostFacts, &fields, HOST_TIMEOUT).ok()? {
        let facts = body.ok().and_then(|body| serde_json::from_str::<HostFacts>(&body).ok());
        let agents = facts.into_iter().flat_map(|facts| facts.missing_agents);
        missing.extend(agents.map(|agent| (node.clone(), agent)));
    }
    Some(missing)
}
