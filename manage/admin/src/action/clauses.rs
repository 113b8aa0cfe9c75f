//! The parts of `pcs` commands that have their own keywords and checks.

use super::command_line::CommandLine;
use super::kinds::{Operation, Options, ResourceSet};
use super::lookup::FENCE_STANDARD;
use crate::syntax::quote;

/// The keywords of `pcs resource create --future`.
pub(super) const CREATE_KEYWORDS: &[&str] =
    &["op", "meta", "clone", "promotable", "bundle", "group", "before", "after"];

/// The actions that an order constraint accepts.
const ORDER_ACTIONS: &[&str] = &["start", "stop", "promote", "demote"];

pub(super) fn holder(is_group: bool) -> &'static str {
    if is_group { "group" } else { "user" }
}

pub(super) fn started(command: CommandLine<'_>) -> CommandLine<'_> {
    command.flag("--start --enable --wait", true)
}

pub(super) fn on_node<'a>(command: CommandLine<'a>, node: &Option<String>) -> CommandLine<'a> {
    node.iter().fold(command, |command, node| command.check_name("node", node).pair("node", node))
}

/// Appends an operation after the keyword `op`, where `pcs` requires at least one option.
pub(super) fn with_operation<'a>(
    command: CommandLine<'a>,
    field: &str,
    operation: &Operation,
) -> CommandLine<'a> {
    let message = "An operation needs at least one option, such as its interval or timeout.";
    let command = command.require(!operation.options.is_empty(), field, message);
    without_name(command.name(field, &operation.name), &operation.options)
}

/// Appends the options of an operation, which must not repeat its name.
pub(super) fn without_name<'a>(command: CommandLine<'a>, options: &Options) -> CommandLine<'a> {
    let message = "The name of an operation is not one of its options.";
    command.require(!options.contains_key("name"), "name", message).pairs(options)
}

pub(super) fn in_group<'a>(
    command: CommandLine<'a>,
    agent: &str,
    group: Option<&str>,
) -> CommandLine<'a> {
    let Some(group) = group else { return command };
    let message = "A fence device cannot be created in a group.";
    let command = command.require(!agent.starts_with(FENCE_STANDARD), "group", message);
    if CREATE_KEYWORDS.contains(&group) {
        command.flag(&format!("--group={}", quote(group)), true)
    } else {
        command.keyword("group").name("group", group).flag("--future", true)
    }
}

/// Appends `[ACTION] RESOURCE`. Without an action, the resource must not be one of `keywords`.
pub(super) fn order_side<'a>(
    command: CommandLine<'a>,
    (field, resource): (&str, &str),
    action: Option<&str>,
    keywords: &'static [&'static str],
) -> CommandLine<'a> {
    let Some(action) = action else { return command.reserving(keywords).name(field, resource) };
    let message = "Use start, stop, promote or demote.";
    let command =
        command.require(ORDER_ACTIONS.contains(&action), &format!("{field}_action"), message);
    command.keyword(action).reserving(&["then"]).name(field, resource)
}

pub(super) fn with_sets<'a>(command: CommandLine<'a>, sets: &[ResourceSet]) -> CommandLine<'a> {
    let command = command.require(!sets.is_empty(), "sets", "At least one set is required.");
    sets.iter().fold(command.reserving(&["set", "setoptions"]), |command, set| {
        command.keyword("set").some_names("sets", &set.resources).pairs(&set.options)
    })
}

/// Appends the paths of a watchdog or of disks, in which `pcs` reads `@` as the start of a node.
pub(super) fn with_paths<'a, 'p>(
    command: CommandLine<'a>,
    field: &str,
    paths: impl IntoIterator<Item = &'p String>,
) -> CommandLine<'a> {
    paths.into_iter().fold(command, |command, path| {
        let is_valid = path.starts_with("/dev/") && !path.contains('@') && !path.contains("..");
        let command = command.require(is_valid, field, "Use the path of a device below /dev.");
        command.pair(field.trim_end_matches('s'), path)
    })
}
