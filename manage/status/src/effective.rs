//! Resolves the effective attribute values of a resource from the resource itself, its template,
//! its parents and the defaults.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cib::Element;
use model::Interval;

use crate::clock;

/// Returns the current value of `name` in an element's attribute sets. Scores, rules and references
/// are evaluated as in the scheduler. Among equal sets, the last one wins.
fn current_value(document: &Element, element: &Element, kind: &str, name: &str) -> Option<String> {
    let refers = |one: &Element| one.get("id-ref").is_some();
    let mut sets = element.children_named(kind);
    let first = sets.next()?;
    let is_plain = !refers(first) && first.children().all(|e| e.name() == "nvpair" && !refers(e));
    if is_plain && sets.next().is_none() {
        let named = first.children().filter(|pair| pair.get("name") == Some(name));
        let mut values = named.filter_map(|pair| pair.get("value"));
        return values.find(|value| !value.eq_ignore_ascii_case("#default")).map(str::to_owned);
    }
    all(document, element, kind).remove(name)
}

/// Returns all current values of an element's attribute sets, evaluated as in the scheduler.
pub fn all(document: &Element, element: &Element, kind: &str) -> BTreeMap<String, String> {
    let (moment, _) = clock::scheduler();
    pengine::values(document, element, kind, moment)
}

/// Returns the first value of `name` in the element's own attribute sets that have no rule.
pub fn own<'a>(element: &'a Element, kind: &'a str, name: &str) -> Option<&'a str> {
    element
        .children_named(kind)
        .filter(|set| set.child("rule").is_none())
        .flat_map(|set| set.children_named("nvpair"))
        .find(|pair| pair.get("name") == Some(name))?
        .get("value")
}

/// Returns the effective value of a resource's attribute. Meta attributes are also inherited from
/// parent resources and `rsc_defaults`.
pub fn effective(document: &Element, element: &Element, kind: &str, name: &str) -> Option<String> {
    effective_below(document, element, |id| cib::resources::parent(document, id), kind, name)
}

/// Like [`effective`], but uses `parent_of` to look up parent resources.
pub fn effective_below<'a>(
    document: &Element,
    element: &Element,
    parent_of: impl Fn(&str) -> Option<&'a Element>,
    kind: &str,
    name: &str,
) -> Option<String> {
    if let Some(value) = current_value(document, &expanded(document, element), kind, name) {
        return Some(value);
    }
    if kind != "meta_attributes" {
        return None;
    }
    let mut above = element.id().and_then(&parent_of);
    while let Some(parent) = above {
        if let Some(value) = current_value(document, parent, kind, name) {
            return Some(value);
        }
        above = parent.id().and_then(&parent_of);
    }
    current_value(document, document.at(&["configuration", "rsc_defaults"])?, kind, name)
}

/// The default timeout of an operation.
pub const OPERATION_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns the timeout of a primitive's action. The primitive's template must already be expanded.
pub fn operation_timeout(document: &Element, primitive: &Element, action: &str) -> Duration {
    timeout_of(document, primitive, |operation| operation.get("name") == Some(action))
}

/// Returns the timeout of the first operation that matches the predicate, or the default timeout if
/// none matches.
pub(crate) fn timeout_of(
    document: &Element,
    primitive: &Element,
    predicate: impl Fn(&Element) -> bool,
) -> Duration {
    let in_sets = |element| {
        ["meta_attributes", "instance_attributes"]
            .into_iter()
            .find_map(|kind| current_value(document, element, kind, "timeout"))
    };
    let operations = primitive.children_named("operations");
    let operation = operations.flat_map(|all| all.children_named("op")).find(|one| predicate(one));
    let configured = operation
        .and_then(|operation| {
            operation.get("timeout").map(str::to_owned).or_else(|| in_sets(operation))
        })
        .or_else(|| in_sets(document.at(&["configuration", "op_defaults"])?));
    configured
        .and_then(|text| text.parse().ok())
        .filter(|Interval(ms)| *ms > 0)
        .map_or(OPERATION_TIMEOUT, |Interval(ms)| Duration::from_millis(ms))
}

fn template<'a>(document: &'a Element, element: &Element) -> Option<&'a Element> {
    let name = element.get("template")?;
    let resources = document.at(&["configuration", "resources"])?;
    resources.children_named("template").find(|known| known.id() == Some(name))
}

/// Returns a primitive with its template expanded as in the scheduler. The template's content comes
/// first. An operation of the primitive replaces the template's operations with the same name and
/// role.
pub fn expanded<'a>(document: &Element, element: &'a Element) -> Cow<'a, Element> {
    let Some(template) = template(document, element) else { return Cow::Borrowed(element) };
    let mut whole = template.clone();
    whole.rename(element.name());
    for (key, value) in element.attributes().filter(|(key, _)| *key != "template") {
        whole.set(key, value);
    }
    let role = |operation: &Element| match operation.get("role") {
        Some("Promoted" | "Master") => "Promoted",
        Some("Stopped") => "Stopped",
        _ => "Started",
    };
    let own: Vec<&Element> =
        element.children_named("operations").flat_map(Element::children).collect();
    let is_own = |operation: &Element| {
        own.iter()
            .any(|one| one.get("name") == operation.get("name") && role(one) == role(operation))
    };
    let rest: Vec<Arc<Element>> = template
        .children_named("operations")
        .flat_map(Element::shared_children)
        .filter(|operation| !is_own(operation))
        .cloned()
        .collect();
    let has_operations = element.child("operations").is_some();
    whole.retain_children(|part| !has_operations || part.name() != "operations");
    for part in element.shared_children() {
        whole.push(Arc::clone(part));
    }
    if has_operations && let Some(operations) = whole.child_mut("operations") {
        rest.into_iter().for_each(|operation| operations.push(operation));
    }
    Cow::Owned(whole)
}

/// Returns a primitive with its template's content appended, except for values that the primitive
/// sets itself.
pub fn with_template(document: &Element, element: &Element) -> Element {
    let Some(template) = template(document, element) else { return element.clone() };
    let mut merged = element.clone();
    merged.unset("template");
    for (key, value) in template.attributes().filter(|(key, _)| *key != "id") {
        if merged.get(key).is_none() {
            merged.set(key, value);
        }
    }
    for part in template.shared_children() {
        let has = |pair: &Element| {
            pair.get("name").is_some_and(|name| own(element, part.name(), name).is_some())
        };
        if part.children().any(has) {
            let mut rest = Element::clone(part);
            rest.retain_children(|pair| !has(pair));
            merged.push(rest);
        } else {
            merged.push(Arc::clone(part));
        }
    }
    merged
}
