//! Finds the agents installed on this host, reads their metadata and validates their parameters.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use cib::secrets::{Masking, PrivateParameters};
use model::OcfCode;
use model::secret::Scrubber;
use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;
use pcs::agent::AgentName;
use pcs::metadata::Validation;

use crate::unit_files;
pub use crate::unit_files::UnitError;

const OCF: &str = "/usr/lib/ocf";
const FENCE: [&str; 2] = ["/usr/sbin", "/sbin"];
const LSB: &str = "/etc/init.d";
/// The metadata cache directory. An entry is valid until the agent's file changes.
const CACHE: &str = "/var/cache/systole/metadata";

/// The prefix that distinguishes fence agents from the other programs in their directories.
const FENCE_PREFIX: &str = "fence_";

/// The timeout for reading an agent's metadata.
const METADATA_TIMEOUT: Duration = Duration::from_secs(30);

/// `true` after [`allow_only_listed`].
static IS_RESTRICTED: AtomicBool = AtomicBool::new(false);

/// Makes this process treat every program that [`agents()`] does not list as not installed.
///
/// By default a fence agent may have any name, so that `stonith:reboot` would run
/// `/usr/sbin/reboot`. A process that gets names of agents from the network must call this first.
pub fn allow_only_listed() {
    IS_RESTRICTED.store(true, Ordering::Relaxed);
}

/// Returns the OCF root directory.
pub fn ocf_root() -> PathBuf {
    std::env::var_os("OCF_ROOT").map_or_else(|| OCF.into(), PathBuf::from)
}

/// Lists the names in a directory that do not begin with a dot, sorted.
fn names(directory: &Path, keep: impl Fn(&Path) -> bool) -> Vec<String> {
    let Ok(entries) = std::fs::read_dir(directory) else { return Vec::new() };
    let mut names: Vec<String> = entries
        .flatten()
        .filter(|entry| keep(&entry.path()))
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter(|name| !name.starts_with('.'))
        .collect();
    names.sort();
    names
}

fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::metadata(path).is_ok_and(|m| m.is_file() && m.permissions().mode() & 0o111 != 0)
}

/// Lists the resource standards available on this host.
pub fn standards() -> Vec<String> {
    let mut standards = Vec::new();
    for (standard, there) in [
        ("lsb", !agents("lsb").is_empty()),
        ("ocf", true),
        ("stonith", !agents("stonith").is_empty()),
        ("systemd", Path::new("/run/systemd/system").is_dir()),
    ] {
        if there {
            standards.push(standard.to_owned());
        }
    }
    standards
}

/// Lists the OCF providers, including those of the built-in agents.
pub fn providers() -> Vec<String> {
    let mut providers = names(&ocf_root().join("resource.d"), Path::is_dir);
    for (provider, _) in agents::list() {
        if !providers.iter().any(|p| p == provider) {
            providers.push(provider.to_owned());
        }
    }
    providers.sort();
    providers
}

/// Lists the agents of a standard such as `lsb`, or of a provider such as `ocf:heartbeat`.
pub fn agents(place: &str) -> Vec<String> {
    match place.split_once(':') {
        Some(("ocf", provider)) => {
            let mut found = names(&ocf_root().join("resource.d").join(provider), is_executable);
            for (own_provider, kind) in agents::list() {
                if own_provider == provider && !found.iter().any(|f| f == kind) {
                    found.push(kind.to_owned());
                }
            }
            found.sort();
            found
        }
        _ => match place {
            "lsb" => names(Path::new(LSB), is_executable),
            "stonith" => {
                let mut found: Vec<String> = FENCE
                    .iter()
                    .flat_map(|directory| names(Path::new(directory), is_executable))
                    .filter(|name| name.starts_with(FENCE_PREFIX))
                    .collect();
                found.sort();
                found.dedup();
                found
            }
            "systemd" | "service" => unit_files::services(Path::new("/")),
            _ => Vec::new(),
        },
    }
}

