//! `crm_resource`: queries and manages individual resources. The `resource_*` modules implement the
//! commands.

use model::ExitCode;
use pcs::metadata::OptionClass;

use client::manual_action;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};
use super::resource_call::{CommandOutput, Invocation, TOOL, fail, library_failure, live, session};
use super::{
    list_options as lists, resource_agents, resource_by_hand, resource_digests, resource_history,
    resource_move, resource_parameters, resource_queries, resource_relations,
};

const SPECS: [Spec; 71] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    ('r', "resource", Takes::Value),
    (' ', "output-as", Takes::Value),
    ('L', "list", Takes::Nothing),
    ('l', "list-raw", Takes::Nothing),
    ('O', "list-operations", Takes::Nothing),
    ('o', "list-all-operations", Takes::Nothing),
    (' ', "list-standards", Takes::Nothing),
    (' ', "list-ocf-providers", Takes::Optional),
    (' ', "list-agents", Takes::Value),
    (' ', "list-ocf-alternatives", Takes::Value),
    (' ', "show-metadata", Takes::Value),
    ('q', "query-xml", Takes::Nothing),
    ('w', "query-xml-raw", Takes::Nothing),
    ('g', "get-parameter", Takes::Value),
    ('G', "get-property", Takes::Value),
    ('W', "locate", Takes::Nothing),
    ('a', "constraints", Takes::Nothing),
    ('A', "stack", Takes::Nothing),
    ('Y', "why", Takes::Nothing),
    (' ', "validate", Takes::Optional),
    ('C', "cleanup", Takes::Nothing),
    ('R', "refresh", Takes::Nothing),
    ('P', "reprobe", Takes::Nothing),
    ('p', "set-parameter", Takes::Value),
    ('d', "delete-parameter", Takes::Value),
    ('M', "move", Takes::Nothing),
    ('B', "ban", Takes::Nothing),
    ('U', "clear", Takes::Nothing),
    (' ', "un-move", Takes::Nothing),
    ('e', "expired", Takes::Nothing),
    ('u', "lifetime", Takes::Value),
    (' ', "promoted", Takes::Nothing),
    (' ', "master", Takes::Nothing),
    ('D', "delete", Takes::Nothing),
    ('F', "fail", Takes::Nothing),
    (' ', "restart", Takes::Nothing),
    (' ', "wait", Takes::Nothing),
    (' ', "digests", Takes::Nothing),
    (' ', "force-demote", Takes::Nothing),
    (' ', "force-stop", Takes::Nothing),
    (' ', "force-start", Takes::Nothing),
    (' ', "force-promote", Takes::Nothing),
    (' ', "force-check", Takes::Optional),
    ('N', "node", Takes::Value),
    ('H', "host-uname", Takes::Value),
    (' ', "recursive", Takes::Nothing),
    ('t', "resource-type", Takes::Value),
    ('v', "parameter-value", Takes::Value),
    ('m', "meta", Takes::Nothing),
    ('z', "utilization", Takes::Nothing),
    (' ', "element", Takes::Nothing),
    ('n', "operation", Takes::Value),
    ('I', "interval", Takes::Value),
    (' ', "class", Takes::Value),
    (' ', "agent", Takes::Value),
    (' ', "provider", Takes::Value),
    (' ', "option", Takes::Value),
    ('s', "set-name", Takes::Value),
    ('i', "nvpair", Takes::Value),
    ('T', "timeout", Takes::Value),
    ('f', "force", Takes::Nothing),
    ('S', "set-property", Takes::Value),
    ('c', "list-cts", Takes::Nothing),
    ('x', "xml-file", Takes::Value),
    (' ', "list-options", Takes::Value),
    (' ', "all", Takes::Nothing),
];

const COMMANDS: [&str; 39] = [
    "list",
    "list-raw",
    "list-operations",
    "list-all-operations",
    "list-options",
    "list-standards",
    "list-ocf-providers",
    "list-agents",
    "list-ocf-alternatives",
    "show-metadata",
    "query-xml",
    "query-xml-raw",
    "get-parameter",
    "get-property",
    "locate",
    "constraints",
    "stack",
    "why",
    "validate",
    "cleanup",
    "refresh",
    "reprobe",
    "set-parameter",
    "set-property",
    "delete-parameter",
    "move",
    "ban",
    "clear",
    "un-move",
    "delete",
    "fail",
    "restart",
    "wait",
    "digests",
    "force-demote",
    "force-stop",
    "force-start",
    "force-promote",
    "force-check",
];

