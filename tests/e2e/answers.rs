//! Tests of the troubleshooting commands. A single command on any node must report a problem or
//! explain a resource's placement.

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] = &[
    ("who_is_away_since_when_and_why_is_said_on_every_node_and_no_longer_than_it_is_so", || {
        World::tell_formed(3, 1, missing)
    }),
    ("a_node_that_speaks_another_way_is_named_with_what_differs", || {
        World::tell_formed(3, 1, speaks_otherwise)
    }),
    ("why_a_resource_moved_is_known_on_any_node_after_a_cleanup", || {
        World::tell_formed(3, 1, moved)
    }),
    ("what_keeps_a_resource_from_running_is_followed_to_its_root", || {
        World::tell_formed(3, 1, waits)
    }),
    ("the_instances_of_a_clone_and_its_promotion_are_explained", || {
        World::tell_formed(3, 1, clones)
    }),
    ("what_waits_failed_or_is_forbidden_is_said_first_with_what_helps", || {
        World::tell_formed(3, 1, first_sentences)
    }),
    ("a_terminal_shows_what_fits_and_times_in_the_zone_of_the_reader", || {
        World::tell_formed(3, 1, on_a_terminal)
    }),
    ("a_fencing_that_fails_is_the_reason_why_nothing_moves", || World::tell_fenced(2, not_fenced)),
    ("a_plan_knows_of_quorum_and_a_former_decision_is_found_on_any_node", || {
        World::tell_formed(3, 1, plans)
    }),
];

/// Returns the warnings that a host shows, as JSON.
fn warnings(world: &World, on: usize) -> Told<String> {
    let line = "pcs status --output-format=json | python3 -c 'import json, sys; \
                print(json.load(sys.stdin)[\"warnings\"])'";
    Ok(world.does(on, line)?.stdout)
}

/// Waits until two hosts show identical warnings that contain all `needles`.
fn same(world: &World, hosts: [usize; 2], needles: &[&str]) -> Told {
    world.wait(&format!("{needles:?} on both"), || {
        let shown = warnings(world, hosts[0])?;
        let all = needles.iter().all(|needle| shown.contains(needle));
        Ok(all && shown == warnings(world, hosts[1])?)
    })
}

fn missing(world: &mut World) -> Told {
    let (gone, rest) = (2, [0, 1]);
    let name = world.name(gone).to_owned();
    world.does(gone, "pcs cluster stop")?;
    same(world, rest, &[&format!("{name}: stopped since "), "pcs cluster start"])?;
    world.does(gone, "pcs cluster start --wait")?;
    world.online(0, 3)?;
    world.until_silent(0, "pcs status", "since")?;
    world.crash(gone)?;
    let off = ["neither packets arrive nor does its pcsd answer", &format!("{name}: lost since ")];
    same(world, rest, &off)?;
    world.says(1, "crm_mon -1", &off)?;
    world.cluster.reboot(gone)?;
    world.online(0, 3)?;
    for host in 0..3 {
        world.until_silent(host, "pcs status", "since")?;
    }
    // A disconnected node must report itself as the problem, not the healthy nodes.
    world.host(gone).cut(0)?;
    world.until_says(gone, "pcs status", &["this node is cut off", "no quorum"])?;
    world.host(gone).mend(0)?;
    world.online(gone, 3)
}

fn speaks_otherwise(world: &mut World) -> Told {
    let (odd, name) = (2, world.name(2).to_owned());
    world.does(odd, "pcs cluster stop")?;
    let key = "/etc/corosync/authkey";
    world.does(odd, &format!("cp {key} /root/key && head -c 256 /dev/urandom > {key}"))?;
    world.does(odd, "pcs cluster start")?;
    let unreadable = "its packets arrive and cannot be read";
    same(world, [0, 1], &["has another cluster key", unreadable])?;
    world.until_says(odd, "pcs status", &["copy /etc/corosync/authkey from it to this node"])?;
    world.does(odd, &format!("pcs cluster stop --force; cp /root/key {key}"))?;
    let conf = "/etc/corosync/corosync.conf";
    world.does(odd, &format!("sed -i 's/cluster_name: .*/cluster_name: other/' {conf}"))?;
    world.does(odd, "pcs cluster start")?;
    same(world, [0, 1], &["another cluster_name", unreadable])?;
    world.does(odd, "pcs cluster stop --force")?;
    world.does(odd, &format!("sed -i 's/cluster_name: .*/cluster_name: mycluster/' {conf}"))?;
    let wall = "nft add table inet t && nft add chain inet t in '{ type filter hook input priority 0; }' \
                && nft add rule inet t in udp dport 5405 drop";
    world.does(odd, wall)?;
    world.does(odd, "pcs cluster start")?;
    same(world, [0, 1], &["such as a firewall", &name])?;
    world.refuses(0, "pcs cluster doctor", &["firewall", "5405, for TCP and UDP"])?;
    world.does(odd, "nft delete table inet t")?;
    world.online(0, 3)?;
    world.until_silent(0, "pcs status", "firewall")
}

