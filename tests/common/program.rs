//! The program under test.

/// Returns the path in `SYSTOLE_PROGRAM`, by which CI tests the shipped build, or else the build of this `cargo test`.
pub(crate) fn path() -> String {
    std::env::var("SYSTOLE_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_systole").to_owned())
}
