//! Tests every command that manages hosts and their files, on three nodes and a fourth host that
//! joins and leaves.

use crate::scenario::{Scenario, scenario};
use crate::steps::{Step, exits_with, fails, succeeds};
use crate::world::World;

pub(crate) const TESTS: &[Scenario] =
    &[scenario("every_command_about_hosts_is_done_on_all_of_them", || {
        World::with_hosts(4, 2, |world| {
            TABLES.iter().try_for_each(|table| crate::steps::execute(world, table))
        })
    })];

pub(crate) const TABLES: &[&[Step]] =
    &[FORMING, JOINING, LINKS, QUORUM, DAEMONS, SECRETS, BOOTH, STOPPED];

/// The command that prints a host's `corosync.conf`.
const SHOW_COROSYNC_CONF: &str = "cat /etc/corosync/corosync.conf";

/// The command used to check that a host has no `corosync.conf`.
const LIST_COROSYNC_CONF: &str = "ls /etc/corosync/corosync.conf";

const FORMING: &[Step] = &[
    fails(0, "pcs cluster start", &["corosync.conf", "pcs cluster setup"]),
    fails(0, "pcs cluster setup c ser1 ser2", &["ser1", "pcs host auth"]),
    succeeds(
        0,
        "pcs host auth ser1 ser2 ser3 ser4 -u hacluster -p laboratory",
        &["ser1: Authorized", "ser4: Authorized"],
    ),
    succeeds(0, "pcs host deauth ser4", &[]),
    fails(0, "pcs host deauth ser4", &["'ser4' is not known to pcs"]),
    fails(0, "pcs cluster setup c ser1 ser4", &["ser4"]).then(0, LIST_COROSYNC_CONF, &["No such file"]),
    succeeds(
        0,
        "pcs cluster setup c ser1 ser2 --start --plan",
        &["Write new keys on ser1, ser2", "+     cluster_name: c", "Start the cluster on ser1, ser2"],
    )
    .then(0, LIST_COROSYNC_CONF, &["No such file"]),
    succeeds(
        0,
        "pcs cluster setup c ser1 addr=172.25.0.1 ser2 addr=172.25.0.2 ser3 addr=172.25.0.3 totem token=1000",
        &["successfully set up"],
    )
    .then(2, SHOW_COROSYNC_CONF, &["cluster_name: c", "ring0_addr: 172.25.0.3"]),
    fails(0, "pcs cluster setup d ser1", &["already", "use --force to override"])
        .then(0, SHOW_COROSYNC_CONF, &["cluster_name: c"]),
    succeeds(0, "pcs cluster start --all --wait=90", &["ser3: Cluster started"])
        .then(2, "pcs status nodes", &["Online: ser1 ser2 ser3"]),
    succeeds(1, "pcs property set stonith-enabled=false", &[]),
    succeeds(0, "pcs cluster enable --all", &["ser3: Cluster Enabled"])
        .then(2, "pcs status", &["pacemaker: active/enabled"]),
    succeeds(0, "pcs cluster disable ser3", &["ser3: Cluster Disabled"])
        .then(2, "pcs status", &["pacemaker: active/disabled"]),
    succeeds(0, "pcs cluster stop ser3", &["ser3: Stopping Cluster (pacemaker)..."])
        .then(0, "pcs status nodes", &["Online: ser1 ser2\n"]),
    succeeds(0, "pcs cluster start ser3 --wait=90", &["ser3: Cluster started"])
        .then(0, "pcs status nodes", &["Online: ser1 ser2 ser3"]),
    succeeds(1, "pcs cluster auth", &["cluster config files"]),
    succeeds(1, "pcs cluster corosync ser3", &["cluster_name: c"]),
    succeeds(1, "pcs cluster config", &["Cluster Name: c", "ser3"]),
    succeeds(1, "pcs cluster sync", &["ser3: Succeeded"]),
    succeeds(1, "pcs cluster sync corosync", &["ser3: Succeeded"]),
    succeeds(1, "pcs cluster reload corosync", &[]),
    succeeds(0, "pcs cluster config update totem token=1100", &["ser3: Succeeded"])
        .then(2, SHOW_COROSYNC_CONF, &["token: 1100"]),
    fails(0, "pcs cluster config uuid generate", &["use --force"]),
    succeeds(0, "pcs cluster config uuid generate --force", &["ser3: Succeeded"]),
    succeeds(0, "pcs cluster uidgid add uid=nobody", &[]).then(0, "pcs cluster uidgid", &["uid=nobody"]),
    succeeds(0, "pcs cluster uidgid delete uid=nobody", &[]).then_absent(0, "pcs cluster uidgid", "nobody"),
    succeeds(0, "pcs cluster uidgid add gid=nogroup", &[]),
    succeeds(0, "pcs cluster uidgid remove gid=nogroup", &[]).then_absent(0, "pcs cluster uidgid", "nogroup"),
];

