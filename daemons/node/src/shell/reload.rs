//! Reloads corosync.conf while the cluster runs.
//!
//! Names are resolved on a separate thread, because a DNS timeout would block the event loop and
//! thereby stop the heartbeats.

use std::path::PathBuf;

use corosync_conf::Conf;
use membership::heartbeat::{self, Addresses, LinkError};
use tokio::sync::{mpsc, oneshot};

use crate::core::message::Outcome;

use super::conf;

/// A request to reload corosync.conf.
#[derive(Debug)]
pub(super) struct ReloadOrigin {
    /// `true` if the other members must reload too.
    pub(super) all: bool,
    /// The response channel, if a tool made the request.
    pub(super) reply: Option<oneshot::Sender<Outcome>>,
}

/// The result of rereading corosync.conf.
#[derive(Debug)]
pub(super) struct Reread {
    pub(super) origin: ReloadOrigin,
    /// The parsed file with its resolved addresses, or an error message.
    pub(super) read: Result<(Conf, (Addresses, Vec<LinkError>)), String>,
    /// `true` if a later reload has already finished.
    pub(super) is_outdated: bool,
    number: u64,
}

/// The reloads of corosync.conf that are in progress.
#[derive(Debug)]
pub(super) struct Rereads {
    file: PathBuf,
    sender: mpsc::UnboundedSender<Reread>,
    inputs: mpsc::UnboundedReceiver<Reread>,
    begun: u64,
    taken: u64,
}

impl Rereads {
    pub(super) fn new(file: PathBuf) -> Self {
        let (sender, inputs) = mpsc::unbounded_channel();
        Self { file, sender, inputs, begun: 0, taken: 0 }
    }

    /// Starts a reload. [`Rereads::next`] returns the result.
    pub(super) fn begin(&mut self, origin: ReloadOrigin) {
        self.begun += 1;
        let (number, file, sender) = (self.begun, self.file.clone(), self.sender.clone());
        tokio::task::spawn_blocking(move || {
            let read = conf::read_conf(&file)
                .map(|conf| {
                    let found = heartbeat::resolve(&conf);
                    (conf, found)
                })
                .map_err(|error| error.to_string());
            // If the event loop has ended, the next start reads the file anyway.
            let _sent = sender.send(Reread { origin, read, is_outdated: false, number });
        });
    }

    /// Waits for the next finished reload.
    pub(super) async fn next(&mut self) -> Option<Reread> {
        let mut reread = self.inputs.recv().await?;
        reread.is_outdated = reread.number < self.taken;
        self.taken = self.taken.max(reread.number);
        Some(reread)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_reading_that_was_overtaken_is_outdated() {
        let mut rereads = Rereads::new(PathBuf::from("/nonexistent/corosync.conf"));
        let reread = |number| Reread {
            origin: ReloadOrigin { all: false, reply: None },
            read: Err(String::new()),
            is_outdated: false,
            number,
        };
        for number in [2, 1, 3] {
            rereads.sender.send(reread(number)).unwrap();
        }
        let outdated = [rereads.next().await, rereads.next().await, rereads.next().await];
        assert_eq!(outdated.map(|reread| reread.unwrap().is_outdated), [false, true, false]);
    }

    #[tokio::test]
    async fn an_unreadable_file_is_reported() {
        let mut rereads = Rereads::new(PathBuf::from("/nonexistent/corosync.conf"));
        rereads.begin(ReloadOrigin { all: true, reply: None });
        let reread = rereads.next().await.unwrap();
        assert!(reread.origin.all);
        assert!(reread.read.unwrap_err().contains("/nonexistent/corosync.conf"));
    }
}
