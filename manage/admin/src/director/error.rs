//! The errors of operations on load balancers (directors).

use std::net::IpAddr;

use director::core::{NAMES, VirtualAddress};
use director::service;

/// An error in the settings of a load balancer.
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
    #[error("{0}")]
    Conflict(AddressConflict),
    #[error("director '{id}' has no server '{server}'; its servers are: {}", known.join(", "))]
    UnknownServer { id: String, server: String, known: Vec<String> },
    #[error("director '{id}' would have no server left; 'pcs director delete {id}' deletes it")]
    LastServer { id: String },
}

fn alternatives(known: &[String]) -> String {
    match known {
        [] => "; create one with 'pcs director create'".to_owned(),
        known => format!("; the directors are: {}", known.join(", ")),
    }
}

/// An existing use of the address that a load balancer wants as its virtual address.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AddressConflict {
    #[error(
        "{ip} is the address of node '{node}', and the node would lose it when the director \
         moves; choose an address that no host has"
    )]
    Node { ip: IpAddr, node: String },
    #[error("{ip} is also the address of a real server; choose a virtual address that no host has")]
    RealServer { ip: IpAddr },
    #[error("director '{id}' already uses {address}; add the servers to that director")]
    Director { id: String, address: VirtualAddress },
}
