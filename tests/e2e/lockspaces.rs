//! Tests that the cluster says why a shared file system waits. A script plays `dlm_controld`,
//! because the hosts have no lock manager.

use lab::cluster::PASSWORD;
use lab::pcsd_client::PcsdClient;

use serde_json::{Value, json};

use crate::json::{select, string};
use crate::needs::PYTHON;
use crate::problems::{DOCTOR, Kind, STATUS, check_message, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_paused_lockspace_names_the_fencing_that_it_awaits", || {
        World::with_fencing(3, pause)
    })
    .needs(&[PYTHON])];

/// Returns a command that writes a GFS2 superblock with the lock table `table` to `/run/disk`.
fn make_file_system(table: &str) -> String {
    let fields = [(65_536, r"\1\26\31\160\0\0\0\1"), (65_632, "lock_dlm"), (65_696, table)];
    let write =
        |(at, text)| format!("printf '{text}' | dd of=/run/disk bs=1 seek={at} status=none");
    format!("{} && truncate -s 1M /run/disk", fields.map(write).join(" && "))
}

/// A stand-in for the agent `Filesystem`. Like the kernel, it refuses another cluster's device.
const AGENT: &str = r#"#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Filesystem"><version>1.0</version><parameters>
  <parameter name="device"><content type="string"/></parameter>
  <parameter name="fstype"><content type="string"/></parameter></parameters></resource-agent>' ;;
start) grep -q mycluster: /run/disk && touch /run/mounted ;;
stop) rm -f /run/mounted ;;
monitor) test -e /run/mounted || exit 7 ;;
esac
"#;

const CREATE: &str =
    "pcs resource create fs ocf:test:Filesystem device=/run/disk fstype=gfs2 clone";

const JOIN: &str = "python3 /run/lockspaces.py web";

/// Gives each host the agent, the script, and a device with the lock table `table`.
fn prepare(world: &World, table: &str) -> TestResult {
    let install = "cd /usr/lib/ocf/resource.d && mount -t tmpfs tmpfs test && \
                   install /run/agent test/Filesystem";
    for host in 0..world.count() {
        world.host(host).write_file("/run/lockspaces.py", include_str!("lockspaces.py"))?;
        world.host(host).write_file("/run/agent", AGENT)?;
        world.run_ok(host, &format!("{install} && {}", make_file_system(table)))?;
    }
    Ok(())
}

const EXPLAIN: &str = "pcs resource explain fs";

fn join_all(world: &World) -> TestResult {
    for host in 0..world.count() {
        world.run_ok(host, &format!("setsid -f {JOIN} >/run/lockspaces.log 2>&1"))?;
    }
    until_running(world, 0, &["ser1", "ser2", "ser3"])?;
    world.until_output(0, STATUS, &["Started: [ ser1 ser2 ser3 ]"])
}

/// Waits until a host sees the lockspace running with exactly these members.
fn until_running(world: &World, host: usize, nodes: &[&str]) -> TestResult {
    let members: Vec<_> =
        nodes.iter().map(|node| json!({"node": node, "state": "running"})).collect();
    let is_running = |status: &Value| {
        let web = &status["lockspaces"][0];
        web["name"] == "web" && web["state"] == "running" && web["members"] == json!(members)
    };
    world.poll_json(host, STATUS, &format!("a lockspace on {nodes:?}"), is_running).map(drop)
}

/// Starts the file system `fs`, and lets all hosts join its lockspace `web`.
pub(crate) fn mount(world: &World) -> TestResult {
    prepare(world, "mycluster:web")?;
    world.run_ok(0, CREATE)?;
    join_all(world)
}

