//! The steps of every change: the plan, "Apply", and the progress.

mod draft_view;
mod plan_view;
mod task_view;
pub(crate) mod undo;

use action::Action;
use admin::ConfigVersion;
use admin::action::{Change, ChangePlan};
use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::draft::{self, Draft};
use crate::failure::{Failure, FailureKind, Result};
use crate::reply::{Page, Reply};
use crate::route::Route;
use crate::url;

pub(crate) const ROUTES: &[Route] = &[
    Route::post("/plan", plan_action),
    Route::post("/apply", apply),
    Route::get(draft::PATH, draft_view::show),
    Route::post("/draft/add", draft_view::add),
    Route::post("/draft/remove", draft_view::remove),
    Route::get("/tasks/{id}", task_view::show),
];

/// A change whose plan the user has been shown.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Proposal {
    change: Change,
    /// The version of the configuration on which the plan is based.
    version: Option<String>,
    /// The fingerprint of the plan's actions.
    #[serde(default)]
    fingerprint: String,
    /// The page to return to if the user cancels.
    back: String,
    /// The page that shows the result.
    next: String,
    /// The origin of `change`, if it includes the draft.
    drafted: Option<Drafted>,
}

/// A draft, and the edit that follows it in a [`Proposal`].
#[derive(Debug, Serialize, Deserialize)]
struct Drafted {
    draft: Draft,
    edit: Option<Change>,
}

/// The plan of a [`Proposal`].
#[derive(Debug)]
pub(crate) struct Preview {
    pub(crate) plan: ChangePlan,
    pub(crate) warnings: Vec<String>,
    /// The value that `/apply` expects in the field `proposal`.
    pub(crate) sealed: String,
}

impl maud::ToHtml for Preview {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(plan_view::describe(&self.plan, &self.warnings));
    }
}

impl Proposal {
    pub(crate) fn new(change: Change, back: String, next: String) -> Self {
        Self { change, version: None, fingerprint: String::new(), back, next, drafted: None }
    }

    fn of_draft(draft: Draft, edit: Option<Change>, next: String) -> Self {
        let change = edit.iter().cloned().fold(draft.clone(), Draft::with).change();
        let drafted = Some(Drafted { draft, edit });
        Self { drafted, ..Self::new(change, draft::PATH.to_owned(), next) }
    }

    /// Returns the heading. That of a draft counts its edits.
    fn title(&self) -> String {
        let edits = self.drafted.iter().flat_map(|one| one.draft.0.iter().chain(&one.edit));
        match Vec::from_iter(edits).as_slice() {
            [] | [_] => self.change.title(),
            [first, _] => format!("{}, and 1 more change", first.title()),
            [first, rest @ ..] => format!("{}, and {} more changes", first.title(), rest.len()),
        }
    }

    /// Returns the part of the change that can be added to the draft.
    fn edit(&self) -> Option<&Change> {
        let own = self.drafted.as_ref().map_or(Some(&self.change), |one| one.edit.as_ref());
        own.filter(|one| one.is_edit() && one.confirmation().is_none())
    }

    /// Plans the change, and renders the plan with the button "Apply".
    ///
    /// An edit that is refused alone may need the draft, and is then planned together with it.
    pub(crate) fn show(self, context: &mut Context) -> Result<Page> {
        let draft = Draft::of(context);
        let edit = self.edit().filter(|_| !draft.is_empty()).cloned();
        let (back, next) = (self.back.clone(), self.next.clone());
        match (self.show_with(context, None), edit) {
            (Err(_), Some(edit))
                if draft::assuming(context, |context| context.session.is_dry_run()) =>
            {
                Self { back, ..Self::of_draft(draft, Some(edit), next) }.show_with(context, None)
            }
            (result, _) => result,
        }
    }

