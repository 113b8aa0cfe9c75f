//! The button that aborts a drill or a rolling restart, and its confirmation.

use maud::{Html, html};
use status::procedure::{Run, State};

use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::reply::{Mode, Page, Reply};
use crate::{ui, url};

pub(super) const PATH: &str = "/cluster/drills/abort";

fn has_ended(run: &Run) -> bool {
    matches!(run.state, State::Done | State::Aborted)
}

/// Renders a form that names the run, so that it cannot abort a later one.
fn form(context: &Context, run: &Run, is_forced: bool, buttons: &Html) -> Html {
    html! {
        form method="post" action=(PATH) data-fetch {
            (ui::token(context))
            input type="hidden" name="number" value=(run.number);
            input type="hidden" name="force" value=(is_forced);
            (buttons)
        }
    }
}

/// Renders the button, unless the run has ended. If an abort is under way, the button forces it.
pub(super) fn button(context: &Context, run: &Run) -> Html {
    let (is_forced, denial) = (run.state == State::Aborting, context.write_denial());
    let label = if is_forced { "Abort without waiting…" } else { "Abort…" };
    let button = html! { button disabled[denial.is_some()] title=[denial] { (label) } };
    html! { @if !has_ended(run) { (form(context, run, is_forced, &button)) } }
}

/// Shows the confirmation, or aborts the run if the form comes from the confirmation.
pub(super) fn submit(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let ledger = context.session.supported_procedures(status.state.live.as_ref())?;
    let is_meant =
        |run: &&Run| context.form.text("number").parse() == Ok(run.number) && !has_ended(run);
    let ended = || Failure::new(FailureKind::Rejected, "The run has ended in the meantime.");
    let (run, is_forced) =
        (ledger.current().filter(is_meant).ok_or_else(ended)?, context.form.flag("force"));
    if !context.form.flag("confirmed") {
        return Ok(confirmation(context, run, is_forced).into());
    }
    context.session.abort_procedure(run.plan.kind, is_forced)?;
    Ok(Reply::Redirect(url::DRILLS.to_owned()))
}

fn confirmation(context: &Context, run: &Run, is_forced: bool) -> Page {
    let kind = run.plan.kind;
    let command = format!(
        "pcs cluster {} --abort{}",
        kind.command(),
        if is_forced { " --force" } else { "" }
    );
    let buttons = html! {
        div.buttons.footer {
            button.primary name="confirmed" value="true" { "Apply" }
            a.button href=(url::DRILLS) data-close="always" { "Cancel" }
        }
    };
    let content = html! {
        h2 { "What will happen" }
        ul.effects {
            li { "The " (kind) " takes no further step, and cannot be resumed." }
            @if is_forced {
                li { "It does not wait for a hook or for the return of a node. The node may stay down, or get resources while its hook runs." }
            } @else if run.state.is_active() {
                li { "It first waits for a running hook, and brings back the node or the service of its present step." }
            }
            li {
                @if let Some(node) = &run.position.holds.standby { "The standby of " (node) " ends, so resources can move there." }
                @else { "No constraint or standby of the run remains." }
            }
        }
        h2 { "Equivalent commands" }
        (ui::commands(&[command]))
        (form(context, run, is_forced, &buttons))
    };
    Page::new(None, format!("Abort the {kind}"), content).mode(Mode::Dialog)
}
