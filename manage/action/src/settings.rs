//! The actions that change cluster properties and defaults.

use std::collections::BTreeSet;

use pcs::defaults::{self, Kind, NewSet};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("property", "set", parse_set, "<name>=[<value>]... [--force]", "Set properties; an empty value unsets one").also("-f"),
    command("property", "unset", parse_unset, "<name>... [--force]", "Unset properties").also("-f"),
    command("resource", "defaults update", parse_defaults, "<name>=[<value>]...", "Change the defaults of resources; an empty value removes one").also("-f --force").checked_from(1),
    command("resource", "defaults set create", parse_set_create, SET_CREATE, "Add a set of defaults, optionally with a rule that selects resources").also("-f"),
    command("resource", "defaults set delete|defaults set remove", parse_set_delete, "<set id>...", "Delete sets of defaults").also("-f"),
    command("resource", "defaults set update", parse_set_update, SET_UPDATE, "Change a set of defaults").also("-f"),
    command("resource", "op defaults update", parse_defaults, "<name>=[<value>]...", "Change the defaults of operations; an empty value removes one").also("-f --force").checked_from(1),
    command("resource", "op defaults set create", parse_set_create, SET_CREATE, "Add a set of defaults, optionally with a rule that selects operations").also("-f"),
    command("resource", "op defaults set delete|op defaults set remove", parse_set_delete, "<set id>...", "Delete sets of defaults of operations").also("-f"),
    command("resource", "op defaults set update", parse_set_update, SET_UPDATE, "Change a set of defaults of operations").also("-f"),
    command("resource", "defaults|op defaults", parse_old_defaults, "", "").also("-f --force").when(|words| words.first().is_some_and(|word| word.contains('='))),
];

const SET_CREATE: &str = "[<options>] [meta [<name>=<value>]...] [rule <expression>] [--force]";
const SET_UPDATE: &str = "<set id> [meta [<name>=<value>]...]";

/// Sets cluster properties.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterProperties {
    pub properties: Options,
}

fn parse_set(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(ClusterProperties { properties: words::options(input.some(words)?)? }.into())
}

fn parse_unset(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if !input.has("--force") {
        words::reject_duplicates(words)?;
    }
    let names: BTreeSet<&String> = input.some(words)?.iter().collect();
    Ok(ClusterProperties { properties: names.into_iter().map(|name| (name, "")).collect() }.into())
}

impl Definition for ClusterProperties {
    fn title(&self) -> String {
        let [(name, value)] = self.properties.as_slice() else {
            return "Change the cluster properties".to_owned();
        };
        let title = match (name.as_str(), model::is_true(value)) {
            _ if value.is_empty() => return format!("Reset {name}"),
            ("maintenance-mode", true) => "Put the cluster in maintenance",
            ("maintenance-mode", false) => "End the maintenance of the cluster",
            ("stonith-enabled", true) => "Switch fencing on",
            ("stonith-enabled", false) => "Switch fencing off",
            ("enable-acl", true) => "Switch access lists on",
            ("enable-acl", false) => "Switch access lists off",
            ("stop-all-resources", true) => "Stop all resources",
            ("stop-all-resources", false) => "Let all resources start",
            _ => return format!("Change {name}"),
        };
        title.to_owned()
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.properties.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("property set").pairs(&self.properties)
    }
}

fn is_for_operations(input: &Input<'_>) -> bool {
    input.command().starts_with("op ")
}

fn kind(is_for_operations: bool) -> Kind {
    if is_for_operations { Kind::Operations } else { Kind::Resources }
}

fn defaults_command(is_for_operations: bool, verb: &str) -> CommandLine {
    pcs(&format!("{} {verb}", kind(is_for_operations).command()))
}

fn parse_defaults(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let meta = words::options(words)?;
    Ok(match is_for_operations(input) {
        true => OperationDefaults { meta }.into(),
        false => ResourceDefaults { meta }.into(),
    })
}

/// Parses the syntax of pcs 0.11 and earlier: `pcs resource defaults resource-stickiness=100`.
fn parse_old_defaults(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let area = kind(is_for_operations(input)).command();
    input.deprecated(format!(
        "'pcs {area} <name>=<value>' is now 'pcs {area} update <name>=<value>'; the old spelling still works"
    ));
    parse_defaults(input, words)
}

