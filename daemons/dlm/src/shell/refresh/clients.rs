//! Accepts local clients, and serves and speaks the protocol of `dlm_tool refresh`.
//!
//! That client sends a [`Refresh`] as JSON, closes its sending side, and reads a [`Response`].

use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use nix::sys::socket::{getsockopt, sockopt};

use model::Paths;

use super::inbox::{Poster, Response};
use crate::core::refresh::Refresh;
use crate::shell::process::sleep;

/// The time for which a client may stall.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(10);
/// The limit for the clients of one socket. Further ones are disconnected.
const CLIENTS_MAX: usize = 128;
const REQUEST_SIZE_MAX: u64 = 1024;
const ACCEPT_RETRY: Duration = Duration::from_secs(1);

/// Serves each client of the user `uid` on a thread of its own, until the process ends.
pub(super) fn accept<F>(listener: UnixListener, uid: u32, serve: F) -> io::Result<()>
where
    F: Fn(UnixStream) -> io::Result<()> + Send + Sync + 'static,
{
    let serve = Arc::new(serve);
    let run = move || {
        loop {
            let Ok((stream, _)) = listener.accept() else {
                sleep(ACCEPT_RETRY);
                continue;
            };
            let is_admitted = Arc::strong_count(&serve) <= CLIENTS_MAX
                && getsockopt(&stream, sockopt::PeerCredentials).is_ok_and(|one| one.uid() == uid)
                && set_timeouts(&stream, CLIENT_TIMEOUT).is_ok();
            if is_admitted {
                let serve = Arc::clone(&serve);
                let _turned_away = thread::Builder::new().spawn(move || {
                    if let Err(error) = (*serve)(stream) {
                        tracing::debug!("a request to refresh a volume was interrupted: {error}");
                    }
                });
            }
        }
    };
    thread::Builder::new().name("refresh".into()).spawn(run).map(drop)
}

fn set_timeouts(stream: &UnixStream, timeout: Duration) -> io::Result<()> {
    stream.set_read_timeout(Some(timeout))?;
    stream.set_write_timeout(Some(timeout))
}

pub(super) fn socket(paths: &Paths) -> PathBuf {
    paths.dlm_dir().join("refresh.sock")
}

/// Serves `dlm_tool refresh` for the user `uid`.
pub(super) fn listen(paths: &Paths, uid: u32, poster: Poster) -> io::Result<()> {
    let _missing = fs::remove_file(socket(paths));
    accept(UnixListener::bind(socket(paths))?, uid, move |mut stream| {
        let mut request = Vec::new();
        (&stream).take(REQUEST_SIZE_MAX).read_to_end(&mut request)?;
        let (_, response) = poster.request(serde_json::from_slice(&request)?)?;
        stream.write_all(&serde_json::to_vec(&response.recv().map_err(io::Error::other)?)?)
    })
}

/// Sends a request to the worker, and waits for its result.
pub(crate) fn ask(paths: &Paths, refresh: &Refresh, timeout: Duration) -> io::Result<Response> {
    let mut stream = UnixStream::connect(socket(paths))?;
    set_timeouts(&stream, timeout)?;
    stream.write_all(&serde_json::to_vec(refresh)?)?;
    stream.shutdown(Shutdown::Write)?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response)?;
    Ok(serde_json::from_slice(&response)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the greeting that this user gets from a socket that is for the user `uid`.
    fn greeting(uid: u32) -> String {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("socket");
        let listener = UnixListener::bind(&path).unwrap();
        accept(listener, uid, |mut stream| stream.write_all(b"hello")).unwrap();
        io::read_to_string(UnixStream::connect(&path).unwrap()).unwrap()
    }

    #[test]
    fn another_user_is_disconnected() {
        let own = nix::unistd::geteuid().as_raw();
        assert_eq!([own, own + 1].map(greeting), ["hello", ""]);
    }
}
