//! Tests IPVS load balancing with two directors (load balancers) and two real servers in one
//! cluster, and an external client.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use super::{
    COMMAND_TIMEOUT, KernelHost, authenticate, boot_all, run_ok, until, wait_for_active_host,
};
use lab::cluster::PASSWORD;
use lab::console::{out, pause};
use lab::hosts::run;
use lab::web_client::fetch_page;
use lab::{LabError, io_error};

/// The virtual address to which clients connect.
const ADDRESS: SocketAddr =
    SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::new(172, 25, 0, 100)), 80);

/// A script that installs the package and a keep-alive web server that serves the host name.
const INSTALL: &str = "\
set -e
apt-get install -y /lab/systole.deb
printf '@PASSWORD@\\n@PASSWORD@\\n' | pcs pcsd passwd
for port in 80 81; do
    mkdir -p /srv/$port
    cat > /etc/systemd/system/www$port.service <<END
[Service]
ExecStart=/usr/bin/python3 -m http.server --protocol HTTP/1.1 --directory /srv/$port $port
END
done
hostname > /srv/80/index.html
echo sorry > /srv/81/index.html
systemctl daemon-reload";

/// The commands that configure the cluster. The real servers also hold the virtual address, so
/// resource discovery is disabled on them.
const CREATE: [&str; 11] = [
    "pcs property set stonith-enabled=false",
    "pcs cluster cib /root/web.xml",
    "pcs -f /root/web.xml resource create accept ocf:systole:realserver ip=172.25.0.100 clone",
    "pcs -f /root/web.xml constraint location accept-clone avoids ser1 ser2",
    "pcs -f /root/web.xml resource create kept ocf:systole:connections interface=eth0 clone",
    "pcs -f /root/web.xml constraint location kept-clone avoids ser3 ser4",
    "pcs -f /root/web.xml director create web 172.25.0.100:80 server=172.25.0.3 server=172.25.0.4 \
     check=http:/ interval=500ms scheduler=rr forward=dr",
    "pcs -f /root/web.xml constraint location add not3 web-group ser3 -INFINITY resource-discovery=never",
    "pcs -f /root/web.xml constraint location add not4 web-group ser4 -INFINITY resource-discovery=never",
    "pcs cluster cib-push /root/web.xml",
    "pcs status wait",
];

/// Commands, each with patterns that the IPVS table must match afterwards.
const TABLES: [(&str, &[&str]); 4] = [
    (
        "pcs director create names 172.25.0.100:53 server=172.25.0.3 server=172.25.0.4,weight=2,max=50 \
         protocol=udp forward=dr scheduler=wrr ops=yes check=none",
        &["UDP  AC190064:0035 wrr ops", "AC190004:0035 *Route *2 "],
    ),
    (
        "pcs director create marked fwmark:7 server=172.25.0.3 forward=tun persistence=60s \
         granularity=255.255.255.0 check=none && pcs constraint location marked prefers $(hostname)",
        &["FWM  00000007 wlc *persistent 60.* FFFFFF00", "AC190003:0000 *Tunnel *1 "],
    ),
    (
        "pcs director create six [fd00::100]:80 server=fd00::3,port=8080 protocol=sctp forward=nat check=none \
         nic=eth0 cidr_netmask=64 && pcs constraint location six-group prefers $(hostname)",
        &["SCTP *.fd00:.*:0100.:0050 wlc", "fd00:.*:0003.:1F90 *Masq *1 "],
    ),
    ("pcs resource update names scheduler=sed ops=no", &["UDP  AC190064:0035 sed *$"]),
];

/// Boots the hosts and tests all forwarding methods.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting two directors (ser1, ser2) and two real servers (ser3, ser4)");
    let mut hosts = boot_all(4, system, &lab::enter::directory())?;
    for host in &mut hosts {
        install(host, package)?;
    }
    for host in &mut hosts[2..] {
        run_ok(host, "systemctl start www80 www81")?;
    }
    authenticate(&mut hosts[0], "ser1 ser2 ser3 ser4")?;
    for line in [
        "pcs cluster setup balancer ser1 ser2 ser3 ser4",
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
    ] {
        run_ok(&mut hosts[0], line)?;
    }
    for line in CREATE {
        run_ok(&mut hosts[0], line)?;
    }
    let home = direct(&mut hosts)?;
    let home = test_connection_sync(&mut hosts, home)?;
    tunnel(&mut hosts, home)?;
    test_nat(&mut hosts, home)?;
    tables(&mut hosts, home)
}

