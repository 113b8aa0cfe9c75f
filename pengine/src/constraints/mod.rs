//! Phase 2: reads the constraints, and applies those effects that do not depend on where resources
//! are placed.

pub(crate) mod apply;
pub(crate) mod bundle_constraints;
pub(crate) mod colocation_constraint;
pub(crate) mod config_change;
pub(crate) mod constrained;
pub(crate) mod health;
pub(crate) mod internal;
pub(crate) mod load_order;
pub(crate) mod location;
pub(crate) mod order_constraint;
pub(crate) mod promotable_order;
pub(crate) mod resource_sets;
pub(crate) mod ticket;
pub(crate) mod unfencing;
