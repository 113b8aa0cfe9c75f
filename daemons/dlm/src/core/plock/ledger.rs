//! The granted locks and the unanswered requests of the local node.
//!
//! This is the only state that survives a restart of the daemon. It changes by [`Entry`] alone, so
//! that a journal of the entries restores it. Any prefix of the journal is a valid state, in which
//! the later replies were lost.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::message::{Action, Reply, Request, RequestId};
use super::record::Record;
use super::table::{Lock, Table};

pub(crate) const ENOENT: i32 = 2;
pub(crate) const EINTR: i32 = 4;
pub(crate) const EAGAIN: i32 = 11;
pub(crate) const EINVAL: i32 = 22;
pub(crate) const ENOLCK: i32 = 37;

/// The progress of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stage {
    Undecided,
    /// A shared lock is granted, and the holder's exclusive locks in its range are being given up.
    Downgrading,
    /// A cancellation ends together with this waiting request.
    Canceling(RequestId),
    /// The record has become the answer.
    Decided,
}

/// A request that the kernel has no answer to yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Open {
    record: Record,
    stage: Stage,
}

/// A change of the ledger. This is a stored format: new variants belong at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Entry {
    /// The kernel has handed out a request.
    Read(Record),
    Reply(RequestId, Reply),
    /// The answer to a request is about to be written.
    Answering(RequestId),
    Answered(RequestId),
    /// The node is not in the lockspace with this number, or no longer.
    Released(u32),
    /// Part of a snapshot: the number of the next request.
    NextId(RequestId),
    /// Part of a snapshot: a granted lock, with the number of its lockspace.
    Held(u32, Lock),
    /// Part of a snapshot: an unanswered request.
    Open(RequestId, Open),
    /// Part of a snapshot: an answer that may not have reached the kernel.
    Doubtful(Record),
}

#[derive(Debug, Default)]
pub(crate) struct Ledger {
    next_id: RequestId,
    /// The granted locks of each lockspace.
    granted: BTreeMap<u32, Table>,
    open: BTreeMap<RequestId, Open>,
    /// The open requests by lockspace, inode and owner.
    by_holder: BTreeSet<((u32, u64, u64), RequestId)>,
    /// The open requests that do not wait, by lockspace. The kernel gives an answer to the oldest
    /// of them without comparing its fields, so they must be answered in order.
    in_order: BTreeSet<(u32, RequestId)>,
    /// The decided requests that may be answered now.
    ready: BTreeSet<RequestId>,
    /// The answers that are assumed to have been written before a kill.
    doubtful: Vec<Record>,
}

impl Ledger {
    /// Restores the ledger from a journal.
    pub(crate) fn recover(entries: impl IntoIterator<Item = Entry>) -> Self {
        let (mut ledger, mut last) = (Self::default(), None);
        for entry in entries {
            ledger.apply(&entry);
            last = Some(entry);
        }
        // An answer whose write was begun is repeated, unless the kernel could give a duplicate to
        // the next request. In that case it counts as written, which is wrong only if the kill came
        // in the few instructions between the entry and the system call. See `realign`.
        if let Some(Entry::Answering(id)) = last
            && let Some(Open { record, .. }) = ledger.open.get(&id)
            && !record.waits
            && ledger.ordered(record.lockspace).nth(1).is_some()
        {
            ledger.doubtful.push(*record);
            ledger.remove(id);
        }
        ledger
    }

    /// Returns entries that restore the present state.
    pub(crate) fn snapshot(&self) -> impl Iterator<Item = Entry> {
        let held = self.granted.iter().flat_map(|(lockspace, table)| {
            table.locks().map(|lock| Entry::Held(*lockspace, *lock))
        });
        let open = self.open.iter().map(|(id, open)| Entry::Open(*id, *open));
        let doubtful = self.doubtful.iter().copied().map(Entry::Doubtful);
        [Entry::NextId(self.next_id)].into_iter().chain(held).chain(open).chain(doubtful)
    }

    /// Returns the answers that are assumed to have been written before a kill.
    pub(crate) fn doubtful(&self) -> &[Record] {
        &self.doubtful
    }

