//! Errors in the parameters of a load balancer resource.

use std::net::IpAddr;

/// An invalid parameter of a load balancer resource, or a combination of parameters that this
/// host's kernel does not support.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    #[error("{parameter}: {reason}")]
    Invalid { parameter: &'static str, reason: String },
    #[error("{parameter}={value}: there are {}", choices.join(", "))]
    UnknownChoice { parameter: &'static str, value: String, choices: &'static [&'static str] },
    /// A setting requires IPVS, which cannot be used. `feature` is that setting, such as
    /// `forward=tun`.
    #[error("{feature} needs the kernel's balancer IPVS{obstacle}")]
    NeedsIpvs { feature: String, obstacle: IpvsObstacle },
    /// A real server's port differs from the virtual port, although the forwarding method does not
    /// translate ports.
    #[error(
        "forward={forward} leaves packets to {server} as they are: it must have port {port}, like the virtual address"
    )]
    PortMismatch { forward: String, server: IpAddr, port: u16 },
}

/// The reason why a load balancer cannot use IPVS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IpvsObstacle {
    #[error(": leave out backend=nftables")]
    NftablesRequested,
    #[error(", which has no forward=fullnat: add forward=nat, dr or tun")]
    FullNat,
    #[error(
        ", which this kernel does not have. Without it there are forward=nat, fullnat and dr with the \
         schedulers rr, wrr, lc, wlc and sh"
    )]
    NotInKernel,
}

impl SettingsError {
    pub(super) fn invalid(parameter: &'static str, reason: impl Into<String>) -> Self {
        Self::Invalid { parameter, reason: reason.into() }
    }
}
