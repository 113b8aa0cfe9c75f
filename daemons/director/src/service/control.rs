//! The control socket of a director. Each request and each response is one line of JSON.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

use model::Paths;
use nix::sys::signal::{self, Signal};
use nix::sys::socket::getsockopt;
use nix::sys::socket::sockopt::PeerCredentials;
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};

use super::ServerReport;
use crate::nftables::sanitize_name;

/// The timeout of a request on the control socket. The load balancer process responds between two
/// steps of its event loop, and no step takes longer than this.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// A request on a director's control socket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ControlRequest {
    /// Return the states of the real servers.
    Status,
    /// Verify the kernel state and repair it if necessary.
    Check,
    /// Apply these parameters.
    Change(BTreeMap<String, String>),
    /// Shut down. The connection closes when the shutdown is complete.
    Stop,
}

/// A response on a director's control socket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ControlResponse {
    /// The real servers.
    #[serde(default)]
    pub(super) servers: Vec<ServerReport>,
    /// The error message, if the request failed.
    #[serde(default)]
    pub(super) trouble: Option<String>,
}

/// The outcome of a request to a director.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestOutcome<T> {
    /// The director responded.
    Responded(T),
    /// No director was started on this host, or it was stopped.
    Absent,
    /// The director was started, but did not respond or reported an error.
    Failed(String),
}

/// Returns the path of a director's runtime file with the extension `kind`.
pub(crate) fn file(id: &str, kind: &str) -> PathBuf {
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    paths.run_dir().join(format!("director-{}.{kind}", sanitize_name(id)))
}

pub(super) fn socket(id: &str) -> PathBuf {
    file(id, "sock")
}

pub(super) fn send_request(id: &str, request: &ControlRequest) -> RequestOutcome<ControlResponse> {
    let path = socket(id);
    let stream = match UnixStream::connect(&path) {
        Ok(stream) => stream,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return RequestOutcome::Absent,
        Err(error) => {
            return RequestOutcome::Failed(format!("the director process has exited: {error}"));
        }
    };
    match exchange(&stream, request) {
        Ok(answer) => RequestOutcome::Responded(answer),
        Err(error) => {
            RequestOutcome::Failed(format!("the director process does not respond: {error}"))
        }
    }
}

/// Kills an unresponsive director process, which could otherwise keep changing the kernel state.
pub(super) fn kill(id: &str) {
    let Ok(stream) = UnixStream::connect(socket(id)) else { return };
    let listener = getsockopt(&stream, PeerCredentials).map(|peer| Pid::from_raw(peer.pid()));
    if listener.and_then(|process| signal::kill(process, Signal::SIGKILL)).is_ok() {
        tracing::warn!("director {id} did not respond and was killed");
    }
}

fn exchange(mut stream: &UnixStream, request: &ControlRequest) -> io::Result<ControlResponse> {
    stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    stream.set_write_timeout(Some(REQUEST_TIMEOUT))?;
    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    stream.write_all(&line)?;
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer)?;
    Ok(serde_json::from_str(&answer)?)
}

/// Returns the real servers of a director on this host.
pub fn status(id: &str) -> RequestOutcome<Vec<ServerReport>> {
    match send_request(id, &ControlRequest::Status) {
        RequestOutcome::Responded(answer) => RequestOutcome::Responded(answer.servers),
        RequestOutcome::Absent => RequestOutcome::Absent,
        RequestOutcome::Failed(why) => RequestOutcome::Failed(why),
    }
}
