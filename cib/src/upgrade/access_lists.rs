//! Upgrades ACLs from before schema 2.0, where users could have permissions without a role.

use crate::tree::{Content, Element};

pub(super) fn convert(configuration: &mut Element) {
    let Some(lists) = configuration.child_mut("acls") else { return };
    let mut new = Vec::new();
    for content in std::mem::take(lists.content_mut()) {
        match content {
            Content::Element(list) if list.name() == "acl_user" => {
                new.extend(target_of(&list).into_iter().map(Content::from));
            }
            Content::Element(list) if list.name() == "acl_role" => {
                new.push(role_of(&list, list.id().unwrap_or_default()).into());
            }
            other => new.push(other),
        }
    }
    *lists.content_mut() = new;
}

/// Converts an `acl_user` to an `acl_target`. The user's direct permissions become a new role.
fn target_of(user: &Element) -> Vec<Element> {
    let id = user.id().unwrap_or_default();
    let mut target = Element::new("acl_target").with("id", id);
    let mut made = Vec::new();
    for reference in user.children_named("role_ref") {
        target.push(Element::new("role").with("id", reference.id().unwrap_or_default()));
    }
    if user.children().any(|child| child.name() != "role_ref") {
        let role = format!("auto-{id}");
        target.push(Element::new("role").with("id", role.clone()));
        made.push(role_of(user, &role));
    }
    made.insert(0, target);
    made
}

fn role_of(old: &Element, id: &str) -> Element {
    let mut role = Element::new("acl_role").with("id", id);
    if let Some(description) = old.get("description") {
        role.set("description", description);
    }
    for permission in old.children() {
        if !matches!(permission.name(), "read" | "write" | "deny") {
            if permission.name() == "acl_permission" {
                role.push(permission.clone());
            }
            continue;
        }
        let mut new = Element::new("acl_permission")
            .with("id", permission.id().unwrap_or_default())
            .with("kind", permission.name());
        for (from, to) in [("xpath", "xpath"), ("ref", "reference"), ("tag", "object-type")] {
            if let Some(value) = permission.get(from) {
                new.set(to, value);
            }
        }
        if let Some(value) = permission.get("attribute") {
            new.set("attribute", value);
        }
        role.push(new);
    }
    role
}
