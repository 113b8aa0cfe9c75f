//! Imports keepalived.conf: floating addresses with their dependencies, and virtual servers.

mod addresses;
mod blocks;
mod checks;
mod commands;
mod definitions;
mod groups;
mod instances;
mod keys;
mod placement;
mod routes;
mod scripts;
mod servers;
#[cfg(test)]
mod tests;
mod tracking;
mod values;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use crate::balancer::VirtualServer;
use crate::file::{File, Format, Names};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{self, Mail};
use crate::step::NewResource;
pub(crate) use blocks::includes;
use blocks::{Entry, Origin};
use definitions::Definition;
use groups::Group;
use instances::{Instance, SyncGroup};
pub use scripts::ScriptPath;
pub(crate) use scripts::named as scripts_named;
use tracking::Subject;

/// The parsed keepalived configuration of all nodes.
#[derive(Debug, Default)]
struct Config {
    mail: Mail,
    definitions: BTreeMap<checks::Key, Vec<Definition>>,
    sync_groups: Vec<SyncGroup>,
    instances: Vec<Instance>,
    /// The scripts, processes, files and interfaces tracked by the VRRP instances read so far from
    /// the current file.
    tracked_so_far: BTreeSet<checks::Key>,
    servers: Vec<VirtualServer>,
    /// The index in `servers` for each address and protocol.
    server_positions: BTreeMap<(String, Option<String>), usize>,
}

/// Imports the keepalived.conf files of all nodes.
pub(crate) fn import(files: &[File], names: &Names, plan: &mut Plan) {
    let own: Vec<File> =
        files.iter().filter(|file| file.format == Format::Keepalived).cloned().collect();
    let included = own.iter().flat_map(|file| blocks::included(file, &own));
    let included: BTreeSet<&str> = included.map(|file| file.name.as_str()).collect();
    let main: Vec<&File> =
        own.iter().filter(|file| !included.contains(file.name.as_str())).collect();
    let Some(first) = main.first() else {
        if let Some(file) = own.first() {
            let text = "cannot find the main file, because the files include each other";
            plan.not_understood(&file.place(0), text);
        }
        return;
    };
    let mut config = Config::default();
    let mut nodes: Vec<String> = Vec::new();
    for (at, file) in main.iter().enumerate() {
        // Several files of one node are parts of one configuration.
        let of_node = main.iter().position(|other| file.node.is_some() && other.node == file.node);
        config.take(file, of_node.unwrap_or(at), &own, plan);
        nodes.extend(file.node.clone().filter(|_| of_node == Some(at)));
    }
    let groups = groups::build(std::mem::take(&mut config.instances), &config.sync_groups, plan);
    form_cluster(&groups, &main, &nodes, names, plan);
    plan.note_no_fencing(&first.place(0));
    let servers = std::mem::take(&mut config.servers);
    let mut checks = checks::Checks::new(&config.definitions, files);
    create_groups(&groups, servers, &nodes, &mut checks, plan);
    if plan.is_full() {
        return;
    }
    checks.finish(plan);
    plan.at(&first.place(0));
    config.mail.create(plan);
}

