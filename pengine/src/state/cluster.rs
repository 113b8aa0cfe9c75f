//! The scheduler's model of the cluster, its resources and its properties, including their current state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::Score;

use crate::basics::Few;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::list_sort::compare_names;
use crate::basics::role::Role;
use crate::basics::rules::{Context, NextChange, Pairs, Zone};
use crate::state::node::Node;

/// The values of `no-quorum-policy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuorumPolicy {
    Stop,
    Freeze,
    Ignore,
    Demote,
    Fence,
}

/// The values of `placement-strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Placement {
    Default,
    Utilization,
    Minimal,
    Balanced,
}

/// The values of `node-health-strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HealthStrategy {
    None,
    OnlyGreen,
    Progressive,
    Custom,
    MigrateOnRed,
}

/// The parsed cluster properties.
#[derive(Clone, Debug)]
pub(crate) struct Properties {
    pub(crate) all: Pairs,
    pub(crate) symmetric: bool,
    pub(crate) fencing: bool,
    pub(crate) fencing_action: String,
    pub(crate) fencing_timeout: String,
    pub(crate) have_watchdog: bool,
    pub(crate) concurrent_fencing: bool,
    pub(crate) startup_fencing: bool,
    pub(crate) priority_fencing_delay_ms: u64,
    pub(crate) node_pending_timeout_ms: u64,
    pub(crate) maintenance: bool,
    pub(crate) start_failure_is_fatal: bool,
    pub(crate) startup_probes: bool,
    pub(crate) stop_all: bool,
    pub(crate) stop_removed_resources: bool,
    pub(crate) cancel_removed_actions: bool,
    pub(crate) remove_after_stop: bool,
    pub(crate) shutdown_lock: bool,
    pub(crate) shutdown_lock_limit_ms: u64,
    pub(crate) quorum_policy: QuorumPolicy,
    pub(crate) placement: Placement,
    pub(crate) health: HealthStrategy,
    pub(crate) health_scores: [Score; 3],
    pub(crate) health_base: i64,
}

/// The clone-specific data of a resource.
#[derive(Clone, Debug)]
pub(crate) struct CloneInfo {
    pub(crate) max: usize,
    pub(crate) node_max: usize,
    pub(crate) min: usize,
    pub(crate) promotable: bool,
    pub(crate) promoted_max: usize,
    pub(crate) promoted_node_max: usize,
    pub(crate) ordered: bool,
    /// The number of instances created so far, including orphan instances.
    pub(crate) total: usize,
    /// `true` if the clone's instances are groups.
    pub(crate) stateful_children: bool,
}

/// The kind of a resource, with its kind-specific data.
#[derive(Clone, Debug)]
pub(crate) enum Variant {
    Primitive,
    Group { ordered: bool, colocated: bool },
    Clone(Box<CloneInfo>),
    Bundle(Box<crate::state::bundle::Bundle>),
}

/// The configuration, current state and target state of a resource.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Resource {
    pub(crate) id: String,
    /// The id used in the operation history, if it differs from `id` because the instance number is
    /// missing or different.
    pub(crate) history_name: Option<Box<str>>,
    pub(crate) xml: Arc<Element>,
    pub(crate) variant: Variant,
    pub(crate) parent: Option<ResourceIx>,
    pub(crate) children: Vec<ResourceIx>,
    pub(crate) meta: Pairs,
    pub(crate) utilization: BTreeMap<String, i64>,
    pub(crate) priority: i64,
    pub(crate) stickiness: Score,
    pub(crate) failure_timeout_s: i64,
    pub(crate) migration_threshold: i64,
    pub(crate) reconnect_ms: u64,
    pub(crate) multiple_active: MultipleActive,
    pub(crate) requires: Requires,
    pub(crate) restart_on_dependency: bool,
    // Flags derived from the resource's meta-attributes, its history and its scheduled actions.
    pub(crate) managed: bool,
    pub(crate) blocked: bool,
    pub(crate) maintenance: bool,
    pub(crate) removed: bool,
    pub(crate) removed_filler: bool,
    pub(crate) failed: bool,
    pub(crate) stop_if_failed: bool,
    pub(crate) failure_ignored: bool,
    pub(crate) unique: bool,
    pub(crate) notify: bool,
    pub(crate) fence_device: bool,
    pub(crate) is_remote: bool,
    pub(crate) critical: bool,
    pub(crate) allow_migrate: bool,
    pub(crate) starting: bool,
    pub(crate) stopping: bool,
    pub(crate) exclusive_discovery: bool,
    pub(crate) has_promoted_role_location: bool,
    pub(crate) restarting: bool,
    pub(crate) reload: bool,
    pub(crate) start_pending: bool,
    pub(crate) stop_unexpected: bool,
    /// `true` if the resource is banned from a node on which it is active, or from its role there.
    pub(crate) is_banned: bool,
    // The resource's current and next role, the nodes it is on, and any migration, pending
    // operation or shutdown lock.
    pub(crate) role: Role,
    pub(crate) next_role: Role,
    pub(crate) running_on: Vec<NodeIx>,
    pub(crate) known_on: Vec<NodeIx>,
    pub(crate) dangling_migrations: Vec<NodeIx>,
    pub(crate) migration_target: Option<NodeIx>,
    pub(crate) migration_source: Option<NodeIx>,
    pub(crate) pending_node: Option<NodeIx>,
    pub(crate) pending_task: Option<Box<str>>,
    pub(crate) lock_node: Option<NodeIx>,
    pub(crate) lock_time: i64,
    /// The resource that this resource runs inside, such as the VM or container of a guest
    /// connection.
    pub(crate) container: Option<ResourceIx>,
    /// The resources that run inside this resource.
    pub(crate) fillers: Vec<ResourceIx>,
    /// For a bundle's connection, the node that its container is assigned to.
    pub(crate) container_host: Option<NodeIx>,
}

