//! An in-memory cluster of node daemons for tests. The test controls time. Messages, disk writes
//! and operations complete instantly.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use cib::versions::Version;
use crmd::core::Now;
use crmd::core::interface::Severity;
use membership::raft::durable;
use membership::raft::record::Base;
use model::{BootId, Incarnation, Member, Monotonic, NodeId, NodeName, ResourceId, View, WallTime};

use stonithd::core::AgentCall;
use stonithd::core::device::AgentTraits;

use super::executor_testing::Executor;
use super::message::{Action, Caller, Change, Outcome, PeerMessage, ToolId, ToolRequest};
use super::tickets::{SavedTickets, TicketFile};
use super::work::Job;
use super::{Input, NodeCore, Output, Settings};

/// The wall clock time at which a test starts.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// The interval between simulated ticks while the cluster is busy.
const TICK_MS: u64 = 10;

/// The interval between ticks after `BUSY_MS` without work, as in the daemon.
const IDLE_TICK_MS: u64 = 40;
const BUSY_MS: u64 = 1_000;

/// The token timeout in all tests.
pub(super) const TOKEN_MS: u64 = 1_000;

/// Cluster properties that disable fencing.
pub(super) const UNFENCED: &[(&str, &str)] = &[("stonith-enabled", "false")];
pub(crate) const FENCED: &[(&str, &str)] = &[("stonith-enabled", "true")];

/// A simulated host.
#[derive(Debug)]
pub(super) struct Host {
    pub(super) core: Option<NodeCore>,
    pub(super) boot: BootId,
    /// The configuration from `pcs config restore`.
    pub(super) seed: Option<Arc<cib::Element>>,
    incarnation: u64,
    pub(super) disk: Option<Base>,
    /// The version of the `cib.xml` that the host had before the replicated log was created.
    pub(super) found: Option<Version>,
    pub(super) executor: Executor,
    /// `true` if the executor ignores both commands and pings.
    pub(super) executor_hangs: bool,
    /// `true` if the executor responds only to pings.
    pub(super) executor_ignores_commands: bool,
    pub(super) executor_kills: usize,
    /// The last policy that the daemon sent to the executor.
    pub(super) executor_policy: Option<model::ExecutorPolicy>,
    pub(super) port_is_closed: bool,
    pub(super) heartbeats_suspended: bool,
    /// `true` if the daemon has emitted `Output::SoleVoter`.
    pub(super) is_sole_voter: bool,
    /// The last `Output::LogChanged`.
    pub(super) log_claim: Option<Box<membership::core::log_claim::LogClaim>>,
    /// `true` if the daemon has emitted `Output::Leave`.
    pub(super) left: bool,
    /// `true` if the node left gracefully.
    pub(super) left_in_order: bool,
    pub(super) warnings: Vec<String>,
    /// The configurations of the logs that the daemon has discarded.
    pub(super) archives: Vec<Arc<cib::Element>>,
    pub(super) before_split: Option<Arc<cib::Element>>,
    /// `true` if the daemon's event loop is stalled, so that its messages stay queued.
    pub(super) stalled: bool,
    /// The standby and maintenance changes made without quorum, as the daemon saved them.
    decisions: String,
    pub(super) attributes: String,
    pub(super) met: String,
    /// The saved ticket state, and the time at which its leases were saved.
    pub(super) tickets: (SavedTickets, u64),
    /// The error of this host's wall clock in milliseconds.
    pub(super) clock_error_ms: i64,
    /// `true` if all disk writes fail.
    pub(super) disk_is_full: bool,
    /// `true` if only synced writes reach the disk.
    pub(super) loses_unsynced: bool,
    /// If set, writes do not finish, and their sequence numbers are collected here.
    pub(super) pending_writes: Option<Vec<u64>>,
    /// The number of times the daemon has saved the CIB.
    pub(super) documents: usize,
    /// The messages for this host's `dlm_controld`.
    pub(super) for_dlm: Vec<dlm::core::link::FromNode>,
}

