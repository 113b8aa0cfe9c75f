//! Tests the commands that set up, show, change and remove a quorum device, against the installed
//! corosync-qnetd. `splits` tests the failures of nodes, networks and the device.

use lab::qnetd::Qnetd;

use serde_json::{Value, json};

use crate::json::select;
use crate::needs::{Need, QNETD};
use crate::problems::{DOCTOR, Kind, STATUS, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::steps::{Step, execute, exits_with, fails, succeeds};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_quorum_device_is_added_changed_and_removed_while_the_cluster_runs", || {
        World::with_hosts(4, 1, commands)
    })
    .needs(&[QNETD]),
    scenario("a_quorum_device_replaces_the_tie_breaker_of_a_running_pair_with_watchdogs", || {
        World::with_hosts(3, 1, watchdogs)
    })
    .needs(&[QNETD]),
    scenario("a_pair_with_watchdogs_survives_a_failure_just_after_the_token_was_raised", || {
        World::with_hosts(3, 1, raised_token)
    })
    .needs(&[QNETD]),
    scenario("a_quorum_device_accepts_certificates_that_were_made_step_by_step", || {
        World::with_hosts(2, 1, step_by_step)
    })
    .needs(&[QNETD]),
    scenario("the_original_pcsd_issues_the_certificate_of_a_quorum_device", || {
        World::with_hosts(3, 1, original_pcsd)
    })
    .needs(&[QNETD, Need::File("/usr/share/pcsd/pcsd", "pcs")]),
];

/// The nodes are ser1 and ser2, ser3 has the device, and ser4 joins later.
fn commands(world: &mut World) -> TestResult {
    world.cluster.set_up_with("shop", 2, "")?;
    world.run_ok(0, "pcs cluster start --all --wait=90")?;
    world.run_ok(0, "pcs property set stonith-enabled=false")?;
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy --wait=60")?;
    [ADD, SHOW, REFUSED_UPDATES, UPDATE, NODES, REMOVE]
        .iter()
        .try_for_each(|steps| execute(world, steps))?;
    check_never_stopped(world, 0)?;
    execute(world, STOPPED)
}

/// Makes the certificates with the commands that deployment tools run on each host.
fn step_by_step(world: &mut World) -> TestResult {
    let device = Qnetd::boot(&mut world.cluster)?;
    world.cluster.set_up_with("shop", 2, "")?;
    let tool = "corosync-qdevice-net-certutil";
    let stored_file = |line: &str| {
        let line = format!("base64 -w0 $({line} | sed -n 's/^Certificate.* stored in //p')");
        world.run_ok(0, &line).map(|output| output.stdout)
    };
    let receive = |text: &str| format!("echo {} | base64 -d > /run/file &&", text.trim());

    let ca = "base64 -w0 /etc/corosync/qnetd/nssdb/qnetd-cacert.crt";
    let ca = device.must(&world.cluster, ca)?.stdout;
    world.run_ok(0, &format!("echo {ca} | fold | pcs -- qdevice net-client setup"))?;
    world.run_ok(1, &format!("{} {tool} -i -c /run/file", receive(&ca)))?;
    let request = stored_file(&format!("{tool} -r -n shop"))?;
    let sign = format!("echo {request} | pcs qdevice sign-net-cert-request --name shop");
    let signed = device.must(&world.cluster, &sign)?.stdout;
    let pkcs12 = stored_file(&format!("{} {tool} -M -c /run/file", receive(&signed)))?;
    world.run_ok(0, &format!("echo {pkcs12} | pcs -- qdevice net-client import-certificate"))?;
    world.run_ok(1, &format!("{} {tool} -m -c /run/file", receive(&pkcs12)))?;

    for node in 0..2 {
        world.run_ok(
            node,
            "pcs quorum device add model net host=qnetd algorithm=ffsplit tls=required \
             --corosync_conf=/etc/corosync/corosync.conf",
        )?;
    }
    world.cluster.start_all()?;
    device.wait_for_votes(&world.cluster, 2)?;
    (0..2).try_for_each(|node| {
        world.until_output(node, "corosync-qdevice-tool -sv", &["Yes (client certificate sent)"])
    })
}

