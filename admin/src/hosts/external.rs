//! Starts and stops the daemons of other packages on this host.

use std::io::ErrorKind;
use std::process::{Command, Stdio};

use pcs::cluster::protocol::Request;
use pcs::cluster::service::{Service, ServiceAction};

use super::HostsError;
use crate::Host;

/// The failure of a program of another package.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    #[error(
        "unable to run command {line}: No such file or directory; '{program}' comes with the \
         package {package}"
    )]
    NotInstalled { line: String, program: &'static str, package: &'static str },
    #[error("unable to run command {line}: {error}")]
    NotStarted { line: String, error: std::io::Error },
    #[error("'{line}' failed: {output}")]
    Failed { line: String, output: String },
}

/// Runs a program of `package` and returns its stdout.
pub(crate) fn run_program(
    program: &'static str,
    package: &'static str,
    arguments: &[&str],
) -> Result<String, ProgramError> {
    let line = format!("{program} {}", arguments.join(" "));
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    match Command::new(program).args(arguments).stdin(Stdio::null()).output() {
        Ok(done) if done.status.success() => Ok(text(&done.stdout)),
        Ok(done) => {
            let output = if done.stderr.is_empty() { done.stdout } else { done.stderr };
            Err(ProgramError::Failed { line, output: text(&output).trim().to_owned() })
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {
            Err(ProgramError::NotInstalled { line, program, package })
        }
        Err(error) => Err(ProgramError::NotStarted { line, error }),
    }
}

impl Host {
    /// Carries out an action on a service of this host: through systemd if it is process 1, and
    /// otherwise through pcsd, which then supervises the daemon.
    pub fn control_service(
        &self,
        service: &Service,
        action: ServiceAction,
    ) -> Result<(), HostsError> {
        let (unit, verb) = (service.to_string(), action.to_string());
        let result = if self.paths.at("/run/systemd/system").is_dir() {
            let arguments: &[&str] = match action {
                ServiceAction::Kill => &["kill", "--signal=SIGKILL", &unit],
                _ => &[&verb, &unit],
            };
            run_program("systemctl", "systemd", arguments).map_err(HostsError::from)
        } else {
            let fields = vec![("service", unit), ("action", verb)];
            self.request_local(Request::ControlService, &fields, self.timeout())
        };
        result.map(drop).map_err(|cause| HostsError::Service {
            service: service.clone(),
            action,
            cause: Box::new(cause),
        })
    }
}
