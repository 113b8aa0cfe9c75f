//! One subscription to the node daemon's state changes, which all open pages share.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::node_daemon;

/// The pause before the next attempt to reach a node daemon that is not running.
const RECONNECT_PAUSE: Duration = Duration::from_millis(250);

/// The subscription. It ends when the last stream drops it.
#[derive(Debug)]
pub(super) struct ClusterWatch {
    changes: watch::Receiver<()>,
    task: JoinHandle<()>,
}

impl ClusterWatch {
    /// Returns the subscription in `slot`, or starts one and stores it there.
    pub(super) fn shared(slot: &mut Weak<Self>, socket: PathBuf) -> Arc<Self> {
        slot.upgrade().unwrap_or_else(|| {
            let (sender, changes) = watch::channel(());
            let task = tokio::spawn(async move { follow(&socket, &sender).await });
            let started = Arc::new(Self { changes, task });
            *slot = Arc::downgrade(&started);
            started
        })
    }

    /// Returns a receiver that is notified of each later change.
    pub(super) fn subscribe(&self) -> watch::Receiver<()> {
        let mut changes = self.changes.clone();
        changes.mark_unchanged();
        changes
    }
}

impl Drop for ClusterWatch {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Reports each change of the cluster. The start and the end of the node daemon are changes too.
async fn follow(socket: &Path, changes: &watch::Sender<()>) {
    loop {
        if let Ok(mut stream) = node_daemon::watch_state(socket).await {
            changes.send_replace(());
            while let Ok(Some(_)) = stream.message().await {
                changes.send_replace(());
            }
            changes.send_replace(());
        }
        tokio::time::sleep(RECONNECT_PAUSE).await;
    }
}
