//! The program under test.

/// Returns the path of the program under test. CI sets `SYSTOLE_PROGRAM` to test the release build.
/// The default is the binary built by `cargo test`.
pub(crate) fn path() -> String {
    std::env::var("SYSTOLE_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_systole").to_owned())
}
