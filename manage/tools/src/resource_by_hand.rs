//! The `crm_resource` commands that run an agent locally, bypassing the cluster: `--force-*` and
//! `--validate`.

use std::fmt::Write as _;

use cib::Element;
use model::ExitCode;
use pcs::agent::AgentName;
use status::effective;
use status::exit_codes::{execution_status, exit_status};

use client::agent_files;
use client::manual_action::{self, ActionResult, RunError, RunOptions};

use super::answer::ToolOutput;
use super::frame::with_text;
use super::options::Options;
use super::resource_call::{CommandOutput, Invocation, TOOL, fail, operation_failed};

/// Runs `--validate`, in which an agent checks a resource's parameters or those on the command
/// line.
pub(super) fn validate(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let names = ["class", "provider", "agent"];
    if !names.iter().any(|name| call.options.has(name)) {
        let element = primitive(call, "validate")?;
        return run(call, &element, "validate", "validate-all");
    }
    if call.options.has("resource") {
        return Err(fail(
            ExitCode::Usage,
            "--resource cannot be used with --class, --agent, and --provider",
        ));
    }
    let mut element = Element::new("primitive");
    for (name, key) in names.into_iter().zip(["class", "provider", "type"]) {
        if let Some(value) = call.options.value(name) {
            element.set(key, value);
        }
    }
    let agent = AgentName::of(&element);
    if agent.kind.is_empty() || !agent_files::is_installed(&agent) {
        let part = |name| call.options.value(name).unwrap_or_default();
        let (class, provider, kind) = (part("class"), part("provider"), part("agent"));
        return Err(fail(
            ExitCode::Usage,
            format!("{class}:{provider}:{kind} is not a known resource"),
        ));
    }
    run(call, &element, "validate", "validate-all")
}

/// Runs a `--force-*` command, which executes an agent action locally.
pub(super) fn force(
    call: &mut Invocation,
    word: &str,
    action: &str,
) -> Result<CommandOutput, ToolOutput> {
    let element = primitive(call, word)?;
    let document = call.document()?;
    let here = if call.is_live()? { Some(call.this_node()?) } else { None };
    let active =
        manual_action::active_elsewhere(&document, call.resource()?, action, here.as_deref());
    if !active.is_empty() && !call.options.has("force") {
        return Err(operation_failed(
            ExitCode::Unsafe,
            &format!(
                "it is not safe to {action} {} here: the cluster reports that it is active on {}; \
                 set target-role=Stopped first, or use --force",
                call.resource()?,
                active.join(", ")
            ),
        ));
    }
    run(call, &element, word, action)
}

/// Returns the selected primitive with its template expanded. For a clone, returns the cloned
/// primitive.
fn primitive(call: &mut Invocation, word: &str) -> Result<Element, ToolOutput> {
    // Report a missing `--resource` before connecting to the CIB.
    call.resource()?;
    let document = call.document()?;
    let mut element = call.element(&document)?;
    if pcs::resource::is_clone(&element) {
        let inner = element.children().find(|child| child.name() == "primitive").cloned();
        element = inner.unwrap_or(element);
    }
    if element.name() == "primitive" {
        let whole = effective::expanded(&document, &element);
        return Ok(pcs::references::resolved(&document, &whole).into_owned());
    }
    let kind = pcs::resource::kind(&element);
    Err(operation_failed(
        ExitCode::UnimplementFeature,
        &format!("Sorry, the {word} option doesn't support {kind} resources"),
    ))
}

/// Returns the parameters that `--option` gives.
pub(super) fn option_pairs(options: &Options) -> Result<Vec<(String, String)>, ToolOutput> {
    let mut pairs = Vec::new();
    for option in options.values("option") {
        let Some((name, value)) = option.split_once('=') else {
            return Err(fail(ExitCode::Usage, format!("--option={option} is not NAME=VALUE")));
        };
        pairs.push((name.to_owned(), value.to_owned()));
    }
    Ok(pairs)
}