/// Runs `crm_resource`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, super::resource_usage::USAGE)?;
    let xml = frame::wants_xml(&options)?;
    // These errors belong to the parsing of options, so they have no XML form.
    resource_by_hand::option_pairs(&options)?;
    if options.has("list-options") {
        option_class(&options)?;
    }
    let command = options.last_of(&COMMANDS).unwrap_or("list");
    let takes_pairs =
        matches!(command, "validate" | "digests") || manual_action::action(command).is_some();
    if !options.words.is_empty() && !takes_pairs {
        let answer =
            fail(ExitCode::Usage, format!("non-option words: {}", options.words.join(" ")));
        return Err(frame::failed(TOOL, arguments, xml, answer));
    }
    if options.has("expired") && !matches!(command, "clear" | "un-move") {
        let answer = fail(ExitCode::Usage, "--expired requires --clear or -U");
        return Err(frame::failed(TOOL, arguments, xml, answer));
    }
    let mut call = Invocation::new(options);
    let output = dispatch(&mut call, command)
        .map_err(|answer| frame::failed(TOOL, arguments, xml, answer))?;
    let answer = ToolOutput { out: output.text, err: output.stderr, code: output.code };
    Ok(if xml { frame::with_status(TOOL, arguments, output.xml, answer) } else { answer })
}

fn dispatch(call: &mut Invocation, command: &str) -> Result<CommandOutput, ToolOutput> {
    match command {
        "list" => resource_queries::list(call),
        "list-raw" => resource_queries::names(call),
        "list-options" => list_options(call),
        "query-xml" => resource_queries::xml(call, true),
        "query-xml-raw" => resource_queries::xml(call, false),
        "locate" => resource_queries::locate(call),
        "why" => resource_queries::why(call),
        "list-operations" => resource_history::operations(call, false),
        "list-all-operations" => resource_history::operations(call, true),
        "cleanup" => resource_history::clean_up(call, true),
        "refresh" | "reprobe" => resource_history::clean_up(call, false),
        "fail" => resource_history::fail_resource(call),
        "constraints" => resource_relations::constraints(call, false),
        "stack" => resource_relations::constraints(call, true),
        "list-standards"
        | "list-ocf-providers"
        | "list-agents"
        | "list-ocf-alternatives"
        | "show-metadata" => resource_agents::run(call, command),
        "get-parameter" => resource_parameters::get(call),
        "get-property" => resource_parameters::get_property(call),
        "set-parameter" => resource_parameters::set(call),
        "set-property" => resource_parameters::set_property(call),
        "delete-parameter" => resource_parameters::delete(call),
        "move" => resource_move::prefer(call),
        "ban" => resource_move::ban(call),
        "clear" | "un-move" => resource_move::clear(call),
        "delete" => resource_parameters::delete_resource(call),
        "restart" => resource_parameters::restart(call),
        "wait" => wait(call),
        "digests" => resource_digests::run(call),
        "validate" => resource_by_hand::validate(call),
        other => match manual_action::action(other) {
            Some(action) => resource_by_hand::force(call, other, action),
            None => Err(fail(ExitCode::Software, format!("--{other} is not a command"))),
        },
    }
}

fn option_class(options: &Options) -> Result<OptionClass, ToolOutput> {
    match options.value("list-options").unwrap_or_default() {
        "primitive" => Ok(OptionClass::Primitive),
        "fencing" => Ok(OptionClass::Fencing),
        kind => Err(fail(
            ExitCode::Usage,
            format!("Invalid --list-options value '{kind}'. Allowed values: fencing, primitive"),
        )),
    }
}

fn list_options(call: &Invocation) -> Result<CommandOutput, ToolOutput> {
    let class = option_class(&call.options)?;
    Ok(CommandOutput {
        xml: vec![lists::resource_xml(class)],
        ..CommandOutput::text(lists::text(class, call.options.has("all")))
    })
}

/// Waits until the cluster is idle. Returns immediately for a CIB file.
fn wait(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let timeout = call.timeout()?.unwrap_or(admin::DEFAULT_WAIT_TIMEOUT);
    if !call.is_live()? {
        return Ok(CommandOutput::default());
    }
    match session().wait(timeout) {
        Ok(()) => return Ok(CommandOutput::default()),
        Err(admin::Error::Timeout) => {}
        Err(error) => return Err(library_failure(&error)),
    }
    let pending = live()?.info().map(|info| info.waiting).unwrap_or_default();
    let pending: Vec<String> = pending.into_iter().map(|what| format!("\n\t{what}")).collect();
    Err(fail(
        ExitCode::Timeout,
        format!(
            "the cluster was still busy after {} s{}\nError performing operation: {}",
            timeout.as_secs_f32(),
            pending.concat(),
            ExitCode::Timeout
        ),
    ))
}
