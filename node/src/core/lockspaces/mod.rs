//! Connects the local `dlm_controld` to the cluster.
//!
//! This module tells it about the view and the members of all lockspaces, and passes on its requests
//! and its messages for other nodes. [`dc`] decides what is written to the log.

mod dc;
#[cfg(test)]
mod tests;

use crmd::core::entry::RecordState;
use crmd::core::interface::Duty;
use crmd::core::{self as controller, Now, TERMINATE};
use dlm::core::link::{Cluster, FromNode, Refusal, ToNode};
use dlm::core::report::Report;
use dlm::core::table::{Action, Entry, Request, Transition};
use model::{BootId, NodeId};

use super::interface::Output;
use super::message::{DlmInput, LockspaceMessage, PeerMessage};
use super::node_core::NodeCore;

impl NodeCore {
    /// Returns the last report of the local `dlm_controld`, or `None` if it is not connected.
    pub fn dlm_report(&self) -> Option<&Report> {
        self.dlm.report()
    }

    pub(super) fn handle_dlm_input(&mut self, now: Now, input: DlmInput, out: &mut Vec<Output>) {
        if !matches!(input, DlmInput::Message(ToNode::Send { .. })) {
            self.problems.pauses.make_due();
        }
        match input {
            DlmInput::Up { address } => self.dlm.connect(address),
            DlmInput::Down => self.dlm.disconnect(),
            DlmInput::Message(ToNode::Report(report)) => self.dlm.set_report(report),
            DlmInput::Message(ToNode::Send { to, message }) => {
                self.send(to, PeerMessage::Lockspaces(LockspaceMessage::Daemon(message)), out);
            }
            DlmInput::Message(ToNode::Request(request)) => self.submit_request(now, request, out),
        }
    }

    /// Sends a request of the local `dlm_controld` to the DC. Without a DC it is dropped.
    fn submit_request(&mut self, now: Now, request: Request, out: &mut Vec<Output>) {
        let (me, boot) = (self.settings.me, self.settings.boot);
        // A DC of an older version could not even refuse the request. Any other DC decides, because
        // this node may not have the log yet.
        let dc_level = self.dc().and_then(|dc| self.peer_reports.get(dc)).map(|one| one.level);
        if matches!(request.action, Action::Join { .. })
            && self.duty() != Duty::Dc
            && dc_level < Some(model::feature::Feature::Lockspaces.level())
        {
            if let (Some(_), Err(reason)) = (dc_level, self.check_versions()) {
                self.refuse(now, request, reason, out);
            }
            return;
        }
        if self.duty() == Duty::Dc {
            if let Err(reason) = self.decide_request(now, (me, boot), &request) {
                self.refuse(now, request, reason, out);
            }
        } else if let Some(dc) = self.dc().filter(|dc| *dc != me) {
            self.send(
                dc,
                PeerMessage::Lockspaces(LockspaceMessage::Request { boot, request }),
                out,
            );
        }
    }

    fn refuse(&mut self, now: Now, request: Request, reason: Refusal, out: &mut Vec<Output>) {
        self.note_refusal(now, &request, &reason, out);
        self.tell_dlm(FromNode::Refused { request, reason }, out);
    }

    /// Records that the cluster has refused a request of this node.
    fn note_refusal(
        &mut self,
        now: Now,
        request: &Request,
        reason: &Refusal,
        out: &mut Vec<Output>,
    ) {
        if matches!(request.action, Action::Join { .. }) {
            return self.record_refused_join(now, request, reason, out);
        }
        out.push(Output::Warn(format!("cannot use the lockspace {}: {reason}", request.lockspace)));
    }

    pub(super) fn handle_lockspace_message(
        &mut self,
        now: Now,
        from: NodeId,
        message: LockspaceMessage,
        out: &mut Vec<Output>,
    ) {
        match message {
            LockspaceMessage::Daemon(message) => {
                self.tell_dlm(FromNode::Message { from, message }, out);
            }
            LockspaceMessage::Request { boot, request } => {
                if let Err(reason) = self.decide_request(now, (from, boot), &request) {
                    let refusal = LockspaceMessage::Refused { boot, request, reason };
                    self.send(from, PeerMessage::Lockspaces(refusal), out);
                }
            }
            LockspaceMessage::Refused { boot, request, reason } => {
                if boot == self.settings.boot && self.dc() == Some(from) {
                    self.refuse(now, request, reason, out);
                }
            }
            LockspaceMessage::MayLeaveAsLost => self.leave_as_lost(now, out),
        }
    }

