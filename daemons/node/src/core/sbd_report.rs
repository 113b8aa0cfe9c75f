//! Builds this node's health reports for sbd, and its promise to the other nodes of how soon its
//! watchdog resets it after it is lost.
//!
//! A node that hears no majority feeds watchdogs, its own and those of its remote nodes, only for the
//! token that the other nodes certainly allow for. If that ends before the longest token of any member,
//! the node drops the silent members early, so that it can still get quorum without them. They may
//! already rely on the longer token, so their fencing begins only after that token.

use std::time::Duration;

use crmd::core::entry::Watchdog;
use lrmd::core::lease;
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
    /// See [`Self::may_grant`].
    may_grant: bool,
    /// The token for which this node may continue without hearing a majority, or `None` until this
    /// daemon has had a view.
    token: Option<KnownToken>,
    /// See [`Self::token_limit_ms`].
    token_limit_ms: Option<u64>,
}

/// A token for which the other nodes certainly wait before they count a host as off.
///
/// A token that is raised while this node is cut off would otherwise keep watchdogs fed after that wait.
#[derive(Clone, Copy, Debug)]
enum KnownToken {
    /// The other nodes allow for the current token.
    Current { token_ms: u64 },
    /// The token was raised to `token_ms` at `at`. The other nodes may only know `known_ms`.
    Raised { known_ms: u64, token_ms: u64, at: Duration },
}

impl KnownToken {
    /// Returns the state at this daemon's first view. Its first heartbeats have carried its own token,
    /// but a node that restarts knows only the guarantee that the log has from an earlier run.
    fn at_start(token_ms: u64, recorded: Option<Watchdog>) -> Self {
        let allowed = |one: Watchdog| report::allowed_token_ms(one.watchdog_ms, one.ends_after_ms);
        Self::Current { token_ms: recorded.map_or(token_ms, allowed).min(token_ms) }
    }

    /// Follows `token_ms`. `is_recorded` is `false` while the log has a shorter guarantee than
    /// this node has announced.
    fn update(
        &mut self,
        now: Duration,
        token_ms: u64,
        silence: Silence,
        is_recorded: impl FnOnce() -> bool,
    ) {
        let (known_ms, at) = match *self {
            Self::Current { token_ms: known_ms } => (known_ms, now),
            Self::Raised { known_ms, token_ms: last_ms, at } => {
                (known_ms, if last_ms == token_ms { at } else { now })
            }
        };
        // A member that had missed all heartbeats since the change would have said so by this time.
        let noticed_at = at + Duration::from_millis(known_ms) + STANDSTILL;
        let silent = Duration::from_millis(silence.all_ms.max(silence.majority_ms));
        let is_heard = now.saturating_sub(silent) >= noticed_at;
        *self = match token_ms <= known_ms || (is_heard && is_recorded()) {
            true => Self::Current { token_ms },
            false => Self::Raised { known_ms, token_ms, at },
        };
    }

    fn known_ms(self) -> u64 {
        let (Self::Current { token_ms: known_ms } | Self::Raised { known_ms, .. }) = self;
        known_ms
    }

    /// Returns `false` if a majority has been silent for longer than the other nodes may allow for.
    fn covers(self, silence: Silence) -> bool {
        Duration::from_millis(silence.majority_ms)
            <= Duration::from_millis(self.known_ms()) + STANDSTILL
    }
}

impl SbdReporter {
    /// Returns `true` if it is time for [`Self::report`].
    pub fn is_due(&self, now: Duration) -> bool {
        now >= self.next_report()
    }

    /// Returns the time at which [`Self::report`] is due.
    pub fn next_report(&self) -> Duration {
        let pause = if self.is_withheld { RETRY_INTERVAL } else { REPORT_INTERVAL };
        self.last_report.map_or(Duration::ZERO, |last_report| last_report + pause)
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
        let heard = silence.map(|silence| (silence, self.follow_token(now, core, silence)));
        self.is_withheld = !heard.is_some_and(|(silence, token)| {
            is_current(view.number, silence, awake) && token.covers(silence)
        });
        self.token_limit_ms = heard.and_then(|(silence, token)| {
            let is_early = !token.covers(silence) && token.known_ms() < silence.longest_token_ms;
            (is_early && has_watchdogs(core)).then_some(token.known_ms())
        });
        let fencings = core.fencer().records();
        self.is_sound = !self.is_withheld
            && silence.is_some_and(hears_majority)
            && state(view, me, false, &fencings) == ClusterState::Healthy;
        let reported = (!self.is_withheld).then(|| state(view, me, may_be_split, &fencings));
        self.may_grant = reported == Some(ClusterState::Healthy);
        reported
    }

    fn follow_token(&mut self, now: Duration, core: &NodeCore, silence: Silence) -> KnownToken {
        let at_start = || KnownToken::at_start(silence.token_ms, recorded_guarantee(core));
        let token = self.token.get_or_insert_with(at_start);
        let token_ms = allowed_by_remotes_ms(core).fold(silence.longest_token_ms, u64::min);
        token.update(now, token_ms, silence, || is_guarantee_recorded(core));
        *token
    }

