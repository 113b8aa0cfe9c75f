//! Maps an operation to the program, arguments and environment that execute it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use exec::{Finished, Program, Termination};
use model::{AgentAction, AgentSpec, ExecStatus, OcfCode, Operation};

use crate::container_errors;
use crate::core::{Outcome, timed_out};
use crate::paths::Paths;

/// The Pacemaker feature set reported to agents, some of which change behavior based on it.
const FEATURE_SET: &str = model::FEATURE_SET;

/// The location of a resource agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AgentLocation {
    /// A file in the OCF directory tree.
    Ocf(PathBuf),
    /// An init script.
    Lsb(PathBuf),
    /// A systemd unit, named as in the configuration.
    Unit(String),
    /// A built-in agent.
    BuiltIn,
}

/// Locates an agent. An installed file takes precedence over most built-in agents.
pub(crate) fn locate(paths: &Paths, agent: &AgentSpec) -> Result<AgentLocation, String> {
    let class = agent.class.as_str();
    let plain = |name: &str| !name.is_empty() && !name.starts_with('.') && !name.contains('/');
    if !plain(&agent.kind) || !agent.provider.as_deref().is_none_or(plain) {
        return Err(format!("`{agent}` is not a valid agent name"));
    }
    match class {
        "ocf" => {
            let provider = agent.provider.as_deref().unwrap_or("heartbeat");
            let file = paths.ocf_root.join("resource.d").join(provider).join(&agent.kind);
            if file.is_file() && !agents::overrides_installed(provider, &agent.kind) {
                Ok(AgentLocation::Ocf(file))
            } else if agents::metadata(provider, &agent.kind).is_some() {
                Ok(AgentLocation::BuiltIn)
            } else {
                Err(format!(
                    "agent {agent} is not installed on this node: there is no {} and no \
                     built-in agent of that name; install the package that provides it",
                    file.display()
                ))
            }
        }
        "lsb" | "service" => {
            let file = paths.init_d.join(&agent.kind);
            if file.is_file() {
                Ok(AgentLocation::Lsb(file))
            } else if class == "service" && paths.systemd.has_systemd() {
                Ok(AgentLocation::Unit(agent.kind.clone()))
            } else {
                Err(format!("init script {} is not installed on this node", file.display()))
            }
        }
        "systemd" if paths.systemd.has_systemd() => Ok(AgentLocation::Unit(agent.kind.clone())),
        "systemd" => Err(format!(
            "{agent} needs systemd, which does not run on this node; use an ocf: or lsb: agent"
        )),
        // Reject fence agents here, because the module `fence_device` runs them.
        "stonith" => Err(format!("{agent} is a fence device")),
        other => Err(format!(
            "{agent}: resource class `{other}` is not known; use ocf, lsb, service or systemd"
        )),
    }
}

/// Returns the program that executes an operation. Its environment is based on `inherited`.
pub(crate) fn program(
    paths: &Paths,
    inherited: BTreeMap<String, String>,
    located: &AgentLocation,
    operation: &Operation,
) -> Program {
    let ocf = |inherited| ocf_environment(paths, inherited, operation);
    match located {
        AgentLocation::Ocf(file) => Program {
            path: file.clone(),
            arguments: vec![operation.action.to_string()],
            environment: ocf(inherited),
            stdin: Vec::new(),
        },
        AgentLocation::BuiltIn => own_program(
            paths,
            &operation.agent.to_string(),
            operation.action.name(),
            ocf(inherited),
        ),
        AgentLocation::Unit(name) => {
            own_program(paths, &format!("systemd:{name}"), operation.action.name(), ocf(inherited))
        }
        AgentLocation::Lsb(file) => {
            let action = match operation.action {
                AgentAction::Monitor => "status",
                ref other => other.name(),
            };
            Program {
                path: file.clone(),
                arguments: vec![action.to_owned()],
                environment: inherited.into_iter().collect(),
                stdin: Vec::new(),
            }
        }
    }
}

fn own_program(
    paths: &Paths,
    agent: &str,
    action: &str,
    environment: Vec<(String, String)>,
) -> Program {
    let mut words = paths.program.iter();
    let path = words.next().map(PathBuf::from).unwrap_or_default();
    let mut arguments: Vec<String> =
        words.map(|word| word.to_string_lossy().into_owned()).collect();
    arguments.extend(["agent".to_owned(), agent.to_owned(), action.to_owned()]);
    Program { path, arguments, environment, stdin: Vec::new() }
}

