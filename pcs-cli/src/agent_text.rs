//! Formats the descriptions of agents and cluster properties as text and JSON.

use pcs::agent::AgentName;
use pcs::metadata::{AgentMetadata, Parameter};
use pcs::text::quoted;

use crate::context::{Cli, fail};

/// Formats the description of one parameter.
fn parameter(parameter: &Parameter, indent: &str) -> Vec<String> {
    let mut head = format!("{indent}{}", parameter.name);
    if parameter.deprecated {
        if parameter.deprecated_by.is_empty() {
            head.push_str(" (deprecated)");
        } else {
            let by = parameter.deprecated_by.join(", ");
            head.push_str(&format!(" (deprecated by {by})"));
        }
    }
    if parameter.required {
        head.push_str(" (required)");
    }
    match parameter.unique_group.as_deref() {
        Some(group) if group.starts_with("_pcs_unique_group_") => head.push_str(" (unique)"),
        Some(group) => head.push_str(&format!(" (unique group: {group})")),
        None => {}
    }
    if parameter.advanced {
        head.push_str(" (advanced use only)");
    }
    let mut lines = vec![head];
    let description = parameter.longdesc.as_ref().or(parameter.shortdesc.as_ref());
    let text = description
        .map_or_else(|| "No description available".to_owned(), |d| d.trim().replace('\n', " "));
    lines.push(format!("{indent}  Description: {text}"));
    if parameter.choices.is_empty() {
        lines.push(format!("{indent}  Type: {}", parameter.kind));
    } else {
        lines.push(format!("{indent}  Allowed values: {}", quoted(&parameter.choices)));
    }
    match &parameter.default {
        Some(default) if default.contains('\n') => lines.push(format!(
            "{indent}  Default: exists, but impossible to show in a human readable format (try grep {})",
            parameter.name
        )),
        Some(default) if !default.is_empty() => lines.push(format!("{indent}  Default: {default}")),
        _ => {}
    }
    lines
}

/// Formats the description of an agent and its default operations.
pub(crate) fn agent(
    name: &AgentName,
    metadata: &AgentMetadata,
    operations: &[pcs::nvset::Pairs],
    full: bool,
) -> Vec<String> {
    let shown = if name.is_stonith() { name.kind.clone() } else { name.to_string() };
    let mut lines = vec![match &metadata.shortdesc {
        Some(description) => format!("{shown} - {}", description.replace('\n', " ")),
        None => shown,
    }];
    if let Some(description) = &metadata.longdesc {
        lines.push(String::new());
        lines.extend(description.trim().lines().map(str::to_owned));
    }
    let parameters: Vec<String> = metadata
        .parameters
        .iter()
        .filter(|p| full || !(p.advanced || p.deprecated))
        .flat_map(|p| parameter(p, "  "))
        .collect();
    if !parameters.is_empty() {
        let heading = if name.is_stonith() { "Stonith options:" } else { "Resource options:" };
        lines.push(String::new());
        lines.push(heading.to_owned());
        lines.extend(parameters);
    }
    lines.push(String::new());
    lines.push("Default operations:".to_owned());
    for operation in operations {
        let get = |key: &str| pcs::nvset::get(operation, key);
        lines.push(format!("  {}:", get("name").unwrap_or_default()));
        let options: Vec<String> = operation
            .iter()
            .filter(|(key, _)| key != "name")
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        lines.push(format!("    {}", options.join(" ")));
    }
    lines
}

/// Formats property names for an error message: `property: 'a'` or `properties: 'a', 'b'`.
pub(crate) fn named_properties(names: &[&String]) -> String {
    let names: std::collections::BTreeSet<_> = names.iter().collect();
    let noun = if names.len() == 1 { "property" } else { "properties" };
    format!("{noun}: {}", quoted(names))
}

/// Formats the descriptions of cluster properties.
pub(crate) fn properties(options: &[Parameter], names: &[String], full: bool) -> Cli<Vec<String>> {
    let unknown: Vec<&String> =
        names.iter().filter(|name| !options.iter().any(|p| p.name == **name)).collect();
    if !unknown.is_empty() {
        return fail(format!("No description for {}", named_properties(&unknown)));
    }
    let shown = |p: &&Parameter| {
        if names.is_empty() { full || !p.advanced } else { names.contains(&p.name) }
    };
    let mut lines = Vec::new();
    for option in options.iter().filter(shown) {
        lines.extend(parameter(option, ""));
    }
    Ok(lines)
}
