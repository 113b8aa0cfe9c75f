//! Converts the scripts in haresources to cluster resources.

use std::collections::BTreeSet;

use super::haresources::{Group, Resource};
use super::{prefer, prefer_promotion};
use crate::file::File;
use crate::plan::Plan;
use crate::service::{self, Address, Mail, is_ip, prefix};
use crate::step::{NewResource, constraint, quote};

/// The state shared by all lines of haresources during the import.
#[derive(Debug)]
pub(super) struct ImportContext<'a> {
    pub(super) files: &'a [File],
    /// The names of the ldirectord files already imported for an earlier haresources line.
    pub(super) used: BTreeSet<String>,
    pub(super) mail: Mail,
    /// The stickiness of each group, or `None` if there is no ha.cf.
    pub(super) stickiness: Option<u32>,
    /// The groups with a resource that the user must create manually.
    pub(super) incomplete_groups: BTreeSet<String>,
}

/// Agent parameters with constant values.
type Fixed = &'static [(&'static str, &'static str)];

/// The scripts that map directly to an agent. Each entry has the script, the agent, the parameter
/// for each argument, and constant parameters.
const AGENTS: [(&str, &str, &[&str], Fixed); 9] = [
    ("Filesystem", "ocf:heartbeat:Filesystem", &["device", "directory", "fstype", "options"], &[]),
    ("LVM", "ocf:heartbeat:LVM-activate", &["vgname"], &[("vg_access_mode", "system_id")]),
    ("Raid1", "ocf:heartbeat:mdraid", &["mdadm_conf", "md_dev"], &[]),
    ("apache", "ocf:heartbeat:apache", &["configfile"], &[]),
    ("db2", "ocf:heartbeat:db2", &["instance"], &[]),
    ("IPsrcaddr", "ocf:heartbeat:IPsrcaddr", &["ipaddress"], &[]),
    ("Xinetd", "ocf:heartbeat:Xinetd", &["service"], &[]),
    ("portblock", "ocf:heartbeat:portblock", &["protocol", "portno", "action"], &[]),
    // Set `mondelay` to 0, because this agent also sleeps in its monitor, by default for longer
    // than the timeout.
    ("Delay", "ocf:heartbeat:Delay", &["startdelay", "stopdelay"], &[("mondelay", "0")]),
];

/// The supported Heartbeat scripts that are not in `AGENTS`, with their number of arguments.
const OTHERS: [(&str, usize); 9] = [
    ("IPaddr", 1),
    ("IPaddr2", 1),
    ("IPv6addr", 1),
    ("drbddisk", 1),
    ("ldirectord", 1),
    ("LVSSyncDaemonSwap", 2),
    ("MailTo", 2),
    ("SendArp", usize::MAX),
    ("OCF", 2),
];

/// Returns all supported scripts with their number of arguments.
fn known_scripts() -> impl Iterator<Item = (&'static str, usize)> {
    AGENTS.iter().map(|(name, _, parameters, _)| (*name, parameters.len())).chain(OTHERS)
}

/// Creates the resources of a haresources line. Returns the id of the group, or of the DRBD clone
/// if there is no group.
pub(super) fn create(
    line: &Group,
    context: &mut ImportContext<'_>,
    plan: &mut Plan,
) -> Option<String> {
    let group = plan.id("service");
    let mut promoted = Vec::new();
    // Create the load balancers for `ldirectord` last, because each one joins the group of its
    // virtual address.
    let mut resources: Vec<&Resource> = line.resources.iter().collect();
    resources.sort_by_key(|resource| resource.script.eq_ignore_ascii_case("ldirectord"));
    for resource in resources {
        if let Some(clone) = create_resource(resource, &group, context, plan) {
            promoted.push(clone);
        }
    }
    plan.at(&line.place);
    let has_members = if plan.has_members(&group) {
        true
    } else if context.incomplete_groups.contains(&group) {
        // The group has only members that the user must create by hand. Mark it as missing, so that
        // its constraints are postponed too.
        plan.note_missing(&group, &line.place);
        true
    } else {
        false
    };
    if let Some(stickiness) = context.stickiness {
        for id in promoted.iter().chain(has_members.then_some(&group)) {
            service::set_stickiness(id, stickiness, plan);
        }
    }
    if !has_members {
        for clone in promoted.iter().filter(|_| !line.node.is_empty()) {
            prefer_promotion(clone, &line.node, plan);
        }
        return promoted.pop();
    }
    for clone in &promoted {
        plan.push(constraint::together((None, &group), (Some("Promoted"), clone)));
        plan.push(constraint::order(["promote", clone], ["start", &group], &[]));
        if line.resources.first().is_some_and(|first| first.script != "drbddisk") {
            let text = "the whole group starts after DRBD is promoted, including the resources \
                listed before DRBD";
            plan.differs(&line.place, text);
        }
    }
    if !line.node.is_empty() {
        prefer(&group, &line.node, plan);
    }
    Some(group)
}

