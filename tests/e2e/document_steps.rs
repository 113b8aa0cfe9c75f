//! Tests every CIB and resource command on a two-node cluster. Each command runs on one host and
//! its effect is checked on the other.

use crate::needs::NFTABLES;
use crate::scenario::{Scenario, scenario};
use crate::steps::{Step, exits_with, fails, succeeds};
use crate::world::World;

pub(crate) const TESTS: &[Scenario] = &[
    scenario("every_command_about_the_document_is_seen_on_the_other_node", || {
        World::with_cluster(2, 1, |world| {
            TABLES.iter().try_for_each(|table| crate::steps::execute(world, table))
        })
    })
    .smoke(),
    scenario("every_command_about_load_balancers_is_seen_on_the_other_node", || {
        World::with_cluster(2, 1, |world| crate::steps::execute(world, DIRECTORS))
    })
    .needs(&[NFTABLES]),
];

pub(crate) const TABLES: &[&[Step]] = &[
    AGENTS,
    RESOURCES,
    MEMBERS,
    RUNNING,
    FENCING,
    CONSTRAINTS,
    SETTINGS,
    ACCESS,
    WHOLE_CONFIGURATION,
];

/// The command that prints a host's local copy of the configuration.
const QUERY_LOCAL_CONFIG: &str = "cibadmin -Q --local --xpath /cib/configuration";

pub(crate) const DIRECTORS: &[Step] = &[
    succeeds(
        0,
        "pcs director create W 172.25.0.90:80 server=172.25.0.1 server=172.25.0.2 check=none --wait",
        &[],
    ),
    succeeds(1, "pcs director status", &["W (172.25.0.90:80) on ser", "172.25.0.2  up"]),
    succeeds(1, "pcs director drain W 172.25.0.2", &[]).then(
        0,
        "pcs director status W",
        &["172.25.0.2  drained"],
    ),
    succeeds(0, "pcs director enable W 172.25.0.2", &[]).then_absent(
        1,
        "pcs director status",
        "drained",
    ),
    succeeds(1, "pcs director config W", &["server=172.25.0.1"]),
    fails(0, "pcs director server W", &["no command 'W'; its commands are: add"]),
    succeeds(0, "pcs director server add W 172.25.0.3", &[]).then(
        1,
        "pcs director status",
        &["172.25.0.3  up"],
    ),
    succeeds(0, "pcs director server remove W 172.25.0.3", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "172.25.0.3",
    ),
    succeeds(0, "pcs director server add W 172.25.0.3", &[]),
    succeeds(0, "pcs director server delete W 172.25.0.3", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "172.25.0.3",
    ),
    fails(0, "pcs director create X 172.25.0.1:80 server=172.25.0.2", &["address of node 'ser1'"]),
    succeeds(1, "pcs director delete W", &[]).then_absent(0, QUERY_LOCAL_CONFIG, "172.25.0.90"),
    succeeds(0, "pcs director create W 172.25.0.90:80 server=172.25.0.1", &[]),
    succeeds(0, "pcs director remove W", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "172.25.0.90"),
];

const AGENTS: &[Step] = &[
    succeeds(0, "pcs resource list heartbeat:Dummy", &["ocf:heartbeat:Dummy"]),
    succeeds(0, "pcs resource describe ocf:heartbeat:Dummy", &["Resource options:", "fake"]),
    fails(0, "pcs resource describe ocf:heartbeat:Dumy", &["Dumy"]),
    succeeds(0, "pcs resource standards", &["ocf\n"]),
    succeeds(0, "pcs resource providers", &["heartbeat\n"]),
    succeeds(0, "pcs resource agents ocf:heartbeat", &["Dummy\n"]),
    succeeds(0, "pcs stonith list", &[]),
    fails(0, "pcs stonith describe fence_nowhere", &["fence_nowhere"]),
    succeeds(0, "pcs completion bash", &["complete"]),
    succeeds(0, "pcs property describe no-quorum-policy", &["no-quorum-policy"]),
    succeeds(0, "pcs property defaults no-quorum-policy", &["stop"]),
];

