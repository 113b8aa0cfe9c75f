//! The host settings from `/etc/default/pacemaker` or `/etc/sysconfig/pacemaker`, which daemons
//! receive as `PCMK_*` environment variables.

use std::collections::BTreeMap;
use std::path::PathBuf;

use model::Paths;
use tracing::Level;

/// The prefix of Pacemaker's environment variables.
const PREFIX: &str = "PCMK_";

const QUICK_MONITORS: &str = "SYSTOLE_QUICK_MONITORS";

const LOG_FILE: &str = "PCMK_logfile";
const LOG_MODE: &str = "PCMK_logfile_mode";
const LOG_FACILITY: &str = "PCMK_logfacility";
const LOG_PRIORITY: &str = "PCMK_logpriority";
const DEBUG: &str = "PCMK_debug";
const START_STATE: &str = "PCMK_node_start_state";
const ACTION_LIMIT: &str = "PCMK_node_action_limit";

/// The standby state in which a node joins the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StartState {
    /// The node keeps its previous state.
    #[default]
    AsBefore,
    /// The node joins in standby and runs no resources.
    Standby,
    /// The node joins with standby cleared.
    Online,
}

/// The parsed `PCMK_*` settings of a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The daemons' log file, or `None` to disable it.
    pub log_file: Option<PathBuf>,
    /// The permissions of the log file.
    pub log_mode: u32,
    /// The least severe level that is sent to the system log, or `None` to send nothing.
    pub to_system: Option<Level>,
    /// The state in which this node joins the cluster.
    pub start_state: StartState,
    /// The maximum number of agents that run concurrently.
    pub action_limit: Option<usize>,
    /// `true` if a monitor may check a resource directly, without starting its agent, where that is
    /// possible.
    pub quick_monitors: bool,
    /// The Pacemaker names of the daemons with debug logging, or `None` for all daemons.
    debug: Option<Vec<String>>,
    /// The names of the `PCMK_*` variables that are set but not supported.
    pub unsupported: Vec<String>,
    /// A warning for each setting with an invalid value. Such settings are ignored.
    pub warnings: Vec<String>,
}

impl Settings {
    /// Reads the settings from this process's environment.
    pub fn from_env(paths: &Paths) -> Self {
        let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
        Self::read(paths, std::env::vars_os().map(|(name, value)| (text(name), text(value))))
    }

    /// Reads the settings from the given environment variables.
    pub fn read(paths: &Paths, variables: impl IntoIterator<Item = (String, String)>) -> Self {
        let mut given: BTreeMap<String, String> = variables
            .into_iter()
            .filter(|(name, _)| name.starts_with(PREFIX) || name == QUICK_MONITORS)
            .filter(|(_, value)| !value.trim().is_empty())
            .map(|(name, value)| (name, value.trim().to_owned()))
            .collect();
        let mut warnings = Vec::new();
        let mut take = |name: &str| given.remove(name);
        let mut settings = Self {
            log_file: match take(LOG_FILE).as_deref() {
                None => Some(paths.pacemaker_log()),
                Some("none" | "/dev/null") => None,
                Some(path) => Some(paths.at(path)),
            },
            log_mode: 0o660,
            to_system: Some(Level::INFO),
            start_state: StartState::AsBefore,
            action_limit: None,
            quick_monitors: true,
            debug: match take(DEBUG) {
                Some(value) if model::is_true(&value) => None,
                Some(value) => Some(value.split(',').map(|name| name.trim().to_owned()).collect()),
                None => Some(Vec::new()),
            },
            unsupported: Vec::new(),
            warnings: Vec::new(),
        };
        // Make a log outside the default directory private to its owner. Only the default directory
        // is closed to the group `haclient` while ACLs are enabled.
        if settings
            .log_file
            .as_ref()
            .is_some_and(|log| log.parent() != paths.pacemaker_log().parent())
        {
            settings.log_mode = 0o600;
        }
        let mut wrong = |name: &str, value: &str, right: &str| {
            warnings.push(format!("{name}={value} has no effect: use {right}"));
        };
        if let Some(value) = take(LOG_MODE) {
            match u32::from_str_radix(&value, 8) {
                Ok(mode) if mode <= 0o777 => settings.log_mode = mode | 0o600,
                _ => wrong(LOG_MODE, &value, "an octal number such as 0640"),
            }
        }
        if let Some(value) = take(LOG_PRIORITY) {
            match level(&value) {
                Some(level) => settings.to_system = Some(level),
                None => wrong(LOG_PRIORITY, &value, "emerg to debug, as syslog calls them"),
            }
        }
        if take(LOG_FACILITY).as_deref() == Some("none") {
            settings.to_system = None;
        }
        if let Some(value) = take(START_STATE) {
            match value.as_str() {
                "default" => {}
                "standby" => settings.start_state = StartState::Standby,
                "online" => settings.start_state = StartState::Online,
                _ => wrong(START_STATE, &value, "default, online or standby"),
            }
        }
        if let Some(value) = take(ACTION_LIMIT) {
            match value.parse() {
                Ok(0) => {}
                Ok(limit) => settings.action_limit = Some(limit),
                Err(_) => wrong(ACTION_LIMIT, &value, "a number"),
            }
        }
        if let Some(value) = take(QUICK_MONITORS) {
            match model::read_boolean(&value) {
                Some(is_so) => settings.quick_monitors = is_so,
                None => wrong(QUICK_MONITORS, &value, "yes or no"),
            }
        }
        settings.unsupported = given.into_keys().collect();
        settings.warnings = warnings;
        settings
    }

