//! Tests of the connections between node daemons, on the loopback interface.

use membership::key_change::{ChangeRecord, Key, Keys};

use super::*;

fn status(text: &str) -> message::Kind {
    message::Kind::Status(text.into())
}

#[test]
fn non_urgent_messages_are_sent_with_an_urgent_one_or_after_a_delay() {
    let began = Instant::now();
    let at = |ms| began + Duration::from_millis(ms);
    let mut buffer = SendBuffer::new(began);
    let mut say = |ms, kind: message::Kind| {
        buffer.add(kind);
        let due = buffer.take_due(at(ms));
        due.into_iter().filter_map(|message| message.kind).collect::<Vec<_>>()
    };
    assert_eq!(say(1_000, status("1")), [status("1")], "nothing was said for long");
    assert_eq!(say(1_001, status("2")), []);
    assert_eq!(say(1_002, status("3")), []);
    let answer = message::Kind::MayLeave(message::MayLeave {});
    assert_eq!(say(1_003, answer.clone()), [status("2"), status("3"), answer]);
    assert_eq!(say(1_004, status("4")), []);
    assert_eq!(say(1_013, status("5")), [status("4"), status("5")]);
    assert!(buffer.take_due(at(2_000)).is_empty());
}

fn trust(node: u32, current: u8, others: &[u8]) -> Trust {
    let keys = others.iter().map(|byte| Key(vec![*byte; 256])).collect();
    let record = ChangeRecord { keys, ..ChangeRecord::default() };
    Trust::new(&Keys { current: Key(vec![current; 256]), record }, "test", NodeId(node)).unwrap()
}

fn start(node: u32, listeners: Vec<std::net::TcpListener>) -> (Peers, mpsc::Receiver<PeerInput>) {
    let (inbox, inputs) = mpsc::channel(16);
    let hello = Hello { node, ..Hello::default() };
    (Peers::start(Handle::current(), hello, trust(node, 7, &[]), listeners, inbox).unwrap(), inputs)
}

#[tokio::test]
async fn a_link_accepts_connections_as_soon_as_its_address_can_be_bound() {
    let occupant = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let addresses = vec![occupant.local_addr().unwrap()];
    let (mut receiver, _received) = start(2, Vec::new());
    receiver.listen_on(&addresses);
    drop(occupant);
    receiver.listen_on(&addresses);
    let (mut sender, mut links) = start(1, Vec::new());
    sender.configure(&[PeerAddress { id: NodeId(2), name: "peer".to_owned(), addresses }]);
    let input = tokio::time::timeout(Duration::from_secs(60), links.recv()).await;
    assert!(matches!(input, Ok(Some(PeerInput::Up(..)))));
}

#[tokio::test]
async fn messages_sent_before_a_connection_is_announced_are_dropped() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (peer, addresses) = (NodeId(2), vec![listener.local_addr().unwrap()]);
    let (_receiver, mut received) = start(2, vec![listener]);
    let (mut sender, mut links) = start(1, Vec::new());
    sender.configure(&[PeerAddress { id: peer, name: "peer".to_owned(), addresses }]);
    let Some(PeerInput::Up(_, connection)) = links.recv().await else { panic!("no link") };

    sender.send(peer, message::Kind::Raft(b"queued".to_vec()));
    sender.flush();
    sender.send(peer, status("held"));
    sender.connected(peer, connection);
    let first = message::Kind::Raft(b"first".to_vec());
    sender.send(peer, first.clone());
    sender.flush();

    let Some(PeerInput::Received { message, .. }) = received.recv().await else {
        panic!("no message")
    };
    assert_eq!(message, first);
}

/// Returns node 1 with an established connection to node 2, and node 2.
async fn pair() -> [(Peers, mpsc::Receiver<PeerInput>); 2] {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (id, addresses) = (NodeId(2), vec![listener.local_addr().unwrap()]);
    let (receiver, (mut sender, mut links)) = (start(2, vec![listener]), start(1, Vec::new()));
    sender.configure(&[PeerAddress { id, name: "peer".to_owned(), addresses }]);
    let Some(PeerInput::Up(_, connection)) = links.recv().await else { panic!("no link") };
    sender.connected(id, connection);
    [(sender, links), receiver]
}

#[tokio::test]
async fn a_key_change_neither_loses_a_message_nor_breaks_the_connection() {
    let [(mut sender, mut links), (receiver, mut received)] = pair().await;
    let streams = || receiver.incoming.newest.lock().unwrap().get(&1).copied().unwrap_or(0);
    let mut numbers = (0_u64..).map(|number| message::Kind::Raft(number.to_be_bytes().into()));
    let phases: [(u8, &[u8]); 3] = [(7, &[8]), (8, &[7]), (8, &[])];
    for (renewals, (current, others)) in (1..).zip(phases) {
        receiver.set_trust(trust(2, current, others));
        sender.set_trust(trust(1, current, others));
        while streams() <= renewals {
            let burst: Vec<_> = numbers.by_ref().take(50).collect();
            for message in &burst {
                sender.send(NodeId(2), message.clone());
                sender.flush();
            }
            for sent in burst {
                tokio::select! {
                    input = received.recv() => assert!(
                        matches!(input, Some(PeerInput::Received { message, .. }) if message == sent)
                    ),
                    input = links.recv() => panic!("{input:?}"),
                }
            }
        }
    }
}

#[tokio::test]
async fn a_connection_with_a_dropped_key_ends_at_either_end() {
    for node in [1, 2] {
        let [(mut sender, mut links), (receiver, mut received)] = pair().await;
        sender.send(NodeId(2), message::Kind::Raft(Vec::new()));
        sender.flush();
        assert!(received.recv().await.is_some());
        if node == 1 { &sender } else { &receiver }.set_trust(trust(node, 8, &[]));
        let input = tokio::time::timeout(Duration::from_secs(60), links.recv()).await;
        assert!(matches!(input, Ok(Some(PeerInput::Down(_)))), "{input:?}");
    }
}

#[tokio::test]
async fn messages_that_are_sent_together_are_ready_together() {
    let message = |text| Message { kind: Some(status(text)) };
    let (sender, incoming) = mpsc::channel(4);
    let mut stream = BatchStream::new(incoming);
    sender.try_send(vec![message("1"), message("2")]).unwrap();
    sender.try_send(vec![message("3")]).unwrap();
    drop(sender);
    for text in ["1", "2", "3"] {
        assert_eq!(stream.next().await, Some(message(text)));
    }
    assert_eq!(stream.next().await, None);
}
