//! Runs an agent action the same way as the local executor, so that users can test an agent
//! manually.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use exec::secrets::Secrets;
use exec::{Finished, Limits, Program};
use model::Operation;

use crate::agent::{self, AgentLocation};
use crate::core::Outcome;
use crate::paths::Paths;

/// An agent action that is ready to run.
#[derive(Clone, Debug)]
pub struct Call {
    /// The program to run, with its complete environment.
    pub program: Program,
    located: AgentLocation,
    operation: Operation,
}

impl Call {
    /// Prepares an action.
    ///
    /// `file` is the path of an agent that is not installed. `inherited` is the executor's
    /// environment, part of which is passed to the agent.
    ///
    /// # Errors
    /// Returns an error if the agent or a secret parameter is missing on this host.
    pub fn new(
        paths: &Paths,
        file: Option<PathBuf>,
        inherited: BTreeMap<String, String>,
        mut operation: Operation,
    ) -> Result<Self, String> {
        let located = match file {
            Some(file) => AgentLocation::Ocf(file),
            None => agent::locate(paths, &operation.agent)?,
        };
        let resource = operation.resource.as_str().to_owned();
        let secrets = Secrets::below(&paths.secrets);
        secrets
            .fill(&resource, operation.parameters.iter_mut())
            .map_err(|error| error.to_string())?;
        let inherited = exec::agent_environment_from(inherited);
        let program = agent::program(paths, inherited, &located, &operation);
        Ok(Self { program, located, operation })
    }

    /// Runs the action until it completes or times out. Must be called within a tokio runtime.
    pub async fn run(&self) -> (Finished, Outcome) {
        let limits = Limits::within(Duration::from_millis(self.operation.timeout_ms));
        let finished = exec::run(&self.program, &limits, std::future::pending()).await;
        let outcome = agent::outcome(&self.located, &self.operation, &finished);
        (finished, outcome)
    }
}

/// Returns the environment of the executor on this host, or `None` if no executor is running.
pub fn executor_environment() -> Option<BTreeMap<String, String>> {
    let processes = std::fs::read_dir("/proc").ok()?.flatten();
    // Compare mount namespaces, because `/proc` also lists the executors of simulated hosts.
    let host = |process: &Path| std::fs::read_link(process.join("ns/mnt")).ok();
    let here = host(Path::new("/proc/self"));
    let executor = processes
        .map(|process| process.path())
        .find(|process| is_executor(process) && host(process) == here)?;
    let environment = std::fs::read(executor.join("environ")).ok()?;
    let text = String::from_utf8_lossy(&environment).into_owned();
    let pair = |entry: &str| {
        let (name, value) = entry.split_once('=')?;
        Some((name.to_owned(), value.to_owned()))
    };
    Some(text.split('\0').filter_map(pair).collect())
}

fn is_executor(process: &Path) -> bool {
    let line = std::fs::read(process.join("cmdline")).unwrap_or_default();
    names_executor(&String::from_utf8_lossy(&line))
}

/// Returns `true` if a command line runs `systole lrmd` or a program named `lrmd`.
fn names_executor(line: &str) -> bool {
    let mut words = line.split('\0');
    let program = words.next().unwrap_or_default();
    match program.rsplit('/').next() {
        Some("systole") => words.next() == Some("lrmd"),
        Some(name) => name == "lrmd",
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::names_executor;

    #[test]
    fn the_executor_is_known_by_its_command_line() {
        for (line, wanted) in [
            ("/usr/sbin/systole\0lrmd\0", true),
            ("/usr/libexec/pacemaker/lrmd\0", true),
            ("/usr/sbin/systole\0node\0", false),
            ("grep\0lrmd\0", false),
            ("", false),
        ] {
            assert_eq!(names_executor(line), wanted, "{line}");
        }
    }
}