/// The values of the `multiple-active` meta-attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MultipleActive {
    StopStart,
    StopOnly,
    Block,
    StopUnexpected,
}

/// The values of the `requires` meta-attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requires {
    Nothing,
    Quorum,
    Fencing,
    Unfencing,
}

impl Resource {
    pub(crate) fn new(id: String, xml: Arc<Element>) -> Self {
        Self {
            id,
            history_name: None,
            xml,
            variant: Variant::Primitive,
            parent: None,
            children: Vec::new(),
            meta: Pairs::new(),
            utilization: BTreeMap::new(),
            priority: 0,
            stickiness: Score::ZERO,
            failure_timeout_s: 0,
            migration_threshold: 1_000_000,
            reconnect_ms: 0,
            multiple_active: MultipleActive::StopStart,
            requires: Requires::Nothing,
            restart_on_dependency: false,
            managed: true,
            blocked: false,
            maintenance: false,
            removed: false,
            removed_filler: false,
            failed: false,
            stop_if_failed: false,
            failure_ignored: false,
            unique: true,
            notify: false,
            fence_device: false,
            is_remote: false,
            critical: true,
            allow_migrate: false,
            starting: false,
            stopping: false,
            exclusive_discovery: false,
            has_promoted_role_location: false,
            restarting: false,
            reload: false,
            start_pending: false,
            stop_unexpected: false,
            is_banned: false,
            role: Role::Stopped,
            next_role: Role::Unknown,
            running_on: Vec::new(),
            known_on: Vec::new(),
            dangling_migrations: Vec::new(),
            migration_target: None,
            migration_source: None,
            pending_node: None,
            pending_task: None,
            lock_node: None,
            lock_time: 0,
            container: None,
            fillers: Vec::new(),
            container_host: None,
        }
    }

    pub(crate) fn is_primitive(&self) -> bool {
        matches!(self.variant, Variant::Primitive)
    }

    pub(crate) fn is_group(&self) -> bool {
        matches!(self.variant, Variant::Group { .. })
    }

    pub(crate) fn is_clone(&self) -> bool {
        matches!(self.variant, Variant::Clone(_))
    }

    pub(crate) fn is_bundle(&self) -> bool {
        matches!(self.variant, Variant::Bundle(_))
    }

    /// Returns `true` for a clone or bundle, but not for a group.
    pub(crate) fn is_collective(&self) -> bool {
        self.is_clone() || self.is_bundle()
    }

    pub(crate) fn clone_info(&self) -> Option<&CloneInfo> {
        match &self.variant {
            Variant::Clone(info) => Some(info),
            Variant::Primitive | Variant::Group { .. } | Variant::Bundle(_) => None,
        }
    }

    /// Returns `true` for a promotable clone, but not for its instances.
    pub(crate) fn promotable(&self) -> bool {
        self.clone_info().is_some_and(|info| info.promotable)
    }

    pub(crate) fn class(&self) -> &str {
        self.xml.get("class").unwrap_or_default()
    }

    pub(crate) fn provider(&self) -> &str {
        self.xml.get("provider").unwrap_or_default()
    }

