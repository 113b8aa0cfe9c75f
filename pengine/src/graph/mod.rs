//! Phase 6: writes the transition graph and the summary.

pub(crate) mod dot;
pub(crate) mod graph_attributes;
pub(crate) mod graph_parts;
pub(crate) mod healthy_stops;
pub(crate) mod maintenance_update;
pub(crate) mod summary;
pub(crate) mod writer;
