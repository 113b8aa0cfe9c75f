//! keepalived.conf: floating addresses with what they depend on, and virtual servers.

mod blocks;
mod checks;
mod instances;
mod keys;
mod scripts;
mod servers;

use std::collections::BTreeMap;

use crate::balancer::VirtualServer;
use crate::plan::{Command, Kind, Place, Plan};
use crate::service::{self, MONITOR, Mail};
use crate::{File, Format, Names};
use blocks::Entry;
pub(crate) use blocks::includes;
use checks::Script;
use instances::{Instance, Tracked};
pub(crate) use scripts::named as scripts_named;

/// What keeps an instance on its node where `nopreempt` did: more than any difference of priorities.
const STICKINESS: u32 = 1_000;

/// What the files of all nodes say.
#[derive(Debug, Default)]
struct Config {
    mail: Mail,
    scripts: Vec<Script>,
    /// Names of instances that move together, and the name of each such set.
    together: BTreeMap<String, String>,
    instances: Vec<Instance>,
    /// What sets of instances watch together, by their names.
    tracked: Vec<(String, Tracked)>,
    servers: Vec<VirtualServer>,
}

/// Imports the files of all nodes.
pub(crate) fn import(files: &[File], names: &Names, plan: &mut Plan) {
    let own: Vec<File> =
        files.iter().filter(|file| file.format == Format::Keepalived).cloned().collect();
    let is_included = |file: &File| {
        own.iter().any(|other| {
            other.name != file.name
                && blocks::included(other, &own).iter().any(|known| known.name == file.name)
        })
    };
    let main: Vec<&File> = own.iter().filter(|file| !is_included(file)).collect();
    let Some(first) = main.first() else {
        if let Some(file) = own.first() {
            let text = "no file is the first: they include each other";
            plan.say(Kind::Unread, &file.place(0), text);
        }
        return;
    };
    let mut config = Config::default();
    for file in &main {
        config.take(file, &own, plan);
    }
    form_cluster(&config, &main, names, plan);
    plan.has_no_fencing(&first.place(0));
    let mut checks = checks::Checks::new(&config.scripts, files);
    let mut servers = std::mem::take(&mut config.servers);
    for (group, instances) in config.groups(plan) {
        create(&group, &instances, &mut servers, plan);
        if !plan.has_members(&group) {
            continue;
        }
        let stays = instances.iter().any(|instance| instance.stays);
        service::stays(&group, if stays { STICKINESS } else { 0 }, plan);
        checks.create(&group, &instances, plan);
        prefer(&group, &instances, plan);
    }
    for server in servers {
        if server.create(None, plan) && server.ip().is_some() {
            let text = format!(
                "no instance has the address of {}: the cluster brings it, and nothing else may configure it any more",
                server.address
            );
            plan.say(Kind::Differs, &server.place, text);
        }
    }
    checks.finish(plan);
    config.mail.create(plan);
}

impl Config {
    fn take(&mut self, file: &File, all: &[File], plan: &mut Plan) {
        let entries = blocks::read(file, all, plan);
        let known_instances = self.instances.len();
        let groups: Vec<&Entry> =
            entries.iter().filter(|entry| entry.key == "virtual_server_group").collect();
        for entry in &entries {
            let known = keys::TOP.iter().find(|key| **key == entry.key).copied();
            let key = known.or_else(|| model::nearest(&entry.key, keys::TOP));
            if let Some(key) = key.filter(|key| *key != entry.key) {
                let text = format!("'{}' is read as '{key}', which keepalived did not", entry.key);
                plan.say(Kind::Corrected, &entry.place, text);
            }
            let block = Entry { key: key.unwrap_or(&entry.key).to_owned(), ..entry.clone() };
            match key {
                Some("global_defs") => self.global(&block, plan),
                Some("vrrp_script" | "vrrp_track_process") => {
                    let is_late = self.instances.len() > known_instances;
                    let script = Script::read(&block, is_late, plan);
                    match self.scripts.iter().find(|known| known.name == script.name) {
                        None => self.scripts.push(script),
                        Some(known) if !known.is_same(&script) => {
                            let text = format!(
                                "'{}' is defined differently at {}: that definition is used on all nodes",
                                script.name, known.place
                            );
                            plan.say(Kind::Unread, &script.place, text);
                        }
                        Some(_) => {}
                    }
                }
                Some("vrrp_sync_group") => self.sync_group(&block, plan),
                Some("vrrp_instance") => {
                    self.instances.push(instances::read(&block, file.node.as_deref(), plan));
                }
                Some("virtual_server") => {
                    for server in servers::read(&block, &groups, None, plan) {
                        self.server(server, plan);
                    }
                }
                Some("virtual_server_group") => {}
                Some("vrrp_track_file") => {
                    let text =
                        "vrrp_track_file: has no counterpart; a vrrp_script can look at the file";
                    plan.say(Kind::Left, &block.place, text);
                }
                Some(key) => {
                    let text =
                        format!("{key}: belongs to the settings of the network, and never moved");
                    plan.say(Kind::Left, &block.place, text);
                }
                None => {
                    let text = format!("'{}' is no block of keepalived.conf", entry.key);
                    plan.say(Kind::Unread, &entry.place, text);
                }
            }
        }
    }