    /// Returns `true` if debug logging is enabled for any of these Pacemaker daemon names.
    pub fn debug(&self, names: &[&str]) -> bool {
        let asked = |debug: &Vec<String>| debug.iter().any(|name| names.contains(&name.as_str()));
        self.debug.as_ref().is_none_or(asked)
    }
}

/// Parses a syslog priority name.
fn level(name: &str) -> Option<Level> {
    Some(match name.to_ascii_lowercase().as_str() {
        "emerg" | "alert" | "crit" | "error" | "err" => Level::ERROR,
        "warning" | "warn" => Level::WARN,
        "notice" | "info" => Level::INFO,
        "debug" => Level::DEBUG,
        "trace" => Level::TRACE,
        _ => return None,
    })
}

/// Returns the line number, name and value of each `NAME=value` line in a settings file. Comments,
/// `export` and quotes are handled as in a shell.
pub fn assignments(text: &str) -> impl Iterator<Item = (usize, &str, &str)> {
    (1..).zip(text.lines()).filter_map(|(number, line)| {
        let line = line.trim();
        let line = line.strip_prefix("export ").unwrap_or(line).trim_start();
        let (name, value) = line.split_once('=')?;
        let is_name = |name: &str| {
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        let name = name.trim_end();
        is_name(name).then(|| (number, name, unquoted(value)))
    })
}

/// Returns the text between the quotes or, for an unquoted value, the text before any comment.
fn unquoted(value: &str) -> &str {
    let quoted = ['"', '\''].iter().find_map(|quote| {
        let (inner, _comment) = value.trim_start().strip_prefix(*quote)?.split_once(*quote)?;
        Some(inner)
    });
    quoted.unwrap_or_else(|| {
        let mut marks = value.match_indices('#').map(|(at, _)| &value[..at]);
        marks.find(|before| before.ends_with([' ', '\t'])).unwrap_or(value).trim()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Settings {
        let pairs = assignments(text).map(|(_, name, value)| (name.to_owned(), value.to_owned()));
        Settings::read(&Paths::default(), pairs)
    }

    #[test]
    fn values_are_read_as_a_shell_reads_them() {
        for (written, value) in [
            ("2224 # the port", "2224"),
            ("\"2224\" # the port", "2224"),
            ("'a # b'\t# c", "a # b"),
            ("\"it's\"", "it's"),
            (" # nothing", ""),
            ("a#b", "a#b"),
        ] {
            let text = format!("# A=0\n export A={written}\n");
            assert_eq!(assignments(&text).collect::<Vec<_>>(), [(2, "A", value)], "{text}");
        }
    }

    #[test]
    fn empty_or_commented_settings_use_the_defaults() {
        let settings = read("# PCMK_logfile=/elsewhere\nPCMK_logfile=\nSYSTOLE_LOG=debug\n");
        assert_eq!(settings, read(""));
        assert_eq!(settings.log_file, Some("/var/log/pacemaker/pacemaker.log".into()));
        assert!(!settings.debug(&["pacemakerd"]) && settings.warnings.is_empty());
    }

    #[test]
    fn settings_are_applied_and_ineffective_ones_get_a_warning() {
        let text = "PCMK_logfile=\"/var/log/ha.log\"\nexport PCMK_logfile_mode=0640\n\
            PCMK_logpriority=warning\nPCMK_debug=pacemaker-execd,pacemakerd\n\
            PCMK_node_start_state='standby'\nPCMK_node_action_limit=3\nPCMK_ipc_buffer=131072\n";
        let settings = read(text);
        assert_eq!(settings.log_file, Some("/var/log/ha.log".into()));
        assert_eq!((settings.log_mode, settings.to_system), (0o640, Some(Level::WARN)));
        assert_eq!(settings.start_state, StartState::Standby);
        assert_eq!(settings.action_limit, Some(3));
        assert!(settings.debug(&["lrmd", "pacemaker-execd"]) && !settings.debug(&["corosync"]));
        assert_eq!(settings.unsupported, ["PCMK_ipc_buffer"]);
        assert!(settings.quick_monitors && !read("SYSTOLE_QUICK_MONITORS=no").quick_monitors);
        let none = read("PCMK_logfile=none\nPCMK_logfacility=none\nPCMK_debug=yes");
        assert_eq!((none.log_file.clone(), none.to_system), (None, None));
        assert!(none.debug(&["corosync"]));
    }

    #[test]
    fn an_invalid_value_is_reported_with_the_allowed_values() {
        let settings = read("PCMK_node_start_state=stanby\nPCMK_node_action_limit=many");
        assert_eq!(settings.start_state, StartState::AsBefore);
        let expected = "PCMK_node_start_state=stanby has no effect: use default, online or standby";
        assert_eq!(settings.warnings[0], expected);
        assert_eq!(settings.warnings.len(), 2);
    }
}
