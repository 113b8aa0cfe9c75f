//! A common interface to the two kernel load balancers, IPVS and nftables.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use crate::core::{Balancer, Forward, Rates, ServerAddress, Settings, SettingsError, Table};
use crate::ipvs::{self, Ipvs};
use crate::nftables::{self, Nftables};

/// The IPVS or nftables state of one load balancer resource.
#[derive(Debug)]
pub(crate) struct Kernel {
    id: String,
    /// The backend, IPVS or nftables, that the current settings select.
    balancer: Balancer,
    active: ActiveBalancer,
}

/// The backend in use, with the state that was applied to it.
#[derive(Debug)]
enum ActiveBalancer {
    Ipvs(Ipvs),
    Nftables(Nftables),
}

impl ActiveBalancer {
    fn new(balancer: Balancer, id: &str) -> Self {
        match balancer {
            Balancer::Ipvs => Self::Ipvs(Ipvs::new(id)),
            Balancer::Nftables => Self::Nftables(Nftables::new(id)),
        }
    }

    fn balancer(&self) -> Balancer {
        match self {
            Self::Ipvs(_) => Balancer::Ipvs,
            Self::Nftables(_) => Balancer::Nftables,
        }
    }

    async fn apply(&mut self, settings: &Settings, table: &Table) -> Result<(), String> {
        match self {
            Self::Ipvs(tables) => tables.apply(settings, table),
            Self::Nftables(rules) => rules.apply(settings, table).await,
        }
    }
}

/// Returns the backend, IPVS or nftables, to use for these settings on this host.
pub(crate) fn balancer(settings: &Settings) -> Result<Balancer, SettingsError> {
    settings.balancer(ipvs::is_available())
}

impl Kernel {
    /// Selects IPVS or nftables and enables IP forwarding if needed. Does not install any rules
    /// yet.
    pub(crate) fn new(id: &str, settings: &Settings) -> Result<Self, String> {
        let balancer = balancer(settings).map_err(|error| error.to_string())?;
        enable_forwarding(settings, balancer)?;
        Ok(Self { id: id.to_owned(), balancer, active: ActiveBalancer::new(balancer, id) })
    }

    /// Selects IPVS or nftables for new settings. The settings take effect with the next
    /// [`Kernel::apply`].
    pub(crate) fn change(&mut self, settings: &Settings) -> Result<(), String> {
        self.balancer = balancer(settings).map_err(|error| error.to_string())?;
        enable_forwarding(settings, self.balancer)
    }

    /// Updates the kernel to match the servers and weights in `table`, switching between IPVS and
    /// nftables if necessary.
    pub(crate) async fn apply(&mut self, settings: &Settings, table: &Table) -> Result<(), String> {
        if self.active.balancer() == self.balancer {
            return self.active.apply(settings, table).await;
        }
        let mut next = ActiveBalancer::new(self.balancer, &self.id);
        next.apply(settings, table).await?;
        match std::mem::replace(&mut self.active, next) {
            ActiveBalancer::Ipvs(_) => ipvs::remove(&self.id),
            ActiveBalancer::Nftables(_) => nftables::remove(&self.id).await,
        }
    }

    /// Returns `true` if the applied state is still in the kernel. Otherwise forgets that state, so
    /// that the next [`Kernel::apply`] recreates it.
    pub(crate) async fn verify(&mut self) -> bool {
        let verify = match &self.active {
            ActiveBalancer::Ipvs(tables) => tables.is_intact(),
            ActiveBalancer::Nftables(rules) => rules.is_intact().await,
        };
        if !verify {
            self.active = ActiveBalancer::new(self.balancer, &self.id);
        }
        verify
    }

    /// Returns a description of a firewall chain that drops the connections that this director
    /// forwards, if there is one.
    pub(crate) async fn blocking_chain(&self, settings: &Settings) -> Option<String> {
        if self.balancer == Balancer::Ipvs || settings.forward == Forward::Direct {
            return None;
        }
        nftables::blocking_chain(settings).await
    }

