//! Finds the tracking scripts that depend on keepalived itself.
//!
//! Every script is kept as a check. A script that stops keepalived to give the addresses away, or
//! that looks for its process, cannot work without keepalived, so the user must change it.

use std::collections::BTreeMap;

use super::definitions::Definition;
use crate::file::{File, Format, base_name};
use crate::limits::{LINES_MAX, check_text};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::step::has_secret;
use crate::text::{Line, decode, without_comment};

/// The words that can stand before the program of a shell command.
const PREFIXES: [&str; 9] = ["if", "then", "else", "do", "{", "sudo", "sh", "bash", "-c"];

/// The programs whose arguments are only a message.
const PRINTERS: [&str; 3] = ["echo", "printf", "logger"];

/// The programs that find a process by a part of its name.
const MATCHERS: [&str; 2] = ["pgrep", "pkill"];

/// The programs that run one of their arguments.
const RUNNERS: [&str; 19] = [
    "sh", "bash", "dash", "ksh", "zsh", "perl", "python", "python3", "env", "timeout", "sudo",
    "su", "runuser", "flock", "nice", "ionice", "nohup", "setsid", "chroot",
];

/// The size above which a file is taken for data, such as a log.
const SCRIPT_BYTES_MAX: usize = 1 << 20;

/// An absolute path in the command of a tracking script.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ScriptPath {
    pub path: String,
    /// `true` if the command may run this file, `false` if it is the argument of another program.
    pub is_program: bool,
}

impl ScriptPath {
    /// Returns `true` if the file with this content is a script within the input limits. An
    /// argument may be data, so it must start with `#!`.
    pub fn is_script(&self, bytes: &[u8]) -> bool {
        if bytes.len() > SCRIPT_BYTES_MAX {
            return false;
        }
        let text = decode(bytes).0;
        (self.is_program || text.starts_with("#!")) && check_text(&text, &mut { LINES_MAX }).is_ok()
    }
}

/// The scripts among the imported files.
#[derive(Debug)]
pub(super) struct Scripts<'a> {
    /// The first line that names keepalived, if there is one, for the base name of each script.
    mentions: BTreeMap<&'a str, Option<SourceLocation>>,
}

impl<'a> Scripts<'a> {
    pub(super) fn new(files: &'a [File]) -> Self {
        let mut mentions = BTreeMap::<&str, Option<SourceLocation>>::new();
        for file in files.iter().filter(|file| file.format == Format::Script) {
            let line = file.lines.iter().find(|line| names_keepalived(&line.text));
            let known = mentions.entry(file.base_name()).or_default();
            if known.is_none() {
                *known = line.map(|line| file.place(line.number));
            }
        }
        Self { mentions }
    }

    /// Reports a `vrrp_script` that names keepalived, or whose file was not imported.
    pub(super) fn report(&self, script: &Definition, plan: &mut Plan) {
        let files = || words(&script.text).filter_map(|word| self.mentions.get(base_name(word)));
        let inline = names_keepalived(&script.text).then_some(&script.place);
        if let Some(place) = files().flatten().next().or(inline) {
            let text = format!(
                "'{}' refers to keepalived, which no longer runs, so stopping it moves no address. \
                 Make the script fail with 'exit 1' instead, track it with weight 0, and repeat \
                 the import",
                script.name
            );
            return plan.not_understood(place, text);
        }
        // Only the program is shown, because the command may contain a password.
        let program = wrapped_program(&script.text);
        if files().next().is_none() && is_custom_script(program) {
            let program = if has_secret(program) { "the script" } else { program };
            let text = format!(
                "{program} was not read, and its check fails on a node that lacks it. If it stops \
                 keepalived, make it fail with 'exit 1' instead, and track it with weight 0"
            );
            plan.manual_step(&script.place, text);
        }
    }
}

