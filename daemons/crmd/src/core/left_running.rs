//! Tracks the resources that stay active when their node shuts down cleanly, for example in
//! maintenance mode.
//!
//! They are listed in the node's entry in the replicated log, so the list survives a DC failure or
//! a full cluster restart. While the node is away, the status section shows them in a synthetic
//! operation history, and the scheduler does not touch them. A probe on that node, a fencing, a
//! manual confirmation or a reboot removes a resource from the list.

use std::collections::BTreeSet;

use cib::Element;
use model::{
    AgentAction, AgentSpec, BootId, ExecStatus, ExecutorId, NodeId, OcfCode, OpRecord, Safeguard,
    base_id,
};
use pengine::status::Status;

use super::controller::Controller;
use super::entry::{LeftRunning, NodeRecord, RecordState};
use super::in_flight::OperationKey;
use super::interface::{Effect, Now};
use super::runner::{ActionState, Runner};
use super::status::StatusChange;

impl Controller {
    /// Returns the resources that may still be active on a leaving member.
    ///
    /// `status` caches the scheduler's view of the cluster across calls for several nodes.
    pub(super) fn find_left_running(
        &self,
        now: Now,
        (node, boot): (NodeId, BootId),
        status: &mut Option<Status>,
    ) -> Vec<LeftRunning> {
        if !Safeguard::LeftRunning.is_enabled() {
            return Vec::new();
        }
        let histories = self.section.state_of(node).and_then(|s| s.at(&["lrm", "lrm_resources"]));
        let candidates = histories.into_iter().flat_map(Element::children).filter(|history| {
            // Skip stopped resources, and fence devices, which have no running service.
            history.get("class") != Some("stonith")
                && (!is_plainly_stopped(history)
                    || history.id().is_some_and(|id| self.is_migration_target(node, &id.into())))
        });
        let mut found = self.unprobed(node, boot);
        let node_id = node.to_string();
        for history in candidates {
            // Ask the scheduler whether the resource is active. Only it can determine which
            // failures leave a resource running.
            let status = status.get_or_insert_with(|| self.read_status(now));
            let mut running =
                status.nodes.iter().filter(|n| n.id == node_id).flat_map(|n| &n.running);
            let id = history.id().unwrap_or_default();
            if running.any(|one| one == id || base_id(one) == id) {
                let promoted =
                    is_promoted(history).unwrap_or_else(|| self.lacks_promoted_instance(id));
                found.push(from_history(history, promoted));
            }
        }
        found.sort_by(|one, other| one.resource.cmp(&other.resource));
        found.dedup_by(|one, other| one.resource == other.resource);
        found
    }

    /// Returns the resources that may be active on a member, according to the status section.
    pub fn active_resources(&self, now: Now, node: NodeId) -> Vec<model::ResourceId> {
        let Some(member) = self.nodes.view().members.get(&node) else { return Vec::new() };
        let found = self.find_left_running(now, (node, member.boot), &mut None);
        found.into_iter().map(|one| one.resource).collect()
    }

    /// Returns `true` if `id` is an instance of a promotable clone and no operation history shows a
    /// promoted instance of that clone. In that case, an instance whose role is unknown may be the
    /// promoted one.
    fn lacks_promoted_instance(&self, id: &str) -> bool {
        let says_promotable = |pair: &Element| {
            pair.get("name") == Some("promotable") && pair.get("value").is_some_and(model::is_true)
        };
        let is_promotable =
            |clone: &Element| clone.name() == "master" || clone.descendants().any(says_promotable);
        let mut histories = self.status().descendants().filter(|one| {
            one.name() == "lrm_resource"
                && one.id().is_some_and(|other| base_id(other) == base_id(id))
        });
        self.clone_of(base_id(id)).is_some_and(is_promotable)
            && !histories.any(|history| is_promoted(history) == Some(true))
    }

    pub(super) fn read_status(&self, now: Now) -> Status {
        let read = |document: std::sync::Arc<Element>| {
            pengine::status::read(&document, now.wall, &pengine::Options::default())
        };
        self.planning_document().map(read).unwrap_or_default()
    }

