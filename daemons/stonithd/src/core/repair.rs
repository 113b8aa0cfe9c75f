//! The part of the configuration that may be changed without a DC, because a DC may need a fencing
//! first: the fence devices, their location constraints and the fencing levels.

use cib::Element;

/// The action of a change request that is a patch of this part.
pub const ACTION: &str = "repair-fencing";

/// Returns `true` if two configurations differ in nothing but their fencing.
pub fn is_repair(before: &Element, after: &Element) -> bool {
    before.get("validate-with") == after.get("validate-with") && split(before).1 == split(after).1
}

/// Returns the fencing of a CIB as XML.
pub fn fencing_of(document: &Element) -> String {
    split(document).0.iter().map(Element::to_xml).collect()
}

/// Returns the elements that configure fencing, and the configuration without them.
fn split(document: &Element) -> (Vec<Element>, Element) {
    let is_device = |one: &&Element| one.get("class") == Some("stonith");
    let devices: Vec<_> =
        cib::resources::primitives(document).filter(is_device).map(Element::id).collect();
    let is_fencing = |one: &Element| match one.name() {
        "primitive" => devices.contains(&one.id()),
        "rsc_location" => devices.contains(&one.get("rsc")),
        name => name == "fencing-topology",
    };
    let mut rest = document.child("configuration").cloned().unwrap_or_default();
    let mut fencing = Vec::new();
    extract(&mut rest, &is_fencing, &mut fencing);
    (fencing, rest)
}

fn extract(parent: &mut Element, is_wanted: &impl Fn(&Element) -> bool, found: &mut Vec<Element>) {
    found.extend(parent.children().filter(|child| is_wanted(child)).cloned());
    parent.retain_children(|child| !is_wanted(child));
    for child in parent.children_mut() {
        if matches!(child.name(), "resources" | "constraints" | "group" | "clone") {
            extract(child, is_wanted, found);
        }
    }
}
