//! POSIX locks (`fcntl`) on shared file systems.
//!
//! The oldest member of a lockspace is its master, and decides all requests. Each node also keeps
//! its own locks and unanswered requests in a ledger. Every change of the lockspace begins with an
//! empty master, to which all members send their ledgers. So the locks of a lost node end with the
//! first change in which it is not a member, which follows its fencing.
//!
//! Replies can be lost at a change, yet the ledgers must not conflict. Two rules ensure this:
//! - A grant only adds rights, so a ledger that misses one claims too little. A shared lock over
//!   the holder's own exclusive lock therefore takes two requests: the grant, and then a downgrade.
//! - An unlock or a downgrade only removes rights and cannot fail. A node applies those without a
//!   reply to its ledger before it sends the ledger.
//!
//! Deadlocks between waiting requests are not detected.

pub(crate) mod ledger;
mod listing;
mod master;
pub(crate) mod message;
pub(crate) mod record;
mod session;
pub(crate) mod table;

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

use ledger::{Entry, Ledger};
pub use listing::Listed;
use message::{Action, DecodeError, Message, Packet, Reply, RequestId};
use record::Record;
use session::Session;

/// An action for the daemon's main loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send `text` to another node as [`Message::Plock`](super::link::Message::Plock).
    Send { to: NodeId, text: String },
    /// A message was lost. The lockspace with this number needs a new change.
    Resync(u32),
}

#[derive(Debug, Default)]
struct Lockspace {
    /// The last change that this process has started.
    change: u64,
    /// `None` while the lockspace is stopped.
    session: Option<Session>,
    /// The packets of a change that their sender has started before this node.
    early: BTreeMap<NodeId, Vec<Packet>>,
    needs_resync: bool,
}

/// The POSIX locks of all lockspaces on one node.
///
/// After each call, the caller must store [`take_entries`](Self::take_entries) before it writes an
/// answer or sends an output.
#[derive(Debug)]
pub(crate) struct Locks {
    ledger: Ledger,
    lockspaces: BTreeMap<u32, Lockspace>,
    /// The entries that have been applied to the ledger and are not stored yet.
    entries: Vec<Entry>,
}

impl Locks {
    /// Continues from the journal of an earlier process. Its lockspaces are stopped.
    pub(crate) fn recover(journal: impl IntoIterator<Item = Entry>) -> Self {
        let ledger = Ledger::recover(journal);
        let lockspaces = ledger.lockspaces().into_iter().map(|id| (id, Lockspace::default()));
        Self { lockspaces: lockspaces.collect(), ledger, entries: Vec::new() }
    }

    /// Returns the answers that an earlier process may have failed to write.
    pub(crate) fn doubtful(&self) -> &[Record] {
        self.ledger.doubtful()
    }

    /// Releases all lockspaces except `ids`, and accepts requests for those.
    pub(crate) fn set_known(&mut self, ids: &BTreeSet<u32>) {
        let gone = self.lockspaces.keys().filter(|id| !ids.contains(id));
        for id in gone.copied().collect::<Vec<_>>() {
            self.released(id);
        }
        for id in ids {
            self.lockspaces.entry(*id).or_default();
        }
    }

    /// Handles a request of the kernel. The caller has already stored it as [`Entry::Read`].
    pub(crate) fn read(&mut self, record: Record) {
        let request = self.ledger.apply(&Entry::Read(record));
        let Some(lockspace) = self.lockspaces.get_mut(&record.lockspace) else {
            return self.released(record.lockspace);
        };
        if let Some((session, request)) = lockspace.session.as_mut().zip(request) {
            session.submit(Message::Request(request));
            self.apply_replies(record.lockspace);
        }
    }

    /// Holds back the requests of a lockspace until its next start.
    pub(crate) fn stopped(&mut self, id: u32) {
        self.lockspaces.entry(id).or_default().session = None;
    }

