//! Publishes the states of real servers as node attributes, so that all nodes can read them and
//! changes trigger alerts.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// The timeout for removing the attributes on stop. A cluster that is shutting down may no longer
/// accept updates, and then discards the attributes anyway.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(5);

/// A queue that updates node attributes in order, so that the newest value wins.
#[derive(Debug)]
pub(super) struct Attributes {
    changes: Option<mpsc::UnboundedSender<(String, Option<String>)>>,
    task: JoinHandle<()>,
    set: BTreeSet<String>,
}

impl Attributes {
    pub(super) fn new() -> Self {
        let (changes, coming) = mpsc::unbounded_channel();
        Self {
            changes: Some(changes),
            task: tokio::spawn(apply_changes(coming)),
            set: BTreeSet::new(),
        }
    }

    pub(super) fn set(&mut self, name: String, value: String) {
        self.set.insert(name.clone());
        self.change(name, Some(value));
    }

    pub(super) fn remove(&mut self, name: String) {
        if self.set.remove(&name) {
            self.change(name, None);
        }
    }

    fn change(&self, name: String, value: Option<String>) {
        if let Some(changes) = &self.changes {
            // The send cannot fail, because the task runs until this sender is dropped.
            let _ended = changes.send((name, value));
        }
    }

    /// Removes all attributes and waits for the updates to complete.
    pub(super) async fn end(&mut self) {
        for name in std::mem::take(&mut self.set) {
            self.change(name, None);
        }
        self.changes = None;
        // Ignore a timeout. Leftover attributes are overwritten when the load balancer next starts,
        // or discarded when the cluster stops.
        let _late = tokio::time::timeout(CLEANUP_TIMEOUT, &mut self.task).await;
    }
}

async fn apply_changes(mut changes: mpsc::UnboundedReceiver<(String, Option<String>)>) {
    while let Some((name, value)) = changes.recv().await {
        let mut command = Command::new("/proc/self/exe");
        command.args(["attrd_updater", "-n", &name]);
        match &value {
            Some(value) => command.args(["-U", value]),
            None => command.arg("-D"),
        };
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        if !command.status().await.is_ok_and(|status| status.success()) {
            tracing::warn!(
                "cannot update the node attribute {name}, so other nodes may show an old state of this server"
            );
        }
    }
}