/// Creates each group with its addresses, routes and virtual servers, and then the virtual servers
/// that belong to no group.
fn create_groups(
    groups: &[groups::Group],
    virtual_servers: Vec<VirtualServer>,
    nodes: &[String],
    checks: &mut checks::Checks<'_>,
    plan: &mut Plan,
) {
    let mut servers = BTreeMap::<Option<IpAddr>, Vec<VirtualServer>>::new();
    let mut strays = Vec::new();
    for server in virtual_servers {
        match server.ip().map(str::parse).transpose() {
            Ok(ip) => servers.entry(ip).or_default().push(server),
            Err(_) => strays.push(server),
        }
    }
    let mut taken = addresses::Taken::new();
    for group in groups {
        if plan.is_full() {
            return;
        }
        let id = plan.id(&group.name);
        let members = group.members.iter();
        let ips: Vec<IpAddr> =
            members.flat_map(|sides| addresses::create(&id, sides, &mut taken, plan)).collect();
        for sides in &group.members {
            routes::create(&id, sides, plan);
        }
        // Add the virtual servers of this group's addresses. Those with a firewall mark have no
        // address (`None`), and go into the first group.
        for ip in ips.into_iter().map(Some).chain([None]) {
            for server in servers.remove(&ip).unwrap_or_default() {
                server.create(Some(&id), plan);
            }
        }
        if !plan.has_members(&id) && group.has_notify_scripts() {
            create_marker(&id, group, plan);
        }
        if plan.has_members(&id) {
            placement::create(&id, group, nodes, checks, plan);
        } else {
            report_empty(group, checks, plan);
        }
    }
    for server in servers.into_values().flatten().chain(strays) {
        if server.create(None, plan) && server.ip().is_some() {
            let text = format!(
                "no instance has the address of {}, so the cluster now manages that address; \
                 remove it from any other configuration",
                server.address
            );
            plan.differs(&server.place, text);
        }
    }
}

/// Adds a resource that only marks the master, for a group whose notify scripts do all the work.
fn create_marker(id: &str, group: &Group, plan: &mut Plan) {
    plan.at(&group.members[0][0].place);
    let marker = plan.id(&format!("{id}-master"));
    plan.push(NewResource::new(marker, "ocf:pacemaker:Dummy").monitored().in_group(id));
}

/// Reports the instances of a group that has nothing to run.
fn report_empty(group: &Group, checks: &mut checks::Checks<'_>, plan: &mut Plan) {
    let instances = || group.members.iter().flatten();
    for instance in instances().filter(|instance| instance.addresses.is_empty()) {
        let text = format!("'{}' has no address", instance.name);
        plan.not_understood(&instance.place, text);
    }
    let of_sync = group.sync.iter().flat_map(|sync| &sync.tracked);
    for tracked in instances().flat_map(|instance| &instance.tracked).chain(of_sync) {
        checks.skip(tracked);
    }
}

/// Returns the top-level blocks of a file, with misspelled keys corrected. Unknown blocks are
/// reported and dropped.
fn top_blocks(entries: Vec<Entry>, plan: &mut Plan) -> Vec<Entry> {
    let mut blocks = Vec::new();
    for entry in entries {
        if let Some((kind, reason)) = keys::unsupported_at_top(&entry.key) {
            plan.remark(kind, &entry.place, format!("{}: {reason}", entry.key));
            continue;
        }
        let known = keys::TOP.iter().chain(&["track_file"]).find(|key| **key == entry.key).copied();
        let Some(key) = known.or_else(|| model::nearest(&entry.key, keys::TOP)) else {
            let text = format!("unknown block '{}' in keepalived.conf", entry.key);
            plan.not_understood(&entry.place, text);
            continue;
        };
        if key != entry.key {
            let text =
                format!("'{}' is read as '{key}'; keepalived did not recognize it", entry.key);
            plan.corrected(&entry.place, text);
        }
        // `track_file` is the newer name of `vrrp_track_file`. The old name is used internally,
        // because inside an instance `track_file` is a list.
        let key = if key == "track_file" { "vrrp_track_file" } else { key };
        blocks.push(Entry { key: key.to_owned(), ..entry });
    }
    blocks
}

