//! Tests of cluster maintenance: backups, checkpoints, certificates, file distribution, reports and
//! disaster recovery.

use lab::cluster::PASSWORD;

use crate::needs::BZIP2;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_cluster_comes_back_from_its_backup_and_its_checkpoints", || {
        World::with_cluster(2, 1, backup)
    }),
    scenario("certificates_booth_and_reports_reach_every_node", || {
        World::with_cluster(2, 1, files)
    })
    .needs(&[BZIP2]),
    scenario("two_sites_know_each_other", || World::with_hosts(3, 1, two_sites)),
    scenario("what_was_deleted_and_does_not_stop_is_cleaned_up_by_name", || {
        World::with_cluster(2, 1, orphan)
    }),
    scenario("agents_are_tried_by_hand_and_resources_restarted", || {
        World::with_cluster(2, 1, by_hand)
    }),
];

fn backup(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create kept ocf:heartbeat:Dummy")?;
    world.wait_started(0, "kept")?;
    world.run_ok(0, "pcs config backup /var/all")?;
    world.expect_failure(0, "pcs config backup /var/all", &["already exists, use --force"])?;
    world.run_ok(0, "pcs resource delete kept")?;
    // Find a checkpoint that still has the resource, from before `pcs resource delete` set its
    // `target-role` to stop it.
    let mut former = None;
    world.wait("a checkpoint that has the resource", || {
        let listed = world.run_ok(0, "pcs config checkpoint")?.stdout;
        let lines = listed.lines().filter(|line| line.starts_with("checkpoint "));
        for number in lines.filter_map(|line| line.split([' ', ':']).nth(1)) {
            let shown = world.run_ok(0, &format!("pcs config checkpoint view {number}"))?.stdout;
            if shown.contains("Resource: kept") && !shown.contains("target-role") {
                former = Some(number.to_owned());
            }
        }
        Ok(former.is_some())
    })?;
    let former = former.unwrap_or_default();
    world.expect_output(
        0,
        &format!("pcs config checkpoint diff {former} live"),
        &["-   Resource: kept"],
    )?;
    world.run_ok(0, &format!("pcs config checkpoint restore {former}"))?;
    world.wait_started(0, "kept")?;

    world.expect_failure(
        0,
        "pcs config restore /var/all.tar.bz2",
        &["Cluster is currently running on 'ser1', 'ser2'"],
    )?;
    world.run_ok(0, "pcs cluster enable --all")?;
    world.run_ok(0, "pcs cluster stop --all")?;
    world.expect_output(
        0,
        "pcs config restore /var/all.tar.bz2",
        &["ser2: Successfully destroyed cluster", "The cluster has been restored"],
    )?;
    // Start and stop one node alone before starting the whole cluster. The restored configuration
    // must survive this.
    world.run_ok(0, "pcs cluster start")?;
    world.run_ok(0, "pcs cluster stop --force")?;
    world.run_ok(0, "pcs cluster start --all --wait")?;
    for number in 0..world.count() {
        world.wait_online(number, world.count())?;
        world.until_output(
            number,
            "pcs property config stonith-enabled",
            &["stonith-enabled=false"],
        )?;
        world.expect_output(number, "pcs status", &["pacemaker: active/enabled"])?;
    }
    world.wait_started(1, "kept")?;
    // Changes made after the restore must survive a restart and not be overwritten by the backup.
    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(0, "pcs cluster start --all --wait")?;
    world
        .expect_output(1, "pcs property config maintenance-mode", &["maintenance-mode=true"])
        .map(drop)
}

