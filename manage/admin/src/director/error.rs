//! The errors of operations on load balancers (directors).

use std::net::IpAddr;

use director::core::{NAMES, VirtualAddress};
use director::service;

/// An error in the settings of a load balancer. Its text is the message that `pcs` prints.
#[derive(Clone, Debug, thiserror::Error)]
pub enum DirectorError {
    /// No load balancer has this ID. `known` lists the existing ones.
    #[error("there is no director '{id}'{}", alternatives(known))]
    Unknown { id: String, known: Vec<String> },
    #[error("Unknown option '{name}'; the options are {}, nic, cidr_netmask", NAMES[1..].join(", "))]
    UnknownOption { name: String },
    #[error("option '{name}' is given twice")]
    RepeatedOption { name: String },
    /// A value is invalid, or this host does not support it.
    #[error(transparent)]
    Settings(#[from] service::DirectorError),
    #[error("{0}; use --force to override")]
    Conflict(AddressConflict),
    #[error("director '{id}' has no server '{server}', but: {}", known.join(", "))]
    UnknownServer { id: String, server: String, known: Vec<String> },
    #[error("director '{id}' would have no server left; 'pcs director delete {id}' deletes it")]
    LastServer { id: String },
}

fn alternatives(known: &[String]) -> String {
    match known {
        [] => "; create one with 'pcs director create'".to_owned(),
        known => format!(", but: {}", known.join(", ")),
    }
}

/// An existing use of the address that a load balancer wants as its virtual address.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AddressConflict {
    #[error(
        "{ip} is the address of node '{node}', which is lost when the director moves: choose an \
         address that no host has"
    )]
    Node { ip: IpAddr, node: String },
    #[error(
        "{ip} is the address of a real server, too: choose one for the clients that no host has"
    )]
    RealServer { ip: IpAddr },
    #[error("director '{id}' has {address} already: add the servers to it")]
    Director { id: String, address: VirtualAddress },
}
