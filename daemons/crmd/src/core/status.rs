//! The changes to the status section that the DC sends to the members, and the code that applies
//! them.
//!
//! The DC owns the section. Every member applies the same [`StatusChange`] values with [`apply`],
//! so that any member can serve `cibadmin -Q` locally.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use cib::Element;
use model::{BootId, ExecutorId, NodeId, NodeName, OpRecord, OperationName, ResourceId, WallTime};

use super::history::{is_last_failure, is_probe_entry};
use super::{history, shutdown_locks};

/// A change to the status section, with its sequence number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusUpdate {
    /// The sequence number, which the DC increments with each change. A full snapshot is accepted
    /// with any number.
    pub sequence: u64,
    pub change: StatusChange,
}

/// The membership state of a node, as presented to the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Presence {
    /// The node has been a member since the given time, and its history is known.
    Member(WallTime),
    /// The node has been a member since the given time, but its history is not known yet.
    Pending(WallTime),
    /// The node is not a member and may still run resources.
    Lost,
    /// The node is not a member and is known to run no resources.
    Down,
}

/// The attribute of a remote node's `<node_state>` that has its [`NodeId`]. The `id` is its name.
const REMOTE_ID: &str = "remote-id";

/// A fact in the `<node_state>` of a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteMark {
    /// The node was confirmed off at this time, and has not been connected since.
    Fenced(WallTime),
    /// The node's connection resource was stopped while the link worked.
    Closed,
    /// The node runs nothing, and an attempt to connect has had no prompt success. A guest has this
    /// mark from the start of its resource until it connects.
    Slow,
    /// Whether the scheduler places resources without the node.
    Absent(bool),
    /// Whether the node may run resources, and is fenced unless a router connects soon.
    Awaited(bool),
    /// Whether the scheduler leaves the node alone.
    Maintenance(bool),
}

impl RemoteMark {
    fn attribute(self) -> (&'static str, String) {
        match self {
            Self::Fenced(time) => ("node_fenced", time.secs().to_string()),
            Self::Closed => ("closed", "true".to_owned()),
            Self::Slow => (pengine::SLOW_ATTRIBUTE, "true".to_owned()),
            Self::Absent(is_on) => (pengine::ABSENT_ATTRIBUTE, is_on.to_string()),
            Self::Awaited(is_on) => ("awaited", is_on.to_string()),
            Self::Maintenance(is_on) => ("node_in_maintenance", u8::from(is_on).to_string()),
        }
    }

    /// Returns `true` if a `<node_state>` has this mark.
    pub(super) fn is_on(self, state: &Element) -> bool {
        let (name, value) = self.attribute();
        state.get(name) == Some(&value)
    }
}

/// A change of the status section.
#[allow(clippy::large_enum_variant, reason = "results, the large ones, are most of them")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StatusChange {
    /// Replaces the whole section.
    Replace {
        /// The `<status>` element.
        xml: String,
    },
    /// A node has joined, left, or made progress in joining.
    Node { node: NodeId, name: NodeName, presence: Presence },
    /// Replaces a node's operation history with the one that its executor reported.
    History {
        node: NodeId,
        boot: BootId,
        /// The ID of the executor process, which changes when it restarts. It is serialized as
        /// `hands`, the executor's former name, for compatibility with the first version.
        #[serde(rename = "hands")]
        executor: ExecutorId,
        /// The executor's operation records. Running operations have the status `Pending`.
        records: Vec<OpRecord>,
    },
    /// An operation was sent or has completed.
    Operation {
        node: NodeId,
        record: OpRecord,
        /// The source and target node, if the operation is a migration.
        migration: Option<(String, String)>,
    },
    /// Clears the last failure of a resource. If `operation` is set, clears only a failure of that
    /// operation.
    ForgetFailure { node: NodeId, resource: ResourceId, operation: Option<OperationName> },
    /// Clears the history of a resource on a node, so that the resource is probed again.
    ForgetResource { node: NodeId, resource: ResourceId },
    /// Clears the history of a node that is known to run no resources.
    ForgetHistory { node: NodeId },
    /// Removes a node that is no longer part of the cluster.
    ForgetNode { node: NodeId },
    /// Marks a remote node. It needs feature level 3.
    Remote { node: NodeId, mark: RemoteMark },
    /// Sets a transient attribute, or removes it if `value` is `None`.
    Attribute {
        node: NodeId,
        /// The id of the attribute set, or `None` for the default set.
        set: Option<String>,
        name: String,
        value: Option<String>,
    },
}

