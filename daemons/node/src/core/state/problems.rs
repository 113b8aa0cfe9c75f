//! The state from which a node derives its problems.

use std::collections::BTreeMap;

use crmd::core::Now;

use super::problem_tracker::{EVENT_SHOWN_MS, ProblemTracker, WaitStarts};

/// A node's problems, by source.
#[derive(Debug, Default)]
pub(in crate::core) struct Problems {
    /// The problems that only this node can observe. They are shared with the other members.
    pub(in crate::core) host: ProblemTracker,
    /// The problems of the whole partition. Each member detects them independently.
    pub(in crate::core) partition: ProblemTracker,
    pub(in crate::core) wait_starts: WaitStarts,
    pub(in crate::core) alert_failures: AlertFailures,
    pub(in crate::core) outages: super::Outages,
}

/// The last failure of an alert agent for one recipient.
#[derive(Clone, Debug)]
pub(in crate::core) struct AlertFailure {
    pub(in crate::core) path: String,
    pub(in crate::core) reason: String,
    pub(in crate::core) time: Now,
}

/// The alert recipients for which the alert agent last failed, keyed by the ID of the `AlertCall`.
#[derive(Debug, Default)]
pub(in crate::core) struct AlertFailures(BTreeMap<String, AlertFailure>);

impl AlertFailures {
    /// Records a failure of an alert agent. Returns `false` if its previous run for the same
    /// recipient failed too.
    pub(in crate::core) fn record(&mut self, id: &str, failure: AlertFailure) -> bool {
        self.0.insert(id.to_owned(), failure).is_none()
    }

    pub(in crate::core) fn remove(&mut self, id: &str) {
        self.0.remove(id);
    }

    /// Drops the failures that have expired, and those of alerts or recipients that are no longer
    /// configured.
    pub(in crate::core) fn expire(&mut self, now: Now, is_configured: impl Fn(&str, &str) -> bool) {
        self.0.retain(|id, failure| {
            now.monotonic.since(failure.time.monotonic) < EVENT_SHOWN_MS
                && is_configured(id, &failure.path)
        });
    }

    pub(in crate::core) fn all(&self) -> impl Iterator<Item = (&str, &AlertFailure)> {
        self.0.iter().map(|(id, failure)| (id.as_str(), failure))
    }
}
