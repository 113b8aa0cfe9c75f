//! Fuzz targets for the messages of a quorum device and for the client that receives them.

use corosync_conf::DeviceSettings;
use model::quorum_device::{DeviceAlgorithm, DeviceAnswer, DeviceQuestion, DeviceTls, DeviceVote};
use model::{Monotonic, NodeId};
use qdevice::core::{Client, Effect, Event, ServerMessage, Settings, Vote, codec};

use crate::{Parser, Target};

/// The fuzz target for everything that corosync-qnetd sends.
pub const QUORUM_DEVICE: Target = Target {
    name: "quorum_device",
    parsers: &[
        Parser { name: "qnetd-message", run: decode, seeds: messages },
        Parser {
            name: "qnetd-ffsplit",
            run: |input| receive(input, DeviceAlgorithm::FiftyFifty),
            seeds: || vec![messages().concat()],
        },
        Parser {
            name: "qnetd-lms",
            run: |input| receive(input, DeviceAlgorithm::LastManStanding),
            seeds: || vec![messages().concat()],
        },
    ],
};

/// Returns the server's side of a connection on which it grants and then denies its vote.
fn messages() -> Vec<Vec<u8>> {
    let message = |kind: u8, seq: u8, options: &[(u8, &[u8])]| {
        let mut body = vec![0, 0, 0, 4, 0, 0, 0, seq];
        for (option, value) in options {
            body.extend([0, *option, 0, u8::try_from(value.len()).expect("a short value")]);
            body.extend(*value);
        }
        [vec![0, kind, 0, 0, 0, u8::try_from(body.len()).expect("a short message")], body].concat()
    };
    let ring: (u8, &[u8]) = (13, &[0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 7]);
    vec![
        message(1, 1, &[(2, &[0]), (3, &[0])]),
        message(4, 3, &[(5, &[0, 22, 0, 23]), (6, &[0, 0])]),
        message(7, 4, &[(23, &[1])]),
        message(11, 5, &[(18, &[0]), ring, (19, &[3])]),
        message(11, 6, &[(18, &[2]), ring, (19, &[5])]),
        message(14, 1, &[ring, (19, &[1])]),
        message(14, 2, &[ring, (19, &[2])]),
        message(9, 7, &[]),
        message(5, 8, &[(6, &[0, 10])]),
    ]
}

/// Decodes one message, and checks that the bytes after it make no difference.
fn decode(input: &[u8]) -> bool {
    let Ok(Some((message, size))) = codec::decode(input) else { return false };
    assert!(size <= codec::MESSAGE_BYTES_MAX);
    assert_eq!(codec::decode(&input[..size - 1]), Ok(None));
    assert_eq!(codec::decode(&input[..size]), Ok(Some((message, size))));
    true
}

/// Feeds a stream to a client. Checks that the client has no vote unless the server has granted
/// one, and that its deadline advances.
fn receive(mut input: &[u8], algorithm: DeviceAlgorithm) -> bool {
    let nodes = vec![NodeId(1), NodeId(2)];
    let settings = Settings {
        cluster: "demo".to_owned(),
        me: NodeId(1),
        nodes: nodes.clone(),
        config_version: 1,
        token_ms: 1_000,
        device: DeviceSettings { algorithm, tls: DeviceTls::Off, ..DeviceSettings::default() },
        watchdog_ms: None,
    };
    let (mut client, mut now, mut out) = (Client::new(), Monotonic(0), Vec::new());
    let question = DeviceQuestion { view: 7, members: nodes };
    for event in [Event::Configure(Some(settings)), Event::Question(question), Event::Connected] {
        client.handle(now, event, &mut out);
    }
    let granted = Effect::Answer(DeviceAnswer { view: 7, vote: DeviceVote::Granted });
    let mut has_ack = false;
    while let Ok(Some((message, size))) = codec::decode(input) {
        input = &input[size..];
        has_ack |= matches!(
            message,
            ServerMessage::NodeListReply { vote: Vote::Ack, .. }
                | ServerMessage::AskForVoteReply { vote: Vote::Ack, .. }
                | ServerMessage::HeuristicsChangeReply { vote: Vote::Ack, .. }
                | ServerMessage::VoteInfo { vote: Vote::Ack, .. }
        );
        now = now + 10;
        client.handle(now, Event::Received(message), &mut out);
        assert!(has_ack || !out.contains(&granted));
        assert!(client.deadline().is_none_or(|deadline| deadline > now));
    }
    out.contains(&granted)
}
