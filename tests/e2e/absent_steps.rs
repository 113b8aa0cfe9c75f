//! Tests every command that contacts other hosts while one of three nodes is down.
//!
//! A command that cannot reach all hosts must change nothing and name the missing host, unless the
//! user asks to skip that host.

use crate::scenario::{Scenario, scenario};
use crate::steps::{Step, exits_with, fails, succeeds};
use crate::world::World;

pub(crate) const TESTS: &[Scenario] = &[
    scenario("every_command_about_hosts_says_who_is_down_and_leaves_nothing_half_done", || {
        World::with_hosts(4, 2, |world| {
            crate::steps::execute(world, FORMING)?;
            world.crash(2)?;
            world.wait_online(0, 2)?;
            let absent = [MEMBERS, REMOTE, FILES, OTHERS, STOPPED];
            absent.iter().try_for_each(|table| crate::steps::execute(world, table))?;
            world.cluster.reboot(2)?;
            crate::steps::execute(world, RETURNED)?;
            world.crash(2)?;
            crate::steps::execute(world, DESTROYED)
        })
    }),
    scenario("one_of_a_pair_goes_on_when_an_operator_says_that_the_other_is_off", || {
        World::with_cluster(2, 1, |world| crate::steps::execute(world, UNBLOCKED))
    }),
];

pub(crate) const TABLES: &[&[Step]] =
    &[FORMING, MEMBERS, REMOTE, FILES, OTHERS, STOPPED, DESTROYED];

/// The `pcs` commands that contact other hosts although their help lists no option for doing so.
pub(crate) const MULTI_HOST_COMMANDS: &[&str] = &[
    "booth config",
    "booth pull",
    "cluster auth",
    "cluster corosync",
    "cluster destroy",
    "cluster disable",
    "cluster enable",
    "cluster doctor",
    "cluster drill",
    "cluster report",
    "cluster rolling-restart",
    "cluster setup",
    "config restore",
    "dr set-recovery-site",
    "dr status",
    "host auth",
    "host deauth",
    "pcsd status",
    "status pcsd",
    "stonith sbd config",
    "stonith sbd status",
];

const FILE: &str = "cat /etc/corosync/corosync.conf";
const NO_FILE: &str = "ls /etc/corosync/corosync.conf";
const SKIP: &str = "ser3 (No route to host), use --skip-offline to override";

const FORMING: &[Step] = &[
    succeeds(0, "pcs host auth ser1 ser2 ser3 ser4 -u hacluster -p laboratory", &[]),
    succeeds(
        0,
        "pcs cluster setup c ser1 addr=172.25.0.1 ser2 addr=172.25.0.2 ser3 addr=172.25.0.3 \
         totem token=1000 --start --wait=90",
        &["ser3: Cluster started"],
    ),
    succeeds(0, "pcs host auth far addr=172.25.0.3 -u hacluster -p laboratory", &[]),
    succeeds(0, "pcs property set stonith-enabled=false", &[]),
    succeeds(0, "pcs config backup /run/all", &[]),
    // Make connections to the stopped host fail immediately. Otherwise each command would wait for
    // a timeout.
    succeeds(0, "ip route add unreachable 172.25.0.3", &[]),
    succeeds(1, "ip route add unreachable 172.25.0.3", &[]),
];

const MEMBERS: &[Step] =
    &[
        fails(
            0,
            "pcs host auth ser2 ser3 -u hacluster -p laboratory",
            &["ser2: Authorized", "Unable to communicate with ser3 (No route to host)"],
        ),
        fails(0, "pcs cluster auth -u hacluster -p laboratory", &["communicate with ser3"]),
        fails(0, "pcs cluster setup other ser3 ser4", &["Unable to connect to ser3"]).then(
            3,
            NO_FILE,
            &["No such file"],
        ),
        fails(0, "pcs cluster start --all", &["unable to start all nodes", "connect to ser3"])
            .then(0, "pcs status nodes", &["Online: ser1 ser2\n", "Offline: ser3"]),
        fails(0, "pcs cluster start ser3 --wait=5", &["unable to start nodes", "connect to ser3"]),
        fails(0, "pcs cluster stop ser3", &["unable to stop nodes", "connect to ser3"]),
        fails(0, "pcs cluster enable --all", &["ser2: Cluster Enabled", "unable to enable all"])
            .then(1, "pcs status", &["pacemaker: active/enabled"]),
        fails(0, "pcs cluster disable --all", &["ser2: Cluster Disabled", "unable to disable all"])
            .then(1, "pcs status", &["pacemaker: active/disabled"]),
        fails(0, "pcs cluster node add ser4 addr=172.25.0.4 --start", &[SKIP])
            .then(3, NO_FILE, &["No such file"])
            .then_absent(1, FILE, "ser4"),
        succeeds(
            0,
            "pcs cluster node add ser4 addr=172.25.0.4 --start --wait=90 --skip-offline",
            &["ser4"],
        )
        .then(1, "pcs status nodes", &["Online: ser1 ser2 ser4", "Offline: ser3"]),
        fails(0, "pcs cluster node remove ser4", &[SKIP]).then(1, FILE, &["ser4"]),
        fails(0, "pcs cluster node remove ser4 --skip-offline", &["loss of the quorum"]).then(
            1,
            FILE,
            &["ser4"],
        ),
        succeeds(
            0,
            "pcs cluster node remove ser4 --skip-offline --force",
            &["ser4: Successfully destroyed"],
        )
        .then_absent(1, FILE, "ser4")
        .then_absent(1, "pcs status nodes", "ser4"),
        fails(0, "pcs cluster node delete ser3", &[SKIP]).then(1, FILE, &["ser3"]),
        fails(0, "pcs cluster node clear ser3", &["is in corosync.conf"]),
    ];

