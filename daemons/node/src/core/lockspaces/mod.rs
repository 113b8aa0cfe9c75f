//! The members of lockspaces, and the connection of the local `dlm_controld` to the cluster.
//!
//! This module tells that daemon about the view and the members of all lockspaces, and passes on its
//! requests and its messages for other nodes. [`dc`] decides what is written to the log. [`overview`],
//! [`events`], [`volumes`] and [`withdrawals`] report to the status and the journal.
//! [`link_outage`] acts on a failure of the kernels' link, and [`link_reports`] confirms that it
//! works before a join.

mod dc;
mod dlm_client;
mod events;
mod interface;
mod link_outage;
mod link_reports;
mod overview;
mod pauses;
mod refused_joins;
#[cfg(test)]
mod tests;
mod volumes;
mod withdrawals;

use crmd::core::Now;
use crmd::core::interface::Duty;
use dlm::core::link::{Cluster, FromNode, Refusal, ToNode};
use dlm::core::report::Report;
use model::lockspace::{Action, Entry, Request};
use model::{BootId, NodeId};

use super::interface::Settings;
use super::message::{DlmInput, LockspaceMessage};
use super::roster::Roster;
use super::state::Condition;
use super::store::Store;
use dlm_client::DlmClient;
use link_outage::{JoinVerdict, LinkOutage};
use pauses::LockspacePauses;
use refused_joins::RefusedJoins;

pub(super) use interface::{Effect, Event, Facts};

/// Returns `true` if this node is a member of a lockspace in this boot.
pub(super) fn has_lockspace(store: &Store, settings: &Settings) -> bool {
    store.lockspaces().holders().any(|holder| holder == (settings.me, settings.boot))
}

/// The node daemon's state machine for lockspaces.
#[derive(Debug, Default)]
pub(super) struct Lockspaces {
    dlm: DlmClient,
    link_outage: LinkOutage,
    pauses: LockspacePauses,
    refused_joins: RefusedJoins,
}

impl Lockspaces {
    /// Handles one event and appends the resulting effects to `out`.
    pub(super) fn handle(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        event: Event,
        out: &mut Vec<Effect>,
    ) {
        match event {
            Event::Daemon(input) => self.handle_dlm_input(now, facts, input, out),
            Event::Message { from, message } => {
                self.handle_lockspace_message(now, facts, from, message, out)
            }
            Event::PeerUp(node) => self.tell_dlm(FromNode::Interrupted(node), out),
            Event::Links { links, spare_nodes, lacks_device_vote } => {
                self.link_outage.update(now, facts, &links, &spare_nodes, lacks_device_vote, out);
            }
            Event::DoubtsChecked { from, request, .. } if facts.must_defer_join(from, &request) => {
            }
            Event::DoubtsChecked { from: (node, boot), request, has_doubt } => {
                match facts.decide_request((node, boot), &request, has_doubt, out) {
                    Ok(()) => {}
                    Err(reason) if node == facts.settings.me => {
                        self.refuse(now, facts, request, reason, out)
                    }
                    Err(reason) => {
                        let message = LockspaceMessage::Refused { boot, request, reason };
                        out.push(Effect::Send { to: node, message });
                    }
                }
            }
            Event::Applied(transition) => self.record_transition(facts, &transition, out),
            Event::LogGivenUp => self.surrender_locks(facts, out),
            Event::Update => {
                self.expel_ended_boots(now, facts, out);
                out.push(Effect::Continue(Event::Publish));
            }
            Event::Expel { node, boot } => {
                facts.propose_lockspace(Entry::Expel { node, boot }, out)
            }
            Event::Publish => {
                self.publish_lock_holders(facts, out);
                self.publish_cluster(facts, out);
            }
            Event::PublishHolders => self.publish_lock_holders(facts, out),
            Event::Watch => self.watch_lockspaces(now, facts, out),
            Event::RecordPauses { first } => self.record_pauses(now, facts, first, out),
        }
    }

    /// Returns the last report of the local `dlm_controld`, or `None` if it is not connected.
    pub(super) fn dlm_report(&self) -> Option<&Report> {
        self.dlm.report()
    }

    /// Returns `true` if the kernel had or was joining a lockspace at the last report.
    pub(super) fn has_reported_lockspace(&self) -> bool {
        self.dlm.has_reported_lockspace()
    }

    /// Returns the problem for `pcs status` if locking hangs because the kernels' link is down.
    pub(super) fn link_condition(&self, roster: &Roster<'_>) -> Option<Condition> {
        self.link_outage.condition(roster)
    }

    fn handle_dlm_input(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        input: DlmInput,
        out: &mut Vec<Effect>,
    ) {
        if !matches!(input, DlmInput::Message(ToNode::Send { .. })) {
            self.pauses.make_due();
        }
        match input {
            DlmInput::Up { address } => self.dlm.connect(address),
            DlmInput::Down => self.dlm.disconnect(),
            DlmInput::Message(ToNode::Report(report)) => self.dlm.set_report(report),
            DlmInput::Message(ToNode::Send { to, message }) => {
                out.push(Effect::Send { to, message: LockspaceMessage::Daemon(message) });
            }
            DlmInput::Message(ToNode::Request(request)) => {
                self.submit_request(now, facts, request, out)
            }
        }
    }

