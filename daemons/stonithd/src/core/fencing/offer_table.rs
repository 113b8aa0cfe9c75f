//! Collects the devices that each member can use to fence the target.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::failures::Failures;
use crate::core::context::Context;
use crate::core::interface::Message;
use crate::core::offers::{Offer, Offers};
use crate::core::outbox::Outbox;
use crate::core::request::{FencingId, Request};

/// The time to wait for a member's first response to the query for its usable fence devices.
const RESPONSE_TIMEOUT_MS: u64 = 500;

/// The fence devices that each member has reported as able to fence the target.
#[derive(Clone, Debug)]
pub(super) struct OfferTable {
    responses: BTreeMap<NodeId, Option<Offers>>,
    since: Monotonic,
}

impl OfferTable {
    pub(super) fn new(since: Monotonic) -> Self {
        Self { responses: BTreeMap::new(), since }
    }

    /// Returns the time at which the members were first queried.
    pub(super) fn since(&self) -> Monotonic {
        self.since
    }

    /// Queries new members and drops the responses of members that have left.
    pub(super) fn query_members(
        &mut self,
        context: &Context,
        (id, request): (FencingId, &Request),
        out: &mut Outbox<'_>,
    ) {
        let cluster = &context.cluster;
        self.responses.retain(|node, _| cluster.is_present(*node));
        for node in cluster.others().chain([cluster.me()]) {
            self.responses.entry(node).or_insert_with(|| {
                out.send(node, query_message(id, request));
                None
            });
        }
    }

    /// Resends the query for usable devices to a member that has reconnected, unless its response
    /// is complete.
    pub(super) fn resend_query(
        &self,
        node: NodeId,
        (id, request): (FencingId, &Request),
        out: &mut Outbox<'_>,
    ) {
        let is_open = |response: &Option<Offers>| response.as_ref().is_none_or(|o| o.unknown > 0);
        if self.responses.get(&node).is_some_and(is_open) {
            out.send(node, query_message(id, request));
        }
    }

    pub(super) fn insert(&mut self, from: NodeId, offers: Offers) {
        if let Some(response) = self.responses.get_mut(&from) {
            *response = Some(offers);
        }
    }

    /// Records `offers` as the response of `from` without querying it. Used to predict a fencing.
    pub(super) fn assume(&mut self, from: NodeId, offers: Offers) {
        self.responses.insert(from, Some(offers));
    }

    /// Returns `true` if every member has sent a complete response or has timed out.
    pub(super) fn is_complete(&self, now: Monotonic, request: &Request) -> bool {
        let waited = now.since(self.since);
        self.responses.values().all(|response| match response {
            None => waited >= RESPONSE_TIMEOUT_MS,
            Some(offers) => offers.unknown == 0 || waited >= request.timeout_ms,
        })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (NodeId, &Offer)> {
        self.answered().flat_map(|(node, offers)| offers.devices.iter().map(move |one| (node, one)))
    }

    /// Returns `true` if a member has reported that it can use `device`, and that report satisfies
    /// `test`.
    pub(super) fn any(&self, device: &str, test: impl Fn(&Offer) -> bool) -> bool {
        self.all().any(|(_, offer)| offer.device == device && test(offer))
    }

    /// Returns `true` if a member has verified `device`, and one other than the target can run it.
    /// The target cannot report its own end, so it is used only when all members have responded.
    /// Some devices can be switched on only by the target.
    pub(super) fn is_ready(&self, device: &str, request: &Request) -> bool {
        let can_run = |node, offer: &Offer| match request.action.ends_boot() {
            true => Some(node) != request.target.node,
            false => Some(node) == request.target.node || !offer.on_target,
        };
        self.any(device, |offer| offer.verified)
            && self.all().any(|(node, offer)| offer.device == device && can_run(node, offer))
    }

    /// Returns the errors of agents that could not check the target. If `only` is set, returns only
    /// the errors of that device.
    pub(super) fn failures(&self, context: &Context, only: Option<&str>) -> Option<String> {
        let mut failures = Failures::default();
        for (node, offers) in self.answered() {
            for (device, error) in &offers.failures {
                if only.is_none_or(|only| only == device) {
                    failures.push_agent(device, context.cluster.name_of(node), error);
                }
            }
        }
        failures.line()
    }

    /// Returns the members that have responded.
    pub(super) fn members(&self) -> impl Iterator<Item = NodeId> {
        self.answered().map(|(node, _)| node)
    }

    fn answered(&self) -> impl Iterator<Item = (NodeId, &Offers)> {
        self.responses.iter().filter_map(|(node, offers)| Some((*node, offers.as_ref()?)))
    }
}

fn query_message(fencing: FencingId, request: &Request) -> Message {
    Message::Ask { fencing, target: request.target.name.clone(), action: request.action }
}
