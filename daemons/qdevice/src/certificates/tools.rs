//! Runs NSS's `certutil` and `pk12util` on a database.

use std::io;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use super::error::CertificateError;

/// The file with the password of the database. The password is usually empty.
pub(super) const PASSWORD_FILE: &str = "pwdfile.txt";

/// A call of one of the tools.
pub(super) struct Tool<'a> {
    name: &'static str,
    db: &'a Path,
    command: Command,
}

impl<'a> Tool<'a> {
    pub(super) fn certutil(db: &'a Path) -> Self {
        Self::new("certutil", "-f", db)
    }

    pub(super) fn pk12util(db: &'a Path) -> Self {
        Self::new("pk12util", "-k", db)
    }

    fn new(name: &'static str, password_option: &str, db: &'a Path) -> Self {
        let password = db.join(PASSWORD_FILE);
        // Without a password file, the tools would prompt on the terminal.
        let password = if password.exists() { &password } else { Path::new("/dev/null") };
        let mut command = command(name);
        command.arg("-d").arg(db).arg(password_option).arg(password);
        Self { name, db, command }
    }

    pub(super) fn args<'b>(mut self, args: impl IntoIterator<Item = &'b str>) -> Self {
        self.command.args(args);
        self
    }

    pub(super) fn path(mut self, path: &Path) -> Self {
        self.command.arg(path);
        self
    }

    pub(super) fn run(mut self) -> Result<Output, CertificateError> {
        let (tool, db) = (self.name, self.db.to_owned());
        let message = match self.command.output() {
            Ok(output) if output.status.success() => return Ok(output),
            // An export also writes the key to stderr, so only the tool's own lines are quoted.
            Ok(output) => String::from_utf8_lossy(&output.stderr)
                .lines()
                .find_map(|line| line.strip_prefix(tool)?.strip_prefix(": ").map(str::to_owned))
                .unwrap_or_else(|| output.status.to_string()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(CertificateError::ToolMissing { tool });
            }
            Err(error) => error.to_string(),
        };
        Err(CertificateError::Tool { tool, db, message })
    }
}

fn command(name: &str) -> Command {
    let mut command = Command::new(name);
    command.envs(exec::agent_environment().remove_entry("PATH")).stdin(Stdio::null());
    command
}

/// Checks that NSS's tools are installed.
pub fn check_tools() -> Result<(), CertificateError> {
    for tool in ["certutil", "pk12util"] {
        if command(tool).output().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
            return Err(CertificateError::ToolMissing { tool });
        }
    }
    Ok(())
}