    /// Sends a request of the local `dlm_controld` to the DC. Without a DC it is dropped.
    fn submit_request(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        request: Request,
        out: &mut Vec<Effect>,
    ) {
        let (me, boot) = (facts.settings.me, facts.settings.boot);
        if matches!(request.action, Action::Join { .. }) {
            let can_refuse = self.dlm.report().is_some_and(|report| report.knows_link_down);
            match self.link_outage.join_verdict(now.monotonic, facts, &request.lockspace) {
                JoinVerdict::Submit => {}
                JoinVerdict::Refuse if can_refuse => {
                    return self.refuse(now, facts, request, Refusal::LinkDown, out);
                }
                JoinVerdict::Wait | JoinVerdict::Refuse => return,
            }
        }
        // A DC of an older version could not even refuse the request. Any other DC decides, because
        // this node may not have the log yet.
        let dc_level = facts.dc.and_then(|dc| facts.peer_reports.get(dc)).map(|one| one.level);
        if matches!(request.action, Action::Join { .. })
            && facts.duty != Duty::Dc
            && dc_level < Some(model::feature::Feature::Lockspaces.level())
        {
            if let (Some(_), Err(reason)) = (dc_level, facts.check_versions()) {
                self.refuse(now, facts, request, reason, out);
            }
            return;
        }
        if facts.duty == Duty::Dc {
            facts.receive_request((me, boot), request, out);
        } else if let Some(dc) = facts.dc.filter(|dc| *dc != me) {
            out.push(Effect::Send { to: dc, message: LockspaceMessage::Request { boot, request } });
        }
    }

    fn refuse(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        request: Request,
        reason: Refusal,
        out: &mut Vec<Effect>,
    ) {
        self.note_refusal(now, facts, &request, &reason, out);
        self.tell_dlm(FromNode::Refused { request, reason }, out);
    }

    /// Records that the cluster has refused a request of this node.
    fn note_refusal(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        request: &Request,
        reason: &Refusal,
        out: &mut Vec<Effect>,
    ) {
        if matches!(request.action, Action::Join { .. }) {
            return self.record_refused_join(now, facts, request, reason, out);
        }
        out.push(Effect::Warn(format!("cannot use the lockspace {}: {reason}", request.lockspace)));
    }

    fn handle_lockspace_message(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        from: NodeId,
        message: LockspaceMessage,
        out: &mut Vec<Effect>,
    ) {
        match message {
            LockspaceMessage::Daemon(message) => {
                self.tell_dlm(FromNode::Message { from, message }, out);
            }
            LockspaceMessage::Request { boot, request } => {
                facts.receive_request((from, boot), request, out);
            }
            LockspaceMessage::Refused { boot, request, reason } => {
                if boot == facts.settings.boot && facts.dc == Some(from) {
                    self.refuse(now, facts, request, reason, out);
                }
            }
            LockspaceMessage::MayLeaveAsLost => out.push(Effect::LeaveAsLost),
        }
    }

    /// Sends a message to the local `dlm_controld`, or drops it if that is not connected.
    fn tell_dlm(&self, message: FromNode, out: &mut Vec<Effect>) {
        if self.dlm.address().is_some() {
            out.push(Effect::Dlm(message));
        }
    }

    /// Asks to be fenced if this node holds locks under a log that was given up. The other log does
    /// not know them, so they can neither be kept nor released.
    fn surrender_locks(&self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let is_reported = self
            .dlm
            .report()
            .is_some_and(|report| report.lockspaces.values().any(|one| !one.members.is_empty()));
        if has_lockspace(facts.store, facts.settings) || is_reported {
            let message = "this node has used shared storage after the cluster continued without it, so it \
                 is fenced";
            out.push(Effect::RequestFencing { warning: message.to_owned() });
        }
    }

    /// Tells `dlm_controld` about changes of the table and the view.
    fn publish_cluster(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let Some(address) = self.dlm.address() else { return };
        let table = facts.store.lockspaces();
        if self.dlm.note_published(table, facts.view) {
            let members = facts.view.members.values().map(|member| (member.id, member.boot));
            let cluster = Cluster {
                name: facts.settings.cluster_name.clone(),
                me: facts.settings.me,
                boot: facts.settings.boot,
                address,
                quorate: facts.view.quorate,
                members: members.collect(),
                table: (**table).clone(),
            };
            out.push(Effect::Dlm(FromNode::Cluster(Box::new(cluster))));
        }
    }

    /// Tells the controller which nodes may hold locks. They are fenced if they leave, and are not
    /// unfenced.
    fn publish_lock_holders(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let joining = facts.requests.lockspace_entries().filter_map(|entry| match entry {
            Entry::Request { node, request, .. } => {
                matches!(request.action, Action::Join { .. }).then_some(*node)
            }
            Entry::Expel { .. } => None,
        });
        let may_still_run = |(node, boot): &(NodeId, BootId)| {
            facts.store.records().get(node).is_some_and(|record| record.boot == *boot)
                && facts.view.members.get(node).is_none_or(|member| member.boot == *boot)
        };
        // A proposed leave counts, because a record of the node's shutdown would follow it in the log.
        let mut table = std::sync::Arc::clone(facts.store.lockspaces());
        for entry in facts.requests.lockspace_entries() {
            std::sync::Arc::make_mut(&mut table).apply(entry);
        }
        let holders = table.holders().chain(table.expelled().filter(may_still_run));
        let holders = holders.map(|(node, _)| node);
        if let Some(nodes) = self.dlm.note_holders(holders.chain(joining).collect()) {
            out.push(Effect::LockHolders(nodes));
        }
    }
}
