//! Tests of partly working nodes: a stopped node whose resources still run, and a node with a hung
//! daemon.

use nix::sys::signal::{Signal, kill};

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] = &[
    ("a_resource_left_running_in_maintenance_waits_for_its_node_across_a_full_restart", || {
        World::tell_fenced(3, left_running)
    }),
    ("a_hung_executor_is_restarted_and_its_dead_resource_is_recovered", || {
        World::tell_fenced(2, hung_executor)
    }),
    ("a_command_does_not_wait_for_ever_for_a_hung_node_daemon", || {
        World::tell_formed(1, 1, hung_daemon)
    }),
];

fn left_running(world: &mut World) -> Told {
    const REMEDY: &str = "pcs stonith confirm ser3";
    world.does(0, "pcs resource create one ocf:test:journal")?;
    world.does(0, "pcs constraint location one prefers ser3")?;
    world.started_on(0, "one", 2)?;
    world.does(0, "pcs property set maintenance-mode=true")?;
    world.until_idle(0)?;
    let before = world.journal.entries()?;
    world.says(0, "pcs cluster stop --all 2>&1", &["ser3 leaves one running", REMEDY])?;
    world.does(0, "pcs cluster start ser1 ser2 --wait=60")?;
    world.until_says(0, "pcs status", &["left one running", REMEDY])?;
    world.until_says(0, "pcs property set maintenance-mode=false 2>&1", &["left one running"])?;
    world.does(0, "pcs resource refresh")?;
    world.until_idle(0)?;
    world.until_says(1, "pcs resource explain one", &["left it running", REMEDY])?;
    world.does(0, "pcs cluster start ser3 --wait=60")?;
    world.until_silent(0, "pcs status", "left one running")?;
    world.until_idle(0)?;
    want(world.journal.entries()? == before, || "the resource was touched".to_owned())?;
    world.says(0, "pcs stonith history", &["No fencing is remembered"])?;

    world.does(0, "pcs resource unmanage one")?;
    world.does(0, "pcs cluster stop ser3")?;
    world.online(0, 2)?;
    world.until_idle(0)?;
    world.says(0, "pcs resource manage one 2>&1", &["left one running"])?;
    world.crash(2)?;
    world.does(0, &format!("{REMEDY} --force"))?;
    world.moved(0, "one", 2)?;
    world.never_twice()
}

fn hung_executor(world: &mut World) -> Told {
    world.does(0, "pcs resource create one ocf:test:journal op monitor interval=1s")?;
    let home = world.started(0, "one")?;
    world.until_idle(0)?;
    for pid in world.host(home).processes_like(&World::role("lrmd"))? {
        kill(pid, Signal::SIGSTOP).map_err(std::io::Error::from)?;
    }
    world.does(home, "rm /run/test-one")?;
    world.wait("a second start", || Ok(world.journal.count("one", "start end")? == 2))?;
    let warning = format!("{}: this node's executor (lrmd) did not respond", world.name(home));
    world.until_says(1 - home, "pcs status", &[&warning])?;
    world.refuses(1 - home, "pcs cluster doctor", &[&warning])?;
    world.says(0, "pcs stonith history", &["No fencing is remembered"]).map(drop)
}

fn hung_daemon(world: &mut World) -> Told {
    let daemons = world.host(0).processes_like(&World::role("node"))?;
    let signal = |signal| {
        daemons.iter().try_for_each(|pid| kill(*pid, signal)).map_err(std::io::Error::from)
    };
    signal(Signal::SIGSTOP)?;
    let refused = world.refuses(0, "cibadmin --query", &["it hangs"]);
    signal(Signal::SIGCONT)?;
    refused.map(drop)
}
