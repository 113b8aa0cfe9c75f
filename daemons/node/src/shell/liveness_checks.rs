//! Pings and restarts the executor, and tests this node's own peer port.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

use wire::hands::RepetitionsRequest;
use wire::hands::hands_client::HandsClient;

use crate::core::Input;
use crate::core::host_facts::Incident;

/// The timeout for one check of the executor or of this node's own port. It keeps the number of
/// running checks small.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs background checks of the executor and of this node's own port when the daemon's state
/// machine requests them.
pub(super) struct LivenessChecks {
    executor_socket: PathBuf,
    running: JoinSet<Option<Input>>,
}

impl LivenessChecks {
    pub(super) fn new(executor_socket: PathBuf) -> Self {
        Self { executor_socket, running: JoinSet::new() }
    }

    /// Returns the next result of a check as an input for the state machine, or `None` if no check
    /// is running.
    pub(super) async fn next(&mut self) -> Option<Input> {
        loop {
            if let Ok(Some(input)) = self.running.join_next().await? {
                return Some(input);
            }
        }
    }

    /// Pings the executor with a request that goes through its event loop and that all versions
    /// respond to.
    pub(super) fn ping_executor(&mut self) {
        let socket = self.executor_socket.clone();
        let ping = async move {
            let mut client = HandsClient::new(wire::client::connect(&socket).await.ok()?);
            // No resource has this ID, so the response is empty. An empty ID would select all.
            let request = RepetitionsRequest { resource: "#ping".to_owned() };
            match client.repetitions(request).await {
                Err(status) if status.code() != tonic::Code::Unimplemented => None,
                Ok(_) | Err(_) => Some(Input::ExecutorResponded),
            }
        };
        self.running.spawn(async { timeout(CHECK_TIMEOUT, ping).await.ok()? });
    }

    /// Kills the executor. systemd or pcsd starts the next one, which takes over the running operations.
    pub(super) fn restart_executor(&mut self) {
        let socket = self.executor_socket.clone();
        self.running.spawn(async move {
            // If nothing is listening, the executor has already exited.
            timeout(CHECK_TIMEOUT, kill_listener(&socket)).await.ok()?.ok()?;
            Some(Input::Incident(Incident::ExecutorKilled))
        });
    }

    /// Tests whether a TCP connection to one of this node's own addresses can be made.
    pub(super) fn test_own_port(&mut self, addresses: Vec<SocketAddr>) {
        self.running.spawn(async move {
            for address in addresses {
                if let Ok(Ok(_)) = timeout(CHECK_TIMEOUT / 2, TcpStream::connect(address)).await {
                    return Some(Input::OwnPortTested { is_open: true });
                }
            }
            Some(Input::OwnPortTested { is_open: false })
        });
    }
}

/// Kills the process that listens on `socket`. The kernel reports the listener's PID even if the
/// listener never accepts the connection.
async fn kill_listener(socket: &Path) -> io::Result<()> {
    let pid = UnixStream::connect(socket).await?.peer_cred()?.pid();
    // A process in another PID namespace is reported as 0, which would kill our own process group.
    let pid = pid.filter(|pid| *pid > 1).ok_or(io::ErrorKind::NotFound)?;
    Ok(kill(Pid::from_raw(pid), Signal::SIGKILL)?)
}
