//! Location constraints.

use cib::Element;

use super::check_resource;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::options::{self, ValidValues};
use crate::report::{Failed, Outcome};
use crate::rule::{self, Expression};

/// The resources that a location constraint applies to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// A resource id.
    Resource(String),
    /// A regular expression that matches resource ids.
    Pattern(String),
}

impl Subject {
    fn text(&self) -> &str {
        match self {
            Self::Resource(text) | Self::Pattern(text) => text,
        }
    }

    fn write(&self, constraint: &mut Element) {
        match self {
            Self::Resource(id) => constraint.set("rsc", id.as_str()),
            Self::Pattern(pattern) => constraint.set("rsc-pattern", pattern.as_str()),
        }
    }

    fn is_of(&self, constraint: &Element) -> bool {
        match self {
            Self::Resource(id) => constraint.get("rsc") == Some(id),
            Self::Pattern(pattern) => constraint.get("rsc-pattern") == Some(pattern),
        }
    }

    fn check(&self, env: &Environment<'_>, force: bool) -> Outcome {
        match self {
            Self::Resource(id) => check_resource(&env.cib, id, force),
            Self::Pattern(_) => Ok(()),
        }
    }
}

/// Checks that the named nodes exist in the cluster. When working on a CIB file (`-f`), only warns
/// that the check is skipped.
fn check_nodes(env: &mut Environment<'_>, nodes: &[&str], force: bool) -> Outcome {
    if !env.live {
        env.warn(Message::NodeValidationSkipped);
        return Ok(());
    }
    let known = crate::node::all_names(&env.cib);
    for node in nodes {
        if !known.iter().any(|k| k == node) {
            let near = options::nearest(node, known.iter().map(String::as_str));
            env.forceable(Message::NodeNotInCluster { node: (*node).to_owned(), near }, force);
        }
    }
    if env.has_errors() { Err(Failed::ReportedWithoutSummary) } else { Ok(()) }
}

/// Makes a resource prefer or avoid nodes, each with a score.
pub fn prefer(
    env: &mut Environment<'_>,
    subject: &Subject,
    nodes: &[(String, String)],
    avoid: bool,
    force: bool,
) -> Outcome {
    let names: Vec<&str> = nodes.iter().map(|(node, _)| node.as_str()).collect();
    check_nodes(env, &names, force)?;
    if let Some((_, score)) = nodes.iter().find(|(_, score)| !options::is_score(score)) {
        return Err(Failed::because(Message::InvalidScore { score: score.clone() }));
    }
    subject.check(env, force)?;
    for (node, score) in nodes {
        let score = if avoid { negated(score) } else { score.clone() };
        let text = format!("location-{}-{node}-{score}", subject.text());
        let id = ids::sanitize(&text);
        put(env, &id, subject, node, &score, &[]);
    }
    Ok(())
}

fn negated(score: &str) -> String {
    match score.strip_prefix('-') {
        Some(positive) => positive.to_owned(),
        None => format!("-{}", score.strip_prefix('+').unwrap_or(score)),
    }
}

/// Adds a location constraint, replacing any that has the same id or the same resource and node.
fn put(
    env: &mut Environment<'_>,
    id: &str,
    subject: &Subject,
    node: &str,
    score: &str,
    further: &[(String, String)],
) {
    let constraints = env.section("constraints");
    constraints.retain_children(|c| {
        let same = c.name() == "rsc_location"
            && subject.is_of(c)
            && c.get("node") == Some(node)
            && c.child("rule").is_none();
        !(same || c.id() == Some(id))
    });
    let mut constraint = Element::new("rsc_location").with("id", id);
    subject.write(&mut constraint);
    constraint.set("node", node);
    constraint.set("score", score);
    for (name, value) in further {
        constraint.set(name, value.as_str());
    }
    constraints.push(constraint);
}

/// Adds a location constraint with the given id.
pub fn add(
    env: &mut Environment<'_>,
    id: &str,
    subject: &Subject,
    node: &str,
    score: &str,
    further: &Pairs,
    force: bool,
) -> Outcome {
    if let Some((name, _)) = further.iter().find(|(name, _)| name != "resource-discovery")
        && !force
    {
        env.forceable(Message::BadOption { name: name.clone() }, false);
        return Err(Failed::ReportedWithoutSummary);
    }
    let discovery = nvset::get(further, "resource-discovery");
    if let Some(value) = discovery.filter(|value| !force && !DISCOVERY.contains(value)) {
        let message = Message::OptionValueNotAllowed {
            name: "resource-discovery".into(),
            value: value.into(),
            allowed: DISCOVERY.map(|choice| format!("'{choice}'")).to_vec(),
        };
        env.forceable(message, false);
        return Err(Failed::ReportedWithoutSummary);
    }
    check_nodes(env, &[node], force)?;
    if !options::is_score(score) {
        return Err(Failed::because(Message::InvalidScore { score: score.into() }));
    }
    if let Some(message) = ids::check(id, "constraint id") {
        return Err(Failed::because(message));
    }
    subject.check(env, force)?;
    put(env, id, subject, node, score, further);
    Ok(())
}

