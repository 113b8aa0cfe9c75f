//! A fixture with the real scheduler, and with executors and routers that act at once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::remote::{Greeting, Session, is_connection};
use model::{
    AgentAction, ExecStatus, ExecutorCommand, Incarnation, NodeId, NodeName, OpRecord, Operation,
};

use crate::core::entry::{LeftRunning, RecordState};
use crate::core::in_flight::pending_record;
use crate::core::interface::{Effect, Event, Severity};
use crate::core::link::{Link, LinkState, Links};
use crate::core::testing::{World, record};

/// The remote node `far`.
pub(super) const FAR: &str = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
/// The guest node `inner` in `vm`.
pub(super) const GUEST: &str = "<primitive id='vm' class='ocf' provider='test' type='Dummy'>\
    <meta_attributes id='m'><nvpair id='n' name='remote-node' value='inner'/>\
    <nvpair id='l' name='allow-migrate' value='true'/></meta_attributes>\
    <operations><op id='o' name='monitor' interval='10s'/></operations></primitive>";
pub(super) const WEB: &str = "<primitive id='web' class='ocf' provider='test' type='Dummy'/>";

/// Returns a monitored resource with meta attributes.
pub(super) fn primitive(id: &str, meta: &[(&str, &str)]) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='test' type='Dummy'>{}<operations>\
         <op id='{id}-monitor' name='monitor' interval='10s'/></operations></primitive>",
        meta_attributes(id, meta)
    )
}

pub(super) fn meta_attributes(id: &str, meta: &[(&str, &str)]) -> String {
    let pair = |(name, value): &(&str, &str)| {
        format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>")
    };
    format!(
        "<meta_attributes id='{id}-meta'>{}</meta_attributes>",
        meta.iter().map(pair).collect::<String>()
    )
}

const STEP_MS: u64 = 100;

/// Three nodes with fencing, of which ser1 is the DC.
pub(super) struct Cluster {
    pub(super) world: World,
    /// The beginnings of the operations that do not end, such as `start far`.
    pub(super) slow: Vec<&'static str>,
    /// The same for operations that wait in a queue, and can be withdrawn.
    pub(super) queued: Vec<&'static str>,
    /// The cluster properties and further constraints of the next configuration.
    pub(super) properties: Vec<(&'static str, &'static str)>,
    pub(super) constraints: String,
    /// The nodes that the next configuration puts in standby.
    pub(super) standby: Vec<&'static str>,
    /// The cluster nodes that the next configuration puts in maintenance.
    pub(super) maintenance: Vec<&'static str>,
    /// `false` while the scheduler does not respond.
    pub(super) schedules: bool,
    /// `false` if a remote node that connects does not report its resources.
    pub(super) remotes_join: bool,
    /// The operations that were sent, such as `start far on ser2`.
    pub(super) sent: Vec<String>,
    /// The error of the executors' clocks in milliseconds.
    pub(super) clock_error_ms: i64,
    running: Vec<Operation>,
    /// The node and the ID of each active resource.
    pub(super) active: BTreeSet<(String, String)>,
    links: BTreeMap<NodeId, BTreeMap<NodeName, Link>>,
    /// The last call ID of each executor.
    calls: BTreeMap<NodeId, i64>,
    sessions: u64,
    plans: usize,
}

impl Cluster {
    /// Creates a cluster that has started its resources. See [`Self::configure`].
    pub(super) fn new(resources: &[&str], homes: &[(&str, &str)]) -> Self {
        let mut cluster = Self::empty();
        cluster.configure(resources, homes);
        cluster.run(1_000);
        cluster.sent.clear();
        cluster.world.effects.clear();
        cluster
    }

    pub(super) fn empty() -> Self {
        Self {
            world: World { scheduler: false, ..World::formed() },
            slow: Vec::new(),
            queued: Vec::new(),
            properties: Vec::new(),
            constraints: String::new(),
            standby: Vec::new(),
            maintenance: Vec::new(),
            schedules: true,
            remotes_join: true,
            sent: Vec::new(),
            clock_error_ms: 0,
            running: Vec::new(),
            active: BTreeSet::new(),
            links: BTreeMap::new(),
            calls: BTreeMap::new(),
            sessions: 0,
            plans: 1,
        }
    }

