//! Reports this node's health to the sbd daemon (`sbd watch`).
//!
//! A node daemon that hangs or exits sends no reports, and sbd treats it as unhealthy.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use corosync_conf::Conf;
use membership::core::quorum::VoteRules;
use membership::heartbeat::Silence;
use model::Paths;
use sbd::core::ClusterState;
use sbd::report;

use crate::core::sbd_report::{self, SbdReporter};
use crate::core::{Input, NodeCore};

/// The retry interval for notifying sbd of a graceful leave.
const LEAVE_RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The timeout for notifying sbd of a graceful leave. If sbd hangs for longer, its watchdog resets
/// the host.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

/// The node daemon's client for the local sbd daemon.
#[derive(Debug)]
pub(super) struct SbdClient {
    paths: Paths,
    /// `true` if `two_node` is set, so that each of the two nodes has quorum alone.
    two_node: bool,
    /// The token timeout and sbd settings from which this node last computed how soon its watchdog
    /// resets it.
    announced: Option<(u64, report::Protection)>,
    reporter: SbdReporter,
    /// The last saved list of nodes that cannot be fenced through a shared disk.
    unguarded: Option<Vec<String>>,
}

impl SbdClient {
    pub(super) fn new(paths: &Paths, conf: &Conf) -> Self {
        Self {
            paths: paths.clone(),
            two_node: VoteRules::new(&conf.quorum).two_node,
            announced: None,
            reporter: SbdReporter::default(),
            unguarded: None,
        }
    }

    pub(super) fn configure(&mut self, conf: &Conf) {
        self.two_node = VoteRules::new(&conf.quorum).two_node;
    }

    /// Returns `true` if it is time for [`Self::report`].
    pub(super) fn is_due(&self, now: Duration) -> bool {
        self.reporter.is_due(now)
    }

    /// Returns the time of the next report, or `None` on a host without sbd.
    pub(super) fn next_report(&self) -> Option<Duration> {
        self.announced.map(|_| self.reporter.next_report())
    }

    /// Reports this node's cluster state to sbd. `silence` is the time since the members' last
    /// heartbeats. Returns [`SbdReporter::may_grant`].
    pub(super) fn report(
        &mut self,
        now: Duration,
        core: &NodeCore,
        silence: Option<Silence>,
    ) -> bool {
        self.note_unguarded(core.nodes_without_sbd());
        let state = self.reporter.report(now, core, self.two_node, silence);
        let is_armed = || report::guard(&self.paths).is_some();
        if let Some(state) = state.filter(|state| sbd_report::may_send(state, core, is_armed)) {
            self.send_state(&state);
        }
        self.reporter.may_grant()
    }

    /// Returns the reporter, which has the conclusions from the last report.
    pub(super) fn reporter(&self) -> &SbdReporter {
        &self.reporter
    }

    /// Returns the input that announces how soon this host's watchdog resets it, or `None` if there
    /// is nothing new to announce.
    ///
    /// An announcement from an earlier run of the daemon expires when this run becomes a member.
    /// `token_ms` is the longest token of any member.
    pub(super) fn new_guarantee(&mut self, core: &NodeCore, token_ms: u64) -> Option<Input> {
        if !core.view().members.contains_key(&core.settings().me) {
            return None;
        }
        let guard = report::guard(&self.paths)?;
        let former = self.announced.replace((token_ms, guard));
        if core.fencer().is_guarded() && former == self.announced {
            return None;
        }
        Some(sbd_report::watchdog_guarantee(guard, token_ms))
    }

    /// Returns `true` if sbd runs on this host, but has not told the node daemon of its protection
    /// yet. It does that after the first report of quorum.
    pub(super) fn is_about_to_guard(&self) -> bool {
        let connect = |socket: UnixDatagram| socket.connect(report::socket(&self.paths));
        self.announced.is_none() && UnixDatagram::unbound().and_then(connect).is_ok()
    }

    /// Saves the nodes that run no sbd daemon, so that `sbd message` can refuse to target them.
    fn note_unguarded(&mut self, nodes: Vec<String>) {
        if self.unguarded.as_ref() == Some(&nodes) {
            return;
        }
        match report::note_unguarded(&self.paths, &nodes) {
            Ok(()) => self.unguarded = Some(nodes),
            Err(error) => tracing::warn!("cannot save which nodes run no sbd daemon: {error}"),
        }
    }

