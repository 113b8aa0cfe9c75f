//! The forms that edit a resource's parameters, and its meta attributes, utilization and description.

use std::collections::BTreeSet;

use cib::Element;
use pcs::agent::AgentName;
use pcs::metadata::{AgentSource as _, OptionClass, Parameter};
use status::effective::own;

use super::fields::{self, FENCE_TARGETS};
use super::target::{Target, submission};
use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, choices};
use crate::pages::resources::masked::Masked;
use crate::values::Options;

pub(super) const SETTINGS: Form =
    Form { name: "settings", view: settings_view, submit: submit_settings };
pub(super) const META: Form = Form { name: "meta", view: meta_view, submit: submit_meta };

/// The meta attributes that are not folded, even if they are not set.
const COMMON_META: [&str; 4] =
    ["resource-stickiness", "migration-threshold", "failure-timeout", "clone-max"];

/// One kind of attributes of a resource, and the prefix of their fields.
#[derive(Clone, Copy)]
struct Attributes {
    kind: &'static str,
    prefix: &'static str,
}

const PARAMETERS: Attributes = Attributes { kind: "instance_attributes", prefix: "p." };
const META_ATTRIBUTES: Attributes = Attributes { kind: "meta_attributes", prefix: "m." };
const UTILIZATION: Attributes = Attributes { kind: "utilization", prefix: "u." };

/// A resource's configuration with and without its secrets.
struct Current {
    plain: Element,
    masked: Element,
    /// The parameters that the agent marks as secret.
    private: BTreeSet<String>,
}

impl Current {
    fn of(Target { cib, element, .. }: &Target) -> Self {
        let plain = pcs::resource::expanded(cib, element).into_owned();
        Self { plain, masked: Masked::new(cib, element, cib).element, private: BTreeSet::new() }
    }

    /// Returns the fields of the attributes that are set or common, and the fields of the others.
    fn fields(
        &self,
        Attributes { kind, prefix }: Attributes,
        mut known: Vec<Parameter>,
        is_common: impl Fn(&Parameter) -> bool,
    ) -> (Vec<Field>, Vec<Field>) {
        let pairs = self.plain.children_named(kind).flat_map(|set| set.children_named("nvpair"));
        for name in pairs.filter_map(|pair| pair.get("name")) {
            if known.iter().all(|one| one.name != name) {
                known.push(fields::described(name, "string", "", ""));
            }
        }
        let (mut open, mut folded) = (Vec::new(), Vec::new());
        for parameter in &known {
            let name = &parameter.name;
            let field = fields::field(prefix, parameter, self.private.contains(name));
            match own(&self.plain, kind, name) {
                Some(value) => open.push(with_value(field, value, own(&self.masked, kind, name))),
                None if !fields::is_offered(parameter) => {}
                None if is_common(parameter) => open.push(field),
                None => folded.push(field),
            }
        }
        (open, folded)
    }
}

/// Puts the present value into a field, unless any part of the value is secret.
fn with_value(field: Field, value: &str, masked: Option<&str>) -> Field {
    if field.kind == FieldKind::Secret || masked != Some(value) {
        Field { kind: FieldKind::Secret, ..field }.placeholder(KEPT_SECRET)
    } else if value.contains('\n') {
        // A browser sends line ends as CR LF, which must not count as an edit.
        Field { kind: FieldKind::Lines, ..field }.value(value.replace('\n', "\r\n"))
    } else {
        field.value(value)
    }
}

const KEPT_SECRET: &str = "set; leave empty to keep it";

/// Returns the field that removes secrets, because an empty secret field keeps its value.
fn removal(
    Attributes { kind, prefix }: Attributes,
    current: &Current,
    open: &[Field],
) -> Option<Field> {
    let is_set = |field: &&Field| {
        field.kind == FieldKind::Secret && own(&current.plain, kind, &field.label).is_some()
    };
    let names = choices(open.iter().filter(is_set).map(|field| &field.label));
    let field = |names| {
        Field::new(format!("remove-{prefix}"), "Remove these secrets", FieldKind::Checks(names))
    };
    (!names.is_empty()).then(|| field(names))
}

fn others(attributes: Attributes, label: &str) -> Field {
    // Without metadata, any parameter may be a secret.
    let kind =
        if attributes.kind == PARAMETERS.kind { FieldKind::SecretLines } else { FieldKind::Lines };
    Field::new(format!("other-{}", attributes.kind), label, kind)
        .help("Write one NAME=VALUE on each line.")
}

