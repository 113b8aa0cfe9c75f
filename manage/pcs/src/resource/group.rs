//! Adds resources to groups and removes them.

use std::sync::Arc;

use cib::{Content, Element};

use super::{find, find_mut, kind, members, parent};
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::report::{Failed, Outcome};

/// The constraint attributes that refer to a resource.
const RESOURCE_ATTRIBUTES: [&str; 4] = ["rsc", "with-rsc", "first", "then"];

/// The position at which to insert into an ordered list, such as a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InsertPosition {
    #[default]
    End,
    /// Before the member with this id.
    Before(String),
    /// After the member with this id.
    After(String),
}

impl InsertPosition {
    /// Returns the id of the neighbouring member, if any.
    pub fn adjacent(&self) -> Option<&str> {
        match self {
            Self::End => None,
            Self::Before(id) | Self::After(id) => Some(id),
        }
    }
}

/// Checks that the resources in `added` can be inserted into `group` at `place`.
pub fn check_place(env: &mut Environment<'_>, group: &str, place: &InsertPosition, added: &[&str]) {
    if check_adjacent(env, place) {
        check_name(env, group);
        check_inside(env, group, place, added);
    }
}

/// Finds the configuration element with this id.
fn existing<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    // Exclude ACL users, whose `id` is a user name and not an element id.
    crate::references::find_configured(cib, id).filter(|element| element.name() != "acl_target")
}

/// Checks that the resource next to which `place` inserts exists in the CIB.
pub(super) fn check_adjacent(env: &mut Environment<'_>, place: &InsertPosition) -> bool {
    let missing = place.adjacent().filter(|adjacent| existing(&env.cib, adjacent).is_none());
    if let Some(adjacent) = missing {
        let message = super::not_found(&env.cib, adjacent, &[]);
        env.error(message);
    }
    missing.is_none()
}

/// Validates the name of the group if the group does not exist yet.
pub(super) fn check_name(env: &mut Environment<'_>, group: &str) {
    if existing(&env.cib, group).is_none() {
        env.check_id(group, "group name");
    }
}

/// Checks that `place` is a valid position in the group. Returns `false` if the id `group` belongs
/// to something other than a group.
fn check_inside(
    env: &mut Environment<'_>,
    group: &str,
    place: &InsertPosition,
    added: &[&str],
) -> bool {
    let inside = match existing(&env.cib, group) {
        Some(element) if element.name() == "group" => {
            place.adjacent().is_none_or(|a| members(element).any(|m| m.id() == Some(a)))
        }
        Some(_) => {
            env.error(Message::IdOfOtherKind { id: group.into(), expected: vec!["group".into()] });
            return false;
        }
        // Reject an id that is in use without having an element, which is the case for a guest
        // node's name.
        None if ids::exists(&env.cib, group) => {
            env.error(Message::IdOfOtherKind { id: group.into(), expected: vec!["group".into()] });
            return false;
        }
        None => place.adjacent().is_none(),
    };
    if let Some(adjacent) = place.adjacent() {
        if !inside {
            env.error(Message::GroupAdjacentNotInGroup {
                resource: adjacent.into(),
                group: group.into(),
            });
        }
        if added.contains(&adjacent) {
            env.error(Message::GroupNextToItself { resource: adjacent.into() });
        }
    }
    true
}

/// Inserts elements into a group, creating the group if necessary.
pub fn insert(cib: &mut Element, group: &str, place: &InsertPosition, elements: Vec<Arc<Element>>) {
    if find(cib, group).is_none() {
        if let Some(resources) = cib.at_mut(&["configuration", "resources"]) {
            resources.push(Element::new("group").with("id", group));
        } else {
            let configuration = cib.child_or_insert("configuration");
            let resources = configuration.child_or_insert("resources");
            resources.push(Element::new("group").with("id", group));
        }
    }
    let Some(group) = find_mut(cib, group) else { return };
    let content = group.content_mut();
    let is = |c: &Content, id: &str| matches!(c, Content::Element(e) if e.id() == Some(id));
    let is_member = |c: &Content| matches!(c, Content::Element(e) if super::is_resource(e));
    let at = match place {
        InsertPosition::End => {
            content.iter().rposition(is_member).map_or(content.len(), |at| at + 1)
        }
        InsertPosition::Before(id) => {
            content.iter().position(|c| is(c, id)).unwrap_or(content.len())
        }
        InsertPosition::After(id) => {
            content.iter().position(|c| is(c, id)).map_or(content.len(), |at| at + 1)
        }
    };
    for (offset, element) in elements.into_iter().enumerate() {
        content.insert(at + offset, Content::Element(element));
    }
}

