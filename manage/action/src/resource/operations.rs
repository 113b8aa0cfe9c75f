//! The actions that change the operations of a resource.

use pcs::nvset::Pairs;
use pcs::resource::update;
use pcs::{Report, Severity};

use super::kind::on;
use crate::ResourceUpdate;
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "op add", parse_add, ADD, "Add an operation").also("-f").checked_from(2),
    command("resource", "op delete|op remove", parse_delete, DELETE, "Delete an operation").also("-f"),
    command("stonith", "op add", parse_add, ADD, "Add an operation").also("-f").checked_from(2),
    command("stonith", "op delete|op remove", parse_delete, DELETE, "Delete an operation").also("-f"),
];

const ADD: &str = "<id> <action> [options] [--force]";
const DELETE: &str = "<id> <action> [options] | <operation id>";

/// An operation of a resource.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// The agent's action, such as `monitor`.
    pub name: String,
    /// Options such as `interval` and `timeout`.
    #[serde(default)]
    pub options: Options,
}

impl Operation {
    /// Returns the operation as the `pcs` crate takes it: its options, after one called `name`.
    pub fn to_pairs(&self) -> Pairs {
        [vec![("name".to_owned(), self.name.clone())], self.options.modern()].concat()
    }

    /// Parses `NAME OPTION=VALUE…`, of which the name is required.
    fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Self> {
        let named = [&[format!("name={}", words[0])], &words[1..]].concat();
        let mut options = input.modern_options(&named)?;
        Ok(Self { name: options.remove(0).1, options })
    }

    fn append_to(&self, line: CommandLine, field: &str) -> CommandLine {
        line.name(field, &self.name).pairs_except(&["name"], &self.options)
    }
}

/// Splits words into operations, each a name followed by `name=value` options.
fn split(words: &[String]) -> impl Iterator<Item = &[String]> {
    words.chunk_by(|_, next| next.contains('='))
}

/// Parses the `op` sections of a new resource, in which each operation needs an option.
pub(crate) fn parse_all(input: &mut Input<'_>, sections: &[Vec<String>]) -> Parsed<Vec<Operation>> {
    let message = "When using 'op' you must specify an operation name and at least one option";
    if sections.iter().any(Vec::is_empty) {
        return fail(message);
    }
    if sections.iter().any(|words| words[0].contains('=')) {
        return fail("When using 'op' you must specify an operation name after 'op'");
    }
    if sections.iter().flat_map(|words| split(words)).any(|words| words.len() < 2) {
        return fail(message);
    }
    parse_loose(input, sections)
}

/// Like [`parse_all`], but accepts an operation without options.
pub(super) fn parse_loose(
    input: &mut Input<'_>,
    sections: &[Vec<String>],
) -> Parsed<Vec<Operation>> {
    sections
        .iter()
        .flat_map(|words| split(words))
        .map(|words| Operation::parse(input, words))
        .collect()
}

/// Appends each operation after the keyword `op`, where `pcs` requires at least one option.
pub(crate) fn with_all(line: CommandLine, operations: &[Operation]) -> CommandLine {
    let message = "An operation needs at least one option, such as its interval or timeout.";
    operations.iter().fold(line, |line, one| {
        one.append_to(
            line.keyword("op").require(!one.options.is_empty(), "operations", message),
            "operations",
        )
    })
}

/// Adds an operation to a resource.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationAdd {
    pub resource: String,
    pub operation: Operation,
    /// `true` to add the operation beside another with the same name.
    #[serde(default)]
    pub allow_duplicate: bool,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.require_own_kind(&words[..words.len().min(1)], "op add")?;
    let [resource, name, options @ ..] = words else { return input.usage() };
    let options = input.modern_options(&words::without_empty(options))?;
    let operation = Operation { name: name.clone(), options };
    Ok(OperationAdd {
        resource: resource.clone(),
        operation,
        allow_duplicate: input.has("--force"),
    }
    .into())
}

impl Definition for OperationAdd {
    fn title(&self) -> String {
        format!("Add a {} operation to {}", self.operation.name, self.resource)
    }