fn files(world: &mut World) -> TestResult {
    world.expect_output(
        0,
        "pcs pcsd sync-certificates",
        &[
            "Synchronizing pcsd certificates on nodes ser1, ser2...",
            "ser1: Success",
            "ser2: Success",
        ],
    )?;
    for number in 0..world.count() {
        world.expect_output(number, "pcs pcsd status", &["ser1: Online", "ser2: Online"])?;
    }
    world.run_ok(0, "pcs booth setup sites 10.0.0.1 10.0.0.2 arbitrators 10.0.0.3")?;
    world.expect_output(0, "pcs booth sync", &["ser2: Booth config saved"])?;
    world.expect_output(1, "pcs booth config", &["arbitrator = 10.0.0.3"])?;
    world.expect_output(0, "pcs booth config ser2", &["arbitrator = 10.0.0.3"])?;
    world.run_ok(1, "pcs booth ticket add T")?;
    world.expect_output(0, "pcs booth pull ser2", &["Booth config saved"])?;
    world.expect_output(0, "pcs booth config", &["ticket = \"T\""])?;
    let keys = "sha256sum /etc/booth/booth.key";
    let same = world.run_ok(0, keys)?.stdout == world.run_ok(1, keys)?.stdout;
    ensure(same, || "the nodes have different keys".to_owned())?;

    world.run_ok(0, "pcs resource create spoken ocf:heartbeat:Dummy")?;
    world.expect_output(
        0,
        "pcs cluster report /var/what",
        &["ser1: Collected", "ser2: Collected"],
    )?;
    world.expect_output(
        0,
        "tar tjf /var/what.tar.bz2",
        &["ser1/cib.xml", "ser2/corosync.conf", "ser1/status.txt", "ser2/pacemaker.log"],
    )?;
    world.expect_output(0, "tar xjOf /var/what.tar.bz2 ser2/config.txt", &["Resource: spoken"])?;

    world.run_ok(0, "pcs cluster uidgid add uid=nobody")?;
    world.expect_output(0, "pcs cluster uidgid", &["UID/GID: uid=nobody gid="])?;
    world.expect_output(
        0,
        &format!("pcs client local-auth -u hacluster -p {PASSWORD}"),
        &["localhost: Authorized"],
    )?;
    world.expect_failure(0, "pcs client local-auth -u hacluster -p wrong", &["is incorrect"])?;
    world.run_ok(
        0,
        "head -c 40 /dev/zero | tr '\\0' a > /var/token; pcs pcsd accept_token /var/token",
    )?;
    world.run_ok(1, "pcs pcsd deauth")?;
    world.expect_output(0, "pcs pcsd status", &["ser1: Online", "ser2: Unable to authenticate"])?;
    world.run_ok(0, &format!("pcs host auth ser2 -u hacluster -p {PASSWORD}"))?;
    world.expect_output(0, "pcs pcsd status", &["ser2: Online"])?;
    // Deauthenticating a host on one member removes it on all members.
    world.run_ok(0, "pcs host deauth ser2")?;
    world.expect_output(0, "pcs pcsd status", &["ser1: Online", "ser2: Unable to authenticate"])?;
    world.expect_output(1, "pcs pcsd status", &["ser1: Online", "ser2: Unable to authenticate"])?;
    world.expect_failure(1, "pcs host deauth ser2", &["Host 'ser2' is not known to pcs"]).map(drop)
}

