//! What is done with the document, and how that is kept from holding the loop up: a DC that says
//! nothing for a token's time loses the log's leadership.
//!
//! What takes long is handed out as a [`Job`] with a copy of the store. Until it comes back the store
//! stays as it is, and whatever would change it waits for its turn. What is short is done at once.

use std::collections::VecDeque;
use std::sync::Arc;

use cib::Element;
use crmd::core::entry::Entry;
use crmd::core::interface::Wish;
use membership::raft::{self, RequestId};
use model::{ExitCode, NodeId, Term, WallTime};

use super::decisions::Decisions;
use super::message::{Asker, Change, Outcome};
use super::store::{self, Applied, Store, StoreError};
use super::{changes, size, take_over, wishes};

/// Work on more bytes of text than this is handed out: a build without optimisation reads and writes
/// them in some ten milliseconds.
pub const AT_ONCE_BYTES: usize = 128 << 10;

/// Something that needs the whole store for itself, or reads all of it.
#[derive(Debug)]
pub(super) enum Task {
    /// Makes a tool's change of the head.
    Change { asker: Asker, change: Change, from: NodeId, client: String, time: WallTime },
    /// Makes a change of what the controller wants the configuration to say.
    Configure { wishes: Vec<Wish>, seed: Option<Arc<Element>>, client: String, time: WallTime },
    /// Makes a change of what was decided without quorum.
    Decide { decisions: Decisions, client: String, time: WallTime },
    /// Applies a committed entry.
    Apply { data: Vec<u8>, proposal: Option<RequestId> },
    /// Takes everything from a snapshot.
    Restore { data: Vec<u8> },
    /// Writes everything into a snapshot as of an entry.
    Snapshot { index: u64 },
}

/// What came of a task.
#[derive(Debug)]
pub(super) enum Done {
    Change { asker: Asker, made: Result<Option<Proposal>, Outcome>, offered_by: Option<NodeId> },
    Applied { applied: Result<Applied, StoreError>, proposal: Option<RequestId> },
    Restored(Result<(), StoreError>),
    Snapshot { index: u64, data: Vec<u8> },
}

/// A change that is ready for the log.
#[derive(Debug)]
pub(super) struct Proposal {
    pub(super) entry: Vec<u8>,
    pub(super) digest: String,
}

/// A task that takes long.
#[derive(Debug)]
pub struct Job {
    pub(super) store: Store,
    pub(super) task: Task,
}

/// What came of a job.
#[derive(Debug)]
pub struct JobDone {
    pub(super) store: Store,
    pub(super) done: Done,
}

impl Job {
    /// Does it; to be called where nobody waits.
    pub fn run(mut self) -> JobDone {
        let done = self.task.run(&mut self.store);
        JobDone { store: self.store, done }
    }
}

/// The job that has the store, and what waits for it.
#[derive(Debug, Default)]
pub(super) struct Jobs {
    /// In which term it was handed out, and who waits for what comes of it.
    under_way: Option<(Term, Option<Asker>)>,
    waiting: VecDeque<Waiting>,
}

/// What changes the store, or must find it up to date.
#[derive(Debug)]
pub(super) enum Waiting {
    Effect(raft::Effect),
    Change {
        asker: Asker,
        change: Change,
        from: NodeId,
    },
    Wishes(Vec<Wish>),
    Decisions,
    /// The DC's answer to a question of a tool here.
    Answer {
        id: u64,
        outcome: Outcome,
    },
}

impl Jobs {
    /// Tells whether the store is not yet what the log says.
    pub(super) fn is_behind(&self) -> bool {
        self.under_way.is_some() || !self.waiting.is_empty()
    }

    /// Has something wait for the store.
    pub(super) fn wait(&mut self, what: Waiting) {
        self.waiting.push_back(what);
    }

    /// Takes what has waited longest, if the store is there.
    pub(super) fn take_next(&mut self) -> Option<Waiting> {
        if self.under_way.is_some() { None } else { self.waiting.pop_front() }
    }

