//! One-time tasks after the daemon starts: offering an existing `cib.xml` and Pacemaker's tickets
//! to the cluster, and applying `PCMK_node_start_state`. Where necessary, the daemon finishes these
//! tasks before it connects to the executor.

use std::path::PathBuf;
use std::time::Duration;

use cib::Element;
use crmd::core::attributes::SetAttribute;
use exec::files::{self, FileOptions};
use exec::pacemaker::StartState;
use model::ticket::TicketEdit;
use model::{ExitCode, NodeId, NodeName, Paths};
use tokio::sync::{mpsc, oneshot};

use crate::core::host_facts::Incident;
use crate::core::message::{Caller, Change, ToolRequest};
use crate::core::take_over::TIMEOUT_MS;
use crate::core::tickets::ticket_change;

use super::existing_cib::{self, ExistingCib, INTERNAL_TOOL_ID};
use super::move_over::PendingTickets;
use super::publisher::Published;
use super::tools::ToolInput;

/// The interval between attempts to restore a ticket while the version of a node is unknown.
const RESTORE_INTERVAL: Duration = Duration::from_millis(500);

/// The longest time for which the executor waits for the start state to be saved.
const START_STATE_TIMEOUT: Duration = Duration::from_secs(30);

/// The inputs of the one-time startup tasks.
#[derive(Debug)]
pub(super) struct StartupTasks {
    pub(super) me: NodeId,
    pub(super) name: NodeName,
    pub(super) found: ExistingCib,
    /// The tickets that the site had before a migration.
    pub(super) tickets: PendingTickets,
    pub(super) tickets_file: PathBuf,
    pub(super) state: StartState,
    /// The marker file that is created once `PCMK_node_start_state` has been applied.
    pub(super) mark: PathBuf,
    pub(super) tools: mpsc::Sender<ToolInput>,
    pub(super) shown: Published,
}

/// Returns the path of the marker file that records that `PCMK_node_start_state` was applied.
///
/// The state is not applied again after a crash, because an operator may have changed it since.
pub(super) fn mark(paths: &Paths) -> PathBuf {
    paths.run_dir().join("start-state")
}

/// Removes the marker that `PCMK_node_start_state` was applied. Called after a graceful shutdown,
/// so that the next start applies the state again.
pub(super) fn remove_marker(paths: &Paths) {
    match std::fs::remove_file(mark(paths)) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            tracing::warn!("PCMK_node_start_state will have no effect at the next start: {error}");
        }
        _ => {}
    }
}

impl StartupTasks {
    /// Runs the startup tasks. Drops `may_link` to signal that the node daemon may now connect to
    /// the executor.
    pub(super) async fn run(mut self, may_link: oneshot::Sender<()>) {
        let mut may_link = Some(may_link);
        let is_due = self.state != StartState::AsBefore && !self.mark.exists();
        // Delay the executor connection only if the start state is standby, which must take effect
        // before resources can start here.
        let waits_for_state = is_due && self.state != StartState::Online;
        for remark in std::mem::take(&mut self.found.remarks) {
            // Sending fails only when the process is exiting.
            let _sent =
                self.tools.send(ToolInput::Incident(Incident::SettingIgnored(remark))).await;
        }
        if let Some(offer) = self.found.offer.take() {
            // Keep the executor disconnected until the existing `cib.xml` is imported or the
            // timeout expires. The node is online only once its executor has joined, so scripts
            // that wait for the node find the imported configuration.
            let mut offered = std::pin::pin!(existing_cib::offer(offer, &self.tools, &self.shown));
            if tokio::time::timeout(Duration::from_millis(TIMEOUT_MS), &mut offered).await.is_err()
            {
                may_link.take_if(|_| !waits_for_state);
                offered.await;
            }
        }
        // A node that joins after the move has outdated tickets.
        if !self.tickets.edits.is_empty() {
            self.shown.caught_up.wait().await;
            if !self.is_moving() {
                self.tickets.edits.clear();
            }
        }
        // Restore the tickets before the probes, after which maintenance mode may end.
        let mut restored = std::pin::pin!(restore_tickets(self.tickets.edits.clone(), &self.tools));
        let timeout = Duration::from_millis(TIMEOUT_MS);
        let postponed = match tokio::time::timeout(timeout, &mut restored).await {
            Ok(postponed) => postponed,
            Err(_elapsed) => {
                may_link.take_if(|_| !waits_for_state);
                restored.await
            }
        };
        may_link.take_if(|_| !waits_for_state);
        if is_due {
            let mut applied = std::pin::pin!(self.apply_start_state());
            if tokio::time::timeout(START_STATE_TIMEOUT, &mut applied).await.is_err() {
                // Saving needs quorum. A partition that serves without it would fence this node for
                // its missing executor.
                if may_link.is_some() {
                    self.begin_transient_standby().await;
                }
                may_link = None;
                applied.await;
            }
        }
        // An earlier daemon may have begun it, too.
        if std::fs::remove_file(self.transient_mark()).is_ok() {
            self.set_transient_standby(None).await;
        }
        drop(may_link);
        retry_tickets(postponed, &self.tools, || self.is_moving()).await;
        // Until the move ends, the next daemon of this boot restores the tickets again.
        while !self.tickets.edits.is_empty() && self.is_moving() {
            if self.shown.document.changed().await.is_err() {
                return;
            }
        }
        // The file is usually missing.
        let _removed = std::fs::remove_file(&self.tickets_file);
    }

