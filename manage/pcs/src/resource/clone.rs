//! Clones and unclones resources.

use cib::Element;

use super::{expanded, find, find_mut, is_clone, is_stonith, members, parent};
use crate::agent::AgentName;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::report::{Failed, Outcome};

/// The constraint attributes that refer to a resource.
const RESOURCE_ATTRIBUTES: [&str; 4] = ["rsc", "with-rsc", "first", "then"];

/// Clones a primitive or group, and points its constraints at the clone. Returns the id of the
/// clone.
pub fn clone(
    env: &mut Environment<'_>,
    id: &str,
    clone_id: Option<&str>,
    meta: &Pairs,
    promotable: bool,
    force: bool,
) -> Outcome<String> {
    let element = clonable(&env.cib, id)?;
    let holder = parent(&env.cib, id);
    let holder_id = holder.and_then(Element::id).map(str::to_owned);
    let has_typed_meta = !meta.is_empty();
    let mut meta = meta.clone();
    if promotable {
        if nvset::get(&meta, "promotable").is_some() {
            return Err(Failed::because(Message::PromotableTwice));
        }
        meta.push(("promotable".into(), "true".into()));
    }
    let meta = &meta;
    let copy = element.clone();
    let last_member = holder.is_some_and(|h| members(h).count() == 1);
    check_agents(env, &copy, meta, force)?;
    let clone_id = match clone_id {
        Some(wanted) => {
            if let Some(message) = ids::check(wanted, "clone id") {
                return Err(Failed::because(message));
            }
            if ids::exists(&env.cib, wanted) || ids::is_user(&env.cib, wanted) {
                return Err(Failed::because(Message::IdExists { id: wanted.into() }));
            }
            wanted.to_owned()
        }
        None => ids::free(&env.cib, &format!("{id}-clone")),
    };
    if has_typed_meta {
        env.warn(Message::MetaNotValidated { kinds: vec!["clone".into()] });
    }
    let mut new = Element::new("clone").with("id", clone_id.as_str());
    match holder_id {
        None => {
            new.push(copy);
            push_meta(&env.cib, &mut new, &clone_id, meta);
            let resources = env.section("resources");
            // Like the original pcs, put the clone after the other resources.
            resources.remove_child(|e| e.id() == Some(id));
            resources.push(new);
        }
        Some(group) => {
            let taken = find_mut(&mut env.cib, &group)
                .and_then(|group| group.remove_child(|e| e.id() == Some(id)));
            if let Some(taken) = taken {
                new.push(taken);
            }
            push_meta(&env.cib, &mut new, &clone_id, meta);
            let resources = env.section("resources");
            if last_member {
                resources.remove_child(|e| e.id() == Some(group.as_str()));
            }
            resources.push(new);
        }
    }
    rename_in_constraints(env, id, &clone_id);
    Ok(clone_id)
}

/// Returns the primitive or group `id`, or an error if it cannot be cloned.
fn clonable<'a>(cib: &'a Element, id: &str) -> Outcome<&'a Element> {
    let found = find(cib, id);
    if parent(cib, id).is_some_and(|p| p.name() == "bundle") {
        return Err(Failed::because(Message::CannotCloneBundled));
    }
    let Some(element) = found.filter(|e| matches!(e.name(), "primitive" | "group")) else {
        let near = super::near(cib, id).filter(|_| found.is_none());
        return Err(Failed::because(Message::UnableToFindGroupOrResource { id: id.into(), near }));
    };
    let holder = parent(cib, id);
    if holder.is_some_and(is_clone) {
        return Err(Failed::because(if element.name() == "group" {
            Message::CannotCloneClonedGroup
        } else {
            Message::AlreadyClone { id: id.into() }
        }));
    }
    if is_stonith(element) {
        return Err(Failed::because(Message::CannotCloneStonith { id: id.into() }));
    }
    if holder.is_some_and(|h| {
        h.name() == "group" && h.id().and_then(|id| parent(cib, id)).is_some_and(is_clone)
    }) {
        return Err(Failed::because(Message::AlreadyClone { id: id.into() }));
    }
    Ok(element)
}

/// The clone options that require support from the agent.
const OCF_ONLY_OPTIONS: [&str; 2] = ["globally-unique", "promotable"];

/// The primitive and group to name in an error about an agent that does not support a clone option.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Member<'a> {
    /// The id of the primitive, or `None` if it is still being created.
    pub(super) resource: Option<&'a str>,
    /// The id of the primitive's group.
    pub(super) group: Option<&'a str>,
}

