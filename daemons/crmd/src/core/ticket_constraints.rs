//! Finds the constraints whose tickets are not granted, and what they require.

use std::sync::Arc;

use cib::Element;
use model::base_id;
use model::ticket::TicketAttributes;

use super::histories::may_be_active;

/// Returns the state of `ticket` in a `<tickets>` element, which is empty for an unknown ticket.
pub(super) fn state_of(tickets: Option<&Element>, ticket: &str) -> TicketAttributes {
    let state = tickets.and_then(|all| all.children().find(|state| state.id() == Some(ticket)));
    state.map(cib::tickets::attributes).unwrap_or_default()
}

pub(super) fn has_policy(constraint: &Element, policy: &str) -> bool {
    constraint.get("loss-policy").is_some_and(|own| own.eq_ignore_ascii_case(policy))
}

/// Returns the constraints whose ticket is not granted, unless they leave their resources alone.
pub(super) fn lost_constraints<'a>(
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
pub(super) fn is_about_promotion(constraint: &Element) -> bool {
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
pub(super) fn needs_stop(
    cib: &Element,
    tickets: Option<&Element>,
    histories: &[Arc<Element>],
) -> bool {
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
        let id = history.id().map(base_id);
        history.name() == "lrm_resource" && id.is_some_and(|id| resource.find_id(id).is_some())
    };
    lrm.descendants().filter(is_part).any(may_be_active)
}