    /// Returns `true` until maintenance mode has ended after a move from Pacemaker.
    fn is_moving(&self) -> bool {
        self.tickets.belongs_to(&self.shown.document.borrow())
    }

    /// Returns the file that exists while the transient attribute `standby` stands for the start state.
    fn transient_mark(&self) -> PathBuf {
        self.mark.with_extension("transient")
    }

    async fn begin_transient_standby(&self) {
        if let Err(error) = files::replace(&self.transient_mark(), b"", FileOptions::RUNTIME) {
            tracing::warn!("the transient attribute standby will remain: {error}");
        }
        self.set_transient_standby(Some("on")).await;
    }

    /// Sets or deletes this node's transient attribute `standby`.
    async fn set_transient_standby(&self, value: Option<&str>) {
        let change = SetAttribute {
            node: self.me,
            set: None,
            name: "standby".to_owned(),
            value: value.map(str::to_owned),
            dampening_ms: None,
            private: false,
        };
        let request = ToolRequest::Attributes { caller: Caller::default(), changes: vec![change] };
        let (reply, response) = oneshot::channel();
        // Both fail only when the process is exiting.
        let _sent = self
            .tools
            .send(ToolInput::Submit { id: INTERNAL_TOOL_ID, request: Box::new(request), reply })
            .await;
        let _done = response.await;
    }

    async fn apply_start_state(&self) {
        let standby = if self.state == StartState::Standby { "on" } else { "off" };
        let (me, name) = (self.me.to_string(), self.name.to_string());
        let xml = with_standby(&self.shown.document.borrow(), &me, &name, standby).to_xml();
        let change = Change {
            caller: Caller {
                user: "root".to_owned(),
                client: "node".to_owned(),
                ..Caller::default()
            },
            action: "modify".to_owned(),
            section: "nodes".to_owned(),
            xml,
            allow_create: true,
            ..Change::default()
        };
        let Some(outcome) = existing_cib::submit_with_retry(change, &self.tools).await else {
            return;
        };
        if outcome.code == ExitCode::Ok {
            tracing::info!("PCMK_node_start_state: standby is {standby} on this node");
            if let Err(error) = files::replace(&self.mark, b"", FileOptions::RUNTIME) {
                tracing::warn!(
                    "PCMK_node_start_state will be applied again if the node daemon crashes: {error}"
                );
            }
            return;
        }
        let text = format!("PCMK_node_start_state has no effect: {}", outcome.message);
        let _sent = self.tools.send(ToolInput::Incident(Incident::SettingIgnored(text))).await;
    }
}

/// Restores tickets. Returns those that are refused until all nodes have started with this version.
async fn restore_tickets(
    edits: Vec<TicketEdit>,
    tools: &mpsc::Sender<ToolInput>,
) -> Vec<TicketEdit> {
    let mut postponed = Vec::new();
    for edit in edits {
        let (user, client) = ("root".to_owned(), "move-over".to_owned());
        let change = ticket_change(Caller { user, client, ..Caller::default() }, &edit);
        let Some(outcome) = existing_cib::submit_with_retry(change, tools).await else { break };
        if outcome.code == ExitCode::UnimplementFeature {
            postponed.push(edit);
        } else if outcome.code == ExitCode::Old {
            tracing::debug!("ticket {} was revoked since, or the move has ended", edit.ticket);
        } else if outcome.code != ExitCode::Ok {
            tracing::warn!("ticket {} is not restored: {}", edit.ticket, outcome.message);
        }
    }
    postponed
}

