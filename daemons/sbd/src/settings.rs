//! The settings of a host: `/etc/default/sbd`, or `/etc/sysconfig/sbd`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use model::{Interval, Paths};

use crate::layout::WATCHDOG_TIMEOUT;
use crate::options::{DISKS_MAX, Options};

/// The default watchdog device.
const WATCHDOG: &str = "/dev/watchdog";

/// The value of `SBD_WATCHDOG_DEV` that disables the watchdog.
const NO_WATCHDOG: &str = "/dev/null";

/// Seconds that the daemon waits for its disks at start, unless `-s` is given.
const START_TIMEOUT: u32 = 120;

/// Settings that are accepted without a warning, because their behavior is always on: the node
/// daemon always starts after sbd.
const ALWAYS_OBEYED: [&str; 1] = ["SBD_SYNC_RESOURCE_STARTUP"];

/// An invalid variable in the settings file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    #[error("{name}={value} is neither yes nor no")]
    NotBoolean { name: String, value: String },
    #[error("SBD_OPTS is not valid: {0}")]
    Options(crate::options::OptionError),
    #[error("SBD_DEVICE names more than {DISKS_MAX} disks")]
    TooManyDisks,
    #[error("SBD_WATCHDOG_TIMEOUT={0} must be a duration of at least one second")]
    WatchdogTimeout(String),
    #[error("SBD_DELAY_START={0} must be yes, no or a duration")]
    Delay(String),
    #[error("SBD_TIMEOUT_ACTION={value} contains the unknown value '{word}'")]
    TimeoutAction { value: String, word: String },
}

/// The way in which a host fences itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Reboot,
    Off,
    /// A kernel panic, after which the crash kernel saves a dump. Without a crash kernel the host is reset.
    Crashdump,
}

/// The action that a node takes when it has lost its disks or its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeoutAction {
    pub ending: Ending,
    /// `true` if file systems are flushed first.
    pub flush: bool,
}

/// The delay before sbd starts (`SBD_DELAY_START`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delay {
    None,
    /// Waits long enough for any ongoing fencing of this node to be confirmed.
    Safe,
    Seconds(u32),
}

/// The settings that `sbd` commands need: the shared disks, and this node's name on them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mailboxes {
    pub disks: Vec<PathBuf>,
    pub node: String,
}

/// The settings of the daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub disks: Vec<PathBuf>,
    /// The name of this node on the disks.
    pub node: String,
    /// The watchdog device, or `None` if no watchdog is used.
    pub watchdog: Option<PathBuf>,
    /// The watchdog timeout in seconds. The timeout in the disk headers overrides it.
    pub watchdog_timeout: u32,
    pub timeout_action: TimeoutAction,
    /// `true` if a fenced node may only start after its mailbox has been cleared.
    pub starts_clean: bool,
    pub delay: Delay,
    /// `true` if a node that has lost its disks keeps running while it has quorum
    /// (`SBD_PACEMAKER`).
    pub survives_with_quorum: bool,
    /// Seconds that the daemon waits for its disks at start.
    pub start_timeout: u32,
    pub pid_file: Option<PathBuf>,
    /// The settings and options that have no effect, exactly as the user wrote them.
    pub ignored: Vec<String>,
}

/// Returns the contents of the sbd settings file, or an empty string if there is none.
pub(crate) fn host_text(paths: &Paths) -> String {
    let files = paths.settings("sbd");
    files.iter().find_map(|path| std::fs::read_to_string(path).ok()).unwrap_or_default()
}

/// Returns this host's name.
pub(crate) fn host_name() -> String {
    nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned()
}

/// The variables of the settings file. Reading a variable removes it, so that only unknown ones
/// remain.
struct Variables<'a>(BTreeMap<&'a str, &'a str>);

impl<'a> Variables<'a> {
    fn of(text: &'a str) -> Self {
        Self(exec::pacemaker::assignments(text).map(|(_, name, value)| (name, value)).collect())
    }

