//! Problems of nodes whose health attributes keep resources away.

use cib::Element;
use model::Score;
use pengine::status::{NodeKind, NodeStatus, Status};

use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::remedies::value;
use crate::text;

/// Returns a problem for each online node with a negative health score.
pub(super) fn problems(cib: &Element, status: &Status) -> Vec<Problem> {
    let online =
        || status.nodes.iter().filter(|node| node.online && node.kind != NodeKind::Arbitrator);
    let is_outage = online().all(|node| node.health_score.forbids() || node.standby);
    let severity = if is_outage { Severity::Critical } else { Severity::Warning };
    let unhealthy = online().filter(|node| node.health_score < Score::ZERO);
    unhealthy.filter_map(|node| problem(cib, node, severity)).collect()
}

fn problem(cib: &Element, node: &NodeStatus, severity: Severity) -> Option<Problem> {
    let NodeStatus { name, health_score: score, .. } = node;
    let attributes = node.attributes.iter().filter(|(key, _)| key.starts_with("#health"));
    let mut bad: Vec<(&String, &String)> = attributes.filter(|(_, text)| is_bad(text)).collect();
    bad.sort_by_key(|(_, text)| text.eq_ignore_ascii_case("yellow"));
    let (worst, _) = *bad.first()?;
    let values = Text::list(bad.iter().map(|(key, text)| Text::quote(format!("{key} is {text}"))));
    let effect = match score.forbids() {
        true => "runs no resources except those with allow-unhealthy-nodes".into(),
        false => text!(
            "runs only resources whose scores outweigh its health score of {score}",
            score = Text::quote(score)
        ),
    };
    let message = text!(
        "{name} is unhealthy: {values}, so it {effect}",
        name = Text::node(name),
        values,
        effect
    );
    let advice = format!("Repair what {worst} reports. If no agent then resets it, do so yourself");
    let remedy = match is_transient(cib, name, worst) {
        true => Remedy::run(advice, ["attrd_updater", "-N", name, "-n", worst, "-U", "green"]),
        false => Remedy::run(advice, ["pcs", "node", "attribute", name, &format!("{worst}=green")]),
    };
    let subject = Subject::Node(name.clone());
    Some(Problem::new(ProblemKind::NodeUnhealthy, severity, subject, message).with_remedy(remedy))
}

fn is_bad(text: &str) -> bool {
    ["red", "yellow"].iter().any(|color| text.eq_ignore_ascii_case(color))
        || text.parse::<Score>().is_ok_and(|score| score < Score::ZERO)
}

fn is_transient(cib: &Element, node: &str, attribute: &str) -> bool {
    let states = cib.child("status").into_iter().flat_map(Element::children);
    let own = states.filter(|state| state.get("uname") == Some(node));
    own.filter_map(|state| state.child("transient_attributes"))
        .any(|attributes| value(attributes, attribute).is_some())
}
