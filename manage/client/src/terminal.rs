//! Terminal output and keyboard input for continuously refreshed status displays.

use std::io::IsTerminal as _;
use std::time::Duration;

use rustix::termios::{self, LocalModes, OptionalActions, Termios};

/// The size assumed for a terminal that does not report one.
const DEFAULT_SIZE: (usize, usize) = (80, 24);

/// Returns the terminal's columns and rows, or `None` if stdout is not a terminal.
pub fn size() -> Option<(usize, usize)> {
    let stdout = std::io::stdout();
    if !stdout.is_terminal() {
        return None;
    }
    let size = termios::tcgetwinsize(&stdout).ok();
    let size = size.filter(|size| size.ws_col > 0 && size.ws_row > 0);
    Some(size.map_or(DEFAULT_SIZE, |size| (size.ws_col.into(), size.ws_row.into())))
}

/// Wraps and truncates text to fit the screen.
///
/// If lines are omitted, the last row gives their number. The result has no final newline, which
/// would scroll the screen.
pub fn fit(text: &str, (columns, rows): (usize, usize)) -> String {
    let mut lines: Vec<String> =
        text.trim_end().lines().flat_map(|line| wrap(&without_tabs(line), columns)).collect();
    if lines.len() > rows {
        let shown = rows.saturating_sub(1);
        let missing = lines.len() - shown;
        lines.truncate(shown);
        lines.push(format!("... {missing} more lines; a taller window shows them"));
    }
    lines.join("\n")
}

/// Wraps lines at word boundaries to fit into `columns`.
pub fn wrap_text(text: &str, columns: usize) -> String {
    let mut out = String::new();
    for line in text.lines() {
        for part in wrap(&without_tabs(line), columns) {
            out.push_str(&part);
            out.push('\n');
        }
    }
    out
}

fn without_tabs(line: &str) -> String {
    let mut out = String::new();
    let mut column = 0;
    for letter in line.chars() {
        let (text, width) = match letter {
            '\t' => (' ', 8 - column % 8),
            letter => (letter, 1),
        };
        out.extend(std::iter::repeat_n(text, width));
        column += width;
    }
    out
}

/// Wraps one line at word boundaries and indents the continuation lines.
fn wrap(line: &str, columns: usize) -> Vec<String> {
    let indent = line.len() - line.trim_start().len() + 2;
    let indent = " ".repeat(if indent <= columns / 2 { indent } else { 0 });
    let mut lines = Vec::new();
    let mut rest: Vec<char> = line.chars().collect();
    while rest.len() > columns {
        let first = rest.iter().position(|letter| *letter != ' ').unwrap_or(0);
        let gap = (first + 1..=columns).rev().find(|at| rest[*at] == ' ');
        let end = gap.unwrap_or(columns);
        let left: String = rest[end..].iter().collect();
        lines.push(rest[..end].iter().collect());
        rest = indent.chars().chain(left.trim_start().chars()).collect();
    }
    lines.push(rest.into_iter().collect());
    lines
}

/// Unbuffered keyboard input without echo. Dropping the value restores the terminal settings.
#[derive(Debug)]
pub struct Keys {
    before: Termios,
}

impl Keys {
    /// Switches the terminal to unbuffered input. Returns `None` if stdin is not a terminal.
    pub fn open() -> Option<Self> {
        let stdin = std::io::stdin();
        let before = termios::tcgetattr(&stdin).ok()?;
        let mut modes = before.clone();
        // Deliver Ctrl-C as a key, not as a signal, so that the terminal settings are always
        // restored.
        modes.local_modes -= LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG;
        termios::tcsetattr(&stdin, OptionalActions::Now, &modes).ok()?;
        Some(Self { before })
    }

    /// Waits for a key press. Returns `None` on timeout, and Ctrl-C if stdin is closed.
    pub fn wait(&self, timeout: Duration) -> Option<char> {
        const CTRL_C: char = '\u{3}';
        let stdin = std::io::stdin();
        let mut polled = [rustix::event::PollFd::new(&stdin, rustix::event::PollFlags::IN)];
        let time = rustix::event::Timespec {
            tv_sec: i64::try_from(timeout.as_secs()).unwrap_or(i64::MAX),
            tv_nsec: timeout.subsec_nanos().into(),
        };
        if rustix::event::poll(&mut polled, Some(&time)).unwrap_or(0) == 0 {
            return None;
        }
        let mut key = [0];
        // Bypass the buffer of `Stdin`, because `poll` would not see buffered keys.
        match rustix::io::read(&stdin, &mut key) {
            Ok(1) => Some(key[0].into()),
            _ => Some(CTRL_C),
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        // Restore the terminal settings. This fails only if the terminal is gone.
        let _gone = termios::tcsetattr(std::io::stdin(), OptionalActions::Now, &self.before);
    }
}

#[cfg(test)]
mod tests {
    use super::{fit, wrap_text};

    #[test]
    fn a_text_is_folded_between_words_and_keeps_its_end() {
        assert_eq!(wrap_text("a b\n\n  ser3 is lost\n", 9), "a b\n\n  ser3 is\n    lost\n");
    }

    #[test]
    fn long_lines_wrap_between_words_and_omitted_lines_are_counted() {
        assert_eq!(
            fit("WARNINGS:\n  ser3 is lost and must be fenced\n", (20, 9)),
            "WARNINGS:\n  ser3 is lost and\n    must be fenced"
        );
        assert_eq!(fit("a\tb\n", (80, 9)), "a       b");
        assert_eq!(fit("abcdefgh", (5, 9)), "abcde\n  fgh");
        let cut = fit("one\ntwo\nthree\nfour\n", (80, 3));
        assert_eq!(cut, "one\ntwo\n... 2 more lines; a taller window shows them");
        assert_eq!(fit("one\ntwo\nthree\n", (80, 3)), "one\ntwo\nthree");
    }
}
