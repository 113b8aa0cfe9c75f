//! The fields of forms.

use maud::{Html, html};
use model::secret;

/// One input of a form, with its label and help.
#[derive(Clone, Debug, Default)]
pub(crate) struct Field {
    /// The name under which the value is sent. An error for the option `ip` is shown at the field
    /// whose name is `ip` or ends with `.ip`.
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) help: String,
    pub(crate) kind: FieldKind,
    /// The values shown at first. Only [`FieldKind::Checks`] has more than one.
    pub(crate) values: Vec<String>,
    pub(crate) placeholder: String,
    pub(crate) is_required: bool,
    /// `true` if the user has submitted other values than the form showed at first.
    pub(crate) is_edited: bool,
}

/// The control of a field. Choices are pairs of a value and its label.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum FieldKind {
    #[default]
    Text,
    /// Text with a list of suggestions.
    Suggestions(Vec<String>),
    Lines,
    /// A password. Its value is never rendered.
    Secret,
    /// Lines that can contain passwords. They are visible while typed, but never rendered.
    SecretLines,
    Select(Vec<(String, String)>),
    Radio(Vec<(String, String)>),
    Check,
    Checks(Vec<(String, String)>),
    Files,
}

impl FieldKind {
    /// Returns `true` if the value must not be sent back to the browser.
    pub(crate) fn is_secret(&self) -> bool {
        matches!(self, Self::Secret | Self::SecretLines)
    }
}

/// Returns choices whose labels are their values.
pub(crate) fn choices<S: Into<String>>(
    values: impl IntoIterator<Item = S>,
) -> Vec<(String, String)> {
    values.into_iter().map(Into::into).map(|value: String| (value.clone(), value)).collect()
}

/// Returns choices from pairs of a value and its label.
pub(crate) fn labelled(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(value, label)| ((*value).to_owned(), (*label).to_owned())).collect()
}

impl Field {
    pub(crate) fn new(name: impl Into<String>, label: impl Into<String>, kind: FieldKind) -> Self {
        Self { name: name.into(), label: label.into(), kind, ..Self::default() }
    }

    pub(crate) fn text(name: impl Into<String>, label: impl Into<String>) -> Self {
        Self::new(name, label, FieldKind::Text)
    }

    pub(crate) fn help(self, help: impl Into<String>) -> Self {
        Self { help: help.into(), ..self }
    }

    pub(crate) fn value(self, value: impl Into<String>) -> Self {
        Self { values: vec![value.into()], ..self }
    }

    pub(crate) fn placeholder(self, placeholder: impl Into<String>) -> Self {
        Self { placeholder: placeholder.into(), ..self }
    }

    pub(crate) fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// Returns `true` if `value`, as the content of this field, must not be rendered.
    pub(crate) fn is_secret_with(&self, value: &str) -> bool {
        let name = self.name.split_once('.').map_or(self.name.as_str(), |(_, name)| name);
        match self.kind {
            FieldKind::Text | FieldKind::Suggestions(_) | FieldKind::Lines => {
                secret::mask(name, value, false) != value || secret::mask_text(value) != value
            }
            _ => self.kind.is_secret(),
        }
    }

    /// Returns the value of the line `NAME=VALUE` with this name, if the field has several lines.
    pub(crate) fn line_value(&self, name: &str) -> Option<&str> {
        let has_lines = matches!(self.kind, FieldKind::Lines | FieldKind::SecretLines);
        let lines = self.values.first().filter(|_| has_lines)?.lines();
        let mut pairs = lines.filter_map(|line| line.split_once('='));
        pairs.find(|(other, _)| other.trim() == name).map(|(_, value)| value.trim())
    }

    /// Turns a text field into one whose value is never rendered.
    pub(crate) fn conceal(&mut self) {
        match self.kind {
            FieldKind::Text | FieldKind::Suggestions(_) => self.kind = FieldKind::Secret,
            FieldKind::Lines => self.kind = FieldKind::SecretLines,
            _ => {}
        }
    }

