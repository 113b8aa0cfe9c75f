//! Errors in the parameters of a load balancer resource.

use std::net::IpAddr;

/// An invalid parameter of a load balancer resource, or a combination of parameters that this
/// host's kernel does not support.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    /// A value is invalid. If the parameter is a list, `entry` is the invalid item as it was given.
    #[error("{parameter}: {reason}")]
    Invalid { parameter: &'static str, entry: Option<String>, reason: String },
    #[error("{parameter}={value} is not valid; use one of {}", choices.join(", "))]
    UnknownChoice { parameter: &'static str, value: String, choices: &'static [&'static str] },
    /// A setting requires IPVS, which cannot be used. `feature` is that setting, such as
    /// `forward=tun`.
    #[error("{feature} needs the kernel's balancer IPVS{obstacle}")]
    NeedsIpvs { parameter: &'static str, feature: String, obstacle: IpvsObstacle },
    /// The port of a real server or of the sorry server differs from the virtual port, although the
    /// forwarding method does not translate ports.
    #[error(
        "forward={forward} cannot change the port of packets to {server}; the server must have \
         port {port}, like the virtual address"
    )]
    PortMismatch { parameter: &'static str, forward: String, server: IpAddr, port: u16 },
}

/// The reason why a load balancer cannot use IPVS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IpvsObstacle {
    #[error("; remove backend=nftables")]
    NftablesRequested,
    #[error(", which does not support forward=fullnat; add forward=nat, dr or tun")]
    FullNat,
    #[error(
        ", which this kernel does not have. Without IPVS, use forward=nat, fullnat or dr, and the \
         scheduler rr, wrr, lc, wlc or sh"
    )]
    NotInKernel,
}

impl SettingsError {
    /// Returns the name of the parameter at fault, which is one of [`NAMES`](super::NAMES).
    pub fn parameter(&self) -> &'static str {
        let (Self::Invalid { parameter, .. }
        | Self::UnknownChoice { parameter, .. }
        | Self::NeedsIpvs { parameter, .. }
        | Self::PortMismatch { parameter, .. }) = self;
        parameter
    }

    /// Returns the item of the list `virtual` or `server` that is at fault, as it was given.
    pub fn entry(&self) -> Option<&str> {
        if let Self::Invalid { entry, .. } = self { entry.as_deref() } else { None }
    }

    pub(super) fn invalid(parameter: &'static str, reason: impl Into<String>) -> Self {
        Self::Invalid { parameter, entry: None, reason: reason.into() }
    }

    pub(super) fn invalid_entry(parameter: &'static str, entry: &str, reason: String) -> Self {
        Self::Invalid { parameter, entry: Some(entry.to_owned()), reason }
    }
}
