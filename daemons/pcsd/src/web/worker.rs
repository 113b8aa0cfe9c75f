//! Starts worker processes and reads their output. `web::protocol` defines the messages.

use std::io;
use std::process::Stdio;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use rustix::process::{Pid, Signal};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdout, Command};
use tokio::sync::Semaphore;
use web::FailureKind;
use web::protocol::{Frame, Request};

use super::response::Refusal;

/// The maximum number of concurrent workers that only read.
const READERS_MAX: usize = 4;

/// The timeout of a reading request, including its wait for a free worker.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The size limits of a worker's output in bytes.
const FRAME_MAX: u64 = 1 << 20;
const RESPONSE_MAX: u64 = 64 << 20;

/// The only headers that a worker may set. A worker has the rights of its user, so it must not set
/// cookies or policies.
const ALLOWED_HEADERS: [&str; 6] =
    ["allow", "content-disposition", "content-type", "etag", "location", "retry-after"];

/// The variables that a worker inherits, because they locate files, agents and the time zone.
const INHERITED_VARIABLES: [&str; 5] =
    [model::paths::ROOT_VARIABLE, "OCF_ROOT", "PATH", "TZ", "TZDIR"];

/// The `PATH` of a worker if pcsd has none.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The scheduling priority of a worker. Both are below that of the cluster's daemons and agents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Priority {
    /// A user or a program is waiting for the response.
    Interactive,
    /// The request is a live update or a scrape.
    Background,
}

impl Priority {
    fn niceness(self) -> i32 {
        match self {
            Self::Interactive => 5,
            Self::Background => 10,
        }
    }
}

/// The complete response of a worker.
#[derive(Clone, Debug)]
pub(super) struct Output {
    status: StatusCode,
    headers: Vec<(String, String)>,
    body: Bytes,
}

impl IntoResponse for Output {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::from(self.body));
        *response.status_mut() = self.status;
        for (name, value) in self.headers {
            let name = ALLOWED_HEADERS.into_iter().find(|known| known.eq_ignore_ascii_case(&name));
            if let (Some(name), Ok(value)) = (name, HeaderValue::from_bytes(value.as_bytes())) {
                response.headers_mut().insert(HeaderName::from_static(name), value);
            }
        }
        response
    }
}

/// A running worker process.
#[derive(Debug)]
pub(super) struct Worker {
    child: Child,
    output: BufReader<ChildStdout>,
    /// `true` if the worker only reads, and so is killed when this handle is dropped.
    is_reader: bool,
}

impl Worker {
    /// Starts a worker that may change the cluster, and so is never killed.
    pub(super) async fn start_change(request: &Request, body: &[u8]) -> io::Result<Self> {
        Self::start(request, body, Priority::Interactive, false).await
    }

    /// Starts a worker and sends it the request.
    async fn start(
        request: &Request,
        body: &[u8],
        priority: Priority,
        is_reader: bool,
    ) -> io::Result<Self> {
        // This link leads to the running version even after an upgrade has replaced the file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("systole").arg(web::worker::ROLE);
        if !request.user.is_superuser() {
            command.arg(format!("--user={}", request.user.name));
        }
        let inherited = INHERITED_VARIABLES
            .into_iter()
            .filter_map(|name| Some((name, std::env::var_os(name)?)));
        command.env_clear().env("PATH", DEFAULT_PATH).envs(inherited);
        // In its own process group, a change is not hit by a signal to pcsd's group.
        command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn()?;
        let (Some(mut input), Some(output)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };
        let worker = Self { child, output: BufReader::new(output), is_reader };
        // The worker starts no thread before it has its request, so all threads inherit this.
        if let Some(pid) = worker.pid()
            && let Err(error) = rustix::process::setpriority_process(Some(pid), priority.niceness())
        {
            tracing::debug!(%error, "cannot lower the priority of a web worker");
        }
        let mut line = serde_json::to_vec(request)?;
        line.push(b'\n');
        input.write_all(&line).await?;
        input.write_all(body).await?;
        Ok(worker)
    }

    /// Returns the process ID, unless the process has been reaped.
    fn pid(&self) -> Option<Pid> {
        Pid::from_raw(self.child.id()?.try_into().ok()?)
    }

    /// Reads the next frame. Fails at the end of the output.
    pub(super) async fn frame(&mut self) -> io::Result<Frame> {
        let mut line = Vec::new();
        (&mut self.output).take(FRAME_MAX).read_until(b'\n', &mut line).await?;
        // The parser's message is not passed on, because it can quote the output.
        serde_json::from_slice(&line).map_err(|_| io::Error::other("the worker sent no result"))
    }

    /// Reads the body that follows `head`, and waits for the end of the worker.
    pub(super) async fn response(mut self, head: Frame) -> io::Result<Output> {
        let invalid = || io::Error::other("the worker sent an invalid response");
        let Frame::Response { status: status @ 200..600, headers } = head else {
            return Err(invalid());
        };
        let mut body = Vec::new();
        (&mut self.output).take(RESPONSE_MAX).read_to_end(&mut body).await?;
        if body.len() as u64 == RESPONSE_MAX {
            return Err(io::Error::other("the worker's response is too large"));
        }
        let exit = self.child.wait().await?;
        if !exit.success() {
            return Err(io::Error::other(format!("the worker ended with {exit}")));
        }
        let status = StatusCode::from_u16(status).map_err(|_| invalid())?;
        Ok(Output { status, headers, body: body.into() })
    }

    /// Discards the remaining output, and waits for the end of the worker.
    pub(super) async fn wait(mut self) {
        let _closed = tokio::io::copy_buf(&mut self.output, &mut tokio::io::sink()).await;
        let _ended = self.child.wait().await;
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        if let Some(pid) = self.pid().filter(|_| self.is_reader) {
            // The worker may have ended already. The runtime reaps it in both cases.
            let _ended = rustix::process::kill_process_group(pid, Signal::KILL);
        }
    }
}

/// Runs the workers of requests that change nothing, and limits their number.
#[derive(Debug)]
pub(super) struct Readers(Semaphore);

impl Readers {
    pub(super) fn new() -> Self {
        Self(Semaphore::new(READERS_MAX))
    }

    /// Runs a worker to its end. If the future is dropped, the worker is killed.
    pub(super) async fn run(
        &self,
        request: &Request,
        priority: Priority,
    ) -> Result<Output, Refusal> {
        let run = async {
            let _slot = self.0.acquire().await;
            let mut worker = Worker::start(request, &[], priority, true).await?;
            let head = worker.frame().await?;
            worker.response(head).await
        };
        let Ok(result) = tokio::time::timeout(READ_TIMEOUT, run).await else {
            let detail = format!("There was no response within {} s.", READ_TIMEOUT.as_secs());
            return Err(Refusal::new(FailureKind::Timeout, detail));
        };
        result.map_err(|error| Refusal::internal(&error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_sets_no_cookie_and_no_policy() {
        let headers = [("Set-Cookie", "a=b"), ("cache-control", "public"), ("ETag", "\"1\"")];
        let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let response =
            Output { status: StatusCode::OK, headers, body: Bytes::new() }.into_response();
        assert_eq!(response.headers().keys().collect::<Vec<_>>(), ["etag"]);
    }
}
