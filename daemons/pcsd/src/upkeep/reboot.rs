//! Finds and runs the program that reboots this host.

use std::ffi::OsStr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use model::Paths;
use tokio::process::Command;

/// A command that reboots the host in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RebootCommand {
    pub(super) program: PathBuf,
    pub(super) arguments: &'static [&'static str],
}

impl RebootCommand {
    /// Looks for the command in the directories of `search_path`.
    ///
    /// A pcsd whose files are below another root has none, because the machine is not its host.
    pub(super) fn find(paths: &Paths, has_systemd: bool, search_path: &OsStr) -> Option<Self> {
        if paths.root() != Path::new("/") {
            return None;
        }
        let (name, arguments): (_, &[&str]) =
            if has_systemd { ("systemctl", &["reboot"]) } else { ("reboot", &[]) };
        let is_program = |path: &PathBuf| {
            path.metadata()
                .is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
        };
        let directories = std::env::split_paths(search_path).filter(|path| path.is_absolute());
        let program = directories.map(|directory| directory.join(name)).find(is_program)?;
        Some(Self { program, arguments })
    }

    /// Runs the command. The error includes its stderr.
    pub(super) async fn run(&self) -> Result<(), String> {
        let line = format!("{} {}", self.program.display(), self.arguments.join(" "));
        let line = line.trim_end();
        let mut command = Command::new(&self.program);
        let output = command.args(self.arguments).stdin(Stdio::null()).output().await;
        let output = output.map_err(|error| format!("cannot run '{line}': {error}"))?;
        if output.status.success() {
            return Ok(());
        }
        let text = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
        Err(format!("'{line}' failed ({}): {text}", output.status))
    }
}