/// Returns the path of an agent's executable, if it is installed and not overridden.
pub fn program(name: &AgentName) -> Option<PathBuf> {
    let safe = |part: &str| !part.contains('/') && !part.starts_with('.');
    if !safe(&name.kind) || !name.provider.as_deref().is_none_or(safe) {
        return None;
    }
    match name.standard.as_str() {
        "ocf" => {
            let provider = name.provider.as_deref().unwrap_or("heartbeat");
            let path = ocf_root().join("resource.d").join(provider).join(&name.kind);
            let is_overridden = agents::overrides_installed(provider, &name.kind);
            (is_executable(&path) && !is_overridden).then_some(path)
        }
        "stonith"
            if IS_RESTRICTED.load(Ordering::Relaxed) && !name.kind.starts_with(FENCE_PREFIX) =>
        {
            None
        }
        "stonith" => {
            FENCE.iter().map(|d| Path::new(d).join(&name.kind)).find(|path| is_executable(path))
        }
        "lsb" => Some(Path::new(LSB).join(&name.kind)).filter(|path| is_executable(path)),
        _ => None,
    }
}

/// The reason why an agent's metadata is not available.
#[derive(Debug, thiserror::Error)]
pub enum MetadataError {
    #[error("No such agent is installed on this node")]
    NotInstalled,
    #[error("there is no executable {LSB}/{0}")]
    NoInitScript(String),
    #[error(transparent)]
    Unit(#[from] UnitError),
    #[error("cannot make a pipe: {0}")]
    Pipe(std::io::Error),
    /// The path of this program, which contains the built-in agents, is unknown.
    #[error(transparent)]
    OwnPath(std::io::Error),
    #[error("{} can't be run: {source}", program.display())]
    Spawn { program: PathBuf, source: std::io::Error },
    #[error("{agent} printed no metadata ({status})")]
    NoOutput { agent: String, status: ExitStatus },
    #[error("{agent} printed no metadata within {} seconds", METADATA_TIMEOUT.as_secs())]
    Timeout { agent: String },
}

/// Returns the metadata XML of an agent on this host.
pub fn metadata(name: &AgentName) -> Result<String, MetadataError> {
    match name.standard.as_str() {
        "systemd" | "service" => return service_metadata(name),
        "lsb" => {
            return program(name)
                .map(|_| plain_metadata(&name.kind, "LSB init script"))
                .ok_or_else(|| MetadataError::NoInitScript(name.kind.clone()));
        }
        _ => {}
    }
    if let Some(agent) = built_in(name) {
        return query_metadata(&agent.path, &agent.arguments, name);
    }
    let Some(program) = program(name) else {
        return built_in_ocf_metadata(name);
    };
    let stamp = stamp(&program);
    let cached = Path::new(CACHE).join(name.to_string());
    if let Some(stamp) = &stamp
        && let Ok(text) = std::fs::read_to_string(&cached)
        && let Some(rest) = text.strip_prefix(stamp.as_str())
        // Ignore a cache entry that a full disk has truncated.
        && rest.trim_end().ends_with("</resource-agent>")
    {
        return Ok(rest.to_owned());
    }
    let text = query_metadata(&program, &[], name)?;
    if let Some(stamp) = stamp {
        // Store the metadata in the cache. The cache is only an optimization, so write errors are
        // ignored.
        let _slower = std::fs::create_dir_all(CACHE)
            .and_then(|()| std::fs::write(&cached, format!("{stamp}{text}")));
    }
    Ok(text)
}

/// Returns the header line of a cache entry, which holds the inode, size and modification time of
/// the agent's file.
fn stamp(program: &Path) -> Option<String> {
    use std::os::unix::fs::MetadataExt as _;
    let m = std::fs::metadata(program).ok()?;
    Some(format!("<!-- {} {} {} {} -->\n", m.ino(), m.size(), m.mtime(), m.mtime_nsec()))
}

fn query_metadata(
    program: &Path,
    arguments: &[String],
    name: &AgentName,
) -> Result<String, MetadataError> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    if name.is_stonith() {
        // Request the metadata both on the command line and on stdin, because some fence agents
        // read only one of them.
        command.args(["-o", "metadata"]);
        let input = std::io::pipe().and_then(|(reader, mut writer)| {
            std::io::Write::write_all(&mut writer, b"action=metadata\n").map(|()| reader)
        });
        command.stdin(input.map_err(MetadataError::Pipe)?);
    } else {
        command.arg("meta-data").env("OCF_ROOT", ocf_root());
        command.env("OCF_RESOURCE_TYPE", &name.kind);
        command.env("OCF_RESOURCE_PROVIDER", name.provider.as_deref().unwrap_or_default());
        command.env("OCF_RESOURCE_INSTANCE", &name.kind);
    }
    let done = output_within(METADATA_TIMEOUT, &mut command)
        .map_err(|source| MetadataError::Spawn { program: program.to_owned(), source })?
        .ok_or_else(|| MetadataError::Timeout { agent: program.display().to_string() })?;
    let text = String::from_utf8_lossy(&done.stdout);
    match text.find("<resource-agent") {
        Some(_) => Ok(text.into_owned()),
        None => Err(MetadataError::NoOutput {
            agent: program.display().to_string(),
            status: done.status,
        }),
    }
}

