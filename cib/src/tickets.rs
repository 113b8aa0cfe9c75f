//! The states of tickets in the status section.

use model::WallTime;
use model::ticket::{TicketAttributes, TicketEdit};

use crate::Element;

const STATE: &str = "ticket_state";

/// Returns the `ticket_state` elements of a CIB.
pub fn states(document: &Element) -> impl Iterator<Item = &Element> {
    document.at(&["status", "tickets"]).into_iter().flat_map(|all| all.children_named(STATE))
}

/// Returns the attributes of a `ticket_state` element, without its ID.
pub fn attributes(state: &Element) -> TicketAttributes {
    state.attributes().filter(|(name, _)| *name != "id").collect()
}

/// Returns the attributes of a ticket, or `None` if the CIB has no state for it.
pub fn find(document: &Element, ticket: &str) -> Option<TicketAttributes> {
    states(document).find(|state| state.id() == Some(ticket)).map(attributes)
}

/// Builds a `ticket_state` element.
pub fn element(ticket: &str, attributes: &TicketAttributes) -> Element {
    let state = Element::new(STATE).with("id", ticket);
    attributes.iter().fold(state, |state, (name, value)| state.with(name, value))
}

/// Applies an edit to the status section of a CIB.
pub fn apply(document: &mut Element, edit: &TicketEdit, now: WallTime) {
    let before = find(document, &edit.ticket);
    let after = edit.apply(before.as_ref(), now);
    if after == before {
        return;
    }
    let all = document.child_or_insert("status").child_or_insert("tickets");
    let is_edited = |state: &Element| state.name() == STATE && state.id() == Some(&edit.ticket);
    let Some(after) = after else { return all.retain_children(|state| !is_edited(state)) };
    let after = element(&edit.ticket, &after);
    if let Some(state) = all.children_mut().find(|state| is_edited(state)) {
        return state.copy_attributes(&after);
    }
    all.push(after);
}
