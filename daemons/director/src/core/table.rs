//! Computes the active real servers and their weights for each virtual server.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use super::settings::same_family;
use super::{Health, Monitor, Scheduler, Settings, VirtualAddress};

/// The address of a real server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ServerAddress {
    pub ip: IpAddr,
    /// The server's port, or `None` to keep the connection's destination port.
    pub port: Option<u16>,
}

/// The real servers of one virtual server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pool {
    /// The weight of each server that may have connections. A server with weight 0 gets no new
    /// clients.
    pub servers: BTreeMap<ServerAddress, u32>,
    /// `true` if the total weight of the healthy servers reaches the load balancer's `quorum`
    /// parameter.
    pub has_quorum: bool,
    /// `true` if the first check of at least one server has not completed yet.
    pub has_unknown: bool,
}

/// The server pool of each virtual server of a director.
pub type Table = BTreeMap<VirtualAddress, Pool>;

impl Settings {
    /// Returns the server pools that result from the current health of the servers.
    pub fn table(&self, monitor: &Monitor) -> Table {
        self.virtuals.iter().map(|address| (*address, self.pool(address, monitor))).collect()
    }

    fn pool(&self, address: &VirtualAddress, monitor: &Monitor) -> Pool {
        let mut servers = BTreeMap::new();
        let mut live: u64 = 0;
        let mut presumed = Vec::new();
        let mut has_confirmed = false;
        let mut has_unknown = false;
        for server in self.servers.iter().filter(|server| same_family(address, server)) {
            let probe = self.probe(address, server);
            let health = monitor.health(&probe);
            let is_up = matches!(health, Health::Up | Health::Presumed);
            let weight = match monitor.weight(&probe) {
                _ if server.is_drained || !is_up => 0,
                wanted => wanted.unwrap_or(server.weight),
            };
            live += u64::from(weight);
            has_confirmed |= health == Health::Up && weight > 0;
            has_unknown |= health == Health::Unknown;
            if is_up || self.inhibit {
                let port = address.port().map(|port| server.port.unwrap_or(port));
                let place = ServerAddress { ip: server.ip, port };
                servers.insert(place, weight);
                presumed.extend((health == Health::Presumed).then_some(place));
            }
        }
        // Once a server has passed a check on this node, give weight 0 to servers that are only
        // presumed healthy from before a failover. They may have failed together with the node that
        // ran the load balancer.
        if has_confirmed && !self.is_sticky() {
            servers.extend(presumed.into_iter().map(|place| (place, 0)));
        }
        let has_quorum = live >= u64::from(self.quorum.max(1));
        if let Some(sorry) = self.sorry.filter(|_| !has_quorum) {
            for weight in servers.values_mut() {
                *weight = 0;
            }
            servers.insert(place(sorry), 1);
        }
        Pool { servers, has_quorum, has_unknown }
    }

    /// Returns `true` if each client sticks to one server, in which case even a brief change of
    /// weights has a lasting effect.
    fn is_sticky(&self) -> bool {
        self.persistence_s.is_some()
            || matches!(
                self.scheduler,
                Scheduler::SourceHash | Scheduler::DestinationHash | Scheduler::Maglev
            )
    }
}

