//! Replaces the cluster key while the cluster runs. This module performs no I/O.
//!
//! A node sends with one key and may accept several. A change has three steps, and each begins only
//! when all hosts have confirmed the one before:
//!
//! 1. Each host accepts the new key in addition to those that it has.
//! 2. Each host sends with the new key.
//! 3. Each host drops the other keys.
//!
//! So every host accepts the key of every other host at all times, and a change may end at any point.
//! A later change takes over with its first step, which removes no key. From then on the host refuses
//! the steps of earlier changes.
//!
//! The first step also names the nodes that are off and left out. From then on they cannot join with
//! the old key; see `core::group::other_keys`. One may join through a host that has yet to take that
//! step, so the step is repeated before the second one.
//!
//! [`Keys`] holds the rules of one host, which apply both to its files and to its running daemon.
//! [`Change`] holds the rules of the command.

mod change;
mod host_keys;
#[cfg(test)]
mod tests;

pub use change::{Change, DaemonState, HostState, Phase, Refusal, Survey};
pub use host_keys::{
    ChangeId, ChangeRecord, Fingerprint, KEY_BYTES_MIN, Key, Keys, Step, StepError,
};
