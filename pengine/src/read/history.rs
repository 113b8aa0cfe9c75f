//! Replays the operation history of each resource on each node, in call order, to determine its
//! current state.

use std::sync::Arc;

use cib::Element;
use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::entry::Entry;
use crate::basics::entry::base_name;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task;
use crate::basics::task::Key;
use crate::basics::values;
use crate::read::unpacked::Unpacked;
use crate::state::action::ActionBook;
use crate::state::cluster::{Cluster, Resource};
use crate::state::ledger::Cause;
use crate::state::operation::OnFail;

/// The attribute of an `lrm_resource` with which the controller requests a probe. If that history
/// shows the resource as stopped, its state on the node counts as unknown. Its failures still count.
pub const UNVERIFIED_ATTRIBUTE: &str = "unverified";

/// Unpacks the histories of all resources on one node.
pub(crate) fn unpack_node(unpacked: &mut Unpacked, node: NodeIx, state: &Element) {
    let Some(resources) = state.at(&["lrm", "lrm_resources"]) else { return };
    let mut removed_fillers = Vec::new();
    for element in resources.children_named("lrm_resource") {
        if let Some(rsc) = unpack_resource(unpacked, node, element)
            && unpacked.cluster[rsc].removed_filler
        {
            removed_fillers.push(rsc);
        }
    }
    for filler in removed_fillers {
        link_removed_filler(unpacked, filler);
    }
}

fn link_removed_filler(unpacked: &mut Unpacked, filler: ResourceIx) {
    let cluster = &mut unpacked.cluster;
    let name = cluster[filler].meta.get("container").cloned();
    // If the container is cloned, use its first instance.
    let container = name.and_then(|name| {
        let by_id = &cluster.resource_by_id;
        by_id.get(&name).or_else(|| by_id.get(&format!("{name}:0"))).copied()
    });
    if let Some(container) = container {
        cluster[filler].container = Some(container);
        cluster[container].fillers.push(filler);
    }
}

fn unpack_resource(unpacked: &mut Unpacked, node: NodeIx, element: &Element) -> Option<ResourceIx> {
    let id = element.id()?.to_owned();
    let entries = Entry::oldest_first(element);
    let locks = unpacked.cluster.properties.shutdown_lock;
    if entries.is_empty() && !locks {
        return None;
    }
    let rsc = match find(unpacked, node, &id) {
        Some(rsc) => rsc,
        None if entries.is_empty() => return None,
        None => removed_resource(unpacked, element)?,
    };
    if locks {
        shutdown_lock(unpacked, rsc, node, element);
    }
    let saved_role = unpacked.cluster[rsc].role;
    unpacked.cluster[rsc].role = Role::Unknown;
    let mut playback = crate::read::playback::Playback::new(rsc, node);
    for entry in &entries {
        let is_expired = playback.play(unpacked, entry);
        // Remember an expired monitor failure only if it is the oldest entry of that monitor,
        // because the oldest entry records how the monitor was configured.
        let is_same = |other: &&Entry| other.key() == entry.key();
        let is_oldest = entries.iter().find(is_same).is_some_and(|one| one.id() == entry.id());
        if is_expired && entry.interval_ms > 0 && is_oldest {
            unpacked.cluster.expired_monitors.push((rsc, node, entry.id().to_owned()));
        }
    }
    recurring(unpacked, rsc, node, &entries);
    let role = unpacked.cluster[rsc].role;
    // If all history entries have expired, the role is `Unknown`.
    let is_unknown = role == Role::Unknown
        || (role == Role::Stopped && element.get(UNVERIFIED_ATTRIBUTE).is_some());
    if !is_unknown {
        mark_known(&mut unpacked.cluster, rsc, node);
    }
    finish_replay(unpacked, rsc, node, playback.on_fail);
    if let Some(role) = crate::read::unpacked::target_role(&unpacked.cluster, rsc) {
        let rsc = &mut unpacked.cluster[rsc];
        if rsc.next_role == Role::Unknown || role < rsc.next_role {
            rsc.next_role = role;
        }
    }
    let one = &mut unpacked.cluster[rsc];
    if saved_role > one.role {
        one.role = saved_role;
    }
    Some(rsc)
}

fn shutdown_lock(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx, element: &Element) {
    let Unpacked { cluster, book, .. } = unpacked;
    let Some(lock) = element.get("shutdown-lock").and_then(values::number).filter(|t| *t != 0)
    else {
        return;
    };
    let limit = i64::try_from(cluster.properties.shutdown_lock_limit_ms / 1000).unwrap_or(0);
    if limit > 0 && cluster.now > lock + limit {
        schedule_lock_removal(cluster, book, rsc, node);
        return;
    }
    cluster[rsc].lock_node = Some(node);
    cluster[rsc].lock_time = lock;
}

