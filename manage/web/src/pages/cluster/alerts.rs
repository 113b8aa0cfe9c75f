//! The alerts and their recipients, with their forms.

use maud::{Html, html};
use pcs::alert::{Alert, Select};
use status::problem::{Problem, Subject};

use super::frame::{self, ALERTS};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, labelled, pairs};
use crate::reply::{Reply, Section};
use crate::ui::{self, State, problems};

pub(super) const ALERT_FORM: Form = Form { name: "alert", view: alert_view, submit: submit_alert };

pub(super) const RECIPIENT_FORM: Form =
    Form { name: "recipient", view: recipient_view, submit: submit_recipient };

const MAIL: &str = "systole:mail";
const WEBHOOK: &str = "systole:webhook";
const FILE: &str = "systole:file";

/// The label and the path of each kind of alert. The empty path stands for the user's own program.
const KINDS: [(&str, &str); 4] = [
    ("Send mail", MAIL),
    ("Call a webhook", WEBHOOK),
    ("Write to a file", FILE),
    ("Run a program", ""),
];

/// The prefix of the fields that hold options.
const OPTION: &str = pairs::PREFIX;

/// Returns the alerts without their secrets.
pub(super) fn masked_alerts(context: &mut Context) -> Result<Vec<Alert>> {
    let mut cib = context.session.configuration()?;
    // Masking the resources would read the metadata of all their agents.
    if let Some(configuration) = cib.child_mut("configuration") {
        configuration.retain_children(|section| section.name() == "alerts");
    }
    Ok(pcs::alert::alerts(&admin::masked_export::mask(&cib)))
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let alerts = masked_alerts(context)?;
    let failures: Vec<&Problem> =
        status.problems.iter().filter(|one| matches!(one.subject, Subject::Alert(_))).collect();
    let kinds = html! {
        @for (label, path) in KINDS { (ui::form_button(context, label, ALERT_FORM.name, &[("path", path)])) }
    };
    let list = html! {
        (problems::list(context, failures.iter().copied()))
        @if alerts.is_empty() {
            (ui::empty("Add an alert to be notified when a node is lost or a resource fails.", &kinds))
        }
        div.alerts { @for alert in &alerts { (card(context, alert, &failures)) } }
    };
    let add = html! { @if !alerts.is_empty() { (ui::menu("Add an alert", &kinds)) } };
    let content = ui::section("alerts", "Alerts", &add, &list);
    Ok(frame::page(context, ALERTS, &content).into())
}

fn card(context: &Context, alert: &Alert, failures: &[&Problem]) -> Html {
    let has_failed = failures.iter().any(|one| one.subject == Subject::Alert(alert.id.clone()));
    let add =
        ui::form_button(context, "Add a recipient", RECIPIENT_FORM.name, &[("alert", &alert.id)]);
    let options =
        alert.instance_attributes.iter().chain(&alert.meta_attributes).flat_map(|set| &set.nvpairs);
    html! {
        article.card.failed[has_failed] id={ "alert-" (alert.id) } {
            div.heading {
                div.title {
                    h3 { (alert.id) }
                    code.secondary { (alert.path) }
                    @if has_failed { (State::Failed.label("failed")) }
                    @else if is_built_in(&alert.path) && alert.recipients.is_empty() {
                        (State::Warning.label("has no recipient"))
                    }
                }
                div.buttons {
                    (add)
                    (ui::form_button(context, "Edit", "edit-alert", &[("alert", &alert.id)]))
                    (ui::button(context, "Delete", &action::AlertDelete { alert: alert.id.clone().into() }.into()))
                }
            }
            dl.facts {
                @if let Some(description) = &alert.description { dt { "Description" } dd { (description) } }
                dt { "Events" } dd { (events(alert.select.as_ref())) }
                @for pair in options { dt { (pair.name) } dd { (pair.value) } }
                @for recipient in &alert.recipients {
                    dt { "Recipient" }
                    dd.instance {
                        span {
                            code { (recipient.value) }
                            @for pair in recipient.instance_attributes.iter().flat_map(|set| &set.nvpairs) {
                                " " span.secondary { (pair.name) "=" (pair.value) }
                            }
                        }
                        @let remove = action::RecipientDelete { id: recipient.id.clone().into() }.into();
                        div.buttons {
                            (ui::form_button(context, "Change", "edit-recipient", &[("recipient", &recipient.id)]))
                            (ui::button(context, "Remove", &remove))
                        }
                    }
                }
            }
        }
    }
}

pub(super) fn is_built_in(path: &str) -> bool {
    [MAIL, WEBHOOK, FILE].contains(&path)
}

fn events(select: Option<&Select>) -> String {
    let Some(select) = select else { return "all".to_owned() };
    let kinds = [
        (select.nodes, "nodes"),
        (select.fencing, "fencing"),
        (select.resources, "resources"),
        (select.attributes, "node attributes"),
    ];
    let names: Vec<&str> =
        kinds.into_iter().filter_map(|(is_selected, name)| is_selected.then_some(name)).collect();
    names.join(", ")
}