    /// Tells sbd that this node has left the cluster, so that sbd does not reset the host. Retries
    /// until sbd confirms.
    ///
    /// If the node did not leave cleanly (`in_order` is `false`), sbd is not told, because the
    /// other nodes rely on the reset.
    pub(super) async fn end(&self, in_order: bool) {
        let until_noted = async {
            while !report::send_left(&self.paths) {
                tokio::time::sleep(LEAVE_RETRY_INTERVAL).await;
            }
        };
        if in_order && tokio::time::timeout(LEAVE_TIMEOUT, until_noted).await.is_err() {
            tracing::warn!(
                "sbd does not respond; it may reset this host, although the node has left the \
                 cluster cleanly"
            );
        }
        // Clear the list of nodes without sbd, because it cannot be kept up to date outside the
        // cluster.
        let _noted = report::note_unguarded(&self.paths, &[]);
    }

    fn send_state(&self, state: &ClusterState) {
        // Log a failure only at trace level, because most hosts do not run sbd.
        if let Err(error) = report::send_state(&self.paths, state) {
            tracing::trace!(%error, "cannot send the state to sbd");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixDatagram;

    use corosync_conf::Conf;
    use model::{NodeId, Paths};

    use super::SbdClient;
    use crate::core::Input;
    use crate::core::testing::{Cluster, FENCED};

    /// Returns the paths of a test host below `root`, and its corosync.conf.
    fn host(root: &tempfile::TempDir) -> (Paths, Conf) {
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).expect("made");
        let text =
            "totem {\n version: 2\n}\nnodelist {\n node {\n ring0_addr: ::1\n nodeid: 1\n }\n}\n";
        (paths, corosync_conf::load(text, "corosync.conf").expect("a configuration"))
    }

    #[test]
    fn a_watchdog_is_announced_as_soon_as_a_restarted_node_daemon_is_a_member() {
        let root = tempfile::tempdir().expect("a directory");
        let (paths, conf) = host(&root);
        let mut cluster = Cluster::with(3, FENCED, &[]);
        let me = cluster.follower();
        for (text, delay_ms) in [("5", 0), ("5 3", 3_000)] {
            std::fs::write(paths.run_dir().join("sbd-guard"), text).expect("written");
            let mut vouching = SbdClient::new(&paths, &conf);
            let mut new_guarantee = |cluster: &mut Cluster, token_ms| {
                let input = vouching.new_guarantee(cluster.core(me), token_ms)?;
                let Input::Guarded { ends_after_ms, .. } = input else { panic!("{input:?}") };
                cluster.input(me, input);
                Some(ends_after_ms)
            };
            assert_eq!(new_guarantee(&mut cluster, 1_000), Some(9_500 + delay_ms));
            assert_eq!(new_guarantee(&mut cluster, 1_000), None, "they know it");
            assert_eq!(
                new_guarantee(&mut cluster, 10_000),
                Some(27_500 + delay_ms),
                "it lives longer now"
            );
            std::fs::write(paths.run_dir().join("sbd-guard"), "9").expect("written");
            let why = "sbd was started again with another time";
            assert_eq!(new_guarantee(&mut cluster, 10_000), Some(31_500), "{why}");
            cluster.kill_daemon(me);
            cluster.start(me, false);
            assert_eq!(new_guarantee(&mut cluster, 10_000), None, "it is no member yet");
            cluster.view(&[1, 2, 3].map(NodeId), true);
        }
    }

    #[tokio::test]
    async fn the_watchdog_stays_on_when_a_node_goes_that_may_still_run_resources() {
        let root = tempfile::tempdir().expect("a directory");
        let (paths, conf) = host(&root);
        let socket = UnixDatagram::bind(sbd::report::socket(&paths)).expect("bound");
        socket.set_nonblocking(true).expect("set");
        let vouching = SbdClient::new(&paths, &conf);
        let mut buffer = [0; 100];
        vouching.end(false).await;
        assert!(socket.recv(&mut buffer).is_err(), "it is told nothing");
        vouching.end(true).await;
        let length = socket.recv(&mut buffer).expect("it is told");
        assert!(buffer[..length].starts_with(b"left "));
    }
}