    /// Records a committed change of the members of a lockspace.
    pub(super) fn handle_lockspace_applied(
        &mut self,
        now: Now,
        transition: &Transition,
        out: &mut Vec<Output>,
    ) {
        self.record_transition(now, transition, out);
    }

    /// Sends a message to the local `dlm_controld`, or drops it if that is not connected.
    pub(super) fn tell_dlm(&self, message: FromNode, out: &mut Vec<Output>) {
        if self.dlm.address().is_some() {
            out.push(Output::Dlm(message));
        }
    }

    /// Returns `true` if this node is a member of a lockspace in this boot.
    pub(super) fn has_lockspace(&self) -> bool {
        let own = (self.settings.me, self.settings.boot);
        self.store.lockspaces().holders().any(|holder| holder == own)
    }

    /// Asks to be fenced if this node holds locks under a log that was given up. The other log does
    /// not know them, so they can neither be kept nor released.
    pub(super) fn surrender_locks(&mut self, now: Now, out: &mut Vec<Output>) {
        let is_reported = self
            .dlm
            .report()
            .is_some_and(|report| report.lockspaces.values().any(|one| !one.members.is_empty()));
        if self.has_lockspace() || is_reported {
            let message =
                "this node was given up and has used shared storage since, so it is fenced";
            self.record_local_warning(now, message.to_owned(), out);
            self.request_termination(now, self.settings.me);
        }
    }

    /// Returns `true` if a node has asked to be fenced, and the log does not show that yet.
    fn awaits_surrender(&self) -> bool {
        let mut nodes = self.settings.nodelist.keys().filter(|_| self.policy.fencing);
        nodes.any(|node| {
            let member = self.view.members.get(node);
            let boot = member.map_or_else(|| self.controller.boot_to_fence(*node), |one| one.boot);
            let record = self.store.records().get(node).filter(|one| one.boot == boot);
            self.attributes.get(*node, TERMINATE).is_some_and(model::is_true)
                && record.is_none_or(|one| one.state != RecordState::Fenced)
        })
    }

    /// Acts on changes of the table, the node records and the view.
    pub(super) fn update_lockspaces(&mut self, now: Now, out: &mut Vec<Output>) {
        self.expel_ended_boots(now);
        self.publish_lock_holders(now);
        let Some(address) = self.dlm.address() else { return };
        let table = self.store.lockspaces();
        if self.dlm.note_published(table, &self.view) {
            let members = self.view.members.values().map(|member| (member.id, member.boot));
            let cluster = Cluster {
                name: self.settings.cluster_name.clone(),
                me: self.settings.me,
                boot: self.settings.boot,
                address,
                quorate: self.view.quorate,
                members: members.collect(),
                table: (**table).clone(),
            };
            out.push(Output::Dlm(FromNode::Cluster(Box::new(cluster))));
        }
    }

    /// Tells the controller which nodes may hold locks. They are fenced if they leave, and are not
    /// unfenced.
    pub(super) fn publish_lock_holders(&mut self, now: Now) {
        let joining = self.requests.lockspace_entries().filter_map(|entry| match entry {
            Entry::Request { node, request, .. } => {
                matches!(request.action, Action::Join { .. }).then_some(*node)
            }
            Entry::Expel { .. } => None,
        });
        let may_still_run = |(node, boot): &(NodeId, BootId)| {
            self.store.records().get(node).is_some_and(|record| record.boot == *boot)
                && self.view.members.get(node).is_none_or(|member| member.boot == *boot)
        };
        // A proposed leave counts, because a record of the node's shutdown would follow it in the log.
        let mut table = std::sync::Arc::clone(self.store.lockspaces());
        for entry in self.requests.lockspace_entries() {
            std::sync::Arc::make_mut(&mut table).apply(entry);
        }
        let holders = table.holders().chain(table.expelled().filter(may_still_run));
        let holders = holders.map(|(node, _)| node);
        if let Some(nodes) = self.dlm.note_holders(holders.chain(joining).collect()) {
            self.notify_controller(now, controller::Event::LockHolders(nodes));
        }
    }
}