/// Runs a command for its standard output. On timeout, kills it and returns `None`.
///
/// The command stays in the caller's process group, so a signal to that group ends it too.
fn output_within(timeout: Duration, command: &mut Command) -> std::io::Result<Option<Output>> {
    let child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let pid = Pid::from_raw(i32::try_from(child.id()).map_err(std::io::Error::other)?);
    let (sender, receiver) = mpsc::channel();
    let reader = std::thread::spawn(move || drop(sender.send(child.wait_with_output())));
    let Ok(output) = receiver.recv_timeout(timeout) else {
        // The reader is not joined, because a child of the command may keep the pipe open.
        let _gone = kill(pid, Signal::SIGKILL);
        return Ok(None);
    };
    let _ended = reader.join();
    output.map(Some)
}

/// Returns the built-in fence agent with this name, if any.
fn built_in(name: &AgentName) -> Option<exec::fence_agent::Agent> {
    name.is_stonith().then(|| exec::fence_agent::find_built_in(&name.kind)).flatten()
}

/// Returns `true` if this is a built-in OCF agent.
fn is_built_in_ocf(name: &AgentName) -> bool {
    let provider = name.provider.as_deref().unwrap_or_default();
    name.standard == "ocf" && agents::metadata(provider, &name.kind).is_some()
}

/// Returns `true` if this is a built-in resource agent or fence agent.
pub fn is_built_in(name: &AgentName) -> bool {
    is_built_in_ocf(name) || built_in(name).is_some()
}

/// Returns `true` if the agent is available on this host.
pub fn is_installed(name: &AgentName) -> bool {
    match name.standard.as_str() {
        "systemd" | "service" => service_metadata(name).is_ok(),
        "ocf" if name.provider.is_none() => false,
        _ => program(name).is_some() || is_built_in(name),
    }
}

/// Returns the metadata of a built-in OCF agent, or an error if there is no such agent.
fn built_in_ocf_metadata(name: &AgentName) -> Result<String, MetadataError> {
    if !is_built_in_ocf(name) {
        return Err(MetadataError::NotInstalled);
    }
    let ourselves = std::env::current_exe().map_err(MetadataError::OwnPath)?;
    let done = Command::new(&ourselves)
        .args(["agent", &name.to_string(), "meta-data"])
        .stdin(Stdio::null())
        .output()
        .map_err(|source| MetadataError::Spawn { program: ourselves, source })?;
    let text = String::from_utf8_lossy(&done.stdout);
    if text.contains("<resource-agent") {
        Ok(text.into_owned())
    } else {
        Err(MetadataError::NoOutput {
            agent: format!("the built-in agent {name}"),
            status: done.status,
        })
    }
}

