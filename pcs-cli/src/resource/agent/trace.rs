//! Traces a shell script to find the line that determined its exit code.

use std::path::Path;

/// A bash command that runs a script with `set -x`, and prefixes each traced command with its file
/// and line. The trace goes to a separate file, because agents often discard stderr.
const TRACED: &str = "exec 9>\"$1\"; shift; BASH_XTRACEFD=9; PS4='+${BASH_SOURCE}:${LINENO}: '; \
                      set -x; . \"$0\"";

/// Returns the arguments with which bash runs a script and writes a trace.
pub(super) fn arguments(script: &Path, trace: &Path, action: &str) -> Vec<String> {
    let word = |path: &Path| path.to_string_lossy().into_owned();
    vec!["-c".to_owned(), TRACED.to_owned(), word(script), word(trace), action.to_owned()]
}

/// Returns `true` if the shebang line names `sh`, `bash` or `dash`.
pub(super) fn is_shell_script(text: &[u8]) -> bool {
    let first = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let first = String::from_utf8_lossy(first).into_owned();
    let interpreter = first.strip_prefix("#!").unwrap_or_default().split_whitespace();
    let names = interpreter.filter_map(|word| word.rsplit('/').next());
    names.into_iter().any(|name| ["sh", "bash", "dash"].contains(&name))
}

/// One command in the `set -x` trace of a shell script.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct TracedCommand<'a> {
    line: u32,
    command: &'a str,
}

impl<'a> TracedCommand<'a> {
    fn read(text: &'a str, script: &str) -> Option<Self> {
        let rest = text.trim_start_matches('+').strip_prefix(script)?.strip_prefix(':')?;
        let (line, command) = rest.split_once(": ")?;
        Some(Self { line: line.parse().ok()?, command })
    }

    /// Returns `true` if the command is `return` or `exit` with the given code.
    fn ends_with(&self, code: i32) -> bool {
        let mut words = self.command.split_whitespace();
        matches!(words.next(), Some("return" | "exit"))
            && words.next().and_then(|word| word.parse().ok()) == Some(code)
    }
}

/// Describes the line that determined a script's exit code, and the command that ran before that
/// line. If several functions passed the code on to their callers, the innermost `return` is
/// described.
pub(super) fn deciding_line(trace: &str, script: &Path, code: i32) -> Option<String> {
    let script = script.to_string_lossy();
    let steps: Vec<TracedCommand<'_>> =
        trace.lines().filter_map(|line| TracedCommand::read(line, &script)).collect();
    let returned =
        |step: &TracedCommand<'_>| step.command.starts_with("return") && step.ends_with(code);
    let mut at = steps
        .iter()
        .rposition(returned)
        .or_else(|| steps.iter().rposition(|step| step.ends_with(code)))
        .or(steps.len().checked_sub(1))?;
    // Skip assignments, because callers often store the code in a variable before returning it.
    let is_passed_on = |step: &TracedCommand<'_>| {
        let name = step.command.split('=').next().unwrap_or_default();
        step.command.contains('=') && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    while let Some(before) = steps[..at].iter().rposition(|step| !is_passed_on(step)) {
        if !returned(&steps[before]) {
            break;
        }
        at = before;
    }
    let describe = |step: &TracedCommand<'_>| format!("line {}: {}", step.line, step.command);
    let before = at.checked_sub(1).and_then(|before| steps.get(before));
    let before = before.map(|step| format!(", after {}", describe(step))).unwrap_or_default();
    Some(format!("{}{before}", describe(steps.get(at)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_return_is_reported_with_the_preceding_line() {
        let trace = "\
+/x/Web:50: case start in
+/x/Web:51: start
++/lib/ocf-shellfuncs:9: return 1
+/x/Web:20: '[' -d /nowhere ']'
+/x/Web:21: return 1
+/x/Web:33: return 1
+/x/Web:60: rc=1
+/x/Web:61: ocf_log debug 'start: 1'
+/lib/ocf-shellfuncs:90: return 0
+/x/Web:62: exit 1";
        assert_eq!(
            deciding_line(trace, Path::new("/x/Web"), 1).as_deref(),
            Some("line 21: return 1, after line 20: '[' -d /nowhere ']'")
        );
    }

    #[test]
    fn a_script_that_just_ends_is_named_by_its_last_step() {
        let trace = "+/x/Web:3: true\n+/x/Web:4: grep -q x /etc/hosts";
        let describe = deciding_line(trace, Path::new("/x/Web"), 1).unwrap();
        assert!(describe.starts_with("line 4: grep -q x /etc/hosts"), "{describe}");
        assert_eq!(deciding_line("", Path::new("/x/Web"), 1), None);
    }

    #[test]
    fn shell_scripts_are_known_by_their_first_line() {
        for (text, wanted) in [
            ("#!/bin/sh\n", true),
            ("#! /usr/bin/env bash", true),
            ("#!/bin/sh -u\n", true),
            ("#!/usr/bin/python3\n# sh", false),
            ("\x7fELF", false),
        ] {
            assert_eq!(is_shell_script(text.as_bytes()), wanted, "{text}");
        }
    }
}