/// Applies a change to the `<status>` element.
///
/// A `Replace` with invalid XML leaves the section empty, until the DC next sends the whole
/// section.
pub fn apply(status: &mut Element, change: &StatusChange) {
    match change {
        StatusChange::Replace { xml } => {
            *status = cib::parse(xml)
                .ok()
                .filter(|element| element.name() == "status")
                .unwrap_or_else(|| Element::new("status"));
            sort_histories(status);
        }
        StatusChange::Node { node, name, presence } => {
            set_presence(node_state(status, *node), name, *presence);
        }
        StatusChange::History { node, boot, executor, records } => {
            set_history(node_state(status, *node), *boot, *executor, records);
        }
        StatusChange::Operation { node, record, migration } => {
            let state = node_state(status, *node);
            if is_cancellation(record) && history_of(state, record.resource.as_str()).is_none() {
                return;
            }
            let name = state.get("uname").unwrap_or_default().to_owned();
            let resource = resource_of(state, record);
            history::merge_record(resource, record, &name, migration.as_ref(), false);
        }
        StatusChange::ForgetFailure { node, resource, operation } => {
            if let Some(history) = find_resource(status, *node, resource) {
                history::forget_failure(history, resource, operation.as_ref());
            }
        }
        StatusChange::ForgetResource { node, resource } => {
            if let Some(resources) = find_resources(status, *node)
                && let Ok(at) = search_history(resources, resource.as_str())
            {
                resources.content_mut().remove(at);
            }
        }
        StatusChange::ForgetHistory { node } => {
            if let Some(state) = find_node(status, *node) {
                let old = state.remove_child(|child| child.name() == "lrm");
                let locks: Vec<_> = shutdown_locks::remains_of(old.as_deref()).collect();
                if !locks.is_empty() {
                    insert_histories(state, locks);
                }
                state.unset("boot-id");
                state.unset("hands-id");
            }
        }
        StatusChange::ForgetNode { node } => {
            let id = node.to_string();
            status.retain_children(|old| !is_state_of(old, &id));
        }
        StatusChange::Attribute { node, set, name, value } => {
            let state = node_state(status, *node);
            let id = state.id().unwrap_or_default().to_owned();
            set_attribute(state, &id, set.as_deref(), name, value.as_deref());
        }
        StatusChange::Remote { node, mark } => {
            let (name, value) = mark.attribute();
            find_node(status, *node).into_iter().for_each(|state| state.set(name, value.as_str()));
        }
    }
}

/// Returns the ID of the node that a `<node_state>` describes.
pub(super) fn node_of(state: &Element) -> Option<NodeId> {
    state.get(REMOTE_ID).or_else(|| state.id())?.parse().ok().map(NodeId)
}

/// Returns `true` if a `<node_state>` describes the node whose ID is written `id`.
pub(super) fn is_state_of(state: &Element, id: &str) -> bool {
    state.get(REMOTE_ID).or_else(|| state.id()) == Some(id)
}

/// Returns the remote nodes that have a `<node_state>`.
pub(super) fn remote_nodes(status: &Element) -> BTreeSet<NodeId> {
    status.children().filter(|state| state.get(REMOTE_ID).is_some()).filter_map(node_of).collect()
}

/// Adds the `<node_state>` of a remote node that is not connected.
pub(super) fn add_remote(status: &mut Element, node: NodeId, name: &NodeName) {
    apply(status, &StatusChange::ForgetNode { node });
    let state = Element::new("node_state").with("id", name.as_str()).with("remote_node", "true");
    let mut state = state.with(REMOTE_ID, node.to_string());
    set_presence(&mut state, name, Presence::Down);
    status.push(state);
}

/// Returns the `<node_state>` element of a node.
pub(super) fn state_of(status: &Element, node: NodeId) -> Option<&Element> {
    let id = node.to_string();
    status.children().find(|state| is_state_of(state, &id))
}

/// Sets or removes the mark by which the scheduler and the tools recognize an arbitrator.
pub(super) fn mark_arbitrator(status: &mut Element, node: NodeId, is_arbitrator: bool) {
    let state = node_state(status, node);
    if is_arbitrator {
        state.set(pengine::ARBITRATOR_MARK, "true");
    } else {
        state.unset(pengine::ARBITRATOR_MARK);
    }
}

