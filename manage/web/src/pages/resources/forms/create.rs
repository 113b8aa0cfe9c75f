//! The form that creates a resource or a fence device from the metadata of its agent.

use action::Operation;
use maud::html;
use pcs::agent::AgentName;
use pcs::metadata::{AgentMetadata, AgentSource as _, Parameter};

use super::fields::{self, FENCE_TARGETS};
use super::groups;
use super::target::{constrainable_ids, existing, ids_of_kind, submission};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission};
use crate::pages::resources::operations::USUAL;
use crate::reply::Section;
use crate::values::Options;

pub(super) const FORM: Form = Form { name: "create", view, submit };

/// Returns the agent that the query names.
pub(super) fn agent(context: &Context) -> Result<(AgentName, AgentMetadata)> {
    let text = context.query.text("agent");
    let name = AgentName::parse(text)
        .ok_or_else(|| Failure::not_found(format!("\"{text}\" is not the name of an agent.")))?;
    let metadata = context.session.host().agents.metadata(&name).map_err(|error| {
        Failure::not_found(format!("The agent {name} cannot be used: {}.", error.reason))
    })?;
    Ok((name, metadata))
}

fn view(context: &mut Context) -> Result<FormView> {
    let (agent, metadata) = agent(context)?;
    let (cib, is_fencing) = (context.session.configuration()?, agent.is_stonith());
    let private = client::agent_files::private_parameters(&agent);
    let field =
        |parameter: &Parameter| fields::for_new("p.", parameter, private.contains(&parameter.name));
    let is_target = |one: &Parameter| FENCE_TARGETS.iter().any(|(name, _)| *name == one.name);
    let rank = |one: &Parameter| fields::common_rank(&one.name, is_fencing);
    let offered =
        metadata.parameters.iter().filter(|one| fields::is_offered(one) && !is_target(one));
    let (mut open, folded): (Vec<_>, Vec<_>) =
        offered.partition(|one| one.required || rank(one).is_some());
    open.sort_by_key(|one| (!one.required, rank(one).unwrap_or(usize::MAX)));

    let name = Field::text("resource", "Name").required();
    let name = name.help("The name in this cluster: letters, digits, \"-\", \"_\" and \".\".");
    let first = [name].into_iter().chain(open.into_iter().map(field)).collect();
    let mut form = match is_fencing {
        true => {
            let targets = FENCE_TARGETS.iter().filter_map(|(name, _)| metadata.parameter(name));
            let mut targets: Vec<Field> = targets.map(field).collect();
            if let Some(list) = targets.first_mut() {
                list.kind = FieldKind::Suggestions(pcs::node::all_names(&cib));
                if admin::fencing::is_board_agent(&metadata) {
                    *list = list
                        .clone()
                        .help("The one node that this management board belongs to.")
                        .required();
                }
            }
            FormView::new(Section::Fencing, "Add a fence device", "/agents?fencing=true", first)
                .group(Group::open("Nodes that it fences", targets))
        }
        false => FormView::new(Section::Resources, "Add a resource", "/agents", first)
            .group(Group::open("Together with other resources", relation_fields(&cib))),
    };
    form.introduction = html! {
        p { code { (agent) } @if let Some(text) = &metadata.shortdesc { " · " (text) } }
    };
    let disabled = Field::new("disabled", "Do not start it yet", FieldKind::Check);
    let (intervals, timeouts) = operation_fields(&default_operations(&agent, &metadata));
    Ok(form
        .group(Group::open("Monitoring", intervals))
        .group(Group::folded("Timeouts", timeouts))
        .group(Group::folded(
            "More settings",
            [disabled].into_iter().chain(folded.into_iter().map(field)).collect(),
        )))
}

fn relation_fields(cib: &cib::Element) -> Vec<Field> {
    vec![
        Field::new(
            "after",
            "Runs with and starts after",
            FieldKind::Suggestions(constrainable_ids(cib)),
        )
        .help("Another resource that this one needs on its node, such as an IP address."),
        Field::new("group", "Group", FieldKind::Suggestions(ids_of_kind(cib, "group")))
            .help("An existing or new group. Its members run on one node and start in order."),
        groups::position_field(cib),
    ]
}

/// Returns the operations that a new resource gets if none is given.
fn default_operations(agent: &AgentName, metadata: &AgentMetadata) -> Vec<Operation> {
    let (all, _) = pcs::operations::defaults(metadata, agent.is_stonith());
    let operation = |pairs: Vec<(String, String)>| {
        let mut options: Options = pairs.into_iter().collect();
        Operation { name: options.remove("name").unwrap_or_default(), options: options.into() }
    };
    all.into_iter().map(operation).collect()
}

/// Returns the fields for the intervals of monitors, and those for timeouts.
fn operation_fields(defaults: &[Operation]) -> (Vec<Field>, Vec<Field>) {
    let (mut intervals, mut timeouts) = (Vec::new(), Vec::new());
    for (at, Operation { name, options }) in defaults.iter().enumerate() {
        let role = options.get("role").map(|role| format!(" when {}", role.to_lowercase()));
        let field = |option: &str, label: String| {
            Field::text(format!("op{at}.{option}"), label + role.as_deref().unwrap_or_default())
                .placeholder(options.get(option).unwrap_or_default())
        };
        if name == "monitor" {
            let help = "The time between two checks, such as 10s or 2min.";
            intervals.push(field("interval", "Monitor interval".to_owned()).help(help));
        }
        if USUAL.contains(&name.as_str()) {
            timeouts.push(field("timeout", format!("Timeout of {name}")));
        }
    }
    (intervals, timeouts)
}

/// Returns the edited operations. One operation replaces all defaults of its name, so the other
/// defaults of that name are returned too.
fn edited_operations(mut all: Vec<Operation>, input: &Input) -> Vec<Operation> {
    let mut edited = Vec::new();
    for (at, operation) in all.iter_mut().enumerate() {
        for option in ["interval", "timeout"] {
            if let Some(value) = input.values.optional(&format!("op{at}.{option}")) {
                operation.options.retain(|(name, _)| name != option);
                operation.options.push((option.to_owned(), value));
                edited.push(operation.name.clone());
            }
        }
    }
    all.retain(|operation| edited.contains(&operation.name));
    all
}

fn submit(context: &mut Context, input: &Input) -> Result<Submission> {
    let ((agent, metadata), values) = (agent(context)?, &input.values);
    let id = values.required("resource")?;
    let (cib, group) = (context.session.configuration()?, values.optional("group"));
    let before = groups::position(&cib, group.as_deref(), input)?;
    let mut actions = vec![
        action::ResourceCreate {
            resource: id.clone(),
            agent: agent.to_string(),
            parameters: values.options("p.").into(),
            operations: edited_operations(default_operations(&agent, &metadata), input),
            group,
            before,
            disabled: values.flag("disabled"),
            ..Default::default()
        }
        .into(),
    ];
    if values.optional("after").is_some() {
        let other = existing(&cib, input, "after")?;
        actions.push(
            action::Colocation {
                resource: id.clone(),
                with: other.clone(),
                score: None,
                role: None,
                with_role: None,
                ..Default::default()
            }
            .into(),
        );
        actions.push(
            action::Order {
                first: other,
                then: id.clone(),
                first_action: None,
                then_action: None,
                ..Default::default()
            }
            .into(),
        );
    }
    submission(&id, actions)
}