    fn take(&mut self, name: &str) -> Option<&'a str> {
        self.0.remove(name).map(str::trim).filter(|value| !value.is_empty())
    }

    /// Reads a boolean whose default is true.
    fn take_switch(&mut self, name: &str) -> Result<bool, SettingsError> {
        let Some(text) = self.take(name) else { return Ok(true) };
        model::read_boolean(text).ok_or_else(|| SettingsError::NotBoolean {
            name: name.to_owned(),
            value: text.to_owned(),
        })
    }

    fn take_options(&mut self) -> Result<Options, SettingsError> {
        let words = self.take("SBD_OPTS").unwrap_or_default().split_whitespace();
        Options::read(&words.map(str::to_owned).collect::<Vec<_>>()).map_err(SettingsError::Options)
    }

    /// Determines the disks and the node name from the command line (`options`), `SBD_OPTS`
    /// (`stored`) and `SBD_DEVICE`.
    fn take_mailboxes(
        &mut self,
        host: &str,
        options: &Options,
        stored: &Options,
    ) -> Result<Mailboxes, SettingsError> {
        let named = self.take("SBD_DEVICE").unwrap_or_default();
        let mut disks = options.disks.clone();
        if disks.is_empty() {
            let named = named.split(';').map(str::trim).filter(|disk| !disk.is_empty());
            for disk in named.map(PathBuf::from).chain(stored.disks.iter().cloned()) {
                if !disks.contains(&disk) {
                    disks.push(disk);
                }
            }
        }
        if disks.len() > DISKS_MAX {
            return Err(SettingsError::TooManyDisks);
        }
        let node = options.node.as_deref().or(stored.node.as_deref()).unwrap_or(host);
        Ok(Mailboxes { disks, node: node.to_owned() })
    }

    /// Returns the `SBD_*` settings that are left over after parsing and have no effect, each as
    /// `NAME=value`.
    fn ignored(mut self) -> impl Iterator<Item = String> {
        // Accept `SBD_MOVE_TO_ROOT_CGROUP=no` and `auto` silently. sbd always stays in its cgroup,
        // which both values allow.
        let stays = |name: &str, value: &str| {
            name == "SBD_MOVE_TO_ROOT_CGROUP" && !model::is_true(value.trim())
        };
        self.0.retain(|name, value| {
            name.starts_with("SBD_")
                && !value.trim().is_empty()
                && !ALWAYS_OBEYED.contains(name)
                && !stays(name, value)
        });
        self.0.into_iter().map(|(name, value)| format!("{name}={value}"))
    }
}

impl Mailboxes {
    /// Reads the disks and the node name from the settings file and the command line. Invalid
    /// daemon settings are ignored, because they must not prevent a fencing.
    ///
    /// # Errors
    /// Returns an error if there are too many disks.
    pub fn of_host(paths: &Paths, options: &Options) -> Result<Self, SettingsError> {
        Self::read(&host_text(paths), &host_name(), options)
    }

    fn read(text: &str, host: &str, options: &Options) -> Result<Self, SettingsError> {
        let mut variables = Variables::of(text);
        let stored = variables.take_options().unwrap_or_default();
        variables.take_mailboxes(host, options, &stored)
    }
}

impl Settings {
    /// Reads the settings file and applies the command line.
    pub fn of_host(paths: &Paths, options: &Options) -> Result<Self, SettingsError> {
        Self::read(&host_text(paths), &host_name(), options)
    }

    /// Parses the text of a settings file. The command line overrides `SBD_OPTS`, which overrides
    /// the other variables.
    pub fn read(text: &str, host: &str, options: &Options) -> Result<Self, SettingsError> {
        let mut file = Variables::of(text);
        let stored = file.take_options()?;
        let mut variables = Variables(file.0);
        let overrides = stored.settings.iter().chain(&options.settings);
        variables.0.extend(overrides.map(|(name, value)| (*name, value.as_str())));
        let Mailboxes { disks, node } = variables.take_mailboxes(host, options, &stored)?;
        let timeout = variables.take("SBD_WATCHDOG_TIMEOUT").map(watchdog_timeout).transpose()?;
        let timeout = options.timeouts.watchdog.or(stored.timeouts.watchdog).or(timeout);
        let device = variables.take("SBD_WATCHDOG_DEV").unwrap_or(WATCHDOG);
        let has_watchdog = variables.take_switch("SBD_WATCHDOG")? && device != NO_WATCHDOG;
        let uses_quorum = variables.take_switch("SBD_PACEMAKER")?;
        let letters = stored.ignored.iter().chain(&options.ignored);
        let mut ignored: Vec<String> = letters.map(|letter| format!("-{letter}")).collect();
        if !uses_quorum && disks.is_empty() {
            // Report `SBD_PACEMAKER=no` as ignored. Without disks, only quorum can show whether
            // this node may run.
            ignored.push("SBD_PACEMAKER=no".to_owned());
        }
        let starts_clean = match variables.take("SBD_STARTMODE") {
            None | Some("always") => false,
            Some("clean") => true,
            Some(other) => {
                ignored.push(format!("SBD_STARTMODE={other}"));
                false
            }
        };
        let action = timeout_action(variables.take("SBD_TIMEOUT_ACTION").unwrap_or_default())?;
        let delay = variables.take("SBD_DELAY_START").map_or(Ok(Delay::None), delay)?;
        ignored.extend(variables.ignored());
        Ok(Self {
            survives_with_quorum: uses_quorum || disks.is_empty(),
            disks,
            node,
            watchdog: has_watchdog.then(|| device.into()),
            watchdog_timeout: timeout.unwrap_or(WATCHDOG_TIMEOUT),
            timeout_action: action,
            starts_clean,
            delay,
            start_timeout: options.start_timeout.or(stored.start_timeout).unwrap_or(START_TIMEOUT),
            pid_file: options.pid_file.clone().or_else(|| stored.pid_file.clone()),
            ignored,
        })
    }
}

