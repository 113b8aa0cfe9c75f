//! Tests that an error message names the problem, its location and the fix, and that a failed
//! command leaves no partial changes.

use crate::needs::PYTHON;
use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_command_that_is_wrong_is_refused_with_one_clear_sentence", || {
        World::with_cluster(3, 1, invalid_commands)
    }),
    scenario("a_configuration_that_is_wrong_is_named_with_its_line", || {
        World::with_hosts(3, 1, wrong_configuration)
    })
    .needs(&[PYTHON]),
    scenario("a_host_that_cannot_be_reached_is_named_and_nothing_is_set_up", || {
        World::with_hosts(3, 1, unreachable)
    }),
    scenario("a_full_disk_stops_no_service_and_is_named", || World::with_cluster(3, 1, full_disk)),
    scenario("a_torn_tail_of_the_log_is_repaired_and_logged", || {
        World::with_cluster(3, 1, torn_tail)
    }),
];

fn invalid_commands(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create good ocf:test:journal")?;
    world.wait_started(0, "good")?;
    world.until_idle(0)?;
    let before = world.run_ok(0, "pcs cluster cib")?.stdout;
    let create = "pcs --hints=always resource create bad";
    for (line, needles) in [
        (format!("{create} ocf:heartbeat:IPadr2 ip=172.25.0.100"), &["IPadr2", "IPaddr2"][..]),
        (
            format!("{create} ocf:heartbeat:IPaddr2 ip=172.25.0.100 adress=1"),
            &["adress", "allowed options", "'cidr_netmask'"],
        ),
        (
            format!("{create} ocf:heartbeat:IPaddr2 ip=172.25.0.100 op monitor interval=soon"),
            &["soon", "interval"],
        ),
        (format!("{create} ocf:heartbeat:IPaddr2 ip=banana --agent-validation"), &["banana"]),
        (format!("{create} ocf:heartbeat:IPaddr2"), &["ip"]),
        (
            "pcs property set stonith-enabld=false".to_owned(),
            &["stonith-enabld", "stonith-enabled"],
        ),
        ("pcs property set no-quorum-policy=banana".to_owned(), &["banana", "freeze"]),
        ("pcs node standby ser9".to_owned(), &["ser9"]),
        ("pcs resource move good ser9".to_owned(), &["ser9"]),
        ("pcs resource delete god".to_owned(), &["god"]),
        ("pcs cluster stop ser9".to_owned(), &["ser9"]),
        (
            "echo 'this is no XML' > /run/bad; pcs cluster cib-push /run/bad".to_owned(),
            &["/run/bad"],
        ),
        (
            "echo '<cib><unclosed></cib>' > /run/bad; cibadmin --replace --xml-file /run/bad"
                .to_owned(),
            &["bad"],
        ),
        (
            "cibadmin --create --scope resources --xml-text '<primitive'".to_owned(),
            &["line 1", "is never closed"],
        ),
    ] {
        let output = world.expect_failure(0, &line, needles)?;
        ensure(!output.combined().contains("panicked"), || {
            format!("{line}\n{}", output.combined())
        })?;
    }
    let after = world.run_ok(0, "pcs cluster cib")?.stdout;
    let configuration = |text: &str| {
        let begin = text.find("<configuration").unwrap_or(0);
        let end = text.find("</configuration>").unwrap_or(text.len());
        text[begin..end].to_owned()
    };
    ensure(configuration(&before) == configuration(&after), || {
        format!("something was half done:\n{before}\n{after}")
    })
}