/// Schedules the deletion of a resource's history on a node, which removes its shutdown lock.
pub(crate) fn schedule_lock_removal(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
) {
    let action = book.simple(cluster, rsc, task::LRM_DELETE, Some(node), false);
    book[action].meta.insert("on-fail", "ignore");
}

/// Returns the positions of the last start and the last successful stop in a sorted history. A
/// position is -1 if there is no such entry. If the history has no start, an entry that implies a
/// start, such as a promote, is used instead.
pub(crate) fn active_span(entries: &[Entry]) -> (i64, i64) {
    let (mut start, mut stop) = (-1, -1);
    let (mut implied_monitor, mut implied_role) = (-1, -1);
    for (at, entry) in (0_i64..).zip(entries) {
        match entry.task {
            Some(task::STOP) if entry.status == 0 => stop = at,
            Some(task::MONITOR) if entry.rc == 7 && entry.is_probe_after_failure() => stop = at,
            Some(task::START | task::MIGRATE_FROM) => start = at,
            Some(task::MONITOR) if implied_monitor <= stop && matches!(entry.rc, 0 | 8) => {
                implied_monitor = at;
            }
            Some(task::PROMOTE | task::DEMOTE) => implied_role = at,
            _ => {}
        }
    }
    if start == -1 {
        start = if implied_role != -1 { implied_role } else { implied_monitor };
    }
    (start, stop)
}

/// Creates optional actions for the recurring operations that are already running.
fn recurring(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx, entries: &[Entry]) {
    let Unpacked { cluster, book, .. } = unpacked;
    if !cluster[node].online {
        return;
    }
    let (start, stop) = active_span(entries);
    for (at, entry) in (0_i64..).zip(entries) {
        if (start < stop && at <= stop) || at < start || entry.interval_ms == 0 {
            continue;
        }
        if entry.status == crate::basics::outcome::exec::PENDING {
            continue;
        }
        let Some(name) = entry.task else { continue };
        let key = Key { task: name, interval_ms: entry.interval_ms };
        book.action(cluster, rsc, key, name, Some(node), true);
    }
}

/// Records that the state of a resource, and of its anonymous clone, is known on a node.
fn mark_known(cluster: &mut Cluster, rsc: ResourceIx, node: NodeIx) {
    let mut at = Some(rsc);
    while let Some(one) = at {
        if !cluster[one].known_on.contains(&node) {
            cluster[one].known_on.push(node);
        }
        if cluster[one].unique {
            break;
        }
        at = cluster[one].parent;
    }
}

/// Updates a resource's state after all its history entries on a node have been replayed.
fn finish_replay(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx, on_fail: OnFail) {
    let cluster = &mut unpacked.cluster;
    if cluster[node].left_running {
        // The node stopped its cluster services but deliberately left this resource running. The
        // node will not be fenced, so treat the resource as unmanaged.
        cluster[rsc].managed = false;
    }
    if cluster[rsc].role > Role::Stopped
        && !cluster[node].online
        && !cluster[node].maintenance
        && cluster[rsc].managed
    {
        fence_for_resource(unpacked, rsc, node);
    }
    let handled = if unpacked.cluster[node].unclean { OnFail::Ignore } else { on_fail };
    handle_failure(unpacked, rsc, node, handled);
    let Unpacked { cluster, book, .. } = unpacked;
    if cluster[rsc].failed && cluster[rsc].is_remote {
        let id = cluster[rsc].id.clone();
        if let Some(remote) = cluster.find_node(Some(&id), Some(&id))
            && cluster[remote].unclean
        {
            cluster[remote].unseen = false;
        }
    }
    let role = cluster[rsc].role;
    if role != Role::Stopped && role != Role::Unknown {
        add_running(unpacked, rsc, node, on_fail != OnFail::Ignore);
        let rsc = &mut unpacked.cluster[rsc];
        match handled {
            OnFail::Ignore => {}
            OnFail::Demote | OnFail::Block => rsc.failed = true,
            OnFail::Restart
            | OnFail::ResetRemote
            | OnFail::RestartContainer
            | OnFail::Ban
            | OnFail::Stop
            | OnFail::Standby
            | OnFail::Fence => {
                rsc.failed = true;
                rsc.stop_if_failed = true;
            }
        }
    } else if cluster[rsc].history_name.as_deref().is_some_and(|name| name.contains(':')) {
        // Forget the numbered id (such as `rsc:1`) under which this stopped instance was recorded.
        // Otherwise the instance would look like an orphan.
        cluster[rsc].history_name = None;
    } else {
        for stop in book.matching(rsc, Key::once(task::STOP), Some(node)) {
            book[stop].optional = true;
        }
    }
    let rsc = &mut unpacked.cluster[rsc];
    if rsc.role == Role::Stopped
        && rsc.migration_source == Some(node)
        && rsc.migration_target.is_some()
    {
        rsc.role = Role::Started;
    }
}