fn place(address: SocketAddr) -> ServerAddress {
    ServerAddress { ip: address.ip(), port: Some(address.port()).filter(|port| *port > 0) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use model::Monotonic;

    use super::super::{Event, Probe};
    use super::*;

    /// Returns the last address octet and the weight of each server when the servers in `down` have
    /// failed.
    fn weights(options: &[(&str, &str)], down: &[u8]) -> Vec<(u8, u32)> {
        let all = [("virtual", "10.0.0.100:80"), ("server", "10.0.0.1 10.0.0.2,weight=3 10.0.0.3")];
        let pairs = all.iter().chain(options);
        let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::parse(&pairs).unwrap();
        let mut monitor = Monitor::new(settings.timing);
        let probes: BTreeSet<Probe> =
            settings.servers.iter().map(|s| settings.probe(&settings.virtuals[0], s)).collect();
        monitor.watch(Monotonic(0), settings.timing, probes.clone());
        let mut out = Vec::new();
        monitor.handle(Monotonic(0), Event::Tick, &mut out);
        for probe in probes {
            let is_down = down.iter().any(|last| probe.ip == IpAddr::from([10, 0, 0, *last]));
            let result = if is_down { Err("gone".to_owned()) } else { Ok(None) };
            monitor.handle(Monotonic(1), Event::Checked(probe, result), &mut out);
        }
        let table = settings.table(&monitor);
        let last = |place: &ServerAddress| match place.ip {
            IpAddr::V4(ip) => ip.octets()[3],
            IpAddr::V6(_) => 0,
        };
        table[&settings.virtuals[0]].servers.iter().map(|(p, w)| (last(p), *w)).collect()
    }

    #[test]
    fn a_server_that_is_down_is_removed_or_keeps_its_clients_only() {
        assert_eq!(weights(&[], &[2]), [(1, 1), (3, 1)]);
        assert_eq!(weights(&[("inhibit", "yes")], &[2]), [(1, 1), (2, 0), (3, 1)]);
    }

    #[test]
    fn inherited_servers_get_clients_until_one_has_answered() {
        let servers = "10.0.0.1,checkport=81 10.0.0.2 10.0.0.3";
        let pairs = [("virtual", "10.0.0.100:80"), ("server", servers)];
        let settings = Settings::parse(&pairs.map(|(n, v)| (n.into(), v.into())).into()).unwrap();
        let address = &settings.virtuals[0];
        let probes: Vec<Probe> =
            settings.servers.iter().map(|s| settings.probe(address, s)).collect();
        let mut monitor = Monitor::new(settings.timing);
        monitor.watch(Monotonic(0), settings.timing, probes.iter().cloned().collect());
        monitor.handle(Monotonic(0), Event::Tick, &mut Vec::new());
        for (probe, was_up) in probes.iter().zip([true, true, false]) {
            monitor.inherit(probe, was_up);
        }
        // The table must list the servers with the service port, never with the port of the health
        // check (`checkport`).
        let at = |last: u8| ServerAddress { ip: [10, 0, 0, last].into(), port: Some(80) };
        assert_eq!(settings.table(&monitor)[address].servers, [(at(1), 1), (at(2), 1)].into());
        monitor.handle(Monotonic(1), Event::Checked(probes[0].clone(), Ok(None)), &mut Vec::new());
        assert_eq!(settings.table(&monitor)[address].servers, [(at(1), 1), (at(2), 0)].into());
        let hashes = [Scheduler::SourceHash, Scheduler::DestinationHash, Scheduler::Maglev];
        let hashed = hashes.map(|scheduler| Settings { scheduler, ..settings.clone() });
        let persistent = Settings { persistence_s: Some(60), ..settings.clone() };
        for binding in hashed.iter().chain([&persistent]) {
            assert_eq!(binding.table(&monitor)[address].servers, [(at(1), 1), (at(2), 1)].into());
        }
        assert!(!settings.table(&monitor)[address].has_unknown);
        assert!(settings.table(&Monitor::new(settings.timing))[address].has_unknown);
    }

    #[test]
    fn a_drained_server_keeps_its_clients_and_gets_no_new_ones() {
        assert_eq!(weights(&[("drained", "10.0.0.1")], &[]), [(1, 0), (2, 3), (3, 1)]);
    }

    #[test]
    fn the_sorry_server_serves_when_the_weights_do_not_reach_the_quorum() {
        let sorry = ("sorry", "10.0.0.9:80");
        assert_eq!(weights(&[sorry], &[1, 2]), [(3, 1)]);
        assert_eq!(weights(&[sorry], &[1, 2, 3]), [(9, 1)]);
        assert_eq!(weights(&[sorry, ("quorum", "3")], &[2]), [(1, 0), (3, 0), (9, 1)]);
        assert_eq!(weights(&[sorry, ("quorum", "3")], &[1]), [(2, 3), (3, 1)]);
        // Without a fallback server (`sorry`), the remaining servers keep serving even if their
        // total weight is below `quorum`.
        assert_eq!(weights(&[("quorum", "3")], &[2]), [(1, 1), (3, 1)]);
    }
}
