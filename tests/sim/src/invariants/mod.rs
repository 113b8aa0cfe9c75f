//! The invariants that the simulator checks, one file each. ARCHITECTURE.md lists them.
//!
//! Invariant 8, that no daemon's state machine panics, is checked by [`run`](crate::run::run).

pub(crate) mod arbitrator;
pub(crate) mod can_act;
pub(crate) mod causes;
pub(crate) mod containers;
pub(crate) mod convergence;
pub(crate) mod deadlines;
pub(crate) mod health;
pub(crate) mod healthy_node;
pub(crate) mod judges;
pub(crate) mod kept_writes;
pub(crate) mod keys;
pub(crate) mod lockspaces;
pub(crate) mod maintenance;
pub(crate) mod migrations;
pub(crate) mod monitors;
pub(crate) mod no_quorum;
pub(crate) mod one_dc;
pub(crate) mod one_place;
pub(crate) mod one_side;
pub(crate) mod orders;
pub(crate) mod problems_end;
pub(crate) mod procedures;
pub(crate) mod promotions;
pub(crate) mod remote_nodes;
pub(crate) mod restarts;
pub(crate) mod safe_start;
pub(crate) mod service_holds;
pub(crate) mod tickets;
pub(crate) mod unfencing;
pub(crate) mod way_back;
