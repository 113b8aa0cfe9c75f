//! The decisions of the command: whether a change may begin, and which step is due.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;
use serde::{Deserialize, Serialize};

use super::{ChangeId, Fingerprint, Key, Keys, Step};

/// The time between the last switch and the end of the old keys. Heartbeats with an old key arrive
/// meanwhile, and the connections are renewed.
const DRAIN_MS: u64 = 1_000;

/// The facts about the cluster that a running node daemon contributes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DaemonState {
    pub is_quorate: bool,
    /// `true` if a node that boots without the others may start resources or fence them.
    pub serves_alone: bool,
    /// The members, the nodes that are heard, and the lost nodes that await their fencing.
    pub may_run: BTreeSet<NodeId>,
}

/// The state of one host before a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostState {
    pub last_change: ChangeId,
    /// The key with which the host sends, according to its files.
    pub current: Fingerprint,
    /// The key that remains when the host's last change has ended.
    pub newest: Option<Fingerprint>,
    pub is_changing: bool,
    /// The nodes that cannot join with an older key than `newest`.
    #[serde(default)]
    pub left_out: BTreeSet<NodeId>,
    /// `None` if the cluster is stopped on the host.
    pub daemon: Option<DaemonState>,
}

impl HostState {
    /// Returns `true` if the cluster runs on the host and has quorum there.
    pub fn is_quorate(&self) -> bool {
        self.daemon.as_ref().is_some_and(|daemon| daemon.is_quorate)
    }

    /// Returns the key with which `node` can join this host.
    fn key_required_of(&self, node: NodeId) -> Fingerprint {
        self.newest.filter(|_| self.left_out.contains(&node)).unwrap_or(self.current)
    }

    /// Returns `true` if `node` can join this host: it has the required key, or takes part in the same
    /// change.
    pub fn admits(&self, node: NodeId, state: &Self) -> bool {
        self.key_required_of(node) == state.current
            || (self.is_changing && state.is_changing && self.last_change == state.last_change)
    }

    /// Returns a value that is greater for a host whose key is more likely the cluster's.
    fn rank(&self) -> (bool, u64) {
        (self.is_quorate(), self.last_change.number)
    }
}

/// The nodes of corosync.conf, divided by whether their pcsd responds.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    pub hosts: BTreeMap<NodeId, HostState>,
    pub absent: BTreeSet<NodeId>,
}

/// The reason why a change may not begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// This absent node may be running.
    MayRun(NodeId),
    /// The hosts are neither a majority nor a half with quorum, so the absent nodes could form the
    /// cluster.
    TooFewHosts,
    /// An absent node would serve by itself after a boot with the old key.
    ServesAlone,
    /// This host has a more recent key than the one that is to be distributed.
    NewerKeyOn(NodeId),
}

/// The step that the hosts have yet to confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Accept,
    /// Repeats the first step, which a host refuses if a node that was left out has joined meanwhile.
    /// A host whose cluster is stopped could not notice that when it switches.
    Check,
    Switch,
    Finish,
}

impl Phase {
    /// Returns the time to wait before the first request of this phase.
    pub fn delay_ms(self) -> u64 {
        match self {
            Self::Accept | Self::Check | Self::Switch => 0,
            Self::Finish => DRAIN_MS,
        }
    }
}

/// A change in progress. The caller sends [`Self::step`] to the pending hosts, and abandons the change
/// if one of them fails.
#[derive(Clone, Debug)]
pub struct Change {
    id: ChangeId,
    key: Key,
    hosts: BTreeSet<NodeId>,
    left_out: BTreeSet<NodeId>,
    phase: Phase,
    last_phase: Phase,
    pending: BTreeSet<NodeId>,
}

impl Change {
    /// Begins a change to `key`. `nonce` is a random number.
    ///
    /// # Errors
    /// Returns a refusal if the absent nodes cannot be left with their key.
    pub fn begin(survey: &Survey, key: Key, nonce: u64) -> Result<Self, Refusal> {
        check_absent(survey, key.fingerprint())?;
        Ok(Self { left_out: survey.absent.clone(), ..Self::new(survey, key, nonce, Phase::Finish) })
    }

    fn new(survey: &Survey, key: Key, nonce: u64, last_phase: Phase) -> Self {
        let last = survey.hosts.values().map(|host| host.last_change.number).max();
        let id = ChangeId { number: last.unwrap_or(0).saturating_add(1), nonce };
        let hosts: BTreeSet<NodeId> = survey.hosts.keys().copied().collect();
        let (pending, left_out) = (hosts.clone(), BTreeSet::new());
        Self { id, key, hosts, left_out, phase: Phase::Accept, last_phase, pending }
    }

    /// Begins a change to the newest key of the host `source`, which has `keys`.
    ///
    /// If the absent nodes cannot be left with their key, the hosts only [reunite](Self::reunite).
    ///
    /// # Errors
    /// Like [`Self::begin`]. Also refuses if it is `source` that has missed a change.
    pub fn sync(survey: &Survey, source: NodeId, keys: &Keys, nonce: u64) -> Result<Self, Refusal> {
        let lacks = |wanted| keys.accepted().all(|key| key.fingerprint() != wanted);
        check_rank(survey, source, |host| {
            lacks(host.current) || lacks(host.key_required_of(source))
        })?;
        match Self::begin(survey, keys.newest().clone(), nonce) {
            Err(refusal @ (Refusal::TooFewHosts | Refusal::ServesAlone)) => {
                Self::reunite(survey, source, keys, nonce)?.ok_or(refusal)
            }
            begun => begun,
        }
    }