    /// Returns the resources that stayed active when the cluster was stopped on a node, and that
    /// have not been probed since. The list is empty if the node has rebooted.
    pub(super) fn unprobed(&self, node: NodeId, boot: BootId) -> Vec<LeftRunning> {
        let record = self.records.get(node).filter(|record| record.boot == boot);
        // Ignore resources that were deleted from the configuration, because they are never probed.
        let is_configured = |id: &str| {
            let Some(config) = self.config.document() else { return true };
            // A bundle's containers and addresses have no element. Its connections have ended.
            config.find_id(base_id(id)).is_some()
                || (!self.config.options().remotes.contains_key(id)
                    && pengine::all_history_ids(config).iter().any(|one| one == id))
        };
        let is_unprobed = |LeftRunning { resource, .. }: &&LeftRunning| {
            self.shows_left_running(node)
                || self.facts().contains_surplus_replica(resource)
                || (self.cluster().resource_history(node, resource).is_none()
                    && is_configured(resource.as_str()))
        };
        record.into_iter().flat_map(|r| &r.left_running).filter(is_unprobed).cloned().collect()
    }

    /// Updates the lists of resources that members left running at their last shutdown, which the
    /// replicated log stores. Resources that have been probed since are removed.
    pub(super) fn forget_probed(&mut self, now: Now, out: &mut Vec<Effect>) {
        let pruned: Vec<NodeRecord> = self
            .records
            .all()
            .filter(|record| {
                !record.left_running.is_empty() && self.cluster().may_start(record.node)
            })
            .map(|record| NodeRecord {
                left_running: self.unprobed(record.node, record.boot),
                ..record.clone()
            })
            .collect();
        for record in pruned {
            self.propose(now, record, out);
        }
    }

    /// Writes the resources that a stopped node left running into the status section.
    pub(super) fn show_left_running(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        let Some(record) = self.records.get(node) else { return };
        let has_rebooted =
            self.nodes.view().members.get(&node).is_some_and(|m| m.boot != record.boot);
        if record.state != RecordState::Clean || record.left_running.is_empty() || has_rebooted {
            return;
        }
        let records = record.left_running.iter().map(|left| self.as_probe(left)).collect();
        let (boot, executor) = (record.boot, ExecutorId(0));
        self.emit(StatusChange::History { node, boot, executor, records }, out);
    }

    /// Returns `true` if a node's history was generated to list the resources that the node left
    /// running, and was not reported by its executor.
    pub(super) fn shows_left_running(&self, node: NodeId) -> bool {
        self.section.state_of(node).is_some_and(pengine::lists_left_running)
    }

    /// Adds to a reported history the containers that were left running and cannot be probed.
    pub(super) fn with_left_containers(
        &self,
        node: NodeId,
        boot: BootId,
        reported: &[OpRecord],
    ) -> Vec<OpRecord> {
        let is_missing = |left: &&LeftRunning| {
            let is_result =
                |one: &OpRecord| one.resource == left.resource && one.status != ExecStatus::Pending;
            self.facts().contains_surplus_replica(&left.resource) && !reported.iter().any(is_result)
        };
        let left = self.unprobed(node, boot);
        let probes = left.iter().filter(is_missing).map(|left| self.as_probe(left));
        probes.chain(reported.iter().cloned()).collect()
    }

    fn as_probe(&self, left: &LeftRunning) -> OpRecord {
        let rc = if left.promoted { OcfCode::RunningPromoted } else { OcfCode::Ok }.code();
        OpRecord {
            resource: left.resource.clone(),
            agent: left.agent.clone(),
            action: AgentAction::Monitor,
            interval_ms: 0,
            call_id: 1,
            rc,
            status: ExecStatus::Done,
            exit_reason: String::new(),
            output: Vec::new(),
            transition_key: format!("0:0:{rc}:{}", self.identity.uuid),
            last_rc_change: model::WallTime::default(),
            exec_time_ms: 0,
            queue_time_ms: 0,
            op_digest: String::new(),
            restart: None,
            secure: None,
            origin: "left_running".to_owned(),
            request: Default::default(),
        }
    }

