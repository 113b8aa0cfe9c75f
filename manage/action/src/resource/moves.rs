//! The actions that move resources, and undo such moves.

use pcs::resource::{ban, relocate};

use super::kind::is_fence_device;
use crate::ConstraintDelete;
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "move", parse_move, "<id> [<node>] [--promoted] [--strict] [--wait[=<n>]]", "Move a resource with a temporary constraint").also("--autodelete --plan").hinted(),
    command("resource", "move-with-constraint", parse_kept_move, LASTING, "Move a resource with a constraint that stays").also("-f"),
    command("resource", "ban", parse_ban, LASTING, "Keep a resource off a node").also("-f"),
    command("resource", "clear", parse_clear, "<id> [<node>] [--promoted] [--expired] [--wait[=<n>]]", "Remove the constraints of move-with-constraint and ban").also("-f"),
    command("resource", "relocate run", parse_relocate, "[<id>...]", "Move resources to where they would be without stickiness").also("--plan --wait"),
    command("resource", "relocate clear", parse_relocation_clear, "", "Remove the constraints that an interrupted 'relocate run' has left").also("-f"),
];

const LASTING: &str = "<id> [<node>] [lifetime=<time>] [--promoted] [--wait[=<n>]]";

/// Parses `ID [NODE] [lifetime=TIME]`.
fn parse_words(input: &Input<'_>, words: &[String], verb: &str) -> Parsed<ResourceBan> {
    let Some((id, rest)) = words.split_first() else {
        return fail(format!("must specify a resource to {verb}"));
    };
    let mut parsed = ResourceBan {
        resource: id.clone(),
        promoted: input.has("--promoted"),
        ..Default::default()
    };
    for word in rest {
        match word.split_once('=') {
            Some(("lifetime", lifetime)) => parsed.lifetime = Some(lifetime.to_owned()),
            Some(("node", node)) => parsed.node = Some(node.to_owned()),
            _ if parsed.node.is_none() => parsed.node = Some(word.clone()),
            _ => return input.usage(),
        }
    }
    Ok(parsed)
}

fn line(verb: &str, resource: &str, node: &Option<String>, promoted: bool) -> CommandLine {
    pcs(&format!("resource {verb}"))
        .name("resource", resource)
        .names("node", node)
        .flag("--promoted", promoted)
}

/// Moves a resource. The constraint that moves it is removed again, unless `keep` is set.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceMove {
    pub resource: String,
    pub node: Option<String>,
    #[serde(default)]
    pub promoted: bool,
    #[serde(default)]
    pub keep: bool,
    /// The time after which a kept constraint expires, such as `PT1H`.
    pub lifetime: Option<String>,
}

fn parse_move(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let ResourceBan { resource, node, promoted, lifetime } = parse_words(input, words, "move")?;
    if lifetime.is_some() {
        return fail(
            "'pcs resource move' removes its constraint, so it has no 'lifetime'; use 'pcs resource move-with-constraint'",
        );
    }
    Ok(ResourceMove { resource, node, promoted, keep: false, lifetime }.into())
}

fn parse_kept_move(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let ResourceBan { resource, node, promoted, lifetime } = parse_words(input, words, "move")?;
    Ok(ResourceMove { resource, node, promoted, keep: true, lifetime }.into())
}

impl Definition for ResourceMove {
    fn title(&self) -> String {
        let resource = &self.resource;
        match (&self.node, self.promoted) {
            (Some(node), false) => format!("Move {resource} to {node}"),
            (Some(node), true) => format!("Promote {resource} on {node}"),
            (None, false) => format!("Move {resource}"),
            (None, true) => format!("Promote {resource} on another node"),
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        let verb = if self.keep { "move-with-constraint" } else { "move" };
        line(verb, &self.resource, &self.node, self.promoted)
            .require(self.keep || self.lifetime.is_none(), "lifetime", "A lifetime needs 'keep'.")
            .each("lifetime", &self.lifetime)
    }
}

/// Keeps a resource off a node.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceBan {
    pub resource: String,
    pub node: Option<String>,
    #[serde(default)]
    pub promoted: bool,
    /// The time after which the ban expires, such as `PT1H`.
    pub lifetime: Option<String>,
}

fn parse_ban(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse_words(input, words, "ban").map(Action::from)
}

impl Definition for ResourceBan {
    fn title(&self) -> String {
        let role = if self.promoted { "the promoted role of " } else { "" };
        format!("Keep {role}{} off {}", self.resource, self.node.as_deref().unwrap_or("its node"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        line("ban", &self.resource, &self.node, self.promoted).each("lifetime", &self.lifetime)
    }
}

/// Removes the constraints that a move or a ban has created.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceClear {
    pub resource: String,
    pub node: Option<String>,
    /// `true` to remove only the constraints of the promoted role.
    #[serde(default)]
    pub promoted: bool,
    /// `true` to remove only the constraints whose lifetime is over.
    #[serde(default)]
    pub expired: bool,
}

fn parse_clear(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let ResourceBan { resource, node, promoted, lifetime: None } =
        parse_words(input, words, "clear")?
    else {
        return input.usage();
    };
    Ok(ResourceClear { resource, node, promoted, expired: input.has("--expired") }.into())
}

impl Definition for ResourceClear {
    fn title(&self) -> String {
        format!("Undo the moves and bans of {}{}", self.resource, title::on(self.node.as_ref()))
    }

    /// Deletes the constraints of a fence device directly, because `pcs resource clear` refuses it.
    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        let selected = pcs::constraint::all(cib).filter(|one| {
            one.get("rsc") == Some(&self.resource)
                && self.node.as_deref().is_none_or(|node| ban::node_of(one) == Some(node))
        });
        let is_of_move = |id: &&str| id.starts_with("cli-ban-") || id.starts_with("cli-prefer-");
        let deletions = selected
            .filter_map(Element::id)
            .filter(is_of_move)
            .map(|id| ConstraintDelete { id: id.into() }.into());
        (is_fence_device(cib, &self.resource) && !self.promoted && !self.expired)
            .then(|| deletions.collect())
    }

    fn print(&self, _: &Element) -> CommandLine {
        line("clear", &self.resource, &self.node, self.promoted).flag("--expired", self.expired)
    }
}

/// Moves resources to the nodes that they would prefer without stickiness.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceRelocate {
    /// The resources to move, or all if the list is empty.
    pub resources: Vec<String>,
}

fn parse_relocate(_: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(ResourceRelocate { resources: words.to_vec() }.into())
}

impl Definition for ResourceRelocate {
    fn title(&self) -> String {
        format!("Move {} to the preferred nodes", names(&self.resources, "resources"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource relocate run").names("resources", &self.resources)
    }
}

/// Removes the constraints that an interrupted relocation has left.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RelocationClear {}

fn parse_relocation_clear(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[]| RelocationClear {}.into())
}

impl Definition for RelocationClear {
    fn title(&self) -> String {
        "Remove the constraints of a relocation".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource relocate clear")
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        relocate::clear(&mut env.cib);
        Ok(())
    }
}
