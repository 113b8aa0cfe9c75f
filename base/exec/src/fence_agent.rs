//! Finds and invokes fence agents, which read their parameters from stdin and report the result in
//! their exit status.

use std::fmt;
use std::path::{Path, PathBuf};

use model::Paths;
use model::fence_agent::{SBD_PLUGIN, WATCHDOG};
use model::secret::Scrubber;

use crate::environment::agent_environment;
use crate::program::{Finished, Program, Termination};
use crate::secrets::{MARK, SecretError, Secrets};

/// The directories in which fence agents are installed.
const DIRECTORIES: [&str; 2] = ["/usr/sbin", "/sbin"];

/// The directories in which cluster-glue plugins are installed.
const PLUGIN_DIRECTORIES: [&str; 2] = ["/usr/lib/stonith/plugins", "/usr/lib64/stonith/plugins"];

/// The maximum number of characters quoted from an agent's output.
const QUOTED_MAX: usize = 300;

/// The parameters of a fence agent, with the secret values that must not appear in messages.
#[derive(Clone, Default)]
pub struct Parameters {
    all: Vec<(String, String)>,
    /// The filter that masks secret values in messages, including values stored outside the CIB.
    hidden: Scrubber,
}

impl fmt::Debug for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all.iter().map(|(name, _)| name)).finish()
    }
}

impl Parameters {
    /// Resolves the `lrm://` values of a device's parameters from this node's secret store.
    ///
    /// # Errors
    /// Returns an error if a secret cannot be read on this node.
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

    /// Marks the parameters selected by `is_private` as secret, so that their values are hidden in
    /// the agent's messages.
    pub fn hide(&mut self, is_private: impl Fn(&str) -> bool) {
        for (name, value) in self.all.iter().filter(|(name, _)| is_private(name)) {
            self.hidden.learn(name, value, true);
        }
    }

    /// Returns the parameters that request an agent's metadata.
    pub fn metadata() -> Self {
        Self {
            all: vec![("action".to_owned(), "metadata".to_owned())],
            hidden: Scrubber::default(),
        }
    }

    /// Returns an agent's output with secrets removed, truncated to `QUOTED_MAX` characters.
    pub fn quote(&self, words: &str) -> String {
        self.hidden.scrub(words).chars().take(QUOTED_MAX).collect()
    }
}

/// The command that runs a fence agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agent {
    /// The executable.
    pub path: PathBuf,
    /// The arguments that select a built-in agent of this executable. Empty for an installed agent.
    pub arguments: Vec<String>,
}

/// The reason why a fence agent cannot be found.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FindError {
    #[error("`{0}` is not a valid fence agent name")]
    InvalidName(String),
    #[error("the plugin {0} is not installed on this node: {remedy}", remedy = plugin_remedy(.0))]
    PluginMissing(String),
    #[error("the fence agent {0} is not installed on this node")]
    AgentMissing(String),
}

/// Finds a fence agent by name.
///
/// # Errors
/// Returns an error if the name is invalid or the agent is not installed.
pub fn find(agent: &str) -> Result<Agent, FindError> {
    let is_part = |part: &str| !part.is_empty() && !part.starts_with('.');
    if !agent.split('/').all(is_part) || agent.split('/').count() > 2 {
        return Err(FindError::InvalidName(agent.to_owned()));
    }
    if let Some(built_in) = find_built_in(agent) {
        return Ok(built_in);
    }
    if agent.contains('/') {
        return Err(FindError::PluginMissing(agent.to_owned()));
    }
    let mut files = DIRECTORIES.iter().map(|directory| Path::new(directory).join(agent));
    let path = files.find(|file| file.is_file());
    path.map(|path| Agent { path, arguments: Vec::new() })
        .ok_or_else(|| FindError::AgentMissing(agent.to_owned()))
}

/// Finds an agent that this program provides: `fence_watchdog`, or the adapter for a plugin of cluster-glue.
pub fn find_built_in(agent: &str) -> Option<Agent> {
    let arguments = match agent {
        WATCHDOG => vec![WATCHDOG.to_owned()],
        _ if agent == SBD_PLUGIN || is_plugin(agent) => {
            vec!["fence_legacy".to_owned(), agent.to_owned()]
        }
        _ => return None,
    };
    Some(Agent { path: crate::own_program().ok()?, arguments })
}

/// Returns `true` if `agent` is an installed cluster-glue plugin: a script such as `external/ipmi`,
/// or a library such as `apcmaster`.
fn is_plugin(agent: &str) -> bool {
    let file = if agent.contains('/') { agent.to_owned() } else { format!("stonith2/{agent}.so") };
    let is_below = !agent.starts_with('/') && !agent.contains("..");
    is_below
        && PLUGIN_DIRECTORIES.iter().any(|directory| Path::new(directory).join(&file).is_file())
}

