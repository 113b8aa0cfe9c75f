//! Imports Piranha's lvs.cf: two directors, their virtual servers, and the services that run on the
//! active director.

mod blocks;

use std::collections::BTreeMap;

use crate::balancer::{Check, Server, VirtualServer, copy_connections};
use crate::file::{File, Format, Names, base_name};
use crate::plan::Plan;
use crate::service::{self, Address, duration, endpoint, milliseconds, prefix};
use crate::step::{constraint, quote};
use blocks::Block;

/// The location score for Piranha's `primary` node. It is lower than `STICKINESS`, so resources do
/// not fail back.
const PREFERENCE: &str = "50";
const STICKINESS: u32 = 100;

/// The keys that are not needed and are skipped, with the reason.
const SKIPPED: [(&str, &str); 15] = [
    ("serial_no", "only Piranha's web page used this counter"),
    ("heartbeat_port", "the cluster has its own port, 5405"),
    ("keepalive", "the heartbeat interval is derived from the totem token timeout"),
    ("rsh_command", "the cluster copies the configuration to all nodes"),
    ("debug_level", "the cluster logs to the journal"),
    ("monitor_links", "lost links are detected automatically"),
    ("hard_shutdown", "not supported"),
    ("primary_shared", "not supported"),
    ("backup_shared", "not supported"),
    ("reservation_conflict_action", "not supported"),
    ("sync", "the cluster copies the configuration to all nodes"),
    ("ipvsadm", "the director does not need an external program for this"),
    ("tcp_timeout", "set it with 'ipvsadm --set' on both nodes"),
    ("tcpfin_timeout", "set it with 'ipvsadm --set' on both nodes"),
    ("udp_timeout", "set it with 'ipvsadm --set' on both nodes"),
];

/// Imports each lvs.cf.
pub(crate) fn import(files: &[File], names: &Names, plan: &mut Plan) {
    for file in files.iter().filter(|file| file.format == Format::Piranha) {
        let config = blocks::read(file, plan);
        for (key, _, place) in &config.values {
            if let Some((_, why)) = SKIPPED.iter().find(|(name, _)| name == key) {
                plan.skipped(place, format!("{key}: {why}"));
                config.all(key);
            } else if key.ends_with("active_cmd") {
                config.all(key);
                let when = if *key == "active_cmd" { "became" } else { "was no longer" };
                let text = format!(
                    "{key} is no longer called; it ran when a node {when} the active one. Create a \
                     systemd unit for what it starts and stops, and add it with 'pcs resource \
                     create NAME systemd:NAME group GROUP --future'"
                );
                plan.manual_step(place, text);
            }
        }
        if config.get("heartbeat") == Some("0") {
            plan.differs(&config.place, "heartbeat = 0: the nodes always watch each other");
        }
        let primary = form_cluster(&config, names, plan);
        plan.note_no_fencing(&file.place(0));
        let group = plan.id("piranha");
        create(&config, &group, plan);
        plan.at(config.place_of("syncdaemon"));
        if config.is_on("syncdaemon") {
            copy_connections(config.get("syncd_iface"), config.get("syncd_id"), plan);
        }
        config.report_unused(plan);
        plan.at(&config.place);
        if !plan.has_members(&group) {
            plan.not_understood(
                &file.place(0),
                "the file has no active service that could be read",
            );
            continue;
        }
        service::set_stickiness(&group, STICKINESS, plan);
        if let Some(node) = primary {
            plan.push(constraint::prefer(&group, &node, PREFERENCE));
        }
    }
}

/// Adds the import steps that form the cluster if the node names are known. Returns the name of
/// Piranha's `primary` node.
fn form_cluster(config: &Block, names: &Names, plan: &mut Plan) -> Option<String> {
    let primary = config.get("primary").unwrap_or_default();
    let backup = config.get("backup").filter(|address| *address != "0.0.0.0");
    let token = config.get("deadtime").and_then(|text| milliseconds(text, 1_000.0));
    let place = &config.place;
    let private = [config.get("primary_private"), config.get("backup_private")]
        .map(|address| address.filter(|address| *address != "0.0.0.0"));
    let is_active = config.get("backup_active").is_none() || config.is_on("backup_active");
    let Some(backup) = backup.filter(|_| is_active) else {
        plan.note_node_count(1, place);
        let text = "the file has no active backup, so the service cannot fail over";
        plan.manual_step(place, text);
        return names.get(primary).cloned();
    };
    let (Some(first), Some(second)) = (names.get(primary), names.get(backup)) else {
        let text = format!(
            "the names of the nodes with these addresses are unknown; give them with 'pcs import \
             NODE={} NODE={} {}'",
            quote(primary),
            quote(backup),
            quote(&place.file)
        );
        plan.manual_step(place, text);
        return names.get(primary).cloned();
    };
    let mut nodes =
        [(first.clone(), vec![primary.to_owned()]), (second.clone(), vec![backup.to_owned()])];
    match private {
        [Some(of_primary), Some(of_backup)] => {
            nodes[0].1.push(of_primary.to_owned());
            nodes[1].1.push(of_backup.to_owned());
        }
        [None, None] => {}
        [of_primary, _] => {
            let key = if of_primary.is_some() { "primary_private" } else { "backup_private" };
            let text = format!("{key}: a second link needs an address of each node");
            plan.skipped(config.place_of(key), text);
        }
    }
    service::form_cluster("piranha", &nodes, token, place, plan);
    Some(first.clone())
}