const SKIP_FAR: &str = "far (No route to host), use --skip-offline to override";
const RESOURCES: &str = "cibadmin --query --scope resources";
const IS_MEMBER: &str = "is the name of a cluster node";

/// `far` is another name for the host that is down.
const REMOTE: &[Step] = &[
    fails(0, "pcs cluster node add-remote far", &[SKIP_FAR]).then_absent(0, RESOURCES, "far"),
    succeeds(0, "pcs cluster node add-remote far meta target-role=Stopped --skip-offline", &[]),
    fails(0, "pcs cluster node delete-remote far", &[SKIP_FAR]),
    fails(0, "pcs cluster node remove-remote far", &[SKIP_FAR]).then(0, RESOURCES, &["far"]),
    succeeds(0, "pcs cluster node remove-remote far --skip-offline", &[])
        .then_absent(0, RESOURCES, "far"),
    succeeds(0, "pcs resource create vm ocf:heartbeat:Dummy --disabled", &[]),
    fails(0, "pcs cluster node add-guest far vm", &[SKIP_FAR]).then_absent(0, RESOURCES, "far"),
    succeeds(0, "pcs cluster node add-guest far vm --skip-offline", &[]),
    fails(0, "pcs cluster node delete-guest far", &[SKIP_FAR]),
    fails(0, "pcs cluster node remove-guest far", &[SKIP_FAR]).then(0, RESOURCES, &["far"]),
    succeeds(0, "pcs cluster node remove-guest far --skip-offline", &[])
        .then_absent(0, RESOURCES, "far"),
    // No command turns a cluster node into a remote node.
    fails(0, "pcs cluster node add-remote ser2", &[IS_MEMBER]),
    fails(0, "pcs cluster node add-remote ser2 --force", &[IS_MEMBER]),
    fails(0, "pcs resource create ser2 ocf:pacemaker:remote --force", &[IS_MEMBER]),
    fails(0, "pcs resource meta vm remote-node=ser2 --force", &["ser2"])
        .then_absent(0, RESOURCES, "ser2"),
    exits_with(0, "crm_resource -r vm --meta -p remote-node -v ser2", 2, &[IS_MEMBER])
        .then_absent(0, RESOURCES, "ser2"),
    exits_with(
        1,
        "cibadmin -C -o resources -X \
         '<primitive id=\"SER2\" class=\"ocf\" provider=\"pacemaker\" type=\"remote\"/>'",
        2,
        &[IS_MEMBER],
    )
    .then_absent(0, RESOURCES, "SER2"),
    succeeds(0, "pcs resource delete vm", &[]),
];

