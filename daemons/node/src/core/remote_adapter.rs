//! Gives [`super::remotes`] its facts, and carries out its effects.

use std::collections::BTreeSet;

use crmd::core::link::RemoteNode;
use crmd::core::{Now, attributes};
use membership::core::rules::Fate;
use model::remote::ToRemote;
use model::remote_token::Timing;
use model::{NodeId, NodeName};

use super::interface::Output;
use super::message::PeerMessage;
use super::node_core::NodeCore;
use super::remotes::{Effect, Event, Facts};
use super::tickets::Receiver;

/// Builds the facts. Unlike a method, a macro leaves the state machine free to be borrowed mutably.
macro_rules! facts {
    ($core:ident) => {{
        let lost_voters = $core.lost_voters();
        Facts {
            settings: &$core.settings,
            longest_token_ms: $core.longest_token_ms(),
            view: &$core.view,
            store: &$core.store,
            consensus: &$core.consensus,
            controller: &$core.controller,
            peer_reports: &$core.peers.reports,
            policy: &$core.policy,
            fencer: &$core.fencer,
            listening: &$core.listening,
            connected_peers: $core.peers.connected(),
            leadership: $core.log.leadership(),
            duty: $core.duty(),
            dc: $core.dc(),
            is_leaving: $core.is_leaving(),
            awaits_lost_voter: lost_voters.as_ref().is_some_and(|lost| $core.awaits_end_of(lost)),
            lost_voters,
        }
    }};
}

impl NodeCore {
    pub(super) fn notify_remotes(&mut self, now: Now, event: Event, out: &mut Vec<Output>) {
        let (facts, mut effects) = (facts!(self), Vec::new());
        self.remotes.handle(now, &facts, event, &mut effects);
        for effect in effects {
            self.handle_remote_effect(now, effect, out);
        }
    }

    fn handle_remote_effect(&mut self, now: Now, effect: Effect, out: &mut Vec<Output>) {
        match effect {
            Effect::Remote(output) => out.push(Output::Remote(output)),
            Effect::Send { to, message } => self.send(to, PeerMessage::Remotes(message), out),
            Effect::Ping(node) => self.send(node, PeerMessage::ping(), out),
            Effect::Controller(event) => self.notify_controller(now, event),
            Effect::Alert(event) => self.alert(now, &event, out),
            Effect::ExecutorClock { name, time } => {
                self.note_executor_clock(now, Receiver::Remote(name), time, out);
            }
            Effect::Booted { node, boot } => {
                self.notify_attributes(now, attributes::Event::RemoteBoot { node, boot });
                self.notify_fencer(now, stonithd::core::Event::RemoteBoot { node, boot });
            }
            Effect::Guarded(nodes) => {
                self.notify_fencer(now, stonithd::core::Event::GuardedRemotes(nodes));
            }
            Effect::Continue(event) => self.notify_remotes(now, event, out),
        }
    }

    /// Returns `true` if this partition waits for the confirmation that one of `voters` is off.
    fn awaits_end_of(&self, voters: &BTreeSet<NodeId>) -> bool {
        self.is_survivor() && voters.iter().any(|node| self.fate(*node) != Fate::Ended)
    }

    /// Sends a message of the controller to a remote node, or drops it if that has no router.
    pub(super) fn send_through_router(
        &mut self,
        now: Now,
        node: NodeId,
        message: ToRemote,
        out: &mut Vec<Output>,
    ) {
        self.notify_remotes(now, Event::Route { node, message }, out);
    }

    pub(super) fn is_remote(&self, node: NodeId) -> bool {
        self.controller.remote_name(node).is_some()
    }

    pub(super) fn timing_of(&self, name: &NodeName) -> Timing {
        let facts = facts!(self);
        facts.timing_of(name)
    }

    /// Returns `true` if resources may run on a remote node that has no connection.
    pub fn may_hide_resources(&self, remote: &RemoteNode) -> bool {
        let facts = facts!(self);
        facts.may_hide_resources(remote)
    }

    /// Returns `true` if a remote node has asked for a lease. See [`RemoteInput::Healthy`].
    ///
    /// [`RemoteInput::Healthy`]: crate::core::RemoteInput::Healthy
    pub fn owes_leases(&self) -> bool {
        self.remotes.owes_leases()
    }

    /// Returns `true` if the next daemon of this boot may extend leases in a half.
    pub(super) fn may_pass_on_bridge(&self) -> bool {
        self.remotes.may_pass_on_bridge(&facts!(self))
    }

    /// Returns `true` if this node extends leases by visits. See [`RemoteInput::Sound`].
    ///
    /// [`RemoteInput::Sound`]: crate::core::RemoteInput::Sound
    pub fn bridges_leases(&self) -> bool {
        self.remotes.bridges_leases(&facts!(self))
    }
}
