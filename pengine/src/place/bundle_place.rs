//! Assigns bundles. Containers are assigned like clone instances, and the other parts follow their
//! container.

use std::collections::BTreeMap;

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::constraints::constrained::Colocation;
use crate::place::instances::Limits;
use crate::place::placing::Placing;
use crate::state::cluster::Cluster;
use crate::state::ledger::Cause;

impl Placing {
    /// Assigns a bundle. This runs again on every call, because more colocated resources may have
    /// been assigned in the meantime. Parts that are already assigned keep their node.
    pub(crate) fn assign_bundle(
        &mut self,
        rsc: ResourceIx,
        prefer: Option<NodeIx>,
        stop_if_fail: bool,
    ) -> Option<NodeIx> {
        if self.home(rsc).assigning {
            // The bundle is already being assigned, so this call came through a colocation cycle.
            // Return, so that the instance being assigned is finished before any other.
            return None;
        }
        let bundle = self.cluster.bundle(rsc).cloned()?;
        self.homes[rsc.position()].assigning = true;
        self.record_scores(rsc, "pcmk__bundle_assign");
        let mut containers = bundle.containers();
        self.sort_instances(&mut containers);
        let limits = Limits { total: bundle.replicas.len(), per_node: bundle.per_host };
        self.assign_instances(rsc, &containers, limits);
        for replica in &bundle.replicas {
            if let Some(ip) = replica.ip {
                self.assign(ip, prefer, stop_if_fail);
            }
            if let Some(remote) = replica.remote {
                self.cluster[remote].container_host = self.home(replica.container).node;
                self.follow_nested_host(remote, replica.container);
                self.assign(remote, prefer, stop_if_fail);
            }
            if let (Some(child), Some(node)) = (replica.child, replica.node) {
                self.assign_inside(child, node, stop_if_fail);
            }
        }
        if let Some(child) = bundle.child {
            let cause = self.scores.ledger.cause(Cause::BuiltIn(BuiltIn::InsideBundle));
            for node in self.scores.candidates(child) {
                let own = bundle.replicas.iter().any(|replica| replica.node == Some(node));
                let score = if own { Score::ZERO } else { Score::MINUS_INFINITY };
                let cell = self.scores.ledger.begin(score, cause);
                self.scores.set(child, node, cell);
            }
            self.assign(child, prefer, stop_if_fail);
        }
        let home = &mut self.homes[rsc.position()];
        home.assigning = false;
        home.provisional = false;
        None
    }

    /// If a bundle's container runs on a remote node, colocates the container's remote connection
    /// `remote` with that node's connection. Pacemaker Remote talks to only one cluster node at a
    /// time.
    fn follow_nested_host(&mut self, remote: ResourceIx, container: ResourceIx) {
        let host = self.home(container).node;
        let Some(connection) = host.and_then(|host| self.cluster[host].connection) else { return };
        self.rules.colocate(|index| Colocation {
            index,
            id: "#replica-remote-with-host-remote".into(),
            node_attribute: None,
            dependent: remote,
            primary: connection,
            dependent_role: Role::Unknown,
            primary_role: Role::Unknown,
            score: Score::INFINITY,
            influence: true,
        });
    }

    /// Assigns a bundled instance to `own`, the guest node of its container, unless it has reached
    /// its `migration-threshold` there.
    fn assign_inside(&mut self, child: ResourceIx, own: NodeIx, stop_if_fail: bool) {
        let failed =
            crate::read::fail_count::threshold_reached(&mut self.cluster, child, own).is_some();
        let cause = self.scores.ledger.cause(Cause::BuiltIn(BuiltIn::OwnContainer));
        for node in self.scores.candidates(child) {
            let score = if node != own {
                Score::MINUS_INFINITY
            } else if failed {
                continue;
            } else {
                Score::INFINITY
            };
            let cell = self.scores.ledger.begin(score, cause);
            self.scores.set(child, node, cell);
        }
        let Some(clone) = self.cluster[child].parent else { return };
        let was = std::mem::replace(&mut self.homes[clone.position()].assigning, true);
        self.assign(child, Some(own), stop_if_fail);
        self.homes[clone.position()].assigning = was;
    }