/// Returns a mutable reference to a node's `<node_state>` element, if it exists.
fn find_node(status: &mut Element, node: NodeId) -> Option<&mut Element> {
    let id = node.to_string();
    history::find_mut(status, |child| is_state_of(child, &id))
}

/// Returns a mutable reference to a node's `<node_state>` element, creating it if necessary.
pub(super) fn node_state(status: &mut Element, node: NodeId) -> &mut Element {
    let id = node.to_string();
    if status.children().all(|child| !is_state_of(child, &id)) {
        let before = |child: &Element| child.id().and_then(|id| id.parse().ok()) < Some(node.0);
        let at = status.children().take_while(|child| before(child)).count();
        let made = Element::new("node_state").with("id", id);
        status.content_mut().insert(at, cib::Content::from(made));
    }
    match find_node(status, node) {
        Some(state) => state,
        None => unreachable!("the element was made above"),
    }
}

/// Removes the history of a remote node, and its [`RemoteMark::Closed`].
pub(super) fn reopen(section: &mut Element, node: NodeId) {
    apply(section, &StatusChange::ForgetHistory { node });
    for state in section.children_mut().filter(|state| node_of(state) == Some(node)) {
        state.unset(RemoteMark::Closed.attribute().0);
    }
}

fn set_presence(state: &mut Element, name: &NodeName, presence: Presence) {
    let (since, join, expected) = match presence {
        Presence::Member(since) => (since.secs(), "member", "member"),
        Presence::Pending(since) => (since.secs(), "pending", "member"),
        Presence::Lost => (0, "down", "member"),
        Presence::Down => (0, "down", "down"),
    };
    state.set("uname", name.as_str());
    if state.get(REMOTE_ID).is_some() {
        let is_connected = matches!(presence, Presence::Member(_) | Presence::Pending(_));
        state.set("in_ccm", is_connected.to_string());
        if is_connected {
            state.set("node_fenced", "0");
            state.unset(RemoteMark::Closed.attribute().0);
            state.unset(RemoteMark::Slow.attribute().0);
            state.unset(pengine::ABSENT_ATTRIBUTE);
        }
        return;
    }
    state.set("in_ccm", since.to_string());
    state.set("crmd", since.to_string());
    state.set("crm-debug-origin", "do_state_transition");
    state.set("join", join);
    state.set("expected", expected);
}

/// Returns `true` if a `node_state` element shows a member whose history has arrived.
pub(super) fn has_joined(state: &Element) -> bool {
    state.get("join") == Some("member")
}

/// Returns `true` if the history in a `node_state` element was reported by this executor.
pub(super) fn is_reported_by(state: &Element, boot: BootId, executor: ExecutorId) -> bool {
    state.get("boot-id") == Some(&boot.to_string())
        && state.get("hands-id") == Some(&executor.to_string())
}

fn set_history(state: &mut Element, boot: BootId, executor: ExecutorId, records: &[OpRecord]) {
    let same_incarnation = is_reported_by(state, boot, executor);
    let (boot, executor) = (boot.to_string(), executor.to_string());
    let old = state.remove_child(|child| child.name() == "lrm");
    state.set("boot-id", boot);
    state.set("hands-id", executor);
    let name = state.get("uname").unwrap_or_default().to_owned();
    let mut oldest_first: Vec<&OpRecord> = records.iter().collect();
    // Pending operations have no call id yet, so they sort last.
    oldest_first.sort_by_key(|r| {
        (if r.status == model::ExecStatus::Pending { i64::MAX } else { r.call_id }, r.interval_ms)
    });
    let with_id = |history: Element| (history.id().unwrap_or_default().into(), history);
    let mut by_id: BTreeMap<ResourceId, Element> =
        shutdown_locks::remains_of(old.as_deref()).map(with_id).collect();
    for record in oldest_first {
        if is_cancellation(record) && !by_id.contains_key(&record.resource) {
            continue;
        }
        let resource = by_id.entry(record.resource.clone()).or_insert_with(|| new_resource(record));
        history::merge_record(resource, record, &name, None, true);
    }
    let kept = old.as_deref().filter(|_| same_incarnation).map(by_resource).unwrap_or_default();
    for (id, resource) in &mut by_id {
        if let Some(old) = kept.get(id.as_str()) {
            carry_over_details(resource, old);
        }
    }
    by_id.retain(|_, one| !one.content().is_empty() || shutdown_locks::is_locked(one));
    insert_histories(state, by_id.into_values());
}

