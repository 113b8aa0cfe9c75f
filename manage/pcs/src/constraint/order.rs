//! Order constraints.

use cib::Element;

use super::set::{self, SetArguments};
use super::{check_resource, in_one_group, new_id};
use crate::environment::Environment;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::options::{self, ValidValues};
use crate::report::{Failed, Outcome, Report};

/// One side of an order constraint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Side {
    /// The action. `None` means `start`.
    pub action: Option<String>,
    pub resource: String,
}

const KINDS: [&str; 3] = ["Mandatory", "Optional", "Serialize"];

/// Checks the two resources of an order constraint.
///
/// # Errors
/// Returns an error if a resource cannot be constrained or both are in the same group.
pub fn check(cib: &Element, first: &Side, then: &Side, force: bool) -> Outcome {
    check_resource(cib, &first.resource, force)?;
    check_resource(cib, &then.resource, force)?;
    if in_one_group(cib, &first.resource, &then.resource) {
        return Err(Failed::because(Message::OrderInOneGroup));
    }
    Ok(())
}

/// Adds an order constraint.
pub fn add(
    env: &mut Environment<'_>,
    first: &Side,
    then: &Side,
    typed: &Pairs,
    force: bool,
) -> Outcome {
    check(&env.cib, first, then, force)?;
    super::check_not_empty(typed)?;
    let get = |name: &str| nvset::get(typed, name);
    if let Some(value) = get("symmetrical")
        && !options::is_boolean(value)
    {
        return Err(Failed::because(Message::OptionValueNotAllowed {
            name: "symmetrical".into(),
            value: value.into(),
            allowed: model::BOOLEANS.map(str::to_owned).to_vec(),
        }));
    }
    if get("score").is_some() {
        env.report(Report::deprecation(Message::DeprecatedOption {
            name: "score".into(),
            replaced_by: Vec::new(),
            kind: String::new(),
        }));
    }
    let (kind_word, kind) = match (get("kind"), get("score")) {
        (_, Some(score)) => (format!("score: {score}"), score),
        (Some(kind), None) => (format!("kind: {kind}"), kind),
        (None, None) => ("kind: Mandatory".to_owned(), "mandatory"),
    };
    let wanted = format!("order-{}-{}-{kind}", first.resource, then.resource);
    let id = new_id(env, get("id"), &wanted)?;
    let first_action = first.action.as_deref().unwrap_or("start");
    let then_action = then.action.as_deref().unwrap_or("start");
    if !force {
        check_duplicate(env, first, first_action, then, then_action)?;
    }
    let mut words: Vec<String> = typed
        .iter()
        .filter(|(name, _)| !matches!(name.as_str(), "kind" | "score" | "symmetrical"))
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    words.push(format!("first-action={first_action}"));
    words.push(format!("then-action={then_action}"));
    words.extend(
        get("symmetrical").map(|value| format!("symmetrical={}", options::schema_boolean(value))),
    );
    env.info(Message::AddingOrder {
        first: first.resource.clone(),
        then: then.resource.clone(),
        kind: kind_word,
        options: words,
    });
    let mut constraint = Element::new("rsc_order")
        .with("id", id)
        .with("first", first.resource.as_str())
        .with("then", then.resource.as_str())
        .with("first-action", first_action)
        .with("then-action", then_action);
    // Copy the remaining options to the constraint, except for the id and the actions, which are
    // already set.
    let own = ["id", "first-action", "then-action"];
    for (name, value) in typed.iter().filter(|(name, _)| !own.contains(&name.as_str())) {
        constraint.set(name, schema_value(name, value));
    }
    env.section("constraints").push(constraint);
    Ok(())
}

/// Converts an option value to the form that the schema requires.
fn schema_value(name: &str, value: &str) -> String {
    if name == "symmetrical" { options::schema_boolean(value) } else { value.to_owned() }
}

