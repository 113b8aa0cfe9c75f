//! Building blocks shared by all formats: floating addresses, services, mail alerts and cluster
//! setup.

use std::net::IpAddr;

use action::{
    AlertCreate, ClusterEnable, ClusterSetup, ClusterStart, HostAuthenticate, NamedHost,
    RecipientAdd, ResourceMeta,
};
use corosync_conf::{ShortToken, TOKEN_MS_SAFE};
use pcs::cluster::protocol::SUPERUSER;

use crate::plan::Plan;
use crate::remark::{RemarkKind, SourceLocation};
use crate::step::{NewResource, Step, options};

/// The longest `INTERFACE:LABEL` that Linux accepts.
const LABEL_BYTES_MAX: usize = 15;

/// A floating address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) ip: String,
    pub(crate) prefix: Option<String>,
    pub(crate) interface: Option<String>,
    pub(crate) broadcast: Option<String>,
    pub(crate) label: Option<String>,
}

impl Address {
    /// Adds the address resource to a group and returns its id.
    pub(crate) fn create(&self, group: &str, plan: &mut Plan) -> String {
        let (id, resource) = self.resource(plan);
        plan.push(resource.monitored().in_group(group));
        id
    }

    /// Returns a new id, and the address resource with its parameters.
    pub(crate) fn resource(&self, plan: &mut Plan) -> (String, NewResource) {
        let id = plan.id(&format!("ip-{}", self.ip));
        let mut prefix = self.prefix.clone();
        if prefix.take_if(|prefix| prefix.parse() == Ok(0_u8)).is_some() {
            let text = format!(
                "{}: the netmask 0 is replaced with the netmask of the address's network",
                self.ip
            );
            plan.remark_here(RemarkKind::Corrected, text);
        }
        let mut label = self.label.clone();
        // If the interface is not specified, assume the shortest possible name.
        let before = self.interface.as_ref().map_or(1, String::len) + ":".len();
        if let Some(label) = label.take_if(|label| before + label.len() > LABEL_BYTES_MAX) {
            let text = format!(
                "{}: the label '{label}' is ignored, because Linux allows at most \
                 {LABEL_BYTES_MAX} characters for the interface and the label together",
                self.ip
            );
            plan.remark_here(RemarkKind::Skipped, text);
        }
        let options = [
            ("cidr_netmask", &prefix),
            ("nic", &self.interface),
            ("broadcast", &self.broadcast),
            ("iflabel", &label),
        ];
        let given = options.iter().filter_map(|(name, value)| Some((*name, (*value).clone()?)));
        let resource = NewResource::new(&id, "ocf:heartbeat:IPaddr2").parameter("ip", &self.ip);
        (id, resource.parameters(given))
    }
}

/// Adds a system service to a group. Returns `true` if it is an existing systemd unit.
pub(crate) fn create(name: &str, group: &str, place: &SourceLocation, plan: &mut Plan) -> bool {
    let agent = agent(name, place, plan);
    let id = plan.id(name);
    plan.push(NewResource::new(id, &agent).monitored().in_group(group));
    agent.starts_with("systemd:") && has_unit(name, plan)
}

/// Returns `true` if the host has this systemd unit or its template, or if the host was not
/// inspected.
fn has_unit(name: &str, plan: &Plan) -> bool {
    let known = &plan.facts.services;
    let template = name.split_once('@').map(|(template, _)| format!("systemd:{template}@"));
    known.is_empty()
        || known.contains(&format!("systemd:{name}"))
        || template.is_some_and(|template| known.contains(&template))
}

/// Returns the agent for a service: the systemd unit, or the `/etc/init.d` script if only that
/// exists.
pub(crate) fn agent(name: &str, place: &SourceLocation, plan: &mut Plan) -> String {
    let unit = format!("systemd:{name}");
    let script = format!("lsb:{name}");
    let known = &plan.facts.services;
    if has_unit(name, plan) {
        return unit;
    }
    if known.contains(&script) {
        return script;
    }
    let names = || known.iter().filter_map(|agent| agent.split_once(':')).map(|(_, name)| name);
    let longer = names().filter(|known| known.starts_with(name)).min_by_key(|known| known.len());
    let advice = match longer.or_else(|| model::nearest(name, names())) {
        Some(near) => {
            format!("If you mean '{near}', write that in the old file and repeat the import")
        }
        None => "Write its name on this host in the old file and repeat the import".to_owned(),
    };
    let text = format!("this host has no service '{name}'. {advice}");
    plan.manual_step(place, text);
    unit
}

/// The well-known port names, with their numbers.
const SERVICES: [(&str, &str); 16] = [
    ("ftp", "21"),
    ("ssh", "22"),
    ("telnet", "23"),
    ("smtp", "25"),
    ("domain", "53"),
    ("http", "80"),
    ("www", "80"),
    ("pop3", "110"),
    ("imap", "143"),
    ("imap2", "143"),
    ("ldap", "389"),
    ("https", "443"),
    ("imaps", "993"),
    ("pop3s", "995"),
    ("mysql", "3306"),
    ("postgresql", "5432"),
];

