//! Tests the model of corosync-qnetd.

use super::*;

/// A server with the clients 1 to 4, whose connection IDs are their node IDs.
struct Bench {
    server: Server,
    sent: Outbox,
}

impl Bench {
    /// Connects four nodes that are in one view.
    fn new(algorithm: DeviceAlgorithm) -> Self {
        let mut bench = Self { server: Server::default(), sent: Vec::new() };
        for node in 1..=4 {
            let (ring, tie_breaker) = (RingId { node: 1, seq: 1 }, DeviceTieBreaker::Lowest);
            let (id, heartbeat_ms) = (NodeId(node), 1_000);
            let init = ClientMessage::Init {
                seq: 1,
                node: id,
                algorithm,
                heartbeat_ms,
                ring,
                tie_breaker,
            };
            bench.send(0, node, init);
            let nodes = (1..=4).map(NodeId).collect();
            let list = NodeList::Configured { initial: true, version: None, nodes };
            bench.send(0, node, ClientMessage::NodeList { seq: 2, list });
        }
        bench.report(1, &[1, 2, 3, 4], None);
        bench.sent.clear();
        bench
    }

    fn send(&mut self, now: u64, node: u32, message: ClientMessage) {
        self.server.receive(now, node.into(), message, &mut self.sent);
    }

    /// Lets all `members` report the view `seq`, at `seq` milliseconds.
    fn report(&mut self, seq: u64, members: &[u32], heuristics: Option<HeuristicsResult>) {
        for node in members {
            let nodes = members.iter().copied().map(NodeId).collect();
            let list =
                NodeList::Membership { ring: RingId { node: members[0], seq }, heuristics, nodes };
            self.send(seq, *node, ClientMessage::NodeList { seq: 3, list });
        }
    }

    /// Returns the nodes that were sent `wanted`, in ascending order.
    fn told(&self, wanted: Vote) -> Vec<u64> {
        let has_vote = |message: &ServerMessage| {
            matches!(message, ServerMessage::VoteInfo { vote, .. }
                | ServerMessage::NodeListReply { vote, .. } if *vote == wanted)
        };
        let nodes = self.sent.iter().filter(|(_, message)| has_vote(message));
        nodes.map(|(node, _)| *node).collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn confirm(&mut self, node: u32) {
        let seq = self.server.clients[&node.into()].infos;
        self.send(2, node, ClientMessage::VoteInfoReply { seq });
    }
}

#[test]
fn ffsplit_grants_its_vote_only_after_the_losers_have_confirmed() {
    let mut bench = Bench::new(DeviceAlgorithm::FiftyFifty);
    bench.report(2, &[3, 4], None);
    bench.report(2, &[1, 2], None);
    assert_eq!(bench.told(Vote::Nack), [3, 4]);
    bench.confirm(3);
    assert_eq!(bench.told(Vote::Ack), [0; 0]);
    bench.confirm(4);
    assert_eq!(bench.told(Vote::Ack), [1, 2]);
}

#[test]
fn heuristics_outrank_the_tie_breaker() {
    let mut bench = Bench::new(DeviceAlgorithm::FiftyFifty);
    bench.report(2, &[1, 2], Some(HeuristicsResult::Fail));
    bench.report(2, &[3, 4], Some(HeuristicsResult::Pass));
    assert_eq!(bench.told(Vote::Nack), [1, 2]);
}

#[test]
fn the_survivors_get_the_vote_when_the_silent_clients_are_dropped() {
    for algorithm in [DeviceAlgorithm::FiftyFifty, DeviceAlgorithm::LastManStanding] {
        let mut bench = Bench::new(algorithm);
        bench.report(1_000, &[3, 4], None);
        assert_eq!(bench.server.tick(1_500, &mut bench.sent), [0; 0]);
        assert_eq!(bench.told(Vote::Ack), [0; 0]);
        assert_eq!(bench.server.tick(1_750, &mut bench.sent), [1, 2]);
        assert_eq!(bench.told(Vote::Ack), [3, 4]);
    }
}