const JOINING: &[Step] = &[
    fails(0, "pcs cluster node add ser4", &["ser4", "pcs host auth"]).then(
        2,
        SHOW_COROSYNC_CONF,
        &["ser3"],
    ),
    succeeds(0, "pcs host auth ser4 -u hacluster -p laboratory", &["ser4: Authorized"]).then(
        2,
        "pcs pcsd status ser4",
        &["ser4: Online"],
    ),
    succeeds(
        0,
        "pcs cluster node add ser4 addr=172.25.0.4 --start --enable --plan",
        &[
            "Write the cluster's keys on ser4",
            "+         ring0_addr: 172.25.0.4",
            "Start the cluster on ser4",
        ],
    )
    .then(3, LIST_COROSYNC_CONF, &["No such file"])
    .then_absent(1, SHOW_COROSYNC_CONF, "ser4"),
    succeeds(0, "pcs cluster node add ser4 addr=172.25.0.4 --start --wait=90 --enable", &["ser4"])
        .then(2, "pcs status nodes", &["Online: ser1 ser2 ser3 ser4"]),
    succeeds(3, "pcs cluster node remove ser1", &["ser1: Successfully destroyed cluster"])
        .then(3, "pcs status nodes", &["Online: ser2 ser3 ser4"])
        .then(0, LIST_COROSYNC_CONF, &["No such file"]),
    succeeds(3, "pcs cluster node add ser1 addr=172.25.0.1 --start --wait=90", &["ser1"]).then(
        0,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3 ser4"],
    ),
    succeeds(0, "pcs cluster node delete ser4", &["ser4: Successfully destroyed cluster"])
        .then_absent(2, SHOW_COROSYNC_CONF, "ser4")
        .then_absent(2, "pcs status nodes", "ser4"),
    // Add ser4 again, then remove it together with ser3 in one command. The removal of ser3 still
    // needs ser4 to take part.
    succeeds(0, "pcs cluster node add ser4 addr=172.25.0.4 --start --wait=90", &["ser4"]),
    succeeds(
        0,
        "pcs cluster node remove ser3 ser4 --force",
        &["ser3: Successfully", "ser4: Successfully"],
    )
    .then(1, "pcs status nodes", &["Online: ser1 ser2\n"]),
    succeeds(1, "pcs property set cluster-recheck-interval=11min", &[]),
    succeeds(0, "pcs cluster node add ser3 addr=172.25.0.3 --start --wait=90", &["ser3"]).then(
        2,
        "cibadmin -Q --local",
        &["11min"],
    ),
    fails(0, "pcs cluster node clear ser3", &["still in the cluster"]).then(
        0,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3"],
    ),
    succeeds(0, "pcs cluster node clear ser4", &[]).then_absent(0, "cibadmin -Q", "ser4"),
    fails(0, "pcs cluster node rename-cib ser3 third", &["rename-corosync ser3 third"]),
    succeeds(0, "pcs resource create D ocf:heartbeat:Dummy --disabled", &[]),
    succeeds(0, "pcs constraint location add here D old 5 --force", &[]),
    succeeds(0, "pcs cluster node rename-cib old ser3", &[]).then(
        2,
        "pcs constraint location",
        &["'ser3'"],
    ),
];

