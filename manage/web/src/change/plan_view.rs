//! The dialog that shows a plan.

use std::collections::BTreeSet;

use admin::action::{Change, ChangePlan};
use admin::plan::text;
use maud::{Html, html};
use pcs::plan::{Consequence, Stage};

use crate::context::Context;
use crate::draft::Draft;
use crate::failure::Failure;
use crate::reply::{Mode, Page};
use crate::ui::{self, State};

/// The number of actions that are listed before the rest is folded.
const UNFOLDED_MAX: usize = 12;

/// The reason why a plan is shown a second time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Notice {
    Outdated,
    /// The same change would now cause other actions.
    OtherActions,
    WrongName,
}

/// The content of the dialog.
#[derive(Debug)]
pub(super) struct PlanView<'a> {
    pub(super) title: String,
    pub(super) change: &'a Change,
    pub(super) plan: &'a ChangePlan,
    /// The warnings that the library reported while it planned.
    pub(super) warnings: Vec<String>,
    /// The encrypted proposal that "Apply" sends back.
    pub(super) sealed: String,
    pub(super) back: &'a str,
    pub(super) notice: Option<Notice>,
    /// `true` if the change can be added to the draft.
    pub(super) is_draftable: bool,
    pub(super) includes_draft: bool,
}

impl PlanView<'_> {
    pub(super) fn render(&self, context: &Context) -> Page {
        let is_empty = is_empty(self.plan);
        let changed = match self.notice {
            Some(Notice::Outdated) => Some("The configuration has changed in the meantime."),
            Some(Notice::OtherActions) => {
                Some("The state of the cluster has changed in the meantime.")
            }
            Some(Notice::WrongName) | None => None,
        };
        let content = html! {
            @if let Some(changed) = changed {
                p.notice.warning role="alert" {
                    strong { (changed) } " Nothing was applied. This is the new plan."
                }
            }
            @if self.includes_draft { p.notice.warning { "This plan includes all changes of your draft." } }
            @else if !Draft::of(context).is_empty() { p.secondary { "This plan does not include your draft." } }
            (describe(self.plan, &self.warnings))
            form method="post" action="/apply" data-fetch {
                (ui::token(context))
                input type="hidden" name="proposal" value=(self.sealed);
                @if let Some(name) = self.change.confirmation() { (self.confirmation(name)) }
                div.buttons.footer {
                    @if !is_empty { button.primary { "Apply" } }
                    @if self.is_draftable && (!is_empty || !Draft::of(context).is_empty()) {
                        button formaction="/draft/add" { "Add to the draft" }
                    }
                    a.button href=(self.back) data-close="always" { @if is_empty { "Close" } @else { "Cancel" } }
                }
            }
        };
        Page::new(None, self.title.clone(), content).mode(Mode::Dialog)
    }

    fn confirmation(&self, name: &str) -> Html {
        let is_wrong = self.notice == Some(Notice::WrongName);
        html! {
            div.field {
                label for="confirmation" { "Type " code { (name) } " to confirm" }
                input #confirmation name="confirmation" required autocomplete="off" autocapitalize="none" spellcheck="false"
                    aria-invalid=[is_wrong.then_some("true")] aria-describedby=[is_wrong.then_some("wrong-name")];
                @if is_wrong { p.error #wrong-name { "The name does not match. Nothing was applied." } }
            }
        }
    }
}

fn is_empty(ChangePlan { plan, effects, .. }: &ChangePlan) -> bool {
    plan.nothing_to_do && effects.is_empty()
}

