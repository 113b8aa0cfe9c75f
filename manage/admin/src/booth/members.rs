//! The sites and arbitrators of an instance, and their addresses.

use std::net::IpAddr;
use std::sync::mpsc;
use std::time::{Duration, Instant};

use pcs::booth::Config;
use schemars::JsonSchema;
use serde::Serialize;

use super::Instance;
use crate::Session;
use crate::hosts::{local_addresses, resolve_host};

/// The time for the resolution of host names. A name server may be on a site that is lost.
const RESOLVE_TIMEOUT: Duration = Duration::from_millis(500);

/// The role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// A cluster, which can hold tickets.
    Site,
    /// A host that only votes.
    Arbitrator,
}

impl Role {
    /// Returns the option that declares a member in booth's configuration.
    pub fn name(self) -> &'static str {
        match self {
            Self::Site => "site",
            Self::Arbitrator => "arbitrator",
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Member {
    pub(super) role: Role,
    /// The address or host name, as the configuration has it.
    pub(super) name: String,
    /// The address, or `None` if the name cannot be resolved in time.
    pub(super) ip: Option<IpAddr>,
}

/// Returns the sites, then the arbitrators.
pub(super) fn members(config: &Config) -> Vec<Member> {
    let of = |role: Role| {
        let member =
            move |name: &str| Member { role, name: name.to_owned(), ip: name.parse().ok() };
        config.values(role.name()).map(member)
    };
    let mut all: Vec<Member> = of(Role::Site).chain(of(Role::Arbitrator)).collect();
    let (sender, resolved) = mpsc::channel();
    for (index, member) in all.iter().enumerate().filter(|(_, member)| member.ip.is_none()) {
        let (sender, name) = (sender.clone(), member.name.clone());
        std::thread::spawn(move || sender.send((index, resolve_host(&name))));
    }
    drop(sender);
    let deadline = Instant::now() + RESOLVE_TIMEOUT;
    while let Ok((index, ip)) =
        resolved.recv_timeout(deadline.saturating_duration_since(Instant::now()))
    {
        all[index].ip = ip;
    }
    all
}

/// Returns the member that has an address of this host.
pub(super) fn on_this_host(members: &[Member]) -> Option<&Member> {
    let addresses = local_addresses();
    members.iter().find(|member| addresses.iter().any(|own| Some(own.ip) == member.ip))
}

impl Session {
    /// Returns the member that this host's cluster runs, or else the one on this host.
    pub(super) fn local_member<'a>(
        &mut self,
        instance: &Instance,
        members: &'a [Member],
    ) -> Option<&'a Member> {
        // An arbitrator has no cluster, and so no configuration to read.
        let cib = self.configuration().ok();
        let address = cib.and_then(|cib| pcs::booth::address(&cib, &instance.resource_parameter()));
        let ip = address.and_then(|text| text.parse::<IpAddr>().ok());
        let site = members.iter().find(|member| ip.is_some() && member.ip == ip);
        site.or_else(|| on_this_host(members))
    }
}

/// Returns `true` if `address` is that of a site in `config`, or might be that of an unresolved one.
fn is_site(config: &Config, address: IpAddr) -> bool {
    let all = members(config);
    all.iter().any(|one| one.role == Role::Site && one.ip.is_none_or(|ip| ip == address))
}

impl Instance {
    /// Returns `false` if the configuration is readable and has no site with this address.
    pub fn may_have_site(&self, address: &str) -> bool {
        match (self.read(), address.parse()) {
            (Ok(config), Ok(address)) => is_site(&config, address),
            _ => true,
        }
    }

    /// Returns the role of the member that has an address of this host.
    pub fn role_of_this_host(&self) -> Result<Option<Role>, super::BoothError> {
        Ok(on_this_host(&members(&self.read()?)).map(|member| member.role))
    }
}