    /// Applies an entry, and returns the request that the master must get because of it.
    pub(crate) fn apply(&mut self, entry: &Entry) -> Option<Request> {
        match *entry {
            Entry::Read(record) => return self.read(record),
            Entry::Reply(id, reply) => return self.reply(id, reply),
            Entry::Answering(_) => {}
            Entry::Answered(id) => self.remove(id),
            Entry::Released(lockspace) => self.release(lockspace),
            Entry::NextId(id) => self.next_id = id,
            Entry::Held(lockspace, lock) => {
                self.granted.entry(lockspace).or_default().acquire(&lock);
            }
            Entry::Open(id, open) => self.insert(id, open),
            Entry::Doubtful(record) => self.doubtful.push(record),
        }
        None
    }

    /// Returns the answer that must be written next.
    pub(crate) fn next_answer(&self) -> Option<(RequestId, Record)> {
        let id = self.ready.first()?;
        Some((*id, self.open.get(id)?.record))
    }

    /// Returns the lockspaces for which the ledger has any state.
    pub(crate) fn lockspaces(&self) -> BTreeSet<u32> {
        let open = self.open.values().map(|open| open.record.lockspace);
        self.granted.keys().copied().chain(open).collect()
    }

    pub(crate) fn locks(&self, lockspace: u32) -> impl Iterator<Item = &Lock> {
        self.granted.get(&lockspace).into_iter().flat_map(Table::locks)
    }

    /// Returns the requests of a lockspace that the master has not replied to, oldest first.
    pub(crate) fn pending(&self, lockspace: u32) -> Vec<Request> {
        let open = self.open.iter().filter(|(_, open)| open.record.lockspace == lockspace);
        open.filter_map(|(id, _)| self.request(*id)).collect()
    }

    fn request(&self, id: RequestId) -> Option<Request> {
        let open = self.open.get(&id)?;
        let (action, lock) = open.record.parse()?;
        match open.stage {
            Stage::Undecided => Some(Request { id, action, lock }),
            Stage::Downgrading => Some(Request { id, action: Action::Downgrade, lock }),
            Stage::Canceling(target) => Some(Request { id: target, action, lock }),
            Stage::Decided => None,
        }
    }

    fn read(&mut self, record: Record) -> Option<Request> {
        let id = self.next_id;
        self.next_id += 1;
        let decided = |error: i32| Open {
            record: Record { result: -error, ..record },
            stage: Stage::Decided,
        };
        let open = match record.parse() {
            None => decided(EINVAL),
            Some((action @ Action::Close, lock)) => {
                self.close(&record, &lock);
                return Some(Request { id, action, lock });
            }
            Some((Action::Cancel, lock)) => match self.cancel_target(&record, &lock) {
                Some(target) => Open { record, stage: Stage::Canceling(target) },
                None => decided(ENOENT),
            },
            Some(_) => Open { record, stage: Stage::Undecided },
        };
        self.insert(id, open);
        self.request(id)
    }

    /// Drops the holder's locks on an inode, and fails its requests for more.
    ///
    /// Linux 6.1 sends a close when a waiting process is killed, and ignores the answer. But the
    /// request can also be that of another thread, which would wait for ever without one.
    fn close(&mut self, record: &Record, subject: &Lock) {
        if let Some(table) = self.granted.get_mut(&record.lockspace) {
            table.unlock(subject);
        }
        for (id, open) in self.of_holder(record) {
            if matches!(open.record.parse(), Some((Action::Lock | Action::Wait, _))) {
                self.finish(id, Record { result: -EINTR, ..open.record });
            }
        }
    }

    fn cancel_target(&self, record: &Record, lock: &Lock) -> Option<RequestId> {
        let all = self.of_holder(record);
        let is_target = |(id, open): &&(RequestId, Open)| {
            open.stage != Stage::Decided
                && open.record.parse() == Some((Action::Wait, *lock))
                && all.iter().all(|(_, other)| other.stage != Stage::Canceling(*id))
        };
        all.iter().find(is_target).map(|(id, _)| *id)
    }

