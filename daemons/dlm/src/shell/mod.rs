//! The I/O layer of `dlm_controld`: its processes, the kernel's files and devices, and its sockets.

mod cmap;
pub(crate) mod command;
pub(crate) mod error;
mod gfs2;
mod keeper;
pub(crate) mod kernel;
pub(crate) mod module;
pub(crate) mod narration;
mod node_link;
mod plocks;
pub(crate) mod process;
pub(crate) mod refresh;
mod runtime_files;
pub(crate) mod settings;
mod signals;
mod state;
pub(crate) mod status;
mod uevent;
mod worker;
