//! The reference program for comparisons: an installed `crm_simulate`, or one that runs in a
//! `chroot`.

use std::path::{Path, PathBuf};
use std::process::Command;

/// The Pacemaker `crm_simulate` with which our scheduler is compared.
#[derive(Clone, Debug)]
pub(crate) struct Oracle {
    /// The name of the program, or the path of its `chroot` directory.
    pub(crate) name: String,
    /// The `chroot` directory, or `None` if the program runs directly.
    root: Option<PathBuf>,
    /// `true` for Pacemaker 3.0 or later. Behavior that changed after 2.1.5 must then match too.
    pub(crate) is_3_0_or_later: bool,
}

impl Oracle {
    /// Finds the program in `SYSTOLE_ORACLE`, or else the installed `crm_simulate`.
    ///
    /// # Errors
    /// Returns an error if the program cannot run or has an unsupported version.
    pub(crate) fn find() -> Result<Self, String> {
        let named = std::env::var("SYSTOLE_ORACLE").ok();
        let name = named.clone().unwrap_or_else(|| "crm_simulate".to_owned());
        let root = Some(PathBuf::from(&name)).filter(|path| path.is_dir());
        let mut oracle = Self { name, root, is_3_0_or_later: false };
        let words = oracle.words(Path::new("/"));
        let output = Command::new(&words[0]).args(&words[1..]).arg("--version").output();
        let remedy = "on Debian: apt-get install pacemaker-cli-utils";
        let output = output.map_err(|error| format!("`{}`: {error}; {remedy}", oracle.name))?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let version = text.strip_prefix("Pacemaker ").and_then(|rest| rest.split('.').next());
        let Some(major) = version.and_then(|major| major.parse::<u32>().ok()) else {
            return Err(format!("`{}` does not tell its version", oracle.name));
        };
        oracle.is_3_0_or_later = major >= 3;
        if named.is_none() && !oracle.is_3_0_or_later && !text.contains("Pacemaker 2.1.5") {
            return Err(format!("`{}` is neither Pacemaker 2.1.5 nor 3.0 or later", oracle.name));
        }
        Ok(oracle)
    }

    /// Returns a working directory for the test named `profile`, inside the `chroot` if there is
    /// one.
    pub(crate) fn directory(&self, profile: &str) -> PathBuf {
        match &self.root {
            Some(root) => root.join("tmp").join(format!("systole-differential-{profile}")),
            None => {
                PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("differential-{profile}"))
            }
        }
    }

    /// Returns the command line that runs this `crm_simulate` in `directory`.
    pub(crate) fn words(&self, directory: &Path) -> Vec<String> {
        let Some(root) = &self.root else { return vec![self.name.clone()] };
        let inside = Path::new("/").join(directory.strip_prefix(root).unwrap_or(Path::new("")));
        let change =
            ["chroot", &self.name, "env", "-C", &inside.to_string_lossy()].map(str::to_owned);
        let program = ["CIB_shadow_dir=.", "crm_simulate"].map(str::to_owned);
        change.into_iter().chain(program).collect()
    }
}