/// Returns the canonical name of a resource's script, matching known scripts case-insensitively.
fn script(resource: &Resource, plan: &mut Plan) -> String {
    let mut known = known_scripts().map(|(name, _)| name);
    let written = &resource.script;
    match known.find(|name| name.eq_ignore_ascii_case(written)) {
        // Without arguments, `apache` refers to the distribution's service of that name.
        Some("apache") if resource.arguments.is_empty() => written.clone(),
        Some(name) if name != written && plan.facts.heartbeat_scripts.contains_key(written) => {
            written.clone()
        }
        Some(name) => {
            if name != written {
                let text = format!("'{written}' is read as '{name}'");
                plan.corrected(&resource.place, text);
            }
            name.to_owned()
        }
        None => written.clone(),
    }
}

/// Creates one resource of a haresources line. If it is a promotable clone on which `group`
/// depends, returns the clone's id.
fn create_resource(
    resource: &Resource,
    group: &str,
    context: &mut ImportContext<'_>,
    plan: &mut Plan,
) -> Option<String> {
    let place = &resource.place;
    let first = resource.argument(0);
    let script = script(resource, plan);
    plan.at(place);
    check_argument_count(&script, resource, plan);
    if first.is_some() && create_with_agent(&script, resource, group, plan) {
        return None;
    }
    match script.as_str() {
        "IPaddr" | "IPaddr2" | "IPv6addr" => match first.and_then(address) {
            Some(address) => {
                address.create(group, plan);
            }
            None => {
                let text = format!("'{}' is not an IP address", first.unwrap_or_default());
                plan.not_understood(place, text);
            }
        },
        "drbddisk" => return drbd(resource, plan),
        "ldirectord" => create_directors(resource, group, context, plan),
        "LVSSyncDaemonSwap" => {
            crate::balancer::copy_connections(resource.argument(1), None, plan);
        }
        "SendArp" => plan.skipped(place, "addresses are announced automatically"),
        "MailTo" => add_recipients(resource, context, plan),
        "OCF" => {
            context.incomplete_groups.insert(group.to_owned());
            leave_ocf_resource(resource, group, plan);
        }
        name if !needs_script(name, resource, plan) => {
            if service::create(name, group, place, plan) {
                let text = format!(
                    "'{name}' is imported as the systemd unit of that name. The unit must not \
                     start at boot, so run: systemctl disable {}",
                    quote(name)
                );
                plan.differs(place, text);
            }
        }
        name => create_script_resource(name, resource, group, plan),
    }
    None
}

fn check_argument_count(script: &str, resource: &Resource, plan: &mut Plan) {
    let count = known_scripts().find(|(name, _)| *name == script).map(|(_, count)| count);
    if let Some(count) =
        count.filter(|count| resource.arguments.iter().skip(*count).any(|word| !word.is_empty()))
    {
        let text = format!("'{script}' has too many arguments; the import supports {count}");
        plan.not_understood(&resource.place, text);
    }
}

/// Takes over the addresses of a `MailTo` resource.
fn add_recipients(resource: &Resource, context: &mut ImportContext<'_>, plan: &mut Plan) {
    let all =
        resource.argument(0).unwrap_or_default().split([',', ' ']).filter(|to| !to.is_empty());
    context.mail.to.extend(all.map(str::to_owned));
    if let Some(subject) = resource.argument(1) {
        let text = format!(
            "the subject '{subject}' is not used; the subject of each mail describes its event"
        );
        plan.skipped(&resource.place, text);
    }
}

/// Tells the user how to create an `OCF` resource, whose parameters are in another file.
fn leave_ocf_resource(resource: &Resource, group: &str, plan: &mut Plan) {
    let (kind, name) =
        (resource.argument(0).unwrap_or_default(), resource.argument(1).unwrap_or_default());
    let text = format!(
        "the resource with the agent {kind} is not imported, because its parameters are in \
         /etc/ha.d/conf/OCF/{kind}/{name}. Create it with 'pcs resource create {} \
         ocf:heartbeat:{} … group {group} --future'",
        quote(name),
        quote(kind)
    );
    plan.manual_step(&resource.place, text);
}

/// Creates a resource whose script has an equivalent in [`AGENTS`]. Returns `false` if it has none.
fn create_with_agent(script: &str, resource: &Resource, group: &str, plan: &mut Plan) -> bool {
    let Some((_, agent, parameters, fixed)) = AGENTS.iter().find(|(name, ..)| *name == script)
    else {
        return false;
    };
    let (place, first) = (&resource.place, resource.argument(0));
    if script == "Filesystem" && resource.argument(2).is_none() {
        let text = format!(
            "'{}' needs a file system type; add it after the directory, as in ::ext4 ('blkid' \
                 shows the type)",
            first.unwrap_or_default()
        );
        plan.not_understood(place, text);
        return true;
    }
    let name = match script {
        "Filesystem" => resource.argument(1).unwrap_or_default(),
        _ => first.unwrap_or_default(),
    };
    let id = plan.id(&format!("{}-{}", script.to_lowercase(), name.trim_matches('/')));
    let given = parameters
        .iter()
        .enumerate()
        .filter_map(|(at, parameter)| Some((*parameter, resource.argument(at)?)));
    plan.push(
        NewResource::new(id, *agent)
            .parameters(given)
            .parameters(fixed.iter().copied())
            .monitored()
            .in_group(group),
    );
    if script == "LVM" {
        let text = "set system_id_source=uname in lvm.conf on both nodes, so that only one \
                node can use the volume group";
        plan.manual_step(place, text);
    }
    true
}

