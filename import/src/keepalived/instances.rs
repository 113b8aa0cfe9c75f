//! The part of keepalived.conf about addresses: VRRP instances and what they watch.

use super::blocks::Entry;
use super::keys::meant;
use crate::plan::{Kind, Place, Plan};
use crate::service::{Address, is_ip, prefix};

/// An instance on one node.
#[derive(Clone, Debug, Default)]
pub(super) struct Instance {
    pub(super) place: Place,
    pub(super) node: Option<String>,
    pub(super) name: String,
    pub(super) interface: String,
    pub(super) router_id: String,
    pub(super) is_master: bool,
    pub(super) priority: i32,
    pub(super) stays: bool,
    pub(super) advert_ms: u64,
    pub(super) addresses: Vec<Address>,
    pub(super) routes: Vec<Vec<(&'static str, String)>>,
    /// Scripts, processes and interfaces with their weights.
    pub(super) tracked: Vec<Tracked>,
    /// Whether the address leaves a node when its own interface is lost there.
    pub(super) needs_interface: bool,
    pub(super) own_address: Option<String>,
}

/// Something that an instance watches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Tracked {
    pub(super) place: Place,
    pub(super) name: String,
    pub(super) weight: Option<i32>,
    pub(super) is_interface: bool,
}

/// Keys that need nothing here, with the reason.
pub(super) const LEFT: [(&str, &str); 15] = [
    ("state", "only said how the instance began"),
    ("authentication", "the cluster makes its own key, and the old password is not used"),
    ("virtual_rules", "rules for routes are settings of the network"),
    ("preempt_delay", "a node that returns is joined before it gets anything"),
    ("unicast_peer", "the cluster has its own links"),
    ("track_file", "has no counterpart"),
    ("track_bfd", "has no counterpart"),
    ("use_vmac", "the address moves without its hardware address"),
    ("vmac_xmit_base", "the address moves without its hardware address"),
    ("accept", "the address takes connections by itself"),
    ("version", "the cluster has its own protocol"),
    ("strict_mode", "the cluster has its own protocol"),
    ("native_ipv6", "the cluster has its own protocol"),
    ("debug", "the cluster logs to the journal"),
    ("promote_secondaries", "has no counterpart"),
];

/// Reads an instance.
pub(super) fn read(block: &Entry, node: Option<&str>, plan: &mut Plan) -> Instance {
    let mut instance = Instance {
        place: block.place.clone(),
        node: node.map(str::to_owned),
        name: block.value().to_owned(),
        priority: 100,
        advert_ms: 1_000,
        needs_interface: true,
        ..Instance::default()
    };
    let entries = meant(block, plan);
    if let Some(interface) = entries.iter().find(|entry| entry.key == "interface") {
        interface.value().clone_into(&mut instance.interface);
    }
    for entry in &entries {
        instance.take(entry, plan);
    }
    instance.forget_own_weight(plan);
    if instance.addresses.is_empty() {
        plan.say(Kind::Unread, &block.place, format!("'{}' has no address", instance.name));
    }
    instance
}

impl Instance {
    /// Leaves out what `track_interface` says of the own interface: without that there is no address anyway.
    fn forget_own_weight(&mut self, plan: &mut Plan) {
        if !self.needs_interface {
            return;
        }
        let interface = self.interface.clone();
        for own in self.tracked.extract_if(.., |t| t.is_interface && t.name == interface) {
            if let Some(weight) = own.weight.filter(|weight| *weight != 0) {
                let text = format!(
                    "weight {weight}: the address leaves a node that loses {interface}, the interface of the instance, whatever the weight is"
                );
                plan.say(Kind::Left, &own.place, text);
            }
        }
    }

