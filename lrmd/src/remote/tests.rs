//! Tests of both ends of a connection on loopback.

use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::sync::mpsc;

use model::BootId;
use model::remote::{Dial, Endpoint, FromRemote, Greeting, Hello, LinkError, Session, ToRemote};
use model::remote_token::Timing;

use super::client::{Event, Link, TOOL_CONNECTIONS_MAX, visit};
use super::frames::{self, Acceptance, Frame, Opening, TOOLS_MAX};
use super::gateway::{self, Setup, admit};
use super::tls;

/// A gateway whose executor runs nothing, with the files `key` and `other`.
struct Remote {
    directory: tempfile::TempDir,
    endpoint: Endpoint,
    task: tokio::task::JoinHandle<()>,
}

type Events = mpsc::UnboundedReceiver<Event>;

fn hello(dial: Dial, token_ms: u64) -> Hello {
    Hello { name: "far".into(), router: "near".into(), dial, token_ms, custom_timing: None }
}

impl Remote {
    async fn start(shutdown: impl Future<Output = ()> + Send + 'static) -> Self {
        Self::start_as(false, shutdown).await
    }

    async fn start_as(
        is_container: bool,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        for name in ["key", "other"] {
            std::fs::write(at(name), name).unwrap();
        }
        let routers = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint =
            Endpoint { host: "127.0.0.1".into(), port: routers.local_addr().unwrap().port() };
        let (tools, executor) = (UnixListener::bind(at("tools")).unwrap(), mpsc::channel(1).0);
        let (key_file, session_file) = (at("key"), at("session"));
        let paths = model::Paths::under(Some(directory.path().into()));
        let setup = Setup {
            routers,
            tools,
            key_file,
            session_file,
            paths,
            boot: BootId(7),
            is_container,
            executor,
        };
        Self { directory, endpoint, task: tokio::spawn(gateway::run(setup, shutdown)) }
    }

    async fn dial(&self, key: &str, dial: Dial) -> (Link, Events, Result<Session, LinkError>) {
        let (sender, mut events) = mpsc::unbounded_channel();
        let hello = hello(dial, 60_000);
        let key_file = self.directory.path().join(key);
        let link =
            Link::dial(key_file, self.endpoint.clone(), hello, move |one| drop(sender.send(one)));
        let result = match events.recv().await.unwrap() {
            Event::Up { greeting, .. } => Ok(greeting.session),
            Event::Down(error) => Err(error),
            other => panic!("{other:?}"),
        };
        (link, events, result)
    }
}

#[test]
fn a_claim_is_newer_than_every_session_even_if_the_clock_goes_back() {
    assert_eq!(admit(Session(0), Dial::Claim, 500), Some(Session(500)));
    assert_eq!(admit(Session(500), Dial::Claim, 20), Some(Session(501)));
    assert_eq!(admit(Session(0), Dial::Resume(Session(500)), 900), Some(Session(500)));
    assert_eq!(admit(Session(501), Dial::Resume(Session(500)), 900), None);
}

#[tokio::test]
async fn a_new_router_displaces_the_old_one_which_cannot_resume() {
    let remote = Remote::start(std::future::pending()).await;
    let (_old, mut events, old) = remote.dial("key", Dial::Claim).await;
    let (_new, _, new) = remote.dial("key", Dial::Claim).await;
    assert!(matches!(events.recv().await, Some(Event::Down(LinkError::Displaced))));
    assert_eq!(remote.dial("key", Dial::Resume(old.unwrap())).await.2, Err(LinkError::Displaced));
    assert_eq!(remote.dial("key", Dial::Resume(new.clone().unwrap())).await.2, new);
}

#[tokio::test]
async fn a_visit_needs_the_key_and_displaces_no_router() {
    let remote = Remote::start(std::future::pending()).await;
    let (_link, mut events, session) = remote.dial("key", Dial::Claim).await;
    let [key, other] = ["key", "other"].map(|name| remote.directory.path().join(name));
    let limit = Duration::from_secs(60);
    assert_eq!(visit(&other, &remote.endpoint, None, limit).await, None);
    let first = visit(&key, &remote.endpoint, None, limit).await.unwrap();
    let second = visit(&key, &remote.endpoint, Some(first), limit).await.unwrap();
    assert!(second.boot == BootId(7) && second.at >= first.at);
    assert!(events.try_recv().is_err());
    assert_eq!(remote.dial("key", Dial::Resume(session.clone().unwrap())).await.2, session);
}

#[tokio::test]
async fn a_visit_to_a_port_that_accepts_but_does_not_respond_ends() {
    let remote = Remote::start(std::future::pending()).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let hung = Endpoint { port: listener.local_addr().unwrap().port(), ..remote.endpoint.clone() };
    let key = remote.directory.path().join("key");
    assert_eq!(visit(&key, &hung, None, Duration::from_millis(50)).await, None);
}

