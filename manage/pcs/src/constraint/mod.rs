//! Location, colocation, order and ticket constraints.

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
pub use crate::role::role;

/// The constraint attributes that refer to a resource.
pub const RESOURCE_ATTRIBUTES: [&str; 4] = ["rsc", "with-rsc", "first", "then"];

/// Returns all constraints in the CIB.
pub fn all(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.at(&["configuration", "constraints"]).into_iter().flat_map(Element::children)
}

/// Returns the clone or bundle that contains a resource. Constraints should refer to that parent
/// instead of the resource.
pub fn enclosing_clone_or_bundle<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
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

/// Returns an error if any option has an empty value.
pub fn check_not_empty(typed: &[(String, String)]) -> Outcome {
    match typed.iter().find(|(_, value)| value.is_empty()) {
        Some((name, _)) => Err(Failed::because(Message::OptionValueEmpty { name: name.clone() })),
        None => Ok(()),
    }
}

/// Checks that a resource exists and, unless `force` is set, is not inside a clone or bundle.
pub fn check_resource(cib: &Element, id: &str, force: bool) -> Outcome {
    if resource::find(cib, id).is_none() {
        let near = resource::near(cib, id);
        return Err(Failed::because(Message::ResourceNotFound { id: id.into(), near }));
    }
    match enclosing_clone_or_bundle(cib, id) {
        Some(element) if !force => Err(Failed::because(Message::ConstrainTheWhole {
            id: id.into(),
            kind: resource::kind(element).into(),
            whole: element.id().unwrap_or_default().into(),
            plain: true,
        })),
        _ => Ok(()),
    }
}

/// Checks that `id` can be used in a rule, set or ticket constraint, and reports a resource that is
/// inside a clone or bundle. Returns `false` if `id` is not a resource, for example if it is a tag.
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
    let whole = enclosing_clone_or_bundle(&env.cib, id)
        .map(|e| (resource::kind(e).to_owned(), e.id().unwrap_or_default().to_owned()));
    if let Some((kind, whole)) = whole {
        env.report(Report::forceable(
            Message::ConstrainTheWhole { id: id.into(), kind, whole, plain: false },
            force,
        ));
    }
    true
}

/// Removes constraints and constraint rules.
///
/// # Errors
/// Returns an error if an id does not exist.
pub fn delete(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    // Only top-level rules can be removed, not nested rules or lifetime rules.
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
    removal.report(env);
    removal.apply(&mut env.cib);
    Ok(())
}

/// Returns the sorted ids of the constraints that refer to a resource or to its clone.
pub fn references(cib: &Element, id: &str) -> Vec<String> {
    let clone = resource::find(cib, id)
        .filter(|element| element.name() == "primitive")
        .and_then(|_| resource::parent(cib, id))
        .filter(|parent| is_clone(parent))
        .and_then(Element::id);
    let is_target = |named: Option<&str>| named.is_some() && (named == Some(id) || named == clone);
    let names = |c: &&Element| {
        RESOURCE_ATTRIBUTES.iter().any(|key| is_target(c.get(key)))
            || c.descendants().any(|e| e.name() == "resource_ref" && is_target(e.id()))
    };
    let mut ids: Vec<String> =
        all(cib).filter(names).filter_map(|c| c.id().map(str::to_owned)).collect();
    ids.sort();
    ids
}

/// Returns `true` if two resources are in the same group.
fn in_one_group(cib: &Element, one: &str, other: &str) -> bool {
    let group =
        |id: &str| resource::parent(cib, id).filter(|p| p.name() == "group").and_then(Element::id);
    group(one).is_some() && group(one) == group(other)
}

/// Returns the id for a new constraint: `given` after validation, or else a free id based on
/// `wanted`.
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
