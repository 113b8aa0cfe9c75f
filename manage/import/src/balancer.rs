//! Converts imported virtual servers and their real servers to load balancer resources (directors).

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, Ipv6Addr};

use action::{DirectorCreate, GroupAdd};

use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::is_ip;
use crate::step::{CONNECTIONS_AGENT, NewResource, options, quote};

/// The health check of a real server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Check {
    /// The value for the load balancer's `check=` option, such as `tcp` or `http:/path`.
    pub(crate) what: String,
    /// The port to check, if it differs from the server's port.
    pub(crate) port: Option<String>,
    /// The load balancer options that this check requires.
    pub(crate) options: Vec<(&'static str, String)>,
}

impl Check {
    pub(crate) fn new(what: impl Into<String>) -> Self {
        Self { what: what.into(), ..Self::default() }
    }
}

/// Returns the `check=` value for one HTTP page. Spaces and quotes are percent-encoded, because
/// options can follow the path.
pub(crate) fn page(scheme: &str, path: &str) -> String {
    let slash = if path.starts_with('/') { "" } else { "/" };
    let path = path.replace(' ', "%20").replace('"', "%22").replace('\'', "%27");
    format!("{scheme}:{slash}{path}")
}

/// A real server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Server {
    pub(crate) ip: String,
    pub(crate) port: Option<String>,
    pub(crate) weight: Option<String>,
    pub(crate) max: Option<String>,
    pub(crate) check: Check,
}

/// The order in which options appear in the generated `pcs director create` command.
const ORDER: [&str; 21] = [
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
];

const SCHEDULERS: [&str; 11] =
    ["rr", "wrr", "lc", "wlc", "sh", "dh", "lblc", "lblcr", "sed", "nq", "mh"];

/// The options that constrain a check's response, each with the kinds of check that it applies to.
const RESPONSE_OPTIONS: [(&str, &[&str]); 4] = [
    ("virtualhost", &["http", "https"]),
    ("status", &["http", "https"]),
    ("digest", &["http", "https"]),
    ("expect", &["http", "https", "smtp", "command"]),
];

/// The default port of each kind of check.
const PORTS: [(&str, &str); 4] = [("http", "80"), ("https", "443"), ("smtp", "25"), ("dns", "53")];

/// A virtual server with its real servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct VirtualServer {
    pub(crate) place: SourceLocation,
    /// The preferred id of the resource.
    pub(crate) name: String,
    /// `IP:PORT`, or `fwmark:N`.
    pub(crate) address: String,
    pub(crate) options: Vec<(&'static str, String)>,
    pub(crate) servers: Vec<Server>,
}

/// Adds a resource that copies IPVS connections between the load balancing nodes. Does nothing if
/// it was already added, because the imported files of several nodes can request it.
pub(crate) fn copy_connections(interface: Option<&str>, id: Option<&str>, plan: &mut Plan) {
    if plan.steps.iter().any(|planned| planned.step.agent() == Some(CONNECTIONS_AGENT)) {
        return;
    }
    let name = plan.id("connections");
    let interface = interface.filter(|name| !name.is_empty()).unwrap_or("eth0");
    let resource = NewResource::new(name, CONNECTIONS_AGENT).parameter("interface", interface);
    let id = id.filter(|id| !matches!(*id, "" | "0" | "1"));
    plan.push(resource.parameters(id.map(|id| ("id", id))).in_clone());
}

