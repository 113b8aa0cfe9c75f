//! The state about fencings that the node daemon keeps outside the fencer.

use std::collections::{BTreeMap, BTreeSet};

use stonithd::core::{Action, FencingId};

use super::admitted::Admitted;
use super::confirmations::Confirmations;
use super::repetitions::Repetitions;

/// The maximum number of fencings remembered.
const ALERTED_MAX: usize = 1_000;

/// The reasons for fencings, their alerts, and the nodes that wait for them.
#[derive(Debug, Default)]
pub(in crate::core) struct Fencings {
    /// The last reason for fencing each node, by node name.
    reasons: BTreeMap<String, String>,
    /// The fencing results that have triggered alerts. The flag is `true` for success, because a
    /// fencing reported as failed may still succeed later.
    alerted: BTreeSet<(FencingId, bool)>,
    /// The numbers of finished fencings, by target and success. The history cannot provide them,
    /// because it drops old records.
    counts: BTreeMap<(String, bool), u32>,
    pub(in crate::core) admitted: Admitted,
    pub(in crate::core) confirmations: Confirmations,
    pub(in crate::core) repetitions: Repetitions,
}

impl Fencings {
    /// Replaces all reasons with those of the scheduler.
    pub(in crate::core) fn set_reasons(&mut self, reasons: BTreeMap<String, String>) {
        self.reasons = reasons;
    }

    pub(in crate::core) fn set_reason(&mut self, node: String, reason: String) {
        self.reasons.insert(node, reason);
    }

    /// Returns the reason for fencing a node, or an empty string.
    pub(in crate::core) fn reason(&self, node: &str) -> String {
        self.reasons.get(node).cloned().unwrap_or_default()
    }

    /// Records a fencing result. Returns `true` if it is new.
    pub(in crate::core) fn mark_alerted(&mut self, id: FencingId, is_done: bool) -> bool {
        let is_new = self.alerted.insert((id, is_done));
        if self.alerted.len() > ALERTED_MAX {
            self.alerted.pop_first();
        }
        is_new
    }

    /// Counts a new fencing result, unless the action switches the target on or unfences it.
    pub(in crate::core) fn count(&mut self, target: &str, action: Action, is_done: bool) {
        if action.ends_boot() {
            let count = self.counts.entry((target.to_owned(), is_done)).or_default();
            *count = count.saturating_add(1);
        }
    }

    /// Returns the number of successful or of failed fencings of each target.
    pub(in crate::core) fn counts(&self, is_done: bool) -> BTreeMap<String, u32> {
        let selected = self.counts.iter().filter(|(key, _)| key.1 == is_done);
        selected.map(|(key, count)| (key.0.clone(), *count)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counts_exceed_the_size_of_the_history_and_leave_unfencings_out() {
        let mut fencings = Fencings::default();
        for _ in 0..2_000 {
            fencings.count("n1", Action::Reboot, false);
        }
        fencings.count("n1", Action::Off, true);
        fencings.count("n1", Action::On, true);
        fencings.count("n2", Action::On, false);
        assert_eq!(fencings.counts(true), BTreeMap::from([("n1".to_owned(), 1)]));
        assert_eq!(fencings.counts(false), BTreeMap::from([("n1".to_owned(), 2_000)]));
    }
}
