//! Helpers for finding resources, their parents and their members in the CIB.

use crate::Element;

/// The element names of resources.
pub const RESOURCES: [&str; 5] = ["primitive", "group", "clone", "master", "bundle"];

/// Returns `true` if the element is a resource.
pub fn is_resource(element: &Element) -> bool {
    RESOURCES.contains(&element.name())
}

/// Returns the group, clone or bundle that directly contains the resource `id`.
pub fn parent<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    parent_in(cib.at(&["configuration", "resources"])?, id)
}

fn parent_in<'a>(within: &'a Element, id: &str) -> Option<&'a Element> {
    members(within).find_map(|e| {
        if members(e).any(|c| c.id() == Some(id)) { Some(e) } else { parent_in(e, id) }
    })
}

/// Returns the resources directly inside a group, clone or bundle.
pub fn members(element: &Element) -> impl Iterator<Item = &Element> {
    element.children().filter(|child| is_resource(child))
}

/// Returns all primitive resources in the CIB.
pub fn primitives(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.at(&["configuration", "resources"])
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|e| e.name() == "primitive")
}