/// A simulated cluster.
#[derive(Debug)]
pub(crate) struct Cluster {
    pub(super) now: u64,
    pub(super) hosts: BTreeMap<NodeId, Host>,
    pub(super) names: BTreeMap<NodeId, NodeName>,
    /// The nodes that are arbitrators for each daemon that starts.
    pub(super) arbitrators: BTreeSet<NodeId>,
    /// The undelivered messages of each `(from, to)` direction, numbered in the order of sending.
    messages: BTreeMap<(NodeId, NodeId), VecDeque<(u64, PeerMessage)>>,
    sent: u64,
    /// The time of the last output other than a ping or a raft message.
    last_work: u64,
    /// The local inputs to deliver after the current input, each with its node and the number of
    /// the daemon run that it is for.
    own: VecDeque<(NodeId, u64, Input)>,
    /// The running background jobs, each with its completion time, its node and the number of the
    /// daemon run that started it.
    jobs: Vec<(u64, NodeId, u64, Box<Job>)>,
    /// The duration of a background job.
    pub(super) job_ms: u64,
    /// The `(from, to)` directions in which messages are held back.
    pub(super) held: BTreeSet<(NodeId, NodeId)>,
    /// The number of voters at the time each node left.
    pub(super) left_with: BTreeMap<NodeId, usize>,
    /// The number of upcoming attribute messages that the network drops.
    pub(super) attributes_to_lose: usize,
    pub(super) replies: BTreeMap<ToolId, Outcome>,
    tools: u64,
    views: u64,
    may_go_alone: bool,
    /// The calls of fence devices, such as `reboot n2`. A working device acts immediately.
    pub(super) fenced: Vec<String>,
    pub(super) devices_work: bool,
    /// `true` if fence devices cut off storage and leave their targets running.
    pub(super) cuts_storage: bool,
    /// If set, fence agents do not finish by themselves, and the node, number and call of each run
    /// are collected here.
    pub(super) slow_agents: Option<Vec<(NodeId, u64, stonithd::core::AgentCall)>>,
}

impl Cluster {
    /// Creates a newly set up cluster in which all nodes are connected.
    pub(super) fn new(nodes: u32) -> Self {
        Self::found(nodes, &[])
    }

    /// Like [`Cluster::new`], but the given nodes have an existing `cib.xml`.
    pub(super) fn found(nodes: u32, documents: &[(u32, &cib::Element)]) -> Self {
        let mut cluster = Self::switched_off(nodes);
        for (node, document) in documents {
            cluster.host(NodeId(*node)).found = Some(Version::of(document));
        }
        cluster.begin(true);
        cluster
    }

    /// Creates a one-node cluster from an existing replicated log.
    pub(super) fn reopened(name: &str, log: Option<Base>) -> Self {
        let mut cluster = Self::switched_off(1);
        cluster.names.insert(NodeId(1), name.into());
        cluster.host(NodeId(1)).disk = log;
        cluster.begin(false);
        cluster
    }

    fn begin(&mut self, marked: bool) {
        let ids = self.ids();
        for id in &ids {
            self.start(*id, marked);
        }
        self.view(&ids, true);
        self.run(1_000);
    }

    /// Creates hosts without starting their daemons.
    pub(super) fn switched_off(nodes: u32) -> Self {
        let ids: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let host = |id: &NodeId| Host {
            core: None,
            boot: BootId(100 + u128::from(id.0)),
            seed: None,
            incarnation: 0,
            disk: None,
            found: None,
            executor: Executor::new(u128::from(id.0)),
            executor_hangs: false,
            executor_ignores_commands: false,
            executor_kills: 0,
            executor_policy: None,
            port_is_closed: false,
            heartbeats_suspended: false,
            is_sole_voter: false,
            log_claim: None,
            left: false,
            left_in_order: false,
            warnings: Vec::new(),
            archives: Vec::new(),
            before_split: None,
            stalled: false,
            decisions: String::new(),
            attributes: String::new(),
            met: String::new(),
            tickets: Default::default(),
            clock_error_ms: 0,
            disk_is_full: false,
            loses_unsynced: false,
            pending_writes: None,
            documents: 0,
            for_dlm: Vec::new(),
        };
        Self {
            now: 0,
            hosts: ids.iter().map(|id| (*id, host(id))).collect(),
            names: ids.iter().map(|id| (*id, NodeName::from(format!("n{id}")))).collect(),
            messages: BTreeMap::new(),
            sent: 0,
            last_work: 0,
            own: VecDeque::new(),
            jobs: Vec::new(),
            job_ms: 1,
            held: BTreeSet::new(),
            left_with: BTreeMap::new(),
            arbitrators: BTreeSet::new(),
            attributes_to_lose: 0,
            replies: BTreeMap::new(),
            tools: 0,
            views: 0,
            may_go_alone: true,
            fenced: Vec::new(),
            devices_work: true,
            cuts_storage: false,
            slow_agents: None,
        }
    }

