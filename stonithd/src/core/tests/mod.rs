//! Stories of the fencers of a cluster.

mod fencing;
mod order;
