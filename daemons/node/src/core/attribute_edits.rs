//! Separates the transient attributes from a tool's change of the CIB.
//!
//! The DC applies a change to the configuration alone, and the status section only shows the
//! attributes. So the tool's node tries a change that is aimed at attributes on its whole CIB, with
//! the caller's access lists. The differences become requests to the attribute store.

use std::collections::{BTreeMap, BTreeSet};

use cib::edit::{self, Request, Target};
use cib::versions::{self, ChangeScope, Version};
use cib::{Content, Element, xpath};
use model::ExitCode;

use super::message::{Change, Outcome};
use super::{changes, size};

const ATTRIBUTES: &str = "transient_attributes";
const SET: &str = "instance_attributes";
const PAIR: &str = "nvpair";

/// The beginning of each path in a patch that leads into the status section.
const STATUS_PATH: &str = "/cib/status";

/// A change of one transient attribute.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AttributeEdit {
    /// The name of the node, or its ID if the status section has no name.
    pub(crate) node: String,
    /// The set of a new attribute. An existing attribute stays in its set.
    pub(crate) set: Option<String>,
    pub(crate) name: String,
    /// The new value, or `None` to delete the attribute.
    pub(crate) value: Option<String>,
}

impl AttributeEdit {
    /// Returns `true` if the status section of `document` has the result of this edit.
    pub(crate) fn is_shown_in(&self, document: &Element) -> bool {
        let state = states(document).find(|state| node_name(state) == self.node);
        let pair = state.into_iter().flat_map(pairs).find(|pair| pair.name == self.name);
        pair.map(|pair| pair.value) == self.value.as_deref()
    }
}

/// The parts of a tool's change.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct SplitChange {
    /// The change for the DC, if one is needed.
    pub(crate) for_dc: Option<Change>,
    pub(crate) attributes: Vec<AttributeEdit>,
}

impl SplitChange {
    /// Leaves the whole change to the DC.
    fn whole(change: Change) -> Self {
        Self { for_dc: Some(change), attributes: Vec::new() }
    }
}

/// Returns `false` if a change cannot affect attributes. This test parses nothing.
pub(crate) fn may_have_attributes(change: &Change) -> bool {
    let section = change.section.as_str();
    let is_configuration = section == "configuration" || edit::SECTIONS.contains(&section);
    let is_possible = match change.action.as_str() {
        "patch" => change.xml.contains(STATUS_PATH),
        "create" | "modify" | "replace" | "delete" | "delete-all" => {
            !change.xpath.is_empty() || !is_configuration
        }
        _ => false,
    };
    is_possible && size::admit_text(&change.xml).is_ok()
}

/// Splits a change of `document`, which is the CIB as tools see it.
///
/// # Errors
/// Returns the outcome for the caller if a change that is aimed at attributes does not apply, or if
/// the access lists forbid any part of it.
pub(crate) fn split(document: &Element, change: Change) -> Result<SplitChange, Outcome> {
    let request = changes::request(&change).ok();
    let Some(request) = request.filter(|request| is_aimed_at_attributes(document, request)) else {
        return Ok(SplitChange::whole(change));
    };
    let after = changes::apply_change(document, &change)?;
    // States are matched by ID. With a repeated ID, the right to write one state would reach the
    // attributes of another node.
    let mut ids = BTreeSet::new();
    if !states(&after).all(|state| ids.insert(state.id())) {
        let text = "the change would give two <node_state> elements the same id";
        return Err(Outcome::refused(ExitCode::Config, text));
    }
    let attributes = differences(document, &after);
    // Only the controller writes the rest of the status section. The DC refuses a patch of it, and
    // ignores it in other changes.
    if (attributes.is_empty() || matches!(request, Request::Patch(_)))
        && status_without_attributes(document) != status_without_attributes(&after)
    {
        return Ok(SplitChange::whole(change));
    }
    let (old, new) = (Version::of(document), Version::of(&after));
    let needs_dc = (old.admin_epoch, old.epoch) != (new.admin_epoch, new.epoch)
        || versions::change_scope(document, &after) == ChangeScope::Configuration;
    Ok(SplitChange { for_dc: needs_dc.then(|| without_status(change, request)), attributes })
}

fn is_aimed_at_attributes(document: &Element, request: &Request) -> bool {
    match request {
        Request::Patch(patch) => patch.children().any(is_status_change),
        // A saved CIB has outdated promotion scores and fail counts, or none at all.
        Request::Replace { target: Target::Document | Target::XPath(_), xml }
            if xml.name() == "cib" =>
        {
            false
        }
        Request::Create { target, xml }
        | Request::Modify { target, xml, .. }
        | Request::Replace { target, xml } => reaches_attributes(document, target, Some(xml)),
        Request::Delete { target, xml } | Request::DeleteAll { target, xml } => {
            reaches_attributes(document, target, xml.as_ref())
        }
        Request::Upgrade | Request::Erase | Request::Bump => false,
    }
}

