//! Tests that a pair serves again after every outage of both nodes, and prints the table of results.
//!
//! The operator types only what `pcs status` advises. By default each pair gets a few outages.
//! `SYSTOLE_OUTAGES=all` selects all of them.

use std::time::{Duration, Instant};

use lab::Qnetd;

use crate::needs::QNETD;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause, show};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_plain_pair_serves_again_after_each_outage", || {
        World::with_token(2, TOKEN, |world| {
            form(world)?;
            table(world, "plain")
        })
    }),
    scenario("a_pair_with_a_quorum_device_serves_again_after_each_outage", || {
        World::with_token(2, TOKEN, |world| {
            form(world)?;
            let device = Qnetd::boot(&mut world.cluster)?;
            device.add_to(&world.cluster, "algorithm=ffsplit")?;
            table(world, "quorum device")
        })
    })
    .needs(&[QNETD]),
];

/// The token timeout. A node that a busy machine delays for longer would be a further fault.
const TOKEN: Duration = Duration::from_secs(3);

/// The time for which the status must give the same advice before the operator follows it.
const READING_TIME: Duration = Duration::from_secs(3);

/// The resources. Each prefers the node with its index.
const RESOURCES: [&str; 2] = ["left", "right"];

/// The way in which a node goes down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Stop,
    PowerLoss,
}

/// The nodes that boot again, by the order in which they went down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Return {
    First,
    Second,
    Both,
}

#[derive(Clone, Copy, Debug)]
struct Outage {
    /// The node that goes down first.
    first: usize,
    ends: [End; 2],
    back: Return,
}

/// Returns `true` if each pair gets all outages.
pub(crate) fn is_complete() -> bool {
    std::env::var("SYSTOLE_OUTAGES").is_ok_and(|selection| selection == "all")
}

fn outages() -> Vec<Outage> {
    use End::{PowerLoss, Stop};
    if !is_complete() {
        return vec![
            Outage { first: 1, ends: [Stop, PowerLoss], back: Return::First },
            Outage { first: 0, ends: [PowerLoss, PowerLoss], back: Return::Second },
            Outage { first: 0, ends: [PowerLoss, Stop], back: Return::Both },
        ];
    }
    let mut all = Vec::new();
    for first in [0, 1] {
        for ends in [[Stop, Stop], [Stop, PowerLoss], [PowerLoss, Stop], [PowerLoss, PowerLoss]] {
            let returns = [Return::First, Return::Second, Return::Both];
            all.extend(returns.map(|back| Outage { first, ends, back }));
        }
    }
    all
}

fn form(world: &World) -> TestResult {
    world.cluster.set_up("pair")?;
    world.cluster.start_all()?;
    world.run_ok(0, "pcs cluster enable --all")?;
    world.run_ok(0, "pcs stonith create power fence_lab")?;
    // The same nodes are fenced many times within minutes.
    world.run_ok(0, "pcs property set fencing-limit=0 dc-deadtime=8s")?;
    for (node, id) in RESOURCES.iter().enumerate() {
        world.run_ok(0, &format!("pcs resource create {id} ocf:test:journal"))?;
        world
            .run_ok(0, &format!("pcs constraint location {id} prefers {}=100", world.name(node)))?;
    }
    Ok(())
}

/// Plays the outages one after another on the same cluster.
fn table(world: &mut World, pair: &str) -> TestResult {
    wait_whole(world)?;
    show("| pair | first | then | returns | serves again |\n|---|---|---|---|---|");
    for (number, outage) in outages().into_iter().enumerate() {
        let row =
            play(world, outage, number).map_err(|error| format!("{outage:?}: {}", error.0))?;
        show(&format!("| {pair} | {row} |"));
    }
    Ok(())
}

/// Plays one outage and makes the cluster whole again. Returns the cells of the outage's row.
fn play(world: &mut World, outage: Outage, number: usize) -> TestResult<String> {
    let (first, second) = (outage.first, 1 - outage.first);
    let mut cells = vec![take_down(world, first, outage.ends[0])?];
    RESOURCES.iter().try_for_each(|id| world.wait_started_on(second, id, second))?;
    // This gives the second node a change that the first one lacks.
    world.run_ok(second, &format!("pcs resource meta left before={number}"))?;
    world.until_idle(second)?;
    cells.push(take_down(world, second, outage.ends[1])?);

    let (early, late) = match outage.back {
        Return::First => (vec![first], Some(second)),
        Return::Second => (vec![second], Some(first)),
        Return::Both => (vec![first, second], None),
    };
    let starts = start_counts(world)?;
    early.iter().try_for_each(|node| world.cluster.reboot(*node))?;
    cells.push(if late.is_some() { world.name(early[0]) } else { "both" }.to_owned());
    // A complete pair must need no operator.
    let typed = await_service(world, &starts, late.map(|_| early[0]))?;
    cells.push(typed.map_or_else(|| "by itself".to_owned(), |line| format!("`{line}`")));

    world.run_ok(early[0], &format!("pcs resource meta left after={number}"))?;
    late.into_iter().try_for_each(|node| world.cluster.reboot(node))?;
    wait_whole(world)?;
    let (before, after) = (format!("before={number}"), format!("after={number}"));
    for node in [0, 1] {
        world.until_output(node, "pcs resource config left", &[&after])?;
        let config = world.run_ok(node, "pcs resource config left")?.stdout;
        ensure(config.contains(&before) == early.contains(&second), || {
            format!("{before} must be given up exactly if its node was:\n{config}")
        })?;
    }
    world.check_never_active_twice()?;
    Ok(cells.join(" | "))
}

/// Ends a node and switches its host off. Returns a description.
fn take_down(world: &mut World, node: usize, end: End) -> TestResult<String> {
    if end == End::Stop {
        world.run_ok(node, "pcs cluster stop --force")?;
    }
    world.crash(node)?;
    let verb = if end == End::Stop { "stops" } else { "loses power" };
    Ok(format!("{} {verb}", world.name(node)))
}

fn start_counts(world: &World) -> TestResult<Vec<usize>> {
    RESOURCES.iter().map(|id| Ok(world.journal.count(id, "start end")?)).collect()
}

/// Waits until each resource has started again. An operator on the node `console` types at most one
/// command, which is returned.
fn await_service(
    world: &World,
    starts: &[usize],
    console: Option<usize>,
) -> TestResult<Option<String>> {
    let (mut typed, mut shown, mut since) = (None, None, Instant::now());
    world.wait("the start of all resources", || {
        if let Some(node) = console.filter(|_| typed.is_none()) {
            let advice = advised_command(&world.run(node, "pcs status")?.stdout);
            if advice != shown {
                (shown, since) = (advice, Instant::now());
            } else if let Some(line) = advice.filter(|_| since.elapsed() >= READING_TIME) {
                world.run_ok(node, &line)?;
                typed = Some(line);
            }
            pause(READING_TIME / 10);
        }
        Ok(start_counts(world)?.iter().zip(starts).all(|(now, before)| now > before))
    })?;
    Ok(typed)
}

/// Returns the command that the status advises if the missing node is off.
fn advised_command(status: &str) -> Option<String> {
    Some(status.split_once("certainly off, type '")?.1.split_once('\'')?.0.to_owned())
}

fn wait_whole(world: &World) -> TestResult {
    for (node, id) in RESOURCES.iter().enumerate() {
        world.wait_online(node, 2)?;
        world.wait_started_on(node, id, node)?;
        world.until_absent(node, "pcs quorum status", "NV")?;
    }
    world.until_idle(0)
}