#[tokio::test]
async fn clients_without_the_key_get_a_reason_and_leave_tools_their_connection() {
    let remote = Remote::start(std::future::pending()).await;
    let address = (remote.endpoint.host.as_str(), remote.endpoint.port);
    let _silent = TcpStream::connect(address).await.unwrap();
    let (_link, mut events, _) = remote.dial("key", Dial::Claim).await;
    TcpStream::connect(address).await.unwrap().write_all(b"GET / HTTP/1.0\r\n\r\n").await.unwrap();
    for (key, reason) in [("other", "has another key"), ("missing", "cannot use the key")] {
        let result = remote.dial(key, Dial::Claim).await.2;
        assert!(
            matches!(&result, Err(LinkError::Rejected(text)) if text.contains(reason)),
            "{result:?}"
        );
    }
    let mut tool = UnixStream::connect(remote.directory.path().join("tools")).await.unwrap();
    tool.write_u8(1).await.unwrap();
    let Some(Event::Tool { mut stream, .. }) = events.recv().await else { panic!("no tool") };
    assert_eq!(stream.read_u8().await.unwrap(), 1);
    stream.write_u8(2).await.unwrap();
    assert_eq!(tool.read_u8().await.unwrap(), 2);
}

#[tokio::test]
async fn a_shutdown_waits_for_the_cluster_and_is_told_to_each_new_router() {
    let (signal, shutdown) = tokio::sync::oneshot::channel::<()>();
    let remote = Remote::start(async { drop(shutdown.await) }).await;
    let (_old, mut events, _) = remote.dial("key", Dial::Claim).await;
    drop(signal);
    assert!(matches!(events.recv().await, Some(Event::Message(FromRemote::Leaving, _))));
    let (link, mut events, _) = remote.dial("key", Dial::Claim).await;
    assert!(matches!(events.recv().await, Some(Event::Message(FromRemote::Leaving, _))));
    assert!(!remote.task.is_finished());
    link.send(ToRemote::MayLeave);
    remote.task.await.unwrap();
}

#[tokio::test]
async fn a_container_without_a_router_does_not_wait_for_one_to_shut_down() {
    let (signal, shutdown) = tokio::sync::oneshot::channel::<()>();
    let remote = Remote::start_as(true, async { drop(shutdown.await) }).await;
    let (link, mut events, _) = remote.dial("key", Dial::Claim).await;
    drop(signal);
    assert!(matches!(events.recv().await, Some(Event::Message(FromRemote::Leaving, _))));
    assert!(!remote.task.is_finished());
    drop(link);
    // A host would wait for two token timeouts.
    tokio::time::timeout(Duration::from_secs(60), remote.task).await.unwrap().unwrap();
}

#[tokio::test]
async fn a_tool_beyond_the_limit_gets_the_reason_until_another_one_ends() {
    let remote = Remote::start(std::future::pending()).await;
    let (_link, mut events, _) = remote.dial("key", Dial::Claim).await;
    let socket = remote.directory.path().join("tools");
    let mut tools = Vec::new();
    for _ in 0..TOOLS_MAX {
        let mut tool = UnixStream::connect(&socket).await.unwrap();
        tool.write_u8(1).await.unwrap();
        let Some(Event::Tool { mut stream, .. }) = events.recv().await else { panic!("no tool") };
        stream.read_u8().await.unwrap();
        tools.push((tool, stream));
    }
    let ask = async || {
        let mut client = wire::client::cluster(&socket).await.unwrap();
        client.apply(wire::tools::Change::default()).await.unwrap_err()
    };
    let refusal = tokio::select! {
        refusal = ask() => refusal,
        event = events.recv() => panic!("{event:?}"),
    };
    assert!(refusal.message().starts_with("128 tools on this remote node"), "{refusal}");

    tools.pop();
    let retry = async { while ask().await.code() == refusal.code() {} };
    tokio::select! {
        event = events.recv() => assert!(matches!(event, Some(Event::Tool { .. }))),
        () = retry => panic!("the tool has failed for another reason"),
    }
}

#[tokio::test]
async fn a_router_limits_the_tools_of_a_remote_node_that_does_not() {
    let mut remote = Remote::start(std::future::pending()).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    remote.endpoint.port = listener.local_addr().unwrap().port();
    let acceptor = tls::acceptor(&remote.directory.path().join("key")).unwrap();
    let announce = async {
        let mut stream = acceptor.accept(listener.accept().await.unwrap().0).await.unwrap();
        let _hello: Opening = frames::read(&mut stream).await.unwrap();
        let greeting = Greeting { boot: BootId(7), session: Session(1) };
        frames::write(&mut stream, &Some(greeting)).await.unwrap();
        let tools = (0..).take(TOOL_CONNECTIONS_MAX + 1).map(|id| Frame::Tool { id, uid: 0 });
        for frame in tools.chain([Frame::Message(FromRemote::Leaving)]) {
            frames::write(&mut stream, &frame).await.unwrap();
        }
        stream
    };
    let (_stream, (_link, mut events, _)) = tokio::join!(announce, remote.dial("key", Dial::Claim));
    let mut tools = Vec::new();
    while let Some(Event::Tool { stream, .. }) = events.recv().await {
        tools.push(stream);
    }
    assert_eq!(tools.len(), TOOL_CONNECTIONS_MAX);
}

