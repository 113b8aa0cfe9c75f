//! Tasks on the CIB store. They must not block the event loop, because a DC that is silent for a
//! token timeout loses leadership.
//!
//! A long task runs in the background as a [`Job`] with a copy of the store. Until it finishes,
//! other changes to the store are queued. Short tasks run immediately.

use std::collections::VecDeque;
use std::sync::Arc;

use cib::Element;
use crmd::core::entry::Entry;
use crmd::core::interface::RequiredEntry;
use membership::raft::{self, RequestId};
use model::feature::Levels;
use model::{ExitCode, NodeId, Term, WallTime};

use super::decisions::Decisions;
use super::message::{Change, Outcome, Requester, ToolId};
use super::store::{self, Applied, Store, StoreError};
use super::{changes, controller_updates, size, take_over};

/// The size above which a task runs in the background. A debug build processes this much XML in
/// some tens of milliseconds.
pub const AT_ONCE_BYTES: usize = 128 << 10;

/// A task that modifies the store or reads all of it.
#[derive(Debug)]
pub(super) enum Task {
    /// Proposes a tool's configuration change.
    Change {
        requester: Requester,
        change: Change,
        from: NodeId,
        client: String,
        time: WallTime,
        levels: Levels,
    },
    /// Checks the features that a local tool's change uses, before the DC gets the change.
    Check { id: ToolId, change: Change, levels: Levels, is_behind: bool },
    /// Proposes the configuration updates that the controller makes automatically.
    Configure {
        wishes: Vec<RequiredEntry>,
        seed: Option<Arc<Element>>,
        client: String,
        time: WallTime,
    },
    /// Proposes the standby and maintenance changes that were made without quorum.
    /// They may be the first change, which must begin with the restored configuration `seed`.
    Decide { decisions: Decisions, seed: Option<Arc<Element>>, client: String, time: WallTime },
    /// Applies a committed entry.
    Apply { data: Vec<u8>, proposal: Option<RequestId> },
    /// Replaces the store with a snapshot.
    Restore { data: Vec<u8> },
    /// Creates a snapshot at log entry `index`.
    Snapshot { index: u64 },
}

/// The result of a task.
#[derive(Debug)]
pub(super) enum TaskResult {
    Change {
        requester: Requester,
        made: Result<Option<Proposal>, Outcome>,
        offered_by: Option<NodeId>,
    },
    Checked {
        id: ToolId,
        change: Result<Change, Outcome>,
    },
    Applied {
        applied: Result<Applied, StoreError>,
        proposal: Option<RequestId>,
    },
    Restored(Result<(), StoreError>),
    Snapshot {
        index: u64,
        data: Vec<u8>,
    },
}

/// A configuration change, encoded as a log entry.
#[derive(Debug)]
pub(super) struct Proposal {
    pub(super) entry: Vec<u8>,
    pub(super) digest: String,
}

/// A task to run in the background, with its own copy of the store.
#[derive(Debug)]
pub struct Job {
    pub(super) store: Store,
    pub(super) task: Task,
}

/// The result of a background job, with the updated store.
#[derive(Debug)]
pub struct JobDone {
    pub(super) store: Store,
    pub(super) done: TaskResult,
}

impl Job {
    /// Runs the job. This blocks, so it must not be called on the event loop.
    pub fn run(mut self) -> JobDone {
        let done = self.task.run(&mut self.store);
        JobDone { store: self.store, done }
    }
}

/// The background job that is using the store, and the operations queued behind it.
#[derive(Debug, Default)]
pub(super) struct Jobs {
    /// The raft term in which the running job started, and the requester that is waiting for its
    /// result.
    running: Option<(Term, Option<Requester>)>,
    waiting: VecDeque<StoreOperation>,
}

/// A queued operation that modifies the store or needs it to be up to date.
#[derive(Debug)]
pub(super) enum StoreOperation {
    Effect(raft::Effect),
    Change {
        requester: Requester,
        change: Change,
        from: NodeId,
    },
    /// A local tool's change that is checked before the DC gets it.
    Check {
        id: ToolId,
        change: Change,
    },
    ControllerUpdates(Vec<RequiredEntry>),
    Decisions,
    /// The DC's response to a local tool's request.
    Answer {
        id: u64,
        outcome: Outcome,
    },
}

impl Jobs {
    /// Returns `true` if a job is running or queued, so that the store may lag behind the log.
    pub(super) fn is_behind(&self) -> bool {
        self.running.is_some() || !self.waiting.is_empty()
    }

    /// Queues an operation on the store.
    pub(super) fn wait(&mut self, what: StoreOperation) {
        self.waiting.push_back(what);
    }

    /// Removes the oldest queued operation, unless a job is running.
    pub(super) fn take_next(&mut self) -> Option<StoreOperation> {
        if self.running.is_some() { None } else { self.waiting.pop_front() }
    }

