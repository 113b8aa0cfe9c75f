//! Colocation constraints.

use cib::Element;

use super::set::{self, SetArguments};
use super::{check_resource, new_id};
use crate::environment::Environment;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::options;
use crate::report::{Failed, Outcome};
use crate::role::ROLES;

/// One side of a colocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Side {
    pub role: Option<String>,
    pub resource: String,
}

/// Adds a colocation constraint.
pub fn add(
    env: &mut Environment<'_>,
    dependent: &Side,
    with: &Side,
    score: Option<&str>,
    typed: &Pairs,
    force: bool,
) -> Outcome {
    super::check_not_empty(typed)?;
    if nvset::get(typed, "influence").is_some() {
        env.raise_schema(crate::schema::MIN_FOR_INFLUENCE, Message::ClusterCibUpgraded);
    }
    for side in [dependent, with] {
        side.role.as_deref().map_or(Ok(()), check_role)?;
    }
    check_resource(&env.cib, &dependent.resource, force)?;
    check_resource(&env.cib, &with.resource, force)?;
    let score = nvset::get(typed, "score").or(score).unwrap_or("INFINITY");
    if !options::is_score(score) {
        return Err(Failed::because(Message::InvalidScore { score: score.into() }));
    }
    let roles = match (&dependent.role, &with.role) {
        (None, None) => None,
        (one, other) => Some((
            one.clone().unwrap_or_else(|| "Started".into()),
            other.clone().unwrap_or_else(|| "Started".into()),
        )),
    };
    let wanted = format!("colocation-{}-{}-{score}", dependent.resource, with.resource);
    let id = new_id(env, nvset::get(typed, "id"), &wanted)?;
    if !force {
        check_duplicate(env, dependent, with, roles.as_ref())?;
    }
    let mut constraint = Element::new("rsc_colocation")
        .with("id", id)
        .with("rsc", dependent.resource.as_str())
        .with("with-rsc", with.resource.as_str())
        .with("score", score);
    if let Some((one, other)) = roles {
        constraint.set("rsc-role", one);
        constraint.set("with-rsc-role", other);
    }
    for (name, value) in typed.iter().filter(|(name, _)| name != "id" && name != "score") {
        constraint.set(name, value.as_str());
    }
    env.section("constraints").push(constraint);
    Ok(())
}

/// Returns an error if `role` is not a valid role name.
pub fn check_role(role: &str) -> Outcome {
    if ROLES.contains(&role) {
        return Ok(());
    }
    Err(Failed::because(Message::InvalidRole {
        role: role.into(),
        allowed: ROLES.iter().map(|r| (*r).to_owned()).collect(),
    }))
}

fn check_duplicate(
    env: &mut Environment<'_>,
    dependent: &Side,
    with: &Side,
    roles: Option<&(String, String)>,
) -> Outcome {
    let usual = |role: Option<&str>| role.unwrap_or("Started").to_owned();
    let ours = (usual(roles.map(|r| r.0.as_str())), usual(roles.map(|r| r.1.as_str())));
    let duplicates: Vec<String> = super::all(&env.cib)
        .filter(|c| c.name() == "rsc_colocation")
        .filter(|c| {
            c.get("rsc") == Some(&dependent.resource)
                && c.get("with-rsc") == Some(&with.resource)
                && (usual(c.get("rsc-role")), usual(c.get("with-rsc-role"))) == ours
        })
        .map(|c| {
            let mut text = format!("  {} with {}", dependent.resource, with.resource);
            for key in ["score", "influence", "node-attribute", "rsc-role", "with-rsc-role", "id"] {
                if let Some(value) = c.get(key) {
                    text.push_str(&format!(" ({key}:{value})"));
                }
            }
            text
        })
        .collect();
    if duplicates.is_empty() {
        return Ok(());
    }
    env.forceable(Message::DuplicateConstraintListed { constraints: duplicates }, false);
    Err(Failed::ReportedWithoutSummary)
}

/// Adds a colocation constraint with resource sets.
pub fn add_sets(
    env: &mut Environment<'_>,
    sets: &[SetArguments],
    typed: &Pairs,
    force: bool,
) -> Outcome {
    let names = typed.iter().map(|(name, _)| name.as_str());
    if !env.check_names(names, &["id", "influence", "score"], "", None) {
        return Err(Failed::ReportedWithoutSummary);
    }
    let score = nvset::get(typed, "score").unwrap_or("INFINITY");
    if !options::is_score(score) {
        return Err(Failed::because(Message::InvalidScore { score: score.into() }));
    }
    if let Some(id) = nvset::get(typed, "id") {
        env.check_new_id(id, "constraint id");
    }
    if env.has_errors() {
        return Err(Failed::ReportedWithoutSummary);
    }
    set::check(env, sets, force);
    set::check_duplicates(env, "rsc_colocation", |c| set::same_sets(c, sets), force);
    env.checked()?;
    let id = new_id(env, nvset::get(typed, "id"), &set::id_of("colocation", sets))?;
    let mut constraint =
        Element::new("rsc_colocation").with("id", id.as_str()).with("score", score);
    if let Some(influence) = nvset::get(typed, "influence") {
        constraint.set("influence", influence);
    }
    set::build(env, &mut constraint, &id, sets);
    env.section("constraints").push(constraint);
    Ok(())
}

/// Removes the colocation constraints between two resources.
///
/// # Errors
/// Returns an error if there is no such constraint.
pub fn remove(env: &mut Environment<'_>, dependent: &str, with: &str) -> Outcome {
    let is_one = |c: &Element, dependent: &str, with: &str| {
        c.name() == "rsc_colocation"
            && c.get("rsc") == Some(dependent)
            && c.get("with-rsc") == Some(with)
    };
    let there = super::all(&env.cib).any(|c| is_one(c, dependent, with));
    let swapped = super::all(&env.cib).any(|c| is_one(c, with, dependent));
    if !there && !swapped {
        return Err(Failed::because(Message::ColocationNotFound {
            who: dependent.into(),
            with: with.into(),
        }));
    }
    if swapped {
        env.report(crate::report::Report::deprecation(Message::ColocationSwapped));
    }
    env.section("constraints")
        .retain_children(|c| !is_one(c, dependent, with) && !is_one(c, with, dependent));
    Ok(())
}