/// Converts a port number or name to a port number.
pub(crate) fn port(text: &str) -> Option<String> {
    match text.parse::<u16>() {
        Ok(_) => Some(text.to_owned()),
        Err(_) => {
            let known = SERVICES.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
            known.map(|(_, port)| (*port).to_owned())
        }
    }
}

/// Converts a prefix length or a dotted netmask to a prefix length that is valid for `ip`.
pub(crate) fn prefix(ip: &str, mask: &str) -> Option<String> {
    if let Ok(length) = mask.parse::<u8>() {
        let most = if ip.contains(':') { 128 } else { 32 };
        return (length <= most).then(|| length.to_string());
    }
    let bits = match mask.parse::<IpAddr>() {
        Ok(IpAddr::V4(mask)) => u32::from(mask),
        _ => return None,
    };
    (bits.leading_ones() == bits.count_ones()).then(|| bits.leading_ones().to_string())
}

/// Returns `true` if a word is an IP address.
pub(crate) fn is_ip(word: &str) -> bool {
    word.parse::<IpAddr>().is_ok()
}

/// Returns `true` if a word is a valid host name or IP address.
pub(crate) fn is_host(word: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    is_ip(word)
        || (word.starts_with(|c: char| c.is_ascii_alphanumeric()) && word.chars().all(is_allowed))
}

/// Formats an address and a port, with brackets for IPv6.
pub(crate) fn endpoint(ip: &str, port: &str) -> String {
    match ip.contains(':') {
        true => format!("[{ip}]:{port}"),
        false => format!("{ip}:{port}"),
    }
}

/// The settings for mail alerts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mail {
    pub(crate) to: Vec<String>,
    pub(crate) from: Option<String>,
    pub(crate) server: Option<String>,
}

impl Mail {
    /// Adds a mail alert if there are any recipients.
    pub(crate) fn create(&self, plan: &mut Plan) {
        if self.to.is_empty() {
            return;
        }
        let id = plan.id("mail");
        let given = [("smtp_server", &self.server), ("mail_from", &self.from)];
        let options =
            options(given.iter().filter_map(|(name, value)| Some((*name, value.as_ref()?))));
        let (alert, path) = (Some(id.clone()), Some("systole:mail".to_owned()));
        plan.push(AlertCreate { alert, path, options, ..Default::default() });
        for (number, address) in (1..).zip(&self.to) {
            let (alert, value) = (id.clone(), Some(address.clone()));
            plan.push(Step::recipient(number, RecipientAdd { alert, value, ..Default::default() }));
        }
    }
}

/// Sets the stickiness of one resource. The cluster default is left alone, so that other resources
/// are unaffected.
pub(crate) fn set_stickiness(id: &str, stickiness: u32, plan: &mut Plan) {
    let meta = [("resource-stickiness", stickiness.to_string())].into();
    plan.push(ResourceMeta { resource: id.to_owned(), meta });
}

/// Returns the corosync token timeout to use for the imported cluster's failure timeout `ms`. A
/// short timeout is reported, and replaced if it is too short to work.
fn usable_token(ms: u64, place: &SourceLocation, plan: &mut Plan) -> u64 {
    match ShortToken::of(ms) {
        None => ms,
        Some(token @ ShortToken::Risky(_)) => {
            plan.differs(place, token.to_string());
            ms
        }
        Some(token @ ShortToken::Unusable(_)) => {
            plan.differs(place, format!("{token}. The cluster gets {TOKEN_MS_SAFE} ms"));
            TOKEN_MS_SAFE
        }
    }
}

/// The network links between the nodes of a new cluster.
pub(crate) struct Links {
    /// Each node with its address on each link. If a node has no addresses, its name defines the
    /// only link.
    pub(crate) nodes: Vec<(String, Vec<String>)>,
    /// The number of links that the user specified with `NODE=ADDRESS`.
    pub(crate) named: usize,
    /// `true` if the addresses that the node names resolve to form an additional link, besides the
    /// links that the user specified.
    pub(crate) names_are_link: bool,
}

impl Links {
    /// Determines the network links between the given nodes.
    ///
    /// An address that the user specified becomes an additional link, next to the one that the
    /// node's name resolves to. If it were the only link, its loss would make both nodes start the
    /// service in the clients' network.
    pub(crate) fn of(
        members: &[String],
        names: &std::collections::BTreeMap<String, String>,
        place: &SourceLocation,
        plan: &mut Plan,
    ) -> Self {
        let mut nodes: Vec<(String, Vec<String>)> = Vec::new();
        let mut names_are_link = true;
        for node in members {
            let mut addresses = Vec::new();
            for (address, name) in names.iter().filter(|(_, name)| name.eq_ignore_ascii_case(node))
            {
                let resolved = plan.facts.resolved.get(name);
                names_are_link &=
                    resolved.is_none_or(|own| !own.is_empty() && !own.contains(address));
                addresses.push(address.clone());
            }
            nodes.push((node.clone(), addresses));
        }
        let named = nodes.iter().map(|(_, addresses)| addresses.len()).min().unwrap_or(0);
        for (node, addresses) in &mut nodes {
            for address in addresses.split_off(named) {
                let text = format!(
                    "{node}={address} is not used; give the same number of addresses for each node"
                );
                plan.not_understood(place, text);
            }
            if named > 0 && names_are_link {
                addresses.insert(0, node.clone());
            }
        }
        Self { nodes, named, names_are_link }
    }
}

