//! A simulated cluster of fencers with scripted devices, for tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{BootId, Incarnation, Member, Monotonic, NodeId, View, WallTime};

use super::device::AgentTraits;
use super::interface::{Message, Now};
use super::{Action, AgentCall, ClientId, Effect, Event, Fencer, Record, Request, State, Target};

/// A function that returns the result of a simulated device action.
pub(super) type DeviceScript = fn(&DeviceRun) -> Result<String, String>;

/// One simulated run of a fence agent.
#[derive(Clone, Debug)]
pub(super) struct DeviceRun {
    pub(super) on: u32,
    pub(super) id: String,
    pub(super) action: String,
    pub(super) target: String,
    /// `true` if the agent is being stopped.
    pub(super) is_stopped: bool,
}

pub(super) struct TestCluster {
    pub(super) now: u64,
    pub(super) fencers: BTreeMap<NodeId, Fencer>,
    pub(super) answer: DeviceScript,
    /// The running agents, each with its end time, node and run number.
    pub(super) running: Vec<(u64, NodeId, u64, DeviceRun)>,
    pub(super) takes_ms: u64,
    /// The agent runs in the order in which they started, formatted as
    /// `DEVICE ACTION TARGET on NODE`.
    pub(super) used: Vec<String>,
    pub(super) ended: BTreeMap<NodeId, Vec<Record>>,
    pub(super) answers: BTreeMap<ClientId, Result<String, String>>,
    pub(super) warnings: Vec<String>,
    pub(super) drops_messages: bool,
    pub(super) messages: u64,
    /// The nodes that can neither send nor receive messages.
    pub(super) cut_off: BTreeSet<NodeId>,
    /// Nodes that run a version without `Began`, `Ready` and `Withdraw`.
    pub(super) old: BTreeSet<NodeId>,
    /// The devices that report success but act on the wrong host.
    pub(super) wrong: BTreeSet<String>,
    /// If `true`, devices cut off storage and leave their targets running.
    pub(super) cuts_storage: bool,
    /// The new boot IDs of nodes that have rebooted.
    pub(super) boots: BTreeMap<NodeId, BootId>,
    /// Every run of an agent, with its node and its number.
    pub(super) calls: Vec<(NodeId, u64, AgentCall)>,
    /// If `true`, agents never respond to metadata requests.
    pub(super) withholds_metadata: bool,
}

pub(super) fn works(_: &DeviceRun) -> Result<String, String> {
    Ok("Success".to_owned())
}

/// Builds a CIB with the given devices. Parameters are `NAME=VALUE` pairs separated by `|`.
pub(super) fn config(devices: &[(&str, &str)], more: &str) -> Arc<cib::Element> {
    let primitives: String = devices
        .iter()
        .map(|(id, parameters)| {
            let pairs: String = parameters
                .split('|')
                .filter_map(|pair| pair.split_once('='))
                .map(|(n, v)| format!("<nvpair id='{id}-{n}' name='{n}' value='{v}'/>"))
                .collect();
            format!(
                "<primitive id='{id}' class='stonith' type='fence_x'><instance_attributes id='{id}-i'>\
                 {pairs}</instance_attributes></primitive>"
            )
        })
        .collect();
    let nodes: String = (1..=5).map(|n| format!("<node id='{n}' uname='n{n}'/>")).collect();
    let text = format!(
        "<cib><configuration><crm_config/><nodes>{nodes}</nodes><resources>{primitives}</resources>\
         <constraints/>{more}</configuration></cib>"
    );
    Arc::new(cib::parse(&text).unwrap())
}

pub(super) fn target(node: u32) -> Target {
    let (id, boot) = (NodeId(node), BootId(u128::from(node)));
    Target { name: format!("n{node}"), node: Some(id), boot: Some(boot) }
}

pub(super) fn request(node: u32, action: Action, by_cluster: bool) -> Request {
    Request {
        target: target(node),
        action,
        client: "story".to_owned(),
        user: None,
        reason: String::new(),
        by_cluster,
        delay_ms: Some(0),
        timeout_ms: 60_000,
        tolerance_ms: 0,
    }
}

fn fencer(id: NodeId, incarnation: u64) -> Fencer {
    Fencer::new(id, Incarnation(incarnation), u64::from(id.0) * 77)
}

impl TestCluster {
    pub(super) fn new(nodes: u32, config: &Arc<cib::Element>) -> Self {
        let ids: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let fencer = |id: &NodeId| (*id, fencer(*id, 1));
        let mut world = Self {
            now: 0,
            fencers: ids.iter().map(fencer).collect(),
            answer: works,
            running: Vec::new(),
            takes_ms: 50,
            used: Vec::new(),
            ended: BTreeMap::new(),
            answers: BTreeMap::new(),
            warnings: Vec::new(),
            boots: BTreeMap::new(),
            calls: Vec::new(),
            withholds_metadata: false,
            wrong: BTreeSet::new(),
            cuts_storage: false,
            drops_messages: false,
            messages: 0,
            cut_off: BTreeSet::new(),
            old: BTreeSet::new(),
        };
        for id in &ids {
            world.initialize(*id, config);
        }
        world.view(&ids);
        world
    }

