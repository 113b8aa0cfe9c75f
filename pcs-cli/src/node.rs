//! `pcs node`.

use pcs::node::{self, NodeView};
use pcs::nvset::SetView;

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::text;
use crate::words;

/// Runs `pcs node …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "attribute" => attribute(context, rest),
        "utilization" => utilization(context, rest),
        "standby" => switch(context, rest, "standby", "on"),
        "unstandby" => switch(context, rest, "standby", ""),
        "maintenance" => switch(context, rest, "maintenance", "on"),
        "unmaintenance" => switch(context, rest, "maintenance", ""),
        _ => Err(USAGE),
    }
}

const USAGE: Failure = Failure::Usage { area: "node", command: "" };

/// Turns standby or maintenance mode on or off for nodes.
pub(crate) fn switch(
    context: &mut Context,
    words: &[String],
    attribute: &'static str,
    value: &'static str,
) -> Cli {
    if context.has("-f") {
        context.supports(&["--all", "--wait", "-f"])?;
    } else {
        // `--force` is only accepted on a running cluster, because a change to a file is never
        // refused.
        context.supports(&["--all", "--force", "--plan", "--wait"])?;
    }
    if context.has("--all") && !words.is_empty() {
        return fail("Cannot specify both --all and a list of nodes.");
    }
    if words.is_empty() && !context.has("--all") && !context.is_live() {
        return fail("Node(s) must be specified if -f is used");
    }
    let wait = context.wait_quietly()?;
    if wait.is_some() && context.has("-f") {
        return fail("Cannot use '-f' together with '--wait'");
    }
    let mut names = if context.has("--all") {
        node::all_names(&context.configuration()?)
    } else if words.is_empty() {
        vec![context.local_node()?]
    } else {
        words.to_vec()
    };
    if !value.is_empty() && context.has("--all") {
        let arbitrators = context.call(|session| session.arbitrators())?;
        names.retain(|name| !arbitrators.contains(name));
    }
    // As in `Context::change`, the session then edits a cached copy.
    context.configuration()?;
    context.call(|session| session.switch_nodes(&names, attribute, !value.is_empty()))?;
    context.wait_until_done(wait)
}

fn attribute(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--name", "--output-format", "-f"])?;
    match words {
        [] | [_] => show(context, words, "attribute"),
        _ if has_display_option(context) => Err(USAGE),
        [name, rest @ ..] => {
            let pairs = words::pairs(rest)?;
            let force = context.force();
            let cib = context.configuration()?;
            // Exit status 2 lets scripts distinguish the removal of a missing attribute from other
            // errors.
            let there = node::attributes(&cib, name);
            let absent = node::all_names(&cib).contains(name)
                && pairs.iter().any(|(attribute, value)| {
                    value.is_empty() && !force && !there.iter().any(|(key, _)| key == attribute)
                });
            let result = context.change(|env| node::change_attributes(env, name, &pairs, force));
            if result.is_err() && absent { Err(Failure::Exit(2)) } else { result }
        }
    }
}

/// Returns `true` if an option is given that is valid only for showing values.
fn has_display_option(context: &Context) -> bool {
    // `--output-format` does not count with `--plan`, where it selects the format of the predicted
    // changes.
    context.has("--name") || (context.has("--output-format") && !context.is_plan())
}

/// Warns if the cluster's placement strategy ignores utilization.
pub(super) fn warn_of_utilization(context: &mut Context) -> Cli {
    context.read(|env| {
        pcs::property::warn_of_utilization(env);
        Ok(())
    })
}

fn utilization(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--output-format", "-f"])?;
    match words {
        [] | [_] => show(context, words, "utilization"),
        _ if has_display_option(context) => Err(USAGE),
        [name, rest @ ..] => {
            warn_of_utilization(context)?;
            let pairs = words::pairs(rest)?;
            context.change(|env| node::change_utilization(env, name, &pairs))
        }
    }
}

fn show(context: &mut Context, words: &[String], command: &str) -> Cli {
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