/// Installs the package and the web servers on a host.
fn install(host: &mut KernelHost, package: &Path) -> Result<(), LabError> {
    let copied = fs::copy(package, host.shared().join("systole.deb"));
    copied.map_err(io_error("give the package to a host"))?;
    run_ok(host, &INSTALL.replace("@PASSWORD@", PASSWORD)).map(drop)
}

/// Waits until exactly the given servers respond.
fn wait_for_servers(
    hosts: &mut [KernelHost],
    home: usize,
    servers: &[&str],
) -> Result<(), LabError> {
    let wanted: BTreeSet<String> = servers.iter().map(|name| (*name).to_owned()).collect();
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    loop {
        let answers: Option<BTreeSet<String>> = (0..8).map(|_| fetch_page(ADDRESS).ok()).collect();
        if answers.as_ref() == Some(&wanted) {
            return Ok(());
        }
        if Instant::now() > deadline {
            let status = "pcs status --full; pcs director status; cat /proc/net/ip_vs; ip address";
            let reason = format!("answered by {answers:?}\n{}", run_ok(&mut hosts[home], status)?);
            return Err(LabError::Command {
                command: format!("ask {}", servers.join(" ")),
                reason,
            });
        }
        pause(Duration::from_millis(200));
    }
}

fn direct(hosts: &mut [KernelHost]) -> Result<usize, LabError> {
    out("direct routing: both servers answer, and only the director says that it has the address");
    let home = wait_for_active_host(&mut hosts[..2])?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    let hardware = run_ok(&mut hosts[home], "cat /sys/class/net/eth0/address")?;
    for _ in 0..5 {
        run("ip", &["neighbour", "flush", "dev", "br0"])?;
        // Trigger ARP resolution, which records the host that replies first.
        let _answer = fetch_page(ADDRESS);
        let known = run("ip", &["neighbour", "show", "172.25.0.100"])?;
        if !known.contains(hardware.trim()) {
            return Err(LabError::Journal(format!("a real server says that it has it: {known}")));
        }
    }
    let rates =
        "pcs director status | awk '$2 == \"up\" && $6 > 0 { found = 1 } END { exit !found }'";
    let began = Instant::now();
    while hosts[home].run(rates, COMMAND_TIMEOUT)?.code != 0 {
        if began.elapsed() > COMMAND_TIMEOUT {
            return Err(LabError::Journal(run_ok(&mut hosts[home], "pcs director status")?));
        }
        wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    }
    out(run_ok(&mut hosts[home], "pcs director status")?.trim_end());
    out("  a server is drained; another one ends and comes back");
    run_ok(&mut hosts[0], "pcs director drain web 172.25.0.3")?;
    wait_for_servers(hosts, home, &["ser4"])?;
    run_ok(&mut hosts[0], "pcs director enable web 172.25.0.3")?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    run_ok(&mut hosts[3], "systemctl stop www80")?;
    wait_for_servers(hosts, home, &["ser3"])?;
    run_ok(&mut hosts[3], "systemctl start www80")?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    out("  clients stay with a server where they are asked to");
    run_ok(&mut hosts[0], "pcs resource update web persistence=60s")?;
    until(&mut hosts[home], "grep -q 'persistent 60' /proc/net/ip_vs")?;
    let first = fetch_page(ADDRESS).map_err(io_error("ask"))?;
    wait_for_servers(hosts, home, &[&first])?;
    run_ok(&mut hosts[0], "pcs resource update web persistence=")?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    Ok(home)
}

/// Requests the page over an existing keep-alive connection.
fn request_on_stream(stream: &mut TcpStream) -> std::io::Result<String> {
    stream.write_all(b"GET / HTTP/1.1\r\nHost: web\r\n\r\n")?;
    let (mut text, mut part) = (String::new(), [0; 1024]);
    while !text.split_once("\r\n\r\n").is_some_and(|(_, body)| body.ends_with('\n')) {
        match stream.read(&mut part)? {
            0 => return Err(std::io::Error::other("the connection was closed")),
            length => text.push_str(&String::from_utf8_lossy(&part[..length])),
        }
    }
    Ok(text.split_once("\r\n\r\n").map_or("", |(_, body)| body).trim().to_owned())
}