const RESOURCES: &[Step] = &[
    succeeds(0, "pcs resource create A ocf:heartbeat:Dummy", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"A\""],
    ),
    succeeds(0, "pcs status wait 60", &[]),
    succeeds(0, "pcs resource create B ocf:heartbeat:Dummy --disabled", &[]),
    succeeds(0, "pcs resource create C ocf:heartbeat:Dummy --disabled", &[]),
    succeeds(0, "pcs resource create S ocf:pacemaker:Stateful --disabled", &[]),
    fails(1, "pcs resource create A ocf:heartbeat:Dummy", &["'A' already exists"]),
    succeeds(1, "pcs resource status", &["A", "Started"]),
    succeeds(
        1,
        "pcs resource config A",
        &["Resource: A (class=ocf provider=heartbeat type=Dummy)"],
    ),
    succeeds(1, "pcs resource update A fake=x", &[]).then(0, "pcs resource config A", &["fake=x"]),
    succeeds(1, "pcs resource meta A priority=3 resource-stickiness=100", &[]).then(
        0,
        "pcs resource config A",
        &["priority=3"],
    ),
    succeeds(1, "pcs resource op add A monitor interval=33s --force", &[]).then(
        0,
        "pcs resource config A",
        &["interval=33s"],
    ),
    succeeds(1, "pcs resource op delete A monitor interval=33s", &[]).then_absent(
        0,
        "pcs resource config A",
        "33s",
    ),
    succeeds(1, "pcs resource op add A monitor interval=34s --force", &[]),
    succeeds(1, "pcs resource op remove A monitor interval=34s", &[]).then_absent(
        0,
        "pcs resource config A",
        "34s",
    ),
    succeeds(0, "pcs resource op defaults update timeout=61s", &[]).then(
        1,
        "pcs resource op defaults",
        &["timeout=61s"],
    ),
    succeeds(0, "pcs resource op defaults set create id=slow meta timeout=62s", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"slow\""],
    ),
    succeeds(0, "pcs resource op defaults set update slow meta timeout=63s", &[]).then(
        1,
        "pcs resource op defaults",
        &["timeout=63s"],
    ),
    succeeds(0, "pcs resource op defaults set delete slow", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"slow\"",
    ),
    succeeds(0, "pcs resource op defaults set create id=slow meta timeout=62s", &[]),
    succeeds(0, "pcs resource op defaults set remove slow", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"slow\"",
    ),
    succeeds(0, "pcs resource op defaults update timeout=", &[]),
    succeeds(0, "pcs resource defaults update migration-threshold=7", &[]).then(
        1,
        "pcs resource defaults",
        &["migration-threshold=7"],
    ),
    succeeds(0, "pcs resource defaults set create id=mine meta failure-timeout=9", &[]).then(
        1,
        "pcs resource defaults",
        &["failure-timeout=9"],
    ),
    succeeds(0, "pcs resource defaults set update mine meta failure-timeout=8", &[]).then(
        1,
        "pcs resource defaults",
        &["failure-timeout=8"],
    ),
    succeeds(0, "pcs resource defaults set delete mine", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "failure-timeout",
    ),
    succeeds(0, "pcs resource defaults set create id=mine meta failure-timeout=9", &[]),
    succeeds(0, "pcs resource defaults set remove mine", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "failure-timeout",
    ),
    succeeds(0, "pcs resource utilization A cpu=2", &[]).then(
        1,
        "pcs resource utilization A",
        &["cpu=2"],
    ),
    succeeds(0, "pcs resource description A 'what it is'", &[]).then(
        1,
        "pcs resource description A",
        &["what it is"],
    ),
    succeeds(0, "pcs cib element description A other", &[]).then(
        1,
        "pcs cib element description A",
        &["other"],
    ),
    succeeds(1, "pcs resource relations A", &["A"]),
    succeeds(1, "pcs status history A", &["resource A added"]),
    succeeds(
        1,
        "printf 'virtual=172.25.0.200:80\\n\\treal=172.25.0.1:80 masq\\n' > /run/ldirectord.cf; pcs import /run/ldirectord.cf",
        &["pcs director create", "server=172.25.0.1"],
    ),
    succeeds(1, "pcs status query resource A exists", &["True"]),
    succeeds(1, "pcs status query resource A is-type primitive", &["True"]),
    succeeds(1, "pcs status query resource A get-type", &["primitive"]),
    exits_with(1, "pcs status query resource A is-stonith", 2, &["False"]),
    exits_with(1, "pcs status query resource A is-state unmanaged", 2, &["False"]),
    exits_with(1, "pcs status query resource A is-in-clone", 2, &["False"]),
    exits_with(1, "pcs status query resource A is-in-bundle", 2, &["False"]),
    succeeds(1, "pcs status query resource A get-nodes", &["ser"]),
    exits_with(1, "pcs status query resource none exists", 2, &["False"]),
];

