//! The attributes and the capacity of a node, with their forms.

use action::Action;
use cib::Element;
use maud::{Html, html};
use model::secret;
use pcs::nvset::SetView;
use pengine::status::NodeStatus;

use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Form, FormView, Input, Submission, pairs};
use crate::reply::Section;
use crate::ui::{self, notices};
use crate::url;
use crate::values::Options;

pub(super) const ATTRIBUTES: Form = Form {
    name: "node-attributes",
    view: |context| {
        let text = "Rules in constraints can select nodes by their attributes. An empty value \
                    removes the attribute.";
        Ok(view(context, "Attributes", "instance_attributes", ("rack", "2"))?.introduction(text))
    },
    submit: |context, input| {
        submit(context, input, |node, attributes| {
            action::NodeAttributes { node, attributes: attributes.into() }.into()
        })
    },
};

pub(super) const UTILIZATION: Form = Form {
    name: "node-utilization",
    view: |context| {
        let text = "Each value is a whole number, such as the count of CPUs. It limits the resources on \
                    this node unless the property placement-strategy is \"default\". An empty value \
                    removes the limit.";
        Ok(view(context, "Utilization", "utilization", ("cpu", "8"))?.introduction(text))
    },
    submit: |context, input| {
        submit(context, input, |node, utilization| {
            action::NodeUtilization { node, utilization: utilization.into() }.into()
        })
    },
};

/// Returns the configured values in a node's sets of one kind. The first set has precedence.
fn configured(cib: &Element, node: &str, kind: &str) -> Options {
    let mut nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let sets = nodes.find(|one| one.get("uname") == Some(node)).map(|one| SetView::all(one, kind));
    let pairs = sets.into_iter().flatten().rev().flat_map(|set| set.nvpairs);
    pairs.map(|pair| (pair.name, pair.value)).collect()
}

/// Renders the sections "Attributes" and "Utilization".
pub(super) fn render(context: &mut Context, node: &NodeStatus) -> Html {
    let cib = match context.session.configuration() {
        Ok(cib) => cib,
        Err(error) => {
            return ui::section(
                "attributes",
                "Attributes",
                &html! {},
                &notices::unreadable(&error.into()),
            );
        }
    };
    let permanent = configured(&cib, &node.name, "instance_attributes");
    let mut transient = node.attributes.clone();
    transient.retain(|name, value| !name.starts_with('#') && permanent.get(name) != Some(value));
    let attributes = html! {
        @if permanent.is_empty() {
            p.secondary { "None is set. Rules can select nodes by their attributes." }
        }
        @else { (list(&permanent)) }
        @if !transient.is_empty() {
            details.more {
                summary { (transient.len()) " set by the cluster and its agents" } (list(&transient))
            }
        }
    };
    let capacity = configured(&cib, &node.name, "utilization");
    let utilization = html! {
        @if capacity.is_empty() {
            p.secondary { "None is set. A capacity limits the resources on this node." }
        }
        @else { (list(&capacity)) }
    };
    let edit = |form: Form| ui::form_button(context, "Edit", form.name, &[("node", &node.name)]);
    html! {
        (ui::section("attributes", "Attributes", &edit(ATTRIBUTES), &attributes))
        (ui::section("utilization", "Utilization", &edit(UTILIZATION), &utilization))
    }
}

fn list(values: &Options) -> Html {
    html! {
        dl.facts { @for (name, value) in values { dt { (name) } dd { (secret::mask(name, value, false)) } } }
    }
}

fn view(context: &mut Context, title: &str, kind: &str, example: (&str, &str)) -> Result<FormView> {
    let (node, cib) = (context.query.text("node").to_owned(), context.session.configuration()?);
    if !pcs::node::all_names(&cib).contains(&node) {
        return Err(Failure::not_found("There is no such node, or you may not see it."));
    }
    let values = configured(&cib, &node, kind);
    let fields = values.iter().map(|(name, value)| pairs::field(name, value)).collect();
    let view =
        FormView::new(Section::Overview, format!("{title} of {node}"), url::node(&node), fields);
    Ok(view.group(pairs::addition("Add a value", example, &context.form)))
}

fn submit(
    context: &Context,
    input: &Input,
    action: fn(String, Options) -> Action,
) -> Result<Submission> {
    let node = context.query.required("node")?;
    Ok(Submission { next: url::node(&node), actions: vec![action(node, pairs::changes(input)?)] })
}
