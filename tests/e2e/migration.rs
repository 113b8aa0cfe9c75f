//! Tests the migration of a running Pacemaker cluster to Systole, back to Pacemaker, and to Systole
//! again.

use std::path::{Path, PathBuf};

use lab::qnetd::Qnetd;

use crate::needs::{NFTABLES, Need, PROCPS, QNETD};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_pacemaker_cluster_moves_over_and_back_without_a_stop", || {
        World::with_hosts(2, 1, there_and_back)
    })
    .needs(&[PACEMAKER, NFTABLES, PROCPS]),
    scenario("a_quorum_device_and_its_certificates_move_over_and_back", || {
        World::with_hosts(2, 1, with_quorum_device)
    })
    .needs(&[
        PACEMAKER,
        PROCPS,
        QNETD,
        Need::File("/usr/sbin/corosync-qdevice", "corosync-qdevice"),
    ]),
    scenario("a_remote_node_moves_over_and_back", || World::with_hosts(3, 1, with_remote_node))
        .needs(&[PACEMAKER, PACEMAKER_REMOTED, PROCPS]),
    scenario("a_move_without_preparation_stays_in_maintenance_mode", || {
        World::with_hosts(2, 1, unprepared)
    }),
    scenario("a_move_ends_without_a_node_that_is_lost_for_ever", || {
        World::with_hosts(3, 1, with_lost_node)
    }),
];

/// A shell prefix that makes a command use the distribution's tools.
const USE_DISTRIBUTION_TOOLS: &str = "export PATH=/usr/sbin:/usr/bin:/sbin:/bin;";

const RESOURCES: &str = r#"<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
    <nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes/>
    <resources><primitive id="ruled" class="ocf" provider="test" type="journal"/>
    <primitive id="failed" class="ocf" provider="test" type="journal"><meta_attributes id="m">
    <nvpair id="threshold" name="migration-threshold" value="1"/></meta_attributes></primitive></resources>
    <constraints><rsc_location id="home" rsc="failed" node="ser1" score="100"/>
    <rsc_location id="linked" rsc="ruled"><rule id="rule" score="-INFINITY">
    <expression id="expression" attribute="link" operation="not_defined"/></rule></rsc_location></constraints></configuration>"#;

const PACEMAKER: Need = Need::Check(|| {
    let is_installed = ["/usr/sbin/pacemakerd", "/usr/sbin/corosync"]
        .iter()
        .all(|path| Path::new(path).is_file() && !Path::new(path).is_symlink());
    (!is_installed).then(|| {
        "Pacemaker is not installed; on Debian: apt-get install pacemaker pacemaker-cli-utils"
            .to_owned()
    })
});

/// Returns the path of Pacemaker's executor for remote nodes, if it has been unpacked.
fn original_executor() -> Option<PathBuf> {
    std::env::var_os("SYSTOLE_PACEMAKER_REMOTED").map(PathBuf::from).filter(|path| path.is_file())
}

const PACEMAKER_REMOTED: Need = Need::Check(|| {
    original_executor().is_none().then(|| {
        "Pacemaker's executor is missing; unpack the package pacemaker-remote, and set \
         SYSTOLE_PACEMAKER_REMOTED to its usr/sbin/pacemaker-remoted"
            .to_owned()
    })
});

/// Returns a command line that runs the Systole binary with the distribution's tools in `PATH`.
fn unpacked(arguments: &str) -> String {
    format!("{USE_DISTRIBUTION_TOOLS} {} {arguments}", crate::program::path())
}

fn start_pacemaker(world: &World) -> TestResult {
    for node in 0..2 {
        world.run_ok(
            node,
            &format!("{USE_DISTRIBUTION_TOOLS} corosync && (pacemakerd >/dev/null 2>&1 &)"),
        )?;
    }
    Ok(())
}

/// Makes the resources depend on a ticket as booth grants it, and on one that was granted by hand.
const NEED_TICKETS: &str = r#"crm_ticket -t auto -g -f -S expires -v $(($(date +%s) + 3600)) -S owner -v 7 &&
    crm_ticket -t hand -g -f && cibadmin -C -o constraints -X '<constraints>
    <rsc_ticket id="t1" rsc="ruled" ticket="auto"/><rsc_ticket id="t2" rsc="failed" ticket="hand"/></constraints>'"#;