const MEMBERS: &[Step] = &[
    succeeds(0, "pcs resource group add G B C", &[]).then(
        1,
        "pcs resource group list",
        &["G: B C"],
    ),
    succeeds(1, "pcs status query resource G get-members", &["B", "C"]),
    succeeds(1, "pcs status query resource C is-in-group G", &["True"]),
    succeeds(1, "pcs status query resource C get-index-in-group", &["1"]),
    succeeds(0, "pcs resource group delete G C", &[]).then_absent(
        1,
        "pcs resource group list",
        "C",
    ),
    succeeds(0, "pcs resource group remove G B", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"G\"",
    ),
    succeeds(0, "pcs resource group add G B C", &[]),
    succeeds(0, "pcs resource ungroup G", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"G\""),
    succeeds(0, "pcs resource clone B", &[]).then(1, QUERY_LOCAL_CONFIG, &["id=\"B-clone\""]),
    succeeds(0, "pcs resource unclone B", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "B-clone"),
    succeeds(0, "pcs resource promotable S", &[]).then(1, QUERY_LOCAL_CONFIG, &["promotable"]),
    succeeds(0, "pcs resource bundle create U container podman image=i replicas=1 --disabled", &[])
        .then(1, QUERY_LOCAL_CONFIG, &["<bundle id=\"U\""]),
    succeeds(0, "pcs resource bundle update U container replicas=2", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["replicas=\"2\""],
    ),
    succeeds(0, "pcs resource bundle reset U container image=j", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["image=\"j\""],
    ),
    succeeds(0, "pcs resource remove U", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"U\""),
    succeeds(0, "pcs resource create X ocf:heartbeat:Dummy --disabled", &[]),
    succeeds(1, "pcs resource delete X", &[]).then_absent(0, QUERY_LOCAL_CONFIG, "id=\"X\""),
];