/// Schedules the fencing of an offline node on which a resource is recorded as active.
fn fence_for_resource(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx) {
    let Unpacked { cluster, book, .. } = unpacked;
    let mut reason = format!("{} is thought to be active there", cluster[rsc].id);
    if cluster.is_guest(node) {
        cluster[rsc].failed = true;
        cluster[rsc].stop_if_failed = true;
    } else if !cluster.properties.fencing {
        return;
    } else if let Some(connection) = cluster[node].connection.filter(|_| cluster[node].remote)
        && !cluster[connection].failed
    {
        // Mark the remote node as unseen, so that it is fenced only if its connection
        // cannot be re-established elsewhere.
        cluster[node].unseen = true;
        reason = format!(
            "{} is active there (fencing will be revoked if remote connection can be re-established elsewhere)",
            cluster[rsc].id
        );
    }
    book.fence_node(cluster, node, &reason, false);
}

fn handle_failure(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx, on_fail: OnFail) {
    let Unpacked { cluster, book, scores } = unpacked;
    let active = |cluster: &Cluster| !matches!(cluster[rsc].role, Role::Stopped | Role::Unknown);
    let fail = |cluster: &mut Cluster| {
        cluster[rsc].failed = true;
        cluster[rsc].stop_if_failed = true;
    };
    match on_fail {
        OnFail::Ignore => {}
        OnFail::Demote => {
            cluster[rsc].failed = true;
            book.simple(cluster, rsc, task::DEMOTE, Some(node), false);
        }
        OnFail::Fence => {
            let reason = format!("{} failed there", cluster[rsc].id);
            book.fence_node(cluster, node, &reason, false);
        }
        OnFail::Standby => {
            cluster[node].standby = true;
            cluster[node].standby_on_fail = true;
        }
        OnFail::Block => {
            cluster[rsc].managed = false;
            cluster[rsc].blocked = true;
        }
        OnFail::Ban => {
            let cause = Cause::BuiltIn(BuiltIn::OnFailMigrate);
            crate::read::unpacked::add_score(
                cluster,
                scores,
                rsc,
                node,
                Score::MINUS_INFINITY,
                cause,
            );
        }
        OnFail::Stop => cluster[rsc].next_role = Role::Stopped,
        OnFail::Restart => {
            if active(cluster) {
                fail(cluster);
                book.simple(cluster, rsc, task::STOP, Some(node), false);
            }
        }
        OnFail::RestartContainer => {
            fail(cluster);
            match cluster[rsc].container {
                Some(container) if cluster.bundle_of(rsc).is_some() => {
                    cluster.stop_needed.insert(0, container);
                }
                Some(container) => {
                    book.simple(cluster, container, task::STOP, Some(node), false);
                }
                None if active(cluster) => {
                    book.simple(cluster, rsc, task::STOP, Some(node), false);
                }
                None => {}
            }
        }
        OnFail::ResetRemote => {
            fail(cluster);
            if cluster.properties.fencing {
                let id = cluster[rsc].id.clone();
                let remote = cluster.find_node(Some(&id), Some(&id));
                if let Some(remote) = remote.filter(|r| cluster[*r].remote)
                    && cluster[rsc].is_remote
                    && !cluster[remote].was_fenced
                {
                    book.fence_node(cluster, remote, "remote connection is unrecoverable", false);
                }
            }
            if cluster[rsc].role > Role::Stopped {
                book.simple(cluster, rsc, task::STOP, Some(node), false);
            }
            if cluster[rsc].reconnect_ms > 0 {
                cluster[rsc].next_role = Role::Stopped;
            }
        }
    }
}