fn stop_pacemaker(world: &World) -> TestResult {
    for daemon in ["pacemakerd", "corosync"] {
        for node in 0..2 {
            world.run_ok(node, &format!("pkill -x {daemon}"))?;
            world
                .until(node, &format!("pgrep -x {daemon}"), "its end", |output| output.code == 1)?;
        }
    }
    Ok(())
}

fn move_over(world: &mut World) -> TestResult {
    world.expect_output(
        0,
        &unpacked("move-over prepare"),
        &["Nothing blocks the move", "The cluster is ready"],
    )?;
    stop_pacemaker(world)?;
    world.cluster.start_all()?;
    world.until_output(1, "pcs resource config", &["ruled"])?;
    world.run_ok(1, "pcs property set maintenance-mode=false")?;
    world.until_idle(0)?;
    world.expect_output(0, "crm_ticket -L", &["auto\tgranted", "valid-until", "hand\tgranted"])?;
    world.until_output(0, "pcs resource failcount", &["failed", "ser1"])?;
    world.until_absent(0, "pcs property", "systole-move")
}

/// Gives the first two hosts the files of a Pacemaker cluster, whose resources are stopped.
fn set_up_pacemaker(world: &World) -> TestResult {
    world.cluster.set_up_with("mycluster", 2, "")?;
    let schema = r#"<cib validate-with="pacemaker-3.5" epoch="1" num_updates="0" admin_epoch="0">"#;
    for node in 0..2 {
        world.run_ok(node, "rm -rf /var/lib/pacemaker/cib")?;
        let first = RESOURCES.replace("<nvpair id=\"fencing\"", r#"<nvpair id="quick" name="dc-deadtime" value="2s"/><nvpair id="wait" name="stop-all-resources" value="true"/><nvpair id="fencing""#);
        world.host(node).write_file(
            "/var/lib/pacemaker/cib/cib.xml",
            &format!("{schema}{first}<status/></cib>"),
        )?;
        world.run_ok(node, "mkdir -p /var/log/corosync /var/log/pacemaker /var/lib/corosync /var/lib/pacemaker/pengine /var/lib/pacemaker/cores && chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker")?;
    }
    Ok(())
}

fn there_and_back(world: &mut World) -> TestResult {
    set_up_pacemaker(world)?;
    start_pacemaker(world)?;
    world.until_output(
        0,
        &format!("{USE_DISTRIBUTION_TOOLS} crm_mon -1"),
        &["Online: [ ser1 ser2 ]"],
    )?;
    world.run_ok(0, &format!("{USE_DISTRIBUTION_TOOLS} attrd_updater -n link -U up && attrd_updater -n 'fail-count-failed#monitor_1000' -U 1"))?;
    world.until_output(
        0,
        &format!("{USE_DISTRIBUTION_TOOLS} cibadmin -Q -o status"),
        &["\"link\"", "fail-count-failed"],
    )?;
    world.run_ok(
        0,
        &format!(
            "{USE_DISTRIBUTION_TOOLS} crm_attribute -n stop-all-resources -D && crm_resource --wait"
        ),
    )?;
    world.until_output(
        0,
        &format!("{USE_DISTRIBUTION_TOOLS} crm_resource -W -r ruled; crm_resource -W -r failed"),
        &["ruled is running on: ser1", "failed is running on: ser2"],
    )?;
    world.run_ok(0, &format!("{USE_DISTRIBUTION_TOOLS} {NEED_TICKETS}"))?;
    let history = |world: &World| {
        Ok::<_, crate::world::TestError>(format!(
            "{:?}",
            [world.journal.entries_of("ruled")?, world.journal.entries_of("failed")?]
        ))
    };
    let started = history(world)?;

    for verdict in ["reject", "drop"] {
        let rules = format!(
            "table inet t {{ chain c {{ type filter hook input priority 0; tcp dport 5405 {verdict}; }}; }}"
        );
        world.run_ok(1, &format!("echo '{rules}' | nft -f -"))?;
        world.expect_failure(
            0,
            &unpacked("move-over prepare"),
            &["cannot reach TCP port 5405 of ser2", "nothing was changed"],
        )?;
        world.run_ok(1, "nft delete table inet t")?;
    }
    move_over(world)?;

    world.expect_failure(
        0,
        "systole move-over check",
        &["already runs", "maintenance-mode=false"],
    )?;
    world.run_ok(0, "mkdir /run/failing && ln -s /bin/false /run/failing/crm_resource")?;
    world.expect_failure(
        0,
        "PATH=/run/failing:$PATH systole move-back prepare",
        &["'crm_resource --wait", "Maintenance mode is on"],
    )?;
    world.expect_output(0, "systole move-back prepare", &["The cluster is ready"])?;
    let stopped = world.run_ok(0, "pcs cluster stop --all")?.combined();
    ensure(!stopped.contains("stonith confirm"), || format!("the planned stop warns: {stopped}"))?;
    start_pacemaker(world)?;
    world.expect_output(
        0,
        &unpacked("move-back finish"),
        &["Ticket restored: auto", "Pacemaker manages the cluster again"],
    )?;
    world.expect_failure(0, &unpacked("move-back finish"), &["no unfinished move back"])?;
    world.expect_failure(
        0,
        &unpacked("move-back prepare"),
        &["does not run", "pcs cluster start"],
    )?;
    world.run_ok(
        0,
        &format!(
            "{USE_DISTRIBUTION_TOOLS} crm_attribute -n batch-limit -v 17 && crm_resource --wait"
        ),
    )?;

    move_over(world)?;
    world.expect_output(1, "pcs property", &["batch-limit=17"])?;
    let after = history(world)?;
    ensure(started == after, || format!("resources were disturbed: {started} became {after}"))
}

/// Makes the nodes' certificates with the original tools.
fn certify(world: &World, device: &Qnetd) -> TestResult {
    let on_node = |node, line: String| {
        world.run_ok(node, &format!("{USE_DISTRIBUTION_TOOLS} {line}")).map(|output| output.stdout)
    };
    let on_device = |line: String| device.must(&world.cluster, &line).map(|output| output.stdout);
    let receive = |text: &str| format!("echo {text} | base64 -d > /run/file &&");
    let (tool, own) = ("corosync-qdevice-net-certutil", "/etc/corosync/qdevice/net/nssdb");
    let issued = "/etc/corosync/qnetd/nssdb";
    let ca = receive(&on_device(format!("base64 -w0 {issued}/qnetd-cacert.crt"))?);
    for node in 0..2 {
        on_node(
            node,
            format!("mkdir -p /etc/corosync/qdevice/net && {ca} {tool} -i -c /run/file"),
        )?;
    }
    on_node(0, format!("{tool} -r -n mycluster"))?;
    let request = receive(&on_node(0, format!("base64 -w0 {own}/qdevice-net-node.crq"))?);
    on_device(format!("{request} corosync-qnetd-certutil -s -c /run/file -n mycluster"))?;
    let signed = receive(&on_device(format!("base64 -w0 {issued}/cluster-mycluster.crt"))?);
    on_node(0, format!("{signed} {tool} -M -c /run/file"))?;
    let pkcs12 = receive(&on_node(0, format!("base64 -w0 {own}/qdevice-net-node.p12"))?);
    on_node(1, format!("{pkcs12} {tool} -m -c /run/file")).map(drop)
}

/// Starts Pacemaker and corosync-qdevice, and waits for the device's vote.
fn start_with_original_client(world: &World) -> TestResult {
    start_pacemaker(world)?;
    for node in 0..2 {
        let start = "mkdir -p /run/corosync-qdevice && corosync-qdevice";
        // corosync accepts no client for a moment after its start.
        let line = format!("{USE_DISTRIBUTION_TOOLS} {start}");
        world.until(node, &line, "the start of the client", |output| output.code == 0)?;
    }
    let show = "corosync-qdevice-tool -sv; crm_mon -1";
    let expected = ["client certificate sent", "Yes (cast vote)", "Online: [ ser1 ser2 ]"];
    (0..2).try_for_each(|node| {
        world.until_output(node, &format!("{USE_DISTRIBUTION_TOOLS} {show}"), &expected)
    })
}

fn with_quorum_device(world: &mut World) -> TestResult {
    let device = Qnetd::boot(&mut world.cluster)?;
    set_up_pacemaker(world)?;
    for node in 0..2 {
        world.run_ok(
            node,
            "pcs quorum device add model net host=qnetd algorithm=ffsplit tls=required \
             --corosync_conf=/etc/corosync/corosync.conf",
        )?;
    }
    certify(world, &device)?;
    start_with_original_client(world)?;
    let steps = ["Nothing blocks the move", "disable --now corosync-qdevice"];
    world.expect_output(0, &unpacked("move-over prepare"), &steps)?;
    stop_pacemaker(world)?;
    world.cluster.start_all()?;
    device.wait_for_votes(&world.cluster, 2)?;
    world.run_ok(0, "pcs property set maintenance-mode=false")?;

    // The original client must also accept the certificates that Systole makes.
    world.expect_output(
        0,
        "pcs quorum device update model host=qnetd",
        &["certificates", "votes."],
    )?;
    world.until_idle(0)?;
    world.expect_output(
        0,
        "systole move-back prepare",
        &["corosync corosync-qdevice pacemaker"],
    )?;
    world.run_ok(0, "pcs cluster stop --all")?;
    start_with_original_client(world)?;
    let finished = world.expect_output(0, &unpacked("move-back finish"), &["manages"])?.combined();
    ensure(!finished.contains("does not vote"), || finished)
}

/// Runs `program` as the executor of the remote node `ser3`, in place of the current one.
fn replace_executor(world: &World, program: &str) -> TestResult {
    let listeners = "ss -Hltn sport = :3121";
    world.run_ok(2, "[ ! -e /run/executor.pid ] || kill $(cat /run/executor.pid)")?;
    world.until_absent(2, listeners, "LISTEN")?;
    world.run_ok(2, &format!("({program} >/dev/null 2>&1 & echo $! > /run/executor.pid)"))?;
    world.until_output(2, listeners, &["LISTEN"])
}

/// `ruled` needs the attribute `link`, which only the remote node has.
const ADD_REMOTE_NODE: &str = r#"cibadmin -C -o resources -X '<primitive id="ser3" class="ocf" provider="pacemaker" type="remote"/>' &&
    cibadmin -C -o nodes -X '<node id="ser3" uname="ser3" type="remote"><instance_attributes id="a">
    <nvpair id="link" name="link" value="up"/></instance_attributes></node>' &&
    crm_attribute --type rsc_defaults -n resource-stickiness -v 1 && crm_attribute -n stop-all-resources -D"#;

fn with_remote_node(world: &mut World) -> TestResult {
    let original = lab::enter::directory().join("pacemaker-remoted");
    std::fs::copy(original_executor().unwrap_or_default(), &original)?;
    let original = format!("env PATH=/usr/sbin:/usr/bin:/sbin:/bin {}", original.display());
    let old = |line: &str| format!("{USE_DISTRIBUTION_TOOLS} {line}");
    let (locate, on_remote) = ("crm_resource -W -r ruled", ["ruled is running on: ser3"]);
    set_up_pacemaker(world)?;
    for host in 0..3 {
        world.host(host).write_file("/etc/pacemaker/authkey", &"key ".repeat(64))?;
        world.run_ok(host, "chmod 400 /etc/pacemaker/authkey")?;
        world.run_ok(host, "chown -R hacluster:haclient /etc/pacemaker")?;
    }
    replace_executor(world, &original)?;
    start_pacemaker(world)?;
    world.until_output(0, &old("crm_mon -1"), &["Online: [ ser1 ser2 ]"])?;
    world.run_ok(0, &old(ADD_REMOTE_NODE))?;
    world.until_output(0, &old(locate), &on_remote)?;
    world.expect_failure(0, &unpacked("move-over check"), &["remote node ser3 is online"])?;
    world.expect_failure(2, &unpacked("move-over check"), &["on a cluster node"])?;

    let disable = "crm_resource -r ser3 --meta -p target-role -v Stopped && crm_resource --wait";
    let enable = "crm_resource -r ser3 --meta -d target-role";
    world.run_ok(0, &old(disable))?;
    replace_executor(world, "pacemaker-remoted")?;
    world.expect_output(0, &unpacked("move-over prepare"), &["The cluster is ready"])?;
    stop_pacemaker(world)?;
    world.run_ok(0, "pcs cluster start --all --wait")?;
    world.until_output(0, "pcs resource config", &["ruled"])?;
    world.run_ok(0, &format!("pcs property set maintenance-mode=false && {enable}"))?;
    world.until_output(0, locate, &on_remote)?;

    world.run_ok(0, disable)?;
    replace_executor(world, &original)?;
    world.run_ok(0, "systole move-back prepare && pcs cluster stop --all")?;
    start_pacemaker(world)?;
    world.expect_output(0, &unpacked("move-back finish"), &["Pacemaker manages"])?;
    world.expect_output(0, &old("cibadmin -Q -o status"), &["remote_node=\"true\""])?;
    world.run_ok(0, &old(enable))?;
    world.until_output(0, &old(locate), &on_remote)?;
    world.check_never_active_twice()
}

fn unprepared(world: &mut World) -> TestResult {
    world.cluster.set_up("mycluster")?;
    world.cluster.start_all()?;
    world.host(0).write_file("/run/configuration.xml", RESOURCES)?;
    world.run_ok(0, "cibadmin --replace --scope configuration --xml-file /run/configuration.xml && attrd_updater -n link -U up")?;
    world.wait_started_on(0, "ruled", 0)?;
    world.run_ok(0, "pcs property set maintenance-mode=true && pcs cluster stop --all")?;
    for node in 0..2 {
        world.run_ok(node, "rm -r /var/lib/pacemaker/cib/raft")?;
    }
    world.cluster.start_all()?;
    world.until_output(0, "pcs property", &["systole-move=\"arrived"])?;
    for line in [
        "pcs property set maintenance-mode=false",
        "pcs property unset maintenance-mode",
        "crm_attribute -n maintenance-mode -D",
    ] {
        world.expect_failure(1, line, &["Stop ruled (ser1)", "--force"])?;
    }
    world.expect_output(0, "pcs property", &["maintenance-mode=true"])?;
    world.run_ok(1, "pcs property set maintenance-mode=false --force")?;
    world.until_output(0, "crm_resource -W -r ruled", &["NOT running"])?;
    world.until_absent(0, "pcs property", "systole-move")
}

fn with_lost_node(world: &mut World) -> TestResult {
    world.cluster.set_up("mycluster")?;
    world.cluster.start_all()?;
    world.run_ok(0, "pcs property set stonith-enabled=false && pcs resource create kept ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location kept prefers ser2 && pcs resource enable kept")?;
    world.wait_started_on(0, "kept", 1)?;
    world.run_ok(0, "pcs property set maintenance-mode=true && pcs cluster stop --all")?;
    for node in 0..3 {
        world.run_ok(node, "rm -r /var/lib/pacemaker/cib/raft")?;
    }
    world.run_ok(0, "pcs cluster start ser1 ser2")?;
    world.until_output(0, "pcs status", &["pcs quorum unblock"])?;
    let remove = "pcs cluster node remove ser3 --skip-offline";
    world.expect_failure(0, remove, &["pcs quorum unblock", "No node was removed"])?;
    world.expect_failure(0, "pcs quorum unblock --yes", &["ser3 is up"])?;
    world.crash(2)?;
    world.run_ok(0, "pcs quorum unblock --yes")?;
    world.until_output(1, "pcs property", &["systole-move=\"arrived"])?;
    world.until_output(1, "crm_resource -W -r kept", &["ser2"])?;
    world.run_ok(0, remove)?;
    world.run_ok(0, "pcs property set maintenance-mode=false")?;
    world.wait_started_on(0, "kept", 1)
}