const CONF: &str = "cat /etc/corosync/corosync.conf";
const CERTIFICATES: &str = "ls /etc/corosync/qdevice/net/nssdb";
const VOTES: &str = "The quorum device at ser3:5403 votes.";

fn check_never_stopped(world: &World, host: usize) -> TestResult {
    let operation = |action| json!({"kind": "operation", "resource": "web", "action": action});
    let events = world.expect_json(host, "pcs status history web", &json!([operation("start")]))?;
    ensure(select(&events, &operation("stop")).is_empty(), || {
        format!("a change has stopped the resource: {events}")
    })
}

fn until_device(world: &World, host: usize, device: &Value) -> TestResult {
    world.until_json(host, STATUS, &json!({"quorum_device": device})).map(drop)
}

/// Waits until the device votes for the partition of a host, over TLS.
fn granted<const HOST: usize>(world: &World) -> TestResult {
    until_device(world, HOST, &json!({"vote": "Granted", "tls_active": true}))
}

/// Waits until `pcs cluster doctor` reports a problem of this kind with this remedy.
fn advises(world: &World, kind: Kind, command: &str) -> TestResult {
    let finding = json!([{"kind": kind, "remedy_details": {"command": command}}]);
    world.until_json(0, DOCTOR, &finding).map(drop)
}

const ADD: &[Step] = &[
    fails(0, DOCTOR, &["pcs quorum device add"])
        .then_check(|world| world.expect_reported(0, DOCTOR, Kind::EvenVotes, &[]).map(drop)),
    fails(
        0,
        "pcs quorum device add model net host=ser3 algorithm=ffsplit",
        &["ser3: Quorum device 'net' has not been initialized", "Nothing was changed"],
    )
    .then_absent(1, CONF, "device")
    .then(1, CERTIFICATES, &["No such file"]),
    fails(2, "pcs qdevice start net", &["pcs qdevice setup model net"]),
    succeeds(2, "pcs qdevice setup model net --enable", &["initialized", "device enabled"]),
    fails(2, "pcs qdevice status net", &["is not running"]),
    succeeds(
        2,
        "echo 'COROSYNC_QNETD_OPTIONS=\"-s none\"' > /etc/default/corosync-qnetd; \
         pcs qdevice start net; rm /etc/default/corosync-qnetd",
        &["Unable to start corosync-qnetd", "tls must be"],
    ),
    succeeds(2, "pcs qdevice setup model net --start", &["keeps its certificates", "started"]),
    // A file in place of the directory makes one node fail.
    succeeds(1, "touch /etc/corosync/qdevice", &[]),
    fails(
        0,
        "pcs quorum device add model net host=ser3 algorithm=ffsplit",
        &["ser2: ", "not changed"],
    )
    .then_absent(0, CONF, "device")
    .then(0, CERTIFICATES, &["No such file"]),
    succeeds(1, "rm /etc/corosync/qdevice", &[]),
    succeeds(
        0,
        "pcs quorum device add model net host=ser3 algorithm=ffsplit --plan",
        &["a new certificate from the quorum device ser3", "two_node"],
    )
    .then(0, CERTIFICATES, &["No such file"]),
    succeeds(
        0,
        "pcs quorum device add model net host=ser3 algorithm=ffsplit tls=required",
        &["Setting up qdevice certificates", "ser2: Succeeded", VOTES],
    )
    .then_absent(1, CONF, "two_node"),
];

