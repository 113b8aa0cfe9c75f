//! Compares the size of each active volume with its size on the other members.
//!
//! A node announces a size when it is new, and again for each change of the volume's lockspace. A
//! restart of a daemon and a loss of messages both cause such a change. So a node that has missed a
//! request learns the size later, and nothing has to be saved.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::message::{Message, Outcome, Refresh, SIZES_MAX};
use crate::core::report::{Report, StaleCause, StaleVolume};
use crate::core::volume::Volume;

/// The bounds of the interval between two attempts to refresh a volume. It grows with the wait.
const RETRY_MS_MIN: u64 = 5_000;
const RETRY_MS_MAX: u64 = 60_000;
/// The time after which a volume is reported although no refresh has failed.
const DELAY_MS_MAX: u64 = 10_000;

/// The state of a volume that is smaller on this node than on another one.
#[derive(Debug)]
struct Lag {
    /// The largest size on another node.
    sectors: u64,
    since: Monotonic,
    retry_at: Monotonic,
    /// The reason why the last refresh has failed.
    failure: Option<String>,
}

/// The sizes of the shared volumes that are active on this node, in sectors.
#[derive(Debug, Default)]
pub(super) struct Sizes {
    local: BTreeMap<Volume, u64>,
    /// The last announcement of each volume, as the change of its lockspace and the size.
    announced: BTreeMap<Volume, (u64, u64)>,
    lags: BTreeMap<Volume, Lag>,
}

impl Sizes {
    pub(super) fn get(&self, volume: &Volume) -> Option<u64> {
        self.local.get(volume).copied()
    }

    /// Replaces the sizes on this node.
    pub(super) fn set_local(&mut self, local: BTreeMap<Volume, u64>) {
        self.announced.retain(|volume, _| local.contains_key(volume));
        self.lags.retain(|volume, lag| local.get(volume).is_some_and(|own| *own < lag.sectors));
        self.local = local;
    }

    /// Records the size of a volume on another node.
    pub(super) fn note_remote(&mut self, now: Monotonic, volume: &Volume, sectors: u64) {
        if self.get(volume).is_some_and(|own| own < sectors) {
            let new = Lag { sectors, since: now, retry_at: now, failure: None };
            let lag = self.lags.entry(volume.clone()).or_insert(new);
            lag.sectors = lag.sectors.max(sectors);
        }
    }

    /// Records the end of a refresh on this node. Only a new size ends a lag.
    pub(super) fn note_outcome(&mut self, now: Monotonic, volume: &Volume, outcome: &Outcome) {
        let Some(lag) = self.lags.get_mut(volume) else { return };
        lag.retry_at = now + now.since(lag.since).clamp(RETRY_MS_MIN, RETRY_MS_MAX);
        if let Outcome::Failed(reason) = outcome {
            lag.failure = Some(reason.clone());
        }
    }

    /// Returns the refreshes that this node needs now.
    pub(super) fn due(&self, now: Monotonic) -> Vec<Refresh> {
        let due = self.lags.iter().filter(|(_, lag)| lag.retry_at <= now);
        due.map(|(volume, lag)| Refresh { volume: volume.clone(), sectors: Some(lag.sectors) })
            .collect()
    }

    /// Returns the announcements that are due. A lockspace must run for that, because the daemons of
    /// all members are then known to be connected.
    pub(super) fn announce(&mut self, me: NodeId, report: &Report) -> Vec<(NodeId, Message)> {
        let mut news: BTreeMap<NodeId, Vec<(Volume, u64)>> = BTreeMap::new();
        for (volume, sectors) in &self.local {
            let lockspace = report.lockspaces.get(&volume.lockspace());
            let Some(lockspace) = lockspace.filter(|one| one.pause.is_none()) else { continue };
            let state = (lockspace.change, *sectors);
            if self.announced.insert(volume.clone(), state) != Some(state) {
                for node in lockspace.members.iter().filter(|node| **node != me) {
                    news.entry(*node).or_default().push((volume.clone(), *sectors));
                }
            }
        }
        let mut messages = Vec::new();
        for (node, sizes) in &news {
            let parts = sizes.chunks(SIZES_MAX);
            messages.extend(parts.map(|part| (*node, Message::Sizes(part.to_vec()))));
        }
        messages
    }

    /// Returns the volumes that a refresh has not brought to their size.
    pub(super) fn stale(&self, now: Monotonic) -> Vec<StaleVolume> {
        let describe = |(volume, lag): (&Volume, &Lag)| {
            let delay = (now.since(lag.since) >= DELAY_MS_MAX).then_some(StaleCause::Delay);
            let cause = lag.failure.clone().map(StaleCause::Failure).or(delay)?;
            Some(StaleVolume { volume: volume.clone(), cause })
        };
        self.lags.iter().filter_map(describe).collect()
    }
}
