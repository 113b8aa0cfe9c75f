//! Tells the daemon that guards this host (`sbd watch`) whether this node may live.
//!
//! A node that says nothing, because it hangs or has ended, is not vouched for.

use std::time::Duration;

use corosync_conf::Conf;
use membership::heartbeat::Silence;
use model::{NodeId, Paths, View};
use sbd::core::ClusterState;
use sbd::report;
use stonithd::core::{Guard, Record, State};

use crate::core::{Input, NodeCore};

/// Several reports fit into the shortest time of a watchdog.
const PAUSE: Duration = Duration::from_millis(250);

/// After a longer standstill the others may have given this node up, and it hears of that only now.
const STANDSTILL: Duration = Duration::from_secs(1);

/// What came in during a standstill has been read after this time. It says nothing of the present.
const SETTLING: Duration = Duration::from_millis(200);

/// How often the daemon that guards this host is told that the cluster was left, until it knows.
const LEFT_PAUSE: Duration = Duration::from_millis(50);

/// For how long it is told. Its watchdog resets the host if it hangs for longer.
const LEFT_PATIENCE: Duration = Duration::from_secs(10);

/// A view that may be outdated by [`STANDSTILL`], and the end of a host: what is in memory is written to the
/// disks for up to a second before the reset.
const ALLOWANCE_MS: u64 = 2_500;

/// See the module.
#[derive(Debug)]
pub(super) struct Vouching {
    paths: Paths,
    /// Each half of a pair has quorum alone.
    two_node: bool,
    /// The token and the guard from which the other nodes know how long this host lives without them.
    promised: Option<(u64, report::Guard)>,
    /// When it was told last, as time since the start.
    told: Option<Duration>,
    /// When the last standstill ended, as time since the start.
    woke: Duration,
    /// Who was noted last to obey no shared disk.
    unguarded: Option<Vec<String>>,
}

impl Vouching {
    pub(super) fn new(paths: &Paths, conf: &Conf) -> Self {
        Self {
            paths: paths.clone(),
            two_node: conf.quorum.two_node,
            promised: None,
            told: None,
            woke: Duration::ZERO,
            unguarded: None,
        }
    }

    pub(super) fn configure(&mut self, conf: &Conf) {
        self.two_node = conf.quorum.two_node;
    }

    /// Tells whether it is time for [`Self::report`].
    pub(super) fn is_due(&self, now: Duration) -> bool {
        self.told.is_none_or(|told| now.saturating_sub(told) >= PAUSE)
    }

    /// Tells the daemon that guards this host how this node is. `heard`: how long the members have been
    /// silent.
    pub(super) fn report(&mut self, now: Duration, core: &NodeCore, heard: Option<Silence>) {
        if self.told.is_some_and(|told| now.saturating_sub(told) >= STANDSTILL) {
            self.woke = now;
        }
        self.told = Some(now);
        self.note_unguarded(core.fencer().unguarded());
        let (view, me) = (core.view(), core.settings().me);
        let awake = now.saturating_sub(self.woke);
        if heard.is_some_and(|heard| is_current(view.number, heard, awake)) {
            let may_be_split = self.two_node && !core.is_rightly_alone();
            self.tell(&state(view, me, may_be_split, &core.fencer().records()));
        }
    }

    /// Returns what the other nodes may count on, unless they know it. What they knew of an earlier incarnation of
    /// this node daemon is void as soon as this one is a member. `token_ms`: the silence after which a peer
    /// counts as lost now.
    pub(super) fn promise(&mut self, core: &NodeCore, token_ms: u64) -> Option<Input> {
        if !core.view().members.contains_key(&core.settings().me) {
            return None;
        }
        let guard = report::guard(&self.paths)?;
        let former = self.promised.replace((token_ms, guard));
        if core.fencer().is_guarded() && former == self.promised {
            return None;
        }
        Some(match guard {
            report::Guard::Disks => Input::Guarded { watchdog_ms: 0, ends_after_ms: Guard::NEVER },
            report::Guard::Watchdog { seconds, delay_seconds } => {
                let watchdog_ms = u64::from(seconds) * 1_000;
                let delay_ms = u64::from(delay_seconds) * 1_000;
                let ends_after_ms = watchdog_ms + delay_ms + 2 * token_ms + ALLOWANCE_MS;
                Input::Guarded { watchdog_ms, ends_after_ms }
            }
        })
    }

    /// Has `sbd message` refuse what would have no effect.
    fn note_unguarded(&mut self, nodes: Vec<String>) {
        if self.unguarded.as_ref() == Some(&nodes) {
            return;
        }
        match report::note_unguarded(&self.paths, &nodes) {
            Ok(()) => self.unguarded = Some(nodes),
            Err(error) => tracing::warn!(%error, "cannot note which nodes run no sbd daemon"),
        }
    }

    /// This node has left. Only if that was `in_order`, so that nothing of the cluster runs here any more,
    /// may the host go on: otherwise the other nodes count on its end. A daemon that did not hear of it would
    /// end the host, so it is told until it has noted it.
    pub(super) async fn end(&self, in_order: bool) {
        let until_noted = async {
            while !report::tell_left(&self.paths) {
                tokio::time::sleep(LEFT_PAUSE).await;
            }
        };
        if in_order && tokio::time::timeout(LEFT_PATIENCE, until_noted).await.is_err() {
            tracing::warn!(
                "sbd does not answer: it may reset this host, although the cluster was left in order"
            );
        }
        // without a cluster nobody knows
        let _noted = report::note_unguarded(&self.paths, &[]);
    }

