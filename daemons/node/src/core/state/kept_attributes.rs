//! A saved copy of this node's transient attributes that survives a restart of the node daemon.
//!
//! A restarted daemon normally gets its attributes back from the other members. Without the copy, a
//! node that is alone would lose its promotion scores and demote its resources.

use crmd::core::attributes::{AttributeChange, Attributes};
use crmd::core::marks_unfencing;
use model::{BootId, Monotonic, NodeId};

/// The minimum interval between saves, because some agents change their attributes constantly.
const PAUSE_MS: u64 = 100;

/// Decides when to save a new copy of this node's transient attributes.
#[derive(Debug, Default)]
pub(in crate::core) struct KeptAttributes {
    /// The revision that the attributes had when they were last saved.
    revision: u64,
    next_at: Monotonic,
    /// The attributes as they were last saved, in serialized form.
    text: String,
}

impl KeptAttributes {
    /// Parses a saved copy of this node's transient attributes and returns those that were set
    /// during `boot`.
    pub(in crate::core) fn read(text: &str, boot: BootId) -> Vec<AttributeChange> {
        let mut all: Vec<AttributeChange> = serde_json::from_str(text).unwrap_or_default();
        all.retain(|change| change.boot == Some(boot));
        all
    }

    /// Returns the text to save for only those attributes that mark this node as unfenced.
    pub(in crate::core) fn of_unfencing(attributes: &Attributes, me: NodeId) -> String {
        let is_mark = |one: &&AttributeChange| one.node == me && marks_unfencing(&one.name);
        let marks: Vec<&AttributeChange> = attributes.all().filter(is_mark).collect();
        serde_json::to_string(&marks).unwrap_or_default()
    }

    /// Returns this node's transient attributes as text to save, if they have changed and the
    /// minimum interval has passed.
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
