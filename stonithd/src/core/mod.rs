//! The fencer's decisions: no clock, no files, no processes. ARCHITECTURE.md has the contract.
//!
//! Each node has a fencer. The one that is asked coordinates the fencing ([`fencing`]): it asks all
//! members which of their devices can act on the target, and has one member after another use them.
//! What a member does for others is in [`calls`] (running agents) and [`offers`] (which devices it
//! can use). Where no device is left, the target may have ended by itself ([`self_fencing`]).
//! [`history`] is the same on all members; [`records`] has what follows when it changes. [`handover`]
//! is for a node that is to fence itself, [`unfencing`] keeps fencing and switching on apart, and
//! [`rivals`] has one of two members fence a node that both want off.

#![warn(clippy::wildcard_enum_match_arm)]

mod calls;
pub mod device;
mod faults;
mod fencer;
mod fencing;
mod handover;
pub mod history;
mod interface;
mod limit;
mod offers;
mod records;
mod request;
mod rivals;
mod self_fencing;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod topology;
mod unfencing;

pub use faults::faults;
pub use fencer::Fencer;
pub use history::{Record, State};
pub use interface::{AgentCall, Effect, Event, Message, Now};
pub use request::{Action, ClientId, FencingId, Request, Target};
pub use self_fencing::Guard;
