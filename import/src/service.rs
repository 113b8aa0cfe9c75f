//! What all formats end in: floating addresses, virtual servers, mail, properties of the cluster.

use std::net::IpAddr;

use corosync_conf::{ShortToken, TOKEN_MS_SAFE};

use crate::plan::{Command, Kind, Place, Plan};

/// How often a resource is looked at that nobody looked at before.
pub(crate) const MONITOR: &str = "interval=10s";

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
    /// Adds the resource to a group; returns its id.
    pub(crate) fn create(&self, group: &str, plan: &mut Plan) -> String {
        self.create_with(group, None, plan)
    }

    /// Like [`Self::create`], with one more parameter of the agent.
    pub(crate) fn create_with(
        &self,
        group: &str,
        parameter: Option<(&str, &str)>,
        plan: &mut Plan,
    ) -> String {
        let id = plan.id(&format!("ip-{}", self.ip));
        let mut prefix = self.prefix.clone();
        if prefix.take_if(|prefix| prefix.parse() == Ok(0_u8)).is_some() {
            let text = format!(
                "{}: the netmask 0 is read as that of the network that the address is in",
                self.ip
            );
            plan.say_here(Kind::Corrected, text);
        }
        let mut label = self.label.clone();
        // an interface that is not named has at least one letter
        let before = self.interface.as_ref().map_or(1, String::len) + ":".len();
        if let Some(label) = label.take_if(|label| before + label.len() > LABEL_BYTES_MAX) {
            let text = format!(
                "{}: the label '{label}' is left out: with its interface it has more than {LABEL_BYTES_MAX} characters, which Linux refuses",
                self.ip
            );
            plan.say_here(Kind::Left, text);
        }
        let options = [
            ("cidr_netmask", &prefix),
            ("nic", &self.interface),
            ("broadcast", &self.broadcast),
            ("iflabel", &label),
        ];
        let given = options.iter().filter_map(|(name, value)| Some((*name, (*value).clone()?)));
        plan.run(
            Command::new("resource create")
                .word(&id)
                .word("ocf:heartbeat:IPaddr2")
                .option("ip", &self.ip)
                .options(given)
                .options(parameter)
                .words(["op", "monitor", MONITOR])
                .in_group(group),
        );
        id
    }
}

/// Has the cluster run a service in a group; says whether it is a unit of systemd that is there.
pub(crate) fn create(name: &str, group: &str, place: &Place, plan: &mut Plan) -> bool {
    let agent = agent(name, place, plan);
    let id = plan.id(name);
    plan.run(
        Command::new("resource create")
            .words([&id, &agent])
            .words(["op", "monitor", MONITOR])
            .in_group(group),
    );
    agent.starts_with("systemd:") && has_unit(name, plan)
}

/// Says whether the host has a unit of systemd, or the template of one; yes where nobody looked.
fn has_unit(name: &str, plan: &Plan) -> bool {
    let known = &plan.facts.services;
    let template = name.split_once('@').map(|(template, _)| format!("systemd:{template}@"));
    known.is_empty()
        || known.contains(&format!("systemd:{name}"))
        || template.is_some_and(|template| known.contains(&template))
}

/// Returns the agent that starts a service: a unit of systemd, or a script in /etc/init.d where there is only that.
pub(crate) fn agent(name: &str, place: &Place, plan: &mut Plan) -> String {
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
            format!("Perhaps it is '{near}': write that in the old file and repeat the import")
        }
        None => "Write the name that it has here in the old file and repeat the import".to_owned(),
    };
    let text = format!("this host has no service '{name}'. {advice}");
    plan.say(Kind::Todo, place, text);
    unit
}

/// Ports that people write by name.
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

/// Returns a port that is given as a number or by name.
pub(crate) fn port(text: &str) -> Option<String> {
    match text.parse::<u16>() {
        Ok(_) => Some(text.to_owned()),
        Err(_) => {
            let known = SERVICES.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
            known.map(|(_, port)| (*port).to_owned())
        }
    }
}

/// Returns the length of a prefix of an address that is given as such or as a dotted mask.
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

/// Says whether a word is an IP address.
pub(crate) fn is_ip(word: &str) -> bool {
    word.parse::<IpAddr>().is_ok()
}

/// Says whether a word can be the name or the address of a host.
pub(crate) fn is_host(word: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    is_ip(word)
        || (word.starts_with(|c: char| c.is_ascii_alphanumeric()) && word.chars().all(is_allowed))
}

/// Joins an address and a port.
pub(crate) fn endpoint(ip: &str, port: &str) -> String {
    match ip.contains(':') {
        true => format!("[{ip}]:{port}"),
        false => format!("{ip}:{port}"),
    }
}

/// Mail about changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mail {
    pub(crate) to: Vec<String>,
    pub(crate) from: Option<String>,
    pub(crate) server: Option<String>,
}

impl Mail {
    /// Adds an alert, if anybody is to get mail.
    pub(crate) fn create(&self, plan: &mut Plan) {
        if self.to.is_empty() {
            return;
        }
        let id = plan.id("mail");
        let mut command =
            Command::new("alert create").option("id", &id).option("path", "systole:mail");
        let options = [("smtp_server", &self.server), ("mail_from", &self.from)];
        if options.iter().any(|(_, value)| value.is_some()) {
            command = command.word("options");
        }
        for (name, value) in options {
            command = command.options(value.iter().map(|value| (name, value.clone())));
        }
        plan.run(command);
        for address in &self.to {
            plan.run(Command::new("alert recipient add").word(&id).option("value", address));
        }
    }
}

