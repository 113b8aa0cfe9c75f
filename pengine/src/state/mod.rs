//! The data that the phases pass on: the cluster, its actions and orderings, its scores.
//!
//! Nothing here decides anything. Every phase reads and writes these types.

pub(crate) mod action;
pub(crate) mod action_meta;
pub(crate) mod arbitrator;
pub(crate) mod bundle;
pub(crate) mod cluster;
pub(crate) mod decision;
pub(crate) mod digest;
pub(crate) mod failed_operation;
pub(crate) mod fencing;
pub(crate) mod flags_memo;
pub(crate) mod host_address;
pub(crate) mod ledger;
pub(crate) mod node;
pub(crate) mod operation;
pub(crate) mod placement_view;
pub(crate) mod propagation;
pub(crate) mod properties;