/// Creates the addresses, virtual servers and services in one group, because Piranha ran them all
/// on the same node.
fn create(config: &Block, group: &str, plan: &mut Plan) {
    let mut created = BTreeMap::new();
    let mut address = |block: &Block, key: &str, mask: &str, plan: &mut Plan| {
        let (words, mask, place) = (block.all(key), block.get(mask), block.place_of(key));
        let Some(ip) = words.first() else { return };
        if !service::is_ip(ip) {
            plan.not_understood(place, format!("'{ip}' is not an IP address"));
            return;
        }
        let settings = (words.get(1).cloned(), mask.map(str::to_owned));
        if let Some(first) = created.get(ip) {
            if *first != settings {
                let text = format!("{ip} keeps the interface, label and netmask of its first line");
                plan.skipped(place, text);
            }
            return;
        }
        created.insert(ip.clone(), settings);
        plan.at(place);
        let (interface, label) = match words.get(1).map(|text| text.split_once(':')) {
            Some(Some((interface, label))) => (Some(interface.to_owned()), Some(label.to_owned())),
            _ => (words.get(1).cloned(), None),
        };
        let prefix = mask.and_then(|mask| prefix(ip, mask));
        Address { ip: ip.clone(), prefix, interface, label, broadcast: None }.create(group, plan);
    };
    let forward = match config.get("network").unwrap_or("nat") {
        "direct" => "dr",
        "tunnel" => "tun",
        _ => "nat",
    };
    if forward == "nat" {
        address(config, "nat_router", "nat_nmask", plan);
    }
    let wanted = match config.get("service") {
        Some("fos") => "failover",
        _ => "virtual",
    };
    for block in &config.children {
        if block.kind != wanted {
            let text = format!(
                "'{}' is not imported, because the file enables only {wanted} services",
                block.name
            );
            plan.skipped(&block.place, text);
            continue;
        }
        if !block.is_on("active") {
            plan.skipped(&block.place, format!("'{}' was not active", block.name));
            continue;
        }
        address(block, "address", "vip_nmask", plan);
        plan.at(&block.place);
        if wanted == "virtual" {
            virtual_server(block, forward, plan).create(Some(group), plan);
        } else {
            failover(block, group, plan);
        }
        block.report_unused(plan);
    }
}

fn virtual_server(block: &Block, forward: &str, plan: &mut Plan) -> VirtualServer {
    let port = &port(block, "80", plan);
    let ip = block.get("address").unwrap_or_default();
    let mut server = VirtualServer {
        place: block.place.clone(),
        name: block.name.clone(),
        address: match block.get("fwmark") {
            Some(mark) => format!("fwmark:{mark}"),
            None => endpoint(ip, port),
        },
        ..VirtualServer::default()
    };
    server.set("scheduler", block.get("scheduler").unwrap_or("wlc"));
    server.set("forward", forward);
    if block.get("protocol") == Some("udp") {
        server.set("protocol", "udp");
    }
    if let Some(seconds) = block.get("persistent").filter(|seconds| *seconds != "0") {
        server.set("persistence", seconds);
        if let Some(mask) = block.get("pmask").filter(|mask| *mask != "255.255.255.255") {
            server.set("granularity", mask);
        }
    }
    if block.is_on("quiesce_server") {
        server.set("inhibit", "yes");
    }
    if let Some(sorry) = block.get("sorry_server") {
        server.set("sorry", endpoint(sorry, port));
    }
    let time = block.get("timeout").and_then(|text| milliseconds(text, 1_000.0)).unwrap_or(10_000);
    server.set("interval", duration(time));
    server.set("timeout", duration(time));
    // In Piranha, one failed check removes a server, and it must then stay up for the `reentry`
    // time.
    server.set("retries", "0");
    let reentry = block.get("reentry").and_then(|text| milliseconds(text, 1_000.0));
    server.set("return", duration(reentry.unwrap_or(180_000)));
    if block.get("load_monitor").is_some_and(|program| program != "none") {
        let text = "load_monitor: not supported; the weights stay fixed";
        plan.skipped(&block.place, text);
    }
    server.servers = real_servers(block, port, plan);
    server
}

