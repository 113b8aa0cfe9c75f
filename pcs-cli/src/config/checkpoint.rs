//! The `pcs config checkpoint` commands for previous CIB versions, which are kept as `cib-N.raw`.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::time::SystemTime;

use cib::Element;
use cib::secrets::Masking;
use jiff::Timestamp;
use model::secret::Scrubber;
use serde::Serialize;
use serde_json::json;
use status::clock;
use status::time::Time;

use crate::config;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use client::{agent_files, cib_source};

/// The maximum number of checkpoints that are listed with their author and changes. Only the newest
/// ones get these details, because each of them must be parsed.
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

/// One entry in the output of `pcs config checkpoint`: a checkpoint or the live configuration.
#[derive(Serialize)]
struct Listed {
    /// The checkpoint's number, or `None` for the live configuration.
    number: Option<u64>,
    /// The modification time of the CIB file, formatted in the local time zone.
    date: Option<String>,
    time: Option<Time>,
    #[serde(flatten)]
    change: Option<Change>,
    #[serde(skip)]
    path: PathBuf,
}

/// The origin of a configuration version (user, tool and node), and its differences from the
/// previous version.
#[derive(Serialize)]
struct Change {
    user: Option<String>,
    client: Option<String>,
    node: Option<String>,
    changes: Vec<String>,
}

impl Listed {
    fn new(number: Option<u64>, path: PathBuf, modified: SystemTime) -> Self {
        let time = Timestamp::try_from(modified).ok();
        let local = time.map(|time| time.to_zoned(clock::zone().clone()));
        Self {
            number,
            date: local.map(|time| time.strftime("%FT%T%:z").to_string()),
            time: time.map(|time| Time::from_unix_ms(time.as_millisecond())),
            change: None,
            path,
        }
    }

    fn lines(&self) -> Vec<String> {
        let name =
            self.number.map_or("live configuration".to_owned(), |n| format!("checkpoint {n}"));
        let date = self.time.map_or("unknown".to_owned(), |time| clock::local(time.unix_ms()));
        let details = self.change.iter().flat_map(Change::lines).map(|line| format!("  {line}"));
        std::iter::once(format!("{name}: date {date}")).chain(details).collect()
    }
}

impl Change {
    fn between(before: Option<&Element>, after: &Element, masking: &Masking<'_>) -> Self {
        let field =
            |name: &str| after.get(name).filter(|value| !value.is_empty()).map(str::to_owned);
        let side = |document: &Element| {
            let mut side = document.clone();
            side.retain_children(|child| child.name() == "configuration");
            side
        };
        let changes = before.map(side).map_or_else(Vec::new, |before| {
            cib::patch_words::in_words(&before, &cib::patch::diff(&before, &side(after)), masking)
        });
        Self {
            user: field("update-user"),
            client: field("update-client"),
            node: field("update-origin"),
            changes,
        }
    }

    fn lines(&self) -> Vec<String> {
        let parts = [("", &self.user), ("with ", &self.client), ("on ", &self.node)];
        let parts =
            parts.iter().filter_map(|(word, value)| Some(format!("{word}{}", value.as_ref()?)));
        let author = Some(parts.collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty());
        let more = self.changes.len().saturating_sub(CHANGES_MAX);
        let more = (more > 0).then(|| format!("and {more} more changes"));
        author
            .into_iter()
            .chain(self.changes.iter().take(CHANGES_MAX).cloned())
            .chain(more)
            .collect()
    }
}

fn list(context: &mut Context) -> Cli {
    context.supports(&["--full", "--output-format"])?;
    let is_json = context.output_format(&["json", "text"])? == "json";
    let mut saved: Vec<(u64, SystemTime)> = checkpoints()?.into_iter().collect();
    // Sort by time, because checkpoint numbers wrap around.
    saved.sort_by_key(|(_, time)| *time);
    if saved.is_empty() && !is_json {
        context.progress("No checkpoints available");
        return Ok(());
    }
    let listed = |(number, time)| Listed::new(Some(number), path_of(number), time);
    let mut all: Vec<Listed> = saved.into_iter().map(listed).collect();
    // Add authors and changes only with `--full` or on a terminal, so that scripts get the same
    // text as from the original pcs.
    if context.has("--full") || (!is_json && std::io::stdout().is_terminal()) {
        context.shows_sentences |= !is_json;
        add_details(context, &mut all);
    }
    if is_json {
        let live = all.pop_if(|last| last.number.is_none());
        let mut value = json!({ "checkpoints": all });
        if let Some(live) = live {
            value["live"] = json!(live);
        }
        context.print(&crate::json::pretty(&value));
    } else {
        context.print_lines(&all.iter().flat_map(Listed::lines).collect::<Vec<_>>());
    }
    Ok(())
}

/// Appends the live configuration to the list of checkpoints, and fills in the author and changes
/// of the newest entries.
fn add_details(context: &mut Context, all: &mut Vec<Listed>) {
    let live = hosts::paths().cib_dir().join("cib.xml");
    if let Ok(time) = std::fs::metadata(&live).and_then(|about| about.modified()) {
        all.push(Listed::new(None, live, time));
    }
    let running = running_document(context);
    let masking = agent_files::masking(&running);
    let (older, newest) = {
        let at = all.len().saturating_sub(DETAILED_MAX);
        all.split_at_mut(at)
    };
    let mut before = older.last().and_then(|listed| cib_source::read(&listed.path).ok());
    for listed in newest {
        let document = cib_source::read(&listed.path).ok();
        listed.change =
            document.as_ref().map(|after| Change::between(before.as_ref(), after, &masking));
        before = document;
    }
}

/// Returns the running cluster's CIB, or an empty CIB if the cluster is not running on this host.
/// The status section shows which parameters are secret for agents that are installed on other
/// nodes.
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

/// Marks changed secrets in `shown`, the masked form of `new`. Appends `(changed)` to each value
/// that differs between `old` and `new` but looks the same in `shown` and `shown_old`.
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
