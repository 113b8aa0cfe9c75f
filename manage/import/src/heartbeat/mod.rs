//! Imports a Heartbeat version 1 cluster from ha.cf (nodes and links) and haresources (resources).

pub(crate) mod ha_cf;
mod haresources;
mod scripts;

use std::collections::BTreeSet;

use crate::file::{File, Format, Names};
use crate::plan::Plan;
use crate::remark::RemarkKind;
use crate::service::{self, Mail};
use crate::step::{NewResource, Step, constraint};
use ha_cf::HaCf;
use scripts::ImportContext;

/// The location score for a group's preferred node, the first word of its haresources line. It must
/// be lower than the stickiness used for `auto_failback off`.
const PREFERENCE: &str = "50";
const STICKINESS: u32 = 100;
/// The location score that a node gets for each ping host it can reach. It exceeds `STICKINESS` and
/// `PREFERENCE` combined.
const PER_HOST: u32 = 1_000;

/// The default time for which a starting cluster waits for the other nodes.
const START_WAIT_MS: u64 = 20_000;

/// Imports ha.cf, haresources and authkeys, if present. Returns the names of the ldirectord files
/// that were imported as part of a haresources group.
pub(crate) fn import(files: &[File], names: &Names, plan: &mut Plan) -> BTreeSet<String> {
    for file in files.iter().filter(|file| file.format == Format::AuthKeys) {
        let text = "the cluster generates its own key, and the old one is not used";
        plan.skipped(&file.place(0), text);
    }
    let settings = ha_cf::read(files, plan);
    let resources: Vec<&File> =
        files.iter().filter(|file| file.format == Format::HaResources).collect();
    if let Some(settings) = &settings {
        form_cluster(settings, names, plan);
        if settings.uses_pacemaker {
            let text = "haresources is not imported, because Heartbeat ignored it with 'crm yes'. \
                Also import the output of 'crm configure show'";
            plan.manual_step(&settings.place, text);
            let pings = settings.pings.iter().chain(settings.ping_groups.values());
            for place in pings.map(|ping| &ping.place).chain(&settings.deadping) {
                let text = "these hosts are not pinged, because ha.cf has 'crm yes'; use a clone \
                    of ocf:pacemaker:ping";
                plan.manual_step(place, text);
            }
            return BTreeSet::new();
        }
        set_properties(settings, plan);
        if resources.is_empty() {
            plan.manual_step(
                &settings.place,
                "import this file together with haresources, which lists the resources",
            );
        }
    }
    let mut groups = Vec::new();
    let stickiness =
        settings.as_ref().map(|settings| if settings.fails_back { 0 } else { STICKINESS });
    let mut context = ImportContext {
        files,
        used: BTreeSet::new(),
        mail: Mail::default(),
        stickiness,
        incomplete_groups: BTreeSet::new(),
    };
    for file in resources {
        let known = settings.as_ref().map(|settings| settings.nodes.clone()).unwrap_or_default();
        if settings.is_none() {
            if !plan.facts.has_cluster {
                let text =
                    "ha.cf is missing, so create the cluster manually with 'pcs cluster setup'";
                plan.manual_step(&file.place(0), text);
            }
            plan.note_no_fencing(&file.place(0));
        }
        for line in haresources::read(file, &known, plan) {
            groups.extend(scripts::create(&line, &mut context, plan));
        }
        let text =
            "every resource is now monitored every 10 s; Heartbeat did not monitor resources";
        plan.differs(&file.place(0), text);
    }
    context.mail.create(plan);
    if let Some(settings) = &settings {
        add_ping_resources(settings, &groups, plan);
    }
    context.used
}

fn form_cluster(settings: &HaCf, names: &Names, plan: &mut Plan) {
    if settings.nodes.is_empty() {
        plan.not_understood(
            &settings.place,
            "the file lists no node; add a line 'node NAME' for each",
        );
        return;
    }
    let nodes = links(settings, names, plan);
    service::form_cluster(&settings.name, &nodes, settings.deadtime_ms, &settings.place, plan);
}

