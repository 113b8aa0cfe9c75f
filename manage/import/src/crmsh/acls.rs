//! Imports crmsh ACL roles, users and groups.

use action::{AclCreate, AclPermission, AclRoleCreate};

use super::objects::Object;
use crate::plan::Plan;

const RIGHTS: [&str; 3] = ["read", "write", "deny"];

/// Imports `user U role:R`, `acl_target U R`, or `user U read … write …`. Inline permissions become
/// a separate role.
pub(super) fn user(object: &Object, plan: &mut Plan) {
    let id = object.word(0);
    let roles = if RIGHTS.contains(&object.word(1)) {
        let own = format!("{id}-rights");
        role(&own, object, plan);
        vec![own]
    } else {
        let roles = object.words.iter().skip(1);
        roles.map(|word| word.trim_start_matches("role:").to_owned()).collect()
    };
    let is_group = object.kind == "acl_group";
    plan.push(AclCreate { name: id.to_owned(), is_group, roles });
}

/// Imports `role R read xpath:"…" write ref:ID …`.
pub(super) fn role(id: &str, object: &Object, plan: &mut Plan) {
    let mut permissions = Vec::new();
    let mut words = object.words.iter().skip(1);
    while let Some(right) = words.next() {
        let what = words.next().map(String::as_str).unwrap_or_default();
        if !RIGHTS.contains(&right.as_str()) {
            plan.not_understood(
                &object.place,
                format!("unknown permission '{right}'; use read, write or deny"),
            );
            return;
        }
        let (kind, subject) = what.split_once(':').unwrap_or((what, ""));
        let permission = |scope: &str, target: String| AclPermission::new(right, scope, &target);
        let set = |set: &str| {
            let (id, name) = subject.split_once(':').unwrap_or((subject, ""));
            let name =
                if name.is_empty() { String::new() } else { format!("/nvpair[@name='{name}']") };
            format!("//*[@id='{id}']/{set}{name}")
        };
        let path = match kind {
            "xpath" => subject.to_owned(),
            "ref" | "id" => {
                permissions.push(permission("id", subject.to_owned()));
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
                let text = format!(
                    "'{what}' cannot be converted to an XPath; add the permission with 'pcs acl \
                     permission add'"
                );
                plan.not_understood(&object.place, text);
                continue;
            }
        };
        permissions.push(permission("xpath", path));
    }
    plan.push(AclRoleCreate { role: id.to_owned(), description: None, permissions });
}
