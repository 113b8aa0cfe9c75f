//! Tests of the troubleshooting commands. A single command on any node must report a problem or
//! explain a resource's placement.

use crate::needs::NFTABLES;
use crate::problems::{Kind, STATUS};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario(
        "who_is_away_since_when_and_why_is_said_on_every_node_and_no_longer_than_it_is_so",
        || World::with_cluster(3, 1, missing),
    ),
    scenario("a_node_that_speaks_another_way_is_named_with_what_differs", || {
        World::with_cluster(3, 1, mismatched_settings)
    })
    .needs(&[NFTABLES]),
    scenario("why_a_resource_moved_is_known_on_any_node_after_a_cleanup", || {
        World::with_cluster(3, 1, moved)
    }),
    scenario("what_keeps_a_resource_from_running_is_followed_to_its_root", || {
        World::with_cluster(3, 1, waits)
    }),
    scenario("the_instances_of_a_clone_and_its_promotion_are_explained", || {
        World::with_cluster(3, 1, clones)
    }),
    scenario("what_waits_failed_or_is_forbidden_is_said_first_with_what_helps", || {
        World::with_cluster(3, 1, first_sentences)
    }),
    scenario("a_terminal_shows_what_fits_and_times_in_the_zone_of_the_reader", || {
        World::with_cluster(3, 1, on_a_terminal)
    }),
    scenario("a_fencing_that_fails_is_the_reason_why_nothing_moves", || {
        World::with_fencing(2, not_fenced)
    }),
    scenario("a_plan_knows_of_quorum_and_a_former_decision_is_found_on_any_node", || {
        World::with_cluster(3, 1, plans)
    }),
];

/// Returns the warnings that a host shows, as JSON.
fn warnings(world: &World, on: usize) -> TestResult<String> {
    Ok(world.json(on, "pcs status")?["warnings"].to_string())
}

/// Waits until two hosts show identical warnings that contain all `needles`.
fn same(world: &World, hosts: [usize; 2], needles: &[&str]) -> TestResult {
    world.wait(&format!("{needles:?} on both"), || {
        let shown = warnings(world, hosts[0])?;
        let all = needles.iter().all(|needle| shown.contains(needle));
        Ok(all && shown == warnings(world, hosts[1])?)
    })
}

fn missing(world: &mut World) -> TestResult {
    let (gone, rest) = (2, [0, 1]);
    let name = world.name(gone).to_owned();
    world.run_ok(gone, "pcs cluster stop")?;
    same(world, rest, &[&format!("{name}: stopped since "), "pcs cluster start"])?;
    world.run_ok(gone, "pcs cluster start --wait")?;
    world.wait_online(0, 3)?;
    world.until_absent(0, "pcs status", "since")?;
    world.crash(gone)?;
    let off = ["no packets arrive and its pcsd does not respond", &format!("{name}: lost since ")];
    same(world, rest, &off)?;
    world.expect_output(1, "crm_mon -1", &off)?;
    world.cluster.reboot(gone)?;
    world.wait_online(0, 3)?;
    for host in 0..3 {
        world.until_absent(host, "pcs status", "since")?;
    }
    // A disconnected node must report itself as the problem, not the healthy nodes.
    world.host(gone).cut(0)?;
    world.until_output(gone, "pcs status", &["this node is cut off", "no quorum"])?;
    world.host(gone).reconnect(0)?;
    world.wait_online(gone, 3)
}