fn check_duplicate(
    env: &mut Environment<'_>,
    first: &Side,
    first_action: &str,
    then: &Side,
    then_action: &str,
) -> Outcome {
    let duplicates: Vec<String> = super::all(&env.cib)
        .filter(|c| c.name() == "rsc_order")
        .filter(|c| {
            c.get("first") == Some(&first.resource)
                && c.get("then") == Some(&then.resource)
                && c.get("first-action").unwrap_or("start") == first_action
                && c.get("then-action").unwrap_or("start") == then_action
        })
        .map(|c| {
            let action = |name| c.get(name).map(|action| format!("{action} ")).unwrap_or_default();
            let mut details = vec![match (c.get("kind"), c.get("score")) {
                (Some(kind), _) => format!("(kind:{kind})"),
                (None, Some(score)) => format!("(score:{score})"),
                (None, None) => "(kind:Mandatory)".to_owned(),
            }];
            if c.get("symmetrical").is_some_and(|value| !options::is_true(value)) {
                details.push("(non-symmetrical)".to_owned());
            }
            details.push(format!("(id:{})", c.id().unwrap_or_default()));
            format!(
                "  {}{} then {}{} {}",
                action("first-action"),
                first.resource,
                action("then-action"),
                then.resource,
                details.join(" ")
            )
        })
        .collect();
    if duplicates.is_empty() {
        return Ok(());
    }
    env.forceable(Message::DuplicateConstraintListed { constraints: duplicates }, false);
    Err(Failed::ReportedWithoutSummary)
}

/// Adds an order constraint with resource sets.
pub fn add_sets(
    env: &mut Environment<'_>,
    sets: &[SetArguments],
    typed: &Pairs,
    force: bool,
) -> Outcome {
    let names = typed.iter().map(|(name, _)| name.as_str());
    if !env.check_names(names, &["id", "kind", "symmetrical"], "", None) {
        return Err(Failed::ReportedWithoutSummary);
    }
    if let Some(id) = nvset::get(typed, "id") {
        env.check_new_id(id, "constraint id");
    }
    if env.has_errors() {
        return Err(Failed::ReportedWithoutSummary);
    }
    if let Some(kind) = nvset::get(typed, "kind") {
        env.check_value("kind", kind, KINDS.contains(&kind), ValidValues::Choice(&KINDS));
    }
    if let Some(value) = nvset::get(typed, "symmetrical") {
        let good = options::is_boolean(value);
        env.check_value("symmetrical", value, good, ValidValues::Choice(&model::BOOLEANS));
    }
    if env.has_errors() {
        return Err(Failed::ReportedWithoutSummary);
    }
    let resources: Vec<&String> = sets.iter().flat_map(|set| &set.resources).collect();
    let together = resources.iter().enumerate().any(|(n, one)| {
        resources[..n].iter().any(|other| other != one && in_one_group(&env.cib, one, other))
    });
    if together {
        return Err(Failed::because(Message::OrderInOneGroup));
    }
    set::check(env, sets, force);
    set::check_duplicates(env, "rsc_order", |c| set::same_sets(c, sets), force);
    env.checked()?;
    let id = new_id(env, nvset::get(typed, "id"), &set::id_of("order", sets))?;
    let mut constraint = Element::new("rsc_order").with("id", id.as_str());
    for (name, value) in typed.iter().filter(|(name, _)| name != "id") {
        constraint.set(name, schema_value(name, value));
    }
    set::build(env, &mut constraint, &id, sets);
    env.section("constraints").push(constraint);
    Ok(())
}

/// Removes resources from all order constraints, and from the resource sets of all constraints.
///
/// # Errors
/// Returns an error if no constraint refers to any of the resources.
pub fn remove(env: &mut Environment<'_>, resources: &[String]) -> Outcome {
    let mut found = false;
    for resource in resources {
        let is_one = |c: &Element| {
            c.name() == "rsc_order"
                && (c.get("first") == Some(resource) || c.get("then") == Some(resource))
        };
        let simple = super::all(&env.cib).any(is_one);
        env.section("constraints").retain_children(|c| !is_one(c));
        let in_sets = set::remove_references(env, resource, |_| true);
        found |= simple || in_sets;
    }
    if found { Ok(()) } else { Err(Failed::because(Message::OrderNotFound)) }
}