    /// Begins a change that lets the hosts hear each other, or returns `None` if they already do.
    ///
    /// It uses a key with which a host already sends, drops no key, and leaves no further node out.
    /// So it needs no majority, and the hosts that remain after a disaster can always take it.
    fn reunite(
        survey: &Survey,
        source: NodeId,
        keys: &Keys,
        nonce: u64,
    ) -> Result<Option<Self>, Refusal> {
        let hosts = || survey.hosts.values();
        let is_in_use = hosts().any(|host| host.current == keys.newest().fingerprint());
        let key = if is_in_use { keys.newest() } else { &keys.current };
        let wanted = key.fingerprint();
        let admits_all = |host: &HostState| {
            host.current == wanted
                && survey.hosts.keys().all(|node| host.key_required_of(*node) == wanted)
        };
        if hosts().all(admits_all) {
            return Ok(None);
        }
        check_rank(survey, source, |host| host.current != wanted)?;
        let left_out = hosts().flat_map(|host| &host.left_out & &survey.absent).collect();
        Ok(Some(Self { left_out, ..Self::new(survey, key.clone(), nonce, Phase::Switch) }))
    }

    /// Returns `true` if the change ends before the hosts drop their other keys.
    pub fn keeps_old_keys(&self) -> bool {
        self.last_phase != Phase::Finish
    }

    /// Returns `true` if this change distributes an earlier key than the last one in `survey`.
    pub fn abandons_key(&self, survey: &Survey) -> bool {
        let has_key = |host: &&HostState| host.newest == Some(self.key.fingerprint());
        let (keeping, others): (Vec<_>, Vec<_>) = survey.hosts.values().partition(has_key);
        let last = |hosts: Vec<&HostState>| {
            hosts.into_iter().map(|host| (host.last_change, host.is_changing)).max()
        };
        last(others) > last(keeping)
    }

    /// Returns the current phase, or `None` if the change is complete.
    pub fn phase(&self) -> Option<Phase> {
        (!self.pending.is_empty()).then_some(self.phase)
    }

    /// Returns the hosts that have not confirmed the current step.
    pub fn pending(&self) -> &BTreeSet<NodeId> {
        &self.pending
    }

    /// Returns the request of the current phase.
    pub fn step(&self) -> Step {
        let id = self.id;
        match self.phase {
            Phase::Accept | Phase::Check => {
                Step::Accept { id, key: self.key.clone(), left_out: self.left_out.clone() }
            }
            Phase::Switch => Step::Switch { id, hosts: self.hosts.clone() },
            Phase::Finish => Step::Finish { id, hosts: self.hosts.clone() },
        }
    }

    /// Records that the files and the daemon of `host` have taken the current step.
    pub fn confirm(&mut self, host: NodeId) {
        self.pending.remove(&host);
        if !self.pending.is_empty() || self.phase == self.last_phase {
            return;
        }
        self.phase = match self.phase {
            Phase::Accept if !self.left_out.is_empty() => Phase::Check,
            Phase::Accept | Phase::Check => Phase::Switch,
            Phase::Switch | Phase::Finish => Phase::Finish,
        };
        self.pending.clone_from(&self.hosts);
    }
}

/// Checks that no host ranks above `source` and `differs` from it.
fn check_rank(
    survey: &Survey,
    source: NodeId,
    differs: impl Fn(&HostState) -> bool,
) -> Result<(), Refusal> {
    let own_rank = survey.hosts.get(&source).map(HostState::rank);
    let is_ahead = |host: &HostState| Some(host.rank()) > own_rank && differs(host);
    let ahead = survey.hosts.iter().filter(|(_, host)| is_ahead(host));
    match ahead.rev().max_by_key(|(_, host)| host.rank()) {
        Some((node, _)) => Err(Refusal::NewerKeyOn(*node)),
        None => Ok(()),
    }
}

/// Checks that the absent nodes are off, and can do no harm when they boot without the new `key`.
fn check_absent(survey: &Survey, key: Fingerprint) -> Result<(), Refusal> {
    let Survey { hosts, absent } = survey;
    let daemons = || hosts.values().filter_map(|host| host.daemon.as_ref());
    if let Some(node) = daemons().flat_map(|daemon| daemon.may_run.intersection(absent)).min() {
        return Err(Refusal::MayRun(*node));
    }
    // If the key is already established, the absent nodes either have it or were left out before.
    let is_established = hosts.values().any(|host| host.current == key && !host.is_changing);
    if absent.is_empty() || is_established {
        Ok(())
    } else if daemons().any(|daemon| daemon.serves_alone) {
        Err(Refusal::ServesAlone)
    } else if absent.len() >= hosts.len() + usize::from(hosts.values().any(HostState::is_quorate)) {
        Err(Refusal::TooFewHosts)
    } else {
        Ok(())
    }
}
