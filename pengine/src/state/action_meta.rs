//! The meta-attributes of an action: shared values from its operation's definition, plus values
//! specific to the action.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::rules::Pairs;
use crate::basics::task::Key;
use crate::state::cluster::Cluster;
use crate::state::operation;

type Text = Cow<'static, str>;

/// The meta-attributes of one action. Each name occurs once.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActionMeta {
    of_operation: Arc<Pairs>,
    /// The action's own values, which override those of the operation.
    own: Vec<(Text, Text)>,
}

impl ActionMeta {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let own = self.own.iter().find(|(known, _)| known == name).map(|(_, value)| &**value);
        own.or_else(|| self.of_operation.get(name).map(String::as_str))
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Sets a value for this action only.
    pub(crate) fn insert(&mut self, name: impl Into<Text>, value: impl Into<Text>) {
        let (name, value) = (name.into(), value.into());
        match self.own.iter_mut().find(|(known, _)| *known == name) {
            Some((_, known)) => *known = value,
            None => {
                // Reserve exactly one slot for the first value, because most actions never get a
                // second.
                self.own.reserve_exact(usize::from(self.own.is_empty()));
                self.own.push((name, value));
            }
        }
    }

    /// Sets a value unless the name already has one.
    pub(crate) fn insert_missing(&mut self, name: impl Into<Text>, value: impl Into<Text>) {
        let name = name.into();
        if !self.contains(&name) {
            self.insert(name, value);
        }
    }

    /// Sets all of the given values, replacing existing ones.
    pub(crate) fn extend(&mut self, pairs: &Pairs) {
        for (name, value) in pairs {
            self.insert(name.clone(), value.clone());
        }
    }

    /// Returns all names and values, in arbitrary order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let is_own = |name: &str| self.own.iter().any(|(known, _)| known == name);
        let shared = self.of_operation.iter().filter(move |(name, _)| !is_own(name));
        let shared = shared.map(|(name, value)| (name.as_str(), value.as_str()));
        shared.chain(self.own.iter().map(|(name, value)| (&**name, &**value)))
    }
}

/// A lazily filled cache of the operation definitions in the CIB.
#[derive(Debug, Default)]
pub(crate) struct Operations(BTreeMap<(usize, Key), Operation>);

/// The cached definition of one operation. All instances of a clone share it.
#[derive(Debug)]
struct Operation {
    /// The resource's element. It is kept alive because its address is the cache key.
    _resource: Arc<Element>,
    entry: Option<Arc<Element>>,
    /// The meta-attributes, or `None` if rules make them depend on the node.
    meta: Option<Arc<Pairs>>,
}

impl Operations {
    /// Returns the meta-attributes of an operation on a node.
    pub(crate) fn meta(
        &mut self,
        cluster: &Cluster,
        resource: ResourceIx,
        key: Key,
        node: Option<NodeIx>,
    ) -> ActionMeta {
        let xml = &cluster[resource].xml;
        let operation = self.0.entry((Arc::as_ptr(xml).addr(), key)).or_insert_with(|| {
            let entry = operation::configured(cluster, resource, key);
            let depends_on_node = Cell::new(false);
            let meta = operation::meta(
                cluster,
                resource,
                key,
                node,
                entry.as_deref(),
                Some(&depends_on_node),
            );
            let meta = (!depends_on_node.get()).then(|| Arc::new(meta));
            Operation { _resource: Arc::clone(xml), entry, meta }
        });
        let of_operation = match &operation.meta {
            Some(meta) => Arc::clone(meta),
            None => {
                let entry = operation.entry.as_deref();
                Arc::new(operation::meta(cluster, resource, key, node, entry, None))
            }
        };
        ActionMeta { of_operation, own: Vec::new() }
    }

    /// Returns the `op` element that defines an operation, if there is one.
    pub(crate) fn entry(
        &self,
        cluster: &Cluster,
        resource: ResourceIx,
        key: Key,
    ) -> Option<Arc<Element>> {
        match self.0.get(&(Arc::as_ptr(&cluster[resource].xml).addr(), key)) {
            Some(operation) => operation.entry.clone(),
            None => operation::configured(cluster, resource, key),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::ActionMeta;

    #[test]
    fn action_meta_overrides_operation_meta_without_modifying_it() {
        let shared = Arc::new([("timeout".to_owned(), "20s".to_owned())].into());
        let mut meta = ActionMeta { of_operation: Arc::clone(&shared), own: Vec::new() };
        meta.insert_missing("timeout", "1s");
        assert_eq!(meta.get("timeout"), Some("20s"));
        meta.insert("timeout", "5s");
        meta.insert("timeout", "6s");
        meta.insert_missing("op_target_rc", "7");
        let output: Vec<_> = meta.iter().collect();
        assert_eq!(output, [("timeout", "6s"), ("op_target_rc", "7")]);
        assert_eq!(shared.get("timeout").map(String::as_str), Some("20s"));
        assert!(!meta.contains("interval"));
    }
}
