//! Invariant 16: an acknowledged revocation of a ticket is never lost, and no dependent resource is
//! started after a revocation or after the ticket has expired.
//!
//! Exemptions:
//! - Nothing is checked while a request with an unknown result may still grant the ticket.
//! - A revocation that a partition acknowledges without the log cannot stop other partitions. It
//!   must hold once all nodes have met again.
//! - With `no-quorum-policy=ignore`, a revocation cannot stop a partition without quorum either.
//!   Nor can an expiry that it has never learned.
//! - A start by a former DC is not checked, because executors refuse it (invariant 4).

use std::collections::BTreeMap;

use model::{AgentAction, NodeId, Operation};

use crate::host::Host;
use crate::state::ticket::{Loss, TICKET, TICKET_RESOURCE};

/// The time by which a node may see an expiry late. Nodes tell each other the remaining time, so
/// the delay of that message adds to it.
const TRANSIT_MS: u64 = 300;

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