/// The valid values of `resource-discovery`.
const DISCOVERY: [&str; 3] = ["always", "exclusive", "never"];

/// The options of a location constraint with a rule.
#[derive(Clone, Debug, Default)]
pub struct RuleOptions {
    pub constraint_id: Option<String>,
    pub rule_id: Option<String>,
    /// The options `role`, `score`, `score-attribute` and `resource-discovery`.
    pub options: Pairs,
}

/// Adds a location constraint with a rule.
pub fn add_with_rule(
    env: &mut Environment<'_>,
    subject: &Subject,
    typed: &RuleOptions,
    text: &str,
    force: bool,
) -> Outcome {
    env.require_schema(crate::schema::MIN_FOR_RULES);
    if let Subject::Resource(id) = subject {
        super::check_in_set(env, id, force);
    }
    check_rule_options(env, typed, force);
    if text.is_empty() {
        env.error(Message::RuleMissing);
        return env.checked();
    }
    let expression = env.parse_rule(text);
    if let Some(expression) = &expression {
        let all = expression.walk();
        for (keyword, is_there) in [
            ("resource", all.iter().any(|e| matches!(e, Expression::Resource { .. }))),
            ("op", all.iter().any(|e| matches!(e, Expression::Operation { .. }))),
        ] {
            if is_there {
                env.error(Message::RuleKeywordsNotAllowed { keywords: vec![keyword.into()] });
            }
        }
    }
    env.checked()?;
    let Some(expression) = expression else { return Err(Failed::Reported) };
    let get = |name: &str| nvset::get(&typed.options, name);
    let id = typed.constraint_id.clone().unwrap_or_else(|| {
        ids::free(&env.cib, &ids::sanitize(&format!("location-{}", subject.text())))
    });
    let rule_id =
        typed.rule_id.clone().unwrap_or_else(|| ids::free(&env.cib, &format!("{id}-rule")));
    let mut rule = rule::build(&env.cib, &rule_id, &expression, &mut vec![id.clone()]);
    match get("score-attribute").filter(|attribute| !attribute.is_empty()) {
        Some(attribute) => rule.set("score-attribute", attribute),
        None => rule.set("score", get("score").unwrap_or("INFINITY")),
    }
    if let Some(role) = get("role") {
        rule.set("role", role);
    }
    let mut constraint = Element::new("rsc_location").with("id", id);
    subject.write(&mut constraint);
    let same = |c: &Element| {
        c.get("rsc") == constraint.get("rsc")
            && c.get("rsc-pattern") == constraint.get("rsc-pattern")
            && c.children_named("rule").any(|theirs| rule::is_same(theirs, &rule))
    };
    super::set::check_duplicates(env, "rsc_location", same, force);
    env.checked()?;
    if let Some(value) = get("resource-discovery") {
        constraint.set("resource-discovery", value);
    }
    env.section("constraints").push(constraint.with_child(rule));
    Ok(())
}

/// Reports the errors in the IDs and options of a constraint with a rule.
fn check_rule_options(env: &mut Environment<'_>, typed: &RuleOptions, force: bool) {
    let get = |name: &str| nvset::get(&typed.options, name);
    if let Some(id) = &typed.constraint_id {
        env.check_new_id(id, "constraint id");
    }
    if let Some(value) = get("resource-discovery").filter(|value| !DISCOVERY.contains(value)) {
        let wanted = ValidValues::Choice(&DISCOVERY);
        env.forceable(options::bad_value("resource-discovery", value, wanted), force);
    }
    if let Some(id) = &typed.rule_id {
        env.check_new_id(id, "rule id");
        if typed.constraint_id.as_ref() == Some(id) {
            env.error(Message::IdAlreadyExists { id: id.clone() });
        }
    }
    if let Some(score) = get("score")
        && !options::is_score(score)
    {
        env.error(Message::InvalidScore { score: score.into() });
    }
    if get("score").is_some() && get("score-attribute").is_some() {
        env.error(Message::MutuallyExclusive {
            names: vec!["score".into(), "score-attribute".into()],
            kind: "rule".into(),
        });
    }
    if let Some(role) = get("role") {
        let roles = ["Promoted", "Unpromoted"];
        env.check_value("role", role, roles.contains(&role), ValidValues::Choice(&roles));
    }
}

/// Removes location constraints by id.
pub fn remove(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    let is_one = |c: &Element, id: &str| c.name() == "rsc_location" && c.id() == Some(id);
    let missing: Vec<String> =
        ids.iter().filter(|id| !super::all(&env.cib).any(|c| is_one(c, id))).cloned().collect();
    if !missing.is_empty() {
        return Err(Failed::because(Message::LocationConstraintsNotFound { ids: missing }));
    }
    env.section("constraints").retain_children(|c| !ids.iter().any(|id| is_one(c, id)));
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn avoids_negates_the_score() {
        for (score, negated) in [("INFINITY", "-INFINITY"), ("-5", "5"), ("+7", "-7")] {
            assert_eq!(super::negated(score), negated);
        }
    }
}