/// Returns the absolute paths in the `script` lines.
pub(crate) fn named(lines: &[Line]) -> Vec<ScriptPath> {
    let mut paths = Vec::new();
    for text in lines.iter().filter_map(|line| line.text.trim_start().strip_prefix("script")) {
        for command in commands(&text.replace(['"', '\''], " ")) {
            let mut is_program = true;
            let mut follows_runner = false;
            for word in command.split_whitespace() {
                if word.starts_with('/') {
                    paths.push(ScriptPath { path: word.to_owned(), is_program });
                }
                follows_runner |= is_program && RUNNERS.contains(&base_name(word));
                is_program = follows_runner || (is_program && PREFIXES.contains(&word));
            }
        }
    }
    paths
}

/// Returns `true` if a program has an absolute path outside the system's binary directories.
fn is_custom_script(program: &str) -> bool {
    let system = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];
    program.starts_with('/') && !system.iter().any(|directory| program.starts_with(directory))
}

/// Returns the program of one shell command.
fn program(command: &str) -> &str {
    command.split_whitespace().find(|word| !PREFIXES.contains(&base_name(word))).unwrap_or_default()
}

/// Like [`program`], but returns the program that a wrapper such as `timeout` runs.
fn wrapped_program(command: &str) -> &str {
    let mut words = command.split_whitespace().map(|word| word.trim_matches(['"', '\'', ';']));
    // `awaits_operand` is `true` before a lock file, a directory or a user.
    let (mut wrapper, mut awaits_operand) = ("", false);
    while let Some(word) = words.next() {
        let name = base_name(word);
        if RUNNERS.contains(&name) || PREFIXES.contains(&name) || word == "exec" {
            (wrapper, awaits_operand) =
                (name, matches!(name, "flock" | "chroot" | "su" | "runuser"));
        } else if let ("timeout" | "su" | "runuser", "-s")
        | ("python" | "python3", "-W" | "-X")
        | ("sudo" | "su" | "runuser", "-g")
        | ("sudo" | "env" | "runuser", "-u") = (wrapper, word)
        {
            words.next();
            awaits_operand &= word != "-u";
        } else if !word.starts_with(|c: char| c == '-' || c.is_ascii_digit())
            && !word.contains('=')
            && !std::mem::take(&mut awaits_operand)
        {
            return word;
        }
    }
    program(command)
}

/// Splits a line of shell code into its commands. A command substitution is a command of its own,
/// and is left out of the command around it.
fn commands(code: &str) -> Vec<String> {
    let (mut all, mut current) = (Vec::new(), String::new());
    // The interrupted commands, each with the character that ends the interruption.
    let mut outer: Vec<(char, String)> = Vec::new();
    for c in code.chars() {
        if let Some((_, resumed)) = outer.pop_if(|(end, _)| *end == c) {
            all.push(std::mem::replace(&mut current, resumed));
        } else if c == '`' {
            outer.push(('`', std::mem::take(&mut current)));
        } else if c == '(' && current.ends_with(['$', '<', '>']) {
            outer.push((')', std::mem::take(&mut current)));
        } else if matches!(c, ';' | '|' | '&') {
            all.push(std::mem::take(&mut current));
        } else {
            current.push(c);
        }
    }
    all.push(current);
    all.extend(outer.into_iter().map(|(_, command)| command));
    all
}

/// Splits shell code into names and paths.
fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|c: char| !c.is_alphanumeric() && !"/._-+@".contains(c))
}

/// Returns `true` if a line of shell code names keepalived outside of comments and messages.
fn names_keepalived(line: &str) -> bool {
    let before = without_comment(line, &['#']);
    // A `#` inside a word, as in `$#`, starts no comment.
    let is_comment = before.is_empty() || before.ends_with(char::is_whitespace);
    let code = if is_comment { before } else { line };
    // Remove brackets, because `grep [k]eepalived` is a common way to find the process.
    let code = code.replace(['[', ']'], "");
    let runs_output = code.split('|').skip(1).any(|rest| {
        rest.split_whitespace()
            .next()
            .is_some_and(|word| ["sh", "bash", "at"].contains(&base_name(word)))
    });
    commands(&code).iter().any(|command| {
        let program = base_name(program(command));
        let is_pattern = |word: &str| {
            MATCHERS.contains(&program) && word.len() >= 4 && "keepalived".contains(word)
        };
        (runs_output || !PRINTERS.contains(&program))
            && words(command).any(|word| is_keepalived(word) || is_pattern(word))
    })
}

