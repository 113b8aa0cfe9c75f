//! The connections of the local node to the other members of a lockspace during one change.

use std::collections::BTreeMap;

use model::NodeId;

use super::master::{Master, Replies};
use super::message::{self, Header, MESSAGES_PER_PACKET, Message, Packet, Reply, RequestId};

/// The packets to and from one other node.
#[derive(Debug, Default)]
struct Channel {
    sent: u64,
    received: u64,
    unsent: Vec<Message>,
}

#[derive(Debug)]
enum Role {
    Master(Master),
    /// A client of the master on this node.
    Client(NodeId),
}

/// A packet from another node was lost.
#[derive(Debug)]
pub(crate) struct Gap;

#[derive(Debug)]
pub(crate) struct Session {
    me: NodeId,
    role: Role,
    /// The master has a channel to every other member, and a client has one to the master.
    channels: BTreeMap<NodeId, Channel>,
    /// The replies to local requests that have not been taken yet.
    replies: Vec<(RequestId, Reply)>,
}

impl Session {
    /// Makes the first of `members` the master.
    pub(crate) fn new(me: NodeId, members: &[NodeId]) -> Self {
        let (role, peers) = match members {
            [master, ..] if *master != me => (Role::Client(*master), &members[..1]),
            _ => (Role::Master(Master::new(members)), members.get(1..).unwrap_or_default()),
        };
        let channels = peers.iter().map(|node| (*node, Channel::default())).collect();
        Self { me, role, channels, replies: Vec::new() }
    }

    /// Gives a message of the local node to the master.
    pub(crate) fn submit(&mut self, message: Message) {
        match self.role {
            Role::Master(_) => self.handle(self.me, message),
            Role::Client(master) => self.send(master, message),
        }
    }

    pub(crate) fn receive(&mut self, from: NodeId, packet: Packet) -> Result<(), Gap> {
        let Some(channel) = self.channels.get_mut(&from) else { return Ok(()) };
        if packet.header.sequence != channel.received {
            return Err(Gap);
        }
        channel.received += 1;
        packet.messages.into_iter().for_each(|message| self.handle(from, message));
        Ok(())
    }

    /// Returns the replies to local requests, in the order of the master's decisions.
    pub(crate) fn take_replies(&mut self) -> Vec<(RequestId, Reply)> {
        std::mem::take(&mut self.replies)
    }

    /// Encodes the unsent messages, and passes each packet to `send`.
    pub(crate) fn flush(
        &mut self,
        lockspace: u32,
        change: u64,
        mut send: impl FnMut(NodeId, String),
    ) {
        for (node, channel) in &mut self.channels {
            for messages in std::mem::take(&mut channel.unsent).chunks(MESSAGES_PER_PACKET) {
                let header = Header { lockspace, change, sequence: channel.sent };
                channel.sent += 1;
                send(*node, message::encode(header, messages));
            }
        }
    }

    fn handle(&mut self, from: NodeId, message: Message) {
        let mut replies = Replies::new();
        match (&mut self.role, message) {
            (Role::Master(master), _) => master.receive(from, message, &mut replies),
            (Role::Client(_), Message::Reply(id, reply)) => self.replies.push((id, reply)),
            (Role::Client(_), _) => {}
        }
        for (to, id, reply) in replies {
            if to == self.me {
                self.replies.push((id, reply));
            } else {
                self.send(to, Message::Reply(id, reply));
            }
        }
    }

    fn send(&mut self, to: NodeId, message: Message) {
        if let Some(channel) = self.channels.get_mut(&to) {
            channel.unsent.push(message);
        }
    }
}