impl Config {
    fn take(&mut self, file: &File, position: usize, all: &[File], plan: &mut Plan) {
        let blocks = top_blocks(blocks::read(file, all, plan), plan);
        let script_user = plan.facts.script_user.clone().unwrap_or_default();
        let mut origin = Origin { file: position, node: file.node.clone(), script_user };
        let with_key = |key: &'static str| blocks.iter().filter(move |block| block.key == key);
        for block in with_key("global_defs") {
            self.global(block, &mut origin, plan);
        }
        self.tracked_so_far.clear();
        let server_groups: Vec<&Entry> = with_key("virtual_server_group").collect();
        for block in &blocks {
            match block.key.as_str() {
                "global_defs" | "virtual_server_group" => {}
                "vrrp_script" => self.define(block, Subject::Script, &origin, plan),
                "vrrp_track_process" => self.define(block, Subject::Process, &origin, plan),
                "vrrp_track_file" => self.define(block, Subject::File, &origin, plan),
                "vrrp_sync_group" => self.sync_groups.push(SyncGroup::read(block, &origin, plan)),
                "vrrp_instance" => {
                    let instance = Instance::read(block, &origin, plan);
                    let tracked = instance.tracked.iter();
                    self.tracked_so_far
                        .extend(tracked.map(|line| (line.subject, line.name.clone())));
                    self.instances.push(instance);
                }
                "virtual_server" => {
                    let user = Some(origin.script_user.as_str()).filter(|user| !user.is_empty());
                    for server in servers::read(block, &server_groups, user, plan) {
                        self.server(server, plan);
                    }
                }
                key => {
                    let text = format!(
                        "{key}: this setting never moved between nodes; add it to the network \
                         configuration of each node"
                    );
                    plan.skipped(&block.place, text);
                }
            }
        }
    }

    fn define(&mut self, block: &Entry, subject: Subject, origin: &Origin, plan: &mut Plan) {
        let definition = Definition::read(block, subject, origin, plan);
        let sides = self.definitions.entry((subject, definition.name.clone())).or_default();
        match sides.iter().find(|known| known.origin.file == origin.file) {
            Some(known) if known.is_equivalent_to(&definition) => {}
            Some(known) => {
                let text = format!(
                    "'{}' is defined differently at {}; that definition is used",
                    known.name, known.place
                );
                plan.not_understood(&block.place, text);
            }
            None => {
                if self.tracked_so_far.contains(&(subject, definition.name.clone())) {
                    let text = "keepalived ignored this definition, because it comes after an \
                        instance that tracks it; it now takes effect";
                    plan.corrected(&block.place, text);
                }
                sides.push(definition);
            }
        }
    }

    /// Adds a virtual server. If another node's file has already defined it, only reports
    /// differences.
    fn server(&mut self, server: VirtualServer, plan: &mut Plan) {
        let key = (server.address.clone(), server.get("protocol").map(str::to_owned));
        let at = *self.server_positions.entry(key).or_insert(self.servers.len());
        let Some(known) = self.servers.get(at) else {
            return self.servers.push(server);
        };
        if known.options != server.options || known.servers != server.servers {
            let text = format!(
                "{} is defined differently at {}; that definition is used on all nodes",
                server.address, known.place
            );
            plan.not_understood(&server.place, text);
        }
    }

    fn global(&mut self, block: &Entry, origin: &mut Origin, plan: &mut Plan) {
        for entry in keys::valid_entries(block, plan) {
            match entry.key.as_str() {
                "notification_email" => {
                    let lines = entry.children.iter();
                    let inside =
                        lines.flat_map(|line| std::iter::once(&line.key).chain(&line.values));
                    let mut known: BTreeSet<String> = self.mail.to.iter().cloned().collect();
                    let new = inside.chain(&entry.values).filter(|to| known.insert((*to).clone()));
                    self.mail.to.extend(new.cloned());
                }
                "notification_email_from" => {
                    set_once(&mut self.mail.from, entry.value().to_owned(), &entry, plan)
                }
                "smtp_server" => {
                    values::report_surplus(
                        entry.values.get(2..).unwrap_or_default(),
                        &entry.place,
                        plan,
                    );
                    let server = match entry.values.get(1).filter(|port| *port != "25") {
                        Some(port) => service::endpoint(entry.value(), port),
                        None => entry.value().to_owned(),
                    };
                    set_once(&mut self.mail.server, server, &entry, plan);
                }
                "script_user" => {
                    origin.script_user = commands::user(&entry.values, &entry.place, plan)
                }
                "enable_script_security" => {
                    let text = "enable_script_security: the permissions of scripts are not \
                        checked; make sure that only root can change them";
                    plan.differs(&entry.place, text);
                }
                "lvs_sync_daemon" => {
                    let mut words = entry.values.iter().skip_while(|word| *word != "id");
                    let id = words.nth(1).map(String::as_str);
                    crate::balancer::copy_connections(Some(entry.value()), id, plan);
                }
                key if key.ends_with("notify_fifo") || key.ends_with("_script") => {
                    let text = format!("{key}: not supported; use a notify script instead");
                    plan.manual_step(&entry.place, text);
                }
                key => {
                    let text = format!("{key}: the cluster has its own protocol and settings");
                    plan.skipped(&entry.place, text);
                }
            }
        }
    }
}