    /// Like [`Cluster::new`], with the given properties and with resources that have no monitor.
    /// Adds a fence device if fencing is enabled.
    pub(crate) fn with(nodes: u32, properties: &[(&str, &str)], resources: &[&str]) -> Self {
        let mut cluster = Self::new(nodes);
        let pairs: String = properties
            .iter()
            .map(|(name, value)| {
                format!("<nvpair id=\"p-{name}\" name=\"{name}\" value=\"{value}\"/>")
            })
            .collect();
        let primitives: String = resources
            .iter()
            .map(|id| {
                format!("<primitive id=\"{id}\" class=\"ocf\" provider=\"sim\" type=\"Thing\"/>")
            })
            .collect();
        let device = if properties.contains(&("stonith-enabled", "true")) {
            "<primitive id=\"device\" class=\"stonith\" type=\"fence_story\"/>"
        } else {
            ""
        };
        let configuration = format!(
            "<configuration><crm_config><cluster_property_set id=\"p\">{pairs}\
             </cluster_property_set></crm_config><resources>{device}{primitives}</resources>\
             </configuration>"
        );
        let dc = cluster.dc();
        let id = cluster.change(dc, &configuration);
        cluster.run(2_000);
        assert_eq!(cluster.code(id), Some(model::ExitCode::Ok));
        cluster
    }

    /// Starts the node daemon on node `id`. If one is already running there, kills it first.
    pub(crate) fn start(&mut self, id: NodeId, marked: bool) {
        self.messages.retain(|(from, to), _| *from != id && *to != id);
        let (now, nodelist, may_go_alone) = (self.clocks(), self.names.clone(), self.may_go_alone);
        let arbitrators = self.arbitrators.clone();
        let host = self.host(id);
        host.incarnation = (host.incarnation + 1).max(now.monotonic.0 + 1);
        let settings = Settings {
            me: id,
            boot: host.boot,
            incarnation: Incarnation(host.incarnation),
            nodelist,
            unnamed: BTreeMap::new(),
            arbitrators,
            cluster_name: "story".to_owned(),
            uuid: format!("{:08x}-0000-4000-8000-{:012x}", id.0, host.incarnation),
            version: "story".to_owned(),
            salt: u64::from(id.0) * 1_000_003 + host.incarnation * 7_919,
            token_ms: TOKEN_MS,
            has_setup_marker: marked,
            seed: host.seed.clone(),
            existing_cib_version: host.found,
            decisions: host.decisions.clone(),
            attributes: host.attributes.clone(),
            met: host.met.clone(),
            may_go_alone,
            at_once_bytes: crate::core::work::AT_ONCE_BYTES,
        };
        let mut out = Vec::new();
        let mut core = NodeCore::open(settings, host.disk.clone(), now, &mut out);
        let (saved, saved_at) = host.tickets.clone();
        let age_ms = now.monotonic.0 - saved_at;
        core.restore_tickets(now, &SavedTickets { age_ms, ..saved }, &mut out);
        host.core = Some(core);
        host.left = false;
        host.is_sole_voter = false;
        host.log_claim = None;
        host.executor.quorate = false;
        self.carry_out(id, out);
        self.input(id, Input::ExecutorUp);
        if self.hosts.len() == 2 {
            self.input(id, Input::EvenSplit(membership::core::quorum::EvenSplit::Both));
        }
        for other in self.ids() {
            if other != id && self.host(other).core.is_some() {
                self.input(id, Input::PeerUp(other));
                self.input(other, Input::PeerUp(id));
            }
        }
    }

    /// Kills a node daemon. Its resources keep running.
    pub(crate) fn kill_daemon(&mut self, id: NodeId) {
        self.messages.retain(|(from, to), _| *from != id && *to != id);
        self.host(id).core = None;
    }

    pub(super) fn power_off(&mut self, id: NodeId) {
        self.kill_daemon(id);
        let host = self.host(id);
        host.boot = BootId(host.boot.0 + 1_000);
        host.executor = Executor::new(host.boot.0);
    }

    /// Restarts a host's executor, which loses its history. Resources keep running.
    pub(super) fn restart_executor(&mut self, id: NodeId) {
        let host = self.host(id);
        let active = std::mem::take(&mut host.executor.active);
        let (quorate, next) = (host.executor.quorate, host.executor.id.0 + 500_000);
        host.executor = Executor { active, quorate, ..Executor::new(next) };
        self.input(id, Input::ExecutorUp);
    }

