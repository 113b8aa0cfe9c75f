//! The scores of a resource on each node, with their reasons.

use admin::explain::{ConstraintReport, ResourceReport};
use maud::{Html, html};
use pengine::explain::{Cause, Contribution, NodeScoreBreakdown};
use status::explain_text::{action_line, cause_for, choice_reason, signed, why_unavailable};

use super::view::View;
use crate::ui::{self, State, constraints};

/// The largest number of a clone's further instances whose scores are shown.
const INSTANCES_MAX: usize = 32;

/// Renders the section "Why there?".
pub(super) fn render(view: &View<'_>, selectors: &Html) -> Html {
    let Some(lead) = view.lead() else { return Html::default() };
    let all = &view.report.resources;
    let is_placed = all.iter().any(|one| one.explanation.target.is_some());
    let is_promoted = |one: &&ResourceReport| one.explanation.next_role == "Promoted";
    let lead = all.iter().find(is_promoted).unwrap_or(lead);
    // The members of a plain group have pages of their own, but the instances of a clone do not.
    let is_other = |one: &&ResourceReport| view.multiplier().is_some() && !std::ptr::eq(*one, lead);
    let others: Vec<&ResourceReport> = all.iter().filter(is_other).collect();
    let caption = |one: &ResourceReport| {
        let place = one.explanation.target.as_ref().map(|node| format!(", placed on {node}"));
        format!("Scores of {}{}", one.explanation.resource, place.unwrap_or_default())
    };
    let content = html! {
        @if lead.explanation.resource != view.id { p.secondary { (caption(lead)) } }
        (of_instance(view, lead))
        @for one in others.iter().take(INSTANCES_MAX) {
            details.more { summary { (caption(one)) } (of_instance(view, one)) }
        }
        @if others.len() > INSTANCES_MAX {
            p.secondary { (ui::count(others.len() - INSTANCES_MAX, "more instance")) " left out." }
        }
    };
    ui::section("why", if is_placed { "Why there?" } else { "Why nowhere?" }, selectors, &content)
}

fn of_instance(view: &View<'_>, report: &ResourceReport) -> Html {
    let explanation = &report.explanation;
    let mut nodes: Vec<&NodeScoreBreakdown> = explanation.nodes.iter().collect();
    nodes.sort_by_key(|one| explanation.target.as_ref() != Some(&one.node));
    let rows = html! {
        @for node in nodes { (node_row(view, report, node)) }
        @if let Some(promotion) = &explanation.promotion {
            tr {
                th scope="row" { "Promotion" }
                td.number data-label="score" { (promotion.score) }
                td {}
                td.grow { (reasons(view, report, &promotion.contributions)) }
            }
        }
    };
    html! {
        @if explanation.nodes.is_empty() { p.secondary { "No node is visible." } }
        @else { (ui::table(&["Node", "Score", "Result", "Reasons"], &rows)) }
        @if let Some(reason) = choice_reason(explanation) { p { "Chosen: " (reason) "." } }
        @for action in &explanation.actions { p { "To be done: " (action_line(action)) "." } }
        @for constraint in &report.constraints { (inactive_rule(constraint)) }
    }
}

fn node_row(view: &View<'_>, report: &ResourceReport, node: &NodeScoreBreakdown) -> Html {
    let is_chosen = report.explanation.target.as_ref() == Some(&node.node);
    let unavailable = why_unavailable(&node.unavailable);
    html! {
        tr {
            th scope="row" { (ui::node_link(&node.node)) }
            td.number data-label="score" { @if let Some(score) = node.score { (score) } }
            td {
                @if is_chosen { (State::Well.label("chosen")) }
                @else if node.eligible() { span.secondary { "possible" } }
                @else { (State::Stopped.label("excluded")) }
            }
            td.grow {
                @if let Some(why) = &unavailable { div { "The node " (why) "." } }
                @else if node.score.is_none() { "The node cannot run it." }
                @else if node.contributions.is_empty() { span.secondary { "No preference." } }
                (reasons(view, report, &node.contributions))
            }
        }
    }
}

fn reasons(view: &View<'_>, report: &ResourceReport, contributions: &[Contribution]) -> Html {
    let reason = |Contribution { cause, score }: &Contribution| {
        let id = match cause {
            Cause::Location { constraint, .. } | Cause::Colocation { constraint, .. } => {
                Some(constraint)
            }
            _ => None,
        };
        let constraint = report.constraints.iter().find(|one| Some(&one.id) == id);
        html! {
            div.reason {
                span.nowrap { (signed(*score)) }
                span {
                    (cause_for(cause, &report.explanation))
                    @if let Some(constraint) = constraint { (author(constraint)) }
                }
                @if let Some(id) = id { (view.buttons(|context| constraints::delete_button(context, id))) }
            }
        }
    };
    html! { @for one in contributions { (reason(one)) } }
}

fn author(constraint: &ConstraintReport) -> Html {
    html! {
        @if let (Some(user), Some(time)) = (&constraint.user, constraint.change_time) {
            span.secondary { ", set by " (user) " at " (ui::time(time)) }
        }
    }
}

/// Renders a rule that gives no score at present, and so is missing from the table.
fn inactive_rule(constraint: &ConstraintReport) -> Html {
    html! {
        @if let (Some(rule), Some(score)) = (&constraint.rule, &constraint.score) {
            p.secondary {
                "The rule " code { (rule) } " of " (constraint.id) ", with the score " (score) ", "
                @if let Some(time) = constraint.next_change_time { "takes effect at " (ui::time(time)) }
                @else { "applies to no node" }
                "."
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::context::Context;
    use crate::protocol::{Request, User};
    use crate::reply::Reply;

    const CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="1" have-quorum="1">
<configuration><crm_config/><nodes><node id="1" uname="n1"><instance_attributes id="a">
<nvpair id="a1" name="api_secret" value="hush-node"/></instance_attributes></node></nodes>
<resources><primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></resources>
<constraints><rsc_location id="holds" rsc="db"><rule id="r1" score="-INFINITY">
<expression id="e1" attribute="api_secret" operation="ne" value="hush-rule"/></rule></rsc_location>
<rsc_location id="idle" rsc="db"><rule id="r2" score="5">
<expression id="e2" attribute="api_secret" operation="eq" value="hush-idle"/></rule></rsc_location>
</constraints></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online"
 join="member" expected="member"/></status></cib>"#;

    #[test]
    fn rules_on_secret_attributes_are_masked() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("cib.xml");
        std::fs::write(&file, CIB).unwrap();
        let request = Request {
            method: "GET".to_owned(),
            target: "/resources/db".to_owned(),
            host: "n1".to_owned(),
            content_type: None,
            if_match: None,
            user: User { name: "hacluster".to_owned(), may_write: true },
            login: Some(crate::protocol::Login {
                form_token: "t".to_owned(),
                seal_key: [0; 32],
                draft: None,
            }),
            task: None,
        };
        let (source, host) = (admin::Source::File(file), admin::Host::new("test"));
        let mut context = Context::new(request, Vec::new(), source, host);
        let Reply::Page(page) = crate::router::respond(&mut context) else { unreachable!() };
        let html = crate::ui::layout::render(&mut context, &page).into_string();
        assert!(html.contains("api_secret is ******") && !html.contains("hush"), "{html}");
    }
}
