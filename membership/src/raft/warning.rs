//! The faults of the replicated log that an operator should know about.

use model::NodeId;

/// A fault that the replicated log reports to the operator and then continues after.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogWarning {
    /// A write took longer than `limit_ms`.
    SlowDisk {
        took_ms: u64,
        limit_ms: u64,
        /// The voter with a faster disk that is asked to lead, if there is one.
        successor: Option<NodeId>,
    },
    /// A peer sent a packet that cannot be decoded.
    UndecodablePacket { from: NodeId, bytes: usize },
    /// A peer sent a raft message that is not well-formed.
    DamagedMessage { from: NodeId },
    /// All other voters have lost their logs, so this node becomes the only voter.
    OthersWiped,
    /// A committed change of the voters could not be applied.
    VotersUnchanged { error: String },
}

impl LogWarning {
    /// Returns the message for an operator. `name` maps a node ID to its name.
    pub fn describe(&self, name: impl Fn(NodeId) -> String) -> String {
        match self {
            Self::SlowDisk { took_ms, limit_ms, successor } => {
                let effect = match successor {
                    Some(successor) => format!("{} is asked to take over as DC", name(*successor)),
                    None => "changes wait for this disk".to_owned(),
                };
                format!(
                    "writing the configuration database took {took_ms} ms, more than {limit_ms} \
                     ms: {effect}"
                )
            }
            Self::UndecodablePacket { from, bytes } => format!(
                "{} sent {bytes} bytes that are not a valid configuration replication message; it \
                 may run a newer version",
                name(*from)
            ),
            Self::DamagedMessage { from } => {
                format!("{} sent a damaged configuration replication message", name(*from))
            }
            Self::OthersWiped => {
                "all other nodes came back with an empty configuration database: this node \
                 continues alone and adds them again"
                    .to_owned()
            }
            Self::VotersUnchanged { error } => {
                format!("cannot change the set of nodes that replicate the configuration: {error}")
            }
        }
    }
}