    /// Breaks the link from `from` to `to`, drops its messages in flight, and reconnects.
    pub(super) fn break_link(&mut self, from: NodeId, to: NodeId) {
        self.messages.remove(&(from, to));
        self.held.remove(&(from, to));
        self.input(from, Input::PeerDown(to));
        self.input(from, Input::PeerUp(to));
    }

    /// Installs a view consisting of `members` on each of those nodes.
    pub(crate) fn view(&mut self, members: &[NodeId], quorate: bool) {
        self.views += 1;
        let member = |id: &NodeId| {
            let host = &self.hosts[id];
            let member = Member {
                id: *id,
                name: self.names[id].clone(),
                boot: host.boot,
                incarnation: Incarnation(host.incarnation),
            };
            (*id, member)
        };
        let view =
            View { number: self.views, members: members.iter().map(member).collect(), quorate };
        for id in members {
            if self.host(*id).core.is_some() {
                self.input(*id, Input::View(view.clone()));
            }
        }
    }

    pub(super) fn host(&mut self, id: NodeId) -> &mut Host {
        self.hosts.get_mut(&id).unwrap()
    }

    pub(crate) fn core(&self, id: NodeId) -> &NodeCore {
        self.hosts[&id].core.as_ref().unwrap()
    }

    fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    /// Returns the DC as reported by the lowest-numbered node whose daemon is running.
    pub(super) fn dc(&self) -> NodeId {
        let core = self.hosts.values().find_map(|host| host.core.as_ref()).unwrap();
        core.dc().unwrap()
    }

    /// Returns a running node that is not the DC.
    pub(crate) fn follower(&self) -> NodeId {
        let dc = self.dc();
        self.hosts
            .iter()
            .find(|(id, host)| **id != dc && host.core.is_some())
            .map(|(id, _)| *id)
            .unwrap()
    }

    /// Returns the nodes on which a resource is active.
    pub(super) fn active_nodes(&self, resource: &str) -> Vec<NodeId> {
        let resource = ResourceId::from(resource);
        let here = |host: &Host| host.executor.active.contains(&resource);
        self.hosts.iter().filter(|(_, host)| here(host)).map(|(id, _)| *id).collect()
    }

    /// Submits a configuration change from a tool on node `at`.
    pub(super) fn change(&mut self, at: NodeId, xml: &str) -> ToolId {
        self.change_as(at, "root", xml)
    }

    pub(super) fn change_as(&mut self, at: NodeId, user: &str, xml: &str) -> ToolId {
        let change = Change {
            caller: Caller {
                user: user.to_owned(),
                client: "story".to_owned(),
                groups: Vec::new(),
            },
            action: "modify".to_owned(),
            xml: xml.to_owned(),
            allow_create: true,
            ..Change::default()
        };
        self.tool(at, ToolRequest::Change(change))
    }

    pub(super) fn act(&mut self, at: NodeId, action: Action) -> ToolId {
        let caller =
            Caller { user: "root".to_owned(), client: "story".to_owned(), groups: Vec::new() };
        self.tool(at, ToolRequest::Act { caller, action })
    }

    pub(super) fn tool(&mut self, at: NodeId, request: ToolRequest) -> ToolId {
        self.tools += 1;
        let id = ToolId(self.tools);
        self.input(at, Input::Tool { id, request });
        id
    }

    pub(super) fn code(&self, id: ToolId) -> Option<model::ExitCode> {
        self.replies.get(&id).map(|outcome| outcome.code)
    }

    /// Returns a description of each thing that the controller of node `id` is waiting for.
    pub(super) fn waiting(&self, id: NodeId) -> Vec<String> {
        self.core(id).waits(self.clocks()).iter().map(|wait| wait.problem.to_string()).collect()
    }

    /// Returns the kinds of a node's current problems.
    pub(super) fn problem_kinds(&mut self, id: NodeId) -> Vec<status::problem::ProblemKind> {
        self.input(id, Input::HostFacts(Box::default()));
        self.core(id).problems(self.clocks()).iter().map(|problem| problem.kind).collect()
    }

    pub(super) fn clocks(&self) -> Now {
        Now { monotonic: Monotonic(self.now), wall: WallTime(EPOCH_MS) + self.now }
    }