    fn take(&mut self, entry: &Entry, plan: &mut Plan) {
        let (place, value) = (&entry.place, entry.value());
        if let Some((_, why)) = LEFT.iter().find(|(name, _)| *name == entry.key) {
            self.is_master |= entry.key == "state" && value.to_lowercase().starts_with("mas");
            plan.say(Kind::Left, place, format!("{}: {why}", entry.key));
            return;
        }
        match entry.key.as_str() {
            "interface" => {}
            "dont_track_primary" => self.needs_interface = false,
            "virtual_router_id" => value.clone_into(&mut self.router_id),
            "nopreempt" => self.stays = true,
            "preempt" => self.stays = false,
            "priority" => match value.parse() {
                Ok(priority @ 1..=255) => self.priority = priority,
                _ => {
                    let text =
                        format!("priority {value} is not from 1 to 255: keepalived took 100");
                    plan.say(Kind::Corrected, place, text);
                }
            },
            "advert_int" => match crate::service::milliseconds(value, 1_000.0) {
                Some(ms) if ms > 0 => self.advert_ms = ms,
                _ => plan.say(Kind::Unread, place, format!("advert_int '{value}' is no time")),
            },
            "virtual_ipaddress" | "virtual_ipaddress_excluded" => {
                for line in &entry.inside {
                    self.addresses(line, plan);
                }
            }
            "virtual_routes" => {
                self.routes.extend(entry.inside.iter().filter_map(|line| route(line, plan)));
            }
            "track_script" | "track_process" | "track_interface" => {
                self.track_all(entry, plan);
            }
            "unicast_src_ip" | "mcast_src_ip" => self.own_address = Some(value.to_owned()),
            key if key.starts_with("notify") => notify(key, place, plan),
            "smtp_alert" => {
                plan.say(Kind::Left, place, "smtp_alert: mail is sent about each change")
            }
            key if key.starts_with("garp") => {
                plan.say(Kind::Left, place, format!("{key}: an address announces itself"));
            }
            key if key.starts_with("lvs_sync") => {
                crate::balancer::copy_connections(Some(value), None, plan);
            }
            key => plan.say(Kind::Left, place, format!("{key}: has no counterpart")),
        }
    }

    /// Reads `IP[/PREFIX] [brd IP] [dev INTERFACE] [scope …] [label INTERFACE:LABEL]`.
    fn addresses(&mut self, line: &Entry, plan: &mut Plan) {
        let mut words = std::iter::once(&line.key).chain(&line.values).peekable();
        while let Some(word) = words.next() {
            let value = |words: &mut dyn Iterator<Item = &String>| words.next().cloned();
            let known = ["brd", "broadcast", "dev", "label", "scope"];
            let near = model::nearest(word, known);
            let last = self.addresses.last_mut();
            let (ip, mask) = word.split_once('/').unwrap_or((word, "32"));
            if is_ip(ip) {
                let mask = if ip.contains(':') && !word.contains('/') { "128" } else { mask };
                let interface = Some(self.interface.clone()).filter(|name| !name.is_empty());
                let prefix = prefix(ip, mask);
                if prefix.is_none() {
                    plan.say(Kind::Unread, &line.place, format!("'{mask}' is no prefix length"));
                }
                let address =
                    Address { ip: ip.to_owned(), prefix, interface, ..Address::default() };
                self.addresses.push(address);
                continue;
            }
            match (near, last) {
                (Some("brd" | "broadcast"), Some(last)) => last.broadcast = value(&mut words),
                (Some("dev"), Some(last)) => last.interface = value(&mut words),
                (Some("label"), Some(last)) => {
                    let label = value(&mut words).unwrap_or_default();
                    last.label = label.split_once(':').map(|(_, label)| label.to_owned());
                }
                (Some("scope"), Some(_)) => {
                    value(&mut words);
                }
                _ => {
                    let text = format!("'{word}' is no address");
                    plan.say(Kind::Unread, &line.place, text);
                }
            }
            if near.is_some_and(|near| near != word.as_str()) {
                let text = format!("'{word}' is read as '{}'", near.unwrap_or_default());
                plan.say(Kind::Corrected, &line.place, text);
            }
        }
    }

