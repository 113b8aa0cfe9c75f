//! The connections to remote nodes, and the socket on which their agent asks for them.
//!
//! The connections have their own thread, so that a busy event loop delays no handshake or tool. Each
//! queued message holds a [`Slot`] of its connection, which bounds the queue.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::io::{
    AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream,
};
use tokio::net::{UnixListener, UnixStream};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

use lrmd::remote::Slot;
use lrmd::remote::client::{Event, Link, visit};
use model::remote::{Dial, Endpoint, LinkError, Request, Response};
use model::{NodeName, Paths};

use super::permit::RemoteUser;
use crate::core::{LinkEvent, RemoteInput, RemoteOutput};

/// The size limit of an agent's request.
const REQUEST_MAX: u64 = 4096;

/// The queue of connections from tools on remote nodes.
pub(super) type RemoteTools = mpsc::UnboundedSender<(RemoteUser, DuplexStream)>;

#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
enum Arrival {
    Request(Request, oneshot::Sender<Response>),
    Input(RemoteInput, Option<Slot>),
}

/// Carries out [`RemoteOutput`] and yields [`RemoteInput`].
pub(super) struct RemoteLinks {
    key_file: PathBuf,
    addresses: Addresses,
    tools: RemoteTools,
    /// The runtime of the connections, once there has been one.
    runtime: Option<Handle>,
    links: BTreeMap<NodeName, Link>,
    agents: BTreeMap<u64, oneshot::Sender<Response>>,
    last_request: u64,
    sender: mpsc::UnboundedSender<Arrival>,
    arrivals: mpsc::UnboundedReceiver<Arrival>,
}

impl RemoteLinks {
    /// Listens for the agent. Also returns the connections that were started before this daemon.
    pub(super) fn bind(paths: &Paths, tools: RemoteTools) -> io::Result<(Self, Vec<RemoteInput>)> {
        let socket = paths.remotes_socket();
        if socket.exists() {
            std::fs::remove_file(&socket)?;
        }
        let listener = UnixListener::bind(&socket)?;
        std::fs::set_permissions(&socket, std::fs::Permissions::from_mode(0o600))?;
        let (sender, arrivals) = mpsc::unbounded_channel();
        tokio::spawn(accept_agents(listener, sender.clone()));
        let links = Self {
            key_file: lrmd::remote::key_file(paths),
            addresses: Addresses(paths.remotes_dir()),
            tools,
            runtime: None,
            links: BTreeMap::new(),
            agents: BTreeMap::new(),
            last_request: 0,
            sender,
            arrivals,
        };
        // Read the files only now, so that a concurrent stop either precedes this or is heard.
        let files = std::fs::read_dir(paths.remotes_dir()).into_iter().flatten().flatten();
        Ok((links, files.filter_map(|file| restored(&file.path())).collect()))
    }

    /// Waits for the next input. This is cancel safe.
    pub(super) async fn next(&mut self) -> Option<RemoteInput> {
        Some(match self.arrivals.recv().await? {
            Arrival::Input(input, _slot) => input,
            Arrival::Request(request, agent) => {
                self.last_request += 1;
                self.agents.insert(self.last_request, agent);
                RemoteInput::Request { id: self.last_request, request }
            }
        })
    }

    pub(super) fn carry_out(&mut self, output: RemoteOutput) {
        match output {
            RemoteOutput::Dial { attempt, endpoint, hello } => {
                let name = hello.name.clone();
                let endpoint = self.addresses.choose(&name, hello.dial, endpoint);
                let events = self.event_handler(name.clone(), attempt);
                match self.runtime() {
                    Ok(runtime) => {
                        let _inside = runtime.enter();
                        self.links.insert(
                            name,
                            Link::dial(self.key_file.clone(), endpoint, hello, events),
                        );
                    }
                    Err(error) => {
                        events(Event::Down(LinkError::Unreachable(format!(
                            "cannot start a thread: {error}"
                        ))));
                    }
                }
            }
            RemoteOutput::Send { name, message } => {
                self.links.get(&name).into_iter().for_each(|link| link.send(message.clone()));
            }
            RemoteOutput::Token { name, timing } => {
                self.links.get(&name).into_iter().for_each(|link| link.set_timing(timing));
            }
            RemoteOutput::Close { name } => {
                self.links.remove(&name);
                self.addresses.forget(&name);
            }
            RemoteOutput::Visit { errand, endpoint, grant, limit_ms } => {
                let (key_file, sender) = (self.key_file.clone(), self.sender.clone());
                let runtime = self.runtime().unwrap_or_else(|_| Handle::current());
                runtime.spawn(async move {
                    let limit = Duration::from_millis(limit_ms);
                    let stamp = visit(&key_file, &endpoint, grant, limit).await;
                    drop(sender.send(Arrival::Input(RemoteInput::Visited { errand, stamp }, None)));
                });
            }
            // The agent may have reached its timeout.
            RemoteOutput::Respond { id, response } => {
                drop(self.agents.remove(&id).map(|agent| agent.send(response)))
            }
        }
    }

