//! Types shared by all crates: identifiers, time, scores, OCF codes, membership views,
//! operations, the journal's events and the members of lockspaces.
//!
//! The crate also has small helpers that must behave the same everywhere, such as boolean parsing,
//! "did you mean" suggestions and error formatting.
//!
//! It performs no I/O, reads no clock and makes no cluster decisions.

pub mod agent_action;
pub mod boolean;
pub mod calendar;
mod causes;
pub mod codes;
pub mod feature;
pub mod fence_agent;
pub mod grant;
pub mod group;
pub mod identity;
mod instance;
pub mod interval;
pub mod journal;
pub mod known_hosts;
pub mod lockspace;
pub mod mail;
mod nearest;
pub mod operation;
pub mod paths;
pub mod quorum_device;
pub mod real_server;
pub mod remote;
pub mod remote_token;
pub mod safeguard;
pub mod score;
pub mod secret;
pub mod shell;
pub mod ticket;
pub mod time;
pub mod version;
pub mod view;

pub use agent_action::{AgentAction, OperationName};
pub use boolean::{BOOLEANS, is_true, read_boolean};
pub use causes::{find_cause, with_causes};
pub use codes::{ExecStatus, ExitCode, OcfCode};
pub use identity::{
    Authority, BootId, ExecutorId, Generation, Incarnation, NodeId, NodeName, ResourceId, Term,
};
pub use instance::{base_id, split_instance};
pub use interval::Interval;
pub use nearest::nearest;
pub use operation::{
    AgentSpec, ExecutorCommand, ExecutorPolicy, ExecutorReport, OpRecord, Operation,
};
pub use paths::Paths;
pub use safeguard::Safeguard;
pub use score::{Score, leading_number};
pub use time::{Monotonic, Now, WallTime};
pub use view::{Member, View};

/// Returns `true` if `value` is its type's default. Serialized formats omit such values.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The users who own the CIB files, and are therefore exempt from ACLs.
pub const PRIVILEGED_USERS: [&str; 2] = ["root", "hacluster"];

/// The Pacemaker feature set that Systole supports. It determines the format of the operation
/// history, and some agents and clients change their behavior based on it.
pub const FEATURE_SET: &str = "3.20.5";
