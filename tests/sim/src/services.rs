//! The agents of the promotable database and of the machine that migrates live.

use model::{AgentAction, NodeId, OcfCode, Operation};

use crate::client::AdminRequest;
use crate::host::Host;
use crate::invariants::{migrations, promotions};
use crate::setting::{DB, MACHINE, SCORE};
use crate::state::{bundle, remotes};
use crate::world::World;

impl World {
    /// Applies what an agent does beyond starting and stopping. Returns its exit code, if the state
    /// of the service decides that.
    pub(crate) fn service_acts(
        &mut self,
        node: NodeId,
        operation: &Operation,
        began: u64,
    ) -> Option<OcfCode> {
        use AgentAction::{Demote, MigrateFrom, MigrateTo, Monitor, Promote, Start};
        let host = self.host(node);
        let is_active = host.active.contains(&operation.resource);
        match (operation.resource.as_str(), &operation.action) {
            (DB, Promote | Demote) if !is_active => return Some(OcfCode::NotRunning),
            (MACHINE, MigrateTo | MigrateFrom) if !is_active => return Some(OcfCode::UnknownError),
            (MACHINE, MigrateTo) => return self.migrate(node, operation, began),
            (DB, Demote) => {
                host.was_promoted = false;
                self.score_new_role(node);
            }
            (DB, Promote) => {
                host.was_promoted = true;
                host.may_hide_role = false;
                self.counts.promotions += 1;
                self.record_exclusion(promotions::check(self));
                self.score_new_role(node);
            }
            (DB, Start | Monitor) if is_active => {
                let is_promoted = host.is_promoted() && operation.action == Monitor;
                if host
                    .core
                    .as_ref()
                    .is_some_and(|one| one.core.attributes().get(node, SCORE).is_none())
                {
                    self.send_request(node, AdminRequest::Score(node));
                }
                self.score_replica(node);
                return is_promoted.then_some(OcfCode::RunningPromoted);
            }
            _ => {}
        }
        None
    }

    /// Returns the promotion score that the agent on `node` sets. In a seed with drills or rolling
    /// restarts it prefers the primary, which their plans assume. Otherwise it ranks the nodes.
    pub(crate) fn score_of(&self, node: NodeId) -> u32 {
        match self.procedures.script {
            Some(_) if self.find_host(node).is_some_and(Host::is_promoted) => 10,
            Some(_) => 5,
            None => 10 * node.0,
        }
    }

    fn score_new_role(&mut self, node: NodeId) {
        if self.procedures.script.is_some() && !bundle::is_replica(node) {
            self.send_request(node, AdminRequest::Score(node));
        }
    }

    /// Sets the promotion score of a replica through its router, unless it has one.
    fn score_replica(&mut self, node: NodeId) {
        if !bundle::is_replica(node) || !self.setting.bundle.is_some_and(|one| one.is_promotable) {
            return;
        }
        let Some(router) = self.router_of(node) else { return };
        let unscored = self.host(router).core.as_ref().and_then(|daemon| {
            let id = daemon.core.controller().remote_id(remotes::name_of(node))?;
            daemon.core.attributes().get(id, SCORE).is_none().then_some(id)
        });
        if let Some(id) = unscored {
            self.send_request(router, AdminRequest::ReplicaScore(id));
        }
    }

    /// Moves the machine if the target's host is reachable, whether or not it runs the cluster.
    fn migrate(&mut self, source: NodeId, operation: &Operation, began: u64) -> Option<OcfCode> {
        let target = migrations::target(operation)?;
        let is_cut = self.is_cut(source, target) || self.is_cut(target, source);
        let has_storage = self.host(source).has_storage && self.host(target).has_storage;
        let host = self.host(target);
        if is_cut || !has_storage || !host.powered || host.switched_at > began {
            return Some(OcfCode::UnknownError);
        }
        host.active.insert(MACHINE.into());
        self.host(source).active.remove(MACHINE);
        self.note(|| format!("n{target} {MACHINE} ARRIVES from n{source}"));
        self.counts.migrations += 1;
        self.record_exclusion(migrations::check_arrival(self, target));
        None
    }
}
