//! Parses and validates the parameters of a director.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, SocketAddr};

use super::error::SettingsError;
use super::health::Timing;
use super::words::{host, milliseconds, socket_or_all_ports, split};
use super::{Check, Probe, Program, Status, page};

/// The parameter names of a director. They are also the options of `pcs director create`.
pub const NAMES: [&str; 26] = [
    "virtual",
    "server",
    "drained",
    "scheduler",
    "forward",
    "protocol",
    "persistence",
    "granularity",
    "ops",
    "sorry",
    "quorum",
    "quorum_up",
    "quorum_down",
    "inhibit",
    "check",
    "expect",
    "status",
    "digest",
    "dynamic",
    "virtualhost",
    "interval",
    "timeout",
    "retries",
    "delay",
    "return",
    "backend",
];

/// Defines an enum for a parameter's keywords, with `parse` and `Display`.
macro_rules! words {
    ($(#[$doc:meta])* $name:ident, $parameter:literal: $($(#[$about:meta])* $value:ident = $word:literal,)*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name { $($(#[$about])* $value,)* }

        impl $name {
            fn parse(text: &str) -> Result<Self, SettingsError> {
                match text {
                    $($word => Ok(Self::$value),)*
                    _ => Err(SettingsError::UnknownChoice {
                        parameter: $parameter,
                        value: text.to_owned(),
                        choices: &[$($word),*],
                    }),
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self { $(Self::$value => $word,)* })
            }
        }
    };
}

words! {
    /// The algorithm that selects a server for a new connection.
    Scheduler, "scheduler":
    /// Round robin.
    RoundRobin = "rr",
    /// Weighted round robin.
    Weighted = "wrr",
    /// Least connections.
    LeastConnections = "lc",
    /// Weighted least connections.
    WeightedLeastConnections = "wlc",
    /// Source address hashing.
    SourceHash = "sh",
    /// Destination address hashing.
    DestinationHash = "dh",
    /// Locality-based least connections.
    Locality = "lblc",
    /// Locality-based least connections with replication.
    LocalityReplicated = "lblcr",
    /// Shortest expected delay.
    ShortestDelay = "sed",
    /// Never queue.
    NeverQueue = "nq",
    /// Maglev hashing.
    Maglev = "mh",
}

words! {
    /// The method of forwarding packets to the real servers.
    Forward, "forward":
    /// Destination NAT. Responses must return through the director.
    Nat = "nat",
    /// Destination NAT, with the director's address as the source.
    FullNat = "fullnat",
    /// Direct routing: packets are forwarded unchanged on the same network.
    Direct = "dr",
    /// Packets are forwarded unchanged through an IP tunnel.
    Tunnel = "tun",
}

words! {
    /// The transport protocol.
    Protocol, "protocol":
    Tcp = "tcp",
    Udp = "udp",
    Sctp = "sctp",
}

words! {
    /// The configured choice of load balancer.
    Backend, "backend":
    /// IPVS if it is available and supports the settings, otherwise nftables.
    Auto = "auto",
    /// The kernel's IP Virtual Server.
    Ipvs = "ipvs",
    /// A set of nftables rules.
    Nftables = "nftables",
}

/// The address of a virtual server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VirtualAddress {
    /// An address with a port. Port 0 stands for all ports.
    Socket(SocketAddr),
    /// A firewall mark that selects the packets.
    Mark(u32),
}

impl VirtualAddress {
    /// Returns the port, or `None` if connections to any port are balanced.
    pub fn port(&self) -> Option<u16> {
        match self {
            Self::Socket(address) => Some(address.port()).filter(|port| *port > 0),
            Self::Mark(_) => None,
        }
    }

    /// Returns `true` for an IP address with port 0.
    pub(crate) fn has_all_ports(&self) -> bool {
        matches!(self, Self::Socket(address) if address.port() == 0)
    }
}

impl fmt::Display for VirtualAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Socket(address) => address.fmt(f),
            Self::Mark(mark) => write!(f, "fwmark:{mark}"),
        }
    }
}

/// A real server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server {
    pub ip: IpAddr,
    /// The server's port, or `None` to use the virtual server's port.
    pub port: Option<u16>,
    /// The server's relative share of the connections.
    pub weight: u32,
    /// The maximum number of connections.
    pub max: Option<u32>,
    /// A health check for this server that overrides the load balancer's common check.
    pub check: Option<Check>,
    /// The port to check, or `None` to use the server's port.
    pub check_port: Option<u16>,
    /// `true` if an administrator has drained the server, so that it gets no new connections.
    pub is_drained: bool,
}

