//! A randomized simulation of three controllers with executors and the scheduler. It injects
//! crashes, lost messages, DC changes, resource failures and configuration changes.
//!
//! A resource must never start while it is active or starting elsewhere. After the faults end, each
//! resource must run exactly once and stay in place.
//!
//! `WORLD_SEED=7 cargo test -p crmd --test worlds -- --nocapture` replays one seed and prints its
//! events. `WORLD_SEEDS=1000` sets the number of seeds to run.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    missing_debug_implementations,
    unreachable_pub,
    reason = "a test that is its own crate"
)]

mod executor;

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;
use crmd::core::Controller;
use crmd::core::attributes::Changed;
use crmd::core::entry::NodeRecord;
use crmd::core::interface::{Cleanup, Duty, Effect, Event, Identity, Now, Severity};
use executor::Executor;
use model::{
    AgentAction, ExecutorCommand, ExecutorReport, Generation, Incarnation, Member, Monotonic,
    NodeId, Term, View, WallTime,
};

const STEP_MS: u64 = 5;
const RESOURCES: [&str; 4] = ["a", "b", "c", "d"];

/// A seeded random number generator.
struct Random(fastrand::Rng);

impl Random {
    fn roll(&mut self, below: u64) -> u64 {
        self.0.u64(..below)
    }

    fn one_in(&mut self, n: u64) -> bool {
        self.roll(n) == 0
    }
}

#[allow(clippy::large_enum_variant, reason = "few messages are in transit at once")]
enum Payload {
    Controller(Event),
    Executor(ExecutorCommand),
}

struct Envelope {
    from: u32,
    to: u32,
    /// Identifies the run of the recipient that the message is meant for: a boot of the host, or a
    /// start of its daemon.
    life: u128,
    mail: Payload,
}

struct Node {
    controller: Controller,
    /// A number that identifies the current run of the node's daemon. It increases with each start,
    /// across reboots.
    life: u64,
    executor: Executor,
    up: bool,
    /// The time at which the node receives the next membership view, shortly after the actual
    /// change.
    view_due_at: Option<u64>,
}

struct World {
    dice: Random,
    verbose: bool,
    now: u64,
    lives: u64,
    term: u64,
    dc: u32,
    /// The time at which the next DC takes over.
    election_at: Option<u64>,
    nodes: BTreeMap<u32, Node>,
    letters: BTreeMap<(u64, u64), Envelope>,
    posted: u64,
    last_arrival: BTreeMap<(u32, u32), u64>,
    records: BTreeMap<NodeId, NodeRecord>,
    attributes: BTreeMap<(NodeId, String), String>,
    config: Arc<Element>,
    view: u64,
    starts: u64,
}

fn config(prefer: &[u64]) -> Arc<Element> {
    let mut resources = Element::new("resources");
    let mut constraints = Element::new("constraints");
    for (id, prefer) in RESOURCES.iter().zip(prefer) {
        let monitor = Element::new("op")
            .with("id", format!("{id}-monitor"))
            .with("name", "monitor")
            .with("interval", "10s");
        resources.push(
            Element::new("primitive")
                .with("id", *id)
                .with("class", "ocf")
                .with("provider", "test")
                .with("type", "Dummy")
                .with_child(Element::new("operations").with_child(monitor)),
        );
        constraints.push(
            Element::new("rsc_location")
                .with("id", format!("{id}-prefers"))
                .with("rsc", *id)
                .with("node", format!("ser{}", prefer + 1))
                .with("score", "100"),
        );
    }
    let mut nodes = Element::new("nodes");
    for id in 1..=3 {
        let name = format!("ser{id}");
        nodes.push(Element::new("node").with("id", id.to_string()).with("uname", name));
    }
    let options = cib::parse(
        "<crm_config><cluster_property_set id=\"cib-bootstrap-options\"><nvpair id=\"o\" \
         name=\"stonith-enabled\" value=\"false\"/></cluster_property_set></crm_config>",
    );
    Arc::new(
        Element::new("cib").with_child(
            Element::new("configuration")
                .with_child(options.unwrap())
                .with_child(nodes)
                .with_child(resources)
                .with_child(constraints),
        ),
    )
}