fn plain_metadata(kind: &str, description: &str) -> String {
    format!(
        r#"<resource-agent name="{kind}"><shortdesc>{description} {kind}</shortdesc><parameters/><actions>
<action name="start" timeout="100s"/><action name="stop" timeout="100s"/>
<action name="monitor" timeout="100s" interval="60s"/><action name="meta-data" timeout="5s"/>
</actions></resource-agent>"#
    )
}

fn service_metadata(name: &AgentName) -> Result<String, MetadataError> {
    let kind = &name.kind;
    // For the `service` standard, prefer an init script to a systemd unit, as the executor does.
    let script = AgentName { standard: "lsb".to_owned(), ..name.clone() };
    if name.standard == "service" && program(&script).is_some() {
        return Ok(plain_metadata(kind, "LSB init script"));
    }
    unit_files::check(Path::new("/"), kind)?;
    Ok(plain_metadata(kind, "systemd unit"))
}

/// Builds the command for an agent action, with the environment that the cluster would set. Returns
/// `None` unless the agent is an available OCF or LSB agent.
pub fn action(
    name: &AgentName,
    resource: &str,
    action: &str,
    parameters: &[(String, String)],
) -> Option<Command> {
    if name.standard != "ocf" && name.standard != "lsb" {
        return None;
    }
    let mut command = match program(name) {
        Some(program) => Command::new(program),
        None if is_built_in_ocf(name) => {
            let mut command = Command::new(std::env::current_exe().ok()?);
            command.args(["agent", &name.to_string()]);
            command
        }
        None => return None,
    };
    command.arg(if name.standard == "lsb" && action == "monitor" { "status" } else { action });
    command.stdin(Stdio::null()).env("OCF_ROOT", ocf_root());
    command.env("OCF_RA_VERSION_MAJOR", "1").env("OCF_RA_VERSION_MINOR", "1");
    command.env("OCF_RESOURCE_TYPE", &name.kind).env("OCF_RESOURCE_INSTANCE", resource);
    command.env("OCF_RESOURCE_PROVIDER", name.provider.as_deref().unwrap_or_default());
    command.env("OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:").env("OCF_CHECK_LEVEL", "0");
    command.env("OCF_RESKEY_crm_feature_set", "3.20.5");
    for (key, value) in parameters {
        command.env(format!("OCF_RESKEY_{key}"), value);
    }
    Some(command)
}

/// Runs an agent's `validate-all` action. Returns `None` if the agent cannot validate parameters.
pub fn validate(name: &AgentName, parameters: &[(String, String)]) -> Option<Validation> {
    if name.is_stonith() {
        return validate_device(name, parameters);
    }
    if name.standard != "ocf" {
        return None;
    }
    let mut command = action(name, "test", "validate-all", parameters)?;
    command.env("OCF_CHECK_LEVEL", "10");
    // Disable the agent's logging, which is not part of the validation result.
    command.env("HA_logfacility", "none").env("HA_debug", "0");
    command.stdout(Stdio::null()).stderr(Stdio::piped()).process_group(0);
    let Some(done) = wait_with_timeout(VALIDATION_TIMEOUT, command.spawn().ok()?) else {
        return Some(timed_out_validation());
    };
    // Exit code 3 means that the action is unimplemented, which counts as valid.
    let valid = matches!(done.status.code(), Some(0 | 3));
    let is_installed = done.status.code().map(OcfCode::from_code) != Some(OcfCode::NotInstalled);
    let private =
        if done.stderr.is_empty() { PrivateParameters::new() } else { private_parameters(name) };
    Some(Validation {
        valid,
        is_installed,
        output: masked_lines(&done.stderr, parameters, &private),
    })
}

/// The placeholder target node that is passed to a fence agent for validation.
const VALIDATED_TARGET: &str = "node1";

/// The names of the options that select a fence agent's action.
const ACTION_OPTIONS: [&str; 2] = ["action", "option"];