fn mismatched_settings(world: &mut World) -> TestResult {
    let (odd, name) = (2, world.name(2).to_owned());
    world.run_ok(odd, "pcs cluster stop")?;
    let key = "/etc/corosync/authkey";
    world.run_ok(odd, &format!("cp {key} /root/key && head -c 256 /dev/urandom > {key}"))?;
    world.run_ok(odd, "pcs cluster start")?;
    let mut found = Vec::new();
    for host in 0..3 {
        found.push(world.until_problem(host, Kind::KeyMismatch, &["ser1", "ser2", &name])?);
    }
    let agrees = |one: &serde_json::Value| {
        one["subject"]["name"] == *name && one["remedy"] == found[0]["remedy"]
    };
    ensure(found.iter().all(agrees), || format!("{found:?}"))?;
    same(world, [0, 1], &[&name])?;
    world.until_count(0, STATUS, Kind::KeyMismatch, 1)?;
    world.run_ok(odd, &format!("pcs cluster stop --force; cp /root/key {key}"))?;
    world.until_no_problem(0, Kind::KeyMismatch)?;
    let conf = "/etc/corosync/corosync.conf";
    world.run_ok(odd, &format!("sed -i 's/cluster_name: .*/cluster_name: other/' {conf}"))?;
    world.run_ok(odd, "pcs cluster start")?;
    world.until_problem(0, Kind::ClusterNameMismatch, &[&name])?;
    same(world, [0, 1], &[&name])?;
    world.run_ok(odd, "pcs cluster stop --force")?;
    world.run_ok(odd, &format!("sed -i 's/cluster_name: .*/cluster_name: mycluster/' {conf}"))?;
    let wall = "nft add table inet t && nft add chain inet t in '{ type filter hook input priority 0; }' \
                && nft add rule inet t in udp dport 5405 drop";
    world.run_ok(odd, wall)?;
    world.run_ok(odd, "pcs cluster start")?;
    same(world, [0, 1], &["dropped by a firewall", &name])?;
    world.expect_failure(0, "pcs cluster doctor", &["firewall", "5405, for TCP and UDP"])?;
    world.run_ok(odd, "nft delete table inet t")?;
    world.wait_online(0, 3)?;
    world.until_absent(0, "pcs status", "firewall")
}

fn moved(world: &mut World) -> TestResult {
    let create = "pcs resource create web ocf:test:journal op monitor interval=1s \
                  meta migration-threshold=1";
    world.run_ok(0, create)?;
    let home = world.wait_started(0, "web")?;
    let (name, asked) = (world.name(home).to_owned(), (home + 1) % 3);
    world.run_ok(home, "rm /run/test-web")?;
    world.wait_moved(asked, "web", home)?;
    let failed = format!("failed on {name} once");
    world.until_output(
        asked,
        "pcs resource explain web",
        &[&failed, "until you type: pcs resource cleanup web"],
    )?;
    world.run_ok(home, "pcs resource cleanup web")?;
    for number in 0..4 {
        world.run_ok(home, &format!("pcs resource create other{number} ocf:test:journal"))?;
        world.run_ok(home, &format!("pcs resource meta web priority={number}"))?;
        world.until_idle(home)?;
    }
    let monitor = format!("monitor of web on {name} (every 1 s): not running");
    for host in 0..3 {
        world.until_output(
            host,
            "pcs resource explain web",
            &["web runs on", &monitor, "because the monitor of web"],
        )?;
    }
    Ok(())
}

