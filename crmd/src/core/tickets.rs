//! Plans again when a ticket changes, and adds the tickets to the scheduler's input.
//!
//! Tickets are not in the status section that the DC replicates. Each node daemon derives them from
//! the replicated log and its own clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::ticket::{LAST_GRANTED, TicketAttributes};
use model::{Monotonic, NodeId};
use pengine::relations::constrained_by;
use serde::{Deserialize, Serialize};

use super::controller::Controller;
use super::interface::{Duty, Now};
use super::journal::base_id;
use super::scheduler_input::{may_be_active, shows_activity};
use super::state::Urgency;

/// Returns the state of `ticket` in a `<tickets>` element, which is empty for an unknown ticket.
fn state_of(tickets: Option<&Element>, ticket: &str) -> TicketAttributes {
    let state = tickets.and_then(|all| all.children().find(|state| state.id() == Some(ticket)));
    state.map(cib::tickets::attributes).unwrap_or_default()
}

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

fn has_policy(constraint: &Element, policy: &str) -> bool {
    constraint.get("loss-policy").is_some_and(|own| own.eq_ignore_ascii_case(policy))
}

/// Returns the constraints whose ticket is not granted, unless they leave their resources alone.
fn lost_constraints<'a>(
    cib: &'a Element,
    tickets: Option<&Element>,
) -> impl Iterator<Item = &'a Element> {
    let constraints = cib.at(&["configuration", "constraints"]).into_iter();
    constraints.flat_map(|all| all.children_named("rsc_ticket")).filter(move |one| {
        !has_policy(one, "freeze")
            && one.get("ticket").is_some_and(|ticket| !state_of(tickets, ticket).is_granted())
    })
}

/// Returns `true` if a ticket constraint applies only to the promoted role.
fn is_about_promotion(constraint: &Element) -> bool {
    let is_promoted = |role: Option<&str>| {
        role.is_some_and(|role| {
            ["promoted", "master"].iter().any(|one| role.eq_ignore_ascii_case(one))
        })
    };
    match constraint.get("rsc") {
        Some(_) => is_promoted(constraint.get("rsc-role")),
        None => constraint.children().all(|set| is_promoted(set.get("role"))),
    }
}

/// Returns `true` if a ticket that is not granted requires the stop of a resource that may be active
/// according to one of the `<lrm>` elements.
fn needs_stop(cib: &Element, tickets: Option<&Element>, histories: &[Arc<Element>]) -> bool {
    let mut dependents = lost_constraints(cib, tickets)
        .flat_map(Element::descendants)
        .filter_map(|one| if one.name() == "resource_ref" { one.id() } else { one.get("rsc") });
    let resources = cib.at(&["configuration", "resources"]);
    dependents.any(|id| {
        // The members of a tag, a template or a bundle are not looked up, and count as active.
        let resource = resources.and_then(|all| all.find_id(id));
        let resource = resource.filter(|one| !matches!(one.name(), "template" | "bundle"));
        resource.is_none_or(|resource| histories.iter().any(|lrm| may_run(resource, lrm)))
    })
}

/// Returns `true` if an instance or a member of `resource` may be active according to `lrm`.
fn may_run(resource: &Element, lrm: &Element) -> bool {
    let is_part = |history: &&Element| {
        let id = history.id().and_then(|id| id.split(':').next());
        history.name() == "lrm_resource" && id.is_some_and(|id| resource.find_id(id).is_some())
    };
    lrm.descendants().filter(is_part).any(may_be_active)
}

impl Controller {
    /// Stores the new states of the tickets. A renewal causes no plan.
    pub(super) fn tickets_changed(&mut self, now: Now, tickets: Option<Arc<Element>>) {
        let former = self.tickets.replace(tickets.clone());
        let states = former.iter().chain(&tickets).flat_map(|all| all.children());
        for id in states.filter_map(Element::id).collect::<BTreeSet<_>>() {
            let (old, new) = (state_of(former.as_deref(), id), state_of(tickets.as_deref(), id));
            let change = match (old.is_granted(), new.is_granted()) {
                (false, true) => "was granted",
                (true, false) if new.is_expired() => "has expired",
                (true, false) => "was revoked",
                _ if old.is_standby() == new.is_standby() => continue,
                _ if new.is_standby() => "is in standby",
                _ => "is no longer in standby",
            };
            let reason = format!("ticket {id} {change}");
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
        let active = self.histories_on(node).filter(|history| shows_activity(history));
        active.filter_map(Element::id).map(base_id)
    }

    /// Returns `true` if a resource in this partition must stop because its ticket is not granted.
    pub(super) fn has_lost_ticket(&self) -> bool {
        let histories: Vec<Arc<Element>> =
            self.nodes.view().members.keys().filter_map(|node| self.history_of(*node)).collect();
        let document = self.config.document();
        document.is_some_and(|document| needs_stop(document, self.tickets.states(), &histories))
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
