//! The `pcs config checkpoint` commands for previous CIB versions, which are kept as `cib-N.raw`.

use std::io::IsTerminal as _;
use std::path::PathBuf;

use admin::checkpoint::{Checkpoint, CheckpointChange, mark_changed_secrets};
use cib::Element;
use client::cib_source;
use status::clock;

use crate::config;
use crate::context::{Cli, Context, Failure, fail};

/// The number of context lines in a diff on a terminal.
const LINES_AROUND: usize = 3;

/// The maximum number of changes listed per checkpoint.
const CHANGES_MAX: usize = 5;

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "config", command })
}

/// Runs `pcs config checkpoint …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        [] => list(context),
        ["view", number] => view(context, number),
        ["view", ..] => usage("checkpoint view"),
        ["diff", one, other] => diff(context, one, other),
        ["diff", ..] => usage("checkpoint diff"),
        ["restore", number] => restore(context, number),
        ["restore", ..] => usage("checkpoint restore"),
        _ => usage("checkpoint"),
    }
}

fn lines(checkpoint: &Checkpoint) -> Vec<String> {
    let name =
        checkpoint.number.map_or("live configuration".to_owned(), |n| format!("checkpoint {n}"));
    let date = checkpoint.time.map_or("unknown".to_owned(), |time| clock::local(time.unix_ms()));
    let details = checkpoint.change.iter().flat_map(change_lines).map(|line| format!("  {line}"));
    std::iter::once(format!("{name}: date {date}")).chain(details).collect()
}

fn change_lines(change: &CheckpointChange) -> Vec<String> {
    let parts = [("", &change.user), ("with ", &change.client), ("on ", &change.node)];
    let parts = parts.iter().filter_map(|(word, value)| Some(format!("{word}{}", value.as_ref()?)));
    let author = Some(parts.collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty());
    let more = change.changes.len().saturating_sub(CHANGES_MAX);
    let more = (more > 0).then(|| format!("and {more} more changes"));
    let undo = change.version.map(|version| format!("to reverse it: pcs config undo {version}"));
    author
        .into_iter()
        .chain(change.changes.iter().take(CHANGES_MAX).cloned())
        .chain(more)
        .chain(undo)
        .collect()
}

fn list(context: &mut Context) -> Cli {
    context.supports(&["--full", "--output-format"])?;
    let is_json = context.output_format(&["json", "text"])? == "json";
    let mut saved = context.call(|session| session.checkpoint_list())?;
    if saved.checkpoints.is_empty() && !is_json {
        context.progress("No checkpoints available");
        return Ok(());
    }
    // Add authors and changes only with `--full` or on a terminal, so that scripts get the same
    // text as from the original pcs.
    if context.has("--full") || (!is_json && std::io::stdout().is_terminal()) {
        context.shows_sentences |= !is_json;
        saved = context.call(admin::Session::checkpoints)?;
    }
    if is_json {
        context.print(&crate::json::pretty(&serde_json::json!(saved)));
    } else {
        context.print_lines(&saved.all().flat_map(lines).collect::<Vec<_>>());
    }
    Ok(())
}

/// Returns the paths of all checkpoints that can be listed.
pub(crate) fn files(context: &Context) -> Vec<PathBuf> {
    let saved = context.session.checkpoint_list().into_iter().flat_map(|list| list.checkpoints);
    saved.map(|one| context.session.host().checkpoint_path(one.number)).collect()
}

/// Masks the secrets in `documents` unless `--show-secrets` is given.
fn masked<const N: usize>(context: &mut Context, documents: [&Element; N]) -> [Element; N] {
    if context.has("--show-secrets") {
        return documents.map(Element::clone);
    }
    context.session.masked_documents(documents)
}

/// Reads the checkpoint with the number `typed`. `failure` is the prefix of the error message.
fn read(context: &Context, typed: &str, failure: &str) -> Cli<Element> {
    let Ok(number) = typed.parse() else {
        return fail(format!("{failure}: '{typed}' is not a checkpoint number"));
    };
    cib_source::read(&context.session.host().checkpoint_path(Some(number)))
        .or_else(|error| fail(format!("{failure}: {}", error.chain())))
}

fn view(context: &mut Context, number: &str) -> Cli {
    context.supports(&["--show-secrets"])?;
    let document = read(context, number, "unable to read the checkpoint")?;
    let [document] = masked(context, [&document]);
    let lines = config::document(&document);
    // Skip the first line, which is only a blank separator.
    context.print_lines(lines.get(1..).unwrap_or_default());
    Ok(())
}

fn diff(context: &mut Context, one: &str, other: &str) -> Cli {
    context.supports(&["-f", "--show-secrets"])?;
    if one == other {
        return fail("cannot diff a checkpoint against itself");
    }
    let mut side = |name: &str| -> Cli<(String, Element)> {
        if name == "live" {
            return Ok(("live configuration".to_owned(), context.cib()?));
        }
        let document = read(context, name, &format!("unable to read checkpoint '{name}'"))?;
        Ok((format!("checkpoint {name}"), document))
    };
    let ((old_label, old), (new_label, new)) = (side(one)?, side(other)?);
    let [shown_old, mut shown_new] = masked(context, [&old, &new]);
    mark_changed_secrets([&old, &new], &shown_old, &mut shown_new);
    let (old, new) = (config::document(&shown_old), config::document(&shown_new));
    context.print(&format!("Differences between {old_label} (-) and {new_label} (+):"));
    let mut lines = pcs::text_diff::lines(&old, &new);
    if std::io::stdout().is_terminal() {
        // Shorten the diff only on a terminal. Scripts get all lines, as from the original pcs.
        lines = pcs::text_diff::shortened(&lines, LINES_AROUND);
    }
    // Skip the leading blank separator lines.
    let blank = lines.iter().take_while(|line| line.trim().is_empty()).count();
    context.print_lines(&lines[blank..]);
    Ok(())
}

/// Replaces the configuration section with a checkpoint's. The status section is unchanged.
fn restore(context: &mut Context, number: &str) -> Cli {
    context.supports(&["-f"])?;
    let former = read(context, number, "unable to read the checkpoint")?;
    let Some(configuration) = former.child("configuration") else {
        return fail(format!(
            "unable to read the checkpoint: checkpoint {number} has no configuration"
        ));
    };
    let before = context.cib()?;
    let mut after = before.clone();
    *after.child_or_insert("configuration") = configuration.clone();
    // The tickets of an earlier move may have been revoked since.
    cib::move_over::remove_mark(&mut after);
    cib::move_over::carry_mark(&before, &mut after);
    context.push(&before, &after)
}
