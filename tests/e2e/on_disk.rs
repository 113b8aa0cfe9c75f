//! Tests of files other than the replicated log: unwritable log files, and a `cib.xml` left by
//! Pacemaker or an administrator.

use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_full_log_ends_no_daemon_and_nothing_runs_twice", || {
        World::with_cluster(2, 1, full_log)
    }),
    scenario("the_newest_configuration_of_pacemaker_is_taken_over", || {
        World::with_hosts(2, 1, taken_over)
    }),
    scenario("the_start_state_standby_holds_without_quorum", || {
        World::with_cluster(3, 1, standby_without_quorum)
    }),
    scenario("deleted_files_are_written_again", || World::with_cluster(2, 1, deleted_files)),
    scenario("the_settings_of_a_host_take_effect_when_its_daemons_start", || {
        World::with_cluster(2, 1, settings)
    }),
];

fn full_log(world: &mut World) -> TestResult {
    let (other, full) = (0, 1);
    world.run_ok(other, "pcs resource create r ocf:test:journal op monitor interval=1s")?;
    world.run_ok(other, "pcs constraint location r prefers ser2=100")?;
    world.wait_started_on(other, "r", full)?;
    let daemons = "cat /run/systole/node.pid /run/systole/lrmd.pid";
    let before = world.run_ok(full, daemons)?.stdout;
    for log in ["pacemaker", "pcsd"] {
        let line = format!(
            "mount -t tmpfs -o size=16k,mode=755 none /var/log/{log}; \
             cat /dev/zero > /var/log/{log}/filler 2>/dev/null; true"
        );
        world.run_ok(full, &line)?;
    }
    // Make both the node daemon and the executor write log messages.
    let work = "crm_resource --refresh --resource r && pcs cluster reload corosync";
    world.run_ok(full, work)?;
    world.until_problem(full, Kind::WriteFailed, &["/var/log/pacemaker"])?;
    world.until_problem(other, Kind::WriteFailed, &["ser2"])?;
    world.until_idle(other)?;
    world.run_ok(full, &format!("rm /var/log/*/filler; {work}"))?;
    let log = "cat /var/log/pacemaker/pacemaker.log";
    world.until_output(full, log, &["before this one could not be written"])?;
    world.until_no_problem(full, Kind::WriteFailed)?;
    world.until_no_problem(other, Kind::WriteFailed)?;
    let after = world.run_ok(full, daemons)?.stdout;
    ensure(before == after, || format!("daemons have died: {before} are {after} now"))?;
    world.wait_started_on(other, "r", full)?;
    world.check_never_active_twice()
}

/// Writes a `cib.xml` like one left behind by Pacemaker.
fn write_pacemaker_cib(world: &World, number: usize, epoch: u32, resource: &str) -> TestResult {
    let text = format!(
        "<cib crm_feature_set=\"3.16.2\" validate-with=\"pacemaker-3.8\" epoch=\"{epoch}\" \
         num_updates=\"0\" admin_epoch=\"0\"><configuration><crm_config><cluster_property_set \
         id=\"cib-bootstrap-options\"><nvpair id=\"s\" name=\"stonith-enabled\" value=\"false\"/>\
         </cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"ser1\"/></nodes><resources>\
         <primitive id=\"{resource}\" class=\"ocf\" provider=\"test\" type=\"journal\"/></resources>\
         <constraints/></configuration><status/></cib>"
    );
    let directory = "/var/lib/pacemaker/cib";
    let line =
        format!("rm -rf {directory}; mkdir {directory}; echo '{text}' > {directory}/cib.xml");
    world.run_ok(number, &line).map(drop)
}

