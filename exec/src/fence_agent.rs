//! Fence agents: parameters on their input, the answer in their exit status.

use std::fmt;
use std::path::{Path, PathBuf};

use model::secret::Scrubber;

use crate::environment::agent_environment;
use crate::program::{Ending, Finished, Program};
use crate::secrets::{MARK, SecretError, Secrets};

/// Where they are installed.
const DIRECTORIES: [&str; 2] = ["/usr/sbin", "/sbin"];

/// Agents write much when they fail; so much of it is quoted.
const QUOTED_MAX: usize = 300;

/// What an agent is given, and which of these values are never quoted.
#[derive(Clone, Default)]
pub struct Parameters {
    all: Vec<(String, String)>,
    /// Knows the secrets among the values, including those that are kept out of the configuration.
    hidden: Scrubber,
}

impl fmt::Debug for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all.iter().map(|(name, _)| name)).finish()
    }
}

impl Parameters {
    /// Puts the values of a device in place that are kept out of the configuration.
    ///
    /// # Errors
    /// One of them is not on this node.
    pub fn fill(
        mut all: Vec<(String, String)>,
        device: &str,
        secrets: &Secrets,
    ) -> Result<Self, SecretError> {
        let is_stored: Vec<bool> = all.iter().map(|(_, value)| value == MARK).collect();
        secrets.fill(device, all.iter_mut().map(|(name, value)| (&*name, value)))?;
        let mut hidden = Scrubber::default();
        for ((name, value), is_stored) in all.iter().zip(is_stored) {
            hidden.learn(name, value, is_stored);
        }
        Ok(Self { all, hidden })
    }

    /// Returns what an agent is given to describe itself.
    pub fn metadata() -> Self {
        Self {
            all: vec![("action".to_owned(), "metadata".to_owned())],
            hidden: Scrubber::default(),
        }
    }

    /// Returns an agent's words without the hidden values, and not too many of them.
    pub fn quote(&self, words: &str) -> String {
        self.hidden.scrub(words).chars().take(QUOTED_MAX).collect()
    }
}

/// Finds a fence agent.
///
/// # Errors
/// It is not installed, or that is no name of one.
pub fn find(agent: &str) -> Result<PathBuf, String> {
    if agent.is_empty() || agent.contains('/') || agent.starts_with('.') {
        return Err(format!("`{agent}` is no name of a fence agent"));
    }
    let mut files = DIRECTORIES.iter().map(|directory| Path::new(directory).join(agent));
    files
        .find(|file| file.is_file())
        .ok_or_else(|| format!("the fence agent {agent} is not installed on this node"))
}

/// Most agents are Python programs. What Python thinks of their code is for their authors, and would be taken
/// for what the agent says.
pub const QUIET_PYTHON: (&str, &str) = ("PYTHONWARNINGS", "ignore");

/// Returns what to run.
///
/// # Errors
/// A parameter has a line break.
pub fn program(file: PathBuf, parameters: &Parameters) -> Result<Program, String> {
    let mut environment = agent_environment();
    // without it agents give up after times of their own
    environment.insert("PCMK_service".to_owned(), "pacemaker-fenced".to_owned());
    let (name, value) = QUIET_PYTHON;
    environment.insert(name.to_owned(), value.to_owned());
    Ok(Program {
        path: file,
        arguments: Vec::new(),
        environment: environment.into_iter().collect(),
        stdin: model::fence_agent::input(&parameters.all)?.into_bytes(),
    })
}

/// Says how an agent failed, with its own last words, but for the secrets among them.
pub fn failure(finished: &Finished, parameters: &Parameters) -> String {
    let said = [finished.stderr.text(), finished.stdout.text()];
    // after their reason many agents name their help
    let is_reason = |line: &&str| !line.is_empty() && !line.ends_with("for usage");
    let last = said.iter().find_map(|text| text.lines().map(str::trim).rfind(is_reason));
    let ended = match &finished.ending {
        Ending::Exited(code) => format!("the agent ended with status {code}"),
        Ending::Signalled(signal) => format!("the agent was ended by signal {signal}"),
        Ending::TimedOut => {
            format!("the agent was ended after {} s", finished.elapsed_ms.div_ceil(1000))
        }
        Ending::Stopped => "the agent was ended".to_owned(),
        Ending::NotStarted { reason, .. } => format!("the agent could not be started: {reason}"),
    };
    match last {
        Some(words) => format!("{ended} and said: {}", parameters.quote(words)),
        None => ended,
    }
}

#[cfg(test)]
mod tests {
    use super::{Parameters, failure, find};
    use crate::capture::Captured;
    use crate::program::{Ending, Finished};
    use crate::secrets::{MARK, Secrets};

    #[test]
    fn a_failure_is_told_in_the_agents_last_words_without_its_secrets() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("f", "community", "s3cret-too").unwrap();
        let mut stderr = Captured::default();
        let said = b"INFO: hello\nFailed: admin, s3cret, s3cret-too refused\n\nERROR: Please use '-h' for usage\n\n";
        stderr.add(said, 1_000);
        let stdout = Captured::default();
        let finished = Finished { ending: Ending::Exited(1), stdout, stderr, elapsed_ms: 5 };
        let given = [("username", "admin"), ("password", "s3cret"), ("community", MARK)];
        let given = given.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let parameters = Parameters::fill(given.to_vec(), "f", &secrets).unwrap();
        assert_eq!(
            failure(&finished, &parameters),
            "the agent ended with status 1 and said: Failed: admin, ******, ****** refused"
        );
    }

    #[test]
    fn only_names_of_agents_are_looked_for() {
        for name in ["", "../bin/sh", ".x"] {
            assert!(find(name).unwrap_err().contains("no name"), "{name}");
        }
        assert!(find("fence_that_is_not_there").unwrap_err().contains("not installed"));
    }
}