fn reaches_attributes(document: &Element, target: &Target, xml: Option<&Element>) -> bool {
    match target {
        Target::Section(name) => name == "status" && xml.is_some_and(has_attributes),
        Target::XPath(text) => {
            let brings_attributes = xml.is_some_and(has_attributes);
            xpath::select(document, text).unwrap_or_default().iter().any(|found| {
                is_in_status(document, &found.place)
                    && (brings_attributes || is_attribute_element(found.element))
            })
        }
        Target::Document => xml.is_some_and(|xml| match xml.name() {
            "cib" => xml.child("status").is_some_and(has_attributes),
            "status" | "node_state" | ATTRIBUTES => has_attributes(xml),
            SET | PAIR => states(document)
                .filter_map(|state| state.child(ATTRIBUTES))
                .flat_map(Element::descendants)
                .any(|one| {
                    one.name() == xml.name() && (xml.id().is_none() || one.id() == xml.id())
                }),
            _ => false,
        }),
    }
}

fn is_in_status(document: &Element, place: &[usize]) -> bool {
    let section = place.first().and_then(|at| document.content().get(*at));
    matches!(section, Some(Content::Element(section)) if section.name() == "status")
}

fn is_attribute_element(element: &Element) -> bool {
    matches!(element.name(), ATTRIBUTES | SET | PAIR)
}

fn has_attributes(xml: &Element) -> bool {
    xml.descendants().any(is_attribute_element)
}

/// Returns `true` if an entry of a patch changes the status section.
fn is_status_change(entry: &Element) -> bool {
    entry.get("path").is_some_and(|path| path.starts_with(STATUS_PATH))
}

/// Returns the part of a change that the DC can apply.
fn without_status(change: Change, request: Request) -> Change {
    if let Request::Patch(mut patch) = request {
        patch.retain_children(|entry| !is_status_change(entry));
        // The digest includes the status section, and has been verified here.
        patch.unset("digest");
        return Change { xml: patch.to_xml(), ..change };
    }
    if let Request::Modify { mut xml, .. } = request {
        xml.retain_children(|child| child.name() != "status");
        return Change { xml: xml.to_xml(), ..change };
    }
    change
}

/// An attribute in a `<node_state>`.
struct Pair<'a> {
    set: Option<&'a str>,
    name: &'a str,
    value: &'a str,
}

fn states(document: &Element) -> impl Iterator<Item = &Element> {
    document.child("status").into_iter().flat_map(|status| status.children_named("node_state"))
}

fn node_name(state: &Element) -> &str {
    state.get("uname").or_else(|| state.id()).unwrap_or_default()
}

fn pairs(state: &Element) -> Vec<Pair<'_>> {
    let mut found = Vec::new();
    for set in state.children_named(ATTRIBUTES).flat_map(|all| all.children_named(SET)) {
        for pair in set.children_named(PAIR) {
            let name = pair.get("name").filter(|name| !name.is_empty());
            if let (Some(name), Some(value)) = (name, pair.get("value")) {
                found.push(Pair { set: set.id(), name, value });
            }
        }
    }
    found
}

/// Returns the changed attributes of the nodes that have a `<node_state>` in both documents.
fn differences(before: &Element, after: &Element) -> Vec<AttributeEdit> {
    let new_states: BTreeMap<_, _> = states(after).map(|state| (state.id(), state)).collect();
    let mut edits = Vec::new();
    for state in states(before) {
        let Some(new_state) = new_states.get(&state.id()) else { continue };
        let old: BTreeMap<&str, &str> =
            pairs(state).iter().map(|pair| (pair.name, pair.value)).collect();
        let edit = |set: Option<&str>, name: &str, value: Option<&str>| AttributeEdit {
            node: node_name(state).to_owned(),
            set: set.map(str::to_owned),
            name: name.to_owned(),
            value: value.map(str::to_owned),
        };
        let mut deleted = old.clone();
        // If a change adds a second element with an existing name, its value replaces the old one.
        for Pair { set, name, value } in pairs(new_state) {
            deleted.remove(name);
            let known = old.get(name).copied();
            if known != Some(value) {
                edits.push(edit(set.filter(|_| known.is_none()), name, Some(value)));
            }
        }
        edits.extend(deleted.into_keys().map(|name| edit(None, name, None)));
    }
    edits
}

fn status_without_attributes(document: &Element) -> Option<Element> {
    let mut status = document.child("status")?.clone();
    for state in status.children_mut() {
        if let Some(all) = state.child_mut(ATTRIBUTES) {
            all.retain_children(|child| child.name() != SET);
        }
        state.retain_children(|child| child.name() != ATTRIBUTES || !child.content().is_empty());
    }
    Some(status)
}

#[cfg(test)]
mod tests;
