//! Evaluates the traces of a test: the shared file, the writers' acknowledgements, the activity of
//! a volume and kernel logs.

use std::collections::BTreeMap;

/// A record that a writer has written and synchronized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Acknowledgement {
    pub(super) number: u64,
    /// The time in milliseconds since 1970.
    pub(super) time: u64,
}

/// A fault in the shared file.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Damage {
    #[error("the acknowledged record {number} of {writer} is lost")]
    Lost { writer: String, number: u64 },
    #[error("record {number} of {writer} is in the file twice, or out of order")]
    Repeated { writer: String, number: u64 },
    #[error("line {line} is no record that a writer has written: {text:?}")]
    Foreign { line: usize, text: String },
    #[error("{0} has acknowledged nothing")]
    Idle(String),
}

/// Parses the file of one writer. A last line that is still being written is left out.
pub(super) fn parse_acknowledgements(text: &str) -> Vec<Acknowledgement> {
    let parse = |line: &str| {
        let (number, time) = line.strip_suffix('\n')?.split_once(' ')?;
        Some(Acknowledgement { number: number.parse().ok()?, time: time.parse().ok()? })
    };
    text.split_inclusive('\n').filter_map(parse).collect()
}

/// Checks that `file` has the records of each writer from 1 to the last that it has acknowledged,
/// once and in order. One more may follow, because the writer may have ended before it could
/// acknowledge that record.
pub(super) fn check(file: &str, acknowledged: &BTreeMap<String, u64>) -> Result<(), Damage> {
    let mut found: BTreeMap<&str, u64> = BTreeMap::new();
    for (text, line) in file.lines().zip(1..) {
        let record = text.trim_end_matches(' ').split_once(' ').and_then(|(writer, number)| {
            let (last, number) = (acknowledged.get(writer)?, number.parse().ok()?);
            (1..=last + 1).contains(&number).then_some((writer, number))
        });
        let Some((writer, number)) = record else {
            return Err(Damage::Foreign { line, text: text.chars().take(60).collect() });
        };
        let previous = found.insert(writer, number).unwrap_or(0);
        if number <= previous {
            return Err(Damage::Repeated { writer: writer.to_owned(), number });
        }
        if number > previous + 1 {
            return Err(Damage::Lost { writer: writer.to_owned(), number: previous + 1 });
        }
    }
    for (writer, &last) in acknowledged {
        let previous = found.get(writer.as_str()).copied().unwrap_or(0);
        if last == 0 {
            return Err(Damage::Idle(writer.clone()));
        }
        if previous < last {
            return Err(Damage::Lost { writer: writer.clone(), number: previous + 1 });
        }
    }
    Ok(())
}

/// Returns the longest time in milliseconds between two of `times` that ends after `since`.
pub(super) fn longest_pause(mut times: Vec<u64>, since: u64) -> Option<u64> {
    times.sort_unstable();
    times.windows(2).filter(|pair| pair[1] > since).map(|pair| pair[1] - pair[0]).max()
}

/// Takes the times at which each host has seen a volume active, one per line, and returns the hosts
/// in the order in which they had it. Hosts that had it together alternate in the result.
pub(super) fn succession(samples: &[String]) -> Vec<usize> {
    let mut times: Vec<(u64, usize)> = Vec::new();
    for (host, text) in samples.iter().enumerate() {
        let lines = text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        times.extend(lines.filter_map(|line| Some((line.parse().ok()?, host))));
    }
    times.sort_unstable();
    let mut hosts: Vec<usize> = times.into_iter().map(|(_, host)| host).collect();
    hosts.dedup();
    hosts
}

/// Returns the text between `before` and `after` in the last line of a kernel log that has both.
pub(super) fn last_between<'a>(log: &'a str, before: &str, after: &str) -> Option<&'a str> {
    log.lines().rev().find_map(|line| Some(line.split_once(after)?.0.rsplit_once(before)?.1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(records: &str, acknowledged: &[(&str, u64)]) -> Result<(), Damage> {
        let file: String = records.split(',').map(|record| format!("{record:99}\n")).collect();
        check(&file, &acknowledged.iter().map(|(name, last)| ((*name).to_owned(), *last)).collect())
    }

    fn lost(writer: &str, number: u64) -> Result<(), Damage> {
        Err(Damage::Lost { writer: writer.to_owned(), number })
    }

    #[test]
    fn a_complete_file_passes_with_one_unacknowledged_record_per_writer() {
        assert_eq!(checked("a 1,b 1,a 2", &[("a", 2), ("b", 1)]), Ok(()));
        assert_eq!(checked("a 1,b 1,a 2,b 2", &[("a", 1), ("b", 1)]), Ok(()));
    }

    #[test]
    fn a_lost_record_is_found_at_any_place() {
        assert_eq!(checked("a 2,a 3", &[("a", 3)]), lost("a", 1));
        assert_eq!(checked("a 1,a 3", &[("a", 3)]), lost("a", 2));
        assert_eq!(checked("a 1,a 2", &[("a", 3)]), lost("a", 3));
        assert_eq!(checked("a 1", &[("a", 1), ("b", 1)]), lost("b", 1));
        assert_eq!(check("", &[("a".to_owned(), 1)].into()), lost("a", 1));
    }

    #[test]
    fn a_doubled_record_is_found() {
        let repeated = Err(Damage::Repeated { writer: "a".to_owned(), number: 1 });
        assert_eq!(checked("a 1,a 1,a 2", &[("a", 2)]), repeated);
        assert_eq!(checked("a 1,a 2,a 1", &[("a", 2)]), repeated);
    }

    #[test]
    fn text_that_no_writer_has_written_is_found() {
        for records in ["a 1,\0\0\0a 2", "a 1,", "a 1,b 1", "a 1,a 0", "a 1,a 3", "a 1,a 2  a 2"] {
            let result = checked(records, &[("a", 1)]);
            assert!(matches!(result, Err(Damage::Foreign { line: 2, .. })), "{records:?}");
        }
    }

    #[test]
    fn a_writer_without_acknowledgements_proves_nothing() {
        assert_eq!(checked("a 1", &[("a", 1), ("b", 0)]), Err(Damage::Idle("b".to_owned())));
    }

    #[test]
    fn a_partial_acknowledgement_does_not_count() {
        let first = Acknowledgement { number: 1, time: 500 };
        assert_eq!(parse_acknowledgements("1 500\n2 6"), [first]);
    }

    #[test]
    fn an_earlier_pause_does_not_count() {
        assert_eq!(longest_pause(vec![9_400, 0, 9_000, 9_100, 9_500], 9_200), Some(300));
        assert_eq!(longest_pause(vec![0, 100], 200), None);
    }

    #[test]
    fn an_overlap_shows_in_the_succession() {
        assert_eq!(succession(&["30\n40\n4".into(), "10\n20\n".into()]), [1, 0]);
        assert_eq!(succession(&["30\n40\n".into(), "10\n35\n".into()]), [1, 0, 1, 0]);
    }

    #[test]
    fn the_journal_is_that_of_the_last_mount() {
        let log = "gfs2: fsid=alpha:data.0: Joined\ngfs2: fsid=alpha:data.2: Joined\nother\n";
        assert_eq!(last_between(log, "fsid=alpha:data.", ": Joined"), Some("2"));
        assert_eq!(last_between(log, "fsid=alpha:other.", ": Joined"), None);
    }
}
