//! The actions that create and delete location constraints.

use pcs::constraint::location::{self, RuleOptions, Subject};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("constraint", "location", parse_scores, "<resource> prefers <node>[=<score>]...", "Make a resource prefer nodes").also("-f --force").when(|words| has_verb(words, "prefers")),
    command("constraint", "location", parse_scores, "<resource> avoids <node>[=<score>]...", "Make a resource avoid nodes").also("-f --force").when(|words| has_verb(words, "avoids")),
    command("constraint", "location", parse_rule, "<resource> rule [id=] [role=] [score=] <expression>", "Give a resource a score on the nodes that match a rule").also("-f --force").when(|words| has_verb(words, "rule")),
    command("constraint", "location add", parse_add, "<id> <resource> <node> <score> [resource-discovery=<option>] [--force]", "Add a location constraint with an id").also("-f"),
    command("constraint", "location delete|location remove", parse_delete, "<constraint id>...", "Delete location constraints").also("-f").deprecated("This command is deprecated and will be removed. Please use 'pcs constraint delete' or 'pcs constraint remove' instead."),
];

/// The subcommands of `pcs constraint location`, which stand where a resource could.
const SUBCOMMANDS: [&str; 6] = ["config", "show", "list", "add", "delete", "remove"];

/// The options that can precede a rule.
const RULE_OPTIONS: [&str; 6] =
    ["constraint-id", "id", "resource-discovery", "role", "score", "score-attribute"];

pub(super) const STANDALONE_SCORE: &str = "Specifying score as a standalone value is deprecated and might be removed in a future release, use score=value instead";

/// Joins the words of a rule. Warns if there are several, because that syntax is deprecated.
pub(crate) fn join_rule(input: &mut Input<'_>, words: &[String]) -> String {
    if words.len() > 1 {
        input.deprecated("Specifying a rule as multiple arguments is deprecated and might be removed in a future release, specify the rule as a single string instead");
    }
    words.join(" ")
}

fn has_verb(words: &[String], verb: &str) -> bool {
    matches!(words, [resource, word, ..] if word == verb && !SUBCOMMANDS.contains(&resource.as_str()))
}

/// Parses a resource or a pattern: `vip`, `%vip`, `resource%vip`, `regexp%v.*`.
pub fn parse_subject(text: &str) -> Parsed<Subject> {
    let (resource, is_pattern) = parse_resource(text)?;
    Ok(subject(&resource, is_pattern))
}

fn parse_resource(text: &str) -> Parsed<(String, bool)> {
    match text.split_once('%') {
        None => Ok((text.to_owned(), false)),
        Some((kind @ ("" | "resource" | "regexp"), name)) => {
            Ok((name.to_owned(), kind == "regexp"))
        }
        Some((kind, _)) => {
            fail(format!("'{kind}' is not an allowed type for '{text}', use regexp, resource"))
        }
    }
}

fn subject(resource: &str, is_pattern: bool) -> Subject {
    if is_pattern {
        Subject::Pattern(resource.to_owned())
    } else {
        Subject::Resource(resource.to_owned())
    }
}

fn with_resource(line: CommandLine, resource: &str, is_pattern: bool) -> CommandLine {
    if is_pattern {
        return line.text("resource", &format!("regexp%{resource}"));
    }
    let is_syntax = SUBCOMMANDS.contains(&resource) || resource.contains('%');
    line.name("resource", &format!("{}{resource}", if is_syntax { "resource%" } else { "" }))
}

/// Makes a resource prefer a node, or avoid it if the score is negative.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Location {
    pub resource: String,
    /// `true` if `resource` is a regular expression for the ids of resources.
    #[serde(default)]
    pub is_pattern: bool,
    pub node: String,
    pub score: String,
    /// The id of the constraint. It is generated if it is missing.
    pub id: Option<String>,
    /// Further options, such as `resource-discovery`. They need an id.
    #[serde(default)]
    pub options: Options,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [id, resource, node, score, rest @ ..] = words else { return input.usage() };
    let (resource, is_pattern) = parse_resource(resource)?;
    let (score, options) = if score.contains('=') {
        ("INFINITY", &words[3..])
    } else {
        input.deprecated(STANDALONE_SCORE);
        (score.as_str(), rest)
    };
    let mut options = words::options(options)?;
    pcs::constraint::check_not_empty(&options)?;
    let score = options.take("score").unwrap_or(score.to_owned());
    Ok(Location { resource, is_pattern, node: node.clone(), score, id: Some(id.clone()), options }
        .into())
}

impl Location {
    fn as_scores(&self) -> LocationScores {
        let (avoid, score) =
            self.score.strip_prefix('-').map_or((false, &*self.score), |rest| (true, rest));
        let scores = [(&self.node, score)].into();
        LocationScores {
            resource: self.resource.clone(),
            is_pattern: self.is_pattern,
            scores,
            avoid,
        }
    }
}

