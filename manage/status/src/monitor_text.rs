//! The sections of `crm_mon` as text.

use std::collections::{BTreeMap, BTreeSet};

use crate::failures::{FailedAction, failure_time};
use crate::fencings::{self, Fencing, Outcome, Resolution};
use crate::node_text::{kind_name, node_lines, node_state};
use crate::rows::{self, Row, RowKind, Span};
use crate::scope::{Scope, node_name};
use crate::seen::ClusterSnapshot;
use crate::status_text as lists;
use cib::Element;
use model::OcfCode;
use pengine::status::{NodeStatus, Status};

use crate::summary_text;

use crate::facts::{self as facts, HistoryFilter};

/// A part of the `crm_mon` output. The parts are shown in this order.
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

/// A list below the cluster summary.
pub(crate) struct Section {
    pub(crate) part: Part,
    pub(crate) title: &'static str,
    pub(crate) rows: Vec<Row>,
}

impl Section {
    /// Returns `true` if the section has rows, or is a history, which is shown even if it is empty.
    fn is_shown(&self) -> bool {
        !self.rows.is_empty() || matches!(self.part, Part::FailCounts | Part::Operations)
    }
}

pub(crate) const SUMMARY_TITLE: &str = "Cluster Summary";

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
    let sections = sections(cib, seen, wanted);
    let (nodes, others) =
        sections.split_at(sections.partition_point(|one| one.part == Part::Nodes));
    let warnings: Vec<Row> = warnings.iter().map(Row::plain).collect();
    let with_lines = |section: &Section| (section.title, rows::lines(&section.rows));
    let all = (Some((SUMMARY_TITLE, summary_lines(cib, seen, wanted))).into_iter())
        .filter(|(_, lines)| !lines.is_empty())
        .chain(nodes.iter().map(with_lines))
        .chain((!warnings.is_empty()).then(|| ("Warnings", rows::lines(&warnings))))
        .chain(others.iter().map(with_lines));
    let mut out = String::new();
    for (title, lines) in all {
        out.extend([if out.is_empty() { "" } else { "\n" }, title, ":\n"]);
        for line in lines {
            out.extend([if line.is_empty() { "" } else { "  " }, &line, "\n"]);
        }
    }
    out
}

/// Returns the attribute and failure sections that `crm_simulate` prints below its lists.
pub fn details(
    cib: &Element,
    status: &Status,
    shows_attributes: bool,
    shows_failures: bool,
) -> Vec<(String, Vec<String>)> {
    let wanted = DisplayOptions::default();
    let mut sections = Vec::from_iter(shows_attributes.then(|| attributes(cib, status, &wanted)));
    if shows_failures {
        sections.extend(history(cib, status, &wanted, Part::FailCounts));
        sections.push(failure_section(&failures(status, wanted.scope()), true));
    }
    let shown = sections.into_iter().filter(Section::is_shown);
    shown.map(|section| (format!("{}:", section.title), rows::lines(&section.rows))).collect()
}

/// Returns the selected sections that follow the summary.
pub(crate) fn sections(
    cib: &Element,
    seen: &ClusterSnapshot,
    wanted: &DisplayOptions,
) -> Vec<Section> {
    let (status, scope) = (&seen.status, wanted.scope());
    let section = |part: Part| {
        let fencings = |outcome| {
            let shown = fencings::with_outcome(&seen.fencings, outcome).into_iter();
            let shown = shown.filter(|fencing| scope.has_node(&fencing.target));
            shown.map(|fencing| fencing_row(fencing, seen)).collect()
        };
        let (title, rows) = match part {
            Part::Stack
            | Part::Dc
            | Part::Times
            | Part::Counts
            | Part::Options
            | Part::Maintenance => return None,
            Part::Nodes => ("Node List", nodes(status, wanted)),
            Part::Resources => resources(status, wanted)?,
            Part::Attributes => return Some(attributes(cib, status, wanted)),
            Part::FailCounts if wanted.parts.contains(&Part::Operations) => return None,
            Part::FailCounts | Part::Operations => return history(cib, status, wanted, part),
            Part::Failures => {
                // Show the time at which each operation ended, except in two cases. The detailed
                // form labels the time `last-rc-change`, and the output for a CIB file must match
                // Pacemaker's.
                let failed = match seen.is_live && !wanted.detail {
                    true => failures_at_their_end(status, scope),
                    false => failures(status, scope),
                };
                return Some(failure_section(&failed, wanted.detail));
            }
            Part::FailedFencings => ("Failed Fencing Actions", fencings(Outcome::Failed)),
            Part::PendingFencings => ("Pending Fencing Actions", fencings(Outcome::Pending)),
            Part::Fencings => ("Fencing History", fencings(Outcome::Done)),
            Part::Tickets => ("Tickets", tickets(seen)),
            Part::Bans => ("Negative Location Constraints", bans(status, wanted)),
        };
        Some(Section { part, title, rows })
    };
    wanted.parts.iter().copied().filter_map(section).filter(Section::is_shown).collect()
}