    fn tell(&self, state: &ClusterState) {
        // most hosts have no such daemon
        if let Err(error) = report::tell(&self.paths, state) {
            tracing::trace!(%error, "nobody guards this host");
        }
    }
}

/// Tells whether a view still holds: its members were heard lately, and so many of them after the last
/// standstill that the others cannot have gone on without this node.
fn is_current(view: u64, heard: Silence, awake: Duration) -> bool {
    let longest = Duration::from_millis(heard.token_ms) + STANDSTILL;
    heard.view == view
        && Duration::from_millis(heard.all_ms) <= longest
        && Duration::from_millis(heard.majority_ms) <= awake.saturating_sub(SETTLING)
}

/// `may_be_split`: without the other members this node has quorum, and so may they.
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
    ClusterState::Whole
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixDatagram;
    use std::time::Duration;

    use corosync_conf::Conf;
    use membership::heartbeat::Silence;
    use model::{NodeId, Paths, View};
    use sbd::core::ClusterState;

    use super::{Vouching, is_current, state};
    use crate::core::Input;
    use crate::core::testing::{Cluster, FENCED};

    fn heard(majority_ms: u64, all_ms: u64) -> Silence {
        Silence { view: 7, token_ms: 1_000, majority_ms, all_ms }
    }

    #[test]
    fn a_node_that_stood_still_is_vouched_for_as_soon_as_it_has_heard_the_others_again() {
        let is_current = |heard, awake_ms| is_current(7, heard, Duration::from_millis(awake_ms));
        assert!(is_current(heard(100, 100), 60_000));
        let why = "they were heard before the standstill, or read late";
        assert!(!is_current(heard(100, 100), 250), "{why}");
        assert!(is_current(heard(100, 100), 300));
        assert!(is_current(heard(100, 900), 300), "a member may have died meanwhile");
        assert!(!is_current(Silence { view: 8, ..heard(100, 100) }, 60_000), "another view holds");
        let why = "only its own lateness keeps it from losing one";
        assert!(!is_current(heard(100, 2_001), 60_000), "{why}");
    }

    #[test]
    fn a_node_lives_on_while_a_dead_member_has_not_had_its_token() {
        let raised = Silence { token_ms: 10_000, ..heard(100, 6_000) };
        assert!(is_current(7, raised, Duration::from_secs(60)));
        assert!(is_current(7, raised, Duration::from_secs(1)), "it stood still for a moment");
        assert!(!is_current(7, heard(100, 6_000), Duration::from_secs(60)));
    }

    /// Makes a host with these directories, and its corosync.conf.
    fn host(root: &tempfile::TempDir) -> (Paths, Conf) {
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).expect("made");
        let text =
            "totem {\n version: 2\n}\nnodelist {\n node {\n ring0_addr: ::1\n nodeid: 1\n }\n}\n";
        (paths, corosync_conf::load(text, "corosync.conf").expect("a configuration"))
    }

    #[test]
    fn the_others_know_of_a_watchdog_as_soon_as_a_new_life_of_the_node_daemon_is_a_member() {
        let root = tempfile::tempdir().expect("a directory");
        let (paths, conf) = host(&root);
        let mut cluster = Cluster::with(3, FENCED, &[]);
        let me = cluster.follower();
        for (text, delay_ms) in [("5", 0), ("5 3", 3_000)] {
            std::fs::write(paths.run_dir().join("sbd-guard"), text).expect("written");
            let mut vouching = Vouching::new(&paths, &conf);
            let mut promise = |cluster: &mut Cluster, token_ms| {
                let input = vouching.promise(cluster.core(me), token_ms)?;
                let Input::Guarded { ends_after_ms, .. } = input else { panic!("{input:?}") };
                cluster.input(me, input);
                Some(ends_after_ms)
            };
            assert_eq!(promise(&mut cluster, 1_000), Some(9_500 + delay_ms));
            assert_eq!(promise(&mut cluster, 1_000), None, "they know it");
            assert_eq!(
                promise(&mut cluster, 10_000),
                Some(27_500 + delay_ms),
                "it lives longer now"
            );
            std::fs::write(paths.run_dir().join("sbd-guard"), "9").expect("written");
            let why = "sbd was started again with another time";
            assert_eq!(promise(&mut cluster, 10_000), Some(31_500), "{why}");
            cluster.kill_daemon(me);
            cluster.start(me, false);
            assert_eq!(promise(&mut cluster, 10_000), None, "it is no member yet");
            cluster.view(&[1, 2, 3].map(NodeId), true);
        }
    }

    #[tokio::test]
    async fn the_watchdog_stays_on_when_a_node_goes_that_may_still_run_resources() {
        let root = tempfile::tempdir().expect("a directory");
        let (paths, conf) = host(&root);
        let socket = UnixDatagram::bind(sbd::report::socket(&paths)).expect("bound");
        socket.set_nonblocking(true).expect("set");
        let vouching = Vouching::new(&paths, &conf);
        let mut buffer = [0; 100];
        vouching.end(false).await;
        assert!(socket.recv(&mut buffer).is_err(), "it is told nothing");
        vouching.end(true).await;
        let length = socket.recv(&mut buffer).expect("it is told");
        assert!(buffer[..length].starts_with(b"left "));
    }

    #[test]
    fn a_node_is_vouched_for_while_it_has_quorum_and_is_no_half_of_a_pair() {
        let view = |quorate| View { quorate, ..View::default() };
        let is_whole =
            |view: &View, split| state(view, NodeId(1), split, &[]) == ClusterState::Whole;
        assert!(is_whole(&view(true), false));
        assert!(!is_whole(&view(true), true));
        assert!(!is_whole(&view(false), false));
    }
}
