//! Plans again when a ticket changes, and adds the tickets to the scheduler's input.
//!
//! Tickets are not in the status section that the DC replicates. Each node daemon derives them from
//! the replicated log and its own clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::journal::Reason;
use model::ticket::LAST_GRANTED;
use model::{Monotonic, NodeId, base_id};
use pengine::relations::constrained_by;
use serde::{Deserialize, Serialize};

use super::controller::Controller;
use super::histories::shows_activity;
use super::interface::{Duty, Now};
use super::state::Urgency;
use super::ticket_constraints::{has_policy, is_about_promotion, lost_constraints, state_of};

/// The resources that a ticket which is not granted keeps from their role.
#[derive(Debug, Default)]
pub(super) struct TicketLosses {
    pub(super) stopped: BTreeSet<String>,
    pub(super) demoted: BTreeSet<String>,
}

/// Identifies one loss of a ticket by the grant that has ended.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct LostGrant {
    ticket: String,
    /// The value of [`LAST_GRANTED`], which a ticket without a state lacks.
    last_granted: Option<String>,
}

impl Controller {
    /// Stores the new states of the tickets. A renewal causes no plan.
    pub(super) fn tickets_changed(&mut self, now: Now, tickets: Option<Arc<Element>>) {
        let former = self.tickets.replace(tickets.clone());
        let states = former.iter().chain(&tickets).flat_map(|all| all.children());
        for id in states.filter_map(Element::id).collect::<BTreeSet<_>>() {
            let (old, new) = (state_of(former.as_deref(), id), state_of(tickets.as_deref(), id));
            let change = match (old.is_granted(), new.is_granted()) {
                (false, true) => Reason::TicketGranted,
                (true, false) if new.is_expired() => Reason::TicketExpired,
                (true, false) => Reason::TicketRevoked,
                _ if old.is_standby() == new.is_standby() => continue,
                _ if new.is_standby() => Reason::TicketInStandby,
                _ => Reason::TicketActivated,
            };
            let reason = change(id.to_owned());
            // `Urgency::Now` also discards a plan that is being computed with the former state.
            self.want_plan(now, Urgency::Now, reason.clone());
            if old.is_granted() && !new.is_granted() && self.decides() {
                // The other site does not wait for `transition-delay`.
                self.planning.want(now, now.monotonic, Urgency::Now, reason);
            }
        }
    }

    /// Returns `true` if this node is the DC and waits for no node to join. It has then heard of
    /// every lease that the site still knows.
    pub fn has_heard_all_members(&self, now: Monotonic) -> bool {
        self.duty() == Duty::Dc
            && self.members.unanswered().all(|node| self.is_arbitrator(node))
            && self.first_plan_at().is_none_or(|until| now >= until)
    }

    /// Returns the resources that the history of a node does not show as stopped, without their
    /// instance numbers.
    pub fn unstopped_on(&self, node: NodeId) -> impl Iterator<Item = &str> {
        let active = self.cluster().histories_on(node).filter(|history| shows_activity(history));
        active.filter_map(Element::id).map(base_id)
    }

    pub(super) fn ticket_losses(&self) -> TicketLosses {
        let Some(cib) = self.config.document() else { return TicketLosses::default() };
        let lost = lost_constraints(cib, self.tickets.states());
        let (demoted, stopped): (Vec<_>, Vec<_>) = lost.partition(|one| is_about_promotion(one));
        TicketLosses {
            stopped: constrained_by(cib, &stopped),
            demoted: constrained_by(cib, &demoted),
        }
    }

    /// Returns the resources that need a ticket which is not granted, with `loss-policy=fence`, and
    /// the grants that each has lost.
    pub(super) fn fenced_for_tickets(&self) -> BTreeMap<String, BTreeSet<LostGrant>> {
        let Some(cib) = self.config.document() else { return BTreeMap::new() };
        let lost = lost_constraints(cib, self.tickets.states());
        let mut by_ticket: BTreeMap<&str, Vec<&Element>> = BTreeMap::new();
        for one in lost.filter(|one| has_policy(one, "fence")) {
            by_ticket.entry(one.get("ticket").unwrap_or_default()).or_default().push(one);
        }
        let mut resources: BTreeMap<String, BTreeSet<LostGrant>> = BTreeMap::new();
        for (ticket, constraints) in by_ticket {
            let state = state_of(self.tickets.states(), ticket);
            let last_granted = state.get(LAST_GRANTED).map(str::to_owned);
            let grant = LostGrant { ticket: ticket.to_owned(), last_granted };
            for id in constrained_by(cib, &constraints) {
                resources.entry(id).or_default().insert(grant.clone());
            }
        }
        resources
    }

