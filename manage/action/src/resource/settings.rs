//! The actions that change the parameters, meta attributes, capacity and description of a resource.

use pcs::resource::{Kind, update};

use super::kind::{on, refuse_fence_device};
use super::operations::{self, Operation};
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "update", parse_update, UPDATE, "Change a resource").also("-f").checked_from(1),
    command("resource", "meta", parse_meta, META, "Change the meta attributes of a resource").also("-f").checked_from(1),
    command("resource", "utilization", parse_utilization, "[<id> [<name>=<value>...]]", "Show or change the capacity that resources use").also("-f").when(|words| words.len() > 1),
    command("resource", "description", parse_description, "<id> [<text>]", DESCRIBE).also("-f").when(has_text),
    command("stonith", "update", parse_update, UPDATE, "Change a fence device").also("-f").checked_from(1),
    command("stonith", "meta", parse_meta, META, "Change the meta attributes of a fence device").also("-f").checked_from(1),
    command("stonith", "description", parse_description, "<id> [<text>]", DESCRIBE).also("-f").when(has_text),
    command("cib", "element description", parse_description, "<id> [<text>]", DESCRIBE).also("-f").when(has_text),
];

const UPDATE: &str = "<id> [options] [op <action> <options>...] [meta <options>] [--agent-validation] [--wait[=<n>]] [--force]";
const META: &str = "<id> <options> [--wait[=<n>]] [--force]";
const DESCRIBE: &str = "Show or change a description";

fn has_text(words: &[String]) -> bool {
    words.len() == 2
}

/// Changes the parameters, meta attributes and operations of a resource.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceUpdate {
    pub resource: String,
    #[serde(default)]
    pub parameters: Options,
    #[serde(default)]
    pub meta: Options,
    /// Each replaces the first operation with its name and role.
    #[serde(default)]
    pub operations: Vec<Operation>,
    /// `true` to accept parameters that the agent's own validation refuses.
    #[serde(default)]
    pub skip_validation: bool,
}

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (resource, rest) = input.first(words)?;
    input.require_own_kind(&words[..1], "update")?;
    let sections = Sections::split(&words::without_empty(input.some(rest)?), &["op", "meta"]);
    let operations = operations::parse_loose(input, &sections.each("op"))?;
    let (parameters, meta) = (words::options(&sections.first)?, sections.options("meta")?);
    let skip_validation = !input.has("--agent-validation");
    Ok(ResourceUpdate { resource, parameters, meta, operations, skip_validation }.into())
}

impl Definition for ResourceUpdate {
    fn title(&self) -> String {
        match self.operations.as_slice() {
            [one] if self.parameters.is_empty() => {
                format!("Change the {} operation of {}", one.name, self.resource)
            }
            _ => title::change(&self.parameters, "settings", &self.resource),
        }
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        (self.parameters.is_empty() && self.meta.is_empty() && self.operations.is_empty())
            .then(Vec::new)
    }

    fn print(&self, cib: &Element) -> CommandLine {
        let line =
            on(cib, "update", &self.resource).pairs(&self.parameters).reserving(&["op", "meta"]);
        let line = operations::with_all(line, &self.operations).section("meta", &self.meta);
        line.flag("--agent-validation", !self.skip_validation)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let request = update::Request {
            id: self.resource.clone(),
            parameters: self.parameters.to_vec(),
            meta: self.meta.to_vec(),
            operations: self.operations.iter().map(Operation::to_pairs).collect(),
            agent_validation: !self.skip_validation,
            force,
        };
        update::update(env, &request)
    }
}

/// Changes the meta attributes of a resource, group or clone.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceMeta {
    pub resource: String,
    pub meta: Options,
}

fn parse_meta(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (resource, rest) = input.first(words)?;
    input.require_own_kind(&words[..1], "meta")?;
    Ok(ResourceMeta { resource, meta: words::options(rest)? }.into())
}

impl Definition for ResourceMeta {
    fn title(&self) -> String {
        title::change(&self.meta, "meta attributes", &self.resource)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.meta.is_empty().then(Vec::new)
    }

    fn print(&self, cib: &Element) -> CommandLine {
        on(cib, "meta", &self.resource).pairs(&self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        update::meta(env, &self.resource, &self.meta, force)
    }
}

/// Sets the capacity that a resource uses.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceUtilization {
    pub resource: String,
    pub utilization: Options,
}

fn parse_utilization(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (resource, rest) = input.first(words)?;
    input.require_kind(Kind::Resource, &words[..1], "")?;
    Ok(ResourceUtilization { resource, utilization: words::options(rest)? }.into())
}

impl Definition for ResourceUtilization {
    fn title(&self) -> String {
        format!("Change the utilization of {}", self.resource)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.utilization.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource utilization").name("resource", &self.resource).pairs(&self.utilization)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        let id = &self.resource;
        refuse_fence_device(&env.cib, id)?;
        pcs::property::warn_of_utilization(env);
        if pcs::resource::find(&env.cib, id).is_none_or(|one| one.name() != "primitive") {
            return Err(Failed::because(Message::UnableToFindAResource { id: id.clone() }));
        }
        update::utilization(env, id, &format!("{id}-utilization"), &self.utilization)
    }
}

/// Sets the description of a resource or of another element.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceDescribe {
    pub resource: String,
    pub description: String,
}

fn parse_description(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [resource, description] = input.exactly(words)?;
    Ok(ResourceDescribe { resource, description }.into())
}

impl Definition for ResourceDescribe {
    fn title(&self) -> String {
        format!("Change the description of {}", self.resource)
    }

    fn print(&self, cib: &Element) -> CommandLine {
        let line = match pcs::resource::find(cib, &self.resource) {
            Some(_) => on(cib, "description", &self.resource),
            None => pcs("cib element description").name("resource", &self.resource),
        };
        line.text("description", &self.description)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        pcs::description::set(env, &self.resource, &self.description)
    }
}
