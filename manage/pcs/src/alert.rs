//! Alerts: programs that the cluster notifies of events.

use cib::Element;
use model::mail::{MailAddress, SMTP_SECURITY, is_domain};
use serde::Serialize;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs, SetView};
use crate::report::{Failed, Outcome};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Alert {
    pub id: String,
    /// The path of the alert agent.
    pub path: String,
    pub description: Option<String>,
    pub recipients: Vec<Recipient>,
    /// The kinds of events that trigger the alert, if they are restricted.
    pub select: Option<Select>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// A recipient of an alert.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Recipient {
    pub id: String,
    /// The address that is passed to the alert agent.
    pub value: String,
    pub description: Option<String>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// The kinds of events that trigger an alert.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Select {
    /// `true` to alert when nodes join or leave.
    pub nodes: bool,
    pub fencing: bool,
    pub resources: bool,
    /// `true` to alert when node attributes change.
    pub attributes: bool,
    /// The names of the node attributes whose changes trigger the alert.
    pub attributes_select: Vec<String>,
}

/// Returns the alerts in the CIB.
pub fn alerts(cib: &Element) -> Vec<Alert> {
    let owned = |e: &Element, key: &str| e.get(key).map(str::to_owned);
    cib.at(&["configuration", "alerts"])
        .into_iter()
        .flat_map(|alerts| alerts.children_named("alert"))
        .map(|alert| Alert {
            id: owned(alert, "id").unwrap_or_default(),
            path: owned(alert, "path").unwrap_or_default(),
            description: owned(alert, "description"),
            recipients: alert
                .children_named("recipient")
                .map(|r| Recipient {
                    id: owned(r, "id").unwrap_or_default(),
                    value: owned(r, "value").unwrap_or_default(),
                    description: owned(r, "description"),
                    meta_attributes: SetView::all(r, "meta_attributes"),
                    instance_attributes: SetView::all(r, "instance_attributes"),
                })
                .collect(),
            select: alert.child("select").map(|s| Select {
                nodes: s.child("select_nodes").is_some(),
                fencing: s.child("select_fencing").is_some(),
                resources: s.child("select_resources").is_some(),
                attributes: s.child("select_attributes").is_some(),
                attributes_select: s
                    .child("select_attributes")
                    .into_iter()
                    .flat_map(|a| a.children_named("attribute"))
                    .filter_map(|a| owned(a, "name"))
                    .collect(),
            }),
            meta_attributes: SetView::all(alert, "meta_attributes"),
            instance_attributes: SetView::all(alert, "instance_attributes"),
        })
        .collect()
}

/// The settings for creating or updating an alert or a recipient.
#[derive(Clone, Debug, Default)]
pub struct AlertSettings {
    /// The options `id`, `description`, and either `path` or `value`.
    pub options: Pairs,
    /// The instance attributes.
    pub parameters: Pairs,
    pub meta: Pairs,
}

impl AlertSettings {
    fn get(&self, name: &str) -> Option<&str> {
        nvset::get(&self.options, name).filter(|value| !value.is_empty())
    }
}

/// Adds the attribute sets to a new element, omitting empty values.
fn push_sets(element: &mut Element, id: &str, values: &AlertSettings) {
    for (kind, pairs) in [
        ("meta_attributes", &nvset::sorted(&values.meta)),
        ("instance_attributes", &nvset::sorted(&values.parameters)),
    ] {
        let kept: Pairs = pairs.iter().filter(|(_, value)| !value.is_empty()).cloned().collect();
        if !kept.is_empty() {
            element.push(nvset::new_set(kind, &format!("{id}-{kind}"), &nvset::sorted(&kept)));
        }
    }
}

/// Updates an alert or a recipient. `main` is its required attribute, `path` or `value`.
fn change(env: &mut Environment<'_>, id: &str, values: &AlertSettings, main: &str) {
    if let Some(element) = env.cib.find_id_mut(id) {
        for name in [main, "description"] {
            match nvset::get(&values.options, name) {
                // Ignore an empty `path` or `value`, because that attribute is required and cannot
                // be removed.
                Some("") if name == main => {}
                Some("") => drop(element.unset(name)),
                Some(value) => element.set(name, value),
                None => {}
            }
        }
    }
    nvset::update(&mut env.cib, id, "meta_attributes", &nvset::sorted(&values.meta));
    nvset::update(&mut env.cib, id, "instance_attributes", &nvset::sorted(&values.parameters));
}

