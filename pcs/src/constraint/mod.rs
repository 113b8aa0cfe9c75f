//! Constraints: where resources run, with whom, in which order, by which ticket.

pub mod colocation;
pub mod location;
pub mod order;
pub mod set;
pub mod ticket;
pub mod view;

use cib::Element;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::removal::Removal;
use crate::report::{Failed, Outcome, Report};
use crate::resource::{self, is_clone};

/// Attributes of constraints that name a resource.
pub const NAMING: [&str; 4] = ["rsc", "with-rsc", "first", "then"];

/// Returns the constraints of a document.
pub fn all(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.at(&["configuration", "constraints"]).into_iter().flat_map(Element::children)
}

/// Returns the clone or bundle that stands for a resource in constraints, if one does.
pub fn stand_in<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    let mut found = None;
    let mut holder = resource::parent(cib, id);
    while let Some(element) = holder {
        if is_clone(element) || element.name() == "bundle" {
            found = Some(element);
        }
        holder = element.id().and_then(|id| resource::parent(cib, id));
    }
    found
}

/// Refuses options without a value where resources or nodes are constrained one by one.
///
/// # Errors
/// The reports or the error say why.
pub fn check_not_empty(typed: &[(String, String)]) -> Outcome {
    match typed.iter().find(|(_, value)| value.is_empty()) {
        Some((name, _)) => Err(Failed::because(Message::OptionValueEmpty { name: name.clone() })),
        None => Ok(()),
    }
}

/// Checks a resource for a constraint of two resources.
///
/// # Errors
/// The reports or the error say why.
pub fn check_resource(env: &Environment<'_>, id: &str, force: bool) -> Outcome {
    if resource::find(&env.cib, id).is_none() {
        let near = resource::near(&env.cib, id);
        return Err(Failed::because(Message::ResourceNotFound { id: id.into(), near }));
    }
    match stand_in(&env.cib, id) {
        Some(element) if !force => Err(Failed::because(Message::ConstrainTheWhole {
            id: id.into(),
            kind: resource::kind(element).into(),
            whole: element.id().unwrap_or_default().into(),
            plain: true,
        })),
        _ => Ok(()),
    }
}

/// Checks a resource for a constraint with a rule, of resource sets or of a ticket; says whether it is one. A tag is
/// none.
pub(crate) fn check_in_set(env: &mut Environment<'_>, id: &str, force: bool) -> bool {
    if resource::find(&env.cib, id).is_none() {
        env.error(if ids::exists(&env.cib, id) {
            let expected = ["bundle", "clone", "group", "resource"].map(str::to_owned).to_vec();
            Message::IdOfOtherKind { id: id.into(), expected }
        } else {
            let near = resource::near(&env.cib, id);
            Message::IdNotFound { id: id.into(), kinds: Vec::new(), near }
        });
        return false;
    }
    let whole = stand_in(&env.cib, id)
        .map(|e| (resource::kind(e).to_owned(), e.id().unwrap_or_default().to_owned()));
    if let Some((kind, whole)) = whole {
        env.report(Report::forceable(
            Message::ConstrainTheWhole { id: id.into(), kind, whole, plain: false },
            force,
        ));
    }
    true
}

/// Writes a role as it is today, whatever the case it was typed in: `Master` and `Slave` have other names now.
pub fn role(text: &str) -> (String, bool) {
    match text {
        "Master" | "master" => ("Promoted".to_owned(), true),
        "Slave" | "slave" => ("Unpromoted".to_owned(), true),
        other => {
            let today = set::ROLES.iter().find(|role| role.eq_ignore_ascii_case(other));
            (today.map_or(other, |role| *role).to_owned(), false)
        }
    }
}

/// Removes constraints and rules of constraints.
///
/// # Errors
/// One of them is not there.
pub fn delete(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    // a rule in a rule or in a lifetime can't go alone
    let known: Vec<&str> = all(&env.cib)
        .flat_map(|constraint| std::iter::once(constraint).chain(constraint.children_named("rule")))
        .filter_map(Element::id)
        .collect();
    let missing: Vec<String> =
        ids.iter().filter(|id| !known.contains(&id.as_str())).cloned().collect();
    if !missing.is_empty() {
        return Err(Failed::because(Message::ConstraintsNotFound { ids: missing }));
    }
    let removal = Removal::plan(&env.cib, ids);
    removal.tell(env);
    removal.apply(&mut env.cib);
    Ok(())
}

/// Returns the ids of constraints that name a resource, or the clone of it, sorted.
pub fn references(cib: &Element, id: &str) -> Vec<String> {
    let clone = resource::find(cib, id)
        .filter(|element| element.name() == "primitive")
        .and_then(|_| resource::parent(cib, id))
        .filter(|parent| is_clone(parent))
        .and_then(Element::id);
    let is_meant = |named: Option<&str>| named.is_some() && (named == Some(id) || named == clone);
    let names = |c: &&Element| {
        NAMING.iter().any(|key| is_meant(c.get(key)))
            || c.descendants().any(|e| e.name() == "resource_ref" && is_meant(e.id()))
    };
    let mut ids: Vec<String> =
        all(cib).filter(names).filter_map(|c| c.id().map(str::to_owned)).collect();
    ids.sort();
    ids
}

/// Says whether two resources are members of one group.
fn in_one_group(cib: &Element, one: &str, other: &str) -> bool {
    let group =
        |id: &str| resource::parent(cib, id).filter(|p| p.name() == "group").and_then(Element::id);
    group(one).is_some() && group(one) == group(other)
}

/// Takes an id for a new constraint: the wanted one if it is free.
fn new_id(env: &Environment<'_>, given: Option<&str>, wanted: &str) -> Outcome<String> {
    match given {
        None => Ok(ids::free(&env.cib, &ids::sanitize(wanted))),
        Some(id) => {
            if let Some(message) = ids::check(id, "constraint id") {
                return Err(Failed::because(message));
            }
            if ids::exists(&env.cib, id) {
                return Err(Failed::because(Message::IdInUse { id: id.into() }));
            }
            Ok(id.to_owned())
        }
    }
}
