//! Runs an agent action locally, bypassing the cluster, for `crm_resource --force-start` and
//! `pcs resource debug-start`.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::process::Command;
use std::time::Duration;

use cib::Element;
use exec::secrets::{SecretError, Secrets};
use exec::{Finished, Limits, Program, Termination};
use pcs::agent::AgentName;
use status::effective;

use crate::agent_files;
use crate::{hosts, peers};

/// The maximum number of output bytes to keep. It is large because traces are long.
const OUTPUT_MAX: usize = 4 << 20;

/// The supported manual actions, as (`crm_resource` option, agent action).
pub const ACTIONS: [(&str, &str); 5] = [
    ("force-start", "start"),
    ("force-stop", "stop"),
    ("force-promote", "promote"),
    ("force-demote", "demote"),
    ("force-check", "monitor"),
];

/// Returns the nodes on which the resource is active in a way that makes running `action` manually
/// unsafe.
///
/// `here` is the local node's name. It is `None` if the CIB comes from a file, which does not show
/// the current state.
pub fn active_elsewhere(
    document: &Element,
    resource: &str,
    action: &str,
    here: Option<&str>,
) -> Vec<String> {
    let active = || status::facts::active_nodes(document, resource).into_iter();
    let is_cloned = pcs::resource::parent(document, resource).is_some_and(pcs::resource::is_clone)
        || pcs::resource::find(document, resource).is_some_and(pcs::resource::is_clone);
    match action {
        "start" | "promote" | "demote" if is_cloned => active().collect(),
        // Starting a resource again on the node where it is running is harmless.
        "start" => active().filter(|node| here.is_some_and(|here| here != node)).collect(),
        _ => Vec::new(),
    }
}

/// The options for running an action manually.
#[derive(Clone, Copy, Debug)]
pub struct RunOptions<'a> {
    /// The time after which the agent and its child processes are killed.
    pub timeout: Duration,
    /// `true` to enable shell tracing in the agent (`OCF_TRACE_RA`).
    pub trace: bool,
    /// The depth of the check (`OCF_CHECK_LEVEL`).
    pub level: Option<&'a str>,
    /// The parameters that override those of the primitive.
    pub overrides: &'a [(String, String)],
}

impl RunOptions<'_> {
    /// Returns the default options with the given timeout.
    pub fn within(timeout: Duration) -> Self {
        Self { timeout, trace: false, level: None, overrides: &[] }
    }
}

/// The result of a manually run action.
#[derive(Debug)]
pub struct ActionResult {
    /// The ID of the primitive, or an empty string if the action was not run for a configured
    /// resource.
    pub resource: String,
    pub agent: AgentName,
    /// The agent's exit status, or 1 if the agent was killed.
    pub code: i32,
    /// The reason why the action was aborted, if it was.
    pub aborted: Option<AbortReason>,
    pub stdout: String,
    pub stderr: String,
}

/// The reason why an action was aborted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AbortReason {
    /// The timeout expired.
    TimedOut,
    /// The user pressed Ctrl-C.
    Interrupted,
}

impl AbortReason {
    /// Returns Pacemaker's execution status number and name, and a description.
    pub fn status(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::TimedOut => {
                ("2", "Timed Out", "Resource agent did not exit within specified timeout")
            }
            Self::Interrupted => ("1", "Cancelled", "it was interrupted"),
        }
    }
}

/// An error that prevented an action from running.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The agent is not installed.
    #[error("{0} is not installed on this node")]
    NotInstalled(AgentName),
    /// The agent's standard does not support manual execution.
    #[error("Manual execution of the {} standard is unsupported", .0.standard)]
    Unsupported(AgentName),
    /// A secret parameter that is stored outside the CIB could not be read.
    #[error(transparent)]
    NoSecret(#[from] SecretError),
    /// The agent's process could not be started.
    #[error("the agent can't be run: {0}")]
    System(String),
}

impl ActionResult {
    /// Returns a one-line summary of the result.
    pub fn line(&self, word: &str) -> String {
        let subject_text = subject_text(&self.resource, &self.agent);
        if let Some(why) = self.aborted {
            let (_, name, reason) = why.status();
            return format!(
                "Operation {word}{subject_text} could not be executed ({name}: {reason})"
            );
        }
        let text = model::OcfCode::from_code(self.code).text();
        let reason = self.reason().map(|reason| format!(": {reason}")).unwrap_or_default();
        format!("Operation {word}{subject_text} returned {} ({text}{reason})", self.code)
    }

    /// Returns the last exit reason that the agent printed.
    pub fn reason(&self) -> Option<&str> {
        let lines = self.stderr.lines();
        lines.filter_map(|line| line.trim().strip_prefix("ocf-exit-reason:")).next_back()
    }

    /// Returns the agent's stdout followed by its stderr.
    pub fn output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }
}

/// Formats the resource and agent for a message, such as ` for web (ocf:heartbeat:apache)`.
pub fn subject_text(resource: &str, agent: &AgentName) -> String {
    let whom = if resource.is_empty() { String::new() } else { format!(" for {resource}") };
    format!("{whom} ({agent})")
}

