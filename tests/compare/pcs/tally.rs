//! Counts how often our tools differ from the originals on one list of commands, and reports
//! similar differences together.

use std::collections::BTreeMap;

use libtest_mimic::Completion;

use crate::lines::{self, Line};
use crate::outcome::Outcome;

/// The results of the compared commands.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// The total number of commands.
    pub(crate) count: usize,
    /// The number of commands with a known difference.
    known: usize,
    /// The number of known differences that affect the exit status or the file.
    known_results: usize,
    /// The number of unexplained differences that affect the exit status or the file.
    new_results: usize,
    found: BTreeMap<(String, String), Vec<String>>,
}

impl Tally {
    /// Records a command with a known difference.
    pub(crate) fn add_known(&mut self, ours: &Outcome, other: &Outcome) {
        self.known += 1;
        self.known_results += usize::from(!ours.has_result_of(other));
    }

    /// Records a command with an unexplained difference.
    pub(crate) fn add(
        &mut self,
        command: &Line,
        (ours, mine): (&Outcome, &str),
        (other, theirs): (&Outcome, &str),
    ) {
        self.new_results += usize::from(!ours.has_result_of(other));
        let words = lines::shell_join(&command.words);
        let shown = format!("{}: {words}\n      {mine}\n      {theirs}", command.start);
        self.found.entry((kind(mine), kind(theirs))).or_default().push(shown);
    }

    /// Prints a summary. Returns an error that lists the unexplained differences, most frequent
    /// first, if there are any.
    pub(crate) fn report(self, area: &str) -> Result<Completion, String> {
        let Self { count, known, known_results, new_results, found } = self;
        let new: usize = found.values().map(Vec::len).sum();
        println!(
            "{area}: {count} commands; {known} differ for a reason ({known_results} in exit status or configuration), \
             {new} without one ({new_results}), of {} kinds",
            found.len()
        );
        if found.is_empty() {
            return Ok(Completion::Completed);
        }
        let mut kinds: Vec<Vec<String>> = found.into_values().collect();
        kinds.sort_by_key(|commands| std::cmp::Reverse(commands.len()));
        let report: Vec<String> =
            kinds.iter().map(|commands| format!("{} × {}", commands.len(), commands[0])).collect();
        Err(format!("ours, then the other's:\n  {}", report.join("\n  ")))
    }
}

/// Removes quoted words from a message, so that messages that differ only in names are grouped
/// together.
fn kind(text: &str) -> String {
    let outside = text.split('\'').enumerate().filter(|(n, _)| n % 2 == 0).map(|(_, part)| part);
    outside.collect::<Vec<&str>>().join("_")
}