const RUNNING: &[Step] = &[
    // Without stickiness, A could move as soon as the preference for ser1 is removed.
    succeeds(0, "pcs resource meta A resource-stickiness=1", &[]),
    succeeds(0, "pcs constraint location A prefers ser1", &[]),
    succeeds(0, "pcs status wait 60; pcs constraint delete location-A-ser1-INFINITY", &[]),
    succeeds(1, "pcs resource status A node=ser1", &["A", "Started"]),
    succeeds(1, "pcs resource explain A", &["Resource: A, started on ser1"]),
    succeeds(1, "pcs resource move A ser2", &[]).then(
        0,
        "pcs resource status A",
        &["Started ser2"],
    ),
    succeeds(1, "pcs resource move-with-constraint A ser1 --wait=60", &["constraint"]).then(
        0,
        "pcs resource status A",
        &["Started ser1"],
    ),
    succeeds(0, "pcs resource clear A --wait=60", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "cli-prefer-A",
    ),
    succeeds(0, "pcs resource ban A ser1 --wait=60", &["resource 'A' is "]).then(
        1,
        "pcs resource status A",
        &["Started ser2"],
    ),
    // An impossible move must not stop the resource.
    fails(0, "pcs resource move A", &["no other node can run it"]),
    succeeds(0, "pcs resource clear A", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "cli-ban-A"),
    succeeds(1, "pcs resource relocate show", &["A"]),
    succeeds(1, "pcs resource relocate dry-run A", &[]),
    succeeds(1, "pcs resource relocate run A", &[]),
    succeeds(1, "pcs resource relocate clear", &[]),
    succeeds(0, "pcs resource create R ocf:pacemaker:Stateful promotable --wait=60", &[]),
    succeeds(1, "pcs resource move R-clone --promoted", &["is promoted on node"]),
    succeeds(0, "pcs resource delete R", &[]),
    succeeds(1, "pcs resource restart A --wait=60", &["successfully restarted"]),
    // Interrupt commands with a signal, as Ctrl-C does. They must undo their temporary changes.
    succeeds(0, "pcs resource create L ocf:pacemaker:Dummy op_sleep=3 --wait=60", &["is running"]),
    exits_with(0, "timeout -s INT 1 pcs resource restart L", 124, &["'L' is not kept stopped"])
        .then_absent(1, "pcs resource config L", "target-role"),
    exits_with(
        0,
        "timeout -s HUP 1 crm_resource --restart -r L",
        124,
        &["'L' is not kept stopped"],
    )
    .then_absent(1, "pcs resource config L", "target-role"),
    succeeds(0, "pcs status wait 60", &[]),
    exits_with(0, "timeout -s INT 1 pcs resource move L", 124, &["'L' is removed"]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "cli-",
    ),
    succeeds(0, "pcs status wait 60", &[]),
    exits_with(0, "timeout -s INT 1 pcs resource delete L", 124, &["'L' not deleted"]).then_absent(
        1,
        "pcs resource config L",
        "target-role",
    ),
    succeeds(0, "pcs resource delete L --force", &[]),
    succeeds(1, "pcs resource disable A --wait=60", &["not running"]),
    succeeds(0, "pcs resource enable A --wait=60", &["is running"]),
    succeeds(1, "pcs resource safe-disable A --wait=60", &[]),
    succeeds(1, "pcs resource agent test ocf:heartbeat:Dummy", &[" rules, 0 failed"]),
    succeeds(
        1,
        "pcs resource agent run A start --as-cluster --full",
        &["CRM_meta_on_node=ser2", "returned 0 (ok)"],
    ),
    succeeds(1, "pcs resource debug-start A --full", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-monitor A", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-stop A", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-start S", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-promote S", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-demote S", &["returned 0 (ok)"]),
    succeeds(1, "pcs resource debug-stop S", &["returned 0 (ok)"]),
    succeeds(0, "pcs resource enable A --wait=60", &[]),
    succeeds(0, "pcs resource unmanage A", &[]).then(1, "pcs resource status A", &["unmanaged"]),
    succeeds(0, "pcs resource manage A", &[]).then_absent(1, "pcs resource status A", "unmanaged"),
    succeeds(
        0,
        "crm_resource --fail --resource A --node $(crm_resource -W -r A | sed 's/.*: //')",
        &[],
    )
    .then(1, "pcs resource failcount", &["Failcounts for resource 'A'"]),
    succeeds(1, "pcs resource cleanup A", &["A"]).then(
        0,
        "pcs resource failcount",
        &["No failcounts"],
    ),
    succeeds(1, "pcs resource refresh A", &["A"]),
    succeeds(1, "pcs status wait 60", &[]),
    succeeds(0, "pcs node standby ser2 --wait=60", &[]).then(
        1,
        "pcs status nodes",
        &["Standby: ser2"],
    ),
    succeeds(0, "pcs node unstandby ser2 --wait=60", &[]).then(
        1,
        "pcs status nodes",
        &["Online: ser1 ser2"],
    ),
    succeeds(1, "pcs node maintenance", &[]).then(0, "pcs status nodes", &["Maintenance: ser2"]),
    succeeds(1, "pcs node unmaintenance", &[]).then_absent(
        0,
        "pcs status nodes",
        "Maintenance: ser2",
    ),
    succeeds(0, "pcs node attribute ser2 rack=7", &[]).then(
        1,
        "pcs node attribute",
        &["Node: ser2", "rack=7"],
    ),
    succeeds(0, "pcs node utilization ser2 cpu=8", &[]).then(
        1,
        "pcs node utilization",
        &["Node: ser2", "cpu=8"],
    ),
];

const FENCING: &[Step] = &[
    succeeds(0, "pcs stonith create F fence_nowhere --disabled --force", &["fence_nowhere"]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"F\""],
    ),
    succeeds(0, "pcs stonith status", &["F"]),
    succeeds(1, "pcs stonith config F", &["Resource: F (class=stonith type=fence_nowhere)"]),
    succeeds(1, "pcs stonith update F ip=a --force", &[]).then(
        0,
        "pcs stonith config F",
        &["ip=a"],
    ),
    succeeds(1, "pcs stonith meta F priority=2", &[]).then(
        0,
        "pcs stonith config F",
        &["priority=2"],
    ),
    succeeds(1, "pcs stonith op add F monitor interval=44s --force", &[]).then(
        0,
        "pcs stonith config F",
        &["44s"],
    ),
    succeeds(1, "pcs stonith op delete F monitor interval=44s", &[]).then_absent(
        0,
        "pcs stonith config F",
        "44s",
    ),
    succeeds(1, "pcs stonith op add F monitor interval=45s --force", &[]),
    succeeds(1, "pcs stonith op remove F monitor interval=45s", &[]).then_absent(
        0,
        "pcs stonith config F",
        "45s",
    ),
    succeeds(1, "pcs stonith description F text", &[]).then(
        0,
        QUERY_LOCAL_CONFIG,
        &["description=\"text\""],
    ),
    succeeds(1, "pcs stonith level add 1 ser1 F", &[]).then(
        0,
        "pcs stonith level",
        &["Level 1: F"],
    ),
    succeeds(0, "pcs stonith level config", &["Target (node): ser1"]),
    succeeds(0, "pcs stonith level verify", &[]),
    succeeds(0, "pcs stonith level delete 1 target ser1", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "fencing-level",
    ),
    succeeds(1, "pcs stonith level add 1 ser1 F", &[]),
    succeeds(0, "pcs stonith level remove 1 target ser1", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "fencing-level",
    ),
    succeeds(1, "pcs stonith level add 1 ser1 F", &[]),
    succeeds(0, "pcs stonith level clear", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "fencing-level"),
    succeeds(1, "pcs stonith failcount", &["No failcounts"]),
    succeeds(1, "pcs stonith cleanup F", &[]),
    succeeds(1, "pcs stonith refresh F", &[]),
    succeeds(1, "pcs stonith enable F", &[]).then_absent(0, "pcs stonith config F", "target-role"),
    succeeds(1, "pcs stonith disable F", &[]).then(
        0,
        "pcs stonith config F",
        &["target-role=Stopped"],
    ),
    // Fencing must fail because no device is enabled, and confirming must fail because the target
    // is online.
    fails(0, "pcs stonith fence ser2", &["unable to fence 'ser2'", "there is no fence device"])
        .then(0, "pcs status nodes", &["Online: ser1 ser2"]),
    fails(0, "pcs stonith confirm ser2 --force", &["heartbeats arrive"]),
    succeeds(1, "pcs stonith history", &["reboot of ser2 failed", "there is no fence device"]),
    succeeds(0, "pcs stonith history cleanup", &[]).then(1, "pcs stonith history", &["No fencing"]),
    succeeds(0, "pcs stonith sbd status", &["ser1: YES |  NO |  NO", "ser2: YES |  NO |  NO"]),
    fails(0, "pcs stonith sbd config", &["No node has reported"]),
    fails(0, "pcs stonith sbd enable", &["'/dev/watchdog' does not exist on node 'ser2'"]),
    succeeds(0, "head -c 261632 /dev/zero > /run/disk", &[]),
    fails(0, "pcs stonith sbd device setup device=/run/disk < /dev/null", &["use --yes"]),
    succeeds(
        0,
        "pcs stonith sbd device setup device=/run/disk --yes",
        &["initialized successfully"],
    )
    .then(0, "sbd -d /run/disk dump", &["Timeout (msgwait)  : 10"]),
    fails(0, "pcs stonith sbd device message /run/disk ser2 exit", &["has no slot for ser2"]),
    succeeds(
        0,
        "sbd -d /run/disk allocate ser2; pcs stonith sbd device message /run/disk ser2 exit",
        &[],
    )
    .then(0, "sbd -d /run/disk list", &["ser2\texit\tser1"]),
    succeeds(0, "pcs stonith sbd watchdog list", &["vailable watchdog"]),
    fails(0, "pcs stonith sbd watchdog test < /dev/null", &["use --yes"]),
    succeeds(1, "sbd -d /run/disk create || head -c 261632 /dev/zero > /run/disk", &[]),
    succeeds(1, "touch /run/wd", &[]),
    succeeds(
        0,
        "touch /run/wd; pcs stonith sbd enable watchdog=/run/wd device=/run/disk",
        &["ser2: sbd enabled"],
    )
    .then(1, "pcs stonith sbd status --full", &["ser1: YES | YES |  NO", "on device '/run/disk'"])
    .then(0, "pcs stonith sbd config", &["Watchdogs:\n  ser1: /run/wd", "ser2: \"/run/disk\""]),
    succeeds(1, "pcs stonith sbd disable", &["ser1: sbd disabled"]).then(
        0,
        "pcs stonith sbd status",
        &["ser2: YES |  NO |  NO"],
    ),
    fails(0, "pcs stonith update-scsi-devices F set a", &["is disabled"]),
    succeeds(0, "pcs stonith delete F", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"F\""),
    succeeds(0, "pcs stonith create F fence_nowhere --disabled --force", &[]),
    succeeds(0, "pcs stonith remove F", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"F\""),
];

