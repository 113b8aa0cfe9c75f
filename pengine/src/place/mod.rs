//! Phase 3: chooses a node for every resource, and a role for every promotable instance.

pub(crate) mod assign;
pub(crate) mod bundle_place;
pub(crate) mod clone_colocation;
pub(crate) mod colocate;
pub(crate) mod instances;
pub(crate) mod placing;
pub(crate) mod preferences;
pub(crate) mod promote;
pub(crate) mod replica_connections;
pub(crate) mod routers;
pub(crate) mod survey;
pub(crate) mod utilization;
