//! Random requests on one to four nodes, with lost messages, changes, expulsions and kills.
//!
//! Several threads of a holder can have requests open, which may take effect in any order. So the
//! test keeps two bounds for each byte: the lock on which the holder may rely, and the strongest
//! one that it can have. The model of the kernel checks that each answer reaches its own request.

use std::collections::BTreeMap;

use fastrand::Rng;

use super::cluster::Cluster;
use super::kernel::FUSE;
use super::{END, cancel, close, request};
use crate::core::plock::ledger::{EAGAIN, EINTR, ENOENT, ENOLCK};
use crate::core::plock::record::{CANCEL, CLOSED, LOCK, QUERY, Record, UNLOCK};

const SEEDS: u64 = 60;
const BYTES: usize = 3;
const LOCKSPACES: [u32; 2] = [1, 2];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    #[default]
    Free,
    Shared,
    Exclusive,
}

impl Level {
    fn of(request: &Record) -> Self {
        match request.operation {
            UNLOCK => Self::Free,
            _ if request.is_exclusive => Self::Exclusive,
            _ => Self::Shared,
        }
    }

    fn conflicts(self, other: Self) -> bool {
        self.min(other) > Self::Free && self.max(other) == Self::Exclusive
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Bounds {
    lower: [Level; BYTES],
    upper: [Level; BYTES],
}

/// Lockspace, node and owner.
type Holder = (u32, usize, u64);

/// An unanswered request. Its process number is unique.
#[derive(Debug)]
struct Open {
    holder: Holder,
    request: Record,
    /// The weakest and the strongest effect of the holder's concurrent requests.
    concurrent: Bounds,
    was_interrupted: bool,
    may_be_closed: bool,
    may_be_released: bool,
}

fn bytes(request: &Record) -> impl Iterator<Item = usize> + use<> {
    let range = request.first..=request.last;
    (0..BYTES).filter(move |byte| range.contains(&(*byte as u64)))
}

fn changes_locks(request: &Record) -> bool {
    matches!(request.operation, LOCK | UNLOCK)
}

struct Run {
    random: Rng,
    size: usize,
    cluster: Cluster,
    held: BTreeMap<Holder, Bounds>,
    open: Vec<Open>,
    last_pid: u32,
    has_lost_message: bool,
}

impl Run {
    fn step(&mut self) {
        let (node, other) = (self.random.usize(..self.size), self.random.usize(..self.size));
        let id = LOCKSPACES[usize::from(self.random.u8(..5) == 0)];
        FUSE.set((self.random.u8(..60) == 0).then(|| self.random.u32(..7)));
        match self.random.u16(..1_000) {
            0..2 => self.expel(node),
            2..4 => self.leave(node, id),
            4..7 => self.cluster.restart(node),
            7..15 => self.cluster.change(id),
            15..50 => self.has_lost_message |= self.cluster.lose(other, node).is_some(),
            50..60 => self.cluster.join_all(node),
            60..80 => self.interrupt(),
            80..240 => self.submit_random(node, id),
            240..440 => self.cluster.read(node),
            440..640 => (0..self.size).for_each(|node| self.advance_sometimes(node)),
            640..800 => self.cluster.flush(node),
            _ => (0..self.size).for_each(|from| self.cluster.deliver(from, node)),
        }
        FUSE.set(None);
        self.collect_answers();
    }

    fn advance_sometimes(&mut self, node: usize) {
        for id in LOCKSPACES {
            if self.random.bool() {
                self.cluster.advance(node, id);
            }
        }
    }

    fn submit_random(&mut self, node: usize, lockspace: u32) {
        let first = self.random.u64(..BYTES as u64);
        let last = self.random.u64(first..BYTES as u64);
        let lock = request(LOCK, self.random.u64(..2), first, last);
        let lock = Record { lockspace, is_exclusive: self.random.bool(), ..lock };
        let request = match self.random.u8(..16) {
            0 => close(lock),
            1 => Record { operation: QUERY, ..lock },
            2..6 => Record { operation: UNLOCK, ..lock },
            6..10 => Record { waits: true, ..lock },
            _ => lock,
        };
        self.submit(node, request);
    }

    fn submit(&mut self, node: usize, mut request: Record) {
        if request.operation != CANCEL {
            self.last_pid += 1;
            request.pid = self.last_pid;
        }
        self.cluster.kernel(node).submit(request);
        let holder = (request.lockspace, node, request.owner);
        let is_close = request.flags == CLOSED;
        let limit = |bounds: &mut Bounds, by: &Record| {
            for byte in bytes(by).filter(|_| changes_locks(by)) {
                bounds.lower[byte] = bounds.lower[byte].min(Level::of(by));
            }
        };
        let mut concurrent = Bounds { lower: [Level::Exclusive; BYTES], ..Bounds::default() };
        for open in self.open.iter_mut().filter(|open| open.holder == holder) {
            limit(&mut open.concurrent, &request);
            limit(&mut concurrent, &open.request);
            open.may_be_closed |= is_close;
        }
        let held = self.held.entry(holder).or_default();
        limit(held, &request);
        if is_close {
            return *held = Bounds::default();
        }
        self.open.push(Open {
            holder,
            request,
            concurrent,
            was_interrupted: false,
            may_be_closed: false,
            may_be_released: !self.cluster.is_member(node, request.lockspace),
        });
    }

    /// Interrupts a waiting process. The nodes with odd numbers behave like Linux 6.1.
    fn interrupt(&mut self) {
        let waits = |at: &usize| self.open[*at].request.waits && !self.open[*at].was_interrupted;
        let waiting: Vec<usize> = (0..self.open.len()).filter(waits).collect();
        let Some(at) = self.random.choice(waiting) else {
            return;
        };
        let Open { holder: (_, node, _), request, .. } = self.open[at];
        if node % 2 == 1 {
            self.open.remove(at);
            self.cluster.kernel(node).abandon(request);
            self.submit(node, close(request));
        } else {
            self.open[at].was_interrupted = true;
            self.submit(node, cancel(request));
        }
    }

    fn expel(&mut self, node: usize) {
        self.held.retain(|holder, _| holder.1 != node);
        self.open.retain(|open| open.holder.1 != node);
        self.cluster.expel(node);
    }

    fn leave(&mut self, node: usize, id: u32) {
        let is_affected = |holder: &Holder| (holder.0, holder.1) == (id, node);
        self.held.retain(|holder, _| !is_affected(holder));
        for open in self.open.iter_mut().filter(|open| is_affected(&open.holder)) {
            (open.may_be_released, open.concurrent.lower) = (true, Default::default());
        }
        self.cluster.leave(node, id);
    }

    fn collect_answers(&mut self) {
        for node in 0..self.size {
            let answers = self.cluster.kernel(node).take_answers();
            for (request, answer) in answers {
                self.answered(&request, answer.result);
                self.check_exclusion();
            }
        }
    }

    fn check_exclusion(&self) {
        for (holder, held) in &self.held {
            for (byte, own) in held.lower.iter().enumerate() {
                let other = self.others(*holder, byte, |other| other.lower);
                assert!(!own.conflicts(other), "conflicting locks: {:?}", self.held);
            }
        }
    }

    fn answered(&mut self, request: &Record, result: i32) {
        let open = self.open.iter().position(|open| open.request == *request);
        let open = self.open.remove(open.unwrap());
        let is_allowed = match -result {
            0 => true,
            -1 => request.operation == QUERY,
            EAGAIN => request.operation == LOCK && !request.waits,
            EINTR => request.operation == LOCK && open.may_be_closed,
            ENOENT => request.operation == CANCEL,
            ENOLCK => open.may_be_released,
            _ => false,
        };
        assert!(is_allowed, "{open:?} has the result {result}");
        if result == 0 && request.operation == CANCEL {
            self.open.retain(|target| cancel(target.request) != *request);
        }
        if result != 0 || !changes_locks(request) {
            return;
        }
        let (level, held) = (Level::of(request), self.held.entry(open.holder).or_default());
        for byte in bytes(request) {
            held.lower[byte] = held.lower[byte].max(level.min(open.concurrent.lower[byte]));
            held.upper[byte] = level.max(open.concurrent.upper[byte]);
            for other in self.open.iter_mut().filter(|other| other.holder == open.holder) {
                other.concurrent.upper[byte] = other.concurrent.upper[byte].max(level);
            }
        }
    }

    /// Returns the strongest bound that any other holder in the lockspace has on a byte.
    fn others(&self, holder: Holder, byte: usize, bound: fn(&Bounds) -> [Level; BYTES]) -> Level {
        let others = self.held.iter().filter(|(one, _)| one.0 == holder.0 && **one != holder);
        others.map(|(_, held)| bound(held)[byte]).max().unwrap_or_default()
    }

    /// Ends all faults, and checks that only blocked requests are open and that the master's table
    /// lies within the bounds.
    fn settle(&mut self) {
        // The node daemons report a broken link, which the loss of a last message is.
        if std::mem::take(&mut self.has_lost_message) {
            self.cluster.change_all();
        }
        (0..self.size).for_each(|node| self.cluster.join_all(node));
        self.cluster.settle();
        self.collect_answers();
        for open in &self.open {
            let level = Level::of(&open.request);
            let is_blocked = bytes(&open.request)
                .any(|byte| level.conflicts(self.others(open.holder, byte, |held| held.upper)));
            assert!(open.request.waits && is_blocked && !open.was_interrupted, "{open:?} hangs");
        }
        for (id, byte) in LOCKSPACES.iter().flat_map(|id| (0..BYTES).map(move |byte| (*id, byte))) {
            let (node, owner) = (self.random.usize(..self.size), 9);
            let query = request(QUERY, owner, byte as u64, byte as u64);
            self.cluster.kernel(node).submit(Record { lockspace: id, is_exclusive: true, ..query });
            self.cluster.settle();
            let answer = self.cluster.kernel(node).take_answers()[0].1;
            let found = if answer.result == 1 { Level::of(&answer) } else { Level::Free };
            let bound = |bound| self.others((id, node, owner), byte, bound);
            assert!(found >= bound(|held| held.lower), "lost lock on {byte}: {:?}", self.held);
            assert!(found <= bound(|held| held.upper), "phantom lock: {answer:?}");
        }
    }

    /// Unlocks everything until all waiting requests have been granted.
    fn finish(&mut self) {
        for _ in 0..=self.open.len() {
            let is_last = self.open.is_empty();
            for (lockspace, node, owner) in self.held.keys().copied().collect::<Vec<_>>() {
                self.submit(node, Record { lockspace, ..request(UNLOCK, owner, 0, END) });
            }
            self.cluster.settle();
            self.collect_answers();
            if is_last {
                break;
            }
        }
        assert!(self.open.is_empty(), "{:?}", self.open);
        (0..self.size).for_each(|node| assert_eq!(self.cluster.dump(node), []));
        self.settle();
    }
}

#[test]
fn locks_stay_exclusive_and_all_requests_are_answered_despite_faults() {
    let mut kills = 0;
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut random = Rng::with_seed(seed);
        let size = random.usize(1..=4);
        let cluster = Cluster::new(size, &LOCKSPACES, random.usize(..4_000));
        let (held, open) = Default::default();
        let mut run =
            Run { random, size, cluster, held, open, last_pid: 0, has_lost_message: false };
        for _ in 0..4 {
            (0..400).for_each(|_| run.step());
            run.settle();
        }
        run.finish();
        kills += run.cluster.kills;
    }
    assert!(kills > 50, "only {kills} kills");
}
