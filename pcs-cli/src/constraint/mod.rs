//! `pcs constraint`.

pub(crate) mod commands;
pub(crate) mod text;

use pcs::constraint::location::{self, RuleOptions, Subject};
use pcs::constraint::set::SetArguments;
use pcs::constraint::view::Constraints;
use pcs::constraint::{self, colocation, order, ticket};

use self::text::ConstraintKind;
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::words::{self, Pairs};

const USAGE: Failure = Failure::Usage { area: "constraint", command: "" };

/// Runs `pcs constraint …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    context.terse = true;
    match command {
        "location" => run_location(context, rest),
        "order" => run_order(context, rest),
        "colocation" => run_colocation(context, rest),
        "ticket" => run_ticket(context, rest),
        "delete" | "remove" => {
            context.supports(&["-f"])?;
            if rest.is_empty() {
                return Err(USAGE);
            }
            words::reject_duplicates(rest)?;
            context.change(|env| constraint::delete(env, rest))
        }
        "config" => config(context, rest, ConstraintKind::All),
        "show" | "list" => {
            run_deprecated_show(context, command, "constraint", rest, ConstraintKind::All)
        }
        "ref" => references(context, rest),
        "rule" => fail("This command has been removed. See 'man pcs' -> Changes in pcs-0.12."),
        _ => Err(USAGE),
    }
}

/// Runs `config` for the deprecated spellings `show` and `list`, with a warning.
fn run_deprecated_show(
    context: &mut Context,
    word: &str,
    area: &str,
    rest: &[String],
    part: ConstraintKind,
) -> Cli {
    context.deprecated(&format!(
        "'pcs {area} {word}' is now 'pcs {area} config'; the old spelling still works"
    ));
    config(context, rest, part)
}

fn config(context: &mut Context, words: &[String], part: ConstraintKind) -> Cli {
    // Accept `--all` only if location constraints are listed. It shows expired constraints, and no
    // other kind can expire.
    let with_rules = matches!(part, ConstraintKind::All | ConstraintKind::Location);
    let supported = ["-f", "--full", "--output-format", "--all"];
    context.supports(&supported[..if with_rules { 4 } else { 3 }])?;
    if !words.is_empty() {
        return Err(USAGE);
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    if context.has("--full") && format == "json" {
        return fail(format!("Option '--full' is not compatible with '{format}' output format."));
    }
    let all = text::only(constraints_in_effect(context)?, part);
    let full = context.has("--full");
    match format.as_str() {
        "json" => context.print(&crate::json::pretty(&all)),
        "cmd" => {
            let commands = commands::commands(&all);
            for warning in &commands.warnings {
                context.warn(warning);
            }
            context.print(&commands.lines.join(";\n"));
        }
        _ => context.print_lines(&text::text(&all, full)),
    }
    Ok(())
}

/// Reads the constraints. Expired ones are omitted unless `--all` is given.
fn constraints_in_effect(context: &mut Context) -> Cli<Constraints> {
    let mut all = Constraints::of(&context.configuration()?);
    all.evaluate(::status::clock::local_now());
    if !context.has("--all") {
        all.remove_expired();
    }
    Ok(all)
}

fn references(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    if words.is_empty() {
        return Err(USAGE);
    }
    let cib = context.configuration()?;
    let by_id = || -> std::collections::BTreeMap<&String, Vec<String>> {
        words.iter().map(|id| (id, constraint::references(&cib, id))).collect()
    };
    if context.as_json(|| serde_json::json!({ "constraints": by_id() }))? {
        return Ok(());
    }
    for id in words.iter().collect::<std::collections::BTreeSet<_>>() {
        context.print(&format!("Resource: {id}"));
        let found = constraint::references(&cib, id);
        if found.is_empty() {
            context.print("  No Matches");
        }
        for constraint in found {
            context.print(&format!("  {constraint}"));
        }
    }
    Ok(())
}

/// Reads a resource or a pattern: `vip`, `%vip`, `resource%vip`, `regexp%v.*`.
fn subject(text: &str) -> Cli<Subject> {
    match text.split_once('%') {
        None => Ok(Subject::Resource(text.to_owned())),
        Some(("" | "resource", id)) => Ok(Subject::Resource(id.to_owned())),
        Some(("regexp", pattern)) => Ok(Subject::Pattern(pattern.to_owned())),
        Some((kind, _)) => {
            fail(format!("'{kind}' is not an allowed type for '{text}', use regexp, resource"))
        }
    }
}

fn run_location(context: &mut Context, words: &[String]) -> Cli {
    match words {
        [] => config(context, &[], ConstraintKind::Location),
        [command, rest @ ..] if command == "config" => location_config(context, rest),
        [command, rest @ ..] if command == "show" || command == "list" => {
            context.deprecated(&format!(
                "'pcs constraint location {command}' is now 'pcs constraint location config'; the old spelling still works"
            ));
            location_config(context, rest)
        }
        [command, rest @ ..] if command == "add" => location_add(context, rest),
        [command, rest @ ..] if command == "delete" || command == "remove" => {
            context.deprecated("This command is deprecated and will be removed. Please use 'pcs constraint delete' or 'pcs constraint remove' instead.");
            context.supports(&["-f"])?;
            if rest.is_empty() {
                return Err(USAGE);
            }
            context.change(|env| location::remove(env, rest))
        }
        [id, verb, rest @ ..] if verb == "rule" => location_rule(context, id, rest),
        [id, verb, nodes @ ..] if verb == "prefers" || verb == "avoids" => {
            context.supports(&["--force", "-f"])?;
            if nodes.is_empty() {
                return Err(USAGE);
            }
            let subject = subject(id)?;
            let avoid = verb == "avoids";
            let scores: Pairs = nodes
                .iter()
                .map(|word| match word.split_once('=') {
                    Some((node, score)) => (node.to_owned(), score.to_owned()),
                    None => (word.clone(), "INFINITY".to_owned()),
                })
                .collect();
            let force = context.force();
            context.change(|env| location::prefer(env, &subject, &scores, avoid, force))
        }
        [id, _, _, ..] => {
            subject(id)?;
            Err(Failure::Usage { area: "constraint", command: "location add" })
        }
        _ => Err(Failure::Usage { area: "constraint", command: "location add" }),
    }
}

const STANDALONE_SCORE: &str = "Specifying score as a standalone value is deprecated and might be removed in a future release, use score=value instead";

fn location_add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "-f"])?;
    let [id, on, node, score, rest @ ..] = words else { return Err(USAGE) };
    let subject = subject(on)?;
    let (score, options) = if score.contains('=') {
        ("INFINITY", &words[3..])
    } else {
        context.deprecated(STANDALONE_SCORE);
        (score.as_str(), rest)
    };
    let mut options = words::pairs(options)?;
    context.with_reports(|_| constraint::check_not_empty(&options))?;
    let score = pcs::nvset::get(&options, "score").unwrap_or(score).to_owned();
    options.retain(|(name, _)| name != "score");
    let force = context.force();
    context.change(|env| location::add(env, id, &subject, node, &score, &options, force))
}