    /// Plans the change for a page that has its own form and buttons.
    pub(crate) fn preview(&mut self, context: &mut Context) -> Result<Preview> {
        check_rights(context, &self.change)?;
        let plan = context.session.plan_change(&self.change)?;
        self.version = plan.plan.version.map(|version| version.to_string());
        self.fingerprint.clone_from(&plan.plan.fingerprint);
        Ok(Preview { plan, warnings: context.take_messages(), sealed: context.seal(self)? })
    }

    fn show_with(
        mut self,
        context: &mut Context,
        notice: Option<plan_view::Notice>,
    ) -> Result<Page> {
        let Preview { plan, warnings, sealed } = self.preview(context)?;
        let view = plan_view::PlanView {
            title: self.title(),
            change: &self.change,
            plan: &plan,
            warnings,
            sealed,
            back: &self.back,
            is_draftable: self.edit().is_some(),
            includes_draft: self.drafted.is_some(),
            notice,
        };
        Ok(view.render(context))
    }
}

/// Fails if the user may not take one of the actions.
pub(crate) fn check_rights(context: &Context, change: &Change) -> Result<()> {
    let denial = change.actions.iter().find_map(|action| context.denial(action));
    denial.map_or(Ok(()), |denial| Err(Failure::new(FailureKind::Forbidden, format!("{denial}."))))
}

/// Shows the plan of a button's action.
fn plan_action(context: &mut Context) -> Result<Reply> {
    let action: Action = serde_json::from_str(context.form.raw("action"))
        .map_err(|_| Failure::new(FailureKind::Malformed, "The action is not known."))?;
    let back = url::local(context.form.text("back")).to_owned();
    let next = match action {
        Action::ResourceDelete(_) | Action::ResourceUnclone(_) | Action::GroupRemove(_)
            if back.starts_with("/resources/") =>
        {
            "/resources".to_owned()
        }
        Action::NodeRemove(_)
        | Action::RemoteRemove(_)
        | Action::GuestRemove(_)
        | Action::ClusterDestroy(_) => "/".to_owned(),
        _ => back.clone(),
    };
    let change = Change { actions: vec![action], force: context.form.flag("force") };
    let title = change.title();
    match Proposal::new(change, back.clone(), next).show(context) {
        Ok(page) => Ok(page.into()),
        Err(failure) => Ok(plan_view::refusal(context, title, &failure, &back).into()),
    }
}

/// Starts a planned change as a task. If the configuration or the plan has changed, shows a new plan
/// instead.
fn apply(context: &mut Context) -> Result<Reply> {
    let proposal: Proposal = context.unseal("proposal")?;
    check_rights(context, &proposal.change)?;
    if proposal.drafted.as_ref().is_some_and(|one| one.draft != Draft::of(context)) {
        return Ok(Reply::Redirect(draft::PATH.to_owned()));
    }
    if proposal.change.confirmation().is_some_and(|name| name != context.form.text("confirmation"))
    {
        return Ok(proposal.show_with(context, Some(plan_view::Notice::WrongName))?.into());
    }
    let version = proposal.version.as_deref().and_then(|text| text.parse::<ConfigVersion>().ok());
    context.session.require_version(version);
    let confirmed = context.session.confirm_plan(&proposal.change, &proposal.fingerprint);
    let notice = match confirmed {
        Err(admin::Error::VersionMismatch { .. }) => plan_view::Notice::Outdated,
        Err(admin::Error::PlanChanged) => plan_view::Notice::OtherActions,
        // Any other refusal becomes the result of the task.
        confirmed => {
            let title = proposal.title();
            let Proposal { change, next, drafted, .. } = proposal;
            let applied = drafted.and(context.login()?.draft.clone());
            context.run_task(title, next, |session| {
                let end_draft = || applied.into_iter().for_each(draft::discard);
                Ok(session.apply_as_planned(&change, Some(&confirmed?), end_draft)?)
            });
            return Ok(Reply::Task);
        }
    };
    context.session.require_version(None);
    Ok(proposal.show_with(context, Some(notice))?.into())
}