    /// Adds a virtual server; the file of the other node has the same.
    fn server(&mut self, server: VirtualServer, plan: &mut Plan) {
        let is_same = |known: &&VirtualServer| {
            known.address == server.address && known.get("protocol") == server.get("protocol")
        };
        let Some(known) = self.servers.iter().find(is_same) else {
            self.servers.push(server);
            return;
        };
        if known.options != server.options || known.servers != server.servers {
            let text = format!(
                "{} is defined differently at {}: that definition is used on all nodes",
                server.address, known.place
            );
            plan.say(Kind::Unread, &server.place, text);
        }
    }

    fn global(&mut self, block: &Entry, plan: &mut Plan) {
        for entry in keys::meant(block, plan) {
            match entry.key.as_str() {
                "notification_email" => {
                    let inside = entry.inside.iter().map(|line| &line.key);
                    for address in inside.chain(&entry.values) {
                        if !self.mail.to.contains(address) {
                            self.mail.to.push(address.clone());
                        }
                    }
                }
                "notification_email_from" => self.mail.from = Some(entry.value().to_owned()),
                "smtp_server" => {
                    let port = entry.values.get(1).filter(|port| *port != "25");
                    let host = entry.value().to_owned();
                    self.mail.server = Some(match port {
                        Some(port) => format!("{host}:{port}"),
                        None => host,
                    });
                }
                "lvs_sync_daemon" => {
                    let mut words = entry.values.iter().skip_while(|word| *word != "id");
                    let id = words.nth(1).map(String::as_str);
                    crate::balancer::copy_connections(Some(entry.value()), id, plan);
                }
                key => {
                    let text = format!("{key}: the cluster has its own protocol and settings");
                    plan.say(Kind::Left, &entry.place, text);
                }
            }
        }
    }

    fn sync_group(&mut self, block: &Entry, plan: &mut Plan) {
        for entry in keys::meant(block, plan) {
            match entry.key.as_str() {
                "group" => {
                    let inside = entry
                        .inside
                        .iter()
                        .flat_map(|line| std::iter::once(&line.key).chain(&line.values));
                    for name in inside.chain(&entry.values) {
                        self.together.insert(name.clone(), block.value().to_owned());
                    }
                }
                "track_script" | "track_interface" | "track_process" => {
                    let mut all = Instance::default();
                    all.track_all(&entry, plan);
                    let name = block.value();
                    let tracked = all.tracked.into_iter();
                    self.tracked.extend(tracked.map(|tracked| (name.to_owned(), tracked)));
                }
                key if key.starts_with("notify") => instances::notify(key, &entry.place, plan),
                key => plan.say(Kind::Left, &entry.place, format!("{key}: has no counterpart")),
            }
        }
    }

    /// Returns the instances that move together, those of all nodes, with the id of their group.
    fn groups(&self, plan: &mut Plan) -> Vec<(String, Vec<Instance>)> {
        let mut groups: Vec<(String, Vec<Instance>)> = Vec::new();
        for instance in &self.instances {
            let name = self.together.get(&instance.name).unwrap_or(&instance.name);
            let belongs = |group: &&mut (String, Vec<Instance>)| {
                group.0 == *name || group.1.iter().any(|other| other.is_same(instance))
            };
            match groups.iter_mut().find(belongs) {
                Some((_, members)) => members.push(instance.clone()),
                None => groups.push((name.clone(), vec![instance.clone()])),
            }
        }
        for (name, members) in &mut groups {
            let of_all = self.tracked.iter().filter(|(group, _)| *group == *name);
            if let Some(first) = members.first_mut() {
                first.tracked.extend(of_all.map(|(_, tracked)| tracked.clone()));
            }
        }
        groups.into_iter().map(|(name, members)| (plan.id(&name), members)).collect()
    }
}

