//! Invariant 16: an acknowledged revocation of a ticket is never lost, and no dependent resource is
//! started after a revocation or after the ticket has expired. A bounded time after an expiry, no
//! dependent resource is active on any host whose executor runs.
//!
//! Exemptions:
//! - Nothing is checked while a request with an unknown result may still grant the ticket.
//! - A revocation that a partition acknowledges without the log cannot stop other partitions. It
//!   must hold once all nodes have met again.
//! - With `no-quorum-policy=ignore`, a revocation cannot stop a partition without quorum either.
//!   Nor can an expiry that it has never learned.
//! - An executor cannot act on an expiry before it has had a node daemon that knows of it, and
//!   whose log works. Until then, and after a revocation, a start by a former DC is not checked.
//! - Maintenance mode prevents the stop. Its time limit begins again after each operation on the
//!   host, and does not apply after a failed stop.

use std::collections::BTreeMap;

use crmd::core::options::Options;
use model::grant::GRACE_MS;
use model::{AgentAction, NodeId, Operation, WallTime};

use crate::host::{DaemonInstance, Host};
use crate::setting::SLOW_RESOURCE;
use crate::state::ticket::{Contact, Loss, TICKET, TICKET_RESOURCE};
use crate::world::World;

/// The time by which a node may see an expiry late. Nodes tell each other the remaining time, so
/// the delay of that message adds to it.
const TRANSIT_MS: u64 = 300;

/// The time in which an executor learns what its node daemon knows.
const CONTACT_MS: u64 = 1_000;

/// The time by which an executor may see an expiry late, if its node has only just met the others.
const LATE_MS: u64 = 2_000;

/// The time by which the timeout of a stop exceeds its longest duration, rounded up.
const STOP_MARGIN_MS: u64 = 3_000;

/// The resource that needs the ticket, and the one that is ordered after it.
const DEPENDENTS: [&str; 2] = [TICKET_RESOURCE, SLOW_RESOURCE];

/// Returns `true` if the node daemon on `host` shows the ticket as granted.
pub(crate) fn is_granted(host: &Host) -> bool {
    host.core.as_ref().is_some_and(|daemon| {
        let document = daemon.core.document();
        cib::tickets::find(&document, TICKET)
            .is_some_and(|state| state.get("granted") == Some("true"))
    })
}

/// Returns `true` if a daemon's copy of the ticket has an expiry.
pub(crate) fn has_expiry(core: &node::core::NodeCore) -> bool {
    cib::tickets::find(&core.document(), TICKET)
        .is_some_and(|state| state.get(model::ticket::EXPIRES).is_some())
}

/// Checks an operation that the current DC orders at `now`.
pub(crate) fn check_start(loss: Loss, now: u64, operation: &Operation) -> Result<(), String> {
    let is_lost = match loss {
        Loss::Revocation => true,
        Loss::UnloggedRevocation => false,
        Loss::Expiry { at } => now > at + TRANSIT_MS,
    };
    if is_lost
        && operation.action == AgentAction::Start
        && operation.resource.as_str() == TICKET_RESOURCE
    {
        return Err(format!(
            "invariant 16: {TICKET_RESOURCE} is started after this loss of its ticket: {loss:?}"
        ));
    }
    Ok(())
}

/// Returns the node daemon to which the executor of `node` has the connection `link`.
fn daemon_of(world: &World, node: NodeId, link: u64) -> Option<&DaemonInstance> {
    match world.hosts.get(&node) {
        Some(host) => host.core.as_ref().filter(|daemon| daemon.executor_link == Some(link)),
        None => world.hosts.get(&world.router_of(node)?)?.core.as_ref(),
    }
}

fn knows_expiry(world: &World, daemon: &DaemonInstance) -> bool {
    let document = daemon.core.document();
    let state = cib::tickets::find(&document, TICKET);
    let expires = state.and_then(|state| state.get(model::ticket::EXPIRES)?.parse::<i64>().ok());
    expires == Some(world.ticket.expires)
        && daemon.core.log_stopped().is_none()
        && !Options::read(&document, WallTime(0)).maintenance
}