/// Moves existing resources into a group.
pub fn add(
    env: &mut Environment<'_>,
    group: &str,
    place: &InsertPosition,
    resources: &[String],
) -> Outcome {
    if !check_adjacent(env, place) {
        return Err(Failed::Reported);
    }
    check_name(env, group);
    let added: Vec<&str> =
        resources.iter().map(String::as_str).filter(|id| check_can_join(env, id)).collect();
    let is_wrong = |message: &Message| {
        matches!(
            message,
            Message::CannotGroup { .. }
                | Message::CannotGroupOutOf { .. }
                | Message::IdOfOtherKind { .. }
        )
    };
    let wrong_kind = env.reports.iter().any(|report| is_wrong(&report.message));
    let is_other = existing(&env.cib, group).is_some_and(|element| element.name() != "group");
    if added.is_empty() && !wrong_kind && !is_other {
        env.error(Message::GroupNothingToDo { group: group.into() });
    }
    if !is_other {
        check_unique(env, &added);
    }
    if check_inside(env, group, place, &added) {
        check_members(env, group, place, &added);
        if let Some(adjacent) = place.adjacent().filter(|_| added.is_empty() && !wrong_kind) {
            env.error(Message::GroupAdjacentWithoutResources { resource: adjacent.into() });
        }
    }
    env.checked()?;
    check_emptied_groups(env, group, &added);
    env.checked()?;
    let elements: Vec<Arc<Element>> =
        added.iter().filter_map(|id| take(&mut env.cib, id)).collect();
    insert(&mut env.cib, group, place, elements);
    Ok(())
}

/// Reports an error if moving the resources in `added` to `target` would empty another group while
/// a constraint or ACL permission refers to that group or its clone.
fn check_emptied_groups(env: &mut Environment<'_>, target: &str, added: &[&str]) {
    let mut source_groups: Vec<(&Element, Vec<String>)> = Vec::new();
    for id in added {
        let Some(holder) = parent(&env.cib, id).filter(|h| h.id() != Some(target)) else {
            continue;
        };
        match source_groups.iter_mut().find(|(source_group, _)| source_group.id() == holder.id()) {
            Some((_, resources)) => resources.push((*id).to_owned()),
            None => source_groups.push((holder, vec![(*id).to_owned()])),
        }
    }
    let mut messages = Vec::new();
    for (source_group, resources) in source_groups {
        let group = source_group.id().unwrap_or_default();
        let clone = parent(&env.cib, group).and_then(Element::id);
        let is_needed =
            is_referenced(&env.cib, group) || clone.is_some_and(|c| is_referenced(&env.cib, c));
        if members(source_group).count() == resources.len() && is_needed {
            messages.push(Message::GroupLeftEmpty { group: group.into(), resources });
        }
    }
    for message in messages {
        env.error(message);
    }
}

/// Returns `true` if a constraint or an ACL permission refers to the resource.
fn is_referenced(cib: &Element, id: &str) -> bool {
    let Some(configuration) = cib.child("configuration") else { return false };
    let sections = ["constraints", "acls"].into_iter().filter_map(|name| configuration.child(name));
    sections.flat_map(Element::descendants).any(|element| {
        RESOURCE_ATTRIBUTES.iter().any(|key| element.get(key) == Some(id))
            || element.get("reference") == Some(id)
            || (element.name() == "resource_ref" && element.id() == Some(id))
    })
}

