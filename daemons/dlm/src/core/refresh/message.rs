//! The requests to refresh a volume, their results, and their encoding between nodes.
//!
//! A message travels as the text of a [`Plock`](crate::core::link::Message::Plock), which all
//! versions of the node daemon pass on unread. The text is [`PREFIX`] and JSON in Base64. An older
//! `dlm_controld` takes the prefix for an unknown version of a packet, logs that, and continues.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD as BASE64;
use serde::{Deserialize, Serialize};

use crate::core::volume::Volume;

/// The bytes 128, 0, 0 in Base64.
const PREFIX: &str = "gAAA";
/// The number of volumes in one [`Message::Sizes`].
pub(super) const SIZES_MAX: usize = 64;
/// A message has one reason, or at most [`SIZES_MAX`] volumes of less than 400 characters each.
const TEXT_MAX: usize = 32 << 10;

/// The random number of a request. It differs between nodes and between runs of a daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RequestId(pub u128);

/// A request to load the current layout of a volume wherever it is active.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    pub volume: Volume,
    /// The size that the volume has just got on the requesting node, in sectors of 512 bytes. A
    /// node that has this size does nothing. Without a size, all nodes refresh the volume.
    pub sectors: Option<u64>,
}

/// The result of a [`Refresh`] on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Refreshed,
    /// The volume is not active on the node.
    Inactive,
    /// The refresh has failed for this reason.
    Failed(String),
    /// The node has not responded.
    Silent,
}

impl Outcome {
    /// Returns `true` if the node cannot be using an old size of the volume.
    pub fn is_confirmed(&self) -> bool {
        matches!(self, Self::Refreshed | Self::Inactive)
    }

    /// Returns a line about this outcome on `node`, with the remedy for a failure.
    pub fn describe(&self, volume: &Volume, node: &str) -> String {
        let reason = match self {
            Self::Refreshed => return format!("volume {volume} is refreshed on {node}"),
            Self::Inactive => return format!("volume {volume} is not active on {node}"),
            Self::Failed(reason) => reason.as_str(),
            Self::Silent => {
                "no response; the node is lost, its dlm_controld is stopped or of an older \
                 version, or LVM hangs there"
            }
        };
        format!(
            "volume {volume} may have its old size on {node} ({reason}). Run 'lvchange --refresh \
             {volume}' on {node} before you grow the file system"
        )
    }
}

/// The reason why a request is sent to no node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    #[error("its volume group is not shared, or 'vgchange --lockstart' has not run on this node")]
    NotShared,
    #[error("too many refreshes are in progress; run 'dlm_tool refresh' for this volume later")]
    Busy,
}

/// A message from one `dlm_controld` to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    Request(RequestId, Refresh),
    Response(RequestId, Outcome),
    /// The sectors of volumes that are active on the sender. It expects no response.
    Sizes(Vec<(Volume, u64)>),
}

impl Message {
    /// Returns `true` if `text` is about a refresh, and not about POSIX locks.
    pub fn is_in(text: &str) -> bool {
        text.starts_with(PREFIX)
    }

    pub fn encode(&self) -> String {
        // Encoding fails only for maps with other keys than strings, which this type does not have.
        format!("{PREFIX}{}", BASE64.encode(serde_json::to_vec(self).unwrap_or_default()))
    }

    /// Returns `None` for a malformed or unknown message.
    pub fn decode(text: &str) -> Option<Self> {
        let encoded = text.strip_prefix(PREFIX).filter(|_| text.len() <= TEXT_MAX)?;
        serde_json::from_slice(&BASE64.decode(encoded).ok()?).ok()
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::*;
    use crate::core::plock::Locks;

    fn request() -> Message {
        let refresh = Refresh { volume: "shared/data".parse().unwrap(), sectors: Some(8) };
        Message::Request(RequestId(u128::MAX), refresh)
    }

    /// Nodes with different versions exchange messages during an upgrade.
    #[test]
    fn encoding_is_stable() {
        let json = r#"{"Request":[ID,{"volume":"shared/data","sectors":8}]}"#;
        let json = json.replace("ID", &u128::MAX.to_string());
        let text = format!("gAAA{}", BASE64.encode(json));
        assert_eq!(request().encode(), text);
        assert_eq!(Message::decode(&text), Some(request()));
    }

    #[test]
    fn an_older_daemon_ignores_a_message() {
        let mut locks = Locks::recover(Vec::new());
        let error = locks.receive(NodeId(1), &request().encode()).unwrap_err();
        assert_eq!(error.to_string(), "it has the unknown version 128; upgrade this node");
        assert!(locks.take_outputs().is_empty());
    }

    #[test]
    fn the_longest_announcement_is_accepted() {
        let volume: Volume = format!("{0}/{0}", "x".repeat(127)).parse().unwrap();
        let message = Message::Sizes(vec![(volume, u64::MAX); SIZES_MAX]);
        assert_eq!(Message::decode(&message.encode()), Some(message));
    }

    #[test]
    fn an_oversized_message_is_refused() {
        let response = Message::Response(RequestId(1), Outcome::Failed("x".repeat(TEXT_MAX)));
        assert_eq!(Message::decode(&response.encode()), None);
    }
}
