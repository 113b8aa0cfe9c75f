//! The event loop's interface to the client of the quorum device, whose thread starts once
//! corosync.conf has a device.

use corosync_conf::Conf;
use model::journal::{DeviceEvent, JournalEvent};
use model::quorum_device::{DeviceQuestion, DeviceStatus, DeviceVote};
use model::{NodeId, NodeName, Paths};
use qdevice::core::{Notice, Settings};
use sbd::report::{self, Protection};
use tokio::sync::mpsc;

use super::heartbeats::Heartbeats;

#[derive(Debug)]
pub(super) struct QuorumDevice {
    me: NodeId,
    paths: Paths,
    settings: Option<Settings>,
    /// The shortest timeout of a watchdog that resets any host unless the vote comes.
    watchdog_ms: Option<u64>,
    /// The shortest such timeout that the log has.
    recorded_ms: Option<u64>,
    /// The latest view, for a device that is added later.
    question: Option<DeviceQuestion>,
    client: Option<qdevice::Handle>,
    notice_sender: mpsc::UnboundedSender<Notice>,
    notices: mpsc::UnboundedReceiver<Notice>,
}

impl QuorumDevice {
    pub(super) fn new(me: NodeId, paths: &Paths) -> Self {
        let (notice_sender, notices) = mpsc::unbounded_channel();
        Self {
            me,
            paths: paths.clone(),
            settings: None,
            watchdog_ms: None,
            recorded_ms: None,
            question: None,
            client: None,
            notice_sender,
            notices,
        }
    }

    /// Adds, changes or removes the device as `conf` says.
    pub(super) fn configure(&mut self, conf: &Conf, heartbeats: &Heartbeats) {
        self.settings = Settings::new(conf, self.me, heartbeats.token_ms());
        self.watchdog_ms = watchdog_ms(&self.paths, self.recorded_ms);
        self.apply(heartbeats);
        if self.settings.is_none() {
            let _was_absent = std::fs::remove_file(qdevice::certificates::copy_file(&self.paths));
        }
    }

    /// Adapts the client's times if the token timeout or a watchdog has changed.
    pub(super) fn follow_timeouts(&mut self, heartbeats: &Heartbeats, recorded_ms: Option<u64>) {
        self.recorded_ms = recorded_ms;
        let Some(settings) = &mut self.settings else { return };
        let current = (heartbeats.token_ms(), watchdog_ms(&self.paths, recorded_ms));
        if (settings.token_ms, self.watchdog_ms) != current {
            (settings.token_ms, self.watchdog_ms) = current;
            self.apply(heartbeats);
        }
    }

    fn apply(&mut self, heartbeats: &Heartbeats) {
        if self.client.is_none() && self.settings.is_some() {
            let started = heartbeats.device_answers().and_then(|on_answer| {
                let (certificates, notices) =
                    (self.paths.qdevice_nssdb(), self.notice_sender.clone());
                let copy = qdevice::certificates::copy_file(&self.paths);
                qdevice::Handle::spawn(certificates, copy, on_answer, notices, heartbeats.stuck())
            });
            match started {
                Ok(client) => self.client = Some(client),
                Err(error) => tracing::error!(
                    "cannot start the client of the quorum device ({error}); to try again, run 'pcs cluster reload corosync'"
                ),
            }
        }
        let Some(client) = &self.client else { return };
        client.configure(self.settings.clone().map(|settings| match self.watchdog_ms {
            Some(watchdog_ms) => settings.with_watchdog(watchdog_ms),
            None => settings,
        }));
        if let Some(question) = &self.question {
            client.ask(question.clone());
        }
    }

    /// Asks the device, if there is one, for its vote on a new view.
    pub(super) fn ask(&mut self, question: DeviceQuestion) {
        if let Some(client) = &self.client {
            client.ask(question.clone());
        }
        self.question = Some(question);
    }

    pub(super) fn status(&self) -> Option<DeviceStatus> {
        self.client.as_ref()?.status()
    }

    /// Waits for the next change that belongs in the event history.
    pub(super) async fn next(&mut self) -> Option<Notice> {
        self.notices.recv().await
    }

    /// Returns the journal's entry for a notice. `node` is this node's name.
    pub(super) fn event(&self, node: NodeName, notice: Notice) -> Option<JournalEvent> {
        let (change, reason) = match notice {
            Notice::Connected => (DeviceEvent::Connected, String::new()),
            Notice::Lost(failure) => (DeviceEvent::Lost, failure.to_string()),
            Notice::Failed(failure) => (DeviceEvent::Failed, failure.to_string()),
            Notice::Vote(DeviceVote::Granted) => (DeviceEvent::Granted, String::new()),
            Notice::Vote(_) => (DeviceEvent::Denied, String::new()),
            Notice::Heuristics(failed) if failed.is_empty() => {
                (DeviceEvent::HeuristicsPassed, String::new())
            }
            Notice::Heuristics(failed) => {
                let causes: Vec<String> = failed.iter().map(ToString::to_string).collect();
                (DeviceEvent::HeuristicsFailed, causes.join(", "))
            }
        };
        let device = self.settings.as_ref()?.device.host.clone();
        Some(JournalEvent::QuorumDevice { node, device, change, reason })
    }

    /// Closes the connection, so that the device need not wait for this node.
    pub(super) async fn close(&mut self) {
        if let Some(client) = self.client.take() {
            client.stop().await;
        }
    }
}

fn watchdog_ms(paths: &Paths, recorded_ms: Option<u64>) -> Option<u64> {
    let own_ms = match report::guard(paths) {
        Some(Protection::Watchdog { seconds, .. }) => Some(u64::from(seconds) * 1_000),
        Some(Protection::Disks) | None => None,
    };
    own_ms.into_iter().chain(recorded_ms).min()
}
