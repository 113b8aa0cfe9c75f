//! Tests that each capability listed by `pcs --version --full` has a working command. Programs that
//! drive pcs read that list.

use std::collections::BTreeSet;

use pcs_cli::CAPABILITIES;

use crate::home::TestDir;

/// Commands that work on a CIB file, with the capabilities that they demonstrate. `~` stands for a
/// space within an argument.
const ON_A_DOCUMENT: &[(&str, &str)] = &[
    ("acl enable", "pcmk.acl.enable-disable"),
    ("acl group create G", "pcmk.acl.group"),
    ("acl role create R read xpath /cib", "pcmk.acl.role pcmk.acl.role.create-with-permissions"),
    ("acl role delete R", "pcmk.acl.role.delete-with-users-groups"),
    ("acl user create U", "pcmk.acl.user"),
    ("alert create path=/bin/true", "pcmk.alert"),
    ("cluster cib", "pcmk.cib.get"),
    ("cluster cib scope=resources", "pcmk.cib.get.scope"),
    ("cluster cib-push cib.xml", "pcmk.cib.set"),
    ("cluster verify", "cluster.verify"),
    ("config checkpoint diff 1 2", "pcmk.cib.checkpoints pcmk.cib.checkpoints.diff"),
    (
        "constraint colocation add A with B 5",
        "pcmk.constraint.colocation.simple pcmk.constraint.colocation.simple.options pcmk.constraint.colocation.simple.options.score",
    ),
    (
        "constraint colocation set A B sequential=false setoptions score=5",
        "pcmk.constraint.colocation.set pcmk.constraint.colocation.set.options",
    ),
    ("constraint config --output-format=json", "pcmk.constraint.config.output-formats"),
    ("constraint config --all", "pcmk.constraint.hide-expired"),
    (
        "constraint location A prefers ser1=5",
        "pcmk.constraint.location.simple pcmk.constraint.location.simple.options pcmk.constraint.location.simple.options.score pcmk.constraint.no-autocorrect",
    ),
    (
        "constraint location regexp%A.* avoids ser2",
        "pcmk.constraint.location.simple.resource-regexp",
    ),
    (
        "constraint location B rule role=Promoted score=5 #uname~eq~ser1~or~a~lt~number~5",
        "pcmk.constraint.location.simple.rule pcmk.constraint.location.simple.rule.node-attr-type-number pcmk.constraint.location.simple.rule.options pcmk.constraint.location.simple.rule.rule-as-one-argument pcmk.cib.roles.promoted-unpromoted",
    ),
    (
        "constraint order start A then start B kind=Optional",
        "pcmk.constraint.order.simple pcmk.constraint.order.simple.options",
    ),
    (
        "constraint order set A B setoptions kind=Optional",
        "pcmk.constraint.order.set pcmk.constraint.order.set.options",
    ),
    (
        "constraint ticket add T A id=t",
        "pcmk.constraint.ticket.simple pcmk.constraint.ticket.simple.constraint-id",
    ),
    (
        "constraint ticket set A B setoptions ticket=T",
        "pcmk.constraint.ticket.set pcmk.constraint.ticket.set.options",
    ),
    ("node attribute ser1 a=b", "node.attributes node.attributes.set-list-for-node"),
    ("node maintenance ser1 ser2", "node.maintenance node.maintenance.list"),
    ("node unmaintenance --all", "node.maintenance.all"),
    ("node standby ser1 ser2", "node.standby node.standby.list"),
    ("node unstandby --all", "node.standby.all"),
    ("node utilization ser1 a=5", "node.utilization node.utilization.set-list-for-node"),
    ("property set batch-limit=5", "pcmk.properties.cluster"),
    ("property config --output-format=json", "pcmk.properties.cluster.config.output-formats"),
    (
        "property set cluster-recheck-interval=PT5M",
        "pcmk.properties.cluster.set_properties.iso8601duration",
    ),
    (
        "resource op defaults set create meta timeout=5s rule resource~::Dummy~and~op~monitor",
        "pcmk.properties.operation-defaults pcmk.properties.operation-defaults.multiple pcmk.properties.operation-defaults.rule pcmk.properties.operation-defaults.rule-rsc-op",
    ),
    (
        "resource op defaults config --output-format=json",
        "pcmk.properties.operation-defaults.config.output-formats",
    ),
    ("resource op defaults config --all", "pcmk.properties.operation-defaults.rule.hide-expired"),
    (
        "resource defaults set create meta priority=5 rule resource~::Dummy",
        "pcmk.properties.resource-defaults pcmk.properties.resource-defaults.multiple pcmk.properties.resource-defaults.rule pcmk.properties.resource-defaults.rule-rsc-op",
    ),
    (
        "resource defaults config --output-format=json",
        "pcmk.properties.resource-defaults.config.output-formats",
    ),
    ("resource defaults config --all", "pcmk.properties.resource-defaults.rule.hide-expired"),
    (
        "resource create C ocf:test:Address ip=10.0.0.3 meta priority=1 op monitor interval=7 on-fail=demote",
        "pcmk.resource.create pcmk.resource.create.meta pcmk.resource.create.operations pcmk.resource.create.operations.onfail-demote pcmk.resource.create.no-master",
    ),
    (
        "resource create D ocf:test:Address ip=10.0.0.4 promotable D2",
        "pcmk.resource.create.promotable pcmk.resource.create.promotable.custom-id",
    ),
    (
        "resource create E ocf:test:Address ip=10.0.0.5 clone E2",
        "pcmk.resource.create.clone.custom-id",
    ),
    (
        "resource create F ocf:test:Address ip=10.0.0.6 --future group G2",
        "pcmk.resource.create.group.future pcmk.resource.create.meta.future",
    ),
    ("resource ban B ser1", "pcmk.resource.ban-move-clear"),
    ("resource ban D2 ser1", "pcmk.resource.ban-move-clear.clone"),
    ("resource clear B --expired", "pcmk.resource.ban-move-clear.clear-expired"),
    ("resource create K ocf:test:Address ip=10.0.0.7", "pcmk.resource.create"),
    (
        "stonith create S fence_none --force meta priority=1 op monitor interval=30 on-fail=demote",
        "pcmk.stonith.create pcmk.stonith.create.meta pcmk.stonith.create.operations pcmk.stonith.create.operations.onfail-demote",
    ),
    ("stonith update S a=b --force", "pcmk.stonith.update"),
    ("stonith disable S --force", "pcmk.stonith.enable-disable pcmk.stonith.enable-disable.list"),
    ("stonith delete S --force", "pcmk.stonith.delete pcmk.stonith.delete.list"),
    (
        "resource promotable K K3 meta interleave=true",
        "pcmk.resource.promotable pcmk.resource.promotable.custom-id pcmk.resource.promotable.meta-in-create",
    ),
    ("resource update A ip=wrong --agent-validation", "resource-agents.self-validation"),
    (
        "resource clone C C2 meta interleave=true",
        "pcmk.resource.clone pcmk.resource.clone.custom-id pcmk.resource.clone.meta-in-create",
    ),
    ("resource config --output-format=cmd", "pcmk.resource.config.output-formats"),
    ("resource disable A B", "pcmk.resource.enable-disable pcmk.resource.enable-disable.list"),
    (
        "resource disable A --simulate --brief",
        "pcmk.resource.disable.simulate pcmk.resource.disable.simulate.brief",
    ),
    ("resource delete C D", "pcmk.resource.delete pcmk.resource.delete.list"),
    ("resource group add H A B", "pcmk.resource.group pcmk.resource.group.add-remove-list"),
    (
        "resource unmanage A B --monitor",
        "pcmk.resource.manage-unmanage pcmk.resource.manage-unmanage.list pcmk.resource.manage-unmanage.with-monitor",
    ),
    (
        "resource meta A priority=5 is-managed=true",
        "pcmk.resource.update-meta pcmk.resource.update-meta.list",
    ),
    (
        "resource op add A monitor interval=77 on-fail=demote",
        "pcmk.resource.update-operations pcmk.resource.update-operations.onfail-demote",
    ),
    (
        "resource update A ip=10.0.0.9 meta priority=6 op monitor interval=8 on-fail=demote",
        "pcmk.resource.update pcmk.resource.update.meta pcmk.resource.update.operations pcmk.resource.update.operations.onfail-demote",
    ),
    ("resource relations A", "pcmk.resource.relations"),
    (
        "resource utilization A cpu=1",
        "pcmk.resource.utilization pcmk.resource.utilization-set-list-for-resource",
    ),
    ("status query resource A exists", "status.pcmk.query.resource"),
    ("status resources A", "status.pcmk.resources.id status.pcmk.resources.orphaned"),
    ("status resources node=ser1", "status.pcmk.resources.node"),
    ("status resources --hide-inactive", "status.pcmk.resources.hide-inactive"),
    ("status xml", "status.pcmk.xml"),
    (
        "stonith level add 1 ser1 S id=l1 --force",
        "pcmk.stonith.levels pcmk.stonith.levels.add-with-id pcmk.stonith.levels.add-remove-devices-list",
    ),
    ("stonith level add 2 attrib%a=b S --force", "pcmk.stonith.levels.node-attr"),
    ("stonith level add 3 regexp%ser.* S --force", "pcmk.stonith.levels.node-regexp"),
    ("stonith level verify", "pcmk.stonith.levels.verify"),
    ("stonith level config --output-format=json", "pcmk.stonith.levels.config.output-formats"),
    ("stonith level clear", "pcmk.stonith.levels.clear"),
    ("tag create T A", "pcmk.tag pcmk.tag.resources"),
    ("tag config --output-format=json", "pcmk.tag.output-formats"),
    ("resource disable T", "pcmk.resource.enable-disable.tag"),
    ("resource manage T", "pcmk.resource.manage-unmanage.tag"),
    ("node attribute --output-format=json", "node.attributes.output-formats"),
    (
        "resource op defaults set create id=by-number meta timeout=5s rule a~lt~number~5",
        "pcmk.properties.operation-defaults.rule.node-attr-type-number",
    ),
    (
        "resource bundle create BD container docker image=i promoted-max=1",
        "pcmk.resource.bundle pcmk.resource.bundle.container-docker pcmk.resource.bundle.container-docker.promoted-max",
    ),
    (
        "resource bundle create BP container podman image=i promoted-max=1 network control-port=3121",
        "pcmk.resource.bundle.container-podman pcmk.resource.bundle.container-podman.promoted-max",
    ),
    ("resource bundle reset BD container image=j", "pcmk.resource.bundle.reset"),
    (
        "resource create I ocf:test:Address ip=10.0.0.8 bundle BP",
        "pcmk.resource.create.in-existing-bundle",
    ),
    (
        "cluster node add-remote far 192.0.2.9 op monitor interval=30 on-fail=demote --force",
        "node.remote node.remote.onfail-demote",
    ),
    ("cluster node add-guest guest A --force", "node.guest"),
    ("resource debug-monitor A", "pcmk.resource.debug"),
];

