//! The fencer of one node: its state, and what an event changes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use cib::Element;
use model::{BootId, Incarnation, Interval, NodeId, NodeName, View, WallTime};
use pengine::FenceDevice;

use super::calls::{Job, Purpose};
use super::device::AgentTraits;
use super::fencing::Fencing;
use super::history::{History, Record, State};
use super::interface::{Call, Effect, Event, Message, Now};
use super::offers::{Listed, Question};
use super::request::{Action, ClientId, FencingId, Request, Target};
use super::self_fencing::{self, Guard, SelfFencing};
use super::topology::{self, Level};

/// The property that limits fencings, see [`super::limit`]; 0 turns that off.
pub(super) const LIMIT: &str = "fencing-limit";

/// How long a device may take where neither it nor `stonith-timeout` says so.
const TIMEOUT_MS: u64 = 60_000;

/// See the module.
#[derive(Clone, Debug)]
pub struct Fencer {
    pub(super) me: NodeId,
    pub(super) view: View,
    pub(super) nodes: BTreeMap<NodeId, NodeName>,
    pub(super) config: Arc<Element>,
    /// Those of a higher priority come first.
    pub(super) devices: Vec<FenceDevice>,
    pub(super) levels: Vec<Level>,
    /// `stonith-timeout`.
    pub(super) timeout_ms: u64,
    /// `fencing-limit`.
    pub(super) limit: Option<usize>,
    /// What agents say of themselves, or why they say nothing.
    pub(super) traits: BTreeMap<String, Result<AgentTraits, String>>,
    /// Devices that are active on this node.
    pub(super) active: BTreeSet<String>,
    pub(super) lists: BTreeMap<String, Listed>,
    pub(super) questions: Vec<Question>,
    pub(super) jobs: Vec<Job>,
    /// Results of the last calls. They are sent again if a broken connection lost them.
    pub(super) answered: VecDeque<(FencingId, u64, Result<String, String>)>,
    /// Agents under way.
    pub(super) runs: BTreeMap<u64, Purpose>,
    /// Agents that could not even be started.
    pub(super) refused: Vec<(u64, String)>,
    /// Fencings that this node coordinates.
    pub(super) fencings: BTreeMap<FencingId, Fencing>,
    /// What they want done on this node.
    pub(super) calls_here: Vec<Call>,
    pub(super) history: History,
    pub(super) self_fencing: SelfFencing,
    /// Clients that get an answer when the fencing of this target has ended.
    pub(super) clients: Vec<(ClientId, Target, Action)>,
    /// Boots in which nodes have handed over their own fencing: the view may show an earlier one yet.
    pub(super) spoke_in: BTreeMap<NodeId, BootId>,
    /// Wishes to fence this node, and which member is to coordinate them: until it says so.
    pub(super) handed_over: Vec<(Request, NodeId)>,
    /// When devices were configured as they are now. What they did before tells nothing of them.
    pub(super) configured: BTreeMap<String, WallTime>,
    /// After this silence a node counts as lost.
    pub(super) token_ms: u64,
    /// Counts fencings, agents and jobs; begins higher in each incarnation of the node daemon.
    pub(super) numbers: u64,
    seed: u64,
    /// Something has arrived that may let a fencing continue.
    pub(super) has_news: bool,
}

impl Fencer {
    /// Makes a fencer that knows nothing; `seed` is a random number.
    pub fn new(me: NodeId, incarnation: Incarnation, seed: u64) -> Self {
        Self {
            me,
            view: View::default(),
            nodes: BTreeMap::new(),
            config: Arc::new(Element::new("cib")),
            devices: Vec::new(),
            levels: Vec::new(),
            timeout_ms: TIMEOUT_MS,
            limit: None,
            traits: BTreeMap::new(),
            active: BTreeSet::new(),
            lists: BTreeMap::new(),
            questions: Vec::new(),
            jobs: Vec::new(),
            answered: VecDeque::new(),
            runs: BTreeMap::new(),
            refused: Vec::new(),
            fencings: BTreeMap::new(),
            calls_here: Vec::new(),
            history: History::default(),
            self_fencing: SelfFencing::default(),
            clients: Vec::new(),
            spoke_in: BTreeMap::new(),
            handed_over: Vec::new(),
            configured: BTreeMap::new(),
            token_ms: 0,
            numbers: incarnation.0 << 20,
            seed: seed | 1,
            has_news: false,
        }
    }

    /// Returns it with the silence after which the members take a node for lost.
    #[must_use]
    pub fn with_token(self, token_ms: u64) -> Self {
        Self { token_ms, ..self }
    }

