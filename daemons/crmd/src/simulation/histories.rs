//! An index of the operation histories in the status section, which avoids a search for each
//! simulated result.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::{Content, Element};

use crate::core::graph::GraphAction;

/// The positions of the `lrm_resource` elements, by node name and id. A node is indexed at its first use.
#[derive(Debug, Default)]
pub(super) struct Histories(BTreeMap<String, BTreeMap<String, Position>>);

#[derive(Clone, Copy, Debug)]
struct Position {
    /// The index of the `lrm_resource` element among the children of `lrm_resources`.
    index: usize,
    is_repeated: bool,
}

/// The history of one resource on one node.
pub(super) struct History<'a> {
    pub(super) element: &'a mut Element,
    /// `true` if the node has a second `lrm_resource` element with the same ID.
    is_repeated: bool,
}

impl History<'_> {
    /// Returns the call ID for a new result, one above the highest in this history. Returns 1 if
    /// the node has two histories for the resource.
    pub(super) fn next_call(&self) -> i64 {
        if self.is_repeated {
            return 1;
        }
        let calls = self.element.children().filter_map(|op| op.get("call-id")?.parse::<i64>().ok());
        calls.max().unwrap_or(0).max(0).saturating_add(1)
    }
}

impl Histories {
    /// Drops the index of a node whose histories were erased.
    pub(super) fn forget(&mut self, node: &str) {
        self.0.remove(node);
    }

    /// Returns the history for an action on `resource`, and creates it if it is missing.
    pub(super) fn find<'a>(
        &mut self,
        document: &'a mut Element,
        action: &GraphAction,
        resource: &str,
    ) -> History<'a> {
        let node = action.node.as_deref().unwrap_or_default();
        let uuid = action.node_uuid.as_deref();
        let lrm = super::node_state(document, node, uuid).child_or_insert("lrm");
        let list = super::with_id(lrm, uuid.unwrap_or(node)).child_or_insert("lrm_resources");
        let positions = self.0.entry(node.to_owned()).or_insert_with(|| positions(list));
        // Use the name with the clone instance number only if such a history already exists. A new
        // history is named without it.
        let plain = action.resource.as_ref().map_or(resource, |resource| resource.id.as_str());
        let name = if positions.contains_key(resource) { resource } else { plain };
        let position = *positions.entry(name.to_owned()).or_insert_with(|| {
            list.push(empty_history(name, action));
            Position { index: list.content().len() - 1, is_repeated: false }
        });
        let Content::Element(element) = &mut list.content_mut()[position.index] else {
            unreachable!("only elements are indexed")
        };
        History { element: Arc::make_mut(element), is_repeated: position.is_repeated }
    }
}

fn positions(list: &Element) -> BTreeMap<String, Position> {
    let mut positions = BTreeMap::new();
    for (index, content) in list.content().iter().enumerate() {
        if let Content::Element(history) = content
            && let Some(id) = history.id()
        {
            positions
                .entry(id.to_owned())
                .and_modify(|first: &mut Position| first.is_repeated = true)
                .or_insert(Position { index, is_repeated: false });
        }
    }
    positions
}

fn empty_history(name: &str, action: &GraphAction) -> Element {
    let mut element = Element::new("lrm_resource").with("id", name);
    if let Some(resource) = &action.resource {
        element.set("class", resource.class.as_str());
        if let Some(provider) = &resource.provider {
            element.set("provider", provider.as_str());
        }
        element.set("type", resource.kind.as_str());
    }
    element
}