    fn reply(&mut self, id: RequestId, reply: Reply) -> Option<Request> {
        let Request { action, lock, .. } = self.request(id)?;
        let open = self.open.get_mut(&id)?;
        let record = Record { result: 0, ..open.record };
        let table = self.granted.entry(record.lockspace).or_default();
        match (reply, action) {
            (Reply::Done, Action::Lock | Action::Wait) => {
                if table.acquire(&lock) {
                    open.stage = Stage::Downgrading;
                    return self.request(id);
                }
                self.finish(id, record);
            }
            (Reply::Done, Action::Downgrade) => {
                table.downgrade(&lock);
                self.finish(id, record);
            }
            (Reply::Done, Action::Unlock) => {
                table.unlock(&lock);
                self.finish(id, record);
            }
            (Reply::Done, _) => self.finish(id, record),
            (Reply::Refused, _) => self.finish(id, Record { result: -EAGAIN, ..record }),
            (Reply::Conflict(other), _) => self.finish(id, record.with_conflict(&other)),
            // The kernel removes a canceled request itself.
            (Reply::Canceled, _) => {
                self.finish_cancellation(id, &record, 0);
                self.remove(id);
            }
        }
        None
    }

    fn release(&mut self, lockspace: u32) {
        self.granted.remove(&lockspace);
        let undecided = |(_, open): &(&RequestId, &Open)| {
            open.record.lockspace == lockspace
                && matches!(open.stage, Stage::Undecided | Stage::Downgrading)
        };
        let failed = self.open.iter().filter(undecided).map(|(id, open)| (*id, open.record));
        for (id, record) in failed.collect::<Vec<_>>() {
            self.finish(id, Record { result: -ENOLCK, ..record });
        }
    }

    fn finish(&mut self, id: RequestId, answer: Record) {
        self.insert(id, Open { record: answer, stage: Stage::Decided });
        if answer.waits {
            self.finish_cancellation(id, &answer, -ENOENT);
        }
    }

    fn finish_cancellation(&mut self, target: RequestId, record: &Record, result: i32) {
        for (id, open) in self.of_holder(record) {
            if open.stage == Stage::Canceling(target) {
                self.finish(id, Record { result, ..open.record });
            }
        }
    }

    /// Returns the open requests with the same lockspace, inode and owner as `record`.
    fn of_holder(&self, record: &Record) -> Vec<(RequestId, Open)> {
        let key = holder_key(record);
        let ids = self.by_holder.range((key, 0)..=(key, RequestId::MAX));
        ids.filter_map(|(_, id)| Some((*id, *self.open.get(id)?))).collect()
    }

    fn ordered(&self, lockspace: u32) -> impl Iterator<Item = RequestId> {
        self.in_order.range((lockspace, 0)..=(lockspace, RequestId::MAX)).map(|(_, id)| *id)
    }

    fn insert(&mut self, id: RequestId, open: Open) {
        let Open { record, stage } = open;
        if self.open.insert(id, open).is_none() {
            self.by_holder.insert((holder_key(&record), id));
            if !record.waits {
                self.in_order.insert((record.lockspace, id));
            }
        }
        if stage == Stage::Decided
            && (record.waits || self.ordered(record.lockspace).next() == Some(id))
        {
            self.ready.insert(id);
        }
    }

    fn remove(&mut self, id: RequestId) {
        let Some(Open { record, .. }) = self.open.remove(&id) else { return };
        self.by_holder.remove(&(holder_key(&record), id));
        self.in_order.remove(&(record.lockspace, id));
        self.ready.remove(&id);
        let next = self.ordered(record.lockspace).next();
        let is_decided = |id: &_| self.open.get(id).is_some_and(|one| one.stage == Stage::Decided);
        self.ready.extend(next.filter(is_decided));
        if next.is_none() {
            self.realign(record.lockspace);
        }
    }

    /// Adds an extra error answer for a doubtful one, once no other request could receive it.
    ///
    /// If the doubtful answer was written, the kernel ignores the extra one. Otherwise each answer
    /// since then has gone to the preceding request, and the extra one ends that shift.
    fn realign(&mut self, lockspace: u32) {
        if let Some(at) = self.doubtful.iter().position(|one| one.lockspace == lockspace) {
            let record = Record { result: -ENOLCK, ..self.doubtful.remove(at) };
            self.insert(self.next_id, Open { record, stage: Stage::Decided });
            self.next_id += 1;
        }
    }
}

fn holder_key(record: &Record) -> (u32, u64, u64) {
    (record.lockspace, record.inode, record.owner)
}