    /// Begins a change. `members` begins with the oldest member.
    pub(crate) fn started(&mut self, id: u32, change: u64, me: NodeId, members: &[NodeId]) {
        if self.lockspaces.get(&id).is_some_and(|lockspace| lockspace.change == change) {
            return;
        }
        for request in self.ledger.pending(id) {
            if matches!(request.action, Action::Unlock | Action::Downgrade) {
                self.record(Entry::Reply(request.id, Reply::Done));
            }
        }
        let mut session = Session::new(me, members);
        self.ledger.locks(id).for_each(|lock| session.submit(Message::Held(*lock)));
        session.submit(Message::Synchronized);
        for request in self.ledger.pending(id) {
            session.submit(Message::Request(request));
        }
        let running = Lockspace { change, session: Some(session), ..Lockspace::default() };
        let early = self.lockspaces.insert(id, running).unwrap_or_default().early;
        self.apply_replies(id);
        for (from, packets) in early {
            packets.into_iter().for_each(|packet| self.receive_packet(from, packet));
        }
    }

    /// Forgets the locks of a lockspace, and fails its requests.
    pub(crate) fn released(&mut self, id: u32) {
        self.lockspaces.remove(&id);
        self.record(Entry::Released(id));
    }

    pub(crate) fn receive(&mut self, from: NodeId, text: &str) -> Result<(), DecodeError> {
        message::decode(text).map(|packet| self.receive_packet(from, packet))
    }

    /// Returns the answer that must be written to the kernel next.
    pub(crate) fn next_answer(&self) -> Option<(RequestId, Record)> {
        self.ledger.next_answer()
    }

    /// Notes that the result of [`next_answer`](Self::next_answer) has been written.
    pub(crate) fn answered(&mut self, id: RequestId) {
        self.record(Entry::Answered(id));
    }

    /// Returns the entries to append to the journal.
    pub(crate) fn take_entries(&mut self) -> Vec<Entry> {
        std::mem::take(&mut self.entries)
    }

    /// Returns entries that can replace the journal.
    pub(crate) fn snapshot(&self) -> impl Iterator<Item = Entry> {
        self.ledger.snapshot()
    }

    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        let mut out = Vec::new();
        for (id, lockspace) in &mut self.lockspaces {
            if std::mem::take(&mut lockspace.needs_resync) {
                out.push(Output::Resync(*id));
            }
            if let Some(session) = &mut lockspace.session {
                session
                    .flush(*id, lockspace.change, |to, text| out.push(Output::Send { to, text }));
            }
        }
        out
    }

    /// Lists the granted and the requested locks of the local node.
    pub(crate) fn dump(&self) -> Vec<Listed> {
        let mut all = Vec::new();
        for id in self.ledger.lockspaces() {
            all.extend(self.ledger.locks(id).map(|lock| Listed::new(id, lock, false)));
            let mut pending = self.ledger.pending(id);
            pending.retain(|request| matches!(request.action, Action::Lock | Action::Wait));
            all.extend(pending.iter().map(|request| Listed::new(id, &request.lock, true)));
        }
        all
    }

    fn record(&mut self, entry: Entry) {
        self.ledger.apply(&entry);
        self.entries.push(entry);
    }

    fn receive_packet(&mut self, from: NodeId, packet: Packet) {
        let header = packet.header;
        let Some(lockspace) = self.lockspaces.get_mut(&header.lockspace) else { return };
        if header.change > lockspace.change {
            let early = lockspace.early.entry(from).or_default();
            if early.first().is_some_and(|first| first.header.change < header.change) {
                early.clear();
            }
            early.push(packet);
        } else if header.change == lockspace.change
            && let Some(session) = &mut lockspace.session
        {
            if session.receive(from, packet).is_err() {
                (lockspace.session, lockspace.needs_resync) = (None, true);
            }
            self.apply_replies(header.lockspace);
        }
    }

    /// Applies the master's replies to the ledger, and submits the downgrades that follow.
    fn apply_replies(&mut self, id: u32) {
        let Some(Lockspace { session: Some(session), .. }) = self.lockspaces.get_mut(&id) else {
            return;
        };
        loop {
            let replies = session.take_replies();
            if replies.is_empty() {
                return;
            }
            for (request, reply) in replies {
                let entry = Entry::Reply(request, reply);
                if let Some(downgrade) = self.ledger.apply(&entry) {
                    session.submit(Message::Request(downgrade));
                }
                self.entries.push(entry);
            }
        }
    }
}
