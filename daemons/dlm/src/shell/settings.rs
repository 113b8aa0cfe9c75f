//! The command line of `dlm_controld` and `/etc/dlm/dlm.conf`.
//!
//! A setting of the original daemon is passed to the kernel, ignored because it has no meaning
//! here, or refused because ignoring it would be unsafe or misleading.

use std::collections::BTreeMap;
use std::io;

use model::{NodeId, Paths};

const FILE: &str = "/etc/dlm/dlm.conf";

const USE_CLUSTER_FENCING: &str =
    "dlm_controld uses the cluster's fence devices; remove the setting and see 'pcs stonith'";

pub(crate) const HELP: &str = "\
Usage: dlm_controld [OPTIONS]

Steers the kernel's distributed lock manager for GFS2, OCFS2, lvmlockd and cluster MD.
The resource agent ocf:pacemaker:controld starts it on each node.

Options:
  -f, --foreground          Stay in the foreground
  -D, --daemon_debug        Stay in the foreground, and log details to standard error
  -L, --debug_logfile       Log details
  -K, --log_debug           Make the kernel log details
  -r, --protocol tcp|sctp   The protocol between the kernels [default: tcp]
  -R, --port PORT           The port of the kernels, the same on all nodes [default: 21064]
      --mark NUMBER         The firewall mark of the kernel's packets [default: 0]
  -h, --help                Print this help
  -V, --version             Print the version

/etc/dlm/dlm.conf takes the long options as lines NAME=VALUE, and 'node id=ID mark=NUMBER'.
The command line overrides the file.

Accepted without effect:
  -s enable_startup_fencing, -q enable_quorum_fencing, -j post_join_delay, -p enable_plock,
  -P plock_debug, -l plock_rate_limit, -o plock_ownership, -t drop_resources_time,
  -c drop_resources_count, -a drop_resources_age, enable_concurrent_fencing,
  repeat_failed_fencing, enable_helper, bind_all

Refused:
  -f 0 (enable_fencing=0), enable_quorum_lockspace=0, enable_fscontrol=1, fence devices,
  nodir=1 and master

The process dlm-keeper starts dlm_controld again if it dies; locking only pauses meanwhile.
SIGTERM ends both, but is ignored while a lockspace exists. SIGUSR1 restarts dlm_controld
from the installed program, as after an upgrade.

Exit status: 0 running, 1 failed, 2 invalid settings, 5 no lock manager in the kernel
";

/// An invalid or refused setting. The text names its place and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SettingsError(String);

/// The protocol between the kernels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Tcp,
    Sctp,
}

/// The effective settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) daemon_debug: bool,
    pub(crate) debug_logfile: bool,
    pub(crate) log_debug: bool,
    pub(crate) protocol: Protocol,
    pub(crate) port: u16,
    pub(crate) mark: u32,
    pub(crate) node_marks: BTreeMap<NodeId, u32>,
    /// Messages about unknown settings in the file.
    pub(crate) warnings: Vec<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            daemon_debug: false,
            debug_logfile: false,
            log_debug: false,
            protocol: Protocol::Tcp,
            port: 21064,
            mark: 0,
            node_marks: BTreeMap::new(),
            warnings: Vec::new(),
        }
    }
}

/// The long name and the letter of each option, and `true` if it takes a value.
const OPTIONS: [(&str, Option<char>, bool); 28] = [
    ("bind_all", None, true),
    ("daemon_debug", Some('D'), false),
    ("debug_logfile", Some('L'), false),
    ("drop_resources_age", Some('a'), true),
    ("drop_resources_count", Some('c'), true),
    ("drop_resources_time", Some('t'), true),
    ("enable_concurrent_fencing", None, true),
    ("enable_fencing", Some('f'), true),
    ("enable_fscontrol", None, true),
    ("enable_helper", None, true),
    ("enable_plock", Some('p'), true),
    ("enable_quorum_fencing", Some('q'), true),
    ("enable_quorum_lockspace", None, true),
    ("enable_startup_fencing", Some('s'), true),
    ("fence_all", None, true),
    ("foreground", None, false),
    ("help", Some('h'), false),
    ("log_debug", Some('K'), false),
    ("mark", None, true),
    ("plock_debug", Some('P'), false),
    ("plock_ownership", Some('o'), true),
    ("plock_rate_limit", Some('l'), true),
    ("port", Some('R'), true),
    ("post_join_delay", Some('j'), true),
    ("protocol", Some('r'), true),
    ("repeat_failed_fencing", None, true),
    ("unfence_all", None, false),
    ("version", Some('V'), false),
];

/// A valid command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options(BTreeMap<&'static str, String>);

