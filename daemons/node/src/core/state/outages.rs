//! Counts the recent outages of links and of load-balanced servers.

use std::collections::BTreeMap;

use model::Monotonic;

use super::EVENT_SHOWN_MS;

/// The number of outages within [`EVENT_SHOWN_MS`] from which something counts as flapping.
pub(in crate::core) const FLAPPING_OUTAGES: usize = 3;

/// Something that can fail and recover by itself.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::core) enum Watched {
    Link { peer: String, number: u32 },
    Server { director: String, address: String },
}

#[derive(Debug, Default)]
struct History {
    is_down: bool,
    outages: Vec<Monotonic>,
}

#[derive(Debug, Default)]
pub(in crate::core) struct Outages(BTreeMap<Watched, History>);

impl Outages {
    /// Records a state. Returns `true` if it begins an outage of something that is flapping.
    pub(in crate::core) fn note(&mut self, now: Monotonic, what: Watched, is_up: bool) -> bool {
        self.0.retain(|_, history| {
            history.outages.retain(|time| now.since(*time) < EVENT_SHOWN_MS);
            !history.outages.is_empty()
        });
        let history = self.0.entry(what).or_default();
        let begins = !is_up && !history.is_down;
        history.is_down = !is_up;
        history.outages.extend(begins.then_some(now));
        begins && history.outages.len() >= FLAPPING_OUTAGES
    }

    /// Forgets the links to a node that has left, because they have failed with it.
    pub(in crate::core) fn forget_links(&mut self, node: &str) {
        self.0.retain(|what, _| !matches!(what, Watched::Link { peer, .. } if peer == node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_separate_recent_outages_count() {
        let is_flapping = |states: &str, step_ms: u64| {
            let (mut outages, mut found) = (Outages::default(), false);
            for (at, state) in (0..).zip(states.chars()) {
                let link = Watched::Link { peer: "n2".to_owned(), number: 1 };
                match state {
                    'x' => outages.forget_links("n2"),
                    _ => found |= outages.note(Monotonic(at * step_ms), link, state == '+'),
                }
            }
            found
        };
        assert!(is_flapping("-+-+-", 1_000));
        assert!(!is_flapping("-+-+-", EVENT_SHOWN_MS / 4));
        assert!(!is_flapping("--+--", 1_000));
        assert!(!is_flapping("-+-x+-", 1_000));
    }
}
