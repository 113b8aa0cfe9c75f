//! A model of a two-node cluster that checks that a resource never runs twice.
//!
//! It combines the real replicated log with a minimal DC, executors that outlive their node
//! daemons, unreliable fencing and clean leaves. The DC writes *node records* to the log, which say
//! whether resources may be running on a node. `record_stories` disables the model's safety rules
//! one at a time.
//!
//! `RAFT_SEEDS=1000 cargo test -p membership records` runs more seeds.
//! `RAFT_SEED=17 RAFT_TRACE=1 … -- --nocapture` replays one seed and prints its trace.

use std::collections::BTreeMap;

use super::faults::{Alone, Faults};
use super::rules::Rule;
use super::world::World;
use crate::raft::event::Event;

const SEEDS: u64 = 60;
const STEPS: u32 = 2_500;

/// The bit that marks a log entry as a record of a node's `State` during one boot, as opposed to an
/// ordinary test write.
const RECORD: u64 = 1 << 63;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Active,
    Clean,
    Fenced,
}

/// The executor of one machine.
#[derive(Clone, Copy, Debug)]
pub(super) struct Executor {
    boot: u64,
    pub(super) runs: bool,
    highest: (u64, u64, u64),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum MessageKind {
    Join,
    Start,
    Stop,
    Answer { boot: u64, runs: bool },
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Message {
    pub(super) from: usize,
    pub(super) to: usize,
    /// The run of the DC's node daemon that sent this command, or that this response is for.
    life: u64,
    authority: (u64, u64, u64),
    pub(super) word: MessageKind,
    pub(super) at: u64,
}

/// The state of one DC in one term.
#[derive(Clone, Debug)]
pub(super) struct DcTerm {
    /// Identifies this period as DC: the daemon's run, the log's generation (a counter of forced
    /// voter changes) and the Raft term.
    name: (u64, u64, u64),
    sequence: u64,
    heard: BTreeMap<usize, (u64, bool)>,
    asked: BTreeMap<usize, u64>,
    proposed_at: u64,
}

pub(super) struct Model {
    pub(super) world: World,
    pub(super) executor: Vec<Executor>,
    pub(super) reigns: Vec<Option<DcTerm>>,
    /// For each machine, the number of the boot that was last fenced.
    pub(super) struck: Vec<u64>,
    /// The confirmed fencings known to each node. Each maps the target to the daemon run that
    /// received the confirmation and the boot that was fenced.
    proven: Vec<BTreeMap<usize, (u64, u64)>>,
    pub(super) net: Vec<Message>,
    pub(super) leaving: Option<usize>,
    starts: u32,
}

fn entry(node: usize, boot: u64, state: State) -> u64 {
    RECORD | (node as u64) << 40 | boot << 8 | state as u64
}

impl Model {
    pub(super) fn new(seed: u64, removed: Option<Rule>) -> Self {
        let mut world = World::new(seed, 2, true);
        world.faults = Faults { alone: Alone::Fenced, again: 20, device_ms: 600, ..Faults::WILD };
        world.removed = removed;
        Self {
            world,
            executor: vec![Executor { boot: 1, runs: false, highest: (0, 0, 0) }; 2],
            reigns: vec![None, None],
            struck: vec![0; 2],
            proven: vec![BTreeMap::new(), BTreeMap::new()],
            net: Vec::new(),
            leaving: None,
            starts: 0,
        }
    }

    fn keeps(&self, rule: Rule) -> bool {
        self.world.is_rule_enabled(rule)
    }

    /// Returns each node's latest boot and `State`, as recorded in the log of node `index`.
    pub(super) fn records(&self, index: usize) -> BTreeMap<usize, (u64, State)> {
        let state = self.world.nodes[index].state.iter().filter(|entry| **entry & RECORD != 0);
        state
            .map(|entry| {
                let state = match entry & 0xff {
                    0 => State::Active,
                    1 => State::Clean,
                    _ => State::Fenced,
                };
                (usize::from(entry >> 40 & 1 == 1), ((entry >> 8) & 0xffff_ffff, state))
            })
            .collect()
    }

    pub(super) fn power_off(&mut self, index: usize) {
        self.world.crash(index);
        let boot = self.executor[index].boot + 1;
        self.executor[index] = Executor { boot, runs: false, highest: (0, 0, 0) };
    }

    pub(super) fn step(&mut self) -> Result<(), String> {
        self.world.step();
        if let Some(stopped) = self.world.nodes.iter().find_map(|node| node.stopped.clone()) {
            return Err(stopped);
        }
        for index in std::mem::take(&mut self.world.struck) {
            self.struck[index] = self.executor[index].boot;
            self.power_off(index);
        }
        for by in std::mem::take(&mut self.world.confirmed) {
            let (other, life) = (1 - by, self.world.nodes[by].incarnation);
            self.proven[by].insert(other, (life, self.struck[other]));
        }
        self.deliver()?;
        for index in 0..2 {
            self.decide(index);
        }
        self.world.violation.clone().map_or(Ok(()), Err)
    }

    fn say(&mut self, message: Message) {
        if !self.world.chance.permille(40) {
            let at = self.world.now + 5 + self.world.chance.below(150);
            self.net.push(Message { at, ..message });
        }
    }

    fn deliver(&mut self) -> Result<(), String> {
        let now = self.world.now;
        let (due, later) = std::mem::take(&mut self.net).into_iter().partition(|m| m.at <= now);
        self.net = later;
        let due: Vec<Message> = due;
        for message in due {
            let arrives = message.from == message.to
                || self
                    .world
                    .hears(self.world.nodes[message.from].id, self.world.nodes[message.to].id);
            // Messages for an executor pass through its node daemon, which must be up.
            if arrives && self.world.is_up(message.to) {
                self.take(message)?;
            }
        }
        Ok(())
    }

    fn take(&mut self, message: Message) -> Result<(), String> {
        let Message { from, to, life, authority, word, .. } = message;
        if let MessageKind::Answer { boot, runs } = word {
            if let Some(reign) = &mut self.reigns[to]
                && reign.name == (life, authority.0, authority.1)
                && reign.asked.get(&from) == Some(&authority.2)
            {
                reign.heard.insert(from, (boot, runs));
            }
            return Ok(());
        }
        if self.keeps(Rule::Authority) && authority < self.executor[to].highest {
            return Ok(());
        }
        let executor = &mut self.executor[to];
        executor.highest = executor.highest.max(authority);
        match word {
            MessageKind::Start => {
                executor.runs = true;
                self.starts += 1;
            }
            MessageKind::Stop => executor.runs = false,
            MessageKind::Join | MessageKind::Answer { .. } => {
                let word = MessageKind::Answer { boot: executor.boot, runs: executor.runs };
                self.say(Message { from: to, to: from, life, authority, word, at: 0 });
            }
        }
        if self.executor.iter().all(|executor| executor.runs) {
            return Err("the resource runs on both nodes".to_owned());
        }
        Ok(())
    }

    fn command(&mut self, from: usize, to: usize, word: MessageKind) {
        let Some(reign) = &mut self.reigns[from] else { return };
        reign.sequence += 1;
        let (life, generation, term) = reign.name;
        let authority = (generation, term, reign.sequence);
        // Forget what the DC knows about the target node, because any command may change that
        // node's state.
        reign.heard.remove(&to);
        reign.asked.remove(&to);
        if matches!(word, MessageKind::Join) {
            reign.asked.insert(to, reign.sequence);
        }
        self.say(Message { from, to, life, authority, word, at: 0 });
    }

    /// Runs one step of the minimal DC logic on node `me`.
    fn decide(&mut self, me: usize) {
        if !self.world.may_decide(me) {
            self.reigns[me] = None;
            return;
        }
        let node = &self.world.nodes[me];
        let name = (node.incarnation, node.leadership.generation.0, node.leadership.term.0);
        if self.reigns[me].as_ref().is_none_or(|reign| reign.name != name) {
            let (heard, asked) = (BTreeMap::new(), BTreeMap::new());
            self.reigns[me] = Some(DcTerm { name, sequence: 0, heard, asked, proposed_at: 0 });
            self.world.check_decider(me);
        }
        let node = &self.world.nodes[me];
        let here: Vec<usize> = node.view.members.keys().map(|id| id.0 as usize - 1).collect();
        let records = self.records(me);
        let now = self.world.now;
        let Some(reign) = &mut self.reigns[me] else { return };
        reign.heard.retain(|node, _| here.contains(node));
        let heard = reign.heard.clone();
        for to in here.iter().copied().filter(|node| !heard.contains_key(node)) {
            let asked = self.reigns[me].as_ref().is_some_and(|r| r.asked.contains_key(&to));
            if !asked || self.world.chance.permille(30) {
                self.command(me, to, MessageKind::Join);
            }
        }
        if let Some((node, boot, state)) = self.missing_record(me, &here, &heard, &records, name.0)
        {
            let Some(reign) = &mut self.reigns[me] else { return };
            if now >= reign.proposed_at + 100 {
                reign.proposed_at = now;
                self.world.propose(me, entry(node, boot, state));
            }
            return;
        }
        let other = 1 - me;
        let may_run = records.get(&other).is_some_and(|(_, state)| *state == State::Active);
        if self.world.core(me).is_sole_voter()
            && !here.contains(&other)
            && !self.world.awaits_fencing(me)
            && (may_run || !self.keeps(Rule::FenceIfActive))
        {
            self.world.request_fencing(me);
        }
        if !self.keeps(Rule::NoneUnapplied) || !self.has_unapplied_record(me) {
            self.place(me, &here, &heard, &records);
        }
    }

    /// Returns `true` if the log of node `me` holds a change of some node's `State` that has not
    /// been applied yet.
    pub(super) fn has_unapplied_record(&self, me: usize) -> bool {
        let core = self.world.core(me);
        let Some(raw) = core.phase.raw() else { return false };
        raw.store().after(core.applied_index()).any(|entry| {
            let number = <[u8; 8]>::try_from(entry.data.as_slice()).map(u64::from_be_bytes);
            number.is_ok_and(|number| number & RECORD != 0)
        })
    }

    /// Returns the next change of a node's `State` that the DC must write to the log, as
    /// `(node, boot, state)`.
    fn missing_record(
        &self,
        me: usize,
        here: &[usize],
        heard: &BTreeMap<usize, (u64, bool)>,
        records: &BTreeMap<usize, (u64, State)>,
        life: u64,
    ) -> Option<(usize, u64, State)> {
        for (node, (boot, runs)) in heard {
            if !runs && !self.keeps(Rule::ActiveFirst) {
                continue;
            }
            let record = records.get(node);
            let leaves = self.leaving == Some(*node);
            if record.is_none_or(|(of, state)| of != boot || (*state == State::Clean && !leaves)) {
                return Some((*node, *boot, State::Active));
            }
        }
        for (node, (boot, state)) in records {
            let known = self.proven[me].get(node).filter(|(of, _)| *of == life);
            let known = known.is_some_and(|(_, struck)| {
                // A fencing proves that the fenced boot of the node has ended, and so have all its
                // earlier boots.
                struck >= boot || !self.keeps(Rule::OneBoot)
            });
            if *state == State::Active && !here.contains(node) && known {
                return Some((*node, *boot, State::Fenced));
            }
        }
        None
    }

    /// Starts the resource if it is stopped, and occasionally moves it.
    fn place(
        &mut self,
        me: usize,
        here: &[usize],
        heard: &BTreeMap<usize, (u64, bool)>,
        records: &BTreeMap<usize, (u64, State)>,
    ) {
        if let Some(home) = heard.iter().find(|(_, (_, runs))| *runs).map(|(node, _)| *node) {
            if self.leaving == Some(home) || self.world.chance.permille(8) {
                self.command(me, home, MessageKind::Stop);
            }
            return;
        }
        let off = |node: usize| {
            here.contains(&node)
                || records.get(&node).is_none_or(|(_, state)| *state != State::Active)
        };
        let all_off = (0..2).all(off) || !self.keeps(Rule::AbsentAreOff);
        let all_heard =
            here.iter().all(|node| heard.contains_key(node)) || !self.keeps(Rule::AskFirst);
        if let Some(leaver) = self.leaving.filter(|node| all_heard && heard.contains_key(node)) {
            let (boot, _) = heard[&leaver];
            if records.get(&leaver) == Some(&(boot, State::Active)) && leaver != me {
                self.world.propose(me, entry(leaver, boot, State::Clean));
                return;
            }
        }
        let homes: Vec<usize> = here
            .iter()
            .copied()
            .filter(|node| self.leaving != Some(*node))
            .filter(|node| {
                let boot = heard.get(node).map(|(boot, _)| *boot);
                let active = boot.is_some_and(|b| records.get(node) == Some(&(b, State::Active)));
                active || !self.keeps(Rule::ActiveFirst)
            })
            .collect();
        if all_off && all_heard && !homes.is_empty() && self.world.chance.permille(300) {
            let home = homes[self.world.chance.index_below(homes.len())];
            self.command(me, home, MessageKind::Start);
        }
    }

    fn disturb(&mut self) {
        let index = self.world.chance.index_below(2);
        match self.world.chance.below(500) {
            0..40 => {
                self.world.write(index);
            }
            // Either the whole host loses power, or only the node daemon crashes.
            40 => self.power_off(index),
            41 | 42 => self.world.crash(index),
            43..53 if !self.world.is_up(index) => self.world.boot(index),
            53 => self.world.cut_off(index),
            54..57 => self.world.heal(),
            57 | 58 if self.leaving.is_none() => self.leaving = Some(index),
            59 => self.leaving = None,
            _ => {}
        }
        self.let_leaver_go(100);
    }

    /// Lets the leaving node go, with a probability of `permille` in 1000, if it is recorded as
    /// clean. The node is removed from the voters and its node daemon is stopped.
    pub(super) fn let_leaver_go(&mut self, permille: u64) {
        let (Some(leaver), Some(dc)) = (self.leaving, self.world.leader()) else { return };
        let records = self.records(dc);
        let clean = records.get(&leaver) == Some(&(self.executor[leaver].boot, State::Clean));
        if leaver == dc || !clean || !self.world.chance.permille(permille) {
            return;
        }
        let (node, id) = (self.world.nodes[leaver].id, self.world.request());
        self.world.handle_event(dc, Event::Leave { id, node });
        if self.world.nodes[dc].done.contains(&id) || self.world.core(dc).is_sole_voter() {
            self.world.crash(leaver);
            self.leaving = None;
        }
    }

    fn run(&mut self) -> Result<(), String> {
        for _ in 0..STEPS {
            self.step()?;
            self.disturb();
        }
        self.leaving = None;
        self.world.faults = Faults { alone: Alone::Fenced, ..Faults::NONE };
        self.world.heal();
        self.world.cancel_fencings();
        for _ in 0..8_000 {
            self.step()?;
            for index in 0..2 {
                self.world.boot(index);
            }
            let home = self.executor.iter().filter(|executor| executor.runs).count();
            if self.world.is_whole() && home == 1 {
                let missing = self.world.missing_at(0);
                return if missing.is_empty() { Ok(()) } else { Err(format!("lost: {missing:?}")) };
            }
        }
        let cores: Vec<String> = self
            .world
            .nodes
            .iter()
            .map(|node| format!("{:?} {:?}", node.core, node.leadership))
            .collect();
        Err(format!("not whole in the end: {:?}\n{}", self.executor, cores.join("\n")))
    }
}

fn seeds() -> Vec<u64> {
    let number = |key: &str| std::env::var(key).ok().and_then(|text| text.parse::<u64>().ok());
    match number("RAFT_SEED") {
        Some(seed) => vec![seed],
        None => (1..=number("RAFT_SEEDS").unwrap_or(SEEDS)).collect(),
    }
}

#[test]
fn records_of_a_pair_keep_a_resource_from_running_twice() {
    let mut starts = 0;
    for seed in seeds() {
        let mut model = Model::new(seed, None);
        model.world.trace = std::env::var_os("RAFT_TRACE").map(|_| Vec::new());
        if let Err(why) = model.run() {
            println!("{}", model.world.trace.unwrap_or_default().join("\n"));
            panic!("seed {seed}: {why}");
        }
        starts += model.starts;
    }
    assert!(starts > 5, "the model does something: {starts}");
}