/// Validates the recipient and options if `path` is a built-in alert agent.
fn check_built_in(env: &mut Environment<'_>, path: &str, recipient: Option<&str>, options: &Pairs) {
    let recipient = recipient.map(|value| ("value", value, recipient_error(path, value)));
    let options = options
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str(), option_error(path, name, value)));
    for (option, value, error) in recipient.into_iter().chain(options) {
        // An empty value removes the option, so it is not validated.
        if let Some(reason) = error.filter(|_| !value.is_empty()) {
            env.error(Message::AlertValueInvalid { option: option.to_owned(), reason });
        }
    }
}

fn recipient_error(path: &str, value: &str) -> Option<String> {
    match path {
        "systole:mail" => MailAddress::parse_list(value).err().map(|error| error.to_string()),
        "systole:webhook" => {
            let is_url = value.split_once("://").is_some_and(|(scheme, rest)| {
                ["http", "https"].contains(&scheme.to_ascii_lowercase().as_str())
                    && !rest.is_empty()
                    && !rest.contains(char::is_whitespace)
            });
            // The message omits the URL, which may contain a secret.
            (!is_url).then(|| "a webhook needs a URL like https://example.org/hook".to_owned())
        }
        _ => None,
    }
}

fn option_error(path: &str, name: &str, value: &str) -> Option<String> {
    match (path, name) {
        ("systole:mail", "mail_from") => {
            MailAddress::parse(value).err().map(|error| error.to_string())
        }
        ("systole:mail", "smtp_security") if !SMTP_SECURITY.contains(&value) => {
            Some(format!("'{value}' is unknown; use one of {}", SMTP_SECURITY.join(", ")))
        }
        ("systole:mail", "smtp_helo_name") if !is_domain(value) => {
            Some(format!("'{}' is not a host name", value.escape_debug()))
        }
        _ => None,
    }
}

fn path_of(cib: &Element, alert: &str) -> String {
    find(cib, alert, "alert").and_then(|alert| alert.get("path")).unwrap_or_default().to_owned()
}

/// Returns the instance attributes of an alert and of its recipients: `(None, attributes)` for the
/// alert itself, and `(Some(address), attributes)` for each recipient.
fn stored_values(cib: &Element, alert: &str) -> Vec<(Option<String>, Pairs)> {
    let Some(alert) = find(cib, alert, "alert") else { return Vec::new() };
    let values = |owner: &Element| {
        let pairs = owner.children_named("instance_attributes").flat_map(Element::children);
        let options = pairs
            .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())));
        (owner.get("value").map(str::to_owned), options.collect())
    };
    std::iter::once(alert).chain(alert.children_named("recipient")).map(values).collect()
}

/// Creates an alert.
pub fn create(env: &mut Environment<'_>, values: &AlertSettings) -> Outcome {
    let path = values.get("path").map(str::to_owned);
    if path.is_none() {
        env.check_required(vec!["path".into()], "", None);
    }
    if let Some(id) = values.get("id") {
        env.check_new_id(id, "alert-id");
    }
    check_built_in(env, path.as_deref().unwrap_or_default(), None, &values.parameters);
    env.checked()?;
    let Some(path) = path else { return Err(Failed::Reported) };
    let id = values.get("id").map_or_else(|| ids::free(&env.cib, "alert"), str::to_owned);
    let mut alert = Element::new("alert").with("id", id.as_str()).with("path", path);
    if let Some(description) = values.get("description") {
        alert.set("description", description);
    }
    push_sets(&mut alert, &id, values);
    env.section("alerts").push(alert);
    Ok(())
}

fn find<'a>(cib: &'a Element, id: &str, name: &str) -> Option<&'a Element> {
    cib.at(&["configuration", "alerts"])?
        .descendants()
        .find(|e| e.name() == name && e.id() == Some(id))
}

fn missing(env: &Environment<'_>, id: &str, name: &str, kind: &str) -> Option<Message> {
    if find(&env.cib, id, name).is_some() {
        return None;
    }
    let kinds = vec![kind.to_owned()];
    Some(if ids::exists(&env.cib, id) {
        Message::IdOfOtherKind { id: id.into(), expected: kinds }
    } else {
        Message::IdNotFound { id: id.into(), kinds, near: None }
    })
}

