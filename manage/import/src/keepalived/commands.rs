//! The command lines of tracking scripts and notify scripts.

use std::collections::BTreeMap;

use super::blocks::Entry;
use super::values::{join, report_surplus};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::text::shell_words;

/// The keys that define notify scripts. They are also parameters of `ocf:systole:vrrp`.
pub(super) const NOTIFY_KEYS: [&str; 5] =
    ["notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"];

/// The shell keywords and builtins that cannot be run as a program.
const SHELL_WORDS: [&str; 10] =
    ["[[", "!", "if", "for", "while", "case", "exit", "exec", "cd", "{"];

/// A notify script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Notify {
    pub(super) line: String,
    /// The `USER` or `USER GROUP` that runs the script. Empty for root.
    pub(super) user: String,
}

/// The notify scripts of a VRRP instance or a sync group, by keyword, such as `notify_master`.
pub(super) type Notifications = BTreeMap<String, Notify>;

/// Parses `notify… COMMAND [USER [GROUP]]`.
pub(super) fn read_notify(
    entry: &Entry,
    default_user: &str,
    all: &mut Notifications,
    plan: &mut Plan,
) {
    let Some((command, rest)) = entry.values.split_first() else {
        return plan.not_understood(&entry.place, format!("{} needs a script", entry.key));
    };
    if all.contains_key(&entry.key) {
        let text = format!("{} appears twice; the first one is used, as in keepalived", entry.key);
        return plan.corrected(&entry.place, text);
    }
    let is_name = |word: &String| {
        word.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && word.chars().all(|c| c.is_alphanumeric() || "._-".contains(c))
    };
    if !rest.iter().all(is_name) || rest.len() > 2 {
        let text = format!(
            "{}: only a user and a group may follow the script. Put arguments in quotes together with the script",
            entry.key
        );
        return plan.not_understood(&entry.place, text);
    }
    let line = command_line(command, &entry.place, plan);
    let user =
        if rest.is_empty() { default_user.to_owned() } else { user(rest, &entry.place, plan) };
    if !rest.is_empty() && !user.is_empty() {
        let text = format!(
            "{}: the script runs as '{}'. If that is an argument, put it in quotes together with the script",
            entry.key, rest[0]
        );
        plan.manual_step(&entry.place, text);
    }
    all.insert(entry.key.clone(), Notify { line, user });
}

/// Converts `USER [GROUP]` to the `user` parameter of our agents. Returns an empty string for root.
pub(super) fn user(words: &[String], place: &SourceLocation, plan: &mut Plan) -> String {
    let (names, surplus) = words.split_at(words.len().min(2));
    report_surplus(surplus, place, plan);
    if names.iter().all(|name| name == "root") { String::new() } else { join(names) }
}

/// Returns a command line that runs the command's words without shell expansion, as keepalived 2
/// does.
///
/// A command that does not start with a program can only have worked in keepalived 1, which used a
/// shell. It is wrapped in `bash -c`.
pub(super) fn command_line(text: &str, place: &SourceLocation, plan: &mut Plan) -> String {
    let words = shell_words(text);
    let first = words.first().map_or("", String::as_str);
    if SHELL_WORDS.contains(&first) || first.starts_with(['<', '(']) || first.starts_with("$(") {
        let remark = "this command needs a shell, so only keepalived 1 could run it; it now runs \
            in bash";
        plan.corrected(place, remark);
        return join(["bash", "-c", text]);
    }
    if first.contains('$') {
        plan.not_understood(place, "the name of this script contains an undefined variable");
    } else if let Some(operator) = shell_operator(text) {
        let remark = format!(
            "'{operator}' is passed to the program as an argument, as keepalived 2 does. If a shell must read the line, as in keepalived 1, write \"/bin/sh -c 'LINE'\" and repeat the import"
        );
        plan.manual_step(place, remark);
    }
    join(words)
}

/// Returns the first unquoted shell metacharacter.
fn shell_operator(text: &str) -> Option<char> {
    let mut quote = None;
    text.chars().find(|c| {
        match quote {
            Some(end) if *c == end => quote = None,
            None if matches!(c, '"' | '\'') => quote = Some(*c),
            _ => {}
        }
        quote.is_none() && "|&;<>$`".contains(*c)
    })
}