/// Reads a time such as `15`, `15s` or `2min`, in whole seconds.
fn seconds(text: &str) -> Option<u32> {
    let Interval(ms) = text.parse().ok()?;
    u32::try_from(ms / 1_000).ok()
}

fn watchdog_timeout(text: &str) -> Result<u32, SettingsError> {
    seconds(text)
        .filter(|seconds| *seconds > 0)
        .ok_or_else(|| SettingsError::WatchdogTimeout(text.to_owned()))
}

fn delay(text: &str) -> Result<Delay, SettingsError> {
    match model::read_boolean(text) {
        Some(true) => Ok(Delay::Safe),
        Some(false) => Ok(Delay::None),
        None => {
            seconds(text).map(Delay::Seconds).ok_or_else(|| SettingsError::Delay(text.to_owned()))
        }
    }
}

fn timeout_action(text: &str) -> Result<TimeoutAction, SettingsError> {
    let mut action = TimeoutAction { ending: Ending::Reboot, flush: true };
    for word in text.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        match word {
            "flush" => action.flush = true,
            "noflush" => action.flush = false,
            "reboot" => action.ending = Ending::Reboot,
            "crashdump" => action.ending = Ending::Crashdump,
            "off" => action.ending = Ending::Off,
            _ => {
                return Err(SettingsError::TimeoutAction {
                    value: text.to_owned(),
                    word: word.to_owned(),
                });
            }
        }
    }
    Ok(action)
}

#[cfg(test)]
mod tests {
    use super::{Delay, Ending, Mailboxes, Settings, TimeoutAction};
    use crate::options::Options;

    fn read(text: &str) -> Settings {
        Settings::read(text, "host", &Options::default()).expect(text)
    }

    #[test]
    fn the_file_that_pcs_writes_is_read() {
        let text = "# This file has been generated by pcs.\nSBD_DELAY_START=no\n\
                    SBD_DEVICE=\"/dev/a;/dev/b\"\nSBD_OPTS=\"-n ser1\"\nSBD_PACEMAKER=yes\n\
                    SBD_STARTMODE=clean\nSBD_WATCHDOG_DEV=/dev/null\nSBD_WATCHDOG_TIMEOUT=7\n\
                    SBD_TIMEOUT_ACTION=noflush,off\n";
        let settings = Settings::read(text, "host", &Options::default()).expect("read");
        let expected = Settings {
            disks: vec!["/dev/a".into(), "/dev/b".into()],
            node: "ser1".to_owned(),
            watchdog: None,
            watchdog_timeout: 7,
            timeout_action: TimeoutAction { ending: Ending::Off, flush: false },
            starts_clean: true,
            delay: Delay::None,
            survives_with_quorum: true,
            start_timeout: 120,
            pid_file: None,
            ignored: Vec::new(),
        };
        assert_eq!(settings, expected);
    }

    #[test]
    fn without_a_file_the_watchdog_alone_is_used() {
        let settings = Settings::read("", "host", &Options::default()).expect("read");
        assert_eq!((settings.disks.len(), &*settings.node), (0, "host"));
        assert_eq!(settings.watchdog.as_deref(), Some("/dev/watchdog".as_ref()));
    }

