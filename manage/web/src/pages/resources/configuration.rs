//! The constraints, settings and meta attributes of a resource.

use std::collections::BTreeSet;

use cib::Element;
use maud::{Html, html};
use pcs::constraint::RESOURCE_ATTRIBUTES;

use super::view::View;
use crate::ui;

/// Renders the constraints that apply to the resource, to its members or to the resources around it.
pub(super) fn constraints(view: &View<'_>) -> Html {
    let mut ids = view.own_ids();
    ids.extend(view.ancestors.iter().filter_map(|one| one.id()));
    ids.extend(pcs::resource::find(view.cib, view.id).and_then(|one| one.get("template")));
    let names_any = |ids: &BTreeSet<&str>, element: &Element| {
        let references =
            element.descendants().filter(|one| matches!(one.name(), "resource_ref" | "obj_ref"));
        let named = RESOURCE_ATTRIBUTES.iter().filter_map(|name| element.get(name));
        named.chain(references.filter_map(Element::id)).any(|id| ids.contains(id))
    };
    let tags = view.cib.at(&["configuration", "tags"]).into_iter().flat_map(Element::children);
    let tags: Vec<&str> = tags.filter(|tag| names_any(&ids, tag)).filter_map(Element::id).collect();
    ids.extend(tags);
    // Only the scheduler knows which constraints apply through a pattern.
    let scored = view.report.resources.iter().flat_map(|one| &one.constraints);
    let scored: BTreeSet<&str> = scored.map(|one| one.id.as_str()).collect();
    let matches_pattern =
        |one: &Element| one.get("rsc-pattern").and(one.id()).is_some_and(|id| scored.contains(id));
    let all = pcs::constraint::all(view.cib);
    let found: Vec<&Element> =
        all.filter(|one| names_any(&ids, one) || matches_pattern(one)).collect();
    let content = match found.is_empty() {
        true => html! { p.secondary { "No constraint limits where it runs or when it starts." } },
        false => ui::constraints::rows(view.context, found),
    };
    let add = view.buttons(|context| {
        let button =
            |label, form| ui::form_button(context, label, form, &[("resource", view.placed_id())]);
        let buttons = html! {
            (button("Prefer or avoid a node", "location"))
            (button("Run with another resource", "colocation"))
            (button("Start after another resource", "order"))
            (button("Run only with a ticket", "ticket"))
        };
        ui::menu("Add", &buttons)
    });
    ui::section("constraints", "Constraints", &add, &content)
}

/// Renders the parameters beside the meta attributes and the utilization.
pub(super) fn render(view: &View<'_>) -> Html {
    let edit = |form| {
        view.buttons(|context| ui::form_button(context, "Edit", form, &[("resource", view.id)]))
    };
    let mut settings = pairs(view.element, "instance_attributes", "");
    if view.element.name() == "bundle" {
        settings.extend(bundle_settings(view.element));
    }
    let mut options = pairs(view.element, "meta_attributes", "");
    options.extend(pairs(view.element, "utilization", "uses "));
    let edit_settings = if view.is_primitive() { edit("settings") } else { Html::default() };
    let parameters = facts(&settings, "The agent's defaults apply.");
    let options = facts(&options, "The cluster's defaults apply.");
    html! {
        div #configuration .columns {
            @if view.is_primitive() || !settings.is_empty() {
                (ui::section("settings", "Settings", &edit_settings, &parameters))
            }
            (ui::section("meta", "Cluster options", &edit("meta"), &options))
        }
    }
}

fn facts(pairs: &[(String, Html)], if_empty: &str) -> Html {
    html! {
        @if pairs.is_empty() { p.secondary { (if_empty) } }
        @else { dl.facts { @for (name, value) in pairs { dt { (name) } dd { (value) } } } }
    }
}

/// Returns the names and values of all sets of one kind, each with the rule of its set.
fn pairs(resource: &Element, kind: &str, prefix: &str) -> Vec<(String, Html)> {
    let mut found = Vec::new();
    for set in resource.children_named(kind) {
        let rule = set.child("rule").map(cib::rule_text::text);
        for pair in set.children_named("nvpair") {
            let value = html! {
                code { (pair.get("value").unwrap_or_default()) }
                @if let Some(rule) = &rule { span.secondary { " if " (rule) } }
            };
            found.push((format!("{prefix}{}", pair.get("name").unwrap_or_default()), value));
        }
    }
    found
}

/// Returns the options of a bundle's container, network and storage.
fn bundle_settings(bundle: &Element) -> impl Iterator<Item = (String, Html)> {
    let is_setting = |part: &&Element| {
        matches!(part.name(), "docker" | "podman" | "rkt" | "network" | "storage")
    };
    let parts = bundle.children().filter(is_setting);
    parts.flat_map(|part| std::iter::once(part).chain(part.children())).flat_map(|part| {
        let options = part.attributes().filter(|(name, _)| *name != "id");
        options.map(|(name, value)| (format!("{} {name}", part.name()), html! { code { (value) } }))
    })
}
