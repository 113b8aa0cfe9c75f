//! The options of `crm_mon`: their grammar, their help, and the parts of the status that they select.

use std::collections::BTreeSet;

use model::ExitCode;
use status::monitor_text::{DEFAULT_PARTS, DisplayOptions, Part, SUMMARY};

use super::answer::ToolOutput;
use super::options::{Options, Spec, Takes};

pub(super) const TOOL: &str = "crm_mon";

pub(super) const SPECS: [Spec; 45] = [
    ('?', "help", Takes::Nothing),
    (' ', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    (' ', "output-to", Takes::Value),
    (' ', "html-cgi", Takes::Nothing),
    (' ', "html-stylesheet", Takes::Value),
    (' ', "html-title", Takes::Value),
    (' ', "text-fancy", Takes::Nothing),
    ('I', "include", Takes::Value),
    ('U', "exclude", Takes::Value),
    (' ', "node", Takes::Value),
    (' ', "resource", Takes::Value),
    ('n', "group-by-node", Takes::Nothing),
    ('r', "inactive", Takes::Nothing),
    ('f', "failcounts", Takes::Nothing),
    ('o', "operations", Takes::Nothing),
    ('t', "timing-details", Takes::Nothing),
    ('c', "tickets", Takes::Nothing),
    (' ', "show-description", Takes::Nothing),
    ('x', "xml-file", Takes::Value),
    ('m', "fence-history", Takes::Optional),
    ('L', "neg-locations", Takes::Optional),
    ('A', "show-node-attributes", Takes::Nothing),
    ('D', "hide-headers", Takes::Nothing),
    ('R', "show-detail", Takes::Nothing),
    ('b', "brief", Takes::Nothing),
    ('j', "pending", Takes::Nothing),
    ('s', "simple-status", Takes::Nothing),
    ('i', "interval", Takes::Value),
    ('1', "one-shot", Takes::Nothing),
    ('d', "daemonize", Takes::Nothing),
    ('p', "pid-file", Takes::Value),
    ('E', "external-agent", Takes::Value),
    ('e', "external-recipient", Takes::Value),
    ('W', "watch-fencing", Takes::Nothing),
    ('h', "as-html", Takes::Value),
    ('X', "as-xml", Takes::Nothing),
    ('N', "disable-ncurses", Takes::Nothing),
    ('w', "web-cgi", Takes::Nothing),
    (' ', "as-console", Takes::Nothing),
    (' ', "hide-inactive", Takes::Nothing),
    (' ', "file", Takes::Value),
];

/// The output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OutputFormat {
    Console,
    Text,
    Xml,
    /// The legacy XML format of `--as-xml`, with the root element `crm_mon`.
    OldXml,
    Html,
    /// No output. Only the exit status shows whether the status can be read.
    Silent,
}

pub(super) fn form(options: &Options) -> Result<OutputFormat, ToolOutput> {
    match options.last_of(&["output-as", "as-html", "as-xml", "web-cgi", "disable-ncurses"]) {
        Some("as-xml") => Ok(OutputFormat::OldXml),
        Some("as-html" | "web-cgi") => Ok(OutputFormat::Html),
        Some("disable-ncurses") => Ok(OutputFormat::Text),
        Some(_) => match options.value("output-as").unwrap_or_default() {
            "xml" => Ok(OutputFormat::Xml),
            "html" => Ok(OutputFormat::Html),
            "text" => Ok(OutputFormat::Text),
            "console" => Ok(OutputFormat::Console),
            "none" => Ok(OutputFormat::Silent),
            other => Err(fail(
                ExitCode::Error,
                format!(
                    "invalid output format `{other}`; formats are console, html, none, text, xml"
                ),
            )),
        },
        None => Ok(OutputFormat::Console),
    }
}

pub(super) fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

pub(super) const ALL: [Part; 17] = [
    Part::Stack,
    Part::Dc,
    Part::Times,
    Part::Counts,
    Part::Options,
    Part::Maintenance,
    Part::Nodes,
    Part::Resources,
    Part::Attributes,
    Part::FailCounts,
    Part::Operations,
    Part::Failures,
    Part::FailedFencings,
    Part::PendingFencings,
    Part::Fencings,
    Part::Tickets,
    Part::Bans,
];

pub(super) const FENCINGS: [Part; 3] =
    [Part::FailedFencings, Part::PendingFencings, Part::Fencings];

fn default_parts(form: OutputFormat) -> BTreeSet<Part> {
    if matches!(form, OutputFormat::Xml | OutputFormat::OldXml) {
        return BTreeSet::from(ALL);
    }
    BTreeSet::from(DEFAULT_PARTS)
}

/// The section names that `--include` and `--exclude` accept.
const PARTS: &str = "all, attributes, bans[:PREFIX], counts, dc, default, failcounts, failures, \
                     fencing, fencing-failed, fencing-pending, fencing-succeeded, maint-mode, \
                     nodes, none, operations, options, resources, stack, summary, tickets, times";

fn parts_of(word: &str, form: OutputFormat) -> Option<Vec<Part>> {
    Some(match word {
        // The `options` section is shown only if it is requested by name.
        "all" => ALL.into_iter().filter(|part| *part != Part::Options).collect(),
        "none" => Vec::new(),
        "default" => default_parts(form).into_iter().collect(),
        "summary" => SUMMARY.to_vec(),
        "attributes" => vec![Part::Attributes],
        "counts" => vec![Part::Counts],
        "dc" => vec![Part::Dc],
        "failcounts" => vec![Part::FailCounts],
        "failures" => vec![Part::Failures],
        "fencing" => FENCINGS.to_vec(),
        "fencing-failed" => vec![Part::FailedFencings],
        "fencing-pending" => vec![Part::PendingFencings],
        "fencing-succeeded" => vec![Part::Fencings],
        "maint-mode" => vec![Part::Maintenance],
        "nodes" => vec![Part::Nodes],
        "operations" => vec![Part::Operations],
        "options" => vec![Part::Options],
        "resources" => vec![Part::Resources],
        "stack" => vec![Part::Stack],
        "tickets" => vec![Part::Tickets],
        "times" => vec![Part::Times],
        _ => return None,
    })
}

