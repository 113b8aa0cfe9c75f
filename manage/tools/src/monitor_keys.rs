//! The interactive mode of `crm_mon`, in which key presses change the display.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::time::Duration;

use model::ExitCode;
use status::monitor_text::{DisplayOptions, Part, SUMMARY};

use client::terminal::{self, Keys};

use super::answer::ToolOutput;

const HELP: &str = "\
Keys change what is shown:

  c  tickets                      r  resources that do not run
  f  fail counts                  n  resources node by node
  o  operations                   b  resources counted by agent
  t  operations with times        R  ids, and instances one by one
  A  attributes of nodes          D  the summary
  L  constraints against nodes    q  quit

Any other key shows the state at once.
";

/// The action that a key press requests.
#[derive(Debug, PartialEq, Eq)]
enum KeyAction {
    Show,
    Help,
    Quit,
}

/// Refreshes the display until the user quits or the terminal is closed.
pub(super) fn run(
    keys: &Keys,
    mut wanted: DisplayOptions,
    interval: Duration,
    show: &dyn Fn(&DisplayOptions) -> ToolOutput,
) -> ExitCode {
    let mut action = KeyAction::Show;
    let mut summary = BTreeSet::new();
    loop {
        let text = match action {
            KeyAction::Quit => return ExitCode::Ok,
            KeyAction::Help => HELP.to_owned(),
            KeyAction::Show => {
                let answer = show(&wanted);
                answer.out + &answer.err
            }
        };
        let text = terminal::fit(&text, terminal::size().unwrap_or((80, 24)));
        let mut out = std::io::stdout().lock();
        let screen = format!("\x1b[H\x1b[2J{text}");
        if out.write_all(screen.as_bytes()).and_then(|()| out.flush()).is_err() {
            return ExitCode::Ok;
        }
        action = match keys.wait(interval) {
            Some(key) => press(key, &mut wanted, &mut summary),
            None if action == KeyAction::Help => KeyAction::Help,
            None => KeyAction::Show,
        };
        if action == KeyAction::Quit {
            // Start the shell prompt on a new line.
            let _gone = out.write_all(b"\n");
        }
    }
}

/// Applies a key press to the display settings. `summary` remembers which parts of the cluster
/// summary were shown before the `D` key hid them.
fn press(key: char, wanted: &mut DisplayOptions, summary: &mut BTreeSet<Part>) -> KeyAction {
    let mut toggle = |parts: &[Part]| {
        let shown = parts.iter().any(|part| wanted.parts.contains(part));
        for part in parts {
            if shown {
                wanted.parts.remove(part);
            } else {
                wanted.parts.insert(*part);
            }
        }
    };
    match key {
        'c' => toggle(&[Part::Tickets]),
        'f' => toggle(&[Part::FailCounts]),
        'o' => toggle(&[Part::Operations]),
        'A' => toggle(&[Part::Attributes]),
        'L' => toggle(&[Part::Bans]),
        'D' => {
            let shown: BTreeSet<Part> =
                SUMMARY.into_iter().filter(|part| wanted.parts.remove(part)).collect();
            if shown.is_empty() && summary.is_empty() {
                wanted.parts.extend(SUMMARY);
            } else if shown.is_empty() {
                wanted.parts.append(summary);
            } else {
                *summary = shown;
            }
        }
        't' => {
            wanted.timing = !wanted.timing;
            if wanted.timing {
                wanted.parts.insert(Part::Operations);
            }
        }
        'r' => wanted.inactive = !wanted.inactive,
        'n' => wanted.by_node = !wanted.by_node,
        'b' => wanted.brief = !wanted.brief,
        'R' => wanted.detail = !wanted.detail,
        '?' | 'h' => return KeyAction::Help,
        // The control characters are Ctrl-C and Ctrl-D.
        'q' | '\u{3}' | '\u{4}' => return KeyAction::Quit,
        _ => {}
    }
    KeyAction::Show
}

#[cfg(test)]
mod tests {
    use super::{BTreeSet, KeyAction, press};
    use ::status::monitor_text::{DisplayOptions, Part};

    #[test]
    fn a_key_pressed_twice_leaves_things_as_they_were() {
        let mut wanted = DisplayOptions::for_pcs(false, true);
        let mut summary = BTreeSet::new();
        let before = format!("{wanted:?}");
        for key in "cfoALDrnbR".chars() {
            assert_eq!(press(key, &mut wanted, &mut summary), KeyAction::Show);
            assert_ne!(format!("{wanted:?}"), before, "{key}");
            press(key, &mut wanted, &mut summary);
            assert_eq!(format!("{wanted:?}"), before, "{key}");
        }
        press('t', &mut wanted, &mut summary);
        assert!(wanted.timing && wanted.parts.contains(&Part::Operations));
        assert_eq!(press('q', &mut wanted, &mut summary), KeyAction::Quit);
        assert_eq!(press('?', &mut wanted, &mut summary), KeyAction::Help);
    }
}
