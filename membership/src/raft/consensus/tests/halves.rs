//! Tests half of the voters continuing without the other half.
//!
//! Both halves have quorum here, so only fencing and the rules of the log keep them apart.

use model::{NodeId, Safeguard};

use super::faults::{Alone, Faults};
use super::world::World;
use crate::raft::event::{Dispensable, Event, Licence, VoterChange};

/// A node's request to fence the missing half.
struct Request {
    by: usize,
    life: u64,
    /// The targets, each with the time at which the device will power it off.
    targets: Vec<(NodeId, Option<u64>)>,
    result_at: u64,
}

struct Halves {
    world: World,
    requests: Vec<Request>,
}

impl Halves {
    fn new(seed: u64, nodes: u32) -> Self {
        let mut world = World::new(seed, nodes, true);
        world.until_whole(3_000).expect("a new cluster forms");
        world.halves_have_quorum = true;
        world.faults.alone = Alone::Fenced;
        Self { world, requests: Vec::new() }
    }

    /// Makes a node fence the missing half, if there is one.
    fn request_fencing(&mut self, by: usize) {
        let world = &mut self.world;
        let life = world.nodes[by].incarnation;
        let is_waiting = self.requests.iter().any(|r| (r.by, r.life) == (by, life));
        let missing = world.nodes[by].core.as_ref().and_then(|core| core.missing_half());
        let Some(missing) = missing.filter(|_| !is_waiting) else { return };
        let mut targets = Vec::new();
        for node in missing {
            world.handle_event(by, Event::Condemned { node, condemned: true });
            targets.push((node, Some(world.now + world.chance.below(100))));
        }
        let result_at = world.now + 100 + world.chance.below(100);
        self.requests.push(Request { by, life, targets, result_at });
    }

    fn step(&mut self) {
        let world = &mut self.world;
        world.step();
        let now = world.now;
        for (node, at) in self.requests.iter_mut().flat_map(|request| &mut request.targets) {
            if at.take_if(|at| *at <= now).is_some() {
                world.crash(node.0 as usize - 1);
            }
        }
        for request in self.requests.extract_if(.., |request| request.result_at <= now) {
            if world.nodes[request.by].incarnation == request.life {
                let id = world.request();
                world.handle_event(request.by, Event::GoAlone { id, licence: Licence::Fenced });
                for (node, _) in request.targets {
                    world.handle_event(request.by, Event::Condemned { node, condemned: false });
                }
            }
        }
    }

    fn run(&mut self, ms: u64) {
        (0..ms / 5).for_each(|_| self.step());
    }

    fn fence_from(&mut self, by: usize) {
        self.run(20);
        self.request_fencing(by);
        self.run(600);
    }

    fn split(&mut self, half: &[usize]) {
        let (ours, theirs): (Vec<u32>, Vec<u32>) = self
            .world
            .nodes
            .iter()
            .map(|n| n.id.0)
            .partition(|id| half.contains(&(*id as usize - 1)));
        for (one, other) in
            ours.iter().flat_map(|one| theirs.iter().map(move |other| (*one, *other)))
        {
            self.world.cut.extend([(one, other), (other, one)]);
        }
        self.world.update_views();
    }

    fn write_acknowledged(&mut self) {
        let write = self.world.write(self.world.leader().expect("a leader acts"));
        self.run(100);
        assert!(self.world.acknowledged.contains(&write));
    }

    fn voters(&self, index: usize) -> Vec<u32> {
        self.world.core(index).voters().iter().map(|node| node.0).collect()
    }

    /// Ends all faults, and checks that all nodes get all acknowledged writes.
    fn recover(&mut self) -> Result<(), String> {
        self.world.faults = Faults { alone: Alone::Fenced, ..Faults::NONE };
        self.run(300);
        self.world.heal();
        (0..self.world.nodes.len()).for_each(|index| self.world.boot(index));
        self.world.until_whole(30_000)?;
        let stopped = self.world.nodes.iter().find_map(|node| node.stopped.clone());
        let missing = self.world.missing_at(0);
        let lost =
            (!missing.is_empty()).then(|| format!("acknowledged writes are lost: {missing:?}"));
        stopped.or(lost).or(self.world.violation.take()).map_or(Ok(()), Err)
    }
}

#[test]
fn either_half_becomes_the_only_voters_and_keeps_its_logs() {
    for (nodes, half) in [(4, &[0, 1][..]), (4, &[2, 3]), (6, &[1, 3, 5])] {
        let mut halves = Halves::new(1, nodes);
        halves.write_acknowledged();
        halves.split(half);
        halves.fence_from(half[0]);
        halves.write_acknowledged();
        for index in half {
            assert!(
                halves.voters(*index).iter().map(|id| *id as usize - 1).eq(half.iter().copied())
            );
            assert_eq!(halves.world.nodes[*index].resets, 0);
        }
        halves.recover().unwrap();
    }
}