/// Like [`mount`], after attempts with another cluster's device and without fencing.
fn mount_after_mistakes(world: &World) -> TestResult {
    prepare(world, "other:web")?;
    let mismatch = ["made for the cluster 'other'", "tunegfs2 -o locktable=mycluster:web"];
    world.expect_failure(0, CREATE, &mismatch)?;
    world.run_ok(0, &format!("{CREATE} --force"))?;
    let problem = world.until_reported(1, EXPLAIN, Kind::FileSystemMismatch, &["fs", "other"])?;
    check_remedy(&problem, "tunegfs2 -o locktable=mycluster:web /run/disk")?;
    world.until_idle(0)?;

    world.run_ok(0, "pcs property set stonith-enabled=false")?;
    world.expect_failure(0, JOIN, &["refused"])?;
    let refusal = world.until_reported(1, EXPLAIN, Kind::LockspaceRefused, &["ser1", "web"])?;
    check_message(&refusal, "was refused")?;
    check_remedy(&refusal, "pcs property set stonith-enabled=true")?;

    for host in 0..world.count() {
        world.run_ok(host, &make_file_system("mycluster:web"))?;
    }
    world.run_ok(0, "pcs property set stonith-enabled=true && pcs resource cleanup fs")?;
    join_all(world)?;
    world.until_no_problem(1, Kind::LockspaceRefused)
}

fn pause(world: &mut World) -> TestResult {
    mount_after_mistakes(world)?;
    let dependency = world.expect_reported(0, DOCTOR, Kind::SharedStorageDependency, &["fs"])?;
    check_message(&dependency, "dlm_controld")?;
    let policy = world.expect_reported(0, DOCTOR, Kind::SharedStorageSetting, &["stop"])?;
    check_remedy(&policy, "pcs property set no-quorum-policy=freeze")?;

    world.power.set_broken(true)?;
    world.crash(2)?;
    let kind = Kind::LockspaceAwaitsFencing;
    let status = json!({
        "problems": [{"kind": kind, "remedy": {"command": "pcs stonith confirm ser3"}}],
        "lockspaces": [{
            "state": "awaits_fencing",
            "members": [{"node": "ser1"}, {"node": "ser2"}, {"node": "ser3", "state": "lost"}],
            "awaited": [{"node": "ser3", "fencing": "failed"}],
        }],
    });
    for host in [0, 1] {
        world.until_json(host, STATUS, &status)?;
    }
    let paused = json!({"change": "paused", "lockspaces": ["web"], "nodes": ["ser3"]});
    world.expect_json(0, EXPLAIN, &json!({"history": [paused]}))?;
    let problem = world.expect_reported(0, EXPLAIN, kind, &["ser3", "web"])?;
    // The reason in parentheses changes with each attempt to fence.
    let cause = string(&problem["message"])?.split(" (").next().unwrap_or_default();
    let client = PcsdClient::new(&world.cluster, 1)?;
    let cookie = client.log_in("hacluster", PASSWORD)?;
    let form = format!("username=hacluster&password={PASSWORD}");
    let bearer = format!("Bearer {}", client.send("POST", "/remote/auth", &[], &form)?.body);
    let (page, api) = (("Cookie", cookie.as_str()), ("Authorization", bearer.as_str()));
    for (header, path, part) in [
        (api, "/systole/v1/status", r#""awaits_fencing""#),
        (api, "/metrics", r#"systole_lockspace_running{lockspace="web"} 0"#),
        (page, "/", "Lockspaces of shared storage"),
        (page, "/resources/fs", cause),
        (page, "/fencing", cause),
    ] {
        let text = client.send("GET", path, &[header], "")?.body;
        ensure(text.contains(part), || format!("{path} lacks {part}:\n{text}"))?;
    }

    world.run_ok(0, "pcs stonith confirm ser3 --force")?;
    until_running(world, 1, &["ser1", "ser2"])?;
    for pause in [kind, Kind::LockspaceStalled, Kind::LockspaceWithoutQuorum] {
        world.until_no_problem(1, pause)?;
    }
    let resumed = json!({"change": "resumed", "lockspaces": ["web"]});
    world.until_events(1, "web", &json!([resumed, {"change": "expelled", "nodes": ["ser3"]}]))?;
    let history = world.json(1, "pcs status history")?;
    ensure([paused, resumed].iter().all(|event| select(&history, event).len() == 1), || {
        history.to_string()
    })
}