fn wrong_configuration(world: &mut World) -> TestResult {
    world.cluster.set_up("mycluster")?;
    let file = "/etc/corosync/corosync.conf";
    let good = world.run_ok(0, &format!("cat {file}"))?.stdout;
    let number = good.lines().position(|line| line.contains("token:")).unwrap_or(0) + 1;

    // Misspell a key in `corosync.conf`.
    world.run_ok(0, &format!("sed -i 's/token:/tokn:/' {file}"))?;
    world.expect_failure(
        0,
        "pcs cluster start",
        &["tokn", "corosync.conf", &number.to_string()],
    )?;
    world.host(0).write_file(file, &good)?;

    // Occupy the cluster's port.
    world.run_ok(
        0,
        "(python3 -c 'import socket,time; s=socket.socket(socket.AF_INET,socket.SOCK_DGRAM); \
         s.bind((\"0.0.0.0\",5405)); time.sleep(600)' >/dev/null 2>&1 & echo $! > /run/squatter)",
    )?;
    world.until_output(0, "ss -Hlun sport = :5405", &["5405"])?;
    world.expect_failure(0, "pcs cluster start", &["5405", "use"])?;
    world.run_ok(0, "kill $(cat /run/squatter)")?;
    world.until_absent(0, "ss -Hlun sport = :5405", "5405")?;

    // Give one node a different authkey. The status must report the key mismatch, not just a silent
    // node.
    world.run_ok(
        2,
        "cp /etc/corosync/authkey /run/key; head -c 256 /dev/urandom > /etc/corosync/authkey",
    )?;
    for node in 0..3 {
        world.run_ok(node, "pcs cluster start")?;
    }
    world.wait_online(0, 2)?;
    world.until_problem(0, Kind::KeyMismatch, &["ser3"])?;
    world.until_problem(2, Kind::KeyMismatch, &["ser3"])?;
    world.run_ok(2, "cp /run/key /etc/corosync/authkey; pcs cluster kill; pcs cluster start")?;
    world.wait_online(0, 3)
}

fn unreachable(world: &mut World) -> TestResult {
    world.crash(2)?;
    let auth = format!("pcs host auth ser1 ser2 ser3 -u hacluster -p {}", lab::cluster::PASSWORD);
    world.expect_failure(0, &auth, &["ser3"])?;
    world.expect_failure(0, "pcs cluster setup mycluster ser1 ser2 ser3", &["ser3"])?;
    let left = world.run(0, "ls /etc/corosync/corosync.conf")?;
    ensure(left.code != 0, || "a cluster was half set up".to_owned())?;
    world.cluster.reboot(2)?;
    world.run_ok(0, &auth)?;
    world.crash(2)?;
    world.expect_failure(0, "pcs cluster setup mycluster ser1 ser2 ser3", &["ser3"])?;
    for number in 0..2 {
        let left = world.run(number, "ls /etc/corosync/corosync.conf")?;
        ensure(left.code != 0, || "a cluster was half set up".to_owned())?;
    }
    Ok(())
}

fn full_disk(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create good ocf:test:journal")?;
    let home = world.wait_started(0, "good")?;
    let victim = (home + 1) % 3;
    let before = world.journal.length()?;
    world.run_ok(victim, "pcs cluster stop")?;
    world.start_on_small_disk(victim)?;
    world.wait_online(home, 3)?;
    world.fill_the_disk(victim)?;
    for round in 0..20 {
        world.run_ok(
            home,
            &format!("pcs property set cluster-recheck-interval={}min", 20 + round),
        )?;
    }
    world.until_output(home, "cibadmin -Q", &["39min"])?;
    world.until_problem(victim, Kind::WriteFailed, &["No space left", "/var/lib/pacemaker"])?;
    // The node must recover automatically once disk space is available.
    world.run_ok(victim, "rm /var/lib/pacemaker/full")?;
    world.until_absent(victim, "pcs status", "No space left")?;
    world.fill_the_disk(victim)?;
    // Make large configuration changes until the node with the full disk has used up the space
    // reserved for its Raft log and can no longer vote. Retry each change: on a busy machine a slow
    // disk can cause a DC handover, during which changes fail or have an unknown outcome.
    for round in 0..10 {
        world.run_ok(
            home,
            &format!(
                "(echo '<crm_config><cluster_property_set id=\"big\"><nvpair id=\"big-1\" \
                 name=\"note\" value=\"'; head -c 300k /dev/zero | tr '\\0' '{round}'; \
                 echo '\"/></cluster_property_set></crm_config>') | tr -d '\\n' > /run/big.xml && \
                 for try in $(seq 20); do cibadmin --modify --allow-create --scope crm_config \
                 --xml-file /run/big.xml && break; sleep 0.5; done"
            ),
        )?;
    }
    world.until_problem(victim, Kind::LogStopped, &["no space is left"])?;
    // Restart the node daemon while the disk is full. The node must rejoin and report the problem
    // again.
    let killed = world.host(victim).kill(&World::role("node"))?;
    ensure(killed == 1, || format!("{killed} node daemons"))?;
    world.until_problem(victim, Kind::LogStopped, &["no space is left"])?;
    world.wait_online(home, 3)?;
    world.until_output(home, "pcs status", &["good", "Started"])?;
    ensure(world.journal.length()? == before, || "the full disk touched a service".to_owned())?;
    // Free the disk space. The node must resume replicating the configuration automatically.
    world.run_ok(victim, "rm /var/lib/pacemaker/full")?;
    world.until_output(victim, "cibadmin -Q --local", &["39min", "99999"])?;
    world.until_absent(victim, "pcs status", "No space left")?;
    world.wait_online(home, 3)?;
    ensure(world.journal.length()? == before, || "its return touched a service".to_owned())
}