impl World {
    fn new(seed: u64, verbose: bool) -> Self {
        let mut world = Self {
            dice: Random(fastrand::Rng::with_seed(seed)),
            verbose,
            now: 1_000,
            lives: 0,
            term: 0,
            dc: 1,
            election_at: Some(1_100),
            nodes: BTreeMap::new(),
            letters: BTreeMap::new(),
            posted: 0,
            last_arrival: BTreeMap::new(),
            records: BTreeMap::new(),
            attributes: BTreeMap::new(),
            config: config(&[0, 1, 2, 0]),
            view: 0,
            starts: 0,
        };
        for id in 1..=3 {
            let (controller, life) = world.daemon(id);
            let executor = Executor::new(world.boot(), world.boot());
            world
                .nodes
                .insert(id, Node { controller, life, executor, up: true, view_due_at: Some(0) });
        }
        world
    }

    fn boot(&mut self) -> u128 {
        self.lives += 1;
        1_000_000 + u128::from(self.lives)
    }

    fn log(&self, text: &str) {
        if self.verbose {
            println!("{:>7} {text}", self.now);
        }
    }

    /// Creates the controller of a newly started node daemon, with the state that it would get from
    /// its disk and peers.
    fn daemon(&mut self, id: u32) -> (Controller, u64) {
        self.lives += 1;
        let mut controller = Controller::new(Identity {
            me: NodeId(id),
            uuid: format!("uuid{}", self.lives),
            version: String::new(),
            cluster_name: String::new(),
        });
        let nodelist = (1..=3).map(|n| (NodeId(n), format!("ser{n}").into())).collect();
        let mut events = vec![
            Event::Nodelist(nodelist),
            Event::Config(Arc::clone(&self.config)),
            Event::NodeRecords(self.records.clone()),
        ];
        for ((node, name), value) in self.attributes.clone() {
            events.push(Event::Attribute(Changed { node, set: None, name, value: Some(value) }));
        }
        for event in events {
            controller.handle(self.clock(), event, &mut Vec::new());
        }
        (controller, self.lives)
    }

    fn clock(&self) -> Now {
        Now {
            monotonic: Monotonic(self.now),
            wall: WallTime(i64::try_from(self.now).unwrap() + 1_700_000_000_000),
        }
    }

    fn post(&mut self, from: u32, to: u32, mail: Payload) {
        let Some(node) = self.nodes.get(&to) else { return };
        let life = match mail {
            Payload::Controller(_) => u128::from(node.life),
            Payload::Executor(_) => node.executor.boot.0,
        };
        let delay = if from == to { 0 } else { self.dice.roll(30) };
        let last = self.last_arrival.entry((from, to)).or_default();
        let at = (self.now + delay).max(*last);
        *last = at;
        self.posted += 1;
        self.letters.insert((at, self.posted), Envelope { from, to, life, mail });
    }

    fn tell(&mut self, id: u32, event: Event) {
        let clock = self.clock();
        let mut out = Vec::new();
        if let Some(node) = self.nodes.get_mut(&id).filter(|node| node.up) {
            node.controller.handle(clock, event, &mut out);
        }
        for effect in out {
            self.carry_out(id, effect);
        }
    }

    fn running_nodes(&self) -> Vec<u32> {
        self.nodes.iter().filter(|(_, node)| node.up).map(|(id, _)| *id).collect()
    }

    fn carry_out(&mut self, id: u32, effect: Effect) {
        match effect {
            Effect::Executor { node, command } => self.post(id, node.0, Payload::Executor(command)),
            Effect::Status(update) => {
                for other in self.running_nodes().into_iter().filter(|other| *other != id) {
                    self.post(id, other, Payload::Controller(Event::Status(update.clone())));
                }
            }
            Effect::Snapshot { node, update } => {
                self.post(id, node.0, Payload::Controller(Event::Status(update)));
            }
            Effect::WantSnapshot => {
                let event = Event::SnapshotWanted { node: NodeId(id) };
                self.post(id, self.dc, Payload::Controller(event));
            }
            Effect::Record(record) => {
                if self.dc == id {
                    self.records.insert(record.node, record);
                    for other in self.running_nodes() {
                        let event = Event::NodeRecords(self.records.clone());
                        self.post(id, other, Payload::Controller(event));
                    }
                }
            }
            Effect::Plan { plan, document, .. } => {
                let options = pengine::Options::for_controller();
                let graph =
                    Arc::new(pengine::schedule(&document, self.clock().wall, &options).graph);
                let event = Event::Planned { plan, graph, severity: Severity::Good };
                let life = u128::from(self.nodes[&id].life);
                let at = self.now + 1 + self.dice.roll(200);
                self.posted += 1;
                let letter = Envelope { from: id, to: id, life, mail: Payload::Controller(event) };
                self.letters.insert((at, self.posted), letter);
            }
            Effect::SetAttribute(set) => {
                let key = (set.node, set.name.clone());
                match set.value.clone() {
                    Some(value) => self.attributes.insert(key, value),
                    None => self.attributes.remove(&key),
                };
                for other in self.running_nodes() {
                    let (node, name, value) = (set.node, set.name.clone(), set.value.clone());
                    let changed = Changed { node, set: None, name, value };
                    self.post(id, other, Payload::Controller(Event::Attribute(changed)));
                }
            }
            Effect::Journal(entry) => self.log(&format!("ser{id}: {}", entry.what)),
            Effect::SaveInput { .. }
            | Effect::Announce(_)
            | Effect::RanTwice { .. }
            | Effect::CleanupEnded { .. }
            | Effect::RemoteWatchdog { .. }
            | Effect::Survey { .. }
            | Effect::Configure(_)
            | Effect::KeepFencings(_) => {}
            Effect::MayLeave { node } => self.leaves(node.0),
            Effect::Fence { .. } => panic!("nobody asked for {effect:?}"),
        }
    }

