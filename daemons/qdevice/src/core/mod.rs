//! The protocol of corosync-qnetd and the decisions of its client, without I/O.

mod client;
pub mod codec;
mod event;
mod heuristics;
mod message;
mod session;
mod settings;

pub use client::Client;
pub(crate) use client::uses_tls;
pub use event::{Effect, Event, Notice};
pub use message::{ClientMessage, InitReply, NodeList, RingId, ServerMessage, Vote};
pub use settings::Settings;
