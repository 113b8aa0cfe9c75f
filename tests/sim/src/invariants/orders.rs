//! Invariant 21: every mandatory order holds between the calls of the agents.
//!
//! A dependent resource is activated only after its base has started, and not while that stops. A
//! base is stopped only after its dependent resource has stopped.
//!
//! Exemptions:
//! - The orders are not checked from the failure of a node until the cluster has settled. A
//!   partition must stop its resources whatever runs in the other one.
//! - A base that has crashed counts as started, because the cluster may not know of the crash yet.
//! - An instance of the database that is not promoted may stop at any time, because its order
//!   concerns only the promotion and the demotion.
//! - So may an instance whose probe or monitor has failed since its promotion. If its history was
//!   deleted, the scheduler does not know the role, and plans no demotion.

use model::AgentAction::{Demote, MigrateFrom, MigrateTo, Promote, Start, Stop};
use model::{NodeId, Operation};

use super::migrations;
use crate::host::Host;
use crate::setting::{ADDRESS, DB, FS, MACHINE, is_clone};
use crate::world::World;

/// The base and the dependent resource of each order. Of a clone, the instance on the same node
/// counts.
const ORDERS: [(&str, &str); 4] = [("a", "b"), ("first", "second"), (FS, MACHINE), (DB, ADDRESS)];

/// Checks an operation that begins on `node`.
pub(crate) fn check(world: &World, node: NodeId, operation: &Operation) -> Result<(), String> {
    let (id, place) = (operation.resource.as_str(), migrations::target(operation).unwrap_or(node));
    for (base, dependent) in ORDERS.into_iter().filter(|_| world.causes.are_nodes_sound()) {
        let any = |test: &dyn Fn(&Host) -> bool| {
            world.all_hosts().any(|(on, host)| (*on == place || !is_clone(base)) && test(host))
        };
        let is_early = match operation.action {
            Start | MigrateTo if id == dependent => {
                any(&|host| host.runs(base, &[Start, Stop, Promote, Demote]))
                    // The cluster may not know of a crash yet.
                    || !any(&|host| host.active.contains(base) || host.crashed.contains(base))
                    || (base == DB && !any(&|host| host.was_promoted))
            }
            Stop if id == DB && !any(&|host| host.is_promoted() && !host.may_hide_role) => false,
            Stop | Demote if id == base => any(&|host| {
                host.active.contains(dependent)
                    || host.runs(dependent, &[Start, MigrateTo, MigrateFrom])
            }),
            _ => false,
        };
        if is_early {
            return Err(format!(
                "invariant 21: {} on n{node} breaks the order of {base} and {dependent}",
                operation.label()
            ));
        }
    }
    Ok(())
}
