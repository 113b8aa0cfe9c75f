//! The keys of one host, and the steps that change them.

use std::collections::BTreeSet;
use std::fmt;

use model::NodeId;
use serde::{Deserialize, Serialize};

use super::{DaemonState, HostState};
use crate::seal::{AuthKey, Cipher, KeyTooShort, Keyring};

/// The minimum length of a cluster key in bytes, the same as in corosync.
pub const KEY_BYTES_MIN: usize = 128;

/// A cluster key, as it is stored in its file.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Key(pub Vec<u8>);

/// A digest that tells keys apart without revealing them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint([u8; 8]);

impl Key {
    pub fn fingerprint(&self) -> Fingerprint {
        let digest =
            ring::digest::digest(&ring::digest::SHA256, &[b"key change", &self.0[..]].concat());
        Fingerprint(std::array::from_fn(|index| digest.as_ref()[index]))
    }

    /// Returns `true` if the key is long enough for a node daemon.
    pub fn is_usable(&self) -> bool {
        self.0.len() >= KEY_BYTES_MIN
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Key({:016x})", u64::from_be_bytes(self.fingerprint().0))
    }
}

/// Identifies a change, and orders it among the others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ChangeId {
    /// One more than the highest number that a host had when the change began.
    pub number: u64,
    /// A random value that orders concurrent changes.
    pub nonce: u64,
}

/// The last change that has reached a host. It outlasts the change, so that the host still refuses a
/// delayed step of an earlier one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeRecord {
    pub id: ChangeId,
    /// The keys that the host accepts until the change ends, with the oldest first.
    pub keys: Vec<Key>,
    /// The nodes that cannot join with an old key until then.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub left_out: BTreeSet<NodeId>,
}

impl ChangeRecord {
    /// Returns the record of a host whose key was replaced while the cluster was stopped.
    pub fn superseded(&self) -> Self {
        let id = ChangeId { number: self.id.number.saturating_add(1), nonce: 0 };
        Self { id, ..Self::default() }
    }
}

/// A request to one host. A repetition has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "step", rename_all = "snake_case")]
pub enum Step {
    /// Accepts `key` in addition to the present keys, and no longer admits the nodes `left_out`.
    Accept {
        id: ChangeId,
        key: Key,
        #[serde(default)]
        left_out: BTreeSet<NodeId>,
    },
    /// Sends with the new key, which `hosts` have accepted.
    Switch { id: ChangeId, hosts: BTreeSet<NodeId> },
    /// Drops all keys except the new one, with which `hosts` send.
    Finish { id: ChangeId, hosts: BTreeSet<NodeId> },
}

/// The reason why a host refuses a step.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepError {
    #[error("another change of the key has taken over")]
    Superseded,
    #[error("this host has missed an earlier step of the change")]
    OutOfOrder,
    #[error("the new key has fewer than {KEY_BYTES_MIN} bytes")]
    TooShort,
}

impl Step {
    /// Returns a node that was left out, and that the host's running `daemon` depends on. The host
    /// must then refuse this step.
    ///
    /// Such a node has started meanwhile. It can join even after the switch, if an interrupted
    /// change has made it accept the new key.
    pub fn would_cut_off(&self, daemon: &DaemonState) -> Option<NodeId> {
        daemon.may_run.iter().copied().find(|node| match self {
            Self::Accept { left_out, .. } => left_out.contains(node),
            Self::Switch { hosts, .. } | Self::Finish { hosts, .. } => !hosts.contains(node),
        })
    }
}

/// The keys of one host. Each field has its own file, and a step changes only one of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Keys {
    /// The key with which the host sends. It is empty if its file is missing.
    pub current: Key,
    pub record: ChangeRecord,
}

impl Keys {
    /// Returns the keys that the host accepts, with the current one first.
    pub fn accepted(&self) -> impl Iterator<Item = &Key> {
        let others = self.record.keys.iter().filter(|key| **key != self.current);
        std::iter::once(&self.current).chain(others)
    }

    /// Returns the keys that the host accepts, with the oldest first.
    fn by_age(&self) -> impl DoubleEndedIterator<Item = &Key> {
        let unlisted = Some(&self.current).filter(|key| !self.record.keys.contains(key));
        unlisted.into_iter().chain(&self.record.keys)
    }

    /// Returns the key that remains when the last change has ended.
    pub fn newest(&self) -> &Key {
        self.record.keys.last().unwrap_or(&self.current)
    }

    /// Returns `true` if the host accepts more than one key.
    pub fn is_changing(&self) -> bool {
        self.accepted().count() > 1
    }

    /// Returns the nodes that an unfinished change has left out.
    fn left_out(&self) -> BTreeSet<NodeId> {
        if self.is_changing() { self.record.left_out.clone() } else { BTreeSet::new() }
    }

    /// Returns `true` if a daemon with these keys treats all packets as one with `other` does.
    pub fn acts_like(&self, other: &Self) -> bool {
        self.current == other.current
            && self.by_age().eq(other.by_age())
            && self.record.left_out == other.record.left_out
    }

    /// Describes these keys to the command, together with the state of the host's `daemon`.
    pub fn state(&self, daemon: Option<DaemonState>) -> HostState {
        let (current, is_changing) = (self.current.fingerprint(), self.is_changing());
        let (newest, left_out) = (Some(self.newest().fingerprint()), self.left_out());
        HostState { last_change: self.record.id, current, newest, is_changing, left_out, daemon }
    }

    /// Returns the keys for the heartbeats of the cluster `name`.
    ///
    /// # Errors
    /// Returns an error if a key is too short.
    pub fn keyring(&self, name: &str, cipher: Cipher) -> Result<Keyring, KeyTooShort> {
        let mut keyring = Keyring::new(name, cipher, AuthKey::new(&self.current.0, name)?);
        for key in self.by_age().rev().skip_while(|key| **key != self.current).skip(1) {
            keyring.accept_older(AuthKey::new(&key.0, name)?);
        }
        for key in self.by_age().skip_while(|key| **key != self.current).skip(1) {
            keyring.accept_newer(AuthKey::new(&key.0, name)?);
        }
        keyring.leave_out(&self.record.left_out);
        Ok(keyring)
    }

    /// Returns the keys after `step`.
    ///
    /// # Errors
    /// Returns an error if the step belongs to another change than the last one, or comes too early.
    pub fn after(&self, step: &Step) -> Result<Self, StepError> {
        let (Step::Accept { id, .. } | Step::Switch { id, .. } | Step::Finish { id, .. }) = step;
        if *id < self.record.id {
            return Err(StepError::Superseded);
        }
        let (is_known, mut next) = (*id == self.record.id, self.clone());
        match step {
            Step::Accept { key, .. } if !key.is_usable() => return Err(StepError::TooShort),
            Step::Accept { .. } if is_known => {}
            Step::Accept { key, left_out, .. } => {
                let kept = self.by_age().filter(|kept| *kept != key && kept.is_usable());
                let keys = kept.chain([key]).cloned().collect();
                // A node that an earlier change has left out joins once it sends with the new key.
                let left_out = &self.left_out() | left_out;
                next.record = ChangeRecord { id: *id, keys, left_out };
            }
            Step::Switch { .. } if is_known => next.current = self.newest().clone(),
            Step::Finish { .. } if is_known && self.current == *self.newest() => {
                next.record = ChangeRecord { id: *id, ..ChangeRecord::default() };
            }
            Step::Switch { .. } | Step::Finish { .. } => return Err(StepError::OutOfOrder),
        }
        Ok(next)
    }
}
