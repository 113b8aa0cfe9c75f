//! The components that pages share. `assets/style.css` describes the classes for everything else.

pub(crate) mod absent;
pub(crate) mod constraints;
pub(crate) mod incidents;
pub(crate) mod layout;
pub(crate) mod notices;
pub(crate) mod problems;
pub(crate) mod proofs;
pub(crate) mod resources;
mod state;

use action::Action;
use maud::{Html, html};
use status::clock;
use status::time::Time;

pub(crate) use state::State;

use crate::context::Context;
use crate::protocol::TOKEN_FIELD;
use crate::url;

/// Renders a button that opens the plan of an action. It is disabled if the user may not take it.
pub(crate) fn button(context: &Context, label: &str, action: &Action) -> Html {
    let (denial, title) = (context.denial(action), action.title());
    let json = serde_json::to_string(action).unwrap_or_default();
    html! {
        button form="action" name="action" value=(json) disabled[denial.is_some()] title=(denial.unwrap_or(&title)) {
            (label) "…"
        }
    }
}

/// Renders a button that opens a form. It is disabled if the user may not change the cluster.
pub(crate) fn form_button(
    context: &Context,
    label: &str,
    form: &str,
    pairs: &[(&str, &str)],
) -> Html {
    html! {
        @if let Some(denial) = context.write_denial() {
            button disabled title=(denial) { (label) "…" }
        } @else {
            a.button href=(url::form(form, pairs)) { (label) "…" }
        }
    }
}

/// Renders a button that unfolds further buttons.
pub(crate) fn menu(label: &str, buttons: &Html) -> Html {
    html! { details.menu { summary.button { (label) } div { (buttons) } } }
}

/// Renders the hidden field that every `POST` form needs.
pub(crate) fn token(context: &Context) -> Html {
    let token = context.request.login.as_ref().map_or("", |login| &login.form_token);
    html! { input type="hidden" name=(TOKEN_FIELD) value=(token); }
}

/// Renders a part of a page with a heading, and with buttons beside it. `id` must be unique.
pub(crate) fn section(id: &str, heading: &str, actions: &Html, content: &Html) -> Html {
    html! {
        section id=(id) {
            div.heading { h2 { (heading) } div.buttons { (actions) } }
            (content)
        }
    }
}

/// Renders a table. On a narrow screen each row becomes a block, in which a cell with
/// `data-label` shows that label. An empty heading stands for a column of buttons.
pub(crate) fn table(headings: &[&str], rows: &Html) -> Html {
    html! {
        table {
            thead { tr { @for heading in headings {
                th scope="col" { @if heading.is_empty() { span.hidden { "Actions" } } @else { (heading) } }
            } } }
            tbody { (rows) }
        }
    }
}

/// Renders the text of a list that has no entries, with the buttons for the first step.
pub(crate) fn empty(text: &str, actions: &Html) -> Html {
    html! { div.empty { p { (text) } div.buttons { (actions) } } }
}

/// Renders commands for a shell, with a button that copies them.
pub(crate) fn commands(lines: &[String]) -> Html {
    html! { div.command { pre { code { (lines.join("\n")) } } button type="button" data-copy { "Copy" } } }
}

/// Renders the lines that an agent has printed, folded below a heading.
pub(crate) fn agent_output(heading: &str, lines: &[String]) -> Html {
    html! { details.more { summary { (heading) } pre.output { (lines.join("\n")) } } }
}

/// Renders each line of a text as a paragraph.
pub(crate) fn paragraphs(text: &str) -> Html {
    html! { @for line in text.lines().filter(|line| !line.trim().is_empty()) { p { (line) } } }
}

pub(crate) fn resource_link(id: &str) -> Html {
    html! { a href=(url::resource(id)) { (id) } }
}

pub(crate) fn node_link(name: &str) -> Html {
    html! { a href=(url::node(name)) { (name) } }
}

/// Renders a time in the host's time zone. The date is left out if it is today's.
pub(crate) fn time(time: Time) -> Html {
    let local = |stamp: jiff::Timestamp| stamp.to_zoned_datetime(clock::zone().clone());
    let moment = local(jiff::Timestamp::from_millisecond(time.unix_ms()).unwrap_or_default());
    let is_today = moment.date() == local(jiff::Timestamp::now()).date();
    html! {
        time datetime=(moment.timestamp()) title=(moment.strftime("%Y-%m-%d %H:%M:%S %Z")) {
            (moment.strftime(if is_today { "%H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" }))
        }
    }
}

/// Returns a number with its noun, such as "1 node" or "3 nodes".
pub(crate) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Returns `content`, unless it is empty.
pub(crate) fn non_empty(content: Html) -> Option<Html> {
    let text = content.into_string();
    (!text.is_empty()).then(|| Html::from_already_escaped(text))
}