impl Instance {
    /// Says whether this is another node's part of the same instance.
    fn is_same(&self, other: &Self) -> bool {
        let shares =
            self.addresses.iter().any(|own| other.addresses.iter().any(|a| a.ip == own.ip));
        self.router_id == other.router_id && (shares || self.interface == other.interface)
    }
}

/// Creates addresses, routes and the virtual servers of these addresses.
fn create(group: &str, instances: &[Instance], servers: &mut Vec<VirtualServer>, plan: &mut Plan) {
    let mut created: Vec<&str> = Vec::new();
    let addresses = || instances.iter().flat_map(|instance| &instance.addresses);
    for address in addresses() {
        if created.contains(&address.ip.as_str()) {
            continue;
        }
        created.push(&address.ip);
        let mut address = address.clone();
        let mut same = addresses().filter(|other| other.ip == address.ip);
        if same.any(|other| other.interface != address.interface) {
            // the agent finds the one that is in the network of the address
            address.interface = None;
        }
        address.create(group, plan);
    }
    let mut routes = Vec::new();
    for route in instances.iter().flat_map(|instance| &instance.routes) {
        if routes.contains(&route) {
            continue;
        }
        routes.push(route);
        let id = plan.id("route");
        plan.run(
            Command::new("resource create")
                .words([id.as_str(), "ocf:heartbeat:Route"])
                .options(route.iter().map(|(name, value)| (*name, value.clone())))
                .words(["op", "monitor", MONITOR])
                .in_group(group),
        );
    }
    let is_here = |server: &VirtualServer| server.ip().is_none_or(|ip| created.contains(&ip));
    for server in servers.extract_if(.., |server| is_here(server)) {
        server.create(Some(group), plan);
    }
}

/// Prefers nodes as the priorities did.
fn prefer(group: &str, instances: &[Instance], plan: &mut Plan) {
    let mut nodes: BTreeMap<&str, i32> = BTreeMap::new();
    for instance in instances {
        match &instance.node {
            Some(node) => {
                nodes.entry(node).or_insert(instance.priority);
            }
            None => {
                let master = if instance.is_master { " (the master)" } else { "" };
                let text = format!(
                    "priority {}{master}: of which node? Name it: 'pcs import NODE={}', or: pcs constraint location {group} prefers NODE={}",
                    instance.priority, instance.place.file, instance.priority
                );
                plan.say(Kind::Todo, &instance.place, text);
            }
        }
    }
    if !nodes.is_empty() {
        let scores = nodes.iter().map(|(node, priority)| (*node, priority.to_string()));
        plan.run(Command::new("constraint location").words([group, "prefers"]).options(scores));
    }
}

/// Forms a cluster of the nodes that are named.
fn form_cluster(config: &Config, files: &[&File], names: &Names, plan: &mut Plan) {
    let mut nodes: Vec<(String, Vec<String>)> = Vec::new();
    for node in files.iter().filter_map(|file| file.node.clone()) {
        if nodes.iter().any(|(known, _)| *known == node) {
            continue;
        }
        let named = names.iter().filter(|(_, name)| **name == node).map(|(ip, _)| ip.clone());
        let mut addresses: Vec<String> = named.collect();
        if addresses.is_empty() {
            let own = config.instances.iter().filter(|i| i.node.as_deref() == Some(&node));
            addresses.extend(own.filter_map(|instance| instance.own_address.clone()).take(1));
        }
        nodes.push((node, addresses));
    }
    // an instance was lost after three advertisements and a moment
    let token = config.instances.iter().map(|instance| instance.advert_ms * 3).min();
    let place: Place = files.first().map(|file| file.place(0)).unwrap_or_default();
    let has_both =
        config.instances.iter().enumerate().any(|(at, instance)| {
            config.instances[..at].iter().any(|other| other.is_same(instance))
        });
    if files.len() == 1 && !has_both {
        let text = "this is the file of one node: import that of the other node, too, 'pcs import NODE=FILE NODE=FILE'";
        plan.say(Kind::Todo, &place, text);
    }
    // fewer than a second would take a busy node for a lost one
    let token = token.map(|ms| ms.max(corosync_conf::TOKEN_MS_SAFE));
    if nodes.len() < 2 {
        if !plan.facts.has_cluster {
            let token = token.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
            let text = format!("form the cluster first: pcs cluster setup NAME NODE NODE{token}");
            plan.say(Kind::Todo, &place, text);
        }
        return;
    }
    // all nodes have an address, or none
    if nodes.iter().any(|(_, addresses)| addresses.is_empty()) {
        nodes.iter_mut().for_each(|(_, addresses)| addresses.clear());
    }
    service::form_cluster("keepalived", &nodes, token, &place, plan);
}