    /// Returns `true` if the colocations of the bundle `rsc` apply to its part `origin`. They
    /// always apply to containers. They apply to a promotable inner clone once roles are being
    /// chosen.
    pub(crate) fn bundle_colocations_concern(&self, rsc: ResourceIx, origin: ResourceIx) -> bool {
        if origin == rsc || self.cluster.is_bundle_container(origin) {
            return true;
        }
        let Some(child) = self.cluster.bundle(rsc).and_then(|bundle| bundle.child) else {
            return false;
        };
        if !self.cluster[child].promotable() || self.cluster.uppermost(origin, false) != child {
            return false;
        }
        if origin == child {
            self.promotion.begun(child)
        } else {
            // The bundle's colocations apply to an inner instance only after it has been assigned,
            // when they are used to choose its role.
            !self.home(origin).provisional
        }
    }

    /// Returns the bundle's container that is on the same host as `instance`. If `instance` is
    /// unassigned, searches its allowed nodes, best first.
    fn container_on_same_host(
        &self,
        instance: ResourceIx,
        bundle: ResourceIx,
    ) -> Option<ResourceIx> {
        let host = |node: NodeIx| match self.cluster.guest_container(node) {
            Some(container) if self.cluster.is_bundle_node(node) => self.home(container).node,
            _ => Some(node),
        };
        let mut first_on_host: BTreeMap<NodeIx, ResourceIx> = BTreeMap::new();
        for container in self.cluster.bundle(bundle)?.containers() {
            if let Some(node) = self.home(container).node
                && !self.cluster.is_blocked(container)
            {
                first_on_host.entry(node).or_insert(container);
            }
        }
        let on = |host: NodeIx| first_on_host.get(&host).copied();
        match self.assigned_node(instance).and_then(host) {
            Some(host) => on(host),
            None => self
                .placement_view()
                .sorted_nodes(instance, None)
                .into_iter()
                .filter_map(host)
                .find_map(on),
        }
    }

    /// Returns `true` if `rsc` runs inside a bundle and `node` is a bundle's guest node.
    /// Colocations then use the container's host instead of `node`, because nothing else can run on
    /// that guest node.
    pub(crate) fn is_colocated_by_host(&self, rsc: ResourceIx, node: NodeIx) -> bool {
        self.cluster.is_bundle_node(node)
            && self
                .cluster
                .bundle_of(rsc)
                .and_then(|bundle| self.cluster.bundle(bundle)?.child)
                .is_some_and(|child| self.cluster.uppermost(rsc, false) == child)
    }

    /// Applies a colocation with a bundle to the dependent's node scores.
    pub(crate) fn apply_bundle_score(
        &mut self,
        dependent: ResourceIx,
        primary: ResourceIx,
        colocation: &Colocation,
    ) {
        if self.home(primary).provisional {
            return;
        }
        if self.cluster[colocation.dependent].is_collective() {
            // The dependent is an instance of a clone or bundle, so pair it with one container.
            match self.container_on_same_host(dependent, primary) {
                Some(container) => self.apply_score(dependent, container, colocation, true),
                None if colocation.score.is_infinite() => {
                    self.assign_to(dependent, None, true, true);
                }
                None => {}
            }
            return;
        }
        let Some(bundle) = self.cluster.bundle(primary).cloned() else { return };
        if !colocation.score.is_infinite() {
            for container in bundle.containers() {
                self.apply_score(dependent, container, colocation, false);
            }
            return;
        }
        let mut hosts = Vec::new();
        for replica in &bundle.replicas {
            let Some(host) = self.home(replica.container).node else { continue };
            let promoted =
                replica.child.is_some_and(|c| self.cluster[c].next_role == Role::Promoted);
            if self.cluster.is_blocked(replica.container)
                || (colocation.primary_role == Role::Promoted && !promoted)
            {
                continue;
            }
            hosts.push((host, Score::ZERO));
        }
        self.restrict_to_nodes(dependent, primary, &hosts, colocation);
    }
}

/// Returns the instances of a clone, or the containers of a bundle.
pub(crate) fn instances(cluster: &Cluster, rsc: ResourceIx) -> Vec<ResourceIx> {
    cluster.bundle(rsc).map_or_else(|| cluster[rsc].children.clone(), |b| b.containers())
}

/// Returns all parts of a bundle, in the order in which they are scheduled and displayed.
pub(crate) fn parts(cluster: &Cluster, rsc: ResourceIx) -> Vec<ResourceIx> {
    let Some(bundle) = cluster.bundle(rsc) else { return Vec::new() };
    let shells = bundle.replicas.iter().flat_map(|replica| replica.implicit_resources());
    bundle.child.into_iter().chain(shells).collect()
}