    /// Returns the silence after which members must be dropped, if this node may not feed watchdogs
    /// until their tokens expire.
    pub fn token_limit_ms(&self) -> Option<u64> {
        self.token_limit_ms
    }

    /// Returns `true` if this node may grant leases on its own connections, because its last report
    /// was healthy.
    pub fn may_grant(&self) -> bool {
        self.may_grant
    }

    /// Returns `true` if this node may extend the lease of a remote node by a visit. It must hear a
    /// majority, and its last report must have been healthy but for the loss of the other node of a
    /// pair.
    pub fn is_sound(&self) -> bool {
        self.is_sound
    }
}

/// Returns `false` if `state` would arm the watchdog [too early](NodeCore::postpones_watchdog).
pub fn may_send(state: &ClusterState, core: &NodeCore, is_armed: impl FnOnce() -> bool) -> bool {
    *state != ClusterState::Healthy || !core.postpones_watchdog() || is_armed()
}

/// Builds the input that reports this host's watchdog guarantee. The guarantee is the maximum time
/// from losing contact with the cluster until the watchdog resets the host. `token_ms` is the longest
/// token of any member.
pub fn watchdog_guarantee(guard: report::Protection, token_ms: u64) -> Input {
    let times = guard.times_ms(token_ms);
    let (watchdog_ms, ends_after_ms) = times.unwrap_or((0, WatchdogGuarantee::NEVER));
    Input::Guarded { watchdog_ms, ends_after_ms }
}

/// Returns the shortest timeout of the watchdogs in the log, those of remote nodes included. Each is
/// fed only while a partition has quorum.
pub fn shortest_watchdog_ms(core: &NodeCore) -> Option<u64> {
    core.store.records().values().filter_map(|record| Some(record.watchdog?.watchdog_ms)).min()
}

/// Returns the guarantee that the log has for this boot.
fn recorded_guarantee(core: &NodeCore) -> Option<Watchdog> {
    let (me, boot) = (core.settings().me, core.settings().boot);
    core.store.records().get(&me).filter(|record| record.boot == boot)?.watchdog
}

/// Returns `false` if the log has a shorter guarantee for this boot than this node has announced.
fn is_guarantee_recorded(core: &NodeCore) -> bool {
    let (me, boot) = (core.settings().me, core.settings().boot);
    let Some(recorded) = recorded_guarantee(core) else { return true };
    let is_longer = |guard: &WatchdogGuarantee| {
        (guard.node, guard.boot) == (me, boot)
            && guard.ends_after_ms != WatchdogGuarantee::NEVER
            && guard.ends_after_ms > recorded.ends_after_ms
    };
    !core.fencer().guards().iter().any(is_longer)
}

/// Returns the token that the recorded guarantee allows for, of each remote node that this node routes.
///
/// Such a guarantee contains the token twice for the lease, and twice for the end of the host. A longer
/// `remote-token` replaces one of the four. The current token is no guide, because it may have changed.
fn allowed_by_remotes_ms(core: &NodeCore) -> impl Iterator<Item = u64> {
    core.store.records().values().filter_map(move |record| {
        let Watchdog { watchdog_ms, ends_after_ms, .. } = record.watchdog?;
        let rest_ms = ends_after_ms.saturating_sub(lease::length_ms(0, watchdog_ms));
        // Round up, or an odd `remote-token` would make the result shorter than the token for good.
        let tokens_ms = 2 * report::allowed_token_ms(watchdog_ms, rest_ms.saturating_add(1));
        let name = record.name.as_ref()?;
        let is_honored = core.remotes.honors_remote_token(name)?;
        let remote_ms = core.policy.remote_tokens.get(name).filter(|_| is_honored);
        Some((tokens_ms / 4).min(tokens_ms.saturating_sub(remote_ms.unwrap_or(0)) / 3))
    })
}

/// Returns `true` if a watchdog resets any host of the cluster that is left without quorum.
fn has_watchdogs(core: &NodeCore) -> bool {
    core.store.records().values().any(|record| record.watchdog.is_some())
        || core.fencer().guards().iter().any(|one| one.ends_after_ms != WatchdogGuarantee::NEVER)
}