#[tokio::test]
async fn a_remote_node_confirms_a_new_token_on_the_open_connection() {
    let remote = Remote::start(std::future::pending()).await;
    let address = (remote.endpoint.host.as_str(), remote.endpoint.port);
    let connector = tls::connector(&remote.directory.path().join("key")).unwrap();
    let stream = TcpStream::connect(address).await.unwrap();
    let mut stream = connector.connect(tls::NAME.try_into().unwrap(), stream).await.unwrap();
    let hello = hello(Dial::Claim, 300_000);
    frames::write(&mut stream, &Opening::Link(hello)).await.unwrap();
    let _greeting: Greeting = frames::read(&mut stream).await.unwrap();
    frames::write(&mut stream, &Frame::<ToRemote>::Token(200_000)).await.unwrap();
    let response: Frame<FromRemote> = frames::read(&mut stream).await.unwrap();
    assert!(matches!(response, Frame::Token(200_000)), "{response:?}");
    let timing = Timing { silence_ms: 100_000, ..Timing::of_token(200_000) };
    frames::write(&mut stream, &Frame::<ToRemote>::Timing(timing)).await.unwrap();
    let response: Frame<FromRemote> = frames::read(&mut stream).await.unwrap();
    assert!(matches!(response, Frame::Token(100_000)), "{response:?}");
}

#[tokio::test]
async fn an_earlier_version_gets_only_the_token_of_the_cluster() {
    for takes_timing in [false, true] {
        let mut remote = Remote::start(std::future::pending()).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        remote.endpoint.port = listener.local_addr().unwrap().port();
        let acceptor = tls::acceptor(&remote.directory.path().join("key")).unwrap();
        let accept = async {
            let mut stream = acceptor.accept(listener.accept().await.unwrap().0).await.unwrap();
            let _hello: Opening = frames::read(&mut stream).await.unwrap();
            let greeting = Greeting { boot: BootId(7), session: Session(1) };
            match takes_timing {
                true => frames::write(&mut stream, &Acceptance { greeting, takes_timing }).await,
                false => frames::write(&mut stream, &greeting).await,
            }
            .unwrap();
            stream
        };
        let (mut stream, (link, _events, _)) =
            tokio::join!(accept, remote.dial("key", Dial::Claim));
        let timing = Timing { silence_ms: 30_000, ..Timing::of_token(60_000) };
        link.set_timing(timing);
        match frames::read::<Frame<ToRemote>>(&mut stream).await.unwrap() {
            Frame::Timing(sent) => assert!(takes_timing && sent == timing),
            Frame::Token(sent) => assert!(!takes_timing && sent == 60_000),
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn a_connection_tells_the_address_to_which_the_name_has_resolved() {
    let remote = Remote::start(std::future::pending()).await;
    let (sender, mut events) = mpsc::unbounded_channel();
    let hello = hello(Dial::Claim, 60_000);
    let named = Endpoint { host: "localhost".to_owned(), ..remote.endpoint.clone() };
    let key_file = remote.directory.path().join("key");
    let _link = Link::dial(key_file, named, hello, move |one| drop(sender.send(one)));
    assert!(
        matches!(events.recv().await, Some(Event::Up { endpoint: found, .. }) if found == remote.endpoint)
    );
}

#[tokio::test]
async fn heartbeats_go_on_while_the_thread_of_the_gateway_gets_no_time() {
    const TIMEOUT: Duration = Duration::from_secs(30);
    let remote = Remote::start(std::future::pending()).await;
    let (key_file, endpoint) = (remote.directory.path().join("key"), remote.endpoint.clone());
    let (connected, connection) = tokio::sync::oneshot::channel();
    let route = async move {
        let stream = TcpStream::connect((endpoint.host.as_str(), endpoint.port)).await.unwrap();
        let connector = tls::connector(&key_file).unwrap();
        let mut stream = connector.connect(tls::NAME.try_into().unwrap(), stream).await.unwrap();
        frames::write(&mut stream, &Opening::Link(hello(Dial::Claim, 1_000))).await.unwrap();
        let _greeting: Greeting = frames::read(&mut stream).await.unwrap();
        let mut connected = Some(connected);
        for _ in 0..8 {
            let frame = tokio::time::timeout(TIMEOUT, frames::read(&mut stream)).await;
            assert!(matches!(frame.unwrap().unwrap(), Frame::<FromRemote>::Heartbeat));
            frames::write(&mut stream, &Frame::<ToRemote>::Heartbeat).await.unwrap();
            if let Some(connected) = connected.take() {
                connected.send(()).unwrap();
            }
        }
    };
    let router = std::thread::spawn(move || {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(route);
    });
    connection.await.unwrap();
    // This blocks the only thread of the gateway.
    router.join().unwrap();
}
