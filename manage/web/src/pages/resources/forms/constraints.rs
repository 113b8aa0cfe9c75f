//! The forms that add constraints. The query may name the resource that is constrained.

use action::{Action, ResourceSet};
use cib::Element;

use super::target::{check_exists, constrainable_ids, existing};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, choices, labelled};
use crate::reply::Section;
use crate::url;

pub(super) const LOCATION: Form =
    Form { name: "location", view: location_view, submit: submit_location };
pub(super) const COLOCATION: Form =
    Form { name: "colocation", view: colocation_view, submit: submit_colocation };
pub(super) const ORDER: Form = Form { name: "order", view: order_view, submit: submit_order };
pub(super) const SET: Form = Form { name: "set", view: set_view, submit: submit_set };
pub(super) const TICKET: Form = Form { name: "ticket", view: ticket_view, submit: submit_ticket };

/// Returns the page from which the form was opened, which also shows the new constraint.
fn origin(context: &Context) -> (Section, String) {
    match context.query.text("resource") {
        "" => (Section::Cluster, "/cluster/constraints".to_owned()),
        id => (Section::Resources, url::resource(id)),
    }
}

fn form(context: &Context, title: &str, fields: Vec<Field>) -> FormView {
    let (section, back) = origin(context);
    FormView::new(section, title, back, fields)
}

fn submission(context: &Context, action: Action) -> Result<Submission> {
    Ok(Submission { actions: vec![action], next: origin(context).1 })
}

fn resource_field(cib: &Element, name: &str, label: &str) -> Field {
    Field::new(name, label, FieldKind::Suggestions(constrainable_ids(cib))).required()
}

fn select(name: &str, label: &str, options: &[(&str, &str)]) -> Field {
    Field::new(name, label, FieldKind::Select(labelled(options)))
}

/// Returns the choice between four usual scores, from `INFINITY` to `-INFINITY`.
fn strength(label: &str, [always, prefer, avoid, never]: [&str; 4]) -> Field {
    let options = [("INFINITY", always), ("100", prefer), ("-100", avoid), ("-INFINITY", never)];
    Field::new("strength", label, FieldKind::Radio(labelled(&options))).value("INFINITY")
}

fn exact_score() -> Field {
    Field::text("score", "Exact score").help(
        "A number that replaces the choice above. The node with the highest sum of scores wins.",
    )
}

fn score(input: &Input) -> Result<String> {
    input.values.optional("score").map_or_else(|| input.values.required("strength"), Ok)
}

fn location_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let mut nodes = labelled(&[("", "Choose a node")]);
    nodes.extend(choices(pcs::node::all_names(&cib)));
    let labels = [
        "Run there whenever possible",
        "Prefer it (score 100)",
        "Avoid it (score -100)",
        "Never run there",
    ];
    let fields = vec![
        resource_field(&cib, "resource", "Resource").value(context.query.text("resource")),
        Field::new("node", "Node", FieldKind::Select(nodes)),
        strength("Preference", labels),
    ];
    let rule = Field::text("rule", "Rule, instead of a node").help(
        "It selects nodes by their attributes or by the time, \
         such as: not_defined pingd or pingd lt 1",
    );
    let form = form(context, "Prefer or avoid a node", fields);
    Ok(form.group(Group::folded("Rule and exact score", vec![rule, exact_score()])))
}

fn submit_location(context: &mut Context, input: &Input) -> Result<Submission> {
    let (resource, score) =
        (existing(&context.session.configuration()?, input, "resource")?, score(input)?);
    let action = match (input.values.optional("node"), input.values.optional("rule")) {
        (Some(node), None) => {
            action::Location { resource, node, score, ..Default::default() }.into()
        }
        (None, Some(rule)) => {
            action::LocationRule { resource, rule, score: Some(score), ..Default::default() }.into()
        }
        (None, None) => return Err(Failure::field("node", "Choose a node, or write a rule.")),
        (Some(_), Some(_)) => {
            return Err(Failure::field("rule", "Give a node or a rule, not both."));
        }
    };
    submission(context, action)
}

fn colocation_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let labels = [
        "Always on the same node",
        "Preferably on the same node (score 100)",
        "Preferably on different nodes (score -100)",
        "Never on the same node",
    ];
    let fields = vec![
        resource_field(&cib, "resource", "Resource").value(context.query.text("resource")),
        resource_field(&cib, "with", "Other resource").help(
            "The cluster places this one first. \
             With \"always\", the resource stops if this one cannot run.",
        ),
        strength("Placement", labels),
    ];
    let roles = [("", "any"), ("Promoted", "promoted"), ("Unpromoted", "unpromoted")];
    let more = vec![
        select("role", "Role of the resource", &roles),
        select("with_role", "Role of the other resource", &roles),
        exact_score(),
    ];
    Ok(form(context, "Run with another resource", fields)
        .group(Group::folded("Roles and exact score", more)))
}

