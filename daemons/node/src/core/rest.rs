//! Decides whether the node daemon is at rest, so that it needs only a few ticks a second.
//!
//! At rest, only timers of seconds or more are running, such as those of pings and of
//! `failure-timeout`. Each of them may fire one interval late. Every input that starts a shorter
//! timer is work, and ends the rest.

use crmd::core::interface::Duty;
use model::Monotonic;

use super::interface::{Input, Output};
use super::node_core::NodeCore;

/// The longest time between two ticks of a DC at rest.
const INTERVAL_MS_MAX: u64 = 333;

/// The minimum number of a DC's ticks per token. It treats a gap of half a token as a stall.
const TICKS_PER_TOKEN: u64 = 3;

impl NodeCore {
    /// Returns the time that may pass between two ticks, or `None` if the node is not at rest.
    ///
    /// Each tick of the DC sends a heartbeat of the log. The other members wait a little longer, so
    /// that they can take that heartbeat as their tick.
    pub fn rest_interval_ms(&self, now: Monotonic) -> Option<u64> {
        let interval_ms = (self.settings.token_ms / TICKS_PER_TOKEN).min(INTERVAL_MS_MAX);
        let interval_ms = match self.duty() {
            Duty::Dc if self.controller.is_idle() => interval_ms,
            Duty::Member => interval_ms + interval_ms / 4,
            Duty::Dc | Duty::Coordinator => return None,
        };
        let is_at_rest = self.is_cluster_whole()
            && self.consensus.is_at_rest(now)
            && !self.has_short_timers(now)
            && !self.has_leases();
        is_at_rest.then_some(interval_ms)
    }

    fn is_cluster_whole(&self) -> bool {
        let is_present = |node| {
            self.view.members.contains_key(node)
                && (*node == self.settings.me || self.peers.connected().contains(node))
        };
        self.view.quorate && self.settings.nodelist.keys().all(is_present)
    }

    fn has_short_timers(&self, now: Monotonic) -> bool {
        self.is_leaving()
            || self.listening.is_active(now)
            || self.fencer.has_open_fencings()
            || self.attributes.is_dampening()
    }

    /// Returns `true` if other hosts or the kernel rely on times that this node keeps.
    fn has_leases(&self) -> bool {
        self.tickets.element().is_some()
            || self.controller.remote_nodes().next().is_some()
            || self.has_lockspace()
    }
}

impl Input {
    /// Returns `true` for the inputs of a node that has no work.
    pub fn is_routine(&self) -> bool {
        matches!(self, Self::Tick | Self::ExecutorResponded | Self::HostFacts(_))
            || matches!(self, Self::Peer { message, .. } if message.is_routine())
    }
}

impl Output {
    /// Returns `true` for the outputs of a node that has no work.
    pub fn is_routine(&self) -> bool {
        matches!(self, Self::PingExecutor)
            || matches!(self, Self::Send { message, .. } if message.is_routine())
    }
}
