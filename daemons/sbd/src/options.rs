//! Parses the command line of `sbd`.

use std::path::PathBuf;

use crate::layout::TimeoutOptions;

/// The maximum number of disks.
pub(crate) const DISKS_MAX: usize = 3;

/// Flags that only affect logging or that request the default behavior.
const HARMLESS_FLAGS: &str = "vD";

/// Flags of the original sbd that are accepted but ignored.
const IGNORED_FLAGS: &str = "RTZzc";
const IGNORED_VALUES: &str = "5CItFm";

/// The parsed command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    pub disks: Vec<PathBuf>,
    /// The name of this node on the disks.
    pub node: Option<String>,
    pub timeouts: TimeoutOptions,
    /// Daemon settings that override the settings file, keyed by variable name.
    pub settings: Vec<(&'static str, String)>,
    pub pid_file: Option<PathBuf>,
    /// Seconds that the daemon waits for its disks at start.
    pub start_timeout: Option<u32>,
    /// The letters of the options that have no effect.
    pub ignored: Vec<char>,
    pub help: bool,
    /// The subcommand and its arguments.
    pub words: Vec<String>,
}

/// An error in the command line of `sbd`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionError {
    #[error("unknown option -{0}; see 'sbd -h'")]
    Unknown(char),
    #[error("-{0} needs a value")]
    MissingValue(char),
    #[error("-{0} needs a number of seconds, not '{1}'")]
    NotSeconds(char, String),
    #[error("at most {DISKS_MAX} disks are allowed")]
    TooManyDisks,
}

impl Options {
    /// Parses the arguments. `-dDISK` is the same as `-d DISK`.
    ///
    /// # Errors
    /// Returns a message that names the invalid option.
    pub fn read(arguments: &[String]) -> Result<Self, OptionError> {
        let mut options = Self::default();
        let mut rest = arguments.iter();
        while let Some(word) = rest.next() {
            if word == "--help" {
                options.help = true;
                continue;
            }
            let Some(letters) = word.strip_prefix('-').filter(|letters| !letters.is_empty()) else {
                options.words.push(word.clone());
                continue;
            };
            let mut letters = letters.chars();
            while let Some(letter) = letters.next() {
                if !options.set_flag(letter) {
                    let value = Some(letters.as_str().to_owned()).filter(|value| !value.is_empty());
                    let value = value.or_else(|| rest.next().cloned());
                    let value = value.ok_or(OptionError::MissingValue(letter))?;
                    options.set(letter, value)?;
                    break;
                }
            }
        }
        Ok(options)
    }

    /// Applies an option that takes no value. Returns `false` if `letter` is not such an option.
    fn set_flag(&mut self, letter: char) -> bool {
        match letter {
            'h' => self.help = true,
            'P' => self.toggle("SBD_PACEMAKER"),
            'W' => self.toggle("SBD_WATCHDOG"),
            _ if IGNORED_FLAGS.contains(letter) => self.ignored.push(letter),
            _ => return HARMLESS_FLAGS.contains(letter),
        }
        true
    }

    /// Enables a setting if its flag is given once, and disables it if the flag is given twice.
    fn toggle(&mut self, setting: &'static str) {
        let given = self.settings.iter().filter(|(name, _)| *name == setting).count();
        self.settings.push((setting, given.is_multiple_of(2).to_string()));
    }

    fn set(&mut self, letter: char, value: String) -> Result<(), OptionError> {
        let seconds = || {
            let seconds = value.parse::<u32>().ok().filter(|seconds| *seconds > 0);
            seconds.ok_or_else(|| OptionError::NotSeconds(letter, value.clone()))
        };
        match letter {
            'd' => {
                let disks = value.split(';').filter(|disk| !disk.is_empty()).map(PathBuf::from);
                self.disks.extend(disks);
                if self.disks.len() > DISKS_MAX {
                    return Err(OptionError::TooManyDisks);
                }
            }
            'n' => self.node = Some(value),
            'p' => self.pid_file = Some(value.into()),
            'w' => self.settings.push(("SBD_WATCHDOG_DEV", value)),
            'r' => self.settings.push(("SBD_TIMEOUT_ACTION", value)),
            'S' => {
                let mode = if value == "0" { "always" } else { "clean" };
                self.settings.push(("SBD_STARTMODE", mode.to_owned()));
            }
            's' => self.start_timeout = Some(if value == "0" { 0 } else { seconds()? }),
            '1' => self.timeouts.watchdog = Some(seconds()?),
            '2' => self.timeouts.allocate = Some(seconds()?),
            '3' => self.timeouts.interval = Some(seconds()?),
            '4' => self.timeouts.msgwait = Some(seconds()?),
            _ if IGNORED_VALUES.contains(letter) => self.ignored.push(letter),
            _ => return Err(OptionError::Unknown(letter)),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::Options;
    use crate::layout::TimeoutOptions;

    fn read(line: &str) -> Result<Options, String> {
        Options::read(&line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn options_may_stand_anywhere_and_be_joined_with_their_values() {
        let options = read("-vvRd/dev/a -n one message -4 20 two -d /dev/b reset").expect("read");
        assert_eq!(options.words, ["message", "two", "reset"]);
        assert_eq!(options.disks, [std::path::Path::new("/dev/a"), "/dev/b".as_ref()]);
        assert_eq!(options.node.as_deref(), Some("one"));
        let expected = TimeoutOptions { msgwait: Some(20), ..TimeoutOptions::default() };
        assert_eq!(options.timeouts, expected);
    }

    #[test]
    fn help_has_two_spellings() {
        assert!(
            ["-h", "--help"].map(read).iter().all(|read| read.as_ref().is_ok_and(|it| it.help))
        );
    }

    #[test]
    fn an_invalid_option_is_named_in_the_error() {
        for (line, words) in [
            ("-d a -d b -d c -d d list", "3 disks"),
            ("-4 soon create", "-4 needs a number of seconds, not 'soon'"),
            ("-4 0 create", "not '0'"),
            ("-n", "-n needs"),
            ("-x y", "unknown option -x"),
        ] {
            let error = read(line).expect_err(line);
            assert!(error.contains(words), "{line}: {error}");
        }
    }
}