impl Server {
    /// Returns the server's address, with the port if it has one.
    pub fn name(&self) -> String {
        match self.port {
            None => self.ip.to_string(),
            Some(port) => SocketAddr::new(self.ip, port).to_string(),
        }
    }
}

/// The complete configuration of a director (a load balancer resource).
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each has the name of a parameter; docs/balancer.md describes them")]
pub struct Settings {
    pub virtuals: Vec<VirtualAddress>,
    pub servers: Vec<Server>,
    pub scheduler: Scheduler,
    pub forward: Forward,
    pub protocol: Protocol,
    pub persistence_s: Option<u64>,
    pub granularity: Option<IpAddr>,
    pub one_packet: bool,
    pub sorry: Option<SocketAddr>,
    pub quorum: u32,
    pub quorum_up: Option<Program>,
    pub quorum_down: Option<Program>,
    pub inhibit: bool,
    pub check: Option<Check>,
    pub expect: Option<String>,
    pub status: Option<Status>,
    pub digest: Option<String>,
    pub is_dynamic: bool,
    pub virtual_host: Option<String>,
    pub timing: Timing,
    pub backend: Backend,
}

/// The maximum number of servers, which bounds a director's work and rule count.
const SERVERS_MAX: usize = 4096;

/// The maximum weight of a server. It bounds the sum of weights, which is the size of a kernel
/// table.
const WEIGHT_MAX: u32 = 65_535;

struct Parameters<'a>(&'a BTreeMap<String, String>);

impl<'a> Parameters<'a> {
    fn text(&self, name: &str) -> Option<&'a str> {
        self.0.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    fn list(&self, name: &str) -> Vec<String> {
        split(self.text(name).unwrap_or_default())
    }

    fn with<T>(
        &self,
        name: &'static str,
        read: impl FnOnce(&'a str) -> Result<T, String>,
    ) -> Result<Option<T>, SettingsError> {
        let value = self.text(name).map(read).transpose();
        value.map_err(|reason| SettingsError::invalid(name, reason))
    }

    fn is_true(&self, name: &'static str) -> Result<bool, SettingsError> {
        let read = |text: &str| {
            model::read_boolean(text).ok_or_else(|| format!("'{text}' is neither yes nor no"))
        };
        Ok(self.with(name, read)?.unwrap_or(false))
    }

    fn time(&self, name: &'static str, default: u64) -> Result<u64, SettingsError> {
        Ok(self.with(name, milliseconds)?.unwrap_or(default))
    }
}

/// Parses each entry of the list `parameter`.
fn entries<T>(
    parameter: &'static str,
    words: &[String],
    read: impl Fn(&str) -> Result<T, String>,
) -> Result<Vec<T>, SettingsError> {
    let read = |word: &String| {
        read(word).map_err(|reason| SettingsError::invalid_entry(parameter, word, reason))
    };
    words.iter().map(read).collect()
}

fn mixed_families(server: &str) -> String {
    format!("{server} and the virtual address mix IPv4 and IPv6; use the same family for both")
}

fn number<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("'{text}' is not a whole number in the allowed range"))
}