fn location_rule(context: &mut Context, id: &str, words: &[String]) -> Cli {
    context.supports(&["--force", "-f"])?;
    const OPTIONS: [&str; 6] =
        ["constraint-id", "id", "resource-discovery", "role", "score", "score-attribute"];
    if words.is_empty() {
        return Err(USAGE);
    }
    let subject = subject(id)?;
    let mut typed = RuleOptions::default();
    let mut rest = words;
    while let Some((word, more)) = rest.split_first() {
        let Some((name, value)) = word.split_once('=').filter(|(n, _)| OPTIONS.contains(n)) else {
            break;
        };
        match name {
            "constraint-id" => typed.constraint_id = Some(value.to_owned()),
            "id" => typed.rule_id = Some(value.to_owned()),
            _ => typed.options.push((name.to_owned(), value.to_owned())),
        }
        rest = more;
    }
    words::modernise(&mut typed.options);
    if rest.len() > 1 {
        context.deprecated("Specifying a rule as multiple arguments is deprecated and might be removed in a future release, specify the rule as a single string instead");
    }
    let text = rest.join(" ");
    let force = context.force();
    context.change(|env| location::add_with_rule(env, &subject, &typed, &text, force))
}

fn location_config(context: &mut Context, words: &[String]) -> Cli {
    let Some((group, filter)) = words.split_first() else {
        return config(context, &[], ConstraintKind::Location);
    };
    context.supports(&["-f", "--all", "--full", "--output-format"])?;
    if group != "nodes" && group != "resources" {
        return fail(format!("Unknown keyword '{group}'. Allowed keywords: 'nodes', 'resources'"));
    }
    if context.output_format(&["cmd", "json", "text"])? != "text" {
        return fail(
            "Output formats other than 'text' are not supported together with grouping and filtering by nodes or resources",
        );
    }
    let all = constraints_in_effect(context)?;
    let full = context.has("--full");
    let lines = if group == "nodes" {
        if filter.is_empty() && all.location.iter().any(|c| !c.attributes.rules.is_empty()) {
            context.warn("Constraints with rules are not displayed.");
        }
        text::by_node(&all, filter, full)
    } else {
        let filter = filter.iter().map(|word| subject(word)).collect::<Cli<Vec<Subject>>>()?;
        text::by_resource(&all, &filter, full)
    };
    if !lines.is_empty() {
        context.print("Location Constraints:");
        context.print_lines(&crate::text::indent(lines));
    }
    Ok(())
}

