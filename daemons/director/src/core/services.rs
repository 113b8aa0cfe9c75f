//! Computes the desired IPVS tables, and the steps that turn the current tables into them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use super::{Forward, Pool, Protocol, Scheduler, ServerAddress, Settings, Table, VirtualAddress};

/// The key by which IPVS identifies a virtual server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ServiceKey {
    /// An IP protocol number and a socket address.
    Address(u16, SocketAddr),
    /// A firewall mark for one address family.
    Mark {
        mark: u32,
        /// `true` for IPv4, `false` for IPv6.
        is_ipv4: bool,
    },
}

impl ServiceKey {
    /// Returns `true` if the virtual server uses IPv4.
    pub fn is_ipv4(&self) -> bool {
        match self {
            Self::Address(_, address) => address.is_ipv4(),
            Self::Mark { is_ipv4, .. } => *is_ipv4,
        }
    }
}

/// The scheduling options of an IPVS virtual server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The name of the IPVS scheduling algorithm, such as `wlc`.
    pub scheduler: String,
    /// A bit set of flags such as [`Options::PERSISTENT`].
    pub flags: u32,
    /// The time for which a client stays with the same server, in seconds.
    pub persistence_s: u32,
    /// The persistence granularity: an IPv4 netmask or an IPv6 prefix length.
    pub netmask: u32,
}

impl Options {
    /// The flag that keeps each client on the same server.
    pub const PERSISTENT: u32 = 1;
    /// The flag that schedules each datagram separately.
    pub const ONE_PACKET: u32 = 4;
    /// The flag that makes the `sh` and `mh` schedulers skip servers with weight 0.
    pub const FALLBACK: u32 = 8;
}

/// A real server of an IPVS virtual server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target {
    /// The forwarding method.
    pub forward: Forward,
    pub weight: u32,
    /// The maximum number of connections, or 0 for no limit.
    pub max: u32,
}

/// An IPVS virtual server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    pub options: Options,
    /// The real servers. If a server has no port, connections keep their destination port.
    pub targets: BTreeMap<ServerAddress, Target>,
}

/// All IPVS virtual servers of one load balancer resource.
pub type Services = BTreeMap<ServiceKey, Service>;

/// One change to the IPVS tables.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Step {
    AddService(ServiceKey, Options),
    ChangeService(ServiceKey, Options),
    RemoveService(ServiceKey),
    AddTarget(ServiceKey, ServerAddress, Target),
    ChangeTarget(ServiceKey, ServerAddress, Target),
    RemoveTarget(ServiceKey, ServerAddress),
}

/// Returns the IP protocol number.
pub fn protocol_number(protocol: Protocol) -> u8 {
    match protocol {
        Protocol::Tcp => 6,
        Protocol::Udp => 17,
        Protocol::Sctp => 132,
    }
}

impl Settings {
    /// Converts `table`, the real servers and weights of each virtual address, to the IPVS services
    /// that should exist.
    pub fn services(&self, table: &Table) -> Services {
        let mut services = Services::new();
        for (address, pool) in table {
            let keys = match *address {
                VirtualAddress::Socket(address) => {
                    vec![ServiceKey::Address(protocol_number(self.protocol).into(), address)]
                }
                VirtualAddress::Mark(mark) => {
                    let kinds: BTreeSet<bool> =
                        self.servers.iter().map(|server| server.ip.is_ipv4()).collect();
                    kinds.into_iter().map(|is_ipv4| ServiceKey::Mark { mark, is_ipv4 }).collect()
                }
            };
            for key in keys {
                let is_ipv4 = key.is_ipv4();
                let service = Service {
                    options: self.options(is_ipv4),
                    targets: self.targets(pool, is_ipv4),
                };
                services.insert(key, service);
            }
        }
        services
    }

    fn options(&self, is_ipv4: bool) -> Options {
        let mut flags = 0;
        if self.persistence_s.is_some() {
            flags |= Options::PERSISTENT;
        }
        if self.one_packet {
            flags |= Options::ONE_PACKET;
        }
        if matches!(self.scheduler, Scheduler::SourceHash | Scheduler::Maglev) {
            flags |= Options::FALLBACK;
        }
        let netmask = match self.granularity {
            Some(IpAddr::V4(mask)) if is_ipv4 => mask.to_bits(),
            Some(IpAddr::V6(mask)) if !is_ipv4 => mask.to_bits().leading_ones(),
            _ if is_ipv4 => u32::MAX,
            _ => 128,
        };
        let persistence_s = self.persistence_s.unwrap_or(0);
        Options {
            scheduler: self.scheduler.to_string(),
            flags,
            persistence_s: u32::try_from(persistence_s).unwrap_or(u32::MAX),
            netmask,
        }
    }

    fn targets(&self, pool: &Pool, is_ipv4: bool) -> BTreeMap<ServerAddress, Target> {
        // Destination hashing maps each address to one server regardless of weight, so servers with
        // weight 0 must be left out.
        let needs_weight = self.scheduler == Scheduler::DestinationHash;
        let servers = pool.servers.iter().filter(|(place, weight)| {
            place.ip.is_ipv4() == is_ipv4 && (**weight > 0 || !needs_weight)
        });
        let max = |place: &ServerAddress| {
            let server = self.servers.iter().find(|server| {
                server.ip == place.ip && server.port.zip(place.port).is_none_or(|(a, b)| a == b)
            });
            server.and_then(|server| server.max).unwrap_or(0)
        };
        let target = |(place, weight): (&ServerAddress, &u32)| {
            let forward = self.forward_to(place.ip);
            (*place, Target { forward, weight: *weight, max: max(place) })
        };
        servers.map(target).collect()
    }
}

