//! The tables of the kernel's own balancer (IPVS): what they are to contain, and the steps from what they contain.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use super::{Forward, Place, Pool, Protocol, Scheduler, Settings, Table, VirtualAddress};

/// By what the kernel knows a virtual server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ServiceKey {
    /// A protocol's number, an address and a port.
    Address(u16, SocketAddr),
    /// Packets of IPv4 or IPv6 with this mark.
    Mark {
        /// The mark.
        mark: u32,
        /// Whether they are of IPv4.
        is_ipv4: bool,
    },
}

impl ServiceKey {
    /// Tells whether its packets are of IPv4.
    pub fn is_ipv4(&self) -> bool {
        match self {
            Self::Address(_, address) => address.is_ipv4(),
            Self::Mark { is_ipv4, .. } => *is_ipv4,
        }
    }
}

/// How a virtual server hands out connections.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The scheduler's name.
    pub scheduler: String,
    /// [`Options::PERSISTENT`] and others.
    pub flags: u32,
    /// How long a client stays with its server.
    pub persistence_s: u32,
    /// Which clients count as one: a netmask of IPv4, or the length of a prefix of IPv6.
    pub netmask: u32,
}

impl Options {
    /// Clients stay with their servers.
    pub const PERSISTENT: u32 = 1;
    /// Each datagram is scheduled on its own.
    pub const ONE_PACKET: u32 = 4;
    /// Clients of a server with weight 0 go to others, with `sh` and `mh`.
    pub const FALLBACK: u32 = 8;
}

/// A real server of a virtual one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target {
    /// How packets reach it.
    pub forward: Forward,
    /// Its share.
    pub weight: u32,
    /// How many connections it may have; 0 = any number.
    pub max: u32,
}

/// A virtual server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    /// How it hands out connections.
    pub options: Options,
    /// To whom. Without a port a connection keeps its own.
    pub targets: BTreeMap<Place, Target>,
}

/// All virtual servers of a director.
pub type Services = BTreeMap<ServiceKey, Service>;

/// One change of the kernel's tables.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Step {
    AddService(ServiceKey, Options),
    ChangeService(ServiceKey, Options),
    RemoveService(ServiceKey),
    AddTarget(ServiceKey, Place, Target),
    ChangeTarget(ServiceKey, Place, Target),
    RemoveTarget(ServiceKey, Place),
}

/// Returns the number of a protocol.
pub fn protocol_number(protocol: Protocol) -> u8 {
    match protocol {
        Protocol::Tcp => 6,
        Protocol::Udp => 17,
        Protocol::Sctp => 132,
    }
}

impl Settings {
    /// Returns what the kernel's own balancer is to contain.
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

    fn targets(&self, pool: &Pool, is_ipv4: bool) -> BTreeMap<Place, Target> {
        // by destination all connections to one address belong to one server, whatever its weight is
        let needs_weight = self.scheduler == Scheduler::DestinationHash;
        let servers = pool.servers.iter().filter(|(place, weight)| {
            place.ip.is_ipv4() == is_ipv4 && (**weight > 0 || !needs_weight)
        });
        let max = |place: &Place| {
            let server = self.servers.iter().find(|server| {
                server.ip == place.ip && (server.port.is_none() || server.port == place.port)
            });
            server.and_then(|server| server.max).unwrap_or(0)
        };
        let target = |(place, weight): (&Place, &u32)| {
            let forward = self.forward_to(place.ip);
            (*place, Target { forward, weight: *weight, max: max(place) })
        };
        servers.map(target).collect()
    }
}

/// Returns the steps from one content of the tables to another. What is equal is not touched.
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
        // new servers come before the old ones go, so that somebody is always there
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

    fn place(last: u8) -> Place {
        Place { ip: [10, 0, 0, last].into(), port: Some(80) }
    }

    fn key() -> ServiceKey {
        ServiceKey::Address(6, "10.0.0.100:80".parse().unwrap())
    }

    fn direct(weight: u32) -> Target {
        Target { forward: Forward::Direct, weight, max: 0 }
    }

    #[test]
    fn a_change_touches_only_what_differs() {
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
    fn a_mark_and_its_clients_are_of_one_kind() {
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
    fn with_dh_a_drained_server_is_left_out() {
        let servers = |scheduler: &str| {
            let services = services(&[("scheduler", scheduler)], &[(1, 1), (2, 0)]);
            services[&key()].targets.len()
        };
        assert_eq!((servers("dh"), servers("wlc")), (1, 2));
    }
}