/// Commands that need no CIB file or that involve unknown hosts, with the capabilities that they
/// demonstrate.
const ABOUT_HOSTS: &[(&str, &str)] = &[
    ("property defaults", "pcmk.properties.cluster.defaults"),
    (
        "property describe --output-format=json",
        "pcmk.properties.cluster.describe pcmk.properties.cluster.describe.output-formats",
    ),
    ("resource describe ocf:test:Address", "resource-agents.describe"),
    ("resource list", "resource-agents.list resource-agents.list.detailed"),
    ("stonith describe fence_none", "stonith-agents.describe"),
    ("stonith list", "stonith-agents.list stonith-agents.list.detailed"),
    ("resource create Z ocf:test:Address ip=10.0.0.9 --wait=5", "pcmk.resource.create.wait"),
    ("resource enable A --wait=5", "pcmk.resource.enable-disable.wait"),
    ("resource clone A --wait=5", "pcmk.resource.clone.wait"),
    ("resource promotable A --wait=5", "pcmk.resource.promotable.wait"),
    ("resource group add G A --wait=5", "pcmk.resource.group.wait"),
    ("resource update A ip=10.0.0.9 --wait=5", "pcmk.resource.update.wait"),
    ("node standby n1 --wait=5", "node.standby.wait"),
    ("node maintenance n1 --wait=5", "node.maintenance.wait"),
    ("resource cleanup A --strict", "pcmk.resource.cleanup.strict"),
    ("resource refresh A --strict", "pcmk.resource.refresh.strict"),
    ("cluster config", "corosync.config.get"),
    ("cluster config --output-format=json", "corosync.config.get.struct"),
    ("cluster config update totem token=5000", "corosync.config.update"),
    ("cluster config uuid generate --force", "cluster.config.uuid"),
    ("cluster link add n1=10.1.0.1 n2=10.1.0.2", "corosync.link.add"),
    ("cluster link remove 1", "corosync.link.remove corosync.link.remove.list"),
    ("cluster link update 0 n1=10.3.0.1", "corosync.link.update"),
    ("cluster uidgid", "corosync.uidgid"),
    ("cluster authkey corosync", "corosync.authkey.update"),
    (
        "cluster setup c n1 n2 --enable --start --wait=5",
        "cluster.create cluster.create.enable cluster.create.start cluster.create.start.wait",
    ),
    (
        "cluster setup c n1 addr=10.0.0.1 --no-keys-sync",
        "cluster.create.no-keys-sync cluster.create.separated-name-and-address cluster.create.transport.knet",
    ),
    (
        "cluster node add n9 addr=10.0.0.9 --enable --start --wait=5",
        "node.add node.add.enable node.add.separated-name-and-address node.add.start node.add.start.wait",
    ),
    ("cluster node remove n8 n9", "node.remove node.remove.list"),
    (
        "cluster start n8 n9 --wait=5",
        "node.start-stop-enable-disable node.start-stop-enable-disable.list node.start-stop-enable-disable.start-wait",
    ),
    ("cluster report r", "cluster.report"),
    ("config backup b", "cluster.config.backup-local"),
    ("config restore b --local", "cluster.config.restore-cluster cluster.config.restore-local"),
    (
        "host auth n9 addr=10.0.0.9 -u hacluster -p x",
        "pcs.auth.client pcs.auth.separated-name-and-address pcs.auth.no-bidirectional",
    ),
    ("host deauth n9", "pcs.auth.deauth-client"),
    ("pcsd deauth", "pcs.auth.deauth-server"),
    ("pcsd certkey a b", "pcs.daemon-ssl-cert.set"),
    ("pcsd sync-certificates", "pcs.daemon-ssl-cert.sync-to-local-cluster"),
    ("quorum config", "corosync.quorum"),
    ("qdevice status net", "corosync.qdevice corosync.qdevice.model.net"),
    (
        "quorum device add model net host=q algorithm=lms heuristics mode=on exec_a=/bin/true",
        "corosync.quorum.device corosync.quorum.device.heuristics corosync.quorum.device.model.net",
    ),
    ("quorum status", "corosync.quorum.status"),
    ("quorum expected-votes 3", "corosync.quorum.set-expected-votes-runtime"),
    ("quorum unblock --yes", "corosync.quorum.unblock pcs.yes-to-confirm-commands"),
    ("status wait 5", "status.pcmk.wait"),
    ("status corosync", "status.corosync.membership"),
    ("resource cleanup A", "pcmk.resource.cleanup pcmk.resource.cleanup.one-resource"),
    ("resource refresh A", "pcmk.resource.refresh pcmk.resource.refresh.one-resource"),
    ("resource failcount", "pcmk.resource.failcount"),
    ("resource restart A", "pcmk.resource.restart"),
    ("resource move A", "pcmk.resource.move.autoclean pcmk.resource.move.autoclean.default"),
    (
        "resource disable A --safe --brief",
        "pcmk.resource.disable.safe pcmk.resource.disable.safe.brief",
    ),
    ("dr config", "pcs.disaster-recovery.essentials"),
    ("cluster config update totem token=6000 --request-timeout=5", "pcs.request-timeout"),
    ("resource bundle update BD --wait=5", "pcmk.resource.bundle.wait"),
    ("resource meta A a=b --wait=5", "pcmk.resource.update-meta.wait"),
    ("resource disable T --safe", "pcmk.resource.disable.safe.tag"),
    ("resource disable T --simulate", "pcmk.resource.disable.simulate.tag"),
    ("resource relocate dry-run", "pcmk.resource.relocate"),
    (
        "stonith cleanup S --strict",
        "pcmk.stonith.cleanup pcmk.stonith.cleanup.one-resource pcmk.stonith.cleanup.strict",
    ),
    (
        "stonith refresh S --strict",
        "pcmk.stonith.refresh pcmk.stonith.refresh.one-resource pcmk.stonith.refresh.strict",
    ),
    ("stonith create S fence_none --wait=5", "pcmk.stonith.create.wait"),
    ("stonith enable S --wait=5", "pcmk.stonith.enable-disable.wait"),
    ("stonith create S fence_none --agent-validation", "stonith-agents.self-validation"),
    ("stonith history show", "pcmk.stonith.history.show"),
    ("stonith history cleanup", "pcmk.stonith.history.cleanup"),
    ("stonith history update", "pcmk.stonith.history.update"),
    (
        "stonith update-scsi-devices S add /dev/a remove /dev/b",
        "pcmk.stonith.update.scsi-devices pcmk.stonith.update.scsi-devices.add-remove pcmk.stonith.update.scsi-devices.mpath",
    ),
    ("stonith fence n9", "node.fence"),
    ("stonith confirm n9 --force", "node.confirm-off"),
    (
        "stonith sbd enable device=/dev/a SBD_TIMEOUT_ACTION=flush,reboot",
        "sbd sbd.option-timeout-action sbd.shared-block-device",
    ),
    ("cluster node clear n9", "node.remove-from-caches"),
    ("cluster sync", "corosync.config.sync-to-local-cluster"),
    ("cluster reload corosync", "corosync.config.reload"),
    ("cluster start --all", "node.start-stop-enable-disable.all"),
    ("cluster kill", "node.kill"),
    ("cluster destroy --all", "cluster.destroy cluster.destroy.all"),
    ("cluster auth -u hacluster -p x", "pcs.auth.client.cluster"),
    ("cluster edit", "pcmk.cib.edit"),
    ("pcsd accept_token missing", "pcs.auth.server.token"),
    ("booth config", "booth"),
    (
        "cluster setup c n1 addr=10.0.0.1 transport udpu --corosync_conf=new.conf",
        "cluster.create.local cluster.create.transport.udp-udpu cluster.create.transport.udp-udpu.no-rrp",
    ),
];