/// Records that a resource and its ancestors are active on a node.
pub(crate) fn add_running(unpacked: &mut Unpacked, rsc: ResourceIx, node: NodeIx, failed: bool) {
    let mut at = Some((rsc, failed));
    while let Some((one, failed)) = at {
        let Unpacked { cluster, scores, .. } = unpacked;
        if cluster[one].running_on.contains(&node) {
            return;
        }
        cluster[one].running_on.push(node);
        let primitive = cluster[one].is_primitive();
        if primitive {
            cluster[node].running.push(one);
            crate::state::fencing::add_node_priority(cluster, one, node, failed);
            if cluster[node].maintenance && !is_attempt_to_connect(cluster, one, node) {
                cluster[one].managed = false;
                cluster[one].maintenance = true;
            }
        }
        if !cluster[one].managed {
            let cause = Cause::BuiltIn(BuiltIn::Unmanaged);
            crate::read::unpacked::add_score(cluster, scores, one, node, Score::INFINITY, cause);
            let mut parent = cluster[one].parent;
            while let Some(above) = parent {
                if !cluster[node].online {
                    break;
                }
                // Mark each ancestor as active on the node. The duplicates, one per unmanaged
                // member, are deliberate: clone instances with fewer `running_on` entries are
                // assigned first.
                cluster[above].running_on.push(node);
                parent = cluster[above].parent;
            }
            return;
        }
        if primitive && cluster.counted_active(one) > 1 {
            multiply_active(unpacked, one);
        }
        at = unpacked.cluster[one].parent.map(|parent| (parent, false));
    }
}

/// Returns `true` for the connection to a remote node whose start on `node` has not succeeded. The
/// remote node must not share that router's maintenance, in which it would never be fenced.
fn is_attempt_to_connect(cluster: &Cluster, rsc: ResourceIx, node: NodeIx) -> bool {
    if !cluster[rsc].is_remote || cluster[rsc].container.is_some() {
        return false;
    }
    let entries = crate::read::fail_count::entries(cluster, &cluster[node].name, &cluster[rsc].id);
    let is_pending = |one: &Entry| one.status == crate::basics::outcome::exec::PENDING;
    let is_attempt =
        |one: &Entry| one.task == Some(task::START) && (is_pending(one) || one.rc != 0);
    let is_cleanup = |one: &Entry| one.task == Some(task::STOP) && is_pending(one);
    let once = entries.iter().filter(|one| one.interval_ms == 0);
    let newest = once.max_by_key(|one| (is_pending(one), one.call_id));
    newest.is_some_and(|one| is_attempt(one) || (is_cleanup(one) && entries.iter().any(is_attempt)))
}

fn multiply_active(unpacked: &mut Unpacked, rsc: ResourceIx) {
    use crate::state::cluster::MultipleActive;
    match unpacked.cluster[rsc].multiple_active {
        MultipleActive::StopOnly => {
            let cause = Cause::BuiltIn(BuiltIn::MultiplyActive);
            unpacked.locate_everywhere(rsc, Score::MINUS_INFINITY, cause);
        }
        MultipleActive::Block => {
            let cluster = &mut unpacked.cluster;
            cluster[rsc].managed = false;
            cluster[rsc].blocked = true;
            if let Some(parent) = cluster[rsc].parent
                && (cluster[parent].is_group() || cluster[parent].is_bundle())
                && cluster[parent].multiple_active == MultipleActive::Block
            {
                for child in cluster[parent].children.clone() {
                    cluster[child].managed = false;
                    cluster[child].blocked = true;
                }
            }
        }
        MultipleActive::StopStart | MultipleActive::StopUnexpected => {}
    }
}

/// Finds the resource that a history id refers to on a node.
fn find(unpacked: &mut Unpacked, node: NodeIx, id: &str) -> Option<ResourceIx> {
    let cluster = &unpacked.cluster;
    let mut rsc = cluster.resource_by_id.get(id).copied();
    if rsc.is_some_and(|found| cluster[found].removed) && is_in_replica(cluster, node, id) {
        // The orphan stands for a surplus replica, and must not take the histories of the others.
        rsc = None;
    }
    let clone;
    match rsc {
        None => {
            // The id may belong to a clone instance whose number is missing or out of range.
            let base = base_name(id);
            let zero = cluster.resource_by_id.get(&format!("{base}:0")).copied()?;
            if cluster[zero].unique {
                return None;
            }
            clone = cluster.clone_of(zero)?;
        }
        Some(found) => {
            if !cluster[found].is_primitive() {
                return None;
            }
            match cluster.clone_of(found) {
                Some(above) if !cluster[above].unique => clone = above,
                _ => return rsc,
            }
        }
    }
    let base = base_name(id).to_owned();
    if cluster.bundle_of(clone).is_some() {
        rsc = find_bundled_instance(cluster, clone, node);
    } else {
        rsc = find_anonymous_instance(unpacked, node, clone, &base);
    }
    if let Some(rsc) = rsc {
        let one = &mut unpacked.cluster[rsc];
        if one.id != id {
            one.history_name = Some(id.into());
        }
    }
    rsc
}