/// Sets a cluster-wide value from its first occurrence, and reports later lines that disagree.
fn set_once(slot: &mut Option<String>, value: String, entry: &Entry, plan: &mut Plan) {
    let known = slot.get_or_insert_with(|| value.clone());
    if *known != value {
        plan.differs(&entry.place, format!("{}: all nodes use {known}", entry.key));
    }
}

/// Adds the steps that form a cluster from the named nodes.
fn form_cluster(
    groups: &[Group],
    files: &[&File],
    named: &[String],
    names: &Names,
    plan: &mut Plan,
) {
    let pairs = || groups.iter().flat_map(|group| &group.members);
    // Derive the corosync token timeout from the advertisement interval. keepalived considered a
    // peer lost after slightly more than three intervals.
    let token = pairs().flatten().map(|instance| instance.advert_ms * 3).min();
    let place: SourceLocation = files.first().map(|file| file.place(0)).unwrap_or_default();
    if files.len() == 1 && pairs().all(|sides| sides.len() == 1) {
        let text = "this is the file of only one node; also import the other node's file: 'pcs \
            import NODE=FILE NODE=FILE'";
        plan.manual_step(&place, text);
    }
    // Raise the token timeout to at least one second. Otherwise a busy node could be mistaken for a
    // lost one.
    let token = token.map(|ms| ms.max(corosync_conf::TOKEN_MS_SAFE));
    if named.len() < 2 {
        if !plan.facts.has_cluster {
            let token = token.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
            let text = format!("create the cluster first: pcs cluster setup NAME NODE NODE{token}");
            plan.manual_step(&place, text);
        }
        return;
    }
    let instances: Vec<&Instance> = pairs().flatten().collect();
    let nodes = links(&instances, named, names, &place, plan);
    service::form_cluster("keepalived", &nodes, token, &place, plan);
}

/// Returns the nodes with their link addresses. These are the addresses that the user gave or,
/// failing that, keepalived's source addresses.
fn links(
    instances: &[&Instance],
    members: &[String],
    names: &Names,
    place: &SourceLocation,
    plan: &mut Plan,
) -> Vec<(String, Vec<String>)> {
    let service::Links { nodes, named, .. } = service::Links::of(members, names, place, plan);
    let source = |node: &String| {
        let mut own = instances.iter().filter(|side| side.origin.node.as_ref() == Some(node));
        Some((node.clone(), vec![own.find_map(|side| side.own_address.clone())?]))
    };
    let sources: Option<Vec<_>> = members.iter().map(source).collect();
    let interfaces: BTreeSet<&str> = instances.iter().map(|side| side.interface.as_str()).collect();
    if named == 0 && (sources.is_none() || interfaces.len() > 1) && !interfaces.is_empty() {
        let list = Vec::from_iter(interfaces.into_iter().take(8)).join(", ");
        let text = format!(
            "keepalived watched its peer on {list}. If the cluster's link is in another network \
             and only that link fails, both nodes take the addresses. Add a link with 'pcs import \
             NODE=ADDRESS …'"
        );
        plan.differs(place, text);
    }
    sources.filter(|_| named == 0).unwrap_or(nodes)
}
