//! Tests that a single `pcs import` migrates a Heartbeat or keepalived setup, and that the service
//! then survives the loss of the active node.

use crate::balancer::{REAL_SERVER, serve, stop_server, wait_for_servers};
use crate::needs::{NFTABLES, Need, PROCPS, PYTHON};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_heartbeat_pair_with_ldirectord_moves_in", || World::with_hosts(4, 1, heartbeat))
        .needs(&[NFTABLES, PYTHON]),
    scenario("a_heartbeat_pair_with_its_own_script_moves_in", || {
        World::with_hosts(2, 2, own_script)
    }),
    scenario("a_keepalived_pair_with_virtual_servers_moves_in", || {
        World::with_hosts(4, 2, virtual_servers)
    })
    .needs(&[NFTABLES, PYTHON]),
    scenario("after_a_split_notify_backup_waits_until_the_address_is_gone", || {
        World::with_hosts(2, 1, split_with_scripts)
    }),
    scenario("a_keepalived_pair_with_haproxy_moves_in", || World::with_hosts(2, 1, proxy))
        .needs(&[PROCPS, PYTHON, Need::Program("haproxy", "haproxy")]),
];

/// Writes a file on the first host.
fn write(world: &World, path: &str, text: &str) -> TestResult {
    world
        .run_ok(0, &format!("mkdir -p $(dirname {path}) && cat > {path} <<'END'\n{text}END"))
        .map(drop)
}

/// Imports `files` and waits until `group` runs on the first node, which the files prefer.
fn import(world: &World, files: &str, group: &str) -> TestResult {
    world.run_ok(0, &format!("echo laboratory | pcs import --apply {files}"))?;
    world.wait_started_on(1, group, 0)
}

fn heartbeat(world: &mut World) -> TestResult {
    write(
        world,
        "/run/ha.d/ha.cf",
        "keepalive 500ms\ndeadtime 2\nucast eth0 172.25.0.1\nucast eth0 172.25.0.2\nauto_failback off\n\
         node ser1\nnode ser2\n",
    )?;
    write(
        world,
        "/run/ha.d/haresources",
        "ser1 IPaddr2::172.25.0.100/24/eth0 ldirectord::ldirectord.cf\n",
    )?;
    write(
        world,
        "/run/ha.d/ldirectord.cf",
        "checktimeout=2\ncheckinterval=1\nquiescent=no\n\nvirtual=172.25.0.100:80\n\
         \treal=172.25.0.3:80 gate\n\treal=172.25.0.4:80 gate\n\tservice=http\n\trequest=\"index.html\"\n\
         \treceive=\"ser\"\n\tscheduler=rr\n\tprotocol=tcp\n\tchecktype=negotiate\n",
    )?;
    for (host, name) in [(2, "ser3"), (3, "ser4")] {
        world.run_ok(host, &format!("{REAL_SERVER} start"))?;
        serve(world, host, 80, name)?;
    }
    import(world, "/run/ha.d", "ip-172.25.0.100")?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    stop_server(world, 2, 80)?;
    wait_for_servers(world, &["ser4"])?;
    serve(world, 2, 80, "ser3")?;
    world.crash(0)?;
    wait_for_servers(world, &["ser3", "ser4"])
}

/// Tests an imported Heartbeat setup with a custom resource script. The script must get its
/// arguments on the active node only, and the link in `ha.cf` must become a second cluster link.
fn own_script(world: &mut World) -> TestResult {
    let script = "#!/bin/sh\necho \"$*\" >> /run/calls\ncase $3 in\nstart) touch /run/$1-$2;;\nstop) rm -f /run/$1-$2;;\n\
                  status) [ -e /run/$1-$2 ] && echo running || echo not running;;\nesac\n";
    for host in [0, 1] {
        world.run_ok(host, "mkdir -p /run/ha.d/resource.d")?;
        world.host(host).write_file("/run/script", script)?;
        world.run_ok(host, "install /run/script /run/ha.d/resource.d/database")?;
    }
    write(world, "/run/ha.d/ha.cf", "deadtime 2\nucast eth1 172.25.1.2\nnode ser1 ser2\n")?;
    write(world, "/run/ha.d/haresources", "ser1 172.25.0.100/24 database::shop::5432\n")?;
    import(world, "/run/ha.d ser1=172.25.1.1 ser2=172.25.1.2", "database")?;
    world.expect_output(
        0,
        "cat /etc/corosync/corosync.conf",
        &["ring0_addr: ser1", "ring1_addr: 172.25.1.1"],
    )?;
    world.expect_output(0, "cat /run/calls", &["shop 5432 status", "shop 5432 start"])?;
    world.run_ok(1, "test ! -e /run/shop-5432")?;
    world.run_ok(0, "pcs node standby ser1")?;
    world.wait_started_on(1, "database", 1)?;
    world.run_ok(0, "test ! -e /run/shop-5432")?;
    world.run_ok(1, "test -e /run/shop-5432").map(drop)
}

