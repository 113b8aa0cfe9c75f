//! Schedules the timer ticks of the daemon's state machine: frequent while the node is busy, less
//! frequent while it is idle.
//!
//! Waking up is the main cost of an idle node.

use std::time::Duration;

use crate::core::{Input, Output};

/// The tick interval while the node is busy. The state machine's shortest timers are a few
/// milliseconds.
const BUSY_INTERVAL: Duration = Duration::from_millis(10);

/// The maximum tick interval while idle. Raft sends heartbeats every 100 ms and treats a longer gap
/// as a stall.
const IDLE_INTERVAL: Duration = Duration::from_millis(40);

/// The minimum number of ticks per token timeout, because the state machine treats a gap of half
/// the timeout as a stall.
const TICKS_PER_TOKEN: u64 = 8;

/// The time for which the node counts as busy after its last work. After this time, ticks slow down
/// to the idle interval, so a timer may fire up to one such interval late.
const BUSY_FOR: Duration = Duration::from_secs(1);

/// The tick schedule. All times are relative to the daemon's start.
#[derive(Debug, Default)]
pub(super) struct Ticks {
    last: Duration,
    last_work: Duration,
}

impl Ticks {
    /// Returns the time at which the next tick is due.
    pub(super) fn due(&self, token_ms: u64) -> Duration {
        let is_busy = self.last < self.last_work + BUSY_FOR;
        let idle =
            Duration::from_millis(token_ms / TICKS_PER_TOKEN).clamp(BUSY_INTERVAL, IDLE_INTERVAL);
        self.last + if is_busy { BUSY_INTERVAL } else { idle }
    }

    /// Records a tick.
    pub(super) fn ticked(&mut self, now: Duration) {
        self.last = now;
    }

    /// Records an input to the state machine. Anything other than ticks, pings, raft messages and
    /// periodic host reports marks the node as busy.
    pub(super) fn record_input(&mut self, now: Duration, input: &Input) {
        let is_routine =
            matches!(input, Input::Tick | Input::ExecutorResponded | Input::HostFacts(_))
                || matches!(input, Input::Peer { message, .. } if message.is_routine());
        if !is_routine {
            self.last_work = now;
        }
    }

    /// Records the state machine's outputs. Anything other than pings and raft messages marks the
    /// node as busy.
    pub(super) fn record_outputs(&mut self, now: Duration, outputs: &[Output]) {
        let is_routine = |output: &Output| {
            matches!(output, Output::PingExecutor)
                || matches!(output, Output::Send { message, .. } if message.is_routine())
        };
        if !outputs.iter().all(is_routine) {
            self.last_work = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use crate::core::message::PeerMessage;

    use super::*;

    #[test]
    fn work_brings_the_next_tick_forward_and_heartbeats_of_the_log_do_not() {
        let at = Duration::from_millis;
        let heartbeat = || PeerMessage::Raft(Vec::new());
        let mut ticks = Ticks::default();
        assert_eq!(ticks.due(1_000), at(10), "a daemon that starts is busy");
        ticks.ticked(at(5_000));
        ticks.record_input(at(5_001), &Input::Tick);
        ticks.record_input(at(5_002), &Input::Peer { from: NodeId(2), message: heartbeat() });
        ticks.record_outputs(
            at(5_002),
            &[Output::Send { to: NodeId(2), message: heartbeat(), snapshot: false }],
        );
        assert_eq!(ticks.due(1_000), at(5_040));
        assert_eq!(ticks.due(160), at(5_020), "a short token needs more ticks");

        ticks.record_input(at(5_003), &Input::PeerDown(NodeId(2)));
        assert_eq!(ticks.due(1_000), at(5_010));
        ticks.ticked(at(6_000));
        assert_eq!(ticks.due(1_000), at(6_010));
        ticks.ticked(at(6_010));
        assert_eq!(ticks.due(1_000), at(6_050));
        ticks.record_outputs(at(6_011), &[Output::Reload]);
        assert_eq!(ticks.due(1_000), at(6_020));
    }
}