    pub(crate) fn kind(&self) -> &str {
        self.xml.get("type").unwrap_or_default()
    }

    /// Returns the id used in the operation history.
    pub(crate) fn history_id(&self) -> &str {
        self.history_name.as_deref().unwrap_or(&self.id)
    }
}

/// The cluster's configuration and state, as unpacked from the CIB.
#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) document: Arc<Element>,
    /// The time that the scheduler uses as the current time, in seconds since the epoch.
    pub(crate) now: i64,
    /// The UTC offsets of `now` and of times in the CIB.
    pub(crate) zone: Zone,
    pub(crate) properties: Properties,
    pub(crate) quorate: bool,
    pub(crate) has_fencing_device: bool,
    pub(crate) has_unfencing: bool,
    pub(crate) nodes: Vec<Node>,
    /// The arbitrators, which are not among `nodes`.
    pub(crate) arbitrators: Vec<crate::state::arbitrator::Arbitrator>,
    /// The indices of all nodes, sorted by name.
    pub(crate) node_order: Vec<NodeIx>,
    pub(crate) node_by_id: BTreeMap<String, NodeIx>,
    pub(crate) node_by_name: BTreeMap<String, NodeIx>,
    /// The remote nodes without a connection that may get only the resources with these IDs.
    pub(crate) reserved_nodes: BTreeMap<NodeIx, BTreeSet<String>>,
    pub(crate) resources: Vec<Resource>,
    /// The top-level resources, in assignment order.
    pub(crate) top: Vec<ResourceIx>,
    pub(crate) resource_by_id: BTreeMap<String, ResourceIx>,
    /// The ids of the members of each tag.
    pub(crate) tags: BTreeMap<String, Vec<String>>,
    pub(crate) templates: BTreeMap<String, Vec<String>>,
    pub(crate) tickets: BTreeMap<String, Ticket>,
    pub(crate) failed_operations: Vec<crate::state::failed_operation::FailedOperation>,
    pub(crate) recheck_by: Option<i64>,
    pub(crate) blocked_count: usize,
    pub(crate) disabled_count: usize,
    /// The resource, node and history entry id of each monitor whose failure has expired. These
    /// monitors are restarted, because the executor reports only changed results, so their current
    /// result would otherwise stay unknown.
    pub(crate) expired_monitors: Vec<(ResourceIx, NodeIx, String)>,
    /// The checks for changed parameters of bundle connections that use the address of their
    /// container's host. They must wait until the containers have been assigned to nodes.
    pub(crate) deferred_checks: Vec<crate::state::host_address::DeferredCheck>,
    /// The bundle containers that must be stopped because a resource inside them failed. The stops
    /// are scheduled after all histories have been read, when each container's node is known.
    pub(crate) stop_needed: Vec<ResourceIx>,
    pub(crate) dc: Option<NodeIx>,
    pub(crate) messages: Vec<crate::basics::plan::Message>,
    pub(crate) topology: bool,
    /// `true` if secrets in the CIB may be masked. See [`crate::Options`].
    pub(crate) secrets_are_masked: bool,
}

/// A ticket's state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ticket {
    pub(crate) granted: bool,
    pub(crate) standby: bool,
    pub(crate) last_granted: Option<i64>,
    pub(crate) state: Pairs,
}

impl std::ops::Index<NodeIx> for Cluster {
    type Output = Node;

    fn index(&self, node: NodeIx) -> &Node {
        &self.nodes[node.position()]
    }
}

impl std::ops::IndexMut<NodeIx> for Cluster {
    fn index_mut(&mut self, node: NodeIx) -> &mut Node {
        &mut self.nodes[node.position()]
    }
}

impl std::ops::Index<ResourceIx> for Cluster {
    type Output = Resource;

    fn index(&self, resource: ResourceIx) -> &Resource {
        &self.resources[resource.position()]
    }
}

impl std::ops::IndexMut<ResourceIx> for Cluster {
    fn index_mut(&mut self, resource: ResourceIx) -> &mut Resource {
        &mut self.resources[resource.position()]
    }
}

impl Cluster {
    /// Adds a node, keeping `node_order` sorted.
    pub(crate) fn add_node(&mut self, node: Node) -> NodeIx {
        let index = NodeIx::at(self.nodes.len());
        self.node_by_id.insert(node.id.clone(), index);
        self.node_by_name.insert(node.name.clone(), index);
        let at = self
            .node_order
            .iter()
            .position(|other| compare_names(&self[*other].name, &node.name).is_gt())
            .unwrap_or(self.node_order.len());
        self.node_order.insert(at, index);
        self.nodes.push(node);
        index
    }