/// Says how much a service stays where it is. It alone, so that other resources of the cluster stay as they are.
pub(crate) fn stays(id: &str, stickiness: u32, plan: &mut Plan) {
    let command = Command::new("resource meta").word(id);
    plan.run(command.option("resource-stickiness", stickiness.to_string()));
}

/// Returns the token to use for a time of the old files, and reports a short one.
fn usable_token(ms: u64, place: &Place, plan: &mut Plan) -> u64 {
    match ShortToken::of(ms) {
        None => ms,
        Some(token @ ShortToken::Risky(_)) => {
            plan.say(Kind::Differs, place, token.to_string());
            ms
        }
        Some(token @ ShortToken::Unusable(_)) => {
            plan.say(Kind::Differs, place, format!("{token}. The cluster gets {TOKEN_MS_SAFE} ms"));
            TOKEN_MS_SAFE
        }
    }
}

/// The links of a new cluster.
pub(crate) struct Links {
    /// Each node with its address on each link; without any, its name is the only link.
    pub(crate) nodes: Vec<(String, Vec<String>)>,
    /// The number of links that the user named with `NODE=ADDRESS`.
    pub(crate) named: usize,
    /// Whether the nodes' names give a link besides those.
    pub(crate) names_are_link: bool,
}

impl Links {
    /// A named address is a link in addition to that of the node's name. If it were the only link, its loss would
    /// make both nodes start the service in the clients' network.
    pub(crate) fn of(
        members: &[String],
        names: &std::collections::BTreeMap<String, String>,
        place: &Place,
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
                let text =
                    format!("{node}={address} is not used: name as many addresses for each node");
                plan.say(Kind::Unread, place, text);
            }
            if named > 0 && names_are_link {
                addresses.insert(0, node.clone());
            }
        }
        Self { nodes, named, names_are_link }
    }
}

/// Forms a cluster of nodes with their addresses, if these are known.
pub(crate) fn form_cluster(
    name: &str,
    nodes: &[(String, Vec<String>)],
    token_ms: Option<u64>,
    place: &Place,
    plan: &mut Plan,
) {
    plan.at(place);
    plan.has_nodes(nodes.len(), place);
    let mut auth = Command::for_hosts("host auth");
    for (node, addresses) in nodes {
        // the name may not resolve
        let address = addresses.first().filter(|address| *address != node);
        auth = auth.word(node).options(address.map(|address| ("addr", address)));
    }
    plan.run(auth.words(["-u", "hacluster"]));
    let mut setup = Command::for_hosts("cluster setup").word(name);
    for (node, addresses) in nodes {
        setup = setup.word(node);
        for address in addresses {
            setup = setup.option("addr", address);
        }
    }
    if let Some(token) = token_ms.map(|ms| usable_token(ms, place, plan)) {
        setup = setup.word("totem").option("token", token.to_string());
    }
    plan.run(setup);
    plan.run(Command::for_hosts("cluster start --all --wait"));
    plan.run(Command::for_hosts("cluster enable --all"));
}

/// Reads seconds with a fraction, or a time with a unit, as milliseconds; `unit_ms` is what a plain number counts.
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
    // a week is longer than any time of these files
    (0.0..=604_800_000.0).contains(&value).then(|| format!("{value:.0}").parse().ok())?
}

/// Writes milliseconds as pcs takes them.
pub(crate) fn duration(ms: u64) -> String {
    match ms.is_multiple_of(1_000) {
        true => format!("{}s", ms / 1_000),
        false => format!("{ms}ms"),
    }
}

#[cfg(test)]
mod tests {
    use super::{agent, milliseconds, prefix, usable_token};
    use crate::plan::{Facts, Place, Plan};

    #[test]
    fn a_short_token_is_reported_and_one_that_cannot_work_is_replaced() {
        let mut plan = Plan::new(&Facts::default());
        let tokens = [100, 300, 1_000].map(|ms| usable_token(ms, &Place::default(), &mut plan));
        assert_eq!(tokens, [1_000, 300, 1_000]);
        assert_eq!(plan.remarks.len(), 2);
    }

    #[test]
    fn a_service_has_the_name_that_the_host_knows() {
        let services =
            ["systemd:apache-htcacheclean", "systemd:apache2", "systemd:openvpn@", "lsb:own"];
        let services = services.into_iter().map(str::to_owned).collect();
        let mut plan = Plan::new(&Facts { services, ..Facts::default() });
        let mut agent = |name: &str| agent(name, &Place::default(), &mut plan);
        assert_eq!(agent("openvpn@server"), "systemd:openvpn@server");
        assert_eq!(agent("own"), "lsb:own");
        assert_eq!(agent("apache"), "systemd:apache");
        let told: Vec<&str> = plan.remarks.iter().map(|remark| remark.text.as_str()).collect();
        assert_eq!(
            told,
            [
                "this host has no service 'apache'. Perhaps it is 'apache2': write that in the old file and repeat the import"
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