fn failure_section(failed: &[FailedAction], detail: bool) -> Section {
    let rows = summary_text::failures(failed, detail);
    Section { part: Part::Failures, title: "Failed Resource Actions", rows }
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

/// Returns the row of a fencing. Adds a note if the fencing failed but no longer matters.
fn fencing_row(fencing: &Fencing, seen: &ClusterSnapshot) -> Row {
    let (target, has_failed) = (&fencing.target, fencing.outcome == Outcome::Failed);
    let note = has_failed.then(|| Resolution::of(fencing, seen)).flatten().map(|resolution| {
        let (reason, remedy) = (resolution.describe(target), Resolution::remedy(target));
        Row::plain(format!("This is over: {reason}. {remedy}"))
    });
    Row::new(RowKind::Plain, fencing.line(), Vec::from_iter(note))
}

/// Returns the selected rows of the summary, without the maintenance banner and the options.
pub(crate) fn summary_rows(
    seen: &ClusterSnapshot,
    wanted: &DisplayOptions,
) -> impl Iterator<Item = Vec<Span>> {
    let rows = summary_text::summary_rows(&seen.summary, wanted.detail).into_iter();
    rows.filter_map(|(part, spans)| wanted.parts.contains(&part).then_some(spans))
}

fn summary_lines(cib: &Element, seen: &ClusterSnapshot, wanted: &DisplayOptions) -> Vec<String> {
    let mut lines: Vec<String> =
        summary_rows(seen, wanted).map(|spans| summary_text::summary_line(&spans)).collect();
    if seen.summary.maintenance && wanted.parts.contains(&Part::Maintenance) {
        lines.extend(summary_text::MAINTENANCE_BANNER.map(str::to_owned));
    }
    if wanted.parts.contains(&Part::Options) {
        lines.extend(rows::lines(&option_rows(cib, seen)));
    }
    lines
}

pub(crate) fn option_rows(cib: &Element, seen: &ClusterSnapshot) -> Vec<Row> {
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
    vec![
        Row::plain(format!("STONITH of failed nodes {fencing}")),
        Row::plain(format!("Cluster is {}", if symmetric { "symmetric" } else { "asymmetric" })),
        Row::plain(format!("No quorum policy: {policy}")),
    ]
}

fn resources(status: &Status, wanted: &DisplayOptions) -> Option<(&'static str, Vec<Row>)> {
    let scope = wanted.scope();
    let (title, none, rows) = match (wanted.by_node, wanted.inactive) {
        (true, false) => return None,
        (true, true) => (
            "Inactive Resources",
            "No inactive resources",
            lists::inactive_resource_rows(status, scope),
        ),
        (false, true) => {
            ("Full List of Resources", "No resources", lists::all_resource_rows(status, scope))
        }
        (false, false) => {
            ("Active Resources", "No active resources", lists::all_resource_rows(status, scope))
        }
    };
    Some((title, if rows.is_empty() { vec![Row::plain(none)] } else { rows }))
}

fn nodes(status: &Status, wanted: &DisplayOptions) -> Vec<Row> {
    if !wanted.by_node {
        return node_lines(status, wanted.scope()).into_iter().map(Row::plain).collect();
    }
    let row = |(node, resources): (&NodeStatus, Row)| {
        let (kind, name) = (kind_name(node.kind), node_name(node, wanted.detail));
        let title = format!("{kind} {name}: {}", node_state(node, wanted.detail));
        Row::new(RowKind::Heading, title, vec![resources])
    };
    resources_by_node(status, wanted.scope()).map(row).collect()
}

/// Returns each selected node, with the row that lists its resources.
pub(crate) fn resources_by_node<'a>(
    status: &'a Status,
    scope: Scope<'_>,
) -> impl Iterator<Item = (&'a NodeStatus, Row)> {
    status.nodes.iter().filter(move |node| scope.has_node(&node.name)).filter_map(move |node| {
        let rows = lists::rows_on_node(node, status, scope);
        (!scope.brief || !rows.is_empty())
            .then(|| (node, Row::new(RowKind::Heading, "Resources", rows)))
    })
}

