//! `pcs resource failcount`.

use std::collections::BTreeMap;

use action::FailureFilter;
use status::failures::{self, FailCount};

use crate::context::{Cli, Context, Failure, fail, print_error};

/// Runs `pcs resource failcount [show] …`.
pub(crate) fn failcount(context: &mut Context, words: &[String]) -> Cli {
    let rest = match words.split_first() {
        Some((command, rest)) if command == "show" => rest,
        Some((command, _)) if command == "reset" => {
            return fail(
                "This command has been replaced with 'pcs resource cleanup'. See 'man pcs' -> Changes in pcs-0.12.",
            );
        }
        Some(_) => {
            let area = if context.arguments.words.first().is_some_and(|word| word == "stonith") {
                "stonith"
            } else {
                "resource"
            };
            return Err(Failure::Usage { area, command: "failcount " });
        }
        None => words,
    };
    context.supports(&["-f", "--full", "--output-format"])?;
    let words = FailureFilter::parse(rest, &mut |note| print_error(&note.to_string()))?;
    let interval = words.interval.as_ref().map(|(_, seconds)| seconds.saturating_mul(1_000));
    let counts: Vec<FailCount> = failures::fail_counts(&context.cib()?)
        .into_iter()
        .filter(|c| {
            words.resource.as_ref().is_none_or(|r| *r == c.resource)
                && words.node.as_ref().is_none_or(|n| *n == c.node)
                && words.operation.as_ref().is_none_or(|o| *o == c.operation)
                && interval.is_none_or(|ms| ms == c.interval_ms)
        })
        .collect();
    if context.as_json(|| serde_json::json!({ "failcounts": counts }))? {
        return Ok(());
    }
    print_fail_counts(context, &words, &counts);
    Ok(())
}

/// Prints fail counts by resource and node, under headings that name the filter.
fn print_fail_counts(context: &mut Context, filter: &FailureFilter, counts: &[FailCount]) {
    let mut what = String::new();
    if let Some(operation) = &filter.operation {
        what.push_str(&format!(" for operation '{operation}'"));
        if let Some((interval, _)) = &filter.interval {
            what.push_str(&format!(" with interval '{interval}'"));
        }
        what.push_str(" of");
    } else {
        what.push_str(" for");
    }
    let on = filter.node.as_ref().map(|node| format!(" on node '{node}'")).unwrap_or_default();
    if counts.is_empty() {
        match &filter.resource {
            Some(resource) => {
                context.print(&format!("No failcounts{what} resource '{resource}'{on}"))
            }
            None if filter.operation.is_some() => {
                context.print(&format!("No failcounts{}{on}", what.trim_end_matches(" of")));
            }
            None => context.print(&format!("No failcounts{on}")),
        }
        return;
    }
    let mut by_resource: BTreeMap<&str, BTreeMap<&str, Vec<&FailCount>>> = BTreeMap::new();
    for count in counts {
        by_resource.entry(&count.resource).or_default().entry(&count.node).or_default().push(count);
    }
    let full = context.has("--full");
    let number = |n: Option<u64>| n.map_or_else(|| "INFINITY".to_owned(), |n| n.to_string());
    let mut lines = Vec::new();
    for (resource, nodes) in by_resource {
        lines.push(format!("Failcounts{what} resource '{resource}'{on}"));
        for (node, counts) in nodes {
            if full {
                lines.push(format!("  {node}:"));
                lines.extend(counts.iter().map(|c| {
                    format!("    {} {}ms: {}", c.operation, c.interval_ms, number(c.count))
                }));
            } else {
                let total: Option<u64> = counts.iter().map(|c| c.count).sum();
                lines.push(format!("  {node}: {}", number(total)));
            }
        }
    }
    context.print_lines(&lines);
}
