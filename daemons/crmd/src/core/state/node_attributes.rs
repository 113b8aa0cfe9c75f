//! The controller's copy of the transient attributes of all nodes.

use std::collections::BTreeMap;

use model::NodeId;

use crate::core::attributes::Changed;

/// The transient attributes by node and name. Each entry holds the id of the attribute set and the
/// value.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct NodeAttributes(
    BTreeMap<NodeId, BTreeMap<String, (Option<String>, String)>>,
);

impl NodeAttributes {
    /// Sets or removes an attribute. Returns `true` if its value has changed.
    pub(in crate::core) fn note(&mut self, changed: Changed) -> bool {
        let Changed { node, set, name, value } = changed;
        let of_node = self.0.entry(node).or_default();
        match value {
            Some(value) => {
                let old = of_node.insert(name, (set, value.clone()));
                old.is_none_or(|(_, old)| old != value)
            }
            None => of_node.remove(&name).is_some(),
        }
    }

    pub(in crate::core) fn get(&self, node: NodeId, name: &str) -> Option<&str> {
        self.0.get(&node)?.get(name).map(|(_, value)| value.as_str())
    }

    /// Returns the names of a node's attributes.
    pub(in crate::core) fn names(&self, node: NodeId) -> impl Iterator<Item = &str> {
        self.0.get(&node).into_iter().flat_map(BTreeMap::keys).map(String::as_str)
    }

    /// Returns the nodes that have or had an attribute.
    pub(in crate::core) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.keys().copied()
    }

    pub(in crate::core) fn all(&self) -> impl Iterator<Item = Changed> {
        self.0.iter().flat_map(|(node, values)| {
            values.iter().map(|(name, (set, value))| Changed {
                node: *node,
                set: set.clone(),
                name: name.clone(),
                value: Some(value.clone()),
            })
        })
    }
}
