//! The action, parameters and error reporting of one agent invocation.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, Write as _};
use std::process::{Command, Stdio};
use std::str::FromStr;
use std::time::Duration;

use model::{OcfCode, base_id};

/// An OCF error code and the exit reason that the cluster status displays.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) code: OcfCode,
    pub(crate) reason: String,
}

/// Returns an `Err` with the given OCF code and exit reason.
pub(crate) fn fail<T>(code: OcfCode, reason: impl Into<String>) -> Result<T, Failure> {
    Err(Failure { code, reason: reason.into() })
}

/// Converts an error to a generic OCF failure. The exit reason starts with the text that `what`
/// returns.
pub(crate) fn with_context<T, E: fmt::Display>(
    result: Result<T, E>,
    what: impl FnOnce() -> String,
) -> Result<T, Failure> {
    result.map_err(|error| Failure {
        code: OcfCode::UnknownError,
        reason: format!("{}: {error}", what()),
    })
}

/// The action and environment of one agent invocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) action: String,
    kind: String,
    environment: BTreeMap<String, String>,
}

impl Call {
    pub(crate) fn from_environment(kind: &str, action: &str) -> Self {
        Self::new(kind, action, std::env::vars().collect())
    }

    pub(crate) fn new(kind: &str, action: &str, environment: BTreeMap<String, String>) -> Self {
        Self { action: action.to_owned(), kind: kind.to_owned(), environment }
    }

    /// Returns a resource parameter, or `None` if it is unset or empty.
    pub(crate) fn parameter(&self, name: &str) -> Option<&str> {
        let value = self.environment.get(&format!("OCF_RESKEY_{name}"))?;
        Some(value.as_str()).filter(|value| !value.is_empty())
    }

    /// Returns this node's value of a parameter that can differ between nodes: `@NODE=VALUE @NODE="VALUE"`.
    pub(crate) fn node_parameter(&self, name: &str) -> Result<Option<String>, Failure> {
        let Some(text) = self.parameter(name) else { return Ok(None) };
        if !text.starts_with('@') {
            return Ok(Some(text.to_owned()));
        }
        let node = self.node();
        let mut own = None;
        for word in split_words(name, text)? {
            let Some((owner, value)) = word.strip_prefix('@').and_then(|word| word.split_once('='))
            else {
                let reason = format!("parameter {name}: write each value as @NODE=\"VALUE\"");
                return fail(OcfCode::NotConfigured, reason);
            };
            if owner == node && !value.is_empty() {
                own = Some(value.to_owned());
            }
        }
        Ok(own)
    }

    /// Splits the value of [`Self::node_parameter`] into words. Quotes work as in a shell, but
    /// nothing is expanded.
    pub(crate) fn node_words(&self, name: &str) -> Result<Vec<String>, Failure> {
        split_words(name, &self.node_parameter(name)?.unwrap_or_default())
    }

    /// Returns [`Self::node_parameter`] as a number.
    pub(crate) fn node_number<T: FromStr>(&self, name: &str, default: T) -> Result<T, Failure> {
        let Some(text) = self.node_parameter(name)? else { return Ok(default) };
        text.parse().or_else(|_| {
            fail(OcfCode::NotConfigured, format!("parameter {name}={text} is not a valid number"))
        })
    }

    /// Returns `true` if [`Self::node_parameter`] is an OCF true value such as `yes` or `1`.
    pub(crate) fn node_flag(&self, name: &str) -> Result<bool, Failure> {
        Ok(self.node_parameter(name)?.is_some_and(|value| is_yes(&value)))
    }

    pub(crate) fn meta(&self, name: &str) -> Option<&str> {
        self.parameter(&format!("CRM_meta_{name}"))
    }

    /// Parses a numeric parameter. Returns `default` if the parameter is unset.
    pub(crate) fn number(&self, name: &str, default: u64) -> Result<u64, Failure> {
        match self.parameter(name) {
            None => Ok(default),
            Some(text) => text.parse().or_else(|_| {
                fail(OcfCode::NotConfigured, format!("parameter {name}={text} is not a number"))
            }),
        }
    }

    /// Returns `true` if the parameter is an OCF true value such as `yes` or `1`.
    pub(crate) fn is_true(&self, name: &str) -> bool {
        self.parameter(name).is_some_and(is_yes)
    }

    /// Returns the resource ID, including any clone instance number.
    pub(crate) fn instance(&self) -> &str {
        self.environment.get("OCF_RESOURCE_INSTANCE").map_or("default", String::as_str)
    }

    /// Returns the resource's id without the number of a clone instance.
    pub(crate) fn resource(&self) -> &str {
        base_id(self.instance())
    }

    /// Returns the local node's name in the cluster. Falls back to the host name.
    pub(crate) fn node(&self) -> String {
        self.meta("on_node").map(str::to_owned).unwrap_or_else(|| {
            nix::unistd::gethostname()
                .map(|name| name.to_string_lossy().into_owned())
                .unwrap_or_default()
        })
    }

    /// Returns `true` if this call is a probe, which is a monitor with interval 0.
    pub(crate) fn is_probe(&self) -> bool {
        self.action == "monitor" && self.meta("interval").unwrap_or("0") == "0"
    }

