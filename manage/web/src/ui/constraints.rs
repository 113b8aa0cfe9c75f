//! Constraints in plain words.

use cib::Element;
use cib::secrets::Masking;
use maud::{Html, html};
use model::Score;
use model::secret::Scrubber;
use pcs::rule::RuleView;

use super::{node_link, resource_link};
use crate::context::Context;

/// Renders constraints as a table, each with a button that deletes it.
pub(crate) fn table<'a>(
    context: &Context,
    constraints: impl IntoIterator<Item = &'a Element>,
) -> Html {
    rows(Some(context), constraints)
}

/// Renders constraints as a table. Without a context, the table has no buttons.
pub(crate) fn rows<'a>(
    context: Option<&Context>,
    constraints: impl IntoIterator<Item = &'a Element>,
) -> Html {
    let rows = html! {
        @for constraint in constraints {
            @let id = constraint.id().unwrap_or_default();
            tr {
                td.grow { (sentence(constraint)) }
                td.secondary { (id) }
                td.actions { @if let Some(context) = context { (delete_button(context, id)) } }
            }
        }
    };
    super::table(&["Constraint", "Id", ""], &rows)
}

pub(crate) fn delete_button(context: &Context, id: &str) -> Html {
    super::button(context, "Delete", &action::ConstraintDelete { id: id.into() }.into())
}

/// Returns the score of a constraint or a rule. A missing score counts as `INFINITY`.
pub(crate) fn score(element: &Element) -> Score {
    element.get("score").and_then(|text| text.parse().ok()).unwrap_or(Score::INFINITY)
}

/// Renders one constraint as a sentence, with links to its resources and its node.
pub(crate) fn sentence(constraint: &Element) -> Html {
    let has_sets = constraint.child("resource_set").is_some();
    match constraint.name() {
        "rsc_location" => location(constraint),
        "rsc_colocation" if has_sets => {
            let verb = by_score(score(constraint), TOGETHER);
            html! { "These " (verb) ": " (sets(constraint, "; with ")) (weight(constraint)) }
        }
        "rsc_colocation" => html! {
            (subject(constraint)) " " (by_score(score(constraint), WITH)) " "
            (with_role(constraint.get("with-rsc"), constraint.get("with-rsc-role")))
            @if let Some(name) = constraint.get("node-attribute") { ", by the attribute " (name) }
            (weight(constraint))
        },
        "rsc_order" if has_sets => {
            html! { "In this order: " (sets(constraint, "; then ")) (order_options(constraint)) }
        }
        "rsc_order" => order(constraint),
        "rsc_ticket" => html! {
            (subject(constraint)) " may run only while this site has the ticket "
            (constraint.get("ticket").unwrap_or_default())
            @if let Some(policy) = constraint.get("loss-policy") { (note(&format!("on loss: {policy}"))) }
        },
        other => html! { (other) },
    }
}

/// The verbs for the scores `INFINITY`, positive, negative and `-INFINITY`.
type Verbs = [&'static str; 4];
const ON: Verbs = ["always prefers", "prefers", "avoids", "never runs on"];
const WITH: Verbs =
    ["runs on the same node as", "prefers the node of", "avoids the node of", "never runs with"];
const TOGETHER: Verbs = [
    "run on the same node",
    "prefer the same node",
    "prefer different nodes",
    "run on different nodes",
];

fn by_score(score: Score, [always, prefers, avoids, never]: Verbs) -> &'static str {
    match score {
        _ if score == Score::INFINITY => always,
        _ if score.forbids() => never,
        _ if score < Score::ZERO => avoids,
        _ => prefers,
    }
}

fn note(text: &str) -> Html {
    html! { " " span.secondary { "(" (text) ")" } }
}

/// Renders a finite score. The verb of the sentence already expresses an infinite one.
fn weight(element: &Element) -> Html {
    let score = score(element);
    html! { @if score != Score::INFINITY && !score.forbids() { (note(&format!("score {score}"))) } }
}

fn with_role(id: Option<&str>, role: Option<&str>) -> Html {
    let role = role.map(|role| pcs::role::role(role).0).filter(|role| role != "Started");
    html! {
        (resource_link(id.unwrap_or_default()))
        @if let Some(role) = role { " (" (role.to_lowercase()) ")" }
    }
}

/// Renders the resources to which a location, colocation or ticket constraint applies.
fn subject(constraint: &Element) -> Html {
    let role = constraint.get("rsc-role").or(constraint.get("role"));
    let role = role.or_else(|| constraint.child("rule")?.get("role"));
    match (constraint.get("rsc"), constraint.get("rsc-pattern")) {
        (Some(id), _) => with_role(Some(id), role),
        (None, Some(pattern)) => html! { "Each resource that matches " code { (pattern) } },
        (None, None) => html! { "Each of " (sets(constraint, ", ")) },
    }
}

fn location(constraint: &Element) -> Html {
    let rule_clause = |rule: &Element| {
        let mut view =
            RuleView::of(&Masking::without_metadata().document(rule, &Scrubber::default()));
        view.evaluate(status::clock::local_now());
        html! {
            @if let Some(name) = rule.get("score-attribute") {
                "gets the score in the attribute " (name) " on"
            } @else { (by_score(score(rule), ON)) }
            " nodes where " code { (view.as_string) } (weight(rule)) (view.note())
        }
    };
    html! {
        (subject(constraint)) " "
        @if let Some(node) = constraint.get("node") {
            (by_score(score(constraint), ON)) " " (node_link(node)) (weight(constraint))
        }
        @for (at, rule) in constraint.children_named("rule").enumerate() {
            @if at > 0 { ", and " }
            (rule_clause(rule))
        }
    }
}

fn order(constraint: &Element) -> Html {
    let first_action = constraint.get("first-action").unwrap_or("start");
    let link = |name| resource_link(constraint.get(name).unwrap_or_default());
    let then = match constraint.get("then-action").unwrap_or(first_action) {
        "stop" => "stops",
        "promote" => "is promoted",
        "demote" => "is demoted",
        _ => "starts",
    };
    let first = match first_action {
        "stop" => " has stopped",
        "promote" => " has been promoted",
        "demote" => " has been demoted",
        _ => " has started",
    };
    html! { (link("then")) " " (then) " after " (link("first")) (first) (order_options(constraint)) }
}

fn order_options(constraint: &Element) -> Html {
    let is_optional =
        constraint.get("kind").map_or(score(constraint) == Score::ZERO, |kind| kind == "Optional");
    html! {
        @if is_optional { (note("only if both happen anyway")) }
        @if constraint.get("kind") == Some("Serialize") { (note("or before, but never at the same time")) }
        @if is_off(constraint, "symmetrical") { (note("no reverse order when stopping")) }
    }
}

/// Returns `true` if a boolean attribute, whose default is true, is set to false.
pub(crate) fn is_off(element: &Element, name: &str) -> bool {
    element.get(name).is_some_and(|value| !model::is_true(value))
}

fn sets(constraint: &Element, separator: &str) -> Html {
    html! {
        @for (number, set) in constraint.children_named("resource_set").enumerate() {
            @if number > 0 { (separator) }
            @for (at, member) in set.children_named("resource_ref").enumerate() {
                @if at > 0 { ", " }
                (with_role(member.id(), set.get("role")))
            }
            @if let Some(action) = set.get("action").filter(|action| *action != "start") { (note(action)) }
            @if is_off(set, "sequential") { (note("independent of each other")) }
            @if is_off(set, "require-all") { (note("one of them is enough")) }
        }
    }
}
