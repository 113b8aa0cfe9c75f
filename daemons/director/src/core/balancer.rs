//! Selects the kernel mechanism that a load balancer uses: IPVS or nftables.

use std::net::IpAddr;

use super::error::{IpvsObstacle, SettingsError};
use super::{Backend, Forward, Scheduler, Settings, VirtualAddress};

/// The kernel mechanism that forwards packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Balancer {
    /// The kernel's IP Virtual Server.
    Ipvs,
    /// A set of nftables rules.
    Nftables,
}

impl Settings {
    /// Selects IPVS or nftables for these settings, on a kernel with or without IPVS.
    ///
    /// # Errors
    /// Returns an error that suggests an alternative if no available mechanism supports the
    /// settings.
    pub fn balancer(&self, has_ipvs: bool) -> Result<Balancer, SettingsError> {
        if self.is_unchanged() {
            self.check_ports(|_| true)?;
        }
        let obstacle = if self.forward == Forward::FullNat {
            Some(IpvsObstacle::FullNat)
        } else {
            (!has_ipvs).then_some(IpvsObstacle::NotInKernel)
        };
        match (self.backend, self.ipvs_only_feature(), obstacle) {
            (Backend::Nftables, Some((parameter, feature)), _) => {
                let obstacle = IpvsObstacle::NftablesRequested;
                Err(SettingsError::NeedsIpvs { parameter, feature, obstacle })
            }
            (Backend::Nftables, None, _) | (Backend::Auto, None, Some(_)) => Ok(Balancer::Nftables),
            (Backend::Auto, None, None) => self.with_ipvs().or(Ok(Balancer::Nftables)),
            (Backend::Auto | Backend::Ipvs, _, None) => self.with_ipvs(),
            (Backend::Auto | Backend::Ipvs, feature, Some(obstacle)) => {
                let (parameter, feature) =
                    feature.unwrap_or_else(|| ("backend", "backend=ipvs".to_owned()));
                Err(SettingsError::NeedsIpvs { parameter, feature, obstacle })
            }
        }
    }

    /// Returns `true` if packets are forwarded without address translation.
    fn is_unchanged(&self) -> bool {
        matches!(self.forward, Forward::Direct | Forward::Tunnel)
    }

    /// Returns the parameter and a description of the first setting that nftables cannot implement.
    fn ipvs_only_feature(&self) -> Option<(&'static str, String)> {
        let is_known = matches!(
            self.scheduler,
            Scheduler::RoundRobin
                | Scheduler::Weighted
                | Scheduler::LeastConnections
                | Scheduler::WeightedLeastConnections
                | Scheduler::SourceHash
        );
        let mark = self.virtuals.iter().find(|a| matches!(a, VirtualAddress::Mark(_)));
        match mark {
            _ if self.forward == Forward::Tunnel => Some(("forward", "forward=tun".to_owned())),
            _ if !is_known => Some(("scheduler", format!("scheduler={}", self.scheduler))),
            _ if self.one_packet => Some(("ops", "ops=yes".to_owned())),
            _ if self.servers.iter().any(|s| s.max.is_some()) => {
                Some(("server", "max= of a server".to_owned()))
            }
            Some(mark) if self.forward == Forward::Direct => {
                Some(("forward", format!("forward=dr with {mark}")))
            }
            _ => None,
        }
    }

    /// Returns `Balancer::Ipvs`, or an error if IPVS does not support the settings.
    fn with_ipvs(&self) -> Result<Balancer, SettingsError> {
        if let Some(IpAddr::V6(mask)) = self.granularity
            && mask.to_bits().leading_ones() != mask.to_bits().count_ones()
        {
            return Err(SettingsError::invalid(
                "granularity",
                format!("{mask} is not a netmask such as ffff:ffff:ffff:ffff::"),
            ));
        }
        self.check_ports(|ip| self.forward_to(ip) != Forward::Nat)?;
        Ok(Balancer::Ipvs)
    }