    /// Sends an executor's report to the DC. If there is no DC, the report is repeated later.
    fn report(&mut self, id: u32, report: ExecutorReport) {
        let event = Event::Executor { node: NodeId(id), report };
        self.post(id, self.dc, Payload::Controller(event));
    }

    fn report_again(&mut self, id: u32) {
        let reports: Vec<ExecutorReport> = self.nodes[&id]
            .executor
            .outbox
            .iter()
            .map(|(n, record)| ExecutorReport::Result { report: *n, record: record.clone() })
            .collect();
        for report in reports {
            self.report(id, report);
        }
    }

    fn deliver(&mut self) {
        while let Some(entry) = self.letters.first_entry().filter(|e| e.key().0 <= self.now) {
            let Envelope { to, life, mail, .. } = entry.remove();
            let now = self.now;
            let Some(node) = self.nodes.get_mut(&to).filter(|node| node.up) else { continue };
            match mail {
                Payload::Controller(event) => {
                    if life == u128::from(node.life) {
                        self.tell(to, event);
                    }
                }
                Payload::Executor(command) => {
                    if life == node.executor.boot.0 {
                        for report in node.executor.command(now, command) {
                            self.report(to, report);
                        }
                    }
                }
            }
        }
    }

    fn work(&mut self) {
        let now = self.now;
        for id in self.running_nodes() {
            let dice = &mut self.dice;
            let node = self.nodes.get_mut(&id).unwrap();
            let reports = node.executor.end_due(now, |_| dice.one_in(25));
            for report in reports {
                self.report(id, report);
            }
            for resource in RESOURCES {
                let takes = 5 + if self.dice.one_in(4) { self.dice.roll(3_000) } else { 20 };
                let node = self.nodes.get_mut(&id).unwrap();
                let Some(begun) = node.executor.begin(resource, || now + takes) else { continue };
                self.log(&format!("ser{id}: begins {} ({})", begun.key(), begun.transition_key));
                if begun.action == AgentAction::Start {
                    self.starts += 1;
                    self.check_alone(id, resource);
                }
            }
        }
    }

    /// Asserts that a starting resource is not already active on this node, and is neither active
    /// nor starting on another.
    fn check_alone(&self, id: u32, resource: &str) {
        let here = self.nodes[&id].executor.lanes.get(resource);
        assert!(here.is_none_or(|lane| !lane.active), "the start of {resource} is repeated");
        for (other, node) in self.nodes.iter().filter(|(other, node)| **other != id && node.up) {
            let Some(lane) = node.executor.lanes.get(resource) else { continue };
            let starting =
                lane.running.as_ref().is_some_and(|(_, o, _)| o.action == AgentAction::Start);
            assert!(
                !lane.active && !starting,
                "{resource} starts on ser{id} while it is active on ser{other}"
            );
        }
    }

    fn tick(&mut self) {
        for id in self.running_nodes() {
            let due = self.nodes[&id].controller.next_deadline();
            if due.is_some_and(|at| at.0 <= self.now) {
                self.tell(id, Event::Tick);
            }
            if self.nodes[&id].view_due_at.is_some_and(|at| at <= self.now) {
                self.nodes.get_mut(&id).unwrap().view_due_at = None;
                self.view += 1;
                let view = self.view();
                self.tell(id, Event::View(view));
            }
        }
        if self.election_at.is_some_and(|at| at <= self.now) {
            self.election_at = None;
            self.term += 1;
            if self.running_nodes().is_empty() {
                self.bring_back();
            }
            let up = self.running_nodes();
            let pick = usize::try_from(self.dice.roll(3)).unwrap() % up.len();
            self.dc = up[pick];
            self.log(&format!("ser{} leads in term {}", self.dc, self.term));
            let dc = self.dc;
            for id in up.iter().copied().filter(|id| *id != dc) {
                self.tell(id, Event::StepDown);
            }
            // Deliver the new membership view to the new DC before it takes over, because a real
            // leader is elected only after the membership change has been detected.
            self.nodes.get_mut(&self.dc).unwrap().view_due_at = None;
            let view = self.view();
            self.tell(self.dc, Event::View(view));
            let (generation, term) = (Generation(1), Term(self.term));
            self.tell(self.dc, Event::TakeOver { duty: Duty::Dc, generation, term });
            for id in up {
                self.report_again(id);
                // A leaving daemon repeats its request to each new DC.
                if self.attributes.contains_key(&(NodeId(id), "shutdown".to_owned())) {
                    self.tell(self.dc, Event::LeaveAsked { node: NodeId(id) });
                }
            }
        }
    }