/// Checks the levels of `--fence-history`.
pub(super) fn check_fence_history(options: &Options) -> Result<(), ToolOutput> {
    match options.values("fence-history").find(|level| !matches!(*level, "0" | "1" | "2" | "3")) {
        Some(level) => Err(fail(
            ExitCode::Usage,
            format!("--fence-history: invalid level `{level}`; use 0 to 3"),
        )),
        None => Ok(()),
    }
}

pub(super) fn wanted(options: &Options) -> Result<DisplayOptions, ToolOutput> {
    let form = form(options)?;
    let mut parts = default_parts(form);
    let mut ban_prefix = String::new();
    for (option, value) in options.all() {
        match option {
            "include" | "exclude" => {
                for word in value.unwrap_or_default().split(',').filter(|word| !word.is_empty()) {
                    let named = if let Some(prefix) = word.strip_prefix("bans") {
                        prefix.trim_start_matches(':').clone_into(&mut ban_prefix);
                        vec![Part::Bans]
                    } else {
                        parts_of(word, form).ok_or_else(|| {
                            fail(ExitCode::Usage, format!("--{option} options: {PARTS}"))
                        })?
                    };
                    match (option, word) {
                        // Including `none` excludes everything, and excluding `none` includes
                        // everything.
                        ("include", "none") => parts.clear(),
                        ("exclude", "none") => parts = BTreeSet::from(ALL),
                        ("exclude", "all") => parts.clear(),
                        ("include", "default") => parts = default_parts(form),
                        ("include", _) => parts.extend(named),
                        _ => parts.retain(|part| !named.contains(part)),
                    }
                }
            }
            "failcounts" => parts.extend([Part::FailCounts]),
            "operations" | "timing-details" => parts.extend([Part::Operations]),
            "tickets" => parts.extend([Part::Tickets]),
            "neg-locations" => {
                parts.insert(Part::Bans);
                value.unwrap_or_default().clone_into(&mut ban_prefix);
            }
            "fence-history" => match value.unwrap_or("2") {
                "0" => parts.retain(|part| !FENCINGS.contains(part)),
                "1" => {
                    parts.remove(&Part::Fencings);
                    parts.extend([Part::FailedFencings, Part::PendingFencings]);
                }
                _ => parts.extend(FENCINGS),
            },
            "show-node-attributes" => parts.extend([Part::Attributes]),
            "quiet" => {
                parts.remove(&Part::Times);
            }
            "hide-headers" => parts.retain(|part| !SUMMARY.contains(part)),
            _ => {}
        }
    }
    Ok(DisplayOptions {
        parts,
        by_node: options.has("group-by-node"),
        inactive: options.has("inactive"),
        timing: options.has("timing-details"),
        detail: options.has("show-detail"),
        brief: options.has("brief"),
        nodes: filter(options, "node"),
        resources: filter(options, "resource"),
        ban_prefix,
        descriptions: None,
    })
}

/// Returns the names that `--node` or `--resource` selects. `*` selects all, like an empty list.
fn filter(options: &Options, option: &str) -> Vec<String> {
    options.value(option).filter(|name| *name != "*").map(str::to_owned).into_iter().collect()
}

pub(super) const USAGE: &str = "\
crm_mon - the state of the cluster
Usage: crm_mon [options]

Output:
     --output-as=FORMAT       console (default), text, html, xml, none
     --output-to=FILE         Write to this file (- is standard output)
 -1, --one-shot               Show the state once and exit
 -i, --interval=TIME          Show it again so often (5s)
 -d, --daemonize              Do so in the background (needs --output-to or -E)
 -E, --external-agent=FILE    Call this program for each operation
 -e, --external-recipient=WHO What it gets as CRM_notify_recipient
 -W, --watch-fencing          Call it for fencings, too
 -p, --pid-file=FILE          Where to leave the number of that process
 -s, --simple-status          One line for monitoring systems
 -x, --xml-file=FILE          Show the state that this file describes

What to show:
 -I, --include=PART,...       Also these parts (--include=list names them)
 -U, --exclude=PART,...       Not these parts
     --show-description       What is written about resources
     --node=NODE              Only what is about this node or tag
     --resource=ID            Only what is about this resource or tag
 -n, --group-by-node          Resources node by node
 -b, --brief                  Resources counted by agent
 -r, --inactive               Also resources that do not run
 -f, --failcounts             How often resources failed
 -o, --operations             The operation history
 -t, --timing-details         The operation history with times
 -c, --tickets                Tickets
 -L, --neg-locations[=PREFIX] Constraints that keep resources off nodes
 -A, --show-node-attributes   Attributes of nodes
 -D, --hide-headers           No summary
 -R, --show-detail            Node ids, instances of clones one by one

 -h, --as-html=FILE, -X, --as-xml, -N, --disable-ncurses, -w, --web-cgi
                              Old forms of --output-as
     --html-title=TITLE, --html-stylesheet=URI, --html-cgi
                              With --output-as=html
 -j, --pending, -m, --fence-history[=LEVEL], -V, --verbose, -Q, --quiet
                              Accepted
 -?, --help                   This text
 -$, --version                Version information
";
