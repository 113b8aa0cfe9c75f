//! The `check` agent, which tests a command, a network link or a process and stores the result in a
//! node attribute.

use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use model::OcfCode;
use nix::ifaddrs::getifaddrs;
use nix::net::if_::InterfaceFlags;

use crate::call::{Call, Failure, fail, note, with_context};
use crate::child;
use crate::processes::{self, Comparison};
use crate::state::State;

const STATE_PREFIX: &str = "/run/systole-check";

/// Returns `true` if the `ocf:systole:check` resource `id` is running on this node and its test
/// passes.
pub(crate) fn passes(id: &str) -> bool {
    CheckState::read(&State::at(format!("{STATE_PREFIX}-{id}")).read()).is_good
}

/// Returns `true` if the `ocf:systole:check` resource `id` has started on this node.
pub(crate) fn has_result(id: &str) -> bool {
    State::at(format!("{STATE_PREFIX}-{id}")).exists()
}

/// Runs an action of `ocf:systole:check`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", STATE_PREFIX, "");
    match call.action.as_str() {
        "start" => {
            state.check()?;
            record(call, &state, CheckState { is_good: run(call)?, contrary_results: 0 })
        }
        "stop" => {
            state.remove()?;
            call.remove_attribute(&attribute(call))?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => {
            let before = CheckState::read(&state.read());
            record(call, &state, before.with(run(call)?, needed(call)?))
        }
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            needed(call)?;
            Test::of(call)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// The published result of a check, and the number of consecutive results that have contradicted
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CheckState {
    is_good: bool,
    contrary_results: u64,
}

impl CheckState {
    fn read(text: &str) -> Self {
        let (value, contrary_results) = text.split_once(' ').unwrap_or((text, "0"));
        Self { is_good: value == "1", contrary_results: contrary_results.parse().unwrap_or(0) }
    }

    fn text(self) -> String {
        format!("{} {}", u8::from(self.is_good), self.contrary_results)
    }

    /// Returns the state after one more check result. `needed` is `(failures, successes)`: the
    /// number of consecutive results of each kind that it takes to change the published result.
    fn with(self, is_good: bool, needed: (u64, u64)) -> Self {
        if is_good == self.is_good {
            return Self { contrary_results: 0, ..self };
        }
        let needed = if is_good { needed.1 } else { needed.0 };
        match self.contrary_results.saturating_add(1) {
            contrary_results if contrary_results < needed => Self { contrary_results, ..self },
            _ => Self { is_good, contrary_results: 0 },
        }
    }
}

/// Returns how many consecutive failures, and how many consecutive successes, it takes to change
/// the check's node attribute.
fn needed(call: &Call) -> Result<(u64, u64), Failure> {
    Ok((call.node_number("failures", 1)?, call.node_number("successes", 1)?))
}

fn attribute(call: &Call) -> String {
    call.parameter("name").map_or_else(|| format!("check-{}", call.resource()), str::to_owned)
}

/// Stores a check result in the state file and in the node attribute. The attribute is set every
/// time, because a node can lose its attributes.
fn record(call: &Call, state: &State, memory: CheckState) -> Result<OcfCode, Failure> {
    // Write the file first, because actions that the attribute change triggers may read it.
    state.replace(&memory.text())?;
    call.refresh_attribute(&attribute(call), if memory.is_good { "1" } else { "0" })?;
    Ok(OcfCode::Ok)
}

/// The test that a `check` resource runs on this node.
#[derive(Debug)]
enum Test {
    Command {
        command: Box<Command>,
        timeout: Duration,
    },
    Link(String),
    Processes {
        words: Vec<String>,
        comparison: Comparison,
        min: usize,
        max: usize,
    },
    /// No test, because the parameters have values only for other nodes.
    Nothing,
}

impl Test {
    fn of(call: &Call) -> Result<Self, Failure> {
        let subjects = ["command", "interface", "process"];
        if subjects.iter().filter(|name| call.parameter(name).is_some()).count() != 1 {
            let reason = "set exactly one of the parameters command, interface and process";
            return fail(OcfCode::NotConfigured, reason);
        }
        if let Some(line) = call.node_parameter("command")? {
            // Pass the command in a variable. If it were a shell argument, `pgrep -f` would match
            // the shell itself.
            let mut command = Command::new("/bin/sh");
            command.args(["-c", "eval \"$_L\""]).env("_L", line);
            command.stdin(Stdio::null()).stdout(Stdio::null()).process_group(0);
            child::set_user(&mut command, &call.node_words("user")?)?;
            let timeout =
                Duration::from_secs(call.node_number::<u32>("timeout", 10)?.max(1).into());
            return Ok(Self::Command { command: Box::new(command), timeout });
        }
        if let Some(interface) = call.node_parameter("interface")? {
            return Ok(Self::Link(interface));
        }
        let words = call.node_words("process")?;
        if words.is_empty() {
            return Ok(Self::Nothing);
        }
        Ok(Self::Processes {
            words,
            comparison: Comparison::parse(call.node_parameter("match")?.as_deref())?,
            min: call.node_number("processes_min", 1)?,
            max: call.node_number("processes_max", usize::MAX)?,
        })
    }

    /// Runs the test. Returns the reason for a failure, or `None` if the test passes.
    fn problem(self) -> Result<Option<String>, Failure> {
        Ok(match self {
            Self::Command { mut command, timeout } => {
                let mut child =
                    with_context(command.spawn(), || "/bin/sh cannot be run".to_owned())?;
                match child::wait_until(&mut child, Instant::now() + timeout) {
                    Some(status) if status.success() => None,
                    Some(status) => Some(format!("the command ended with {status}")),
                    None => {
                        child::terminate(&mut child);
                        Some(format!("the command did not finish within {} s", timeout.as_secs()))
                    }
                }
            }
            Self::Link(name) => {
                let mut all =
                    with_context(getifaddrs(), || "interfaces cannot be listed".to_owned())?;
                let working = InterfaceFlags::IFF_UP | InterfaceFlags::IFF_RUNNING;
                match all.find(|entry| entry.interface_name == name) {
                    Some(entry) if entry.flags.contains(working) => None,
                    Some(_) => Some(format!("interface {name} is down or has no link")),
                    None => Some(format!("there is no interface {name}")),
                }
            }
            Self::Processes { words, comparison, min, max } => {
                let count = processes::count(&words, comparison);
                let count = with_context(count, || "processes cannot be listed".to_owned())?;
                (!(min..=max).contains(&count))
                    .then(|| format!("{count} matching processes are running"))
            }
            Self::Nothing => None,
        })
    }
}

/// Runs the test once and returns `true` if it passes.
fn run(call: &Call) -> Result<bool, Failure> {
    let problem = Test::of(call)?.problem()?;
    if let Some(problem) = &problem {
        note(problem);
    }
    Ok(problem.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn the_attribute_changes_after_enough_results_in_a_row() {
        let mut memory = CheckState { is_good: true, contrary_results: 0 };
        let mut seen = Vec::new();
        for is_good in [false, true, false, false, false, true, true] {
            memory = CheckState::read(&memory.with(is_good, (3, 2)).text());
            seen.push(memory.is_good);
        }
        assert_eq!(seen, [true, true, true, true, false, false, true]);
    }

    #[test]
    fn the_check_command_is_required_and_has_a_timeout() {
        let failure = act(&call("check", "validate-all", &[])).unwrap_err();
        assert_eq!(failure.code, OcfCode::NotConfigured);
        let result =
            |line: &str| run(&call("check", "start", &[("command", line), ("timeout", "1")]));
        assert_eq!(result("true"), Ok(true));
        assert_eq!(result("exit 3"), Ok(false));
        assert_eq!(result("sleep 60"), Ok(false));
    }

    #[test]
    fn a_command_that_looks_for_a_process_does_not_find_itself() {
        let line = "! grep -qs absent-process /proc/$$/cmdline";
        assert_eq!(run(&call("check", "start", &[("command", line)])), Ok(true));
    }

    #[test]
    fn links_and_processes_are_tested_without_a_shell() {
        let result = |parameters: &[(&str, &str)]| run(&call("check", "start", parameters));
        assert_eq!(result(&[("interface", "eth0;true")]), Ok(false));
        assert_eq!(result(&[("process", "no-such-name")]), Ok(false));
        assert_eq!(result(&[("process", "no-such-name"), ("processes_min", "0")]), Ok(true));
        assert!(result(&[("process", "a"), ("command", "true")]).is_err());
    }
}