/// Updates an alert.
pub fn update(env: &mut Environment<'_>, id: &str, values: &AlertSettings) -> Outcome {
    if let Some(message) = missing(env, id, "alert", "alert") {
        return Err(Failed::because(message));
    }
    change(env, id, values, "path");
    let path = path_of(&env.cib, id);
    // If `path` selects a new alert agent, validate all stored recipients and options against it.
    // Otherwise validate only the options that were given.
    let changed = match values.get("path") {
        Some(_) => stored_values(&env.cib, id),
        None => vec![(None, values.parameters.clone())],
    };
    for (recipient, options) in changed {
        check_built_in(env, &path, recipient.as_deref(), &options);
    }
    env.checked()
}

/// Removes alerts.
pub fn remove(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    remove_named(env, ids, "alert", "alert")
}

fn remove_named(env: &mut Environment<'_>, ids: &[String], name: &str, kind: &str) -> Outcome {
    for (n, id) in ids.iter().enumerate() {
        if let Some(message) = missing(env, id, name, kind) {
            env.error(message);
        } else if ids[..n].contains(id) {
            let kinds = vec![kind.to_owned()];
            env.error(Message::IdNotFound { id: id.clone(), kinds, near: None });
        }
    }
    env.checked()?;
    let is_removed =
        |e: &Element| e.name() == name && e.id().is_some_and(|id| ids.iter().any(|i| i == id));
    let alerts = env.section("alerts");
    alerts.retain_children(|e| !is_removed(e));
    for alert in alerts.children_mut() {
        alert.retain_children(|e| !is_removed(e));
    }
    Ok(())
}

fn check_value(env: &mut Environment<'_>, alert: &str, value: &str, besides: &str, force: bool) {
    let is_duplicate = find(&env.cib, alert, "alert").is_some_and(|a| {
        a.children_named("recipient")
            .any(|r| r.get("value") == Some(value) && r.id() != Some(besides))
    });
    if is_duplicate {
        env.forceable(Message::RecipientExists { value: value.into(), alert: alert.into() }, force);
    }
}

/// Adds a recipient to an alert.
pub fn add_recipient(
    env: &mut Environment<'_>,
    alert: &str,
    values: &AlertSettings,
    force: bool,
) -> Outcome {
    if let Some(message) = missing(env, alert, "alert", "alert") {
        return Err(Failed::because(message));
    }
    let value = values.get("value").map(str::to_owned);
    if value.is_none() {
        env.check_required(vec!["value".into()], "", None);
    }
    if let Some(id) = values.get("id") {
        env.check_new_id(id, "recipient-id");
    }
    let Some(value) = value else { return Err(Failed::Reported) };
    check_value(env, alert, &value, "", force);
    let path = path_of(&env.cib, alert);
    check_built_in(env, &path, Some(&value), &values.parameters);
    env.checked()?;
    let id = values
        .get("id")
        .map_or_else(|| ids::free(&env.cib, &format!("{alert}-recipient")), str::to_owned);
    let mut recipient = Element::new("recipient").with("id", id.as_str()).with("value", value);
    if let Some(description) = values.get("description") {
        recipient.set("description", description);
    }
    push_sets(&mut recipient, &id, values);
    if let Some(alert) = env.section("alerts").children_mut().find(|a| a.id() == Some(alert)) {
        alert.push(recipient);
    }
    Ok(())
}

/// Updates a recipient.
pub fn update_recipient(
    env: &mut Environment<'_>,
    id: &str,
    values: &AlertSettings,
    force: bool,
) -> Outcome {
    if let Some(message) = missing(env, id, "recipient", "alert recipient") {
        return Err(Failed::because(message));
    }
    if nvset::get(&values.options, "value") == Some("") {
        env.error(Message::RecipientInvalid { value: String::new() });
        return env.checked();
    }
    let alert = alerts(&env.cib)
        .into_iter()
        .find(|a| a.recipients.iter().any(|r| r.id == id))
        .map(|a| a.id)
        .unwrap_or_default();
    if let Some(value) = values.get("value") {
        check_value(env, &alert, value, id, force);
    }
    let path = path_of(&env.cib, &alert);
    check_built_in(env, &path, values.get("value"), &values.parameters);
    env.checked()?;
    change(env, id, values, "value");
    Ok(())
}

/// Removes recipients.
pub fn remove_recipients(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    remove_named(env, ids, "recipient", "alert recipient")
}