/// Returns the state of a host's contact with a node daemon that knows of the expiry.
fn contact(world: &World, node: NodeId, host: &Host) -> Option<Contact> {
    let known = world.ticket.contacts.get(&node).copied().filter(|_| host.powered);
    let executor = host.executor.as_ref();
    let Some(link) = executor.and_then(|executor| executor.link) else {
        return known.filter(|contact| contact.has_lasted);
    };
    let known = known.filter(|contact| contact.link == link);
    let daemon = daemon_of(world, node, link);
    if daemon.is_some_and(|daemon| !knows_expiry(world, daemon)) {
        return None;
    }
    let works = executor.is_some_and(|executor| executor.frozen_until <= world.now)
        && daemon.is_some_and(|daemon| {
            daemon.frozen_until.max(daemon.stalled_until) <= world.now
                && daemon.left_in_order.is_none()
        });
    if !works {
        return known.filter(|contact| contact.has_lasted);
    }
    let since = known.map_or(world.now, |contact| contact.since);
    Some(Contact { link, since, has_lasted: world.now >= since + CONTACT_MS })
}

/// Returns the hosts that are in contact, or were for long enough, with a daemon that knows of the
/// expiry.
pub(crate) fn contacts(world: &World) -> BTreeMap<NodeId, Contact> {
    let applies = matches!(world.ticket.loss, Some(Loss::Expiry { .. }))
        && world.causes.lets_resources_stop();
    let hosts = world.all_hosts().filter(|_| applies);
    hosts.filter_map(|(node, host)| Some((*node, contact(world, *node, host)?))).collect()
}

/// Returns the time from which the executor of `node` must know that the ticket has expired.
fn known_at(world: &World, node: NodeId) -> Option<u64> {
    let Some(Loss::Expiry { at }) = world.ticket.loss else { return None };
    let contact = world.ticket.contacts.get(&node).filter(|contact| contact.has_lasted)?;
    Some((at + LATE_MS).max(contact.since + CONTACT_MS))
}

/// Checks an operation that begins on `node`, whichever DC has sent it.
pub(crate) fn check_operation(
    world: &World,
    node: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    if operation.action == AgentAction::Start
        && DEPENDENTS.contains(&operation.resource.as_str())
        && known_at(world, node).is_some_and(|at| world.now > at)
    {
        let what = operation.label();
        return Err(format!("invariant 16: n{node} begins the {what} after its ticket expired"));
    }
    Ok(())
}

/// Checks that no idle executor has kept a dependent resource for too long after the expiry.
pub(crate) fn check_stopped(world: &World) -> Result<(), String> {
    let limit_ms = GRACE_MS + world.setting.slow_stop_ms + STOP_MARGIN_MS;
    for (node, host) in world.all_hosts() {
        let Some(since) = known_at(world, *node) else { continue };
        if world.now > since.max(host.executor_busy_until()).saturating_add(limit_ms)
            && let Some(id) = DEPENDENTS.into_iter().find(|id| host.active.contains(*id))
        {
            return Err(format!("invariant 16: n{node} still runs {id} after its ticket expired"));
        }
    }
    Ok(())
}

/// Checks that no node of an idle cluster shows the ticket as granted, once it has applied its log.
pub(crate) fn check_kept(
    hosts: &BTreeMap<NodeId, Host>,
    loss: Loss,
    now: u64,
) -> Result<(), String> {
    let is_idle = |host: &Host| host.core.as_ref().is_some_and(|daemon| daemon.job_ends_at < now);
    match hosts.iter().find(|(_, host)| is_idle(host) && is_granted(host)) {
        Some((node, _)) => {
            Err(format!("invariant 16: n{node} has the ticket after this loss: {loss:?}"))
        }
        None => Ok(()),
    }
}
