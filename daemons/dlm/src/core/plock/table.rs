//! The granted byte-range locks of one lockspace.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The bytes from `first` to `last`, both included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "(u64, u64)")]
pub(crate) struct Range {
    pub(crate) first: u64,
    pub(crate) last: u64,
}

impl Range {
    pub(crate) const ALL: Self = Self { first: 0, last: u64::MAX };

    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.first <= other.last && other.first <= self.last
    }

    /// Returns the number of bits in the distance between both ends.
    fn class(self) -> u32 {
        u64::BITS - (self.last - self.first).leading_zeros()
    }
}

impl TryFrom<(u64, u64)> for Range {
    type Error = &'static str;

    fn try_from((first, last): (u64, u64)) -> Result<Self, Self::Error> {
        if first <= last { Ok(Self { first, last }) } else { Err("empty range") }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Mode {
    Shared,
    Exclusive,
}

/// A process or an open file description on some node. Its locks never conflict with each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Holder {
    /// The node's number, or 0 until the master fills it in.
    pub(crate) node: u32,
    pub(crate) owner: u64,
}

impl Holder {
    const MIN: Self = Self { node: 0, owner: 0 };
    const MAX: Self = Self { node: u32::MAX, owner: u64::MAX };
}

/// A granted lock, or the subject of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lock {
    pub(crate) inode: u64,
    pub(crate) holder: Holder,
    pub(crate) pid: u32,
    pub(crate) mode: Mode,
    pub(crate) range: Range,
}

impl Lock {
    fn position(&self) -> Position {
        (self.inode, self.mode, self.range.class(), self.range.first, self.holder)
    }

    fn between(self, first: u64, last: u64) -> Self {
        Self { range: Range { first, last }, ..self }
    }
}

/// Inode, mode, class of the length, first byte and holder.
type Position = (u64, Mode, u32, u64, Holder);

/// A set of locks. Those of one holder are disjoint, and merged where they touch in the same mode.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    /// The locks by inode, holder and first byte.
    by_holder: BTreeMap<(u64, Holder, u64), Lock>,
    /// The same locks. The class bounds the distance at which an overlapping lock can begin.
    by_position: BTreeMap<Position, Lock>,
}

impl Table {
    pub(crate) fn locks(&self) -> impl Iterator<Item = &Lock> {
        self.by_holder.values()
    }

    /// Returns a lock of another holder that conflicts with `wanted`.
    pub(crate) fn conflict(&self, wanted: &Lock) -> Option<Lock> {
        self.overlapping(wanted, Mode::Exclusive).or_else(|| match wanted.mode {
            Mode::Exclusive => self.overlapping(wanted, Mode::Shared),
            Mode::Shared => None,
        })
    }

    fn overlapping(&self, wanted: &Lock, mode: Mode) -> Option<Lock> {
        let start = |class, first| (wanted.inode, mode, class, first, Holder::MIN);
        let end = |class, first| (wanted.inode, mode, class, first, Holder::MAX);
        let mut class = 0;
        loop {
            let mut remaining = self.by_position.range(start(class, 0)..=end(u32::MAX, 0));
            class = remaining.next()?.1.range.class();
            let reach = u64::MAX.checked_shr(u64::BITS - class).unwrap_or(0);
            let earliest = wanted.range.first.saturating_sub(reach);
            let near = start(class, earliest)..=end(class, wanted.range.last);
            let found = self.by_position.range(near).find(|(_, lock)| {
                lock.holder != wanted.holder && lock.range.overlaps(wanted.range)
            });
            if let Some((_, lock)) = found {
                return Some(*lock);
            }
            class += 1;
        }
    }

    /// Adds a lock without looking for conflicts. The holder's exclusive bytes stay exclusive.
    ///
    /// Returns `true` if the lock is shared and covers such bytes, so that it is complete only
    /// after [`downgrade`](Self::downgrade).
    pub(crate) fn acquire(&mut self, lock: &Lock) -> bool {
        let mut stronger = self.take(lock);
        stronger.retain(|old| old.mode > lock.mode);
        self.merge(*lock);
        for old in &stronger {
            self.take(old);
            self.merge(*old);
        }
        !stronger.is_empty()
    }

    /// Makes the holder's locks in the range of `subject` shared.
    pub(crate) fn downgrade(&mut self, subject: &Lock) {
        for old in self.take(subject) {
            self.merge(Lock { mode: Mode::Shared, ..old });
        }
    }

    /// Removes the holder's locks in the range of `subject`.
    pub(crate) fn unlock(&mut self, subject: &Lock) {
        self.take(subject);
    }

    /// Cuts the range of `subject` out of its holder's locks, and returns the removed parts.
    fn take(&mut self, subject: &Lock) -> Vec<Lock> {
        let Range { first, last } = subject.range;
        let mut taken = Vec::new();
        while let Some(old) = self.preceding(subject, last).filter(|old| old.range.last >= first) {
            self.remove(&old);
            if old.range.first < first {
                self.insert(old.between(old.range.first, first - 1));
            }
            if old.range.last > last {
                self.insert(old.between(last + 1, old.range.last));
            }
            taken.push(old.between(old.range.first.max(first), old.range.last.min(last)));
        }
        taken
    }

    /// Adds a lock on bytes that its holder has not locked, and joins it with its neighbors.
    fn merge(&mut self, mut lock: Lock) {
        let before = self.preceding(&lock, lock.range.first);
        let before = before.filter(|old| old.range.last + 1 == lock.range.first);
        let next = lock.range.last.checked_add(1);
        let after = next.and_then(|at| self.by_holder.get(&(lock.inode, lock.holder, at)).copied());
        for old in before.into_iter().chain(after) {
            if old.mode == lock.mode {
                self.remove(&old);
                lock.range.first = lock.range.first.min(old.range.first);
                lock.range.last = lock.range.last.max(old.range.last);
            }
        }
        self.insert(lock);
    }

    /// Returns the last lock of the same holder and inode that begins at or before `byte`.
    fn preceding(&self, subject: &Lock, byte: u64) -> Option<Lock> {
        let key = |first| (subject.inode, subject.holder, first);
        self.by_holder.range(key(0)..=key(byte)).next_back().map(|(_, lock)| *lock)
    }

    fn insert(&mut self, lock: Lock) {
        self.by_holder.insert((lock.inode, lock.holder, lock.range.first), lock);
        self.by_position.insert(lock.position(), lock);
    }

    fn remove(&mut self, lock: &Lock) {
        self.by_holder.remove(&(lock.inode, lock.holder, lock.range.first));
        self.by_position.remove(&lock.position());
    }
}