fn virtual_servers(world: &mut World) -> TestResult {
    let file = |state: &str, priority: u32| {
        format!(
            "! Configuration File for keepalived\nvrrp_instance VI_1 {{\n    state {state}\n    interface eth0\n\
             \x20   virtual_router_id 51\n    priority {priority}\n    advert_int 1\n    virtual_ipaddress {{\n\
             \x20       172.25.0.100/24 dev eth0\n        172.25.1.100/24 dev eth1\n    }}\n}}\n\
             virtual_server 172.25.0.100 80 {{\n    delay_loop 1\n    lb_algo rr\n    lb_kind NAT\n\
             \x20   protocol TCP\n    real_server 172.25.1.3 80 {{\n        TCP_CHECK {{\n\
             \x20           connect_timeout 1\n        }}\n    }}\n    real_server 172.25.1.4 80 {{\n\
             \x20       TCP_CHECK {{\n            connect_timeout 1\n        }}\n    }}\n}}\n"
        )
    };
    write(world, "/run/one.conf", &file("MASTER", 150))?;
    write(world, "/run/two.conf", &file("BACKUP", 100))?;
    for (host, name) in [(2, "ser3"), (3, "ser4")] {
        // Route the web servers' replies to the client through the load balancer.
        world.run_ok(host, "ip route add 172.25.0.254/32 via 172.25.1.100")?;
        serve(world, host, 80, name)?;
    }
    import(world, "ser1=/run/one.conf ser2=/run/two.conf", "ip-172.25.0.100")?;
    wait_for_servers(world, &["ser3", "ser4"])?;
    world.crash(0)?;
    wait_for_servers(world, &["ser3", "ser4"])
}

fn proxy(world: &mut World) -> TestResult {
    let file = |priority: u32| {
        format!(
            "vrrp_script chk_proxy {{\n    script \"pgrep -x haproxy\"\n    interval 1\n    fall 1\n}}\n\
             vrrp_instance VI_1 {{\n    interface eth0\n    virtual_router_id 60\n    priority {priority}\n\
             \x20   virtual_ipaddress {{\n        172.25.0.100/24\n    }}\n    track_script {{\n\
             \x20       chk_proxy\n    }}\n}}\n"
        )
    };
    write(world, "/run/one.conf", &file(101))?;
    write(world, "/run/two.conf", &file(100))?;
    let start = "haproxy -D -f /run/haproxy.cfg -p /run/80.pid >/dev/null 2>&1";
    let proxy = "defaults\n mode http\n timeout connect 1s\n timeout client 5s\n timeout server 5s\n\
                 listen web\n bind *:80\n server page 127.0.0.1:8080\n";
    for (host, name) in [(0, "ser1"), (1, "ser2")] {
        serve(world, host, 8080, name)?;
        world.host(host).write_file("/run/haproxy.cfg", proxy)?;
        world.run_ok(host, start)?;
    }
    import(world, "ser1=/run/one.conf ser2=/run/two.conf", "ip-172.25.0.100")?;
    wait_for_servers(world, &["ser1"])?;
    // The address must move away from a node whose proxy has stopped.
    stop_server(world, 0, 80)?;
    wait_for_servers(world, &["ser2"])?;
    world.run_ok(0, start)?;
    wait_for_servers(world, &["ser1"])?;
    world.crash(0)?;
    wait_for_servers(world, &["ser2"])
}

/// Tests an imported keepalived setup in which a network split makes both nodes master. When the
/// split ends, the node that becomes backup must remove its address before its notify script runs.
fn split_with_scripts(world: &mut World) -> TestResult {
    let file = |priority: u32| {
        format!(
            "vrrp_instance VI_1 {{\n interface eth0\n virtual_router_id 61\n dont_track_primary\n priority {priority}\n advert_int 0.4\n\
             virtual_ipaddress {{\n 172.25.0.100/24\n }}\n notify \"/bin/sh /run/record\"\n}}\n"
        )
    };
    for host in 0..2 {
        let record = "echo $3 $(ip -o address | grep -c 172.25.0.100/) >> /run/calls\n";
        world.host(host).write_file("/run/record", record)?;
    }
    write(world, "/run/one.conf", &file(130))?;
    write(world, "/run/two.conf", &file(100))?;
    import(world, "ser1=/run/one.conf ser2=/run/two.conf", "ip-172.25.0.100")?;
    world.until_output(0, "cat /run/calls", &["MASTER 1"])?;
    world.host(0).cut(0)?;
    world.until_output(1, "cat /run/calls", &["MASTER 1"])?;
    world.host(0).reconnect(0)?;
    let calls = |host| TestResult::Ok(world.run(host, "cat /run/calls")?.stdout);
    world.wait("one master and one backup", || {
        let last = [calls(0)?, calls(1)?].map(|all| all.lines().last().unwrap_or("").to_owned());
        Ok(last[0] == "MASTER 1" && last[1].starts_with("BACKUP"))
    })?;
    let all = calls(0)? + &calls(1)?;
    crate::world::ensure(!all.contains("BACKUP 1"), || {
        format!("a backup had the address:\n{all}")
    })?;
    // Stop both nodes and start only one. Its status must explain how to make it run the resources
    // alone.
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(1, "pcs cluster start")?;
    world.until_output(1, "pcs status", &["type 'pcs quorum unblock'"])
}
