//! The XML output of `crm_simulate`, in Pacemaker's schema.

use cib::Element;
use pengine::status::Status;
use pengine::{ListingLine, PlannedAction, ScoreLine, UtilizationLine};
use status::facts::HistoryFilter;
use status::scope::Scope;
use status::{monitor_text, status_xml};

use super::frame;
use crmd::simulation::Step;

/// Returns the cluster status as an element called `name`.
pub(crate) fn status(
    name: &str,
    cib: &Element,
    status: &Status,
    attributes: bool,
    fail_counts: bool,
) -> Element {
    let mut all = Element::new(name)
        .with_child(status_xml::nodes(status, status.nodes.iter(), None))
        .with_child(status_xml::resources(status, Scope::default()));
    if attributes && let Some(attributes) = status_xml::attributes(cib, status.nodes.iter()) {
        all.push(attributes);
    }
    if fail_counts {
        let shown = HistoryFilter { failed_only: true, ..HistoryFilter::default() };
        status_xml::history(cib, status, &shown).into_iter().for_each(|history| all.push(history));
        let failed = monitor_text::failures(status, Scope::default());
        status_xml::failures(&failed).into_iter().for_each(|failures| all.push(failures));
    }
    all
}

/// Converts the score and utilization lines to XML, keeping their order.
pub(crate) fn scores(lines: &[ListingLine<'_>], scores: bool, utilization: bool) -> Element {
    let all = Element::new(match (scores, utilization) {
        (true, true) => "allocations_utilizations",
        (false, true) => "utilizations",
        (_, false) => "allocations",
    });
    let items = lines.iter().map(|line| match line {
        ListingLine::Score(line) => score(line),
        ListingLine::Utilization(line) => capacity(line),
    });
    items.fold(all, Element::with_child)
}

fn score(line: &ScoreLine) -> Element {
    match line {
        ScoreLine::Allocation { step, resource, node, score } => Element::new("node_weight")
            .with("function", *step)
            .with("node", node.as_str())
            .with("score", score.to_string())
            .with("id", resource.as_str()),
        ScoreLine::Promotion { resource, node, score } => {
            let element = Element::new("promotion_score")
                .with("id", resource.as_str())
                .with("score", score.to_string());
            node.iter().fold(element, |element, node| element.with("node", node.as_str()))
        }
    }
}

fn capacity(line: &UtilizationLine) -> Element {
    let node = line.node.as_str();
    let element = match &line.resource {
        Some(resource) => Element::new("utilization")
            .with("resource", resource.as_str())
            .with("node", node)
            .with("function", line.step),
        None => Element::new("capacity").with("node", node).with("comment", line.step),
    };
    let amounts =
        line.amounts.iter().map(|(name, amount)| frame::with_text(name, &amount.to_string()));
    amounts.fold(element, Element::with_child)
}

/// Returns the `<actions>` element with the transition summary.
pub(crate) fn actions(planned: &[PlannedAction]) -> Element {
    planned.iter().fold(Element::new("actions"), |all, action| all.with_child(self::action(action)))
}

fn action(planned: &PlannedAction) -> Element {
    let optional = |mut element: Element, pairs: &[(&str, Option<&str>)]| {
        for (name, value) in pairs {
            if let Some(value) = value {
                element.set(name, *value);
            }
        }
        element
    };
    let reason = planned.reason.as_deref();
    if planned.is_fencing() {
        let element = Element::new("node_action")
            .with("task", planned.verb.as_str())
            .with("node", planned.subject.as_str());
        return optional(element, &[("reason", reason)]);
    }
    let (role, next) = (planned.role.as_deref(), planned.next_role.as_deref());
    let element = Element::new("rsc_action")
        .with("action", planned.verb.to_lowercase())
        .with("resource", planned.subject.as_str());
    let blocked = planned.blocked.then_some("true");
    let element = match (planned.source.as_deref(), planned.destination.as_deref()) {
        (None, to) if role.is_some() => {
            optional(element, &[("role", role), ("next-role", next), ("dest", to)])
        }
        (None, node) | (node, None) => optional(element, &[("role", role), ("node", node)]),
        (from, to) if from == to => {
            optional(element, &[("role", role), ("next-role", next), ("source", from)])
        }
        (from, to) if next.is_none() => {
            optional(element, &[("source", from), ("dest", to), ("role", role)])
        }
        (from, to) => optional(
            element,
            &[("role", role), ("source", from), ("next-role", next), ("dest", to)],
        ),
    };
    optional(element, &[("reason", reason), ("blocked", blocked)])
}

/// Returns the `<transition>` element with the simulated steps.
pub(crate) fn transition(steps: &[Step]) -> Element {
    let items = steps.iter().filter(|step| !matches!(step, Step::InjectedFailure { .. }));
    items.fold(Element::new("transition"), |all, step| all.with_child(self::step(step)))
}

/// Converts one simulated step to XML.
pub(crate) fn step(step: &Step) -> Element {
    match step {
        Step::Operation { resource, task, interval_ms, node } => {
            let mut element = Element::new("rsc_action")
                .with("resource", resource.as_str())
                .with("op", task.as_str())
                .with("node", node.as_str());
            if *interval_ms > 0 {
                element.set("interval", interval_ms.to_string());
            }
            element
        }
        Step::Pseudo { task, node } => {
            let mut element = Element::new("pseudo_action").with("task", task.as_str());
            if let Some(node) = node {
                element.set("node", node.as_str());
            }
            element
        }
        Step::Cluster { task, resource, node } => {
            let mut element = Element::new("cluster_action")
                .with("task", task.as_str())
                .with("node", node.as_str());
            if let Some(resource) = resource {
                element.set("id", resource.as_str());
            }
            element
        }
        Step::Fencing { node, how } => {
            Element::new("fencing_action").with("target", node.as_str()).with("op", how.as_str())
        }
        Step::InjectedFailure { action, rc } => Element::new("pretended_failure")
            .with("action", action.to_string())
            .with("rc", rc.to_string()),
        Step::Attribute { name, value, node_id } => Element::new("inject_attr")
            .with("name", name.as_str())
            .with("value", value.as_str())
            .with("node_path", "/node_state")
            .with("cib_node", node_id.as_str()),
    }
}
