//! The actions that create constraints with sets of resources.

use pcs::constraint::set::SetArguments;
use pcs::constraint::{colocation, order, ticket};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("constraint", "order set", parse_order, SETS, "Order sets of resources").also("-f --force"),
    command("constraint", "colocation set", parse_colocation, SETS, "Make sets of resources run together").also("-f --force"),
    command("constraint", "ticket set", parse_ticket, "<resource>... [options] [set <resource>... [options]]... setoptions ticket=<ticket> [options]", "Let sets of resources run only on the site that holds a ticket").also("-f --force"),
];

const SETS: &str =
    "<resource>... [options] [set <resource>... [options]]... [setoptions [options]]";

/// One set of a constraint.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceSet {
    pub resources: Vec<String>,
    /// Options such as `sequential`.
    #[serde(default)]
    pub options: Options,
}

/// Parses `A B [options] set C … [setoptions …]`.
fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<(Vec<ResourceSet>, Options)> {
    let (words, options) = match *words.split(|word| word == "setoptions").collect::<Vec<_>>() {
        [words] => (words, Options::default()),
        [words, options] => (words, words::options(options)?),
        _ => return fail("Keyword 'setoptions' may be mentioned at most once"),
    };
    let set = |part: &[String]| {
        let (names, options) =
            part.split_at(part.iter().take_while(|word| !word.contains('=')).count());
        Ok(ResourceSet {
            resources: input.some(names)?.to_vec(),
            options: input.modern_options(options)?,
        })
    };
    Ok((words.split(|word| word == "set").map(set).collect::<Parsed<_>>()?, options))
}

fn line(kind: &str, sets: &[ResourceSet], options: &Options) -> CommandLine {
    let line = pcs(&format!("constraint {kind}")).require(
        !sets.is_empty(),
        "sets",
        "At least one set is required.",
    );
    let line = sets.iter().fold(line.reserving(&["set", "setoptions"]), |line, set| {
        line.keyword("set").some_names("sets", &set.resources).pairs(&set.options)
    });
    line.section("setoptions", options)
}

fn arguments(sets: &[ResourceSet]) -> Vec<SetArguments> {
    sets.iter()
        .map(|set| SetArguments { resources: set.resources.clone(), options: set.options.modern() })
        .collect()
}

/// Makes sets of resources start one after another.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderSet {
    pub sets: Vec<ResourceSet>,
    /// The options of the constraint, such as `kind`.
    #[serde(default)]
    pub options: Options,
}

fn parse_order(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse(input, words).map(|(sets, options)| OrderSet { sets, options }.into())
}

impl Definition for OrderSet {
    fn title(&self) -> String {
        "Order sets of resources".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        line("order", &self.sets, &self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        order::add_sets(env, &arguments(&self.sets), &self.options, force)
    }
}

/// Makes sets of resources run together.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ColocationSet {
    pub sets: Vec<ResourceSet>,
    /// A shorthand for the option `score`.
    pub score: Option<String>,
    /// The options of the constraint, such as `id`.
    #[serde(default)]
    pub options: Options,
}

fn parse_colocation(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse(input, words).map(|(sets, options)| ColocationSet { sets, score: None, options }.into())
}

impl Definition for ColocationSet {
    fn title(&self) -> String {
        "Colocate sets of resources".to_owned()
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        let options = self.options.or_first("score", Some(self.score.as_ref()?));
        Some(vec![Self { score: None, options, ..self.clone() }.into()])
    }

    fn print(&self, _: &Element) -> CommandLine {
        line("colocation", &self.sets, &self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let options = self.options.or_first("score", self.score.as_ref());
        colocation::add_sets(env, &arguments(&self.sets), &options, force)
    }
}

/// Lets sets of resources run only on the site that holds a ticket.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TicketSet {
    pub sets: Vec<ResourceSet>,
    /// The options of the constraint, of which `ticket` is required.
    pub options: Options,
}

fn parse_ticket(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse(input, words).map(|(sets, options)| TicketSet { sets, options }.into())
}

impl Definition for TicketSet {
    fn title(&self) -> String {
        "Make sets of resources depend on a ticket".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        line("ticket", &self.sets, &self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        ticket::add_sets(env, &arguments(&self.sets), &self.options, force)
    }
}