/// Runs a fence agent's `validate-all` action, passing the options on stdin.
fn validate_device(name: &AgentName, parameters: &[(String, String)]) -> Option<Validation> {
    use std::io::Write as _;
    let metadata = metadata(name).ok()?;
    let mut command = Command::new(program(name)?);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).process_group(0);
    command.envs([exec::fence_agent::QUIET_PYTHON]);
    let options = validation_options(&metadata, parameters)?;
    let mut agent = command.spawn().ok()?;
    // Ignore write errors, because the agent may close stdin before it has read everything.
    let _unread = agent.stdin.take()?.write_all(options.as_bytes());
    let Some(done) = wait_with_timeout(VALIDATION_TIMEOUT, agent) else {
        return Some(timed_out_validation());
    };
    let output = masked_lines(&done.stderr, parameters, &private_parameters(name));
    Some(Validation { valid: done.status.success(), is_installed: true, output })
}

/// The timeout for an agent's `validate-all` action.
const VALIDATION_TIMEOUT: Duration = Duration::from_secs(20);

/// Waits for an agent's output. On timeout, kills its process group and returns `None`.
fn wait_with_timeout(timeout: Duration, agent: Child) -> Option<Output> {
    let group = Pid::from_raw(i32::try_from(agent.id()).ok()?);
    let (ended, is_over) = mpsc::channel::<()>();
    let watch = std::thread::spawn(move || {
        let late = is_over.recv_timeout(timeout) == Err(mpsc::RecvTimeoutError::Timeout);
        if late {
            // Ignore a failure to kill, because the process group may have just exited.
            let _gone = killpg(group, Signal::SIGKILL);
        }
        late
    });
    let output = agent.wait_with_output();
    drop(ended);
    match watch.join() {
        Ok(false) => output.ok(),
        _ => None,
    }
}

/// Returns the validation result for an agent that timed out.
fn timed_out_validation() -> Validation {
    let output =
        vec![format!("the agent did not finish within {} seconds", VALIDATION_TIMEOUT.as_secs())];
    Validation { valid: false, is_installed: true, output }
}

/// Splits an agent's output into lines and masks the secret parameter values.
fn masked_lines(
    text: &[u8],
    parameters: &[(String, String)],
    private: &PrivateParameters,
) -> Vec<String> {
    let mut scrubber = Scrubber::default();
    for (name, value) in parameters {
        scrubber.learn(name, value, private.contains(name));
    }
    lines_of(text).iter().map(|line| scrubber.scrub(line)).collect()
}

/// Returns the parameters that a local agent marks as secret. The set is empty if the agent has no
/// metadata.
pub fn private_parameters(name: &AgentName) -> PrivateParameters {
    let metadata = metadata(name).ok().and_then(|text| cib::parse(text.trim_start()).ok());
    metadata.as_ref().map(cib::secrets::declared).unwrap_or_default()
}

/// Returns a masker that learns which parameters are secret from the metadata of local agents. For
/// agents installed only on other nodes, it uses the CIB's status section.
pub fn masking(document: &cib::Element) -> Masking<'_> {
    Masking::new(|agent| {
        let name = AgentName {
            standard: agent.class.clone(),
            provider: agent.provider.clone(),
            kind: agent.kind.clone(),
        };
        let mut private = private_parameters(&name);
        private.extend(cib::secrets::recorded(document, agent).unwrap_or_default());
        Some(private)
    })
}