const CONSTRAINTS: &[Step] = &[
    succeeds(0, "pcs constraint location B avoids ser1", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["location-B-ser1"],
    ),
    succeeds(1, "pcs constraint location config", &["'B'"]),
    succeeds(0, "pcs constraint location add mine C ser2 5", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"mine\""],
    ),
    succeeds(0, "pcs constraint location delete mine", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"mine\"",
    ),
    succeeds(0, "pcs constraint location add mine C ser2 5", &[]),
    succeeds(0, "pcs constraint location remove mine", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"mine\"",
    ),
    succeeds(0, "pcs constraint order B then C id=first", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"first\""],
    ),
    succeeds(1, "pcs constraint order config", &["'B'"]),
    succeeds(0, "pcs constraint order delete C", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"first\"",
    ),
    succeeds(0, "pcs constraint order B then C id=first", &[]),
    succeeds(0, "pcs constraint order remove C", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"first\"",
    ),
    succeeds(0, "pcs constraint order set B C setoptions id=both", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"both\""],
    ),
    succeeds(0, "pcs constraint delete both", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"both\"",
    ),
    succeeds(0, "pcs constraint colocation add B with C id=near", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"near\""],
    ),
    succeeds(1, "pcs constraint colocation config", &["'B'"]),
    succeeds(0, "pcs constraint colocation delete B C", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"near\"",
    ),
    succeeds(0, "pcs constraint colocation add B with C id=near", &[]),
    succeeds(0, "pcs constraint colocation remove B C", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"near\"",
    ),
    succeeds(0, "pcs constraint colocation set B C setoptions id=all", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"all\""],
    ),
    succeeds(0, "pcs constraint remove all", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"all\""),
    succeeds(0, "pcs constraint ticket add T B id=t", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"t\""],
    ),
    succeeds(1, "pcs constraint ticket config", &["'T'"]),
    succeeds(0, "pcs constraint ticket delete T B", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"t\"",
    ),
    succeeds(0, "pcs constraint ticket add T B id=t", &[]),
    succeeds(0, "pcs constraint ticket remove T B", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"t\"",
    ),
    succeeds(0, "pcs constraint ticket set B C setoptions ticket=T id=ts", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"ts\""],
    ),
    succeeds(1, "pcs constraint ref B", &["ts"]),
    succeeds(1, "pcs constraint config", &["Ticket"]),
    succeeds(0, "pcs constraint delete ts", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"ts\""),
];

