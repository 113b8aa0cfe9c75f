//! Long-running tests with real processes. They need root and may install packages, so they are not
//! part of `systole`.

pub mod agents;
pub mod chaos;
mod install;
pub mod kernels;
mod program;
