//! Explains why the agent of podman or docker could not start a container.
//!
//! These agents only log the runtime's error. Their exit reason is empty or says that the container
//! has exited.

use model::remote::PROGRAM;
use model::{AgentAction, Operation};

/// The most characters of the runtime's error that an exit reason includes.
const ERROR_CHARS_MAX: usize = 240;

/// Returns a better exit reason for a failed `operation` than the agent's `reason`, if it is the
/// start of a container and `stderr` has the cause.
pub(crate) fn explain(operation: &Operation, reason: &str, stderr: &str) -> Option<String> {
    let is_container = matches!(operation.agent.kind.as_str(), "podman" | "docker");
    if !is_container || operation.action != AgentAction::Start {
        return None;
    }
    let parameter = |name: &str| operation.parameters.get(name).map_or("", String::as_str);
    describe(parameter("image"), parameter("run_cmd"), reason, stderr)
}

fn describe(image: &str, command: &str, reason: &str, stderr: &str) -> Option<String> {
    let after = |marker| stderr.lines().rev().find_map(|line| Some(line.split_once(marker)?.1));
    let error = after("Error: ").or_else(|| after("Error response from daemon: "))?.trim();
    let is_missing =
        |path: &str| error.contains(path) && error.to_lowercase().contains("no such file");
    if command.ends_with(PROGRAM) && is_missing(command) {
        return Some(format!("the image {image} cannot run {command}; install Systole in it"));
    }
    let key = model::Paths::under(None).pacemaker_authkey().display().to_string();
    if is_missing(&key) {
        return Some(format!("this host has no {key}; give all hosts the same key"));
    }
    let error: String = error.chars().filter(|c| !c.is_control()).take(ERROR_CHARS_MAX).collect();
    Some(if reason.is_empty() { error } else { format!("{reason}: {error}") })
}

#[cfg(test)]
mod tests {
    use super::describe;

    const EXECUTOR: &str = "/usr/sbin/pacemaker-remoted";

    #[test]
    fn the_error_of_the_runtime_becomes_part_of_the_reason() {
        let stderr = "INFO: running\nERROR: Error: first\nERROR: Error: port 80 is in use \n";
        assert_eq!(describe("i", "", "", stderr).unwrap(), "port 80 is in use");
        assert_eq!(describe("i", "", "it exited", stderr).unwrap(), "it exited: port 80 is in use");
        assert_eq!(describe("i", EXECUTOR, "it exited", "INFO: running\n"), None);
    }

    #[test]
    fn a_missing_executor_or_key_is_named_with_the_remedy() {
        let missing = |path: &str| format!("ERROR: Error: {path}: No such file or directory");
        let reason = |command, path| describe("i", command, "", &missing(path)).unwrap();
        assert!(reason(EXECUTOR, EXECUTOR).starts_with("the image i cannot run /usr/sbin/"));
        assert!(reason(EXECUTOR, "/etc/pacemaker/authkey").starts_with("this host has no /etc/"));
        assert_eq!(reason("/bin/own", "/bin/own"), "/bin/own: No such file or directory");
    }
}