/// Returns the advice to show if a cluster-glue plugin is not installed.
pub fn plugin_remedy(plugin: &str) -> String {
    let agent = match plugin {
        "external/ipmi" => "fence_ipmilan",
        "external/libvirt" => "fence_virsh",
        "external/vcenter" => "fence_vmware_rest",
        "external/riloe" => "fence_ilo",
        _ => "AGENT",
    };
    format!(
        "install cluster-glue, or replace the device: pcs stonith create NAME {agent} OPTION=VALUE..."
    )
}

/// Returns the `SBD_*` variables of sbd's configuration. Agents such as `fence_sbd` need
/// `SBD_DEVICE`.
fn sbd_variables(paths: &Paths) -> Vec<(String, String)> {
    let files = paths.settings("sbd");
    let text = files.iter().find_map(|path| std::fs::read_to_string(path).ok()).unwrap_or_default();
    let all = crate::pacemaker::assignments(&text).filter(|(_, name, _)| name.starts_with("SBD_"));
    all.map(|(_, name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// The environment variable that disables Python warnings. Most fence agents are Python programs,
/// and a warning would be mistaken for the agent's error message.
pub const QUIET_PYTHON: (&str, &str) = ("PYTHONWARNINGS", "ignore");

/// Builds the invocation of a fence agent.
///
/// # Errors
/// Returns an error if a parameter contains a line break.
pub fn program(
    agent: Agent,
    parameters: &Parameters,
) -> Result<Program, model::fence_agent::InvalidParameter> {
    let mut environment = agent_environment();
    environment.extend(sbd_variables(&Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE))));
    // Identify the caller as Pacemaker's fencer. Without this variable, fence agents apply their
    // own timeouts.
    environment.insert("PCMK_service".to_owned(), "pacemaker-fenced".to_owned());
    let (name, value) = QUIET_PYTHON;
    environment.insert(name.to_owned(), value.to_owned());
    Ok(Program {
        path: agent.path,
        arguments: agent.arguments,
        environment: environment.into_iter().collect(),
        stdin: model::fence_agent::input(&parameters.all)?.into_bytes(),
    })
}

/// Describes an agent's failure, quoting its last output line with secrets removed.
pub fn failure(finished: &Finished, parameters: &Parameters) -> String {
    let outputs = [finished.stderr.text(), finished.stdout.text()];
    // Skip the usage hint that many agents print after the actual error.
    let is_reason = |line: &&str| !line.is_empty() && !line.ends_with("for usage");
    let last = outputs.iter().find_map(|text| text.lines().map(str::trim).rfind(is_reason));
    let ended = match &finished.ending {
        Termination::Exited(code) => format!("the agent exited with status {code}"),
        Termination::Signalled(signal) => format!("the agent was killed by signal {signal}"),
        Termination::TimedOut => {
            format!("the agent timed out after {} s", finished.elapsed_ms.div_ceil(1000))
        }
        Termination::Stopped => "the agent was cancelled".to_owned(),
        Termination::NotStarted { reason, .. } => {
            format!("the agent could not be started: {reason}")
        }
    };
    match last {
        Some(words) => format!("{ended} and reported: {}", parameters.quote(words)),
        None => ended,
    }
}

#[cfg(test)]
mod tests {
    use super::{Parameters, failure, find};
    use crate::capture::Captured;
    use crate::program::{Finished, Termination};
    use crate::secrets::{MARK, Secrets};

    #[test]
    fn a_failure_message_has_the_last_agent_output_with_secrets_masked() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("f", "community", "s3cret-too").unwrap();
        let mut stderr = Captured::default();
        let outputs = b"INFO: hello\nFailed: admin, s3cret, s3cret-too refused\n\nERROR: Please use '-h' for usage\n\n";
        stderr.add(outputs, 1_000);
        let stdout = Captured::default();
        let finished = Finished { ending: Termination::Exited(1), stdout, stderr, elapsed_ms: 5 };
        let given = [("username", "admin"), ("password", "s3cret"), ("community", MARK)];
        let given = given.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let parameters = Parameters::fill(given.to_vec(), "f", &secrets).unwrap();
        assert_eq!(
            failure(&finished, &parameters),
            "the agent exited with status 1 and reported: Failed: admin, ******, ****** refused"
        );
    }

    #[test]
    fn an_invalid_agent_name_is_refused() {
        for name in ["", "../bin/sh", ".x", "/bin/sh", "external/..", "a/b/c"] {
            assert!(
                find(name).unwrap_err().to_string().contains("not a valid fence agent name"),
                "{name}"
            );
        }
        assert!(find("fence_that_is_not_there").unwrap_err().to_string().contains("not installed"));
    }

    #[test]
    fn the_agents_of_pacemakers_package_are_built_in_and_a_missing_plugin_names_its_remedy() {
        assert_eq!(find("fence_watchdog").unwrap().arguments, ["fence_watchdog"]);
        assert_eq!(find("external/sbd").unwrap().arguments, ["fence_legacy", "external/sbd"]);
        assert!(find("external/not-there").unwrap_err().to_string().contains("pcs stonith create"));
    }
}
