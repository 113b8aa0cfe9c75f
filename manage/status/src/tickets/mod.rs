//! The tickets of a cluster that is one of several sites: their states, holders and remaining times.

pub mod dependents;
mod text;
pub(crate) mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use cib::Element;
use model::ticket::{EXPIRED, EXPIRES, VALID_UNTIL};
use pengine::status::{ResourceStatus, Status};
use schemars::JsonSchema;
use serde::Serialize;

use self::dependents::DependencyGraph;
use crate::time::Time;

/// The state of a ticket on this site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TicketState {
    /// This site holds the ticket.
    Granted,
    /// Another site holds the ticket.
    Elsewhere,
    /// The last known holder has not renewed the ticket in time.
    Expired,
    /// This site does not hold the ticket, and knows no holder.
    Revoked,
    /// A move between Pacemaker and Systole has saved a grant, which is not restored yet. See
    /// docs/moving.md.
    Saved,
}

/// The site that holds a ticket, or that held it until it expired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Holder {
    /// `true` for this site.
    pub local: bool,
    /// The site as booth's configuration names it, or `None` if that is unknown.
    pub address: Option<String>,
    /// The number by which booth knows the site, or `None` if booth does not manage the ticket.
    pub site_id: Option<u32>,
}

/// A ticket that has a state, or that a constraint names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "TicketView")]
pub struct Ticket {
    pub id: String,
    pub state: TicketState,
    /// `true` if the ticket is granted to this cluster.
    pub granted: bool,
    /// `true` if the ticket is in standby, so that its resources are stopped cleanly.
    pub standby: bool,
    /// The time at which the ticket was last granted, in seconds since the epoch.
    pub last_granted: Option<i64>,
    /// The time at which the ticket was last granted.
    pub granted_time: Option<Time>,
    pub holder: Option<Holder>,
    /// The time at which the ticket expires or has expired, or `None` if it has no such time.
    pub expiry_time: Option<Time>,
    /// The seconds until `expiry_time`. It is negative after that time.
    pub remaining_seconds: Option<i64>,
    /// The instance of booth that manages the ticket.
    pub booth: Option<String>,
    /// The primitives that run, or are promoted, only with the ticket.
    pub resources: Vec<String>,
    /// The part of `resources` that does not run at all without the ticket.
    #[serde(skip)]
    pub(crate) stops: Vec<String>,
    /// The part of `stops` that is active on this site, also on a node that is not fenced yet.
    #[serde(skip)]
    pub(crate) active: Vec<String>,
    /// `true` in booth's manual mode, in which booth does not tell a cluster that another site holds
    /// the ticket.
    #[serde(skip)]
    is_manual: bool,
}

/// Returns the number that booth writes as a ticket's `owner` for the site with this address.
pub fn site_id(address: IpAddr) -> u32 {
    let checksum = match address {
        IpAddr::V4(address) => crc32fast::hash(&address.octets()),
        IpAddr::V6(address) => crc32fast::hash(&address.octets()),
    };
    checksum & 0x7fff_ffff
}

/// Returns the addresses that the cluster manages, by their site ids. booth runs on one of them.
fn local_sites(cib: &Element) -> BTreeMap<u32, &str> {
    let address = |primitive| crate::effective::own(primitive, "instance_attributes", "ip");
    let addresses = cib::resources::primitives(cib).filter_map(address);
    addresses.filter_map(|text| Some((site_id(text.parse().ok()?), text))).collect()
}

/// Reads the tickets that constraints need, at the time of a saved CIB or else at the current time.
pub fn of_document(cib: &Element) -> Vec<Ticket> {
    if dependents::constraints(cib, "rsc_ticket").next().is_none() {
        return Vec::new();
    }
    let (now, options) = crate::clock::scheduler();
    let saved = cib.get("execution-date").and_then(|text| text.parse().ok());
    let time = Time::from_unix_secs(saved.unwrap_or(now.secs()));
    read(cib, &pengine::status::read(cib, now, &options), time)
}

