//! The sockets on which the worker describes itself. A client connects and reads one JSON value.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixListener;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use model::Paths;

use super::error::file_error;
use crate::core::link::Cluster;
use crate::core::plock::Listed;
use crate::core::report::Report;

/// The time for which a client may leave a large response unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// The state of a running `dlm_controld`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The process ID of the worker.
    pub pid: u32,
    /// The process ID of the keeper, if it runs.
    pub keeper: Option<u32>,
    pub version: String,
    pub report: Report,
    /// `None` without a connection to the node daemon.
    pub cluster: Option<Cluster>,
    /// `true` if programs can join lockspaces.
    pub is_ready: bool,
    /// A conflict between the cluster and the kernel, with its remedy.
    pub problem: Option<String>,
    /// The effective settings, by their names in `dlm.conf`.
    pub settings: BTreeMap<String, String>,
    /// The POSIX locks and waiting requests of this node, if they were asked for.
    pub plocks: Option<Vec<Listed>>,
}

/// The amount of detail in a [`Status`]. Each has its own socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    Lockspaces,
    Plocks,
}

impl Detail {
    pub(crate) fn socket(self, paths: &Paths) -> PathBuf {
        paths.dlm_dir().join(match self {
            Self::Lockspaces => "status.sock",
            Self::Plocks => "plocks.sock",
        })
    }
}

/// A listening socket. Its directory admits only root.
#[derive(Debug)]
pub(super) struct StatusSocket(UnixListener);

impl StatusSocket {
    pub(super) fn bind(paths: &Paths, detail: Detail) -> io::Result<Self> {
        let path = detail.socket(paths);
        let _missing = fs::remove_file(&path);
        let bound = UnixListener::bind(&path).and_then(|listener| {
            listener.set_nonblocking(true)?;
            Ok(Self(listener))
        });
        bound.map_err(|error| file_error("listen on", &path, error))
    }

    /// Responds to one client without waiting for it.
    pub(super) fn respond(&self, status: &Status) -> io::Result<()> {
        let (mut stream, _) = self.0.accept()?;
        let bytes = serde_json::to_vec(status)?;
        stream.set_nonblocking(true)?;
        let written = stream.write(&bytes)?;
        if written < bytes.len() {
            stream.set_nonblocking(false)?;
            stream.set_write_timeout(Some(WRITE_TIMEOUT))?;
            std::thread::Builder::new().spawn(move || stream.write_all(&bytes[written..]))?;
        }
        Ok(())
    }
}

impl AsFd for StatusSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}
