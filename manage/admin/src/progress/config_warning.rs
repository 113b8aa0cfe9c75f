//! Warnings about a valid configuration that may not work as intended on these hosts.

use std::fmt;
use std::net::IpAddr;

use cib::Element;
use model::Paths;
use pcs::agent::AgentName;
use pcs::nvset::{self, Pairs};

use crate::director::AddressConflict;
use crate::node_address;

/// The agents that manage an IP address.
const ADDRESS_AGENTS: [&str; 2] = ["IPaddr2", "IPaddr"];

/// A warning about a new part of the configuration.
#[derive(Clone, Debug)]
pub enum ConfigWarning {
    /// A resource manages a node's own address, so its stop cuts the node off from the cluster.
    NodeAddress {
        ip: IpAddr,
        node: String,
    },
    AddressConflict(AddressConflict),
    AmbiguousDevice(crate::fencing::AmbiguousDevice),
    Ignored(cib::ignored::IgnoredOption),
    /// A constraint, a standby or a maintenance mode names an arbitrator.
    Arbitrator {
        node: String,
        setting: String,
    },
    /// The cluster fences this node after the change, and would not do so without it.
    CausesFencing {
        node: String,
        /// The scheduler's reason.
        reason: Option<String>,
    },
    /// The resource is a systemd unit, and this host does not run systemd.
    NoSystemd {
        resource: String,
    },
}

impl ConfigWarning {
    /// Returns a warning if `parameters` give the IP address resource `id` the address of a node.
    pub fn node_address(
        paths: &Paths,
        cib: &Element,
        id: &str,
        parameters: &Pairs,
    ) -> Option<Self> {
        let ip = nvset::get(parameters, "ip")?.parse().ok()?;
        let agent = AgentName::of(pcs::resource::find(cib, id)?);
        if !ADDRESS_AGENTS.contains(&agent.kind.as_str()) {
            return None;
        }
        Some(Self::NodeAddress { ip, node: node_address::owner(paths, cib, ip)? })
    }

    /// Returns a warning if `agent` is a systemd unit and this host does not run systemd.
    pub fn no_systemd(id: &str, agent: &str) -> Option<Self> {
        let is_unit = agent.starts_with("systemd:");
        (is_unit && !client::agent_files::standards().iter().any(|standard| standard == "systemd"))
            .then(|| Self::NoSystemd { resource: id.to_owned() })
    }
}

impl fmt::Display for ConfigWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeAddress { ip, node } => write!(
                f,
                "{ip} is the address of node '{node}', and the node would lose it when the \
                 resource stops or moves; choose an address that no host has"
            ),
            Self::AddressConflict(conflict) => conflict.fmt(f),
            Self::AmbiguousDevice(device) => write!(f, "{device}; name its node in pcmk_host_list"),
            Self::Ignored(option) => option.fmt(f),
            Self::Arbitrator { node, setting } => write!(
                f,
                "{setting} has no effect on '{node}', which is an arbitrator and never runs resources"
            ),
            Self::CausesFencing { node, reason } => {
                write!(f, "this change makes the cluster fence {node}")?;
                reason.iter().try_for_each(|reason| write!(f, ": {reason}"))
            }
            Self::NoSystemd { resource } => write!(
                f,
                "systemd does not run on this node, so '{resource}' can only run on others; use an \
                 ocf: or lsb: agent"
            ),
        }
    }
}
