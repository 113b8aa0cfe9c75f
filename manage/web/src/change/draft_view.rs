//! The page of the draft, and the requests that change the draft.

use action::Action;
use admin::action::Change;
use maud::{Html, html};

use super::{Proposal, check_rights};
use crate::context::Context;
use crate::draft::{Draft, PATH};
use crate::failure::{Failure, FailureKind, Result};
use crate::reply::{Mode, Page, Reply};
use crate::ui;

/// Shows the collected edits, and their common plan.
pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let draft = Draft::of(context);
    if draft.is_empty() {
        let text =
            "The draft is empty. \"Add to the draft\" in the plan of an edit collects it here.";
        return Ok(Page::new(None, "Draft", ui::empty(text, &html! {})).into());
    }
    let preview = Proposal::of_draft(draft.clone(), None, "/".to_owned()).preview(context);
    let rows = html! { @for (at, edit) in draft.0.iter().enumerate() { (row(context, at, edit)) } };
    let content = html! {
        p { "Nothing of this is applied yet. The draft ends with your log-in." }
        form #remove method="post" action="/draft/remove" hidden {
            (ui::token(context))
            input type="hidden" name="draft" value=(context.seal(&draft)?);
        }
        (ui::table(&["Change", ""], &rows))
        section #plan {
            @match &preview {
                Ok(preview) => (preview),
                Err(failure) => div.notice.failed role="alert" {
                    strong { "The draft cannot be applied. Remove the change that is refused." }
                    (ui::paragraphs(&failure.detail))
                },
            }
        }
        form.buttons.footer method="post" action="/apply" data-fetch {
            (ui::token(context))
            @if let Ok(preview) = &preview {
                input type="hidden" name="proposal" value=(preview.sealed);
                button.primary { "Apply" }
            }
            button form="remove" name="index" value="all" { "Discard the draft" }
        }
    };
    Ok(Page::new(None, "Draft", content).mode(Mode::Static).into())
}

/// Renders one edit. A new resource has no page yet, so its row has the forms for its constraints.
fn row(context: &Context, at: usize, edit: &Change) -> Html {
    let created = edit.actions.iter().find_map(|action| match action {
        Action::ResourceCreate(create) => Some(create.resource.as_str()),
        _ => None,
    });
    let forms = [("Location", "location"), ("Colocation", "colocation"), ("Order", "order")];
    html! {
        tr {
            th.grow scope="row" {
                (edit.title())
                @if edit.force { span.secondary { " (overrides errors in the whole draft)" } }
            }
            td.actions { div.buttons {
                @if let Some(id) = created {
                    @for (label, form) in forms { (ui::form_button(context, label, form, &[("resource", id)])) }
                }
                button form="remove" name="index" value=(at) { "Remove" }
            } }
        }
    }
}

/// Adds the edit of a shown plan to the draft.
pub(super) fn add(context: &mut Context) -> Result<Reply> {
    let proposal: Proposal = context.unseal("proposal")?;
    let refusal =
        || Failure::new(FailureKind::Malformed, "Only an edit can be added to the draft.");
    let edit = proposal.edit().ok_or_else(refusal)?;
    check_rights(context, edit)?;
    Draft::of(context).with(edit.clone()).store(context)?;
    Ok(Reply::Redirect(PATH.to_owned()))
}

/// Removes one edit or all of them. Nothing is removed if the draft differs from the shown one.
pub(super) fn remove(context: &mut Context) -> Result<Reply> {
    let mut draft: Draft = context.unseal("draft")?;
    if draft == Draft::of(context) {
        match context.form.text("index") {
            "all" => draft.0.clear(),
            index => {
                let at = index.parse().ok().filter(|at| *at < draft.0.len());
                draft.0.remove(at.ok_or_else(|| Failure::not_found("There is no such change."))?);
            }
        }
        draft.store(context)?;
    }
    Ok(Reply::Redirect(PATH.to_owned()))
}
