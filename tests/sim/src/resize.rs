//! Grows a cluster from one node to five and shrinks it back, in the steps of
//! `pcs cluster node add` and `pcs cluster node remove`.
//!
//! The new `corosync.conf` reaches the hosts one by one, and each node daemon reloads it at another
//! time. If a host is off, the operator waits for it and repeats the step.

use std::collections::BTreeSet;

use membership::core::{Event, GroupConf};
use model::NodeId;
use node::core::{Input, Nodelist};

use crate::client::AdminRequest;
use crate::conf_file::ConfFile;
use crate::host::Host;
use crate::invariants::convergence;
use crate::invariants::healthy_node::Harm;
use crate::setting::{Fencing, Kind, TOKEN_MS};
use crate::state::resizing::{LARGEST, Phase};
use crate::step::Step;
use crate::world::{SimEvent, World};

/// The interval at which the operator repeats the request to stop a node.
const STOP_RETRY_MS: u64 = 2_000;

impl World {
    /// Returns `true` if the cluster has yet to reach its largest size or to return to one node.
    pub(crate) fn must_resize(&self) -> bool {
        self.setting.kind == Kind::Growing
            && (!self.resizing.has_been_largest || self.hosts.len() > 1)
    }

    /// Begins to add or to remove a node. Some steps go backwards, so that node IDs are reused.
    pub(crate) fn begin_resize(&mut self) {
        let unused = (1..=LARGEST).map(NodeId).find(|id| !self.hosts.contains_key(id));
        let goes_back = !self.calm && self.random.permille(150);
        let grows = self.hosts.len() == 1 || self.resizing.has_been_largest == goes_back;
        if let Some(node) = unused.filter(|_| grows) {
            self.note(|| format!("the operator adds n{node}"));
            self.causes.note(self.now, node, Harm::Slight);
            self.conf.nodes.insert(node);
            self.resizing.newcomer = Some(node);
            self.resizing.current = Some((node, self.distribute_conf()));
            let mut host = Host::new(None, self.setting.fencing != Fencing::Storage);
            if let Some(former) = self.removed_hosts.remove(&node) {
                host.continue_numbers_of(&former);
            }
            self.hosts.insert(node, host);
            self.power_on(node);
        } else {
            let node = self.any_node();
            self.note(|| format!("the operator removes n{node}"));
            self.causes.note(self.now, node, Harm::Slight);
            self.resizing.current = Some((node, Phase::Stop));
        }
        self.record_fault_duration(0);
    }

    fn distribute_conf(&mut self) -> Phase {
        self.conf.version += 1;
        Phase::Write(self.hosts.keys().copied().collect())
    }

    /// Performs the next step of adding or removing a node, if it is due.
    pub(crate) fn continue_resize(&mut self) {
        if self.resizing.next_step_at > self.now {
            return;
        }
        let Some((node, phase)) = self.resizing.current.take() else { return };
        let longest = self.random.weighted(&[(4, 40), (1, 1_500)]);
        self.resizing.next_step_at = self.now + self.random.below(longest);
        let next = match phase {
            Phase::Stop => Some(self.request_stop(node)),
            Phase::Write(hosts) => Some(self.write_conf(node, hosts)),
            Phase::Reload(hosts) => Some(self.request_reload(hosts)),
            Phase::Finish => self.finish_resize(node),
        };
        self.resizing.current = next.map(|phase| (node, phase));
    }

    /// Asks `node` to stop if it has left its lockspaces and all nodes are online, so that the others
    /// keep their quorum.
    fn request_stop(&mut self, node: NodeId) -> Phase {
        if self.leave_all_lockspaces(node)
            && convergence::is_idle(&self.hosts, |node| self.daemon_clocks(node))
        {
            self.send_request(node, AdminRequest::Leave);
            self.resizing.next_step_at = self.now + STOP_RETRY_MS;
            self.reach_step(Step::Resize, node, node);
        }
        Phase::Stop
    }

    /// Destroys the cluster on a node that has stopped in order, if the node is being removed and
    /// has left no resource running. Returns `true` if it did.
    ///
    /// If the log does not record its stop, the operator starts it again and repeats the removal. The
    /// cluster would otherwise wait for the fencing of a node that it no longer knows.
    pub(crate) fn destroy_if_removed(&mut self, node: NodeId) -> bool {
        let is_removed = matches!(self.resizing.current, Some((id, Phase::Stop)) if id == node);
        let mut daemons = self.hosts.values().filter_map(|host| host.core.as_ref());
        let is_released = daemons.any(|daemon| {
            daemon
                .core
                .store()
                .records()
                .get(&node)
                .is_some_and(|record| !record.may_run() && record.left_running.is_empty())
        });
        let host = self.host(node);
        if !is_removed || !is_released || host.may_run_resources() {
            return false;
        }
        host.conf = None;
        self.power_off(node, "it is removed");
        self.removed_hosts.extend(self.hosts.remove_entry(&node));
        self.conf.nodes.remove(&node);
        self.resizing.current = Some((node, self.distribute_conf()));
        self.resizing.next_step_at = self.now;
        true
    }

    fn write_conf(&mut self, subject: NodeId, mut hosts: BTreeSet<NodeId>) -> Phase {
        let running: Vec<NodeId> =
            hosts.iter().copied().filter(|id| self.host(*id).powered).collect();
        if let Some(node) = self.random.pick(&running).copied() {
            self.host(node).conf = Some(self.conf.clone());
            hosts.remove(&node);
            self.reach_step(Step::Resize, node, subject);
        }
        match hosts.is_empty() {
            true => Phase::Reload(self.ids().into_iter().filter(|id| *id != subject).collect()),
            false => Phase::Write(hosts),
        }
    }

    fn request_reload(&mut self, mut hosts: BTreeSet<NodeId>) -> Phase {
        let waiting: Vec<NodeId> = hosts.iter().copied().collect();
        let Some(node) = self.random.pick(&waiting).copied() else { return Phase::Finish };
        hosts.remove(&node);
        self.after(0, SimEvent::Reload { node });
        self.reach_step(Step::Resize, node, node);
        Phase::Reload(hosts)
    }

    fn finish_resize(&mut self, node: NodeId) -> Option<Phase> {
        if !self.hosts.contains_key(&node) {
            self.counts.nodes_removed += 1;
            self.client.forget_node(node);
            return None;
        }
        if !self.host(node).powered {
            return Some(Phase::Finish);
        }
        self.counts.nodes_added += 1;
        self.resizing.has_been_largest |= self.hosts.len() == LARGEST as usize;
        self.host(node).conf = Some(self.conf.clone());
        self.start_services(node);
        self.reach_step(Step::Resize, node, node);
        None
    }

    /// Makes a node daemon read its host's `corosync.conf` again.
    pub(crate) fn reload(&mut self, node: NodeId) {
        let host = self.host(node);
        let (Some(file), Some(daemon)) = (host.conf.clone(), &mut host.core) else { return };
        let (life, former) = (daemon.life, std::mem::replace(&mut daemon.conf, file.clone()));
        self.note(|| format!("n{node} reloads {file:?}"));
        self.group_event(node, Event::ConfChanged(Box::new(self.group_conf(node, &file))));
        self.input(node, life, Input::Nodelist(Nodelist::from(file.names())));
        for other in file.nodes.symmetric_difference(&former.nodes).copied() {
            self.break_wire(node, other);
            self.dial_later(node, other, 1);
        }
    }

    pub(crate) fn group_conf(&self, node: NodeId, file: &ConfFile) -> GroupConf {
        GroupConf::new(&file.parse(&self.setting), TOKEN_MS, node, &"host".into())
    }
}