const SHOW: &[Step] = &[
    succeeds(1, STATUS, &["ser3:5403"]).then_check(|world| {
        let device = json!({"host": "ser3", "port": 5403, "algorithm": "FiftyFifty", "votes": 1});
        until_device(world, 1, &device).and_then(|()| granted::<1>(world))
    }),
    succeeds(
        1,
        "pcs quorum status",
        &["Total votes:      3", "Quorate Qdevice", "A,V,NMW ser1", "1            Qdevice"],
    ),
    succeeds(1, "pcs quorum device status", &["QNetd host:\t\tser3:5403", "State:\t\t\tConnected"]),
    succeeds(1, "corosync-qdevice-tool -sv", &["Yes (client certificate sent)", "Yes (cast vote)"]),
    succeeds(
        2,
        "pcs qdevice status net --full shop",
        &["Node ID 2", "client certificate verified"],
    ),
    fails(2, "pcs qdevice stop net", &["used by cluster(s): 'shop'"]),
    fails(2, "pcs qdevice destroy net", &["used by cluster(s): 'shop'"]),
    fails(0, "pcs cluster doctor", &[]).then_absent(0, "pcs cluster doctor", "quorum"),
    succeeds(2, "pcs qdevice kill net", &[]).then_check(|world| {
        until_device(world, 1, &json!({"failure": "Refused"}))?;
        world.until_problem(1, Kind::QuorumDeviceUnreachable, &[])?;
        world.until_output(1, STATUS, &["partition with quorum"])?;
        world.expect_reported(0, DOCTOR, Kind::QuorumDeviceUnreachable, &[])?;
        world.expect_reported(0, DOCTOR, Kind::NoRedundancy, &[]).map(drop)
    }),
    succeeds(0, "pcs cluster stop ser2", &[]).then(
        0,
        "pcs status",
        &["OFFLINE: [ ser2 ]", "partition with quorum"],
    ),
    succeeds(0, "pcs cluster start ser2 --wait=90", &[]),
    succeeds(2, "pcs qdevice start net", &[]).then_check(granted::<0>),
];

/// The server gets stricter options for these steps. No step changes a node.
const REFUSED_UPDATES: &[Step] = &[
    succeeds(
        2,
        "echo 'COROSYNC_QNETD_OPTIONS=\"-s req -S heartbeat_interval_max=9000\"' \
         > /etc/default/corosync-qnetd && pcs qdevice stop net --force && pcs qdevice start net; \
         rm /etc/default/corosync-qnetd",
        &["started"],
    )
    .then(2, "pcs qdevice status net", &["Node ID 1", "Node ID 2"]),
    fails(0, "pcs quorum device update model port=5404", &["from 'ser1', 'ser2': it refuses"]),
    fails(0, "pcs quorum device update model tls=off", &["it requires TLS", "--force"]),
    fails(0, "pcs quorum device update timeout=20000", &["the heartbeat interval", "--force"]),
    // Only ser2 fails at the device's other address, and it is not the node that takes the command.
    succeeds(2, "ip address add 172.25.0.33/32 dev lo", &[]),
    succeeds(1, "ip route add unreachable 172.25.0.33", &[]),
    fails(0, "pcs quorum device update model host=172.25.0.33", &["from 'ser2': it is unreach"])
        .then(1, CONF, &["host: ser3", "tls: required"]),
    // The cluster's own nodes at that address are no obstacle.
    succeeds(1, "ip route del unreachable 172.25.0.33", &[]),
    succeeds(0, "pcs quorum device update model host=172.25.0.33 --plan", &["172.25.0.33"]),
    // A device that is down does not block a change of its settings.
    succeeds(2, "pcs qdevice stop net --force", &[]),
    succeeds(0, "pcs quorum device update timeout=20000 --plan", &["20000"]),
    succeeds(2, "pcs qdevice start net", &[]).then_check(granted::<0>),
];

