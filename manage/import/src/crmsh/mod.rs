//! Imports a Pacemaker configuration in crmsh syntax, as printed by `crm configure show`.

mod acls;
mod alerts;
mod clones;
mod constraints;
mod devices;
mod fencing;
mod groups;
pub(crate) mod objects;
mod resources;
mod rules;
mod settings;
mod tags;
mod words;
mod xml;

use std::collections::BTreeSet;

use action::{NodeAttributes, NodeStandby, NodeUtilization, TagCreate};

use crate::file::{File, Format};
use crate::plan::Plan;
use crate::step::quote;
use objects::Object;
use words::{is_label, pair};

/// The crmsh keywords that start a constraint.
const CONSTRAINTS: [&str; 5] = ["location", "colocation", "collocation", "order", "rsc_ticket"];

/// Imports all files in crmsh format.
pub(crate) fn import(files: &[File], plan: &mut Plan) {
    for file in files.iter().filter(|file| file.format == Format::Crmsh) {
        let mut objects = objects::read(file, plan);
        let devices = devices::ExtractedDevices::take_from(&mut objects, plan);
        let each = |kinds: &[&str], plan: &mut Plan, create: &dyn Fn(&Object, &mut Plan)| {
            for object in objects.iter().filter(|object| kinds.contains(&object.kind.as_str())) {
                if plan.is_full() {
                    return;
                }
                plan.at(&object.place);
                create(object, plan);
            }
        };
        each(&["property", "rsc_defaults", "op_defaults"], plan, &settings::set);
        // Objects are imported by kind, because one may refer to another that is defined later.
        each(&["xml"], plan, &xml::create_resource);
        resources::create(&objects, plan);
        each(&["node"], plan, &node);
        each(&["tag"], plan, &|object, plan| {
            let id = object.word(0).trim_end_matches(':');
            let members = object.words.iter().skip(1).filter(|word| *word != ":");
            let mut seen = BTreeSet::new();
            let members = members.filter(|member| seen.insert(*member));
            let members = members.flat_map(|member| devices.replacements(member));
            let members = members.map(str::to_owned).collect();
            plan.push(TagCreate { tag: id.to_owned(), resources: members });
        });
        let (clones, groups) = (clones::Clones::of(&objects), groups::Groups::of(&objects));
        let tags = tags::Tags::of(&objects);
        each(&CONSTRAINTS, plan, &|object, plan| {
            let object = tags.expand(object, plan);
            let object = object.and_then(|object| devices.rewrite_constraint(object, plan));
            if let Some(object) = object.and_then(|object| clones.rewrite_constraint(&object, plan))
            {
                constraints::create(&object, &groups, plan);
            }
        });
        each(&["xml"], plan, &xml::create_other);
        each(&["fencing_topology"], plan, &fencing::levels);
        each(&["role"], plan, &|object, plan| acls::role(object.word(0), object, plan));
        each(&["user", "acl_target", "acl_group"], plan, &acls::user);
        each(&["alert"], plan, &alerts::create);
        if objects.is_empty() {
            plan.not_understood(&file.place(0), "the file contains no crm configuration");
        }
    }
    fencing::report_missing_device(plan);
}

/// Imports the attributes from `node [ID:] NAME[:KIND] [attributes a=b…] [utilization a=b…]`. The
/// node itself is not added to the cluster.
fn node(object: &Object, plan: &mut Plan) {
    let mut words = object.words.iter().filter(|word| !word.starts_with("$id=") && !is_label(word));
    let Some(name) = words.next() else { return };
    let (name, kind) = name.split_once(':').unwrap_or((name, "member"));
    if !["member", "normal", "remote"].contains(&kind) {
        plan.skipped(&object.place, format!("node '{name}' has the unsupported type {kind}"));
    }
    if kind == "remote" {
        let text = format!(
            "this is a remote node; set it up with 'pcs cluster node add-remote {}'",
            quote(name)
        );
        plan.manual_step(&object.place, text);
    }
    let mut is_utilization = false;
    for word in words {
        let node = name.to_owned();
        match pair(word) {
            None if word == "attributes" => is_utilization = false,
            None if word == "utilization" => is_utilization = true,
            Some(("standby", value)) => {
                if ["on", "true", "yes", "y", "1"].contains(&value.to_lowercase().as_str()) {
                    plan.push(NodeStandby::of(node));
                }
            }
            Some(pair) if is_utilization => {
                plan.push(NodeUtilization { node, utilization: [pair].into() })
            }
            Some(pair) => plan.push(NodeAttributes { node, attributes: [pair].into() }),
            None => plan.not_understood(&object.place, format!("'{word}' has no value")),
        }
    }
}
