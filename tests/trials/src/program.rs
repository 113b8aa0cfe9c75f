//! Locates the `systole` binary that the test hosts run.

use std::path::PathBuf;
use std::process::Command;

use lab::enter;
use lab::{LabError, io_error};

/// Returns the path of the `systole` binary next to this program. Under `cargo run`, it is first
/// built with the same profile.
pub(crate) fn systole() -> Result<PathBuf, LabError> {
    let own = std::env::current_exe().map_err(io_error("find this program"))?;
    let program = own.with_file_name("systole");
    let failed =
        |command: &str, reason: String| LabError::Command { command: command.to_owned(), reason };
    if let Some(cargo) = std::env::var_os("CARGO").filter(|_| !enter::is_inside()) {
        let directory =
            own.parent().and_then(|directory| directory.file_name()).unwrap_or_default();
        let profile = if directory == "debug" { "dev".as_ref() } else { directory };
        let mut build = Command::new(cargo);
        build.args(["build", "--bin", "systole", "--profile"]).arg(profile);
        let status = build.status().map_err(io_error("run cargo"))?;
        if !status.success() {
            return Err(failed("cargo build --bin systole", status.to_string()));
        }
    }
    if !program.exists() {
        return Err(failed(
            "systole",
            format!("{} does not exist; build it first", program.display()),
        ));
    }
    Ok(program)
}
