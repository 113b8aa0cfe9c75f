//! The dialog that shows the progress and the result of a change.

use maud::html;

use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::protocol::TaskState;
use crate::reply::{Mode, Page, Reply};
use crate::ui::{self, State};

/// The number of messages above which all but the [`LATEST`] ones are folded.
const UNFOLDED_MAX: usize = 8;
const LATEST: usize = 5;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let undo = super::undo::of_task(context);
    let missing =
        || Failure::not_found("This task is no longer known. The history shows what it changed.");
    let task = context.request.task.as_ref().ok_or_else(missing)?;
    let is_running = task.state == TaskState::Running;
    let count = task.messages.len();
    let (earlier, latest) =
        task.messages.split_at(if count > UNFOLDED_MAX { count - LATEST } else { 0 });
    let steps = |messages: &[String], first: usize| {
        html! { ol.steps start=(first) { @for message in messages { li { (message) } } } }
    };
    let content = html! {
        div #outcome role="status" {
            @match &task.error {
                _ if is_running => p.outcome {
                    (State::Changing.label("In progress"))
                    @if let Some(waiting) = &task.waiting { span.secondary { " Waiting for: " (waiting) } }
                },
                None => p.outcome { (State::Well.label("Done")) },
                Some(error) => div.notice.failed { strong { (error.kind.describe().1) } (ui::paragraphs(&error.detail)) },
            }
        }
        @if !earlier.is_empty() {
            details #earlier .more { summary { (earlier.len()) " earlier steps" } (steps(earlier, 1)) }
        }
        @if !latest.is_empty() { (steps(latest, earlier.len() + 1)) }
        div.buttons.footer {
            a #close .button.primary[!is_running] href=(task.next) data-close=(if task.error.is_some() { "always" } else { "" }) {
                @if is_running { "Continue in the background" } @else { "Close" }
            }
            @if is_running { noscript { a href=(context.request.target) { "Reload" } } } @else { (undo) }
        }
    };
    Ok(Page::new(None, &task.title, content)
        .mode(if is_running { Mode::RunningTask } else { Mode::Dialog })
        .into())
}
