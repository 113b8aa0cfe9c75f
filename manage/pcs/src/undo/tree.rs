//! A configuration as a map from the identity of each node to its attributes, its parent and its
//! children.

use std::collections::BTreeMap;

use cib::{Content, Element};

use crate::merge::CONTAINERS;

/// The elements whose `id` names something else, and so is unique only among their siblings.
const LOCAL_IDS: [&str; 7] =
    ["obj_ref", "resource_ref", "role", "role_ref", "acl_target", "acl_user", "node"];

/// The key of the root.
pub(super) const ROOT: &str = "";

#[derive(Clone, Debug)]
pub(super) struct Node {
    /// An element, of which only the name and the attributes count, or a comment.
    pub(super) content: Content,
    pub(super) parent: String,
    pub(super) children: Vec<String>,
    /// The name of the node in messages: that of the nearest element which is no container.
    pub(super) label: String,
}

impl Node {
    pub(super) fn element(&self) -> Option<&Element> {
        match &self.content {
            Content::Element(element) => Some(element),
            Content::Text(_) | Content::Comment(_) => None,
        }
    }

    /// Returns `true` for an element that means nothing by itself. Commands create one with its
    /// first child, and later commands share it.
    pub(super) fn is_container(&self) -> bool {
        self.element().is_some_and(is_container)
    }

    pub(super) fn attributes(&self) -> BTreeMap<&str, &str> {
        self.element().into_iter().flat_map(Element::attributes).collect()
    }
}

pub(super) fn is_container(element: &Element) -> bool {
    CONTAINERS.contains(&element.name())
        && element.attributes().all(|(name, _)| name == "id")
        && element.child("rule").is_none()
}

pub(super) type Tree = BTreeMap<String, Node>;

pub(super) fn flatten(root: &Element) -> Tree {
    let mut tree = Tree::new();
    add(&mut tree, ROOT.to_owned(), root.clone().into(), ROOT, root.name());
    tree
}

fn add(tree: &mut Tree, key: String, content: Content, parent: &str, outer_label: &str) {
    let label = outer_label.to_owned();
    let mut node = Node { content, parent: parent.to_owned(), children: Vec::new(), label };
    let element = node.element().cloned().unwrap_or_default();
    if element.name() == "nvpair" {
        node.label = format!("{} of {outer_label}", element.get("name").unwrap_or("a value"));
    } else if let Some(name) = element.get("uname").or(element.id()) {
        if !CONTAINERS.contains(&element.name()) {
            name.clone_into(&mut node.label);
        }
    } else if parent == ROOT && !element.name().is_empty() {
        node.label = element.name().replace("crm_config", "the cluster");
    }
    // Reserve the key, so that a descendant with the same id gets another one.
    tree.insert(key.clone(), node.clone());
    for child in element.content() {
        let mut child_key = identity(&key, child);
        while tree.contains_key(&child_key) {
            child_key.push('+');
        }
        node.children.push(child_key.clone());
        add(tree, child_key, child.clone(), &key, &node.label);
    }
    tree.insert(key, node);
}

/// Returns the key under which a node is recognised in all versions.
fn identity(parent: &str, content: &Content) -> String {
    let element = match content {
        Content::Element(element) => element,
        Content::Text(text) => return format!("{parent}/text {text}"),
        Content::Comment(text) => return format!("{parent}/comment {text}"),
    };
    let kind = element.name();
    // A pair is known by its name, because tools give different ids to the same option.
    let name = element.get("name").filter(|_| kind == "nvpair");
    match (name, element.id()) {
        (None, Some(id)) if !LOCAL_IDS.contains(&kind) => format!("{kind} {id}"),
        (name, id) => {
            format!("{parent}/{kind} {}", name.or(id).or(element.get("id-ref")).unwrap_or_default())
        }
    }
}

/// Returns `true` for a property that no undo changes.
pub(super) fn is_written_by_cluster(node: &Node) -> bool {
    let is_mark = |pair: &Element| {
        matches!(pair.get("name"), Some(cib::move_over::MARK | cib::move_over::SAVED))
    };
    node.parent.starts_with("cluster_property_set ")
        && node.element().is_some_and(|pair| crate::desired::is_own_property(pair) || is_mark(pair))
}
