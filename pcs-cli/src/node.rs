//! The `pcs node` commands that show attributes and capacities.

use pcs::node::{self, NodeView};
use pcs::nvset::SetView;

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::text;

/// Runs `pcs node …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "attribute" | "utilization" => show(context, rest, command),
        _ => Err(USAGE),
    }
}

const USAGE: Failure = Failure::Usage { area: "node", command: "" };

/// Warns if the cluster's placement strategy ignores utilization.
pub(super) fn warn_of_utilization(context: &mut Context) -> Cli {
    context.read(|env| {
        pcs::property::warn_of_utilization(env);
        Ok(())
    })
}

fn show(context: &mut Context, words: &[String], command: &str) -> Cli {
    let options = ["--name", "--output-format", "-f", "--force"];
    context.supports(&options[..if command == "attribute" { 4 } else { 3 }])?;
    if context.force() {
        return Err(USAGE);
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    if format != "text" && (context.has("--name") || !words.is_empty()) {
        return fail("filtering is not supported with --output-format=cmd|json");
    }
    let nodes = node::nodes(&context.configuration()?);
    let is_attribute = command == "attribute";
    let sets = |node: &NodeView| -> Vec<SetView> {
        if is_attribute { node.instance_attributes.clone() } else { node.utilization.clone() }
    };
    if let [name] = words
        && !nodes.iter().any(|node| node.uname == *name)
    {
        return fail(format!("Unable to find a node: {name}"));
    }
    if !is_attribute && format == "text" {
        warn_of_utilization(context)?;
    }
    match format.as_str() {
        "json" => context.print(&json::line(&serde_json::json!({ "nodes": nodes }))),
        "cmd" => {
            let commands: Vec<String> = nodes
                .iter()
                .filter_map(|node| {
                    let pairs: Vec<String> = sets(node)
                        .iter()
                        .flat_map(|set| &set.nvpairs)
                        .map(|pair| text::word(&pair.name, &pair.value))
                        .collect();
                    (!pairs.is_empty()).then(|| {
                        let name = text::quote(&node.uname);
                        format!("pcs -- node {command} {name} {}", pairs.join(" "))
                    })
                })
                .collect();
            if !commands.is_empty() {
                context.print(&commands.join(";\n"));
            }
        }
        _ => {
            let only = context.arguments.value("--name").map(str::to_owned);
            let title = if is_attribute { "Attributes" } else { "Utilization" };
            for node in nodes.iter().filter(|n| words.is_empty() || words.contains(&n.uname)) {
                let mut lines = Vec::new();
                for set in sets(node) {
                    let values: Vec<String> = set
                        .nvpairs
                        .iter()
                        .filter(|pair| only.as_ref().is_none_or(|name| pair.name == *name))
                        .map(|pair| format!("    {}", text::shown(&pair.name, &pair.value)))
                        .collect();
                    if !values.is_empty() {
                        lines.push(format!("  {title}: {}", set.id));
                        lines.extend(values);
                    }
                }
                if !lines.is_empty() {
                    context.print(&format!("Node: {}", node.uname));
                    context.print_lines(&lines);
                }
            }
        }
    }
    Ok(())
}