/// Returns the agent action for a `crm_resource` option such as `force-start`.
pub fn action(word: &str) -> Option<&'static str> {
    ACTIONS.iter().find(|(known, _)| *known == word).map(|(_, action)| *action)
}

/// Runs an agent action for a primitive.
///
/// # Errors
/// Returns an error if the agent is missing or cannot be run.
pub fn run(
    primitive: &Element,
    action: &str,
    how: RunOptions<'_>,
) -> Result<ActionResult, RunError> {
    let agent = AgentName::of(primitive);
    let resource = primitive.id().unwrap_or_default().to_owned();
    let mut parameters = effective::all(primitive, primitive, "instance_attributes");
    parameters.extend(how.overrides.iter().cloned());
    let mut parameters: Vec<(String, String)> = parameters.into_iter().collect();
    let secrets = Secrets::below(hosts::paths().secrets_dir());
    secrets.fill(&resource, parameters.iter_mut().map(|(name, value)| (&*name, value)))?;
    if !matches!(agent.standard.as_str(), "ocf" | "lsb") {
        return Err(RunError::Unsupported(agent));
    }
    // The agent needs an instance name even if there is no resource.
    let instance = if resource.is_empty() { "test" } else { resource.as_str() };
    let Some(mut command) = agent_files::action(&agent, instance, action, &parameters) else {
        return Err(RunError::NotInstalled(agent));
    };
    set_meta_environment(&mut command, primitive, how.timeout);
    if let Some(level) = how.level {
        command.env("OCF_CHECK_LEVEL", level);
    }
    if how.trace {
        command.env("OCF_TRACE_RA", "1");
    }
    let finished = finish(&command, how.timeout)?;
    let aborted = match finished.ending {
        Termination::NotStarted { reason, .. } => return Err(RunError::System(reason)),
        Termination::TimedOut => Some(AbortReason::TimedOut),
        Termination::Stopped => Some(AbortReason::Interrupted),
        Termination::Exited(_) | Termination::Signalled(_) => None,
    };
    Ok(ActionResult {
        resource,
        agent,
        code: finished.ending.code().unwrap_or(1),
        aborted,
        stdout: finished.stdout.text(),
        stderr: finished.stderr.text(),
    })
}

/// Runs an agent until it exits, times out or is interrupted by Ctrl-C. Does not wait for daemons
/// that the agent starts.
fn finish(command: &Command, timeout: Duration) -> Result<Finished, RunError> {
    let text = |word: &OsStr| word.to_string_lossy().into_owned();
    let mut environment: BTreeMap<String, String> =
        std::env::vars_os().map(|(name, value)| (text(&name), text(&value))).collect();
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => environment.insert(text(name), text(value)),
            None => environment.remove(&text(name)),
        };
    }
    let program = Program {
        path: command.get_program().into(),
        arguments: command.get_args().map(text).collect(),
        environment: environment.into_iter().collect(),
        stdin: Vec::new(),
    };
    let limits = Limits { output_max: OUTPUT_MAX, ..Limits::within(timeout) };
    let work = async {
        let interrupted = async {
            if tokio::signal::ctrl_c().await.is_err() {
                std::future::pending::<()>().await;
            }
        };
        exec::run(&program, &limits, interrupted).await
    };
    peers::block_on(work).map_err(|error| RunError::System(error.to_string()))
}

/// Passes the resource's meta attributes to the agent, as the cluster would.
fn set_meta_environment(command: &mut Command, primitive: &Element, timeout: Duration) {
    let mut meta = |name: &str, value: &str| {
        command.env(format!("OCF_RESKEY_CRM_meta_{}", name.replace('-', "_")), value);
    };
    for key in ["class", "id", "provider", "type"] {
        if let Some(value) = primitive.get(key) {
            meta(key, value);
        }
    }
    for (name, value) in effective::all(primitive, primitive, "meta_attributes") {
        meta(&name, &value);
    }
    meta("timeout", &timeout.as_millis().to_string());
    command.env("OCF_TRACE_FILE", "/dev/stderr").env("OCF_OUTPUT_FORMAT", "text");
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_instance_active_on_another_node_blocks_a_manual_start() {
        let document = cib::parse(
            r#"<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
            <resources><primitive id="A" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration>
            <status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
            <lrm_resources><lrm_resource id="A" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="A_last_0"
            operation="start" interval="0" call-id="2" rc-code="0" op-status="0" transition-key="1:1:0:dc"/></lrm_resource>
            </lrm_resources></lrm></node_state></status></cib>"#,
        )
        .expect("a document");
        let active = |action, here| super::active_elsewhere(&document, "A", action, here);
        assert_eq!(active("start", Some("n2")), ["n1"]);
        assert_eq!([active("start", Some("n1")), active("start", None)].concat(), [""; 0]);
        assert_eq!(active("stop", Some("n2")), [""; 0]);
    }
}
