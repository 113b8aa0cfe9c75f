//! The cluster properties and the resource defaults, with their forms.

use action::Action;
use cib::Element;
use maud::{Html, html};
use model::secret;
use pcs::defaults::{Defaults, Kind};
use pcs::metadata::{OptionClass, Parameter};
use pcs::nvset::{PairView, SetView};
use pcs::property::{self, GENERATED};

use super::frame::{self, PROPERTIES};
use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, Form, FormView, Group, Submission, pairs};
use crate::pages::resources::forms::fields;
use crate::reply::{Reply, Section};
use crate::ui;

/// The properties that the form shows first.
const COMMON_PROPERTIES: &[&str] = &[
    "stonith-enabled",
    "stonith-action",
    "stonith-timeout",
    "no-quorum-policy",
    "maintenance-mode",
    "start-failure-is-fatal",
    "placement-strategy",
];

/// The resource defaults that the form shows first.
const COMMON_DEFAULTS: &[&str] = &["resource-stickiness", "migration-threshold", "failure-timeout"];

pub(super) const PROPERTIES_FORM: Form = Form {
    name: "properties",
    view: |context| {
        let sets = property::sets(&context.session.configuration()?);
        Ok(view(context, "Cluster properties", &sets, OptionClass::Cluster, COMMON_PROPERTIES))
    },
    submit: |_, input| {
        Ok(submission(
            action::ClusterProperties { properties: pairs::changes(input)?.into() }.into(),
        ))
    },
};

pub(super) const DEFAULTS_FORM: Form = Form {
    name: "resource-defaults",
    view: |context| {
        let sets = defaults(&context.session.configuration()?, Kind::Resources);
        Ok(view(context, "Resource defaults", &sets, OptionClass::Primitive, COMMON_DEFAULTS))
    },
    submit: |_, input| {
        Ok(submission(action::ResourceDefaults { meta: pairs::changes(input)?.into() }.into()))
    },
};

fn submission(action: Action) -> Submission {
    Submission { actions: vec![action], next: PROPERTIES.to_owned() }
}

fn defaults(cib: &Element, kind: Kind) -> Vec<SetView> {
    Defaults::of(cib, kind).meta_attributes
}

fn is_generated(name: &str) -> bool {
    GENERATED.contains(&name)
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let cib = context.session.configuration()?;
    let (sets, known) = (property::sets(&cib), pcs::builtin::options(OptionClass::Cluster));
    let properties = html! {
        (table(&sets, &known, |name| !is_generated(name))
            .unwrap_or_else(|| ui::empty("All properties have their default values.", &html! {})))
        @if let Some(table) = table(&sets, &known, is_generated) {
            details.more { summary { "Set by the cluster" } (table) }
        }
    };
    let known = pcs::builtin::options(OptionClass::Primitive);
    let resources = table(&defaults(&cib, Kind::Resources), &known, |_| true).unwrap_or_else(|| {
        let text = "None is set. Many clusters set resource-stickiness, so that a resource does not move \
                    back when its node returns.";
        ui::empty(text, &html! {})
    });
    let edit = |form: Form| ui::form_button(context, "Edit", form.name, &[]);
    let content = html! {
        (ui::section("properties", "Cluster properties", &edit(PROPERTIES_FORM), &properties))
        (ui::section("defaults", "Resource defaults", &edit(DEFAULTS_FORM), &resources))
        @if let Some(table) = table(&defaults(&cib, Kind::Operations), &[], |_| true) {
            (ui::section("operation-defaults", "Operation defaults", &html! {}, &table))
        }
    };
    Ok(frame::page(context, PROPERTIES, &content).into())
}

/// Renders the values whose names pass `is_shown`, or returns `None` if there are none.
fn table(sets: &[SetView], known: &[Parameter], is_shown: fn(&str) -> bool) -> Option<Html> {
    let row = |set: &SetView, pair: &PairView| {
        let parameter = known.iter().find(|one| one.name == pair.name);
        html! {
            tr {
                th scope="row" { (pair.name) }
                td { strong { (secret::mask(&pair.name, &pair.value, false)) } }
                td.secondary data-label="default" {
                    (parameter.and_then(|one| one.default.as_deref()).unwrap_or_default())
                }
                td.grow.secondary {
                    (parameter.and_then(|one| one.shortdesc.as_deref()).unwrap_or_default())
                    @if set.rule.is_some() {
                        div { "Applies only where the rule of the set " (set.id) " holds" }
                    }
                    @else if sets.len() > 1 { div { "In the set " (set.id) } }
                }
            }
        }
    };
    let rows = html! {
        @for set in sets {
            @for pair in set.nvpairs.iter().filter(|pair| is_shown(&pair.name)) { (row(set, pair)) }
        }
    };
    ui::non_empty(rows).map(|rows| ui::table(&["Name", "Value", "Default", "Meaning"], &rows))
}

/// Builds the form for the first of `sets`, which is the set that changes go to.
fn view(
    context: &Context,
    title: &str,
    sets: &[SetView],
    class: OptionClass,
    common: &[&str],
) -> FormView {
    let values = sets.first().map_or(&[][..], |set| &set.nvpairs);
    let value =
        |name: &str| values.iter().find(|pair| pair.name == name).map(|pair| pair.value.as_str());
    let mut known = pcs::builtin::options(class);
    known.retain(|one| !is_generated(&one.name) && !one.name.starts_with("remote-"));
    let rank = |one: &Parameter| common.iter().position(|name| *name == one.name);
    known.sort_by_key(|one| (rank(one).unwrap_or(usize::MAX), one.name.clone()));
    let (first, rest): (Vec<_>, Vec<_>) =
        known.iter().partition(|one| rank(one).is_some() || value(&one.name).is_some());
    let to_fields = |all: Vec<&Parameter>| -> Vec<Field> {
        let field = |one: &Parameter| {
            fields::field(pairs::PREFIX, one, false).value(value(&one.name).unwrap_or_default())
        };
        all.into_iter().map(field).collect()
    };
    let custom = values
        .iter()
        .filter(|pair| !is_generated(&pair.name) && known.iter().all(|one| one.name != pair.name));
    let mut first = to_fields(first);
    first.extend(custom.map(|pair| pairs::field(&pair.name, &pair.value)));
    FormView::new(Section::Cluster, title, PROPERTIES, first)
        .introduction(
            "An empty field means the default. Only the fields that you edit are changed.",
        )
        .group(Group::folded("All other settings", to_fields(rest)))
        .group(Group {
            is_folded: true,
            ..pairs::addition("A name that is not listed", ("", ""), &context.form)
        })
}
