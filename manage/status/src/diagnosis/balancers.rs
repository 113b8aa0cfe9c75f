//! Problems of load balancers and of their real servers.

use std::collections::BTreeMap;

use cib::Element;
use director::core::Settings;
use director::service::{Server, State};
use pengine::status::{NodeStatus, Status};

use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::services::{self, DIRECTOR_AGENT};
use crate::text;
use crate::time::Time;

/// Returns a problem for each load balancer without a server in use, and for each server that is
/// down and not drained.
pub(super) fn problems(cib: &Element, status: &Status) -> Vec<Problem> {
    let mut directors = services::matching(status, |one| one.agent == DIRECTOR_AGENT);
    directors.retain(|one| one.is_wanted || one.is_active());
    if directors.is_empty() {
        return Vec::new();
    }
    let primitives: BTreeMap<&str, &Element> =
        cib::resources::primitives(cib).filter_map(|one| Some((one.id()?, one))).collect();
    let mut problems = Vec::new();
    for director in directors {
        let parameters = primitives.get(director.id).map(|one| services::director_parameters(one));
        let Some(Ok(settings)) = parameters.as_ref().map(Settings::parse) else { continue };
        // Read only the nodes on which it runs, because a load balancer that was killed can leave
        // its node attributes behind.
        let nodes = status.nodes.iter().filter(|node| node.online && director.is_on(&node.name));
        let used = servers_in_use(&settings);
        let mut is_served = !used.is_empty();
        let mut down = Vec::new();
        for node in nodes {
            let found = down_servers(director.id, &used, node);
            is_served &= found.len() < used.len();
            down.extend(found);
        }
        let since = down.iter().filter_map(|one| one.time).max();
        problems.extend(
            (!is_served).then(|| Problem { time: since, ..unserved(director.id, &settings) }),
        );
        problems.extend(down);
    }
    problems
}

/// Returns the names of the servers that get new clients while they pass their checks.
fn servers_in_use(settings: &Settings) -> Vec<String> {
    let has_weight = |server: &director::core::Server| {
        server.weight > 0
            || settings.virtuals.iter().any(|one| settings.probe(one, server).is_dynamic)
    };
    let used = settings.servers.iter().filter(|one| !one.is_drained && has_weight(one));
    used.map(director::core::Server::name).collect()
}

fn unserved(id: &str, settings: &Settings) -> Problem {
    let drained: Vec<String> =
        settings.servers.iter().filter(|one| one.is_drained).map(|one| one.name()).collect();
    let (all, failing) = (settings.servers.len(), servers_in_use(settings).len());
    let counts = [
        (failing, "down"),
        (drained.len(), "drained"),
        (all - failing - drained.len(), "with weight 0"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    let states =
        Text::join(counts.map(|(count, state)| text!("{count} {state}", count, state)), ", ");
    let effect = match settings.sorry {
        Some(_) => "only its fallback server answers new clients",
        None => "new clients get no answer",
    };
    let message = text!(
        "director {id} has no server in use ({states}), so {effect}",
        id = Text::resource(id),
        states,
        effect
    );
    let remedy = match drained.first().filter(|_| failing == 0) {
        Some(server) => Remedy::run("Enable a server", ["pcs", "director", "enable", id, server]),
        None => Remedy::run("Repair or add a server", ["pcs", "director", "status", id]),
    };
    let subject = Subject::Resource(id.to_owned());
    Problem::new(ProblemKind::NoServerInUse, Severity::Critical, subject, message)
        .with_remedy(remedy)
}

fn down_servers(id: &str, used: &[String], node: &NodeStatus) -> Vec<Problem> {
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
