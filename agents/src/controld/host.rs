//! The access of the `controld` agent to the daemon, the kernel and the cluster's properties.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use exec::dlm::{Control, ControlError, Daemon, kernel_lockspaces};
use model::{OcfCode, Paths};

use crate::call::{Failure, fail, note, sleep, with_context};
use crate::processes;
use crate::state::State;

/// The file that exists from a successful start to a successful stop, or to the next boot.
const STARTED_FILE: &str = "/run/systole/controld.started";

/// The node on which the agent acts.
pub(super) trait Host {
    /// Returns the time since the action began.
    fn elapsed(&self) -> Duration;
    fn sleep(&self, time: Duration);
    fn warn(&self, text: &str);
    /// Returns a cluster property, or `None` if it is unset or cannot be read.
    fn property(&self, name: &str) -> Option<String>;
    fn has_module(&self) -> bool;
    /// Returns the lockspaces in the kernel.
    fn lockspaces(&self) -> Result<Vec<String>, Failure>;
    /// Returns `true` if a `dlm_controld` runs that is not Systole's.
    fn original_runs(&self) -> bool;
    /// Returns `true` if the resource was started in this boot and not stopped since.
    fn was_started(&self) -> bool;
    fn set_started(&self, is_started: bool) -> Result<(), Failure>;
    fn check_settings(&self, arguments: &[String]) -> Result<(), Failure>;
    fn is_running(&self) -> bool;
    fn status(&self, timeout: Duration) -> Result<Option<Daemon>, ControlError>;
    fn start(&self, arguments: &[String]) -> Result<(), ControlError>;
    fn stop(&self, timeout: Duration) -> Result<(), ControlError>;
    fn kill(&self, timeout: Duration) -> Result<(), ControlError>;
}

/// The real node.
pub(super) struct LocalHost<'a> {
    control: &'a dyn Control,
    paths: Paths,
    began: Instant,
}

impl<'a> LocalHost<'a> {
    pub(super) fn new(control: &'a dyn Control) -> Self {
        let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
        Self { control, paths, began: Instant::now() }
    }

    fn started_file(&self) -> State {
        State::at(self.paths.at(STARTED_FILE))
    }
}

impl Host for LocalHost<'_> {
    fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    fn sleep(&self, time: Duration) {
        sleep(time);
    }

    fn warn(&self, text: &str) {
        note(&format!("WARNING: {text}"));
    }

    fn property(&self, name: &str) -> Option<String> {
        let mut query = Command::new("crm_attribute");
        query.args(["--type=crm_config", "--query", "--quiet", "--name", name]);
        let output = query.stdin(Stdio::null()).output().ok()?;
        let value = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        (output.status.success() && !value.is_empty()).then_some(value)
    }

    fn has_module(&self) -> bool {
        self.control.kernel_has_module(&self.paths)
    }

    fn lockspaces(&self) -> Result<Vec<String>, Failure> {
        with_context(kernel_lockspaces(&self.paths), || {
            "cannot list the kernel's lockspaces".to_owned()
        })
    }

    fn original_runs(&self) -> bool {
        // Our own process has that name for a moment before it takes its lock and after it ends.
        let is_found = || !self.is_running() && processes::runs_as("dlm_controld", 0);
        (0..10).all(|attempt| {
            sleep(Duration::from_millis(attempt * 20));
            is_found()
        })
    }

    fn was_started(&self) -> bool {
        self.started_file().exists()
    }

    fn set_started(&self, is_started: bool) -> Result<(), Failure> {
        if is_started { self.started_file().write("") } else { self.started_file().remove() }
    }

    fn check_settings(&self, arguments: &[String]) -> Result<(), Failure> {
        self.control
            .check_settings(&self.paths, arguments)
            .or_else(|error| fail(OcfCode::InvalidParam, error.to_string()))
    }

    fn is_running(&self) -> bool {
        self.control.is_running(&self.paths)
    }

    fn status(&self, timeout: Duration) -> Result<Option<Daemon>, ControlError> {
        self.control.status(&self.paths, timeout)
    }

    fn start(&self, arguments: &[String]) -> Result<(), ControlError> {
        let program = exec::own_program().map_err(|error| {
            ControlError::Failed(format!("cannot find the path of the systole executable: {error}"))
        })?;
        self.control.start(&program, arguments)
    }

    fn stop(&self, timeout: Duration) -> Result<(), ControlError> {
        self.control.stop(&self.paths, timeout)
    }

    fn kill(&self, timeout: Duration) -> Result<(), ControlError> {
        self.control.kill(&self.paths, timeout)
    }
}
