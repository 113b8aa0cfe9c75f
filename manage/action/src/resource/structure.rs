//! The actions that change groups and clones.

use pcs::resource::{self, Kind, clone, group};

use super::kind::refuse_fence_device;
use super::position;
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "clone", parse_clone, CLONE, "Make a clone of a resource or group").also("-f"),
    command("resource", "promotable", parse_clone, CLONE, "Make a promotable clone of a resource or group").also("-f"),
    command("resource", "master", parse_master, CLONE, "").also("-f").deprecated("'pcs resource master <clone id> <resource>' is now 'pcs resource promotable <resource> <clone id>'; the old spelling still works"),
    command("resource", "unclone", parse_unclone, "<id> [--wait[=<n>]]", "Turn a clone back into an ordinary resource or group").also("-f"),
    command("resource", "group add", parse_add, "<group> <id>... [--before=<id> | --after=<id>] [--wait[=<n>]]", "Put resources into a group").also("-f"),
    command("resource", "group delete|group remove|ungroup", parse_remove, "<group> [<id>...] [--wait[=<n>]]", "Take resources out of a group").also("-f"),
];

const CLONE: &str = "<id> [<clone id>] [meta <options>] [--wait[=<n>]] [--force]";

/// Makes a resource or group run on several nodes.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceClone {
    pub resource: String,
    /// The id of the clone. It is generated if it is missing.
    pub id: Option<String>,
    #[serde(default)]
    pub promotable: bool,
    #[serde(default)]
    pub meta: Options,
}

fn parse_clone(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (resource, rest) = input.first(words)?;
    input.require_kind(Kind::Resource, &words[..1], "")?;
    let sections = Sections::split(rest, &["meta"]);
    let (id, options) = words::optional_name(&sections.first);
    // If the resource cannot be cloned, the error about that is enough.
    if !options.is_empty()
        && input.configuration().is_some_and(|cib| can_be_cloned(&cib, &resource))
    {
        input.deprecated("configuring meta attributes without specifying the 'meta' keyword is deprecated and will be removed in a future release");
    }
    let meta = [words::pairs(options)?, words::pairs(&sections.flat("meta"))?].concat().into();
    Ok(ResourceClone { resource, id, promotable: input.command() != "clone", meta }.into())
}

fn can_be_cloned(cib: &Element, id: &str) -> bool {
    resource::find(cib, id).is_some_and(|element| matches!(element.name(), "primitive" | "group"))
        && !resource::parent(cib, id).is_some_and(resource::is_clone)
}

/// Parses the syntax of pcs 0.10 and earlier, which names the clone first.
fn parse_master(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let mut words = words.to_vec();
    match words.as_mut_slice() {
        [] => return input.usage_of("promotable"),
        [clone, resource, ..] => std::mem::swap(clone, resource),
        [_] => {}
    }
    parse_clone(input, &words)
}

impl Definition for ResourceClone {
    fn title(&self) -> String {
        let resource = &self.resource;
        if self.promotable {
            format!("Make {resource} promotable")
        } else {
            format!("Clone {resource}")
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs(if self.promotable { "resource promotable" } else { "resource clone" });
        line.name("resource", &self.resource)
            .reserving(&["meta"])
            .names("id", &self.id)
            .section("meta", &self.meta)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        refuse_fence_device(&env.cib, &self.resource)?;
        clone::clone(env, &self.resource, self.id.as_deref(), &self.meta, self.promotable, force)
            .map(drop)
    }
}

/// Takes a resource or group out of its clone.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceUnclone {
    pub resource: String,
}

fn parse_unclone(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[resource]| ResourceUnclone { resource }.into())
}

impl Definition for ResourceUnclone {
    fn title(&self) -> String {
        format!("Unclone {}", self.resource)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource unclone").name("resource", &self.resource)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        clone::unclone(env, &self.resource)
    }
}

/// Adds resources to a group, which is created if it does not exist. By default they are appended.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupAdd {
    pub group: String,
    pub resources: Vec<String>,
    /// The member before which the resources are added.
    pub before: Option<String>,
    /// The member after which the resources are added.
    pub after: Option<String>,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (group, rest) = input.first(words)?;
    let resources = input.some(rest)?.to_vec();
    match (input.value("--before"), input.value("--after")) {
        (Some(_), Some(_)) => fail("you cannot specify both --before and --after"),
        (before, after) => Ok(GroupAdd { group, resources, before, after }.into()),
    }
}

impl Definition for GroupAdd {
    fn title(&self) -> String {
        let (resources, group) = (names(&self.resources, "resources"), &self.group);
        // With a position, the resources may be members already.
        match (&self.before, &self.after) {
            (Some(other), _) => format!("Put {resources} before {other} in {group}"),
            (None, Some(other)) => format!("Put {resources} after {other} in {group}"),
            (None, None) => format!("Add {resources} to {group}"),
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("resource group add")
            .name("group", &self.group)
            .some_names("resources", &self.resources);
        position::flags(line, &self.before, &self.after)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        group::add(env, &self.group, &position::of(&self.before, &self.after), &self.resources)
    }
}

/// Takes resources out of a group, or all of them if the list is empty.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupRemove {
    pub group: String,
    pub resources: Vec<String>,
}

fn parse_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.first(words).map(|(group, rest)| GroupRemove { group, resources: rest.to_vec() }.into())
}

impl Definition for GroupRemove {
    fn title(&self) -> String {
        match self.resources.as_slice() {
            [] => format!("Ungroup {}", self.group),
            resources => format!("Take {} out of {}", names(resources, "resources"), self.group),
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource ungroup").name("group", &self.group).names("resources", &self.resources)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        group::ungroup(env, &self.group, &self.resources)
    }
}
