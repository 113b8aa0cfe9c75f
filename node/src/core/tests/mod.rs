//! Stories of whole clusters of cores, with a network and disks that the test controls.

mod cluster;
mod fencing;
mod leaving;
mod liveness;
mod returning;
mod standstill;
