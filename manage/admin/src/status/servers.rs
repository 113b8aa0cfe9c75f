//! Problems of the real servers behind a load balancer.

use director::core::Settings;
use director::service::{ATTRIBUTE, Server, State};
use model::base_id;
use pcs::director::Director;
use pengine::status::NodeStatus;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;

use super::value::ClusterState;

/// Returns a problem for each server that is down and not drained.
pub(super) fn problems(state: &ClusterState) -> Vec<Problem> {
    let has_servers = |node: &&NodeStatus| {
        node.online && node.attributes.keys().any(|name| name.starts_with(ATTRIBUTE))
    };
    let mut problems = Vec::new();
    for node in state.snapshot.status.nodes.iter().filter(has_servers) {
        // Consider only load balancers that run on this node, because one that was killed can leave
        // its node attributes behind.
        let is_here =
            |director: &&Director| node.running.iter().any(|id| base_id(id) == director.id);
        for director in pcs::director::directors(&state.cib).iter().filter(is_here) {
            problems.extend(of_director(director, node));
        }
    }
    problems
}

fn of_director(director: &Director, node: &NodeStatus) -> Vec<Problem> {
    let Ok(settings) = Settings::parse(&director.parameters) else { return Vec::new() };
    let id = director.id.as_str();
    let used: Vec<String> = settings
        .servers
        .iter()
        .filter(|one| !one.is_drained)
        .map(director::core::Server::name)
        .collect();
    let published = |name: &String| {
        Server::from_value(name, node.attributes.get(&Server::attribute(id, name))?)
    };
    let down: Vec<Server> =
        used.iter().filter_map(published).filter(|one| one.state == State::Down).collect();
    let (severity, rest) = match used.len() - down.len() {
        0 => (Severity::Critical, "no server is left".into()),
        1 => (Severity::Warning, text!("1 of {count} servers is left", count = used.len())),
        left => (
            Severity::Warning,
            text!("{left} of {count} servers are left", left, count = used.len()),
        ),
    };
    let problem = |Server { name, since, why, .. }: Server| {
        let seconds = since.parse().ok().map(jiff::Timestamp::as_second);
        let since = seconds.map_or_else(|| Text::quote(since), Text::time);
        let message = text!(
            "server {name} of director {id} is down since {since}: {why}; {rest}",
            name = Text::server(&name),
            id = Text::resource(id),
            since,
            why = Text::quote(why),
            rest
        );
        let advice = "Repair the service there, then watch it return";
        let remedy = Remedy::run(advice, ["pcs", "director", "status", id]);
        let problem =
            Problem::new(ProblemKind::ServerDown, severity, Subject::Server(name), message);
        Problem {
            time: seconds.map(Time::from_unix_secs),
            reporters: vec![node.name.clone()],
            ..problem.with_remedy(remedy)
        }
    };
    down.into_iter().map(problem).collect()
}