#[test]
fn the_holder_of_the_licence_gets_the_writes_that_only_another_survivor_has() {
    let mut halves = Halves::new(1, 4);
    let next = halves.world.core(0).last_index() + 1;
    halves.world.withheld = Some((NodeId(3), next));
    halves.write_acknowledged();
    halves.split(&[2, 3]);
    halves.run(20);
    halves.world.withheld = None;
    assert!(!halves.world.missing_at(2).is_empty());
    halves.fence_from(2);
    assert_eq!((halves.voters(2), halves.world.missing_at(2)), (vec![3, 4], Vec::new()));
}

/// One half continues. Then the other half boots, fences it, and asks to continue, too.
fn the_fenced_half_strikes_back() -> Halves {
    let mut halves = Halves::new(1, 4);
    halves.split(&[0, 1]);
    halves.fence_from(0);
    halves.write_acknowledged();
    [2, 3].into_iter().for_each(|index| halves.world.boot(index));
    halves.run(200);
    halves.fence_from(2);
    halves
}

#[test]
fn a_half_that_boots_alone_does_not_continue() {
    let mut halves = the_fenced_half_strikes_back();
    assert_eq!(halves.voters(2), [1, 2, 3, 4]);
    halves.recover().unwrap();
}

#[test]
#[should_panic(expected = "two leaders")]
fn both_halves_continue_if_they_need_not_have_seen_each_other() {
    Safeguard::disable_only(Some(Safeguard::HalfHasMetOthers));
    the_fenced_half_strikes_back();
}

#[test]
fn a_power_loss_of_a_survivor_at_any_step_loses_nothing() {
    for (after_ms, victim) in (100..320).step_by(5).flat_map(|ms| [(ms, 2), (ms, 3)]) {
        let mut halves = Halves::new(after_ms, 4);
        halves.world.faults.fsync_ms = 10;
        halves.write_acknowledged();
        halves.split(&[2, 3]);
        halves.run(20);
        halves.request_fencing(2);
        halves.run(after_ms);
        halves.world.crash(victim);
        halves.run(200);
        halves.world.heal();
        [0, 1].into_iter().for_each(|index| halves.world.boot(index));
        halves.run(1_000);
        if halves.world.leader().is_some() {
            halves.write_acknowledged();
        }
        halves.recover().unwrap_or_else(|why| panic!("node {victim} after {after_ms} ms: {why}"));
    }
}

#[test]
fn dispensable_voters_are_removed_down_to_the_number_to_keep() {
    for (keep, expected) in [(1, &[1, 2][..]), (3, &[1, 2, 4])] {
        let mut halves = Halves::new(1, 4);
        let nodes = [2, 3, 4].map(NodeId).into();
        halves.world.handle_event(0, Event::Dispensable(Dispensable { nodes, keep }));
        for index in [2, 3] {
            halves.world.crash(index);
            halves.run(200);
        }
        assert_eq!(halves.voters(0), expected);
    }
}

fn disturb(halves: &mut Halves) {
    let count = halves.world.nodes.len();
    let index = halves.world.chance.index_below(count);
    let world = &mut halves.world;
    match world.chance.below(600) {
        0..100 => {
            world.write(index);
        }
        100..130 => halves.request_fencing(index),
        130..150 => world.boot(index),
        150..154 => world.heal(),
        154 => world.crash(index),
        155..158 => {
            let step = 1 + world.chance.index_below(count - 1);
            let half: Vec<usize> = (0..count / 2).map(|n| (index + n * step) % count).collect();
            halves.split(&half);
        }
        158 => {
            let (node, id) = (world.nodes[index].id, world.request());
            if let Some(leader) = world.leader() {
                let changes = vec![VoterChange::Remove(node)];
                world.handle_event(leader, Event::Change { id, changes });
            }
        }
        _ => {}
    }
}

#[test]
fn chance_halves_that_fence_each_other_lose_no_acknowledged_write() {
    let number = |key: &str| std::env::var(key).ok().and_then(|text| text.parse::<u64>().ok());
    let only = number("RAFT_SEED");
    let mut continued = 0;
    for seed in only.map_or(1..=number("RAFT_SEEDS").unwrap_or(30), |seed| seed..=seed) {
        let mut halves = Halves::new(seed, if seed % 5 == 0 { 6 } else { 4 });
        halves.world.trace = only.map(|_| Vec::new());
        halves.world.faults = Faults { alone: Alone::Fenced, detection_ms: 60, ..Faults::WILD };
        for _ in 0..2_500 {
            halves.step();
            disturb(&mut halves);
        }
        let outcome = halves.recover();
        halves.world.trace.iter().for_each(|trace| println!("{}", trace.join("\n")));
        outcome.unwrap_or_else(|why| {
            panic!("RAFT_SEED={seed} cargo test -p membership halves: {why}")
        });
        let lineage = halves.world.core(0).lineage().iter().skip(1);
        continued += lineage.filter(|ancestor| !ancestor.witnesses.is_empty()).count();
    }
    println!("halves continued {continued} times");
    assert!(only.is_some() || continued > 0);
}