/// Returns the attributes that the user has edited, added or removed.
fn changes(Attributes { kind, prefix }: Attributes, input: &Input) -> Result<Options> {
    let mut changes = input.changes(prefix);
    changes.values_mut().for_each(|value| *value = value.replace("\r\n", "\n"));
    changes.extend(fields::parse_others(input, &format!("other-{kind}"))?);
    let removed = input.values.list(&format!("remove-{prefix}"));
    changes.extend(removed.into_iter().map(|name| (name, String::new())));
    Ok(changes)
}

fn settings_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read_primitive(context)?;
    let mut current = Current::of(&target);
    let agent = AgentName::of(&current.plain);
    current.private = client::agent_files::private_parameters(&agent);
    let metadata = context.session.host().agents.metadata(&agent);
    let introduction = match &metadata {
        Ok(_) => {
            "A cleared field returns to the agent's default. The plan shows whether a restart \
             follows."
                .to_owned()
        }
        Err(error) => format!("The agent {agent} cannot describe its settings: {}.", error.reason),
    };
    let is_common = |one: &Parameter| {
        one.required
            || fields::common_rank(&one.name, agent.is_stonith()).is_some()
            || FENCE_TARGETS.iter().any(|(name, _)| *name == one.name)
    };
    let has_metadata = metadata.is_ok();
    let (mut open, mut folded) =
        current.fields(PARAMETERS, metadata.unwrap_or_default().parameters, is_common);
    folded.extend(removal(PARAMETERS, &current, &open));
    folded.extend((!has_metadata).then(|| others(PARAMETERS, "Other settings")));
    if open.is_empty() {
        open = std::mem::take(&mut folded);
    }
    let form = target.form(format!("Settings of {}", target.id), open);
    Ok(form.introduction(&introduction).group(Group::folded("More settings", folded)))
}

fn submit_settings(context: &mut Context, input: &Input) -> Result<Submission> {
    let (id, parameters) = (context.query.text("resource"), changes(PARAMETERS, input)?);
    let is_edited = !parameters.is_empty();
    let update = action::ResourceUpdate {
        resource: id.to_owned(),
        parameters: parameters.into(),
        ..Default::default()
    }
    .into();
    submission(id, Vec::from_iter(is_edited.then_some(update)))
}

fn meta_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let (current, is_primitive) = (Current::of(&target), target.element.name() == "primitive");
    let mut known =
        if pcs::resource::is_clone(&target.element) { fields::clone_options() } else { Vec::new() };
    // Guest nodes have commands of their own.
    let options = context.session.host().agents.options(OptionClass::Primitive);
    known.extend(options.into_iter().filter(|one| !one.name.starts_with("remote-")));
    let (open, mut folded) =
        current.fields(META_ATTRIBUTES, known, |one| COMMON_META.contains(&one.name.as_str()));
    folded.extend(removal(META_ATTRIBUTES, &current, &open));
    folded.push(others(META_ATTRIBUTES, "Other meta attributes"));
    let description = current.masked.get("description").unwrap_or_default().replace('\n', " ");
    let first =
        [Field::text("d.description", "Description").value(description)].into_iter().chain(open);
    let form = target
        .form(format!("Cluster options of {}", target.id), first.collect())
        .introduction(
            "These meta attributes tell the cluster how to treat the resource. A cleared field \
             returns to the default.",
        )
        .group(Group::folded("More options", folded));
    if !is_primitive {
        return Ok(form);
    }
    let help = "The amount that the resource uses of a node's capacity with this name.";
    let usual = ["cpu", "memory"].map(|name| fields::described(name, "integer", "", help));
    let (mut utilization, _) = current.fields(UTILIZATION, usual.into(), |_| true);
    utilization.push(others(UTILIZATION, "Other capacities"));
    Ok(form.group(Group::folded("Utilization", utilization)))
}

fn submit_meta(context: &mut Context, input: &Input) -> Result<Submission> {
    let id = context.query.text("resource");
    let (meta, utilization) = (changes(META_ATTRIBUTES, input)?, changes(UTILIZATION, input)?);
    let mut actions = Vec::new();
    if let Some(description) = input.changes("d.").remove("description") {
        actions.push(action::ResourceDescribe { resource: id.to_owned(), description }.into());
    }
    if !meta.is_empty() {
        actions.push(action::ResourceMeta { resource: id.to_owned(), meta: meta.into() }.into());
    }
    if !utilization.is_empty() {
        actions.push(
            action::ResourceUtilization {
                resource: id.to_owned(),
                utilization: utilization.into(),
            }
            .into(),
        );
    }
    submission(id, actions)
}
