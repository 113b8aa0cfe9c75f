//! Tests the distribution's crmsh and Python pcs against a running Systole cluster.
//!
//! Both clients call pcsd or the Pacemaker and corosync tools, and parse their output.

use crate::needs::Need;
use crate::scenario::{Scenario, scenario};
use crate::steps::{Step, execute, fails, succeeds};
use crate::world::{TestResult, World};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("crmsh_configures_and_runs_a_cluster", || {
        World::with_cluster(3, 1, |world| with_tools(world, &[CRM_CONFIGURE, CRM_RUN]))
    })
    .needs(&[Need::File("/usr/sbin/crm", "crmsh")]),
    scenario("clients_read_node_states_and_change_transient_attributes", || {
        World::with_cluster(3, 1, |world| execute(world, STATUS_SECTION))
    }),
    scenario("the_pcs_of_python_works_on_our_tools_and_daemons", || {
        World::with_cluster(3, 1, |world| {
            // This pcs checks the XML of `crm_mon` if it finds schemas, and those of 2.1.5 are too old.
            for number in 0..world.count() {
                world.run_ok(number, "mount -t tmpfs none /usr/share/pacemaker/api")?;
            }
            with_tools(world, &[PCS_RESOURCES, PCS_CONSTRAINTS, PCS_WHOLE, PCS_FENCING, PCS_HOSTS])
        })
    })
    .needs(&[Need::File("/usr/sbin/pcs", "pcs")]),
];

/// Mounts Systole's tools over the installed ones on every host, then runs the test steps in
/// `tables`.
///
/// The overlay is needed because crmsh and the Python pcs call some tools by their full path.
/// `/usr/sbin/pcs` remains the distribution's pcs.
fn with_tools(world: &World, tables: &[&[Step]]) -> TestResult {
    for number in 0..world.count() {
        world.run_ok(
            number,
            "mkdir -p /run/sbin /run/lib/pacemaker /etc/corosync/uidgid.d && \
             cp -P \"$(dirname \"$(command -v cibadmin)\")\"/* /run/sbin/ && rm /run/sbin/pcs && \
             cp -P /run/sbin/pacemaker-* /run/lib/pacemaker/ && \
             mount -t overlay -o lowerdir=/run/lib:/usr/lib overlay /usr/lib && \
             mount -t overlay -o lowerdir=/run/sbin:/usr/sbin overlay /usr/sbin",
        )?;
    }
    tables.iter().try_for_each(|table| execute(world, table))
}

const STATUS_SECTION: &[Step] = &[
    succeeds(0, "attrd_updater -N ser2 -n rack -U 4", &[])
        .then(0, "cibadmin -Q -o status", &["name=\"rack\" value=\"4\""])
        .then(
            0,
            "cibadmin -Q | grep '<node_state .*ser2'",
            &["in_ccm=\"true\" crmd=\"online\"", "member-since=\""],
        ),
    succeeds(0, "cibadmin -M -X '<nvpair id=\"status-2-rack\" value=\"5\"/>'", &[])
        .then(1, "attrd_updater -Q -N ser2 -n rack", &["value=\"5\""])
        .then(0, "cibadmin -Q -o status", &["name=\"rack\" value=\"5\""]),
    succeeds(0, "attrd_updater -n hidden -p -U 1 --output-as=xml", &["<status code=\"0\""]),
    succeeds(0, "crm_attribute -l reboot -P '^hid' -v 2", &[]).then(
        0,
        "attrd_updater -Q -n hidden",
        &["value=\"2\""],
    ),
    succeeds(0, "crm_attribute -N ser2 -l forever -n rack -v 1 --wait=cluster", &[]),
    succeeds(0, "cibadmin --delete-all --force --xpath \"//nvpair[@name='rack']\"", &[])
        .then_absent(1, "attrd_updater -Q -N ser2 -n rack", "value=\"5\"")
        .then_absent(1, "cibadmin -Q", "name=\"rack\""),
    succeeds(0, "cibadmin -C -o nodes -X '<node id=\"8\" uname=\"former\"/>'", &[]),
    succeeds(0, "crm_node -R 8 --force --output-as=xml", &["<status code=\"0\""]).then_absent(
        0,
        "cibadmin -Q -o nodes",
        "former",
    ),
    succeeds(0, "pcs cluster stop ser3", &[]).then(
        0,
        "cibadmin -Q | grep '<node_state .*ser3'",
        &["in_ccm=\"false\" crmd=\"offline\"", "join=\"down\" expected=\"down\""],
    ),
];