    pub(crate) fn input(&mut self, id: NodeId, input: Input) {
        let incarnation = self.host(id).incarnation;
        self.own.push_back((id, incarnation, input));
        let now = self.clocks();
        while let Some((id, incarnation, input)) = self.own.pop_front() {
            let host = self.host(id);
            let now = Now { wall: WallTime(now.wall.0 + host.clock_error_ms), ..now };
            let Some(core) = host.core.as_mut().filter(|_| host.incarnation == incarnation) else {
                continue;
            };
            let mut out = Vec::new();
            core.handle(now, input, &mut out);
            self.carry_out(id, out);
        }
    }

    /// Advances the simulation by `ms` milliseconds.
    pub(super) fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        self.last_work = self.now;
        loop {
            self.deliver();
            self.remove_departed_nodes();
            if self.now >= end {
                return;
            }
            let is_idle = self.now >= self.last_work + BUSY_MS && self.now + IDLE_TICK_MS <= end;
            self.tick(if is_idle { IDLE_TICK_MS } else { TICK_MS });
        }
    }

    /// Advances the clock, and delivers no messages.
    pub(super) fn tick(&mut self, ms: u64) {
        self.now += ms;
        for (_, id, incarnation, job) in self.jobs.extract_if(.., |job| job.0 <= self.now) {
            self.own.push_back((id, incarnation, Input::JobFinished(Box::new(job.run()))));
        }
        for id in self.ids() {
            if !self.host(id).stalled {
                self.input(id, Input::Tick);
            }
        }
    }

    /// Stops the daemons that have left and installs a new view on the remaining nodes.
    fn remove_departed_nodes(&mut self) {
        let gone: Vec<NodeId> = self
            .hosts
            .iter()
            .filter(|(_, host)| host.left && host.core.is_some())
            .map(|(id, _)| *id)
            .collect();
        for id in &gone {
            self.left_with.insert(*id, self.core(*id).consensus().voters().len());
            self.kill_daemon(*id);
            self.host(*id).tickets.0.leases.clear();
        }
        let rest: Vec<NodeId> =
            self.hosts.iter().filter(|(_, host)| host.core.is_some()).map(|(id, _)| *id).collect();
        if !gone.is_empty() && !rest.is_empty() {
            let all = self.hosts.len();
            self.view(&rest, all == 2 || rest.len() * 2 > all);
        }
    }

    /// Returns the undelivered messages from `from` to `to`.
    pub(super) fn in_flight(&self, from: NodeId, to: NodeId) -> Vec<&PeerMessage> {
        self.messages.get(&(from, to)).into_iter().flatten().map(|(_, message)| message).collect()
    }

    /// Delivers all messages that are not held back.
    pub(super) fn deliver(&mut self) {
        while self.deliver_one() {}
    }

    /// Delivers the next message. Returns `false` if there is none.
    pub(super) fn deliver_one(&mut self) -> bool {
        let open = self.messages.iter_mut().filter(|(link, queue)| {
            !queue.is_empty() && !self.held.contains(link) && !self.hosts[&link.1].stalled
        });
        let Some((&(from, to), queue)) = open.min_by_key(|(_, queue)| queue[0].0) else {
            return false;
        };
        let (_, message) = queue.pop_front().unwrap();
        self.input(to, Input::Peer { from, message });
        true
    }

    /// Simulates a call of a fence device.
    fn use_device(&mut self, call: &AgentCall) -> Result<String, String> {
        let get = |name: &str| {
            let found = call.parameters.iter().find(|(key, _)| key == name);
            found.map(|(_, value)| value.clone()).unwrap_or_default()
        };
        let (action, target) = (get("action"), get("nodename"));
        self.fenced.push(format!("{action} {target}"));
        if !self.devices_work {
            return Err("no route to the device".to_owned());
        }
        let node = self.names.iter().find(|(_, name)| name.as_str() == target).map(|(id, _)| *id);
        if let Some(node) = node.filter(|_| action != "on" && !self.cuts_storage) {
            self.power_off(node);
        }
        Ok("Success".to_owned())
    }

    fn carry_out(&mut self, id: NodeId, outputs: Vec<Output>) {
        let now = self.clocks();
        let incarnation = self.host(id).incarnation;
        let mut own = Vec::new();
        for output in outputs {
            if !output.is_routine() {
                self.last_work = self.now;
            }
            match output {
                Output::Send { to, message, snapshot } => {
                    let attributes = matches!(message, PeerMessage::Attributes(_));
                    if attributes && self.attributes_to_lose > 0 {
                        self.attributes_to_lose -= 1;
                    } else if self.hosts[&to].core.is_some() {
                        self.sent += 1;
                        self.messages.entry((id, to)).or_default().push_back((self.sent, message));
                    }
                    if snapshot {
                        own.push(Input::SnapshotSent { to, delivered: true });
                    }
                }
                Output::Persist { seq, .. } if self.hosts[&id].disk_is_full => {
                    let error = "no space left".to_owned();
                    own.push(Input::PersistFailed { seq, error });
                }
                Output::Persist { seq, records, sync } => {
                    let is_kept = sync || !self.host(id).loses_unsynced;
                    for record in records.into_iter().filter(|_| is_kept) {
                        durable::apply(&mut self.host(id).disk, record).unwrap();
                    }
                    match &mut self.host(id).pending_writes {
                        Some(pending) => pending.push(seq),
                        None => own.push(Input::Persisted { seq, took_ms: 1 }),
                    }
                }
                Output::Work(job) => {
                    self.jobs.push((now.monotonic.0 + self.job_ms, id, incarnation, job))
                }
                Output::Executor(_) | Output::PingExecutor if self.hosts[&id].executor_hangs => {}
                Output::Executor(_) if self.hosts[&id].executor_ignores_commands => {}
                Output::PingExecutor => own.push(Input::ExecutorResponded),
                Output::RestartExecutor => self.host(id).executor_kills += 1,
                Output::TestOwnPort => {
                    own.push(Input::OwnPortTested { is_open: !self.hosts[&id].port_is_closed });
                }
                Output::SuspendHeartbeats(suspend) => self.host(id).heartbeats_suspended = suspend,
                Output::Executor(command) => {
                    if let model::ExecutorCommand::Policy(policy) = &command {
                        self.host(id).executor_policy = Some(*policy);
                    }
                    let boot = self.host(id).boot;
                    let reports = self.host(id).executor.command(now.wall, boot, command);
                    for report in reports {
                        own.push(Input::Executor(report));
                    }
                }
                Output::Reply { id, outcome } => {
                    self.replies.insert(id, outcome);
                }
                Output::Plan { plan, document, now } => {
                    let options = pengine::Options::for_controller();
                    let made = pengine::schedule(&document, now, &options);
                    let (graph, severity) = (Arc::new(made.graph), Severity::Good);
                    own.push(Input::Planned { plan, graph, severity });
                }
                Output::DescribeFenceAgent { agent } => {
                    let traits = Ok(AgentTraits::default());
                    own.push(Input::FenceAgentDescribed { agent, traits });
                }
                Output::RunFenceAgent { run, call } => match &mut self.slow_agents {
                    Some(running) => running.push((id, run, call)),
                    None => {
                        own.push(Input::FenceAgentEnded { run, result: self.use_device(&call) })
                    }
                },
                Output::Warn(text) => self.host(id).warnings.push(text),
                Output::Leave { in_order } => {
                    self.host(id).left = true;
                    self.host(id).left_in_order = in_order;
                }
                Output::KeepTickets { file: TicketFile::Leases, text } => {
                    let (saved, saved_at) = &mut self.host(id).tickets;
                    (saved.leases, *saved_at) = (text, now.monotonic.0);
                }
                Output::KeepTickets { file: TicketFile::Revocations, text } => {
                    self.host(id).tickets.0.revocations = text;
                }
                Output::KeepAttributes(text) => self.host(id).attributes = text,
                Output::Archive { document, .. } => self.host(id).archives.push(document),
                Output::KeepBeforeSplit(document) => self.host(id).before_split = document,
                Output::KeepMet(text) => self.host(id).met = text,
                Output::KeepDecisions(text) => self.host(id).decisions = text,
                Output::SaveChangeRecord(_) => {}
                Output::SaveDocument(_) => self.host(id).documents += 1,
                Output::Dlm(message) => self.host(id).for_dlm.push(message),
                Output::StopFenceAgent { .. }
                | Output::Remote(_)
                | Output::Alert(_)
                | Output::LogCreated
                | Output::SaveInput { .. }
                | Output::ExpectVotes(_)
                | Output::Announce(_)
                | Output::Reload
                | Output::ServesWithoutQuorum(_)
                | Output::Journal(_)
                | Output::Event(_) => {}
                Output::LogChanged(claim) => self.host(id).log_claim = Some(claim),
                Output::SoleVoter => self.host(id).is_sole_voter = true,
            }
        }
        self.own.extend(own.into_iter().map(|input| (id, incarnation, input)));
    }
}
