//! Forms that end in the plan of a change.
//!
//! A [`Form`] describes its fields and turns their values into actions. This module renders it,
//! shows each error at its field, keeps the input, and keeps secrets out of the page.

mod field;
pub(crate) mod pairs;

use action::Action;
use admin::action::{Change, FieldError};
use maud::{Html, html};
use serde::{Deserialize, Serialize};

pub(crate) use field::{Field, FieldKind, choices, labelled};

use crate::change::Proposal;
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::reply::{Mode, Page, Reply, Section};
use crate::values::Options;
use crate::values::Values;
use crate::{draft, ui};

/// A form at `/forms/NAME`. The query of that address tells it what to work on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Form {
    pub(crate) name: &'static str,
    pub(crate) view: fn(&mut Context) -> Result<FormView>,
    pub(crate) submit: fn(&mut Context, &Input) -> Result<Submission>,
}

/// The content of a form.
#[derive(Debug)]
pub(crate) struct FormView {
    pub(crate) section: Option<Section>,
    pub(crate) title: String,
    pub(crate) introduction: Html,
    pub(crate) groups: Vec<Group>,
    /// The page to return to if the user cancels.
    pub(crate) back: String,
}

/// Fields that belong together.
#[derive(Debug, Default)]
pub(crate) struct Group {
    /// The heading, which may be empty unless the group is folded.
    pub(crate) legend: String,
    pub(crate) fields: Vec<Field>,
    /// `true` if the fields are hidden until the user unfolds them, or until one has an error.
    pub(crate) is_folded: bool,
}

/// The values of a submitted form.
#[derive(Debug)]
pub(crate) struct Input {
    pub(crate) values: Values,
    /// The values that the form showed at first.
    pub(crate) initial: Values,
}

/// The actions that a submitted form asks for.
#[derive(Debug)]
pub(crate) struct Submission {
    pub(crate) actions: Vec<Action>,
    /// The page that shows the result.
    pub(crate) next: String,
}

/// The state that a form carries in an encrypted field.
#[derive(Debug, Default, Serialize, Deserialize)]
struct FormState {
    initial: Values,
    /// The secrets that were typed before the form was shown again.
    secrets: Values,
}

impl FormState {
    /// Conceals a field whose submitted value is secret, and remembers the value. An empty field gets
    /// the secret that was typed into it before.
    fn keep_secret(&mut self, field: &mut Field, values: &mut Values) {
        let name = field.name.clone();
        let (typed, kept) = (values.raw(&name), self.secrets.raw(&name));
        if typed.is_empty() && (field.kind.is_secret() || !kept.is_empty()) {
            values.set(&name, kept);
            field.conceal();
        } else if typed != self.initial.raw(&name) && field.is_secret_with(typed) {
            self.secrets.set(&name, typed);
            field.conceal();
        } else if !kept.is_empty() {
            self.secrets.set(&name, "");
        }
    }
}

impl Input {
    /// Returns the values that the user has edited, among the names that begin with `prefix`.
    ///
    /// Untouched fields are left out, so a form never undoes what another user changed meanwhile.
    pub(crate) fn changes(&self, prefix: &str) -> Options {
        self.values.changes(prefix, &self.initial)
    }
}

impl Submission {
    /// Creates the submission of an edit form. Fails if there is no action.
    pub(crate) fn of_edits(actions: Vec<Action>, next: impl Into<String>) -> Result<Self> {
        if actions.is_empty() {
            return Err(Failure::new(FailureKind::Rejected, "No value in the form was edited."));
        }
        Ok(Self { actions, next: next.into() })
    }
}

impl Group {
    pub(crate) fn open(legend: impl Into<String>, fields: Vec<Field>) -> Self {
        Self { legend: legend.into(), fields, is_folded: false }
    }

    pub(crate) fn folded(legend: impl Into<String>, fields: Vec<Field>) -> Self {
        Self { is_folded: true, ..Self::open(legend, fields) }
    }
}

impl Form {
    /// Renders the form with its initial values.
    pub(crate) fn show(&self, context: &mut Context) -> Result<Reply> {
        let view = draft::assuming(context, self.view)?;
        let mut state = FormState::default();
        for field in view.fields().filter(|field| !field.kind.is_secret()) {
            field.values.iter().for_each(|value| state.initial.push(&field.name, value));
        }
        view.render(context, &state, None)
    }

    /// Shows the plan of a submitted form, or the form with its errors.
    pub(crate) fn plan(&self, context: &mut Context) -> Result<Reply> {
        let (mut state, mut view): (FormState, _) =
            (context.unseal("_state")?, draft::assuming(context, self.view)?);
        let mut values = context.form.clone();
        for field in view.groups.iter_mut().flat_map(|group| &mut group.fields) {
            state.keep_secret(field, &mut values);
            field.values = values
                .iter()
                .filter(|(name, _)| *name == field.name)
                .map(|(_, value)| value.to_owned())
                .collect();
            field.is_edited = values.raw(&field.name) != state.initial.raw(&field.name);
        }
        let input = Input { values, initial: state.initial.clone() };
        let submitted = draft::assuming(context, |context| (self.submit)(context, &input));
        let planned = submitted.and_then(|Submission { actions, next }| {
            let change = Change { actions, force: input.values.flag("_force") };
            Proposal::new(change, context.request.target.clone(), next).show(context)
        });
        match planned {
            Ok(page) => Ok(page.into()),
            Err(failure) => view.render(context, &state, Some(&failure)),
        }
    }
}

