//! Handles requests to fence the local node. Another member must coordinate such a fencing, because
//! this node would not see the result.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

use super::context::Context;
use super::history::Record;
use super::interface::Message;
use super::outbox::Outbox;
use super::request::Request;

/// The time to wait for an acknowledgement before the request is sent to the next member.
const ACKNOWLEDGE_TIMEOUT_MS: u64 = 5_000;

/// The requests to fence this node. Each is handed over to another member, and stays here until
/// that member acknowledges it.
#[derive(Clone, Debug, Default)]
pub(super) struct Handovers(Vec<Handover>);

#[derive(Clone, Debug)]
struct Handover {
    request: Request,
    /// The member that last received the request, and the deadline for its acknowledgement.
    current: Option<(NodeId, Monotonic)>,
    asked: BTreeSet<NodeId>,
    /// `true` if the cluster no longer wants the fencing.
    is_withdrawn: bool,
}

impl Handovers {
    pub(super) fn add(&mut self, request: Request) {
        // An operator's request replaces the cluster's, which could still be withdrawn.
        self.0.retain(|known| {
            !known.is_withdrawn && (request.by_cluster || !known.request.by_cluster)
        });
        if !self.0.iter().any(|known| known.request.target.is_same(&request.target)) {
            let asked = BTreeSet::new();
            self.0.push(Handover { request, current: None, asked, is_withdrawn: false });
        }
    }

    /// Withdraws the cluster's own requests. Each stays for a while, so that its fencing can be
    /// cancelled when its record arrives.
    pub(super) fn withdraw(&mut self) {
        for handover in &mut self.0 {
            handover.is_withdrawn |= handover.request.by_cluster;
        }
    }

    /// Sends each request to the next member if the previous one is lost or has timed out. Returns
    /// the requests for which no member is left.
    pub(super) fn advance(&mut self, context: &Context, out: &mut Outbox<'_>) -> Vec<Request> {
        let Context { now, cluster, .. } = context;
        let is_exhausted = |handover: &mut Handover| {
            // A member that has stalled may still begin a withdrawn fencing.
            let grace_ms = if handover.is_withdrawn { handover.request.timeout_ms } else { 0 };
            let may_answer = |(node, deadline): (NodeId, Monotonic)| {
                cluster.is_present(node) && now.monotonic < deadline + grace_ms
            };
            if handover.current.is_some_and(may_answer) {
                return false;
            }
            let next = cluster.others().find(|node| !handover.asked.contains(node));
            let Some(next) = next.filter(|_| !handover.is_withdrawn) else {
                return true;
            };
            handover.asked.insert(next);
            handover.current = Some((next, now.monotonic + ACKNOWLEDGE_TIMEOUT_MS));
            out.send(next, Message::TakeOver(handover.request.clone()));
            false
        };
        let exhausted = self.0.extract_if(.., is_exhausted);
        exhausted.filter(|one| !one.is_withdrawn).map(|one| one.request).collect()
    }

    /// Removes the requests whose target is fenced by `record`. Returns `true` if there were any.
    pub(super) fn acknowledge(&mut self, record: &Record, out: &mut Outbox<'_>) -> bool {
        let Request { target, action, .. } = &record.request;
        let is_met =
            |known: &mut Handover| action.ends_boot() && known.request.target.is_same(target);
        let met: Vec<Handover> = self.0.extract_if(.., is_met).collect();
        if met.iter().any(|known| known.is_withdrawn) && !record.has_ended() {
            out.send(record.id.by, Message::Needless { fencing: record.id });
        }
        !met.is_empty()
    }

    /// Resends the pending requests to a member that has reconnected.
    pub(super) fn resend(&self, node: NodeId, out: &mut Outbox<'_>) {
        let wanted = self.0.iter().filter(|one| !one.is_withdrawn);
        for handover in wanted.filter(|one| one.current.is_some_and(|(to, _)| to == node)) {
            out.send(node, Message::TakeOver(handover.request.clone()));
        }
    }
}
