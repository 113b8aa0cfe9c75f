//! Resolves `id-ref` references to the attribute sets and operations of other resources.

use std::borrow::Cow;

use cib::Element;

use crate::ids;

/// The child elements of a resource that can be `id-ref` references.
const PARTS: [&str; 4] = ["instance_attributes", "meta_attributes", "utilization", "operations"];

fn target<'a>(cib: &'a Element, element: &Element) -> Option<&'a Element> {
    cib.find_id(element.get("id-ref")?)
}

/// Returns `element` with its references replaced by their targets. The result is for reading only.
pub fn resolved<'a>(cib: &Element, element: &'a Element) -> Cow<'a, Element> {
    if !element.descendants().any(|part| part.get("id-ref").is_some()) {
        return Cow::Borrowed(element);
    }
    let mut whole = element.clone();
    for part in whole.children_mut() {
        if let Some(target) = target(cib, part) {
            *part = target.clone();
        }
        for pair in part.children_mut().filter(|pair| pair.name() == "nvpair") {
            let Some(target) = target(cib, pair) else { continue };
            let name = pair.get("name").or(target.get("name")).unwrap_or_default().to_owned();
            *pair = target.clone().with("name", name);
        }
    }
    Cow::Owned(whole)
}

/// Replaces a resource's `id-ref` references with copies of the elements that they refer to, so
/// that a later change affects only this resource.
pub fn inline_references(cib: &mut Element, owner: &str) {
    let Some(element) = find_owner(cib, owner) else { return };
    let refers = |part: &Element| PARTS.contains(&part.name()) && part.get("id-ref").is_some();
    if !element.children().any(refers) {
        return;
    }
    let mut element = element.clone();
    for part in element.children_mut().filter(|part| refers(part)) {
        let Some(target) = target(cib, part) else { continue };
        let mut copy = target.clone();
        rename(cib, &mut copy, owner);
        *part = copy;
    }
    if let Some(place) = find_owner_mut(cib, owner) {
        *place = element;
    }
}

/// Returns the element with this id. It prefers a resource, because the entry of a remote node has
/// the id of its connection.
pub(crate) fn find_owner<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    cib.at(&RESOURCES).and_then(|all| all.find_id(id)).or_else(|| cib.find_id(id))
}

/// Like [`find_owner`], but ignores the status section.
pub(crate) fn find_configured<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    let resource = cib.at(&RESOURCES).and_then(|all| all.find_id(id));
    resource.or_else(|| cib.child("configuration")?.find_id(id))
}

/// Like [`find_owner`], but returns a mutable reference.
pub(crate) fn find_owner_mut<'a>(cib: &'a mut Element, id: &str) -> Option<&'a mut Element> {
    if cib.at(&RESOURCES).is_some_and(|all| all.find_id(id).is_some()) {
        return cib.at_mut(&RESOURCES)?.find_id_mut(id);
    }
    cib.find_id_mut(id)
}

const RESOURCES: [&str; 2] = ["configuration", "resources"];

/// Prefixes the ids of an element and its descendants with the id `owner`.
fn rename(cib: &Element, element: &mut Element, owner: &str) {
    if let Some(id) = element.id() {
        let id = ids::free(cib, &format!("{owner}-{id}"));
        element.set("id", id);
    }
    for child in element.children_mut() {
        rename(cib, child, owner);
    }
}

#[cfg(test)]
mod tests {
    use super::{inline_references, resolved};

    const DOCUMENT: &str = r#"<cib><primitive id="a"><instance_attributes id="s"><nvpair id="n" name="x" value="1"/></instance_attributes><operations id="o"><op id="m" name="monitor" interval="9"/></operations></primitive><primitive id="b"><instance_attributes id-ref="s"/><operations id-ref="o"/></primitive></cib>"#;

    #[test]
    fn references_of_a_resource_are_resolved() {
        let cib = cib::parse(DOCUMENT).unwrap();
        let whole = resolved(&cib, cib.find_id("b").unwrap());
        assert_eq!(crate::nvset::value(&whole, "instance_attributes", "x"), Some("1"));
    }

    #[test]
    fn copies_have_ids_of_their_own_and_the_original_stays() {
        let mut cib = cib::parse(DOCUMENT).unwrap();
        inline_references(&mut cib, "b");
        let expected = r#"<primitive id="b"><instance_attributes id="b-s"><nvpair id="b-n" name="x" value="1"/></instance_attributes><operations id="b-o"><op id="b-m" name="monitor" interval="9"/></operations></primitive>"#;
        assert_eq!(cib.find_id("b").unwrap().to_xml_compact(), expected);
        assert!(DOCUMENT.contains(&cib.find_id("a").unwrap().to_xml_compact()));
    }
}
