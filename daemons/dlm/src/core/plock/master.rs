//! Decides the requests of all members of one lockspace during one change.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

use super::message::{Action, Message, Reply, Request, RequestId};
use super::table::{Holder, Lock, Table};

/// Replies with their receivers, in the order of the decisions.
pub(crate) type Replies = Vec<(NodeId, RequestId, Reply)>;

#[derive(Debug)]
pub(crate) struct Master {
    table: Table,
    /// The waiting requests of each inode, oldest first.
    waiting: BTreeMap<u64, Vec<Request>>,
    /// The members that have not listed all their locks yet.
    unsynchronized: BTreeSet<NodeId>,
    /// The requests that have arrived while the table is incomplete.
    deferred: Vec<Request>,
}

impl Master {
    pub(crate) fn new(members: &[NodeId]) -> Self {
        Self {
            table: Table::default(),
            waiting: BTreeMap::new(),
            unsynchronized: members.iter().copied().collect(),
            deferred: Vec::new(),
        }
    }

    pub(crate) fn receive(&mut self, from: NodeId, message: Message, out: &mut Replies) {
        let of_sender =
            |lock: Lock| Lock { holder: Holder { node: from.0, ..lock.holder }, ..lock };
        match message {
            Message::Held(lock) => {
                self.table.acquire(&of_sender(lock));
            }
            Message::Synchronized => {
                self.unsynchronized.remove(&from);
            }
            Message::Request(request) => {
                self.deferred.push(Request { lock: of_sender(request.lock), ..request });
            }
            Message::Reply(..) => {}
        }
        if self.unsynchronized.is_empty() {
            for request in std::mem::take(&mut self.deferred) {
                self.decide(&request, out);
            }
        }
    }

    fn decide(&mut self, request: &Request, out: &mut Replies) {
        let lock = &request.lock;
        match request.action {
            Action::Lock | Action::Wait if self.table.conflict(lock).is_none() => {
                self.table.acquire(lock);
                reply(request, Reply::Done, out);
            }
            Action::Lock => reply(request, Reply::Refused, out),
            Action::Wait => self.waiting.entry(lock.inode).or_default().push(*request),
            Action::Query => {
                reply(request, self.table.conflict(lock).map_or(Reply::Done, Reply::Conflict), out);
            }
            Action::Downgrade => {
                self.table.downgrade(lock);
                self.wake(lock, out);
                reply(request, Reply::Done, out);
            }
            Action::Unlock => {
                self.table.unlock(lock);
                self.wake(lock, out);
                reply(request, Reply::Done, out);
            }
            Action::Close => {
                self.table.unlock(lock);
                self.remove_waiting(lock.inode, |_, waiter| waiter.lock.holder == lock.holder);
                self.wake(lock, out);
            }
            Action::Cancel => self.remove_waiting(lock.inode, |_, waiter| {
                let is_target = waiter.id == request.id && waiter.lock.holder == lock.holder;
                if is_target {
                    reply(waiter, Reply::Canceled, out);
                }
                is_target
            }),
        }
    }

    /// Grants the requests that have waited for the bytes of `freed`. One pass is enough, because a
    /// grant frees nothing.
    fn wake(&mut self, freed: &Lock, out: &mut Replies) {
        self.remove_waiting(freed.inode, |table, waiter| {
            let lock = &waiter.lock;
            let is_free = lock.range.overlaps(freed.range) && table.conflict(lock).is_none();
            if is_free {
                table.acquire(lock);
                reply(waiter, Reply::Done, out);
            }
            is_free
        });
    }

    fn remove_waiting(&mut self, inode: u64, mut ends: impl FnMut(&mut Table, &Request) -> bool) {
        let Some(waiting) = self.waiting.get_mut(&inode) else { return };
        waiting.retain(|waiter| !ends(&mut self.table, waiter));
        if waiting.is_empty() {
            self.waiting.remove(&inode);
        }
    }
}

fn reply(request: &Request, reply: Reply, out: &mut Replies) {
    out.push((NodeId(request.lock.holder.node), request.id, reply));
}
