//! Serves the requests that lvmlockd makes through libdlmcontrol after `lvextend`.
//!
//! The library connects to the abstract stream socket `dlmc_sock`. Each request and each response
//! begins with a header of 96 bytes. Numbers have 32 bits in the host's byte order. This format was
//! recorded from libdlmcontrol 4.2.0 and 4.3.0 against a mock server.
//!
//! | offset | field |
//! |---|---|
//! | 0, 4 | 0xD13CD13C, 0x00010001 |
//! | 8 | operation: 15 for `dlmc_run_start`, 16 for `dlmc_run_check` |
//! | 16 | length, including the header |
//! | 20 | in a start: a node, or 0. In its response: 0, or a negative error number |
//! | 24 | flags; in a check 1 clears and 2 cancels the run |
//! | 32 | the UUID of the run as text, padded with zeros to 64 bytes |
//!
//! A start is followed by a command line, padded with zeros to 1024 bytes. Its response is a header
//! with a new UUID. The response to a check is followed by the status: 1 waiting, 2 done, 4 failed.
//! A client can repeat a check on one connection. The node and the flags are ignored here.
//!
//! The command line is never run. It only names a volume, and any other line is refused.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::sync::mpsc::{Receiver, TryRecvError};
use std::sync::{Mutex, PoisonError};

use nix::libc::EINVAL;

use super::clients;
use super::inbox::{Poster, Response};
use crate::core::refresh::{Outcome, Refresh, Volume};

const SOCKET: &str = "dlmc_sock";

const HEADER_SIZE: usize = 96;
const COMMAND_SIZE: usize = 1024;
const UUID_OFFSET: usize = 32;
const MAGIC: u32 = 0xD13C_D13C;
const VERSION: u32 = 0x0001_0001;

const START: u32 = 15;
const CHECK: u32 = 16;

const WAITING: u32 = 1;
const DONE: u32 = 2;
const FAILED: u32 = 4;

/// The number of runs whose status is kept. An older one counts as failed.
const RUNS_MAX: usize = 256;

#[derive(Debug, PartialEq, Eq)]
enum Request {
    Refresh(Volume),
    /// A start of this command line, which is no refresh.
    OtherCommand(String),
    /// A check of the run with this UUID.
    Check(String),
}

#[derive(Debug)]
struct Run {
    uuid: String,
    status: u32,
    response: Receiver<Response>,
}

#[derive(Debug)]
struct Server {
    poster: Poster,
    runs: Mutex<VecDeque<Run>>,
}

/// Serves the clients of the user `uid` on other threads.
pub(super) fn listen(uid: u32, poster: Poster) -> io::Result<()> {
    let listener = UnixListener::bind_addr(&SocketAddr::from_abstract_name(SOCKET)?)?;
    let server = Server { poster, runs: Mutex::default() };
    clients::accept(listener, uid, move |stream| server.converse(&stream, &stream))
}

impl Server {
    fn converse(&self, mut input: impl Read, mut output: impl Write) -> io::Result<()> {
        loop {
            match read_request(&mut input) {
                Ok(request) => output.write_all(&self.respond(request)?)?,
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(()),
                Err(error) => return Err(error),
            }
        }
    }

    fn respond(&self, request: Request) -> io::Result<Vec<u8>> {
        Ok(match request {
            Request::Refresh(volume) => encode(START, 0, &self.start(volume)?, &[]),
            Request::OtherCommand(line) => {
                tracing::error!(
                    "refusing to run '{}' on other nodes: dlm_controld only refreshes volumes",
                    line.escape_debug()
                );
                encode(START, -EINVAL, "", &[])
            }
            Request::Check(uuid) => encode(CHECK, 0, "", &self.check(&uuid).to_ne_bytes()),
        })
    }

    /// Requests a refresh, and returns the UUID of its run.
    fn start(&self, volume: Volume) -> io::Result<String> {
        let (id, response) = self.poster.request(Refresh { volume, sectors: None })?;
        let mut uuid = format!("{:032x}", id.0);
        for at in [20, 16, 12, 8] {
            uuid.insert(at, '-');
        }
        let mut runs = self.runs.lock().unwrap_or_else(PoisonError::into_inner);
        runs.truncate(RUNS_MAX - 1);
        runs.push_front(Run { uuid: uuid.clone(), status: WAITING, response });
        Ok(uuid)
    }

    /// Returns the status of a run. The runs of an earlier worker have failed.
    fn check(&self, uuid: &str) -> u32 {
        let mut runs = self.runs.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(run) = runs.iter_mut().find(|run| run.uuid == uuid) else { return FAILED };
        if run.status == WAITING {
            run.status = match run.response.try_recv() {
                Ok(Ok(outcomes)) if outcomes.values().all(Outcome::is_confirmed) => DONE,
                Ok(_) | Err(TryRecvError::Disconnected) => FAILED,
                Err(TryRecvError::Empty) => WAITING,
            };
        }
        run.status
    }
}

fn read_request(input: &mut impl Read) -> io::Result<Request> {
    let mut header = [0; HEADER_SIZE];
    input.read_exact(&mut header)?;
    let number = |at: usize| u32::from_ne_bytes(std::array::from_fn(|byte| header[at + byte]));
    let body_size = usize::try_from(number(16)).ok().and_then(|all| all.checked_sub(HEADER_SIZE));
    match (number(0), number(8), body_size) {
        (MAGIC, START, Some(COMMAND_SIZE)) => {
            let mut body = [0; COMMAND_SIZE];
            input.read_exact(&mut body)?;
            let line = text_of(&body);
            Ok(volume_of(&line).map_or(Request::OtherCommand(line), Request::Refresh))
        }
        (MAGIC, CHECK, Some(0)) => Ok(Request::Check(text_of(&header[UUID_OFFSET..]))),
        _ => Err(io::Error::other("it is neither the start nor the check of a run")),
    }
}

