//! Shrinks a failing CIB to a minimal one that still fails.

use cib::{Content, Element};

use crate::altered::is_state;

/// The maximum number of smaller CIBs to try when shrinking a failing one. It is large enough for
/// generated CIBs.
const TRIES_MAX: usize = 800;

/// The structural elements that are never removed when a CIB is shrunk.
const REQUIRED_ELEMENTS: [&str; 8] = [
    "cib",
    "configuration",
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "status",
    "lrm_resources",
];

/// Removes elements, outermost first, as long as `shows` returns `true` for the result.
pub(crate) fn smallest(document: Element, shows: &mut dyn FnMut(&Element) -> bool) -> Element {
    let mut best = document;
    // Require consistent candidates only if the original CIB is consistent. One from Pacemaker's
    // test suite may not be.
    let keep_consistent = is_consistent(&best);
    let mut tries = 0;
    loop {
        let mut smaller = false;
        let mut at = 0;
        while at < best.descendants().count() {
            tries += 1;
            if tries > TRIES_MAX {
                return best;
            }
            match without(&best, at)
                .filter(|one| (!keep_consistent || is_consistent(one)) && shows(one))
            {
                Some(candidate) => {
                    best = candidate;
                    smaller = true;
                }
                None => at += 1,
            }
        }
        if !smaller {
            return best;
        }
    }
}

/// Returns a copy of the CIB without the element at index `at` in document order, or `None` if that
/// element must stay.
fn without(document: &Element, at: usize) -> Option<Element> {
    let element = document.descendants().nth(at)?;
    if REQUIRED_ELEMENTS.contains(&element.name()) || element.descendants().any(is_fixed) {
        return None;
    }
    let mut copy = document.clone();
    let mut left = at;
    remove(&mut copy, &mut left);
    Some(copy)
}

/// Returns `true` for a setting that must stay because its default depends on Pacemaker's build
/// options.
fn is_fixed(element: &Element) -> bool {
    element.get("name") == Some("concurrent-fencing")
}

/// Returns `true` if the CIB has no empty collective resources, and no constraint or status entry
/// that refers to a missing resource or node.
fn is_consistent(document: &Element) -> bool {
    let Some(resources) = document.at(&["configuration", "resources"]) else { return true };
    let filled = resources
        .descendants()
        .filter(|element| matches!(element.name(), "group" | "clone"))
        .all(|holder| {
            holder.children().any(|child| child.get("type").is_some() || child.name() == "group")
        });
    let whole = bundles(resources).all(|bundle| {
        let contained = bundle.children().any(|child| child.get("image").is_some());
        let reached = bundle.child("network").is_some_and(|network| {
            network.get("ip-range-start").is_some() || network.get("control-port").is_some()
        });
        contained && (reached || bundle.child("primitive").is_none())
    });
    // The schema rejects an empty rule.
    let ruled = document
        .descendants()
        .filter(|element| element.name() == "rule")
        .all(|rule| rule.children().next().is_some());
    let tags = document.at(&["configuration", "tags"]);
    let there = |id: &str| {
        resources.find_id(id).is_some() || tags.is_some_and(|tags| tags.find_id(id).is_some())
    };
    let named = document
        .at(&["configuration", "constraints"])
        .into_iter()
        .flat_map(Element::descendants)
        .flat_map(|element| {
            let reference = (element.name() == "resource_ref").then(|| element.id()).flatten();
            let names = ["rsc", "with-rsc", "first", "then"].map(|name| element.get(name));
            names.into_iter().flatten().chain(reference)
        })
        .all(there);
    let known = document
        .descendants()
        .filter(|element| element.name() == "lrm_resource")
        .filter_map(Element::id)
        .all(|id| {
            let made =
                |bundle: &Element| id.starts_with(&format!("{}-", bundle.id().unwrap_or_default()));
            let removed = id.starts_with("gone");
            removed || there(id.split(':').next().unwrap_or(id)) || bundles(resources).any(made)
        });
    let nodes = || document.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let housed = document
        .descendants()
        .filter(|element| is_state(element))
        .filter_map(|state| state.get("uname"))
        .all(|name| nodes().any(|node| node.get("uname") == Some(name)));
    filled && whole && ruled && named && known && housed
}

fn bundles(resources: &Element) -> impl Iterator<Item = &Element> {
    resources.children().filter(|element| element.name() == "bundle")
}

/// Removes the element that comes `left` elements after `parent` in document order.
fn remove(parent: &mut Element, left: &mut usize) -> bool {
    let positions: Vec<usize> = parent
        .content()
        .iter()
        .enumerate()
        .filter(|(_, content)| matches!(content, Content::Element(_)))
        .map(|(position, _)| position)
        .collect();
    for (number, position) in positions.into_iter().enumerate() {
        *left = left.saturating_sub(1);
        if *left == 0 {
            parent.content_mut().remove(position);
            return true;
        }
        if parent.children_mut().nth(number).is_some_and(|child| remove(child, left)) {
            return true;
        }
    }
    false
}

/// Tests that shrinking keeps only the required elements and their dependencies.
pub(crate) fn check() -> Result<(), String> {
    let document = cib::parse(
        "<cib><configuration><nodes><node id='1' uname='n'/><node id='2' uname='o'/></nodes>\
         <resources><primitive id='a' type='x'/><group id='g'><primitive id='b' type='x'/>\
         <primitive id='c' type='x'/></group></resources></configuration>\
         <status><node_state id='3' uname='n'/><node_state id='4' uname='o'/></status></cib>",
    )
    .map_err(|error| error.to_string())?;
    let wanted = ["c", "3"];
    let small = smallest(document, &mut |candidate| {
        wanted.iter().all(|id| candidate.find_id(id).is_some())
    });
    let ids: Vec<&str> = small.descendants().filter_map(Element::id).collect();
    if ids == ["1", "g", "c", "3"] {
        Ok(())
    } else {
        Err(format!("{ids:?} are left of 1, g, c and 3"))
    }
}