/// Returns `true` if a word is keepalived's program, unit, init script or PID file. Its directories
/// and other files do not count.
fn is_keepalived(word: &str) -> bool {
    let (directory, name) = word.rsplit_once('/').unwrap_or(("", word));
    let has_programs =
        directory.is_empty() || ["bin", "sbin", "init.d", "rc.d"].contains(&base_name(directory));
    (["keepalived", "keepalive"].contains(&name) && has_programs)
        || ["keepalived.service", "keepalived.pid", "vrrp.pid"].contains(&name)
        || name.starts_with("keepalived@")
}

#[cfg(test)]
mod tests {
    use super::{names_keepalived, wrapped_program};

    #[test]
    fn a_script_is_found_behind_a_program_that_runs_it() {
        assert_eq!(wrapped_program("/usr/bin/timeout 5 /opt/check.sh now"), "/opt/check.sh");
        for wrapper in [
            "flock -w 2 /run/x.lock",
            "timeout -s KILL 5",
            "runuser -u nagios --",
            "su nobody -c",
            "python3 -u",
            "sudo -u 1000",
            "su -s /bin/sh nobody -c",
        ] {
            assert_eq!(wrapped_program(&format!("{wrapper} /opt/check.sh")), "/opt/check.sh");
        }
        for quoted in [
            "/bin/su -c '/opt/check.sh now' nobody",
            "sh -c 'exec /opt/check.sh; true'",
            "flock /run/x.lock -c \"/opt/check.sh\"",
            "bash -c 'timeout 3 python3 -W ignore /opt/check.sh'",
        ] {
            assert_eq!(wrapped_program(quoted), "/opt/check.sh");
        }
        assert_eq!(wrapped_program("timeout 2 curl -o /dev/null localhost"), "curl");
        assert_eq!(wrapped_program("test -e /etc/down"), "test");
    }

    #[test]
    fn every_way_to_stop_or_find_keepalived_is_found() {
        for line in [
            "mysql -e 'select 1' >/dev/null || systemctl stop keepalived",
            "systemctl restart keepalived.service",
            "if ! pidof nginx; then /etc/init.d/keepalived stop; fi",
            "echo down; killall -9 keepalived # give up",
            "[ $# -eq 0 ] && pkill keepalived",
            "kill $(cat /var/run/keepalived.pid)",
            "ps ax | grep [k]eepalived | awk '{print $1}' | xargs kill",
            "UNIT=\"keepalived\"",
            "pidof nginx || /usr/bin/pkill -f keepalive",
            "echo \"$(systemctl stop keepalived)\"",
            "case $x in 0) echo ok;; *) pkill keepalive;; esac",
            "echo 'systemctl stop keepalived' | at now",
            "echo x > >(systemctl stop keepalived)",
            "systemctl stop 'keepalive*'",
            "kill $(cat /run/vrrp.pid)",
            "pkill keepal",
            "logger `date` `service keepalived stop`",
            "/bin/sh -c 'pidof keepalived'",
        ] {
            assert!(names_keepalived(line), "{line}");
        }
    }

    #[test]
    fn comments_messages_and_files_of_keepalived_do_not_count() {
        for line in [
            "pidof nginx || systemctl restart nginx",
            "# systemctl stop keepalived",
            "exit 1 # tells keepalived",
            "curl --keepalive -H 'Connection: keep-alive' localhost || pkill nginx",
            "if true; then /usr/bin/logger -t keepalived down; fi",
            "echo \"$(date) keepalived gives up\" >> /var/log/keepalived.log",
            "cd /etc/keepalived && test ! -e /etc/keepalived/down",
        ] {
            assert!(!names_keepalived(line), "{line}");
        }
    }
}
