//! The actions that change tags.

use pcs::tag;

use crate::prelude::*;
use crate::resource::position;
use crate::syntax::Note;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("tag", "create", parse_create, "<tag> <id>...", "Create a tag").also("-f"),
    command("tag", "update", parse_update, "<tag> [add <id>... [--before=<id> | --after=<id>]] [remove <id>...]", "Change a tag").also("-f"),
    command("tag", "delete|remove", parse_delete, "<tag>...", "Delete tags").also("-f"),
];

/// Creates a tag.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TagCreate {
    pub tag: String,
    pub resources: Vec<String>,
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (tag, rest) = input.first(words)?;
    Ok(TagCreate { tag, resources: input.some(rest)?.to_vec() }.into())
}

impl Definition for TagCreate {
    fn title(&self) -> String {
        format!("Create the tag {}", self.tag)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("tag create").name("tag", &self.tag).some_names("resources", &self.resources)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        tag::create(env, &self.tag, &self.resources)
    }
}

/// Adds resources to a tag, or removes them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TagUpdate {
    pub tag: String,
    #[serde(default)]
    pub add: Vec<String>,
    #[serde(default)]
    pub remove: Vec<String>,
    /// The member before which the resources are added.
    pub before: Option<String>,
    /// The member after which the resources are added.
    pub after: Option<String>,
}

const KEYWORDS: [&str; 3] = ["add", "remove", "delete"];

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (tag, rest) = input.first(words)?;
    let sections = Sections::split(rest, &KEYWORDS);
    let mut lacks_ids = rest.is_empty();
    for keyword in KEYWORDS {
        let each = sections.each(keyword);
        if each.len() > 1 && !lacks_ids {
            return fail(format!("'{keyword}' cannot be used more than once"));
        }
        lacks_ids |= each.iter().any(Vec::is_empty);
    }
    if lacks_ids {
        input.note(Note::Hint("Specify at least one id for 'add' or 'remove' arguments.".into()));
    }
    if lacks_ids || !sections.first.is_empty() {
        return input.usage();
    }
    let (before, after) = (input.value("--before"), input.value("--after"));
    if before.is_some() && after.is_some() {
        return fail("Cannot specify both --before and --after");
    }
    let remove = [sections.flat("remove"), sections.flat("delete")].concat();
    Ok(TagUpdate { tag, add: sections.flat("add"), remove, before, after }.into())
}

impl Definition for TagUpdate {
    fn title(&self) -> String {
        format!("Change the tag {}", self.tag)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_change = !self.add.is_empty() || !self.remove.is_empty();
        let line = pcs("tag update").name("tag", &self.tag).reserving(&KEYWORDS);
        let line = line.require(is_change, "add", "Name a resource to add or to remove.");
        let line = line.list("add", "add", &self.add).list("remove", "remove", &self.remove);
        position::flags(line, &self.before, &self.after)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        tag::update(
            env,
            &self.tag,
            &self.add,
            &self.remove,
            &position::of(&self.before, &self.after),
        )
    }
}

/// Deletes tags.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TagDelete {
    pub tag: Names,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(TagDelete { tag: input.some(words)?.into() }.into())
}

impl Definition for TagDelete {
    fn title(&self) -> String {
        format!("Delete {}", title::the("tag", &self.tag))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("tag delete").some_names("tag", &self.tag)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        tag::remove(env, &self.tag)
    }
}