fn submit_colocation(context: &mut Context, input: &Input) -> Result<Submission> {
    let cib = context.session.configuration()?;
    let action = action::Colocation {
        resource: existing(&cib, input, "resource")?,
        with: existing(&cib, input, "with")?,
        score: Some(score(input)?).filter(|score| score != "INFINITY"),
        role: input.values.optional("role"),
        with_role: input.values.optional("with_role"),
        ..Default::default()
    }
    .into();
    submission(context, action)
}

fn order_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let kinds = [
        ("", "Always: it stops if the other resource stops"),
        ("Optional", "Only if both start at the same time anyway"),
    ];
    let fields = vec![
        resource_field(&cib, "then", "Resource").value(context.query.text("resource")),
        resource_field(&cib, "first", "Starts after"),
        Field::new("o.kind", "When the order applies", FieldKind::Radio(labelled(&kinds)))
            .value(""),
    ];
    let actions = [("", "start"), ("promote", "promote"), ("demote", "demote"), ("stop", "stop")];
    let more = vec![
        select("first_action", "Action of the other resource, which comes first", &actions),
        select("then_action", "Action of the resource", &actions),
        select("o.symmetrical", "Stop in the reverse order", &[("", "yes"), ("false", "no")]),
    ];
    Ok(form(context, "Start after another resource", fields)
        .introduction("An order does not put the two resources on the same node.")
        .group(Group::folded("Other actions", more)))
}

fn submit_order(context: &mut Context, input: &Input) -> Result<Submission> {
    let cib = context.session.configuration()?;
    let action = action::Order {
        then: existing(&cib, input, "then")?,
        first: existing(&cib, input, "first")?,
        first_action: input.values.optional("first_action"),
        then_action: input.values.optional("then_action"),
        options: input.values.options("o.").into(),
    }
    .into();
    submission(context, action)
}

fn set_view(context: &mut Context) -> Result<FormView> {
    let kinds = [
        ("order", "Start in this order"),
        ("INFINITY", "Run on the same node"),
        ("-INFINITY", "Run on different nodes"),
    ];
    let fields = vec![
        Field::new("relation", "The resources", FieldKind::Radio(labelled(&kinds))).value("order"),
        Field::new("sets", "Sets", FieldKind::Lines)
            .required()
            .help("Write one set on each line, with spaces between its resources."),
        Field::new(
            "independent",
            "The resources within a line do not depend on each other",
            FieldKind::Check,
        )
        .help(
            "For example, all resources of the first line start at once, \
             and then those of the second.",
        ),
    ];
    Ok(form(context, "Constrain several resources", fields))
}

fn submit_set(context: &mut Context, input: &Input) -> Result<Submission> {
    let cib = context.session.configuration()?;
    let mut sets = Vec::new();
    for line in input.values.required("sets")?.replace(',', " ").lines() {
        let resources: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        resources.iter().try_for_each(|id| check_exists(&cib, "sets", id))?;
        let is_parallel = input.values.flag("independent") && resources.len() > 1;
        let options = is_parallel.then_some(("sequential", "false")).into_iter().collect();
        sets.extend((!resources.is_empty()).then_some(ResourceSet { resources, options }));
    }
    let action = match input.values.required("relation")? {
        relation if relation == "order" => action::OrderSet { sets, ..Default::default() }.into(),
        score => action::ColocationSet { sets, score: Some(score), ..Default::default() }.into(),
    };
    submission(context, action)
}

fn ticket_view(context: &mut Context) -> Result<FormView> {
    let (status, cib) = (context.status()?, context.session.configuration()?);
    let known = status.state.snapshot.tickets.iter().map(|one| one.id.clone()).collect();
    let policies = [
        ("stop", "Stop the resource"),
        ("demote", "Demote the resource"),
        ("fence", "Fence the nodes that run the resource"),
        ("freeze", "Leave the resource as it is"),
    ];
    let fields = vec![
        resource_field(&cib, "resource", "Resource").value(context.query.text("resource")),
        Field::new("ticket", "Ticket", FieldKind::Suggestions(known))
            .help("The name that it has in booth's configuration.")
            .required(),
        Field::new(
            "o.loss-policy",
            "If this site loses the ticket",
            FieldKind::Radio(labelled(&policies)),
        )
        .value("stop"),
        select("role", "The ticket is needed", &[("", "to run"), ("Promoted", "to be promoted")]),
    ];
    Ok(form(context, "Run only with a ticket", fields).introduction(
        "One of several sites holds a ticket at a time. The resource runs only on that site.",
    ))
}

fn submit_ticket(context: &mut Context, input: &Input) -> Result<Submission> {
    let action = action::TicketDependency {
        resource: existing(&context.session.configuration()?, input, "resource")?,
        ticket: input.values.required("ticket")?,
        role: input.values.optional("role"),
        options: input.values.options("o.").into(),
    };
    submission(context, action.into())
}