const CRM_CONFIGURE: &[Step] = &[
    succeeds(0, "crm configure property no-quorum-policy=freeze", &[]).then(
        1,
        "pcs property config",
        &["no-quorum-policy=freeze"],
    ),
    succeeds(0, "crm configure primitive a ocf:heartbeat:Dummy op monitor interval=10s timeout=20s", &[])
        .then(1, "crm_resource -W -r a", &["is running on"]),
    succeeds(0, "crm configure primitive b ocf:heartbeat:Dummy params state=/run/b.state", &[]),
    succeeds(0, "crm configure group web a b", &[]).then(
        1,
        "pcs resource status",
        &["Resource Group: web"],
    ),
    succeeds(
        0,
        "cat > /run/more <<'END'
primitive ip IPaddr2 params ip=172.25.0.100 cidr_netmask=24 nic=eth0 op monitor interval=10s timeout=20s
primitive s ocf:heartbeat:Stateful op monitor interval=10s role=Master timeout=20s
ms s-clone s meta notify=true
location ip-there ip 100: ser2
colocation ip-with-s inf: ip s-clone:Master
order s-then-ip Mandatory: s-clone:promote ip:start
rsc_defaults resource-stickiness=10
END
crm configure load update /run/more",
        &[],
    )
    .then(1, "pcs status", &["Promoted: [ ser", "IPaddr2):\t Started ser"]),
    succeeds(
        1,
        "crm configure show",
        &[
            "primitive a Dummy \\\n\top monitor interval=10s timeout=20s\n",
            "primitive b Dummy \\\n\tparams state=\"/run/b.state\"\n",
            "group web a b\n",
            "ms s-clone s \\\n\tmeta notify=true\n",
            "location ip-there ip 100: ser2\n",
            "colocation ip-with-s inf: ip s-clone:Master\n",
            "order s-then-ip Mandatory: s-clone:promote ip:start\n",
            "no-quorum-policy=freeze",
            "resource-stickiness=10",
        ],
    ),
    succeeds(0, "crm configure show xml web", &["<group id=\"web\">"]),
    succeeds(0, "crm configure verify", &[]),
    succeeds(0, "crm cib new trial && crm -c trial configure primitive c Dummy && crm cib commit trial", &[
    ])
    .then(1, "crm_resource -W -r c", &["is running on"]),
    succeeds(0, "crm -F -w resource stop c && crm configure delete c", &[]).then_absent(
        1,
        "pcs resource config",
        "Resource: c ",
    ),
    fails(0, "crm configure show c", &["object c does not exist"]),
];

const CRM_RUN: &[Step] =
    &[
        succeeds(
            0,
            "crm status",
            &["Online: [ ser1 ser2 ser3 ]", "Resource Group: web", "Promoted: [ "],
        ),
        succeeds(0, "crm status full", &["Node ser1: online", "Operations:"]),
        // With `-w`, crmsh returns only after the cluster has applied the change.
        succeeds(0, "crm -w resource stop web; crm resource status a", &["a is NOT running"]),
        succeeds(0, "crm -w resource start web; crm resource status a", &["a is running on"]),
        succeeds(0, "crm resource move web ser3", &["Move constraint created for web to ser3"])
            .then(1, "crm_resource -W -r b", &["running on: ser3"]),
        succeeds(0, "crm resource constraints web", &["ser3"]),
        succeeds(0, "crm resource clear web", &["Removed migration constraints for web"]),
        succeeds(0, "crm node standby ser3", &["standby node ser3"])
            .then(1, "pcs status nodes", &[" Standby: ser3"])
            .then_absent(1, "crm_resource -W -r b", "running on: ser3"),
        succeeds(0, "crm node online ser3", &["online node ser3"]).then(
            1,
            "pcs status nodes",
            &["Online: ser1 ser2 ser3"],
        ),
        // This patch deletes the permanent attribute and creates a transient one.
        succeeds(0, "crm node standby ser3 reboot", &["standby node ser3"])
            .then(1, "attrd_updater -Q -N ser3 -n standby", &["value=\"on\""])
            .then(1, "pcs status nodes", &[" Standby: ser3"]),
        succeeds(0, "crm node online ser3", &["online node ser3"]).then(
            1,
            "pcs status nodes",
            &["Online: ser1 ser2 ser3"],
        ),
        succeeds(
            0,
            "crm node attribute ser2 set rack 4; crm node attribute ser2 show rack",
            &["value=4"],
        ),
        succeeds(0, "crm resource cleanup a", &["Cleaned up a on ser1"]),
        succeeds(0, "crm resource restart web", &["ordering web to stop", "ordering web to start"]),
    ];