fn moved(world: &mut World) -> Told {
    let create = "pcs resource create web ocf:test:journal op monitor interval=1s \
                  meta migration-threshold=1";
    world.does(0, create)?;
    let home = world.started(0, "web")?;
    let (name, asked) = (world.name(home).to_owned(), (home + 1) % 3);
    world.does(home, "rm /run/test-web")?;
    world.moved(asked, "web", home)?;
    let failed = format!("failed on {name} once");
    world.until_says(
        asked,
        "pcs resource explain web",
        &[&failed, "'pcs resource cleanup web' forgets it"],
    )?;
    world.does(home, "pcs resource cleanup web")?;
    for number in 0..4 {
        world.does(home, &format!("pcs resource create other{number} ocf:test:journal"))?;
        world.does(home, &format!("pcs resource meta web priority={number}"))?;
        world.until_idle(home)?;
    }
    let monitor = format!("monitor of web on {name} (every 1 s): not running");
    for host in 0..3 {
        world.until_says(
            host,
            "pcs resource explain web",
            &["web runs on", &monitor, "start web"],
        )?;
    }
    Ok(())
}

fn waits(world: &mut World) -> Told {
    let only = world.name(2).to_owned();
    world.does(0, "pcs resource create partner ocf:test:journal")?;
    // A command must see the changes of the previous command on the same node, whichever node is
    // the DC.
    for host in 0..3 {
        let (create, look) =
            ("pcs resource create new ocf:test:journal", "pcs resource disable new");
        world.catch_up(host, (host + 2) % 3)?;
        world.does(host, &format!("{create} && {look} && pcs resource delete new"))?;
    }
    world.catch_up(0, 2)?;
    for other in [0, 1] {
        let name = world.name(other);
        world.does(0, &format!("pcs constraint location partner avoids {name}"))?;
    }
    for member in ["a", "b", "c"] {
        world.does(0, &format!("pcs resource create {member} ocf:test:journal --group g"))?;
    }
    world.does(0, "pcs constraint colocation add g with partner")?;
    world.started(0, "c")?;
    world.does(0, &format!("pcs node standby {only}"))?;
    world.until_idle(0)?;
    let root = format!("{only} is in standby");
    let remedy = format!("pcs node unstandby {only}");
    world.catch_up(1, 0)?;
    world.until_idle(1)?;
    let said = world.says(1, "pcs resource explain c", &[&root, &remedy])?;
    let first = said.stdout.lines().next().unwrap_or_default();
    want(first.starts_with("c is stopped because partner does not run"), || said.stdout.clone())?;
    world.says(1, "crm_resource --why -r c", &["because partner does not run", &root, &remedy])?;
    // A slow start is shown with its timeout.
    world.does(0, "pcs resource create hangs ocf:test:journal start_time=50")?;
    let hangs = ["start of hangs on", "is under way for", "it is ended after 60 s"];
    for host in 0..3 {
        world.until_says(host, "pcs status", &hangs)?;
        world.until_says(host, "pcs resource explain hangs", &hangs)?;
        let state = ["Resource: hangs, starting on ser", " since ", " more at most"];
        world.until_says(host, "pcs resource explain hangs", &state)?;
    }
    Ok(())
}

/// Returns the first line of `pcs resource explain` for a resource.
fn verdict(world: &World, on: usize, id: &str) -> Told<String> {
    // The command fails until the new resource has been replicated to this node.
    let said = world.run(on, &format!("pcs resource explain {id}"))?;
    Ok(said.stdout.lines().next().unwrap_or_default().to_owned())
}

