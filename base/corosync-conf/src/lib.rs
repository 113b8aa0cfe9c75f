//! Parses, edits and validates `corosync.conf`.
//!
//! [`Document`] is an editable syntax tree that preserves order, comments and unknown keys.
//! [`Conf`] holds the validated settings. [`load`] returns both, or errors with file, line and
//! remedy.

mod device;
mod document;
mod known;
mod problem;
mod settings;
mod text;
mod token;
mod users;

pub use device::{
    DEVICE_PORT_DEFAULT, DEVICE_TIMEOUT_MS_DEFAULT, DeviceSettings, HeuristicsSettings,
};
pub use document::{Document, Item, Section, Setting};
pub use problem::{ConfError, Problem, Severity};
pub use settings::{
    Conf, Interface, IpVersion, LINKS_MAX, LinkMode, LogSettings, MCAST_PORT_DEFAULT, NODES_MAX,
    NodeEntry, QuorumSettings, TieBreaker, TotemSettings, Transport, load,
};
pub use text::decode;
pub use token::{ShortToken, TOKEN_MS_MIN, TOKEN_MS_SAFE};
pub use users::parse_uidgid;