impl Settings {
    /// Parses the parameters of a director.
    ///
    /// # Errors
    /// Returns an error that names the invalid or missing parameter.
    pub fn parse(parameters: &BTreeMap<String, String>) -> Result<Self, SettingsError> {
        let from = Parameters(parameters);
        let (virtuals, servers) = (from.list("virtual"), from.list("server"));
        let drained = from.list("drained");
        let settings = Self {
            virtuals: entries("virtual", &virtuals, virtual_address)?,
            servers: entries("server", &servers, |word| server(word, &drained))?,
            scheduler: from
                .text("scheduler")
                .map(Scheduler::parse)
                .transpose()?
                .unwrap_or(Scheduler::WeightedLeastConnections),
            forward: from
                .text("forward")
                .map(Forward::parse)
                .transpose()?
                .unwrap_or(Forward::FullNat),
            protocol: from
                .text("protocol")
                .map(Protocol::parse)
                .transpose()?
                .unwrap_or(Protocol::Tcp),
            persistence_s: from
                .with("persistence", milliseconds)?
                .filter(|ms| *ms > 0)
                .map(|ms| ms.div_ceil(1000)),
            granularity: from.with("granularity", |text| {
                text.parse().map_err(|_| format!("'{text}' is not a netmask such as 255.255.255.0"))
            })?,
            one_packet: from.is_true("ops")?,
            sorry: from.with("sorry", socket_or_all_ports)?,
            quorum: from.with("quorum", number)?.unwrap_or(1),
            quorum_up: from.with("quorum_up", Program::parse)?,
            quorum_down: from.with("quorum_down", Program::parse)?,
            inhibit: from.is_true("inhibit")?,
            check: from.with("check", Check::parse)?,
            expect: from.with("expect", page::pattern)?,
            status: from.with("status", Status::parse)?,
            digest: from.with("digest", page::digest)?,
            is_dynamic: from.is_true("dynamic")?,
            virtual_host: from.with("virtualhost", page::virtual_host)?,
            timing: Timing {
                interval_ms: from.time("interval", 2000)?.max(10),
                timeout_ms: from.time("timeout", 2000)?.max(1),
                retries: from.with("retries", number)?.unwrap_or(1),
                delay_ms: from.time("delay", 500)?,
                return_ms: from.time("return", 0)?,
            },
            backend: from.text("backend").map(Backend::parse).transpose()?.unwrap_or(Backend::Auto),
        };
        settings.check_lists(&virtuals, &servers)?;
        settings.check_options()?;
        Ok(settings)
    }

    /// Validates the two lists. `virtuals` and `servers` are their entries as they were given.
    fn check_lists(&self, virtuals: &[String], servers: &[String]) -> Result<(), SettingsError> {
        if virtuals.is_empty() {
            let reason = "an address is required, such as 10.0.0.100:80";
            return Err(SettingsError::invalid("virtual", reason));
        }
        if servers.is_empty() {
            let reason = "at least one server is required, such as 10.0.0.11";
            return Err(SettingsError::invalid("server", reason));
        }
        if servers.len() > SERVERS_MAX {
            let reason = format!("at most {SERVERS_MAX} servers are allowed");
            return Err(SettingsError::invalid("server", reason));
        }
        let mut names = BTreeSet::new();
        for (server, entry) in self.servers.iter().zip(servers) {
            let name = server.name();
            let invalid = |reason| Err(SettingsError::invalid_entry("server", entry, reason));
            if !names.insert(name.clone()) {
                return invalid(format!("{name} is listed twice"));
            }
            for address in &self.virtuals {
                let Probe { check, port, .. } = self.probe(address, server);
                if check.needs_port() && port.is_none() {
                    return invalid(format!(
                        "the check {check} of {name} needs a port; write {name},port=80"
                    ));
                }
            }
            if !self.virtuals.iter().any(|address| same_family(address, server)) {
                return invalid(mixed_families(&name));
            }
        }
        for (address, entry) in self.virtuals.iter().zip(virtuals) {
            let invalid = |reason| Err(SettingsError::invalid_entry("virtual", entry, reason));
            if !self.servers.iter().any(|server| same_family(address, server)) {
                return invalid(format!("{address} has no server of its family (IPv4 or IPv6)"));
            }
            if address.has_all_ports() && self.persistence_s.is_none() {
                return invalid(format!(
                    "{address} covers all ports, so it requires persistence=SECONDS"
                ));
            }
        }
        Ok(())
    }

    /// Validates the options that depend on others.
    fn check_options(&self) -> Result<(), SettingsError> {
        if self.sorry.is_some_and(|sorry| sorry.port() == 0)
            && !self.virtuals.iter().all(VirtualAddress::has_all_ports)
        {
            let reason = "port 0 is only for virtual addresses with port 0";
            return Err(SettingsError::invalid("sorry", reason));
        }
        if self.one_packet && self.protocol != Protocol::Udp {
            return Err(SettingsError::invalid("ops", "ops=yes requires protocol=udp"));
        }
        if self.granularity.is_some() && self.persistence_s.is_none() {
            return Err(SettingsError::invalid(
                "granularity",
                "this option needs persistence=SECONDS",
            ));
        }
        let probes = self
            .virtuals
            .iter()
            .flat_map(|address| self.servers.iter().map(move |server| self.probe(address, server)));
        let checks: Vec<Check> = probes.map(|probe| probe.check).collect();
        if self.digest.is_some() && !checks.iter().any(|c| matches!(c, Check::Http(_))) {
            return Err(SettingsError::invalid(
                "digest",
                "this option needs check=http:/path or https:/path",
            ));
        }
        if self.is_dynamic && !checks.iter().any(|c| matches!(c, Check::Command(_))) {
            return Err(SettingsError::invalid("dynamic", "this option needs check=command:LINE"));
        }
        Ok(())
    }