    /// Sends a fencer the node list and configuration, as its node daemon does at startup.
    fn initialize(&mut self, id: NodeId, config: &Arc<cib::Element>) {
        let names = self.fencers.keys().map(|id| (*id, format!("n{id}").into())).collect();
        self.send_event(id, Event::Nodes(names));
        self.send_event(id, Event::Config(Arc::clone(config)));
    }

    /// Restarts a node daemon without changing the membership view.
    pub(super) fn restart(&mut self, node: u32, config: &Arc<cib::Element>) {
        let (id, view) = (NodeId(node), self.fencers[&NodeId(node)].view().clone());
        self.fencers.insert(id, fencer(id, 2));
        self.initialize(id, config);
        self.send_event(id, Event::View(view));
    }

    /// Installs a quorate membership view on `members`. Agents on all other nodes are killed.
    pub(super) fn view(&mut self, members: &[NodeId]) {
        self.running.retain(|(_, on, ..)| members.contains(on));
        self.install(members, true);
    }

    /// Splits the cluster into two partitions. The first has quorum.
    pub(super) fn split(&mut self, first: &[u32], second: &[u32]) {
        for (half, quorate) in [(first, true), (second, false)] {
            self.install(&half.iter().copied().map(NodeId).collect::<Vec<_>>(), quorate);
        }
    }

    fn install(&mut self, members: &[NodeId], quorate: bool) {
        let boots = self.boots.clone();
        let member = |id: &NodeId| {
            let boot = boots.get(id).copied().unwrap_or(BootId(u128::from(id.0)));
            let name = format!("n{id}").into();
            (*id, Member { id: *id, name, boot, incarnation: Incarnation(1) })
        };
        let members_by_id = members.iter().map(member).collect();
        let view = View { number: self.now + 1, members: members_by_id, quorate };
        for id in members {
            self.send_event(*id, Event::View(view.clone()));
        }
    }

    /// Removes a host from all membership views and gives it a new boot ID.
    fn lose(&mut self, name: &str) {
        let Some(lost) = self.fencers.keys().copied().find(|id| format!("n{id}") == name) else {
            return;
        };
        let boot = self.boots.entry(lost).or_insert(BootId(u128::from(lost.0)));
        boot.0 += 100;
        self.running.retain(|(_, on, ..)| *on != lost);
        let views: Vec<(NodeId, View)> = self
            .fencers
            .iter()
            .filter(|(id, fencer)| **id != lost && fencer.view().members.contains_key(&lost))
            .map(|(id, fencer)| (*id, fencer.view().clone()))
            .collect();
        for (id, mut view) in views {
            view.number += 1;
            view.members.remove(&lost);
            self.send_event(id, Event::View(view));
        }
    }

    pub(super) fn send_event(&mut self, id: NodeId, event: Event) {
        let clock = Now { monotonic: Monotonic(self.now), wall: WallTime(1_000_000) + self.now };
        let mut events = vec![(id, event)];
        while let Some((id, event)) = events.pop() {
            let mut out = Vec::new();
            self.fencers.get_mut(&id).unwrap().handle(clock, event, &mut out);
            for effect in out {
                match effect {
                    Effect::Send { to, message } => {
                        self.messages += 1;
                        if self.drops_messages
                            && self.messages.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 40 & 1 == 0
                        {
                            continue;
                        }
                        if [id, to].iter().any(|node| self.cut_off.contains(node)) {
                            continue;
                        }
                        let Some(message) = self.downgrade_message(id, to, message) else {
                            continue;
                        };
                        events.insert(0, (to, Event::Message { from: id, message }));
                    }
                    Effect::Describe { .. } if self.withholds_metadata => {}
                    Effect::Describe { agent } => {
                        let actions = ["on", "off", "reboot", "status", "list"].map(str::to_owned);
                        let traits = AgentTraits {
                            host_argument: Some("port".to_owned()),
                            actions: BTreeSet::from(actions),
                            unfences: false,
                            on_target: false,
                            private: BTreeSet::new(),
                        };
                        events.insert(0, (id, Event::Described { agent, traits: Ok(traits) }));
                    }
                    Effect::Run { run, call } => {
                        let get = |name: &str| {
                            let found = call.parameters.iter().find(|(key, _)| key == name);
                            found.map(|(_, value)| value.clone()).unwrap_or_default()
                        };
                        let device = DeviceRun {
                            on: id.0,
                            id: call.device.clone(),
                            action: get("action"),
                            target: get("nodename"),
                            is_stopped: false,
                        };
                        if !matches!(device.action.as_str(), "list" | "status") {
                            let DeviceRun { on, id, action, target, .. } = &device;
                            self.used.push(format!("{id} {action} {target} on n{on}"));
                        }
                        self.running.push((self.now + self.takes_ms, id, run, device));
                        self.calls.push((id, run, call));
                    }
                    Effect::Stop { run } => {
                        let now = self.now;
                        let is_it = |(_, on, number, _): &&mut (u64, NodeId, u64, DeviceRun)| {
                            (*on, *number) == (id, run)
                        };
                        if let Some((until, .., device)) = self.running.iter_mut().find(is_it) {
                            (*until, device.is_stopped) = (now + 30, true);
                        }
                    }
                    Effect::Ended(record) => self.ended.entry(id).or_default().push(record),
                    Effect::Answer { client, result } => drop(self.answers.insert(client, result)),
                    Effect::TargetsChanged | Effect::Unfenced(_) => {}
                    Effect::Warn(text) | Effect::Alarm(text) => self.warnings.push(text),
                }
            }
        }
    }