fn test_connection_sync(hosts: &mut [KernelHost], home: usize) -> Result<usize, LabError> {
    out("the active director loses its power while a client is connected");
    let other = 1 - home;
    let mut stream = TcpStream::connect(ADDRESS).map_err(io_error("connect"))?;
    stream.set_read_timeout(Some(COMMAND_TIMEOUT)).map_err(io_error("connect"))?;
    let server = request_on_stream(&mut stream).map_err(io_error("ask"))?;
    let port = stream.local_addr().map_err(io_error("connect"))?.port();
    let check = format!("grep -q 'AC1900FE {port:04X} AC190064' /proc/net/ip_vs_conn");
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    while hosts[other].run(&check, COMMAND_TIMEOUT)?.code != 0 {
        if Instant::now() > deadline {
            let known = run_ok(&mut hosts[other], "cat /proc/net/ip_vs_conn; pcs status --full")?;
            return Err(LabError::Journal(format!("the connection is not known:\n{known}")));
        }
        // Send another request, because IPVS resends a connection's state to the other director
        // only after more packets.
        request_on_stream(&mut stream).map_err(io_error("ask"))?;
    }
    let former = hosts[home].boot_id();
    hosts[home].power_off();
    let again = request_on_stream(&mut stream).map_err(io_error("ask on the same connection"))?;
    if again != server {
        return Err(LabError::Journal(format!("{server} answered, and then {again}")));
    }
    out("  its connection goes on with the other director");
    wait_for_servers(hosts, other, &["ser3", "ser4"])?;
    hosts[home].switch_on()?;
    hosts[home].wait_for_boot(former.as_deref())?;
    until(&mut hosts[other], "pcs status nodes | grep -q ' Online: ser1 ser2 ser3 ser4'")?;
    Ok(other)
}

fn tunnel(hosts: &mut [KernelHost], home: usize) -> Result<(), LabError> {
    out("tunnels: both servers answer");
    run_ok(&mut hosts[home], "pcs resource update accept forward=tun")?;
    run_ok(&mut hosts[home], "pcs resource update web forward=tun")?;
    until(&mut hosts[home], "grep -q Tunnel /proc/net/ip_vs")?;
    until(&mut hosts[2], "ip address show tunl0 | grep -q 172.25.0.100")?;
    until(&mut hosts[3], "ip address show tunl0 | grep -q 172.25.0.100")?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])
}

fn test_nat(hosts: &mut [KernelHost], home: usize) -> Result<(), LabError> {
    out("address translation: both servers answer, or somebody who says sorry");
    run_ok(&mut hosts[home], "pcs resource disable accept && pcs status wait")?;
    for host in &mut hosts[2..] {
        let clean = "! ip address | grep -q 172.25.0.100 && grep -q 0 /proc/sys/net/ipv4/conf/all/arp_ignore";
        until(host, clean)?;
        // Route the real server's replies through the load balancer, although the client is on the
        // same network.
        run_ok(
            host,
            "for file in /proc/sys/net/ipv4/conf/*/accept_redirects; do echo 0 > $file; done
             ip route add 172.25.0.254 via 172.25.0.99",
        )?;
    }
    let gateway =
        "pcs resource create gateway ocf:heartbeat:IPaddr2 ip=172.25.0.99 --group web-group";
    run_ok(&mut hosts[home], gateway)?;
    run_ok(&mut hosts[home], "pcs resource update web forward=nat sorry=172.25.0.4:81")?;
    until(&mut hosts[home], "grep -q Masq /proc/net/ip_vs")?;
    wait_for_servers(hosts, home, &["ser3", "ser4"])?;
    for host in &mut hosts[2..] {
        run_ok(host, "systemctl stop www80")?;
    }
    wait_for_servers(hosts, home, &["sorry"])?;
    run_ok(&mut hosts[2], "systemctl start www80")?;
    wait_for_servers(hosts, home, &["ser3"])
}

fn tables(hosts: &mut [KernelHost], home: usize) -> Result<(), LabError> {
    out("all schedulers, protocols and marks reach the kernel");
    let host = &mut hosts[home];
    let mut contains = |line: &str, texts: &[&str]| -> Result<(), LabError> {
        run_ok(host, line)?;
        texts.iter().try_for_each(|text| until(host, &format!("grep -q '{text}' /proc/net/ip_vs")))
    };
    for name in ["wrr", "lc", "wlc", "lblc", "lblcr", "sh", "dh", "sed", "nq", "mh", "rr"] {
        let line = format!("pcs resource update web scheduler={name}");
        contains(&line, &[&format!("TCP  AC190064:0050 {name} ")])?;
    }
    for (line, texts) in TABLES {
        contains(line, texts)?;
    }
    for id in ["names", "marked", "six", "web"] {
        run_ok(&mut hosts[home], &format!("pcs director delete {id}"))?;
    }
    // An empty IPVS table has only its three header lines.
    until(&mut hosts[home], "[ $(wc -l < /proc/net/ip_vs) = 3 ]")
}
