//! The actions for constraints between two resources, or between a resource and a ticket.

use pcs::constraint::{self, colocation, order, ticket};

use super::location::STANDALONE_SCORE;
use crate::prelude::*;
use crate::syntax::Note;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("constraint", "order", parse_order, "[<action>] <resource> then [<action>] <resource> [options]", "Order the actions of two resources").also("-f --force").when(|words| words.first().is_some_and(|word| !ORDER_SUBCOMMANDS.contains(&word.as_str()))),
    command("constraint", "order delete|order remove", parse_order_delete, "<resource>...", "Remove resources from all order constraints").also("-f"),
    command("constraint", "colocation add", parse_colocation, "[<role>] <resource> with [<role>] <resource> [score=<score>] [options]", "Make a resource run on the node of another").also("-f --force"),
    command("constraint", "colocation delete|colocation remove", parse_colocation_delete, "<resource> <resource>", "Delete the colocation of two resources").also("-f"),
    command("constraint", "ticket add", parse_ticket, "<ticket> [<role>] <resource> [options]", "Let a resource run only on the site that holds a ticket").also("-f --force"),
    command("constraint", "ticket delete|ticket remove", parse_ticket_delete, "<ticket> <resource>", "Delete the dependency of a resource on a ticket").also("-f"),
];

/// The actions that an order constraint accepts.
const ACTIONS: [&str; 4] = ["start", "stop", "promote", "demote"];

/// The subcommands of `pcs constraint order`, which stand where a resource could.
const ORDER_SUBCOMMANDS: [&str; 6] = ["config", "show", "list", "set", "delete", "remove"];

/// Parses `[ACTION|ROLE] RESOURCE`. Returns `None` unless there are one or two words.
fn qualified_resource(words: &[String]) -> Option<(Option<String>, String)> {
    match words {
        [id] => Some((None, id.clone())),
        [first, id] => Some((Some(first.clone()), id.clone())),
        _ => None,
    }
}

/// Splits the words at `then` or `with`, which must occur once.
fn split_at<'w>(
    input: &mut Input<'_>,
    words: &'w [String],
    keyword: &str,
    command: &str,
) -> Parsed<[&'w [String]; 2]> {
    let parts: Vec<_> = words.split(|word| word == keyword).collect();
    if parts.len() > 2 {
        input.note(Note::Error(format!("Multiple '{keyword}'s cannot be specified.")));
        input.note(Note::Hint(format!(
            "Use the 'pcs constraint {command} set' command if you want to create a constraint for more than two resources."
        )));
    }
    parts.try_into().or_else(|_| input.usage())
}

/// Normalizes a role name, and warns if it is a deprecated one.
fn parse_role(input: &mut Input<'_>, role: Option<String>) -> Option<String> {
    let text = role?;
    let (today, is_old) = constraint::role(&text);
    if is_old {
        input.deprecated(format!("the role '{text}' is called '{today}' now"));
    }
    Some(today)
}

fn modern_role(role: &Option<String>) -> Option<String> {
    role.as_ref().map(|role| constraint::role(role).0)
}

/// Makes an action of `first` precede an action of `then`. The default action is `start`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Order {
    pub first: String,
    pub then: String,
    pub first_action: Option<String>,
    pub then_action: Option<String>,
    #[serde(default)]
    pub options: Options,
}

fn parse_order(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let is_action = |word: &String| ACTIONS.contains(&word.as_str());
    let [before, behind] = split_at(input, words, "then", "order")?;
    let Some((first_action, first)) =
        qualified_resource(before).filter(|side| side.0.iter().all(is_action))
    else {
        return input.usage();
    };
    let then_action = behind.first().filter(|word| is_action(word)).cloned();
    let (then, options) = input.first(&behind[usize::from(then_action.is_some())..])?;
    let action = Order { first, then, first_action, then_action, options: Options::default() };
    let options = words::options(options);
    // Report a misspelt action as an unknown resource, not as an option without a value.
    if options.is_err()
        && let Some(cib) = input.configuration()
    {
        let [first, then] = action.sides();
        order::check(&cib, &first, &then, input.has("--force"))?;
    }
    Ok(Order { options: options?, ..action }.into())
}

impl Order {
    fn sides(&self) -> [order::Side; 2] {
        let sides = [(&self.first, &self.first_action), (&self.then, &self.then_action)];
        sides.map(|(resource, action)| order::Side {
            action: action.clone(),
            resource: resource.clone(),
        })
    }
}

/// Appends `[ACTION] RESOURCE`. Without an action, the resource must not be one of `keywords`.
fn with_side(
    line: CommandLine,
    field: &str,
    side: &order::Side,
    keywords: &'static [&'static str],
) -> CommandLine {
    let line = match side.action.as_deref() {
        None => line.reserving(keywords),
        Some(action) => {
            let message = "Use start, stop, promote or demote.";
            let line = line.require(ACTIONS.contains(&action), &format!("{field}_action"), message);
            line.keyword(action).reserving(&["then"])
        }
    };
    line.name(field, &side.resource)
}

impl Definition for Order {
    fn title(&self) -> String {
        let is_start = self.first_action.iter().chain(&self.then_action).all(|one| one == "start");
        format!("{} {} before {}", if is_start { "Start" } else { "Order" }, self.first, self.then)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let [first, then] = self.sides();
        let subcommands = &["then", "config", "show", "list", "set", "delete", "remove"];
        let line = with_side(pcs("constraint order"), "first", &first, subcommands).keyword("then");
        with_side(line, "then", &then, &["then", "start", "stop", "promote", "demote"])
            .pairs(&self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let [first, then] = self.sides();
        order::add(env, &first, &then, &self.options, force)
    }
}

/// Removes resources from all order constraints.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderDelete {
    pub resources: Vec<String>,
}