/// Returns the active real servers of a virtual server that has this port.
fn real_servers(block: &Block, port: &str, plan: &mut Plan) -> Vec<Server> {
    let mut servers = Vec::new();
    let is_mark = block.get("fwmark").is_some();
    let common = check(block, port, plan);
    for real in block.children.iter().filter(|inside| inside.kind == "server") {
        let Some(ip) = real.get("address") else {
            plan.not_understood(&real.place, format!("'{}' has no address", real.name));
            continue;
        };
        if !real.is_on("active") {
            plan.skipped(&real.place, format!("'{}' was not active", real.name));
            continue;
        }
        if !service::is_ip(ip) {
            let text =
                format!("'{ip}' is not an IP address; replace the host name with its address");
            plan.not_understood(&real.place, text);
            continue;
        }
        let weight = real.get("weight").filter(|weight| *weight != "1");
        if weight.is_some_and(|weight| weight.parse::<u32>().is_err()) {
            let text = format!("weight '{}' is not a number", weight.unwrap_or_default());
            plan.not_understood(&real.place, text);
        }
        let own_port = &self::port(real, port, plan);
        let mut check = common.clone();
        check.what = check.what.replace("%h", ip).replace("%p", own_port);
        servers.push(Server {
            ip: ip.to_owned(),
            port: Some(own_port.to_owned()).filter(|own| own != port || is_mark),
            weight: weight.filter(|weight| weight.parse::<u32>().is_ok()).map(str::to_owned),
            max: None,
            check,
        });
    }
    servers
}

/// Returns the numeric port of a service or server, or `usual` if it has no valid one.
fn port(block: &Block, usual: &str, plan: &mut Plan) -> String {
    let Some(written) = block.get("port") else { return usual.to_owned() };
    service::port(written).unwrap_or_else(|| {
        plan.not_understood(&block.place, format!("'{written}' is not a valid port"));
        usual.to_owned()
    })
}

fn check(block: &Block, port: &str, plan: &mut Plan) -> Check {
    let expect = block.get("expect").filter(|text| *text != "*");
    if block.is_on("use_regex") && expect.is_some() {
        plan.differs(&block.place, "use_regex: 'expect' is read as plain text");
    }
    if block.get("send_program").is_some() {
        let program = block.command("send_program");
        let Some(expected) = expect else { return Check::new(format!("command:{program}")) };
        // Compare the program's whole output with the `expect` text, because Piranha required an
        // exact match.
        let quoted = model::shell::single_quoted(expected);
        return Check::new(format!("command:test \"$({program})\" = {quoted}"));
    }
    let send = block.get("send").unwrap_or_default();
    let is_udp = block.get("protocol") == Some("udp");
    let request = match send.split_once(' ') {
        _ if is_udp => None,
        Some(("GET" | "HEAD", rest)) => rest.split([' ', '\\']).next(),
        _ if send.is_empty() && expect.is_none() && port == "80" => Some("/"),
        _ => None,
    };
    let Some(path) = request else {
        if !send.is_empty() || expect.is_some() {
            let text = "only the connection is checked. To check the response, use \
                check=command:LINE";
            plan.differs(&block.place, text);
        }
        return Check::new(if is_udp { "udp" } else { "tcp" });
    };
    let mut lines = send.split("\\n").map(|line| line.trim_end_matches("\\r"));
    if lines.any(|line| line.contains(": ")) {
        let text = "send: the check requests the path, without the headers of this line";
        plan.differs(block.place_of("send"), text);
    }
    let mut check = Check::new(format!("http:{path}"));
    match expect {
        // Accept any HTTP status, because Piranha compared only the response text and ignored the
        // status code.
        None | Some("HTTP") => check.options.push(("status", "any".to_owned())),
        Some(text) if text.starts_with("HTTP") => {
            let code = text.split_whitespace().find(|word| {
                word.len() == 3 && word.parse().is_ok_and(|code: u16| (100..600).contains(&code))
            });
            check.options.push(("status", code.unwrap_or("any").to_owned()));
        }
        Some(_) => {
            let text = "the status of the response is checked instead of its first words; to check \
                the text, use expect=REGEX";
            plan.differs(&block.place, text);
        }
    }
    check
}

/// Creates the resource for a `failover` service, which ran on the active node.
fn failover(block: &Block, group: &str, plan: &mut Plan) {
    let command = block.all("start_cmd").join(" ");
    let words: Vec<&str> = command.split_whitespace().collect();
    let name = match words.as_slice() {
        [program, "start"] if program.contains("init.d/") => Some(base_name(program)),
        [program, name, "start"] if base_name(program) == "service" => Some(*name),
        [program, "start", name] if base_name(program) == "systemctl" => Some(*name),
        _ => None,
    };
    let Some(name) = name else {
        let text = format!(
            "'{}' has its own start command. Create a systemd unit for it, and add it with 'pcs \
             resource create {} systemd:… group {group} --future'",
            block.name,
            quote(&block.name)
        );
        plan.not_understood(&block.place, text);
        return;
    };
    service::create(name, group, &block.place, plan);
    let stop = block.all("stop_cmd").join(" ");
    if !stop.is_empty() && stop != command.replace("start", "stop") {
        let text = format!("'{}': systemd stops it; stop_cmd is not run", block.name);
        plan.differs(&block.place, text);
    }
    for server in &block.children {
        plan.skipped(
            &server.place,
            format!("'{}': a failover service has no servers", server.name),
        );
    }
    let checks = ["send", "expect", "send_program"].map(|key| block.get(key));
    if checks.iter().any(Option::is_some) {
        let text =
            format!("'{}' is monitored through systemd; its responses are not checked", block.name);
        plan.differs(&block.place, text);
    }
}
