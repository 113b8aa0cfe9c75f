//! Parses one node's `vrrp_instance` and `vrrp_sync_group` blocks.

use super::addresses::{self, VirtualAddress};
use super::blocks::{Entry, Origin};
use super::commands::{NOTIFY_KEYS, Notifications, read_notify};
use super::keys::valid_entries;
use super::routes::Route;
use super::tracking::{self, Subject, Tracked};
use super::values::{number, report_surplus};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::milliseconds;

/// The VRRP priority of the address owner.
pub(super) const OWNER_PRIORITY: i32 = 255;

/// One node's definition of a VRRP instance.
#[derive(Clone, Debug, Default)]
pub(super) struct Instance {
    pub(super) origin: Origin,
    pub(super) place: SourceLocation,
    pub(super) name: String,
    pub(super) interface: String,
    pub(super) router_id: String,
    pub(super) is_master: bool,
    pub(super) priority: i32,
    pub(super) nopreempt: bool,
    pub(super) preempt_delay_ms: u64,
    pub(super) advert_ms: u64,
    pub(super) addresses: Vec<VirtualAddress>,
    pub(super) routes: Vec<Route>,
    /// The contents of the `track_…` blocks, and the interfaces that the instance needs.
    pub(super) tracked: Vec<Tracked>,
    pub(super) notifications: Notifications,
    pub(super) own_address: Option<String>,
}

/// The keys that are not needed and are skipped, with the reason.
const SKIPPED: [(&str, &str); 12] = [
    ("authentication", "the cluster generates its own key, and the old password is not used"),
    ("virtual_rules", "add routing rules to the network configuration of each node"),
    ("unicast_peer", "the cluster has its own links"),
    ("use_vmac", "the address moves without a virtual MAC address"),
    ("vmac_xmit_base", "the address moves without a virtual MAC address"),
    ("accept", "the address always accepts connections"),
    ("version", "the cluster has its own protocol"),
    ("strict_mode", "the cluster has its own protocol"),
    ("native_ipv6", "the cluster has its own protocol"),
    ("debug", "the cluster logs to the journal"),
    ("smtp_alert", "mail is sent about each change"),
    (
        "notify_master_rx_lower_pri",
        "the cluster sends no advertisements, so this script is never called",
    ),
];

impl Instance {
    pub(super) fn read(block: &Entry, origin: &Origin, plan: &mut Plan) -> Self {
        let mut instance = Self {
            origin: origin.clone(),
            place: block.place.clone(),
            name: block.value().to_owned(),
            advert_ms: 1_000,
            ..Self::default()
        };
        report_surplus(block.values.get(1..).unwrap_or_default(), &block.place, plan);
        let entries = valid_entries(block, plan);
        if let Some(interface) = entries.iter().find(|entry| entry.key == "interface") {
            interface.value().clone_into(&mut instance.interface);
        }
        for entry in &entries {
            instance.take(entry, plan);
        }
        if instance.priority == 0 {
            instance.priority = if instance.is_master { OWNER_PRIORITY } else { 100 };
        }
        instance.drop_ineffective_preemption(plan);
        let needs_interface = !entries.iter().any(|entry| entry.key == "dont_track_primary");
        instance.track_needed_interfaces(needs_interface, plan);
        instance
    }

    fn drop_ineffective_preemption(&mut self, plan: &mut Plan) {
        let reason = match self.priority {
            OWNER_PRIORITY => "priority 255",
            _ if self.is_master => "state MASTER",
            _ => return,
        };
        let set = [("nopreempt", self.nopreempt), ("preempt_delay", self.preempt_delay_ms > 0)];
        for (key, _) in set.into_iter().filter(|(_, is_set)| *is_set) {
            let text = format!("{key} is left out, because keepalived ignored it with {reason}");
            plan.corrected(&self.place, text);
        }
        (self.nopreempt, self.preempt_delay_ms) = (false, 0);
    }

    /// Adds the VRRP instance's own interface, and those of its addresses and routes, to the
    /// tracked interfaces. Losing any of them always puts the instance into the fault state.
    fn track_needed_interfaces(&mut self, needs_own: bool, plan: &mut Plan) {
        let of_addresses = self.addresses.iter().filter(|line| !line.is_untracked);
        let of_addresses = of_addresses.filter_map(|line| line.address.interface.as_deref());
        let others = of_addresses.chain(self.routes.iter().filter_map(Route::tracked_interface));
        let mut needed: Vec<&str> = others.filter(|name| *name != self.interface).collect();
        needed.sort_unstable();
        needed.dedup();
        if needs_own && !self.interface.is_empty() {
            needed.insert(0, &self.interface);
        }
        let is_needed = |tracked: &mut Tracked| {
            tracked.subject == Subject::Interface && needed.contains(&tracked.name.as_str())
        };
        for tracked in self.tracked.extract_if(.., is_needed) {
            if let Some(weight) = tracked.weight.filter(|weight| *weight != 0) {
                let text = format!(
                    "weight {weight} is ignored: the instance needs {}, so its addresses always \
                     leave a node that loses it",
                    tracked.name
                );
                plan.skipped(&tracked.place, text);
            }
        }
        self.tracked.splice(0..0, needed.iter().map(|name| Tracked::interface(name, &self.place)));
    }

