//! Tells a subscriber that the state of the cluster has changed, without saying how.

use std::time::Duration;

use status::live::LiveInfo;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval, sleep};
use tonic::Status;
use wire::tools::Json;

use super::publisher::Published;

/// The interval at which the live status is compared. Links, problems and fencings in progress can
/// change without a journal event or a change of the CIB.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The shortest time between two messages. The changes in that time are merged into one message.
const PAUSE: Duration = Duration::from_millis(50);

/// Starts a stream that has a message after each change of the CIB, the journal or the live status.
/// `live_info` returns the live status as JSON, or `None` if the daemon is ending.
pub(super) fn watch<F: Future<Output = Option<String>> + Send>(
    published: &Published,
    live_info: impl Fn() -> F + Send + 'static,
) -> mpsc::Receiver<Result<Json, Status>> {
    let (sender, receiver) = mpsc::channel(1);
    let (mut journal, mut documents) = (published.journal.subscribe(), published.document.clone());
    tokio::spawn(async move {
        let (mut polls, mut known) = (interval(POLL_INTERVAL), None);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                changed = documents.changed() => if changed.is_err() { return },
                line = journal.recv() => if line == Err(RecvError::Closed) { return },
                _ = polls.tick() => {
                    let Some(text) = live_info().await else { return };
                    let former = std::mem::replace(&mut known, without_clocks(&text));
                    if former == known {
                        continue;
                    }
                }
                () = sender.closed() => return,
            }
            documents.mark_unchanged();
            journal = journal.resubscribe();
            // If the queue is full, the message in it also stands for this change.
            let _queued = sender.try_send(Ok(Json { text: "{}".to_owned() }));
            sleep(PAUSE).await;
        }
    });
    receiver
}

/// Parses the live status, and removes the values that change with every heartbeat.
fn without_clocks(text: &str) -> Option<LiveInfo> {
    let mut info: LiveInfo = serde_json::from_str(text).ok()?;
    info.membership.longest_pause_ms = 0;
    for node in &mut info.membership.nodes {
        node.silent_ms = None;
    }
    Some(info)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;
    use crate::core::DocumentParts;
    use crate::shell::publisher::Publisher;

    #[tokio::test]
    async fn the_cib_the_journal_and_the_live_status_each_cause_a_message() {
        let element = |name: &str| Arc::new(cib::Element::new(name));
        let mut parts = DocumentParts {
            committed: element("cib"),
            status: element("status"),
            tickets: None,
            dc: None,
            quorate: false,
        };
        let (mut publisher, published) = Publisher::new(parts.clone());
        let info = Arc::new(Mutex::new(LiveInfo::default()));
        let current = Arc::clone(&info);
        let mut changes = watch(&published, move || {
            std::future::ready(serde_json::to_string(&*current.lock().unwrap()).ok())
        });
        let mut next = async || {
            tokio::time::timeout(Duration::from_secs(60), changes.recv()).await.unwrap().is_some()
        };
        assert!(next().await, "the first live status");
        info.lock().unwrap().busy = true;
        assert!(next().await);
        parts.quorate = true;
        publisher.publish(parts.clone());
        assert!(next().await);
        publisher.queue_event("{}".to_owned());
        publisher.publish(parts);
        assert!(next().await);
        drop(publisher);
        assert!(!next().await);
    }
}
