//! Imports crmsh ACL roles, users and groups.

use super::objects::Object;
use crate::plan::{Command, Plan, RemarkKind};

const RIGHTS: [&str; 3] = ["read", "write", "deny"];

/// Imports `user U role:R`, `acl_target U R`, or `user U read … write …`. Inline permissions become
/// a separate role.
pub(super) fn user(object: &Object, plan: &mut Plan) {
    let id = object.word(0);
    let kind = if object.kind == "acl_group" { "acl group create" } else { "acl user create" };
    let command = Command::new(kind).word(id);
    if RIGHTS.contains(&object.word(1)) {
        let made = format!("{id}-rights");
        role(&made, object, plan);
        plan.push(command.word(made));
        return;
    }
    let roles = object.words.iter().skip(1).map(|word| word.trim_start_matches("role:"));
    plan.push(command.words(roles));
}

/// Imports `role R read xpath:"…" write ref:ID …`.
pub(super) fn role(id: &str, object: &Object, plan: &mut Plan) {
    let mut command = Command::new("acl role create").word(id);
    let mut words = object.words.iter().skip(1);
    while let Some(right) = words.next() {
        let what = words.next().map(String::as_str).unwrap_or_default();
        if !RIGHTS.contains(&right.as_str()) {
            plan.remark(
                RemarkKind::NotUnderstood,
                &object.place,
                format!("'{right}': read, write or deny?"),
            );
            return;
        }
        let (kind, subject) = what.split_once(':').unwrap_or((what, ""));
        let set = |set: &str| {
            let (id, name) = subject.split_once(':').unwrap_or((subject, ""));
            let name =
                if name.is_empty() { String::new() } else { format!("/nvpair[@name='{name}']") };
            format!("//*[@id='{id}']/{set}{name}")
        };
        let path = match kind {
            "xpath" => subject.to_owned(),
            "ref" | "id" => {
                command = command.words([right.as_str(), "id", subject]);
                continue;
            }
            "cib" => "/cib".to_owned(),
            "status" => "/cib/status".to_owned(),
            "meta" => set("meta_attributes"),
            "params" => set("instance_attributes"),
            "utilization" => set("utilization"),
            "property" if subject.is_empty() => "//crm_config/cluster_property_set".to_owned(),
            "property" => {
                format!("//crm_config/cluster_property_set/nvpair[@name='{subject}']")
            }
            "location" => {
                format!(
                    "//constraints/rsc_location[@id='cli-prefer-{subject}' and @rsc='{subject}']"
                )
            }
            "node" => format!("//nodes/node[@uname='{subject}']"),
            _ => {
                let text =
                    format!("'{what}' has no XPath here: add it with 'pcs acl permission add'");
                plan.remark(RemarkKind::NotUnderstood, &object.place, text);
                continue;
            }
        };
        command = command.words([right.as_str(), "xpath", &path]);
    }
    plan.push(command);
}
