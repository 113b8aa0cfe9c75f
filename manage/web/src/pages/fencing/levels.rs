//! The fencing levels, and the form that adds one.

use cib::Element;
use maud::{Html, html};
use pcs::stonith::level::Levels;

use super::devices;
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission, choices};
use crate::reply::Section;
use crate::ui;

pub(super) const FORM: Form = Form { name: "fence-level", view, submit };

/// Returns each level as its target in the syntax of `pcs`, its number and its devices.
fn all(cib: &Element) -> Vec<(String, u64, Vec<String>)> {
    let Levels { target_node, target_regex, target_attribute } = Levels::of(cib);
    let nodes = target_node.into_iter().map(|one| (one.target, one.index, one.devices));
    let patterns = target_regex
        .into_iter()
        .map(|one| (format!("regexp%{}", one.target_pattern), one.index, one.devices));
    let attributes = target_attribute.into_iter().map(|one| {
        (format!("attrib%{}={}", one.target_attribute, one.target_value), one.index, one.devices)
    });
    let mut all: Vec<_> = nodes.chain(patterns).chain(attributes).collect();
    all.sort();
    all
}

pub(super) fn render(context: &Context, cib: &Element) -> Html {
    let levels = all(cib);
    let rows = html! {
        @for (target, index, ids) in &levels {
            @let level = u32::try_from(*index).unwrap_or(u32::MAX);
            @let delete = action::FenceLevelDelete { level: level.into(), target: Some(target.clone()), ..Default::default() }.into();
            tr {
                th scope="row" { (target) }
                td data-label="level" { (level) }
                td { (devices::links(ids)) }
                td.actions { (ui::button(context, "Delete", &delete)) }
            }
        }
    };
    let content = html! {
        @if levels.is_empty() {
            p.secondary { "There are none. Levels give a node a fallback device, or two at once." }
        } @else { (ui::table(&["Node", "Level", "Devices", ""], &rows)) }
    };
    let add = html! {
        @if devices::ids(cib).next().is_some() { (ui::form_button(context, "Add a level", FORM.name, &[])) }
    };
    ui::section("levels", "Levels", &add, &content)
}

fn view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let devices = FieldKind::Suggestions(devices::ids(&cib).map(str::to_owned).collect());
    let fields = vec![
        Field::new("target", "Node", FieldKind::Suggestions(pcs::node::all_names(&cib)))
            .help("A name, or regexp%PATTERN or attrib%NAME=VALUE for several nodes.")
            .required(),
        Field::new(
            "level",
            "Level",
            FieldKind::Select(choices((1..=9).map(|level| level.to_string()))),
        ),
        Field::new("devices", "Devices", devices)
            .help("Separate several devices with spaces. They are used in this order.")
            .required(),
    ];
    Ok(FormView::new(Section::Fencing, "Add a fencing level", "/fencing", fields).introduction(
        "The cluster tries the levels of a node in ascending order. A level succeeds if all its \
         devices succeed. A node that has levels is fenced only by their devices.",
    ))
}

fn submit(_: &mut Context, input: &Input) -> Result<Submission> {
    let level = input.values.text("level").parse::<u32>();
    let level = level.map_err(|_| Failure::field("level", "Choose a level from 1 to 9"))?;
    let (target, devices) =
        (input.values.required("target")?, input.values.required_words("devices")?);
    let actions = vec![
        action::FenceLevelAdd { level: level.into(), target, devices, ..Default::default() }.into(),
    ];
    Ok(Submission { actions, next: "/fencing".to_owned() })
}
