//! Imports ldirectord.cf: virtual servers with their real servers and checks.

mod check;
mod options;
mod servers;

use crate::balancer::VirtualServer;
use crate::file::File;
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{Mail, duration, endpoint, milliseconds};
use options::{Options, Section};

/// Creates the virtual servers of a file, in `group` if given. `files` lists all imported files.
pub(crate) fn create(file: &File, files: &[File], group: Option<&str>, plan: &mut Plan) {
    let (global, sections) = options::read(file, plan);
    for (_, other, place) in global.0.iter().filter(|(name, ..)| *name == "execute") {
        if !files.iter().any(|known| known.base_name() == crate::file::base_name(other)) {
            let text = format!("execute: a second ldirectord uses {other}; also import that file");
            plan.manual_step(place, text);
        }
    }
    let mut mail =
        Mail { from: global.get("emailalertfrom").map(str::to_owned), ..Mail::default() };
    mail.take(&global);
    for section in &sections {
        mail.take(&section.options);
        let Some(server) = virtual_server(section, &global, plan) else { continue };
        if server.create(group, plan)
            && let Some(ip) = server.ip().filter(|_| group.is_none())
        {
            let text = format!(
                "the cluster now also manages the address {ip}; remove it from any other \
                 configuration"
            );
            plan.differs(&file.place(0), text);
        }
    }
    if sections.is_empty() {
        plan.not_understood(&file.place(0), "the file has no line 'virtual=ADDRESS:PORT'");
    }
    mail.create(plan);
}

impl Mail {
    fn take(&mut self, options: &Options) {
        let to = options.get("emailalert").unwrap_or_default();
        for address in to.split([',', ' ']).filter(|address| !address.is_empty()) {
            if !self.to.iter().any(|known| known == address) {
                self.to.push(address.to_owned());
            }
        }
        if let Some(server) = options.get("smtp") {
            self.server = Some(server.to_owned());
        }
    }
}

fn virtual_server(section: &Section, global: &Options, plan: &mut Plan) -> Option<VirtualServer> {
    let place = &section.place;
    let of = |name: &str| section.options.get(name).or_else(|| global.get(name));
    let Some(service) = servers::service(&section.address) else {
        let text = format!("'{}' is neither ADDRESS:PORT nor a firewall mark", section.address);
        plan.not_understood(place, text);
        return None;
    };
    let (ip, port) = &service;
    let mut server = VirtualServer { place: place.clone(), ..VirtualServer::default() };
    match ip {
        Some(ip) => {
            server.name = format!("director-{ip}-{port}");
            server.address = endpoint(ip, port);
        }
        None => {
            server.name = format!("director-fwmark-{port}");
            server.address = format!("fwmark:{port}");
        }
    }
    server.set("scheduler", section.options.get("scheduler").unwrap_or("wrr"));
    let protocol = match section.options.get("protocol") {
        Some("fwm") | None if ip.is_none() => None,
        Some(protocol) => Some(protocol.to_lowercase()),
        None if port == "53" => Some("udp".to_owned()),
        None => None,
    };
    if let Some(protocol) = protocol.as_ref().filter(|protocol| *protocol != "tcp") {
        server.set("protocol", protocol);
    }
    if let Some(seconds) = section.options.get("persistent").filter(|seconds| *seconds != "0") {
        server.set("persistence", seconds);
    }
    if let Some(mask) = section.options.get("netmask") {
        server.set("granularity", mask);
    }
    if section.options.is_yes("ops") {
        server.set("ops", "yes");
    }
    if of("quiescent") == Some("yes") {
        server.set("inhibit", "yes");
    }
    if let Some(fallback) = of("fallback").or_else(|| of("fallback6")) {
        let host = fallback.split_whitespace().next().unwrap_or_default();
        let (ip, own) = servers::host_and_port(host);
        match own.as_deref().or(server.ip().map(|_| &port[..])) {
            Some(port) => server.set("sorry", endpoint(&ip, port)),
            None => {
                let text = format!(
                    "fallback {ip} needs a port, because a firewall mark has none; add sorry={}",
                    endpoint(&ip, "PORT")
                );
                plan.manual_step(&section.place, text);
            }
        }
    }
    if let Some(command) = of("fallbackcommand") {
        let protocol = protocol.as_deref().unwrap_or("tcp");
        server.set("quorum_down", format!("{command} start {} {protocol}", server.address));
        server.set("quorum_up", format!("{command} stop {} {protocol}", server.address));
    }
    let is_udp = protocol.as_deref() == Some("udp");
    let checks = check::Checks { section, global, port, is_udp };
    servers::add(&mut server, section, &checks, plan);
    set_timing(&mut server, &checks, &of, place, plan);
    Some(server)
}

/// Sets the interval, timeout and retry count of the checks.
fn set_timing<'a>(
    server: &mut VirtualServer,
    checks: &check::Checks<'_>,
    of: &impl Fn(&str) -> Option<&'a str>,
    place: &SourceLocation,
    plan: &mut Plan,
) {
    let mut time = |names: [&str; 2], default: u64| {
        let written = names.iter().find_map(|name| of(name));
        let ms = written.map(|text| milliseconds(text, 1_000.0));
        if ms == Some(None) {
            let text = format!("'{}' is not a valid duration", written.unwrap_or_default());
            plan.not_understood(place, text);
        }
        duration(ms.flatten().unwrap_or(default))
    };
    let interval = time(["checkinterval", "checkinterval"], 10_000);
    let timeout = match checks.negotiates() {
        true => time(["negotiatetimeout", "checktimeout"], 30_000),
        false => time(["checktimeout", "negotiatetimeout"], 5_000),
    };
    server.set("interval", interval);
    server.set("timeout", timeout);
    let failures = of("failurecount").or_else(|| of("checkcount"));
    let count = failures.and_then(|text| text.parse::<u32>().ok()).unwrap_or(1);
    server.set("retries", count.saturating_sub(1).to_string());
}
