//! The cluster keys of the hosts, and the commands that change them.

use std::collections::{BTreeMap, BTreeSet};

use membership::core::beat::KeyStanding;
use membership::key_change::{Change, ChangeId, KEY_BYTES_MIN, Key, Keys, Step};
use membership::seal::{Cipher, KeyId, Keyring};
use model::NodeId;

use crate::random::Random;
use crate::setting::{Kind, Setting};

/// The share of the seeds with key changes, in thousandths.
const SHARE: u64 = 120;

/// The keys of a node daemon.
#[derive(Debug)]
pub(crate) struct DaemonKeys {
    pub(crate) keys: Keys,
    pub(crate) keyring: Keyring,
}

impl DaemonKeys {
    pub(crate) fn new(keys: Keys) -> Self {
        let keyring = keys.keyring("sim", Cipher::default());
        Self { keyring: keyring.unwrap_or_else(|error| unreachable!("{error}")), keys }
    }
}

/// A running `pcs cluster authkey`.
#[derive(Debug)]
pub(crate) struct KeyCommand {
    /// The host where it was typed, with the number of its boot.
    pub(crate) origin: (NodeId, u64),
    pub(crate) change: Change,
    pub(crate) hosts: BTreeSet<NodeId>,
}

/// A step on its way to a host. It outlasts its command.
#[derive(Debug)]
pub(crate) struct KeyRequest {
    pub(crate) command: u64,
    /// The receiver, with the number of its boot.
    pub(crate) to: (NodeId, u64),
    pub(crate) step: Step,
    /// The hosts that take part in the change.
    pub(crate) hosts: BTreeSet<NodeId>,
    pub(crate) due: u64,
    /// `true` if the files have the step, and the daemon has yet to take it.
    pub(crate) is_written: bool,
}

/// The state of key changes. It has no keys in a seed without them.
#[derive(Debug)]
pub(crate) struct KeyChanges {
    /// A generator of its own, so that the other seeds keep their course.
    pub(crate) random: Random,
    pub(crate) files: BTreeMap<NodeId, Keys>,
    /// The keys of each host's last daemon.
    pub(crate) daemons: BTreeMap<NodeId, DaemonKeys>,
    pub(crate) commands: BTreeMap<u64, KeyCommand>,
    pub(crate) requests: Vec<KeyRequest>,
    pub(crate) typed: u64,
    pub(crate) next_command_at: u64,
    /// The hosts that no change has left out, or that have got the key since.
    pub(crate) included: BTreeSet<NodeId>,
    /// The last change whose key a host has begun to use.
    pub(crate) last_switch: ChangeId,
}

impl Default for KeyChanges {
    fn default() -> Self {
        Self {
            random: Random::new(0),
            files: BTreeMap::new(),
            daemons: BTreeMap::new(),
            commands: BTreeMap::new(),
            requests: Vec::new(),
            typed: 0,
            next_command_at: 0,
            included: BTreeSet::new(),
            last_switch: ChangeId::default(),
        }
    }
}

impl KeyChanges {
    /// Returns the initial state if the cluster of `seed` changes its key.
    pub(crate) fn draw(seed: u64, setting: &Setting) -> Option<Self> {
        let mut random = Random::new(Random::new(seed).number() ^ 0x6b65_7973);
        (setting.kind != Kind::Growing && random.permille(SHARE)).then(|| {
            let included: BTreeSet<NodeId> = (1..=setting.nodes).map(NodeId).collect();
            let keys = Keys { current: numbered_key(0), ..Keys::default() };
            let files = included.iter().map(|node| (*node, keys.clone())).collect();
            let next_command_at = random.between(1_500, 6_000);
            Self { random, files, included, next_command_at, ..Self::default() }
        })
    }

    /// Gives a daemon the keys in the files of its host.
    pub(crate) fn load(&mut self, node: NodeId) {
        if let Some(keys) = self.files.get(&node) {
            self.daemons.insert(node, DaemonKeys::new(keys.clone()));
        }
    }

    /// Returns the key with which the daemon of `node` sends.
    pub(crate) fn sending_key(&self, node: NodeId) -> Option<KeyId> {
        self.daemons.get(&node).map(|daemon| daemon.keyring.current_id())
    }

    /// Returns the standing of `key` on the daemon of `to`, or `None` if that refuses it.
    pub(crate) fn standing(
        &self,
        from: NodeId,
        to: NodeId,
        key: Option<KeyId>,
    ) -> Option<KeyStanding> {
        match self.daemons.get(&to).zip(key) {
            Some((daemon, key)) => daemon.keyring.standing(key, from),
            None => Some(KeyStanding::default()),
        }
    }

    /// Returns `true` if two daemons accept each other's certificates.
    pub(crate) fn may_connect(&self, one: NodeId, other: NodeId) -> bool {
        let accepts = |to, from| self.standing(from, to, self.sending_key(from)).is_some();
        accepts(one, other) && accepts(other, one)
    }

    /// Returns `true` if no command runs, and all hosts have the same single key.
    pub(crate) fn is_settled(&self) -> bool {
        let first = self.files.values().next().map(|keys| &keys.current);
        let mut all = self.files.values().chain(self.daemons.values().map(|daemon| &daemon.keys));
        self.requests.is_empty() && all.all(|keys| keys.accepted().eq(first))
    }
}

pub(crate) fn numbered_key(number: u64) -> Key {
    Key(number.to_be_bytes().repeat(KEY_BYTES_MIN / 8))
}