    /// Adds all that a `track_…` block names.
    pub(super) fn track_all(&mut self, block: &Entry, plan: &mut Plan) {
        for line in &block.inside {
            let is_list = line.place == block.place;
            self.track(line, is_list, block.key == "track_interface", plan);
        }
    }

    /// Reads `NAME [weight N]`, also where the blank between them is missing. A list that stands on one line may have
    /// several; on a line of its own, what follows is a remark.
    fn track(&mut self, line: &Entry, is_list: bool, is_interface: bool, plan: &mut Plan) {
        let words = std::iter::once(&line.key).chain(&line.values);
        let mut words = words.map(String::as_str).peekable();
        while let Some(word) = words.next() {
            let mut name = word;
            let mut has_weight = words.next_if_eq(&"weight").is_some();
            if let Some(start) = name.strip_suffix("weight").filter(|start| !start.is_empty()) {
                let text = format!("'{name}' is read as '{start} weight'");
                plan.say(Kind::Corrected, &line.place, text);
                name = start;
                has_weight = true;
            }
            let written = if has_weight { words.next() } else { None };
            let weight = written.and_then(|text| text.parse().ok());
            if has_weight && weight.is_none() {
                let text = format!("weight '{}' is no number", written.unwrap_or_default());
                plan.say(Kind::Unread, &line.place, text);
            }
            if words.next_if_eq(&"reverse").is_some() {
                let text =
                    format!("reverse: '{name}' counts when it fails, which has no counterpart");
                plan.say(Kind::Unread, &line.place, text);
            }
            let (place, name) = (line.place.clone(), name.to_owned());
            self.tracked.push(Tracked { place, name, weight, is_interface });
            if !is_list {
                break;
            }
        }
    }
}

/// Says what to do with a script that is called when the state changes. Its text may hold secrets.
pub(super) fn notify(key: &str, place: &Place, plan: &mut Plan) {
    let when = match key {
        "notify_master" => "when the address starts on a node",
        "notify_backup" | "notify_stop" => "when it stops there",
        "notify_fault" => "when something fails",
        "notify_up" | "notify_down" => "when a real server changes",
        _ => "with each change",
    };
    let advice = match key {
        "notify_master" | "notify_backup" | "notify_stop" => {
            "Make a systemd unit of what is started and stopped there, and add it behind the address: 'pcs resource create NAME systemd:NAME group GROUP --future'"
        }
        _ => {
            "An alert is called with each change, and CRM_alert_task and CRM_alert_rsc tell which: adapt the script, then 'pcs alert create path=SCRIPT'"
        }
    };
    plan.say(Kind::Todo, place, format!("{key}: this script was called {when}. {advice}"));
}

/// Reads a route as `ip route` has it; none where it leads nowhere.
fn route(line: &Entry, plan: &mut Plan) -> Option<Vec<(&'static str, String)>> {
    if ["blackhole", "unreachable", "prohibit", "throw"].contains(&line.key.as_str()) {
        let text = format!("{}: such a route belongs to the settings of the network", line.key);
        plan.say(Kind::Left, &line.place, text);
        return None;
    }
    let mut options = Vec::new();
    let mut words = std::iter::once(&line.key).chain(&line.values);
    let mut left = Vec::new();
    while let Some(word) = words.next() {
        let name = match word.as_str() {
            "via" | "gw" | "nexthop" | "or" => "gateway",
            "dev" => "device",
            "src" => "source",
            "table" => "table",
            "to" => "destination",
            _ if !options.iter().any(|(name, _)| *name == "destination") => {
                options.push(("destination", word.clone()));
                continue;
            }
            _ => {
                left.push(word.as_str());
                continue;
            }
        };
        options.extend(words.next().map(|value| (name, value.clone())));
    }
    if !left.is_empty() {
        let text = format!("{}: routes of the cluster do not have this", left.join(" "));
        plan.say(Kind::Left, &line.place, text);
    }
    Some(options)
}
