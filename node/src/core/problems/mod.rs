//! Derives the problems and waits that `pcs status` shows.
//!
//! A condition is derived anew from the current state whenever the I/O layer reports its
//! [facts](super::host_facts), so it disappears when it is over. An event expires after ten minutes.
//! Members share the problems of their hosts, so that every node shows the same list.

mod conditions;
mod conf_mismatch;
mod incidents;
mod network;
mod obstacle;
mod sharing;
mod splits;
mod update;
mod waits;
mod wording;