fn run(
    call: &mut Invocation,
    element: &Element,
    word: &str,
    action: &str,
) -> Result<CommandOutput, ToolOutput> {
    let timeout = match call.timeout()? {
        Some(timeout) => timeout,
        None if call.options.has("resource") => {
            effective::operation_timeout(&call.document()?, element, action)
        }
        None => effective::OPERATION_TIMEOUT,
    };
    let mut instead = option_pairs(&call.options)?;
    let words = call.overrides()?;
    let agent = AgentName::of(element);
    // Use the name from the command line, so that a clone is reported under its own name.
    let resource = call.options.value("resource").unwrap_or_default();
    let mut report = CommandOutput::default();
    let overrides = show_overrides(&words, resource, &mut report.text);
    let mut xml = Element::new("resource-agent-action")
        .with("action", word)
        .with("class", agent.standard.as_str())
        .with("type", agent.kind.as_str());
    if !resource.is_empty() {
        xml.set("rsc", resource);
    }
    if let Some(provider) = &agent.provider {
        xml.set("provider", provider.as_str());
    }
    instead.extend(words);
    let trace = call.options.has("verbose");
    let how = RunOptions { timeout, trace, level: call.options.value(word), overrides: &instead };
    let (code, parts) = match manual_action::run(element, action, how) {
        Ok(mut done) => {
            resource.clone_into(&mut done.resource);
            if !call.is_quiet() {
                let _infallible = writeln!(report.text, "{}", done.line(word));
            }
            report.text.push_str(&output(&done, trace));
            (ExitCode::from_code(done.code), result(&done))
        }
        Err(error @ RunError::Unsupported(_)) => {
            report.stderr = format!(
                "Operation {word}{} could not be executed (Error: {error})\n",
                manual_action::subject_text(resource, &agent)
            );
            let status = Element::new("agent-status")
                .with("code", "3")
                .with("message", exit_status(3).1)
                .with("execution_code", "4")
                .with("execution_message", "Error")
                .with("reason", error.to_string());
            (ExitCode::UnimplementFeature, vec![status])
        }
        Err(error) => return Err(operation_failed(ExitCode::NotInstalled, &error.to_string())),
    };
    if code != ExitCode::Ok {
        let _infallible = writeln!(report.stderr, "{TOOL}: Error performing operation: {code}");
        report.code = Some(code);
    }
    let all = std::iter::once(overrides).chain(parts);
    report.xml.push(all.fold(xml, Element::with_child));
    Ok(report)
}

/// Appends the overridden parameters to `text`, and returns them as XML.
fn show_overrides(words: &[(String, String)], resource: &str, text: &mut String) -> Element {
    let mut overrides = Element::new("overrides");
    for (name, value) in words {
        let whose = if resource.is_empty() { String::new() } else { format!(" for '{resource}'") };
        let _infallible =
            writeln!(text, "Overriding the cluster configuration{whose} with '{name}' = '{value}'");
        let mut one = Element::new("override").with("name", &**name).with("value", &**value);
        if !resource.is_empty() {
            one.set("rsc", resource);
        }
        overrides.push(one);
    }
    overrides
}

/// Returns the agent's output if the action failed or tracing is on, and an empty string otherwise.
fn output(done: &ActionResult, trace: bool) -> String {
    if !trace && done.code == 0 {
        return String::new();
    }
    let report = done.output();
    // Add an empty line after the agent's stderr, if it wrote any.
    let end = if done.stderr.is_empty() { "" } else { "\n" };
    format!("{report}{end}")
}

fn result(done: &ActionResult) -> Vec<Element> {
    let code = done.code.to_string();
    let (execution, reason) = match done.aborted {
        Some(why) => {
            let (execution, _, reason) = why.status();
            (execution, Some(reason))
        }
        None => ("0", done.reason()),
    };
    let mut status = Element::new("agent-status")
        .with("code", &*code)
        .with("message", exit_status(done.code).1)
        .with("execution_code", execution)
        .with("execution_message", execution.parse::<i32>().map_or("Error", execution_status));
    if let Some(reason) = reason {
        status.set("reason", reason);
    }
    let mut parts = vec![status];
    if !done.stdout.is_empty() || !done.stderr.is_empty() {
        let mut command = Element::new("command").with("code", &*code);
        for (source, text) in [("stdout", &done.stdout), ("stderr", &done.stderr)] {
            if !text.is_empty() {
                command.push(with_text("output", text).with("source", source));
            }
        }
        parts.push(command);
    }
    parts
}

#[cfg(test)]
mod tests {
    use model::ExitCode;

    #[test]
    fn each_result_of_a_monitor_is_an_exit_status() {
        for code in (0..=9).chain([190, 191]) {
            assert_eq!(ExitCode::from_code(code).code(), code);
        }
    }
}