    fn print(&self, cib: &Element) -> CommandLine {
        let line = self.operation.append_to(on(cib, "op add", &self.resource), "operation");
        line.flag("--force", self.allow_duplicate)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let (pairs, known) = (self.operation.to_pairs(), env.reports.len());
        let outcome = update::add_operation(env, &self.resource, &pairs, force);
        let is_duplicate =
            |report: &Report| matches!(report.message, Message::OperationAlready { .. });
        let mut errors =
            env.reports[known..].iter().filter(|one| one.severity == Severity::Error).peekable();
        if outcome.is_ok()
            || !self.allow_duplicate
            || errors.peek().is_none()
            || !errors.all(is_duplicate)
        {
            return outcome;
        }
        env.reports.truncate(known);
        let outcome = update::add_operation(env, &self.resource, &pairs, true);
        env.reports.retain(|report| !is_duplicate(report));
        outcome
    }
}

/// Replaces an operation, as `pcs resource update ID op` does. The option `id` selects it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationUpdate {
    pub resource: String,
    pub operation: Operation,
}

impl OperationUpdate {
    /// Returns the option `id` if `pcs resource update` would replace another operation than that.
    /// The command always replaces the first operation with the same name and role.
    fn shadowed_id(&self, cib: &Element) -> Option<&str> {
        let Operation { name, options } = &self.operation;
        let id = options.get("id")?;
        let list = pcs::resource::find(cib, &self.resource)?.child("operations")?;
        let role = |text: Option<&str>| text.map(|text| pcs::constraint::role(text).0);
        let wanted = role(options.get("role"));
        let is_same =
            |one: &&Element| one.get("name") == Some(name) && role(one.get("role")) == wanted;
        let is_first = list.children_named("op").find(is_same).and_then(Element::id) == Some(id);
        (!is_first && list.children_named("op").any(|one| one.id() == Some(id))).then_some(id)
    }
}

impl Definition for OperationUpdate {
    fn title(&self) -> String {
        format!("Change the {} operation of {}", self.operation.name, self.resource)
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        let Self { resource, operation } = self.clone();
        Some(match self.shadowed_id(cib) {
            // The other operation with this name was there before, so it is no reason to refuse.
            Some(id) => vec![
                OperationDelete { id: id.to_owned() }.into(),
                OperationAdd { resource, operation, allow_duplicate: true }.into(),
            ],
            None => {
                let operations = vec![operation];
                vec![
                    ResourceUpdate {
                        resource,
                        operations,
                        skip_validation: true,
                        ..Default::default()
                    }
                    .into(),
                ]
            }
        })
    }

    /// Serves to check the fields, so that an error names those of this action.
    fn print(&self, cib: &Element) -> CommandLine {
        let message = "An operation needs at least one option, such as its interval or timeout.";
        let line = on(cib, "update", &self.resource).keyword("op").reserving(&["op", "meta"]);
        self.operation.append_to(
            line.require(!self.operation.options.is_empty(), "operation", message),
            "operation",
        )
    }
}

/// Deletes the operation with this id.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationDelete {
    pub id: String,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (id, rest @ [name, options @ ..]) = input.first(words)? else {
        return Ok(OperationDelete { id: words[0].clone() }.into());
    };
    input.require_own_kind(&words[..1], "op delete")?;
    if options.iter().any(|option| !option.contains('=')) {
        return fail(format!("Unable to find operation matching: {}", rest.join(" ")));
    }
    let operation = Operation { name: name.clone(), options: input.modern_options(options)? };
    Ok(OperationDeleteMatching { resource: id, operation }.into())
}

impl Definition for OperationDelete {
    fn title(&self) -> String {
        format!("Delete the operation {}", self.id)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource op delete").name("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        update::delete_operation_by_id(env, &self.id)
    }
}

/// Deletes the operation of a resource that has exactly these options. Without options, it deletes
/// all operations with this name.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationDeleteMatching {
    pub resource: String,
    pub operation: Operation,
}

impl Definition for OperationDeleteMatching {
    fn title(&self) -> String {
        format!("Delete the {} operation of {}", self.operation.name, self.resource)
    }

    fn print(&self, cib: &Element) -> CommandLine {
        self.operation.append_to(on(cib, "op delete", &self.resource), "operation")
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        let Operation { name, options } = &self.operation;
        let shown =
            options.iter().fold(name.clone(), |all, (name, value)| format!("{all} {name}={value}"));
        update::delete_operation(env, &self.resource, &self.operation.to_pairs(), &shown)
    }
}