    /// Advances by one event and appends what the caller must now do to `out`.
    pub fn handle(&mut self, now: Now, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Config(config) => self.configure(now, config, out),
            Event::Nodes(nodes) => self.nodes = nodes,
            Event::View(view) => self.view_changed(now, view, out),
            Event::Fence { client, request } => self.fence(now, client, request, out),
            Event::Guarded(guard) => {
                if self.self_fencing.take(guard) {
                    for to in self.others() {
                        out.push(Effect::Send { to, message: Message::Guards(vec![guard]) });
                    }
                }
            }
            Event::Promises(promises) => self.self_fencing.take_promises(promises),
            Event::Wanted(nodes) => self.keep_wanted(now, &nodes, out),
            Event::Confirm { target, client } => self.confirm(now, target, client, out),
            Event::Forget { target } => {
                for to in self.others() {
                    out.push(Effect::Send {
                        to,
                        message: Message::Forget { target: target.clone() },
                    });
                }
                self.forget(now, target.as_deref(), out);
            }
            Event::Message { from, message } => self.message(now, from, message, out),
            Event::Connected { node } => {
                let records: Vec<Record> = self.history.all().cloned().collect();
                if !records.is_empty() {
                    out.push(Effect::Send { to: node, message: Message::Records(records) });
                }
                let guards = self.self_fencing.all();
                if !guards.is_empty() {
                    out.push(Effect::Send { to: node, message: Message::Guards(guards) });
                }
                self.repeat_messages(node, out);
                self.repeat_handover(node, out);
            }
            Event::Active(devices) => self.active = devices.into_iter().collect(),
            Event::Described { agent, traits } => {
                self.traits.insert(agent, traits);
                self.list_early(out);
            }
            Event::AgentEnded { run, result } => self.agent_ended(now, run, result, out),
            Event::Tick => {}
        }
        self.work_off(now, out);
    }

    /// Does what follows, until nothing new comes of it.
    fn work_off(&mut self, now: Now, out: &mut Vec<Effect>) {
        loop {
            self.has_news = false;
            self.answer_questions(now, out);
            self.proceed(now, out);
            for call in std::mem::take(&mut self.calls_here) {
                self.called(now, self.me, call, out);
            }
            self.start_jobs(now, out);
            for (run, why) in std::mem::take(&mut self.refused) {
                self.agent_ended(now, run, Err(why), out);
                self.has_news = true;
            }
            if !self.has_news {
                return;
            }
        }
    }

    /// Returns all fencings that are known, the oldest first.
    pub fn records(&self) -> Vec<&Record> {
        let mut all: Vec<&Record> = self.history.all().collect();
        all.sort_by_key(|record| record.began);
        all
    }

    /// Returns the devices, those of a higher priority first.
    pub fn devices(&self) -> &[FenceDevice] {
        &self.devices
    }

    /// Returns how long a device may take where its own parameters don't say.
    pub fn timeout_ms(&self) -> u64 {
        self.timeout_ms
    }

    /// Tells whether this node has announced that its watchdog resets it when it loses the cluster.
    pub fn is_guarded(&self) -> bool {
        self.self_fencing.is_guarded(self.me)
    }

    /// Returns what the hosts of members have promised in the present lives of their node daemons.
    pub fn guards(&self) -> Vec<Guard> {
        self.view.members.keys().filter_map(|node| self.self_fencing.guard(*node)).collect()
    }

    /// Returns the nodes that run, or ran when they were lost, and would obey no shared disk.
    pub fn unguarded(&self) -> Vec<String> {
        self.self_fencing.unguarded().map(|node| self.name_of(node)).collect()
    }

    /// Tells whether a node of this boot is confirmed off.
    pub fn is_off(&self, target: &Target) -> bool {
        self.proof(target).is_some()
    }

    /// Returns what confirms that a node of this boot is off.
    pub fn proof(&self, target: &Target) -> Option<&str> {
        self.proof_of(target).map(|record| record.proof.as_str())
    }

    fn configure(&mut self, now: Now, config: Arc<Element>, out: &mut Vec<Effect>) {
        let former =
            std::mem::replace(&mut self.devices, pengine::fence_devices(&config, now.wall));
        let is_known = |device: &&FenceDevice| {
            former.iter().any(|known| {
                (&known.id, &known.agent, &known.parameters)
                    == (&device.id, &device.agent, &device.parameters)
            })
        };
        for device in self.devices.iter().filter(|device| !is_known(device)) {
            self.configured.insert(device.id.clone(), now.wall);
        }
        self.levels = topology::read(&config);
        let options = pengine::cluster_options(&config, now.wall);
        let get = |name: &str| options.values.get(name).map(|value| value.trim());
        let timeout = get("fencing-timeout").and_then(|text| text.parse().ok());
        self.timeout_ms = timeout.map_or(TIMEOUT_MS, |Interval(ms)| ms).max(1);
        self.limit = get(LIMIT).and_then(|text| text.parse().ok());
        self.self_fencing.configure(get(self_fencing::PROPERTY));
        self.config = config;
        let known = &self.devices;
        self.lists.retain(|id, _| known.iter().any(|device| device.id == *id));
        let agents: BTreeSet<String> = known.iter().map(|device| device.agent.clone()).collect();
        // an agent may have been installed since
        self.traits.retain(|agent, traits| traits.is_ok() && agents.contains(agent));
        for agent in agents.into_iter().filter(|agent| !self.traits.contains_key(agent)) {
            out.push(Effect::Describe { agent });
        }
        self.list_early(out);
    }

    /// Has agents list their nodes before anybody needs it.
    fn list_early(&mut self, out: &mut Vec<Effect>) {
        let me = self.name_of(self.me);
        let lists = |fencer: &Self, device: &FenceDevice| {
            fencer.traits_of(&device.agent).is_some_and(|traits| {
                super::device::host_check(device, traits) == super::device::HostCheck::DynamicList
            })
        };
        let unlisted: Vec<FenceDevice> = self
            .devices
            .iter()
            .filter(|device| !device.forbidden_on.contains(&me) && lists(self, device))
            .filter(|device| !self.lists.contains_key(&device.id))
            .cloned()
            .collect();
        for device in unlisted {
            self.check(&device, "list", None, out);
        }
    }

    fn view_changed(&mut self, now: Now, view: View, out: &mut Vec<Effect>) {
        self.self_fencing.view_changed(now.monotonic, &self.view, &view);
        self.spoke_in.retain(|node, boot| !view.has_boot(*node, *boot));
        let lost_quorum = self.view.quorate && !view.quorate;
        self.refute_proofs(&view, out);
        self.view = view;
        self.forget_calls(out);
        if lost_quorum {
            self.end_fencings_without_quorum(now, out);
        }
        self.end_unfencing_without_quorum(now, out);
        let members = &self.view.members;
        let me = self.me;
        self.questions
            .retain(|question| question.from == me || members.contains_key(&question.from));
        let ids: Vec<FencingId> = self.fencings.keys().copied().collect();
        for id in ids {
            self.ask_members(now, id, out);
        }
        // whoever still wants the node fenced begins anew
        let orphaned: Vec<Record> = self
            .history
            .all()
            .filter(|record| !record.has_ended() && !self.is_coordinated(record.id))
            .cloned()
            .collect();
        for mut record in orphaned {
            record.state =
                State::Failed(format!("{} was lost, which coordinated it", record.origin));
            record.ended = Some(now.wall);
            self.note(now, record, out);
        }
        self.release_held(now, |fencer, request| !fencer.is_member(&request.target), out);
        self.hand_over_again(now, out);
    }

    /// Nodes that join were not off in their boot, whoever has confirmed that.
    fn refute_proofs(&mut self, view: &View, out: &mut Vec<Effect>) {
        let is_new = |member: &&model::Member| !self.view.has_boot(member.id, member.boot);
        let joined: Vec<_> = view.members.values().filter(is_new).map(|m| (m.id, m.boot)).collect();
        for (node, boot) in joined {
            let Some(proof) = self.history.refute(node, boot) else { continue };
            // one member says it for all
            if view.members.keys().find(|member| **member != node) == Some(&self.me) {
                out.push(Effect::Warn(format!(
                    "{} was never off, though it was confirmed off ({proof}); what ran there may have run twice",
                    self.name_of(node)
                )));
            }
        }
    }

    /// Tells whether a target is back in a later boot: it does not run any more what it is to be fenced
    /// for.
    pub(super) fn has_started_again(&self, target: &Target) -> bool {
        let member = target.node.and_then(|node| self.view.members.get(&node));
        member.is_some_and(|member| {
            let is_later =
                target.boot.is_some() && target.boot == self.spoke_in.get(&member.id).copied();
            !is_later && target.boot.is_some_and(|boot| boot != member.boot)
        })
    }

    /// Tells whether a fencing still has its coordinator.
    pub(super) fn is_coordinated(&self, id: FencingId) -> bool {
        if id.by == self.me {
            return self.fencings.contains_key(&id);
        }
        self.view.members.contains_key(&id.by)
    }

    pub(super) fn fence(
        &mut self,
        now: Now,
        client: Option<ClientId>,
        request: Request,
        out: &mut Vec<Effect>,
    ) {
        let target = request.target.clone();
        if let Some(record) = self.proof_for(now, &request) {
            let proof = record.proof.clone();
            out.push(Effect::Ended(record));
            answer(client, Ok(proof), out);
            return;
        }
        if let Some(client) = client {
            self.clients.push((client, target.clone(), request.action));
        }
        let same = |record: &&Record| {
            !record.has_ended()
                && self.is_coordinated(record.id)
                && is_same(&record.request.target, &target)
                && record.request.action.ends_boot() == request.action.ends_boot()
        };
        let known = self.history.all().find(same).cloned();
        if let Some(known) = known {
            let is_held = matches!(known.state, State::Held(_));
            if !request.by_cluster && (is_held || known.request.by_cluster) {
                self.want_as_operator(now, known.id, out);
            }
            return;
        }
        if self.hand_over(&request, out) {
            return;
        }
        if let Some(why) = self.forbids_unfencing(&request) {
            let record = self.new_record(now, request, State::Failed(why));
            return self.note(now, Record { ended: Some(now.wall), ..record }, out);
        }
        let held = self.over_limit(now.wall, &request);
        if let Some(why) = &held {
            out.push(Effect::Warn(format!("{} is not fenced: {why}", target.name)));
        }
        let is_held = held.is_some();
        let state = held.map_or(State::Pending, State::Held);
        let record = self.new_record(now, request.clone(), state);
        let id = record.id;
        self.begin(now, id, request, is_held);
        self.tell(now, record, out);
        self.ask_members(now, id, out);
    }

    fn message(&mut self, now: Now, from: NodeId, message: Message, out: &mut Vec<Effect>) {
        match message {
            Message::Ask { fencing, target, action } => {
                self.asked(now, from, fencing, (target, action), out);
            }
            Message::Offers { fencing, offers } => self.take_offers(from, fencing, offers),
            Message::Run(call) => self.called(now, from, call, out),
            Message::Ran { fencing, step, result } => {
                self.device_answered(from, (fencing, step), result);
            }
            Message::Began { fencing, step, timeout_ms } => {
                self.device_begun(now, from, (fencing, step), timeout_ms, out);
            }
            Message::Withdraw { fencing, step } => {
                let is_meant =
                    |by, call: &Call| (by, call.fencing, call.step) == (from, fencing, step);
                self.withdraw(is_meant, out);
            }
            Message::TakeOver(request) => self.take_over(now, from, request, out),
            Message::Records(records) => {
                for record in records {
                    self.take_record(now, from, record, out);
                }
            }
            Message::Guards(guards) => {
                // what this node said in an earlier incarnation is void
                for guard in guards.into_iter().filter(|guard| guard.node != self.me) {
                    if guard.node == from {
                        self.self_fencing.take(guard);
                    } else {
                        self.self_fencing.take_from_another(guard);
                    }
                }
            }
            Message::Forget { target } => self.forget(now, target.as_deref(), out),
            Message::Needless { fencing } => self.spare(now, fencing, out),
        }
    }

    /// Returns the members but this node.
    pub(super) fn others(&self) -> Vec<NodeId> {
        self.view.members.keys().copied().filter(|node| *node != self.me).collect()
    }

    pub(super) fn name_of(&self, node: NodeId) -> String {
        let member = self.view.members.get(&node).map(|member| &member.name);
        let name = member.or_else(|| self.nodes.get(&node));
        name.map_or_else(|| node.to_string(), ToString::to_string)
    }

    pub(super) fn traits_of(&self, agent: &str) -> Option<&AgentTraits> {
        self.traits.get(agent)?.as_ref().ok()
    }

    /// Tells whether nodes are given their storage or network back with a device before resources start there.
    pub(super) fn unfences(&self, device: &FenceDevice) -> bool {
        device.unfences || self.traits_of(&device.agent).is_some_and(|traits| traits.unfences)
    }

    pub(super) fn device(&self, id: &str) -> Option<FenceDevice> {
        self.devices.iter().find(|device| device.id == id).cloned()
    }

    /// Returns a number up to `most`, another one each time.
    pub(super) fn chance(&mut self, most: u64) -> u64 {
        self.seed ^= self.seed << 13;
        self.seed ^= self.seed >> 7;
        self.seed ^= self.seed << 17;
        (self.seed >> 11) % (most + 1)
    }
}

pub(super) fn answer(
    client: Option<ClientId>,
    result: Result<String, String>,
    out: &mut Vec<Effect>,
) {
    if let Some(client) = client {
        out.push(Effect::Answer { client, result });
    }
}

/// Tells whether two fencings are for the same boot of the same node, as far as they say.
pub(super) fn is_same(one: &Target, other: &Target) -> bool {
    let same_boot = one.boot.is_none() || other.boot.is_none() || one.boot == other.boot;
    one.name.eq_ignore_ascii_case(&other.name) && same_boot
}