/// Returns the nodes with their link addresses, and adds a note for the user about each
/// communication link in ha.cf.
fn links(settings: &HaCf, names: &Names, plan: &mut Plan) -> Vec<(String, Vec<String>)> {
    let service::Links { nodes, named: count, names_are_link } =
        service::Links::of(&settings.nodes, names, &settings.place, plan);
    let (kind, advice) = match count {
        _ if plan.facts.has_cluster => (RemarkKind::Skipped, "the cluster keeps its links"),
        0 => (
            RemarkKind::Todo,
            "the cluster uses the addresses that the node names resolve to. To add this link as a \
             second one, give each node's address on it: 'pcs import NODE=ADDRESS … FILE…'",
        ),
        1 if !names_are_link => (
            RemarkKind::Todo,
            "the given addresses are the cluster's only link, because the node names resolve to no \
             others. If the clients use another network, the loss of this link starts the service \
             on both nodes; also give each node's address in that network",
        ),
        _ => (RemarkKind::Skipped, "the cluster uses the links given to 'pcs cluster setup'"),
    };
    for (place, what) in &settings.links {
        plan.remark(kind, place, format!("{what}: {advice}"));
    }
    nodes
}

fn set_properties(settings: &HaCf, plan: &mut Plan) {
    if !settings.has_fencing {
        plan.note_no_fencing(&settings.place);
    }
    plan.at(&settings.place);
    if let Some(ms) = settings.initdead_ms.filter(|ms| *ms > START_WAIT_MS) {
        plan.push(Step::property("dc-deadtime", service::duration(ms)));
    }
}

/// Adds ping resources and rules that move the groups to the better connected node, as ipfail did.
fn add_ping_resources(settings: &HaCf, groups: &[String], plan: &mut Plan) {
    let watched = settings.pings.iter().map(|ping| (ping, "pingd".to_owned()));
    let several = settings.ping_groups.iter().map(|(name, ping)| (ping, format!("pingd-{name}")));
    let has_hosts = settings.pings.is_some() || !settings.ping_groups.is_empty();
    if let Some(place) = settings.deadping.as_ref().filter(|_| !settings.uses_ping || !has_hosts) {
        plan.skipped(place, "deadping: no resource depends on hosts that are pinged");
    }
    for (ping, attribute) in watched.chain(several) {
        if !settings.uses_ping {
            let text = "these hosts are not pinged; without 'respawn … ipfail', Heartbeat did not \
                move resources because of them";
            plan.skipped(&ping.place, text);
            continue;
        }
        if plan.is_full() {
            return;
        }
        plan.at(&ping.place);
        let is_group = attribute != "pingd";
        let id = plan.id(if is_group { &attribute } else { "ping" });
        let mut resource =
            NewResource::new(id, "ocf:pacemaker:ping").parameter("host_list", ping.hosts.join(" "));
        resource = if is_group {
            resource.parameter("name", &attribute)
        } else {
            resource.parameter("multiplier", settings.multiplier.unwrap_or(PER_HOST).to_string())
        };
        resource =
            resource.parameters(settings.dampen_ms.map(|ms| ("dampen", service::duration(ms))));
        plan.push(resource.monitored_with([("timeout", "60s")]).in_clone());
        for group in groups {
            plan.push(if is_group {
                constraint::rule(
                    group,
                    &[("score", &PER_HOST.to_string())],
                    &format!("{attribute} gt 0"),
                )
            } else {
                constraint::rule(
                    group,
                    &[("score-attribute", &attribute)],
                    &format!("defined {attribute}"),
                )
            });
        }
    }
}

/// Adds a location constraint for the node named in haresources.
fn prefer(group: &str, node: &str, plan: &mut Plan) {
    plan.push(constraint::prefer(group, node, PREFERENCE));
}

/// Adds a location constraint that prefers `node` for the promoted instance of a clone.
fn prefer_promotion(clone: &str, node: &str, plan: &mut Plan) {
    plan.push(constraint::rule(
        clone,
        &[("role", "Promoted"), ("score", PREFERENCE)],
        &format!("#uname eq {node}"),
    ));
}
