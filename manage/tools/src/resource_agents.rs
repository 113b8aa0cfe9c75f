//! The `crm_resource` commands that list agents and show their metadata.

use std::fmt::Write as _;

use cib::Element;
use model::ExitCode;
use pcs::agent::AgentName;

use client::agent_files;

use super::answer::ToolOutput;
use super::frame::with_text;
use super::resource_call::{CommandOutput, Invocation, operation_failed};

/// Runs one of the agent listing commands or `--show-metadata`.
pub(super) fn run(call: &Invocation, command: &str) -> Result<CommandOutput, ToolOutput> {
    let place = call.options.value(command).unwrap_or_default();
    match command {
        "list-standards" => Ok(list_output("list", &[("name", "standards")], "item", &standards())),
        "list-ocf-providers" if place.is_empty() => Ok(list_output(
            "providers",
            &[("standard", "ocf")],
            "provider",
            &agent_files::providers(),
        )),
        "list-ocf-alternatives" | "list-ocf-providers" => {
            let found: Vec<String> = agent_files::providers()
                .into_iter()
                .filter(|provider| {
                    agent_files::agents(&format!("ocf:{provider}")).iter().any(|one| one == place)
                })
                .collect();
            if found.is_empty() {
                return Err(operation_failed(
                    ExitCode::NoSuch,
                    &format!("No OCF providers found for {place}"),
                ));
            }
            let about = match command {
                "list-ocf-alternatives" => ("for", place),
                _ => ("standard", "ocf"),
            };
            Ok(list_output("providers", &[about], "provider", &found))
        }
        "list-agents" => agents(place),
        _ => metadata(place),
    }
}

/// Returns the available agent standards in Pacemaker's order. `service` is included if LSB or
/// systemd is available.
fn standards() -> Vec<String> {
    let here = agent_files::standards();
    let known = ["ocf", "service", "lsb", "systemd", "stonith"];
    let has = |name: &str| here.iter().any(|one| one == name);
    let there = |name: &&str| has(name) || (*name == "service" && (has("lsb") || has("systemd")));
    known.into_iter().filter(there).map(str::to_owned).collect()
}

fn list_output(
    name: &str,
    attributes: &[(&str, &str)],
    item: &str,
    items: &[String],
) -> CommandOutput {
    let mut list = Element::new(name);
    for (key, value) in attributes {
        list.set(key, *value);
    }
    if name == "list" {
        list.set("count", items.len().to_string());
    }
    let mut text = String::new();
    for one in items {
        list.push(with_text(item, one));
        let _infallible = writeln!(text, "{one}");
    }
    CommandOutput { text, xml: vec![list], ..CommandOutput::default() }
}

fn agents(place: &str) -> Result<CommandOutput, ToolOutput> {
    let found = if place == "ocf" {
        let providers = agent_files::providers();
        providers.iter().flat_map(|p| agent_files::agents(&format!("ocf:{p}"))).collect()
    } else {
        agent_files::agents(place)
    };
    let (standard, provider) = match place.split_once(':') {
        Some((standard, provider)) => (standard, Some(provider)),
        None => (place, None),
    };
    if found.is_empty() {
        let which = provider.map(|p| format!(" and provider '{p}'")).unwrap_or_default();
        let text = format!("No agents found for standard '{standard}'{which}");
        return Err(operation_failed(ExitCode::Error, &text));
    }
    let mut attributes = vec![("standard", standard)];
    attributes.extend(provider.map(|provider| ("provider", provider)));
    Ok(list_output("agents", &attributes, "agent", &found))
}

fn metadata(spec: &str) -> Result<CommandOutput, ToolOutput> {
    let Some(name) = AgentName::parse(spec) else {
        return Err(operation_failed(
            ExitCode::NoSuch,
            &format!("'{spec}' is not a valid agent specification; write class:provider:agent"),
        ));
    };
    let text = agent_files::metadata(&name).map_err(|why| {
        operation_failed(ExitCode::NoSuch, &format!("Metadata query for {spec} failed: {why}"))
    })?;
    // Embed the agent's metadata as text, because it is a separate XML document.
    let xml = vec![with_text("metadata", &text)];
    let text = if text.ends_with('\n') { text } else { format!("{text}\n") };
    Ok(CommandOutput { text, xml, ..CommandOutput::default() })
}
