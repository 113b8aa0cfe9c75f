//! Collects the effects of one event.

use std::collections::VecDeque;

use model::NodeId;

use super::interface::{Effect, Message};

/// The effects for the caller, and the messages that this fencer sends to itself.
#[derive(Debug)]
pub(super) struct Outbox<'a> {
    me: NodeId,
    effects: &'a mut Vec<Effect>,
    local: VecDeque<Message>,
}

impl<'a> Outbox<'a> {
    pub(super) fn new(me: NodeId, effects: &'a mut Vec<Effect>) -> Self {
        Self { me, effects, local: VecDeque::new() }
    }

    pub(super) fn push(&mut self, effect: Effect) {
        self.effects.push(effect);
    }

    /// Sends a message to a member, which may be this node.
    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.me {
            self.local.push_back(message);
        } else {
            self.effects.push(Effect::Send { to, message });
        }
    }

    pub(super) fn send_to_all(&mut self, to: impl Iterator<Item = NodeId>, message: &Message) {
        for node in to {
            self.send(node, message.clone());
        }
    }

    pub(super) fn has_local(&self) -> bool {
        !self.local.is_empty()
    }

    /// Takes the next message that this fencer has sent to itself.
    pub(super) fn take_local(&mut self) -> Option<Message> {
        self.local.pop_front()
    }
}
