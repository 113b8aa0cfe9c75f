//! Phase 5: resolves orderings into edges between actions and propagates their effects.

pub(crate) mod blocking;
pub(crate) mod bundle_order;
pub(crate) mod flags;
pub(crate) mod in_graph;
pub(crate) mod interleaved_order;
pub(crate) mod invalid_order;
pub(crate) mod migration_order;
pub(crate) mod needed_connections;
pub(crate) mod probe_order;
pub(crate) mod propagate;