fn first_sentences(world: &mut World) -> Told {
    let first = |id: &str, begin: &str, needles: &[&str]| {
        world.wait(&format!("`{id} {begin}`"), || {
            let said = verdict(world, 1, id)?;
            let begins = said.starts_with(&format!("{id} {begin}"));
            Ok(begins && needles.iter().all(|needle| said.contains(needle)))
        })
    };
    // An ordering cycle must not block other resources.
    for id in ["egg", "hen"] {
        world.does(0, &format!("pcs resource create {id} ocf:test:journal --disabled"))?;
    }
    world.does(0, "pcs constraint order egg then hen id=there")?;
    world.does(0, "pcs constraint order hen then egg id=back")?;
    world.does(0, "pcs resource enable egg hen")?;
    world.until_says(1, "pcs status", &["wait for each other", "start egg", "start hen"])?;
    first("egg", "cannot start: order constraints make it wait for itself: there, back", &[])?;
    let said = world.run(1, "pcs cluster doctor")?;
    for words in ["egg, hen wait for each other", "pcs constraint delete back"] {
        want(said.stdout.contains(words), || said.stdout.clone())?;
    }
    world.does(0, "pcs resource create other ocf:test:journal")?;
    world.started(0, "other")?;
    world.does(0, "pcs constraint delete back")?;
    world.started(0, "hen")?;
    world.until_silent(1, "pcs status", "wait for each other")?;
    world.does(0, "pcs resource create hangs ocf:test:journal start_time=50")?;
    first("hangs", "is being started on ", &[" since "])?;
    let names: Vec<&str> = (0..3).map(|number| world.name(number)).collect();
    world.does(0, &format!("pcs constraint location other avoids {}", names.join(" ")))?;
    first("other", "is stopped: location constraints keep it off every node", &["location-other"])
}

/// Repeats a command on the first host until its output contains `needle`, and returns that output.
fn shown(world: &World, line: &str, needle: &str) -> Told<String> {
    let mut text = String::new();
    world.until(0, line, &format!("`{needle}`"), |said| {
        text.clone_from(&said.stdout);
        text.contains(needle)
    })?;
    Ok(text)
}