/// Returns `true` if `id` is a resource that can be moved into a group. Otherwise reports an error.
fn check_can_join(env: &mut Environment<'_>, id: &str) -> bool {
    let Some(element) = find(&env.cib, id) else {
        let expected: &[&str] = if existing(&env.cib, id).is_some() { &["resource"] } else { &[] };
        let message = super::not_found(&env.cib, id, expected);
        env.error(message);
        return false;
    };
    let holder = parent(&env.cib, id).filter(|holder| holder.name() != "group");
    let message = if element.name() != "primitive" {
        Message::CannotGroup { id: id.into(), kind: kind(element).to_owned() }
    } else if super::is_stonith(element) {
        Message::CannotGroup { id: id.into(), kind: "stonith".into() }
    } else if let Some(holder) = holder {
        let parent = holder.id().unwrap_or_default().to_owned();
        Message::CannotGroupOutOf { id: id.into(), parent, kind: kind(holder).to_owned() }
    } else {
        return true;
    };
    env.error(message);
    false
}

/// Reports duplicate ids in `added`.
fn check_unique(env: &mut Environment<'_>, added: &[&str]) {
    let mut twice: Vec<String> = added
        .iter()
        .enumerate()
        .filter(|(n, id)| added[..*n].contains(id))
        .map(|(_, id)| (*id).to_owned())
        .collect();
    twice.dedup();
    if !twice.is_empty() {
        env.error(Message::GroupDuplicates { resources: twice });
    }
}

/// Reports resources that are already in the group, unless `place` moves them next to another
/// member.
fn check_members(env: &mut Environment<'_>, group: &str, place: &InsertPosition, added: &[&str]) {
    let inside: Vec<String> = added
        .iter()
        .filter(|id| parent(&env.cib, id).is_some_and(|p| p.id() == Some(group)))
        .map(|id| (*id).to_owned())
        .collect();
    if !inside.is_empty() && *place == InsertPosition::End {
        env.error(Message::GroupAlreadyHas { resources: inside, group: group.into() });
    }
}

/// Removes a resource from its parent and returns it. Also removes a group or clone that becomes
/// empty.
pub fn take(cib: &mut Element, id: &str) -> Option<Arc<Element>> {
    let holder = parent(cib, id).and_then(Element::id).map(str::to_owned);
    match holder {
        None => cib.at_mut(&["configuration", "resources"])?.remove_child(|e| e.id() == Some(id)),
        Some(holder) => {
            let taken = find_mut(cib, &holder)?.remove_child(|e| e.id() == Some(id));
            let empty = find(cib, &holder)
                .is_some_and(|h| h.name() != "bundle" && members(h).next().is_none());
            if empty {
                take(cib, &holder);
            }
            taken
        }
    }
}

/// Takes `resources` out of a group, or all members if the list is empty. Deletes the group if it
/// becomes empty.
pub fn ungroup(env: &mut Environment<'_>, group: &str, resources: &[String]) -> Outcome {
    let Some(element) = find(&env.cib, group).filter(|e| e.name() == "group") else {
        return Err(Failed::because(Message::GroupNotFound { group: group.into() }));
    };
    let inside: Vec<String> = members(element).filter_map(|m| m.id().map(str::to_owned)).collect();
    if let Some(stranger) = resources.iter().find(|id| !inside.contains(id)) {
        return Err(Failed::because(Message::ResourceNotInGroup {
            resource: stranger.clone(),
            group: group.into(),
        }));
    }
    let mut going: Vec<String> = Vec::new();
    for id in if resources.is_empty() { &inside } else { resources } {
        if !going.contains(id) {
            going.push(id.clone());
        }
    }
    let all = going.len() == inside.len();
    let clone = parent(&env.cib, group).filter(|holder| super::is_clone(holder));
    if let Some(clone) = clone.and_then(Element::id).filter(|_| all).map(str::to_owned) {
        // A clone holds only one resource, so a cloned group with several members cannot be
        // dissolved.
        let [only] = inside.as_slice() else {
            return Err(Failed::because(Message::CannotEmptyClonedGroup));
        };
        replace_by_member(&mut env.cib, &clone, group, only);
        remove_and_report_references(env, group);
        return Ok(());
    }
    let taken: Vec<Arc<Element>> = going
        .iter()
        .filter_map(|id| find_mut(&mut env.cib, group)?.remove_child(|e| e.id() == Some(id)))
        .collect();
    let resources = env.section("resources");
    if all {
        resources.remove_child(|e| e.id() == Some(group));
    }
    for element in taken {
        resources.push(element);
    }
    if all {
        remove_and_report_references(env, group);
    }
    Ok(())
}