pub(super) fn recipient_field(path: &str) -> Field {
    match path {
        MAIL => Field::text("value", "Recipient")
            .placeholder("admin@example.org")
            .help("Separate several addresses with commas."),
        WEBHOOK => Field::new("value", "URL", FieldKind::Secret)
            .placeholder("https://chat.example.org/hooks/…")
            .help("The URL is hidden, because it often contains a token."),
        FILE => Field::text("value", "File").placeholder("/var/log/cluster-events").help(
            "Each node appends to its own file. The user hacluster must be allowed to write it.",
        ),
        _ => Field::text("value", "Recipient")
            .help("The program receives it as CRM_alert_recipient."),
    }
}

/// Returns the empty fields for the options of a built-in alert.
pub(super) fn option_groups(path: &str) -> Vec<Group> {
    let option = |name: &str, label: &str| Field::text(format!("{OPTION}{name}"), label);
    let secret = |name, label| Field { kind: FieldKind::Secret, ..option(name, label) };
    let security = labelled(&[
        ("", "STARTTLS with a user, otherwise none"),
        ("starttls", "STARTTLS"),
        ("tls", "TLS"),
        ("none", "None"),
    ]);
    let server = vec![
        option("smtp_server", "Mail server").placeholder("localhost"),
        option("mail_from", "Sender").placeholder("cluster@HOST"),
    ];
    let login = vec![
        Field { kind: FieldKind::Select(security), ..option("smtp_security", "Encryption") },
        option("smtp_user", "User"),
        secret("smtp_password", "Password"),
    ];
    match path {
        MAIL => vec![Group::open("", server), Group::folded("Encryption and log-in", login)],
        WEBHOOK => {
            vec![Group::open("", vec![secret("webhook_authorization", "Authorization header")])]
        }
        _ => Vec::new(),
    }
}

fn alert_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let (label, path) =
        KINDS.into_iter().find(|(_, path)| *path == context.query.text("path")).unwrap_or(KINDS[3]);
    let name = pcs::ids::free(&cib, path.strip_prefix("systole:").unwrap_or("alert"));
    let mut fields = vec![Field::text("alert", "Name").value(name).required()];
    if path.is_empty() {
        fields.extend([
            Field::text("path", "Program")
                .help("The full path. It runs as hacluster, and must exist on every node.")
                .required(),
            recipient_field(path),
            Field::new("options", "Options", FieldKind::SecretLines).help(
                "One NAME=VALUE on each line. The program receives them as environment variables.",
            ),
        ]);
    } else {
        fields.push(recipient_field(path).required());
    }
    let mut view = FormView::new(
        Section::Cluster,
        format!("Add an alert: {}", label.to_lowercase()),
        ALERTS,
        fields,
    )
    .introduction(
        "The alert reports nodes that join or leave, fencings, and the operations of resources.",
    );
    view.groups.extend(option_groups(path));
    Ok(view)
}

fn submit_alert(context: &mut Context, input: &Input) -> Result<Submission> {
    let (alert, mut options) = (input.values.required("alert")?, input.values.options(OPTION));
    for line in input.values.lines("options") {
        let (name, value) = line
            .split_once('=')
            .ok_or_else(|| Failure::field("options", "Each line must be NAME=VALUE"))?;
        options.insert(name.trim().to_owned(), value.trim().to_owned());
    }
    let (path, recipient) = match context.query.text("path") {
        path @ (MAIL | WEBHOOK | FILE) => (path.to_owned(), Some(input.values.required("value")?)),
        _ => (input.values.required("path")?, input.values.optional("value")),
    };
    let mut actions = vec![
        action::AlertCreate {
            alert: Some(alert.clone()),
            path: Some(path),
            options: options.into(),
            ..Default::default()
        }
        .into(),
    ];
    actions.extend(recipient.map(|value| {
        action::RecipientAdd { alert, value: Some(value), ..Default::default() }.into()
    }));
    Ok(Submission { actions, next: ALERTS.to_owned() })
}

fn recipient_view(context: &mut Context) -> Result<FormView> {
    let alerts = pcs::alert::alerts(&context.session.configuration()?);
    let alert = alerts.iter().find(|one| one.id == context.query.text("alert"));
    let alert = alert.ok_or_else(|| Failure::not_found("There is no such alert."))?;
    let fields = vec![recipient_field(&alert.path).required()];
    Ok(FormView::new(Section::Cluster, format!("Add a recipient to {}", alert.id), ALERTS, fields))
}

fn submit_recipient(context: &mut Context, input: &Input) -> Result<Submission> {
    let (alert, value) = (context.query.required("alert")?, input.values.required("value")?);
    Ok(Submission {
        actions: vec![
            action::RecipientAdd { alert, value: Some(value), ..Default::default() }.into(),
        ],
        next: ALERTS.to_owned(),
    })
}
