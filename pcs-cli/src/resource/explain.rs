//! `pcs resource explain`: gives the reasons for a resource's placement and planned actions.

use cib::Element;
use client::live::Excerpt;
use pengine::excerpt;
use pengine::explain::{ExplainScope, Explained, Explanation, explain_into};
use serde::Serialize;
use status::clock;
use status::clone_verdict;
use status::durations::{self, Durations, RecurringOperation};
use status::verdict::{self, StateSource};

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::resource::explain_input;
use crate::resource::resource_record::{self, RuntimeInfo};

/// The JSON output of the command.
#[derive(Serialize)]
struct JsonOutput<'a> {
    resources: Vec<ResourceReport>,
    /// All planned fencing actions, including those unrelated to the resources.
    fencing: Vec<&'a pengine::PlannedAction>,
}

/// The explanation of one resource, with a summary and a suggested remedy.
#[derive(Serialize)]
struct ResourceReport {
    verdict: String,
    remedy: Option<String>,
    #[serde(flatten)]
    explanation: Explanation,
    /// The statistics of the resource's recurring operations. Empty if the running cluster was not
    /// queried.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    recurring: Vec<RecurringOperation>,
    /// The durations of the resource's non-recurring operations.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    durations: Vec<Durations>,
}

/// Runs `pcs resource explain [ID]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context
        .supports(&[&explain_input::OPTIONS[..], &["--node", "--output-format"][..]].concat())?;
    let format = context.output_format(&["json", "text"])?;
    context.shows_status = format == "text";
    let id = match words {
        [] => None,
        [id] => Some(id.as_str()),
        _ => return Err(Failure::Usage { area: "resource", command: "explain" }),
    };
    let brief = id.map(|id| from_excerpt(context, id)).transpose()?.flatten();
    let (document, origin, explained) = match brief {
        Some((document, explained)) => (document, None, explained),
        None => {
            let (document, origin) = explain_input::read(context)?;
            let explained = explained(&document, id);
            (document, origin, explained)
        }
    };
    let is_hypothetical = explain_input::OPTIONS.iter().any(|option| context.has(option));
    let sight = if is_hypothetical { StateSource::Hypothetical } else { StateSource::Now };
    let node = context.arguments.value("--node").map(str::to_owned);
    let asked: Vec<&Explanation> =
        id.map_or_else(|| explained.resources.iter().collect(), |id| explained.of(id));
    let mut resources: Vec<ResourceReport> = asked
        .into_iter()
        .map(|asked| {
            let verdict = verdict::of_plan(asked, &explained, &document, sight);
            let (remedy, text) = (verdict.first_remedy(), verdict.text);
            let (recurring, durations) = (Vec::new(), Vec::new());
            ResourceReport {
                verdict: text,
                remedy,
                explanation: asked.clone(),
                recurring,
                durations,
            }
        })
        .collect();
    if let Some(id) = id.filter(|_| resources.is_empty()) {
        context.hint_text(&pcs::resource::near(&document, id).into_iter().collect::<Vec<_>>());
        return fail(format!("bundle / clone / group / resource '{id}' does not exist"));
    }
    if let Some(node) = &node {
        let known = |one: &ResourceReport| one.explanation.nodes.iter().any(|a| a.node == *node);
        if !resources.iter().any(known) {
            return fail(format!("Node '{node}' does not appear to exist in configuration"));
        }
    }
    let is_now = context.is_live() && !context.has("--xml") && !context.has("--at");
    let inside: Vec<&Explanation> = resources.iter().map(|one| &one.explanation).collect();
    let record =
        id.filter(|_| is_now).map(|id| RuntimeInfo::of(context, id, &inside)).transpose()?;
    if let Some(record) = &record {
        resources.iter_mut().for_each(|one| {
            one.recurring = record.recurring_of(&one.explanation);
            one.durations = record.durations(&one.explanation.resource);
        });
    }
    let actions = &explained.plan.report.actions;
    let fencing = actions.iter().filter(|a| a.verb.starts_with("Fence")).collect::<Vec<_>>();
    if format == "json" {
        for one in &mut resources {
            one.explanation
                .nodes
                .retain(|account| node.as_ref().is_none_or(|n| account.node == *n));
        }
        context.print(&json::pretty(&JsonOutput { resources, fencing }));
        return Ok(());
    }
    context.print_lines(&origin.into_iter().collect::<Vec<_>>());
    let waited_for = record.as_ref().map(|record| record.waited_for(!fencing.is_empty()));
    if resources.is_empty() {
        context.print("There are no resources");
    }
    let whole = id.map(|id| {
        clone_verdict::CloneSummary::of(&explained.of(id), &document)
            .map(|one| one.lines())
            .unwrap_or_default()
    });
    if let Some(lines) = whole.filter(|lines| !lines.is_empty()) {
        context.print_lines(&lines);
        context.print("");
    }
    for (at, account) in resources.iter().enumerate() {
        let ResourceReport { verdict, remedy, explanation, recurring, durations } = account;
        if at > 0 && id.is_some() {
            context.print("");
        }
        context.print(verdict);
        if let Some(remedy) = remedy {
            context.print(&format!("  To change that: {remedy}"));
        }
        for what in waited_for.iter().flatten().filter(|_| at == 0) {
            context.print(&format!("  Waiting: {what}"));
        }
        if id.is_some() {
            context.print_lines(&status::explain_text::lines(explanation, None, node.as_deref()));
            context.print_lines(&resource_record::summary(explanation, &document));
            let takes = durations::typical_durations_line(durations).into_iter();
            let recurring = recurring.iter().flat_map(|one| one.lines(None));
            context.print_lines(&crate::resource::text::indent(takes.chain(recurring).collect()));
        }
    }
    for action in fencing {
        context.print(&format!("First: {}", action.line));
    }
    if let Some(record) = record {
        context.print_lines(&record.event_lines());
    }
    Ok(())
}

fn explained(document: &Element, id: Option<&str>) -> Explained<()> {
    let (now, options) = clock::scheduler();
    // The process exits soon, so the scheduler need not free its data.
    let options = pengine::Options { is_last: true, ..options };
    let about = id.map_or(ExplainScope::Everything, ExplainScope::ResourceAndStopped);
    explain_into(document, now, &options, about, ())
}

/// Explains a resource using only the part of the CIB that it depends on. Returns `None` if the
/// whole CIB is needed.
fn from_excerpt(context: &mut Context, id: &str) -> Cli<Option<(Element, Explained<()>)>> {
    if explain_input::OPTIONS.iter().any(|option| context.has(option)) {
        return Ok(None);
    }
    let Excerpt { document, is_whole } = context.about_resource(id)?;
    let document = context.upgraded(document)?;
    let explained = explained(&document, Some(id));
    // Planned actions need the whole CIB, because their column widths depend on the actions of all
    // resources.
    let has_lines = !explained.plan.report.actions.is_empty();
    let is_enough = is_whole || (!has_lines && excerpt::is_enough(&document, id, &explained));
    Ok(is_enough.then_some((document, explained)))
}
