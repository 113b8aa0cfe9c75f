//! One scenario for each safety rule of the DC in a two-node cluster.
//!
//! Each scenario must pass with its rule and fail without it. The rules of the log are tested in
//! `pair`.

use super::faults::{Alone, Faults};
use super::records::{MessageKind, Model, State};
use super::rules::Rule;
use crate::raft::event::Event;

/// Returns a fault-free two-node cluster in which the resource is running and either node may host
/// it.
fn calm(seed: u64, removed: Option<Rule>) -> Model {
    let mut model = Model::new(seed, removed);
    model.world.faults = Faults { alone: Alone::Fenced, device_fails: 0, ..Faults::NONE };
    model.until(|model| model.executor.iter().any(|executor| executor.runs)).expect("it starts");
    model
}

impl Model {
    /// Runs the simulation until a condition holds, for at most 25 seconds. Returns `false` on
    /// timeout.
    fn until(&mut self, is_so: impl Fn(&Self) -> bool) -> Result<bool, String> {
        for _ in 0..5_000 {
            if is_so(self) {
                return Ok(true);
            }
            self.step()?;
        }
        Ok(false)
    }

    /// Makes a node leave cleanly.
    fn leave(&mut self, leaver: usize) -> Result<(), String> {
        self.leaving = Some(leaver);
        for _ in 0..20_000 {
            if !self.world.is_up(leaver) {
                return Ok(());
            }
            self.let_leaver_go(100);
            self.step()?;
        }
        Err(format!("node {leaver} does not leave"))
    }
}

/// Isolates a non-voting node while the resource runs on it.
fn the_home_is_cut_off(model: &mut Model) -> Result<(), String> {
    let (dc, home) = (0, 1);
    let only = model.world.nodes[dc].id;
    model.world.handle_event(dc, Event::DesiredNodes([only].into()));
    model.world.heal();
    model.world.boot(home);
    assert!(model.until(|model| model.executor[home].runs)?);
    model.world.cut_off(dc);
    assert!(model.until(|model| model.executor[dc].runs)?);
    Ok(())
}

fn a_node_that_had_left_is_cut_off(model: &mut Model) -> Result<(), String> {
    model.leave(1)?;
    the_home_is_cut_off(model)
}

fn a_node_that_was_fenced_before_is_cut_off(model: &mut Model) -> Result<(), String> {
    model.power_off(1);
    assert!(model.until(|model| model.struck[1] > 0 && model.world.core(0).is_sole_voter())?);
    the_home_is_cut_off(model)
}

fn an_old_command_arrives_again(model: &mut Model) -> Result<(), String> {
    let is_start = |model: &Model| {
        let starts = |message: &&super::records::Message| {
            message.to == 1 && matches!(message.word, MessageKind::Start)
        };
        model.net.iter().find(starts).copied()
    };
    assert!(model.until(|model| is_start(model).is_some())?);
    let old = is_start(model).expect("it is there");
    assert!(model.until(|model| model.executor[1].runs)?);
    assert!(model.until(|model| model.executor[0].runs)?);
    model.net.push(old);
    model.step()
}

/// Makes the DC forget what it knows about the nodes, and drops all messages from the node that
/// runs the resource.
fn the_home_is_not_heard(model: &mut Model) -> Result<(), String> {
    assert!(model.until(|model| model.executor[1].runs)?);
    model.reigns[0] = None;
    for _ in 0..1_000 {
        model.net.retain(|message| message.from != 1);
        model.step()?;
    }
    Ok(())
}

/// Cancels a node's clean leave just before the log entry that records its resources as stopped is
/// committed.
fn a_leaver_changes_its_mind(model: &mut Model) -> Result<(), String> {
    let (dc, leaver) = (0, 1);
    model.leaving = Some(leaver);
    model.until(|model| !model.executor.iter().any(|executor| executor.runs))?;
    model.world.withheld = Some((model.world.nodes[leaver].id, 0));
    model.until(|model| model.has_unapplied_record(dc))?;
    model.leaving = None;
    model.until(|model| model.executor[leaver].runs)?;
    model.world.withheld = None;
    let is_clean = |model: &Model| {
        model.records(dc).get(&leaver).is_some_and(|(_, state)| *state == State::Clean)
    };
    model.until(is_clean)?;
    // Make the node leave after all. It never receives the command to stop the resource.
    model.leaving = Some(leaver);
    // Run until the leaving node is down. With the safety rule enabled, the log may again record
    // that it can run resources, in which case it stays.
    for _ in 0..5_000 {
        if !model.world.is_up(leaver) {
            break;
        }
        model.net.clear();
        model.let_leaver_go(1_000);
        model.step()?;
    }
    model.until(|model| model.executor[dc].runs).map(|_| ())
}

fn the_only_voter_starts_again_alone(model: &mut Model) -> Result<(), String> {
    model.leave(1)?;
    model.power_off(0);
    model.world.boot(0);
    model.until(|model| model.struck[1] > 0 || model.executor[0].runs)?;
    if model.struck[1] > 0 {
        return Err("a node that left in order is fenced".to_owned());
    }
    Ok(())
}

/// A safety rule, a scenario that exercises it, and the violation expected if the rule is disabled.
type Scenario = (Rule, fn(&mut Model) -> Result<(), String>, &'static str);

#[test]
fn removing_any_dc_rule_causes_a_violation() {
    const TWICE: &str = "runs on both nodes";
    let stories: [Scenario; 7] = [
        (Rule::NoneUnapplied, a_leaver_changes_its_mind, TWICE),
        (Rule::FenceIfActive, the_only_voter_starts_again_alone, "left in order"),
        (Rule::AbsentAreOff, a_node_that_had_left_is_cut_off, TWICE),
        (Rule::ActiveFirst, a_node_that_had_left_is_cut_off, TWICE),
        (Rule::OneBoot, a_node_that_was_fenced_before_is_cut_off, TWICE),
        (Rule::Authority, an_old_command_arrives_again, TWICE),
        (Rule::AskFirst, the_home_is_not_heard, TWICE),
    ];
    for (rule, story, expected) in stories {
        // Some scenarios depend on a race, so only some seeds trigger the violation.
        let found = (7..40).find_map(|seed| {
            assert_eq!(story(&mut calm(seed, None)), Ok(()), "{rule:?} holds with seed {seed}");
            story(&mut calm(seed, Some(rule))).err().filter(|why| why.contains(expected))
        });
        let why = found.unwrap_or_else(|| panic!("{rule:?} is not missed"));
        println!("{rule:?} is removed: {why}");
    }
}
