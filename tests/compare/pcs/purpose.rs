//! Parses the lists of intentional differences from the original tools, `purpose.txt` and
//! `clustertools.txt`.
//!
//! Each line holds a command prefix and, after `#`, the reason. `*` matches any command. A leading
//! `START: ` restricts the line to the input file `START`. A trailing ` > TEXT` requires our output
//! to contain the text, and ` < TEXT` requires the original's output to contain it.

/// A pattern for commands whose result intentionally differs from that of the original tool.
pub(crate) struct IntentionalDifference {
    start: Option<&'static str>,
    words: &'static str,
    ours: Option<&'static str>,
    other: Option<&'static str>,
}

impl IntentionalDifference {
    /// Parses a list of intentional differences, skipping comments and empty lines.
    pub(crate) fn all(text: &'static str) -> Vec<Self> {
        let lines = text.lines().filter_map(|line| line.split('#').next().map(str::trim));
        lines.filter(|line| !line.is_empty()).map(Self::read).collect()
    }

    fn read(line: &'static str) -> Self {
        let split = |text: &'static str, mark: &str| match text.split_once(mark) {
            Some((before, fragment)) => (before.trim_end(), Some(fragment.trim())),
            None => (text, None),
        };
        let (line, other) = split(line, " < ");
        let (line, ours) = split(line, " > ");
        match line.split_once(": ") {
            Some((start, words)) => Self { start: Some(start), words, ours, other },
            None => Self { start: None, words: line, ours, other },
        }
    }

    /// Returns `true` if this entry covers the command `shown` on the input file `start`, given our
    /// output `mine` and the original tool's output `theirs`.
    pub(crate) fn fits(&self, start: &str, shown: &str, mine: &str, theirs: &str) -> bool {
        self.start.is_none_or(|only| only == start)
            && (self.words == "*" || shown.starts_with(self.words))
            && self.ours.is_none_or(|fragment| mine.contains(fragment))
            && self.other.is_none_or(|fragment| theirs.contains(fragment))
    }
}