    pub(crate) fn add_resource(&mut self, resource: Resource) -> ResourceIx {
        let index = ResourceIx::at(self.resources.len());
        self.resource_by_id.entry(resource.id.clone()).or_insert(index);
        self.resources.push(resource);
        index
    }

    /// Finds a node by id or, failing that, by name.
    pub(crate) fn find_node(&self, id: Option<&str>, name: Option<&str>) -> Option<NodeIx> {
        id.and_then(|id| self.node_by_id.get(id))
            .or_else(|| name.and_then(|name| self.node_by_name.get(name)))
            .copied()
    }

    /// Finds the node of a `<node_state>`. The state of a remote node never belongs to a cluster node
    /// that has the same name.
    pub(crate) fn node_of_state(&self, state: &Element) -> Option<NodeIx> {
        let node = self.find_node(state.id(), state.get("uname"))?;
        (self[node].remote || state.get("remote_node") != Some("true")).then_some(node)
    }

    /// Returns a resource's top-level ancestor, or the resource itself if it has no parent. A
    /// bundle counts as an ancestor only if `with_bundles` is set.
    pub(crate) fn uppermost(&self, resource: ResourceIx, with_bundles: bool) -> ResourceIx {
        let mut at = resource;
        while let Some(parent) = self[at].parent {
            if !with_bundles && self[parent].is_bundle() {
                break;
            }
            at = parent;
        }
        at
    }

    /// Returns a resource and all its descendants, parents first.
    pub(crate) fn family(&self, resource: ResourceIx) -> Few<ResourceIx> {
        if self[resource].children.is_empty() {
            return Few::from([resource]);
        }
        let mut found = Vec::new();
        let mut stack = vec![resource];
        while let Some(next) = stack.pop() {
            found.push(next);
            stack.extend(self[next].children.iter().rev());
        }
        Few::from_vec(found)
    }

    /// Returns a resource's group, or `None` if the resource is the group's first member or is not
    /// in a group.
    pub(crate) fn followed_group(&self, resource: ResourceIx) -> Option<ResourceIx> {
        let group = self[resource].parent.filter(|parent| self[*parent].is_group())?;
        (self[group].children.first() != Some(&resource)).then_some(group)
    }

    /// Returns `true` if `resource` is a descendant of `whole`.
    pub(crate) fn is_inside(&self, resource: ResourceIx, whole: ResourceIx) -> bool {
        let mut above = self[resource].parent;
        while let Some(parent) = above {
            if parent == whole {
                return true;
            }
            above = self[parent].parent;
        }
        false
    }

    /// Returns `true` if a resource is part of an anonymous clone.
    pub(crate) fn anonymous(&self, resource: ResourceIx) -> bool {
        self.clone_of(resource).is_some_and(|clone| !self[clone].unique)
    }

    /// Returns the clone that contains a resource.
    pub(crate) fn clone_of(&self, resource: ResourceIx) -> Option<ResourceIx> {
        let mut at = self[resource].parent;
        while let Some(parent) = at {
            if self[parent].is_clone() {
                return Some(parent);
            }
            at = self[parent].parent;
        }
        None
    }

    /// Returns the bundle that contains a resource.
    pub(crate) fn bundle_of(&self, resource: ResourceIx) -> Option<ResourceIx> {
        let mut at = self[resource].parent;
        while let Some(parent) = at {
            if self[parent].is_bundle() {
                return Some(parent);
            }
            at = self[parent].parent;
        }
        None
    }

    /// Returns `true` for a guest or bundle node, which runs inside a resource.
    pub(crate) fn is_guest(&self, node: NodeIx) -> bool {
        self.guest_container(node).is_some()
    }

    /// Returns the resource that a guest node runs in.
    pub(crate) fn guest_container(&self, node: NodeIx) -> Option<ResourceIx> {
        let node = &self[node];
        if node.remote { node.connection.and_then(|c| self[c].container) } else { None }
    }

    /// Returns `true` for a remote node that is not a guest.
    pub(crate) fn is_remote_node(&self, node: NodeIx) -> bool {
        self[node].remote && self.guest_container(node).is_none()
    }

    /// Returns `true` for the node inside a bundle's container.
    pub(crate) fn is_bundle_node(&self, node: NodeIx) -> bool {
        self[node].remote
            && self[node].connection.is_some_and(|connection| self.bundle_of(connection).is_some())
    }

