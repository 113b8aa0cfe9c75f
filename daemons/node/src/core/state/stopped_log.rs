//! The state of a node that has stopped participating in the replicated log.

use model::Monotonic;

/// The interval at which a node whose replicated log has stopped asks a peer whether there is a DC.
const CHECK_INTERVAL_MS: u64 = 1_000;

/// The time to wait for an election when enough voters are present but there is no leader.
pub(in crate::core) const LEADERLESS_MS: u64 = 10_000;

/// Tracks whether this node's replicated log has stopped, and its queries since then whether a peer
/// knows of a DC.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct StoppedLog {
    /// The reason why the log stopped, or `None` while it is running.
    reason: Option<String>,
    /// The request ID and send time of the last query whether a peer knows of a DC.
    asked: Option<(u64, Monotonic)>,
    /// The time since which the other node, whose log still works, has reported that there is no
    /// DC.
    leaderless: Option<Monotonic>,
}

impl StoppedLog {
    /// Marks the log as stopped. Returns `false` if it was already stopped.
    pub(in crate::core) fn stop(&mut self, reason: &str) -> bool {
        self.reason.replace(reason.to_owned()).is_none()
    }

    /// Returns the reason why the log stopped, if it has.
    pub(in crate::core) fn reason(&self) -> Option<&str> {
        self.reason.as_deref()
    }

    /// Returns `true` if the other node has reported for `LEADERLESS_MS` that there is no DC.
    pub(in crate::core) fn leaderless_timed_out(&self, now: Monotonic) -> bool {
        self.leaderless.is_some_and(|since| now.since(since) >= LEADERLESS_MS)
    }

    /// Returns `true` if it is time to ask a peer again whether there is a DC.
    pub(in crate::core) fn is_check_due(&self, now: Monotonic) -> bool {
        self.asked.is_none_or(|(_, at)| now.since(at) >= CHECK_INTERVAL_MS)
    }

    /// Records that a peer was asked whether there is a DC.
    pub(in crate::core) fn record_check(&mut self, now: Monotonic, id: u64) {
        self.asked = Some((id, now));
    }

    /// Returns `true` if `id` is the request ID of the last query whether a peer knows of a DC.
    pub(in crate::core) fn is_check_id(&self, id: u64) -> bool {
        self.asked.is_some_and(|(asked, _)| asked == id)
    }

    /// Records whether the peer is healthy but has no DC.
    pub(in crate::core) fn note_leaderless(&mut self, now: Monotonic, leaderless: bool) {
        self.leaderless = leaderless.then(|| self.leaderless.unwrap_or(now));
    }
}