const SETTINGS: &[Step] = &[
    succeeds(0, "pcs property set no-quorum-policy=freeze", &[]).then(
        1,
        "pcs property config",
        &["no-quorum-policy"],
    ),
    succeeds(1, "pcs property unset no-quorum-policy", &[]).then_absent(
        0,
        QUERY_LOCAL_CONFIG,
        "no-quorum-policy",
    ),
    // A watchdog timeout must be refused, because no host runs sbd.
    fails(0, "pcs property set stonith-watchdog-timeout=9", &["while SBD is disabled"]),
    succeeds(0, "pcs property set stonith-watchdog-timeout=0", &[]),
    succeeds(1, "pcs property unset stonith-watchdog-timeout", &[]).then_absent(
        0,
        QUERY_LOCAL_CONFIG,
        "watchdog-timeout",
    ),
    succeeds(0, "pcs tag create N A B", &[]).then(1, "pcs tag config", &["N\n"]),
    succeeds(0, "pcs tag update N add C remove A", &[]).then_absent(1, "pcs tag config N", "A"),
    succeeds(0, "pcs tag delete N", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "<tag "),
    succeeds(0, "pcs tag create N A", &[]),
    succeeds(0, "pcs tag remove N", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "<tag "),
    succeeds(0, "pcs alert create path=/bin/true id=L", &[]).then(
        1,
        "pcs alert config",
        &["/bin/true"],
    ),
    succeeds(0, "pcs alert update L description=d", &[]).then(
        1,
        "pcs alert config",
        &["Description: d"],
    ),
    succeeds(0, "pcs alert recipient add L value=me id=R", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"R\""],
    ),
    succeeds(0, "pcs alert recipient update R value=you", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["value=\"you\""],
    ),
    succeeds(0, "pcs alert recipient delete R", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"R\""),
    succeeds(0, "pcs alert recipient add L value=me id=R", &[]),
    succeeds(0, "pcs alert recipient remove R", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"R\""),
    succeeds(0, "pcs alert delete L", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "<alert "),
    succeeds(0, "pcs alert create path=/bin/true id=L", &[]),
    succeeds(0, "pcs alert remove L", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "<alert "),
];