/// Checks that an agent supports the clone options in `meta`.
///
/// Only OCF agents support `promotable` and `globally-unique`. `force` overrides a missing
/// `promote` action in an OCF agent.
pub(super) fn check_agent(
    env: &mut Environment<'_>,
    agent: &AgentName,
    meta: &Pairs,
    member: Member<'_>,
    force: bool,
) {
    let wanted = |option: &&str| nvset::get(meta, option).is_some_and(crate::options::is_true);
    let message = |option: &str| Message::CloneOptionIncompatible {
        option: option.to_owned(),
        agent: agent.to_string(),
        resource: member.resource.map(str::to_owned),
        group: member.group.map(str::to_owned),
    };
    if agent.standard != "ocf" {
        for option in OCF_ONLY_OPTIONS.iter().filter(|option| wanted(option)) {
            env.error(message(option));
        }
    } else if wanted(&"promotable")
        && env.agents.metadata(agent).is_ok_and(|metadata| !metadata.may_be_promoted())
    {
        env.forceable(message("promotable"), force);
    }
}

/// Checks the agents of all primitives in `element` against the clone options in `meta`.
pub(super) fn check_agents(
    env: &mut Environment<'_>,
    element: &Element,
    meta: &Pairs,
    force: bool,
) -> Outcome {
    let group = (element.name() == "group").then(|| element.id()).flatten();
    if element.name() == "primitive" {
        check_member(env, element, None, meta, force);
    }
    for inside in members(element) {
        if inside.name() == "group" {
            check_agents(env, inside, meta, force)?;
        } else {
            check_member(env, inside, group, meta, force);
        }
    }
    if env.has_errors() { Err(Failed::ReportedWithoutSummary) } else { Ok(()) }
}

/// Checks the agent of one primitive in a clone. An OCF agent must be installed, because the check
/// needs its metadata.
fn check_member(
    env: &mut Environment<'_>,
    primitive: &Element,
    group: Option<&str>,
    meta: &Pairs,
    force: bool,
) {
    let agent = AgentName::of(&expanded(&env.cib, primitive));
    if agent.standard != "ocf" || env.load_agent(&agent, force).is_some() {
        check_agent(env, &agent, meta, Member { resource: primitive.id(), group }, force);
    }
}

fn push_meta(cib: &Element, new: &mut Element, clone_id: &str, meta: &Pairs) {
    let lasting: Pairs = meta.iter().filter(|(_, value)| !value.is_empty()).cloned().collect();
    if !lasting.is_empty() {
        let set = ids::free(cib, &format!("{clone_id}-meta_attributes"));
        new.push(nvset::new_set("meta_attributes", &set, &nvset::sorted(&lasting)));
    }
}

fn rename_in_constraints(env: &mut Environment<'_>, from: &str, to: &str) {
    for constraint in env.section("constraints").children_mut() {
        for key in RESOURCE_ATTRIBUTES {
            if constraint.get(key) == Some(from) {
                constraint.set(key, to);
            }
        }
    }
}

/// Takes a resource out of its clone, and removes the clone and all references to the clone.
pub fn unclone(env: &mut Environment<'_>, id: &str) -> Outcome {
    let Some(element) = find(&env.cib, id).filter(|e| e.name() != "bundle") else {
        let near = super::near(&env.cib, id);
        return Err(Failed::because(Message::CouldNotFindResource { id: id.into(), near }));
    };
    // A member of a cloned group is uncloned by taking it out of the group.
    if let Some(group) = parent(&env.cib, id)
        && group.name() == "group"
        && group.id().and_then(|g| parent(&env.cib, g)).is_some_and(is_clone)
    {
        let holders: Vec<String> = [Some(group), group.id().and_then(|g| parent(&env.cib, g))]
            .into_iter()
            .flatten()
            .filter_map(|holder| holder.id().map(str::to_owned))
            .collect();
        let taken = super::group::take(&mut env.cib, id);
        if let Some(taken) = taken {
            env.section("resources").push(taken);
        }
        for holder in holders {
            if find(&env.cib, &holder).is_none() {
                remove_references(env, &holder);
            }
        }
        return Ok(());
    }
    let clone = if is_clone(element) { Some(element) } else { parent(&env.cib, id) };
    let Some(clone) = clone.filter(|c| is_clone(c)) else {
        return Err(Failed::because(Message::NotAClone { id: id.into() }));
    };
    let clone_id = clone.id().unwrap_or_default().to_owned();
    let Some(member) = clone.shared_children().find(|c| super::is_resource(c)).cloned() else {
        return Err(Failed::because(Message::NotAClone { id: id.into() }));
    };
    let resources = env.section("resources");
    resources.remove_child(|e| e.id() == Some(clone_id.as_str()));
    resources.push(member);
    remove_references(env, &clone_id);
    Ok(())
}

/// Removes the references to a deleted clone. Reports only the sets and constraints that become
/// empty.
fn remove_references(env: &mut Environment<'_>, id: &str) {
    for message in super::group::remove_references(env, id) {
        if matches!(message, Message::RemovingSet { .. } | Message::RemovingEmptyConstraint { .. })
        {
            env.info(message);
        }
    }
}