impl VirtualServer {
    pub(crate) fn set(&mut self, name: &'static str, value: impl Into<String>) {
        self.options.retain(|(known, _)| *known != name);
        self.options.push((name, value.into()));
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(known, _)| *known == name).map(|(_, value)| value.as_str())
    }

    /// Returns the IP address without the port, or `None` for a firewall mark.
    pub(crate) fn ip(&self) -> Option<&str> {
        let (ip, _) = self.address.rsplit_once(':').filter(|(ip, _)| *ip != "fwmark")?;
        Some(ip.trim_matches(['[', ']']))
    }

    /// Adds the import steps that create a load balancer resource for this virtual server. Returns
    /// `false` if the virtual server was skipped as incomplete or invalid.
    ///
    /// The resource joins the group of its address, or `group` if it uses a firewall mark.
    pub(crate) fn create(&self, group: Option<&str>, plan: &mut Plan) -> bool {
        plan.at(&self.place);
        if self.servers.is_empty() {
            let text = format!("{} is not imported, because it has no real server", self.address);
            plan.manual_step(&self.place, text);
            return false;
        }
        if self.ip().is_some_and(|ip| !is_ip(ip)) {
            let text = format!(
                "'{}' does not begin with an IP address; replace the host name with its address",
                self.address
            );
            plan.not_understood(&self.place, text);
            return false;
        }
        let mut whole = self.clone();
        let common = whole.common_check(plan);
        whole.adapt_options(plan);
        whole.options.sort_by_key(|(name, _)| ORDER.iter().position(|known| known == name));
        let id = plan.id(&self.name);
        let servers = whole.servers.iter().map(|server| server.text(common.is_none())).collect();
        let options =
            options(common.map(|check| ("check", check)).into_iter().chain(whole.options));
        let addresses = vec![self.address.clone()];
        plan.push(DirectorCreate { director: id.clone(), addresses, servers, options });
        if let Some(group) = group.filter(|_| self.ip().is_none()) {
            plan.push(GroupAdd {
                group: group.to_owned(),
                resources: vec![id],
                ..Default::default()
            });
        }
        true
    }

    /// Merges the check options of all real servers into this virtual server's options. Returns the
    /// check if all servers use the same one.
    fn common_check(&mut self, plan: &mut Plan) -> Option<String> {
        let is_mark = self.ip().is_none();
        let virtual_port = self.address.rsplit(':').next().unwrap_or_default();
        for server in &mut self.servers {
            if is_mark {
                // Use the check's port as the server's port. With a firewall mark, packets keep
                // their destination port, so the server's port is only used for the check.
                server.port = server.check.port.take().or(server.port.take());
                let kind = server.check.what.split(':').next().unwrap_or_default();
                if server.port.is_none() {
                    let usual = PORTS.iter().find(|(known, _)| *known == kind);
                    server.port = usual.map(|(_, port)| (*port).to_owned());
                }
                if server.port.is_none() && ["tcp", "udp"].contains(&kind) {
                    let text = format!(
                        "{} is checked with ping, because a firewall mark has no port. To check a \
                         port, add it to the server, as in {}:80",
                        server.ip, server.ip
                    );
                    plan.differs(&self.place, text);
                    server.check.what = "ping".to_owned();
                }
            } else {
                let own = server.port.as_deref().unwrap_or(virtual_port);
                server.check.port.take_if(|port| port.as_str() == own);
            }
        }
        self.merge_response_options(plan);
        let first = self.servers.first().map(|server| server.check.clone()).unwrap_or_default();
        if self.servers.iter().any(|server| server.check.options != first.options) {
            let text = "the servers have different check times; those of the first server are used \
                for all";
            plan.differs(&self.place, text);
        }
        let all: Vec<_> = self.servers.iter().flat_map(|s| s.check.options.clone()).collect();
        for (name, value) in all {
            // Take each option from the first server's check, or from another server's if it is not
            // set yet.
            if self.get(name).is_none() || first.options.contains(&(name, value.clone())) {
                self.set(name, value);
            }
        }
        let is_one = self.servers.iter().all(|server| server.check.what == first.what);
        is_one.then_some(first.what)
    }

    /// Moves each requirement on a check's response, such as `status`, to the virtual server's
    /// options if all servers share it. If it differs between servers, each HTTP check keeps its
    /// own.
    fn merge_response_options(&mut self, plan: &mut Plan) {
        for (name, kinds) in RESPONSE_OPTIONS {
            let place = self.place.clone();
            let asked = |check: &Check| {
                kinds.iter().any(|kind| check.what.split(':').next() == Some(*kind))
            };
            let checks = self.servers.iter_mut().map(|server| &mut server.check);
            let mut checks: Vec<&mut Check> = checks.filter(|check| asked(check)).collect();
            let mut wanted = Vec::new();
            for check in &mut checks {
                let at = check.options.iter().position(|(known, _)| *known == name);
                wanted.push(at.map(|at| check.options.remove(at).1));
            }
            let Some(first) = wanted.first().cloned() else { continue };
            if wanted.iter().all(|value| *value == first) {
                if let Some(value) = first {
                    self.set(name, value);
                }
                continue;
            }
            let mut is_lost = false;
            for (check, value) in checks.into_iter().zip(wanted) {
                match value {
                    Some(value) if check.what.starts_with("http") => {
                        check.what.push_str(&format!(" {name}={}", quote(&value)));
                    }
                    other => is_lost |= other.is_some(),
                }
            }
            if is_lost {
                let text = format!(
                    "{name} is not imported, because it differs between the servers and a director \
                     has one value for all; use check=command:LINE instead"
                );
                plan.differs(&place, text);
            }
        }
    }

    /// Removes servers with the same address and port as an earlier one.
    fn remove_repeated_servers(&mut self, plan: &mut Plan) {
        let mut seen = BTreeSet::new();
        self.servers.retain(|server| {
            let is_first = seen.insert((server.ip.clone(), server.port.clone()));
            if !is_first {
                let text = format!(
                    "{} is listed more than once for the same port; only the weight and check of \
                     its first entry are used",
                    server.ip
                );
                plan.differs(&self.place, text);
            }
            is_first
        });
    }

    /// Replaces the servers' ports with the virtual port, because direct routing and tunnelling do
    /// not translate ports.
    fn use_virtual_port(&mut self, plan: &mut Plan) {
        let port = self.address.rsplit(':').next().unwrap_or_default().to_owned();
        let mut differs = |who: &str| {
            let text = format!(
                "{who} receives connections on port {port}, because this forwarding method cannot \
                 change the port"
            );
            plan.differs(&self.place, text);
        };
        for server in &mut self.servers {
            if let Some(own) = server.port.take_if(|own| *own != port) {
                // Keep checking the server at its configured port, as the imported load balancer
                // did.
                server.check.port.get_or_insert(own);
                differs(&server.ip);
            }
        }
        let sorry = self.options.iter_mut().find(|(name, _)| *name == "sorry");
        if let Some((_, sorry)) = sorry
            && let Some((ip, own)) = sorry.clone().rsplit_once(':')
            && own != port
        {
            differs(ip);
            *sorry = format!("{ip}:{port}");
        }
    }

    /// Drops or adjusts the options that Systole's load balancer does not support.
    fn adapt_options(&mut self, plan: &mut Plan) {
        let place = self.place.clone();
        let mut left = |name: &str, why: &str| {
            plan.skipped(&place, format!("{name}: {why}"));
        };
        self.options.retain(|(name, _)| match *name {
            "hysteresis" => {
                left(name, "not supported; the quorum is lost and regained at the same threshold");
                false
            }
            "alpha" => {
                left(name, "a director always checks its servers when it starts");
                false
            }
            _ => true,
        });
        for name in ["interval", "timeout"] {
            if self.get(name) == Some("0s") {
                self.set(name, "1s");
            }
        }
        if let Some(scheduler) = self.get("scheduler").filter(|word| !SCHEDULERS.contains(word)) {
            let text = format!(
                "unknown scheduler '{scheduler}' (supported: {}); wlc is used",
                SCHEDULERS.join(", ")
            );
            plan.not_understood(&self.place, text);
            self.set("scheduler", "wlc");
        }
        let has_one_port = self.ip().is_some() && !self.address.ends_with(":0");
        if matches!(self.get("forward"), Some("dr" | "tun")) && has_one_port {
            self.use_virtual_port(plan);
        }
        self.remove_repeated_servers(plan);
        if self.get("persistence").is_none() {
            self.options.retain(|(name, _)| *name != "granularity");
        }
        if let Some(mask) = self.get("granularity").and_then(netmask) {
            self.set("granularity", mask);
        }
    }
}

