//! Builds an optimised program, with which several scenarios can run at once.

use std::process::{Command, Stdio};

use serde_json::Value;

/// The prefixes of the variables with which cargo describes a package to its tests. Build scripts
/// watch them, so passing them on would rebuild dependencies.
const PACKAGE_VARIABLES: [&str; 3] = ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"];

/// Builds the program with the profile `local` and returns its path.
pub(crate) fn build() -> Result<String, String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .args(["build", "--profile", "local", "--bin", "systole", "--offline"])
        .arg("--message-format=json-render-diagnostics")
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .stderr(Stdio::inherit());
    for (name, _) in std::env::vars_os() {
        if PACKAGE_VARIABLES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            cargo.env_remove(name);
        }
    }
    let output = cargo.output().map_err(|error| format!("cannot run cargo: {error}"))?;
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .find_map(|message| message["executable"].as_str().map(str::to_owned))
        .ok_or_else(|| format!("cargo built no program ({})", output.status))
}