/// Adds the steps that form and start a cluster of these nodes, using their addresses if known.
pub(crate) fn form_cluster(
    name: &str,
    nodes: &[(String, Vec<String>)],
    token_ms: Option<u64>,
    place: &SourceLocation,
    plan: &mut Plan,
) {
    plan.at(place);
    plan.note_node_count(nodes.len(), place);
    // Authenticate to each node by its first address if it has one, because its name may not
    // resolve.
    let hosts = nodes.iter().map(|(node, addresses)| NamedHost {
        name: node.clone(),
        addresses: Vec::from_iter(addresses.first().filter(|address| *address != node).cloned()),
    });
    let user = Some(SUPERUSER.to_owned());
    plan.push(HostAuthenticate { hosts: hosts.collect(), user, ..Default::default() });
    let totem = options(token_ms.map(|ms| ("token", usable_token(ms, place, plan).to_string())));
    plan.push(ClusterSetup {
        name: name.to_owned(),
        nodes: nodes.iter().map(|(node, _)| node.clone()).collect(),
        addresses: nodes.iter().filter(|(_, addresses)| !addresses.is_empty()).cloned().collect(),
        totem,
        no_start: true,
        no_enable: true,
        ..Default::default()
    });
    plan.push(ClusterStart::default());
    plan.push(ClusterEnable::default());
}

/// Parses a duration with an optional fraction and unit into milliseconds. A number without a unit
/// is multiplied by `unit_ms`.
pub(crate) fn milliseconds(text: &str, unit_ms: f64) -> Option<u64> {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let factor = match text[end..].trim() {
        "" => unit_ms,
        "us" => 0.001,
        "ms" | "msec" => 1.0,
        "s" | "sec" | "seconds" | "second" => 1_000.0,
        "m" | "min" | "minutes" | "minute" => 60_000.0,
        "h" => 3_600_000.0,
        _ => return None,
    };
    let number: f64 = text[..end].parse().ok()?;
    let value = (number * factor).round();
    // Reject a duration above one week, which no imported format has a use for.
    (0.0..=604_800_000.0).contains(&value).then(|| format!("{value:.0}").parse().ok())?
}

/// Formats milliseconds as a pcs duration.
pub(crate) fn duration(ms: u64) -> String {
    model::Interval(ms).to_string()
}

#[cfg(test)]
mod tests {
    use super::{agent, milliseconds, prefix, usable_token};
    use crate::plan::{Facts, Plan};
    use crate::remark::SourceLocation;

    #[test]
    fn a_short_token_is_reported_and_one_that_cannot_work_is_replaced() {
        let mut plan = Plan::new(&Facts::default());
        let tokens =
            [100, 300, 1_000].map(|ms| usable_token(ms, &SourceLocation::default(), &mut plan));
        assert_eq!(tokens, [1_000, 300, 1_000]);
        assert_eq!(plan.remarks.len(), 2);
    }

    #[test]
    fn a_service_has_the_name_that_the_host_knows() {
        let services =
            ["systemd:apache-htcacheclean", "systemd:apache2", "systemd:openvpn@", "lsb:own"];
        let services = services.into_iter().map(str::to_owned).collect();
        let mut plan = Plan::new(&Facts { services, ..Facts::default() });
        let mut agent = |name: &str| agent(name, &SourceLocation::default(), &mut plan);
        assert_eq!(agent("openvpn@server"), "systemd:openvpn@server");
        assert_eq!(agent("own"), "lsb:own");
        assert_eq!(agent("apache"), "systemd:apache");
        let output: Vec<&str> = plan.remarks.iter().map(|remark| remark.text.as_str()).collect();
        assert_eq!(
            output,
            [
                "this host has no service 'apache'. If you mean 'apache2', write that in the old file and repeat the import"
            ]
        );
    }

    #[test]
    fn masks_and_times_are_read() {
        assert_eq!(prefix("10.0.0.9", "255.255.255.0").as_deref(), Some("24"));
        assert_eq!(prefix("10.0.0.9", "24").as_deref(), Some("24"));
        assert_eq!(prefix("fd00::9", "64").as_deref(), Some("64"));
        assert_eq!(prefix("10.0.0.9", "40"), None);
        assert_eq!(prefix("10.0.0.9", "255.0.255.0"), None);
        for (text, ms) in [("2", 2_000), ("1.5", 1_500), ("1500ms", 1_500), ("30s", 30_000)] {
            assert_eq!(milliseconds(text, 1_000.0), Some(ms), "{text}");
        }
        assert_eq!(milliseconds("soon", 1_000.0), None);
        assert_eq!(milliseconds("1e300", 1_000.0), None);
    }
}