fn taken_over(world: &mut World) -> TestResult {
    world.cluster.set_up("mycluster")?;
    write_pacemaker_cib(world, 0, 40, "older")?;
    write_pacemaker_cib(world, 1, 57, "newer")?;
    world.cluster.start_all()?;
    world.wait_started(0, "newer")?;
    world.until_problem(0, Kind::SettingIgnored, &["ser1", "0.40.0", "cib-found-"])?;
    world.expect_output(0, "cat /var/lib/pacemaker/cib/cib-found-*.xml", &["older"])?;
    world.check_never_active_twice()?;
    let started = world.journal.entries_of("older")?;
    ensure(started.is_empty(), || format!("the older one was used: {started:?}"))?;
    let open = "find /var/lib/pacemaker /var/log/pacemaker -type f -perm /o+r";
    let open = world.run_ok(0, open)?.stdout;
    ensure(open.is_empty(), || format!("everybody can read {open}"))?;

    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(0, "sed -i s/newer/edited/ /var/lib/pacemaker/cib/cib.xml")?;
    world.cluster.start_all()?;
    world.until_problem(
        0,
        Kind::SettingIgnored,
        &["ser1", "cib.xml was changed", "cib-edited-"],
    )?;
    world.expect_output(0, "cat /var/lib/pacemaker/cib/cib-edited-*.xml", &["edited"])?;
    world.wait_started(0, "newer").map(drop)
}

fn settings(world: &mut World) -> TestResult {
    world.run_ok(1, "pcs cluster stop")?;
    let text = "PCMK_node_start_state=standby\nSYSTOLE_LOG=info,lrmd=debug\n";
    world.host(1).write_file("/etc/default/pacemaker", text)?;
    world.run_ok(
        1,
        "sed -i 's|logfile: /.*|logfile: /var/log/ring.log|' /etc/corosync/corosync.conf",
    )?;
    world.run_ok(1, "pcs cluster start --wait")?;
    world.until_output(0, "pcs node attribute ser2", &["standby=on"])?;
    world.until_output(1, "cat /var/log/ring.log", &["the members are now"])?;
    world.run_ok(0, "pcs resource create web ocf:systole:check command=true")?;
    world.wait("details of the executor", || Ok(world.log(1).contains("DEBUG lrmd")))?;
    ensure(!world.log(0).contains("DEBUG"), || "the other host logs details, too".to_owned())
}

fn standby_without_quorum(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=ignore")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal --wait")?;
    world.run_ok(0, "pcs cluster stop --all")?;
    world.host(0).write_file("/etc/default/pacemaker", "PCMK_node_start_state=standby\n")?;
    world.run_ok(0, "pcs cluster start")?;
    let transient = "crm_attribute --node ser1 --lifetime reboot --name standby --default none -G";
    world.until_output(0, transient, &["value=on"])?;
    world.until_output(0, "pcs status", &["ser1: standby"])?;
    ensure(world.journal.count("one", "start begin")? == 1, || "it has started".to_owned())?;
    world.run_ok(0, "pcs cluster start ser2 ser3")?;
    world.until_output(1, "pcs node attribute ser1", &["standby=on"])?;
    world.until_output(1, transient, &["value=none"])?;
    world.wait_moved(1, "one", 0)
}

fn deleted_files(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create before ocf:test:journal --wait")?;
    let files = "stat -c '%n %a %U' /etc/corosync/* /var/lib/pacemaker/cib/raft";
    for node in 0..2 {
        let listed = world.run_ok(node, files)?.stdout;
        world.run_ok(
            node,
            "rm -rf /etc/corosync/corosync.conf /etc/corosync/authkey /var/lib/pacemaker/cib",
        )?;
        world.until(node, files, "the same files", |output| output.stdout == listed)?;
    }
    world.until_problem(0, Kind::FileDeleted, &["/etc/corosync/corosync.conf"])?;
    world.until_output(0, "pcs status", &["the replicated log was deleted"])?;
    world.run_ok(0, "pcs resource create after ocf:test:journal --wait")?;
    world.run_ok(0, "pcs cluster stop --all")?;
    // Delete the CIB files, so that the configuration can only come from the Raft log.
    for node in 0..2 {
        world.run_ok(node, "rm -f /var/lib/pacemaker/cib/cib*")?;
    }
    world.cluster.start_all()?;
    world.wait_started(0, "before")?;
    world.wait_started(0, "after")?;
    world.check_never_active_twice()
}
