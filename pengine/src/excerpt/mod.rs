//! Excerpts: as much of a document as a question needs. Most of a large one tells that all is well with resources
//! that nobody asked about, and to send and read that takes longer than to answer.

mod about_resource;
mod histories;
mod quiet_history;
mod state_excerpt;

pub use about_resource::{about_resource, is_enough};
pub use state_excerpt::for_state;

use std::sync::Arc;

use cib::{Content, Element};

use histories::Histories;
use state_excerpt::Brief;

/// What is remembered from one excerpt for the next, which is mostly of nearly the same document.
#[derive(Debug, Default)]
pub struct Memory {
    histories: Histories,
    configuration: Option<Brief>,
    /// The resources section, and whether something in it makes nodes.
    resources: Option<(Arc<Element>, bool)>,
}

impl Memory {
    /// Reads what is new in a document, and tells whether anything can be left out of it: resources that make nodes have
    /// consequences for all others, and what an old schema says means something else today.
    fn read(&mut self, document: &Element) -> bool {
        self.histories.read(document);
        let schema = document.get("validate-with").unwrap_or("none");
        let is_old =
            ["pacemaker-0", "pacemaker-1", "pacemaker-2"].iter().any(|old| schema.starts_with(old));
        let mut sections =
            document.child("configuration").into_iter().flat_map(Element::shared_children);
        let Some(resources) = sections.find(|one| one.name() == "resources") else { return false };
        let known = self.resources.take().filter(|(known, _)| Arc::ptr_eq(known, resources));
        let known = known.unwrap_or_else(|| (Arc::clone(resources), makes_nodes(resources)));
        let makes_nodes = self.resources.insert(known).1;
        !is_old && !makes_nodes && !has_made_nodes(document, &self.histories)
    }
}

/// Tells whether there are nodes that resources make, or have made before these were deleted.
fn has_made_nodes(document: &Element, histories: &Histories) -> bool {
    let mut nodes =
        document.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let mut states = document.child("status").into_iter().flat_map(Element::children);
    nodes.any(|node| node.get("type") == Some("remote"))
        || states.any(|state| state.get("remote_node").is_some())
        || histories.of_states().flatten().any(|history| history.is_of_remote)
}

fn makes_nodes(resources: &Element) -> bool {
    let has_guest = |primitive: &Element| {
        let sets = primitive.children_named("meta_attributes");
        sets.flat_map(Element::children)
            .any(|pair| matches!(pair.get("name"), Some("remote-node" | "container")))
    };
    resources.children().any(|one| match one.name() {
        "primitive" | "template" => one.get("type") == Some("remote") || has_guest(one),
        "bundle" => true,
        _ => makes_nodes(one),
    })
}

/// Tells whether something here or below stands for what is written elsewhere.
fn refers(element: &Element) -> bool {
    element.descendants().any(|one| one.get("id-ref").is_some())
}

/// Puts another element in the place of the first child of this name.
fn replace_child(parent: &mut Element, name: &str, other: impl FnOnce(&Element) -> Arc<Element>) {
    let mut children = parent.content_mut().iter_mut().filter_map(|content| match content {
        Content::Element(child) => Some(child),
        Content::Text(_) | Content::Comment(_) => None,
    });
    if let Some(child) = children.find(|child| child.name() == name) {
        *child = other(child);
    }
}