    fn event_handler(&self, name: NodeName, attempt: u64) -> impl Fn(Event) + Send + Sync + use<> {
        let (sender, tools) = (self.sender.clone(), self.tools.clone());
        let addresses = self.addresses.clone();
        move |event| {
            let pass = |event: LinkEvent, slot: Option<Slot>| {
                let input = RemoteInput::Link { name: name.clone(), attempt, event };
                drop(sender.send(Arrival::Input(input, slot)));
            };
            let (event, slot) = match event {
                Event::Up { greeting, endpoint, takes_timing } => {
                    addresses.save(&name, &endpoint);
                    if !takes_timing {
                        pass(LinkEvent::IgnoresRemoteToken, None);
                    }
                    (LinkEvent::Up(greeting), None)
                }
                Event::Message(message, slot) => (LinkEvent::Message(message), Some(slot)),
                Event::Down(error) => (LinkEvent::Down(error), None),
                Event::Tool { uid, stream } => {
                    return drop(tools.send((RemoteUser { node: name.clone(), uid }, stream)));
                }
            };
            pass(event, slot);
        }
    }

    fn runtime(&mut self) -> io::Result<Handle> {
        if let Some(handle) = &self.runtime {
            return Ok(handle.clone());
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let thread = std::thread::Builder::new().name("remote-links".to_owned());
        thread.spawn(move || runtime.block_on(std::future::pending::<()>()))?;
        Ok(self.runtime.insert(handle).clone())
    }
}

/// The directory that has the address of each connection in `NAME.address`.
///
/// A connection must resume within a token, also after a restart of this daemon. A name server may
/// take longer.
#[derive(Clone)]
struct Addresses(PathBuf);

impl Addresses {
    fn file(&self, name: &NodeName) -> PathBuf {
        self.0.join(format!("{name}.address"))
    }

    fn save(&self, name: &NodeName, endpoint: &Endpoint) {
        let write = || {
            std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.0)?;
            std::fs::write(self.file(name), serde_json::to_vec(endpoint)?)
        };
        if let Err(error) = write() {
            tracing::warn!("cannot save the address of {name}: {error}");
        }
    }

    fn forget(&self, name: &NodeName) {
        // The connection may never have been made.
        drop(std::fs::remove_file(self.file(name)));
    }

    /// Returns the endpoint for an attempt. Only a claim resolves the configured name again.
    fn choose(&self, name: &NodeName, dial: Dial, configured: Endpoint) -> Endpoint {
        let saved = || serde_json::from_slice(&std::fs::read(self.file(name)).ok()?).ok();
        match dial {
            Dial::Claim => configured,
            Dial::Resume(_) => saved().unwrap_or(configured),
        }
    }
}

fn restored(file: &Path) -> Option<RemoteInput> {
    let name = file.file_name()?.to_str()?.strip_suffix(".json")?.into();
    let connection = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
    Some(RemoteInput::Restore { name, connection })
}

async fn accept_agents(listener: UnixListener, arrivals: mpsc::UnboundedSender<Arrival>) {
    let own = nix::unistd::geteuid().as_raw();
    loop {
        match listener.accept().await {
            Ok((stream, _)) if stream.peer_cred().is_ok_and(|peer| peer.uid() == own) => {
                tokio::spawn(serve_agent(stream, arrivals.clone()));
            }
            Ok(_) => {}
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Answers one request. The agent reports any failure.
async fn serve_agent(
    mut stream: UnixStream,
    arrivals: mpsc::UnboundedSender<Arrival>,
) -> Option<()> {
    let mut line = String::new();
    BufReader::new((&mut stream).take(REQUEST_MAX)).read_line(&mut line).await.ok()?;
    let (agent, response) = oneshot::channel();
    arrivals.send(Arrival::Request(serde_json::from_str(&line).ok()?, agent)).ok()?;
    let line = serde_json::to_string(&response.await.ok()?).ok()? + "\n";
    stream.write_all(line.as_bytes()).await.ok()
}

#[cfg(test)]
mod tests {
    use model::BootId;
    use model::remote::{Greeting, Session};

    use super::*;

    #[tokio::test]
    async fn the_next_daemon_resumes_a_connection_at_its_address_until_it_is_closed() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let bind = || RemoteLinks::bind(&paths, mpsc::unbounded_channel().0).unwrap().0;
        let [named, found] =
            ["far", "127.0.0.1"].map(|host| Endpoint { host: host.to_owned(), port: 3121 });
        let (name, session) = (NodeName::from("far"), Session(1));
        let greeting = Greeting { boot: BootId(7), session };
        let up = Event::Up { greeting, endpoint: found.clone(), takes_timing: true };
        bind().event_handler(name.clone(), 1)(up);

        let mut links = bind();
        assert_eq!(links.addresses.choose(&name, Dial::Resume(session), named.clone()), found);
        assert_eq!(links.addresses.choose(&name, Dial::Claim, named.clone()), named);
        links.carry_out(RemoteOutput::Close { name: name.clone() });
        assert_eq!(links.addresses.choose(&name, Dial::Resume(session), named.clone()), named);
    }
}