/// Creates the load balancers of the file that an `ldirectord` resource names.
fn create_directors(
    resource: &Resource,
    group: &str,
    context: &mut ImportContext<'_>,
    plan: &mut Plan,
) {
    let place = &resource.place;
    let file = resource.argument(0).map_or("ldirectord.cf", crate::file::base_name);
    let Some(file) = context.files.iter().find(|known| known.base_name() == file) else {
        let text = format!("the virtual servers are in {file}; also import that file");
        plan.manual_step(place, text);
        return;
    };
    if !context.used.insert(file.name.clone()) {
        plan.not_understood(
            place,
            format!("an earlier line already uses the virtual servers of {}", file.name),
        );
        return;
    }
    crate::ldirectord::create(file, context.files, Some(group), plan);
}

/// Returns `true` if a resource must keep its script instead of becoming a systemd unit. Units take
/// no arguments, and Heartbeat searched `resource.d` first.
fn needs_script(name: &str, resource: &Resource, plan: &Plan) -> bool {
    // Heartbeat's own `apache` script only started the distribution's service.
    let is_in_resource_d = name != "apache" && plan.facts.heartbeat_scripts.contains_key(name);
    !resource.arguments.is_empty() || name.contains('/') || is_in_resource_d
}

/// Creates a resource that calls a script as Heartbeat did.
fn create_script_resource(name: &str, resource: &Resource, group: &str, plan: &mut Plan) {
    let script = plan.facts.heartbeat_scripts.get(name).map_or(name, String::as_str).to_owned();
    let given = resource.arguments.iter().filter(|argument| !argument.is_empty());
    let arguments = given.cloned().collect::<Vec<String>>().join(" ");
    let id = plan.id(crate::file::base_name(name));
    plan.push(
        NewResource::new(id, "ocf:systole:script")
            .parameter("script", &script)
            .parameters(
                Some(("arguments", arguments)).filter(|(_, arguments)| !arguments.is_empty()),
            )
            .monitored()
            .in_group(group),
    );
    let path = match script.starts_with('/') {
        true => script,
        false => format!("'{name}' in /etc/ha.d/resource.d or /etc/init.d"),
    };
    let text = format!(
        "keep the script {path} on all nodes. Its 'status' must print 'running' or 'OK' only on a node where it is started"
    );
    plan.manual_step(&resource.place, text);
}

fn drbd(resource: &Resource, plan: &mut Plan) -> Option<String> {
    let Some(name) = resource.argument(0) else {
        plan.not_understood(&resource.place, "drbddisk needs the name of a DRBD resource");
        return None;
    };
    let id = plan.id(&format!("drbd-{name}"));
    plan.push(
        NewResource::new(&id, "ocf:linbit:drbd")
            .parameter("drbd_resource", name)
            .operation("monitor", [("interval", "11s"), ("role", "Unpromoted")])
            .monitored_with([("role", "Promoted")])
            .in_promotable_clone(&[("notify", "true")]),
    );
    Some(format!("{id}-clone"))
}

/// Parses `IP[/MASK[/INTERFACE[:LABEL]][/BROADCAST]]`.
fn address(text: &str) -> Option<Address> {
    let mut parts = text.split('/');
    let ip = parts.next().filter(|ip| is_ip(ip))?;
    let mut address = Address { ip: ip.to_owned(), ..Address::default() };
    if let Some(mask) = parts.next() {
        address.prefix = Some(prefix(ip, mask)?);
    }
    for part in parts {
        if part.starts_with(|c: char| c.is_ascii_digit()) {
            if !is_ip(part) || address.broadcast.replace(part.to_owned()).is_some() {
                return None;
            }
        } else if !part.is_empty() && address.interface.is_some() {
            return None;
        } else if let Some((interface, label)) = part.split_once(':') {
            address.interface = Some(interface.to_owned());
            address.label = Some(label.to_owned());
        } else if !part.is_empty() {
            address.interface = Some(part.to_owned());
        }
    }
    Some(address)
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn an_address_has_its_mask_interface_label_and_broadcast() {
        let read = address("10.0.0.9/255.255.255.0/eth0:1/10.0.0.255").unwrap();
        assert_eq!(read.prefix.as_deref(), Some("24"));
        assert_eq!(read.interface.as_deref(), Some("eth0"));
        assert_eq!(read.label.as_deref(), Some("1"));
        assert_eq!(read.broadcast.as_deref(), Some("10.0.0.255"));
        assert_eq!(address("10.0.0.9/24/10.0.0.255").unwrap().interface, None);
        assert_eq!(address("ten"), None);
    }
}