/// Adds an `<lrm>` element with these histories, which are sorted by ID.
pub(super) fn insert_histories(state: &mut Element, histories: impl IntoIterator<Item = Element>) {
    let mut resources = Element::new("lrm_resources");
    histories.into_iter().for_each(|history| resources.push(history));
    let lrm = Element::new("lrm").with("id", state.id().unwrap_or_default()).with_child(resources);
    state.content_mut().insert(0, cib::Content::from(lrm));
}

/// Adds the history of a resource to a node that has reported, unless the resource has one there.
pub(super) fn add_history(status: &mut Element, node: NodeId, history: &Element) {
    if let Some(resources) = find_resources(status, node)
        && let Err(at) = search_history(resources, history.id().unwrap_or_default())
    {
        resources.content_mut().insert(at, cib::Content::from(history.clone()));
    }
}

/// Copies details from a resource's `old` history in the status section to the history that was
/// rebuilt from an executor's report.
///
/// The executor keeps just the last result of each operation, so it reports neither earlier
/// failures nor an entry's additional attributes.
fn carry_over_details(resource: &mut Element, old: &Element) {
    let same = |a: &Element, b: &Element| {
        let equal = |key: &str| a.get(key) == b.get(key);
        let pending = a.get("op-status") == Some("-1");
        equal("id")
            && equal("transition-magic")
            && (pending || (equal("call-id") && equal("last-rc-change")))
    };
    for content in resource.content_mut() {
        if let cib::Content::Element(entry) = content
            && let Some(known) = old.shared_children().find(|known| same(known, entry))
        {
            *entry = known.clone();
        }
    }
    let failure = old.shared_children().find(|entry| is_last_failure(entry));
    // The DC records some failures that the executor does not know. An executor of an earlier
    // version replaces a failure with the unexpected result of a probe. If `old` ends before that
    // probe, it may have missed a cleanup.
    let follows_no_cleanup = |probe: &Element| {
        is_probe_entry(probe)
            && old.children().any(|known| history::call_id(known) >= history::call_id(probe))
    };
    let reported = resource.children().find(|entry| is_last_failure(entry));
    let is_kept = |known: &Element| {
        reported.map(history::call_id) < Some(history::call_id(known))
            || (reported.is_some_and(follows_no_cleanup) && !is_probe_entry(known))
    };
    if let Some(failure) = failure.filter(|known| is_kept(known)) {
        resource.retain_children(|entry| !is_last_failure(entry));
        resource.push(failure.clone());
    }
}

fn by_resource(lrm: &Element) -> BTreeMap<&str, &Element> {
    let resources = lrm.child("lrm_resources").into_iter().flat_map(Element::children);
    resources.filter_map(|resource| Some((resource.id()?, resource))).collect()
}

/// Returns `true` if two `<lrm>` elements have the same content, ignoring order.
pub(super) fn same_history(one: Option<&Element>, other: Option<&Element>) -> bool {
    let (one, other) =
        (one.map(by_resource).unwrap_or_default(), other.map(by_resource).unwrap_or_default());
    let entries = |resource: &Element| -> BTreeMap<String, Element> {
        let entries = resource.children();
        entries.map(|e| (e.id().unwrap_or_default().to_owned(), e.clone())).collect()
    };
    one.len() == other.len()
        && one.iter().zip(other.iter()).all(|((id, a), (other_id, b))| {
            id == other_id && a.attributes().eq(b.attributes()) && entries(a) == entries(b)
        })
}

/// Returns `true` if the record reports a cancelled operation. Such a record must not create a
/// resource history.
///
/// It may name the wrong agent, because a restarted executor does not know the agent of the
/// cancelled operation. The scheduler would then restart the resource.
fn is_cancellation(record: &OpRecord) -> bool {
    record.status == model::ExecStatus::Cancelled
}

fn new_resource(record: &OpRecord) -> Element {
    let mut resource = Element::new("lrm_resource")
        .with("id", record.resource.as_str())
        .with("class", record.agent.class.as_str());
    if let Some(provider) = &record.agent.provider {
        resource.set("provider", provider.as_str());
    }
    resource.set("type", record.agent.kind.as_str());
    resource
}

