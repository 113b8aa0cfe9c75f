//! The actions that change alerts and their recipients.

use pcs::alert::{self, AlertSettings};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("alert", "create", parse_create, "path=<path> [id=] [description=] [options <options>] [meta <options>]", "Create an alert").also("-f"),
    command("alert", "update", parse_update, "<id> [path=] [description=] [options <options>] [meta <options>]", "Change an alert").also("-f"),
    command("alert", "delete|remove", parse_delete, "<id>...", "Delete alerts").also("-f"),
    command("alert", "recipient add", parse_recipient_add, "<alert> value=<value> [id=] [description=] [options <options>] [meta <options>] [--force]", "Add a recipient to an alert").also("-f"),
    command("alert", "recipient update", parse_recipient_update, "<id> [value=] [description=] [options <options>] [meta <options>] [--force]", "Change a recipient").also("-f"),
    command("alert", "recipient delete|recipient remove", parse_recipient_delete, "<id>...", "Delete recipients").also("-f"),
];

/// Parses `NAME=VALUE… [options …] [meta …]`. Returns the values of `names`, the options and the
/// meta attributes.
fn parse_settings<const N: usize>(
    words: &[String],
    names: [&str; N],
) -> Parsed<([Option<String>; N], Options, Options)> {
    let sections = Sections::split(words, &["options", "meta"]);
    let mut own = words::options(&sections.first)?;
    words::reject_unknown(&own, &names)?;
    Ok((names.map(|name| own.take(name)), sections.options("options")?, sections.options("meta")?))
}

fn settings(own: &[(&str, &Option<String>)], options: &Options, meta: &Options) -> AlertSettings {
    let own = own.iter().filter_map(|(name, value)| Some(((*name).to_owned(), (*value).clone()?)));
    AlertSettings { options: own.collect(), parameters: options.to_vec(), meta: meta.to_vec() }
}

fn with_settings(line: CommandLine, settings: &AlertSettings) -> CommandLine {
    let line = settings.options.iter().fold(line, |line, (name, value)| match name.as_str() {
        "value" => line.pair_of_kind(name, "recipient", value),
        _ => line.pair(name, value),
    });
    line.section("options", &settings.parameters).section("meta", &settings.meta)
}

/// Creates an alert.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertCreate {
    /// The id. It is generated if it is missing.
    pub alert: Option<String>,
    /// The program to run. It is required.
    pub path: Option<String>,
    pub description: Option<String>,
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub meta: Options,
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let ([alert, path, description], options, meta) =
        parse_settings(input.some(words)?, ["id", "path", "description"])?;
    Ok(AlertCreate { alert, path, description, options, meta }.into())
}

impl AlertCreate {
    fn settings(&self) -> AlertSettings {
        let own = [("id", &self.alert), ("path", &self.path), ("description", &self.description)];
        settings(&own, &self.options, &self.meta)
    }
}

impl Definition for AlertCreate {
    fn title(&self) -> String {
        self.alert
            .as_ref()
            .map_or("Create an alert".to_owned(), |id| format!("Create the alert {id}"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("alert create").require(self.path.is_some(), "path", "A path is required.");
        let line = self.alert.iter().fold(line, |line, id| line.check_name("alert", id));
        with_settings(line, &self.settings())
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        alert::create(env, &self.settings())
    }
}

/// Changes an alert.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertUpdate {
    pub alert: String,
    pub path: Option<String>,
    pub description: Option<String>,
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub meta: Options,
}

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (alert, rest) = input.first(words)?;
    let ([path, description], options, meta) = parse_settings(rest, ["path", "description"])?;
    Ok(AlertUpdate { alert, path, description, options, meta }.into())
}

impl AlertUpdate {
    fn settings(&self) -> AlertSettings {
        settings(
            &[("path", &self.path), ("description", &self.description)],
            &self.options,
            &self.meta,
        )
    }
}

impl Definition for AlertUpdate {
    fn title(&self) -> String {
        format!("Change the alert {}", self.alert)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_settings(pcs("alert update").name("alert", &self.alert), &self.settings())
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        alert::update(env, &self.alert, &self.settings())
    }
}

/// Deletes alerts.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertDelete {
    pub alert: Names,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(AlertDelete { alert: input.some(words)?.into() }.into())
}

impl Definition for AlertDelete {
    fn title(&self) -> String {
        format!("Delete {}", title::the("alert", &self.alert))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("alert delete").some_names("alert", &self.alert)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        alert::remove(env, &self.alert)
    }
}

/// Adds a recipient to an alert.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipientAdd {
    pub alert: String,
    /// The address or other value that the alert's program gets. It is required.
    pub value: Option<String>,
    pub id: Option<String>,
    pub description: Option<String>,
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub meta: Options,
}

fn parse_recipient_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (alert, rest) = input.first(words)?;
    let ([value, id, description], options, meta) =
        parse_settings(input.some(rest)?, ["value", "id", "description"])?;
    Ok(RecipientAdd { alert, value, id, description, options, meta }.into())
}

impl RecipientAdd {
    fn settings(&self) -> AlertSettings {
        let own = [("value", &self.value), ("id", &self.id), ("description", &self.description)];
        settings(&own, &self.options, &self.meta)
    }
}

impl Definition for RecipientAdd {
    fn title(&self) -> String {
        format!("Add a recipient to {}", self.alert)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("alert recipient add").name("alert", &self.alert);
        with_settings(
            line.require(self.value.is_some(), "value", "A value is required."),
            &self.settings(),
        )
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        alert::add_recipient(env, &self.alert, &self.settings(), force)
    }
}

/// Changes the recipient with this id.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipientUpdate {
    pub id: String,
    pub value: Option<String>,
    pub description: Option<String>,
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub meta: Options,
}

fn parse_recipient_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (id, rest) = input.first(words)?;
    let ([value, description], options, meta) = parse_settings(rest, ["value", "description"])?;
    Ok(RecipientUpdate { id, value, description, options, meta }.into())
}

impl RecipientUpdate {
    fn settings(&self) -> AlertSettings {
        settings(
            &[("value", &self.value), ("description", &self.description)],
            &self.options,
            &self.meta,
        )
    }
}

impl Definition for RecipientUpdate {
    fn title(&self) -> String {
        format!("Change the recipient {}", self.id)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_settings(pcs("alert recipient update").name("id", &self.id), &self.settings())
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        alert::update_recipient(env, &self.id, &self.settings(), force)
    }
}

/// Deletes the recipients with these ids.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipientDelete {
    pub id: Names,
}

fn parse_recipient_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(RecipientDelete { id: input.some(words)?.into() }.into())
}

impl Definition for RecipientDelete {
    fn title(&self) -> String {
        format!("Delete {}", title::the("recipient", &self.id))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("alert recipient delete").some_names("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        alert::remove_recipients(env, &self.id)
    }
}
