//! A model of voters, node records and fencing proofs that calls the shipped rules.
//!
//! It has no time and no messages: a partition replicates its log, joins another one or fences a node
//! in one step. For a pair the search is complete. For three nodes the number of faults is limited.

use std::collections::BTreeSet;

use membership::core::log_claim::{LogClaim, Share};
use membership::core::rules::{
    Continuity, Evidence, Fate, PROMOTION_STEP, Recorded, Survivor, promoted_generation,
};
use model::{NodeId, Safeguard};
use stateright::{Model, Property};

pub const RUNS_ONCE: &str = "the resource runs on at most one node";
pub const KEEPS_CHANGES: &str = "only a promotion gives changes up";

/// The kind of cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Two nodes, which may also start alone as with `wait_for_all=0`.
    Pair,
    PairIgnoringQuorum,
    PairWithStorageFencing,
    /// Three nodes, with at most this many faults and orderly stops.
    Three(u8),
}

impl Kind {
    pub const PAIRS: [Self; 3] =
        [Self::Pair, Self::PairIgnoringQuorum, Self::PairWithStorageFencing];
}

/// A cluster with one resource.
#[derive(Clone, Copy, Debug)]
pub struct Voters {
    pub kind: Kind,
    pub without: Option<Safeguard>,
}

/// A set of nodes, with a bit for each.
type Set = u8;

fn each(set: Set) -> impl Iterator<Item = usize> {
    (0..3).filter(move |node| has(set, *node))
}

fn has(set: Set, node: usize) -> bool {
    set & (1 << node) != 0
}

