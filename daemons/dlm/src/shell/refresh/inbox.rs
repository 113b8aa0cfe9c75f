//! The way from the threads of clients and of `lvchange` into the worker's loop.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixDatagram;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};

use crate::core::refresh::{Event, Outcome, Refresh, Rejection, RequestId};

/// The result of a request, with the outcomes by the names of their nodes.
pub(crate) type Response = Result<BTreeMap<String, Outcome>, Rejection>;

#[derive(Debug)]
pub(super) enum Input {
    Request(RequestId, Refresh, Sender<Response>),
    Event(Event),
}

/// The sending end of an [`Inbox`].
#[derive(Clone, Debug)]
pub(super) struct Poster {
    inputs: Sender<Input>,
    waker: Arc<UnixDatagram>,
}

impl Poster {
    pub(super) fn post(&self, input: Input) {
        let _worker_is_ending = self.inputs.send(input);
        let _already_readable = self.waker.send(&[0]);
    }

    /// Makes a request, and returns its number and the channel for its result.
    pub(super) fn request(&self, refresh: Refresh) -> io::Result<(RequestId, Receiver<Response>)> {
        let (id, (sender, receiver)) = (RequestId(exec::random_id()?), mpsc::channel());
        self.post(Input::Request(id, refresh, sender));
        Ok((id, receiver))
    }
}

/// A queue whose descriptor is readable while it has inputs.
#[derive(Debug)]
pub(super) struct Inbox {
    inputs: Receiver<Input>,
    wakeups: UnixDatagram,
}

impl Inbox {
    pub(super) fn open() -> io::Result<(Self, Poster)> {
        let ((sender, inputs), (waker, wakeups)) = (mpsc::channel(), UnixDatagram::pair()?);
        waker.set_nonblocking(true)?;
        wakeups.set_nonblocking(true)?;
        Ok((Self { inputs, wakeups }, Poster { inputs: sender, waker: Arc::new(waker) }))
    }

    pub(super) fn take(&self) -> Vec<Input> {
        while self.wakeups.recv(&mut [0]).is_ok() {}
        self.inputs.try_iter().collect()
    }
}

impl AsFd for Inbox {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.wakeups.as_fd()
    }
}
