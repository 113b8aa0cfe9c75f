//! Builds excerpts of a CIB that contain only what a query needs.
//!
//! Most of a large CIB describes healthy, unrelated resources. Sending and parsing that data would
//! take longer than the query itself.
//!
//! The excerpt for one resource contains the resources that constraints tie to it, and those that
//! can affect whole nodes. It does not preserve the number of resources on each node. If that
//! number breaks a tie between nodes, the whole CIB is used instead.

mod about_resource;
mod histories;
mod quiet_history;
mod state_excerpt;

pub use about_resource::{about_resource, is_enough};
pub use state_excerpt::for_state;

use std::sync::Arc;

use cib::{Content, Element};

use histories::Histories;
use state_excerpt::ReducedConfiguration;

/// A cache that speeds up building reduced copies (excerpts) of successive CIBs, which are usually
/// almost identical.
#[derive(Debug, Default)]
pub struct ExcerptCache {
    histories: Histories,
    configuration: Option<ReducedConfiguration>,
    /// The resources section, paired with a flag that is `true` if the section defines remote,
    /// guest or bundle nodes.
    resources: Option<(Arc<Element>, bool)>,
}

impl ExcerptCache {
    /// Updates the cache from a CIB and returns `true` if that CIB can be reduced to an excerpt.
    ///
    /// This is not possible with remote, guest or bundle nodes, which affect all resources. It is
    /// also not possible with a schema older than `pacemaker-3`, whose semantics differ.
    fn read(&mut self, document: &Element) -> bool {
        self.histories.read(document);
        let schema = document.get("validate-with").unwrap_or("none");
        let is_old =
            ["pacemaker-0", "pacemaker-1", "pacemaker-2"].iter().any(|old| schema.starts_with(old));
        let mut sections =
            document.child("configuration").into_iter().flat_map(Element::shared_children);
        let Some(resources) = sections.find(|one| one.name() == "resources") else { return false };
        let known = self.resources.take().filter(|(known, _)| Arc::ptr_eq(known, resources));
        let known =
            known.unwrap_or_else(|| (Arc::clone(resources), defines_remote_nodes(resources)));
        let defines_remote_nodes = self.resources.insert(known).1;
        !is_old && !defines_remote_nodes && !has_remote_nodes(document, &self.histories)
    }
}

/// Returns `true` if the CIB has remote or guest nodes, including those whose resources have been
/// deleted.
fn has_remote_nodes(document: &Element, histories: &Histories) -> bool {
    let mut nodes =
        document.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let mut states = document.child("status").into_iter().flat_map(Element::children);
    nodes.any(|node| node.get("type") == Some("remote"))
        || states.any(|state| state.get("remote_node").is_some())
        || histories.of_states().flatten().any(|history| history.is_remote_connection)
}

fn defines_remote_nodes(resources: &Element) -> bool {
    let has_guest = |primitive: &Element| {
        let sets = primitive.children_named("meta_attributes");
        sets.flat_map(Element::children)
            .any(|pair| matches!(pair.get("name"), Some("remote-node" | "container")))
    };
    resources.children().any(|one| match one.name() {
        "primitive" | "template" => one.get("type") == Some("remote") || has_guest(one),
        "bundle" => true,
        _ => defines_remote_nodes(one),
    })
}

/// Returns `true` if the element or any descendant has an `id-ref`.
fn has_id_ref(element: &Element) -> bool {
    element.descendants().any(|one| one.get("id-ref").is_some())
}

/// Replaces the first child named `name` with the result of calling `other` on it.
fn replace_child(parent: &mut Element, name: &str, other: impl FnOnce(&Element) -> Arc<Element>) {
    let mut children = parent.content_mut().iter_mut().filter_map(|content| match content {
        Content::Element(child) => Some(child),
        Content::Text(_) | Content::Comment(_) => None,
    });
    if let Some(child) = children.find(|child| child.name() == name) {
        *child = other(child);
    }
}