fn parse_order_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(OrderDelete { resources: input.some(words)?.to_vec() }.into())
}

impl Definition for OrderDelete {
    fn title(&self) -> String {
        format!("Delete the orders of {}", names(&self.resources, "resources"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("constraint order delete").some_names("resources", &self.resources)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        order::remove(env, &self.resources)
    }
}

/// Makes `resource` run on the node of `with`, or avoid it if the score is negative.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Colocation {
    pub resource: String,
    pub with: String,
    /// A shorthand for the option `score`.
    pub score: Option<String>,
    pub role: Option<String>,
    pub with_role: Option<String>,
    #[serde(default)]
    pub options: Options,
}

fn parse_colocation(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [before, behind] = split_at(input, words, "with", "colocation")?;
    let Some((role, resource)) = qualified_resource(before) else { return input.usage() };
    // The first word after `with` is a role, unless the second is a score or an option.
    let has_role =
        behind.get(1).is_some_and(|word| !word.contains('=') && !pcs::options::is_score(word));
    let with_role = has_role.then(|| behind[0].clone());
    let (with, rest) = input.first(&behind[usize::from(has_role)..])?;
    for role in [&role, &with_role].into_iter().filter_map(modern_role) {
        colocation::check_role(&role)?;
    }
    let (score, options) = words::optional_name(rest);
    if score.is_some() {
        input.deprecated(STANDALONE_SCORE);
    }
    let options = words::options(options)?;
    let (role, with_role) = (parse_role(input, role), parse_role(input, with_role));
    Ok(Colocation { resource, with, score, role, with_role, options }.into())
}

impl Definition for Colocation {
    fn title(&self) -> String {
        let is_apart = self
            .options
            .get("score")
            .or(self.score.as_deref())
            .is_some_and(|score| score.starts_with('-'));
        format!(
            "Keep {} {} {}",
            self.resource,
            if is_apart { "apart from" } else { "with" },
            self.with
        )
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        let options = self.options.or_first("score", Some(self.score.as_ref()?));
        Some(vec![Self { score: None, options, ..self.clone() }.into()])
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("constraint colocation add").reserving(&["with"]);
        let line = line.names("role", &self.role).name("resource", &self.resource).keyword("with");
        // After a role, `pcs` would read a resource with the name of a score as that score.
        let is_clear = self.with_role.is_none() || !pcs::options::is_score(&self.with);
        let line = line.require_clear(
            is_clear,
            ("with", &self.with),
            "This name would be read as a score.",
        );
        line.names("with_role", &self.with_role).name("with", &self.with).pairs(&self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let dependent =
            colocation::Side { role: modern_role(&self.role), resource: self.resource.clone() };
        let with =
            colocation::Side { role: modern_role(&self.with_role), resource: self.with.clone() };
        colocation::add(env, &dependent, &with, self.score.as_deref(), &self.options, force)
    }
}

/// Deletes the colocation of `resource` with `with`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ColocationDelete {
    pub resource: String,
    pub with: String,
}

fn parse_colocation_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[resource, with]| ColocationDelete { resource, with }.into())
}

impl Definition for ColocationDelete {
    fn title(&self) -> String {
        format!("Delete the colocation of {} with {}", self.resource, self.with)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("constraint colocation delete")
            .name("resource", &self.resource)
            .name("with", &self.with)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        colocation::remove(env, &self.resource, &self.with)
    }
}

/// Lets a resource run only on the site that holds a ticket.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TicketDependency {
    pub ticket: String,
    pub resource: String,
    pub role: Option<String>,
    /// Options such as `loss-policy`.
    #[serde(default)]
    pub options: Options,
}

fn parse_ticket(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [ticket, rest @ ..] = words else { return fail("Ticket not specified") };
    let (names, options) =
        rest.split_at(rest.iter().take_while(|word| !word.contains('=')).count());
    let Some((role, resource)) = qualified_resource(names) else {
        return fail(format!("invalid resource specification: '{}'", names.join(" ")));
    };
    let options = words::options(options)?;
    Ok(TicketDependency {
        ticket: ticket.clone(),
        resource,
        role: parse_role(input, role),
        options,
    }
    .into())
}

impl Definition for TicketDependency {
    fn title(&self) -> String {
        format!("Make {} depend on the ticket {}", self.resource, self.ticket)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line =
            pcs("constraint ticket add").name("ticket", &self.ticket).names("role", &self.role);
        line.name("resource", &self.resource).pairs(&self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        ticket::add(
            env,
            &self.ticket,
            modern_role(&self.role).as_deref(),
            &self.resource,
            &self.options,
            force,
        )
    }
}

/// Deletes the dependency of a resource on a ticket.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TicketDependencyDelete {
    pub ticket: String,
    pub resource: String,
}

fn parse_ticket_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input
        .exactly(words)
        .map(|[ticket, resource]| TicketDependencyDelete { ticket, resource }.into())
}

impl Definition for TicketDependencyDelete {
    fn title(&self) -> String {
        format!("Let {} run without the ticket {}", self.resource, self.ticket)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("constraint ticket delete")
            .name("ticket", &self.ticket)
            .name("resource", &self.resource)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        ticket::remove(env, &self.ticket, &self.resource)
    }
}