    /// Renders the field. `id` must be unique on the page.
    pub(crate) fn render(&self, id: &str, errors: &[&str]) -> Html {
        let notes_id = format!("{id}-notes");
        let described_by =
            (!self.help.is_empty() || !errors.is_empty()).then_some(notes_id.as_str());
        let invalid = (!errors.is_empty()).then_some("true");
        let notes = html! {
            @if described_by.is_some() { div id=(notes_id) {
                @for error in errors { p.error { (error) } }
                @if !self.help.is_empty() { p.help { (self.help) } }
            } }
        };
        let (name, value) = (&self.name, self.values.first().map_or("", String::as_str));
        let placeholder = Some(&self.placeholder).filter(|text| !text.is_empty());
        let list_id = format!("{id}-list");
        let control = match &self.kind {
            FieldKind::Radio(choices) | FieldKind::Checks(choices) => {
                let kind =
                    if matches!(self.kind, FieldKind::Radio(_)) { "radio" } else { "checkbox" };
                return html! {
                    fieldset.field.invalid[invalid.is_some()] id=(id) aria-describedby=[described_by] {
                        legend { (self.label) }
                        div.choices { @for (choice, label) in choices {
                            label.choice { input type=(kind) name=(name) value=(choice) checked[self.values.contains(choice)]; (label) }
                        } }
                        (notes)
                    }
                };
            }
            FieldKind::Check => {
                return html! {
                    div.field {
                        label.choice {
                            input id=(id) type="checkbox" name=(name) value="true" checked[model::is_true(value)]
                                aria-describedby=[described_by] aria-invalid=[invalid];
                            (self.label)
                        }
                        (notes)
                    }
                };
            }
            FieldKind::Select(choices) => html! {
                select id=(id) name=(name) required[self.is_required] aria-describedby=[described_by] aria-invalid=[invalid] {
                    // A value that is not among the choices would otherwise be changed unnoticed.
                    @if !value.is_empty() && choices.iter().all(|(choice, _)| choice != value) { option selected { (value) } }
                    @for (choice, label) in choices { option value=(choice) selected[choice == value] { (label) } }
                }
            },
            FieldKind::Lines => html! {
                textarea id=(id) name=(name) rows="4" required[self.is_required] placeholder=[placeholder] spellcheck="false"
                    aria-describedby=[described_by] aria-invalid=[invalid] { (value) }
            },
            FieldKind::SecretLines => html! {
                textarea id=(id) name=(name) rows="4" spellcheck="false" autocomplete="off"
                    placeholder=[(!value.is_empty()).then_some("as you typed it")]
                    aria-describedby=[described_by] aria-invalid=[invalid] {}
            },
            FieldKind::Files => html! {
                input id=(id) type="file" multiple name=(name) aria-describedby=[described_by] aria-invalid=[invalid];
            },
            FieldKind::Secret => html! {
                input id=(id) type="password" name=(name) required[self.is_required && value.is_empty()] autocomplete="new-password"
                    placeholder=[if value.is_empty() { placeholder.map(String::as_str) } else { Some("as you typed it") }]
                    aria-describedby=[described_by] aria-invalid=[invalid];
            },
            FieldKind::Text | FieldKind::Suggestions(_) => {
                let suggestions =
                    if let FieldKind::Suggestions(all) = &self.kind { all.as_slice() } else { &[] };
                html! {
                    input id=(id) name=(name) value=(value) required[self.is_required] placeholder=[placeholder]
                        list=[(!suggestions.is_empty()).then_some(&list_id)] autocomplete="off" autocapitalize="none" spellcheck="false"
                        aria-describedby=[described_by] aria-invalid=[invalid];
                    @if !suggestions.is_empty() { datalist id=(list_id) { @for one in suggestions { option value=(one) {} } } }
                }
            }
        };
        html! {
            div.field {
                label for=(id) { (self.label) @if self.is_required { span.secondary aria-hidden="true" { " required" } } }
                (control)
                (notes)
            }
        }
    }
}