fn two_sites(world: &mut World) -> TestResult {
    let names = world.cluster.names();
    world.run_ok(0, &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"))?;
    world.run_ok(2, &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"))?;
    world.run_ok(0, "pcs cluster setup here ser1 ser2 totem token=1000 --start --wait")?;
    world.run_ok(2, "pcs cluster setup there ser3 totem token=1000 --start --wait")?;
    world.expect_failure(0, "pcs dr set-recovery-site ser2", &["part of the local cluster"])?;
    world.run_ok(0, "pcs dr set-recovery-site ser3")?;
    world.expect_output(1, "pcs dr config", &["Role: Primary", "Role: Recovery", "    ser3"])?;
    world.expect_output(2, "pcs dr config", &["Role: Recovery", "    ser1", "    ser2"])?;
    world.expect_failure(0, "pcs dr set-recovery-site ser3", &["already configured"])?;
    world.expect_output(
        1,
        "pcs dr status",
        &[
            "--- Local cluster - Primary site ---",
            "Cluster name: here",
            "--- Remote cluster - Recovery site ---",
            "Cluster name: there",
        ],
    )?;
    // An unreachable site must not hide the status of the other site.
    world.run_ok(2, "pcs cluster stop")?;
    world.expect_failure(
        0,
        "pcs dr status",
        &["Cluster name: here", "Unable to get status of the cluster from any node"],
    )?;
    world.expect_output(0, "pcs dr destroy", &["ser3: successful removal of the file"])?;
    world.expect_failure(2, "pcs dr config", &["Disaster-recovery is not configured"]).map(drop)
}

fn orphan(world: &mut World) -> TestResult {
    for clean_up in ["pcs resource cleanup left", "crm_resource --cleanup --resource left"] {
        world.run_ok(0, "pcs resource create left ocf:test:journal stop_fails=yes")?;
        let home = world.wait_started(0, "left")?;
        world.until_idle(0)?;
        world.run_ok(0, "pcs resource delete left --force")?;
        world.until_output(1, "pcs status", &["left", "ORPHANED", "blocked"])?;
        world.run_ok(1, clean_up)?;
        world.until_absent(0, "pcs status", "left")?;
        // Also wait for the operation history to go, because it can remain after the resource has
        // disappeared from `pcs status`.
        world.until_absent(0, "cibadmin --query --scope status", "id=\"left\"")?;
        world.expect_failure(
            0,
            "pcs resource cleanup left",
            &["Resource 'left' does not exist"],
        )?;
        world.run_ok(home, "rm /run/test-left")?;
    }
    Ok(())
}

fn by_hand(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create D ocf:heartbeat:Dummy --disabled")?;
    world.until_idle(0)?;
    world.expect_output(
        0,
        "pcs resource debug-start D",
        &["Operation force-start for D", "returned 0 (ok)"],
    )?;
    world.expect_output(
        0,
        "pcs resource debug-monitor D --full",
        &["Operation force-check for D"],
    )?;
    world.expect_output(0, "pcs resource debug-stop D", &["returned 0 (ok)"])?;
    world.expect_failure(0, "pcs resource debug-monitor D", &["not running"])?;
    world.expect_failure(0, "pcs resource restart D", &["not running on any node"])?;
    world.expect_output(0, "crm_resource --cleanup -r D", &["'D' should remain stopped"])?;
    world.expect_output(0, "crm_resource -C -r D --output-as=xml", &["<check id=\"D\""])?;
    world.run_ok(0, "crm_resource --cleanup -r D --quiet | wc -c | grep -x 0")?;
    world.run_ok(0, "pcs resource enable D --wait")?;
    let home = world.wait_started(0, "D")?;
    world.wait_started_on(1 - home, "D", home)?;
    world.expect_failure(1 - home, "pcs resource debug-start D", &["it is active on ser"])?;
    world.expect_failure(1 - home, "crm_resource --force-start -r D", &["it is active on ser"])?;
    world.run_ok(1 - home, "pcs resource debug-start D --force")?;
    world.run_ok(1 - home, "pcs resource debug-stop D")?;
    world.run_ok(home, "pcs resource debug-start D")?;
    world.expect_output(0, "pcs resource restart D", &["D successfully restarted"])?;
    world.expect_output(
        0,
        "pcs resource create C ocf:heartbeat:Dummy clone --wait",
        &["resource 'C' is running on nodes 'ser1', 'ser2'"],
    )?;
    world.expect_output(
        0,
        "pcs resource create P ocf:pacemaker:Stateful promotable --wait",
        &["resource 'P' is promoted on node 'ser", "; unpromoted on node 'ser"],
    )?;
    world.run_ok(0, "pcs resource delete P")?;
    world.expect_output(
        0,
        "pcs resource restart C-clone ser2",
        &["C-clone successfully restarted"],
    )?;
    for number in 0..world.count() {
        let name = world.name(number).to_owned();
        world.until_output(0, "pcs resource status C-clone", &[&name])?;
    }
    world.run_ok(0, "crm_resource --fail --resource D --node ser1 || crm_resource --fail --resource D --node ser2")?;
    world.until_output(0, "pcs resource failcount", &["Failcounts for resource 'D'"])?;
    world.run_ok(0, "pcs resource cleanup D")?;
    world.until_output(0, "pcs resource failcount", &["No failcounts"])?;
    world.run_ok(0, "pcs node standby ser2 --wait")?;
    world.expect_output(0, "pcs status nodes --output-format=json", &["\"standby\": true"])?;
    world.run_ok(0, "pcs node unstandby ser2 --wait")?;
    world.run_ok(0, "pcs node maintenance --all --wait")?;
    world.expect_output(0, "pcs status nodes", &[" Maintenance: ser1 ser2"])?;
    world.run_ok(0, "pcs node unmaintenance --all --wait")?;
    world.run_ok(0, "pcs resource create S ocf:test:journal stop_fails=1 --wait")?;
    let cannot = "'S' could not be stopped";
    world.expect_failure(0, "pcs resource restart S", &[cannot])?;
    world.expect_failure(0, "crm_resource --restart --resource S", &[cannot]).map(drop)
}