    #[test]
    fn the_default_timeout_suits_the_architecture_and_equals_that_of_a_new_disk() {
        let seconds = if std::env::consts::ARCH == "s390x" { 15 } else { 5 };
        assert_eq!(read("").watchdog_timeout, seconds);
        let disk = crate::layout::Timeouts::default();
        assert_eq!((disk.watchdog, disk.msgwait), (seconds, 2 * seconds));
    }

    #[test]
    fn an_invalid_setting_is_named_in_the_error() {
        for line in ["SBD_WATCHDOG_TIMEOUT=soon", "SBD_TIMEOUT_ACTION=sleep", "SBD_OPTS=-x y"] {
            let name = line.split('=').next().expect("a name");
            let error = Settings::read(line, "host", &Options::default()).expect_err(line);
            assert!(error.to_string().contains(name), "{error}");
        }
    }

    #[test]
    fn times_have_units_and_booleans_have_all_their_spellings() {
        assert_eq!(read("SBD_WATCHDOG_TIMEOUT=15s").watchdog_timeout, 15);
        for (text, delay) in [
            ("2min", Delay::Seconds(120)),
            ("30", Delay::Seconds(30)),
            ("Yes", Delay::Safe),
            ("y", Delay::Safe),
            ("1", Delay::Safe),
            ("N", Delay::None),
        ] {
            assert_eq!(read(&format!("SBD_DELAY_START={text}")).delay, delay, "{text}");
        }
    }

    #[test]
    fn sbd_opts_overrides_the_variables_and_the_command_line_overrides_both() {
        let text = "SBD_DEVICE=/dev/a\nSBD_WATCHDOG_DEV=/dev/watchdog0\nSBD_WATCHDOG_TIMEOUT=7\n\
                    SBD_OPTS='-D -w /dev/watchdog1 -S 1 -d /dev/b -d /dev/a -r crashdump -1 9 -s 30'";
        let settings = read(text);
        assert_eq!(settings.watchdog, Some("/dev/watchdog1".into()));
        assert_eq!(settings.disks, ["/dev/a", "/dev/b"].map(std::path::PathBuf::from));
        assert_eq!(settings.timeout_action.ending, Ending::Crashdump);
        assert_eq!((settings.watchdog_timeout, settings.start_timeout), (9, 30));
        assert!(settings.starts_clean && settings.ignored.is_empty());
        let options = Options::read(&["-w/dev/watchdog2".to_owned()]).expect("read");
        let settings = Settings::read(text, "host", &options).expect("read");
        assert_eq!(settings.watchdog, Some("/dev/watchdog2".into()));
    }

    #[test]
    fn the_watchdog_and_the_use_of_quorum_can_be_disabled() {
        for (line, expected) in [
            ("SBD_WATCHDOG=no", (false, true)),
            ("SBD_PACEMAKER=No", (true, false)),
            ("SBD_OPTS='-W -P'", (true, true)),
            ("SBD_OPTS='-W -W -PP'", (false, false)),
        ] {
            let settings = read(&format!("SBD_DEVICE=/dev/a\n{line}"));
            let found = (settings.watchdog.is_some(), settings.survives_with_quorum);
            assert_eq!(found, expected, "{line}");
        }
    }

    #[test]
    fn settings_without_an_effect_are_listed() {
        let debian = "SBD_MOVE_TO_ROOT_CGROUP=auto\nSBD_SYNC_RESOURCE_STARTUP=yes\nSBD_OPTS=\n";
        assert_eq!(read(debian).ignored, [""; 0]);
        let settings = read("SBD_PACEMAKER=no\nSBD_OPTS='-Z -C 240'\nSBD_WATCHDOG_TIMOUT=9");
        assert_eq!(settings.ignored, ["-Z", "-C", "SBD_PACEMAKER=no", "SBD_WATCHDOG_TIMOUT=9"]);
        assert!(settings.survives_with_quorum, "there is no disk");
    }

    #[test]
    fn a_mistake_in_a_setting_of_the_daemon_does_not_stop_commands() {
        let text = "SBD_DEVICE=/dev/a\nSBD_WATCHDOG_TIMEOUT=soon\nSBD_OPTS='-x y'";
        let found = Mailboxes::read(text, "host", &Options::default());
        assert_eq!(found, Ok(Mailboxes { disks: vec!["/dev/a".into()], node: "host".to_owned() }));
    }
}