const ACCESS: &[Step] = &[
    succeeds(0, "pcs acl role create reader read xpath /cib", &[]).then(
        1,
        "pcs acl config",
        &["reader"],
    ),
    succeeds(0, "pcs acl role create writer", &[]),
    succeeds(0, "pcs acl permission add writer write xpath /cib", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"writer-write\""],
    ),
    succeeds(0, "pcs acl permission delete writer-write", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"writer-write\"",
    ),
    succeeds(0, "pcs acl permission add writer write xpath /cib", &[]),
    succeeds(0, "pcs acl permission remove writer-write", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "id=\"writer-write\"",
    ),
    succeeds(0, "pcs acl user create nobody reader", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["acl_target id=\"nobody\""],
    ),
    succeeds(0, "pcs acl group create nogroup reader", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["acl_group id=\"nogroup\""],
    ),
    succeeds(0, "pcs acl role assign writer to user nobody", &[]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["<role id=\"writer\"/>"],
    ),
    succeeds(0, "pcs acl role unassign writer from user nobody", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "<role id=\"writer\"/>",
    ),
    succeeds(0, "pcs acl enable", &[]).then(1, "pcs acl", &["ACLs are enabled"]),
    succeeds(0, "pcs acl disable", &[]).then(1, "pcs acl", &["ACLs are disabled"]),
    succeeds(0, "pcs acl user delete nobody", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "acl_target"),
    succeeds(0, "pcs acl user create nobody", &[]),
    succeeds(0, "pcs acl user remove nobody", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "acl_target"),
    succeeds(0, "pcs acl group delete nogroup", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "acl_group",
    ),
    succeeds(0, "pcs acl group create nogroup", &[]),
    succeeds(0, "pcs acl group remove nogroup", &[]).then_absent(
        1,
        QUERY_LOCAL_CONFIG,
        "acl_group",
    ),
    succeeds(0, "pcs acl role delete reader", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "reader"),
    succeeds(0, "pcs acl role remove writer", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "writer"),
];

