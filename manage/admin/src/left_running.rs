//! Warnings about unmanaged resources that keep running on a node on which the cluster is stopped.

use std::sync::mpsc;
use std::time::Duration;

use cib::Element;
use client::cib_source::Cluster;
use pengine::status::Status;
use status::live::LiveInfo;
use status::remote_nodes::warnings_before_stop;

use crate::{Progress, Session};

/// The options that stop the cluster from managing a resource.
const OPTIONS: [&str; 3] = ["maintenance-mode", "maintenance", "is-managed"];

const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

impl Session {
    /// Warns if stopping the cluster on `nodes` leaves resources running. An empty list means this node.
    pub fn warn_before_stop(&mut self, nodes: &[&str]) {
        let Some((cib, status, live)) = self.state_if_responsive() else { return };
        let local = nodes.is_empty().then(|| self.local_node().ok()).flatten();
        for node in nodes.iter().copied().chain(local.as_deref()) {
            if let Some(warning) = status::left_running::before_stop(&status, node) {
                self.warn(Progress::LeftRunning { warning });
            }
        }
        for warning in live.iter().flat_map(|live| warnings_before_stop(&cib, &status, live)) {
            self.warn(Progress::LeftRunning { warning });
        }
        // Close the connection, because the daemon on this node may be about to exit.
        self.disconnect();
    }

    /// Warns about resources that were left running on stopped nodes, if the change from `before`
    /// to `after` affects a maintenance or `is-managed` setting.
    pub(crate) fn warn_of_management_change(&self, before: &Element, after: &Element) {
        if settings(before).eq(settings(after)) {
            return;
        }
        for problem in self.status_if_responsive().iter().flat_map(status::left_running::problems) {
            self.warn(Progress::LeftRunning { warning: problem.to_string() });
        }
    }

    /// Reads the state of the running cluster, if the node daemon responds in time.
    ///
    /// The command continues without it, because it must be possible to stop a node even if its
    /// daemon hangs.
    pub(crate) fn status_if_responsive(&self) -> Option<Status> {
        self.state_if_responsive().map(|(_, status, _)| status)
    }

    /// Like [`Self::status_if_responsive`], but returns the node daemon's own state.
    pub(crate) fn info_if_responsive(&self) -> Option<LiveInfo> {
        self.state_if_responsive().and_then(|(.., info)| info)
    }

    fn state_if_responsive(&self) -> Option<(Element, Status, Option<LiveInfo>)> {
        let (sender, receiver) = mpsc::channel();
        let endpoint = self.host().endpoint.clone();
        std::thread::spawn(move || {
            let state = endpoint
                .connect()
                .ok()
                .and_then(|mut cluster| Some((cluster.query(None).ok()?, cluster.info().ok())));
            // Ignore a send error, which means that the caller has stopped waiting.
            let _sent = sender.send(state);
        });
        let (cib, live) = receiver.recv_timeout(STATUS_TIMEOUT).ok()??;
        if cib::move_over::Mark::of(&cib).is_some() {
            // Do not warn during a migration between Pacemaker and Systole, which leaves the
            // resources running on purpose.
            return None;
        }
        let (now, options) = status::clock::scheduler();
        let status = pengine::status::read(&cib, now, &options);
        Some((cib, status, live))
    }
}

fn settings(cib: &Element) -> impl Iterator<Item = &Element> {
    let all = cib.child("configuration").into_iter().flat_map(Element::descendants);
    all.filter(|pair| pair.get("name").is_some_and(|name| OPTIONS.contains(&name)))
}
