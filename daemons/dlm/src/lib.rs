//! `dlm_controld`, which steers the kernel's distributed lock manager (DLM) for GFS2, OCFS2,
//! lvmlockd and cluster MD.
//!
//! The kernels of the nodes exchange their locks directly. This daemon tells the kernel which nodes
//! belong to each lockspace, and decides POSIX locks. [`core`] has all decisions, without I/O.

pub mod control;
pub mod core;
mod shell;

pub use shell::command::run;