const FILES: &[Step] = &[
    fails(0, "pcs cluster link add ser1=172.25.1.1 ser2=172.25.1.2 ser3=172.25.1.3", &[SKIP])
        .then_absent(1, FILE, "ring1_addr"),
    succeeds(
        0,
        "pcs cluster link add ser1=172.25.1.1 ser2=172.25.1.2 ser3=172.25.1.3 --skip-offline",
        &["ser2: Succeeded"],
    )
    .then(1, FILE, &["ring1_addr"]),
    fails(0, "pcs cluster link update 1 options link_priority=7", &[SKIP]).then_absent(
        1,
        FILE,
        "link_priority",
    ),
    succeeds(0, "pcs cluster link update 1 options link_priority=7 --skip-offline", &[]).then(
        1,
        FILE,
        &["knet_link_priority: 7"],
    ),
    fails(0, "pcs cluster link delete 1", &[SKIP]).then(1, FILE, &["ring1_addr"]),
    fails(0, "pcs cluster link remove 1", &[SKIP]).then(1, FILE, &["ring1_addr"]),
    succeeds(0, "pcs cluster link remove 1 --skip-offline", &[]).then_absent(1, FILE, "ring1_addr"),
    fails(0, "pcs cluster config update totem token=1200", &[SKIP]).then_absent(1, FILE, "1200"),
    succeeds(0, "pcs cluster config update totem token=1200 --skip-offline", &["ser2: Succeeded"])
        .then(1, FILE, &["token: 1200"]),
    fails(0, "pcs cluster config uuid generate --force", &[SKIP]),
    fails(0, "pcs quorum update wait_for_all=1", &[SKIP]).then_absent(1, FILE, "wait_for_all"),
    succeeds(0, "pcs quorum update wait_for_all=1 --skip-offline", &["ser2: Succeeded"]).then(
        1,
        "pcs quorum config",
        &["wait_for_all: 1"],
    ),
    succeeds(0, "pcs quorum update wait_for_all= --skip-offline", &[]).then_absent(
        1,
        FILE,
        "wait_for_all",
    ),
    fails(0, "pcs quorum device add model net host=ser1 algorithm=lms", &[SKIP]),
    succeeds(
        0,
        "pcs quorum device add model net host=ser1 port=1 algorithm=lms tls=off --skip-offline",
        &["ser2: Succeeded", "does not vote for ser2"],
    ),
    fails(0, "pcs quorum device update model host=r", &[SKIP]).then_absent(1, FILE, "host: r"),
    fails(0, "pcs quorum device delete", &[SKIP]).then(1, FILE, &["host: ser1"]),
    fails(0, "pcs quorum device remove", &[SKIP]).then(1, FILE, &["host: ser1"]),
    succeeds(0, "pcs quorum device remove --skip-offline", &[]).then_absent(1, FILE, "host: ser1"),
    fails(0, "pcs cluster sync", &[SKIP]),
    succeeds(0, "pcs cluster sync --skip-offline", &["ser2: Succeeded"]),
    fails(0, "pcs cluster sync corosync", &[SKIP]),
    succeeds(0, "pcs cluster sync corosync --skip-offline", &["ser2: Succeeded"]),
    fails(0, "pcs cluster corosync ser3", &["connect to ser3"]),
    succeeds(0, "pcs cluster reload corosync", &[]),
];

const OTHERS: &[Step] = &[
    fails(0, "pcs stonith sbd enable device=/run/disk", &[SKIP]),
    fails(0, "pcs stonith sbd disable", &[SKIP]),
    succeeds(0, "pcs stonith sbd disable --skip-offline", &["ser2: sbd disabled"]),
    succeeds(0, "pcs stonith sbd status", &["ser2: YES |  NO |  NO", "ser3: N/A | N/A | N/A"]),
    fails(0, "pcs stonith update-scsi-devices F set a", &["Fence device 'F' does not exist"]),
    fails(0, "pcs stonith sbd config", &["configuration from node 'ser3'"]),
    succeeds(0, "pcs pcsd status", &["ser2: Online", "ser3: Offline"]),
    exits_with(0, "pcs pcsd status ser3", 2, &["ser3: Offline"]),
    succeeds(0, "pcs status pcsd", &["ser3: Offline"]),
    succeeds(0, "pcs quorum status", &["Quorate:          Yes"]),
    succeeds(0, "pcs status", &["OFFLINE: [ ser3 ]"]),
    fails(0, "pcs pcsd sync-certificates", &[SKIP]),
    succeeds(0, "pcs pcsd sync-certificates --skip-offline", &["ser2: Success"]).then(
        1,
        "pcs pcsd status",
        &["ser1: Online", "ser3: Offline"],
    ),
    succeeds(0, "pcs booth setup sites 172.25.0.1 172.25.0.2 arbitrators 172.25.0.4", &[]),
    fails(0, "pcs booth sync", &[SKIP]).then(1, "pcs booth config", &["No such file"]),
    succeeds(0, "pcs booth sync --skip-offline", &["ser2: Booth config saved"]),
    fails(0, "pcs booth pull ser3", &["connect to ser3"]).then(
        0,
        "pcs booth config",
        &["arbitrator = 172.25.0.4"],
    ),
    fails(0, "pcs booth config ser3", &["connect to ser3"]),
    succeeds(0, "pcs cluster report /run/report", &["ser2: Collected", "ser3"]),
    fails(0, "pcs cluster doctor", &["ser3 cannot be checked"]),
    fails(0, "pcs cluster drill --yes", &["ser3"]),
    fails(0, "pcs cluster rolling-restart --yes", &["ser3"]),
    succeeds(3, "pcs cluster setup there ser4 totem token=1000 --start --wait=90", &[]),
    fails(0, "pcs dr set-recovery-site ser4", &["connect to ser3"])
        .then(3, "pcs dr config", &["not configured"])
        .then(1, "pcs dr config", &["not configured"]),
    fails(0, "pcs dr status", &["not configured"]),
    fails(0, "pcs dr destroy --skip-offline", &["not configured"]),
];