/// Returns the text before the first zero byte.
fn text_of(field: &[u8]) -> String {
    let text = field.split(|byte| *byte == 0).next().unwrap_or_default();
    String::from_utf8_lossy(text).into_owned()
}

/// Returns the volume of a line such as `lvm lvchange --refresh --nolocking /dev//VG/LV`.
fn volume_of(line: &str) -> Option<Volume> {
    let words: Vec<&str> = line.split_ascii_whitespace().collect();
    let ["lvm", "lvchange", "--refresh", options @ .., path] = words.as_slice() else {
        return None;
    };
    let are_known = options.iter().all(|option| matches!(*option, "--partial" | "--nolocking"));
    path.parse().ok().filter(|_| are_known)
}

fn encode(operation: u32, result: i32, uuid: &str, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(HEADER_SIZE + body.len()).unwrap_or_default();
    let mut bytes = [MAGIC, VERSION, operation, 0, length].map(u32::to_ne_bytes).concat();
    bytes.extend(result.to_ne_bytes());
    bytes.resize(UUID_OFFSET, 0);
    bytes.extend(uuid.bytes());
    bytes.resize(HEADER_SIZE, 0);
    bytes.extend_from_slice(body);
    bytes
}

#[cfg(test)]
#[cfg(target_endian = "little")]
mod tests {
    use super::super::inbox::{Inbox, Input};
    use super::*;
    use crate::core::refresh::Rejection;

    /// The recorded beginnings of the library's requests.
    const START_HEAD: &[u8] =
        b"\x3c\xd1\x3c\xd1\x01\0\x01\0\x0f\0\0\0\0\0\0\0\x60\x04\0\0\0\0\0\0\x01";
    const CHECK_HEAD: &[u8] =
        b"\x3c\xd1\x3c\xd1\x01\0\x01\0\x10\0\0\0\0\0\0\0\x60\0\0\0\0\0\0\0\x01";
    const LINE: &str = "lvm lvchange --refresh --partial --nolocking /dev//shared/data ";

    fn request(head: &[u8], offset: usize, text: &str, size: usize) -> Vec<u8> {
        let mut bytes = head.to_vec();
        bytes.resize(offset, 0);
        bytes.extend(text.bytes());
        bytes.resize(size, 0);
        bytes
    }

    fn start(line: &str) -> Vec<u8> {
        request(START_HEAD, 96, line, 1120)
    }

    fn new_server() -> (Server, Inbox) {
        let (inbox, poster) = Inbox::open().unwrap();
        (Server { poster, runs: Mutex::default() }, inbox)
    }

    fn exchange(server: &Server, request: &[u8]) -> io::Result<Vec<u8>> {
        let mut response = Vec::new();
        server.converse(request, &mut response)?;
        Ok(response)
    }

    fn status(server: &Server, uuid: &str) -> Vec<u8> {
        exchange(server, &request(CHECK_HEAD, 32, uuid, 96)).unwrap().split_off(96)
    }

    #[test]
    fn a_run_is_done_only_if_all_nodes_have_confirmed() {
        let on_ser2 = |outcome: Outcome| -> Response { Ok([("ser2".to_owned(), outcome)].into()) };
        for (response, expected) in [
            (on_ser2(Outcome::Refreshed), 2),
            (on_ser2(Outcome::Inactive), 2),
            (on_ser2(Outcome::Failed("no disk".into())), 4),
            (on_ser2(Outcome::Silent), 4),
            (Err(Rejection::Busy), 4),
        ] {
            let (server, inbox) = new_server();
            let started = exchange(&server, &start(LINE)).unwrap();
            let uuid = text_of(&started[32..]);
            assert_eq!((started.len(), uuid.len()), (96, 36));
            assert_eq!(started[20..24], [0; 4]);
            let Some(Input::Request(_, refresh, client)) = inbox.take().pop() else { panic!() };
            assert_eq!(refresh, Refresh { volume: "shared/data".parse().unwrap(), sectors: None });
            assert_eq!(status(&server, &uuid), [1, 0, 0, 0]);
            client.send(response).unwrap();
            for _ in 0..2 {
                assert_eq!(status(&server, &uuid), [expected, 0, 0, 0]);
            }
            let (restarted, _) = new_server();
            assert_eq!(status(&restarted, &uuid), [4, 0, 0, 0]);
        }
    }

    #[test]
    fn every_other_command_is_refused() {
        let (server, inbox) = new_server();
        for line in [
            "",
            "true",
            "lvm lvs shared/data",
            "lvm lvchange --refresh",
            "lvm lvchange --refresh shared",
            "lvm lvchange --refresh -an shared/data",
            "lvm lvchange --refresh shared/data shared/other",
            "lvm lvchange --refresh shared/data;true",
        ] {
            let response = exchange(&server, &start(line)).unwrap();
            assert_eq!(response[20..24], (-EINVAL).to_ne_bytes(), "{line}");
        }
        assert!(inbox.take().is_empty());
    }

    #[test]
    fn a_damaged_request_gets_no_response() {
        let (server, inbox) = new_server();
        for offset in [0, 8, 16, 19] {
            let mut damaged = start(LINE);
            damaged[offset] ^= 0x80;
            assert!(exchange(&server, &damaged).is_err(), "{offset}");
        }
        assert!(exchange(&server, &start(LINE)[..1119]).unwrap().is_empty());
        assert!(inbox.take().is_empty());
    }
}