/// Returns the steps that turn the current IPVS services into `wanted`. Unchanged entries produce
/// no step.
pub fn steps(now: &Services, wanted: &Services) -> Vec<Step> {
    let mut steps = Vec::new();
    let nothing = BTreeMap::new();
    for (key, service) in wanted {
        let former = now.get(key);
        match former {
            None => steps.push(Step::AddService(*key, service.options.clone())),
            Some(former) if former.options != service.options => {
                steps.push(Step::ChangeService(*key, service.options.clone()));
            }
            Some(_) => {}
        }
        let former = former.map_or(&nothing, |service| &service.targets);
        // New servers are added before old ones are removed, so that the service always has a
        // server.
        for (place, target) in &service.targets {
            match former.get(place) {
                None => steps.push(Step::AddTarget(*key, *place, *target)),
                Some(known) if known != target => {
                    steps.push(Step::ChangeTarget(*key, *place, *target));
                }
                Some(_) => {}
            }
        }
        let gone = former.keys().filter(|place| !service.targets.contains_key(*place));
        steps.extend(gone.map(|place| Step::RemoveTarget(*key, *place)));
    }
    let gone = now.keys().filter(|key| !wanted.contains_key(*key));
    steps.extend(gone.map(|key| Step::RemoveService(*key)));
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    fn services(options: &[(&str, &str)], weights: &[(u8, u32)]) -> Services {
        let all =
            [("virtual", "10.0.0.100:80"), ("server", "10.0.0.1 10.0.0.2"), ("forward", "dr")];
        let pairs = all.iter().chain(options);
        let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::parse(&pairs).unwrap();
        let servers = weights.iter().map(|(last, weight)| (place(*last), *weight)).collect();
        settings.services(
            &[(settings.virtuals[0], Pool { servers, has_quorum: true, has_unknown: false })]
                .into(),
        )
    }

    fn place(last: u8) -> ServerAddress {
        ServerAddress { ip: [10, 0, 0, last].into(), port: Some(80) }
    }

    fn key() -> ServiceKey {
        ServiceKey::Address(6, "10.0.0.100:80".parse().unwrap())
    }

    fn direct(weight: u32) -> Target {
        Target { forward: Forward::Direct, weight, max: 0 }
    }

    #[test]
    fn a_change_updates_only_services_and_servers_that_differ() {
        let both = services(&[], &[(1, 1), (2, 1)]);
        assert_eq!(steps(&both, &both), []);
        let drained = services(&[], &[(1, 1), (2, 0)]);
        assert_eq!(steps(&both, &drained), [Step::ChangeTarget(key(), place(2), direct(0))]);
        let replaced = services(&[], &[(1, 1), (3, 1)]);
        assert_eq!(
            steps(&both, &replaced),
            [Step::AddTarget(key(), place(3), direct(1)), Step::RemoveTarget(key(), place(2))]
        );
        let hashed = services(&[("scheduler", "mh")], &[(1, 1), (2, 1)]);
        let options = hashed[&key()].options.clone();
        assert_eq!(options.flags, Options::FALLBACK);
        assert_eq!(steps(&both, &hashed), [Step::ChangeService(key(), options)]);
        assert_eq!(steps(&both, &Services::new()), [Step::RemoveService(key())]);
    }

    #[test]
    fn a_fwmark_service_is_created_per_address_family() {
        let marked = services(
            &[
                ("virtual", "fwmark:7"),
                ("server", "10.0.0.1,port=80 fd00::1,port=80"),
                ("persistence", "5min"),
                ("granularity", "255.255.255.0"),
            ],
            &[(1, 1)],
        );
        let found: Vec<(bool, u32, usize)> = marked
            .iter()
            .map(|(key, service)| (key.is_ipv4(), service.options.netmask, service.targets.len()))
            .collect();
        assert_eq!(found, [(false, 128, 0), (true, 0xffff_ff00, 1)]);
        assert!(marked.values().all(|service| service.options.persistence_s == 300));
    }

    #[test]
    fn a_server_keeps_its_limit_where_all_ports_are_balanced() {
        let options = [
            ("virtual", "10.0.0.100:0"),
            ("server", "10.0.0.1:80,max=5"),
            ("persistence", "60"),
            ("forward", "nat"),
        ];
        let pairs = options.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::parse(&pairs).unwrap();
        let place = ServerAddress { port: None, ..place(1) };
        let pool = Pool { servers: [(place, 1)].into(), has_quorum: true, has_unknown: false };
        assert_eq!(settings.targets(&pool, true)[&place].max, 5);
    }

    #[test]
    fn with_dh_a_drained_server_is_left_out() {
        let servers = |scheduler: &str| {
            let services = services(&[("scheduler", scheduler)], &[(1, 1), (2, 0)]);
            services[&key()].targets.len()
        };
        assert_eq!((servers("dh"), servers("wlc")), (1, 2));
    }
}
