//! The membership state machine. It takes heartbeats and the current time, and returns heartbeats
//! to send and new views.
//!
//! A *view* is a numbered list of members, like a corosync ring. A node *installs* a view when it
//! puts it into effect. An *incarnation* is one run of a node's daemon.
//!
//! # How a view is formed
//!
//! 1. **Contact.** A heartbeat lists every peer that its sender receives from, with a challenge for
//!    that peer and an echo of that peer's challenge. A peer's incarnation counts only after it
//!    echoes a fresh challenge, so replayed packets cannot establish contact (`peer`).
//! 2. **Loss.** A peer is lost if no new heartbeat arrives on any link for the larger of both
//!    nodes' token timeouts, plus any local pause. A peer that was lost, rebooted or left cannot
//!    rejoin until a view without it is installed, so that users of views always see it leave. A
//!    node that has missed heartbeats from most members lets the other nodes decide who is lost
//!    (`group::blame`).
//! 3. **Choice.** Each node picks the best fully connected set that includes itself, using a
//!    ranking shared by all nodes (`agreement`). It proposes that set with a number higher than all
//!    its earlier views.
//! 4. **Agreement.** A set is installed once all its members propose it with the same number, which
//!    is the highest that any of them proposed. A node that its peers have dropped first installs a
//!    view without them. If a competing set excludes a node but is not installed, that node
//!    continues after half a token timeout. Other disagreements end at a deadline
//!    (`group::deadline`).
//! 5. **Restart.** A new incarnation in the same boot replaces the old one if it makes contact
//!    within the token timeout. Meanwhile, its contacts with other nodes are presumed unchanged.
//! 6. **Quorum.** Quorum is computed from the votes that the members announce, so all members get
//!    the same result (`quorum`). They also announce the vote of a quorum device, and whether they
//!    could write the replicated log (`ballot`). A view that needs the device's vote is held back
//!    until the device has answered.
#![warn(clippy::wildcard_enum_match_arm)]

mod agreement;
mod ballot;
pub mod beat;
mod bookkeeping;
mod event;
mod group;
pub mod log_claim;
mod peer;
pub mod quorum;
pub mod quorum_settings;
pub mod rules;
mod status;

/// The time without progress after which the node daemon's loop counts as hung and heartbeats stop,
/// in milliseconds.
///
/// It is long enough that a busy machine or a slow disk does not cost the cluster its DC.
pub(crate) const STUCK_MS: u64 = 5_000;

pub use event::{
    Effect, Event, FaultySide, GroupConf, Identity, NodeConf, PeerChange, Unreadable, Warning,
};
pub use group::Group;
pub use peer::overdue_ms;
pub use quorum::VoteMemory;
