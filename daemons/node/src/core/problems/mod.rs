//! Derives the problems that `pcs status` shows, including what the controller is waiting for.
//!
//! A problem is either an ongoing condition or a one-off event. A condition is derived anew from
//! the current state whenever the I/O layer reports its [facts](super::host_facts), so it
//! disappears when it is over. An event expires after ten minutes. Members share the problems of
//! their hosts, so that every node shows the same list.

mod conditions;
mod conf_mismatch;
mod incidents;
mod network;
mod obstacle;
mod older_nodes;
mod quorum_device;
mod remote_tokens;
mod sharing;
mod splits;
mod update;
mod waits;
pub(super) mod wording;