const LINKS: &[Step] =
    &[
        succeeds(
            0,
            "pcs cluster link add ser1=172.25.1.1 ser2=172.25.1.2 ser3=172.25.1.3",
            &["ser3: Succeeded"],
        )
        .then(2, "corosync-cfgtool -s", &["LINK ID 1"]),
        succeeds(0, "pcs cluster link update 1 options link_priority=5", &["ser3: Succeeded"])
            .then(2, SHOW_COROSYNC_CONF, &["knet_link_priority: 5"]),
        succeeds(0, "pcs cluster link delete 1", &["ser3: Succeeded"]).then_absent(
            2,
            SHOW_COROSYNC_CONF,
            "ring1_addr",
        ),
        succeeds(0, "pcs cluster link add ser1=172.25.1.1 ser2=172.25.1.2 ser3=172.25.1.3", &[]),
        succeeds(0, "pcs cluster link remove 1", &["ser3: Succeeded"]).then_absent(
            2,
            SHOW_COROSYNC_CONF,
            "ring1_addr",
        ),
        fails(0, "pcs cluster link remove 0", &["at least one must be left"]).then(
            2,
            SHOW_COROSYNC_CONF,
            &["ring0_addr"],
        ),
    ];

const QUORUM: &[Step] = &[
    succeeds(0, "pcs quorum config", &[]),
    succeeds(0, "corosync -t && corosync-cmapctl runtime.config.", &["knet_ping_timeout (u32)"])
        .then(0, "corosync-cmapctl -m stats", &["stats.knet.node2.link0.connected (u8) = 1"]),
    succeeds(0, "pcs quorum status", &["Quorate:          Yes"]),
    succeeds(0, "pcs quorum update wait_for_all=1", &["ser3: Succeeded"]).then(
        2,
        "pcs quorum config",
        &["wait_for_all: 1"],
    ),
    succeeds(0, "pcs quorum update wait_for_all=", &["ser3: Succeeded"]).then_absent(
        2,
        SHOW_COROSYNC_CONF,
        "wait_for_all",
    ),
    succeeds(
        0,
        "pcs quorum update wait_for_all=1 --plan",
        &["Write corosync.conf on ser", "+     wait_for_all: 1"],
    )
    .then_absent(0, SHOW_COROSYNC_CONF, "wait_for_all"),
    succeeds(0, "pcs quorum expected-votes 5", &[])
        .then(0, "corosync-quorumtool -s", &["Expected votes:   5"])
        .then(2, "corosync-quorumtool -s", &["Expected votes:   5"]),
    fails(0, "pcs quorum expected-votes 6", &["quorum needs 4", "nothing was done"]),
    succeeds(1, "pcs quorum expected-votes 3", &[]).then(
        2,
        "corosync-quorumtool -s",
        &["Expected votes:   3"],
    ),
    fails(0, "pcs quorum unblock --force", &["not waiting for nodes to establish quorum"]),
    fails(0, "pcs quorum recover ser2 --force", &["ser2 is not lost"]),
    fails(0, "pcs quorum device status", &["no quorum device is defined"]),
    fails(0, "pcs quorum device delete", &["no quorum device is defined"]),
    fails(0, "pcs quorum device add model net host=q algorithm=lms", &["pcs host auth q"])
        .then_absent(0, SHOW_COROSYNC_CONF, "device"),
    // Nothing listens on this port. `quorum_device` tests a device that votes.
    succeeds(
        0,
        "pcs quorum device add model net host=ser4 port=1 algorithm=lms tls=off heuristics mode=on \
         exec_a=/bin/true",
        &["ser3: Succeeded", "does not vote for ser3"],
    ),
    succeeds(0, "pcs quorum device update model port=2 --force", &["ser3: Succeeded"]).then(
        2,
        SHOW_COROSYNC_CONF,
        &["port: 2"],
    ),
    succeeds(0, "pcs quorum device status", &["ser4:2"]),
    succeeds(0, "pcs quorum device heuristics delete", &["ser3: Succeeded"]).then_absent(
        2,
        SHOW_COROSYNC_CONF,
        "exec_a",
    ),
    succeeds(0, "pcs quorum device remove --plan", &["- ", "host: ser4"]).then(
        0,
        SHOW_COROSYNC_CONF,
        &["host: ser4"],
    ),
    succeeds(0, "pcs quorum device remove", &["ser3: Succeeded"]).then_absent(
        2,
        SHOW_COROSYNC_CONF,
        "device",
    ),
    fails(0, "pcs cluster node add-remote far", &["far", "auth"]),
    fails(0, "pcs cluster node delete-remote far", &["far"]),
    fails(0, "pcs cluster node add-guest far D", &["far", "auth"]),
    fails(0, "pcs cluster node delete-guest far", &["far"]),
    fails(0, "pcs cluster node remove-remote far", &["far"]),
    fails(0, "pcs cluster node remove-guest far", &["far"]),
];