    /// Converts a message to the old protocol if either node runs an old version. Returns `None` if
    /// that version lacks the message.
    fn downgrade_message(&self, from: NodeId, to: NodeId, message: Message) -> Option<Message> {
        if ![from, to].iter().any(|node| self.old.contains(node)) {
            return Some(message);
        }
        if matches!(
            message,
            Message::Began { .. } | Message::Ready { .. } | Message::Withdraw { .. }
        ) {
            return None;
        }
        let mut json = serde_json::to_value(message).unwrap();
        if let Some(call) = json.pointer_mut("/Run") {
            call.as_object_mut().unwrap().remove("confirms_attempts");
        }
        if let Some(offers) = json.pointer_mut("/Offers/offers") {
            offers.as_object_mut().unwrap().remove("failures");
            for offer in offers["devices"].as_array_mut().unwrap() {
                offer.as_object_mut().unwrap().remove("tells_begin");
            }
        }
        Some(serde_json::from_value(json).unwrap())
    }

    /// Makes the agent of all devices support unfencing.
    pub(super) fn unfence(&mut self, on_target: bool) {
        let traits = AgentTraits {
            host_argument: Some("port".to_owned()),
            actions: BTreeSet::from(["on", "off"].map(str::to_owned)),
            unfences: true,
            on_target,
            private: BTreeSet::new(),
        };
        self.cuts_storage = true;
        let ids: Vec<NodeId> = self.fencers.keys().copied().collect();
        for id in ids {
            let (agent, traits) = ("fence_x".to_owned(), Ok(traits.clone()));
            self.send_event(id, Event::Described { agent, traits });
        }
    }

    /// Simulates a reconnection between two nodes.
    pub(super) fn connect(&mut self, one: u32, other: u32) {
        for (at, node) in [(one, other), (other, one)] {
            self.send_event(NodeId(at), Event::Connected { node: NodeId(node) });
        }
    }

    pub(super) fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        while self.now < end {
            self.now += 10;
            let now = self.now;
            let over: Vec<_> = self.running.extract_if(.., |(until, ..)| *until <= now).collect();
            for (_, id, run, device) in over {
                let result = match device.is_stopped {
                    true => Err("the agent was cancelled".to_owned()),
                    false => (self.answer)(&device),
                };
                let is_off = result.is_ok()
                    && matches!(device.action.as_str(), "off" | "reboot")
                    && !self.cuts_storage
                    && !self.wrong.contains(&device.id);
                self.send_event(id, Event::AgentEnded { run, result });
                if is_off {
                    self.lose(&device.target);
                }
            }
            let ids: Vec<NodeId> = self.fencers.keys().copied().collect();
            for id in ids {
                self.send_event(id, Event::Tick);
            }
        }
    }

    pub(super) fn fence(&mut self, at: u32, request: Request) {
        self.send_event(NodeId(at), Event::Fence { client: None, request });
    }

    /// Returns `true` if member `at` knows that `node` is being fenced.
    pub(super) fn is_target(&self, at: u32, node: u32) -> bool {
        self.fencers[&NodeId(at)].targets().any(|target| target.node == Some(NodeId(node)))
    }

    /// Runs the simulation until `count` agents have begun to act on a target. Returns the elapsed
    /// time.
    pub(super) fn run_until_used(&mut self, count: usize) -> u64 {
        let began = self.now;
        while self.used.len() < count {
            assert!(self.now < began + 200_000, "{:?}", self.used);
            self.run(10);
        }
        self.now - began
    }

    /// Returns the outcomes of the fencings as seen by member `at`.
    pub(super) fn outcomes(&self, at: u32) -> Vec<String> {
        let own = self.ended.get(&NodeId(at)).into_iter().flatten();
        own.map(|record| match &record.state {
            State::Done => format!("{} off: {}", record.request.target.name, record.proof),
            State::Failed(why) => format!("{} stays: {why}", record.request.target.name),
            State::Pending | State::Held(_) => panic!("{record:?} has not ended"),
        })
        .collect()
    }
}