impl Definition for Location {
    fn title(&self) -> String {
        self.as_scores().title()
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        (self.id.is_none() && self.options.is_empty()).then(|| vec![self.as_scores().into()])
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_whole = self.id.is_some() || self.options.is_empty();
        let line = pcs("constraint location add").require(is_whole, "id", "Options need an id.");
        let line = with_resource(line.names("id", &self.id), &self.resource, self.is_pattern);
        line.name("node", &self.node)
            .pair("score", &self.score)
            .pairs_except(&["score"], &self.options)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let Some(id) = &self.id else { return self.as_scores().edit(env, force) };
        pcs::constraint::check_not_empty(&self.options)?;
        let subject = subject(&self.resource, self.is_pattern);
        location::add(env, id, &subject, &self.node, &self.score, &self.options, force)
    }
}

/// Makes a resource prefer or avoid several nodes, with one constraint for each.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationScores {
    pub resource: String,
    /// `true` if `resource` is a regular expression for the ids of resources.
    #[serde(default)]
    pub is_pattern: bool,
    /// The score for each node.
    pub scores: Options,
    /// `true` to negate the scores.
    #[serde(default)]
    pub avoid: bool,
}

fn parse_scores(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let nodes = input.some(&words[2..])?;
    let (resource, is_pattern) = parse_resource(&words[0])?;
    let scores =
        nodes.iter().map(|word| word.split_once('=').unwrap_or((word, "INFINITY"))).collect();
    Ok(LocationScores { resource, is_pattern, scores, avoid: words[1] == "avoids" }.into())
}

impl Definition for LocationScores {
    fn title(&self) -> String {
        let verb = if self.avoid { "avoid" } else { "prefer" };
        format!(
            "Make {} {verb} {}",
            self.resource,
            names(self.scores.iter().map(|(node, _)| node), "nodes")
        )
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = with_resource(pcs("constraint location"), &self.resource, self.is_pattern);
        let line = line.keyword(if self.avoid { "avoids" } else { "prefers" });
        let line =
            line.require(!self.scores.is_empty(), "scores", "At least one node is required.");
        self.scores.iter().fold(line, |line, (node, score)| {
            match self.avoid && score == "INFINITY" {
                true => line.name("node", node),
                false => line.check_name("node", node).text("score", &format!("{node}={score}")),
            }
        })
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        location::prefer(
            env,
            &subject(&self.resource, self.is_pattern),
            &self.scores,
            self.avoid,
            force,
        )
    }
}

/// Gives a resource a score on the nodes that match a rule in the syntax of `pcs`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationRule {
    pub resource: String,
    /// `true` if `resource` is a regular expression for the ids of resources.
    #[serde(default)]
    pub is_pattern: bool,
    pub rule: String,
    /// A shorthand for the option `score`.
    pub score: Option<String>,
    /// `constraint-id`, `id`, `resource-discovery`, `role`, `score` and `score-attribute`.
    #[serde(default)]
    pub options: Options,
}

fn parse_rule(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let rest = input.some(&words[2..])?;
    let (resource, is_pattern) = parse_resource(&words[0])?;
    let options = rest
        .iter()
        .map_while(|word| word.split_once('=').filter(|(name, _)| RULE_OPTIONS.contains(name)));
    let options = input.modernise(options.collect());
    let rule = join_rule(input, &rest[options.len()..]);
    Ok(LocationRule { resource, is_pattern, rule, score: None, options }.into())
}

impl Definition for LocationRule {
    fn title(&self) -> String {
        format!("Place {} by a rule", self.resource)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        let options = self.options.or_first("score", Some(self.score.as_ref()?));
        Some(vec![Self { score: None, options, ..self.clone() }.into()])
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = with_resource(pcs("constraint location"), &self.resource, self.is_pattern)
            .keyword("rule");
        let line = self.options.iter().fold(line, |line, (name, value)| {
            let message = format_args!("'{name}' is not an option of a rule.");
            line.require(RULE_OPTIONS.contains(&name.as_str()), name, message).pair(name, value)
        });
        let is_option =
            self.rule.split_once('=').is_some_and(|(name, _)| RULE_OPTIONS.contains(&name));
        line.require(!is_option, "rule", "A rule cannot begin with an option.")
            .text("rule", &self.rule)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let mut typed = RuleOptions::default();
        for (name, value) in self.options.or_first("score", self.score.as_ref()).modern() {
            match name.as_str() {
                "constraint-id" => typed.constraint_id = Some(value),
                "id" => typed.rule_id = Some(value),
                _ => typed.options.push((name, value)),
            }
        }
        location::add_with_rule(
            env,
            &subject(&self.resource, self.is_pattern),
            &typed,
            &self.rule,
            force,
        )
    }
}

/// Deletes the location constraints with these ids.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationDelete {
    pub id: Names,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(LocationDelete { id: input.some(words)?.into() }.into())
}

impl Definition for LocationDelete {
    fn title(&self) -> String {
        format!("Delete {}", title::the("constraint", &self.id))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("constraint location delete").some_names("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        location::remove(env, &self.id)
    }
}