    /// Returns the node on which a resource is active.
    ///
    /// If there are several, returns the source of a partial migration, or else the first one. For
    /// a resource that does not require fencing, a clean, online node is preferred.
    pub(crate) fn current_node(&self, resource: ResourceIx) -> Option<NodeIx> {
        self.active_node(resource).0
    }

    /// Returns three values: the node that `current_node` returns, the number of nodes on which the
    /// resource is active, and how many of those nodes are clean and online.
    pub(crate) fn active_node(&self, resource: ResourceIx) -> (Option<NodeIx>, usize, usize) {
        let rsc = &self[resource];
        let (mut active, mut all, mut clean) = (None, 0, 0);
        let of_containers = self.bundle(resource).map(|bundle| self.nodes_of_containers(bundle));
        for &node in of_containers.as_ref().unwrap_or(&rsc.running_on) {
            let mut keep = false;
            let is_healthy = self[node].online && !self[node].unclean;
            all += 1;
            clean += usize::from(is_healthy);
            if active.is_none() || rsc.migration_source == Some(node) {
                keep = true;
            } else if !matches!(rsc.requires, Requires::Fencing | Requires::Unfencing)
                && let Some(best) = active
            {
                let best: NodeIx = best;
                if is_healthy && (!self[best].online || self[best].unclean) {
                    keep = rsc.migration_source != Some(best);
                }
            }
            if keep {
                active = Some(node);
            }
            if rsc.migration_source == Some(node) {
                break;
            }
        }
        if let Some(source) = rsc.migration_source.filter(|s| rsc.running_on.contains(s)) {
            active = Some(source);
            all = rsc.running_on.len();
        }
        (active, all, clean)
    }

    /// Returns the nodes on which a bundle's containers are active, in replica order.
    fn nodes_of_containers(&self, bundle: &crate::state::bundle::Bundle) -> Vec<NodeIx> {
        let mut found = Vec::new();
        for node in bundle.containers().into_iter().flat_map(|one| &self[one].running_on) {
            if !found.contains(node) {
                found.push(*node);
            }
        }
        found
    }

    /// Returns the number of nodes on which a resource counts as active. Unclean and offline nodes
    /// count only if the resource requires fencing or unfencing.
    pub(crate) fn counted_active(&self, resource: ResourceIx) -> usize {
        let (_, all, clean) = self.active_node(resource);
        let fenced = matches!(self[resource].requires, Requires::Fencing | Requires::Unfencing);
        if fenced { all } else { clean }
    }

    /// Returns the nodes on which a resource or any of its descendants is active.
    pub(crate) fn active_nodes(&self, resource: ResourceIx) -> Vec<NodeIx> {
        if self[resource].is_primitive() {
            return self[resource].running_on.clone();
        }
        let mut found: Vec<NodeIx> = Vec::new();
        for member in self.family(resource) {
            if self[member].is_primitive() {
                for node in &self[member].running_on {
                    if !found.contains(node) {
                        found.push(*node);
                    }
                }
            }
        }
        found
    }

    /// Returns `true` if any part of a resource is active or, with `all`, if every part is.
    pub(crate) fn is_active(&self, resource: ResourceIx, all: bool) -> bool {
        let rsc = &self[resource];
        match rsc.variant {
            Variant::Primitive => rsc.running_on.iter().any(|&node| {
                let host = &self[node];
                host.online || host.unclean || !rsc.managed
            }),
            Variant::Group { .. } | Variant::Clone(_) => {
                let mut any = false;
                for &child in &rsc.children {
                    let active = self.is_active(child, all);
                    any |= active;
                    if all && !active {
                        return false;
                    }
                    if !all && active {
                        return true;
                    }
                }
                any
            }
            Variant::Bundle(_) => self.active_bundle(resource, all),
        }
    }

    /// Returns `true` if a resource or any of its descendants is blocked.
    pub(crate) fn is_blocked(&self, resource: ResourceIx) -> bool {
        let one = &self[resource];
        one.blocked || one.children.iter().any(|child| self.is_blocked(*child))
    }

    /// Returns the maximum number of instances of a clone or bundle per node.
    pub(crate) fn instances_per_node(&self, resource: ResourceIx) -> usize {
        match &self[resource].variant {
            Variant::Clone(info) => info.node_max,
            Variant::Bundle(bundle) => bundle.per_host,
            Variant::Primitive | Variant::Group { .. } => 1,
        }
    }