fn ids(set: Set) -> BTreeSet<NodeId> {
    (0..3).filter(|node| set & (1 << node) != 0).map(NodeId).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Log {
    voters: Set,
    records: [Recorded; 3],
    /// The nodes whose record is about their current boot.
    boots: Set,
    doubted: Set,
    /// The last promotion and the last write. Only their order among the copies matters.
    position: (u64, u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Storage {
    Connected,
    CutOff,
    /// An unfencing is under way, and will undo any fencing until then.
    Unfencing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Node {
    /// The members. It is empty while the daemon does not run.
    view: Set,
    log: Log,
    met: Set,
    proofs: Set,
    runs: bool,
    storage: Storage,
    /// `true` if an operator has lowered the expected votes.
    is_recovered: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    nodes: Vec<Node>,
    faults_left: Option<u8>,
}

/// A step of one node or its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    LosePower,
    StartDaemon,
    CrashDaemon,
    LoseNetwork,
    Join(usize),
    /// Leaves in order. A failed handover or an unsynced commit keeps the node among the voters.
    Leave {
        stays_voter: bool,
    },
    Fence(usize),
    BeginUnfencing,
    EndUnfencing,
    /// The DC writes its doubts, its proofs and its members to the log.
    Record,
    Continue,
    Promote,
    /// The operator's command: fences all absent nodes, and promotes the log.
    Recover,
    StartResource,
}

impl State {
    fn absent(&self, me: usize) -> Set {
        ((1 << self.nodes.len()) - 1) & !self.nodes[me].view
    }

    fn share(&self, me: usize) -> Share {
        let Node { view, log, met, .. } = self.nodes[me];
        let claim = LogClaim { voters: ids(log.voters), met: ids(met), ..LogClaim::default() };
        claim.judge(&Vec::from_iter(ids(view))).share
    }

    fn has_dc(&self, me: usize) -> bool {
        let node = &self.nodes[me];
        let has_votes = self.absent(me).count_ones() <= 1 || node.is_recovered;
        has_votes && self.share(me) == Share::Majority
    }

    fn is_doubted(&self, me: usize, other: usize, without_log: bool) -> bool {
        let Node { view, log, .. } = self.nodes[me];
        let continuity = |member: usize| match log.records[member] {
            Recorded::MayRun if has(log.boots, member) => Continuity::Active,
            Recorded::MayRun | Recorded::Empty | Recorded::Left => Continuity::Interrupted,
        };
        has(log.doubted, other)
            || !each(view).any(|one| continuity(one).trusts_records(without_log))
    }

    fn fate(&self, me: usize, other: usize, without_log: bool) -> Fate {
        let Node { log, proofs, .. } = self.nodes[me];
        let is_doubted = self.is_doubted(me, other, without_log);
        Evidence {
            has_proof: has(proofs, other),
            is_arbitrator: false,
            recorded: log.records[other],
            is_doubted,
        }
        .fate()
    }

    fn write(&mut self, me: usize, change: impl FnOnce(&mut Log)) {
        let Node { view, mut log, .. } = self.nodes[me];
        log.position.1 = self.nodes.len() as u64;
        change(&mut log);
        each(view).for_each(|member| self.nodes[member].log = log);
    }

    fn isolate(&mut self, me: usize) {
        self.nodes.iter_mut().for_each(|node| node.view &= !(1 << me));
        self.nodes[me].view = 1 << me;
    }

    fn end_daemon(&mut self, me: usize) {
        self.isolate(me);
        self.nodes[me] =
            Node { view: 0, met: 0, proofs: 0, runs: false, is_recovered: false, ..self.nodes[me] };
    }

    fn power_off(&mut self, me: usize) {
        self.end_daemon(me);
        self.nodes[me].storage = Storage::Connected;
        self.nodes.iter_mut().for_each(|node| node.log.boots &= !(1 << me));
    }

    fn join(&mut self, me: usize, other: usize) {
        let view = self.nodes[me].view | self.nodes[other].view;
        let mut log =
            std::cmp::max_by_key(self.nodes[me].log, self.nodes[other].log, |log| log.position);
        for member in each(view) {
            if log.records[member] == Recorded::Left {
                log.records[member] = Recorded::Empty;
            }
        }
        for member in each(view) {
            let node = &mut self.nodes[member];
            let voids =
                node.storage == Storage::Unfencing && Safeguard::UnfencingVoidsLicence.is_enabled();
            let kept = if node.log.position.0 == log.position.0 { node.met } else { 0 };
            let met = if voids { 0 } else { kept | view };
            *node =
                Node { view, log, met, proofs: node.proofs & !view, is_recovered: false, ..*node };
        }
    }

    fn record(&mut self, me: usize) {
        let Node { view, proofs, .. } = self.nodes[me];
        let doubted =
            each(self.absent(me) & !proofs).filter(|one| self.is_doubted(me, *one, false));
        let doubted = doubted.map(|node| 1 << node).sum();
        self.write(me, |log| {
            each(proofs).for_each(|node| log.records[node] = Recorded::Empty);
            each(view).for_each(|node| log.records[node] = Recorded::MayRun);
            *log = Log { voters: log.voters | view, boots: log.boots | view, doubted, ..*log };
        });
    }

    /// Numbers the promotions and the writes from 0, which makes the states finite.
    fn renumber(&mut self) {
        let (promotions, writes): (BTreeSet<u64>, BTreeSet<u64>) =
            self.nodes.iter().map(|node| node.log.position).unzip();
        for Node { log: Log { position, .. }, .. } in &mut self.nodes {
            let place = |all: &BTreeSet<u64>, one| all.range(..one).count() as u64;
            *position = (place(&promotions, position.0), place(&writes, position.1));
        }
    }
}

impl Voters {
    fn starts_without_log(self, state: &State, me: usize) -> bool {
        self.kind == Kind::PairIgnoringQuorum && !state.has_dc(me) && state.nodes[me].met == 0
    }

    fn allows(self, state: &State, me: usize, step: Step) -> bool {
        let node = state.nodes[me];
        let (absent, has_storage) = (state.absent(me), node.storage == Storage::Connected);
        let is_survivor = state.share(me) == Share::Half && absent.count_ones() == 1;
        let is_active = node.log.records[me] == Recorded::MayRun && has(node.log.boots, me);
        match step {
            Step::LosePower => true,
            Step::EndUnfencing => node.storage == Storage::Unfencing,
            Step::StartDaemon => node.view == 0,
            _ if node.view == 0 => false,
            Step::CrashDaemon | Step::LoseNetwork => true,
            Step::Join(other) => has(absent, other) && state.nodes[other].view != 0,
            Step::Leave { .. } => state.has_dc(me) && is_active && has_storage,
            Step::Fence(other) => {
                has(absent, other)
                    && has_storage
                    && (state.nodes.len() == 2
                        || (absent.count_ones() == 1 && (is_survivor || state.has_dc(me))))
            }
            Step::BeginUnfencing => {
                node.storage == Storage::CutOff
                    && absent == 0
                    && is_active
                    && node.log.voters == node.view
            }
            Step::Record => state.has_dc(me),
            Step::Continue => {
                let survivor =
                    Survivor { is_cut_off: false, is_leaving: false, is_arbitrator: false };
                let missing = each(absent & node.log.voters);
                is_survivor && survivor.is_licensed(missing.map(|one| state.fate(me, one, false)))
            }
            Step::Promote => self.kind == Kind::Pair && !state.has_dc(me) && node.proofs == absent,
            // No device can keep out a node whose unfencing is under way, so the operator waits for it.
            Step::Recover => {
                has_storage
                    && !state.has_dc(me)
                    && each(absent).all(|other| state.nodes[other].storage != Storage::Unfencing)
            }
            Step::StartResource => {
                let without_log = self.starts_without_log(state, me);
                has_storage
                    && (without_log || (state.has_dc(me) && is_active))
                    && each(node.view).all(|member| !state.nodes[member].runs)
                    && each(absent).all(|other| state.fate(me, other, without_log) != Fate::Unknown)
            }
        }
    }

    fn apply(self, state: &mut State, me: usize, step: Step) {
        let view = state.nodes[me].view;
        match step {
            Step::LosePower => state.power_off(me),
            Step::StartDaemon | Step::LoseNetwork => state.isolate(me),
            Step::CrashDaemon => {
                (state.nodes[me].proofs, state.nodes[me].is_recovered) = (0, false)
            }
            Step::Join(other) => state.join(me, other),
            Step::Leave { stays_voter } => {
                state.write(me, |log| {
                    log.records[me] = Recorded::Left;
                    if !stays_voter && (log.voters & view).count_ones() == 2 {
                        log.voters &= !(1 << me);
                    }
                });
                state.end_daemon(me);
            }
            Step::Fence(other) => {
                match state.nodes[other].storage {
                    // The operator confirms a stopped node, whose boot then goes on.
                    _ if state.nodes[other].view == 0 && self.kind == Kind::Pair => {}
                    _ if self.kind != Kind::PairWithStorageFencing => state.power_off(other),
                    Storage::Connected | Storage::CutOff => {
                        state.nodes[other].storage = Storage::CutOff
                    }
                    Storage::Unfencing => {}
                }
                state.nodes[other].runs = false;
                each(view).for_each(|member| state.nodes[member].proofs |= 1 << other);
            }
            Step::BeginUnfencing => {
                state.nodes[me].storage = Storage::Unfencing;
                state.join(me, me);
            }
            Step::EndUnfencing => state.nodes[me].storage = Storage::Connected,
            Step::Record => state.record(me),
            // Not a write, so that an outdated log stays recognisable.
            Step::Continue => each(view).for_each(|member| state.nodes[member].log.voters &= view),
            Step::Promote => {
                let now = (2 * PROMOTION_STEP).cast_signed();
                state.write(me, |log| {
                    (log.voters, log.position.0) =
                        (1 << me, promoted_generation(log.position.0, now))
                });
                each(view).for_each(|member| state.nodes[member].met = view);
            }
            Step::Recover => {
                each(state.absent(me)).for_each(|other| self.apply(state, me, Step::Fence(other)));
                self.apply(state, me, Step::Promote);
                state.nodes[me].is_recovered = state.nodes.len() == 3 && view == 1 << me;
            }
            Step::StartResource => state.nodes[me].runs = true,
        }
        state.renumber();
    }

    /// Returns `true` if at most one command brings the resource back in the partition of `me`.
    fn has_way_back(self, mut state: State, me: usize) -> bool {
        for node in state.nodes.iter_mut().filter(|node| node.storage == Storage::Unfencing) {
            node.storage = Storage::Connected;
        }
        let fencings = (0..state.nodes.len()).map(Step::Fence);
        for step in [Step::StartDaemon, Step::Recover]
            .into_iter()
            .chain(fencings)
            .chain([Step::Record, Step::StartResource])
        {
            if self.allows(&state, me, step) {
                self.apply(&mut state, me, step);
            }
        }
        each(state.nodes[me].view).any(|member| state.nodes[member].runs)
    }
}

impl Model for Voters {
    type State = State;
    type Action = (usize, Step);

    fn init_states(&self) -> Vec<State> {
        let (nodes, faults_left) =
            if let Kind::Three(faults) = self.kind { (3, Some(faults)) } else { (2, None) };
        let all = (1 << nodes) - 1;
        let log = Log {
            voters: all,
            records: [Recorded::MayRun; 3],
            boots: all,
            doubted: 0,
            position: (0, 0),
        };
        let node = Node {
            view: all,
            log,
            met: all,
            proofs: 0,
            runs: false,
            storage: Storage::Connected,
            is_recovered: false,
        };
        vec![State { nodes: vec![node; nodes], faults_left }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        Safeguard::disable_only(self.without);
        let nodes = 0..state.nodes.len();
        let mut steps = vec![
            Step::LosePower,
            Step::StartDaemon,
            Step::CrashDaemon,
            Step::LoseNetwork,
            Step::Leave { stays_voter: false },
            Step::Leave { stays_voter: true },
            Step::BeginUnfencing,
            Step::EndUnfencing,
            Step::Record,
            Step::Continue,
            Step::Promote,
            Step::Recover,
            Step::StartResource,
        ];
        steps.extend(nodes.clone().flat_map(|other| [Step::Join(other), Step::Fence(other)]));
        for me in nodes {
            actions.extend(
                steps.iter().filter(|step| self.allows(state, me, **step)).map(|step| (me, *step)),
            );
        }
    }

    fn next_state(&self, state: &State, (me, step): Self::Action) -> Option<State> {
        Safeguard::disable_only(self.without);
        let mut next = state.clone();
        let is_fault = matches!(
            step,
            Step::LosePower | Step::CrashDaemon | Step::LoseNetwork | Step::Leave { .. }
        );
        if let Some(left) = next.faults_left.as_mut().filter(|_| is_fault) {
            *left = left.checked_sub(1)?;
        }
        self.apply(&mut next, me, step);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(RUNS_ONCE, |_, state: &State| {
                state.nodes.iter().filter(|node| node.runs).count() <= 1
            }),
            Property::always(KEEPS_CHANGES, |_, state: &State| {
                let newest =
                    state.nodes.iter().map(|node| node.log.position).max().unwrap_or_default();
                let mut dcs = (0..state.nodes.len())
                    .filter(|me| state.has_dc(*me))
                    .map(|me| state.nodes[me].log.position);
                dcs.all(|position| position == newest || position.0 < newest.0)
            }),
            Property::always(
                "every node has a way back to service",
                |model: &Self, state: &State| {
                    let mut nodes = (0..state.nodes.len())
                        .filter(|me| state.nodes[*me].storage == Storage::Connected);
                    nodes.all(|me| model.has_way_back(state.clone(), me))
                },
            ),
        ]
    }
}

#[cfg(test)]
mod tests {
    use stateright::Checker;

    use super::*;

    fn check(kind: Kind, without: Option<Safeguard>) -> impl Checker<Voters> {
        Voters { kind, without }
            .checker()
            .finish_when(stateright::HasDiscoveries::Any)
            .spawn_bfs()
            .join()
    }

    #[test]
    fn a_cluster_is_safe_and_has_a_way_back() {
        for kind in [Kind::Pair, Kind::Three(1)] {
            let checker = check(kind, None);
            println!("{kind:?}: {} states", checker.unique_state_count());
            checker.assert_properties();
        }
    }

    #[test]
    fn the_resource_runs_twice_if_a_proof_outlasts_its_boot() {
        for kind in [Kind::Pair, Kind::PairIgnoringQuorum] {
            check(kind, Some(Safeguard::ProofPerBoot)).assert_any_discovery(RUNS_ONCE);
        }
    }

    #[test]
    fn a_change_is_lost_if_a_node_continues_after_its_own_unfencing() {
        check(Kind::PairWithStorageFencing, Some(Safeguard::UnfencingVoidsLicence))
            .assert_any_discovery(KEEPS_CHANGES);
    }
}
