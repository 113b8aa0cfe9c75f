//! The `remote` agent, which has the node daemon connect to a remote node.
//!
//! A file marks the connection as started, and lets a restarted node daemon resume it. The monitor
//! checks only that file: the node daemon watches the heartbeats, and the DC reports their loss.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use exec::files::{self, FileOptions, Owner};
use model::remote::{Connection, Endpoint, LinkError, PORT, Request, Response};
use model::{OcfCode, Paths};

use crate::call::{Call, Failure, fail, sleep, with_context};

/// The first and the longest pause between two attempts to connect.
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The part of the timeout that is left for reporting the reason, before the agent is killed.
const REPORT_TIME: Duration = Duration::from_secs(3);

/// Runs an action of `ocf:pacemaker:remote`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let (paths, name) =
        (Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE)), call.instance());
    if name.contains('/') {
        return match call.action.as_str() {
            "stop" => Ok(OcfCode::Ok),
            _ => fail(OcfCode::NotConfigured, "the name of a node must not contain a slash"),
        };
    }
    let file = paths.remotes_dir().join(format!("{name}.json"));
    let timeout_ms = call.meta("timeout").and_then(|ms| ms.parse().ok()).unwrap_or(60_000);
    let timeout = Duration::from_millis(timeout_ms);
    let deadline = Instant::now() + timeout - (timeout / 2).min(REPORT_TIME);
    match call.action.as_str() {
        "start" | "migrate_from" => {
            let json = serde_json::to_vec(&connect(call, &paths, deadline)?).unwrap_or_default();
            let saved = files::make_directory(&paths.remotes_dir(), 0o700, Owner::Writer)
                .and_then(|()| files::replace(&file, &json, FileOptions::RUNTIME));
            with_context(saved, || format!("cannot write {}", file.display()))?;
        }
        "stop" => {
            if file.exists() {
                with_context(std::fs::remove_file(&file), || {
                    format!("cannot remove {}", file.display())
                })?;
            }
            // A node daemon that does not run has no connection, and will not find the file.
            drop(ask(&paths, &Request::Disconnect { name: name.into() }, deadline));
        }
        "monitor" | "status" if !file.exists() => return Ok(OcfCode::NotRunning),
        "validate-all" => drop(endpoint(call)?),
        "monitor" | "status" | "migrate_to" | "reload" | "reload-agent" => {}
        _ => return Ok(OcfCode::UnimplementFeature),
    }
    Ok(OcfCode::Ok)
}

fn endpoint(call: &Call) -> Result<Endpoint, Failure> {
    let host =
        call.parameter("server").or_else(|| call.parameter("addr")).unwrap_or(call.instance());
    match u16::try_from(call.number("port", PORT.into())?) {
        Ok(port) if port > 0 => Ok(Endpoint { host: host.to_owned(), port }),
        _ => fail(OcfCode::NotConfigured, "parameter port must be between 1 and 65535"),
    }
}

/// Tries to connect until `deadline`, or until an attempt shows that none can succeed.
///
/// The DC takes a generic error for a node that was not reached, and ends that failure by itself.
fn connect(call: &Call, paths: &Paths, deadline: Instant) -> Result<Connection, Failure> {
    let endpoint = endpoint(call)?;
    let request = Request::Connect { name: call.instance().into(), endpoint: endpoint.clone() };
    let (mut pause, mut reason) = (PAUSE_FIRST, format!("{endpoint} does not respond"));
    while Instant::now() < deadline {
        match ask(paths, &request, deadline) {
            Ok(Response::Connected(session)) => return Ok(Connection { endpoint, session }),
            Ok(Response::Failed(LinkError::Rejected(why))) => {
                return fail(OcfCode::InvalidParam, why);
            }
            Ok(Response::GaveUp(error)) => return fail(OcfCode::UnknownError, error.to_string()),
            Ok(Response::Failed(error)) => reason = error.to_string(),
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => {
                reason = format!("the node daemon does not respond: {error}");
            }
            Ok(Response::Disconnected) | Err(_) => {}
        }
        sleep(pause.min(deadline.saturating_duration_since(Instant::now())));
        pause = (pause * 2).min(PAUSE_MAX);
    }
    fail(OcfCode::UnknownError, reason)
}

fn ask(paths: &Paths, request: &Request, deadline: Instant) -> io::Result<Response> {
    let mut stream = UnixStream::connect(paths.remotes_socket())?;
    stream.set_read_timeout(Some(
        deadline.saturating_duration_since(Instant::now()).max(PAUSE_FIRST),
    ))?;
    writeln!(stream, "{}", serde_json::to_string(request)?)?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    Ok(serde_json::from_str(&line)?)
}