fn ocf_environment(
    paths: &Paths,
    inherited: BTreeMap<String, String>,
    operation: &Operation,
) -> Vec<(String, String)> {
    let mut environment = inherited;
    let mut set = |name: &str, value: &str| {
        environment.insert(name.to_owned(), value.to_owned());
    };
    set("OCF_ROOT", &paths.ocf_root.to_string_lossy());
    set("OCF_RA_VERSION_MAJOR", "1");
    set("OCF_RA_VERSION_MINOR", "1");
    set("OCF_RESOURCE_INSTANCE", operation.resource.as_str());
    set("OCF_RESOURCE_TYPE", &operation.agent.kind);
    set("OCF_RESOURCE_PROVIDER", operation.agent.provider.as_deref().unwrap_or("heartbeat"));
    set("OCF_EXIT_REASON_PREFIX", exec::EXIT_REASON_PREFIX);
    // These settings make agents log to stderr, which the executor logs with the resource name.
    set("HA_LOGFACILITY", "none");
    set("HA_logfacility", "none");
    set("HA_use_logd", "no");
    set("HA_debug", "0");
    set("HA_cluster_type", "corosync");
    set("HA_quorum_type", "corosync");
    set("HA_SBIN_DIR", &paths.tools.to_string_lossy());
    set("HA_RSCTMP", "/run/resource-agents");
    set("PCMK_service", "pacemaker-execd");
    set("OCF_RESKEY_crm_feature_set", FEATURE_SET);
    for (name, value) in &operation.parameters {
        match name.as_str() {
            "OCF_CHECK_LEVEL" | "OCF_OUTPUT_FORMAT" => set(name, value),
            _ => set(&format!("OCF_RESKEY_{name}"), value),
        }
    }
    environment.into_iter().collect()
}

/// Returns the result of an operation whose agent was not found.
pub(crate) fn not_installed(reason: String) -> Outcome {
    Outcome {
        status: ExecStatus::NotInstalled,
        rc: OcfCode::NotInstalled.code(),
        exit_reason: reason,
        exec_time_ms: 0,
        last_output: None,
        output: Vec::new(),
    }
}

/// Returns the result of an operation for which a secret parameter, stored outside the CIB, is
/// missing.
pub(crate) fn no_secrets(reason: String) -> Outcome {
    Outcome {
        status: ExecStatus::NoSecrets,
        rc: OcfCode::UnknownError.code(),
        exit_reason: reason,
        exec_time_ms: 0,
        last_output: None,
        output: Vec::new(),
    }
}

/// Returns a scrubber that removes secrets from agent output before it reaches the log or the
/// status section.
pub(crate) fn scrubber(
    paths: &Paths,
    operation: &Operation,
    traits: Option<&crate::core::AgentTraits>,
) -> model::secret::Scrubber {
    let mut scrubber = model::secret::Scrubber::default();
    let declared = traits.map(|traits| traits.parameters.as_slice()).unwrap_or_default();
    for (name, value) in &operation.parameters {
        if value != exec::secrets::MARK {
            scrubber.learn(
                name,
                value,
                declared.iter().any(|one| one.private && one.name == *name),
            );
        } else if let Ok(stored) =
            exec::secrets::Secrets::below(&paths.secrets).read(operation.resource.as_str(), name)
        {
            scrubber.learn(name, &stored, true);
        }
    }
    scrubber
}

