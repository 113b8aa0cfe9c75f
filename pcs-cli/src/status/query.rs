//! `pcs status query resource`: queries for scripts, which get the result as text and as the exit
//! status.

use admin::status::{Condition, Quantifier, StateQuery};
use cib::Element;
use pcs::resource;
use pcs::text::quoted;

use crate::context::{Cli, Context, Failure, fail};

/// The supported queries, each written as the command name under which its usage text is stored.
const QUERIES: [&str; 11] = [
    "query resource <resource-id> exists",
    "query resource <resource-id> get-index-in-group",
    "query resource <resource-id> get-members",
    "query resource <resource-id> get-nodes",
    "query resource <resource-id> get-type",
    "query resource <resource-id> is-in-bundle",
    "query resource <resource-id> is-in-clone",
    "query resource <resource-id> is-in-group",
    "query resource <resource-id> is-state",
    "query resource <resource-id> is-stonith",
    "query resource <resource-id> is-type",
];

/// Returns the usage error for a query. If the query is unknown, the usage covers all queries.
fn usage(question: &str) -> Failure {
    let asked = QUERIES.iter().find(|command| command.split(' ').next_back() == Some(question));
    let command = asked.copied().unwrap_or("query resource <resource-id> ");
    Failure::Usage { area: "status", command }
}

const STATES: [(&str, Condition); 22] = [
    ("active", Condition::Active),
    ("blocked", Condition::Blocked),
    ("demoting", Condition::Demoting),
    ("disabled", Condition::Disabled),
    ("enabled", Condition::Enabled),
    ("failed", Condition::Failed),
    ("failure_ignored", Condition::FailureIgnored),
    ("locked_to", Condition::LockedTo),
    ("maintenance", Condition::Maintenance),
    ("managed", Condition::Managed),
    ("migrating", Condition::Migrating),
    ("monitoring", Condition::Monitoring),
    ("orphaned", Condition::Orphaned),
    ("pending", Condition::Pending),
    ("promoted", Condition::Promoted),
    ("promoting", Condition::Promoting),
    ("started", Condition::Started),
    ("starting", Condition::Starting),
    ("stopped", Condition::Stopped),
    ("stopping", Condition::Stopping),
    ("unmanaged", Condition::Unmanaged),
    ("unpromoted", Condition::Unpromoted),
];

/// The result of a query.
enum QueryResult {
    /// True or false, with optional lines of detail.
    Boolean(bool, Vec<String>),
    /// Lines of text.
    Lines(Vec<String>),
}

/// Runs `pcs status query …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--quiet"])?;
    let (id, query, rest) = match words {
        [what, ..] if what != "resource" => {
            return Err(Failure::Usage { area: "status", command: "query " });
        }
        [_, id, query, rest @ ..] => (id, query, rest),
        [_, _] => return Err(usage("")),
        [_] => return Err(Failure::Usage { area: "status", command: "query resource" }),
        [] => return Err(Failure::Usage { area: "status", command: "query" }),
    };
    let is_question = |command: &&str| command.split(' ').next_back() == Some(query);
    if !QUERIES.iter().any(is_question) {
        return Err(usage(""));
    }
    let quiet = context.has("--quiet");
    if quiet && query.starts_with("get-") {
        return fail("Specified option '--quiet' is not supported in this command");
    }
    let cib = context.cib()?;
    let answer = answer(context, &cib, id, query, rest)?;
    match answer {
        QueryResult::Lines(lines) => {
            context.print_lines(&lines);
            Ok(())
        }
        QueryResult::Boolean(yes, lines) => {
            if !quiet {
                context.print(if yes { "True" } else { "False" });
                context.print_lines(&lines);
            }
            if yes { Ok(()) } else { Err(Failure::Exit(2)) }
        }
    }
}