    /// Returns a resource's current role if `current` is set, and its next role otherwise. A parent
    /// has the highest role of its children.
    pub(crate) fn role_of(&self, resource: ResourceIx, current: bool) -> Role {
        let rsc = &self[resource];
        if rsc.is_primitive() {
            return if current { rsc.role } else { rsc.next_role };
        }
        rsc.children.iter().map(|child| self.role_of(*child, current)).max().unwrap_or_default()
    }

    /// Returns a context for evaluating rules without a node.
    pub(crate) fn context(&self) -> Context<'_> {
        Context {
            now: self.now,
            zone: self.zone,
            document: Some(&self.document),
            ..Context::default()
        }
    }

    /// Records a future time at which the plan may change without a CIB change. The earliest such
    /// time is kept.
    pub(crate) fn recheck(&mut self, when: i64) {
        if when > self.now && self.recheck_by.is_none_or(|known| when < known) {
            self.recheck_by = Some(when);
        }
    }

    /// Returns `true` if the cluster can fence the node.
    pub(crate) fn can_fence(&self, node: Option<NodeIx>) -> bool {
        if let Some(node) = node
            && let Some(container) = self.guest_container(node)
        {
            // A guest is fenced by stopping its container or by fencing its host.
            let mut hosts = self[container].running_on.iter();
            return hosts.all(|host| self[*host].online || self.can_fence(Some(*host)));
        }
        if !self.properties.fencing || !self.has_fencing_device {
            return false;
        }
        self.quorate
            || self.properties.quorum_policy == QuorumPolicy::Ignore
            || node.is_some_and(|node| self[node].online)
    }

    /// Returns the value of a node attribute.
    pub(crate) fn attribute(&self, node: NodeIx, name: &str) -> Option<&str> {
        self[node].attributes.get(name).map(String::as_str)
    }

    /// Returns `true` if a node has the `#uname` attribute. A remote node lacks the attribute if it
    /// is not configured and was never seen. Colocations cannot tell such nodes apart.
    pub(crate) fn is_named(&self, node: NodeIx) -> bool {
        self.attribute(node, "#uname").is_some()
    }

    /// Returns the value of a node attribute for `resource`. If `node` is a guest node and the
    /// resource has `container-attribute-target=host`, the value is read from the guest's current
    /// host.
    pub(crate) fn attribute_for(
        &self,
        node: NodeIx,
        name: &str,
        resource: Option<ResourceIx>,
    ) -> Option<&str> {
        let at_host = || {
            let meta = resource.map(|resource| &self[resource].meta);
            let target = meta.and_then(|meta| meta.get("container-attribute-target"));
            target.is_some_and(|target| target == "host")
        };
        let Some(container) = self.guest_container(node).filter(|_| at_host()) else {
            return self.attribute(node, name);
        };
        let host = self[container].running_on.first().copied();
        host.and_then(|host| self.attribute(host, name))
    }

    /// Returns a resource's current parameters on a node, and schedules a recheck if a rule will
    /// change them.
    pub(crate) fn parameters(&mut self, resource: ResourceIx, node: Option<NodeIx>) -> Pairs {
        let mut next = None;
        let out = self.parameters_at(resource, node, &mut next);
        if let Some(when) = next {
            self.recheck(when);
        }
        out
    }

    /// Like `parameters`, but stores the time of the next change in `next` instead of scheduling a
    /// recheck.
    pub(crate) fn parameters_at(
        &self,
        resource: ResourceIx,
        node: Option<NodeIx>,
        next: &mut NextChange,
    ) -> Pairs {
        let mut out = Pairs::new();
        let rsc = &self[resource];
        let context = Context {
            node: node.map(|n| &self[n].attributes),
            resource: Some(&rsc.xml),
            ..self.context()
        };
        let set = "instance_attributes";
        let mut at = Some(resource);
        while let Some(one) = at {
            crate::basics::pairs::collect(&self[one].xml, set, &context, None, &mut out, next);
            at = self[one].parent;
        }
        if let Some(defaults) = self.document.at(&["configuration", "rsc_defaults"]) {
            crate::basics::pairs::collect(defaults, set, &context, None, &mut out, next);
        }
        out
    }

    /// Adds a message for the user to the scheduler's report.
    pub(crate) fn add_message(&mut self, level: crate::basics::plan::Level, text: String) {
        self.messages.push(crate::basics::plan::Message { level, text, failed_resource: None });
    }
}
