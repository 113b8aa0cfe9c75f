//! The messages between pcsd and a worker.
//!
//! pcsd writes a [`Request`] as one line of JSON to the worker's standard input, followed by the
//! body. The worker writes lines of JSON, each a [`Frame`]. It sends either one
//! [`Frame::Response`] followed by the body, or the frames of a task.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use status::time::Time;

use crate::failure::Failure;

/// The prefix of the API's paths.
pub const API_PREFIX: &str = "/systole/v1";

/// The name of the form field that carries [`Login::form_token`].
pub const TOKEN_FIELD: &str = "_token";

/// The header with which the page's script marks a reload that the user did not ask for.
pub const REFRESH_HEADER: &str = "systole-refresh";

/// An HTTP request of an authenticated user.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// The value of the `Host` header.
    pub host: String,
    pub content_type: Option<String>,
    pub if_match: Option<String>,
    pub user: User,
    /// The browser's log-in, or `None` for a request to the API.
    pub login: Option<Login>,
    /// The task that the path names, if it exists and belongs to the user.
    pub task: Option<Task>,
}

/// The sender of a request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct User {
    pub name: String,
    /// `false` if `pcs_settings.conf` or the access lists allow the user only to read.
    pub may_write: bool,
}

impl User {
    /// Returns `true` for root and hacluster, whose workers run as root.
    pub fn is_superuser(&self) -> bool {
        cib::acl::is_exempt(&self.name)
    }
}

/// The secrets and the state of one log-in.
#[derive(Clone, Serialize, Deserialize)]
pub struct Login {
    /// The value that each form of this log-in must send back.
    pub form_token: String,
    /// The key that encrypts the state that travels in hidden fields. It never leaves the host.
    pub seal_key: [u8; 32],
    /// The edits that the user has collected but not applied, encrypted with `seal_key`.
    pub draft: Option<String>,
}

/// The size limit of [`Login::draft`] in bytes.
pub const DRAFT_MAX: usize = 256 << 10;

impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login").finish_non_exhaustive()
    }
}

impl Login {
    /// Returns `true` if `token` is this log-in's form token. The time does not depend on the
    /// position of a difference.
    pub fn accepts(&self, token: &str) -> bool {
        let digest = |text: &str| ring::digest::digest(&ring::digest::SHA256, text.as_bytes());
        digest(token).as_ref() == digest(&self.form_token).as_ref()
    }
}

/// A message from a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Frame {
    /// The head of the response. The rest of the output is the body.
    Response { status: u16, headers: Vec<(String, String)> },
    /// The request has become a task. pcsd responds with the task's address.
    Started { title: String, next: String },
    /// Replaces [`Login::draft`], unless another request has changed it. It may precede any frame.
    Draft { old: Option<String>, new: Option<String> },
    /// A finished step or a warning of the task.
    Message(String),
    /// The actions for which the task is waiting now.
    Waiting(String),
    /// The version of the configuration that the task's last commit has produced.
    Committed(String),
    /// The end of the task, with its error if it failed.
    Finished(Option<Failure>),
}

/// A change that runs independently of the request that started it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Task {
    pub id: String,
    pub title: String,
    pub start_time: Time,
    pub state: TaskState,
    /// The finished steps and the warnings so far.
    pub messages: Vec<String>,
    /// The actions for which a running task is waiting.
    pub waiting: Option<String>,
    pub error: Option<Failure>,
    /// The version of the configuration that a finished task has produced, if it committed one.
    #[serde(default)]
    pub version: Option<String>,
    /// The path of the page that shows the result.
    pub next: String,
}

/// The tasks of one user on one host.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct TaskList {
    /// The running tasks and those that have ended within the last hour, oldest first.
    pub tasks: Vec<Task>,
}

/// The state of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaskState {
    Running,
    Done,
    /// The task has ended with an error. The error's kind tells whether anything was changed.
    Failed,
}
