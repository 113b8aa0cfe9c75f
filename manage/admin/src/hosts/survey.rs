//! Inspects hosts before they join a cluster. No token is stored, and no cluster is changed.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs as _, UdpSocket};
use std::time::Duration;

use client::peers::{block_on, send_request};
use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination, KnownHost};
use pcs::cluster::protocol::{HostAddress, HostFacts, HostState, Request, SUPERUSER};
use serde::{Deserialize, Serialize};

use super::auth::AUTH_TIMEOUT;
use super::{AuthFailure, Fields, LOCAL_TIMEOUT, PcsdError, RemoteHost};

/// The facts about a host that has accepted the password of `hacluster`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostSurvey {
    /// The address at which the host responded.
    pub address: IpAddr,
    /// The host's own name. An older pcsd does not report it.
    pub host_name: Option<String>,
    /// The SHA-256 digest of its certificate, in hex.
    pub fingerprint: String,
    /// `true` if the host has a cluster configuration.
    pub is_member: bool,
    /// The addresses of its interfaces. An older pcsd does not report them.
    pub addresses: Vec<HostAddress>,
    pub has_nftables: Option<bool>,
}

impl HostSurvey {
    /// Logs in to the pcsd at `address`, and reads the facts about its host.
    pub fn take(address: IpAddr, password: &str) -> Result<Self, AuthFailure> {
        block_on(Self::request(address, password))
            .map_err(|error| AuthFailure::Request(PcsdError::Failed(error.to_string())))?
    }

    async fn request(address: IpAddr, password: &str) -> Result<Self, AuthFailure> {
        let dest_list = vec![Destination { addr: address.to_string(), port: DEFAULT_PORT }];
        let host = KnownHost { dest_list, token: String::new(), fingerprint: None };
        let mut peer = RemoteHost { name: address.to_string(), host };
        let fields = vec![("username", SUPERUSER.to_owned()), ("password", password.to_owned())];
        let login = send_request(&peer, Request::Auth, &fields, AUTH_TIMEOUT).await;
        let login = login.map_err(AuthFailure::Request)?;
        if login.body.trim().is_empty() {
            return Err(AuthFailure::WrongPassword);
        }
        login.body.trim().clone_into(&mut peer.host.token);
        peer.host.fingerprint = Some(login.fingerprint.clone());
        let state: HostState = read(&peer, Request::CheckHost, LOCAL_TIMEOUT).await?;
        // The original pcsd does not know this request.
        let facts: HostFacts =
            read(&peer, Request::HostFacts, LOCAL_TIMEOUT).await.unwrap_or_default();
        Ok(Self {
            address,
            host_name: facts.host_name,
            fingerprint: login.fingerprint,
            is_member: state.cluster_configuration_exists,
            addresses: facts.addresses,
            has_nftables: facts.has_nftables,
        })
    }

    /// Returns a node name that is not in `taken`. This is the host's own name if that is usable,
    /// and otherwise a name made from its address.
    pub fn node_name(&self, taken: &[String]) -> String {
        let is_usable = |name: &&String| {
            name.starts_with(|first: char| first.is_ascii_alphanumeric())
                && name.chars().all(|one| one.is_ascii_alphanumeric() || "-._".contains(one))
                && name.split('.').next() != Some("localhost")
                && !taken.iter().any(|other| other.eq_ignore_ascii_case(name))
        };
        let from_address = || format!("node-{}", self.address.to_string().replace(['.', ':'], "-"));
        self.host_name.as_ref().filter(is_usable).cloned().unwrap_or_else(from_address)
    }
}

async fn read<T: serde::de::DeserializeOwned>(
    peer: &RemoteHost,
    request: Request,
    timeout: Duration,
) -> Result<T, AuthFailure> {
    let response = send_request(peer, request, &Fields::new(), timeout).await;
    serde_json::from_str(&response.map_err(AuthFailure::Request)?.body).map_err(|error| {
        AuthFailure::Request(PcsdError::Failed(format!("its response cannot be read: {error}")))
    })
}

/// Resolves a name or an address to an address that other hosts can use. IPv4 is preferred.
pub fn resolve_host(host: &str) -> Option<IpAddr> {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let found = (host, DEFAULT_PORT).to_socket_addrs().ok()?.map(|socket| socket.ip());
    found.filter(is_routable).min_by_key(IpAddr::is_ipv6)
}

/// Returns `true` if an address can identify a host to other hosts.
fn is_routable(address: &IpAddr) -> bool {
    let is_link_local = match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    !(is_link_local || address.is_loopback() || address.is_unspecified() || address.is_multicast())
}

/// Returns the addresses of this host that other hosts can use.
pub fn local_addresses() -> Vec<HostAddress> {
    let ip = |storage: nix::sys::socket::SockaddrStorage| {
        let v4 = storage.as_sockaddr_in().map(|address| IpAddr::V4(address.ip()));
        v4.or_else(|| storage.as_sockaddr_in6().map(|address| IpAddr::V6(address.ip())))
    };
    let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
    interfaces
        .filter_map(|one| Some(HostAddress { ip: ip(one.address?)?, netmask: ip(one.netmask?)? }))
        .filter(|address| is_routable(&address.ip))
        .collect()
}

/// Returns the address from which this host reaches `peer`. No packet is sent.
pub fn source_address(peer: IpAddr) -> std::io::Result<IpAddr> {
    let any: IpAddr =
        if peer.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0))?;
    socket.connect((peer, DEFAULT_PORT))?;
    Ok(socket.local_addr()?.ip())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_without_a_usable_name_is_named_after_its_address() {
        let name = |own: Option<&str>| {
            let survey = HostSurvey {
                address: [192, 0, 2, 7].into(),
                host_name: own.map(str::to_owned),
                fingerprint: String::new(),
                is_member: false,
                addresses: Vec::new(),
                has_nftables: None,
            };
            survey.node_name(&["debian".to_owned()])
        };
        assert_eq!(name(Some("lb2.example.org")), "lb2.example.org");
        for own in [None, Some("Debian"), Some("localhost.localdomain"), Some("-x"), Some("a b")] {
            assert_eq!(name(own), "node-192-0-2-7", "{own:?}");
        }
    }

    #[test]
    fn only_addresses_that_other_hosts_can_use_are_accepted() {
        assert_eq!(resolve_host("[2001:db8::1]"), "2001:db8::1".parse().ok());
        for address in ["127.0.1.1", "::1", "0.0.0.0", "224.0.0.1", "fe80::1"] {
            assert_eq!(resolve_host(address), None, "{address}");
        }
    }
}