impl FormView {
    /// Creates a form with one group of fields.
    pub(crate) fn new(
        section: Section,
        title: impl Into<String>,
        back: impl Into<String>,
        fields: Vec<Field>,
    ) -> Self {
        let groups = vec![Group::open("", fields)];
        Self {
            section: Some(section),
            title: title.into(),
            introduction: Html::default(),
            groups,
            back: back.into(),
        }
    }

    pub(crate) fn introduction(self, text: &str) -> Self {
        Self { introduction: ui::paragraphs(text), ..self }
    }

    pub(crate) fn group(mut self, group: Group) -> Self {
        self.groups.push(group);
        self
    }

    fn fields(&self) -> impl Iterator<Item = &Field> {
        self.groups.iter().flat_map(|group| &group.fields)
    }

    /// Returns the field to which an error belongs. Among several fields with a matching name, it is
    /// the one with the wrong value, and preferably one that the user has edited.
    fn field_of(&self, error: &FieldError) -> Option<&Field> {
        let has_name = |field: &&Field| {
            field.name == error.field
                || field.name.ends_with(&format!(".{}", error.field))
                || field.line_value(&error.field).is_some()
        };
        let has_value = |field: &&Field| {
            let own = field.values.iter().map(|own| own.trim());
            let mut own = own.chain(field.line_value(&error.field));
            error.value.as_ref().is_some_and(|value| own.any(|own| own == value))
        };
        // An error without a value is about an option that was left out.
        let is_left_out = |field: &&Field| {
            error.value.is_none()
                && (field.name == error.field || field.values.iter().all(String::is_empty))
        };
        let candidates = self.fields().filter(|field| has_name(field) || has_value(field));
        candidates.min_by_key(|field| {
            (!has_name(field), !has_value(field) && !is_left_out(field), !field.is_edited)
        })
    }

    /// Renders the fields, with each error of `failure` at its field.
    pub(crate) fn render_fields(&self, failure: Option<&Failure>) -> Html {
        let errors = failure.iter().flat_map(|failure| &failure.fields);
        let marked: Vec<(&Field, &str)> = errors
            .filter_map(|error| Some((self.field_of(error)?, error.message.as_str())))
            .collect();
        let errors_of = |field: &Field| -> Vec<&str> {
            marked
                .iter()
                .filter(|(other, _)| other.name == field.name)
                .map(|(_, message)| *message)
                .collect()
        };
        html! {
            @if let Some(failure) = failure {
                div.notice.failed role="alert" tabindex="-1" {
                    strong { "Nothing was changed." }
                    @if marked.is_empty() || marked.len() < failure.fields.len() { (ui::paragraphs(&failure.detail)) }
                    @else { p { "Correct the marked " (if marked.len() == 1 { "field" } else { "fields" }) "." } }
                }
            }
            @for (number, group) in self.groups.iter().enumerate().filter(|(_, group)| !group.fields.is_empty()) {
                @let fields = html! { @for (at, field) in group.fields.iter().enumerate() {
                    (field.render(&format!("field-{number}-{at}"), &errors_of(field)))
                } };
                @if group.is_folded {
                    details.group open[group.fields.iter().any(|field| !errors_of(field).is_empty())] { summary { (group.legend) } (fields) }
                } @else if group.legend.is_empty() { div.group { (fields) } }
                @else { fieldset.group { legend { (group.legend) } (fields) } }
            }
        }
    }

    fn render(
        &self,
        context: &Context,
        state: &FormState,
        failure: Option<&Failure>,
    ) -> Result<Reply> {
        let has_files = self.fields().any(|field| field.kind == FieldKind::Files);
        let is_forced = context.form.flag("_force");
        let content = html! {
            div.introduction { (self.introduction) }
            form.fields method="post" action=(context.request.target) enctype=[has_files.then_some("multipart/form-data")] data-fetch {
                (ui::token(context))
                input type="hidden" name="_state" value=(context.seal(state)?);
                (self.render_fields(failure))
                @if is_forced || failure.is_some_and(|failure| failure.is_forceable) {
                    (Field::new("_force", "Override the errors that can be overridden, as --force does", FieldKind::Check)
                        .value(is_forced.to_string()).render("force", &[]))
                }
                div.buttons.footer {
                    button.primary disabled[context.write_denial().is_some()] title=[context.write_denial()] { "Show the plan…" }
                    a.button href=(self.back) { "Cancel" }
                }
            }
        };
        Ok(Page::new(self.section, &self.title, content).mode(Mode::Static).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_in_a_text_field_is_kept_but_not_rendered() {
        for (kind, secret) in [
            (FieldKind::Text, "postgres://u:hush@db/app"),
            (FieldKind::Lines, "port=5\r\npassword=hush"),
        ] {
            let mut state = FormState::default();
            for (typed, used) in [(secret, secret), ("", secret), ("plain", "plain"), ("", "")] {
                let mut field = Field::new("parameter.dsn", "dsn", kind.clone());
                let mut values = Values::default();
                values.push(&field.name, typed);
                state.keep_secret(&mut field, &mut values);
                assert_eq!(values.raw(&field.name), used);
                let html = field.value(used).render("id", &[]).into_string();
                assert!(!html.contains("hush"), "{html}");
                assert_eq!(html.contains("plain"), used == "plain");
            }
        }
    }
}