    /// Records the start of a background job.
    pub(super) fn mark_started(&mut self, term: Term, requester: Option<Requester>) {
        self.running = Some((term, requester));
    }

    /// Records the end of the background job and returns the term in which it started.
    pub(super) fn mark_finished(&mut self) -> Option<Term> {
        self.running.take().map(|(term, _)| term)
    }

    /// Returns `true` if a change from `requester` is running or queued.
    pub(super) fn is_awaited_by(&self, requester: &Requester) -> bool {
        let waits = |what: &StoreOperation| matches!(what, StoreOperation::Change { requester: other, .. } if other == requester);
        self.running.is_some_and(|(_, other)| other == Some(*requester))
            || self.waiting.iter().any(waits)
    }
}

impl Task {
    /// Estimates the number of bytes that the task must process.
    pub(super) fn bytes(&self, store: &Store) -> usize {
        match self {
            // Count the whole CIB in addition to the change, because the whole result is validated.
            Self::Change { change, .. } | Self::Check { change, .. } => {
                store.bytes().saturating_add(change.xml.len())
            }
            Self::Configure { seed, .. } | Self::Decide { seed, .. } => {
                let restores = seed.is_some() && controller_updates::is_untouched(store.head());
                if restores { usize::MAX } else { 0 }
            }
            Self::Apply { data, .. } | Self::Restore { data } => data.len(),
            Self::Snapshot { .. } => store.bytes(),
        }
    }

    /// Returns the requester if the task is a tool's change.
    pub(super) fn requester(&self) -> Option<Requester> {
        if let Self::Change { requester, .. } = self { Some(*requester) } else { None }
    }

    pub(super) fn run(self, store: &mut Store) -> TaskResult {
        match self {
            Self::Change { requester, change, from, client, time, levels } => {
                let takes_over = change.action == take_over::ACTION;
                let made = if takes_over {
                    take_over::import_offer(store.head(), &change.xml)
                } else {
                    changes::apply_change(store.head(), &change).and_then(|document| {
                        changes::require_features(store.head(), &document, &levels)?;
                        Ok(document)
                    })
                };
                let made = made.and_then(|document| {
                    let bytes =
                        size::admit(store.bytes(), store.head(), &document, change.xml.len())?;
                    let made = propose(
                        store,
                        document,
                        &change.caller.user,
                        &client,
                        time,
                        Some(&change),
                    )?;
                    store.set_bytes(bytes);
                    Ok(made)
                });
                TaskResult::Change { requester, made, offered_by: takes_over.then_some(from) }
            }
            Self::Check { id, change, levels, is_behind } => {
                let checked = changes::check_change(store.head(), &change, &levels, is_behind);
                TaskResult::Checked { id, change: checked.map(|()| change) }
            }
            Self::Configure { wishes, seed, client, time } => {
                let mut document = (**store.head()).clone();
                controller_updates::set_initial_schema(&mut document);
                if let Some(seed) = &seed {
                    controller_updates::restore(&mut document, seed);
                }
                for update in &wishes {
                    controller_updates::apply_update(&mut document, update);
                }
                let made = propose(store, document, "hacluster", &client, time, None);
                TaskResult::Change { requester: Requester::Controller, made, offered_by: None }
            }
            Self::Decide { decisions, seed, client, time } => {
                let mut document = (**store.head()).clone();
                controller_updates::set_initial_schema(&mut document);
                if let Some(seed) = &seed {
                    controller_updates::restore(&mut document, seed);
                }
                decisions.write_next(&mut document);
                let made = propose(store, document, "hacluster", &client, time, None);
                TaskResult::Change { requester: Requester::Controller, made, offered_by: None }
            }
            Self::Apply { data, proposal } => {
                TaskResult::Applied { applied: store.apply(&data), proposal }
            }
            Self::Restore { data } => TaskResult::Restored(store.restore(&data)),
            Self::Snapshot { index } => TaskResult::Snapshot { index, data: store.snapshot() },
        }
    }
}

/// The length of the longest version, which has two 64-bit numbers.
const VERSION_LENGTH_MAX: usize = 41;

/// Encodes `document` as a log entry to propose. It must be derived from `store.head()`. Returns
/// `None` if nothing changes.
fn propose(
    store: &mut Store,
    mut document: Element,
    author: &str,
    client: &str,
    time: WallTime,
    request: Option<&Change>,
) -> Result<Option<Proposal>, Outcome> {
    cib::move_over::normalize(&mut document);
    let change = store
        .propose(document, author, client, time)
        .map_err(|error| Outcome::refused(ExitCode::DataErr, error.to_string()))?;
    Ok(change.map(|mut change| {
        let version =
            |text: &String| (1..=VERSION_LENGTH_MAX).contains(&text.len()).then(|| text.clone());
        change.continues = request.and_then(|one| version(&one.continues));
        change.undoes = request.and_then(|one| version(&one.undoes));
        let digest = change.digest.clone();
        Proposal { entry: store::encode(&Entry::Config(change)), digest }
    }))
}