/// Repeats postponed restores while `is_moving` returns `true`. After the migration, another site
/// may have been granted the tickets.
async fn retry_tickets(
    mut edits: Vec<TicketEdit>,
    tools: &mpsc::Sender<ToolInput>,
    is_moving: impl Fn() -> bool,
) {
    for edit in &edits {
        tracing::warn!(
            "ticket {} is not restored until every node has started with this version or is removed",
            edit.ticket
        );
    }
    while !edits.is_empty() {
        tokio::time::sleep(RESTORE_INTERVAL).await;
        if !is_moving() {
            break;
        }
        edits = restore_tickets(edits, tools).await;
    }
    for edit in &edits {
        tracing::warn!(
            "maintenance mode has ended, so this node no longer tries to restore ticket {}",
            edit.ticket
        );
    }
}

/// Returns a `node` element that sets `standby` to `value`, reusing the IDs in `document`.
fn with_standby(document: &Element, id: &str, name: &str, value: &str) -> Element {
    let known = document.descendants().find(|node| node.name() == "node" && node.id() == Some(id));
    let sets = known.into_iter().flat_map(Element::children);
    let sets: Vec<&Element> = sets.filter(|set| set.name() == "instance_attributes").collect();
    let has = |set: &&&Element| set.children().any(|pair| pair.get("name") == Some("standby"));
    let set = sets.iter().find(has).or(sets.first());
    let pair = set.and_then(|set| set.children().find(|pair| pair.get("name") == Some("standby")));
    let new_set = format!("nodes-{id}");
    let set_id = set.and_then(|set| set.id()).unwrap_or(&new_set);
    let new_pair = format!("{set_id}-standby");
    let pair_id = pair.and_then(Element::id).unwrap_or(&new_pair);
    let pair =
        Element::new("nvpair").with("id", pair_id).with("name", "standby").with("value", value);
    let set = Element::new("instance_attributes").with("id", set_id).with_child(pair);
    Element::new("node").with("id", id).with("uname", name).with_child(set)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::message::Outcome;

    #[tokio::test]
    async fn a_refused_ticket_is_restored_later_but_only_during_the_migration() {
        for (is_moving, expected) in [(true, 2), (false, 1)] {
            let (tools, mut inputs) = mpsc::channel(1);
            let restore = async move {
                let edits = vec![TicketEdit::setting("T", &[("granted", "true")])];
                let postponed = restore_tickets(edits, &tools).await;
                retry_tickets(postponed, &tools, || is_moving).await;
            };
            let daemon = async {
                let mut requests = 0;
                while let Some(ToolInput::Submit { reply, .. }) = inputs.recv().await {
                    requests += 1;
                    let refusal = Outcome::refused(ExitCode::UnimplementFeature, "n3 is unknown");
                    reply.send(if requests == 1 { refusal } else { Outcome::done() }).unwrap();
                }
                requests
            };
            let ((), requests) = tokio::join!(restore, daemon);
            assert_eq!(requests, expected);
        }
    }

    #[test]
    fn standby_updates_an_existing_attribute_or_creates_one() {
        let empty = crate::core::store::empty_document();
        let made = with_standby(&empty, "2", "ser2", "on");
        let pair = made.find_id("nodes-2-standby").unwrap();
        assert_eq!((pair.get("name"), pair.get("value")), (Some("standby"), Some("on")));
        let text = "<cib><configuration><nodes><node id=\"2\" uname=\"ser2\"><instance_attributes \
            id=\"a\"/><instance_attributes id=\"b\"><nvpair id=\"c\" name=\"standby\" value=\"on\"/>\
            </instance_attributes></node></nodes></configuration></cib>";
        let made = with_standby(&cib::parse(text).unwrap(), "2", "ser2", "off");
        assert_eq!(made.find_id("c").unwrap().get("value"), Some("off"));
        assert!(made.find_id("b").is_some() && made.find_id("a").is_none());
    }
}