impl Options {
    pub(crate) fn parse(arguments: &[String]) -> Result<Self, SettingsError> {
        let invalid = |text: String| SettingsError(format!("{text}; see 'dlm_controld --help'"));
        let mut options = BTreeMap::new();
        let mut words = arguments.iter().peekable();
        while let Some(word) = words.next() {
            let found = split_word(word).ok_or_else(|| invalid(format!("unknown option '{word}'")));
            for (name, takes_value, attached) in found? {
                let has_no_value = words.peek().is_none_or(|next| next.starts_with('-'));
                let (name, value) = match attached {
                    Some(value) => (name, value),
                    None if !takes_value => {
                        let value = words.next_if(|next| matches!(next.as_str(), "0" | "1"));
                        (name, value.map_or("1", String::as_str))
                    }
                    None if word.ends_with('f') && has_no_value => ("foreground", "1"),
                    None => {
                        let missing = || invalid(format!("the option '{word}' needs a value"));
                        (name, words.next().ok_or_else(missing)?.as_str())
                    }
                };
                Settings::default().set(name, value).map_err(SettingsError)?;
                options.insert(name, value.to_owned());
            }
        }
        Ok(Self(options))
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(|value| value != "0")
    }

    pub(crate) fn is_foreground(&self) -> bool {
        self.has("foreground") || self.has("daemon_debug")
    }
}

/// Splits `--name=value` or `-KDs0` into options, each with `true` if it takes a value, and the
/// value that the word contains. Returns `None` for an unknown option.
fn split_word(word: &str) -> Option<Vec<(&'static str, bool, Option<&str>)>> {
    if let Some(long) = word.strip_prefix("--") {
        let (name, value) = long.split_once('=').map_or((long, None), |(a, b)| (a, Some(b)));
        let (name, _, takes_value) = OPTIONS.iter().find(|(known, ..)| *known == name)?;
        return Some(vec![(*name, *takes_value, value)]);
    }
    let mut letters = word.strip_prefix('-').filter(|rest| !rest.is_empty())?.chars();
    let mut found = Vec::new();
    while let Some(letter) = letters.next() {
        let (name, _, takes_value) = OPTIONS.iter().find(|(_, short, _)| *short == Some(letter))?;
        let value = Some(letters.as_str()).filter(|rest| *takes_value && !rest.is_empty());
        found.push((*name, *takes_value, value));
        if *takes_value {
            break;
        }
    }
    Some(found)
}

impl Settings {
    /// Combines the command line with the file, which may be missing.
    pub(crate) fn load(paths: &Paths, options: &Options) -> Result<Self, SettingsError> {
        match std::fs::read(paths.at(FILE)) {
            Ok(bytes) => Self::combine(&String::from_utf8_lossy(&bytes), options),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Self::combine("", options),
            Err(error) => Err(SettingsError(format!("cannot read {FILE}: {error}"))),
        }
    }

    fn combine(file: &str, options: &Options) -> Result<Self, SettingsError> {
        let mut settings = Self::default();
        for (index, line) in file.lines().enumerate() {
            let place = |text: &str| format!("{FILE}, line {}: {text}", index + 1);
            let line = line.split('#').next().unwrap_or_default().trim();
            let (name, rest) = line.split_once(['=', ' ', '\t']).unwrap_or((line, ""));
            let rest = rest.trim_start_matches(['=', ' ', '\t']);
            if line.is_empty() || options.0.contains_key(name) {
                continue;
            }
            if !settings.set(name, rest).map_err(|text| SettingsError(place(&text)))? {
                settings.warnings.push(place(&format!("the unknown setting '{name}' is ignored")));
            }
        }
        for (name, value) in &options.0 {
            settings.set(name, value).map_err(SettingsError)?;
        }
        Ok(settings)
    }

