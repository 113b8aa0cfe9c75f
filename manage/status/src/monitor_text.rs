//! The sections of `crm_mon` as text.

use std::collections::{BTreeMap, BTreeSet};

use crate::failures::{FailedAction, failure_time};
use crate::fencings::{self, Fencing, Outcome, Resolution};
use crate::node_text::{kind_name, node_lines, node_state};
use crate::scope::{Scope, node_name};
use crate::seen::ClusterSnapshot;
use crate::status_text as lists;
use cib::Element;
use model::OcfCode;
use pengine::status::Status;

use crate::summary_text::{self, Topic};

use crate::facts::{self as facts, HistoryFilter};

/// A section of the `crm_mon` output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    Stack,
    Dc,
    Times,
    Counts,
    Options,
    Maintenance,
    Nodes,
    Resources,
    Attributes,
    FailCounts,
    Operations,
    Failures,
    FailedFencings,
    PendingFencings,
    Fencings,
    Tickets,
    Bans,
}

/// The parts of the summary.
pub const SUMMARY: [Part; 5] =
    [Part::Stack, Part::Dc, Part::Times, Part::Counts, Part::Maintenance];

/// The options that select and format the output.
#[derive(Clone, Debug, Default)]
pub struct DisplayOptions {
    pub parts: BTreeSet<Part>,
    pub by_node: bool,
    pub inactive: bool,
    pub timing: bool,
    pub detail: bool,
    pub brief: bool,
    /// The nodes to show. If the list is empty, all nodes are shown.
    pub nodes: Vec<String>,
    /// The resources to show. If the list is empty, all resources are shown.
    pub resources: Vec<String>,
    pub ban_prefix: String,
    /// The resource descriptions by ID, or `None` to hide them.
    pub descriptions: Option<BTreeMap<String, String>>,
}

/// The sections that are shown by default.
pub const DEFAULT_PARTS: [Part; 10] = [
    Part::Stack,
    Part::Dc,
    Part::Times,
    Part::Counts,
    Part::Maintenance,
    Part::Nodes,
    Part::Resources,
    Part::Failures,
    Part::FailedFencings,
    Part::PendingFencings,
];

impl DisplayOptions {
    /// Returns the options for `pcs status`, given its `--full` and `--hide-inactive` flags.
    pub fn for_pcs(full: bool, hide_inactive: bool) -> Self {
        let mut parts = BTreeSet::from(DEFAULT_PARTS);
        if full {
            parts.extend([Part::Attributes, Part::FailCounts, Part::Fencings]);
        }
        Self {
            parts,
            by_node: false,
            inactive: !hide_inactive,
            timing: false,
            detail: full,
            brief: false,
            nodes: Vec::new(),
            resources: Vec::new(),
            ban_prefix: String::new(),
            descriptions: None,
        }
    }

    /// Returns the node and resource filter for these options.
    pub fn scope(&self) -> Scope<'_> {
        Scope {
            detail: self.detail,
            active_only: !self.inactive,
            brief: self.brief,
            hide_location: false,
            nodes: &self.nodes,
            resources: &self.resources,
            descriptions: self.descriptions.as_ref(),
        }
    }
}

/// Renders the selected sections as text.
pub fn screen(cib: &Element, seen: &ClusterSnapshot, wanted: &DisplayOptions) -> String {
    screen_with_warnings(cib, seen, wanted, &[])
}

/// The titles of the sections that describe the cluster and its nodes.
const SUMMARY_TITLE: &str = "Cluster Summary:";
const NODES_TITLE: &str = "Node List:";

/// Renders the selected sections as text, with `warnings` in a section after the nodes.
///
/// Scripts parse the beginning of the output, and Checkmk takes each line after the title of the
/// resources for a resource or a failed action.
pub fn screen_with_warnings(
    cib: &Element,
    seen: &ClusterSnapshot,
    wanted: &DisplayOptions,
    warnings: &[String],
) -> String {
    let mut all = sections(cib, seen, wanted);
    if !warnings.is_empty() {
        let place = all
            .iter()
            .take_while(|(title, _)| [SUMMARY_TITLE, NODES_TITLE].contains(title))
            .count();
        all.insert(place, ("Warnings:", bulleted(warnings.to_vec())));
    }
    let mut out = String::new();
    for (title, lines) in all {
        if !out.is_empty() {
            out.push('\n');
        }
        out.push_str(title);
        out.push('\n');
        for line in lines {
            if !line.is_empty() {
                out.push_str("  ");
                out.push_str(&line);
            }
            out.push('\n');
        }
    }
    out
}

