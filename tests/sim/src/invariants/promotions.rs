//! Invariant 19: a clone never has more promoted instances than configured.
//!
//! Exemption: as in invariant 1, a node without storage access does not count.

use crate::setting::DB;
use crate::world::World;

/// Checks that at most one instance of the database is promoted.
pub(crate) fn check(world: &World) -> Result<(), String> {
    let mut promoted =
        world.hosts.iter().filter(|(_, host)| host.has_storage && host.is_promoted());
    match promoted.next().zip(promoted.next()) {
        Some(((one, _), (other, _))) => {
            Err(format!("invariant 19: {DB} is promoted on n{one} and n{other}"))
        }
        None => Ok(()),
    }
}