/// Returns `true` if `node` is a replica of the bundle whose primitive is `id`.
fn is_in_replica(cluster: &Cluster, node: NodeIx, id: &str) -> bool {
    let first = cluster.resource_by_id.get(&format!("{id}:0"));
    let clone = first.and_then(|first| cluster.clone_of(*first));
    clone.and_then(|clone| find_bundled_instance(cluster, clone, node)).is_some()
}

fn find_bundled_instance(cluster: &Cluster, clone: ResourceIx, node: NodeIx) -> Option<ResourceIx> {
    let bundle = cluster.bundle_of(clone)?;
    cluster
        .bundle(bundle)?
        .replicas
        .iter()
        .find(|replica| replica.node == Some(node))
        .and_then(|replica| replica.child)
}

/// Returns the resource in a clone instance whose id, without the instance number, is `base`.
pub(crate) fn member_named(
    cluster: &Cluster,
    instance: ResourceIx,
    base: &str,
) -> Option<ResourceIx> {
    cluster.family(instance).into_iter().find(|m| base_name(&cluster[*m].id) == base)
}

/// Chooses the instance of an anonymous clone that a node's history belongs to. Creates an orphan
/// instance if none is suitable.
fn find_anonymous_instance(
    unpacked: &mut Unpacked,
    node: NodeIx,
    clone: ResourceIx,
    base: &str,
) -> Option<ResourceIx> {
    let cluster = &unpacked.cluster;
    let mut rsc = None;
    let mut inactive = None;
    let mut skip_inactive = false;
    for &child in &cluster[clone].children {
        let mut locations = cluster.active_nodes(child);
        locations.extend(cluster.family(child).iter().filter_map(|r| cluster[*r].pending_node));
        if locations.contains(&node) {
            let Some(member) = member_named(cluster, child, base) else { continue };
            if cluster[member].running_on.is_empty() {
                rsc = Some(member);
                break;
            }
            // This instance is already active on the node, so the node has a second history for the
            // same clone. That history needs an orphan instance, not an inactive one.
            skip_inactive = true;
        } else if locations.is_empty()
            && !skip_inactive
            && inactive.is_none()
            && !cluster[child].blocked
        {
            inactive = member_named(cluster, child, base)
                .filter(|i| cluster[*i].pending_node.is_none_or(|pending| pending == node));
        }
    }
    if rsc.is_none() && !skip_inactive {
        rsc = inactive;
    }
    let needs_fencing = |r: &Resource| {
        matches!(
            r.requires,
            crate::state::cluster::Requires::Fencing | crate::state::cluster::Requires::Unfencing
        )
    };
    if let Some(found) = rsc
        && !needs_fencing(&cluster[found])
        && (!cluster[node].online || cluster[node].unclean)
        && !cluster.is_guest(node)
        && !is_universal_clone(cluster, clone)
    {
        rsc = None;
    }
    if rsc.is_some() {
        return rsc;
    }
    let instance = unpacked.add_instance(clone, true)?;
    let cluster = &mut unpacked.cluster;
    member_named(cluster, instance, base)
}

/// Returns `true` if a clone has exactly as many instances as there are nodes.
fn is_universal_clone(cluster: &Cluster, clone: ResourceIx) -> bool {
    cluster[clone].clone_info().is_some_and(|info| info.max == cluster.nodes.len())
}

/// Creates an orphan resource for a history whose resource is no longer configured.
fn removed_resource(unpacked: &mut Unpacked, element: &Element) -> Option<ResourceIx> {
    let id = element.id()?;
    let mut xml = Element::new("primitive").with("id", id);
    for name in ["class", "provider", "type"] {
        if let Some(value) = element.get(name) {
            xml.set(name, value);
        }
    }
    let container = element.get("container").map(str::to_owned);
    let xml = Arc::new(xml);
    let rsc = unpacked.add(&xml, None, None)?;
    let cluster = &mut unpacked.cluster;
    cluster[rsc].removed = true;
    cluster.top.push(rsc);
    if cluster[rsc].is_remote {
        crate::read::remote::add_node(cluster, id);
        if let Some(remote) = cluster.find_node(None, Some(id)) {
            cluster[remote].connection = Some(rsc);
            cluster[remote].shutdown = true;
        }
    }
    if let Some(container) = container {
        cluster[rsc].meta.insert("container".into(), container);
        cluster[rsc].removed_filler = true;
    }
    if cluster.properties.stop_removed_resources {
        let cause = Cause::BuiltIn(BuiltIn::Removed);
        unpacked.locate_everywhere(rsc, Score::MINUS_INFINITY, cause);
    } else {
        cluster[rsc].managed = false;
    }
    Some(rsc)
}
