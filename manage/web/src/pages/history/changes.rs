//! The pages that show who changed the configuration, and the difference that each change made.

use admin::checkpoint::{Checkpoint, CheckpointChange};
use maud::{Html, html};

use super::events::moment_url;
use super::frame::{self, Tab};
use crate::change::undo;
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::reply::{Mode, Page, Reply, Section};
use crate::{ui, url};

/// The maximum number of changes that are listed for one version.
const CHANGES_MAX: usize = 5;

/// The number of unchanged lines around each difference.
const LINES_AROUND: usize = 3;

const DENIED: &str = "Only hacluster may read the earlier versions of the configuration.";

pub(super) fn list(context: &mut Context) -> Result<Reply> {
    let empty = |text: &str| Ok(frame::page(Tab::Changes, &ui::empty(text, &html! {})).into());
    if !context.request.user.is_superuser() {
        return empty(DENIED);
    }
    let saved = context.session.checkpoints()?;
    let all: Vec<&Checkpoint> = saved.all().collect();
    let is_listed = |change: &&CheckpointChange| !change.changes.is_empty();
    let pairs = all.windows(2).rev();
    let rows: Vec<Html> = pairs
        .filter_map(|pair| {
            Some(row(context, pair[0], pair[1], pair[1].change.as_ref().filter(is_listed)?))
        })
        .collect();
    if rows.is_empty() {
        return empty("This node has not recorded a change of the configuration yet.");
    }
    let content = html! {
        div.events { (ui::table(&["Time", "Who", "Change", ""], &html! { @for row in &rows { (row) } })) }
        p.help {
            "These are the latest versions that this node has saved. Secrets are masked. "
            a href="/history" { "The events" } " reach further back."
        }
    };
    Ok(frame::page(Tab::Changes, &content).into())
}

fn row(
    context: &Context,
    before: &Checkpoint,
    after: &Checkpoint,
    change: &CheckpointChange,
) -> Html {
    // The live configuration gets the next number when it is replaced, so a link names only the
    // older version.
    let number = before.number.unwrap_or_default().to_string();
    let more = change.changes.len().saturating_sub(CHANGES_MAX);
    html! {
        tr {
            th.nowrap scope="row" {
                @if let Some(time) = after.time { a href=(moment_url(time)) { (ui::time(time)) } }
            }
            td.author {
                (change.user.as_deref().unwrap_or("unknown"))
                span.secondary {
                    @if let Some(client) = &change.client { " with " (client) }
                    @if let Some(node) = &change.node { " on " (node) }
                }
            }
            td.grow {
                @for text in change.changes.iter().take(CHANGES_MAX) { div { (text) } }
                @if more > 0 { div.secondary { "and " (more) " more" } }
            }
            td.actions {
                a href={ "/history/changes/" (url::segment(&number)) } { "Before and after" }
                @if let Some(version) = change.version { " " (undo::button(context, version)) }
            }
        }
    }
}

/// Shows the difference between a checkpoint and the version that replaced it.
pub(super) fn difference(context: &mut Context) -> Result<Reply> {
    if !context.request.user.is_superuser() {
        return Err(Failure::new(crate::FailureKind::Forbidden, DENIED));
    }
    let saved = context.session.checkpoint_list()?.checkpoints;
    let number = context.path.text("number").parse().ok();
    let Some(at) = saved.iter().position(|one| one.number == number) else {
        return Err(Failure::not_found(
            "This node does not keep that version of the configuration.",
        ));
    };
    let next = saved.get(at + 1).and_then(|one| one.number);
    let lines = context.session.checkpoint_diff(number, next)?;
    let lines = pcs::text_diff::shortened(&lines, LINES_AROUND);
    let name = |number: Option<u64>| number.map_or("live".to_owned(), |number| number.to_string());
    let command = format!("pcs config checkpoint diff {} {}", name(number), name(next));
    let content = html! {
        p.introduction {
            "A minus marks a removed line, and a plus an added one. Secrets are masked."
        }
        @if lines.is_empty() {
            (ui::empty("The two versions have the same configuration.", &html! {}))
        } @else {
            pre.diff {
                @for line in &lines {
                    @match line.chars().next() {
                        Some('-') => del { (line) },
                        Some('+') => ins { (line) },
                        _ => span { (line) },
                    }
                }
            }
        }
        (ui::section("command", "Equivalent commands", &html! {}, &ui::commands(&[command])))
    };
    let all = context.session.checkpoints()?;
    let version =
        all.all().find(|one| one.number == next).and_then(|one| one.change.as_ref()?.version);
    let back = html! {
        @if let Some(version) = version { (undo::button(context, version)) }
        a.button href="/history/changes" { "All changes" }
    };
    let page = Page::new(Section::History, "Before and after", content);
    Ok(page.actions(back).mode(Mode::Static).into())
}