    /// Returns an error if a server is reached without NAT but its port differs from the port of
    /// the virtual address.
    fn check_ports(&self, is_unchanged: impl Fn(IpAddr) -> bool) -> Result<(), SettingsError> {
        for address in self.virtuals.iter().filter(|address| !address.has_all_ports()) {
            let VirtualAddress::Socket(address) = address else { continue };
            let servers = self.servers.iter().map(|server| ("server", server.ip, server.port));
            let sorry = self.sorry.map(|sorry| ("sorry", sorry.ip(), Some(sorry.port())));
            let wrong = servers.chain(sorry).find(|(_, ip, port)| {
                ip.is_ipv4() == address.is_ipv4()
                    && port.is_some_and(|port| port != address.port())
                    && is_unchanged(*ip)
            });
            if let Some((parameter, ip, _)) = wrong {
                return Err(SettingsError::PortMismatch {
                    parameter,
                    forward: self.forward.to_string(),
                    server: ip,
                    port: address.port(),
                });
            }
        }
        Ok(())
    }

    /// Returns the IPVS forwarding method for a server. A server on a loopback address gets direct
    /// routing, because the kernel does not translate external traffic to a loopback address.
    pub(super) fn forward_to(&self, ip: IpAddr) -> Forward {
        if ip.is_loopback() { Forward::Direct } else { self.forward }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choice(options: &[(&str, &str)], has_ipvs: bool) -> Result<Balancer, String> {
        let all = [("virtual", "10.0.0.100:80"), ("server", "10.0.0.1")];
        let pairs = all.iter().chain(options);
        let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        Settings::parse(&pairs)
            .and_then(|settings| settings.balancer(has_ipvs))
            .map_err(|error| error.to_string())
    }

    #[test]
    fn an_address_for_all_ports_works_with_both_balancers() {
        let options = [
            ("virtual", "10.0.0.100:0"),
            ("server", "10.0.0.1,port=80"),
            ("persistence", "60"),
            ("forward", "dr"),
        ];
        assert_eq!(choice(&options, true), Ok(Balancer::Ipvs));
        assert_eq!(choice(&options, false), Ok(Balancer::Nftables));
    }

    #[test]
    fn the_balancer_is_chosen_from_the_options_and_ipvs_support() {
        let rules = ("backend", "nftables");
        for (options, has_ipvs, balancer) in [
            (&[][..], true, Balancer::Nftables),
            (&[("forward", "nat")], true, Balancer::Ipvs),
            (&[("forward", "nat")], false, Balancer::Nftables),
            (&[("forward", "nat"), rules], true, Balancer::Nftables),
            (&[("forward", "dr")], false, Balancer::Nftables),
            (&[("forward", "dr"), ("scheduler", "mh")], true, Balancer::Ipvs),
            (&[("forward", "nat"), ("sorry", "10.0.0.9:81")], true, Balancer::Ipvs),
            (&[("forward", "nat"), ("sorry", "127.0.0.1:81")], true, Balancer::Nftables),
        ] {
            assert_eq!(choice(options, has_ipvs), Ok(balancer), "{options:?} {has_ipvs}");
        }
    }

    #[test]
    fn an_option_that_the_balancer_lacks_is_refused_with_a_remedy() {
        let (direct, tunnel) = (("forward", "dr"), ("forward", "tun"));
        for (options, has_ipvs, text) in [
            (
                &[tunnel][..],
                false,
                "forward=tun needs the kernel's balancer IPVS, which this kernel",
            ),
            (&[tunnel, ("backend", "nftables")], true, "remove backend=nftables"),
            (
                &[direct, ("virtual", "fwmark:7"), ("check", "none")],
                false,
                "forward=dr with fwmark:7",
            ),
            (
                &[("scheduler", "sed")],
                true,
                "scheduler=sed needs the kernel's balancer IPVS, which does not support",
            ),
            (&[("backend", "ipvs")], true, "add forward=nat, dr or tun"),
            (&[("server", "10.0.0.1,port=81"), direct], true, "port of packets to 10.0.0.1"),
            (&[("sorry", "10.0.0.9:81"), direct], false, "must have port 80"),
            (
                &[("sorry", "127.0.0.1:81"), ("forward", "nat"), ("scheduler", "sed")],
                true,
                "packets to 127.0.0.1",
            ),
        ] {
            let why = choice(options, has_ipvs).unwrap_err();
            assert!(why.contains(text), "{options:?}: {why}");
        }
    }
}
