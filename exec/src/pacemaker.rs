//! The settings of a host in `/etc/default/pacemaker` or `/etc/sysconfig/pacemaker`, which reach a
//! daemon as variables `PCMK_*`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use model::Paths;
use tracing::Level;

/// What a setting begins with.
const PREFIX: &str = "PCMK_";

const QUICK_MONITORS: &str = "SYSTOLE_QUICK_MONITORS";

const LOG_FILE: &str = "PCMK_logfile";
const LOG_MODE: &str = "PCMK_logfile_mode";
const LOG_FACILITY: &str = "PCMK_logfacility";
const LOG_PRIORITY: &str = "PCMK_logpriority";
const DEBUG: &str = "PCMK_debug";
const START_STATE: &str = "PCMK_node_start_state";
const ACTION_LIMIT: &str = "PCMK_node_action_limit";

/// In which state a node joins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StartState {
    /// The one it had.
    #[default]
    AsBefore,
    /// In standby: nothing runs on it.
    Standby,
    /// Not in standby.
    Online,
}

/// What the settings say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The daemons' log; none for no file.
    pub log_file: Option<PathBuf>,
    /// Its permissions.
    pub log_mode: u32,
    /// What the system's log gets: this level and worse ones; none for nothing.
    pub to_system: Option<Level>,
    /// In which state this node joins.
    pub start_state: StartState,
    /// Agents that run at once, at most.
    pub action_limit: Option<usize>,
    /// What can be seen without an agent need not start one.
    pub quick_monitors: bool,
    /// The daemons that log details, by Pacemaker's names; `None` for all.
    debug: Option<Vec<String>>,
    /// Settings without an effect here.
    pub without_effect: Vec<String>,
    /// What is wrong with the others, a sentence each. They count as if they were not there.
    pub complaints: Vec<String>,
}

impl Settings {
    /// Reads them from this process's environment.
    pub fn of_this_process(paths: &Paths) -> Self {
        let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
        Self::read(paths, std::env::vars_os().map(|(name, value)| (text(name), text(value))))
    }

    /// Reads them from variables.
    pub fn read(paths: &Paths, variables: impl IntoIterator<Item = (String, String)>) -> Self {
        let mut given: BTreeMap<String, String> = variables
            .into_iter()
            .filter(|(name, _)| name.starts_with(PREFIX) || name == QUICK_MONITORS)
            .filter(|(_, value)| !value.trim().is_empty())
            .map(|(name, value)| (name, value.trim().to_owned()))
            .collect();
        let mut complaints = Vec::new();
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
            without_effect: Vec::new(),
            complaints: Vec::new(),
        };
        // Only the usual directory is closed to the group while access lists are enabled.
        if settings
            .log_file
            .as_ref()
            .is_some_and(|log| log.parent() != paths.pacemaker_log().parent())
        {
            settings.log_mode = 0o600;
        }
        let mut wrong = |name: &str, value: &str, right: &str| {
            complaints.push(format!("{name}={value} has no effect: use {right}"));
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
        settings.without_effect = given.into_keys().collect();
        settings.complaints = complaints;
        settings
    }

    /// Tells whether a daemon logs details, which has one of these names with Pacemaker.
    pub fn debug(&self, names: &[&str]) -> bool {
        let asked = |debug: &Vec<String>| debug.iter().any(|name| names.contains(&name.as_str()));
        self.debug.as_ref().is_none_or(asked)
    }
}

/// Returns the level of syslog's name for it.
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

/// Returns the variables that a file of settings sets, with the number of its line each: lines
/// `NAME=value`, with comments, `export` and quotes as a shell has them.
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

/// Returns what is between the quotes, or else what is before a comment.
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
    fn settings_that_say_nothing_are_the_defaults() {
        let settings = read("# PCMK_logfile=/elsewhere\nPCMK_logfile=\nSYSTOLE_LOG=debug\n");
        assert_eq!(settings, read(""));
        assert_eq!(settings.log_file, Some("/var/log/pacemaker/pacemaker.log".into()));
        assert!(!settings.debug(&["pacemakerd"]) && settings.complaints.is_empty());
    }

    #[test]
    fn what_is_set_counts_and_what_has_no_effect_is_named() {
        let text = "PCMK_logfile=\"/var/log/ha.log\"\nexport PCMK_logfile_mode=0640\n\
            PCMK_logpriority=warning\nPCMK_debug=pacemaker-execd,pacemakerd\n\
            PCMK_node_start_state='standby'\nPCMK_node_action_limit=3\nPCMK_ipc_buffer=131072\n";
        let settings = read(text);
        assert_eq!(settings.log_file, Some("/var/log/ha.log".into()));
        assert_eq!((settings.log_mode, settings.to_system), (0o640, Some(Level::WARN)));
        assert_eq!(settings.start_state, StartState::Standby);
        assert_eq!(settings.action_limit, Some(3));
        assert!(settings.debug(&["lrmd", "pacemaker-execd"]) && !settings.debug(&["corosync"]));
        assert_eq!(settings.without_effect, ["PCMK_ipc_buffer"]);
        assert!(settings.quick_monitors && !read("SYSTOLE_QUICK_MONITORS=no").quick_monitors);
        let none = read("PCMK_logfile=none\nPCMK_logfacility=none\nPCMK_debug=yes");
        assert_eq!((none.log_file.clone(), none.to_system), (None, None));
        assert!(none.debug(&["corosync"]));
    }

    #[test]
    fn a_wrong_value_is_named_with_the_right_ones() {
        let settings = read("PCMK_node_start_state=stanby\nPCMK_node_action_limit=many");
        assert_eq!(settings.start_state, StartState::AsBefore);
        let expected = "PCMK_node_start_state=stanby has no effect: use default, online or standby";
        assert_eq!(settings.complaints[0], expected);
        assert_eq!(settings.complaints.len(), 2);
    }
}
