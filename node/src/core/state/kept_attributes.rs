//! A saved copy of this node's transient attributes that survives a restart of the node daemon.
//!
//! A restarted daemon normally gets its attributes back from the other members. Without the copy, a
//! node that is alone would lose its promotion scores and demote its resources.

use crmd::core::attributes::{AttributeChange, Attributes};
use model::{BootId, Monotonic, NodeId};

/// The minimum interval between saves, because some agents change their attributes constantly.
const PAUSE_MS: u64 = 100;

/// Decides when a new copy is written.
#[derive(Debug, Default)]
pub(in crate::core) struct KeptAttributes {
    /// The revision of the attributes in the last copy.
    revision: u64,
    next_at: Monotonic,
    /// The text of the last copy.
    text: String,
}

impl KeptAttributes {
    /// Parses a saved copy and returns the attributes that belong to `boot`.
    pub(in crate::core) fn read(text: &str, boot: BootId) -> Vec<AttributeChange> {
        let mut all: Vec<AttributeChange> = serde_json::from_str(text).unwrap_or_default();
        all.retain(|change| change.boot == Some(boot));
        all
    }

    /// Returns the text of a new copy if one is due.
    pub(in crate::core) fn update(
        &mut self,
        now: Monotonic,
        attributes: &Attributes,
        me: NodeId,
    ) -> Option<String> {
        if self.revision == attributes.revision() || now < self.next_at {
            return None;
        }
        (self.revision, self.next_at) = (attributes.revision(), now + PAUSE_MS);
        let own: Vec<&AttributeChange> =
            attributes.all().filter(|change| change.node == me).collect();
        let text = serde_json::to_string(&own).ok().filter(|text| *text != self.text)?;
        self.text.clone_from(&text);
        Some(text)
    }
}
