//! The `pcs config checkpoint` commands for previous CIB versions, which are kept as `cib-N.raw`.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::time::SystemTime;

use cib::Element;
use cib::secrets::Masking;
use jiff::{Timestamp, Zoned};
use model::secret::Scrubber;
use serde_json::json;

use crate::config;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use client::{agent_files, cib_source};

/// The number of newest checkpoints listed with their author and changes. It is limited because
/// each must be parsed.
const DETAILED_MAX: usize = 30;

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

fn path_of(number: u64) -> PathBuf {
    hosts::paths().cib_dir().join(format!("cib-{number}.raw"))
}

/// Returns the modification time of each checkpoint by number.
fn checkpoints() -> Cli<BTreeMap<u64, SystemTime>> {
    let directory = hosts::paths().cib_dir();
    let entries = match std::fs::read_dir(&directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        Err(error) => return fail(format!("unable to list '{}': {error}", directory.display())),
    };
    Ok(entries
        .flatten()
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let number = name.strip_prefix("cib-")?.strip_suffix(".raw")?.parse().ok()?;
            Some((number, entry.metadata().ok()?.modified().ok()?))
        })
        .collect())
}

fn list(context: &mut Context) -> Cli {
    context.supports(&["--full", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    let mut all: Vec<(u64, SystemTime)> = checkpoints()?.into_iter().collect();
    // Sort by time, because checkpoint numbers wrap around.
    all.sort_by_key(|(_, time)| *time);
    let moment = |time: SystemTime| -> Option<Zoned> {
        Some(Timestamp::try_from(time).ok()?.to_zoned(::status::clock::zone().clone()))
    };
    if format == "json" {
        let all: Vec<serde_json::Value> = all
            .into_iter()
            .map(|(number, time)| {
                let date = moment(time).map(|time| time.strftime("%FT%T%:z").to_string());
                json!({ "number": number, "date": date })
            })
            .collect();
        context.print(&crate::json::pretty(&json!({ "checkpoints": all })));
        return Ok(());
    }
    if all.is_empty() {
        context.progress("No checkpoints available");
        return Ok(());
    }
    let date =
        |time| moment(time).map_or("unknown".to_owned(), |t| t.strftime("%F %T").to_string());
    if !context.has("--full") && !std::io::stdout().is_terminal() {
        // Scripts get the same output as from the original pcs.
        for (number, time) in all {
            context.print(&format!("checkpoint {number}: date {}", date(time)));
        }
        return Ok(());
    }
    let mut all: Vec<(SystemTime, String, PathBuf)> = all
        .into_iter()
        .map(|(number, time)| (time, format!("checkpoint {number}"), path_of(number)))
        .collect();
    context.shows_sentences = true;
    let live = hosts::paths().cib_dir().join("cib.xml");
    if let Ok(time) = std::fs::metadata(&live).and_then(|about| about.modified()) {
        all.push((time, "live configuration".to_owned(), live));
    }
    let without_details = all.len().saturating_sub(DETAILED_MAX);
    let running = running_document(context);
    let masking = agent_files::masking(&running);
    let mut before = None;
    for (at, (time, name, path)) in all.into_iter().enumerate() {
        context.print(&format!("{name}: date {}", date(time)));
        if at < without_details {
            continue;
        }
        let document = cib_source::read(&path).ok();
        if let Some(document) = &document {
            context.print_lines(&change(before.as_ref(), document, &masking));
        }
        before = document;
    }
    Ok(())
}

/// Returns the running cluster's CIB, whose status section identifies the secret parameters of
/// agents on other nodes. Returns an empty CIB if the cluster is not running here.
pub(crate) fn running_document(context: &mut Context) -> Element {
    context.cib().unwrap_or_else(|_| Element::new("cib"))
}

/// Returns the paths of all checkpoints that can be listed.
pub(crate) fn files() -> Vec<PathBuf> {
    checkpoints().unwrap_or_default().into_keys().map(path_of).collect()
}

/// Masks the secrets in `documents` unless `--show-secrets` is given.
fn masked<const N: usize>(context: &mut Context, documents: [&Element; N]) -> [Element; N] {
    if context.has("--show-secrets") {
        return documents.map(Element::clone);
    }
    let running = running_document(context);
    let (masking, mut scrubber) = (agent_files::masking(&running), Scrubber::default());
    documents.iter().for_each(|document| masking.register_secrets(document, &mut scrubber));
    documents.map(|document| masking.document(document, &scrubber))
}

/// Appends `(changed)` to each value in `shown` that differs between `old` and `new` but looks the
/// same as in `shown_old` after masking.
fn mark_changed_secrets([old, new]: [&Element; 2], shown_old: &Element, shown: &mut Element) {
    fn values(document: &Element) -> BTreeMap<&str, &str> {
        document
            .descendants()
            .filter_map(|element| element.id().zip(element.get("value")))
            .collect()
    }
    let (old, shown_old) = (values(old), values(shown_old));
    for (id, value) in values(new) {
        if old.get(id).is_some_and(|old| *old != value)
            && let Some(element) = shown.find_id_mut(id)
            && let Some(same) =
                shown_old.get(id).filter(|same| element.get("value") == Some(**same))
        {
            element.set("value", format!("{same}(changed)"));
        }
    }
}

/// Describes a checkpoint's author and its changes from the previous checkpoint.
fn change(before: Option<&Element>, after: &Element, masking: &Masking<'_>) -> Vec<String> {
    let part = |word: &str, name: &str| {
        let value = after.get(name).filter(|value| !value.is_empty())?;
        Some(format!("{word}{value}"))
    };
    let author =
        [part("", "update-user"), part("with ", "update-client"), part("on ", "update-origin")];
    let author: Vec<String> = author.into_iter().flatten().collect();
    let mut changes = before.map_or_else(Vec::new, |before| {
        let side = |document: &Element| {
            let mut side = document.clone();
            side.retain_children(|child| child.name() == "configuration");
            side
        };
        let (before, after) = (side(before), side(after));
        cib::patch_words::in_words(&before, &cib::patch::diff(&before, &after), masking)
    });
    let more = changes.len().saturating_sub(CHANGES_MAX);
    changes.truncate(CHANGES_MAX);
    if more > 0 {
        changes.push(format!("and {more} more changes"));
    }
    let author = (!author.is_empty()).then(|| author.join(" "));
    let text: Vec<String> = author.into_iter().chain(changes).collect();
    text.into_iter().map(|line| format!("  {line}")).collect()
}

/// Reads the checkpoint with the number `typed`. `failure` is the prefix of the error message.
fn read(typed: &str, failure: &str) -> Cli<Element> {
    let Ok(number) = typed.parse() else {
        return fail(format!("{failure}: '{typed}' is no number of a checkpoint"));
    };
    cib_source::read(&path_of(number))
        .or_else(|error| fail(format!("{failure}: {}", error.chain())))
}

fn view(context: &mut Context, number: &str) -> Cli {
    context.supports(&["--show-secrets"])?;
    let [document] = masked(context, [&read(number, "unable to read the checkpoint")?]);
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
        let document = read(name, &format!("unable to read checkpoint '{name}'"))?;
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
    let former = read(number, "unable to read the checkpoint")?;
    let Some(configuration) = former.child("configuration") else {
        return fail(format!(
            "unable to read the checkpoint: checkpoint {number} has no configuration"
        ));
    };
    let before = context.cib()?;
    let mut after = before.clone();
    *after.child_or_insert("configuration") = configuration.clone();
    context.push(&before, &after)
}
