//! Commands specific to fence devices.

pub mod disks;
pub mod level;
