//! `pcs stonith level`.

use pcs::stonith::level::{self, Levels};

use crate::context::{Cli, Context, Failure};
use crate::json;
use crate::text::{quote, word};

const AREA: &str = "stonith";

/// Runs `pcs stonith level …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "verify" => {
            context.supports(&["-f"])?;
            if !rest.is_empty() {
                return Err(Failure::Usage { area: AREA, command: "level verify" });
            }
            context.read(level::verify)
        }
        "config" => config(context, rest),
        _ => Err(Failure::Usage { area: AREA, command: "level " }),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "level" });
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    let levels = Levels::of(&context.configuration()?);
    match format.as_str() {
        "json" => context.print(&json::line(&levels)),
        "cmd" => {
            let commands = commands(&levels);
            if !commands.is_empty() {
                context.print(&commands.join(";\n"));
            }
        }
        _ => context.print_lines(&text(&levels)),
    }
    Ok(())
}

/// Returns each fencing level as `(heading, target in command-line syntax, index, devices, id)`.
fn rows(levels: &Levels) -> Vec<(String, String, u64, &[String], &str)> {
    let nodes = levels.target_node.iter().map(|l| {
        let head = format!("Target (node): {}", l.target);
        (head, l.target.clone(), l.index, l.devices.as_slice(), l.id.as_str())
    });
    let patterns = levels.target_regex.iter().map(|l| {
        let head = format!("Target (regexp): {}", l.target_pattern);
        let typed = format!("regexp%{}", l.target_pattern);
        (head, typed, l.index, l.devices.as_slice(), l.id.as_str())
    });
    let attributes = levels.target_attribute.iter().map(|l| {
        let head = format!("Target (attribute): {}={}", l.target_attribute, l.target_value);
        let typed = format!("attrib%{}={}", l.target_attribute, l.target_value);
        (head, typed, l.index, l.devices.as_slice(), l.id.as_str())
    });
    nodes.chain(patterns).chain(attributes).collect()
}

/// Formats fencing levels, sorted by target.
pub(crate) fn text(levels: &Levels) -> Vec<String> {
    let mut levels = levels.clone();
    levels.target_node.sort_by(|a, b| a.target.cmp(&b.target));
    levels.target_regex.sort_by(|a, b| a.target_pattern.cmp(&b.target_pattern));
    levels.target_attribute.sort_by(|a, b| {
        (&a.target_value, &a.target_attribute).cmp(&(&b.target_value, &b.target_attribute))
    });
    let rows = rows(&levels);
    let mut heads: Vec<&String> = Vec::new();
    for (head, ..) in &rows {
        if !heads.contains(&head) {
            heads.push(head);
        }
    }
    let mut lines = Vec::new();
    for head in heads {
        lines.push(head.clone());
        let mut of_target: Vec<_> = rows.iter().filter(|row| row.0 == *head).collect();
        of_target.sort_by_key(|row| row.2);
        for (_, _, index, devices, _) in of_target {
            lines.push(format!("  Level {index}: {}", devices.join(" ")));
        }
    }
    lines
}

/// Returns the commands that recreate the fencing levels.
pub(crate) fn commands(levels: &Levels) -> Vec<String> {
    rows(levels)
        .into_iter()
        .map(|(_, typed, index, devices, id)| {
            let devices: Vec<String> = devices.iter().map(|device| quote(device)).collect();
            let typed = if typed.starts_with("regexp%") { typed } else { quote(&typed) };
            format!(
                "pcs stonith level add --force -- {index} {typed} {} {}",
                devices.join(" "),
                word("id", id)
            )
        })
        .collect()
}
