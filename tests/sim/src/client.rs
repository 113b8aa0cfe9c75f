//! The simulated administrator, who sends tool requests to the cluster and tracks the responses.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crmd::core::attributes::SetAttribute;
use model::{ExitCode, NodeId};
use node::core::Input;
use node::core::message::{
    Action, Caller, Change, FenceParams, Outcome, Target, ToolId, ToolRequest,
};

use crate::configuration::{self, nvpair};
use crate::invariants::kept_writes;
use crate::setting::{Kind, SCORE};
use crate::state::bundle::BUNDLE;
use crate::state::ticket::TicketChange;
use crate::world::{SimEvent, World};

/// The interval at which the simulated administrator repeats a request until it succeeds.
const RETRY_MS: u64 = 400;

/// A request of the simulated administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AdminRequest {
    /// Writes the initial configuration of a new cluster.
    Configure,
    /// Makes a numbered change that must not be lost once it is acknowledged.
    Write(u64),
    /// Puts a node into standby (`true`) or takes it out.
    Standby(NodeId, bool),
    /// Enables (`true`) or disables a resource.
    Enabled(&'static str, bool),
    /// Makes a resource prefer a node.
    Prefer(&'static str, NodeId),
    /// Disables a resource for good. Unlike `Enabled`, this is never undone.
    Retire(&'static str),
    /// Forbids a resource on every node.
    BanEverywhere(&'static str),
    /// Sets the `remote-token` of a connection.
    RemoteToken(&'static str, u64),
    /// Clears all resource failures.
    Cleanup,
    /// Deletes all histories, or those on one node.
    Refresh(Option<NodeId>),
    /// Sets the promotion score of a node, as the agent of the database does.
    Score(NodeId),
    /// Like `Score`, for the replica to which the cluster has given this ID.
    ReplicaScore(NodeId),
    /// Turns `maintenance-mode` on or off.
    Maintenance(bool),
    /// Shuts down the receiving node cleanly.
    Leave,
    /// Like `Leave`, as a part of `pcs cluster stop --all`.
    LeaveWithAll,
    /// Confirms that a remote node is off. It is switched on again afterwards.
    ConfirmOff(NodeId),
    /// Confirms that a cluster node is off, as a recovery command.
    ConfirmMember(NodeId),
    /// Fences a node with the action `off`, as a step of a recovery command.
    FenceOff(NodeId),
    Unblock,
    /// Continues without these nodes.
    Recover(Vec<NodeId>),
    Ticket(TicketChange),
    /// Deletes a removed node from the CIB. The text is the path of its element.
    Delete(NodeId, &'static str),
}

impl AdminRequest {
    /// Returns the request that undoes this one, or `None` if this one does not disturb the
    /// cluster.
    fn reversal(&self) -> Option<Self> {
        match *self {
            Self::Standby(node, true) => Some(Self::Standby(node, false)),
            Self::Enabled(resource, false) => Some(Self::Enabled(resource, true)),
            Self::Maintenance(true) => Some(Self::Maintenance(false)),
            _ => None,
        }
    }
}

/// The state of the simulated administrator: the requests that are queued, in flight or
/// acknowledged.
#[derive(Debug, Default)]
pub(crate) struct Client {
    request_count: u64,
    open: BTreeMap<ToolId, (NodeId, AdminRequest)>,
    pub(crate) configured: bool,
    pub(crate) acknowledged: BTreeSet<u64>,
    /// The acknowledged writes of a log that may be superseded, until a node saves them.
    pub(crate) divergent: BTreeSet<u64>,
    writes: u64,
    /// For each unacknowledged write, the writes that were acknowledged before it was sent. A write
    /// to a log that may be superseded has no entry.
    preceding: BTreeMap<u64, BTreeSet<u64>>,
    /// The requests that must succeed, in order, before the cluster can be healthy.
    todo: VecDeque<AdminRequest>,
    /// The distinct requests queued so far that undo an earlier change, such as ending a standby.
    /// They are all repeated when the simulator stops injecting faults.
    reversals: VecDeque<AdminRequest>,
    /// The open requests that were sent before an equal one was queued. They may have taken effect
    /// before the change that the queued one undoes.
    outdated: BTreeSet<ToolId>,
    retry_at: u64,
}

impl Client {
    /// Drops the pending requests to a node whose daemon has exited.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.open.retain(|_, (at, _)| *at != node);
    }

    /// Queues a request that is retried until it succeeds.
    pub(crate) fn enqueue(&mut self, admin_request: AdminRequest) {
        if !self.reversals.contains(&admin_request) {
            self.reversals.push_back(admin_request.clone());
        }
        let equal = self.open.iter().filter(|(_, (_, request))| *request == admin_request);
        self.outdated.extend(equal.map(|(id, _)| *id));
        self.todo.push_back(admin_request);
    }

    /// Gives up the acknowledged writes for which `is_kept` returns `false`.
    pub(crate) fn keep_only(&mut self, is_kept: impl Fn(u64) -> bool) {
        for writes in
            self.preceding.values_mut().chain([&mut self.acknowledged, &mut self.divergent])
        {
            writes.retain(|write| is_kept(*write));
        }
    }

    /// Queues the configuration and all reversals again, because they may have been given up.
    pub(crate) fn repeat_requests(&mut self) {
        self.todo.retain(|request| *request != AdminRequest::Configure);
        self.todo.push_front(AdminRequest::Configure);
        let reversals =
            self.reversals.iter().filter(|one| !matches!(one, AdminRequest::ConfirmOff(_)));
        for request in reversals {
            if !self.todo.iter().skip(2).any(|queued| queued == request) {
                self.todo.push_back(request.clone());
            }
        }
    }

    /// Queues a cleanup of all failures, unless one is queued that has not been sent yet.
    pub(crate) fn clean_up(&mut self) {
        if self.todo.len() < 2 || self.todo.back() != Some(&AdminRequest::Cleanup) {
            self.todo.push_back(AdminRequest::Cleanup);
        }
    }

    /// Lets a queued end of maintenance mode overtake a cleanup that has failed. The cleanup may wait
    /// for an unreachable member, which is not fenced in maintenance mode.
    fn cleanup_failed(&mut self) {
        let end = AdminRequest::Maintenance(false);
        if self.todo.front() == Some(&AdminRequest::Cleanup)
            && let Some(index) = self.todo.iter().position(|request| *request == end)
        {
            self.todo.remove(index);
            self.todo.push_front(end);
        }
    }

    /// Queues the requests that delete a removed node from the CIB.
    pub(crate) fn forget_node(&mut self, node: NodeId) {
        let paths = ["configuration/nodes/node", "status/node_state"];
        self.todo.extend(paths.map(|path| AdminRequest::Delete(node, path)));
    }

    pub(crate) fn awaits_ticket_change(&self) -> bool {
        self.open.values().any(|(_, request)| matches!(request, AdminRequest::Ticket(_)))
    }

    /// Returns `true` if a request that can move resources has no answer yet.
    pub(crate) fn awaits_change(&self) -> bool {
        self.open.values().any(|(_, request)| !matches!(request, AdminRequest::Write(_)))
    }

    /// Returns `true` if the cluster is configured and no request is queued.
    pub(crate) fn is_done(&self) -> bool {
        self.configured && self.todo.is_empty()
    }
}

impl World {
    /// Sends a request to a node daemon, if it is running.
    pub(crate) fn send_request(&mut self, node: NodeId, admin_request: AdminRequest) {
        let Some(life) = self.host(node).core.as_ref().map(|daemon| daemon.life) else { return };
        let now = self.now;
        if matches!(admin_request, AdminRequest::Leave | AdminRequest::LeaveWithAll)
            && let Some(daemon) = self.daemon_of(node, life)
        {
            daemon.leave_requested_at.get_or_insert(now);
        }
        self.client.request_count += 1;
        let id = ToolId(self.client.request_count);
        let request = self.request(&admin_request);
        self.note(|| format!("n{node} is asked: {admin_request:?}"));
        self.client.open.insert(id, (node, admin_request));
        let input = Box::new(Input::Tool { id, request });
        self.after(0, SimEvent::Input { node, life, input });
    }

    /// Sends a new, unique configuration change to `node`.
    pub(crate) fn write(&mut self, node: NodeId) {
        if self.client.configured {
            self.client.writes += 1;
            let write = self.client.writes;
            if !self.may_be_superseded(node) {
                self.client.preceding.insert(write, self.client.acknowledged.clone());
            }
            self.send_request(node, AdminRequest::Write(write));
        }
    }

    fn request(&self, admin_request: &AdminRequest) -> ToolRequest {
        let caller =
            Caller { user: "root".to_owned(), client: "sim".to_owned(), groups: Vec::new() };
        let modify = |xml: String| {
            ToolRequest::Change(Change {
                caller: caller.clone(),
                action: "modify".to_owned(),
                xml,
                allow_create: true,
                ..Change::default()
            })
        };
        match admin_request {
            AdminRequest::Configure => modify(configuration::to_xml(&self.setting, self.removed)),
            AdminRequest::Write(write) => {
                let id = kept_writes::id(*write);
                modify(format!(
                    "<cluster_property_set id=\"cib-bootstrap-options\"><nvpair id=\"{id}\" \
                     name=\"{id}\" value=\"{write}\"/></cluster_property_set>"
                ))
            }
            AdminRequest::Standby(node, on) => {
                let value = if *on { "on" } else { "off" };
                modify(format!(
                    "<node id=\"{node}\"><instance_attributes id=\"nodes-{node}\"><nvpair \
                     id=\"nodes-{node}-standby\" name=\"standby\" value=\"{value}\"/>\
                     </instance_attributes></node>"
                ))
            }
            AdminRequest::Enabled(name, on) => {
                let value = if *on { "Started" } else { "Stopped" };
                let kind = if *name == BUNDLE { "bundle" } else { "primitive" };
                modify(format!(
                    "<{kind} id=\"{name}\"><meta_attributes id=\"{name}-meta\"><nvpair \
                     id=\"{name}-target-role\" name=\"target-role\" value=\"{value}\"/>\
                     </meta_attributes></{kind}>"
                ))
            }
            AdminRequest::Prefer(name, node) => modify(format!(
                "<constraints><rsc_location id='{name}-moved' rsc='{name}' node='n{node}' \
                 score='1000'/></constraints>"
            )),
            AdminRequest::Retire(name) => self.request(&AdminRequest::Enabled(name, false)),
            AdminRequest::BanEverywhere(name) => modify(format!(
                "<constraints><rsc_location id='{name}-banned' rsc='{name}'><rule id='{name}-all' \
                 score='-INFINITY'><expression id='{name}-any' attribute='#uname' \
                 operation='defined'/></rule></rsc_location></constraints>"
            )),
            AdminRequest::RemoteToken(name, ms) => modify(format!(
                "<primitive id='{name}'>{}</primitive>",
                configuration::remote_token(name, *ms)
            )),
            AdminRequest::Maintenance(on) => modify(format!(
                "<cluster_property_set id='cib-bootstrap-options'>{}</cluster_property_set>",
                nvpair("cib-bootstrap-options", "maintenance-mode", &on.to_string())
            )),
            AdminRequest::Delete(node, path) => ToolRequest::Change(Change {
                caller,
                action: "delete".to_owned(),
                xpath: format!("/cib/{path}[@uname='n{node}']"),
                ..Change::default()
            }),
            AdminRequest::Ticket(change) => {
                ToolRequest::Change(node::core::tickets::ticket_change(caller, &change.edit()))
            }
            AdminRequest::Leave => {
                ToolRequest::Act { caller, action: Action::Leave { all: false } }
            }
            AdminRequest::LeaveWithAll => {
                ToolRequest::Act { caller, action: Action::Leave { all: true } }
            }
            AdminRequest::Unblock => ToolRequest::Act { caller, action: Action::Unblock },
            AdminRequest::Recover(lost) => {
                let lost = lost.iter().map(|node| format!("n{node}")).collect();
                ToolRequest::Act { caller, action: Action::Recover { lost } }
            }
            AdminRequest::FenceOff(node) => {
                let action = Action::Fence(FenceParams {
                    target: format!("n{node}"),
                    action: stonithd::core::Action::Off,
                    timeout_ms: 0,
                    delay_ms: Some(0),
                    tolerance_ms: 0,
                });
                ToolRequest::Act { caller, action }
            }
            AdminRequest::ConfirmOff(node) | AdminRequest::ConfirmMember(node) => {
                ToolRequest::Act {
                    caller,
                    action: Action::ConfirmOff { target: format!("n{node}") },
                }
            }
            AdminRequest::Refresh(node) => {
                let target = Target { node: node.map(|id| format!("n{id}")), ..Target::default() };
                ToolRequest::Act { caller, action: Action::Refresh(target) }
            }
            AdminRequest::Score(node) => ToolRequest::Attributes {
                caller,
                changes: vec![score(*node, self.score_of(*node))],
            },
            AdminRequest::ReplicaScore(node) => {
                ToolRequest::Attributes { caller, changes: vec![score(*node, 10)] }
            }
            AdminRequest::Cleanup => {
                ToolRequest::Act { caller, action: Action::Cleanup(Target::default()) }
            }
        }
    }

    /// Handles a node daemon's response.
    pub(crate) fn handle_response(&mut self, node: NodeId, id: ToolId, outcome: &Outcome) {
        let Some((_, admin_request)) = self.client.open.remove(&id) else { return };
        self.note(|| {
            format!("n{node} answers {admin_request:?}: {:?} {}", outcome.code, outcome.message)
        });
        if let Some(reversal) = admin_request.reversal().filter(|_| self.calm) {
            // Queue the request that undoes this one again. This one was answered only after fault
            // injection ended, so it may have taken effect after the first undo.
            self.client.todo.push_back(reversal);
            self.client.retry_at = self.now + RETRY_MS;
        }
        if let AdminRequest::Ticket(change) = admin_request {
            self.ticket_changed(node, change, outcome);
        }
        self.command_responded(node, &admin_request, outcome.code == ExitCode::Ok);
        if admin_request == AdminRequest::Cleanup && outcome.code != ExitCode::Ok {
            self.client.cleanup_failed();
        }
        // A cleanup without quorum does not reach the other nodes.
        let has_quorum = self.host(node).core.as_ref().is_some_and(|one| one.core.view().quorate);
        if outcome.code != ExitCode::Ok || (admin_request == AdminRequest::Cleanup && !has_quorum) {
            return;
        }
        match &admin_request {
            AdminRequest::Configure => self.client.configured = true,
            AdminRequest::ConfirmOff(node) => {
                self.host(*node).stays_off_until = 0;
                self.boot_later(*node);
            }
            AdminRequest::Write(write)
                if self.may_be_superseded(node) || !self.client.preceding.contains_key(write) =>
            {
                self.client.divergent.insert(*write);
            }
            AdminRequest::Write(write) => {
                let earlier = self.client.preceding.remove(write).unwrap_or_default();
                let outcome = kept_writes::check_order(&self.hosts, *write, &earlier);
                self.record_check(outcome);
                self.client.acknowledged.insert(*write);
            }
            _ => {}
        }
        if !self.client.outdated.remove(&id) && self.client.todo.front() == Some(&admin_request) {
            self.client.todo.pop_front();
            self.client.retry_at = self.now;
        }
    }

    /// Queues requests that undo the administrator's standby, disable and maintenance changes,
    /// followed by a resource cleanup.
    pub(crate) fn undo_disturbances(&mut self) {
        // Repeat every undo request, because the change that it undoes may have been delayed and
        // applied after it.
        self.client.todo.retain(|request| {
            matches!(request, AdminRequest::Delete(..) | AdminRequest::Configure)
        });
        self.client.todo.extend(self.client.reversals.iter().cloned());
        self.client.todo.push_back(AdminRequest::Cleanup);
    }

    /// Queues another resource cleanup for a failure that is reported after fault injection has
    /// ended, if fencing cannot resolve it or no other node may be left to run the resource.
    pub(crate) fn clean_up_late_failure(&mut self) {
        if self.calm
            && (!self.setting.fencing.works()
                || self.setting.kind == Kind::Growing
                || self.setting.loses_hosts)
        {
            self.client.clean_up();
        }
    }

    /// Queues a cleanup if a promotion fails after fault injection has ended. As under Pacemaker,
    /// only a plan after its recovery promotes the best instance again.
    pub(crate) fn clean_up_late_promotion(&mut self) {
        if self.calm {
            self.client.clean_up();
        }
    }

    /// Sends or retries the simulated administrator's next queued request, or the initial
    /// configuration if the cluster has none yet.
    pub(crate) fn send_next_request(&mut self) {
        if self.client.retry_at > self.now {
            return;
        }
        let is_for_removed = |request: &AdminRequest| matches!(request, AdminRequest::Standby(node, _) if !self.hosts.contains_key(node));
        self.client.todo.retain(|request| !is_for_removed(request));
        let admin_request = if self.client.configured {
            self.client.todo.front().cloned()
        } else {
            Some(AdminRequest::Configure)
        };
        let Some(admin_request) = admin_request else { return };
        let cores: Vec<NodeId> = self
            .hosts
            .iter()
            .filter(|(_, host)| host.core.as_ref().is_some_and(|b| b.core.dc().is_some()))
            .map(|(id, _)| *id)
            .collect();
        let Some(node) = self.random.pick(&cores).copied() else { return };
        self.client.retry_at = self.now + RETRY_MS;
        self.send_request(node, admin_request);
    }
}

/// Returns the request with which the database's agent sets its promotion score.
fn score(node: NodeId, score: u32) -> SetAttribute {
    let (name, value) = (SCORE.to_owned(), Some(score.to_string()));
    SetAttribute { node, set: None, name, value, dampening_ms: None, private: false }
}

#[cfg(test)]
mod tests {
    use super::{AdminRequest, Client};

    #[test]
    fn the_end_of_maintenance_overtakes_a_failed_cleanup() {
        let (enable, end) = (AdminRequest::Enabled("a", true), AdminRequest::Maintenance(false));
        let mut client = Client::default();
        client.clean_up();
        client.enqueue(enable.clone());
        client.cleanup_failed();
        assert_eq!(client.todo, [AdminRequest::Cleanup, enable.clone()]);
        client.enqueue(end.clone());
        client.cleanup_failed();
        assert_eq!(client.todo, [end, AdminRequest::Cleanup, enable]);
    }
}
