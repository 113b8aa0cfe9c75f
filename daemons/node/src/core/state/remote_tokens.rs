//! The `remote-token` of each remote node.

use std::collections::BTreeMap;

use model::{NodeName, remote_token};

/// The configured values in milliseconds. An invalid one is kept as text, for the warning.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct RemoteTokens(BTreeMap<NodeName, Result<u64, String>>);

impl RemoteTokens {
    pub(in crate::core) fn new(configured: &BTreeMap<NodeName, String>) -> Self {
        let parse = |text: &String| remote_token::parse(text).ok_or_else(|| text.clone());
        Self(configured.iter().map(|(node, text)| (node.clone(), parse(text))).collect())
    }

    /// Returns the value of a node, unless it is missing or invalid.
    pub(in crate::core) fn get(&self, node: &NodeName) -> Option<u64> {
        self.0.get(node)?.as_ref().ok().copied()
    }

    /// Returns the invalid values, each with the nodes that have it.
    pub(in crate::core) fn invalid(&self) -> BTreeMap<&str, Vec<&str>> {
        let mut invalid: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, value) in &self.0 {
            if let Err(text) = value {
                invalid.entry(text.as_str()).or_default().push(node.as_str());
            }
        }
        invalid
    }
}
