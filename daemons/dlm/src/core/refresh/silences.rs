//! Remembers the members that have not responded to a new size of a volume.
//!
//! Such a member cannot report its own state: its daemon is stopped, or of an older version. It is
//! asked again until it responds or leaves the lockspace.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::message::RequestId;
use crate::core::report::{StaleCause, StaleVolume};
use crate::core::volume::Volume;

/// The interval between two questions. It is long, because an older `dlm_controld` logs each one.
const REPEAT_MS: u64 = 60_000;

/// A request that has ended without the response of one member.
#[derive(Debug)]
struct Silence {
    id: RequestId,
    repeat_at: Monotonic,
}

/// The last unanswered request for each member and volume.
#[derive(Debug, Default)]
pub(super) struct Silences(BTreeMap<(NodeId, Volume), Silence>);

impl Silences {
    pub(super) fn begin(&mut self, now: Monotonic, node: NodeId, volume: Volume, id: RequestId) {
        self.0.insert((node, volume), Silence { id, repeat_at: now + REPEAT_MS });
    }

    /// Records a response. The member itself reports a failure.
    pub(super) fn note_response(&mut self, node: NodeId, id: RequestId) {
        self.0.retain(|(asked, _), silence| (*asked, silence.id) != (node, id));
    }

    /// Makes the requests to a member due, because its daemon has shown that it can respond.
    pub(super) fn hasten(&mut self, now: Monotonic, node: NodeId) {
        for (_, silence) in self.0.iter_mut().filter(|((asked, _), _)| *asked == node) {
            silence.repeat_at = now;
        }
    }

    /// Keeps only the members on which their volume can still be active.
    pub(super) fn retain(&mut self, is_member: impl Fn(NodeId, &Volume) -> bool) {
        self.0.retain(|(node, volume), _| is_member(*node, volume));
    }

    /// Returns the requests that must be repeated now.
    pub(super) fn take_due(&mut self, now: Monotonic) -> Vec<(NodeId, Volume, RequestId)> {
        let mut due = Vec::new();
        for ((node, volume), silence) in self.0.iter_mut().filter(|(_, one)| one.repeat_at <= now) {
            silence.repeat_at = now + REPEAT_MS;
            due.push((*node, volume.clone(), silence.id));
        }
        due
    }

    pub(super) fn stale(&self) -> impl Iterator<Item = StaleVolume> {
        self.0.keys().map(|(node, volume)| StaleVolume {
            volume: volume.clone(),
            cause: StaleCause::Silence(*node),
        })
    }
}