/// Renders the warnings, the consequences and the commands of a plan.
pub(super) fn describe(change_plan: &ChangePlan, warnings: &[String]) -> Html {
    let ChangePlan { commands, plan, effects } = change_plan;
    let is_empty = is_empty(change_plan);
    let warnings = warnings.iter().chain(plan.steps.iter().flat_map(|step| &step.warnings));
    let changes: Vec<String> =
        plan.steps.iter().flat_map(|step| text::configuration(&step.configuration)).collect();
    let shown: Vec<(usize, &Stage)> =
        plan.steps.iter().enumerate().filter(|(_, step)| !step.is_quiet()).collect();
    html! {
        @for warning in warnings { p.notice.warning { (warning) } }
        h2 { "What will happen" }
        @if is_empty { p { "Nothing. The cluster is already in the requested state." } }
        @if !effects.is_empty() { ul.effects { @for effect in effects { li { (effect) } } } }
        @for (number, &(at, step)) in (1_usize..).zip(&shown) {
            @if shown.len() > 1 { h3.plan-step { "Step " (number) " of " (shown.len()) } }
            (stage(step, &plan.steps[at + 1..]))
        }
        @if plan.steps.iter().any(|step| step.is_unpredictable) {
            p { (text::UNPREDICTABLE) "." }
        } @else if !is_empty && !plan.steps.is_empty() && plan.steps.iter().all(Stage::is_quiet) {
            @let is_harmless = plan.problems.iter().all(|one| one.severity < status::problem::Severity::Critical);
            p { @if is_harmless { (State::Well.label("No outage.")) " " } "Nothing starts, stops or moves." }
        }
        @if !changes.is_empty() {
            details.more {
                summary { "Changes to the configuration" }
                pre { @for line in &changes { (line.trim_start()) "\n" } }
            }
        }
        h2 { "Equivalent commands" }
        (ui::commands(commands))
    }
}

/// Renders one step of a plan. `later` are the steps that follow it.
fn stage(stage: &Stage, later: &[Stage]) -> Html {
    let starts = later.iter().flat_map(|step| &step.actions).filter(|one| one.verb == "Start");
    let restarted: BTreeSet<&str> = starts.map(|one| one.subject.as_str()).collect();
    let consequences = |all| consequences(all, &restarted);
    let (first, rest) = stage.actions.split_at(stage.actions.len().min(UNFOLDED_MAX));
    let is_possible = !first.is_empty() && stage.actions.iter().all(|action| !action.blocked);
    html! {
        @if !first.is_empty() { (consequences(first)) }
        @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (consequences(rest)) } }
        @if !stage.prevented.is_empty() {
            p { "These planned actions are cancelled:" }
            ul.effects { @for one in &stage.prevented { li { (one.verb) " " (one.subject) } } }
        }
        @if is_possible { p.secondary { (text::time(&stage.time)) "." } }
    }
}

fn consequences(all: &[Consequence], restarted: &BTreeSet<&str>) -> Html {
    let rows = html! {
        @for one in all {
            tr {
                th scope="row" { (one.verb) " " strong { (one.subject) } }
                td {
                    (one.details.replace("->", "→"))
                    @if let Some(reason) = &one.reason { div.secondary { (reason) } }
                }
                td data-label="outage" { (outage(one, restarted.contains(one.subject.as_str()))) }
            }
        }
    };
    ui::table(&["Action", "Where and why", "Outage"], &rows)
}

fn outage(action: &Consequence, is_restarted: bool) -> Html {
    match (action.blocked, action.down_ms, action.verb.as_str()) {
        (true, ..) => State::Failed.label("cannot be done now"),
        (_, Some(ms), _) => {
            State::Warning.label(&format!("about {}", model::Interval(ms).readable()))
        }
        (_, None, "Stop") if is_restarted => State::Warning.label("until it has started again"),
        // Only the id of a clone instance has a colon.
        (_, None, "Stop") if action.subject.contains(':') => State::Warning.label("this instance"),
        (_, None, "Stop") => State::Warning.label("stays stopped"),
        (_, None, "Move" | "Restart" | "Recover") => State::Warning.label("yes, not measured yet"),
        _ => Html::default(),
    }
}

/// Renders the dialog for a button whose action cannot be planned.
pub(super) fn refusal(context: &Context, title: String, failure: &Failure, back: &str) -> Page {
    let content = html! {
        div.notice.failed role="alert" { strong { (failure.kind.describe().1) } (ui::paragraphs(&failure.detail)) }
        form.buttons.footer method="post" action="/plan" data-fetch {
            (ui::token(context))
            input type="hidden" name="action" value=(context.form.raw("action"));
            input type="hidden" name="back" value=(back);
            @if failure.is_forceable { button name="force" value="true" { "Override and show the plan…" } }
            a.button href=(back) data-close="always" { "Close" }
        }
    };
    Page::new(None, title, content).mode(Mode::Dialog)
}
