//! Keeps a remote node connected while its executor is replaced, as in an upgrade.
//!
//! A restart can outlast both the token and the watchdog's timeout. The stand-in is a gateway without
//! an executor. It starts while the old executor still runs, kills that one, takes its port, and ends
//! when the next executor is ready. Meanwhile it sends heartbeats and gets leases like any gateway, so
//! no timeout is suspended, and the router, sbd and the old executor may be of any version. Commands
//! are lost, and the DC repeats them after the next connection.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::io::AsyncReadExt as _;
use tokio::net::{TcpListener, UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use model::remote::PROGRAM;
use model::{BootId, Paths};

use super::{gateway, host, tls};
use crate::shell;

/// The longest wait for the next executor. Nothing monitors the resources meanwhile.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(60);
/// The interval between attempts to take the port.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The length to which the kernel truncates the name of a process.
const NAME_MAX: usize = 15;

fn socket(paths: &Paths) -> PathBuf {
    paths.run_dir().join("remote-stand-in.sock")
}

/// Kills the executor `process`, and stands in until the next one calls [`relieve`].
pub(super) async fn run(process: i32, port: Option<u16>, paths: Paths) -> io::Result<()> {
    let name = std::fs::read_to_string(format!("/proc/{process}/comm")).unwrap_or_default();
    if Some(name.trim_end()) != PROGRAM.get(..NAME_MAX) {
        return Err(io::Error::other(format!("process {process} is not {PROGRAM}")));
    }
    let addresses = host::addresses(port, &paths)?;
    let boot = exec::boot_id(&crate::paths::Paths::default().boot_id())?;
    let stand_in = StandIn::prepare(paths, addresses, boot)?;
    kill(Pid::from_raw(process), Signal::SIGKILL)?;
    tracing::info!("keeping the connection to the cluster until the next executor has started");
    stand_in.serve().await
}

/// Makes a stand-in end, and waits until its port is free.
pub(super) async fn relieve(paths: &Paths) {
    if let Ok(mut stand_in) = UnixStream::connect(socket(paths)).await {
        // The stand-in only closes the connection. If it hangs, the port shows that.
        let _closed = timeout(SUCCESSOR_TIMEOUT, stand_in.read_u8()).await;
    }
}

/// A stand-in that lacks only the port.
struct StandIn {
    paths: Paths,
    addresses: Vec<SocketAddr>,
    boot: BootId,
    key_file: PathBuf,
    successors: UnixListener,
    tools: UnixListener,
}

impl StandIn {
    /// Does all that can fail or take time while the old executor still runs.
    fn prepare(paths: Paths, addresses: Vec<SocketAddr>, boot: BootId) -> io::Result<Self> {
        let key_file = tls::key_file(&paths);
        tls::acceptor(&key_file).map_err(io::Error::other)?;
        let successors = shell::listen(&socket(&paths)).map_err(io::Error::other)?;
        let tools = host::listen_for_tools(&paths)?;
        Ok(Self { paths, addresses, boot, key_file, successors, tools })
    }

    async fn serve(self) -> io::Result<()> {
        let Self { paths, addresses, boot, key_file, successors, tools } = self;
        let (socket, session_file) = (socket(&paths), host::session_file(&paths));
        let gateway = async move {
            // The attempt in which the port becomes free may get only the second address.
            while TcpListener::bind(addresses.as_slice()).await.is_err() {
                sleep(POLL_INTERVAL).await;
            }
            let routers = TcpListener::bind(addresses.as_slice()).await?;
            // Without an executor, the gateway takes all resources for active.
            let (executor, _) = mpsc::channel(1);
            let setup = gateway::Setup {
                routers,
                tools,
                key_file,
                session_file,
                paths,
                boot,
                is_container: false,
                executor,
            };
            gateway::run(setup, std::future::pending()).await;
            io::Result::Ok(None)
        };
        let successor = tokio::select! {
            failed = gateway => failed,
            accepted = successors.accept() => accepted.map(Some),
            () = sleep(SUCCESSOR_TIMEOUT) => Err(io::Error::other(format!(
                "no executor has started within {} s; see 'systemctl status pacemaker_remote'",
                SUCCESSOR_TIMEOUT.as_secs()
            ))),
        };
        // A socket that stays behind refuses connections, which does no harm.
        drop(std::fs::remove_file(socket));
        // The gateway has ended by now, so the successor may go on.
        successor.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use model::remote::{Dial, Endpoint, Hello, Session};

    use super::*;
    use crate::remote::client::{Event, Link, visit};

    #[tokio::test]
    async fn a_stand_in_holds_the_connection_from_the_end_of_one_executor_to_the_next() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let key_file = tls::key_file(&paths);
        std::fs::create_dir_all(key_file.parent().unwrap()).unwrap();
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        std::fs::write(&key_file, "key").unwrap();
        let old = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = old.local_addr().unwrap();
        let stand_in = StandIn::prepare(paths.clone(), vec![address], BootId(7)).unwrap();
        let stand_in = tokio::spawn(stand_in.serve());
        tokio::task::yield_now().await;
        drop(old);
        while tokio::net::TcpStream::connect(address).await.is_err() {
            sleep(POLL_INTERVAL).await;
        }

        let (sender, mut events) = mpsc::unbounded_channel();
        let endpoint = Endpoint { host: address.ip().to_string(), port: address.port() };
        let stamp = visit(&key_file, &endpoint, None, Duration::from_secs(60)).await;
        assert_eq!(stamp.map(|stamp| stamp.boot), Some(BootId(7)));
        let (name, router, dial) = ("far".into(), "near".into(), Dial::Resume(Session(5)));
        let hello = Hello { name, router, dial, token_ms: 60_000, custom_timing: None };
        let _link = Link::dial(key_file, endpoint, hello, move |one| drop(sender.send(one)));
        let event = events.recv().await;
        assert!(
            matches!(&event, Some(Event::Up { greeting: one, .. }) if one.boot == BootId(7)),
            "{event:?}"
        );

        relieve(&paths).await;
        TcpListener::bind(address).await.unwrap();
        stand_in.await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_process_that_is_no_executor_is_not_killed() {
        let root = tempfile::tempdir().unwrap();
        let own = i32::try_from(std::process::id()).unwrap();
        let error = run(own, None, Paths::under(Some(root.path().into()))).await.unwrap_err();
        assert!(error.to_string().ends_with("is not pacemaker-remoted"), "{error}");
    }
}
