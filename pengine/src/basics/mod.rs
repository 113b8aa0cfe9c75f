//! Small types, and how texts of the CIB are read as values.
//!
//! Nothing here knows a cluster, so every other folder may use it.

pub(crate) mod entry;
pub(crate) mod index;
pub(crate) mod list_sort;
pub(crate) mod markup;
pub(crate) mod outcome;
pub(crate) mod pair_map;
pub(crate) mod pairs;
pub(crate) mod plan;
pub(crate) mod role;
pub(crate) mod rules;
pub(crate) mod task;
pub(crate) mod values;

/// A list that mostly has one element, and then needs no allocation.
pub(crate) type Few<T> = smallvec::SmallVec<[T; 1]>;