    fn take(&mut self, entry: &Entry, plan: &mut Plan) {
        let (key, place, value) = (entry.key.as_str(), &entry.place, entry.value());
        if let Some((_, why)) = SKIPPED.iter().find(|(name, _)| *name == key) {
            return plan.skipped(place, format!("{key}: {why}"));
        }
        if let Some(subject) = Subject::of_list(key) {
            return self.tracked.extend(tracking::read(entry, subject, plan));
        }
        let mut time = || {
            let ms = milliseconds(value, 1_000.0);
            if ms.is_none() {
                plan.not_understood(place, format!("{key} '{value}' is not a valid duration"));
            }
            ms
        };
        match key {
            "interface" | "dont_track_primary" => {}
            "state" => {
                self.is_master = value == "MASTER";
                if !self.is_master && value != "BACKUP" {
                    let text = format!("state '{value}' is read as BACKUP, as keepalived did");
                    plan.corrected(place, text);
                }
            }
            "virtual_router_id" => value.clone_into(&mut self.router_id),
            "nopreempt" => self.nopreempt = true,
            "preempt" => self.nopreempt = false,
            "preempt_delay" => self.preempt_delay_ms = time().unwrap_or(0),
            "advert_int" => self.advert_ms = time().filter(|ms| *ms > 0).unwrap_or(1_000),
            "priority" => self.priority = number(entry, 1..=OWNER_PRIORITY, plan).unwrap_or(100),
            "virtual_ipaddress" | "virtual_ipaddress_excluded" => {
                for line in &entry.children {
                    self.addresses.extend(addresses::read(line, &self.interface, plan));
                }
            }
            "virtual_routes" => {
                self.routes
                    .extend(entry.children.iter().filter_map(|line| Route::read(line, plan)));
            }
            "unicast_src_ip" | "mcast_src_ip" => self.own_address = Some(value.to_owned()),
            _ if NOTIFY_KEYS.contains(&key) => {
                read_notify(entry, &self.origin.script_user, &mut self.notifications, plan);
            }
            _ if key.starts_with("garp") => {
                plan.skipped(place, format!("{key}: addresses are announced automatically"));
            }
            _ if key.starts_with("lvs_sync") => {
                crate::balancer::copy_connections(Some(value), None, plan);
            }
            _ => report_unsupported(entry, plan),
        }
    }
}

/// One node's definition of a sync group.
#[derive(Clone, Debug, Default)]
pub(super) struct SyncGroup {
    pub(super) origin: Origin,
    pub(super) place: SourceLocation,
    pub(super) name: String,
    pub(super) members: Vec<String>,
    pub(super) tracked: Vec<Tracked>,
    /// `true` if the weights of scripts and files tracked by the member instances take effect
    /// (`sync_group_tracking_weight`).
    pub(super) allows_weights: bool,
    pub(super) notifications: Notifications,
}

impl SyncGroup {
    pub(super) fn read(block: &Entry, origin: &Origin, plan: &mut Plan) -> Self {
        let (origin, place, name) = (origin.clone(), block.place.clone(), block.value().to_owned());
        let mut group = Self { origin, place, name, ..Self::default() };
        report_surplus(block.values.get(1..).unwrap_or_default(), &block.place, plan);
        for entry in valid_entries(block, plan) {
            match (entry.key.as_str(), Subject::of_list(&entry.key)) {
                (_, Some(subject)) => group.tracked.extend(tracking::read(&entry, subject, plan)),
                ("group", _) => {
                    let lines = entry.children.iter();
                    let inside =
                        lines.flat_map(|line| std::iter::once(&line.key).chain(&line.values));
                    group.members.extend(inside.chain(&entry.values).cloned());
                }
                ("global_tracking" | "sync_group_tracking_weight", _) => {
                    group.allows_weights = true
                }
                (key, _) if NOTIFY_KEYS.contains(&key) => {
                    read_notify(&entry, &group.origin.script_user, &mut group.notifications, plan);
                }
                _ => report_unsupported(&entry, plan),
            }
        }
        group
    }
}

fn report_unsupported(entry: &Entry, plan: &mut Plan) {
    match entry.key.as_str() {
        "track_bfd" => {
            let text = "track_bfd is not supported, so the loss of a BFD session moves no address; \
                track a script instead";
            plan.not_understood(&entry.place, text);
        }
        key => plan.skipped(&entry.place, format!("{key}: not supported")),
    }
}