    /// Writes the `OCF_*` variables to the file given by the `envfile` parameter, if that is set.
    pub(crate) fn dump_environment(&self) -> Result<(), Failure> {
        let Some(file) = self.parameter("envfile") else { return Ok(()) };
        let text: String = self
            .environment
            .iter()
            .filter(|(name, _)| name.starts_with("OCF_"))
            .map(|(name, value)| format!("{name}={value}\n"))
            .chain([format!("# {} {}\n", self.kind, self.action)])
            .collect();
        with_context(std::fs::write(file, text), || format!("cannot write envfile {file}"))
    }

    /// Runs a cluster tool, which inherits stdout and stderr. Returns `true` if the tool succeeds.
    pub(crate) fn run_tool(&self, program: &str, arguments: &[&str]) -> io::Result<bool> {
        let status = Command::new(program)
            .args(arguments)
            .env_clear()
            .envs(&self.environment)
            .stdin(Stdio::null())
            .status()?;
        Ok(status.success())
    }
}

impl Call {
    /// Sets a node attribute. `dampen` is the time that the cluster waits for further changes
    /// before it acts.
    pub(crate) fn set_attribute(
        &self,
        name: &str,
        value: &str,
        dampen: Option<&str>,
    ) -> Result<(), Failure> {
        let mut words = vec!["-n", name, "-U", value];
        words.extend(dampen.into_iter().flat_map(|time| ["-d", time]));
        if with_context(self.run_tool("attrd_updater", &words), no_updater)? {
            return Ok(());
        }
        fail(OcfCode::UnknownError, format!("node attribute {name} could not be set to {value}"))
    }

    /// Sets a node attribute that every monitor refreshes.
    ///
    /// During a monitor, a failure is only logged: the node daemon may be restarting, and that must
    /// not stop the resource.
    pub(crate) fn refresh_attribute(&self, name: &str, value: &str) -> Result<(), Failure> {
        match self.set_attribute(name, value, None) {
            Err(failure) if self.action == "monitor" => note(&failure.reason),
            result => result?,
        }
        Ok(())
    }

    /// Removes a node attribute. If `attrd_updater` reports a failure, it is only logged, because a
    /// stale attribute does not affect the resource's state.
    pub(crate) fn remove_attribute(&self, name: &str) -> Result<(), Failure> {
        if !with_context(self.run_tool("attrd_updater", &["-D", "-n", name]), no_updater)? {
            note(&format!("node attribute {name} could not be removed"));
        }
        Ok(())
    }
}

fn is_yes(value: &str) -> bool {
    matches!(value.to_ascii_lowercase().as_str(), "yes" | "true" | "1" | "on" | "ja")
}

fn split_words(parameter: &str, text: &str) -> Result<Vec<String>, Failure> {
    match shlex::split(text) {
        Some(words) => Ok(words),
        None => {
            fail(OcfCode::NotConfigured, format!("parameter {parameter} has an unclosed quote"))
        }
    }
}

fn no_updater() -> String {
    "attrd_updater cannot be run".to_owned()
}

/// Writes a line to stderr, which the executor logs.
pub(crate) fn note(text: &str) {
    // There is nowhere to report a failed write to stderr.
    let _unread = writeln!(io::stderr(), "{text}");
}

/// Blocks for `time`. Blocking is safe because each agent runs in its own process.
pub(crate) fn sleep(time: Duration) {
    let until = std::time::Instant::now() + time;
    loop {
        let left = until.saturating_duration_since(std::time::Instant::now());
        if left.is_zero() {
            return;
        }
        let ms = u16::try_from(left.as_millis()).unwrap_or(u16::MAX).max(1);
        let mut nothing: [nix::poll::PollFd<'_>; 0] = [];
        if nix::poll::poll(&mut nothing, ms).is_err() {
            return;
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::Call;

    #[test]
    fn a_parameter_can_differ_between_nodes() {
        let own = |node, value| {
            call("x", "start", &[("CRM_meta_on_node", node), ("p", value)]).node_words("p").ok()
        };
        let words = |words: &[&str]| Some(words.iter().map(ToString::to_string).collect());
        let value = r#"@n1=one @n2="run \"a b\" \$c""#;
        assert_eq!(own("n1", value), words(&["one"]));
        assert_eq!(own("n2", value), words(&["run", "a b", "$c"]));
        assert_eq!(own("n3", value), words(&[]));
        assert_eq!(own("n3", "run @n1=x"), words(&["run", "@n1=x"]));
        assert_eq!(own("n1", "@n1=a b"), None);
        assert_eq!(own("n1", "'a"), None);
    }

    /// Creates an agent invocation with the given resource parameters.
    pub(crate) fn call(kind: &str, action: &str, parameters: &[(&str, &str)]) -> Call {
        let environment = parameters
            .iter()
            .map(|(name, value)| (format!("OCF_RESKEY_{name}"), (*value).to_owned()))
            .chain([("OCF_RESOURCE_INSTANCE".to_owned(), "a".to_owned())])
            .collect();
        Call::new(kind, action, environment)
    }
}