    /// Returns `true` if a non-recurring operation is in flight on the node.
    pub(super) fn has_operation_on(&self, node: NodeId) -> bool {
        self.in_flight.keys().any(|key| key.node == node && key.runs_once())
    }

    /// Returns the resources that may have stayed promoted on a node that was shut down or cut off,
    /// and whose planned probe there has not started. It may be waiting for the node's unfencing.
    pub(super) fn left_promoted(&self, runner: &Runner) -> BTreeSet<String> {
        let is_probe_open = |node: NodeId, resource: &str| {
            runner.graph().actions.values().any(|action| {
                runner.state(action.id) == Some(ActionState::Waiting)
                    && OperationKey::of_action(action).is_some_and(|key| {
                        key.node == node
                            && key.is_probe()
                            && base_id(key.resource.as_str()) == resource
                    })
            })
        };
        let mut found: BTreeSet<String> = runner
            .actions_in(ActionState::Waiting)
            .filter_map(OperationKey::of_action)
            .filter(|key| key.is_probe() && self.is_in_or_before_quarantine(key.node))
            .map(|key| base_id(key.resource.as_str()).to_owned())
            .collect();
        for record in self.records.all() {
            let promoted = record.left_running.iter().filter(|left| left.promoted);
            let ids = promoted.map(|left| base_id(left.resource.as_str()));
            found.extend(ids.filter(|id| is_probe_open(record.node, id)).map(str::to_owned));
        }
        found
    }
}

/// Returns the action and exit code of each history entry, newest first.
fn newest_first(history: &Element) -> Vec<(AgentAction, Option<OcfCode>)> {
    let number = |entry: &Element, name: &str| entry.get(name)?.parse::<i64>().ok();
    let mut entries: Vec<&Element> = history.children().collect();
    entries.sort_by_key(|entry| {
        // A pending operation has no call ID yet and counts as the newest.
        let call = number(entry, "call-id").filter(|id| *id >= 0).unwrap_or(i64::MAX);
        std::cmp::Reverse((call, number(entry, "last-rc-change")))
    });
    let read = |entry: &Element| {
        let code = entry.get("rc-code").and_then(|rc| rc.parse().ok()).map(OcfCode::from_code);
        (entry.get("operation").unwrap_or_default().into(), code)
    };
    entries.into_iter().map(read).collect()
}

fn is_plainly_stopped(history: &Element) -> bool {
    matches!(
        newest_first(history).first(),
        None | Some(
            (AgentAction::Stop, Some(OcfCode::Ok))
                | (AgentAction::Monitor, Some(OcfCode::NotRunning))
        )
    )
}

/// Returns whether a resource may be promoted, judging by the newest history entry that implies a
/// role. Returns `None` if no entry implies a role.
fn is_promoted(history: &Element) -> Option<bool> {
    use AgentAction::{Demote, Monitor, Promote, Start, Stop};
    use OcfCode::{DegradedPromoted, FailedPromoted, NotRunning, RunningPromoted};
    let role = |entry: &(AgentAction, Option<OcfCode>)| match entry {
        (Promote, _) | (_, Some(RunningPromoted | FailedPromoted | DegradedPromoted)) => Some(true),
        (Start | Stop | Demote | Monitor, Some(OcfCode::Ok | NotRunning)) => Some(false),
        (Demote, _) => Some(true),
        _ => None,
    };
    newest_first(history).iter().find_map(role)
}

fn from_history(history: &Element, promoted: bool) -> LeftRunning {
    let text = |name: &str| history.get(name).unwrap_or_default().to_owned();
    let provider = history.get("provider").map(str::to_owned);
    LeftRunning {
        resource: history.id().unwrap_or_default().into(),
        agent: AgentSpec { class: text("class"), provider, kind: text("type") },
        promoted,
    }
}