    /// Notes that a job has the store.
    pub(super) fn hand_out(&mut self, term: Term, asker: Option<Asker>) {
        self.under_way = Some((term, asker));
    }

    /// Takes the store back; returns the term in which the job was handed out.
    pub(super) fn take_back(&mut self) -> Option<Term> {
        self.under_way.take().map(|(term, _)| term)
    }

    /// Tells whether a change that somebody asked for is being made, or waits for that.
    pub(super) fn is_awaited_by(&self, asker: &Asker) -> bool {
        let waits =
            |what: &Waiting| matches!(what, Waiting::Change { asker: other, .. } if other == asker);
        self.under_way.is_some_and(|(_, other)| other == Some(*asker))
            || self.waiting.iter().any(waits)
    }
}

impl Task {
    /// Returns how much text is to be read or written.
    pub(super) fn bytes(&self, store: &Store) -> usize {
        match self {
            // what comes of it is validated as a whole
            Self::Change { change, .. } => store.bytes().saturating_add(change.xml.len()),
            Self::Configure { seed, .. } => {
                let restores = seed.is_some() && wishes::is_untouched(store.head());
                if restores { usize::MAX } else { 0 }
            }
            Self::Decide { .. } => 0,
            Self::Apply { data, .. } | Self::Restore { data } => data.len(),
            Self::Snapshot { .. } => store.bytes(),
        }
    }

    /// Returns who asked for it.
    pub(super) fn asker(&self) -> Option<Asker> {
        if let Self::Change { asker, .. } = self { Some(*asker) } else { None }
    }

    pub(super) fn run(self, store: &mut Store) -> Done {
        match self {
            Self::Change { asker, change, from, client, time } => {
                let takes_over = change.action == take_over::ACTION;
                let made = if takes_over {
                    take_over::make(store.head(), &change.xml)
                } else {
                    changes::make(store.head(), &change)
                };
                let made = made.and_then(|document| {
                    let bytes =
                        size::admit(store.bytes(), store.head(), &document, change.xml.len())?;
                    let made = propose(store, document, &change.caller.user, &client, time)?;
                    store.weigh(bytes);
                    Ok(made)
                });
                Done::Change { asker, made, offered_by: takes_over.then_some(from) }
            }
            Self::Configure { wishes, seed, client, time } => {
                let mut document = (**store.head()).clone();
                wishes::name_schema(&mut document);
                if let Some(seed) = &seed {
                    wishes::restore(&mut document, seed);
                }
                for wish in &wishes {
                    wishes::write_wish(&mut document, wish);
                }
                let made = propose(store, document, "hacluster", &client, time);
                Done::Change { asker: Asker::Controller, made, offered_by: None }
            }
            Self::Decide { decisions, client, time } => {
                let mut document = (**store.head()).clone();
                decisions.write_next(&mut document);
                let made = propose(store, document, "hacluster", &client, time);
                Done::Change { asker: Asker::Controller, made, offered_by: None }
            }
            Self::Apply { data, proposal } => {
                Done::Applied { applied: store.apply(&data), proposal }
            }
            Self::Restore { data } => Done::Restored(store.restore(&data)),
            Self::Snapshot { index } => Done::Snapshot { index, data: store.snapshot() },
        }
    }
}

/// Makes a document that was made from the head the next one; none when nothing changes.
fn propose(
    store: &mut Store,
    mut document: Element,
    author: &str,
    client: &str,
    time: WallTime,
) -> Result<Option<Proposal>, Outcome> {
    cib::move_over::normalize(&mut document);
    let change = store
        .propose(document, author, client, time)
        .map_err(|error| Outcome::refused(ExitCode::DataErr, error.to_string()))?;
    Ok(change.map(|change| {
        let digest = change.digest.clone();
        Proposal { entry: store::encode(&Entry::Config(change)), digest }
    }))
}