/// Returns a node's name as it is shown, which can include its ID.
fn shown_name(status: &Status, name: &str, wanted: &DisplayOptions) -> String {
    let node = status.nodes.iter().find(|node| node.name == name);
    node.map_or_else(|| name.to_owned(), |node| node_name(node, wanted.detail))
}

/// Returns the shown name and the attributes of each selected node that is online and has any.
pub(crate) fn attributes_by_node<'a>(
    cib: &'a Element,
    status: &'a Status,
    wanted: &DisplayOptions,
) -> impl Iterator<Item = (String, Vec<facts::Attribute<'a>>)> {
    let shown =
        status.nodes.iter().filter(|node| node.online && wanted.scope().has_node(&node.name));
    let all = shown.map(|node| (node_name(node, wanted.detail), facts::attributes(cib, node)));
    all.filter(|(_, attributes)| !attributes.is_empty())
}

fn attributes(cib: &Element, status: &Status, wanted: &DisplayOptions) -> Section {
    let row = |one: &facts::Attribute<'_>| {
        Row::plain(format!("{:<32}\t: {:<10}{}", one.name, one.value, one.remark()))
    };
    let rows = attributes_by_node(cib, status, wanted)
        .map(|(name, all)| Row::new(RowKind::Node, name, all.iter().map(row).collect()));
    Section { part: Part::Attributes, title: "Node Attributes", rows: rows.collect() }
}

fn headline(resource: &facts::ResourceHistory<'_>) -> String {
    let orphan = if resource.orphaned { " orphan" } else { "" };
    let count = resource.fail_count.as_ref();
    let count = count.map(|count| format!(" fail-count={count}")).unwrap_or_default();
    let last = resource.last_failure.map(crate::clock::local_text);
    let last = last.map(|at| format!(" last-failure='{at}'")).unwrap_or_default();
    format!("{}:{orphan} migration-threshold={}{count}{last}", resource.id, resource.threshold)
}

/// Returns the section of all operations, or of the fail counts, as `part` selects.
fn history(cib: &Element, status: &Status, wanted: &DisplayOptions, part: Part) -> Option<Section> {
    let failed_only = part == Part::FailCounts;
    let row = |resource: &facts::ResourceHistory<'_>| {
        if failed_only {
            return Row::plain(headline(resource));
        }
        let operations = resource.operations.iter().map(|one| operation_line(one, wanted.timing));
        Row::new(RowKind::Heading, headline(resource), operations.map(Row::plain).collect())
    };
    let nodes =
        facts::histories(cib, status, &HistoryFilter { scope: wanted.scope(), failed_only })?;
    let rows = nodes.iter().map(|node| {
        let name = shown_name(status, &node.name, wanted);
        Row::new(RowKind::Node, name, node.resources.iter().map(row).collect())
    });
    let title = if failed_only { "Migration Summary" } else { "Operations" };
    Some(Section { part, title, rows: rows.collect() })
}

fn operation_line(operation: &Element, timing: bool) -> String {
    let get = |key: &str| operation.get(key).unwrap_or_default();
    let mut words = Vec::new();
    if !matches!(get("interval"), "" | "0") {
        words.push(format!("interval=\"{}ms\"", get("interval")));
    }
    if timing {
        if let Ok(at) = get("last-rc-change").parse() {
            words.push(format!("last-rc-change=\"{}\"", crate::clock::local_text(at)));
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

fn tickets(seen: &ClusterSnapshot) -> Vec<Row> {
    seen.tickets
        .iter()
        .map(|ticket| {
            let of_pacemaker = if ticket.granted { "granted" } else { "revoked" };
            let granted = if seen.is_live { ticket.word() } else { of_pacemaker };
            let standby = if ticket.standby { " [standby]" } else { "" };
            let last = ticket.last_granted.map(crate::clock::local_text);
            let last = last.map(|at| format!(" last-granted=\"{at}\"")).unwrap_or_default();
            // For a CIB file, match Pacemaker's output.
            let holder = seen.is_live.then(|| format!(" - {}", ticket.summary()));
            format!("{}: {granted}{standby}{last}{}", ticket.id, holder.unwrap_or_default())
        })
        .map(Row::plain)
        .collect()
}

fn bans(status: &Status, wanted: &DisplayOptions) -> Vec<Row> {
    status
        .bans
        .iter()
        .filter(|ban| wanted.scope().has_ban(status, ban) && ban.id.starts_with(&wanted.ban_prefix))
        .map(|ban| {
            let role = if ban.promoted_only { "as Promoted " } else { "" };
            let node = shown_name(status, &ban.node, wanted);
            format!("{}\tprevents {} from running {role}on {node}", ban.id, ban.resource)
        })
        .map(Row::plain)
        .collect()
}
