//! `pcs resource failcount`, `cleanup` and `refresh`.

use std::collections::BTreeMap;

use admin::resource::CleanupRequest;
use status::failures::{self, FailCount};

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::words;

/// The arguments that select failures.
#[derive(Debug, Default)]
struct FailureFilter {
    resource: Option<String>,
    node: Option<String>,
    operation: Option<String>,
    interval: Option<String>,
}

fn parse(context: &Context, words: &[String]) -> Cli<FailureFilter> {
    let mut parsed = FailureFilter {
        // `--node` is the syntax of pcs 0.9.
        node: context.arguments.value("--node").map(str::to_owned),
        ..FailureFilter::default()
    };
    let options = match words {
        [first, rest @ ..] if !first.contains('=') => {
            parsed.resource = Some(first.clone());
            rest
        }
        options => options,
    };
    let mut unknown = Vec::new();
    for (name, value) in words::pairs(options)? {
        match name.as_str() {
            "node" => parsed.node = Some(value),
            "operation" => parsed.operation = Some(value),
            "interval" => parsed.interval = Some(value),
            _ => unknown.push(name),
        }
    }
    if !unknown.is_empty() {
        let word = if unknown.len() == 1 { "option" } else { "options" };
        return fail(format!("Unknown {word} {}", pcs::text::quoted(&unknown)));
    }
    if parsed.interval.is_some() && parsed.operation.is_none() {
        let text =
            "If option 'interval' is specified, option 'operation' must be specified as well";
        return fail(match interval_ms(&parsed) {
            Err(Failure::Text(other)) => format!("{text}\nError: {other}"),
            _ => text.to_owned(),
        });
    }
    Ok(parsed)
}

fn interval_ms(words: &FailureFilter) -> Cli<Option<u64>> {
    match &words.interval {
        None => Ok(None),
        Some(text) => match pcs::options::seconds(text) {
            Some(seconds) => Ok(Some(seconds.saturating_mul(1_000))),
            None => fail(format!(
                "'{text}' is not a valid interval value, use time interval (e.g. 1, 2s, 3m, 4h, ...)"
            )),
        },
    }
}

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
    let words = parse(context, rest)?;
    let interval = interval_ms(&words)?;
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
    let mut what = String::new();
    if let Some(operation) = &words.operation {
        what.push_str(&format!(" for operation '{operation}'"));
        if let Some(interval) = &words.interval {
            what.push_str(&format!(" with interval '{interval}'"));
        }
        what.push_str(" of");
    } else {
        what.push_str(" for");
    }
    let on = words.node.as_ref().map(|node| format!(" on node '{node}'")).unwrap_or_default();
    if counts.is_empty() {
        match &words.resource {
            Some(resource) => {
                context.print(&format!("No failcounts{what} resource '{resource}'{on}"))
            }
            None if words.operation.is_some() => {
                context.print(&format!("No failcounts{}{on}", what.trim_end_matches(" of")));
            }
            None => context.print(&format!("No failcounts{on}")),
        }
        return Ok(());
    }
    let mut by_resource: BTreeMap<&str, BTreeMap<&str, Vec<&FailCount>>> = BTreeMap::new();
    for count in &counts {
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
    Ok(())
}

/// Runs `cleanup` or `refresh` of `pcs resource` and `pcs stonith`.
pub(crate) fn cleanup(context: &mut Context, words: &[String], refresh: bool) -> Cli {
    context.supports(&["--strict", "--full", "--node", "--plan"])?;
    let words = parse(context, words)?;
    let interval = interval_ms(&words)?;
    let request = CleanupRequest {
        resource: words.resource.clone(),
        node: words.node.clone(),
        operation: words.operation,
        interval_ms: interval,
        refresh,
    };
    context.call(|session| session.clean_up(&request))?;
    if context.is_plan() {
        return Ok(());
    }
    let what = words.resource.map_or_else(|| "all resources".to_owned(), |id| id.clone());
    let node = words.node.map_or_else(|| "all nodes".to_owned(), |node| node.clone());
    let verb = if refresh { "Refreshed" } else { "Cleaned up" };
    print_error(&format!("{verb} {what} on {node}"));
    Ok(())
}
