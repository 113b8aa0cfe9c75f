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
}

impl Handovers {
    pub(super) fn add(&mut self, request: Request) {
        if !self.0.iter().any(|known| known.request.target.is_same(&request.target)) {
            self.0.push(Handover { request, current: None, asked: BTreeSet::new() });
        }
    }

    /// Sends each request to the next member if the previous one is lost or has timed out. Returns
    /// the requests for which no member is left.
    pub(super) fn advance(&mut self, context: &Context, out: &mut Outbox<'_>) -> Vec<Request> {
        let Context { now, cluster, .. } = context;
        let is_exhausted = |handover: &mut Handover| {
            let may_answer =
                |(node, deadline)| cluster.is_present(node) && now.monotonic < deadline;
            if handover.current.is_some_and(may_answer) {
                return false;
            }
            let Some(next) = cluster.others().find(|node| !handover.asked.contains(node)) else {
                return true;
            };
            handover.asked.insert(next);
            handover.current = Some((next, now.monotonic + ACKNOWLEDGE_TIMEOUT_MS));
            out.send(next, Message::TakeOver(handover.request.clone()));
            false
        };
        self.0.extract_if(.., is_exhausted).map(|handover| handover.request).collect()
    }

    /// Removes the requests whose target is fenced by `record`. Returns `true` if there were any.
    pub(super) fn acknowledge(&mut self, record: &Record) -> bool {
        let before = self.0.len();
        let Request { target, action, .. } = &record.request;
        self.0.retain(|known| !(action.ends_boot() && known.request.target.is_same(target)));
        self.0.len() < before
    }

    /// Resends the pending requests to a member that has reconnected.
    pub(super) fn resend(&self, node: NodeId, out: &mut Outbox<'_>) {
        for handover in self.0.iter().filter(|one| one.current.is_some_and(|(to, _)| to == node)) {
            out.send(node, Message::TakeOver(handover.request.clone()));
        }
    }
}
