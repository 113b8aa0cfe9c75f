//! Builds this node's health reports for sbd, and its promise to the other nodes of how soon its
//! watchdog resets it after it is lost.

use std::time::Duration;

use membership::heartbeat::Silence;
use model::{NodeId, View};
use sbd::core::ClusterState;
use sbd::report;
use stonithd::core::{Record, State, WatchdogGuarantee};

use super::interface::Input;
use super::node_core::NodeCore;

/// The interval between health reports to sbd. Several intervals fit into the shortest watchdog
/// timeout.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// The retry interval after a report to sbd was skipped because the membership may have been stale.
/// It is short because the watchdog may be close to expiry after a stall.
const RETRY_INTERVAL: Duration = Duration::from_millis(30);

/// The longest stall that is harmless. After a longer stall, the other nodes may have declared this
/// node lost, and this node would not know it yet.
const STANDSTILL: Duration = Duration::from_secs(1);

/// The time needed to process the possibly stale input that arrived during a stall.
const SETTLING: Duration = Duration::from_millis(200);

/// Produces the reports for sbd. All times are relative to the start of the node daemon.
#[derive(Debug, Default)]
pub struct SbdReporter {
    /// The time of the last report.
    last_report: Option<Duration>,
    /// The time at which this daemon's last stall ended.
    stall_ended: Duration,
    /// `true` if the last report was skipped because the membership view may have been stale.
    is_withheld: bool,
    /// See [`Self::is_sound`].
    is_sound: bool,
}

impl SbdReporter {
    /// Returns `true` if it is time for [`Self::report`].
    pub fn is_due(&self, now: Duration) -> bool {
        let pause = if self.is_withheld { RETRY_INTERVAL } else { REPORT_INTERVAL };
        self.last_report.is_none_or(|last_report| now.saturating_sub(last_report) >= pause)
    }

    /// Returns the cluster state that this node reports to sbd, or `None` if its membership view
    /// may be stale. `two_node` is `true` in a two-node cluster in which either node has quorum on
    /// its own.
    pub fn report(
        &mut self,
        now: Duration,
        core: &NodeCore,
        two_node: bool,
        silence: Option<Silence>,
    ) -> Option<ClusterState> {
        if self.last_report.is_some_and(|last_report| now.saturating_sub(last_report) >= STANDSTILL)
        {
            self.stall_ended = now;
        }
        self.last_report = Some(now);
        let (view, me) = (core.view(), core.settings().me);
        let may_be_split = two_node && !core.is_safe_sole_voter();
        let awake = now.saturating_sub(self.stall_ended);
        self.is_withheld = !silence.is_some_and(|silence| is_current(view.number, silence, awake));
        let fencings = core.fencer().records();
        self.is_sound =
            !self.is_withheld && state(view, me, false, &fencings) == ClusterState::Healthy;
        (!self.is_withheld).then(|| state(view, me, may_be_split, &fencings))
    }

    /// Returns `true` if the last report was healthy, or would have been but for the loss of the
    /// other node of a pair.
    pub fn is_sound(&self) -> bool {
        self.is_sound
    }
}

/// Builds the input that reports this host's watchdog guarantee. The guarantee is the maximum time
/// from losing contact with the cluster until the watchdog resets the host.
pub fn watchdog_guarantee(guard: report::Protection, token_ms: u64) -> Input {
    let times = guard.times_ms(token_ms);
    let (watchdog_ms, ends_after_ms) = times.unwrap_or((0, WatchdogGuarantee::NEVER));
    Input::Guarded { watchdog_ms, ends_after_ms }
}

/// Returns `true` if the membership view with the number `view` is still valid. All members must
/// have sent recent heartbeats, and a majority must have done so since this daemon last stalled.
fn is_current(view: u64, silence: Silence, awake: Duration) -> bool {
    let longest = Duration::from_millis(silence.token_ms) + STANDSTILL;
    silence.view == view
        && Duration::from_millis(silence.all_ms) <= longest
        && Duration::from_millis(silence.majority_ms) <= awake.saturating_sub(SETTLING)
}

/// Returns the cluster state to report to sbd. `may_be_split` is `true` if both this node and its
/// peer can have quorum alone.
fn state(view: &View, me: NodeId, may_be_split: bool, fencings: &[&Record]) -> ClusterState {
    let boot = view.members.get(&me).map(|member| member.boot);
    let is_for_us = |record: &&&Record| {
        let request = &record.request;
        record.state == State::Pending
            && request.action.ends_boot()
            && request.target.node == Some(me)
            && request.target.boot == boot
    };
    if let Some(record) = fencings.iter().find(is_for_us) {
        return ClusterState::Lost(format!("{} has this node fenced", record.origin));
    }
    if !view.quorate {
        return ClusterState::Lost("this node has no quorum".to_owned());
    }
    if may_be_split && view.members.len() < 2 {
        return ClusterState::Lost("the other node of the pair is lost".to_owned());
    }
    ClusterState::Healthy
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silence(majority_ms: u64, all_ms: u64) -> Silence {
        Silence { view: 7, token_ms: 1_000, majority_ms, all_ms }
    }

    #[test]
    fn a_paused_node_is_current_again_once_it_hears_its_peers() {
        let is_current =
            |silence, awake_ms| is_current(7, silence, Duration::from_millis(awake_ms));
        assert!(is_current(silence(100, 100), 60_000));
        let why = "they were heard before the standstill, or read late";
        assert!(!is_current(silence(100, 100), 250), "{why}");
        assert!(is_current(silence(100, 100), 300));
        assert!(is_current(silence(100, 900), 300), "a member may have died meanwhile");
        assert!(
            !is_current(Silence { view: 8, ..silence(100, 100) }, 60_000),
            "another view holds"
        );
        let why = "only its own lateness keeps it from losing one";
        assert!(!is_current(silence(100, 2_001), 60_000), "{why}");
    }

    #[test]
    fn a_node_stays_current_until_the_token_of_a_dead_member_expires() {
        let raised = Silence { token_ms: 10_000, ..silence(100, 6_000) };
        assert!(is_current(7, raised, Duration::from_secs(60)));
        assert!(is_current(7, raised, Duration::from_secs(1)), "it stood still for a moment");
        assert!(!is_current(7, silence(100, 6_000), Duration::from_secs(60)));
    }

    #[test]
    fn a_node_is_healthy_only_with_quorum_and_outside_a_split_pair() {
        let view = |quorate| View { quorate, ..View::default() };
        let is_whole =
            |view: &View, split| state(view, NodeId(1), split, &[]) == ClusterState::Healthy;
        assert!(is_whole(&view(true), false));
        assert!(!is_whole(&view(true), true));
        assert!(!is_whole(&view(false), false));
    }
}
