//! The messages about renaming a node.

use serde::Serialize;

/// An error, warning or note from renaming a node in the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "code", content = "payload", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum RenameMessage {
    #[error("Unable to rename node '{node}': new name is the same as the current name")]
    SameName { node: String },
    #[error("{kind} '{id}': {part} updated from '{from}' to '{to}'")]
    Updated { kind: String, id: String, part: String, from: String, to: String },
    #[error(
        "Fencing level '{id}' uses target-pattern '{pattern}', which may match the renamed node, check the pattern and adjust the configuration if necessary"
    )]
    MayMatch { id: String, pattern: String },
    #[error(
        "ACL rules exist in CIB and may contain references to node names, check the ACL configuration and adjust it if necessary"
    )]
    MayBeInAcls,
    #[error("No CIB configuration changes needed for node rename")]
    NothingToDo,
}