/// Parses `[ACTION|ROLE] RESOURCE`. Returns `None` unless there are one or two words.
fn qualified_resource(words: &[String]) -> Option<(Option<String>, &str)> {
    match words {
        [id] => Some((None, id)),
        [first, id] => Some((Some(first.clone()), id)),
        _ => None,
    }
}

fn run_order(context: &mut Context, words: &[String]) -> Cli {
    match words {
        [] => config(context, &[], ConstraintKind::Order),
        [command, rest @ ..] if command == "config" => config(context, rest, ConstraintKind::Order),
        [command, rest @ ..] if command == "show" || command == "list" => {
            run_deprecated_show(context, command, "constraint order", rest, ConstraintKind::Order)
        }
        [command, rest @ ..] if command == "set" => {
            context.supports(&["--force", "-f"])?;
            let (sets, options) = parse_sets(rest)?;
            let force = context.force();
            context.change(|env| order::add_sets(env, &sets, &options, force))
        }
        [command, rest @ ..] if command == "delete" || command == "remove" => {
            context.supports(&["-f"])?;
            if rest.is_empty() {
                return Err(USAGE);
            }
            context.change(|env| order::remove(env, rest))
        }
        _ => order_add(context, words),
    }
}

/// The actions that an order constraint accepts.
const ACTIONS: [&str; 4] = ["start", "stop", "promote", "demote"];

/// Rejects a second `then` or `with`, because more than two resources require a set constraint.
fn only_once(words: &[String], keyword: &str, command: &str) -> Cli {
    if words.iter().filter(|word| *word == keyword).count() < 2 {
        return Ok(());
    }
    print_error(&format!(
        "Error: Multiple '{keyword}'s cannot be specified.\nHint: Use the 'pcs constraint {command} set' command if you want to create a constraint for more than two resources."
    ));
    Err(USAGE)
}

fn order_add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "-f"])?;
    only_once(words, "then", "order")?;
    let then = words.iter().position(|word| word == "then").ok_or(USAGE)?;
    let behind = &words[then + 1..];
    let (first_action, first) = qualified_resource(&words[..then]).ok_or(USAGE)?;
    if first_action.as_ref().is_some_and(|action| !ACTIONS.contains(&action.as_str())) {
        return Err(USAGE);
    }
    // Treat the first word after `then` as the resource unless it is an action. The words after the
    // resource are options.
    let (then_action, second, options) = match behind {
        [action, second, options @ ..] if ACTIONS.contains(&action.as_str()) => {
            (Some(action.clone()), second, options)
        }
        [action] if ACTIONS.contains(&action.as_str()) => return Err(USAGE),
        [second, options @ ..] => (None, second, options),
        [] => return Err(USAGE),
    };
    let first = order::Side { action: first_action, resource: first.to_owned() };
    let second = order::Side { action: then_action, resource: second.clone() };
    let force = context.force();
    // Check the resources first, so that a misspelt action is reported as an unknown resource, not
    // as an option without a value.
    context.read(|env| order::check(env, &first, &second, force))?;
    let typed = words::pairs(options)?;
    context.change(|env| order::add(env, &first, &second, &typed, force))
}

fn run_colocation(context: &mut Context, words: &[String]) -> Cli {
    match words {
        [] => config(context, &[], ConstraintKind::Colocation),
        [command, rest @ ..] if command == "config" => {
            config(context, rest, ConstraintKind::Colocation)
        }
        [command, rest @ ..] if command == "show" || command == "list" => run_deprecated_show(
            context,
            command,
            "constraint colocation",
            rest,
            ConstraintKind::Colocation,
        ),
        [command, rest @ ..] if command == "add" => colocation_add(context, rest),
        [command, rest @ ..] if command == "set" => {
            context.supports(&["--force", "-f"])?;
            let (sets, options) = parse_sets(rest)?;
            let force = context.force();
            context.change(|env| colocation::add_sets(env, &sets, &options, force))
        }
        [command, rest @ ..] if command == "delete" || command == "remove" => {
            context.supports(&["-f"])?;
            let [who, with] = rest else { return Err(USAGE) };
            context.change(|env| colocation::remove(env, who, with))
        }
        _ => Err(USAGE),
    }
}