/// Output fragments that indicate a missing or unimplemented command.
const ABSENT: [&str; 5] =
    ["Usage: ", "is not supported in this command", "not recognized", " yet", "invalid "];

#[test]
fn each_capability_has_a_command_that_shows_it() {
    let home = TestDir::new();
    for id in ["A", "B"] {
        let ip = if id == "A" { "10.0.0.1" } else { "10.0.0.2" };
        home.pcs(&format!("resource create {id} ocf:test:Address ip={ip}"));
    }
    let on_document = ON_A_DOCUMENT.iter().map(|(command, _)| (command, home.pcs(command)));
    let about_hosts = ABOUT_HOSTS.iter().map(|(command, _)| (command, home.host(command)));
    let absent: Vec<String> = on_document
        .chain(about_hosts)
        .filter(|(_, said)| ABSENT.iter().any(|word| said.contains(word)))
        .map(|(command, said)| format!("pcs {command}: {said}"))
        .collect();
    assert!(absent.is_empty(), "{}", absent.join("\n"));
    let all = ON_A_DOCUMENT.iter().chain(ABOUT_HOSTS);
    let mut shown: BTreeSet<&str> = all.flat_map(|(_, names)| names.split(' ')).collect();
    // Every command that ran with `-f` demonstrates this capability.
    shown.insert("pcs.cfg-in-file.cib");
    assert_eq!(shown.into_iter().collect::<Vec<_>>(), CAPABILITIES);
}

#[test]
fn the_full_version_lists_the_capabilities_on_its_second_line() {
    let home = TestDir::new();
    let short = home.pcs_without_file("--version");
    let full = home.pcs_without_file("--version --full");
    assert_eq!(full, format!("{short}{}\n", CAPABILITIES.join(" ")));
    assert_eq!(home.tool("pcsd --version --full", &[]), full);
    assert_eq!(home.tool("pcsd --version", &[]), short);
}
