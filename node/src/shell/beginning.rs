//! What this node does once, after it has started: it offers the configuration that it found, and
//! goes into the state in which it is to join, before its executor may start anything.

use std::path::PathBuf;
use std::time::Duration;

use cib::Element;
use exec::files::{self, Keeping};
use exec::pacemaker::StartState;
use model::{ExitCode, NodeId, NodeName, Paths};
use tokio::sync::{mpsc, oneshot};

use crate::core::message::{Caller, Change};
use crate::core::take_over::TIMEOUT_MS;

use super::found::{self, Found};
use super::showing::Shown;
use super::tools::ToolInput;

/// What there is to do.
#[derive(Debug)]
pub(super) struct Beginning {
    pub(super) me: NodeId,
    pub(super) name: NodeName,
    pub(super) found: Found,
    pub(super) state: StartState,
    /// Set once the state was reached.
    pub(super) mark: PathBuf,
    pub(super) tools: mpsc::Sender<ToolInput>,
    pub(super) shown: Shown,
}

/// The state holds for a start of the cluster on this host, not for a daemon that is brought back
/// after a crash: a person may have changed it meanwhile.
pub(super) fn mark(paths: &Paths) -> PathBuf {
    paths.run_dir().join("start-state")
}

/// Forgets that the state was reached: this node has left in order.
pub(super) fn forget(paths: &Paths) {
    match std::fs::remove_file(mark(paths)) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            tracing::warn!(%error, "PCMK_node_start_state will have no effect at the next start");
        }
        _ => {}
    }
}

impl Beginning {
    /// Does it all; `may_link` lets the executor be linked.
    pub(super) async fn run(mut self, may_link: oneshot::Sender<()>) {
        let mut may_link = Some(may_link);
        let is_due = self.state != StartState::AsBefore && !self.mark.exists();
        // only a standby has to be known before anything may start here
        let waits_for_state = is_due && self.state != StartState::Online;
        for remark in std::mem::take(&mut self.found.remarks) {
            // the loop is gone only when this process ends
            let _told = self.tools.send(ToolInput::Remark(remark)).await;
        }
        if let Some(offer) = self.found.offer.take() {
            // The node is online when its executor has joined. Whoever waits for that must find the configuration.
            let mut offered = std::pin::pin!(found::offer(offer, &self.tools, &self.shown));
            if tokio::time::timeout(Duration::from_millis(TIMEOUT_MS), &mut offered).await.is_err()
            {
                may_link.take_if(|_| !waits_for_state);
                offered.await;
            }
        }
        may_link.take_if(|_| !waits_for_state);
        if is_due {
            self.reach_state().await;
        }
        drop(may_link);
    }

    async fn reach_state(&self) {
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
        let Some(outcome) = found::decided(change, &self.tools).await else { return };
        if outcome.code == ExitCode::Ok {
            tracing::info!("PCMK_node_start_state: standby is {standby} on this node");
            if let Err(error) = files::replace(&self.mark, b"", Keeping::RUNTIME) {
                tracing::warn!(%error, "PCMK_node_start_state counts again after a crash");
            }
            return;
        }
        let text = format!("PCMK_node_start_state has no effect: {}", outcome.message);
        let _told = self.tools.send(ToolInput::Remark(text)).await;
    }
}

/// Returns a node's element with its attribute `standby`, under the ids that it has already.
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

    #[test]
    fn standby_is_set_where_it_stands_already_and_made_where_it_does_not() {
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