/// Builds the stdin input for a fence agent's `validate-all` action. Returns `None` if the agent
/// lacks that action or an option contains a newline.
///
/// Any other action could fence a node. The device's own action option is therefore omitted, and
/// `action=validate-all` comes last.
fn validation_options(metadata: &str, parameters: &[(String, String)]) -> Option<String> {
    let names = |name: &&str| metadata.contains(&format!("name=\"{name}\""));
    Some("validate-all").filter(names)?;
    let mut options = String::new();
    let given = |name: &str| parameters.iter().find(|(key, _)| key == name);
    for (key, value) in parameters {
        if key.contains('\n') || value.contains('\n') {
            return None;
        }
        // The `pcmk_*` options are for the fencer, not for the agent.
        if !ACTION_OPTIONS.contains(&key.as_str()) && !key.starts_with("pcmk_") {
            options.push_str(&format!("{key}={value}\n"));
        }
    }
    if !parameters.is_empty() {
        options.push_str(&format!("nodename={VALIDATED_TARGET}\n"));
        let argument = match given("pcmk_host_argument") {
            Some((_, name)) => Some(name.as_str()).filter(|name| *name != "none"),
            None => ["port", "plug"].into_iter().find(names),
        };
        if let Some(argument) = argument.filter(|name| given(name).is_none()) {
            options.push_str(&format!("{argument}={VALIDATED_TARGET}\n"));
        }
    }
    options.push_str("action=validate-all\n");
    Some(options)
}

fn lines_of(text: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(text);
    text.lines().map(|line| line.trim().to_owned()).filter(|line| !line.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_restricted_process_finds_only_listed_fence_agents() {
        super::allow_only_listed();
        let listed = super::agents("stonith");
        for name in super::names("/usr/sbin".as_ref(), super::is_executable) {
            let found = super::program(&super::AgentName::stonith(&name));
            assert_eq!(found.is_some(), listed.contains(&name), "{name}");
        }
        for name in ["lsb:../../bin/sh", "ocf:..:sh", "stonith:fence_/../../bin/sh"] {
            assert_eq!(super::program(&super::AgentName::parse(name).unwrap()), None);
        }
    }

    #[test]
    fn a_query_for_metadata_has_a_timeout() {
        let run = |timeout, program: &str| {
            super::output_within(timeout, super::Command::new(program).arg("600")).unwrap()
        };
        assert!(run(super::Duration::from_millis(50), "sleep").is_none());
        assert_eq!(run(super::METADATA_TIMEOUT, "echo").unwrap().stdout, b"600\n");
    }

    #[test]
    fn an_agent_that_times_out_is_killed_with_its_children() {
        use std::os::unix::process::CommandExt as _;
        use std::process::{Command, Stdio};
        let spawn = |line: &str| {
            let mut command = Command::new("sh");
            command.args(["-c", line]).stderr(Stdio::piped()).process_group(0).spawn().unwrap()
        };
        let timeout = std::time::Duration::from_millis(100);
        // The shell exits immediately, but its child keeps the pipe open.
        assert!(super::wait_with_timeout(timeout, spawn("sleep 600 &")).is_none());
        let answer =
            super::wait_with_timeout(super::VALIDATION_TIMEOUT, spawn("echo no >&2")).unwrap();
        assert_eq!(answer.stderr, b"no\n");
    }

    #[test]
    fn passwords_are_masked_in_agent_output() {
        let given = [("Passwd", "secret"), ("ip", "10.0.0.1"), ("password", "")]
            .map(|(name, value)| (name.to_owned(), value.to_owned()));
        let output = b"no option Passwd=secret\n\n ip=10.0.0.1 is wrong ";
        let shown = ["no option Passwd=******", "ip=10.0.0.1 is wrong"];
        assert_eq!(super::masked_lines(output, &given, &Default::default()), shown);
    }

    #[test]
    fn a_fence_agent_checks_options_as_if_it_were_to_fence_a_node() {
        let metadata = r#"<parameter name="plug"/><action name="validate-all"/>"#;
        let given = [("ip", "10.0.0.1"), ("action", "reboot"), ("pcmk_host_list", "ser1")]
            .map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(
            super::validation_options(metadata, &given).as_deref(),
            Some("ip=10.0.0.1\nnodename=node1\nplug=node1\naction=validate-all\n")
        );
        let two_lines = [("ip".to_owned(), "1\naction=off".to_owned())];
        assert_eq!(super::validation_options(metadata, &two_lines), None);
        assert_eq!(super::validation_options("<action name=\"monitor\"/>", &given), None);
    }
}
