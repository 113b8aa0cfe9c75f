//! Scenario tests of whole clusters with a simulated network and disks.

mod cluster;
mod fencing;
mod leaving;
mod liveness;
mod returning;
mod standstill;