const UPDATE: &[Step] = &[
    fails(0, "pcs quorum device update model host=127.0.0.1", &["it refuses", "--force"]).then(
        1,
        CONF,
        &["host: ser3"],
    ),
    // This check of the new address includes the TLS handshake.
    succeeds(0, "pcs quorum device update model force_ip_version=4", &[VOTES]),
    succeeds(
        0,
        "pcs quorum device update model algorithm=lms heuristics mode=on exec_disk=/bin/false",
        &[VOTES],
    )
    .then_check(|world| {
        let failed = json!([{"name": "disk", "cause": {"Exited": {"code": 1}}}]);
        until_device(
            world,
            1,
            &json!({"algorithm": "LastManStanding", "votes": 1, "heuristics": {"failed": failed}}),
        )
    })
    .then(2, "pcs qdevice status net", &["LMS"]),
    succeeds(0, "pcs quorum device heuristics remove", &[]).then_check(|world| {
        until_device(world, 1, &json!({"heuristics": {"mode": "Off", "failed": []}}))?;
        world.until_no_problem(1, Kind::HeuristicsFailed)
    }),
    fails(0, "pcs quorum device update model algorithm=best --force", &["could not vote"]),
    succeeds(0, "pcs quorum device update model algorithm=ffsplit tls=off", &[VOTES]).then_check(
        |world| {
            advises(world, Kind::QuorumDeviceSetting, "pcs quorum device update model tls=required")
        },
    ),
    succeeds(0, "pcs quorum device update model tls=on tie_breaker=2", &["certificates", VOTES]),
    succeeds(1, "rm -r /etc/corosync/qdevice/net/nssdb", &[]).then_check(|world| {
        let finding = world.expect_reported(0, DOCTOR, Kind::QuorumDeviceCertificate, &["ser2"])?;
        check_remedy(&finding, "pcs quorum device update model host=ser3")
    }),
    succeeds(0, "pcs quorum device update model host=ser3", &["certificates", VOTES])
        .then_check(|world| world.until_count(0, DOCTOR, Kind::QuorumDeviceCertificate, 0)),
];

const NODES: &[Step] = &[
    fails(0, "pcs cluster node add ser4 --arbitrator", &["quorum device"]),
    succeeds(0, "pcs cluster node add ser4 --start --wait=90", &["qdevice certificates"])
        .then_check(granted::<3>),
    fails(0, DOCTOR, &[]).then_check(|world| {
        advises(world, Kind::QuorumDeviceSetting, "pcs quorum device update model algorithm=lms")
    }),
    fails(0, "pcs cluster node remove ser2", &["tie breaker of the quorum device"]),
    succeeds(0, "pcs cluster node remove ser4", &[]).then(3, CERTIFICATES, &["No such file"]).then(
        0,
        "corosync-quorumtool -s",
        &["Expected votes:   3", "Total votes:      3"],
    ),
];

const REMOVE: &[Step] = &[
    succeeds(0, "pcs config backup /run/saved", &[]),
    succeeds(0, "pcs quorum device remove", &["Removing qdevice certificates"])
        .then(1, "corosync-quorumtool -s", &["2Node Quorate", "Expected votes:   2"])
        .then(1, CERTIFICATES, &["No such file"]),
    exits_with(0, "corosync-qdevice-tool -s", 3, &["has no quorum device"]),
];

const STOPPED: &[Step] = &[
    succeeds(0, "pcs cluster stop ser2", &[]),
    fails(0, "pcs quorum device add model net host=ser3 algorithm=ffsplit", &["Without 'ser2'"]),
    succeeds(0, "pcs cluster stop --all", &[]),
    succeeds(0, "pcs config restore /run/saved.tar.bz2", &["qdevice certificates"]),
    succeeds(0, "pcs cluster start --all --wait=90", &[]).then_check(granted::<1>),
    succeeds(0, "pcs cluster stop --all && pcs cluster rename store", &["qdevice certificates"]),
    succeeds(0, "pcs cluster start --all --wait=90", &[]).then_check(granted::<1>),
    succeeds(0, "pcs cluster destroy --all", &[]).then(1, CERTIFICATES, &["No such file"]),
    succeeds(2, "pcs qdevice destroy net", &["files removed"]).then_absent(
        2,
        "ss -Hltn sport = :5403",
        "LISTEN",
    ),
];

/// A node that lost quorum would reset itself, and no later step could run there.
fn watchdogs(world: &mut World) -> TestResult {
    world.cluster.set_up_with("shop", 2, "")?;
    execute(world, WITH_WATCHDOGS)?;
    check_never_stopped(world, 1)
}