/// The titles of the history sections, which are shown even if they are empty.
pub const HISTORIES: [&str; 2] = ["Migration Summary:", "Operations:"];

/// Returns the attribute and failure sections that `crm_simulate` prints below its lists.
pub fn details(
    cib: &Element,
    status: &Status,
    shows_attributes: bool,
    shows_failures: bool,
) -> Vec<(&'static str, Vec<String>)> {
    let wanted = DisplayOptions::default();
    let mut sections = Vec::new();
    if shows_attributes {
        sections.push(("Node Attributes:", attributes(cib, status, &wanted)));
    }
    if shows_failures {
        let counts = fail_counts(cib, status, &wanted);
        sections.extend(counts.map(|lines| ("Migration Summary:", lines)));
        let failed = failures(status, wanted.scope());
        sections.push(("Failed Resource Actions:", summary_text::failures(&failed, true)));
    }
    sections.retain(|(title, lines)| !lines.is_empty() || HISTORIES.contains(title));
    sections
}

/// Returns the title and lines of each selected section.
pub fn sections(
    cib: &Element,
    seen: &ClusterSnapshot,
    wanted: &DisplayOptions,
) -> Vec<(&'static str, Vec<String>)> {
    let (status, scope) = (&seen.status, wanted.scope());
    let has = |part| wanted.parts.contains(&part);
    let mut sections: Vec<(&'static str, Vec<String>)> =
        vec![(SUMMARY_TITLE, summary(cib, seen, wanted))];
    if has(Part::Nodes) {
        let lines = if wanted.by_node {
            nodes_with_resources(status, wanted)
        } else {
            bulleted(node_lines(status, scope))
        };
        sections.push((NODES_TITLE, lines));
    }
    if has(Part::Resources) {
        sections.extend(resources(status, wanted));
    }
    if has(Part::Attributes) {
        sections.push(("Node Attributes:", attributes(cib, status, wanted)));
    }
    if has(Part::Operations) {
        sections.extend(operations(cib, status, wanted).map(|lines| ("Operations:", lines)));
    } else if has(Part::FailCounts) {
        let counts = fail_counts(cib, status, wanted);
        sections.extend(counts.map(|lines| ("Migration Summary:", lines)));
    }
    if has(Part::Failures) {
        // Show the time at which each operation ended, except in two cases. The detailed form
        // labels the time `last-rc-change`, and the output for a CIB file must match Pacemaker's.
        let failed = match seen.is_live && !wanted.detail {
            true => failures_at_their_end(status, scope),
            false => failures(status, scope),
        };
        let lines = summary_text::failures(&failed, wanted.detail);
        sections.push(("Failed Resource Actions:", lines));
    }
    for (part, title, outcome) in [
        (Part::FailedFencings, "Failed Fencing Actions:", Outcome::Failed),
        (Part::PendingFencings, "Pending Fencing Actions:", Outcome::Pending),
        (Part::Fencings, "Fencing History:", Outcome::Done),
    ] {
        if has(part) {
            let shown = fencings::with_outcome(&seen.fencings, outcome);
            let shown = shown.iter().filter(|fencing| scope.has_node(&fencing.target));
            sections
                .push((title, shown.flat_map(|fencing| fencing_lines(fencing, seen)).collect()));
        }
    }
    if has(Part::Tickets) {
        sections.push(("Tickets:", tickets(seen)));
    }
    if has(Part::Bans) {
        sections.push(("Negative Location Constraints:", bans(status, wanted)));
    }
    sections.retain(|(title, lines)| !lines.is_empty() || HISTORIES.contains(title));
    sections
}

fn bulleted(lines: Vec<String>) -> Vec<String> {
    lines.into_iter().map(|line| format!("* {line}")).collect()
}

/// Returns the failed operations that match `scope`.
pub fn failures(status: &Status, scope: Scope<'_>) -> Vec<FailedAction> {
    let mut failed: Vec<FailedAction> = status
        .failed_operations
        .iter()
        .filter(|one| !one.is_masked_probe())
        .map(FailedAction::of)
        .collect();
    failed.retain(|failure| scope.has_node(&failure.node) && scope.has_resource(&failure.resource));
    failed
}

/// Like [`failures`], but each action carries the time at which it failed, not the time at which it
/// began.
fn failures_at_their_end(status: &Status, scope: Scope<'_>) -> Vec<FailedAction> {
    let ended = |one| FailedAction { at: failure_time(status, one), ..FailedAction::of(one) };
    let failed = status.failed_operations.iter().filter(|one| !one.is_masked_probe()).map(ended);
    failed.filter(|one| scope.has_node(&one.node) && scope.has_resource(&one.resource)).collect()
}

/// Returns the line of a fencing. Adds a note if the fencing failed but no longer matters.
fn fencing_lines(fencing: &Fencing, seen: &ClusterSnapshot) -> Vec<String> {
    let mut lines = vec![format!("* {}", fencing.line())];
    if fencing.outcome == Outcome::Failed
        && let Some(resolution) = Resolution::of(fencing, seen)
    {
        let (reason, remedy) =
            (resolution.describe(&fencing.target), Resolution::remedy(&fencing.target));
        lines.push(format!("  * This is over: {reason}. {remedy}"));
    }
    lines
}

/// The number of lines that `Part::Options` adds to the end of the summary.
pub const OPTION_LINES: usize = 3;

fn summary(cib: &Element, seen: &ClusterSnapshot, wanted: &DisplayOptions) -> Vec<String> {
    let part_of = |topic: &Topic| match topic {
        Topic::Stack => Part::Stack,
        Topic::Dc => Part::Dc,
        Topic::Times => Part::Times,
        Topic::Counts => Part::Counts,
        Topic::Maintenance => Part::Maintenance,
    };
    let mut lines: Vec<String> = summary_text::summary(&seen.summary, wanted.detail)
        .into_iter()
        .filter_map(|(topic, line)| wanted.parts.contains(&part_of(&topic)).then_some(line))
        .collect();
    if wanted.parts.contains(&Part::Options) {
        let property = |name| crate::summary::property(cib, name);
        let fencing = if seen.summary.fencing { "enabled" } else { "disabled" };
        let symmetric = property("symmetric-cluster").is_none_or(model::is_true);
        let policy = match property("no-quorum-policy") {
            Some("freeze") => "Freeze resources",
            Some("ignore") => "Ignore",
            Some("demote") => "Demote promotable resources and stop all other resources",
            Some("suicide" | "fence") => "Suicide",
            _ => "Stop ALL resources",
        };
        lines.push(format!("* STONITH of failed nodes {fencing}"));
        lines.push(format!("* Cluster is {}", if symmetric { "symmetric" } else { "asymmetric" }));
        lines.push(format!("* No quorum policy: {policy}"));
    }
    lines
}

fn resources(status: &Status, wanted: &DisplayOptions) -> Option<(&'static str, Vec<String>)> {
    let (title, what, mut lines) = if wanted.by_node {
        if !wanted.inactive {
            return None;
        }
        let lines = lists::inactive_resource_lines(status, wanted.scope());
        ("Inactive Resources:", "inactive resources", lines)
    } else {
        let lines = lists::all_resource_lines(status, wanted.scope());
        match wanted.inactive {
            true => ("Full List of Resources:", "resources", lines),
            false => ("Active Resources:", "active resources", lines),
        }
    };
    if lines.is_empty() {
        lines.push(format!("* No {what}"));
    }
    Some((title, lines))
}

fn nodes_with_resources(status: &Status, wanted: &DisplayOptions) -> Vec<String> {
    let scope = wanted.scope();
    let mut lines = Vec::new();
    for node in status.nodes.iter().filter(|node| scope.has_node(&node.name)) {
        let here = lists::lines_on_node(node, status, scope);
        if scope.brief && here.is_empty() {
            continue;
        }
        let (kind, name) = (kind_name(node.kind), node_name(node, wanted.detail));
        lines.push(format!("* {kind} {name}: {}:", node_state(node, wanted.detail)));
        lines.push("  * Resources:".to_owned());
        lines.extend(here.into_iter().map(|line| format!("    {line}")));
    }
    lines
}

/// Returns the heading line for a node.
fn node_heading(status: &Status, name: &str, wanted: &DisplayOptions) -> String {
    let node = status.nodes.iter().find(|node| node.name == name);
    let shown = node.map_or_else(|| name.to_owned(), |node| node_name(node, wanted.detail));
    format!("* Node: {shown}:")
}

fn attributes(cib: &Element, status: &Status, wanted: &DisplayOptions) -> Vec<String> {
    let mut lines = Vec::new();
    let shown = status.nodes.iter().filter(|node| wanted.scope().has_node(&node.name));
    for node in shown.filter(|node| node.online) {
        let attributes = facts::attributes(cib, node);
        if !attributes.is_empty() {
            lines.push(node_heading(status, &node.name, wanted));
        }
        lines.extend(attributes.iter().map(|attribute| {
            let (name, value) = (attribute.name, attribute.value);
            format!("  * {name:<32}\t: {value:<10}{}", attribute.remark())
        }));
    }
    lines
}

fn headline(resource: &facts::ResourceHistory<'_>) -> String {
    let orphan = if resource.orphaned { " orphan" } else { "" };
    let count = resource.fail_count.as_ref();
    let count = count.map(|count| format!(" fail-count={count}")).unwrap_or_default();
    let last = resource.last_failure.map(summary_text::time);
    let last = last.map(|at| format!(" last-failure='{at}'")).unwrap_or_default();
    format!("{}:{orphan} migration-threshold={}{count}{last}", resource.id, resource.threshold)
}

fn operations(cib: &Element, status: &Status, wanted: &DisplayOptions) -> Option<Vec<String>> {
    let mut lines = Vec::new();
    let shown = HistoryFilter { scope: wanted.scope(), failed_only: false };
    for node in facts::histories(cib, status, &shown)? {
        lines.push(node_heading(status, &node.name, wanted));
        for resource in &node.resources {
            lines.push(format!("  * {}:", headline(resource)));
            for operation in &resource.operations {
                lines.push(format!("    * {}", operation_line(operation, wanted.timing)));
            }
        }
    }
    Some(lines)
}

fn operation_line(operation: &Element, timing: bool) -> String {
    let get = |key: &str| operation.get(key).unwrap_or_default();
    let mut words = Vec::new();
    if !matches!(get("interval"), "" | "0") {
        words.push(format!("interval=\"{}ms\"", get("interval")));
    }
    if timing {
        if let Ok(at) = get("last-rc-change").parse() {
            words.push(format!("last-rc-change=\"{}\"", summary_text::time(at)));
        }
        for name in ["exec-time", "queue-time"] {
            words.extend(operation.get(name).map(|time| format!("{name}=\"{time}ms\"")));
        }
        let rc = get("rc-code").parse().unwrap_or(0);
        words.push(format!("rc={rc} ({})", OcfCode::from_code(rc).text()));
    }
    let colon = if words.is_empty() { "" } else { ": " };
    format!("({}) {}{colon}{}", get("call-id"), facts::task(operation), words.join(" "))
}

fn fail_counts(cib: &Element, status: &Status, wanted: &DisplayOptions) -> Option<Vec<String>> {
    let mut lines = Vec::new();
    let shown = HistoryFilter { scope: wanted.scope(), failed_only: true };
    for node in facts::histories(cib, status, &shown)? {
        lines.push(node_heading(status, &node.name, wanted));
        lines.extend(node.resources.iter().map(|resource| format!("  * {}", headline(resource))));
    }
    Some(lines)
}

fn tickets(seen: &ClusterSnapshot) -> Vec<String> {
    seen.tickets
        .iter()
        .map(|ticket| {
            let granted = if ticket.granted { "granted" } else { "revoked" };
            let standby = if ticket.standby { " [standby]" } else { "" };
            let last = ticket.last_granted.map(summary_text::time);
            let last = last.map(|at| format!(" last-granted=\"{at}\"")).unwrap_or_default();
            // For a CIB file, match Pacemaker's output.
            let holder = seen.is_live.then(|| format!(" - {}", ticket.summary()));
            format!("* {}: {granted}{standby}{last}{}", ticket.id, holder.unwrap_or_default())
        })
        .collect()
}

fn bans(status: &Status, wanted: &DisplayOptions) -> Vec<String> {
    let named = |name: &str| {
        let node = status.nodes.iter().find(|node| node.name == name);
        node.map_or_else(|| name.to_owned(), |node| node_name(node, wanted.detail))
    };
    status
        .bans
        .iter()
        .filter(|ban| wanted.scope().has_ban(status, ban) && ban.id.starts_with(&wanted.ban_prefix))
        .map(|ban| {
            let role = if ban.promoted_only { "as Promoted " } else { "" };
            let node = named(&ban.node);
            format!("* {}\tprevents {} from running {role}on {node}", ban.id, ban.resource)
        })
        .collect()
}
