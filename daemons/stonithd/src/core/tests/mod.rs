//! Tests of the fencers of a cluster.

mod devices;
mod fencing;
mod late;
mod limit;
mod order;
mod properties;
mod rivals;
mod silence;