    /// Returns `true` if least-connection scheduling must be emulated by adjusting weights, because
    /// the nftables backend ignores connection counts.
    pub(crate) fn needs_shares(&self) -> bool {
        self.balancer == Balancer::Nftables
    }

    /// Returns `true` if the kernel can count connections. With direct routing, responses bypass
    /// the director, and only IPVS can count connections without seeing the responses.
    pub(crate) fn has_counts(&self, settings: &Settings) -> bool {
        self.balancer == Balancer::Ipvs || settings.forward != Forward::Direct
    }

    /// Counts the open connections of each server.
    pub(crate) fn count(&self, settings: &Settings) -> io::Result<BTreeMap<ServerAddress, u64>> {
        match self.active {
            ActiveBalancer::Ipvs(_) => {
                let loads = ipvs::loads(settings)?.into_iter();
                Ok(loads.map(|(place, load)| (place, load.connections)).collect())
            }
            ActiveBalancer::Nftables(_) => nftables::count(settings),
        }
    }

    /// Returns the traffic rates of each server, or `None` unless IPVS is in use.
    pub(crate) fn rates(&self, settings: &Settings) -> Option<BTreeMap<ServerAddress, Rates>> {
        let ActiveBalancer::Ipvs(_) = self.active else { return None };
        let loads = ipvs::loads(settings).ok()?.into_iter();
        Some(loads.map(|(place, load)| (place, load.rates)).collect())
    }

    /// Terminates the connections to removed servers.
    pub(crate) fn close_connections(
        &self,
        settings: &Settings,
        gone: &[ServerAddress],
    ) -> io::Result<()> {
        match self.active {
            // IPVS ends the connections to a removed server by itself; see
            // `ipvs::EXPIRE_NODEST_CONN`.
            ActiveBalancer::Ipvs(_) => Ok(()),
            ActiveBalancer::Nftables(_) => nftables::close_connections(settings, gone),
        }
    }
}

/// Removes all kernel state of a director.
pub(crate) async fn remove(id: &str) -> Result<(), String> {
    ipvs::remove(id)?;
    nftables::remove(id).await
}

/// Enables IP forwarding if the settings require it.
fn enable_forwarding(settings: &Settings, balancer: Balancer) -> Result<(), String> {
    if balancer == Balancer::Ipvs && settings.forward != Forward::Nat {
        return Ok(());
    }
    let is_ipv4 = settings.servers.iter().any(|server| server.ip.is_ipv4());
    let is_ipv6 = settings.servers.iter().any(|server| server.ip.is_ipv6());
    let ipv4 = Path::new("/proc/sys/net/ipv4/ip_forward");
    if is_ipv4 && !is_on(ipv4) {
        set(ipv4, "1")?;
    }
    let interfaces = Path::new("/proc/sys/net/ipv6/conf");
    let ipv6 = interfaces.join("all/forwarding");
    if is_ipv6 && !is_on(&ipv6) {
        // Set `accept_ra` to 2 on interfaces that accept router advertisements. Otherwise, enabling
        // forwarding makes the kernel drop the routes learned from them.
        for interface in fs::read_dir(interfaces).into_iter().flatten().flatten() {
            let accepts = interface.path().join("accept_ra");
            if is_on(&accepts) && !is_on(&interface.path().join("forwarding")) {
                set(&accepts, "2")?;
            }
        }
        set(&ipv6, "1")?;
    }
    Ok(())
}

fn is_on(setting: &Path) -> bool {
    fs::read_to_string(setting).is_ok_and(|text| text.trim() != "0")
}

fn set(setting: &Path, value: &str) -> Result<(), String> {
    let failed = |error| format!("cannot write {value} to {}: {error}", setting.display());
    fs::write(setting, value).map_err(failed)
}