const PCS_RESOURCES: &[Step] = &[
    succeeds(0, "/usr/sbin/pcs --version", &["0.1"]),
    succeeds(
        0,
        "/usr/sbin/pcs resource create a ocf:heartbeat:Dummy --wait=60",
        &["resource 'a' is running on node 'ser"],
    )
    .then(1, "pcs resource config a", &["Resource: a "]),
    succeeds(0, "/usr/sbin/pcs resource create b ocf:heartbeat:Dummy --group web", &[]),
    succeeds(
        0,
        "/usr/sbin/pcs resource create s ocf:heartbeat:Stateful promotable notify=true",
        &[],
    )
    .then(1, "pcs status", &["Promoted: [ ser"]),
    succeeds(0, "/usr/sbin/pcs resource move a ser3", &[]).then(
        1,
        "crm_resource -W -r a",
        &["running on: "],
    ),
    succeeds(0, "/usr/sbin/pcs resource disable a --wait=60", &["'a' is not running on any node"]),
    succeeds(0, "/usr/sbin/pcs resource enable a --wait=60", &["'a' is running on node"]),
    succeeds(
        0,
        "/usr/sbin/pcs resource config",
        &["Resource: a (class=ocf provider=heartbeat type=Dummy)"],
    ),
    succeeds(0, "/usr/sbin/pcs node standby ser3 --wait=60", &[]).then(
        1,
        "pcs status nodes",
        &[" Standby: ser3"],
    ),
    succeeds(0, "/usr/sbin/pcs node unstandby ser3", &[]),
    succeeds(0, "/usr/sbin/pcs property set no-quorum-policy=freeze", &[]).then(
        1,
        "pcs property config",
        &["no-quorum-policy=freeze"],
    ),
];

const PCS_CONSTRAINTS: &[Step] = &[
    succeeds(0, "/usr/sbin/pcs constraint location a prefers ser2=100", &[]).then(
        1,
        "pcs constraint location",
        &["resource 'a' prefers node 'ser2' with score 100"],
    ),
    succeeds(0, "/usr/sbin/pcs constraint location a avoids ser1", &[]),
    succeeds(0, "/usr/sbin/pcs constraint location b rule score=50 '#uname' eq ser2", &[]),
    succeeds(0, "/usr/sbin/pcs constraint order a then b", &[]),
    succeeds(
        0,
        "/usr/sbin/pcs constraint --full",
        &[
            "Node: ser2 (score:100) (id:location-a-ser2-100)",
            "Node: ser1 (score:-INFINITY)",
            "Expression: #uname eq ser2",
            "start a then start b",
        ],
    ),
    succeeds(0, "/usr/sbin/pcs constraint delete location-a-ser2-100", &[]).then_absent(
        1,
        "pcs constraint location",
        "prefers node 'ser2' with score 100",
    ),
    succeeds(0, "/usr/sbin/pcs tag create both a b", &[]).then(
        1,
        "pcs tag config",
        &["both", "a", "b"],
    ),
    succeeds(0, "/usr/sbin/pcs tag update both remove b", &[]),
    succeeds(0, "/usr/sbin/pcs tag config", &["both\n  a\n"]),
    succeeds(0, "/usr/sbin/pcs tag remove both", &[]).then_absent(1, "pcs tag config", "both"),
];