impl Server {
    fn text(&self, has_check: bool) -> String {
        let mut text = self.ip.clone();
        let parts = [
            ("port", &self.port),
            ("weight", &self.weight),
            ("max", &self.max),
            ("checkport", &self.check.port),
        ];
        for (name, value) in parts {
            if let Some(value) = value {
                text.push_str(&format!(",{name}={value}"));
            }
        }
        if has_check {
            // The check must come last because it may contain commas.
            text.push_str(&format!(",check={}", self.check.what));
        }
        text
    }
}

/// Converts a prefix length to a netmask. Returns `None` if the text is not a prefix length.
fn netmask(length: &str) -> Option<String> {
    let length: u32 = length.parse().ok()?;
    match length {
        0..=32 => {
            let bits = u32::MAX.checked_shl(32 - length).unwrap_or(0);
            Some(Ipv4Addr::from(bits).to_string())
        }
        33..=128 => {
            let bits = u128::MAX.checked_shl(128 - length).unwrap_or(0);
            Some(Ipv6Addr::from(bits).to_string())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::netmask;

    #[test]
    fn the_length_of_a_prefix_becomes_a_mask() {
        assert_eq!(netmask("24").as_deref(), Some("255.255.255.0"));
        assert_eq!(netmask("64").as_deref(), Some("ffff:ffff:ffff:ffff::"));
        assert_eq!(netmask("255.255.255.0"), None);
    }
}