fn torn_tail(world: &mut World) -> TestResult {
    for round in 0..3 {
        world.run_ok(0, &format!("pcs property set cluster-recheck-interval={}min", 20 + round))?;
    }
    world.until_output(2, "cibadmin -Q --local", &["22min"])?;
    world.crash(2)?;
    // Simulate a power loss that leaves a partial record at the end of the newest Raft log file.
    let disk = world.cluster.lab.directory().join("ser3/own-var-lib-pacemaker");
    let listed = std::process::Command::new("find")
        .arg(&disk)
        .args(["-path", "*raft*", "-type", "f", "-size", "+0", "-printf", "%T@ %p\n"])
        .output()?;
    let text = String::from_utf8_lossy(&listed.stdout).into_owned();
    let mut segments: Vec<&str> = text.lines().filter(|line| line.contains("/log-")).collect();
    segments.sort_unstable();
    let newest = segments.last().and_then(|line| line.split_once(' '));
    let Some((_, path)) = newest else {
        return crate::world::fail_test(format!(
            "there is no raft segment in {}:\n{text}",
            disk.display()
        ));
    };
    let (path, bytes) = (path.to_owned(), std::fs::read(path)?);
    let reserved = bytes.iter().rev().take_while(|byte| **byte == 0).count();
    let written = bytes.len() - reserved;
    std::fs::write(&path, &bytes[..written - 3])?;
    // Wait until the crash has been detected before changing the configuration. The crashed node
    // may have been the DC, so an earlier change would have an unknown outcome.
    world.wait_online(0, 2)?;
    world.run_ok(0, "pcs property set cluster-recheck-interval=30min")?;
    world.cluster.reboot(2)?;
    world.wait_online(0, 3)?;
    world.until_output(2, "cibadmin -Q --local", &["30min"])?;
    world
        .wait("the repair to be logged", || Ok(world.log(2).contains("interrupted by a crash")))?;

    // Corrupt data in the Raft log that was already synced to disk. This must be reported, not
    // silently truncated like an incomplete write.
    world.run_ok(2, "pcs cluster stop")?;
    let whole = world.run_ok(2, "find /var/lib/pacemaker/cib -name 'log-0*'")?.stdout;
    let segment = whole.trim();
    world.run_ok(
        2,
        &format!("printf 'XX' | dd of={segment} bs=1 seek=200 conv=notrunc status=none"),
    )?;
    world.expect_failure(
        2,
        "pcs cluster start",
        &["damaged at byte", segment, "other nodes are healthy"],
    )?;
    world.run_ok(2, "mv /var/lib/pacemaker/cib/raft /var/lib/pacemaker/raft.broken")?;
    world.run_ok(2, "pcs cluster start")?;
    world.wait_online(0, 3)?;
    world.until_output(2, "cibadmin -Q --local", &["30min"])
}
