//! Detects conflicts between a load balancer's virtual addresses and the addresses of nodes, real
//! servers and other load balancers.

use cib::Element;
use director::core::{Settings, VirtualAddress};
use model::Paths;
use pcs::director::{Director, directors};

use super::error::{AddressConflict, DirectorError};
use crate::node_address;

/// Fails if a virtual address is already in use. With `force`, returns the conflict instead.
pub(crate) fn check(
    paths: &Paths,
    cib: &Element,
    id: &str,
    settings: &Settings,
    force: bool,
) -> Result<Option<AddressConflict>, DirectorError> {
    match settings.virtuals.iter().find_map(|address| find(paths, cib, id, settings, address)) {
        Some(conflict) if !force => Err(DirectorError::Conflict(conflict)),
        conflict => Ok(conflict),
    }
}

fn find(
    paths: &Paths,
    cib: &Element,
    id: &str,
    settings: &Settings,
    address: &VirtualAddress,
) -> Option<AddressConflict> {
    if let VirtualAddress::Socket(socket) = address {
        let ip = socket.ip();
        if let Some(node) = node_address::owner(paths, cib, ip) {
            return Some(AddressConflict::Node { ip, node });
        }
        if settings.servers.iter().any(|server| server.ip == ip) {
            return Some(AddressConflict::RealServer { ip });
        }
    }
    let has_address = |other: &Director| {
        Settings::parse(&other.parameters).is_ok_and(|other| {
            other.virtuals.contains(address)
                && match address {
                    VirtualAddress::Mark(_) => share_ip_version(&other, settings),
                    VirtualAddress::Socket(_) => other.protocol == settings.protocol,
                }
        })
    };
    let other = directors(cib).into_iter().filter(|other| other.id != id).find(has_address)?;
    Some(AddressConflict::Director { id: other.id, address: *address })
}

/// Returns `true` if two load balancers have real servers of the same IP version. Only then can
/// their firewall marks collide, because the kernel keeps separate marks for IPv4 and IPv6.
fn share_ip_version(one: &Settings, other: &Settings) -> bool {
    let has = |settings: &Settings, is_ipv4: bool| {
        settings.servers.iter().any(|server| server.ip.is_ipv4() == is_ipv4)
    };
    [true, false].into_iter().any(|is_ipv4| has(one, is_ipv4) && has(other, is_ipv4))
}
