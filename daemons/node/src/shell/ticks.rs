//! Schedules the ticks of the daemon's state machine. Waking up is the main cost of an idle node.
//!
//! Ticks are frequent after work, less frequent while the node waits for something, and rare while it
//! is [at rest](crate::core::NodeCore::rest_interval_ms).

use std::time::Duration;

use crate::core::message::PeerMessage;
use crate::core::{Input, Output};

/// The interval while the node is busy. The state machine's shortest timers are a few milliseconds.
const BUSY_INTERVAL: Duration = Duration::from_millis(10);

/// The longest interval while the node waits. Raft treats a gap of 100 ms as a stall.
const WAITING_INTERVAL: Duration = Duration::from_millis(40);

/// The minimum number of ticks per token while the node waits.
const TICKS_PER_TOKEN: u64 = 8;

/// The time for which the node counts as busy after its last work.
const BUSY_FOR: Duration = Duration::from_secs(1);

/// The tick schedule. All times are relative to the daemon's start.
#[derive(Debug, Default)]
pub(super) struct Ticks {
    last: Duration,
    last_work: Duration,
    /// The time of the last message of the log.
    last_raft_message: Duration,
}

/// The state of a node at rest.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rest {
    pub(super) interval: Duration,
    pub(super) is_leader: bool,
}

impl Ticks {
    /// Returns the time at which the next tick is due. `rest` is only called if the node is not busy.
    pub(super) fn due(&self, token_ms: u64, rest: impl FnOnce() -> Option<Rest>) -> Duration {
        if self.last < self.last_work + BUSY_FOR {
            return self.last + BUSY_INTERVAL;
        }
        let waiting = Duration::from_millis(token_ms / TICKS_PER_TOKEN)
            .clamp(BUSY_INTERVAL, WAITING_INTERVAL);
        match rest() {
            // The leader's heartbeat has woken this node anyway.
            Some(Rest { is_leader: false, .. })
                if self.last_raft_message >= self.last + waiting =>
            {
                self.last_raft_message
            }
            Some(rest) => self.last + rest.interval.max(waiting),
            None => self.last + waiting,
        }
    }

    /// Records a tick.
    pub(super) fn ticked(&mut self, now: Duration) {
        self.last = now;
    }

    /// Records an input to the state machine.
    pub(super) fn record_input(&mut self, now: Duration, input: &Input) {
        if matches!(input, Input::Peer { message: PeerMessage::Raft(_), .. }) {
            self.last_raft_message = now;
        }
        if !input.is_routine() {
            self.last_work = now;
        }
    }

    /// Records the state machine's outputs.
    pub(super) fn record_outputs(&mut self, now: Duration, outputs: &[Output]) {
        if !outputs.iter().all(Output::is_routine) {
            self.last_work = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::*;

    const fn at(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn heartbeat() -> Input {
        Input::Peer { from: NodeId(2), message: PeerMessage::Raft(Vec::new()) }
    }

    #[test]
    fn work_brings_the_next_tick_forward_and_heartbeats_of_the_log_do_not() {
        let mut ticks = Ticks::default();
        assert_eq!(ticks.due(1_000, || None), at(10), "a daemon that starts is busy");
        ticks.ticked(at(5_000));
        ticks.record_input(at(5_001), &Input::Tick);
        ticks.record_input(at(5_002), &heartbeat());
        let message = PeerMessage::Raft(Vec::new());
        ticks
            .record_outputs(at(5_002), &[Output::Send { to: NodeId(2), message, snapshot: false }]);
        assert_eq!(ticks.due(1_000, || None), at(5_040));
        assert_eq!(ticks.due(160, || None), at(5_020), "a short token needs more ticks");

        ticks.record_input(at(5_003), &Input::PeerDown(NodeId(2)));
        assert_eq!(ticks.due(1_000, || None), at(5_010));
        ticks.ticked(at(6_000));
        assert_eq!(ticks.due(1_000, || None), at(6_010));
        ticks.ticked(at(6_010));
        assert_eq!(ticks.due(1_000, || None), at(6_050));
        ticks.record_outputs(at(6_011), &[Output::Reload]);
        assert_eq!(ticks.due(1_000, || None), at(6_020));
    }

    #[test]
    fn a_follower_at_rest_ticks_with_the_leaders_heartbeat() {
        let rest = |is_leader| move || Some(Rest { interval: at(400), is_leader });
        let mut ticks = Ticks::default();
        ticks.ticked(at(5_000));
        assert_eq!(ticks.due(1_000, rest(false)), at(5_400));
        ticks.record_input(at(5_333), &heartbeat());
        assert_eq!(ticks.due(1_000, rest(false)), at(5_333));
        assert_eq!(
            ticks.due(1_000, rest(true)),
            at(5_400),
            "a response must not cause a heartbeat"
        );
        ticks.ticked(at(5_333));
        assert_eq!(ticks.due(1_000, rest(false)), at(5_733));
        ticks.record_input(at(5_400), &Input::ExecutorDown);
        assert_eq!(ticks.due(1_000, rest(false)), at(5_343));
    }
}
