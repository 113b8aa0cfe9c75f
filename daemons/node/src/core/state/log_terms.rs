//! The terms of the newest entries that this node has written to its log.
//!
//! A leader acts as the DC only after an entry of its own term is committed, and every later leader
//! has that entry. So a term without an entry in a leader's log has had no DC.

use membership::raft::record::{Base, Kind, LogEntry, Record};
use model::Term;

/// The two highest terms among the log's entries, including entries that were overwritten.
#[derive(Debug, Default)]
pub(in crate::core) struct LogTerms {
    last: u64,
    previous: Option<u64>,
}

impl LogTerms {
    /// Returns the terms of a whole log. Its start stands for all compacted entries.
    pub(in crate::core) fn of(base: &Base) -> Self {
        let mut terms = Self { last: base.start_term, previous: None };
        terms.note_entries(&base.entries);
        terms
    }

    /// Follows the records that are being written to disk.
    pub(in crate::core) fn note(&mut self, records: &[Record]) {
        for kind in records.iter().filter_map(|record| record.kind.as_ref()) {
            match kind {
                Kind::Base(base) => *self = Self::of(base),
                Kind::Append(append) => self.note_entries(&append.entries),
                Kind::Archive(_) | Kind::Hard(_) => {}
            }
        }
    }

    fn note_entries(&mut self, entries: &[LogEntry]) {
        for term in entries.iter().map(|entry| entry.term) {
            if term != self.last {
                self.previous = self.previous.max(Some(term.min(self.last)));
                self.last = self.last.max(term);
            }
        }
    }

    /// Returns the last term before `term` that may have had a DC, if later ones are known to have
    /// had none. This node must be the leader in `term`.
    pub(in crate::core) fn before_vacancy(&self, term: Term) -> Option<Term> {
        self.previous.filter(|previous| self.last == term.0 && previous + 1 < term.0).map(Term)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries(terms: &[u64]) -> Vec<LogEntry> {
        terms.iter().map(|term| LogEntry { term: *term, ..LogEntry::default() }).collect()
    }

    fn base(start_term: u64, terms: &[u64]) -> Base {
        Base { start_term, entries: entries(terms), ..Base::default() }
    }

    /// Returns the result for term 8 after the entries of `appended` follow a log that ends in term 5.
    fn after(appended: &[u64]) -> Option<Term> {
        let mut terms = LogTerms::of(&base(3, &[3, 5]));
        terms.note(&[Record::append(entries(appended))]);
        terms.before_vacancy(Term(8))
    }

    #[test]
    fn only_terms_without_an_entry_are_vacant() {
        assert_eq!(after(&[5, 8, 8]), Some(Term(5)));
        assert_eq!(after(&[6, 8]), Some(Term(6)));
        assert_eq!(after(&[7, 8]), None);
        assert_eq!(after(&[6, 5, 8]), Some(Term(6)), "an overwritten entry counts");
        assert_eq!(after(&[5]), None, "the leader's own entry is not written yet");
    }

    #[test]
    fn a_snapshot_may_hide_any_term_up_to_its_own() {
        for (start_term, expected) in [(6, Some(Term(6))), (8, None)] {
            let mut terms = LogTerms::of(&base(3, &[5]));
            terms.note(&[Record::base(base(start_term, &[])), Record::append(entries(&[8]))]);
            assert_eq!(terms.before_vacancy(Term(8)), expected);
        }
    }
}