fn waits(world: &mut World) -> TestResult {
    let only = world.name(2).to_owned();
    world.run_ok(0, "pcs resource create partner ocf:test:journal")?;
    // A command must see the changes of the previous command on the same node, whichever node is
    // the DC.
    for host in 0..3 {
        let (create, look) =
            ("pcs resource create new ocf:test:journal", "pcs resource disable new");
        world.catch_up(host, (host + 2) % 3)?;
        world.run_ok(host, &format!("{create} && {look} && pcs resource delete new"))?;
    }
    world.catch_up(0, 2)?;
    for other in [0, 1] {
        let name = world.name(other);
        world.run_ok(0, &format!("pcs constraint location partner avoids {name}"))?;
    }
    for member in ["a", "b", "c"] {
        world.run_ok(0, &format!("pcs resource create {member} ocf:test:journal --group g"))?;
    }
    world.run_ok(0, "pcs constraint colocation add g with partner")?;
    world.wait_started(0, "c")?;
    world.run_ok(0, &format!("pcs node standby {only}"))?;
    world.until_idle(0)?;
    let root = format!("{only} is in standby");
    let remedy = format!("pcs node unstandby {only}");
    world.catch_up(1, 0)?;
    world.until_idle(1)?;
    let output = world.expect_output(1, "pcs resource explain c", &[&root, &remedy])?;
    let first = output.stdout.lines().next().unwrap_or_default();
    ensure(first.starts_with("c is stopped because it needs partner"), || output.stdout.clone())?;
    world.expect_output(
        1,
        "crm_resource --why -r c",
        &["because it needs partner", &root, &remedy],
    )?;
    // While a slow start is running, every node must show it with its timeout.
    world.run_ok(0, "pcs resource create hangs ocf:test:journal start_time=50")?;
    let hangs = ["start of hangs on", "has been running for", "it times out after 60 s"];
    for host in 0..3 {
        world.until_output(host, "pcs status", &hangs)?;
        world.until_output(host, "pcs resource explain hangs", &hangs)?;
        let state = ["Resource: hangs, starting on ser", " since ", " more at most"];
        world.until_output(host, "pcs resource explain hangs", &state)?;
    }
    Ok(())
}

/// Returns the first line of `pcs resource explain` for a resource.
fn verdict(world: &World, on: usize, id: &str) -> TestResult<String> {
    // Tolerate a failure of the command, because a new resource may not have been replicated to
    // this node yet.
    let output = world.run(on, &format!("pcs resource explain {id}"))?;
    Ok(output.stdout.lines().next().unwrap_or_default().to_owned())
}

fn first_sentences(world: &mut World) -> TestResult {
    let first = |id: &str, begin: &str, needles: &[&str]| {
        world.wait(&format!("`{id} {begin}`"), || {
            let output = verdict(world, 1, id)?;
            let begins = output.starts_with(&format!("{id} {begin}"));
            Ok(begins && needles.iter().all(|needle| output.contains(needle)))
        })
    };
    // An ordering cycle must not block other resources.
    for id in ["egg", "hen"] {
        world.run_ok(0, &format!("pcs resource create {id} ocf:test:journal --disabled"))?;
    }
    world.run_ok(0, "pcs constraint order egg then hen id=there")?;
    world.run_ok(0, "pcs constraint order hen then egg id=back")?;
    world.run_ok(0, "pcs resource enable egg hen")?;
    world.until_output(1, "pcs status", &["wait for each other", "start egg", "start hen"])?;
    first("egg", "cannot start: order constraints make it wait for itself: there, back", &[])?;
    let output = world.run(1, "pcs cluster doctor")?;
    for words in ["egg, hen wait for each other", "pcs constraint delete back"] {
        ensure(output.stdout.contains(words), || output.stdout.clone())?;
    }
    world.run_ok(0, "pcs resource create other ocf:test:journal")?;
    world.wait_started(0, "other")?;
    world.run_ok(0, "pcs constraint delete back")?;
    world.wait_started(0, "hen")?;
    world.until_absent(1, "pcs status", "wait for each other")?;
    world.run_ok(0, "pcs resource create hangs ocf:test:journal start_time=50")?;
    first("hangs", "is being started on ", &[" since "])?;
    let names: Vec<&str> = (0..3).map(|number| world.name(number)).collect();
    world.run_ok(0, &format!("pcs constraint location other avoids {}", names.join(" ")))?;
    first("other", "is stopped: location constraints keep it off every node", &["location-other"])
}

/// Repeats a command on the first host until its output contains `needle`, and returns that output.
fn shown(world: &World, line: &str, needle: &str) -> TestResult<String> {
    let mut text = String::new();
    world.until(0, line, &format!("`{needle}`"), |output| {
        text.clone_from(&output.stdout);
        text.contains(needle)
    })?;
    Ok(text)
}