/// Replaces a cloned group with its only member.
fn replace_by_member(cib: &mut Element, clone: &str, group: &str, member: &str) {
    let taken = find_mut(cib, group).and_then(|g| g.remove_child(|e| e.id() == Some(member)));
    if let (Some(taken), Some(clone)) = (taken, find_mut(cib, clone)) {
        clone.retain_children(|e| e.id() != Some(group));
        clone.push(taken);
    }
}

fn remove_and_report_references(env: &mut Environment<'_>, id: &str) {
    for message in remove_references(env, id) {
        env.info(message);
    }
}

/// Removes all references to a deleted element from constraints, ACLs and tags. Also removes tags
/// that become empty. Returns messages about the removals.
pub(super) fn remove_references(env: &mut Environment<'_>, id: &str) -> Vec<Message> {
    let mut messages: Vec<Message> =
        remove_from_tags(env, id).iter().flat_map(|tag| remove_references(env, tag)).collect();
    if env.find_section("acls").is_some() {
        for role in env.section("acls").children_mut() {
            role.retain_children(|permission| permission.get("reference") != Some(id));
        }
    }
    let names_it = |c: &Element| RESOURCE_ATTRIBUTES.iter().any(|key| c.get(key) == Some(id));
    let mut constraints: Vec<String> = env
        .section("constraints")
        .children()
        .filter(|c| names_it(c))
        .filter_map(|c| c.id().map(str::to_owned))
        .collect();
    constraints.sort();
    env.section("constraints").retain_children(|c| !names_it(c));
    messages.extend(constraints.into_iter().map(|id| Message::RemovingConstraint { id }));
    for constraint in env.section("constraints").children_mut() {
        let mut emptied = Vec::new();
        for set in constraint.children_mut().filter(|c| c.name() == "resource_set") {
            let set_id = set.id().unwrap_or_default().to_owned();
            if set.remove_child(|r| r.id() == Some(id)).is_some() {
                messages.push(Message::RemovingFromSet { id: id.into(), set: set_id.clone() });
                if set.children().next().is_none() {
                    messages.push(Message::RemovingSet { id: set_id.clone() });
                    emptied.push(set_id);
                }
            }
        }
        constraint.retain_children(|set| !emptied.iter().any(|e| set.id() == Some(e)));
        if !emptied.is_empty() && constraint.child("resource_set").is_none() {
            let constraint_id = constraint.id().unwrap_or_default().to_owned();
            messages.push(Message::RemovingEmptyConstraint { id: constraint_id });
        }
    }
    env.section("constraints").retain_children(|c| {
        let has_subject = RESOURCE_ATTRIBUTES.iter().any(|key| c.get(key).is_some());
        has_subject || c.get("rsc-pattern").is_some() || c.children().next().is_some()
    });
    messages
}

/// Removes `id` from all tags. Deletes the tags that become empty, and returns their ids.
fn remove_from_tags(env: &mut Environment<'_>, id: &str) -> Vec<String> {
    if env.find_section("tags").is_none() {
        return Vec::new();
    }
    let tags = env.section("tags");
    let mut emptied = Vec::new();
    for tag in tags.children_mut() {
        tag.retain_children(|r| r.id() != Some(id));
        if tag.children().next().is_none() {
            emptied.extend(tag.id().map(str::to_owned));
        }
    }
    tags.retain_children(|tag| tag.children().next().is_some());
    emptied
}