/// Reads the tickets of `status`, with the attributes that booth has stored in `cib`.
pub(crate) fn read(cib: &Element, status: &Status, now: Time) -> Vec<Ticket> {
    if status.tickets.is_empty() {
        return Vec::new();
    }
    let (graph, local) = (DependencyGraph::of(cib), local_sites(cib));
    let saved = cib::move_over::saved_tickets(cib);
    let is_saved = |id: &str| {
        saved.iter().any(|edit| edit.ticket == id && edit.grants())
            && cib::move_over::is_in_maintenance(cib)
    };
    let mut active = BTreeSet::new();
    collect_active(&status.resources, &mut active);
    let ticket = |one: &pengine::status::TicketStatus| {
        let element = cib::tickets::states(cib).find(|state| state.id() == Some(&one.id));
        let get = |name| element.and_then(|element| element.get(name));
        // booth writes 0 or -1 if no site holds the ticket.
        let owner = get("owner").and_then(|text| text.parse::<u32>().ok()).filter(|id| *id > 0);
        let time = |name| get(name).and_then(|text| text.parse::<i64>().ok());
        let address = owner.and_then(|id| local.get(&id)).map(|text| (*text).to_owned());
        let has_expired_here = get(EXPIRED).is_some_and(model::is_true);
        let is_local = one.granted || has_expired_here || address.is_some();
        let is_past = |at: &i64| *at <= now.unix_secs();
        let state = match owner {
            _ if one.granted => TicketState::Granted,
            _ if element.is_none() && is_saved(&one.id) => TicketState::Saved,
            _ if has_expired_here => TicketState::Expired,
            Some(_) if time(EXPIRES).as_ref().is_some_and(is_past) => TicketState::Expired,
            Some(_) if !is_local => TicketState::Elsewhere,
            _ => TicketState::Revoked,
        };
        let expires = match state {
            // booth also writes `expires` for a manual ticket, which never expires.
            TicketState::Granted => time(VALID_UNTIL),
            TicketState::Elsewhere => time(EXPIRES),
            TicketState::Expired => Some(time(EXPIRES).filter(is_past).unwrap_or(now.unix_secs())),
            TicketState::Revoked | TicketState::Saved => None,
        };
        let found = graph.dependents(&one.id);
        Ticket {
            id: one.id.clone(),
            state,
            granted: one.granted,
            standby: one.standby,
            last_granted: one.last_granted,
            granted_time: one.last_granted.map(Time::from_unix_secs),
            holder: (!matches!(state, TicketState::Revoked | TicketState::Saved))
                .then_some(Holder { local: is_local, address, site_id: owner }),
            expiry_time: expires.map(Time::from_unix_secs),
            remaining_seconds: expires.map(|at| at.saturating_sub(now.unix_secs())),
            booth: get("booth-cfg-name").or(get("owner").map(|_| "booth")).map(str::to_owned),
            resources: found.stopped.union(&found.demoted).map(|id| (*id).to_owned()).collect(),
            stops: found.stopped.iter().map(|id| (*id).to_owned()).collect(),
            active: found.stopped.intersection(&active).map(|id| (*id).to_owned()).collect(),
            is_manual: false,
        }
    };
    status.tickets.iter().map(ticket).collect()
}

fn collect_active<'a>(resources: &'a [ResourceStatus], ids: &mut BTreeSet<&'a str>) {
    for resource in resources {
        if resource.active {
            ids.insert(resource.configured_id());
        }
        collect_active(&resource.children, ids);
    }
}

/// Sets `missing_ticket` of each primitive that may not run because of one of `tickets`.
pub(crate) fn mark_resources(resources: &mut [ResourceStatus], tickets: &[Ticket]) {
    if tickets.iter().all(Ticket::is_usable) {
        return;
    }
    for resource in resources {
        let id = resource.configured_id();
        let missing = tickets.iter().find(|ticket| ticket.keeps_stopped(id));
        resource.missing_ticket = missing.map(|ticket| ticket.id.clone());
        mark_resources(&mut resource.children, tickets);
    }
}

impl Ticket {
    /// Returns `true` if the ticket lets its resources run on this site.
    pub fn is_usable(&self) -> bool {
        self.granted && !self.standby
    }

    pub(crate) fn keeps_stopped(&self, primitive: &str) -> bool {
        !self.is_usable() && self.stops.binary_search_by(|id| id.as_str().cmp(primitive)).is_ok()
    }

    /// Records that booth manages this ticket in manual mode, in which it never expires.
    pub fn set_manual(&mut self) {
        self.is_manual = true;
        (self.expiry_time, self.remaining_seconds) = (None, None);
        if self.state == TicketState::Expired {
            self.state = TicketState::Elsewhere;
            if self.holder.take_if(|holder| holder.local).is_some() {
                self.state = TicketState::Revoked;
            }
        }
    }
}

#[cfg(test)]
mod tests;
