//! The form that edits, adds and deletes the operations of a resource.

use action::{Action, Operation};
use cib::Element;
use pcs::agent::AgentName;
use pcs::metadata::AgentSource as _;

use super::target::{Target, submission};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, choices, labelled};
use crate::pages::resources::operations::{configured, interval_ms, rank};
use crate::values::Options;

pub(super) const FORM: Form = Form { name: "operations", view, submit };

/// Returns the prefix of an operation's fields.
fn prefix(operation: &Element) -> String {
    format!("op[{}].", operation.id().unwrap_or_default())
}

fn title(operation: &Element) -> String {
    let mut title = operation.get("name").unwrap_or_default().to_owned();
    let interval = operation.get("interval").filter(|_| interval_ms(operation) > 0);
    title.extend(interval.map(|interval| format!(" every {interval}")));
    title.extend(operation.get("role").map(|role| format!(" when {}", role.to_lowercase())));
    title
}

/// Returns the choice of the reaction to a failed operation.
fn on_fail(name: String, label: &str) -> Field {
    let mut all = labelled(&[("", "the default")]);
    all.extend(choices(pcs::operations::ON_FAIL));
    Field::new(name, label, FieldKind::Select(all))
}

const ON_FAIL_HELP: &str = "This is the option on-fail. By default the resource restarts; a failed \
                            stop fences the node, or blocks the resource if fencing is off.";

fn view(context: &mut Context) -> Result<FormView> {
    let target = Target::read_primitive(context)?;
    let mut form = target.form(format!("Operations of {}", target.id), Vec::new()).introduction(
        "Write times such as 10s or 2min. An operation that exceeds its timeout has failed.",
    );
    let (mut timeouts, mut reactions, mut all) = (Vec::new(), Vec::new(), Vec::new());
    let mut operations: Vec<&Element> = configured(&target.element).collect();
    operations.sort_by_key(|one| rank(one.get("name").unwrap_or_default()));
    for operation in operations {
        let field = |option: &str, label: &str| {
            Field::text(prefix(operation) + option, label)
                .value(operation.get(option).unwrap_or_default())
        };
        let timeout = |label: &str| field("timeout", label).placeholder("the cluster's default");
        let reaction = |label: &str| {
            on_fail(prefix(operation) + "on-fail", label)
                .value(operation.get("on-fail").unwrap_or_default())
        };
        if interval_ms(operation) > 0 {
            let fields = vec![
                field("interval", "Interval").required(),
                timeout("Timeout"),
                reaction("After a failure").help(ON_FAIL_HELP),
            ];
            form = form.group(Group::open(title(operation), fields));
        } else {
            timeouts.push(timeout(&title(operation)));
            reactions.push(reaction(&format!("After a failed {}", title(operation))));
        }
        all.push((operation.id().unwrap_or_default().to_owned(), title(operation)));
    }
    let agent = AgentName::of(&pcs::resource::expanded(&target.cib, &target.element));
    let metadata = context.session.host().agents.metadata(&agent).unwrap_or_default();
    let (advised, _) = pcs::operations::defaults(&metadata, agent.is_stonith());
    let mut names: Vec<String> = advised
        .iter()
        .filter_map(|pairs| pcs::nvset::get(pairs, "name"))
        .map(str::to_owned)
        .collect();
    names.sort();
    names.dedup();
    let roles = [
        ("", "any"),
        ("Promoted", "promoted"),
        ("Unpromoted", "unpromoted"),
        ("Stopped", "stopped"),
    ];
    let new = vec![
        Field::new("new.name", "Action", FieldKind::Suggestions(names))
            .help("Such as monitor, start or stop."),
        Field::text("new.interval", "Interval of the new operation")
            .help("Only a monitor needs one."),
        Field::text("new.timeout", "Timeout of the new operation"),
        Field::new("new.role", "Role", FieldKind::Select(labelled(&roles))),
        on_fail("new.on-fail".to_owned(), "After a failure of the new operation"),
    ];
    let add = Group { is_folded: !all.is_empty(), ..Group::open("Add an operation", new) };
    let delete = (!all.is_empty())
        .then(|| Field::new("delete", "Operations to delete", FieldKind::Checks(all)));
    Ok(form
        .group(Group::open("Timeouts", timeouts))
        .group(Group::folded("Failures of the other operations", reactions))
        .group(add)
        .group(Group::folded("Delete operations", Vec::from_iter(delete))))
}

fn submit(context: &mut Context, input: &Input) -> Result<Submission> {
    let Target { id: resource, element, .. } = Target::read_primitive(context)?;
    let deleted = input.values.list("delete");
    let mut actions: Vec<Action> =
        deleted.iter().map(|id| action::OperationDelete { id: id.clone() }.into()).collect();
    for old in configured(&element).filter(|one| deleted.iter().all(|id| one.id() != Some(id))) {
        let changes = input.changes(&prefix(old));
        if let Some(option) = changes.keys().next() {
            if has_nested_settings(old) {
                let message = "This operation has sets of attributes that an edit here would remove. \
                               Edit it in an export, under Cluster, Configuration.";
                return Err(Failure::field(&(prefix(old) + option), message));
            }
            actions.push(
                action::OperationUpdate {
                    resource: resource.clone(),
                    operation: updated(old, changes),
                }
                .into(),
            );
        }
    }
    let mut options = input.values.options("new.");
    match options.remove("name") {
        Some(name) => {
            actions.push(
                action::OperationAdd {
                    resource: resource.clone(),
                    operation: Operation { name, options: options.into() },
                    ..Default::default()
                }
                .into(),
            );
        }
        None if options.is_empty() => {}
        None => return Err(Failure::field("new.name", "The new operation needs an action.")),
    }
    submission(&resource, actions)
}

/// Returns `true` if an operation contains more than the check level, which [`updated`] keeps.
fn has_nested_settings(operation: &Element) -> bool {
    operation.children().any(|set| {
        let is_level = |pair: &Element| {
            set.name() == "instance_attributes" && pair.get("name") == Some("OCF_CHECK_LEVEL")
        };
        set.get("id-ref").is_some() || !set.children().all(is_level)
    })
}

/// Returns an operation with all its options, because an update replaces the whole operation.
fn updated(old: &Element, changes: Options) -> Operation {
    let level = pcs::nvset::value(old, "instance_attributes", "OCF_CHECK_LEVEL");
    let present = old.attributes().chain(level.map(|level| ("OCF_CHECK_LEVEL", level)));
    let mut options: Options =
        present.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    options.extend(changes.into_iter().map(|(name, value)| (name, value.trim().to_owned())));
    options.retain(|_, value| !value.is_empty());
    Operation { name: options.remove("name").unwrap_or_default(), options: options.into() }
}
