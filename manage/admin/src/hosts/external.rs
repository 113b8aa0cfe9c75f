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

fn systemctl_arguments(service: &Service, action: ServiceAction) -> Vec<String> {
    let verb = action.to_string();
    let words = if action == ServiceAction::Kill {
        vec!["kill", "--signal=SIGKILL"]
    } else if action == ServiceAction::Enable && matches!(service, Service::Booth(_)) {
        // `enable` fails, because booth's template has an alias that is not valid for an instance.
        vec!["add-wants", "multi-user.target"]
    } else {
        vec![verb.as_str()]
    };
    words.into_iter().map(str::to_owned).chain([service.to_string()]).collect()
}

impl Host {
    /// Carries out an action on a service of this host: through systemd if it is process 1, and
    /// otherwise through pcsd, which then supervises the daemon.
    pub fn control_service(
        &self,
        service: &Service,
        action: ServiceAction,
    ) -> Result<(), HostsError> {
        let result = if self.paths.at("/run/systemd/system").is_dir() {
            let arguments = systemctl_arguments(service, action);
            let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
            run_program("systemctl", "systemd", &arguments).map_err(HostsError::from)
        } else {
            let fields = vec![("service", service.to_string()), ("action", action.to_string())];
            self.request_local(Request::ControlService, &fields, self.timeout())
        };
        result.map(drop).map_err(|cause| HostsError::Service {
            service: service.clone(),
            action,
            cause: Box::new(cause),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_arbitrator_is_enabled_without_the_alias_of_its_unit() {
        let line = |service: &Service, action| systemctl_arguments(service, action).join(" ");
        let booth = Service::Booth("geo".into());
        assert_eq!(line(&booth, ServiceAction::Enable), "add-wants multi-user.target booth@geo");
        assert_eq!(line(&booth, ServiceAction::Disable), "disable booth@geo");
        assert_eq!(line(&Service::Qnetd, ServiceAction::Enable), "enable corosync-qnetd");
    }
}
