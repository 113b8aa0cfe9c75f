//! The tickets on the overview of a cluster that is one of several sites.

use maud::{Html, html};
use status::tickets::{Ticket, TicketState};

use crate::context::Context;
use crate::ui::{self, State};

/// The number of resources that a row names.
const RESOURCES_MAX: usize = 5;

/// Renders the section of tickets, or nothing if the cluster has none.
pub(super) fn render(context: &Context, tickets: &[Ticket]) -> Html {
    if tickets.is_empty() {
        return html! {};
    }
    let rows = html! { @for ticket in tickets { (row(context, ticket)) } };
    let headings = ["Ticket", "State", "Holder", "Remaining time", "Needed by", ""];
    ui::section("tickets", "Tickets", &html! {}, &ui::table(&headings, &rows))
}

fn row(context: &Context, ticket: &Ticket) -> Html {
    let (state, word) = match ticket.state {
        TicketState::Granted if ticket.standby => (State::Warning, "granted"),
        TicketState::Granted => (State::Well, "granted"),
        TicketState::Elsewhere => (State::Stopped, "on another site"),
        TicketState::Expired => (State::Warning, "expired"),
        TicketState::Revoked => (State::Stopped, "not granted"),
        TicketState::Saved => (State::Warning, "not restored yet"),
    };
    let standby = if ticket.standby { ", in standby here" } else { "" };
    let more = ticket.resources.len().saturating_sub(RESOURCES_MAX);
    html! {
        tr {
            th scope="row" { (ticket.id) }
            td { (state.label(&format!("{word}{standby}"))) }
            td { @if let Some(holder) = &ticket.holder { (holder) } @else { span.secondary { "none known" } } }
            td { @if ticket.holder.is_some() { (ticket.expiry_text().as_deref().unwrap_or("does not expire")) } }
            td data-label="needed by" {
                @for id in ticket.resources.iter().take(RESOURCES_MAX) { (ui::resource_link(id)) " " }
                @if more > 0 { span.secondary { "and " (more) " more" } }
            }
            td.actions { (buttons(context, ticket)) }
        }
    }
}

/// Renders the requests to booth that the state of a ticket allows, and the standby of this site.
fn buttons(context: &Context, ticket: &Ticket) -> Html {
    let (id, instance) = (|| ticket.id.clone(), ticket.booth.clone());
    let holder = ticket.holder.as_ref();
    let request = match ticket.state {
        TicketState::Granted | TicketState::Elsewhere => {
            let site = holder.filter(|one| !one.local).and_then(|one| one.address.clone());
            let is_of_booth = holder.is_some_and(|one| one.site_id.is_some());
            let revoke = action::TicketRevoke { ticket: id(), site, instance };
            is_of_booth.then(|| ("Revoke", revoke.into()))
        }
        TicketState::Saved => None,
        TicketState::Expired | TicketState::Revoked => Some((
            "Grant to this site",
            action::TicketGrant { ticket: id(), site: None, instance }.into(),
        )),
    };
    html! {
        @if let Some((label, action)) = request { (ui::button(context, label, &action)) }
        @if ticket.standby {
            (ui::button(context, "End its standby", &action::TicketUnstandby { ticket: id() }.into()))
        } @else if ticket.granted {
            (ui::button(context, "Put in standby", &action::TicketStandby { ticket: id() }.into()))
        }
    }
}
