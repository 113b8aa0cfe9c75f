//! Selects the events that concern the requested names, such as resource IDs and node names.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use cib::resources::is_resource;
use model::base_id;
use model::journal::{JournalEvent, LockspaceChange, mentions};
use pcs::shared_storage::Role;

use super::entry::Entry;
use super::error::HistoryError;

/// The set of resources, nodes and other names that a history request covers.
pub(super) struct Scope {
    /// The requested names, plus the members of any groups, clones and tags among them.
    own: BTreeSet<String>,
    /// The groups and clones that contain the requested resources, the resources that those depend
    /// on, and the constraints on any of them.
    related: BTreeSet<String>,
    /// `true` if one of the requested resources uses the kernel's lock manager.
    uses_lockspaces: bool,
}

/// The resources and tags of a configuration.
struct Resources<'a> {
    by_id: BTreeMap<&'a str, &'a Element>,
    /// The groups, clones and tags that directly contain each ID.
    parents: BTreeMap<&'a str, Vec<&'a Element>>,
}

impl<'a> Resources<'a> {
    fn of(document: &'a Element) -> Self {
        let mut resources = Self { by_id: BTreeMap::new(), parents: BTreeMap::new() };
        let mut open: Vec<&Element> =
            section(document, "resources").chain(section(document, "tags")).collect();
        while let Some(element) = open.pop() {
            resources.by_id.extend(element.id().map(|id| (id, element)));
            for member in members(element) {
                resources.parents.entry(member).or_default().push(element);
            }
            open.extend(element.children().filter(|child| is_resource(child)));
        }
        resources
    }

    /// Returns the given IDs together with the members of the groups, clones and tags among them,
    /// recursively.
    fn with_members(&self, mut open: Vec<&'a str>) -> BTreeSet<&'a str> {
        let mut found = BTreeSet::new();
        while let Some(id) = open.pop() {
            if found.insert(id) {
                open.extend(self.by_id.get(id).into_iter().flat_map(|element| members(element)));
            }
        }
        found
    }
}

fn section<'a>(document: &'a Element, name: &str) -> impl Iterator<Item = &'a Element> + use<'a> {
    document.at(&["configuration", name]).into_iter().flat_map(Element::children)
}

fn members(element: &Element) -> impl Iterator<Item = &str> {
    let is_member = |child: &&Element| is_resource(child) || child.name() == "obj_ref";
    element.children().filter(is_member).filter_map(Element::id)
}

/// Returns each resource that a constraint restricts, paired with the resources that the constraint
/// makes it depend on.
fn restrictions(constraint: &Element) -> Vec<(&str, Vec<&str>)> {
    let sets = constraint.children_named("resource_set");
    let in_sets: Vec<&str> = sets.flat_map(Element::children).filter_map(Element::id).collect();
    let awaited = |at: usize| match constraint.name() {
        "rsc_order" => in_sets[..at].to_vec(),
        "rsc_colocation" => in_sets.clone(),
        _ => Vec::new(),
    };
    let of_sets = in_sets.iter().enumerate().map(|(at, id)| (*id, awaited(at)));
    let primary = constraint.get("with-rsc").or_else(|| constraint.get("first"));
    let dependent = constraint.get("rsc").or_else(|| constraint.get("then"));
    of_sets.chain(dependent.map(|id| (id, Vec::from_iter(primary)))).collect()
}

impl Scope {
    pub(super) fn new(document: &Element, names: &[String]) -> Self {
        let resources = Resources::of(document);
        let mut constraints: BTreeMap<&str, Vec<(&str, Vec<&str>)>> = BTreeMap::new();
        for constraint in section(document, "constraints") {
            for (id, awaited) in restrictions(constraint) {
                constraints.entry(id).or_default().push((constraint.id().unwrap_or(id), awaited));
            }
        }
        let instances = names.iter().map(|name| base_id(name));
        let known = instances.filter(|id| resources.by_id.contains_key(id));
        let own = resources.with_members(names.iter().map(String::as_str).chain(known).collect());
        let (mut related, mut open) = (BTreeSet::new(), Vec::from_iter(own.iter().copied()));
        while let Some(id) = open.pop() {
            if !related.insert(id) {
                continue;
            }
            for parent in resources.parents.get(id).into_iter().flatten() {
                open.extend(parent.id());
                if parent.name() == "group" {
                    open.extend(members(parent).take_while(|member| *member != id));
                }
            }
            for (constraint, awaited) in constraints.get(id).into_iter().flatten() {
                open.push(constraint);
                open.extend(resources.with_members(awaited.clone()));
            }
        }
        let related = related.difference(&own).map(|id| (*id).to_owned()).collect();
        let mut elements = own.iter().filter_map(|id| resources.by_id.get(id));
        let uses_lockspaces = elements.any(|element| Role::of(document, element).is_some());
        // The containers, addresses and connections of a bundle are not in the configuration.
        let is_bundle =
            |id: &&&str| resources.by_id.get(**id).is_some_and(|one| one.name() == "bundle");
        let parts = own.iter().filter(is_bundle).flat_map(|id| pengine::history_ids(document, id));
        let own = parts.chain(own.iter().map(|id| (*id).to_owned())).collect();
        Self { own, related, uses_lockspaces }
    }

    pub(super) fn is_own(&self, resource: &str) -> bool {
        self.own.contains(base_id(resource))
    }

    /// Returns `true` if an event concerns one of the requested resources or something that they
    /// depend on.
    pub(super) fn depends_on(&self, event: &JournalEvent) -> bool {
        self.own.iter().chain(&self.related).any(|name| match event {
            JournalEvent::Changed { subjects, .. } if !subjects.is_empty() => {
                subjects.contains(name)
            }
            event => event.concerns(name),
        })
    }

