//! All constraints, and the tags with their form.

use cib::Element;
use maud::{Html, html};

use super::frame::{self, CONSTRAINTS};
use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission};
use crate::reply::{Reply, Section};
use crate::ui;

pub(super) const TAG_FORM: Form = Form { name: "tag", view: tag_view, submit: submit_tag };

/// The largest number of constraints on the page. The filter finds the others.
const ROWS_MAX: usize = 200;

/// The number of a tag's resources that are shown before the rest is folded.
const MEMBERS_MAX: usize = 12;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let cib = context.session.configuration()?;
    let add = |label: &str, form: &str| ui::form_button(context, label, form, &[]);
    let kinds = html! {
        (add("Location: prefer or avoid a node", "location"))
        (add("Colocation: run together or apart", "colocation"))
        (add("Order: start one after another", "order"))
        (add("Ticket: run on one of several sites", "ticket"))
        (add("Sets of resources", "set"))
    };
    let menu = ui::menu("Add a constraint", &kinds);
    let content = html! {
        (ui::section("constraints", "Constraints", &menu, &constraints(context, &cib)))
        (ui::section("tags", "Tags", &add("Add a tag", TAG_FORM.name), &tags(context, &cib)))
    };
    Ok(frame::page(context, CONSTRAINTS, &content).into())
}

fn constraints(context: &Context, cib: &Element) -> Html {
    let all = || cib.at(&["configuration", "constraints"]).into_iter().flat_map(Element::children);
    if all().next().is_none() {
        let text = "There are no constraints. Add one to choose the node of a resource, or to make \
                    resources run together or start in order.";
        return ui::empty(text, &html! {});
    }
    let filter = context.query.text("q");
    let words: Vec<String> = filter.split_whitespace().map(str::to_lowercase).collect();
    let mut found: Vec<&Element> =
        all().filter(|one| words.iter().all(|word| mentions(one, word))).collect();
    let number = found.len();
    found.truncate(ROWS_MAX);
    html! {
        form.filter role="search" aria-label="Constraints" data-filter {
            input type="search" name="q" value=(filter) aria-label="Filter constraints"
                placeholder="Filter by resource, node, kind or id";
            span.secondary role="status" {
                (number) " of " (all().count())
                @if number > ROWS_MAX { "; the first " (ROWS_MAX) " are shown" }
            }
        }
        @if found.is_empty() { p.empty { "No constraint matches the filter." } }
        @else { (ui::constraints::table(context, found)) }
    }
}

/// Returns `true` if a constraint or one of its parts contains a lower-case word. The values in
/// rules are not searched, because they can be secrets.
fn mentions(element: &Element, word: &str) -> bool {
    let values = element.attributes().filter(|(name, _)| *name != "value").map(|(_, value)| value);
    values.chain([element.name()]).any(|text| text.to_lowercase().contains(word))
        || element.children().any(|child| mentions(child, word))
}

fn tags(context: &Context, cib: &Element) -> Html {
    let tags = pcs::tag::tags(cib);
    if tags.is_empty() {
        return html! {
            p.secondary { "There are no tags. A tag lets one constraint or command name several resources." }
        };
    }
    let links = |ids: &[String]| {
        html! {
            @for (at, id) in ids.iter().enumerate() { @if at > 0 { ", " } (ui::resource_link(id)) }
        }
    };
    let rows = html! {
        @for tag in &tags {
            @let (first, rest) = tag.idref_list.split_at(tag.idref_list.len().min(MEMBERS_MAX));
            tr {
                th scope="row" { (tag.id) }
                td.grow {
                    (links(first))
                    @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (links(rest)) } }
                }
                td.actions { (ui::button(context, "Delete", &action::TagDelete { tag: tag.id.clone().into() }.into())) }
            }
        }
    };
    ui::table(&["Tag", "Resources", ""], &rows)
}

fn tag_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let ids = pcs::resource::all_ids(&cib).into_iter().map(str::to_owned).collect();
    let fields = vec![
        Field::text("tag", "Name").required(),
        Field::new("resources", "Resources", FieldKind::Suggestions(ids))
            .help("Separate several resources with spaces.")
            .required(),
    ];
    Ok(FormView::new(Section::Cluster, "Add a tag", CONSTRAINTS, fields).introduction(
        "A tag lets one constraint or command name several resources. It does not place them.",
    ))
}

fn submit_tag(_: &mut Context, input: &Input) -> Result<Submission> {
    let (tag, resources) =
        (input.values.required("tag")?, input.values.required_words("resources")?);
    Ok(Submission {
        actions: vec![action::TagCreate { tag, resources }.into()],
        next: CONSTRAINTS.to_owned(),
    })
}