    /// Rejects parameter values that are harmless at run time but have no useful effect.
    ///
    /// # Errors
    /// Returns an error that names the parameter.
    pub fn reject_ineffective(
        &self,
        parameters: &BTreeMap<String, String>,
    ) -> Result<(), SettingsError> {
        for name in ["interval", "timeout"] {
            if Parameters(parameters).time(name, 1)? == 0 {
                return Err(SettingsError::invalid(name, "the time must be longer than 0"));
            }
        }
        let Some(sorry) = self.sorry else { return Ok(()) };
        let is_of_kind = |address: &VirtualAddress| match address {
            VirtualAddress::Socket(address) => address.is_ipv4() == sorry.is_ipv4(),
            VirtualAddress::Mark(_) => true,
        };
        match self.virtuals.iter().any(is_of_kind) {
            true => Ok(()),
            false => Err(SettingsError::invalid("sorry", mixed_families(&sorry.to_string()))),
        }
    }

    /// Returns the health check of `server` when it serves the virtual address `address`.
    pub fn probe(&self, address: &VirtualAddress, server: &Server) -> Probe {
        let port = server.check_port.or(server.port).or(address.port());
        let check = server.check.clone().or_else(|| self.check.clone());
        let check = check.unwrap_or_else(|| Check::default_for(self.protocol, port));
        let is_http = matches!(check, Check::Http(_));
        let has_answer = is_http || matches!(check, Check::Smtp | Check::Command(_));
        Probe {
            ip: server.ip,
            port,
            host: self.virtual_host.clone().filter(|_| is_http),
            expect: self.expect.clone().filter(|_| has_answer),
            status: self.status.clone().filter(|_| is_http).unwrap_or(Status::Good),
            digest: self.digest.clone().filter(|_| is_http),
            is_dynamic: self.is_dynamic && matches!(check, Check::Command(_)),
            check,
        }
    }
}

/// Returns `true` if a server has the same address family as a virtual address. A firewall mark
/// matches both families.
pub(super) fn same_family(address: &VirtualAddress, server: &Server) -> bool {
    match address {
        VirtualAddress::Socket(address) => address.is_ipv4() == server.ip.is_ipv4(),
        VirtualAddress::Mark(_) => true,
    }
}

fn virtual_address(word: &str) -> Result<VirtualAddress, String> {
    match word.strip_prefix("fwmark:") {
        Some(mark) => match mark.parse() {
            Ok(mark) if mark > 0 => Ok(VirtualAddress::Mark(mark)),
            _ => Err(format!("the firewall mark in '{word}' must be a number above 0")),
        },
        None => Ok(VirtualAddress::Socket(socket_or_all_ports(word)?)),
    }
}

/// Parses `10.0.0.12,port=8080,weight=2,check=…`. The check must come last because it may contain
/// commas.
fn server(word: &str, drained: &[String]) -> Result<Server, String> {
    let (word, check) = match word.split_once(",check=") {
        Some((word, check)) => (word, Some(Check::parse(check)?)),
        None => (word, None),
    };
    let mut parts = word.split(',');
    let (ip, port) = host(parts.next().unwrap_or_default())?;
    let mut server =
        Server { ip, port, weight: 1, max: None, check, check_port: None, is_drained: false };
    for part in parts {
        let (name, value) = part.split_once('=').unwrap_or((part, ""));
        let wrong = |why: String| format!("{name} of {ip}: {why}");
        match name {
            "port" => server.port = Some(number(value).map_err(wrong)?),
            "weight" => server.weight = number(value).map_err(wrong)?,
            "max" => server.max = Some(number(value).map_err(wrong)?),
            "checkport" => server.check_port = Some(number(value).map_err(wrong)?),
            _ => {
                return Err(format!(
                    "unknown option '{part}' of server {ip}; separate servers with spaces. The \
                     options are port=N, weight=N, max=N, checkport=N and, at the end, check=…"
                ));
            }
        }
    }
    if [server.port, server.check_port].contains(&Some(0)) || server.weight > WEIGHT_MAX {
        return Err(format!(
            "the port of {ip} must be from 1 to 65535, and its weight from 0 to {WEIGHT_MAX}"
        ));
    }
    server.is_drained = drained.contains(&server.name());
    Ok(server)
}

#[cfg(test)]
mod tests;
