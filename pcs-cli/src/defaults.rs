//! `pcs resource defaults` and `pcs resource op defaults`.

use pcs::defaults::{Defaults, Kind};
use pcs::nvset::SetView;
use pcs::rule::RuleView;

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::text;

/// Runs `pcs resource defaults …`.
pub(crate) fn resources(context: &mut Context, words: &[String]) -> Cli {
    run(context, words, Kind::Resources)
}

/// Runs `pcs resource op defaults …`.
pub(crate) fn operations(context: &mut Context, words: &[String]) -> Cli {
    run(context, words, Kind::Operations)
}

fn usage(kind: Kind, command: &'static str) -> Failure {
    let command = match (kind, command) {
        (Kind::Resources, "") => "defaults ",
        (Kind::Operations, "") => "op defaults ",
        (Kind::Resources, "config") => "defaults",
        (Kind::Operations, "config") => "op defaults",
        (Kind::Resources, _) => "defaults set",
        (Kind::Operations, _) => "op defaults set",
    };
    Failure::Usage { area: "resource", command }
}

fn run(context: &mut Context, words: &[String], kind: Kind) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "config" => config(context, rest, kind),
        "set" => Err(usage(kind, "set")),
        _ => Err(usage(kind, "")),
    }
}

fn config(context: &mut Context, words: &[String], kind: Kind) -> Cli {
    if !words.is_empty() {
        return Err(usage(kind, "config"));
    }
    context.supports(&["-f", "--all", "--full", "--no-expire-check", "--output-format"])?;
    let format = context.output_format(&["cmd", "json", "text"])?;
    if context.has("--full") && format != "text" {
        return fail(format!("option '--full' is not compatible with '{format}' output format."));
    }
    if context.has("--all") && context.has("--no-expire-check") {
        return fail("Only one of '--all', '--no-expire-check' can be used");
    }
    let mut all = Defaults::of(&context.configuration()?, kind);
    if !context.has("--no-expire-check") {
        all.evaluate(::status::clock::local_now());
    }
    if !context.has("--all") {
        all.remove_expired();
    }
    match format.as_str() {
        "json" => context.print(&json::line(&all)),
        "cmd" => {
            let commands: Vec<String> =
                all.meta_attributes.iter().map(|set| command(set, kind)).collect();
            if !commands.is_empty() {
                context.print(&commands.join(";\n"));
            }
        }
        _ => {
            let ids = context.has("--full");
            context.print_lines(&lines(&all, ids));
        }
    }
    Ok(())
}

/// Formats sets of defaults as text.
pub(crate) fn lines(all: &Defaults, ids: bool) -> Vec<String> {
    [("Attributes", &all.instance_attributes), ("Meta Attrs", &all.meta_attributes)]
        .into_iter()
        .flat_map(|(title, sets)| sets.iter().flat_map(move |set| text(title, set, ids)))
        .collect()
}

fn text(title: &str, set: &SetView, ids: bool) -> Vec<String> {
    let options: Vec<String> = set.options.iter().map(|(k, v)| format!(" {k}={v}")).collect();
    let note = set.rule.as_ref().map_or("", RuleView::note);
    let mut lines = vec![format!("{title}{note}: {}{}", set.id, options.concat())];
    for pair in &set.nvpairs {
        let id = if ids { format!(" (id: {})", pair.id) } else { String::new() };
        lines.push(format!("  {}{id}", text::shown(&pair.name, &pair.value)));
    }
    if let Some(rule) = &set.rule {
        lines.extend(text::indent(rule.lines(ids)));
    }
    lines
}

fn command(set: &SetView, kind: Kind) -> String {
    let mut words = vec![text::pair("id", &set.id)];
    words.extend(set.options.iter().map(|(k, v)| text::pair(k, v)));
    let mut lines = vec![format!("pcs -- {} set create {}", kind.command(), words.join(" "))];
    if !set.nvpairs.is_empty() {
        let pairs: Vec<String> =
            set.nvpairs.iter().map(|p| text::pair(&p.name, &p.value)).collect();
        lines.push(format!("  meta {}", pairs.join(" ")));
    }
    if let Some(rule) = &set.rule {
        lines.push(format!("  rule {}", text::quote(&rule.as_string)));
    }
    lines.join(" \\\n")
}