/// Returns `true` if a majority was heard within a time that does not depend on any token. The
/// guarantee of a remote node may allow for a shorter token than that of a visitor.
fn hears_majority(silence: Silence) -> bool {
    Duration::from_millis(silence.majority_ms) <= STANDSTILL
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
    use crate::core::testing::{Cluster, FENCED};

    fn silence(majority_ms: u64, all_ms: u64) -> Silence {
        Silence { view: 7, token_ms: 1_000, longest_token_ms: 1_000, majority_ms, all_ms }
    }

    /// Returns the silence of all members in a cluster whose token is 10 s.
    fn raised(silent_ms: u64) -> Silence {
        Silence { token_ms: 10_000, longest_token_ms: 10_000, ..silence(silent_ms, silent_ms) }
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
    fn a_raised_token_counts_only_when_the_members_and_the_log_have_it() {
        let mut token = KnownToken::at_start(1_000, None);
        token.update(Duration::from_secs(10), 1_000, silence(100, 100), || true);
        for (second, silent_ms, is_recorded, counts) in [
            (11, 500, true, false),
            (15, 4_500, true, false),
            (16, 100, false, false),
            (17, 100, true, true),
        ] {
            token.update(Duration::from_secs(second), 10_000, raised(silent_ms), || is_recorded);
            assert_eq!(token.covers(raised(2_001)), counts, "at {second} s");
            assert!(token.covers(Silence { majority_ms: 100, ..raised(9_000) }), "one has died");
        }
        token.update(Duration::from_secs(18), 1_000, silence(100, 100), || true);
        token.update(Duration::from_secs(19), 10_000, raised(100), || true);
        assert!(!token.covers(raised(2_001)), "the others may have the lower token");
    }

    #[test]
    fn the_longer_token_of_another_member_counts_only_when_the_log_has_it() {
        let mixed = |majority_ms| Silence { longest_token_ms: 30_000, ..silence(majority_ms, 0) };
        let mut token = KnownToken::at_start(1_000, None);
        for (second, is_recorded, counts) in [(1, true, false), (5, false, false), (6, true, true)]
        {
            token.update(Duration::from_secs(second), 30_000, mixed(100), || is_recorded);
            assert_eq!(token.covers(mixed(20_000)), counts, "at {second} s");
        }
    }

    #[test]
    fn a_daemon_that_restarts_with_a_raised_token_keeps_to_the_recorded_guarantee() {
        let life = model::Incarnation(1);
        let recorded = Watchdog { life, watchdog_ms: 5_000, ends_after_ms: 9_500 };
        let mut token = KnownToken::at_start(10_000, Some(recorded));
        token.update(Duration::ZERO, 10_000, raised(100), || true);
        assert!(token.covers(raised(2_000)) && !token.covers(raised(2_001)));
        assert!(KnownToken::at_start(10_000, None).covers(raised(9_000)));
    }

    #[test]
    fn a_node_that_misses_the_majority_makes_no_visits_however_long_its_token_is() {
        let cluster = Cluster::with(3, FENCED, &[]);
        let (core, mut reporter) = (cluster.core(cluster.follower()), SbdReporter::default());
        for (silent_ms, visits) in [(100, true), (1_000, true), (1_001, false), (9_000, false)] {
            let silence = Silence { view: core.view().number, ..raised(silent_ms) };
            let state = reporter.report(Duration::from_secs(60), core, false, Some(silence));
            assert_eq!(state, Some(ClusterState::Healthy));
            assert_eq!(reporter.is_sound(), visits, "after {silent_ms} ms");
        }
    }

    #[test]
    fn a_node_that_may_not_feed_for_a_raised_token_drops_members_early() {
        for (is_guarded, token_ms, silent_ms, limit_ms) in [
            (true, 1_000, 2_000, None),
            (true, 1_000, 2_001, Some(1_000)),
            (true, 10_000, 9_000, None),
            (true, 10_000, u64::MAX, None),
            (false, 1_000, 3_000, None),
        ] {
            let mut cluster = Cluster::with(3, FENCED, &[]);
            let me = cluster.follower();
            if is_guarded {
                cluster.input(me, Input::Guarded { watchdog_ms: 5_000, ends_after_ms: 27_500 });
            }
            let token = Some(KnownToken::Current { token_ms });
            let mut reporter = SbdReporter { token, ..SbdReporter::default() };
            let silence = Silence { view: cluster.core(me).view().number, ..raised(silent_ms) };
            reporter.report(Duration::from_secs(60), cluster.core(me), false, Some(silence));
            assert_eq!(reporter.token_limit_ms(), limit_ms, "{silent_ms} ms");
        }
    }

    #[test]
    fn a_token_that_is_raised_on_an_isolated_node_does_not_feed_its_watchdog() {
        let cluster = Cluster::with(3, FENCED, &[]);
        let (core, mut reporter) = (cluster.core(cluster.follower()), SbdReporter::default());
        let mut is_fed = |ms: u64, token_ms: u64| {
            let silent_ms = ms.saturating_sub(10_000);
            let view = core.view().number;
            let silence =
                Silence { view, token_ms, longest_token_ms: token_ms, ..raised(silent_ms) };
            reporter.report(Duration::from_millis(ms), core, false, Some(silence)).is_some()
        };
        assert!(is_fed(10_000, 1_000));
        for ms in (10_500..20_000).step_by(500) {
            assert_eq!(is_fed(ms, 10_000), ms <= 12_000, "at {ms} ms");
        }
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
