//! Tracks the pauses of lockspaces, and decides which of them are worth an event.

use std::collections::BTreeMap;

use crmd::core::Now;
use model::journal::{LockspaceChange, LockspaceEvent};
use model::{Monotonic, NodeId, NodeName};
use status::lockspaces::{Lockspace, LockspaceState, MemberState};

/// The time after which a change of the members counts as stalled, in milliseconds.
const STALL_MS: u64 = 5_000;

/// The time after which a pause without quorum is recorded, in milliseconds. Each node daemon
/// starts without quorum.
const NO_QUORUM_MS: u64 = 2_000;

/// The time for which the end of a pause waits for other lockspaces to resume, so that one event
/// names them all, in milliseconds.
const GATHER_MS: u64 = 1_000;

/// The intervals at which the lockspaces are examined during a pause and otherwise, in
/// milliseconds.
const PAUSED_INTERVAL_MS: u64 = 50;
const RUNNING_INTERVAL_MS: u64 = 500;

/// The pause of one lockspace.
#[derive(Debug)]
struct Pause {
    since: Now,
    /// The state, in which a stall counts as a change, and the lockspace's last change.
    phase: (LockspaceState, u64),
    phase_since: Monotonic,
    /// The causes that have been recorded, each with the node that it is about.
    causes: Vec<(LockspaceChange, Option<NodeName>)>,
    /// The node that has recorded the last cause.
    recorder: Option<NodeId>,
}

/// A recorded pause whose end is not recorded yet.
#[derive(Debug)]
struct Ended {
    lockspace: String,
    at: Monotonic,
    length_ms: u64,
    recorder: NodeId,
}

/// The pauses that one node has observed.
///
/// All members observe the same pauses, and only one of them records each.
#[derive(Debug, Default)]
pub(super) struct LockspacePauses {
    pauses: BTreeMap<String, Pause>,
    ended: Vec<Ended>,
    /// The numbers of the view and of the table's change at the last examination.
    examined: (u64, u64),
    next_at: Monotonic,
}

impl LockspacePauses {
    /// Returns `true` if the lockspaces must be examined now.
    pub(super) fn take_due(&mut self, now: Monotonic, numbers: (u64, u64)) -> bool {
        let is_due =
            std::mem::replace(&mut self.examined, numbers) != numbers || now >= self.next_at;
        if is_due {
            self.next_at = now + RUNNING_INTERVAL_MS;
        }
        is_due
    }

    pub(super) fn make_due(&mut self) {
        self.next_at = Monotonic::default();
    }

    pub(super) fn since(&self, lockspace: &str) -> Option<Now> {
        self.pauses.get(lockspace).map(|pause| pause.since)
    }

    /// Returns `true` if the lockspace has been trying to start `change` for too long.
    pub(super) fn is_stalled(&self, now: Monotonic, lockspace: &str, change: u64) -> bool {
        self.pauses.get(lockspace).is_some_and(|pause| {
            pause.phase == (LockspaceState::Changing, change)
                && now.since(pause.phase_since) >= STALL_MS
        })
    }

