//! Restarts the whole cluster in maintenance mode, without pauses, as a playbook does:
//! `maintenance-mode=true`, `pcs cluster stop --all`, `pcs cluster start --all --wait` and
//! `maintenance-mode=false`. No new fault is chosen meanwhile.

use model::NodeId;

use crate::client::AdminRequest;
use crate::host::Host;
use crate::invariants::healthy_node::Harm;
use crate::state::cluster_restart::{ClusterRestart, RestartPhase};
use crate::world::World;

/// The time limit of all steps together. It outlasts `shutdown-escalation` if fencing works.
const LIMIT_MS: u64 = 60_000;

impl World {
    /// Sometimes begins the restart on `node` of a cluster that has settled. Returns `true` if so.
    pub(crate) fn begin_cluster_restart(&mut self, node: NodeId) -> bool {
        let is_due = self.setting.bundle.is_some_and(|bundle| bundle.restarts_cluster)
            && self.cluster_restart.phase == RestartPhase::NotBegun
            && self.causes.is_steady()
            && self.random.permille(600);
        if !is_due {
            return false;
        }
        self.note(|| "FAULT the cluster restarts in maintenance mode".to_owned());
        self.causes.note(self.now, node, Harm::Unmanaged);
        for member in self.ids() {
            self.causes.note(self.now, member, Harm::Slight);
        }
        self.causes.restrict_routers();
        self.causes.note_cluster_restart();
        self.record_fault_duration(0);
        self.cluster_restart = ClusterRestart {
            phase: RestartPhase::EnteringMaintenance,
            deadline: self.now + LIMIT_MS,
        };
        self.send_request(node, AdminRequest::Maintenance(true));
        true
    }

    /// Takes the next step of the restart, if the current one has ended.
    pub(crate) fn continue_cluster_restart(&mut self) {
        if !self.cluster_restart.is_in_progress() {
            return;
        }
        self.record_fault_duration(0);
        let is_late = self.now >= self.cluster_restart.deadline;
        let is_online = |host: &Host| {
            host.core.as_ref().is_some_and(|daemon| {
                daemon.core.dc().is_some() && daemon.core.view().members.len() == self.hosts.len()
            })
        };
        let are_online = self.hosts.values().all(is_online);
        let are_stopped = self.hosts.values().all(|host| host.core.is_none());
        let phase = self.cluster_restart.phase;
        let next = match phase {
            RestartPhase::EnteringMaintenance if self.maintenance_since.is_some() => {
                for node in self.ids() {
                    self.send_request(node, AdminRequest::LeaveWithAll);
                }
                RestartPhase::Stopping
            }
            RestartPhase::Stopping if are_stopped || is_late => {
                for node in self.ids() {
                    self.start_cluster(node, 0);
                }
                RestartPhase::Starting
            }
            RestartPhase::Starting if are_online => {
                self.counts.cluster_restarts += 1;
                RestartPhase::Done
            }
            RestartPhase::EnteringMaintenance | RestartPhase::Starting if is_late => {
                RestartPhase::Done
            }
            RestartPhase::NotBegun
            | RestartPhase::EnteringMaintenance
            | RestartPhase::Stopping
            | RestartPhase::Starting
            | RestartPhase::Done => return,
        };
        self.note(|| format!("the restart of the cluster reaches {next:?}"));
        self.cluster_restart.phase = next;
        if next == RestartPhase::Done {
            self.client.enqueue(AdminRequest::Maintenance(false));
        }
    }
}