    /// Returns the words to search the event files for. Every event that concerns the requested
    /// resources contains at least one of them.
    pub(super) fn search_words(&self) -> Vec<&str> {
        let names = self.own.iter().chain(&self.related).map(String::as_str);
        names.chain(["standby"]).chain(self.uses_lockspaces.then_some("lockspace")).collect()
    }

    /// Keeps the entries that concern the requested names, and the entries that caused them.
    pub(super) fn select(&self, mut entries: Vec<Entry>, is_full: bool) -> Vec<Entry> {
        // The nodes on which the resources run (`true`) or ran last (`false`).
        let mut nodes: BTreeMap<String, bool> = BTreeMap::new();
        let mut selected = BTreeSet::new();
        for entry in &entries {
            let is_selected = match &entry.event {
                Some(event) => self.includes(event, &nodes),
                None => self.own.iter().any(|name| mentions(&entry.text, name)),
            };
            if is_selected {
                selected.insert(entry.id);
                selected.extend(entry.cause.as_ref().and_then(|cause| cause.id));
            }
            match &entry.event {
                Some(JournalEvent::Operation {
                    resource, node, action, expected: true, ..
                }) if self.is_own(resource.as_str()) => {
                    if matches!(action.as_str(), "start" | "migrate_from") {
                        nodes.retain(|_, is_active| *is_active);
                        nodes.insert(node.to_string(), true);
                    } else if action == "stop" {
                        nodes.insert(node.to_string(), false);
                    }
                }
                Some(JournalEvent::Fenced { node, .. } | JournalEvent::Lost { node, .. }) => {
                    nodes.entry(node.to_string()).and_modify(|is_active| *is_active = false);
                }
                _ => {}
            }
        }
        entries.retain(|entry| selected.contains(&entry.id));
        if !is_full {
            entries.iter_mut().for_each(|entry| self.put_own_changes_first(entry));
        }
        entries
    }

    fn includes(&self, event: &JournalEvent, nodes: &BTreeMap<String, bool>) -> bool {
        let concerns = |names: &BTreeSet<String>| names.iter().any(|name| event.concerns(name));
        match event {
            JournalEvent::Operation { resource, node, expected, .. } => {
                self.is_own(resource.as_str())
                    || self.own.contains(node.as_str())
                    || (!expected && self.related.contains(base_id(resource.as_str())))
            }
            JournalEvent::Changed { subjects, .. } => {
                // Search the whole event if it lists no subjects, as is the case for events from
                // older versions.
                let is_changed = |name: &String| match subjects.is_empty() {
                    true => event.concerns(name),
                    false => subjects.contains(name),
                };
                concerns(&self.own) || self.related.iter().chain(nodes.keys()).any(is_changed)
            }
            JournalEvent::Lost { node, .. }
            | JournalEvent::Fenced { node, .. }
            | JournalEvent::FencingFailed { node, .. }
            | JournalEvent::FencingRequested { node, .. }
            | JournalEvent::LeaveAsked { node } => {
                nodes.contains_key(node.as_str()) || concerns(&self.own)
            }
            // The operations of a resource already show its joins and leaves.
            JournalEvent::Lockspace(one) if self.uses_lockspaces => {
                !matches!(one.change, LockspaceChange::Joined | LockspaceChange::Left)
                    || concerns(&self.own)
            }
            _ => concerns(&self.own),
        }
    }

    /// Moves the changes that concern the requested names to the front of an entry's list, so that
    /// they survive when a long list is truncated.
    fn put_own_changes_first(&self, entry: &mut Entry) {
        if let Some(JournalEvent::Changed { changes, .. }) = &mut entry.event {
            let lacks = |names: &BTreeSet<String>, change: &str| {
                !names.iter().any(|name| mentions(change, name))
            };
            changes.sort_by_cached_key(|text| (lacks(&self.own, text), lacks(&self.related, text)));
        }
    }
}

/// Returns an error if `name` appears neither in the configuration nor in any event.
pub(super) fn check_name(
    name: &str,
    document: &Element,
    entries: &[Entry],
) -> Result<(), HistoryError> {
    let configured = || document.child("configuration").into_iter().flat_map(Element::descendants);
    let is_configured = |element: &Element| {
        [element.id(), element.get("uname")].contains(&Some(base_id(name)))
            // Also search parameter values for an address, because that is where a load balancer
            // lists its real servers.
            || (name.contains(['.', ':']) && element.get("value").is_some_and(|v| mentions(v, name)))
    };
    let is_mentioned = |entry: &Entry| match &entry.event {
        Some(event) => event.concerns(name),
        None => mentions(&entry.text, name),
    };
    if configured().any(is_configured) || entries.iter().any(is_mentioned) {
        return Ok(());
    }
    let mut known: BTreeSet<&str> = configured()
        .filter(|element| is_resource(element) || matches!(element.name(), "node" | "alert"))
        .filter_map(|element| element.get("uname").or_else(|| element.id()))
        .collect();
    for event in entries.iter().filter_map(|entry| entry.event.as_ref()) {
        known.extend(event.resource().map(|id| base_id(id.as_str())));
        known.extend(event.node().map(model::NodeName::as_str));
        if let JournalEvent::Server { server, .. } = event {
            known.insert(server);
        } else if let JournalEvent::Lockspace(one) = event {
            known.extend(one.lockspaces.iter().map(String::as_str));
        }
    }
    let similar = model::nearest(name, known).map(str::to_owned);
    Err(HistoryError::UnknownName { name: name.to_owned(), similar })
}