/// The new token exceeds the watchdog's timeout, and ser2 fails before ser1 may rely on it. The
/// survivor's daemon then restarts, and cannot wait a whole token for ser2.
fn raised_token(world: &mut World) -> TestResult {
    world.cluster.set_up_with("shop", 2, "")?;
    world.run_ok(1, "touch /var/lib/watchdog")?;
    world.run_ok(2, "pcs qdevice setup model net --start")?;
    for line in [
        "touch /var/lib/watchdog",
        "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8",
        "pcs cluster start --all --wait=90",
        "pcs quorum device add model net host=ser3 algorithm=ffsplit",
        "pcs resource create one ocf:test:journal --disabled",
        "pcs constraint location one prefers ser2",
        "pcs resource enable one",
    ] {
        world.run_ok(0, line)?;
    }
    world.wait_started_on(0, "one", 1)?;
    granted::<0>(world)?;
    world.run_ok(0, "pcs cluster config update totem token=15000")?;
    world.crash(1)?;
    world.wait_started_on(0, "one", 0)?;
    ensure(world.host(0).kill(&World::role("node"))? == 1, || "no daemon was killed".into())?;
    granted::<0>(world)?;
    world.wait_started_on(0, "one", 0)?;
    ensure(world.host(0).is_up(), || "ser1 was reset".to_owned())?;
    world.check_never_active_twice()
}

const PAIR_LIMIT: &str = "also resets the other node";

const WITH_WATCHDOGS: &[Step] = &[
    succeeds(0, "touch /var/lib/watchdog", &[]),
    succeeds(1, "touch /var/lib/watchdog", &[]),
    succeeds(2, "pcs qdevice setup model net --start", &[]),
    succeeds(
        0,
        "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=15",
        &[PAIR_LIMIT, "pcs quorum device add"],
    ),
    succeeds(0, "pcs cluster start --all --wait=90", &[]),
    succeeds(0, "pcs resource create web ocf:heartbeat:Dummy --wait=60", &[]),
    succeeds(0, "pcs quorum device add model net host=ser3 algorithm=ffsplit", &[VOTES])
        .then_absent(1, CONF, "auto_tie_breaker")
        .then_absent(0, "pcs cluster doctor", PAIR_LIMIT),
    succeeds(0, "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=15", &[])
        .then_absent(1, CONF, "auto_tie_breaker"),
    succeeds(0, "pcs quorum device remove", &["auto_tie_breaker quorum option will be enabled"])
        .then(1, "corosync-quorumtool -s", &["Flags:            Quorate AutoTieBreaker \n"])
        .then(0, "pcs cluster doctor", &[PAIR_LIMIT]),
    // A pair that is left after the removal of a node gets the tie breaker, too.
    succeeds(2, "touch /var/lib/watchdog", &[]),
    succeeds(0, "pcs cluster node add ser3 watchdog=/var/lib/watchdog", &[]),
    succeeds(0, "pcs quorum update auto_tie_breaker=", &[]),
    succeeds(
        0,
        "pcs cluster node remove ser3",
        &["auto_tie_breaker quorum option will be enabled"],
    )
    .then(1, CONF, &["auto_tie_breaker: 1"])
    .then_absent(1, CONF, "two_node"),
];

/// The device's host ser3 runs nothing of Systole.
fn original_pcsd(world: &mut World) -> TestResult {
    world.cluster.set_up_with("shop", 2, "")?;
    world.host(2).kill("pcsd")?;
    world.until_absent(2, "ss -Hltn sport = :2224", "LISTEN")?;
    world.run_ok(
        2,
        "export PATH=/usr/sbin:/usr/bin:/sbin:/bin; rm -f /var/lib/pcsd/* /run/pcsd.socket && \
         echo hacluster:original | chpasswd && mkdir -p /etc/corosync/qnetd /run/corosync-qnetd && \
         corosync-qnetd-certutil -i && corosync-qnetd && \
         for daemon in /usr/share/pcsd/pcsd /usr/sbin/pcsd; do $daemon >>/run/pcsd.out 2>&1 & done",
    )?;
    world.until_output(2, "ss -Hltnx", &[":2224", "pcsd-ruby.socket"])?;
    execute(
        world,
        &[
            succeeds(0, "pcs host auth ser3 -u hacluster -p original", &["ser3: Authorized"]),
            succeeds(
                0,
                "pcs quorum device add model net host=ser3 algorithm=ffsplit",
                &["ser2: Succeeded", "when the cluster starts"],
            ),
            succeeds(0, "pcs cluster start --all --wait=90", &[]).then_check(granted::<1>).then(
                2,
                "corosync-qnetd-tool -l -v",
                &["Node ID 2", "client certificate verified"],
            ),
        ],
    )
}