fn on_a_terminal(world: &mut World) -> TestResult {
    world.run_ok(2, "pcs cluster stop")?;
    world.until_output(0, "pcs status", &["stopped since"])?;
    world.wait("both times in the zone of the reader", || {
        let now = world.run_ok(0, "TZ=Asia/Tokyo date '+%a %b %e %H:'")?.stdout;
        let output = world.run_ok(0, "TZ=Asia/Tokyo pcs status | grep ' Last '")?.stdout;
        Ok(output.lines().filter(|line| line.contains(now.trim())).count() == 2)
    })?;
    // No key press may be lost, even if keys arrive faster than they are handled.
    let monitor = "script -qec 'stty cols 80 rows 50; crm_mon' /dev/null";
    let output = world.run_ok(0, &format!("printf nq | timeout 60 {monitor}"))?.stdout;
    ensure(output.contains(&format!("Node {}: online", world.name(0))), || output.clone())?;
    let watch = "script -qec 'stty cols 80 rows 12; timeout 3 pcs status --watch' /dev/null";
    let output = shown(world, &format!("timeout 60 {watch}"), "WARNINGS")?;
    let has = |text: &str| output.contains(text);
    ensure(has("WARNINGS") && has("more lines; a taller window shows them"), || output.clone())?;
    shown(world, &format!("timeout 60 {}", watch.replace("rows 12", "rows 40")), "Last Events:")?;
    let left = format!("{} ", world.name(2));
    let events =
        shown(world, "timeout 60 script -qec 'timeout 2 systole events' /dev/null", &left)?;
    ensure(events.contains(&left) && !events.contains('{'), || events.clone())?;
    let piped = "systole events > /tmp/piped & for n in $(seq 300); do pcs node attribute ser1 tried=$n; \
                 grep -q tried /tmp/piped && break; sleep 0.1; done; kill $!; cat /tmp/piped";
    let piped = world.run(0, piped)?.stdout;
    let is_new = piped.starts_with('{') && !piped.contains(r#""kind":"lost""#);
    ensure(is_new, || format!("a pipe gets only what is new, as JSON:\n{piped}"))?;
    let doctor = "script -qec 'stty cols 60 rows 24; pcs cluster doctor' /dev/null";
    let folded = world.run(0, &format!("timeout 60 {doctor}"))?.stdout;
    let mut findings = folded.lines().filter(|line| line.starts_with('*'));
    let fits = findings.all(|line| line.chars().count() <= 60);
    let is_whole = folded.contains("then pcs property set stonith-enabled=true");
    ensure(fits && is_whole, || folded.clone())?;
    let is_wide = |line: &str| line.trim_start_matches("\u{1b}[H").find('\u{1b}') > Some(80);
    ensure(!output.lines().any(is_wide), || output.clone())
}

fn clones(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:test:journal clone clone-max=2")?;
    world.until_idle(0)?;
    let why = ["has no instance: clone-max is 2", "pcs resource meta web-clone clone-max=3"];
    world.until_output(1, "pcs resource explain web-clone", &why)?;
    world.run_ok(0, "pcs resource create db ocf:pacemaker:Stateful promotable")?;
    let (liked, wins) = (world.name(0).to_owned(), world.name(1).to_owned());
    for (node, score) in [(&liked, 300), (&wins, 900)] {
        let rule = format!("rule role=Promoted score={score} '#uname' eq {node}");
        world.run_ok(0, &format!("pcs constraint location db-clone {rule}"))?;
    }
    world.until_idle(0)?;
    let winner = format!("Promoted: {wins} with 9");
    let loser = format!(" over {liked} with 3");
    world.until_output(2, "pcs resource explain db-clone", &[&winner, &loser, "+900  location"])
}

fn not_fenced(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    let home = world.wait_started(0, "one")?;
    let (other, name) = (1 - home, world.name(home).to_owned());
    world.wait_started_on(other, "one", home)?;
    world.power.set_broken(true)?;
    world.crash(home)?;
    let waits = format!("one waits until {name} is fenced");
    let why = "the power switch does not answer";
    world.until_output(other, "pcs resource explain one", &[&waits, why])?;
    world.until_output(
        other,
        "pcs status",
        &[&format!("{name}: lost since "), "one waits for its fencing"],
    )?;
    // Check that the output matches the examples in `docs/answers.md`, except for names and times.
    let document = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/answers.md");
    let document = std::fs::read_to_string(document)?;
    for begin in ["Waiting: ser2 must be", "ser2: lost since"] {
        let line = document.lines().find_map(|line| line.strip_prefix("    ")?.strip_prefix(begin));
        let line = line.ok_or_else(|| format!("docs/answers.md has no line `{begin}`"))?;
        let has_time = |part: &&str| part.contains(" 2026") || part.contains("tried again");
        for part in line.split("; ").filter(|part| !has_time(part)) {
            let part = part.replace("ser1", world.name(other)).replace("db ", "one ");
            let part = part.replace("ser2", &name);
            world.until_output(other, "pcs status", &[&part])?;
        }
    }
    world.expect_failure(other, "pcs status wait 5", &[&name, "must be fenced"])?;
    let lost = format!("was running on node '{name}', which is lost");
    world.expect_failure(other, "pcs resource enable one --wait=5", &[&lost])?;
    let why = world.expect_output(other, "crm_resource --why -r one", &[&name, "is fenced"])?;
    ensure(!why.stdout.contains("one is running"), || why.stdout.clone())
}

fn plans(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:test:journal")?;
    let home = world.wait_started(0, "web")?;
    let (left, gone) = ((home + 1) % 3, (home + 2) % 3);
    let name = world.name(home).to_owned();
    world.until_idle(left)?;
    let stop = format!("pcs cluster stop {name} --force --plan");
    let move_it = format!("Move web ({name} -> ");
    world.expect_output(left, &stop, &[&move_it])?;
    world.expect_output(left, &format!("pcs stonith fence {name} --plan"), &["web"])?;
    world.crash(gone)?;
    world.wait_online(left, 2)?;
    world.until_idle(left)?;
    let output = world.expect_output(
        left,
        &stop,
        &["have no quorum: 1 of 3 votes, 2 are needed", "Stop web"],
    )?;
    ensure(!output.stdout.contains("Move web"), || output.stdout.clone())?;
    world.cluster.reboot(gone)?;
    world.wait_online(left, 3)?;
    // Check that `explain --at` finds a past scheduler decision from every node, although only the
    // node that made it stores it.
    world.run_ok(left, "pcs resource disable web")?;
    world.until_idle(left)?;
    world.run_ok(left, "sleep 1.1")?;
    let then = world.run_ok(left, "date '+%F %T'")?.stdout.trim().to_owned();
    world.run_ok(left, "sleep 1.1; pcs resource enable web")?;
    world.wait_started(left, "web")?;
    for host in 0..3 {
        let at = format!("pcs resource explain web --at '{then}'");
        world.until_output(
            host,
            &at,
            &[" decided at ", "it is disabled", "pcs resource enable web"],
        )?;
    }
    let down = format!("pcs resource explain web --node-down {name}");
    world.expect_output(left, &down, &[&format!("{name}: "), "offline"])?;
    let long_ago = "pcs resource explain web --at '2001-01-01 00:00:00'";
    world.expect_failure(
        left,
        long_ago,
        &["No decision from 2001-01-01", "The oldest is from 20"],
    )?;
    world.until(
        left,
        "pcs config checkpoint --full",
        "the last change and its author",
        |output| {
            let last = output.stdout.rsplit("date").next().unwrap_or_default();
            output.code == 0 && last.contains("root with pcs on ") && last.contains("target-role")
        },
    )?;
    let away = world.name(gone).to_owned();
    world.run_ok(left, &format!("pcs cluster stop {away}"))?;
    world.wait_online(left, 2)?;
    world.run_ok(left, &format!("pcs constraint location web prefers {away}"))?;
    world.until_idle(left)?;
    let up = format!("pcs resource explain web --node-up {away}");
    world.expect_output(left, &up, &[&format!("-> {away}")]).map(drop)
}
