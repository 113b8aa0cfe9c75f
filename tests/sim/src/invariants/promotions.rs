//! Invariant 19: a clone or a bundle never has more promoted instances than configured.
//!
//! Exemptions, as in invariant 1:
//! - A node without storage access does not count, because it is fenced.
//! - The check is suspended from a split without fencing until the cluster has settled. Neither
//!   side can stop the other.

use crate::setting::DB;
use crate::world::World;

/// Checks that at most one instance of the database is promoted.
pub(crate) fn check(world: &World) -> Result<(), String> {
    let mut promoted = world.all_hosts().filter(|(_, host)| host.has_storage && host.is_promoted());
    match promoted.next().zip(promoted.next()) {
        Some(((one, _), (other, _))) => {
            Err(format!("invariant 19: {DB} is promoted on n{one} and n{other}"))
        }
        None => Ok(()),
    }
}
