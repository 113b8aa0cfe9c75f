//! The state of one request.

use std::cell::RefCell;
use std::io::Write as _;
use std::rc::Rc;

use action::Action;
use admin::progress::{InterruptGuard, TemporaryChange};
use admin::status::{ClusterStatus, StatusRequest};
use admin::{Host, Observer, Progress, Session, Source};
use client::interrupts::SignalGuard;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::failure::{Failure, FailureKind, Result};
use crate::protocol::{Frame, Login, Request};
use crate::seal;
use crate::values::Values;

/// A request, with the session through which its handler reaches the cluster.
#[derive(Debug)]
pub(crate) struct Context {
    pub(crate) request: Request,
    pub(crate) body: Vec<u8>,
    /// The parameters of the route's path, such as `id` in `/resources/{id}`.
    pub(crate) path: Values,
    pub(crate) query: Values,
    /// The fields of a submitted form, without its files.
    pub(crate) form: Values,
    pub(crate) uploads: Vec<Upload>,
    pub(crate) session: Session,
    status: Option<Result<Rc<ClusterStatus>>>,
    progress: ProgressSink,
}

/// A file of a submitted form.
#[derive(Debug)]
pub(crate) struct Upload {
    pub(crate) field: String,
    pub(crate) file_name: String,
    pub(crate) bytes: Vec<u8>,
}

/// The receiver of the session's progress. It collects the messages, or is `None` once the request
/// is a task, whose messages go to pcsd. The flag is `true` for a request of the page.
#[derive(Clone, Debug)]
struct ProgressSink(Rc<RefCell<Option<Vec<String>>>>, bool);

impl Observer for ProgressSink {
    fn progress(&self, progress: Progress) {
        match (&mut *self.0.borrow_mut(), progress) {
            // `pcs` says this of every default. On the page it would be a warning in every setup.
            (_, Progress::Report(report))
                if self.1 && matches!(report.message, pcs::Message::DefaultsMayBeOverridden) => {}
            (Some(_), Progress::Waiting(_)) | (_, Progress::Applying) => {}
            (Some(messages), progress) => messages.push(progress.to_string()),
            (None, Progress::Waiting(pending)) => send(&Frame::Waiting(pending.to_string()), &[]),
            (None, progress) => send(&Frame::Message(progress.to_string()), &[]),
        }
    }

    fn wants_pending_actions(&self) -> bool {
        self.0.borrow().is_none()
    }

    fn temporary_change(&self, change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        Some(Box::new(SignalGuard::new(change.to_string())))
    }
}

/// Splits a name into its stem and its final number, so that `ser2` sorts before `ser10`.
fn numbered(name: &str) -> (&str, Option<u64>) {
    let stem = name.trim_end_matches(|letter: char| letter.is_ascii_digit());
    (stem, name[stem.len()..].parse().ok())
}

/// Writes a frame to pcsd. Errors are ignored, because a change must go on if pcsd has ended.
pub(crate) fn send(frame: &Frame, body: &[u8]) {
    let mut line = serde_json::to_vec(frame).unwrap_or_default();
    line.push(b'\n');
    let mut output = std::io::stdout().lock();
    let _written =
        output.write_all(&line).and_then(|()| output.write_all(body)).and_then(|()| output.flush());
}

impl Context {
    pub(crate) fn new(request: Request, body: Vec<u8>, source: Source, host: Host) -> Self {
        let progress =
            ProgressSink(Rc::new(RefCell::new(Some(Vec::new()))), request.login.is_some());
        let query = request.target.split_once('?').map_or("", |(_, query)| query);
        Self {
            query: Values::parse(query.as_bytes()),
            session: Session::new(source, host).with_observer(progress.clone()),
            path: Values::default(),
            form: Values::default(),
            uploads: Vec::new(),
            status: None,
            request,
            body,
            progress,
        }
    }

    /// Returns the status of the cluster, which is read once for each request.
    pub(crate) fn status(&mut self) -> Result<Rc<ClusterStatus>> {
        let read = || {
            let mut status = self.session.status(&StatusRequest::default())?;
            // The API keeps the order of `pcs`.
            if self.request.login.is_some() {
                let nodes = &mut status.state.snapshot.status.nodes;
                nodes.sort_by(|a, b| numbered(&a.name).cmp(&numbered(&b.name)));
            }
            Ok(Rc::new(status))
        };
        self.status.get_or_insert_with(read).clone()
    }

    /// Returns the status of the cluster if this request has read it already.
    pub(crate) fn known_status(&self) -> Option<&ClusterStatus> {
        self.status.as_ref()?.as_deref().ok()
    }

    /// Returns `true` if this host has a corosync.conf.
    pub(crate) fn has_cluster(&self) -> bool {
        self.session.host().corosync_conf_path().exists()
    }

    /// Returns the reason why the user may not change the cluster, or `None` if the user may.
    pub(crate) fn write_denial(&self) -> Option<&'static str> {
        (!self.request.user.may_write).then_some("Your account may only read")
    }

    /// Returns the reason why the user may not take an action, or `None` if the user may try it.
    pub(crate) fn denial(&self, action: &Action) -> Option<&'static str> {
        let lacks_tokens = action.needs_superuser() && !self.request.user.is_superuser();
        self.write_denial().or(lacks_tokens.then_some("Only hacluster may do this"))
    }

    /// Returns the warnings and steps that the session has reported since the last call.
    pub(crate) fn take_messages(&self) -> Vec<String> {
        self.progress.0.borrow_mut().as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Turns the request into a task, and runs `work`. `next` is the page that shows the result.
    pub(crate) fn run_task(
        &mut self,
        title: String,
        next: String,
        work: impl FnOnce(&mut Session) -> Result<()>,
    ) {
        self.progress.0.replace(None);
        send(&Frame::Started { title, next }, &[]);
        let result = work(&mut self.session);
        if let Some(version) = self.session.undo_version() {
            send(&Frame::Committed(version.to_string()), &[]);
        }
        send(&Frame::Finished(result.err()), &[]);
    }

    /// Encrypts a value for a hidden field of this log-in.
    pub(crate) fn seal<T: Serialize>(&self, value: &T) -> Result<String> {
        seal::seal(&self.login()?.seal_key, value)
            .ok_or_else(|| Failure::new(FailureKind::Internal, "The form cannot be encrypted."))
    }

    /// Decrypts a hidden field of the submitted form.
    pub(crate) fn unseal<T: DeserializeOwned>(&self, field: &str) -> Result<T> {
        let detail = "The form belongs to an earlier log-in. Open it again.";
        seal::open(&self.login()?.seal_key, self.form.raw(field))
            .ok_or_else(|| Failure::new(FailureKind::Malformed, detail))
    }

    pub(crate) fn login(&self) -> Result<&Login> {
        let missing = || Failure::new(FailureKind::Unauthenticated, "This page needs a log-in.");
        self.request.login.as_ref().ok_or_else(missing)
    }
}

#[cfg(test)]
mod tests {
    use super::{ClusterStatus, Context, Rc, numbered};

    impl Context {
        /// Replaces the status, so that a test on a CIB file can show a running cluster.
        pub(crate) fn set_status(&mut self, status: ClusterStatus) {
            self.status = Some(Ok(Rc::new(status)));
        }
    }

    #[test]
    fn nodes_sort_by_their_numbers() {
        let mut names = ["ser10", "ser2", "db", "ser"];
        names.sort_by_key(|name| numbered(name));
        assert_eq!(names, ["db", "ser", "ser2", "ser10"]);
    }
}