const DAEMONS: &[Step] = &[
    succeeds(0, "pcs pcsd status", &["ser1: Online", "ser3: Online"]),
    succeeds(0, "pcs status pcsd", &["ser1: Online", "ser3: Online"]),
    succeeds(0, "pcs pcsd passwd -p laboratory", &[]),
    succeeds(0, "pcs pcsd sync-certificates", &["ser3: Success"]).then(2, "pcs pcsd status", &["ser1: Online"]),
    succeeds(0, "cp /var/lib/pcsd/pcsd.crt /var/lib/pcsd/pcsd.key /run; pcs pcsd certkey /run/pcsd.crt /run/pcsd.key --force", &["updated"])
        .then(2, "pcs pcsd status", &["ser1: Online"]),
    succeeds(0, "head -c 40 /dev/zero | tr '\\0' a > /run/token; pcs pcsd accept_token /run/token", &[]),
    succeeds(2, "pcs pcsd tokens", &[" hacluster: created ", "expires never"]),
    succeeds(2, "pcs pcsd token-lifetime 12h -u hacluster", &["Tokens changed"])
        .then_absent(2, "pcs pcsd tokens", "expires never")
        .then(2, "pcs pcsd tokens --output-format=json", &["\"expiry_time\": \"2"]),
    fails(2, "pcs pcsd token-lifetime 1h 0123", &["no token with the ID '0123'"]),
    succeeds(2, "pcs pcsd deauth -u nobody", &["revoked on this host: 0"]).then(0, "pcs pcsd status", &["ser3: Online"]),
    succeeds(2, "pcs pcsd deauth", &[]).then(0, "pcs pcsd status", &["ser3: Unable to authenticate"]),
    succeeds(0, "pcs host auth ser3 -u hacluster -p laboratory", &[]).then(1, "pcs pcsd status", &["ser3: Online"]),
    succeeds(0, "pcs client local-auth -u hacluster -p laboratory", &["localhost: Authorized"]),
    succeeds(0, "pcs config backup /run/all", &[]).then(0, "head -c 3 /run/all.tar.bz2", &["BZh"]),
    fails(0, "pcs config restore /run/all.tar.bz2", &["running on 'ser1', 'ser2', 'ser3'"]),
    succeeds(0, "pcs cluster report /run/report", &["ser3: Collected"]),
    fails(0, "pcs cluster doctor", &["fencing is off", "findings"]),
    succeeds(0, "crm_report -f 2026-01-01 -d /run/spread", &["ser3: Collected"])
        .then(0, "ls /run/spread/ser3", &["cib.xml", "pacemaker.log"])
        .then_absent(0, "ls /run", "spread.tar"),
    succeeds(3, "pcs cluster setup there ser4 totem token=1000 --start --wait=90", &[]),
    succeeds(0, "pcs dr set-recovery-site ser4", &["ser4"]).then(3, "pcs dr config", &["Role: Recovery"]),
    succeeds(1, "pcs dr config", &["Role: Primary", "ser4"]),
    succeeds(0, "pcs dr status", &["Cluster name: c", "Cluster name: there"]),
    succeeds(0, "pcs dr destroy", &["ser4: successful removal"]),
    succeeds(3, "pcs cluster destroy", &["Shutting down"]).then(3, LIST_COROSYNC_CONF, &["No such file"]),
    // Replace the external programs that pcs calls with stubs that record their arguments.
    succeeds(
        0,
        "mkdir /run/bin; for p in systemctl booth corosync-qnetd-tool corosync-qnetd-certutil; do \
         printf '#!/bin/sh\\necho $0 \"$@\" | tee -a /run/asked\\n' > /run/bin/$p; \
         chmod +x /run/bin/$p; done",
        &[],
    ),
    fails(0, "PATH=$(dirname $(command -v pcs)) pcs qdevice setup model net", &["the package corosync-qnetd"]),
    succeeds(0, "mkdir -p /run/systemd/system", &[]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice setup model net --enable --start", &["initialized"])
        .then(0, "cat /run/asked", &["certutil -i", "enable corosync-qnetd", "start corosync-qnetd"]),
    succeeds(0, "mkdir /etc/corosync/qnetd/nssdb; touch /etc/corosync/qnetd/nssdb/cert9.db", &[]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice status net", &["corosync-qnetd-tool -s"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs status qdevice net", &["corosync-qnetd-tool -s"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice start net", &["device started"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice stop net", &["device stopped"])
        .then(0, "cat /run/asked", &["stop corosync-qnetd"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice kill net", &["device killed"])
        .then(0, "cat /run/asked", &["kill --signal=SIGKILL corosync-qnetd"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice enable net", &["device enabled"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice disable net", &["device disabled"]),
    succeeds(0, "PATH=/run/bin:$PATH pcs qdevice destroy net", &["files removed"])
        .then(0, "cat /run/asked", &["disable corosync-qnetd"]),
    succeeds(0, "rm -r /run/systemd", &[]),
    // `quorum_device` runs these commands with real certificates.
    fails(0, "echo AAAA | pcs qdevice sign-net-cert-request --name c", &["not been initialized"]),
    fails(0, "echo AAAA | pcs qdevice net-client setup", &["the CA certificate is not valid"]),
    fails(0, "echo '?' | pcs qdevice net-client setup", &["the CA certificate in base64"]),
    fails(0, "echo AAAA | pcs qdevice net-client import-certificate", &["net-client setup"]),
    succeeds(0, "mkdir -p /etc/corosync/qdevice/net/nssdb; pcs qdevice net-client destroy", &[])
        .then(0, "ls /etc/corosync/qdevice/net/nssdb", &["No such file"]),
    succeeds(0, "pcs -- qdevice net-client destroy", &[]),
];

const SECRETS: &[Step] = &[
    succeeds(0, "pcs resource create hidden ocf:heartbeat:Dummy fake=S3cret", &[]),
    succeeds(0, "cibsecret stash hidden fake", &[]).then(
        2,
        "cibsecret get hidden fake",
        &["S3cret"],
    ),
    succeeds(2, "pcs resource config hidden", &["Secret Attributes:", "fake"]),
    succeeds(1, "cibsecret set hidden fake other", &[]).then(
        0,
        "cibsecret get hidden fake",
        &["other"],
    ),
    succeeds(1, "cibsecret unstash hidden fake", &[]).then(
        0,
        "pcs resource config hidden",
        &["fake=other"],
    ),
    exits_with(0, "cibsecret get hidden fake", 105, &["no secret value for `fake` of hidden"]),
    succeeds(0, "pcs resource delete hidden", &[]),
];

const BOOTH: &[Step] =
    &[
        succeeds(0, "pcs booth setup sites 172.25.0.1 172.25.0.2 arbitrators 172.25.0.3", &[])
            .then(0, "pcs booth config", &["arbitrator = 172.25.0.3"]),
        succeeds(0, "pcs booth enable-authfile", &[]).then(
            0,
            "pcs booth config",
            &["enable-authfile = true"],
        ),
        succeeds(0, "pcs booth clean-enable-authfile", &[]).then_absent(
            0,
            "pcs booth config",
            "enable-authfile",
        ),
        succeeds(0, "pcs booth ticket add T", &[]).then(0, "pcs booth config", &["ticket = \"T\""]),
        succeeds(0, "pcs booth sync", &["ser3: Booth config saved"]).then(
            2,
            "pcs booth config",
            &["ticket = \"T\""],
        ),
        succeeds(0, "pcs booth ticket delete T", &[]).then_absent(0, "pcs booth config", "ticket"),
        succeeds(0, "pcs booth ticket add T", &[]),
        succeeds(0, "pcs booth ticket remove T", &[]).then_absent(0, "pcs booth config", "ticket"),
        succeeds(0, "pcs booth pull ser3", &["Booth config saved"]).then(
            0,
            "pcs booth config",
            &["ticket = \"T\""],
        ),
        fails(0, "pcs booth ticket grant T 172.25.0.1", &["booth"]),
        fails(0, "pcs booth ticket revoke T 172.25.0.1", &["booth"]),
        fails(0, "pcs booth status", &["booth"]),
        fails(0, "pcs status booth", &["booth"]),
        succeeds(0, "pcs booth ticket standby T", &[]).then(1, "pcs status", &["[standby]"]),
        succeeds(0, "pcs booth ticket unstandby T", &[]).then_absent(1, "pcs status", "[standby]"),
        succeeds(0, "pcs booth ticket cleanup T", &[]).then_absent(1, "pcs status", "Tickets:"),
        fails(0, "pcs booth start", &["none of the arbitrator addresses"]),
        // From here on the host seems to have systemd, whose `systemctl` records its arguments.
        succeeds(
            2,
            "mkdir -p /run/bin /run/systemd/system; \
             printf '#!/bin/sh\\necho \"$@\" >> /run/asked\\n' > /run/bin/systemctl; \
             chmod +x /run/bin/systemctl",
            &[],
        ),
        fails(2, "PATH=/run/bin:$PATH pcs booth start", &["is a cluster node"]),
        succeeds(2, "PATH=/run/bin:$PATH pcs booth enable --force", &["booth@booth enabled"]),
        succeeds(2, "PATH=/run/bin:$PATH pcs booth start --force", &["booth@booth started"]),
        succeeds(2, "PATH=/run/bin:$PATH pcs booth stop", &["booth@booth stopped"]),
        succeeds(2, "PATH=/run/bin:$PATH pcs booth disable", &["booth@booth disabled"]).then(
            2,
            "cat /run/asked",
            &["add-wants multi-user.target booth@booth\nstart booth@booth\nstop booth@booth\ndisable booth@booth"],
        ),
        succeeds(2, "rmdir /run/systemd/system", &[]),
        succeeds(0, "pcs booth create ip 172.25.0.77 --force", &[]).then(
            1,
            "cibadmin -Q --local",
            &["172.25.0.77"],
        ),
        fails(0, "pcs booth restart", &["not running on any node"]),
        succeeds(0, "pcs booth delete", &[]).then_absent(1, "cibadmin -Q --local", "172.25.0.77"),
        succeeds(0, "pcs booth create ip 172.25.0.77 --force", &[]),
        succeeds(0, "pcs booth remove", &[]).then_absent(1, "cibadmin -Q --local", "172.25.0.77"),
        succeeds(0, "pcs booth destroy", &[]),
    ];

const STOPPED: &[Step] = &[
    fails(0, "pcs cluster stop ser2 ser3", &["loss of the quorum"]).then(
        0,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3"],
    ),
    fails(0, "pcs cluster rename other", &["while it runs on 'ser1', 'ser2', 'ser3'"]),
    succeeds(0, "pcs cluster authkey corosync", &["ser3: all other keys are refused"]),
    succeeds(1, "pcs cluster authkey sync", &["ser3: all other keys are refused"]),
    fails(0, "pcs cluster node rename-corosync ser3 third", &["while it runs"]),
    succeeds(2, "pcs cluster kill", &[]).then(0, "pcs status nodes", &["Offline: ser3"]),
    succeeds(0, "pcs cluster start ser3 --wait=90", &["ser3: Cluster started"]).then(
        0,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3"],
    ),
    succeeds(0, "pcs cluster stop --all", &["ser3: Stopping Cluster (corosync)..."]),
    succeeds(0, "pcs cluster rename other", &["ser3: Succeeded"]).then(
        2,
        SHOW_COROSYNC_CONF,
        &["cluster_name: other"],
    ),
    succeeds(0, "pcs cluster authkey corosync", &["ser3: successful"]),
    succeeds(0, "pcs cluster node rename-corosync ser3 third", &["Succeeded"]).then(
        1,
        SHOW_COROSYNC_CONF,
        &["name: third"],
    ),
    succeeds(0, "pcs config restore /run/all.tar.bz2", &["restored"]).then(
        2,
        SHOW_COROSYNC_CONF,
        &["cluster_name: c"],
    ),
    succeeds(0, "pcs cluster start --all --wait=90", &["ser3: Cluster started"]).then(
        2,
        "pcs status",
        &["Cluster name: c", "Online: [ ser1 ser2 ser3 ]"],
    ),
    succeeds(0, "pcs cluster destroy --all", &["ser3: Successfully destroyed cluster"]).then(
        2,
        LIST_COROSYNC_CONF,
        &["No such file"],
    ),
    exits_with(0, "pcs pcsd status ser1 ser2", 0, &["ser2: Online"]),
];