fn answer(
    context: &mut Context,
    cib: &Element,
    id: &str,
    query: &str,
    rest: &[String],
) -> Cli<QueryResult> {
    let found = resource::find(cib, id);
    if query == "exists" {
        if !rest.is_empty() {
            return Err(usage(query));
        }
        return Ok(QueryResult::Boolean(found.is_some(), Vec::new()));
    }
    // Types and states are case-insensitive.
    let mut rest = rest.to_vec();
    if let ("is-type" | "is-state", Some(word)) = (query, rest.first_mut()) {
        *word = word.to_lowercase();
    }
    let rest = &*rest;
    if let ("is-type", [kind, flags @ ..]) = (query, rest) {
        check_type(kind, flags)?;
    }
    if query.starts_with("is-in-") && rest.len() > 1 {
        return Err(usage(query));
    }
    if query == "is-state" {
        return is_state(context, cib, id, rest);
    }
    let Some(element) = found else {
        return fail(format!("Resource '{id}' does not exist"));
    };
    answer_for_resource(cib, element, id, query, rest)
}

/// Answers a query about the existing resource `element`, whose ID is `id`.
fn answer_for_resource(
    cib: &Element,
    element: &Element,
    id: &str,
    query: &str,
    rest: &[String],
) -> Cli<QueryResult> {
    let yes = |truth: bool| Ok(QueryResult::Boolean(truth, Vec::new()));
    match (query, rest) {
        ("is-stonith", []) => yes(resource::is_stonith(element)),
        ("is-type", [kind, flags @ ..]) => {
            let of_kind = kind_of(element) == kind;
            let has = |flag: &String| is_flagged(element, flag);
            yes(of_kind && flags.iter().all(has))
        }
        ("get-type", []) => {
            let mut words = vec![kind_of(element).to_owned()];
            for flag in ["unique", "promotable"] {
                if is_flagged(element, flag) {
                    words.push(flag.to_owned());
                }
            }
            Ok(QueryResult::Lines(vec![words.join(" ")]))
        }
        ("get-members", []) => {
            expect(element, &["bundle", "clone", "group"])?;
            let ids = resource::members(element).filter_map(|m| m.id().map(str::to_owned));
            Ok(QueryResult::Lines(ids.collect()))
        }
        // A stopped resource prints an empty line.
        ("get-nodes", []) => {
            Ok(QueryResult::Lines(vec![::status::facts::active_nodes(cib, id).join("\n")]))
        }
        ("is-in-group", names) => {
            expect(element, &["primitive"])?;
            inside(cib, element, names, |e| e.name() == "group")
        }
        ("is-in-clone", names) => {
            expect(element, &["group", "primitive"])?;
            inside(cib, element, names, resource::is_clone)
        }
        ("is-in-bundle", names) => {
            expect(element, &["primitive"])?;
            inside(cib, element, names, |e| e.name() == "bundle")
        }
        ("get-index-in-group", []) => {
            expect(element, &["primitive"])?;
            let group = resource::parent(cib, id).filter(|p| p.name() == "group");
            match group {
                Some(group) => {
                    let at = resource::members(group).position(|m| m.id() == Some(id));
                    Ok(QueryResult::Lines(at.map(|at| at.to_string()).into_iter().collect()))
                }
                None => fail(format!("Resource '{id}' is not in a group")),
            }
        }
        _ => Err(usage(query)),
    }
}

const TYPES: [&str; 4] = ["bundle", "clone", "group", "primitive"];

/// Rejects an unknown resource type, and flags that do not apply to the type.
fn check_type(kind: &str, flags: &[String]) -> Cli {
    if !TYPES.contains(&kind) {
        return fail(format!("'{kind}' is not a valid resource type value, use {}", quoted(TYPES)));
    }
    if flags.iter().any(|flag| !["unique", "promotable"].contains(&flag.as_str())) {
        return Err(usage("is-type"));
    }
    for (at, flag) in flags.iter().enumerate() {
        if flags[..at].contains(flag) {
            return fail(format!("'{flag}' cannot be used more than once"));
        }
        if kind != "clone" && !(kind == "bundle" && flag == "unique") {
            return fail(format!("type '{kind}' cannot be {flag}"));
        }
    }
    Ok(())
}

fn kind_of(element: &Element) -> &str {
    if resource::is_clone(element) { "clone" } else { element.name() }
}

fn is_flagged(element: &Element, flag: &str) -> bool {
    let meta = |name: &str| {
        pcs::nvset::value(element, "meta_attributes", name).is_some_and(pcs::options::is_true)
    };
    match flag {
        "promotable" => {
            element.name() == "master" || (resource::is_clone(element) && meta("promotable"))
        }
        // A bundle with several replicas per host is implicitly globally unique.
        "unique" if element.name() == "bundle" => element
            .children()
            .filter_map(|container| container.get("replicas-per-host"))
            .any(|count| count.parse::<u64>().is_ok_and(|count| count > 1)),
        "unique" => resource::is_clone(element) && meta("globally-unique"),
        _ => false,
    }
}