    /// Adds the tickets to the scheduler's input.
    ///
    /// A partition without a DC may be unable to fence, and the scheduler does not stop a resource
    /// on a node that is to be fenced. `loss-policy=fence` therefore becomes `stop` there.
    pub(super) fn add_tickets(&self, document: &mut Element) {
        self.tickets.add_to(document);
        if self.duty() != Duty::Coordinator {
            return;
        }
        let fences = |one: &Element| {
            one.get("loss-policy").is_some_and(|policy| policy.eq_ignore_ascii_case("fence"))
        };
        let path = ["configuration", "constraints"];
        if document.at(&path).is_some_and(|all| all.children().any(fences)) {
            let constraints = document.at_mut(&path).into_iter().flat_map(Element::children_mut);
            constraints.filter(|one| fences(one)).for_each(|one| one.set("loss-policy", "stop"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::ticket_constraints::needs_stop;

    #[test]
    fn only_an_active_resource_without_its_ticket_needs_a_stop() {
        let document = cib::parse(
            "<cib><configuration><resources><group id='g'><primitive id='a'/></group>\
             <primitive id='b'/></resources><constraints>\
             <rsc_ticket id='k' rsc='g' ticket='T'/></constraints></configuration></cib>",
        )
        .unwrap();
        for (state, resource, operation, expected) in [
            ("<ticket_state id='T' granted='false'/>", "a", "start", true),
            ("", "a", "start", true),
            ("", "a", "stop", false),
            ("", "b", "start", false),
            ("<ticket_state id='T' granted='true'/><ticket_state id='U'/>", "a", "start", false),
        ] {
            let tickets = cib::parse(&format!("<tickets>{state}</tickets>")).unwrap();
            let lrm = format!(
                "<lrm><lrm_resources><lrm_resource id='{resource}'><lrm_rsc_op \
                 id='{resource}_last_0' operation='{operation}' call-id='1' rc-code='0' \
                 op-status='0' interval='0'/></lrm_resource></lrm_resources></lrm>"
            );
            let histories = [Arc::new(cib::parse(&lrm).unwrap())];
            let found = needs_stop(&document, Some(&tickets), &histories);
            assert_eq!(found, expected, "{state} {operation} {resource}");
        }
    }

    #[test]
    fn what_an_executor_does_for_a_lost_ticket_causes_a_plan_and_is_no_failure() {
        use crate::core::interface::Event;
        use crate::core::testing::{World, graph, operation};
        for (aborted, own) in [("start", "stop"), ("promote", "demote")] {
            let mut world = World::formed();
            world.graphs.push_back(graph(&operation(1, aborted, 1, 0, &[])));
            world.handle(Event::Replan { reason: "test".into() });
            world.advance(10);
            let sent = world.one();
            let cancelled = world.record_of(&sent, 0);
            let transition_key = model::operation::UNPLANNED_TRANSITION_KEY.to_owned();
            let undoing = model::Operation { action: own.into(), transition_key, ..sent.clone() };
            let plans = world.plan_requests.len();
            world.ends(&undoing, 0);
            let status = model::ExecStatus::Cancelled;
            world.report(1, model::OpRecord { status, ..cancelled });
            world.advance(1_000);
            assert!(world.plan_requests.len() > plans && world.controller.is_idle(), "{own}");
            let last = world.entry(&format!("{}_last_0", sent.resource));
            assert_eq!(last.and_then(|entry| entry.get("operation")), Some(own));
            assert!(world.entry(&format!("{}_last_failure_0", sent.resource)).is_none());
        }
    }
}
