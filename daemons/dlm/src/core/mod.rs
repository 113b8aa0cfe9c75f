//! The decisions of `dlm_controld`.
//!
//! The members of all lockspaces are in a [`model::lockspace::Table`] in the replicated log. On each node,
//! [`Lockspaces`] brings the kernel into line with that table.

mod hosts;
pub mod interface;
pub mod link;
mod lockspaces;
pub mod plock;
pub mod refresh;
pub mod report;
pub mod saved;
#[cfg(test)]
mod tests;
mod vanished;
mod volume;
mod withdrawals;

pub use lockspaces::Lockspaces;
pub use withdrawals::Departure;

/// Returns the number by which all kernels identify the lockspace `name`. It equals the one that
/// the original `dlm_controld` assigns.
pub fn lockspace_id(name: &str) -> u32 {
    crc32fast::hash(format!("dlm:ls:{name}\0").as_bytes())
}