/// Returns the history of a record's resource, creating it if necessary.
fn resource_of<'a>(state: &'a mut Element, record: &OpRecord) -> &'a mut Element {
    if state.child("lrm").is_none() {
        let id = state.id().unwrap_or_default().to_owned();
        let lrm = Element::new("lrm").with("id", id);
        state.content_mut().insert(0, cib::Content::from(lrm));
    }
    let resources = state.child_or_insert("lrm").child_or_insert("lrm_resources");
    let at = match search_history(resources, record.resource.as_str()) {
        Ok(at) => at,
        Err(at) => {
            resources.content_mut().insert(at, cib::Content::from(new_resource(record)));
            at
        }
    };
    match resources.content_mut().get_mut(at) {
        Some(cib::Content::Element(resource)) => Arc::make_mut(resource),
        _ => unreachable!("an element was found or made there"),
    }
}

/// Returns the index of a resource's history, or the index at which to insert it.
///
/// Histories are sorted by id, because a linear search through thousands of them for each result
/// would dominate the DC's CPU time.
fn search_history(resources: &Element, id: &str) -> Result<usize, usize> {
    resources.content().binary_search_by(|child| id_of(child).cmp(&Some(id)))
}

/// Sorts each node's resource histories by id, as [`search_history`] requires. A node that runs
/// another software version may send them in a different order.
fn sort_histories(status: &mut Element) {
    for state in status.children_mut() {
        let Some(resources) = state.at_mut(&["lrm", "lrm_resources"]) else { continue };
        if !resources.content().is_sorted_by_key(id_of) {
            resources.content_mut().sort_by(|one, other| id_of(one).cmp(&id_of(other)));
        }
    }
}

fn id_of(content: &cib::Content) -> Option<&str> {
    match content {
        cib::Content::Element(child) => child.id(),
        cib::Content::Text(_) | cib::Content::Comment(_) => None,
    }
}

/// Returns the history of a resource from a `<node_state>` element.
pub(super) fn history_of<'a>(state: &'a Element, resource: &str) -> Option<&'a Element> {
    let resources = state.at(&["lrm", "lrm_resources"])?;
    match resources.content().get(search_history(resources, resource).ok()?)? {
        cib::Content::Element(history) => Some(history),
        cib::Content::Text(_) | cib::Content::Comment(_) => None,
    }
}

fn find_resources(status: &mut Element, node: NodeId) -> Option<&mut Element> {
    find_node(status, node)?.child_mut("lrm")?.child_mut("lrm_resources")
}

pub(super) fn find_resource<'a>(
    status: &'a mut Element,
    node: NodeId,
    resource: &ResourceId,
) -> Option<&'a mut Element> {
    let resources = find_resources(status, node)?;
    let at = search_history(resources, resource.as_str()).ok()?;
    match resources.content_mut().get_mut(at)? {
        cib::Content::Element(history) => Some(Arc::make_mut(history)),
        cib::Content::Text(_) | cib::Content::Comment(_) => None,
    }
}

fn set_attribute(
    state: &mut Element,
    node: &str,
    set: Option<&str>,
    name: &str,
    value: Option<&str>,
) {
    let set_id = set.map_or_else(|| format!("status-{node}"), str::to_owned);
    let Some(value) = value else {
        if let Some(attributes) = state.child_mut("transient_attributes") {
            for set in attributes.children_mut() {
                set.retain_children(|pair| pair.get("name") != Some(name));
            }
        }
        return;
    };
    let attributes = state.child_or_insert("transient_attributes");
    attributes.set("id", node);
    if history::position(attributes, |child| child.id() == Some(&set_id)).is_none() {
        attributes.push(Element::new("instance_attributes").with("id", set_id.as_str()));
    }
    let Some(set) = history::find_mut(attributes, |child| child.id() == Some(&set_id)) else {
        return;
    };
    let value = cib::printable(value);
    match history::find_mut(set, |pair| pair.get("name") == Some(name)) {
        Some(pair) => pair.set("value", value),
        None => {
            let pair = Element::new("nvpair")
                .with("id", format!("{set_id}-{}", identifier(name)))
                .with("name", name)
                .with("value", value);
            set.push(pair);
        }
    }
}

/// Converts an attribute name to an XML id by replacing invalid characters with dots.
fn identifier(name: &str) -> String {
    name.chars()
        .map(|c| if c.is_alphanumeric() || matches!(c, '-' | '_' | '.') { c } else { '.' })
        .collect()
}

#[cfg(test)]
mod tests;
