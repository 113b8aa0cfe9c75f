//! The parts of the world's state that belong to one feature. The files that change them use the
//! world, so they cannot also define its fields.

pub(crate) mod bundle;
pub(crate) mod cluster_restart;
pub(crate) mod device;
pub(crate) mod dlm;
pub(crate) mod interruption;
pub(crate) mod key_change;
pub(crate) mod partitions;
pub(crate) mod procedures;
pub(crate) mod recovery;
pub(crate) mod remotes;
pub(crate) mod resizing;
pub(crate) mod ticket;