    /// Applies one setting. Returns `false` if its name is unknown.
    fn set(&mut self, name: &str, value: &str) -> Result<bool, String> {
        let flag = || number(name, value).map(|number| number != 0);
        let refuse = |reason: &str| Err(format!("{name}={value} is not supported: {reason}"));
        match name {
            "daemon_debug" => self.daemon_debug = flag()?,
            "debug_logfile" => self.debug_logfile = flag()?,
            "log_debug" => self.log_debug = flag()?,
            "mark" => self.mark = number(name, value)?,
            "port" => {
                let port = value.parse().ok().filter(|port| *port != 0);
                self.port = port.ok_or(format!("port must be from 1 to 65535, not '{value}'"))?;
            }
            "protocol" => {
                self.protocol = match value.to_ascii_lowercase().as_str() {
                    "tcp" | "0" | "detect" | "2" => Protocol::Tcp,
                    "sctp" | "1" => Protocol::Sctp,
                    _ => return Err(format!("protocol must be tcp or sctp, not '{value}'")),
                };
            }
            "node" => {
                let field = |key| value.split_whitespace().find_map(|one| one.strip_prefix(key));
                let (id, mark) = (field("id=").zip(field("mark=")))
                    .ok_or("the line must have the form 'node id=ID mark=NUMBER'")?;
                self.node_marks.insert(NodeId(number("id", id)?), number("mark", mark)?);
            }
            "enable_fencing" if !flag()? => {
                return refuse(
                    "a lost node that is not fenced can damage a shared file system; remove the \
                     setting",
                );
            }
            "enable_quorum_lockspace" if !flag()? => {
                return refuse("lockspaces start only with quorum; remove the setting");
            }
            "enable_fscontrol" if flag()? => {
                return refuse("there is no gfs_controld or ocfs2_controld; remove the setting");
            }
            "fence_all" if value.rsplit('/').next() == Some("dlm_stonith") => {}
            // The value is left out, because it can contain a password.
            "fence_all" | "unfence_all" | "device" | "connect" | "unfence" => {
                return Err(format!("'{name}' is not supported: {USE_CLUSTER_FENCING}"));
            }
            "lockspace" if value.split_whitespace().skip(1).all(|one| one == "nodir=0") => {}
            "lockspace" | "master" => {
                return Err(format!(
                    "'{name} {value}' is not supported: all members of a lockspace share its locks \
                     equally; remove the line on all nodes"
                ));
            }
            _ if OPTIONS.iter().any(|(known, ..)| *known == name) => drop(flag()?),
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Returns the settings that have an effect, by their names in the file.
    pub(crate) fn listed(&self) -> BTreeMap<String, String> {
        let protocol = match self.protocol {
            Protocol::Tcp => "tcp",
            Protocol::Sctp => "sctp",
        };
        let flag = |flag: bool| u8::from(flag).to_string();
        let listed = [
            ("daemon_debug", flag(self.daemon_debug)),
            ("debug_logfile", flag(self.debug_logfile)),
            ("log_debug", flag(self.log_debug)),
            ("mark", self.mark.to_string()),
            ("port", self.port.to_string()),
            ("protocol", protocol.to_owned()),
        ];
        let marks = self.node_marks.iter();
        let marks =
            marks.map(|(node, mark)| (format!("node id={} mark", node.0), mark.to_string()));
        listed.into_iter().map(|(name, value)| (name.to_owned(), value)).chain(marks).collect()
    }
}

fn number(name: &str, value: &str) -> Result<u32, String> {
    let parsed = match value.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => value.parse(),
    };
    parsed.map_err(|_| format!("{name} must be a number, not '{value}'"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(line: &str) -> Result<Options, SettingsError> {
        Options::parse(&line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
    }

    fn load(file: &str, line: &str) -> Result<Settings, String> {
        let settings = options(line).and_then(|options| Settings::combine(file, &options));
        settings.map_err(|error| error.to_string())
    }

    #[test]
    fn the_usual_arguments_change_nothing() {
        for line in ["", "-s 0", "-s0", "-q 0 -s 0", "--enable_startup_fencing=0", "-f1", "-K 0"] {
            assert_eq!(load("", line), Ok(Settings::default()), "{line}");
            assert!(!options(line).unwrap().is_foreground(), "{line}");
        }
    }

    #[test]
    fn f_without_a_value_means_foreground() {
        for line in ["-f", "-f -s 0", "-Kf", "--foreground", "-D"] {
            assert!(options(line).unwrap().is_foreground(), "{line}");
        }
    }

    #[test]
    fn the_command_line_overrides_the_file() {
        let file = "# ours\nprotocol=sctp\n port = 7 # low\nmark=0x10\nenable_fencing=0\n\
                    node id=2 mark=42\nfence_all /usr/sbin/dlm_stonith\nlockspace a nodir=0\n";
        let settings = load(file, "-KR9 -f 1").unwrap();
        let expected = Settings {
            log_debug: true,
            protocol: Protocol::Sctp,
            port: 9,
            mark: 16,
            node_marks: [(NodeId(2), 42)].into(),
            ..Settings::default()
        };
        assert_eq!(settings, expected);
    }

    #[test]
    fn unsafe_and_invalid_settings_are_named() {
        for (file, line, expected) in [
            ("", "-f 0", "enable_fencing=0 is not supported"),
            ("", "-f0", "enable_fencing=0 is not supported"),
            ("", "--nonsense", "unknown option '--nonsense'"),
            ("", "start", "unknown option 'start'"),
            ("", "-s", "'-s' needs a value"),
            ("", "-s x", "enable_startup_fencing must be a number, not 'x'"),
            ("", "--port 70000", "port must be from 1 to 65535"),
            ("\nenable_fencing=0", "", "dlm.conf, line 2: enable_fencing=0 is not"),
            ("enable_quorum_lockspace=0", "", "only with quorum"),
            ("protocol=udp", "", "tcp or sctp, not 'udp'"),
            ("fence_all /bin/true", "", "'fence_all' is not supported"),
            ("lockspace a nodir=1", "", "'lockspace a nodir=1' is not supported"),
            ("master a node=1", "", "'master a node=1' is not supported"),
            ("node id=1", "", "node id=ID mark=NUMBER"),
        ] {
            let error = load(file, line).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn the_password_of_a_fence_device_is_not_repeated() {
        let error = load("device a fence_ipmilan password=secret", "").unwrap_err();
        assert!(error.contains("pcs stonith") && !error.contains("secret"), "{error}");
    }

    #[test]
    fn an_unknown_setting_in_the_file_is_a_warning() {
        let warnings = load("protocoll=sctp", "").unwrap().warnings;
        assert_eq!(
            warnings,
            ["/etc/dlm/dlm.conf, line 1: the unknown setting 'protocoll' is ignored"]
        );
    }
}
