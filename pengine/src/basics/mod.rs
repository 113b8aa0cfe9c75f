//! Basic types, and parsers for values in the CIB.
//!
//! Nothing here depends on the cluster state, so every other module may use it.

pub(crate) mod action_cause;
pub(crate) mod built_in;
pub(crate) mod entry;
pub(crate) mod index;
pub(crate) mod list_sort;
pub(crate) mod listing;
pub(crate) mod markup;
pub(crate) mod outcome;
pub(crate) mod pair_map;
pub(crate) mod pairs;
pub(crate) mod plan;
pub(crate) mod role;
pub(crate) mod rules;
pub(crate) mod task;
pub(crate) mod values;

/// A list that stores a single element without allocating.
pub(crate) type Few<T> = smallvec::SmallVec<T, 1>;