    fn view(&self) -> View {
        let members = self.running_nodes().into_iter().map(|id| {
            let node = &self.nodes[&id];
            let member = Member {
                id: NodeId(id),
                name: format!("ser{id}").into(),
                boot: node.executor.boot,
                incarnation: Incarnation(node.life),
            };
            (NodeId(id), member)
        });
        View { number: self.view, members: members.collect(), quorate: true }
    }

    fn noticed_soon(&mut self) {
        let at = self.now + 100;
        for node in self.nodes.values_mut() {
            node.view_due_at = Some(at);
        }
    }

    fn fault(&mut self) {
        let id = u32::try_from(self.dice.roll(3)).unwrap() + 1;
        let up = self.running_nodes().len();
        match self.dice.roll(10) {
            0 if up == 3 => {
                self.log(&format!("ser{id} loses power"));
                let boot = self.boot();
                self.goes(id, Executor::new(boot, boot));
            }
            0 | 1 if up < 3 => self.bring_back(),
            2 => {
                self.log(&format!("ser{id}'s node daemon restarts"));
                if self.nodes[&id].up {
                    let (controller, life) = self.daemon(id);
                    let node = self.nodes.get_mut(&id).unwrap();
                    node.controller = controller;
                    node.life = life;
                    self.noticed_soon();
                    if id == self.dc {
                        self.election_at = Some(self.now + 150);
                    }
                }
            }
            3 | 4 => self.break_link(id),
            5 => {
                let resource = RESOURCES[usize::try_from(self.dice.roll(4)).unwrap()];
                let now = self.now;
                let report = self.nodes.get_mut(&id).unwrap().executor.kill(now, resource);
                if let Some(report) = report {
                    self.log(&format!("{resource} dies on ser{id}"));
                    self.report(id, report);
                }
            }
            6 => {
                let prefer: Vec<u64> = RESOURCES.iter().map(|_| self.dice.roll(3)).collect();
                self.log(&format!("preferences become {prefer:?}"));
                self.config = config(&prefer);
                for other in self.running_nodes() {
                    let event = Event::Config(Arc::clone(&self.config));
                    self.post(self.dc, other, Payload::Controller(event));
                }
            }
            7 => self.election_at = Some(self.now + 50),
            8 if up == 3 => {
                self.log(&format!("ser{id} asks to leave"));
                self.tell(self.dc, Event::LeaveAsked { node: NodeId(id) });
            }
            _ => {
                let reason = "somebody asks".to_owned();
                self.tell(self.dc, Event::Replan { reason });
            }
        }
    }

    fn goes(&mut self, id: u32, executor: Executor) {
        let node = self.nodes.get_mut(&id).unwrap();
        node.up = false;
        node.executor = executor;
        self.noticed_soon();
        if id == self.dc {
            self.election_at = Some(self.now + 150);
        }
    }

    /// Shuts a node down, and asserts that no resource is active or starting on it.
    fn leaves(&mut self, id: u32) {
        self.log(&format!("ser{id} leaves"));
        let node = &self.nodes[&id];
        if !node.up {
            return;
        }
        for (resource, lane) in &node.executor.lanes {
            let starting =
                lane.running.as_ref().is_some_and(|(_, o, _)| o.action == AgentAction::Start);
            assert!(!lane.active && !starting, "ser{id} leaves with {resource} active");
        }
        let boot = node.executor.boot.0;
        let executor = self.boot();
        self.goes(id, Executor::new(boot, executor));
    }