/// The steps for commands that read or write the whole configuration.
const WHOLE_CONFIGURATION: &[Step] = &[
    succeeds(1, "pcs status", &["Cluster name: mycluster", "Online: [ ser1 ser2 ]", "A"]),
    succeeds(1, "pcs status resources", &["A"]),
    succeeds(1, "pcs status cluster", &["Cluster Status:"]),
    succeeds(1, "pcs status nodes both", &["ser1", "ser2"]),
    succeeds(1, "pcs resource group list", &[]),
    succeeds(1, "pcs resource failcount", &["No failcounts"]),
    succeeds(1, "pcs property config", &["stonith-enabled"]),
    succeeds(1, "pcs tag config", &[]),
    succeeds(1, "pcs alert config", &[]),
    succeeds(1, "pcs acl config", &["ACLs are disabled"]),
    succeeds(1, "pcs status corosync", &["(local)"]),
    succeeds(1, "pcs status quorum", &["Quorate:          Yes"]),
    succeeds(1, "pcs status xml", &["<nodes_configured number=\"2\"/>"]),
    fails(1, "pcs status qdevice disk", &["use 'net'"]),
    succeeds(1, "pcs cluster status", &["Current DC: ser"]),
    succeeds(1, "pcs cluster verify --full", &[]),
    succeeds(1, "pcs config", &["Resource: A"]),
    succeeds(0, "pcs config checkpoint", &["checkpoint "]),
    succeeds(0, "pcs config checkpoint view 5", &["Resource: A"]),
    succeeds(0, "pcs config checkpoint diff 5 live", &["Resource: A"]),
    succeeds(0, "pcs config export pcs-commands", &["stonith-enabled=false"]),
    succeeds(0, "pcs cluster cib /run/whole.xml", &[]),
    succeeds(0, "pcs -f /run/whole.xml resource create P ocf:heartbeat:Dummy --disabled", &[]),
    succeeds(0, "pcs cluster cib-push /run/whole.xml --config", &["CIB updated"]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"P\""],
    ),
    succeeds(0, "pcs cluster cib-upgrade", &[]),
    succeeds(
        0,
        "export EDITOR='sed -i s/other/edited/'; pcs cluster edit; pcs cib element description A",
        &[],
    )
    .then(1, QUERY_LOCAL_CONFIG, &["edited"]),
    succeeds(0, "pcs export /run/wanted.json", &[]),
    succeeds(0, "pcs resource delete P", &[]),
    succeeds(0, "pcs apply -f /run/wanted.json --plan", &["+ primitive P"]),
    succeeds(0, "pcs apply -f /run/wanted.json", &["Applied"]).then(
        1,
        QUERY_LOCAL_CONFIG,
        &["id=\"P\""],
    ),
    succeeds(0, "pcs resource delete P", &[]).then_absent(1, QUERY_LOCAL_CONFIG, "id=\"P\""),
    succeeds(0, "pcs config undo", &["Undoing change"]).then(1, QUERY_LOCAL_CONFIG, &["id=\"P\""]),
    succeeds(0, "pcs config checkpoint restore 9", &[]).then(
        1,
        "pcs resource config A",
        &["Resource: A"],
    ),
];
