//! A model of `/dev/dlm_plock`, and kills of the daemon in the middle of its work.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::rc::Rc;

use crate::core::plock::ledger::ENOLCK;
use crate::core::plock::record::{CANCEL, CLOSED, QUERY, Record};

thread_local! {
    /// The number of kill points that the daemon still passes alive.
    pub(super) static FUSE: Cell<Option<u32>> = const { Cell::new(None) };
}

/// The error with which a killed daemon returns.
pub(super) const KILLED: io::ErrorKind = io::ErrorKind::ConnectionAborted;

/// Fails if the daemon is to be killed here.
pub(in crate::shell::plocks) fn kill_point() -> io::Result<()> {
    let fuse = FUSE.get();
    FUSE.set(fuse.and_then(|left| left.checked_sub(1)));
    if fuse == Some(0) { Err(KILLED.into()) } else { Ok(()) }
}

#[derive(Debug, Default)]
pub(super) struct Kernel {
    pub(super) unread: VecDeque<Record>,
    pub(super) unanswered: Vec<Record>,
    /// The requests that have got their answer, each with that answer.
    answers: Vec<(Record, Record)>,
    /// The waiting requests that were removed without an answer, because their process was killed.
    abandoned: Vec<Record>,
    /// The last answer, which the daemon may repeat after a kill if it has read nothing since.
    repeatable: Option<Record>,
    last_answer: Option<Record>,
    /// The last answer before each kill, which the daemon may repeat later as an error.
    doubtful: Vec<Record>,
}

impl Kernel {
    pub(super) fn submit(&mut self, request: Record) {
        self.unread.push_back(request);
    }

    pub(super) fn take_answers(&mut self) -> Vec<(Record, Record)> {
        std::mem::take(&mut self.answers)
    }

    /// Removes a waiting request, as Linux 6.1 does before it sends a close.
    pub(super) fn abandon(&mut self, request: Record) {
        self.unread.retain(|other| *other != request);
        self.unanswered.retain(|other| *other != request);
        self.abandoned.push(request);
    }

    pub(super) fn note_kill(&mut self) {
        self.repeatable = self.last_answer;
        self.doubtful.extend(self.last_answer.map(|one| Record { result: -ENOLCK, ..one }));
    }

    fn answer(&mut self, answer: Record) {
        let request = Record { result: 0, ..answer };
        let position = self.unanswered.iter().position(|open| match answer.waits {
            true => *open == request,
            false => !open.waits && open.lockspace == answer.lockspace,
        });
        self.last_answer = Some(answer);
        let Some(position) = position else {
            let is_expected = self.repeatable == Some(answer)
                || self.abandoned.contains(&request)
                || self.doubtful.contains(&answer);
            return assert!(is_expected, "no request for {answer:?}");
        };
        let open = self.unanswered.remove(position);
        let key = |one: &Record| (one.version, one.operation, one.inode, one.owner);
        let is_conflict = open.operation == QUERY && answer.result == 1;
        let fits = if is_conflict { key(&open) == key(&answer) } else { open == request };
        assert!(fits, "{open:?} got the answer {answer:?}");
        if open.operation == CANCEL && answer.result == 0 {
            let target = self.unanswered.iter().position(|one| super::cancel(*one) == open);
            let target = target.expect("a request was both answered and canceled");
            self.unanswered.remove(target);
        }
        self.answers.push((open, answer));
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Device(pub(super) Rc<RefCell<Kernel>>);

impl Read for Device {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        kill_point()?;
        let mut kernel = self.0.borrow_mut();
        let request = kernel.unread.pop_front().ok_or(io::ErrorKind::WouldBlock)?;
        (kernel.repeatable, kernel.last_answer) = (None, None);
        if request.flags & CLOSED == 0 {
            kernel.unanswered.push(request);
        }
        buffer.copy_from_slice(&request.to_bytes());
        kill_point().map(|()| buffer.len())
    }
}

impl Write for Device {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let answer = Record::from_bytes(buffer.try_into().unwrap());
        let mut kernel = self.0.borrow_mut();
        let is_ordered = |open: &&Record| !open.waits && open.lockspace == answer.lockspace;
        // With several such requests, a new daemon assumes that a begun write took place.
        if answer.waits || kernel.unanswered.iter().filter(is_ordered).count() <= 1 {
            kill_point()?;
        }
        kernel.answer(answer);
        kill_point().map(|()| buffer.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