    /// Drops all messages in transit between a node and the DC, then notifies both of the
    /// reconnection.
    fn break_link(&mut self, id: u32) {
        if id == self.dc {
            return;
        }
        self.log(&format!("the link between ser{id} and the DC breaks"));
        let dc = self.dc;
        self.letters.retain(|_, letter| {
            (letter.from, letter.to) != (id, dc) && (letter.from, letter.to) != (dc, id)
        });
        // Resend the configuration, node states and attributes. A real cluster replicates them
        // again after a broken connection.
        for (a, b) in [(id, dc), (dc, id)] {
            for event in
                [Event::Config(Arc::clone(&self.config)), Event::NodeRecords(self.records.clone())]
            {
                self.post(a, b, Payload::Controller(event));
            }
            for ((node, name), value) in self.attributes.clone() {
                let changed = Changed { node, set: None, name, value: Some(value) };
                self.post(a, b, Payload::Controller(Event::Attribute(changed)));
            }
        }
        self.tell(dc, Event::Reconnected { node: NodeId(id) });
        if self.nodes[&id].up {
            self.report_again(id);
        }
    }

    /// Clears a node's attributes if it has rebooted, as the real attribute store does.
    fn clear_attributes_of_another_boot(&mut self, id: u32) {
        let node = NodeId(id);
        let known = self.records.get(&node).map(|record| record.boot);
        if known == Some(self.nodes[&id].executor.boot) {
            return;
        }
        let names: Vec<String> =
            self.attributes.keys().filter(|(n, _)| *n == node).map(|(_, a)| a.clone()).collect();
        for name in names {
            self.attributes.remove(&(node, name.clone()));
            for other in self.running_nodes() {
                let changed = Changed { node, set: None, name: name.clone(), value: None };
                self.tell(other, Event::Attribute(changed));
            }
        }
    }

    fn bring_back(&mut self) {
        for id in 1..=3 {
            if !self.nodes[&id].up {
                self.log(&format!("ser{id} is back"));
                self.clear_attributes_of_another_boot(id);
                let (controller, life) = self.daemon(id);
                let node = self.nodes.get_mut(&id).unwrap();
                node.controller = controller;
                node.life = life;
                node.up = true;
                self.noticed_soon();
            }
        }
    }

    fn run(&mut self, until: u64, faults: bool) {
        while self.now < until {
            self.now += STEP_MS;
            if faults && self.dice.one_in(150) {
                self.fault();
            }
            self.deliver();
            self.tick();
            self.deliver();
            self.work();
        }
    }

    fn check_afterwards(&self) {
        for resource in RESOURCES {
            let on: Vec<u32> = self
                .nodes
                .iter()
                .filter(|(_, node)| node.executor.lanes.get(resource).is_some_and(|l| l.active))
                .map(|(id, _)| *id)
                .collect();
            assert_eq!(on.len(), 1, "{resource} is active on {on:?}");
        }
        let dc = &self.nodes[&self.dc].controller;
        assert_eq!(dc.duty(), Duty::Dc);
        assert!(dc.is_idle(), "the DC does not come to rest: {:?}", dc.waiting(self.clock()));
        for (id, node) in &self.nodes {
            let same = node.controller.status() == dc.status();
            assert!(same, "ser{id} has another status section than the DC");
        }
    }
}

fn run_seed(seed: u64, verbose: bool) {
    let mut world = World::new(seed, verbose);
    world.run(60_000, true);
    world.log("the faults end");
    // A node that was asked to leave may do so only after the first round.
    for until in [65_000, 70_000, 75_000] {
        world.run(until, false);
        world.bring_back();
    }
    // Failed starts ban nodes permanently, so simulate an administrator's cleanup.
    let refresh = Cleanup { only_failed: true, ..Cleanup::default() };
    world.tell(world.dc, Event::Cleanup(refresh));
    world.run(85_000, false);
    // Clean up again, because more starts may have failed since the first cleanup.
    let refresh = Cleanup { only_failed: true, ..Cleanup::default() };
    world.tell(world.dc, Event::Cleanup(refresh));
    world.run(110_000, false);
    world.check_afterwards();
    let starts = world.starts;
    world.run(130_000, false);
    assert_eq!(world.starts, starts, "something moves although nothing happens");
}

#[test]
fn nothing_runs_twice_and_everything_runs_in_the_end_with_the_real_scheduler() {
    let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse().ok());
    if let Some(seed) = number("WORLD_SEED") {
        run_seed(seed, true);
        return;
    }
    for seed in 1..=number("WORLD_SEEDS").unwrap_or(40) {
        let result = std::panic::catch_unwind(|| run_seed(seed, false));
        if result.is_err() {
            panic!(
                "seed {seed}: WORLD_SEED={seed} cargo test -p crmd --test worlds -- \
                 --nocapture"
            );
        }
    }
}