fn on_a_terminal(world: &mut World) -> Told {
    world.does(2, "pcs cluster stop")?;
    world.until_says(0, "pcs status", &["stopped since"])?;
    world.wait("both times in the zone of the reader", || {
        let now = world.does(0, "TZ=Asia/Tokyo date '+%a %b %e %H:'")?.stdout;
        let said = world.does(0, "TZ=Asia/Tokyo pcs status | grep ' Last '")?.stdout;
        Ok(said.lines().filter(|line| line.contains(now.trim())).count() == 2)
    })?;
    // No key press may be lost, even if keys arrive faster than they are handled.
    let monitor = "script -qec 'stty cols 80 rows 50; crm_mon' /dev/null";
    let said = world.does(0, &format!("printf nq | timeout 60 {monitor}"))?.stdout;
    want(said.contains(&format!("Node {}: online", world.name(0))), || said.clone())?;
    let watch = "script -qec 'stty cols 80 rows 12; timeout 3 pcs status --watch' /dev/null";
    let said = shown(world, &format!("timeout 60 {watch}"), "WARNINGS")?;
    let has = |text: &str| said.contains(text);
    want(has("WARNINGS") && has("more lines; a taller window shows them"), || said.clone())?;
    shown(world, &format!("timeout 60 {}", watch.replace("rows 12", "rows 40")), "Last Events:")?;
    let left = format!("{} ", world.name(2));
    let events =
        shown(world, "timeout 60 script -qec 'timeout 2 systole events' /dev/null", &left)?;
    want(events.contains(&left) && !events.contains('{'), || events.clone())?;
    let piped = "systole events > /tmp/piped & for n in $(seq 300); do pcs node attribute ser1 tried=$n; \
                 grep -q tried /tmp/piped && break; sleep 0.1; done; kill $!; cat /tmp/piped";
    let piped = world.run(0, piped)?.stdout;
    let is_new = piped.starts_with('{') && !piped.contains(r#""kind":"lost""#);
    want(is_new, || format!("a pipe gets only what is new, as JSON:\n{piped}"))?;
    let doctor = "script -qec 'stty cols 60 rows 24; pcs cluster doctor' /dev/null";
    let folded = world.run(0, &format!("timeout 60 {doctor}"))?.stdout;
    let mut findings = folded.lines().filter(|line| line.starts_with('*'));
    let fits = findings.all(|line| line.chars().count() <= 60);
    let is_whole = folded.contains("then pcs property set stonith-enabled=true");
    want(fits && is_whole, || folded.clone())?;
    let is_wide = |line: &str| line.trim_start_matches("\u{1b}[H").find('\u{1b}') > Some(80);
    want(!said.lines().any(is_wide), || said.clone())
}

fn clones(world: &mut World) -> Told {
    world.does(0, "pcs resource create web ocf:test:journal clone clone-max=2")?;
    world.until_idle(0)?;
    let why = ["has no instance: clone-max is 2", "pcs resource meta web-clone clone-max=3"];
    world.until_says(1, "pcs resource explain web-clone", &why)?;
    world.does(0, "pcs resource create db ocf:heartbeat:Stateful promotable")?;
    let (liked, wins) = (world.name(0).to_owned(), world.name(1).to_owned());
    for (node, score) in [(&liked, 300), (&wins, 900)] {
        let rule = format!("rule role=Promoted score={score} '#uname' eq {node}");
        world.does(0, &format!("pcs constraint location db-clone {rule}"))?;
    }
    world.until_idle(0)?;
    let winner = format!("Promoted: {wins} with 9");
    let loser = format!(" over {liked} with 3");
    world.until_says(2, "pcs resource explain db-clone", &[&winner, &loser, "+900  location"])
}

fn not_fenced(world: &mut World) -> Told {
    world.does(0, "pcs resource create one ocf:test:journal")?;
    let home = world.started(0, "one")?;
    let (other, name) = (1 - home, world.name(home).to_owned());
    world.started_on(other, "one", home)?;
    world.power.break_down(true)?;
    world.crash(home)?;
    let waits = format!("one waits until {name} is fenced");
    let why = "the power switch does not answer";
    world.until_says(other, "pcs resource explain one", &[&waits, why])?;
    world.until_says(
        other,
        "pcs status",
        &[&format!("{name}: lost since "), "one waits for its fencing"],
    )?;
    // The output must match the documentation, except for names and times.
    let document = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/answers.md");
    let document = std::fs::read_to_string(document)?;
    for begin in ["Waiting: ser2 must be", "ser2: lost since"] {
        let line = document.lines().find_map(|line| line.strip_prefix("    ")?.strip_prefix(begin));
        let line = line.ok_or_else(|| format!("docs/answers.md has no line `{begin}`"))?;
        let has_time = |part: &&str| part.contains(" 2026") || part.contains("tried again");
        for part in line.split("; ").filter(|part| !has_time(part)) {
            let part = part.replace("ser1", world.name(other)).replace("db ", "one ");
            let part = part.replace("ser2", &name);
            world.until_says(other, "pcs status", &[&part])?;
        }
    }
    world.refuses(other, "pcs status wait 5", &[&name, "must be fenced"])?;
    let lost = format!("was running on node '{name}', which is lost");
    world.refuses(other, "pcs resource enable one --wait=5", &[&lost])?;
    let why = world.says(other, "crm_resource --why -r one", &[&name, "is fenced"])?;
    want(!why.stdout.contains("one is running"), || why.stdout.clone())
}

fn plans(world: &mut World) -> Told {
    world.does(0, "pcs resource create web ocf:test:journal")?;
    let home = world.started(0, "web")?;
    let (left, gone) = ((home + 1) % 3, (home + 2) % 3);
    let name = world.name(home).to_owned();
    world.until_idle(left)?;
    let stop = format!("pcs cluster stop {name} --force --plan");
    let move_it = format!("Move web ({name} -> ");
    world.says(left, &stop, &[&move_it])?;
    world.says(left, &format!("pcs stonith fence {name} --plan"), &["web"])?;
    world.crash(gone)?;
    world.online(left, 2)?;
    world.until_idle(left)?;
    let said =
        world.says(left, &stop, &["has no quorum: 1 of 3 votes, 2 are needed", "Stop web"])?;
    want(!said.stdout.contains("Move web"), || said.stdout.clone())?;
    world.cluster.reboot(gone)?;
    world.online(left, 3)?;
    // A past decision is stored on the node that made it, and must be retrievable from every node.
    world.does(left, "pcs resource disable web")?;
    world.until_idle(left)?;
    world.does(left, "sleep 1.1")?;
    let then = world.does(left, "date '+%F %T'")?.stdout.trim().to_owned();
    world.does(left, "sleep 1.1; pcs resource enable web")?;
    world.started(left, "web")?;
    for host in 0..3 {
        let at = format!("pcs resource explain web --at '{then}'");
        world.until_says(
            host,
            &at,
            &[" decided at ", "it is disabled", "pcs resource enable web"],
        )?;
    }
    let down = format!("pcs resource explain web --node-down {name}");
    world.says(left, &down, &[&format!("{name}: "), "offline"])?;
    let long_ago = "pcs resource explain web --at '2001-01-01 00:00:00'";
    world.refuses(left, long_ago, &["No node has kept"])?;
    world.until(
        left,
        "pcs config checkpoint --full",
        "the last change and its author",
        |said| {
            let last = said.stdout.rsplit("date").next().unwrap_or_default();
            said.code == 0 && last.contains("root with pcs on ") && last.contains("target-role")
        },
    )?;
    let away = world.name(gone).to_owned();
    world.does(left, &format!("pcs cluster stop {away}"))?;
    world.online(left, 2)?;
    world.does(left, &format!("pcs constraint location web prefers {away}"))?;
    world.until_idle(left)?;
    let up = format!("pcs resource explain web --node-up {away}");
    world.says(left, &up, &[&format!("-> {away}")]).map(drop)
}
