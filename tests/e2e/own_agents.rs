//! Tests of the built-in resource agents on hosts with no other agents installed.

use crate::needs::Need;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("without_installed_agents_our_own_serve_and_tell_of_the_node", || {
        World::without_installed_agents(own)
    })
    .smoke(),
    scenario("ocf_tester_passes_each_of_our_agents", || World::with_cluster(2, 1, tested)).needs(
        &[
            Need::Program("ocf-tester", "resource-agents"),
            Need::Program("xmllint", "libxml2-utils"),
        ],
    ),
    scenario("controld_says_that_it_lacks_fencing_or_the_kernels_module", || {
        World::with_cluster(1, 1, controld)
    })
    .needs(&[NO_DLM_MODULE]),
];

const NO_DLM_MODULE: Need = Need::Check(|| {
    dlm::control::kernel_has_module(&model::Paths::default())
        .then(|| "the test needs a kernel without the module dlm".to_owned())
});

/// The `ocf-tester` options for agents that have required parameters.
const PARAMETERS: [(&str, &str); 10] = [
    ("IPaddr2", "-o ip=172.25.0.100"),
    ("ClusterMon", "-o htmlfile=/run/cluster.html"),
    ("ifspeed", "-o iface=eth0"),
    ("ping", "-o host_list=172.25.0.2"),
    ("check", "-o command=true"),
    ("connections", "-o interface=eth0"),
    ("director", "-o virtual=172.25.0.101:80 -o server=172.25.0.2"),
    ("realserver", "-o ip=172.25.0.102"),
    ("route", "-o route='blackhole 198.51.100.0/24'"),
    ("script", "-o script=/run/service"),
];

/// A Heartbeat resource script.
const SCRIPT: &str = "#!/bin/sh
case $1 in
start) touch /run/service.on;;
stop) rm -f /run/service.on;;
status) test -e /run/service.on && echo running;;
esac
";

fn tested(world: &mut World) -> TestResult {
    world.host(0).write_file("/run/service", SCRIPT)?;
    world.run_ok(0, "chmod 755 /run/service")?;
    let mut failed = Vec::new();
    for (provider, name) in agents::list() {
        // Skip agents that cannot start on this host: `connections` needs IPVS, `HealthSMART` needs
        // a disk, `controld` needs a kernel of its own, and `remote` needs a remote node.
        let needs = match name {
            "controld" | "remote" => "false",
            "connections" => "test -e /proc/net/ip_vs",
            "HealthSMART" => "command -v smartctl && test -b /dev/sda",
            _ => "true",
        };
        if world.run(0, needs)?.code != 0 {
            continue;
        }
        let file = format!("/run/{provider}-{name}");
        world.host(0).write_file(
            &file,
            &format!("#!/bin/sh\nexec systole agent ocf:{provider}:{name} \"$@\"\n"),
        )?;
        let given =
            PARAMETERS.iter().find(|(known, _)| *known == name).map_or("", |(_, given)| given);
        let output =
            world.run(0, &format!("chmod 755 {file} && ocf-tester -n tried {given} {file}"))?;
        // `ocf-tester` uses the OCF 1.0 DTD, so it rejects the metadata of all OCF 1.1 agents,
        // including Pacemaker's.
        let metadata = agents::metadata(provider, name).unwrap_or_default();
        let is_newer = ["reloadable=", "unique-group="].iter().any(|word| metadata.contains(word))
            || !metadata.contains("<!DOCTYPE");
        let wanted: &[&str] = match is_newer {
            true => &["does not conform to ra-api-1.dtd", "failed 1 tests"],
            false => &["passed all tests"],
        };
        if !wanted.iter().all(|words| output.combined().contains(words)) {
            failed.push(output.combined());
        }
    }
    ensure(failed.is_empty(), || failed.join("\n"))
}

fn controld(world: &mut World) -> TestResult {
    world.run_ok(
        0,
        "pcs resource create dlm ocf:pacemaker:controld allow_stonith_disabled=true op monitor \
         interval=30s clone interleave=true ordered=true",
    )?;
    world.until_output(0, "pcs status", &["needs fencing, even with allow_stonith_disabled"])?;
    world.run_ok(0, "pcs property set stonith-enabled=true")?;
    let start = "pcs resource debug-start dlm";
    world.expect_failure(0, start, &["no module dlm", "linux-modules-extra"])?;
    world.expect_failure(0, "dlm_tool status", &["dlm_controld is not running"])?;
    Ok(())
}

fn own(world: &mut World) -> TestResult {
    world.expect_output(
        0,
        "pcs resource agents ocf:pacemaker",
        &["HealthCPU", "SysInfo", "ifspeed"],
    )?;
    let create = "pcs resource create";
    let note = "echo '#!/bin/sh\necho $CRM_notify_task of $CRM_notify_rsc for $CRM_notify_recipient >> /run/notes' \
                > /run/note; chmod +x /run/note";
    for host in 0..world.count() {
        world.run_ok(host, note)?;
    }
    for line in [
        "ip ocf:heartbeat:IPaddr2 ip=172.25.0.100 cidr_netmask=24 op monitor interval=2s",
        "facts ocf:pacemaker:SysInfo disks=/tmp min_disk_free=1P op monitor interval=2s clone",
        "idle ocf:pacemaker:HealthCPU dampening=0 op monitor interval=2s clone",
        "waits ocf:pacemaker:HealthIOWait dampening=0 op monitor interval=2s clone",
        "speed ocf:pacemaker:ifspeed iface=eth0 dampen=0 op monitor interval=2s clone",
        "page ocf:pacemaker:ClusterMon htmlfile=/run/cluster.html update=1 \
         extra_options='-E /run/note -e me' op monitor interval=2s",
    ] {
        world.run_ok(0, &format!("{create} {line}"))?;
    }
    let home = world.wait_started(0, "ip")?;
    world.expect_output(home, "ip -o address show dev eth0", &["172.25.0.100/24"])?;
    // The disk health must be red, because no disk has a petabyte free.
    let expected =
        ["#health_disk", "red", "ram_total", "tmp_free", "#health-cpu", "#health-iowait"];
    world.until_output(0, "pcs node attribute; crm_mon -1A", &expected)?;
    world.until_output(0, "crm_mon -1A", &["ifspeed", "10000"])?;
    let home = world.wait_started(0, "page")?;
    world.run_ok(home, "grep -qsa '[c]rm_mon.*cluster.html' /proc/*/cmdline")?;
    world.until_output(home, "cat /run/cluster.html", &["<html", "2 nodes configured"])?;
    world.run_ok(0, "pcs resource create told ocf:pacemaker:Dummy")?;
    world.until_output(home, "cat /run/notes", &["start of told for me"])?;
    world.run_ok(0, "pcs resource disable page --wait=20")?;
    world.expect_failure(home, "grep -qsa '[c]rm_mon.*cluster.html' /proc/*/cmdline", &[])?;
    world.run_ok(0, "pcs resource disable ip --wait=20")?;
    for host in 0..world.count() {
        world.expect_failure(host, "ip -o address show dev eth0 | grep 172.25.0.100", &[])?;
    }
    Ok(())
}