fn update_defaults(env: &mut Environment<'_>, kind: Kind, meta: &Options) -> Outcome {
    if meta.is_empty() { Ok(()) } else { defaults::update(env, kind, meta) }
}

/// Sets the default meta attributes of all resources.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceDefaults {
    pub meta: Options,
}

impl Definition for ResourceDefaults {
    fn title(&self) -> String {
        match self.meta.as_slice() {
            [(name, _)] => format!("Change the default {name}"),
            _ => "Change the resource defaults".to_owned(),
        }
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.meta.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        defaults_command(false, "update").pairs(&self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        update_defaults(env, Kind::Resources, &self.meta)
    }
}

/// Sets the default options of all operations.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationDefaults {
    pub meta: Options,
}

impl Definition for OperationDefaults {
    fn title(&self) -> String {
        "Change the operation defaults".to_owned()
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.meta.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        defaults_command(true, "update").pairs(&self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        update_defaults(env, Kind::Operations, &self.meta)
    }
}

/// Adds a set of defaults.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DefaultsCreate {
    /// `true` for the defaults of operations, `false` for those of resources.
    #[serde(default)]
    pub operations: bool,
    /// The options of the set: `id` and `score`.
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub meta: Options,
    /// The condition under which the set applies, in the syntax of `pcs`.
    pub rule: Option<String>,
}

fn parse_set_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let sections = Sections::split(words, &["meta", "rule"]);
    sections.once()?;
    let (meta, options) = (sections.options("meta")?, words::options(&sections.first)?);
    let rule = Some(crate::constraint::join_rule(input, &sections.flat("rule")));
    let rule = rule.filter(|rule| !rule.is_empty());
    Ok(DefaultsCreate { operations: is_for_operations(input), options, meta, rule }.into())
}

impl Definition for DefaultsCreate {
    fn title(&self) -> String {
        "Add a set of defaults".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = defaults_command(self.operations, "set create").pairs(&self.options);
        let line = line.section("meta", &self.meta).reserving(&["meta", "rule", ""]);
        self.rule.iter().fold(line, |line, rule| line.keyword("rule").text("rule", rule))
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let mut options = self.options.clone();
        let id = options.take("id");
        let new = NewSet {
            id,
            options: options.to_vec(),
            meta: self.meta.to_vec(),
            rule: self.rule.clone(),
        };
        defaults::create(env, kind(self.operations), &new, force)
    }
}

/// Changes a set of defaults.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DefaultsUpdate {
    /// `true` for the defaults of operations, `false` for those of resources.
    #[serde(default)]
    pub operations: bool,
    pub id: String,
    pub meta: Options,
}

fn parse_set_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (id, rest) = input.first(words)?;
    let sections = Sections::split(rest, &["meta"]);
    let [] = input.exactly(&sections.first)?;
    sections.once()?;
    let meta = sections.options("meta")?;
    Ok(DefaultsUpdate { operations: is_for_operations(input), id, meta }.into())
}

impl Definition for DefaultsUpdate {
    fn title(&self) -> String {
        title::change(&self.meta, "defaults", &self.id)
    }

    fn print(&self, _: &Element) -> CommandLine {
        defaults_command(self.operations, "set update")
            .name("id", &self.id)
            .section("meta", &self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        defaults::update_set(env, kind(self.operations), &self.id, &self.meta)
    }
}

/// Deletes sets of defaults.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DefaultsDelete {
    /// `true` for the defaults of operations, `false` for those of resources.
    #[serde(default)]
    pub operations: bool,
    pub id: Names,
}

fn parse_set_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(DefaultsDelete { operations: is_for_operations(input), id: words.into() }.into())
}

impl Definition for DefaultsDelete {
    fn title(&self) -> String {
        format!("Delete {} of defaults", title::the("set", &self.id))
    }

    fn print(&self, _: &Element) -> CommandLine {
        defaults_command(self.operations, "set delete").some_names("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        if self.id.is_empty() {
            Ok(())
        } else {
            defaults::delete(env, kind(self.operations), &self.id)
        }
    }
}
