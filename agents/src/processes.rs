//! Counts the processes that match a name or a command line.

use std::fs;
use std::path::Path;

use model::OcfCode;

use crate::call::{Failure, fail};

/// The length at which the kernel truncates a process name.
const NAME_BYTES_MAX: usize = 15;

/// The part of a process that is compared with the configured words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// Matches the process name. If arguments are given or the name is too long for the kernel,
    /// matches the program and arguments in the command line instead.
    Name,
    /// Matches the program exactly as it is written in the process's command line. If arguments are
    /// given, all arguments must match too.
    Command,
    /// Matches the whole command line, even if no arguments are given.
    Exact,
    /// Matches the first words of the command line.
    Partial,
    /// Like `Partial`, but the last given argument only needs to match as a prefix.
    Initial,
}

impl Comparison {
    pub(crate) fn parse(text: Option<&str>) -> Result<Self, Failure> {
        match text {
            None | Some("name") => Ok(Self::Name),
            Some("command") => Ok(Self::Command),
            Some("exact") => Ok(Self::Exact),
            Some("partial") => Ok(Self::Partial),
            Some("initial") => Ok(Self::Initial),
            Some(other) => fail(
                OcfCode::NotConfigured,
                format!("match={other} is not valid; use name, command, exact, partial or initial"),
            ),
        }
    }

    fn matches_command(self, wanted: &[String], found: &[&str]) -> bool {
        let (Some((program, arguments)), Some((found_program, found))) =
            (wanted.split_first(), found.split_first())
        else {
            return false;
        };
        let is_program = found_program == program
            || (self == Self::Name && found_program.rsplit('/').next() == Some(program));
        is_program
            && match (self, arguments.split_last()) {
                (Self::Exact, _) | (Self::Name | Self::Command, Some(_)) => arguments == found,
                (_, None) => true,
                (Self::Partial, _) => found.get(..arguments.len()).is_some_and(|f| arguments == f),
                (Self::Initial, Some((last, first))) => found
                    .get(first.len())
                    .is_some_and(|word| word.starts_with(last) && first == &found[..first.len()]),
            }
    }

    fn matches(self, wanted: &[String], process: &Path) -> Option<bool> {
        let read = |file| fs::read(process.join(file)).ok();
        if let [name] = wanted
            && self == Self::Name
            && name.len() <= NAME_BYTES_MAX
        {
            // The file has the format `PID (NAME) STATE …`.
            let stat = String::from_utf8_lossy(&read("stat")?).into_owned();
            let (found, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
            return Some(found == name && !rest.starts_with('Z'));
        }
        let line = String::from_utf8_lossy(&read("cmdline")?).into_owned();
        Some(self.matches_command(wanted, &line.split_terminator('\0').collect::<Vec<_>>()))
    }
}

/// Returns the number of matching processes, excluding zombies.
pub(crate) fn count(wanted: &[String], comparison: Comparison) -> std::io::Result<usize> {
    let entries = fs::read_dir("/proc")?.flatten();
    let processes =
        entries.filter(|entry| entry.file_name().to_string_lossy().parse::<u32>().is_ok());
    Ok(processes.filter(|entry| comparison.matches(wanted, &entry.path()) == Some(true)).count())
}

/// Returns `true` if a process has this name and this real user ID. Any user can choose the name.
pub(crate) fn runs_as(name: &str, uid: u32) -> bool {
    let (wanted, owner) = ([name.to_owned()], format!("Uid:\t{uid}\t"));
    let mut processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.any(|process| {
        Comparison::Name.matches(&wanted, &process.path()) == Some(true)
            && fs::read_to_string(process.path().join("status"))
                .is_ok_and(|status| status.lines().any(|line| line.starts_with(&owner)))
    })
}

#[cfg(test)]
mod tests {
    use super::Comparison::{Command, Exact, Initial, Name, Partial};
    use super::*;

    #[test]
    fn command_lines_are_compared_word_by_word() {
        let found = ["/opt/kube-controller-manager", "-f", "/etc/a.conf"];
        for (comparison, wanted, expected) in [
            (Name, "kube-controller-manager", true),
            (Name, "kube-controller-manage", false),
            (Name, "kube-controller-manager -f", false),
            (Command, "kube-controller-manager", false),
            (Command, "/opt/kube-controller-manager", true),
            (Command, "/opt/kube-controller-manager -f /etc/a.conf", true),
            (Exact, "/opt/kube-controller-manager", false),
            (Partial, "/opt/kube-controller-manager -f", true),
            (Partial, "/opt/kube-controller-manager -f /etc", false),
            (Initial, "/opt/kube-controller-manager -f /etc", true),
            (Initial, "/opt/kube-controller-manager -g /etc", false),
        ] {
            let words: Vec<String> = wanted.split(' ').map(str::to_owned).collect();
            assert_eq!(comparison.matches_command(&words, &found), expected, "{wanted}");
        }
    }

    #[test]
    fn a_process_is_found_by_its_name() {
        let own = fs::read_to_string("/proc/self/comm").unwrap().trim().to_owned();
        let uid = nix::unistd::getuid().as_raw();
        assert!(runs_as(&own, uid) && !runs_as(&own, uid + 4321));
        assert!(count(&[own], Name).unwrap() >= 1);
        assert_eq!(count(&["no-such-name".to_owned()], Name).unwrap(), 0);
    }
}