/// Converts the exit of an agent process into an operation result.
pub(crate) fn outcome(
    located: &AgentLocation,
    operation: &Operation,
    finished: &Finished,
) -> Outcome {
    const EACCES: i32 = 13;
    const ENOENT: i32 = 2;
    const ENOEXEC: i32 = 8;
    let agent = &operation.agent;
    let exec_time_ms = finished.elapsed_ms;
    let reason = finished.exit_reason().unwrap_or_default();
    let last_output = is_killed(finished).then(|| finished.last_output()).flatten();
    let (status, rc, exit_reason) = match &finished.ending {
        Termination::Exited(code) => {
            let rc = match located {
                AgentLocation::Lsb(_) => lsb_code(operation.action.name(), *code),
                AgentLocation::Ocf(_) | AgentLocation::BuiltIn | AgentLocation::Unit(_) => *code,
            };
            let status = match located {
                AgentLocation::Unit(_) if rc == OcfCode::NotInstalled.code() => {
                    ExecStatus::NotInstalled
                }
                _ => ExecStatus::Done,
            };
            let explained = (rc != OcfCode::Ok.code())
                .then(|| container_errors::explain(operation, &reason, &finished.stderr.text()));
            (status, rc, explained.flatten().unwrap_or(reason))
        }
        Termination::Signalled(signal) => (
            ExecStatus::Error,
            OcfCode::UnknownError.code(),
            format!("Resource agent was killed by signal {signal}"),
        ),
        Termination::TimedOut => {
            return Outcome {
                last_output,
                output: finished.last_lines(),
                ..timed_out(operation.timeout_ms, exec_time_ms)
            };
        }
        Termination::Stopped => (
            ExecStatus::Cancelled,
            OcfCode::UnknownError.code(),
            "Resource agent was killed because its operation was cancelled".to_owned(),
        ),
        Termination::NotStarted { errno: EACCES, .. } => (
            ExecStatus::Error,
            OcfCode::InsufficientPriv.code(),
            format!("{agent} may not be executed: is its file marked executable?"),
        ),
        Termination::NotStarted { errno: ENOENT, .. } => (
            ExecStatus::NotInstalled,
            OcfCode::NotInstalled.code(),
            format!("{agent} cannot run: the interpreter in its first line is not installed"),
        ),
        Termination::NotStarted { errno: ENOEXEC, .. } => (
            ExecStatus::NotInstalled,
            OcfCode::NotInstalled.code(),
            format!("{agent} cannot run: its first line names no interpreter (`#!/bin/sh`)"),
        ),
        // An `errno` of 0 marks a failure of the process that supervised the agent, not an error
        // from the OS.
        Termination::NotStarted { errno: 0, reason } => {
            (ExecStatus::Error, OcfCode::UnknownError.code(), format!("{agent}: {reason}"))
        }
        Termination::NotStarted { reason, .. } => (
            ExecStatus::Error,
            OcfCode::UnknownError.code(),
            format!("{agent} could not be started: {reason}"),
        ),
    };
    let output = if rc == OcfCode::Ok.code() { Vec::new() } else { finished.last_lines() };
    Outcome { status, rc, exit_reason, exec_time_ms, last_output, output }
}

/// Returns `true` if the agent was killed, either at its timeout or on request. The executor also
/// enforces timeouts by requesting a kill.
pub(crate) fn is_killed(finished: &Finished) -> bool {
    matches!(finished.ending, Termination::TimedOut | Termination::Stopped)
}

