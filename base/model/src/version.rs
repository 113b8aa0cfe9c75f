//! The version of the running program.
//!
//! The binary crate sets it at startup. Only that crate knows the Git commit, so that a new commit
//! does not recompile all the other crates.

use std::sync::OnceLock;

static VERSION: OnceLock<&str> = OnceLock::new();

/// Sets the version. Only the first call has an effect.
pub fn set(version: &'static str) {
    VERSION.get_or_init(|| version);
}

/// Returns the version with its commit, or the bare release number if none was set.
pub fn get() -> &'static str {
    VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
}