    /// Replaces the configuration. `homes` has the preferred node of resources.
    pub(super) fn configure(&mut self, resources: &[&str], homes: &[(&str, &str)]) {
        let location = |(id, node): &(&str, &str)| {
            format!("<rsc_location id='{id}-{node}' rsc='{id}' node='{node}' score='INFINITY'/>")
        };
        let pair = |(name, value): &(&str, &str)| {
            format!("<nvpair id='{name}' name='{name}' value='{value}'/>")
        };
        let properties: String = self.properties.iter().map(pair).collect();
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='set'>{properties}\
             </cluster_property_set></crm_config><nodes/><resources>{}\
             <primitive id='device' class='stonith' type='fence_test'/></resources>\
             <constraints>{}</constraints></configuration></cib>",
            resources.concat(),
            homes.iter().map(location).collect::<String>() + &self.constraints
        );
        let mut text = crate::core::testing::with_nodes(&text);
        if self.maintenance.contains(&"far") {
            text = text.replace("</nodes>", "<node id='far' type='remote' uname=\"far\"/></nodes>");
        }
        let standby = self.standby.iter().map(|name| (name, "standby"));
        for (name, mode) in standby.chain(self.maintenance.iter().map(|one| (one, "maintenance"))) {
            let set = format!(
                "uname='{name}'><instance_attributes id='{name}-set'>\
                 <nvpair id='{name}-{mode}' name='{mode}' value='on'/></instance_attributes></node>"
            );
            text = text.replace(&format!("uname=\"{name}\"/>"), &set);
        }
        self.world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
    }

    pub(super) fn id(&self, name: &str) -> NodeId {
        let member = || NodeId(name.trim_start_matches("ser").parse().unwrap());
        let mut remotes = self.world.controller.remotes.all();
        remotes.find(|(_, one)| one.name().as_str() == name).map_or_else(member, |(id, _)| id)
    }

    pub(super) fn run(&mut self, ms: u64) {
        for _ in 0..ms / STEP_MS {
            self.world.advance(STEP_MS);
            while self.schedule() || self.execute() {}
        }
    }

    /// Makes ser1 a new DC, to which the executors report their running operations.
    pub(super) fn replace_dc(&mut self) {
        for operation in &self.running {
            let mut record = pending_record(self.world.clock(), operation);
            if self.queued.iter().any(|name| describe(operation).starts_with(name)) {
                record.last_rc_change = model::WallTime(0);
            }
            let node = self.id(&operation.node);
            self.world.histories.entry(node).or_default().push(record);
        }
        self.world.lead(2);
    }

    /// Empties the DC's copy of the status section, as a restart of its daemon does.
    pub(super) fn forget_status(&mut self) {
        self.world.controller.section = Default::default();
    }

    /// Returns the operations sent so far that begin with `prefix`.
    pub(super) fn sent_like(&self, prefix: &str) -> Vec<&str> {
        self.sent.iter().map(String::as_str).filter(|one| one.starts_with(prefix)).collect()
    }

    /// Runs for a second, and returns the operations sent since the last call, except monitors and
    /// those of the fence device.
    pub(super) fn next_calls(&mut self) -> String {
        self.run(1_000);
        let mut sent = std::mem::take(&mut self.sent);
        sent.retain(|one| !one.starts_with("monitor") && !one.contains(" device "));
        sent.join(", ")
    }

    /// Lets all slow operations end, and returns the [`Self::next_calls`].
    pub(super) fn release(&mut self) -> String {
        self.slow.clear();
        self.queued.clear();
        self.next_calls()
    }

    /// Returns `true` if the DC has asked for the fencing of a node.
    pub(super) fn wants_fencing(&self, name: &str) -> bool {
        let id = self.id(name);
        self.world
            .effects
            .iter()
            .any(|one| matches!(one, Effect::Fence { node, .. } if *node == id))
    }

    /// Removes ser2 or ser3 from the view.
    pub(super) fn lose(&mut self, name: &str) {
        let lost = self.id(name).0;
        self.running.retain(|operation| operation.node != name);
        self.world.set_view(&[1, 5 - lost], true);
    }

    /// Records that ser2 has stopped and left `id` running, and lets a restarted DC take over.
    pub(super) fn leave_running(&mut self, id: &str) {
        let mut history = self.world.histories[&NodeId(2)].iter();
        let agent = history.find(|one| one.resource.as_str() == id).unwrap().agent.clone();
        let left = LeftRunning { resource: id.into(), agent, promoted: false };
        let record = self.world.records.get_mut(&NodeId(2)).unwrap();
        (record.state, record.left_running) = (RecordState::Clean, vec![left]);
        self.lose("ser2");
        self.world.handle(Event::NodeRecords(self.world.records.clone()));
        self.forget_status();
        self.replace_dc();
    }

    pub(super) fn confirm_off(&mut self, name: &str) {
        let node = self.id(name);
        let boot = Some(self.world.boot(node));
        self.world.handle(Event::Fenced { node, boot, proof: "it is off".to_owned() });
    }

    /// Lets a slow operation fail, such as `start far`.
    pub(super) fn fail(&mut self, name: &str) {
        self.fail_with(name, 1);
    }

    pub(super) fn fail_with(&mut self, name: &str, rc: i32) {
        let (node, record) = self.take_failure(name, rc);
        self.world.report(node.0, record);
    }

    /// Ends a slow operation with `rc`. Returns its node and its result, which is not reported yet.
    pub(super) fn take_failure(&mut self, name: &str, rc: i32) -> (NodeId, OpRecord) {
        let is_meant = |one: &Operation| format!("{} {}", one.action, one.resource) == name;
        let operation = self.running.remove(self.running.iter().position(is_meant).unwrap());
        let node = self.id(&operation.node);
        let call_id = *self.calls.entry(node).and_modify(|id| *id += 1).or_insert(1);
        let record = pending_record(self.world.clock(), &operation);
        (node, OpRecord { call_id, rc, status: ExecStatus::Done, ..record })
    }

    /// Ends a resource on a node, and lets its monitor notice that.
    pub(super) fn crash(&mut self, resource: &str, name: &str) {
        let node = self.id(name);
        let mut records = self.world.histories[&node].iter();
        let monitor = records.find(|one| one.resource.as_str() == resource && one.interval_ms > 0);
        let record =
            OpRecord { rc: 7, last_rc_change: self.world.clock().wall, ..monitor.unwrap().clone() };
        self.active.remove(&(name.to_owned(), resource.to_owned()));
        self.world.report(node.0, record);
    }

    /// Reports that the link to a remote node has failed.
    pub(super) fn fail_link(&mut self, name: &str) {
        self.set_link_state(name, LinkState::Failed("its heartbeats have stopped".to_owned()));
    }

    pub(super) fn set_link_state(&mut self, name: &str, state: LinkState) {
        let router = self.world.controller.router(self.id(name)).unwrap();
        let link = self.links.get_mut(&router).unwrap().get_mut(name).unwrap();
        link.state = state;
        self.report_links(router);
    }

    /// Reports a broken link that its router cannot judge without quorum.
    pub(super) fn break_link(&mut self, name: &str) {
        let router = self.world.controller.router(self.id(name)).unwrap();
        self.links.get_mut(&router).unwrap().get_mut(name).unwrap().is_broken = true;
        self.report_links(router);
    }

    /// Reports that a remote node's program is stopping.
    pub(super) fn ask_to_leave(&mut self, name: &str) {
        let router = self.world.controller.router(self.id(name)).unwrap();
        self.links.get_mut(&router).unwrap().get_mut(name).unwrap().is_leaving = true;
        self.report_links(router);
    }

    /// Restarts the executor of a remote node, which loses its history.
    pub(super) fn restart_executor(&mut self, name: &str) {
        let node = self.id(name);
        self.world.histories.insert(node, Vec::new());
        self.set_link(self.world.controller.router(node).unwrap(), name, true);
    }

    /// Closes the link to a remote node, as the stop of its connection does before it ends.
    pub(super) fn close_link(&mut self, name: &str) {
        let router = self.world.controller.router(self.id(name)).unwrap();
        self.set_link(router, name, false);
    }

    /// Ends a connection as a restart of the cluster does, which leaves no history of it.
    pub(super) fn forget_connection(&mut self, name: &str) {
        let router = self.world.controller.router(self.id(name)).unwrap();
        self.set_link(router, name, false);
        for history in self.world.histories.values_mut() {
            history.retain(|record| record.resource.as_str() != name);
        }
        self.replace_dc();
    }

    fn report_links(&mut self, router: NodeId) {
        let links = Links { incarnation: Incarnation(1), links: self.links[&router].clone() };
        self.world.handle(Event::RemoteLinks { router, links });
    }

    fn schedule(&mut self) -> bool {
        if !self.schedules || self.plans == self.world.plan_requests.len() {
            return false;
        }
        self.plans = self.world.plan_requests.len();
        let (plan, document) = self.world.plan_requests.last().unwrap().clone();
        let options = pengine::Options::for_controller();
        let now = self.world.clock().wall;
        let graph = Arc::new(pengine::schedule(&document, now, &options).graph);
        let status = pengine::status::read(&document, now, &options);
        assert_eq!(pengine::check::objections(&status, &graph), [""; 0]);
        self.world.handle(Event::Planned { plan, graph, severity: Severity::Good });
        true
    }

    /// Ends the oldest operation that is not slow. Returns `false` if there is none.
    fn execute(&mut self) -> bool {
        while !self.world.sent.is_empty() {
            let (node, command) = self.world.sent.remove(0);
            if let ExecutorCommand::Execute { operation, .. } = command {
                self.sent.push(describe(&operation));
                self.running.push(operation);
            } else if let ExecutorCommand::Cancel { resource, operation, transition_key, .. } =
                command
            {
                let is_queued = |one: &Operation| {
                    one.transition_key == transition_key
                        && self.queued.iter().any(|name| describe(one).starts_with(name))
                };
                let queued =
                    self.running.iter().position(is_queued).map(|at| self.running.remove(at));
                if queued.is_some() || operation.interval_ms > 0 {
                    let call_id = *self.calls.entry(node).and_modify(|id| *id += 1).or_insert(1);
                    let record = record(
                        resource.as_str(),
                        operation.action.name(),
                        operation.interval_ms,
                        0,
                        call_id,
                    );
                    self.world.report(
                        node.0,
                        OpRecord { status: ExecStatus::Cancelled, transition_key, ..record },
                    );
                    return true;
                }
            }
        }
        let is_fast = |one: &Operation| {
            !self.slow.iter().chain(&self.queued).any(|slow| describe(one).starts_with(slow))
        };
        let Some(at) = self.running.iter().position(is_fast) else { return false };
        let operation = self.running.remove(at);
        let (node, key) =
            (self.id(&operation.node), (operation.node.clone(), operation.resource.to_string()));
        let begins = matches!(operation.action, AgentAction::Start | AgentAction::MigrateFrom);
        let ends = operation.action == AgentAction::Stop;
        let is_absent = operation.action == AgentAction::Monitor && !self.active.contains(&key);
        let is_promoted =
            operation.parameters.get("CRM_meta_op_target_rc").is_some_and(|rc| rc == "8");
        if begins {
            self.active.insert(key);
        } else if ends {
            self.active.remove(&key);
            self.empty_guest_of(&operation.resource);
        }
        if is_connection(&operation.agent) && (begins || ends) {
            self.set_link(node, operation.resource.as_str(), begins);
        }
        let call_id = *self.calls.entry(node).and_modify(|id| *id += 1).or_insert(1);
        let record = OpRecord {
            call_id,
            rc: if is_absent {
                7
            } else if is_promoted {
                8
            } else {
                0
            },
            status: ExecStatus::Done,
            last_rc_change: model::WallTime(self.world.clock().wall.0 + self.clock_error_ms),
            ..pending_record(self.world.clock(), &operation)
        };
        let history = self.world.histories.entry(node).or_default();
        history.retain(|old| {
            old.resource != record.resource
                || (old.interval_ms != record.interval_ms && !ends)
                || record.action == AgentAction::Notify
        });
        history.push(record.clone());
        self.world.report(node.0, record);
        true
    }

    /// Ends the resources in the guest of a container that no longer runs on any node.
    fn empty_guest_of(&mut self, container: &model::ResourceId) {
        let mut remotes = self.world.controller.remotes.all();
        let guest = remotes.find(|(_, one)| one.container() == Some(container));
        let guest = guest.map(|(node, one)| (node, one.name().to_string()));
        drop(remotes);
        if let Some((node, name)) = guest
            && self.active.iter().all(|(_, id)| id != container.as_str())
        {
            self.active.retain(|(host, _)| *host != name);
            self.world.histories.entry(node).or_default().clear();
        }
    }

    pub(super) fn set_link(&mut self, router: NodeId, name: &str, is_up: bool) {
        let (node, links) = (self.id(name), self.links.entry(router).or_default());
        links.remove(name);
        if is_up {
            self.sessions += 1;
            let (boot, session) = (self.world.boot(node), Session(self.sessions));
            let link = Link {
                state: LinkState::Alive,
                session,
                greeting: Some(Greeting { boot, session }),
                number: session.0,
                is_leaving: false,
                is_broken: false,
                watchdog: None,
            };
            links.insert(name.into(), link);
            if self.remotes_join {
                self.world.histories.entry(node).or_default();
            } else {
                self.world.histories.remove(&node);
            }
        }
        self.report_links(router);
    }
}

fn describe(one: &Operation) -> String {
    format!("{} {} on {}", one.action, one.resource, one.node)
}