const PCS_WHOLE: &[Step] = &[
    succeeds(
        0,
        "cd /run && /usr/sbin/pcs cluster cib new && cp new old && /usr/sbin/pcs -f new resource create c \
         ocf:heartbeat:Dummy && /usr/sbin/pcs cluster cib-push new diff-against=old --wait=60",
        &["CIB updated"],
    )
    .then(1, "pcs resource status c", &["Started"]),
    succeeds(
        0,
        "cd /run && /usr/sbin/pcs cluster cib new && /usr/sbin/pcs -f new resource delete c && \
         /usr/sbin/pcs cluster cib-push new --config",
        &["CIB updated"],
    )
    .then_absent(1, "pcs resource config", "Resource: c "),
    succeeds(0, "cd /run && /usr/sbin/pcs cluster cib new && /usr/sbin/pcs cluster cib-push new", &[
        "CIB updated",
    ]),
    succeeds(0, "/usr/sbin/pcs status --full", &[
        "Cluster name: mycluster",
        "Node ser1 (1): online",
        "Resource Group: web",
        "ser2: Online",
    ]),
    succeeds(0, "/usr/sbin/pcs cluster status", &["Online: [ ser1 ser2 ser3 ]", "ser3: Online"]),
    succeeds(0, "/usr/sbin/pcs config", &["Cluster Name: mycluster", "Resource: a ", "no-quorum-policy"]),
];

const PCS_FENCING: &[Step] =
    &[
        succeeds(0, "/usr/sbin/pcs stonith list", &[]),
        fails(
            0,
            "/usr/sbin/pcs stonith create f fence_nowhere",
            &["'stonith:fence_nowhere' is not installed"],
        ),
        succeeds(0, "/usr/sbin/pcs stonith create f fence_nowhere ip=172.25.0.9 --force", &[])
            .then(1, "pcs stonith config", &["Resource: f (class=stonith type=fence_nowhere)"]),
        succeeds(0, "/usr/sbin/pcs stonith level add 1 ser1 f --force", &[]),
        succeeds(0, "/usr/sbin/pcs stonith level", &["Target: ser1", "Level 1 - f"]),
        succeeds(0, "/usr/sbin/pcs stonith delete f", &[]).then_absent(
            1,
            "pcs stonith config",
            "Resource: f ",
        ),
    ];

const PCS_HOSTS: &[Step] = &[
    succeeds(0, "/usr/sbin/pcs quorum config", &["Options:"]),
    succeeds(0, "/usr/sbin/pcs quorum status", &["Quorate:          Yes", "ser1 (local)"]),
    succeeds(0, "/usr/sbin/pcs quorum expected-votes 3", &[]),
    fails(0, "/usr/sbin/pcs quorum update wait_for_all=1", &["ser2: corosync is running"]),
    succeeds(
        0,
        "/usr/sbin/pcs cluster config update totem token=1100",
        &["Corosync configuration reloaded"],
    )
    .then(2, "grep 'is read again' /var/log/pacemaker/pacemaker.log", &["read again"]),
    succeeds(0, "/usr/sbin/pcs cluster stop ser3", &["ser3: Cluster stopped"])
        .then(0, "pcs quorum status", &["Total votes:      2"])
        .then(1, "pcs quorum status", &["Total votes:      2"]),
    fails(0, "/usr/sbin/pcs cluster stop ser2", &["will cause a loss of the quorum"]),
    succeeds(0, "/usr/sbin/pcs cluster stop --all", &["ser2: Cluster stopped"]),
    succeeds(0, "/usr/sbin/pcs quorum update wait_for_all=1", &["ser2: Succeeded"]),
    succeeds(1, "/usr/sbin/pcs quorum config", &["wait_for_all: 1"]),
    succeeds(0, "/usr/sbin/pcs cluster start --all --wait=90", &["ser3: Started"]).then(
        1,
        "pcs status nodes",
        &["Online: ser1 ser2 ser3"],
    ),
    succeeds(0, "/usr/sbin/pcs cluster node remove ser3", &[]).then(
        1,
        "pcs status nodes",
        &["Online: ser1 ser2\n"],
    ),
    succeeds(0, "/usr/sbin/pcs cluster destroy --all", &["ser2: Cluster destroyed"]),
    succeeds(
        0,
        "/usr/sbin/pcs cluster setup new ser1 ser2 ser3 --start --wait=90",
        &["Cluster has been successfully set up"],
    )
    .then(1, "pcs status nodes", &["Online: ser1 ser2 ser3"]),
];