    /// Takes in the current lockspaces, each with its last change. Returns the new events, each
    /// with the node that should record it. `recorder` is the node that records new pauses. A pause
    /// that follows a hang counts from the time that `hang_start` returns for the lockspace.
    pub(super) fn update(
        &mut self,
        now: Now,
        lockspaces: &[(Lockspace, u64)],
        recorder: NodeId,
        hang_start: impl Fn(&str) -> Option<Now>,
    ) -> Vec<(NodeId, LockspaceEvent)> {
        let mut before = std::mem::take(&mut self.pauses);
        let mut events: Vec<(NodeId, LockspaceEvent)> = Vec::new();
        for (lockspace, change) in lockspaces {
            let (name, known) = (&lockspace.name, before.remove(&lockspace.name));
            let phase = match lockspace.state {
                LockspaceState::Running | LockspaceState::LinkDown => {
                    self.ended.extend(known.and_then(|pause| pause.end(now.monotonic, name)));
                    continue;
                }
                LockspaceState::Expelled | LockspaceState::Unknown => continue,
                LockspaceState::Changing | LockspaceState::Stalled => {
                    (LockspaceState::Changing, *change)
                }
                LockspaceState::AwaitsFencing | LockspaceState::NoQuorum => {
                    (lockspace.state, *change)
                }
            };
            let mut pause = known.unwrap_or_else(|| Pause::new(now, hang_start(name), phase));
            if std::mem::replace(&mut pause.phase, phase) != phase {
                pause.phase_since = now.monotonic;
            }
            if let Some((change, nodes)) = pause.take_new_cause(now.monotonic, lockspace) {
                pause.recorder = Some(recorder);
                match events.iter_mut().find(|(_, one)| one.change == change && one.nodes == nodes)
                {
                    Some((_, event)) => event.lockspaces.push(name.clone()),
                    None => {
                        events.push((
                            recorder,
                            LockspaceEvent::new(change, vec![name.clone()], nodes),
                        ));
                    }
                }
            }
            self.pauses.insert(name.clone(), pause);
        }
        let resumed = self.take_resumed(now.monotonic, !events.is_empty());
        if !self.pauses.is_empty() || !self.ended.is_empty() {
            self.next_at = now.monotonic + PAUSED_INTERVAL_MS;
        }
        resumed.into_iter().chain(events).collect()
    }

    fn take_resumed(&mut self, now: Monotonic, at_once: bool) -> Option<(NodeId, LockspaceEvent)> {
        let Ended { at, recorder, .. } = *self.ended.first()?;
        let awaits_others = self.pauses.values().any(|pause| pause.recorder.is_some());
        if awaits_others && !at_once && now.since(at) < GATHER_MS {
            return None;
        }
        let pause_ms = self.ended.iter().map(|ended| ended.length_ms).max();
        let mut names: Vec<String> = self.ended.drain(..).map(|ended| ended.lockspace).collect();
        names.sort();
        let event = LockspaceEvent::new(LockspaceChange::Resumed, names, Vec::new());
        Some((recorder, LockspaceEvent { pause_ms, ..event }))
    }
}

impl Pause {
    fn new(now: Now, hang_start: Option<Now>, phase: (LockspaceState, u64)) -> Self {
        let since = hang_start.unwrap_or(now);
        Self { since, phase, phase_since: now.monotonic, causes: Vec::new(), recorder: None }
    }

    /// Returns `None` if the pause was never recorded.
    fn end(self, at: Monotonic, lockspace: &str) -> Option<Ended> {
        let length_ms = at.since(self.since.monotonic);
        Some(Ended { lockspace: lockspace.to_owned(), at, length_ms, recorder: self.recorder? })
    }

    /// Returns the current cause with its nodes, unless it has been returned for all of them.
    fn take_new_cause(
        &mut self,
        now: Monotonic,
        lockspace: &Lockspace,
    ) -> Option<(LockspaceChange, Vec<NodeName>)> {
        let waiting = lockspace.nodes(|state| state != MemberState::Lost);
        let (change, nodes) = match lockspace.state {
            _ if waiting.is_empty() => return None,
            LockspaceState::AwaitsFencing => {
                let lost = lockspace.awaited.iter().map(|awaited| awaited.node.as_str());
                (LockspaceChange::Paused, lost.collect())
            }
            LockspaceState::NoQuorum if now.since(self.phase_since) >= NO_QUORUM_MS => {
                (LockspaceChange::NoQuorum, waiting)
            }
            LockspaceState::Stalled => (LockspaceChange::Stalled, lockspace.unresponsive_nodes()),
            LockspaceState::NoQuorum
            | LockspaceState::Running
            | LockspaceState::Changing
            | LockspaceState::LinkDown
            | LockspaceState::Expelled
            | LockspaceState::Unknown => return None,
        };
        let nodes: Vec<NodeName> = nodes.into_iter().map(NodeName::from).collect();
        let subjects = nodes.iter().cloned().map(Some).chain(nodes.is_empty().then_some(None));
        let mut new: Vec<_> = subjects.map(|node| (change, node)).collect();
        new.retain(|cause| !self.causes.contains(cause));
        let is_new = !new.is_empty();
        self.causes.extend(new);
        is_new.then_some((change, nodes))
    }
}
