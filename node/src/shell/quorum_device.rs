//! The event loop's interface to the client of the quorum device, whose thread starts once
//! corosync.conf has a device.

use std::path::PathBuf;

use corosync_conf::Conf;
use crmd::core::journal::{DeviceEvent, JournalEvent};
use model::quorum_device::{DeviceQuestion, DeviceStatus, DeviceVote};
use model::{NodeId, NodeName, Paths};
use qdevice::core::{Notice, Settings};
use tokio::sync::mpsc;

use super::heartbeats::Heartbeats;

#[derive(Debug)]
pub(super) struct QuorumDevice {
    me: NodeId,
    certificates: PathBuf,
    settings: Option<Settings>,
    /// The latest view, for a device that is added later.
    question: Option<DeviceQuestion>,
    client: Option<qdevice::Handle>,
    notice_sender: mpsc::UnboundedSender<Notice>,
    notices: mpsc::UnboundedReceiver<Notice>,
}

impl QuorumDevice {
    pub(super) fn new(me: NodeId, paths: &Paths) -> Self {
        let (notice_sender, notices) = mpsc::unbounded_channel();
        let certificates = paths.qdevice_nssdb();
        Self {
            me,
            certificates,
            settings: None,
            question: None,
            client: None,
            notice_sender,
            notices,
        }
    }

    /// Adds, changes or removes the device as `conf` says.
    pub(super) fn configure(&mut self, conf: &Conf, heartbeats: &Heartbeats) {
        self.settings = Settings::new(conf, self.me, heartbeats.token_ms());
        self.apply(heartbeats);
    }

    /// Adapts the client's times if the token timeout has changed.
    pub(super) fn follow_token(&mut self, heartbeats: &Heartbeats) {
        let Some(settings) = &mut self.settings else { return };
        let token_ms = heartbeats.token_ms();
        if std::mem::replace(&mut settings.token_ms, token_ms) != token_ms {
            self.apply(heartbeats);
        }
    }

    fn apply(&mut self, heartbeats: &Heartbeats) {
        if self.client.is_none() && self.settings.is_some() {
            let started = heartbeats.device_answers().and_then(|on_answer| {
                let (certificates, notices) =
                    (self.certificates.clone(), self.notice_sender.clone());
                qdevice::Handle::spawn(certificates, on_answer, notices)
            });
            match started {
                Ok(client) => self.client = Some(client),
                Err(error) => tracing::error!(
                    "cannot start the client of the quorum device ({error}); to try again, run 'pcs cluster reload corosync'"
                ),
            }
        }
        let Some(client) = &self.client else { return };
        client.configure(self.settings.clone());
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