const STOPPED: &[Step] = &[
    fails(0, "pcs config restore /run/all.tar.bz2", &["connect to ser3", "all of its nodes"]),
    fails(0, "pcs cluster stop --all", &["ser3", "unable to stop all nodes"]).then(
        1,
        "pcs status",
        &["not currently running"],
    ),
    fails(0, "pcs cluster rename other", &[SKIP]).then(1, FILE, &["cluster_name: c"]),
    succeeds(0, "pcs cluster rename other --skip-offline", &["ser2: Succeeded"]).then(
        1,
        FILE,
        &["cluster_name: other"],
    ),
    succeeds(0, "pcs cluster rename c --skip-offline", &["ser2: Succeeded"]),
    fails(0, "pcs cluster authkey corosync", &[SKIP]),
    fails(0, "pcs cluster authkey sync", &[SKIP]),
    fails(0, "pcs cluster node rename-corosync ser2 second", &[SKIP])
        .then_absent(1, FILE, "second"),
    succeeds(0, "pcs cluster node rename-corosync ser2 second --skip-offline", &["Succeeded"])
        .then(1, FILE, &["name: second"]),
    fails(0, "pcs cluster start second", &["pcs host auth second"]),
    succeeds(0, "pcs host auth second addr=172.25.0.2 -u hacluster -p laboratory", &[]),
    succeeds(0, "pcs cluster node rename-corosync second ser2 --skip-offline", &["Succeeded"]),
    succeeds(0, "pcs cluster start ser1 ser2 --wait=90", &["ser2: Cluster started"]),
    succeeds(0, "pcs cluster node remove ser3 --skip-offline", &[])
        .then_absent(1, FILE, "ser3")
        .then_absent(1, "pcs status nodes", "ser3"),
    succeeds(0, "pcs host deauth ser3", &[]).then(
        1,
        "pcs pcsd status ser3",
        &["Unable to authenticate"],
    ),
];

/// The test steps after ser3, which was removed from the cluster while it was down, has rebooted.
/// It must detect its removal and not disturb the cluster.
const RETURNED: &[Step] = &[
    succeeds(0, "ip route del unreachable 172.25.0.3", &[]),
    succeeds(1, "ip route del unreachable 172.25.0.3", &[]),
    succeeds(
        2,
        "pcs cluster start --wait=30",
        &["it waits: this node was removed from the cluster"],
    )
    .then(0, "pcs status nodes", &["Online: ser1 ser2\n"]),
    succeeds(2, "pcs cluster destroy", &[]),
    succeeds(0, "pcs host auth ser3 -u hacluster -p laboratory", &["ser3: Authorized"]),
    succeeds(0, "pcs cluster node add ser3 addr=172.25.0.3 --start --wait=90", &["ser3"]).then(
        1,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3"],
    ),
];

const DESTROYED: &[Step] =
    &[fails(0, "pcs cluster destroy --all", &["ser2: Successfully destroyed", "connect to ser3"])
        .then(0, NO_FILE, &["No such file"])
        .then(1, NO_FILE, &["No such file"])];

const UNBLOCKED: &[Step] =
    &[
        succeeds(0, "pcs property set dc-deadtime=2s", &[]),
        succeeds(0, "pcs resource create R ocf:heartbeat:Dummy --wait=60", &["is running"]),
        fails(0, "pcs quorum unblock --force", &["not waiting for nodes"]),
        succeeds(0, "pcs cluster stop --all", &[]),
        succeeds(0, "pcs cluster start", &[]).then(
            0,
            "pcs quorum status",
            &["Quorate:          No", "Total votes:      1"],
        ),
        fails(0, "pcs quorum expected-votes 1", &["pcs stonith confirm ser2", "were not changed"]),
        fails(0, "pcs quorum unblock", &["'ser2' is not powered off", "use --force to override"])
            .then(0, "pcs quorum status", &["Quorate:          No"]),
        succeeds(0, "pcs quorum unblock --force", &["Waiting for nodes canceled"]).then(
            0,
            "pcs resource status R",
            &["Started ser1"],
        ),
        succeeds(0, "pcs property set cluster-recheck-interval=12min", &[]),
        succeeds(0, "pcs cluster start ser2 --wait=90", &["ser2: Cluster started"])
            .then(1, "pcs status nodes", &["Online: ser1 ser2"])
            .then(1, "cibadmin -Q --local", &["12min"]),
        fails(0, "pcs quorum unblock --force", &["not waiting for nodes"]),
    ];
