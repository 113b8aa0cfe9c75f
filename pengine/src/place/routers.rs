//! Chooses the cluster node that holds the connection to a remote node.

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::place::placing::Placing;
use crate::read::fail_count;
use crate::read::remote_reach::MAY_CONNECT_ATTRIBUTE;
use crate::read::unpacked::add_score;
use crate::state::ledger::Cause;

impl Placing {
    /// Returns the remote node of a connection, and the cluster nodes that cannot reach it.
    fn remote_of(&self, rsc: ResourceIx) -> Option<(NodeIx, Vec<NodeIx>)> {
        let find = |name: &String| self.cluster.find_node(None, Some(name.as_str()));
        let remote = find(&self.cluster[rsc].id)?;
        Some((remote, self.cluster[remote].unreachable_from.iter().filter_map(find).collect()))
    }

    /// Returns `true` if a node that is not `cut_off` may hold a connection.
    fn has_router(&self, rsc: ResourceIx, cut_off: &[NodeIx]) -> bool {
        self.candidates_in_order(rsc).into_iter().any(|node| {
            !cut_off.contains(&node)
                && self.available(node, Some(self.scores.get(rsc, node)), false)
        })
    }

    /// Bans a connection from the nodes that cannot reach its remote node, unless no other node may
    /// hold it. The remote node would otherwise be fenced without an attempt to connect.
    pub(super) fn ban_cut_off_routers(&mut self, rsc: ResourceIx) {
        let Some((_, cut_off)) = self.remote_of(rsc) else { return };
        if cut_off.is_empty() || !self.has_router(rsc, &cut_off) {
            return;
        }
        let (ban, cause) = (Score::MINUS_INFINITY, Cause::BuiltIn(BuiltIn::CannotReach));
        for node in cut_off {
            add_score(&self.cluster, &mut self.scores, rsc, node, ban, cause);
        }
    }

    /// Assigns a connection that may run nowhere, if its remote node would otherwise be fenced.
    /// Returns `false` if it assigns nothing.
    ///
    /// The resources of the remote node then stop, and the connection after them. A router in
    /// maintenance cannot stop it again, so the remote node shares that maintenance instead.
    ///
    /// An ordinary node that is listed as cut off gets its attempts first, because its link may
    /// work again.
    pub(super) fn assign_last_router(&mut self, rsc: ResourceIx) -> bool {
        let remote = self.cluster[rsc].is_remote.then(|| self.remote_of(rsc)).flatten();
        let Some((remote, cut_off)) = remote else { return false };
        if !self.cluster[remote].can_be_spared() || self.lacks_ticket(rsc) {
            return false;
        }
        self.ban_small_nodes(rsc);
        if self.has_router(rsc, &[]) && !self.cluster.properties.stop_all {
            return false;
        }
        let is_banned = |node: NodeIx| {
            !self.scores.allowed(rsc, node) || self.scores.get(rsc, node) < Score::ZERO
        };
        let current = self.cluster.current_node(rsc);
        let working =
            current.filter(|node| self.cluster[*node].online && !self.cluster[rsc].failed);
        let may_connect = |node: &NodeIx| {
            let host = &self.cluster[*node];
            let may_still_start = self.cluster.attribute(*node, MAY_CONNECT_ATTRIBUTE).is_some();
            host.online
                && !(host.remote || host.pending || host.unclean)
                && (!host.shutdown || (working.is_none() && may_still_start))
                && !cut_off.contains(node)
                && !(is_banned(*node) && fail_count::could_not_start(&self.cluster, rsc, *node))
                && !(host.maintenance && working.is_some_and(|router| router != *node))
        };
        let routers = self.cluster.node_order.iter().copied().filter(may_connect);
        let rank = |node: &NodeIx| {
            let host = &self.cluster[*node];
            (Some(*node) != current, host.maintenance, host.shutdown, is_banned(*node))
        };
        let Some(router) = routers.min_by_key(rank) else { return false };
        self.cluster[rsc].next_role = Role::Started;
        self.assign_to(rsc, Some(router), true, true);
        self.cluster[router].is_last_router = true;
        self.cluster[remote].standby |= !self.cluster[router].maintenance;
        if current == Some(router) || self.cluster[router].shutdown {
            // Neither the end of the probes nor the router's leave need cause a new plan.
            self.cluster.recheck(self.cluster.now + 1);
        }
        true
    }

    /// Returns `true` if a resource depends on a ticket that this site may not use.
    fn lacks_ticket(&self, rsc: ResourceIx) -> bool {
        self.rules.tickets.iter().any(|one| {
            let state = self.cluster.tickets.get(&one.ticket);
            self.cluster.family(one.resource).contains(&rsc)
                && state.is_none_or(|state| !state.granted || state.standby)
        })
    }

    /// Updates a remote node's availability after its connection resource has been assigned.
    pub(super) fn connection_assigned(&mut self, rsc: ResourceIx) {
        let id = self.cluster[rsc].id.clone();
        let Some(node) = self.cluster.find_node(Some(&id), Some(&id)) else { return };
        self.surveys.invalidate_all();
        let next = self.cluster[rsc].next_role;
        if self.home(rsc).node.is_some() && next != Role::Stopped {
            self.cluster[node].online = !self.cluster[node].is_absent;
            if self.cluster[node].unseen {
                // Do not fence a remote node whose state is merely unknown, because its connection
                // is about to be started.
                self.cluster[node].unclean = false;
            }
        } else {
            self.cluster[node].shutdown = true;
        }
    }
}