/// Normalizes a role name, and warns if it is a deprecated one.
fn role(context: &mut Context, role: Option<String>) -> Option<String> {
    let text = role?;
    let (today, old) = constraint::role(&text);
    if old {
        context.deprecated(&format!("the role '{text}' is called '{today}' now"));
    }
    Some(today)
}

fn colocation_add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "-f"])?;
    only_once(words, "with", "colocation")?;
    let with = words.iter().position(|word| word == "with").ok_or(USAGE)?;
    let behind = &words[with + 1..];
    let is_score = |word: &String| word.contains('=') || pcs::options::is_score(word);
    let (who_role, who) = qualified_resource(&words[..with]).ok_or(USAGE)?;
    // Treat the first two words after `with` as a role and a resource, unless the second is a score
    // or an option.
    let (with_role, other, mut rest) = match behind {
        [role, other, rest @ ..] if !is_score(other) => (Some(role.clone()), other, rest),
        [other, rest @ ..] => (None, other, rest),
        [] => return Err(USAGE),
    };
    for role in [&who_role, &with_role].into_iter().flatten() {
        context.with_reports(|_| colocation::check_role(&constraint::role(role).0))?;
    }
    let mut score = None;
    if let Some((first, more)) = rest.split_first()
        && !first.contains('=')
    {
        context.deprecated(STANDALONE_SCORE);
        score = Some(first.clone());
        rest = more;
    }
    let typed = words::pairs(rest)?;
    let who = colocation::Side { role: role(context, who_role), resource: who.to_owned() };
    let other = colocation::Side { role: role(context, with_role), resource: other.to_owned() };
    let force = context.force();
    context.change(|env| colocation::add(env, &who, &other, score.as_deref(), &typed, force))
}

/// Reads `A B [options] set C … [setoptions …]`.
fn parse_sets(words: &[String]) -> Cli<(Vec<SetArguments>, Pairs)> {
    let end = words.iter().position(|word| word == "setoptions").unwrap_or(words.len());
    let options = words.get(end + 1..).unwrap_or_default();
    if options.iter().any(|word| word == "setoptions") {
        return fail("Keyword 'setoptions' may be mentioned at most once");
    }
    let options = words::pairs(options)?;
    let mut sets = Vec::new();
    for part in words[..end].split(|word| word == "set") {
        let names = part.iter().position(|word| word.contains('=')).unwrap_or(part.len());
        if names == 0 {
            return Err(USAGE);
        }
        sets.push(SetArguments {
            resources: part[..names].to_vec(),
            options: words::modern_pairs(&part[names..])?,
        });
    }
    Ok((sets, options))
}

fn run_ticket(context: &mut Context, words: &[String]) -> Cli {
    match words {
        [] => config(context, &[], ConstraintKind::Ticket),
        [command, rest @ ..] if command == "config" => {
            config(context, rest, ConstraintKind::Ticket)
        }
        [command, rest @ ..] if command == "show" || command == "list" => {
            run_deprecated_show(context, command, "constraint ticket", rest, ConstraintKind::Ticket)
        }
        [command, rest @ ..] if command == "add" => {
            context.supports(&["--force", "-f"])?;
            let [ticket, rest @ ..] = rest else { return fail("Ticket not specified") };
            let end = rest.iter().position(|word| word.contains('=')).unwrap_or(rest.len());
            let Some((typed_role, resource)) = qualified_resource(&rest[..end]) else {
                let typed = rest[..end].join(" ");
                return fail(format!("invalid resource specification: '{typed}'"));
            };
            let options = words::pairs(&rest[end..])?;
            let role = role(context, typed_role);
            let resource = resource.to_owned();
            let force = context.force();
            context
                .change(|env| ticket::add(env, ticket, role.as_deref(), &resource, &options, force))
        }
        [command, rest @ ..] if command == "set" => {
            context.supports(&["--force", "-f"])?;
            let (sets, options) = parse_sets(rest)?;
            let force = context.force();
            context.change(|env| ticket::add_sets(env, &sets, &options, force))
        }
        [command, rest @ ..] if command == "delete" || command == "remove" => {
            context.supports(&["-f"])?;
            let [ticket, resource] = rest else { return Err(USAGE) };
            context.change(|env| ticket::remove(env, ticket, resource))
        }
        _ => Err(USAGE),
    }
}