/// Maps an LSB exit code to an OCF code. `status` has its own codes. For other actions, 0 to 7 are
/// the same in both standards.
fn lsb_code(action: &str, code: i32) -> i32 {
    let mapped = match (action, code) {
        ("monitor" | "status", 0) => OcfCode::Ok,
        ("monitor" | "status", 1..=3) => OcfCode::NotRunning,
        ("monitor" | "status", 150) => OcfCode::NotInstalled,
        ("monitor" | "status", 151) => OcfCode::InsufficientPriv,
        ("monitor" | "status", _) => OcfCode::UnknownError,
        (_, 0..=7) => OcfCode::from_code(code),
        _ => OcfCode::UnknownError,
    };
    mapped.code()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(spec: &str, action: &str) -> Operation {
        let words: Vec<&str> = spec.split(':').collect();
        let (provider, kind) = match words.as_slice() {
            [_, provider, kind] => (Some((*provider).to_owned()), *kind),
            [_, kind] => (None, *kind),
            _ => panic!("{spec}"),
        };
        Operation {
            resource: "web:1".into(),
            agent: AgentSpec { class: words[0].to_owned(), provider, kind: kind.to_owned() },
            action: action.into(),
            interval_ms: 0,
            timeout_ms: 20_000,
            start_delay_ms: 0,
            parameters: BTreeMap::from(
                [
                    ("ip", "10.0.0.1"),
                    ("CRM_meta_timeout", "20000"),
                    ("OCF_CHECK_LEVEL", "10"),
                    ("crm_feature_set", "3.19.0"),
                ]
                .map(|(name, value)| (name.to_owned(), value.to_owned())),
            ),
            transition_key: "1:1:0:x".to_owned(),
            node: "ser1".to_owned(),
        }
    }

    #[test]
    fn the_environment_is_ocfs() {
        let paths = Paths::default();
        let operation = operation("ocf:heartbeat:IPaddr2", "monitor");
        let file = AgentLocation::Ocf("/usr/lib/ocf/resource.d/heartbeat/IPaddr2".into());
        let program = program(&paths, exec::agent_environment(), &file, &operation);
        assert_eq!(program.arguments, ["monitor"]);
        let environment: BTreeMap<_, _> = program.environment.into_iter().collect();
        for (name, value) in [
            ("OCF_ROOT", "/usr/lib/ocf"),
            ("OCF_RESOURCE_INSTANCE", "web:1"),
            ("OCF_RESOURCE_TYPE", "IPaddr2"),
            ("OCF_RESOURCE_PROVIDER", "heartbeat"),
            ("OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:"),
            ("OCF_CHECK_LEVEL", "10"),
            ("OCF_RESKEY_ip", "10.0.0.1"),
            ("OCF_RESKEY_CRM_meta_timeout", "20000"),
            ("OCF_RESKEY_crm_feature_set", "3.19.0"),
            ("LC_ALL", "C"),
        ] {
            assert_eq!(environment.get(name).map(String::as_str), Some(value), "{name}");
        }
        assert!(!environment.contains_key("__OCF_ACTION"));
        assert!(!environment.contains_key("OCF_RESKEY_OCF_CHECK_LEVEL"));
        assert!(environment["PATH"].split(':').any(|directory| directory == "/usr/sbin"));
    }

    #[test]
    fn init_scripts_have_their_own_codes() {
        for (action, code, expected) in [
            ("monitor", 0, 0),
            ("monitor", 1, 7),
            ("monitor", 3, 7),
            ("monitor", 4, 1),
            ("monitor", 150, 5),
            ("monitor", 151, 4),
            ("start", 0, 0),
            ("start", 5, 5),
            ("start", 7, 7),
            ("stop", 150, 1),
        ] {
            assert_eq!(lsb_code(action, code), expected, "{action} {code}");
        }
    }

    #[test]
    fn the_error_for_a_missing_agent_names_the_cause() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths {
            ocf_root: root.path().join("ocf"),
            init_d: root.path().join("init.d"),
            systemd: agents::systemd::Host::below(root.path()),
            ..Paths::default()
        };
        for (spec, words) in [
            ("ocf:heartbeat:Nope", "not installed on this node: there is no "),
            ("lsb:nope", "init.d/nope is not installed"),
            ("systemd:httpd", "needs systemd, which does not run on this node"),
            ("service:httpd", "init.d/httpd is not installed"),
            ("nagios:check_x", "resource class `nagios` is not known"),
            ("ocf:heartbeat:../../../bin/sh", "is not a valid agent name"),
        ] {
            let text = locate(&paths, &operation(spec, "start").agent).unwrap_err();
            assert!(text.contains(words), "{spec}: {text}");
        }
    }

    #[test]
    fn a_service_is_an_init_script_or_else_a_unit() {
        let root = tempfile::tempdir().unwrap();
        let init_d = root.path().join("init.d");
        std::fs::create_dir_all(&init_d).unwrap();
        std::fs::create_dir_all(root.path().join("run/systemd/system")).unwrap();
        let systemd = agents::systemd::Host::below(root.path());
        let paths = Paths { init_d: init_d.clone(), systemd, ..Paths::default() };
        let service = operation("service:web", "start").agent;
        assert_eq!(locate(&paths, &service), Ok(AgentLocation::Unit("web".to_owned())));
        std::fs::write(init_d.join("web"), "").unwrap();
        assert_eq!(locate(&paths, &service), Ok(AgentLocation::Lsb(init_d.join("web"))));
    }

    #[test]
    fn an_installed_agent_overrides_the_built_in_one() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths { ocf_root: root.path().to_owned(), ..Paths::default() };
        let dummy = operation("ocf:heartbeat:Dummy", "start").agent;
        assert_eq!(locate(&paths, &dummy), Ok(AgentLocation::BuiltIn));
        let file = root.path().join("resource.d/heartbeat/Dummy");
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, "").unwrap();
        assert_eq!(locate(&paths, &dummy), Ok(AgentLocation::Ocf(file)));
    }

    #[test]
    fn the_built_in_controld_overrides_the_installed_one() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths { ocf_root: root.path().to_owned(), ..Paths::default() };
        std::fs::create_dir_all(root.path().join("resource.d/pacemaker")).unwrap();
        std::fs::write(root.path().join("resource.d/pacemaker/controld"), "").unwrap();
        let controld = operation("ocf:pacemaker:controld", "start").agent;
        assert_eq!(locate(&paths, &controld), Ok(AgentLocation::BuiltIn));
    }
}
