//! The `pcs constraint` commands that show constraints.

pub(crate) mod commands;
pub(crate) mod text;

use action::parse_subject;
use pcs::constraint;
use pcs::constraint::view::Constraints;

use self::text::ConstraintKind;
use crate::context::{Cli, Context, Failure, fail};

const USAGE: Failure = Failure::Usage { area: "constraint", command: "" };

/// Runs `pcs constraint …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.terse = true;
    let (kind, area, words) = match words.split_first().map(|(word, rest)| (word.as_str(), rest)) {
        Some(("location", rest)) => (ConstraintKind::Location, "constraint location", rest),
        Some(("order", rest)) => (ConstraintKind::Order, "constraint order", rest),
        Some(("colocation", rest)) => (ConstraintKind::Colocation, "constraint colocation", rest),
        Some(("ticket", rest)) => (ConstraintKind::Ticket, "constraint ticket", rest),
        Some(("ref", rest)) => return references(context, rest),
        Some(("rule", _)) => {
            return fail("This command has been removed. See 'man pcs' -> Changes in pcs-0.12.");
        }
        _ => (ConstraintKind::All, "constraint", words),
    };
    let is_location = matches!(kind, ConstraintKind::Location);
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "config" => {}
        "show" | "list" => context.deprecated(&format!(
            "'pcs {area} {command}' is now 'pcs {area} config'; the old spelling still works"
        )),
        _ if is_location => {
            if rest.len() > 1 {
                parse_subject(command)?;
            }
            return Err(Failure::Usage { area: "constraint", command: "location add" });
        }
        _ => return Err(USAGE),
    }
    if is_location { location_config(context, rest) } else { config(context, rest, kind) }
}

fn config(context: &mut Context, words: &[String], part: ConstraintKind) -> Cli {
    // Accept `--all` only if location constraints are listed. It shows expired constraints, and no
    // other kind can expire.
    let with_rules = matches!(part, ConstraintKind::All | ConstraintKind::Location);
    let supported = ["-f", "--full", "--output-format", "--all"];
    context.supports(&supported[..if with_rules { 4 } else { 3 }])?;
    if !words.is_empty() {
        return Err(USAGE);
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    if context.has("--full") && format == "json" {
        return fail(format!("Option '--full' is not compatible with '{format}' output format."));
    }
    let all = text::only(constraints_in_effect(context)?, part);
    let full = context.has("--full");
    match format.as_str() {
        "json" => context.print(&crate::json::pretty(&all)),
        "cmd" => {
            let commands = commands::commands(&all);
            for warning in &commands.warnings {
                context.warn(warning);
            }
            context.print(&commands.lines.join(";\n"));
        }
        _ => context.print_lines(&text::text(&all, full)),
    }
    Ok(())
}

/// Reads the constraints. Expired ones are omitted unless `--all` is given.
fn constraints_in_effect(context: &mut Context) -> Cli<Constraints> {
    let mut all = Constraints::of(&context.configuration()?);
    all.evaluate(::status::clock::local_now());
    if !context.has("--all") {
        all.remove_expired();
    }
    Ok(all)
}

fn references(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    if words.is_empty() {
        return Err(USAGE);
    }
    let cib = context.configuration()?;
    let by_id = || -> std::collections::BTreeMap<&String, Vec<String>> {
        words.iter().map(|id| (id, constraint::references(&cib, id))).collect()
    };
    if context.as_json(|| serde_json::json!({ "constraints": by_id() }))? {
        return Ok(());
    }
    for id in words.iter().collect::<std::collections::BTreeSet<_>>() {
        context.print(&format!("Resource: {id}"));
        let found = constraint::references(&cib, id);
        if found.is_empty() {
            context.print("  No Matches");
        }
        for constraint in found {
            context.print(&format!("  {constraint}"));
        }
    }
    Ok(())
}

fn location_config(context: &mut Context, words: &[String]) -> Cli {
    let Some((group, filter)) = words.split_first() else {
        return config(context, &[], ConstraintKind::Location);
    };
    context.supports(&["-f", "--all", "--full", "--output-format"])?;
    if group != "nodes" && group != "resources" {
        return fail(format!("Unknown keyword '{group}'. Allowed keywords: 'nodes', 'resources'"));
    }
    if context.output_format(&["cmd", "json", "text"])? != "text" {
        return fail(
            "Output formats other than 'text' are not supported together with grouping and filtering by nodes or resources",
        );
    }
    let all = constraints_in_effect(context)?;
    let full = context.has("--full");
    let lines = if group == "nodes" {
        if filter.is_empty() && all.location.iter().any(|c| !c.attributes.rules.is_empty()) {
            context.warn("Constraints with rules are not displayed.");
        }
        text::by_node(&all, filter, full)
    } else {
        let filter =
            filter.iter().map(|word| parse_subject(word)).collect::<Result<Vec<_>, _>>()?;
        text::by_resource(&all, &filter, full)
    };
    if !lines.is_empty() {
        context.print("Location Constraints:");
        context.print_lines(&crate::text::indent(lines));
    }
    Ok(())
}