fn expect(element: &Element, kinds: &[&str]) -> Cli {
    if kinds.contains(&kind_of(element)) {
        return Ok(());
    }
    fail(format!(
        "Resource '{}' has unexpected type '{}'. This command works only for resources of type {}",
        element.id().unwrap_or_default(),
        kind_of(element),
        quoted(kinds)
    ))
}

fn inside(
    cib: &Element,
    element: &Element,
    names: &[String],
    is: impl Fn(&Element) -> bool,
) -> Cli<QueryResult> {
    let mut holder = element.id().and_then(|id| resource::parent(cib, id));
    while let Some(parent) = holder {
        if is(parent) {
            let id = parent.id().unwrap_or_default().to_owned();
            let yes = names.is_empty() || names.contains(&id);
            return Ok(QueryResult::Boolean(yes, vec![id]));
        }
        holder = parent.id().and_then(|id| resource::parent(cib, id));
    }
    Ok(QueryResult::Boolean(false, Vec::new()))
}

/// The keywords that may follow the state in `is-state`.
const QUALIFIERS: [&str; 3] = ["on-node", "members", "instances"];

fn quantifier(name: &str, word: &str) -> Cli<Quantifier> {
    match &*word.to_lowercase() {
        "all" => Ok(Quantifier::All),
        "any" => Ok(Quantifier::Any),
        "none" => Ok(Quantifier::None),
        _ => fail(format!("'{word}' is not a valid {name} value, use 'all', 'any', 'none'")),
    }
}

fn is_state(context: &mut Context, cib: &Element, id: &str, words: &[String]) -> Cli<QueryResult> {
    let [state, rest @ ..] = words else { return Err(usage("is-state")) };
    let Some(&(_, condition)) = STATES.iter().find(|(name, _)| name == state) else {
        let names = quoted(STATES.map(|(name, _)| name));
        return fail(format!("'{state}' is not a valid state value, use {names}"));
    };
    // `locked_to` may be followed directly by a node name.
    let (mut node, rest) = match rest {
        [lock, rest @ ..]
            if condition == Condition::LockedTo && !QUALIFIERS.contains(&lock.as_str()) =>
        {
            (Some(lock.as_str()), rest)
        }
        _ => (None, rest),
    };
    let mut members = None;
    let mut instances = None;
    let (pairs, remainder) = rest.as_chunks::<2>();
    for pair in pairs {
        match pair[0].as_str() {
            "on-node" => node = Some(pair[1].as_str()),
            "members" => members = Some(quantifier("members", &pair[1])?),
            "instances" => instances = Some(quantifier("instances", &pair[1])?),
            _ => return Err(usage("is-state")),
        }
    }
    if !remainder.is_empty() {
        return Err(usage("is-state"));
    }
    let Some(element) = resource::find(cib, id) else {
        return fail(format!("Resource '{id}' does not exist"));
    };
    if instances.is_some() && !has_instances(cib, element) {
        return fail(
            "'instances' quantifier can be used only on clone resources and their instances, or on bundle resources and their replicas",
        );
    }
    if members.is_some() {
        let cloned_group =
            resource::is_clone(element) && resource::members(element).any(|m| m.name() == "group");
        if element.name() != "group" && !cloned_group {
            return fail(
                "'members' quantifier can be used only on group resources or group instances of cloned groups",
            );
        }
    }
    let query = StateQuery {
        id,
        condition,
        node,
        members: members.unwrap_or(Quantifier::All),
        // By default, one matching instance is enough.
        instances: instances.unwrap_or(Quantifier::Any),
    };
    Ok(QueryResult::Boolean(context.cluster_state()?.matches(&query), Vec::new()))
}

/// Returns `true` if the resource is a clone or bundle, or is inside one.
fn has_instances(cib: &Element, element: &Element) -> bool {
    let is_it = |e: &Element| resource::is_clone(e) || e.name() == "bundle";
    let mut at = Some(element);
    while let Some(here) = at {
        if is_it(here) {
            return true;
        }
        at = here.id().and_then(|id| resource::parent(cib, id));
    }
    false
}
